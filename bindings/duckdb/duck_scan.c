/*
 * duck_scan.c: distributes row groups over DuckDB's threads and emits rows.
 *
 * Module: duckdb.
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "duck_extension.h"

#define SEARCH_MAX_MS 250 /* CPU time without output; see find_rows */

/* The source of one vector of the output. */
struct output {
    const struct duck_column *column; /* NULL: the file name */
    size_t cells;                     /* index in a batch */
};

/* One execution of a bound call, shared by its threads. */
struct execution {
    const struct duck_table *table;
    struct qres_dataset *dataset;
    const struct qres_dataset_info *info;
    struct output *outputs;
    uint64_t output_count;
    const char **names; /* NULL-terminated and distinct */
    _Atomic uint64_t next_group;
};

/* The state of one thread. */
struct worker {
    struct execution *execution;
    struct qres_scan *scans[2]; /* without and with filters; opened on demand */
    struct qres_scan *scan;     /* that of the current row group, or NULL */
    uint64_t group;
    struct qres_batch batch;
    uint64_t row; /* the next one to emit */
};

/* ---- executions ---------------------------------------------------------- */

static void free_execution(void *state) {
    struct execution *execution = state;

    qres_dataset_close(execution->dataset);
    free(execution->outputs);
    free(execution->names);
    free(execution);
}

/* Whether the files still have a column with the type that it was bound to. */
static bool has_column(const struct qres_dataset_info *info,
                       const struct duck_column *column, uint64_t guess) {
    for (uint64_t i = 0; i < info->field_count; i++) {
        uint64_t at = (guess + i) % info->field_count;

        if (strcmp(info->fields[at].name, column->name) == 0) {
            struct duck_column now =
                duck_column_of(&info->fields[at], &info->types[at],
                               column->conversion != CONVERT_NS_TO_US);

            return now.kind == column->kind && now.type == column->type &&
                   now.factor == column->factor &&
                   now.precision == column->precision;
        }
    }
    return false;
}

static void plan_outputs(struct execution *execution, struct duck_call call,
                         duck_info info) {
    const struct duck_table *table = execution->table;
    uint64_t count = 0;

    duck.init_global_get_column_count(info, &count, call.error);
    execution->output_count = count;
    execution->outputs = duck_calloc(call, count, sizeof *execution->outputs);
    execution->names = duck_calloc(call, count + 1, sizeof *execution->names);
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        struct output *output = &execution->outputs[i];
        uint64_t index = UINT64_MAX;

        duck.init_global_get_column_index(info, i, &index, call.error);
        if (index >= table->column_count) {
            continue;
        }
        output->column = &table->columns[index];
        while (execution->names[output->cells] != NULL &&
               execution->names[output->cells] != output->column->name) {
            output->cells++;
        }
        execution->names[output->cells] = output->column->name;
        if (!has_column(execution->info, output->column, index)) {
            duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                      "%s: column \"%s\" was removed or has changed its type; "
                      "prepare the statement again",
                      table->paths[0], output->column->name);
        }
    }
}

static void on_execution(duck_info info, duck_context context,
                         duck_error *error) {
    const struct duck_call call = {context, error};
    struct execution *execution = duck_calloc(call, 1, sizeof *execution);
    struct duck_opaque owner = {execution, free_execution, NULL};
    struct duck_table *table;
    uint64_t groups;
    void *state;

    if (execution == NULL ||
        duck.init_global_get_bind_data(info, &state, error) != 0 ||
        duck.init_global_set_global_state(info, &owner, error) != 0) {
        free(execution);
        return;
    }
    execution->table = table = state;
    /* DuckDB reuses the plan of a prepared statement, but files change. */
    execution->dataset = atomic_exchange(&table->dataset, NULL);
    if (execution->dataset == NULL) {
        execution->dataset = duck_table_open(table, call);
    }
    if (execution->dataset == NULL) {
        return;
    }
    execution->info = qres_dataset_describe(execution->dataset);
    groups = execution->info->group_count;
    duck.init_global_set_max_threads(info, groups != 0 ? groups : 1, error);
    plan_outputs(execution, call, info);
}

static void on_progress(duck_info info, duck_context context,
                        duck_error *error) {
    void *state;

    (void)context;
    if (duck.progress_get_global_state(info, &state, error) == 0 &&
        state != NULL) {
        const struct execution *execution = state;
        double started = (double)execution->next_group;

        duck.progress_set_progress(
            info, started / (double)(execution->info->group_count + 1), error);
    }
}

/* ---- workers ------------------------------------------------------------- */

static void free_worker(void *state) {
    struct worker *worker = state;

    qres_scan_close(worker->scans[0]);
    qres_scan_close(worker->scans[1]);
    free(worker);
}

static void on_worker(duck_info info, duck_context context, duck_error *error) {
    const struct duck_call call = {context, error};
    struct worker *worker = duck_calloc(call, 1, sizeof *worker);
    struct duck_opaque owner = {worker, free_worker, NULL};
    void *state;

    if (worker == NULL ||
        duck.init_local_get_global_state(info, &state, error) != 0 ||
        duck.init_local_set_local_state(info, &owner, error) != 0) {
        free(worker);
        return;
    }
    worker->execution = state;
}

/* Returns false at the end of the table, and after an error. */
static bool claim_group(struct worker *worker, struct duck_call call,
                        bool is_filtered) {
    struct execution *execution = worker->execution;
    const struct duck_table *table = execution->table;
    const struct qres_query query = {
        .names = execution->names,
        .start = table->texts[PARAMETER_START],
        .stop = table->texts[PARAMETER_STOP],
        .filters = table->filters.list,
        .filter_count = is_filtered ? table->filters.count : 0};
    struct qres_scan **scan = &worker->scans[is_filtered];
    uint64_t group = atomic_fetch_add(&execution->next_group, 1);
    struct qres_error error;

    if (group >= execution->info->group_count) {
        return false;
    }
    if (*scan == NULL &&
        qres_scan_open(execution->dataset, &query, scan, &error) != QRES_OK) {
        return duck_fail_library(call, &error);
    }
    worker->scan = *scan;
    worker->group = group;
    qres_scan_seek(*scan, group, group + 1);
    return true;
}

static int64_t thread_time_ms(void) {
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/*
 * Fetches the next batch that has rows; returns false at the end or on error.
 * DuckDB checks for cancellation only when it receives rows, so a long search
 * passes one row group unfiltered, and DuckDB filters that itself.
 */
static bool find_rows(struct worker *worker, struct duck_call call) {
    int64_t deadline_ms = thread_time_ms() + SEARCH_MAX_MS;

    while (worker->scan != NULL ||
           claim_group(worker, call, thread_time_ms() < deadline_ms)) {
        const struct qres_batch *batch;
        struct qres_error error;
        int result;

        duck_notices_route(&call);
        result = qres_scan_next(worker->scan, &batch, &error);
        duck_notices_route(NULL);
        if (result != QRES_OK) {
            return duck_fail_library(call, &error);
        }
        if (duck_has_failed(call)) {
            return false;
        }
        if (batch->row_count != 0) {
            worker->batch = *batch;
            worker->row = 0;
            return true;
        }
        worker->scan = NULL;
    }
    return false;
}

static void fill_filename(struct duck_call call, const struct duck_slice *slice,
                          duck_vector vector) {
    struct duck_str path = duck_str_of(slice->path);
    duck_factory factory = NULL;
    duck_value value = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    if (duck.value_create_varchar(factory, &path, &value, call.error) == 0) {
        duck.vector_make_constant(vector, value, slice->count, call.error);
    }
    duck.value_destroy(&value);
}

static void emit_rows(struct worker *worker, struct duck_call call,
                      duck_data_chunk chunk) {
    const struct execution *execution = worker->execution;
    const struct qres_dataset_info *info = execution->info;
    uint64_t left = worker->batch.row_count - worker->row;
    struct duck_slice slice = {
        .path = info->paths[info->groups[worker->group].file],
        .first = (size_t)worker->row};
    uint64_t capacity = 0;

    duck.data_chunk_get_capacity(chunk, &capacity, call.error);
    slice.count = (size_t)(left < capacity ? left : capacity);
    worker->row += slice.count;
    for (uint64_t i = 0; i < execution->output_count; i++) {
        const struct output *output = &execution->outputs[i];
        duck_vector vector = NULL;

        duck.data_chunk_get_vector(chunk, i, &vector, call.error);
        if (output->column == NULL) {
            fill_filename(call, &slice, vector);
            continue;
        }
        slice.cells = &worker->batch.cells[output->cells];
        if (!duck_column_fill(output->column, call, &slice, vector)) {
            return;
        }
    }
}

static void on_chunk(duck_info info, duck_context context, duck_error *error) {
    const struct duck_call call = {context, error};
    struct worker *worker;
    duck_data_chunk chunk;
    void *state;

    if (duck.exec_get_local_state(info, &state, error) != 0 ||
        duck.exec_get_output_chunk(info, &chunk, error) != 0) {
        return;
    }
    worker = state;
    if (worker->row < worker->batch.row_count || find_rows(worker, call)) {
        emit_rows(worker, call, chunk);
    }
}

/* DuckDB restores the order of the rows from this index. */
static void on_batch_index(duck_info info, duck_context context,
                           duck_error *error) {
    void *state;

    (void)context;
    if (duck.partition_data_get_local_state(info, &state, error) == 0) {
        const struct worker *worker = state;

        duck.partition_data_set_batch_index(info, worker->group, error);
    }
}

void duck_scan_register(duck_table_function function, duck_error *error) {
    duck.set_init_global_callback(function, on_execution, error);
    duck.set_init_local_callback(function, on_worker, error);
    duck.set_exec_callback(function, on_chunk, error);
    duck.set_partition_data_callback(function, on_batch_index, error);
    duck.set_progress_callback(function, on_progress, error);
    duck.set_projection_pushdown(function, true, error);
}
