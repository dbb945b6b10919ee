/*
 * merge_keys.c: columns of new rows that repeat the partition keys of a path.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. If such a column were
 * stored, its nulls would override the path in all earlier rows.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "merge_private.h"
#include "files_rows.h"

/* ---- values ------------------------------------------------------------- */

int key_cursor_open(struct key_cursor *cursor, const struct qres_file *file,
                    const struct u32_array *fields, struct fault *fault) {
    *cursor = (struct key_cursor){0};
    return fields->count == 0
               ? QRES_OK
               : files_rows_open_columns(
                     file, &(struct qres_selection){.as = QRES_AS_TEXT},
                     fields->items, (uint32_t)fields->count, &cursor->rows,
                     fault);
}

int key_cursor_next(struct key_cursor *cursor, bool *more,
                    struct fault *fault) {
    struct qres_rows *rows = cursor->rows;

    if (rows == NULL || ++cursor->row < rows->batch.row_count) {
        return QRES_OK;
    }
    cursor->row = 0;
    if (files_rows_next(rows) != QRES_OK || rows->fault.result != QRES_OK) {
        *fault = rows->fault;
        return fault->result;
    }
    *more = rows->batch.row_count != 0;
    return rows->batch.left_out == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "has malformed rows, which belong to no partition; "
                           "correct or remove them");
}

struct qres_cell key_cursor_cell(const struct key_cursor *cursor,
                                 uint32_t index) {
    const struct qres_cells *cells = &cursor->rows->batch.cells[index];
    const int64_t *ends = cells->offsets + cursor->row;

    /* A word such as NA is null, but has its text. */
    return ends[1] == ends[0]
               ? qres_cell_of("")
               : qres_cell_trim(
                     (struct qres_cell){(const uint8_t *)cells->values +
                                            ends[0],
                                        (size_t)(ends[1] - ends[0])},
                     " \t", " \t");
}

/* A file that lacks a label has nulls in it. */
int series_walk_open(struct series_walk *cursor, struct merge_job *merge,
                     const struct qres_file *file) {
    struct u32_array present = {0};
    int result = merge_series_locate(merge->series, file, &cursor->fields);

    cursor->file = file;
    for (size_t i = 0; result == QRES_OK && i < cursor->fields.count; i++) {
        if (cursor->fields.items[i] != COLUMN_NONE) {
            result = ARRAY_PUSH(&present, cursor->fields.items[i]);
        } else if (merge->series->is_keyed) {
            result = fault_set(&merge->fault, QRES_E_DATA,
                               "lacks the key column \"%.80s\"; add it",
                               merge->series->columns.items[i].name);
        }
    }
    if (result == QRES_OK) {
        result = key_cursor_open(&cursor->cells, file, &present, &merge->fault);
    }
    ARRAY_FREE(&present);
    return result;
}

int series_walk_next(struct series_walk *cursor, struct merge_job *merge,
                     uint64_t *series) {
    uint32_t index = 0;
    bool more = true;

    RETURN_IF_ERROR(key_cursor_next(&cursor->cells, &more, &merge->fault));
    RETURN_IF_ERROR(more ? QRES_OK : QRES_E_END);
    *series = 0;
    for (uint32_t i = 0; i < cursor->fields.count; i++) {
        if (cursor->fields.items[i] != COLUMN_NONE) {
            *series += merge_series_hash_cell(
                merge->series, i, cursor->file, cursor->fields.items[i],
                key_cursor_cell(&cursor->cells, index++));
        }
    }
    return QRES_OK;
}

void series_walk_close(struct series_walk *cursor) {
    qres_rows_close(cursor->cells.rows);
    ARRAY_FREE(&cursor->fields);
}

bool merge_are_siblings(const char *a, const char *b) {
    size_t size = (size_t)(platform_base_name(a) - a);

    return platform_base_name(b) == b + size && strncmp(a, b, size) == 0;
}

const char *merge_path_value(const char *path, const char *name,
                             struct key_reader *reader) {
    reader->rest = path;
    while (dataset_next_key(reader)) {
        if (column_names_match(qres_cell_of(reader->key), qres_cell_of(name),
                               NAMES_IGNORE_CASE)) {
            return reader->value != NULL ? reader->value : "";
        }
    }
    return NULL;
}

uint32_t merge_find_key_field(const struct qres_file *file, const char *key) {
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        if (column_names_match(qres_cell_of(file->fields[i].name),
                               qres_cell_of(key), NAMES_IGNORE_CASE)) {
            return i;
        }
    }
    return COLUMN_NONE;
}

uint64_t merge_hash(uint64_t seed, struct qres_cell text) {
    return (uint64_t)hash_bytes(seed * HASH_MULTIPLIER, text) << 32 |
           hash_bytes(~seed * HASH_MULTIPLIER, text);
}

struct qres_cell merge_normalize_key(struct qres_cell value,
                                     char out[MERGE_KEY_SIZE]) {
    struct qres_moment moment;
    size_t digits;

    if (value.size == 0 || value.size >= MERGE_KEY_SIZE) {
        return value;
    }
    memcpy(out, value.text, value.size);
    out[value.size] = '\0';
    digits = strspn(out, "0123456789");
    if (digits != 0 &&
        (digits == value.size ||
         (out[digits] == '.' &&
          digits + 1 + strspn(out + digits + 1, "0") == value.size))) {
        size_t zeros = strspn(out, "0");

        zeros = zeros < digits ? zeros : digits - 1;
        return (struct qres_cell){value.text + zeros, digits - zeros};
    }
    if (strcasecmp(out, "true") == 0 || strcasecmp(out, "false") == 0) {
        return qres_cell_of(value.size == 4 ? "true" : "false");
    }
    if (!qres_moment_read_iso(value, &moment) || qres_moment_is_far(&moment)) {
        return value;
    }
    qres_moment_write(&moment, out);
    return qres_cell_of(out);
}

/* ---- the keys of the target --------------------------------------------- */

static int check_key_column(const struct qres_file *file, uint32_t field,
                            const struct key_reader *key, struct fault *fault) {
    const char *value = key->value != NULL ? key->value : "";
    char buffers[2][MERGE_KEY_SIZE];
    const struct qres_cell expected =
        merge_normalize_key(qres_cell_of(value), buffers[0]);
    struct key_cursor cursor;
    bool more = true;
    int result = key_cursor_open(&cursor, file,
                                 &(struct u32_array){&field, 1, 1}, fault);

    while (result == QRES_OK &&
           (result = key_cursor_next(&cursor, &more, fault)) == QRES_OK &&
           more) {
        const struct qres_cell cell = key_cursor_cell(&cursor, 0);

        if (cell.size != 0 &&
            !qres_cell_same(merge_normalize_key(cell, buffers[1]), expected) &&
            (key->value != NULL || !qres_meaning_is_null_marker(cell))) {
            result = fault_set(
                fault, QRES_E_DATA,
                "has rows with %.30s=%.*s, but the file to change is in the "
                "partition %.30s=%.30s; merge them into the whole directory",
                key->key, cell.size < 30 ? (int)cell.size : 30,
                (const char *)cell.text, key->key, value);
        }
    }
    qres_rows_close(cursor.rows);
    return result;
}

bool merge_is_path_key(const struct u32_array *path_keys, uint32_t field) {
    for (size_t i = 0; i < path_keys->count; i++) {
        if (path_keys->items[i] == field) {
            return true;
        }
    }
    return false;
}

static int list_path_keys(const char *path, const struct qres_file *target,
                          const struct qres_file *file,
                          struct u32_array *fields, struct fault *fault) {
    struct key_reader key = {.rest = path};

    while (dataset_next_key(&key)) {
        uint32_t field = merge_find_key_field(file, key.key);

        if (field != COLUMN_NONE && !merge_is_path_key(fields, field) &&
            merge_find_key_field(target, key.key) == COLUMN_NONE) {
            RETURN_IF_ERROR(check_key_column(file, field, &key, fault));
            RETURN_IF_ERROR(ARRAY_PUSH(fields, field));
        }
    }
    return QRES_OK;
}

/* Links are not followed, because readers take the keys from their names. */
static void locate_target(const char *path, char out[2 * DATASET_PATH_SIZE]) {
    char *directory =
        platform_root_size(path) == 0 ? platform_current_directory() : NULL;
    char *real = strstr(path, "..") != NULL ? platform_real_path(path) : NULL;

    (void)snprintf(out, 2 * DATASET_PATH_SIZE, "%s/%s",
                   real == NULL && directory != NULL ? directory : "",
                   real != NULL ? real : path);
    (void)platform_use_slashes(out);
    free(real);
    free(directory);
}

int merge_find_path_keys(struct merge_job *merge) {
    const char *new_path = merge_share_of(merge)->new_path;
    char path[2 * DATASET_PATH_SIZE];
    int result = QRES_OK;

    if (!merge->inputs[0].is_target || merge->keys.count != 0 ||
        merge->request.plan.partitioning == QRES_PARTITIONS_NONE) {
        return QRES_OK;
    }
    locate_target(new_path != NULL ? new_path : merge->target, path);
    for (size_t i = 1; i < merge->input_count && result == QRES_OK &&
                       strchr(path, '=') != NULL;
         i++) {
        struct qres_file *file = NULL;

        result = merge_open_input(merge, i, &file);
        if (result == QRES_OK) {
            result = list_path_keys(path, merge->first, file,
                                    &merge->inputs[i].path_keys, &merge->fault);
        }
        qres_file_close(file);
    }
    return result;
}

bool merge_find_path_key(const char *target, const char *name,
                         char value[DATASET_PATH_SIZE]) {
    char place[2 * DATASET_PATH_SIZE];
    struct key_reader reader;
    const char *found;

    locate_target(target, place);
    found = merge_path_value(place, name, &reader);
    (void)snprintf(value, DATASET_PATH_SIZE, "%s", found != NULL ? found : "");
    return found != NULL;
}

bool merge_keys_match(const char *a, const char *b) {
    char buffers[2][MERGE_KEY_SIZE];

    return qres_cell_same(merge_normalize_key(qres_cell_of(a), buffers[0]),
                          merge_normalize_key(qres_cell_of(b), buffers[1]));
}

int merge_join_without_keys(struct joined *joined, const char *target,
                            const char *path,
                            const struct qres_options *options,
                            struct fault *fault) {
    const struct qres_options stored = {.prior = options->prior};
    char place[2 * DATASET_PATH_SIZE];
    struct platform_status status;
    struct qres_file *files[2] = {NULL};
    struct u32_array fields = {0};
    struct fault ignored = {0}; /* the append reports these errors */
    int result = QRES_OK;

    locate_target(target, place);
    if (strchr(place, '=') == NULL || platform_stat(path, &status) != 0 ||
        status.kind != PLATFORM_REGULAR) {
        return 0;
    }
    for (size_t i = 0; i < 2 && ignored.result == QRES_OK; i++) {
        files[i] = files_open_new_rows(i == 0 ? target : path,
                                       i == 0 ? &stored : options, &ignored);
        (void)(ignored.result == QRES_OK && files_know(files[i], &ignored));
    }
    if (ignored.result == QRES_OK) {
        result = list_path_keys(place, files[0], files[1], &fields, fault);
    }
    if (result == QRES_OK && fields.count != 0) {
        result = merge_join_file(joined, path, files[1], &fields, NULL, fault);
        result = result == QRES_OK ? 1 : result;
    }
    ARRAY_FREE(&fields);
    qres_file_close(files[1]);
    qres_file_close(files[0]);
    return result;
}
