/*
 * notify_queue.c: the order and the limits of the waiting notifications.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 4.
 */
#include "notify_queue.h"

#include <stdlib.h>
#include <string.h>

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

static struct notify_entry **find_latest(struct notify_queue *queue,
                                         uint64_t subject) {
    struct notify_entry **link = &queue->latest[subject % NOTIFY_BUCKET_COUNT];

    while (*link != NULL && (*link)->subject != subject) {
        link = &(*link)->next_latest;
    }
    return link;
}

struct notify_entry *notify_queue_find(struct notify_queue *queue,
                                       uint64_t subject) {
    return *find_latest(queue, subject);
}

static bool is_expendable(const struct notify_entry *entry) {
    return entry->is_single || entry->later != NULL;
}

static void set_later(struct notify_queue *queue, struct notify_entry *entry,
                      struct notify_entry *later) {
    size_t *count = &queue->expendable_counts[notify_entry_is_alert(entry)];

    *count -= is_expendable(entry);
    entry->later = later;
    *count += is_expendable(entry);
}

static struct notify_entry *copy_entry(const struct notify_entry *model,
                                       size_t lane_count) {
    struct notification moved = model->notification;
    const char **texts[] = {&moved.kind, &moved.stream, &moved.series,
                            &moved.text, &moved.title,  &moved.message,
                            &moved.line, &moved.rule,   &moved.to};
    size_t size = sizeof *model + lane_count * sizeof model->progress[0];
    struct notify_entry *entry;
    char *space;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        size += *texts[i] != NULL ? strlen(*texts[i]) + 1 : 0;
    }
    entry = calloc(1, size);
    if (entry == NULL) {
        return NULL;
    }
    space = (char *)(entry->progress + lane_count);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (*texts[i] != NULL) {
            size = strlen(*texts[i]) + 1;
            *texts[i] = memcpy(space, *texts[i], size);
            space += size;
        }
    }
    entry->notification = moved;
    entry->subject = model->subject;
    entry->serial = model->serial;
    entry->sent_s = model->sent_s;
    entry->audience = model->audience;
    entry->is_single = model->is_single;
    entry->pacing = model->pacing;
    return entry;
}

struct notify_entry *notify_queue_add(struct notify_queue *queue,
                                      const struct notify_entry *model) {
    struct notify_entry *entry = copy_entry(model, queue->lane_count);
    struct notify_entry **latest = find_latest(queue, model->subject);

    if (entry == NULL) {
        return NULL;
    }
    entry->previous = queue->last;
    *(queue->last != NULL ? &queue->last->next : &queue->first) = entry;
    queue->last = entry;
    queue->count++;
    queue->expendable_counts[notify_entry_is_alert(entry)] += entry->is_single;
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
        queue->lanes[i].waiting_count += waiting >> i & 1;
        queue->lanes[i].waiting_count -= entry->waiting >> i & 1;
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
}

void notify_queue_remove(struct notify_queue *queue,
                         struct notify_entry *entry) {
    notify_queue_set_waiting(queue, entry, 0);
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
    *(entry == queue->first ? &queue->first : &entry->previous->next) =
        entry->next;
    *(entry->next == NULL ? &queue->last : &entry->next->previous) =
        entry->previous;
    queue->count--;
    queue->expendable_counts[notify_entry_is_alert(entry)] -=
        is_expendable(entry);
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

static struct notify_entry *find_expendable(const struct notify_queue *queue,
                                            bool is_alert) {
    struct notify_entry *entry =
        queue->expendable_counts[is_alert] != 0 ? queue->first : NULL;

    while (entry != NULL && (entry->running != 0 || !is_expendable(entry) ||
                             notify_entry_is_alert(entry) != is_alert)) {
        entry = entry->next;
    }
    return entry;
}

/* The entry with the highest rank is missed least. */
static unsigned rank_loss(const struct notify_entry *entry) {
    return (entry->waiting == 0 ? 32u : 0) +
           (notify_entry_is_alert(entry) ? 0 : 16u) +
           (is_expendable(entry) ? 8u : 0) + entry->notification.class;
}

struct notify_entry *
notify_queue_find_excess(const struct notify_queue *queue) {
    struct notify_entry *found = NULL;

    if (queue->expendable_counts[false] > NOTIFY_TRANSIENT_MAX) {
        return find_expendable(queue, false);
    }
    if (queue->expendable_counts[true] > NOTIFY_HISTORY_MAX) {
        return find_expendable(queue, true);
    }
    if (queue->count <= NOTIFY_ENTRY_MAX) {
        return NULL;
    }
    for (struct notify_entry *each = queue->first; each != NULL;
         each = each->next) {
        if (each->running == 0 &&
            (found == NULL || rank_loss(each) > rank_loss(found))) {
            found = each;
        }
    }
    return found;
}

void notify_queue_clear(struct notify_queue *queue) {
    while (queue->first != NULL) {
        notify_queue_remove(queue, queue->first);
    }
    notify_history_expire(queue, INT64_MAX);
}
