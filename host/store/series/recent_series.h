/*
 * recent_series.h: the tags and fields of the rows that a stream got lately.
 *
 * Module: store/series. Spec: spec/recorder.md 9.2.
 */
#ifndef QRES_HOST_RECENT_SERIES_H
#define QRES_HOST_RECENT_SERIES_H

#include "store_row.h"

#define RECENT_SERIES_DAYS 7

/* Zeroed is empty. */
struct recent_series {
    struct name_table keys; /* as checksums, since there may be millions */
    struct name_table fields;
    uint32_t new_field_count; /* that recent_series_admit() has added */
    bool is_loaded;
};

/*
 * Adds the series of the segments that received rows in the RECENT_SERIES_DAYS
 * before `now_s`, and with `reads_logs` those of the write-ahead logs. It reads
 * key tables but no rows, and skips unreadable files.
 */
void recent_series_load(struct recent_series *recent, const char *state,
                        const char *stream, int64_t now_s, bool reads_logs);
/* Adds the series of a row, as far as there is memory. */
void recent_series_add(struct recent_series *recent,
                       const struct series_row *row);
/*
 * Whether the tags of a row and one of its fields are known, here or in
 * `index`. If so, its other fields become known, up to a limit.
 */
bool recent_series_admit(struct recent_series *recent,
                         const struct series_index *index,
                         const struct series_row *row);
/* Leaves it empty. */
void recent_series_free(struct recent_series *recent);

#endif
