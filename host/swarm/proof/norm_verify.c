/*
 * norm_verify.c: checks norm proofs, and says which of many are false.
 *
 * Module: swarm/proof. Spec: spec/proof.md.
 */
#include <stdlib.h>
#include <string.h>

#include "swarm_proof_private.h"

struct batch {
    const struct norm_claim *claims;
    struct norm_parts *parts; /* of each claim */
    size_t *list;             /* the claims that can be read */
    struct norm_equation *equation;
    int *verdicts;
};

/* Everything that the proofs have comes before the weights. */
static void absorb_claims(const struct batch *batch, const size_t *list,
                          size_t count, struct transcript *transcript) {
    transcript_init(transcript, "qres/1/np1-batch");
    for (size_t i = 0; i < count; i++) {
        const struct norm_claim *claim = &batch->claims[list[i]];
        uint8_t param[24];

        norm_param(claim->statement, &batch->parts[list[i]].shape, param);
        transcript_absorb(transcript, "param", param, sizeof param);
        transcript_absorb(transcript, "ctx", claim->statement->context, 32);
        transcript_absorb(transcript, "V", claim->commitment, POINT_SIZE);
        transcript_absorb(transcript, "proof", claim->proof, claim->size);
    }
}

/* With weights that nobody foresees, errors of two proofs do not cancel. */
static int holds(struct batch *batch, const size_t *list, size_t count) {
    struct transcript transcript;
    int result = QRES_OK;

    norm_equation_clear(batch->equation);
    absorb_claims(batch, list, count, &transcript);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct scalar weight = {{0}};

        transcript_squeeze(&transcript, "w", weight.bytes, 16);
        if (scalar_is_zero(&weight)) {
            weight = scalar_unsigned(1);
        }
        result = norm_equation_add(batch->equation, &batch->claims[list[i]],
                                   &batch->parts[list[i]], &weight);
    }
    return result == QRES_OK && norm_equation_holds(batch->equation);
}

/*
 * Halves what does not hold. Every verdict "false" is that of a proof alone,
 * so it does not depend on its company.
 */
static int judge(struct batch *batch, size_t count) {
    size_t begin = 0;
    size_t end = count;
    int is_suspect = 0; /* begin .. end - 1 do not hold together */
    int result = QRES_OK;

    while (begin < count) {
        size_t size = end - begin;
        size_t tried = is_suspect && size > 1 ? (size + 1) / 2 : size;

        if (holds(batch, batch->list + begin, tried)) {
            begin += tried;
        } else if (tried > 1) {
            end = begin + tried;
            is_suspect = 1;
            continue;
        } else {
            batch->verdicts[batch->list[begin]] = QRES_E_CHECKSUM;
            result = QRES_E_CHECKSUM;
            begin++;
            end = begin; /* nothing is known of the others */
        }
        if (begin == end) {
            end = count;
            is_suspect = 0;
        }
    }
    return result;
}

/* Takes the claims apart; what cannot be read takes no part. */
static int judge_all(struct batch *batch, size_t count) {
    size_t readable = 0;
    int result;

    for (size_t i = 0; i < count; i++) {
        batch->verdicts[i] =
            norm_parts_decode(&batch->parts[i], &batch->claims[i]);
        if (batch->verdicts[i] == QRES_OK) {
            batch->list[readable++] = i;
        }
    }
    result = judge(batch, readable);
    return readable < count ? QRES_E_CHECKSUM : result;
}

int norm_verify_batch(const struct norm_claim *claims, size_t count,
                      int *verdicts) {
    struct batch batch = {claims, NULL, NULL, NULL, NULL};
    int result = QRES_E_MEMORY;

    if (count == 0) {
        return QRES_E_ARG;
    }
    batch.verdicts = verdicts;
    batch.parts = calloc(count, sizeof *batch.parts);
    batch.list = calloc(count, sizeof *batch.list);
    batch.equation = norm_equation_open(claims[0].statement->generators, count);
    if (batch.parts != NULL && batch.list != NULL && batch.equation != NULL) {
        result = judge_all(&batch, count);
    }
    norm_equation_close(batch.equation);
    free(batch.list);
    free(batch.parts);
    return result;
}

int norm_verify(const struct norm_claim *claim) {
    int verdict = QRES_OK;
    int result = norm_verify_batch(claim, 1, &verdict);

    return verdict != QRES_OK ? verdict : result;
}
