/*
 * anomaly_peers.c: finds the series whose detector a new series inherits.
 *
 * Module: recorder/monitor. Spec: spec/anomaly-events.md 6.1.
 *
 * Candidates come from the behaviour tables, which also name the series of
 * earlier runs, such as the sensor that the new one replaces.
 */
#include "recorder_monitor_private.h"

#include <math.h>
#include <stdio.h>

#include "anomaly_peers.h"
#include "device_message.h"

#define DONOR_SAMPLES     512 /* establish a series, as does DONOR_WEEK_S */
#define DONOR_WEEK_S      (7 * 86400)
#define DONOR_PEAK_MAX    (16 * QRES_ANOMALY_ONE) /* of a current anomaly */
#define STREAM_DONORS_MAX 16
#define TRIED_DONORS_MAX  32
#define DONOR_LIST_S      60  /* for which a list of candidates is valid */
#define SEARCH_CREDIT     512 /* table entries that a search pays for */
#define LOOKUP_COST       64  /* of a detector, in such entries */
#define UNSEEN_WARNING_S  60

/* Not a pointer, because a sweep or a deletion can free the detector. */
struct donor_candidate {
    struct stream_monitor *monitor;
    uint8_t id[DETECTOR_ID_SIZE];
    uint32_t span_s;
    char label[SERIES_LABEL_SIZE];
};

struct peer_field {
    ARRAY(struct donor_candidate) candidates;
    int64_t listed_s;
    int64_t debt; /* the cost of that list, less the credit of searches */
    bool is_seen;
};

/* ---- the setting -------------------------------------------------------- */

static uint32_t find_peer_field(const struct anomaly_peers *peers,
                                struct qres_cell field) {
    char name[ALERT_TEXT_SIZE];

    unquote_alert_name(field, name);
    return name_table_find(&peers->names, message_trim(qres_cell_of(name)));
}

int anomaly_peers_open(struct anomaly_peers *peers, const char *list) {
    if (list == NULL) {
        return QRES_OK;
    }
    do {
        struct qres_cell name = {(const uint8_t *)list, strcspn(list, ",")};

        if (name_table_add(&peers->names, message_trim(name)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        list += name.size;
    } while (*list++ != '\0');
    peers->fields = calloc(peers->names.count, sizeof *peers->fields);
    return peers->fields != NULL ? QRES_OK : QRES_E_MEMORY;
}

/* After a restart, a sensor that reports changes can be quiet for hours. */
static void recall_peer_fields(struct anomaly_peers *peers) {
    const struct stream_monitor *monitor;

    for (size_t i = 0; (monitor = peers->monitor_at(peers->context, i)) != NULL;
         i++) {
        const struct behaviour_table *table = monitor->silence.behaviours;

        for (uint32_t k = 0; table != NULL && k < peers->names.count; k++) {
            peers->fields[k].is_seen |=
                name_table_find(&table->fields,
                                name_table_at(&peers->names, k)) != NAME_NONE;
        }
    }
}

void anomaly_peers_enrol(struct detector_store *store,
                         struct stored_detector *detector,
                         struct qres_cell field) {
    struct anomaly_peers *peers = store->saver->peers;
    uint32_t number = NAME_NONE;

    if (detector == NULL) {
        return;
    }
    if (peers != NULL && peers->fields != NULL) {
        if (!peers->has_input) {
            recall_peer_fields(peers);
        }
        peers->has_input = true;
        number = find_peer_field(peers, field);
    }
    detector->has_peers = number != NAME_NONE;
    if (number != NAME_NONE) {
        peers->fields[number].is_seen = true;
    } else {
        detector_store_disinherit(store, detector);
    }
}

static void warn_of_unseen_fields(struct anomaly_peers *peers) {
    if (!peers->has_input || peers->has_warned) {
        return;
    }
    peers->has_warned = true;
    for (uint32_t i = 0; i < peers->names.count; i++) {
        struct qres_cell name = name_table_at(&peers->names, i);

        if (!peers->fields[i].is_seen) {
            news("warning: anomaly-peers lists \"%.*s\", but no numeric field "
                 "or column of that name has arrived so far; check the "
                 "spelling, and omit the stream and tags",
                 (int)name.size, (const char *)name.text);
        }
    }
}

void anomaly_peers_tick(struct anomaly_peers *peers) {
    if (peers->has_input && ++peers->input_s == UNSEEN_WARNING_S) {
        warn_of_unseen_fields(peers);
    }
}

void anomaly_peers_close(struct anomaly_peers *peers) {
    warn_of_unseen_fields(peers);
    for (uint32_t i = 0; peers->fields != NULL && i < peers->names.count; i++) {
        ARRAY_FREE(&peers->fields[i].candidates);
    }
    free(peers->fields);
    name_table_free(&peers->names);
    *peers = (struct anomaly_peers){0};
}

/* ---- candidates --------------------------------------------------------- */

static bool is_seasoned(const struct series_habits *habits, int64_t time_s) {
    return (habits->span_s >= DONOR_WEEK_S ||
            (habits->interval_s != 0 &&
             habits->span_s / DONOR_SAMPLES >= habits->interval_s)) &&
           llabs(time_s - habits->seen_s) <= DONOR_WEEK_S;
}

static struct donor_candidate describe_candidate(struct stream_monitor *monitor,
                                                 uint32_t number) {
    /* The detector of a column is named with the quotes or blanks around it. */
    static const char marks[][2][2] = {{"\"", "\""}, {" ", ""}, {" ", " "}};
    const struct behaviour_table *table = monitor->silence.behaviours;
    const struct behaviour_entry *entry = &table->entries.items[number];
    struct qres_cell field = name_table_at(&table->fields, entry->field);
    struct qres_cell key = name_table_at(&table->keys, entry->device);
    struct donor_candidate candidate = {.monitor = monitor,
                                        .span_s = entry->habits.span_s};
    uint8_t text[SERIES_FULL_NAME_SIZE];

    (void)series_name_label(field, key, candidate.label);
    detector_identify(series_name_join(field, key, text), candidate.id);
    for (size_t i = 0;
         key.size == 0 && i < sizeof marks / sizeof *marks &&
         detector_store_find(&monitor->store, candidate.id) == NULL;
         i++) {
        char cell[SERIES_LABEL_SIZE + 2];

        (void)snprintf(cell, sizeof cell, "%.1s%s%.1s", marks[i][0],
                       candidate.label, marks[i][1]);
        detector_identify(qres_cell_of(cell), candidate.id);
    }
    return candidate;
}

/* NULL if it is gone, has restarted, is stuck or is in a large anomaly. */
static const struct stored_detector *
find_sound_detector(const struct donor_candidate *candidate) {
    const struct stored_detector *detector =
        detector_store_find(&candidate->monitor->store, candidate->id);

    return detector != NULL &&
                   detector->state.baseline.samples >= QRES_ANOMALY_WARM_UP &&
                   detector->history.samples >= QRES_ANOMALY_WARM_UP &&
                   detector->state.peak <= DONOR_PEAK_MAX &&
                   detector->history.step <= 2 * detector->history.largest &&
                   detector->history.run <=
                       2 * (detector->history.longest_run + 3)
               ? detector
               : NULL;
}

static bool has_fault_alert(const struct donor_candidate *candidate) {
    static const enum alert_kind kinds[] = {ALERT_FROZEN, ALERT_SUSPECT,
                                            ALERT_STILL};
    const struct device_silence *stream = &candidate->monitor->silence;

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const struct alert_key key = {kinds[i], stream->stream,
                                      candidate->label, 0};

        if (alert_list_find(&stream->hook->alerts.list, &key) != NULL) {
            return true;
        }
    }
    return false;
}

static void list_candidates(struct peer_field *field, struct qres_cell name,
                            struct stream_monitor *monitor, int64_t time_s) {
    const struct behaviour_table *table = monitor->silence.behaviours;
    size_t end = field->candidates.count + STREAM_DONORS_MAX;
    uint32_t wanted =
        table != NULL ? name_table_find(&table->fields, name) : NAME_NONE;

    for (uint32_t i = 0; wanted != NAME_NONE && i < table->entries.count &&
                         field->candidates.count < end;
         i++, field->debt++) {
        const struct behaviour_entry *entry = &table->entries.items[i];

        if (entry->field == wanted && is_seasoned(&entry->habits, time_s)) {
            struct donor_candidate candidate = describe_candidate(monitor, i);
            const struct behaviour behaviour = behaviour_table_at(table, i);

            field->debt += LOOKUP_COST;
            if (series_role_of(&behaviour, false) == ROLE_LEVEL &&
                find_sound_detector(&candidate) != NULL &&
                !has_fault_alert(&candidate)) {
                (void)ARRAY_PUSH(&field->candidates, candidate);
            }
        }
    }
}

/* Many new series share one list, so the mean cost of a search is constant. */
static const struct peer_field *update_candidates(const struct row_check *check,
                                                  struct qres_cell name) {
    struct anomaly_peers *peers = check->monitor->store.saver->peers;
    uint32_t number = find_peer_field(peers, name);
    struct stream_monitor *monitor;
    struct peer_field *field;

    QRES_ASSERT(number != NAME_NONE);
    field = &peers->fields[number];
    field->debt -= SEARCH_CREDIT;
    if (field->debt > 0 &&
        llabs(check->now_s - field->listed_s) < DONOR_LIST_S) {
        return field;
    }
    field->candidates.count = 0;
    field->listed_s = check->now_s;
    field->debt = 0;
    for (size_t i = 0; (monitor = peers->monitor_at(peers->context, i)) != NULL;
         i++, field->debt++) {
        list_candidates(field, name_table_at(&peers->names, number), monitor,
                        check->time_s);
    }
    return field;
}

/* ---- the choice --------------------------------------------------------- */

/* Home Assistant calls every field `value`, and has a stream per unit. */
static bool is_same_quantity(const struct row_check *check,
                             const struct donor_candidate *candidate) {
    return candidate->monitor == check->monitor ||
           strncmp(candidate->label, "value{", strlen("value{")) != 0;
}

/*
 * Lower is better: the same stream, a full week, and then the largest steps. A
 * few rows cannot tell a bathroom from a bedroom, whose detector would report
 * every shower.
 */
static double rank_candidate(const struct row_check *check,
                             const struct donor_candidate *candidate,
                             const struct stored_detector *detector) {
    return 2 * (candidate->monitor != check->monitor) +
           (candidate->span_s < DONOR_WEEK_S) +
           1 / (1 + detector->history.largest);
}

enum peer_mismatch anomaly_peers_choose(const struct row_check *check,
                                        struct gauge *gauge,
                                        struct qres_cell name,
                                        struct donor *donor) {
    const struct peer_field *field = update_candidates(check, name);
    const struct donor_candidate *all = field->candidates.items;
    size_t count = field->candidates.count;
    enum peer_mismatch result = MISMATCH_NO_DONOR;
    double best = INFINITY;
    size_t first = 0;

    while (first < count && all[first].monitor != check->monitor) {
        first++;
    }
    for (size_t i = 0; i < count && i < TRIED_DONORS_MAX; i++) {
        const struct donor_candidate *candidate = &all[(first + i) % count];
        struct donor next = {find_sound_detector(candidate),
                             candidate->monitor->store.stream, candidate->label,
                             0};
        enum peer_mismatch mismatch =
            next.detector != NULL && is_same_quantity(check, candidate) &&
                    !gauge_has_bursts(gauge, next.detector)
                ? inheritance_fit(gauge->anomaly, &next)
                : MISMATCH_NO_DONOR;
        double rank = mismatch == MISMATCH_NONE
                          ? rank_candidate(check, candidate, next.detector)
                          : HUGE_VAL;

        result = mismatch < result ? mismatch : result;
        if (rank < best) {
            best = rank;
            *donor = next;
        }
    }
    return result;
}
