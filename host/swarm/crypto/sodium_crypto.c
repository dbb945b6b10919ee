/*
 * sodium_crypto.c: the callbacks of qres/crypto.h, implemented by libsodium.
 *
 * Module: swarm/crypto. Spec: spec/link.md 12. Firmware compiles this file too,
 * so it must not use the heap or the operating system.
 */
#include "swarm_crypto.h"

#include <sodium.h>

static void on_blake2b(const uint8_t *first, size_t first_size,
                       const uint8_t *second, size_t second_size,
                       uint8_t out[64]) {
    crypto_generichash_blake2b_state state;

    (void)crypto_generichash_blake2b_init(&state, NULL, 0, 64);
    (void)crypto_generichash_blake2b_update(&state, first, first_size);
    (void)crypto_generichash_blake2b_update(&state, second, second_size);
    (void)crypto_generichash_blake2b_final(&state, out, 64);
    sodium_memzero(&state, sizeof state);
}

static void on_siphash(const uint8_t key[16], const uint8_t *in, size_t size,
                       uint8_t out[8]) {
    (void)crypto_shorthash_siphash24(out, in, size, key);
}

static int on_x25519(const uint8_t secret[32], const uint8_t point[32],
                     uint8_t out[32]) {
    return crypto_scalarmult_curve25519(out, secret, point);
}

static void on_encrypt(const struct qres_aead *aead, const uint8_t *in,
                       size_t size, uint8_t *out) {
    (void)crypto_aead_chacha20poly1305_ietf_encrypt(
        out, NULL, in, size, aead->associated, aead->associated_size, NULL,
        aead->nonce, aead->key);
}

static int on_decrypt(const struct qres_aead *aead, const uint8_t *in,
                      size_t size, uint8_t *out) {
    return crypto_aead_chacha20poly1305_ietf_decrypt_detached(
        out, NULL, in, size, in + size, aead->associated, aead->associated_size,
        aead->nonce, aead->key);
}

static void on_sign_keypair(const uint8_t seed[32], uint8_t secret[64],
                            uint8_t key[32]) {
    (void)crypto_sign_ed25519_seed_keypair(key, secret, seed);
}

static void on_sign(const uint8_t secret[64], const uint8_t *message,
                    size_t size, uint8_t signature[64]) {
    (void)crypto_sign_ed25519_detached(signature, NULL, message, size, secret);
}

static int on_verify(const uint8_t key[32], const uint8_t *message, size_t size,
                     const uint8_t signature[64]) {
    return crypto_sign_ed25519_verify_detached(signature, message, size, key) ==
           0;
}

const struct qres_crypto sodium_crypto = {.blake2b = on_blake2b,
                                          .siphash = on_siphash,
                                          .x25519 = on_x25519,
                                          .encrypt = on_encrypt,
                                          .decrypt = on_decrypt,
                                          .sign_keypair = on_sign_keypair,
                                          .sign = on_sign,
                                          .verify = on_verify};
