/*
 * appender.c: tables that are written: the plan, and what waits.
 *
 * Module: file/library; door: qres-files.h.
 */
#include "append_job.h"
#include "appender_copy.h"
#include "file_library_private.h"
#include "new_rows.h"
#include "file_wal.h"
#include "files_row_time.h"
#include "open_file.h"
#include "thread_pool.h"
#include "typed_table.h"
#include "output_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* So much text is coded at a time; the groups in it are as large as any. */
#define TEXT_MOST ((size_t)1 << 24)

/* Rows of a text that surely tell its head. */
#define TELLING_ROWS 20

const char appender_default_zone[] = "UTC";

/* ---- in and out --------------------------------------------------------- */

/* Numbers are spelled as in the C locale, whatever the program's. */
void appender_enter(struct qres_appender *appender, struct fault *fault) {
    c_locale_enter(&appender->locale);
    if (appender->is_finished) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the appender is already finished; open a new one");
    } else if (appender->broken.result != QRES_OK) {
        *fault = appender->broken;
    }
}

static int explain(const char *path, const struct fault *fault,
                   struct qres_error *error) {
    const char *reason = fault->reason[0] != '\0'
                             ? fault->reason
                             : qres_result_text(fault->result);
    size_t size = strlen(path);
    char place[40] = "";

    if (fault->result == QRES_OK || error == NULL) {
        return fault->result;
    }
    if (fault->result == QRES_E_EXISTS) {
        reason = "file already exists";
    }
    if (fault->has_offset) {
        (void)snprintf(place, sizeof place, " (at byte %llu)",
                       (unsigned long long)fault->offset);
    }
    error->code = fault->result;
    (void)snprintf(
        error->text, sizeof error->text, "%s%s: %s%s%s",
        size > 180 ? "..." : "", size > 180 ? path + size - 180 : path, reason,
        fault_remedy(fault, FAULT_SEE_MANUAL, FAULT_SEE_MANUAL), place);
    return fault->result;
}

int appender_leave(struct qres_appender *appender, const struct fault *fault,
                   struct qres_error *error) {
    c_locale_leave(&appender->locale);
    return explain(appender->path, fault, error);
}

/* ---- into the file ------------------------------------------------------ */

static void forget(struct qres_appender *appender, size_t size) {
    struct qres_buffer *text = &appender->text;

    text->size -= size;
    if (text->size != 0) {
        memmove(text->data, text->data + size, text->size);
    }
    appender->rows = 0;
    if (appender->kind == ROWS_WITH_HEAD) {
        appender->kind = ROWS_ONLY;
        appender->head_lines = 0;
    }
}

static bool has_file(const struct qres_appender *appender) {
    return platform_exists(appender->target);
}

/* The first bytes of what waits; cells that were pushed have commas. */
static struct row_text waiting(const struct qres_appender *appender,
                               size_t size) {
    const struct qres_buffer *text = &appender->text;
    bool has_commas = appender->is_pushed && appender->kind == ROWS_BY_NAME;

    return (struct row_text){text->data, size, appender->kind,
                             appender->head_lines, has_commas ? ',' : 0};
}

/*
 * Units and decimal marks are compared for the first rows of each text. Later
 * rows may be in the write-ahead log already, where refusing them is too late.
 */
static const struct pack_job *checked_wish(struct qres_appender *appender) {
    appender->wish.checks_numbers = !appender->fits && !appender->is_pushed;
    appender->scope.path = appender->path;
    appender->wish.dialect = (struct dialect_source){
        appender->wish.checks_numbers ? dialect_survey : NULL,
        &appender->scope};
    return &appender->wish;
}

/* Replaces `rows` by text in `*copy`, if they need the target's formats. */
static int convert_pushed(const struct qres_appender *appender,
                          struct row_text *rows, uint8_t **copy,
                          struct fault *fault) {
    const struct qres_text_hints hints = {.header = "1",
                                          .skip = rows->head_lines};
    struct fault unread = {0}; /* encoding the rows reports it */
    struct qres_file *target =
        files_open(appender->target, &(struct qres_options){0}, &unread);
    struct new_rows pushed = {.target = target, .may_lack_time = true};
    struct input text;

    input_memory(&text, rows->bytes, rows->size);
    if (unread.result == QRES_OK && files_know(target, &unread) == QRES_OK &&
        new_rows_read(&pushed, &text, &(struct qres_options){.hints = &hints},
                      true, fault) == QRES_OK &&
        pushed.is_converted &&
        output_reread(&pushed.text, &text, fault) == QRES_OK &&
        input_take_all(&text, copy, &rows->size, fault) == QRES_OK) {
        rows->bytes = *copy;
        rows->kind = pushed.head.skip != 0 ? ROWS_BY_NAME : ROWS_ONLY;
        rows->head_lines = (uint8_t)pushed.head.skip;
        rows->separator = pushed.head.separator;
    }
    new_rows_close(&pushed);
    qres_file_close(target);
    return fault->result;
}

int appender_fold(struct qres_appender *appender, bool all,
                  struct fault *fault) {
    struct row_text rows;
    bool appends = appender->mode == QRES_APPEND;
    uint8_t *converted = NULL;
    size_t size;
    int result;

    RETURN_IF_ERROR(appender_log_gathered(appender, fault));
    rows = waiting(appender, appender->text.size);
    size = rows.size = all ? rows.size : rows_end(rows.bytes, rows.size);
    if (size == 0) {
        return QRES_OK;
    }
    if (appender->converts && appender->is_pushed && rows.head_lines != 0) {
        RETURN_IF_ERROR(convert_pushed(appender, &rows, &converted, fault));
    }
    result = fold_rows(appender->target, appends ? &appender->tail : NULL,
                       &rows, checked_wish(appender), fault);
    if (appender_refine_for_text(appender, &rows, fault)) {
        result = fold_rows(appender->target, &appender->tail, &rows,
                           checked_wish(appender), fault);
    }
    if (result == QRES_OK) {
        appender->fits = true;
        forget(appender, size);
    }
    free(converted);
    return result;
}

void appender_check_with(struct qres_appender *appender, append_check *check,
                         void *context) {
    appender->wish.check = check;
    appender->wish.check_context = context;
}

void appender_convert_rows(struct qres_appender *appender) {
    appender->converts = true;
}

int appender_begin(struct qres_appender *appender, uint8_t kind,
                   uint8_t head_lines, struct fault *fault) {
    RETURN_IF_ERROR(appender_fold(appender, true, fault));
    appender->kind = kind;
    appender->head_lines = head_lines;
    appender->fits = false;
    appender->is_pushed = false;
    return QRES_OK;
}

int appender_head(struct qres_appender *appender, struct qres_cell head,
                  uint32_t lines, size_t *before, struct fault *fault) {
    struct qres_buffer *text = &appender->text;
    bool is_same =
        appender->kind == ROWS_BY_NAME && appender->head_lines == lines &&
        (text->size == 0 || (text->size >= head.size &&
                             memcmp(text->data, head.text, head.size) == 0));
    int result =
        is_same ? QRES_OK
                : appender_begin(appender, ROWS_BY_NAME, (uint8_t)lines, fault);

    *before = text->size;
    appender->is_pushed = appender->is_pushed && text->size != 0;
    if (result == QRES_OK && text->size == 0 &&
        qres_buffer_put(text, head.text, head.size) != QRES_OK) {
        result = fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    return result;
}

/* Whether the file takes such rows, before anybody relies on it. */
static int check_fit(struct qres_appender *appender, struct fault *fault) {
    const struct qres_buffer *text = &appender->text;
    /* Any row of a text may fail to fit the types of a typed table. */
    bool is_typed = appender->found == TARGET_TYPED;
    size_t most = text->size < PACK_DETECT_SIZE || is_typed ? text->size
                                                            : PACK_DETECT_SIZE;
    struct row_text rows = waiting(appender, rows_end(text->data, most));
    struct input file;
    struct output made = {0};
    uint64_t offset;
    int result;

    if ((appender->fits && !is_typed) || appender->kind == ROWS_TYPED ||
        !has_file(appender) || rows.size == 0) {
        return QRES_OK;
    }
    result = input_open(&file, appender->target, fault);
    if (result == QRES_OK) {
        result = grow_pack(&rows, &file, checked_wish(appender), &made, &offset,
                           fault);
    }
    output_close(&made);
    input_close(&file);
    result =
        appender_refine_for_text(appender, &rows, fault) ? QRES_OK : result;
    appender->fits = result == QRES_OK;
    return result;
}

/* ---- the plan ----------------------------------------------------------- */

static int check_later(const uint64_t *later, size_t count,
                       struct fault *fault) {
    for (size_t i = 0; i < count; i++) {
        if (later[i] != 0) {
            return fault_set(fault, QRES_E_ARG,
                             "the reserved field 'later' must be 0");
        }
    }
    return QRES_OK;
}

static int copy_text(char **copy, const char *text, struct fault *fault) {
    *copy = text != NULL ? strdup(text) : NULL;
    return text == NULL || *copy != NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

static int take_options(struct qres_appender *appender,
                        const struct qres_options *options,
                        struct fault *fault) {
    struct pack_job *wish = &appender->wish;
    uint32_t threads;

    RETURN_IF_ERROR(check_later(
        options->later, sizeof options->later / sizeof *options->later, fault));
    if (options->bytes != NULL || options->read != NULL ||
        options->arrow != NULL) {
        return fault_set(
            fault, QRES_E_ARG,
            "options: bytes, read and arrow must be NULL when writing");
    }
    RETURN_IF_ERROR(copy_text(&appender->time, options->time, fault));
    RETURN_IF_ERROR(
        copy_text(&appender->time_format, options->time_format, fault));
    if (options->prior != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "options: prior applies only to reading");
    }
    wish->time.columns = appender->time;
    wish->time.format = appender->time_format;
    wish->progress.call = options->progress;
    wish->progress.context = options->context;
    appender->notice = options->notice;
    threads = options->threads < QRES_WORKERS_MAX
                  ? (uint32_t)options->threads + 1
                  : QRES_WORKERS_MAX;
    if (threads > 1 &&
        qres_threads_open(&appender->threads, threads) != QRES_OK) {
        return fault_memory(fault);
    }
    wish->crew = qres_threads_crew(appender->threads);
    return QRES_OK;
}

static int take_plan(struct qres_appender *appender,
                     const struct qres_plan *plan, struct fault *fault) {
    struct pack_job *wish = &appender->wish;

    RETURN_IF_ERROR(check_later(
        plan->later, sizeof plan->later / sizeof *plan->later, fault));
    if (plan->mode > QRES_APPEND) {
        return fault_set(fault, QRES_E_ARG, "plan: invalid mode %llu",
                         (unsigned long long)plan->mode);
    }
    RETURN_IF_ERROR(level_choose(plan->level, &wish->level, fault));
    RETURN_IF_ERROR(copy_text(&appender->max_error, plan->max_error, fault));
    if (plan->note != NULL &&
        (plan->fields == NULL || plan->mode == QRES_APPEND)) {
        return fault_set(
            fault, QRES_E_ARG,
            "plan: note requires fields and cannot be set when appending");
    }
    if (plan->note != NULL && strlen(plan->note) > TYPED_EXTRAS_MAX) {
        return fault_set(
            fault, QRES_E_LIMIT,
            "plan: note has %zu bytes, which exceeds the limit of %zu",
            strlen(plan->note), TYPED_EXTRAS_MAX);
    }
    if (plan->source != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "plan: source is not supported yet and must be NULL");
    }
    if (plan->fields != NULL || plan->field_count != 0) {
        RETURN_IF_ERROR(batch_schema_copy(&appender->plan, plan->fields, NULL,
                                          plan->field_count, plan->note,
                                          fault));
    }
    RETURN_IF_ERROR(typed_schema_check(&appender->plan, fault));
    for (uint32_t i = 0; i < appender->plan.count; i++) {
        struct qres_field *field = &appender->plan.fields[i];

        if (batch_is_time(field->kind) && field->zone == NULL) {
            field->zone = appender_default_zone;
        }
    }
    appender->has_level = plan->level != NULL;
    wish->choice.absolute = appender->max_error;
    wish->choice.fields = appender->plan.fields;
    wish->choice.field_count = appender->plan.count;
    appender->mode = plan->mode;
    appender->kind = ROWS_WITH_HEAD;
    return QRES_OK;
}

/* ---- opening ------------------------------------------------------------ */

/* Refuses a level before rows reach the log. Other errors are reported
 * later. */
static int check_target_level(const struct qres_appender *appender,
                              struct fault *fault) {
    struct fault ignored = {0};
    struct input in;
    uint16_t format = 0;
    bool is_known;

    if (level_format(appender->wish.level) == QRES_FORMAT_FIRST ||
        input_open(&in, appender->path, &ignored) != QRES_OK) {
        return QRES_OK;
    }
    is_known = in.can_seek && magic_read(&in, &format, &ignored) == QRES_OK;
    input_close(&in);
    return is_known ? append_check_level(format, appender->wish.level, fault)
                    : QRES_OK;
}

static int open_target(struct qres_appender *appender, struct fault *fault) {
    const char *path = appender->path;
    bool replaces = appender->mode == QRES_REPLACE;

    if (strcmp(path, "-") == 0) {
        return fault_set(
            fault, QRES_E_ARG,
            "standard output is not supported here; specify a file name");
    }
    appender->is_new =
        appender->mode != QRES_APPEND || recorded_is_absent(path);
    if (appender->is_new) {
        /* Replacing is the default in Python, so it confirms no name. */
        RETURN_IF_ERROR(output_name_permit(path, ".qres", false, fault));
    }
    if (appender->mode == QRES_APPEND) {
        RETURN_IF_ERROR(check_target_level(appender, fault));
        RETURN_IF_ERROR(copy_text(&appender->target, path, fault));
        RETURN_IF_ERROR(fold_await(path, &appender->tail, fault));
        return fold_recover(path, &appender->tail, &appender->wish, fault);
    }
    RETURN_IF_ERROR(row_tail_claim(&appender->tail, path, replaces, fault));
    RETURN_IF_ERROR(output_open(&appender->out, path, replaces, fault));
    if (appender->out.temporary == NULL) {
        return fault_set(
            fault, QRES_E_ARG,
            "not a regular file; pipes and devices are not supported here");
    }
    return copy_text(&appender->target, appender->out.temporary, fault);
}

static void warn_of_other_time(const struct qres_appender *appender,
                               const struct qres_options *options) {
    struct qres_error notice = {0};

    if (appender->mode == QRES_APPEND && options != NULL &&
        options->time != NULL && options->notice != NULL &&
        files_has_other_time(appender->path, options->time)) {
        (void)snprintf(notice.text, sizeof notice.text,
                       "%.180s: the file keeps its timestamp column; to use "
                       "\"%.60s\" instead, run `qres merge --time`",
                       appender->path, options->time);
        options->notice(options->context, &notice);
    }
}

int qres_appender_open(struct qres_appender **appender, const char *path,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error) {
    static const struct qres_plan no_plan;
    static const struct qres_options no_options;
    struct qres_appender *made = calloc(1, sizeof *made);
    struct fault fault = {0};
    int result;

    if (made == NULL) {
        (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
        return explain(path, &fault, error);
    }
    made->out.fd = -1;
    made->tail.fd = -1;
    result = copy_text(&made->path, path, &fault);
    appender_enter(made, &fault);
    if (result == QRES_OK) {
        result = take_plan(made, plan != NULL ? plan : &no_plan, &fault);
    }
    if (result == QRES_OK) {
        result =
            take_options(made, options != NULL ? options : &no_options, &fault);
    }
    if (result == QRES_OK) {
        result = open_target(made, &fault);
    }
    c_locale_leave(&made->locale);
    if (result == QRES_OK) {
        warn_of_other_time(made, options);
        *appender = made;
    } else {
        qres_appender_close(made);
    }
    return explain(path, &fault, error);
}

/* ---- rows --------------------------------------------------------------- */

int appender_settle(struct qres_appender *appender, uint64_t row_count,
                    struct fault *fault) {
    int result = appender->kind == ROWS_BY_NAME && !appender->converts
                     ? check_fit(appender, fault)
                     : QRES_OK;

    appender->rows += row_count;
    if (result == QRES_OK && appender->text.size >= TEXT_MOST) {
        result = appender_fold(appender, false, fault);
    }
    if (result != QRES_OK) {
        appender->rows -= row_count;
    }
    return result;
}

int qres_appender_text(struct qres_appender *appender, const char *text,
                       size_t size, struct qres_error *error) {
    struct fault fault = {0};
    size_t before = appender->text.size;
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK && appender->plan.count != 0) {
        result = fault_set(&fault, QRES_E_STATE,
                           "cannot append text to an appender whose plan has "
                           "fields; append batches of rows instead");
    }
    if (result == QRES_OK && size != 0 && memchr(text, '\0', size) != NULL) {
        result = fault_set(&fault, QRES_E_DATA,
                           "the text contains a NUL byte; remove or escape it");
    }
    if (result == QRES_OK &&
        (appender->kind == ROWS_BY_NAME || appender->kind == ROWS_TYPED)) {
        result = appender_begin(appender, ROWS_WITH_HEAD, 0, &fault);
        before = appender->text.size;
    }
    if (result == QRES_OK && before == 0) {
        result = appender_find_target(appender, &fault);
    }
    if (result == QRES_OK && size != 0 &&
        qres_buffer_put(&appender->text, text, size) != QRES_OK) {
        result = fault_set(&fault, QRES_E_MEMORY, "out of memory");
    }
    if (result == QRES_OK && size != 0) {
        result = appender_settle(
            appender, rows_count((const uint8_t *)text, size), &fault);
    }
    if (result != QRES_OK) {
        appender->text.size = before;
    }
    return appender_leave(appender, &fault, error);
}

/* ---- the end ------------------------------------------------------------ */

int qres_appender_sync(struct qres_appender *appender,
                       struct qres_error *error) {
    const struct qres_buffer *text = &appender->text;
    uint64_t enough = QRES_ROWS_DEFAULT_AT(appender->wish.level);
    struct fault fault = {0};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK && appender->mode != QRES_APPEND) {
        result = fault_set(&fault, QRES_E_STATE,
                           "sync requires append mode; in other modes the file "
                           "is created when the appender is finished");
    }
    /* The sooner there is a file, the sooner others find it. */
    if (!has_file(appender)) {
        enough = appender->kind == ROWS_BY_NAME || appender->kind == ROWS_TYPED
                     ? 1
                     : TELLING_ROWS;
    }
    if (result == QRES_OK) {
        result = appender_log_gathered(appender, &fault);
    }
    if (result == QRES_OK) {
        result = appender->rows >= enough
                     ? appender_fold(appender, false, &fault)
                     : check_fit(appender, &fault);
    }
    if (result == QRES_OK) {
        struct row_text rows = waiting(appender, text->size);

        (void)row_tail_save(&appender->tail, &rows, &fault);
    }
    return appender_leave(appender, &fault, error);
}

/* A new table without rows is one as well. */
static int put_head(struct qres_appender *appender, struct fault *fault) {
    const struct row_text rows = {.kind = ROWS_BY_NAME};

    return appender->mode == QRES_APPEND || appender->fits
               ? QRES_OK
               : fold_rows(appender->target, NULL, &rows, &appender->wish,
                           fault);
}

static void notify_appender(const struct qres_appender *appender,
                            const char *text) {
    const struct qres_file reporter = {
        .name = appender->path,
        .options = {.notice = appender->notice,
                    .context = appender->wish.progress.context}};

    files_notice(&reporter, text);
}

static void notify_doubtful_times(const struct qres_appender *appender) {
    const struct qres_file reporter = {
        .name = appender->path,
        .options = {.notice = appender->notice,
                    .context = appender->wish.progress.context}};

    if (appender->packer.time_warning[0] != '\0') {
        files_notice_options(&reporter, appender->packer.time_warning);
    }
}

/* Release 0.5 always used the first timestamp column of a typed table. */
static void notify_later_time(const struct qres_appender *appender,
                              const struct batch_schema *schema,
                              const struct time_key *key) {
    const struct time_key first = typed_first_time(schema);
    char text[FILES_TIME_TEXT_SIZE];

    if (first.count == 0 || key->count == 0 ||
        time_key_has(key, first.columns[0])) {
        return;
    }
    (void)snprintf(text, sizeof text,
                   "time ranges apply to \"%.60s\"%s, not to the first "
                   "timestamp column \"%.60s\"; to choose, pass time= when "
                   "writing, or run `qres merge --time`",
                   schema->fields[key->columns[0]].name,
                   key->count > 1 ? " and further columns" : "",
                   schema->fields[first.columns[0]].name);
    notify_appender(appender, text);
}

static void report_inferred_time(const struct qres_appender *appender) {
    const struct qres_options options = {.only_qres = 1};
    struct fault fault = {0};
    struct qres_file *file;

    if (appender_is_direct(appender)) {
        notify_doubtful_times(appender);
        if (appender->packer.is_time_inferred) {
            notify_later_time(appender, &appender->plan,
                              &appender->packer.time);
        }
        return;
    }
    if (appender->kind != ROWS_TYPED) {
        return;
    }
    file = files_open(appender->path, &options, &fault);
    if (fault.result == QRES_OK && files_know(file, &fault) == QRES_OK &&
        !file->printer.typed_times.is_given) {
        notify_later_time(appender, &file->printer.typed.schema,
                          &file->printer.typed_times.key);
    }
    qres_file_close(file);
}

int qres_appender_finish(struct qres_appender *appender,
                         struct qres_error *error) {
    struct fault fault = {0};
    int result;

    appender_enter(appender, &fault);
    result = fault.result;
    if (result == QRES_OK) {
        result = appender_fold(appender, true, &fault);
    }
    if (result == QRES_OK) {
        result = appender_is_direct(appender)
                     ? appender_finish_direct(appender, &fault)
                     : put_head(appender, &fault);
    }
    if (result == QRES_OK && appender->mode != QRES_APPEND) {
        result = fold_replace(&appender->out, &appender->tail, &fault);
    }
    appender->is_finished = result == QRES_OK;
    if (appender->is_finished && appender->is_new && appender->notice != NULL) {
        report_inferred_time(appender);
        if (output_name_misleads(appender->path, ".qres")) {
            notify_appender(appender, OUTPUT_NAME_WARNING);
        }
    }
    return appender_leave(appender, &fault, error);
}

void qres_appender_close(struct qres_appender *appender) {
    if (appender == NULL) {
        return;
    }
    typed_packer_close(&appender->packer);
    output_close(&appender->out);
    row_tail_close(&appender->tail);
    qres_threads_close(appender->threads);
    appender_layout_free(&appender->layout);
    batch_columns_free(&appender->converted);
    batch_columns_free(&appender->gathered.columns);
    batch_schema_free(&appender->table);
    batch_schema_free(&appender->plan);
    qres_buffer_free(&appender->text);
    free(appender->target);
    free(appender->time);
    free(appender->time_format);
    free(appender->max_error);
    qres_buffer_free(&appender->bounds);
    free(appender->path);
    free(appender);
}
