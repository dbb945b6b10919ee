/*
 * vector_file.h: reads a series of vectors, such as the models of a run.
 *
 * Module: analysis/samples.
 */
#ifndef QRES_VECTOR_FILE_H
#define QRES_VECTOR_FILE_H

#include "sample_set.h"

struct vector_file {
    int32_t *values; /* [count][length] */
    size_t count;
    size_t length;
    uint64_t malformed_rows; /* omitted from a table */
    bool is_raw;             /* the values were 32-bit integers already */
};

/*
 * Reads a table with one vector per row, or a sequence of JSON objects that
 * each have an array "weights". Numbers are rounded to Q16.16; arrays of 32-bit
 * integers are kept as they are. "-" is standard input.
 *
 * Returns 0 or an error code, with the reason in `fault`. Call
 * vector_file_free() in either case.
 */
int vector_file_read(struct vector_file *file, const char *path,
                     const struct sample_choice *choice, struct fault *fault);
void vector_file_free(struct vector_file *file);

#endif
