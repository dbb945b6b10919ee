/*
 * test_proof_norm.c: norm proofs against known answers and forgeries.
 *
 * Tests: host room proof. Spec: spec/proof.md. Each refused vector passes in a
 * verifier that lacks one rule; its name says which.
 */
#include "rows.h"

#include "proof_vectors.h"
#include "swarm_proof_private.h"

enum { ACCEPTED = 6, REFUSED = 16 };

struct vector {
    char name[40];
    struct norm_statement statement;
    int32_t values[NORM_DIMENSION_MAX];
    struct scalar blinding;
    uint8_t commitment[POINT_SIZE];
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    size_t size;
};

static struct generators generators;
static uint8_t secret[32];
static uint8_t fresh[32];
static struct vector vectors[ACCEPTED + REFUSED];
static size_t vector_count;

static struct norm_claim claim_of(const struct vector *own) {
    return (struct norm_claim){&own->statement, own->commitment, own->proof,
                               own->size};
}

static void take_proof(struct vector *own, const struct vector_line *line) {
    const char *proof = line->words[line->count - 1];

    assert_true(strlen(line->words[1]) < sizeof own->name);
    strcpy(own->name, line->words[1]);
    own->statement.generators = &generators;
    own->size = strlen(proof) / 2;
    assert_true(own->size <= sizeof own->proof);
    take_hex(proof, own->proof, own->size);
    take_hex(line->words[line->count - 2], own->commitment, POINT_SIZE);
}

static void read_vectors(void) {
    struct vector_line line;
    FILE *file = open_vectors();
    uint8_t context[32];

    assert_int_equal(next_vector(file, "context", &line), 1);
    take_hex(line.words[10], context, sizeof context);
    assert_int_equal(next_vector(file, "secret", &line), 1);
    take_hex(line.words[1], secret, sizeof secret);
    assert_int_equal(next_vector(file, "fresh", &line), 1);
    take_hex(line.words[1], fresh, sizeof fresh);
    while (next_vector(file, "accept", &line)) {
        struct vector *own = &vectors[vector_count++];

        assert_true(vector_count <= ACCEPTED);
        take_proof(own, &line);
        memcpy(own->statement.context, context, sizeof context);
        own->statement.dimension = (uint32_t)strtoul(line.words[2], NULL, 10);
        own->statement.bound_squared = strtoull(line.words[3], NULL, 10);
        assert_int_equal(take_values(line.words[4], own->values, 16),
                         own->statement.dimension);
        take_hex(line.words[5], &own->blinding, SCALAR_SIZE);
    }
    rewind(file);
    while (next_vector(file, "refuse", &line)) {
        struct vector *own = &vectors[vector_count++];

        assert_true(vector_count <= ACCEPTED + REFUSED);
        own->statement = vectors[0].statement;
        take_proof(own, &line);
    }
    (void)fclose(file);
    assert_int_equal(vector_count, ACCEPTED + REFUSED);
}

static void make_to_the_byte(const struct vector *own) {
    struct norm_witness witness = {own->values, own->blinding, secret, fresh};
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    struct point commitment;

    assert_int_equal(
        norm_proof_size(own->statement.dimension, own->statement.bound_squared),
        own->size);
    assert_int_equal(norm_prove(&own->statement, &witness, &commitment, proof),
                     QRES_OK);
    assert_memory_equal(&commitment, own->commitment, POINT_SIZE);
    assert_memory_equal(proof, own->proof, own->size);
}

static int judge(const struct vector *own) {
    struct norm_claim claim = claim_of(own);

    return norm_verify(&claim);
}

static void vector_is_accepted(void **state) {
    make_to_the_byte(*state);
    assert_int_equal(judge(*state), QRES_OK);
}

static void vector_is_refused(void **state) {
    int verdict = judge(*state);

    assert_true(verdict == QRES_E_CHECKSUM || verdict == QRES_E_DATA);
}

/* ---- the way there ------------------------------------------------------- */

static void hash_scalars(const struct scalar *scalars, size_t count,
                         struct scalar *out) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, scalars, count * sizeof *scalars);
    qres_blake3_pull(&hash, 0, out, sizeof *out);
}

/* What the first vector has under a name, computed by the verifier's parts. */
static struct scalar traced(const char *name, struct norm_equation *equation,
                            const struct norm_challenges *drawn) {
    const struct norm_weights *weights = &equation->weights;
    const struct scalar *sums = equation->scalars;
    struct scalar list[256];
    struct scalar out = {{0}};

    if (strcmp(name, "D") == 0) {
        hash_scalars(weights->scale, 256, &out);
    } else if (strcmp(name, "c_L") == 0) {
        hash_scalars(weights->right, 256, &out);
    } else if (strcmp(name, "c_R") == 0) {
        for (size_t i = 0; i < 256; i++) {
            list[i] = scalar_multiply(&weights->left[i], &weights->scale[i]);
        }
        hash_scalars(list, 256, &out);
    } else if (strcmp(name, "sum_G") == 0) {
        hash_scalars(sums + 2, 256, &out);
    } else if (strcmp(name, "sum_K") == 0) {
        hash_scalars(sums + 2 + GENERATORS_MIN, 256, &out);
    } else if (name[0] == 'x') {
        out = drawn->fold[name[1] - '1'];
    } else {
        static const char *const names[] = {
            "zeta", "y", "z", "omega", "kappa0", "t0", "e", "sum_H", "sum_U"};
        const struct scalar *const values[] = {
            &drawn->zeta,  &drawn->y,          &drawn->z,
            &drawn->omega, &weights->constant, &weights->product,
            &drawn->e,     &sums[0],           &sums[1]};
        const struct scalar *own = sums + 2 + 2 * GENERATORS_MIN;

        for (size_t i = 0; i < 9; i++) {
            out = strcmp(name, names[i]) == 0 ? *values[i] : out;
        }
        for (size_t i = 0; i < 4; i++) {
            static const char *const points[] = {"sum_V", "sum_A", "sum_L1",
                                                 "sum_R1"};

            out = strcmp(name, points[i]) == 0 ? own[i] : out;
        }
    }
    return out;
}

static void steps_are_those_of_the_vector(void **state) {
    struct norm_claim claim = claim_of(&vectors[0]);
    struct norm_equation *equation = norm_equation_open(&generators, 1);
    const struct scalar one = scalar_unsigned(1);
    struct norm_challenges drawn;
    struct norm_parts parts;
    struct vector_line line;
    uint8_t param[24];
    unsigned count = 0;
    FILE *file = open_vectors();

    (void)state;
    assert_non_null(equation);
    assert_int_equal(norm_parts_decode(&parts, &claim), QRES_OK);
    assert_int_equal(norm_draw(&claim, &parts.shape, &drawn), QRES_OK);
    assert_int_equal(norm_equation_add(equation, &claim, &parts, &one),
                     QRES_OK);
    norm_param(claim.statement, &parts.shape, param);
    while (next_vector(file, "trace", &line)) {
        struct scalar expected = {{0}};
        struct scalar found;

        if (strcmp(line.words[1], "param") == 0) {
            take_hex(line.words[2], &expected, sizeof param);
            assert_memory_equal(param, &expected, sizeof param);
            continue;
        }
        take_hex(line.words[2], &expected, strlen(line.words[2]) / 2);
        found = traced(line.words[1], equation, &drawn);
        if (memcmp(&found, &expected, sizeof found) != 0) {
            fail_msg("%s differs", line.words[1]);
        }
        count++;
    }
    assert_int_equal(count, 9 + 8 + 1 + 8);
    assert_int_equal(norm_equation_holds(equation), 1);
    norm_equation_close(equation);
    (void)fclose(file);
}

/* ---- what is not the proof of this statement ----------------------------- */

static void another_rule_or_context_fails(void **state) {
    struct vector own = vectors[0];

    (void)state;
    own.statement.dimension = 7;
    assert_int_equal(judge(&own), QRES_E_CHECKSUM);
    own.statement.dimension = 8;
    own.statement.bound_squared++;
    assert_int_equal(judge(&own), QRES_E_CHECKSUM);
    own.statement.bound_squared -= 2;
    assert_int_equal(judge(&own), QRES_E_CHECKSUM);
    own.statement.bound_squared++;
    own.statement.context[31] ^= 1;
    assert_int_equal(judge(&own), QRES_E_CHECKSUM);
    own.statement.context[31] ^= 1;
    assert_int_equal(judge(&own), QRES_OK);
}

static void every_field_of_the_context_counts(void **state) {
    struct proof_context context = {{1}, {2}, 3, 4, 5, 1, 1, {6}, {7}};
    uint8_t *const fields[] = {context.swarm,
                               context.roster,
                               (uint8_t *)&context.epoch,
                               (uint8_t *)&context.round,
                               (uint8_t *)&context.group,
                               &context.profile,
                               &context.purpose,
                               context.sender,
                               context.parent};
    uint8_t first[32];
    uint8_t other[32];

    (void)state;
    proof_context_hash(&context, first);
    for (size_t i = 0; i < 9; i++) {
        *fields[i] ^= 0x80;
        proof_context_hash(&context, other);
        assert_memory_not_equal(first, other, sizeof first);
        *fields[i] ^= 0x80;
    }
}

static void size_and_order_count(void **state) {
    struct vector own = vectors[5];

    (void)state;
    for (size_t k = 0; k < 6; k++) { /* L and R of a fold change places */
        uint8_t *at = own.proof + 32 + 64 * k;
        uint8_t left[POINT_SIZE];

        memcpy(left, at, POINT_SIZE);
        memmove(at, at + POINT_SIZE, POINT_SIZE);
        memcpy(at + POINT_SIZE, left, POINT_SIZE);
        assert_int_equal(judge(&own), QRES_E_CHECKSUM);
        own = vectors[5];
    }
    own.size--;
    assert_int_equal(judge(&own), QRES_E_DATA);
    own.size += 2;
    assert_int_equal(judge(&own), QRES_E_DATA);
    own.size = 0;
    assert_int_equal(judge(&own), QRES_E_DATA);
}

static void rules_without_a_proof_are_refused(void **state) {
    static const struct {
        uint32_t dimension;
        uint64_t bound_squared;
        size_t size;
    } rules[] = {{0, 1, 0},
                 {513, 1, 0},
                 {1, 0, 0},
                 {1, UINT64_C(1) << 62, 0},
                 {1, (UINT64_C(1) << 62) - 1, 640},
                 {512, UINT64_C(1) << 58, 0}, /* B = 2^29 */
                 {512, (UINT64_C(1) << 58) - 1, 1088},
                 {512, 8191 * 8191, 1024},
                 {32, 8191 * 8191, 768},
                 {16, UINT64_C(1) << 52, 832}, /* B = 2^26 */
                 {16, (UINT64_C(1) << 52) - 1, 768},
                 {8, UINT64_C(1) << 48, 768}, /* B = 2^24 */
                 {8, (UINT64_C(1) << 48) - 1, 704}};

    (void)state;
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        struct vector own = vectors[0];

        assert_int_equal(
            norm_proof_size(rules[i].dimension, rules[i].bound_squared),
            rules[i].size);
        /* The generators of this program suffice for 768 bytes. */
        if (rules[i].size == 0 || rules[i].size > 768) {
            own.statement.dimension = rules[i].dimension;
            own.statement.bound_squared = rules[i].bound_squared;
            assert_int_equal(judge(&own), QRES_E_ARG);
        }
    }
}

static void longer_than_the_bound_is_not_proved(void **state) {
    static const int32_t long_ones[][2] = {
        {3, 5}, {-3, 5}, {6, 0}, {INT32_MIN, INT32_MIN}, {INT32_MAX, 1}};
    struct vector own = vectors[0];
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    struct point commitment;

    (void)state;
    own.statement.dimension = 2;
    own.statement.bound_squared = 33;
    for (size_t i = 0; i < sizeof long_ones / sizeof long_ones[0]; i++) {
        struct norm_witness witness = {long_ones[i], own.blinding, secret,
                                       fresh};

        assert_int_equal(
            norm_prove(&own.statement, &witness, &commitment, proof),
            QRES_E_RANGE);
    }
}

/* ---- many at once -------------------------------------------------------- */

/* One at each place, and several: bits of a set are those that are false. */
static void batch_names_the_false_ones(void **state) {
    enum { COUNT = 5 };
    static const uint8_t sets[] = {2, 0, 1, 4, 8, 16, 3, 21, 30, 31};
    struct norm_claim claims[COUNT];
    int verdicts[COUNT];

    (void)state;
    for (size_t k = 0; k < sizeof sets; k += THINNED) {
        static struct vector own[COUNT];
        const unsigned set = sets[k];

        for (unsigned i = 0; i < COUNT; i++) { /* small ones */
            own[i] = vectors[4 + i % 2];
            own[i].statement.context[0] ^= (uint8_t)(set >> i & 1);
            claims[i] = claim_of(&own[i]);
        }
        assert_int_equal(norm_verify_batch(claims, COUNT, verdicts),
                         set == 0 ? QRES_OK : QRES_E_CHECKSUM);
        for (unsigned i = 0; i < COUNT; i++) {
            assert_int_equal(verdicts[i],
                             (set >> i & 1) != 0 ? QRES_E_CHECKSUM : QRES_OK);
        }
    }
}

/* Under equal weights they would cancel. */
static void errors_do_not_cancel(void **state) {
    static struct vector own[2];
    const struct scalar one = scalar_unsigned(1);
    struct norm_claim claims[2];
    int verdicts[2];

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        uint8_t *blinding;
        struct scalar changed;

        own[i] = vectors[4];
        blinding = own[i].proof + own[i].size - SCALAR_SIZE;
        assert_int_equal(scalar_decode(&changed, blinding), QRES_OK);
        changed = i == 0 ? scalar_add(&changed, &one)
                         : scalar_subtract(&changed, &one);
        memcpy(blinding, &changed, SCALAR_SIZE);
        claims[i] = claim_of(&own[i]);
    }
    assert_int_equal(norm_verify_batch(claims, 2, verdicts), QRES_E_CHECKSUM);
    assert_int_equal(verdicts[0], QRES_E_CHECKSUM);
    assert_int_equal(verdicts[1], QRES_E_CHECKSUM);
}

static void batch_of_none_proves_nothing(void **state) {
    int verdict = 5;

    (void)state;
    assert_int_equal(norm_verify_batch(NULL, 0, &verdict), QRES_E_ARG);
    assert_int_equal(verdict, 5);
}

int main(void) {
    static struct rows rows;

    if (generators_make(&generators, GENERATORS_MIN) != QRES_OK) {
        return 1;
    }
    read_vectors();
    for (size_t i = 0; i < vector_count; i++) {
        rows_add(&rows, vectors[i].name,
                 i < ACCEPTED ? vector_is_accepted : vector_is_refused,
                 &vectors[i]);
    }
    ROWS_TEST(&rows, steps_are_those_of_the_vector);
    ROWS_TEST(&rows, another_rule_or_context_fails);
    ROWS_TEST(&rows, every_field_of_the_context_counts);
    ROWS_TEST(&rows, size_and_order_count);
    ROWS_TEST(&rows, rules_without_a_proof_are_refused);
    ROWS_TEST(&rows, longer_than_the_bound_is_not_proved);
    ROWS_TEST(&rows, batch_names_the_false_ones);
    ROWS_TEST(&rows, errors_do_not_cancel);
    ROWS_TEST(&rows, batch_of_none_proves_nothing);
    return rows_run("norm", &rows);
}
