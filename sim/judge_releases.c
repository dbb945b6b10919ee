/*
 * judge_releases.c: whether noise passes for a lie.
 *
 * Simulator. Members without a budget try on their own samples what others say,
 * and trust no one whose weights do harm there (spec/mind.md 8).
 */
#include "invariants.h"
#include "lodging.h"
#include "measurements.h"

/* Words of a member's newest state that it would hold against their authors. */
static uint32_t count_harm(const struct sim_members *members, uint32_t host,
                           uint64_t round, uint32_t *judged) {
    struct bench *bench = &members->benches[0];
    struct qres_state *state = &bench->work.state;
    struct qres_window *window = lodging_open(members, host)->window;
    struct qres_measure measure;
    uint32_t harmful = 0;

    if (!qres_window_state(window, round, state)) {
        return 0;
    }
    qres_mind_measure(&members->minds[host], &bench->desk, &measure);
    if (measure.none == 0 || measure.moved < QRES_MEASURE_VERDICT) {
        return 0;
    }
    for (unsigned i = 0; i < state->authors; i++) {
        const struct qres_held *held = drift_held(window, state, i);
        const uint8_t *bytes = qres_window_bytes(window, held->place);
        int32_t weights[QRES_LAG_COUNT];

        for (unsigned k = 0; k < QRES_LAG_COUNT; k++) {
            weights[k] = qres_slot_value(bytes, k);
        }
        harmful += qres_measure_verdict(&measure, weights) == QRES_VERDICT_HARM;
    }
    *judged += state->authors;
    return harmful;
}

void judge_releases(struct sim_run *run) {
    uint32_t judged = 0;
    uint32_t harmful = 0;

    if (run->scenario->privacy.epsilon == 0) {
        return;
    }
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        harmful += count_harm(run->members, i, run->faces[i].round, &judged);
    }
    if (judged == 0) {
        watch_find(run, 1,
                   "no noised update could be evaluated; increase world.time");
        return;
    }
    sim_measure(&run->verdict,
                "in %u evaluations of noised updates, nodes without a privacy "
                "budget would rate %.0f %% as harmful",
                judged, 100.0 * harmful / judged);
}
