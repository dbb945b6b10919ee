/*
 * forward_child.c: the process that sends to one target.
 *
 * Module: recorder/source.
 */
#include "forward_child.h"

#include <poll.h>
#include <unistd.h>
#include <uv.h>

#include "forward_rows.h"
#include "forward_sender.h"
#include "input.h"
#include "settings_forward.h"

static enum forward_command wait_for_command(void *context, int timeout_ms) {
    enum forward_command *command = context;
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char byte;

    if (*command != FORWARD_STOP && poll(&input, 1, timeout_ms) > 0) {
        *command =
            read(STDIN_FILENO, &byte, 1) == 1 ? FORWARD_FINISH : FORWARD_STOP;
    }
    return *command;
}

static void on_report(void *context, const struct forward_report *report) {
    for (size_t at = 0; at < sizeof *report;) {
        ssize_t size =
            write(STDIN_FILENO, (const char *)report + at, sizeof *report - at);

        if (size >= 0) {
            at += (size_t)size;
        } else if (!platform_await_retry(STDIN_FILENO, PLATFORM_WRITE)) {
            *(enum forward_command *)context = FORWARD_STOP;
            return;
        }
    }
    /* Not earlier, because the recorder waits for the first report. */
    (void)uv_os_setpriority(0, UV_PRIORITY_BELOW_NORMAL);
}

int forward_child_run(char **arguments) {
    enum forward_command command = FORWARD_CONTINUE;
    struct forward_target target;
    struct forward_config config = {.state = arguments[0],
                                    .site = arguments[1],
                                    .target = &target,
                                    .wait = wait_for_command,
                                    .on_report = on_report,
                                    .context = &command};
    struct fault fault = {0};
    struct forward_url url;

    if (!forward_site_is_valid(qres_cell_of(config.site)) ||
        forward_url_parse(&url, arguments[2 + FORWARD_URL], &fault) !=
            QRES_OK) {
        return 1;
    }
    for (unsigned i = 0; i < FORWARD_OPTION_COUNT; i++) {
        target.options[i] =
            arguments[2 + i][0] != '\0' ? arguments[2 + i] : NULL;
    }
    config.interval_ms =
        setting_interval_ms(settings_forward_value(&target, FORWARD_INTERVAL));
    forward_sender_run(&config);
    return 0;
}
