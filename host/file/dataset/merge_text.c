/*
 * merge_text.c: writes the result of a merge as a text table.
 *
 * Module: file/dataset. Spec: spec/table.md 6 to 8. Rows pass as stored text,
 * under the dialect and the rewrite record of the stage. Nothing is detected
 * again.
 */
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "fields_note.h"
#include "merge_private.h"
#include "row_time_choice.h"
#include "text_shape.h"
#include "text_time.h"
#include "thread_pool.h"

/* More would only wait for the one thread that visits their rows. */
#define STAGE_SLOTS_MAX 4

/* A row group of the stage, which any thread may decode. */
struct stage_slot {
    struct text_merge *text; /* NULL until the slot is open */
    size_t index;
    struct table_groups groups; /* with the index of text->groups */
    struct time_rows row_times;
    struct time_rows counts;     /* by MERGE_COUNT_FORMAT */
    bool has_counts;             /* for this row group */
    struct u64_array row_series; /* of the row group; or empty */
    struct qres_buffer unquoted;
    struct qres_buffer lines;
    struct fault fault;
};

struct text_merge {
    struct merge_job *merge;
    struct merge_stage stage;
    struct table_groups groups; /* of the stage */
    struct rewritten syntax;
    struct text_encoding encoding;
    struct column_union names;
    /* What the inputs record about the columns: */
    struct pack_kept kept;
    double *bounds;
    char *types;
    struct qres_buffer fields_note;
    /* A walk over the rows: */
    struct time_columns times;
    struct stage_slot slots[STAGE_SLOTS_MAX];
    size_t next_index;
    struct qres_buffer lines; /* scratch */
    merge_visit *visit;
    void *visitor;
    size_t first_input;
    size_t input;
    uint64_t input_end;       /* the row after its last one */
    struct row_queue visited; /* of the bypass */
    /* The text for the writer: */
    struct qres_table_decoder *decoder; /* NULL: from merge->rows */
    size_t next_group;
    struct qres_buffer text;
    size_t text_used;
    bool has_stored_lines; /* among those of `decoder` */
    struct qres_layout_guard guard;
};

/* ---- settings of the inputs --------------------------------------------- */

static int check_similar_name(struct text_merge *text, const char *name) {
    uint32_t other =
        column_union_find(&text->names, qres_cell_of(name), NAMES_IGNORE_FORM);

    return other == COLUMN_NONE
               ? QRES_OK
               : merge_notice(
                     text->merge,
                     "the new column \"%.80s\" resembles \"%.80s\", but they "
                     "stay two columns",
                     name,
                     (const char *)column_union_name(&text->names, other).text);
}

static int index_stage_names(struct text_merge *text) {
    uint32_t count = text->groups.column_count;
    char name[COLUMN_NAME_SIZE];

    text->bounds = calloc((size_t)count + 1, sizeof *text->bounds);
    text->types = calloc((size_t)count + 1, 1);
    if (text->bounds == NULL || text->types == NULL) {
        return QRES_E_MEMORY;
    }
    memset(text->types, COLUMN_TYPE_INFERRED, count);
    for (uint32_t i = 0; i < count; i++) {
        const char *own = column_name(&text->groups.reader.schema, i, name);

        if (i + text->merge->result.added_columns >= count) {
            RETURN_IF_ERROR(check_similar_name(text, own));
        }
        RETURN_IF_ERROR(column_union_add(&text->names, qres_cell_of(own)));
    }
    return QRES_OK;
}

/* Fills `places` [field_count] with columns of the stage, or COLUMN_NONE. */
static int locate_in_stage(struct text_merge *text,
                           const struct qres_file *file, uint32_t *places) {
    const struct printer *printer = &file->printer;
    bool is_positional =
        (file == text->merge->first && !source_is_json(&printer->source)) ||
        (printer->source.kind == SOURCE_CSV && !printer->table.dialect.header);
    char name[COLUMN_NAME_SIZE];

    column_union_next_table(&text->names);
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        places[i] =
            is_positional && i < text->names.count
                ? i
                : column_union_take(&text->names,
                                    qres_cell_of(column_name(
                                        &printer->reader.schema, i, name)),
                                    NAMES_IGNORE_BLANKS);
    }
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        const char *own = column_name(&printer->reader.schema, i, name);

        if (places[i] == COLUMN_NONE) {
            places[i] = column_union_take(&text->names, qres_cell_of(own),
                                          NAMES_IGNORE_CASE);
            RETURN_IF_ERROR(
                merge_note_spelling(text->merge, &text->names, places[i], own));
        }
    }
    return QRES_OK;
}

/* A table that release 0.3 wrote from a frame declares every column. */
static int keep_fields_note(struct text_merge *text, const char *kinds,
                            const char *note) {
    const struct merge_job *merge = text->merge;
    struct qres_buffer *out = &text->fields_note;

    if (merge->result.added_columns != 0) {
        return fault_set(&text->merge->fault, QRES_E_VERSION,
                         "cannot add columns to a frame that release 0.3 "
                         "wrote; read it and write it again first");
    }
    RETURN_IF_ERROR(qres_buffer_put(out, "fields\n", strlen("fields\n")));
    RETURN_IF_ERROR(qres_buffer_put(out, kinds, strlen(kinds)));
    RETURN_IF_ERROR(qres_buffer_put(out, "\n", 1));
    RETURN_IF_ERROR(qres_buffer_put(out, note, strlen(note)));
    text->kept.fields_note = (struct qres_cell){out->data, out->size};
    return QRES_OK;
}

/* With other rows or columns, inference might prefer other dates. */
static int pin_inferred_time(struct text_merge *text) {
    const struct time_columns *own = &text->merge->first->printer.times;
    struct pack_kept *kept = &text->kept;
    struct time_columns merged;

    if (own->key.count == 0 || text->groups.index.rows == 0 ||
        qres_moment_parts(own->key.format) == QRES_MOMENT_CLOCK ||
        own->is_given) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(time_columns_guess(
        &merged, &text->groups, &(struct time_key){0}, &text->merge->fault));
    if (merged.has_other_dates) {
        kept->time = own->key;
        kept->is_time_inferred = true;
        row_time_drop_format(&kept->time);
    }
    return QRES_OK;
}

static int keep_first_notes(struct text_merge *text, const uint32_t *places) {
    const struct qres_file *file = text->merge->first;
    struct fault *fault = &text->merge->fault;
    struct time_key *key = &text->kept.time;
    struct fields_note note = {0};
    struct group_index index = {0};
    int result =
        group_index_read(&index, &file->qres, GROUP_INDEX_NO_COLUMN, fault);

    if (result == QRES_OK) {
        result =
            fields_note_read(&note, &file->qres, index.fields_offset, fault);
    }
    if (result == QRES_OK && note.text != NULL) {
        result = keep_fields_note(text, note.kinds, note.own);
    }
    if (result == QRES_OK) {
        result = time_note_read(key, &file->qres, index.note_offset, fault);
        text->kept.is_time_inferred =
            file->time.columns == NULL &&
            time_note_is_inferred(&file->qres, index.note_offset);
    }
    if (result == QRES_OK) {
        result = pin_inferred_time(text);
    }
    for (uint32_t i = 0; i < key->count; i++) {
        uint32_t column = key->columns[i];

        key->columns[i] =
            column < file->info.field_count ? places[column] : COLUMN_NONE;
        key->count = key->columns[i] != COLUMN_NONE ? key->count : 0;
    }
    free(note.text);
    group_index_free(&index);
    return result;
}

/* The remaining rows may no longer show the dialect. */
static int keep_dialect(struct text_merge *text, const struct qres_file *file) {
    struct table_dialect *kept = &text->kept.dialect;
    struct table_dialect own = files_dialect(file);

    if (own.mark != 0 && kept->mark != 0 && own.mark != kept->mark &&
        file->printer.meanings.known.marks.known != 0) {
        return fault_set(&text->merge->fault, QRES_E_DATA,
                         "its decimal mark is '%c', but earlier input has "
                         "'%c'; convert the numbers to match",
                         own.mark, kept->mark);
    }
    kept->mark = kept->mark != 0 ? kept->mark : own.mark;
    if (kept->date_order == QRES_ORDER_NONE) {
        kept->date_order = own.date_order;
    }
    return QRES_OK;
}

static int keep_file_settings(struct text_merge *text, size_t index,
                              const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    uint32_t places[QRES_COLUMNS_MAX] = {0};

    RETURN_IF_ERROR(locate_in_stage(text, file, places));
    RETURN_IF_ERROR(merge_note_input(text->merge, index, file, places));
    RETURN_IF_ERROR(keep_dialect(text, file));
    for (uint32_t i = 0; printer->types != NULL && i < file->info.field_count;
         i++) {
        if (places[i] != COLUMN_NONE &&
            text->types[places[i]] == COLUMN_TYPE_INFERRED) {
            text->types[places[i]] = printer->types[i];
            text->kept.types = text->types;
        }
    }
    if (file == text->merge->first) {
        RETURN_IF_ERROR(keep_first_notes(text, places));
    }
    if (printer->source.kind == SOURCE_TYPED) {
        RETURN_IF_ERROR(merge_notice(
            text->merge,
            "the columns of %.200s are stored as text, like those of the first "
            "input; to keep their types, list that file first",
            file->name));
    }
    return files_raise_bounds(file, places, text->bounds, &text->merge->fault);
}

/* A key such as month=01 or region=NA is text for readers of the directory. */
static void declare_text_keys(struct text_merge *text) {
    const struct batch_schema *keys = &text->merge->keys;

    for (uint32_t i = 0; i < keys->count; i++) {
        uint32_t column =
            column_union_find(&text->names, qres_cell_of(keys->fields[i].name),
                              NAMES_IGNORE_BLANKS);

        if (column != COLUMN_NONE && keys->fields[i].kind == QRES_TEXT) {
            text->types[column] = COLUMN_TYPE_TEXT;
            text->kept.types = text->types;
        }
    }
}

static int keep_input_settings(struct text_merge *text) {
    struct merge_job *merge = text->merge;
    int result = index_stage_names(text);

    for (size_t i = 0; result == QRES_OK && i < merge->input_count; i++) {
        struct qres_file *file = NULL;

        if (i == 0 || !merge->request.adds_columns_only) {
            result = merge_open_input(merge, i, &file);
            result =
                result == QRES_OK ? keep_file_settings(text, i, file) : result;
        }
        qres_file_close(file);
    }
    RETURN_IF_ERROR(result);
    declare_text_keys(text);
    merge->blamed = merge->inputs[0].path;
    return time_key_parse(&text->kept.time, &merge->first->time,
                          &text->groups.reader.schema,
                          text->groups.column_count, &merge->fault);
}

/* ---- series ------------------------------------------------------------- */

static int add_key_cell(void *context, uint32_t row, uint32_t column,
                        struct qres_cell cell) {
    struct stage_slot *slot = context;
    const struct merge_job *merge = slot->text->merge;
    uint32_t key = 0;

    if (column == QRES_TABLE_ODD || !merge->is_key[column]) {
        return QRES_OK;
    }
    while (merge->key_places.items[key] != column) {
        key++;
    }
    cell = qres_cell_trim(cell, " \t", " \t\r");
    RETURN_IF_ERROR(cell_unquote_into(&cell, &slot->unquoted));
    if (cell.size != 0 && cell.text == slot->unquoted.data &&
        slot->text->syntax.how.kind == QRES_REWRITE_JSON) {
        cell.size = json_token_unescape(cell, slot->unquoted.data);
    }
    slot->row_series.items[row] += merge_series_hash_cell(
        merge->series, key, merge->first, merge->key_fields.items[key], cell);
    return QRES_OK;
}

static int read_row_series(struct stage_slot *slot) {
    const struct table_restorer *table = &slot->groups.table;
    struct qres_table_decoder *decoder = NULL;
    int result;

    slot->row_series.count = 0;
    RETURN_IF_ERROR(ARRAY_PAD(&slot->row_series, table->group.rows));
    result = time_decoder_open(&decoder, &table->dialect,
                               slot->text->merge->is_key, add_key_cell, slot);
    if (result == QRES_OK) {
        result = qres_table_decoder_group(decoder, &table->group);
    }
    qres_table_decoder_close(decoder);
    return result;
}

/* ---- rows --------------------------------------------------------------- */

/* A malformed row must not become a valid one because a column was added. */
static int isolate_malformed(struct text_merge *text, struct qres_cell line) {
    const struct qres_dialect *dialect = &text->groups.table.dialect;
    const struct qres_cut cut = {dialect->separator, false, true};
    struct qres_buffer *out = &text->text;
    struct qres_row row = {0};

    out->size = 0;
    if (line.size == QRES_TABLE_LINE_MAX) { /* continues in the next row */
        return qres_buffer_put(out, line.text, line.size);
    }
    (void)qres_row_cut(&row, &cut, line.text, line.size, NULL, 0);
    line = qres_cell_trim(line, "", "\r\n");
    RETURN_IF_ERROR(row.irregular || row.cells == dialect->columns
                        ? qres_cell_put_quoted(out, line)
                        : qres_buffer_put(out, line.text, line.size));
    return qres_buffer_put(out, dialect->crlf ? "\r\n" : "\n",
                           1u + dialect->crlf);
}

/* Visits those that precede a row, and queues them again for the next walk. */
static int visit_bypassed(struct text_merge *text, int64_t next_row) {
    struct row_queue *queue = &text->stage.bypass.rows;
    struct fault *fault = &text->merge->fault;
    const struct queued_row *queued;
    const uint8_t *bytes = NULL;

    while ((queued = row_queue_peek(queue, &bytes)) != NULL &&
           queued->time_ns <= next_row) {
        struct merge_row row = {.input = queued->origin, .is_malformed = true};

        RETURN_IF_ERROR(
            isolate_malformed(text, (struct qres_cell){bytes, queued->size}));
        row.bytes = (struct qres_cell){text->text.data, text->text.size};
        if (row.input >= text->first_input) {
            RETURN_IF_ERROR(text->visit(text->visitor, &row));
        }
        RETURN_IF_ERROR(row_queue_add(&text->visited, *queued, bytes, fault));
        RETURN_IF_ERROR(row_queue_pop(queue, fault));
    }
    return QRES_OK;
}

static int visit_stage_line(void *context, uint32_t index,
                            struct qres_cell line, bool is_malformed) {
    const struct stage_slot *slot = context;
    struct text_merge *text = slot->text;
    const struct merge_job *merge = text->merge;
    uint64_t number =
        slot->groups.index.places.items[slot->index].first_row + index;
    struct merge_row row = {.bytes = line, .is_malformed = is_malformed};

    RETURN_IF_ERROR(visit_bypassed(text, (int64_t)number));
    while (number >= text->input_end && text->input + 1 < merge->input_count) {
        text->input_end += merge->inputs[++text->input].row_count;
    }
    row.input = text->input;
    if (row.input < text->first_input ||
        (row.input != 0 && merge->request.adds_columns_only)) {
        return QRES_OK;
    }
    /* The output is split into rows again, where an extra must not be one. */
    if (is_malformed && text->groups.table.dialect.columns > 1 &&
        qres_line_is_extra(&text->groups.table.dialect, line)) {
        RETURN_IF_ERROR(isolate_malformed(text, line));
        row.bytes = qres_buffer_view(&text->text);
    }
    row.has_time = text->times.key.count != 0 &&
                   slot->row_times.states[index] == TIME_KNOWN;
    if (row.has_time) {
        row.moment = slot->row_times.moments[index];
        row.key = qres_moment_utc(&row.moment);
    } else if (slot->has_counts && slot->counts.states[index] == TIME_KNOWN) {
        row.moment = slot->counts.moments[index];
    }
    row.has_invalid_time =
        slot->has_counts && slot->row_times.states[index] == TIME_OTHER;
    row.series =
        index < slot->row_series.count ? slot->row_series.items[index] : 0;
    return text->visit(text->visitor, &row);
}

static int read_stage_times(struct stage_slot *slot) {
    const struct qres_table_group *group = &slot->groups.table.group;

    RETURN_IF_ERROR(time_rows_read(&slot->row_times, group));
    slot->has_counts =
        group->rows != 0 &&
        memchr(slot->row_times.states, TIME_OTHER, group->rows) != NULL;
    if (slot->has_counts) {
        RETURN_IF_ERROR(time_rows_read(&slot->counts, group));
    }
    return slot->text->merge->key_places.count != 0 ? read_row_series(slot)
                                                    : QRES_OK;
}

static int open_stage_slot(struct stage_slot *slot, struct text_merge *text) {
    const struct qres_dialect *dialect = &slot->groups.table.dialect;
    const struct time_key *key = &text->times.key;
    const struct time_key count = {{key->columns[0]}, 1, MERGE_COUNT_FORMAT};

    slot->text = text;
    RETURN_IF_ERROR(table_groups_start(&slot->groups, &text->stage.table,
                                       &text->merge->first->prior.prior,
                                       &text->merge->fault));
    slot->groups.index.places = text->groups.index.places;
    if (key->count != 0) {
        RETURN_IF_ERROR(time_rows_open(&slot->counts, dialect, &count));
        RETURN_IF_ERROR(time_rows_open(&slot->row_times, dialect, key));
        slot->row_times.extrapolates = !text->times.is_given;
    }
    return QRES_OK;
}

static int take_stage_group(void *context, uint32_t number, bool *more) {
    struct text_merge *text = context;
    struct stage_slot *slot = &text->slots[number];

    slot->index = text->next_index++;
    *more = slot->index < text->groups.index.places.count;
    return *more && slot->text == NULL ? open_stage_slot(slot, text) : QRES_OK;
}

static void decode_stage_group(void *context, uint32_t number,
                               uint32_t worker) {
    struct text_merge *text = context;
    struct stage_slot *slot = &text->slots[number];
    struct fault *fault = &slot->fault;

    (void)worker;
    if (!merge_skips_group(text->merge, slot->index) &&
        fault_code(fault, table_groups_read(&slot->groups, slot->index, NULL,
                                            fault)) == QRES_OK &&
        fault_code(fault, merge_print_lines(&slot->groups, &slot->lines)) ==
            QRES_OK &&
        text->times.key.count != 0) {
        (void)fault_code(fault, read_stage_times(slot));
    }
}

static int visit_stage_group(void *context, uint32_t number) {
    struct text_merge *text = context;
    struct merge_job *merge = text->merge;
    struct stage_slot *slot = &text->slots[number];
    const struct group_index *index = &text->groups.index;

    if (merge_skips_group(merge, slot->index)) {
        return merge_visit_group(merge, slot->index, text->visit,
                                 text->visitor);
    }
    if (slot->fault.result != QRES_OK) {
        merge->fault = slot->fault;
        return merge->fault.result;
    }
    RETURN_IF_ERROR(progress_tell(&merge->pack.progress,
                                  index->places.items[slot->index].first_row,
                                  index->rows, &merge->fault));
    return merge_read_lines(&slot->groups, &slot->lines, visit_stage_line,
                            slot);
}

static int walk_stage(void *context, size_t first_input, merge_visit *visit,
                      void *visitor) {
    struct text_merge *text = context;
    struct merge_job *merge = text->merge;
    const struct group_index *index = &text->groups.index;
    uint32_t workers = merge->pack.crew.worker_count;
    const struct qres_pipeline pipeline = {
        text, workers < STAGE_SLOTS_MAX ? workers + 1 : STAGE_SLOTS_MAX,
        take_stage_group, decode_stage_group, visit_stage_group};

    text->visit = visit;
    text->visitor = visitor;
    text->first_input = first_input;
    text->input = text->next_index = 0;
    text->input_end = merge->inputs[0].row_count;
    for (size_t i = 0; first_input != 0 && i < index->places.count; i++) {
        const struct group_place *place = &index->places.items[i];

        text->next_index +=
            place->first_row + place->group.row_count <= text->input_end;
    }
    RETURN_IF_ERROR(qres_pipeline_run(&pipeline, merge->threads));
    RETURN_IF_ERROR(visit_bypassed(text, INT64_MAX));
    row_queue_free(&text->stage.bypass.rows);
    text->stage.bypass.rows = text->visited;
    text->visited = (struct row_queue){0};
    return QRES_OK;
}

/* A header row without an ending shares it with the first appended row. */
static bool has_open_head(const struct qres_dialect *dialect) {
    return dialect->header && dialect->head.size != 0 &&
           dialect->head.data[dialect->head.size - 1] != '\n';
}

/* The stage must begin with the stored groups, and read their times alike. */
static bool may_copy_text(const struct text_merge *text) {
    const struct time_columns *own = &text->merge->first->printer.times;

    return merge_may_copy(text->merge) && !text->stage.is_joined &&
           !has_open_head(&text->groups.table.dialect) &&
           (!merge_needs_times(text->merge) ||
            (own->other.count == 0 &&
             strcmp(own->key.format, text->times.key.format) == 0));
}

static int select_stage_rows(struct text_merge *text) {
    struct merge_source source = {walk_stage, text, &text->times, false};
    struct fault *fault = &text->merge->fault;
    int result;

    if (merge_needs_times(text->merge) && text->groups.index.rows != 0) {
        RETURN_IF_ERROR(time_columns_guess(&text->times, &text->groups,
                                           &text->kept.time, fault));
        time_columns_impose(&text->times, text->kept.dialect.date_order);
        RETURN_IF_ERROR(
            time_columns_settle(&text->times, &text->groups, fault));
    }
    source.may_copy = may_copy_text(text);
    result = merge_select_rows(text->merge, &source);
    for (struct stage_slot *slot = text->slots;
         slot < text->slots + STAGE_SLOTS_MAX; slot++) {
        slot->groups.index = (struct group_index){0};
        time_rows_close(&slot->row_times);
        time_rows_close(&slot->counts);
        table_groups_close(&slot->groups);
        ARRAY_FREE(&slot->row_series);
        qres_buffer_free(&slot->unquoted);
        qres_buffer_free(&slot->lines);
    }
    return result;
}

/* ---- writing ------------------------------------------------------------ */

/* Leaves text->text empty at the end. */
static int refill_merged_text(struct text_merge *text, struct fault *fault) {
    struct table_groups *groups = &text->groups;
    const struct queued_row *row;
    const uint8_t *bytes = NULL;

    text->text.size = 0;
    text->text_used = 0;
    while (text->decoder != NULL && text->text.size == 0 &&
           text->next_group < groups->index.places.count) {
        RETURN_IF_ERROR(
            table_groups_read(groups, text->next_group++, NULL, fault));
        text->has_stored_lines |= groups->table.group.odd.size > 1;
        RETURN_IF_ERROR(
            qres_table_decoder_group(text->decoder, &groups->table.group));
        RETURN_IF_ERROR(qres_table_decoder_finish(text->decoder));
    }
    while (text->text.size < QRES_TABLE_LINE_MAX &&
           (row = merge_peek_row(text->merge, &bytes)) != NULL) {
        RETURN_IF_ERROR(qres_buffer_put(&text->text, bytes, row->size));
        RETURN_IF_ERROR(row_queue_pop(&text->merge->rows, fault));
    }
    return QRES_OK;
}

static int read_merged_text(void *context, struct pack_counts *counts,
                            void *out, size_t size, size_t *got,
                            struct fault *fault) {
    struct text_merge *text = context;
    size_t left;

    if (text->text_used == text->text.size) {
        RETURN_IF_ERROR(refill_merged_text(text, fault));
    }
    left = text->text.size - text->text_used;
    *got = left < size ? left : size;
    if (*got != 0) {
        memcpy(out, text->text.data + text->text_used, *got);
    }
    text->text_used += *got;
    counts->bytes += *got;
    return QRES_OK;
}

/* Keeps the footers and repeated header rows of verbatim text from the rows. */
static int find_extras(void *context, struct qres_row_reader *group) {
    struct text_merge *text = context;
    const struct qres_dialect *dialect = &text->groups.table.dialect;

    if (!text->has_stored_lines || dialect->separator == 0 ||
        dialect->rewrite_kind > QRES_REWRITE_SPACES) {
        return QRES_OK;
    }
    if (text->guard.tracker.report == NULL) {
        RETURN_IF_ERROR(qres_layout_guard_open(&text->guard, dialect));
    }
    return qres_layout_guard_check(&text->guard, group);
}

static int pack_merged_text(void *context, const struct pack_job *wish,
                            uint64_t *row_count) {
    struct text_merge *text = context;
    const struct qres_dialect *dialect = &text->groups.table.dialect;
    const struct qres_table_start start = {.dialect = dialect,
                                           .joins = has_open_head(dialect),
                                           .inspect = find_extras,
                                           .inspector = text};
    struct input unknown = {.fd = -1};
    struct pack_job job = *wish;
    struct pack_counts counts = {0};

    text->text.size = text->text_used = 0;
    job.in = &unknown;
    job.kind = SOURCE_CSV;
    job.start = &start;
    job.rewrite = text->syntax.is_open ? &text->syntax.how : NULL;
    job.encoding = text->encoding;
    job.kept = job.tail == NULL ? &text->kept : NULL;
    job.kept_bounds = text->bounds;
    job.record_min =
        text->fields_note.size != 0 || job.tail != NULL ? PACK_NO_RECORD : 0;
    job.convert = read_merged_text;
    job.converter = text;
    RETURN_IF_ERROR(pack_table(&job, &counts, &text->merge->fault));
    *row_count = counts.rows;
    return QRES_OK;
}

static int pack_kept_notes(struct text_merge *text, struct qres_buffer *out) {
    const struct pack_kept *kept = &text->kept;
    struct qres_buffer *types = &text->lines;
    uint8_t time[TIME_NOTE_SIZE];
    uint8_t dialect[DIALECT_NOTE_SIZE];
    size_t size = table_dialect_pack(kept->dialect, dialect);

    RETURN_IF_ERROR(size != 0 ? chunk_put_meta(out, dialect, size) : QRES_OK);
    if (kept->time.count != 0 || kept->time.format[0] != '\0') {
        RETURN_IF_ERROR(chunk_put_meta(
            out, time,
            time_note_pack(&kept->time, kept->is_time_inferred, time)));
    }
    if (kept->fields_note.size != 0) {
        RETURN_IF_ERROR(chunk_put_meta(out, kept->fields_note.text,
                                       kept->fields_note.size));
    }
    if (kept->types == NULL) {
        return QRES_OK;
    }
    types->size = 0;
    RETURN_IF_ERROR(column_types_pack(kept->types, types, &text->merge->fault));
    return chunk_put_meta(out, types->data, types->size);
}

/* Rows pass with a line ending, which the last one of the text may lack. */
static int keep_open_end(struct text_merge *text) {
    static const bool no_columns[QRES_COLUMNS_MAX];
    const struct qres_buffer *odd = &text->groups.table.group.odd;
    struct merge_job *merge = text->merge;

    RETURN_IF_ERROR(table_groups_read(&text->groups,
                                      text->groups.index.places.count - 1,
                                      no_columns, &merge->fault));
    merge->groups.is_used = odd->size == 0 || odd->data[0] == 0;
    return QRES_OK;
}

/* Verbatim text would complete a line that was unfinished before an append. */
static int check_verbatim(struct text_merge *text, bool *is_verbatim) {
    static const bool no_columns[QRES_COLUMNS_MAX];
    struct table_groups *groups = &text->groups;
    size_t count = groups->index.places.count;
    int result = QRES_OK;

    for (size_t i = 0;
         result == QRES_OK && *is_verbatim && count > 1 && i < count; i++) {
        struct qres_roll odd = {0};

        text->lines.size = 0;
        RETURN_IF_ERROR(
            table_groups_read(groups, i, no_columns, &text->merge->fault));
        result = qres_odd_rows_open(&odd, &groups->table.group, &text->lines);
        /* An unfinished line ends its row group. */
        *is_verbatim = i + 1 == count || odd.count == 0 ||
                       text->lines.size == 0 ||
                       text->lines.data[text->lines.size - 1] == '\n' ||
                       !qres_line_is_extra(
                           &groups->table.dialect,
                           qres_roll_text(&odd, &text->lines, odd.count - 1));
        for (uint32_t k = 0; *is_verbatim && k < odd.count; k++) {
            struct qres_cell line = qres_roll_text(&odd, &text->lines, k);

            *is_verbatim =
                qres_row_is_quoted(qres_cell_trim(line, "", "\r\n")) ||
                !qres_line_is_final_footer(&groups->table.dialect, line);
        }
        qres_roll_free(&odd);
    }
    return result;
}

static int write_text_result(struct text_merge *text, bool is_verbatim) {
    struct merge_job *merge = text->merge;
    struct qres_buffer notes = {0};
    int result;

    if (is_verbatim) {
        row_queue_free(&merge->rows);
        merge->result.row_count = text->groups.index.rows;
        RETURN_IF_ERROR(
            qres_table_decoder_open(&text->decoder, &text->groups.table.dialect,
                                    merge_collect_text, &text->text));
        qres_table_decoder_skip_head(text->decoder);
    }
    result = merge_splices(merge) ? pack_kept_notes(text, &notes) : QRES_OK;
    if (result == QRES_OK) {
        result = merge_write_rows(merge, pack_merged_text, text, &notes);
    }
    qres_buffer_free(&notes);
    return result;
}

static int report_text_change(struct text_merge *text, bool is_changed) {
    struct merge_job *merge = text->merge;

    if (text->stage.is_joined) {
        return merge_notice(
            merge,
            "no longer restores the original text, but a table of %s in UTF-8 "
            "with one header row",
            source_is_delimited(&merge->first->printer.source)
                ? "delimited text"
                : "tab-separated values");
    }
    if (is_changed) {
        return merge_notice(merge, "no longer restores the original text, "
                                   "because rows were removed or reordered");
    }
    merge->result.keeps_text = merge->input_count == 1;
    return merge->result.keeps_text != 0
               ? QRES_OK
               : merge_notice(merge, "restores one table below the first "
                                     "header, not the individual files");
}

static int rewrite_stage(struct text_merge *text) {
    struct merge_job *merge = text->merge;
    const struct qres_schema *schema = &text->groups.reader.schema;
    struct fault *fault = &merge->fault;
    struct source_format source;
    bool is_changed;
    bool is_verbatim;

    merge->blamed = merge->inputs[0].path;
    RETURN_IF_ERROR(table_groups_open(&text->groups, &text->stage.table,
                                      &merge->first->prior.prior, fault));
    RETURN_IF_ERROR(source_format_read(schema, &source, fault));
    RETURN_IF_ERROR(rewritten_open(&text->syntax, &source, fault));
    text->encoding = table_encoding_stored(schema);
    merge->result.column_count = text->stage.is_joined
                                     ? text->groups.column_count
                                     : merge->first->info.field_count;
    RETURN_IF_ERROR(keep_input_settings(text));
    is_verbatim = text->stage.bypass.rows.arrivals == 0 &&
                  !merge->request.adds_columns_only &&
                  !has_open_head(&text->groups.table.dialect);
    RETURN_IF_ERROR(check_verbatim(text, &is_verbatim));
    if (!is_verbatim || merge_edits_rows(merge)) {
        RETURN_IF_ERROR(select_stage_rows(text));
    }
    if (merge->is_unchanged) {
        merge->result.keeps_text = merge->input_count == 1;
        return QRES_OK;
    }
    is_changed = merge->is_reordered || merge->result.deleted_rows != 0 ||
                 merge->result.duplicate_rows != 0 ||
                 merge->request.plan.updates != 0;
    is_verbatim &= !is_changed &&
                   (merge->request.share == NULL || !merge_edits_rows(merge));
    RETURN_IF_ERROR(is_verbatim && merge_splices(merge) ? keep_open_end(text)
                                                        : QRES_OK);
    RETURN_IF_ERROR(
        write_text_result(text, is_verbatim && !merge_splices(merge)));
    return merge_share_of(merge)->new_path != NULL
               ? QRES_OK
               : report_text_change(text, is_changed);
}

int merge_text_tables(struct merge_job *merge) {
    struct text_merge text = {.merge = merge};
    int result = merge_stage_open(&text.stage, merge);

    if (result == QRES_OK && merge_has_result(merge)) {
        result = rewrite_stage(&text);
    }
    qres_table_decoder_close(text.decoder);
    qres_layout_guard_close(&text.guard);
    qres_buffer_free(&text.lines);
    table_groups_close(&text.groups);
    rewritten_close(&text.syntax);
    column_union_free(&text.names);
    row_queue_free(&text.visited);
    qres_buffer_free(&text.fields_note);
    qres_buffer_free(&text.text);
    free(text.bounds);
    free(text.types);
    merge_stage_close(&text.stage);
    return result;
}
