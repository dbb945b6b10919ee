/*
 * quantum.c: values rounded as coarsely as a bound of the error allows.
 *
 * Module: text/number. Spec: spec/format.md 4.5. Which cell is taken is the
 * writer's choice, so floating point may find it; that it is within the
 * bound is asked of the cell itself, in float64.
 */
#include "quantum.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "digits.h"
#include "qres/cells.h"
#include "qres/codec.h"
#include "qres/fix.h"

#define DIGITS_MIN 1e5 /* of a step: it is so fine below what is allowed */
#define FRONTS_MAX 3
#define WHOLE_MAX  1e15
#define REACH_MAX  (QRES_FRONT_STEP_MAX >> 2) /* a step has up to 3 reaches */
#define EXACT_MAX  9007199254740992.0 /* 2^53: so many integers are doubles */

/* Quick pages must find the step in the values, so these need few digits. */
#define QUICK_DIGITS_MIN 50

#define NARROW_MAX 16777216.0 /* 2^24: the same of floats */

/* What is kept back for the rounding of floats to their own width. */
#define SLACK32 (1.0 / 1024)
#define SLACK64 (1.0 / 1048576)

/*
 * Steps are compared on a sample: one window, because the jumps between several
 * would make an exact ramp look expensive.
 */
#define TRIAL_WINDOW_MIN 96
#define SAMPLE_SHARE     16 /* one row in so many, beyond the minimum */
/* A sample rules out what exceeds its smallest size by both margins. */
#define MARGIN_SHARE 4
#define MARGIN_SIZE  16

#define BLOCK_COUNT 256 /* cells that are rounded together */

static bool is_float(enum qres_type type) {
    return type == QRES_TYPE_F32 || type == QRES_TYPE_F64;
}

static inline double cell_to_double(enum qres_type type, double unit,
                                    int64_t cell) {
    double wide;
    float narrow;
    uint32_t bits = (uint32_t)cell;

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

double qres_quantum_value(enum qres_type type, double unit, int64_t cell) {
    return cell == qres_type_missing(type) ? (double)NAN
                                           : cell_to_double(type, unit, cell);
}

/* The nearest float64 of an integer cell, as a parser of its text finds it. */
static double whole_value(const struct qres_quantum *quantum, int64_t cell) {
    uint64_t bits;
    double value;

    /* The quotient of two exact operands is correctly rounded. */
    if (quantum->scale == 0 ||
        (FLT_EVAL_METHOD == 0 && qres_abs64(cell) >> DBL_MANT_DIG == 0)) {
        return cell_to_double(quantum->type, quantum->unit, cell);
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
static double free_step(double width, double least, uint8_t *places) {
    double step = width;

    *places = 0;
    while (step < least && *places < 18) {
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

        if ((own != 0 ? own : every) / scale >= width &&
            !(quantum->level == QRES_LEVEL_QUICK &&
              own > 10 * QUICK_DIGITS_MIN * every)) {
            front->narrow = found->narrow;
            front->places = found->places;
            front->step = (uint64_t)own;
            return;
        }
    }
    front->step = (uint64_t)free_step(
        width,
        quantum->level == QRES_LEVEL_QUICK ? QUICK_DIGITS_MIN : DIGITS_MIN,
        &front->places);
}

/* ---- whether it pays ---------------------------------------------------- */

struct trial {
    const int64_t *cells; /* [count] */
    size_t count;
    size_t window; /* rows in the sample; 0: use all rows */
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

/*
 * Bytes of the page and of the column in a SCHEMA, after rounding by `quantum`.
 * A sample counts its share of the SCHEMA.
 */
static size_t coded_size(struct trial *trial, struct qres_column *column,
                         const struct qres_quantum *quantum) {
    size_t window = trial->window != 0 ? trial->window : trial->count;
    struct qres_page_input input = {.column = column,
                                    .cells = trial->rounded,
                                    .count = window,
                                    .level = quantum->level == QRES_LEVEL_QUICK
                                                 ? QRES_LEVEL_QUICK
                                                 : QRES_LEVEL_EDGE};
    struct qres_schema schema = {0, 1, 0, NULL, column};
    struct qres_page_summary summary;
    size_t own = 0;

    memcpy(trial->rounded, trial->cells + (trial->count - window) / 2,
           window * sizeof *trial->cells);
    qres_quantum_round_cells(quantum, trial->rounded, input.count);
    if (qres_page_encode(&input, trial->work, trial->page, trial->page_max,
                         &summary) != QRES_OK ||
        qres_schema_pack(&schema, trial->page, trial->page_max, &own) !=
            QRES_OK) {
        return SIZE_MAX;
    }
    return summary.size + (size_t)((uint64_t)own * input.count / trial->count);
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

/* The ways to store a column; the first one leaves it exact. */
struct candidates {
    struct qres_front fronts[1 + FRONTS_MAX];
    unsigned open; /* a bit for each one that is not ruled out */
    unsigned best;
};

static int compare_candidates(struct qres_quantum *quantum, struct trial *trial,
                              const struct qres_front *found,
                              struct candidates *candidates) {
    struct qres_column column = {.type = (uint8_t)quantum->type};
    struct qres_front exact = *found;
    size_t sizes[1 + FRONTS_MAX];
    size_t least = SIZE_MAX;

    /* Level quick does not use the transform that was detected. */
    if (quantum->level == QRES_LEVEL_QUICK) {
        memset(&exact, 0, sizeof exact);
        if (is_float(quantum->type)) {
            exact.base = QRES_BASE_ORDERED;
        }
    }
    for (unsigned i = 0; i <= FRONTS_MAX; i++) {
        int result = use_front(quantum, &candidates->fronts[i]);

        if (result != QRES_OK) {
            return result;
        }
        column.front = i == 0 ? exact : quantum->front;
        sizes[i] = candidates->open >> i & 1
                       ? coded_size(trial, &column, quantum)
                       : SIZE_MAX;
        if (sizes[i] < least) {
            least = sizes[i];
            candidates->best = i;
        }
    }
    /* A regular stretch is no evidence against rounding the other rows. */
    for (unsigned i = 0; candidates->best != 0 && i <= FRONTS_MAX; i++) {
        if (sizes[i] - least > least / MARGIN_SHARE &&
            sizes[i] - least > MARGIN_SIZE) {
            candidates->open &= ~(1u << i);
        }
    }
    return QRES_OK;
}

/*
 * A column whose own lattice is coarse is smallest as it is. All rows are
 * encoded only for the candidates that a sample cannot tell apart.
 */
static int choose_smallest(struct qres_quantum *quantum, struct trial *trial,
                           const struct qres_front *found) {
    struct candidates candidates = {.open = 1};
    unsigned count = list_fronts(quantum, found, trial->cells, trial->count,
                                 candidates.fronts + 1);
    size_t window = TRIAL_WINDOW_MIN + trial->count / SAMPLE_SHARE;

    for (unsigned i = 1; i <= count; i++) {
        candidates.open |= (unsigned)(candidates.fronts[i].step >= 2) << i;
    }
    trial->window = 2 * window < trial->count ? window : 0;
    while (candidates.open != 1u << candidates.best) {
        int result = compare_candidates(quantum, trial, found, &candidates);

        if (result != QRES_OK) {
            return result;
        }
        if (trial->window == 0) {
            break;
        }
        trial->window = 0;
    }
    return use_front(quantum, &candidates.fronts[candidates.best]);
}

int qres_quantum_init(struct qres_quantum *quantum,
                      const struct qres_quantum_goal *goal,
                      const int64_t *cells, size_t count) {
    enum qres_type type = goal->type;
    struct qres_front fronts[FRONTS_MAX];
    struct qres_front found = {0};
    struct trial trial = {.cells = cells, .count = count};
    int result;

    memset(quantum, 0, sizeof *quantum);
    quantum->type = type;
    quantum->scale = is_float(type) ? 0 : goal->scale;
    quantum->is_narrow = goal->is_narrow;
    quantum->level = goal->level;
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
    qres_quantum_look(quantum, cells, count);
    result = choose_smallest(quantum, &trial, &found);
    memset(&quantum->codes, 0,
           sizeof quantum->codes); /* the cells come again */
    close_trial(&trial);
    return result;
}

/* ---- cells -------------------------------------------------------------- */

void qres_quantum_look(struct qres_quantum *quantum, const int64_t *cells,
                       size_t count) {
    for (size_t i = 0; quantum->bound > 0 && i < count; i++) {
        absent_look(&quantum->codes,
                    qres_quantum_value(quantum->type, quantum->unit, cells[i]));
    }
    absent_suspect(&quantum->codes);
}

/* The commonest codes count even within the range of the readings. */
static bool is_missing_code(const struct qres_quantum *quantum, int64_t cell) {
    static const double codes[] = {-999, -9999, -99999, 9999, 99999};
    double value = cell_to_double(quantum->type, quantum->unit, cell);

    for (size_t i = 0; fabs(value) >= 999 && i < sizeof codes / sizeof *codes;
         i++) {
        if (fabs(value - codes[i]) <= 0) {
            return true;
        }
    }
    return absent_is(&quantum->codes, value);
}

/* A code must not become a reading, nor a reading a code. */
static bool keeps_codes(const struct qres_quantum *quantum, int64_t cell,
                        int64_t coded) {
    return !is_missing_code(quantum, cell) && !is_missing_code(quantum, coded);
}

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
    return (quantum->type == QRES_TYPE_I64 || fits(quantum->type, coded)) &&
                   qres_quantum_allows(quantum, cell, coded) &&
                   keeps_codes(quantum, cell, coded)
               ? coded
               : cell;
}

/* Values beyond the grid become 0 at first, which is not within the bound. */
static void round_reals(const struct qres_quantum *quantum, int64_t *cells,
                        size_t count) {
    double power = qres_power_of_ten(quantum->front.places);
    double step = (double)quantum->front.step;
    int64_t coded[BLOCK_COUNT];

    QRES_ASSERT(count <= BLOCK_COUNT);
    for (size_t i = 0; i < count; i++) {
        double scaled =
            cell_to_double(quantum->type, 1, cells[i]) * power / step;

        coded[i] = fabs(scaled) < WHOLE_MAX ? (int64_t)nearbyint(scaled) : 0;
    }
    qres_cells_map(&quantum->map, coded, count);
    for (size_t i = 0; i < count; i++) {
        if (qres_quantum_is_near(quantum,
                                 cell_to_double(quantum->type, 1, cells[i]),
                                 cell_to_double(quantum->type, 1, coded[i])) &&
            keeps_codes(quantum, cells[i], coded[i])) {
            cells[i] = coded[i];
        }
    }
}

void qres_quantum_round_cells(const struct qres_quantum *quantum,
                              int64_t *cells, size_t count) {
    while (quantum->front.step != 0 && count != 0) {
        size_t done = 1;

        if (is_float(quantum->type)) {
            done = count < BLOCK_COUNT ? count : BLOCK_COUNT;
            round_reals(quantum, cells, done);
        } else {
            *cells = round_whole(quantum, *cells);
        }
        cells += done;
        count -= done;
    }
}

int64_t qres_quantum_round(const struct qres_quantum *quantum, int64_t cell) {
    qres_quantum_round_cells(quantum, &cell, 1);
    return cell;
}
