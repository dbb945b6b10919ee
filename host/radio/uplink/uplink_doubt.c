/*
 * uplink_doubt.c: bounds the error of timestamps, and reports doubtful rows.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4.
 *
 * A timeline is the most likely explanation of the arrivals. The bounds also
 * cover the less likely one, that a frame which contradicts it was prompt.
 */
#include "radio_uplink_private.h"

#include <math.h>

#define YOUNG_FRAMES 4     /* which one wrong clock may have stamped */
#define MARGIN_NS    3e9   /* for the jitter of a timeline, and rounding */
#define DRIFT_RATE   1e-15 /* of the period per ns: 0.36 % per hour */
#define DRIFT_RANGE  0.02  /* of the period */
#define ROW_MODULUS  256   /* of the shortest row number */

static double period_ns(const struct uplink_entry *entry) {
    return (double)entry->timeline.period_ns;
}

static double usual_error_ns(const struct uplink_entry *entry) {
    return uplink_usual_error_ns(period_ns(entry));
}

static bool is_doubtful(const struct uplink_entry *entry) {
    return (double)entry->uncertainty_ns > usual_error_ns(entry);
}

static bool has_arrival(const struct uplink_entry *entry) {
    return uplink_is_timed(entry) && !uplink_has(entry, UPLINK_MISDATED);
}

/* How much later than `last_ns` its last row is, if the frame was prompt. */
static double residual_ns(const struct uplink_entry *entry, int64_t last_ns,
                          double step_ns) {
    return (double)(entry->arrival_ns - last_ns) - entry->age * step_ns;
}

/* ---- bounds ------------------------------------------------------------- */

static bool is_in_backlog(const struct uplink_entry *before,
                          const struct uplink_entry *frame, double step_ns) {
    return fabs((double)(frame->arrival_ns - before->arrival_ns)) <
           frame->count * step_ns / UPLINK_BACKLOG_SPEED;
}

static bool is_crystal(const struct uplink_boot *boot, int64_t measured_ns) {
    return fabs((double)measured_ns / (double)boot->schema->period_ns - 1) <=
           UPLINK_CRYSTAL_ERROR;
}

/*
 * A frame in its period is stored without moving the timeline, which may thus
 * be off by the lateness of the last stored frame already.
 */
static double bound_offset(const struct uplink_pending *pending) {
    const struct uplink_entry *stored;
    double offset_ns;

    if (pending->first == 0) {
        return 0;
    }
    stored = pending->boot->entries[pending->first - 1];
    offset_ns =
        fabs(uplink_line_lateness(uplink_line_of(&pending->timeline),
                                  uplink_sent_row(stored), stored->arrival_ns));
    return offset_ns <= usual_error_ns(stored) ? offset_ns : 0;
}

/* A clock may drift unseen between two prompt frames, or beyond one. */
static double bound_drift(const struct uplink_pending *pending,
                          const struct uplink_decision *decision,
                          const struct uplink_entry *frame) {
    const struct uplink_boot *boot = pending->boot;
    struct uplink_entry *const *last = boot->entries + decision->end - 1;
    double step_ns = (double)pending->timeline.period_ns;
    double ahead_ns = (double)(decision->timeline.row - frame->row) * step_ns;
    double behind_ns;

    if (pending->first == 0 ||
        (is_crystal(boot, pending->timeline.period_ns) &&
         is_crystal(boot, decision->timeline.period_ns))) {
        return 0;
    }
    behind_ns = (double)(uplink_end_row(frame) -
                         uplink_end_row(boot->entries[pending->first - 1])) *
                step_ns;
    /*
     * The end of a backlog may be punctual by chance. Then nothing limits the
     * drift of the period since it was measured, at the timeline's row.
     */
    if (is_in_backlog(last[-1], last[0], step_ns)) {
        double age_ns = fmax(behind_ns, (double)(uplink_end_row(frame) - 1 -
                                                 pending->timeline.row) *
                                            step_ns);

        return bound_offset(pending) +
               behind_ns *
                   fmin(DRIFT_RATE * (age_ns - behind_ns / 2), DRIFT_RANGE);
    }
    if (ahead_ns < 0) {
        ahead_ns = behind_ns;
    }
    return fmin(DRIFT_RATE * behind_ns * ahead_ns / 2,
                DRIFT_RANGE * fmin(behind_ns, ahead_ns));
}

/* How far the timelines before and after a decision are apart. */
static double bound_shift(const struct uplink_pending *pending,
                          struct uplink_line later, double rows) {
    struct uplink_line earlier = uplink_line_of(&pending->timeline);

    return fabs(later.period_ns - earlier.period_ns) * rows +
           (pending->first != 0
                ? fabs(uplink_line_lateness(earlier, later.row, later.time_ns))
                : 0);
}

/* How far off the frames at both ends of a decision may be themselves. */
static double bound_ends(const struct uplink_pending *pending,
                         const struct uplink_decision *decision) {
    struct uplink_entry *const *frames = pending->boot->entries;
    const struct uplink_entry *last = frames[decision->end - 1];

    return 2 * fabs(uplink_line_lateness(uplink_line_of(&decision->timeline),
                                         uplink_sent_row(last),
                                         last->arrival_ns)) +
           (pending->first != 0
                ? (double)frames[pending->first - 1]->uncertainty_ns
                : 0);
}

/* The largest distance of the arrivals around a frame from its times. */
static double bound_neighbours(const struct uplink_pending *pending,
                               size_t index, struct uplink_line line) {
    const struct uplink_boot *boot = pending->boot;
    double longest_ns =
        fmax(line.period_ns, (double)pending->timeline.period_ns);
    double error_ns = 0;

    for (size_t i = index - (index != 0); i <= index + 1 && i < boot->count;
         i++) {
        const struct uplink_entry *frame = boot->entries[i];

        if (has_arrival(frame)) {
            error_ns =
                fmax(error_ns,
                     fabs(uplink_line_lateness(line, uplink_sent_row(frame),
                                               frame->arrival_ns)));
        }
    }
    /* No arrival limits the period of the first frame's rows. */
    return (error_ns + boot->entries[index]->count * longest_ns) *
           (index == 0 ? 2 : 1);
}

/* A frame without an arrival may contain the pause that delays the next one. */
static double bound_untimed(const struct uplink_pending *pending,
                            const struct uplink_decision *decision,
                            size_t index) {
    for (size_t i = index + 1; i < decision->end; i++) {
        const struct uplink_entry *next = pending->boot->entries[i];

        if (has_arrival(next)) {
            double late_ns =
                uplink_line_lateness(uplink_line_of(&decision->timeline),
                                     uplink_sent_row(next), next->arrival_ns);

            return late_ns <= bound_ends(pending, decision) ? late_ns : 0;
        }
    }
    return 0;
}

/* Drift is spread over all rows, but may be a pause before the first one. */
static double bound_pause(const struct uplink_pending *pending,
                          const struct uplink_decision *decision) {
    const struct uplink_entry *frame = pending->boot->entries[pending->first];

    return fmin(bound_shift(pending, uplink_line_of(&decision->timeline), 0),
                uplink_line_lateness(uplink_line_of(&pending->timeline),
                                     uplink_sent_row(frame),
                                     frame->arrival_ns));
}

/* How much of the error of the doubtful frame before it a frame may share. */
static double bound_inherited(const struct uplink_pending *pending,
                              const struct uplink_decision *decision,
                              size_t index) {
    struct uplink_entry *const *frames = pending->boot->entries;
    struct uplink_line later = uplink_line_of(&decision->timeline);
    double error_ns = (double)frames[index - 1]->uncertainty_ns;

    /* A backlog may have been taken for the new period. */
    if (is_in_backlog(
            frames[index - 1], frames[index],
            fmax(later.period_ns, (double)pending->timeline.period_ns))) {
        return error_ns;
    }
    /* The first rows start from the stored time that the decision corrects. */
    return index == pending->first
               ? fmin(error_ns, bound_shift(pending, later, 0))
               : 0;
}

double uplink_doubt_bound(const struct uplink_pending *pending,
                          const struct uplink_decision *decision, size_t index,
                          int64_t last_ns) {
    struct uplink_entry *const *frames = pending->boot->entries;
    const struct uplink_entry *frame = frames[index];
    const struct uplink_entry *before = frames[index - (index != 0)];
    struct uplink_line line = {uplink_end_row(frame) - 1, last_ns,
                               (double)decision->timeline.period_ns};
    double usual_ns = uplink_usual_error_ns(line.period_ns);
    double rows =
        fabs((double)(decision->timeline.row - frames[pending->first]->row));
    double shift_ns =
        bound_shift(pending, uplink_line_of(&decision->timeline), rows);
    double drift_ns =
        fmax(decision->drift_ns, bound_drift(pending, decision, frame));
    double own_ns =
        has_arrival(frame)
            ? residual_ns(frame, last_ns, line.period_ns)
            : fmax(fmax(shift_ns, bound_untimed(pending, decision, index)),
                   index != 0 ? (double)before->uncertainty_ns : 0);
    double before_ns =
        index == 0 ? 0
        : has_arrival(before)
            ? residual_ns(before, before->last_ns, period_ns(before))
            : (double)before->uncertainty_ns;
    double error_ns = fmax(fabs(own_ns), fabs(before_ns));

    if (index != 0 && is_doubtful(before)) { /* it may be punctual by chance */
        error_ns =
            fmax(error_ns,
                 fmax(bound_inherited(pending, decision, index), -2 * own_ns));
    }
    if (decision->uncertainty_ns <= usual_ns &&
        shift_ns <= usual_ns + UPLINK_PERIOD_CHANGE * rows * line.period_ns &&
        (pending->first != 0 || -fmin(own_ns, before_ns) <= usual_ns)) {
        /* Frames between two that agree tell only of the link. */
        error_ns =
            error_ns <= shift_ns + drift_ns + bound_ends(pending, decision)
                ? error_ns
                : shift_ns;
        if (index == pending->first && own_ns > usual_ns / 4) {
            error_ns = fmax(error_ns, bound_pause(pending, decision));
        }
    } else if (error_ns > usual_ns) {
        error_ns = fmax(error_ns, bound_neighbours(pending, index, line));
    }
    if (pending->first == 0 && decision->uncertainty_ns > usual_ns) {
        drift_ns += shift_ns; /* the expected period may be the right one */
    }
    if (decision->uncertainty_ns != 0) {
        error_ns =
            fmax(error_ns, decision->uncertainty_ns + bound_offset(pending));
    }
    return fmax(error_ns, drift_ns);
}

/* ---- reports ------------------------------------------------------------ */

void uplink_doubt_report(struct uplink_doubts *doubts) {
    if (doubts->range.row_count != 0) {
        doubts->device->stats.last_doubt = doubts->range;
        uplink_notice_doubt(doubts->receiver, doubts->device, &doubts->range);
    }
    doubts->range = (struct uplink_doubt){0};
}

/* Doubtful frames in succession are reported together. */
static void add_frame(struct uplink_doubts *doubts,
                      const struct uplink_entry *entry) {
    int64_t error_ns = llround(
        fmin((double)entry->uncertainty_ns + usual_error_ns(entry) + MARGIN_NS,
             UPLINK_TIME_MAX_NS));
    struct uplink_doubt *range = &doubts->range;

    /* A range across a long gap would include the rows that fill it later. */
    if (fmax((double)(entry->first_ns - range->last_ns),
             (double)(range->first_ns - entry->last_ns)) >
        UPLINK_DELAY_FRAMES_MAX * entry->count * period_ns(entry)) {
        uplink_doubt_report(doubts);
    }
    if (range->row_count == 0 || entry->first_ns < range->first_ns) {
        range->first_ns = entry->first_ns;
    }
    if (entry->last_ns > range->last_ns) {
        range->last_ns = entry->last_ns;
    }
    if (error_ns > range->uncertainty_ns) {
        range->uncertainty_ns = error_ns;
    }
    range->row_count += entry->count;
}

/* For the stored ones of the placed frames from `first` to `last`. */
static void raise_doubt(struct uplink_doubts *doubts, size_t first, size_t last,
                        double error_ns) {
    struct uplink_device *device = doubts->device;

    for (size_t i = first; i <= last; i++) {
        struct uplink_entry *entry = device->lists[UPLINK_PLACED].items[i];

        if (uplink_has(entry, UPLINK_STORED) &&
            !uplink_has(entry, UPLINK_CLOCKED) && period_ns(entry) != 0 &&
            error_ns > usual_error_ns(entry) &&
            error_ns > (double)entry->uncertainty_ns + MARGIN_NS) {
            device->stats.doubtful_rows +=
                is_doubtful(entry) ? 0 : entry->count;
            entry->uncertainty_ns = llround(fmin(error_ns, UPLINK_TIME_MAX_NS));
            add_frame(doubts, entry);
        }
    }
}

/* ---- hindsight ---------------------------------------------------------- */

/* The frame that was received next before or after `entry`, or SIZE_MAX. */
static size_t find_adjacent(const struct uplink_list *list,
                            const struct uplink_entry *entry,
                            int64_t direction) {
    int64_t least = INT64_MAX;
    size_t found = SIZE_MAX;

    for (size_t i = 0; i < list->count; i++) {
        int64_t distance = direction * (list->items[i]->order - entry->order);

        if (distance > 0 && distance < least &&
            !uplink_has(list->items[i], UPLINK_REPAIRED)) {
            least = distance;
            found = i;
        }
    }
    return found;
}

/* The rest of a row number is a guess, which a long pause can make wrong. */
static int64_t gap_between(const struct uplink_entry *before,
                           const struct uplink_entry *entry) {
    int64_t gap = uplink_gap_between(before, entry);

    return gap % ROW_MODULUS == 0 ? 0 : gap;
}

static bool continues(const struct uplink_entry *before,
                      const struct uplink_entry *entry) {
    int64_t gap = gap_between(before, entry);

    return gap >= 0 && gap <= (int64_t)UPLINK_DELAY_FRAMES_MAX * entry->count;
}

/* Whether they were placed otherwise than their row numbers suggest. */
static bool are_apart(const struct uplink_entry *before,
                      const struct uplink_entry *entry) {
    return before->boot != entry->boot ||
           entry->row - uplink_end_row(before) != gap_between(before, entry);
}

/* By how much `entry` arrived later than the times of `before` predict. */
static double lateness(const struct uplink_entry *before,
                       const struct uplink_entry *entry) {
    return residual_ns(entry, before->last_ns, period_ns(before)) -
           (double)(gap_between(before, entry) + entry->count) *
               period_ns(before);
}

/* Whether it is on time after `before` by the low bits of its row number. */
static bool is_on_time_if_wrapped(const struct uplink_entry *before,
                                  const struct uplink_entry *entry) {
    double wrap_ns = ROW_MODULUS * period_ns(before);
    double late_ns = lateness(before, entry);

    return wrap_ns != 0 && late_ns > wrap_ns / 2 &&
           fabs(remainder(late_ns, wrap_ns)) <=
               usual_error_ns(before) +
                   DRIFT_RANGE * entry->count * period_ns(before);
}

/* Whether the next placed frame shows that this one waited in a backlog. */
static bool has_waited(const struct uplink_list *placed, size_t index) {
    const struct uplink_entry *entry = placed->items[index];
    const struct uplink_entry *next =
        placed->items[index + (index + 1 != placed->count)];

    return next->boot == entry->boot && has_arrival(next) &&
           uplink_sent_row(next) > uplink_sent_row(entry) &&
           is_in_backlog(entry, next, period_ns(entry));
}

/* If a timeline rests on few frames, those that contradict it may be right. */
static void doubt_young_timeline(struct uplink_doubts *doubts, size_t last,
                                 double shift_ns) {
    const struct uplink_list *placed = &doubts->device->lists[UPLINK_PLACED];
    size_t count = 0;
    size_t first = last;

    for (;; first--) {
        const struct uplink_entry *entry = placed->items[first];
        double late_ns = residual_ns(entry, entry->last_ns, period_ns(entry));
        bool is_off = fabs(late_ns) > usual_error_ns(entry);
        size_t before = is_off && first != last
                            ? SIZE_MAX
                            : find_adjacent(placed, entry, -1);

        /* An early frame that was taken for misdated may be right too. */
        if (has_arrival(entry) && uplink_has(entry, UPLINK_STORED) &&
            !is_doubtful(entry) && shift_ns > usual_error_ns(entry)) {
            shift_ns = fmax(shift_ns, -late_ns);
        }
        count += has_arrival(entry) && !is_off && !has_waited(placed, first);
        if (count > YOUNG_FRAMES || uplink_has(entry, UPLINK_TRIMMED)) {
            return;
        }
        if (first == 0 || placed->items[first - 1]->boot != entry->boot ||
            (has_arrival(entry) && is_off && is_doubtful(entry) &&
             count != 0) ||
            (before != SIZE_MAX && are_apart(placed->items[before], entry))) {
            break;
        }
    }
    raise_doubt(doubts, first, last, shift_ns);
}

/* If time runs back, its last gap may have been a clock that was ahead. */
static void doubt_since_gap(struct uplink_doubts *doubts, size_t last,
                            double back_ns) {
    struct uplink_entry *const *entries =
        doubts->device->lists[UPLINK_PLACED].items;

    for (size_t i = last; i != 0; i--) {
        const struct uplink_entry *entry = entries[i];
        double gap_ns = (double)(entry->last_ns - entries[i - 1]->last_ns) -
                        entry->count * period_ns(entry);

        if (uplink_has(entries[i - 1], UPLINK_STORED) &&
            gap_ns > 0.9 * back_ns) {
            raise_doubt(doubts, i, last, back_ns);
            return;
        }
    }
}

static uint64_t count_certain(const struct uplink_device_stats *stats) {
    uint64_t count =
        stats->received_rows + stats->repaired_rows - stats->doubtful_rows;

    return count <= INT64_MAX ? count : 0; /* a saved state may be damaged */
}

static void remember_jump(struct uplink_device *device,
                          const struct uplink_entry *last, double shift_ns) {
    device->jump = (struct uplink_jump){
        .shift_ns = llround(
            fmax(-UPLINK_TIME_MAX_NS, fmin(shift_ns, UPLINK_TIME_MAX_NS))),
        .time_ns = last->last_ns,
        .certain_rows = count_certain(&device->stats)};
}

bool uplink_doubt_is_stray(const struct uplink_list *placed, size_t begin,
                           const struct uplink_entry *entry) {
    if (!is_doubtful(entry)) {
        return false;
    }
    for (size_t i = begin; i < placed->count; i++) {
        const struct uplink_entry *other = placed->items[i];

        if (other->boot != entry->boot && other->order < entry->order &&
            !uplink_has(other, UPLINK_REPAIRED)) {
            return true;
        }
    }
    return false;
}

/* A frame that is placed before ones received earlier may belong after them. */
static void doubt_overtaken(struct uplink_doubts *doubts, size_t earlier,
                            size_t later) {
    const struct uplink_list *placed = &doubts->device->lists[UPLINK_PLACED];
    const struct uplink_entry *before = placed->items[earlier];
    const struct uplink_entry *entry = placed->items[later];

    if (before->boot > entry->boot && uplink_has(entry, UPLINK_DELAYED)) {
        raise_doubt(doubts, later, later,
                    residual_ns(entry, entry->last_ns, period_ns(entry)));
    }
    /* The gap that it fills may be a pause that was taken for lost rows. */
    if (before->boot == entry->boot && later < earlier && has_arrival(before) &&
        is_on_time_if_wrapped(before, entry)) {
        raise_doubt(doubts, later, later,
                    (double)(entry->arrival_ns - entry->first_ns));
    }
    /* If `before` is a misdated frame of a later boot, so is its successor. */
    if (before->boot == entry->boot &&
        uplink_doubt_is_stray(placed, earlier + 1, before)) {
        raise_doubt(doubts, later, later, (double)before->uncertainty_ns);
    }
}

/* Compares two placed frames that were received in succession. */
static void review(struct uplink_doubts *doubts, size_t earlier, size_t later) {
    struct uplink_entry *const *entries =
        doubts->device->lists[UPLINK_PLACED].items;
    const struct uplink_list *held = &doubts->device->lists[UPLINK_HELD];
    const struct uplink_entry *before = entries[earlier];
    const struct uplink_entry *entry = entries[later];
    size_t next = find_adjacent(held, before, 1);
    int64_t gap = gap_between(before, entry);
    double shift_ns = (double)(entry->first_ns - before->last_ns) -
                      (double)(gap + 1) * period_ns(before);

    if (!uplink_has(before, UPLINK_STORED) ||
        uplink_has(entry, UPLINK_CLOCKED)) {
        return;
    }
    if (before->boot != entry->boot && next != SIZE_MAX &&
        continues(before, held->items[next])) {
        doubt_young_timeline(doubts, earlier,
                             fabs(lateness(before, held->items[next])));
    }
    if (!uplink_has(entry, UPLINK_STORED)) {
        return;
    }
    doubt_overtaken(doubts, earlier, later);
    if (!continues(before, entry) ||
        !(is_doubtful(entry) || are_apart(before, entry))) {
        return;
    }
    /* A boot that lacks its first frames may be a pause after lost ones. */
    if (are_apart(before, entry) &&
        (gap == 0 || shift_ns < 0 ||
         (before->boot != entry->boot && !uplink_is_first_frame(entry)))) {
        raise_doubt(doubts, later, later,
                    fabs(shift_ns) + entry->count * period_ns(before));
        if (shift_ns > usual_error_ns(entry)) {
            remember_jump(doubts->device, entry, shift_ns);
        }
    }
    shift_ns = uplink_has(entry, UPLINK_MISDATED) ? 0 : lateness(before, entry);
    doubt_young_timeline(doubts, earlier, fabs(shift_ns));
    if (-shift_ns > usual_error_ns(entry)) {
        doubt_since_gap(doubts, earlier, -shift_ns);
    }
}

/* A jump that undoes the one before shows that a clock was wrong in between. */
void uplink_doubt_note_jump(struct uplink_doubts *doubts,
                            const struct uplink_pending *pending,
                            const struct uplink_decision *decision) {
    struct uplink_device *device = doubts->device;
    struct uplink_entry *const *placed = device->lists[UPLINK_PLACED].items;
    const struct uplink_jump jump = device->jump;
    size_t last = pending->boot->begin + decision->end - 1;
    size_t first = last;
    double shift_ns = uplink_line_lateness(uplink_line_of(&pending->timeline),
                                           decision->timeline.row,
                                           decision->timeline.time_ns);
    double usual_ns = usual_error_ns(placed[last]);

    if (pending->first == 0 || decision->uncertainty_ns <= usual_ns ||
        fabs(shift_ns) <= usual_ns) {
        return;
    }
    if (fabs(shift_ns + (double)jump.shift_ns) >
        fmin(fabs(shift_ns) / 2, usual_ns + fabs(shift_ns) / 10)) {
        remember_jump(device, placed[last], shift_ns);
        return;
    }
    while (first != 0 && placed[first - 1]->last_ns != jump.time_ns) {
        first--;
    }
    raise_doubt(doubts, first, last, fabs(shift_ns));
    if (first == 0 && jump.time_ns < placed[0]->first_ns &&
        count_certain(&device->stats) > jump.certain_rows) {
        /* The rows of the frames that are forgotten. */
        uplink_doubt_report(doubts);
        doubts->range = (struct uplink_doubt){
            .row_count = count_certain(&device->stats) - jump.certain_rows,
            .first_ns = jump.time_ns,
            .last_ns = placed[0]->first_ns,
            .uncertainty_ns = llround(fmin(
                fabs(shift_ns) + usual_ns + MARGIN_NS, UPLINK_TIME_MAX_NS))};
        device->stats.doubtful_rows += doubts->range.row_count;
    }
    device->jump = (struct uplink_jump){0};
}

void uplink_doubt_note(struct uplink_doubts *doubts, size_t index,
                       double uncertainty_ns) {
    struct uplink_device *device = doubts->device;
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    struct uplink_entry *entry = placed->items[index];
    size_t earlier = find_adjacent(placed, entry, -1);
    size_t later = find_adjacent(placed, entry, 1);

    entry->uncertainty_ns = llround(fmin(uncertainty_ns, UPLINK_TIME_MAX_NS));
    if (is_doubtful(entry)) {
        device->stats.doubtful_rows += entry->count;
        add_frame(doubts, entry);
    } else {
        uplink_doubt_report(doubts);
    }
    if (earlier != SIZE_MAX && !uplink_has(entry, UPLINK_REPAIRED)) {
        review(doubts, earlier, index);
    }
    if (later != SIZE_MAX && !uplink_has(entry, UPLINK_REPAIRED)) {
        review(doubts, index, later);
    }
}
