/*
 * merge_stage.c: collects the inputs of a merge in a temporary text table.
 *
 * Module: file/dataset. Inputs with the columns of the first one are appended
 * to it in a scratch file, which keeps its syntax and encoding. Others have to
 * be joined.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "append_job.h"
#include "base_collections.h"
#include "merge_private.h"
#include "format_table.h"
#include "joined.h"
#include "new_rows.h"

/* Applies --header, --skip and --encoding, which describe text inputs. */
static int choose_text_hints(struct merge_job *merge, struct table_head *head,
                             struct text_encoding *encoding) {
    const struct qres_text_hints *hints = merge->request.options.hints;

    if (hints == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(table_head_choose(head, hints->header,
                                      (uint32_t)hints->skip, &merge->fault));
    return text_encoding_choose(encoding, hints->encoding, &merge->fault);
}

/* ---- appending ---------------------------------------------------------- */

struct staged_append {
    struct append_job job;
    struct qres_file *file;
    struct output *restored; /* its text */
    struct input text;
};

/* An append would take the lines of any other table for rows. */
static bool has_same_syntax(const struct printer *first,
                            const struct printer *next, size_t omitted) {
    const struct qres_dialect *own = &first->table.dialect;
    const struct qres_dialect *other = &next->table.dialect;

    if (source_is_json(&first->source) || source_is_json(&next->source)) {
        return source_is_json(&first->source) == source_is_json(&next->source);
    }
    return next->source.kind == SOURCE_CSV &&
           !source_has_layouts(&first->source) &&
           !source_has_layouts(&next->source) &&
           source_is_delimited(&first->source) ==
               source_is_delimited(&next->source) &&
           own->columns + omitted == other->columns &&
           (omitted == 0 || source_is_delimited(&next->source)) &&
           own->separator == other->separator &&
           (own->header || !other->header);
}

static int open_appended_text(struct staged_append *step,
                              struct merge_job *merge, size_t index) {
    const struct u32_array *omitted = &merge->inputs[index].path_keys;
    const struct printer *first = &merge->first->printer;
    struct fault *fault = &merge->fault;

    RETURN_IF_ERROR(merge_open_input(merge, index, &step->file));
    if (!has_same_syntax(first, &step->file->printer, omitted->count)) {
        return QRES_E_DATA;
    }
    if (omitted->count != 0) {
        RETURN_IF_ERROR(merge_export_text(
            step->file, omitted,
            source_is_json(&first->source) ? QRES_JSONL : QRES_CSV,
            step->restored, fault));
        return output_reread(step->restored, &step->text, fault);
    }
    if (!merge->inputs[index].is_stored &&
        merge->inputs[index].converted.size == 0) {
        RETURN_IF_ERROR(
            choose_text_hints(merge, &step->job.head, &step->job.input.text));
        return input_open_rows(&step->text, merge->inputs[index].path, fault);
    }
    step->job.head.choice = merge_head_of(step->file);
    step->job.input.text =
        table_encoding_stored(&step->file->printer.reader.schema);
    step->job.input.text.layer = 0;
    RETURN_IF_ERROR(merge_restore_text(step->file, step->restored, fault));
    return output_reread(step->restored, &step->text, fault);
}

/* The first input, followed by what was appended in the scratch file. */
static int read_stage(void *context, uint64_t offset, void *out, size_t size,
                      size_t *got, struct fault *fault) {
    const struct merge_stage *stage = context;
    uint64_t base = stage->first.size;
    size_t more = 0;

    *got = 0;
    if (offset < base) {
        RETURN_IF_ERROR(input_read_at(
            &stage->first, offset, out,
            size < base - offset ? size : (size_t)(base - offset), got, fault));
    }
    if (*got < size && offset + *got >= base && stage->appended.size != 0) {
        RETURN_IF_ERROR(input_read_at(&stage->appended, offset + *got - base,
                                      (uint8_t *)out + *got, size - *got, &more,
                                      fault));
    }
    *got += more;
    return QRES_OK;
}

/* QRES_E_DATA or QRES_E_ARG if the input has other columns. */
static int append_to_stage(struct merge_stage *stage, struct merge_job *merge,
                           struct staged_append *step, size_t index) {
    struct pack_job next = {.in = &step->text,
                            .out = &stage->scratch,
                            .progress = merge->pack.progress,
                            .checks_numbers = true,
                            .record_min = PACK_NO_RECORD};
    struct fault *fault = &merge->fault;
    struct pack_counts counts;

    merge->blamed = merge->inputs[index].path;
    RETURN_IF_ERROR(open_appended_text(step, merge, index));
    RETURN_IF_ERROR(append_job_open(&step->job, &stage->table,
                                    &merge->first->prior.prior, fault));
    next.level = step->job.format >= QRES_FORMAT_QUICK ? QRES_LEVEL_QUICK
                                                       : QRES_LEVEL_FAST;
    RETURN_IF_ERROR(append_job_pack(&step->job, &next, 0, 0, &counts, fault));
    if (step->job.head.json.new_key_count != 0) {
        return QRES_E_DATA;
    }
    if (counts.rows > step->file->info.row_count) {
        return QRES_E_DATA; /* its header row was not recognised */
    }
    merge->inputs[index].row_count = counts.rows;
    if (!merge->inputs[index].is_stored && counts.ragged != 0) {
        RETURN_IF_ERROR(merge_notice(
            merge,
            "some lines of %.200s do not have the table's columns, and are "
            "kept as malformed rows",
            merge->blamed));
    }
    RETURN_IF_ERROR(output_reread(&stage->scratch, &stage->appended, fault));
    stage->table =
        (struct input){.source = read_stage,
                       .context = stage,
                       .fd = -1,
                       .can_seek = true,
                       .size = stage->first.size + stage->appended.size};
    return QRES_OK;
}

static int append_all_inputs(struct merge_stage *stage,
                             struct merge_job *merge) {
    int result = row_queue_scratch(&stage->scratch, &merge->fault);
    struct output restored = {.fd = -1};
    struct group_index known = {0};

    stage->first = stage->table;
    for (size_t i = 1; result == QRES_OK && i < merge->input_count; i++) {
        struct staged_append step = {
            .job = {.index = known,
                    .head.defers_last = !merge->inputs[i].is_stored},
            .restored = &restored,
            .text = {.fd = -1}};

        result = append_to_stage(stage, merge, &step, i);
        known = step.job.index;
        step.job.index = (struct group_index){0};
        append_job_close(&step.job);
        if (step.text.fd != restored.fd) {
            input_close(&step.text);
        }
        qres_file_close(step.file);
    }
    output_close(&restored);
    group_index_free(&known);
    return result;
}

/* ---- joining ------------------------------------------------------------ */

static int join_input(struct merge_stage *stage, struct merge_job *merge,
                      struct joined *joined, size_t index) {
    struct merge_input *input = &merge->inputs[index];
    const struct joined_part *part = &joined->parts[index];
    uint64_t first_row = stage->bypass.next_row;
    struct qres_file *file = NULL;
    int result;

    merge->blamed = input->path;
    stage->bypass.input = (uint32_t)index;
    stage->bypass.has_wrapper = false;
    RETURN_IF_ERROR(merge_convert_input(merge, index));
    if (index != 0 && !input->is_stored && input->path_keys.count == 0 &&
        input->converted.size == 0 &&
        !input_survey_needs_reader(merge_survey(input->path))) {
        result = joined_add(joined, input->path, NULL, &merge->fault);
    } else if ((result = merge_open_input(merge, index, &file)) == QRES_OK) {
        result = merge_join_file(joined, input->path, file, &input->path_keys,
                                 &stage->bypass, &merge->fault);
    }
    qres_file_close(file);
    RETURN_IF_ERROR(result);
    input->row_count = part->table.rows;
    stage->bypass.next_row = first_row + input->row_count;
    if (part->table.is_truncated &&
        (index == 0 || !merge->request.adds_columns_only)) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "the last line ends in mid-row; complete or remove "
                         "it, or compress the file before merging it");
    }
    /* Such text, perhaps a calibration, must not vanish from its only copy. */
    if (input->is_target &&
        (part->table.drops_notes || stage->bypass.has_wrapper)) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "rewriting in place would lose the %s; merge into "
                         "another output file",
                         stage->bypass.has_wrapper
                             ? "JSON object around the array"
                             : "notes next to repeated header rows");
    }
    return QRES_OK;
}

/* Continues a line with the names or the units of the new fields. */
static int put_field_cells(const struct batch_schema *added, bool is_units,
                           struct qres_buffer *out) {
    for (uint32_t i = 0; i < added->count; i++) {
        const char *cell =
            is_units ? added->fields[i].unit : added->fields[i].name;

        RETURN_IF_ERROR(qres_buffer_put(out, ",", 1));
        if (cell != NULL) {
            RETURN_IF_ERROR(
                csv_put_string(out, (const uint8_t *)cell, strlen(cell)));
        }
    }
    return qres_buffer_put(out, "\n", 1);
}

/* A header row, which begins with a known name because a join requires one. */
static int join_requested_fields(struct merge_job *merge,
                                 struct joined *joined) {
    const struct qres_head_choice choice = {1, 2, ','};
    struct qres_buffer text = {0};
    struct qres_cell known;
    struct input in;
    int result;

    known.text = qres_dialect_name(&joined->table.layouts.items[0].dialect, 0,
                                   &known.size);
    result = qres_cell_put_quoted(&text, known);
    for (unsigned line = 0; result == QRES_OK && line < 2; line++) {
        result = put_field_cells(&merge->fields, line == 1, &text);
    }
    if (result == QRES_OK) {
        input_memory(&in, text.data, text.size);
        result = joined_add_text(joined, "", &in, &choice, &merge->fault);
    }
    qres_buffer_free(&text);
    return result;
}

/* Gives the rows of an input the value of one of its partition keys. */
static int join_key_value(struct merge_job *merge, struct joined *joined,
                          size_t input, uint32_t key) {
    const struct qres_field *field = &merge->keys.fields[key];
    const struct qres_cell value = qres_cell_of(merge->inputs[input].keys[key]);
    struct cell_array *cells = &joined->parts[input].table.constants;
    uint32_t column = column_union_find(
        &joined->table.names, qres_cell_of(field->name), NAMES_IGNORE_BLANKS);
    struct qres_buffer text = {0};
    const char *kept = NULL;

    if (column == COLUMN_NONE) {
        return fault_set(
            &merge->fault, QRES_E_DATA,
            "cannot store the partition key \"%.80s\" in this table; rename "
            "its directories, or turn partition keys off",
            field->name);
    }
    RETURN_IF_ERROR(ARRAY_PAD(cells, joined->table.columns.count));
    if (csv_put_string(&text, value.text, value.size) == QRES_OK) {
        kept = batch_schema_keep(&merge->keys, text.data, text.size);
    }
    cells->items[column] = (struct qres_cell){(const uint8_t *)kept, text.size};
    qres_buffer_free(&text);
    return kept != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int pack_joined(struct merge_stage *stage, struct merge_job *merge,
                       struct joined *joined) {
    const struct printer *first = &merge->first->printer;
    struct fault *fault = &merge->fault;
    struct pack_counts counts;
    struct input text;
    struct pack_job job = {.in = &text,
                           .out = &stage->scratch,
                           .progress = merge->pack.progress,
                           .kind = SOURCE_CSV,
                           .level = QRES_LEVEL_QUICK,
                           .format = QRES_FORMAT_NEWEST,
                           .record_min = PACK_NO_RECORD};

    /* Stored columns keep their positions, and new ones follow. */
    for (uint32_t i = 0; i < joined->table.columns.count; i++) {
        joined->table.order.items[i] = i;
    }
    RETURN_IF_ERROR(joined_settle(joined, NULL, fault));
    joined->dialect.quotes_strings =
        source_is_json(&first->source) || first->table.dialect.quotes_strings;
    job.start = joined_start(joined);
    RETURN_IF_ERROR(joined_input(joined, &text));
    RETURN_IF_ERROR(row_queue_scratch(&stage->scratch, fault));
    RETURN_IF_ERROR(pack(&job, &counts, fault));
    RETURN_IF_ERROR(
        merge_check_row_count(merge, counts.rows, stage->bypass.next_row));
    return output_reread(&stage->scratch, &stage->table, fault);
}

/* Lists the names that some input has in two cases; QRES_E_STATE if any. */
static int list_distinct_names(const struct column_union *names,
                               struct column_union *distinct) {
    for (uint32_t i = 0; i < names->count; i++) {
        struct qres_cell name = column_union_name(names, i);
        uint32_t first = 0;

        while (!column_names_match(name, column_union_name(names, first),
                                   NAMES_IGNORE_CASE)) {
            first++;
        }
        RETURN_IF_ERROR(first != i ? column_union_add(distinct, name)
                                   : QRES_OK);
    }
    return distinct->count != 0 ? QRES_E_STATE : QRES_OK;
}

static int join_all_inputs(struct merge_stage *stage, struct merge_job *merge,
                           struct joined *joined,
                           struct column_union *distinct) {
    struct table_head head = {0};
    size_t first_count = 0;

    RETURN_IF_ERROR(choose_text_hints(merge, &head, &joined->encoding));
    joined->table.choice = head.choice;
    joined->table.distinct = merge->request.adds_columns_only ? NULL : distinct;
    for (size_t i = 0; i < merge->input_count; i++) {
        RETURN_IF_ERROR(join_input(stage, merge, joined, i));
        first_count = i == 0 ? joined->table.columns.count : first_count;
    }
    if (joined->table.has_ignored_case && distinct->count == 0) {
        RETURN_IF_ERROR(list_distinct_names(&joined->table.names, distinct));
    }
    joined->table.distinct = NULL;
    merge->blamed = merge->inputs[0].path;
    if (merge->fields.count != 0 && joined->table.names.count == 0) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "cannot add a column to a table without a header row; "
                         "%s",
                         merge->keys.count != 0
                             ? "turn partition keys off"
                             : "write the new rows to another file");
    }
    if (merge->fields.count != 0) {
        RETURN_IF_ERROR(join_requested_fields(merge, joined));
    }
    for (size_t i = 0; i < merge->input_count; i++) {
        for (uint32_t key = 0; key < merge->keys.count; key++) {
            RETURN_IF_ERROR(merge->inputs[i].keys[key] != NULL
                                ? join_key_value(merge, joined, i, key)
                                : QRES_OK);
        }
    }
    merge->result.added_columns = joined->table.columns.count - first_count;
    return merge_has_result(merge) ? pack_joined(stage, merge, joined)
                                   : QRES_OK;
}

/* ---- the stage ---------------------------------------------------------- */

/* In these formats the text of a row depends on the rows before it. */
static bool has_movable_rows(const struct source_format *source) {
    return !source_has_layouts(source) && !source_is_json_array(source);
}

static void drop_later_notices(struct merge_job *merge, size_t count) {
    while (merge->notices.count > count) {
        free(merge->notices.items[--merge->notices.count]);
    }
}

static int stage_by_name(struct merge_stage *stage, struct merge_job *merge,
                         struct column_union *distinct) {
    struct joined *joined = joined_make(merge->input_count + 1, NULL);
    int result = joined != NULL
                     ? join_all_inputs(stage, merge, joined, distinct)
                     : QRES_E_MEMORY;

    joined_close(joined);
    return result;
}

/* Compresses the text of the first input again, up to its open last line. */
static int stage_finished_lines(struct merge_stage *stage,
                                struct merge_job *merge) {
    const struct qres_file *first = merge->first;
    const struct qres_head_choice head = merge_head_of(first);
    char header[16] = "none";
    const struct qres_text_hints hints = {
        .header = head.header != 0 ? header : NULL, .skip = head.skip};
    struct qres_buffer line = {0};
    int result = merge_read_last_line(first, true, &line);
    size_t size = line.size;

    qres_buffer_free(&line);
    RETURN_IF_ERROR(result);
    if (head.header != QRES_HEADER_NONE) {
        (void)snprintf(header, sizeof header, "%u", (unsigned)head.header);
    }
    RETURN_IF_ERROR(merge_restore_text(first, &stage->scratch, &merge->fault));
    RETURN_IF_ERROR(
        output_reread(&stage->scratch, &stage->first, &merge->fault));
    stage->first.size -= size;
    stage->shortened =
        new_rows_open(&stage->first, &(struct qres_options){.hints = &hints},
                      false, &merge->fault);
    RETURN_IF_ERROR(merge->fault.result);
    stage->table = stage->shortened->qres;
    merge->inputs[0].row_count -= size != 0;
    return QRES_OK;
}

int merge_stage_open(struct merge_stage *stage, struct merge_job *merge) {
    const struct qres_file *first = merge->first;
    size_t notice_count = merge->notices.count;
    struct column_union distinct = {0};
    int result;

    *stage = (struct merge_stage){.scratch = {.fd = -1}, .table = first->qres};
    input_seek(&stage->table, 0);
    merge->inputs[0].row_count = first->info.row_count;
    if (merge->request.unfinished_row != 0 &&
        merge->request.unfinished_row == first->info.row_count) {
        return stage_finished_lines(stage, merge);
    }
    if (!merge->request.adds_columns_only && merge->keys.count == 0 &&
        (!merge_edits_rows(merge) ||
         has_movable_rows(&first->printer.source))) {
        result =
            merge->input_count == 1 ? QRES_OK : append_all_inputs(stage, merge);
        if (result != QRES_E_DATA && result != QRES_E_ARG) {
            return result;
        }
        /* The join accepts more, and explains what it does not. */
        merge->fault = (struct fault){0};
        drop_later_notices(merge, notice_count);
        output_close(&stage->scratch);
    }
    stage->is_joined = true;
    result = stage_by_name(stage, merge, &distinct);
    if (result == QRES_E_STATE && distinct.count != 0) {
        drop_later_notices(merge, notice_count);
        row_queue_free(&stage->bypass.rows);
        stage->bypass = (struct merge_bypass){0};
        result = stage_by_name(stage, merge, &distinct);
    }
    column_union_free(&distinct);
    return result;
}

void merge_stage_close(struct merge_stage *stage) {
    row_queue_free(&stage->bypass.rows);
    qres_file_close(stage->shortened);
    output_close(&stage->scratch);
}

int merge_check_row_count(struct merge_job *merge, uint64_t written,
                          uint64_t expected) {
    return written == expected
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_DATA,
                           "unmatched quotes or overlong lines would turn "
                           "%" PRIu64 " rows into %" PRIu64 "; decompress the "
                           "file and correct its malformed rows",
                           expected, written);
}
