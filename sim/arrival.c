/*
 * arrival.c: how a newcomer comes in, and what that takes.
 *
 * Simulator.
 */
#include "arrival.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "invariants.h"
#include "measurements.h"

static int is_kind(const uint8_t *bytes, size_t size, enum wire_type type) {
    return size > WIRE_HEAD && bytes[WIRE_HEAD] == type; /* they come alone */
}

void arrival_note(struct sim_arrival *arrival, const struct qres_node *node,
                  const struct qres_node_event *event,
                  const struct qres_effects *effects) {
    if (event->kind == QRES_EVENT_START) {
        memset(arrival, 0, sizeof *arrival);
        arrival->begun_us = event->now_us;
    }
    if (arrival->joined_us != 0) {
        return;
    }
    if (event->kind == QRES_EVENT_DATAGRAM) {
        arrival->bytes += event->size + SIM_WIRE_BYTES;
        if (is_kind(event->bytes, event->size, WIRE_STATE)) {
            arrival->talk += event->size + SIM_WIRE_BYTES;
        }
    }
    if (node->join.provisional && arrival->told == 0) {
        arrival->told = arrival->talk;
    }
    for (uint32_t i = 0; i < effects->send_count; i++) {
        const struct qres_send *send = &effects->sends[i];

        arrival->bytes += send->size + SIM_WIRE_BYTES;
        if (is_kind(send->bytes, send->size, WIRE_JOIN)) {
            arrival->talk += send->size + SIM_WIRE_BYTES;
            arrival->questions++;
        }
    }
    if (node->join.state == QRES_JOIN_SYNCED) {
        arrival->joined_us = event->now_us - arrival->begun_us;
    }
}

/* ---- judging ------------------------------------------------------------- */

struct spread {
    uint64_t half; /* the median */
    uint64_t most; /* 99 % have this or less */
    uint32_t count;
};

/* Of a field of those honest newcomers that have it. */
static void measure(const struct sim_run *run, size_t field, uint64_t *values,
                    struct spread *spread) {
    const struct sim_scenario *scenario = run->scenario;
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        const char *arrival =
            (const char *)sim_members_arrival(run->members, i);

        memcpy(&values[count], arrival + field, sizeof values[count]);
        count += sim_world_since(run->world, i) >= scenario->join.from_us &&
                 !run->faces[i].attacks && values[count] != 0;
    }
    memset(spread, 0, sizeof *spread);
    spread->count = count;
    if (count != 0) {
        qsort(values, count, sizeof *values, compare_u64s);
        spread->half = values[(count - 1) / 2];
        spread->most = values[((uint64_t)count * 99 + 99) / 100 - 1];
    }
}

/*
 * Attempts until a share of newcomers has had its question and the answer to
 * it through, if an attempt is one of each: bench/join_odds.py.
 */
static unsigned count_attempts(const struct sim_scenario *scenario,
                               double share) {
    double through = 1 - (double)scenario->links.loss / (double)SIM_ALL;
    double missing = 1;
    unsigned attempts = 0;

    while (missing > 1 - share && attempts < 1000000) {
        missing *= 1 - through * through;
        attempts++;
    }
    return attempts;
}

static void tell_times(struct sim_run *run, uint64_t *values) {
    double period = (double)run->scenario->swarm.period_us;
    struct spread times;
    struct spread questions;

    measure(run, offsetof(struct sim_arrival, joined_us), values, &times);
    measure(run, offsetof(struct sim_arrival, questions), values, &questions);
    sim_measure(
        &run->verdict,
        "%u nodes joined: 50 %% within %.1f rounds, 99 %% within %.1f rounds",
        times.count, (double)times.half / period, (double)times.most / period);
    sim_measure(
        &run->verdict,
        "join requests per node: median %llu, 99th percentile %llu (for "
        "comparison, asking one central server at the same packet loss "
        "would take %u and %u)",
        (unsigned long long)questions.half, (unsigned long long)questions.most,
        count_attempts(run->scenario, 0.5),
        count_attempts(run->scenario, 0.99));
}

/* A replay is the slots of 1,000 rounds, each sent once and never lost. */
static void tell_bytes(struct sim_run *run, uint64_t *values) {
    const struct sim_swarm_part *swarm = &run->scenario->swarm;
    size_t slot = QRES_SLOT_SIZE((size_t)swarm->dimension, 0);
    struct spread told;
    struct spread all;

    measure(run, offsetof(struct sim_arrival, told), values, &told);
    measure(run, offsetof(struct sim_arrival, bytes), values, &all);
    sim_measure(&run->verdict,
                "%u joining nodes received a provisional model for a median of "
                "%llu bytes; median traffic until synchronised: %.0f KB (1,000 "
                "rounds of updates: %.0f KB)",
                told.count, (unsigned long long)told.half,
                (double)all.half / 1000, (double)slot * swarm->speakers);
}

int judges_arrivals(const struct sim_scenario *scenario) {
    return scenario->check.joined != 0 && scenario->join.share != 0;
}

void judge_arrivals(struct sim_run *run) {
    uint64_t *values = calloc(run->scenario->world.nodes + 1, sizeof *values);

    if (values != NULL) {
        tell_times(run, values);
        tell_bytes(run, values);
    }
    free(values);
}
