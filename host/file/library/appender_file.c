/*
 * appender_file.c: the rows of other files in a table that is written.
 *
 * Module: file/library. Rows go to the columns of their names. Between text
 * tables they are copied as text, which keeps the format of each cell;
 * otherwise they are column batches. Files with the same header row share row
 * groups.
 */
#include <math.h>
#include <string.h>

#include "append_job.h"
#include "appender_copy.h"
#include "file_library_private.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "native_only.h"
#include "open_file.h"
#include "stored_kind.h"

/* What is held back of a file at most. */
#define HELD_MOST ((size_t)1 << 22)
/* A file of at most so many cells is added as one batch. */
#define ONE_BATCH_CELLS_MAX ((uint64_t)1 << 22)

struct arrival {
    struct qres_appender *appender;
    struct fault *fault;
    struct qres_buffer text; /* the head, then what is not handed on yet */
    uint32_t head_lines;     /* the header row, and a units row if any */
    uint32_t skipped_lines;  /* still to be dropped above them */
    size_t head_size;        /* 0: its line is not whole */
    bool is_lossy;           /* a copied column has an error bound */
    bool drops_bound;        /* the target can no longer record it */
    bool is_long;            /* some of it may be in the target already */
    uint64_t target_size;    /* before that; UINT64_MAX: there was none */
};

/* The size of the first lines; a name may hold a line ending in quotes. */
static size_t find_head(const struct qres_buffer *text, uint32_t lines) {
    bool is_quoted = false;

    for (size_t i = 0; i < text->size; i++) {
        is_quoted = is_quoted != (text->data[i] == '"');
        if (text->data[i] == '\n' && !is_quoted && --lines == 0) {
            return i + 1;
        }
    }
    return 0;
}

/* From here on rows may go into the target before the last one is known. */
static int begin_long(struct arrival *arrival) {
    struct qres_appender *appender = arrival->appender;
    struct input in;
    int result = appender_begin(appender, ROWS_BY_NAME,
                                (uint8_t)arrival->head_lines, arrival->fault);

    arrival->is_long = appender->is_revocable = true;
    arrival->target_size = UINT64_MAX;
    if (result == QRES_OK && platform_exists(appender->target)) {
        result = input_open(&in, appender->target, arrival->fault);
        arrival->target_size = in.size;
        input_close(&in);
    }
    return result;
}

/* Hands on the rows that are whole, or with `all` everything. */
static int hand_on(struct arrival *arrival, bool all) {
    struct qres_appender *appender = arrival->appender;
    struct qres_buffer *text = &arrival->text;
    size_t head = arrival->head_size;
    size_t end = all ? text->size : rows_end(text->data, text->size);
    const struct qres_cell names = {text->data, head};
    size_t before = appender->text.size;
    int result = QRES_OK;

    if (end <= head) {
        return QRES_OK;
    }
    if (!all && !arrival->is_long) {
        result = begin_long(arrival);
    }
    if (result == QRES_OK) {
        result = appender_head(appender, names, arrival->head_lines, &before,
                               arrival->fault);
    }
    if (result == QRES_OK) {
        result =
            qres_buffer_put(&appender->text, text->data + head, end - head);
    }
    result = result == QRES_OK
                 ? appender_settle(appender,
                                   rows_count(text->data + head, end - head),
                                   arrival->fault)
                 : fault_set(arrival->fault, result, "cannot append rows: %s",
                             qres_result_text(result));
    if (result != QRES_OK) {
        appender->text.size = before;
        return result;
    }
    memmove(text->data + head, text->data + end, text->size - end);
    text->size -= end - head;
    return result;
}

static int take(void *context, const void *bytes, size_t size) {
    struct arrival *arrival = context;
    struct c_locale locale;
    int result;

    while (arrival->skipped_lines != 0 && size != 0) {
        arrival->skipped_lines -= *(const char *)bytes == '\n';
        bytes = (const char *)bytes + 1;
        size--;
    }
    if (qres_buffer_put(&arrival->text, bytes, size) != QRES_OK) {
        return fault_set(arrival->fault, QRES_E_MEMORY, "out of memory");
    }
    if (arrival->head_size == 0) {
        arrival->head_size = find_head(&arrival->text, arrival->head_lines);
    }
    if (arrival->head_size == 0 || arrival->text.size < HELD_MOST) {
        return QRES_OK;
    }
    /* A sink is called in the application's locale. */
    c_locale_enter(&locale);
    result = hand_on(arrival, false);
    c_locale_leave(&locale);
    return result;
}

/* Nothing of a file goes in if not all of it does. */
static void take_back(const struct arrival *arrival) {
    struct qres_appender *appender = arrival->appender;
    int file;

    appender->text.size = 0;
    appender->rows = 0;
    appender->fits = false;
    if (arrival->target_size == UINT64_MAX) {
        (void)platform_unlink(appender->target);
        return;
    }
    file = platform_open(appender->target, PLATFORM_WRITE);
    if (file < 0 || platform_truncate(file, arrival->target_size) != 0) {
        (void)fault_system(arrival->fault,
                           "cannot roll back the appended rows");
    }
    if (file >= 0) {
        (void)platform_close(file);
    }
}

/* ---- error bounds ------------------------------------------------------- */

/* Each SCHEMA chunk has the bounds of its own row groups. */
static int read_schema_bounds(const struct qres_file *file,
                              const struct qres_schema *schema,
                              const uint32_t *places, double *bounds) {
    for (uint32_t i = 0; i < file->info.field_count && i < schema->column_count;
         i++) {
        const struct qres_column *column = &schema->columns[i];
        uint32_t at = places != NULL ? places[i] : i;
        double bound;

        if (at == COLUMN_NONE || column->note_size == 0) {
            continue;
        }
        RETURN_IF_ERROR(stored_kind_of(file->printer.source.kind)
                            ->read_bound(column, &bound));
        bounds[at] = fmax(bounds[at], bound);
    }
    return QRES_OK;
}

int files_raise_bounds(const struct qres_file *file, const uint32_t *places,
                       double *bounds, struct fault *fault) {
    const struct group_index *index = &file->printer.index;
    struct input in = file->qres;
    struct file_reader reader;
    struct file_chunk chunk;
    uint64_t offset = 0;
    int result;

    input_seek(&in, 0);
    result = file_reader_open(&reader, &in, &file->prior.prior, fault);
    for (size_t i = 0; result == QRES_OK && i < index->places.count; i++) {
        if (offset == index->places.items[i].group.schema_offset) {
            continue;
        }
        offset = index->places.items[i].group.schema_offset;
        file_reader_seek(&reader, offset);
        result = file_reader_next(&reader, &chunk, fault);
        if (result == QRES_OK) {
            result = read_schema_bounds(file, &reader.schema, places, bounds);
        }
    }
    file_reader_close(&reader);
    return fault_code(fault, result);
}

int files_read_bounds(const struct qres_file *file, double *bounds,
                      struct qres_error *error) {
    struct fault fault = {0};

    (void)files_raise_bounds(file, NULL, bounds, &fault);
    return files_fail_at(file, &fault, error);
}

void appender_expect_rows(struct qres_appender *appender, uint64_t count) {
    appender->packer.row_total = count;
}

void appender_keep_bound(struct qres_appender *appender, uint32_t column,
                         double bound) {
    if (column < QRES_COLUMNS_MAX && bound > appender->kept_bounds[column]) {
        appender->kept_bounds[column] = bound;
        appender->wish.kept_bounds = appender->kept_bounds;
        appender->packer.job.kept_bounds = appender->kept_bounds;
    }
}

/* Lists no names if the rows will define the columns. */
static int index_target_names(struct arrival *arrival,
                              struct column_union *names) {
    static const struct qres_options defaults;
    struct qres_appender *appender = arrival->appender;
    struct fault *fault = arrival->fault;
    struct qres_file *target;

    if (appender_is_direct(appender)) {
        return typed_append_index(names, appender->plan.fields,
                                  appender->plan.count);
    }
    if (appender->found == TARGET_NONE) {
        RETURN_IF_ERROR(appender_fold(appender, true, fault));
        RETURN_IF_ERROR(appender_find_target(appender, fault));
    }
    if (appender->found != TARGET_OTHER) {
        return typed_append_index(names, appender->table.fields,
                                  appender->table.count);
    }
    target = files_open(appender->target, &defaults, fault);
    if (fault->result == QRES_OK && files_know(target, fault) == QRES_OK) {
        (void)fault_code(
            fault, typed_append_index(names, target->fields,
                                      (uint32_t)target->info.field_count));
    }
    qres_file_close(target);
    return fault->result;
}

static int keep_file_bounds(struct arrival *arrival,
                            const struct qres_rows *rows) {
    struct qres_appender *appender = arrival->appender;
    double bounds[QRES_COLUMNS_MAX] = {0};
    uint32_t places[QRES_COLUMNS_MAX];
    struct column_union names = {0};
    int result;

    RETURN_IF_ERROR(
        files_raise_bounds(rows->file, NULL, bounds, arrival->fault));
    for (uint32_t i = 0; i < rows->columns.count; i++) {
        arrival->is_lossy |= bounds[rows->printer.chosen[i]] > 0;
    }
    if (!arrival->is_lossy) {
        return QRES_OK;
    }
    result = index_target_names(arrival, &names);
    if (result == QRES_OK) {
        result = typed_append_match(&names, rows->fields, rows->columns.count,
                                    places);
    }
    for (uint32_t i = 0; result == QRES_OK && i < rows->columns.count; i++) {
        uint32_t at = names.count != 0 ? places[i] : i;
        double bound = bounds[rows->printer.chosen[i]];

        if (appender->packer.rows == 0) {
            appender_keep_bound(appender, at, bound);
        } else if (at != COLUMN_NONE) {
            arrival->drops_bound |= bound > appender->kept_bounds[at];
        }
    }
    column_union_free(&names);
    return fault_code(arrival->fault, result);
}

static void settle_file_bounds(const struct arrival *arrival,
                               const struct qres_file *file) {
    struct fault deferred = {0}; /* the rows then wait for the next attempt */

    /* A write-ahead log has no place for bounds. */
    if (arrival->is_lossy && arrival->appender->mode == QRES_APPEND) {
        (void)appender_fold(arrival->appender, true, &deferred);
    }
    if (arrival->drops_bound) {
        files_notice(file, "the copy does not record the error bound of these "
                           "rows; add this file first, or use qres_merge");
    }
}

/* ---- the two ways ------------------------------------------------------- */

/* An export of all columns repeats the lines above the rows. */
static void count_head_lines(struct arrival *arrival,
                             const struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;
    const struct qres_dialect *dialect = &printer->table.dialect;

    arrival->head_lines = 1;
    for (uint32_t i = 0; i < rows->columns.count && printer->is_whole &&
                         printer->source.kind == SOURCE_TYPED;
         i++) {
        arrival->head_lines =
            rows->fields[i].unit != NULL ? 2 : arrival->head_lines;
    }
    if (printer->is_whole && dialect->header &&
        printer->source.rewrite == NULL) {
        uint32_t below =
            qres_dialect_lines(dialect) - qres_dialect_header(dialect);

        arrival->skipped_lines = qres_dialect_header(dialect) - 1;
        arrival->head_lines += below < 8 ? below : 8; /* a digit in the log */
    }
}

static int copy_text_rows(struct arrival *arrival, const struct qres_rows *rows,
                          const struct qres_selection *selection,
                          struct qres_error *error) {
    if (arrival->appender->found == TARGET_NONE &&
        arrival->appender->text.size == 0) {
        arrival->appender->wish.quotes_strings =
            rows->printer.is_json || rows->printer.table.dialect.quotes_strings;
    }
    count_head_lines(arrival, rows);
    RETURN_IF_ERROR(qres_file_export(rows->file, selection, QRES_SOURCE_TEXT,
                                     take, arrival, error));
    return hand_on(arrival, true);
}

static int pass_file(struct arrival *arrival, const struct qres_file *file,
                     const struct qres_selection *selection, bool is_check,
                     struct qres_error *error) {
    struct qres_appender *appender = arrival->appender;
    struct batch_schema given = {0};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    uint64_t pushed = appender->pushed;
    int result = qres_file_read(file, selection, &rows, error);

    if (result == QRES_OK) {
        given.fields = rows->fields;
        given.types = rows->types;
        given.count = rows->columns.count;
        given.note = rows->printer.is_whole ? file->info.note : NULL;
    }
    /* Messages count the rows of the file. The last batch makes a new table. */
    appender->pushed = 0;
    while (result == QRES_OK && (batch == NULL || batch->row_count != 0)) {
        result = qres_rows_next(rows, &batch, error);
        if (result == QRES_OK && appender->text.size == 0) {
            result = appender_find_target(appender, arrival->fault);
        }
        if (result == QRES_OK &&
            (batch->row_count != 0 || appender->found == TARGET_NONE)) {
            result = appender_put_batch(appender, &given, batch, is_check,
                                        arrival->fault);
            appender->pushed += batch->row_count;
        }
    }
    appender->pushed =
        pushed + (result == QRES_OK && !is_check ? appender->pushed : 0);
    qres_rows_close(rows);
    return result;
}

static bool may_refine_target(const struct qres_appender *appender) {
    for (uint32_t i = 0; i < appender->table.count; i++) {
        if (appender->table.types[i].type == QRES_LOGICAL_DECIMAL) {
            return true;
        }
    }
    return false;
}

/* All rows go in or none, so a large file is checked first or taken back. */
static int copy_batches(struct arrival *arrival, const struct qres_file *file,
                        struct qres_selection selection,
                        struct qres_error *error) {
    bool is_large = file->info.row_count >
                    ONE_BATCH_CELLS_MAX / (file->info.field_count + 1);
    int result = QRES_OK;

    selection.batch_rows = is_large ? 0 : UINT64_MAX;
    if (is_large && may_refine_target(arrival->appender)) {
        RETURN_IF_ERROR(pass_file(arrival, file, &selection, true, error));
    }
    if (is_large && appender_is_direct(arrival->appender)) {
        result = pass_file(arrival, file, &selection, true, error);
    } else if (is_large) {
        result = begin_long(arrival);
    } else if (arrival->appender->kind != ROWS_TYPED) {
        result = appender_fold(arrival->appender, true, arrival->fault);
    }
    return result == QRES_OK
               ? pass_file(arrival, file, &selection, false, error)
               : result;
}

/* A new table gets the row times of its first source. Text infers the same. */
static int adopt_source_time(struct qres_appender *appender,
                             const struct qres_rows *rows, bool is_text) {
    const struct batch_schema *plan = &appender->plan;
    char note[TIME_NOTE_SIZE];
    bool is_given;

    if (appender->found != TARGET_NONE || appender->text.size != 0 ||
        appender->pushed != 0 || appender->time != NULL ||
        appender->time_format != NULL) {
        return QRES_OK;
    }
    is_given =
        appender_is_direct(appender)
            ? files_time_for_copy(rows->file, plan->fields, plan->count, note)
            : files_time_for_copy(rows->file, rows->fields, rows->columns.count,
                                  note);
    if (note[0] == '\0' || (is_text && !is_given)) {
        return QRES_OK;
    }
    appender->time = strdup(note);
    appender->wish.time.columns = appender->time;
    return appender->time != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int copy_file(struct arrival *arrival, const struct qres_file *file,
                     const struct qres_selection *selection,
                     struct qres_error *error) {
    struct qres_appender *appender = arrival->appender;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, selection, &rows, error);
    bool is_text;

    if (result == QRES_OK && appender->text.size == 0) {
        result = appender_find_target(appender, arrival->fault);
    }
    if (result != QRES_OK) {
        qres_rows_close(rows);
        return result;
    }
    is_text = appender->found == TARGET_OTHER;
    if (appender->found == TARGET_NONE && !appender_is_direct(appender)) {
        /* What comes first decides the kind of a new table. */
        is_text = appender->text.size != 0
                      ? appender->kind != ROWS_TYPED
                      : rows->printer.source.kind == SOURCE_CSV &&
                            selection->filter_count == 0;
    }
    result =
        fault_code(arrival->fault, adopt_source_time(appender, rows, is_text));
    result = result == QRES_OK ? keep_file_bounds(arrival, rows) : result;
    if (result == QRES_OK) {
        result = is_text ? copy_text_rows(arrival, rows, selection, error)
                         : copy_batches(arrival, file, *selection, error);
    }
    if (NATIVE_ONLY(result == QRES_OK && !is_text)) {
        files_notify_lost_offsets(file, appender_is_direct(appender)
                                            ? &appender->plan
                                            : &appender->table);
    }
    qres_rows_close(rows);
    return result;
}

int qres_appender_file(struct qres_appender *appender,
                       const struct qres_file *file,
                       const struct qres_selection *selection,
                       struct qres_error *error) {
    static const struct qres_selection all;
    struct fault fault = {0};
    struct qres_error own = {0};
    struct arrival arrival = {.appender = appender, .fault = &fault};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK) {
        result = copy_file(&arrival, file, selection != NULL ? selection : &all,
                           &own);
    }
    if (result != QRES_OK && arrival.is_long) {
        take_back(&arrival);
    }
    appender->is_revocable = false;
    if (result == QRES_OK) {
        settle_file_bounds(&arrival, file);
    }
    qres_buffer_free(&arrival.text);
    if (fault.result == QRES_OK && own.code != QRES_OK) {
        /* The other file is the reason, and has its name in the sentence. */
        c_locale_leave(&appender->locale);
        if (error != NULL) {
            *error = own;
        }
        return own.code;
    }
    return appender_leave(appender, &fault, error);
}
