/*
 * findings.c: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#include "findings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "event_words.h"
#include "input.h"
#include "qres/bits.h"
#include "qres/hash.h"

static int note_hours(struct findings *findings, const struct sensor *sensor) {
    while (findings->heard.size < sensor->hours.count) {
        if (qres_buffer_put(&findings->heard, "", 1) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    for (size_t i = 0; i < sensor->hours.count; i++) {
        findings->heard.data[i] |= sensor->hours.items[i].count != 0;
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
    finding->has_changed = changes_after(sensor, 0);
    for (size_t i = 0; i < post->neighbour_count; i++) {
        finding->changing_count +=
            changes_after(&watcher->sensors[post->neighbours[i]], hour + 1);
    }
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
    finding.details = strdup(event->kind == WATCH_SUSPECT && words[0] == '\0'
                                 ? "deviates from its neighbours"
                                 : words);
    if (finding.details == NULL ||
        ARRAY_PUSH(&findings->list, finding) != QRES_OK) {
        free(finding.details);
        return QRES_E_MEMORY;
    }
    /* cppcheck-suppress memleak ; the list owns the details now */
    return QRES_OK;
}

static int compare_focus(struct sensor_focus *focus, struct watcher *watcher) {
    int result = QRES_OK;

    for (size_t i = 0; i < watcher->sensor_count && !focus->is_found; i++) {
        if (strcmp(watcher->sensors[i].name, focus->name) == 0) {
            focus->is_found = true;
            result = watcher_judge(watcher);
            if (result == QRES_OK) {
                focus->put(focus->context, watcher, i);
            }
            watcher_free(watcher);
        }
    }
    return result;
}

int findings_compare(struct findings *findings, struct sensor *sensors,
                     const uint32_t *numbers, size_t count) {
    struct watcher watcher = {
        .sensors = sensors, .sensor_count = count, .clock = findings->clock};
    int result;

    if (findings->focus != NULL) {
        return compare_focus(findings->focus, &watcher);
    }
    result = watcher_judge(&watcher);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = note_hours(findings, &sensors[i]);
    }
    for (size_t i = 0; i < watcher.events.count && result == QRES_OK; i++) {
        const struct watch_event *event = &watcher.events.items[i];

        if (event->to_s == WATCH_LASTS) {
            result =
                add_event(findings, &watcher, event, numbers[event->sensor]);
        }
    }
    watcher_free(&watcher);
    return result;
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
         i < findings->heard.size; i++) {
        hours += findings->heard.data[i];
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

/* ---- the cache: four lines per finding, and a checksum ------------------ */

/* A file of another input or release fails its checksum. */
static uint32_t checksum_saved(const void *text, size_t size,
                               const char *version) {
    return qres_crc32c(qres_crc32c(QRES_VERSION, version, strlen(version)),
                       text, size);
}

void findings_save(const struct findings *findings, const char *path,
                   const char *version) {
    uint8_t checksum[4];
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);
    bool is_whole = file != NULL;

    for (size_t i = 0; i < findings->list.count && is_whole; i++) {
        const struct finding *own = &findings->list.items[i];

        is_whole = fprintf(file, "%d %d %lld %a %d %d %u\n%s\n%s\n%s\n",
                           (int)own->kind, (int)own->scope,
                           (long long)own->from_s, own->value, own->decimals,
                           own->has_changed, own->changing_count, own->name,
                           own->device_name, own->details) > 0;
    }
    if (file != NULL && fclose(file) == 0 && is_whole &&
        (file = fopen(path, "we")) != NULL) {
        qres_store32(checksum, checksum_saved(text, size, version));
        (void)fwrite(text, 1, size, file);
        (void)fwrite(checksum, 1, sizeof checksum, file);
        (void)fclose(file);
    }
    free(text);
}

/* Copies the line after the line feed at `*at`; NULL if there is none. */
static char *copy_saved_line(char **at) {
    char *start = *at + 1;

    if (**at != '\n') {
        return NULL;
    }
    *at = start + strcspn(start, "\n");
    return strndup(start, (size_t)(*at - start));
}

static bool parse_saved(struct findings *findings, char *at) {
    for (; *at != '\0'; at++) {
        struct finding *own;

        if (ARRAY_PAD(&findings->list, findings->list.count + 1) != QRES_OK) {
            return false;
        }
        own = &findings->list.items[findings->list.count - 1];
        own->kind = (enum watch_kind)strtoul(at, &at, 10);
        own->scope = (enum finding_scope)strtoul(at, &at, 10);
        own->from_s = strtoll(at, &at, 10);
        own->value = strtod(at, &at);
        own->decimals = (int)strtol(at, &at, 10);
        own->has_changed = strtol(at, &at, 10) != 0;
        own->changing_count = (unsigned)strtoul(at, &at, 10);
        own->name = copy_saved_line(&at);
        own->device_name = copy_saved_line(&at);
        own->details = copy_saved_line(&at);
        if ((unsigned)own->kind > WATCH_SUSPECT || own->name == NULL ||
            own->device_name == NULL || own->details == NULL || *at != '\n') {
            return false;
        }
    }
    return true;
}

bool findings_load(struct findings *findings, const char *path,
                   const char *version) {
    struct fault ignored = {0};
    uint8_t *bytes = NULL;
    size_t size = 0;
    bool is_valid;

    if (input_read_all(path, &bytes, &size, &ignored) != QRES_OK) {
        return false;
    }
    is_valid = size >= 4 && checksum_saved(bytes, size - 4, version) ==
                                qres_load32(bytes + size - 4);
    if (is_valid) {
        bytes[size - 4] = '\0';
        is_valid = parse_saved(findings, (char *)bytes);
    }
    if (!is_valid) {
        findings_free(findings);
    }
    free(bytes);
    return is_valid;
}

void findings_free(struct findings *findings) {
    for (size_t i = 0; i < findings->list.count; i++) {
        free(findings->list.items[i].details);
        free(findings->list.items[i].name);
        free(findings->list.items[i].device_name);
    }
    ARRAY_FREE(&findings->list);
    qres_buffer_free(&findings->heard);
}
