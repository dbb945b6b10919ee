/*
 * test_crypto_known.c: keys that are known get the verdicts of libsodium.
 *
 * Tests: host room crypto.
 */
#include "rows.h"

#ifdef QRES_HAVE_SODIUM

#include <sodium.h>
#include <string.h>

#include "curve.h"
#include "swarm_crypto.h"

enum { WRITERS = 70, WORDS = 12, CUT = 200 };

/* A point of order 8. */
static const uint8_t torsion[32] = {
    0x26, 0xe8, 0x95, 0x8f, 0xc2, 0xb2, 0x27, 0xb0, 0x45, 0xc3, 0xf4,
    0x89, 0xf2, 0xef, 0x98, 0xf0, 0xd5, 0xdf, 0xac, 0x05, 0xd3, 0xc6,
    0x33, 0x39, 0xb1, 0x38, 0x02, 0x88, 0x6d, 0x53, 0xfc, 0x05};

static struct known_keys *known;
static struct node_keys own;
static struct qres_signer port;
static unsigned sodium_calls;

/* Replaces the shared library's wrapper, to count the calls of known_keys.c. */
int crypto_sign_verify_detached(const unsigned char *sig,
                                const unsigned char *m, unsigned long long mlen,
                                const unsigned char *pk) {
    sodium_calls++;
    return crypto_sign_ed25519_verify_detached(sig, m, mlen, pk);
}

static struct node_keys make_writer(unsigned number) {
    uint8_t secret[QRES_KEY_SIZE] = {(uint8_t)number, (uint8_t)(number >> 8)};
    struct node_keys keys;

    node_keys_derive(&keys, secret);
    return keys;
}

static void agree(const uint8_t *key, const uint8_t *message, size_t size,
                  const uint8_t *signature) {
    assert_int_equal(
        port.verify(port.context, key, message, size, signature),
        crypto_sign_verify_detached(signature, message, size, key) == 0);
}

/* All but the first two of a writer, whatever its key and its words are. */
static void good_ones_are_confirmed(void **state) {
    const unsigned writers = WRITERS / THINNED;
    unsigned before = sodium_calls;

    (void)state;
    for (unsigned i = 0; i < writers; i++) {
        struct node_keys keys = make_writer(i);

        for (unsigned word = 0; word < WORDS; word++) {
            uint8_t signature[QRES_SIGNATURE_SIZE];
            uint8_t message[WORDS] = {(uint8_t)word};

            crypto_sign_detached(signature, NULL, message, word,
                                 keys.sign_secret);
            assert_true(port.verify(port.context, keys.sign_public, message,
                                    word, signature));
        }
    }
    assert_int_equal(sodium_calls - before,
                     writers * (CURVE_IS_THERE ? 2 : WORDS));
}

/* A bit of key, signature or message is another one. */
static void bad_ones_are_refused(void **state) {
    struct node_keys keys = make_writer(1000);
    uint8_t all[QRES_KEY_SIZE + QRES_SIGNATURE_SIZE + 8] = {0};
    uint8_t *signature = all + QRES_KEY_SIZE;
    uint8_t *message = signature + QRES_SIGNATURE_SIZE;

    (void)state;
    memcpy(all, keys.sign_public, QRES_KEY_SIZE);
    crypto_sign_detached(signature, NULL, message, 8, keys.sign_secret);
    for (size_t bit = 0; bit < 8 * sizeof all; bit++) {
        assert_true(port.verify(port.context, all, message, 8, signature));
        all[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_false(port.verify(port.context, all, message, 8, signature));
        all[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

/* s of a signature with a given R and, added to the key, any point. */
static void sign_by_hand(const struct node_keys *keys, const uint8_t *key,
                         const uint8_t r[32], const uint8_t *message,
                         uint8_t signature[QRES_SIGNATURE_SIZE]) {
    uint8_t hash[64];
    uint8_t all[32 + 32 + 8];
    uint8_t factor[32];
    uint8_t secret[64];

    crypto_core_ed25519_scalar_reduce(factor, r);
    if (sodium_is_zero(r, 64)) {
        memset(signature, 0, 32);
        signature[0] = 1; /* nothing: y is 1 */
    } else {
        assert_int_equal(
            crypto_scalarmult_ed25519_base_noclamp(signature, factor), 0);
    }
    memcpy(all, signature, 32);
    memcpy(all + 32, key, 32);
    memcpy(all + 64, message, 8);
    crypto_hash_sha512(hash, all, sizeof all);
    crypto_core_ed25519_scalar_reduce(signature + 32, hash);
    crypto_hash_sha512(hash, keys->sign_secret, 32);
    hash[0] &= 248;
    hash[31] = (uint8_t)((hash[31] & 127) | 64);
    memset(hash + 32, 0, 32);
    crypto_core_ed25519_scalar_reduce(secret, hash);
    crypto_core_ed25519_scalar_mul(signature + 32, signature + 32, secret);
    crypto_core_ed25519_scalar_add(signature + 32, signature + 32, factor);
}

/*
 * Keys that are no multiple of the base point: an eighth of their signatures
 * is good. And an R that is nothing fits the formula, but is refused.
 */
static void odd_ones_get_the_same_verdict(void **state) {
    struct node_keys keys = make_writer(2000);
    uint8_t r[64] = {0};
    uint8_t key[QRES_KEY_SIZE];
    unsigned good = 0;

    (void)state;
    assert_int_equal(crypto_core_ed25519_add(key, keys.sign_public, torsion),
                     0);
    for (unsigned i = 0; i < CUT; i++) {
        uint8_t message[8] = {(uint8_t)i};
        uint8_t signature[QRES_SIGNATURE_SIZE];

        r[0] = (uint8_t)(i + 1);
        sign_by_hand(&keys, key, r, message, signature);
        agree(key, message, sizeof message, signature);
        good += crypto_sign_verify_detached(signature, message, sizeof message,
                                            key) == 0;
        sign_by_hand(&keys, keys.sign_public, r, message, signature);
        assert_true(port.verify(port.context, keys.sign_public, message,
                                sizeof message, signature));
        memset(r, 0, sizeof r);
        sign_by_hand(&keys, keys.sign_public, r, message, signature);
        assert_false(port.verify(port.context, keys.sign_public, message,
                                 sizeof message, signature));
    }
    assert_in_range(good, 10, 50);
}

int main(void) {
    static struct rows rows;
    int result;

    known = known_keys_open(&own);
    if (known == NULL || sodium_init() < 0) {
        return 1;
    }
    port = known_keys_signer(known);
    ROWS_TEST(&rows, good_ones_are_confirmed);
    ROWS_TEST(&rows, bad_ones_are_refused);
    ROWS_TEST(&rows, odd_ones_get_the_same_verdict);
    result = rows_run("known", &rows);
    known_keys_close(known);
    return result;
}

#else

int main(void) {
    return 77;
}

#endif
