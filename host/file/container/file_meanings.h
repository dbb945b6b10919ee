/*
 * file_meanings.h: what the columns of a .qres file mean.
 *
 * Module: file/container. Asked for by all that tells values: info, cat,
 * decompress.
 */
#ifndef QRES_FILE_MEANINGS_H
#define QRES_FILE_MEANINGS_H

#include "meaning.h"
#include "table_restorer.h"

struct file_meanings {
    struct table_restorer table;
    struct qres_meanings known; /* of the columns of the table */
    uint32_t count;             /* of them; 0: it is no table */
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

#endif
