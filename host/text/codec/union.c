/*
 * union.c: finds the header row of each table, and matches its columns.
 *
 * Module: text/codec. The union changes only after a whole table has fitted.
 */
#include <stdio.h>

#include "text_csv.h"
#include "header_doubts.h"
#include "fault.h"
#include "number_text.h"
#include "table_union.h"
#include "text_codec_private.h"

#define NAMES_LINES_MAX 40 /* of a table, among which known names are sought */
#define TITLES_MAX      5  /* lines above the names of a short one */
#define UNIT_MIXED      UINT8_MAX /* of a column in which a table has several */

/* The arguments of "%.*s" for at most `most` bytes of a cell. */
#define CLIPPED(cell, most)                                                    \
    (cell).size < (most) ? (int)(cell).size : (most), (const char *)(cell).text

/* Whether the columns of the next table are matched by name. */
static bool expects_names(const struct qres_union *table) {
    return table->names.count == table->columns.count;
}

/* ---- the header row of a table ------------------------------------------- */

static enum name_rule choose_case_rule(const struct qres_union *table,
                                       struct qres_cell name) {
    return table->distinct != NULL &&
                   column_union_find(table->distinct, name,
                                     NAMES_IGNORE_CASE) == COLUMN_NONE
               ? NAMES_IGNORE_CASE
               : NAMES_EXACT;
}

static uint32_t count_known(const struct qres_union *table,
                            const struct qres_dialect *dialect) {
    uint32_t known = 0;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        struct qres_cell name = qres_dialect_column(dialect, i);

        known +=
            name.size != 0 &&
            (column_union_find(&table->names, name, NAMES_IGNORE_BLANKS) !=
                 COLUMN_NONE ||
             column_union_find(&table->names, name,
                               choose_case_rule(table, name)) != COLUMN_NONE);
    }
    return known;
}

/* Takes the line after a dialect's head as its header row. */
static int try_next_line(struct qres_dialect *dialect, struct qres_cell text) {
    struct qres_header header = {dialect->head.size, dialect->head.size, true};

    (void)qres_text_next_line(text, &header.rows_from);
    qres_dialect_free(dialect);
    RETURN_IF_ERROR(qres_dialect_detect(dialect, text.text + header.from,
                                        header.rows_from - header.from, true));
    dialect->head.size = 0;
    return qres_dialect_take(dialect, &header, text.text);
}

/* Distinct words, followed by a row with values or by no row. */
static bool has_plausible_names(const struct qres_dialect *dialect,
                                struct qres_cell text) {
    size_t at = dialect->header_from;
    struct qres_cell names = qres_text_next_line(text, &at);

    for (uint32_t i = 0; i < dialect->columns; i++) {
        struct qres_cell name = qres_dialect_column(dialect, i);
        uint32_t first = 0;

        while (!column_names_match(qres_dialect_column(dialect, first), name,
                                   NAMES_IGNORE_BLANKS)) {
            first++;
        }
        if (first != i || !qres_cell_is_word(name)) {
            return false;
        }
    }
    while (at < text.size) {
        struct qres_cell row = qres_line_next(text, &at);

        if (row.size != 0 && !qres_cell_same(row, names)) {
            return qres_row_count_cells(row, dialect->separator) ==
                       dialect->columns &&
                   qres_line_count_if(row, dialect->separator,
                                      qres_cell_is_value) != 0;
        }
    }
    return true;
}

/*
 * Too few rows may follow a header row to reveal it, and then the cells would
 * be joined by position. Known names reveal it, or else words below a title.
 */
static int find_missed_header(const struct qres_union *table,
                              struct qres_cell text, struct qres_dialect *own,
                              struct qres_dialect *trial) {
    bool seeks_known = table->names.count != 0 && count_known(table, own) == 0;

    for (unsigned i = 0;
         seeks_known && i < NAMES_LINES_MAX && trial->head.size < text.size;
         i++) {
        RETURN_IF_ERROR(try_next_line(trial, text));
        /* Only the header row may end in a delimiter. */
        trial->columns -= own->separator == trial->separator &&
                          trial->columns == own->columns + 1 &&
                          qres_dialect_column(trial, own->columns).size == 0;
        if (count_known(table, trial) * 2 > trial->columns) {
            return qres_dialect_copy(own, trial);
        }
    }
    if (own->header || (own->is_located && qres_dialect_lines(own) > 2) ||
        !expects_names(table)) {
        return QRES_OK;
    }
    qres_dialect_free(trial);
    for (unsigned i = 0;
         i <= TITLES_MAX && trial->columns < 2 && trial->head.size < text.size;
         i++) {
        RETURN_IF_ERROR(try_next_line(trial, text));
    }
    return has_plausible_names(trial, text) &&
                   (table->names.count == 0 || count_known(table, trial) != 0)
               ? qres_dialect_copy(own, trial)
               : QRES_OK;
}

/* What the last line lacks to end like the first. */
static const char *missing_ending(const struct qres_buffer *text) {
    uint8_t last = text->data[text->size - 1];
    size_t at = 0;
    size_t size = qres_text_next_line(qres_buffer_view(text), &at).size;

    return last == '\n' ? "" : last != '\r' && at - size == 2 ? "\r\n" : "\n";
}

/* The preamble of a later table is dropped, so it must not contain rows. */
static int protect_rows(const struct qres_dialect *first,
                        struct union_rows *rows, struct qres_dialect *own) {
    struct qres_cell text = qres_buffer_view(&rows->reader.text);
    uint32_t line;

    qres_dialect_keep_rows(first, own);
    line = qres_dialect_find_row(
        first, own, qres_cell_after(text, rows->detected_head_size));
    return line == 0
               ? QRES_OK
               : fault_set(rows->fault, QRES_E_DATA,
                           "line %u may be a row or part of a preamble; move "
                           "rows below the header row, or use --header or "
                           "--skip to drop a preamble",
                           (unsigned)line);
}

static int detect_own_dialect(const struct qres_union *table,
                              struct union_rows *rows,
                              struct qres_dialect *own) {
    struct qres_buffer *text = &rows->reader.text;
    const char *ending = rows->reader.ended ? missing_ending(text) : "";
    bool is_chosen = table->choice.header != 0 || table->choice.skip != 0;
    struct qres_dialect trial = {0};
    int result;

    /* The file may end with its header row. */
    RETURN_IF_ERROR(qres_buffer_put(text, ending, strlen(ending)));
    result = qres_dialect_detect_as(own, &table->choice, text->data, text->size,
                                    rows->reader.ended);
    if (result == QRES_OK && !is_chosen) {
        result = find_missed_header(table, qres_buffer_view(text), own, &trial);
    }
    rows->detected_head_size = own->head.size;
    if (result == QRES_OK && !is_chosen && table->layouts.count != 0) {
        result = protect_rows(&table->layouts.items[table->titled].dialect,
                              rows, own);
    }
    qres_dialect_free(&trial);
    text->size -= strlen(ending);
    return result == QRES_E_RANGE
               ? fault_set(rows->fault, QRES_E_DATA,
                           "--header or --skip is too large for this file")
               : result;
}

/* The lines above the header row. */
static struct qres_cell title_of(const struct qres_dialect *dialect) {
    return (struct qres_cell){dialect->head.data, dialect->header
                                                      ? dialect->header_from
                                                      : dialect->head.size};
}

/* ---- its columns --------------------------------------------------------- */

static struct qres_cell first_row_of(const struct union_rows *rows,
                                     const struct qres_dialect *dialect) {
    size_t at = dialect->head.size;

    return qres_text_next_line(qres_buffer_view(&rows->reader.text), &at);
}

static bool line_has_digit(struct qres_cell text, size_t at) {
    return qres_cell_has_digit(qres_text_next_line(text, &at));
}

/* After tables without names, words above other words may be a row. */
static void confirm_first_names(struct union_rows *rows,
                                struct qres_dialect *own) {
    struct qres_cell text = qres_buffer_view(&rows->reader.text);

    if (line_has_digit(text, own->head.size) ||
        (own->is_located && own->columns > 1 &&
         qres_cell_same(first_row_of(rows, own),
                        qres_line_at(text, own->header_from)))) {
        return;
    }
    if (line_has_digit(text, rows->detected_head_size)) {
        rows->part.kept_head_end = (uint32_t)rows->detected_head_size;
    }
    own->head.size = own->header_from;
    own->names.count = 0;
    own->header = false;
}

/* Without a header row, the columns are those of the previous table. */
static int match_positions(const struct qres_union *table,
                           const struct union_rows *rows,
                           struct qres_union_layout *own) {
    const struct qres_union_layout *recent =
        &table->layouts.items[table->recent];
    const struct qres_cut cut = {recent->dialect.separator, false, true};
    struct qres_cell line = first_row_of(rows, &own->dialect);
    struct qres_row row;

    if (qres_name_lists_conflict(&table->layouts.items[table->titled].dialect,
                                 &own->dialect)) {
        return fault_set(rows->fault, QRES_E_DATA,
                         "the preamble lists other columns than that of the "
                         "first file; compress this file separately");
    }
    if (qres_row_cut(&row, &cut, line.text, line.size, NULL, 0) &&
        !row.irregular && row.cells == recent->dialect.columns) {
        RETURN_IF_ERROR(qres_dialect_copy(&own->dialect, &recent->dialect));
    } else if (own->dialect.columns != recent->dialect.columns) {
        return fault_set(rows->fault, QRES_E_DATA,
                         "found %u columns and no header row, but the previous "
                         "file has %u columns; add a header row",
                         (unsigned)own->dialect.columns,
                         (unsigned)recent->dialect.columns);
    }
    return ARRAY_APPEND(&own->columns, recent->columns.items,
                        recent->columns.count);
}

/* The names, and the lines below them that have a cell for each. */
static int list_headings(struct qres_union_layout *own) {
    const struct qres_dialect *dialect = &own->dialect;
    struct qres_cell head = qres_buffer_view(&dialect->head);
    size_t at = dialect->header_from;
    struct qres_cell cell;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(&own->headings, qres_dialect_column(dialect, i)));
    }
    for (bool is_below = false; at < head.size; is_below = true) {
        struct qres_cell line = qres_line_next(head, &at);
        bool has_units = is_below &&
                         qres_row_count_cells(line, dialect->separator) ==
                             dialect->columns &&
                         !qres_line_is_setting(line, dialect->separator);

        while (has_units &&
               qres_row_next_cell(&line, dialect->separator, &cell)) {
            RETURN_IF_ERROR(ARRAY_PUSH(&own->headings, cell));
        }
    }
    return QRES_OK;
}

static size_t count_heading_lines(const struct qres_union_layout *layout) {
    return layout->headings.count != 0
               ? layout->headings.count / layout->dialect.columns
               : 1;
}

/* A column's name with any quotes for line 0, and its units for later ones. */
static struct qres_cell heading_of(const struct qres_union *table,
                                   uint32_t number, size_t line) {
    struct qres_union_column column = table->columns.items[number];
    const struct qres_union_layout *layout =
        column.index != COLUMN_NONE ? &table->layouts.items[column.layout]
                                    : NULL;
    struct qres_cell cell;

    if (layout == NULL || line >= count_heading_lines(layout)) {
        return line == 0 ? column_union_name(&table->names, number)
                         : qres_cell_of("");
    }
    cell =
        layout->headings.items[line * layout->dialect.columns + column.index];
    return line == 0 && cell.size != 0 &&
                   cell.text > layout->dialect.head.data &&
                   cell.text[-1] == '"' && cell.text[cell.size] == '"'
               ? (struct qres_cell){cell.text - 1, cell.size + 2}
               : cell;
}

/* Sets own->columns; COLUMN_NONE stands for a new one. */
static int match_own_names(struct qres_union *table,
                           struct qres_union_layout *own, struct fault *fault) {
    uint32_t count = own->dialect.columns;
    uint32_t added;

    RETURN_IF_ERROR(own->dialect.header ? list_headings(own) : QRES_OK);
    for (uint32_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(&own->columns, expects_names(table) ? COLUMN_NONE : i));
    }
    if (table->names.count == 0) {
        return expects_names(table) || count == table->columns.count
                   ? QRES_OK
                   : fault_set(fault, QRES_E_DATA,
                               "found %u columns, but earlier input has %u and "
                               "no header row; add header rows to all files",
                               (unsigned)count, (unsigned)table->columns.count);
    }
    added = column_union_match(&table->names, own->headings.items, count,
                               NAMES_IGNORE_BLANKS, own->columns.items);
    for (uint32_t i = 0; i < count; i++) {
        struct qres_cell name = own->headings.items[i];
        uint32_t *column = &own->columns.items[i];

        if (*column == COLUMN_NONE) {
            *column = column_union_take(&table->names, name,
                                        choose_case_rule(table, name));
            added -= *column != COLUMN_NONE;
            table->has_ignored_case |= *column != COLUMN_NONE;
        }
    }
    if (added != 0 && table->fixed) {
        struct qres_cell name =
            own->headings
                .items[column_list_find(&own->columns, COLUMN_NONE, 0)];

        return fault_set(fault, QRES_E_DATA,
                         "column \"%.*s\" is not in the existing file; rename "
                         "or remove it, or use --add-columns",
                         CLIPPED(name, 80));
    }
    return added < count
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "no columns in common with earlier input; check its "
                           "header row, or compress it separately");
}

static uint8_t sampled_unit(const struct union_rows *rows, uint32_t index) {
    struct unit_tally tally = index < rows->tallies.count
                                  ? rows->tallies.items[index]
                                  : (struct unit_tally){0};

    return tally.other > tally.same / 16 ? UNIT_MIXED : tally.unit;
}

/* Celsius and Fahrenheit do not go into one column. */
static int compare_joined_units(const struct qres_union *table,
                                const struct union_rows *rows,
                                const struct qres_union_layout *own,
                                uint32_t index) {
    uint32_t number = own->columns.items[index];
    struct qres_union_column column = table->columns.items[number];
    struct qres_cell name = qres_dialect_column(&own->dialect, index);
    uint8_t unit = sampled_unit(rows, index);

    for (size_t i = 1; table->names.count != 0 && i < count_heading_lines(own);
         i++) {
        struct qres_cell cell =
            own->headings.items[i * own->dialect.columns + index];
        struct qres_cell known = heading_of(table, number, i);
        /* One line more than the others have may be a row. */
        bool is_new =
            i >= count_heading_lines(&table->layouts.items[column.layout]);

        if (cell.size != 0 && (known.size != 0 || is_new) &&
            !column_names_match(cell, known, NAMES_IGNORE_BLANKS)) {
            name = heading_of(table, number, 0);
            return fault_set(rows->fault, QRES_E_DATA,
                             "unit mismatch: %.*s for column %.*s, but earlier "
                             "input has %.*s; convert it",
                             CLIPPED(cell, 20), CLIPPED(name, 40),
                             CLIPPED(known, 20));
        }
    }
    if (unit == 0 || unit == UNIT_MIXED || column.unit == 0 ||
        column.unit == UNIT_MIXED ||
        qres_number_text_same_unit(unit, column.unit)) {
        return QRES_OK;
    }
    return fault_set(rows->fault, QRES_E_DATA,
                     "column %u (\"%.*s\") has the unit %s, but %s in earlier "
                     "input; convert the numbers to match",
                     (unsigned)index + 1, CLIPPED(name, 40),
                     qres_number_text_unit(unit),
                     qres_number_text_unit(column.unit));
}

static int check_joined_columns(const struct qres_union *table,
                                const struct union_rows *rows,
                                const struct qres_union_layout *own) {
    static const char *const marks[2] = {"point", "comma"};
    bool comma = rows->has_comma;
    size_t count = table->columns.count;

    if ((comma || rows->has_point) && table->mark == (comma ? '.' : ',')) {
        return fault_set(rows->fault, QRES_E_DATA,
                         "numbers use a decimal %s, but earlier input uses a "
                         "decimal %s; convert the numbers to match",
                         marks[comma], marks[!comma]);
    }
    if (comma && table->separator == ',') {
        return fault_set(rows->fault, QRES_E_DATA,
                         "numbers use a decimal comma, but earlier input is "
                         "comma-delimited; convert them to decimal points");
    }
    for (uint32_t i = 0; i < own->columns.count; i++) {
        if (own->columns.items[i] != COLUMN_NONE) {
            RETURN_IF_ERROR(compare_joined_units(table, rows, own, i));
        } else if (++count >= QRES_TABLE_COLUMNS_MAX && own->dialect.header) {
            return fault_set(rows->fault, QRES_E_DATA,
                             "the joined table would exceed the limit of %d "
                             "columns; join fewer files",
                             QRES_TABLE_COLUMNS_MAX - 1);
        }
    }
    return QRES_OK;
}

/* ---- adding it ----------------------------------------------------------- */

static void free_union_layout(struct qres_union_layout *layout) {
    qres_dialect_free(&layout->dialect);
    qres_dialect_free(&layout->first);
    ARRAY_FREE(&layout->columns);
    ARRAY_FREE(&layout->headings);
}

static bool same_layout(const struct qres_union_layout *a,
                        const struct qres_union_layout *b) {
    return !a->first.header && !b->first.header &&
           a->dialect.columns == b->dialect.columns &&
           a->dialect.separator == b->dialect.separator &&
           a->dialect.crlf == b->dialect.crlf &&
           a->dialect.header == b->dialect.header &&
           memcmp(a->columns.items, b->columns.items,
                  a->columns.count * sizeof(uint32_t)) == 0;
}

/* Sets table->recent, and takes over the layout unless an equal one exists. */
static int add_union_layout(struct qres_union *table,
                            struct qres_union_layout *own) {
    uint32_t number = (uint32_t)table->layouts.count;

    for (table->recent = 0; table->recent < number; table->recent++) {
        if (same_layout(own, &table->layouts.items[table->recent])) {
            return QRES_OK;
        }
    }
    table->crlf = number == 0 ? own->dialect.crlf : table->crlf;
    table->separator =
        table->separator == 0 ? own->dialect.separator : table->separator;
    table->titled =
        own->dialect.header && table->names.count == 0 ? number : table->titled;
    for (uint32_t i = 0; i < own->columns.count; i++) {
        uint32_t *column = &own->columns.items[i];

        if (*column == COLUMN_NONE) {
            *column = (uint32_t)table->columns.count;
            RETURN_IF_ERROR(
                ARRAY_PUSH(&table->columns,
                           (struct qres_union_column){.index = COLUMN_NONE}));
        }
        if (own->dialect.header && *column == table->names.count) {
            table->columns.items[*column].layout = number;
            table->columns.items[*column].index = i;
            RETURN_IF_ERROR(
                column_union_add(&table->names, own->headings.items[i]));
        }
    }
    RETURN_IF_ERROR(column_list_merge(&table->order, &own->columns));
    RETURN_IF_ERROR(ARRAY_PUSH(&table->layouts, *own));
    memset(own, 0, sizeof *own);
    return QRES_OK;
}

/* Reads the table, and completes its layout. */
static int read_joined_table(struct qres_union *table, struct union_rows *rows,
                             struct qres_union_layout *own) {
    struct qres_cell text = qres_buffer_view(&rows->reader.text);
    struct qres_dialect *dialect = &own->dialect;
    const struct qres_dialect *recent =
        table->layouts.count != 0 ? &table->layouts.items[table->recent].dialect
                                  : NULL;
    bool is_repeated =
        recent != NULL && recent->header && recent->head.size <= text.size &&
        memcmp(recent->head.data, text.text, recent->head.size) == 0;
    const struct qres_layout_columns *columns = &rows->guard.tracker.columns;

    RETURN_IF_ERROR(is_repeated ? qres_dialect_copy(dialect, recent)
                                : detect_own_dialect(table, rows, dialect));
    if (dialect->header && !expects_names(table)) {
        confirm_first_names(rows, dialect);
    }
    rows->part.has_known_names = count_known(table, dialect) != 0;
    rows->part.head_size = (uint32_t)dialect->head.size;
    if (!dialect->header && table->columns.count != 0) {
        RETURN_IF_ERROR(match_positions(table, rows, own));
        return union_rows_check(rows, dialect, false);
    }
    RETURN_IF_ERROR(union_rows_check(rows, dialect, dialect->header));
    if (rows->dialect.header &&
        (rows->guard.differs || rows->part.is_truncated || rows->is_wider)) {
        own->first = *dialect;
        *dialect = (struct qres_dialect){0};
        /* Names without cells stay left out, as in the previous table. */
        RETURN_IF_ERROR(
            is_repeated && !rows->is_wider && rows->guard.misplaced == 0 &&
                    columns->names.count == columns->first_count
                ? qres_dialect_copy(dialect, recent)
                : qres_layout_columns_dialect(columns, dialect, NULL));
    }
    return match_own_names(table, own, rows->fault);
}

static int add_joined_table(struct qres_union *table, struct union_rows *rows,
                            struct qres_union_layout *own) {
    struct qres_row_reader *reader = &rows->reader;

    RETURN_IF_ERROR(qres_row_reader_fill(reader, QRES_LOOK_SIZE));
    rows->part.is_empty =
        reader->ended &&
        qres_cell_is_blank(qres_line_unmarked(qres_buffer_view(&reader->text)));
    if (rows->part.is_empty) {
        return QRES_OK;
    }
    if (qres_data_run_needs_more(qres_buffer_view(&reader->text),
                                 &table->choice)) {
        RETURN_IF_ERROR(qres_row_reader_fill(reader, QRES_LONG_LOOK_SIZE));
    }
    RETURN_IF_ERROR(read_joined_table(table, rows, own));
    RETURN_IF_ERROR(check_joined_columns(table, rows, own));
    RETURN_IF_ERROR(add_union_layout(table, own));
    rows->part.layout = table->recent;
    own = &table->layouts.items[table->recent];
    for (uint32_t i = 0; i < own->columns.count; i++) {
        uint8_t *unit = &table->columns.items[own->columns.items[i]].unit;

        if (*unit == 0 || sampled_unit(rows, i) == UNIT_MIXED) {
            *unit = sampled_unit(rows, i);
        }
    }
    table->mark = rows->has_comma ? ',' : rows->has_point ? '.' : table->mark;
    return QRES_OK;
}

int qres_union_look(struct qres_union *table, qres_table_read *read,
                    void *context, struct qres_union_part *part,
                    struct fault *fault) {
    struct union_rows rows = {.reader = {.read = read, .context = context},
                              .part.has_only_rows =
                                  table->has_only_rows ||
                                  table->choice.separator != 0,
                              .fault = fault};
    struct qres_union_layout own = {0};
    int result = add_joined_table(table, &rows, &own);

    *part = rows.part;
    union_rows_free(&rows);
    free_union_layout(&own);
    return result;
}

int qres_union_begin(struct qres_union *table,
                     const struct qres_dialect *dialect) {
    struct qres_union_layout own = {0};
    struct fault ignored = {0};
    bool is_added = qres_dialect_copy(&own.dialect, dialect) == QRES_OK &&
                    match_own_names(table, &own, &ignored) == QRES_OK &&
                    add_union_layout(table, &own) == QRES_OK;

    table->fixed = true;
    free_union_layout(&own);
    return is_added ? QRES_OK : QRES_E_MEMORY;
}

void qres_union_free(struct qres_union *table) {
    for (size_t i = 0; i < table->layouts.count; i++) {
        free_union_layout(&table->layouts.items[i]);
    }
    ARRAY_FREE(&table->layouts);
    ARRAY_FREE(&table->columns);
    ARRAY_FREE(&table->order);
    column_union_free(&table->names);
    memset(table, 0, sizeof *table);
}

/* ---- the joined table ---------------------------------------------------- */

static int add_source(struct qres_union *table, struct qres_cell name) {
    while (table->names.count < table->columns.count) {
        char numbered[16];

        (void)snprintf(numbered, sizeof numbered, "c%u",
                       (unsigned)table->names.count);
        RETURN_IF_ERROR(
            column_union_add(&table->names, qres_cell_of(numbered)));
    }
    table->source = column_union_find(&table->names, name, NAMES_IGNORE_BLANKS);
    if (table->fixed || table->source != COLUMN_NONE) {
        return table->fixed && table->source != COLUMN_NONE ? QRES_OK
                                                            : QRES_E_ARG;
    }
    table->source = table->names.count;
    RETURN_IF_ERROR(ARRAY_PUSH(
        &table->columns, (struct qres_union_column){.index = COLUMN_NONE}));
    RETURN_IF_ERROR(ARRAY_PUSH(&table->order, table->source));
    return column_union_add(&table->names, name);
}

int qres_union_settle(struct qres_union *table, struct qres_cell source) {
    table->source = COLUMN_NONE;
    RETURN_IF_ERROR(source.size != 0 ? add_source(table, source) : QRES_OK);
    if (table->separator == 0 && table->columns.count > 1) {
        table->separator = ',';
    }
    return QRES_OK;
}

bool union_is_plain(const struct qres_union *table,
                    const struct qres_union_layout *layout) {
    size_t count = table->order.count;

    return layout->columns.count == count &&
           layout->dialect.crlf == table->crlf &&
           layout->dialect.separator == table->separator &&
           (count == 0 || memcmp(layout->columns.items, table->order.items,
                                 count * sizeof(uint32_t)) == 0);
}

/* That of the first table with a header row, unchanged if no column moved. */
int qres_union_head(const struct qres_union *table, struct qres_buffer *out) {
    const struct qres_union_layout *layout;
    size_t count = table->order.count;

    if (table->layouts.count == 0) {
        return QRES_OK;
    }
    layout = &table->layouts.items[table->titled];
    if ((union_is_plain(table, layout) &&
         !qres_dialect_is_shifted(&layout->dialect)) ||
        table->names.count == 0) {
        return qres_buffer_put(out, layout->dialect.head.data,
                               layout->dialect.head.size);
    }
    RETURN_IF_ERROR(qres_buffer_put(out, layout->dialect.head.data,
                                    title_of(&layout->dialect).size));
    for (size_t i = 0; i < count * count_heading_lines(layout); i++) {
        RETURN_IF_ERROR(union_put_cell(
            table, i % count,
            heading_of(table, table->order.items[i % count], i / count), out));
    }
    return QRES_OK;
}

int qres_union_dialect(const struct qres_union *table,
                       const struct qres_buffer *head,
                       struct qres_dialect *dialect) {
    struct qres_header header = {head->size, 0, table->names.count != 0};

    memset(dialect, 0, sizeof *dialect);
    if (table->layouts.count == 0) {
        return QRES_OK;
    }
    header.from = title_of(&table->layouts.items[table->titled].dialect).size;
    dialect->columns = (uint32_t)table->columns.count;
    dialect->separator = table->separator;
    dialect->crlf = table->crlf;
    return qres_dialect_take(dialect, &header, head->data);
}
