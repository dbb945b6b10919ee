/*
 * node_keys.c: Ed25519 and X25519 of libsodium, and the file of their secret.
 *
 * Module: swarm/crypto. The file: "QRK1", 32 secret bytes, CRC-32C of both.
 */
#include "swarm_crypto.h"

#include <sodium.h>
#include <string.h>

#include "secret_file.h"

enum { SECRET_SIZE = 32, FILE_SIZE = 4 + SECRET_SIZE + 4 };

void node_keys_derive(struct node_keys *keys, const uint8_t *secret) {
    struct qres_blake3 work;
    struct qres_keys derived;

    qres_keys_derive(&derived, &sodium_crypto, secret, &work);
    memcpy(keys->sign_secret, derived.sign_secret, sizeof keys->sign_secret);
    memcpy(keys->link_secret, derived.link_secret, sizeof keys->link_secret);
    memcpy(keys->sign_public, derived.sign_public, sizeof keys->sign_public);
    memcpy(keys->link_public, derived.link_public, sizeof keys->link_public);
    qres_wipe(&derived, sizeof derived);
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
    return sodium_crypto.verify(key, message, size, signature);
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    const struct node_keys *keys = context;

    sodium_crypto.sign(keys->sign_secret, message, size, signature);
}

struct qres_signer node_keys_signer(struct node_keys *keys) {
    struct qres_signer port = {verify, sign, keys};

    return port;
}

void node_keys_random(void *out, size_t size) {
    randombytes_buf(out, size);
}
