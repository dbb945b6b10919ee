/*
 * verdicts.c: prints the findings of a stream, and remembers which are known.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sensor_review.h"
#include "wall_clock.h"

/* A stored line that starts with a space is not a fault. */
#define UNCHECKED " unchecked "

static const char *const kinds[] = {"missing", "frozen", "suspect"};
/* The same states in messages. */
static const char *const labels[] = {"offline", "stuck", "faulty"};
static const char *const ages[] = {"new", "old", "end"};

/* New and ended faults are events; old ones are only listed in the status. */
static const struct verdict_lines stream_lines_max = {{10, 50, 10}};
static const struct verdict_lines all_lines_max = {{60, 500, 60}};

/* ---- sensor checks ------------------------------------------------------- */

/* How the last hourly check examined each sensor of a stream. */

#define CHECKS_PATH "%s/watched/%s:checks:last"

int sensor_checks_add(struct qres_buffer *list, const char *name,
                      enum watch_method method) {
    return state_file_print(list, "%d%s%c", (int)method, name, '\0');
}

const char *sensor_checks_next(struct qres_cell *rest,
                               enum watch_method *method) {
    const uint8_t *start = rest->text;
    const uint8_t *end = rest->size != 0 ? memchr(start, 0, rest->size) : NULL;

    if (end == NULL || start[0] < '0' || start[0] > '0' + WATCH_NEIGHBOURS) {
        return NULL;
    }
    *method = (enum watch_method)(start[0] - '0');
    rest->text = end + 1;
    rest->size -= (size_t)(rest->text - start);
    return (const char *)start + 1;
}

void sensor_checks_save(const char *state, const char *stream,
                        struct qres_cell list) {
    const char *path = STATE_PATH(CHECKS_PATH, state, stream);
    struct fault fault = {0};

    if (list.size == 0 || state_file_cache(path, list, 0, &fault) != QRES_OK) {
        (void)unlink(path);
    }
}

int sensor_checks_load(const char *state, const char *stream,
                       struct qres_buffer *list, struct fault *fault) {
    return state_file_read(STATE_PATH(CHECKS_PATH, state, stream), list, fault);
}

/* ---- verdicts ------------------------------------------------------------ */

char *review_join(const char *first, const char *second) {
    size_t size = strlen(first) + strlen(second) + 2;
    char *out = malloc(size);

    if (out != NULL) {
        (void)snprintf(out, size, "%s:%s", first, second);
    }
    return out;
}

/* ---- known faults ------------------------------------------------------- */

void verdicts_open(struct verdicts *verdicts, const char *state) {
    struct qres_buffer text = {0};
    bool has_memory = true;
    const char *line;

    (void)state_path(verdicts->path, "%s/watched/%s", state, verdicts->stream);
    (void)state_file_read(verdicts->path, &text, &(struct fault){0});
    for (size_t at = 0; (line = state_file_line(&text, &at)) != NULL;) {
        if (strncmp(line, UNCHECKED, strlen(UNCHECKED)) == 0) {
            verdicts->unrelated_count =
                strtoul(line + strlen(UNCHECKED), NULL, 10);
        }
        has_memory &=
            line[0] == '\0' || line[0] == ' ' ||
            name_table_add(&verdicts->known, qres_cell_of(line)) != NAME_NONE;
    }
    qres_buffer_free(&text);
    verdicts->is_seen = calloc((size_t)verdicts->known.count + 1, 1);
    if (has_memory && verdicts->is_seen != NULL) {
        verdicts->next = fopen(STATE_PATH("%s:next", verdicts->path), "we");
    }
}

static bool mark_line(struct verdicts *verdicts, const char *kind,
                      const char *quote, const char *name) {
    struct qres_buffer line = {0};
    uint32_t number;

    (void)state_file_print(&line, "%s %s%s%s", kind, quote, name, quote);
    number = name_table_find(&verdicts->known, qres_buffer_view(&line));
    if (number != NAME_NONE) {
        verdicts->is_seen[number] = 1;
    }
    qres_buffer_free(&line);
    return number != NAME_NONE;
}

/* Release 0.3 kept the quotes of a header row around the name. */
static bool mark_known(struct verdicts *verdicts, enum watch_kind kind,
                       const char *name) {
    return mark_line(verdicts, kinds[kind], "", name) ||
           mark_line(verdicts, kinds[kind], "\"", name);
}

/* ---- lines -------------------------------------------------------------- */

static const char *noun_of(const char *name) {
    if (strcmp(name, WHOLE_STREAM) == 0) {
        return "";
    }
    if (name[0] == '{') {
        return "device ";
    }
    return strchr(name, '{') != NULL ? "series " : "column ";
}

static struct alert_key make_key(const struct verdicts *verdicts,
                                 enum watch_kind kind, const char *name) {
    return (struct alert_key){(enum alert_kind)kind, verdicts->stream,
                              strcmp(name, WHOLE_STREAM) == 0 ? "" : name, 0};
}

/* Whether a fault gets a line of its own; otherwise it is counted. */
static bool admit_line(struct verdicts *verdicts, enum verdict_age age,
                       enum watch_kind kind, const char *name) {
    struct verdict_lines *all = verdicts->all_lines;
    const struct alert_key key = make_key(verdicts, kind, name);
    bool is_counted = true;

    if (all == NULL) {
        return true;
    }
    /* A silenced fault is no event, so it shares the limit of the old ones. */
    if (alert_marks_cover_key(verdicts->marks, &key) != NULL) {
        is_counted = age != VERDICT_END;
        age = VERDICT_OLD;
    }
    if (verdicts->lines.count[age] == stream_lines_max.count[age] ||
        all->count[age] == all_lines_max.count[age]) {
        verdicts->omitted[age][kind] += is_counted;
        return false;
    }
    verdicts->lines.count[age]++;
    all->count[age]++;
    return true;
}

static void describe(const struct finding *finding, const char *details,
                     char text[ALERT_TEXT_SIZE]) {
    const char *separator = details[0] != '\0' ? "; " : "";

    if (finding->is_explained) {
        (void)snprintf(text, ALERT_TEXT_SIZE, "%s", details);
    } else if (finding->kind != WATCH_STILL) {
        (void)snprintf(text, ALERT_TEXT_SIZE, "%s%s%s",
                       finding->kind == WATCH_MISSING
                           ? "no readings while other sensors report"
                           : "deviates from similar sensors",
                       separator, details);
    } else if (finding->changing_count != 0) {
        (void)snprintf(
            text, ALERT_TEXT_SIZE,
            "the value has stayed at %.*f while %u similar sensor%s "
            "changed%s%s",
            finding->decimals, finding->value, finding->changing_count,
            finding->changing_count == 1 ? "" : "s", separator, details);
    } else {
        (void)snprintf(
            text, ALERT_TEXT_SIZE,
            "the value has stayed at %.*f for much longer than usual",
            finding->decimals, finding->value);
    }
}

static void print_alert(struct verdicts *verdicts,
                        const struct finding *finding, const char *name,
                        const char *details) {
    char text[ALERT_TEXT_SIZE];
    char line[ALERT_RECORD_SIZE];
    const struct alert alert = {.key = make_key(verdicts, finding->kind, name),
                                .start_s = finding->from_s,
                                .end_s = ALERT_ACTIVE,
                                .text = text};

    if (verdicts->alerts_left == NULL || *verdicts->alerts_left == 0) {
        return;
    }
    --*verdicts->alerts_left;
    describe(finding, details, text);
    (void)alert_format(&alert, line);
    (void)printf("alert %s", line);
    if (finding->is_worse) {
        (void)snprintf(text, sizeof text,
                       "%s; this is worse than reported before", details);
        (void)alert_format(&alert, line);
        (void)printf("worse %s", line);
    }
}

void verdicts_add(struct verdicts *verdicts, const struct finding *finding) {
    bool is_device = finding->scope != FINDING_SENSOR;
    const char *name = is_device ? finding->device_name : finding->name;
    const char *details = is_device ? "" : finding->details;
    enum watch_kind kind = finding->kind;
    enum verdict_age age;

    /* A known fault has become part of a larger one, and has not ended. */
    if (verdicts->next != NULL && is_device) {
        (void)mark_known(verdicts, kind, finding->name);
    }
    if (verdicts->next == NULL || finding->scope == FINDING_COVERED) {
        return;
    }
    /*
     * A value that has hardly changed is probably a setting. A known fault goes
     * on, though, when its start leaves the period of the check.
     */
    if (kind == WATCH_STILL && !finding->has_changed &&
        !finding->is_explained &&
        (finding->changing_count == 0 || !mark_known(verdicts, kind, name))) {
        return;
    }
    print_alert(verdicts, finding, name, details);
    age = mark_known(verdicts, kind, name) ? VERDICT_OLD : VERDICT_NEW;
    (void)fprintf(verdicts->next, "%s %s\n", kinds[kind], name);
    if (admit_line(verdicts, age, kind, name)) {
        (void)printf("%s %s %s: %s%s has been %s since %s%s%s\n", ages[age],
                     kinds[kind], verdicts->stream, noun_of(name), name,
                     labels[kind], UTC_TEXT(finding->from_s, MINUTE),
                     details[0] != '\0' ? "; " : "", details);
    }
}

void verdicts_add_unrelated(struct verdicts *verdicts,
                            struct qres_cell checks) {
    char names[256] = ""; /* of the first ones, each after ", " */
    size_t count = 0;
    size_t named_count = 0;
    enum watch_method method;
    const char *name;

    while ((name = sensor_checks_next(&checks, &method)) != NULL) {
        size_t size = strlen(names);

        count += method == WATCH_UNRELATED;
        if (method == WATCH_UNRELATED && size <= sizeof names / 2) {
            (void)snprintf(names + size, sizeof names - size, ", %s", name);
            named_count++;
        }
    }
    if (verdicts->next == NULL || count == 0) {
        return;
    }
    (void)fprintf(verdicts->next, UNCHECKED "%zu\n", count);
    if (count != verdicts->unrelated_count) {
        news("%s: %zu sensor%s not checked for offset or drift (%s): %s%s",
             verdicts->stream, count, count == 1 ? " is" : "s are",
             watch_unchecked_reason(WATCH_UNRELATED), names + strlen(", "),
             named_count < count ? ", ..." : "");
    }
}

static enum watch_kind kind_of(const char *line) {
    for (unsigned i = 0; i < VERDICT_KIND_COUNT; i++) {
        if (strncmp(line, kinds[i], strlen(kinds[i])) == 0) {
            return (enum watch_kind)i;
        }
    }
    return WATCH_SUSPECT;
}

static void print_ends(struct verdicts *verdicts) {
    for (uint32_t i = 0; i < verdicts->known.count; i++) {
        const char *line =
            (const char *)name_table_at(&verdicts->known, i).text;
        const char *space = strchr(line, ' ');

        if (verdicts->is_seen[i] == 0 && space != NULL &&
            admit_line(verdicts, VERDICT_END, kind_of(line), space + 1)) {
            (void)printf("end healthy %s: %s%s is no longer %s\n",
                         verdicts->stream, noun_of(space + 1), space + 1,
                         labels[kind_of(line)]);
        }
    }
}

bool verdicts_identify(const char *text, enum alert_kind *kind,
                       char series[ALERT_TEXT_SIZE]) {
    const char *name = text + strcspn(text, " ");

    for (unsigned i = 0; i < 2 * VERDICT_KIND_COUNT; i++) {
        char phrase[40];
        const char *end;

        (void)snprintf(phrase, sizeof phrase, " %s %s",
                       i % 2 == 0 ? "has been" : "is no longer", labels[i / 2]);
        end = strstr(name, phrase);
        if (end != NULL && end != name) {
            bool is_whole =
                strncmp(text, WHOLE_STREAM, strlen(WHOLE_STREAM)) == 0;

            *kind = (enum alert_kind)(i / 2);
            (void)snprintf(series, ALERT_TEXT_SIZE, "%.*s",
                           is_whole ? 0 : (int)(end - name - 1), name + 1);
            return true;
        }
    }
    return false;
}

static void print_omitted(const struct verdicts *verdicts) {
    for (unsigned age = 0; age < VERDICT_AGE_COUNT; age++) {
        for (unsigned kind = 0; kind < VERDICT_KIND_COUNT; kind++) {
            if (verdicts->omitted[age][kind] != 0) {
                (void)printf(
                    "%s %s %s: further sensors that are %s%s: %lu; the file "
                    "watched/%s in the state directory lists all faults\n",
                    ages[age], age == VERDICT_END ? "healthy" : kinds[kind],
                    verdicts->stream, age == VERDICT_END ? "no longer " : "",
                    labels[kind], verdicts->omitted[age][kind],
                    verdicts->stream);
            }
        }
    }
}

void verdicts_close(struct verdicts *verdicts) {
    bool is_saved = verdicts->next != NULL;

    if (is_saved) {
        print_ends(verdicts);
        print_omitted(verdicts);
        if (verdicts->alerts_left != NULL && *verdicts->alerts_left != 0) {
            (void)printf("checked %s\n", verdicts->stream);
        }
        is_saved = fflush(stdout) == 0; /* rather reported twice than never */
        is_saved = fclose(verdicts->next) == 0 && is_saved;
    }
    if (!is_saved ||
        rename(STATE_PATH("%s:next", verdicts->path), verdicts->path) != 0) {
        news("%s: cannot save the results of the sensor check; its events may "
             "be reported again; check the free space and permissions of the "
             "state directory",
             verdicts->stream);
    }
    name_table_free(&verdicts->known);
    free(verdicts->is_seen);
}
