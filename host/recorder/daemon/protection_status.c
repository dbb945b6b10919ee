/*
 * protection_status.c: the active `unprotected` alerts, as JSON and metrics.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <string.h>

#include "unprotected.h"

#define HEALTH_CAUSE_MAX  16
#define HEALTH_CAUSE_SIZE 28

static void write_problem(void *context, struct alert *alert) {
    struct json *json = context;

    json_open(json, NULL, '{');
    json_text(json, "cause", alert->key.series);
    json_integer(json, "since_ms", alert->start_s * 1000);
    json_text(json, "text", alert->text);
    json_close(json, '}');
}

void protection_write_status(struct hook *hook, struct json *json) {
    json_open(json, "unprotected", '[');
    unprotected_visit(hook, "", write_problem, json);
    json_close(json, ']');
}

struct health_causes {
    struct json *json;
    size_t count;
    bool has_rule;
};

/* No token is needed for /health, so it names no rule, series or token. */
static void write_cause(void *context, struct alert *alert) {
    struct health_causes *causes = context;
    const char *cause = alert->key.series;
    bool is_rule = strncmp(cause, "rule:", strlen("rule:")) == 0;
    size_t size = strcspn(cause, is_rule ? ":" : " ");

    if (strncmp(cause, "target:", strlen("target:")) == 0 ||
        (is_rule && causes->has_rule) || causes->count == HEALTH_CAUSE_MAX) {
        return;
    }
    if (causes->count++ == 0) {
        json_open(causes->json, "unprotected", '[');
    }
    causes->has_rule |= is_rule;
    json_bytes(causes->json, NULL, cause,
               size < HEALTH_CAUSE_SIZE ? size : HEALTH_CAUSE_SIZE);
}

void protection_write_health(struct hook *hook, struct json *json) {
    struct health_causes causes = {.json = json};

    unprotected_visit(hook, "", write_cause, &causes);
    if (causes.count != 0) {
        json_close(json, ']');
    }
}

static void put_problem(void *context, struct alert *alert) {
    const struct metric_label label = {"cause", alert->key.series,
                                       strlen(alert->key.series)};

    metric_put(context, "qres_unprotected", &label, 1, 1);
}

void protection_write_metrics(struct hook *hook, FILE *out) {
    metric_begin(out, "qres_unprotected", "gauge",
                 "1 for each reason why the site is not fully watched.");
    unprotected_visit(hook, "", put_problem, out);
}
