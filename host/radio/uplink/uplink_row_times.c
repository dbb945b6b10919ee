/*
 * uplink_row_times.c: the timestamps of the rows of one frame.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4 and 7.5.
 */
#include "radio_uplink_private.h"

#include <math.h>

#define STEP_NS       1000 /* between rows that arrive faster than real time */
#define RESERVED_MAX  1000000 /* missing rows for which time is left */
#define CLOCK_STEP_NS 3600e9  /* beyond the time by which a link reorders */
#define STEP_FRAMES   16      /* by which a link reorders */
#define NO_BOUND_NS   (INT64_MAX / 8 * 7)

#define CLOCK_MIN_S     1000000000 /* in 2001; clocks reset to 1970 or 2000 */
#define CLOCK_AHEAD_NS  (86400 * SERIES_SECOND_NS)
#define CLOCK_OFFSET_NS 999999

/* ---- from a timeline ---------------------------------------------------- */

/* Rows up to `knee` follow the first line, and the others the second. */
static void fill(const struct uplink_entry *frame, struct uplink_line first,
                 double knee, struct uplink_line second,
                 struct uplink_row_times *out) {
    for (size_t i = 0; i < frame->count; i++) {
        int64_t row = frame->row + (int64_t)i;

        out->times_ns[i] =
            uplink_line_time((double)row <= knee ? first : second, row);
    }
}

static double arrival_lateness(const struct uplink_entry *frame,
                               struct uplink_line line) {
    return uplink_line_lateness(line, uplink_sent_row(frame),
                                frame->arrival_ns);
}

/*
 * The period changed where the lines meet. The rows are certain if that is at
 * a row, and if their frame arrived on time for its line.
 */
static bool fill_knee(const struct uplink_entry *frame,
                      struct uplink_line before, struct uplink_line after,
                      struct uplink_row_times *out) {
    double change_ns = after.period_ns - before.period_ns;
    double shift_ns = uplink_line_lateness(before, after.row, after.time_ns);
    double knee = (double)after.row - shift_ns / change_ns;
    double slack = fmax(0.5, 2 * UPLINK_JITTER_NS / fabs(change_ns));
    bool is_before = (double)uplink_sent_row(frame) <= knee;
    bool has_knee = !is_before && (double)frame->row - 1 < knee + slack;
    double late_ns = arrival_lateness(frame, is_before ? before : after);

    if (knee < (double)before.row - slack || knee > (double)after.row + slack) {
        return false;
    }
    fill(frame, before, knee, after, out);
    if (fabs(late_ns) > uplink_usual_error_ns(after.period_ns) ||
        (has_knee &&
         fabs((knee - round(knee)) * change_ns) > 2 * UPLINK_JITTER_NS)) {
        out->uncertainty_ns =
            fmax(fabs(shift_ns),
                 fabs(uplink_line_lateness(after, before.row, before.time_ns)));
    }
    return true;
}

void uplink_row_times_between(const struct uplink_entry *frame,
                              const struct uplink_line *before,
                              struct uplink_line after,
                              struct uplink_row_times *out) {
    struct uplink_line chord;
    double rows;
    double shift_ns;
    bool is_changed;

    out->uncertainty_ns = 0;
    fill(frame, after, 0, after, out);
    if (before == NULL || after.row <= before->row) {
        return;
    }
    is_changed =
        fabs(after.period_ns / before->period_ns - 1) > UPLINK_PERIOD_CHANGE;
    if (is_changed && fill_knee(frame, *before, after, out)) {
        return;
    }
    rows = (double)(after.row - before->row);
    chord = *before;
    chord.period_ns = (double)(after.time_ns - before->time_ns) / rows;
    shift_ns = fmax(fabs(chord.period_ns - before->period_ns),
                    fabs(chord.period_ns - after.period_ns)) *
               rows;
    if (shift_ns > uplink_usual_error_ns(after.period_ns) +
                       UPLINK_PERIOD_CHANGE * rows * after.period_ns ||
        chord.period_ns <= 0) {
        out->uncertainty_ns = shift_ns; /* a pause, somewhere in between */
        return;
    }
    fill(frame, chord, (double)after.row, after, out);
    /* Drift bends the true line little, but a pause may hide in a long gap. */
    if (!uplink_is_timed(frame) || 2 * fabs(arrival_lateness(frame, chord)) >
                                       uplink_usual_error_ns(after.period_ns)) {
        out->uncertainty_ns = fmin(fabs(chord.period_ns - before->period_ns),
                                   fabs(chord.period_ns - after.period_ns)) *
                              rows;
    }
}

/* ---- from a clock column ------------------------------------------------ */

/* Returns 0 if the clock was not set. */
static int64_t read_clock_ns(const struct uplink_entry *frame,
                             const struct uplink_schema *schema,
                             const int32_t *row) {
    int32_t value = row[schema->clock_column];
    int64_t time_s = (int64_t)(uint32_t)value *
                     schema->columns[schema->clock_column].multiplier;
    bool has_date = !uplink_has(frame, UPLINK_MISDATED) &&
                    frame->arrival_ns >= CLOCK_MIN_S * SERIES_SECOND_NS;

    if (value == UPLINK_MISSING || time_s < CLOCK_MIN_S ||
        time_s > UPLINK_TIME_MAX_NS / SERIES_SECOND_NS ||
        (has_date &&
         time_s * SERIES_SECOND_NS > frame->arrival_ns + CLOCK_AHEAD_NS)) {
        return 0;
    }
    return time_s * SERIES_SECOND_NS;
}

bool uplink_row_times_from_clock(const struct uplink_entry *frame,
                                 const struct uplink_schema *schema,
                                 const struct uplink_rows *rows,
                                 struct uplink_row_times *out) {
    struct uplink_line line = {.period_ns = (double)schema->period_ns};
    int64_t *times_ns = out->times_ns;

    out->uncertainty_ns = 0;
    for (size_t i = frame->count; schema->has_clock && i-- != 0;) {
        times_ns[i] = read_clock_ns(frame, schema,
                                    rows->values + i * schema->column_count);
        if (times_ns[i] != 0) {
            line =
                (struct uplink_line){(int64_t)i, times_ns[i], line.period_ns};
        }
    }
    if (line.time_ns == 0) {
        return false;
    }
    for (int64_t i = 0; i < frame->count; i++) {
        if (times_ns[i] != 0) {
            line = (struct uplink_line){i, times_ns[i], line.period_ns};
        } else {
            times_ns[i] = uplink_line_time(line, i);
            out->uncertainty_ns = frame->count * line.period_ns;
        }
    }
    /* Either the sensor's clock or the gateway's is wrong. */
    if (!uplink_has(frame, UPLINK_MISDATED)) {
        out->uncertainty_ns = fmax(out->uncertainty_ns,
                                   (double)(line.time_ns - frame->arrival_ns));
    }
    return true;
}

/* ---- between the stored rows -------------------------------------------- */

static int64_t reserved_rows(const struct uplink_entry *entry) {
    return entry->gap < RESERVED_MAX ? entry->gap : RESERVED_MAX;
}

/* The time of the stored row before it, and the number of rows since. */
static int64_t find_lower_bound(const struct uplink_list *placed, size_t index,
                                int64_t *rows) {
    *rows = reserved_rows(placed->items[index]) + placed->items[index]->count;
    for (size_t i = index; i-- != 0;) {
        if (uplink_has(placed->items[i], UPLINK_STORED)) {
            return placed->items[i]->last_ns;
        }
        *rows += reserved_rows(placed->items[i]) + placed->items[i]->count;
    }
    return -1;
}

/* The time of the next stored row, and the number of rows up to it. */
static int64_t find_upper_bound(const struct uplink_list *placed, size_t index,
                                int64_t *rows) {
    *rows = 1;
    for (size_t i = index + 1; i < placed->count; i++) {
        *rows += reserved_rows(placed->items[i]);
        if (uplink_has(placed->items[i], UPLINK_STORED)) {
            return placed->items[i]->first_ns;
        }
        *rows += placed->items[i]->count;
    }
    return NO_BOUND_NS;
}

/* A clock that repeats a time must not merge two rows. */
static void separate(const struct uplink_entry *frame, int64_t highest_ns,
                     int64_t *times_ns) {
    for (int64_t i = 0; i < frame->count; i++) {
        if (times_ns[i] > highest_ns) {
            highest_ns = times_ns[i];
        } else {
            uint64_t row =
                (uint64_t)(frame->row + i) + frame->boot * UINT64_C(7919);

            times_ns[i] += 1 + (int64_t)(row % CLOCK_OFFSET_NS);
        }
    }
}

/* Drops the digits that the estimate cannot support. */
static void round_times(int64_t *times_ns, size_t count, double period_ns,
                        int64_t least_ns) {
    int64_t step_ns = llround(period_ns);
    int64_t unit_ns = SERIES_SECOND_NS;

    for (size_t i = 1; i < count; i++) {
        if (times_ns[i] - times_ns[i - 1] < step_ns) {
            step_ns = times_ns[i] - times_ns[i - 1];
        }
    }
    while (unit_ns != 1 && (step_ns < 10 * unit_ns ||
                            times_ns[0] - times_ns[0] % unit_ns < least_ns)) {
        unit_ns /= 1000;
    }
    for (size_t i = 0; i < count; i++) {
        times_ns[i] -= times_ns[i] % unit_ns;
    }
}

/* Moves the rows as little as is needed to keep their order. */
static void squeeze(size_t count, int64_t first_ns, int64_t last_ns,
                    int64_t step_ns, struct uplink_row_times *times) {
    double moved_ns = 0;

    for (size_t i = 0; i < count; i++) {
        int64_t most_ns = last_ns - (int64_t)(count - 1 - i) * step_ns;
        int64_t time_ns = times->times_ns[i];

        time_ns = time_ns < first_ns ? first_ns : time_ns;
        time_ns = time_ns > most_ns ? most_ns : time_ns;
        moved_ns = fmax(moved_ns, fabs((double)(time_ns - times->times_ns[i])));
        times->times_ns[i] = time_ns;
        first_ns = time_ns + step_ns;
    }
    times->uncertainty_ns += moved_ns;
}

bool uplink_row_times_fit(const struct uplink_device *device, size_t index,
                          double period_ns, struct uplink_row_times *times) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    const struct uplink_entry *frame = placed->items[index];
    int64_t rows;
    int64_t later_rows;
    int64_t lower_ns = find_lower_bound(placed, index, &rows);
    int64_t upper_ns = find_upper_bound(placed, index, &later_rows);
    int64_t step_ns;
    int64_t first_ns;

    if (uplink_has(frame, UPLINK_CLOCKED)) {
        separate(frame, upper_ns == NO_BOUND_NS ? device->latest_ns : lower_ns,
                 times->times_ns);
        return true;
    }
    if (fmin((double)(lower_ns - times->times_ns[frame->count - 1]),
             (double)(lower_ns - frame->arrival_ns)) >
        CLOCK_STEP_NS + STEP_FRAMES * frame->count * period_ns) {
        lower_ns = -1;
    }
    if (upper_ns - lower_ns < rows + later_rows) {
        rows = frame->count;
        later_rows = 1;
    }
    step_ns = (upper_ns - lower_ns) / (rows + later_rows);
    if (step_ns <= 0) {
        return false;
    }
    step_ns = step_ns < STEP_NS ? step_ns : STEP_NS;
    first_ns = lower_ns + (rows - frame->count + 1) * step_ns;
    squeeze(frame->count, first_ns, upper_ns - later_rows * step_ns, step_ns,
            times);
    round_times(times->times_ns, frame->count, period_ns, first_ns);
    /* After the clock was set back, equal timestamps would merge two rows. */
    for (size_t i = 0; i < frame->count; i++) {
        times->times_ns[i] += device->latest_ns != 0 &&
                              upper_ns == NO_BOUND_NS &&
                              lower_ns < device->latest_ns;
    }
    return true;
}
