/*
 * test_proof_forgeries.c: norm proofs of the reference, made to the byte, and
 * its forgeries, refused.
 *
 * Tests: host room proof. Spec: spec/proof.md. spec/reference/norm_vectors.py
 * makes both; a forgery has the name of the one rule that stops it.
 */
#include "rows.h"

#include "proof_vectors.h"
#include "swarm_proof_private.h"

#define FOLDER "tests/golden/1.1/"

enum {
    LINE_MAX = 8192,
    PROOFS = 15,
    FORGERIES = 48,
    CONTEXT_SIZE = 148,
    SMALL = 576 /* bytes of a proof that a slow build makes, too */
};

struct vector {
    char name[40];
    struct norm_statement statement;
    uint8_t fields[CONTEXT_SIZE];
    uint8_t keys[64]; /* of the device, and fresh */
    int32_t values[NORM_DIMENSION_MAX];
    struct scalar blinding;
    uint8_t commitment[POINT_SIZE];
    uint8_t proof[NORM_PROOF_SIZE_MAX + 64];
    size_t size;
};

static struct generators generators;
static struct vector proofs[PROOFS];
static struct vector forgeries[FORGERIES];

static void hash_context(const uint8_t *fields, uint8_t *out) {
    struct proof_context context = {.epoch = qres_load64(fields + 64),
                                    .round = qres_load64(fields + 72),
                                    .group = qres_load16(fields + 80),
                                    .profile = fields[82],
                                    .purpose = fields[147]};

    memcpy(context.swarm, fields, 32);
    memcpy(context.roster, fields + 32, 32);
    memcpy(context.sender, fields + 83, 32);
    memcpy(context.parent, fields + 115, 32);
    proof_context_hash(&context, out);
}

/* The words that both files have: d, B^2, context; then V, proof at the end. */
static void take_claim(struct vector *own, char **words, char **end) {
    const char *proof = end[-1];

    own->statement.generators = &generators;
    own->statement.dimension = (uint32_t)strtoul(words[0], NULL, 10);
    own->statement.bound_squared = strtoull(words[1], NULL, 10);
    take_hex(words[2], own->fields, sizeof own->fields);
    hash_context(own->fields, own->statement.context);
    take_hex(end[-2], own->commitment, POINT_SIZE);
    own->size = strlen(proof) / 2;
    assert_true(own->size <= sizeof own->proof);
    take_hex(proof, own->proof, own->size);
}

static void take_witness(struct vector *own, char **words) {
    take_hex(words[0], own->keys, sizeof own->keys);
    assert_int_equal(take_values(words[1], own->values, 16),
                     own->statement.dimension);
    take_hex(words[2], &own->blinding, SCALAR_SIZE);
}

/* Each line has so many words; forgeries have their rule behind the name. */
static void read_file(const char *path, struct vector *vectors, size_t max,
                      size_t words_max) {
    static char line[LINE_MAX];
    FILE *file = fopen(path, "r");
    size_t count = 0;

    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        char *words[10] = {NULL};
        char *rest = line;
        size_t size = 0;

        if (line[0] == '#') {
            continue;
        }
        while (size < 10 &&
               (words[size] = strtok_r(rest, " \n", &rest)) != NULL) {
            size++;
        }
        assert_int_equal(size, words_max);
        assert_true(count < max);
        (void)snprintf(vectors[count].name, sizeof vectors[count].name, "%s",
                       words[0]);
        take_claim(&vectors[count], words + (size == 9 ? 1 : 2), words + size);
        if (size == 9) {
            take_witness(&vectors[count], words + 4);
        }
        count++;
    }
    assert_int_equal(count, max);
    (void)fclose(file);
}

static int judge(const struct vector *own) {
    struct norm_claim claim = {&own->statement, own->commitment, own->proof,
                               own->size};

    return norm_verify(&claim);
}

static void proof_is_made_to_the_byte(void **state) {
    const struct vector *own = *state;
    const struct blinding_source source = {own->keys, own->keys + 32,
                                           own->statement.context};
    const struct scalar blinding =
        commitment_blinding(&source, own->values, own->statement.dimension);
    const struct norm_witness witness = {own->values, blinding, own->keys,
                                         own->keys + 32};
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    struct point commitment;

    assert_memory_equal(&blinding, &own->blinding, sizeof blinding);
    assert_int_equal(judge(own), QRES_OK);
    if (THINNED > 1 && own->size > SMALL) {
        return;
    }
    assert_int_equal(norm_prove(&own->statement, &witness, &commitment, proof),
                     QRES_OK);
    assert_memory_equal(&commitment, own->commitment, POINT_SIZE);
    assert_memory_equal(proof, own->proof, own->size);
}

static void forgery_is_refused(void **state) {
    int verdict = judge(*state);

    assert_true(verdict == QRES_E_DATA || verdict == QRES_E_CHECKSUM);
}

/* Each third bit of the smallest proof and its commitment. */
static void every_bit_counts(void **state) {
    struct vector own = proofs[0];

    (void)state;
    for (size_t i = 0; i < 8 * (own.size + POINT_SIZE); i += 3 * THINNED) {
        uint8_t *at = i / 8 < own.size ? own.proof + i / 8
                                       : own.commitment + (i / 8 - own.size);

        *at ^= (uint8_t)(1u << i % 8);
        assert_int_not_equal(judge(&own), QRES_OK);
        *at ^= (uint8_t)(1u << i % 8);
    }
    assert_int_equal(judge(&own), QRES_OK);
}

static void the_identity_is_no_point_of_a_proof(void **state) {
    const struct vector *good = &proofs[0];
    struct vector own = *good;

    (void)state;
    memset(own.commitment, 0, POINT_SIZE);
    assert_int_equal(judge(&own), QRES_E_DATA);
    for (size_t at = 0; at < good->size - 3 * SCALAR_SIZE; at += POINT_SIZE) {
        own = *good;
        memset(own.proof + at, 0, POINT_SIZE);
        assert_int_equal(judge(&own), QRES_E_DATA);
    }
}

/* One verdict for each, whatever company it has. */
static void all_at_once(void **state) {
    struct norm_claim claims[PROOFS + FORGERIES];
    int verdicts[PROOFS + FORGERIES];
    size_t count = 0;

    (void)state;
    for (size_t i = 0; i < FORGERIES; i++) {
        const struct vector *own = &forgeries[i];

        if (i % 4 == 0 && i / 4 < PROOFS) {
            const struct vector *good = &proofs[i / 4];

            claims[count++] = (struct norm_claim){
                &good->statement, good->commitment, good->proof, good->size};
        }
        if (i % 6 == 0) {
            claims[count++] = (struct norm_claim){
                &own->statement, own->commitment, own->proof, own->size};
        }
    }
    assert_int_equal(norm_verify_batch(claims, count, verdicts),
                     QRES_E_CHECKSUM);
    for (size_t i = 0; i < count; i++) {
        const int is_good = claims[i].proof >= proofs[0].proof &&
                            claims[i].proof < proofs[PROOFS - 1].proof + 1;

        assert_int_equal(verdicts[i] == QRES_OK, is_good);
    }
}

/*
 * Who knows the weights can choose errors that cancel: h + w_1, h - w_0. Here
 * they are those of a batch that leaves out the proofs.
 */
static void weights_depend_on_the_proofs(void **state) {
    struct vector both[] = {proofs[PROOFS - 2], proofs[PROOFS - 1]};
    struct norm_claim claims[2];
    struct scalar weights[2] = {{{0}}};
    struct transcript transcript;
    int verdicts[2];

    (void)state;
    transcript_init(&transcript, "qres/1/np1-batch");
    for (int i = 0; i < 2; i++) {
        const struct norm_statement *statement = &both[i].statement;
        struct norm_shape shape;
        uint8_t param[24];

        assert_int_equal(norm_shape_make(&shape, statement->dimension,
                                         statement->bound_squared),
                         QRES_OK);
        norm_param(statement, &shape, param);
        transcript_absorb(&transcript, "param", param, sizeof param);
        transcript_absorb(&transcript, "ctx", statement->context, 32);
        transcript_absorb(&transcript, "V", both[i].commitment, POINT_SIZE);
    }
    transcript_squeeze(&transcript, "w", weights[0].bytes, 16);
    transcript_squeeze(&transcript, "w", weights[1].bytes, 16);
    weights[0] = scalar_negate(&weights[0]);
    for (int i = 0; i < 2; i++) {
        uint8_t *end = both[i].proof + both[i].size - SCALAR_SIZE;
        struct scalar h;

        assert_int_equal(scalar_decode(&h, end), QRES_OK);
        h = scalar_add(&h, &weights[1 - i]);
        memcpy(end, &h, SCALAR_SIZE);
        claims[i] = (struct norm_claim){&both[i].statement, both[i].commitment,
                                        both[i].proof, both[i].size};
    }
    assert_int_equal(norm_verify_batch(claims, 2, verdicts), QRES_E_CHECKSUM);
    assert_int_equal(verdicts[0], QRES_E_CHECKSUM);
    assert_int_equal(verdicts[1], QRES_E_CHECKSUM);
}

/* C_1 = C_0 + V_1 is the parent of the second link. */
static void hidden_models_are_a_chain(void **state) {
    const struct vector *first = &proofs[PROOFS - 2];
    const struct vector *second = &proofs[PROOFS - 1];
    const int32_t start[] = {1000, -2000};
    const int64_t now[] = {1000 + first->values[0] + second->values[0],
                           -2000 + first->values[1] + second->values[1]};
    const struct scalar none = {{0}};
    struct scalar blinding = scalar_add(&first->blinding, &second->blinding);
    struct point chain, link, opened;

    (void)state;
    assert_int_equal(commitment_make(&chain, &generators, start, 2, &none),
                     QRES_OK);
    assert_memory_equal(&chain, first->fields + 115, POINT_SIZE);
    assert_int_equal(point_decode(&link, first->commitment), QRES_OK);
    chain = point_add(&chain, &link);
    assert_memory_equal(&chain, second->fields + 115, POINT_SIZE);
    assert_int_equal(point_decode(&link, second->commitment), QRES_OK);
    chain = point_add(&chain, &link);
    assert_int_equal(commitment_sum(&opened, &generators, now, 2, &blinding),
                     QRES_OK);
    assert_int_equal(point_equal(&chain, &opened), 1);
}

int main(void) {
    static struct rows rows;

    if (generators_make(&generators, GENERATORS_MIN) != QRES_OK) {
        return 1;
    }
    read_file(FOLDER "proofs.txt", proofs, PROOFS, 9);
    read_file(FOLDER "forgeries.txt", forgeries, FORGERIES, 7);
    ROWS_TABLE(&rows, proof_is_made_to_the_byte, proofs);
    ROWS_TABLE(&rows, forgery_is_refused, forgeries);
    ROWS_TEST(&rows, every_bit_counts);
    ROWS_TEST(&rows, the_identity_is_no_point_of_a_proof);
    ROWS_TEST(&rows, all_at_once);
    ROWS_TEST(&rows, weights_depend_on_the_proofs);
    ROWS_TEST(&rows, hidden_models_are_a_chain);
    return rows_run("forgeries", &rows);
}
