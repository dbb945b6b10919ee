/*
 * test_masking_changes.c: rosters of version 5, their summaries and traffic.
 *
 * Tests: host module masking. Spec: spec/masking.md 2, 3 and 10.
 */
#include "rows.h"

#define MADE_MASKS 32
#include "made_masks.h"
#include "mask_post.h"
#include "swarm_masking_private.h"

enum { COUNT = 5, ALL = 31, OVERHEAD = 60, INTERVAL_US = 1000000000 };

static struct made_masks masks;

static void run_to_manifest(uint32_t partners, uint32_t uploaders) {
    made_keys(&masks, partners);
    made_close(&masks);
    made_uploads(&masks, uploaders);
    made_close(&masks);
}

static void finish_round(uint32_t uploaders) {
    made_answers(&masks, uploaders);
    made_close(&masks);
    assert_int_equal(made_conclude(&masks, 0), QRES_OK);
    assert_true(made_is_sum(&masks, &masks.members[0].hearer, uploaders));
}

/* ---- rosters ------------------------------------------------------------- */

static void limits_depend_on_the_version(void **state) {
    static const struct {
        uint32_t clip;
        uint16_t dimension;
        uint16_t proof_size;
        uint64_t norm;
        uint64_t period_us;
    } invalid[] = {{0, 17, 768, 8191, 4000000},   {0, 16, 769, 8191, 4000000},
                   {1, 513, 1024, 8191, 4000000}, {1, 512, 1025, 8191, 4000000},
                   {1, 512, 0, 8192, 4000000},    {1, 512, 1024, 8191, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        const struct mask_draft draft = {
            .rules = {.number = 1,
                      .most = 17,
                      .clip = invalid[i].clip,
                      .dimension = invalid[i].dimension,
                      .proof_size = invalid[i].proof_size,
                      .bound = invalid[i].norm * invalid[i].norm,
                      .period_us = invalid[i].period_us},
            .count = COUNT};
        const uint8_t random[32] = {0};

        assert_int_equal(
            mask_roster_write(&draft, random, NULL, masks.roster_bytes),
            QRES_E_RANGE);
    }
}

/* ---- summaries ----------------------------------------------------------- */

static void dropouts_are_removed_from_512_lanes(void **state) {
    (void)state;
    made_changes_open(&masks, COUNT, MASK_DIMENSION_MAX, MADE_PROOF);
    run_to_manifest(ALL, ALL & ~8);
    finish_round(ALL & ~8);
}

static void every_byte_of_a_summary_is_signed(void **state) {
    uint8_t *entry = masks.manifest + MASK_BODY;
    uint8_t *partners = masks.aggregator.partners_hash;
    const struct qres_signer *signer = &masks.hearer.ports.signer;
    struct mask_upload upload;

    (void)state;
    made_changes_open(&masks, COUNT, 20, MADE_PROOF);
    run_to_manifest(ALL, ALL);
    for (size_t i = 0; i < MASK_SUMMARY_SIZE(MADE_PROOF); i++) {
        entry[i] ^= 1;
        assert_true(mask_entry_read(&upload, entry, &masks.round, signer,
                                    partners) < 0);
        entry[i] ^= 1;
    }
    assert_int_equal(
        mask_entry_read(&upload, entry, &masks.round, signer, partners),
        QRES_OK);
    partners[0] ^= 1;
    assert_int_equal(
        mask_entry_read(&upload, entry, &masks.round, signer, partners),
        QRES_E_CHECKSUM);
}

static void every_byte_of_an_upload_is_signed(void **state) {
    struct made_note *upload = &masks.members[0].hearer.said[MASK_UPLOAD];

    (void)state;
    made_changes_open(&masks, COUNT, 20, MADE_PROOF);
    run_to_manifest(ALL, ALL);
    for (size_t i = 0; i < upload->size; i++) {
        upload->bytes[i] ^= 1;
        assert_true(mask_message_check(upload->bytes, upload->size,
                                       &masks.round, &masks.hearer.ports.signer,
                                       NULL) < 0);
        upload->bytes[i] ^= 1;
    }
}

/* The sender and the aggregator collude, so all signatures are valid. */
static void members_verify_the_proofs_in_summaries(void **state) {
    struct made_note *upload = &masks.members[0].hearer.said[MASK_UPLOAD];
    const struct made_hearer *hearer = &masks.members[2].hearer;

    (void)state;
    made_changes_open(&masks, COUNT, 20, MADE_PROOF);
    run_to_manifest(ALL, ALL);
    upload->bytes[MASK_UPLOAD_LANES + 4 * 20] ^= 1;
    made_sign(&masks, upload->bytes, upload->size);
    mask_entry_write(masks.manifest + MASK_BODY, upload->bytes, &masks.round);
    made_sign(&masks, masks.manifest, masks.manifest_size);
    assert_int_equal(made_tell(&masks, 2, masks.manifest, masks.manifest_size),
                     QRES_OK);
    made_blamed(hearer, MASK_FAULT_LIST, 1u << masks.round.aggregator);
    assert_int_equal(hearer->said[MASK_UNMASK].size, 0);
}

static void a_change_of_the_last_lane_is_detected(void **state) {
    struct made_note *result = &masks.hearer.said[MASK_RESULT];

    (void)state;
    made_changes_open(&masks, COUNT, MASK_DIMENSION_MAX, MADE_PROOF);
    run_to_manifest(ALL, ALL);
    finish_round(ALL);
    result->bytes[MASK_RESULT_LANES + 4 * (MASK_DIMENSION_MAX - 1)] ^= 1;
    made_sign(&masks, result->bytes, result->size);
    assert_int_equal(made_conclude(&masks, 2), QRES_OK);
    made_blamed(&masks.members[2].hearer, MASK_FAULT_SUM,
                1u << masks.round.aggregator);
}

/* ---- datagrams ----------------------------------------------------------- */

struct endpoint {
    struct mask_post post;
    uint64_t sent; /* bytes */
    size_t count;  /* of queued datagrams */
    size_t sizes[64];
    uint8_t queue[64][QRES_DATAGRAM_MAX];
};

static void enqueue(void *context, uint8_t to, const uint8_t *bytes,
                    size_t size) {
    struct endpoint *own = context;

    (void)to;
    assert_true(own->count < 64);
    memcpy(own->queue[own->count], bytes, size);
    own->sizes[own->count++] = size;
    own->sent += size + OVERHEAD;
}

static void open_endpoint(struct endpoint *own) {
    own->post = (struct mask_post){
        .interval_us = INTERVAL_US, .put = enqueue, .context = own};
}

static const uint8_t *deliver(struct endpoint *from, struct endpoint *to) {
    const uint8_t *message = NULL;
    size_t size;

    for (size_t i = 0; i < from->count; i++) {
        message = mask_post_hear(&to->post, 0, 0, from->queue[i],
                                 from->sizes[i], &size);
    }
    from->count = 0;
    return message;
}

static void transfer(struct endpoint *from, struct endpoint *to,
                     const uint8_t *bytes, size_t size) {
    const uint8_t *message;

    assert_int_equal(mask_post_send(&from->post, 0, bytes, size), QRES_OK);
    mask_post_tick(&from->post, 0);
    message = deliver(from, to);
    assert_non_null(message);
    assert_memory_equal(message, bytes, size);
    assert_null(deliver(to, from));
}

static void the_largest_round_sends_the_estimated_bytes(void **state) {
    static struct endpoint member;
    static struct endpoint aggregator;
    const struct made_note *said = masks.members[0].hearer.said;
    const struct made_note *result = &masks.hearer.said[MASK_RESULT];
    struct mask_traffic traffic;

    (void)state;
    made_changes_open(&masks, MASK_GROUP_MAX, MASK_DIMENSION_MAX,
                      MASK_PROOF_MAX);
    run_to_manifest(UINT32_MAX, UINT32_MAX);
    assert_int_equal(masks.manifest_size, MASK_MESSAGE_MAX);
    finish_round(UINT32_MAX);
    open_endpoint(&member);
    open_endpoint(&aggregator);
    for (unsigned type = MASK_KEYS; type <= MASK_UNMASK; type += 2) {
        transfer(&member, &aggregator, said[type].bytes, said[type].size);
    }
    transfer(&aggregator, &member, masks.lists[0], masks.list_sizes[0]);
    transfer(&aggregator, &member, masks.manifest, masks.manifest_size);
    transfer(&aggregator, &member, result->bytes, result->size);
    traffic =
        mask_traffic_estimate(&masks.round.rules, MASK_GROUP_MAX, OVERHEAD);
    assert_int_equal(traffic.member, member.sent);
    assert_int_equal(traffic.aggregator,
                     (MASK_GROUP_MAX - 1) * aggregator.sent);
    mask_post_close(&member.post);
    mask_post_close(&aggregator.post);
}

static void retransmissions_to_a_dead_member_end(void **state) {
    static const uint8_t message[20 * MASK_POST_BODY];
    static struct endpoint own;

    (void)state;
    open_endpoint(&own);
    assert_int_equal(mask_post_send(&own.post, 0, message, sizeof message),
                     QRES_OK);
    for (uint64_t i = 0; i < MASK_POST_TRIES; i++) {
        assert_int_equal(mask_post_unanswered(&own.post, 0), i);
        assert_true(mask_post_due(&own.post) == i * INTERVAL_US);
        mask_post_tick(&own.post, i * INTERVAL_US);
        assert_int_equal(own.count, 20 + i);
        assert_int_equal(own.sizes[19 + i],
                         i < 3 ? QRES_DATAGRAM_MAX : MASK_POST_HEAD);
    }
    assert_true(mask_post_due(&own.post) == UINT64_MAX);
    mask_post_close(&own.post);
}

static void a_probe_resumes_a_lost_message(void **state) {
    static const uint8_t message[2 * MASK_POST_BODY] = {1, [2000] = 2};
    static struct endpoint sender;
    static struct endpoint receiver;
    const uint8_t *received;

    (void)state;
    open_endpoint(&sender);
    open_endpoint(&receiver);
    assert_int_equal(mask_post_send(&sender.post, 0, message, sizeof message),
                     QRES_OK);
    for (uint64_t i = 0; i < 4; i++) {
        sender.count = 0;
        mask_post_tick(&sender.post, i * INTERVAL_US);
    }
    assert_null(deliver(&sender, &receiver));
    assert_null(deliver(&receiver, &sender));
    received = deliver(&sender, &receiver);
    assert_non_null(received);
    assert_memory_equal(received, message, sizeof message);
    mask_post_close(&sender.post);
    mask_post_close(&receiver.post);
}

static void requests_without_progress_are_limited(void **state) {
    static const uint8_t message[20 * MASK_POST_BODY];
    static const uint8_t got[MASK_GOT_SIZE] = {MASK_GOT, 1};
    static struct endpoint own;
    size_t pieces = 0;
    size_t size;

    (void)state;
    open_endpoint(&own);
    assert_int_equal(mask_post_send(&own.post, 0, message, sizeof message),
                     QRES_OK);
    for (unsigned i = 0; i < 100; i++) {
        own.count = 0;
        assert_null(mask_post_hear(&own.post, 0, 0, got, sizeof got, &size));
        pieces += own.count;
    }
    assert_int_equal(pieces, 4 * 20);
    mask_post_close(&own.post);
}

static void the_norm_of_a_sum_is_bounded(void **state) {
    struct mask_total total = {
        .count = 5, .blinding = scalar_unsigned(5), .sums = {300, -400}};

    (void)state;
    made_masks_open(&masks, MADE_COUNT, 3);
    masks.round.rules.bound = 100 * 100;
    masks.round.rules.clip = 1;
    for (int32_t excess = 0; excess < 2; excess++) {
        total.sums[2] = excess;
        assert_int_equal(commitment_make(&total.commitments, &masks.generators,
                                         total.sums, 3, &total.blinding),
                         QRES_OK);
        assert_int_equal(
            mask_total_check(&total, &masks.round, &masks.generators),
            excess == 0 ? QRES_OK : QRES_E_DATA);
    }
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, limits_depend_on_the_version);
    ROWS_TEST(&rows, dropouts_are_removed_from_512_lanes);
    ROWS_TEST(&rows, every_byte_of_a_summary_is_signed);
    ROWS_TEST(&rows, every_byte_of_an_upload_is_signed);
    ROWS_TEST(&rows, members_verify_the_proofs_in_summaries);
    ROWS_TEST(&rows, a_change_of_the_last_lane_is_detected);
    ROWS_TEST(&rows, the_largest_round_sends_the_estimated_bytes);
    ROWS_TEST(&rows, retransmissions_to_a_dead_member_end);
    ROWS_TEST(&rows, a_probe_resumes_a_lost_message);
    ROWS_TEST(&rows, requests_without_progress_are_limited);
    ROWS_TEST(&rows, the_norm_of_a_sum_is_bounded);
    return rows_run("masking changes", &rows);
}
