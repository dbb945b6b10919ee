/*
 * segment_summary.h: the columns, time range and row groups of some rows.
 *
 * Module: series/store. Spec: spec/series.md 3.3. A segment stores its summary
 * as the note of its typed table.
 */
#ifndef QRES_SEGMENT_SUMMARY_H
#define QRES_SEGMENT_SUMMARY_H

#include "name_table.h"
#include "series_row.h"

/* By enum series_type. */
struct field_summary {
    uint64_t counts[SERIES_TYPE_COUNT];  /* of values, before rows merge */
    uint32_t columns[SERIES_TYPE_COUNT]; /* in the segment; 0: it is sparse */
};

struct group_summary {
    uint64_t first_row;
    uint64_t row_count;
    int64_t first_ns; /* the earliest and the latest timestamp */
    int64_t last_ns;
    uint32_t first_key; /* in `keys` */
    uint32_t last_key;
};

/* Zeroed is empty. */
struct segment_summary {
    uint64_t row_count; /* before rows merge; 0: the times are unset */
    int64_t first_ns;
    int64_t last_ns;
    unsigned time_digits; /* decimals of a second */
    uint32_t oldest_day;  /* on which any of the rows was first stored */
    struct name_table tags;
    struct name_table fields;
    struct qres_buffer field_list; /* struct field_summary [fields.count] */
    struct name_table keys;
    struct qres_buffer groups; /* struct group_summary */
};

static inline struct field_summary *
summary_field(const struct segment_summary *summary, uint32_t field) {
    return (struct field_summary *)(void *)summary->field_list.data + field;
}

/* The number of a field, which is added if new; NAME_NONE without memory. */
uint32_t summary_add_field(struct segment_summary *summary,
                           struct qres_cell name);
void summary_add_time(struct segment_summary *summary, int64_t time_ns);
/* Both return 0 or QRES_E_MEMORY. */
int summary_add_tags(struct segment_summary *summary, struct qres_cell key);
/* Adds all of `other` but its columns and row groups. */
int summary_add_summary(struct segment_summary *summary,
                        const struct segment_summary *other);
/* Of all fields, and one for each row. */
uint64_t summary_cell_count(const struct segment_summary *summary);

/* Appends the note and a NUL byte. Returns 0 or QRES_E_MEMORY. */
int summary_format(const struct segment_summary *summary,
                   struct qres_buffer *note);
/* Returns 0, QRES_E_DATA, QRES_E_VERSION or QRES_E_MEMORY. */
int summary_parse(struct segment_summary *summary, const char *note);
void summary_free(struct segment_summary *summary);

#endif
