/*
 * table_ahead.c: groups of a text table, read ahead of the one who codes them.
 *
 * Module: file/write.
 */
#include "table_ahead.h"

#include <stdlib.h>

/* As many groups as the encoder gathers for its threads, and the one in use. */
static uint32_t choose_slots(const struct pack_job *job, uint32_t columns) {
    return 2 + 2 * job->crew.worker_count / (columns + 1);
}

static int read_group(struct table_ahead *ahead, struct table_slot *slot) {
    const struct qres_table_group *group = NULL;
    int result = qres_table_encoder_next(ahead->source, &group);

    slot->group.rows = 0;
    if (result != QRES_OK || group == NULL) {
        return result;
    }
    return qres_table_encoder_trade(ahead->source, &slot->group);
}

static bool make_slot(void *context, uint32_t index) {
    struct table_ahead *ahead = context;
    struct table_slot *slot = &ahead->slots[index];

    slot->result = read_group(ahead, slot);
    slot->bytes = ahead->counts.bytes;
    return slot->result == QRES_OK && slot->group.rows != 0;
}

bool table_ahead_open(struct table_ahead *ahead,
                      struct qres_table_encoder *source,
                      struct rewritten_input *text) {
    const struct pack_job *job = text->job;
    struct pack_counts *counts = text->counts;
    struct fault *fault = text->fault;

    if (job->crew.worker_count <= 1) {
        return false;
    }
    ahead->source = source;
    ahead->text = text;
    ahead->slot_count = choose_slots(job, counts->columns);
    ahead->slots = calloc(ahead->slot_count, sizeof *ahead->slots);
    ahead->job = *job;
    ahead->job.progress.call = NULL; /* the caller hears in its own thread */
    ahead->counts = *counts;
    text->job = &ahead->job;
    text->counts = &ahead->counts;
    text->fault = &ahead->fault;
    if (ahead->slots == NULL ||
        qres_ahead_open(&ahead->thread, ahead->slot_count, make_slot, ahead) !=
            QRES_OK) {
        text->job = job;
        text->counts = counts;
        text->fault = fault;
        free(ahead->slots);
        ahead->slots = NULL;
    }
    return ahead->slots != NULL;
}

int table_ahead_next(struct table_ahead *ahead, struct table_slot **slot,
                     struct fault *fault) {
    *slot = &ahead->slots[qres_ahead_take(ahead->thread)];
    /* After a failure the thread has ended. */
    if ((*slot)->result != QRES_OK && ahead->fault.result != QRES_OK) {
        *fault = ahead->fault;
    }
    return (*slot)->result;
}

void table_ahead_close(struct table_ahead *ahead) {
    qres_ahead_close(ahead->thread);
    for (uint32_t i = 0; ahead->slots != NULL && i < ahead->slot_count; i++) {
        qres_table_group_free(&ahead->slots[i].group);
    }
    free(ahead->slots);
}
