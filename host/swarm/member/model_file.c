/*
 * model_file.c: the weights of a model in an .npz file.
 *
 * Module: swarm/member. Spec: spec/projection.md.
 */
#include "swarm_member_private.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>

#include "base_collections.h"
#include "fault.h"
#include "input.h"
#include "model_array.h"
#include "model_layout.h"
#include "output.h"

#define DIGEST_PREFIX "qres weights 1"
#define KEY_DIGITS    20
#define BFLOAT16_MAX  0x1.fep127
#define LAYOUT_SIZE   48

/* ---- reading ------------------------------------------------------------- */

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
    array->is_integer = is_integer;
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

static int read_array(struct model_array *array, struct zip_member *member,
                      struct fault *fault) {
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
    array->member = member;
    array->elements = member->bytes + array->header.size;
    array->span.count = count_elements(&array->header);
    if ((uint64_t)array->span.count * array->width !=
        member->size - array->header.size) {
        return fault_set(fault, QRES_E_DATA,
                         "array '%.80s': its size does not match its shape; "
                         "save the file again",
                         array->name);
    }
    RETURN_IF_ERROR(array_roles_read(array, fault));
    return array->is_named_statistic ? QRES_OK
                                     : model_array_check_finite(array, fault);
}

static int compare_names(const void *left, const void *right) {
    const struct model_array *a = left;
    const struct model_array *b = right;
    int order = strcmp((const char *)a->key.data, (const char *)b->key.data);

    return order != 0 ? order : strcmp(a->name, b->name);
}

struct model_array *model_file_find(const struct model_file *model,
                                    const struct model_array *other) {
    return bsearch(other, model->arrays.items, model->arrays.count,
                   sizeof *other, compare_names);
}

static int number_weights(struct model_file *model, struct fault *fault) {
    uint64_t weights = 0;

    ARRAY_SORT(&model->arrays, compare_names);
    for (size_t i = 0; i < model->arrays.count; i++) {
        const struct model_array *array = &model->arrays.items[i];

        if (i != 0 && compare_names(array - 1, array) == 0) {
            return fault_set(
                fault, QRES_E_DATA,
                "two arrays are named '%.80s'; rename or remove one",
                array->name);
        }
        weights += array->mark == ARRAY_TRAINED ? array->span.count : 0;
    }
    if (model->arrays.count == 0) {
        return fault_set(
            fault, QRES_E_DATA,
            "found 0 floating-point weights, as from a Flower client "
            "without get_parameters; save the model's own weights, "
            "or use `qres swarm create --flower APP`");
    }
    if (weights > UINT32_MAX) {
        return fault_set(fault, QRES_E_DATA,
                         "found %llu weights; expected at most 4294967295",
                         (unsigned long long)weights);
    }
    RETURN_IF_ERROR(fault_code(fault, array_roles_find_unnamed(model)));
    model_file_assign_roles(model, MODEL_STATISTICS_LOCAL_IF_NAMED);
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

bool model_file_is_blank(const struct model_file *model) {
    const struct model_array *array = model->arrays.items;
    bool is_blank = model->arrays.count == 1 && array->role == ARRAY_TRAINED;

    for (uint32_t i = 0; is_blank && i < model->weights; i++) {
        is_blank = model_array_get(array, i) == 0;
    }
    return is_blank;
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
    struct model_chunk chunk;

    for (size_t axis = 0; axis < rank; axis++) {
        qres_store64(layout + 2 + 8 * axis, array->header.shape[axis]);
    }
    (void)crypto_hash_sha256_update(hash, layout, 2 + 8 * rank);
    for (uint32_t at = 0; at < array->span.count; at += MODEL_CHUNK_COUNT) {
        model_array_load_little_endian(array, at, &chunk);
        (void)crypto_hash_sha256_update(hash, chunk.bytes,
                                        chunk.span.count * array->width);
    }
}

static int identify_packed(const struct model_file *model,
                           uint8_t id[PAYLOAD_ID_SIZE]) {
    const size_t size = model_file_packed_size(model);
    uint8_t *packed = malloc(size);

    if (packed == NULL) {
        return QRES_E_MEMORY;
    }
    model_file_pack(model, model, packed);
    payload_identify(packed, size, id);
    free(packed);
    return QRES_OK;
}

int model_file_digest(const struct model_file *model,
                      uint8_t digest[MODEL_DIGEST_SIZE]) {
    crypto_hash_sha256_state hash;

    if (model->mode == MODEL_EXACT) {
        return identify_packed(model, digest);
    }
    (void)crypto_hash_sha256_init(&hash);
    (void)crypto_hash_sha256_update(&hash, (const uint8_t *)DIGEST_PREFIX,
                                    strlen(DIGEST_PREFIX));
    for (size_t i = 0; i < model->arrays.count; i++) {
        const struct model_array *array = &model->arrays.items[i];
        const uint8_t role = (uint8_t)array->role;

        if (role == ARRAY_LOCAL &&
            (array->is_integer || array->is_named_statistic)) {
            continue;
        }
        if (role != ARRAY_TRAINED) {
            (void)crypto_hash_sha256_update(&hash, &role, 1);
        }
        if (role != ARRAY_LOCAL) {
            hash_array(&hash, array);
        }
    }
    (void)crypto_hash_sha256_final(&hash, digest);
    return QRES_OK;
}

int model_file_identify(struct model_file *initial,
                        const struct qres_training *training,
                        struct fault *fault) {
    static const enum model_mode modes[] = {
        MODEL_EXACT, MODEL_STATISTICS_AVERAGED, MODEL_STATISTICS_TRAINED,
        MODEL_STATISTICS_LOCAL, MODEL_STATISTICS_LOCAL_IF_NAMED};
    uint8_t digest[MODEL_DIGEST_SIZE];
    bool has_size = false;

    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        if ((modes[i] == MODEL_EXACT) != qres_training_has_payloads(training)) {
            continue;
        }
        model_file_assign_roles(initial, modes[i]);
        if (initial->weights == training->weights) {
            has_size = true;
            RETURN_IF_ERROR(
                fault_code(fault, model_file_digest(initial, digest)));
            if (memcmp(digest, training->initial, sizeof digest) == 0) {
                return QRES_OK;
            }
        }
    }
    if (has_size) {
        return fault_set(fault, QRES_E_DATA,
                         "differs from the swarm's initial weights; use the "
                         "file with which the swarm was created");
    }
    return fault_set(fault, QRES_E_DATA,
                     "has %lu weights, but the swarm's model has %lu; use the "
                     "file with which the swarm was created",
                     (unsigned long)initial->weights,
                     (unsigned long)training->weights);
}

/* Formats the type and shape, as in "float32[3][4]". */
static const char *format_layout(const struct model_array *array,
                                 char text[LAYOUT_SIZE]) {
    const char kind = array->header.descr[1];

    (void)snprintf(text, LAYOUT_SIZE, "%s%zu",
                   kind == 'f'   ? "float"
                   : kind == 'i' ? "int"
                   : kind == 'u' ? "uint"
                                 : "bool",
                   8 * array->width);
    for (unsigned axis = 0; axis < array->header.rank; axis++) {
        size_t used = strlen(text);

        (void)snprintf(text + used, LAYOUT_SIZE - used, "[%llu]",
                       (unsigned long long)array->header.shape[axis]);
    }
    return text;
}

static int refuse_array(const char *problem, const struct model_array *array,
                        struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "%s %s array '%.80s'; save the same arrays as "
                     "in the initial weights",
                     problem, array->is_integer ? "integer" : "floating-point",
                     array->name);
}

static int match_array(const struct model_array *found,
                       const struct model_array *expected, bool is_exact,
                       struct fault *fault) {
    char layouts[2][LAYOUT_SIZE];

    if (found == NULL) {
        return refuse_array("missing", expected, fault);
    }
    if (strcmp(found->header.descr + 1, expected->header.descr + 1) != 0 ||
        found->header.rank != expected->header.rank ||
        memcmp(found->header.shape, expected->header.shape,
               found->header.rank * sizeof(uint64_t)) != 0) {
        return fault_set(
            fault, QRES_E_DATA,
            "array '%.60s' is %s; convert it to %s, as in the initial weights",
            found->name, format_layout(found, layouts[0]),
            format_layout(expected, layouts[1]));
    }
    for (uint32_t i = 0;
         expected->role == ARRAY_VARIANCE && i < found->span.count; i++) {
        if (model_array_get(found, i) < 0) {
            return fault_set(
                fault, QRES_E_DATA,
                "array '%.50s' has a negative value, but the swarm averages it "
                "as a variance; if it is not one, rename it for a new swarm",
                found->name);
        }
    }
    for (uint32_t i = 0;
         is_exact && expected->is_bfloat16 && i < found->span.count; i++) {
        if (fabs(model_array_get(found, i)) > BFLOAT16_MAX) {
            return fault_set(
                fault, QRES_E_DATA,
                "array '%.60s': element %u exceeds the range of bfloat16; "
                "check whether training has diverged",
                found->name, (unsigned)i);
        }
    }
    return found->is_named_statistic ? model_array_check_finite(found, fault)
                                     : QRES_OK;
}

int model_file_match(struct model_file *model, const struct model_file *initial,
                     struct fault *fault) {
    if (initial->mode == MODEL_EXACT) {
        model_file_assign_roles(model, MODEL_EXACT);
    }
    for (size_t i = 0; i < initial->arrays.count; i++) {
        const struct model_array *expected = &initial->arrays.items[i];

        if (expected->role != ARRAY_LOCAL) {
            RETURN_IF_ERROR(match_array(model_file_find(model, expected),
                                        expected, initial->mode == MODEL_EXACT,
                                        fault));
        }
    }
    for (size_t i = 0; i < model->arrays.count; i++) {
        struct model_array *found = &model->arrays.items[i];
        const struct model_array *expected = model_file_find(initial, found);

        if (expected != NULL && expected->is_integer == found->is_integer) {
            found->is_bfloat16 = expected->is_bfloat16 && found->width == 4;
            found->mark = expected->mark;
            found->role = expected->role;
            found->span.first = expected->span.first;
        } else if (found->role != ARRAY_LOCAL) {
            return refuse_array("unexpected", found, fault);
        }
    }
    model->weights = initial->weights;
    return QRES_OK;
}

static bool is_same_in(const struct model_file *model,
                       const struct model_array *array) {
    const struct model_array *other = model_file_find(model, array);

    for (uint32_t i = 0; i < array->span.count; i++) {
        if (model_array_get(array, i) != model_array_get(other, i)) {
            return false;
        }
    }
    return true;
}

const char *model_file_find_drift(const struct model_change *change) {
    const char *name = NULL;
    bool has_trained = false;

    for (size_t i = 0; i < change->base->arrays.count; i++) {
        const struct model_array *array = &change->base->arrays.items[i];

        if (array->role != ARRAY_TRAINED) {
            continue;
        }
        if (!is_same_in(change->trained, array)) {
            has_trained = true;
        } else if (name == NULL && !is_same_in(change->initial, array)) {
            name = array->name;
        }
    }
    return has_trained ? name : NULL;
}

/* ---- projection ---------------------------------------------------------- */

/* In the projection, a statistic is a binary64 weight that starts at 0. */
static struct qres_weight_span statistic_span(const struct model_array *array,
                                              uint32_t index) {
    return (struct qres_weight_span){.first = array->span.first + index,
                                     .count = 1,
                                     .type = QRES_WEIGHT_F64};
}

static int sum_statistics(const struct model_change *change,
                          const struct model_array *initial,
                          const struct qres_training *training, int64_t *sums) {
    const struct model_array *base = model_file_find(change->base, initial);
    const struct model_array *trained =
        model_file_find(change->trained, initial);

    for (uint32_t i = 0; i < initial->span.count; i++) {
        const struct qres_weight_span span = statistic_span(initial, i);
        const double before = 0;
        const double after = batch_statistic_change(
            initial->role, model_array_get(initial, i),
            model_array_get(base, i), model_array_get(trained, i));

        RETURN_IF_ERROR(
            qres_projection_add(training, &span, &before, &after, sums));
    }
    return QRES_OK;
}

static int sum_weights(const struct model_change *change,
                       const struct model_array *initial,
                       const struct qres_training *training, int64_t *sums) {
    const struct model_array *base = model_file_find(change->base, initial);
    const struct model_array *trained =
        model_file_find(change->trained, initial);
    struct model_chunk before;
    struct model_chunk after;

    for (uint32_t at = 0; at < initial->span.count; at += MODEL_CHUNK_COUNT) {
        model_array_load(base, at, &before);
        model_array_load(trained, at, &after);
        RETURN_IF_ERROR(qres_projection_add(training, &after.span, before.bytes,
                                            after.bytes, sums));
    }
    return QRES_OK;
}

static int sum_changes(const struct model_change *change,
                       const struct qres_training *training, int64_t *sums) {
    for (size_t i = 0; i < change->initial->arrays.count; i++) {
        const struct model_array *array = &change->initial->arrays.items[i];

        if (array->role == ARRAY_TRAINED) {
            RETURN_IF_ERROR(sum_weights(change, array, training, sums));
        } else if (model_array_is_averaged(array)) {
            RETURN_IF_ERROR(sum_statistics(change, array, training, sums));
        }
    }
    return QRES_OK;
}

static int project_to_units(const struct model_change *change,
                            const struct qres_training *training,
                            int32_t *coefficients) {
    int64_t *sums = calloc(qres_training_coefficients(training), sizeof *sums);
    int result =
        sums != NULL ? sum_changes(change, training, sums) : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = qres_projection_finish(training, sums, coefficients);
    }
    free(sums);
    return result;
}

static int project_exactly(const struct model_change *change,
                           const struct qres_training *training, double *sums) {
    struct exact_projection exact;
    int result = exact_projection_open(&exact, training);

    memset(sums, 0, qres_training_coefficients(training) * sizeof *sums);
    for (size_t i = 0; result == QRES_OK && i < change->initial->arrays.count;
         i++) {
        const struct model_array *array = &change->initial->arrays.items[i];
        const struct model_array *const arrays[] = {
            array, model_file_find(change->base, array),
            model_file_find(change->trained, array)};

        if (array->role == ARRAY_TRAINED || model_array_is_averaged(array)) {
            result = exact_projection_add(&exact, arrays, sums);
        }
    }
    if (result == QRES_OK) {
        result = exact_projection_finish(&exact, sums);
    }
    free(exact.labels);
    return result;
}

int model_file_project(const struct model_change *change,
                       const struct qres_training *training, void *coefficients,
                       struct fault *fault) {
    int result = training->change_bits == QRES_EXACT_BITS
                     ? project_exactly(change, training, coefficients)
                     : project_to_units(change, training, coefficients);

    return result != QRES_E_RANGE
               ? fault_code(fault, result)
               : fault_set(
                     fault, QRES_E_DATA,
                     "the change of the weights is too large; check "
                     "whether training has diverged, %s a larger --range",
                     qres_training_has_groups(training)
                         ? "scale the features, or give `qres swarm create`"
                         : "or give `qres swarm create` --bits 64 or");
}

static int rebuild_statistics(struct model_array *array,
                              const struct model_array *initial,
                              const struct qres_training *training,
                              const int32_t *coefficients) {
    for (uint32_t i = 0; i < initial->span.count; i++) {
        const struct qres_weight_span span = statistic_span(initial, i);
        double offset = 0;

        RETURN_IF_ERROR(qres_projection_rebuild(training, &span, &offset,
                                                coefficients, &offset));
        model_array_set(array, i,
                        batch_statistic_rebuild(initial->role,
                                                model_array_get(initial, i),
                                                offset));
    }
    return QRES_OK;
}

static int rebuild_array(struct model_array *array,
                         const struct model_array *initial,
                         const struct qres_training *training,
                         const int32_t *coefficients) {
    struct model_chunk chunk;

    if (model_array_is_averaged(initial)) {
        return rebuild_statistics(array, initial, training, coefficients);
    }
    for (uint32_t at = 0; at < initial->span.count; at += MODEL_CHUNK_COUNT) {
        model_array_load(initial, at, &chunk);
        RETURN_IF_ERROR(qres_projection_rebuild(
            training, &chunk.span, chunk.bytes, coefficients, chunk.bytes));
        model_array_store(array, at, &chunk);
    }
    return QRES_OK;
}

int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const void *coefficients, struct fault *fault) {
    struct exact_projection exact = {0};
    int result = training->change_bits == QRES_EXACT_BITS
                     ? exact_projection_open(&exact, training)
                     : QRES_OK;

    QRES_ASSERT(model->weights == initial->weights);
    for (size_t i = 0; result == QRES_OK && i < model->arrays.count; i++) {
        struct model_array *array = &model->arrays.items[i];
        const struct model_array *start = model_file_find(initial, array);

        array_roles_write(array);
        if (array->role == ARRAY_FROZEN) {
            model_array_copy(array, start);
        } else if (array->role != ARRAY_LOCAL) {
            result = exact.labels != NULL
                         ? exact_projection_rebuild(&exact, start, coefficients,
                                                    array)
                         : rebuild_array(array, start, training, coefficients);
        }
    }
    free(exact.labels);
    return fault_code(fault, result);
}
