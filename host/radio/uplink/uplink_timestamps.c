/*
 * uplink_timestamps.c: passes on the rows whose timestamps are decided.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4 and 7.5.
 */
#include <math.h>
#include <string.h>

#include "radio_uplink_private.h"

#define WINDOW_FRAMES 48 /* that are remembered, besides those of one parity */
#define PENDING_MAX   4096 /* frames of a boot that wait for their times */

/* One pass over the placed frames of a device. */
struct storing {
    struct uplink_receiver *receiver;
    struct uplink_device *device;
    struct uplink_list *placed;
    struct uplink_doubts doubts;
    struct uplink_row_times times;
};

static bool is_stored(const struct uplink_entry *entry) {
    return uplink_has(entry, UPLINK_STORED);
}

/* ---- reports ------------------------------------------------------------ */

static void note_period(const struct storing *storing,
                        const struct uplink_schema *schema, int64_t period_ns) {
    struct uplink_device *device = storing->device;
    int64_t before_ns = device->reported_period_ns != 0
                            ? device->reported_period_ns
                            : schema->period_ns;

    device->stats.period_ns = period_ns;
    device->reported_period_ns = before_ns;
    if (fabs((double)period_ns / (double)before_ns - 1) >
        UPLINK_PERIOD_CHANGE) {
        device->reported_period_ns = period_ns;
        device->stats.period_changes++;
        uplink_notice_period(storing->receiver, device, schema,
                             (double)before_ns);
    }
}

/* A frame has the whole row number if it is marked, or follows a marked one. */
static bool is_verified(const struct uplink_boot *boot) {
    for (size_t i = boot->count; i-- != 0;) {
        if (boot->entries[i]->number_bits == 32 ||
            uplink_has(boot->entries[i], UPLINK_VERIFIED)) {
            return true;
        }
    }
    return false;
}

/* The state of a device is that of its newest frame. */
static void note_state(const struct storing *storing,
                       const struct uplink_boot *boot,
                       const struct uplink_entry *entry) {
    struct uplink_device *device = storing->device;
    bool is_unverified = !uplink_has(entry, UPLINK_VERIFIED);
    bool lacks_clock =
        boot->schema->has_clock && !uplink_has(entry, UPLINK_CLOCKED);

    if (is_unverified && !device->was_reported_unverified) {
        device->was_reported_unverified = true;
        uplink_notice_unverified(storing->receiver, device, boot->schema);
    }
    if (entry == uplink_boot_tail(boot) && uplink_exceeded_silence(boot) != 0) {
        if (device->stats.last_slow_ns == 0) {
            uplink_notice_silence(storing->receiver, device, boot);
        }
        device->stats.last_slow_ns = entry->arrival_ns;
    } else if (entry == uplink_boot_tail(boot) &&
               !uplink_has(boot->entries[0], UPLINK_TRIMMED)) {
        device->stats.last_slow_ns = 0; /* new firmware may have corrected it */
    }
    if (lacks_clock && !device->lacks_clock) {
        uplink_notice_unset_clock(storing->receiver, device);
    }
    device->stats.is_unverified = is_unverified;
    device->lacks_clock = lacks_clock;
    note_period(storing, boot->schema, entry->timeline.period_ns);
}

/*
 * Counts the dropped rows that a newly stored frame is the first to report.
 * Those from before the first contact with a boot are in no gap.
 */
static void note_drops(const struct storing *storing,
                       const struct uplink_boot *boot, size_t index) {
    struct uplink_device *device = storing->device;
    const struct uplink_entry *entry = boot->entries[index];
    uint32_t known = 0;
    uint64_t lost_rows;

    for (size_t i = 0; i < boot->count; i++) {
        struct uplink_entry *other = boot->entries[i];

        if (i != index && is_stored(other) && other->dropped > known) {
            known = other->dropped;
        }
        if (i > index && other->dropped < entry->dropped) {
            other->dropped = entry->dropped;
        }
    }
    if (entry->dropped <= known) {
        return;
    }
    lost_rows = uplink_device_lost_rows(device);
    device->excused_rows +=
        entry->dropped - known < lost_rows ? entry->dropped - known : lost_rows;
    device->stats.dropped_rows += entry->dropped - known;
    device->stats.last_drop_ns = entry->arrival_ns;
    if (!device->was_reported_dropping) {
        device->was_reported_dropping = true;
        uplink_notice_dropping(storing->receiver, device);
    }
}

/* ---- rows --------------------------------------------------------------- */

/* The next flush returns the first error. */
static void put_row(const struct storing *storing,
                    const struct uplink_schema *schema, const int32_t *values,
                    int64_t time_ns) {
    static const struct qres_cell tag = {(const uint8_t *)"device", 6};
    struct uplink_receiver *receiver = storing->receiver;
    struct series_builder *builder = &receiver->builder;
    struct series_row row = {.time_ns = time_ns, .has_own_time = true};
    struct fault fault = {0};

    series_builder_reset(builder);
    series_builder_tag(builder, tag, storing->device->stats.device);
    for (size_t i = 0; i < schema->column_count; i++) {
        const struct uplink_column *column = &schema->columns[i];

        if (!uplink_is_clock(schema, i)) {
            series_builder_field(builder, qres_cell_of(column->name),
                                 uplink_column_value(column, values[i]));
        }
    }
    if (series_builder_finish(builder, &row, &fault) == QRES_OK) {
        (void)fault_code(&fault, receiver->config.put_row(
                                     receiver->config.context, &row, &fault));
    }
    if (receiver->row_fault.result == QRES_OK) {
        receiver->row_fault = fault;
    }
}

static void decode(const struct storing *storing,
                   const struct uplink_boot *boot,
                   const struct uplink_entry *entry) {
    struct uplink_rows *rows = &storing->receiver->rows;
    int result = uplink_decode(boot->schema, uplink_bytes(entry), rows);

    QRES_ASSERT(result == QRES_OK && rows->count == entry->count);
    (void)result;
}

static void give_up(const struct storing *storing, size_t index) {
    struct uplink_list *placed = storing->placed;
    struct uplink_entry *entry = uplink_list_take(placed, index);

    if (index != placed->count && placed->items[index]->boot == entry->boot) {
        placed->items[index]->gap += entry->gap + entry->count;
    }
    uplink_device_discard(storing->receiver, storing->device, entry,
                          "the stored rows before and after it leave no time "
                          "for its rows");
}

/*
 * Passes on a frame with the times in `storing`. Returns false if it was
 * discarded instead, which invalidates `boot`.
 */
static bool store_frame(struct storing *storing, const struct uplink_boot *boot,
                        size_t index, const struct uplink_timeline *timeline) {
    struct uplink_device *device = storing->device;
    struct uplink_entry *entry = boot->entries[index];
    const int64_t *times_ns = storing->times.times_ns;
    bool is_newest = true;

    /* Squeezing the rows adds to the error of an ambiguous placement. */
    if (!uplink_has(entry, UPLINK_CLOCKED)) {
        storing->times.uncertainty_ns =
            fmax(storing->times.uncertainty_ns, (double)entry->uncertainty_ns);
    }
    if (!uplink_row_times_fit(device, boot->begin + index,
                              (double)timeline->period_ns, &storing->times)) {
        give_up(storing, boot->begin + index);
        return false;
    }
    decode(storing, boot, entry);
    for (size_t i = 0; i < entry->count; i++) {
        put_row(storing, boot->schema,
                storing->receiver->rows.values + i * boot->schema->column_count,
                times_ns[i]);
        device->latest_ns =
            times_ns[i] > device->latest_ns ? times_ns[i] : device->latest_ns;
    }
    entry->flags |= UPLINK_STORED | (is_verified(boot) ? UPLINK_VERIFIED : 0);
    entry->timeline = *timeline;
    entry->first_ns = times_ns[0];
    entry->last_ns = times_ns[entry->count - 1];
    *(uplink_has(entry, UPLINK_REPAIRED) ? &device->stats.repaired_rows
                                         : &device->stats.received_rows) +=
        entry->count;
    if (entry->dropped != 0) {
        note_drops(storing, boot, index);
    }
    uplink_doubt_note(&storing->doubts, boot->begin + index,
                      storing->times.uncertainty_ns);
    for (size_t i = boot->begin + index + 1;
         i < storing->placed->count && is_newest; i++) {
        is_newest = !is_stored(storing->placed->items[i]);
    }
    if (is_newest) {
        note_state(storing, boot, entry);
    }
    return true;
}

/* ---- one boot ----------------------------------------------------------- */

/* Release 0.4 saved no timelines. */
static struct uplink_timeline timeline_of(const struct uplink_boot *boot,
                                          const struct uplink_entry *stored) {
    return stored->timeline.period_ns != 0
               ? stored->timeline
               : (struct uplink_timeline){.row = uplink_end_row(stored) - 1,
                                          .time_ns = stored->last_ns,
                                          .period_ns =
                                              llround(boot->period_ns)};
}

/* A new boot probably has the period of the one before it. */
static struct uplink_pending find_pending(const struct storing *storing,
                                          const struct uplink_boot *boot) {
    struct uplink_pending pending = {
        .boot = boot,
        .first = boot->count,
        .timeline = {.period_ns = boot->schema->period_ns}};

    while (pending.first != 0 && !is_stored(boot->entries[pending.first - 1])) {
        pending.first--;
    }
    if (pending.first != 0) {
        pending.timeline = timeline_of(boot, boot->entries[pending.first - 1]);
        return pending;
    }
    for (size_t i = boot->begin; i-- != 0;) {
        const struct uplink_entry *entry = storing->placed->items[i];

        if (is_stored(entry)) {
            if (entry->bytes[0] == boot->schema->check &&
                entry->timeline.period_ns != 0) {
                pending.timeline = entry->timeline;
            }
            break;
        }
    }
    return pending;
}

/* Times a frame between the stored one before it and `after`. */
static void bridge(struct storing *storing, const struct uplink_boot *boot,
                   size_t index, struct uplink_line after) {
    const struct uplink_entry *earlier = boot->entries[index - (index != 0)];
    struct uplink_timeline timeline = timeline_of(boot, earlier);
    struct uplink_line before = uplink_line_of(&timeline);
    int64_t row = uplink_end_row(earlier) - 1;

    /* The timeline has the digits that the stored time has lost. */
    before.time_ns = fabs(uplink_line_lateness(before, row, earlier->last_ns)) <
                             (double)SERIES_SECOND_NS
                         ? uplink_line_time(before, row)
                         : earlier->last_ns;
    before.row = row;
    uplink_row_times_between(boot->entries[index], index != 0 ? &before : NULL,
                             after, &storing->times);
}

/* These three return false if `boot` has become invalid. */
static bool store_clocked(struct storing *storing,
                          const struct uplink_boot *boot) {
    for (size_t i = 0; i < boot->count && boot->schema->has_clock; i++) {
        struct uplink_entry *entry = boot->entries[i];
        struct uplink_timeline timeline = {.row = uplink_end_row(entry) - 1,
                                           .period_ns =
                                               boot->schema->period_ns};

        if (is_stored(entry) || !uplink_has(entry, UPLINK_CLOCKED)) {
            continue;
        }
        decode(storing, boot, entry);
        if (!uplink_row_times_from_clock(entry, boot->schema,
                                         &storing->receiver->rows,
                                         &storing->times)) {
            entry->flags &= (uint16_t)~UPLINK_CLOCKED; /* a damaged state */
            continue;
        }
        timeline.time_ns = storing->times.times_ns[entry->count - 1];
        if (!store_frame(storing, boot, i, &timeline)) {
            return false;
        }
    }
    return true;
}

/* By how much it arrived before the line says that it was sent. */
static double earliness(const struct uplink_entry *entry,
                        struct uplink_line line) {
    return uplink_is_timed(entry) && !uplink_has(entry, UPLINK_MISDATED)
               ? -uplink_line_lateness(line, uplink_sent_row(entry),
                                       entry->arrival_ns)
               : 0;
}

/* Times a frame from the stored one after it, and returns its timeline. */
static struct uplink_timeline fill_gap(struct storing *storing,
                                       const struct uplink_boot *boot,
                                       size_t index,
                                       const struct uplink_entry *next) {
    const struct uplink_entry *entry = boot->entries[index];
    struct uplink_timeline timeline = timeline_of(boot, next);
    double error_ns = (double)next->uncertainty_ns;
    double early_ns;

    if (index != 0 && !uplink_is_timed(boot->entries[index - 1])) {
        error_ns =
            fmax(error_ns, (double)boot->entries[index - 1]->uncertainty_ns);
    }
    /* Before a doubtful or changed start, the schema's period may have held. */
    if (index == 0 &&
        (error_ns > uplink_usual_error_ns((double)timeline.period_ns) ||
         fabs((double)timeline.period_ns / (double)boot->schema->period_ns -
              1) > UPLINK_CLOCK_ERROR)) {
        error_ns +=
            (double)(next->row - entry->row) *
            fabs((double)(timeline.period_ns - boot->schema->period_ns));
    }
    timeline.row = next->row;
    timeline.time_ns = next->first_ns;
    early_ns = earliness(entry, uplink_line_of(&timeline));
    /* It may be the only frame of an earlier boot. */
    if (index == 0 &&
        early_ns > uplink_usual_error_ns((double)timeline.period_ns)) {
        timeline.row = uplink_sent_row(entry);
        timeline.time_ns = entry->arrival_ns;
        error_ns += early_ns;
    }
    bridge(storing, boot, index, uplink_line_of(&timeline));
    storing->times.uncertainty_ns += error_ns;
    return timeline;
}

/* Late and repaired frames that have a stored one after them. */
static bool store_gaps(struct storing *storing, const struct uplink_boot *boot,
                       size_t end) {
    size_t next = 0;

    for (size_t i = 0; i < end; i++) {
        struct uplink_timeline timeline;

        if (is_stored(boot->entries[i])) {
            continue;
        }
        for (next = next > i ? next : i; !is_stored(boot->entries[next]);) {
            next++;
        }
        timeline = fill_gap(storing, boot, i, boot->entries[next]);
        if (!store_frame(storing, boot, i, &timeline)) {
            return false;
        }
    }
    return true;
}

static bool store_decided(struct storing *storing,
                          const struct uplink_pending *pending,
                          const struct uplink_decision *decision) {
    const struct uplink_boot *boot = pending->boot;
    struct uplink_line line = uplink_line_of(&decision->timeline);
    double *error_ns = &storing->times.uncertainty_ns;

    for (size_t i = pending->first; i < decision->end; i++) {
        bridge(storing, boot, i, line);
        *error_ns =
            fmax(*error_ns,
                 uplink_doubt_bound(
                     pending, decision, i,
                     storing->times.times_ns[boot->entries[i]->count - 1]));
        if (!store_frame(storing, boot, i, &decision->timeline)) {
            return false;
        }
    }
    boot->entries[decision->end - 1]->timeline = decision->timeline;
    uplink_doubt_note_jump(&storing->doubts, pending, decision);
    return true;
}

/* Frames without times that come faster than their rows can be sampled. */
static bool is_file(const struct storing *storing,
                    const struct uplink_pending *pending) {
    const struct uplink_boot *boot = pending->boot;
    const struct uplink_entry *tail = uplink_boot_tail(boot);
    size_t last = boot->begin + boot->count - 1;
    const struct uplink_entry *before =
        storing->placed->items[last - (last != 0)];

    if (last == 0 || !uplink_has(tail, UPLINK_UNSTAMPED)) {
        return false;
    }
    if (pending->first == 0) {
        return uplink_is_burst(boot->schema, before, tail) &&
               2 * (double)(tail->arrival_ns - before->arrival_ns) <
                   tail->count * (double)pending->timeline.period_ns;
    }
    return uplink_is_read_at_once(boot->schema, before, tail) &&
           uplink_line_lateness(uplink_line_of(&pending->timeline),
                                uplink_sent_row(tail), tail->arrival_ns) < 0;
}

/* A sensor that loses its sender in sleep sends no second frame. */
static bool is_third_wake(const struct storing *storing,
                          const struct uplink_boot *boot) {
    struct uplink_entry *const *entries = storing->placed->items;
    size_t last = boot->begin + boot->count - 1;

    return last >= 2 &&
           uplink_is_next_wake(boot->schema, entries[last - 1],
                               entries[last]) &&
           uplink_is_next_wake(boot->schema, entries[last - 2],
                               entries[last - 1]);
}

static bool may_wait(const struct storing *storing,
                     const struct uplink_pending *pending,
                     enum uplink_urgency urgency) {
    if (urgency == UPLINK_AT_ONCE ||
        (urgency == UPLINK_AT_END && pending->first == 0) ||
        (urgency >= UPLINK_AT_FLUSH && is_file(storing, pending))) {
        return false;
    }
    return pending->boot->count - pending->first < PENDING_MAX &&
           !is_third_wake(storing, pending->boot);
}

/* Returns false if a frame was discarded, and it has to be called again. */
static bool store_boot(struct storing *storing, const struct uplink_boot *boot,
                       enum uplink_urgency urgency) {
    struct uplink_pending pending;
    struct uplink_decision decision;

    if (!store_clocked(storing, boot)) {
        return false;
    }
    pending = find_pending(storing, boot);
    if (!store_gaps(storing, boot, pending.first)) {
        return false;
    }
    for (; pending.first != boot->count;
         pending = find_pending(storing, boot)) {
        if (!uplink_timeline_decide(&pending, &decision)) {
            if (may_wait(storing, &pending, urgency)) {
                return true;
            }
            decision = uplink_timeline_settle(&pending,
                                              uplink_boot_tail(boot)->last_ns);
        }
        if (!store_decided(storing, &pending, &decision)) {
            return false;
        }
    }
    return true;
}

/* ---- all boots ---------------------------------------------------------- */

/*
 * A boot ends before the next one begins. This notes that limit in `last_ns`
 * of each boot's last frame, unless the frame has its times already.
 */
static void limit_boots(const struct storing *storing, size_t begin) {
    int64_t limit_ns = UPLINK_TIME_MAX_NS;

    for (size_t end = storing->placed->count; end > begin;) {
        struct uplink_boot boot =
            uplink_boot_at(storing->receiver, storing->placed, end - 1);
        const struct uplink_entry *first = boot.entries[0];
        struct uplink_entry *tail = boot.entries[boot.count - 1];
        const struct uplink_entry *before;
        struct uplink_line line = {first->row, first->first_ns, boot.period_ns};

        if (!uplink_has(tail, UPLINK_STORED | UPLINK_CLOCKED)) {
            tail->last_ns = limit_ns;
        }
        if (!uplink_has(first, UPLINK_STORED | UPLINK_CLOCKED)) {
            struct uplink_pending pending = {
                .boot = &boot,
                .timeline = {.period_ns = llround(boot.period_ns)}};
            struct uplink_decision decision =
                uplink_timeline_settle(&pending, limit_ns);

            line = uplink_line_of(&decision.timeline);
        }
        end = boot.begin;
        /* If its row numbers could be of the boot before, so could its gap. */
        before = storing->placed->items[end - (end != 0)];
        limit_ns = uplink_line_time(
            line, first->row - 1 -
                      (before->number >= first->number ? first->gap : 0));
    }
}

/* The index of the placed frame that arrived last. */
static size_t find_newest(const struct uplink_list *placed) {
    size_t newest = 0;

    for (size_t i = 1; i < placed->count; i++) {
        if (placed->items[i]->order > placed->items[newest]->order) {
            newest = i;
        }
    }
    return newest;
}

static size_t find_unstored(const struct uplink_list *placed, size_t index) {
    while (index < placed->count && is_stored(placed->items[index])) {
        index++;
    }
    return index;
}

/* Whether more frames of a backlog or a file may follow at once. */
static bool is_in_burst(const struct storing *storing, size_t newest) {
    struct uplink_entry *const *entries = storing->placed->items;
    const struct uplink_schema *schema =
        storing->receiver->schemas[entries[newest]->bytes[0]];

    return newest != 0 && schema != NULL && !is_stored(entries[newest]) &&
           !uplink_has(entries[newest], UPLINK_CLOCKED) &&
           uplink_is_burst(schema, entries[newest - 1], entries[newest]);
}

/* No evidence follows for the boots before that of the newest frame. */
static void store_boots(struct storing *storing, enum uplink_urgency urgency) {
    const struct uplink_list *placed = storing->placed;
    size_t newest = find_newest(placed);
    size_t index = find_unstored(placed, 0);

    if (urgency == UPLINK_ON_EVIDENCE && is_in_burst(storing, newest)) {
        while (placed->items[index]->boot != placed->items[newest]->boot) {
            index = find_unstored(placed, index + 1);
        }
    }
    limit_boots(storing, index);
    while ((index = find_unstored(placed, index)) < placed->count) {
        struct uplink_boot boot =
            uplink_boot_at(storing->receiver, placed, index);
        size_t end = boot.begin + boot.count;
        bool is_closed = end <= newest &&
                         (urgency != UPLINK_AT_FLUSH ||
                          uplink_has(placed->items[newest], UPLINK_UNSTAMPED));

        if (store_boot(storing, &boot, is_closed ? UPLINK_AT_ONCE : urgency)) {
            index = end;
        } else {
            index = boot.begin;
            newest = find_newest(placed);
            limit_boots(storing, index);
        }
    }
}

void uplink_store(struct uplink_receiver *receiver,
                  struct uplink_device *device, enum uplink_urgency urgency) {
    struct storing storing = {
        .receiver = receiver,
        .device = device,
        .placed = &device->lists[UPLINK_PLACED],
        .doubts = {.receiver = receiver, .device = device}};

    if (find_unstored(storing.placed, 0) != storing.placed->count) {
        store_boots(&storing, urgency);
        uplink_doubt_report(&storing.doubts);
    }
}

/*
 * How many frames precede the window. Parity may rebuild a stray frame in its
 * true boot, so the window grows, to at most twice its size, to recognise it.
 */
static size_t count_expired(const struct uplink_list *placed, size_t group) {
    size_t kept = WINDOW_FRAMES + UPLINK_SUM_COUNT * group;
    size_t count = placed->count > kept ? placed->count - kept : 0;

    for (size_t i = count > kept ? count - kept : 0; i < count; i++) {
        if (group != 0 &&
            uplink_doubt_is_stray(placed, count, placed->items[i])) {
            return i;
        }
    }
    return count;
}

void uplink_forget(const struct uplink_receiver *receiver,
                   struct uplink_device *device) {
    struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    size_t stored_count = find_unstored(placed, 0);
    const struct uplink_schema *schema;
    size_t count;

    if (placed->count <= WINDOW_FRAMES || stored_count == 0) {
        return;
    }
    schema = receiver->schemas[placed->items[placed->count - 1]->bytes[0]];
    count = count_expired(placed, schema != NULL ? schema->group : 0);
    /* The last stored frame has the timeline for those that wait. */
    count = count < stored_count ? count : stored_count - 1;
    for (size_t i = 0; i < count; i++) {
        device->stats.lost_rows += placed->items[i]->gap;
        device->has_forgotten = true;
    }
    if (count != 0 &&
        placed->items[count - 1]->boot == placed->items[count]->boot) {
        placed->items[count]->flags |= UPLINK_TRIMMED;
    }
    uplink_list_delete(placed, 0, count);
}
