/*
 * conform_mind.c: conformance of the mind: a storm, a cure, a loss of power.
 *
 * Tests: conformance of room mind. Spec: spec/mind.md.
 */
#include "qres/small_mind.h"

#include "conform.h"
#include "scratch.h"

#include <string.h>

#define CALM    3000
#define SAMPLES 6000
#define PERIOD  17

struct world {
    struct qres_mind_desk desk;
    struct qres_mind minds[2];
    uint8_t bytes[QRES_MIND_PACKED_MAX];
    uint8_t gene[QRES_GENE_SIZE_MAX];
    struct {
        struct qres_reputation reputation;
        struct qres_measure measure;
    } judge;
};
_Static_assert(sizeof(struct world) <= sizeof conform_scratch, "it fits");

/* A walk; behind CALM a waveform is on top of it. */
static int64_t next_sample(struct conform *c, int64_t *walk, unsigned i) {
    *walk += (int64_t)(conform_random(c) % 33) - 16;
    return *walk + (i >= CALM ? (int64_t)(i % PERIOD * 7919 % PERIOD) * 40 : 0);
}

static void fold_life(struct conform *c, struct world *world,
                      struct qres_mind *mind, int64_t unit) {
    int64_t walk = 0;

    for (unsigned i = 0; i < SAMPLES; i++) {
        int64_t sample = next_sample(c, &walk, i) * unit;

        conform_i64(c, qres_mind_predict(mind));
        conform_u32(c, qres_mind_push(mind, &world->desk, sample));
        if (i % 1000 == 999) {
            conform_u32(c, qres_mind_digest(mind, (uint16_t)i));
            conform_u32(c, qres_mind_cost(mind));
            conform_u32(c, qres_mind_calm_cost(mind));
            conform_u32(c, (uint32_t)qres_mind_regime(mind));
            conform_i32(c, qres_mind_relative_error(mind).raw);
        }
    }
}

/* The second mind asks the first, and takes its weights. */
static void fold_trade(struct conform *c, struct world *world) {
    struct qres_mind *own = &world->minds[1];
    struct qres_cure_request request;
    struct qres_cure_offer offer = {{0}, 0, 0, 0};
    int32_t weights[QRES_LAG_COUNT];
    uint8_t id[QRES_BLAKE3_SIZE];
    size_t size = 0;
    uint32_t cost = 0;

    qres_mind_request(own, &world->desk, &request);
    conform_bytes(c, request.id, sizeof request.id);
    conform_i32(c, qres_mind_offer(&world->minds[0], &world->desk, &request,
                                   &offer, world->gene));
    conform_bytes(c, offer.id, sizeof offer.id);
    conform_i32(c, qres_mind_export_gene(&world->minds[0], &world->desk,
                                         world->gene, sizeof world->gene, &size,
                                         id));
    conform_bytes(c, world->gene, size);
    conform_i32(
        c, qres_mind_try_gene(own, &world->desk, world->gene, size, &cost));
    conform_u32(c, cost);
    qres_mind_weights(&world->minds[0], weights);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        conform_i32(c, weights[i]);
    }
    conform_i32(c, qres_mind_install_weights(own, &world->desk, weights));
    conform_u32(c, qres_mind_digest(own, 0));
}

/* What the first mind thinks of weights, and of who says them. */
static void fold_judgement(struct conform *c, struct world *world) {
    struct qres_measure *measure = &world->judge.measure;
    int32_t weights[QRES_LAG_COUNT];

    qres_mind_measure(&world->minds[0], &world->desk, measure);
    conform_u64(c, measure->none);
    qres_measure_take(measure, world->desk.samples, 100, 3);
    conform_u64(c, measure->none);
    memset(&world->judge, 0, sizeof world->judge);
    qres_mind_measure(&world->minds[0], &world->desk, measure);
    for (uint64_t i = 0; i < 3 * QRES_REPUTATION_MAX; i++) {
        for (unsigned k = 0; k < QRES_LAG_COUNT; k++) {
            weights[k] = (int32_t)(conform_random(c) % 65536) - 32768;
        }
        conform_u64(c, qres_measure_cost(measure, weights));
        qres_reputation_note(&world->judge.reputation, i % 150,
                             qres_measure_verdict(measure, weights));
        conform_u32(c, qres_reputation_points(&world->judge.reputation, i % 7));
        conform_i32(c, qres_measure_vouch(measure, weights));
    }
}

/* Distrust ends, at another time for each author. */
static void fold_standing(struct conform *c,
                          struct qres_reputation *reputation) {
    memset(reputation, 0, sizeof *reputation);
    for (uint64_t window = 250; window < 280; window++) {
        conform_u32(c, qres_reputation_advance(reputation, window));
        for (uint64_t author = 0; author < 9; author++) {
            qres_reputation_note(reputation, author,
                                 window < 254 + author ? QRES_VERDICT_HARM
                                                       : QRES_VERDICT_GOOD);
            conform_u32(c, qres_reputation_wait(reputation, author));
        }
    }
}

static void fold_small_mind(struct conform *c) {
    struct qres_small_mind *mind = (void *)conform_scratch;
    struct qres_measure *measure = (void *)(conform_scratch + 1024);
    int32_t weights[QRES_LAG_COUNT];

    for (unsigned scale = 0; scale <= QRES_SCALE_MAX; scale += 16) {
        qres_small_mind_init(mind, scale);
        for (unsigned i = 0; i < 1000; i++) {
            conform_i64(c, qres_small_mind_predict(mind));
            qres_small_mind_push(mind, conform_sample(c, scale / 16, i));
            if (conform_random(c) % 64 == 0) {
                qres_small_mind_pause(mind);
            }
            if (i % 50 == 0) {
                qres_small_mind_word(mind, measure, weights);
                conform_i32(c, weights[i / 50 % QRES_LAG_COUNT]);
                weights[0] += (int32_t)(conform_random(c) % 65536) - 32768;
                conform_i32(c, qres_small_mind_merge(mind, measure, weights));
            }
        }
    }
}

/* A learner that starts with the gene of another one. */
void conform_start_gene(struct conform *c) {
    struct world *world = (struct world *)(void *)conform_scratch;
    const struct qres_mind_config config = {.seed = 5, .chance = 40000};
    uint8_t id[QRES_BLAKE3_SIZE];
    size_t size = 0;

    conform_section(c, "mind.start");
    qres_mind_init(&world->minds[0], &config);
    qres_mind_init(&world->minds[1], &config);
    fold_life(c, world, &world->minds[0], 1);
    conform_i32(c, qres_mind_export_gene(&world->minds[0], &world->desk,
                                         world->gene, sizeof world->gene, &size,
                                         id));
    for (unsigned i = 0; i < 3; i++) { /* too late, truncated, and valid */
        conform_i32(c, qres_mind_start_gene(&world->minds[i != 0], &world->desk,
                                            world->gene, size - (i == 1)));
    }
    fold_life(c, world, &world->minds[1], 1);
}

void conform_mind(struct conform *c) {
    struct world *world = (struct world *)(void *)conform_scratch;
    struct qres_mind_config config = {.seed = 5, .chance = 40000};
    size_t size = 0;

    conform_section(c, "mind.life");
    qres_mind_init(&world->minds[0], &config);
    fold_life(c, world, &world->minds[0], 1);
    config.is_unchanging = 1;
    qres_mind_init(&world->minds[1], &config);
    fold_life(c, world, &world->minds[1], 100000);
    conform_section(c, "mind.trade");
    qres_mind_init(&world->minds[1], &config);
    fold_life(c, world, &world->minds[1], 1);
    fold_trade(c, world);
    conform_section(c, "mind.bytes");
    conform_i32(c, qres_mind_pack(&world->minds[0], world->bytes,
                                  sizeof world->bytes, &size));
    conform_bytes(c, world->bytes, size);
    conform_i32(c, qres_mind_unpack(&world->minds[1], &world->desk,
                                    world->bytes, size));
    qres_mind_pause(&world->minds[1]);
    fold_life(c, world, &world->minds[1], 1);
    conform_section(c, "mind.still");
    for (int i = 0; i < 900; i++) {
        (void)qres_mind_push(&world->minds[1], &world->desk,
                             i < 700 ? i % 7 : 7);
        conform_i32(c, qres_mind_is_still(&world->minds[1]));
    }
    conform_section(c, "mind.judgement");
    fold_judgement(c, world);
    conform_section(c, "mind.standing");
    fold_standing(c, &world->judge.reputation);
    conform_section(c, "mind.small");
    fold_small_mind(c);
}
