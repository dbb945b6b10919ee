/*
 * releasing.c: members that say their weights within a privacy budget.
 *
 * Simulator.
 */
#include "releasing.h"

#include <string.h>

#include "qres/privacy.h"

#define SAMPLES_LEAST 1024 /* as in host/swarm/member */
#define DELTA_ODDS    1000000

/* Losses and the bound are in units of their own: both are thousandths here. */
static int find_terms(const struct sim_scenario *scenario,
                      struct qres_release *release) {
    const struct sim_privacy_part *part = &scenario->privacy;
    uint64_t loss =
        qres_loss_allowed(part->epsilon * QRES_LOSS_ONE / 1000, DELTA_ODDS);

    *release = (struct qres_release){
        .bound = (uint32_t)((uint64_t)part->bound * QRES_Q16_ONE / 1000)};
    if (part->releases == 0 || loss / part->releases == 0 ||
        release->bound == 0) {
        return 0;
    }
    release->variance =
        qres_loss_variance(release->bound, loss / part->releases);
    return release->variance != 0;
}

const char *releasing_problem(const struct sim_scenario *scenario) {
    struct qres_release release;

    if (scenario->privacy.epsilon == 0) {
        return NULL;
    }
    if (scenario->swarm.learns == 0 || scenario->swarm.judges != 0 ||
        scenario->attack.kind != 0 ||
        scenario->swarm.dimension != QRES_LAG_COUNT) {
        return "privacy.epsilon requires swarm.learns = yes, swarm.dimension = "
               "8, swarm.judges = no and attack.kind = none";
    }
    return scenario->privacy.epsilon <= 1000000 &&
                   find_terms(scenario, &release)
               ? NULL
               : "the required noise is out of range; increase "
                 "privacy.epsilon, or reduce privacy.releases or privacy.bound";
}

static int pour(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)qres_rng_below(context, 256);
    }
    return QRES_OK;
}

/* Its own weights, if they are worth saying, with noise. */
static void release(struct releasing *releasing,
                    const struct sim_scenario *scenario, uint32_t host,
                    struct qres_node_parts *parts, int32_t *model) {
    struct qres_rng rng;
    const struct qres_random random = {pour, &rng};
    struct qres_measure measure;
    struct qres_release terms;

    qres_rng_init(&rng, (uint64_t)scenario->world.seed << 32 | host,
                  releasing->made + 1);
    qres_mind_weights(parts->mind, model);
    qres_mind_measure(parts->mind, parts->desk, &measure);
    if (measure.none != 0) {
        (void)qres_measure_vouch(&measure, model);
    }
    if (!find_terms(scenario, &terms) ||
        qres_release_make(&terms, model, releasing->merged, QRES_LAG_COUNT,
                          &random) != QRES_OK) {
        return;
    }
    releasing->made++;
}

int releasing_step(struct releasing *releasing,
                   const struct sim_scenario *scenario, uint32_t host,
                   const struct qres_node_event *event,
                   struct qres_node_parts *parts, int32_t *model) {
    if (event->kind == QRES_EVENT_SAMPLE) {
        (void)qres_mind_push(parts->mind, parts->desk, event->sample);
    }
    if (event->now_us >= releasing->until_us &&
        parts->mind->seen >= SAMPLES_LEAST &&
        releasing->made < scenario->privacy.releases) {
        release(releasing, scenario, host, parts, model);
        releasing->until_us = event->now_us + scenario->privacy.standing_us;
    }
    parts->mind = NULL;
    parts->desk = NULL;
    parts->cures = NULL;
    parts->model = model;
    parts->merged = releasing->merged;
    return event->now_us < releasing->until_us;
}

void releasing_learn(struct releasing *releasing, struct qres_mind *mind,
                     struct qres_mind_desk *desk) {
    (void)qres_mind_install_weights(mind, desk, releasing->merged);
}
