/*
 * uplink_placement.c: finds the boot and the row position of each data frame.
 *
 * Module: protocol/frames. Spec: spec/uplink.md 7.2. A frame with more than one
 * plausible position is held until later frames rule out all but one.
 */
#include <math.h>
#include <stdlib.h>

#include "uplink_boot.h"

#define HELD_COUNT_MAX   16
#define HELD_AGE_MAX     64 /* valid frames of the device that arrive later */
#define DELAY_FRAMES_MAX 16 /* by which the link may reorder a frame */
#define GAP_FRAMES_MAX   4  /* that an unconfirmed, early frame may skip */
#define LONG_BOOT_FRAMES 32 /* more than a new boot plausibly loses at once */
#define REFERENCE_COUNT  3
#define INTERVAL_COUNT   8

/* A frame that is being placed. */
struct candidate {
    const struct uplink_receiver *receiver;
    struct uplink_device *device;
    const struct uplink_list *placed;
    const struct uplink_entry *entry;
    const struct uplink_schema *schema;
    struct uplink_boot current; /* at its arrival; the count is 0 if none */
    bool could_be_reboot;
    bool has_times; /* the device's frames arrive in real time */

    struct uplink_boot boot; /* the result */
    struct uplink_fit fit;
    bool is_on_time;
};

enum verdict { HOLD, INSERT, INSERT_DELAYED, OPEN_BOOT };

static bool is_confirmed(const struct uplink_entry *entry) {
    return uplink_has(entry, UPLINK_PAIRED) ||
           (uplink_has(entry, UPLINK_MARKED) &&
            !uplink_has(entry, UPLINK_ECHO));
}

/* ---- time --------------------------------------------------------------- */

/* The frames that arrived nearest in time; several, as one may be late. */
static size_t find_references(const struct uplink_boot *boot, int64_t time_ns,
                              const struct uplink_entry **found) {
    size_t count = 0;

    for (size_t i = boot->count; i-- != 0;) {
        const struct uplink_entry *entry = boot->entries[i];
        int64_t distance = llabs(entry->arrival_ns - time_ns);
        size_t at = count;

        if (!uplink_is_timed(entry)) {
            continue;
        }
        for (; at != 0 && llabs(found[at - 1]->arrival_ns - time_ns) > distance;
             at--) {
            found[at] = found[at - 1];
        }
        found[at] = entry;
        count += count < REFERENCE_COUNT;
    }
    return count;
}

/* The position at which the entry would have arrived exactly on time. */
static double timely_row(const struct uplink_boot *boot,
                         const struct uplink_entry *reference,
                         const struct uplink_entry *entry) {
    return (double)(uplink_sent_row(reference) + 1 - entry->count -
                    entry->age) +
           (double)(entry->arrival_ns - reference->arrival_ns) /
               boot->period_ns;
}

static double tolerance_rows(const struct uplink_boot *boot,
                             const struct uplink_fit *fit) {
    return uplink_boot_tolerance(boot,
                                 (double)(fit->row - fit->reference->row)) /
           boot->period_ns;
}

/* After a long outage, many row numbers are on time; that confirms nothing. */
static bool fit_on_time(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit) {
    const struct uplink_entry *references[REFERENCE_COUNT + 1];
    size_t count = find_references(boot, entry->arrival_ns, references);

    for (size_t i = 0; i < count; i++) {
        double row = timely_row(boot, references[i], entry);

        if (uplink_boot_fit(boot, entry, references[i], llround(row), fit) &&
            fabs(row - (double)fit->row) <= tolerance_rows(boot, fit) &&
            (is_confirmed(entry) ||
             16 * tolerance_rows(boot, fit) <=
                 (double)uplink_row_modulus(entry, references[i]))) {
            return true;
        }
    }
    return false;
}

/* The latest time at which the boot of a frame can have begun. */
static double latest_start_ns(const struct uplink_entry *entry,
                              double period_ns) {
    return (double)entry->arrival_ns -
           ((double)entry->number + entry->count - 1 + entry->age) * period_ns *
               (1 - UPLINK_CLOCK_ERROR);
}

/* The first or last frame with a meaningful arrival time, if there is one. */
static const struct uplink_entry *timed_edge(const struct uplink_boot *boot,
                                             bool is_last) {
    const struct uplink_entry *entry = boot->entries[0];

    for (size_t i = 0; i < boot->count; i++) {
        entry = boot->entries[is_last ? boot->count - 1 - i : i];
        if (uplink_is_timed(entry)) {
            break;
        }
    }
    return entry;
}

/* When a boot's last frame was sent, allowing for delay of the last frames. */
static double sent_tail_ns(const struct uplink_boot *boot) {
    const struct uplink_entry *last = timed_edge(boot, true);
    double time_ns = (double)last->arrival_ns;

    for (size_t i = boot->count;
         i-- != 0 && boot->count - i <= REFERENCE_COUNT + 1;) {
        const struct uplink_entry *entry = boot->entries[i];
        int64_t rows = uplink_sent_row(last) - uplink_sent_row(entry);

        if (uplink_is_timed(entry) && rows > 0) {
            time_ns = fmin(time_ns, (double)entry->arrival_ns +
                                        (double)rows * boot->period_ns);
        }
    }
    return time_ns;
}

static bool could_be_reboot(const struct candidate *candidate) {
    const struct uplink_boot *boot = &candidate->current;
    double period_ns = boot->schema == candidate->schema
                           ? boot->period_ns
                           : (double)candidate->schema->period_ns;

    return boot->count == 0 ||
           latest_start_ns(candidate->entry, period_ns) + UPLINK_JITTER_NS >=
               sent_tail_ns(boot);
}

/* False for a file or backlog, whose arrival times mean nothing. */
static bool has_times(const struct candidate *candidate) {
    const struct uplink_entry *later = NULL;
    size_t count = 0;
    size_t bursts = 0;

    for (size_t i = candidate->current.begin + candidate->current.count;
         i-- != 0 && count < INTERVAL_COUNT;) {
        const struct uplink_entry *entry = candidate->placed->items[i];

        if (uplink_is_timed(entry)) {
            count += later != NULL;
            bursts += later != NULL &&
                      uplink_is_burst(candidate->schema, entry, later);
            later = entry;
        }
    }
    return 2 * bursts < count;
}

/* ---- evidence for a position -------------------------------------------- */

/* Whether rows at this position would precede the next boot. */
static bool precedes_next_boot(const struct candidate *candidate,
                               const struct uplink_boot *boot,
                               const struct uplink_fit *fit) {
    const struct uplink_entry *entry = candidate->entry;
    const struct uplink_entry *last = timed_edge(boot, true);
    size_t end = boot->begin + boot->count;
    struct uplink_boot next;
    double rows;

    if (fit->index != boot->count || end == candidate->placed->count) {
        return true;
    }
    next = uplink_boot_at(candidate->receiver, candidate->placed, end);
    rows = (double)(fit->row + entry->count - 1 - uplink_sent_row(last));
    return (double)last->arrival_ns +
               (rows - 1) * boot->period_ns * (1 - UPLINK_CLOCK_ERROR) <=
           latest_start_ns(timed_edge(&next, false), next.period_ns) +
               UPLINK_JITTER_NS;
}

/* Later than its position predicts, but by no more than a link reorders. */
static bool fit_delayed(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit) {
    const struct uplink_entry *last = timed_edge(boot, true);
    double row = timely_row(boot, last, entry);
    double delay;

    if (!uplink_boot_fit(boot, entry, last, uplink_end_row(last), fit)) {
        return false;
    }
    delay = row - (double)fit->row;
    return delay > 0 &&
           delay <= DELAY_FRAMES_MAX * fmax(entry->count, last->count) &&
           fit->distance <= (int64_t)DELAY_FRAMES_MAX * entry->count;
}

typedef bool fit_function(const struct uplink_boot *boot,
                          const struct uplink_entry *entry,
                          struct uplink_fit *fit);

/* Returns the number of boots that fit, and selects the latest of them. */
static size_t find_boots(struct candidate *candidate, fit_function *fits,
                         size_t count_max) {
    size_t count = 0;

    for (size_t end = candidate->placed->count;
         end != 0 && count < count_max;) {
        struct uplink_boot boot =
            uplink_boot_at(candidate->receiver, candidate->placed, end - 1);
        struct uplink_fit fit;

        if (boot.schema == candidate->schema &&
            fits(&boot, candidate->entry, &fit) &&
            precedes_next_boot(candidate, &boot, &fit) && count++ == 0) {
            candidate->boot = boot;
            candidate->fit = fit;
        }
        end = boot.begin;
    }
    return count;
}

static bool is_tail(const struct candidate *candidate) {
    return candidate->fit.index == candidate->boot.count;
}

/* Whether the current boot went on after the candidate had arrived. */
static bool has_continued(const struct candidate *candidate) {
    return candidate->current.count != 0 &&
           uplink_arrived_before(candidate->entry,
                                 timed_edge(&candidate->current, true));
}

/* Selects its position in the current boot by the numbers alone. */
static bool fit_by_numbers(struct candidate *candidate) {
    const struct uplink_boot *boot = &candidate->current;
    const struct uplink_entry *tail;

    if (boot->count == 0 || boot->schema != candidate->schema) {
        return false;
    }
    tail = uplink_boot_tail(boot);
    candidate->boot = *boot;
    return uplink_boot_fit(boot, candidate->entry, tail, uplink_end_row(tail),
                           &candidate->fit) &&
           4 * llabs(candidate->fit.row - tail->row) <=
               uplink_row_modulus(candidate->entry, tail) + 4 * tail->count;
}

/* For the result of fit_by_numbers(). */
static bool is_enough(const struct candidate *candidate) {
    const struct uplink_entry *entry = candidate->entry;
    const struct uplink_entry *tail = uplink_boot_tail(&candidate->boot);

    if (candidate->could_be_reboot) { /* or else the device paused */
        return uplink_has(entry, UPLINK_PAIRED) && is_tail(candidate) &&
               candidate->fit.distance == 0 &&
               tail->number > LONG_BOOT_FRAMES * (uint32_t)tail->count;
    }
    if (!is_tail(candidate) &&
        (candidate->has_times ||
         (uplink_has(entry, UPLINK_MARKED) && !has_continued(candidate)))) {
        return false;
    }
    return is_confirmed(entry) ||
           candidate->fit.distance <= (int64_t)GAP_FRAMES_MAX * entry->count;
}

/* How two frames without a position confirm each other. */
enum relation { UNRELATED, ADJACENT, ON_TIME };

static enum relation relate(const struct uplink_schema *schema,
                            struct uplink_entry *first,
                            const struct uplink_entry *second,
                            bool has_doubts) {
    const struct uplink_boot boot = {.entries = &first,
                                     .count = 1,
                                     .schema = schema,
                                     .period_ns = (double)schema->period_ns};
    struct uplink_fit fit;

    if (first->bytes[0] != second->bytes[0]) {
        return UNRELATED;
    }
    first->slot = 2 * (int64_t)uplink_sequence_count(schema) + first->bytes[1];
    if (fit_on_time(&boot, second, &fit)) {
        return fit.distance <= (has_doubts ? 0 : GAP_FRAMES_MAX * second->count)
                   ? ON_TIME
                   : UNRELATED;
    }
    if (uplink_has(first, UPLINK_ECHO) || uplink_has(second, UPLINK_ECHO) ||
        !uplink_boot_fit(&boot, second, first, uplink_end_row(first), &fit) ||
        fit.distance != 0) {
        return UNRELATED;
    }
    /* In a burst, no frame is early or late. */
    return uplink_is_burst(schema, first, second) ? ON_TIME
           : has_doubts                           ? UNRELATED
                                                  : ADJACENT;
}

/* ---- verdicts ----------------------------------------------------------- */

/* The more there is against a reboot, the more frames must agree with it. */
static enum verdict judge_new_boot(const struct candidate *candidate,
                                   bool could_be_delayed) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];
    const struct uplink_entry *entry = candidate->entry;
    size_t partners = 0;
    size_t needed = 0;

    if (could_be_delayed) {
        needed = uplink_has(entry, UPLINK_MARKED) ? 1 : 2;
    }
    if (candidate->has_times && !candidate->could_be_reboot) {
        needed = 3;
    }
    for (size_t i = 0; i < held->count && partners < needed; i++) {
        partners +=
            held->items[i] != entry &&
            relate(candidate->schema, held->items[i], entry, false) == ON_TIME;
    }
    return is_confirmed(entry) && !has_continued(candidate) &&
                   partners >= needed
               ? OPEN_BOOT
               : HOLD;
}

/* A sensor with a constant reading repeats its frames after a reboot. */
static enum verdict judge_echo(struct candidate *candidate) {
    if (candidate->is_on_time) {
        return !is_tail(candidate) ||
                       uplink_has(uplink_boot_tail(&candidate->boot),
                                  UPLINK_ECHO)
                   ? INSERT
                   : HOLD;
    }
    return candidate->could_be_reboot ? judge_new_boot(candidate, true) : HOLD;
}

/* A frame may also seem early for the current boot, if that was delayed. */
static enum verdict judge_delayed(const struct candidate *candidate) {
    struct candidate early = *candidate;

    if (candidate->boot.begin == candidate->current.begin) {
        return is_tail(candidate) ? INSERT : INSERT_DELAYED;
    }
    return fit_by_numbers(&early) && is_tail(&early) && early.fit.distance == 0
               ? HOLD
               : INSERT_DELAYED;
}

static enum verdict judge(struct candidate *candidate) {
    size_t delayed_count;

    candidate->is_on_time = find_boots(candidate, fit_on_time, 1) != 0;
    if (uplink_has(candidate->entry, UPLINK_ECHO)) {
        return judge_echo(candidate);
    }
    if (candidate->is_on_time) {
        return INSERT;
    }
    delayed_count =
        candidate->has_times ? find_boots(candidate, fit_delayed, 2) : 0;
    if (delayed_count != 0 && !candidate->could_be_reboot) {
        return delayed_count > 1 ? HOLD : judge_delayed(candidate);
    }
    if (fit_by_numbers(candidate)) {
        if (is_enough(candidate)) {
            return is_tail(candidate) ? INSERT : INSERT_DELAYED;
        }
        if (!candidate->could_be_reboot) {
            return HOLD;
        }
        delayed_count +=
            fit_delayed(&candidate->boot, candidate->entry, &candidate->fit);
    }
    return judge_new_boot(candidate, delayed_count != 0);
}

/* Among foreign frames, about one in a hundred decodes by chance. */
static bool is_beyond_doubt(const struct candidate *candidate) {
    return is_confirmed(candidate->entry) ||
           (candidate->fit.distance == 0 &&
            (candidate->is_on_time || !candidate->has_times));
}

static void find_current_boot(struct candidate *candidate) {
    for (size_t end = candidate->placed->count; end != 0;) {
        struct uplink_boot boot =
            uplink_boot_at(candidate->receiver, candidate->placed, end - 1);

        for (size_t i = 0; i < boot.count; i++) {
            if (boot.entries[i]->arrival_ns <= candidate->entry->arrival_ns) {
                candidate->current = boot;
                return;
            }
        }
        end = boot.begin;
    }
}

/* Places the held frame at `index` if it can, and then sets `is_placed`. */
static int try_held(const struct uplink_receiver *receiver,
                    struct uplink_device *device, size_t index,
                    bool *is_placed) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    struct uplink_entry *entry = held->items[index];
    struct candidate candidate = {.receiver = receiver,
                                  .device = device,
                                  .placed = &device->lists[UPLINK_PLACED],
                                  .entry = entry,
                                  .schema = receiver->schemas[entry->bytes[0]]};
    enum verdict verdict;

    find_current_boot(&candidate);
    candidate.could_be_reboot = could_be_reboot(&candidate);
    candidate.has_times = has_times(&candidate);
    verdict = judge(&candidate);
    *is_placed =
        verdict != HOLD && (device->doubts == 0 || is_beyond_doubt(&candidate));
    if (!*is_placed) {
        return QRES_OK;
    }
    entry = uplink_list_take(held, index);
    entry->flags |= verdict == INSERT_DELAYED ? UPLINK_DELAYED : 0;
    return verdict == OPEN_BOOT
               ? uplink_boot_open(
                     device, candidate.schema,
                     candidate.current.begin + candidate.current.count, entry)
               : uplink_boot_insert(device, &candidate.boot, &candidate.fit,
                                    entry);
}

/* ---- held frames -------------------------------------------------------- */

/* Pairs the latest held frame with the others. */
static void find_pairs(const struct uplink_schema *schema,
                       const struct uplink_device *device) {
    const struct uplink_list *held = &device->lists[UPLINK_HELD];
    struct uplink_entry *entry = held->items[held->count - 1];
    bool is_paired = false;

    for (size_t i = 0; i < held->count - 1; i++) {
        if (relate(schema, held->items[i], entry, device->doubts != 0) !=
            UNRELATED) {
            held->items[i]->flags |= UPLINK_PAIRED;
            is_paired = true;
        }
    }
    entry->flags |= is_paired ? UPLINK_PAIRED : 0;
}

int uplink_place_held(const struct uplink_receiver *receiver,
                      struct uplink_device *device) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    int result = QRES_OK;

    for (size_t i = 0; i < held->count && result == QRES_OK;) {
        bool is_placed;

        result = try_held(receiver, device, i, &is_placed);
        i = is_placed ? 0 : i + 1;
    }
    while (held->count != 0 &&
           (held->count > HELD_COUNT_MAX ||
            device->order - held->items[0]->order > HELD_AGE_MAX)) {
        uplink_device_discard(receiver, device, uplink_list_take(held, 0),
                              "no other frame confirms the position of its "
                              "rows; it may be foreign or very late");
    }
    return result;
}

/* Sets UPLINK_ECHO if a reboot since its twin is possible. */
static bool is_duplicate(const struct uplink_schema *schema,
                         const struct uplink_device *device,
                         struct uplink_entry *entry) {
    const struct uplink_entry *twin =
        uplink_list_twin(&device->lists[UPLINK_HELD], entry);

    if (twin == NULL) {
        twin = uplink_list_twin(&device->lists[UPLINK_PLACED], entry);
    }
    if (twin == NULL) {
        return false;
    }
    entry->flags |= UPLINK_ECHO;
    return (double)(entry->arrival_ns - twin->arrival_ns) <= UPLINK_JITTER_NS ||
           latest_start_ns(entry, (double)schema->period_ns) +
                   UPLINK_JITTER_NS <
               (double)twin->arrival_ns;
}

/* Whether it may be a duplicate of a frame that has been forgotten. */
static bool is_stale(const struct uplink_device *device,
                     const struct uplink_entry *entry) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    bool is_older =
        device->has_forgotten && !uplink_has(entry, UPLINK_RELEASED);

    for (size_t i = 0; i < placed->count && is_older; i++) {
        is_older = entry->arrival_ns < placed->items[i]->arrival_ns;
    }
    return is_older;
}

int uplink_place(const struct uplink_receiver *receiver,
                 struct uplink_device *device, struct uplink_entry *entry) {
    const struct uplink_schema *schema = receiver->schemas[entry->bytes[0]];
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    bool is_placed = false;
    int result;

    if (is_duplicate(schema, device, entry) || is_stale(device, entry)) {
        uplink_device_discard(receiver, device, entry,
                              "it is older than all frames that the receiver "
                              "remembers, so it may be a duplicate");
        return QRES_OK;
    }
    result = uplink_list_append(held, entry);
    if (result == QRES_OK) {
        result = try_held(receiver, device, held->count - 1, &is_placed);
    }
    if (result == QRES_OK && !is_placed) {
        find_pairs(schema, device);
    }
    return result == QRES_OK ? uplink_place_held(receiver, device) : result;
}
