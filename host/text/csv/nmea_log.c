/*
 * nmea_log.c: recognises NMEA 0183 logs with several types of sentence.
 *
 * Module: text/csv.
 */
#include "nmea_log.h"

#include <string.h>

#include "cell_text.h"

#define SAMPLE_LINES 100
#define ADDRESS_SIZE 6 /* "$GPGGA" */

/* A start delimiter, an address, fields and "*hh". */
static bool is_nmea_sentence(struct qres_cell line) {
    return line.size > ADDRESS_SIZE + 3 && is_byte_in(line.text[0], "$!") &&
           line.text[line.size - 3] == '*';
}

bool qres_nmea_is_mixed(const uint8_t *text, size_t size) {
    const uint8_t *first = NULL;
    unsigned lines = 0;
    unsigned sentences = 0;
    bool is_mixed = false;

    for (size_t at = 0; at < size && lines < SAMPLE_LINES;) {
        struct qres_cell line =
            qres_text_next_line((struct qres_cell){text, size}, &at);

        if (is_nmea_sentence(line)) {
            first = first != NULL ? first : line.text;
            is_mixed = is_mixed || memcmp(first, line.text, ADDRESS_SIZE) != 0;
            sentences++;
        }
        lines += line.size > 1 && line.text[0] != '#';
    }
    return is_mixed && sentences * 2 > lines;
}
