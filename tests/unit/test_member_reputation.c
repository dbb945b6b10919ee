/*
 * test_member_reputation.c: the stored form of a member's reputation scores.
 *
 * Tests: swarm/member, reputation_pack.c.
 */
#include "rows.h"

#include <string.h>

#include "swarm_member_private.h"

static struct qres_reputation make_scores(void) {
    struct qres_reputation scores = {.count = QRES_REPUTATION_MAX, .window = 9};

    for (uint8_t i = 0; i < QRES_REPUTATION_MAX; i++) {
        scores.authors[i] = UINT64_MAX - i;
        scores.points[i] = i;
        scores.words[i] = (uint8_t)(i + 1);
        scores.since[i] = (uint8_t)(i + 2);
    }
    return scores;
}

/* Without invalid proofs, the version is the one that release 0.4 reads. */
static void both_versions_round_trip(void **state) {
    const struct qres_reputation scores = make_scores();
    uint8_t invalid[QRES_REPUTATION_MAX] = {0};

    (void)state;
    for (unsigned version = 1; version <= 2; version++) {
        struct qres_reputation again = {0};
        uint8_t counts[QRES_REPUTATION_MAX];
        uint8_t bytes[REPUTATION_PACKED_MAX];
        size_t size = reputation_pack(&scores, invalid, bytes);

        assert_int_equal(bytes[0], version);
        assert_int_equal(size, 8 + (10 + version) * QRES_REPUTATION_MAX);
        memset(counts, 7, sizeof counts);
        assert_int_equal(reputation_unpack(&again, counts, bytes, size), 0);
        assert_memory_equal(&again, &scores, sizeof scores);
        assert_memory_equal(counts, invalid, sizeof invalid);
        invalid[1] = 3;
        invalid[QRES_REPUTATION_MAX - 1] = UINT8_MAX;
    }
}

static void other_sizes_and_versions_are_rejected(void **state) {
    const struct qres_reputation scores = make_scores();
    const uint8_t invalid[QRES_REPUTATION_MAX] = {3};
    struct qres_reputation again = {0};
    uint8_t counts[QRES_REPUTATION_MAX] = {7};
    uint8_t bytes[REPUTATION_PACKED_MAX + 1] = {0};
    size_t size = reputation_pack(&scores, invalid, bytes);

    (void)state;
    for (size_t other = 0; other <= size + 1; other++) {
        assert_true(other == size || reputation_unpack(&again, counts, bytes,
                                                       other) == QRES_E_DATA);
    }
    for (unsigned version = 0; version <= UINT8_MAX; version++) {
        bytes[0] = (uint8_t)version;
        assert_true(version == 2 || reputation_unpack(&again, counts, bytes,
                                                      size) == QRES_E_DATA);
    }
    assert_int_equal(again.count, 0);
    assert_int_equal(counts[0], 7);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, both_versions_round_trip);
    ROWS_TEST(&rows, other_sizes_and_versions_are_rejected);
    return rows_run("member reputation", &rows);
}
