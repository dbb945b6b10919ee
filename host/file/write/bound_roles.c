/*
 * bound_roles.c: recognises axes, coordinates and codes.
 *
 * Module: file/write.
 */
#include "bound_roles.h"

#include <math.h>

#include "column_role.h"

/* Fewer steps in one direction may be chance. */
#define AXIS_STEPS_MIN 16
/* An axis may start again, as in a second sweep, once in so many steps. */
#define AXIS_RESTART 32
/* Rows per value from which few values are codes. */
#define CODE_REPEATS_MIN 8
/* From this magnitude on, every float64 is an integer. */
#define FRACTION_END 4503599627370496.0

static bool is_same(double a, double b) {
    return !(a < b) && !(a > b);
}

static void note_distinct(struct bound_survey *survey, double value) {
    uint32_t i = 0;

    if (survey->distinct_count > BOUND_CODES_MAX) {
        return;
    }
    while (i < survey->distinct_count && !is_same(survey->distinct[i], value)) {
        i++;
    }
    if (i == survey->distinct_count &&
        survey->distinct_count++ < BOUND_CODES_MAX) {
        survey->distinct[i] = value;
    }
}

void bound_survey_add(struct bound_survey *survey, double value) {
    if (!isfinite(value)) {
        return;
    }
    if (survey->count++ != 0) {
        survey->rises += value > survey->previous;
        survey->falls += value < survey->previous;
    }
    survey->previous = value;
    survey->has_fraction |= value > -FRACTION_END && value < FRACTION_END &&
                            !is_same((double)(int64_t)value, value);
    note_distinct(survey, value);
}

static bool is_axis(const struct bound_survey *survey, bool is_likely) {
    bool is_rising = survey->rises > survey->falls;
    uint32_t along = is_rising ? survey->rises : survey->falls;
    uint32_t against = is_rising ? survey->falls : survey->rises;

    return is_likely ? along != 0 && against <= along / AXIS_RESTART
                     : along >= AXIS_STEPS_MIN && against == 0;
}

bool bound_survey_is_exact(const struct bound_survey *survey,
                           struct qres_cell name, uint32_t column,
                           uint32_t column_count) {
    enum qres_column_role role = qres_column_role(name, false);
    bool has_few_values =
        survey->distinct_count <= BOUND_CODES_MAX &&
        survey->count >= CODE_REPEATS_MIN * survey->distinct_count;

    if (role == QRES_ROLE_COORDINATE) {
        return true;
    }
    if (survey->count != 0 && !survey->has_fraction &&
        (role == QRES_ROLE_CODE ||
         (role == QRES_ROLE_NEUTRAL && has_few_values))) {
        return true;
    }
    return column_count > 1 &&
           is_axis(survey, column == 0 || role == QRES_ROLE_TIME);
}
