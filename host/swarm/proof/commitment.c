/*
 * commitment.c: generators and vector commitments (Pedersen).
 *
 * Module: swarm/proof. Spec: spec/proof.md.
 */
#include "swarm_proof.h"

#include <stdlib.h>
#include <string.h>

/* The point of a letter and an index. */
static struct point make_generator(uint8_t letter, uint32_t index) {
    static const char purpose[] = "qres/1/gen";
    struct qres_blake3 hash;
    uint8_t name[5] = {letter};
    uint8_t wide[WIDE_SIZE];

    qres_store32(name + 1, index);
    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, name, sizeof name);
    qres_blake3_pull(&hash, 0, wide, sizeof wide);
    return point_hash(wide);
}

static void prepare_sums(struct generators *generators) {
    struct public_point *sum = generators->sum;
    int result = public_point_decode(&sum[0], generators->h.bytes);

    result += public_point_decode(&sum[1], generators->u.bytes);
    for (size_t i = 0; i < generators->count; i++) {
        result += public_point_decode(&sum[2 + i], generators->g[i].bytes);
        result += public_point_decode(&sum[2 + generators->count + i],
                                      generators->k[i].bytes);
    }
    QRES_ASSERT(result == QRES_OK);
    (void)result;
}

static void derive_generators(struct generators *generators, uint32_t points) {
    static const char purpose[] = "qres/1/gens";
    struct qres_blake3 hash;

    generators->h = make_generator('H', 0);
    generators->u = make_generator('U', 0);
    for (uint32_t i = 0; i < points; i++) {
        generators->g[i] = make_generator('G', i);
        generators->k[i] = make_generator('K', i);
    }
    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, &generators->h, sizeof generators->h);
    qres_blake3_push(&hash, &generators->u, sizeof generators->u);
    qres_blake3_push(&hash, generators->g,
                     GENERATORS_MIN * sizeof *generators->g);
    qres_blake3_push(&hash, generators->k,
                     GENERATORS_MIN * sizeof *generators->k);
    qres_blake3_pull(&hash, 0, generators->id, sizeof generators->id);
    prepare_sums(generators);
}

int generators_make(struct generators *generators, uint32_t slots) {
    uint32_t points = slots < GENERATORS_MIN ? GENERATORS_MIN : slots;
    struct generators made = {.count = slots != 0 ? slots : 1};
    int result = ristretto_start();

    QRES_ASSERT(slots <= GENERATORS_MAX);
    if (result != QRES_OK || generators->count >= made.count) {
        return result;
    }
    made.g = calloc(points, sizeof *made.g);
    made.k = calloc(points, sizeof *made.k);
    made.sum = calloc(2 + 2 * (size_t)made.count, sizeof *made.sum);
    if (made.g == NULL || made.k == NULL || made.sum == NULL) {
        generators_free(&made);
        return QRES_E_MEMORY;
    }
    derive_generators(&made, points);
    generators_free(generators);
    *generators = made;
    return QRES_OK;
}

void generators_free(struct generators *generators) {
    free(generators->g);
    free(generators->k);
    free(generators->sum);
    memset(generators, 0, sizeof *generators);
}

int commitment_sum(struct point *out, const struct generators *generators,
                   const int64_t *values, size_t count,
                   const struct scalar *blinding) {
    struct point hidden;
    struct point sum;

    if (count == 0 || count > COMMITMENT_VALUES_MAX) {
        return QRES_E_ARG;
    }
    /* A blinding of zero hides nothing: the start of a chain has it. */
    (void)point_multiply(&hidden, blinding, &generators->h);
    sum = point_combine(values, generators->g, count);
    sum = point_add(&sum, &hidden);
    ristretto_wipe(&hidden, sizeof hidden);
    *out = sum;
    return QRES_OK;
}

int commitment_make(struct point *out, const struct generators *generators,
                    const int32_t *values, size_t count,
                    const struct scalar *blinding) {
    int64_t wide[COMMITMENT_VALUES_MAX];
    struct point made;
    int result;

    if (count == 0 || count > COMMITMENT_VALUES_MAX) {
        return QRES_E_ARG;
    }
    for (size_t i = 0; i < count; i++) {
        wide[i] = values[i];
    }
    result = commitment_sum(&made, generators, wide, count, blinding);
    ristretto_wipe(wide, count * sizeof wide[0]);
    if (result == QRES_OK && point_is_identity(&made)) {
        return QRES_E_RANGE;
    }
    *out = result == QRES_OK ? made : *out;
    return result;
}

struct scalar commitment_blinding(const struct blinding_source *source,
                                  const int32_t *values, size_t count) {
    static const char purpose[] = "qres/1/blind";
    struct qres_blake3 hash;
    uint8_t wide[WIDE_SIZE];
    struct scalar blinding;

    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, source->secret, 32);
    qres_blake3_push(&hash, source->fresh, 32);
    qres_blake3_push(&hash, source->context, 32);
    for (size_t i = 0; i < count; i++) {
        uint8_t value[4];

        qres_store32(value, (uint32_t)values[i]);
        qres_blake3_push(&hash, value, sizeof value);
        ristretto_wipe(value, sizeof value);
    }
    qres_blake3_pull(&hash, 0, wide, sizeof wide);
    blinding = scalar_wide(wide);
    ristretto_wipe(&hash, sizeof hash);
    ristretto_wipe(wide, sizeof wide);
    return blinding;
}
