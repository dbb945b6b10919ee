/*
 * uplink_command.c: `qres uplink` selects one of its actions.
 *
 * Program: qres.
 */
#include <string.h>

#include "uplink_actions.h"

static const struct {
    const char *name;
    command_run *run;
} uplink_actions[] = {{"plan", run_uplink_plan},
                      {"send", run_uplink_send},
                      {"decode", run_uplink_decode},
                      {"formatter", run_uplink_formatter}};

enum exit_code run_uplink(const struct options *options) {
    const char *action = options->operands[0];

    for (size_t i = 0; i < sizeof uplink_actions / sizeof *uplink_actions;
         i++) {
        if (strcmp(action, uplink_actions[i].name) == 0) {
            return uplink_actions[i].run(options);
        }
    }
    return say_usage(
        "uplink",
        "unknown action '%s': expected plan, send, decode or formatter",
        action);
}
