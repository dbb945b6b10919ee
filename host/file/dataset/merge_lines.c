/*
 * merge_lines.c: the rows of a .qres file as lines of text.
 *
 * Module: file/dataset. Spec: spec/table.md 1 and 8.
 */
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "merge_private.h"
#include "joined.h"
#include "text_csv.h"
#include "stored_kind.h"

/* ---- stored lines ------------------------------------------------------- */

struct line_assembler {
    const struct qres_dialect *dialect;
    merge_take_line *take;
    void *context;
    struct qres_buffer line;
    struct qres_buffer object; /* scratch, as the next */
    struct qres_span *members;
};

/*
 * Ends a line. If that makes a row of an extra, as of an unfinished line, it
 * becomes a comment; or it is emptied if the table has none, as in JSON.
 */
static int end_line(const struct qres_dialect *dialect, bool is_extra,
                    struct qres_buffer *line) {
    const char *ending = dialect->crlf ? "\r\n" : "\n";
    size_t marks = dialect->rewrite_kind == QRES_REWRITE_LAYOUT;

    RETURN_IF_ERROR(qres_buffer_put(line, ending, strlen(ending)));
    if (!is_extra || qres_line_is_extra(dialect, qres_buffer_view(line))) {
        return QRES_OK;
    }
    while (line->data[marks] == '\x1b' || line->data[marks] == '\t') {
        marks++;
    }
    RETURN_IF_ERROR(qres_buffer_put(line, "# ", 2));
    memmove(line->data + marks + 2, line->data + marks, line->size - marks - 2);
    memcpy(line->data + marks, "# ", 2);
    if (qres_line_is_extra(dialect, qres_buffer_view(line))) {
        return QRES_OK;
    }
    line->size = marks;
    return qres_buffer_put(line, ending, strlen(ending));
}

static int assemble_line(void *context, uint32_t row, uint32_t column,
                         struct qres_cell cell) {
    struct line_assembler *assembler = context;
    const struct qres_dialect *dialect = assembler->dialect;
    struct qres_buffer *line = &assembler->line;
    bool is_malformed = column == QRES_TABLE_ODD;
    bool is_piece = is_malformed && cell.size == QRES_TABLE_LINE_MAX;

    line->size = column == 0 || is_malformed ? 0 : line->size;
    /* Above other rows, a footer with all cells would become a row. */
    if (is_malformed && qres_line_is_final_footer(dialect, cell)) {
        RETURN_IF_ERROR(qres_buffer_put(line, "# ", 2));
    }
    RETURN_IF_ERROR(qres_buffer_put(line, cell.text, cell.size));
    if (!is_malformed && column + 1 < dialect->columns) {
        return qres_buffer_put(line, &dialect->separator, 1);
    }
    if (!is_piece && (line->size == 0 || line->data[line->size - 1] != '\n')) {
        RETURN_IF_ERROR(end_line(
            dialect, is_malformed && qres_line_is_extra(dialect, cell), line));
    }
    if (is_malformed) {
        int result = qres_json_row_cut(dialect, cell, &assembler->object,
                                       assembler->members);

        is_malformed = result == QRES_E_RANGE;
        RETURN_IF_ERROR(result == QRES_E_MEMORY ? result : QRES_OK);
    }
    return assembler->take(assembler->context, row,
                           (struct qres_cell){line->data, line->size},
                           is_malformed);
}

static int assemble_lines(const struct table_groups *groups,
                          merge_take_line *take, void *context) {
    struct qres_dialect verbatim = groups->table.dialect;
    size_t count = (size_t)verbatim.columns + 1;
    struct line_assembler assembler = {
        .dialect = &groups->table.dialect,
        .take = take,
        .context = context,
        .members = calloc(count, sizeof *assembler.members)};
    struct qres_table_decoder *decoder = NULL;
    bool *wanted = malloc(count * sizeof *wanted);
    int result = QRES_E_MEMORY;

    /* Split into cells, an object would lose the keys that have no column. */
    verbatim.json_depth = 0;
    if (wanted != NULL && assembler.members != NULL) {
        result = qres_table_decoder_open(&decoder, &verbatim, NULL, &assembler);
    }
    if (result == QRES_OK) {
        memset(wanted, true, count * sizeof *wanted);
        qres_table_decoder_tell(decoder, wanted, assemble_line);
        result = qres_table_decoder_group(decoder, &groups->table.group);
    }
    qres_table_decoder_close(decoder);
    qres_buffer_free(&assembler.line);
    qres_buffer_free(&assembler.object);
    free(assembler.members);
    free(wanted);
    return result;
}

int merge_collect_text(void *buffer, const uint8_t *bytes, size_t size) {
    return qres_buffer_put(buffer, bytes, size);
}

int merge_print_lines(const struct table_groups *groups,
                      struct qres_buffer *text) {
    struct qres_table_decoder *decoder = NULL;
    int result;

    text->size = 0;
    if (groups->table.group.odd.size != 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(qres_table_decoder_open(&decoder, &groups->table.dialect,
                                            merge_collect_text, text));
    qres_table_decoder_skip_head(decoder);
    result = qres_table_decoder_group(decoder, &groups->table.group);
    if (result == QRES_OK) {
        result = qres_table_decoder_finish(decoder);
    }
    qres_table_decoder_close(decoder);
    return result;
}

/* The size of the line at `at` with its line feed; 0 if there is none. */
static size_t measure_line(const struct qres_buffer *text, size_t at) {
    const uint8_t *end =
        at < text->size ? memchr(text->data + at, '\n', text->size - at) : NULL;

    return end != NULL ? (size_t)(end - text->data) + 1 - at : 0;
}

/* Printing is much faster than assembling, but requires a line for each row. */
int merge_read_lines(const struct table_groups *groups,
                     const struct qres_buffer *text, merge_take_line *take,
                     void *context) {
    const struct qres_table_group *group = &groups->table.group;
    uint64_t count = 0;

    for (size_t at = 0, size; (size = measure_line(text, at)) != 0;
         at += size) {
        count++;
    }
    if (count != group->rows) {
        return assemble_lines(groups, take, context);
    }
    for (size_t at = 0, row = 0, size; row < count; row++, at += size) {
        size = measure_line(text, at);
        RETURN_IF_ERROR(take(context, (uint32_t)row,
                             (struct qres_cell){text->data + at, size}, false));
    }
    return QRES_OK;
}

/* ---- the original text -------------------------------------------------- */

struct text_spool {
    struct output *scratch;
    struct fault *fault;
    /* Of a text table that is joined: */
    struct table_groups groups;
    struct rewritten syntax;
    struct qres_buffer lines;
    struct qres_buffer utf8;
    struct merge_bypass *bypass;
    bool seeks_wrapper;
    struct repeat_filter *filter; /* instead of `bypass`; or NULL */
};

/* Drops the lines that a table has already from its grown text. */
struct repeat_filter {
    const struct append_repeats *repeats;
    size_t skipped;
    uint64_t position;          /* of the next well-formed row */
    uint64_t other_lines;       /* that may still be dropped */
    uint64_t line_count;        /* so far */
    uint64_t lines_left;        /* of the input */
    struct qres_buffer open[2]; /* last lines without an ending: old and new */
    bool has_kept;
    bool completes_line;
};

static int spool_exported(void *context, const void *bytes, size_t size) {
    struct text_spool *spool = context;

    return output_write(spool->scratch, bytes, size, spool->fault);
}

static int spool_export(const struct qres_file *file,
                        const struct qres_selection *selection,
                        enum qres_form form, struct output *scratch,
                        struct fault *fault) {
    struct text_spool spool = {.scratch = scratch, .fault = fault};
    int result;

    RETURN_IF_ERROR(scratch->fd >= 0 ? output_restart(scratch, 0, fault)
                                     : row_queue_scratch(scratch, fault));
    result =
        qres_file_export(file, selection, form, spool_exported, &spool, NULL);
    return result == QRES_OK ? QRES_OK
                             : fault_set(fault, result, "cannot read rows: %s",
                                         qres_result_text(result));
}

int merge_restore_text(const struct qres_file *file, struct output *scratch,
                       struct fault *fault) {
    return spool_export(file, NULL,
                        file->printer.source.kind == SOURCE_CSV ? QRES_ORIGINAL
                                                                : QRES_CSV,
                        scratch, fault);
}

int merge_export_text(const struct qres_file *file,
                      const struct u32_array *omitted, enum qres_form form,
                      struct output *scratch, struct fault *fault) {
    const char **names = calloc(file->info.field_count + 1, sizeof *names);
    size_t count = 0;
    int result;

    RETURN_IF_ERROR(names != NULL ? QRES_OK : QRES_E_MEMORY);
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        if (!merge_is_path_key(omitted, i)) {
            names[count++] = file->fields[i].name;
        }
    }
    result = spool_export(file, &(struct qres_selection){.names = names}, form,
                          scratch, fault);
    free((void *)names);
    return result;
}

struct qres_head_choice merge_head_of(const struct qres_file *file) {
    const struct qres_dialect *dialect = &file->printer.table.dialect;
    struct qres_head_choice choice = {0};

    if (file->printer.source.kind == SOURCE_TYPED) {
        choice.header = choice.skip = 1;
        for (uint64_t i = 0; i < file->info.field_count; i++) {
            choice.skip = file->fields[i].unit != NULL ? 2 : choice.skip;
        }
    } else if (!source_is_json(&file->printer.source)) {
        choice.skip = qres_dialect_lines(dialect);
        choice.header =
            dialect->header ? qres_dialect_header(dialect) : QRES_HEADER_NONE;
    }
    return choice;
}

/* Leaves stored text in spool->utf8, in its original syntax. */
static int restore_syntax(struct text_spool *spool, struct qres_cell text,
                          bool is_end) {
    struct rewritten *syntax = &spool->syntax;

    spool->utf8.size = 0;
    if (syntax->is_open) {
        syntax->text.size = 0;
        RETURN_IF_ERROR(
            is_end ? qres_rewriter_end(&syntax->rewriter, &syntax->text)
                   : qres_rewriter_put(&syntax->rewriter, text.text, text.size,
                                       &syntax->text));
        text = (struct qres_cell){syntax->text.data, syntax->text.size};
    }
    return text.size == 0 ? QRES_OK
                          : table_encoding_put(&spool->groups.encoding, text,
                                               &spool->utf8);
}

static int spool_restored(struct text_spool *spool, struct qres_cell text,
                          bool is_end) {
    RETURN_IF_ERROR(restore_syntax(spool, text, is_end));
    if (spool->seeks_wrapper && spool->utf8.size != 0) {
        struct qres_cell start = qres_cell_trim(
            qres_line_unmarked(qres_buffer_view(&spool->utf8)), " \t\r\n", "");

        spool->seeks_wrapper = start.size == 0;
        spool->bypass->has_wrapper = start.size != 0 && start.text[0] == '{';
    }
    return spool->utf8.size == 0
               ? QRES_OK
               : spool_exported(spool, spool->utf8.data, spool->utf8.size);
}

/* Whether it is the old open line, with an end that an append cannot add. */
static bool completes_open_line(const struct repeat_filter *filter,
                                struct qres_cell line, size_t ending_size) {
    const struct qres_buffer *old = &filter->open[0];

    return old->size != 0 && line.size > old->size &&
           memcmp(line.text, old->data, old->size) == 0 &&
           (line.size != old->size + ending_size || filter->lines_left == 0 ||
            line.text[line.size - 1] != '\n');
}

static int spool_unrepeated(struct text_spool *spool, struct qres_cell line,
                            bool is_malformed) {
    struct repeat_filter *filter = spool->filter;
    const struct u64_array *rows = &filter->repeats->rows;
    bool is_repeat = is_malformed
                         ? !filter->has_kept && filter->other_lines != 0
                         : filter->skipped < rows->count &&
                               rows->items[filter->skipped] == filter->position;

    RETURN_IF_ERROR(restore_syntax(spool, line, false));
    line = qres_buffer_view(&spool->utf8);
    if (--filter->lines_left == 0 && filter->open[1].size != 0) {
        line = qres_buffer_view(&filter->open[1]);
    }
    filter->position += !is_malformed;
    filter->skipped += is_repeat && !is_malformed;
    filter->other_lines -= is_repeat && is_malformed;
    if (filter->line_count++ < filter->repeats->known_lines) {
        return QRES_OK;
    }
    if (!filter->has_kept && filter->skipped == rows->count &&
        (!is_repeat || is_malformed || filter->repeats->repeats_last)) {
        filter->completes_line |= completes_open_line(
            filter, line, 1u + spool->groups.table.dialect.crlf);
    }
    filter->has_kept |= !is_repeat;
    return is_repeat || line.size == 0
               ? QRES_OK
               : spool_exported(spool, line.text, line.size);
}

static int spool_line(void *context, uint32_t row, struct qres_cell line,
                      bool is_malformed) {
    struct text_spool *spool = context;
    const struct qres_dialect *dialect = &spool->groups.table.dialect;
    struct merge_bypass *bypass = spool->bypass;

    (void)row;
    if (spool->filter != NULL) {
        return spool_unrepeated(spool, line, is_malformed);
    }
    if (bypass == NULL) {
        return spool_restored(spool, line, false);
    }
    if (!is_malformed) {
        bypass->next_row++;
        return spool_restored(spool, line, false);
    }
    /* The join needs only later header rows and the brackets of JSON. */
    if (qres_union_is_filler(dialect, line)) {
        return dialect->json_depth != 0 ||
                       dialect->rewrite_kind == QRES_REWRITE_LAYOUT
                   ? spool_restored(spool, line, false)
                   : QRES_OK;
    }
    RETURN_IF_ERROR(restore_syntax(spool, line, false));
    return spool->utf8.size == 0
               ? QRES_OK
               : row_queue_add(
                     &bypass->rows,
                     (struct queued_row){.time_ns = (int64_t)bypass->next_row,
                                         .origin = bypass->input,
                                         .size = (uint32_t)spool->utf8.size},
                     spool->utf8.data, spool->fault);
}

static int spool_text_table(struct text_spool *spool,
                            const struct qres_file *file) {
    struct table_groups *groups = &spool->groups;
    const struct qres_buffer *head = &groups->table.dialect.head;
    const struct progress progress = {file->options.progress,
                                      file->options.context};
    struct fault *fault = spool->fault;

    RETURN_IF_ERROR(row_queue_scratch(spool->scratch, fault));
    RETURN_IF_ERROR(
        table_groups_open(groups, &file->qres, &file->prior.prior, fault));
    RETURN_IF_ERROR(
        rewritten_open(&spool->syntax, &file->printer.source, fault));
    spool->syntax.how.swaps = false;
    spool->seeks_wrapper =
        spool->bypass != NULL && source_is_json_array(&file->printer.source);
    groups->encoding.converter.keeps_invalid = true;
    if (head->size != 0) {
        RETURN_IF_ERROR(spool_restored(
            spool, (struct qres_cell){head->data, head->size}, false));
    }
    if (groups->table.dialect.header && head->size != 0 &&
        head->data[head->size - 1] != '\n') {
        RETURN_IF_ERROR(spool_restored(spool, qres_cell_of("\n"), false));
    }
    for (size_t i = 0; i < groups->index.places.count; i++) {
        RETURN_IF_ERROR(
            progress_tell(&progress, i, groups->index.places.count, fault));
        RETURN_IF_ERROR(table_groups_read(groups, i, NULL, fault));
        RETURN_IF_ERROR(merge_print_lines(groups, &spool->lines));
        RETURN_IF_ERROR(
            merge_read_lines(groups, &spool->lines, spool_line, spool));
    }
    /* A merge, which has a bypass, has checked that when opening the file. */
    return groups->index.is_complete || spool->bypass != NULL
               ? spool_restored(spool, qres_cell_of(""), true)
               : fault_at(fault, QRES_E_END, groups->index.end,
                          "truncated file: no further complete chunk");
}

static void close_text_spool(struct text_spool *spool) {
    table_groups_close(&spool->groups);
    rewritten_close(&spool->syntax);
    qres_buffer_free(&spool->lines);
    qres_buffer_free(&spool->utf8);
}

static int keep_last_line(void *context, const void *bytes, size_t size) {
    struct qres_buffer *line = context;
    const uint8_t *text = bytes;
    size_t start = size - 1;

    if (size == 0) {
        return QRES_OK;
    }
    while (start != 0 && text[start - 1] != '\n') {
        start--;
    }
    if (start != 0 || (line->size != 0 && line->data[line->size - 1] == '\n')) {
        line->size = 0;
    }
    return qres_buffer_put(line, text + start, size - start);
}

int merge_read_last_line(const struct qres_file *file, bool may_have_ending,
                         struct qres_buffer *line) {
    const struct source_format *source = &file->printer.source;
    struct append_job job = {0};
    struct input in = file->qres;
    int result;

    input_seek(&in, 0);
    result = append_job_open(&job, &in, &file->prior.prior, &(struct fault){0});
    if (result == QRES_OK && job.head.last.size != 0 &&
        (may_have_ending ||
         job.head.last.data[job.head.last.size - 1] != '\n') &&
        !source_is_json_array(source)) {
        result = qres_file_export(file, NULL, QRES_ORIGINAL, keep_last_line,
                                  line, NULL);
    }
    append_job_close(&job);
    /* Other encodings cannot be compared with the converted lines. */
    if (line->size != 0 && (!text_is_utf8(qres_buffer_view(line)) ||
                            memchr(line->data, '\0', line->size) != NULL ||
                            line->size > QRES_TABLE_LINE_MAX)) {
        line->size = 0;
    }
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

int merge_omit_repeats(const struct qres_file *target,
                       const struct qres_file *input,
                       const struct append_repeats *repeats,
                       struct output *scratch, struct fault *fault) {
    struct repeat_filter filter = {.repeats = repeats,
                                   .other_lines = repeats->other_lines,
                                   .lines_left = input->info.row_count};
    struct text_spool spool = {
        .scratch = scratch, .fault = fault, .filter = &filter};
    int result =
        merge_read_last_line(target, repeats->was_line_open, &filter.open[0]);

    filter.open[0].size = qres_cell_trim(qres_buffer_view(&filter.open[0]), "",
                                         repeats->was_line_open ? "\r\n" : "")
                              .size;
    if (result == QRES_OK) {
        result = merge_read_last_line(input, false, &filter.open[1]);
    }
    /* The brackets of a JSON array are stored with its first and last rows. */
    if (result == QRES_OK && input->printer.source.kind == SOURCE_CSV &&
        !source_is_json_array(&input->printer.source)) {
        result = spool_text_table(&spool, input);
    }
    close_text_spool(&spool);
    qres_buffer_free(&filter.open[0]);
    qres_buffer_free(&filter.open[1]);
    RETURN_IF_ERROR(result);
    if (filter.position != repeats->row_count &&
        (repeats->rows.count != 0 || filter.line_count == 0)) {
        return fault_set(fault, QRES_E_DATA,
                         "the new rows repeat stored ones; add only the others "
                         "with `qres merge --unique`, or all with --force");
    }
    return filter.completes_line;
}

/* Without its delimiter, a text must have rows below the skipped lines. */
static struct qres_head_choice joined_head_of(const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    struct qres_head_choice choice = merge_head_of(file);

    if (file->info.row_count == 0 && choice.skip != 0) {
        choice.separator = printer->source.kind == SOURCE_CSV &&
                                   printer->table.dialect.separator != 0
                               ? printer->table.dialect.separator
                               : ',';
    }
    return choice;
}

int merge_join_file(struct joined *joined, const char *path,
                    const struct qres_file *file,
                    const struct u32_array *omitted,
                    struct merge_bypass *bypass, struct fault *fault) {
    const struct qres_head_choice choice =
        omitted->count != 0 ? MERGE_EXPORT_HEAD : joined_head_of(file);
    struct output scratch = {.fd = -1};
    struct text_spool spool = {
        .scratch = &scratch, .fault = fault, .bypass = bypass};
    struct input text = {.fd = -1};
    int result =
        omitted->count != 0
            ? merge_export_text(file, omitted, QRES_CSV, &scratch, fault)
        : file->printer.source.kind == SOURCE_CSV
            ? spool_text_table(&spool, file)
            : merge_restore_text(file, &scratch, fault);

    if (fault_code(fault, result) == QRES_OK) {
        (void)output_reread(&scratch, &text, fault);
    }
    /* Then ",," is a row of nulls. */
    joined->table.has_only_rows =
        omitted->count != 0 || file->printer.source.kind != SOURCE_CSV ||
        (bypass != NULL && !source_has_layouts(&file->printer.source));
    result = joined_add_text(joined, path, &text, &choice, fault);
    joined->table.has_only_rows = false;
    close_text_spool(&spool);
    output_close(&scratch);
    return result;
}

/* Whether the file records more about its columns than its text shows. */
static bool has_column_settings(const struct qres_file *file) {
    const struct printer *printer = &file->printer;

    if (printer->source.kind != SOURCE_CSV || printer->types != NULL ||
        printer->times.is_given || file->info.note != NULL) {
        return true;
    }
    for (uint32_t i = 0; i < printer->table.group.columns; i++) {
        if (printer->table.group.column[i].shape.bound > 0) {
            return true;
        }
    }
    return false;
}

int merge_join_stored(struct joined *joined, const char *path,
                      const struct qres_options *options, struct fault *fault) {
    struct qres_file *file = files_open(path, options, fault);
    int result =
        fault->result == QRES_OK ? files_know(file, fault) : fault->result;

    if (result == QRES_OK &&
        !stored_kind_of(file->printer.source.kind)->is_table) {
        result = fault_set(fault, QRES_E_DATA,
                           "contains an array, but --join accepts only tables; "
                           "convert it to CSV");
    }
    result = result == QRES_OK
                 ? merge_join_file(joined, path, file, &(struct u32_array){0},
                                   NULL, fault)
                 : joined_add_text(joined, path, NULL, NULL, fault);
    if (result == QRES_OK && has_column_settings(file)) {
        files_notice(file, "joined as text, without its stored types, "
                           "timestamp settings and error bounds; `qres merge` "
                           "keeps them");
    }
    qres_file_close(file);
    return result;
}
