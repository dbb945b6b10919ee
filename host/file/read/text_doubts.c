/*
 * text_doubts.c: classifies the cells of a text column, and words the warning.
 *
 * Module: file/read. Rules: spec/inference.md.
 */
#include "file_read_private.h"

#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "column_numbers.h"
#include "column_role.h"
#include "file_meanings.h"
#include "number_text.h"
#include "text_csv.h"
#include "text_time.h"
#include "unconverted.h"
#include "utf8.h"

#define SETTLED_CELLS 64 /* of ordinary text, after which a column is text */
#define SUFFIX_MAX    16 /* bytes of an unknown unit */
#define ROW_CELLS_MAX 16 /* that are examined */

void text_doubts_quote(struct qres_cell text,
                       char out[TEXT_DOUBTS_QUOTE_SIZE]) {
    size_t size =
        utf8_prefix_size(text.text, text.size, TEXT_DOUBTS_QUOTE_SIZE - 1);

    for (size_t i = 0; i < size; i++) {
        uint8_t byte = text.text[i];

        out[i] = (char)(byte < ' ' || byte == 0x7f ? '?' : byte);
    }
    out[size] = '\0';
}

/* ---- one cell ----------------------------------------------------------- */

static bool read_any_number(struct qres_number_text *figure,
                            struct qres_cell cell) {
    char number[QRES_SHAPE_CELL_MAX];

    return qres_number_text_read(figure, cell, false, number) ||
           qres_number_text_read(figure, cell, true, number);
}

static enum text_class classify_number(const struct qres_number_text *figure,
                                       const struct qres_meaning *meaning,
                                       struct qres_cell cell) {
    bool has_comma = memchr(cell.text, ',', cell.size) != NULL;

    /* Codes such as 12A and 12E4, and values with a flag such as +0085,5. */
    if (figure->tight || (figure->exponent && !figure->scaled) ||
        (figure->lead && has_comma)) {
        return TEXT_CLASS_OTHER;
    }
    if (!qres_number_text_same_unit(figure->unit, meaning->unit)) {
        return TEXT_CLASS_UNIT;
    }
    return has_comma || figure->marked ? TEXT_CLASS_MARKED : TEXT_CLASS_NUMBER;
}

/* An integer with a word, such as "2nd floor", is ordinary text. */
static bool has_suffix(struct qres_cell cell) {
    struct qres_cell number = cell;
    struct qres_number_text figure;

    while (number.size != 0 && !is_ascii_digit(number.text[number.size - 1])) {
        number.size--;
    }
    return cell.size - number.size <= SUFFIX_MAX &&
           read_any_number(&figure, number) && figure.decimals != 0;
}

/* A line that was quoted as a whole, or split at the wrong delimiter. */
static bool is_whole_row(struct qres_cell line) {
    uint8_t separator = qres_line_guess_separator(line);
    struct qres_cell cell;
    uint32_t cells = 0;
    uint32_t values = 0;

    if (is_byte_in(line.text[0], "$![{")) {
        return false; /* NMEA and JSON */
    }
    while (cells < ROW_CELLS_MAX &&
           qres_line_next_bare(&line, separator, &cell)) {
        cells += cell.size != 0;
        values += qres_role_is_value(qres_cell_role_of(cell));
    }
    return values >= (separator == QRES_BLANKS ? 4 : 2) &&
           values * 3 >= cells * 2;
}

static enum text_class classify_text(const struct text_doubts *doubts,
                                     const struct qres_meaning *meaning,
                                     struct qres_cell cell) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    struct qres_number_text figure;
    struct qres_shape shape;

    if (read_any_number(&figure, cell)) {
        return classify_number(&figure, meaning, cell);
    }
    if (read_any_number(&figure, qres_number_text_lead_sign(cell, room))) {
        return TEXT_CLASS_NEGATIVE;
    }
    if (has_suffix(cell)) {
        return TEXT_CLASS_SUFFIX;
    }
    if (qres_meaning_find_time(cell, &shape)) {
        return TEXT_CLASS_TIME;
    }
    return doubts->may_have_rows && is_whole_row(cell) ? TEXT_CLASS_ROW
                                                       : TEXT_CLASS_OTHER;
}

static bool is_total(struct qres_cell cell) {
    static const char *const words[] = {
        "total",  "totals",  "grand total", "sum",    "summe",
        "gesamt", "average", "mean",        "totale", "合計"};

    cell.size -= cell.text[cell.size - 1] == ':';
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (scalar_is_word(cell, words[i])) {
            return true;
        }
    }
    return false;
}

/* ---- a column ----------------------------------------------------------- */

static void open_doubts(struct text_doubts *doubts,
                        const struct file_meanings *meanings, uint32_t column,
                        struct qres_cell name) {
    struct qres_meaning named = {0};

    qres_meaning_heed(&named, name.text, name.size);
    doubts->is_open = true;
    if (!doubts->has_role) {
        doubts->has_role = true;
        doubts->has_key_name = qres_column_is_identifier(name) ||
                               qres_column_role(name, false) == QRES_ROLE_TIME;
    }
    doubts->is_padded =
        meanings->known.of[column].is_padded && !doubts->has_key_name;
    doubts->is_mixed = meanings->known.of[column].mixed;
    doubts->is_identifier = doubts->has_key_name || named.exact;
    doubts->is_settled = file_meanings_has_digit_strings(meanings, column);
    doubts->is_mark_ambiguous = file_meanings_doubts_mark(meanings, column);
    doubts->may_have_rows = !meanings->known.is_json;
    for (uint32_t i = 0; doubts->may_have_rows && i < meanings->count; i++) {
        doubts->may_have_rows = meanings->known.of[i].kind <= QRES_MEANING_TEXT;
    }
}

static uint64_t count_classified(const struct text_doubts *doubts) {
    uint64_t all = 0;

    for (unsigned i = 0; i < TEXT_CLASS_COUNT; i++) {
        all += doubts->counts[i];
    }
    return all;
}

static bool is_example(const struct text_doubts *doubts, enum text_class kind,
                       struct qres_cell cell) {
    return qres_cell_same(cell, qres_cell_of(doubts->examples[kind]));
}

static void note_variety(struct text_doubts *doubts, enum text_class kind,
                         struct qres_cell cell) {
    bool is_new = cell.size != 0 && !is_example(doubts, kind, cell);

    doubts->has_several_integers |= is_new && kind == TEXT_CLASS_NUMBER;
    doubts->has_several_words |= is_new && kind == TEXT_CLASS_OTHER;
}

static void settle(struct text_doubts *doubts) {
    uint64_t others = doubts->counts[TEXT_CLASS_OTHER];

    doubts->is_settled |= doubts->has_several_words && !doubts->is_mixed &&
                          others >= SETTLED_CELLS &&
                          others * 2 > count_classified(doubts);
}

/* Whether the cell may be truncated as an example, or equal an altered one. */
static bool may_differ_as_example(struct qres_cell cell) {
    return cell.size + 4 >= TEXT_DOUBTS_QUOTE_SIZE || qres_cell_has(cell, '?');
}

unsigned text_doubts_add(struct text_doubts *doubts,
                         const struct file_meanings *meanings, uint32_t column,
                         struct qres_cell name, struct qres_cell cell) {
    const struct qres_meaning *meaning = &meanings->known.of[column];
    enum text_class found;

    if (!doubts->is_open) {
        open_doubts(doubts, meanings, column, name);
    }
    cell = qres_number_text_bare(cell);
    if (cell.size == 0) {
        return CELL_EFFECT_NONE;
    }
    doubts->last[0] = '\0';
    if (column == 0 && !doubts->may_have_rows && is_total(cell)) {
        doubts->totals++;
        text_doubts_quote(cell, doubts->last);
    }
    if (doubts->is_settled || qres_meaning_is_null_marker(cell) ||
        (doubts->may_have_rows &&
         (cell.text[0] == '#' || qres_line_marker_size(cell) != 0))) {
        return doubts->last[0] != '\0' ? CELL_EFFECT_VARIES : CELL_EFFECT_TEXT;
    }
    found = is_example(doubts, TEXT_CLASS_OTHER, cell)
                ? TEXT_CLASS_OTHER
                : classify_text(doubts, meaning, cell);
    /* In a table with both marks, the comma is the more telling example. */
    if (doubts->counts[found]++ == 0 ||
        (found == TEXT_CLASS_MARKED &&
         strchr(doubts->examples[found], ',') == NULL &&
         memchr(cell.text, ',', cell.size) != NULL)) {
        text_doubts_quote(cell, doubts->examples[found]);
    }
    note_variety(doubts, found, cell);
    settle(doubts);
    return doubts->last[0] != '\0' ||
                   (found != TEXT_CLASS_OTHER && may_differ_as_example(cell))
               ? CELL_EFFECT_VARIES
               : CELL_EFFECT_CLASS + (unsigned)found;
}

uint64_t text_doubts_repeat(struct text_doubts *doubts,
                            const uint32_t *repeats) {
    uint32_t filled = repeats[CELL_EFFECT_TEXT];
    int64_t others;
    int64_t lacking;

    _Static_assert(CELL_EFFECT_CLASS + TEXT_CLASS_COUNT == CELL_EFFECT_VARIES,
                   "an effect for each class");
    for (unsigned i = 0; i < TEXT_CLASS_COUNT; i++) {
        filled += repeats[CELL_EFFECT_CLASS + i];
        doubts->counts[i] +=
            doubts->is_settled ? 0 : repeats[CELL_EFFECT_CLASS + i];
    }
    if (filled != 0) {
        doubts->last[0] = '\0';
    }
    settle(doubts);
    if (doubts->is_settled || doubts->is_mixed || !doubts->has_several_words) {
        return UINT64_MAX;
    }
    /* Counting stops at the cell that settles the column. */
    others = (int64_t)doubts->counts[TEXT_CLASS_OTHER];
    lacking = (int64_t)count_classified(doubts) - 2 * others + 1;
    return (uint64_t)(lacking > SETTLED_CELLS - others
                          ? lacking
                          : SETTLED_CELLS - others);
}

void text_doubts_move(struct text_doubts *to, struct text_doubts *from) {
    if (!to->is_open) {
        *to = *from;
    } else if (from->is_open) {
        for (unsigned i = 0; i < TEXT_CLASS_COUNT; i++) {
            if (to->counts[i] == 0) {
                memcpy(to->examples[i], from->examples[i],
                       sizeof to->examples[i]);
            }
            to->counts[i] += from->counts[i];
            note_variety(to, (enum text_class)i,
                         qres_cell_of(from->examples[i]));
        }
        to->has_several_integers |= from->has_several_integers;
        to->has_several_words |= from->has_several_words;
        to->totals += from->totals;
        memcpy(to->last, from->last, sizeof to->last);
        to->is_settled |= from->is_settled;
        to->is_padded |= from->is_padded;
    }
    *from = (struct text_doubts){.has_role = from->has_role,
                                 .has_key_name = from->has_key_name};
}

/* ---- the warning -------------------------------------------------------- */

/* The class that keeps the column from being values, or TEXT_CLASS_COUNT. */
static enum text_class find_obstacle(const struct text_doubts *doubts) {
    const uint64_t *counts = doubts->counts;
    uint64_t all = count_classified(doubts);
    uint64_t measured = counts[TEXT_CLASS_MARKED] + counts[TEXT_CLASS_UNIT] +
                        counts[TEXT_CLASS_NEGATIVE] + counts[TEXT_CLASS_SUFFIX];
    uint64_t numbers = measured + counts[TEXT_CLASS_NUMBER];
    enum text_class most = TEXT_CLASS_OTHER;

    if (counts[TEXT_CLASS_ROW] * 2 > all) {
        return TEXT_CLASS_ROW;
    }
    /* One repeated word among readings may be null; beside 0, it is a flag. */
    if (counts[TEXT_CLASS_OTHER] > 1 && !doubts->has_several_words &&
        (measured != 0 || doubts->has_several_integers)) {
        all -= counts[TEXT_CLASS_OTHER];
    }
    /* Integers among words are more often codes than decimals are. */
    if (doubts->is_identifier ||
        (measured * 2 > numbers ? numbers * 2 < all : numbers * 4 < all * 3)) {
        return TEXT_CLASS_COUNT;
    }
    for (unsigned i = TEXT_CLASS_NEGATIVE; i < TEXT_CLASS_OTHER; i++) {
        most = counts[i] > counts[most] ? (enum text_class)i : most;
    }
    if (counts[most] != 0) {
        return most;
    }
    if (counts[TEXT_CLASS_TIME] != 0) {
        return TEXT_CLASS_TIME;
    }
    return doubts->is_mark_ambiguous && counts[TEXT_CLASS_MARKED] != 0
               ? TEXT_CLASS_MARKED
               : TEXT_CLASS_COUNT;
}

/* The class that keeps the column from being timestamps, likewise. */
static enum text_class find_time_obstacle(const struct text_doubts *doubts) {
    if (doubts->counts[TEXT_CLASS_TIME] * 2 > count_classified(doubts)) {
        for (unsigned i = TEXT_CLASS_COUNT; i-- > 0;) {
            if (i != TEXT_CLASS_TIME && doubts->counts[i] != 0) {
                return (enum text_class)i;
            }
        }
    }
    return TEXT_CLASS_COUNT;
}

#define CHOOSE_TYPE "choose integer, real or text" TEXT_DOUBTS_TYPE_REMEDY

static const char *explain_obstacle(enum text_class obstacle) {
    static const char *const reasons[TEXT_CLASS_COUNT] = {
        [TEXT_CLASS_MARKED] =
            "have an ambiguous decimal mark; choose real for decimals, "
            "integer for thousands, or text" TEXT_DOUBTS_TYPE_REMEDY,
        [TEXT_CLASS_NEGATIVE] =
            "may be negative numbers; to read them so, "
            "choose integer or real" TEXT_DOUBTS_TYPE_REMEDY,
        [TEXT_CLASS_UNIT] =
            "differ from the others in their unit; " CHOOSE_TYPE,
        [TEXT_CLASS_SUFFIX] = "have an unknown unit or other text after the "
                              "number; remove it from" TEXT_DOUBTS_INPUT_REMEDY,
        [TEXT_CLASS_ROW] = "contain whole rows; correct the quotes or "
                           "delimiters in" TEXT_DOUBTS_INPUT_REMEDY};

    return reasons[obstacle] != NULL ? reasons[obstacle]
                                     : "are not numbers; " CHOOSE_TYPE;
}

/* Dates with a time of day that no format fits, below the name of a time. */
static bool has_unknown_times(const struct text_doubts *doubts,
                              const char *name) {
    struct qres_cell example = qres_cell_of(doubts->examples[TEXT_CLASS_OTHER]);
    char format[1][QRES_MOMENT_FORMAT_SIZE];

    return doubts->counts[TEXT_CLASS_OTHER] == count_classified(doubts) &&
           example.size >= strlen("1/1/25 00:00") &&
           qres_cell_has(example, ':') &&
           qres_cell_role_of(example) == QRES_ROLE_DATE &&
           qres_column_role(qres_cell_of(name), false) == QRES_ROLE_TIME &&
           qres_moment_guess(example, format, 1) == 0;
}

bool text_doubts_describe(const struct text_doubts *doubts, const char *name,
                          char *text, size_t size) {
    enum text_class obstacle = find_time_obstacle(doubts);
    const char *reason =
        "are not timestamps; choose time or text" TEXT_DOUBTS_TYPE_REMEDY;

    if (has_unknown_times(doubts, name)) {
        (void)snprintf(text, size,
                       "column \"%s\" is read as text because cells such as "
                       "\"%s\" have an unknown time format; specify the "
                       "format, or choose text" TEXT_DOUBTS_TYPE_REMEDY,
                       name, doubts->examples[TEXT_CLASS_OTHER]);
        return true;
    }
    if (doubts->is_settled || count_classified(doubts) == 0) {
        return false;
    }
    if (doubts->is_padded) {
        (void)snprintf(text, size,
                       "column \"%s\" is read as text because some of its "
                       "numbers have leading zeros; " CHOOSE_TYPE,
                       name);
        return true;
    }
    if (obstacle == TEXT_CLASS_COUNT) {
        obstacle = find_obstacle(doubts);
        if (obstacle == TEXT_CLASS_COUNT) {
            return false;
        }
        reason = explain_obstacle(obstacle);
    }
    (void)snprintf(text, size,
                   "column \"%s\" is read as text because cells such as "
                   "\"%s\" %s",
                   name, doubts->examples[obstacle], reason);
    return true;
}

bool text_doubts_describe_total(const struct text_doubts *doubts,
                                const char *name, char *text, size_t size) {
    if (doubts->totals != 1 || doubts->last[0] == '\0' ||
        count_classified(doubts) < 3) {
        return false;
    }
    (void)snprintf(text, size,
                   "the last row has \"%s\" in column \"%s\" and may summarise "
                   "the others, but is read as data; filter it out, or remove "
                   "it from" TEXT_DOUBTS_INPUT_REMEDY,
                   doubts->last, name);
    return true;
}
