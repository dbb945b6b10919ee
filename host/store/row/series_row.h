/*
 * series_row.h: a row with a timestamp, tags and typed fields.
 *
 * Module: store/row. Spec: spec/series.md 1. The sorted tags of a row form its
 * key, such as `device=plug1,room=hall`. A series is one field of one key.
 */
#ifndef QRES_SERIES_ROW_H
#define QRES_SERIES_ROW_H

#include <stdbool.h>

#include "buffer.h"
#include "fault.h"
#include "series_value.h"

#define SERIES_NAME_MAX        255   /* bytes of a tag or field name */
#define SERIES_KEY_MAX         4096  /* bytes */
#define SERIES_TAG_COUNT_MAX   64    /* of a row */
#define SERIES_FIELD_COUNT_MAX 4096  /* of a row as it arrives */
#define SERIES_ROW_SIZE_MAX    98304 /* bytes of its key, names and strings */

#define SERIES_SECOND_NS INT64_C(1000000000)

struct series_field {
    struct qres_cell name;
    struct series_value value; /* never NaN; null: reported without a value */
};

/* A view: whoever passes it keeps the memory. */
struct series_row {
    int64_t time_ns;      /* since 1970 UTC; never INT64_MIN */
    uint64_t sequence;    /* of arrival in its stream, from 0; set by storage */
    uint64_t revision;    /* the sequence of the last row that changed it */
    struct qres_cell key; /* empty if the row has no tags */
    bool has_own_time;    /* otherwise `time_ns` is the time of arrival */
    bool is_point;        /* as in line protocol: it merges without a key too */
    const struct series_field *fields; /* [field_count], with distinct names */
    size_t field_count;
};

/* Receives rows from a parser. A result other than 0 is passed back. */
typedef int series_row_put(void *context, const struct series_row *row,
                           struct fault *fault);

/* Whether it merges with such rows of the same key and time. */
static inline bool series_row_can_merge(const struct series_row *row) {
    return row->has_own_time && (row->key.size != 0 || row->is_point);
}

/* Orders the rows of one key and time. The values are part of the format. */
enum series_class { CLASS_ARRIVAL_TIME, CLASS_OWN_TIME, CLASS_UNTAGGED_POINT };

static inline uint8_t series_row_class(const struct series_row *row) {
    return !row->has_own_time                    ? CLASS_ARRIVAL_TIME
           : row->is_point && row->key.size == 0 ? CLASS_UNTAGGED_POINT
                                                 : CLASS_OWN_TIME;
}

/* Rounds down. */
static inline int64_t series_seconds(int64_t time_ns) {
    return time_ns / SERIES_SECOND_NS - (time_ns % SERIES_SECOND_NS < 0);
}

/* ---- keys --------------------------------------------------------------- */

struct series_tag {
    struct qres_cell name;
    struct qres_cell value;
};

/* Zeroed but for `rest`, which starts as the key. */
struct series_key_reader {
    struct qres_cell rest;
    uint8_t text[SERIES_KEY_MAX];
};

/* The next tag, without escapes, valid until the next call; false: the end. */
bool series_key_next(struct series_key_reader *reader, struct series_tag *tag);
/* The value of a tag, in the reader's memory; empty if the key lacks it. */
struct qres_cell series_key_value(struct series_key_reader *reader,
                                  struct qres_cell key, struct qres_cell name);
/* Writes `NAME=VALUE,` with escapes, which can double it. Returns the size. */
size_t series_tag_print(const struct series_tag *tag, uint8_t *out);
/* Whether the key has all `tags`. An empty value selects keys without it. */
bool series_key_matches(struct qres_cell key, const struct series_tag *tags,
                        size_t tag_count);
#endif
