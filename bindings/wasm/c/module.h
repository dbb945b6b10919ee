/*
 * module.h: what the parts of the wasm module share.
 *
 * Bindings: wasm. Functions marked EXPORT(name) are called by qres.ts, which
 * alone knows them: their names and arguments may change with every version.
 */
#ifndef QRES_WASM_MODULE_H
#define QRES_WASM_MODULE_H

#include "open_file.h"

#ifdef __wasm__
#define EXPORT(name) __attribute__((export_name(name)))
#else /* the same code as a native program: see tests/golden */
#define EXPORT(name)
#endif

/* Why the last call failed, a sentence for the user. */
extern struct qres_error module_error;

/* Writes the reason down; returns fault->result. */
int module_fail(const char *name, const struct fault *fault);

/* A .qres file in memory, and what was read of it last. */
struct module_table {
    uint8_t *bytes;
    size_t size;
    uint64_t text_size; /* of what it was made from; 0: not known yet */
    struct qres_file *file;
    const struct qres_info *info;
    size_t rows;     /* an upper bound, until module_rows has counted them */
    bool is_counted; /* a column had that many, so module_rows need not read */
    char encoding
        [ENCODING_NAME_SIZE]; /* of the strings read so far; "": UTF-8 */
};

/* Notes the encoding of strings that the module has no table to convert. */
void module_note_encoding(struct module_table *table,
                          const struct printer *printer);

/* A column as float64, NaN where nothing is; to be freed. NULL: module_error.
 * Times are milliseconds since 1970. */
double *module_numbers(struct module_table *table, uint32_t column);

/* `bytes` are taken over, whatever the outcome; NULL: module_error. A text
 * table is compressed first, and damage is reported when rows are read. With
 * `is_strict`, only a .qres file opens, which must be intact unless
 * `is_partial`. */
struct module_table *module_open(const char *name, uint8_t *bytes, size_t size,
                                 bool is_strict, bool is_partial);
void module_close(struct module_table *table);

/* ---- a column, sample by sample ----------------------------------------- */

/* Silent telemetry: [rows] each. */
struct replay {
    double *expected; /* by the receiver, before the sample came */
    double *low;      /* within them the sender stays silent */
    double *high;
    double *received; /* what the receiver has of it in the end */
    uint32_t *bytes;  /* sent up to here */
    uint8_t *sent;    /* 1: a frame went out */
    uint8_t *regime;  /* enum qres_regime of the sender */
};

/* `allowed` is the error that a receiver may have, in units of the column. */
struct replay *module_replay(struct module_table *table, uint32_t column,
                             double allowed);
void module_replay_free(struct replay *replay);

/* Stages of the model: [rows] each, times what is said. */
struct guesses {
    double *values;    /* 8 x: prediction, 3 candidates, 3 errors, credit */
    int32_t *changes;  /* QRES_LAG_COUNT x, Q16.16: inputs, newest first */
    int32_t *weights;  /* QRES_LAG_COUNT x, Q16.16 */
    int32_t *steps;    /* 4 x: prediction and candidates, as differences */
    int32_t *surprise; /* Q24.8 bits */
    uint8_t *chosen;   /* enum qres_candidate; 255: nothing was expected */
    uint32_t shift;    /* a change of 1.0 is 2^shift steps */
};
struct guesses *module_guesses(struct module_table *table, uint32_t column);
void module_guesses_free(struct guesses *guesses);

#endif
