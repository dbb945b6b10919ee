/*
 * layout_columns.c: the union of the columns that a text's header rows name.
 *
 * Module: text/codec.
 */
#include "text_codec_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "native_only.h"
#include "header_doubts.h"
#include "table_layout.h"
#include "text_csv.h"

#define SAMPLE_ROWS       64
#define SAMPLE_CELLS      4096 /* wide tables need fewer rows */
#define DECIMALS_ROWS_MIN 32

static const struct qres_cell no_text = {(const uint8_t *)"", 0};

/* ---- lines ----------------------------------------------------------- */

int qres_split_line(struct qres_split_line *line, struct qres_cell text,
                    uint8_t separator) {
    const struct qres_cut cut = {separator, false, true};
    const struct qres_span *spans;
    int result = QRES_OK;

    if (line->spans.count == 0) {
        result = ARRAY_RESIZE(&line->spans, QRES_LAYOUT_CELLS_MAX);
    }
    memset(&line->row, 0, sizeof line->row);
    line->text = text;
    line->filled = 0;
    if (result != QRES_OK || text.size == 0) {
        return result;
    }
    (void)qres_row_cut(&line->row, &cut, text.text, text.size,
                       line->spans.items, QRES_LAYOUT_CELLS_MAX);
    line->row.irregular |= line->row.cells > QRES_LAYOUT_CELLS_MAX;
    line->row.cells = line->row.irregular ? 0 : line->row.cells;
    line->filled = line->row.cells;
    spans = line->spans.items;
    while (line->filled != 0 && spans[line->filled - 1].size == 0) {
        line->filled--;
    }
    return QRES_OK;
}

struct qres_cell qres_split_cell(const struct qres_split_line *line,
                                 uint32_t index) {
    return index < line->row.cells ? qres_cell_bare(qres_split_raw(line, index))
                                   : no_text;
}

struct qres_cell qres_first_name(struct qres_cell name) {
    /* A power failure leaves zero bytes before the logger's next header row. */
    while (name.size != 0 && name.text[0] == 0) {
        name = qres_cell_after(name, 1);
    }
    name = qres_line_unmarked(name);
    while (name.size > 1 && name.text[0] == '#') {
        name = qres_cell_after(name, 1);
    }
    return qres_cell_bare(name);
}

struct qres_cell qres_split_name(const struct qres_split_line *line,
                                 uint32_t index) {
    struct qres_cell name = qres_cell_bare_name(qres_split_cell(line, index));

    return index == 0 ? qres_first_name(name) : name;
}

uint8_t qres_cell_count_decimals(struct qres_cell cell) {
    size_t at = cell.size;

    while (at != 0 && cell.size - at < UINT8_MAX &&
           (uint8_t)(cell.text[at - 1] - '0') <= 9) {
        at--;
    }
    return at != 0 && (cell.text[at - 1] == '.' || cell.text[at - 1] == ',')
               ? (uint8_t)(cell.size - at)
               : 0;
}

/* ---- the list -------------------------------------------------------- */

static struct qres_cell column_unit(const struct qres_layout_columns *columns,
                                    uint32_t index) {
    return name_table_at(&columns->units, columns->list.items[index].unit);
}

static int add_column(struct qres_layout_columns *columns,
                      struct qres_cell name, struct qres_cell unit) {
    struct qres_layout_column column = {
        .unit = name_table_add(&columns->units, unit)};

    return column.unit != NAME_NONE &&
                   ARRAY_PUSH(&columns->list, column) == QRES_OK
               ? column_union_add(&columns->names, name)
               : QRES_E_MEMORY;
}

/* Splits the first header row and the line below it, if there are any. */
static int split_head(const struct qres_dialect *dialect,
                      struct qres_split_line *names,
                      struct qres_split_line *units) {
    uint8_t other = qres_header_other_separator(dialect);
    struct qres_cell rest = no_text;
    int result;

    if (dialect->header && dialect->head.size != 0) {
        rest = (struct qres_cell){dialect->head.data + dialect->header_from,
                                  dialect->head.size - dialect->header_from};
    }
    result =
        qres_split_line(names, rest, other != 0 ? other : dialect->separator);
    if (result == QRES_OK && qres_dialect_is_shifted(dialect) &&
        names->row.cells < QRES_LAYOUT_CELLS_MAX) {
        struct qres_span *spans = names->spans.items;

        memmove(spans + 1, spans, names->row.cells++ * sizeof *spans);
        spans[0].size = 0;
        names->filled++;
    }
    rest.text += names->row.size;
    rest.size -= names->row.size;
    if (result == QRES_OK) {
        result = qres_split_line(units, rest, dialect->separator);
    }
    if (units->row.cells < 2) {
        units->row.cells = 0;
    }
    return result;
}

int qres_layout_columns_open(struct qres_layout_columns *columns,
                             const struct qres_dialect *dialect,
                             uint32_t count) {
    struct qres_split_line names = {0};
    struct qres_split_line units = {0};
    int result = split_head(dialect, &names, &units);

    columns->dialect = dialect;
    columns->limit = count != 0 ? count : QRES_TABLE_COLUMNS_MAX - 1;
    columns->name_count = names.filled;
    columns->cell_count = names.row.cells;
    columns->has_units = units.row.cells != 0;
    if (count == 0) {
        count =
            names.filled > dialect->columns && names.filled <= columns->limit
                ? names.filled
                : dialect->columns;
    }
    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        result = add_column(columns, qres_split_name(&names, i),
                            qres_split_cell(&units, i));
    }
    columns->first_count = columns->names.count;
    ARRAY_FREE(&names.spans);
    ARRAY_FREE(&units.spans);
    return result;
}

int qres_layout_columns_add_unnamed(struct qres_layout_columns *columns) {
    RETURN_IF_ERROR(add_column(columns, no_text, no_text));
    columns->first_count++;
    return QRES_OK;
}

int qres_layout_columns_copy(struct qres_layout_columns *copy,
                             const struct qres_layout_columns *columns) {
    *copy = (struct qres_layout_columns){.dialect = columns->dialect,
                                         .first_count = columns->first_count,
                                         .limit = columns->names.count,
                                         .has_units = columns->has_units,
                                         .has_values = columns->has_values};
    for (uint32_t i = 0; i < columns->names.count; i++) {
        RETURN_IF_ERROR(add_column(copy, column_union_name(&columns->names, i),
                                   column_unit(columns, i)));
        copy->list.items[i] = columns->list.items[i];
    }
    return QRES_OK;
}

void qres_layout_columns_free(struct qres_layout_columns *columns) {
    column_union_free(&columns->names);
    ARRAY_FREE(&columns->list);
    name_table_free(&columns->units);
}

uint32_t qres_layout_columns_find(const struct qres_layout_columns *columns,
                                  struct qres_cell name) {
    return name.size != 0
               ? column_union_find(&columns->names, name, NAMES_EXACT)
               : COLUMN_NONE;
}

/* `count`: the columns before the header row that has just been matched. */
static void note_similar(struct qres_layout_columns *columns, uint32_t count) {
    const struct column_union *names = &columns->names;

    for (uint32_t i = count; i < names->count && columns->similar[1] == 0;
         i++) {
        uint32_t old = column_union_peek(names, column_union_name(names, i),
                                         NAMES_IGNORE_FORM);

        if (old != COLUMN_NONE && column_union_name(names, old).size != 0) {
            columns->similar[0] = old;
            columns->similar[1] = i;
        }
    }
}

/* ---- what the columns contain ---------------------------------------- */

struct tally {
    uint8_t forms[QRES_CELL_FORMS];
    uint8_t decimals; /* of the first number */
    uint8_t size;     /* of the shortest timestamp */
    uint8_t alike;    /* numbers with as many */
};

/* Adds a row to the tallies; false if it contains words only. */
static bool tally_row(struct tally *tallies, uint32_t count,
                      const struct qres_split_line *line) {
    bool has_values = false;

    for (uint32_t i = 0; i < count; i++) {
        struct qres_cell cell = qres_split_cell(line, i);
        enum qres_cell_form form = qres_cell_form_of(cell);
        struct tally *tally = &tallies[i];

        if (form == QRES_CELL_NUMBER) {
            uint8_t decimals = qres_cell_count_decimals(cell);

            tally->decimals = tally->alike == 0 ? decimals : tally->decimals;
            tally->alike =
                (uint8_t)(tally->alike + (decimals == tally->decimals));
        }
        if (form == QRES_CELL_TIME &&
            (tally->size == 0 || cell.size < tally->size)) {
            tally->size = (uint8_t)cell.size;
        }
        tally->forms[form]++;
        has_values = has_values || qres_form_is_value(form);
    }
    return has_values;
}

static void settle_column(struct qres_layout_column *column,
                          const struct tally *tally) {
    uint8_t most = 0;

    for (uint8_t form = QRES_CELL_NUMBER; form < QRES_CELL_FORMS; form++) {
        if (tally->forms[form] > most) {
            most = tally->forms[form];
            column->form = form;
        }
    }
    column->size = tally->size;
    if (tally->alike >= DECIMALS_ROWS_MIN &&
        tally->alike == tally->forms[QRES_CELL_NUMBER]) {
        column->decimals = tally->decimals;
    }
}

int qres_layout_columns_sample(struct qres_layout_columns *columns,
                               struct qres_cell rows) {
    struct tally *tallies = calloc(columns->names.count + 1, sizeof *tallies);
    struct qres_split_line line = {0};
    uint32_t most = 4 + SAMPLE_CELLS / (columns->names.count + 1);
    bool had_values = false;
    int result = tallies != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0;
         result == QRES_OK && rows.size != 0 && i < SAMPLE_ROWS && i < most;
         i++) {
        result = qres_split_line(&line, rows, columns->dialect->separator);
        rows.text += line.row.size;
        rows.size -= line.row.size;
        if (result == QRES_OK && line.row.cells > 1 &&
            (i == 0 || line.row.ending != QRES_ENDING_NONE)) {
            bool has_values = tally_row(tallies, columns->names.count, &line);

            /* This may be the next header row. */
            if (had_values && !has_values) {
                break;
            }
            had_values = has_values;
        }
    }
    for (uint32_t i = 0; result == QRES_OK && i < columns->names.count; i++) {
        struct qres_layout_column *column = &columns->list.items[i];

        settle_column(column, &tallies[i]);
        columns->has_values |= qres_form_is_value(column->form);
    }
    ARRAY_FREE(&line.spans);
    free(tallies);
    return result;
}

/* ---- a later header row ---------------------------------------------- */

static int qualify_name(struct qres_buffer *out, struct qres_cell name,
                        struct qres_cell unit) {
    const struct qres_cell parts[] = {
        name, {(const uint8_t *)" [", 2}, unit, {(const uint8_t *)"]", 1}};
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < 4; i++) {
        result = qres_buffer_put(out, parts[i].text, parts[i].size);
    }
    return result;
}

/* Whether a name is the one that readers give the next unnamed column. */
static bool is_substitute_name(const struct qres_layout_columns *columns,
                               struct qres_cell name) {
    uint32_t next = column_union_peek(&columns->names, no_text, NAMES_EXACT);
    uint64_t number;

    return next != COLUMN_NONE && qres_cell_byte(name, 0) == 'c' &&
           scalar_read_unsigned(qres_cell_after(name, 1), &number) &&
           number == next;
}

static int take_column(struct qres_layout_columns *columns,
                       struct qres_cell name, struct qres_cell unit,
                       struct u32_array *order) {
    struct qres_buffer qualified = {0};
    uint32_t index = column_union_peek(&columns->names, name, NAMES_EXACT);
    int result = QRES_OK;

    if (index != COLUMN_NONE && unit.size != 0 &&
        column_unit(columns, index).size != 0 &&
        !qres_cell_same(column_unit(columns, index), unit)) {
        result = qualify_name(&qualified, name, unit);
        name = qres_buffer_view(&qualified);
    }
    if (index == COLUMN_NONE && columns->names.count >= columns->limit &&
        is_substitute_name(columns, name)) {
        name = no_text;
    }
    index = column_union_take(&columns->names, name, NAMES_EXACT);
    if (result == QRES_OK && index == COLUMN_NONE) {
        index = columns->names.count;
        result = index < columns->limit ? add_column(columns, name, unit)
                                        : QRES_E_RANGE;
    }
    qres_buffer_free(&qualified);
    return result == QRES_OK ? ARRAY_PUSH(order, index) : result;
}

int qres_layout_columns_match(struct qres_layout_columns *columns,
                              const struct qres_split_line *names,
                              const struct qres_split_line *units,
                              struct u32_array *order) {
    uint32_t count = columns->names.count;
    int result = QRES_OK;

    order->count = 0;
    column_union_next_table(&columns->names);
    if (qres_dialect_is_shifted(columns->dialect) &&
        qres_split_name(names, 0).size != 0) {
        result = take_column(columns, no_text, no_text, order);
    }
    for (uint32_t i = 0; result == QRES_OK && i < names->filled; i++) {
        result = take_column(columns, qres_split_name(names, i),
                             qres_split_cell(units, i), order);
    }
    if (NATIVE_ONLY(columns->names.count > count)) {
        note_similar(columns, count);
    }
    /* Unnamed last columns of the first header row stay in use. */
    while (result == QRES_OK && column_union_peek(&columns->names, no_text,
                                                  NAMES_EXACT) != COLUMN_NONE) {
        result = take_column(columns, no_text, no_text, order);
    }
    return result;
}

/* ---- the header of the union ----------------------------------------- */

struct head_writer {
    const struct qres_layout_columns *columns;
    struct qres_buffer text;
    struct u32_array edits;
    size_t copied; /* bytes of the original preamble */
};

/* A name from a quoted cell still has its inner quotes doubled. */
static int put_cell(struct head_writer *writer, struct qres_cell text) {
    uint8_t separator = writer->columns->dialect->separator;
    bool has_specials = false;
    size_t lone_quotes = 0;
    int result = qres_buffer_put(&writer->text, &separator, 1);
    size_t quotes;

    for (size_t i = 0; i < text.size; i++) {
        has_specials |= text.text[i] == separator || text.text[i] == '\n' ||
                        text.text[i] == '"';
        if (text.text[i] == '"') {
            lone_quotes += ++i == text.size || text.text[i] != '"';
        }
    }
    quotes = has_specials && lone_quotes == 0;
    if (result == QRES_OK) {
        result = qres_buffer_put(&writer->text, "\"", quotes);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&writer->text, text.text, text.size);
    }
    return result == QRES_OK ? qres_buffer_put(&writer->text, "\"", quotes)
                             : result;
}

static int copy_head(struct head_writer *writer, size_t end) {
    const struct qres_buffer *head = &writer->columns->dialect->head;
    size_t size = end - writer->copied;
    int result = size != 0 ? qres_buffer_put(&writer->text,
                                             head->data + writer->copied, size)
                           : QRES_OK;

    writer->copied = end;
    return result == QRES_OK ? ARRAY_PUSH(&writer->edits, (uint32_t)size)
                             : result;
}

/* Inserts the cells that the header row or the units row lacks. */
static int extend_line(struct head_writer *writer,
                       const struct qres_split_line *line, bool is_units,
                       const char *last) {
    const struct qres_layout_columns *columns = writer->columns;
    const struct qres_span *spans = line->spans.items;
    uint32_t kept = line->row.cells < columns->first_count
                        ? line->row.cells
                        : columns->first_count;
    int result = copy_head(
        writer, (size_t)(line->text.text - columns->dialect->head.data) +
                    spans[kept - 1].from + spans[kept - 1].size);
    size_t start = writer->text.size;

    for (uint32_t i = kept; result == QRES_OK && i < columns->names.count;
         i++) {
        result =
            put_cell(writer, is_units ? column_unit(columns, i)
                                      : column_union_name(&columns->names, i));
    }
    if (result == QRES_OK && last != NULL) {
        result = put_cell(writer, qres_cell_of(last));
    }
    return result == QRES_OK ? ARRAY_PUSH(&writer->edits,
                                          (uint32_t)(writer->text.size - start))
                             : result;
}

static int write_head(struct head_writer *writer, bool has_layout) {
    const struct qres_dialect *dialect = writer->columns->dialect;
    struct qres_split_line names = {0};
    struct qres_split_line units = {0};
    int result = split_head(dialect, &names, &units);

    if (result == QRES_OK && names.row.cells != 0) {
        result =
            extend_line(writer, &names, false, has_layout ? "(layout)" : NULL);
    }
    if (result == QRES_OK && units.row.cells != 0) {
        result = extend_line(writer, &units, true, has_layout ? "" : NULL);
    }
    ARRAY_FREE(&names.spans);
    ARRAY_FREE(&units.spans);
    return result == QRES_OK ? copy_head(writer, dialect->head.size) : result;
}

int qres_layout_columns_dialect(const struct qres_layout_columns *columns,
                                struct qres_dialect *dialect,
                                struct qres_layout_record *record) {
    const struct qres_dialect *first = columns->dialect;
    struct head_writer writer = {.columns = columns};
    int result = write_head(&writer, record != NULL);
    struct qres_header header = {.rows_from = writer.text.size,
                                 .from = first->header_from,
                                 .is_there = first->header};

    dialect->columns = columns->names.count + (record != NULL);
    dialect->separator = first->separator;
    dialect->crlf = first->crlf;
    dialect->quotes_strings = first->quotes_strings;
    if (result == QRES_OK && (writer.text.size > QRES_TABLE_PREAMBLE_MAX ||
                              qres_header_other_separator(first) != 0 ||
                              dialect->columns > QRES_TABLE_COLUMNS_MAX)) {
        result = QRES_E_RANGE;
    }
    if (result == QRES_OK) {
        result = qres_dialect_take(dialect, &header, writer.text.data);
    }
    if (result == QRES_OK && qres_dialect_is_shifted(first)) {
        qres_dialect_shift_names(dialect);
    }
    if (record != NULL) {
        *record = (struct qres_layout_record){
            first->separator, columns->names.count, writer.edits};
    } else {
        ARRAY_FREE(&writer.edits);
    }
    qres_buffer_free(&writer.text);
    return result;
}
