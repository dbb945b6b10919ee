/*
 * uplink_silence.c: recognises a sender with bounds, and limits its silence.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.8. Frames contain neither the
 * bounds nor the wait, so only their lengths are evidence.
 */
#include "radio_uplink_private.h"

#include <math.h>

#define SILENT_ROWS_MAX (UPLINK_ROW_COUNT_MAX + 1) /* overfill any frame */
#define LOST_FRAMES_MAX 3   /* in succession, that are not an outage */
#define FULL_FRAMES_MAX 2.5 /* they vary in length, and one may be lost */
#define SETTLING_ROWS   32  /* more single rows suggest a wait of 0 */

/* With bounds, a boot begins with single rows, until its values are calm. */
static bool is_starting(const struct uplink_entry *entry) {
    return entry->count == 1 && entry->age == 0 && entry->number_bits == 32 &&
           entry->number != 0 && entry->number < SILENT_ROWS_MAX;
}

static unsigned find_longest_frame(const struct uplink_boot *boot) {
    unsigned count = 0;

    for (size_t i = 0; i < boot->count; i++) {
        count =
            boot->entries[i]->count > count ? boot->entries[i]->count : count;
    }
    return count;
}

/* A full frame leaves a row over, and an expired wait gives the longest one. */
bool uplink_shows_bounds(const struct uplink_boot *boot,
                         const struct uplink_entry *entry) {
    const struct uplink_entry *tail = uplink_boot_tail(boot);
    unsigned longest = find_longest_frame(boot);
    size_t hurried = 0;
    size_t batches = 0;

    if (uplink_has(tail, UPLINK_BOUNDED) ||
        (is_starting(tail) && longest == 1 && entry->count > 1)) {
        return true;
    }
    longest = entry->count > longest ? entry->count : longest;
    for (size_t i = 0; i <= boot->count; i++) {
        const struct uplink_entry *each =
            i != boot->count ? boot->entries[i] : entry;
        const struct uplink_entry *before = boot->entries[i - (i != 0)];

        /* Equal lengths may be the wait, and the longest frame a backlog. */
        hurried += each->age == 0 && each->count < longest &&
                   (each->count == 1 || each->count != before->count);
        batches += each->count > 1;
    }
    return batches >= 2 && hurried >= 3 && 3 * hurried > boot->count;
}

/* While its values are calm, a sender with bounds shows nothing else. */
static bool has_full_frame(const struct uplink_boot *boot) {
    for (size_t i = 0; i < boot->count; i++) {
        if (boot->entries[i]->age != 0) {
            return true;
        }
    }
    return false;
}

static bool may_fall_silent(const struct uplink_entry *entry) {
    return uplink_has(entry, UPLINK_BOUNDED) ||
           (is_starting(entry) && entry->number < SETTLING_ROWS);
}

uint32_t uplink_receiver_quiet_s(const struct uplink_receiver *receiver,
                                 size_t index, bool *has_bounds) {
    const struct uplink_list *placed =
        &receiver->devices.items[index]->lists[UPLINK_PLACED];
    struct uplink_boot boot;
    double rows = 0;

    *has_bounds = false;
    if (placed->count == 0) {
        return 0;
    }
    boot = uplink_boot_at(receiver, placed, placed->count - 1);
    /* The first frame of a boot is no evidence, so the last boot counts. */
    *has_bounds = may_fall_silent(uplink_boot_tail(&boot)) ||
                  (boot.count == 1 && placed->count > 1 &&
                   may_fall_silent(placed->items[placed->count - 2]));
    if (*has_bounds) {
        rows = SILENT_ROWS_MAX * (1 + UPLINK_CLOCK_ERROR) +
               LOST_FRAMES_MAX * find_longest_frame(&boot);
    } else if (has_full_frame(&boot)) {
        rows = FULL_FRAMES_MAX * find_longest_frame(&boot);
    }
    return (uint32_t)fmin(ceil(rows * boot.period_ns / 1e9), INT32_MAX);
}
