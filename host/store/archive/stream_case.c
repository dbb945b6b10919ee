/*
 * stream_case.c: keeps streams apart on file systems that ignore case.
 *
 * Module: store/archive. Spec: spec/series.md 5.1.
 */
#include "stream_case.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "day_files.h"
#include "directories.h"
#include "state_file.h"

#define CASE_BIT ('a' ^ 'A')

/* ---- aliases ------------------------------------------------------------ */

static bool is_cased_letter(char c) {
    return (c | CASE_BIT) >= 'a' && (c | CASE_BIT) <= 'z';
}

/* Without the .text or .hours of an internal stream. */
static size_t measure_stream_stem(const char *name) {
    return stream_name_is_internal(name) ? (size_t)(strrchr(name, '.') - name)
                                         : strlen(name);
}

/* False if it is too long. */
static bool make_stream_alias(const char *usual, char out[STREAM_NAME_SIZE]) {
    size_t end = measure_stream_stem(usual);
    size_t size = 0;
    size_t escape_end = 0;
    bool has_letter = false;

    for (size_t i = 0; i < end && size <= STREAM_NAME_MAX; i++) {
        char c = usual[i];

        escape_end = c == '%' ? i + 3 : escape_end;
        if (is_cased_letter(c) ? i >= escape_end && (c <= 'Z' || !has_letter)
                               : c == '.' && i + 1 == end) {
            size += (size_t)snprintf(out + size, sizeof "%XX", "%%%02X",
                                     (unsigned)(uint8_t)c);
            has_letter = true;
        } else {
            out[size++] = c;
        }
    }
    memcpy(out + size, usual + end, strlen(usual + end) + 1);
    return size <= STREAM_NAME_MAX;
}

void stream_case_usual(const char *stored, char out[STREAM_NAME_SIZE]) {
    size_t end = measure_stream_stem(stored);
    size_t size = 0;
    char text[STREAM_NAME_SIZE];

    for (size_t i = 0; stored[i] != '\0' && size < STREAM_NAME_SIZE - 1; i++) {
        bool is_final = i + 3 == end && i != 0 && stored[i - 1] != '@';

        out[size++] = stored[i];
        if (stored[i] == '%' && i + 3 <= end &&
            stream_name_unescape(
                (char[]){'%', stored[i + 1], stored[i + 2], '\0'}, text) == 1 &&
            (is_cased_letter(text[0]) || (text[0] == '.' && is_final))) {
            out[size - 1] = text[0];
            i += 2;
        }
    }
    out[size] = '\0';
    if (!make_stream_alias(out, text) || strcmp(text, stored) != 0) {
        (void)snprintf(out, STREAM_NAME_SIZE, "%s", stored);
    }
}

/* ---- directories -------------------------------------------------------- */

static bool reaches_stream(const char *state, const char *name) {
    return access(STATE_PATH("%s/archive/%s", state, name), F_OK) == 0;
}

/* A new state directory has its catalog before it has an archive. */
static bool archive_ignores_case(const char *state) {
    return access(STATE_PATH("%s/ARCHIVE", state), F_OK) == 0 ||
           access(STATE_PATH("%s/DATABASES", state), F_OK) == 0;
}

/* x.TEXT would be the text of a later stream x, and FAT drops final dots. */
static bool has_ambiguous_ending(const char *name) {
    const char *ending = strrchr(name, '.');

    return ending != NULL &&
           (ending[1] == '\0' || strcasecmp(ending, ".text") == 0 ||
            strcasecmp(ending, ".hours") == 0);
}

/* Returns 0 if a directory has exactly this name, or QRES_E_FOUND if not. */
static int find_exact_stream(struct stream_locator *locator, const char *name,
                             struct fault *fault) {
    struct dir_list streams;
    const char *each;
    int result;

    if (name_table_find(&locator->listed, qres_cell_of(name)) != NAME_NONE) {
        return QRES_OK;
    }
    result = archive_open_streams(&streams, locator->state, fault);
    while (result == QRES_OK && (each = dir_list_next(&streams)) != NULL) {
        if (name_table_add(&locator->listed, qres_cell_of(each)) == NAME_NONE) {
            result = fault_memory(fault);
        }
    }
    dir_list_close(&streams);
    RETURN_IF_ERROR(result);
    return name_table_find(&locator->listed, qres_cell_of(name)) != NAME_NONE
               ? QRES_OK
               : QRES_E_FOUND;
}

int stream_case_locate(struct stream_locator *locator,
                       char name[STREAM_NAME_SIZE], struct fault *fault) {
    const char *state = locator->state;
    char stem[STREAM_NAME_SIZE] = "";
    char alias[STREAM_NAME_SIZE];

    memcpy(stem, name, measure_stream_stem(name));
    /* An alias stays in use after a move to another file system. */
    if (!make_stream_alias(stem, alias) || !reaches_stream(state, alias)) {
        int result =
            archive_ignores_case(state) &&
                    (has_ambiguous_ending(stem) || reaches_stream(state, stem))
                ? find_exact_stream(locator, stem, fault)
                : QRES_OK;

        if (result != QRES_E_FOUND) {
            return result;
        }
    }
    if (!make_stream_alias(name, alias)) {
        return fault_set(
            fault, QRES_E_LIMIT,
            "the file system ignores case, and the name %.48s is too long to "
            "be kept apart from a similar one; shorten it",
            name);
    }
    memcpy(name, alias, strlen(alias) + 1);
    return QRES_OK;
}

int stream_case_reserve(struct stream_locator *locator, const char *stored,
                        struct fault *fault) {
    const char *state = locator->state;
    int result;

    if (!archive_ignores_case(state)) {
        return QRES_OK;
    }
    (void)mkdir(STATE_PATH("%s/archive", state), 0777);
    if (mkdir(STATE_PATH("%s/archive/%s", state, stored), 0777) == 0) {
        (void)name_table_add(&locator->listed, qres_cell_of(stored));
        return QRES_OK;
    }
    result = errno == EEXIST ? find_exact_stream(locator, stored, fault)
                             : fault_system(fault, "cannot create the stream");
    return result != QRES_E_FOUND
               ? result
               : fault_set(fault, QRES_E_STATE,
                           "a stream that differs from %.100s only in case was "
                           "just created; try again",
                           stored);
}
