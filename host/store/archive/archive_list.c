/*
 * archive_list.c: the files of a stream by their days.
 *
 * Module: store/archive.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "day_files.h"
#include "directories.h"
#include "file_wal.h"
#include "open_file.h"
#include "qres-files.h"
#include "store_archive_private.h"
#include "text_csv.h"
#include "wall_clock.h"

#define DAY_LENGTH (ARCHIVE_DAY_SIZE - 1)

char *archive_path(const char *state, const char *stream, const char *name) {
    return strdup(name != NULL
                      ? STATE_PATH("%s/archive/%s/%s", state, stream, name)
                      : STATE_PATH("%s/archive/%s", state, stream));
}

bool archive_list_streams(struct dir_list *streams, const char *state) {
    bool is_open = dir_list_open(streams, STATE_PATH("%s/archive", state));
    struct string_array *names = &streams->names;

    for (size_t i = names->count; i-- > 0;) {
        if (strcmp(names->items[i], ALERT_STREAM) == 0) {
            free(names->items[i]);
            ARRAY_REMOVE(names, i, 1);
        }
    }
    return is_open;
}

int archive_open_streams(struct dir_list *streams, const char *state,
                         struct fault *fault) {
    return dir_list_open(streams, STATE_PATH("%s/archive", state)) ||
                   errno == ENOENT
               ? QRES_OK
               : fault_system(fault, "cannot list the streams");
}

bool archive_is_stream(const struct dir_list *streams, const char *name) {
    struct platform_status facts;

    return stream_name_is_stored(name) &&
           (!dir_list_stat(streams, name, &facts) ||
            facts.kind == PLATFORM_DIRECTORY);
}

/* STATE, archive and STREAM. */
#define SYNCED_LEVELS 3

int archive_make_folder(char *path, struct fault *fault) {
    return folder_make_path(path, SYNCED_LEVELS, fault);
}

/* ---- days ---------------------------------------------------------------- */

void archive_day_of(int64_t time_s, char out[ARCHIVE_DAY_SIZE]) {
    if (strlen(wall_clock_format(time_s, WALL_CLOCK_DAY, out,
                                 ARCHIVE_DAY_SIZE)) != DAY_LENGTH) {
        memcpy(out, "9999-12-31", ARCHIVE_DAY_SIZE);
    }
}

/* ---- one stream --------------------------------------------------------- */

/* "2026-12-20.qres" is 1 and "2026-12-20.2.qres" 2; other names are 0. */
static unsigned file_number(const char *name) {
    char *end;
    unsigned long number;

    if (strlen(name) <= DAY_LENGTH) {
        return 0;
    }
    name += DAY_LENGTH;
    if (strcmp(name, ".qres") == 0) {
        return 1;
    }
    number = name[0] == '.' ? strtoul(name + 1, &end, 10) : 0;
    return number > 1 && number < 10000 && strcmp(end, ".qres") == 0
               ? (unsigned)number
               : 0;
}

static int compare_paths(const void *a, const void *b) {
    return recorded_name_compare(*(char *const *)a, *(char *const *)b);
}

/* A file may still be a tail alone: its first rows wait beside it. */
static bool take_name(const char *entry, char name[64]) {
    size_t size = recorded_name_size(entry);

    if (size >= 64) {
        return false;
    }
    memcpy(name, entry, size);
    name[size] = '\0';
    return file_number(name) != 0;
}

int archive_list(struct archive_list *list, const char *state,
                 const char *stream, const char *first_day,
                 const char *last_day, struct fault *fault) {
    const char *folder = STATE_PATH("%s/archive/%s", state, stream);
    struct string_array paths = {0};
    struct dir_list files;
    char previous[64] = "";
    const char *entry;
    int result = QRES_OK;

    if (!dir_list_open(&files, folder)) {
        result = errno == ENOENT
                     ? fault_set(fault, QRES_E_FOUND, "no such stream")
                     : fault_system(fault, "cannot read the directory");
    }
    while (result == QRES_OK && (entry = dir_list_next(&files)) != NULL) {
        char name[64];

        /* A file and its tail are adjacent, and have the same name. */
        if (take_name(entry, name) && strcmp(name, previous) != 0 &&
            memcmp(name, first_day, DAY_LENGTH) >= 0 &&
            memcmp(name, last_day, DAY_LENGTH) <= 0) {
            memcpy(previous, name, strlen(name) + 1);
            if (ARRAY_PUSH(&paths, path_join(folder, name)) != QRES_OK ||
                paths.items[paths.count - 1] == NULL) {
                result = fault_memory(fault);
            }
        }
    }
    dir_list_close(&files);
    if (result != QRES_OK) {
        string_array_free(&paths);
    }
    ARRAY_SORT(&paths, compare_paths);
    *list = (struct archive_list){paths.items, paths.count};
    return result;
}

void archive_list_free(struct archive_list *list) {
    string_array_free(&(struct string_array){list->paths, list->count, 0});
    memset(list, 0, sizeof *list);
}

static int take_some(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

int archive_text(const char *path, uint64_t first_row, struct qres_buffer *text,
                 struct fault *fault) {
    const struct qres_selection from = {.first_row = first_row};
    struct qres_error error = {0};
    struct qres_file *file = NULL;
    int result = qres_open(&file, path, NULL, &error);

    if (result == QRES_OK && qres_file_info(file)->row_count > first_row) {
        file->omits_rows = true; /* line noise must not stop a recorder */
        result =
            qres_file_export(file, &from, QRES_CSV, take_some, text, &error);
    }
    qres_file_close(file);
    return result == QRES_OK || result == QRES_E_FOUND
               ? QRES_OK
               : fault_set(fault, result, "%s", error.text);
}

static bool has_numbers(const struct file_meanings *meanings, uint32_t column) {
    const struct qres_meaning *meaning = file_meanings_of(meanings, column);

    struct qres_meaning usual;

    if (meaning == NULL || file_meanings_has_digit_strings(meanings, column)) {
        return false;
    }
    usual = qres_meaning_prevailing(meaning);
    return usual.kind > QRES_MEANING_TEXT || usual.mixed;
}

static int list_numeric(const struct qres_file *file,
                        struct archive_columns *columns) {
    struct qres_cell head = {columns->head.data, columns->head.size};
    struct qres_buffer *numeric = &columns->numeric;
    struct qres_cell name;
    int result = QRES_OK;

    for (uint32_t i = 0;
         result == QRES_OK && qres_row_next_cell(&head, ',', &name); i++) {
        if (!has_numbers(&file->printer.meanings, i)) {
            continue;
        }
        result = qres_buffer_put(numeric, ",", numeric->size != 0);
        if (result == QRES_OK) {
            result = qres_buffer_put(numeric, name.text, name.size);
        }
    }
    return result;
}

static int list_head(struct archive_columns *columns) {
    RETURN_IF_ERROR(qres_buffer_put(&columns->heads, columns->head.data,
                                    columns->head.size));
    return qres_buffer_put(&columns->heads, "\n", 1);
}

int archive_columns_read(struct archive_columns *columns, const char *path,
                         struct fault *fault) {
    static const struct qres_selection first = {.end_row = 1};
    struct qres_buffer *head = &columns->head;
    struct qres_error error = {0};
    struct qres_file *file = NULL;
    int result = qres_open(&file, path, NULL, &error);

    head->size = 0;
    if (result == QRES_OK) {
        file->omits_rows = true;
        result =
            qres_file_export(file, &first, QRES_CSV, take_some, head, &error);
    }
    if (result == QRES_OK && head->size != 0) {
        const uint8_t *end = memchr(head->data, '\n', head->size);

        head->size = end == NULL ? head->size : (size_t)(end - head->data);
        (void)qres_file_info(file); /* infers the types */
        columns->quotes_strings = file->printer.table.dialect.quotes_strings;
        result = list_numeric(file, columns);
        result = result == QRES_OK ? list_head(columns) : result;
    }
    qres_file_close(file);
    return result == QRES_OK ? QRES_OK
                             : fault_set(fault, result, "%s", error.text);
}

void archive_columns_free(struct archive_columns *columns) {
    qres_buffer_free(&columns->head);
    qres_buffer_free(&columns->heads);
    qres_buffer_free(&columns->numeric);
}

bool archive_last_time(const char *path, struct qres_buffer *cell) {
    struct qres_selection last = {.columns = "0"};
    struct qres_file *file = NULL;
    int result = qres_open(&file, path, NULL, NULL);
    uint64_t rows = result == QRES_OK ? qres_file_info(file)->row_count : 0;
    const uint8_t *end;

    cell->size = 0;
    if (rows != 0) {
        file->omits_rows = true;
        last.first_row = rows - 1;
        result = qres_file_export(file, &last, QRES_CSV, take_some, cell, NULL);
    }
    qres_file_close(file);
    end = cell->size == 0 ? NULL : memchr(cell->data, '\n', cell->size);
    if (rows == 0 || result != QRES_OK || end == NULL) {
        cell->size = 0;
        return false;
    }
    end++;
    cell->size -= (size_t)(end - cell->data);
    memmove(cell->data, end, cell->size);
    cell->size -= cell->size != 0 && cell->data[cell->size - 1] == '\n';
    return true;
}

int archive_count(const char *path, uint64_t *rows, struct fault *fault) {
    struct qres_error error = {0};
    struct qres_file *file = NULL;
    int result = qres_open(&file, path, NULL, &error);

    *rows = result == QRES_OK ? qres_file_info(file)->row_count : 0;
    qres_file_close(file);
    return result == QRES_OK || result == QRES_E_FOUND
               ? QRES_OK
               : fault_set(fault, result, "%s", error.text);
}

void archive_remove_hour_cache(const char *state, const char *stream) {
    const char *path = STATE_PATH("%s/archive/%s/hours-cache", state, stream);
    struct dir_list files;

    if (dir_list_open(&files, path)) {
        for (size_t i = 0; i < files.names.count; i++) {
            dir_list_remove(&files, files.names.items[i]);
        }
        dir_list_close(&files);
        (void)platform_rmdir(path);
    }
}
