/*
 * union_match.c: which columns of a union the columns of a table are.
 *
 * Room: host/table.
 */
#include <stdlib.h>
#include <string.h>

#include "append_head.h"
#include "header.h"
#include "cell_form.h"
#include "name_list.h"
#include "union_parts.h"

#define TOP_LINES  40 /* of a table, where its names may be */
#define TITLES_MAX 5  /* lines above the names of a short one */

/* ---- columns by name ------------------------------------------------- */

static bool is_skipped(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '"';
}

bool qres_union_same(struct qres_cell a, struct qres_cell b) {
    size_t i = 0;
    size_t j = 0;

    for (;; i++, j++) {
        while (i < a.size && is_skipped(a.text[i])) {
            i++;
        }
        while (j < b.size && is_skipped(b.text[j])) {
            j++;
        }
        if (i >= a.size || j >= b.size) {
            return i >= a.size && j >= b.size;
        }
        if (a.text[i] != b.text[j]) {
            return false;
        }
    }
}

struct qres_cell qres_union_name(const struct qres_dialect *dialect,
                                 uint32_t column) {
    struct qres_cell name;

    name.text = qres_dialect_name(dialect, column, &name.size);
    while (name.size != 0 && (name.text[0] == ' ' || name.text[0] == '\t')) {
        name.text++;
        name.size--;
    }
    while (name.size != 0 && (name.text[name.size - 1] == ' ' ||
                              name.text[name.size - 1] == '\t')) {
        name.size--;
    }
    return name;
}

uint32_t qres_union_copy(const struct qres_dialect *dialect, uint32_t column) {
    struct qres_cell name = qres_union_name(dialect, column);
    uint32_t copy = 0;

    for (uint32_t i = 0; i < column; i++) {
        copy += qres_union_same(qres_union_name(dialect, i), name);
    }
    return copy;
}

uint32_t qres_union_find(const struct qres_union *table, struct qres_cell name,
                         uint32_t copy) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct qres_union_column *column = &table->columns[i];
        struct qres_cell own = {column->name.data, column->name.size};

        if (column->copy == copy && qres_union_same(own, name)) {
            return i;
        }
    }
    return QRES_UNION_NEW;
}

/* A column whose unit has changed has other values under the same name. */
static int compare_units(const struct qres_union_candidate *candidate,
                         uint32_t index) {
    const struct qres_union *table = candidate->table;
    const struct qres_union_layout *layout = &candidate->layout;
    const struct qres_union_column *column =
        &table->columns[layout->column[index]];

    for (uint32_t i = 0; i < qres_union_unit_lines(layout); i++) {
        struct qres_cell own = qres_union_unit(layout, i, index);
        struct qres_cell known =
            qres_union_unit(&table->layouts[column->layout], i, column->index);
        /* One line more than the others have may be a row. */
        bool is_new =
            i >= qres_union_unit_lines(&table->layouts[column->layout]);

        if (own.size != 0 && (known.size != 0 || is_new) &&
            !qres_union_same(own, known)) {
            return qres_union_refuse(
                candidate->problem, UINT64_MAX,
                "unit mismatch: %.*s for column %.*s, but earlier input has "
                "%.*s; convert it",
                own.size < 20 ? (int)own.size : 20, own.text,
                column->name.size < 40 ? (int)column->name.size : 40,
                column->name.data, known.size < 20 ? (int)known.size : 20,
                known.text);
        }
    }
    return QRES_OK;
}

static int match_names(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    struct qres_union_layout *layout = &candidate->layout;
    uint32_t known = 0;
    int result = qres_union_find_units(layout);

    for (uint32_t i = 0; result == QRES_OK && i < layout->dialect.columns;
         i++) {
        layout->column[i] =
            qres_union_find(table, qres_union_name(&layout->dialect, i),
                            qres_union_copy(&layout->dialect, i));
        if (layout->column[i] == QRES_UNION_NEW && table->fixed) {
            struct qres_cell name = qres_union_name(&layout->dialect, i);

            return qres_union_refuse(candidate->problem, UINT64_MAX,
                                     "column \"%.*s\" is not in the existing "
                                     "file; rename or remove it",
                                     name.size < 80 ? (int)name.size : 80,
                                     name.text);
        }
        if (layout->column[i] != QRES_UNION_NEW) {
            known++;
            result = compare_units(candidate, i);
        }
    }
    if (result != QRES_OK) {
        return result;
    }
    if (known == 0 && table->column_count != 0) {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "no columns in common with earlier input; check its header row, or "
            "compress it separately");
    }
    if (table->column_count + layout->dialect.columns - known >=
        QRES_TABLE_COLUMNS_MAX) {
        return qres_union_refuse(candidate->problem, UINT64_MAX,
                                 "the joined table would exceed the limit of "
                                 "%d columns; join fewer files",
                                 QRES_TABLE_COLUMNS_MAX - 1);
    }
    return QRES_OK;
}

/* ---- layouts --------------------------------------------------------- */

static struct qres_cell
first_row(const struct qres_union_candidate *candidate) {
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    size_t from = candidate->part->head_size;
    struct qres_cell row = {text->data + from, text->size - from};
    const uint8_t *end = memchr(row.text, '\n', row.size);

    row.size = end != NULL ? (size_t)(end - row.text) : row.size;
    return row;
}

/* Without a header the columns are those of the table before. */
static int match_order(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    struct qres_union_layout *layout = &candidate->layout;
    const struct qres_union_layout *recent = &table->layouts[table->recent];
    const struct qres_cut cut = {recent->dialect.separator, false, true};
    struct qres_cell row = first_row(candidate);
    struct qres_row found;

    if (qres_name_lists_conflict(&table->layouts[table->titled].dialect,
                                 &layout->dialect)) {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "the preamble lists other columns than that of the first file; "
            "compress this file separately");
    }
    if (qres_row_cut(&found, &cut, row.text, row.size, NULL, 0) &&
        !found.irregular && found.cells == recent->dialect.columns) {
        candidate->is_known = true;
        candidate->part->layout = table->recent;
        return QRES_OK;
    }
    if (layout->dialect.columns != recent->dialect.columns) {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "found %u columns and no header row, but the previous file has %u "
            "columns; add a header row",
            (unsigned)layout->dialect.columns,
            (unsigned)recent->dialect.columns);
    }
    memcpy(layout->column, recent->column,
           layout->dialect.columns * sizeof *layout->column);
    return QRES_OK;
}

/*
 * The first header after tables without one. Words alone may as well be a row,
 * like all that came before them.
 */
static int match_first_names(struct qres_union_candidate *candidate) {
    struct qres_dialect *dialect = &candidate->layout.dialect;
    struct qres_cell row = first_row(candidate);
    bool has_digit = false;

    for (size_t i = 0; i < row.size; i++) {
        has_digit |= row.text[i] >= '0' && row.text[i] <= '9';
    }
    if (!has_digit) {
        candidate->part->head_size = dialect->header_from;
        dialect->head.size = dialect->header_from;
        dialect->names.count = 0;
        dialect->header = false;
        return match_order(candidate);
    }
    if (dialect->columns != candidate->table->column_count) {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "found %u columns, but earlier input has %u and no header row; add "
            "header rows to all files",
            (unsigned)dialect->columns,
            (unsigned)candidate->table->column_count);
    }
    candidate->gives_names = true;
    for (uint32_t i = 0; i < dialect->columns; i++) {
        candidate->layout.column[i] = i;
    }
    return qres_union_find_units(&candidate->layout);
}

static bool same_layout(const struct qres_union_layout *a,
                        const struct qres_union_layout *b) {
    return a->dialect.columns == b->dialect.columns &&
           a->dialect.separator == b->dialect.separator &&
           a->dialect.crlf == b->dialect.crlf &&
           a->dialect.header == b->dialect.header &&
           memcmp(a->column, b->column,
                  a->dialect.columns * sizeof *a->column) == 0;
}

/* How many names of a header the union has. */
static uint32_t count_known(const struct qres_union *table,
                            const struct qres_dialect *dialect) {
    uint32_t known = 0;

    for (uint32_t i = 0; dialect->header && i < dialect->columns; i++) {
        struct qres_cell name = qres_union_name(dialect, i);

        known +=
            name.size != 0 && qres_union_find(table, name, 0) != QRES_UNION_NEW;
    }
    return known;
}

/* The dialect as the line at `from` alone tells it, if that has names. */
static int read_names(struct qres_dialect *dialect,
                      const struct qres_buffer *text, size_t from, size_t to) {
    struct qres_header header = {to, from, true};
    struct qres_dialect alone = {0};
    struct qres_buffer line = {0};
    int result = qres_buffer_put(&line, text->data + from, to - from);

    if (result == QRES_OK && line.data[line.size - 1] != '\n') {
        result = qres_buffer_put(&line, "\n", 1);
    }
    if (result == QRES_OK) {
        result = qres_dialect_detect(&alone, line.data, line.size, true);
    }
    if (result == QRES_OK && alone.columns != 0) {
        dialect->columns = alone.columns;
        dialect->separator = alone.separator;
        dialect->crlf = alone.crlf;
        result = qres_dialect_take(dialect, &header, text->data);
    }
    qres_dialect_free(&alone);
    qres_buffer_free(&line);
    return result;
}

static size_t line_end(const struct qres_buffer *text, size_t from) {
    const uint8_t *end = memchr(text->data + from, '\n', text->size - from);

    return end != NULL ? (size_t)(end - text->data) + 1 : text->size;
}

/*
 * A line that mostly has names of the union is a header, however few rows
 * follow and whatever they are. Then it alone says what the dialect is.
 */
static int find_known_names(struct qres_union_candidate *candidate) {
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    size_t from = 0;
    int result = QRES_OK;

    for (unsigned i = 0; i < TOP_LINES && from < text->size; i++) {
        const uint8_t *end = memchr(text->data + from, '\n', text->size - from);
        size_t to = end != NULL ? (size_t)(end - text->data) + 1 : text->size;
        struct qres_dialect dialect = {0};

        result = read_names(&dialect, text, from, to);
        if (result == QRES_OK &&
            count_known(candidate->table, &dialect) * 2 > dialect.columns) {
            qres_dialect_free(&candidate->layout.dialect);
            candidate->layout.dialect = dialect;
            break;
        }
        qres_dialect_free(&dialect);
        if (result != QRES_OK) {
            break;
        }
        from = to;
    }
    return result;
}

static bool has_values(const struct qres_dialect *dialect,
                       const struct qres_buffer *text, size_t from,
                       struct qres_span *spans) {
    struct qres_cut cut = {dialect->separator, false, true};
    struct qres_row row;

    if (!qres_row_cut(&row, &cut, text->data + from, text->size - from, spans,
                      dialect->columns) ||
        row.irregular || row.cells != dialect->columns) {
        return false;
    }
    for (uint32_t i = 0; i < row.cells; i++) {
        enum qres_cell_form look =
            qres_cell_form_of(qres_cell_bare(text->data + from, spans[i]));

        if (look == QRES_CELL_NUMBER || look == QRES_CELL_TIME) {
            return true;
        }
    }
    return false;
}

/* Words alone, none of them twice. */
static bool are_names(const struct qres_dialect *dialect) {
    for (uint32_t i = 0; i < dialect->columns; i++) {
        enum qres_cell_form look =
            qres_cell_form_of(qres_union_name(dialect, i));

        if ((look != QRES_CELL_WORD && look != QRES_CELL_MIXED) ||
            qres_union_copy(dialect, i) != 0) {
            return false;
        }
    }
    return dialect->columns != 0;
}

/* Behind blank lines, and the names again. */
static size_t skip_repeated(const struct qres_buffer *text, size_t from,
                            size_t to) {
    size_t size = to - from;
    size_t at = to;

    while (at < text->size) {
        size_t end = line_end(text, at);
        bool is_blank =
            end - at == 1 || (end - at == 2 && text->data[at] == '\r');

        if (!is_blank &&
            (end - at != size ||
             memcmp(text->data + at, text->data + from, size) != 0)) {
            break;
        }
        at = end;
    }
    return at;
}

/*
 * Too few rows may follow the first header to tell that it is one. Taken for a
 * row it would leave the columns of all other tables to their order.
 */
static int assume_names(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    struct qres_dialect dialect = {0};
    struct qres_buffer spans = {0};
    size_t from = 0;
    size_t to = line_end(text, 0);
    int result = read_names(&dialect, text, from, to);

    /* A title has one cell. */
    for (unsigned i = 0; i < TITLES_MAX && result == QRES_OK &&
                         dialect.columns < 2 && to < text->size;
         i++) {
        from = to;
        to = line_end(text, from);
        qres_dialect_free(&dialect);
        memset(&dialect, 0, sizeof dialect);
        result = read_names(&dialect, text, from, to);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&spans, NULL,
                                 dialect.columns * sizeof(struct qres_span));
    }
    to = skip_repeated(text, from, to);
    if (result == QRES_OK && are_names(&dialect) &&
        (table->column_count == 0 || count_known(table, &dialect) != 0) &&
        (to == text->size ||
         has_values(&dialect, text, to, (void *)spans.data))) {
        qres_dialect_free(&candidate->layout.dialect);
        candidate->layout.dialect = dialect;
    } else {
        qres_dialect_free(&dialect);
    }
    qres_buffer_free(&spans);
    return result;
}

/* What few rows do not tell is told by names alone, unless somebody says it. */
static int doubt_dialect(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    const struct qres_dialect *dialect = &candidate->layout.dialect;
    int result = QRES_OK;

    if (table->choice.header != 0 || table->choice.skip != 0) {
        return QRES_OK;
    }
    if (table->named && count_known(table, dialect) == 0) {
        result = find_known_names(candidate);
    }
    return result == QRES_OK && !dialect->header &&
                   !(dialect->is_located && qres_dialect_lines(dialect) > 2) &&
                   (table->named || table->column_count == 0)
               ? assume_names(candidate)
               : result;
}

/* A header line is one also where the file ends with it. */
static int detect_dialect(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    struct qres_row_reader *rows_in = &candidate->rows.rows_in;
    struct qres_buffer *text = &rows_in->text;
    bool is_open = rows_in->ended && text->data[text->size - 1] != '\n';
    int result = is_open ? qres_buffer_put(text, "\n", 1) : QRES_OK;

    if (result != QRES_OK) {
        return result;
    }
    result = qres_dialect_detect_as(&candidate->layout.dialect, &table->choice,
                                    text->data, text->size, rows_in->ended);
    if (result == QRES_OK) {
        result = doubt_dialect(candidate);
    }
    text->size -= is_open;
    return result == QRES_E_RANGE
               ? qres_union_refuse(
                     candidate->problem, UINT64_MAX,
                     "--header or --skip is too large for this file")
               : result;
}

static int detect_layout(struct qres_union_candidate *candidate) {
    struct qres_union *table = candidate->table;
    struct qres_union_layout *layout = &candidate->layout;
    const struct qres_row_reader *rows_in = &candidate->rows.rows_in;
    int result = detect_dialect(candidate);

    if (result != QRES_OK) {
        return result;
    }
    if (table->layout_count != 0 && table->choice.header == 0 &&
        table->choice.skip == 0) {
        qres_dialect_keep_rows(&table->layouts[table->titled].dialect,
                               &layout->dialect);
    }
    /* A header line alone may have no ending. */
    candidate->part->head_size = layout->dialect.head.size < rows_in->text.size
                                     ? (uint32_t)layout->dialect.head.size
                                     : (uint32_t)rows_in->text.size;
    layout->column = malloc(layout->dialect.columns * sizeof *layout->column);
    if (layout->column == NULL) {
        return QRES_E_MEMORY;
    }
    if (layout->dialect.header && (table->named || table->column_count == 0)) {
        result = match_names(candidate);
    } else if (layout->dialect.header) {
        result = match_first_names(candidate);
    } else if (table->column_count != 0) {
        result = match_order(candidate);
    } else {
        for (uint32_t i = 0; i < layout->dialect.columns; i++) {
            layout->column[i] = QRES_UNION_NEW;
        }
    }
    for (uint32_t i = 0; result == QRES_OK && !candidate->is_known &&
                         !candidate->gives_names && i < table->layout_count;
         i++) {
        candidate->is_known = same_layout(layout, &table->layouts[i]);
        candidate->part->layout = i;
    }
    return result;
}

/* Most tables begin as the one before them did. */
int qres_union_match(struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    const struct qres_dialect *recent;

    if (table->layout_count != 0) {
        recent = &table->layouts[table->recent].dialect;
        if (recent->header && recent->head.size <= text->size &&
            memcmp(recent->head.data, text->data, recent->head.size) == 0) {
            candidate->is_known = true;
            candidate->part->layout = table->recent;
            candidate->part->head_size = (uint32_t)recent->head.size;
            return QRES_OK;
        }
    }
    return detect_layout(candidate);
}
