/*
 * type.c: sample types, their bytes and their missing value.
 *
 * Room: front. Spec: spec/format.md 4.1.
 */
#include "qres/front.h"
#include "qres/fix.h"

#include <string.h>

size_t qres_type_width(enum qres_type type) {
    static const uint8_t widths[QRES_TYPE_COUNT] = {1, 2, 4, 8, 1, 2,
                                                    4, 8, 4, 8, 0};

    QRES_ASSERT(type < QRES_TYPE_COUNT);
    return widths[type];
}

int64_t qres_type_missing(enum qres_type type) {
    static const int64_t values[QRES_TYPE_COUNT] = {
        INT8_MIN,   INT16_MIN,  INT32_MIN, INT64_MIN,  UINT8_MAX,          //
        UINT16_MAX, UINT32_MAX, -1,        0x7fc00000, 0x7ff8000000000000, //
        0};

    QRES_ASSERT(type < QRES_TYPE_COUNT);
    return values[type];
}

static int64_t extend(uint64_t bits, unsigned width) {
    uint64_t sign = (uint64_t)1 << (width - 1);

    return qres_int64((bits ^ sign) - sign);
}

#ifndef QRES_SMALL
/* Whether samples have the same bytes as their cells. */
static int samples_are_cells(size_t width, size_t stride) {
    const uint32_t one = 1;

    return width == 8 && stride == 8 && qres_load32((const uint8_t *)&one) == 1;
}
#endif

/* For a width that the compiler knows. */
static inline void load_cells(const uint8_t *p, size_t width, int is_signed,
                              size_t stride, size_t count, int64_t *cells) {
    for (size_t i = 0; i < count; i++, p += stride) {
        uint64_t bits = width == 1   ? *p
                        : width == 2 ? qres_load16(p)
                        : width == 4 ? qres_load32(p)
                                     : qres_load64(p);

        cells[i] =
            is_signed ? extend(bits, 8 * (unsigned)width) : qres_int64(bits);
    }
}

void qres_type_load(enum qres_type type, const uint8_t *samples, size_t stride,
                    size_t count, int64_t *cells) {
    size_t width = qres_type_width(type);
    int is_signed = type <= QRES_TYPE_I64;

    QRES_ASSERT(width != 0 && stride >= width);
    if (width == 2) { /* what sensors have comes first */
        load_cells(samples, 2, is_signed, stride, count, cells);
#ifndef QRES_SMALL
    } else if (type == QRES_TYPE_F32 && stride == 4) {
        load_cells(samples, 4, 0, 4, count, cells); /* vectorised */
    } else if (type == QRES_TYPE_F32) {
        for (; count >= 4; count -= 4, samples += 4 * stride, cells += 4) {
            int64_t four[4]; /* one wide store */

            load_cells(samples, 4, 0, stride, 4, four);
            memcpy(cells, four, sizeof four);
        }
        load_cells(samples, 4, 0, stride, count, cells);
    } else if (samples_are_cells(width, stride) && count != 0) {
        memmove(cells, samples, 8 * count);
#endif
    } else if (width == 1) {
        load_cells(samples, 1, is_signed, stride, count, cells);
    } else if (width == 4) {
        load_cells(samples, 4, is_signed, stride, count, cells);
    } else {
        load_cells(samples, 8, 0, stride, count, cells);
    }
}

static inline void store_cells(const int64_t *cells, size_t width, size_t count,
                               uint8_t *p, size_t stride) {
    for (size_t i = 0; i < count; i++, p += stride) {
        if (width == 1) {
            *p = (uint8_t)cells[i];
        } else if (width == 2) {
            qres_store16(p, (uint16_t)cells[i]);
        } else if (width == 4) {
            qres_store32(p, (uint32_t)cells[i]);
        } else {
            qres_store64(p, (uint64_t)cells[i]);
        }
    }
}

void qres_type_store(enum qres_type type, const int64_t *cells, size_t count,
                     uint8_t *samples, size_t stride) {
    size_t width = qres_type_width(type);

    QRES_ASSERT(width != 0 && stride >= width);
    if (width == 4 && stride == 4) {
        store_cells(cells, 4, count, samples, 4);
#ifndef QRES_SMALL
    } else if (samples_are_cells(width, stride) && count != 0) {
        memmove(samples, cells, 8 * count);
#endif
    } else if (width == 1) {
        store_cells(cells, 1, count, samples, stride);
    } else if (width == 2) {
        store_cells(cells, 2, count, samples, stride);
    } else if (width == 4) {
        store_cells(cells, 4, count, samples, stride);
    } else {
        store_cells(cells, 8, count, samples, stride);
    }
}

int qres_type_order(enum qres_type type, int64_t cell, int64_t *order) {
    const uint64_t infinity32 = 0x7f800000;
    const uint64_t infinity64 = 0x7ff0000000000000;
    uint64_t bits = (uint64_t)cell;

    switch (type) {
    case QRES_TYPE_F32:
        *order = qres_float32_order((uint32_t)bits);
        return (bits & 0x7fffffff) <= infinity32;
    case QRES_TYPE_F64:
        *order = qres_float64_order(bits);
        return (bits & INT64_MAX) <= infinity64;
    case QRES_TYPE_U64:
        *order = qres_int64(bits ^ (uint64_t)INT64_MIN);
        return 1;
    case QRES_TYPE_I8:
    case QRES_TYPE_I16:
    case QRES_TYPE_I32:
    case QRES_TYPE_I64:
    case QRES_TYPE_U8:
    case QRES_TYPE_U16:
    case QRES_TYPE_U32:
    case QRES_TYPE_BYTES:
    case QRES_TYPE_COUNT:
    default:
        *order = cell;
        return 1;
    }
}
