/*
 * bound.c: which bounds were asked for, of which columns.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "native_only.h"
#include "packer.h"
#include "quantum.h"

#define VALUES_MAX ((size_t)1 << 20)
#define PIECE_SIZE ((size_t)1 << 16)

/* ---- what was asked for ------------------------------------------------- */

static bool read_number(const char *text, size_t size, double *value) {
    return size < SCALAR_TEXT_SIZE && strspn(text, "0123456789.eE+-") >= size &&
           scalar_read_real((struct qres_cell){(const uint8_t *)text, size},
                            value) &&
           *value >= 0 && isfinite(*value);
}

/* One option and where its bounds go, [columns] each. */
struct bound_option {
    const char *name;
    double *of;
    bool *is_named;
};

/* A name may hold a comma, but then the column is named by its number. */
static int read_item(const struct bound_option *option,
                     const struct qres_schema *columns, const char *item,
                     size_t size, struct fault *fault) {
    size_t name = size;
    uint32_t column;
    double value;

    while (name != 0 && item[name - 1] != '=') {
        name--;
    }
    if (!read_number(item + name, size - name, &value)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid %s value '%.*s': expected a non-negative "
                         "number E or NAME=E",
                         option->name, (int)size, item);
    }
    if (name == 0) {
        for (uint32_t i = 0; i < columns->column_count; i++) {
            option->of[i] = value;
        }
        return QRES_OK;
    }
    column = column_find(columns, columns->column_count, item, name - 1);
    if (column == UINT32_MAX) {
        return fault_set(
            fault, QRES_E_ARG,
            "%s: unknown column \"%.*s\"; expected a name from the header row",
            option->name, (int)name - 1, item);
    }
    option->of[column] = value;
    option->is_named[column] = true;
    return QRES_OK;
}

/* 0,5 is half a unit to many people, not 0 and then 5 for all columns. */
static int read_list(const struct bound_option *option,
                     const struct qres_schema *columns, const char *list,
                     struct fault *fault) {
    const char *whole = list;
    int result = QRES_OK;

    while (result == QRES_OK && list != NULL) {
        size_t size = strcspn(list, ",");

        if (list != whole && memchr(list, '=', size) == NULL) {
            return fault_set(fault, QRES_E_ARG,
                             "invalid %s value '%.80s': expected NAME=E after "
                             "a comma; write decimals with a point",
                             option->name, whole);
        }
        result = read_item(option, columns, list, size, fault);
        list = list[size] == ',' ? list + size + 1 : NULL;
    }
    return result;
}

int bounds_read(struct bounds *bounds, const struct bound_choice *choice,
                const struct qres_schema *columns, struct fault *fault) {
    struct bound_option option;
    int result;

    bounds->count = columns->column_count;
    bounds->absolute = calloc(bounds->count, sizeof *bounds->absolute);
    bounds->relative = calloc(bounds->count, sizeof *bounds->relative);
    bounds->is_named = calloc(bounds->count, sizeof *bounds->is_named);
    if (bounds->absolute == NULL || bounds->relative == NULL ||
        bounds->is_named == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    option = (struct bound_option){"--max-error", bounds->absolute,
                                   bounds->is_named};
    result = read_list(&option, columns, choice->absolute, fault);
    option = (struct bound_option){"--max-error-rel", bounds->relative,
                                   bounds->is_named};
    return result == QRES_OK
               ? read_list(&option, columns, choice->relative, fault)
               : result;
}

void bounds_close(struct bounds *bounds) {
    free(bounds->absolute);
    free(bounds->relative);
    free(bounds->is_named);
    memset(bounds, 0, sizeof *bounds);
}

/* ---- ranges ------------------------------------------------------------- */

int spread_add(struct spread *spread, double value, struct fault *fault) {
    if (!isfinite(value)) {
        return QRES_OK;
    }
    if (spread->values == NULL) {
        spread->values = malloc(VALUES_MAX * sizeof *spread->values);
        spread->stride = 1;
        if (spread->values == NULL) {
            return fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
    }
    if (spread->seen++ % spread->stride != 0) {
        return QRES_OK;
    }
    if (spread->count == VALUES_MAX) {
        for (size_t i = 0; i < VALUES_MAX / 2; i++) {
            spread->values[i] = spread->values[2 * i];
        }
        spread->count /= 2;
        spread->stride *= 2;
    }
    spread->values[spread->count++] = value;
    return QRES_OK;
}

/*
 * The value at `rank` in ascending order, by Hoare's selection. Pivots are
 * pseudo-random, because ramps and periodic signals defeat fixed positions.
 */
static double select_rank(double *values, size_t count, size_t rank) {
    size_t low = 0;
    size_t high = count - 1;
    uint32_t state = 1;

    while (low < high) {
        size_t left = low;
        size_t right = high;
        double pivot;

        state = state * 1664525 + 1013904223;
        pivot = values[low + (state >> 8) % (high - low)];
        for (;;) {
            double held;

            while (values[left] < pivot) {
                left++;
            }
            while (values[right] > pivot) {
                right--;
            }
            if (left >= right) {
                break;
            }
            held = values[left];
            values[left++] = values[right];
            values[right--] = held;
        }
        if (rank <= right) {
            high = right;
        } else {
            low = right + 1;
        }
    }
    return values[rank];
}

static double percentile(struct spread *spread, bool is_high) {
    size_t cut = spread->count / 200;

    return spread->count == 0
               ? 0
               : select_rank(spread->values, spread->count,
                             is_high ? spread->count - 1 - cut : cut);
}

double spread_range(struct spread *spread) {
    struct absent codes = {0};
    size_t kept = 0;
    double low;
    double high;

    for (size_t i = 0; i < spread->count; i++) {
        absent_look(&codes, spread->values[i]);
    }
    absent_decide(&codes, 1);
    low = percentile(spread, false);
    high = percentile(spread, true);
    if (!absent_is(&codes, low) && !absent_is(&codes, high)) {
        return high - low;
    }
    /* A frequent -9999 would multiply the range, and with it the bound. */
    for (size_t i = 0; i < spread->count; i++) {
        if (!absent_is(&codes, spread->values[i])) {
            spread->values[kept++] = spread->values[i];
        }
    }
    spread->count = kept;
    high = fmin(high, percentile(spread, true));
    return fmax(0, high - fmax(low, percentile(spread, false)));
}

void spread_close(struct spread *spread) {
    free(spread->values);
    memset(spread, 0, sizeof *spread);
}

/* The tighter of both bounds. */
static void make_absolute(struct bounds *bounds, struct spread *spreads) {
    for (uint32_t i = 0; i < bounds->count; i++) {
        double bound = bounds->relative[i] * spread_range(&spreads[i]);

        if (bounds->relative[i] > 0 &&
            (bounds->absolute[i] <= 0 || bound < bounds->absolute[i])) {
            bounds->absolute[i] = bound;
        }
        spread_close(&spreads[i]);
    }
    free(spreads);
}

static bool is_relative(const struct bounds *bounds) {
    for (uint32_t i = 0; i < bounds->count; i++) {
        if (bounds->relative[i] > 0) {
            return true;
        }
    }
    return false;
}

static int begin_measure(const struct bounds *bounds, const struct input *in,
                         struct spread **spreads, struct fault *fault) {
    if (!in->can_seek) {
        return fault_set(fault, QRES_E_ARG,
                         "--max-error-rel reads the input twice and requires a "
                         "regular file, not a pipe");
    }
    *spreads = calloc(bounds->count, sizeof **spreads);
    return *spreads != NULL ? QRES_OK
                            : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

int bounds_measure_samples(struct bounds *bounds, const struct input *in,
                           uint64_t offset, enum qres_type type,
                           struct fault *fault) {
    size_t width = qres_type_width(type);
    size_t rows = PIECE_SIZE / (width * bounds->count) + 1;
    size_t size = rows * width * bounds->count;
    struct spread *spreads = NULL;
    uint8_t *piece;
    size_t got = size;
    int result;

    if (!NATIVE_ONLY(is_relative(bounds))) {
        return QRES_OK;
    }
    result = begin_measure(bounds, in, &spreads, fault);
    if (spreads == NULL) {
        return result;
    }
    piece = malloc(size);
    if (result == QRES_OK && piece == NULL) {
        result = fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    while (result == QRES_OK && got == size) {
        result = input_read_at(in, offset, piece, size, &got, fault);
        offset += got;
        for (size_t i = 0; result == QRES_OK && i < got / width; i++) {
            int64_t cell;

            qres_type_load(type, piece + i * width, width, 1, &cell);
            result = spread_add(&spreads[i % bounds->count],
                                qres_quantum_value(type, 1, cell), fault);
        }
    }
    free(piece);
    make_absolute(bounds, spreads);
    return result;
}

struct reading {
    const struct input *in;
    uint64_t offset;
    struct fault *fault;
};

static int read_text(void *context, uint8_t *out, size_t size, size_t *got) {
    struct reading *reading = context;
    int result = input_read_at(reading->in, reading->offset, out, size, got,
                               reading->fault);

    reading->offset += *got;
    return result;
}

static int add_group(struct spread *spreads,
                     const struct qres_table_group *group,
                     struct fault *fault) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_table_column *column = &group->column[i];
        double value;

        for (uint32_t row = 0; result == QRES_OK && row < group->rows &&
                               column->shape.type != QRES_TYPE_BYTES;
             row++) {
            int64_t cell = column->cells[row];

            if (cell != qres_type_missing(column->shape.type) &&
                qres_shape_value(&column->shape, (uint64_t)cell, &value)) {
                result = spread_add(&spreads[i], value, fault);
            }
        }
    }
    return result;
}

/* Reads all rows once: what the columns mean, and the ranges if wished. */
static int read_groups(struct qres_table_encoder *source,
                       struct spread *spreads, struct qres_meanings *meanings,
                       struct fault *fault) {
    const struct qres_table_group *group = NULL;
    int result;

    do {
        result = qres_table_encoder_next(source, &group);
        if (result == QRES_OK && group != NULL) {
            qres_meanings_choose(meanings, group);
            result = qres_meanings_take(meanings, group);
        }
        if (result == QRES_OK && group != NULL && spreads != NULL) {
            result = add_group(spreads, group, fault);
        }
    } while (result == QRES_OK && group != NULL);
    return result;
}

int bounds_measure_table(struct bounds *bounds, const struct input *in,
                         struct qres_meanings *meanings, struct fault *fault) {
    struct reading reading = {in, 0, fault};
    struct qres_table_encoder *source = NULL;
    struct spread *spreads = NULL;
    int result = QRES_OK;

    if (NATIVE_ONLY(is_relative(bounds))) {
        result = begin_measure(bounds, in, &spreads, fault);
        if (spreads == NULL) {
            return result;
        }
    }
    if (result == QRES_OK && in->can_seek) {
        result = bounds->start == NULL
                     ? qres_table_encoder_open(&source, 0, read_text, &reading)
                     : qres_table_encoder_start(&source, bounds->start, 0,
                                                read_text, &reading);
    }
    if (result == QRES_OK && source != NULL) {
        result = read_groups(source, spreads, meanings, fault);
        qres_meanings_decide(meanings);
    }
    qres_table_encoder_close(source);
    if (spreads != NULL) {
        make_absolute(bounds, spreads);
    }
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot apply the error bound: %s",
                           qres_result_text(result));
}

/* ---- the note ----------------------------------------------------------- */

void bound_note_pack(double bound, uint8_t note[BOUND_NOTE_SIZE]) {
    uint64_t bits;

    QRES_ASSERT(bound > 0);
    memcpy(&bits, &bound, sizeof bits);
    qres_store64(note, bits);
}
