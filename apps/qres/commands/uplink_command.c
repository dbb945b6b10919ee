/*
 * uplink_command.c: `qres uplink` selects one of its actions.
 *
 * Program: qres.
 */
#include <string.h>

#include "uplink_actions.h"

enum exit_code run_uplink(const struct options *options) {
    const char *action = options->operands[0];

    if (strcmp(action, "send") == 0) {
        return run_uplink_send(options);
    }
    if (strcmp(action, "formatter") == 0) {
        return run_uplink_formatter(options);
    }
    return say_usage("uplink",
                     "unknown action '%s': expected send or formatter", action);
}
