/*
 * table_dialect.h: the order of dates and the decimal mark of a text table.
 *
 * Module: file/container. Spec: spec/table.md 7.4, spec/inference.md 7.1.
 */
#ifndef QRES_HOST_TABLE_DIALECT_H
#define QRES_HOST_TABLE_DIALECT_H

#include <stddef.h>
#include <stdint.h>

struct input;
struct qres_dialect;

#define DIALECT_TAG       "dialect\n"
#define DIALECT_NOTE_SIZE 48

/* Zeroed: nothing is known. */
struct table_dialect {
    uint8_t date_order; /* such as QRES_ORDER_MDY */
    uint8_t mark;       /* '.' or ',' */
};

/* Writes the payload of the META chunk. Returns its size; 0: none is needed. */
size_t table_dialect_pack(struct table_dialect dialect,
                          uint8_t out[DIALECT_NOTE_SIZE]);
/* From the chunk at `offset`, which may be 0. A damaged one stores nothing. */
struct table_dialect table_dialect_at(const struct input *in, uint64_t offset);
/* The same for a seekable file whose chunks have not been listed yet. */
struct table_dialect table_dialect_read(const struct input *in);

enum dialect_question {
    DIALECT_DATE_ORDER,
    DIALECT_MARK,
    DIALECT_USUAL_MARK /* the rows suggest one, so a few files suffice */
};

/* An answer about the mark: some files have one, and others may not. */
#define DIALECT_DISPUTED '?'

/* Decides what the rows of a table leave open. */
struct dialect_source {
    /* Returns the order or the mark of tables with this header row; or 0. */
    uint8_t (*ask)(void *context, enum dialect_question question,
                   uint32_t header);
    void *context;
};

/* A checksum of the delimiter and the column names. */
uint32_t table_dialect_header(const struct qres_dialect *dialect);
/* `source` may be NULL. */
uint8_t table_dialect_ask(const struct dialect_source *source,
                          enum dialect_question question,
                          const struct qres_dialect *dialect);

#endif
