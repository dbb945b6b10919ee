/*
 * alert_marks.c: acknowledgements and silences, and the file that keeps them.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 8.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base_collections.h"
#include "change_notes.h"
#include "silence_plan.h"
#include "state_file.h"
#include "wall_clock.h"

#define MARKS_PATH "%s/alerts/marks"
#define PLAN_NAME  "planned"
/* Planned silences have small identifiers, so they are at the array's start. */
#define PLAN_ID_MAX (UINT64_MAX >> 16)

static const char *const mark_names[] = {"acknowledged", "silenced",
                                         "was-silenced"};

struct alert_mark *alert_marks_find(const struct alert_marks *marks,
                                    uint64_t id) {
    return marks->count == 0 ? NULL
                             : bsearch(&id, marks->items, marks->count,
                                       sizeof *marks->items, compare_u64s);
}

/* ---- scope of a silence ------------------------------------------------- */

static const struct alert_mark *choose_longer(const struct alert_mark *a,
                                              const struct alert_mark *b) {
    return a == NULL || (b != NULL && b->time_s > a->time_s) ? b : a;
}

static const struct alert_mark *find_plan(const struct alert_marks *marks,
                                          const struct alert_key *key) {
    const struct alert_mark *found = NULL;

    for (size_t i = 0; i < marks->count && marks->items[i].id <= PLAN_ID_MAX;
         i++) {
        const struct alert_mark *mark = &marks->items[i];

        if (mark->plan != NULL && mark->plan->terms.start_s <= wall_clock_s() &&
            silence_plan_match(mark->plan, marks, key) == PLAN_SERIES) {
            found = choose_longer(found, mark);
        }
    }
    return found;
}

/* The longest among the silence of the key and the planned ones. */
static const struct alert_mark *find_silence(const struct alert_marks *marks,
                                             const struct alert_key *key) {
    return choose_longer(alert_marks_find(marks, alert_key_id(key)),
                         find_plan(marks, key));
}

const struct alert_mark *alert_marks_cover_key(const struct alert_marks *marks,
                                               const struct alert_key *key) {
    const struct alert_mark *wide = NULL;

    if (marks->count == 0) {
        return NULL;
    }
    if (key->kind != ALERT_RULE && !alert_is_failure(key->kind)) {
        const struct alert_key device = {ALERT_INCIDENT, key->stream,
                                         incident_find_device(key->series),
                                         key->node};

        wide = alert_marks_find(marks, alert_key_id(&device));
    }
    return choose_longer(find_silence(marks, key), wide);
}

/* Returns a bit for each kind of the incident that is silenced in a column. */
static unsigned cover_column(const struct alert_marks *marks,
                             const struct alert *alert, struct qres_cell column,
                             const struct alert_mark **first) {
    char series[2 * ALERT_TEXT_SIZE];
    unsigned kinds = 0;

    (void)snprintf(series, sizeof series, "%.*s%s", (int)column.size,
                   (const char *)column.text, alert->key.series);
    for (unsigned kind = 0; kind < ALERT_INCIDENT; kind++) {
        const struct alert_key key = {(enum alert_kind)kind, alert->key.stream,
                                      series, alert->key.node};
        const struct alert_mark *mark = (alert->incident.kinds >> kind & 1) != 0
                                            ? find_silence(marks, &key)
                                            : NULL;

        if (mark != NULL) {
            kinds |= 1u << kind;
            if (*first == NULL || mark->time_s < (*first)->time_s) {
                *first = mark;
            }
        }
    }
    return kinds;
}

const struct alert_mark *alert_marks_cover(const struct alert_marks *marks,
                                           const struct alert *alert) {
    const struct alert_mark *mark = alert_marks_cover_key(marks, &alert->key);
    const char *list = alert->incident.columns;
    unsigned faults = alert->incident.kinds & ((1u << ALERT_STORM) - 1);

    /* The silence of a flat battery must not hide the leak that follows. */
    if (mark != NULL && mark->plan == NULL && incident_is_alarm(alert) &&
        !incident_is_alarm(mark->alert)) {
        mark = find_plan(marks, &alert->key);
    }
    if (mark != NULL || marks->count == 0 ||
        alert->key.kind != ALERT_INCIDENT) {
        return mark;
    }
    faults &= ~cover_column(marks, alert, qres_cell_of(""), &mark);
    for (struct qres_cell column; incident_next_entry(&list, &column);) {
        unsigned kinds = cover_column(marks, alert, column, &mark);

        if (kinds == 0) {
            return NULL;
        }
        faults &= ~kinds;
    }
    return faults == 0 ? mark : NULL;
}

/* ---- changes ------------------------------------------------------------ */

uint64_t alert_mark_plan_id(const struct silence_plan *plan, int64_t end_s) {
    uint64_t hash =
        alert_hash((uint64_t)plan->terms.start_s, plan->terms.scope);

    return alert_hash(hash + (uint64_t)end_s, plan->terms.selector) &
           PLAN_ID_MAX;
}

static void free_mark(struct alert_mark *mark) {
    free(mark->alert);
    silence_plan_free(mark->plan);
}

static void remove_mark(struct alert_marks *marks, uint64_t id) {
    struct alert_mark *mark = alert_marks_find(marks, id);

    if (mark != NULL) {
        size_t at = (size_t)(mark - marks->items);

        free_mark(mark);
        ARRAY_REMOVE(marks, at, 1);
    }
}

static int put_mark(struct alert_marks *marks, struct alert_mark mark) {
    size_t at;

    RETURN_IF_ERROR(ARRAY_RESERVE(marks, 1));
    if (mark.plan != NULL) {
        const char *remedy;

        mark.plan = silence_plan_create(&mark.plan->terms, &remedy);
    } else {
        mark.id = mark.kind == MARK_SILENCED ? alert_key_id(&mark.alert->key)
                  : mark.kind == MARK_ACKNOWLEDGED ? alert_id(mark.alert)
                                                   : ~alert_id(mark.alert);
        mark.alert = alert_copy(mark.alert);
    }
    if (mark.alert == NULL && mark.plan == NULL) {
        return QRES_E_MEMORY;
    }
    remove_mark(marks, mark.id);
    for (at = marks->count; at != 0 && marks->items[at - 1].id > mark.id;) {
        at--;
    }
    return ARRAY_INSERT(marks, at, mark);
}

int alert_marks_apply(struct alert_marks *marks,
                      const struct mark_change *change) {
    struct alert_mark added = change->added;

    for (size_t i = 0; i < change->removed.count; i++) {
        remove_mark(marks, change->removed.items[i]);
    }
    if (added.alert != NULL && added.kind == MARK_SILENCED &&
        added.time_s != 0) {
        added.kind = MARK_WAS_SILENCED;
        RETURN_IF_ERROR(put_mark(marks, added));
    }
    return added.alert != NULL || added.plan != NULL
               ? put_mark(marks, change->added)
               : QRES_OK;
}

void alert_marks_free(struct alert_marks *marks) {
    for (size_t i = 0; i < marks->count; i++) {
        free_mark(&marks->items[i]);
    }
    ARRAY_FREE(marks);
}

void mark_change_free(struct mark_change *change) {
    if (change != NULL) {
        ARRAY_FREE(&change->removed);
        free_mark(&change->added);
        free(change);
    }
}

/* ---- the file ----------------------------------------------------------- */

static int parse_plan(struct alert_marks *marks, struct alert_mark mark,
                      char *record) {
    struct silence_terms terms;
    char *fields[5];
    const char *remedy;
    int64_t id;
    int result = QRES_OK;

    if (!alert_split(record, fields, 5)) {
        return QRES_OK;
    }
    terms = (struct silence_terms){0, fields[2], fields[3], fields[4]};
    if (scalar_parse_integer(fields[0], 0, PLAN_ID_MAX, &id) &&
        scalar_parse_integer(fields[1], 0, ALERT_TIME_MAX_S, &terms.start_s) &&
        (mark.plan = silence_plan_create(&terms, &remedy)) != NULL) {
        mark.id = (uint64_t)id;
        mark.kind = MARK_SILENCED;
        result = put_mark(marks, mark);
        silence_plan_free(mark.plan);
    }
    return result;
}

int alert_marks_parse(struct alert_marks *marks,
                      const struct qres_buffer *text) {
    char *line;

    for (size_t at = 0; (line = state_file_line(text, &at)) != NULL;) {
        struct alert alert;
        struct alert_mark mark = {0};
        char *fields[3];
        char *name;

        if (!alert_split(line, fields, 3)) {
            continue;
        }
        if ((name = strchr(fields[1], ' ')) != NULL) {
            *name++ = '\0';
            (void)snprintf(mark.by, sizeof mark.by, "%s", name);
        }
        if (!scalar_parse_integer(fields[1], 0, ALERT_TIME_MAX_S,
                                  &mark.time_s)) {
            continue;
        }
        while (mark.kind < MARK_WAS_SILENCED &&
               strcmp(line, mark_names[mark.kind]) != 0) {
            mark.kind++;
        }
        if (strcmp(line, PLAN_NAME) == 0) {
            RETURN_IF_ERROR(parse_plan(marks, mark, fields[2]));
        } else if (strcmp(line, mark_names[mark.kind]) == 0 &&
                   alert_parse(fields[2], &alert)) {
            mark.alert = &alert;
            RETURN_IF_ERROR(put_mark(marks, mark));
        }
    }
    return QRES_OK;
}

int alert_marks_read(struct alert_marks *marks, const char *state,
                     struct fault *fault) {
    struct qres_buffer text = {0};
    int result;

    marks->state = state;
    RETURN_IF_ERROR(
        state_file_read(STATE_PATH(MARKS_PATH, state), &text, fault));
    result = fault_code(fault, alert_marks_parse(marks, &text));
    qres_buffer_free(&text);
    return result;
}

static int print_mark(const struct alert_mark *mark, struct qres_buffer *text) {
    char line[ALERT_RECORD_SIZE];

    if (mark->plan != NULL) {
        const struct silence_terms *terms = &mark->plan->terms;

        return state_file_print(text,
                                PLAN_NAME "\t%" PRId64 " %s\t%" PRIu64
                                          "\t%" PRId64 "\t%s\t%s\t%s\n",
                                mark->time_s, mark->by, mark->id,
                                terms->start_s, terms->scope, terms->selector,
                                terms->comment);
    }
    (void)alert_format(mark->alert, line);
    return state_file_print(text, "%s\t%" PRId64 " %s\t%s",
                            mark_names[mark->kind], mark->time_s, mark->by,
                            line);
}

static int print_marks(const struct alert_marks *marks,
                       struct qres_buffer *text) {
    for (size_t i = 0; i < marks->count; i++) {
        RETURN_IF_ERROR(print_mark(&marks->items[i], text));
    }
    return qres_buffer_put(text, "\n", 1);
}

/* Starts from the file, which may also have the marks of other recorders. */
void alert_marks_save(const char *state, struct mark_change *change) {
    struct fault *fault = &change->fault;
    int lock = state_file_lock(STATE_PATH("%s/alerts/.lock-marks", state), NULL,
                               fault);
    struct alert_marks marks = {0};
    struct qres_buffer text = {0};

    if (lock < 0) {
        return;
    }
    if (alert_marks_read(&marks, state, fault) == QRES_OK &&
        fault_code(fault, alert_marks_apply(&marks, change)) == QRES_OK &&
        fault_code(fault, print_marks(&marks, &text)) == QRES_OK) {
        (void)state_file_write(STATE_PATH(MARKS_PATH, state), 0,
                               qres_buffer_view(&text), fault);
    }
    if (fault->result == QRES_OK && change->line[0] != '\0') {
        (void)change_record_add(state, &(struct change_note){wall_clock_s(),
                                                             change->added.by,
                                                             change->line});
    }
    (void)close(lock);
    qres_buffer_free(&text);
    alert_marks_free(&marks);
}
