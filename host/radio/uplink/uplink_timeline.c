/*
 * uplink_timeline.c: decides when the rows of a boot were sampled.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4.
 *
 * A frame arrives after the sender's newest row was sampled, but the link may
 * add any delay and its clock may be wrong. So one arrival can confirm a
 * timeline, and only several that agree with each other can change it.
 */
#include "radio_uplink_private.h"

#include <math.h>

#define EVIDENCE_COUNT 16 /* frames */
/* The frames that have to agree. */
#define LINE_COUNT  3 /* on a first timeline, or on drift */
#define KNEE_COUNT  4 /* on a line that meets the timeline */
#define START_COUNT 4 /* on a first timeline that is not obvious */
#define PAUSE_COUNT 5 /* on a later line */
#define BACK_COUNT  8 /* on an earlier line */

#define SPEEDUP_MAX   128  /* of a new period that is believed at once */
#define DRIFT_MAX     0.01 /* of the period, from one frame to the next */
#define SCATTER_ERROR 0.25 /* of a period that scattered arrivals suggest */
#define WANDER_DECAY  0.9  /* per frame */
#define SMOOTHING     300  /* jitters, over which the period is averaged */

#define BACKLOG_MAX_NS 3.156e17 /* 10 years; more shows a wrong date */

/* The latest arrivals that the timeline does not include yet, oldest first. */
struct evidence {
    const struct uplink_pending *pending;
    struct uplink_line line;
    double wander;
    double jitter_ns;
    bool is_queued; /* see has_queue() */
    size_t count;
    size_t indices[EVIDENCE_COUNT]; /* in the boot */
    const struct uplink_entry *frames[EVIDENCE_COUNT];
};

/* A line through the latest frame, and the frames that lie on it. */
struct consensus {
    struct uplink_line line;
    size_t count;
    size_t oldest[LINE_COUNT]; /* in the evidence; the first is the oldest */
};

/* ---- lines -------------------------------------------------------------- */

int64_t uplink_line_time(struct uplink_line line, int64_t row) {
    double shift_ns = (double)(row - line.row) * line.period_ns;

    if (shift_ns <= -(double)line.time_ns) {
        return 0;
    }
    return shift_ns >= (double)(UPLINK_TIME_MAX_NS - line.time_ns)
               ? UPLINK_TIME_MAX_NS
               : line.time_ns + llround(shift_ns);
}

double uplink_line_lateness(struct uplink_line line, int64_t row,
                            int64_t time_ns) {
    return (double)(time_ns - line.time_ns) -
           (double)(row - line.row) * line.period_ns;
}

static double lateness(struct uplink_line line,
                       const struct uplink_entry *frame) {
    return uplink_line_lateness(line, uplink_sent_row(frame),
                                frame->arrival_ns);
}

static double span_ns(struct uplink_line line,
                      const struct uplink_entry *frame) {
    return fabs((double)(uplink_sent_row(frame) - line.row)) * line.period_ns;
}

static struct uplink_line line_at(const struct uplink_entry *frame,
                                  double period_ns) {
    return (struct uplink_line){uplink_sent_row(frame), frame->arrival_ns,
                                period_ns};
}

static double slope(const struct uplink_entry *earlier,
                    const struct uplink_entry *later) {
    return (double)(later->arrival_ns - earlier->arrival_ns) /
           (double)(uplink_sent_row(later) - uplink_sent_row(earlier));
}

/* The error of a prediction that this much wander per frame can cause. */
static double tolerance(const struct evidence *evidence, double wander,
                        double period_ns, double span) {
    return evidence->jitter_ns +
           fmin((wander + 2 * evidence->wander) * span, period_ns);
}

static bool is_punctual(const struct evidence *evidence,
                        struct uplink_line line,
                        const struct uplink_entry *frame) {
    /* The jitter in the measured period adds up over the lost frames. */
    double lost_ns = fmin(evidence->jitter_ns * frame->gap / frame->count,
                          line.period_ns / 2);

    return fabs(lateness(line, frame)) <=
           (evidence->is_queued ? 0 : lost_ns) +
               tolerance(evidence, UPLINK_CRYSTAL_ERROR, line.period_ns,
                         span_ns(line, frame));
}

/* A poll can come at any time before the next sample. */
static bool is_in_period(struct uplink_line line,
                         const struct uplink_entry *frame) {
    double late_ns = lateness(line, frame);

    return late_ns <= uplink_usual_error_ns(line.period_ns) &&
           -late_ns <= uplink_usual_error_ns(line.period_ns / 2);
}

static bool is_near(double period_ns, double known_ns) {
    return fabs(period_ns / known_ns - 1) <= UPLINK_CLOCK_ERROR;
}

/* ---- evidence ----------------------------------------------------------- */

static const struct uplink_entry *latest(const struct evidence *evidence) {
    return evidence->frames[evidence->count - 1];
}

/* Of the frames that were sent between the same two samples, one counts. */
static bool is_evidence(const struct uplink_boot *boot, size_t index) {
    const struct uplink_entry *frame = boot->entries[index];
    const struct uplink_entry *before = boot->entries[index - (index != 0)];
    const struct uplink_entry *after =
        boot->entries[index + (index + 1 != boot->count)];

    return uplink_is_timed(frame) && !uplink_has(frame, UPLINK_MISDATED) &&
           !uplink_is_read_at_once(boot->schema, before, frame) &&
           !uplink_is_read_at_once(boot->schema, frame, after) &&
           (index == 0 || !uplink_is_timed(before) ||
            uplink_sent_row(before) != uplink_sent_row(frame));
}

/*
 * A radio at its duty cycle sends at any time between two samples. That phase
 * must not pass for drift. Senders of release 0.6 keep their timestamps.
 */
static bool has_queue(const struct uplink_boot *boot) {
    bool may_queue = boot->schema->splits || boot->schema->silence_ns != 0;
    bool has_waited = false;

    for (size_t i = boot->count;
         i-- != 0 && i + EVIDENCE_COUNT >= boot->count;) {
        may_queue |=
            uplink_has(boot->entries[i], UPLINK_JOINED | UPLINK_COUNTED);
        has_waited |= boot->entries[i]->age > 1;
    }
    return may_queue && has_waited;
}

static struct evidence gather(const struct uplink_pending *pending) {
    const struct uplink_boot *boot = pending->boot;
    struct evidence evidence = {.pending = pending,
                                .line = uplink_line_of(&pending->timeline),
                                .is_queued = has_queue(boot)};
    size_t found[EVIDENCE_COUNT] = {0};
    int64_t later_row = INT64_MAX;
    size_t count = 0;

    evidence.wander =
        evidence.is_queued ? 0 : pending->timeline.wander_ppm / 1e6;
    /* Short frames cannot tolerate seconds, or a backlog would be on time. */
    evidence.jitter_ns = fmin(UPLINK_JITTER_NS,
                              fmax(0.25, uplink_boot_tail(boot)->count / 10.0) *
                                  evidence.line.period_ns);
    for (size_t i = boot->count; i-- != 0 && count < EVIDENCE_COUNT;) {
        int64_t row = uplink_sent_row(boot->entries[i]);

        if (is_evidence(boot, i) && row < later_row &&
            (pending->first == 0 || row > evidence.line.row)) {
            found[count++] = i;
            later_row = row;
        }
    }
    while (count-- != 0) {
        evidence.indices[evidence.count] = found[count];
        evidence.frames[evidence.count++] = boot->entries[found[count]];
    }
    return evidence;
}

/* The frame with the least delay among those from `begin` up to `end`. */
static size_t find_earliest(const struct evidence *evidence, double period_ns,
                            size_t begin, size_t end) {
    size_t best = begin;

    for (size_t i = begin + 1; i < end; i++) {
        if (lateness(line_at(evidence->frames[best], period_ns),
                     evidence->frames[i]) <= 0) {
            best = i;
        }
    }
    return best;
}

static size_t count_in_period(const struct evidence *evidence,
                              struct uplink_line line) {
    size_t count = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        count += is_in_period(line, evidence->frames[i]);
    }
    return count;
}

/* Late frames are passed over, but an early one refutes the line. */
static struct consensus try_line(const struct evidence *evidence,
                                 const struct uplink_entry *other) {
    double period_ns = slope(other, latest(evidence));
    struct consensus found = {.line = line_at(latest(evidence), period_ns)};

    for (size_t i = evidence->count; i-- != 0 && period_ns >= 1;) {
        const struct uplink_entry *frame = evidence->frames[i];
        double late_ns = lateness(found.line, frame);
        double span = fmin(span_ns(found.line, frame),
                           span_ns(line_at(other, period_ns), frame));

        if (fabs(late_ns) <= tolerance(evidence, DRIFT_MAX, period_ns, span)) {
            found.oldest[2] = found.oldest[1];
            found.oldest[1] = found.oldest[0];
            found.oldest[0] = i;
            found.count++;
        } else if (late_ns < 0) {
            break;
        }
    }
    return found;
}

static struct consensus find_consensus(const struct evidence *evidence) {
    struct consensus best = {0};

    for (size_t i = 0; i + 1 < evidence->count; i++) {
        struct consensus found = try_line(evidence, evidence->frames[i]);

        /* Among many frames, a few lie on a line by chance. */
        if (found.count > best.count &&
            2 * found.count > evidence->count - found.oldest[0]) {
            best = found;
        }
    }
    return best;
}

/* ---- decisions ---------------------------------------------------------- */

/* Covers the pending frames up to the one at `index` of the boot. */
static struct uplink_decision adopt(const struct uplink_pending *pending,
                                    size_t index, struct uplink_line line,
                                    double wander) {
    return (struct uplink_decision){
        .end = index >= pending->first ? index + 1 : pending->first,
        .timeline = {.row = line.row,
                     .time_ns = line.time_ns,
                     .period_ns = llround(fmax(1, fmin(line.period_ns, 1e18))),
                     .wander_ppm = (uint32_t)lround(
                         1e6 * fmin(wander, UPLINK_WANDER_MAX))}};
}

static struct uplink_decision keep(const struct uplink_pending *pending,
                                   size_t index) {
    return (struct uplink_decision){.end = index + 1,
                                    .timeline = pending->timeline};
}

/* What exceeds the jitter is drift, and corrects the period at once. */
static struct uplink_decision follow(const struct evidence *evidence,
                                     size_t index) {
    const struct uplink_entry *frame = evidence->pending->boot->entries[index];
    double span = span_ns(evidence->line, frame);
    double late_ns = lateness(evidence->line, frame);
    double drift_ns =
        copysign(fmax(fabs(late_ns) - evidence->jitter_ns, 0), late_ns);
    double rest_ns = evidence->is_queued ? 0 : late_ns - drift_ns;
    double change =
        drift_ns / span + rest_ns / (span + SMOOTHING * evidence->jitter_ns);

    return adopt(evidence->pending, index,
                 line_at(frame, evidence->line.period_ns * (1 + change)),
                 fmax(WANDER_DECAY * evidence->wander, fabs(drift_ns) / span));
}

/* A repaired frame has the arrival of its parity, which may be much later. */
static bool can_confirm(const struct uplink_boot *boot, size_t index) {
    return !uplink_has(boot->entries[index], UPLINK_MISDATED) &&
           (uplink_is_timed(boot->entries[index]) || index + 1 == boot->count);
}

/*
 * One frame may agree by chance: after a long drift, after many that do not, or
 * in a backlog. Late frames count only against a timeline of few frames.
 */
static void assess(const struct evidence *evidence,
                   struct uplink_decision *decision) {
    const struct uplink_pending *pending = evidence->pending;
    const struct uplink_schema *schema = pending->boot->schema;
    struct uplink_entry *const *frames = pending->boot->entries;
    size_t last = decision->end - 1;
    size_t count = 0;
    double early_ns = 0;
    double worst_ns = 0;

    for (size_t i = pending->first; i <= last; i++) {
        double late_ns = lateness(evidence->line, frames[i]);

        if (!is_in_period(evidence->line, frames[i]) &&
            !uplink_has(frames[i], UPLINK_MISDATED) &&
            (late_ns < 0 ||
             (pending->first < PAUSE_COUNT &&
              !uplink_is_burst(schema, frames[i - 1], frames[i])))) {
            early_ns = fmax(early_ns, -late_ns);
            worst_ns = fmax(worst_ns, fabs(late_ns));
            count++;
        }
    }
    if (count >= PAUSE_COUNT) {
        decision->uncertainty_ns = worst_ns;
    } else if (uplink_is_burst(schema, frames[last - 1], frames[last])) {
        decision->uncertainty_ns = early_ns;
    }
    decision->drift_ns = evidence->wander *
                         (double)(decision->end - pending->first - 1) *
                         span_ns(evidence->line, frames[decision->end - 1]);
}

static bool follow_punctual(const struct evidence *evidence,
                            struct uplink_decision *decision) {
    const struct uplink_pending *pending = evidence->pending;

    for (size_t i = pending->first; i < pending->boot->count; i++) {
        const struct uplink_entry *frame = pending->boot->entries[i];

        if (can_confirm(pending->boot, i) &&
            is_punctual(evidence, evidence->line, frame)) {
            *decision = uplink_sent_row(frame) > evidence->line.row
                            ? follow(evidence, i)
                            : keep(pending, i);
            assess(evidence, decision);
            return true;
        }
    }
    return false;
}

/* Whether the lateness has grown at about this rate up to frame `index`. */
static bool has_grown(const struct evidence *evidence, size_t index,
                      double rate) {
    struct uplink_line line = evidence->line;
    const struct uplink_entry *before = evidence->frames[index - 1];
    const struct uplink_entry *frame = evidence->frames[index];
    double step = span_ns(line, frame) - span_ns(line, before);
    double growth_ns =
        copysign(1, rate) * (lateness(line, frame) - lateness(line, before));
    double slack_ns = evidence->jitter_ns / 2 + 2 * evidence->wander * step;

    /* However much the period wanders, a steep step that stays is no drift. */
    if (fabs(rate) > DRIFT_MAX && !is_in_period(line, before) &&
        growth_ns < fabs(rate) * step / 4 - evidence->jitter_ns / 2) {
        return false;
    }
    return growth_ns >= fabs(rate) * step / 2 - slack_ns &&
           growth_ns <= 4 * fabs(rate) * step + slack_ns;
}

/* Unlike a delay, drift is small and grows from one frame to the next. */
static bool follow_drift(const struct evidence *evidence,
                         struct uplink_decision *decision) {
    struct uplink_line line = evidence->line;
    const struct uplink_entry *frame;
    double rate;

    if (evidence->count < (evidence->is_queued ? KNEE_COUNT : 2)) {
        return false;
    }
    frame = evidence->frames[evidence->count - 2];
    rate = lateness(line, frame) / span_ns(line, frame);
    if (fabs(rate) >
        DRIFT_MAX + 4 * evidence->wander +
            evidence->jitter_ns / (frame->count * line.period_ns)) {
        return false;
    }
    for (size_t i = evidence->count - 1;
         i != 0 && evidence->count - i <= LINE_COUNT; i--) {
        if (!has_grown(evidence, i, rate)) {
            return false;
        }
    }
    *decision = adopt(evidence->pending, evidence->indices[evidence->count - 2],
                      line_at(frame, line.period_ns * (1 + rate)),
                      fmax(evidence->wander, fabs(rate)));
    return true;
}

/* Whether the new line meets the timeline before its first frame. */
static bool has_knee(const struct evidence *evidence,
                     const struct consensus *found) {
    const struct uplink_entry *first = evidence->frames[found->oldest[0]];
    double before_ns = -uplink_line_lateness(found->line, evidence->line.row,
                                             evidence->line.time_ns);
    double after_ns = lateness(evidence->line, first);

    return before_ns * after_ns <= 0 ||
           fmin(fabs(before_ns), fabs(after_ns)) <=
               tolerance(evidence, DRIFT_MAX, evidence->line.period_ns,
                         span_ns(evidence->line, first));
}

/* Such a timeline may end in a backlog, whose rest then meets it. */
static bool is_timeline_doubtful(const struct uplink_pending *pending) {
    return (double)pending->boot->entries[pending->first - 1]->uncertainty_ns >
           uplink_usual_error_ns((double)pending->timeline.period_ns);
}

/* A new period, a pause of the sensor, or a clock that was set. */
static bool follow_change(const struct evidence *evidence,
                          struct uplink_decision *decision) {
    struct consensus found = find_consensus(evidence);
    double period_ns = evidence->line.period_ns;
    double late_ns;
    double speed_max;
    bool is_knee;

    if (found.count < KNEE_COUNT ||
        (found.count < EVIDENCE_COUNT &&
         is_in_period(evidence->line, latest(evidence)))) {
        return false;
    }
    late_ns = lateness(evidence->line, latest(evidence));
    is_knee = has_knee(evidence, &found);
    speed_max = is_knee && found.oldest[0] == 0 &&
                        !is_timeline_doubtful(evidence->pending)
                    ? SPEEDUP_MAX
                    : UPLINK_BACKLOG_SPEED;
    if (found.line.period_ns <
        period_ns * (late_ns > 0 && late_ns < BACKLOG_MAX_NS
                         ? 1 - UPLINK_CLOCK_ERROR
                         : 1 / speed_max)) {
        return false; /* a backlog that is catching up */
    }
    if (!is_knee && found.count < (-late_ns > uplink_usual_error_ns(period_ns)
                                       ? BACK_COUNT
                                       : PAUSE_COUNT)) {
        return false;
    }
    *decision = adopt(evidence->pending, evidence->indices[evidence->count - 1],
                      found.line, evidence->wander);
    decision->uncertainty_ns = is_knee ? 0 : fabs(late_ns);
    return true;
}

/* If several frames are a little early, the timeline rests on a late one. */
static bool follow_early(const struct evidence *evidence,
                         struct uplink_decision *decision) {
    struct uplink_line line = evidence->line;
    double least_ns = 0;
    size_t count = 0;
    size_t best = 0;

    for (size_t i = 0; i < evidence->count; i++) {
        double late_ns = lateness(line, evidence->frames[i]);

        if (late_ns < -evidence->jitter_ns &&
            -late_ns <= uplink_usual_error_ns(line.period_ns)) {
            best = late_ns < least_ns ? i : best;
            least_ns = fmin(least_ns, late_ns);
            count++;
        }
    }
    if (count >= PAUSE_COUNT) {
        *decision = adopt(evidence->pending, evidence->indices[best],
                          line_at(evidence->frames[best], line.period_ns),
                          evidence->wander);
    }
    return count >= PAUSE_COUNT;
}

/* The frames keep the times of their row numbers, and the timeline stays. */
static bool keep_in_period(const struct evidence *evidence,
                           struct uplink_decision *decision) {
    const struct uplink_pending *pending = evidence->pending;

    for (size_t i = pending->boot->count; i-- != pending->first;) {
        const struct uplink_entry *frame = pending->boot->entries[i];

        if (can_confirm(pending->boot, i) &&
            is_in_period(evidence->line, frame)) {
            *decision = keep(pending, i);
            assess(evidence, decision);
            return true;
        }
    }
    return false;
}

/*
 * A clock drifts unseen during a silence. The frame that ends it may be an
 * alarm, and the next one may be as far away, so it must not wait.
 */
static bool follow_silence(const struct evidence *evidence,
                           struct uplink_decision *decision) {
    const struct uplink_pending *pending = evidence->pending;
    const struct uplink_entry *frame = uplink_boot_tail(pending->boot);
    double error_ns = fabs(lateness(evidence->line, frame));

    if (!uplink_has(frame, UPLINK_BOUNDED) || evidence->count == 0 ||
        latest(evidence) != frame ||
        error_ns > UPLINK_PERIOD_CHANGE * (frame->count + (double)frame->gap) *
                       evidence->line.period_ns) {
        return false;
    }
    *decision = follow(evidence, pending->boot->count - 1);
    decision->uncertainty_ns = error_ns;
    return true;
}

/* ---- the first timeline of a boot --------------------------------------- */

/* Frames that agree with the least delayed one about a known period. */
static bool start_with_period(const struct evidence *evidence, double period_ns,
                              struct uplink_decision *decision) {
    size_t best = find_earliest(evidence, period_ns, 0, evidence->count);
    struct uplink_line line = line_at(evidence->frames[best], period_ns);
    size_t count = 0;

    for (size_t i = evidence->count; i-- != 0;) {
        if (is_punctual(evidence, line, evidence->frames[i])) {
            best = i;
            count++;
        }
    }
    *decision =
        adopt(evidence->pending, evidence->indices[best],
              line_at(evidence->frames[best], period_ns), evidence->wander);
    return count >= 2 || count_in_period(evidence, line) >= START_COUNT;
}

/* A much shorter period than expected is more likely to be a backlog. */
static bool start_with_consensus(const struct evidence *evidence,
                                 double nominal_ns,
                                 struct uplink_decision *decision) {
    struct consensus found = find_consensus(evidence);
    const struct uplink_entry *const *frames = evidence->frames;
    const size_t *oldest = found.oldest;
    double known_ns = evidence->line.period_ns;
    double period_ns = found.line.period_ns;
    double change = 0;

    if (found.count < (evidence->is_queued ? START_COUNT : LINE_COUNT) ||
        !(is_near(period_ns, known_ns) || is_near(period_ns, nominal_ns) ||
          (found.count >= START_COUNT &&
           period_ns > fmin(known_ns, nominal_ns) / UPLINK_BACKLOG_SPEED))) {
        return false;
    }
    if (fabs(lateness(found.line, frames[oldest[1]])) > evidence->jitter_ns) {
        /* The period wanders, and did so before the first frame too. */
        period_ns = slope(frames[oldest[0]], frames[oldest[1]]);
        change = slope(frames[oldest[1]], frames[oldest[2]]) / period_ns - 1;
        change = fmax(-UPLINK_WANDER_MAX, fmin(change, UPLINK_WANDER_MAX));
    }
    *decision = adopt(evidence->pending, evidence->indices[oldest[0]],
                      line_at(frames[oldest[0]], period_ns * (1 - change)),
                      1.5 * fabs(change));
    return true;
}

static bool start(const struct evidence *evidence,
                  struct uplink_decision *decision) {
    const struct uplink_boot *boot = evidence->pending->boot;
    const struct uplink_entry *first = boot->entries[0];
    double nominal_ns = (double)boot->schema->period_ns;
    struct uplink_line line;

    if (evidence->count < 2) {
        return false;
    }
    if (!start_with_period(evidence, nominal_ns, decision) &&
        !start_with_period(evidence, evidence->line.period_ns, decision) &&
        !start_with_consensus(evidence, nominal_ns, decision)) {
        return false;
    }
    /* The clock may have drifted before its first prompt frame. */
    line = uplink_line_of(&decision->timeline);
    decision->drift_ns = 2e-6 * decision->timeline.wander_ppm *
                         (double)(line.row - first->row) * line.period_ns;
    if (line.period_ns != nominal_ns || !is_punctual(evidence, line, first)) {
        decision->drift_ns += DRIFT_MAX * span_ns(line, first);
    }
    return true;
}

/* ---- without agreement -------------------------------------------------- */

/*
 * Whether the frame at `last` is in a backlog. That differs from a fast sensor
 * only in that it ends.
 */
static bool is_in_backlog(const struct uplink_pending *pending, size_t last) {
    struct uplink_entry *const *frames = pending->boot->entries;
    double period_ns = (double)pending->timeline.period_ns;
    size_t first = last;

    while (first != 0 &&
           (double)(frames[first]->arrival_ns - frames[first - 1]->arrival_ns) <
               frames[first]->count * period_ns / 2) {
        first--;
    }
    return first != last &&
           (double)(frames[last]->arrival_ns - frames[first]->arrival_ns) <
               EVIDENCE_COUNT * frames[last]->count * period_ns;
}

/* Whether the latest frames, or those of the envelope, are a backlog. */
static bool is_catching_up(const struct evidence *evidence,
                           struct uplink_line envelope) {
    const struct uplink_pending *pending = evidence->pending;
    double least_ns = evidence->line.period_ns * (1 - UPLINK_CLOCK_ERROR);
    bool is_fast = envelope.period_ns < least_ns;

    if (is_fast &&
        is_in_backlog(pending, evidence->indices[evidence->count / 2])) {
        return true;
    }
    if (pending->first == 0) {
        return is_in_backlog(pending, pending->boot->count - 2);
    }
    return (is_fast && lateness(evidence->line, evidence->frames[0]) > 0) ||
           (lateness(evidence->line, latest(evidence)) > 0 &&
            slope(evidence->frames[evidence->count - 2], latest(evidence)) <
                least_ns);
}

/* The line through the least delayed frame of each half of the evidence. */
static struct uplink_line find_envelope(const struct evidence *evidence) {
    size_t half = evidence->count / 2;
    const struct uplink_entry *early = evidence->frames[0];
    const struct uplink_entry *late = latest(evidence);
    double known_ns = evidence->line.period_ns;

    for (unsigned round = 0; round < 3; round++) {
        double period_ns = slope(early, late);

        early = evidence->frames[find_earliest(evidence, period_ns, 0, half)];
        late = evidence->frames[find_earliest(evidence, period_ns, half,
                                              evidence->count)];
    }
    return line_at(late, slope(early, late) < 1 ||
                                 is_in_period(line_at(late, known_ns), early)
                             ? known_ns
                             : slope(early, late));
}

/* For links that delay most frames, and for sensors that sample unevenly. */
static bool follow_envelope(const struct evidence *evidence,
                            struct uplink_decision *decision) {
    const struct uplink_pending *pending = evidence->pending;
    struct uplink_line line;
    double known_ns = evidence->line.period_ns;
    double shift_ns;
    bool is_supported;

    if (pending->boot->count - pending->first < EVIDENCE_COUNT) {
        return false;
    }
    if (evidence->count < 2) { /* the dates are wrong, or a buffer drains */
        *decision = uplink_timeline_settle(pending, INT64_MAX);
        return pending->first != 0 &&
               !uplink_has(uplink_boot_tail(pending->boot), UPLINK_UNSTAMPED);
    }
    line = find_envelope(evidence);
    if (is_catching_up(evidence, line)) {
        return false;
    }
    is_supported = 2 * count_in_period(evidence, line) > evidence->count;
    if (!is_supported && fabs(line.period_ns / known_ns - 1) < SCATTER_ERROR) {
        line = line_at(evidence->frames[find_earliest(evidence, known_ns, 0,
                                                      evidence->count)],
                       known_ns);
    }
    shift_ns =
        pending->first != 0
            ? uplink_line_lateness(evidence->line, line.row, line.time_ns)
            : 0;
    *decision =
        !is_supported && shift_ns > 0 &&
                shift_ns <= latest(evidence)->count * line.period_ns
            ? keep(pending, pending->boot->count - 1)
            : adopt(pending, pending->boot->count - 1, line, evidence->wander);
    decision->uncertainty_ns = fabs(shift_ns);
    for (size_t i = 0; i < evidence->count && !is_supported; i++) {
        decision->uncertainty_ns =
            fmax(decision->uncertainty_ns,
                 fabs(shift_ns) + fabs(lateness(line, evidence->frames[i])));
    }
    return true;
}

bool uplink_timeline_decide(const struct uplink_pending *pending,
                            struct uplink_decision *decision) {
    const struct evidence evidence = gather(pending);

    QRES_ASSERT(pending->first < pending->boot->count);
    if (pending->first == 0) {
        return start(&evidence, decision) ||
               follow_envelope(&evidence, decision);
    }
    return follow_punctual(&evidence, decision) ||
           (evidence.is_queued && (follow_early(&evidence, decision) ||
                                   keep_in_period(&evidence, decision))) ||
           follow_drift(&evidence, decision) ||
           follow_change(&evidence, decision) ||
           follow_early(&evidence, decision) ||
           keep_in_period(&evidence, decision) ||
           follow_silence(&evidence, decision) ||
           follow_envelope(&evidence, decision);
}

/* The frame that has the least delay, if the period is the expected one. */
static const struct uplink_entry *
find_least_delayed(const struct uplink_pending *pending) {
    const struct uplink_boot *boot = pending->boot;
    const struct uplink_entry *best = uplink_boot_tail(boot);

    for (size_t i = boot->count; i-- != pending->first;) {
        if (!uplink_has(boot->entries[i], UPLINK_MISDATED) &&
            lateness(line_at(best, (double)pending->timeline.period_ns),
                     boot->entries[i]) <= 0) {
            best = boot->entries[i];
        }
    }
    return best;
}

struct uplink_decision
uplink_timeline_settle(const struct uplink_pending *pending, int64_t limit_ns) {
    const struct uplink_boot *boot = pending->boot;
    const struct uplink_entry *tail = uplink_boot_tail(boot);
    const struct uplink_entry *best = find_least_delayed(pending);
    struct uplink_line line = uplink_line_of(&pending->timeline);
    double wander = pending->timeline.wander_ppm / 1e6;
    struct uplink_decision decision;
    double error_ns = 0;
    double excess_ns;

    /* The receiver's own clock does not run behind the sensor's rows. */
    if (pending->first == 0 ||
        (uplink_has(best, UPLINK_UNSTAMPED) && lateness(line, best) < 0)) {
        line = line_at(best, line.period_ns);
    }
    for (size_t i = pending->first; i < boot->count; i++) {
        if (!uplink_has(boot->entries[i], UPLINK_MISDATED)) {
            double late_ns = lateness(line, boot->entries[i]);

            /* A pause would have delayed the last frame too. */
            error_ns =
                fmax(error_ns, pending->first == 0 || i + 1 == boot->count ||
                                       uplink_has(tail, UPLINK_MISDATED)
                                   ? fabs(late_ns)
                                   : -late_ns);
        }
    }
    error_ns +=
        (uplink_has(best, UPLINK_MISDATED) ? UPLINK_CLOCK_ERROR : 4 * wander) *
        span_ns(line, tail);
    if (error_ns > uplink_usual_error_ns(line.period_ns)) {
        /* The period may be wrong too. */
        error_ns += tail->count * line.period_ns;
    }
    excess_ns = -uplink_line_lateness(line, uplink_end_row(tail) - 1, limit_ns);
    if (excess_ns > 2 * line.period_ns) {
        line.row = uplink_end_row(tail) - 1;
        line.time_ns = limit_ns;
        error_ns += excess_ns;
    }
    decision = adopt(pending, boot->count - 1, line, wander);
    decision.uncertainty_ns = error_ns;
    return decision;
}
