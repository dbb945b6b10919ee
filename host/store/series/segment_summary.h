/*
 * segment_summary.h: the columns and the time range of some rows.
 *
 * Module: store/series. Spec: spec/series.md 3.3. A segment stores its summary
 * as the note of its typed table.
 */
#ifndef QRES_SEGMENT_SUMMARY_H
#define QRES_SEGMENT_SUMMARY_H

#include "key_table.h"
#include "series_run.h"

enum segment_column {
    COLUMN_TIME,
    COLUMN_KEY,
    COLUMN_SEQUENCE,
    COLUMN_REVISION,
    /* Only with sparse fields: a name, then a column for each type of value. */
    COLUMN_FIELD,
    COLUMN_SPARSE_END = COLUMN_FIELD + SERIES_TYPE_COUNT
};

/* For a column below COLUMN_SPARSE_END. */
static inline uint64_t segment_fixed_kind(unsigned column) {
    return column == COLUMN_TIME   ? QRES_TIME
           : column < COLUMN_FIELD ? QRES_I64
                                   : run_kind_of(column - COLUMN_FIELD);
}

/* By enum series_type. */
struct field_summary {
    uint64_t counts[SERIES_TYPE_COUNT];  /* of values, before rows merge */
    uint32_t columns[SERIES_TYPE_COUNT]; /* in the segment; 0: it is sparse */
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
    uint64_t table_row_count;      /* the rest describes one segment only */
    bool is_quick;                 /* a checkpoint wrote it */
    bool has_key_table;            /* otherwise it is of version 1 */
};

static inline struct field_summary *
summary_field(const struct segment_summary *summary, uint32_t field) {
    return (struct field_summary *)(void *)summary->field_list.data + field;
}

/* Bit 1 << enum series_type for each type of the field's values. */
static inline unsigned summary_types(const struct segment_summary *summary,
                                     uint32_t field) {
    unsigned types = 0;

    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        types |=
            summary_field(summary, field)->counts[type] != 0 ? 1u << type : 0;
    }
    return types;
}

/* The number of a field, which is added if new; NAME_NONE without memory. */
uint32_t summary_add_field(struct segment_summary *summary,
                           struct qres_cell name);
void summary_add_time(struct segment_summary *summary, int64_t time_ns);
/* Both return 0 or QRES_E_MEMORY. */
int summary_add_tags(struct segment_summary *summary, struct qres_cell key);
/* Adds the rows, tags and fields of `other`. */
int summary_add_summary(struct segment_summary *summary,
                        const struct segment_summary *other);
/* Of all fields, and one for each row. */
uint64_t summary_cell_count(const struct segment_summary *summary);

/* Appends the note and a NUL byte. Returns 0 or QRES_E_MEMORY. */
int summary_format(const struct segment_summary *summary,
                   const struct key_table *keys, struct qres_buffer *note);
/* Returns 0, QRES_E_DATA, QRES_E_VERSION or QRES_E_MEMORY. */
int summary_parse(struct segment_summary *summary, const char *note);
/* Parses the rest of that note. The spans lack their row groups. */
int summary_parse_keys(const struct segment_summary *summary, const char *note,
                       struct key_table *keys);
void summary_free(struct segment_summary *summary);

#endif
