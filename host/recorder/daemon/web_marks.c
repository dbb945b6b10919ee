/*
 * web_marks.c: makes and undoes acknowledgements and silences.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 8.
 */
#include <inttypes.h>

#include "behaviour_table.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "setting_keys.h"
#include "silence_plan.h"
#include "text_time.h"
#include "utf8.h"
#include "wall_clock.h"

#define SILENCE_MAX_S (INT64_C(365) * 86400)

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
    if (change->fault.result != QRES_OK) {
        http_refuse(change->context, 503, "unwritten", change->fault.reason);
    } else if (change->added.plan != NULL && change->added.time_s != 0) {
        char body[40];
        int size = snprintf(body, sizeof body, "{\"id\": \"%016" PRIx64 "\"}\n",
                            change->added.id);

        http_answer(change->context, 200, HTTP_JSON, body, (size_t)size);
    } else {
        http_answer(change->context, 204, NULL, NULL, 0);
    }
}

static void on_abandoned(void *context) {
    ((struct mark_change *)context)->context = NULL;
}

/* Takes over the change, and replies when it is durable. */
static void submit_change(const struct web_call *call, const char *action,
                          const char *subject, struct mark_change *change) {
    struct hook *hook = call->web->config.hook;
    const struct http_worker worker = {.stop = on_abandoned, .context = change};

    (void)snprintf(change->added.by, MARK_NAME_SIZE, "%s",
                   call->caller->token.name);
    (void)snprintf(change->line, sizeof change->line,
                   "%s at %.64s (HTTP) %s %.1200s", call->caller->token.name,
                   http_peer(call->exchange).host, action, subject);
    for (char *at = change->line; (at = strpbrk(at, "\t\r\n")) != NULL;) {
        *at = ' ';
    }
    /* Other roles could use the asterisks to guess a token. */
    if (call->caller->token.role == ROLE_FULL) {
        web_hide_tokens(call->web, change->line);
    }
    change->on_done = on_saved;
    change->context = call->exchange;
    http_wait(call->exchange, &worker);
    alert_store_change(&hook->alerts, change);
    alert_store_flush(&hook->alerts, hook->loop);
}

/* The list of alerts bounds the third kind, which users cannot undo. */
static bool has_room(const struct alert_marks *marks) {
    size_t count = 0;

    for (size_t i = 0; i < marks->count; i++) {
        count += marks->items[i].kind != MARK_WAS_SILENCED;
    }
    return count < ALERT_MARK_MAX;
}

/* A negative time removes an acknowledgement. */
static void save_mark(const struct web_call *call, const char *action,
                      const struct alert *alert, enum mark_kind kind,
                      int64_t time_s) {
    struct hook *hook = call->web->config.hook;
    struct mark_change *change = calloc(1, sizeof *change);
    char subject[4 * ALERT_TEXT_SIZE];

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
    (void)snprintf(subject, sizeof subject,
                   "the alert on %.300s%s%.400s: %.400s", alert->key.stream,
                   alert->key.series[0] != '\0' ? " " : "", alert->key.series,
                   alert->text);
    submit_change(call, action, subject, change);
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

    if (length_s == 0 || length_s > (uint64_t)SILENCE_MAX_S) {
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

/* ---- planned silences --------------------------------------------------- */

/* A token with a limit has those that were planned under the same limit. */
bool web_covers_silence(const struct web_call *call,
                        const struct alert_mark *mark) {
    const char *scope = call->caller->token.scope;

    if (mark->plan == NULL) {
        return web_covers_alert(call, mark->alert);
    }
    return !scope_is_limited(scope) ||
           strcmp(scope, mark->plan->terms.scope) == 0;
}

struct plan_search {
    struct silence_plan *plan;
    const struct alert_marks *marks;
    enum plan_match best;
};

static void match_plan(void *context, struct alert *alert) {
    struct plan_search *search = context;
    enum plan_match match =
        silence_plan_match(search->plan, search->marks, &alert->key);

    search->best = match > search->best ? match : search->best;
}

/* What the selector names that the recorder does not know; or NULL. */
static const char *find_unknown_part(struct hook *hook,
                                     struct silence_plan *plan) {
    static const char *const parts[] = {
        [PLAN_NOTHING] = "no known stream has that name",
        [PLAN_STREAM] = "the stream has no such field",
        [PLAN_FIELD] = "no known series has those tags",
        [PLAN_SERIES] = NULL};
    const struct behaviour_set *known = hook->behaviours;
    struct plan_search search = {plan, &hook->alerts.marks, PLAN_NOTHING};
    const size_t size = strlen(plan->terms.selector);
    char label[SERIES_LABEL_SIZE] = "";

    /* A new recorder has only future series, and a full one forgets some. */
    if (size == 0 || memchr(plan->words, PATTERN_ANY, size + 8) != NULL ||
        known->budget.count == 0 || known->budget.count >= known->budget.max) {
        return NULL;
    }
    for (size_t i = 0; i < known->tables.count; i++) {
        const struct behaviour_table *table = known->tables.items[i];
        struct alert model = {.key = {ALERT_RULE, table->stream, "", 0}};

        match_plan(&search, &model);
        model.key.series = label;
        for (size_t k = 0;
             k < table->entries.count && search.best != PLAN_SERIES; k++) {
            const struct behaviour_entry *entry = &table->entries.items[k];

            (void)series_name_label(name_table_at(&table->fields, entry->field),
                                    name_table_at(&table->keys, entry->device),
                                    label);
            match_plan(&search, &model);
        }
    }
    alert_list_visit_active(&hook->alerts.list, match_plan, &search);
    return parts[search.best];
}

/* An `end_s` of 0 ends the silence `id`, and any other plans a new one. */
static void save_plan(const struct web_call *call,
                      const struct silence_terms *terms, int64_t end_s,
                      uint64_t id) {
    struct mark_change *change = calloc(1, sizeof *change);
    const char *remedy = "out of memory";
    char text[4 * ALERT_TEXT_SIZE];

    if (change == NULL ||
        (change->added.plan = silence_plan_create(terms, &remedy)) == NULL ||
        (end_s != 0 &&
         (remedy = find_unknown_part(call->web->config.hook,
                                     change->added.plan)) != NULL)) {
        (void)snprintf(text, sizeof text, "invalid selector: %s%s", remedy,
                       change != NULL && change->added.plan != NULL
                           ? "; check the spelling, or add a * to a name to "
                             "cover series that have not reported yet"
                           : "");
        http_refuse(call->exchange, 400, "invalid", text);
        mark_change_free(change);
        return;
    }
    change->added.kind = MARK_SILENCED;
    change->added.time_s = end_s;
    change->added.id =
        end_s != 0 ? alert_mark_plan_id(change->added.plan, end_s) : id;
    (void)snprintf(text, sizeof text, "%.1000s from %s until %s",
                   terms->selector[0] != '\0' ? terms->selector
                                              : "the whole site",
                   UTC_TEXT(terms->start_s, SECOND),
                   end_s != 0 ? UTC_TEXT(end_s, SECOND) : "now");
    submit_change(call,
                  end_s != 0 ? "planned a silence of"
                             : "ended the planned silence of",
                  text, change);
}

/* Keeps `time_s` if the parameter is absent. A local time is ambiguous. */
static bool read_time(const struct web_call *call, const char *name,
                      int64_t *time_s) {
    const char *text = web_influx_parameter(call->request, name);
    struct qres_moment moment;
    int64_t time_ms;

    if (scalar_parse_integer(text, 0, ALERT_TIME_MAX_S * 1000, &time_ms)) {
        *time_s = time_ms / 1000;
        return true;
    }
    if (qres_moment_read_iso(qres_cell_of(text), &moment) && moment.has_zone &&
        !qres_moment_is_far(&moment)) {
        *time_s = qres_moment_utc(&moment) / 1000000000;
        return true;
    }
    return text[0] == '\0';
}

/* Returns NULL or the problem. */
static const char *read_period(const struct web_call *call, int64_t *start_s,
                               int64_t *end_s) {
    const char *length = web_influx_parameter(call->request, "for");
    int64_t now_s = wall_clock_s();

    *start_s = now_s;
    *end_s = -1;
    if (!read_time(call, "from", start_s) || !read_time(call, "to", end_s)) {
        return "invalid `from` or `to`: expected Unix milliseconds, or a time "
               "with a zone, as in 2026-06-01T08:00:00Z; in a URL, write + as "
               "%2B";
    }
    if ((*end_s >= 0) == (length[0] != '\0')) {
        return "give the end either as to=TIME or as for=DURATION";
    }
    if (*end_s < 0) {
        *end_s = *start_s + (int64_t)(setting_duration_ms(length) / 1000);
    }
    if (*end_s <= *start_s || *end_s - *start_s > SILENCE_MAX_S) {
        return "expected an end from 1s to 365d after the start, as in for=2h";
    }
    if (*end_s <= now_s || *start_s > now_s + SILENCE_MAX_S) {
        return "the silence has ended already or starts in over 365 days; "
               "check its times, which count milliseconds if they are numbers";
    }
    return NULL;
}

/* A mistyped parameter must not silence more, or earlier, than was meant. */
static const char *check_parameters(const struct http_request *request) {
    static const char *const names[] = {
        "selector=", "site=yes", "from=", "to=", "for=", "comment="};
    unsigned seen = 0;

    for (unsigned i = 0; i < request->word_count; i++) {
        const char *word = request->words[i];
        size_t k = 0;

        while (k < sizeof names / sizeof names[0] &&
               strncmp(word, names[k], strlen(names[k])) != 0) {
            k++;
        }
        if (k == sizeof names / sizeof names[0] || (seen >> k & 1) != 0) {
            return "unknown or repeated parameter: expected selector or "
                   "site=yes, from, to or for, and comment";
        }
        if (strlen(word + strlen(names[k])) > SILENCE_PLAN_TEXT_MAX ||
            !utf8_is_printable(word)) {
            return "expected one line of UTF-8 with at most 1,000 bytes in "
                   "each parameter";
        }
        seen |= 1u << k;
    }
    if ((web_influx_parameter(request, "selector")[0] != '\0') ==
        (strcmp(web_influx_parameter(request, "site"), "yes") == 0)) {
        return "give either selector=STREAM:FIELD{TAG=VALUE} or site=yes";
    }
    return NULL;
}

static void plan_silence(const struct web_call *call) {
    const struct alert_marks *marks = &call->web->config.hook->alerts.marks;
    const char *scope = call->caller->token.scope;
    struct silence_terms terms = {
        .scope = scope_is_limited(scope) ? scope : "",
        .selector = web_influx_parameter(call->request, "selector"),
        .comment = web_influx_parameter(call->request, "comment")};
    const char *problem = check_parameters(call->request);
    size_t count = 0;
    int64_t end_s = 0;

    for (size_t i = 0; i < marks->count; i++) {
        count += marks->items[i].plan != NULL;
    }
    if (problem == NULL) {
        problem = read_period(call, &terms.start_s, &end_s);
    }
    if (problem != NULL) {
        http_refuse(call->exchange, 400, "invalid", problem);
    } else if (count >= SILENCE_PLAN_MAX) {
        http_refuse(call->exchange, 409, "limit",
                    "1,000 silences are planned already; end some");
    } else {
        save_plan(call, &terms, end_s, 0);
    }
}

void web_plan_silence(const struct web_call *call) {
    web_with_form(call, plan_silence);
}

/* ---- the end of a silence ----------------------------------------------- */

/* The silence expires, so that a crash cannot lose the events at its end. */
void web_unsilence(const struct web_call *call) {
    const struct alert_marks *marks = &call->web->config.hook->alerts.marks;
    const struct alert_mark *mark =
        alert_marks_find(marks, strtoull(call->name, NULL, 16));
    const struct alert *alert;

    if (mark != NULL && mark->plan != NULL && web_covers_silence(call, mark)) {
        save_plan(call, &mark->plan->terms, 0, mark->id);
        return;
    }
    alert = find_alert(call, true);
    if (alert == NULL) {
        return;
    }
    mark = alert_marks_find(marks, alert_key_id(&alert->key));
    mark = mark != NULL ? mark : alert_marks_cover(marks, alert);
    if (mark == NULL) {
        http_answer(call->exchange, 204, NULL, NULL, 0);
    } else if (mark->plan != NULL) {
        http_refuse(call->exchange, 409, "conflict",
                    "a planned silence covers this alert and may cover others; "
                    "to end it, use the id in the alert's `silence`");
    } else {
        save_mark(call, "ended the silence of", mark->alert, MARK_SILENCED, 0);
    }
}
