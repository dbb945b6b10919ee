/*
 * sample_forms.c: other forms of a set of numbers, to compare like with like.
 *
 * Host room: samples.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "sample_set.h"

int sample_set_pick(struct sample_set *set, const char *column,
                    struct fault *fault) {
    size_t width = qres_type_width(set->type);
    uint32_t found = 0;

    while (found < set->series_count &&
           strcmp(set->series[found].name, column) != 0) {
        found++;
    }
    if (found == set->series_count) {
        return fault_set(fault, QRES_E_DATA, "no numeric column '%s'", column);
    }
    for (uint64_t row = 0; row < set->rows; row++) {
        memmove(set->samples + row * width,
                set->samples + (row * set->series_count + found) * width,
                width);
    }
    for (uint32_t i = 0; i < set->series_count; i++) {
        if (i != found) {
            free(set->series[i].name);
        }
    }
    set->series[0] = set->series[found];
    set->series_count = 1;
    return QRES_OK;
}

int sample_set_single(const struct sample_set *from, struct sample_set *to,
                      struct fault *fault) {
    size_t count = (size_t)from->rows * from->series_count;

    *to = *from;
    to->type = QRES_TYPE_F32;
    to->samples = malloc(4 * count + 1);
    if (to->samples == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t bits = qres_load64(from->samples + 8 * i);
        uint32_t bits32;
        double value;
        float single;

        memcpy(&value, &bits, sizeof value);
        single = (float)value;
        memcpy(&bits32, &single, sizeof bits32);
        qres_store32(to->samples + 4 * i, bits32);
    }
    return QRES_OK;
}

bool sample_set_integers(const double *values, double scale, uint32_t width,
                         struct sample_set *column) {
    if (scale == 0 || width > 4) {
        return false;
    }
    for (uint64_t row = 0; row < column->rows; row++) {
        uint64_t cell;

        if (isnan(values[row])) {
            return false;
        }
        cell = (uint64_t)(int64_t)nearbyint(values[row] * scale);
        for (uint32_t i = 0; i < width; i++) {
            column->samples[row * width + i] = (uint8_t)(cell >> 8 * i);
        }
    }
    column->type = width == 1   ? QRES_TYPE_I8
                   : width == 2 ? QRES_TYPE_I16
                                : QRES_TYPE_I32;
    return true;
}
