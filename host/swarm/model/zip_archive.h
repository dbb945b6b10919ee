/*
 * zip_archive.h: reads and writes the ZIP container of .npz files.
 *
 * Module: swarm/model.
 */
#ifndef QRES_ZIP_ARCHIVE_H
#define QRES_ZIP_ARCHIVE_H

#include "output.h"
#include "typed_array.h"

struct zip_member {
    char *name;
    uint8_t *bytes;
    size_t size;
};

ARRAY_STRUCT(zip_archive, struct zip_member);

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
