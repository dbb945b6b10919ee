/*
 * printer.c: the walk over the row groups of one file.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "fault.h"
#include "native_only.h"
#include "page_directory.h"
#include "printer.h"
#include "table_batch.h"
#include "text_csv.h"
#include "stored_kind.h"
#include "utf8.h"

#define QUOTED_LINE_MAX 60 /* bytes of a malformed row in a message */

/* ---- rows --------------------------------------------------------------- */

const uint8_t *printer_mask(const struct printer *printer) {
    return memchr(printer->mask, 0, printer->group_rows) != NULL ? printer->mask
                                                                 : NULL;
}

static int refuse_text(struct printer *printer, const char *subject,
                       const char *problem) {
    const struct print_job *job = printer->job;

    (void)snprintf(printer->loss, sizeof printer->loss, "%s%s", subject,
                   problem);
    return job->refuse != NULL ? job->refuse(job->file, printer->fault,
                                             QRES_E_DATA, printer->loss)
                               : QRES_OK;
}

static int refuse_encoding(struct printer *printer, const char *part,
                           uint32_t column) {
    char problem[ENCODING_PROBLEM_SIZE];
    char subject[40];

    text_converter_problem(&printer->encoding.converter, problem);
    (void)snprintf(subject, sizeof subject,
                   column != UINT32_MAX ? "%s of column %u " : "%s ", part,
                   (unsigned)column);
    return refuse_text(printer, subject, problem);
}

int printer_check_text(struct printer *printer, bool returns_names) {
    const struct u32_array *suspects = &printer->encoding.suspects;
    const char *loss = qres_json_loss(&printer->spelled.how);

    for (size_t i = 0; returns_names && i < suspects->count; i++) {
        for (uint32_t k = 0; k < printer->chosen_count; k++) {
            if (printer->chosen[k] == suspects->items[i]) {
                return refuse_encoding(printer, "the name", printer->chosen[k]);
            }
        }
    }
    /* Verbatim rows are printed with all the text around them. */
    return loss != NULL && !printer->is_verbatim
               ? refuse_text(printer, "", loss)
               : QRES_OK;
}

/* The encoding affects neither numbers nor timestamps. */
static int check_cell(struct printer *printer, uint32_t column) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, column);
    bool is_suspect = printer->encoding.converter.is_suspect;

    printer->encoding.converter.is_suspect = false;
    return is_suspect && (meaning == NULL || meaning->kind <= QRES_MEANING_TEXT)
               ? refuse_encoding(printer, "the text", column)
               : QRES_OK;
}

/* Appends the cell to `texts` as readers see it. */
static inline int keep_cell_text(struct printer *printer, uint32_t column,
                                 struct qres_cell cell,
                                 struct qres_buffer *texts,
                                 struct qres_span *span) {
    size_t from = texts->size;

    if (printer->table.dialect.is_padded) {
        while (cell.size != 0 && cell.text[0] == ' ') {
            cell.text++;
            cell.size--;
        }
        while (cell.size != 0 && cell.text[cell.size - 1] == ' ') {
            cell.size--;
        }
    }
    RETURN_IF_ERROR(table_encoding_put(&printer->encoding, cell, texts));
    *span = (struct qres_span){(uint32_t)from, (uint32_t)(texts->size - from)};
    if (printer->spelled.how.swaps && span->size != 0) {
        qres_rewrite_swap(texts->data + from, span->size);
    }
    return printer->encoding.converter.is_suspect ? check_cell(printer, column)
                                                  : QRES_OK;
}

int printer_set_cell(struct printer *printer, uint32_t index,
                     struct qres_cell cell) {
    printer->texts.size = 0;
    return keep_cell_text(printer, printer->chosen[index], cell,
                          &printer->texts, &printer->row[index]);
}

int printer_refuse_row(const struct printer *printer, uint32_t row,
                       const char *format, ...) {
    const struct print_job *job = printer->job;
    bool has_lines = printer->text != NULL && !printer->is_json;
    unsigned long long number = printer->group_row + row + 1;
    char cause[sizeof printer->fault->reason];
    va_list arguments;
    size_t size;

    if (job->refuse == NULL) {
        return QRES_OK;
    }
    number += has_lines ? qres_dialect_lines(&printer->table.dialect) : 0;
    size = (size_t)snprintf(cause, sizeof cause, "%s %llu ",
                            has_lines ? "line" : "row", number);
    va_start(arguments, format);
    (void)vsnprintf(cause + size, sizeof cause - size, format, arguments);
    va_end(arguments);
    return job->refuse(job->file, printer->fault, QRES_E_DATA, cause);
}

static int omit_malformed_row(struct printer *printer, uint32_t row,
                              struct qres_cell line) {
    const struct qres_dialect *dialect = &printer->table.dialect;
    struct qres_cell text = qres_cell_trim(line, "\r\n", "\r\n");
    size_t cells = qres_row_count_cells(text, dialect->separator);
    int size = (int)utf8_prefix_size(text.text, text.size, QUOTED_LINE_MAX);

    printer->counts->odd_rows++;
    if (printer->is_json) {
        return printer_refuse_row(
            printer, row,
            "is malformed: expected one JSON object of up to 1 MB, with no "
            "repeated or unknown key; correct it");
    }
    if (printer->source.rewrite != NULL) { /* not stored as in the original */
        return printer_refuse_row(printer, row,
                                  "is malformed, and does not match the "
                                  "table's columns; correct it");
    }
    return cells == dialect->columns
               ? printer_refuse_row(printer, row,
                                    "is malformed, with an open quote or over "
                                    "1 MiB: '%.*s'; correct it",
                                    size, text.text)
               : printer_refuse_row(printer, row,
                                    "is malformed, with %zu cell%s instead of "
                                    "%u: '%.*s'; correct it",
                                    cells, cells == 1 ? "" : "s",
                                    (unsigned)dialect->columns, size,
                                    text.text);
}

static int take_cell(void *context, uint32_t row, uint32_t column,
                     struct qres_cell cell) {
    struct printer *printer = context;

    if (!printer->mask[row]) {
        return QRES_OK;
    }
    if (column == QRES_TABLE_ODD) {
        return qres_line_is_extra(&printer->table.dialect, cell)
                   ? QRES_OK
                   : omit_malformed_row(printer, row, cell);
    }
    RETURN_IF_ERROR(keep_cell_text(printer, column, cell, &printer->texts,
                                   &printer->row[printer->positions[column]]));
    if (column != printer->last_chosen) {
        return QRES_OK;
    }
    printer->counts->rows++;
    printer->row_index = row;
    printer->texts.size = 0; /* the cells stay until the next row */
    return printer->take(printer->context);
}

static int keep_split_cell(struct printer *printer, uint32_t row,
                           uint32_t column, struct qres_cell cell) {
    struct split_rows *split = &printer->split;
    struct qres_span *spans;

    if (split->rows.count == 0 ||
        split->rows.items[split->rows.count - 1] != row) {
        RETURN_IF_ERROR(ARRAY_PUSH(&split->rows, row));
        RETURN_IF_ERROR(ARRAY_EXTEND(&split->cells, printer->chosen_count));
    }
    spans = split->cells.items + split->cells.count - printer->chosen_count;
    return keep_cell_text(printer, column, cell, &split->texts,
                          &spans[printer->positions[column]]);
}

static int skip_odd_row(void *context, uint32_t row, uint32_t column,
                        struct qres_cell cell) {
    struct printer *printer = context;

    if (column != QRES_TABLE_ODD) {
        return printer->mask[row] != 0
                   ? keep_split_cell(printer, row, column, cell)
                   : QRES_OK;
    }
    RETURN_IF_ERROR(take_cell(printer, row, column, cell));
    printer->mask[row] = 0;
    return QRES_OK;
}

/* printer_rows reports any error other than a refusal. */
int printer_skip_odd_rows(struct printer *printer) {
    printer->split.rows.count = 0;
    printer->split.cells.count = 0;
    printer->split.texts.size = 0;
    if (printer->text != NULL && printer->column_count != 0 &&
        printer->table.group.odd.size != 0) {
        qres_table_decoder_tell(printer->text, printer->is_chosen,
                                skip_odd_row);
        printer->skips_odd_rows =
            qres_table_decoder_odd(printer->text, &printer->table.group) ==
            QRES_OK;
        qres_table_decoder_tell(printer->text, printer->is_chosen, take_cell);
    }
    return printer->fault->result;
}

bool printer_is_null(const struct printer *printer,
                     const struct qres_meaning *meaning,
                     struct qres_cell cell) {
    return meaning->kind == QRES_MEANING_TEXT &&
                   !printer->meanings.known.has_null_words
               ? cell.size == 0
               : qres_meaning_is_null(meaning, cell);
}

struct qres_cell printer_unquote(struct printer *printer, uint32_t index) {
    struct qres_cell cell = printer_cell(printer, index);

    if (cell_has_quotes(cell)) {
        uint8_t *text = printer->texts.data + printer->row[index].from;

        cell = cell_unquote(cell, text);
        if (printer->is_json) {
            cell.size = json_token_unescape(cell, text);
        }
    }
    return cell;
}

static int write_text(void *context, const uint8_t *text, size_t size) {
    struct printer *printer = context;

    RETURN_IF_ERROR(rewritten_write(&printer->spelled, printer->job->out, text,
                                    size, printer->fault));
    return check_cell(printer, UINT32_MAX);
}

int printer_rows(struct printer *printer, int (*take)(void *context),
                 void *context) {
    /* A text without columns consists of malformed rows. */
    bool has_cells = printer->chosen_count == 0 && printer->job->format != NULL;

    for (uint32_t i = 0; printer->text != NULL && i < printer->column_count;
         i++) {
        has_cells |= printer->is_chosen[i];
        printer->last_chosen = printer->is_chosen[i] ? i : printer->last_chosen;
    }
    if (!has_cells || printer->is_verbatim) {
        printer->counts->rows +=
            kernel_count_marks(printer->mask, printer->group_rows);
    }
    if (!has_cells) {
        return QRES_OK;
    }
    printer->take = take;
    printer->context = context;
    printer->texts.size = 0;
    qres_table_decoder_choose(printer->text, printer->mask);
    return table_restorer_write(&printer->table, printer->text, &printer->chunk,
                                printer->fault);
}

/* ---- row groups --------------------------------------------------------- */

static struct stored_walk walk_of_printer(struct printer *printer) {
    return (struct stored_walk){&printer->reader, &printer->chunk,
                                &printer->table, &printer->text,
                                &printer->typed};
}

static int adopt_schema(struct printer *printer, struct fault *fault) {
    const struct stored_walk walk = walk_of_printer(printer);

    RETURN_IF_ERROR(
        stored_kind_of(printer->source.kind)->adopt_schema(&walk, fault));
    return table_encoding_schema(&printer->encoding, &printer->reader, fault);
}

int printer_adopt(struct printer *printer, const struct group_place *place,
                  struct fault *fault) {
    uint64_t offset = place->group.schema_offset;

    if (printer->reader.schema_offset == offset) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(file_reader_at(&printer->reader, offset, QRES_CHUNK_SCHEMA,
                                   &printer->chunk, fault));
    return adopt_schema(printer, fault);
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

/* Decodes printer->chunk as far as the selection of its rows requires. */
static int enter_group(struct printer *printer, struct fault *fault) {
    const struct stored_kind *kind = stored_kind_of(printer->source.kind);
    const struct stored_walk walk = walk_of_printer(printer);
    int result;

    RETURN_IF_ERROR(kind->load_group(&walk, printer->is_decoded,
                                     &printer->group_rows, fault));
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        printer->is_chosen[printer->chosen[i]] = true;
        printer->row[i].size = 0;
    }
    printer->skips_odd_rows = false;
    result = selection_rows(printer);
    if (result == QRES_OK && NATIVE_ONLY(printer->combined.decoder != NULL)) {
        result = time_rows_read(&printer->combined, &printer->table.group);
    }
    return result == QRES_OK
               ? result
               : fault_at(fault, result, printer->chunk.offset,
                          "cannot restore the text of a row group: %s",
                          qres_result_text(result));
}

static int enter_place(struct printer *printer, const struct group_place *place,
                       struct fault *fault) {
    const struct page_directory *directory = printer->job->directory;

    RETURN_IF_ERROR(printer_adopt(printer, place, fault));
    if (!selection_has_place(printer, place)) {
        return QRES_OK;
    }
    printer->group_row = place->first_row;
    printer->is_within_times =
        NATIVE_ONLY(selection_covers_place(printer, place));
    if (!NATIVE_ONLY(directory != NULL && !printer->is_whole) ||
        !page_fetch(&printer->reader,
                    page_directory_find(directory, place->group.offset,
                                        place->group.size),
                    printer->is_decoded, &printer->fetched, &printer->chunk)) {
        RETURN_IF_ERROR(file_reader_at(&printer->reader, place->group.offset,
                                       QRES_CHUNK_GROUP, &printer->chunk,
                                       fault));
    }
    RETURN_IF_ERROR(enter_group(printer, fault));
    return printer->group_rows == place->group.row_count
               ? QRES_OK
               : fault_at(fault, QRES_E_DATA, place->group.offset,
                          "corrupt INDEX chunk: the row count does not match "
                          "the row group");
}

static int next_from_pipe(struct printer *printer, bool *more,
                          struct fault *fault) {
    struct file_reader *reader = &printer->reader;
    struct file_chunk *chunk = &printer->chunk;
    struct file_group group;

    while (printer->group_row < printer->end_row && chunk->view.type != 0) {
        RETURN_IF_ERROR(file_reader_next(reader, chunk, fault));
        if (chunk->view.type == QRES_CHUNK_SCHEMA) {
            RETURN_IF_ERROR(adopt_schema(printer, fault));
        } else if (chunk->view.type == QRES_CHUNK_GROUP) {
            RETURN_IF_ERROR(file_reader_group(reader, chunk, &group, fault));
            if (printer->group_row + group.view.row_count >
                printer->first_row) {
                return enter_group(printer, fault);
            }
            printer->group_row += group.view.row_count;
        }
    }
    *more = false;
    return chunk->view.type != 0 || reader->is_complete
               ? QRES_OK
               : fault_at(fault, QRES_E_END, reader->offset,
                          "truncated file: missing END chunk");
}

int printer_next(struct printer *printer, bool *more, struct fault *fault) {
    const struct group_index *index = &printer->index;

    printer->group_row += printer->group_rows;
    printer->group_rows = 0;
    if (NATIVE_ONLY(!printer->job->in->can_seek)) {
        return next_from_pipe(printer, more, fault);
    }
    while (printer->next_place < index->places.count) {
        const struct group_place *place =
            &index->places.items[printer->next_place++];

        if (place->first_row < printer->end_row &&
            place->first_row + place->group.row_count > printer->first_row) {
            return enter_place(printer, place, fault);
        }
    }
    *more = false;
    return !index->is_complete && index->rows < printer->end_row
               ? fault_at(fault, QRES_E_END, index->end,
                          "truncated file: no further complete chunk")
               : QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

/* Returns false if there is no earlier index of all row groups. */
static bool copy_known_index(struct printer *printer) {
    const struct printer *known = printer->job->known;
    struct group_index index;

    if (known == NULL || known->index.places.count == 0) {
        return false;
    }
    index = known->index;
    memset(&index.places, 0, sizeof index.places);
    if (ARRAY_APPEND(&index.places, known->index.places.items,
                     known->index.places.count) != QRES_OK) {
        return false;
    }
    printer->index = index;
    return true;
}

/* The end of a typed table has its final types, note and categories. */
static int read_logical_schema(struct printer *printer, struct fault *fault) {
    const struct input *in = printer->job->in;

    printer->column_count = printer->source.kind == SOURCE_CSV
                                ? printer->reader.schema.column_count - 1
                                : printer->typed.schema.count;
    if (printer->source.kind != SOURCE_TYPED || !in->can_seek) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(NATIVE_ONLY(copy_known_index(printer))
                        ? QRES_OK
                        : group_index_read(&printer->index, in,
                                           GROUP_INDEX_NO_COLUMN, fault));
    return typed_table_finalize(&printer->typed, in, &printer->index, fault);
}

static int read_needed_index(struct printer *printer, struct fault *fault) {
    const struct input *in = printer->job->in;

    if (NATIVE_ONLY(printer->has_filter)) {
        group_index_free(&printer->index);
        return group_index_read(&printer->index, in,
                                printer->filter.rows.key.columns[0], fault);
    }
    return printer->source.kind == SOURCE_TYPED ||
                   NATIVE_ONLY(printer->first_row == 0 &&
                               printer->end_row == UINT64_MAX &&
                               copy_known_index(printer))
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

/* Earlier releases stored types that rest on the guessed decimal mark. */
static bool stores_guessed_mark(const struct printer *printer) {
    if (printer->job->column_types != NULL) {
        return false;
    }
    for (uint32_t i = 0; printer->types != NULL && i < printer->meanings.count;
         i++) {
        if (is_byte_in((uint8_t)printer->types[i], "ir") &&
            file_meanings_is_open(&printer->meanings, i)) {
            return true;
        }
    }
    return printer->record.columns != NULL &&
           printer->record.revision <= SCHEMA_RECORD_GUESSING;
}

static int find_meanings(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    int result = QRES_OK;

    if (job->known != NULL) {
        printer->meanings = job->known->meanings;
        return QRES_OK;
    }
    if (printer->record.columns != NULL) {
        result = schema_record_meanings(&printer->record, &printer->table,
                                        printer->is_json, &printer->meanings);
    } else if (printer->source.kind == SOURCE_CSV &&
               job->format != &csv_format) {
        result =
            file_meanings_read(&printer->meanings, job->in, job->prior, fault);
    }
    printer->meanings.known.is_json |= source_is_json(&printer->source);
    if (result == QRES_OK) {
        result = file_meanings_settle(&printer->meanings, job->in, job->prior,
                                      stores_guessed_mark(printer), fault);
    }
    if (NATIVE_ONLY(printer->types != NULL)) {
        column_types_apply(printer->types, &printer->meanings);
    }
    return result;
}

static int open_text_decoder(struct printer *printer) {
    printer->is_verbatim = printer->job->format == &csv_format &&
                           printer->is_whole && !printer->is_converted;
    RETURN_IF_ERROR(qres_table_decoder_open(
        &printer->text, &printer->table.dialect, write_text, printer));
    qres_table_decoder_skip_head(printer->text);
    if (!printer->is_verbatim) {
        qres_table_decoder_tell(printer->text, printer->is_chosen, take_cell);
    }
    return QRES_OK;
}

static int begin(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;

    RETURN_IF_ERROR(file_reader_start(&printer->reader, job->in, job->prior, 0,
                                      &printer->source, fault));
    printer->reader.is_sequential = true;
    printer->chunk.view.type = QRES_CHUNK_SCHEMA;
    RETURN_IF_ERROR(adopt_schema(printer, fault));
    RETURN_IF_ERROR(rewritten_open(&printer->spelled, &printer->source, fault));
    printer->spelled.is_open = false; /* only verbatim rows are rewritten */
    printer->is_json = printer->spelled.how.kind == QRES_REWRITE_JSON;
    printer->is_converted = NATIVE_ONLY(job->converts_syntax &&
                                        !source_is_delimited(&printer->source));
    RETURN_IF_ERROR(read_logical_schema(printer, fault));
    read_record(printer);
    if (NATIVE_ONLY(true)) {
        RETURN_IF_ERROR(printer_find_types(printer, fault));
    }
    RETURN_IF_ERROR(selection_begin(printer, fault));
    printer->reader.wanted = printer->is_decoded;
    RETURN_IF_ERROR(find_meanings(printer, fault));
    if (printer->source.kind == SOURCE_CSV) {
        RETURN_IF_ERROR(open_text_decoder(printer));
    }
    RETURN_IF_ERROR(job->in->can_seek ? read_needed_index(printer, fault)
                                      : QRES_OK);
    return NATIVE_ONLY(job->check_range != NULL && printer->has_filter)
               ? selection_check_range(printer, fault)
               : QRES_OK;
}

void printer_close(struct printer *printer) {
    unique_names_free(&printer->names);
    typed_times_close(&printer->typed_times);
    typed_table_close(&printer->typed);
    free(printer->chosen);
    free(printer->positions);
    free(printer->is_chosen);
    free(printer->is_decoded);
    free(printer->row);
    free(printer->mask);
    free(printer->time_formats);
    time_rows_close(&printer->filter.rows);
    time_rows_close(&printer->combined);
    if (NATIVE_ONLY(true)) {
        ARRAY_FREE(&printer->split.rows);
        ARRAY_FREE(&printer->split.cells);
        qres_buffer_free(&printer->split.texts);
    }
    qres_buffer_free(&printer->texts);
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
    memset(printer, 0, sizeof *printer);
    memset(counts, 0, sizeof *counts);
    printer->job = job;
    printer->counts = counts;
    printer->fault = fault;
    return fault_code(fault, begin(printer, fault));
}
