/*
 * shape_times.c: finds the shape of dates and times.
 *
 * Module: text/shape. Spec: spec/table.md 3.6.
 */
#include <string.h>

#include "number_format.h"
#include "qres/file.h"
#include "text_shape_private.h"
#include "text_time.h"

struct clock {
    uint32_t fits;
    uint32_t rising;
    int64_t first;
    int64_t last;
    int64_t low;
    int64_t high;
    uint64_t step; /* greatest common divisor of the differences */
};

/* Whole numbers may be further apart than an int64 tells. */
static uint64_t distance(int64_t a, int64_t b) {
    return a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a;
}

static inline void add_clock_time(struct clock *clock, int64_t time) {
    if (clock->fits++ == 0) {
        clock->first = clock->last = clock->low = clock->high = time;
    }
    if (clock->step != 1 && clock->step != distance(time, clock->last)) {
        clock->step = qres_gcd64(clock->step, distance(time, clock->last));
    }
    clock->rising += time >= clock->last;
    clock->low = time < clock->low ? time : clock->low;
    clock->high = time > clock->high ? time : clock->high;
    clock->last = time;
}

/* Reads all cells with unit 1. */
static struct clock read_clock(const struct qres_shape *shape,
                               const struct qres_cell *cells, size_t count) {
    struct clock clock = {0};
    struct qres_cell_list list;
    struct qres_cell_run run;

    qres_cell_run_open(&run, shape);
    for (size_t from = 0; from < count; from += list.count) {
        qres_cell_run_read_list(&run, cells + from, count - from, &list);
        for (size_t i = 0; i < list.count; i++) {
            if (list.is_read[i]) {
                add_clock_time(&clock, list.cells[i]);
            }
        }
    }
    return clock;
}

static void set_unit(struct qres_shape *shape, const struct clock *clock) {
    int64_t rest;

    shape->unit =
        clock->step == 0 || clock->step > QRES_SHAPE_UNIT_MAX ? 1 : clock->step;
    rest = clock->first % (int64_t)shape->unit;
    shape->phase = (uint64_t)(rest < 0 ? rest + (int64_t)shape->unit : rest);
}

static uint32_t count_missing(const struct qres_shape *shape,
                              const struct qres_cell *cells, size_t count) {
    uint32_t missing = 0;

    for (size_t i = 0; i < count && shape->absent; i++) {
        missing +=
            cells[i].text != NULL && cells[i].size == shape->missing.size &&
            memcmp(cells[i].text, shape->missing.text, cells[i].size) == 0;
    }
    return missing;
}

/* Day, month and hour below 10 with or without zero: as most cells have it. */
static void settle_zeros(struct qres_shape *shape,
                         const struct qres_cell *cells, size_t count) {
    struct qres_layout best = shape->layout;
    size_t step = count / 256 + 1; /* as in qres_shape_fits */
    size_t most = 0;

    for (unsigned lone = 0; lone < 8 && most * step < count; lone++) {
        size_t fits;

        shape->layout.lone_day = (lone & 1u) != 0;
        shape->layout.lone_month = (lone & 2u) != 0;
        shape->layout.lone_hour = (lone & 4u) != 0;
        fits = qres_shape_fits(shape, cells, count, most + 1);
        if (fits > most) {
            most = fits;
            best = shape->layout;
        }
    }
    shape->layout = best;
}

/* A shape that was tried on all cells. */
struct trial {
    struct qres_shape shape;
    struct clock clock;
    size_t others; /* cells that are neither times nor missing */
};

static bool hold_trial(struct trial *trial, const struct qres_cell *cells,
                       size_t count) {
    size_t present = 0;

    trial->clock = read_clock(&trial->shape, cells, count);
    for (size_t i = 0; i < count; i++) {
        present += cells[i].text != NULL;
    }
    if (trial->clock.fits != present) {
        qres_shape_find_missing(&trial->shape, cells, count);
    }
    present -= count_missing(&trial->shape, cells, count);
    trial->others = present - trial->clock.fits;
    return trial->clock.fits != 0 && trial->others <= trial->clock.fits / 4;
}

/* Of 06/01/25 and 07/01/25 the reading is likelier that is a day long. */
static bool is_closer(const struct trial *trial, const struct trial *best) {
    return trial->shape.written[0] != '\0' &&
           trial->shape.scale == best->shape.scale &&
           distance(trial->clock.low, trial->clock.high) <
               distance(best->clock.low, best->clock.high);
}

static void keep_better(struct trial *best, const struct trial *trial) {
    const struct clock *a = &best->clock;
    const struct clock *b = &trial->clock;

    if (b->fits > a->fits ||
        (b->fits == a->fits &&
         (b->rising > a->rising ||
          (b->rising == a->rising && is_closer(trial, best))))) {
        *best = *trial;
    }
}

/* Layouts that were tried: most probes give the same. */
struct layouts {
    struct qres_shape shapes[2 * QRES_PROBES];
    size_t count;
};

static bool is_new(struct layouts *layouts, const struct qres_shape *shape) {
    for (size_t i = 0; i < layouts->count; i++) {
        const struct qres_shape *other = &layouts->shapes[i];

        if (memcmp(&other->layout, &shape->layout, sizeof shape->layout) == 0 &&
            memcmp(&other->prefix, &shape->prefix, sizeof shape->prefix) == 0 &&
            memcmp(&other->suffix, &shape->suffix, sizeof shape->suffix) == 0 &&
            strcmp(other->written, shape->written) == 0 &&
            other->scale == shape->scale && other->comma == shape->comma) {
            return false;
        }
    }
    if (layouts->count < sizeof layouts->shapes / sizeof *shape) {
        layouts->shapes[layouts->count++] = *shape;
    }
    return true;
}

/* A layout as one probe has it, if it is new and reads most of the cells. */
static bool try_layout(struct trial *trial, struct layouts layouts[2],
                       struct qres_cell probe, const struct qres_cell *cells,
                       size_t count, uint8_t order) {
    struct qres_cell bare = probe;

    while (bare.size >= 2 && (bare.text[0] == '"' || bare.text[0] == ' ') &&
           probe.size - bare.size < QRES_SHAPE_AFFIX_MAX) {
        bare.text++;
        bare.size--;
    }
    if (!qres_timestamp_guess(&trial->shape, bare, order)) {
        return false;
    }
    qres_affix_set(&trial->shape.prefix, probe.text, probe.size - bare.size);
    if (!is_new(&layouts[0], &trial->shape)) {
        return false;
    }
    settle_zeros(&trial->shape, cells, count);
    return is_new(&layouts[1], &trial->shape) &&
           hold_trial(trial, cells, count);
}

static void find_layout(struct trial *best, const struct qres_cell *cells,
                        size_t count) {
    struct layouts layouts[2]; /* as guessed, and with settled zeros */

    layouts[0].count = layouts[1].count = 0;
    for (unsigned i = 0; i < 2 * QRES_PROBES; i++) {
        struct qres_cell probe = qres_shape_probe(cells, count, i / 2);
        struct trial trial;

        if (probe.text == NULL) {
            break;
        }
        /* Day first unless month first reads more, or rises more often. */
        if (try_layout(&trial, layouts, probe, cells, count,
                       i % 2 == 0 ? QRES_ORDER_DMY : QRES_ORDER_MDY)) {
            keep_better(best, &trial);
        }
    }
}

/* ---- by a format -------------------------------------------------------- */

/* As most of the cells spell what one of them leaves open. */
static void settle_variant(struct qres_shape *shape,
                           const struct qres_cell *cells, size_t count) {
    struct qres_shape from = *shape;
    size_t most = 0;

    for (unsigned i = 0; i < QRES_WRITTEN_VARIANTS; i++) {
        struct qres_shape other;
        size_t fits = qres_written_vary(&from, i, &other)
                          ? qres_shape_fits(&other, cells, count, most + 1)
                          : 0;

        if (fits > most) {
            most = fits;
            *shape = other;
        }
    }
}

/* The longest cell says most: May is short for itself, and .000 may go. */
static struct qres_cell longest_near(const struct qres_cell *cells,
                                     size_t count, unsigned probe) {
    struct qres_cell found = qres_shape_probe(cells, count, probe);
    size_t at = probe * count / QRES_PROBES;

    for (size_t i = at; i < count && i < at + 64; i++) {
        if (cells[i].text != NULL && cells[i].size > found.size &&
            cells[i].size <= 2 * found.size) {
            found = cells[i];
        }
    }
    return found;
}

static void find_written(struct trial *best, const struct qres_cell *cells,
                         size_t count) {
    struct layouts tried;

    tried.count = 0;
    for (unsigned i = 0; i < QRES_PROBES; i++) {
        struct qres_cell probe = longest_near(cells, count, i);
        struct qres_shape shapes[QRES_WRITTEN_GUESSES];
        size_t guesses =
            probe.text != NULL ? qres_written_guess(probe, shapes) : 0;

        for (size_t j = 0; j < guesses; j++) {
            struct trial trial;

            if (!is_new(&tried, &shapes[j])) {
                continue;
            }
            trial.shape = shapes[j];
            settle_variant(&trial.shape, cells, count);
            if (hold_trial(&trial, cells, count)) {
                keep_better(best, &trial);
            }
        }
    }
}

/* " AM" behind a time is no suffix but a part of it. */
static bool has_half(const struct qres_shape *shape) {
    for (uint8_t i = 1; i < shape->suffix.size; i++) {
        if ((shape->suffix.text[i] | 0x20) == 'm' &&
            strchr("ap", shape->suffix.text[i - 1] | 0x20) != NULL) {
            return true;
        }
    }
    return false;
}

bool qres_shape_find_time(struct qres_shape *shape,
                          const struct qres_cell *cells, size_t count,
                          unsigned format) {
    struct trial best = {0};
    struct trial written = {0};

    find_layout(&best, cells, count);
    if (format >= QRES_SHAPE_FORMAT_WRITTEN &&
        (best.clock.fits == 0 || best.others != 0 || has_half(&best.shape))) {
        find_written(&written, cells, count);
    }
    if (written.clock.fits > best.clock.fits ||
        (written.clock.fits != 0 && has_half(&best.shape))) {
        best = written;
    }
    if (best.clock.fits == 0) {
        return false;
    }
    *shape = best.shape;
    set_unit(shape, &best.clock);
    return true;
}

/* ---- numbers that are times --------------------------------------------- */

/* The digits of a time, nothing between them: 20250601001500. */
static bool find_digits(struct qres_shape *shape, const struct clock *numbers,
                        const struct qres_cell *cells, size_t count,
                        unsigned format) {
    struct qres_shape time = *shape;
    struct clock clock;
    uint8_t extra = 0; /* digits behind the day */

    while (extra < 10 && numbers->low / (int64_t)qres_number_power(extra) >=
                             INT64_C(100000000)) {
        extra++;
    }
    if (shape->scale + shape->least != 0 ||
        (extra != 4 && extra != 6 &&
         (extra != 9 || format < QRES_SHAPE_FORMAT_WRITTEN)) ||
        numbers->low < 19900101 * (int64_t)qres_number_power(extra) ||
        numbers->high >= 21000101 * (int64_t)qres_number_power(extra)) {
        return false;
    }
    time.kind = QRES_SHAPE_TIME;
    time.width = 0;
    time.unit = 1;
    time.layout.order = QRES_ORDER_YMD;
    time.layout.fields = extra == 4 ? 2 : 3;
    if (extra == 9) {
        time.scale = 3;
        memcpy(time.written, "%Y%m%d%H%M%S%f", 15);
    }
    clock = read_clock(&time, cells, count);
    if (clock.fits != numbers->fits) {
        return false;
    }
    *shape = time;
    set_unit(shape, &clock);
    return true;
}

/* Whether the first number may be a time. One that is lower settles it. */
static bool begins_late(const struct qres_shape *shape,
                        const struct qres_cell *cells, size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint64_t bits;
        int nudge;

        if (cells[i].text != NULL &&
            qres_shape_read(shape, cells[i], &bits, &nudge) == QRES_OK) {
            return qres_int64(bits) >= QRES_EPOCH_LEAST;
        }
    }
    return false;
}

/*
 * Numbers that count s, ms, us or ns since 1970, mostly rising. Those that are
 * nudged stay numbers: readers of 0.2 refuse a nudged time.
 */
void qres_shape_find_epoch(struct qres_shape *shape,
                           const struct qres_cell *cells, size_t count,
                           unsigned format) {
    struct clock clock;

    if (shape->kind != QRES_SHAPE_DECIMAL || shape->scale > 9 || shape->plus ||
        shape->nudged || shape->width != 1 || count < QRES_SAMPLE_LEAST ||
        !begins_late(shape, cells, count)) {
        return;
    }
    clock = read_clock(shape, cells, count);
    if (clock.rising < clock.fits / 8 * 7 || clock.low == clock.high ||
        find_digits(shape, &clock, cells, count, format)) {
        return;
    }
    for (uint8_t digits = 0; digits + shape->scale <= 9; digits += 3) {
        /* From 1990 to 2100; no two of the ranges meet. */
        int64_t unit =
            (int64_t)qres_number_power((unsigned)digits + shape->scale);

        if (clock.low >= QRES_EPOCH_LEAST * unit &&
            clock.high < 4102444800 * unit) {
            shape->kind = QRES_SHAPE_EPOCH;
            shape->digits = digits;
            set_unit(shape, &clock);
            return;
        }
    }
}
