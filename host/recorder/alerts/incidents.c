/*
 * incidents.c: combines the findings of one cause on one device.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 5.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "utf8.h"
#include "wall_clock.h"

#define HOUR_S       INT64_C(3600)
#define DAY_S        (24 * HOUR_S)
#define HOLD_MIN_S   300 /* long enough for Prometheus to see the incident */
#define REVIEW_S     (3 * HOUR_S) /* until the sensor check has seen a return */
#define ACCEPTANCE_S (7 * DAY_S)  /* after an acknowledgement of a new level */
#define COLUMN_MAX   100          /* bytes */
#define FAULT_SIZE   (COLUMN_MAX + 16)
#define NAMED_MAX    3 /* further columns in the text of an event */

#define ALARM         (1u << 10)
#define RECURRING     (1u << 11) /* see incident_subject() */
#define WITHHELD      (1u << 12)
#define MUTED         (1u << 13)
#define GROUPED       (1u << 14)
#define STUCK_ANOMALY (1u << 15)
#define OUTAGE_KINDS  (1u << ALERT_MISSING | 1u << ALERT_SILENT)
#define STUCK_KINDS   (1u << ALERT_FROZEN | 1u << ALERT_STILL | STUCK_ANOMALY)
#define FAULT_KINDS   ((1u << ALERT_STORM) - 1)

/* A finding, and the incident to which it belongs. */
struct incident_match {
    const struct incident_finding *finding;
    struct alert_key key;        /* of the device's incidents */
    char column[COLUMN_MAX + 1]; /* empty for the whole device */
    char fault[FAULT_SIZE];      /* KIND:COLUMN */
    struct alert *found;
};

/* ---- lists -------------------------------------------------------------- */

bool incident_next_entry(const char **list, struct qres_cell *entry) {
    const char *end = strchr(*list, INCIDENT_SEPARATOR[0]);

    if (end != NULL) {
        *entry =
            (struct qres_cell){(const uint8_t *)*list, (size_t)(end - *list)};
        *list = end + 1;
    }
    return end != NULL;
}

static const char *find_entry(const char *list, const char *wanted) {
    for (struct qres_cell entry; incident_next_entry(&list, &entry);) {
        if (qres_cell_same(entry, qres_cell_of(wanted))) {
            return (const char *)entry.text;
        }
    }
    return NULL;
}

/* Returns `list` if the entry is empty, is present or does not fit. */
static const char *add_entry(const char *list, const char *entry,
                             char out[ALERT_TEXT_SIZE]) {
    return entry[0] != '\0' && find_entry(list, entry) == NULL &&
                   snprintf(out, ALERT_TEXT_SIZE, "%s%s" INCIDENT_SEPARATOR,
                            list, entry) < ALERT_TEXT_SIZE
               ? out
               : list;
}

/* ---- matching ----------------------------------------------------------- */

const char *incident_find_device(const char *series) {
    const char *end = series + strlen(series);
    const char *key = strchr(series, '{');

    if (key == NULL || end[-1] != '}' ||
        (strchr(key, '=') == NULL && strcmp(series, "{}") != 0)) {
        return end;
    }
    for (const char *at = key; at < end;) {
        size_t size =
            utf8_sequence_size((const uint8_t *)at, (size_t)(end - at));

        if (size == 0) {
            return end;
        }
        at += size;
    }
    return key;
}

static void begin_match(struct incident_match *match,
                        const struct alert_key *key) {
    const char *device = incident_find_device(key->series);
    size_t size = utf8_prefix_size((const uint8_t *)key->series,
                                   (size_t)(device - key->series), COLUMN_MAX);

    *match = (struct incident_match){
        .key = {ALERT_INCIDENT, key->stream, device, key->node}};
    for (size_t i = 0; i < size; i++) {
        match->column[i] =
            (char)((uint8_t)key->series[i] < ' ' ? ' ' : key->series[i]);
    }
    (void)snprintf(match->fault, sizeof match->fault, "%s:%s",
                   alert_kind_name(key->kind), match->column);
}

static bool has_fault(const struct alert *alert, const char *column) {
    char tail[FAULT_SIZE];

    (void)snprintf(tail, sizeof tail, ":%s" INCIDENT_SEPARATOR, column);
    return strstr(alert->incident.faults, tail) != NULL;
}

static bool is_within(const struct alert *alert, int64_t time_s) {
    return time_s >= alert->start_s && time_s <= alert->incident.until_s;
}

static unsigned collect_kinds(const struct incident_finding *finding) {
    return 1u << finding->key.kind | (finding->is_stuck ? STUCK_ANOMALY : 0) |
           (finding->is_alarm ? ALARM : 0);
}

static bool has_same_cause(const struct alert *alert,
                           const struct incident_match *match) {
    const struct incident *incident = &alert->incident;
    enum alert_kind kind = match->finding->key.kind;
    int64_t onset_s = match->finding->onset_s;
    bool is_active = alert->end_s == ALERT_ACTIVE;
    bool is_outage = (1u << kind & OUTAGE_KINDS) != 0;
    bool is_listed = find_entry(incident->columns, match->column) != NULL;
    /* The sensor check dates a fault to the hour, and an offset to the day. */
    int64_t slack_s = kind <= ALERT_SUSPECT ? HOUR_S : HOLD_MIN_S;
    bool is_simultaneous = llabs(onset_s - alert->start_s) <= slack_s;

    /* An outage and odd readings must not hide each other. */
    if (is_outage != ((incident->kinds & OUTAGE_KINDS) != 0)) {
        return false;
    }
    if (match->finding->is_alarm || incident_is_alarm(alert)) {
        return false;
    }
    /* A second incident could be resolved while the freezer is still warm. */
    if (is_active && excursion_is_outside(alert, match->column)) {
        return true;
    }
    /* When a device freezes, its slow columns were constant already. */
    if ((collect_kinds(match->finding) & STUCK_KINDS) != 0 &&
        (incident->kinds & STUCK_KINDS) != 0 &&
        onset_s <= alert->start_s + HOUR_S) {
        return true;
    }
    if (!alert_is_fault(kind)) {
        return is_within(alert, onset_s) || has_fault(alert, match->column);
    }
    if (is_outage) {
        return is_simultaneous || has_fault(alert, "") ||
               (is_active && (is_listed || is_within(alert, onset_s)));
    }
    /* Any anomaly of a column since it stopped changing has that cause. */
    return is_simultaneous ||
           (is_listed && (is_active || onset_s <= incident->until_s + slack_s));
}

static void match_cause(void *context, struct alert *alert) {
    struct incident_match *match = context;

    /* An import ends its incidents at each tick, without any event. */
    if ((alert->end_s == ALERT_ACTIVE
             ? alert->incident.state != INCIDENT_RESOLVED
             : alert->incident.state == INCIDENT_LATE) &&
        (match->found == NULL || alert->start_s > match->found->start_s) &&
        has_same_cause(alert, match)) {
        match->found = alert;
    }
}

static void match_fault(void *context, struct alert *alert) {
    struct incident_match *match = context;

    if (find_entry(alert->incident.faults, match->fault) != NULL) {
        match->found = alert;
    }
}

static void find_incident(struct alert_list *list,
                          struct incident_match *match) {
    alert_list_visit_key(list, &match->key, true, match_fault, match);
    if (match->found == NULL) {
        alert_list_visit_key(list, &match->key, true, match_cause, match);
    }
    if (match->found == NULL && !match->finding->is_weak) {
        alert_list_visit_key(list, &match->key, false, match_cause, match);
    }
}

/* ---- changes ------------------------------------------------------------ */

static int64_t limit_time(int64_t time_s) {
    return time_s > ALERT_TIME_MAX_S ? ALERT_TIME_MAX_S : time_s;
}

void incident_prolong(struct alert *alert, int64_t until_s, int64_t hold_s) {
    struct incident *incident = &alert->incident;
    int64_t now_s = wall_clock_s();
    int64_t left_s = incident->hold_s - llabs(now_s - alert->raised_s);

    hold_s = hold_s < HOLD_MIN_S ? HOLD_MIN_S : hold_s;
    incident->hold_s = limit_time(hold_s > left_s ? hold_s : left_s);
    alert->raised_s = now_s;
    alert->end_s = ALERT_ACTIVE;
    if (until_s > incident->until_s) {
        incident->until_s = limit_time(until_s);
    }
}

static void follow_number(void *context, struct alert *alert) {
    int64_t *number = context;

    if (alert->incident.number >= *number) {
        *number = limit_time(alert->incident.number + 1);
    }
}

uint64_t incident_subject(const struct alert *alert) {
    const struct incident *incident = &alert->incident;
    char column[COLUMN_MAX + 1] = "";

    if ((incident->kinds & RECURRING) == 0) {
        return alert_key_id(&alert->key) + (uint64_t)incident->number;
    }
    if ((incident->kinds & OUTAGE_KINDS) == 0) {
        (void)snprintf(column, sizeof column, "%.*s",
                       (int)strcspn(incident->columns, INCIDENT_SEPARATOR),
                       incident->columns);
    }
    return alert_hash(alert_key_id(&alert->key), column);
}

/* The end of one incident must not replace the start of another. */
static void avoid_subject(void *context, struct alert *active) {
    struct alert *alert = context;

    if (incident_subject(active) == incident_subject(alert)) {
        alert->incident.kinds &= ~RECURRING;
    }
}

static struct alert begin_incident(struct alert_list *list,
                                   const struct incident_match *match) {
    struct alert alert = {.key = match->key,
                          .start_s = match->finding->onset_s,
                          .incident = {.number = 1,
                                       .until_s = match->finding->onset_s,
                                       .columns = "",
                                       .faults = ""}};
    int64_t *number = &alert.incident.number;

    alert_list_visit_key(list, &match->key, true, follow_number, number);
    alert_list_visit_key(list, &match->key, false, follow_number, number);
    return alert;
}

/* The event of an anomaly says nothing about a fault of another column. */
static bool reveals_fault(const struct incident_match *match) {
    const unsigned kinds = FAULT_KINDS | STUCK_ANOMALY;

    return match->found != NULL && !match->finding->is_weak &&
           (collect_kinds(match->finding) & kinds) != 0 &&
           (match->found->incident.kinds & kinds) == 0 &&
           find_entry(match->found->incident.columns, match->column) == NULL;
}

/* A sensor that was moved for good must not hide its later faults. */
static bool interrupts_excursion(const struct incident_match *match) {
    const struct incident_finding *finding = match->finding;
    const struct alert *found = match->found;

    if (found == NULL || finding->is_weak || finding->is_late ||
        finding->onset_s <= found->start_s + INCIDENT_ONSET_S ||
        !excursion_is_far(found, match->column)) {
        return false;
    }
    return (collect_kinds(finding) & STUCK_KINDS) != 0
               ? (found->incident.kinds & STUCK_KINDS) == 0
               : finding->value != NULL &&
                     excursion_includes(found, match->column, *finding->value);
}

static enum incident_state choose_state(const struct incident_match *match,
                                        enum incident_state state) {
    const struct incident_finding *finding = match->finding;
    bool is_new = state == INCIDENT_LATE || reveals_fault(match) ||
                  interrupts_excursion(match);

    if (!is_new || state == INCIDENT_PENDING) {
        return state;
    }
    if (finding->is_late) {
        return reveals_fault(match) ? INCIDENT_LATE : state;
    }
    return finding->is_restored ? INCIDENT_REPORTED : INCIDENT_PENDING;
}

void incident_add(struct alert_store *store,
                  const struct incident_finding *finding) {
    bool is_fault = alert_is_fault(finding->key.kind);
    char texts[3][ALERT_TEXT_SIZE];
    struct incident_match match;
    struct alert alert;
    struct incident *incident = &alert.incident;

    if (store->state == NULL ||
        (finding->is_weak && store->list.incident_count == 0)) {
        return;
    }
    begin_match(&match, &finding->key);
    match.finding = finding;
    find_incident(&store->list, &match);
    if (match.found == NULL
            ? finding->is_weak
            : finding->is_restored && find_entry(match.found->incident.faults,
                                                 match.fault) != NULL) {
        return;
    }
    alert = match.found != NULL ? *match.found
                                : begin_incident(&store->list, &match);
    /* A fault explains more than the anomaly with which it began. */
    if (match.found == NULL || reveals_fault(&match) ||
        interrupts_excursion(&match) ||
        (is_fault && incident->faults[0] == '\0')) {
        (void)snprintf(texts[0], sizeof texts[0], "%s%s%s", match.column,
                       match.column[0] != '\0' ? ": " : "", finding->text);
        alert.text = texts[0];
    }
    incident->kinds |= collect_kinds(finding);
    incident->columns = add_entry(incident->columns, match.column, texts[1]);
    if (match.found == NULL &&
        (match.column[0] != '\0' || (incident->kinds & OUTAGE_KINDS) != 0)) {
        incident->kinds |= RECURRING;
        alert_list_visit_key(&store->list, &match.key, true, avoid_subject,
                             &alert);
    }
    /* An alert beyond the limit of the list would never end. */
    if (is_fault && alert_list_find(&store->list, &finding->key) != NULL) {
        incident->faults = add_entry(incident->faults, match.fault, texts[2]);
    }
    if (!finding->is_weak) {
        /* A column that is known to be faulty must not hide the others. */
        incident_prolong(&alert,
                         is_within(&alert, finding->onset_s)
                             ? finding->until_s
                             : incident->until_s,
                         finding->until_s - finding->onset_s);
        incident->state = choose_state(&match, incident->state);
        if (match.found != NULL && incident->state == INCIDENT_PENDING &&
            match.found->incident.state != INCIDENT_PENDING) {
            alert_store_unmark(store, alert_id(&alert));
        }
    }
    if (match.found == NULL || !finding->is_weak ||
        incident->columns == texts[1] ||
        incident->kinds != match.found->incident.kinds) {
        store->incident_version++;
        alert_store_put(store, &alert);
    }
}

void incident_release(struct alert_store *store, const struct alert *fault) {
    struct incident_match match;

    begin_match(&match, &fault->key);
    alert_list_visit_key(&store->list, &match.key, true, match_fault, &match);
    if (match.found != NULL) {
        struct alert alert = *match.found;
        const char *list = alert.incident.faults;
        const char *entry = find_entry(list, match.fault);
        char rest[ALERT_TEXT_SIZE];

        (void)snprintf(rest, sizeof rest, "%.*s%s", (int)(entry - list), list,
                       entry + strlen(match.fault) + 1);
        alert.incident.faults = rest;
        if ((1u << fault->key.kind & OUTAGE_KINDS) == 0) {
            alert.incident.cleared_s = fault->end_s;
        }
        /* Recovery causes a jump. */
        incident_prolong(&alert, fault->end_s + HOLD_MIN_S, 0);
        if ((alert.incident.kinds & OUTAGE_KINDS) != 0) {
            alert.incident.hold_s = 0; /* its next stop is a new incident */
        }
        alert_store_put(store, &alert);
    }
}

void incident_restore(struct alert *alert) {
    struct incident *incident = &alert->incident;

    /* Release 0.7 waited for days in case these faults returned. */
    if ((incident->kinds & RECURRING) == 0 &&
        (incident->kinds & (1u << ALERT_SUSPECT | 1u << ALERT_MISSING)) != 0 &&
        incident->hold_s > HOLD_MIN_S) {
        incident->hold_s = HOLD_MIN_S;
    }
    /* People did not receive that of a switch, so nothing may join it. */
    if ((incident->kinds & (WITHHELD | OUTAGE_KINDS)) == WITHHELD &&
        incident->state == INCIDENT_REPORTED) {
        incident->state = INCIDENT_RESOLVED;
    }
}

void incident_worsen(struct alert_store *store, const struct alert *fault) {
    struct incident_match match;

    begin_match(&match, &fault->key);
    alert_list_visit_key(&store->list, &match.key, true, match_fault, &match);
    if (match.found != NULL &&
        match.found->incident.state == INCIDENT_REPORTED) {
        struct alert alert = *match.found;
        char text[ALERT_TEXT_SIZE];

        (void)snprintf(text, sizeof text, "%s: %s", match.column, fault->text);
        alert.text = text;
        alert.incident.state = INCIDENT_PENDING;
        alert_store_unmark(store, alert_id(&alert));
        alert_store_put(store, &alert);
    }
}

/* ---- alarms ------------------------------------------------------------- */

bool incident_is_alarm(const struct alert *alert) {
    return (alert->incident.kinds & ALARM) != 0;
}

static bool is_sounding(const struct alert *alert) {
    return incident_is_alarm(alert) && alert->incident.cleared_s == 0;
}

static void match_alarm(void *context, struct alert *alert) {
    struct incident_match *match = context;

    if (is_sounding(alert) &&
        (match->found == NULL || alert->incident.state != INCIDENT_LATE) &&
        find_entry(alert->incident.columns, match->column) != NULL) {
        match->found = alert;
    }
}

const struct alert *incident_find_alarm(struct alert_store *store,
                                        const struct alert_key *series) {
    struct incident_match match;

    begin_match(&match, series);
    alert_list_visit_key(&store->list, &match.key, true, match_alarm, &match);
    return match.found;
}

void incident_clear_alarm(struct alert_store *store, struct alert_key series,
                          int64_t time_s, bool is_replaced) {
    const struct alert *found = incident_find_alarm(store, &series);

    if (found != NULL) {
        struct alert alert = *found;
        struct incident *incident = &alert.incident;

        incident->cleared_s = time_s > alert.start_s ? time_s : alert.start_s;
        incident->hold_s = 0;
        if (is_replaced && incident->state == INCIDENT_REPORTED) {
            alert.end_s = incident->cleared_s;
        }
        alert_store_put(store, &alert);
    }
}

/* ---- readings ----------------------------------------------------------- */

struct observation {
    struct incident_match match;
    struct alert_store *store;
    const struct incident_reading *reading;
    unsigned flags;
};

static bool follows_column(const struct observation *seen,
                           const struct alert *alert) {
    return (alert->incident.kinds & (OUTAGE_KINDS | WITHHELD | ALARM)) == 0 &&
           alert->incident.state != INCIDENT_LATE &&
           find_entry(alert->incident.columns, seen->match.column) != NULL;
}

static void begin_following(void *context, struct alert *alert) {
    struct observation *seen = context;
    struct incident_reading reading = *seen->reading;

    /* By now, the profile may describe the fault instead of normal readings. */
    if ((alert->incident.kinds & STUCK_KINDS) != 0 ||
        reading.time_s > alert->start_s + DAY_S) {
        reading.low = fmin(reading.low, reading.known_low);
        reading.high = fmax(reading.high, reading.known_high);
    }
    if (follows_column(seen, alert) &&
        excursion_begin(seen->store, alert, seen->match.column, &reading)) {
        seen->flags |= READING_FIRST;
    }
}

static void follow_reading(void *context, struct alert *alert) {
    struct observation *seen = context;

    if (follows_column(seen, alert)) {
        seen->flags |= READING_FOLLOWED;
        if (alert_marks_find(&seen->store->marks, alert_id(alert)) != NULL) {
            seen->flags |= READING_ACKNOWLEDGED;
        }
        excursion_observe(seen->store, alert, seen->match.column,
                          seen->reading);
    }
}

unsigned incident_observe(struct alert_store *store,
                          const struct incident_reading *reading) {
    struct observation seen = {.store = store, .reading = reading};

    begin_match(&seen.match, &reading->key);
    alert_list_visit_key(&store->list, &seen.match.key, true, begin_following,
                         &seen);
    alert_list_visit_key(&store->list, &seen.match.key, true, follow_reading,
                         &seen);
    return seen.flags;
}

static void match_any(void *context, struct alert *alert) {
    struct incident_match *match = context;

    match->found = alert;
}

bool incident_is_on_device(struct alert_store *store, struct alert_key series) {
    struct incident_match match;

    begin_match(&match, &series);
    alert_list_visit_key(&store->list, &match.key, true, match_any, &match);
    return match.found != NULL;
}

/* ---- groups ------------------------------------------------------------- */

const struct alert *incident_of_fault(struct alert_list *list,
                                      const struct alert_key *fault) {
    struct incident_match match;

    begin_match(&match, fault);
    alert_list_visit_key(list, &match.key, true, match_fault, &match);
    return match.found;
}

static void set_role(struct incident *incident, enum outage_role role) {
    incident->kinds = (incident->kinds & ~(GROUPED | MUTED)) |
                      (role != OUTAGE_LEADER ? GROUPED : 0) |
                      (role == OUTAGE_MUTED ? MUTED : 0);
    incident->state =
        role != OUTAGE_LEADER ? INCIDENT_REPORTED : INCIDENT_PENDING;
}

void incident_set_role(struct alert_store *store, struct alert_key fault,
                       enum outage_role role) {
    const struct alert *found = incident_of_fault(&store->list, &fault);
    const struct alert *cause = alert_list_find(&store->list, &fault);

    if (found != NULL && cause != NULL &&
        ((found->incident.kinds & GROUPED) != 0 ||
         (role != OUTAGE_LEADER &&
          found->incident.state == INCIDENT_PENDING))) {
        struct alert alert = *found;
        struct incident_match match;
        char text[ALERT_TEXT_SIZE];

        begin_match(&match, &fault);
        (void)snprintf(text, sizeof text, "%s%s%s", match.column,
                       match.column[0] != '\0' ? ": " : "", cause->text);
        alert.text = text;
        set_role(&alert.incident, role);
        alert_store_put(store, &alert);
    }
}

enum outage_role incident_role(struct alert_list *list,
                               const struct alert *alert) {
    if (alert != NULL && (1u << alert->key.kind & OUTAGE_KINDS) != 0 &&
        alert->end_s == ALERT_ACTIVE) {
        alert = incident_of_fault(list, &alert->key);
    }
    if (alert == NULL || (alert->incident.kinds & GROUPED) == 0) {
        return OUTAGE_LEADER;
    }
    return (alert->incident.kinds & MUTED) != 0 ? OUTAGE_MUTED : OUTAGE_MEMBER;
}

/* That of an unavailable entity has a column. */
static bool has_silence(const struct incident *incident) {
    return strncmp(incident->faults, "silent:", strlen("silent:")) == 0 ||
           strstr(incident->faults, INCIDENT_SEPARATOR "silent:") != NULL;
}

/* Its device has returned, but without one of its probes. */
static bool has_outlasted_outage(const struct incident *incident,
                                 int64_t now_s) {
    return incident->faults[0] != '\0' && !has_silence(incident) &&
           find_entry(incident->faults, "missing:") == NULL &&
           now_s > incident->until_s + REVIEW_S;
}

/* ---- events ------------------------------------------------------------- */

struct incident_tick {
    struct alert_store *store;
    incident_reporter *report;
    void *context;
    int64_t now_s;
};

/* The text of an incident starts with the column that it is about, if any. */
static struct qres_cell find_main_column(const struct alert *alert) {
    const char *list = alert->incident.columns;
    struct qres_cell found = qres_cell_of("");

    for (struct qres_cell name; incident_next_entry(&list, &name);) {
        if (name.size > found.size &&
            strncmp(alert->text, (const char *)name.text, name.size) == 0 &&
            strncmp(alert->text + name.size, ": ", 2) == 0) {
            found = name;
        }
    }
    return found;
}

void incident_describe(const struct alert *alert,
                       struct incident_report *report) {
    const struct qres_cell column = find_main_column(alert);
    const char *list = alert->incident.columns;
    char *reason = report->reason;
    const size_t size = sizeof report->reason;
    unsigned count = 0;

    *report = (struct incident_report){
        .end_s = alert->incident.cleared_s != 0
                     ? alert->incident.cleared_s
                     : alert->incident.until_s - HOLD_MIN_S,
        .is_outage = (alert->incident.kinds & OUTAGE_KINDS) != 0,
        .is_stuck = (alert->incident.kinds & STUCK_KINDS) != 0};
    (void)snprintf(report->column, sizeof report->column, "%.*s",
                   (int)column.size, alert->text);
    (void)snprintf(reason, size, "%s",
                   alert->text + (column.size != 0 ? column.size + 2 : 0));
    for (struct qres_cell name; incident_next_entry(&list, &name);) {
        if (name.text != column.text && ++count <= NAMED_MAX) {
            (void)snprintf(strchr(reason, '\0'), size - strlen(reason),
                           "%s%.*s", count == 1 ? "; also " : ", ",
                           (int)name.size, (const char *)name.text);
        }
    }
    if (count > NAMED_MAX) {
        (void)snprintf(strchr(reason, '\0'), size - strlen(reason),
                       " and %u more", count - NAMED_MAX);
    }
    excursions_describe(alert, report);
    report->is_far |= is_sounding(alert);
}

struct alert incident_bring_up_to_date(struct alert_list *list,
                                       const struct alert *alert,
                                       char text[ALERT_TEXT_SIZE]) {
    const struct qres_cell main = find_main_column(alert);
    const char *columns = alert->incident.columns;
    struct alert present = *alert;
    char column[COLUMN_MAX + 1];
    char series[ALERT_TEXT_SIZE + COLUMN_MAX];
    const struct alert_key key = {ALERT_SUSPECT, alert->key.stream, series, 0};
    const struct alert *suspect;

    (void)snprintf(column, sizeof column, "%.*s", (int)main.size, alert->text);
    if (excursion_is_far(alert, column)) {
        return present;
    }
    (void)snprintf(series, sizeof series, "%s%s", column, alert->key.series);
    suspect = alert_list_find(list, &key);
    if (suspect != NULL && has_fault(alert, column) &&
        !excursions_have(&alert->incident, EXCURSION_LASTING)) {
        (void)snprintf(text, ALERT_TEXT_SIZE, "%s: %s", column, suspect->text);
        present.text = text;
        return present;
    }
    /* Its first column has returned, but another one has not. */
    for (struct qres_cell name; incident_next_entry(&columns, &name);) {
        (void)snprintf(column, sizeof column, "%.*s", (int)name.size,
                       (const char *)name.text);
        if (excursion_is_far(alert, column)) {
            (void)snprintf(text, ALERT_TEXT_SIZE,
                           "%s: the readings are far from the usual range",
                           column);
            present.text = text;
            break;
        }
    }
    return present;
}

static void append_value(char out[ALERT_TEXT_SIZE], const char *words,
                         const char *value, const char *unit) {
    if (value[0] != '\0') {
        (void)snprintf(strchr(out, '\0'), ALERT_TEXT_SIZE - strlen(out),
                       "%s%s%s%s", words, value, unit[0] != '\0' ? " " : "",
                       unit);
    }
}

void incident_remark(const struct alert *alert, enum incident_news news,
                     const char *unit, char out[ALERT_TEXT_SIZE]) {
    struct incident_report report;
    char duration[ALERT_DURATION_SIZE];

    incident_describe(alert, &report);
    out[0] = '\0';
    if (news == INCIDENT_REMINDER) {
        append_value(out, "; now ", report.value, unit);
    } else if (news == INCIDENT_END && report.is_far) {
        append_value(out, "; the alert has ", "ended without a recovery", "");
        append_value(out, ", last value ", report.value, unit);
    } else if (news == INCIDENT_END) {
        /* A device with an unset clock dates the start, but not the end. */
        int64_t duration_s = report.end_s - alert->start_s;

        if (duration_s >= 0 && duration_s < 3650 * DAY_S) {
            append_value(out, " (lasted ", alert_duration(duration_s, duration),
                         "");
        }
        append_value(out, out[0] != '\0' ? ", worst value " : " (worst value ",
                     report.worst, unit);
        append_value(out, ", and on the other side ", report.other_worst, unit);
        append_value(out, "", out[0] != '\0' ? ")" : "", "");
    }
}

void incident_format(const struct alert *alert, enum incident_news news,
                     char out[ALERT_TEXT_SIZE]) {
    char text[ALERT_RECORD_SIZE];
    char device[ALERT_TEXT_SIZE + 16] = "";
    char remark[ALERT_TEXT_SIZE];
    struct incident_report report;
    size_t size;

    if (alert->key.node != 0) {
        (void)snprintf(device, sizeof device, " on node %" PRIu64,
                       alert->key.node);
    } else if (alert->key.series[0] != '\0') {
        (void)snprintf(device, sizeof device, " on device %s",
                       alert->key.series);
    }
    incident_describe(alert, &report);
    incident_remark(alert, news, "", remark);
    (void)snprintf(text, sizeof text, "%sincident%s since %s: %s%s%s",
                   news == INCIDENT_END ? "resolved: " : "", device,
                   UTC_TEXT(alert->start_s, SECOND), report.column,
                   report.column[0] != '\0' ? ": " : "", report.reason);
    size = utf8_prefix_size((const uint8_t *)text, strlen(text),
                            ALERT_TEXT_SIZE - 1 - strlen(remark));
    memcpy(out, text, size);
    memcpy(out + size, remark, strlen(remark) + 1);
}

static bool report_incident(const struct incident_tick *tick,
                            const struct alert *alert, bool is_resolved) {
    char text[ALERT_TEXT_SIZE];

    incident_format(alert, is_resolved ? INCIDENT_END : INCIDENT_START, text);
    return tick->report(tick->context, is_resolved ? "resolved" : "incident",
                        alert, text);
}

/* A person who has seen a new level, and leaves it for a week, accepts it. */
static bool is_held_by_readings(const struct incident_tick *tick,
                                const struct alert *alert) {
    const struct alert_mark *seen;

    if (alert->incident.is_exempt) {
        return false;
    }
    seen = alert_marks_find(&tick->store->marks, alert_id(alert));
    return (seen == NULL || tick->now_s - seen->time_s < ACCEPTANCE_S) &&
           tick->now_s - alert->raised_s <
               ALERT_EXPIRY_S + tick->store->skipped_s;
}

static bool is_over(const struct incident_tick *tick,
                    const struct alert *alert) {
    const struct incident *incident = &alert->incident;

    if (alert->is_dropped) {
        return true;
    }
    if (incident->faults[0] != '\0') {
        return false;
    }
    if (incident->state == INCIDENT_RESOLVED) { /* and continued by 0.7 */
        return true;
    }
    if (excursions_have(incident, EXCURSION_FAR) ||
        (is_sounding(alert) && incident->state != INCIDENT_LATE)) {
        return !is_held_by_readings(tick, alert);
    }
    return incident->state == INCIDENT_LATE ||
           llabs(tick->now_s - alert->raised_s) >= incident->hold_s;
}

static void advance_incident(void *context, struct alert *active) {
    const struct incident_tick *tick = context;
    struct alert alert = *active;
    struct incident *incident = &alert.incident;
    struct incident_report report;

    if (alert.key.kind != ALERT_INCIDENT) {
        return;
    }
    if ((incident->kinds & GROUPED) != 0 &&
        has_outlasted_outage(incident, tick->now_s)) {
        set_role(incident, OUTAGE_LEADER);
    }
    if (incident->state == INCIDENT_PENDING) {
        if (report_incident(tick, &alert, false)) {
            incident->state = INCIDENT_REPORTED;
            tick->store->incident_count++;
            alert_store_put(tick->store, &alert);
        }
        return;
    }
    if (!is_over(tick, &alert)) {
        if (excursions_are_due(&alert, tick->now_s)) {
            alert_store_put(tick->store, &alert);
        }
        return;
    }
    if (incident->state == INCIDENT_REPORTED &&
        (incident->kinds & GROUPED) == 0 &&
        ((incident->kinds & (FAULT_KINDS | ALARM)) != 0 ||
         excursions_have(incident, EXCURSION_FAR | EXCURSION_LASTING))) {
        if (!report_incident(tick, &alert, true)) {
            return;
        }
        incident->state = INCIDENT_RESOLVED;
    }
    incident_describe(&alert, &report);
    alert.end_s = report.is_far ? tick->now_s : report.end_s;
    if (alert.end_s < incident->until_s) {
        alert.end_s = incident->until_s;
    }
    incident->is_exempt = false;
    alert_store_put(tick->store, &alert);
}

void incidents_tick(struct alert_store *store, incident_reporter *report,
                    void *context) {
    struct incident_tick tick = {store, report, context, wall_clock_s()};

    alert_list_visit_active(&store->list, advance_incident, &tick);
}

/* ---- outages that another alert covers ---------------------------------- */

bool incident_is_withheld(const struct alert *alert) {
    return (alert->incident.kinds & WITHHELD) != 0;
}

bool incident_is_offline(const struct alert *alert) {
    return alert->key.kind == ALERT_INCIDENT && has_silence(&alert->incident);
}

void incident_set_withheld(struct alert_store *store, const struct alert *alert,
                           bool is_withheld) {
    if (is_withheld != incident_is_withheld(alert)) {
        struct alert changed = *alert;

        changed.incident.kinds ^= WITHHELD;
        alert_store_put(store, &changed);
    }
}

bool incident_is_held_back(const struct alert *alert, int64_t now_s) {
    const struct incident *incident = &alert->incident;

    return (incident->kinds & (WITHHELD | GROUPED)) == WITHHELD &&
           (incident->kinds & OUTAGE_KINDS) != 0 &&
           incident->state == INCIDENT_REPORTED &&
           (has_silence(incident) || has_outlasted_outage(incident, now_s));
}
