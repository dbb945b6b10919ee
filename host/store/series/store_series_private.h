/*
 * store_series_private.h: declarations that only this module uses.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_STORE_SERIES_PRIVATE_H
#define QRES_HOST_STORE_SERIES_PRIVATE_H

#include "series_log.h"
#include "series_run.h"

struct row_batch;
struct series_sources;

/* ==== Key table (key_table.c) ============================================= */

/* Adds a key unless it equals the last one. */
int key_table_add(struct key_table *table, struct qres_cell key);
/* Adds rows of the last key, which continue its span in the same row group. */
int key_table_add_rows(struct key_table *table, uint32_t group,
                       struct ns_range times, uint32_t row_count);
/* Replaces the content of `out` with the text of a key. */
int key_table_text(const struct key_table *table, uint32_t key,
                   struct qres_buffer *out);
/* Adds the new keys to the inverted index. */
int key_table_link(struct key_table *table);
/*
 * Lists the first span of each key that has the rarest of some tags, in order.
 * Tags without a value select all keys.
 */
int key_table_select(struct key_table *table, const struct series_tag *tags,
                     size_t tag_count, struct u32_array *spans);
void key_table_free(struct key_table *table);

static inline uint32_t key_table_start(const struct key_table *table,
                                       uint32_t key) {
    return key == 0 ? 0 : table->ends.items[key - 1];
}

/* ==== Tombstones (tombstones.c) =========================================== */

/* Returns QRES_E_FOUND if the file has changed since it was read. */
int tombstones_verify(const struct tombstones *all, const char *state,
                      const char *stream, struct fault *fault);

/* Adds the deleted times of a key in a segment with that end sequence. */
void tombstones_find(const struct tombstones *all, uint64_t end_sequence,
                     struct qres_cell key, struct time_ranges *deleted);

/* ==== Segment list (segment_list.c) ======================================= */

#define SEGMENT_DIRECTORY  "%s/archive/%s/series"
#define SEGMENT_CLAIM_LOCK "record.lock"

static inline uint32_t segment_month_count(const struct segment *segment) {
    return segment_month(segment->last_day) -
           segment_month(segment->first_day) + 1;
}

struct ns_range segment_month_times(uint32_t first, uint32_t last);
/*
 * Whether a sparse month may share a segment with a later one. The current
 * month still grows, and a gap of over a year suggests a wrong device clock.
 */
static inline bool segment_months_may_join(uint32_t month, uint32_t later,
                                           uint32_t today) {
    return later <= month + 12 && later < segment_month(today);
}

/* Whether both cover some sequence of some month. */
bool segments_overlap(const struct segment *a, const struct segment *b);
/* The smallest name that covers both, with the sum of their sizes. */
struct segment segment_join(const struct segment *a, const struct segment *b);

/*
 * Under the lock, before segments are removed or narrowed by other means than
 * segment_list_delete(): keeps them from being reported as missing.
 */
int segment_list_forget(struct segment_list *list, struct fault *fault);
/*
 * Writes the list as the manifest. No other process may be changing segments.
 */
int segment_list_record(const struct segment_list *list, struct fault *fault);
/*
 * As segment_list_lock() for an existing directory, which the caller must sync
 * before it relies on the listed segments or names a new one.
 */
int segment_list_lock_unsynced(struct segment_list *list, const char *state,
                               const char *stream, bool waits,
                               struct fault *fault);
/* Frees a list whose names may not be durable, and leaves the manifest. */
void segment_list_abandon(struct segment_list *list);

/* ==== Series run (series_run.c) =========================================== */

/* In place of a revision: the time of the row is that of its arrival. */
#define RUN_ARRIVAL_TIME (-1)

/* The kind of a table column with values of this enum series_type. */
static inline uint8_t run_kind_of(unsigned type) {
    static const uint8_t kinds[SERIES_TYPE_COUNT] = {
        QRES_TEXT, QRES_F64, QRES_I64, QRES_U64, QRES_U8, QRES_TEXT};

    return kinds[type];
}

static inline struct run_column
run_column_of(uint32_t field, enum series_type type,
              const struct batch_column *cells) {
    return (struct run_column){field, type, cells->marks.data,
                               cells->values.data, cells->ends.items};
}

/* ---- building a run from rows ------------------------------------------- */

/* Removes a field from the last row. Returns whether it had `value`. */
bool run_builder_unset(struct run_builder *builder, uint32_t field,
                       const struct series_value *value);
/* Sets the revision of the last row. */
void run_builder_revise(struct run_builder *builder, uint64_t revision);

/* ==== Segment summary (segment_summary.c) ================================= */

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

/* Both return 0 or QRES_E_MEMORY. */
int summary_add_tags(struct segment_summary *summary, struct qres_cell key);

/* Appends the note and a NUL byte. Returns 0 or QRES_E_MEMORY. */
int summary_format(const struct segment_summary *summary,
                   const struct key_table *keys, struct qres_buffer *note);
/* Returns 0, QRES_E_DATA, QRES_E_VERSION or QRES_E_MEMORY. */
int summary_parse(struct segment_summary *summary, const char *note);

/* ==== Series log (series_log.c) =========================================== */

struct logged_field {
    uint32_t field;        /* in logged_stream.fields */
    enum series_type type; /* may be SERIES_NULL */
};

#define LOGGED_MALFORMED "a row in the write-ahead log is malformed"

#define LOGGED_ALL ((struct logged_range){INT64_MIN, INT64_MAX, 0, UINT64_MAX})

/* Decodes a value for each field of the layout. Returns 0 or QRES_E_DATA. */
int logged_row_values(const struct logged_stream *stream,
                      const struct logged_row *row,
                      struct series_value *values);

/* ==== Logged rows (logged_rows.c) ========================================= */

static inline const struct logged_layout *
logged_rows_layout(const struct logged_rows *rows,
                   const struct logged_row *row) {
    return &rows->stream->layouts.items[row->layout];
}

/* As logged_stream_rows(), without the rows that the segments cover. */
int logged_rows_visit(const struct logged_stream *stream,
                      struct logged_range range,
                      const struct segment_list *stored, logged_row_put *put,
                      void *context, struct fault *fault);
/*
 * Sorts those rows into a zeroed struct, or updates the result of an earlier
 * call for the same stream. After an error, `rows` is empty.
 */
int logged_rows_sort(struct logged_rows *rows,
                     const struct logged_stream *stream,
                     struct logged_range range,
                     const struct segment_list *stored, struct fault *fault);
/* As key_table_select(), in the order of the keys' texts. */
int logged_rows_select(struct logged_rows *rows, const struct series_tag *tags,
                       size_t tag_count, struct u32_array *spans);
void logged_rows_free(struct logged_rows *rows);

/* ==== Row batch (row_batch.c) ============================================= */

/* Adds the note and rows of a plain record. May return QRES_E_DATA. */
int row_batch_put_plain(struct row_batch *batch, struct qres_cell payload);

/* ==== Segment reader (segment_reader.c) =================================== */

/* After segment_reader_keys(): lets its cache keep all that a lookup needs. */
void segment_reader_expect_lookups(struct segment_reader *reader);

/* The selected fields of one row group at a time. A reader has one at most. */
struct segment_group {
    struct segment_reader *reader;
    const struct name_table *fields;
    uint32_t index; /* of the row group that was read last */
    bool is_damaged;
    bool has_sparse;       /* the segment has rows in several pieces */
    bool reads_sparse;     /* and some of those have selected fields */
    struct series_run run; /* all table rows, with the dense fields */
    ARRAY(struct run_column) columns;
    struct u32_array places;          /* of those columns in the segment */
    ARRAY(struct batch_column) cells; /* the fixed columns, then those */
};

/* Returns 0 or QRES_E_MEMORY. Free the group in any case. */
int segment_group_open(struct segment_group *group,
                       struct segment_reader *reader,
                       const struct name_table *fields);
/* Decodes the row group of one of the reader's spans, without sequences. */
int segment_group_read(struct segment_group *group, const struct key_span *span,
                       struct fault *fault);
/* Decodes the sequences and revisions, unless that has been done. */
int segment_group_sequences(struct segment_group *group, struct fault *fault);
/* Whether a table row has a sparse value. `*field` may be NAME_NONE. */
bool segment_group_sparse(const struct segment_group *group, size_t row,
                          uint32_t *field, struct series_value *value);
void segment_group_free(struct segment_group *group);

/* ==== Segment merge (segment_merge.c) ===================================== */

/* The compaction that follows a checkpoint. Internal to the module. */

/*
 * Merges today's segments of a stream where many of similar size have piled up.
 */
int segment_merge_recent(const char *state, const char *stream,
                         struct fault *fault);

/* ==== Segment writer (segment_writer.c) =================================== */

/* The same, but ends with output_stage() unless `temporary` is NULL. */
int segment_stage_file(const char *path, const struct series_sources *sources,
                       const struct segment_summary *outline, uint64_t *size,
                       char **temporary, struct fault *fault);
/* Writes them as `segment`, whose size it sets. */
int segment_write(const struct segment_list *list, struct segment *segment,
                  const struct series_sources *sources,
                  const struct segment_summary *outline, struct fault *fault);

/* ==== Series table (series_table.c) ======================================= */

enum series_role { SERIES_ROLE_TIME, SERIES_ROLE_TAG, SERIES_ROLE_FIELD };

#endif
