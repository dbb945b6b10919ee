/*
 * vector_file.h: reads lists of numbers, such as the weights of models.
 *
 * Module: analysis/training.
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

/*
 * Reads 1 to `max` numbers, row by row, from a NumPy array or from text with
 * white space, commas or semicolons between them. A missing number is an error.
 *
 * With `is_model`, the numbers must be finite. They may then also be in a JSON
 * array, nested or not, in such an array under the key "weights", or in
 * comma-separated lines of any length.
 */
int number_list_read(const char *path, bool is_model, double *numbers,
                     size_t max, size_t *count, struct fault *fault);

#endif
