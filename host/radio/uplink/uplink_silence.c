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

/* A report of dropped rows explains the gaps before it, the latest first. */
static double measure_loss(const struct uplink_list *placed) {
    uint64_t dropped = 0; /* rows that no later gap accounts for */
    double losses = 0;
    size_t count = placed->count;
    uint32_t latest = placed->items[count - 1]->dropped;

    /* While a sender keeps dropping rows, its next report is still to come. */
    while (latest > placed->items[0]->dropped && count > 1 &&
           !uplink_has(placed->items[count - 1], UPLINK_COUNTED)) {
        count--;
    }
    for (size_t i = count; i-- != 0;) {
        const struct uplink_entry *entry = placed->items[i];
        const struct uplink_entry *before = placed->items[i - (i != 0)];
        bool is_first = i == 0 || before->boot != entry->boot;
        uint32_t known = is_first ? 0 : before->dropped;

        dropped += entry->dropped > known ? entry->dropped - known : 0;
        losses += entry->gap > dropped || uplink_has(entry, UPLINK_REPAIRED);
        dropped = is_first || entry->gap > dropped ? 0 : dropped - entry->gap;
    }
    return losses / (double)count;
}

/* How many frames in succession this link loses too often for an alert. */
static unsigned count_lost_run(const struct uplink_list *placed,
                               double silence_ns) {
    double loss = measure_loss(placed);
    unsigned run = 1;

    while (run < LOST_RUN_MAX &&
           pow(loss, run + 1) > silence_ns / FALSE_ALERT_NS) {
        run++;
    }
    return run;
}

/* From the newest stored frame to the last sign of life, such as parity. */
static double measure_lag_ns(const struct uplink_device *device) {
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
    return stored != NULL ? (double)(heard_ns - stored->arrival_ns) : 0;
}

static double find_stated_quiet_ns(const struct uplink_device *device,
                                   const struct uplink_boot *boot) {
    double silence_ns = fmax(count_stated_rows(boot->schema),
                             (double)uplink_exceeded_silence(boot)) *
                        fmax(boot->period_ns, (double)boot->schema->period_ns);
    unsigned lost = count_lost_run(&device->lists[UPLINK_PLACED], silence_ns);

    return fmax(STATED_QUIET_S * 1e9,
                (lost + 1 + MARGIN_SILENCES) * silence_ns +
                    fmin(measure_lag_ns(device), HELD_SILENCES * silence_ns));
}

/* ---- evidence of bounds ------------------------------------------------- */

/* A row that exceeds a packet is sent at once, with or without bounds. */
static bool is_prompt(const struct uplink_entry *entry) {
    return entry->age == 0 && !uplink_has(entry, UPLINK_JOINED);
}

/* With bounds, a boot begins with single rows, until its values are calm. */
static bool is_starting(const struct uplink_entry *entry) {
    return entry->count == 1 && is_prompt(entry) && entry->number_bits == 32 &&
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

        /* A wait would give the longest frame, or one of nearly its length. */
        if (is_prompt(each) &&
            2 * each->count < fmin(longest, count_stated_rows(boot->schema))) {
            return true;
        }
        /* Equal lengths may be the wait, and the longest frame a backlog. */
        hurried += is_prompt(each) && each->count < longest &&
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

struct uplink_quiet
uplink_receiver_quiet(const struct uplink_receiver *receiver, size_t index) {
    const struct uplink_device *device = receiver->devices.items[index];
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    struct uplink_quiet quiet = {0};
    struct uplink_boot boot;
    double quiet_ns = 0;

    if (placed->count == 0) {
        return quiet;
    }
    boot = uplink_boot_at(receiver, placed, placed->count - 1);
    quiet.is_stated = count_stated_rows(boot.schema) != 0;
    /* The first frame of a boot is no evidence, so the last boot counts. */
    quiet.has_bounds = may_fall_silent(uplink_boot_tail(&boot)) ||
                       (boot.count == 1 && placed->count > 1 &&
                        may_fall_silent(placed->items[placed->count - 2]));
    if (quiet.is_stated) {
        quiet_ns = find_stated_quiet_ns(device, &boot);
    } else if (quiet.has_bounds) {
        quiet_ns = (SILENT_ROWS_MAX * (1 + UPLINK_CLOCK_ERROR) +
                    LOST_FRAMES_MAX * find_longest_frame(&boot)) *
                   boot.period_ns;
    } else if (has_full_frame(&boot)) {
        quiet_ns = FULL_FRAMES_MAX * find_longest_frame(&boot) * boot.period_ns;
    }
    quiet.seconds = (uint32_t)fmin(ceil(quiet_ns / 1e9), INT32_MAX);
    return quiet;
}
