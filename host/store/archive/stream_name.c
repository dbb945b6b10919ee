/*
 * stream_name.c: escapes the names that devices choose.
 *
 * Module: store/archive. Spec: spec/series.md 5.
 */
#include "store_archive_private.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "state_file.h"
#include "state_paths.h"
#include "stream_case.h"
#include "utf8.h"

static const char hex_digits[] = "0123456789ABCDEF";

static bool is_plain(uint8_t byte) {
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '-' || byte == '_' ||
           byte == '.';
}

static bool is_internal_suffix(const uint8_t *text, size_t size) {
    return (size == 5 && memcmp(text, ".text", size) == 0) ||
           (size == 6 && memcmp(text, ".hours", size) == 0);
}

bool stream_name_escape(struct qres_cell name, char out[STREAM_NAME_SIZE]) {
    size_t size = 0;

    for (size_t i = 0; i < name.size && size <= STREAM_NAME_MAX; i++) {
        uint8_t byte = name.text[i];

        if (!is_plain(byte) || (byte == '.' && i == 0) ||
            is_internal_suffix(name.text + i, name.size - i)) {
            out[size++] = '%';
            out[size++] = hex_digits[byte >> 4];
            out[size++] = hex_digits[byte & 15];
        } else {
            out[size++] = (char)byte;
        }
    }
    out[size] = '\0';
    return size != 0 && size <= STREAM_NAME_MAX;
}

/* The byte that `text` begins with as %XX, or -1. */
static int read_escape(const char *text) {
    if (text[0] != '%' || strspn(text + 1, hex_digits) < 2) {
        return -1;
    }
    return (int)(16 * (strchr(hex_digits, text[1]) - hex_digits) +
                 (strchr(hex_digits, text[2]) - hex_digits));
}

/* Whether it has the form A@B@C or A@@. */
static bool is_qualified(const char *name) {
    const char *first = strchr(name, '@');
    const char *last = strrchr(name, '@');

    return first != NULL && first != name && strchr(first + 1, '@') == last &&
           (last == first + 1) ==
               (last[1] == '\0' || is_internal_suffix((const uint8_t *)last + 1,
                                                      strlen(last + 1)));
}

static bool escape_qualified(struct qres_cell name,
                             char out[STREAM_NAME_SIZE]) {
    size_t size = 0;

    for (size_t start = 0, end = 0; end <= name.size; end++) {
        char part[STREAM_NAME_SIZE];

        if (end < name.size && name.text[end] != '@') {
            continue;
        }
        (void)stream_name_escape(
            (struct qres_cell){name.text + start, end - start}, part);
        if (size + strlen(part) > STREAM_NAME_MAX) {
            return false;
        }
        memcpy(out + size, part, strlen(part) + 1);
        size += strlen(part);
        out[size++] = end < name.size ? '@' : '\0';
        start = end + 1;
    }
    return true;
}

bool stream_name_is_stored(const char *stored) {
    size_t size = strcmp(stored, ALERT_STREAM) == 0;

    while (is_plain((uint8_t)stored[size]) || read_escape(stored + size) >= 0 ||
           (stored[size] == '@' && is_qualified(stored))) {
        size++;
    }
    return size != 0 && size < STREAM_NAME_SIZE && stored[size] == '\0' &&
           stored[0] != '.';
}

bool stream_name_escape_typed(struct qres_cell name,
                              char out[STREAM_NAME_SIZE]) {
    return (is_qualified((const char *)name.text)
                ? escape_qualified
                : stream_name_escape)(name, out);
}

bool stream_name_resolve(const char *typed, char out[STREAM_NAME_SIZE]) {
    struct qres_cell name = {(const uint8_t *)typed, strlen(typed)};
    const char *suffix = strrchr(typed, '.');

    if (stream_name_is_stored(typed)) {
        stream_case_usual(typed, out);
        return true;
    }
    if (suffix == NULL || suffix == typed ||
        !is_internal_suffix((const uint8_t *)suffix, strlen(suffix))) {
        suffix = "";
    }
    name.size -= strlen(suffix);
    if (!stream_name_escape_typed(name, out)) {
        return false;
    }
    memcpy(out + strlen(out), suffix, strlen(suffix) + 1);
    return true;
}

static bool is_printable(const uint8_t *text, size_t size) {
    for (size_t at = 0, step; at < size; at += step) {
        step = utf8_sequence_size(text + at, size - at);
        if (step == 0 || text[at] < ' ' || text[at] == 0x7f ||
            (text[at] == 0xc2 && text[at + 1] < 0xa0)) {
            return false;
        }
    }
    return true;
}

bool stream_name_is_internal(const char *stored) {
    const char *suffix = strrchr(stored, '.');

    return suffix != NULL &&
           is_internal_suffix((const uint8_t *)suffix, strlen(suffix));
}

bool stream_name_is_ordinary(const char *stored) {
    return !stream_name_is_internal(stored) &&
           strcmp(stored, ALERT_STREAM) != 0;
}

size_t stream_name_unescape(const char *stored, char out[STREAM_NAME_SIZE]) {
    size_t size = 0;

    for (const char *at = stored; *at != '\0' && size < STREAM_NAME_SIZE - 1;) {
        int byte = read_escape(at);

        out[size++] = (char)(byte < 0 ? *at : byte);
        at += byte < 0 ? 1 : 3;
    }
    out[size] = '\0';
    return size;
}

size_t stream_name_measurement(const char *stored, char out[STREAM_NAME_SIZE]) {
    char plain[STREAM_NAME_SIZE];

    (void)snprintf(
        plain, sizeof plain, "%.*s",
        (int)(stored[0] == '@' ? strlen(stored) : strcspn(stored, "@")),
        stored);
    return stream_name_unescape(plain, out);
}

void stream_name_show(const char *stored, char out[STREAM_NAME_SIZE]) {
    char resolved[STREAM_NAME_SIZE];
    char usual[STREAM_NAME_SIZE];
    size_t size = stream_name_unescape(stored, out);

    stream_case_usual(stored, usual);
    if (!is_printable((const uint8_t *)out, size) ||
        !stream_name_resolve(out, resolved) || strcmp(resolved, usual) != 0) {
        (void)snprintf(out, STREAM_NAME_SIZE, "%s", usual);
    }
}

void stream_name_list(const char *state, const char *stored,
                      char out[STREAM_NAME_SIZE]) {
    struct stream_locator locator = {.state = state};
    char qualified[STREAM_NAME_SIZE];
    size_t size = stream_name_unescape(stored, out);

    if (!is_qualified(out) || strchr(stored, '@') != NULL ||
        !is_printable((const uint8_t *)out, size) ||
        stream_name_is_internal(out) != stream_name_is_internal(stored) ||
        !stream_name_resolve(out, qualified) ||
        stream_case_locate(&locator, qualified, &(struct fault){0}) !=
            QRES_OK ||
        access(STATE_PATH("%s/archive/%s", state, qualified), F_OK) == 0) {
        stream_name_show(stored, out);
    }
    stream_locator_free(&locator);
}
