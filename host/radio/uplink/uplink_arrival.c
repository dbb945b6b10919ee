/*
 * uplink_arrival.c: compares the row numbers of frames with their arrival.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.1.
 */
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>

#define REFERENCE_COUNT   3
#define INTERVAL_COUNT    8
#define OUTAGE_FRAMES_MAX 65536.0 /* a longer gap is more likely a wrong date */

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

/* With bounds, one lost frame is a long gap, so the actual error counts. */
static double uncertain_rows(const struct uplink_boot *boot,
                             const struct uplink_fit *fit, double timely) {
    return uplink_is_bounded_gap(fit) ? 2 * fabs(timely - (double)fit->row)
                                      : tolerance_rows(boot, fit);
}

/* After a long outage, many row numbers are on time; that confirms nothing. */
bool uplink_fit_on_time(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit) {
    const struct uplink_entry *references[REFERENCE_COUNT + 1];
    size_t count = find_references(boot, entry->arrival_ns, references);

    for (size_t i = 0; i < count; i++) {
        double row = timely_row(boot, references[i], entry);

        if (fabs(row - (double)references[i]->row) <=
                OUTAGE_FRAMES_MAX * entry->count + entry->dropped &&
            uplink_boot_fit(boot, entry, references[i], llround(row), fit) &&
            fabs(row - (double)fit->row) <= tolerance_rows(boot, fit) &&
            (uplink_is_confirmed(entry) ||
             16 * uncertain_rows(boot, fit, row) <=
                 (double)uplink_row_modulus(entry, references[i]))) {
            return true;
        }
    }
    return false;
}

double uplink_latest_start_ns(const struct uplink_entry *entry,
                              double period_ns) {
    return (double)entry->arrival_ns -
           ((double)entry->number + entry->count - 1 + entry->age) * period_ns *
               (1 - UPLINK_CLOCK_ERROR);
}

const struct uplink_entry *uplink_timed_edge(const struct uplink_boot *boot,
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

double uplink_sent_tail_ns(const struct uplink_boot *boot) {
    const struct uplink_entry *last = uplink_timed_edge(boot, true);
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

bool uplink_has_times(const struct uplink_schema *schema,
                      const struct uplink_list *placed, size_t end) {
    const struct uplink_entry *later = NULL;
    size_t count = 0;
    size_t bursts = 0;

    for (size_t i = end; i-- != 0 && count < INTERVAL_COUNT;) {
        const struct uplink_entry *entry = placed->items[i];

        if (uplink_is_timed(entry)) {
            count += later != NULL;
            bursts += later != NULL && uplink_is_burst(schema, entry, later);
            later = entry;
        }
    }
    return 2 * bursts < count;
}

bool uplink_fit_delayed(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit) {
    const struct uplink_entry *last = uplink_timed_edge(boot, true);
    double row = timely_row(boot, last, entry);
    double delay;

    if (!uplink_boot_fit(boot, entry, last, uplink_end_row(last), fit)) {
        return false;
    }
    delay = row - (double)fit->row;
    return delay > 0 &&
           delay <= UPLINK_DELAY_FRAMES_MAX * fmax(entry->count, last->count) &&
           fit->distance <= (int64_t)UPLINK_DELAY_FRAMES_MAX * entry->count;
}

int64_t uplink_gap_between(const struct uplink_entry *earlier,
                           const struct uplink_entry *later) {
    return earlier->bytes[0] == later->bytes[0]
               ? uplink_unwrap((int64_t)later->number - earlier->number -
                                   earlier->count,
                               uplink_row_modulus(earlier, later), 0)
               : -1;
}

bool uplink_is_next_wake(const struct uplink_schema *schema,
                         const struct uplink_entry *earlier,
                         const struct uplink_entry *later) {
    if (!uplink_is_first_frame(earlier) || !uplink_is_first_frame(later)) {
        return false;
    }
    if (uplink_has(earlier, UPLINK_CLOCKED) &&
        uplink_has(later, UPLINK_CLOCKED)) {
        return later->first_ns > earlier->last_ns;
    }
    return (double)(later->arrival_ns - earlier->arrival_ns) >=
           (double)later->count * (double)schema->period_ns / 2;
}

enum uplink_relation uplink_relate(const struct uplink_schema *schema,
                                   double period_ns, struct uplink_entry *first,
                                   const struct uplink_entry *second,
                                   bool has_doubts) {
    const struct uplink_boot boot = {.entries = &first,
                                     .count = 1,
                                     .schema = schema,
                                     .period_ns = period_ns};
    struct uplink_fit fit;

    /* A new frame does not show that a repeated one is more than a copy. */
    if (first->bytes[0] != second->bytes[0] ||
        uplink_has(first, UPLINK_ECHO) != uplink_has(second, UPLINK_ECHO)) {
        return UPLINK_UNRELATED;
    }
    first->slot = 2 * (int64_t)uplink_sequence_count(schema) + first->bytes[1];
    if (uplink_fit_on_time(&boot, second, &fit)) {
        return fit.distance <=
                       (has_doubts ? 0 : UPLINK_GAP_FRAMES_MAX * second->count)
                   ? UPLINK_ON_TIME
                   : UPLINK_UNRELATED;
    }
    if (uplink_has(first, UPLINK_ECHO) ||
        !uplink_boot_fit(&boot, second, first, uplink_end_row(first), &fit) ||
        fit.distance != 0) {
        return UPLINK_UNRELATED;
    }
    /* In a burst, no frame is early or late. */
    return uplink_is_burst(schema, first, second) ? UPLINK_ON_TIME
           : has_doubts                           ? UPLINK_UNRELATED
                                                  : UPLINK_ADJACENT;
}
