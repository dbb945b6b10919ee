/*
 * appender_batches.c: adds column batches to a table.
 *
 * Module: file/library.
 */
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "file_library_private.h"
#include "file_wal.h"
#include "typed_table.h"

/* A line for each push of few rows would cost more than their values. */
#define GATHERED_PUSH_ROWS_MAX 64
#define GATHERED_SIZE_MAX      65536

/* ---- the target --------------------------------------------------------- */

static int read_target(struct qres_appender *appender, struct input *in,
                       struct fault *fault) {
    struct append_job job = {0};
    struct fault ignored = {0}; /* encoding the rows reports it */
    uint16_t format = 0;
    int result;

    appender->found = in->size == 0 ? TARGET_NONE : TARGET_OTHER;
    if (!in->can_seek || magic_read(in, &format, &ignored) != QRES_OK ||
        format < TYPED_FORMAT) {
        return QRES_OK;
    }
    result = append_job_open(&job, in, NULL, fault);
    if (result == QRES_OK && job.tail.source.kind == SOURCE_TYPED) {
        appender->found = TARGET_TYPED;
        if (!appender->has_level) {
            appender->wish.level = job.level;
        }
        result = typed_append_schema(&job, &appender->table, fault);
    }
    append_job_close(&job);
    return result;
}

int appender_find_target(struct qres_appender *appender, struct fault *fault) {
    struct input in;
    int result;

    QRES_ASSERT(appender->text.size == 0);
    batch_schema_free(&appender->table);
    appender->found = TARGET_NONE;
    if (appender_is_direct(appender) || !platform_exists(appender->target)) {
        return QRES_OK;
    }
    result = input_open(&in, appender->target, fault);
    if (result == QRES_OK) {
        result = read_target(appender, &in, fault);
        input_close(&in);
    }
    return result;
}

/* ---- conversion --------------------------------------------------------- */

/* Leaves the rows in appender->converted; see typed_append_conform. */
static int convert_batch(struct qres_appender *appender,
                         const struct append_job *job,
                         const struct batch_schema *given,
                         const struct qres_batch *batch, struct fault *fault) {
    const struct typed_batch rows = {given, batch, appender->pushed};

    return typed_append_batch(
        job, appender_is_direct(appender) ? &appender->plan : &appender->table,
        &rows, &appender->converted, fault);
}

/* Rows that wait have the old types, so they go into the file first. */
static int convert_widening(struct qres_appender *appender,
                            const struct batch_schema *given,
                            const struct qres_batch *batch,
                            struct fault *fault) {
    struct append_job job = {0};
    struct typed_retry retry = {.is_for_decimals = true};
    struct input in = {.fd = -1};
    int result = appender_fold(appender, true, fault);

    if (result == QRES_OK) {
        result = appender_find_target(appender, fault);
    }
    if (result == QRES_OK && appender->found != TARGET_TYPED) {
        return fault_set(
            fault, QRES_E_IO,
            "the file was replaced while it was being written; open it again");
    }
    if (result == QRES_OK) {
        result = input_open(&in, appender->target, fault);
    }
    if (result == QRES_OK) {
        result = append_job_open(&job, &in, NULL, fault);
    }
    if (result == QRES_OK) {
        job.retry = appender->mode == QRES_APPEND && !appender->is_revocable
                        ? &retry
                        : NULL;
        result = convert_batch(appender, &job, given, batch, fault);
    }
    append_job_close(&job);
    input_close(&in);
    if (result == QRES_OK && retry.columns.count != 0) {
        result = appender_refine(appender, &retry.columns, fault);
    }
    batch_schema_free(&retry.columns);
    return result;
}

static int fit_batch(struct qres_appender *appender,
                     const struct batch_schema *given,
                     const struct qres_batch *batch, struct fault *fault) {
    struct fault misfit = {0};
    int result = convert_batch(appender, NULL, given, batch, &misfit);

    if (result == QRES_E_RANGE) {
        return convert_widening(appender, given, batch, fault);
    }
    *fault = result != QRES_OK ? misfit : *fault;
    return result;
}

/* ---- a file that grows -------------------------------------------------- */

static int begin_table(struct qres_appender *appender,
                       const struct batch_schema *given, struct fault *fault) {
    batch_schema_free(&appender->table);
    RETURN_IF_ERROR(batch_schema_copy(&appender->table, given->fields,
                                      given->types, given->count, given->note,
                                      fault));
    return typed_schema_check(&appender->table, fault);
}

static bool table_matches_plan(const struct qres_appender *appender) {
    const struct batch_schema *plan = &appender->plan;
    const struct batch_schema *table = &appender->table;
    bool matches = plan->count == table->count;

    for (uint32_t i = 0; i < plan->count && matches; i++) {
        const struct batch_type from = batch_schema_type(plan, i);
        const struct batch_type to = batch_schema_type(table, i);

        matches = strcmp(plan->fields[i].name, table->fields[i].name) == 0 &&
                  batch_type_fits(&from, &to);
    }
    return matches;
}

/* After an error, the columns have surplus rows and accept no more. */
static int gather_batch(struct qres_appender *appender,
                        const struct qres_batch *batch) {
    struct gathered_rows *gathered = &appender->gathered;
    size_t size = 0;

    gathered->is_full = true;
    if (gathered->count == 0) {
        RETURN_IF_ERROR(batch_columns_reset(
            &gathered->columns, appender->plan.fields, appender->plan.count));
    }
    for (uint32_t i = 0; i < appender->plan.count; i++) {
        struct batch_column *column = &gathered->columns.of[i];

        RETURN_IF_ERROR(batch_column_append(column, &batch->cells[i], 0,
                                            (size_t)batch->row_count));
        size += column->values.size + column->marks.size;
    }
    gathered->is_full = size >= GATHERED_SIZE_MAX;
    gathered->count += (size_t)batch->row_count;
    appender->rows += batch->row_count;
    return QRES_OK;
}

int appender_log_gathered(struct qres_appender *appender, struct fault *fault) {
    struct gathered_rows *gathered = &appender->gathered;
    const struct qres_batch batch = {gathered->columns.cells, gathered->count,
                                     0};
    size_t before = appender->text.size;

    if (gathered->count != 0 &&
        (batch_columns_lend(&gathered->columns, gathered->count) != QRES_OK ||
         wal_batches_put_rows(&appender->table, &batch, &appender->text) !=
             QRES_OK)) {
        appender->text.size = before;
        return fault_code(fault, QRES_E_MEMORY);
    }
    gathered->count = 0;
    gathered->is_full = false;
    return QRES_OK;
}

static int log_batch(struct qres_appender *appender,
                     const struct batch_schema *given,
                     const struct qres_batch *batch, struct fault *fault) {
    struct qres_buffer *lines = &appender->text;
    struct qres_batch converted = *batch;
    size_t before;
    int result = appender_log_gathered(appender, fault);

    if (result == QRES_OK && appender->found == TARGET_NONE &&
        lines->size == 0) {
        result = begin_table(appender, given, fault);
    }
    if (result == QRES_OK) {
        result = fit_batch(appender, given, batch, fault);
    }
    before = lines->size;
    if (result == QRES_OK && before == 0) {
        appender->kind = ROWS_TYPED;
        appender->head_lines = 0;
        appender->is_pushed = false;
        appender->gathered.is_allowed =
            given == &appender->plan && table_matches_plan(appender);
        result = wal_batches_put_schema(&appender->table,
                                        appender->found == TARGET_NONE, lines);
    }
    if (result == QRES_OK) {
        converted.cells = appender->converted.cells;
        result = wal_batches_put_rows(&appender->table, &converted, lines);
    }
    if (result == QRES_OK) {
        result = appender_settle(appender, batch->row_count, fault);
    }
    if (result != QRES_OK) {
        lines->size = before;
    }
    return fault_code(fault, result);
}

/* ---- a new file --------------------------------------------------------- */

/* Part of a batch may be in the output, so an error ends the appender. */
static int pack_directly(struct qres_appender *appender,
                         const struct qres_batch *batch, struct fault *fault) {
    struct pack_job job = appender->wish;
    struct pack_counts counts;
    int result = QRES_OK;

    if (appender->packer.schema == NULL) {
        appender->packer.chooses_time = true;
        appender->packer.checks_times = true;
        job.out = &appender->out;
        job.level = appender->has_level ? job.level : QRES_LEVEL_STANDARD;
        result =
            typed_packer_open(&appender->packer, &job, &appender->plan, fault);
    }
    if (result == QRES_OK) {
        result = batch != NULL
                     ? typed_packer_push(&appender->packer, batch, fault)
                     : typed_packer_finish(&appender->packer, &counts, fault);
    }
    appender->broken = *fault;
    return result;
}

int appender_finish_direct(struct qres_appender *appender,
                           struct fault *fault) {
    int result = pack_directly(appender, NULL, fault);

    /* The file is complete: if its commit fails, nothing more can be added. */
    (void)fault_set(
        &appender->broken, QRES_E_STATE,
        "an earlier attempt to finish the file failed; write it again");
    return result;
}

/* The table keeps its types for as long as lines wait. */
static bool can_gather(const struct qres_appender *appender,
                       const struct batch_schema *given,
                       const struct qres_batch *batch) {
    return given == &appender->plan && appender->text.size != 0 &&
           appender->gathered.is_allowed && !appender->gathered.is_full &&
           batch->row_count <= GATHERED_PUSH_ROWS_MAX;
}

int appender_put_batch(struct qres_appender *appender,
                       const struct batch_schema *given,
                       const struct qres_batch *batch, bool is_check,
                       struct fault *fault) {
    struct qres_batch converted = *batch;

    QRES_ASSERT(appender->found != TARGET_OTHER);
    RETURN_IF_ERROR(batch_check_cells(given, batch, appender->pushed,
                                      TYPED_STRINGS_MAX, fault));
    if (!is_check && can_gather(appender, given, batch)) {
        return fault_code(fault, gather_batch(appender, batch));
    }
    if (!appender_is_direct(appender)) {
        return (is_check ? fit_batch : log_batch)(appender, given, batch,
                                                  fault);
    }
    if (given != &appender->plan) {
        RETURN_IF_ERROR(convert_batch(appender, NULL, given, batch, fault));
        converted.cells = appender->converted.cells;
    }
    return is_check ? QRES_OK : pack_directly(appender, &converted, fault);
}

/* ---- public functions --------------------------------------------------- */

int qres_appender_logical(struct qres_appender *appender,
                          const struct qres_logical *types,
                          struct qres_error *error) {
    struct batch_schema *plan = &appender->plan;
    struct batch_schema typed = {0};
    struct fault fault = {0};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK &&
        (plan->count == 0 || appender->pushed != 0 ||
         appender->packer.schema != NULL || appender->layout.printed != NULL)) {
        result = fault_set(&fault, QRES_E_STATE,
                           "logical types require a plan with fields and must "
                           "be declared before the first row");
    }
    if (result == QRES_OK) {
        result = batch_schema_copy(&typed, plan->fields, types, plan->count,
                                   plan->note, &fault);
    }
    if (result == QRES_OK && typed_schema_check(&typed, &fault) == QRES_OK) {
        struct batch_schema untyped = *plan;

        for (uint32_t i = 0; i < plan->count; i++) {
            if (plan->fields[i].zone == appender_default_zone) {
                typed.fields[i].zone = NULL;
            }
        }
        *plan = typed;
        typed = untyped;
        appender->wish.choice.fields = plan->fields;
    }
    batch_schema_free(&typed);
    return appender_leave(appender, &fault, error);
}

int qres_appender_push(struct qres_appender *appender,
                       const struct qres_cells *cells, uint64_t row_count,
                       struct qres_error *error) {
    const struct qres_batch batch = {cells, row_count, 0};
    struct fault fault = {0};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK && appender->plan.count == 0) {
        result = fault_set(&fault, QRES_E_STATE,
                           "cannot append rows: the plan has no fields; set "
                           "plan.fields, or append text instead");
    }
    if (result != QRES_OK || row_count == 0) {
        return appender_leave(appender, &fault, error);
    }
    if (!appender->is_pushed && appender->kind != ROWS_TYPED) {
        result = appender_fold(appender, true, &fault);
    }
    if (result == QRES_OK && appender->text.size == 0) {
        result = appender_find_target(appender, &fault);
    }
    if (result == QRES_OK) {
        result = appender->found == TARGET_OTHER
                     ? appender_put_text(appender, &batch, &fault)
                     : appender_put_batch(appender, &appender->plan, &batch,
                                          false, &fault);
    }
    appender->pushed += result == QRES_OK ? row_count : 0;
    return appender_leave(appender, &fault, error);
}
