/*
 * web_marks.c: acknowledges and silences alerts, and undoes both.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 8.
 */
#include <inttypes.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "setting_keys.h"
#include "wall_clock.h"

#define SILENCE_MAX_S (UINT64_C(365) * 86400)

struct alert_search {
    uint64_t id;
    const struct alert *found;
};

static void match_id(void *context, struct alert *alert) {
    struct alert_search *search = context;

    if (alert_id(alert) == search->id) {
        search->found = alert;
    }
}

/* The alert that the path names; NULL after a refusal. */
static const struct alert *find_alert(const struct web_call *call,
                                      bool may_be_silence) {
    struct alert_store *store = &call->web->config.hook->alerts;
    struct alert_search search = {strtoull(call->name, NULL, 16), NULL};
    const struct alert_mark *mark = alert_marks_find(&store->marks, search.id);

    if (strlen(call->name) == 16) {
        search.found = may_be_silence && mark != NULL ? mark->alert : NULL;
        alert_list_visit_past(&store->list, match_id, &search);
        alert_list_visit_active(&store->list, match_id, &search);
    }
    if (search.found == NULL || !web_covers_alert(call, search.found)) {
        http_refuse(call->exchange, 404, "alert",
                    "no such alert; use an id from GET /api/v1/alerts");
        return NULL;
    }
    return search.found;
}

static void on_saved(const struct mark_change *change) {
    const struct http_worker none = {0};

    if (change->fault.result == QRES_OK) {
        news("%s", change->line);
    }
    if (change->context == NULL) {
        return;
    }
    http_wait(change->context, &none);
    if (change->fault.result == QRES_OK) {
        http_answer(change->context, 204, NULL, NULL, 0);
    } else {
        http_refuse(change->context, 503, "unwritten", change->fault.reason);
    }
}

static void on_abandoned(void *context) {
    ((struct mark_change *)context)->context = NULL;
}

static void describe_change(const struct web_call *call, const char *action,
                            const struct alert *alert,
                            struct mark_change *change) {
    (void)snprintf(change->added.by, MARK_NAME_SIZE, "%s",
                   call->caller->token.name);
    (void)snprintf(change->line, sizeof change->line,
                   "%s at %.64s (HTTP) %s the alert on %.300s%s%.400s: %.400s",
                   call->caller->token.name, http_peer(call->exchange).host,
                   action, alert->key.stream,
                   alert->key.series[0] != '\0' ? " " : "", alert->key.series,
                   alert->text);
    for (char *at = change->line; (at = strpbrk(at, "\t\r\n")) != NULL;) {
        *at = ' ';
    }
    /* Other roles could use the asterisks to guess a token. */
    if (call->caller->token.role == ROLE_FULL) {
        web_hide_tokens(call->web, change->line);
    }
}

/* The list of alerts bounds the third kind, which users cannot undo. */
static bool has_room(const struct alert_marks *marks) {
    size_t count = 0;

    for (size_t i = 0; i < marks->count; i++) {
        count += marks->items[i].kind != MARK_WAS_SILENCED;
    }
    return count < ALERT_MARK_MAX;
}

/* Replies when it is durable. A negative time removes an acknowledgement. */
static void save_mark(const struct web_call *call, const char *action,
                      const struct alert *alert, enum mark_kind kind,
                      int64_t time_s) {
    struct hook *hook = call->web->config.hook;
    struct mark_change *change = calloc(1, sizeof *change);
    const struct http_worker worker = {.stop = on_abandoned, .context = change};

    if (change != NULL && time_s < 0) {
        (void)ARRAY_PUSH(&change->removed, alert_id(alert));
    } else if (change != NULL &&
               (time_s == 0 || has_room(&hook->alerts.marks))) {
        change->added = (struct alert_mark){
            .kind = kind, .time_s = time_s, .alert = alert_copy(alert)};
    }
    if (change == NULL ||
        (change->removed.count == 0 && change->added.alert == NULL)) {
        mark_change_free(change);
        http_refuse(
            call->exchange, 503, "memory",
            "no room for more acknowledgements and silences; undo some");
        return;
    }
    describe_change(call, action, alert, change);
    change->on_done = on_saved;
    change->context = call->exchange;
    http_wait(call->exchange, &worker);
    alert_store_change(&hook->alerts, change);
    alert_store_flush(&hook->alerts, hook->loop);
}

void web_acknowledge(const struct web_call *call) {
    const struct alert *alert = find_alert(call, false);

    if (alert != NULL) {
        save_mark(call, "acknowledged", alert, MARK_ACKNOWLEDGED,
                  wall_clock_s());
    }
}

void web_unacknowledge(const struct web_call *call) {
    const struct alert *alert = find_alert(call, false);

    if (alert != NULL) {
        save_mark(call, "unacknowledged", alert, MARK_ACKNOWLEDGED, -1);
    }
}

void web_silence(const struct web_call *call) {
    uint64_t length_s =
        setting_duration_ms(web_influx_parameter(call->request, "for")) / 1000;
    const struct alert *alert;
    char action[64];

    if (length_s == 0 || length_s > SILENCE_MAX_S) {
        http_refuse(call->exchange, 400, "query",
                    "expected a duration from 1s to 365d in the URL, as in "
                    "?for=2h");
        return;
    }
    alert = find_alert(call, true);
    if (alert != NULL) {
        (void)snprintf(
            action, sizeof action, "silenced for %s",
            alert_duration((int64_t)length_s, (char[ALERT_DURATION_SIZE]){0}));
        save_mark(call, action, alert, MARK_SILENCED,
                  wall_clock_s() + (int64_t)length_s);
    }
}

/* The silence expires, so that a crash cannot lose the events at its end. */
void web_unsilence(const struct web_call *call) {
    const struct alert_marks *marks = &call->web->config.hook->alerts.marks;
    const struct alert *alert = find_alert(call, true);
    const struct alert_mark *mark;

    if (alert == NULL) {
        return;
    }
    mark = alert_marks_find(marks, alert_key_id(&alert->key));
    mark = mark != NULL ? mark : alert_marks_cover(marks, alert);
    if (mark != NULL) {
        save_mark(call, "ended the silence of", mark->alert, MARK_SILENCED, 0);
    } else {
        http_answer(call->exchange, 204, NULL, NULL, 0);
    }
}
