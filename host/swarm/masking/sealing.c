/*
 * sealing.c: shares under a hash of a common point.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4, 6.
 */
#include "mask_message.h"
#include "swarm_masking_private.h"

#include <string.h>

/* The generator of RFC 9496. */
static const struct point base = {
    {0xe2, 0xf2, 0xae, 0x0a, 0x6a, 0xbc, 0x4e, 0x71, 0xa8, 0x84, 0xa9,
     0x61, 0xc5, 0x00, 0x51, 0x5f, 0x58, 0xe3, 0x0b, 0x6a, 0xa5, 0x82,
     0xdd, 0x8d, 0xb6, 0xa6, 0x59, 0x45, 0xe0, 0x8d, 0x2d, 0x76}};

enum { SEALED = 2 * MASK_NAME_SIZE, SEALED_SIZE = 2 * SCALAR_SIZE };

struct point mask_sealing_key(const struct scalar *secret) {
    struct point key;
    int result = point_multiply(&key, secret, &base);

    QRES_ASSERT(result == QRES_OK); /* nobody finds a hash that gives 0 */
    (void)result;
    return key;
}

void mask_sealing_derive(struct scalar *secret, struct point *key,
                         const uint8_t bytes[32]) {
    const struct qres_part part = {bytes, 32};
    uint8_t wide[WIDE_SIZE];

    mask_hash(MASK_HASH_SEALING, &part, 1, wide, sizeof wide);
    *secret = scalar_wide(wide);
    *key = mask_sealing_key(secret);
    ristretto_wipe(wide, sizeof wide);
}

void mask_share_name(const struct scalar *share, uint8_t name[MASK_NAME_SIZE]) {
    const struct qres_part part = {share->bytes, SCALAR_SIZE};

    mask_hash(MASK_HASH_SHARE, &part, 1, name, MASK_NAME_SIZE);
}

/* ---- rows ---------------------------------------------------------------- */

static void mix(uint8_t bytes[SEALED_SIZE], const struct mask_deal *deal,
                const struct point *common) {
    const uint8_t ends[2] = {deal->dealer, deal->holder};
    const struct qres_part parts[] = {{common->bytes, POINT_SIZE},
                                      {deal->round->id, MASK_HASH_SIZE},
                                      {ends, sizeof ends}};
    uint8_t key[SEALED_SIZE];

    mask_hash(MASK_HASH_SEAL, parts, 3, key, sizeof key);
    for (size_t i = 0; i < SEALED_SIZE; i++) {
        bytes[i] ^= key[i];
    }
    ristretto_wipe(key, sizeof key);
}

void mask_row_seal(uint8_t row[MASK_ROW_SIZE], const struct mask_deal *deal,
                   const struct point *common,
                   const struct mask_shares *shares) {
    mask_share_name(&shares->self, row);
    mask_share_name(&shares->mask, row + MASK_NAME_SIZE);
    memcpy(row + SEALED, shares->self.bytes, SCALAR_SIZE);
    memcpy(row + SEALED + SCALAR_SIZE, shares->mask.bytes, SCALAR_SIZE);
    mix(row + SEALED, deal, common);
}

static int open_share(struct scalar *share, const uint8_t *bytes,
                      const uint8_t *name) {
    uint8_t own[MASK_NAME_SIZE];

    if (scalar_decode(share, bytes) != QRES_OK) {
        return QRES_E_CHECKSUM;
    }
    mask_share_name(share, own);
    return memcmp(own, name, sizeof own) == 0 ? QRES_OK : QRES_E_CHECKSUM;
}

int mask_row_open(struct mask_shares *shares, const struct mask_deal *deal,
                  const struct point *common,
                  const uint8_t row[MASK_ROW_SIZE]) {
    uint8_t bytes[SEALED_SIZE];
    struct mask_shares own;
    int result;

    memcpy(bytes, row + SEALED, sizeof bytes);
    mix(bytes, deal, common);
    result = open_share(&own.self, bytes, row);
    if (result == QRES_OK) {
        result =
            open_share(&own.mask, bytes + SCALAR_SIZE, row + MASK_NAME_SIZE);
    }
    if (result == QRES_OK) {
        *shares = own;
    }
    ristretto_wipe(bytes, sizeof bytes);
    ristretto_wipe(&own, sizeof own);
    return result;
}

/* ---- equality ------------------------------------------------------------ */

/* The challenge, for the two points that a proof begins with. */
static struct scalar challenge(const struct mask_deal *deal,
                               const struct point *seal,
                               const struct point *common,
                               const struct point first[2]) {
    const struct point *key = &deal->round->parties[deal->holder].sealing;
    const struct qres_part parts[] = {
        {deal->round->id, MASK_HASH_SIZE}, {key->bytes, POINT_SIZE},
        {seal->bytes, POINT_SIZE},         {common->bytes, POINT_SIZE},
        {first[0].bytes, POINT_SIZE},      {first[1].bytes, POINT_SIZE}};
    uint8_t wide[WIDE_SIZE];

    mask_hash(MASK_HASH_EQUALITY, parts, 6, wide, sizeof wide);
    return scalar_wide(wide);
}

/* z * point - c * other */
static struct point combine(const struct scalar *z, const struct point *point,
                            const struct scalar *c, const struct point *other) {
    const struct scalar scalars[2] = {*z, scalar_negate(c)};
    const struct point points[2] = {*point, *other};

    return point_sum(scalars, points, 2);
}

int mask_equality_check(const uint8_t proof[MASK_EQUALITY_SIZE],
                        const struct mask_deal *deal, const struct point *seal,
                        const struct point *common) {
    const struct point *key = &deal->round->parties[deal->holder].sealing;
    struct point first[2];
    struct scalar c;
    struct scalar z;

    if (scalar_decode(&c, proof) != QRES_OK ||
        scalar_decode(&z, proof + SCALAR_SIZE) != QRES_OK) {
        return QRES_E_CHECKSUM;
    }
    first[0] = combine(&z, &base, &c, key);
    first[1] = combine(&z, seal, &c, common);
    z = challenge(deal, seal, common, first);
    return memcmp(z.bytes, c.bytes, SCALAR_SIZE) == 0 ? QRES_OK
                                                      : QRES_E_CHECKSUM;
}
