/*
 * series_log.h: series rows in the write-ahead log.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_SERIES_LOG_H
#define QRES_HOST_SERIES_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "file_wal.h"
#include "segment_file.h"

/* ==== Series log (series_log.c) =========================================== */

/*
 * The series rows in the write-ahead logs. Spec: spec/series.md 2. Read the
 * logs before listing the segments: a row then appears in at least one of them,
 * whatever a checkpoint does in between.
 */

struct logged_field;

/* The fields and types that many rows share. */
struct logged_layout {
    struct logged_field *fields; /* [field_count] */
    uint32_t field_count;
    uint8_t class; /* enum series_class */
};

/* A row whose values are still encoded. It may be copied. */
struct logged_row {
    int64_t time_ns;
    uint64_t sequence;
    size_t values;   /* their offset in logged_stream.rows */
    uint32_t key;    /* in logged_stream.keys */
    uint32_t layout; /* in logged_stream.layouts */
};

/* The tables are complete after series_log_read(); entries may be unused. */
struct logged_stream {
    struct name_table keys;
    struct name_table fields;
    ARRAY(struct logged_layout) layouts;
    uint64_t first_sequence;
    uint64_t end_sequence;    /* after its last row */
    struct ns_range times;    /* includes those of its rows */
    struct qres_buffer notes; /* of all records, joined */
    bool is_malformed;        /* its rows cannot be read */
    struct fault failure;     /* set by series_store_checkpoint() */

    /* Private. */
    struct name_table layout_texts;
    struct u32_array latest_layouts; /* by field, to detect a repeated name */
    ARRAY(struct logged_scope) scopes;
    ARRAY(struct logged_record) records;
    struct qres_buffer rows;
};

/*
 * The logged rows that no segment has, indexed by key (logged_rows.c). Spec:
 * spec/series.md 3.1. Values stay encoded in the log, which must outlive the
 * rows. Zeroed is empty.
 */
struct logged_rows {
    const struct logged_stream *stream;
    ARRAY(struct logged_row) rows; /* each span in the order of a segment */
    struct key_table keys;         /* with one span per key */
    struct segment_summary summary;
    uint64_t first_sequence;
    struct time_ranges hours; /* that have rows */

    /* Private. */
    ARRAY(struct logged_key) places; /* by the stream's number of the key */
    uint64_t end_sequence;    /* of the stream, when it was sorted last */
    struct ns_range times;    /* likewise */
    struct ns_range selected; /* of those times */
    struct u64_array covered; /* describes the rows that the segments have */
};

/* Zeroed is empty. */
struct series_log {
    struct name_table names;
    ARRAY(struct logged_stream) streams; /* by the number of the name */
    struct fault damage;                 /* if durable records are missing */
    struct shared_log_bookmark end;
    struct logged_rows index; /* of its only stream, for the next snapshot */
    uint32_t cache_slot;      /* 1 + its place in the cache; or 0 */
};

/* Reads one stream, or all if it is NULL. Free the log in any case. */
int series_log_read(struct series_log *log, const char *state,
                    const char *stream, struct fault *fault);
/* Its step for one record: a shared_log_visit whose context is the log. */
int series_log_add(void *context, const struct shared_log_record *record,
                   struct fault *fault);
/* An empty stream if the log has none of that name. */
const struct logged_stream *series_log_find(const struct series_log *log,
                                            const char *stream);
void series_log_free(struct series_log *log);

/* Logs of one state directory that were read before. Zeroed is empty. */
struct series_log_cache {
    struct name_table streams; /* "" stands for all */
    ARRAY(struct series_log) logs;
};

/*
 * As series_log_read(), but reads only what `cache` lacks, and drops other logs
 * from a cache that is too large. It may be NULL.
 */
int series_log_take(struct series_log *log, struct series_log_cache *cache,
                    const char *state, const char *stream, struct fault *fault);
/* Moves the log back to that cache, or frees it. */
void series_log_return(struct series_log *log, struct series_log_cache *cache);
void series_log_cache_free(struct series_log_cache *cache);

/* All bounds are inclusive. */
struct logged_range {
    int64_t first_ns;
    int64_t last_ns;
    uint64_t first_sequence;
    uint64_t last_sequence;
};

typedef int logged_row_put(void *context, const struct logged_row *row);

/*
 * Passes on the rows in a range by sequence, without decoding their values.
 * Returns 0, QRES_E_DATA or the result of `put`.
 */
int logged_stream_rows(const struct logged_stream *stream,
                       struct logged_range range, logged_row_put *put,
                       void *context);
/* As logged_stream_rows(), but with keys, names and values. */
int logged_stream_expand(const struct logged_stream *stream,
                         struct logged_range range, series_row_put *put,
                         void *context, struct fault *fault);

#endif
