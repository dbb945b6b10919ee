/*
 * printer.c: walks to the wanted groups and hands their rows to a form.
 *
 * Host room: file.
 */
#include "printer.h"

#include <stdlib.h>
#include <string.h>

#include "batch_kernels.h"
#include "column_types.h"
#include "field_names.h"
#include "native_only.h"

/* ---- rows of a table ---------------------------------------------------- */

static int put_row(struct printer *printer, uint32_t row) {
    const struct print_job *job = printer->job;

    printer->row_index = row;
    return job->format == NULL ? job->take(job->context, printer, row)
                               : form_text_row(printer);
}

static int take_cell(void *context, uint32_t row, uint32_t column,
                     struct qres_cell cell) {
    struct printer *printer = context;
    struct printed_cell *place;
    int result;

    if (!printer->mask[row]) {
        return QRES_OK;
    }
    if (column == QRES_TABLE_ODD) {
        form_odd_row(printer, cell);
        return QRES_OK;
    }
    place = &printer->row[printer->positions[column]];
    place->from = printer->texts.size;
    result = table_encoding_put(&printer->encoding, cell, &printer->texts);
    place->size = printer->texts.size - place->from;
    if (result == QRES_OK && cell.size != 0 && printer->spelled.how.swaps &&
        !printer->spelled.is_open) {
        qres_rewrite_swap(printer->texts.data + place->from, place->size);
    }
    if (result == QRES_OK && column == printer->last_chosen) {
        printer->counts->rows++;
        result = put_row(printer, row);
        printer->texts.size = 0;
    }
    return result;
}

/* Whole rows, and as CSV: they are printed as the table's text. */
static bool is_text(const struct printer *printer) {
    return printer->job->format == &csv_format && printer->is_whole &&
           !NATIVE_ONLY(printer->is_converted);
}

static int write_text(void *context, const uint8_t *text, size_t size) {
    struct printer *printer = context;

    return rewritten_write(&printer->spelled, printer->job->out, text, size,
                           printer->fault);
}

static int print_text(struct printer *printer) {
    const struct qres_table_group *group = &printer->table.group;
    int result;

    qres_table_decoder_choose(printer->text, printer->mask);
    result = qres_table_decoder_group(printer->text, group);
    for (uint32_t row = 0; row < group->rows; row++) {
        printer->counts->rows += printer->mask[row] != 0;
    }
    return result == QRES_OK ? qres_table_decoder_finish(printer->text)
                             : result;
}

/* Without texts there are the rows still. */
static void count_rows(struct printer *printer) {
    printer->counts->rows +=
        kernel_count_marks(printer->mask, printer->group_rows);
}

/* Whole columns first; *has_others: some are left. */
static int take_columns(struct printer *printer, bool *has_others) {
    const struct print_job *job = printer->job;
    int result;

    *has_others = false;
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        printer->is_chosen[printer->chosen[i]] = true;
    }
    result = job->take_columns(job->context, printer);
    for (uint32_t i = 0; i < printer->column_count; i++) {
        *has_others = *has_others || printer->is_chosen[i];
        printer->last_chosen = printer->is_chosen[i] ? i : printer->last_chosen;
    }
    return result;
}

/* The texts of the other columns tell the rows. */
static int print_columns(struct printer *printer) {
    bool has_texts = true;
    int result = printer->job->take_columns != NULL
                     ? take_columns(printer, &has_texts)
                     : QRES_OK;

    if (result == QRES_OK && has_texts) {
        result = is_text(printer) ? print_text(printer)
                                  : qres_table_decoder_group(
                                        printer->text, &printer->table.group);
    } else if (result == QRES_OK) {
        count_rows(printer);
    }
    return result;
}

static int print_table_group(struct printer *printer, struct fault *fault) {
    int result =
        table_restorer_group(&printer->table, &printer->reader, &printer->chunk,
                             printer->is_decoded, fault);

    if (result != QRES_OK) {
        return result;
    }
    result = selection_rows(printer, printer->table.group.rows);
    if (result == QRES_OK && NATIVE_ONLY(printer->combined.decoder != NULL)) {
        result = time_rows_read(&printer->combined, &printer->table.group);
    }
    if (result == QRES_OK) {
        result = print_columns(printer);
    }
    return result == QRES_OK
               ? result
               : fault_at(fault, result, printer->chunk.offset,
                          "cannot restore the text of a row group: %s",
                          qres_result_text(result));
}

/* ---- rows of typed tables and arrays ----------------------------------- */

const uint8_t *printer_mask(const struct printer *printer) {
    return memchr(printer->mask, 0, printer->group_rows) != NULL ? printer->mask
                                                                 : NULL;
}

static int print_typed_group(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    int result = typed_table_group(&printer->typed, &printer->reader,
                                   &printer->chunk, fault);

    if (result == QRES_OK) {
        result = selection_rows(printer, printer->typed.rows);
    }
    if (result == QRES_OK) {
        result =
            job->format == NULL
                ? job->take_columns(job->context, printer)
                : typed_export_group(&printer->export, &printer->typed,
                                     &printer->reader, printer_mask(printer));
    }
    if (result == QRES_OK) {
        count_rows(printer);
    }
    return result;
}

int printer_name_fields(struct printer *printer, struct qres_field *fields) {
    int result;

    if (printer->source.kind == SOURCE_TYPED) {
        return QRES_OK;
    }
    result = field_names_make(printer);
    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        result = qres_buffer_put(&printer->names[i], "", 1);
        fields[i].name = (const char *)printer->names[i].data;
    }
    return result;
}

static int begin_export(struct printer *printer) {
    struct typed_export *export = &printer->export;
    const struct print_job *job = printer->job;
    int result;

    export->writer.format = job->format;
    export->writer.out = job->out;
    export->writer.counts = printer->counts;
    export->writer.fault = printer->fault;
    result = typed_export_open(export, &printer->typed,
                               printer->is_whole ? NULL : printer->chosen,
                               printer->chosen_count);
    if (result == QRES_OK && job->format != &csv_format) {
        result = printer_name_fields(printer, export->fields);
    }
    return result == QRES_OK ? job->format->begin(&export->writer) : result;
}

/* ---- groups ------------------------------------------------------------- */

static int print_group(struct printer *printer, struct fault *fault) {
    struct file_group group;
    int result =
        file_reader_group(&printer->reader, &printer->chunk, &group, fault);
    uint32_t rows;

    if (result != QRES_OK) {
        return result;
    }
    rows = group.view.row_count;
    printer->group_rows = rows;
    if (rows > printer->mask_room) {
        free(printer->mask);
        printer->mask = malloc(rows);
        printer->mask_room = printer->mask != NULL ? rows : 0;
        if (printer->mask == NULL) {
            return fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
    }
    if (printer->group_row < printer->end_row &&
        printer->group_row + rows > printer->first_row) {
        result = printer->source.kind == SOURCE_CSV
                     ? print_table_group(printer, fault)
                     : print_typed_group(printer, fault);
    }
    printer->group_row += rows;
    return result;
}

static int adopt_schema(struct printer *printer, struct fault *fault) {
    int result =
        printer->source.kind == SOURCE_CSV
            ? table_restorer_schema(&printer->table, &printer->reader, fault)
            : typed_table_schema(&printer->typed, &printer->reader, fault);

    return result == QRES_OK ? table_encoding_schema(&printer->encoding,
                                                     &printer->reader, fault)
                             : result;
}

/* One chunk after the other. */
static int print_in_order(struct printer *printer, struct fault *fault) {
    int result = QRES_OK;

    while (result == QRES_OK && printer->group_row < printer->end_row) {
        result = file_reader_next(&printer->reader, &printer->chunk, fault);
        if (result != QRES_OK) {
            return result;
        }
        if (printer->chunk.view.type == 0) {
            return printer->reader.is_complete
                       ? QRES_OK
                       : fault_at(fault, QRES_E_END, printer->reader.offset,
                                  "truncated file: missing END chunk");
        }
        if (printer->chunk.view.type == QRES_CHUNK_SCHEMA) {
            result = adopt_schema(printer, fault);
        } else if (printer->chunk.view.type == QRES_CHUNK_GROUP) {
            result = print_group(printer, fault);
        }
    }
    return result;
}

/* Goes to a chunk; true in *found if it is of that type. */
static int go_to(struct printer *printer, uint64_t offset, unsigned type,
                 struct fault *fault) {
    int result;

    if (printer->reader.offset + printer->reader.current != offset) {
        file_reader_seek(&printer->reader, offset);
    }
    result = file_reader_next(&printer->reader, &printer->chunk, fault);
    if (result == QRES_OK && printer->chunk.view.type != type) {
        result =
            fault_at(fault, QRES_E_DATA, offset,
                     "corrupt INDEX chunk: no %s chunk at the listed offset",
                     chunk_name(type));
    }
    return result;
}

int printer_adopt(struct printer *printer, const struct group_place *place,
                  struct fault *fault) {
    uint64_t offset = place->group.schema_offset;
    int result;

    if (printer->reader.schema_offset == offset) {
        return QRES_OK;
    }
    result = go_to(printer, offset, QRES_CHUNK_SCHEMA, fault);
    return result == QRES_OK ? adopt_schema(printer, fault) : result;
}

size_t printer_find_place(const struct printer *printer, uint64_t row) {
    size_t low = 0;
    size_t high = printer->index.places.count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct group_place *place = &printer->index.places.items[middle];

        if (place->first_row + place->group.row_count > row) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static int load_place(struct printer *printer, const struct group_place *place,
                      struct fault *fault) {
    const struct page_directory *directory = printer->job->directory;

    if (NATIVE_ONLY(directory != NULL && !printer->is_whole) &&
        page_fetch(&printer->reader,
                   page_directory_find(directory, place->group.offset,
                                       place->group.size),
                   printer->is_decoded, &printer->fetched, &printer->chunk)) {
        return QRES_OK;
    }
    return go_to(printer, place->group.offset, QRES_CHUNK_GROUP, fault);
}

/* A group that may hold wanted rows. */
static int print_place(struct printer *printer, const struct group_place *place,
                       struct fault *fault) {
    int result = printer_adopt(printer, place, fault);

    if (result != QRES_OK || !selection_has_place(printer, place)) {
        return result;
    }
    printer->group_row = place->first_row;
    printer->is_within_times =
        NATIVE_ONLY(selection_covers_place(printer, place));
    result = load_place(printer, place, fault);
    if (result == QRES_OK) {
        result = print_group(printer, fault);
    }
    if (result == QRES_OK &&
        printer->group_row != place->first_row + place->group.row_count) {
        result = fault_at(
            fault, QRES_E_DATA, place->group.offset,
            "corrupt INDEX chunk: the row count does not match the row group");
    }
    return result;
}

int printer_next(struct printer *printer, bool *more, struct fault *fault) {
    const struct group_index *index = &printer->index;

    QRES_ASSERT(printer->job->in->can_seek);
    while (printer->next_place < index->places.count) {
        const struct group_place *place =
            &index->places.items[printer->next_place++];

        if (place->first_row < printer->end_row &&
            place->first_row + place->group.row_count > printer->first_row) {
            return print_place(printer, place, fault);
        }
    }
    *more = false;
    return !index->is_complete && index->rows < printer->end_row
               ? fault_at(fault, QRES_E_END, index->end,
                          "truncated file: no further complete chunk")
               : QRES_OK;
}

/* Only the groups that hold wanted rows. */
static int print_by_places(struct printer *printer, struct fault *fault) {
    bool more = true;
    int result = QRES_OK;

    printer->next_place = 0;
    while (result == QRES_OK && more) {
        result = progress_tell(&printer->job->progress, printer->next_place,
                               printer->index.places.count, fault);
        if (result == QRES_OK) {
            result = printer_next(printer, &more, fault);
        }
    }
    return result;
}

/* ---- the file ----------------------------------------------------------- */

/* The end of a typed table has its final types, note and categories. */
static int read_logical_schema(struct printer *printer, struct fault *fault) {
    const struct input *in = printer->job->in;
    int result;

    printer->column_count = printer->source.kind == SOURCE_CSV
                                ? printer->reader.schema.column_count - 1
                                : printer->typed.schema.count;
    if (printer->source.kind != SOURCE_TYPED || !in->can_seek) {
        return QRES_OK;
    }
    result =
        group_index_read(&printer->index, in, GROUP_INDEX_NO_COLUMN, fault);
    return result == QRES_OK ? typed_table_finalize(&printer->typed, in,
                                                    &printer->index, fault)
                             : result;
}

static int read_needed_index(struct printer *printer, struct fault *fault) {
    const struct input *in = printer->job->in;

    if (NATIVE_ONLY(printer->filter_count != 0)) {
        group_index_free(&printer->index);
        return group_index_read(&printer->index, in,
                                printer->filters[0].rows.key.columns[0], fault);
    }
    return printer->source.kind == SOURCE_TYPED
               ? QRES_OK
               : group_index_read_rows(&printer->index, in, printer->first_row,
                                       printer->end_row, fault);
}

/* Without a usable record the schema is inferred. */
static void read_record(struct printer *printer) {
    const struct print_job *job = printer->job;

    if (printer->source.kind == SOURCE_CSV && job->known == NULL &&
        (job->format != &csv_format || job->from != NULL || job->to != NULL)) {
        (void)schema_record_read(&printer->record, job->in,
                                 printer->column_count);
    }
}

int printer_find_types(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;

    if (job->known != NULL) {
        printer->types = job->known->types;
        return QRES_OK;
    }
    if (printer->source.kind != SOURCE_CSV) {
        return job->column_types != NULL ? column_types_refuse(fault) : QRES_OK;
    }
    if (job->format != &csv_format && job->in->can_seek &&
        (printer->record.columns == NULL || printer->record.has_types)) {
        RETURN_IF_ERROR(column_types_read(
            &printer->types, printer->column_count, job->in, fault));
    }
    return job->column_types == NULL
               ? QRES_OK
               : column_types_parse(&printer->types, &printer->reader.schema,
                                    printer->column_count, job->column_types,
                                    fault);
}

static int find_meanings(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    int result = QRES_OK;

    if (job->known != NULL) {
        printer->meanings = job->known->meanings;
        return QRES_OK;
    }
    if (printer->record.columns != NULL) {
        result = schema_record_meanings(
            &printer->record, &printer->table.dialect, &printer->meanings);
    } else if (printer->source.kind == SOURCE_CSV &&
               job->format != &csv_format) {
        result =
            file_meanings_read(&printer->meanings, job->in, job->prior, fault);
    }
    if (NATIVE_ONLY(printer->types != NULL)) {
        column_types_apply(printer->types, &printer->meanings);
    }
    return result;
}

/* The first chunk must be a SCHEMA; all else follows from it. */
static int begin(struct printer *printer, struct fault *fault) {
    int result = file_reader_open(&printer->reader, printer->job->in,
                                  printer->job->prior, fault);

    if (result == QRES_OK) {
        result = file_reader_next(&printer->reader, &printer->chunk, fault);
    }
    if (result == QRES_OK && !printer->reader.has_schema) {
        result = fault_at(fault, QRES_E_DATA, printer->chunk.offset,
                          "the file does not begin with a SCHEMA chunk");
    }
    if (result == QRES_OK) {
        result = source_format_read(&printer->reader.schema, &printer->source,
                                    fault);
    }
    if (result == QRES_OK) {
        result = adopt_schema(printer, fault);
    }
    if (result == QRES_OK) {
        result = rewritten_open(&printer->spelled, &printer->source, fault);
        printer->is_json = printer->spelled.how.kind == QRES_REWRITE_JSON;
        printer->is_converted =
            NATIVE_ONLY(printer->job->converts_syntax &&
                        !source_is_delimited(&printer->source));
        /* Only whole rows are spelled as they were. */
        printer->spelled.is_open = false;
    }
    if (result == QRES_OK) {
        result = read_logical_schema(printer, fault);
    }
    if (result == QRES_OK) {
        read_record(printer);
    }
    if (NATIVE_ONLY(result == QRES_OK)) {
        result = printer_find_types(printer, fault);
    }
    if (result == QRES_OK) {
        result = selection_begin(printer, fault);
        printer->reader.wanted = printer->is_decoded;
    }
    if (result == QRES_OK) {
        result = find_meanings(printer, fault);
    }
    if (result == QRES_OK && printer->source.kind == SOURCE_CSV) {
        result = qres_table_decoder_open(
            &printer->text, &printer->table.dialect, write_text, printer);
        if (result == QRES_OK && is_text(printer)) {
            qres_table_decoder_skip_head(printer->text);
        } else if (result == QRES_OK) {
            qres_table_decoder_tell(printer->text, printer->is_chosen,
                                    take_cell);
        }
    }
    return result == QRES_OK && printer->job->in->can_seek
               ? read_needed_index(printer, fault)
               : result;
}

void printer_close(struct printer *printer) {
    for (uint32_t i = 0; printer->names != NULL && i < printer->chosen_count;
         i++) {
        qres_buffer_free(&printer->names[i]);
    }
    free(printer->names);
    typed_export_close(&printer->export);
    typed_times_close(&printer->typed_times);
    typed_table_close(&printer->typed);
    free(printer->chosen);
    free(printer->positions);
    free(printer->is_chosen);
    free(printer->is_decoded);
    free(printer->row);
    free(printer->mask);
    free(printer->time_formats);
    time_rows_close(&printer->filters[0].rows);
    time_rows_close(&printer->filters[1].rows);
    time_rows_close(&printer->combined);
    qres_buffer_free(&printer->texts);
    qres_buffer_free(&printer->line);
    qres_buffer_free(&printer->fetched);
    qres_table_decoder_close(printer->text);
    table_restorer_close(&printer->table);
    table_encoding_close(&printer->encoding);
    rewritten_close(&printer->spelled);
    if (printer->job->known == NULL) {
        file_meanings_close(&printer->meanings);
        free(printer->types);
    }
    schema_record_close(&printer->record);
    group_index_free(&printer->index);
    file_reader_close(&printer->reader);
}

int printer_open(struct printer *printer, const struct print_job *job,
                 struct qres_counts *counts, struct fault *fault) {
    int result;

    QRES_ASSERT(job->format == NULL ? job->take != NULL
                                    : job->format->row_end != NULL);
    memset(printer, 0, sizeof *printer);
    memset(counts, 0, sizeof *counts);
    printer->job = job;
    printer->counts = counts;
    printer->fault = fault;
    result = begin(printer, fault);
    return result == QRES_OK || fault->result != QRES_OK
               ? result
               : fault_set(fault, result, "cannot read rows: %s",
                           qres_result_text(result));
}

int printer_begin_typed(struct printer *printer) {
    QRES_ASSERT(printer->source.kind != SOURCE_CSV);
    return begin_export(printer);
}

int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault) {
    struct printer printer;
    int result = printer_open(&printer, job, counts, fault);

    if (result == QRES_OK) {
        result = printer.source.kind == SOURCE_CSV ? form_begin(&printer)
                                                   : begin_export(&printer);
    }
    if (result == QRES_OK) {
        result = job->in->can_seek ? print_by_places(&printer, fault)
                                   : print_in_order(&printer, fault);
    }
    if (result == QRES_OK) {
        result = rewritten_finish(&printer.spelled, job->out, fault);
    }
    if (result != QRES_OK && fault->result == QRES_OK) {
        (void)fault_set(fault, result, "cannot read rows: %s",
                        qres_result_text(result));
    }
    if (NATIVE_ONLY(job->encoding_warning != NULL)) {
        (void)text_converter_warning(&printer.encoding.converter,
                                     job->encoding_warning);
    }
    printer_close(&printer);
    return result;
}
