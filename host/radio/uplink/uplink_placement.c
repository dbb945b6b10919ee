/*
 * uplink_placement.c: finds the boot and the row position of each data frame.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.2. A frame with more than one
 * plausible position is held until later frames rule out all but one.
 */
#include <math.h>

#include "radio_uplink_private.h"

#define HELD_COUNT_MAX   16
#define HELD_AGE_MAX     64 /* valid frames of the device that arrive later */
#define NEAR_BOOTS       6  /* that are tried, from the one after the current */
#define WAKE_COUNT_MIN   4  /* more than a few reboots and a duplicate */
#define REBOOT_PARTNERS  4  /* for a boot that continues the rows of the last */
#define LONG_BOOT_FRAMES 32 /* more than a new boot plausibly loses at once */

/* A frame that is being placed. */
struct candidate {
    const struct uplink_receiver *receiver;
    struct uplink_device *device;
    const struct uplink_list *placed;
    const struct uplink_entry *entry;
    const struct uplink_schema *schema;
    struct uplink_boot current; /* at its arrival; the count is 0 if none */
    bool could_be_reboot;
    bool is_final;  /* no further frames are expected */
    bool has_times; /* the device's frames arrive in real time */

    struct uplink_boot boot; /* the result */
    struct uplink_fit fit;
    bool is_on_time;
    bool is_wake;
    bool is_ambiguous; /* its boot may be the current one after a pause */
};

enum verdict { HOLD, INSERT, INSERT_DELAYED, OPEN_BOOT };

static bool could_be_reboot(const struct candidate *candidate) {
    const struct uplink_boot *boot = &candidate->current;
    const struct uplink_entry *entry = candidate->entry;
    double period_ns = boot->schema == candidate->schema
                           ? boot->period_ns
                           : (double)candidate->schema->period_ns;

    if (boot->count != 0 && uplink_has(entry, UPLINK_CLOCKED) &&
        uplink_has(uplink_boot_tail(boot), UPLINK_CLOCKED) &&
        uplink_has(entry, UPLINK_MARKED | UPLINK_VERIFIED) &&
        entry->number < uplink_boot_tail(boot)->number + 1 &&
        entry->first_ns > uplink_boot_tail(boot)->last_ns) {
        return true; /* a later row has a lower number */
    }
    return boot->count == 0 ||
           uplink_latest_start_ns(entry, period_ns) + UPLINK_JITTER_NS >=
               uplink_sent_tail_ns(boot);
}

/* A reboot may keep a changed period, or restore that of the schema. */
static enum uplink_relation relate(const struct uplink_device *device,
                                   const struct uplink_schema *schema,
                                   struct uplink_entry *first,
                                   const struct uplink_entry *second,
                                   bool has_doubts) {
    enum uplink_relation relation = uplink_relate(
        schema, (double)schema->period_ns, first, second, has_doubts);

    return relation != UPLINK_ON_TIME && device->stats.period_changes != 0 &&
                   device->stats.period_ns != 0 &&
                   uplink_relate(schema, (double)device->stats.period_ns, first,
                                 second, has_doubts) == UPLINK_ON_TIME
               ? UPLINK_ON_TIME
               : relation;
}

/* ---- evidence for a position -------------------------------------------- */

/* Whether rows at this position would precede the next boot. */
static bool precedes_next_boot(const struct candidate *candidate,
                               const struct uplink_boot *boot,
                               const struct uplink_fit *fit) {
    const struct uplink_entry *entry = candidate->entry;
    const struct uplink_entry *last = uplink_timed_edge(boot, true);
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
           uplink_latest_start_ns(uplink_timed_edge(&next, false),
                                  next.period_ns) +
               UPLINK_JITTER_NS;
}

typedef bool fit_function(const struct uplink_boot *boot,
                          const struct uplink_entry *entry,
                          struct uplink_fit *fit);

/* Returns the number of boots that fit, and selects the latest of them. */
static size_t find_boots(struct candidate *candidate, fit_function *fits,
                         size_t count_max) {
    size_t end = candidate->current.begin + candidate->current.count;
    size_t count = 0;

    if (end != candidate->placed->count) {
        end +=
            uplink_boot_at(candidate->receiver, candidate->placed, end).count;
    }
    for (size_t i = 0; i < NEAR_BOOTS && end != 0 && count < count_max; i++) {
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
                                 uplink_timed_edge(&candidate->current, true));
}

/* Selects its position in the current boot by the numbers alone. */
static bool fit_by_numbers(struct candidate *candidate) {
    const struct uplink_boot *boot = &candidate->current;
    const struct uplink_entry *tail;
    int64_t row;

    if (boot->count == 0 || boot->schema != candidate->schema) {
        return false;
    }
    tail = uplink_boot_tail(boot);
    candidate->boot = *boot;
    row = uplink_end_row(tail);
    if (candidate->entry->dropped > tail->dropped) {
        row += candidate->entry->dropped - tail->dropped;
    }
    if (!uplink_boot_fit(boot, candidate->entry, tail, row, &candidate->fit)) {
        return false;
    }
    if (!is_tail(candidate) && !candidate->has_times) {
        return tail->row - candidate->fit.row <=
               (int64_t)UPLINK_DELAY_FRAMES_MAX * tail->count;
    }
    return candidate->fit.distance <=
           uplink_row_modulus(candidate->entry, tail) / 4;
}

static bool is_near(const struct candidate *candidate) {
    return candidate->fit.distance <=
           (int64_t)UPLINK_GAP_FRAMES_MAX * candidate->entry->count;
}

/*
 * Whether the next held frames continue it, but not on time. A backlog or a new
 * period explains that better than a reboot. One late frame could be of yet
 * another boot.
 */
static bool has_untimely_successor(const struct candidate *candidate) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];
    const struct uplink_entry *first = candidate->entry;
    const struct uplink_entry *entry = first;
    const struct uplink_boot *boot = &candidate->boot;
    size_t slow_count = 0;
    double rows = 0;

    for (size_t i = 0; i < held->count && slow_count < 2; i++) {
        const struct uplink_entry *next = held->items[i];
        int64_t gap = uplink_gap_between(entry, next);
        double step = (double)(gap + next->count + next->age - entry->age);
        double late_ns;

        if (next == first || uplink_has(next, UPLINK_ECHO) ||
            next->order < uplink_boot_tail(boot)->order) {
            continue;
        }
        /* An earlier held frame has to decide for itself. */
        if (next->order < entry->order || gap < 0 ||
            gap > (int64_t)UPLINK_GAP_FRAMES_MAX * next->count) {
            return false;
        }
        rows += step;
        late_ns = (double)(next->arrival_ns - first->arrival_ns) -
                  rows * boot->period_ns;
        if (-late_ns > uplink_boot_tolerance(boot, rows)) {
            return true;
        }
        slow_count += late_ns > uplink_boot_tolerance(boot, rows) &&
                      (double)(next->arrival_ns - entry->arrival_ns) >
                          step * boot->period_ns * (1 + UPLINK_CLOCK_ERROR);
        entry = next;
    }
    return slow_count >= 2;
}

/*
 * Selects the position that its row number and its order of arrival agree on,
 * next to a placed frame, whatever its time of arrival is.
 */
static bool suits_order(struct candidate *candidate) {
    const struct uplink_list *placed = candidate->placed;
    const struct uplink_entry *entry = candidate->entry;
    size_t index = placed->count;
    const struct uplink_entry *before;

    while (index != 0 &&
           (placed->items[index - 1]->order > entry->order ||
            uplink_has(placed->items[index - 1], UPLINK_REPAIRED))) {
        index--;
    }
    if (index == 0) {
        return false;
    }
    before = placed->items[index - 1];
    candidate->boot = uplink_boot_at(candidate->receiver, placed, index - 1);
    if (candidate->boot.schema != candidate->schema ||
        !uplink_boot_fit(&candidate->boot, entry, before,
                         uplink_end_row(before), &candidate->fit) ||
        candidate->boot.begin + candidate->fit.index < index ||
        !is_near(candidate)) {
        return false;
    }
    if (!is_tail(candidate)) {
        return candidate->fit.distance == 0 ||
               (uplink_has(entry, UPLINK_PAIRED) &&
                candidate->boot.begin + candidate->fit.index == index);
    }
    if (candidate->boot.begin + candidate->boot.count != placed->count ||
        placed->items[placed->count - 1]->order > entry->order) {
        return false;
    }
    if (uplink_has(entry, UPLINK_CLOCKED) &&
        uplink_has(before, UPLINK_CLOCKED)) {
        return entry->first_ns >= before->last_ns &&
               candidate->fit.distance == 0;
    }
    /* A gateway's clock is behind, or a new boot overtook an earlier one. */
    return entry->arrival_ns < before->arrival_ns &&
           (uplink_has(candidate->boot.entries[0], UPLINK_STORED) ||
            candidate->current.count == 0 || !candidate->could_be_reboot);
}

/* The same, but it keeps the selected position if it fails. */
static bool fit_by_order(struct candidate *candidate) {
    struct candidate copy = *candidate;

    if (!suits_order(&copy)) {
        return false;
    }
    *candidate = copy;
    return true;
}

/* Whether a frame that could follow a reboot continues its boot instead. */
static bool is_late(const struct candidate *candidate) {
    const struct uplink_boot *boot = &candidate->boot;
    const struct uplink_entry *tail = uplink_boot_tail(boot);

    if (is_near(candidate) && has_untimely_successor(candidate)) {
        return true;
    }
    if (candidate->fit.distance != 0 ||
        boot->begin + boot->count != candidate->placed->count) {
        return false;
    }
    /* The frame before it is off the timeline too, or none will follow. */
    return (uplink_has(boot->entries[0], UPLINK_STORED) &&
            !uplink_has(tail, UPLINK_STORED) && uplink_is_timed(tail)) ||
           (candidate->is_final &&
            !uplink_has(candidate->entry, UPLINK_PAIRED));
}

/* A gateway may pass on new frames before those that it has stored. */
static bool fills_gap(const struct candidate *candidate) {
    const struct uplink_fit *fit = &candidate->fit;

    return !is_tail(candidate) && fit->index != 0 && fit->distance == 0 &&
           candidate->has_times &&
           (uplink_has(candidate->entry, UPLINK_PAIRED) ||
            uplink_has(candidate->boot.entries[fit->index - 1],
                       UPLINK_DELAYED));
}

/* From the reference of the selected position to the sender's newest row. */
static double elapsed_rows(const struct candidate *candidate) {
    const struct uplink_entry *entry = candidate->entry;

    return (double)(candidate->fit.row + entry->count - 1 + entry->age -
                    uplink_sent_row(candidate->fit.reference));
}

/* The distance of its arrival from the predicted one, in periods. */
static double arrival_error(const struct candidate *candidate) {
    return fabs((double)(candidate->entry->arrival_ns -
                         candidate->fit.reference->arrival_ns) /
                    candidate->boot.period_ns -
                elapsed_rows(candidate));
}

/* Whether it would be on time at another position with its short row number. */
static bool could_have_wrapped(const struct candidate *candidate) {
    double modulus =
        (double)uplink_row_modulus(candidate->entry, candidate->fit.reference);
    double error = arrival_error(candidate);

    return error > modulus / 2 &&
           fabs(remainder(error, modulus)) <= 1 + error / 100;
}

/* For the result of fit_by_numbers(). */
static bool is_enough(const struct candidate *candidate) {
    const struct uplink_entry *entry = candidate->entry;
    const struct uplink_entry *tail = uplink_boot_tail(&candidate->boot);

    if (is_tail(candidate) && candidate->has_times &&
        ((double)(tail->arrival_ns - entry->arrival_ns) >
             UPLINK_DELAY_FRAMES_MAX * tail->count *
                 candidate->boot.period_ns ||
         (entry->order < tail->order && could_have_wrapped(candidate)))) {
        return false; /* it was held until the numbers came round to it */
    }
    if (candidate->could_be_reboot && is_tail(candidate) &&
        is_late(candidate)) {
        return true;
    }
    if (candidate->could_be_reboot) { /* or else the device paused */
        return uplink_has(entry, UPLINK_PAIRED) && is_tail(candidate) &&
               candidate->fit.distance == 0 &&
               tail->number > LONG_BOOT_FRAMES * (uint32_t)tail->count;
    }
    if (fills_gap(candidate)) {
        return true;
    }
    if (!is_tail(candidate) &&
        (candidate->has_times ||
         (uplink_has(entry, UPLINK_MARKED) && !has_continued(candidate)))) {
        return false;
    }
    return uplink_is_confirmed(entry) || is_near(candidate);
}

/* Whether it, or a held frame before it, is near the current boot's end. */
static bool could_continue(const struct candidate *candidate, bool is_exact) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];

    for (size_t i = 0; i < held->count; i++) {
        struct candidate other = *candidate;

        other.entry = held->items[i];
        if (other.entry->order <= candidate->entry->order &&
            other.entry->order > uplink_boot_tail(&other.current)->order &&
            other.entry->bytes[0] == candidate->schema->check &&
            !uplink_has(other.entry, UPLINK_ECHO) && fit_by_numbers(&other) &&
            is_tail(&other) &&
            (is_exact ? other.fit.distance == 0 : is_near(&other))) {
            return true;
        }
    }
    return false;
}

/* ---- verdicts ----------------------------------------------------------- */

/* The more there is against a reboot, the more frames must agree with it. */
static enum verdict judge_new_boot(const struct candidate *candidate,
                                   bool could_be_delayed) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];
    const struct uplink_entry *entry = candidate->entry;
    size_t partners = 0;
    size_t neighbours = 0;
    size_t needed = 0;

    for (size_t i = 0; i < held->count; i++) {
        enum uplink_relation relation =
            held->items[i] == entry
                ? UPLINK_UNRELATED
                : relate(candidate->device, candidate->schema, held->items[i],
                         entry, false);

        neighbours += relation == UPLINK_ADJACENT;
        partners += relation == UPLINK_ON_TIME;
        /* It may be a late frame of the boot of an earlier one. */
        could_be_delayed |= relation == UPLINK_ADJACENT &&
                            uplink_arrived_before(held->items[i], entry) &&
                            held->items[i]->number > entry->number;
    }
    if (could_be_delayed) {
        needed = uplink_has(entry, UPLINK_MARKED) ? 1 : 2;
    }
    if (candidate->has_times && !candidate->could_be_reboot) {
        needed = 3;
    }
    if (candidate->is_ambiguous && !candidate->is_final &&
        candidate->current.begin + candidate->current.count ==
            candidate->placed->count) {
        needed = REBOOT_PARTNERS;
        neighbours = 0;
    }
    /* If the period differs from the schema's, no frame is on time. */
    partners +=
        neighbours >= 2 ? (uplink_has(entry, UPLINK_MARKED) ? 3 : 2) : 0;
    return uplink_is_confirmed(entry) && !has_continued(candidate) &&
                   partners >= needed
               ? OPEN_BOOT
               : HOLD;
}

/* A sensor that loses its memory in sleep sends nothing but first frames. */
static bool is_wake(const struct candidate *candidate) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];
    const struct uplink_boot *boot = &candidate->current;
    const struct uplink_schema *schema = candidate->schema;
    const struct uplink_entry *later = candidate->entry;
    size_t count = 1; /* of first frames in succession */

    for (size_t i = boot->begin + boot->count;
         i-- != 0 && count < WAKE_COUNT_MIN &&
         uplink_is_next_wake(schema, candidate->placed->items[i], later);) {
        later = candidate->placed->items[i];
        count++;
    }
    if (uplink_has(candidate->entry, UPLINK_ECHO) && count == 1) {
        return false;
    }
    for (size_t i = 0; i < held->count; i++) {
        count += held->items[i]->bytes[0] == schema->check &&
                 uplink_is_next_wake(schema, candidate->entry, held->items[i]);
    }
    return count >=
           (uplink_has(candidate->entry, UPLINK_ECHO) ? WAKE_COUNT_MIN : 2);
}

/* A sensor with a constant reading repeats its frames after a reboot. */
static enum verdict judge_echo(struct candidate *candidate) {
    if (candidate->is_on_time) {
        return uplink_has(candidate->entry, UPLINK_PAIRED) ||
                       uplink_has(candidate->fit.reference, UPLINK_ECHO)
                   ? INSERT
                   : HOLD;
    }
    if (!candidate->could_be_reboot) {
        return HOLD;
    }
    return candidate->is_wake ? OPEN_BOOT : judge_new_boot(candidate, true);
}

/* A frame may also seem early for the current boot, if that was delayed. */
static enum verdict judge_delayed(struct candidate *candidate) {
    struct candidate early = *candidate;

    if (candidate->boot.begin == candidate->current.begin) {
        return is_tail(candidate) ? INSERT : INSERT_DELAYED;
    }
    if (!fit_by_numbers(&early) || !is_tail(&early) ||
        !could_continue(&early, false)) {
        return INSERT_DELAYED;
    }
    *candidate = early;
    return is_near(candidate) && has_untimely_successor(candidate) ? INSERT
                                                                   : HOLD;
}

/* Whether a wrong time of arrival explains it better than a long gap does. */
static bool could_be_misdated(const struct candidate *candidate) {
    double rows = elapsed_rows(candidate);
    double error = arrival_error(candidate);

    return error > 1 && candidate->current.count != 0 &&
           could_continue(candidate, error <= 1 + rows / 100);
}

/* The tolerance for a long gap can exceed all that the boot had sent before. */
static bool could_hide_reboot(const struct candidate *candidate) {
    const struct uplink_entry *entry = candidate->entry;

    if (!candidate->could_be_reboot || !is_tail(candidate) ||
        is_near(candidate)) {
        return false;
    }
    /* Without losses, a sender that splits leaves no such gap unreported. */
    if (candidate->schema->splits) {
        return arrival_error(candidate) > 1 + elapsed_rows(candidate) / 1000 ||
               (uplink_has(entry, UPLINK_VERIFIED) &&
                uplink_is_first_frame(entry));
    }
    return !(uplink_is_bounded_gap(&candidate->fit) &&
             arrival_error(candidate) <= 1) &&
           (candidate->fit.row == entry->number ||
            could_be_misdated(candidate));
}

static enum verdict judge(struct candidate *candidate) {
    size_t delayed_count;

    candidate->is_wake = candidate->could_be_reboot && is_wake(candidate);
    candidate->is_on_time = find_boots(candidate, uplink_fit_on_time, 1) != 0 &&
                            !could_hide_reboot(candidate);
    if (uplink_has(candidate->entry, UPLINK_ECHO)) {
        return judge_echo(candidate);
    }
    if (!(candidate->is_on_time && is_near(candidate)) &&
        fit_by_order(candidate)) {
        return is_tail(candidate) ? INSERT : INSERT_DELAYED;
    }
    if (candidate->is_on_time) {
        return INSERT;
    }
    if (candidate->is_wake) {
        return OPEN_BOOT;
    }
    delayed_count =
        candidate->has_times ? find_boots(candidate, uplink_fit_delayed, 2) : 0;
    if (delayed_count != 0 && !candidate->could_be_reboot) {
        return delayed_count > 1 || (candidate->fit.distance != 0 &&
                                     could_have_wrapped(candidate))
                   ? HOLD
                   : judge_delayed(candidate);
    }
    if (fit_by_numbers(candidate)) {
        if (is_enough(candidate)) {
            return is_tail(candidate) ? INSERT : INSERT_DELAYED;
        }
        if (!candidate->could_be_reboot) {
            return HOLD;
        }
        candidate->is_ambiguous =
            is_tail(candidate) && could_continue(candidate, false);
        delayed_count += uplink_fit_delayed(&candidate->boot, candidate->entry,
                                            &candidate->fit);
    }
    return judge_new_boot(candidate, delayed_count != 0);
}

/* Among foreign frames, about one in a hundred decodes by chance. */
static bool is_beyond_doubt(const struct candidate *candidate) {
    return uplink_has(candidate->entry,
                      UPLINK_MARKED | UPLINK_PAIRED | UPLINK_VERIFIED) ||
           candidate->is_wake ||
           (candidate->fit.distance == 0 &&
            (candidate->is_on_time || !candidate->has_times));
}

static void find_current_boot(struct candidate *candidate) {
    const struct uplink_list *placed = candidate->placed;

    for (size_t i = placed->count; i-- != 0;) {
        if (placed->items[i]->arrival_ns <= candidate->entry->arrival_ns) {
            candidate->current = uplink_boot_at(candidate->receiver, placed, i);
            return;
        }
    }
}

/* Whether it continues the last frame, by a clock that is right again. */
static bool undoes_jump(const struct uplink_device *device,
                        const struct uplink_entry *entry) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    const struct uplink_entry *tail = placed->items[placed->count - 1];
    double rows = (double)(uplink_gap_between(tail, entry) + entry->count +
                           entry->age - tail->age);
    double period_ns = (double)device->stats.period_ns;

    return device->jump.shift_ns > 0 && rows > 0 &&
           fabs((double)(entry->arrival_ns - tail->arrival_ns) +
                (double)device->jump.shift_ns - rows * period_ns) <=
               entry->count * period_ns;
}

/* Whether it may repeat a forgotten frame, or take the times of its rows. */
static bool is_stale(const struct uplink_device *device,
                     const struct uplink_entry *entry) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    bool is_older =
        device->has_forgotten && !uplink_has(entry, UPLINK_RELEASED);

    for (size_t i = 0; i < placed->count && is_older; i++) {
        is_older = entry->arrival_ns < placed->items[i]->arrival_ns;
    }
    return is_older && (placed->count == 0 || !undoes_jump(device, entry));
}

/* Whether it is near the end of the frame that was received before it. */
static bool follows_latest(const struct uplink_device *device,
                           const struct uplink_entry *entry) {
    const struct uplink_entry *latest = NULL;
    int64_t gap;

    for (size_t kind = UPLINK_PLACED; kind <= UPLINK_HELD; kind++) {
        const struct uplink_list *list = &device->lists[kind];

        if (list->count != 0 &&
            (latest == NULL ||
             list->items[list->count - 1]->order > latest->order)) {
            latest = list->items[list->count - 1];
        }
    }
    gap = latest != NULL ? uplink_gap_between(latest, entry) : -1;
    return gap >= 0 && gap <= (int64_t)UPLINK_GAP_FRAMES_MAX * entry->count;
}

/* Only its date is wrong, if later frames leave a gap where it was received. */
static enum verdict judge_stale(struct candidate *candidate) {
    return !uplink_has(candidate->entry, UPLINK_ECHO) &&
                   fit_by_order(candidate) && !is_tail(candidate) &&
                   candidate->fit.distance == 0
               ? INSERT_DELAYED
               : HOLD;
}

/* If there was no reboot, the frames on one side of it have wrong times. */
static void cast_doubt(const struct candidate *candidate) {
    const struct uplink_list *held = &candidate->device->lists[UPLINK_HELD];
    const struct uplink_boot *boot = &candidate->boot;
    const struct uplink_entry *entry = candidate->entry;
    const struct uplink_entry *last = uplink_timed_edge(boot, true);
    double rows = (double)(candidate->fit.row + entry->count - 1 + entry->age -
                           uplink_sent_row(last));
    int64_t shift_ns =
        llround(fmin(fabs((double)entry->arrival_ns -
                          uplink_sent_tail_ns(boot) - rows * boot->period_ns) +
                         UPLINK_CLOCK_ERROR * fabs(rows) * boot->period_ns,
                     UPLINK_TIME_MAX_NS));

    for (size_t i = 0; i < held->count; i++) {
        held->items[i]->uncertainty_ns = shift_ns;
    }
    for (size_t i = 0; i < boot->count; i++) {
        if (!uplink_has(boot->entries[i], UPLINK_STORED)) {
            boot->entries[i]->uncertainty_ns = shift_ns;
        }
    }
}

/* Places the held frame at `index` if it can, and then sets `is_placed`. */
static int try_held(const struct uplink_receiver *receiver,
                    struct uplink_device *device, size_t index, bool is_final,
                    bool *is_placed) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    struct uplink_entry *entry = held->items[index];
    struct candidate candidate = {.receiver = receiver,
                                  .device = device,
                                  .placed = &device->lists[UPLINK_PLACED],
                                  .entry = entry,
                                  .is_final = is_final,
                                  .schema = receiver->schemas[entry->bytes[0]]};
    enum verdict verdict;

    find_current_boot(&candidate);
    candidate.could_be_reboot = could_be_reboot(&candidate);
    candidate.has_times =
        uplink_has_times(candidate.schema, candidate.placed,
                         candidate.current.begin + candidate.current.count);
    verdict =
        is_stale(device, entry) ? judge_stale(&candidate) : judge(&candidate);
    *is_placed =
        verdict != HOLD && (device->doubts == 0 || is_beyond_doubt(&candidate));
    if (!*is_placed) {
        return QRES_OK;
    }
    if (verdict == OPEN_BOOT && candidate.is_ambiguous &&
        fit_by_numbers(&candidate)) {
        cast_doubt(&candidate);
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
        if (relate(device, schema, held->items[i], entry,
                   device->doubts != 0) != UPLINK_UNRELATED) {
            held->items[i]->flags |= UPLINK_PAIRED;
            is_paired = true;
        }
    }
    entry->flags |= is_paired ? UPLINK_PAIRED : 0;
}

int uplink_place_held(const struct uplink_receiver *receiver,
                      struct uplink_device *device, bool is_final) {
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    int result = QRES_OK;

    for (size_t i = 0; i < held->count && result == QRES_OK;) {
        bool is_placed;

        result = try_held(receiver, device, i, is_final, &is_placed);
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
    return uplink_has(entry, UPLINK_CLOCKED) ||
           (double)(entry->arrival_ns - twin->arrival_ns) <= UPLINK_JITTER_NS ||
           uplink_latest_start_ns(entry, (double)schema->period_ns) +
                   UPLINK_JITTER_NS <
               (double)twin->arrival_ns;
}

int uplink_place(const struct uplink_receiver *receiver,
                 struct uplink_device *device, struct uplink_entry *entry) {
    const struct uplink_schema *schema = receiver->schemas[entry->bytes[0]];
    struct uplink_list *held = &device->lists[UPLINK_HELD];
    bool is_placed = false;
    int result;

    if (is_duplicate(schema, device, entry) ||
        (is_stale(device, entry) && !follows_latest(device, entry))) {
        uplink_device_discard(receiver, device, entry,
                              "it is older than all frames that the receiver "
                              "remembers, so it may be a duplicate");
        return QRES_OK;
    }
    result = uplink_list_append(held, entry);
    if (result == QRES_OK) {
        result = try_held(receiver, device, held->count - 1, false, &is_placed);
    }
    if (result == QRES_OK && !is_placed) {
        find_pairs(schema, device);
    }
    return result == QRES_OK ? uplink_place_held(receiver, device, false)
                             : result;
}
