/*
 * test_masking_liars.c: who lies in a masked round, and who is to blame for it.
 *
 * Tests: host room masking. Spec: spec/masking.md 5, 6.
 */
#include "rows.h"

#include "complaint_writer.h"
#include "made_masks.h"
#include "swarm_masking_private.h"

static struct made_masks masks;

/* ---- holders and dealers ------------------------------------------------- */

static void holder_gives_a_wrong_share(void **state) {
    struct made_note *answer = &masks.members[2].hearer.said[MASK_UNMASK];

    (void)state;
    made_uploaded(&masks);
    made_close(&masks);
    made_answers(&masks, MADE_ALL & ~4u);
    assert_int_equal(made_tell(&masks, 2, masks.manifest, masks.manifest_size),
                     QRES_OK);
    answer->bytes[MASK_UNMASK_SHARES + 5 * SCALAR_SIZE] ^= 1;
    made_sign(&masks, answer->bytes, answer->size);
    assert_int_equal(made_hand_in(&masks, answer), QRES_OK);
    made_blamed(&masks.hearer, MASK_FAULT_SHARE, 4);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, MADE_ALL));
}

/* Member 3 deals; its row for member 5 is changed by `change`. */
static void deal(void (*change)(struct mask_member *dealer, uint8_t *row)) {
    const struct mask_event begin = {.kind = MASK_BEGIN};
    struct made_note *keys = &masks.members[3].hearer.said[MASK_KEYS];

    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    assert_int_equal(mask_aggregator_step(&masks.aggregator, &begin), QRES_OK);
    for (unsigned i = 0; i < MADE_COUNT; i++) {
        assert_int_equal(made_begin(&masks, i), QRES_OK);
    }
    change(&masks.members[3].member,
           keys->bytes + MASK_KEYS_ROWS + 5 * MASK_ROW_SIZE);
    made_sign(&masks, keys->bytes, keys->size);
    for (unsigned i = 0; i < MADE_COUNT; i++) {
        assert_int_equal(
            made_hand_in(&masks, &masks.members[i].hearer.said[MASK_KEYS]),
            QRES_OK);
    }
    made_close(&masks);
    made_uploads(&masks, MADE_ALL);
}

static void spoil_sealed(struct mask_member *dealer, uint8_t *row) {
    (void)dealer;
    row[2 * MASK_NAME_SIZE + 40] ^= 1;
}

/* The COMPLAINT that release 0.3 sends; valid until the next call. */
static const struct made_note *write_complaint(uint8_t holder, size_t dealer) {
    const struct made_masker *own = &masks.members[holder];
    const struct mask_accuser accuser = {
        &masks.round, &own->hearer.ports.signer, &own->member.sealing,
        &own->member.secrets.nonce, holder};
    static struct made_note note;

    note.size =
        mask_complaint_write(note.bytes, &accuser,
                             masks.lists[holder] + MASK_BODY +
                                 dealer * MASK_EXCERPT_SIZE(MADE_COUNT));
    return &note;
}

static void dealer_seals_junk(void **state) {
    const struct made_note *complaint;

    (void)state;
    deal(spoil_sealed);
    made_blamed(&masks.members[5].hearer, MASK_FAULT_DEALT, 8);
    complaint = write_complaint(5, 3);
    assert_int_equal(complaint->size, MASK_COMPLAINT_SIZE(MADE_COUNT));
    assert_int_equal(made_hand_in(&masks, complaint), QRES_OK);
    made_blamed(&masks.hearer, MASK_FAULT_DEALT, 8);
    assert_int_equal(made_tell(&masks, 1, complaint->bytes, complaint->size),
                     QRES_OK);
    made_blamed(&masks.members[1].hearer, MASK_FAULT_DEALT, 8);
    made_close(&masks);
    made_answers(&masks, MADE_ALL);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, MADE_ALL));
}

static void copy_sealing_key(struct mask_member *dealer, uint8_t *row) {
    (void)row;
    memcpy(masks.members[dealer->position].hearer.said[MASK_KEYS].bytes +
               MASK_KEYS_SEAL,
           masks.members[0].hearer.said[MASK_KEYS].bytes + MASK_KEYS_SEAL,
           POINT_SIZE);
}

/* Complaints about member 3 would disclose all shares of member 0. */
static void dealer_copies_a_sealing_key(void **state) {
    const uint8_t *rows =
        masks.members[0].hearer.said[MASK_KEYS].bytes + MASK_KEYS_ROWS;

    (void)state;
    deal(copy_sealing_key);
    for (uint8_t i = 0; i < MADE_COUNT; i++) {
        const struct mask_deal victim = {&masks.round, 0, i};
        const uint8_t *disclosed = write_complaint(i, 3)->bytes + MASK_BODY +
                                   MASK_EXCERPT_SIZE(MADE_COUNT);
        struct mask_shares shares;
        struct point common;

        assert_int_equal(point_decode(&common, disclosed), QRES_OK);
        assert_int_equal(mask_row_open(&shares, &victim, &common,
                                       rows + (size_t)i * MASK_ROW_SIZE),
                         QRES_OK);
        assert_int_equal(masks.members[i].hearer.said[MASK_COMPLAINT].size, 0);
        made_blamed(&masks.members[i].hearer, MASK_FAULT_DEALT, 8);
    }
}

/* Named and sealed as it should be, but not on the polynomial. */
static void deal_another(struct mask_member *dealer, uint8_t *row) {
    const struct mask_deal row_deal = {&masks.round, 3, 5};
    struct mask_shares shares = {scalar_unsigned(5), scalar_unsigned(6)};
    struct point common;

    assert_int_equal(point_multiply(&common, &dealer->secrets.seal,
                                    &masks.round.parties[5].sealing),
                     QRES_OK);
    mask_row_seal(row, &row_deal, &common, &shares);
}

static void dealer_leaves_its_polynomial(void **state) {
    (void)state;
    deal(deal_another);
    made_blamed(&masks.members[5].hearer, MASK_FAULT_DEALT, 0);
    made_close(&masks);
    made_answers(&masks, MADE_ALL);
    made_close(&masks);
    made_void(&masks.hearer, MASK_BAD_SHARES);
    made_blamed(&masks.hearer, MASK_FAULT_DEALT, 8);
    assert_int_equal(made_conclude(&masks, 0), QRES_OK);
    made_void(&masks.members[0].hearer, MASK_BAD_SHARES);
}

static void holder_complains_falsely(void **state) {
    struct made_note note;

    (void)state;
    made_uploaded(&masks);
    note = *write_complaint(6, 2);
    assert_int_equal(made_hand_in(&masks, &note), QRES_OK);
    made_blamed(&masks.hearer, MASK_FAULT_COMPLAINT, 64);
    /* Another point does not open the row, but it cannot be proved either. */
    memcpy(note.bytes + MASK_BODY + MASK_EXCERPT_SIZE(MADE_COUNT),
           &masks.round.parties[0].sealing, POINT_SIZE);
    made_sign(&masks, note.bytes, note.size);
    memset(masks.hearer.blamed, 0, sizeof masks.hearer.blamed);
    assert_int_equal(made_hand_in(&masks, &note), QRES_OK);
    made_blamed(&masks.hearer, MASK_FAULT_COMPLAINT, 64);
}

/* ---- uploads ------------------------------------------------------------- */

static void upload_that_is_not_what_was_committed_to(void **state) {
    struct made_note *upload = &masks.members[4].hearer.said[MASK_UPLOAD];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    made_uploads(&masks, MADE_ALL & ~16u);
    assert_int_equal(made_tell(&masks, 4, masks.lists[4], masks.list_sizes[4]),
                     QRES_OK);
    upload->bytes[MASK_UPLOAD_LANES + 8]++;
    made_sign(&masks, upload->bytes, upload->size);
    assert_int_equal(made_hand_in(&masks, upload), QRES_OK);
    made_close(&masks);
    made_answers(&masks, MADE_ALL);
    made_close(&masks);
    made_void(&masks.hearer, MASK_WRONG_SUM);
    made_blamed(&masks.hearer, MASK_FAULT_KEYS, 0);
}

static void upload_without_a_good_proof(void **state) {
    struct made_note *upload = &masks.members[4].hearer.said[MASK_UPLOAD];

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    made_uploads(&masks, MADE_ALL & ~16u);
    assert_int_equal(made_tell(&masks, 4, masks.lists[4], masks.list_sizes[4]),
                     QRES_OK);
    upload->bytes[MASK_UPLOAD_LANES + 4 * MADE_DIMENSION] ^= 1;
    made_sign(&masks, upload->bytes, upload->size);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_RANGE);
    made_blamed(&masks.hearer, MASK_FAULT_PROOF, 16);
}

/* Real proofs: good for their sender, its commitment and this round alone. */
static void upload_with_the_proof_of_another(void **state) {
    enum { FIVE = 31, PROOF = MASK_UPLOAD_LANES + 4 * 2 };
    const struct mask_rules rules = {
        2,
        UINT64_C(1) << 40,
        (uint16_t)norm_proof_size(2, UINT64_C(1) << 40),
        17,
        2,
        0,
        0,
        {0},
        0};
    struct made_note *upload = &masks.members[4].hearer.said[MASK_UPLOAD];

    (void)state;
    made_masks_open(&masks, 5, 2);
    made_found(&masks, 5, &rules);
    masks.prover = mask_norm_prover(&masks.generators);
    made_round(&masks, 1);
    made_keys(&masks, FIVE);
    made_close(&masks);
    made_uploads(&masks, FIVE & ~16u);
    assert_int_equal(made_tell(&masks, 4, masks.lists[4], masks.list_sizes[4]),
                     QRES_OK);
    memcpy(upload->bytes + PROOF,
           masks.members[3].hearer.said[MASK_UPLOAD].bytes + PROOF,
           rules.proof_size);
    made_sign(&masks, upload->bytes, upload->size);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_RANGE);
    made_blamed(&masks.hearer, MASK_FAULT_PROOF, 16);
    made_close(&masks);
    made_answers(&masks, FIVE & ~16u);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, FIVE & ~16u));
}

static void second_upload(void **state) {
    struct made_note *upload = &masks.members[4].hearer.said[MASK_UPLOAD];

    (void)state;
    made_uploaded(&masks);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_STATE);
    made_blamed(&masks.hearer, MASK_FAULT_TWICE, 0);
    upload->bytes[MASK_UPLOAD_LANES]++;
    made_sign(&masks, upload->bytes, upload->size);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_STATE);
    made_blamed(&masks.hearer, MASK_FAULT_TWICE, 16);
}

/* Keys that give all zeros with every secret, and the secret of nobody. */
static void keys_of_small_order(void **state) {
    static const uint8_t keys[][MASK_KEY_SIZE] = {
        {0},
        {1},
        {0xe0, 0xeb, 0x7a, 0x7c, 0x3b, 0x41, 0xb8, 0xae, 0x16, 0x56, 0xe3,
         0xfa, 0xf1, 0x9f, 0xc4, 0x6a, 0xda, 0x09, 0x8d, 0xeb, 0x9c, 0x32,
         0xb1, 0xfd, 0x86, 0x62, 0x05, 0x16, 0x5f, 0x49, 0xb8, 0x00},
        {0x5f, 0x9c, 0x95, 0xbc, 0xa3, 0x50, 0x8c, 0x24, 0xb1, 0xd0, 0xb1,
         0x55, 0x9c, 0x83, 0xef, 0x5b, 0x04, 0x44, 0x5c, 0xc4, 0x58, 0x1c,
         0x8e, 0x86, 0xd8, 0x22, 0x4e, 0xdd, 0xd0, 0x9f, 0x11, 0x57}};
    const struct mask_event begin = {.kind = MASK_BEGIN};
    struct made_note *note = &masks.members[1].hearer.said[MASK_KEYS];

    (void)state;
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
        assert_int_equal(mask_aggregator_step(&masks.aggregator, &begin),
                         QRES_OK);
        assert_int_equal(made_begin(&masks, 1), QRES_OK);
        memcpy(note->bytes + MASK_BODY, keys[i], MASK_KEY_SIZE);
        made_sign(&masks, note->bytes, note->size);
        assert_int_equal(made_hand_in(&masks, note), QRES_E_DATA);
        made_blamed(&masks.hearer, MASK_FAULT_KEYS, 2);
    }
}

/* ---- aggregators --------------------------------------------------------- */

static void aggregator_lists_keys_of_small_order(void **state) {
    struct made_note *note = &masks.members[4].hearer.said[MASK_KEYS];
    uint8_t *excerpt =
        masks.lists[0] + MASK_BODY + 4 * MASK_EXCERPT_SIZE(MADE_COUNT);

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    memset(note->bytes + MASK_BODY, 0, MASK_KEY_SIZE);
    made_sign(&masks, note->bytes, note->size);
    mask_excerpt_write(excerpt, note->bytes, &masks.round, 0);
    made_sign(&masks, masks.lists[0], masks.list_sizes[0]);
    assert_int_equal(made_tell(&masks, 0, masks.lists[0], masks.list_sizes[0]),
                     QRES_OK);
    made_void(&masks.members[0].hearer, MASK_NO_AGGREGATOR);
    made_blamed(&masks.members[0].hearer, MASK_FAULT_LIST, 2);
}

/* Member 4 signs the key X of member 2. */
static struct made_note *copy_masking_key(void) {
    struct made_note *note = &masks.members[4].hearer.said[MASK_KEYS];

    memcpy(note->bytes + MASK_BODY,
           masks.members[2].hearer.said[MASK_KEYS].bytes + MASK_BODY,
           MASK_KEY_SIZE);
    made_sign(&masks, note->bytes, note->size);
    return note;
}

/* The masks that member 3 shares with members 2 and 4 would cancel. */
static void aggregator_lists_a_copied_key(void **state) {
    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    mask_excerpt_write(masks.lists[3] + MASK_BODY +
                           4 * MASK_EXCERPT_SIZE(MADE_COUNT),
                       copy_masking_key()->bytes, &masks.round, 3);
    made_sign(&masks, masks.lists[3], masks.list_sizes[3]);
    assert_int_equal(made_tell(&masks, 3, masks.lists[3], masks.list_sizes[3]),
                     QRES_OK);
    assert_int_equal(masks.members[3].hearer.said[MASK_UPLOAD].size, 0);
    made_void(&masks.members[3].hearer, MASK_NO_AGGREGATOR);
    made_blamed(&masks.members[3].hearer, MASK_FAULT_LIST, 0);
}

static void aggregator_refuses_a_copied_key(void **state) {
    const uint32_t others = MADE_ALL & ~16u;

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, others);
    assert_int_equal(made_begin(&masks, 4), QRES_OK);
    assert_int_equal(made_hand_in(&masks, copy_masking_key()), QRES_E_DATA);
    made_close(&masks);
    made_uploads(&masks, others);
    made_close(&masks);
    made_answers(&masks, others);
    made_close(&masks);
    assert_true(made_is_sum(&masks, &masks.hearer, others));
}

/* Leaves out an upload of a manifest, and signs what is left. */
static size_t omit(uint8_t *out, unsigned position) {
    size_t part = MASK_UPLOAD_SIZE(MADE_DIMENSION, MADE_PROOF);
    size_t at = MASK_BODY + position * part;

    memcpy(out, masks.manifest, at);
    memcpy(out + at, masks.manifest + at + part,
           masks.manifest_size - at - part);
    made_sign(&masks, out, masks.manifest_size - part);
    return masks.manifest_size - part;
}

static void second_manifest(void **state) {
    static uint8_t other[MASK_MESSAGE_MAX];
    struct made_masker *member = &masks.members[3];
    size_t size;

    (void)state;
    made_answered(&masks);
    member->hearer.said[MASK_UNMASK].size = 0;
    assert_int_equal(made_tell(&masks, 3, masks.manifest, masks.manifest_size),
                     QRES_E_STATE);
    made_blamed(&member->hearer, MASK_FAULT_TWICE, 0);
    size = omit(other, 0);
    assert_int_equal(made_tell(&masks, 3, other, size), QRES_E_STATE);
    made_blamed(&member->hearer, MASK_FAULT_TWICE, 2);
    assert_int_equal(member->hearer.said[MASK_UNMASK].size, 0);
}

/* Who answered another manifest learns that from the result, void or not. */
static void manifest_for_one_alone(void **state) {
    static uint8_t other[MASK_MESSAGE_MAX];
    size_t size;

    (void)state;
    made_uploaded(&masks);
    made_close(&masks);
    size = omit(other, 0);
    assert_int_equal(made_tell(&masks, 3, other, size), QRES_OK);
    assert_int_equal(
        made_hand_in(&masks, &masks.members[3].hearer.said[MASK_UNMASK]),
        QRES_E_STATE);
    made_answers(&masks, 7);
    made_close(&masks);
    made_void(&masks.hearer, MASK_FEW_SHARES);
    assert_int_equal(made_conclude(&masks, 3), QRES_OK);
    made_blamed(&masks.members[3].hearer, MASK_FAULT_TWICE, 2);
    assert_int_equal(made_conclude(&masks, 1), QRES_OK);
    made_blamed(&masks.members[1].hearer, MASK_FAULT_TWICE, 0);
    made_void(&masks.members[1].hearer, MASK_FEW_SHARES);
}

static void manifest_that_omits_an_upload(void **state) {
    static uint8_t other[MASK_MESSAGE_MAX];
    size_t size;

    (void)state;
    made_uploaded(&masks);
    made_close(&masks);
    size = omit(other, 3);
    assert_int_equal(made_tell(&masks, 3, other, size), QRES_OK);
    assert_int_equal(masks.members[3].hearer.said[MASK_UNMASK].size, 0);
    assert_int_equal(made_tell(&masks, 2, other, size), QRES_OK);
    assert_int_equal(masks.members[2].hearer.said[MASK_UNMASK].size,
                     MASK_UNMASK_SIZE(MADE_COUNT));
}

/* The first part of a list takes the place of the third, too. */
static void lists_that_name_one_twice(void **state) {
    size_t excerpt = MASK_EXCERPT_SIZE(MADE_COUNT);
    size_t upload = MASK_UPLOAD_SIZE(MADE_DIMENSION, MADE_PROOF);

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    memcpy(masks.lists[7] + MASK_BODY + 2 * excerpt, masks.lists[7] + MASK_BODY,
           excerpt);
    made_sign(&masks, masks.lists[7], masks.list_sizes[7]);
    assert_int_equal(made_tell(&masks, 7, masks.lists[7], masks.list_sizes[7]),
                     QRES_OK);
    made_blamed(&masks.members[7].hearer, MASK_FAULT_LIST, 2);
    made_uploads(&masks, MADE_ALL & ~128u);
    made_close(&masks);
    memcpy(masks.manifest + MASK_BODY + 2 * upload, masks.manifest + MASK_BODY,
           upload);
    made_sign(&masks, masks.manifest, masks.manifest_size);
    assert_int_equal(made_tell(&masks, 6, masks.manifest, masks.manifest_size),
                     QRES_OK);
    made_blamed(&masks.members[6].hearer, MASK_FAULT_LIST, 2);
}

static void partners_that_are_too_few(void **state) {
    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    masks.list_sizes[0] -= 3 * MASK_EXCERPT_SIZE(MADE_COUNT);
    made_sign(&masks, masks.lists[0], masks.list_sizes[0]);
    assert_int_equal(made_tell(&masks, 0, masks.lists[0], masks.list_sizes[0]),
                     QRES_OK);
    made_blamed(&masks.members[0].hearer, MASK_FAULT_LIST, 2);
}

static void manifest_of_too_few(void **state) {
    size_t part = MASK_UPLOAD_SIZE(MADE_DIMENSION, MADE_PROOF);

    (void)state;
    made_uploaded(&masks);
    made_close(&masks);
    masks.manifest_size -= 3 * part;
    made_sign(&masks, masks.manifest, masks.manifest_size);
    assert_int_equal(made_tell(&masks, 0, masks.manifest, masks.manifest_size),
                     QRES_OK);
    made_void(&masks.members[0].hearer, MASK_NO_AGGREGATOR);
    made_blamed(&masks.members[0].hearer, MASK_FAULT_LIST, 2);
}

/* Member 0 pads with six, the others with all: nobody opens its upload. */
static void two_lists_of_partners(void **state) {
    size_t part = MASK_EXCERPT_SIZE(MADE_COUNT);
    struct made_note *upload = &masks.members[0].hearer.said[MASK_UPLOAD];
    uint8_t *listed = masks.manifest + MASK_BODY;

    (void)state;
    made_masks_open(&masks, MADE_COUNT, MADE_DIMENSION);
    made_keys(&masks, MADE_ALL);
    made_close(&masks);
    masks.list_sizes[0] -= 2 * part;
    made_sign(&masks, masks.lists[0], masks.list_sizes[0]);
    made_uploads(&masks, MADE_ALL & ~1u);
    assert_int_equal(made_tell(&masks, 0, masks.lists[0], masks.list_sizes[0]),
                     QRES_OK);
    assert_int_equal(made_hand_in(&masks, upload), QRES_E_FOUND);
    made_close(&masks);
    memcpy(listed, upload->bytes, upload->size); /* in the place of member 1 */
    made_sign(&masks, masks.manifest, masks.manifest_size);
    assert_int_equal(made_tell(&masks, 5, masks.manifest, masks.manifest_size),
                     QRES_OK);
    assert_int_equal(masks.members[5].hearer.said[MASK_UNMASK].size, 0);
    made_blamed(&masks.members[5].hearer, MASK_FAULT_LIST, 2);
}

static void aggregator_alters_a_lane(void **state) {
    struct made_note *result = &masks.hearer.said[MASK_RESULT];
    struct made_masker *member = &masks.members[0];
    struct made_masker before;
    struct made_note honest;

    (void)state;
    made_answered(&masks);
    made_close(&masks);
    before = *member;
    honest = *result;
    for (size_t i = 0; i < MADE_DIMENSION; i++) {
        *member = before;
        *result = honest;
        result->bytes[MASK_RESULT_LANES + 4 * i]++;
        made_sign(&masks, result->bytes, result->size);
        assert_int_equal(made_conclude(&masks, 0), QRES_OK);
        made_void(&member->hearer, MASK_NO_AGGREGATOR);
        made_blamed(&member->hearer, MASK_FAULT_SUM, 2);
    }
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, holder_gives_a_wrong_share);
    ROWS_TEST(&rows, dealer_seals_junk);
    ROWS_TEST(&rows, dealer_copies_a_sealing_key);
    ROWS_TEST(&rows, dealer_leaves_its_polynomial);
    ROWS_TEST(&rows, holder_complains_falsely);
    ROWS_TEST(&rows, upload_that_is_not_what_was_committed_to);
    ROWS_TEST(&rows, upload_without_a_good_proof);
    ROWS_TEST(&rows, upload_with_the_proof_of_another);
    ROWS_TEST(&rows, second_upload);
    ROWS_TEST(&rows, keys_of_small_order);
    ROWS_TEST(&rows, aggregator_lists_keys_of_small_order);
    ROWS_TEST(&rows, aggregator_lists_a_copied_key);
    ROWS_TEST(&rows, aggregator_refuses_a_copied_key);
    ROWS_TEST(&rows, second_manifest);
    ROWS_TEST(&rows, manifest_for_one_alone);
    ROWS_TEST(&rows, manifest_that_omits_an_upload);
    ROWS_TEST(&rows, lists_that_name_one_twice);
    ROWS_TEST(&rows, partners_that_are_too_few);
    ROWS_TEST(&rows, manifest_of_too_few);
    ROWS_TEST(&rows, two_lists_of_partners);
    ROWS_TEST(&rows, aggregator_alters_a_lane);
    return rows_run("masking liars", &rows);
}
