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
#include "state_file.h"
#include "wall_clock.h"

#define MARKS_PATH "%s/alerts/marks"

static const char *const mark_names[] = {"acknowledged", "silenced",
                                         "was-silenced"};

struct alert_mark *alert_marks_find(const struct alert_marks *marks,
                                    uint64_t id) {
    return marks->count == 0 ? NULL
                             : bsearch(&id, marks->items, marks->count,
                                       sizeof *marks->items, compare_u64s);
}

/* ---- scope of a silence ------------------------------------------------- */

const struct alert_mark *alert_marks_cover_key(const struct alert_marks *marks,
                                               const struct alert_key *key) {
    const struct alert_mark *own;
    const struct alert_mark *wide = NULL;

    if (marks->count == 0) {
        return NULL;
    }
    own = alert_marks_find(marks, alert_key_id(key));
    if (key->kind != ALERT_RULE && !alert_is_failure(key->kind)) {
        const struct alert_key device = {ALERT_INCIDENT, key->stream,
                                         incident_find_device(key->series),
                                         key->node};

        wide = alert_marks_find(marks, alert_key_id(&device));
    }
    return own == NULL || (wide != NULL && wide->time_s > own->time_s) ? wide
                                                                       : own;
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
        const struct alert_mark *mark =
            (alert->incident.kinds >> kind & 1) != 0
                ? alert_marks_find(marks, alert_key_id(&key))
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

static void remove_mark(struct alert_marks *marks, uint64_t id) {
    struct alert_mark *mark = alert_marks_find(marks, id);

    if (mark != NULL) {
        size_t at = (size_t)(mark - marks->items);

        free(mark->alert);
        ARRAY_REMOVE(marks, at, 1);
    }
}

static int put_mark(struct alert_marks *marks, struct alert_mark mark) {
    size_t at;

    RETURN_IF_ERROR(ARRAY_RESERVE(marks, 1));
    mark.alert = alert_copy(mark.alert);
    if (mark.alert == NULL) {
        return QRES_E_MEMORY;
    }
    mark.id = mark.kind == MARK_SILENCED       ? alert_key_id(&mark.alert->key)
              : mark.kind == MARK_ACKNOWLEDGED ? alert_id(mark.alert)
                                               : ~alert_id(mark.alert);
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
    return added.alert != NULL ? put_mark(marks, change->added) : QRES_OK;
}

void alert_marks_free(struct alert_marks *marks) {
    for (size_t i = 0; i < marks->count; i++) {
        free(marks->items[i].alert);
    }
    ARRAY_FREE(marks);
}

void mark_change_free(struct mark_change *change) {
    if (change != NULL) {
        ARRAY_FREE(&change->removed);
        free(change->added.alert);
        free(change);
    }
}

/* ---- the file ----------------------------------------------------------- */

int alert_marks_parse(struct alert_marks *marks,
                      const struct qres_buffer *text) {
    char *line;

    for (size_t at = 0; (line = state_file_line(text, &at)) != NULL;) {
        struct alert alert;
        struct alert_mark mark = {.alert = &alert};
        char *fields[3];
        char *name;

        if (!alert_split(line, fields, 3) || !alert_parse(fields[2], &alert)) {
            continue;
        }
        if ((name = strchr(fields[1], ' ')) != NULL) {
            *name++ = '\0';
            (void)snprintf(mark.by, sizeof mark.by, "%s", name);
        }
        while (mark.kind < MARK_WAS_SILENCED &&
               strcmp(line, mark_names[mark.kind]) != 0) {
            mark.kind++;
        }
        if (strcmp(line, mark_names[mark.kind]) == 0 &&
            scalar_parse_integer(fields[1], 0, ALERT_TIME_MAX_S,
                                 &mark.time_s)) {
            RETURN_IF_ERROR(put_mark(marks, mark));
        }
    }
    return QRES_OK;
}

int alert_marks_read(struct alert_marks *marks, const char *state,
                     struct fault *fault) {
    struct qres_buffer text = {0};
    int result;

    RETURN_IF_ERROR(
        state_file_read(STATE_PATH(MARKS_PATH, state), &text, fault));
    result = fault_code(fault, alert_marks_parse(marks, &text));
    qres_buffer_free(&text);
    return result;
}

static int print_marks(const struct alert_marks *marks,
                       struct qres_buffer *text) {
    for (size_t i = 0; i < marks->count; i++) {
        const struct alert_mark *mark = &marks->items[i];
        char line[ALERT_RECORD_SIZE];

        (void)alert_format(mark->alert, line);
        RETURN_IF_ERROR(state_file_print(text, "%s\t%" PRId64 " %s\t%s",
                                         mark_names[mark->kind], mark->time_s,
                                         mark->by, line));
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
