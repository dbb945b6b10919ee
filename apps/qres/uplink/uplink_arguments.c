/*
 * uplink_arguments.c: the arguments that the actions of `qres uplink` share.
 *
 * Program: qres.
 */
#include "uplink_arguments.h"

#include <string.h>

#include "base_collections.h"
#include "choices.h"

#define LOSS_MAX        0.99
#define RING_PER_COLUMN 10 /* bytes that qres_uplink.h requires */

enum exit_code uplink_argument_schema(const struct options *options,
                                      struct uplink_schema *schema) {
    struct fault fault = {0};

    if (options->uplink.schema == NULL) {
        return say_usage("uplink",
                         "%s requires --schema, such as '60s temp/100 hum'; "
                         "`qres uplink plan FILE` proposes one",
                         options->operands[0]);
    }
    return uplink_schema_parse(options->uplink.schema, schema, &fault) ==
                   QRES_OK
               ? EXIT_CODE_DONE
               : say_usage("uplink", "%s", fault.reason);
}

enum exit_code uplink_argument_loss(const struct options *options,
                                    double *loss) {
    return options->loss == NULL ||
                   scalar_parse_real(options->loss, 0, LOSS_MAX, loss)
               ? EXIT_CODE_DONE
               : say_usage("uplink",
                           "invalid --loss value '%s': expected 0 to 0.99, "
                           "such as 0.1 for 10 %%",
                           options->loss);
}

/* Without --sf, the fastest data rate decides. */
static enum exit_code check_data_rate(const struct uplink_options *uplink,
                                      enum planner_region region) {
    unsigned factor = uplink->spreading_factor != 0 ? uplink->spreading_factor
                                                    : PLANNER_SPREADING_MIN;
    unsigned limit;

    if (factor < PLANNER_SPREADING_MIN || factor > PLANNER_SPREADING_MAX) {
        return say_usage("uplink", "invalid --sf value '%u': expected %d to %d",
                         factor, PLANNER_SPREADING_MIN, PLANNER_SPREADING_MAX);
    }
    limit = planner_region_payload(region, factor);
    if (limit == 0) {
        return say_usage(
            "uplink", "the region forbids SF%u; lower --sf, or check --region",
            factor);
    }
    if (uplink->payload > limit) {
        return say_usage(
            "uplink",
            "%s allows at most %u bytes at SF%u, not %u; lower --payload%s, or "
            "give --region none for a link other than LoRaWAN",
            region == PLANNER_ANY_REGION ? "LoRaWAN usually" : "the region",
            limit, factor, uplink->payload,
            factor != PLANNER_SPREADING_MIN ? " or --sf" : "");
    }
    return EXIT_CODE_DONE;
}

enum exit_code uplink_argument_firmware(const struct options *options,
                                        enum planner_region region,
                                        const struct uplink_schema *schema,
                                        size_t column_count,
                                        struct planner_firmware *firmware) {
    const struct uplink_options *uplink = &options->uplink;

    region = uplink->region != OPTION_NOT_GIVEN ? uplink->region : region;
    *firmware = (struct planner_firmware){.payload = uplink->payload,
                                          .rates = planner_region_rates(region),
                                          .wait = uplink->wait,
                                          .ring = uplink->ring};
    if (firmware->payload < PLANNER_PAYLOAD_MIN) {
        return say_usage(
            "uplink", "invalid --payload value '%u': expected %d to %d",
            firmware->payload, PLANNER_PAYLOAD_MIN, UPLINK_FRAME_MAX);
    }
    if (firmware->ring != 0 &&
        firmware->ring < RING_PER_COLUMN * column_count) {
        return say_usage("uplink",
                         "invalid --ring value '%u': expected at least %zu, "
                         "which is %d bytes per column",
                         firmware->ring, RING_PER_COLUMN * column_count,
                         RING_PER_COLUMN);
    }
    if (uplink->wait == OPTION_NOT_GIVEN) {
        firmware->wait = schema != NULL ? planner_stated_wait(schema, firmware)
                                        : PLANNER_WAIT_MAX;
    }
    return check_data_rate(uplink, region);
}

void uplink_say_silence(const struct uplink_schema *schema,
                        struct planner_firmware firmware) {
    double stated_ns = (double)schema->silence_ns;
    char stated[PLANNER_PERIOD_SIZE];
    char needed[PLANNER_PERIOD_SIZE] = "over 31d";
    char remedy[32] = "check --region";
    double silence_ns;

    firmware.wait = planner_effective_wait(schema, &firmware);
    silence_ns = planner_silence_ns(schema, &firmware);
    if (stated_ns == 0 || silence_ns <= stated_ns) {
        return;
    }
    planner_period_write(schema->silence_ns, stated);
    if (planner_silence_round(silence_ns) != 0) {
        planner_period_write(planner_silence_round(silence_ns), needed);
    }
    firmware.wait = planner_stated_wait(schema, &firmware);
    if (planner_silence_ns(schema, &firmware) <= stated_ns) {
        (void)snprintf(remedy, sizeof remedy, "use --wait %u", firmware.wait);
    }
    say("warning: the schema states :silence:%s, but this sensor can be silent "
        "for %s, so qresd may report it offline by mistake; %s, or state the "
        "longer silence",
        stated, needed, remedy);
}

static const char *file_name(const struct options *options) {
    return strcmp(options->operands[1], "-") == 0 ? "standard input"
                                                  : options->operands[1];
}

enum exit_code uplink_say_fault(const struct options *options,
                                const struct fault *fault) {
    return fault->result == QRES_E_ARG
               ? say_usage("uplink", "%s: %s", file_name(options),
                           fault->reason)
               : fault_say(fault, file_name(options));
}

enum exit_code uplink_argument_table(const struct options *options,
                                     const struct uplink_schema *schema,
                                     struct planner_table *table) {
    const struct qres_options reading = choice_of_table(options);
    struct fault fault = {0};
    int result;

    if (options->operand_count != 2) {
        return say_usage("uplink", "%s requires one FILE with sample data",
                         options->operands[0]);
    }
    result = planner_table_read(table, options->operands[1], options->columns,
                                &reading, &fault);
    if (result == QRES_OK && schema != NULL) {
        result = planner_table_match(table, schema, &fault);
    }
    if (result != QRES_OK) {
        return uplink_say_fault(options, &fault);
    }
    return EXIT_CODE_DONE;
}
