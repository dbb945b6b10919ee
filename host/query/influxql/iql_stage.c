/*
 * iql_stage.c: filters the input rows of a SELECT, and passes or aggregates
 * them.
 *
 * Module: query/influxql.
 */
#include "hour_rollup.h"
#include "query_influxql_private.h"
#include "series_run.h"

static int select_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    struct iql_stage *stage = (struct iql_stage *)sink;
    struct iql_key found = iql_groups_find(&stage->groups, key);

    stage->group = found.group;
    stage->scope.tags = found.tags;
    stage->bucket = NULL;
    *is_wanted = found.group != NULL &&
                 !iql_limit_is_reached(stage->plan->statement->rows,
                                       found.group->row_count);
    if (*is_wanted && !stage->plan->has_aggregates &&
        iql_is_ok(stage->plan->query)) {
        return stage->output->select_key(stage->output, found.group->key,
                                         is_wanted);
    }
    return iql_result(stage->plan->query);
}

static inline bool accept_row(struct iql_stage *stage,
                              const struct series_value *values) {
    const struct iql_plan *plan = stage->plan;

    stage->scope.fields = values;
    return query_control_step(&plan->query->control) == QRES_OK &&
           (plan->row_condition == NULL ||
            iql_holds(stage->scope, plan->row_condition));
}

/* The argument of a call, possibly in `room`; NULL if the call ignores it. */
static inline const struct series_value *
read_argument(const struct iql_input *input, struct series_value *room) {
    const struct iql_node *argument = input->call->argument;
    const struct series_value *value = room;

    if (argument->kind == IQL_FIELD && argument->cast == 0) {
        value = &input->scope->fields[argument->slot];
    } else {
        *room = iql_evaluate(input->scope, argument);
    }
    return (input->call->accepted_types >> value->type & 1) != 0 ? value : NULL;
}

/* ---- output ------------------------------------------------------------- */

struct series_value iql_fill_constant(const struct iql_plan *plan,
                                      enum series_type type) {
    return plan->fill != FILL_NUMBER ? NULL_VALUE
           : type == SERIES_BOOLEAN  ? value_of_boolean(false)
           : type == SERIES_STRING
               ? value_of_text(qres_cell_of(""))
               : iql_convert(plan->statement->fill_value, type);
}

void iql_stage_set_result(struct iql_stage *stage, size_t call,
                          const struct series_value *value) {
    const struct iql_plan *plan = stage->plan;
    struct series_value *previous = &stage->group->calls[call].previous;

    if (value != NULL) {
        *previous = *value;
    } else if (plan->fill != FILL_PREVIOUS) {
        *previous = iql_fill_constant(plan, iql_calls(plan)[call].type);
    }
    stage->results[call] = *previous;
}

/* fill() also replaces the nulls of fields that are selected directly. */
static void fill_fields(struct iql_stage *stage) {
    const struct iql_plan *plan = stage->plan;
    struct iql_row *previous = stage->group->previous;

    for (uint32_t i = 0; i < plan->selected_count; i++) {
        const struct series_value *value = &stage->scope.fields[i];

        stage->filled[i] =
            value->type != SERIES_NULL ? *value
            : previous != NULL
                ? previous->fields[i]
                : iql_fill_constant(
                      plan, iql_field_type(&plan->schema,
                                           name_table_at(&plan->fields, i)));
    }
    stage->scope.fields = stage->filled;
    if (plan->fill == FILL_PREVIOUS) {
        struct iql_row *copy = iql_row_copy(plan, &stage->scope);

        if (copy != NULL) {
            stage->scope.fields = copy->fields;
            stage->group->previous = copy;
            iql_row_free(plan->query, previous);
        }
    }
}

void iql_stage_emit(struct iql_stage *stage, int64_t time_ns) {
    const struct iql_plan *plan = stage->plan;

    if (plan->has_bare_names &&
        (plan->fill == FILL_PREVIOUS || plan->fill == FILL_NUMBER)) {
        fill_fields(stage);
    }
    for (uint32_t i = 0; i < stage->column_count; i++) {
        if (stage->columns[i] != NULL) {
            stage->values[i] = iql_evaluate(&stage->scope, stage->columns[i]);
        }
    }
    if (iql_is_ok(plan->query)) {
        (void)iql_check(
            plan->query,
            stage->output->put_row(stage->output, time_ns, stage->values));
    }
}

/* ---- rows that pass through --------------------------------------------- */

/* LIMIT counts the results of each call. Returns whether any has one. */
static bool transform_row(struct iql_stage *stage, int64_t time_ns) {
    const struct iql_plan *plan = stage->plan;
    struct iql_group *group = stage->group;
    bool has_any = false;

    group->row_count = UINT64_MAX;
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_input input = {plan, &iql_calls(plan)[i],
                                        &stage->scope};
        struct iql_progress *progress = &group->calls[i];
        struct iql_point point = {
            time_ns, iql_evaluate(&stage->scope, input.call->argument), NULL};
        bool has_result =
            iql_transform(&input, progress->histories, &point) &&
            iql_limit_has(plan->statement->rows, progress->result_count++);

        iql_stage_set_result(stage, i, has_result ? &point.value : NULL);
        has_any |= has_result;
        if (progress->result_count < group->row_count) {
            group->row_count = progress->result_count;
        }
    }
    return has_any;
}

static bool has_selected_value(const struct iql_plan *plan,
                               const struct series_value *values) {
    for (const struct iql_node *column = plan->columns;
         plan->has_subquery && column != NULL; column = column->next) {
        if (column->type != SERIES_NULL) {
            return true;
        }
    }
    for (uint32_t i = 0; i < plan->selected_count; i++) {
        if (values[i].type != SERIES_NULL) {
            return true;
        }
    }
    return false;
}

static int pass_row(struct row_sink *sink, int64_t time_ns,
                    const struct series_value *values) {
    struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_plan *plan = stage->plan;
    struct iql_limit limit = plan->statement->rows;

    if (has_selected_value(plan, values) && accept_row(stage, values) &&
        (iql_call_count(plan) != 0
             ? transform_row(stage, time_ns)
             : iql_limit_has(limit, stage->group->row_count++))) {
        iql_stage_emit(stage, time_ns);
        sink->is_complete =
            stage->output->is_complete ||
            (stage->has_one_group &&
             iql_limit_is_reached(limit, stage->group->row_count));
    }
    return iql_result(plan->query);
}

/* ---- rows that are aggregated ------------------------------------------- */

/* A row is mostly in the bucket of the previous row, or in the one after it. */
static inline bool find_bucket(struct iql_stage *stage, int64_t time_ns) {
    struct iql_group *group = stage->group;

    if (stage->bucket != NULL &&
        ns_range_has(iql_bucket_range(stage->bucket), time_ns)) {
        return true;
    }
    if (stage->bucket != NULL && group->current + 1 < group->bucket_count &&
        ns_range_has(iql_bucket_range(stage->bucket + stage->plan->bucket_size),
                     time_ns)) {
        stage->bucket += stage->plan->bucket_size;
        group->current++;
        return true;
    }
    stage->bucket = iql_group_bucket(
        stage->plan, group, iql_bucket(&stage->plan->buckets, time_ns));
    return stage->bucket != NULL;
}

static int aggregate_row(struct row_sink *sink, int64_t time_ns,
                         const struct series_value *values) {
    struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_plan *plan = stage->plan;
    size_t count = accept_row(stage, values) ? iql_call_count(plan) : 0;
    size_t used_count = 0;

    for (size_t i = 0; i < count && iql_is_ok(plan->query); i++) {
        const struct iql_call *call = &iql_calls(plan)[i];
        const struct iql_input input = {plan, call, &stage->scope};
        struct series_value room;
        const struct series_value *value = read_argument(&input, &room);

        if (value == NULL || call->lookback != stage->lookback) {
            continue;
        }
        if (call->aggregate->function->id == FN_INTEGRAL) {
            iql_integral_add(
                &input,
                &stage->group->calls[i].histories[call->transform_count],
                &(struct iql_point){time_ns, *value, NULL});
        } else if (find_bucket(stage, time_ns)) {
            iql_aggregate_add(&input, stage->bucket + call->offset, time_ns,
                              value);
        }
        sink->is_complete |= stage->stops_at_first_row && ++used_count == count;
    }
    return iql_result(plan->query);
}

/* Most panels aggregate plain fields, and have conditions only on tags. */
static bool accepts_runs(const struct iql_plan *plan) {
    for (size_t i = 0; plan->has_aggregates && i < iql_call_count(plan); i++) {
        const struct iql_call *call = &iql_calls(plan)[i];

        if (call->argument->kind != IQL_FIELD || call->argument->cast != 0 ||
            call->aggregate->function->id == FN_INTEGRAL) {
            return false;
        }
    }
    return plan->has_aggregates && plan->row_condition == NULL &&
           !plan->has_bare_names;
}

/* A bucket is created only for a value. */
static void aggregate_column(struct iql_stage *stage,
                             const struct iql_call *call,
                             const struct series_run *run,
                             const struct run_column *column) {
    const struct iql_input input = {stage->plan, call, &stage->scope};
    struct series_run part = *run;

    for (; part.first < run->end; part.first = part.end) {
        struct ns_range bucket;
        size_t end = part.end = part.first + 1;

        if (column->marks[part.first] == 0) {
            continue;
        }
        if (!find_bucket(stage, run->times_ns[part.first])) {
            return;
        }
        bucket = iql_bucket_range(stage->bucket);
        while (end < run->end && ns_range_has(bucket, run->times_ns[end])) {
            end++;
        }
        part.end = end;
        iql_aggregate_add_cells(&input, stage->bucket + call->offset, &part,
                                column);
    }
}

static int aggregate_run(struct row_sink *sink, const struct series_run *run) {
    struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_plan *plan = stage->plan;

    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_call *call = &iql_calls(plan)[i];

        for (size_t k = 0;
             k < run->column_count && call->lookback == stage->lookback; k++) {
            const struct run_column *column = &run->columns[k];

            if (column->field == call->argument->slot &&
                (call->accepted_types >> column->type & 1) != 0) {
                aggregate_column(stage, call, run, column);
            }
        }
    }
    return iql_result(plan->query);
}

struct ns_range iql_stage_beyond_selected(struct row_sink *sink) {
    const struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_plan *plan = stage->plan;
    struct ns_range needed = NO_SPAN;

    if (stage->group->bucket_count == 0) {
        return ALL_TIME;
    }
    for (size_t i = 0; i < iql_call_count(plan); i++) {
        const struct iql_call *call = &iql_calls(plan)[i];
        const struct iql_point *point =
            (void *)(iql_bucket_at(plan, stage->group, 0) + call->offset);

        needed = ns_range_join(
            needed, point->value.type == SERIES_NULL ? ALL_TIME
                    : call->aggregate->function->id == FN_FIRST
                        ? (struct ns_range){INT64_MIN, point->time_ns}
                        : (struct ns_range){point->time_ns, INT64_MAX});
    }
    return needed;
}

struct ns_range iql_stage_latest_buckets(struct row_sink *sink) {
    const struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_limit limit = stage->plan->statement->rows;
    struct iql_group *group = stage->group;

    if (group->bucket_count < limit.offset + limit.count) {
        return ALL_TIME;
    }
    if (group->needed.last != INT64_MAX) {
        group->needed = (struct ns_range){INT64_MAX, INT64_MAX};
        for (size_t i = 0; i < group->bucket_count; i++) {
            group->needed = ns_range_join(
                group->needed,
                iql_bucket_range(iql_bucket_at(stage->plan, group, i)));
        }
    }
    return group->needed;
}

static int aggregate_hour(struct row_sink *sink, int64_t hour_ns,
                          const struct hour_rollup *rollups) {
    struct iql_stage *stage = (struct iql_stage *)sink;
    const struct iql_plan *plan = stage->plan;

    for (size_t i = 0; i < iql_call_count(plan) && find_bucket(stage, hour_ns);
         i++) {
        const struct iql_call *call = &iql_calls(plan)[i];

        if (call->lookback == stage->lookback) {
            iql_aggregate_merge(&(struct iql_input){plan, call, &stage->scope},
                                stage->bucket + call->offset,
                                &rollups[call->argument->slot]);
        }
    }
    return iql_result(plan->query);
}

bool iql_stage_open(struct iql_stage *stage, const struct iql_plan *plan,
                    const struct row_request *output) {
    uint32_t count =
        plan->parent == NULL ? plan->column_count : output->fields->count;
    size_t value_count = count + iql_call_count(plan) + plan->fields.count;
    uint32_t index = 0;

    *stage = (struct iql_stage){
        .sink = {.select_key = select_key,
                 .put_row = plan->has_aggregates ? aggregate_row : pass_row,
                 .put_run = accepts_runs(plan) ? aggregate_run : NULL,
                 .put_hour = aggregate_hour},
        .plan = plan,
        .has_one_group = true,
        .groups.plan = plan,
        .output = output->sink,
        .column_count = count};
    stage->columns = iql_allocate(plan->query, count * sizeof(void *), NULL);
    stage->values =
        iql_allocate(plan->query, value_count * sizeof *stage->values, NULL);
    if (stage->columns == NULL || stage->values == NULL ||
        !iql_add_points(plan->query, value_count)) {
        return false;
    }
    stage->results = stage->values + count;
    stage->filled = stage->results + iql_call_count(plan);
    stage->scope =
        (struct iql_scope){.query = plan->query, .results = stage->results};
    for (const struct iql_node *column = plan->columns; column != NULL;
         column = column->next) {
        uint32_t slot = plan->parent == NULL
                            ? index++
                            : name_table_find(output->fields, column->alias);

        if (slot != NAME_NONE && stage->columns[slot] == NULL) {
            stage->columns[slot] = column;
        }
    }
    for (; plan != NULL; plan = plan->parent) {
        stage->has_one_group &= plan->dimensions.count == 0;
    }
    return true;
}
