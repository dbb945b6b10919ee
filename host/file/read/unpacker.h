/*
 * unpacker.h: a .qres file back to what it was made from.
 *
 * Module: file/read. decompress and bench decode through unpack().
 */
#ifndef QRES_FILE_UNPACKER_H
#define QRES_FILE_UNPACKER_H

#include "source_format.h"
#include "threads.h"
#include "npy_output.h"
#include "output.h"
#include "rewritten.h"
#include "table_encoding.h"
#include "table_restorer.h"
#include "typed_export.h"
#include "file_reader.h"
#include "progress.h"

struct unpack_job {
    struct input *in;
    struct output *out;
    struct progress progress;
    enum source_kind wanted;        /* SOURCE_COUNT: as the origin was */
    struct qres_threads *threads;   /* NULL: none */
    const struct qres_prior *prior; /* for a file that names it; or NULL */
    bool reserves;       /* memory for a whole array, trusting its header */
    enum qres_form form; /* QRES_E_ARG unless the file is restored as this */
};

struct unpack_counts {
    uint64_t rows;
    uint64_t groups;
    char encoding[ENCODING_NAME_SIZE]; /* that the file records; or "" */
    bool is_text; /* the file was compressed from a text table */
};

/*
 * All groups, as the first schema's origin says. A file that is cut gives
 * the rows before the cut, then QRES_E_END. Raw samples may be wanted of an
 * array; QRES_E_ARG if another kind is wanted than it is.
 */
int unpack(const struct unpack_job *job, struct unpack_counts *counts,
           struct fault *fault);

/* ---- its state ---------------------------------------------------------- */

struct restorer {
    const struct unpack_job *job;
    struct unpack_counts *counts;
    struct file_reader reader;
    struct file_chunk chunk; /* the current one */
    struct source_format source;
    struct npy_output npy;
    ARRAY(int64_t) cells;
    uint8_t *rows; /* in the output if that is memory, else own_rows */
    ARRAY(uint8_t) own_rows;
    struct qres_buffer columns; /* samples that wait to be interleaved */
    struct table_restorer table;
    struct typed_table typed; /* is restored as CSV */
    struct typed_export export;
    struct qres_table_decoder *text;
    struct rewritten spelled; /* what comes of the text */
    struct fault *fault;      /* for the writer of text */
    bool begun;
    bool is_parallel; /* the chunk is the first of several groups of text */
};

#endif
