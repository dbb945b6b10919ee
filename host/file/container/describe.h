/*
 * describe.h: describes columns and transforms as text.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_DESCRIBE_H
#define QRES_HOST_DESCRIBE_H

#include <stdbool.h>
#include <stddef.h>

#include "qres/codec.h"

#define DESCRIBE_SIZE 128

/* "decimal, 2 places, in steps of 0.02"; "integer, dictionary of 14". */
void describe_front(const struct qres_column *column, char out[DESCRIBE_SIZE]);

/* How a table's column is spelled; "" without a table. */
void describe_spelling(const struct qres_column *column, bool is_table,
                       char out[DESCRIBE_SIZE]);

/* What one integer of a decimal front end is worth, without its step. */
double decimal_unit(const struct qres_front *front);

const char *method_name(enum qres_method method);
const char *method_words(enum qres_method method);

/* Appends the names of the steps from qres_transform_steps to `text`. */
void describe_transforms(unsigned steps, char *text, size_t size);

#endif
