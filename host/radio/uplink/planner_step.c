/*
 * planner_step.c: chooses the step of a column, and turns values into integers.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DECIMALS_MAX 9
#define FACTOR_MAX   1000000000
#define STRAY_SHARE  50 /* one value in so many may be rounded */
#define STRAY_FROM   20 /* values, among which one may be rounded */
#define DISTINCT_MIN 10 /* values, for a common divisor not to be chance */

/* Ignores the error of binary arithmetic, and that of a float32's digits. */
static bool is_same(double value, double restored) {
    return fabs(value - restored) <= 8 * DBL_EPSILON * fabs(value) ||
           (fabs(value) < 1e7 && (double)(float)value == value &&
            (float)restored == (float)value);
}

static bool is_multiple(double value, double scale) {
    return is_same(value, round(value * scale) / scale);
}

/* Zeros and repeats are no evidence: a rain gauge has little else. */
static unsigned choose_decimals(const double *values, size_t count) {
    size_t inexact[DECIMALS_MAX + 1] = {0};
    size_t total = 0;
    size_t allowed;
    unsigned decimals = 0;

    for (size_t i = 0; i < count; i++) {
        double scale = 1;

        if (isnan(values[i]) || values[i] == 0 ||
            (i != 0 && values[i] == values[i - 1])) {
            continue;
        }
        total++;
        for (unsigned d = 0;
             d <= DECIMALS_MAX && !is_multiple(values[i], scale); d++) {
            inexact[d]++;
            scale *= 10;
        }
    }
    allowed = total / STRAY_SHARE + (total >= STRAY_FROM);
    /* Rare values that need only one more digit are not strays. */
    while (decimals < DECIMALS_MAX && inexact[decimals] != 0 &&
           (inexact[decimals] > allowed ||
            2 * inexact[decimals + 1] <= inexact[decimals])) {
        decimals++;
    }
    return decimals;
}

static bool has_distinct_values(const double *values, size_t count) {
    double seen[DISTINCT_MIN];
    size_t seen_count = 0;

    for (size_t i = 0; i < count && seen_count < DISTINCT_MIN; i++) {
        size_t k = 0;

        while (k < seen_count && seen[k] != values[i]) {
            k++;
        }
        if (k == seen_count && !isnan(values[i])) {
            seen[seen_count++] = values[i];
        }
    }
    return seen_count == DISTINCT_MIN;
}

static uint64_t find_multiplier(const double *values, size_t count,
                                double scale) {
    uint64_t divisor = 0;

    for (size_t i = 0; i < count && divisor != 1; i++) {
        if (fabs(values[i]) * scale < 1e15 && is_multiple(values[i], scale)) {
            divisor =
                qres_gcd64(divisor, (uint64_t)llround(fabs(values[i]) * scale));
        } else if (scale == FACTOR_MAX && !isnan(values[i])) {
            divisor = 1; /* the values have no resolution */
        }
    }
    return divisor != 0 && divisor <= FACTOR_MAX &&
                   has_distinct_values(values, count)
               ? divisor
               : 1;
}

/* Whether all values fit in 32 bits, apart from strays such as 9.9e37. */
static bool fits(const double *values, size_t count, double scale) {
    size_t present_count = 0;
    size_t excess_count = 0;

    for (size_t i = 0; i < count; i++) {
        present_count += isnan(values[i]) ? 0u : 1u;
        excess_count += fabs(round(values[i] * scale)) > INT32_MAX;
    }
    return excess_count <= present_count / STRAY_SHARE;
}

static void set_step(struct uplink_column *column, uint64_t multiplier,
                     uint64_t divisor) {
    uint64_t common = qres_gcd64(multiplier, divisor);

    column->multiplier = (uint32_t)(multiplier / common);
    column->divisor = (uint32_t)(divisor / common);
}

/* Many sensors count in steps such as 1/256, which need many decimals. */
static void prefer_binary_step(const double *values, size_t count,
                               struct uplink_column *column) {
    double limit = (double)column->divisor / column->multiplier;
    double scale = 1;

    for (size_t i = 0; i < count; i++) {
        while (scale < limit && fmod(values[i] * scale, 1) != 0 &&
               !isnan(values[i])) {
            scale *= 2;
        }
    }
    if (scale < limit && fits(values, count, scale) &&
        has_distinct_values(values, count)) {
        set_step(column, 1, (uint64_t)scale);
    }
}

void planner_step_choose(const double *values, size_t count,
                         struct uplink_column *column) {
    uint64_t divisor = 1;
    uint64_t multiplier;

    for (unsigned d = choose_decimals(values, count); d != 0; d--) {
        divisor *= 10;
    }
    multiplier = find_multiplier(values, count, (double)divisor);
    while (!fits(values, count, (double)divisor / (double)multiplier) &&
           (divisor > 1 || multiplier <= FACTOR_MAX / 10)) {
        multiplier = divisor > 1 ? 1 : multiplier * 10;
        divisor = divisor > 1 ? divisor / 10 : 1;
    }
    set_step(column, multiplier, divisor);
    prefer_binary_step(values, count, column);
}

static bool parse_step(const char *text, const char *end,
                       struct uplink_column *column) {
    char *stop;
    double step = strtod(text, &stop);

    if (stop != end || !(step > 0)) {
        return false;
    }
    for (uint64_t divisor = 1; divisor <= FACTOR_MAX; divisor *= 10) {
        if (step * (double)divisor <= FACTOR_MAX &&
            is_multiple(step, (double)divisor)) {
            set_step(column, (uint64_t)llround(step * (double)divisor),
                     divisor);
            return true;
        }
    }
    return false;
}

static int apply_step(const char *entry, size_t size,
                      const struct planner_table *table,
                      struct uplink_schema *schema, struct fault *fault) {
    const char *sign = memchr(entry, '=', size);
    int shown = (int)(size < 60 ? size : 60);
    bool is_used = false;

    for (size_t i = 0; i < table->column_count; i++) {
        if (sign != NULL && !planner_column_is(&table->columns[i], entry,
                                               (size_t)(sign - entry))) {
            continue;
        }
        if (!parse_step(sign != NULL ? sign + 1 : entry, entry + size,
                        &schema->columns[i])) {
            return fault_set(fault, QRES_E_ARG,
                             "invalid --step value '%.*s': expected a number "
                             "above 0 with at most 9 digits, as in temp=0.1",
                             shown, entry);
        }
        is_used = true;
    }
    return is_used ? QRES_OK
                   : fault_set(fault, QRES_E_ARG,
                               "invalid --step value '%.*s': no such column; "
                               "expected a name such as '%s'",
                               shown, entry, table->columns[0].name);
}

int planner_steps_parse(const char *text, const struct planner_table *table,
                        struct uplink_schema *schema, struct fault *fault) {
    int result = QRES_OK;

    while (text != NULL && result == QRES_OK) {
        size_t size = strcspn(text, ",");

        result = apply_step(text, size, table, schema, fault);
        text = text[size] == ',' ? text + size + 1 : NULL;
    }
    return result;
}

static int round_column(const double *values,
                        const struct uplink_column *column,
                        const struct planner_rows *rows, size_t index,
                        struct planner_rounding *rounding,
                        struct fault *fault) {
    double least = INT32_MAX;
    double most = -INT32_MAX;
    bool does_fit =
        fits(values, rows->count, (double)column->divisor / column->multiplier);

    memset(rounding, 0, sizeof *rounding);
    for (size_t i = 0; i < rows->count; i++) {
        double integer =
            round(values[i] * column->divisor / column->multiplier);
        double restored = integer * column->multiplier / column->divisor;
        int32_t *cell = &rows->values[i * rows->width + index];

        if (isnan(integer) || (does_fit && fabs(integer) > INT32_MAX)) {
            *cell = UPLINK_MISSING;
            rounding->missing_count++;
            rounding->excess_count += isnan(integer) ? 0u : 1u;
            continue;
        }
        if (fabs(integer) > INT32_MAX) {
            return fault_set(fault, QRES_E_RANGE,
                             "the value %g in row %zu of column '%s' exceeds "
                             "32 bits in steps of %g; use a larger step",
                             values[i], i + 1, column->name,
                             (double)column->multiplier / column->divisor);
        }
        *cell = (int32_t)integer;
        least = fmin(least, integer);
        most = fmax(most, integer);
        if (!is_same(values[i], restored)) {
            rounding->rounded_count++;
            rounding->max_error =
                fmax(rounding->max_error, fabs(values[i] - restored));
        }
    }
    rounding->lowest = least <= most ? least : (double)NAN;
    rounding->range = (uint32_t)fmax(most - least, 0);
    return QRES_OK;
}

int planner_rows_make(const struct planner_table *table,
                      const struct uplink_schema *schema,
                      struct planner_rows *rows,
                      struct planner_rounding *roundings, struct fault *fault) {
    int result = QRES_OK;

    QRES_ASSERT(table->column_count == schema->column_count);
    rows->count = table->row_count;
    rows->width = table->column_count;
    rows->values = calloc(rows->count, rows->width * sizeof *rows->values);
    if (rows->values == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (size_t i = 0; i < rows->width && result == QRES_OK; i++) {
        result = round_column(table->columns[i].values, &schema->columns[i],
                              rows, i, &roundings[i], fault);
    }
    return result;
}
