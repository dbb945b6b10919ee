/*
 * uplink_plan_command.c: `qres uplink plan FILE` proposes and measures a
 * schema.
 *
 * Program: qres.
 */
#include <inttypes.h>

#include "uplink_actions.h"
#include "uplink_arguments.h"
#include "uplink_plan_report.h"

#define DEFAULT_LOSS  0.1
#define DEFAULT_BURST 4

static enum exit_code read_schema(const struct options *options,
                                  struct uplink_schema *schema,
                                  struct planner_request *request) {
    if (options->uplink.schema == NULL) {
        return EXIT_CODE_DONE;
    }
    if (options->uplink.step != NULL || options->period != NULL) {
        return say_usage("uplink",
                         "--schema already sets the period and the steps; "
                         "remove it, or remove --%s",
                         options->period != NULL ? "period" : "step");
    }
    request->schema = schema;
    return uplink_argument_schema(options, schema);
}

static enum exit_code read_request(const struct options *options,
                                   struct planner_request *request) {
    const struct uplink_options *uplink = &options->uplink;
    enum planner_region region = uplink->region != OPTION_NOT_GIVEN
                                     ? uplink->region
                                     : PLANNER_ANY_REGION;

    *request = (struct planner_request){
        .steps = uplink->step,
        .bounds = options->bound,
        .period_ns =
            options->period != NULL ? planner_period_parse(options->period) : 0,
        .fit_rows = options->learn,
        .group = uplink->parity != OPTION_NOT_GIVEN ? uplink->parity
                                                    : PLANNER_ANY_GROUP,
        .fits_wait = uplink->wait == OPTION_NOT_GIVEN,
        .spreading_factor =
            uplink->spreading_factor != 0
                ? uplink->spreading_factor
                : planner_region_factor(region, uplink->payload),
        .loss = DEFAULT_LOSS,
        .burst = uplink->burst != 0 ? uplink->burst : DEFAULT_BURST,
        .trials = uplink->trials,
        .seed = options->seed};
    if (options->period != NULL && request->period_ns == 0) {
        return say_usage("uplink",
                         "invalid --period value '%s': expected 1ms to 31d, "
                         "such as 30s or 10m",
                         options->period);
    }
    return uplink_argument_loss(options, &request->loss);
}

static enum exit_code choose_period(const struct options *options,
                                    const struct planner_table *table,
                                    struct planner_request *request) {
    char period[PLANNER_PERIOD_SIZE];
    struct fault fault = {0};

    if (request->schema != NULL || request->period_ns != 0) {
        return EXIT_CODE_DONE;
    }
    planner_period_write(table->period_ns, period);
    request->period_ns = planner_period_parse(period);
    if (request->period_ns != 0) {
        return EXIT_CODE_DONE;
    }
    if (table->period_ns == 0) {
        (void)fault_set(&fault, QRES_E_ARG,
                        "no increasing timestamps found; give the sampling "
                        "period, as in --period 60s, or specify --time and "
                        "--time-format");
    } else {
        (void)fault_set(
            &fault, QRES_E_ARG,
            "the rows are %s apart; give a --period from 1ms to 31d", period);
    }
    return uplink_say_fault(options, &fault);
}

static enum exit_code make_plan(const struct options *options,
                                const struct planner_table *table,
                                const struct planner_request *request) {
    struct planner_plan plan;
    const struct plan_report report = {table, request, &plan};
    struct fault fault = {0};
    uint64_t wrong_rows;

    if (planner_plan_make(&plan, table, request, &fault) != QRES_OK) {
        return uplink_say_fault(options, &fault);
    }
    if (options->json) {
        plan_report_json(&report);
    } else if (!options->quiet) {
        plan_report_text(&report);
    }
    plan_report_warn(&report);
    wrong_rows = plan.outcomes[PLANNER_UPLINK].wrong_rows +
                 plan.outcomes[PLANNER_UPLINK_PARITY].wrong_rows;
    if (wrong_rows != 0) {
        say("the simulated receiver produced %" PRIu64
            " wrong rows; report this as a bug, with the file and the options",
            wrong_rows);
        return EXIT_CODE_INTERNAL;
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_uplink_plan(const struct options *options) {
    struct uplink_schema schema;
    struct planner_request request;
    struct planner_table table = {0};
    enum exit_code code = read_request(options, &request);

    if (code == EXIT_CODE_DONE) {
        code = read_schema(options, &schema, &request);
    }
    if (code == EXIT_CODE_DONE) {
        code = uplink_argument_table(options, request.schema, &table);
    }
    if (code == EXIT_CODE_DONE) {
        code = uplink_argument_firmware(options, PLANNER_ANY_REGION,
                                        request.schema, table.column_count,
                                        &request.firmware);
    }
    if (code == EXIT_CODE_DONE) {
        code = choose_period(options, &table, &request);
    }
    if (code == EXIT_CODE_DONE) {
        code = make_plan(options, &table, &request);
    }
    planner_table_free(&table);
    return code;
}
