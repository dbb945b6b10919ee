/*
 * notify_queue.c: the order and the limits of the waiting notifications.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 4.
 */
#include "notify_queue.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "recorder_alerts.h"

#define BUCKET_COUNT   32768
#define USUAL_PRIORITY 4

enum { LOSS_LINK = NOTIFY_TARGET_MAX, ORDER_LINK }; /* in place of a lane */

struct notify_entry *notify_entry_earlier(const struct notify_entry *entry,
                                          size_t lane) {
    struct notify_entry *earlier = entry->earlier;

    while (earlier != NULL && (earlier->waiting >> lane & 1) == 0) {
        earlier = earlier->earlier;
    }
    return earlier;
}

struct notify_tally *notify_entry_tally(struct notify_entry *entry,
                                        size_t lane) {
    const struct notification *own = &entry->notification;
    struct notify_tally *tally = &entry->progress[lane].tally;

    if (tally->id == 0) {
        *tally = (struct notify_tally){
            .id = entry->serial + own->repeat,
            .first_ms = own->time_ms,
            .opened_ms = own->time_ms,
            .count = !own->is_end && own->repeat == 0,
            .urgency = own->is_end ? URGENCY_NONE : URGENCY_QUIET};
    }
    return tally;
}

unsigned notify_queue_route(const struct notify_queue *queue,
                            enum notification_class class) {
    unsigned targets = 0;

    for (size_t i = 0; i < queue->lane_count; i++) {
        targets |= (queue->lanes[i].classes >> class & 1) << i;
    }
    return targets;
}

/* ---- flows -------------------------------------------------------------- */

static struct notify_link *link_of(struct notify_entry *entry, size_t lane) {
    return lane == LOSS_LINK    ? &entry->loss
           : lane == ORDER_LINK ? &entry->order
                                : &entry->progress[lane].link;
}

/* At the back, unless it is older than all that a flow would lose. */
static void chain_add(struct notify_chain *chain, struct notify_entry *entry,
                      size_t lane) {
    struct notify_link link = {.previous = chain->last};

    if (lane == LOSS_LINK && chain->first != NULL &&
        entry->number < chain->first->number) {
        link = (struct notify_link){.next = chain->first};
    }
    *link_of(entry, lane) = link;
    *(link.previous != NULL ? &link_of(link.previous, lane)->next
                            : &chain->first) = entry;
    *(link.next != NULL ? &link_of(link.next, lane)->previous : &chain->last) =
        entry;
}

static void chain_remove(struct notify_chain *chain, struct notify_entry *entry,
                         size_t lane) {
    const struct notify_link link = *link_of(entry, lane);

    *(link.previous != NULL ? &link_of(link.previous, lane)->next
                            : &chain->first) = link.next;
    *(link.next != NULL ? &link_of(link.next, lane)->previous : &chain->last) =
        link.previous;
}

/* Adds it if it is new. NULL without memory. */
static struct notify_flow *find_flow(struct notify_queue *queue,
                                     const struct notification *own) {
    static const char *const names[] = {
        [NOTIFY_RULE] = "the rule ",
        [NOTIFY_FAILURE] = "the recorder's failures",
        [NOTIFY_INCIDENT] = "automatic alerts in ",
        [NOTIFY_NOTICE] = "notices",
        [NOTIFY_FINDING] = "findings"};
    /* Release 0.6 stored no name of a rule. */
    const char *rule = own->rule != NULL ? own->rule : "of unknown name";
    const size_t shares_size = queue->lane_count * sizeof(struct notify_share);
    unsigned priority = own->priority != 0 ? own->priority : USUAL_PRIORITY;
    struct notify_flow *flow;
    char key[256];
    uint32_t number;

    priority *= NOTIFY_ALERTS >> own->class & 1;
    (void)snprintf(key, sizeof key, "%u%s%s", priority, names[own->class],
                   own->class == NOTIFY_RULE       ? rule
                   : own->class == NOTIFY_INCIDENT ? own->stream
                                                   : "");
    number = name_table_find(&queue->flow_keys, qres_cell_of(key));
    if (number != NAME_NONE) {
        return queue->flows.items[number];
    }
    flow = calloc(1, sizeof *flow + shares_size + strlen(key));
    if (flow == NULL || ARRAY_RESERVE(&queue->flows, 1) != QRES_OK ||
        name_table_add(&queue->flow_keys, qres_cell_of(key)) == NAME_NONE) {
        free(flow);
        return NULL;
    }
    flow->name = memcpy(flow->shares + queue->lane_count, key + 1, strlen(key));
    flow->class = own->class;
    flow->priority = priority;
    return queue->flows.items[queue->flows.count++] = flow;
}

static bool is_expendable(const struct notify_entry *entry) {
    return entry->is_single || entry->later != NULL;
}

/* Puts the entry into the chain of losses for its state, if it is kept. */
static void rank_loss(struct notify_entry *entry, bool is_kept) {
    enum notify_loss loss = entry->waiting == 0    ? LOSS_DELIVERED
                            : is_expendable(entry) ? LOSS_EXPENDABLE
                                                   : LOSS_LATEST;
    struct notify_chain *losses =
        is_kept && entry->running == 0 ? &entry->flow->losses[loss] : NULL;

    if (entry->losses != losses && entry->losses != NULL) {
        chain_remove(entry->losses, entry, LOSS_LINK);
    }
    if (entry->losses != losses && losses != NULL) {
        chain_add(losses, entry, LOSS_LINK);
    }
    entry->losses = losses;
}

/* Adds the entry to the counts, or with a `sign` of -1 removes it. */
static void count_entry(struct notify_queue *queue,
                        const struct notify_entry *entry, int sign) {
    const size_t expendable = is_expendable(entry) ? (size_t)sign : 0;

    queue->count += (size_t)sign;
    queue->expendable_counts[notify_entry_is_alert(entry)] += expendable;
    entry->flow->count += (size_t)sign;
    entry->flow->expendable_count += expendable;
}

/* ---- entries ------------------------------------------------------------ */

static struct notify_entry **find_latest(struct notify_queue *queue,
                                         uint64_t subject) {
    struct notify_entry **link = &queue->latest[subject % BUCKET_COUNT];

    while (*link != NULL && (*link)->subject != subject) {
        link = &(*link)->next_latest;
    }
    return link;
}

struct notify_entry *notify_queue_find(struct notify_queue *queue,
                                       uint64_t subject) {
    return queue->count != 0 ? *find_latest(queue, subject) : NULL;
}

static void set_later(struct notify_queue *queue, struct notify_entry *entry,
                      struct notify_entry *later) {
    count_entry(queue, entry, -1);
    entry->later = later;
    count_entry(queue, entry, 1);
    rank_loss(entry, true);
}

/* The copy waits for no target yet. */
static struct notify_entry *copy_entry(const struct notify_entry *model,
                                       size_t lane_count) {
    struct notification moved = model->notification;
    const char **texts[] = {&moved.kind, &moved.stream, &moved.series,
                            &moved.text, &moved.title,  &moved.message,
                            &moved.line, &moved.rule,   &moved.to};
    struct notify_entry *entry = alert_pack_strings(
        sizeof *model + lane_count * sizeof model->progress[0], texts,
        sizeof texts / sizeof texts[0]);

    if (entry != NULL) {
        *entry = *model;
        entry->notification = moved;
        entry->waiting = 0;
    }
    return entry;
}

struct notify_entry *notify_queue_add(struct notify_queue *queue,
                                      const struct notify_entry *model) {
    struct notify_flow *flow = find_flow(queue, &model->notification);
    struct notify_entry *entry = copy_entry(model, queue->lane_count);
    struct notify_entry **latest;

    if (queue->latest == NULL) {
        queue->latest = calloc(BUCKET_COUNT, sizeof(struct notify_entry *));
    }
    if (flow == NULL || entry == NULL || queue->latest == NULL) {
        free(entry);
        return NULL;
    }
    latest = find_latest(queue, model->subject);
    entry->flow = flow;
    entry->number = queue->next_number++;
    chain_add(&queue->entries, entry, ORDER_LINK);
    count_entry(queue, entry, 1);
    notify_queue_set_waiting(queue, entry, model->waiting);
    entry->earlier = *latest;
    *latest = entry;
    if (entry->earlier != NULL) {
        entry->next_latest = entry->earlier->next_latest;
        set_later(queue, entry->earlier, entry);
        notify_queue_release(queue, entry->earlier);
    }
    return entry;
}

void notify_queue_set_waiting(struct notify_queue *queue,
                              struct notify_entry *entry, unsigned waiting) {
    for (size_t i = 0; i < queue->lane_count; i++) {
        struct notify_share *share = &entry->flow->shares[i];

        if (((waiting & ~entry->waiting) >> i & 1) != 0) {
            queue->lanes[i].waiting_count++;
            chain_add(&share->waiting, entry, i);
            share->cursor = share->cursor != NULL ? share->cursor : entry;
        } else if (((entry->waiting & ~waiting) >> i & 1) != 0) {
            queue->lanes[i].waiting_count--;
            chain_remove(&share->waiting, entry, i);
            if (share->cursor == entry) {
                share->cursor = entry->progress[i].link.next;
            }
        }
        /* A new target may inherit the tally of a removed one. */
        if ((waiting >> i & 1) == 0 &&
            ((waiting & NOTIFY_REMOVED_TARGET) == 0 ||
             queue->lanes[i].is_restored)) {
            entry->progress[i] = (struct notify_progress){0};
        }
    }
    queue->waiting_count += waiting != 0;
    queue->waiting_count -= entry->waiting != 0;
    entry->waiting = waiting;
    entry->audience |= waiting;
    rank_loss(entry, true);
}

void notify_queue_set_running(struct notify_entry *entry, size_t lane,
                              bool is_running) {
    entry->running &= ~(1u << lane);
    entry->running |= (unsigned)is_running << lane;
    rank_loss(entry, true);
}

void notify_queue_remove(struct notify_queue *queue,
                         struct notify_entry *entry) {
    notify_queue_set_waiting(queue, entry, 0);
    if (queue->unprinted == entry) {
        queue->unprinted = entry->order.next;
    }
    if (entry->earlier != NULL) {
        set_later(queue, entry->earlier, entry->later);
        entry->earlier->next_latest = entry->next_latest;
    }
    if (entry->later != NULL) {
        entry->later->earlier = entry->earlier;
    } else {
        *find_latest(queue, entry->subject) =
            entry->earlier != NULL ? entry->earlier : entry->next_latest;
    }
    chain_remove(&queue->entries, entry, ORDER_LINK);
    count_entry(queue, entry, -1);
    rank_loss(entry, false);
    free(entry);
}

void notify_queue_release(struct notify_queue *queue,
                          struct notify_entry *entry) {
    if (entry->waiting == 0 &&
        (is_expendable(entry) || entry->notification.is_end ||
         !notify_entry_is_alert(entry))) {
        notify_queue_remove(queue, entry);
    }
}

/* ---- limits ------------------------------------------------------------- */

static bool exceeds_expendable(const struct notify_queue *queue,
                               bool is_alert) {
    return queue->expendable_counts[is_alert] >
           (is_alert ? NOTIFY_HISTORY_MAX : NOTIFY_TRANSIENT_MAX);
}

/* The entry that a flow would lose, and the `size` by which it competes. */
static struct notify_entry *find_loss(const struct notify_queue *queue,
                                      const struct notify_flow *flow,
                                      size_t *size) {
    const bool is_alert = flow->priority != 0;
    struct notify_entry *entry = NULL;

    if (queue->count <= NOTIFY_ENTRY_MAX) {
        *size =
            exceeds_expendable(queue, is_alert) ? flow->expendable_count : 0;
        return flow->losses[LOSS_EXPENDABLE].first;
    }
    for (size_t i = 0; i < LOSS_COUNT && entry == NULL; i++) {
        entry = flow->losses[i].first;
    }
    /* Notices and findings never displace an alert. */
    *size = flow->count + (!is_alert && entry != NULL ? queue->count : 0);
    return entry;
}

/* If the largest flow is in running attempts, no other pays in its place. */
struct notify_entry *
notify_queue_find_excess(const struct notify_queue *queue) {
    struct notify_entry *found = NULL;
    unsigned priority = 0;
    size_t size_max = 0;

    if (queue->count <= NOTIFY_ENTRY_MAX && !exceeds_expendable(queue, false) &&
        !exceeds_expendable(queue, true)) {
        return NULL;
    }
    for (size_t i = 0; i < queue->flows.count; i++) {
        const struct notify_flow *flow = queue->flows.items[i];
        size_t size;
        struct notify_entry *entry = find_loss(queue, flow, &size);

        if (size > size_max ||
            (size == size_max && flow->priority < priority)) {
            size_max = size;
            priority = flow->priority;
            found = entry;
        }
    }
    return found;
}

void notify_queue_clear(struct notify_queue *queue) {
    while (queue->entries.first != NULL) {
        notify_queue_remove(queue, queue->entries.first);
    }
    for (size_t i = 0; i < queue->flows.count; i++) {
        free(queue->flows.items[i]);
    }
    ARRAY_FREE(&queue->flows);
    name_table_free(&queue->flow_keys);
    qres_buffer_free(&queue->records);
    free(queue->latest);
    queue->latest = NULL;
    notify_history_expire(queue, INT64_MAX);
}
