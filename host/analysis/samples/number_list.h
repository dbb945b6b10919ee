/*
 * number_list.h: a few numbers of a file, however they are written down.
 *
 * Host room: samples.
 */
#ifndef QRES_NUMBER_LIST_H
#define QRES_NUMBER_LIST_H

#include <stddef.h>

#include "fault.h"

/*
 * Reads the numbers of `path` into numbers[max], row by row: text with blanks,
 * line ends, commas, semicolons or tabs between them, or a NumPy array. "-" is
 * standard input. `count` is 1 to `max`. Infinite numbers are taken, cells that
 * are none are a fault.
 */
int number_list_read(const char *path, double *numbers, size_t max,
                     size_t *count, struct fault *fault);

/*
 * The same for a model's weights, which must be finite. Also accepts a JSON
 * array, nested or not, a JSON object with such an array under "weights", and
 * comma-separated lines of any length.
 */
int number_list_read_weights(const char *path, double *numbers, size_t max,
                             size_t *count, struct fault *fault);

#endif
