/*
 * flood.c: a tiny program for hosts: it counts up and tells everybody.
 *
 * Tests of the simulator's world.
 */
#include "flood.h"

#include <stdlib.h>
#include <string.h>

#define MESSAGE_SIZE 40

int flood_open(struct flood *flood, const struct sim_scenario *scenario) {
    flood->scenario = scenario;
    flood->hosts = calloc(scenario->world.nodes, sizeof *flood->hosts);
    for (uint32_t i = 0; flood->hosts != NULL && i < scenario->world.nodes;
         i++) {
        flood->hosts[i].contact_count =
            sim_layout_contacts(scenario, i, flood->hosts[i].contacts, 4);
    }
    return flood->hosts != NULL ? QRES_OK : QRES_E_MEMORY;
}

void flood_close(struct flood *flood) {
    free(flood->hosts);
    flood->hosts = NULL;
}

static void tell(const struct flood_host *host, struct qres_effects *effects) {
    for (uint32_t i = 0; i < host->contact_count; i++) {
        struct qres_send *send = &effects->sends[effects->send_count++];

        sim_address(host->contacts[i], &send->to);
        send->size = MESSAGE_SIZE;
        memset(send->bytes, 0, MESSAGE_SIZE);
        qres_store64(send->bytes, host->number);
    }
}

/* What is stored is the number twice. */
static void start(struct flood_host *host,
                  const struct qres_node_event *event) {
    host->starts++;
    host->number = 0;
    if (event->size == 16) {
        host->number = qres_load64(event->bytes);
        host->strange += host->number != qres_load64(event->bytes + 8);
    } else {
        host->strange += event->size != 0;
    }
}

static void step(void *context, uint32_t number, uint32_t worker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects) {
    struct flood *flood = context;
    struct flood_host *host = &flood->hosts[number];
    uint64_t period = flood->scenario->swarm.period_us;

    (void)worker;
    host->backwards += event->now_us < host->last_us;
    host->last_us = event->now_us;
    if (event->kind == QRES_EVENT_START) {
        start(host, event);
    } else if (event->kind == QRES_EVENT_DATAGRAM &&
               qres_load64(event->bytes) > host->number) {
        host->number = qres_load64(event->bytes);
        tell(host, effects);
    } else if (event->kind == QRES_EVENT_TICK &&
               event->now_us / period > host->round) {
        host->round = event->now_us / period;
        host->number++;
        tell(host, effects);
        effects->store_size = 16;
        qres_store64(effects->store, host->number);
        qres_store64(effects->store + 8, host->number);
        effects->notes = QRES_NOTE_SPOKE;
    }
    effects->timer_us = (event->now_us / period + 1) * period;
}

struct sim_program flood_program(struct flood *flood) {
    struct sim_program program = {step, flood, NULL, 0};

    return program;
}
