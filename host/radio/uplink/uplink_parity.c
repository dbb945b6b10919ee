/*
 * uplink_parity.c: finds the boot and the slot of each parity frame.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.3. Parity has no row number,
 * so the data frames that arrived before and after it have to tell.
 */
#include <stdlib.h>

#include "radio_uplink_private.h"

#define LOOSE_COUNT_MAX 16
#define SUM_COUNT_MAX   40
#define REORDER_SLOTS   16
#define LEADING_SLOTS   32 /* before the first data frame that arrived */

/* A parity frame and its neighbours in time among the placed frames. */
struct surroundings {
    const struct uplink_receiver *receiver;
    const struct uplink_list *placed;
    const struct uplink_schema *schema;
    struct uplink_entry *parity;
    const struct uplink_entry *before; /* or NULL */
    const struct uplink_entry *after;  /* or NULL */
    size_t before_index;
    bool follows_held; /* a frame that may be of a new boot */
};

static void find_neighbours(struct surroundings *near,
                            const struct uplink_list *held) {
    for (size_t i = 0; i < near->placed->count; i++) {
        const struct uplink_entry *entry = near->placed->items[i];

        if (uplink_has(entry, UPLINK_REPAIRED)) {
            continue;
        }
        if (!uplink_arrived_before(entry, near->parity)) {
            if (near->after == NULL ||
                uplink_arrived_before(entry, near->after)) {
                near->after = entry;
            }
        } else if (near->before == NULL ||
                   uplink_arrived_before(near->before, entry)) {
            near->before = entry;
            near->before_index = i;
        }
    }
    for (size_t i = 0; i < held->count && near->before != NULL; i++) {
        near->follows_held |=
            uplink_arrived_before(near->before, held->items[i]);
    }
}

/* Takes the boot of `neighbour`, and returns the distance from it in slots. */
static int64_t join(const struct surroundings *near,
                    const struct uplink_entry *neighbour) {
    struct uplink_entry *parity = near->parity;

    parity->boot = neighbour->boot;
    parity->slot = uplink_unwrap(
        parity->bytes[1], uplink_sequence_count(near->schema), neighbour->slot);
    return parity->slot - neighbour->slot;
}

static bool has_schema(const struct surroundings *near,
                       const struct uplink_entry *entry) {
    return entry != NULL && entry->bytes[0] == near->schema->check;
}

/* Whether it could be a late frame from the end of the previous boot. */
static bool suits_previous_boot(const struct surroundings *near) {
    struct uplink_boot boot =
        uplink_boot_at(near->receiver, near->placed, near->before_index);
    const struct uplink_entry *tail =
        boot.begin != 0 ? near->placed->items[boot.begin - 1] : NULL;

    return near->before_index < boot.begin + REORDER_SLOTS &&
           has_schema(near, tail) &&
           llabs(uplink_unwrap(near->parity->bytes[1],
                               uplink_sequence_count(near->schema),
                               tail->slot) -
                 tail->slot) <= REORDER_SLOTS;
}

static bool join_between(const struct surroundings *near) {
    int64_t span;
    int64_t distance;

    if (!has_schema(near, near->before) || near->after == NULL ||
        near->before->boot != near->after->boot) {
        return false;
    }
    span = near->after->slot - near->before->slot;
    distance = join(near, near->before);
    return 2 * llabs(span) < uplink_sequence_count(near->schema) &&
           ((distance > 0 && distance < span) ||
            ((llabs(distance) <= REORDER_SLOTS ||
              llabs(distance - span) <= REORDER_SLOTS) &&
             !suits_previous_boot(near)));
}

/* It follows a data frame sooner than a new boot could reach its number. */
static bool join_before(const struct surroundings *near) {
    const struct uplink_entry *before = near->before;
    const struct uplink_schema *schema = near->schema;
    int64_t missing;

    if (!has_schema(near, before) || !uplink_is_timed(before) ||
        near->follows_held || join(near, before) <= 0) {
        return false;
    }
    missing = uplink_data_index(schema, near->parity->slot) -
              uplink_data_index(schema, before->slot) - 1;
    return (missing == 0 || uplink_data_index(schema, near->parity->bytes[1]) >
                                2 * missing + 1) &&
           missing <= UPLINK_GROUP_MAX &&
           (double)(near->parity->arrival_ns - before->arrival_ns) <=
               (1.5 * (double)missing + 0.5) * before->count *
                   (double)schema->period_ns;
}

/* It precedes the first frame that arrived of a boot, but not the boot. */
static bool join_after(const struct surroundings *near) {
    const struct uplink_entry *after = near->after;
    double elapsed_ns;
    int64_t distance;

    if (!has_schema(near, after) || !uplink_is_timed(after) ||
        (near->before != NULL && near->before->boot == after->boot)) {
        return false;
    }
    distance = join(near, after);
    elapsed_ns = (double)(after->arrival_ns - near->parity->arrival_ns);
    return distance < 0 && distance >= -LEADING_SLOTS &&
           near->parity->bytes[1] < after->bytes[1] &&
           elapsed_ns <= ((double)after->number + after->count + after->age) *
                             (double)near->schema->period_ns *
                             (1 - UPLINK_CLOCK_ERROR);
}

/* Of two sums for one slot, at most one is right; the first is kept. */
static int add_sum(struct uplink_device *device, struct uplink_entry *parity) {
    struct uplink_list *sums = &device->lists[UPLINK_SUMS];

    for (size_t i = 0; i < sums->count; i++) {
        if (sums->items[i]->boot == parity->boot &&
            sums->items[i]->slot == parity->slot) {
            free(parity);
            return QRES_OK;
        }
    }
    if (sums->count >= SUM_COUNT_MAX) {
        uplink_list_delete(sums, 0, 1);
    }
    device->needs_repair = true;
    return uplink_list_append(sums, parity);
}

int uplink_assign_parity(const struct uplink_receiver *receiver,
                         struct uplink_device *device) {
    struct uplink_list *loose = &device->lists[UPLINK_LOOSE];
    int result = QRES_OK;

    for (size_t i = 0; i < loose->count && result == QRES_OK;) {
        struct surroundings near = {
            .receiver = receiver,
            .placed = &device->lists[UPLINK_PLACED],
            .schema = receiver->schemas[loose->items[i]->bytes[0]],
            .parity = loose->items[i]};

        find_neighbours(&near, &device->lists[UPLINK_HELD]);
        if (join_between(&near) || join_before(&near) || join_after(&near)) {
            result = add_sum(device, uplink_list_take(loose, i));
        } else if (loose->count > LOOSE_COUNT_MAX ||
                   device->order - near.parity->order > 4 * LOOSE_COUNT_MAX) {
            uplink_list_delete(loose, i, 1);
        } else {
            i++;
        }
    }
    return result;
}
