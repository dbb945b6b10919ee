/*
 * array_form.c: rows as a NumPy array.
 *
 * Host room: file. Samples keep their type. Of a table, times become
 * datetime64[ns] and numbers int64 or float64; text has no place in an array.
 * Columns of one type make an array of two dimensions, others one of records.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "array.h"
#include "field_names.h"
#include "printer.h"

#define HEAD_PREFIX 10    /* magic, version, length */
#define HEAD_MAX    10000 /* bytes, as np.load() allows */

static uint8_t item_of(const struct printer *printer, uint32_t column) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, column);

    if (meaning == NULL) {
        /* A table of no rows has no meanings, and no cells to read. */
        return printer->reader.schema.columns[column].type == QRES_TYPE_BYTES
                   ? ITEM_REAL
                   : ITEM_NATIVE;
    }
    if (printer->time_formats[column][0] != '\0') {
        return ITEM_TIME;
    }
    switch ((enum qres_meaning_kind)meaning->kind) {
    case QRES_MEANING_TIME:
        return ITEM_TIME;
    case QRES_MEANING_INTEGER:
        return ITEM_INTEGER;
    case QRES_MEANING_REAL:
    case QRES_MEANING_EMPTY:
        return ITEM_REAL;
    case QRES_MEANING_TEXT:
        break;
    }
    return meaning->mixed ? ITEM_REAL : ITEM_NONE;
}

void array_choose(struct printer *printer) {
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        printer->items[i].item = item_of(printer, printer->chosen[i]);
    }
}

enum qres_type array_type(const struct printer *printer, uint32_t index) {
    uint32_t column = printer->chosen[index];
    uint8_t item = printer->items[index].item;

    return item == ITEM_NATIVE
               ? (enum qres_type)printer->reader.schema.columns[column].type
           : item == ITEM_INTEGER ? QRES_TYPE_I64
                                  : QRES_TYPE_F64;
}

/* ---- cells -------------------------------------------------------------- */

static const struct qres_meaning *meaning_of(const struct printer *printer,
                                             uint32_t index) {
    return file_meanings_of(&printer->meanings, printer->chosen[index]);
}

/* The cell's number as a string; false: it has none. */
static bool number_of(const struct printer *printer, uint32_t index,
                      char text[QRES_SHAPE_CELL_MAX]) {
    const struct printed_cell *place = &printer->row[index];
    struct qres_cell cell = {printer->texts.data + place->from, place->size};

    return place->size != 0 &&
           qres_meaning_number(meaning_of(printer, index), cell, text);
}

void array_look(struct printer *printer) {
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        struct array_item *item = &printer->items[i];
        char text[QRES_SHAPE_CELL_MAX];

        if (item->item != ITEM_INTEGER ||
            !printer->is_chosen[printer->chosen[i]]) {
            continue;
        }
        if (!number_of(printer, i, text)) {
            item->has_gaps = true;
        } else if (!item->is_wide) {
            int64_t value = strtoll(text, NULL, 10);

            item->is_wide = value > ARRAY_EXACT_MAX || value < -ARRAY_EXACT_MAX;
        }
    }
}

/* ---- header ------------------------------------------------------------- */

/*
 * Integers are int64, but float64 where they have gaps, and beside real
 * numbers, so that all make one plain array; unless that would change one.
 */
static void settle_integers(struct printer *printer) {
    bool has_times = false;
    bool has_reals = false;
    bool has_wide = false;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        struct array_item *item = &printer->items[i];

        if (item->item == ITEM_INTEGER && item->has_gaps && !item->is_wide) {
            item->item = ITEM_REAL;
        }
        printer->counts->gap_columns +=
            item->item == ITEM_INTEGER && item->has_gaps;
        has_times = has_times || item->item == ITEM_TIME;
        has_reals = has_reals || item->item == ITEM_REAL;
        has_wide = has_wide || (item->item == ITEM_INTEGER && item->is_wide);
    }
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        struct array_item *item = &printer->items[i];

        if (item->item == ITEM_INTEGER && has_reals && !has_times &&
            !has_wide) {
            item->item = ITEM_REAL;
        }
    }
}

static const char *descr_of(const struct printer *printer, uint32_t index) {
    static const char *const codes[QRES_TYPE_COUNT] = {
        "|i1", "<i2", "<i4", "<i8", "|u1", "<u2",
        "<u4", "<u8", "<f4", "<f8", ""};

    return printer->items[index].item == ITEM_TIME
               ? "<M8[ns]"
               : codes[array_type(printer, index)];
}

static int put(struct qres_buffer *out, const char *text) {
    return qres_buffer_put(out, text, strlen(text));
}

/* A string of Python; it may hold any character. */
static int put_name(struct qres_buffer *out, const struct qres_buffer *name) {
    int result = put(out, "'");

    for (size_t i = 0; i < name->size && result == QRES_OK; i++) {
        uint8_t byte = name->data[i];
        char escaped[8];

        if (byte < ' ') {
            (void)snprintf(escaped, sizeof escaped, "\\x%02x", byte);
            result = put(out, escaped);
            continue;
        }
        if (byte == '\'' || byte == '\\') {
            result = put(out, "\\");
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(out, &byte, 1);
        }
    }
    return result == QRES_OK ? put(out, "'") : result;
}

/* Behind the last column that makes one field with this one. */
static uint32_t end_of_field(const struct printer *printer, uint32_t index,
                             bool merges) {
    uint32_t end = index + 1;

    while (merges && end < printer->chosen_count &&
           printer->items[end].item != ITEM_NONE &&
           strcmp(descr_of(printer, end), descr_of(printer, index)) == 0) {
        end++;
    }
    return end;
}

/* ('name', '<f8'), or ('3:7', '<f8', (4,)), for some columns. */
static int put_fields(const struct printer *printer, struct qres_buffer *out,
                      bool merges) {
    int result = QRES_OK;
    uint32_t end;

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count;
         i = end) {
        char tail[64];

        end = i + 1;
        if (printer->items[i].item == ITEM_NONE) {
            continue;
        }
        end = end_of_field(printer, i, merges);
        if (end == i + 1) {
            result = put(out, "(");
            result =
                result == QRES_OK ? put_name(out, &printer->names[i]) : result;
            (void)snprintf(tail, sizeof tail, ", '%s'), ",
                           descr_of(printer, i));
        } else {
            (void)snprintf(tail, sizeof tail, "('%u:%u', '%s', (%u,)), ",
                           (unsigned)i, (unsigned)end, descr_of(printer, i),
                           (unsigned)(end - i));
        }
        result = result == QRES_OK ? put(out, tail) : result;
    }
    return result;
}

static int put_records(const struct printer *printer, struct qres_buffer *out,
                       uint64_t rows, bool merges) {
    char tail[96];
    int result;

    out->size = 0;
    result = qres_buffer_put(
        out, "\x93NUMPY\x03\x00\x00\x00\x00\x00{'descr': [", 23);
    if (result == QRES_OK) {
        result = put_fields(printer, out, merges);
    }
    (void)snprintf(tail, sizeof tail,
                   "], 'fortran_order': False, 'shape': (%llu,), }",
                   (unsigned long long)rows);
    if (result == QRES_OK) {
        result = put(out, tail);
    }
    while (result == QRES_OK && out->size % 64 != 63) {
        result = put(out, " ");
    }
    if (result == QRES_OK) {
        result = put(out, "\n");
    }
    if (result == QRES_OK) {
        qres_store32(out->data + 8, (uint32_t)(out->size - HEAD_PREFIX - 2));
    }
    return result;
}

/*
 * NumPy reads no head of more than HEAD_MAX bytes unless it is told to. Where
 * the names are longer, neighbours of one type become one field of many, and
 * integers become real numbers if that makes neighbours.
 */
static int put_records_head(struct printer *printer, struct qres_buffer *out,
                            uint64_t rows) {
    int result = field_names_make(printer);

    if (result == QRES_OK) {
        result = put_records(printer, out, rows, false);
    }
    if (result != QRES_OK || out->size <= HEAD_MAX) {
        return result;
    }
    printer->counts->has_merged = true;
    result = put_records(printer, out, rows, true);
    if (result == QRES_OK && out->size > HEAD_MAX) {
        for (uint32_t i = 0; i < printer->chosen_count; i++) {
            struct array_item *item = &printer->items[i];

            if (item->item == ITEM_INTEGER && !item->is_wide) {
                item->item = ITEM_REAL;
            }
        }
        result = put_records(printer, out, rows, true);
    }
    return result != QRES_OK || out->size <= HEAD_MAX
               ? result
               : fault_set(printer->fault, QRES_E_ARG,
                           "has too many columns of different types for an "
                           "array: choose some with --columns");
}

static int put_plain_head(struct printer *printer, struct qres_buffer *out,
                          uint32_t kept, uint64_t rows) {
    struct qres_array array = {0};

    array.type = array_type(printer, 0);
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (printer->items[i].item != ITEM_NONE) {
            array.type = array_type(printer, i);
        }
    }
    array.channels = kept;
    array.rows = rows;
    array.flat = kept == 1;
    return qres_array_write_npy(&array, out);
}

int array_begin(struct printer *printer, uint64_t rows) {
    const char *first = NULL;
    bool mixed = false;
    uint32_t kept = 0;
    int result;

    settle_integers(printer);
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (printer->items[i].item == ITEM_NONE) {
            continue;
        }
        kept++;
        first = first != NULL ? first : descr_of(printer, i);
        mixed = mixed || strcmp(first, descr_of(printer, i)) != 0 ||
                printer->items[i].item == ITEM_TIME;
    }
    printer->counts->text_columns = printer->chosen_count - kept;
    if (kept == 0) {
        return fault_set(printer->fault, QRES_E_ARG,
                         "has no column of numbers for an array");
    }
    result = mixed ? put_records_head(printer, &printer->line, rows)
                   : put_plain_head(printer, &printer->line, kept, rows);
    if (result == QRES_OK) {
        result = output_write(printer->job->out, printer->line.data,
                              printer->line.size, printer->fault);
    }
    printer->line.size = 0;
    return result;
}

/* ---- rows --------------------------------------------------------------- */

static double real_of(struct printer *printer, uint32_t index) {
    const struct printed_cell *place = &printer->row[index];
    struct qres_cell cell = {printer->texts.data + place->from, place->size};
    char text[QRES_SHAPE_CELL_MAX];

    if (number_of(printer, index, text)) {
        return strtod(text, NULL);
    }
    printer->counts->text_cells +=
        place->size != 0 &&
        !qres_meaning_is_null(meaning_of(printer, index), cell);
    return (double)NAN;
}

static int64_t integer_of(const struct printer *printer, uint32_t index) {
    char text[QRES_SHAPE_CELL_MAX];

    return number_of(printer, index, text) ? strtoll(text, NULL, 10)
                                           : INT64_MIN;
}

int64_t array_time(const struct printer *printer, uint32_t index) {
    uint32_t column = printer->chosen[index];
    const struct printed_cell *place = &printer->row[index];
    struct qres_cell cell = {printer->texts.data + place->from, place->size};
    int64_t time_ns;

    if (printer->time_formats[column][0] != '\0') {
        return selection_instant(printer, index, &time_ns) ? time_ns
                                                           : INT64_MIN;
    }
    return place->size != 0 &&
                   qres_meaning_time(meaning_of(printer, index),
                                     &printer->table.group.column[column].shape,
                                     cell, &time_ns)
               ? time_ns
               : INT64_MIN; /* not a time */
}

int64_t array_value(struct printer *printer, uint32_t index) {
    int64_t bits;
    double value;

    if (printer->items[index].item == ITEM_TIME) {
        return array_time(printer, index);
    }
    if (printer->items[index].item == ITEM_INTEGER) {
        return integer_of(printer, index);
    }
    value = real_of(printer, index);
    memcpy(&bits, &value, sizeof bits);
    return bits;
}

void array_row(struct printer *printer) {
    struct array_rows *out = &printer->array;
    uint8_t *row = out->rows + out->count++ * out->row_size;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (printer->items[i].item != ITEM_NONE &&
            printer->is_chosen[printer->chosen[i]]) {
            qres_store64(row + printer->items[i].offset,
                         (uint64_t)array_value(printer, i));
        }
    }
}
