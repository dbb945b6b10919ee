/*
 * sample_set.c: a file as the interleaved samples that bench codes.
 *
 * Host room: samples.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "encoding_guess.h"
#include "packed_input.h"
#include "power_of_ten.h"
#include "sample_set.h"
#include "source_format.h"

/* ---- the sensor's own width --------------------------------------------- */

static bool has_places(const double *values, size_t count, double scale,
                       double *low, double *high) {
    *low = 0;
    *high = 0;
    for (size_t i = 0; i < count; i++) {
        double scaled = nearbyint(values[i] * scale);

        if (isnan(values[i])) {
            continue;
        }
        /* Below 2^53 the quotient is the double nearest to the decimal. */
        if (!(fabs(scaled) < 9007199254740992.0) ||
            scaled / scale != values[i]) {
            return false;
        }
        *low = scaled < *low ? scaled : *low;
        *high = scaled > *high ? scaled : *high;
    }
    return true;
}

uint32_t own_width(const double *values, size_t count, uint32_t otherwise,
                   double *scale) {
    double low;
    double high;

    for (int places = 0; places <= 9; places++) {
        *scale = qres_power_of_ten(places);
        if (!has_places(values, count, *scale, &low, &high)) {
            continue;
        }
        for (uint32_t width = 1; width < 8; width *= 2) {
            double half = ldexp(1, 8 * (int)width - 1);

            if ((low >= -half && high < half) ||
                (low >= 0 && high < 2 * half)) {
                return width;
            }
        }
        return 8;
    }
    *scale = 0;
    return otherwise;
}

void sample_set_values(const struct sample_set *set, uint32_t index,
                       double *values) {
    size_t width = qres_type_width(set->type);
    const uint8_t *at = set->samples + index * width;

    QRES_ASSERT(index < set->series_count);
    for (uint64_t row = 0; row < set->rows; row++) {
        int64_t cell;

        qres_type_load(set->type, at, width, 1, &cell);
        at += width * set->series_count;
        if (set->type == QRES_TYPE_F32) {
            uint32_t bits = (uint32_t)cell;
            float value;

            memcpy(&value, &bits, sizeof value);
            values[row] = (double)value;
        } else if (set->type == QRES_TYPE_F64) {
            memcpy(&values[row], &cell, sizeof values[row]);
        } else {
            values[row] = (double)cell;
        }
    }
}

/* ---- loading ------------------------------------------------------------ */

int sample_set_number_series(struct sample_set *set, struct fault *fault) {
    double *values = malloc((size_t)set->rows * sizeof *values + 1);
    double scale;

    set->series = calloc(set->series_count, sizeof *set->series);
    for (uint32_t i = 0;
         set->series != NULL && values != NULL && i < set->series_count; i++) {
        set->series[i].name = malloc(16);
        if (set->series[i].name == NULL) {
            break;
        }
        (void)snprintf(set->series[i].name, 16, "c%u", (unsigned)i);
        sample_set_values(set, i, values);
        set->series[i].own_width =
            own_width(values, (size_t)set->rows,
                      (uint32_t)qres_type_width(set->type), &scale);
        if (i + 1 == set->series_count) {
            free(values);
            return QRES_OK;
        }
    }
    free(values);
    return fault_set(fault, QRES_E_MEMORY, "out of memory");
}

static int take_samples(struct sample_set *set, const uint8_t *bytes,
                        size_t size, struct fault *fault) {
    size_t row_size = qres_type_width(set->type) * set->series_count;

    if (set->series_count == 0 || set->series_count > QRES_COLUMNS_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --channels value '%u': expected 1 to %d",
                         (unsigned)set->series_count, QRES_COLUMNS_MAX);
    }
    if (size % row_size != 0) {
        return fault_at(fault, QRES_E_DATA, size - size % row_size,
                        "incomplete last row (%zu of %zu bytes); check --type "
                        "and --channels",
                        size % row_size, row_size);
    }
    set->rows = size / row_size;
    set->samples = malloc(size + 1);
    if (set->samples == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (bytes != NULL) {
        memcpy(set->samples, bytes, size);
    }
    return sample_set_number_series(set, fault);
}

static bool is_plain_text(const uint8_t *bytes, size_t size) {
    struct qres_cell first = {bytes, size < 65536 ? size : 65536};

    return (size < QRES_MAGIC_SIZE || qres_magic_check(bytes) == QRES_E_DATA) &&
           (source_detect(bytes, first.size) == SOURCE_CSV ||
            encoding_guess_utf16(first) != ENCODING_UTF8);
}

/* Raw samples, or the bytes of a text table as one series. */
static int load_bytes(struct sample_set *set, struct input *in,
                      const struct sample_choice *choice, struct fault *fault) {
    uint8_t *bytes = NULL;
    size_t size = 0;
    struct input held;
    int result = choice->type == 0 ? input_unpack(in, fault) : QRES_OK;

    if (result == QRES_OK) {
        result = input_take_all(in, &bytes, &size, fault);
    }
    if (result == QRES_OK && choice->type != 0) {
        set->type = (enum qres_type)(choice->type - 1);
        set->series_count = choice->channels != 0 ? choice->channels : 1;
        result = take_samples(set, bytes, size, fault);
    } else if (result == QRES_OK && is_plain_text(bytes, size)) {
        set->is_text = true;
        set->type = QRES_TYPE_U8;
        set->series_count = 1;
        result = take_samples(set, bytes, size, fault);
    } else if (result == QRES_OK) {
        input_memory(&held, bytes, size);
        result = sample_set_read(set, in->name, &held, choice, fault);
    }
    free(bytes);
    return result;
}

int sample_set_load(struct sample_set *set, const char *path,
                    const struct sample_choice *choice, struct fault *fault) {
    bool wants_bytes = choice->type != 0 || choice->view == VIEW_TEXT;
    struct input in;
    int result;

    memset(set, 0, sizeof *set);
    set->path = path;
    if (!wants_bytes && strcmp(path, "-") != 0) {
        return sample_set_read(set, path, NULL, choice, fault);
    }
    result = input_open(&in, path, fault);
    if (result == QRES_OK) {
        result = wants_bytes
                     ? load_bytes(set, &in, choice, fault)
                     : sample_set_read(set, in.name, &in, choice, fault);
    }
    input_close(&in);
    return result;
}

void sample_set_close(struct sample_set *set) {
    for (uint32_t i = 0; set->series != NULL && i < set->series_count; i++) {
        free(set->series[i].name);
    }
    free(set->series);
    free(set->samples);
    memset(set, 0, sizeof *set);
}
