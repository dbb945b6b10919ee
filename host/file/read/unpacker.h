/*
 * unpacker.h: restores the original input from a .qres file.
 *
 * Module: file/read. decompress and bench decode through unpack().
 */
#ifndef QRES_HOST_UNPACKER_H
#define QRES_HOST_UNPACKER_H

#include <stdbool.h>
#include <stdint.h>

#include "progress.h"
#include "qres/file.h"
#include "source_format.h"
#include "text_encoding.h"

struct output;
struct qres_threads;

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

#endif
