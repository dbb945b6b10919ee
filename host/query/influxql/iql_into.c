/*
 * iql_into.c: stores the result of a SELECT in a measurement.
 *
 * Module: query/influxql. Spec: spec/continuous.md 1. Rows pass through
 * unsorted and leave in batches, so a copy needs the same memory whatever its
 * size.
 */
#include "query_influxql_private.h"

#include <math.h>

#include "databases.h"
#include "row_delivery.h"
#include "series_store.h"
#include "state_file.h"
#include "store_row.h"
#include "stream_catalog.h"
#include "stream_delete.h"

/* ---- databases and policies --------------------------------------------- */

static struct iql_source with_defaults(const struct iql_query *query,
                                       const struct database_catalog *catalog,
                                       struct iql_source place,
                                       const char *database) {
    const char *policy = query->request->policy;
    const struct database *found;

    place.database = place.database != NULL ? place.database : database;
    found = database_find(catalog, place.database);
    if (place.policy == NULL) {
        place.policy = policy != NULL && policy[0] != '\0' ? policy
                       : found != NULL ? found->default_policy
                                       : POLICY_AUTOGEN;
    }
    return place;
}

void iql_complete_place(struct iql_query *query,
                        const struct database_catalog *catalog,
                        struct iql_source *place, const char *database) {
    const struct iql_source full =
        with_defaults(query, catalog, *place, database);
    const struct database *found;

    place->database = full.database;
    place->policy =
        (const char *)iql_copy(query, qres_cell_of(full.policy)).text;
    found = database_find(catalog, place->database);
    if (place->database[0] == '\0') {
        iql_fail(query, "database name required; name it in the request, or "
                        "write INTO DATABASE..MEASUREMENT");
    } else if (found == NULL) {
        iql_fail(query, "database not found: %.80s", place->database);
    } else if (database_find_policy(found, place->policy) == NULL) {
        iql_fail(query, "retention policy not found: %.80s.%.80s",
                 place->database, place->policy);
    }
}

/* Where there are no databases, the result is a shared stream. */
static void resolve_into_target(struct iql_query *query,
                                struct iql_statement *statement) {
    const char *database = iql_catalog_database(query, statement);
    struct iql_source *target = statement->target;
    const struct database_catalog *catalog = iql_catalog_databases(query);

    if (!scope_has_database(query->request->scope, target->database != NULL
                                                       ? target->database
                                                       : database)) {
        iql_fail(query, SCOPE_REFUSAL);
    } else if (catalog != NULL) {
        bool has_database = target->database != NULL ||
                            target->policy != NULL || database[0] != '\0';

        for (size_t i = 0; i < catalog->databases.count; i++) {
            has_database |= !catalog->databases.items[i].is_dropped;
        }
        if (has_database) {
            iql_complete_place(query, catalog, target, database);
        } else {
            target->database = target->policy = "";
        }
    }
}

/* ---- rows --------------------------------------------------------------- */

/* The last stage, for the rows of one measurement. */
struct into_stage {
    struct row_sink sink;
    const struct iql_plan *plan;
    struct qres_cell source;      /* its measurement */
    struct qres_cell measurement; /* of the target */
    bool is_continuous;
    struct qres_buffer key;
    bool has_rows; /* with that key */
    uint64_t series_count;
    uint64_t row_count;
    int64_t last_ns; /* in this series of the source; or INT64_MIN */
    bool has_equal_times;
    /* The last row waits, with its builder, until the next one is known. */
    struct series_builder builder;
    struct series_builder last_builder;
    struct series_row last;
    struct row_delivery delivery;
};

static int select_into_key(struct row_sink *sink, struct qres_cell key,
                           bool *is_wanted) {
    struct into_stage *into = (struct into_stage *)sink;

    *is_wanted = true;
    into->last_ns = INT64_MIN;
    if (qres_cell_same(key, qres_buffer_view(&into->key))) {
        return QRES_OK;
    }
    into->series_count += into->has_rows;
    into->has_rows = false;
    into->key.size = 0;
    return qres_buffer_put(&into->key, key.text, key.size);
}

/* The tags in the arguments of top() and bottom() stay tags. */
static bool is_ranked_tag(const struct iql_plan *plan,
                          const struct iql_node *column) {
    if (column->kind != IQL_SELECTED_TAG || iql_call_count(plan) == 0) {
        return false;
    }
    for (const struct iql_node *tag = iql_calls(plan)->argument->next;
         tag != NULL; tag = tag->next) {
        if (tag->kind == IQL_SELECTED_TAG && tag->slot == column->slot) {
            return true;
        }
    }
    return false;
}

static void build_into_row(struct into_stage *into,
                           const struct series_value *value) {
    series_builder_reset(&into->builder);
    series_builder_key(&into->builder, iql_buffer_text(&into->key));
    for (const struct iql_node *column = into->plan->columns; column != NULL;
         column = column->next, value++) {
        if (value->type == SERIES_NULL ||
            (value->type == SERIES_FLOAT && !isfinite(value->real) &&
             column->kind != IQL_FIELD)) {
            continue;
        }
        if (is_ranked_tag(into->plan, column)) {
            series_builder_tag(&into->builder, column->name, value->text);
        } else {
            series_builder_field(&into->builder, column->alias, *value);
        }
    }
}

static int deliver_last_row(struct into_stage *into, struct fault *fault) {
    return into->row_count != 0 && fault->result == QRES_OK
               ? row_delivery_put(&into->delivery, &into->last, fault)
               : fault->result;
}

/* Whether the rows are aggregates, or a copy of summaries such as a rename. */
static bool stores_summaries(const struct into_stage *into) {
    const struct iql_plan *plan = into->plan;
    struct name_table sources = {0};
    bool is_aggregate = iql_call_count(plan) != 0 || plan->has_subquery;
    bool is_summary = true;

    iql_catalog_streams(plan->query, plan->statement, into->source, &sources);
    for (uint32_t i = 0; i < sources.count; i++) {
        const char *stream = (const char *)name_table_at(&sources, i).text;

        is_summary &= strcmp(stream, into->delivery.stream) != 0 &&
                      (is_aggregate ||
                       platform_exists(STATE_PATH(
                           SUMMARY_MARK_PATH, into->delivery.state, stream)));
    }
    name_table_free(&sources);
    return is_summary;
}

/* Filling a gap in a sensor's stream must not make it outlast all others. */
static int mark_summaries(const struct into_stage *into, struct fault *fault) {
    const char *state = into->delivery.state;
    const char *stream = into->delivery.stream;
    const char *path = STATE_PATH(SUMMARY_MARK_PATH, state, stream);
    struct dropped_probe probe = {0};
    bool is_marked =
        !platform_exists(path) && stores_summaries(into) &&
        (into->is_continuous || !series_store_exists(state, stream) ||
         stream_is_dropped(&probe, state, stream));

    series_log_free(&probe.log);
    return is_marked ? state_file_mark(path, fault) : QRES_OK;
}

static int put_into_row(struct row_sink *sink, int64_t time_ns,
                        const struct series_value *values) {
    struct into_stage *into = (struct into_stage *)sink;
    const struct iql_statement *statement = into->plan->statement;
    struct iql_query *query = into->plan->query;
    struct fault *fault = &query->control.fault;
    struct series_row row = {.time_ns = time_ns + (time_ns == INT64_MIN),
                             .has_own_time = true,
                             .is_point = true};
    struct series_builder spare = into->last_builder;

    into->has_rows = true;
    build_into_row(into, values);
    if (!iql_is_ok(query) ||
        !iql_limit_has(statement->series, into->series_count) ||
        (into->builder.fields.count == 0 &&
         into->builder.fault.result == QRES_OK)) {
        return fault->result;
    }
    RETURN_IF_ERROR(series_builder_finish(&into->builder, &row, fault));
    /* Copied rows of one series and time must not replace each other. */
    if (row.time_ns == into->last_ns && iql_call_count(into->plan) == 0 &&
        !into->plan->has_subquery) {
        into->has_equal_times = true;
        into->last.is_point = row.is_point = row.key.size == 0;
    }
    RETURN_IF_ERROR(deliver_last_row(into, fault));
    into->last = row;
    into->last_ns = row.time_ns;
    into->last_builder = into->builder;
    into->builder = spare;
    if (into->row_count++ == 0) {
        RETURN_IF_ERROR(database_stream_for_write(
            into->delivery.state, statement->target->database,
            statement->target->policy, into->measurement, into->delivery.stream,
            fault));
        RETURN_IF_ERROR(mark_summaries(into, fault));
    }
    return QRES_OK;
}

static uint64_t store_measurement(const struct iql_plan *plan,
                                  struct qres_cell name, bool is_continuous) {
    const struct iql_node *target = plan->statement->target->measurement;
    const struct iql_limit series = plan->statement->series;
    struct iql_query *query = plan->query;
    const struct iql_block *mark = query->blocks;
    uint64_t point_count = query->point_count;
    struct into_stage into = {
        .sink = {.select_key = select_into_key, .put_row = put_into_row},
        .plan = plan,
        .last_ns = INT64_MIN,
        .source = name,
        .is_continuous = is_continuous,
        .measurement = target != NULL ? target->name : name,
        .delivery.state = query->request->state};

    if (!scope_has_measurement(query->request->scope, into.measurement)) {
        iql_fail(query, SCOPE_REFUSAL);
        return 0;
    }
    iql_select_rows(plan, name, &into.sink,
                    series.count != 0 || series.offset != 0);
    if (iql_is_ok(query) && into.has_equal_times) {
        iql_warn(query,
                 "%.*s has rows with equal tags and time; the copy merges "
                 "those that have no tags or no differing values",
                 IQL_SHOWN(name));
    }
    (void)deliver_last_row(&into, &query->control.fault);
    (void)row_delivery_close(&into.delivery, &query->control.fault);
    series_builder_free(&into.builder);
    series_builder_free(&into.last_builder);
    qres_buffer_free(&into.key);
    iql_release(query, mark);
    query->point_count = point_count;
    return into.row_count;
}

uint64_t iql_store_result(struct iql_query *query,
                          struct iql_statement *statement, bool is_continuous) {
    const struct iql_node *target = statement->target->measurement;
    const struct iql_block *mark = query->blocks;
    struct iql_plan *plan;
    uint64_t count = 0;

    if (target != NULL && target->name.size == 0) {
        iql_fail(query, "INTO requires a measurement name");
    }
    iql_catalog_close(query); /* an earlier snapshot may be outdated */
    resolve_into_target(query, statement);
    query->is_storing = true;
    plan = iql_is_ok(query) ? iql_plan(query, statement) : NULL;
    query->is_storing = false;
    if (plan != NULL && plan->fill == FILL_NULL) {
        plan->fill = FILL_NONE; /* not even count() stores empty buckets */
    }
    for (uint32_t i = 0;
         plan != NULL && iql_is_ok(query) && i < plan->measurements.count;
         i++) {
        count += store_measurement(plan, name_table_at(&plan->measurements, i),
                                   is_continuous);
    }
    iql_release(query, mark);
    return count;
}

/* A rename must not drop rows or rollups that the copy lacks. */
static void stop_before_deletion(struct iql_query *query,
                                 const struct iql_statement *later) {
    for (; later != NULL && query->warnings.count != 0; later = later->next) {
        if (later->access == IQL_CHANGES && later->kind != IQL_SELECT) {
            iql_fail(query, "the copy may be incomplete, so %s was not run: %s",
                     later->form->keywords,
                     (const char *)name_table_at(&query->warnings, 0).text);
        }
    }
}

void iql_select_into(struct iql_query *query, struct iql_statement *statement,
                     struct iql_output *output) {
    static const struct iql_node column = {
        .alias = {(const uint8_t *)"written", sizeof "written" - 1}};
    const struct series_value count =
        value_of_integer((int64_t)iql_store_result(query, statement, false));
    /* The output keeps its table until the end of the statement. */
    struct iql_plan *plan = iql_allocate(query, sizeof *plan, NULL);
    struct iql_statement *plain = iql_make_statement(query);

    stop_before_deletion(query, statement->next);
    if (plan == NULL || !iql_is_ok(query)) {
        return;
    }
    plan->statement = plain;
    plan->time_name = qres_cell_of("time");
    iql_output_begin_table(output,
                           (struct iql_table){.name = qres_cell_of("result"),
                                              .columns = &column,
                                              .plan = plan});
    (void)iql_check(query, output->sink.put_row(&output->sink, 0, &count));
}
