/*
 * event_memory.c: the parts of a node that outlive a step.
 *
 * Module: swarm/member. Spec: spec/event_log.md 3.
 */
#include "event_memory.h"

#include <string.h>

#include "qres/roster.h"

struct event_memory event_memory_of(const struct member_inside *inside) {
    /* Its bytes are others where numbers are kept in another order. */
    static uint64_t order = UINT64_C(0x0102030405060708);
    const struct qres_node_parts *parts = inside->parts;
    const struct qres_swarm_policy *policy = &parts->config->policy;
    struct qres_roster *roster = inside->roster;

    QRES_ASSERT(parts->window_size == 0);
    return (struct event_memory){
        {{&order, sizeof order},
         {inside->node, sizeof *inside->node},
         {parts->window, qres_window_size(policy)},
         {parts->mind, parts->mind != NULL ? sizeof *parts->mind : 0},
         {parts->cures, parts->cures != NULL ? sizeof *parts->cures : 0},
         {parts->judge, parts->judge != NULL ? sizeof *parts->judge : 0},
         {&roster->count, sizeof roster->count},
         {&roster->uses, sizeof roster->uses},
         {roster->entries, roster->capacity * sizeof *roster->entries},
         {parts->merged, policy->dimension * sizeof *parts->merged},
         {parts->assemblies,
          parts->assembly_count * sizeof *parts->assemblies}}};
}

size_t event_memory_size(const struct event_memory *memory) {
    size_t size = 0;

    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        size += 4 + memory->parts[i].size;
    }
    return size;
}

int event_memory_restore(const struct event_memory *memory, const uint8_t *in,
                         size_t size) {
    const uint8_t *at = in;

    if (size != event_memory_size(memory) ||
        memcmp(in + 4, memory->parts[0].bytes, memory->parts[0].size) != 0) {
        return QRES_E_VERSION;
    }
    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        if (qres_load32(at) != memory->parts[i].size) {
            return QRES_E_VERSION;
        }
        at += 4 + memory->parts[i].size;
    }
    for (unsigned i = 0; i < EVENT_MEMORY_PARTS; i++) {
        size_t own = memory->parts[i].size;

        if (own != 0) {
            memcpy(memory->parts[i].bytes, in + 4, own);
        }
        in += 4 + own;
    }
    return QRES_OK;
}
