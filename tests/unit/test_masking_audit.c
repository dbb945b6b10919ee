/*
 * test_masking_audit.c: updates without proofs, which some have to prove later.
 *
 * Tests: host room masking. Spec: spec/masking.md 8.
 */
#include "rows.h"

#include "made_masks.h"
#include "mask_audit.h"
#include "swarm_masking_private.h"

enum { BOUND = 1024, A_FOURTH = 64 /* of 256 updates */ };

static struct made_masks masks;

static struct qres_part note_part(const struct made_note *note) {
    const struct qres_part part = {note->bytes, note->size};

    return part;
}

static int draw(struct mask_audit *audit, unsigned share) {
    const struct qres_part manifest = {masks.manifest, masks.manifest_size};
    const struct qres_part result = note_part(&masks.hearer.said[MASK_RESULT]);

    return mask_audit_draw(audit, &masks.round, &masks.hearer.ports.signer,
                           &manifest, &result, share);
}

/* A round without proofs: the fourth update is three times too long. */
static void play(void) {
    const struct mask_rules rules = {1, BOUND * BOUND, 0, 17, 1, 0, 0, {0}, 0};
    struct mask_round lax;

    made_masks_open(&masks, MADE_COUNT, 1);
    made_found(&masks, MADE_COUNT, &rules);
    masks.prover = mask_norm_prover(&masks.generators);
    for (int i = 0; i < MADE_COUNT; i++) {
        masks.members[i].values[0] = i == 3 ? 3 * BOUND : 100 * i - 300;
    }
    made_round(&masks, 1);
    lax = masks.round;
    lax.rules.bound = MASK_BOUND_MAX;
    mask_member_init(&masks.members[3].member, &lax,
                     &masks.members[3].hearer.ports, 3,
                     masks.members[3].secret);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    made_uploads(&masks, MADE_ALL);
    made_close(&masks);
    made_answers(&masks, MADE_ALL);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, MADE_ALL));
}

static int prove(const struct mask_audit *audit, uint8_t position,
                 uint8_t *out) {
    const struct made_masker *own = &masks.members[position];
    struct mask_record record = {.fresh = {position, 77}}; /* as made_begin */

    memcpy(record.values, own->values, sizeof record.values);
    return mask_audit_prove(audit, &own->hearer.ports, position, own->secret,
                            &record, out);
}

static void who_is_honest_can_prove(void **state) {
    size_t size;
    uint8_t message[MASK_PROVE_MAX];
    struct mask_audit audit;

    (void)state;
    play();
    size = mask_prove_size(&masks.round.rules);
    assert_int_equal(draw(&audit, 256), QRES_OK);
    assert_int_equal(audit.drawn, MADE_ALL);
    for (uint8_t i = 0; i < 4; i++) {
        int is_long = i == 3;

        assert_int_equal(prove(&audit, i, message),
                         is_long ? QRES_E_RANGE : QRES_OK);
        if (!is_long) {
            assert_int_equal(
                mask_audit_hear(&audit, &masks.hearer.ports, message, size),
                QRES_OK);
        }
    }
    assert_int_equal(mask_audit_owing(&audit), 0xf8);
}

static void proofs_of_others_are_refused(void **state) {
    size_t size;
    uint8_t message[MASK_PROVE_MAX];
    struct mask_audit audit;
    struct mask_audit few;

    (void)state;
    play();
    size = mask_prove_size(&masks.round.rules);
    assert_int_equal(draw(&audit, 256), QRES_OK);
    assert_int_equal(prove(&audit, 2, message), QRES_OK);
    message[MASK_BODY] ^= 1; /* not what was signed */
    assert_int_equal(
        mask_audit_hear(&audit, &masks.hearer.ports, message, size),
        QRES_E_CHECKSUM);
    message[MASK_BODY] ^= 1;
    assert_int_equal(
        mask_audit_hear(&audit, &masks.hearer.ports, message, size - 1),
        QRES_E_DATA);
    few = audit;
    few.drawn = 1;
    assert_int_equal(mask_audit_hear(&few, &masks.hearer.ports, message, size),
                     QRES_E_STATE);
    message[1] = 3; /* the liar signs it */
    made_sign(&masks, message, size);
    assert_int_equal(
        mask_audit_hear(&audit, &masks.hearer.ports, message, size),
        QRES_E_RANGE);
    assert_int_equal(mask_audit_owing(&audit), MADE_ALL);
    /* Records are of one round, and nobody proves unasked. */
    masks.members[2].values[0]++;
    assert_int_equal(prove(&audit, 2, message), QRES_E_STATE);
    masks.members[2].values[0]--;
    assert_int_equal(prove(&few, 2, message), QRES_E_STATE);
}

/* Nobody knows R before all have committed; a quarter is drawn by it. */
static void draw_depends_on_the_sum(void **state) {
    struct made_note *result = &masks.hearer.said[MASK_RESULT];
    struct qres_part manifest;
    struct mask_audit audit;
    unsigned drawn = 0;

    (void)state;
    play();
    manifest.data = masks.manifest;
    manifest.size = masks.manifest_size;
    for (uint8_t i = 0; i < 250; i++) {
        result->bytes[MASK_RESULT_REASON + 1] = i;
        made_sign(&masks, result->bytes, result->size);
        assert_int_equal(draw(&audit, A_FOURTH), QRES_OK);
        assert_int_equal(audit.listed, MADE_ALL);
        for (unsigned j = 0; j < MADE_COUNT; j++) {
            drawn += audit.drawn >> j & 1u;
        }
    }
    assert_in_range(drawn, 430, 570); /* of 2,000; 3.6 standard deviations */
    assert_int_equal(draw(&audit, 0), QRES_OK);
    assert_int_equal(audit.drawn, 0);
    assert_int_equal(mask_audit_draw(&audit, &masks.round,
                                     &masks.hearer.ports.signer, &manifest,
                                     &manifest, 256),
                     QRES_E_DATA);
    result->bytes[MASK_BODY]++; /* the sum of another manifest */
    made_sign(&masks, result->bytes, result->size);
    assert_int_equal(draw(&audit, 256), QRES_E_DATA);
    result->bytes[0]++;
    assert_int_equal(draw(&audit, 256), QRES_E_DATA);
}

static void who_owes_is_not_heard(void **state) {
    const struct made_note *keys = &masks.members[5].hearer.said[MASK_KEYS];
    uint32_t barred = UINT32_C(1) << 5;

    (void)state;
    play();
    assert_false(
        mask_audit_allows(barred, &masks.round, keys->bytes, keys->size));
    assert_true(
        mask_audit_allows(~barred, &masks.round, keys->bytes, keys->size));
    assert_false(mask_audit_allows(barred, &masks.round, masks.manifest,
                                   masks.manifest_size));
    assert_false(mask_audit_allows(barred, &masks.round, masks.lists[0],
                                   masks.list_sizes[0]));
    assert_true(mask_audit_allows(UINT32_C(1) << MADE_COUNT, &masks.round,
                                  masks.lists[0], masks.list_sizes[0]));
    assert_true(mask_audit_allows(0, &masks.round, masks.manifest,
                                  masks.manifest_size));
    /* An aggregator that owes one, and lists another member alone. */
    assert_false(mask_audit_allows(
        UINT32_C(1) << masks.round.aggregator, &masks.round, masks.manifest,
        MASK_BODY + MASK_UPLOAD_SIZE(1, 0) + QRES_SIGNATURE_SIZE));
}

/* Where proofs come with updates there is nothing to ask for. */
static void rosters_with_proofs_have_no_audits(void **state) {
    struct mask_audit audit;

    (void)state;
    made_answered(&masks);
    made_close(&masks);
    assert_int_equal(mask_prove_size(&masks.round.rules), 0);
    assert_int_equal(draw(&audit, 256), QRES_E_DATA);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_honest_can_prove),
        cmocka_unit_test(proofs_of_others_are_refused),
        cmocka_unit_test(draw_depends_on_the_sum),
        cmocka_unit_test(who_owes_is_not_heard),
        cmocka_unit_test(rosters_with_proofs_have_no_audits)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
