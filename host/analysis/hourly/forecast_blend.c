/*
 * forecast_blend.c: tests seasonal rules beside the models and combines them.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 5.2 to 5.4.
 */
#include "analysis_hourly_private.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "base_collections.h"

#define DAY   ((size_t)24)
#define WEEK  (7 * DAY)
#define PARTS FORECAST_PART_COUNT

#define PROFILE_DAYS 14
#define SPIKE_RANGES 20.0  /* distance from the usual range, in its widths */
#define HALF_LIFE    336.0 /* hours, of the weight of a test */
#define NEAR_HOURS   2     /* tests this close to the target's time of day */
#define NEAR_WEIGHT  4.0   /* count this many times */
#define PICKS_MAX    20
#define PICK_GAIN    0.002 /* of the loss; more picks must save as much */

#define ERROR_CAP    3.0 /* quantiles; limits the effect of outliers on means */
#define PRIOR_TESTS  3.0 /* of average error, added to each time of day */
#define WIDENING     1.5 /* calibrated on real series */
#define RECENT_TESTS 12.0 /* half-life of the recent error */
#define RECENT_SHARE 0.3  /* of the radius that follows the recent error */

struct blend_test {
    double errors[PARTS]; /* forecast - actual */
    double weight;
    double sum;   /* of the errors of the parts that were picked so far */
    double error; /* of the chosen blend */
    size_t age;   /* hours before the target */
};

struct forecast_blender {
    size_t count; /* hours up to the present */
    size_t first; /* the earliest origin of a test */
    unsigned hours;
    bool is_usable[PARTS];
    size_t test_count;
    struct blend_test tests[FORECAST_TEST_HOURS];
    double errors[FORECAST_TEST_HOURS];
    struct forecast_target targets[]; /* [count + FORECAST_HOURS_MAX] */
};

double forecast_error_quantile(double *errors, size_t count) {
    size_t rank = (9 * (count + 1) + 9) / 10;

    if (count == 0) {
        return 0;
    }
    qsort(errors, count, sizeof *errors, compare_doubles);
    return errors[(rank < count ? rank : count) - 1];
}

/* ---- rules -------------------------------------------------------------- */

/* Values that recur a day or a week apart are a pattern, however large. */
static void drop_spikes(struct forecast_blender *blender,
                        const double *values) {
    static const size_t periods[] = {DAY, WEEK};
    double *sorted = blender->errors;
    size_t known = 0;
    double width;

    for (size_t i = blender->count; i-- > 0 && known < FORECAST_TEST_HOURS;) {
        sorted[known] = values[i];
        known += isnan(values[i]) ? 0 : 1;
    }
    qsort(sorted, known, sizeof *sorted, compare_doubles);
    width =
        known != 0 ? sorted[known - 1 - known / 20] - sorted[known / 20] : 0;
    for (size_t i = 0; i + 1 < blender->count && width > 0; i++) {
        double height = fabs(values[i] - sorted[known / 2]);
        double nearest = height;

        for (size_t k = 0; k < 2; k++) {
            if (i >= periods[k]) {
                nearest =
                    fmin(nearest, fabs(values[i] - values[i - periods[k]]));
            }
            if (i + periods[k] < blender->count) {
                nearest =
                    fmin(nearest, fabs(values[i] - values[i + periods[k]]));
            }
        }
        if (height > SPIKE_RANGES * width && nearest > height / 2) {
            blender->targets[i].actual = NAN;
        }
    }
}

struct season {
    double median; /* NAN: no values */
    double trimmed_mean;
    bool is_fixed;
};

/*
 * Describes the values 1 to `periods` periods before `hour` or, if `span` is
 * not 0, their changes in the `span` hours that lead to them.
 */
static struct season look_back(const struct forecast_target *targets,
                               size_t hour, size_t period, size_t periods,
                               size_t span) {
    double known[PROFILE_DAYS] = {0};
    double sum = 0;
    size_t count = 0;
    size_t trim;

    QRES_ASSERT(periods <= PROFILE_DAYS);
    for (size_t i = 1; i <= periods && i * period + span <= hour; i++) {
        const struct forecast_target *past = &targets[hour - i * period];
        double value = past->actual - (span != 0 ? (past - span)->actual : 0);
        size_t at = count;

        if (isnan(value)) {
            continue;
        }
        for (count++; at > 0 && known[at - 1] > value; at--) {
            known[at] = known[at - 1];
        }
        known[at] = value;
    }
    if (count == 0) {
        return (struct season){.median = NAN, .trimmed_mean = NAN};
    }
    trim = (count + 2) / 5;
    for (size_t i = trim; i < count - trim; i++) {
        sum += known[i];
    }
    return (struct season){
        .median = (known[(count - 1) / 2] + known[count / 2]) / 2,
        .trimmed_mean = sum / (double)(count - 2 * trim),
        .is_fixed = known[0] == known[count - 1] && (count >= 3 || sum == 0)};
}

struct forecast_blender *forecast_blender_new(const double *values,
                                              size_t count) {
    size_t end = count + FORECAST_HOURS_MAX;
    struct forecast_blender *blender =
        calloc(1, sizeof *blender + end * sizeof *blender->targets);

    if (blender == NULL) {
        return NULL;
    }
    blender->count = count;
    /* Weekly rules cannot be tested in the first week. */
    blender->first = count > FORECAST_TEST_HOURS + WEEK
                         ? count - FORECAST_TEST_HOURS
                     : count >= 2 * WEEK ? WEEK
                                         : 0;
    for (size_t i = 0; i < end; i++) {
        blender->targets[i].actual = i < count ? values[i] : (double)NAN;
    }
    drop_spikes(blender, values);
    for (size_t i = blender->first; i < end; i++) {
        struct forecast_target *all = blender->targets;
        struct season days = look_back(all, i, DAY, 7, 0);
        double *parts = all[i].parts;

        all[i].is_fixed = days.is_fixed;
        parts[FORECAST_DAILY_MEDIAN] = days.median;
        parts[FORECAST_DAILY_PROFILE] =
            look_back(all, i, DAY, PROFILE_DAYS, 0).trimmed_mean;
        parts[FORECAST_WEEKLY_MEDIAN] = look_back(all, i, WEEK, 4, 0).median;
        parts[FORECAST_YESTERDAY] = look_back(all, i, DAY, 1, 0).median;
        parts[FORECAST_LAST_WEEK] = look_back(all, i, WEEK, 1, 0).median;
    }
    return blender;
}

struct forecast_target *forecast_blender_start(struct forecast_blender *blender,
                                               unsigned hours) {
    struct forecast_target *all = blender->targets;

    blender->hours = hours;
    for (size_t i = blender->first; i < blender->count; i++) {
        double *parts = all[i + hours].parts;

        parts[FORECAST_PERSISTENCE] = all[i].actual;
        parts[FORECAST_OWN] = parts[FORECAST_FLEET] = NAN;
        parts[FORECAST_DAILY_CHANGE] =
            all[i].actual +
            look_back(all, i + hours, DAY, PROFILE_DAYS, hours).trimmed_mean;
        parts[FORECAST_WEEKLY_CHANGE] =
            all[i].actual + look_back(all, i + hours, WEEK, 4, hours).median;
    }
    return all + hours;
}

/* ---- tests -------------------------------------------------------------- */

/* All methods face the same tests, so a similar one fills in for a gap. */
static double part_or_substitute(const double parts[PARTS], size_t part) {
    static const enum forecast_method substitutes[PARTS] = {
        [FORECAST_LAST_WEEK] = FORECAST_WEEKLY_MEDIAN,
        [FORECAST_WEEKLY_MEDIAN] = FORECAST_DAILY_MEDIAN,
        [FORECAST_YESTERDAY] = FORECAST_DAILY_MEDIAN,
        [FORECAST_WEEKLY_CHANGE] = FORECAST_DAILY_CHANGE};

    while (part != FORECAST_PERSISTENCE && isnan(parts[part])) {
        part = substitutes[part];
    }
    return parts[part];
}

/* A test must include the basic methods that the real forecast can use. */
static bool is_comparable(const struct forecast_target *past,
                          const struct forecast_target *next) {
    static const enum forecast_method basic[] = {FORECAST_PERSISTENCE,
                                                 FORECAST_OWN, FORECAST_FLEET,
                                                 FORECAST_DAILY_MEDIAN};

    for (size_t i = 0; i < sizeof basic / sizeof *basic; i++) {
        if (isnan(past->parts[basic[i]]) && !isnan(next->parts[basic[i]])) {
            return false;
        }
    }
    return !isnan(past->actual);
}

/* Newest first. `is_strict` separates fixed hours, such as solar nights. */
static void collect_tests(struct forecast_blender *blender,
                          const struct forecast_target *next, bool is_strict) {
    blender->test_count = 0;
    for (size_t age = blender->hours; age < blender->count - blender->first;
         age++) {
        const struct forecast_target *past = next - age;
        struct blend_test *test = &blender->tests[blender->test_count];

        if (!is_comparable(past, next) ||
            (is_strict && past->is_fixed != next->is_fixed)) {
            continue;
        }
        for (size_t part = 0; part < PARTS; part++) {
            test->errors[part] =
                part_or_substitute(past->parts, part) - past->actual;
        }
        test->age = age;
        test->sum = 0;
        test->weight = exp2(-(double)age / HALF_LIFE);
        if (age % DAY <= NEAR_HOURS || age % DAY >= DAY - NEAR_HOURS) {
            test->weight *= NEAR_WEIGHT;
        }
        blender->test_count++;
    }
}

/*
 * The tests do not vouch for a much larger change than any that they include.
 * Such a forecast repeats a spike, or predates a change of level.
 */
static bool is_plausible(const struct forecast_blender *blender,
                         const struct forecast_target *next, size_t part) {
    double largest = 0;

    for (size_t i = 0; i < blender->test_count; i++) {
        const double *errors = blender->tests[i].errors;
        double change = fabs(errors[part] - errors[FORECAST_PERSISTENCE]);

        largest = change > largest ? change : largest;
    }
    return fabs(next->parts[part] - next->parts[FORECAST_PERSISTENCE]) <=
           2 * largest;
}

/* ---- shares ------------------------------------------------------------- */

/* The weighted error if `part` becomes pick number `picks`. */
static double loss_with(const struct forecast_blender *blender, size_t part,
                        unsigned picks) {
    double loss = 0;

    for (size_t i = 0; i < blender->test_count; i++) {
        const struct blend_test *test = &blender->tests[i];

        loss += test->weight * fabs(test->sum + test->errors[part]);
    }
    return loss / picks;
}

/*
 * Greedy selection with replacement. The first pick is the best single method,
 * so no blend is kept that tests worse. Changes `blend` only below `limit`.
 */
static void pick_parts(struct forecast_blender *blender, double limit,
                       struct forecast_blend *blend) {
    unsigned counts[PARTS] = {0};

    for (unsigned picks = 1; picks <= PICKS_MAX; picks++) {
        size_t best = FORECAST_PERSISTENCE;
        double least = INFINITY;

        for (size_t part = 0; part < PARTS; part++) {
            double loss = blender->is_usable[part]
                              ? loss_with(blender, part, picks)
                              : least;

            best = loss < least ? part : best;
            least = fmin(loss, least);
        }
        counts[best]++;
        for (size_t i = 0; i < blender->test_count; i++) {
            blender->tests[i].sum += blender->tests[i].errors[best];
        }
        if (least < limit) {
            limit = least * (1 - PICK_GAIN);
            blend->method = counts[best] == picks ? (enum forecast_method)best
                                                  : FORECAST_COMBINED;
            for (size_t part = 0; part < PARTS; part++) {
                blend->shares[part] = (double)counts[part] / picks;
            }
        }
    }
}

static double mix(const double shares[PARTS], const double parts[PARTS]) {
    double sum = 0;

    for (size_t part = 0; part < PARTS; part++) {
        sum += shares[part] > 0 ? shares[part] * parts[part] : 0;
    }
    return sum;
}

/* ---- the interval ------------------------------------------------------- */

/*
 * The shares were fitted to the tests, so their errors are too small, the more
 * so the fewer of them are independent. Errors that change slowly are not:
 * 2 size / step estimates the square root of their correlation time.
 */
static double find_widening(const struct forecast_blender *blender) {
    double size = 0;
    double step = 0;

    for (size_t i = 1; i < blender->test_count; i++) {
        size += fabs(blender->tests[i].error);
        step += fabs(blender->tests[i].error - blender->tests[i - 1].error);
    }
    step *= sqrt((double)blender->test_count);
    return WIDENING * size < step ? 1 + WIDENING * size / step : 2;
}

/*
 * Divides each error by that of the other tests at its time of day, so that all
 * contribute to one quantile, and scales this back to the target's time.
 */
static double find_radius(struct forecast_blender *blender) {
    const struct blend_test *tests = blender->tests;
    double *errors = blender->errors;
    size_t count = blender->test_count;
    double sums[DAY] = {0}; /* by hours before the target's time of day */
    double counts[DAY] = {0};
    double prior = 0;
    double recent = 0;
    double usual = 0;
    double cap;

    for (size_t i = 0; i < count; i++) {
        errors[i] = fabs(tests[i].error);
    }
    cap = ERROR_CAP * forecast_error_quantile(errors, count);
    if (cap < DBL_MIN / DBL_EPSILON) { /* 0, or the means would underflow */
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        errors[i] = fmin(fabs(tests[i].error), cap);
        prior += PRIOR_TESTS * errors[i] / (double)count;
        for (size_t k = DAY - 1; k <= DAY + 1; k++) {
            sums[(tests[i].age + k) % DAY] += errors[i];
            counts[(tests[i].age + k) % DAY]++;
        }
    }
    for (size_t i = 0; i < count; i++) {
        double sum = sums[tests[i].age % DAY] + prior;
        double terms = counts[tests[i].age % DAY] + PRIOR_TESTS;
        double weight = exp2(-(double)i / RECENT_TESTS);

        recent += weight * errors[i];
        usual += weight * sum / terms;
        errors[i] = fabs(tests[i].error) * (terms - 1) / (sum - errors[i]);
    }
    return forecast_error_quantile(errors, count) * (sums[0] + prior) /
           (counts[0] + PRIOR_TESTS) *
           (1 + RECENT_SHARE * (recent / usual - 1));
}

bool forecast_blender_choose(struct forecast_blender *blender,
                             enum forecast_method incumbent,
                             struct forecast_blend *blend) {
    const struct forecast_target *next =
        &blender->targets[blender->count - 1 + blender->hours];
    double error = 0;
    double persistence = 0;

    collect_tests(blender, next, true);
    if (blender->test_count < FORECAST_TESTS_MIN) {
        collect_tests(blender, next, false);
    }
    if (blender->test_count < FORECAST_TESTS_MIN) {
        return false;
    }
    for (size_t part = 0; part < PARTS; part++) {
        blender->is_usable[part] = is_plausible(blender, next, part);
    }
    *blend = (struct forecast_blend){.method = incumbent,
                                     .tests = (unsigned)blender->test_count};
    blend->shares[incumbent] = 1;
    pick_parts(blender,
               loss_with(blender, incumbent, 1) *
                   (1 - 0.5 / sqrt(blend->tests)),
               blend);
    for (size_t i = 0; i < blender->test_count; i++) {
        struct blend_test *test = &blender->tests[i];

        test->error = mix(blend->shares, test->errors);
        error += fabs(test->error);
        persistence += fabs(test->errors[FORECAST_PERSISTENCE]);
    }
    blend->value = mix(blend->shares, next->parts);
    blend->error = persistence > 0 ? error / persistence : (double)NAN;
    blend->radius = find_radius(blender) * find_widening(blender);
    return true;
}
