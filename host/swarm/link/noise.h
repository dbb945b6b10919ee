/*
 * noise.h: the handshake Noise_XX_25519_ChaChaPoly_BLAKE2b on libsodium.
 *
 * Host room: link. Spec: spec/link.md 2; the Noise Protocol Framework,
 * revision 34. Held by public vectors: tests/unit/test_link_noise.c.
 *
 * Two ends without each other's keys exchange three messages:
 *
 *   1  caller to callee   e
 *   2  callee to caller   e, ee, s, es
 *   3  caller to callee   s, se
 *
 * Then both have a key for each direction, and know whose X25519 key the other
 * one holds. Each message carries a payload; that of the first is readable by
 * all. What does not read leaves the state as it was, so a forged message costs
 * a handshake nothing.
 */
#ifndef NOISE_H
#define NOISE_H

#include <stddef.h>
#include <stdint.h>

#include "qres/bits.h"

#define NOISE_KEY_SIZE  32
#define NOISE_TAG_SIZE  16
#define NOISE_HASH_SIZE 64

/* What the messages add to their payloads. */
#define NOISE_FIRST_SIZE  NOISE_KEY_SIZE
#define NOISE_SECOND_SIZE (2 * NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE)
#define NOISE_THIRD_SIZE  (NOISE_KEY_SIZE + 2 * NOISE_TAG_SIZE)

/* An X25519 pair. */
struct noise_pair {
    uint8_t secret[NOISE_KEY_SIZE];
    uint8_t key[NOISE_KEY_SIZE]; /* public */
};

/* One end of a handshake. Secret: noise_forget() when it is over. */
struct noise {
    uint8_t chain[NOISE_HASH_SIZE]; /* ck */
    uint8_t hash[NOISE_HASH_SIZE];  /* h: of all that was said */
    uint8_t cipher[NOISE_KEY_SIZE]; /* k */
    uint64_t count;                 /* n */
    struct noise_pair ephemeral;    /* of this end, for this handshake alone */
    uint8_t their_ephemeral[NOISE_KEY_SIZE];
    uint8_t their_static[NOISE_KEY_SIZE]; /* known after message 2 or 3 */
};

/* Keys of the two directions. */
struct noise_keys {
    uint8_t send[NOISE_KEY_SIZE];
    uint8_t receive[NOISE_KEY_SIZE];
};

/* The public key of a secret. */
void noise_pair_derive(struct noise_pair *pair,
                       const uint8_t secret[NOISE_KEY_SIZE]);

/*
 * Begins at either end.
 *
 *   prologue   in  [size]  what both must agree on
 *   ephemeral  in          32 bytes of randomness that are used here alone
 */
void noise_begin(struct noise *noise, const uint8_t *prologue, size_t size,
                 const uint8_t ephemeral[NOISE_KEY_SIZE]);

/*
 * Writes a message: size + NOISE_FIRST_SIZE, _SECOND_SIZE, _THIRD_SIZE bytes.
 * Returns 0, or QRES_E_DATA: the other end's key is of small order. The state
 * is as it was then, and `out` without meaning.
 */
void noise_write_first(struct noise *noise, const uint8_t *payload, size_t size,
                       uint8_t *out);
QRES_MUST_CHECK int noise_write_second(struct noise *noise,
                                       const struct noise_pair *own,
                                       const uint8_t *payload, size_t size,
                                       uint8_t *out);
QRES_MUST_CHECK int noise_write_third(struct noise *noise,
                                      const struct noise_pair *own,
                                      const uint8_t *payload, size_t size,
                                      uint8_t *out);

/*
 * Reads a message of `size` bytes and writes its payload to `out`, which has
 * room for as many bytes as the message has more than its own. Returns 0, or
 * QRES_E_CHECKSUM: it is not of this handshake; QRES_E_DATA: too short, or a
 * key of small order. The state is as it was then. Every byte of a
 * first message reads.
 */
QRES_MUST_CHECK int noise_read_first(struct noise *noise, const uint8_t *in,
                                     size_t size, uint8_t *out);
QRES_MUST_CHECK int noise_read_second(struct noise *noise, const uint8_t *in,
                                      size_t size, uint8_t *out);
QRES_MUST_CHECK int noise_read_third(struct noise *noise, const uint8_t *in,
                                     size_t size, uint8_t *out);

/* After message 3: the keys of the caller (1) or of the callee (0). */
void noise_split(const struct noise *noise, int is_caller,
                 struct noise_keys *keys);

void noise_forget(struct noise *noise);

/* ---- datagrams ---------------------------------------------------------- */

/*
 * Encrypts `size` bytes to size + NOISE_TAG_SIZE. One count is used once with
 * one key.
 */
void noise_seal(const uint8_t key[NOISE_KEY_SIZE], uint64_t count,
                const uint8_t *in, size_t size, uint8_t *out);

/* Returns 0, or QRES_E_CHECKSUM: not of this key, and `out` has no meaning. */
QRES_MUST_CHECK int noise_open(const uint8_t key[NOISE_KEY_SIZE],
                               uint64_t count, const uint8_t *in, size_t size,
                               uint8_t *out);

#endif
