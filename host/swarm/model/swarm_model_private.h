/*
 * swarm_model_private.h: declarations that only this module uses.
 *
 * Module: swarm/model. Other modules include swarm_model.h.
 */
#ifndef QRES_HOST_SWARM_MODEL_PRIVATE_H
#define QRES_HOST_SWARM_MODEL_PRIVATE_H

#include "swarm_model.h"

/* ==== ZIP archive (zip_archive.c) ========================================= */

/*
 * Unpacks all members into an empty archive and verifies their checksums.
 * Supports stored and deflated members, and ZIP64. Call zip_archive_free() even
 * after an error.
 */
int zip_archive_read(struct zip_archive *archive, const uint8_t *data,
                     size_t size, struct fault *fault);

/* Writes the members uncompressed to an empty output, up to 4 GiB in all. */
int zip_archive_write(const struct zip_archive *archive, struct output *out,
                      struct fault *fault);

void zip_archive_free(struct zip_archive *archive);

#endif
