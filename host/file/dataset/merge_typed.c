/*
 * merge_typed.c: writes the result of a merge as a typed table.
 *
 * Module: file/dataset. Spec: spec/table.md 10. A survey of all rows finds the
 * columns and their types (spec/inference.md 9). Every cast is exact.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "base_collections.h"
#include "merge_private.h"
#include "row_time_choice.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "text_shape.h"

/* Bytes of queued rows that are written as one batch. */
#define MERGE_BATCH_SIZE ((size_t)1 << 20)

typedef int typed_merge_step(struct typed_merge *typed);

/* ---- categories --------------------------------------------------------- */

static inline struct qres_cell bytes_of_value(const struct batch_column *column,
                                              size_t row) {
    const int64_t *ends = column->ends.items;

    return column->width != 0
               ? (struct qres_cell){column->values.data + row * column->width,
                                    column->width}
               : (struct qres_cell){column->values.data + ends[row],
                                    (size_t)(ends[row + 1] - ends[row])};
}

/* The inverse. */
static int put_value_bytes(struct batch_column *column,
                           struct qres_cell bytes) {
    const int64_t offsets[2] = {0, (int64_t)bytes.size};
    const struct qres_cells cells = {bytes.text, NULL, offsets};

    return batch_column_append(column, &cells, 0, 1);
}

static int add_categories(struct name_table *list,
                          const struct batch_column *values) {
    for (size_t row = 0;
         row < batch_column_rows(values) && list->text.size <= TYPED_EXTRAS_MAX;
         row++) {
        if (values->marks.data[row] != 0 &&
            name_table_add(list, bytes_of_value(values, row)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int add_listed_categories(struct typed_merge *typed, uint32_t column,
                                 const struct qres_field *field,
                                 const struct qres_logical *logical) {
    const struct batch_type type = batch_schema_type(&typed->schema, column);
    const struct batch_view list = {batch_type_of(field, logical),
                                    logical->categories,
                                    (size_t)logical->category_count};
    size_t row;

    if (list.count == 0 || typed->schema.types[column].categories == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(batch_column_reset(&typed->scratch, type.kind));
    /* A category that does not fit the column is in no row. */
    if (batch_cast(&list, &type, &typed->scratch, &row) == QRES_E_MEMORY) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(
        add_categories(&typed->categories[column], &typed->scratch));
    if (logical->is_ordered == 0 ||
        typed->schema.types[column].is_ordered == 0) {
        return QRES_OK;
    }
    for (row = 0; row < batch_column_rows(&typed->scratch); row++) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(&typed->orders[column],
                       name_table_find(&typed->categories[column],
                                       bytes_of_value(&typed->scratch, row))));
    }
    return ARRAY_PUSH(&typed->orders[column], NAME_NONE);
}

/* Fills `scratch`. Categories that no ordered list has come last. */
static int put_ordered_categories(struct typed_merge *typed, uint32_t column) {
    const struct name_table *list = &typed->categories[column];
    const struct u32_array *lists = &typed->orders[column];
    bool is_fixed = frame_note_has_labels(typed->schema.note, column);
    uint32_t *order = calloc((size_t)list->count + 1, sizeof *order);
    int result = order != NULL ? category_order_find(lists->items, lists->count,
                                                     list->count, order)
                               : QRES_E_MEMORY;
    bool is_certain = result == 1;

    for (uint32_t i = 0; i < list->count && result >= 0; i++) {
        is_certain &= !is_fixed || order[i] == i;
        result = put_value_bytes(&typed->scratch,
                                 name_table_at(list, is_fixed ? i : order[i]));
    }
    free(order);
    RETURN_IF_ERROR(result < 0 ? result : QRES_OK);
    return is_certain
               ? QRES_OK
               : merge_notice(typed->merge,
                              "the inputs do not determine one order for the "
                              "categories of column \"%.80s\"; check the "
                              "order, or give all inputs the same categories",
                              typed->schema.fields[column].name);
}

static int store_categories(struct typed_merge *typed, uint32_t column) {
    const struct name_table *list = &typed->categories[column];
    struct batch_schema *schema = &typed->schema;
    struct fault excess = {0};
    const char **origin = &schema->types[column].origin;
    struct qres_cells cells;

    /* The origin of a polars Enum repeats its categories. */
    if (list->count != typed->declared_categories[column] && *origin != NULL &&
        strstr(*origin, "_PL_ENUM") != NULL) {
        *origin = NULL;
    }
    RETURN_IF_ERROR(
        batch_column_reset(&typed->scratch, schema->fields[column].kind));
    RETURN_IF_ERROR(put_ordered_categories(typed, column));
    RETURN_IF_ERROR(batch_column_lend(&typed->scratch, list->count, &cells));
    RETURN_IF_ERROR(
        batch_schema_categories(schema, column, &cells, list->count));
    if (typed_schema_check(schema, &excess) != QRES_E_LIMIT) {
        return excess.result;
    }
    schema->types[column].category_count = 0;
    return merge_notice(typed->merge,
                        DATASET_WARNING
                        "the categories of column \"%.80s\" exceed 16 MiB, so "
                        "their order and unused ones are not stored",
                        schema->fields[column].name);
}

/* ---- inputs ------------------------------------------------------------- */

static int next_merged_batch(struct qres_rows *rows, struct fault *fault) {
    int result = rows != NULL ? files_rows_next(rows) : QRES_OK;

    if (rows != NULL && rows->fault.result != QRES_OK) {
        *fault = rows->fault;
        return fault->result;
    }
    return result;
}

/*
 * The type of the result decides which words are null: in strings none, and
 * elsewhere those such as NA, but not ERR, which would be lost for good.
 */
static int mark_null_words(const struct typed_merge *typed,
                           struct qres_rows *rows) {
    bool has_null_words = rows->printer.meanings.known.has_null_words;
    size_t count = (size_t)rows->batch.row_count;

    for (uint32_t i = 0; i < rows->columns.count; i++) {
        struct batch_column *column = &rows->columns.of[i];
        bool is_string =
            typed->places[i] == COLUMN_NONE ||
            typed->schema.fields[typed->places[i]].kind == QRES_TEXT;

        for (size_t row = 0; column->kind == QRES_TEXT && row < count; row++) {
            struct qres_cell cell = bytes_of_value(column, row);
            uint8_t *mark = &column->marks.data[row];

            if (is_string && !has_null_words) {
                *mark |= cell.size != 0;
            } else {
                *mark =
                    (*mark != 0 && has_null_words) ||
                    !qres_survey_is_absent(qres_cell_trim(cell, " \t", " \t"));
            }
        }
    }
    return batch_columns_lend(&rows->columns, count);
}

/* `end` is 0 for the end of the file. */
static int read_input_batches(struct typed_merge *typed, typed_merge_step *step,
                              uint64_t first, uint64_t end) {
    const struct qres_selection part = {.first_row = first, .end_row = end};
    const struct qres_selection as_text = {.as = QRES_AS_TEXT};
    struct fault *fault = &typed->merge->fault;
    uint64_t malformed;

    typed->file->self->omits_rows = true; /* a merge is never partial */
    qres_rows_close(typed->values);
    RETURN_IF_ERROR(
        files_rows_open(typed->file, &part, false, &typed->values, fault));
    if (typed->values->threads != NULL) { /* not new ones for each input */
        file_reader_lend(&typed->values->printer.reader,
                         &typed->merge->pack.crew);
    }
    if (typed->file->printer.source.kind == SOURCE_CSV) {
        RETURN_IF_ERROR(files_rows_open(typed->file, &as_text, false,
                                        &typed->texts, fault));
    }
    for (typed->first_row = first;
         typed->file->printer.index.is_complete ||
         typed->first_row < typed->file->info.row_count;
         typed->first_row += typed->values->batch.row_count) {
        RETURN_IF_ERROR(next_merged_batch(typed->values, fault));
        RETURN_IF_ERROR(next_merged_batch(typed->texts, fault));
        if (typed->values->batch.row_count == 0) {
            break;
        }
        QRES_ASSERT(typed->texts == NULL || typed->texts->batch.row_count ==
                                                typed->values->batch.row_count);
        if (typed->texts != NULL) {
            RETURN_IF_ERROR(mark_null_words(typed, typed->texts));
            RETURN_IF_ERROR(mark_null_words(typed, typed->values));
        }
        RETURN_IF_ERROR(step(typed));
    }
    RETURN_IF_ERROR(printer_check_text(&typed->values->printer, true));
    if (typed->values->printer.loss[0] != '\0') {
        return fault_set(fault, QRES_E_DATA, "%s", typed->values->printer.loss);
    }
    malformed = typed->values->batch.left_out;
    return malformed == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "has %" PRIu64 " malformed row%s, which a typed "
                           "table cannot store; correct the file",
                           malformed, malformed == 1 ? "" : "s");
}

/* Visits each copied row group as one row, and reads the others. */
static int read_touched_batches(struct typed_merge *typed,
                                typed_merge_step *step) {
    const struct group_index *index = &typed->file->printer.index;
    uint64_t first = 0;

    for (size_t i = 0; i < index->places.count; i++) {
        const struct group_place *place = &index->places.items[i];

        if (merge_skips_group(typed->merge, i)) {
            RETURN_IF_ERROR(
                first != place->first_row
                    ? read_input_batches(typed, step, first, place->first_row)
                    : QRES_OK);
            RETURN_IF_ERROR(merge_visit_group(typed->merge, i, typed->visit,
                                              typed->visitor));
            first = place->first_row + place->group.row_count;
        }
    }
    return first != index->rows ? read_input_batches(typed, step, first, 0)
                                : QRES_OK;
}

/* Whether no value of the input can change a type or be refused. */
static bool has_settled_types(const struct typed_merge *typed) {
    const struct qres_file *file = typed->file;

    for (uint32_t i = 0; i < file->info.field_count; i++) {
        uint32_t column = typed->places[i];
        struct batch_type own =
            batch_type_of(&file->fields[i], &file->types[i]);
        struct batch_type type;

        if (column == COLUMN_NONE || !typed->has_values[column]) {
            return false;
        }
        type = batch_schema_type(&typed->schema, column);
        if (own.kind != type.kind || own.logical != type.logical ||
            own.time_unit != type.time_unit ||
            own.precision != type.precision || own.scale != type.scale ||
            own.has_zone != type.has_zone) {
            return false;
        }
    }
    /* Writing the result then finds any damage. */
    return file->printer.source.kind == SOURCE_TYPED &&
           merge_has_result(typed->merge) && !merge_edits_rows(typed->merge);
}

static int read_typed_input(struct typed_merge *typed, typed_merge_step *step) {
    struct merge_job *merge = typed->merge;
    const struct qres_file *file = typed->file;

    RETURN_IF_ERROR(typed_merge_place_fields(typed));
    if (typed->input != 0 && merge->request.adds_columns_only) {
        return QRES_OK;
    }
    if (file->printer.source.kind == SOURCE_CSV &&
        file->printer.times.other.count != 0) {
        return merge_check_times(&file->printer.times, &merge->fault);
    }
    files_notify_lost_offsets(file, &merge->first->printer.typed.schema);
    /* A cell that a reader would report as null is kept here, or an error. */
    typed->file->options.notice = NULL;
    if (typed->categories == NULL) {
        RETURN_IF_ERROR(
            merge_note_input(merge, typed->input, file, typed->places));
        RETURN_IF_ERROR(files_raise_bounds(file, typed->places, typed->bounds,
                                           &merge->fault));
        RETURN_IF_ERROR(frame_note_unite(&typed->schema, file->info.note,
                                         &typed->drops_attributes));
    } else if (merge->inputs[typed->input].row_count != file->info.row_count) {
        /* Duplicates are found in one pass, and removed in another. */
        return fault_set(&merge->fault, QRES_E_IO,
                         "its write-ahead log grew during the merge; retry "
                         "when it is no longer being written");
    }
    for (uint32_t i = 0; typed->lists_categories && i < file->info.field_count;
         i++) {
        if (typed->places[i] != COLUMN_NONE &&
            !typed->is_retyped[typed->places[i]]) {
            RETURN_IF_ERROR(add_listed_categories(
                typed, typed->places[i], &file->fields[i], &file->types[i]));
        }
    }
    typed->has_text_input |= file->printer.source.kind == SOURCE_CSV;
    merge->inputs[typed->input].row_count = file->info.row_count;
    if (file->info.field_count == 0 ||
        (typed->input == 0 && typed->trusts_first) ||
        (step == typed_merge_survey && has_settled_types(typed))) {
        return QRES_OK;
    }
    return typed->input == 0 && merge->groups.is_used
               ? read_touched_batches(typed, step)
               : read_input_batches(typed, step, 0, 0);
}

static int read_typed_inputs(struct typed_merge *typed, size_t first_input,
                             typed_merge_step *step) {
    struct merge_job *merge = typed->merge;

    for (size_t i = first_input; i < merge->input_count; i++) {
        int result = merge_open_input(merge, i, &typed->file);

        typed->input = i;
        result = result == QRES_OK ? read_typed_input(typed, step) : result;
        qres_rows_close(typed->values);
        qres_rows_close(typed->texts);
        qres_file_close(typed->file);
        typed->values = typed->texts = NULL;
        RETURN_IF_ERROR(result);
    }
    merge->blamed = merge->inputs[0].path;
    return QRES_OK;
}

/* ---- rows as bytes ------------------------------------------------------ */

/* An unnamed index is packed last, because an update keeps it. */
static inline struct batch_column *
find_packed_column(const struct typed_merge *typed, uint32_t position) {
    uint32_t at = position < typed->row_numbers ? position : position + 1;

    return &typed->columns
                .of[at < typed->columns.count ? at : typed->row_numbers];
}

/* The packed size of a row number; 0 if the table has none. */
static size_t measure_row_number(const struct typed_merge *typed, size_t row) {
    const struct batch_column *last =
        find_packed_column(typed, typed->columns.count - 1);

    if (typed->row_numbers == COLUMN_NONE) {
        return 0;
    }
    return last->marks.data[row] != 0 ? 1 + last->width : 1;
}

/*
 * For each column a varint, 0 for null or else 1 + the size, and the value.
 * typed->record must have room for them.
 */
static struct qres_cell pack_merged_row(struct typed_merge *typed, size_t row) {
    uint8_t *const start = typed->record.data;
    uint8_t *at = start;

    for (uint32_t i = 0; i < typed->columns.count; i++) {
        const struct batch_column *column = find_packed_column(typed, i);
        const struct qres_cell value = bytes_of_value(column, row);
        size_t size = column->marks.data[row] != 0 ? value.size : 0;
        size_t tag = size + (column->marks.data[row] != 0);

        for (; tag >= 0x80; tag >>= 7) {
            *at++ = (uint8_t)(tag | 0x80);
        }
        *at++ = (uint8_t)tag;
        if (size != 0) {
            memcpy(at, value.text, size);
        }
        at += size;
    }
    return (struct qres_cell){start, (size_t)(at - start)};
}

static int unpack_merged_row(struct typed_merge *typed, const uint8_t *bytes,
                             size_t size) {
    const struct series_value null = {.type = SERIES_NULL};
    struct qres_reader in;

    qres_reader_init(&in, bytes, size);
    for (uint32_t i = 0; i < typed->columns.count; i++) {
        struct batch_column *column = find_packed_column(typed, i);
        size_t tag = (size_t)qres_reader_varint(&in);
        const struct qres_cell value = {bytes + in.position, tag - (tag != 0)};

        in.position += value.size;
        RETURN_IF_ERROR(tag == 0 ? batch_column_put(column, &null)
                                 : put_value_bytes(column, value));
    }
    return QRES_OK;
}

/* As for `qres cat`, a range refers to the clock that the input shows. */
static void restore_input_clock(const struct typed_merge *typed, size_t row,
                                struct qres_moment *moment) {
    const struct time_key *key = &typed->merge->inputs[typed->input].time;
    const struct batch_view view = typed_merge_view(
        typed->texts != NULL ? typed->texts : typed->values, key->columns[0]);
    struct qres_moment own;

    if (key->count == 1 &&
        typed_cells_time(key->format, &view.type, view.cells, 1, row, &own) ==
            TIME_KNOWN &&
        qres_moment_utc(&own) == qres_moment_utc(moment)) {
        *moment = own;
    }
}

static uint64_t identify_typed_series(const struct typed_merge *typed,
                                      size_t row) {
    const struct merge_job *merge = typed->merge;
    uint64_t series = 0;

    for (uint32_t i = 0; i < merge->key_places.count; i++) {
        uint32_t column = merge->key_places.items[i];
        char text[BATCH_TEXT_SIZE];
        struct series_value value;
        struct batch_type type;

        if (column == COLUMN_NONE) {
            continue;
        }
        type = batch_schema_type(&typed->schema, column);
        value = batch_value_at(&type, &typed->columns.cells[column], row);
        if (value.type != SERIES_STRING && value.type != SERIES_NULL) {
            size_t size = batch_text_write(&type, &value, 0, text);

            value.text = (struct qres_cell){(const uint8_t *)text, size};
        }
        if (value.type != SERIES_NULL) {
            series += merge_series_hash(merge->series, i, value.text);
        }
    }
    return series;
}

static int visit_batch_rows(struct typed_merge *typed) {
    struct typed_times *times = &typed->row_times;

    RETURN_IF_ERROR(typed_merge_conform(typed));
    typed->record.size = 0;
    for (uint32_t i = 0; i < typed->columns.count; i++) {
        RETURN_IF_ERROR(qres_buffer_put(&typed->record, NULL,
                                        QRES_VARINT_MAX +
                                            typed->columns.of[i].values.size));
    }
    for (uint32_t i = 0; i < times->key.count; i++) {
        times->types[i] =
            batch_schema_type(&typed->schema, times->key.columns[i]);
        times->cells[i] = typed->columns.cells[times->key.columns[i]];
    }
    for (uint32_t i = 0; i < typed->values->batch.row_count; i++) {
        struct merge_row row = {.bytes = pack_merged_row(typed, i),
                                .ignored_size = measure_row_number(typed, i),
                                .series = identify_typed_series(typed, i),
                                .input = typed->input};

        if (times->key.count != 0) {
            enum time_state state =
                typed_cells_time(times->key.format, times->types, times->cells,
                                 times->key.count, i, &row.moment);

            row.has_time = state == TIME_KNOWN;
            row.has_invalid_time = state == TIME_OTHER;
        }
        if (row.has_time) { /* the stored value covers more years */
            row.key = times->is_timestamp
                          ? ((const int64_t *)times->cells[0].values)[i]
                          : qres_moment_utc(&row.moment);
        } else if (times->key.count == 1) {
            (void)typed_cells_time(MERGE_COUNT_FORMAT, times->types,
                                   times->cells, 1, i, &row.moment);
        }
        if (row.has_time && row.input != 0) {
            restore_input_clock(typed, i, &row.moment);
        }
        RETURN_IF_ERROR(typed->visit(typed->visitor, &row));
    }
    return QRES_OK;
}

static int walk_typed_inputs(void *context, size_t first_input,
                             merge_visit *visit, void *visitor) {
    struct typed_merge *typed = context;

    typed->visit = visit;
    typed->visitor = visitor;
    return read_typed_inputs(typed, first_input, visit_batch_rows);
}

/* The columns of the first input keep their positions, and so does its key. */
static int find_merged_times(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;
    const struct printer *first = &merge->first->printer;
    const struct qres_field *field;

    typed->times = first->times;
    if (!first->typed_times.is_timestamp && merge->first->info.row_count != 0) {
        RETURN_IF_ERROR(typed_infer_times(merge->first, &first->typed_times.key,
                                          &typed->times, &merge->fault));
    }
    field = &typed->schema.fields[typed->times.key.columns[0]];
    typed->row_times.key = typed->times.key;
    typed->row_times.is_timestamp =
        typed->times.key.count == 1 && batch_is_time(field->kind);
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        merge->ignores_clock |=
            typed->row_times.is_timestamp && !first->typed_times.is_given &&
            typed->schema.types[i].type == QRES_LOGICAL_CLOCK;
    }
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------ */

static int write_merged_columns(struct typed_merge *typed) {
    const struct qres_batch batch = {.cells = typed->columns.cells,
                                     .row_count =
                                         batch_column_rows(typed->columns.of)};
    struct fault *fault = &typed->merge->fault;

    RETURN_IF_ERROR(batch_check_cells(
        &typed->schema, &batch, typed->packer.rows, TYPED_STRINGS_MAX, fault));
    return typed_packer_push(&typed->packer, &batch, fault);
}

static int write_input_batch(struct typed_merge *typed) {
    RETURN_IF_ERROR(typed_merge_conform(typed));
    return write_merged_columns(typed);
}

static int push_selected_rows(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;
    const uint8_t *bytes = NULL;
    const struct queued_row *row = merge_peek_row(merge, &bytes);

    while (row != NULL) {
        size_t count = 0;

        RETURN_IF_ERROR(batch_columns_reset(
            &typed->columns, typed->schema.fields, typed->schema.count));
        for (size_t size = 0; row != NULL && size < MERGE_BATCH_SIZE; count++) {
            size += row->size;
            RETURN_IF_ERROR(unpack_merged_row(typed, bytes, row->size));
            RETURN_IF_ERROR(row_queue_pop(&merge->rows, &merge->fault));
            row = merge_peek_row(merge, &bytes);
        }
        RETURN_IF_ERROR(batch_columns_lend(&typed->columns, count));
        RETURN_IF_ERROR(write_merged_columns(typed));
    }
    return QRES_OK;
}

static int add_batch_categories(struct typed_merge *typed) {
    RETURN_IF_ERROR(typed_merge_conform(typed));
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        if (typed->categories[i].count != 0) {
            RETURN_IF_ERROR(
                add_categories(&typed->categories[i], &typed->columns.of[i]));
        }
    }
    return QRES_OK;
}

static int add_requested_categories(struct typed_merge *typed,
                                    bool has_values) {
    const struct batch_schema *added = &typed->merge->fields;

    for (uint32_t i = 0; i < added->count; i++) {
        if (typed->has_values[typed->requested[i]] == has_values) {
            RETURN_IF_ERROR(add_listed_categories(typed, typed->requested[i],
                                                  &added->fields[i],
                                                  &added->types[i]));
        }
    }
    return QRES_OK;
}

/* Readers expect unlisted categories only in a file that was appended to. */
static int unite_categories(struct typed_merge *typed) {
    uint32_t count = typed->schema.count;

    typed->categories = calloc((size_t)count + 1, sizeof *typed->categories);
    if (typed->categories == NULL || typed->schema.lacks_memory) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(add_requested_categories(typed, false));
    for (uint32_t i = 0; i < count; i++) {
        typed->lists_categories |= typed->schema.types[i].categories != NULL;
    }
    if (typed->lists_categories) {
        typed->trusts_first &= !dataset_may_have_grown(typed->merge->first);
        RETURN_IF_ERROR(read_typed_inputs(typed, 0, add_batch_categories));
    }
    typed->lists_categories = false;
    /* These come last, so that the stored order wins a conflict. */
    RETURN_IF_ERROR(add_requested_categories(typed, true));
    for (uint32_t i = 0; i < count; i++) {
        if (typed->schema.types[i].categories != NULL) {
            RETURN_IF_ERROR(store_categories(typed, i));
        }
    }
    return QRES_OK;
}

/* Added columns must not change the row times of the first input. */
static int keep_first_time(struct typed_merge *typed) {
    const struct qres_file *first = typed->merge->first;
    const struct typed_times *own = &first->printer.typed_times;
    struct typed_packer *packer = &typed->packer;
    struct time_columns inferred;

    packer->time = own->key;
    packer->is_time_inferred = !own->is_given;
    if (own->key.count == 0 && first->info.row_count != 0 &&
        typed_first_time(&typed->schema).count != 0) {
        RETURN_IF_ERROR(typed_infer_times(first, &own->key, &inferred,
                                          &typed->merge->fault));
        packer->time = inferred.key;
    }
    if (!own->is_given) {
        row_time_drop_format(&packer->time);
    }
    packer->job.time.columns = first->time.columns;
    packer->chooses_time =
        packer->time.count == 0 || first->time.columns != NULL;
    return QRES_OK;
}

static int open_merged_packer(struct typed_merge *typed,
                              const struct pack_job *job) {
    struct typed_packer *packer = &typed->packer;

    typed_packer_close(packer);
    RETURN_IF_ERROR(
        typed_packer_open(packer, job, &typed->schema, &typed->merge->fault));
    for (uint32_t i = 0; i < typed->schema.count; i++) {
        packer->storage[i].bound =
            typed->is_retyped[i] && !batch_is_real(typed->schema.fields[i].kind)
                ? 0
                : typed->bounds[i];
    }
    RETURN_IF_ERROR(job->tail == NULL ? keep_first_time(typed) : QRES_OK);
    /* The remaining strings may no longer show the order of day and month. */
    if (job->tail == NULL &&
        qres_date_order(typed->times.key.format) != QRES_ORDER_NONE) {
        packer->time = typed->times.key;
        packer->chooses_time = false;
    }
    return QRES_OK;
}

static int pack_merged_rows(void *context, const struct pack_job *job,
                            uint64_t *row_count) {
    struct typed_merge *typed = context;
    struct merge_job *merge = typed->merge;
    struct pack_counts counts = {0};

    RETURN_IF_ERROR(open_merged_packer(typed, job));
    RETURN_IF_ERROR(merge_edits_rows(merge)
                        ? push_selected_rows(typed)
                        : read_typed_inputs(typed, 0, write_input_batch));
    RETURN_IF_ERROR(
        typed_packer_finish(&typed->packer, &counts, &merge->fault));
    *row_count = counts.rows;
    return QRES_OK;
}

static int write_selected_rows(struct typed_merge *typed, bool may_copy) {
    const struct merge_source source = {walk_typed_inputs, typed, &typed->times,
                                        may_copy};
    struct merge_job *merge = typed->merge;
    struct qres_buffer notes = {0};
    int result;

    RETURN_IF_ERROR(merge_needs_times(merge) ? find_merged_times(typed)
                                             : QRES_OK);
    result = merge_select_rows(merge, &source);
    if (result == QRES_OK && merge_splices(merge) &&
        (result = open_merged_packer(typed, &merge->pack)) == QRES_OK) {
        result = typed_packer_notes(&typed->packer, &notes);
    }
    if (result == QRES_OK && !merge->is_unchanged) {
        result = merge_write_rows(merge, pack_merged_rows, typed, &notes);
    }
    qres_buffer_free(&notes);
    return result;
}

/* Row groups can be copied only if every SCHEMA has the merged types. */
static int compare_with_stored_types(struct typed_merge *typed) {
    const struct printer *first = &typed->merge->first->printer;
    struct qres_buffer *record = &typed->record;
    bool *differs = &typed->merge->needs_encoding;

    *differs = typed->merge->result.added_columns != 0;
    for (uint32_t i = 0; !*differs && i < typed->schema.count; i++) {
        const struct qres_column *stored = &first->reader.schema.columns[i];
        const struct typed_storage storage = {
            batch_schema_type(&typed->schema, i), first->typed.storage[i].phase,
            typed->bounds[i]};

        record->size = 0;
        RETURN_IF_ERROR(typed_field_pack(&typed->schema, i, &storage, record));
        *differs = !qres_cell_same(
            qres_buffer_view(record),
            (struct qres_cell){stored->note, stored->note_size});
    }
    return QRES_OK;
}

/* If it sets needs_encoding, the merge is repeated with a complete survey. */
static int write_typed_result(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;
    bool may_copy = typed->trusts_first;

    RETURN_IF_ERROR(may_copy ? compare_with_stored_types(typed) : QRES_OK);
    RETURN_IF_ERROR(merge->needs_encoding ? QRES_OK : unite_categories(typed));
    RETURN_IF_ERROR(may_copy ? compare_with_stored_types(typed) : QRES_OK);
    if (merge->needs_encoding) {
        return QRES_OK;
    }
    typed->trusts_first = false;
    RETURN_IF_ERROR(typed_schema_check(&typed->schema, &merge->fault));
    RETURN_IF_ERROR(
        merge_edits_rows(merge)
            ? write_selected_rows(typed, may_copy)
            : pack_merged_rows(typed, &merge->pack, &merge->result.row_count));
    if (typed->drops_attributes) {
        RETURN_IF_ERROR(merge_notice(
            merge, DATASET_WARNING
            "some inputs have different attrs, or were written from "
            "Arrow, so only those of earlier inputs were kept; put "
            "values that vary in a column"));
    }
    return typed->has_text_input
               ? merge_notice(merge, "is a typed table, which keeps the values "
                                     "of text inputs but not their text")
               : QRES_OK;
}

static bool is_wider_decimal(const struct qres_logical *type,
                             const struct qres_logical *own) {
    return type->type == QRES_LOGICAL_DECIMAL && own->type == type->type &&
           type->scale >= own->scale && type->precision >= own->precision;
}

static int apply_requested_field(struct typed_merge *typed, uint32_t index) {
    struct merge_job *merge = typed->merge;
    const struct qres_field *field = &merge->fields.fields[index];
    const struct qres_logical *type = &merge->fields.types[index];
    uint32_t column = column_union_take(&typed->names,
                                        qres_cell_of(field->name), NAMES_EXACT);

    if (index >= merge->request.retyped_count) {
        /* A later input may store a partition key. */
        bool exists = column != COLUMN_NONE && merge->keys.count != 0;

        typed->requested[index] = exists ? column : typed->schema.count;
        return exists ? QRES_OK : typed_merge_add_column(typed, field, type);
    }
    if (column != COLUMN_NONE && typed->has_values[column] &&
        type->is_ordered != 0 && typed->schema.types[column].is_ordered != 0) {
        typed->requested[index] = column; /* it only gains categories */
        return QRES_OK;
    }
    /* Skips namesakes whose type cannot change. */
    while (column != COLUMN_NONE && typed->has_values[column] &&
           !is_wider_decimal(type, &typed->schema.types[column])) {
        column = column_union_take(&typed->names, qres_cell_of(field->name),
                                   NAMES_EXACT);
    }
    if (column == COLUMN_NONE) {
        return fault_set(&merge->fault, QRES_E_RANGE,
                         "cannot change the type of column \"%.80s\", "
                         "because the file has changed; append again",
                         field->name);
    }
    typed->requested[index] = column;
    if (is_wider_decimal(type, &typed->schema.types[column])) {
        typed->schema.types[column].precision = type->precision;
        typed->schema.types[column].scale = type->scale;
        typed->schema.types[column].origin = NULL;
        return QRES_OK;
    }
    typed->is_retyped[column] = true;
    typed_merge_set_type(typed, column, field, type);
    if (typed->schema.fields[column].unit == NULL) {
        typed->schema.fields[column].unit = field->unit;
    }
    return QRES_OK;
}

static int survey_typed_inputs(struct typed_merge *typed) {
    struct merge_job *merge = typed->merge;

    RETURN_IF_ERROR(batch_schema_open(&typed->schema, BATCH_COLUMNS_MAX));
    typed->schema.count = 0;
    typed->schema.note = merge->request.note != NULL ? merge->request.note
                                                     : merge->first->info.note;
    RETURN_IF_ERROR(read_typed_inputs(typed, 0, typed_merge_survey));
    if (typed->row_numbers != COLUMN_NONE &&
        merge->is_key[typed->row_numbers]) {
        typed->row_numbers = COLUMN_NONE;
    }
    column_union_next_table(&typed->names);
    for (uint32_t i = 0; i < merge->fields.count; i++) {
        RETURN_IF_ERROR(apply_requested_field(typed, i));
    }
    merge->result.column_count = typed->schema.count;
    merge->result.added_columns =
        typed->schema.count - merge->first->info.field_count;
    return QRES_OK;
}

int merge_typed_tables(struct merge_job *merge) {
    struct typed_merge *typed = calloc(1, sizeof *typed);
    int result;

    if (typed == NULL) {
        return QRES_E_MEMORY;
    }
    typed->merge = merge;
    typed->row_numbers = frame_note_row_numbers(merge->first);
    typed->trusts_first =
        merge_may_copy(merge) && typed->row_numbers == COLUMN_NONE;
    result = survey_typed_inputs(typed);
    if (result == QRES_OK && merge_has_result(merge)) {
        result = write_typed_result(typed);
    }
    for (uint32_t i = 0; typed->categories != NULL && i < typed->schema.count;
         i++) {
        name_table_free(&typed->categories[i]);
        ARRAY_FREE(&typed->orders[i]);
    }
    free(typed->categories);
    typed_packer_close(&typed->packer);
    batch_columns_free(&typed->columns);
    batch_column_free(&typed->scratch);
    qres_buffer_free(&typed->record);
    column_union_free(&typed->names);
    batch_schema_free(&typed->schema);
    free(typed);
    return result;
}
