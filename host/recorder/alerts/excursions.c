/*
 * excursions.c: follows the readings of the series of active incidents.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 5.1. The detectors learn any
 * level within days, so an incident keeps the range that was usual before it.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "wall_clock.h"

#define LASTING_S     600 /* far outside for so long is not a spike */
#define SAVE_PERIOD_S 600
#define RECORD_NAME   "excursions\t"
#define REAL_COUNT    8
#define WORD_COUNT    (REAL_COUNT + 5) /* of each excursion */

/* ---- distances ---------------------------------------------------------- */

static double measure_width(const struct excursion *excursion) {
    return excursion->high - excursion->low;
}

/* From the usual range. It is 0 without one. */
static double measure_distance(const struct excursion *excursion,
                               double value) {
    return fmax(fmax(value - excursion->high, excursion->low - value), 0);
}

static bool is_far_value(const struct excursion *excursion, double value) {
    return measure_distance(excursion, value) > measure_width(excursion) / 2;
}

static struct excursion *find_excursion(const struct incident *incident,
                                        const char *column) {
    for (size_t i = 0; i < incident->excursion_count; i++) {
        if (incident->excursions[i].column == (uint32_t)alert_hash(0, column)) {
            return &incident->excursions[i];
        }
    }
    return NULL;
}

bool excursions_have(const struct incident *incident, unsigned flags) {
    for (size_t i = 0; i < incident->excursion_count; i++) {
        if ((incident->excursions[i].flags & flags) != 0) {
            return true;
        }
    }
    return false;
}

bool excursion_is_far(const struct alert *alert, const char *column) {
    const struct excursion *found = find_excursion(&alert->incident, column);

    return found != NULL && (found->flags & EXCURSION_FAR) != 0;
}

bool excursion_is_outside(const struct alert *alert, const char *column) {
    const struct excursion *found = find_excursion(&alert->incident, column);

    return found != NULL && measure_distance(found, found->last) > 0;
}

bool excursion_includes(const struct alert *alert, const char *column,
                        double value) {
    const struct excursion *found = find_excursion(&alert->incident, column);

    return found != NULL && is_far_value(found, value);
}

/* ---- readings ----------------------------------------------------------- */

static struct excursion begin_excursion(const char *column,
                                        const struct incident_reading *reading,
                                        bool is_reported) {
    struct excursion excursion = {.column = (uint32_t)alert_hash(0, column),
                                  .low = reading->low,
                                  .high = reading->high,
                                  .lowest = reading->value,
                                  .highest = reading->value,
                                  .last = reading->value};

    excursion.reported[reading->value > reading->high] =
        is_reported ? measure_distance(&excursion, reading->value) : 0;
    return excursion;
}

/* A full incident gives up a column that has stayed near its usual range. */
bool excursion_begin(struct alert_store *store, const struct alert *found,
                     const char *column,
                     const struct incident_reading *reading) {
    const struct excursion added =
        begin_excursion(column, reading,
                        found->incident.state == INCIDENT_PENDING ||
                            found->incident.excursion_count == 0);
    struct excursion all[EXCURSION_MAX];
    struct alert alert = *found;
    size_t count = alert.incident.excursion_count;
    size_t at = count;

    if (find_excursion(&alert.incident, column) != NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        all[i] = alert.incident.excursions[i];
        if (count == EXCURSION_MAX && i != 0 &&
            (all[i].flags & (EXCURSION_FAR | EXCURSION_LASTING)) == 0 &&
            is_far_value(&added, added.last)) {
            at = i;
        }
    }
    if (at == EXCURSION_MAX) {
        return false;
    }
    all[at] = added;
    alert.incident.excursions = all;
    alert.incident.excursion_count = (uint8_t)(count + (at == count));
    return alert_list_put(&store->list, &alert);
}

/* Between far and nearly usual, a series keeps its state. */
static void follow_state(struct alert *alert, struct excursion *excursion,
                         const struct incident_reading *reading) {
    double distance = measure_distance(excursion, reading->value);
    bool was_far = (excursion->flags & EXCURSION_FAR) != 0;
    bool is_far = is_far_value(excursion, reading->value) ||
                  (was_far && distance > measure_width(excursion) / 8);

    if (is_far && !was_far) {
        excursion->far_s = reading->time_s;
    }
    if (was_far && reading->time_s - excursion->far_s >
                       (is_far ? LASTING_S : reading->hold_s)) {
        excursion->flags |= EXCURSION_LASTING;
    }
    if (was_far && !is_far) {
        excursion->back_s = reading->time_s;
    }
    excursion->flags = (excursion->flags & ~(unsigned)EXCURSION_FAR) |
                       (is_far ? EXCURSION_FAR : 0);
    /* A slow drift takes hours to get far. */
    if (was_far || is_far ||
        (distance > 0 &&
         reading->time_s <= alert->start_s + INCIDENT_ONSET_S)) {
        excursion->held_s = reading->time_s;
        incident_prolong(alert, alert->incident.until_s,
                         distance > 0 && !is_far ? reading->hold_s : 0);
    }
}

/* Returns whether the journal lacks a notable change. */
static bool follow_values(struct excursion *excursion,
                          const struct incident_reading *reading) {
    double value = reading->value;
    bool is_notable =
        value < excursion->lowest || value > excursion->highest ||
        fabs(value - excursion->last) > measure_width(excursion) / 4;

    excursion->lowest = fmin(excursion->lowest, value);
    excursion->highest = fmax(excursion->highest, value);
    excursion->last = value;
    excursion->last_s = reading->time_s;
    return is_notable;
}

/* The other side, as with an error code, counts from the usual range. */
static bool is_much_worse(const struct excursion *excursion) {
    double value = excursion->last;
    double reported = excursion->reported[value > excursion->high];

    return measure_distance(excursion, value) >
           2 * reported + measure_width(excursion);
}

/* The hourly check can keep the incident active between two excursions. */
static bool is_relapse(const struct excursion *excursion,
                       const struct incident_reading *reading) {
    return excursion->flags == EXCURSION_LASTING && excursion->back_s != 0 &&
           reading->time_s - excursion->back_s > reading->hold_s &&
           is_far_value(excursion, reading->value);
}

static void format_value(double value, char out[INCIDENT_VALUE_SIZE]) {
    /* Seven digits hide the rounding of a 32-bit float. */
    (void)snprintf(out, INCIDENT_VALUE_SIZE, "%.*g", fabs(value) < 1e6 ? 7 : 15,
                   value);
}

static void note_reported(struct excursion *excursion) {
    double *reported = &excursion->reported[excursion->last > excursion->high];

    *reported = fmax(*reported, measure_distance(excursion, excursion->last));
}

static void report_again(struct alert_store *store, const struct alert *found,
                         struct excursion *excursion, const char *column,
                         const char *remark) {
    struct alert alert = *found;
    char value[INCIDENT_VALUE_SIZE];
    char text[ALERT_TEXT_SIZE];

    format_value(excursion->last, value);
    (void)snprintf(text, sizeof text, "%s: %s is far %s the usual range%s",
                   column, value,
                   excursion->last > excursion->high ? "above" : "below",
                   alert.incident.state == INCIDENT_REPORTED ? remark : "");
    for (size_t i = 0; i < alert.incident.excursion_count; i++) {
        note_reported(&alert.incident.excursions[i]);
    }
    excursion->flags |=
        alert.incident.state != INCIDENT_PENDING ? EXCURSION_LASTING : 0;
    alert.text = text;
    alert.incident.state = INCIDENT_PENDING;
    alert_store_unmark(store, alert_id(&alert));
    alert_store_put(store, &alert);
}

/* A backlog arrives faster than holds pass, so its timestamps must decide. */
static bool is_after_end(const struct incident *incident,
                         const struct excursion *excursion,
                         const struct incident_reading *reading) {
    return incident->faults[0] == '\0' && incident->cleared_s == 0 &&
           (excursion->flags & EXCURSION_FAR) == 0 &&
           reading->time_s > incident->until_s &&
           reading->time_s > excursion->held_s + reading->hold_s &&
           !excursions_have(incident, EXCURSION_FAR);
}

void excursion_observe(struct alert_store *store, struct alert *alert,
                       const char *column,
                       const struct incident_reading *reading) {
    struct incident *incident = &alert->incident;
    struct excursion *excursion = find_excursion(incident, column);
    unsigned flags;
    bool is_first;
    bool has_relapsed;

    if (excursion == NULL || is_after_end(incident, excursion, reading)) {
        return;
    }
    if (reading->is_angle) {
        excursion->low = -(double)INFINITY;
        excursion->high = (double)INFINITY;
    }
    incident->is_observed = true;
    flags = excursion->flags;
    is_first = excursion->last_s == 0;
    has_relapsed = is_relapse(excursion, reading);
    incident->is_unsaved |= follow_values(excursion, reading);
    /* A column that fails along with another one has the same cause. */
    if (excursion->far_s == 0 && reading->time_s <= incident->until_s &&
        excursions_have(incident, EXCURSION_FAR)) {
        note_reported(excursion);
    }
    follow_state(alert, excursion, reading);
    incident->is_unsaved |= flags != excursion->flags;
    if (is_much_worse(excursion)) {
        report_again(store, alert, excursion, column,
                     "; this is much worse than reported before");
    } else if (has_relapsed) {
        report_again(store, alert, excursion, column, " again");
    } else if (is_first || ((excursion->flags & ~flags) != 0 &&
                            (flags & EXCURSION_LASTING) == 0)) {
        incident->saved_s = 0; /* the next tick saves it */
        incident->is_unsaved = true;
    }
}

bool excursions_are_due(const struct alert *alert, int64_t now_s) {
    const struct incident *incident = &alert->incident;
    int64_t age_s = llabs(now_s - incident->saved_s);

    return incident->is_unsaved
               ? age_s >= SAVE_PERIOD_S
               : excursions_have(incident, EXCURSION_FAR) &&
                     alert->raised_s - incident->saved_s >= INCIDENT_ONSET_S;
}

/* ---- reports ------------------------------------------------------------ */

static void describe_worst(const struct excursion *excursion,
                           struct incident_report *report) {
    double below = measure_distance(excursion, excursion->lowest) *
                   (excursion->lowest < excursion->low);
    double above = measure_distance(excursion, excursion->highest) *
                   (excursion->highest > excursion->high);
    bool is_high = above > below;

    /* Near the usual range, as at 0 W, the extremes may be healthy readings. */
    if (fmax(above, below) <= measure_width(excursion) / 2) {
        return;
    }
    format_value(is_high ? excursion->highest : excursion->lowest,
                 report->worst);
    /* An error code must not hide how warm the freezer became. */
    if (fmin(above, below) > measure_width(excursion) / 2) {
        format_value(is_high ? excursion->lowest : excursion->highest,
                     report->other_worst);
    }
}

void excursions_describe(const struct alert *alert,
                         struct incident_report *report) {
    const struct incident *incident = &alert->incident;
    const struct excursion *main = find_excursion(incident, report->column);
    int64_t back_s = 0;

    for (size_t i = 0; i < incident->excursion_count; i++) {
        const struct excursion *each = &incident->excursions[i];

        if ((each->flags & EXCURSION_LASTING) != 0 && each->back_s > back_s) {
            back_s = each->back_s;
        }
    }
    report->is_far = excursions_have(incident, EXCURSION_FAR);
    /* The hourly check notices a return only hours later. */
    if (back_s != 0 && (back_s > report->end_s || !report->is_stuck)) {
        report->end_s = back_s;
    }
    if (main != NULL) {
        format_value(main->last, report->value);
        report->value_s = main->last_s;
        report->is_back = (main->flags & (EXCURSION_FAR | EXCURSION_LASTING)) ==
                          EXCURSION_LASTING;
        describe_worst(main, report);
    }
}

/* ---- records ------------------------------------------------------------ */

static void list_reals(struct excursion *excursion, double *out[REAL_COUNT]) {
    double *const reals[REAL_COUNT] = {
        &excursion->low,         &excursion->high,       &excursion->lowest,
        &excursion->highest,     &excursion->last,       NULL /* reserved */,
        &excursion->reported[0], &excursion->reported[1]};

    memcpy(out, reals, sizeof reals);
}

size_t excursions_format(const struct alert *alert,
                         char out[ALERT_RECORD_SIZE]) {
    const struct incident *incident = &alert->incident;
    int size;

    if (incident->excursion_count == 0 && incident->cleared_s == 0) {
        return 0;
    }
    size = sprintf(out, RECORD_NAME "%" PRId64, incident->cleared_s);
    for (size_t i = 0; i < incident->excursion_count; i++) {
        struct excursion each = incident->excursions[i];
        double *reals[REAL_COUNT];

        size += sprintf(
            out + size, "\t%" PRIu32 " %u %" PRId64 " %" PRId64 " %" PRId64,
            each.column, each.flags, each.last_s, each.far_s, each.back_s);
        list_reals(&each, reals);
        for (size_t k = 0; k < REAL_COUNT; k++) {
            size +=
                sprintf(out + size, " %.15g", reals[k] != NULL ? *reals[k] : 0);
        }
    }
    size += sprintf(out + size, "\t%" PRIu64 "\n", alert_id(alert));
    return (size_t)size;
}

static bool parse_excursion(char *text, struct excursion *excursion) {
    double words[WORD_COUNT];
    double *reals[REAL_COUNT];

    for (size_t i = 0; i < WORD_COUNT; i++) {
        const char *start = text;
        double limit = i < 2 ? UINT32_MAX : (double)ALERT_TIME_MAX_S;

        words[i] = strtod(start, &text);
        if (text == start || isnan(words[i]) ||
            (i < WORD_COUNT - REAL_COUNT &&
             (words[i] > limit || words[i] < (i < 2 ? 0 : -limit)))) {
            return false;
        }
    }
    *excursion = (struct excursion){.column = (uint32_t)words[0],
                                    .flags = (unsigned)words[1],
                                    .last_s = (int64_t)words[2],
                                    .held_s = (int64_t)words[2],
                                    .far_s = (int64_t)words[3],
                                    .back_s = (int64_t)words[4]};
    list_reals(excursion, reals);
    for (size_t i = 0; i < REAL_COUNT; i++) {
        if (reals[i] != NULL) {
            *reals[i] = words[WORD_COUNT - REAL_COUNT + i];
        }
    }
    return excursion->low <= excursion->high;
}

bool excursions_parse(char *line, struct excursion_record *record) {
    char *fields[2];

    if (strncmp(line, RECORD_NAME, strlen(RECORD_NAME)) != 0) {
        return false;
    }
    *record = (struct excursion_record){0};
    if (!alert_split(line + strlen(RECORD_NAME), fields, 2) ||
        !scalar_parse_integer(fields[0], -ALERT_TIME_MAX_S, ALERT_TIME_MAX_S,
                              &record->cleared_s)) {
        return true;
    }
    while (alert_split(fields[1], fields, 2)) {
        if (record->count == EXCURSION_MAX ||
            !parse_excursion(fields[0], &record->items[record->count++])) {
            return true;
        }
    }
    record->alert_id = strtoull(fields[0], NULL, 10);
    return true;
}

void excursions_attach(struct excursion_record *record, struct alert *alert) {
    if (alert->key.kind == ALERT_INCIDENT &&
        record->alert_id == alert_id(alert)) {
        alert->incident.cleared_s = record->cleared_s;
        alert->incident.excursions = record->items;
        alert->incident.excursion_count = record->count;
    }
    record->alert_id = 0;
}
