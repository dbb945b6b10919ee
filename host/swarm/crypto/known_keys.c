/*
 * known_keys.c: R = s B - h A, with multiples of A that are kept.
 *
 * Module: swarm/crypto. Spec: RFC 8032, 5.1.7.
 */
#include "swarm_crypto.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "curve.h"

enum {
    KNOWN = 64, /* keys: those that a state has authors */
    HALF = 32   /* of a signature: R, then s */
};

struct known_keys {
    struct node_keys *own;
    struct curve_table base;
    uint8_t keys[KNOWN][QRES_KEY_SIZE];
    uint8_t good[KNOWN]; /* signatures of each; 2: it has a table */
    struct curve_table tables[KNOWN];
    uint32_t next; /* the place of the next one: the oldest gives way */
};

#if CURVE_IS_THERE

/* KNOWN if it is not there. */
static unsigned find(const struct known_keys *known, const uint8_t *key) {
    unsigned i = 0;

    while (i < KNOWN && (known->good[i] == 0 ||
                         memcmp(known->keys[i], key, QRES_KEY_SIZE) != 0)) {
        i++;
    }
    return i;
}

/* Once libsodium took a signature, its key is a point that may have more. */
static void learn(struct known_keys *known, const uint8_t *key) {
    unsigned at = find(known, key);

    if (at == KNOWN) {
        at = known->next++ % KNOWN;
        memcpy(known->keys[at], key, QRES_KEY_SIZE);
        known->good[at] = 1;
    } else if (known->good[at] == 1) {
        curve_table_make(&known->tables[at], key, 1);
        known->good[at] = 2;
    }
}

/*
 * 1: it is good. 0: libsodium is to say. It refuses what is good by the formula
 * alone if s is not reduced, which only one of 2^252 and more can be, or if 8 R
 * is nothing.
 */
static int is_confirmed(struct known_keys *known, const uint8_t *key,
                        const uint8_t *message, size_t size,
                        const uint8_t *signature) {
    unsigned at = find(known, key);
    crypto_hash_sha512_state hash;
    uint8_t wide[crypto_hash_sha512_BYTES];
    uint8_t factor[crypto_core_ed25519_SCALARBYTES];
    uint8_t sum[HALF];

    if (at == KNOWN || known->good[at] != 2 ||
        signature[QRES_SIGNATURE_SIZE - 1] >= 16) {
        return 0;
    }
    (void)crypto_hash_sha512_init(&hash);
    (void)crypto_hash_sha512_update(&hash, signature, HALF);
    (void)crypto_hash_sha512_update(&hash, key, QRES_KEY_SIZE);
    (void)crypto_hash_sha512_update(&hash, message, size);
    (void)crypto_hash_sha512_final(&hash, wide);
    crypto_core_ed25519_scalar_reduce(factor, wide);
    return curve_sum(&known->base, signature + HALF, &known->tables[at], factor,
                     sum) &&
           memcmp(sum, signature, HALF) == 0;
}

#else

static void learn(struct known_keys *known, const uint8_t *key) {
    (void)known;
    (void)key;
}

static int is_confirmed(struct known_keys *known, const uint8_t *key,
                        const uint8_t *message, size_t size,
                        const uint8_t *signature) {
    (void)known;
    (void)key;
    (void)message;
    (void)size;
    (void)signature;
    return 0;
}

#endif

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct known_keys *known = context;

    if (is_confirmed(known, key, message, size, signature)) {
        return 1;
    }
    if (crypto_sign_verify_detached(signature, message, size, key) != 0) {
        return 0;
    }
    learn(known, key);
    return 1;
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct qres_signer own =
        node_keys_signer(((struct known_keys *)context)->own);

    own.sign(own.context, message, size, signature);
}

struct known_keys *known_keys_open(struct node_keys *keys) {
    struct known_keys *known = calloc(1, sizeof *known);

    if (known != NULL) {
        known->own = keys;
#if CURVE_IS_THERE
        /* The base point: y = 4/5, and x is even. */
        uint8_t base[HALF];

        memset(base, 0x66, sizeof base);
        base[0] = 0x58;
        curve_table_make(&known->base, base, 0);
#endif
    }
    return known;
}

void known_keys_close(struct known_keys *known) {
    free(known);
}

struct qres_signer known_keys_signer(struct known_keys *known) {
    return (struct qres_signer){verify, sign, known};
}
