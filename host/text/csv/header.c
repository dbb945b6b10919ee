/*
 * header.c: finds the line that names the columns.
 *
 * Room: host/table.
 *
 * What a column holds is told by the later half of the first lines, which no
 * head reaches. A line that has words where its columns have values belongs to
 * the head: titles, names, units. The last of these that is not about units
 * has the names. A line with a value where its column has values is a row.
 */
#include "header.h"

#include <string.h>

#include "cell_form.h"
#include "text_line.h"

#define LINES_MAX 100

/* What a cell says: it is a name (1), it is not (-1), the line is a row. */
#define ROW_FOR_SURE (-100000)

struct line {
    size_t from;
    size_t size;
    uint32_t cells;
    bool is_regular;
    bool is_marked; /* begins with '#' */
    bool has_ending;
};

struct lines {
    const uint8_t *text;
    uint32_t columns;
    uint32_t count;
    uint32_t body; /* lines from here on tell what the columns hold */
    uint32_t rows; /* regular lines among them */
    bool has_values;
    bool is_stream; /* the body is the last line alone */
    struct line line[LINES_MAX];
    struct qres_buffer spans; /* [count][columns + 1] */
};

static struct qres_cell cell_of(const struct lines *lines, uint32_t index,
                                uint32_t column) {
    const struct line *line = &lines->line[index];
    struct qres_span span = {0, 0};

    if (column < line->cells) {
        const struct qres_span *spans = (const void *)lines->spans.data;

        span = spans[(size_t)index * (lines->columns + 1) + column];
    }
    return qres_cell_bare(lines->text + line->from, span);
}

/* ---- lines ----------------------------------------------------------- */

/* The later half of the regular lines is the body. */
static void find_body(struct lines *lines) {
    uint32_t regular = 0;
    bool marked = false;

    for (uint32_t i = 0; i < lines->count; i++) {
        regular += lines->line[i].is_regular;
    }
    lines->rows = lines->is_stream ? regular != 0 : regular / 2;
    lines->body = lines->count;
    for (uint32_t rows = 0; rows < lines->rows;) {
        lines->body--;
        rows += lines->line[lines->body].is_regular;
        marked = marked || lines->line[lines->body].is_marked;
    }
    for (uint32_t i = 0; marked && i < lines->count; i++) {
        lines->line[i].is_marked = false;
    }
}

static int cut_lines(struct lines *lines, const struct qres_cut *cut,
                     const uint8_t *text, size_t size) {
    uint32_t room = lines->columns + 1;
    size_t at = 0;

    while (lines->count < LINES_MAX && at < size) {
        struct line *line = &lines->line[lines->count];
        struct qres_row row;
        struct qres_span *spans;
        int result = qres_buffer_put(&lines->spans, NULL, room * sizeof *spans);

        if (result != QRES_OK) {
            return result;
        }
        spans = (struct qres_span *)(void *)lines->spans.data +
                (size_t)lines->count * room;
        if (!qres_row_cut(&row, cut, text + at, size - at, spans, room)) {
            break;
        }
        line->from = at;
        line->size = row.size;
        line->cells = row.irregular ? 0 : row.cells;
        line->is_regular = line->cells == lines->columns;
        line->is_marked = text[at] == '#';
        line->has_ending = text[at + row.size - 1] == '\n';
        lines->count++;
        at += row.size;
    }
    find_body(lines);
    return QRES_OK;
}

/* ---- names or values ------------------------------------------------- */

/* What the body has in a column, also beside one cell. */
struct sight {
    uint32_t looks[QRES_CELL_FORMS];
    uint32_t present;
    bool same;   /* the cell is there again */
    bool alike;  /* one of its form is there */
    bool varied; /* mixed cells have more than one form */
    bool fixed;  /* all are as long as the cell */
};

static void see_cell(struct sight *sight, struct qres_cell cell,
                     struct qres_cell other, struct qres_cell before) {
    enum qres_cell_form look = qres_cell_form_of(other);

    if (look == QRES_CELL_EMPTY) {
        return;
    }
    sight->looks[look]++;
    sight->present++;
    sight->same = sight->same || qres_cell_same(cell, other);
    sight->alike = sight->alike || qres_cell_alike(cell, other);
    sight->varied = sight->varied || (look == QRES_CELL_MIXED &&
                                      !qres_cell_alike(before, other));
    sight->fixed = sight->fixed && other.size == cell.size;
}

static void see_column(const struct lines *lines, uint32_t column,
                       struct qres_cell cell, struct sight *sight) {
    struct qres_cell before = {NULL, 0};

    memset(sight, 0, sizeof *sight);
    sight->fixed = true;
    for (uint32_t i = lines->body; i < lines->count; i++) {
        struct qres_cell other = cell_of(lines, i, column);

        if (!lines->line[i].is_regular) {
            continue;
        }
        see_cell(sight, cell, other, before.text != NULL ? before : other);
        before = other;
    }
}

static bool is_hexadecimal(struct qres_cell cell) {
    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        if ((uint8_t)(byte - '0') > 9 && (uint8_t)((byte | 0x20u) - 'a') > 5) {
            return false;
        }
    }
    return true;
}

static uint32_t count_values(const struct sight *sight) {
    return sight->looks[QRES_CELL_NUMBER] + sight->looks[QRES_CELL_TIME];
}

static int judge_cell(const struct lines *lines, uint32_t column,
                      struct qres_cell cell) {
    enum qres_cell_form look = qres_cell_form_of(cell);
    struct sight sight;
    uint32_t values;
    uint32_t most;

    if (look == QRES_CELL_EMPTY) {
        return 0;
    }
    see_column(lines, column, cell, &sight);
    values = count_values(&sight);
    most = (sight.present + 1) / 2;
    if (sight.present == 0) {
        return look == QRES_CELL_WORD ? 0 : -1;
    }
    if (look == QRES_CELL_NUMBER || look == QRES_CELL_TIME) {
        return sight.looks[look] >= most ? ROW_FOR_SURE : 0;
    }
    if (look == QRES_CELL_MIXED && sight.alike) {
        return cell.text[0] <= '9' ? ROW_FOR_SURE : -1;
    }
    if (values >= most) {
        return 1;
    }
    if (values + sight.looks[QRES_CELL_MIXED] >= most) {
        bool is_code =
            look == QRES_CELL_MIXED || (sight.fixed && is_hexadecimal(cell));

        /* One code does not tell what others look like. */
        if (look == QRES_CELL_MIXED && sight.present == 1) {
            return 0;
        }
        return sight.varied && is_code ? -1 : 1;
    }
    return sight.same ? -1 : 0;
}

struct verdict {
    int sum;        /* above 0: no row of data */
    uint32_t names; /* cells that can only be names or titles */
};

/* Digits alone; UINT32_MAX: it has others. */
static uint32_t count_of(struct qres_cell cell) {
    uint32_t count = 0;

    if (cell.size == 0 || cell.size > 8) {
        return UINT32_MAX;
    }
    for (size_t i = 0; i < cell.size; i++) {
        if ((uint8_t)(cell.text[i] - '0') > 9) {
            return UINT32_MAX;
        }
        count = count * 10 + (uint32_t)(cell.text[i] - '0');
    }
    return count;
}

/* "time,101,102,103": channels or years, rising behind a well-known name. */
static bool has_numbered_names(const struct lines *lines, uint32_t index) {
    struct qres_cell first = cell_of(lines, index, 0);
    int judged = judge_cell(lines, 0, first);
    uint32_t before = 0;

    if (!qres_cell_is_name(first) || judged < 0 ||
        lines->columns < (judged > 0 ? 2 : 3)) {
        return false;
    }
    for (uint32_t i = 1; i < lines->columns; i++) {
        uint32_t count = count_of(cell_of(lines, index, i));

        if (count == UINT32_MAX || (i != 1 && count <= before)) {
            return false;
        }
        before = count;
    }
    return true;
}

static struct verdict judge_line(const struct lines *lines, uint32_t index) {
    struct verdict verdict = {0, 0};

    for (uint32_t i = 0; i < lines->columns; i++) {
        int judged = judge_cell(lines, i, cell_of(lines, index, i));

        verdict.names += judged > 0;
        verdict.sum = judged > ROW_FOR_SURE && verdict.sum > ROW_FOR_SURE
                          ? verdict.sum + judged
                          : ROW_FOR_SURE;
    }
    if (verdict.sum <= 0 && has_numbered_names(lines, index)) {
        verdict.sum = 1;
    }
    return verdict;
}

static bool is_capital(struct qres_cell cell) {
    return cell.text[0] >= 'A' && cell.text[0] <= 'Z';
}

/* What a column of words says of the word above it, as judge_cell() does. */
static int judge_word(const struct lines *lines, uint32_t index,
                      uint32_t column) {
    struct qres_cell word = cell_of(lines, index, column);
    uint32_t present = 0;
    uint32_t repeated = 0;
    uint32_t other_case = 0;

    for (uint32_t i = index + 1; i < lines->count; i++) {
        struct qres_cell cell = cell_of(lines, i, column);
        bool is_new = true;

        if (!lines->line[i].is_regular || cell.size == 0) {
            continue;
        }
        if (qres_cell_same(word, cell)) {
            return -1;
        }
        for (uint32_t j = index + 1; j < i && is_new; j++) {
            is_new = !qres_cell_same(cell, cell_of(lines, j, column));
        }
        present++;
        repeated += !is_new;
        other_case += is_capital(cell) != is_capital(word);
    }
    return qres_cell_is_name(word) ||
           (present >= 4 && (repeated * 2 >= present || other_case == present));
}

/*
 * In a table of words nothing but the words themselves can tell: known names
 * of columns, another case than below, or a column of few words without this.
 */
static bool names_words(const struct lines *lines, uint32_t index) {
    const struct line *line = &lines->line[index];
    bool are_letters = lines->columns > 1; /* a,b,c */
    int sum = lines->rows == 0;

    for (uint32_t i = 0; i < lines->columns; i++) {
        enum qres_cell_form look = qres_cell_form_of(cell_of(lines, index, i));
        int judged = judge_word(lines, index, i);

        if ((look != QRES_CELL_WORD && look != QRES_CELL_MIXED) || judged < 0) {
            return false;
        }
        sum += judged;
        are_letters = are_letters && cell_of(lines, index, i).size == 1;
    }
    sum += are_letters;
    /* Free text is one column, too. */
    return sum > 0 && (lines->columns > 1 ||
                       (lines->rows != 0 && memchr(lines->text + line->from,
                                                   ' ', line->size) == NULL));
}

/* Without rows, names such as "X (m/s^2)" must not pass for codes. */
static bool is_header_alone(const struct lines *lines, uint32_t index) {
    uint32_t evidence = 0;

    if (lines->rows != 0 || lines->columns < 2) {
        return false;
    }
    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = cell_of(lines, index, i);

        if (qres_role_is_value(qres_cell_role_of(cell))) {
            return false;
        }
        if (qres_cell_starts_time_name(cell)) {
            evidence += 2;
        } else if (cell.size != 0) {
            evidence += qres_cell_is_name(cell) ||
                        is_byte_in(cell.text[cell.size - 1], ")]");
        }
    }
    return evidence >= 2;
}

/* ---- the head -------------------------------------------------------- */

static uint32_t count_cells(const struct lines *lines, uint32_t index) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < lines->columns; i++) {
        count += cell_of(lines, index, i).size != 0;
    }
    return count;
}

/* Separators alone, or with the dashes of units that there are not. */
static bool is_void(const struct lines *lines, uint32_t index) {
    uint32_t dashes = 0;

    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = cell_of(lines, index, i);

        if (cell.size > 1 || (cell.size == 1 && cell.text[0] != '-')) {
            return false;
        }
        dashes += cell.size != 0;
    }
    return lines->columns > 1 && dashes < lines->columns;
}

/* "n/a" is no unit, but a value that is missing; "%" is one. */
static bool is_word_for_none(struct qres_cell cell) {
    return cell.size > 1 && qres_cell_form_of(cell) == QRES_CELL_EMPTY;
}

/* Units, types or a ruled line below the names. */
static bool is_below_names(const struct lines *lines, uint32_t index) {
    uint32_t units = 0;

    if (!lines->line[index].is_regular || !lines->has_values) {
        return false;
    }
    if (is_void(lines, index)) {
        return true;
    }
    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = cell_of(lines, index, i);
        bool is_rule =
            cell.size > 2 && (cell.text[0] == '-' || cell.text[0] == '=');

        for (size_t j = 1; is_rule && j < cell.size; j++) {
            is_rule = cell.text[j] == cell.text[0];
        }
        if (qres_cell_is_name(cell) ||
            judge_cell(lines, i, cell) <= ROW_FOR_SURE) {
            return false;
        }
        units +=
            is_rule || (qres_cell_is_unit(cell) && !is_word_for_none(cell));
    }
    return units * 2 > count_cells(lines, index);
}

static bool has_values(const struct lines *lines) {
    struct qres_cell none = {NULL, 0};
    struct sight sight;

    for (uint32_t i = 0; i < lines->columns; i++) {
        see_column(lines, i, none, &sight);
        if (count_values(&sight) * 2 > sight.present) {
            return true;
        }
    }
    return false;
}

/* Mostly empty where rows are not: a title, perhaps. */
static bool is_sparse(const struct lines *lines, uint32_t index) {
    return count_cells(lines, index) * 2 < lines->columns;
}

/* "-140.21m" above "-354.48m": values with their unit, not names. */
static bool are_values(const struct lines *lines, uint32_t a, uint32_t b) {
    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = cell_of(lines, a, i);

        if (qres_cell_form_of(cell) == QRES_CELL_MIXED &&
            strchr("+-.0123456789", cell.text[0]) != NULL &&
            qres_cell_alike(cell, cell_of(lines, b, i))) {
            return true;
        }
    }
    return false;
}

/*
 * Among the lines of the head, the last with names; or UINT32_MAX. A title
 * may have a value where the rows have one, or nearly no cell: then it takes
 * a line full of names to make a title of it.
 */
static uint32_t find_names(const struct lines *lines) {
    uint32_t names = UINT32_MAX;
    uint32_t marked = UINT32_MAX;
    bool is_first = true;

    for (uint32_t i = 0; i < lines->count; i++) {
        const struct line *line = &lines->line[i];
        bool is_title = names == UINT32_MAX && is_sparse(lines, i);
        struct verdict verdict;

        if (!line->is_regular || !line->has_ending || is_title ||
            is_void(lines, i)) {
            continue;
        }
        verdict = judge_line(lines, i);
        if (verdict.sum <= 0 && !is_header_alone(lines, i) &&
            !(verdict.sum == 0 && is_first && names_words(lines, i))) {
            if (line->is_marked || (names == UINT32_MAX && verdict.names)) {
                continue;
            }
            break;
        }
        is_first = false;
        if (names != UINT32_MAX && are_values(lines, names, i)) {
            return UINT32_MAX;
        }
        if (line->is_marked) {
            marked = i;
        } else if (names == UINT32_MAX || !is_below_names(lines, i) ||
                   count_cells(lines, i) > count_cells(lines, names)) {
            names = i;
        }
    }
    return names != UINT32_MAX ? names : marked;
}

/*
 * Names may have a separator more than the rows, behind the last, or the rows
 * have one more.
 */
static bool is_near_names(const struct lines *lines, uint32_t index) {
    const struct line *line = &lines->line[index];
    struct qres_cell none = {NULL, 0};
    struct sight sight;

    see_column(lines, lines->columns - 1, none, &sight);
    return line->has_ending && line->cells > 1 &&
           ((line->cells == lines->columns + 1 &&
             cell_of(lines, index, lines->columns).size == 0) ||
            (line->cells + 1 == lines->columns && sight.present == 0)) &&
           judge_line(lines, index).sum > 0;
}

static uint32_t find_near_names(const struct lines *lines) {
    uint32_t first = 0;

    while (first < lines->count && !lines->line[first].is_regular) {
        first++;
    }
    return first != 0 && is_near_names(lines, first - 1) ? first - 1
                                                         : UINT32_MAX;
}

/* A line above rows without names: a comment, a title, or a ragged row. */
static bool is_above_rows(const struct lines *lines, uint32_t index) {
    const struct line *line = &lines->line[index];
    enum qres_cell_form look = qres_cell_form_of(cell_of(lines, index, 0));

    return line->is_marked ||
           (line->is_regular &&
            (is_void(lines, index) ||
             (is_sparse(lines, index) && judge_line(lines, index).sum > 0))) ||
           (!line->is_regular && line->has_ending && look != QRES_CELL_NUMBER &&
            look != QRES_CELL_TIME);
}

static uint32_t find_rows(const struct lines *lines, uint32_t names) {
    uint32_t rows = names == UINT32_MAX ? 0 : names + 1;

    if (names == UINT32_MAX) {
        while (rows < lines->count && is_above_rows(lines, rows)) {
            rows++;
        }
        return rows;
    }
    while (rows < lines->count &&
           (lines->line[rows].is_marked || is_below_names(lines, rows))) {
        rows++;
    }
    return rows;
}

static int find_head(struct qres_header *header, const struct qres_cut *cut,
                     uint32_t columns, struct qres_cell text, bool is_stream) {
    struct lines lines = {0};
    int result;

    lines.text = text.text;
    lines.is_stream = is_stream;
    lines.columns = columns;
    memset(header, 0, sizeof *header);
    result = cut_lines(&lines, cut, text.text, text.size);
    if (result == QRES_OK && lines.count != 0) {
        uint32_t names;
        uint32_t rows;

        lines.has_values = has_values(&lines);
        names = find_names(&lines);
        names = names != UINT32_MAX ? names : find_near_names(&lines);
        rows = find_rows(&lines, names);
        header->is_there = names != UINT32_MAX;
        header->from = header->is_there ? lines.line[names].from : 0;
        header->rows_from =
            rows == 0 ? 0
                      : lines.line[rows - 1].from + lines.line[rows - 1].size;
    }
    qres_buffer_free(&lines.spans);
    return result;
}

int qres_header_find(struct qres_header *header, const struct qres_cut *cut,
                     uint32_t columns, const uint8_t *text, size_t size) {
    return find_head(header, cut, columns, (struct qres_cell){text, size},
                     false);
}

int qres_header_find_above(struct qres_header *header,
                           const struct qres_cut *cut, uint32_t columns,
                           const uint8_t *text, size_t size) {
    return find_head(header, cut, columns, (struct qres_cell){text, size},
                     true);
}
