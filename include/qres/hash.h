/*
 * qres/hash.h: CRC checksums and the BLAKE3 hash.
 *
 * Module: hash (layer 1). Spec: spec/arithmetic.md 3.
 *
 * No function allocates or fails. All are thread-safe, but threads must not
 * share a qres_blake3 that one of them updates.
 */
#ifndef QRES_HASH_H
#define QRES_HASH_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Computes CRC-32C (Castagnoli, reflected, as in iSCSI), which detects
 * accidental corruption but not tampering.
 *
 *   crc   in          0 at first, then the previous result
 *   data  in  [size]  may be NULL if `size` is 0
 *
 * Returns the checksum of all data so far: "123456789" gives 0xe3069283. Uses 8
 * KB of tables, or 64 bytes and about five times the time in a build with
 * QRES_SMALL. See spec/arithmetic.md 3.1.
 */
QRES_API uint32_t qres_crc32c(uint32_t crc, const void *data, size_t size);

/*
 * Like qres_crc32c, for CRC-16/IBM-SDLC: "123456789" gives 0x906e.
 * Detects any 3 bit errors in up to 4,093 bytes.
 */
QRES_API uint16_t qres_crc16(uint16_t crc, const void *data, size_t size);

/*
 * BLAKE3 provides cryptographic hashes, keyed hashes and key derivation, with
 * output of any length. See spec/arithmetic.md 3.2.
 */
#define QRES_BLAKE3_SIZE 32 /* bytes of a key and of a standard hash */
/*
 * The depth of the hash tree. The default allows 2^54 chunks of 1,024 bytes, or
 * 2^64 bytes. A build with shorter inputs may lower it.
 */
#ifndef QRES_BLAKE3_DEPTH_MAX
#define QRES_BLAKE3_DEPTH_MAX 54
#endif

/* An incremental hash. A byte copy is a snapshot. The fields are private. */
struct qres_blake3 {
    uint64_t chunks;    /* finished chunks */
    uint32_t key[8];    /* initial chaining value of each chunk */
    uint32_t chain[8];  /* chaining value of the current chunk */
    uint8_t block[64];  /* pending input, padded with zeros */
    uint8_t block_size; /* bytes of `block` in use */
    uint8_t blocks;     /* compressed blocks of the current chunk */
    uint8_t flags;      /* of the mode */
    uint8_t depth;      /* subtrees on the stack */
    uint32_t reserved;
    uint32_t stack[QRES_BLAKE3_DEPTH_MAX][8];
};

/* Starts an unkeyed hash. */
QRES_API void qres_blake3_init(struct qres_blake3 *hash);

/* Starts a keyed hash. The key is copied. */
QRES_API void qres_blake3_init_keyed(struct qres_blake3 *hash,
                                     const uint8_t key[QRES_BLAKE3_SIZE]);

/*
 * Starts a key derivation; push the key material afterwards. The `size` bytes
 * of `context` state the key's purpose and must be a globally unique constant,
 * such as "qres 2026 envelope".
 */
QRES_API void qres_blake3_init_derive(struct qres_blake3 *hash,
                                      const void *context, size_t size);

/* Adds `size` bytes. The hash does not depend on how the input is split. */
QRES_API void qres_blake3_push(struct qres_blake3 *hash, const void *data,
                               size_t size);

/*
 * Writes `size` bytes of output, starting at `offset`. The first 32 bytes are
 * the standard hash. The state is unchanged, so more calls of either push or
 * pull may follow.
 */
QRES_API void qres_blake3_pull(const struct qres_blake3 *hash, uint64_t offset,
                               void *out, size_t size);

/* A part of a message. */
struct qres_part {
    const void *data;
    size_t size;
};

#define QRES_BLAKE3_SHORT_MAX 1024 /* bytes of a message that is one chunk */

/*
 * Hashes the concatenation of `count` parts, which must total at most
 * QRES_BLAKE3_SHORT_MAX bytes. Does not require the 1.9 KB of a qres_blake3.
 */
QRES_API void qres_blake3_short(const struct qres_part *parts, size_t count,
                                uint8_t out[QRES_BLAKE3_SIZE]);

#ifdef __cplusplus
}
#endif

#endif
