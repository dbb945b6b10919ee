/*
 * frame_note.c: what datasets and merges use of the note of a data frame.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.1.
 */
#include <stdlib.h>
#include <string.h>

#include "arrow_data.h"
#include "base_json.h"
#include "common_columns.h"
#include "files_rows.h"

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

static bool follows_range(struct qres_rows *rows,
                          const struct group_place *place, uint64_t start,
                          uint64_t step) {
    const struct qres_row_group part = {0, place->first_row,
                                        place->group.row_count};
    bool follows =
        files_rows_decode(rows, &part, &(struct fault){0}) == QRES_OK &&
        batch_columns_lend(&rows->columns, (size_t)rows->count) == QRES_OK;

    for (size_t i = 0; follows && i < rows->count; i++) {
        const uint64_t *values = rows->columns.cells->values;

        follows = !batch_is_present(rows->columns.cells, i) ||
                  values[i] == start + step * (part.first_row + i);
    }
    return follows;
}

bool frame_note_has_range(const struct qres_file *file) {
    const struct group_index *index = &file->printer.index;
    uint32_t field = frame_note_row_numbers(file);
    const char *range = json_member(
        find_frame_pair(find_frame_member(file->info.note, "traits"), 0),
        "range");
    const char *start = json_next(range, NULL);
    const char *stop = start != NULL ? json_next(range, start) : NULL;
    const char *step = stop != NULL ? json_next(range, stop) : NULL;
    struct qres_rows *rows = NULL;
    bool is_range =
        field != COLUMN_NONE && step != NULL &&
        files_rows_open_columns(file, &(struct qres_selection){0}, &field, 1,
                                &rows, &(struct fault){0}) == QRES_OK;

    /* Appends and merges keep the note, but may add another index. */
    for (size_t i = 0; is_range && i < index->places.count; i++) {
        is_range =
            follows_range(rows, &index->places.items[i],
                          strtoull(start, NULL, 10), strtoull(step, NULL, 10));
    }
    qres_rows_close(rows);
    return is_range || file->info.row_count == 0;
}

bool frame_note_has_labels(const char *note, uint32_t column) {
    return json_member(
               find_frame_pair(find_frame_member(note, "traits"), column),
               "labels") != NULL;
}

/* ---- attributes --------------------------------------------------------- */

#define PAIRS_KEY "@qres.attrs" /* in the note of an Arrow table */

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

static int put_note_text(struct qres_buffer *out, const char *text) {
    return qres_buffer_put(out, text, strlen(text));
}

/* Rewrites a JSON object as attributes.py packs the attributes of a table. */
static int put_object_pairs(const char *object, struct qres_buffer *out) {
    struct json_scanner scanner = {span_frame_value(object), 0, JSON_STRICT};
    struct json_token token = json_token_next(&scanner);
    enum json_token_kind last = JSON_TOKEN_END;
    size_t depth = 0;

    while (token.kind != JSON_TOKEN_END) {
        const struct json_token next = json_token_next(&scanner);
        struct qres_cell text = token.span;

        if (next.kind == JSON_TOKEN_COLON) {
            out->size -= last == JSON_TOKEN_COMMA;
            RETURN_IF_ERROR(
                put_note_text(out, last == JSON_TOKEN_COMMA ? "],[" : "["));
            RETURN_IF_ERROR(put_note_text(out, depth == 1 ? "[null," : ""));
        } else if (token.kind == JSON_TOKEN_COLON) {
            text = qres_cell_of(depth == 1 ? "]," : ",");
        } else if (token.kind == JSON_TOKEN_OBJECT) {
            text = qres_cell_of(depth++ == 0 ? "[" : "{\"dict\":[");
        } else if (token.kind == JSON_TOKEN_OBJECT_END) {
            text = qres_cell_after(qres_cell_of(--depth == 0 ? "]]" : "]]}"),
                                   last == JSON_TOKEN_OBJECT);
        }
        RETURN_IF_ERROR(qres_buffer_put(out, text.text, text.size));
        last = token.kind;
        token = next;
    }
    return qres_buffer_put(out, "", 1);
}

/* Leaves `out` empty, or fills it with the list of pairs and a NUL. */
static int read_arrow_pairs(const char *note, struct qres_buffer *out) {
    struct qres_buffer json = {0};
    const char *object;
    int result;

    RETURN_IF_ERROR(arrow_origin_get(note, PAIRS_KEY, out));
    if (out->size != 0) {
        return QRES_OK;
    }
    result = arrow_origin_get(note, "@PANDAS_ATTRS", &json);
    object = (const char *)json.data;
    if (result == QRES_OK && object == NULL) {
        result = arrow_origin_get(note, "@pandas", &json);
        object = result == QRES_OK
                     ? json_member((const char *)json.data, "attributes")
                     : NULL;
    }
    if (result == QRES_OK && object != NULL && object[0] == '{') {
        result = put_object_pairs(object, out);
    }
    qres_buffer_free(&json);
    return result;
}

/* A copy of an Arrow note whose item PAIRS_KEY has `own` and `added`. */
static int put_arrow_pairs(const char *note, const char *own,
                           struct qres_cell added, struct qres_buffer *out) {
    const char *old = strstr(note, ";" PAIRS_KEY "=");
    const char *rest = old != NULL ? strchr(old + 1, ';') : NULL;
    struct qres_buffer list = {0};
    int result;

    RETURN_IF_ERROR(qres_buffer_put(
        out, note, old != NULL ? (size_t)(old - note) : strlen(note)));
    RETURN_IF_ERROR(put_note_text(out, rest != NULL ? rest : ""));
    if (json_next(own, NULL) == NULL || span_frame_value(own).size == 0) {
        own = "[]";
    }
    result = insert_attributes(own, own, added, &list);
    result = result == QRES_OK ? qres_buffer_put(&list, "", 1) : result;
    if (result == QRES_OK) {
        result = arrow_origin_put(out, PAIRS_KEY, (const char *)list.data);
    }
    qres_buffer_free(&list);
    return result;
}

static int store_attributes(struct batch_schema *schema, const char *own,
                            struct qres_cell added, bool *is_lossy) {
    const char *note = schema->note != NULL ? schema->note : "";
    struct qres_buffer united = {0};
    int result;

    if (note[0] == '\0' || strncmp(note, "arrow;", strlen("arrow;")) == 0) {
        result = put_arrow_pairs(note, own, added, &united);
    } else if (json_member(note, "python") != NULL &&
               span_frame_value(note).size != 0) {
        result = insert_attributes(note, own, added, &united);
    } else {
        *is_lossy = true; /* the note belongs to an application */
        return QRES_OK;
    }
    if (result == QRES_OK) {
        schema->note = batch_schema_keep(schema, united.data, united.size);
    }
    qres_buffer_free(&united);
    return result;
}

int frame_note_unite(struct batch_schema *schema, const char *other,
                     bool *is_lossy) {
    const char *const notes[2] = {schema->note, other};
    const char *lists[2] = {NULL, NULL};
    struct qres_buffer converted[2] = {{0}};
    struct qres_buffer added = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < 2 && result == QRES_OK; i++) {
        result = read_arrow_pairs(notes[i], &converted[i]);
        lists[i] = converted[i].size != 0
                       ? (const char *)converted[i].data
                       : find_frame_member(notes[i], "attrs");
    }
    if (result == QRES_OK) {
        result = put_new_attributes(lists[0], lists[1], &added, is_lossy);
    }
    if (result == QRES_OK && added.size != 0) {
        result = store_attributes(schema, lists[0], qres_buffer_view(&added),
                                  is_lossy);
    }
    qres_buffer_free(&converted[0]);
    qres_buffer_free(&converted[1]);
    qres_buffer_free(&added);
    return schema->lacks_memory ? QRES_E_MEMORY : result;
}
