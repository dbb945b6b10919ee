/*
 * table_encoding.h: converts the text of a stored table to UTF-8.
 *
 * Module: file/container. Spec: spec/table.md 6.1.
 *
 * The encoding is input->encoding, else the one that the file records, else a
 * guess. Row groups are searched for that guess only when text beyond ASCII
 * turns up, so other tables cost nothing.
 */
#ifndef QRES_HOST_TABLE_ENCODING_H
#define QRES_HOST_TABLE_ENCODING_H

#include <stdbool.h>
#include <stddef.h>

#include "qres/front.h"
#include "text_encoding.h"

struct table_restorer;

struct file_chunk;
struct file_reader;

enum encoding_search { SEARCHED_HEAD, SEARCHED_FIRST_GROUP, SEARCHED_ENOUGH };

/* Zeroed: text is taken as UTF-8. Not thread-safe. */
struct table_encoding {
    struct text_converter converter; /* has the encoding, as far as known */
    struct encoding_survey survey;
    enum encoding_search search;
    bool has_head_evidence;    /* the preamble is not ASCII */
    struct u32_array suspects; /* columns whose names may be wrong */
    const struct input *in;    /* NULL: not opened */
    struct qres_buffer rest;   /* of a stream: an incomplete field */
};

/*
 * Call it after each SCHEMA that `reader` has read. Converts the column names
 * in reader->schema. Does nothing unless the file is a text table. Returns
 * QRES_E_ARG if the user's encoding does not apply to the file.
 */
int table_encoding_schema(struct table_encoding *encoding,
                          struct file_reader *reader, struct fault *fault);
/*
 * Appends complete cells or lines of the table, such as its preamble, to `out`
 * as UTF-8. Returns 0 or QRES_E_MEMORY.
 */
int table_encoding_put(struct table_encoding *encoding, struct qres_cell text,
                       struct qres_buffer *out);
/* The same for the next piece of a text, which may end anywhere. */
int table_encoding_stream(struct table_encoding *encoding,
                          struct qres_cell piece, bool is_last,
                          struct qres_buffer *out);
/* Converts a string in place, and shortens it to `room` bytes if need be. */
void table_encoding_string(struct table_encoding *encoding, char *text,
                           size_t room);
/* Searches row groups until the guess is final, if the input can seek. */
void table_encoding_settle(struct table_encoding *encoding);
/* For a caller that reads all row groups: adds one to the guess. */
void table_encoding_group(struct table_encoding *encoding,
                          struct table_restorer *table,
                          struct file_reader *reader,
                          const struct file_chunk *chunk);
/* After the last of them, if the input can seek. */
void table_encoding_finish(struct table_encoding *encoding);
void table_encoding_close(struct table_encoding *encoding);

/* The encoding that a text table records; zeroed if it records none. */
struct text_encoding table_encoding_stored(const struct qres_schema *schema);

#endif
