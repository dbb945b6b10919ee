/*
 * meaning_counts.c: from the cells of a table to what its columns mean.
 *
 * Module: text/codec. Cells are counted by what they look like, and the counts
 * of all tell the answer: it is the same whatever the order of the rows and
 * wherever groups end. Rare words among numbers are null, but any other value
 * makes the column text.
 */
#include "text_codec_private.h"

#include <string.h>

#include "column_role.h"
#include "meaning.h"
#include "number_text.h"

/* One in so many is a slip. */
#define SLIP 250
/* Fewer than so many last digits are flags of quality, not decimals. */
#define TAILS_MIN 6
/* So many names or words, and an eighth of all: it is a column of them. */
#define NAMES_MIN 256

/* ---- a cell ------------------------------------------------------------- */

static void add(struct qres_meaning_counts *counts,
                enum qres_meaning_count clue, bool is_there, uint64_t weight) {
    counts->count[clue] += is_there ? weight : 0;
}

/* The majority vote of Boyer and Moore: two different units cancel out. */
void qres_meaning_count_unit(struct qres_meaning_counts *counts, uint8_t unit,
                             uint64_t weight) {
    uint64_t cancelled = 2 * counts->count[COUNT_OTHER_UNIT];
    uint64_t all = counts->count[COUNT_UNIT];
    uint64_t lead = all > cancelled ? all - cancelled : 0;

    if (!qres_number_text_same_unit(counts->unit, unit)) {
        counts->count[COUNT_OTHER_UNIT] += weight < lead ? weight : lead;
        counts->unit = weight > lead ? unit : counts->unit;
    }
    counts->count[COUNT_UNIT] += weight;
}

static void note_unit(struct qres_meaning_counts *counts,
                      const struct qres_number_text *figure, uint64_t weight) {
    add(counts, COUNT_NO_UNIT, figure->unit == 0, weight);
    add(counts, COUNT_LOOSE, figure->tight, weight);
    if (figure->unit != 0) {
        qres_meaning_count_unit(counts, figure->unit, weight);
    }
}

/* An integer that int64 does not hold. */
static bool is_huge(const char *text) {
    static const char most[] = "9223372036854775807";
    size_t size = strlen(text += text[0] == '-');

    return size > 19 || (size == 19 && strcmp(text, most) > 0);
}

/* What both readings have in common. */
static void note_figure(struct qres_meaning_counts *counts,
                        const struct qres_number_text *figure, const char *text,
                        uint64_t weight) {
    bool whole = figure->decimals == 0 && !figure->exponent;
    /* 007 may name something, 08.30 may be a time; 021.5 and +0021 are as wide
     * as a logger makes them. */
    bool is_label = figure->lead && !figure->sign &&
                    (whole || (figure->whole == 2 && figure->decimals == 2));

    add(counts, COUNT_NUMBER, true, weight);
    add(counts, COUNT_DECIMALS, figure->infinite || figure->exponent, weight);
    if (figure->infinite) {
        return;
    }
    note_unit(counts, figure, weight);
    add(counts, COUNT_E, figure->exponent && figure->scaled, weight);
    add(counts, COUNT_BARE_E, figure->exponent && !figure->scaled, weight);
    add(counts, COUNT_LABEL, is_label, weight);
    if (is_label && figure->whole > counts->padded_width) {
        counts->padded_width = figure->whole;
    }
    add(counts, COUNT_HUGE, whole && is_huge(text), weight);
}

static void note_comma(struct qres_meaning_counts *counts,
                       const struct qres_number_text *figure, uint64_t weight) {
    add(counts, COUNT_COMMA, true, weight);
    add(counts, COUNT_DECIMALS, figure->decimals != 0, weight);
    add(counts, COUNT_PADDED, figure->lead, weight);
    add(counts, COUNT_COMMA_1, figure->decimals == 1, weight);
    if (figure->decimals == 1) {
        counts->tails |= (uint16_t)(1u << figure->last);
    }
}

/* With or without quotes and spaces around it. */
static bool is_name(struct qres_cell name, struct qres_cell cell) {
    while (cell.size > name.size && strchr("\" ", cell.text[0]) != NULL) {
        cell.text++;
        cell.size--;
    }
    while (cell.size > name.size &&
           strchr("\" ", cell.text[cell.size - 1]) != NULL) {
        cell.size--;
    }
    return name.size != 0 && cell.size == name.size &&
           memcmp(cell.text, name.text, name.size) == 0;
}

/* Whether a marker for null would be a value in a column of text. */
static bool may_be_value(struct qres_cell marker, bool is_json) {
    struct qres_cell bare =
        qres_cell_trim(qres_number_text_bare(marker), "-", "");

    if (is_json) {
        return qres_cell_byte(marker, 0) == '"';
    }
    return qres_number_text_bare(marker).size != 0 &&
           !scalar_is_word(bare, "nan");
}

void qres_meaning_count_cell(struct qres_meaning_counts *counts,
                             struct qres_cell cell, uint64_t weight) {
    char text[2][QRES_SHAPE_CELL_MAX];
    struct qres_number_text point;
    struct qres_number_text comma;
    struct qres_shape time;
    bool is_point;
    bool is_comma;
    bool is_string = counts->is_json && cell.size != 0 && cell.text[0] == '"';

    if (qres_meaning_is_null_marker(cell)) {
        counts->names += may_be_value(cell, counts->is_json) ? weight : 0;
        return;
    }
    if (is_name(counts->name, cell)) {
        counts->names += weight;
        return;
    }
    is_point = qres_number_text_read(&point, cell, false, text[0]);
    is_comma = (!is_point || point.marked || point.grouped) &&
               qres_number_text_read(&comma, cell, true, text[1]);
    if (!is_point && !is_comma) {
        add(counts,
            !qres_cell_has_digit(cell)            ? COUNT_WORD
            : qres_meaning_find_time(cell, &time) ? COUNT_TIME
                                                  : COUNT_OTHER,
            true, weight);
        return;
    }
    add(counts, COUNT_STRING, is_string, weight);
    note_figure(counts, is_point ? &point : &comma, text[!is_point], weight);
    add(counts, COUNT_GROUPED,
        is_point != is_comma && (is_point ? point : comma).has_other_mark,
        weight);
    if (is_point && is_comma) {
        add(counts, COUNT_COMMA_3, comma.marked, weight);
        add(counts, COUNT_POINT_3, point.marked && !comma.marked, weight);
    } else if (is_comma) {
        note_comma(counts, &comma, weight);
    } else if (point.marked) {
        add(counts, COUNT_POINT, true, weight);
        add(counts, COUNT_DECIMALS, point.decimals != 0, weight);
    } else {
        add(counts, COUNT_POINT, point.has_other_mark, weight);
        add(counts, COUNT_HUNDREDS, point.whole == 3, weight);
    }
}

bool qres_meaning_counts_are_settled(const struct qres_meaning_counts *counts) {
    uint64_t names = counts->count[COUNT_OTHER] + counts->count[COUNT_WORD];

    return names >= NAMES_MIN && names > counts->count[COUNT_NUMBER] / 8;
}

/* ---- what follows ------------------------------------------------------- */

/* More than a slip. */
static bool is_common(const struct qres_meaning_counts *counts,
                      enum qres_meaning_count clue) {
    uint64_t all = counts->count[COUNT_NUMBER] + counts->count[COUNT_TIME] +
                   counts->count[COUNT_WORD] + counts->count[COUNT_OTHER];

    return counts->count[clue] > all / SLIP;
}

/* Of two that exclude each other: 1, 2, 3 for both, or 0. */
static unsigned choose_of(const struct qres_meaning_counts *counts,
                          enum qres_meaning_count first,
                          enum qres_meaning_count second) {
    unsigned common = (is_common(counts, first) ? 1u : 0u) +
                      (is_common(counts, second) ? 2u : 0u);

    return common != 0                  ? common
           : counts->count[first] != 0  ? 1
           : counts->count[second] != 0 ? 2
                                        : 0;
}

/* "85,1" in a table cut by commas may be a value and its quality. */
static bool has_flags(const struct qres_meaning_counts *counts) {
    unsigned tails = 0;

    for (unsigned i = 0; i < 10; i++) {
        tails += counts->tails >> i & 1u;
    }
    return is_common(counts, COUNT_PADDED) ||
           (is_common(counts, COUNT_COMMA_1) && tails < TAILS_MIN);
}

static bool may_have_flags(const struct qres_meaning_counts *counts,
                           const struct qres_marks *marks) {
    return marks->separator == ',' && marks->known != ',' &&
           choose_of(counts, COUNT_POINT, COUNT_COMMA) == 2 &&
           has_flags(counts);
}

void qres_meaning_counts_mark(const struct qres_meaning_counts *counts,
                              struct qres_marks *marks) {
    unsigned mark = choose_of(counts, COUNT_POINT, COUNT_COMMA);
    /* 950 beside "1,900" */
    bool has_thousands = mark == 0 && marks->separator == ',' &&
                         counts->count[COUNT_COMMA_3] != 0 &&
                         counts->count[COUNT_HUNDREDS] != 0;

    if (is_common(counts, COUNT_OTHER)) {
        return;
    }
    marks->points |= mark == 1 || has_thousands;
    if (may_have_flags(counts, marks)) {
        marks->flags = true;
    } else {
        marks->commas |= mark == 2;
    }
}

uint8_t qres_marks_shown(const struct qres_marks *marks) {
    if (marks->points == marks->commas) {
        return 0;
    }
    return marks->commas ? ',' : '.';
}

enum qres_mark_doubt
qres_meaning_counts_doubt(const struct qres_meaning_counts *counts,
                          const struct qres_marks *marks) {
    bool by_semicolons = marks->separator == ';';
    bool by_commas = marks->separator == ',';

    /* Points in other columns may belong to versions, times or positions. */
    if (marks->known != 0 || marks->commas || (marks->points && by_commas) ||
        counts->count[COUNT_POINT] != 0 || is_common(counts, COUNT_OTHER) ||
        counts->count[COUNT_STRING] != 0) {
        return QRES_MARK_SURE;
    }
    if (may_have_flags(counts, marks)) {
        return QRES_MARK_OPEN;
    }
    switch (choose_of(counts, COUNT_POINT_3, COUNT_COMMA_3)) {
    case 1:
        return (by_semicolons && !marks->points) || marks->flags ||
                       (!by_commas && is_common(counts, COUNT_HUNDREDS))
                   ? QRES_MARK_OPEN
                   : QRES_MARK_USUAL;
    case 2:
        return by_semicolons || marks->points ? QRES_MARK_USUAL
                                              : QRES_MARK_OPEN;
    default:
        return QRES_MARK_SURE;
    }
}

/* Whether the decimal mark is a comma; false if that is doubtful. */
static bool settle_marks(const struct qres_meaning_counts *counts,
                         const struct qres_marks *marks, bool *comma) {
    bool by_commas = marks->separator == ',';

    *comma = false;
    switch (choose_of(counts, COUNT_POINT, COUNT_COMMA)) {
    case 1:
        return true;
    case 2:
        *comma = true;
        return !may_have_flags(counts, marks);
    case 3:
        return false;
    default:
        break;
    }
    switch (choose_of(counts, COUNT_POINT_3, COUNT_COMMA_3)) {
    case 1:
        *comma = marks->commas && !(by_commas && marks->points);
        /* Between semicolons, 950 and 1.020 may well be close. */
        return *comma ? !marks->points
                      : marks->points || marks->separator != ';' ||
                            !is_common(counts, COUNT_HUNDREDS);
    case 2:
        *comma = !marks->points && (marks->commas || marks->separator == ';');
        return *comma || (!marks->commas && (by_commas || marks->points));
    case 3:
        return false;
    default:
        return true;
    }
}

/*
 * 25.212 among 20,3 is thousands or has another decimal mark. Only a cell such
 * as 1.237,5 tells, or the quotes of "1,234" in a comma-delimited table.
 */
static bool has_unproven_thousands(const struct qres_meaning_counts *counts,
                                   const struct qres_marks *marks, bool comma) {
    enum qres_meaning_count doubtful = comma ? COUNT_POINT_3 : COUNT_COMMA_3;
    bool has_decimals =
        counts->count[comma ? COUNT_COMMA : COUNT_POINT] +
            counts->count[comma ? COUNT_COMMA_3 : COUNT_POINT_3] !=
        0;

    return counts->count[doubtful] != 0 && has_decimals &&
           counts->count[COUNT_GROUPED] == 0 &&
           (comma || marks->separator != ',');
}

static bool is_doubtful(const struct qres_meaning_counts *counts,
                        bool is_real) {
    bool is_exponent = counts->count[COUNT_E] + counts->count[COUNT_POINT] +
                           counts->count[COUNT_COMMA] !=
                       0;

    return is_common(counts, COUNT_OTHER) ||
           is_common(counts, COUNT_OTHER_UNIT) ||
           (!is_real && counts->count[COUNT_HUGE] != 0) ||
           (!is_real && is_common(counts, COUNT_LOOSE)) ||
           (is_common(counts, COUNT_UNIT) &&
            is_common(counts, COUNT_NO_UNIT)) ||
           (is_common(counts, COUNT_BARE_E) && !is_exponent);
}

static bool has_fractions(const struct qres_meaning_counts *counts,
                          bool comma) {
    return counts->count[COUNT_DECIMALS] != 0 ||
           counts->count[comma ? COUNT_COMMA_3 : COUNT_POINT_3] != 0;
}

static void decide_number(const struct qres_meaning_counts *counts,
                          const struct qres_marks *marks,
                          struct qres_meaning *meaning) {
    bool is_sure = settle_marks(counts, marks, &meaning->comma);
    bool is_real = has_fractions(counts, meaning->comma);

    meaning->kind = is_real ? QRES_MEANING_REAL : QRES_MEANING_INTEGER;
    meaning->is_ungrouped =
        has_unproven_thousands(counts, marks, meaning->comma);
    if (meaning->is_ungrouped &&
        is_common(counts, meaning->comma ? COUNT_POINT_3 : COUNT_COMMA_3)) {
        is_sure = false;
    }
    if (!is_sure || is_doubtful(counts, is_real)) {
        meaning->kind = QRES_MEANING_TEXT;
    } else if (is_common(counts, COUNT_LABEL)) {
        meaning->kind = QRES_MEANING_TEXT;
        meaning->is_padded = !is_common(counts, COUNT_WORD);
    } else if (is_common(counts, COUNT_WORD)) {
        meaning->kind = QRES_MEANING_TEXT;
        meaning->mixed = true;
        meaning->exact = !is_real;
    } else if (counts->count[COUNT_EPOCH] != 0 &&
               !is_common(counts, COUNT_UNIT)) {
        meaning->has_fraction = is_real;
        meaning->kind = QRES_MEANING_TIME;
        meaning->epoch = true;
        meaning->digits = counts->digits;
    }
    if (is_common(counts, COUNT_UNIT)) {
        meaning->unit = counts->unit;
    }
}

void qres_meaning_counts_decide(const struct qres_meaning_counts *counts,
                                const struct qres_marks *marks,
                                struct qres_meaning *meaning) {
    bool has_names = counts->count[COUNT_OTHER] + counts->count[COUNT_WORD] +
                         counts->names !=
                     0;

    memset(meaning, 0, sizeof *meaning);
    if (is_common(counts, COUNT_TIME)) {
        meaning->kind =
            is_common(counts, COUNT_NUMBER) || is_common(counts, COUNT_OTHER)
                ? QRES_MEANING_TEXT
                : QRES_MEANING_TIME;
    } else if (counts->count[COUNT_NUMBER] != 0) {
        decide_number(counts, marks, meaning);
    } else {
        meaning->kind = has_names ? QRES_MEANING_TEXT : QRES_MEANING_EMPTY;
    }
}

/* ---- values that a type would lose -------------------------------------- */

bool qres_meaning_counts_have_strays(const struct qres_meaning_counts *counts,
                                     const struct qres_meaning *meaning) {
    const uint64_t *count = counts->count;
    bool comma = meaning->comma;

    return count[COUNT_OTHER] + count[COUNT_TIME] + count[COUNT_OTHER_UNIT] +
                   count[comma ? COUNT_POINT : COUNT_COMMA] !=
               0 ||
           (meaning->unit == 0 && count[COUNT_UNIT] != 0) ||
           (meaning->is_ungrouped &&
            count[comma ? COUNT_POINT_3 : COUNT_COMMA_3] != 0);
}

uint64_t
qres_meaning_counts_non_times(const struct qres_meaning_counts *counts) {
    const uint64_t *count = counts->count;

    return count[COUNT_OTHER] +
           (count[COUNT_TIME] != 0 ? count[COUNT_NUMBER] : 0);
}

/*
 * Whether leading zeros belong to the values. Unless the name tells, 045 is a
 * reading and 01234 an identifier. 0930 is a reading below an ordinary name,
 * but may otherwise be a time or a code.
 */
static bool has_significant_zeros(const struct qres_meaning_counts *counts,
                                  struct qres_cell name) {
    enum qres_column_role role = qres_column_role(name, false);
    struct qres_meaning named = {.kind = QRES_MEANING_REAL};

    qres_meaning_heed(&named, name.text, name.size);
    if (counts->count[COUNT_STRING] != 0 || role == QRES_ROLE_TIME ||
        named.kind == QRES_MEANING_TEXT || qres_column_is_identifier(name) ||
        qres_column_may_be_label(name)) {
        return true;
    }
    if (named.exact || role == QRES_ROLE_CODE || name.size == 0) {
        return counts->padded_width > 3;
    }
    return role == QRES_ROLE_NEUTRAL && counts->padded_width > 4;
}

void qres_meaning_keep_values(struct qres_meaning *meaning,
                              const struct qres_meaning_counts *counts,
                              struct qres_cell name) {
    const uint64_t *count = counts->count;
    bool keeps_zeros =
        count[COUNT_LABEL] != 0 && has_significant_zeros(counts, name);

    /* 1.02 kW does not make kilowatts of the plain numbers around it. */
    if (count[COUNT_NO_UNIT] > count[COUNT_UNIT] && !meaning->is_unit_rare &&
        !qres_meaning_name_has_unit(name.text, name.size, meaning->unit)) {
        meaning->unit = 0;
    }
    if (meaning->is_padded && count[COUNT_LABEL] != 0 && !keeps_zeros &&
        !meaning->mixed) {
        meaning->kind = has_fractions(counts, meaning->comma)
                            ? QRES_MEANING_REAL
                            : QRES_MEANING_INTEGER;
    }
    if (meaning->kind <= QRES_MEANING_TEXT) {
        meaning->is_vacant = counts->names != 0 &&
                             count[COUNT_NUMBER] + count[COUNT_TIME] +
                                     count[COUNT_WORD] + count[COUNT_OTHER] ==
                                 0;
        meaning->kind = meaning->is_vacant ? QRES_MEANING_TEXT : meaning->kind;
    } else if (meaning->kind != QRES_MEANING_TIME &&
               (keeps_zeros ||
                qres_meaning_counts_have_strays(counts, meaning))) {
        meaning->spelled_kind = meaning->kind;
        meaning->kind = QRES_MEANING_TEXT;
        meaning->mixed = true;
    }
}
