/*
 * text_export.c: writes the rows that a printer selects as CSV or JSON Lines.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include "base_json.h"
#include "fault.h"
#include "native_only.h"
#include "printer.h"
#include "table_export.h"
#include "text_csv.h"
#include "thread_pool.h"
#include "unconverted.h"

/* Room for the text of a usual row group, which then needs few page faults. */
#define SLOT_TEXT_SIZE ((size_t)8 << 20)

/* ---- cells of a text table ---------------------------------------------- */

static int put_original_cell(struct text_export *export, uint32_t index,
                             struct qres_cell cell) {
    (void)index;
    if (cell.size == 0) {
        return QRES_OK;
    }
    export->is_row_ended = cell.text[cell.size - 1] == '\n';
    return qres_buffer_put(&export->table.writer.text, cell.text, cell.size);
}

/* Removes the padding of a cell of aligned text; see spec/table.md 8.1. */
static void strip_alignment(struct printer *printer, struct qres_span *cell) {
    uint8_t *text = printer->texts.data + cell->from;
    uint32_t used = 0;

    for (uint32_t i = 0; i < cell->size; i++) {
        uint8_t byte = text[i] == '\v' ? '\t' : text[i];

        if (byte != '\f' && (used != 0 || (byte != ' ' && byte != '\t'))) {
            text[used++] = byte;
        }
    }
    while (used != 0 && is_byte_in(text[used - 1], " \t")) {
        used--;
    }
    cell->size = used;
}

/* A JSON value or an aligned cell as CSV. */
static int put_converted_cell(struct text_export *export, uint32_t index,
                              struct qres_cell cell) {
    struct format_writer *writer = &export->table.writer;
    struct printer *printer = export->printer;
    bool is_string = qres_cell_byte(cell, 0) == '"';

    if (!printer->is_json && cell.size != 0) {
        strip_alignment(printer, &printer->row[index]);
    }
    cell = printer_unquote(printer, index);
    if (!is_string &&
        (cell.size == 0 || (printer->is_json && qres_cell_is(cell, "null")))) {
        /* Other readers skip an empty line. */
        return format_put(writer, printer->chosen_count == 1 ? "\"\"" : "");
    }
    /* In quotes, a marker such as NA would be a string. */
    return !is_string && !qres_cell_has(cell, ',') && !qres_cell_has(cell, '"')
               ? qres_buffer_put(&writer->text, cell.text, cell.size)
               : csv_put_string(&writer->text, cell.text, cell.size);
}

/* Counts a cell that is written as a string or as null against its type. */
static int note_unconverted(struct printer *printer, uint32_t index,
                            struct qres_cell cell, bool is_time) {
    if (!unconverted_is_notable(printer, index, cell)) {
        return QRES_OK;
    }
    printer->counts->text_cells++;
    return unconverted_add(printer->job->unconverted, printer, index, cell,
                           is_time);
}

static int note_json_string(struct printer *printer, uint32_t index,
                            const struct qres_meaning *meaning,
                            struct qres_cell cell) {
    if (meaning->kind == QRES_MEANING_TEXT) {
        return unconverted_add_text(printer->job->unconverted, printer, index,
                                    cell);
    }
    if (meaning->epoch ||
        (meaning->is_declared && meaning->kind != QRES_MEANING_TIME)) {
        return note_unconverted(printer, index, cell, false);
    }
    return QRES_OK; /* timestamps are printed as they are */
}

static int put_json_timestamp(struct text_export *export, uint32_t index,
                              struct qres_cell cell) {
    const struct qres_moment *moment = selection_combined(export->printer);
    char text[QRES_MOMENT_TEXT_SIZE];

    if (moment == NULL) {
        RETURN_IF_ERROR(note_unconverted(export->printer, index, cell, true));
        return format_put(&export->table.writer, "null");
    }
    qres_moment_write(moment, text);
    return json_put_quoted(&export->table.writer.text, qres_cell_of(text));
}

static int put_json_cell(struct text_export *export, uint32_t index,
                         struct qres_cell cell) {
    struct format_writer *writer = &export->table.writer;
    struct printer *printer = export->printer;
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, printer->chosen[index]);
    char number[QRES_SHAPE_CELL_MAX];

    if (cell.size == 0) {
        return format_put(writer, "null");
    }
    if (selection_is_combined(printer, printer->chosen[index])) {
        return put_json_timestamp(export, index, cell);
    }
    if (printer->is_json && (meaning == NULL || !meaning->is_declared ||
                             meaning->kind == QRES_MEANING_TIME)) {
        return qres_json_value(cell, &writer->text); /* as in the original */
    }
    if (meaning != NULL) {
        if (meaning->kind != QRES_MEANING_TEXT &&
            qres_meaning_number(meaning, cell, number)) {
            return format_put(writer, number);
        }
        RETURN_IF_ERROR(note_json_string(printer, index, meaning, cell));
        if (printer_is_null(printer, meaning, cell)) {
            return format_put(writer, "null");
        }
    }
    return printer->is_json && cell.text[0] == '"'
               ? qres_json_value(cell, &writer->text)
               : json_put_quoted(&writer->text,
                                 printer_unquote(printer, index));
}

/* A quote that is doubled in the header row is still doubled in the name. */
static int put_header_cell(struct text_export *export, uint32_t index,
                           struct qres_cell unused) {
    struct format_writer *writer = &export->table.writer;
    const struct printer *printer = export->printer;
    const char specials[] = {'"', '\n', '\r', writer->delimiter, '\0'};
    char room[COLUMN_NAME_SIZE];
    const char *name =
        column_name(&printer->reader.schema, printer->chosen[index], room);
    const char *quote = strpbrk(name, specials) != NULL ? "\"" : "";

    (void)unused;
    RETURN_IF_ERROR(format_put(writer, quote));
    RETURN_IF_ERROR(format_put(writer, name));
    return format_put(writer, quote);
}

/* ---- rows --------------------------------------------------------------- */

static int write_cell_row(void *context) {
    struct text_export *export = context;
    struct format_writer *writer = &export->table.writer;

    writer->text.size = 0;
    export->is_row_ended = false;
    for (uint32_t i = 0; i < writer->count; i++) {
        RETURN_IF_ERROR(format_put_prefix(writer, i));
        RETURN_IF_ERROR(
            export->put_cell(export, i, printer_cell(export->printer, i)));
    }
    if (!export->is_row_ended) {
        RETURN_IF_ERROR(qres_buffer_put(&writer->text, export->row_end.text,
                                        export->row_end.size));
    }
    return format_flush(writer, 0);
}

static int write_original_header(struct printer *printer) {
    const struct qres_buffer *head = &printer->table.dialect.head;
    bool is_rewritten = printer->source.rewrite != NULL;
    int result;

    /* A head that is not a line is a byte order mark. In aligned text, it
     * counts towards the width of the first row of the file only. */
    printer->spelled.is_open =
        is_rewritten && (printer->first_row == 0 || head->size == 0 ||
                         head->data[head->size - 1] == '\n');
    printer->spelled.to_utf8 = &printer->encoding;
    result = rewritten_write(&printer->spelled, printer->job->out, head->data,
                             head->size, printer->fault);
    printer->spelled.is_open = is_rewritten;
    /* Of the preamble, only the names have to be right. */
    printer->encoding.converter.is_suspect = false;
    return result;
}

/* The only place that decides how the cells of a text table are written. */
static int open_cell_rows(struct text_export *export, bool has_header) {
    struct format_writer *writer = &export->table.writer;
    struct printer *printer = export->printer;
    const struct qres_dialect *dialect = &printer->table.dialect;
    bool is_csv = writer->format == &csv_format;

    if (printer->is_verbatim) {
        return has_header ? write_original_header(printer) : QRES_OK;
    }
    writer->delimiter = (char)(dialect->separator != 0 && !printer->is_converted
                                   ? dialect->separator
                                   : ',');
    export->row_end = qres_cell_of(
        is_csv && dialect->crlf ? "\r\n" : writer->format->row_end);
    for (uint32_t i = 0; i < writer->count; i++) {
        RETURN_IF_ERROR(format_add_prefix(
            writer, qres_cell_of(is_csv ? "" : writer->fields[i].name)));
    }
    if (has_header && is_csv && dialect->header) {
        export->put_cell = put_header_cell;
        RETURN_IF_ERROR(write_cell_row(export));
    }
    export->put_cell = !is_csv                 ? put_json_cell
                       : printer->is_converted ? put_converted_cell
                                               : put_original_cell;
    return QRES_OK;
}

int text_export_open(struct text_export *export, struct printer *printer,
                     bool has_header) {
    const struct print_job *job = printer->job;
    struct typed_export *table = &export->table;

    QRES_ASSERT(job->format == &csv_format || job->unconverted != NULL);
    RETURN_IF_ERROR(
        printer_check_text(printer, has_header || job->format != &csv_format));
    export->printer = printer;
    table->writer =
        (struct format_writer){.format = job->format,
                               .out = job->out,
                               .fault = printer->fault,
                               .crew = qres_threads_crew(job->threads)};
    RETURN_IF_ERROR(typed_export_open(
        table, &printer->typed, printer->is_whole ? NULL : printer->chosen,
        printer->chosen_count));
    if (NATIVE_ONLY(job->format != &csv_format)) {
        RETURN_IF_ERROR(field_names_make(printer, table->fields));
    }
    return NATIVE_ONLY(printer->source.kind == SOURCE_CSV)
               ? open_cell_rows(export, has_header)
               : job->format->begin(&table->writer);
}

int text_export_group(struct text_export *export) {
    struct printer *printer = export->printer;

    if (printer->group_rows == 0) {
        return QRES_OK;
    }
    if (printer->source.kind != SOURCE_CSV) {
        RETURN_IF_ERROR(typed_export_group(&export->table, &printer->typed,
                                           &printer->reader,
                                           printer_mask(printer)));
    }
    return printer_rows(printer, NATIVE_FUNCTION(write_cell_row), export);
}

/* ---- several row groups at a time --------------------------------------- */

/*
 * A copy of the job prints one row group of a text table into memory. Any fault
 * or finding leaves that group and all later ones to the calling thread, so
 * reports do not depend on the threads.
 */
struct export_slot {
    struct print_job job;
    struct input in;
    struct output out;
    struct printer printer;
    struct text_export export;
    struct qres_counts counts;
    struct unconverted unconverted;
    struct fault fault;
    int result;
};

struct export_ahead {
    struct printer *printer;
    struct export_slot *slots;
    size_t next_place;
    size_t end_place;
};

static int decline_group(const struct qres_file *file, struct fault *fault,
                         int result, const char *cause) {
    (void)file;
    return fault_set(fault, result, "%s", cause);
}

/* Whether no earlier text affects how the next one is converted. */
static bool is_stateless_utf8(const struct table_encoding *encoding) {
    return encoding->converter.encoding.kind == ENCODING_UTF8 &&
           encoding->survey.legacy == 0 && encoding->rest.size == 0;
}

static int open_export_slot(struct export_slot *slot,
                            const struct printer *printer) {
    slot->in = *printer->job->in;
    slot->job = *printer->job;
    slot->job.in = &slot->in;
    slot->job.out = &slot->out;
    slot->job.unconverted = &slot->unconverted;
    slot->job.known = printer;
    slot->job.refuse = decline_group;
    slot->job.check_range = NULL;
    output_memory(&slot->out);
    if (output_room(&slot->out, SLOT_TEXT_SIZE) != NULL) {
        platform_hint_huge_pages(slot->out.memory, SLOT_TEXT_SIZE);
    }
    RETURN_IF_ERROR(
        printer_open(&slot->printer, &slot->job, &slot->counts, &slot->fault));
    slot->printer.spelled.to_utf8 = &slot->printer.encoding;
    return text_export_open(&slot->export, &slot->printer, false);
}

static int take_place(void *context, uint32_t index, bool *more) {
    struct export_ahead *ahead = context;
    struct export_slot *slot = &ahead->slots[index];

    *more = ahead->next_place < ahead->end_place;
    if (*more && slot->job.in == NULL) {
        *more = open_export_slot(slot, ahead->printer) == QRES_OK;
    }
    slot->printer.next_place = ahead->next_place++;
    return QRES_OK;
}

static void print_place(void *context, uint32_t index, uint32_t worker) {
    struct export_slot *slot = &((struct export_ahead *)context)->slots[index];
    bool more = true;

    (void)worker;
    slot->out.size = slot->counts.rows = slot->counts.timeless_rows = 0;
    slot->result = printer_next(&slot->printer, &more, &slot->fault);
    if (slot->result == QRES_OK) {
        slot->result = text_export_group(&slot->export);
    }
}

static int write_place(void *context, uint32_t index) {
    struct export_ahead *ahead = context;
    struct export_slot *slot = &ahead->slots[index];
    struct printer *printer = ahead->printer;
    const struct print_job *job = printer->job;

    if (slot->result != QRES_OK || slot->fault.result != QRES_OK ||
        slot->printer.next_place != printer->next_place + 1 ||
        slot->counts.odd_rows + slot->counts.unread_rows != 0 ||
        !is_stateless_utf8(&slot->printer.encoding)) {
        return QRES_E_STATE;
    }
    RETURN_IF_ERROR(progress_tell(&job->progress, printer->next_place++,
                                  printer->index.places.count, printer->fault));
    printer->counts->rows += slot->counts.rows;
    printer->counts->timeless_rows += slot->counts.timeless_rows;
    printer->counts->text_cells += slot->counts.text_cells;
    slot->counts.text_cells = 0;
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        RETURN_IF_ERROR(
            fault_code(printer->fault,
                       unconverted_move(job->unconverted, printer->chosen_count,
                                        i, &slot->unconverted, i)));
    }
    return output_write(job->out, slot->out.memory, (size_t)slot->out.size,
                        printer->fault);
}

/* Advances printer->next_place as far as the row groups have no findings. */
static int export_groups_ahead(struct printer *printer, uint32_t workers) {
    struct export_ahead ahead = {.printer = printer};
    /* A spare slot would cost the memory of another decoder. */
    const struct qres_pipeline pipeline = {&ahead, workers, take_place,
                                           print_place, write_place};
    int result;

    ahead.next_place = printer_find_place(printer, printer->first_row);
    ahead.end_place = printer_find_place(printer, printer->end_row - 1);
    ahead.end_place += ahead.end_place < printer->index.places.count;
    if (ahead.next_place + 1 >= ahead.end_place ||
        (ahead.slots = calloc(workers, sizeof *ahead.slots)) == NULL) {
        return QRES_OK;
    }
    printer->next_place = ahead.next_place;
    result = qres_pipeline_run(&pipeline, printer->job->threads);
    for (uint32_t i = 0; i < workers; i++) {
        struct export_slot *slot = &ahead.slots[i];

        if (slot->job.in != NULL) {
            typed_export_close(&slot->export.table);
            printer_close(&slot->printer);
            unconverted_free(&slot->unconverted);
            output_close(&slot->out);
        }
    }
    free(ahead.slots);
    return result == QRES_E_STATE ? printer->fault->result : result;
}

/* Rewritten text depends on the rows before it. */
static bool has_independent_groups(const struct printer *printer) {
    return printer->source.kind == SOURCE_CSV &&
           printer->first_row < printer->end_row &&
           !(printer->is_verbatim && printer->source.rewrite != NULL) &&
           is_stateless_utf8(&printer->encoding);
}

/* ---- the whole ---------------------------------------------------------- */

static int export_text_groups(struct text_export *export,
                              struct printer *printer) {
    const struct print_job *job = printer->job;

    RETURN_IF_ERROR(text_export_open(export, printer, true));
    if (NATIVE_ONLY(job->threads != NULL && has_independent_groups(printer))) {
        RETURN_IF_ERROR(export_groups_ahead(
            printer, export->table.writer.crew.worker_count));
    }
    for (bool more = true; more;) {
        int result;

        if (job->in->can_seek) {
            RETURN_IF_ERROR(progress_tell(&job->progress, printer->next_place,
                                          printer->index.places.count,
                                          printer->fault));
        }
        result = printer_next(printer, &more, printer->fault);
        result = result == QRES_OK ? text_export_group(export) : result;
        if (printer->fault->result != QRES_OK && job->skip_damage != NULL) {
            result = job->skip_damage(job->file, printer->fault);
            more = more && job->in->can_seek; /* a pipe has no index */
        }
        RETURN_IF_ERROR(result);
    }
    return rewritten_finish(&printer->spelled, job->out, printer->fault);
}

int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault) {
    struct text_export export = {0};
    struct printer printer;
    int result = printer_open(&printer, job, counts, fault);

    if (result == QRES_OK) {
        result = export_text_groups(&export, &printer);
    }
    typed_export_close(&export.table);
    printer_close(&printer);
    return fault_code(fault, result);
}
