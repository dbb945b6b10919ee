/*
 * noise.c: messages of the pattern XX, and the keys that come of them.
 *
 * Host room: link. Spec: spec/link.md 2. Names of the framework's text stand in
 * comments: MixHash, MixKey, EncryptAndHash, Split.
 */
#include "noise.h"

#include <sodium.h>
#include <string.h>

enum { BLOCK_SIZE = 128 }; /* of BLAKE2b */

static const char protocol[] = "Noise_XX_25519_ChaChaPoly_BLAKE2b";

_Static_assert(sizeof protocol - 1 <= NOISE_HASH_SIZE, "h begins with it");

/* A hash of up to two parts. */
static void hash_parts(const uint8_t *first, size_t first_size,
                       const uint8_t *second, size_t second_size,
                       uint8_t out[NOISE_HASH_SIZE]) {
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, NOISE_HASH_SIZE);
    (void)crypto_generichash_update(&state, first, first_size);
    (void)crypto_generichash_update(&state, second, second_size);
    (void)crypto_generichash_final(&state, out, NOISE_HASH_SIZE);
    sodium_memzero(&state, sizeof state);
}

/*
 * HMAC (RFC 2104), which the framework asks for although BLAKE2b has keys of
 * its own. The key is never longer than a block.
 */
static void authenticate(const uint8_t *key, size_t key_size, const uint8_t *in,
                         size_t size, uint8_t out[NOISE_HASH_SIZE]) {
    uint8_t block[BLOCK_SIZE] = {0};
    uint8_t inner[NOISE_HASH_SIZE];

    memcpy(block, key, key_size);
    for (size_t i = 0; i < sizeof block; i++) {
        block[i] ^= 0x36;
    }
    hash_parts(block, sizeof block, in, size, inner);
    for (size_t i = 0; i < sizeof block; i++) {
        block[i] ^= 0x36 ^ 0x5c;
    }
    hash_parts(block, sizeof block, inner, sizeof inner, out);
    sodium_memzero(block, sizeof block);
    sodium_memzero(inner, sizeof inner);
}

/* HKDF with two outputs. */
static void derive_two(const uint8_t chain[NOISE_HASH_SIZE], const uint8_t *in,
                       size_t size, uint8_t first[NOISE_HASH_SIZE],
                       uint8_t second[NOISE_HASH_SIZE]) {
    uint8_t key[NOISE_HASH_SIZE];
    uint8_t text[NOISE_HASH_SIZE + 1] = {1};

    authenticate(chain, NOISE_HASH_SIZE, in, size, key);
    authenticate(key, sizeof key, text, 1, first);
    memcpy(text, first, NOISE_HASH_SIZE);
    text[NOISE_HASH_SIZE] = 2;
    authenticate(key, sizeof key, text, sizeof text, second);
    sodium_memzero(key, sizeof key);
    sodium_memzero(text, sizeof text);
}

/* MixHash */
static void mix_hash(struct noise *noise, const uint8_t *in, size_t size) {
    hash_parts(noise->hash, NOISE_HASH_SIZE, in, size, noise->hash);
}

/* MixKey of DH(pair, key). -1: the key is of small order, and so the result
   known to all. */
static int mix_shared(struct noise *noise, const struct noise_pair *pair,
                      const uint8_t *key) {
    uint8_t shared[NOISE_KEY_SIZE];
    uint8_t cipher[NOISE_HASH_SIZE];
    int result = crypto_scalarmult(shared, pair->secret, key);

    if (result == 0) {
        derive_two(noise->chain, shared, sizeof shared, noise->chain, cipher);
        memcpy(noise->cipher, cipher, NOISE_KEY_SIZE);
        noise->count = 0;
    }
    sodium_memzero(shared, sizeof shared);
    sodium_memzero(cipher, sizeof cipher);
    return result;
}

static void nonce_of(uint64_t count, uint8_t nonce[12]) {
    memset(nonce, 0, 4);
    qres_store64(nonce + 4, count);
}

/* EncryptAndHash */
static void write_sealed(struct noise *noise, const uint8_t *in, size_t size,
                         uint8_t *out) {
    uint8_t nonce[12];

    nonce_of(noise->count++, nonce);
    (void)crypto_aead_chacha20poly1305_ietf_encrypt(
        out, NULL, in, size, noise->hash, NOISE_HASH_SIZE, NULL, nonce,
        noise->cipher);
    mix_hash(noise, out, size + NOISE_TAG_SIZE);
}

/* DecryptAndHash: 0, or -1 if it was not sealed with this key and history. */
static int read_sealed(struct noise *noise, const uint8_t *in, size_t size,
                       uint8_t *out) {
    uint8_t nonce[12];

    nonce_of(noise->count++, nonce);
    if (crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL, in, size,
                                                  noise->hash, NOISE_HASH_SIZE,
                                                  nonce, noise->cipher) != 0) {
        return -1;
    }
    mix_hash(noise, in, size);
    return 0;
}

/* ---- begin and end ------------------------------------------------------ */

void noise_pair_derive(struct noise_pair *pair,
                       const uint8_t secret[NOISE_KEY_SIZE]) {
    memcpy(pair->secret, secret, NOISE_KEY_SIZE);
    (void)crypto_scalarmult_base(pair->key, pair->secret);
}

void noise_begin(struct noise *noise, const uint8_t *prologue, size_t size,
                 const uint8_t ephemeral[NOISE_KEY_SIZE]) {
    memset(noise, 0, sizeof *noise);
    memcpy(noise->hash, protocol, sizeof protocol - 1);
    memcpy(noise->chain, noise->hash, NOISE_HASH_SIZE);
    mix_hash(noise, prologue, size);
    noise_pair_derive(&noise->ephemeral, ephemeral);
}

void noise_split(const struct noise *noise, int is_caller,
                 struct noise_keys *keys) {
    uint8_t first[NOISE_HASH_SIZE];
    uint8_t second[NOISE_HASH_SIZE];

    derive_two(noise->chain, NULL, 0, first, second);
    memcpy(is_caller ? keys->send : keys->receive, first, NOISE_KEY_SIZE);
    memcpy(is_caller ? keys->receive : keys->send, second, NOISE_KEY_SIZE);
    sodium_memzero(first, sizeof first);
    sodium_memzero(second, sizeof second);
}

void noise_forget(struct noise *noise) {
    sodium_memzero(noise, sizeof *noise);
}

/*
 * Steps work on a copy, which becomes the state if all of the message was good.
 */
static int finish(struct noise *noise, struct noise *next, int result) {
    if (result == QRES_OK) {
        *noise = *next;
    }
    noise_forget(next);
    return result;
}

/* ---- message 1: e ------------------------------------------------------- */

void noise_write_first(struct noise *noise, const uint8_t *payload, size_t size,
                       uint8_t *out) {
    memcpy(out, noise->ephemeral.key, NOISE_KEY_SIZE);
    mix_hash(noise, out, NOISE_KEY_SIZE);
    memcpy(out + NOISE_KEY_SIZE, payload, size);
    mix_hash(noise, payload, size); /* there is no key yet */
}

int noise_read_first(struct noise *noise, const uint8_t *in, size_t size,
                     uint8_t *out) {
    if (size < NOISE_FIRST_SIZE) {
        return QRES_E_DATA;
    }
    memcpy(noise->their_ephemeral, in, NOISE_KEY_SIZE);
    mix_hash(noise, in, NOISE_KEY_SIZE);
    mix_hash(noise, in + NOISE_KEY_SIZE, size - NOISE_KEY_SIZE);
    memcpy(out, in + NOISE_KEY_SIZE, size - NOISE_KEY_SIZE);
    return QRES_OK;
}

/* ---- message 2: e, ee, s, es -------------------------------------------- */

int noise_write_second(struct noise *noise, const struct noise_pair *own,
                       const uint8_t *payload, size_t size, uint8_t *out) {
    struct noise next = *noise;
    uint8_t *sealed = out + NOISE_KEY_SIZE;

    memcpy(out, next.ephemeral.key, NOISE_KEY_SIZE);
    mix_hash(&next, out, NOISE_KEY_SIZE);
    if (mix_shared(&next, &next.ephemeral, next.their_ephemeral) != 0) {
        return finish(noise, &next, QRES_E_DATA);
    }
    write_sealed(&next, own->key, NOISE_KEY_SIZE, sealed);
    if (mix_shared(&next, own, next.their_ephemeral) != 0) {
        return finish(noise, &next, QRES_E_DATA);
    }
    write_sealed(&next, payload, size,
                 sealed + NOISE_KEY_SIZE + NOISE_TAG_SIZE);
    return finish(noise, &next, QRES_OK);
}

/* What ends messages 2 and 3: s, DH(ephemeral, s), payload. */
static int read_static(struct noise *next, const uint8_t *in, size_t size,
                       uint8_t *out) {
    const size_t head = NOISE_KEY_SIZE + NOISE_TAG_SIZE;

    if (read_sealed(next, in, head, next->their_static) != 0) {
        return QRES_E_CHECKSUM;
    }
    if (mix_shared(next, &next->ephemeral, next->their_static) != 0) {
        return QRES_E_DATA;
    }
    return read_sealed(next, in + head, size - head, out) == 0
               ? QRES_OK
               : QRES_E_CHECKSUM;
}

int noise_read_second(struct noise *noise, const uint8_t *in, size_t size,
                      uint8_t *out) {
    struct noise next = *noise;

    if (size < NOISE_SECOND_SIZE) {
        return finish(noise, &next, QRES_E_DATA);
    }
    memcpy(next.their_ephemeral, in, NOISE_KEY_SIZE);
    mix_hash(&next, in, NOISE_KEY_SIZE);
    if (mix_shared(&next, &next.ephemeral, next.their_ephemeral) != 0) {
        return finish(noise, &next, QRES_E_DATA);
    }
    return finish(
        noise, &next,
        read_static(&next, in + NOISE_KEY_SIZE, size - NOISE_KEY_SIZE, out));
}

/* ---- message 3: s, se --------------------------------------------------- */

int noise_write_third(struct noise *noise, const struct noise_pair *own,
                      const uint8_t *payload, size_t size, uint8_t *out) {
    struct noise next = *noise;

    write_sealed(&next, own->key, NOISE_KEY_SIZE, out);
    if (mix_shared(&next, own, next.their_ephemeral) != 0) {
        return finish(noise, &next, QRES_E_DATA);
    }
    write_sealed(&next, payload, size, out + NOISE_KEY_SIZE + NOISE_TAG_SIZE);
    return finish(noise, &next, QRES_OK);
}

int noise_read_third(struct noise *noise, const uint8_t *in, size_t size,
                     uint8_t *out) {
    struct noise next = *noise;

    if (size < NOISE_THIRD_SIZE) {
        return finish(noise, &next, QRES_E_DATA);
    }
    return finish(noise, &next, read_static(&next, in, size, out));
}

/* ---- datagrams ---------------------------------------------------------- */

void noise_seal(const uint8_t key[NOISE_KEY_SIZE], uint64_t count,
                const uint8_t *in, size_t size, uint8_t *out) {
    uint8_t nonce[12];

    nonce_of(count, nonce);
    (void)crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, in, size, NULL,
                                                    0, NULL, nonce, key);
}

int noise_open(const uint8_t key[NOISE_KEY_SIZE], uint64_t count,
               const uint8_t *in, size_t size, uint8_t *out) {
    uint8_t nonce[12];

    if (size < NOISE_TAG_SIZE) {
        return QRES_E_CHECKSUM;
    }
    nonce_of(count, nonce);
    return crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL, in, size,
                                                     NULL, 0, nonce, key) == 0
               ? QRES_OK
               : QRES_E_CHECKSUM;
}
