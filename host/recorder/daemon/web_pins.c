/*
 * web_pins.c: the routes of pinned charts.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"
#include "store_archive.h"

static void run_pins_child(const struct web_call *call, struct pin pin) {
    const char *const words[] = {PINS_OPTION, call->web->config.status->state,
                                 pin.view, pin.title, NULL};
    const struct web_child child = {.words = words, .type = HTTP_JSON};

    web_run_child(call->web, call->request, &child, call->exchange);
}

static void change_pin(const struct web_call *call) {
    const struct http_request *request = call->request;
    bool removes = strcmp(strrchr(request->path, '/'), "/remove") == 0;
    const struct pin pin = {web_influx_parameter(request, "view"),
                            removes ? NULL
                                    : web_influx_parameter(request, "title")};
    struct fault fault = {0};

    if (pin_validate(pin, &fault) == QRES_OK) {
        run_pins_child(call, pin);
    } else {
        http_refuse(call->exchange, 400, "invalid", fault.reason);
    }
}

void web_get_pins(const struct web_call *call) {
    run_pins_child(call, (struct pin){NULL, NULL});
}

void web_post_pin(const struct web_call *call) {
    web_with_form(call, change_pin);
}
