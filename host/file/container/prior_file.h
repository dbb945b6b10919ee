/*
 * prior_file.h: reads and writes .qprior files.
 *
 * Module: file/container. .qprior files: the prior of a fleet, which --prior
 * names. Spec: spec/format.md 3.3.
 */
#ifndef QRES_HOST_PRIOR_FILE_H
#define QRES_HOST_PRIOR_FILE_H

#include <stdint.h>

#include "qres/file.h"

struct fault;

struct prior_file {
    uint8_t bytes[QRES_PRIOR_SIZE];
    uint8_t digest[QRES_DIGEST_SIZE];
    struct qres_prior prior; /* of these two; zeroed: none was asked for */
};

/* Reads `path`, NULL: none is asked for. Says itself what is wrong. */
int prior_file_load(struct prior_file *file, const char *path,
                    struct fault *fault);

/* The bytes of a file. */
#define PRIOR_FILE_SIZE (QRES_MAGIC_SIZE + QRES_PRIOR_CHUNK_SIZE)
void prior_file_pack(const uint8_t *prior, uint8_t out[PRIOR_FILE_SIZE]);

void prior_digest(const uint8_t *bytes, uint8_t digest[QRES_DIGEST_SIZE]);
/* Its digest in 32 hexadecimal digits; "" if it is zeroed. */
#define PRIOR_NAME_SIZE (2 * QRES_DIGEST_SIZE + 1)
void prior_name(const struct qres_prior *prior, char name[PRIOR_NAME_SIZE]);

#endif
