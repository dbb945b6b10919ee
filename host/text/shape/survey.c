/*
 * survey.c: counts what the cells of a column look like.
 *
 * Module: text/shape. Spec: spec/table.md 3.6.
 */
#include <string.h>

#include "number_format.h"
#include "text_shape_private.h"

#define RIVALS 8 /* texts that may be the missing one */

struct rival {
    struct qres_affix text;
    uint32_t count;
};

bool qres_survey_is_absent(struct qres_cell cell) {
    static const char texts[][8] = {
        "",     "NA",   "N/A",  "n/a",  "na",   "NaN", "nan",    "NAN",
        "null", "NULL", "Null", "None", "none", "nil", "-",      "--",
        "?",    ".",    "*",    "\"\"", "#N/A", "NAN", "missing"};
    char text[sizeof *texts] = {0};

    if (cell.size == 0 || cell.size >= sizeof text ||
        is_ascii_digit(cell.text[0]) || cell.text[cell.size - 1] == 0) {
        return cell.size == 0;
    }
    memcpy(text, cell.text, cell.size);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (memcmp(texts[i], text, sizeof text) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * Counts a text among the rivals while there is room for new ones. Returns its
 * count, or 0.
 */
static uint32_t count_rival(struct rival rivals[RIVALS],
                            struct qres_cell cell) {
    if (cell.size > QRES_SHAPE_AFFIX_MAX) {
        return 0;
    }
    for (unsigned i = 0; i < RIVALS; i++) {
        if (rivals[i].count == 0) {
            rivals[i].text.size = (uint8_t)cell.size;
            memcpy(rivals[i].text.text, cell.text, cell.size);
        }
        if (rivals[i].text.size == cell.size &&
            qres_affix_matches(&rivals[i].text, cell.text)) {
            return ++rivals[i].count;
        }
    }
    return 0;
}

static void choose_missing(struct qres_survey *survey,
                           const struct rival rivals[RIVALS]) {
    for (unsigned i = 0; i < RIVALS; i++) {
        if (rivals[i].count > survey->missing) {
            survey->missing = rivals[i].count;
            survey->frame.absent = true;
            survey->frame.missing = rivals[i].text;
        }
    }
}

/* The least power of ten that makes the number whole; 19 stands for more. */
static unsigned places_of(const struct qres_number *number) {
    int32_t places =
        -number->power - (int32_t)(number->digits - number->trimmed);

    if (number->mantissa == 0 || places < 0) {
        return 0;
    }
    return places < QRES_SURVEY_DIGITS ? (unsigned)places
                                       : QRES_SURVEY_DIGITS - 1;
}

static void count_exponent(struct qres_survey *survey,
                           const struct qres_number *number, uint32_t weight) {
    int32_t magnitude = qres_number_magnitude(number);
    unsigned digits = (unsigned)number->whole + number->decimals;

    survey->exponents += weight;
    survey->uppers += number->upper ? weight : 0;
    if (number->written >= 0) {
        survey->exponent_positives += weight;
        survey->exponent_pluses += number->plus ? weight : 0;
    }
    if (digits == 1 || (digits == 2 && number->zero_end)) {
        survey->ones += weight;
        survey->points += digits == 2 ? weight : 0;
    }
    if (survey->exponent_digits == 0 ||
        number->exponent < survey->exponent_digits) {
        survey->exponent_digits = number->exponent;
    }
    if (magnitude < 0 && magnitude > survey->exponent_low) {
        survey->exponent_low = magnitude;
    }
    if (magnitude >= 0 && magnitude < survey->exponent_high) {
        survey->exponent_high = magnitude;
    }
    if (digits < QRES_SURVEY_DIGITS) {
        survey->scientific[digits] += weight;
    }
}

static void count_plain(struct qres_survey *survey,
                        const struct qres_number *number, uint32_t weight) {
    int32_t magnitude = qres_number_magnitude(number);

    if (number->decimals < QRES_SURVEY_DIGITS) {
        survey->decimals[number->decimals] += weight;
        survey->brief[places_of(number)] += number->trimmed < 15 ? weight : 0;
        survey->zero_end[number->decimals] += number->zero_end ? weight : 0;
    }
    if (number->whole < QRES_SURVEY_DIGITS) {
        survey->whole[number->whole] += weight;
        survey->lead[number->whole] += number->lead ? weight : 0;
    }
    survey->zero_points +=
        number->whole == 1 && number->decimals != 0 && magnitude < 0 ? weight
                                                                     : 0;
    if (number->decimals == 0) {
        survey->integral_bare += weight;
    } else if (number->decimals == 1 && number->zero_end) {
        survey->integral_points += weight;
    }
    if (number->mantissa != 0 && magnitude < survey->plain_low) {
        survey->plain_low = magnitude;
    }
    if (magnitude > survey->plain_high) {
        survey->plain_high = magnitude;
    }
}

static void count_number(struct qres_survey *survey,
                         const struct qres_number *number, uint32_t weight) {
    survey->numbers += weight;
    survey->pluses += number->sign == '+' ? weight : 0;
    survey->bare_signs += number->sign == 0 ? weight : 0;
    survey->places[places_of(number)] += weight;
    survey->digits[number->digits] += weight;
    survey->trimmed[number->trimmed] += weight;
    if (number->mantissa != 0 && number->power < survey->power_low) {
        survey->power_low = number->power;
    }
    if (number->exponent != 0) {
        count_exponent(survey, number, weight);
    } else {
        count_plain(survey, number, weight);
    }
}

/* Counts the cell `weight` times, if it is a number in the survey's frame. */
static bool count_if_number(struct qres_survey *survey, struct qres_cell cell,
                            uint32_t weight) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    struct qres_number number;

    if (cell.size == 0 || !qres_dress_off(&survey->frame, &cell, room) ||
        !qres_number_scan(&number, cell.text, cell.size,
                          survey->frame.comma ? ',' : '.')) {
        return false;
    }
    count_number(survey, &number, weight);
    return true;
}

static void count_repeats(struct qres_survey *survey,
                          const struct cell_class *entry,
                          const struct qres_cell *cells) {
    if (entry->repeats != 0) {
        (void)count_if_number(survey, cells[entry->example], entry->repeats);
    }
}

/* Returns the number of cells that are not numbers. */
SPECIALISED uint32_t survey_cells(struct qres_survey *survey,
                                  const struct qres_cell *cells, size_t count,
                                  struct rival rivals[RIVALS], bool strips) {
    struct cell_class classes[CELL_CLASS_COUNT] = {{0, 0, 0}};
    uint8_t mark = survey->frame.comma ? ',' : '.';
    size_t others = 0;
    size_t most = 0; /* of one rival */

    for (size_t i = 0; i < count; i++) {
        struct cell_class *entry;
        uint64_t key;

        cell_class_prefetch(cells, i, count);
        if (cells[i].text == NULL) {
            continue;
        }
        key = cell_class_key(strips ? qres_cell_strip(&survey->frame, cells[i])
                                    : cells[i],
                             mark);
        entry = &classes[cell_class_index(key)];
        if (key != 0 && entry->key == key) {
            entry->repeats++;
        } else if (count_if_number(survey, cells[i], 1)) {
            count_repeats(survey, entry, cells);
            *entry = (struct cell_class){key, (uint32_t)i, 0};
        } else {
            most += count_rival(rivals, cells[i]) > most;
            if (++others - most > count / 5) {
                break; /* qres_survey_holds cannot become true */
            }
        }
    }
    for (size_t i = 0; i < CELL_CLASS_COUNT; i++) {
        count_repeats(survey, &classes[i], cells);
    }
    return (uint32_t)others;
}

void qres_survey_take(struct qres_survey *survey,
                      const struct qres_shape *frame,
                      const struct qres_cell *cells, size_t count) {
    struct rival rivals[RIVALS];

    memset(survey, 0, sizeof *survey);
    memset(rivals, 0, sizeof rivals);
    survey->frame = *frame;
    survey->exponent_low = -1000;
    survey->exponent_high = 1000;
    survey->cells =
        frame->prefix.size + frame->suffix.size != 0 && !frame->dress.quoted
            ? survey_cells(survey, cells, count, rivals, true)
            : survey_cells(survey, cells, count, rivals, false);
    survey->cells += survey->numbers;
    choose_missing(survey, rivals);
}

bool qres_survey_holds(const struct qres_survey *survey) {
    uint32_t others = survey->cells - survey->numbers - survey->missing;

    return survey->numbers != 0 && others <= survey->numbers / 4;
}
