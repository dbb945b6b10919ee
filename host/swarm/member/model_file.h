/*
 * model_file.h: model weights in .npz files.
 *
 * Module: swarm/member. Requires libsodium.
 */
#ifndef QRES_HOST_MODEL_FILE_H
#define QRES_HOST_MODEL_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/training.h"

struct fault;
struct output;

/* ==== ZIP archive (zip_archive.c) ========================================= */

/* Reads and writes the ZIP container of .npz files. */

struct zip_member {
    char *name;
    uint8_t *bytes;
    size_t size;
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

struct model_file {
    struct zip_archive archive;       /* all arrays, as in the file */
    ARRAY(struct model_array) arrays; /* in canonical order */
    size_t shared;                    /* arrays, which precede the local ones */
    uint32_t weights;                 /* in the shared arrays; at least 1 */
};

/* Reads a file, or standard input for "-". On error the model is empty. */
int model_file_read(struct model_file *model, const char *path,
                    struct fault *fault);
int model_file_parse(struct model_file *model, const uint8_t *data, size_t size,
                     struct fault *fault);
void model_file_free(struct model_file *model);

void model_file_digest(const struct model_file *model,
                       uint8_t digest[MODEL_DIGEST_SIZE]);

/*
 * Checks that the shared arrays have the names, shapes and types of those in
 * `initial`. The next two functions require this of their models.
 */
int model_file_match(const struct model_file *model,
                     const struct model_file *initial, struct fault *fault);

/* Computes the K coefficients of the change from `base` to `model`. */
int model_file_project(const struct model_file *model,
                       const struct model_file *base,
                       const struct qres_training *training, int32_t *change,
                       struct fault *fault);

/* Sets the shared arrays to the global model. `model` may be `initial`. */
int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const int32_t *coefficients, struct fault *fault);

/* Writes all arrays in the order and layout in which they were read. */
int model_file_write(const struct model_file *model, struct output *out,
                     struct fault *fault);

#endif
