/*
 * append_head.c: where the rows begin in a text that goes on a table.
 *
 * Module: text/csv. The next day's file has the head of the first, or the same
 * names in other quotes, below another title, or no head. What its first line
 * is can be told from the table's own rows: they are put below it.
 */
#include "text_csv_private.h"

#include <string.h>

#include "header_doubts.h"

#define TOP_LINES  40 /* of the text that are looked at */
#define LAST_LINES 60 /* rows of the table below them */

#define UNIX_TIME_SIZE_MIN 10

/* ---- lines ----------------------------------------------------------- */

static bool has_line(struct qres_cell text, struct qres_cell line) {
    size_t at = 0;

    while (at < text.size) {
        if (qres_cell_same(qres_text_next_line(text, &at), line)) {
            return true;
        }
    }
    return false;
}

static struct qres_cell head_of(const struct qres_dialect *dialect,
                                size_t from) {
    struct qres_cell head = {dialect->head.data, dialect->head.size - from};

    if (from != 0) { /* without a head there are no bytes to point to */
        head.text += from;
    }
    return head;
}

static bool is_comment(struct qres_cell line, uint8_t separator) {
    size_t marker = qres_line_marker_size(line);

    return marker != 0 &&
           !qres_line_has_units(
               (struct qres_cell){line.text + marker, line.size - marker},
               separator);
}

/*
 * The first line of `lines` that `text` lacks, from 1; 0: none. With a
 * separator, comments and settings are ignored.
 */
static uint32_t find_strange(struct qres_cell lines, struct qres_cell text,
                             uint8_t separator) {
    uint32_t index = 0;
    size_t text_at = 0;
    size_t at = 0;

    while (at < lines.size) {
        struct qres_cell line = qres_text_next_line(lines, &at);
        struct qres_cell same = qres_text_next_line(text, &text_at);

        index++;
        if (line.size == 0 || qres_cell_same(line, same) ||
            (separator != 0 && (is_comment(line, separator) ||
                                qres_line_is_setting(line, separator)))) {
            continue;
        }
        if (!has_line(text, line)) {
            return index;
        }
    }
    return 0;
}

/* Both tables lack a header row, and the text has an evident preamble. */
static bool has_own_preamble(const struct qres_dialect *dialect,
                             const struct qres_dialect *own) {
    return own->is_located && !own->header && !dialect->header &&
           (qres_dialect_lines(dialect) != 0 ||
            (qres_dialect_lines(own) > 1 &&
             (dialect->columns > 1 || own->columns == 1)));
}

/* A header row that the table stores as a title remains one. */
static void follow_missed_header(const struct qres_dialect *dialect,
                                 struct qres_dialect *own) {
    if (own->header && !dialect->header &&
        has_line(qres_line_unmarked(head_of(dialect, 0)),
                 qres_line_at(head_of(own, 0), own->header_from))) {
        own->header = false;
        own->header_from = 0;
        own->names.count = 0;
    }
}

void qres_dialect_keep_rows(const struct qres_dialect *dialect,
                            struct qres_dialect *own) {
    struct qres_cell known = head_of(dialect, 0);
    struct qres_cell head = head_of(own, 0);
    size_t at = qres_dialect_mark_size(head.text, head.size);
    size_t known_at = qres_dialect_mark_size(known.text, known.size);

    follow_missed_header(dialect, own);
    if (has_own_preamble(dialect, own)) {
        return;
    }
    if (own->header) {
        at = own->header_from;
        known_at = dialect->header_from;
        (void)qres_text_next_line(head, &at);
        (void)qres_text_next_line(known, &known_at);
    }
    while (at < head.size && known_at < known.size) {
        size_t from = at;

        if (!qres_cell_same(qres_text_next_line(head, &at),
                            qres_text_next_line(known, &known_at))) {
            /* Other units below the same names are to be compared. */
            own->head.size =
                own->header && dialect->header ? own->head.size : from;
            return;
        }
    }
    for (size_t end = at;
         own->header && end < head.size &&
         qres_line_marker_size(qres_text_next_line(head, &end)) != 0;) {
        at = end;
    }
    own->head.size = at < head.size ? at : own->head.size;
}

/* ---- the text -------------------------------------------------------- */

/* The first lines of the text and, below them, the last rows of the table. */
static int put_sample(struct qres_buffer *sample, struct qres_cell text,
                      struct qres_cell last) {
    size_t top = qres_lines_skip(text, TOP_LINES);
    size_t from = last.size;
    int result;

    for (unsigned i = 0; i <= LAST_LINES && from != 0; i++) {
        do {
            from--;
        } while (from != 0 && last.text[from - 1] != '\n');
    }
    result = qres_buffer_put(sample, text.text, top);
    if (result == QRES_OK && top != 0 && text.text[top - 1] != '\n') {
        result = qres_buffer_put(sample, "\n", 1);
    }
    return result == QRES_OK && last.size != 0
               ? qres_buffer_put(sample, last.text + from, last.size - from)
               : result;
}

/* The cells that most rows have, cut as the table's are. */
static uint32_t count_columns(const struct qres_dialect *dialect,
                              struct qres_cell text, size_t from) {
    struct qres_cut cut = {dialect->separator, false, true};
    uint32_t good = 0;
    uint32_t rows = 0;
    uint32_t other = 0;
    struct qres_row row;

    while (
        from < text.size && rows < TOP_LINES &&
        qres_row_cut(&row, &cut, text.text + from, text.size - from, NULL, 0)) {
        bool is_skipped =
            text.text[from] == '\n' || text.text[from] == '\r' ||
            (row.cells != dialect->columns &&
             qres_line_marker_size(qres_line_at(text, from)) != 0);

        from += row.size;
        if (!is_skipped) {
            rows++;
            good += row.cells == dialect->columns;
            other = row.cells != dialect->columns ? row.cells : other;
        }
    }
    return good * 2 >= rows ? dialect->columns : other;
}

/* The first column whose names differ, or UINT32_MAX. */
static uint32_t find_other_name(const struct qres_dialect *dialect,
                                const struct qres_dialect *own) {
    /* Release 0.5 kept the delimiters of such a header row in its names. */
    const char ends[] = {(char)qres_header_other_separator(own), '\0'};
    /* The header row may omit a first column of row names. */
    uint32_t shift = qres_dialect_column(dialect, 0).size == 0 &&
                     qres_cell_same(qres_dialect_column(dialect, 1),
                                    qres_dialect_column(own, 0)) &&
                     qres_dialect_column(own, 0).size != 0;

    for (uint32_t i = 0; i < own->columns || i < dialect->columns; i++) {
        if (!qres_cell_same(
                qres_cell_trim(qres_dialect_column(dialect, i + shift), "",
                               ends),
                qres_dialect_column(own, i))) {
            return i;
        }
    }
    return UINT32_MAX;
}

/* A line that is cut like a row and is not of the table's head. */
static bool is_row(const struct qres_dialect *dialect, struct qres_cell line) {
    struct qres_cut cut = {dialect->separator, false, true};
    struct qres_row row;

    return line.size != 0 &&
           qres_row_cut(&row, &cut, line.text, line.size, NULL, 0) &&
           row.cells == dialect->columns &&
           !has_line(head_of(dialect, 0), line);
}

/* Whether the first cells have one role, and so have most pairs of cells. */
static bool has_roles_of(struct qres_cell line, struct qres_cell row,
                         uint8_t separator) {
    struct qres_cell cell;
    struct qres_cell other;
    uint32_t count = 0;
    uint32_t same = 0;

    while (qres_line_next_bare(&line, separator, &cell) &&
           qres_line_next_bare(&row, separator, &other)) {
        enum qres_cell_role role = qres_cell_role_of(cell);

        same += role == QRES_ROLE_NULL || role == qres_cell_role_of(other);
        if (same == 0) {
            return false;
        }
        count++;
    }
    return same * 2 > count;
}

static struct qres_cell key_of(struct qres_cell line, uint8_t separator) {
    struct qres_cell key = {0};

    (void)qres_line_next_bare(&line, separator, &key);
    return key;
}

/* Whether a word is the first cell of a line in the table's preamble. */
static bool is_known_key(const struct qres_dialect *dialect,
                         struct qres_cell key, uint8_t separator) {
    struct qres_cell head = qres_line_unmarked(head_of(dialect, 0));

    for (size_t at = 0; at < head.size;) {
        if (qres_cell_same(key,
                           key_of(qres_text_next_line(head, &at), separator))) {
            return qres_cell_role_of(key) == QRES_ROLE_WORD;
        }
    }
    return false;
}

static bool is_present(struct qres_cell cell) {
    return qres_cell_form_of(cell) != QRES_CELL_EMPTY;
}

/* Whether both lines have a timestamp in one column, and in one format. */
static bool has_timestamp_of(struct qres_cell line, struct qres_cell row,
                             uint8_t separator) {
    struct qres_cell cell;
    struct qres_cell other;

    while (qres_line_next_bare(&line, separator, &cell) &&
           qres_line_next_bare(&row, separator, &other)) {
        enum qres_cell_role role = qres_cell_role_of(cell);

        if (role != qres_cell_role_of(other)) {
            return false;
        }
        if (qres_cell_alike(cell, other) &&
            (role == QRES_ROLE_DATE ||
             (role == QRES_ROLE_NUMBER && cell.size == other.size &&
              cell.size >= UNIX_TIME_SIZE_MIN))) {
            return true;
        }
    }
    return false;
}

/* A line of the input's preamble, beside the table's preamble. */
struct preamble_line {
    struct qres_cell text;
    struct qres_cell stored; /* the table's line with the same number */
    bool is_longer;          /* the input's preamble has more lines */
    bool is_below_labels;    /* which the table's preamble has too */
};

static bool may_be_row(const struct qres_dialect *dialect, uint8_t separator,
                       const struct preamble_line *line,
                       struct qres_cell rows) {
    struct qres_cell text = line->text;
    struct qres_cell key = key_of(text, separator);
    bool is_title = qres_cell_is_name(key) &&
                    qres_line_numbers(text, separator) == 0; /* site,Mill */
    bool is_delimited = qres_cell_has(text, separator);
    bool has_all_cells = is_row(dialect, text);
    bool is_full =
        has_all_cells &&
        qres_line_count_if(text, separator, is_present) * 2 > dialect->columns;
    size_t at = 0;

    if (qres_line_marker_size(text) != 0 ||
        has_line(head_of(dialect, 0), text) ||
        is_known_key(dialect, key, separator) ||
        (line->is_below_labels && !line->is_longer &&
         has_roles_of(text, line->stored, separator))) {
        return false;
    }
    if (line->is_longer && is_full && qres_line_numbers(key, '\n') != 0) {
        return true;
    }
    if (line->is_longer && qres_cell_role_of(key) == QRES_ROLE_NUMBER &&
        (has_all_cells ||
         (is_delimited && qres_dialect_header(dialect) == 1))) {
        return true;
    }
    for (unsigned i = 0; i < LAST_LINES && at < rows.size; i++) {
        struct qres_cell row = qres_text_next_line(rows, &at);

        if (is_delimited && has_timestamp_of(text, row, separator) &&
            (line->is_longer ||
             !has_timestamp_of(line->stored, row, separator))) {
            return true;
        }
        if (is_full && has_roles_of(text, row, separator) &&
            is_row(dialect, row) &&
            (!is_title || qres_cell_same(key, key_of(row, separator)))) {
            return true;
        }
    }
    return false;
}

uint32_t qres_dialect_find_row(const struct qres_dialect *dialect,
                               const struct qres_dialect *own,
                               struct qres_cell rows) {
    uint8_t separator = dialect->separator != 0 ? dialect->separator : '\n';
    struct qres_cell head = qres_line_unmarked(head_of(own, 0));
    struct qres_cell known = qres_line_unmarked(head_of(dialect, 0));
    struct preamble_line line = {.is_longer = qres_dialect_lines(own) >
                                              qres_dialect_lines(dialect)};
    uint32_t names = qres_dialect_header(own);
    size_t known_at = 0;
    size_t at = 0;

    for (uint32_t number = 1; at < head.size; number++) {
        bool is_same;

        line.text = qres_text_next_line(head, &at);
        line.stored = known_at < known.size
                          ? qres_text_next_line(known, &known_at)
                          : qres_cell_of("");
        is_same = qres_cell_same(line.text, line.stored);
        if (!is_same && number != names &&
            may_be_row(dialect, separator, &line, rows)) {
            return number;
        }
        line.is_below_labels =
            is_same && number < names && dialect->columns > 1 &&
            qres_line_numbers(line.text, separator) == 0 &&
            qres_line_count_if(line.text, separator, is_present) ==
                dialect->columns &&
            !qres_cell_same(key_of(line.text, separator),
                            qres_dialect_column(dialect, 0));
    }
    return 0;
}

/*
 * The first lines again where nothing in them tells that they are names. Behind
 * a row they are no head: a logger that began again wrote them there.
 */
static int find_same_names(const struct qres_dialect *dialect,
                           struct qres_cell text, struct qres_dialect *own) {
    size_t at = 0;
    int result = QRES_OK;

    for (unsigned i = 0; i < TOP_LINES && at < text.size; i++) {
        struct qres_header header = {0, at, true};
        struct qres_dialect found = {0};
        struct qres_cell line = qres_text_next_line(text, &at);

        header.rows_from = at;
        found.columns = dialect->columns;
        found.separator = dialect->separator;
        result = qres_dialect_take(&found, &header, text.text);
        if (result == QRES_OK &&
            find_other_name(dialect, &found) == UINT32_MAX) {
            qres_dialect_free(own);
            *own = found;
            break;
        }
        qres_dialect_free(&found);
        if (is_row(dialect, line)) {
            break;
        }
    }
    return result;
}

/*
 * The table's whole head again, whatever it looks like: the names are those of
 * the table. Only line endings may be others.
 */
static void find_same_head(const struct qres_dialect *dialect,
                           struct qres_cell text, struct qres_header *header) {
    struct qres_cell head = head_of(dialect, 0);
    size_t at = qres_dialect_mark_size(head.text, head.size);
    size_t text_at = 0;
    size_t from = 0;

    if (at == head.size) {
        return;
    }
    while (at < head.size) {
        from = at <= dialect->header_from
                   ? text_at + (dialect->header_from - at)
                   : from;
        if (text_at == text.size ||
            !qres_cell_same(qres_text_next_line(head, &at),
                            qres_text_next_line(text, &text_at))) {
            return;
        }
    }
    header->from = from;
    header->is_there = dialect->header;
    header->rows_from =
        text_at > header->rows_from ? text_at : header->rows_from;
}

/* The head as a dialect of its own, with the names cut. */
static int read_head(const struct qres_dialect *dialect, struct qres_cell text,
                     struct qres_cell last, struct qres_dialect *own) {
    struct qres_cut cut = {dialect->separator, false, true};
    struct qres_buffer sample = {0};
    struct qres_header header;
    int result = put_sample(&sample, text, last);

    if (result == QRES_OK) {
        result = qres_header_find(&header, &cut, dialect->columns, sample.data,
                                  sample.size);
    }
    if (result == QRES_OK) {
        own->columns = dialect->columns;
        own->separator = dialect->separator;
        header.is_there = header.is_there && header.from < text.size;
        header.rows_from =
            header.rows_from < text.size ? header.rows_from : text.size;
        find_same_head(dialect, text, &header);
        result = qres_dialect_take(own, &header, text.text);
    }
    qres_buffer_free(&sample);
    return result == QRES_OK && dialect->header && !own->header
               ? find_same_names(dialect, text, own)
               : result;
}

static bool is_told(const struct qres_head_choice *choice) {
    return choice != NULL && (choice->header != 0 || choice->skip != 0);
}

/* Whether the text alone shows its preamble, without the table's rows. */
static bool is_recognised(const struct qres_dialect *dialect,
                          const struct qres_dialect *own) {
    if (own->header && dialect->header) {
        return qres_dialect_lines(own) > 1 &&
               (own->is_located || find_other_name(dialect, own) == UINT32_MAX);
    }
    return has_own_preamble(dialect, own);
}

/*
 * Comments above the first row are stored like those between rows, unless the
 * table's preamble ends in comments too, or they would be read as rows.
 */
static void keep_comments(const struct qres_dialect *dialect,
                          struct qres_dialect *own) {
    uint32_t below = qres_dialect_lines(dialect) - qres_dialect_header(dialect);
    struct qres_cell head = head_of(own, 0);
    struct qres_cell known = head_of(dialect, 0);
    size_t from = qres_lines_skip(head, qres_dialect_header(own) + below);
    size_t last = qres_lines_skip(known, qres_dialect_lines(dialect) - 1);

    if (below != 0 &&
        qres_line_marker_size(qres_cell_after(known, last)) != 0) {
        return;
    }
    for (size_t at = from; at < head.size;) {
        struct qres_cell line = qres_text_next_line(head, &at);

        if (qres_line_marker_size(line) == 0 || is_row(dialect, line)) {
            return;
        }
    }
    own->head.size = from;
}

static int follow_text(const struct qres_dialect *dialect,
                       const struct qres_head_choice *choice,
                       struct qres_cell last, struct qres_cell text,
                       struct qres_dialect *own) {
    struct qres_header same = {0};
    int result =
        qres_dialect_detect_as(own, choice, text.text, text.size, true);

    /* What the text looks like alone counts if it is another table. */
    if (result != QRES_OK || is_told(choice) ||
        count_columns(dialect, text, own->head.size) != dialect->columns) {
        return result;
    }
    /* Its header row ends in zero bytes, which the rules for lines miss. */
    if (own->header && own->head.size != 0 &&
        own->head.data[own->head.size - 1] == 0) {
        return QRES_OK;
    }
    follow_missed_header(dialect, own);
    find_same_head(dialect, text, &same);
    if (same.rows_from != 0 || !is_recognised(dialect, own)) {
        qres_dialect_free(own);
        result = read_head(dialect, text, last, own);
    }
    if (result == QRES_OK) {
        qres_dialect_keep_rows(dialect, own);
    }
    if (result == QRES_OK && own->header && dialect->header &&
        qres_dialect_lines(dialect) >= qres_dialect_header(dialect)) {
        keep_comments(dialect, own);
    }
    return result;
}

/* Whether most lines have `other` before any `separator`, outside quotes. */
static bool is_first_delimiter(struct qres_cell text, uint8_t other,
                               uint8_t separator) {
    unsigned line_count = 0;
    unsigned found = 0;

    for (size_t at = 0; at < text.size && line_count < TOP_LINES;) {
        struct qres_cell line = qres_text_next_line(text, &at);
        bool is_quoted = false;

        for (size_t i = 0; i < line.size; i++) {
            is_quoted ^= line.text[i] == '"';
            if (!is_quoted &&
                (line.text[i] == other || line.text[i] == separator)) {
                found += line.text[i] == other && i != 0;
                break;
            }
        }
        line_count += line.size != 0;
    }
    return 2 * found > line_count;
}

/* Whether a line begins with the table's first name, followed by `other`. */
static bool delimits_first_name(const struct qres_dialect *dialect,
                                struct qres_cell text, uint8_t other) {
    struct qres_cell name = qres_dialect_column(dialect, 0);
    size_t at = 0;

    for (unsigned i = 0; name.size != 0 && i < TOP_LINES && at < text.size;
         i++) {
        struct qres_cell line = qres_text_next_line(text, &at);
        const uint8_t *end = memchr(line.text, other, line.size);

        line.size = end != NULL ? (size_t)(end - line.text) : 0;
        if (qres_cell_same(qres_cell_trim(line, " \"", " \""), name)) {
            return true;
        }
    }
    return false;
}

/* The decimal comma of 12:00;1,5 also splits that row into two cells. */
static uint8_t find_other_separator(const struct qres_dialect *dialect,
                                    struct qres_cell last,
                                    struct qres_cell text) {
    static const uint8_t others[] = {';', '\t', '|', ','};

    for (size_t i = 0; i < sizeof others; i++) {
        uint8_t other = others[i];

        if (other == dialect->separator) {
            continue;
        }
        if (dialect->header && delimits_first_name(dialect, text, other) &&
            !delimits_first_name(dialect, head_of(dialect, 0), other)) {
            return other;
        }
        if (dialect->separator == ',' && last.size != 0 &&
            !qres_cell_has(last, other) &&
            is_first_delimiter(text, other, ',')) {
            return other;
        }
    }
    return 0;
}

bool qres_dialect_is_repeated(const struct qres_dialect *dialect,
                              struct qres_cell text) {
    struct qres_cell head = head_of(dialect, 0);
    struct qres_append_head follow;
    struct qres_cell row;

    if (!dialect->header || head.size >= text.size ||
        head.text[head.size - 1] != '\n' ||
        memcmp(head.text, text.text, head.size) != 0) {
        return false;
    }
    row = qres_line_at(text, head.size);
    /* Only stored rows can show whether any other line is part of the head. */
    return qres_line_marker_size(row) == 0 && is_row(dialect, row) &&
           has_timestamp_of(row, row, dialect->separator) &&
           qres_dialect_append(dialect, NULL, (struct qres_cell){0}, text,
                               &follow) == QRES_OK &&
           follow.skip == head.size && follow.columns == dialect->columns;
}

int qres_dialect_append(const struct qres_dialect *dialect,
                        const struct qres_head_choice *choice,
                        struct qres_cell last, struct qres_cell text,
                        struct qres_append_head *follow) {
    static const struct qres_head_choice none;
    struct qres_dialect own = {0};
    size_t mark = qres_dialect_mark_size(text.text, text.size);
    int result;

    memset(follow, 0, sizeof *follow);
    follow->other = UINT32_MAX;
    text.text += mark;
    text.size -= mark;
    result =
        follow_text(dialect, choice != NULL ? choice : &none, last, text, &own);
    if (result == QRES_OK && !is_told(choice) &&
        !(own.header && dialect->header) && !has_own_preamble(dialect, &own) &&
        find_strange(head_of(&own, 0), head_of(dialect, 0), 0) != 0) {
        /* Without the table's names a strange line may be a row: it stays. */
        qres_dialect_free(&own);
    }
    if (result == QRES_OK) {
        struct qres_cell head = head_of(&own, 0);

        follow->skip = own.head.size + mark;
        follow->lines = qres_dialect_lines(&own);
        follow->lines +=
            head.size != 0 && head.text[head.size - 1] != '\n'; /* cut */
        follow->columns = count_columns(dialect, text, own.head.size);
        follow->strange = find_strange(head, head_of(dialect, 0), 0);
        /* A header row with the table's delimiter settles the question. */
        if (!own.header || own.separator != dialect->separator ||
            qres_header_other_separator(&own) !=
                qres_header_other_separator(dialect)) {
            follow->other_separator = find_other_separator(dialect, last, text);
        }
        follow->row =
            is_told(choice) ? 0 : qres_dialect_find_row(dialect, &own, last);
        follow->has_other_list = qres_name_lists_conflict(dialect, &own);
        if (own.header && dialect->header) {
            uint32_t names = qres_dialect_header(&own);
            size_t at = own.header_from;
            size_t below = dialect->header_from;

            follow->other = find_other_name(dialect, &own);
            follow->name = qres_dialect_column(&own, follow->other);
            if (follow->name.size != 0) { /* `own` is about to be freed */
                follow->name.text = text.text + (follow->name.text - head.text);
            }
            (void)qres_text_next_line(head, &at);
            (void)qres_text_next_line(head_of(dialect, 0), &below);
            if (below != dialect->head.size) {
                follow->units =
                    find_strange(head_of(&own, at), head_of(dialect, below),
                                 dialect->separator);
                follow->units += follow->units != 0 ? names : 0;
            }
            if (follow->strange == names) {
                follow->strange = 0;
            }
        }
    }
    qres_dialect_free(&own);
    return result;
}
