/*
 * meaning.c: the values of cells by what their column means.
 *
 * Module: text/codec.
 */
#include "text_codec_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "meaning.h"
#include "native_only.h"
#include "number_format.h"
#include "number_text.h"
#include "text_time.h"

#define DAY_NS   INT64_C(86400000000000)
#define WORD_MAX 16

const char *qres_meaning_name(const struct qres_meaning *meaning) {
    static const char *const names[] = {"empty", "text", "integer", "real",
                                        "time"};

    return names[meaning->kind];
}

const char *qres_meaning_unit(const struct qres_meaning *meaning) {
    return qres_number_text_unit(meaning->kind != QRES_MEANING_TEXT &&
                                         !meaning->is_unit_rare
                                     ? meaning->unit
                                     : 0);
}

/* With the terminator. Padded words compress better than pointers to them. */
#define KEYWORD_SIZE 16

/* ---- no value ----------------------------------------------------------- */

static bool is_one_of(const char *text, const char (*words)[KEYWORD_SIZE],
                      size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (text[0] == words[i][0] && strcmp(text, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Dashes, points, stars, question marks or hashes alone. */
static bool is_filler(const char *text) {
    return text[0] != '\0' && strchr("-.*?_#", text[0]) != NULL &&
           text[strspn(text, (char[]){text[0], '\0'})] == '\0';
}

/* #DIV/0! and #NAME? in any language, and LibreOffice's Err:502. */
static bool is_spreadsheet_error(struct qres_cell cell) {
    if (cell.size == strlen("Err:502") && memcmp(cell.text, "Err:5", 5) == 0) {
        return true;
    }
    return cell.size > 3 && cell.text[0] == '#' &&
           !is_ascii_digit(cell.text[1]) &&
           is_byte_in(cell.text[cell.size - 1], "!?");
}

/* What a logger writes where a reading failed. */
static bool is_failure(const char *text) {
    static const char words[][KEYWORD_SIZE] = {
        "err",  "error",   "fault",    "fail",      "failed",
        "bad",  "invalid", "overflow", "underflow", "overrange",
        "over", "under",   "ol",       "timeout",   "open circuit"};

    return is_one_of(text, words, sizeof words / sizeof words[0]);
}

/*
 * Among numbers and times many words say that there is none; a text may have
 * "none" and "-" for a value. Failures are no value as long as they are rare:
 * where they are common the column is a text.
 */
bool qres_meaning_is_null(const struct qres_meaning *meaning,
                          struct qres_cell cell) {
    static const char anywhere[][KEYWORD_SIZE] = {
        "",    "NA",  "N/A", "n/a",  "#N/A", "NaN",
        "nan", "NAN", "\\N", "null", "NULL", "Null"};
    static const char lower[][KEYWORD_SIZE] = {
        "na",       "n/a",       "n.a.",      "nan",         "-nan",
        "nan(ind)", "-nan(ind)", "1.#qnan",   "-1.#ind",     "1.#ind",
        "null",     "(null)",    "<null>",    "none",        "nil",
        "<na>",     "nat",       "missing",   "nodata",      "no data",
        "no value", "unknown",   "undefined", "unavailable", "#n/a",
        "#na",      "\\n",       "−",         "–",           "—"};
    bool is_text = meaning->kind <= QRES_MEANING_TEXT;
    struct qres_cell bare = is_text ? cell : qres_number_text_bare(cell);
    char text[WORD_MAX];

    /* 00.00.00 may be a time of day, and 00000000 a number. */
    if (!is_text &&
        (is_spreadsheet_error(bare) ||
         (bare.size > 8 && bare.text[0] == '0' && qres_date_is_zero(bare)))) {
        return true;
    }
    /* No other marker ends in a digit. */
    if (bare.size >= sizeof text ||
        (bare.size != 0 && (uint8_t)(bare.text[bare.size - 1] - '0') <= 9)) {
        return false;
    }
    for (size_t i = 0; i < bare.size; i++) {
        text[i] = (char)bare.text[i];
    }
    text[bare.size] = '\0';
    if (is_one_of(text, anywhere, sizeof anywhere / sizeof anywhere[0])) {
        return true;
    }
    if (is_text) {
        return false;
    }
    for (size_t i = 0; i < bare.size; i++) {
        text[i] =
            (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] | 0x20 : text[i]);
    }
    return is_filler(text) || (!meaning->mixed && is_failure(text)) ||
           is_one_of(text, lower, sizeof lower / sizeof lower[0]);
}

bool qres_meaning_is_null_marker(struct qres_cell cell) {
    static const struct qres_meaning numbers = {.kind = QRES_MEANING_REAL,
                                                .mixed = true};

    return qres_meaning_is_null(&numbers, cell);
}

/* ---- values ------------------------------------------------------------- */

/* Writes 12.0 and 1.2e1 as 12. False unless the number is an int64. */
static bool make_integer(char number[QRES_SHAPE_CELL_MAX]) {
    size_t sign = number[0] == '-';
    size_t whole = strcspn(number, ".e");
    size_t size = strcspn(number, "e");
    long end = (long)whole +
               (number[size] == 'e' ? strtol(number + size + 1, NULL, 10) : 0);
    uint64_t value = 0;

    if (number[whole] == '.') {
        memmove(number + whole, number + whole + 1, --size - whole);
    }
    for (long i = (long)sign; i < (long)size || i < end; i++) {
        unsigned digit = i < (long)size ? (unsigned)(number[i] - '0') : 0;

        if (i >= end ? digit != 0
                     : value > ((uint64_t)INT64_MAX - digit) / 10) {
            return false;
        }
        value = i < end ? value * 10 + digit : value;
    }
    (void)snprintf(number + (sign && value != 0), QRES_SHAPE_CELL_MAX - 1,
                   "%llu", (unsigned long long)value);
    return true;
}

bool qres_meaning_convert(const struct qres_meaning *meaning,
                          struct qres_cell cell,
                          char out[QRES_SHAPE_CELL_MAX]) {
    struct qres_number_text figure;
    uint8_t room[QRES_SHAPE_CELL_MAX];

    if (NATIVE_ONLY(meaning->is_declared &&
                    meaning->kind != QRES_MEANING_TEXT)) {
        cell = qres_number_text_lead_sign(cell, room);
    }
    return qres_number_text_read(&figure, cell, meaning->comma, out) &&
           (figure.unit == 0 ||
            qres_number_text_same_unit(figure.unit, meaning->unit)) &&
           !(figure.has_other_mark && meaning->is_ungrouped) &&
           !NATIVE_ONLY(meaning->is_declared &&
                        meaning->kind == QRES_MEANING_INTEGER &&
                        !make_integer(out));
}

struct qres_meaning
qres_meaning_prevailing(const struct qres_meaning *meaning) {
    struct qres_meaning usual = *meaning;

    if (meaning->is_declared) {
        return usual;
    }
    if (meaning->is_padded) {
        return (struct qres_meaning){.kind = QRES_MEANING_TEXT};
    }
    if (meaning->is_vacant) {
        usual.kind = QRES_MEANING_EMPTY;
    } else if (meaning->mixed && meaning->spelled_kind != 0) {
        usual.kind = meaning->spelled_kind;
        usual.mixed = false;
        usual.spelled_kind = 0;
    }
    return usual;
}

void qres_meaning_drop_epoch(struct qres_meaning *meaning) {
    if (meaning->epoch) {
        meaning->kind =
            meaning->has_fraction ? QRES_MEANING_REAL : QRES_MEANING_INTEGER;
        meaning->epoch = false;
        meaning->has_fraction = false;
        meaning->digits = 0;
    }
}

bool qres_meaning_number(const struct qres_meaning *meaning,
                         struct qres_cell cell, char out[QRES_SHAPE_CELL_MAX]) {
    bool has_numbers = meaning->kind == QRES_MEANING_TEXT ? meaning->mixed
                       : meaning->kind == QRES_MEANING_TIME
                           ? meaning->epoch
                           : meaning->kind != QRES_MEANING_EMPTY;

    return has_numbers && qres_meaning_convert(meaning, cell, out);
}

/* A count since 1970 in 10^-digits s. */
static bool read_epoch(const struct qres_meaning *meaning,
                       struct qres_cell cell, int64_t *time_ns) {
    struct qres_shape shape = {
        .kind = QRES_SHAPE_DECIMAL, .type = QRES_TYPE_I64, .width = 1};
    char text[QRES_SHAPE_CELL_MAX];
    const char *mark;
    uint64_t bits;
    int nudge;

    if (meaning->digits > 9 || !qres_meaning_number(meaning, cell, text)) {
        return false;
    }
    mark = strchr(text, '.');
    shape.scale = (uint8_t)(9 - meaning->digits);
    shape.least = (uint8_t)(mark != NULL ? strlen(mark) - 1 : 0);
    cell = qres_cell_of(text);
    if (qres_shape_read(&shape, cell, &bits, &nudge) != QRES_OK) {
        return false;
    }
    *time_ns = qres_int64(bits);
    return true;
}

/* 24:00 ends a day: the same cell with 00:00, in `text`. */
static bool is_midnight(struct qres_cell *cell,
                        uint8_t text[QRES_SHAPE_CELL_MAX]) {
    size_t at = 0;

    while (at + 3 <= cell->size && memcmp(cell->text + at, "24:", 3) != 0) {
        at++;
    }
    if (at + 3 > cell->size || cell->size > QRES_SHAPE_CELL_MAX) {
        return false;
    }
    for (size_t i = 0; i < cell->size; i++) {
        text[i] = i == at || i == at + 1 ? '0' : cell->text[i];
    }
    cell->text = text;
    return true;
}

/* Whether what follows a time is a zone and no name: Z, +02:00, " UTC". */
static bool is_zone(const struct qres_affix *affix) {
    uint8_t sign = affix->size != 0 ? affix->text[0] : 0;

    for (uint8_t i = 1; i < affix->size; i++) {
        bool is_digit = (uint8_t)(affix->text[i] - '0') <= 9;

        if (sign == '+' || sign == '-'
                ? !is_digit && affix->text[i] != ':' && affix->text[i] != '"'
                : is_digit) {
            return false;
        }
    }
    return true;
}

bool qres_meaning_is_time(const struct qres_shape *shape) {
    return shape->kind == QRES_SHAPE_TIME && is_zone(&shape->suffix);
}

bool qres_meaning_find_time(struct qres_cell cell, struct qres_shape *shape) {
    uint8_t text[QRES_SHAPE_CELL_MAX];

    cell = qres_number_text_bare(cell);
    (void)is_midnight(&cell, text);
    return (qres_timestamp_guess(shape, cell, QRES_ORDER_DMY) ||
            qres_timestamp_guess(shape, cell, QRES_ORDER_MDY)) &&
           qres_meaning_is_time(shape);
}

static bool read_time(const struct qres_shape *shape, struct qres_cell cell,
                      int64_t *time_ns) {
    uint64_t bits;
    int nudge;

    return qres_shape_read(shape, cell, &bits, &nudge) == QRES_OK &&
           qres_shape_time(shape, bits, time_ns);
}

bool qres_meaning_time(const struct qres_meaning *meaning,
                       const struct qres_shape *shape, struct qres_cell cell,
                       int64_t *time_ns) {
    struct qres_shape any = *shape;
    uint8_t text[QRES_SHAPE_CELL_MAX];

    if (meaning->kind != QRES_MEANING_TIME || meaning->epoch) {
        return meaning->epoch && read_epoch(meaning, cell, time_ns);
    }
    if (shape->kind != QRES_SHAPE_TIME) {
        /* A group that is coded as text. 3/4 may be March or April. */
        cell = qres_number_text_bare(cell);
        if (!qres_meaning_find_time(cell, &any) ||
            any.layout.order > QRES_ORDER_YMD) {
            return false;
        }
    }
    /* Times between the steps of the others are times as well. */
    any.unit = 1;
    any.phase = 0;
    if (read_time(&any, cell, time_ns)) {
        return true;
    }
    any.layout.lone_hour = false;
    if (!is_midnight(&cell, text) || !read_time(&any, cell, time_ns) ||
        *time_ns % DAY_NS != 0 || *time_ns > INT64_MAX - DAY_NS) {
        return false;
    }
    *time_ns += DAY_NS;
    return true;
}

bool qres_meaning_rounds(const struct qres_meaning *meaning,
                         const struct qres_shape *shape) {
    bool is_whole = shape->kind == QRES_SHAPE_DECIMAL && shape->scale == 0 &&
                    shape->least == 0;
    /* What parts thousands in the shape is the decimal mark by the meaning. */
    bool is_misread = shape->dress.mark == (meaning->comma ? ',' : '.');

    return (meaning->kind == QRES_MEANING_INTEGER ||
            meaning->kind == QRES_MEANING_REAL || meaning->mixed) &&
           !meaning->exact && !meaning->is_padded && !is_misread &&
           shape->kind < QRES_SHAPE_TIME &&
           (is_whole || shape->comma == meaning->comma);
}

/* ---- names -------------------------------------------------------------- */

/* What a word of a column's name says of its numbers. */
struct hint {
    char word[KEYWORD_SIZE];
    bool is_alone; /* it is the whole name */
    bool is_last;
    uint8_t texts; /* kinds that are text then, a bit each */
};

#define WHOLE (1u << QRES_MEANING_INTEGER)
#define REAL  (1u << QRES_MEANING_REAL)

static void heed(struct qres_meaning *meaning, const struct hint *hint) {
    meaning->exact = true;
    if ((hint->texts >> meaning->kind & 1u) != 0) {
        meaning->kind = QRES_MEANING_TEXT;
        meaning->mixed = false;
    }
}

/* The word that begins at `from`, in small letters; returns where it ends. */
static size_t take_word(const uint8_t *name, size_t size, size_t from,
                        char word[WORD_MAX]) {
    size_t count = 0;

    memset(word, 0, WORD_MAX);
    while (from < size && (uint8_t)((name[from] | 0x20) - 'a') < 26) {
        word[count++ % (WORD_MAX - 1)] = (char)(name[from++] | 0x20);
    }
    return from;
}

void qres_meaning_heed(struct qres_meaning *meaning, const uint8_t *name,
                       size_t size) {
    static const struct hint hints[] = {
        {"version", false, false, REAL}, {"firmware", false, false, REAL},
        {"release", false, true, REAL},  {"ver", false, false, REAL},
        {"fw", false, true, REAL},       {"software", false, true, REAL},
        {"revision", false, true, REAL}, {"phone", false, true, WHOLE},
        {"imei", false, true, WHOLE},    {"zip", true, true, WHOLE},
        {"plz", true, true, WHOLE},      {"serial", false, false, 0},
        {"timestamp", false, false, 0},  {"datetime", false, false, 0},
        {"id", false, true, 0},          {"ids", false, true, 0},
        {"sn", false, true, 0},          {"device", true, true, 0},
        {"node", true, true, 0},         {"station", true, true, 0},
        {"logger", true, true, 0},       {"year", true, true, 0},
        {"month", true, true, 0},        {"day", true, true, 0},
        {"hour", true, true, 0},         {"minute", true, true, 0},
        {"time", true, true, 0},         {"date", true, true, 0},
        {"epoch", true, true, 0}};

    for (size_t from = 0; from < size; from++) {
        char word[WORD_MAX];
        bool is_first = from == 0;

        from = take_word(name, size, from, word);
        for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
            if (word[0] == hints[i].word[0] &&
                strcmp(word, hints[i].word) == 0 &&
                (is_first || !hints[i].is_alone) &&
                (from == size || !hints[i].is_last)) {
                heed(meaning, &hints[i]);
            }
        }
    }
}
