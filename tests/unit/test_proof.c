/*
 * test_proof.c: the fixed points, contexts and commitments of norm proofs.
 *
 * Tests: host room proof. Spec: spec/proof.md.
 */
#include "rows.h"

#include "proof_vectors.h"
#include "swarm_proof.h"

static struct generators generators;

static void generators_are_those_of_the_vectors(void **state) {
    struct vector_line line;
    uint8_t expected[32];
    FILE *file = open_vectors();
    unsigned count = 0;

    (void)state;
    while (next_vector(file, "generator", &line)) {
        size_t index = (size_t)strtoul(line.words[2], NULL, 10);
        const struct point *own = line.words[1][0] == 'H'   ? &generators.h
                                  : line.words[1][0] == 'U' ? &generators.u
                                  : line.words[1][0] == 'G'
                                      ? &generators.g[index]
                                      : &generators.k[index];

        take_hex(line.words[3], expected, sizeof expected);
        assert_memory_equal(own, expected, sizeof expected);
        count++;
    }
    assert_int_equal(count, 7);
    rewind(file);
    assert_int_equal(next_vector(file, "generators", &line), 1);
    take_hex(line.words[1], expected, sizeof expected);
    assert_memory_equal(generators.id, expected, sizeof expected);
    (void)fclose(file);
}

static void read_context(FILE *file, struct proof_context *context,
                         uint8_t *hash) {
    struct vector_line line;

    assert_int_equal(next_vector(file, "context", &line), 1);
    take_hex(line.words[1], context->swarm, 32);
    take_hex(line.words[2], context->roster, 32);
    context->epoch = strtoull(line.words[3], NULL, 10);
    context->round = strtoull(line.words[4], NULL, 10);
    context->group = (uint16_t)strtoul(line.words[5], NULL, 10);
    context->profile = (uint8_t)strtoul(line.words[6], NULL, 10);
    take_hex(line.words[7], context->sender, 32);
    take_hex(line.words[8], context->parent, 32);
    context->purpose = (uint8_t)strtoul(line.words[9], NULL, 10);
    take_hex(line.words[10], hash, 32);
}

static void context_has_its_hash(void **state) {
    struct proof_context context;
    uint8_t expected[32];
    uint8_t hash[32];
    FILE *file = open_vectors();

    (void)state;
    read_context(file, &context, expected);
    (void)fclose(file);
    proof_context_hash(&context, hash);
    assert_memory_equal(hash, expected, sizeof hash);
}

static void commitments_are_those_of_the_vectors(void **state) {
    struct vector_line line;
    FILE *file = open_vectors();
    unsigned count = 0;

    (void)state;
    while (next_vector(file, "accept", &line)) {
        int32_t values[16];
        size_t size = take_values(line.words[4], values, 16);
        struct scalar blinding;
        struct point made;
        uint8_t bytes[32];

        assert_int_equal(size, strtoul(line.words[2], NULL, 10));
        take_hex(line.words[5], bytes, sizeof bytes);
        assert_int_equal(scalar_decode(&blinding, bytes), QRES_OK);
        take_hex(line.words[6], bytes, sizeof bytes);
        assert_int_equal(
            commitment_make(&made, &generators, values, size, &blinding),
            QRES_OK);
        assert_memory_equal(&made, bytes, sizeof bytes);
        count++;
    }
    assert_int_equal(count, 6);
    (void)fclose(file);
}

/* One that came twice would tell how two updates differ. */
static void blindings_depend_on_all_they_are_drawn_from(void **state) {
    uint8_t bytes[3][32] = {{1}, {2}, {3}};
    struct blinding_source source = {bytes[0], bytes[1], bytes[2]};
    int32_t values[3] = {1, -2, 3};
    struct scalar first = commitment_blinding(&source, values, 3);
    struct scalar other = commitment_blinding(&source, values, 3);

    (void)state;
    assert_memory_equal(&first, &other, sizeof first);
    for (size_t i = 0; i < 3; i++) {
        bytes[i][31] ^= 1;
        other = commitment_blinding(&source, values, 3);
        assert_memory_not_equal(&first, &other, sizeof first);
        bytes[i][31] ^= 1;
        values[i] ^= 1 << 30;
        other = commitment_blinding(&source, values, 3);
        assert_memory_not_equal(&first, &other, sizeof first);
        values[i] ^= 1 << 30;
    }
}

/* What a group checks: the sum opens the sum. Extremes stand in both. */
static void commitments_add_up(void **state) {
    static const int32_t values[3][4] = {{INT32_MIN, 0, 5, -1},
                                         {INT32_MIN, INT32_MAX, -5, 0},
                                         {INT32_MIN, INT32_MAX, 1, 1}};
    int64_t totals[4] = {0};
    struct scalar blindings = {{0}};
    struct point sum = {{0}};
    struct point expected;

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        uint8_t wide[WIDE_SIZE];
        struct scalar blinding;
        struct point one;

        memset(wide, (int)i + 1, sizeof wide);
        blinding = scalar_wide(wide);
        assert_int_equal(
            commitment_make(&one, &generators, values[i], 4, &blinding),
            QRES_OK);
        sum = point_add(&sum, &one);
        blindings = scalar_add(&blindings, &blinding);
        for (size_t j = 0; j < 4; j++) {
            totals[j] += values[i][j];
        }
    }
    assert_int_equal(
        commitment_sum(&expected, &generators, totals, 4, &blindings), QRES_OK);
    assert_int_equal(point_equal(&sum, &expected), 1);
    totals[2]++;
    assert_int_equal(
        commitment_sum(&expected, &generators, totals, 4, &blindings), QRES_OK);
    assert_int_equal(point_equal(&sum, &expected), 0);
}

static void commitment_faults_are_named(void **state) {
    static const int32_t values[2] = {0};
    struct scalar none = {{0}};
    struct point out;

    (void)state;
    assert_int_equal(commitment_make(&out, &generators, values, 0, &none),
                     QRES_E_ARG);
    assert_int_equal(commitment_make(&out, &generators, values,
                                     COMMITMENT_VALUES_MAX + 1, &none),
                     QRES_E_ARG);
    assert_int_equal(commitment_make(&out, &generators, values, 2, &none),
                     QRES_E_RANGE);
}

int main(void) {
    static struct rows rows;

    if (generators_make(&generators, GENERATORS_MIN) != QRES_OK) {
        return 1;
    }
    ROWS_TEST(&rows, generators_are_those_of_the_vectors);
    ROWS_TEST(&rows, context_has_its_hash);
    ROWS_TEST(&rows, commitments_are_those_of_the_vectors);
    ROWS_TEST(&rows, blindings_depend_on_all_they_are_drawn_from);
    ROWS_TEST(&rows, commitments_add_up);
    ROWS_TEST(&rows, commitment_faults_are_named);
    return rows_run("proof", &rows);
}
