/*
 * planner.c: proposes a schema for sample data, and measures what it achieves.
 *
 * Module: radio/uplink. Spec: spec/uplink.md.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <stdlib.h>
#include <string.h>

#define MEASURED_ROWS_MAX 20000
#define TRIAL_FRAMES      20000   /* in all trials, by default */
#define TRIAL_ROWS        1000000 /* or until so many rows have been sent */
#define RING_UNIT         64 /* bytes, to which a proposed ring is rounded up */

/* With more columns, a smaller reach could make a row exceed any frame. */
#define SPLIT_COLUMN_COUNT 23
#define SPLIT_REACH_MIN    12

struct evaluation {
    const struct planner_request *request;
    const struct planner_firmware *firmware;
    struct planner_rows rows;
    struct fault *fault;
};

static size_t count_trials(const struct planner_request *request,
                           const struct planner_replay *replay) {
    size_t by_frames = TRIAL_FRAMES / replay->frame_count;
    size_t by_rows = TRIAL_ROWS / replay->row_count;

    if (request->loss == 0) {
        return 1;
    }
    if (request->trials != 0) {
        return request->trials;
    }
    return 1 + (by_frames < by_rows ? by_frames : by_rows);
}

/* Stops early once the link has lost more than `limit` of the rows. */
static int simulate_link(const struct evaluation *evaluation,
                         const struct planner_replay *replay, unsigned burst,
                         double limit, struct planner_tally *tally) {
    const struct planner_request *request = evaluation->request;
    size_t trials = count_trials(request, replay);
    double allowed = limit * (double)trials * (double)replay->row_count;
    struct planner_link link;
    int result = QRES_OK;

    planner_link_init(&link, request->loss, burst, request->seed);
    for (size_t i = 0; i < trials && result == QRES_OK; i++) {
        if ((double)((uint64_t)i * replay->sent_count - tally->delivered_rows) >
            allowed) {
            break;
        }
        result =
            planner_replay_deliver(replay, &link, tally, evaluation->fault);
    }
    return result;
}

static struct planner_delivery summarise(const struct planner_tally *tally) {
    double delivered = (double)tally->delivered_rows;

    return (struct planner_delivery){
        .lost_share = 1 - delivered / (double)tally->rows,
        .mean_delay = delivered > 0 ? (double)tally->delay_sum / delivered : 0,
        .max_delay = (double)tally->delay_max};
}

/*
 * Leaves `outcome` zeroed if no row fits or the link loses more than `limit`.
 */
static int evaluate(const struct evaluation *evaluation,
                    const struct uplink_schema *schema, double limit,
                    struct planner_outcome *outcome) {
    const struct planner_request *request = evaluation->request;
    struct planner_tally independent = {0};
    struct planner_tally bursts = {0};
    struct planner_replay replay;
    double dropped_share = 0;
    int result = planner_replay_record(&replay, schema, &evaluation->rows,
                                       evaluation->firmware);
    bool is_usable = result == QRES_OK && replay.frame_count != 0;

    memset(outcome, 0, sizeof *outcome);
    if (is_usable) {
        dropped_share =
            1 - (double)replay.sent_count / (double)replay.row_count;
        result = simulate_link(evaluation, &replay, 0, limit, &independent);
        is_usable = result == QRES_OK &&
                    summarise(&independent).lost_share <= dropped_share + limit;
    }
    if (is_usable) {
        result = simulate_link(evaluation, &replay, request->burst, 1, &bursts);
        *outcome = (struct planner_outcome){
            .cost = planner_replay_cost(&replay, request->spreading_factor),
            .independent = summarise(&independent),
            .bursts = summarise(&bursts),
            .dropped_share = dropped_share,
            .split_share =
                (double)replay.split_count / (double)replay.row_count,
            .simulated_rows = independent.rows,
            .wrong_rows = independent.wrong_rows + bursts.wrong_rows,
            .ring_needed = replay.ring_needed,
            .longest_silence = replay.longest_silence,
            .peak_duty_cycle =
                planner_replay_peak_duty(&replay, request->spreading_factor)};
    }
    planner_replay_free(&replay);
    return result;
}

static int set_group(const struct evaluation *evaluation,
                     struct uplink_schema *schema, unsigned group) {
    const struct planner_request *request = evaluation->request;
    int result = QRES_OK;

    /* A given text is kept as it is, because its hash identifies it. */
    if (schema->group != group || request->schema == NULL) {
        schema->group = (uint8_t)group;
        if (request->schema == NULL) {
            schema->silence_ns = planner_silence_round(
                planner_silence_ns(schema, evaluation->firmware));
        }
        result = planner_schema_write(schema, evaluation->fault);
    }
    return result;
}

static int evaluate_group(const struct evaluation *evaluation,
                          struct uplink_schema *schema, unsigned group,
                          double limit, struct planner_outcome *outcome) {
    RETURN_IF_ERROR(set_group(evaluation, schema, group));
    return evaluate(evaluation, schema, limit, outcome);
}

/* Sets the largest group that meets the target, or else a group of 1. */
static int choose_group(const struct evaluation *evaluation,
                        struct planner_plan *plan) {
    struct planner_outcome *outcome = &plan->outcomes[PLANNER_UPLINK_PARITY];
    int result = QRES_OK;

    for (unsigned group = UPLINK_GROUP_MAX;
         group != 0 && result == QRES_OK && outcome->cost.bytes == 0; group--) {
        /* No code repairs a greater share of frames than its parity has. */
        if (group == 1 || evaluation->request->loss * (group + 1) < 1) {
            result =
                evaluate_group(evaluation, &plan->schema, group,
                               group != 1 ? PLANNER_LOSS_TARGET : 1, outcome);
        }
    }
    return result;
}

static unsigned choose_ring(const struct planner_request *request,
                            const struct planner_outcome *outcome) {
    unsigned ring =
        (outcome->ring_needed + RING_UNIT - 1) / RING_UNIT * RING_UNIT;

    ring = ring > PLANNER_DEFAULT_RING ? ring : PLANNER_DEFAULT_RING;
    return request->firmware.ring != 0 ? request->firmware.ring
           : ring < PLANNER_RING_MAX   ? ring
                                       : PLANNER_RING_MAX;
}

/*
 * A wait that could never end would change no frame. The shorter one keeps the
 * silence even if the firmware gets a larger ring or payload. Twice the longest
 * silence of the sample changes none of its frames, and reveals a death sooner.
 */
static void shorten_wait(const struct planner_request *request,
                         const struct uplink_schema *plain,
                         struct planner_plan *plan) {
    struct planner_firmware built = plan->firmware;
    size_t fitted = 2 * plan->outcomes[PLANNER_UPLINK].longest_silence;

    if (request->fits_wait && fitted != 0 && fitted < built.wait) {
        built.wait = (unsigned)fitted;
    }
    built.ring = choose_ring(request, &plan->outcomes[PLANNER_UPLINK]);
    plan->firmware.wait = planner_effective_wait(plain, &built);
}

static int evaluate_uplinks(const struct evaluation *evaluation,
                            struct planner_plan *plan) {
    const struct planner_request *request = evaluation->request;
    struct uplink_schema plain = plan->schema;
    unsigned group = request->group != PLANNER_ANY_GROUP ? request->group
                                                         : plan->schema.group;
    int result = evaluate_group(evaluation, &plain, 0, 1,
                                &plan->outcomes[PLANNER_UPLINK]);

    if (request->schema == NULL) {
        shorten_wait(request, &plain, plan);
    }
    if (result == QRES_OK && request->group == PLANNER_ANY_GROUP &&
        request->schema == NULL && request->loss > PLANNER_LOSS_TARGET) {
        result = choose_group(evaluation, plan);
    } else if (result == QRES_OK && group != 0) {
        result = evaluate_group(evaluation, &plan->schema, group, 1,
                                &plan->outcomes[PLANNER_UPLINK_PARITY]);
    } else if (result == QRES_OK) {
        result = set_group(evaluation, &plan->schema, 0);
    }
    plan->ring = choose_ring(request, planner_plan_outcome(plan));
    if (result == QRES_OK && planner_plan_outcome(plan)->cost.bytes == 0) {
        return fault_set(evaluation->fault, QRES_E_ARG,
                         "no row fits in the largest frame; select fewer "
                         "--columns or use a larger --step");
    }
    return result;
}

/* At the planned data rate, and at the slowest ones of the region. */
static int evaluate_load(const struct evaluation *evaluation,
                         struct planner_plan *plan) {
    struct planner_firmware firmware = plan->firmware;
    const struct {
        unsigned rates;
        unsigned factor;
        unsigned payload;
    } steps[] = {{firmware.rates, evaluation->request->spreading_factor,
                  firmware.payload},
                 {PLANNER_RATE_SF12, 12, PLANNER_SF12_PAYLOAD},
                 {PLANNER_RATE_SF10, 10, PLANNER_SF10_PAYLOAD}};
    double limit =
        (firmware.rates & PLANNER_RATE_DUTY) != 0 ? PLANNER_DUTY_CYCLE : 1;

    firmware.ring = plan->ring;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct planner_load load;

        firmware.busy_factor = steps[i].factor;
        firmware.payload = steps[i].payload < firmware.payload
                               ? steps[i].payload
                               : firmware.payload;
        if ((firmware.rates & steps[i].rates) == 0) {
            continue;
        }
        RETURN_IF_ERROR(planner_replay_load(&plan->schema, &evaluation->rows,
                                            &firmware, &load));
        if (load.overflow_share > plan->load.overflow_share ||
            (plan->load.spreading_factor == 0 && load.airtime_share > limit)) {
            plan->load = load;
        }
    }
    return QRES_OK;
}

static void evaluate_fixed(const struct planner_request *request,
                           struct planner_plan *plan) {
    size_t count = plan->schema.column_count;

    for (unsigned i = PLANNER_STRUCT_BATCH; i < PLANNER_FORMAT_COUNT; i++) {
        struct planner_outcome *outcome = &plan->outcomes[i];
        struct planner_firmware firmware = request->firmware;

        if (i == PLANNER_STRUCT_ROW || i == PLANNER_CAYENNE_ROW) {
            firmware.wait = 0;
        }
        planner_fixed_rows(i < PLANNER_CAYENNE_BATCH
                               ? planner_struct_size(plan->roundings, count)
                               : planner_cayenne_size(plan->roundings, count),
                           &firmware, request->spreading_factor, &outcome->cost,
                           &outcome->independent);
        outcome->independent.lost_share = request->loss;
        outcome->bursts = outcome->independent;
    }
}

static int propose_columns(struct uplink_schema *schema,
                           const struct planner_table *table,
                           const struct planner_request *request,
                           struct fault *fault) {
    if (table->column_count > UPLINK_COLUMN_COUNT_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "there are %zu numeric columns, but a schema has at "
                         "most %d; select some with --columns",
                         table->column_count, UPLINK_COLUMN_COUNT_MAX);
    }
    schema->period_ns = request->period_ns;
    schema->splits = true;
    schema->column_count = table->column_count;
    for (size_t i = 0; i < table->column_count; i++) {
        struct uplink_column *column = &schema->columns[i];

        memcpy(column->name, table->columns[i].name, sizeof column->name);
        planner_step_choose(table->columns[i].values, table->row_count, column);
    }
    return planner_steps_parse(request->steps, table, schema, fault);
}

static void widen_reaches(struct uplink_schema *schema) {
    for (size_t i = 0; i < schema->column_count; i++) {
        int32_t *reach = &schema->columns[i].prior.reach;

        if (schema->column_count > SPLIT_COLUMN_COUNT &&
            *reach < SPLIT_REACH_MIN) {
            *reach = SPLIT_REACH_MIN;
        }
    }
}

static void split_rows(struct planner_plan *plan, size_t count,
                       const struct planner_request *request) {
    size_t first = request->fit_rows;

    if (first == 0 && request->schema == NULL && count >= PLANNER_SPLIT_MIN) {
        first = count / 2;
    }
    first = first < count ? first : 0;
    if (request->schema == NULL) {
        plan->fitted_rows = first != 0 ? first : count;
    }
    plan->first_measured_row = first;
    plan->measured_rows =
        count - first < MEASURED_ROWS_MAX ? count - first : MEASURED_ROWS_MAX;
}

int planner_plan_make(struct planner_plan *plan,
                      const struct planner_table *table,
                      const struct planner_request *request,
                      struct fault *fault) {
    struct planner_rows rows = {0};
    int result = QRES_OK;

    memset(plan, 0, sizeof *plan);
    split_rows(plan, table->row_count, request);
    if (request->schema != NULL) {
        plan->schema = *request->schema;
    } else {
        result = propose_columns(&plan->schema, table, request, fault);
    }
    if (result == QRES_OK) {
        plan->firmware = request->firmware;
        result = planner_bounds_parse(request->bounds, &plan->schema,
                                      &plan->firmware, fault);
    }
    if (result == QRES_OK) {
        result = planner_rows_make(table, &plan->schema, &rows, plan->roundings,
                                   fault);
    }
    if (result == QRES_OK && plan->fitted_rows != 0) {
        rows.count = plan->fitted_rows;
        result =
            planner_prior_fit(&plan->schema, &rows, &plan->firmware, fault);
        widen_reaches(&plan->schema);
    }
    if (result == QRES_OK) {
        const struct evaluation evaluation = {
            .request = request,
            .firmware = &plan->firmware,
            .rows = {rows.values + plan->first_measured_row * rows.width,
                     plan->measured_rows, rows.width},
            .fault = fault};

        evaluate_fixed(request, plan);
        result = evaluate_uplinks(&evaluation, plan);
        if (result == QRES_OK &&
            planner_can_overflow(&plan->schema, &plan->firmware)) {
            result = evaluate_load(&evaluation, plan);
        }
    }
    if (result == QRES_OK) {
        planner_fit_find(&plan->schema, plan->roundings, plan->firmware.payload,
                         &plan->fit);
        planner_fit_find(&plan->schema, plan->roundings,
                         planner_least_payload(&plan->firmware),
                         &plan->slow_fit);
    }
    free(rows.values);
    return fault_code(fault, result);
}
