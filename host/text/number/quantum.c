/*
 * quantum.c: values rounded as coarsely as a bound of the error allows.
 *
 * Room: host/table. Spec: spec/format.md 4.5. Which cell is taken is the
 * writer's choice, so floating point may find it; that it is within the
 * bound is asked of the cell itself, in float64.
 */
#include "quantum.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "power_of_ten.h"
#include "qres/fix.h"

#define DIGITS_MIN 1e5 /* of a step: it is so fine below what is allowed */
#define FRONTS_MAX 3
#define WHOLE_MAX  1e15
#define REACH_MAX  (UINT64_C(1) << 61)
#define EXACT_MAX  9007199254740992.0 /* 2^53: so many integers are doubles */

#define NARROW_MAX 16777216.0 /* 2^24: the same of floats */

/* What is kept back for the rounding of floats to their own width. */
#define SLACK32 (1.0 / 1024)
#define SLACK64 (1.0 / 1048576)

static bool is_float(enum qres_type type) {
    return type == QRES_TYPE_F32 || type == QRES_TYPE_F64;
}

double qres_quantum_value(enum qres_type type, double unit, int64_t cell) {
    double wide;
    float narrow;
    uint32_t bits = (uint32_t)cell;

    if (cell == qres_type_missing(type)) {
        return (double)NAN;
    }
    if (type == QRES_TYPE_F32) {
        memcpy(&narrow, &bits, sizeof narrow);
        return (double)narrow;
    }
    if (type == QRES_TYPE_F64) {
        memcpy(&wide, &cell, sizeof wide);
        return wide;
    }
    return (type == QRES_TYPE_U64 ? (double)(uint64_t)cell : (double)cell) /
           unit;
}

/* The nearest float64 of an integer cell, as a parser of its text finds it. */
static double whole_value(const struct qres_quantum *quantum, int64_t cell) {
    uint64_t bits;
    double value;

    if (quantum->scale == 0) {
        return qres_quantum_value(quantum->type, 1, cell);
    }
    bits = qres_decimal_to_float64(cell, quantum->scale);
    memcpy(&value, &bits, sizeof value);
    return value;
}

/* ---- the step ----------------------------------------------------------- */

/*
 * How many cells make up the bound. 0.3 * 10 is not quite 3, but 3 / 10 is the
 * same double as 0.3: the quotient decides.
 */
static uint64_t count_cells(double bound, double unit) {
    double cells = floor(bound * unit);

    if (!(cells < (double)REACH_MAX)) {
        return REACH_MAX;
    }
    if (cells < EXACT_MAX) {
        cells += (cells + 1) / unit <= bound;
        cells -= cells / unit > bound;
    } else if (unit > 1) {
        cells -= floor(cells / EXACT_MAX) + 1;
    }
    return (uint64_t)cells;
}

/*
 * The widest step on a grid of `every` base integers, `reach` of which are
 * allowed: an odd number of grid points. 0: not even one.
 */
static uint64_t whole_step(uint64_t reach, uint64_t every) {
    uint64_t points = reach / every;

    return points >= 1 && (double)points < WHOLE_MAX ? every * (2 * points + 1)
                                                     : 0;
}

static double real_step(double bound, double every) {
    double points = floor(bound / every);

    return points >= 1 && points < WHOLE_MAX ? every * (2 * points + 1) : 0;
}

static uint64_t widest_step(uint64_t reach, uint64_t every) {
    uint64_t own = whole_step(reach, every);
    uint64_t any = whole_step(reach, 1);

    /* A step that is no wider than that of the data loses for nothing. */
    if (any > own) {
        own = any > every ? any : 0;
    }
    return own;
}

/* The reach that still passes after both values are rounded to floats. */
static uint64_t safe_reach(const struct qres_quantum *quantum,
                           const int64_t *cells, size_t count) {
    double epsilon = quantum->is_narrow ? (double)FLT_EPSILON : DBL_EPSILON;
    double largest = 0;
    double rest;

    for (size_t i = 0; i < count; i++) {
        largest = fmax(largest, fabs(qres_quantum_value(
                                    quantum->type, quantum->unit, cells[i])));
    }
    largest += quantum->bound;
    if (quantum->scale == 0 &&
        largest <= (quantum->is_narrow ? NARROW_MAX : EXACT_MAX)) {
        return quantum->reach;
    }
    rest = quantum->bound - 2 * epsilon * largest;
    return rest > 0 ? count_cells(rest, quantum->unit) : 0;
}

/* Any step: a number of many digits over a power of ten. */
static double free_step(double width, uint8_t *places) {
    double step = width;

    *places = 0;
    while (step < DIGITS_MIN && *places < 18) {
        step = width * qres_power_of_ten(++*places);
    }
    return step >= 2 && step < WHOLE_MAX ? floor(step) : 0;
}

static void choose_real(const struct qres_quantum *quantum,
                        const struct qres_front *found,
                        struct qres_front *front) {
    double slack = quantum->type == QRES_TYPE_F32 || quantum->is_narrow
                       ? SLACK32
                       : SLACK64;
    double width = 2 * quantum->bound * (1 - slack);

    front->base = QRES_BASE_DECIMAL;
    if (found->base == QRES_BASE_DECIMAL && found->unit.power == 0) {
        double scale = qres_power_of_ten(found->places);
        double every = found->step != 0 ? (double)found->step : 1;
        double own = real_step(width / 2 * scale, every);

        if ((own != 0 ? own : every) / scale >= width) {
            front->narrow = found->narrow;
            front->places = found->places;
            front->step = (uint64_t)own;
            return;
        }
    }
    front->step = (uint64_t)free_step(width, &front->places);
}

/* ---- whether it pays ---------------------------------------------------- */

struct trial {
    int64_t *alphabet;
    int64_t *rounded; /* [count] */
    uint64_t *work;
    uint8_t *page;
    size_t page_max;
};

static bool open_trial(struct trial *trial, size_t count) {
    trial->page_max = QRES_PAGE_BOUND(count, 8) + 11 * QRES_ALPHABET_MAX + 64;
    trial->alphabet = malloc(QRES_ALPHABET_MAX * sizeof *trial->alphabet);
    trial->rounded = malloc(count * sizeof *trial->rounded + 1);
    trial->work = malloc(QRES_PAGE_WORK_SIZE(count) + QRES_DETECT_WORK_SIZE);
    trial->page = malloc(trial->page_max);
    return trial->alphabet != NULL && trial->rounded != NULL &&
           trial->work != NULL && trial->page != NULL;
}

static void close_trial(struct trial *trial) {
    free(trial->alphabet);
    free(trial->rounded);
    free(trial->work);
    free(trial->page);
}

/* Bytes of the page and of the column in a SCHEMA. */
static size_t coded_size(struct trial *trial, struct qres_column *column,
                         const int64_t *cells, size_t count) {
    struct qres_page_input input = {.column = column,
                                    .cells = cells,
                                    .count = count,
                                    .level = QRES_LEVEL_EDGE};
    struct qres_schema schema = {0, 1, 0, NULL, column};
    struct qres_page_summary summary;
    size_t own = 0;

    if (qres_page_encode(&input, trial->work, trial->page, trial->page_max,
                         &summary) != QRES_OK ||
        qres_schema_pack(&schema, trial->page, trial->page_max, &own) !=
            QRES_OK) {
        return SIZE_MAX;
    }
    return summary.size + own;
}

/* A step below 2 rounds nothing. */
static int use_front(struct qres_quantum *quantum,
                     const struct qres_front *front) {
    if (front->step < 2) {
        memset(&quantum->front, 0, sizeof quantum->front);
        return QRES_OK;
    }
    quantum->front = *front;
    return qres_front_map_init(&quantum->map, quantum->type, &quantum->front);
}

/*
 * The front ends to try; returns their number. The first one leaves no value
 * unrounded because of the float64 test. The others are wider, but the values
 * that fail the test are stored as escapes.
 */
static unsigned list_fronts(const struct qres_quantum *quantum,
                            const struct qres_front *found,
                            const int64_t *cells, size_t count,
                            struct qres_front fronts[FRONTS_MAX]) {
    uint64_t every = found->step != 0 ? found->step : 1;
    uint64_t widest;
    uint64_t even;

    memset(fronts, 0, FRONTS_MAX * sizeof *fronts);
    if (is_float(quantum->type)) {
        choose_real(quantum, found, &fronts[0]);
        return 1;
    }
    widest = widest_step(quantum->reach, every);
    fronts[0].step = widest_step(safe_reach(quantum, cells, count), every);
    if (fronts[0].step == widest) {
        return 1;
    }
    even = widest - (widest % every == 0 ? every : 1);
    fronts[1].step = widest != 0 && even > every ? even : 0;
    fronts[2].step = widest;
    return FRONTS_MAX;
}

/* A column whose own lattice is coarse is smallest as it is. */
static int choose_smallest(struct qres_quantum *quantum, struct trial *trial,
                           const struct qres_front *found, const int64_t *cells,
                           size_t count) {
    struct qres_column column = {.type = (uint8_t)quantum->type,
                                 .front = *found};
    struct qres_front fronts[FRONTS_MAX];
    struct qres_front best = {0};
    unsigned front_count = list_fronts(quantum, found, cells, count, fronts);
    size_t least = coded_size(trial, &column, cells, count);

    for (unsigned i = 0; i < front_count; i++) {
        int result = use_front(quantum, &fronts[i]);
        size_t size;

        if (result != QRES_OK) {
            return result;
        }
        if (quantum->front.step == 0) {
            continue;
        }
        for (size_t row = 0; row < count; row++) {
            trial->rounded[row] = qres_quantum_round(quantum, cells[row]);
        }
        column.front = fronts[i];
        size = coded_size(trial, &column, trial->rounded, count);
        if (size < least) {
            least = size;
            best = fronts[i];
        }
    }
    return use_front(quantum, &best);
}

int qres_quantum_init(struct qres_quantum *quantum,
                      const struct qres_quantum_goal *goal,
                      const int64_t *cells, size_t count) {
    enum qres_type type = goal->type;
    struct qres_front fronts[FRONTS_MAX];
    struct qres_front found = {0};
    struct trial trial = {0};
    int result;

    memset(quantum, 0, sizeof *quantum);
    quantum->type = type;
    quantum->scale = is_float(type) ? 0 : goal->scale;
    quantum->is_narrow = goal->is_narrow;
    quantum->unit = qres_power_of_ten((int)quantum->scale);
    quantum->bound = goal->bound;
    if (!(goal->bound > 0) || type >= QRES_TYPE_BYTES) {
        return QRES_OK;
    }
    quantum->reach = count_cells(goal->bound, quantum->unit);
    if (count == 0) {
        (void)list_fronts(quantum, &found, cells, 0, fronts);
        return use_front(quantum, &fronts[0]);
    }
    if (!open_trial(&trial, count)) {
        close_trial(&trial);
        return QRES_E_MEMORY;
    }
    qres_front_detect(type, cells, count, &found, trial.alphabet, trial.work);
    result = choose_smallest(quantum, &trial, &found, cells, count);
    close_trial(&trial);
    return result;
}

/* ---- cells -------------------------------------------------------------- */

bool qres_quantum_is_near(const struct qres_quantum *quantum, double original,
                          double restored) {
    double narrow = (double)(float)original;

    return fabs(restored - original) <= quantum->bound &&
           (!quantum->is_narrow ||
            (fabs(restored - narrow) <= quantum->bound &&
             fabs((double)(float)restored - narrow) <= quantum->bound));
}

bool qres_quantum_allows(const struct qres_quantum *quantum, int64_t cell,
                         int64_t coded) {
    double from;
    double to;

    if (cell == coded) {
        return true;
    }
    if (!(quantum->bound > 0)) {
        return false;
    }
    if (!is_float(quantum->type)) {
        int64_t missing = qres_type_missing(quantum->type);
        bool is_above = quantum->type == QRES_TYPE_U64
                            ? (uint64_t)coded > (uint64_t)cell
                            : coded > cell;
        uint64_t off = is_above ? (uint64_t)coded - (uint64_t)cell
                                : (uint64_t)cell - (uint64_t)coded;

        return cell != missing && coded != missing && off <= quantum->reach &&
               qres_quantum_is_near(quantum, whole_value(quantum, cell),
                                    whole_value(quantum, coded));
    }
    from = qres_quantum_value(quantum->type, 1, cell);
    to = qres_quantum_value(quantum->type, 1, coded);
    return qres_quantum_is_near(quantum, from, to);
}

/* Whether the type holds an integer, and it does not mean "missing". */
static bool fits(enum qres_type type, int64_t whole) {
    uint8_t bytes[8];
    int64_t back;

    qres_type_store(type, &whole, 1, bytes, 8);
    qres_type_load(type, bytes, 8, 1, &back);
    return back == whole && whole != qres_type_missing(type);
}

static int64_t round_whole(const struct qres_quantum *quantum, int64_t cell) {
    int64_t step = (int64_t)quantum->front.step;
    int64_t rest = cell % step;
    int64_t away = rest < 0 ? -rest : rest;
    int64_t coded = cell - rest;

    /* Above 2^62 lie a few cells that stay as they are. */
    if (cell > INT64_MAX / 2 || cell < INT64_MIN / 2) {
        return cell;
    }
    if (away > step / 2 ||
        (2 * away == step && !qres_quantum_allows(quantum, cell, coded))) {
        coded += rest < 0 ? -step : step;
    }
    return fits(quantum->type, coded) ? coded : cell;
}

static int64_t round_real(const struct qres_quantum *quantum, int64_t cell) {
    double value = qres_quantum_value(quantum->type, 1, cell);
    double scaled = value * qres_power_of_ten(quantum->front.places) /
                    (double)quantum->front.step;

    if (!(fabs(scaled) < WHOLE_MAX)) {
        return cell;
    }
    return qres_front_map_backward(&quantum->map, (int64_t)nearbyint(scaled));
}

int64_t qres_quantum_round(const struct qres_quantum *quantum, int64_t cell) {
    int64_t coded;

    if (quantum->front.step == 0 || cell == qres_type_missing(quantum->type)) {
        return cell;
    }
    coded = is_float(quantum->type) ? round_real(quantum, cell)
                                    : round_whole(quantum, cell);
    return qres_quantum_allows(quantum, cell, coded) ? coded : cell;
}
