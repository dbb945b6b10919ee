/*
 * series_name.c: the name of a series, exact or printable.
 *
 * Module: analysis/hourly.
 */
#include "analysis_hourly.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "qres/hash.h"
#include "utf8.h"

#define ESCAPE_LENGTH 4  /* \xNN */
#define SUFFIX_LENGTH 11 /* three dots and the checksum */

struct qres_cell series_name_join(struct qres_cell field, struct qres_cell key,
                                  uint8_t out[SERIES_FULL_NAME_SIZE]) {
    size_t size = field.size < SERIES_NAME_MAX ? field.size : SERIES_NAME_MAX;
    size_t key_size = key.size < SERIES_KEY_MAX ? key.size : SERIES_KEY_MAX;

    if (size != 0) {
        memcpy(out, field.text, size);
    }
    if (key_size != 0) {
        out[size++] = '{';
        memcpy(out + size, key.text, key_size);
        size += key_size;
        out[size++] = '}';
    }
    return (struct qres_cell){out, size};
}

bool series_name_has_key(const char *name, struct qres_cell key) {
    size_t size = strlen(name);
    bool has_key = size != 0 && name[size - 1] == '}';

    if (key.size == 0) {
        return !has_key;
    }
    return has_key && size >= key.size + 2 &&
           name[size - key.size - 2] == '{' &&
           memcmp(name + size - key.size - 1, key.text, key.size) == 0;
}

bool series_name_is(const char *name, struct qres_cell field,
                    struct qres_cell key) {
    return strlen(name) == field.size + (key.size != 0 ? key.size + 2 : 0) &&
           memcmp(name, field.text, field.size) == 0 &&
           (key.size == 0 || series_name_has_key(name, key));
}

/* The size of the character at `at`; 0 if it is invalid, C0, DEL or C1. */
static size_t measure_printable(const uint8_t *at, size_t rest) {
    size_t size;

    if (at[0] < 0x80) {
        return at[0] >= ' ' && at[0] != 0x7f;
    }
    size = utf8_sequence_size(at, rest);
    return size == 2 && at[0] == 0xc2 && at[1] < 0xa0 ? 0 : size;
}

bool series_name_label(struct qres_cell field, struct qres_cell key,
                       char out[SERIES_LABEL_SIZE]) {
    uint8_t text[SERIES_FULL_NAME_SIZE];
    struct qres_cell name = series_name_join(field, key, text);
    size_t length = 0;
    size_t cut;

    /* Rules label every value, and most names are plain ASCII. */
    for (; length < name.size && length < SERIES_LABEL_MAX - SUFFIX_LENGTH &&
           text[length] >= ' ' && text[length] < 0x7f;
         length++) {
        out[length] = (char)text[length];
    }
    cut = length;
    for (size_t at = length; at < name.size;) {
        size_t size = measure_printable(text + at, name.size - at);

        if (length + (size != 0 ? size : ESCAPE_LENGTH) > SERIES_LABEL_MAX) {
            (void)snprintf(out + cut, SUFFIX_LENGTH + 1, "...%08" PRIx32,
                           qres_crc32c(0, text, name.size));
            return false;
        }
        if (size == 0) {
            (void)snprintf(out + length, ESCAPE_LENGTH + 1, "\\x%02x",
                           text[at++]);
            length += ESCAPE_LENGTH;
        } else {
            memcpy(out + length, text + at, size);
            length += size;
            at += size;
        }
        cut = length + SUFFIX_LENGTH <= SERIES_LABEL_MAX ? length : cut;
    }
    out[length] = '\0';
    return true;
}
