/*
 * masked_secrets.c: does the time of a masked round tell a member's secrets?
 *
 * Tests: property of host room masking; runs under valgrind, with the
 * suppressions of masked_secrets.supp. What a member keeps to itself counts as
 * undefined memory, so each branch on it and each address made of it is
 * reported. Defined again is what it sends, and what some functions answer:
 * whether a point is the identity, or shares are those that were named.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <valgrind/memcheck.h>

#define REQUIRE(condition)     ((condition) ? (void)0 : abort())
#define assert_true(condition) REQUIRE(condition)
#define assert_int_equal(a, b) REQUIRE((a) == (b))

#define MADE_MASKS 5
#include "made_masks.h"
#include "swarm_masking_private.h"

enum { ALL = 31, STAYING = 31 & ~8 };

static struct made_masks masks;

/* ---- answers that all may know; the linker puts these in between --------- */

static int tell(int answer) {
    (void)VALGRIND_MAKE_MEM_DEFINED(&answer, sizeof answer);
    return answer;
}

#define BETWEEN(name)                                                          \
    int __real_##name(uint8_t *out, const uint8_t *a, const uint8_t *b);       \
    int __wrap_##name(uint8_t *out, const uint8_t *a, const uint8_t *b);       \
    int __wrap_##name(uint8_t *out, const uint8_t *a, const uint8_t *b) {      \
        return tell(__real_##name(out, a, b));                                 \
    }

BETWEEN(crypto_scalarmult)
BETWEEN(crypto_scalarmult_ristretto255)
BETWEEN(crypto_core_ristretto255_add)
BETWEEN(crypto_core_ristretto255_sub)

int __real_commitment_make(struct point *out,
                           const struct generators *generators,
                           const int32_t *values, size_t count,
                           const struct scalar *blinding);
int __wrap_commitment_make(struct point *out,
                           const struct generators *generators,
                           const int32_t *values, size_t count,
                           const struct scalar *blinding);
int __wrap_commitment_make(struct point *out,
                           const struct generators *generators,
                           const int32_t *values, size_t count,
                           const struct scalar *blinding) {
    return tell(
        __real_commitment_make(out, generators, values, count, blinding));
}

int __real_mask_row_open(struct mask_shares *shares,
                         const struct mask_deal *deal,
                         const struct point *common, const uint8_t *row);
int __wrap_mask_row_open(struct mask_shares *shares,
                         const struct mask_deal *deal,
                         const struct point *common, const uint8_t *row);
int __wrap_mask_row_open(struct mask_shares *shares,
                         const struct mask_deal *deal,
                         const struct point *common, const uint8_t *row) {
    return tell(__real_mask_row_open(shares, deal, common, row));
}

/* What leaves the machine is for all to see. */
static int show(void *context, const struct mask_effect *effect) {
    struct mask_pair *pair = &masks.members[0].member.secrets.pair;

    if (effect->kind == MASK_SEND) {
        (void)VALGRIND_MAKE_MEM_DEFINED(effect->bytes, effect->size);
        (void)VALGRIND_MAKE_MEM_DEFINED(pair->key, sizeof pair->key);
    }
    return made_effect(context, effect);
}

/* ---- a round ------------------------------------------------------------- */

static void hide_secret(struct made_masker *own) {
    own->hearer.ports.effect = show;
    (void)VALGRIND_MAKE_MEM_UNDEFINED(own->secret, sizeof own->secret);
    mask_member_init(&own->member, &masks.round, &own->hearer.ports,
                     own->member.position, own->secret);
}

int main(void) {
    struct mask_member *member = &masks.members[0].member;

    if (RUNNING_ON_VALGRIND == 0) {
        (void)fprintf(stderr, "masked_secrets: runs under valgrind only\n");
        return 2;
    }
    made_masks_open(&masks, 5, 2);
    hide_secret(&masks.members[0]);
    made_keys(&masks, ALL); /* that its update is short enough is no secret */
    (void)VALGRIND_MAKE_MEM_UNDEFINED(member->values, sizeof member->values);
    made_close(&masks);
    made_uploads(&masks, STAYING);
    made_close(&masks);
    made_answers(&masks, STAYING);
    made_close(&masks);
    assert_int_equal(made_conclude(&masks, 0), QRES_OK);
    assert_int_equal(masks.members[0].hearer.closed, 1);
    (void)printf("1..1\nok 1 - a member's secrets\n");
    return 0;
}
