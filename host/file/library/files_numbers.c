/*
 * files_numbers.c: converts the selected rows of a row group to typed columns.
 *
 * Module: file/library. A column of a text table is taken from its stored
 * numbers where they equal its cells, which is ten times as fast as parsing
 * those. Otherwise each distinct cell is converted once per row group.
 */
#include <math.h>
#include <stdlib.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "native_only.h"
#include "number_format.h"
#include "number_text.h"
#include "open_file.h"
#include "table_batch.h"

#define KNOWN_BITS_MAX 12 /* of the cache for a column without a dictionary */

/* ---- single cells ------------------------------------------------------- */

/* Far years have no nanoseconds. */
static int64_t time_us(const struct printer *printer, uint32_t index,
                       struct qres_cell cell) {
    const char *format = printer->time_formats[printer->chosen[index]];
    int64_t time;

    return cell.size != 0 &&
                   (qres_moment_read_us(format, cell, &time) ||
                    qres_moment_read_us("%Y-%m-%d %H:%M:%S", cell, &time))
               ? time
               : INT64_MIN;
}

static bool is_plain_text(const struct qres_meaning *meaning) {
    return meaning->kind == QRES_MEANING_TEXT && !meaning->mixed &&
           meaning->spelled_kind == 0;
}

/* In a column of text, only a number with another unit or mark is a loss. */
static bool is_lost_number(const struct qres_rows *rows, uint32_t index,
                           struct qres_cell cell) {
    const struct qres_meaning *meaning = rows->meanings[index];
    struct qres_number_text figure;
    char number[QRES_SHAPE_CELL_MAX];

    if (is_plain_text(meaning)) {
        return qres_number_text_read(&figure, cell, false, number) ||
               qres_number_text_read(&figure, cell, true, number);
    }
    /* A word is an ordinary null, unless the user declared the type. */
    return (meaning->is_declared || qres_cell_has_digit(cell)) &&
           unconverted_is_notable(&rows->printer, index, cell);
}

/* A time of day or a duration in a text table. */
static bool is_clock_field(const struct qres_rows *rows, uint32_t index) {
    return NATIVE_ONLY(rows->file->types[rows->printer.chosen[index]].type !=
                       QRES_LOGICAL_PLAIN);
}

static bool is_time_field(const struct qres_rows *rows, uint32_t index) {
    return batch_is_time(
               rows->file->fields[rows->printer.chosen[index]].kind) ||
           is_clock_field(rows, index);
}

bool files_rows_needs_texts(const struct qres_rows *rows, uint32_t index) {
    return NATIVE_ONLY(
        is_clock_field(rows, index) ||
        selection_is_combined(&rows->printer, rows->printer.chosen[index]));
}

/* Equals strtod(), but is faster for decimals, above all with wasi-libc. */
static double parse_real(const char *text) {
    struct qres_cell cell = qres_cell_of(text);
    struct qres_number number;

    return qres_number_scan(&number, cell.text, cell.size, '.')
               ? qres_real_value(&number, cell)
               : strtod(text, NULL);
}

/* Returns false if the value is null although the cell has content. */
static bool parse_stored_cell(const struct qres_rows *rows, uint32_t index,
                              struct qres_cell cell,
                              struct series_value *value) {
    const struct printer *printer = &rows->printer;
    const struct qres_meaning *meaning = rows->meanings[index];
    uint64_t kind = rows->columns.of[index].kind;
    char number[QRES_SHAPE_CELL_MAX];

    *value = NULL_VALUE;
    if (is_time_field(rows, index)) {
        bool is_far =
            rows->file->fields[printer->chosen[index]].kind == QRES_TIME_US;
        int64_t time = is_far ? time_us(printer, index, cell)
                              : selection_time_ns(printer, index, cell);

        if (is_clock_field(rows, index) && kind == QRES_I64) {
            time = files_types_count(&rows->types[index], time);
        }
        if (time == INT64_MIN) {
            return !unconverted_is_notable(printer, index, cell);
        }
        *value = kind == QRES_F64
                     ? (struct series_value){.type = SERIES_FLOAT,
                                             .real = (double)time /
                                                     (is_far ? 1e6 : 1e9)}
                     : value_of_integer(time);
        return true;
    }
    if (cell.size == 0 || !(meaning->kind == QRES_MEANING_TEXT
                                ? qres_meaning_convert(meaning, cell, number)
                                : qres_meaning_number(meaning, cell, number))) {
        return !is_lost_number(rows, index, cell);
    }
    *value = kind == QRES_I64
                 ? value_of_integer(strtoll(number, NULL, 10))
                 : (struct series_value){.type = SERIES_FLOAT,
                                         .real = parse_real(number)};
    return true;
}

/* A value becomes null only if the caller or the user asked for numbers. */
static int add_unconverted(struct qres_rows *rows, uint32_t index,
                           struct qres_cell cell) {
    bool is_time = is_time_field(rows, index);
    /* An analysis asks for numbers, but its user has accepted no loss. */
    bool needs_all = rows->file->keeps_timestamps &&
                     files_refusal(rows->file) != NULL &&
                     !is_plain_text(rows->meanings[index]);

    if (is_time &&
        (qres_date_is_zero(qres_number_text_bare(cell)) ||
         (!qres_cell_has_digit(cell) && !rows->meanings[index]->is_declared))) {
        return QRES_OK;
    }
    rows->counts.text_cells++;
    /* Earlier releases did not record that a column has such cells. */
    if (is_time && rows->as == QRES_AS_IS && rows->file->options.partial == 0 &&
        !rows->meanings[index]->is_declared && !rows->printer.times.is_given) {
        return fault_set(&rows->fault, QRES_E_DATA,
                         "\"%.*s\" in column \"%.40s\" is not a valid time; "
                         "choose text or time with --column-types",
                         (int)(cell.size < 40 ? cell.size : 40),
                         (const char *)cell.text, rows->fields[index].name);
    }
    return is_time || (rows->as == QRES_AS_F64 && !needs_all)
               ? unconverted_add(&rows->unconverted, &rows->printer, index,
                                 cell, is_time)
               : unconverted_add_declared(&rows->unconverted, &rows->printer,
                                          index, cell);
}

static int take_stored_cell(struct qres_rows *rows, uint32_t index,
                            struct batch_column *column) {
    struct printer *printer = &rows->printer;
    struct qres_cell cell = printer_cell(printer, index);
    struct series_value value;

    if (column->kind == QRES_TEXT) {
        uint8_t mark = !printer_is_null(printer, rows->meanings[index], cell);

        if (NATIVE_ONLY(rows->as == QRES_AS_IS)) {
            RETURN_IF_ERROR(
                unconverted_add_text(&rows->unconverted, printer, index, cell));
        }
        /* A null keeps its text, such as NA. */
        cell = printer_unquote(printer, index);
        RETURN_IF_ERROR(qres_buffer_put(&column->values, cell.text, cell.size));
        RETURN_IF_ERROR(
            ARRAY_PUSH(&column->ends, (int64_t)column->values.size));
        return qres_buffer_put(&column->marks, &mark, 1);
    }
    if (!parse_stored_cell(rows, index, cell, &value)) {
        RETURN_IF_ERROR(add_unconverted(rows, index, cell));
    }
    return batch_column_put(column, &value);
}

static int take_stored_row(void *context) {
    struct qres_rows *rows = context;
    const struct printer *printer = &rows->printer;

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (printer->is_chosen[printer->chosen[i]]) {
            RETURN_IF_ERROR(take_stored_cell(rows, i, &rows->columns.of[i]));
        }
    }
    return QRES_OK;
}

/* ---- repeated cells ----------------------------------------------------- */

/* A cell that was converted. Zeroed: none. */
struct known_cell {
    int64_t cell;
    uint32_t size; /* of its text, plus 1 */
    uint32_t code; /* its row in rows->stored */
};

/* Fills rows->stored with distinct values, and rows->codes with the rows. */
struct column_walk {
    struct qres_rows *rows;
    uint32_t index;
    struct qres_column_cells cells;
    struct known_cell *known; /* [last + 1] */
    size_t last;
    unsigned hash_bits; /* 0: cells are indices of words */
    size_t room;        /* bytes of text that the row group may still have */
};

/* A dictionary has an entry for each word, and the last one for null. */
static inline size_t place_cell(int64_t cell, unsigned hash_bits, size_t last) {
    if (hash_bits != 0) {
        return (size_t)((uint64_t)cell * HASH_MULTIPLIER >> (64 - hash_bits));
    }
    return (uint64_t)cell < last ? (size_t)cell : last;
}

static int convert_cell(struct column_walk *walk, uint32_t row,
                        bool is_escape) {
    struct qres_rows *rows = walk->rows;
    struct printer *printer = &rows->printer;
    const struct qres_dialect *dialect = &printer->table.dialect;
    int64_t stored = walk->cells.column->cells[row];
    uint32_t code = (uint32_t)batch_column_rows(&rows->stored);
    uint64_t unconverted = rows->counts.text_cells;
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell;

    RETURN_IF_ERROR(qres_column_cells_take(&walk->cells, row, text, &cell));
    if (printer->mask[row] == 0) {
        return QRES_OK;
    }
    /* CRs beyond the table's line ending are stored in the last cell. */
    while (printer->chosen[walk->index] + 1 == dialect->columns &&
           qres_cell_byte(cell, cell.size - 1) == '\r') {
        cell.size--;
    }
    if (cell.size > walk->room) {
        return QRES_E_LIMIT;
    }
    walk->room -= cell.size;
    RETURN_IF_ERROR(printer_set_cell(printer, walk->index, cell));
    RETURN_IF_ERROR(take_stored_cell(rows, walk->index, &rows->stored));
    /* An unconverted cell is counted each time that it occurs. */
    if (!is_escape && rows->counts.text_cells == unconverted) {
        walk->known[place_cell(stored, walk->hash_bits, walk->last)] =
            (struct known_cell){stored, (uint32_t)cell.size + 1, code};
    }
    return ARRAY_PUSH(&rows->codes, code);
}

/* Takes rows with known cells, and returns the first that it did not take. */
static inline size_t take_known(struct column_walk *walk, size_t row,
                                size_t end, unsigned hash_bits) {
    const struct known_cell *known = walk->known;
    const int64_t *cells = walk->cells.column->cells;
    const uint8_t *mask = walk->rows->printer.mask;
    struct u32_array *codes = &walk->rows->codes;
    uint32_t *out = codes->items + codes->count;
    size_t last = walk->last;
    size_t room = walk->room;

    for (; row < end; row++) {
        const struct known_cell *own =
            &known[place_cell(cells[row], hash_bits, last)];
        size_t size = own->size - 1u;

        if (mask[row] == 0) {
            continue;
        }
        if (own->cell != cells[row] || size > room) {
            break;
        }
        room -= size;
        *out++ = own->code;
    }
    codes->count = (size_t)(out - codes->items);
    walk->room = room;
    return row;
}

static int walk_column(struct column_walk *walk) {
    const struct qres_roll *escapes = &walk->cells.escapes;
    size_t row_count = walk->rows->printer.group_rows;

    for (size_t row = 0; row < row_count; row++) {
        size_t escape = escapes->next < escapes->count
                            ? escapes->rows.items[escapes->next]
                            : row_count;

        row = walk->hash_bits == 0
                  ? take_known(walk, row, escape, 0)
                  : take_known(walk, row, escape, walk->hash_bits);
        if (row < row_count) {
            RETURN_IF_ERROR(convert_cell(walk, (uint32_t)row, row == escape));
        }
    }
    return QRES_OK;
}

static int gather_column(struct column_walk *walk, struct qres_buffer *texts) {
    static const struct qres_roll no_rows;
    struct qres_rows *rows = walk->rows;
    const struct qres_table_group *group = &rows->printer.table.group;
    const struct qres_table_column *column =
        &group->column[rows->printer.chosen[walk->index]];
    struct batch_column *out = &rows->columns.of[walk->index];

    RETURN_IF_ERROR(qres_column_cells_open(&walk->cells, column, group->rows,
                                           &no_rows, texts));
    walk->last = walk->cells.texts.count;
    if (column->shape.kind != QRES_SHAPE_WORDS) {
        unsigned bits = qres_bit_length64(group->rows);

        walk->hash_bits = bits < KNOWN_BITS_MAX ? bits : KNOWN_BITS_MAX;
        walk->last = ((size_t)1 << walk->hash_bits) - 1;
    }
    walk->known = calloc(walk->last + 1, sizeof *walk->known);
    if (walk->known == NULL) {
        return QRES_E_MEMORY;
    }
    rows->codes.count = 0;
    RETURN_IF_ERROR(ARRAY_RESERVE(&rows->codes, group->rows));
    RETURN_IF_ERROR(batch_column_reset(&rows->stored, out->kind));
    RETURN_IF_ERROR(walk_column(walk));
    return batch_column_gather(out, &rows->stored, rows->codes.items,
                               rows->codes.count, SIZE_MAX);
}

/* Whether a stored cell alone determines the value of each selected row. */
static bool can_repeat_cells(const struct printer *printer, uint32_t column) {
    const struct qres_table_group *group = &printer->table.group;
    const struct qres_shape *shape = &group->column[column].shape;

    return shape->kind != QRES_SHAPE_TEXT && !shape->nudged &&
           !selection_is_combined(printer, column) &&
           (group->odd.size == 0 ||
            (printer->skips_odd_rows && printer->split.rows.count == 0));
}

static int take_repeated(struct qres_rows *rows, uint32_t index, size_t *room) {
    struct column_walk walk = {.rows = rows, .index = index, .room = *room};
    struct qres_buffer texts = {0};
    int result = gather_column(&walk, &texts);

    rows->printer.is_chosen[rows->printer.chosen[index]] = false;
    *room = walk.room;
    free(walk.known);
    qres_column_cells_close(&walk.cells);
    qres_buffer_free(&texts);
    return result == QRES_OK
               ? result
               : fault_at(&rows->fault, result, rows->printer.chunk.offset,
                          "cannot restore the text of a row group: %s",
                          qres_result_text(result));
}

/* ---- whole columns ------------------------------------------------------ */

/* A cell that is lost must be counted, so it rules out the stored numbers. */
static int read_text(void *context, uint32_t index, struct qres_cell cell,
                     int64_t *bits, uint8_t *mark) {
    const struct qres_rows *rows = context;
    uint64_t kind = rows->columns.of[index].kind;
    struct series_value value;
    bool is_kept = parse_stored_cell(rows, index, cell, &value);

    *mark = value.type != SERIES_NULL;
    if (*mark == 0 && kind == QRES_F64) {
        value.real = (double)NAN;
    }
    *bits = *mark == 0 && batch_is_time(kind) ? INT64_MIN : value.integer;
    return is_kept ? QRES_OK : QRES_E_RANGE;
}

struct column_numbers files_rows_numbers(struct qres_rows *rows,
                                         uint32_t index) {
    return (struct column_numbers){
        &rows->printer,
        index,
        rows->columns.of[index].kind,
        read_text,
        rows,
        file_meanings_of(&rows->printer.meanings, rows->printer.chosen[index])};
}

/* Behind the values that the column has. */
static int take_column(struct qres_rows *rows, uint32_t index) {
    struct batch_column *column = &rows->columns.of[index];
    struct column_numbers numbers = files_rows_numbers(rows, index);
    uint32_t room = rows->printer.group_rows;
    size_t values = column->values.size;
    size_t marks = column->marks.size;
    uint32_t count = 0;
    int result = batch_buffer_extend(&column->values, room * sizeof(int64_t));

    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, NULL, room);
    }
    if (result == QRES_OK) {
        result = column_numbers_take(
            &numbers, (int64_t *)(void *)(column->values.data + values),
            column->marks.data + marks, &count);
    }
    rows->printer.is_chosen[rows->printer.chosen[index]] = result != QRES_OK;
    count = result == QRES_OK ? count : 0;
    column->values.size = values + count * sizeof(int64_t);
    column->marks.size = marks + count;
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* A column of a typed table or an array. */
static int take_typed(struct qres_rows *rows, uint32_t index) {
    static const struct batch_type strings = {.kind = QRES_TEXT};
    struct printer *printer = &rows->printer;
    uint32_t column = printer->chosen[index];
    struct batch_column *out = &rows->columns.of[index];
    struct qres_cells cells;
    struct batch_view view = {batch_schema_type(&printer->typed.schema, column),
                              &cells, 0};
    bool is_direct = view.type.kind == out->kind;
    size_t row;
    int result =
        is_direct ? QRES_OK : batch_column_reset(&rows->stored, view.type.kind);

    if (!is_direct && rows->as == QRES_AS_IS) {
        return QRES_E_DATA; /* a later SCHEMA changed the type of a channel */
    }
    if (result == QRES_OK) {
        result = typed_table_read(
            &printer->typed, &printer->reader, column, printer_mask(printer),
            is_direct ? out : &rows->stored, &rows->fault);
    }
    if (result != QRES_OK || is_direct) {
        return result;
    }
    view.count = batch_column_rows(&rows->stored);
    view.type.is_general = printer->typed.is_array;
    result = batch_column_lend(&rows->stored, view.count, &cells);
    return result != QRES_OK       ? result
           : out->kind == QRES_F64 ? batch_cast_real(&view, out)
                                   : batch_cast(&view, &strings, out, &row);
}

int files_rows_take_group(struct qres_rows *rows) {
    struct printer *printer = &rows->printer;
    uint64_t before = rows->counts.rows;
    size_t room = QRES_TABLE_TEXT_MAX;

    if (NATIVE_ONLY(true) || printer->chosen_count == 0) {
        RETURN_IF_ERROR(printer_skip_odd_rows(printer));
    }
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (printer->source.kind != SOURCE_CSV) {
            RETURN_IF_ERROR(take_typed(rows, i));
        } else if (rows->columns.of[i].width == sizeof(int64_t) &&
                   !files_rows_needs_texts(rows, i)) {
            RETURN_IF_ERROR(take_column(rows, i));
        }
        if (NATIVE_ONLY(printer->source.kind == SOURCE_CSV &&
                        printer->is_chosen[printer->chosen[i]] &&
                        can_repeat_cells(printer, printer->chosen[i]))) {
            RETURN_IF_ERROR(take_repeated(rows, i, &room));
        }
    }
    RETURN_IF_ERROR(printer_rows(printer, take_stored_row, rows));
    rows->count += rows->counts.rows - before;
    return QRES_OK;
}
