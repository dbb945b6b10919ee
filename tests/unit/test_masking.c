/*
 * test_masking.c: a round of masked sums, its messages and its roster.
 *
 * Tests: host room masking. Spec: spec/masking.md.
 */
#include "rows.h"

#include "made_masks.h"
#include "swarm_masking_private.h"

static struct made_masks masks;

static void everybody_gets_the_sum(void **state) {
    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    made_uploads(&masks, MADE_ALL);
    made_close(&masks);
    made_answers(&masks, MADE_ALL);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, MADE_ALL));
    for (unsigned i = 0; i < MADE_COUNT; i++) {
        assert_int_equal(made_conclude(&masks, i), QRES_OK);
        assert_true(made_is_sum(&masks, &masks.members[i].hearer, MADE_ALL));
    }
}

/* ---- members ------------------------------------------------------------- */

/* After a restart nothing is left but the mark. */
static void no_secret_is_used_twice(void **state) {
    struct made_masker *member = &masks.members[2];
    struct made_note first;

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    assert_int_equal(made_begin(&masks, 2), QRES_OK);
    assert_int_equal(member->hearer.stored, 1);
    first = member->hearer.said[MASK_KEYS];
    assert_int_equal(made_begin(&masks, 2), QRES_E_STATE);

    made_round(&masks, 1);
    assert_int_equal(made_begin(&masks, 2), QRES_E_STATE);
    assert_int_equal(member->hearer.said[MASK_KEYS].size, 0);
    made_round(&masks, 0);
    assert_int_equal(made_begin(&masks, 2), QRES_E_STATE);
    made_round(&masks, 2);
    assert_int_equal(made_begin(&masks, 2), QRES_OK);
    assert_memory_not_equal(first.bytes + MASK_BODY,
                            member->hearer.said[MASK_KEYS].bytes + MASK_BODY,
                            MASK_KEY_SIZE);
}

static void nothing_is_sent_before_it_is_stored(void **state) {
    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    masks.members[2].hearer.disk_is_full = 1;
    assert_int_equal(made_begin(&masks, 2), QRES_E_IO);
    assert_int_equal(masks.members[2].hearer.said[MASK_KEYS].size, 0);
}

static void update_that_is_too_long(void **state) {
    struct made_masker *member = &masks.members[0];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    memset(member->values, 0, sizeof member->values);
    member->values[3] = -(1 << 20);
    member->values[4] = 1;
    assert_int_equal(made_begin(&masks, 0), QRES_E_RANGE);
    assert_int_equal(member->hearer.stored, 0);
    member->values[4] = 0;
    assert_int_equal(made_begin(&masks, 0), QRES_OK);
    made_round(&masks, 2);
    member->values[3] = INT32_MIN;
    assert_int_equal(made_begin(&masks, 0), QRES_E_RANGE);
}

static void aggregator_vanishes(void **state) {
    const struct mask_event event = {.kind = MASK_CLOSE};
    const uint8_t zeros[sizeof masks.members[0].member.secrets] = {0};
    struct made_masker *member = &masks.members[0];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    assert_int_equal(mask_member_step(&member->member, &event), QRES_OK);
    made_void(&member->hearer, MASK_NO_AGGREGATOR);
    assert_memory_equal(&member->member.secrets, zeros, sizeof zeros);
    assert_int_equal(mask_member_step(&member->member, &event), QRES_E_STATE);
}

/* ---- messages ------------------------------------------------------------ */

/* Every length but the right one, and another round, group and sender. */
static void messages_have_one_form(void **state) {
    static uint8_t bytes[MASK_MESSAGE_MAX + 1];
    struct qres_signer signer = masks.hearer.ports.signer;
    const struct made_note *notes = masks.members[1].hearer.said;

    (void)state;
    made_answered(&masks);
    made_close(&masks);
    signer = masks.hearer.ports.signer;
    for (unsigned type = MASK_KEYS; type <= MASK_RESULT; type++) {
        const struct made_note *note =
            type == MASK_RESULT ? &masks.hearer.said[type] : &notes[type];

        if (type == MASK_PARTNERS || type == MASK_MANIFEST) {
            continue; /* below */
        }
        memcpy(bytes, note->bytes, note->size);
        for (size_t size = 0; size <= note->size + 1; size++) {
            assert_int_equal(
                mask_message_check(bytes, size, &masks.round, &signer, NULL),
                size == note->size ? (int)type : QRES_E_DATA);
        }
        for (size_t i = 0; i < note->size; i++) {
            bytes[i] ^= 0x10;
            assert_true(mask_message_check(bytes, note->size, &masks.round,
                                           &signer, NULL) < 0);
            bytes[i] ^= 0x10;
        }
    }
    memcpy(bytes, masks.manifest, masks.manifest_size);
    assert_int_equal(mask_message_check(bytes, masks.manifest_size,
                                        &masks.round, &signer, NULL),
                     MASK_MANIFEST);
    assert_int_equal(mask_message_check(bytes, masks.manifest_size + 1,
                                        &masks.round, &signer, NULL),
                     QRES_E_DATA);
    assert_int_equal(mask_message_check(bytes, masks.manifest_size - 1,
                                        &masks.round, &signer, NULL),
                     QRES_E_DATA);
}

/* A member that says what only the aggregator may. */
static void results_come_from_the_aggregator(void **state) {
    struct made_note *result = &masks.hearer.said[MASK_RESULT];

    (void)state;
    made_answered(&masks);
    made_close(&masks);
    result->bytes[1] = 3;
    made_sign(&masks, result->bytes, result->size);
    assert_int_equal(made_conclude(&masks, 0), QRES_E_DATA);
    assert_int_equal(masks.members[0].hearer.voided, 0);
}

/* A ninth dealer of eight, with a share. */
static void answers_name_dealers_of_the_group(void **state) {
    struct made_note *answer = &masks.members[3].hearer.said[MASK_UNMASK];

    (void)state;
    made_uploaded(&masks);
    made_close(&masks);
    assert_int_equal(made_tell(&masks, 3, masks.manifest, masks.manifest_size),
                     QRES_OK);
    answer->bytes[MASK_BODY + MASK_HASH_SIZE + 1] = 1;
    answer->size += SCALAR_SIZE;
    made_sign(&masks, answer->bytes, answer->size);
    assert_int_equal(made_hand_in(&masks, answer), QRES_E_DATA);
}

/* libsodium would take it for the same point. */
static void points_have_one_spelling(void **state) {
    struct made_note *upload = &masks.members[4].hearer.said[MASK_UPLOAD];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    assert_int_equal(made_tell(&masks, 4, masks.lists[4], masks.list_sizes[4]),
                     QRES_OK);
    upload->bytes[MASK_UPLOAD_POINT + POINT_SIZE - 1] |= 0x80;
    made_sign(&masks, upload->bytes, upload->size);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_DATA);
}

/* Without proofs, a sum still cannot be longer than all updates may be. */
static void sums_are_bounded(void **state) {
    static const int32_t lengths[] = {3 << 20, (3 << 20) + 1};
    struct mask_total total = {.count = 3, .blinding = scalar_unsigned(5)};

    (void)state;
    made_masks_open(&masks, MADE_COUNT, 1);
    for (size_t i = 0; i < 2; i++) {
        total.sums[0] = -lengths[i];
        assert_int_equal(commitment_make(&total.commitments, &masks.generators,
                                         total.sums, 1, &total.blinding),
                         QRES_OK);
        assert_int_equal(
            mask_total_check(&total, &masks.round, &masks.generators),
            i == 0 ? QRES_OK : QRES_E_DATA);
    }
}

/* What was signed for one round says nothing in another. */
static void messages_belong_to_one_round(void **state) {
    const uint8_t other_parent[MASK_HASH_SIZE] = {8};
    struct made_note note;
    struct mask_round other;

    (void)state;
    made_uploaded(&masks);
    note = masks.members[1].hearer.said[MASK_UPLOAD];
    assert_int_equal(mask_round_init(&other, &masks.roster, 0, 1, other_parent),
                     QRES_OK);
    assert_int_equal(mask_message_check(note.bytes, note.size, &other,
                                        &masks.hearer.ports.signer, NULL),
                     QRES_E_CHECKSUM);
    made_round(&masks, 2);
    assert_int_equal(made_hand_in(&masks, &note), QRES_E_STATE);
    qres_store32(note.bytes + 4, 2);
    assert_int_equal(made_hand_in(&masks, &note), QRES_E_CHECKSUM);
}

/* ---- rosters ------------------------------------------------------------- */

static void rosters_are_signed(void **state) {
    struct qres_signer signer;
    struct mask_roster roster;

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    signer = masks.hearer.ports.signer;
    for (size_t i = 0; i < MASK_ROSTER_SIZE(MADE_COUNT); i++) {
        masks.roster_bytes[i] ^= 0x20;
        assert_true(mask_roster_read(&roster, &masks.swarm.policy, &signer,
                                     masks.roster_bytes,
                                     MASK_ROSTER_SIZE(MADE_COUNT)) < 0);
        masks.roster_bytes[i] ^= 0x20;
    }
    for (size_t size = 0; size < MASK_ROSTER_SIZE(MADE_COUNT); size++) {
        assert_int_equal(mask_roster_read(&roster, &masks.swarm.policy, &signer,
                                          masks.roster_bytes, size),
                         QRES_E_DATA);
    }
}

/* Those that say when rounds are have another version, and the same names. */
static void rosters_say_when_rounds_are(void **state) {
    enum { SIZE = MASK_ROSTER_SIZE(MADE_COUNT) + MASK_ROSTER_TIME };
    static const struct {
        uint64_t period_us;
        int result;
    } rows[] = {{1, QRES_E_RANGE},
                {3999999, QRES_E_RANGE},
                {4000000, QRES_OK},
                {UINT64_C(86400000000), QRES_OK}};
    const uint8_t random[32] = {9};
    struct qres_signer authority;
    struct mask_roster roster;
    uint8_t bytes[SIZE];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    authority = modelled_signer_port(&masks.swarm.authority);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct mask_draft draft = {
            {1, 1, 0, 17, 8, rows[i].period_us, 0, {0}, 0},
            masks.swarm.policy.swarm,
            masks.round.parties,
            MADE_COUNT};

        assert_int_equal(mask_roster_write(&draft, random, &authority, bytes),
                         rows[i].result);
    }
    assert_int_equal(
        mask_roster_read(&roster, &masks.swarm.policy, &authority, bytes, SIZE),
        QRES_OK);
    assert_int_equal(roster.rules.period_us, UINT64_C(86400000000));
    assert_int_equal(mask_roster_read(&roster, &masks.swarm.policy, &authority,
                                      bytes, SIZE - MASK_ROSTER_TIME),
                     QRES_E_DATA);
    bytes[SIZE - QRES_SIGNATURE_SIZE - 1] ^= 1; /* another period */
    assert_int_equal(
        mask_roster_read(&roster, &masks.swarm.policy, &authority, bytes, SIZE),
        QRES_E_CHECKSUM);
}

/* Each member is in one group, and groups differ by one member at most. */
static void rosters_are_cut_into_groups(void **state) {
    static uint8_t bytes[MASK_ROSTER_SIZE(400)];
    static struct mask_party parties[400];
    static uint8_t places[400];
    const uint8_t parent[MASK_HASH_SIZE] = {0};
    struct qres_signer authority;

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    authority = modelled_signer_port(&masks.swarm.authority);
    for (unsigned i = 0; i < 400; i++) {
        parties[i] = masks.round.parties[0];
        parties[i].serial = i;
    }
    for (uint16_t count = 5; count <= 400; count = (uint16_t)(count * 2 - 3)) {
        const struct mask_draft draft = {{1, 1, 0, 17, 8, 0, 0, {0}, 0},
                                         masks.swarm.policy.swarm,
                                         parties,
                                         count};
        struct mask_roster roster;
        struct mask_round round;
        unsigned members = 0;

        assert_int_equal(mask_roster_write(&draft, parent, &authority, bytes),
                         QRES_OK);
        assert_int_equal(mask_roster_read(&roster, &masks.swarm.policy,
                                          &authority, bytes,
                                          MASK_ROSTER_SIZE(count)),
                         QRES_OK);
        memset(places, 0, sizeof places);
        for (uint16_t k = 0; k < mask_roster_groups(&roster); k++) {
            assert_int_equal(mask_round_init(&round, &roster, k, 0, parent),
                             QRES_OK);
            assert_in_range(round.count, count / mask_roster_groups(&roster),
                            17);
            members += round.count;
            for (uint8_t i = 0; i < round.count; i++) {
                uint8_t position;

                assert_int_equal(places[round.parties[i].serial]++, 0);
                assert_int_equal(mask_roster_find(&roster,
                                                  round.parties[i].serial,
                                                  &position),
                                 k);
                assert_int_equal(position, i);
            }
        }
        assert_int_equal(members, count);
        assert_int_equal(mask_round_init(&round, &roster,
                                         mask_roster_groups(&roster), 0,
                                         parent),
                         QRES_E_RANGE);
    }
}

/* How many updates are proved on demand stands where none has its proof. */
static void rosters_ask_for_proofs_later(void **state) {
    enum { LONGEST = MASK_ROSTER_SIZE(MADE_COUNT) + 10 };
    static const struct {
        uint64_t period_us;
        uint16_t proof_size;
        uint16_t share;
        int result;
    } rows[] = {{4000000, 0, 257, QRES_E_RANGE},
                {4000000, 704, 64, QRES_E_RANGE},
                {0, 0, 64, QRES_E_RANGE},
                {4000000, 0, 1, QRES_OK},
                {4000000, 0, 256, QRES_OK}};
    const uint8_t random[32] = {9};
    struct qres_signer authority;
    struct mask_roster roster;
    uint8_t bytes[LONGEST];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    authority = modelled_signer_port(&masks.swarm.authority);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct mask_draft draft = {{1,
                                          1,
                                          rows[i].proof_size,
                                          17,
                                          8,
                                          rows[i].period_us,
                                          rows[i].share,
                                          {0},
                                          0},
                                         masks.swarm.policy.swarm,
                                         masks.round.parties,
                                         MADE_COUNT};

        assert_int_equal(mask_roster_write(&draft, random, &authority, bytes),
                         rows[i].result);
        if (rows[i].result == QRES_OK) {
            assert_int_equal(mask_roster_read(&roster, &masks.swarm.policy,
                                              &authority, bytes, LONGEST),
                             QRES_OK);
            assert_int_equal(roster.rules.share, rows[i].share);
        }
    }
}

static void count_bytes(unsigned cells[256], const uint8_t *bytes,
                        size_t size) {
    for (size_t i = 0; i < size; i++) {
        cells[bytes[i]]++;
    }
}

/* Chi-square over 256 equal cells: 255 on average, give or take 23. */
static unsigned measure_bias(const unsigned cells[256], unsigned count) {
    uint64_t squares = 0;

    for (unsigned i = 0; i < 256; i++) {
        squares += (uint64_t)cells[i] * cells[i];
    }
    return (unsigned)(squares * 256 / count - count);
}

/* The same updates again and again: pads leave nothing to be seen of them. */
static void masked_lanes_look_drawn(void **state) {
    enum { FIVE = 31, ROUNDS = 20, LANES = 4 * MASK_MODEL_DIMENSION_MAX };
    unsigned plain[256] = {0};
    unsigned masked[256] = {0};

    (void)state;
    made_masks_open(&masks, 5, MASK_MODEL_DIMENSION_MAX);
    for (uint32_t number = 1; number <= ROUNDS; number++) {
        made_round(&masks, number);
        made_keys(&masks, FIVE);
        made_close(&masks);
        made_uploads(&masks, FIVE);
        for (unsigned i = 0; i < 5; i++) {
            count_bytes(plain, (const uint8_t *)masks.members[i].values, LANES);
            count_bytes(masked,
                        masks.members[i].hearer.said[MASK_UPLOAD].bytes +
                            MASK_UPLOAD_LANES,
                        LANES);
        }
    }
    assert_true(measure_bias(plain, 5 * ROUNDS * LANES) > 10000);
    assert_in_range(measure_bias(masked, 5 * ROUNDS * LANES), 150, 360);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, everybody_gets_the_sum);
    ROWS_TEST(&rows, no_secret_is_used_twice);
    ROWS_TEST(&rows, nothing_is_sent_before_it_is_stored);
    ROWS_TEST(&rows, update_that_is_too_long);
    ROWS_TEST(&rows, aggregator_vanishes);
    ROWS_TEST(&rows, messages_have_one_form);
    ROWS_TEST(&rows, results_come_from_the_aggregator);
    ROWS_TEST(&rows, answers_name_dealers_of_the_group);
    ROWS_TEST(&rows, points_have_one_spelling);
    ROWS_TEST(&rows, sums_are_bounded);
    ROWS_TEST(&rows, masked_lanes_look_drawn);
    ROWS_TEST(&rows, messages_belong_to_one_round);
    ROWS_TEST(&rows, rosters_are_signed);
    ROWS_TEST(&rows, rosters_say_when_rounds_are);
    ROWS_TEST(&rows, rosters_ask_for_proofs_later);
    ROWS_TEST(&rows, rosters_are_cut_into_groups);
    return rows_run("masking", &rows);
}
