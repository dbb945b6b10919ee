/*
 * table_format_private.h: declarations that only this module uses.
 *
 * Module: table/format.
 */
#ifndef QRES_HOST_TABLE_FORMAT_PRIVATE_H
#define QRES_HOST_TABLE_FORMAT_PRIVATE_H

#include "arrow_data.h"
#include "format_table.h"

/* ==== Value printer (value_printer.c) ===================================== */

/* Appends a value that is neither null nor a string; bytes in hexadecimal. */
int value_printer_put(const struct printed_column *column,
                      const struct series_value *value,
                      struct qres_buffer *out);

/* Steps of both text formats. Their state is a printed_column per column. */
int value_printer_begin(struct format_writer *writer);
format_take value_printer_write;

static inline bool
value_printer_is_string(const struct printed_column *column) {
    return column->type.kind == QRES_TEXT &&
           column->type.logical != QRES_LOGICAL_BINARY;
}

/* ==== Arrow type (arrow_type.c) =========================================== */

/* Returns false if no column can hold the type. */
bool arrow_type_parse(const char *format, struct arrow_type *type);
/* Names a type that arrow_type_parse rejects, such as "list". */
const char *arrow_type_describe(const char *format);
bool arrow_type_is_index(const struct arrow_type *type);

/*
 * The format of a column that was not written from Arrow. That of a timestamp
 * ends with the colon before the zone.
 */
void arrow_type_format(uint64_t kind, const struct qres_logical *logical,
                       char format[ARROW_FORMAT_SIZE]);

/* Signed integers of 1 to 32 bytes. They return false if the value is lost. */
bool arrow_integer_load(const uint8_t *at, uint32_t width, int64_t *value);
/* The same for a decimal of 16 or 32 bytes, without its last `digits`. */
bool arrow_decimal_load(const uint8_t *at, uint32_t width, uint32_t digits,
                        int64_t *value, bool *is_exact);
bool arrow_integer_store(uint8_t *at, uint32_t width, int64_t value);

static inline bool arrow_bit(const uint8_t *bits, uint64_t index) {
    return (bits[index / 8] >> (index % 8) & 1) != 0;
}

/* ==== Arrow array (arrow_array.c) ========================================= */

/* Whether the lengths and buffers suit the type (arrow_source.c). */
bool arrow_array_has_buffers(const struct arrow_type *type,
                             const struct ArrowArray *array);

static inline const uint8_t *
arrow_array_validity(const struct ArrowArray *array) {
    return array->null_count != 0 ? array->buffers[0] : NULL;
}

int64_t arrow_array_count_nulls(const uint8_t *present, uint64_t count);

/* ==== Arrow origin (arrow_origin.c) ======================================= */

/* Flags that leave pairs of metadata out. */
enum {
    /* The key in which polars repeats the categories of an Enum. */
    ARROW_OMIT_ENUM = 1,
    /* All but the keys of polars and of extension types. */
    ARROW_OMIT_OTHERS = 2
};

/*
 * Like arrow_origin_put. `metadata` has Arrow's binary encoding and may be
 * NULL. Also returns QRES_E_DATA for a negative length.
 */
int arrow_origin_put_metadata(struct qres_buffer *origin, const char *metadata,
                              unsigned omitted);

/* ==== Arrow values (arrow_values.c) ======================================= */

static inline size_t
arrow_dictionary_count(const struct arrow_dictionary *dictionary) {
    return batch_column_rows(&dictionary->values);
}
/* Valid until the next addition. */
struct qres_cells
arrow_dictionary_cells(const struct arrow_dictionary *dictionary);

#endif
