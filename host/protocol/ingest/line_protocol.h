/*
 * line_protocol.h: parses InfluxDB line protocol.
 *
 * Module: protocol/ingest.
 */
#ifndef QRES_HOST_LINE_PROTOCOL_H
#define QRES_HOST_LINE_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store_row.h"

/* Receives a row and its measurement. A result other than 0 is passed back. */
typedef int measurement_put(void *context, struct qres_cell measurement,
                            const struct series_row *row, struct fault *fault);

/* As 0, but numbers of under nine digits are nanoseconds, as in InfluxDB. */
#define LINE_PRECISION_UNSTATED (-1)

/* Zeroed, with the first six filled in. */
struct line_protocol {
    int64_t now_ns;       /* the time of lines without a timestamp */
    int64_t precision_ns; /* unit of timestamps; 0: chosen by their magnitude */
    struct qres_cell key; /* tags that every row gets; they override its own */
    bool uses_arrival;    /* timestamps are ignored */
    bool tags_measurement; /* rows get the tag `measurement` */
    /*
     * It remembers up to so many keys, and parses only the values of their
     * lines. Unless this is 0, `key` and the builder's prefix must be empty.
     */
    size_t known_max;
    struct row_memo *memo; /* out: for the last row, until the next */
    struct row_memo unsaved;
    struct series_builder builder;
    struct qres_buffer scratch;
    struct qres_buffer shortened;
    struct name_table prefixes;       /* the text before the fields */
    ARRAY(struct known_prefix) known; /* numbered like them */
    struct name_table texts;          /* which those refer to */
    uint32_t last_prefix;
};

/*
 * Removes the first line from `rest` and returns it without its ending. A
 * quoted string may contain line breaks. Skips empty lines and comments; the
 * result is empty at the end.
 */
struct qres_cell line_protocol_next(struct qres_cell *rest);
/*
 * Parses one line. The outputs are valid until the next call. Returns 0,
 * QRES_E_DATA, QRES_E_LIMIT or QRES_E_MEMORY.
 */
int line_protocol_parse(struct line_protocol *parser, struct qres_cell line,
                        struct qres_cell *measurement, struct series_row *row,
                        struct fault *fault);
/*
 * After QRES_E_LIMIT: parses the line without its longest strings, and sets
 * `omitted` to the escaped name of the first such field. False if no row with
 * at least one field results.
 */
bool line_protocol_parse_shortened(struct line_protocol *parser,
                                   struct qres_cell line,
                                   struct qres_cell *measurement,
                                   struct series_row *row,
                                   struct qres_cell *omitted);
/*
 * Whether a line of unknown format is line protocol, rather than CSV, key=value
 * pairs or prose that would also parse as such. It must have a tag, a
 * timestamp, several fields, an integer such as 5i, or the field `value`. `word
 * a=1` is not detected, because log lines look the same.
 */
bool line_protocol_detect(struct qres_cell line);
void line_protocol_free(struct line_protocol *parser);

#endif
