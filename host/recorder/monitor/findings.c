/*
 * findings.c: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define CHANGING_HOURS_MIN 24

/* `first` is the hour of the findings at which the sensor's clock starts. */
static int note_hours(struct findings *findings, const struct sensor *sensor,
                      size_t first) {
    RETURN_IF_ERROR(ARRAY_PAD(&findings->heard, first + sensor->hours.count));
    for (size_t i = 0; i < sensor->hours.count; i++) {
        findings->heard.items[first + i] |= sensor->hours.items[i].count != 0;
    }
    return QRES_OK;
}

static bool changes_after(const struct sensor *sensor, size_t hour) {
    bool has_reading = false;
    int64_t previous = 0;

    for (size_t i = hour; i < sensor->hours.count; i++) {
        const struct sensor_hour *own = &sensor->hours.items[i];

        if (own->count == 0) {
            continue;
        }
        if (own->same_s > own->first_s ||
            (has_reading && own->last != previous)) {
            return true;
        }
        has_reading = true;
        previous = own->last;
    }
    return false;
}

/* A battery's voltage, or the meter of a lamp, changes only now and then. */
static bool changes_often(const struct sensor *sensor) {
    size_t count = 0;

    for (size_t i = 0; i < sensor->hours.count; i++) {
        count += sensor->hours.items[i].changes;
    }
    return count >= CHANGING_HOURS_MIN;
}

static void describe_stuck(const struct watcher *watcher, size_t number,
                           struct finding *finding) {
    const struct sensor *sensor = &watcher->sensors[number];
    const struct watch_post *post = &watcher->posts[number];
    size_t hour = (size_t)((finding->from_s - watcher->clock.start_s) /
                           watcher->clock.hour_s);

    for (size_t i = hour; i < sensor->hours.count; i++) {
        if (sensor->hours.items[i].count != 0) {
            finding->value =
                sensor_value(sensor, (double)sensor->hours.items[i].last);
        }
    }
    finding->decimals = (int)sensor->decimals;
    finding->has_changed = changes_often(sensor);
    for (size_t i = 0; i < post->neighbour_count; i++) {
        finding->changing_count +=
            changes_after(&watcher->sensors[post->neighbours[i]], hour + 1);
    }
}

int findings_add(struct findings *findings, struct finding finding,
                 struct qres_cell details) {
    finding.details = strndup((const char *)details.text, details.size);
    if (finding.details == NULL ||
        ARRAY_PUSH(&findings->list, finding) != QRES_OK) {
        free(finding.details);
        return QRES_E_MEMORY;
    }
    /* cppcheck-suppress memleak ; the list owns the details now */
    return QRES_OK;
}

static int add_event(struct findings *findings, const struct watcher *watcher,
                     const struct watch_event *event, uint32_t number) {
    struct finding finding = {
        .sensor = number, .kind = event->kind, .from_s = event->from_s};
    char words[WATCH_WORDS_SIZE];

    if (event->kind == WATCH_STILL) {
        describe_stuck(watcher, event->sensor, &finding);
    }
    watch_event_words(watcher, event, words);
    return findings_add(
        findings, finding,
        qres_cell_of(event->kind == WATCH_SUSPECT && words[0] == '\0'
                         ? "deviates from its neighbours"
                         : words));
}

static int compare_focus(struct sensor_focus *focus, struct watcher *watcher) {
    for (size_t i = 0; i < watcher->sensor_count && !focus->is_found; i++) {
        if (strcmp(watcher->sensors[i].name, focus->name) == 0) {
            focus->is_found = true;
            RETURN_IF_ERROR(watcher_judge(watcher));
            focus->put(focus->context, watcher, i);
        }
    }
    return QRES_OK;
}

/* How far the mean of its last day is from its median. */
static double measure_last_day(const struct watcher *watcher, size_t sensor) {
    const struct watch_post *post = &watcher->posts[sensor];
    double mean = 0;
    double count = 0;

    for (size_t hour = watcher->hour_count - WITNESS_DAY_HOURS;
         hour < watcher->hour_count; hour++) {
        if (post->means[hour] != SENSOR_NONE) {
            mean +=
                ((double)post->means[hour] - (double)post->view.middle - mean) /
                ++count;
        }
    }
    return sensor_value(&watcher->sensors[sensor], mean / 16);
}

/* The rooms of an unheated house do not all cool by the same amount. */
static bool is_ordinary_offset(const struct watcher *watcher,
                               const struct witness_memo *memo,
                               const struct watch_event *event) {
    const struct witness_model *model = &memo->model;
    const double size = fmax(fabs(event->by), fabs(event->by_last));
    const double own = measure_last_day(watcher, event->sensor);
    bool is_shared = false;
    bool peers_differ = model->peer_count < 2;

    for (size_t i = 0; i < model->peer_count; i++) {
        double other = measure_last_day(watcher, model->peers[i]);

        is_shared |= fabs(own) > 4 * (double)memo->departure &&
                     (double)model->gains[i] * other / own > 0.5;
        peers_differ |=
            fabs(other - measure_last_day(watcher, model->peers[0])) >
            size / 10;
    }
    if (watcher->posts[event->sensor].method == WATCH_NEIGHBOURS) {
        return is_shared && size < fabs(own) / 3 && peers_differ;
    }
    return is_shared || size < 2 * (double)memo->departure;
}

static bool applies_to(const struct watch_event *event,
                       const struct watcher *watcher,
                       const struct reviewed_sensor *sensor) {
    const struct watch_post *post = &watcher->posts[event->sensor];
    const struct witness_memo *memo = &sensor->saved.witness;

    if (event->kind == WATCH_MISSING) {
        return true;
    }
    if (sensor->role == ROLE_COUNTER || sensor->role == ROLE_IGNORED) {
        return false;
    }
    if (event->kind == WATCH_STILL) {
        return true;
    }
    /* The estimates take north for a jump, and a stop or lull for an offset. */
    if (memo->kind == WITNESS_ANGLE || memo->fault_s > event->from_s ||
        (memo->kind == WITNESS_OUTPUT && memo->model.error > WITNESS_CLOSE)) {
        return false;
    }
    /* The use of power or light is a fault only beside very similar sensors. */
    if (post->view.is_amount) {
        return post->method == WATCH_NEIGHBOURS && !sensor->is_held;
    }
    return sensor->role == ROLE_LEVEL && !memo->rests &&
           !(memo->departure > 0 && is_ordinary_offset(watcher, memo, event));
}

static int add_change(struct findings *findings, struct finding finding,
                      const struct lasting_change *change,
                      struct saved_sensor *saved) {
    if (change->due_s != 0 && change->due_s < saved->due_s) {
        saved->due_s = change->due_s;
    }
    finding.from_s = change->from_s;
    finding.is_explained = true;
    return change->text[0] != '\0'
               ? findings_add(findings, finding, qres_cell_of(change->text))
               : QRES_OK;
}

int findings_collect(struct findings *findings, const struct watcher *watcher,
                     struct reviewed_sensor *const *sensors, size_t index,
                     uint32_t number) {
    struct reviewed_sensor *own = sensors[index];
    size_t end = watcher_first_event(watcher, index + 1);
    struct lasting_change suspect = {0};
    struct lasting_change stop = {0};

    own->saved.due_s = INT64_MAX;
    if (own->role == ROLE_COUNTER) {
        RETURN_IF_ERROR(meter_check_leak(watcher, index, &suspect));
        meter_check_stop(watcher, sensors, index, &stop);
    }
    for (size_t i = watcher_first_event(watcher, index); i < end; i++) {
        const struct watch_event *event = &watcher->events.items[i];

        if (event->to_s == WATCH_LASTS && applies_to(event, watcher, own)) {
            RETURN_IF_ERROR(add_event(findings, watcher, event, number));
            if (event->kind != WATCH_MISSING || !own->is_held) {
                suspect = (struct lasting_change){0}; /* the event says more */
                own->saved.witness.is_skipped =
                    own->saved.witness.kind == WITNESS_LEVEL;
            }
        }
    }
    RETURN_IF_ERROR(add_change(
        findings, (struct finding){.sensor = number, .kind = WATCH_SUSPECT},
        &suspect, &own->saved));
    return add_change(findings,
                      (struct finding){.sensor = number, .kind = WATCH_STILL},
                      &stop, &own->saved);
}

static int resume_sensors(struct watcher *watcher,
                          struct reviewed_sensor *const *sensors) {
    struct watch_memo *memos[COLUMN_GROUP_MAX] = {NULL};

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        memos[i] = &sensors[i]->saved.memo;
    }
    RETURN_IF_ERROR(watcher_resume(watcher, memos));
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        if (watcher->sensors[i].last_s >= sensors[i]->saved.due_s) {
            return QRES_E_STATE;
        }
    }
    return QRES_OK;
}

int findings_compare(struct findings *findings, struct watcher *watcher,
                     struct reviewed_sensor *const *sensors, bool is_resumed) {
    size_t first = (size_t)((watcher->clock.start_s - findings->clock.start_s) /
                            findings->clock.hour_s);

    if (findings->focus != NULL) {
        return compare_focus(findings->focus, watcher);
    }
    RETURN_IF_ERROR(is_resumed ? resume_sensors(watcher, sensors)
                               : watcher_judge(watcher));
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        RETURN_IF_ERROR(note_hours(findings, &watcher->sensors[i], first));
    }
    return QRES_OK;
}

static int compare_findings(const void *left, const void *right) {
    const struct finding *a = left;
    const struct finding *b = right;

    if (a->sensor != b->sensor) {
        return a->sensor < b->sensor ? -1 : 1;
    }
    if (a->from_s != b->from_s) {
        return a->from_s < b->from_s ? -1 : 1;
    }
    return (int)a->kind - (int)b->kind;
}

/*
 * A sensor is offline only if others have reported for hours since: after a
 * pause of the recorder, some resume sooner than others.
 */
static bool is_certain(const struct findings *findings,
                       const struct finding *finding) {
    const struct sensor_clock *clock = &findings->clock;
    int64_t hours = 0;

    for (size_t i =
             (size_t)((finding->from_s - clock->start_s) / clock->hour_s);
         i < findings->heard.count; i++) {
        hours += findings->heard.items[i];
    }
    return finding->kind != WATCH_MISSING ||
           hours >= WATCH_LEAST_S / clock->hour_s;
}

void findings_settle(struct findings *findings) {
    size_t count = 0;

    for (size_t i = 0; i < findings->list.count; i++) {
        if (is_certain(findings, &findings->list.items[i])) {
            findings->list.items[count++] = findings->list.items[i];
        } else {
            free(findings->list.items[i].details);
        }
    }
    findings->list.count = count;
    ARRAY_SORT(&findings->list, compare_findings);
}

void findings_free(struct findings *findings) {
    for (size_t i = 0; i < findings->list.count; i++) {
        free(findings->list.items[i].details);
        free(findings->list.items[i].name);
        free(findings->list.items[i].device_name);
    }
    ARRAY_FREE(&findings->list);
    ARRAY_FREE(&findings->heard);
    for (size_t i = 0; i < findings->checks.count; i++) {
        qres_buffer_free(&findings->checks.items[i]);
    }
    ARRAY_FREE(&findings->checks);
}
