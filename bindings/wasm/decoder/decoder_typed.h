/*
 * decoder_typed.h: the columns of a typed table as numbers, strings or CSV.
 *
 * Bindings: wasm, decoder. Spec: spec/table.md 10.
 */
#ifndef QRES_DECODER_TYPED_H
#define QRES_DECODER_TYPED_H

#include "fault.h"
#include "format_table.h"
#include "table_batch.h"
#include "typed_table.h"

/* Zeroed before its first schema. Functions return 0 or a negative code. */
struct decoder_typed {
    struct typed_table table;       /* follows the SCHEMA in force */
    struct batch_columns columns;   /* of the current row group */
    struct printed_column *printed; /* [columns] */
    uint8_t *kinds; /* [columns] enum qres_kind of the last row group */
};

int decoder_typed_schema(struct decoder_typed *typed,
                         const struct file_reader *reader, struct fault *fault);
/* Records the kinds of a row group; an append may have widened a column. */
void decoder_typed_note_kinds(struct decoder_typed *typed);
/* Decodes the columns of a GROUP that are wanted; NULL: all. */
int decoder_typed_group(struct decoder_typed *typed, struct file_reader *reader,
                        const struct file_chunk *chunk, const bool *wanted,
                        struct fault *fault);

/* A decoded value; NaN for null, and timestamps in ms since 1970. */
double decoder_typed_number(const struct decoder_typed *typed, uint32_t column,
                            uint32_t row);
/* A decoded value as text, which may be in `room`; empty for null. */
struct qres_cell decoder_typed_text(const struct decoder_typed *typed,
                                    uint32_t column, uint32_t row,
                                    char room[BATCH_TEXT_SIZE]);

/* Append the CSV header and the decoded rows, as `qres decompress` does. */
int decoder_typed_header(const struct decoder_typed *typed,
                         struct qres_buffer *out);
int decoder_typed_rows(const struct decoder_typed *typed,
                       struct qres_buffer *out);

void decoder_typed_close(struct decoder_typed *typed);

#endif
