/*
 * uplink_boot.c: the placed frames of one boot, and where another would fit.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.1.
 */
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>

#define INTERVAL_COUNT 14 /* from which the period is measured */
#define PERIOD_FACTOR  16 /* by which it may differ from the schema's */
#define NEAR_FRAMES    32 /* within which the sequence cannot wrap */
#define READ_GAP_NS    250000000
#define FIRST_CYCLE    (INT64_C(1) << 32) /* keeps all slots positive */

/* ---- time --------------------------------------------------------------- */

/* A sensor that is much too slow seems to reboot between adjacent frames. */
static bool is_interval(const struct uplink_entry *earlier,
                        const struct uplink_entry *later) {
    return uplink_sent_row(later) > uplink_sent_row(earlier) &&
           (earlier->boot == later->boot ||
            later->row == uplink_end_row(earlier));
}

/*
 * The median of the latest intervals between frames and the nominal period.
 * Earlier boots count too, because the same firmware has the same period.
 */
static double measure_period(const struct uplink_list *placed,
                             const struct uplink_boot *boot) {
    double nominal = (double)boot->schema->period_ns;
    double sorted[INTERVAL_COUNT + 1] = {nominal};
    const struct uplink_entry *later = NULL;
    size_t count = 1;

    for (size_t i = boot->begin + boot->count;
         i-- != 0 && i + NEAR_FRAMES >= boot->begin &&
         count <= INTERVAL_COUNT &&
         placed->items[i]->bytes[0] == boot->schema->check;) {
        const struct uplink_entry *entry = placed->items[i];
        double period = 0;

        if (!uplink_is_timed(entry)) {
            continue;
        }
        if (later != NULL && is_interval(entry, later)) {
            period = (double)(later->arrival_ns - entry->arrival_ns) /
                     (double)(uplink_sent_row(later) - uplink_sent_row(entry));
        }
        if (period >= nominal / PERIOD_FACTOR &&
            period <= nominal * PERIOD_FACTOR) {
            size_t at = count++;

            for (; at != 0 && sorted[at - 1] > period; at--) {
                sorted[at] = sorted[at - 1];
            }
            sorted[at] = period;
        }
        later = entry;
    }
    /* Of two medians, the one nearer to the nominal period. */
    return sorted[count / 2] > nominal ? sorted[(count - 1) / 2]
                                       : sorted[count / 2];
}

/* A timeline follows a new period sooner and further than the median. */
static double find_period(const struct uplink_list *placed,
                          const struct uplink_boot *boot) {
    for (size_t i = boot->begin + boot->count;
         i-- != 0 && i + NEAR_FRAMES >= boot->begin &&
         placed->items[i]->bytes[0] == boot->schema->check;) {
        double period_ns = (double)placed->items[i]->timeline.period_ns;

        if (fabs(period_ns / (double)boot->schema->period_ns - 1) <=
            UPLINK_CLOCK_ERROR) {
            break;
        }
        if (period_ns != 0) {
            return period_ns;
        }
    }
    return measure_period(placed, boot);
}

struct uplink_boot uplink_boot_at(const struct uplink_receiver *receiver,
                                  const struct uplink_list *placed,
                                  size_t index) {
    const struct uplink_entry *member = placed->items[index];
    struct uplink_boot boot = {.begin = index,
                               .schema = receiver->schemas[member->bytes[0]]};
    size_t end = index + 1;

    while (boot.begin != 0 &&
           placed->items[boot.begin - 1]->boot == member->boot) {
        boot.begin--;
    }
    while (end != placed->count && placed->items[end]->boot == member->boot) {
        end++;
    }
    boot.entries = placed->items + boot.begin;
    boot.count = end - boot.begin;
    boot.period_ns = boot.schema != NULL ? find_period(placed, &boot) : 0;
    return boot;
}

/* A frame may be sent up to a period after the sender's newest row. */
double uplink_boot_tolerance(const struct uplink_boot *boot, double rows) {
    return (1 + UPLINK_CLOCK_ERROR * fabs(rows)) * boot->period_ns +
           UPLINK_JITTER_NS;
}

bool uplink_is_burst(const struct uplink_schema *schema,
                     const struct uplink_entry *earlier,
                     const struct uplink_entry *later) {
    int64_t rows = earlier->boot == later->boot && later->boot != 0
                       ? uplink_sent_row(later) - uplink_sent_row(earlier)
                       : later->count;

    return fabs((double)(later->arrival_ns - earlier->arrival_ns)) <
           (double)rows * (double)schema->period_ns / PERIOD_FACTOR;
}

bool uplink_is_read_at_once(const struct uplink_schema *schema,
                            const struct uplink_entry *earlier,
                            const struct uplink_entry *later) {
    return uplink_has(later, UPLINK_UNSTAMPED) &&
           llabs(later->arrival_ns - earlier->arrival_ns) < READ_GAP_NS &&
           uplink_is_burst(schema, earlier, later);
}

/* ---- positions ---------------------------------------------------------- */

int64_t uplink_data_index(const struct uplink_schema *schema, int64_t slot) {
    return slot - slot / (schema->group + 1);
}

/* Whether so few rows precede it that its sequence has not wrapped yet. */
static bool is_near_start(const struct uplink_schema *schema,
                          const struct uplink_entry *entry) {
    int64_t frames =
        schema->group == 0
            ? NEAR_FRAMES
            : uplink_data_index(schema, uplink_sequence_count(schema)) / 2;

    return entry->number - entry->dropped < frames * entry->count;
}

int64_t uplink_boot_origin(const struct uplink_boot *boot) {
    const struct uplink_entry *first = boot->entries[0];

    return !uplink_has(first, UPLINK_TRIMMED) &&
                   is_near_start(boot->schema, first)
               ? first->slot - first->bytes[1]
               : 0;
}

int64_t uplink_unwrap(int64_t residue, int64_t modulus, int64_t target) {
    int64_t offset = ((residue - target) % modulus + modulus) % modulus;

    return target + (2 * offset > modulus ? offset - modulus : offset);
}

int64_t uplink_row_modulus(const struct uplink_entry *a,
                           const struct uplink_entry *b) {
    return INT64_C(1) << (a->number_bits < b->number_bits ? a->number_bits
                                                          : b->number_bits);
}

/* Negative if they overlap. */
static int64_t rows_between(const struct uplink_entry *neighbour, int64_t row,
                            int64_t count) {
    return row >= neighbour->row ? row - uplink_end_row(neighbour)
                                 : neighbour->row - (row + count);
}

/*
 * How many of the rows between them the sender has reported as dropped.
 * Negative if their counts cannot be of one boot.
 */
static int64_t dropped_between(const struct uplink_entry *neighbour,
                               const struct uplink_entry *entry, int64_t row) {
    const struct uplink_entry *earlier =
        row > neighbour->row ? neighbour : entry;
    const struct uplink_entry *later = earlier == entry ? neighbour : entry;
    int64_t dropped = (int64_t)later->dropped - earlier->dropped;

    if (!uplink_has(later, UPLINK_COUNTED) ||
        (!uplink_has(earlier, UPLINK_COUNTED) && earlier->boot == 0)) {
        return 0;
    }
    if (dropped > rows_between(neighbour, row, entry->count)) {
        /* Earlier gaps may have some of them, unless it is a first frame. */
        return uplink_has(earlier, UPLINK_COUNTED) ||
                       uplink_is_first_frame(later)
                   ? -1
                   : rows_between(neighbour, row, entry->count);
    }
    return dropped;
}

/* Each data frame in between needs a row, and the orders must agree. */
static bool is_in_sequence(const struct uplink_schema *schema,
                           const struct uplink_entry *neighbour,
                           const struct uplink_entry *entry,
                           const struct uplink_fit *fit, int64_t nearest) {
    int64_t rows = rows_between(neighbour, fit->row, entry->count);
    int64_t frames = uplink_data_index(schema, fit->slot) -
                     uplink_data_index(schema, neighbour->slot);

    frames = (fit->row > neighbour->row ? frames : -frames) - 1;
    return (frames >= 0 && frames <= rows) ||
           (rows > (int64_t)NEAR_FRAMES * entry->count && rows > nearest);
}

/* Across a long gap, the row count tells how often the sequence wrapped. */
static int64_t unwrap_slot(const struct uplink_schema *schema,
                           const struct uplink_entry *neighbour,
                           const struct uplink_entry *entry,
                           const struct uplink_fit *fit) {
    int64_t cycle = uplink_sequence_count(schema);
    int64_t slots = fit->distance * 2 / (neighbour->count + entry->count) *
                    (schema->group + 1) / schema->group;

    /* Such a gap may be dropped rows whose report was lost. */
    slots = slots > cycle / 2 && !schema->splits ? slots : cycle / 2;
    return uplink_unwrap(entry->bytes[1], cycle,
                         fit->row > neighbour->row ? neighbour->slot + slots
                                                   : neighbour->slot - slots);
}

static bool fit_between(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit) {
    const struct uplink_entry *before =
        boot->entries[fit->index != 0 ? fit->index - 1 : 0];
    const struct uplink_entry *after =
        boot->entries[fit->index - (fit->index == boot->count)];
    int64_t rows_before = rows_between(before, fit->row, entry->count);
    int64_t rows_after = rows_between(after, fit->row, entry->count);
    int64_t dropped_before = dropped_between(before, entry, fit->row);
    int64_t dropped_after = dropped_between(after, entry, fit->row);
    int64_t nearest = rows_before < rows_after ? rows_before : rows_after;

    if (nearest < 0 || dropped_before < 0 || dropped_after < 0) {
        return false;
    }
    rows_before -= dropped_before;
    rows_after -= dropped_after;
    fit->distance = rows_before < rows_after ? rows_before : rows_after;
    if (boot->schema->group == 0) {
        return true;
    }
    fit->slot = unwrap_slot(
        boot->schema, rows_before <= rows_after ? before : after, entry, fit);
    return fit->slot > 0 &&
           is_in_sequence(boot->schema, before, entry, fit, nearest) &&
           is_in_sequence(boot->schema, after, entry, fit, nearest);
}

bool uplink_boot_fit(const struct uplink_boot *boot,
                     const struct uplink_entry *entry,
                     const struct uplink_entry *reference, int64_t target,
                     struct uplink_fit *fit) {
    int64_t offset = uplink_unwrap((int64_t)entry->number - reference->number,
                                   uplink_row_modulus(entry, reference),
                                   target - reference->row);

    *fit = (struct uplink_fit){.row = reference->row + offset,
                               .index = boot->count,
                               .reference = reference};
    while (fit->index != 0 && boot->entries[fit->index - 1]->row > fit->row) {
        fit->index--;
    }
    if (fit->index == 0 &&
        (uplink_has(boot->entries[0], UPLINK_TRIMMED) ||
         (reference->number_bits == 32 && reference->number + offset < 0))) {
        return false;
    }
    /* The short row numbers of a boot must not put its start before row 0. */
    if (uplink_has(entry, UPLINK_COUNTED) &&
        fit->row - boot->entries[0]->row > entry->number) {
        return false;
    }
    return llabs(offset) <= UINT32_MAX && fit_between(boot, entry, fit);
}

/* ---- insertion ---------------------------------------------------------- */

static uint32_t gap_between(const struct uplink_entry *earlier,
                            const struct uplink_entry *later) {
    return (uint32_t)(later->row - uplink_end_row(earlier));
}

/* Rows from long before the first contact with a boot do not count as lost. */
static uint32_t leading_gap(const struct uplink_schema *schema,
                            const struct uplink_entry *entry) {
    return is_near_start(schema, entry) ? entry->number : 0;
}

static double sent_number(const struct uplink_entry *entry) {
    return (double)entry->number + entry->count + entry->age;
}

/*
 * A long gap soon after a boot is taken for a reboot. If repairs then close it,
 * and there was no time to send the first rows again, they are not missing.
 */
static bool continues_previous_boot(const struct uplink_device *device,
                                    const struct uplink_boot *boot,
                                    const struct uplink_entry *entry) {
    const struct uplink_entry *tail =
        device->lists[UPLINK_PLACED].items[boot->begin - (boot->begin != 0)];

    if (boot->begin == 0 || tail->bytes[0] != entry->bytes[0] ||
        !uplink_is_timed(tail) || tail->number + tail->count != entry->number) {
        return false;
    }
    for (size_t i = 0; i < boot->count; i++) {
        const struct uplink_entry *later = boot->entries[i];
        double rows =
            (double)(later->arrival_ns - tail->arrival_ns) / boot->period_ns;

        if (uplink_is_timed(later)) {
            return fabs(rows - (sent_number(later) - sent_number(tail))) <
                   entry->number / 2.0;
        }
    }
    return false;
}

static int add_placed(struct uplink_device *device, size_t index,
                      struct uplink_entry *entry) {
    device->has_new_rows = true;
    device->doubts = (uint8_t)(device->doubts - (device->doubts != 0));
    return uplink_list_insert(&device->lists[UPLINK_PLACED], index, entry);
}

int uplink_boot_insert(struct uplink_device *device,
                       const struct uplink_boot *boot,
                       const struct uplink_fit *fit,
                       struct uplink_entry *entry) {
    const struct uplink_entry *reference = fit->reference;

    entry->flags |= uplink_shows_bounds(boot, entry) ? UPLINK_BOUNDED : 0;
    entry->boot = reference->boot;
    entry->row = fit->row;
    entry->slot = fit->slot;
    if (reference->number_bits > entry->number_bits) {
        int64_t number = reference->number + (fit->row - reference->row);

        entry->number_bits = reference->number_bits;
        entry->number = (uint32_t)((uint64_t)number &
                                   ((UINT64_C(1) << entry->number_bits) - 1));
    }
    entry->gap = fit->index != 0
                     ? gap_between(boot->entries[fit->index - 1], entry)
                     : leading_gap(boot->schema, entry);
    if (fit->index == 0 && continues_previous_boot(device, boot, entry)) {
        entry->gap = 0;
    }
    if (fit->index != 0 && !uplink_has(entry, UPLINK_COUNTED)) {
        const struct uplink_entry *before = boot->entries[fit->index - 1];

        entry->dropped = before->dropped;
        entry->flags |= entry->gap == 0 ? before->flags & UPLINK_COUNTED : 0;
    }
    if (fit->index != boot->count) {
        boot->entries[fit->index]->gap =
            gap_between(entry, boot->entries[fit->index]);
    }
    device->needs_repair |= fit->index != boot->count;
    return add_placed(device, boot->begin + fit->index, entry);
}

int uplink_boot_open(struct uplink_device *device,
                     const struct uplink_schema *schema, size_t index,
                     struct uplink_entry *entry) {
    entry->boot = (uint32_t)++device->stats.boots;
    entry->row = entry->number;
    entry->slot =
        schema->group == 0
            ? 0
            : FIRST_CYCLE * uplink_sequence_count(schema) + entry->bytes[1];
    /* Unmarked, the first frame from a device may be far into its boot. */
    entry->gap = uplink_has(entry, UPLINK_MARKED) || index != 0
                     ? leading_gap(schema, entry)
                     : 0;
    return add_placed(device, index, entry);
}
