/*
 * model_array.h: one array of a model file, and its role in training.
 *
 * Module: swarm/member, private. Spec: spec/projection.md 1 and 5.
 */
#ifndef QRES_HOST_MODEL_ARRAY_H
#define QRES_HOST_MODEL_ARRAY_H

#include "model_file.h"
#include "qres/projection.h"
#include "sample_array.h"

/* The letters are part of the digest. */
enum array_role {
    ARRAY_TRAINED,
    ARRAY_LOCAL = 'L',
    ARRAY_FROZEN = 'F',
    ARRAY_MEAN = 'M',
    ARRAY_VARIANCE = 'V'
};

struct model_array {
    char *name;
    struct qres_buffer key; /* a string */
    struct zip_member *member;
    struct npy_header header;
    uint8_t *elements; /* in `member` */
    size_t width;      /* bytes per element */
    bool is_integer;   /* or Boolean */
    bool is_bfloat16;  /* by its mark; it is stored as binary32 */
    bool is_named_statistic;
    enum array_role mark;      /* local, frozen, or trained if it has none */
    enum array_role statistic; /* mean, variance, or trained if it is neither */
    enum array_role role;
    struct qres_weight_span span;
};

static inline bool model_array_is_averaged(const struct model_array *array) {
    return array->role == ARRAY_MEAN || array->role == ARRAY_VARIANCE;
}

/* Returns the array of `model` that has the name of `other`, or NULL. */
struct model_array *model_file_find(const struct model_file *model,
                                    const struct model_array *other);

/* ==== Elements (model_array.c) ============================================ */

#define MODEL_CHUNK_COUNT 512

/* Consecutive weights of an array, in row-major order. */
struct model_chunk {
    struct qres_weight_span span;
    uint8_t bytes[MODEL_CHUNK_COUNT * sizeof(double)];
};

/* These two use the byte order of the processor. */
void model_array_load(const struct model_array *array, uint32_t from,
                      struct model_chunk *chunk);
void model_array_store(struct model_array *array, uint32_t from,
                       const struct model_chunk *chunk);
void model_array_load_little_endian(const struct model_array *array,
                                    uint32_t from, struct model_chunk *chunk);

/* The arrays have the same shape and type, and may be the same. */
void model_array_copy(struct model_array *array,
                      const struct model_array *source);

uint64_t model_array_get_bits(const struct model_array *array, uint32_t index);
void model_array_set_bits(struct model_array *array, uint32_t index,
                          uint64_t bits);

/* These two require a floating-point array. */
double model_array_get(const struct model_array *array, uint32_t index);
/* Clamps the value to the array's type, and rounds it to nearest even. */
void model_array_set(struct model_array *array, uint32_t index, double value);

int model_array_check_finite(const struct model_array *array,
                             struct fault *fault);

/* ==== Roles (array_roles.c) =============================================== */

/* Reads the array's mark, and recognises a statistic by its name. */
int array_roles_read(struct model_array *array, struct fault *fault);
/* Marks the array with its role, for the next reader of the file. */
void array_roles_write(struct model_array *array);
/* Recognises statistics among the sorted arrays of a list. */
int array_roles_find_unnamed(struct model_file *model);

/* ==== Exact projection (exact_projection.c) =============================== */

/* The bucket and sign of every weight, for a swarm with QRES_EXACT_BITS. */
struct exact_projection {
    const struct qres_training *training;
    int32_t *labels; /* [K] 1 to K */
};

/* Returns 0 or QRES_E_MEMORY. The caller frees `labels`. */
int exact_projection_open(struct exact_projection *projection,
                          const struct qres_training *training);
/* Adds the change of an array to sums[K]. `arrays`: initial, base, trained. */
int exact_projection_add(const struct exact_projection *projection,
                         const struct model_array *const arrays[3],
                         double *sums);
/* Turns the sums into a change. Returns 0, or QRES_E_RANGE on overflow. */
int exact_projection_finish(const struct exact_projection *projection,
                            double *sums);
int exact_projection_rebuild(const struct exact_projection *projection,
                             const struct model_array *initial,
                             const double *coefficients,
                             struct model_array *array);

/* ==== Statistics (batch_statistics.c) ===================================== */

/* Returns the global value, whose weight in the projection is `offset`. */
double batch_statistic_rebuild(enum array_role role, double initial,
                               double offset);
/* Returns the change of that weight. */
double batch_statistic_change(enum array_role role, double initial, double base,
                              double trained);

#endif
