/*
 * arrow_import.c: writes an Arrow stream to a .qres file.
 *
 * Module: file/library; public header: qres-schema.h.
 *
 * Batches are normally written as they arrive. They are held back in two cases:
 * categories and scales are declared before the first row, so the dictionaries
 * and wide decimals of the leading batches are examined first; and only a
 * single push is atomic, so rows for an existing file are collected to the end
 * of the stream.
 */
#include "files_arrow.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "appender_copy.h"
#include "arrow_data.h"
#include "compress_job.h"
#include "file_wal.h"
#include "open_file.h"

#define ARROW_PUSH_ROWS ((uint64_t)1 << 16)
/* Assumed bytes of a value in a batch that is held back. */
#define ARROW_HELD_VALUE_SIZE 16
/* Lower scales rarely overflow, so only their first batch is examined. */
#define ARROW_HELD_SCALE_MIN  9
#define ARROW_HELD_VALUES_MIN ((uint64_t)1 << 20)

struct arrow_import {
    const char *path;
    struct ArrowSchema schema;
    const struct ArrowSchema *nested; /* before flattening; or NULL */
    struct arrow_plan plan;
    ARRAY(struct ArrowArray) held; /* read and not yet written */
    uint64_t held_values;          /* in the leading batches, approximately */
    uint64_t held_values_max;
    bool is_declared;  /* the appender has the types and categories */
    bool is_appending; /* to an existing file */
    uint64_t row;      /* of the stream: the first that is not yet converted */
    struct qres_cells *cells;
    struct qres_appender *appender;
    struct fault fault;       /* of the stream */
    struct qres_error *error; /* of the appender */
};

/* ---- batches ------------------------------------------------------------ */

static struct ArrowArray *held_batch(const struct arrow_import *import,
                                     size_t index) {
    return import->held.items + index;
}

static void release_held(struct arrow_import *import) {
    for (size_t i = 0; i < import->held.count; i++) {
        held_batch(import, i)->release(held_batch(import, i));
    }
    import->held.count = 0;
}

/* All rows of one column. */
static struct arrow_slice slice_batch(const struct arrow_import *import,
                                      const struct ArrowArray *batch,
                                      size_t column) {
    struct arrow_slice slice = {
        .array = batch, .count = (uint64_t)batch->length, .row = import->row};

    if (import->plan.is_struct) {
        slice.array = batch->children[column];
        slice.first = (uint64_t)batch->offset;
        if (batch->null_count != 0 && batch->n_buffers > 0) {
            slice.parent_present = batch->buffers[0];
        }
    }
    return slice;
}

static int check_arrow_batch(struct arrow_import *import,
                             const struct ArrowArray *batch) {
    const struct arrow_plan *plan = &import->plan;
    int result = QRES_OK;

    if (plan->is_struct &&
        (batch->n_children != (int64_t)plan->count || batch->children == NULL ||
         batch->length < 0 || batch->offset < 0)) {
        return fault_set(&import->fault, QRES_E_DATA,
                         "an Arrow batch does not match its schema: %lld rows "
                         "of %lld columns, expected %zu columns",
                         (long long)batch->length, (long long)batch->n_children,
                         plan->count);
    }
    for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
        struct arrow_slice slice = slice_batch(import, batch, i);

        result = arrow_source_check(&plan->sources[i], &slice, &import->fault);
    }
    return result;
}

static int hold_batch(struct arrow_import *import, struct ArrowArray *batch) {
    if (arrow_flat_batch(import->nested, batch, &import->fault) != QRES_OK ||
        ARRAY_PUSH(&import->held, *batch) != QRES_OK) {
        batch->release(batch);
        return fault_code(&import->fault, QRES_E_MEMORY);
    }
    batch->release = NULL;
    return check_arrow_batch(import,
                             held_batch(import, import->held.count - 1));
}

/* ---- categories --------------------------------------------------------- */

/* Both arrays are alive, so equal addresses mean equal values. */
static bool is_same_dictionary(const struct ArrowArray *left,
                               const struct ArrowArray *right) {
    return left->length == right->length && left->offset == right->offset &&
           left->n_buffers == right->n_buffers && left->n_buffers > 1 &&
           left->length > 0 &&
           memcmp(left->buffers, right->buffers,
                  (size_t)left->n_buffers * sizeof *left->buffers) == 0;
}

/* Merges the dictionaries of the last batch, and surveys its decimals. */
static int list_last_batch(struct arrow_import *import) {
    const struct ArrowArray *last = held_batch(import, import->held.count - 1);
    int result = QRES_OK;

    /* The structs of a batch count as some rows. */
    import->held_values += import->plan.count * ((uint64_t)last->length + 32);
    for (size_t i = 0; i < import->plan.count && result == QRES_OK; i++) {
        struct arrow_source *source = &import->plan.sources[i];
        const struct arrow_slice slice = slice_batch(import, last, i);
        const struct ArrowArray *own = slice.array->dictionary;

        if (arrow_source_has_wide_decimals(source)) {
            arrow_source_survey(source, &slice);
        }
        if (source->has_dictionary &&
            (import->held.count == 1 ||
             !is_same_dictionary(
                 own, slice_batch(import, last - 1, i).array->dictionary))) {
            import->held_values += (uint64_t)own->length;
            result = arrow_source_list(source, own, &import->fault);
        }
    }
    return result;
}

/* ---- writing ------------------------------------------------------------ */

static int lend_converted(struct arrow_import *import, size_t column) {
    struct batch_column *rows = &import->plan.sources[column].rows;

    return fault_code(&import->fault,
                      batch_column_lend(rows, batch_column_rows(rows),
                                        &import->cells[column]));
}

/* Pushes some rows of a batch; values are not copied if that is possible. */
static int push_arrow_rows(struct arrow_import *import,
                           const struct ArrowArray *batch, uint64_t first,
                           uint64_t count) {
    for (size_t i = 0; i < import->plan.count; i++) {
        struct arrow_source *source = &import->plan.sources[i];
        struct arrow_slice slice = slice_batch(import, batch, i);

        slice.first += first;
        slice.count = count;
        if (!arrow_source_borrow(source, &slice, &import->cells[i])) {
            batch_column_keep(&source->rows, 0, 0);
            if (arrow_source_convert(source, &slice, &import->fault) != 0 ||
                lend_converted(import, i) != 0) {
                return import->fault.result;
            }
        }
    }
    import->row += count;
    return qres_appender_push(import->appender, import->cells, count,
                              import->error);
}

static int push_held(struct arrow_import *import, uint64_t step) {
    int result = QRES_OK;

    for (size_t i = 0; i < import->held.count; i++) {
        const struct ArrowArray *batch = held_batch(import, i);
        uint64_t rest = (uint64_t)batch->length;

        while (rest != 0 && result == QRES_OK) {
            uint64_t count = rest < step ? rest : step;

            result = push_arrow_rows(import, batch,
                                     (uint64_t)batch->length - rest, count);
            rest -= count;
        }
    }
    release_held(import);
    return result;
}

static int push_whole_stream(struct arrow_import *import) {
    struct arrow_plan *plan = &import->plan;
    int result = QRES_OK;

    if (import->held.count <= 1) {
        return push_held(import, UINT64_MAX);
    }
    for (size_t k = 0; k < import->held.count; k++) {
        for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
            struct arrow_slice slice =
                slice_batch(import, held_batch(import, k), i);

            result =
                arrow_source_convert(&plan->sources[i], &slice, &import->fault);
        }
        import->row += (uint64_t)held_batch(import, k)->length;
    }
    release_held(import);
    for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
        result = lend_converted(import, i);
    }
    return result == QRES_OK
               ? qres_appender_push(import->appender, import->cells,
                                    import->row, import->error)
               : result;
}

/* Rows hold their values, so unordered categories can do without a list. */
static int declare_arrow_types(struct arrow_import *import) {
    int result;

    import->is_declared = true;
    arrow_plan_list(&import->plan, false);
    result = qres_appender_logical(import->appender, import->plan.types, NULL);
    if (result == QRES_OK) {
        return QRES_OK;
    }
    arrow_plan_list(&import->plan, result == QRES_E_LIMIT);
    return qres_appender_logical(import->appender, import->plan.types,
                                 import->error);
}

/* Declares the types, unless they depend on the leading batches. */
static int plan_held_batches(struct arrow_import *import, uint64_t memory_max) {
    uint64_t allowed = memory_max / 2 / ARROW_HELD_VALUE_SIZE;
    bool must_wait = import->plan.has_dictionary;

    import->held_values_max = must_wait ? allowed : 0;
    for (size_t i = 0; i < import->plan.count; i++) {
        const struct arrow_source *source = &import->plan.sources[i];
        bool is_wide = arrow_source_has_wide_decimals(source);

        must_wait |= is_wide;
        if (is_wide && source->type.scale >= ARROW_HELD_SCALE_MIN) {
            import->held_values_max = allowed > ARROW_HELD_VALUES_MIN
                                          ? allowed
                                          : ARROW_HELD_VALUES_MIN;
        }
    }
    return must_wait ? QRES_OK : declare_arrow_types(import);
}

static int start_arrow_import(struct arrow_import *import,
                              struct qres_plan plan,
                              const struct qres_options *options) {
    uint64_t memory_max = options != NULL && options->memory_max != 0
                              ? options->memory_max
                              : FILES_MEMORY_DEFAULT;

    if (plan.fields != NULL || plan.note != NULL) {
        return fault_set(&import->fault, QRES_E_ARG,
                         "plan: fields and note must be NULL, because the "
                         "Arrow schema supplies them");
    }
    RETURN_IF_ERROR(
        arrow_flat_schema(&import->schema, &import->nested, &import->fault));
    RETURN_IF_ERROR(
        arrow_plan_make(&import->plan, &import->schema, &import->fault));
    import->cells = calloc(import->plan.count, sizeof *import->cells);
    if (import->cells == NULL) {
        return fault_code(&import->fault, QRES_E_MEMORY);
    }
    if (plan.mode == QRES_APPEND && recorded_is_absent(import->path)) {
        plan.mode = QRES_NEW;
    }
    plan.fields = import->plan.fields;
    plan.field_count = import->plan.count;
    if (plan.mode != QRES_APPEND) {
        plan.note = (const char *)import->plan.note.data;
    }
    import->is_appending = plan.mode == QRES_APPEND;
    RETURN_IF_ERROR(qres_appender_open(&import->appender, import->path, &plan,
                                       options, import->error));
    return plan_held_batches(import, memory_max);
}

static int add_arrow_batch(struct arrow_import *import,
                           struct ArrowArray *batch) {
    RETURN_IF_ERROR(hold_batch(import, batch));
    if (!import->is_declared) {
        RETURN_IF_ERROR(list_last_batch(import));
        if (import->held_values <= import->held_values_max) {
            return QRES_OK;
        }
        arrow_plan_rescale(&import->plan, false);
        RETURN_IF_ERROR(declare_arrow_types(import));
    }
    return import->is_appending ? QRES_OK : push_held(import, ARROW_PUSH_ROWS);
}

static int end_arrow_import(struct arrow_import *import) {
    if (!import->is_declared) {
        arrow_plan_rescale(&import->plan, true);
        RETURN_IF_ERROR(declare_arrow_types(import));
    }
    RETURN_IF_ERROR(import->is_appending ? push_whole_stream(import)
                                         : push_held(import, ARROW_PUSH_ROWS));
    return qres_appender_finish(import->appender, import->error);
}

/* ---- interface ---------------------------------------------------------- */

int arrow_import_check(const char *path, struct ArrowSchema *schema,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error) {
    struct pack_job job = {.choice.absolute = plan->max_error,
                           .time.columns = options->time};
    const struct ArrowSchema *nested;
    struct arrow_plan columns = {0};
    struct batch_schema table = {0};
    struct typed_packer packer = {0};
    struct files_locale locale;
    struct fault fault = {0};

    files_enter(&locale);
    if (level_choose(plan->level, &job.level, &fault) == QRES_OK &&
        arrow_flat_schema(schema, &nested, &fault) == QRES_OK &&
        arrow_plan_make(&columns, schema, &fault) == QRES_OK &&
        batch_schema_copy(&table, columns.fields, NULL, columns.count, NULL,
                          &fault) == QRES_OK &&
        typed_schema_check(&table, &fault) == QRES_OK) {
        (void)typed_packer_open(&packer, &job, &table, &fault);
    }
    files_leave(&locale);
    typed_packer_close(&packer);
    batch_schema_free(&table);
    arrow_plan_free(&columns);
    return files_fail(path, &fault, error);
}

/* The appender has reported its own errors. */
static int report_arrow_import(const struct arrow_import *import, int result) {
    (void)files_fail(import->path, &import->fault, import->error);
    return result;
}

int arrow_import_open(struct arrow_import **import, const char *path,
                      struct ArrowSchema *schema, const struct qres_plan *plan,
                      const struct qres_options *options,
                      struct qres_error *error) {
    struct qres_plan wanted = plan != NULL ? *plan : (struct qres_plan){0};
    struct arrow_import *made = malloc(sizeof *made);
    struct fault fault = {0};

    *import = made;
    if (made == NULL) {
        schema->release(schema);
        (void)fault_memory(&fault);
        (void)files_fail(path, &fault, error);
        return QRES_E_MEMORY;
    }
    *made =
        (struct arrow_import){.path = path, .schema = *schema, .error = error};
    schema->release = NULL;
    return report_arrow_import(made, start_arrow_import(made, wanted, options));
}

int arrow_import_push(struct arrow_import *import, struct ArrowArray *batch,
                      struct qres_error *error) {
    import->error = error;
    return report_arrow_import(import, add_arrow_batch(import, batch));
}

int arrow_import_finish(struct arrow_import *import, struct qres_error *error) {
    import->error = error;
    return report_arrow_import(import, end_arrow_import(import));
}

void arrow_import_close(struct arrow_import *import) {
    if (import == NULL) {
        return;
    }
    qres_appender_close(import->appender);
    release_held(import);
    ARRAY_FREE(&import->held);
    free(import->cells);
    arrow_plan_free(&import->plan);
    if (import->schema.release != NULL) {
        import->schema.release(&import->schema);
    }
    free(import);
}

/* ---- streams ------------------------------------------------------------ */

static int fail_arrow_stream(struct ArrowArrayStream *stream, int code,
                             struct fault *fault) {
    const char *text = stream->get_last_error(stream);

    return fault_set(fault,
                     code == ENOMEM      ? QRES_E_MEMORY
                     : code == ECANCELED ? QRES_E_CANCEL
                                         : QRES_E_IO,
                     "cannot read the Arrow stream: %.*s",
                     text != NULL ? (int)strcspn(text, "\n") : 80,
                     text != NULL ? text : platform_error_text(code));
}

static int drain_arrow_stream(struct arrow_import *import,
                              struct ArrowArrayStream *stream) {
    for (;;) {
        struct ArrowArray batch = {0};
        int code = stream->get_next(stream, &batch);

        if (code != 0) {
            return fail_arrow_stream(stream, code, &import->fault);
        }
        if (batch.release == NULL) {
            return end_arrow_import(import);
        }
        RETURN_IF_ERROR(add_arrow_batch(import, &batch));
    }
}

int arrow_import_copy(const char *path, struct ArrowArrayStream *stream,
                      const struct qres_plan *plan,
                      const struct qres_options *options,
                      const struct arrow_copy *copy, struct qres_error *error) {
    struct ArrowSchema schema = {0};
    struct arrow_import *import = NULL;
    struct fault fault = {0};
    int result;
    int code;

    if (stream == NULL || stream->release == NULL) {
        (void)fault_set(&fault, QRES_E_ARG,
                        "the Arrow stream is NULL or was already released");
        return files_fail(path, &fault, error);
    }
    code = stream->get_schema(stream, &schema);
    if (code != 0) {
        (void)fail_arrow_stream(stream, code, &fault);
        stream->release(stream);
        return files_fail(path, &fault, error);
    }
    result = arrow_import_open(&import, path, &schema, plan, options, error);
    if (result == QRES_OK) {
        for (uint32_t i = 0; copy->bounds != NULL && i < import->plan.count;
             i++) {
            appender_keep_bound(import->appender, i, copy->bounds[i]);
        }
        appender_check_with(import->appender, copy->check, NULL);
        result =
            report_arrow_import(import, drain_arrow_stream(import, stream));
    }
    arrow_import_close(import);
    stream->release(stream);
    return result;
}

int qres_arrow_write(const char *path, struct ArrowArrayStream *stream,
                     const struct qres_plan *plan,
                     const struct qres_options *options,
                     struct qres_error *error) {
    return arrow_import_copy(path, stream, plan, options,
                             &(struct arrow_copy){0}, error);
}
