/*
 * alert_store.c: the alerts of a recorder, which survive restarts.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "series_store.h"
#include "state_file.h"
#include "state_paths.h"
#include "wall_clock.h"

#define DAY_S        INT64_C(86400)
#define EXPIRY_TICKS 600
#define ENDINGS_MAX  4 /* silences at once; each may run the `exec` program */
#define PENDING_MAX  ((size_t)32 << 20) /* bytes, while the disk fails */

/* Each write of the history adds a file, so only a burst of them is prompt. */
#define HISTORY_COST_TICKS  60
#define HISTORY_DEBT_MAX    (30 * HISTORY_COST_TICKS)
#define HISTORY_RETRY_TICKS 5
#define HISTORY_WEAK_TICKS  600  /* for anomalies and storms */
#define HISTORY_STORM_SIZE  8192 /* bytes of records at once */
#define HISTORY_NOT_DUE     UINT_MAX

static void plan_history(struct alert_store *store, unsigned delay_ticks) {
    if (store->ticks + delay_ticks < store->history_due) {
        store->history_due = store->ticks + delay_ticks;
    }
}

static void queue_drop(struct alert_store *store, struct name_table *names,
                       const char *stream, const char *device) {
    char name[2 * ALERT_TEXT_SIZE];

    (void)alert_drop_name(stream, device, name);
    if (name_table_add(names, qres_cell_of(name)) == NAME_NONE ||
        state_file_print(&store->pending, JOURNAL_DROPPED "%s\n", name) !=
            QRES_OK) {
        store->dropped_count++;
    }
    store->pending_needs_sync = true;
    plan_history(store, 0);
}

void alert_store_drop(struct alert_store *store, const char *stream,
                      const struct name_table *devices) {
    struct name_table names = {0};

    if (store->list.active == NULL &&
        !series_store_exists(store->state, ALERT_STREAM)) {
        return; /* there has never been an alert */
    }
    if (devices->count == 0) {
        queue_drop(store, &names, stream, NULL);
    }
    for (uint32_t i = 0; i < devices->count; i++) {
        queue_drop(store, &names, stream,
                   (const char *)name_table_at(devices, i).text);
    }
    alert_list_drop(&store->list, &names, true);
    name_table_free(&names);
}

void alert_store_put(struct alert_store *store, const struct alert *alert) {
    char line[2 * ALERT_RECORD_SIZE];
    size_t size = excursions_format(alert, line);
    struct alert saved = *alert;
    enum alert_kind kind = alert->key.kind; /* the list may free `alert` */
    char dropped[2 * ALERT_TEXT_SIZE] = "";

    size += alert_format(alert, line + size);
    if (alert->is_dropped && alert->end_s != ALERT_ACTIVE) {
        /* An incident ends a moment after the drop of its device. */
        (void)alert_drop_name(alert->key.stream,
                              incident_find_device(alert->key.series), dropped);
    }
    if (kind == ALERT_INCIDENT) {
        saved.incident.saved_s = wall_clock_s();
        saved.incident.is_unsaved = false;
    }
    if (!alert_list_put(&store->list, &saved) ||
        (store->is_failing && store->pending.size >= PENDING_MAX) ||
        qres_buffer_put(&store->pending, line, size) != QRES_OK) {
        store->dropped_count++;
    }
    store->change_count++;
    store->pending_needs_sync |= alert_is_fault(kind);
    if (saved.end_s != ALERT_ACTIVE) {
        plan_history(store, kind == ALERT_ANOMALY || kind == ALERT_STORM
                                ? HISTORY_WEAK_TICKS
                                : 0);
    }
    if (dropped[0] != '\0') {
        (void)state_file_print(&store->pending, JOURNAL_DROPPED "%s\n",
                               dropped);
    }
}

/* The monitor weighs the findings of single rows itself. */
static bool is_always_incident(enum alert_kind kind) {
    return kind <= ALERT_SUSPECT || kind == ALERT_SILENT;
}

void alert_store_raise(struct alert_store *store, struct alert_key key,
                       int64_t start_s, const char *text) {
    struct alert *known = alert_list_find(&store->list, &key);
    const struct alert alert = {
        .key = key,
        .start_s = known != NULL ? known->start_s : start_s,
        .end_s = key.kind == ALERT_ANOMALY ? start_s : ALERT_ACTIVE,
        .raised_s = wall_clock_s(),
        .text = text,
        .is_confirmed = true};

    if (known != NULL && strcmp(known->text, text) == 0 &&
        alert.raised_s - known->raised_s < DAY_S) {
        known->is_confirmed = true;
    } else if (store->state != NULL) {
        const struct incident_finding finding = {
            .key = key, .onset_s = start_s, .until_s = start_s, .text = text};
        bool is_finding = known == NULL && is_always_incident(key.kind);

        if (known == NULL && alert.end_s == ALERT_ACTIVE &&
            store->marks.count != 0) {
            /* It may recur within the second in which it last began. */
            alert_store_unmark(store, alert_id(&alert));
        }
        alert_store_put(store, &alert);
        if (is_finding) {
            incident_add(store, &finding);
        }
    }
}

void alert_store_end(struct alert_store *store, struct alert_key key,
                     int64_t end_s) {
    const struct alert *known = alert_list_find(&store->list, &key);

    if (known != NULL) {
        struct alert ended = *known;

        ended.end_s = end_s > ended.start_s ? end_s : ended.start_s;
        if (alert_is_fault(key.kind)) {
            incident_release(store, &ended);
        }
        alert_store_put(store, &ended);
    }
}

struct checked_stream {
    struct alert_store *store;
    const char *name;
};

static void end_unconfirmed(void *context, struct alert *alert) {
    const struct checked_stream *stream = context;

    if (alert->key.kind > ALERT_SUSPECT || alert->key.node != 0 ||
        strcmp(alert->key.stream, stream->name) != 0) {
        return;
    }
    if (alert->is_confirmed) {
        alert->is_confirmed = false;
    } else {
        alert_store_end(stream->store, alert->key, wall_clock_s());
    }
}

void alert_store_end_check(struct alert_store *store, const char *stream) {
    struct checked_stream checked = {store, stream};

    alert_list_visit_active(&store->list, end_unconfirmed, &checked);
}

/* ---- marks -------------------------------------------------------------- */

void alert_store_change(struct alert_store *store, struct mark_change *change) {
    struct mark_change **link = &store->changes;

    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = change;
}

void alert_store_unmark(struct alert_store *store, uint64_t id) {
    const struct mark_change removal = {.removed = {&id, 1, 1}};
    struct mark_change *change = store->changes;

    if (alert_marks_find(&store->marks, id) == NULL) {
        return;
    }
    /* Removals share the next write. */
    if (change == NULL) {
        change = store->changes = calloc(1, sizeof *change);
    }
    if (change != NULL) {
        (void)ARRAY_PUSH(&change->removed, id);
    }
    (void)alert_marks_apply(&store->marks, &removal);
}

struct silenced_alerts {
    const struct alert_marks *marks;
    ARRAY(struct alert *) found;
};

static void collect_silenced(void *context, struct alert *alert) {
    struct silenced_alerts *silenced = context;

    if (alert_marks_cover(silenced->marks, alert) != NULL) {
        (void)ARRAY_PUSH(&silenced->found, alert);
    }
}

/* The recorder that has the rule must see its silence end. */
static bool is_foreign_rule(struct alert_store *store,
                            const struct alert_key *key) {
    const struct alert *alert = alert_list_find(&store->list, key);

    return key->kind == ALERT_RULE && alert != NULL && !alert->is_confirmed;
}

/* The events precede the save, so a crash in between repeats them. */
static void end_silences(struct alert_store *store) {
    struct silenced_alerts silenced = {.marks = &store->marks};
    int64_t now_s = wall_clock_s();
    unsigned count = 0;
    size_t freed_count = 0;

    if (store->on_unsilenced == NULL || store->saving != NULL) {
        return;
    }
    for (size_t i = store->marks.count; i-- > 0;) {
        const struct alert_mark *mark = &store->marks.items[i];

        if (mark->kind == MARK_SILENCED && mark->time_s <= now_s &&
            (mark->plan != NULL ||
             !is_foreign_rule(store, &mark->alert->key)) &&
            (count < ENDINGS_MAX || mark->time_s == 0)) {
            if (count++ == 0) {
                alert_list_visit_active(&store->list, collect_silenced,
                                        &silenced);
            }
            alert_store_unmark(store, mark->id);
        }
    }
    for (size_t i = 0; i < silenced.found.count; i++) {
        if (alert_marks_cover(&store->marks, silenced.found.items[i]) == NULL) {
            silenced.found.items[freed_count++] = silenced.found.items[i];
        }
    }
    if (freed_count != 0) {
        store->on_unsilenced(store->context, silenced.found.items, freed_count);
    }
    ARRAY_FREE(&silenced.found);
}

static void keep_marks(void *context, struct alert *alert) {
    const uint64_t ids[] = {alert_id(alert), ~alert_id(alert)};

    for (size_t i = 0; i < 2; i++) {
        struct alert_mark *mark = alert_marks_find(context, ids[i]);

        if (mark != NULL) {
            mark->is_used = true;
        }
    }
}

static void sweep_marks(struct alert_store *store) {
    alert_list_visit_active(&store->list, keep_marks, &store->marks);
    alert_list_visit_past(&store->list, keep_marks, &store->marks);
    for (size_t i = store->marks.count; i-- > 0;) {
        struct alert_mark *mark = &store->marks.items[i];

        if (mark->kind == MARK_SILENCED || mark->is_used) {
            mark->is_used = false;
        } else {
            alert_store_unmark(store, mark->id);
        }
    }
}

static void finish_change(struct alert_store *store) {
    struct mark_change *change = store->saving;

    store->saving = NULL;
    if (change->fault.result == QRES_OK) {
        (void)fault_code(&change->fault,
                         alert_marks_apply(&store->marks, change));
    }
    end_silences(store);
    if (change->on_done != NULL) {
        change->on_done(change);
    }
    mark_change_free(change);
}

/* ---- life cycle --------------------------------------------------------- */

/* A journal of version 1.2 has faults without incidents. */
static void adopt_fault(void *context, struct alert *alert) {
    const struct incident_finding finding = {alert->key, alert->start_s,
                                             alert->start_s, alert->text,
                                             .is_restored = true};

    if (is_always_incident(alert->key.kind)) {
        incident_add(context, &finding);
    } else if (alert->key.kind == ALERT_INCIDENT) {
        incident_restore(alert);
    }
}

/* Only a recorder creates this directory, and a backup does not copy it. */
static int64_t find_first_run_s(const char *state) {
    int64_t now_s = wall_clock_s();
    int64_t created_s = 0;
    uv_fs_t request;

    if (uv_fs_stat(NULL, &request, STATE_PATH("%s/run", state), NULL) == 0) {
        created_s = request.statbuf.st_birthtim.tv_sec;
    }
    uv_fs_req_cleanup(&request);
    return created_s >= CLOCK_SET_S && created_s < now_s ? created_s : now_s;
}

static void find_first_raised(void *context, struct alert *alert) {
    int64_t *first_s = context;

    if (alert->raised_s >= CLOCK_SET_S && alert->raised_s < *first_s) {
        *first_s = alert->raised_s;
    }
}

int64_t alert_store_complete_from_s(struct alert_store *store) {
    int64_t discarded_s = alert_list_discarded_s(&store->list);
    int64_t first_s =
        store->began_s >= CLOCK_SET_S ? store->began_s : wall_clock_s();

    alert_list_visit_active(&store->list, find_first_raised, &first_s);
    alert_list_visit_past(&store->list, find_first_raised, &first_s);
    return discarded_s >= first_s ? discarded_s + 1 : first_s;
}

void alert_store_open(struct alert_store *store, const char *state) {
    struct fault ignored = {0}; /* without its silence, an alert is sent */

    store->state = state;
    store->began_s = find_first_run_s(state);
    store->incident_version = 1;
    (void)alert_marks_read(&store->marks, state, &ignored);
    alert_journal_read(state, &store->list);
    alert_list_visit_active(&store->list, adopt_fault, store);
}

static void end_expired(void *context, struct alert *alert) {
    const struct alert_store *store = context;

    if (alert->key.kind != ALERT_RULE &&
        wall_clock_s() - alert->raised_s > ALERT_EXPIRY_S + store->skipped_s) {
        alert_store_end(context, alert->key, wall_clock_s());
    }
}

static void on_work(uv_work_t *work) {
    struct alert_store *store = work->data;

    store->is_written = alert_journal_append(
        &store->journal, store->state, &store->writing,
        store->writing_needs_sync || store->saving != NULL);
    if (store->saving != NULL) {
        alert_marks_save(store->state, store->saving);
    }
    store->is_storing |= alert_journal_is_large(&store->journal);
    if (store->is_storing && store->is_written) {
        store->stored =
            alert_journal_store(&store->journal, store->state).fault;
    }
}

static void on_done(uv_work_t *work, int status) {
    struct alert_store *store = work->data;

    store->is_busy = false;
    store->is_failing = status != 0 || !store->is_written;
    if (!store->is_failing) {
        qres_buffer_free(&store->writing);
    }
    if (store->is_storing) {
        store->history_fault = store->stored;
        if (store->is_failing || store->stored.result != QRES_OK) {
            plan_history(store, HISTORY_RETRY_TICKS);
        } else {
            store->history_debt += HISTORY_COST_TICKS;
        }
    }
    if (store->saving != NULL) {
        finish_change(store);
    }
    if (store->changes != NULL) {
        alert_store_flush(store, work->loop);
    }
}

void alert_store_tick(struct alert_store *store, uv_loop_t *loop) {
    if (++store->ticks % EXPIRY_TICKS == 0) {
        alert_list_visit_active(&store->list, end_expired, store);
    }
    /* The history still needs the marks of alerts that have left the list. */
    if (store->ticks % EXPIRY_TICKS == 0 && store->history_due > store->ticks &&
        store->history_fault.result == QRES_OK && !store->is_failing) {
        sweep_marks(store);
    }
    store->history_debt -= store->history_debt != 0;
    end_silences(store);
    alert_store_flush(store, loop);
}

/* Makes the history store the alert of a changed mark again. */
static void note_marked(struct alert_store *store,
                        const struct mark_change *change) {
    if (change->line[0] != '\0' &&
        (change->added.alert != NULL || change->removed.count != 0)) {
        (void)state_file_print(
            &store->writing, JOURNAL_MARKED "%016" PRIx64 "\n",
            change->added.alert != NULL ? alert_id(change->added.alert)
                                        : change->removed.items[0]);
        plan_history(store, 0);
    }
}

void alert_store_flush(struct alert_store *store, uv_loop_t *loop) {
    if (store->is_busy || store->state == NULL) {
        return;
    }
    if (store->writing.size == 0) {
        store->writing = store->pending;
        store->writing_needs_sync = store->pending_needs_sync;
        store->pending = (struct qres_buffer){0};
        store->pending_needs_sync = false;
    }
    store->saving = store->changes;
    if (store->saving != NULL) {
        store->changes = store->saving->next;
        note_marked(store, store->saving);
    }
    /* Each update reads the whole journal, so it awaits the end of a storm. */
    if (store->writing.size >= HISTORY_STORM_SIZE &&
        store->history_due <= store->ticks + 1) {
        store->history_due = store->ticks + 2;
    }
    store->is_storing = store->history_due <= store->ticks &&
                        store->history_debt < HISTORY_DEBT_MAX &&
                        store->pending.size == 0;
    if (store->is_storing) {
        store->history_due = HISTORY_NOT_DUE;
    }
    store->work.data = store;
    store->is_busy = (store->writing.size != 0 || store->saving != NULL ||
                      store->is_storing) &&
                     uv_queue_work(loop, &store->work, on_work, on_done) == 0;
}

static void save_readings(void *context, struct alert *alert) {
    if (alert->incident.excursion_count != 0 && alert->incident.is_observed) {
        alert_store_put(context, alert);
    }
}

void alert_store_close(struct alert_store *store) {
    alert_list_visit_active(&store->list, save_readings, store);
    (void)alert_journal_append(&store->journal, store->state, &store->writing,
                               store->writing_needs_sync);
    (void)alert_journal_append(&store->journal, store->state, &store->pending,
                               store->pending_needs_sync);
    qres_buffer_free(&store->writing);
    qres_buffer_free(&store->pending);
    while (store->changes != NULL) {
        struct mark_change *change = store->changes;

        store->changes = change->next;
        alert_marks_save(store->state, change);
        mark_change_free(change);
    }
    if (store->state != NULL && store->history_due != HISTORY_NOT_DUE) {
        (void)alert_journal_store(&store->journal, store->state);
    }
    alert_marks_free(&store->marks);
    alert_journal_free(&store->journal);
    alert_list_free(&store->list);
    store->state = NULL;
}
