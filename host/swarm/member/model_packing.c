/*
 * model_packing.c: converts a model file to and from an exact policy's model.
 *
 * Module: swarm/member. Spec: spec/exact_steps.md 2.
 */
#include <sodium.h>

#include "fault.h"
#include "model_array.h"
#include "model_layout.h"

#define LAYOUT_PREFIX "qres arrays 1"
#define SIGN_64       (UINT64_C(1) << 63)

static enum value_type section_of(const struct model_array *array) {
    if (array->is_integer) {
        return VALUE_I64;
    }
    if (array->is_bfloat16) {
        return VALUE_BF16;
    }
    return array->width == 8   ? VALUE_F64
           : array->width == 4 ? VALUE_F32
                               : VALUE_F16;
}

static struct model_layout count_values(const struct model_file *model) {
    struct model_layout layout = {{0}};

    for (size_t i = 0; i < model->arrays.count; i++) {
        const struct model_array *array = &model->arrays.items[i];

        if (array->role == ARRAY_TRAINED) {
            layout.counts[section_of(array)] += array->span.count;
        }
    }
    return layout;
}

size_t model_file_packed_size(const struct model_file *model) {
    const struct model_layout layout = count_values(model);

    return model_layout_offset(&layout, VALUE_TYPE_COUNT);
}

static void hash_layout(crypto_generichash_state *hash,
                        const struct model_array *array) {
    const bool is_frozen = array->role == ARRAY_FROZEN;
    const size_t rank = array->header.rank;
    uint8_t fields[4 + 8 * NPY_RANK_MAX] = {
        is_frozen ? 'F' : 'T',
        (uint8_t)(array->is_bfloat16 ? 'b' : array->header.descr[1]),
        (uint8_t)(array->is_bfloat16 ? 2 : array->width), (uint8_t)rank};
    struct model_chunk chunk;

    for (size_t axis = 0; axis < rank; axis++) {
        qres_store64(fields + 4 + 8 * axis, array->header.shape[axis]);
    }
    (void)crypto_generichash_update(hash, fields, 4 + 8 * rank);
    for (uint32_t at = 0; is_frozen && at < array->span.count;
         at += MODEL_CHUNK_COUNT) {
        model_array_load_little_endian(array, at, &chunk);
        (void)crypto_generichash_update(hash, chunk.bytes,
                                        chunk.span.count * array->width);
    }
}

/* Also finds where each section starts. */
static void write_model_header(const struct model_file *initial,
                               uint8_t header[MODEL_HEADER_SIZE],
                               size_t offsets[VALUE_TYPE_COUNT]) {
    const struct model_layout layout = count_values(initial);
    crypto_generichash_state hash;

    memset(header, 0, MODEL_HEADER_SIZE);
    (void)crypto_generichash_init(&hash, NULL, 0, PAYLOAD_ID_SIZE);
    (void)crypto_generichash_update(&hash, (const uint8_t *)LAYOUT_PREFIX,
                                    strlen(LAYOUT_PREFIX));
    for (size_t i = 0; i < initial->arrays.count; i++) {
        if (initial->arrays.items[i].role != ARRAY_LOCAL) {
            hash_layout(&hash, &initial->arrays.items[i]);
        }
    }
    (void)crypto_generichash_final(&hash, header, PAYLOAD_ID_SIZE);
    for (enum value_type type = 0; type < VALUE_TYPE_COUNT; type++) {
        qres_store32(header + MODEL_AT_COUNTS + 4 * (size_t)type,
                     layout.counts[type]);
        offsets[type] = model_layout_offset(&layout, type);
    }
}

/* Flipping the sign bit turns a signed integer into its offset from -2^63. */
static uint64_t to_value(const struct model_array *array, uint64_t bits) {
    const uint64_t sign = SIGN_64 >> (64 - 8 * array->width);

    if (array->is_bfloat16) { /* ties to even */
        return (bits + 0x7fff + (bits >> 16 & 1)) >> 16;
    }
    if (array->header.descr[1] == 'i') {
        return (bits ^ sign) - sign;
    }
    return array->is_integer && array->width == 8 ? bits ^ SIGN_64 : bits;
}

static uint64_t from_value(const struct model_array *array, uint64_t value) {
    const uint64_t max = UINT64_MAX >> (64 - 8 * array->width);
    uint64_t least;
    uint64_t offset;

    if (!array->is_integer) {
        return array->is_bfloat16 ? value << 16 : value;
    }
    /* The bits of the type's minimum, and then its offset from -2^63. */
    least = array->header.descr[1] == 'i' ? max / 2 + 1 : 0;
    offset = to_value(array, least) ^ SIGN_64;
    value = (value ^ SIGN_64) < offset ? 0 : (value ^ SIGN_64) - offset;
    return (value < max ? value : max) ^ least;
}

/* Whether the file has the same bytes as the array's section. */
static bool is_packed_in_file(const struct model_array *array) {
    return !array->is_integer && !array->is_bfloat16 &&
           !array->header.is_fortran && array->header.descr[0] == '<';
}

static size_t pack_array(const struct model_array *array, uint8_t *out) {
    const size_t width = value_width(section_of(array));
    const size_t size = array->span.count * width;

    if (is_packed_in_file(array)) {
        memcpy(out, array->elements, size);
        return size;
    }
    for (uint32_t i = 0; i < array->span.count; i++) {
        uint64_t value = to_value(array, model_array_get_bits(array, i));

        for (size_t k = 0; k < width; k++) {
            *out++ = (uint8_t)(value >> 8 * k);
        }
    }
    return size;
}

static size_t unpack_array(struct model_array *array, const uint8_t *in) {
    const size_t width = value_width(section_of(array));
    const size_t size = array->span.count * width;

    if (is_packed_in_file(array)) {
        memcpy(array->elements, in, size);
        return size;
    }
    for (uint32_t i = 0; i < array->span.count; i++) {
        uint64_t value = 0;

        for (size_t k = 0; k < width; k++) {
            value |= (uint64_t)*in++ << 8 * k;
        }
        model_array_set_bits(array, i, from_value(array, value));
    }
    return size;
}

void model_file_pack(const struct model_file *model,
                     const struct model_file *initial, uint8_t *packed) {
    size_t offsets[VALUE_TYPE_COUNT];

    QRES_ASSERT(initial->mode == MODEL_EXACT);
    write_model_header(initial, packed, offsets);
    for (size_t i = 0; i < model->arrays.count; i++) {
        const struct model_array *array = &model->arrays.items[i];
        size_t *offset = &offsets[section_of(array)];

        if (array->role == ARRAY_TRAINED) {
            *offset += pack_array(array, packed + *offset);
        }
    }
}

int model_file_unpack(struct model_file *model,
                      const struct model_file *initial, const uint8_t *packed,
                      size_t size, struct fault *fault) {
    uint8_t header[MODEL_HEADER_SIZE];
    size_t offsets[VALUE_TYPE_COUNT];

    QRES_ASSERT(initial->mode == MODEL_EXACT);
    write_model_header(initial, header, offsets);
    if (size != model_file_packed_size(initial) ||
        memcmp(packed, header, sizeof header) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "the global model has other arrays than the initial "
                         "weights; check the recorder's address");
    }
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];
        size_t *offset = &offsets[section_of(array)];

        array_roles_write(array);
        if (array->role == ARRAY_FROZEN) {
            model_array_copy(array, model_file_find(initial, array));
        } else if (array->role == ARRAY_TRAINED) {
            *offset += unpack_array(array, packed + *offset);
            RETURN_IF_ERROR(model_array_check_finite(array, fault));
        }
    }
    return QRES_OK;
}
