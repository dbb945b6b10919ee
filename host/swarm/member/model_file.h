/*
 * model_file.h: model weights in .npz files.
 *
 * Module: swarm/member. Requires libsodium.
 */
#ifndef QRES_HOST_MODEL_FILE_H
#define QRES_HOST_MODEL_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/training.h"

struct fault;
struct output;

/* ==== ZIP archive (zip_archive.c) ========================================= */

/* Reads and writes the ZIP container of .npz files. */

#define ZIP_COMMENT_SIZE 24

struct zip_member {
    char *name;
    uint8_t *bytes;
    size_t size;
    char comment[ZIP_COMMENT_SIZE]; /* a string; longer ones are truncated */
};

ARRAY_STRUCT(zip_archive, struct zip_member);

/* ==== Model file (model_file.c) =========================================== */

/*
 * The weights of a model in an .npz file. Spec: spec/projection.md.
 *
 * Functions that can fail return 0, or an error code with the reason in
 * `fault`.
 */

#define MODEL_DIGEST_SIZE 32

struct model_array;

/* The rules by which a swarm gives the arrays their roles. */
enum model_mode {
    MODEL_STATISTICS_LOCAL_IF_NAMED, /* after reading a file */
    MODEL_STATISTICS_LOCAL,
    MODEL_STATISTICS_AVERAGED,
    MODEL_STATISTICS_TRAINED,
    MODEL_EXACT /* integers are trained too: spec/exact_steps.md 2 */
};

struct model_file {
    struct zip_archive archive;       /* all arrays, as in the file */
    ARRAY(struct model_array) arrays; /* in canonical order */
    uint32_t weights;                 /* trained or averaged */
    enum model_mode mode;
};

/* Counts of arrays. Names point into the model, or are NULL. */
struct model_summary {
    size_t local;
    size_t frozen;
    size_t averaged;
    const char *first_local;
    const char *trained_variance; /* which can become negative */
};

/* One round of local training. */
struct model_change {
    const struct model_file *initial;
    const struct model_file *base;
    const struct model_file *trained;
};

/* Reads a file, or standard input for "-". On error the model is empty. */
int model_file_read(struct model_file *model, const char *path,
                    struct fault *fault);
int model_file_parse(struct model_file *model, const uint8_t *data, size_t size,
                     struct fault *fault);
void model_file_free(struct model_file *model);

/* With MODEL_EXACT, this is the model's id. Returns 0 or QRES_E_MEMORY. */
int model_file_digest(const struct model_file *model,
                      uint8_t digest[MODEL_DIGEST_SIZE]);

/* Can change the number of weights, even to 0, and the digest. */
void model_file_assign_roles(struct model_file *model, enum model_mode mode);
struct model_summary model_file_summarise(const struct model_file *model);
/* Names an array that is local by its type, scalars last; finally NULL. */
const char *model_file_integer_name(const struct model_file *model,
                                    size_t index);
/* Whether the model is a single trained array of zeros. */
bool model_file_is_blank(const struct model_file *model);

/*
 * Assigns the roles with which the model has the digest and the number of
 * weights in `training`. Fails if it is not that swarm's initial model.
 */
int model_file_identify(struct model_file *initial,
                        const struct qres_training *training,
                        struct fault *fault);

/*
 * Checks that the shared arrays have the names, shapes and types of those in
 * `initial`, and gives them its roles. The functions below that receive both
 * models require this.
 */
int model_file_match(struct model_file *model, const struct model_file *initial,
                     struct fault *fault);

/* Names an array that the swarm has moved but training has not, or is NULL. */
const char *model_file_find_drift(const struct model_change *change);

/*
 * Computes the K coefficients of a change. Here and below, they are doubles in
 * weights with QRES_EXACT_BITS, and otherwise int32_t units.
 */
int model_file_project(const struct model_change *change,
                       const struct qres_training *training, void *coefficients,
                       struct fault *fault);

/* Sets the shared arrays to the global model. `model` may be `initial`. */
int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const void *coefficients, struct fault *fault);

/* Writes all arrays in the order and layout in which they were read. */
int model_file_write(const struct model_file *model, struct output *out,
                     struct fault *fault);

/* ==== Exact models (model_packing.c) ====================================== */

/* These require MODEL_EXACT. Spec: spec/exact_steps.md 2. */

size_t model_file_packed_size(const struct model_file *model);
/* Rounds the values of bfloat16 arrays. `model` may be `initial`. */
void model_file_pack(const struct model_file *model,
                     const struct model_file *initial, uint8_t *packed);
/* Sets the shared arrays to a packed model. `model` may be `initial`. */
int model_file_unpack(struct model_file *model,
                      const struct model_file *initial, const uint8_t *packed,
                      size_t size, struct fault *fault);

#endif
