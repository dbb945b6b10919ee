/*
 * uplink_silence.c: finds how long a healthy sender may be silent.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.8. Unless the schema states the
 * silence, the lengths of frames are the only evidence.
 */
#include "radio_uplink_private.h"

#include <math.h>

#define SILENT_ROWS_MAX (UPLINK_ROW_COUNT_MAX + 1) /* overfill any frame */
#define LOST_FRAMES_MAX 3   /* in succession, that are not an outage */
#define FULL_FRAMES_MAX 2.5 /* they vary in length, and one may be lost */
#define SETTLING_ROWS   32  /* more single rows suggest a wait of 0 */

#define MARGIN_SILENCES 0.5 /* for the sender's clock and the link's delay */
#define LOST_RUN_MAX    7
#define HELD_SILENCES   8              /* of frames that give no rows */
#define FALSE_ALERT_NS  (30 * 86400e9) /* the least mean time between two */
#define STATED_QUIET_S  64             /* at least: rules use 15/16 of it */

/* ---- a stated silence --------------------------------------------------- */

static double count_stated_rows(const struct uplink_schema *schema) {
    return schema == NULL
               ? 0
               : ceil((double)schema->silence_ns / (double)schema->period_ns);
}

/* Row numbers measure it, because a link can delay an arrival. */
int64_t uplink_exceeded_silence(const struct uplink_boot *boot) {
    double stated = count_stated_rows(boot->schema);
    int64_t longest = 0;
    int64_t second = 0; /* one outage of the radio is no contradiction */

    for (size_t i = 1; stated != 0 && i < boot->count; i++) {
        const struct uplink_entry *entry = boot->entries[i];
        const struct uplink_entry *before = boot->entries[i - 1];
        int64_t rows = uplink_sent_row(entry) - uplink_sent_row(before);

        if (entry->row == uplink_end_row(before) && rows > second) {
            second = rows < longest ? rows : longest;
            longest = rows < longest ? longest : rows;
        }
    }
    return (double)second > stated + 1 ? second : 0;
}

/* How many frames in succession this link loses too often for an alert. */
static unsigned count_lost_run(const struct uplink_list *placed,
                               double silence_ns) {
    double gaps = 0;
    double loss;
    unsigned run = 1;

    for (size_t i = 0; i < placed->count; i++) {
        gaps += placed->items[i]->gap != 0 ||
                uplink_has(placed->items[i], UPLINK_REPAIRED);
    }
    loss = gaps / (double)placed->count;
    while (run < LOST_RUN_MAX &&
           pow(loss, run + 1) > silence_ns / FALSE_ALERT_NS) {
        run++;
    }
    return run;
}

/* From the newest stored row to the last sign of life, which may be parity. */
static double measure_lag_ns(const struct uplink_device *device,
                             double period_ns) {
    const struct uplink_entry *stored = NULL;
    int64_t heard_ns = 0;

    for (size_t kind = 0; kind < UPLINK_WAITING; kind++) {
        for (size_t i = 0; i < device->lists[kind].count; i++) {
            const struct uplink_entry *each = device->lists[kind].items[i];

            stored = uplink_has(each, UPLINK_STORED) ? each : stored;
            heard_ns =
                each->arrival_ns > heard_ns ? each->arrival_ns : heard_ns;
        }
    }
    return stored == NULL ? 0
                          : (double)(heard_ns - stored->arrival_ns) +
                                stored->age * period_ns;
}

static double find_stated_quiet_ns(const struct uplink_device *device,
                                   const struct uplink_boot *boot) {
    double silence_ns = fmax(count_stated_rows(boot->schema),
                             (double)uplink_exceeded_silence(boot)) *
                        fmax(boot->period_ns, (double)boot->schema->period_ns);
    unsigned lost = count_lost_run(&device->lists[UPLINK_PLACED], silence_ns);

    return fmax(STATED_QUIET_S * 1e9,
                (lost + 1 + MARGIN_SILENCES) * silence_ns +
                    fmin(measure_lag_ns(device, boot->period_ns),
                         HELD_SILENCES * silence_ns));
}

/* ---- evidence of bounds ------------------------------------------------- */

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
        (entry->age == 0 &&
         2 * entry->count < count_stated_rows(boot->schema)) ||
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
    if (count_stated_rows(boot.schema) != 0) {
        *has_bounds = true;
        return (uint32_t)fmin(
            ceil(find_stated_quiet_ns(receiver->devices.items[index], &boot) /
                 1e9),
            INT32_MAX);
    }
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
