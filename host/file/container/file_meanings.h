/*
 * file_meanings.h: the inferred and declared types of a file's columns.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_FILE_MEANINGS_H
#define QRES_HOST_FILE_MEANINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "meaning.h"
#include "table_dialect.h"
#include "table_restorer.h"

/* ==== Logical types of a file (file_meanings.c) =========================== */

/*
 * What the columns of a .qres file mean. Asked for by all that tells values:
 * info, cat, decompress.
 */

struct file_meanings {
    struct table_restorer table;
    struct qres_meanings known; /* of the columns of the table */
    uint32_t count;             /* of them; 0: it is no table */
    bool is_disputed;           /* similar tables do not have the usual mark */
};

/*
 * Takes in chunk by chunk, as they are walked. What is damaged tells nothing;
 * memory is the only fault.
 */
int file_meanings_take(struct file_meanings *meanings,
                       struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault);
void file_meanings_decide(struct file_meanings *meanings);
/* All of a file that can seek; `in` stays where it is. */
int file_meanings_read(struct file_meanings *meanings, struct input *in,
                       const struct qres_prior *prior, struct fault *fault);
/* The same with is_thorough, and the known decimal mark or 0. */
int file_meanings_read_marked(struct file_meanings *meanings, struct input *in,
                              const struct qres_prior *prior, uint8_t mark,
                              struct fault *fault);
/*
 * Asks `source` for the decimal mark of a table whose cells leave it open.
 * Returns 0 if they do not, and otherwise what `source` returns.
 */
uint8_t file_meanings_ask_mark(const struct qres_meanings *meanings,
                               const struct dialect_source *source);
/*
 * Replaces a guessed decimal mark by the one that the file stores or its
 * directory shows. Without one, open columns become text, unless `keeps_guess`.
 */
int file_meanings_settle(struct file_meanings *meanings, struct input *in,
                         const struct qres_prior *prior, bool keeps_guess,
                         struct fault *fault);
/*
 * The writer stored numbers in this column. Overrides what was inferred from
 * its name or from number formats, unless it has cells that are not numbers.
 */
void file_meanings_declare(struct file_meanings *meanings, uint32_t column,
                           bool is_real);
/* The column is meant to be text, so readers do not warn that it is. */
void file_meanings_confirm_text(struct file_meanings *meanings,
                                uint32_t column);
/*
 * Whether the column is text although it has only numbers with one unit,
 * because '.' or ',' may or may not be their decimal mark.
 */
bool file_meanings_doubts_mark(const struct file_meanings *meanings,
                               uint32_t column);
/* After file_meanings_settle: whether the mark of a column is still a guess. */
bool file_meanings_is_open(const struct file_meanings *meanings,
                           uint32_t column);
/* Whether the column has JSON strings that look like numbers. */
bool file_meanings_has_digit_strings(const struct file_meanings *meanings,
                                     uint32_t column);
/* NULL: the column is none of a table. */
const struct qres_meaning *
file_meanings_of(const struct file_meanings *meanings, uint32_t column);
/* "real", and the unit of its numbers or ""; also of samples. */
const char *file_meanings_say(const struct file_meanings *meanings,
                              const struct qres_column *column, uint32_t index,
                              const char **unit);
void file_meanings_close(struct file_meanings *meanings);

/* ==== Column types (column_types.c) ======================================= */

/*
 * The types that a user declares for columns of a text table. Spec:
 * spec/table.md 7.3. Types are held as a string with one letter for each
 * column.
 */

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
