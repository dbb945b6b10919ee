/*
 * masked_work.c: steps of a masked round, off the loop.
 *
 * Module: recorder/node. Spec: spec/masking.md 4 and 9. A proof takes a tenth
 * of a second, and each update is on the disk before it leaves.
 */

#include "fault.h"
#include "link_udp.h"
#include "mask_seat.h"
#include "mask_storage.h"
#include "recorder_node_private.h"

#include <stdlib.h>
#include <string.h>

/* ---- lists --------------------------------------------------------------- */

struct masked_note *masked_note_add(struct masked_note **list,
                                    const uint8_t *bytes, size_t size) {
    struct masked_note *note = malloc(sizeof *note + size);

    if (note == NULL) {
        return NULL;
    }
    while (*list != NULL) {
        list = &(*list)->next;
    }
    memset(note, 0, sizeof *note);
    note->size = size;
    if (size != 0) {
        memcpy(note->bytes, bytes, size);
    }
    *list = note;
    return note;
}

void masked_notes_free(struct masked_note **list) {
    while (*list != NULL) {
        struct masked_note *next = (*list)->next;

        free(*list);
        *list = next;
    }
}

static unsigned count_owing(const struct masked_rounds *masked) {
    unsigned count = 0;

    for (uint32_t rest = masked->memory.debts.owing; rest != 0;
         rest &= rest - 1) {
        count++;
    }
    return count;
}

/* ---- what the seat wants ------------------------------------------------- */

static int keep(struct masked_rounds *masked) {
    struct fault fault = {0};
    int result =
        mask_memory_write(&masked->memory, masked->memory_path, &fault);

    masked->outcome.is_failing = result != QRES_OK;
    return result;
}

/* An update is spent before anybody can have it. */
static int spend(struct masked_rounds *masked) {
    bool is_share = masked_shares_noise(masked);
    int result = is_share ? masked_charge_share(masked) : QRES_OK;

    if (result != QRES_OK) {
        return result;
    }
    if (!masked_has_committee(masked)) {
        mask_memory_spend(&masked->memory, &masked->round,
                          is_share ? masked->period : masked->values);
    } else if (!is_share) {
        memcpy(masked->memory.spent, masked->submission_hash, MASK_HASH_SIZE);
    }
    return keep(masked);
}

static int give_out(struct masked_rounds *masked,
                    const struct mask_effect *effect) {
    struct masked_note *note;
    int result = QRES_OK;

    if (effect->bytes[0] == MASK_UPLOAD && !effect->is_evidence) {
        bool is_late = masked_has_committee(masked) &&
                       link_udp_now() >= masked->upload_end_us;

        masked->outcome.is_late = is_late;
        result = is_late ? QRES_E_STATE : spend(masked);
    }
    if (result != QRES_OK || effect->to == masked->sitter.position) {
        return result;
    }
    note = masked_note_add(&masked->out, effect->bytes, effect->size);
    if (note == NULL) {
        return QRES_E_MEMORY;
    }
    note->to = effect->to;
    return QRES_OK;
}

static void take_sum(struct masked_rounds *masked,
                     const struct mask_effect *effect) {
    size_t dimension = masked->round.rules.dimension;

    if (masked_has_committee(masked)) {
        masked_compute_mean(masked, effect);
        dimension = 0; /* the committee stores the model */
    }
    masked->memory.dimension = (uint8_t)dimension;
    masked->memory.count = effect->count;
    memcpy(masked->memory.sums, effect->sums, dimension * sizeof(int32_t));
    masked->outcome.has_sum = true;
    masked->outcome.is_in = effect->is_in;
    masked->outcome.is_over = true;
    (void)keep(masked); /* else the next start lacks it, and no more */
}

static int do_effect(void *context, const struct mask_effect *effect) {
    struct masked_rounds *masked = context;
    struct masked_outcome *outcome = &masked->outcome;

    switch (effect->kind) {
    case MASK_STORE:
        masked->memory.mark = effect->mark;
        return keep(masked);
    case MASK_SEND:
        return give_out(masked, effect);
    case MASK_BLAME:
        if (outcome->blame_count < MASKED_BLAMES) {
            outcome->blames[outcome->blame_count].who = effect->who;
            outcome->blames[outcome->blame_count++].fault = effect->fault;
        }
        break;
    case MASK_SUM:
        take_sum(masked, effect);
        break;
    case MASK_VOID:
        outcome->is_over = true;
        outcome->reason = effect->reason;
        break;
    }
    return QRES_OK;
}

/* ---- rounds -------------------------------------------------------------- */

static void send_keys(struct masked_rounds *masked, struct mask_mark mark) {
    uint8_t fresh[32];
    const struct mask_event event = {.kind = MASK_BEGIN,
                                     .values = masked->values,
                                     .fresh = fresh,
                                     .mark = mark};

    node_keys_random(fresh, sizeof fresh);
    /* A failure of the disk is reported through the outcome. */
    (void)!mask_seat_begin(masked->seat, &event);
    ristretto_wipe(fresh, sizeof fresh);
}

/*
 * Who has no update adds nothing, but collects those of the others if it is its
 * turn. After a restart in the middle of a round it does not even that, as it
 * could say two things.
 */
static void begin(struct masked_rounds *masked, enum masked_part part) {
    const struct mask_seat_port port = {do_effect, masked};
    bool speaks = part == MASKED_SUBMITS &&
                  mask_memory_check(
                      &masked->memory, &masked->round,
                      masked->is_release ? NULL : masked->values) == QRES_OK;

    mask_seat_close(masked->seat);
    masked->seat = NULL;
    if (masked->memory.mark.roster != masked->round.rules.number) {
        /* Other groups: nobody is known by its position any more. */
        memset(&masked->memory.debts, 0, sizeof masked->memory.debts);
    }
    mask_debts_expire(&masked->memory.debts, &masked->round);
    if (part == MASKED_RESTS ||
        mask_memory_check(&masked->memory, &masked->round, NULL) != QRES_OK ||
        (!speaks && masked->round.aggregator != masked->sitter.position)) {
        return;
    }
    masked->seat = mask_seat_open(&masked->round, &masked->sitter, &port);
    if (masked->seat == NULL) {
        return;
    }
    if (speaks) {
        send_keys(masked, masked->memory.mark);
        return;
    }
    masked->memory.mark.roster = masked->round.rules.number;
    masked->memory.mark.round = masked->round.number + UINT64_C(1);
    if (keep(masked) != QRES_OK) {
        mask_seat_close(masked->seat);
        masked->seat = NULL;
    }
}

/*
 * Adds an update to a round that began without one. An aggregator has marked
 * the round itself, and its seat accepts only one update.
 */
static void join(struct masked_rounds *masked) {
    const struct mask_mark mark = {masked->round.rules.number,
                                   masked->round.number};

    if (masked->seat == NULL) {
        begin(masked, MASKED_SUBMITS);
    } else if (mask_seat_gathers(masked->seat)) {
        send_keys(masked, mark);
    }
}

static void hear(struct masked_rounds *masked, const struct masked_note *note) {
    unsigned before = count_owing(masked);

    mask_seat_hear(masked->seat, note->bytes, note->size);
    masked->outcome.proved += count_owing(masked) < before;
}

void masked_work(struct masked_rounds *masked) {
    bool is_failing = masked->outcome.is_failing;

    memset(&masked->outcome, 0, sizeof masked->outcome);
    masked->outcome.is_failing = is_failing; /* until it is written again */
    if (masked->seat != NULL) {
        mask_seat_go_on(masked->seat);
    }
    for (const struct masked_note *note = masked->taken; note != NULL;
         note = note->next) {
        if (note->kind == MASKED_BEGIN) {
            begin(masked, (enum masked_part)note->to);
        } else if (note->kind == MASKED_JOIN) {
            join(masked);
        } else if (masked->seat != NULL && note->kind == MASKED_HEAR) {
            hear(masked, note);
        } else if (masked->seat != NULL) {
            mask_seat_pass(masked->seat, note->to);
        }
    }
    if (masked_shares_noise(masked)) { /* the seat has its own copy */
        ristretto_wipe(masked->values, sizeof masked->values);
    }
    if (masked->outcome.proved != 0) {
        (void)keep(masked); /* else they are asked again, and no more */
    }
    if (masked->seat != NULL) {
        masked->outcome.verdicts = mask_seat_verdicts(masked->seat);
    }
    masked->outcome.is_gathering =
        masked->seat != NULL && mask_seat_gathers(masked->seat);
    masked->outcome.is_waiting =
        masked->seat != NULL && mask_seat_waits(masked->seat);
    masked_notes_free(&masked->taken);
}
