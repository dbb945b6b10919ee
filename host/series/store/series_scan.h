/*
 * series_scan.h: reads the series of a stream in time order.
 *
 * Module: series/store. Spec: spec/series.md 4. A scan includes the rows of the
 * write-ahead logs, works while a recorder writes, and uses bounded memory.
 */
#ifndef QRES_SERIES_SCAN_H
#define QRES_SERIES_SCAN_H

#include "name_table.h"
#include "series_run.h"

/* What it points to must outlive the scan. */
struct series_filter {
    int64_t from_ns;               /* inclusive; INT64_MIN: open */
    int64_t to_ns;                 /* exclusive; INT64_MAX: open */
    const struct series_tag *tags; /* [tag_count]; see series_key_matches */
    size_t tag_count;
    /* Other fields are not decoded. Rows are returned even without a field. */
    const struct name_table *fields; /* NULL: all */
    /* A segment is unreadable. Returns whether to go on; NULL: no. */
    bool (*on_damage)(void *context, const char *reason);
    void *context;
    size_t memory_max; /* bytes of rows that are sorted at a time; 0: 24 MB */
};

/*
 * The columns of the segments and logged rows that overlap the time range, or
 * of the latest ones if none does. Tags and fields are not filtered.
 */
struct series_schema {
    struct name_table tags;   /* sorted by name */
    struct name_table fields; /* in order of arrival */
    const uint8_t *types;     /* [fields.count], bit 1 << enum series_type */
    unsigned time_digits;     /* decimals of a second that suffice: 0 to 9 */
    bool has_rows;            /* of the whole stream, as are the next two */
    int64_t first_ns;
    int64_t last_ns;
};

struct series_scan;

/*
 * A stream without series has no rows. On an error there is nothing to close.
 */
int series_scan_open(struct series_scan **scan, const char *state,
                     const char *stream, const struct series_filter *filter,
                     struct fault *fault);
const struct series_schema *series_scan_schema(const struct series_scan *scan);
/*
 * Sets `*row` to the next row, valid until the next call, or to NULL at the
 * end. Ties are in order of arrival, and rows that can merge are merged. A row
 * has no null fields, and only tags and fields of the schema.
 */
int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault);
/* Accepts NULL. */
void series_scan_close(struct series_scan *scan);

#endif
