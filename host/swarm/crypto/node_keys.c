/*
 * node_keys.c: Ed25519 and X25519 of libsodium, and the file of their secret.
 *
 * Host room: crypto. The file: "QRK1", 32 secret bytes, CRC-32C of both.
 */
#include "node_keys.h"

#include <sodium.h>
#include <string.h>

#include "secret_file.h"

enum { SECRET_SIZE = 32, FILE_SIZE = 4 + SECRET_SIZE + 4 };

/* A key of its own for each purpose. */
static void derive(const uint8_t *secret, const char *purpose, uint8_t *key) {
    struct qres_blake3 hash;

    qres_blake3_init_derive(&hash, purpose, strlen(purpose));
    qres_blake3_push(&hash, secret, SECRET_SIZE);
    qres_blake3_pull(&hash, 0, key, QRES_KEY_SIZE);
    sodium_memzero(&hash, sizeof hash);
}

void node_keys_derive(struct node_keys *keys, const uint8_t *secret) {
    uint8_t seed[QRES_KEY_SIZE];

    derive(secret, "qres/1/key/sign", seed);
    derive(secret, "qres/1/key/link", keys->link_secret);
    (void)crypto_sign_seed_keypair(keys->sign_public, keys->sign_secret, seed);
    (void)crypto_scalarmult_base(keys->link_public, keys->link_secret);
    sodium_memzero(seed, sizeof seed);
}

int node_keys_make(struct node_keys *keys, const char *path) {
    uint8_t bytes[FILE_SIZE] = "QRK1";
    int result;

    if (sodium_init() < 0) {
        return QRES_E_IO;
    }
    randombytes_buf(bytes + 4, SECRET_SIZE);
    qres_store32(bytes + FILE_SIZE - 4, qres_crc32c(0, bytes, FILE_SIZE - 4));
    result = secret_file_write(path, bytes, sizeof bytes);
    if (result == QRES_OK) {
        node_keys_derive(keys, bytes + 4);
    }
    sodium_memzero(bytes, sizeof bytes);
    return result;
}

static int check_file(const uint8_t *bytes, size_t size) {
    if (size != FILE_SIZE || memcmp(bytes, "QRK1", 4) != 0) {
        return QRES_E_DATA;
    }
    return qres_load32(bytes + FILE_SIZE - 4) ==
                   qres_crc32c(0, bytes, FILE_SIZE - 4)
               ? QRES_OK
               : QRES_E_CHECKSUM;
}

int node_keys_read(struct node_keys *keys, const char *path) {
    uint8_t bytes[FILE_SIZE];
    size_t size;
    int result;

    if (sodium_init() < 0) {
        return QRES_E_IO;
    }
    result = secret_file_read(path, bytes, sizeof bytes, &size);
    if (result == QRES_OK) {
        result = check_file(bytes, size);
    }
    if (result == QRES_OK) {
        node_keys_derive(keys, bytes + 4);
    }
    sodium_memzero(bytes, sizeof bytes);
    return result;
}

void node_keys_forget(struct node_keys *keys) {
    sodium_memzero(keys, sizeof *keys);
}

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    (void)context;
    return crypto_sign_verify_detached(signature, message, size, key) == 0;
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    const struct node_keys *keys = context;

    (void)crypto_sign_detached(signature, NULL, message, size,
                               keys->sign_secret);
}

struct qres_signer node_keys_signer(struct node_keys *keys) {
    struct qres_signer port = {verify, sign, keys};

    return port;
}

void node_keys_random(void *out, size_t size) {
    randombytes_buf(out, size);
}
