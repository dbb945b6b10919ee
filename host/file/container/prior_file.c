/*
 * prior_file.c: .qprior files: a magic and a chunk PRIOR, nothing else.
 *
 * Module: file/container. Spec: spec/format.md 3.3.
 */
#include "prior_file.h"

#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "input.h"
#include "native_only.h"
#include "qres/hash.h"

static int refuse(struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "not a prior file; create one with `qres train`");
}

static int read_chunk(const uint8_t *bytes, size_t size, uint8_t *prior,
                      struct fault *fault) {
    struct qres_chunk_view chunk;
    struct qres_prior there = {NULL, NULL};
    int result;

    if (size != 0 && bytes[0] != QRES_CHUNK_PRIOR) {
        return refuse(fault);
    }
    result = qres_chunk_unpack(bytes, size, QRES_PAYLOAD_MAX, &chunk);
    if (result == QRES_E_END) {
        return fault_at(fault, result, QRES_MAGIC_SIZE + size,
                        "truncated prior file; copy it again, or recreate it "
                        "with `qres train`");
    }
    if (result == QRES_OK) {
        result = qres_prior_unpack(&there, chunk.payload, chunk.payload_size);
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, QRES_MAGIC_SIZE,
                        "cannot read the prior file: %s; copy it again, or "
                        "recreate it with `qres train`",
                        qres_result_text(result));
    }
    if (there.bytes == NULL || chunk.size != size) {
        return refuse(fault);
    }
    memcpy(prior, there.bytes, QRES_PRIOR_SIZE);
    return QRES_OK;
}

static int read_file(struct input *in, uint8_t *prior, struct fault *fault) {
    uint8_t bytes[PRIOR_FILE_SIZE + 1];
    size_t size = 0;
    int result = input_read(in, bytes, sizeof bytes, &size, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (size < QRES_MAGIC_SIZE || qres_magic_check(bytes) == QRES_E_DATA) {
        return refuse(fault);
    }
    result = fault_magic(fault, bytes, "");
    return result == QRES_OK ? read_chunk(bytes + QRES_MAGIC_SIZE,
                                          size - QRES_MAGIC_SIZE, prior, fault)
                             : result;
}

void prior_digest(const uint8_t *bytes, uint8_t digest[QRES_DIGEST_SIZE]) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, bytes, QRES_PRIOR_SIZE);
    qres_blake3_pull(&hash, 0, digest, QRES_DIGEST_SIZE);
}

int prior_file_load(struct prior_file *file, const char *path,
                    struct fault *fault) {
    struct input in;
    int result;

    memset(&file->prior, 0, sizeof file->prior);
    if (!NATIVE_ONLY(path != NULL)) {
        return QRES_OK;
    }
    result = input_open(&in, path, fault);
    if (result == QRES_OK) {
        result = read_file(&in, file->bytes, fault);
    }
    input_close(&in);
    if (result == QRES_OK) {
        prior_digest(file->bytes, file->digest);
        file->prior.bytes = file->bytes;
        file->prior.digest = file->digest;
    }
    return result;
}

void prior_file_pack(const uint8_t *prior, uint8_t out[PRIOR_FILE_SIZE]) {
    const struct qres_prior whole = {prior, NULL};
    size_t size;

    qres_magic_pack(out);
    size = qres_prior_pack(&whole, out + QRES_MAGIC_SIZE);
    QRES_ASSERT(size == QRES_PRIOR_CHUNK_SIZE);
    (void)size;
}

void prior_name(const struct qres_prior *prior, char name[PRIOR_NAME_SIZE]) {
    uint8_t digest[QRES_DIGEST_SIZE];

    name[0] = '\0';
    if (prior->digest != NULL) {
        memcpy(digest, prior->digest, sizeof digest);
    } else if (NATIVE_ONLY(prior->bytes != NULL)) {
        prior_digest(prior->bytes, digest);
    } else {
        return;
    }
    (void)scalar_put_hex(digest, sizeof digest, name);
}
