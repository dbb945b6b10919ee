/*
 * model_array.c: the elements of an array, in any layout of an .npy file.
 *
 * Module: swarm/member.
 */
#include "model_array.h"

#include <float.h>
#include <math.h>

#include "fault.h"

#define HALF_MAX 65504.0

static bool is_host_big_endian(void) {
    const uint16_t one = 1;

    return *(const uint8_t *)&one == 0;
}

/* Locates an element by its row-major index. */
static uint8_t *element_at(const struct model_array *array, uint32_t index) {
    const struct npy_header *header = &array->header;
    uint32_t position = header->is_fortran ? 0 : index;

    for (unsigned axis = header->rank; header->is_fortran && axis-- > 0;) {
        uint32_t length = (uint32_t)header->shape[axis];

        position = position * length + index % length;
        index /= length;
    }
    return array->elements + position * array->width;
}

/* XOR with this mask converts a byte's index to or from the file's order. */
static size_t swap_mask(const struct model_array *array, bool is_big_endian) {
    return (array->header.descr[0] == '>') == is_big_endian ? 0
                                                            : array->width - 1;
}

static void load_chunk(const struct model_array *array, uint32_t from,
                       bool is_big_endian, struct model_chunk *chunk) {
    const size_t mask = swap_mask(array, is_big_endian);
    const uint32_t left = array->span.count - from;

    chunk->span = array->span;
    chunk->span.first += from;
    chunk->span.count = left < MODEL_CHUNK_COUNT ? left : MODEL_CHUNK_COUNT;
    for (uint32_t i = 0; i < chunk->span.count; i++) {
        const uint8_t *element = element_at(array, from + i);

        for (size_t k = 0; k < array->width; k++) {
            chunk->bytes[i * array->width + k] = element[k ^ mask];
        }
    }
}

void model_array_load(const struct model_array *array, uint32_t from,
                      struct model_chunk *chunk) {
    load_chunk(array, from, is_host_big_endian(), chunk);
}

void model_array_load_little_endian(const struct model_array *array,
                                    uint32_t from, struct model_chunk *chunk) {
    load_chunk(array, from, false, chunk);
}

void model_array_store(struct model_array *array, uint32_t from,
                       const struct model_chunk *chunk) {
    const size_t mask = swap_mask(array, is_host_big_endian());

    for (uint32_t i = 0; i < chunk->span.count; i++) {
        uint8_t *element = element_at(array, from + i);

        for (size_t k = 0; k < array->width; k++) {
            element[k ^ mask] = chunk->bytes[i * array->width + k];
        }
    }
}

uint64_t model_array_get_bits(const struct model_array *array, uint32_t index) {
    const size_t mask = swap_mask(array, false);
    const uint8_t *stored = element_at(array, index);
    uint64_t bits = 0;

    for (size_t k = 0; k < array->width; k++) {
        bits |= (uint64_t)stored[k ^ mask] << 8 * k;
    }
    return bits;
}

void model_array_set_bits(struct model_array *array, uint32_t index,
                          uint64_t bits) {
    const size_t mask = swap_mask(array, false);
    uint8_t *stored = element_at(array, index);

    for (size_t k = 0; k < array->width; k++) {
        stored[k ^ mask] = (uint8_t)(bits >> 8 * k);
    }
}

void model_array_copy(struct model_array *array,
                      const struct model_array *source) {
    for (uint32_t i = 0; array != source && i < array->span.count; i++) {
        model_array_set_bits(array, i, model_array_get_bits(source, i));
    }
}

union element {
    uint32_t bits32;
    uint64_t bits64;
    float f32;
    double f64;
};

static double widen_half(uint16_t bits) {
    int exponent = bits >> 10 & 31;
    double size = exponent == 0 ? ldexp(bits & 1023, -24)
                                : ldexp(1024 + (bits & 1023), exponent - 25);

    return bits >> 15 != 0 ? -size : size;
}

static uint16_t round_to_half(double value) {
    double size = fmin(fabs(value), HALF_MAX);
    int exponent = ilogb(fmax(size, 0x1p-14));
    /* The leading bit of the significand completes the exponent's field. */
    long bits = (exponent + 14) * 1024L + lrint(ldexp(size, 10 - exponent));

    return (uint16_t)(signbit(value) ? bits | 0x8000 : bits);
}

double model_array_get(const struct model_array *array, uint32_t index) {
    const uint64_t bits = model_array_get_bits(array, index);

    if (array->width == 2) {
        return widen_half((uint16_t)bits);
    }
    return array->width == 4
               ? (double)(union element){.bits32 = (uint32_t)bits}.f32
               : (union element){.bits64 = bits}.f64;
}

void model_array_set(struct model_array *array, uint32_t index, double value) {
    uint64_t bits = (union element){.f64 = value}.bits64;

    if (array->width == 2) {
        bits = round_to_half(value);
    } else if (array->width == 4) {
        value = copysign(fmin(fabs(value), (double)FLT_MAX), value);
        bits = (union element){.f32 = (float)value}.bits32;
    }
    model_array_set_bits(array, index, bits);
}

int model_array_check_finite(const struct model_array *array,
                             struct fault *fault) {
    const size_t top = swap_mask(array, true);
    /* The exponent lies within the two most significant bytes. */
    const unsigned exponent = array->width == 2   ? 0x7c00
                              : array->width == 4 ? 0x7f80
                                                  : 0x7ff0;

    for (uint32_t i = 0; !array->is_integer && i < array->span.count; i++) {
        const uint8_t *element = element_at(array, i);

        if (((element[top] * 256u + element[top ^ 1]) & exponent) == exponent) {
            return fault_set(fault, QRES_E_DATA,
                             "array '%.80s': element %u is not finite; check "
                             "whether training has diverged",
                             array->name, (unsigned)i);
        }
    }
    return QRES_OK;
}
