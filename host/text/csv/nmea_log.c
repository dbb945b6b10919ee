/*
 * nmea_log.c: recognises NMEA 0183 logs with several types of sentence.
 *
 * Module: text/csv.
 */
#include "nmea_log.h"

#include <string.h>

#define SAMPLE_LINES 100
#define ADDRESS_SIZE 6 /* "$GPGGA" */

/* A start delimiter, an address, fields and "*hh". */
static bool is_sentence(const uint8_t *line, size_t size) {
    size -= size != 0 && line[size - 1] == '\r';
    return size > ADDRESS_SIZE + 3 && (line[0] == '$' || line[0] == '!') &&
           line[size - 3] == '*';
}

bool qres_nmea_is_mixed(const uint8_t *text, size_t size) {
    const uint8_t *first = NULL;
    unsigned lines = 0;
    unsigned sentences = 0;
    bool is_mixed = false;

    for (size_t at = 0; at < size && lines < SAMPLE_LINES;) {
        const uint8_t *line = text + at;
        const uint8_t *end = memchr(line, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - line) : size - at;

        if (is_sentence(line, length)) {
            first = first != NULL ? first : line;
            is_mixed = is_mixed || memcmp(first, line, ADDRESS_SIZE) != 0;
            sentences++;
        }
        lines += length > 1 && line[0] != '#';
        at += length + 1;
    }
    return is_mixed && sentences * 2 > lines;
}
