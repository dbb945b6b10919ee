/*
 * column_types.h: the types that a user declares for columns of a text table.
 *
 * Module: file/container. Spec: spec/table.md 7.3. Types are held as a string
 * with one letter for each column.
 */
#ifndef QRES_FILE_COLUMN_TYPES_H
#define QRES_FILE_COLUMN_TYPES_H

#include "file_meanings.h"

#define COLUMN_TYPES_TAG "types\n"

#define COLUMN_TYPE_INFERRED  '-'
#define COLUMN_TYPE_TEXT      't'
#define COLUMN_TYPE_INTEGER   'i'
#define COLUMN_TYPE_REAL      'r'
#define COLUMN_TYPE_TIME      'm'
#define COLUMN_TYPE_TIMESTAMP 's' /* in a time key: the timestamp of the row */

/*
 * Each function that takes `char **types` allocates the string if it is NULL,
 * and changes only the columns that are declared. The caller frees it.
 */

/* From "a=integer,b=text". Returns 0, QRES_E_ARG or QRES_E_MEMORY. */
int column_types_parse(char **types, const struct qres_schema *names,
                       uint32_t count, const char *text, struct fault *fault);
/* From a META chunk; ignores those of other kinds. */
int column_types_take(char **types, uint32_t count,
                      const struct qres_chunk_view *chunk, struct fault *fault);
/* From the chunk of a seekable file, if it has one. */
int column_types_read(char **types, uint32_t count, const struct input *in,
                      struct fault *fault);

/* Appends the payload of the META chunk. Returns 0 or an error. */
int column_types_pack(const char *types, struct qres_buffer *out,
                      struct fault *fault);
/* Returns QRES_E_ARG with a message for input that is not a text table. */
int column_types_refuse(struct fault *fault);

/* Overrides the inferred types. `types` may be NULL. */
void column_types_apply(const char *types, struct file_meanings *meanings);

/* The length of the first NAME=TYPE of a list. */
size_t column_types_item_size(const char *text);
/*
 * Removes from a list what does not apply to a table. Marks the former offsets
 * of the other items in `is_used`, unless that is NULL.
 */
void column_types_select(const struct qres_schema *names, uint32_t count,
                         char *text, bool *is_used);

#endif
