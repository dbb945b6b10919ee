/*
 * test_masking_vectors.c: a round as the reference has it, to the byte.
 *
 * Tests: host room masking. Spec: spec/masking.md; the vectors are written by
 * spec/reference/masking.py. Signatures are real, and the fourth of five
 * members vanishes before it has sent its update.
 */
#include "rows.h"

#include <stdio.h>

#include "made_masks.h"
#include "swarm_crypto.h"

enum { COUNT = 5, ALL = 31, STAYING = 31 & ~8, LINE_MAX = 16384 };

static const char *vectors;
static struct made_masks masks;
static struct node_keys keys[COUNT];
static struct node_keys reader;

/* Reads the last word of the line that begins so; returns its bytes. */
static size_t read_line(const char *start, uint8_t *out, size_t max) {
    static char line[LINE_MAX];
    FILE *file = fopen(vectors, "r");
    size_t size = 0;
    unsigned byte;

    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        const char *hex = line + strlen(start);

        while (size < max && strncmp(line, start, strlen(start)) == 0 &&
               sscanf(hex + 2 * size, "%2x", &byte) == 1) {
            out[size++] = (uint8_t)byte;
        }
    }
    assert_int_equal(fclose(file), 0);
    return size;
}

static void expect(const char *name, unsigned sender, const uint8_t *bytes,
                   size_t size) {
    static uint8_t wanted[LINE_MAX / 2];
    char start[32];

    (void)snprintf(start, sizeof start, "%s %u ", name, sender);
    assert_int_equal(read_line(start, wanted, sizeof wanted), size);
    assert_memory_equal(bytes, wanted, size);
}

static void expect_said(const char *name, enum mask_type type, uint32_t whom) {
    for (unsigned i = 0; i < COUNT; i++) {
        const struct made_note *note = &masks.members[i].hearer.said[type];

        if ((whom >> i & 1u) != 0) {
            expect(name, i, note->bytes, note->size);
        }
    }
}

/* The group that the vectors found, with the keys of its members. */
static void open_round(void) {
    struct qres_signer signer = node_keys_signer(&reader);
    struct qres_swarm_policy *policy = &masks.swarm.policy;
    size_t size;

    made_masks_open(&masks, COUNT, 2);
    assert_int_equal(read_line("swarm ", policy->swarm, 32), 32);
    assert_int_equal(read_line("authority ", policy->authority, 32), 32);
    size = read_line("roster ", masks.roster_bytes, sizeof masks.roster_bytes);
    assert_int_equal(mask_roster_read(&masks.roster, policy, &signer,
                                      masks.roster_bytes, size),
                     QRES_OK);
    masks.prover = mask_norm_prover(&masks.generators);
    made_round(&masks, 1);
    for (unsigned i = 0; i < COUNT; i++) {
        node_keys_derive(&keys[i], masks.members[i].secret);
        masks.members[i].hearer.ports.signer = node_keys_signer(&keys[i]);
    }
    masks.hearer.ports.signer = node_keys_signer(&keys[masks.round.aggregator]);
}

static void compare_round(void) {
    const struct made_note *result = &masks.hearer.said[MASK_RESULT];

    made_keys(&masks, ALL);
    expect_said("keys", MASK_KEYS, ALL);
    made_close(&masks);
    expect("partners", 0, masks.lists[0], masks.list_sizes[0]);
    made_uploads(&masks, STAYING);
    expect_said("upload", MASK_UPLOAD, STAYING);
    made_close(&masks);
    expect("manifest", 1, masks.manifest, masks.manifest_size);
    made_answers(&masks, STAYING);
    expect_said("unmask", MASK_UNMASK, STAYING);
    made_close(&masks);
    expect("result", 1, result->bytes, result->size);
    assert_true(made_is_sum(&masks, &masks.hearer, STAYING));
}

static void a_round_is_that_of_the_reference(void **state) {
    (void)state;
    vectors = "tests/golden/1.1/masking.txt";
    open_round();
    compare_round();
}

static void version_5_matches_the_reference(void **state) {
    (void)state;
    vectors = "tests/golden/1.1/masking_changes.txt";
    open_round();
    assert_int_equal(masks.round.rules.dimension, 33);
    assert_int_equal(masks.round.rules.clip, 1 << 20);
    assert_int_equal(generators_make(&masks.generators, 1024), QRES_OK);
    for (int32_t i = 0; i < COUNT; i++) {
        for (int32_t j = 0; j < 33; j++) {
            masks.members[i].values[j] =
                (i + 1) * (j + 3) * (j % 2 == 0 ? 7 : -7);
        }
    }
    compare_round();
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, a_round_is_that_of_the_reference);
    ROWS_TEST(&rows, version_5_matches_the_reference);
    return rows_run("masking vectors", &rows);
}
