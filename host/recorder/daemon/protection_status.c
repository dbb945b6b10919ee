/*
 * protection_status.c: the active `unprotected` alerts, as JSON and metrics.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <string.h>

#include "unprotected.h"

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
