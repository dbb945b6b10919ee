/*
 * duck_scan.c: distributes row groups over DuckDB's threads and emits rows.
 *
 * Module: duckdb.
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "duck_extension.h"

#define SEARCH_MAX_MS       250  /* CPU time without output; see find_rows */
#define DICTIONARY_ROWS_MIN 1024 /* of a batch; fewer are copied faster */

/* The source of one vector of the output. */
struct scan_output {
    const struct duck_column *column; /* NULL: DuckDB only counts the rows */
    size_t cells;                     /* index in a batch */
};

/* One execution of a bound call, shared by its threads. */
struct duck_execution {
    const struct duck_table *table;
    struct duck_source *source;
    const struct qres_dataset_info *info;
    struct scan_output *outputs;
    uint64_t output_count;
    const char **names; /* NULL-terminated and distinct */
    _Atomic uint64_t next_group;
};

/* The state of one thread. */
struct duck_worker {
    struct duck_execution *execution;
    struct qres_scan *scans[2]; /* without and with filters; opened on demand */
    struct qres_scan *scan;     /* that of the current row group, or NULL */
    uint64_t group;
    struct qres_batch batch;
    size_t capacity;                      /* of a vector */
    uint64_t row;                         /* the next one to emit */
    ARRAY(duck_arrow_importer) importers; /* by output; each may be NULL */
    struct duck_reader reader;
};

/* ---- executions ---------------------------------------------------------- */

void duck_execution_free(void *state) {
    struct duck_execution *execution = state;

    duck_source_close(execution->source);
    free(execution->outputs);
    free(execution->names);
    free(execution);
}

/* Whether the files still have a column with the type that it was bound to. */
static bool has_column(const struct duck_execution *execution,
                       const struct duck_column *column, uint64_t guess) {
    const struct qres_dataset_info *info = execution->info;

    for (uint64_t i = 0; i < info->field_count; i++) {
        uint64_t at = (guess + i) % info->field_count;

        if (strcmp(info->fields[at].name, column->name) == 0) {
            struct duck_column now = duck_column_of(
                execution->table, &info->fields[at], &info->types[at],
                column->conversion != CONVERT_NS_TO_US);

            return now.kind == column->kind && now.type == column->type &&
                   now.factor == column->factor &&
                   now.precision == column->precision;
        }
    }
    return false;
}

static void plan_outputs(struct duck_execution *execution,
                         struct duck_call call, duck_info info,
                         uint64_t count) {
    const struct duck_table *table = execution->table;

    execution->output_count = count;
    execution->outputs = duck_calloc(call, count, sizeof *execution->outputs);
    execution->names = duck_calloc(call, count + 1, sizeof *execution->names);
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        struct scan_output *output = &execution->outputs[i];
        uint64_t index = call.api->output_column(info, i);

        if (index >= table->column_count) {
            continue;
        }
        output->column = &table->columns[index];
        while (execution->names[output->cells] != NULL &&
               execution->names[output->cells] != output->column->name) {
            output->cells++;
        }
        execution->names[output->cells] = output->column->name;
        if (!has_column(execution, output->column, index)) {
            duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                      "%s: column \"%s\" was removed or has changed its type; "
                      "prepare the statement again",
                      table->paths[0], output->column->name);
        }
    }
}

struct duck_execution *duck_execution_open(struct duck_table *table,
                                           struct duck_call call,
                                           duck_info info,
                                           uint64_t output_count) {
    struct duck_execution *execution = duck_calloc(call, 1, sizeof *execution);

    if (execution == NULL) {
        return NULL;
    }
    execution->table = table;
    /* DuckDB reuses the plan of a prepared statement, but files change. */
    execution->source = atomic_exchange(&table->source, NULL);
    if (execution->source == NULL) {
        execution->source = duck_source_open(table, call);
    }
    if (execution->source != NULL) {
        execution->info = qres_dataset_describe(execution->source->dataset);
        plan_outputs(execution, call, info, output_count);
    }
    if (duck_has_failed(call)) {
        duck_execution_free(execution);
        return NULL;
    }
    return execution;
}

uint64_t duck_execution_threads_max(const struct duck_execution *execution) {
    return execution->info->group_count != 0 &&
                   execution->table->aggregate == DATASET_NO_AGGREGATE
               ? execution->info->group_count
               : 1;
}

double duck_execution_progress(const struct duck_execution *execution) {
    return (double)execution->next_group /
           (double)(execution->info->group_count + 1);
}

/* ---- workers ------------------------------------------------------------- */

void duck_worker_free(void *state) {
    struct duck_worker *worker = state;

    qres_scan_close(worker->scans[0]);
    qres_scan_close(worker->scans[1]);
    duck_reader_close(&worker->reader);
    for (size_t i = 0; i < worker->importers.count; i++) {
        duck.arrow_importer_destroy(&worker->importers.items[i]);
    }
    ARRAY_FREE(&worker->importers);
    free(worker);
}

struct duck_worker *duck_worker_open(struct duck_call call) {
    return duck_calloc(call, 1, sizeof(struct duck_worker));
}

/* Returns false at the end of the table, and after an error. */
static bool claim_group(struct duck_worker *worker, struct duck_call call,
                        bool is_filtered) {
    struct duck_execution *execution = worker->execution;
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
    if (*scan == NULL && qres_scan_open(execution->source->dataset, &query,
                                        scan, &error) != QRES_OK) {
        return duck_fail_library(call, &error);
    }
    dataset_scan_allow_words(*scan);
    worker->scan = *scan;
    worker->group = group;
    qres_scan_seek(*scan, group, group + 1);
    return true;
}

static int64_t thread_time_ms(void) {
    return (int64_t)(platform_thread_cpu_us() / 1000);
}

/*
 * Fetches the next batch that has rows; returns false at the end or on error.
 * DuckDB checks for cancellation only when it receives rows, so a long search
 * passes one row group unfiltered, and DuckDB filters that itself.
 */
static bool find_rows(struct duck_worker *worker, struct duck_call call) {
    bool has_filters = worker->execution->table->filters.count != 0;
    int64_t deadline_ms = has_filters ? thread_time_ms() + SEARCH_MAX_MS : 0;

    while (worker->scan != NULL ||
           claim_group(worker, call,
                       has_filters && thread_time_ms() < deadline_ms)) {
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

/* All rows fit one chunk, which the first call of any thread emits. */
static size_t fill_aggregates(struct duck_execution *execution,
                              struct duck_call call, duck_data_chunk chunk) {
    const struct duck_table *table = execution->table;
    const struct qres_query range = {.start = table->texts[PARAMETER_START],
                                     .stop = table->texts[PARAMETER_STOP]};
    struct batch_column values = {0};
    struct qres_cells cells = {0};
    const struct duck_slice slice = {
        .path = table->paths[0],
        .cells = &cells,
        .count = table->aggregate == DATASET_MIN_MAX ? 2 : 1};
    struct qres_error error;

    if (atomic_exchange(&execution->next_group, 1) != 0) {
        return 0;
    }
    duck_notices_route(&call);
    for (uint64_t i = 0; i < execution->output_count && !duck_has_failed(call);
         i++) {
        const struct duck_column *column = execution->outputs[i].column;

        if (column == NULL) {
            continue;
        }
        if (dataset_aggregate(execution->source->dataset, column->name, &range,
                              table->aggregate, &values, &error) != QRES_OK) {
            duck_fail_library(call, &error);
        } else if (duck_check_memory(
                       call, batch_column_lend(&values, slice.count, &cells))) {
            duck_column_fill(column, call, &slice,
                             call.api->get_vector(chunk, i));
        }
    }
    duck_notices_route(NULL);
    batch_column_free(&values);
    return duck_has_failed(call) ? 0 : slice.count;
}

static bool fill_vector(struct duck_worker *worker, uint64_t index,
                        struct duck_call call, const struct duck_slice *slice,
                        duck_vector vector) {
    const struct duck_column *column = worker->execution->outputs[index].column;
    struct duck_slice batch = *slice;

    batch.count = (size_t)worker->batch.row_count;
    if (!call.api->has_dictionaries || column->type != DUCK_TYPE_VARCHAR ||
        slice->words == NULL || batch.count < DICTIONARY_ROWS_MIN ||
        batch_column_rows(slice->words) > DUCK_WORDS_MAX) {
        return duck_column_fill(column, call, slice, vector);
    }
    if (slice->first == 0 &&
        !(duck_check_memory(call, ARRAY_PAD(&worker->importers, index + 1)) &&
          duck_words_import(call, &batch, worker->capacity,
                            &worker->importers.items[index]))) {
        return false;
    }
    return duck_words_pass(call, worker->importers.items[index], vector);
}

size_t duck_worker_fill(struct duck_worker *worker,
                        struct duck_execution *execution, struct duck_call call,
                        duck_data_chunk chunk, uint64_t capacity) {
    const struct qres_dataset_info *info = execution->info;
    struct duck_slice slice;
    uint64_t left;

    duck_reader_enter(&worker->reader, call);
    if (execution->table->aggregate != DATASET_NO_AGGREGATE) {
        return fill_aggregates(execution, call, chunk);
    }
    worker->execution = execution;
    worker->capacity = (size_t)capacity;
    if (worker->row == worker->batch.row_count && !find_rows(worker, call)) {
        return 0;
    }
    left = worker->batch.row_count - worker->row;
    slice = (struct duck_slice){
        .path = info->paths[info->groups[worker->group].file],
        .first = (size_t)worker->row,
        .count = (size_t)(left < capacity ? left : capacity)};
    worker->row += slice.count;
    for (uint64_t i = 0; i < execution->output_count; i++) {
        const struct scan_output *output = &execution->outputs[i];

        if (output->column == NULL) {
            continue;
        }
        slice.cells = &worker->batch.cells[output->cells];
        slice.words = dataset_scan_words(worker->scan, output->cells);
        if (!fill_vector(worker, i, call, &slice,
                         call.api->get_vector(chunk, i))) {
            return 0;
        }
    }
    return slice.count;
}

uint64_t duck_worker_group(const struct duck_worker *worker) {
    return worker->group;
}
