/*
 * iql_select.c: connects the stages of a SELECT to their sources.
 *
 * Module: query/influxql. Each stage asks for the weakest order that it needs,
 * and a sorter is inserted only where its source cannot provide that order.
 */
#include "query_influxql_private.h"

#include "stream_snapshot.h"

/* What a stage asks of its sources. */
struct demand {
    struct qres_cell measurement;
    struct ns_range range;
    enum read_order order;
    struct row_request request;
};

static bool is_sorted(enum read_order order) {
    return order == ROWS_ASCENDING || order == ROWS_DESCENDING;
}

static enum read_order order_of(const struct iql_plan *plan) {
    return plan->is_descending ? ROWS_DESCENDING : ROWS_ASCENDING;
}

static size_t count_aggregates(const struct iql_plan *plan,
                               enum iql_function_id id) {
    size_t count = 0;

    for (size_t i = 0; i < iql_call_count(plan); i++) {
        count += iql_calls(plan)[i].aggregate->function->id == id;
    }
    return count;
}

/* The parts that give the same result as the rows; 0 if none do. */
static unsigned find_rollup_parts(const struct iql_plan *plan) {
    unsigned parts = 0;

    if (!plan->has_aggregates || plan->has_bare_names ||
        plan->row_condition != NULL || plan->has_time_field ||
        (plan->is_selector && plan->buckets.interval_ns == 0)) {
        return 0;
    }
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_node *argument = iql_calls(plan)[i].argument;
        const struct iql_function *function =
            iql_calls(plan)[i].aggregate->function;

        if (function->rollup_parts == 0 || argument->kind != IQL_FIELD ||
            argument->cast != 0 ||
            (argument->type == SERIES_BOOLEAN && function->id != FN_COUNT)) {
            return 0;
        }
        parts |= function->rollup_parts;
    }
    return parts;
}

/*
 * Whether LIMIT keeps only the latest buckets, each of which has one result.
 * Buckets of whole hours are left to the rollups.
 */
static bool needs_latest_buckets(const struct iql_plan *plan) {
    const struct iql_call *call = iql_calls(plan);
    enum iql_function_id id = call->aggregate->function->id;

    return plan->is_descending && plan->statement->rows.count != 0 &&
           plan->buckets.interval_ns % HOUR_NS != 0 && !plan->has_subquery &&
           iql_call_count(plan) == 1 && call->transform_count == 0 &&
           (id <= FN_MEAN || id >= FN_MIN);
}

static enum read_order choose_input_order(struct iql_stage *stage,
                                          enum read_order demanded) {
    const struct iql_plan *plan = stage->plan;
    const struct iql_statement *statement = plan->statement;
    size_t count = iql_call_count(plan);

    if (!plan->has_aggregates) {
        return count != 0 || statement->rows.count != 0 ||
                       statement->rows.offset != 0 ||
                       plan->fill == FILL_PREVIOUS
                   ? order_of(plan)
                   : demanded;
    }
    if (needs_latest_buckets(plan)) {
        stage->sink.find_needed = iql_stage_latest_buckets;
        return ROWS_NEWEST_FIRST;
    }
    if (!plan->has_subquery && plan->buckets.interval_ns == 0 &&
        (count_aggregates(plan, FN_FIRST) == count ||
         count_aggregates(plan, FN_LAST) == count)) {
        stage->stops_at_first_row = stage->has_one_group;
        stage->sink.find_needed = iql_stage_beyond_selected;
        stage->sink.put_run = NULL;
        return count_aggregates(plan, FN_FIRST) != 0 ? ROWS_OLDEST_FIRST
                                                     : ROWS_NEWEST_FIRST;
    }
    return count_aggregates(plan, FN_INTEGRAL) != 0 ? ROWS_ASCENDING
                                                    : ROWS_UNORDERED;
}

static void read_measurement(const struct iql_plan *plan,
                             struct demand demand) {
    const struct iql_snapshots snapshots = iql_catalog_open(
        plan->query, plan->statement, demand.measurement, plan->widest_range);
    struct ns_range span = NO_SPAN;
    bool omits_expired = false;

    demand.range = ns_range_clip(demand.range, plan->widest_range);
    if (snapshots.count == 0 || ns_range_is_empty(demand.range)) {
        return;
    }
    demand.request.tags = plan->tag_hints;
    demand.request.tag_count = plan->tag_hint_count;
    if (iql_call_count(plan) == 0 && plan->row_condition == NULL &&
        !plan->has_subquery && plan->selected_count == plan->fields.count &&
        plan->statement->rows.count != 0) {
        demand.request.key_limit =
            plan->statement->rows.offset + plan->statement->rows.count;
    }
    for (size_t i = 0; i < snapshots.count; i++) {
        span = ns_range_join(span, snapshots.items[i].span);
    }
    if (demand.request.sink->put_hour != NULL &&
        iql_buckets_are_hourly(&plan->buckets,
                               ns_range_clip(demand.range, span))) {
        demand.request.rollup_parts = find_rollup_parts(plan);
    }
    (void)stream_snapshot_read_all(snapshots.items, snapshots.count,
                                   demand.range, demand.order, &demand.request);
    for (size_t i = 0; i < snapshots.count; i++) {
        omits_expired |= snapshots.items[i].omits_expired;
        if (snapshots.items[i].repeats_expired) {
            iql_warn(plan->query,
                     "%.*s has rows in hours that had already expired; repeats "
                     "may count twice, and corrections may be ignored; send "
                     "such an hour again in full, or delete it",
                     IQL_SHOWN(demand.measurement));
        }
    }
    if (omits_expired) {
        iql_warn(plan->query,
                 "retention has deleted rows in this time range; their "
                 "rollups are used only for count, sum, mean, min, max and "
                 "spread in buckets of complete UTC hours");
    }
}

/*
 * Puts a sorter before the sink of a demand if one `is_needed` for its order.
 */
static void open_sorter(struct row_sorter *sorter, struct demand *demand,
                        bool is_needed) {
    struct row_request request = row_sorter_open(
        sorter, &demand->request, demand->order == ROWS_DESCENDING);

    if (is_needed && is_sorted(demand->order)) {
        demand->request = request;
        demand->order = ROWS_UNORDERED;
    }
}

static void close_sorter(struct iql_query *query, struct row_sorter *sorter) {
    if (iql_is_ok(query)) {
        (void)iql_check(query, row_sorter_flush(sorter));
    }
    row_sorter_close(sorter);
}

/* Aggregates that read back equally far share a pass over the sources. */
static bool needs_pass(const struct iql_plan *plan, unsigned lookback) {
    unsigned most = 0;

    for (size_t i = 0; i < iql_call_count(plan); i++) {
        unsigned own = iql_calls(plan)[i].lookback;

        if (plan->has_aggregates && own == lookback) {
            return true;
        }
        most = own > most ? own : most;
    }
    return lookback == most;
}

/* NOLINTBEGIN(misc-no-recursion): bounded by IQL_SUBQUERY_MAX */

static void run_plan(const struct iql_plan *plan, struct demand demand);

static void read_sources(const struct iql_plan *plan, struct demand demand) {
    const struct iql_source *source = plan->statement->sources;
    struct row_sorter sorter;
    bool is_listed = false;

    open_sorter(&sorter, &demand, plan->has_subquery && source->next != NULL);
    for (; source != NULL && iql_is_ok(plan->query); source = source->next) {
        if (source->plan == NULL) {
            is_listed =
                is_listed || iql_selects(plan->query, source->measurement,
                                         demand.measurement);
        } else if (name_table_find(&source->plan->measurements,
                                   demand.measurement) != NAME_NONE) {
            run_plan(source->plan, demand);
        }
    }
    if (is_listed) {
        read_measurement(plan, demand);
    }
    close_sorter(plan->query, &sorter);
}

static void run_plan(const struct iql_plan *plan, struct demand demand) {
    struct iql_stage stage;
    struct row_sorter sorter;
    struct demand input = {.measurement = demand.measurement,
                           .request = {.sink = &stage.sink,
                                       .control = &plan->query->control,
                                       .fields = &plan->fields}};

    if (plan->column_count == 0 ||
        !iql_stage_open(&stage, plan, &demand.request)) {
        return;
    }
    input.order = choose_input_order(&stage, demand.order);
    open_sorter(&sorter, &demand,
                plan->has_aggregates
                    ? !stage.has_one_group || demand.order != order_of(plan)
                    : demand.order != input.order);
    stage.output = demand.request.sink;
    stage.range = iql_own_range(plan, demand.range);
    for (; stage.lookback <= IQL_TRANSFORM_MAX; stage.lookback++) {
        if (needs_pass(plan, stage.lookback)) {
            input.range = iql_look_back(plan, stage.range, stage.lookback);
            read_sources(plan, input);
        }
    }
    if (plan->has_aggregates && iql_is_ok(plan->query)) {
        iql_stage_finish(&stage);
    }
    iql_groups_free(&stage.groups);
    close_sorter(plan->query, &sorter);
}

/* NOLINTEND(misc-no-recursion) */

/* Aggregates come series by series, and other rows by time. */
void iql_select_rows(const struct iql_plan *plan, struct qres_cell name,
                     struct row_sink *sink, bool is_ordered) {
    struct demand demand = {
        .measurement = name,
        .range = ALL_TIME,
        .order = plan->has_aggregates || !is_ordered ? ROWS_UNORDERED
                                                     : order_of(plan),
        .request = {.sink = sink, .control = &plan->query->control}};
    struct row_sorter sorter;
    const uint32_t *order;

    open_sorter(&sorter, &demand, plan->dimensions.count != 0);
    sorter.value_count = plan->column_count;
    run_plan(plan, demand);
    order = iql_order_series(plan, &sorter.keys);
    if (order != NULL) {
        (void)iql_check(plan->query, row_sorter_group(&sorter, order));
    }
    close_sorter(plan->query, &sorter);
}

static void write_measurement(const struct iql_plan *plan,
                              struct qres_cell name,
                              struct iql_output *output) {
    iql_output_begin_table(
        output,
        (struct iql_table){.name = name,
                           .columns = plan->columns,
                           .plan = plan,
                           .is_one_of_many = iql_has_many_measurements(plan)});
    iql_select_rows(plan, name, &output->sink, true);
}

void iql_select(struct iql_query *query, struct iql_statement *statement,
                struct iql_output *output) {
    const struct iql_block *mark = query->blocks;
    const struct iql_plan *plan = iql_plan(query, statement);
    uint32_t count = plan == NULL ? 0 : plan->measurements.count;

    for (uint32_t i = 0; i < count && iql_is_ok(query); i++) {
        write_measurement(plan,
                          name_table_at(&plan->measurements, plan->is_descending
                                                                 ? count - 1 - i
                                                                 : i),
                          output);
    }
    iql_release(query, mark);
}
