/*
 * uplink_formatter_command.c: `qres uplink formatter SCHEMA...`.
 *
 * Program: qres.
 */
#include <stdio.h>

#include "base_collections.h"
#include "uplink_actions.h"
#include "uplink_schema.h"

enum exit_code run_uplink_formatter(const struct options *options) {
    struct qres_buffer script = {0};
    struct fault fault = {0};
    int result;

    if (options->uplink.schema != NULL) {
        return say_usage("uplink", "formatter takes its schemas as arguments; "
                                   "remove the word --schema");
    }
    if (options->operand_count < 2) {
        return say_usage("uplink", "formatter requires at least one SCHEMA, "
                                   "such as '60s temp/100 hum'");
    }
    result = uplink_formatter_write(
        options->operands + 1, options->operand_count - 1, &script, &fault);
    if (result == QRES_OK) {
        (void)fwrite(script.data, 1, script.size, stdout); /* main() checks */
    }
    qres_buffer_free(&script);
    if (result == QRES_E_ARG) {
        return say_usage("uplink", "%s", fault.reason);
    }
    return result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, "formatter");
}
