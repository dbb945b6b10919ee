/*
 * test_masking_noise.c: every sum with shared noise contains h honest members.
 *
 * Tests: host module masking. Spec: spec/masking.md 2, 4 and 7.
 */
#include "rows.h"

#include "made_masks.h"

/* A group of 16: positions 0 to 10 are honest, and the others collude. */
enum { COUNT = 16, ALL = 0xffff, HONEST = 11, HONEST_MIN = 6 };

static struct made_masks masks;

static struct mask_rules make_rules(void) {
    struct privacy_terms terms = {.epsilon = 1};
    struct mask_rules rules = {.number = 1,
                               .bound = UINT64_C(1) << 44,
                               .proof_size = MADE_PROOF,
                               .most = 17,
                               .dimension = 8,
                               .period_us = 4000000};

    privacy_terms_complete(&terms);
    assert_int_equal(noise_rules_make(&rules.noise, &terms), QRES_OK);
    return rules;
}

static void open_group(bool shares_noise) {
    const struct mask_rules rules = make_rules();

    made_masks_open(&masks, COUNT, 8);
    if (shares_noise) {
        made_found(&masks, COUNT, &rules);
        made_round(&masks, 1);
    }
}

/* ---- rosters ------------------------------------------------------------- */

static int write_and_read(const struct mask_rules *rules) {
    struct qres_signer authority = modelled_signer_port(&masks.swarm.authority);
    const struct mask_draft draft = {*rules, masks.swarm.policy.swarm,
                                     masks.round.parties, COUNT};
    const uint8_t random[32] = {9};
    int result =
        mask_roster_write(&draft, random, &authority, masks.roster_bytes);

    return result != QRES_OK
               ? result
               : mask_roster_read(&masks.roster, &masks.swarm.policy,
                                  &authority, masks.roster_bytes,
                                  mask_roster_size(rules, COUNT));
}

static void the_noise_parameters_are_signed(void **state) {
    const struct mask_rules rules = make_rules();
    size_t size = mask_roster_size(&rules, COUNT);
    struct qres_signer authority;

    (void)state;
    open_group(true);
    authority = modelled_signer_port(&masks.swarm.authority);
    assert_int_equal(qres_load16(masks.roster_bytes + 4), 4);
    assert_true(noise_rules_equal(&masks.round.rules.noise, &rules.noise));
    for (size_t bit = 0; bit < (size_t)8 * MASK_ROSTER_TAIL_MAX; bit++) {
        uint8_t *byte =
            masks.roster_bytes + size - QRES_SIGNATURE_SIZE - 1 - bit / 8;

        *byte ^= (uint8_t)(1u << bit % 8);
        assert_true(mask_roster_read(&masks.roster, &masks.swarm.policy,
                                     &authority, masks.roster_bytes,
                                     size) != QRES_OK);
        *byte ^= (uint8_t)(1u << bit % 8);
    }
}

static void a_roster_must_keep_its_own_claim(void **state) {
    struct mask_rules rules = make_rules();
    struct noise_group group = {HONEST_MIN, 0, 8};
    uint64_t norm;

    (void)state;
    open_group(false);
    group.norm = masks.swarm.policy.norm;
    norm = noise_share_norm(&rules.noise, &group);
    rules.bound = norm * norm;
    assert_int_equal(write_and_read(&rules), QRES_OK);
    rules.bound--; /* the proof would reject some updates */
    assert_int_equal(write_and_read(&rules), QRES_E_RANGE);
    rules = make_rules();
    rules.noise.variance--; /* too little for its epsilon */
    assert_int_equal(write_and_read(&rules), QRES_E_RANGE);
}

/* ---- the honest minimum -------------------------------------------------- */

static void the_minimum_holds_for_every_group(void **state) {
    struct mask_round round = {.rules = make_rules()};

    (void)state;
    for (unsigned g = 5; g <= MASK_GROUP_MAX; g++) {
        unsigned t = 2 * g / 3 + 1;
        unsigned c = 2 * t - g - 1;

        round.count = (uint8_t)g;
        round.threshold = (uint8_t)t;
        assert_int_equal(noise_colluders(g), c);
        assert_int_equal(noise_honest(g), t - c);
        for (unsigned partners = t; partners <= g; partners++) {
            unsigned least = mask_round_uploads_min(&round, partners);

            assert_in_range(least, t, partners);
            assert_true(least < partners || partners == t);
            /* Colluders need not be among the partners. */
            for (unsigned a = partners - c; a <= partners && a <= g - c; a++) {
                assert_true(a - a * (partners - least) / (t - c) >= t - c);
            }
        }
    }
}

/* Sends a manifest of the `listed` uploads; true if the member answers it. */
static bool answers(unsigned position, uint32_t listed) {
    size_t size = MASK_BODY;

    mask_message_begin(masks.manifest, &masks.round, MASK_MANIFEST,
                       masks.round.aggregator);
    for (unsigned i = 0; i < COUNT; i++) {
        const struct made_note *upload =
            &masks.members[i].hearer.said[MASK_UPLOAD];

        if ((listed >> i & 1u) != 0) {
            memcpy(masks.manifest + size, upload->bytes, upload->size);
            size += upload->size;
        }
    }
    size += QRES_SIGNATURE_SIZE;
    made_sign(&masks, masks.manifest, size);
    assert_int_equal(made_tell(&masks, position, masks.manifest, size),
                     QRES_OK);
    return masks.members[position].hearer.said[MASK_UNMASK].size != 0;
}

/*
 * The aggregator sends each honest member another manifest, which omits up to
 * `omitted` of the first `targets` members. Returns how many honest members
 * remain in the sum: those for which too few others revealed a share of e.
 */
static unsigned count_remaining(bool shares_noise, unsigned omitted,
                                unsigned targets) {
    uint32_t absent[HONEST] = {0};
    unsigned sizes[HONEST] = {0};
    unsigned revealed[HONEST] = {0};
    unsigned remaining = 0;

    for (unsigned target = 0; target < targets; target++) {
        for (unsigned vote = 0; vote < HONEST_MIN; vote++) {
            unsigned best = HONEST;

            for (unsigned i = 0; i < HONEST; i++) {
                if (i != target && sizes[i] < omitted &&
                    (absent[i] >> target & 1u) == 0 &&
                    (best == HONEST || sizes[i] < sizes[best])) {
                    best = i;
                }
            }
            if (best != HONEST) {
                absent[best] |= UINT32_C(1) << target;
                sizes[best]++;
            }
        }
    }
    open_group(shares_noise);
    made_keys(&masks, ALL);
    made_close(&masks);
    made_uploads(&masks, ALL);
    for (unsigned i = 0; i < HONEST; i++) {
        uint32_t exposed = answers(i, ALL & ~absent[i]) ? absent[i] : 0;

        for (unsigned k = 0; k < HONEST; k++) {
            revealed[k] += exposed >> k & 1u;
        }
    }
    for (unsigned k = 0; k < HONEST; k++) {
        remaining += revealed[k] < HONEST_MIN;
    }
    return remaining;
}

static void different_manifests_cannot_shrink_the_sum(void **state) {
    (void)state;
    assert_int_equal(count_remaining(false, 5, 9), 2); /* threshold only */
    assert_int_equal(count_remaining(true, 5, 9), HONEST);
    assert_int_equal(count_remaining(true, 3, 5), HONEST_MIN);
}

static void too_few_uploads_abort_the_round(void **state) {
    (void)state;
    open_group(true);
    made_keys(&masks, ALL);
    made_close(&masks);
    made_uploads(&masks, ALL >> 4);
    made_close(&masks);
    made_void(&masks.hearer, MASK_FEW_UPLOADS);
    assert_false(answers(0, ALL >> 4)); /* if the aggregator goes on */
    made_void(&masks.members[0].hearer, MASK_NO_AGGREGATOR);
    made_blamed(&masks.members[0].hearer, MASK_FAULT_LIST,
                UINT32_C(1) << masks.round.aggregator);
}

static void three_may_drop_out_before_their_upload(void **state) {
    (void)state;
    open_group(true);
    made_keys(&masks, ALL);
    made_close(&masks);
    made_uploads(&masks, ALL >> 3);
    made_close(&masks);
    made_answers(&masks, ALL >> 5);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, ALL >> 3));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, the_noise_parameters_are_signed);
    ROWS_TEST(&rows, a_roster_must_keep_its_own_claim);
    ROWS_TEST(&rows, the_minimum_holds_for_every_group);
    ROWS_TEST(&rows, different_manifests_cannot_shrink_the_sum);
    ROWS_TEST(&rows, too_few_uploads_abort_the_round);
    ROWS_TEST(&rows, three_may_drop_out_before_their_upload);
    return rows_run("masking_noise", &rows);
}
