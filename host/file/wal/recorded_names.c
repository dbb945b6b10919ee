/*
 * recorded_names.c: which directory entries are tables, and in which order.
 *
 * Module: file/wal. Spec: spec/table.md 9.
 */
#include "file_wal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define EXTENSION   ".qres"
#define LOG_SUFFIX  "-tail"
#define DAY_PATTERN "0000-00-00"

/* Whether the first `size` bytes end in the pattern, where 0 is any digit. */
static bool ends_like(const char *path, size_t size, const char *pattern) {
    size_t count = strlen(pattern);

    for (size_t i = 0; i < count && count <= size; i++) {
        char byte = path[size - count + i];

        if (pattern[i] == '0' ? byte < '0' || byte > '9' : byte != pattern[i]) {
            return false;
        }
    }
    return count <= size;
}

size_t recorded_name_size(const char *path) {
    size_t size = strlen(path);

    return ends_like(path, size, EXTENSION LOG_SUFFIX)
               ? size - strlen(LOG_SUFFIX)
               : size;
}

/* A path without its part number, which lies between `stem` and `rest`. */
struct sort_key {
    const char *path;
    size_t stem;
    const char *rest;
    uint64_t part;
};

static struct sort_key make_key(const char *path) {
    size_t size = strlen(path);
    struct sort_key key = {path, size, "", 0};
    size_t end;
    size_t at;

    if (!ends_like(path, size, "0" EXTENSION)) {
        return key;
    }
    end = size - strlen(EXTENSION);
    at = end;
    while (ends_like(path, at, "0")) {
        at--;
    }
    if (ends_like(path, at, DAY_PATTERN ".")) {
        key = (struct sort_key){path, at - 1, path + end,
                                strtoull(path + at, NULL, 10)};
    }
    return key;
}

static unsigned char key_byte(const struct sort_key *key, size_t at) {
    return (unsigned char)(at < key->stem ? key->path[at]
                                          : key->rest[at - key->stem]);
}

int recorded_name_compare(const char *left, const char *right) {
    struct sort_key a = make_key(left);
    struct sort_key b = make_key(right);
    size_t at = 0;

    while (key_byte(&a, at) == key_byte(&b, at) && key_byte(&a, at) != 0) {
        at++;
    }
    if (key_byte(&a, at) != key_byte(&b, at)) {
        return key_byte(&a, at) - key_byte(&b, at);
    }
    return a.part != b.part ? (a.part > b.part) - (a.part < b.part)
                            : strcmp(left, right);
}

/* Log first: a recorder creates the file before it empties the log. */
bool recorded_is_absent(const char *path) {
    struct fault ignored = {0};
    struct row_tail log;
    struct platform_status status;
    bool is_empty =
        row_tail_peek(&log, path, &ignored) == QRES_OK && log.rows.size == 0;

    row_tail_close(&log);
    return is_empty && platform_lstat(path, &status) != 0 && errno == ENOENT;
}
