/*
 * recent_series.c: the tags and fields of the rows that a stream got lately.
 *
 * Module: store/series. Spec: spec/recorder.md 9.2.
 */
#include "recent_series.h"

#include "qres/hash.h"
#include "series_snapshot.h"
#include "store_series_private.h"

#define NEW_FIELD_MAX 256 /* bounds a client whose field names keep changing */

/* A collision only admits a row that could have been refused. */
static struct qres_cell condense_key(struct qres_cell key, uint32_t *sum) {
    *sum = qres_crc32c(0, key.text, key.size);
    return (struct qres_cell){(const uint8_t *)sum, sizeof *sum};
}

static void add_recent_key(struct recent_series *recent, struct qres_cell key) {
    (void)name_table_add(&recent->keys, condense_key(key, &(uint32_t){0}));
}

/* Returns false if compaction has replaced the file. */
static bool add_recent_segment(struct recent_series *recent, char *path) {
    struct segment_reader reader = {0};
    struct qres_buffer key = {0};
    struct fault fault = {0};

    if (segment_reader_open(&reader, path, SEGMENT_LOADED, &fault) == QRES_OK) {
        (void)segment_reader_keys(&reader, &(uint64_t){0}, &fault);
        (void)series_names_add(&recent->fields, &reader.summary.fields);
    }
    for (uint32_t i = 0; i < reader.keys.ends.count &&
                         key_table_text(&reader.keys, i, &key) == QRES_OK;
         i++) {
        add_recent_key(recent, qres_buffer_view(&key));
    }
    qres_buffer_free(&key);
    segment_reader_free(&reader);
    return fault.result != QRES_E_FOUND;
}

static void add_recent_log(struct recent_series *recent, const char *state,
                           const char *stream) {
    struct series_log log = {0};
    const struct logged_stream *logged;

    (void)series_log_read(&log, state, stream, &(struct fault){0});
    logged = series_log_find(&log, stream);
    (void)series_names_add(&recent->fields, &logged->fields);
    for (uint32_t i = 0; i < logged->keys.count; i++) {
        add_recent_key(recent, name_table_at(&logged->keys, i));
    }
    series_log_free(&log);
}

void recent_series_load(struct recent_series *recent, const char *state,
                        const char *stream, int64_t now_s, bool reads_logs) {
    const uint32_t first_day =
        segment_day(now_s - RECENT_SERIES_DAYS * (DAY_NS / SERIES_SECOND_NS));

    if (reads_logs) { /* first, since a checkpoint may be moving their rows */
        add_recent_log(recent, state, stream);
    }
    for (unsigned tries = 0; !recent->is_loaded && tries < SNAPSHOT_TRIES;
         tries++) {
        struct segment_list list = {0};

        recent->is_loaded = segment_list_read(&list, state, stream,
                                              &(struct fault){0}) == QRES_OK;
        for (size_t i = 0; i < list.count; i++) {
            const struct segment *segment = &list.segments[i];

            if (segment->arrival_day >= first_day &&
                segment_deleted_part(&list, segment) != DELETED_ALL) {
                recent->is_loaded &=
                    add_recent_segment(recent, segment_path(&list, segment));
            }
        }
        segment_list_free(&list);
    }
    recent->is_loaded = true;
}

void recent_series_add(struct recent_series *recent,
                       const struct series_row *row) {
    add_recent_key(recent, row->key);
    for (size_t i = 0; i < row->field_count; i++) {
        (void)name_table_add(&recent->fields, row->fields[i].name);
    }
}

bool recent_series_admit(struct recent_series *recent,
                         const struct series_index *index,
                         const struct series_row *row) {
    const struct qres_cell key = row->key;
    uint32_t new_count = 0;

    if (name_table_find(&index->keys, key) == NAME_NONE &&
        name_table_find(&recent->keys, condense_key(key, &(uint32_t){0})) ==
            NAME_NONE) {
        return false;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        const struct qres_cell name = row->fields[i].name;

        new_count += name_table_find(&index->fields, name) == NAME_NONE &&
                     name_table_find(&recent->fields, name) == NAME_NONE;
    }
    if (new_count == row->field_count ||
        new_count > NEW_FIELD_MAX - recent->new_field_count) {
        return false;
    }
    recent->new_field_count += new_count;
    recent_series_add(recent, row);
    return true;
}

void recent_series_free(struct recent_series *recent) {
    name_table_free(&recent->keys);
    name_table_free(&recent->fields);
    *recent = (struct recent_series){0};
}
