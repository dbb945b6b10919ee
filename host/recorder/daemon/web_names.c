/*
 * web_names.c: looks up the display names and units of series.
 *
 * Module: recorder/daemon. Spec: spec/display_names.md. The client lists the
 * series, because only the archive knows those of earlier runs.
 */
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "display_names.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"

#define NAME_LINES_MAX 1000

/* Outside the caller's scope, all names are empty. */
static void write_display_name(const struct web_call *call, char *line,
                               struct json *json) {
    const struct display_names *names = &call->web->config.hook->names;
    char *tab = strchr(line, '\t');
    char stream[STREAM_NAME_SIZE];
    struct display_name name = {0};
    const char *stored;

    if (tab != NULL) {
        *tab = '\0';
    }
    stored =
        database_resolve_stream(names->state, line, stream) ? stream : line;
    if (web_covers(call, stored)) {
        display_name_find(names, stored, tab != NULL ? tab + 1 : "", &name);
    }
    json_open(json, NULL, '{');
    json_text(json, "name", name.name);
    json_text(json, "device", name.device);
    json_text(json, "field", name.field);
    json_text(json, "group", name.group);
    json_text(json, "unit", name.unit);
    json_text(json, "device_class", name.device_class);
    json_bool(json, "is_entity", name.is_entity);
    json_open(json, "states", '[');
    json_text(json, NULL, name.states[0]);
    json_text(json, NULL, name.states[1]);
    json_close(json, ']');
    json_close(json, '}');
}

static bool is_series_list(struct qres_cell body) {
    size_t count = 1;

    for (size_t i = 0; i + 1 < body.size; i++) {
        count += body.text[i] == '\n';
    }
    return body.size != 0 && count <= NAME_LINES_MAX &&
           !qres_cell_has(body, '\0');
}

void web_names(const struct web_call *call) {
    const struct qres_cell body = {(const uint8_t *)call->request->body,
                                   call->request->body_size};
    struct json json = {0};
    char *text = NULL;
    size_t size = 0;
    char *lines;
    char *rest;

    if (!is_series_list(body)) {
        http_refuse(call->exchange, 400, "invalid",
                    "invalid list of series: expected 1 to 1,000 lines, each "
                    "with a stream, a tab and FIELD{TAG=VALUE}");
        return;
    }
    lines = strndup((const char *)body.text, body.size);
    json.to = lines != NULL ? open_memstream(&text, &size) : NULL;
    if (json.to != NULL) {
        json_open_compact(&json, NULL, '{');
        json_open(&json, "names", '[');
        for (char *line = strtok_r(lines, "\n", &rest); line != NULL;
             line = strtok_r(NULL, "\n", &rest)) {
            line[strcspn(line, "\r")] = '\0';
            write_display_name(call, line, &json);
        }
        json_close(&json, ']');
        json_close(&json, '}');
    }
    free(lines);
    web_answer(call->exchange, HTTP_JSON, json.to, &text, &size);
}
