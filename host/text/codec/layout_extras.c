/*
 * layout_extras.c: tells the ordinary extras of an export from malformed rows.
 *
 * Module: text/codec. Rules: spec/inference.md 2.1.
 *
 * Readers skip extras silently, so a line that may hold a reading is none.
 */
#include "text_codec_private.h"

#include <string.h>

#include "number_text.h"
#include "rewrite.h"
#include "table_layout.h"
#include "text_csv.h"

#define UNIT_SIZE_MAX 3 /* letters after a number, as in 106kWh */

static const char total_words[] =
    " total totals subtotal sum summe gesamt totaal totale ";
static const char footer_words[] =
    " min minimum max maximum avg average mean median std stddev stdev "
    "deviation variance range count mittelwert moyenne summary statistics end "
    "eof ende rows row records lines page generated exported created printed "
    "copyright ";

/* What the cells of a line contain. */
struct line_summary {
    struct qres_cell label; /* the first cell that is not empty */
    size_t cells;
    size_t filled;
    size_t readings; /* cells after the label that begin like a number */
    bool is_rule;    /* its cells are empty, or are lines such as "-----" */
};

static bool is_reading(struct qres_cell cell) {
    return is_ascii_digit(
               qres_cell_byte(qres_cell_trim(cell, "+-.<>$ ", ""), 0)) ||
           qres_cell_role_of(cell) == QRES_ROLE_DATE;
}

static struct line_summary summarize(struct qres_cell line, uint8_t separator) {
    struct line_summary summary = {.label = {line.text, 0}, .is_rule = true};
    struct qres_cell cell;

    for (; qres_line_next_bare(&line, separator, &cell); summary.cells++) {
        if (cell.size == 0) {
            continue;
        }
        summary.is_rule &=
            cell.size > 2 && qres_cell_has_only(cell, "-=_*+|`~ ");
        /* A letter before the label is a type of record: C,END OF REPORT. */
        if (summary.filled++ == 0 ||
            (summary.label.size == 1 && summary.label.text[0] >= 'A' &&
             summary.cells == 1 && qres_cell_has(cell, ' '))) {
            summary.label = cell;
        } else {
            summary.readings += is_reading(cell);
        }
    }
    return summary;
}

/* The kind of footer that one of the first two words of a label suggests. */
static enum qres_extra find_footer_word(struct qres_cell label) {
    struct qres_cell word;

    for (int i = 0; i < 2 && qres_row_next_cell(&label, QRES_BLANKS, &word);
         i++) {
        word = qres_cell_trim(word, "([<*=-", ")]>*=-:.");
        if (is_word_in(total_words, word)) {
            return QRES_EXTRA_TOTAL;
        }
        if (is_word_in(footer_words, word)) {
            return QRES_EXTRA_FOOTER;
        }
        if (qres_cell_has_digit(word) &&
            !qres_cell_has_only(word, "0123456789")) {
            break; /* a timestamp or a reading */
        }
    }
    return QRES_EXTRA_NONE;
}

bool qres_label_is_footer(struct qres_cell label) {
    struct qres_cell word;

    while (qres_row_next_cell(&label, QRES_BLANKS, &word)) {
        bool is_unit = is_byte_in(qres_cell_byte(word, 0), "([");

        word = qres_cell_trim(word, "*=-", "*=-:.");
        if (!is_unit && word.size != 0 && !is_word_in(total_words, word) &&
            !is_word_in(footer_words, word) &&
            !is_word_in(" grand sub standard dev ", word)) {
            return false;
        }
    }
    return true;
}

/* "Logger restarted at 10:00", unlike "ERR 21.5 40". */
static bool is_prose(struct qres_cell label) {
    struct qres_cell rest = label;
    struct qres_cell word;
    int balance = 0;

    while (qres_row_next_cell(&rest, QRES_BLANKS, &word)) {
        balance += qres_cell_has_digit(word) ? -1 : 1;
    }
    return balance >= 0 && !is_reading(label) &&
           qres_cell_form_of(label) != QRES_CELL_EMPTY;
}

/* "Start" or a line of Base64, unlike "106W" or a row of another dialect. */
static bool is_lone_word(struct qres_cell label) {
    struct qres_cell word = qres_cell_trim(label, "=", "=");

    for (size_t i = 0; i < word.size; i++) {
        if (!is_ascii_digit(word.text[i]) && !is_byte_in(word.text[i], "+/") &&
            (uint8_t)((word.text[i] | 0x20) - 'a') >= 26) {
            return false;
        }
    }
    return qres_cell_role_of(label) == QRES_ROLE_WORD &&
           (!is_reading(label) || word.size != label.size ||
            qres_cell_trim(word, "+/0123456789", "").size > UNIT_SIZE_MAX);
}

static bool has_time_name(const struct qres_dialect *dialect) {
    for (uint32_t i = 0; i < dialect->columns; i++) {
        if (qres_cell_starts_time_name(qres_dialect_column(dialect, i))) {
            return true;
        }
    }
    return false;
}

static enum qres_extra classify_text(const struct qres_dialect *dialect,
                                     struct qres_cell text) {
    struct line_summary line = summarize(text, dialect->separator);
    bool is_full = line.cells == dialect->columns;
    bool lacks_key =
        dialect->leads_with_value ||
        qres_cell_starts_time_name(qres_dialect_column(dialect, 0));
    size_t marker = qres_line_marker_size(line.label);
    enum qres_extra footer = find_footer_word(line.label);

    if (line.is_rule) {
        return QRES_EXTRA_RULE;
    }
    /* "#general" may be the label of a row. */
    if (marker != 0 && (lacks_key || line.label.text[marker - 1] == ' ')) {
        return QRES_EXTRA_FOOTER;
    }
    if (footer != QRES_EXTRA_NONE &&
        (line.cells <= dialect->columns || lacks_key)) {
        return footer;
    }
    /* A label alone may be a row, unless rows have a key or a time. */
    if (line.cells == 1 && (is_lone_word(line.label) || is_prose(line.label)) &&
        (lacks_key || has_time_name(dialect))) {
        return QRES_EXTRA_WORDS;
    }
    /* Only a sentence explains surplus cells. */
    if (!is_prose(line.label) ||
        (line.filled > dialect->columns && !qres_cell_has(line.label, ' '))) {
        return QRES_EXTRA_NONE;
    }
    /* The rest of a row that was cut does not begin with a capital. */
    if (line.readings != 0) {
        return lacks_key && !is_full && line.filled == 2 &&
                       line.label.size > 2 && line.label.text[0] <= 'Z'
                   ? QRES_EXTRA_WORDS
                   : QRES_EXTRA_NONE;
    }
    /* In a row that begins with text, "Note: ..." is not a label. */
    return lacks_key || (is_full && line.filled == 1) ||
                   (line.cells == 1 && qres_cell_has(line.label, ':'))
               ? QRES_EXTRA_WORDS
               : QRES_EXTRA_NONE;
}

/*
 * A line with all cells is stored among the malformed rows only if a writer
 * took it for a footer, or if its timestamp is in another column.
 */
static bool is_untimed_footer(const struct qres_dialect *dialect,
                              struct qres_cell text) {
    struct qres_cell cell;
    bool lacks_time = false;
    uint32_t count = 0;

    text = qres_row_is_quoted(text) ? qres_cell_bare(text) : text;
    for (; qres_line_next_bare(&text, dialect->separator, &cell); count++) {
        if (qres_cell_role_of(cell) == QRES_ROLE_DATE ||
            qres_cell_has(cell, '"')) {
            return false;
        }
        lacks_time |=
            !qres_cell_has_digit(cell) &&
            ((count == 0 && dialect->leads_with_value) ||
             qres_cell_starts_time_name(qres_dialect_column(dialect, count)));
    }
    return lacks_time && count > 1 && count == dialect->columns;
}

/* Whether a line without an ending is no more than the beginning of a row. */
static bool is_unfinished(const struct qres_dialect *dialect,
                          struct qres_cell line) {
    const struct qres_cut cut = {dialect->separator, false, true};
    struct qres_row row;
    bool is_open = false;

    (void)qres_row_cut(&row, &cut, line.text, line.size, NULL, 0);
    for (size_t i = 0; i < line.size; i++) {
        is_open ^= line.text[i] == '"';
    }
    if (dialect->rewrite_kind == QRES_REWRITE_SPACES && row.cells == 1) {
        return qres_row_count_cells(line, QRES_BLANKS) < dialect->columns;
    }
    return row.irregular ? is_open : row.cells <= dialect->columns;
}

/* An unfinished object of an array is in its envelope, or means truncation. */
static enum qres_extra classify_json(struct qres_cell text, bool is_last) {
    struct json_scanner scanner = {text, 0, JSON_TRAILING_COMMAS};

    if (qres_line_marker_size(text) != 0 && !qres_cell_has(text, '\x1b')) {
        return QRES_EXTRA_FOOTER;
    }
    if (!qres_cell_has(text, '{') && !qres_cell_has(text, '"')) {
        return is_prose(text) || qres_cell_has_only(text, "[],`~-=")
                   ? QRES_EXTRA_WORDS
                   : QRES_EXTRA_NONE;
    }
    return is_last && json_token_value(&scanner).kind == JSON_TOKEN_END
               ? QRES_EXTRA_UNFINISHED
               : QRES_EXTRA_NONE;
}

/* Without a byte order mark, a line ending, zero bytes and Ctrl-Z. */
static struct qres_cell trim_extra(struct qres_cell line) {
    line = qres_line_unmarked(line);
    while (line.size != 0 && line.text[line.size - 1] < ' ' &&
           line.text[line.size - 1] != '\t') {
        line.size--;
    }
    return line;
}

bool qres_preamble_has_line(const struct qres_dialect *dialect,
                            struct qres_cell text, bool is_prefix) {
    text = trim_extra(text);
    for (size_t at = 0; at < dialect->head.size;) {
        struct qres_cell line = trim_extra(
            qres_text_next_line(qres_buffer_view(&dialect->head), &at));

        line.size = is_prefix && line.size > text.size ? text.size : line.size;
        if (qres_cell_same(line, text)) {
            return true;
        }
    }
    return false;
}

enum qres_extra qres_extra_classify(const struct qres_dialect *dialect,
                                    struct qres_cell line) {
    struct qres_cell text = trim_extra(line);
    bool is_last = qres_cell_byte(line, line.size - 1) != '\n' &&
                   line.size < QRES_TABLE_LINE_MAX;
    enum qres_extra kind = QRES_EXTRA_NONE;

    if (qres_cell_is_blank(text)) {
        return QRES_EXTRA_RULE;
    }
    if (dialect->json_depth != 0) {
        return classify_json(qres_cell_trim(text, "\x1b\x1e\t\r\n ", ""),
                             is_last &&
                                 !qres_kind_is_array(dialect->rewrite_kind));
    }
    if (dialect->columns > 1) {
        /* A merge quotes a line that would otherwise become a row. */
        text = qres_row_is_quoted(text) ? qres_cell_bare(text) : text;
        /* Aligned text marks the lines that it keeps as they are. */
        kind = classify_text(dialect, qres_cell_byte(text, 0) == '\x1b'
                                          ? qres_cell_trim(text, "\x1b\t", "")
                                          : text);
    }
    if (kind != QRES_EXTRA_NONE) {
        return kind;
    }
    if (qres_preamble_has_line(dialect, text, false)) {
        return QRES_EXTRA_HEAD;
    }
    return is_last && dialect->columns != 0 && is_unfinished(dialect, line)
               ? QRES_EXTRA_UNFINISHED
               : QRES_EXTRA_NONE;
}

bool qres_line_is_footer(const struct qres_dialect *dialect,
                         struct qres_cell line) {
    enum qres_extra kind = qres_extra_classify(dialect, line);

    return kind == QRES_EXTRA_RULE || kind == QRES_EXTRA_TOTAL ||
           kind == QRES_EXTRA_FOOTER;
}

bool qres_line_is_final_footer(const struct qres_dialect *dialect,
                               struct qres_cell line) {
    return dialect->json_depth == 0 &&
           dialect->rewrite_kind != QRES_REWRITE_LAYOUT &&
           is_untimed_footer(dialect, trim_extra(line)) &&
           qres_extra_classify(dialect, line) == QRES_EXTRA_NONE;
}

bool qres_line_is_extra(const struct qres_dialect *dialect,
                        struct qres_cell line) {
    struct qres_dialect original = *dialect;
    struct qres_buffer text = {0};
    bool is_extra;

    if (dialect->rewrite_kind != QRES_REWRITE_LAYOUT || line.size == 0) {
        return qres_extra_classify(dialect, line) != QRES_EXTRA_NONE ||
               qres_line_is_final_footer(dialect, line);
    }
    if (line.text[0] != QRES_LAYOUT_MALFORMED) {
        return line.text[0] == QRES_LAYOUT_HEAD;
    }
    original.columns--;
    is_extra =
        qres_layout_put_unescaped(&text, qres_cell_after(line, 1)) == QRES_OK &&
        qres_extra_classify(&original, qres_buffer_view(&text)) !=
            QRES_EXTRA_NONE;
    qres_buffer_free(&text);
    return is_extra;
}
