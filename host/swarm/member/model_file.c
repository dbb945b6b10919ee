/*
 * model_file.c: the weights of a model in an .npz file.
 *
 * Module: swarm/member. Spec: spec/projection.md.
 */
#include "swarm_member_private.h"

#include <sodium.h>
#include <stdio.h>

#include "base_collections.h"
#include "fault.h"
#include "input.h"
#include "model_file.h"
#include "output.h"
#include "qres/projection.h"
#include "sample_array.h"

#define DIGEST_PREFIX "qres weights 1"
#define KEY_DIGITS    20
#define CHUNK_COUNT   512
#define LAYOUT_SIZE   48

struct model_array {
    char *name;
    struct qres_buffer key; /* a string */
    struct npy_header header;
    uint8_t *elements; /* in the archive */
    size_t width;      /* bytes per element */
    bool is_local;
    struct qres_weight_span span;
};

/* ---- elements ------------------------------------------------------------ */

/* Consecutive weights of an array, in row-major order. */
struct chunk {
    struct qres_weight_span span;
    uint8_t bytes[CHUNK_COUNT * sizeof(double)];
};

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
                       bool is_big_endian, struct chunk *chunk) {
    const size_t mask = swap_mask(array, is_big_endian);
    const uint32_t left = array->span.count - from;

    chunk->span = array->span;
    chunk->span.first += from;
    chunk->span.count = left < CHUNK_COUNT ? left : CHUNK_COUNT;
    for (uint32_t i = 0; i < chunk->span.count; i++) {
        const uint8_t *element = element_at(array, from + i);

        for (size_t k = 0; k < array->width; k++) {
            chunk->bytes[i * array->width + k] = element[k ^ mask];
        }
    }
}

static void store_chunk(struct model_array *array, uint32_t from,
                        const struct chunk *chunk) {
    const size_t mask = swap_mask(array, is_host_big_endian());

    for (uint32_t i = 0; i < chunk->span.count; i++) {
        uint8_t *element = element_at(array, from + i);

        for (size_t k = 0; k < array->width; k++) {
            element[k ^ mask] = chunk->bytes[i * array->width + k];
        }
    }
}

/* ---- reading ------------------------------------------------------------- */

static int check_finite(const struct model_array *array, struct fault *fault) {
    const size_t top = swap_mask(array, true);
    /* The exponent lies within the two most significant bytes. */
    const unsigned exponent = array->width == 2   ? 0x7c00
                              : array->width == 4 ? 0x7f80
                                                  : 0x7ff0;

    for (uint32_t i = 0; i < array->span.count; i++) {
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

static bool is_statistic(const char *name) {
    static const char *const names[] = {"running_mean", "running_var",
                                        "moving_mean", "moving_variance"};
    const char *last = name + strlen(name);

    while (last != name && last[-1] != '.' && last[-1] != '/') {
        last--;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(last, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int make_key(const char *name, struct qres_buffer *key) {
    while (*name != '\0') {
        size_t digits = strspn(name, "0123456789");
        size_t size = digits != 0 ? digits : 1;

        for (size_t i = digits; digits != 0 && i < KEY_DIGITS; i++) {
            RETURN_IF_ERROR(qres_buffer_put(key, "0", 1));
        }
        RETURN_IF_ERROR(qres_buffer_put(
            key, *name == '.' || *name == '/' ? "\1" : name, size));
        name += size;
    }
    return qres_buffer_put(key, "", 1);
}

static int read_type(struct model_array *array, struct fault *fault) {
    const char *descr = array->header.descr;
    bool is_plain = strlen(descr) == 3 && strchr("1248", descr[2]) != NULL;
    bool is_integer = is_plain && strchr("iub", descr[1]) != NULL;
    bool is_float = is_plain && strchr("<>", descr[0]) != NULL &&
                    descr[1] == 'f' && descr[2] != '1';

    if (strcmp(descr, "|O") == 0) {
        return fault_set(
            fault, QRES_E_DATA,
            "array '%.60s' contains Python objects; use numpy.savez(file, "
            "**weights) for a flat dict, or *weights for a list",
            array->name);
    }
    if (!is_integer && !is_float) {
        return fault_set(
            fault, QRES_E_DATA,
            "array '%.60s' has dtype '%s': expected float16, float32, float64, "
            "integers or booleans; convert or omit it",
            array->name, descr);
    }
    array->is_local = is_integer || is_statistic(array->name);
    array->width = (size_t)(descr[2] - '0');
    array->span.type = array->width == 2   ? QRES_WEIGHT_F16
                       : array->width == 4 ? QRES_WEIGHT_F32
                                           : QRES_WEIGHT_F64;
    return QRES_OK;
}

/* Saturates at UINT32_MAX, which exceeds the size of any member. */
static uint32_t count_elements(const struct npy_header *header) {
    uint32_t count = 1;

    for (unsigned axis = 0; axis < header->rank && count != 0; axis++) {
        count = header->shape[axis] > UINT32_MAX / count
                    ? UINT32_MAX
                    : count * (uint32_t)header->shape[axis];
    }
    return count;
}

static int read_array(struct model_array *array,
                      const struct zip_member *member, struct fault *fault) {
    const char *extension = strrchr(member->name, '.');
    const char *problem = NULL;

    if (extension == NULL || strcmp(extension, ".npy") != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "not an .npz file: it contains '%.60s'; save the "
                         "weights with numpy.savez(file, **weights)",
                         member->name);
    }
    array->name = strndup(member->name, (size_t)(extension - member->name));
    if (array->name == NULL || make_key(array->name, &array->key) != QRES_OK) {
        return fault_memory(fault);
    }
    if (npy_header_read(&array->header, member->bytes, member->size,
                        &problem) != QRES_OK) {
        return fault_set(fault, QRES_E_DATA, "array '%.60s': %s", array->name,
                         problem);
    }
    RETURN_IF_ERROR(read_type(array, fault));
    array->elements = member->bytes + array->header.size;
    array->span.count = count_elements(&array->header);
    if ((uint64_t)array->span.count * array->width !=
        member->size - array->header.size) {
        return fault_set(fault, QRES_E_DATA,
                         "array '%.80s': its size does not match its shape; "
                         "save the file again",
                         array->name);
    }
    return array->is_local ? QRES_OK : check_finite(array, fault);
}

static int compare_names(const void *left, const void *right) {
    const struct model_array *a = left;
    const struct model_array *b = right;
    int order = strcmp((const char *)a->key.data, (const char *)b->key.data);

    return order != 0 ? order : strcmp(a->name, b->name);
}

static int compare_shared_first(const void *left, const void *right) {
    const struct model_array *a = left;
    const struct model_array *b = right;

    return a->is_local != b->is_local ? (a->is_local ? 1 : -1)
                                      : compare_names(a, b);
}

static int number_weights(struct model_file *model, struct fault *fault) {
    uint64_t weights = 0;

    ARRAY_SORT(&model->arrays, compare_names);
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];

        if (i != 0 && compare_names(array - 1, array) == 0) {
            return fault_set(
                fault, QRES_E_DATA,
                "two arrays are named '%.80s'; rename or remove one",
                array->name);
        }
        if (!array->is_local) {
            array->span.first = (uint32_t)weights;
            weights += array->span.count;
            model->shared++;
        }
    }
    if (weights == 0 || weights > UINT32_MAX) {
        return fault_set(
            fault, QRES_E_DATA,
            "found %llu floating-point weights; expected 1 to 4294967295",
            (unsigned long long)weights);
    }
    ARRAY_SORT(&model->arrays, compare_shared_first);
    model->weights = (uint32_t)weights;
    return QRES_OK;
}

static int read_arrays(struct model_file *model, const uint8_t *data,
                       size_t size, struct fault *fault) {
    RETURN_IF_ERROR(zip_archive_read(&model->archive, data, size, fault));
    for (size_t i = 0; i < model->archive.count; i++) {
        RETURN_IF_ERROR(fault_code(fault, ARRAY_PAD(&model->arrays, i + 1)));
        RETURN_IF_ERROR(read_array(&model->arrays.items[i],
                                   &model->archive.items[i], fault));
    }
    return number_weights(model, fault);
}

int model_file_parse(struct model_file *model, const uint8_t *data, size_t size,
                     struct fault *fault) {
    int result;

    memset(model, 0, sizeof *model);
    result = read_arrays(model, data, size, fault);
    if (result != QRES_OK) {
        model_file_free(model);
    }
    return result;
}

int model_file_read(struct model_file *model, const char *path,
                    struct fault *fault) {
    uint8_t *data = NULL;
    size_t size = 0;
    int result = input_read_all(path, &data, &size, fault);

    memset(model, 0, sizeof *model);
    if (result == QRES_OK) {
        result = model_file_parse(model, data, size, fault);
    }
    free(data);
    return result;
}

void model_file_free(struct model_file *model) {
    for (size_t i = 0; i < model->arrays.count; i++) {
        free(model->arrays.items[i].name);
        qres_buffer_free(&model->arrays.items[i].key);
    }
    ARRAY_FREE(&model->arrays);
    zip_archive_free(&model->archive);
    memset(model, 0, sizeof *model);
}

int model_file_write(const struct model_file *model, struct output *out,
                     struct fault *fault) {
    return zip_archive_write(&model->archive, out, fault);
}

/* ---- identity ------------------------------------------------------------ */

static void hash_array(crypto_hash_sha256_state *hash,
                       const struct model_array *array) {
    const size_t rank = array->header.rank;
    uint8_t layout[2 + 8 * NPY_RANK_MAX] = {(uint8_t)array->width,
                                            (uint8_t)rank};
    struct chunk chunk;

    for (size_t axis = 0; axis < rank; axis++) {
        qres_store64(layout + 2 + 8 * axis, array->header.shape[axis]);
    }
    (void)crypto_hash_sha256_update(hash, layout, 2 + 8 * rank);
    for (uint32_t at = 0; at < array->span.count; at += CHUNK_COUNT) {
        load_chunk(array, at, false, &chunk);
        (void)crypto_hash_sha256_update(hash, chunk.bytes,
                                        chunk.span.count * array->width);
    }
}

void model_file_digest(const struct model_file *model,
                       uint8_t digest[MODEL_DIGEST_SIZE]) {
    crypto_hash_sha256_state hash;

    (void)crypto_hash_sha256_init(&hash);
    (void)crypto_hash_sha256_update(&hash, (const uint8_t *)DIGEST_PREFIX,
                                    strlen(DIGEST_PREFIX));
    for (size_t i = 0; i < model->shared; i++) {
        hash_array(&hash, &model->arrays.items[i]);
    }
    (void)crypto_hash_sha256_final(&hash, digest);
}

/* Formats the type and shape, as in "float32[3][4]". */
static const char *format_layout(const struct model_array *array,
                                 char text[LAYOUT_SIZE]) {
    (void)snprintf(text, LAYOUT_SIZE, "float%zu", 8 * array->width);
    for (unsigned axis = 0; axis < array->header.rank; axis++) {
        size_t used = strlen(text);

        (void)snprintf(text + used, LAYOUT_SIZE - used, "[%llu]",
                       (unsigned long long)array->header.shape[axis]);
    }
    return text;
}

int model_file_match(const struct model_file *model,
                     const struct model_file *initial, struct fault *fault) {
    for (size_t i = 0; i < model->shared || i < initial->shared; i++) {
        const struct model_array *found = model->arrays.items + i;
        const struct model_array *expected = initial->arrays.items + i;
        int order = i == model->shared     ? 1
                    : i == initial->shared ? -1
                                           : compare_names(found, expected);
        char layouts[2][LAYOUT_SIZE];

        if (order != 0) {
            return fault_set(fault, QRES_E_DATA,
                             "%s floating-point array '%.80s'; save the same "
                             "arrays as in the initial weights",
                             order < 0 ? "unexpected" : "missing",
                             order < 0 ? found->name : expected->name);
        }
        if (found->width != expected->width ||
            found->header.rank != expected->header.rank ||
            memcmp(found->header.shape, expected->header.shape,
                   found->header.rank * sizeof(uint64_t)) != 0) {
            return fault_set(fault, QRES_E_DATA,
                             "array '%.60s' is %s; convert it to %s, as in the "
                             "initial weights",
                             found->name, format_layout(found, layouts[0]),
                             format_layout(expected, layouts[1]));
        }
    }
    return QRES_OK;
}

/* ---- projection ---------------------------------------------------------- */

static int sum_changes(const struct model_file *model,
                       const struct model_file *base,
                       const struct qres_training *training, int64_t *sums) {
    struct chunk before;
    struct chunk after;

    for (size_t i = 0; i < model->shared; i++) {
        const struct model_array *array = &model->arrays.items[i];

        for (uint32_t at = 0; at < array->span.count; at += CHUNK_COUNT) {
            load_chunk(&base->arrays.items[i], at, is_host_big_endian(),
                       &before);
            load_chunk(array, at, is_host_big_endian(), &after);
            RETURN_IF_ERROR(qres_projection_add(
                training, &after.span, before.bytes, after.bytes, sums));
        }
    }
    return QRES_OK;
}

int model_file_project(const struct model_file *model,
                       const struct model_file *base,
                       const struct qres_training *training, int32_t *change,
                       struct fault *fault) {
    int64_t *sums = calloc(training->coefficients, sizeof *sums);
    int result;

    QRES_ASSERT(model->shared == base->shared);
    result =
        sums != NULL ? sum_changes(model, base, training, sums) : QRES_E_MEMORY;
    if (result == QRES_OK) {
        result = qres_projection_finish(training, sums, change);
    }
    free(sums);
    return result != QRES_E_RANGE
               ? fault_code(fault, result)
               : fault_set(fault, QRES_E_DATA,
                           "the change of the weights is too large; check "
                           "whether training has diverged");
}

int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const int32_t *coefficients, struct fault *fault) {
    struct chunk chunk;

    QRES_ASSERT(model->shared == initial->shared);
    for (size_t i = 0; i < model->shared; i++) {
        const struct model_array *array = &initial->arrays.items[i];

        for (uint32_t at = 0; at < array->span.count; at += CHUNK_COUNT) {
            int result;

            load_chunk(array, at, is_host_big_endian(), &chunk);
            result = qres_projection_rebuild(training, &chunk.span, chunk.bytes,
                                             coefficients, chunk.bytes);
            RETURN_IF_ERROR(fault_code(fault, result));
            store_chunk(&model->arrays.items[i], at, &chunk);
        }
    }
    return QRES_OK;
}
