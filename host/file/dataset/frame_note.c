/*
 * frame_note.c: what datasets and merges use of the note of a data frame.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.1.
 */
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "common_columns.h"

static const char *find_frame_member(const char *note, const char *key) {
    return json_member(note, "python") != NULL ? json_member(note, key) : NULL;
}

/* The value for a column in a list of pairs; or NULL. */
static const char *find_frame_pair(const char *list, uint32_t column) {
    for (const char *at = NULL; (at = json_next(list, at)) != NULL;) {
        const char *key = json_next(at, NULL);

        if (key != NULL && strtoll(key, NULL, 10) == column) {
            return json_next(at, key);
        }
    }
    return NULL;
}

uint32_t frame_note_row_numbers(const struct qres_file *file) {
    const char *note = file->info.note;
    uint32_t at = 0;

    if (note == NULL || file->info.field_count < 2) {
        return COLUMN_NONE;
    }
    if (strstr(note, "\"index_columns\": [\"__index_level_0__\"]") != NULL) {
        while (at < file->info.field_count &&
               strcmp(file->fields[at].name, "__index_level_0__") != 0) {
            at++;
        }
    } else if (json_number(note, "index") != 1 ||
               !json_is(find_frame_pair(find_frame_member(note, "names"), 0),
                        "null") ||
               strstr(note, "\"flavors\":[[\"numpy:") != NULL ||
               strstr(note, "\"types\":[[\"timedelta") != NULL) {
        return COLUMN_NONE; /* the last two are durations */
    }
    return at < file->info.field_count && file->fields[at].kind == QRES_I64 &&
                   file->types[at].type == QRES_LOGICAL_PLAIN &&
                   file->types[at].categories == NULL &&
                   !time_key_has(&file->printer.typed_times.key, at)
               ? at
               : COLUMN_NONE;
}

bool frame_note_has_labels(const char *note, uint32_t column) {
    return json_member(
               find_frame_pair(find_frame_member(note, "traits"), column),
               "labels") != NULL;
}

/* ---- attributes --------------------------------------------------------- */

static struct qres_cell span_frame_value(const char *value) {
    struct json_scanner scanner = {
        {(const uint8_t *)value, SIZE_MAX}, 0, JSON_STRICT};

    return json_token_value(&scanner).span;
}

/* Appends the pairs of `list` whose keys `own` lacks, each after a comma. */
static int put_new_attributes(const char *own, const char *list,
                              struct qres_buffer *out, bool *is_lossy) {
    for (const char *at = NULL; (at = json_next(list, at)) != NULL;) {
        struct qres_cell pair = span_frame_value(at);
        size_t key_size = 1 + span_frame_value(at + 1).size;
        const char *known = json_next(own, NULL);

        while (known != NULL && strncmp(known, at, key_size) != 0) {
            known = json_next(own, known);
        }
        if (known != NULL) {
            *is_lossy |= strncmp(known, at, pair.size) != 0;
            continue;
        }
        RETURN_IF_ERROR(qres_buffer_put(out, ",", 1));
        RETURN_IF_ERROR(qres_buffer_put(out, pair.text, pair.size));
    }
    return QRES_OK;
}

static int insert_attributes(const char *note, const char *own,
                             struct qres_cell added, struct qres_buffer *out) {
    const struct qres_cell span = span_frame_value(own != NULL ? own : note);
    const char *end = (const char *)span.text + span.size - 1;
    const struct qres_cell parts[] = {
        {(const uint8_t *)note, (size_t)(end - note)},
        qres_cell_of(own != NULL ? "" : ",\"attrs\":["),
        qres_cell_after(added, json_next(own, NULL) == NULL),
        qres_cell_of(own != NULL ? "" : "]"),
        qres_cell_of(end)};

    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        RETURN_IF_ERROR(qres_buffer_put(out, parts[i].text, parts[i].size));
    }
    return QRES_OK;
}

/* Those of a frame that was written from Arrow or Parquet; or nothing. */
static struct qres_cell find_arrow_attributes(const char *note) {
    static const char *const keys[] = {";@PANDAS_ATTRS=", "\"attributes\": "};

    for (size_t i = 0; note != NULL && i < sizeof keys / sizeof *keys; i++) {
        const char *at = strstr(note, keys[i]);

        if (at != NULL) {
            return span_frame_value(at + strlen(keys[i]));
        }
    }
    return qres_cell_of("");
}

int frame_note_unite(struct batch_schema *schema, const char *other,
                     bool *is_lossy) {
    const char *note = schema->note;
    const char *own = find_frame_member(note, "attrs");
    const struct qres_cell foreign = find_arrow_attributes(other);
    struct qres_buffer added = {0};
    struct qres_buffer united = {0};
    int result = put_new_attributes(own, find_frame_member(other, "attrs"),
                                    &added, is_lossy);

    *is_lossy |= foreign.size > strlen("{}") &&
                 !qres_cell_same(foreign, find_arrow_attributes(note));
    if (json_member(note, "python") == NULL ||
        span_frame_value(note).size == 0) {
        *is_lossy |= added.size != 0;
    } else if (result == QRES_OK && added.size != 0) {
        result = insert_attributes(
            note, own, (struct qres_cell){added.data, added.size}, &united);
        schema->note = batch_schema_keep(schema, united.data, united.size);
    }
    qres_buffer_free(&added);
    qres_buffer_free(&united);
    return schema->lacks_memory ? QRES_E_MEMORY : result;
}
