/*
 * sample_set.h: loads samples and vectors from files.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_SAMPLE_SET_H
#define QRES_HOST_SAMPLE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres-files.h"
#include "qres/front.h"

struct fault;

/* ==== Sample set (sample_set.c) =========================================== */

/* A file as interleaved samples of one type. */

/* Bytes and seconds of one coder. */
struct figures {
    uint64_t raw;
    uint64_t coded;
    double encode_s;
    double decode_s;
};
void figures_add(struct figures *sum, const struct figures *more);
double figures_ratio(const struct figures *figures);
double figures_encode_rate(const struct figures *figures); /* MB/s */
double figures_decode_rate(const struct figures *figures);

struct series {
    char *name;
    uint32_t own_width;   /* bytes that the sensor's integers need */
    struct figures alone; /* coded as a table of one column */
    uint64_t page_bytes;  /* its part of the table */
};

/* A file as interleaved samples. */
struct sample_set {
    const char *path;
    uint8_t *samples; /* [rows * series_count * width] */
    struct series *series;
    uint32_t series_count;
    uint32_t left_out; /* columns that hold no numbers */
    uint64_t rows;
    enum qres_type type;
    bool is_text; /* the bytes of a CSV file, as one series of u8 */
};
/* How a file is read. */
enum sample_view { VIEW_F32, VIEW_F64, VIEW_TEXT }; /* of a table */
struct sample_choice {
    uint32_t type;     /* of raw samples: enum qres_type + 1; 0: by content */
    uint32_t channels; /* of raw samples; 0: one */
    uint32_t view;     /* enum sample_view */
    struct qres_options reading; /* of a table */
};
/* Raw samples, or any file that qres_open accepts. "-" is standard input. */
int sample_set_load(struct sample_set *set, const char *path,
                    const struct sample_choice *choice, struct fault *fault);
/* Column `index` as numbers, NaN where none is; into values[rows]. */
void sample_set_values(const struct sample_set *set, uint32_t index,
                       double *values);
void sample_set_close(struct sample_set *set);

/* Keeps the one column of that name. */
int sample_set_pick(struct sample_set *set, const char *column,
                    struct fault *fault);
/* A set of float64 as float32; `to` owns its samples and borrows the rest. */
int sample_set_single(const struct sample_set *from, struct sample_set *to,
                      struct fault *fault);
/*
 * values[column->rows] times `scale` into the samples of `column`, a set of
 * one series, as integers of `width` bytes; false if they are none.
 */
bool sample_set_integers(const double *values, double scale, uint32_t width,
                         struct sample_set *column);

/*
 * Smallest integer that holds all values times `scale`, a power of ten; if
 * none does, `otherwise` and a scale of 0.
 */
uint32_t own_width(const double *values, size_t count, uint32_t otherwise,
                   double *scale);

/* ==== Vector file (vector_file.c) ========================================= */

/* Reads lists of numbers, such as the weights of models. */

struct vector_file {
    int32_t *values; /* [count][length] */
    size_t count;
    size_t length;
    bool is_raw; /* the values were 32-bit integers already */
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
