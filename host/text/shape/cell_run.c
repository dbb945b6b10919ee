/*
 * cell_run.c: the usual cells of a column, many at a time.
 *
 * Room: host/table. Spec: spec/table.md 3.
 *
 * Eight digits are read at once: they stand in one word, the last of them in
 * its highest byte, and zeros fill it in front. A byte of the word is the
 * digit's value, so that everything above 9 is no digit.
 */
#include "cell_run.h"

#include <float.h>
#include <string.h>

#include "dress.h"
#include "number.h"
#include "qres/fix.h"
#include "shortest.h"

#define DAY_SECONDS 86400
#define WORD_SIZE   8u
#define DIGITS_MAX  (2 * WORD_SIZE) /* the decimal mark among them */
#define PRECISE_MAX 20
#define EXACT_MAX   ((uint64_t)1000000000000000) /* 15 digits name a float64 */

/* What few cells need, kept out of the way of the others. */
#if defined(__GNUC__)
#define RARE static __attribute__((noinline))
#else
#define RARE static
#endif

#define BYTES(value) ((uint64_t)(value)*0x0101010101010101u)

/* ---- digits ------------------------------------------------------------- */

/* 1 to 8 bytes of text at the end of a word. */
static inline uint64_t load_digits(const uint8_t *text, size_t size) {
    return (qres_load64(text) ^ BYTES('0')) << (64 - 8 * size);
}

static inline bool are_digits(uint64_t word) {
    return (((word + BYTES(0x76)) | word) & BYTES(0x80)) == 0;
}

/* Pairs, fours, all eight: each step joins neighbours. */
static inline uint64_t join_digits(uint64_t word) {
    word = word * 10 + (word >> 8);
    return (((word & 0x000000ff000000ffu) * 0x000f424000000064u) +
            (((word >> 16) & 0x000000ff000000ffu) * 0x0000271000000001u)) >>
           32;
}

/* The lowest bit of the first byte that is the mark; 0: none is. */
static inline uint64_t find_mark(uint64_t word, uint64_t marks) {
    uint64_t other = word ^ marks;
    uint64_t hits = (other - BYTES(1)) & ~other & BYTES(0x80);

    return (hits & (0u - hits)) >> 7;
}

/* The digits before the mark move up to those behind it. */
static inline uint64_t close_gap(uint64_t word, uint64_t mark) {
    return (word & (0u - (mark << 8))) | (word & (mark - 1)) << 8;
}

/* Digits behind the byte. */
static inline unsigned count_behind(uint64_t mark) {
    return qres_clz64(mark) / 8;
}

/* Digits with or without a mark among them. */
struct plain {
    uint64_t mantissa;
    unsigned whole;
    unsigned decimals;
};

static inline bool read_short(struct plain *plain, const uint8_t *text,
                              size_t size, uint64_t marks) {
    uint64_t word = load_digits(text, size);
    uint64_t mark = find_mark(word, marks);

    plain->whole = (unsigned)size;
    plain->decimals = 0;
    if (mark != 0) {
        word = close_gap(word, mark);
        plain->decimals = count_behind(mark);
        plain->whole -= plain->decimals + 1;
    }
    plain->mantissa = join_digits(word);
    /* No digit follows a mark that is the last byte. */
    return are_digits(word) && (mark == 0 || plain->decimals != 0);
}

/* The mark is in the last eight bytes or before them. */
static bool read_long(struct plain *plain, const uint8_t *text, size_t size,
                      uint64_t marks) {
    uint64_t last = load_digits(text + size - WORD_SIZE, WORD_SIZE);
    uint64_t first = load_digits(text, size - WORD_SIZE);
    uint64_t mark = find_mark(last, marks);
    uint64_t factor = 100000000;

    plain->whole = (unsigned)size;
    plain->decimals = 0;
    if (mark != 0) {
        last = close_gap(last, mark);
        plain->decimals = count_behind(mark);
        plain->whole -= plain->decimals + 1;
        factor = 10000000;
    } else {
        mark = find_mark(first, marks);
        if (mark != 0) {
            first = close_gap(first, mark);
            plain->decimals = count_behind(mark) + WORD_SIZE;
            plain->whole -= plain->decimals + 1;
        }
    }
    plain->mantissa = join_digits(first) * factor + join_digits(last);
    return are_digits(first) && are_digits(last) &&
           (mark == 0 || plain->decimals != 0);
}

/* 17 to 20 bytes; the mark is before the last eight. */
static bool read_longest(struct plain *plain, const uint8_t *text, size_t size,
                         uint64_t marks) {
    uint64_t first = load_digits(text, size - 2 * WORD_SIZE);
    uint64_t middle = load_digits(text + size - 2 * WORD_SIZE, WORD_SIZE);
    uint64_t last = load_digits(text + size - WORD_SIZE, WORD_SIZE);
    uint64_t mark = find_mark(middle, marks);
    uint64_t factor = 100000000;

    if (mark != 0) {
        middle = close_gap(middle, mark);
        plain->decimals = count_behind(mark) + WORD_SIZE;
        factor = 10000000;
    } else {
        mark = find_mark(first, marks);
        first = close_gap(first, mark);
        plain->decimals = mark != 0 ? count_behind(mark) + 2 * WORD_SIZE : 0;
    }
    plain->whole = (unsigned)size - plain->decimals - 1;
    /* At most 19 digits: below 2^64. */
    plain->mantissa =
        (join_digits(first) * factor + join_digits(middle)) * 100000000 +
        join_digits(last);
    return mark != 0 && are_digits(first) && are_digits(middle) &&
           are_digits(last);
}

/* False also for zeros in front, and zeros behind that are not `least`. */
static inline bool read_plain(const struct qres_cell_run *run,
                              const uint8_t *text, size_t size,
                              struct plain *plain) {
    if (size - 1 >= DIGITS_MAX ||
        !(size <= WORD_SIZE ? read_short(plain, text, size, run->marks)
                            : read_long(plain, text, size, run->marks))) {
        return false;
    }
    return (plain->whole >= run->width) &
           ((text[0] != '0') | (plain->whole <= run->width)) &
           (plain->decimals >= run->least) &
           ((text[size - 1] != '0') | (plain->decimals <= run->least));
}

/*
 * The same for up to eight bytes with no more decimals than the scale, which
 * nearly all cells are: one look finds the only byte that is no digit.
 */
static inline bool read_few(const struct qres_cell_run *run,
                            const uint8_t *text, size_t size,
                            uint64_t *magnitude) {
    uint64_t word = load_digits(text, size);
    uint64_t others = ((word + BYTES(0x76)) | word) & BYTES(0x80);
    uint64_t mark = others >> 7;
    unsigned whole = (unsigned)size;
    unsigned decimals = 0;

    if (mark != 0) {
        if ((mark & (mark - 1)) != 0 ||
            ((word ^ run->marks) & (mark * 0xff)) != 0) {
            return false;
        }
        decimals = count_behind(mark);
        whole -= decimals + 1;
        word = close_gap(word, mark);
        if (decimals == 0) {
            return false;
        }
    }
    if ((decimals < run->least) | (decimals > run->scale) |
        (whole < run->width) | (whole + run->scale > 18) |
        ((text[0] == '0') & (whole > run->width)) |
        ((text[size - 1] == '0') & (decimals > run->least))) {
        return false;
    }
    *magnitude = join_digits(word) * qres_figures_powers[run->scale - decimals];
    return true;
}

/* ---- kinds -------------------------------------------------------------- */

/* Zeros behind the last decimal that the numbers have: "17.000". */
static inline bool drop_zeros(const struct qres_cell_run *run,
                              struct plain *plain) {
    uint64_t factor;

    if (plain->decimals <= run->scale) {
        return true;
    }
    factor = qres_figures_powers[plain->decimals - run->scale];
    if (plain->decimals > run->least || plain->mantissa % factor != 0) {
        return false;
    }
    plain->mantissa /= factor;
    plain->decimals = run->scale;
    return true;
}

/* The day that the last cell was of. */
struct day {
    const uint8_t *text; /* NULL: none */
    int64_t seconds;     /* since 1970 */
};

/* As read_few for any number. */
RARE bool read_many(const struct qres_cell_run *run, const uint8_t *text,
                    size_t size, uint64_t *magnitude) {
    struct plain plain;

    if (!read_plain(run, text, size, &plain) || !drop_zeros(run, &plain) ||
        plain.whole + run->scale > 18) {
        return false;
    }
    *magnitude =
        plain.mantissa * qres_figures_powers[run->scale - plain.decimals];
    return true;
}

static inline bool read_decimal(const struct qres_cell_run *run,
                                const uint8_t *text, size_t size,
                                struct day *day, int64_t *value) {
    size_t negative = text[0] == '-';
    uint64_t magnitude = 0;

    (void)day;
    text += negative;
    size -= negative;
    if ((size - 1 >= WORD_SIZE || !read_few(run, text, size, &magnitude)) &&
        !read_many(run, text, size, &magnitude)) {
        return false;
    }
    *value = negative ? -(int64_t)magnitude : (int64_t)magnitude;
    return magnitude != 0 || !negative;
}

static inline bool read_epoch(const struct qres_cell_run *run,
                              const uint8_t *text, size_t size, struct day *day,
                              int64_t *value) {
    return read_decimal(run, text, size, day, value) &&
           qres_timestamp_count(&run->shape, *value, value) == QRES_OK;
}

/* Both are exact in binary, so there is one rounding. */
static double divide(uint64_t mantissa, unsigned places) {
#if FLT_EVAL_METHOD == 0
    return (double)mantissa / (double)qres_figures_powers[places];
#else
    uint64_t bits = qres_decimal_to_float64((int64_t)mantissa, places);
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
#endif
}

/* 16 or 17 digits: no fewer may name the float, and no others as many. */
RARE bool read_precise(const struct qres_cell_run *run, const uint8_t *text,
                       size_t size, double *number) {
    struct qres_shortest name;
    struct plain plain;
    uint64_t bits;

    if (size > PRECISE_MAX || !read_longest(&plain, text, size, run->marks) ||
        plain.whole == 0 || (text[0] == '0' && plain.whole != 1) ||
        text[size - 1] == '0' || plain.decimals < run->least ||
        plain.whole > run->whole_max || plain.mantissa < EXACT_MAX ||
        plain.mantissa >= 100 * EXACT_MAX ||
        plain.mantissa < run->floor[plain.decimals]) {
        return false;
    }
    bits = qres_decimal_to_float64((int64_t)plain.mantissa, plain.decimals);
    memcpy(number, &bits, sizeof *number);
    return qres_shortest_find(&name, *number, false) &&
           name.mantissa == plain.mantissa;
}

static inline bool read_real(const struct qres_cell_run *run,
                             const uint8_t *text, size_t size, double *number) {
    size_t negative = text[0] == '-';
    struct plain plain;

    text += negative;
    size -= negative;
    if (size > DIGITS_MAX) {
        if (!read_precise(run, text, size, number)) {
            return false;
        }
    } else {
        if (!read_plain(run, text, size, &plain) ||
            plain.mantissa >= EXACT_MAX || plain.whole > run->whole_max ||
            plain.mantissa < run->floor[plain.decimals] ||
            (plain.mantissa == 0 && negative)) {
            return false;
        }
        *number = divide(plain.mantissa, plain.decimals);
    }
    *number = negative ? -*number : *number;
    return true;
}

static inline bool read_float(const struct qres_cell_run *run,
                              const uint8_t *text, size_t size, struct day *day,
                              int64_t *value) {
    double number;

    (void)day;
    if (!read_real(run, text, size, &number)) {
        return false;
    }
    memcpy(value, &number, sizeof *value);
    return true;
}

static inline bool read_widened(const struct qres_cell_run *run,
                                const uint8_t *text, size_t size,
                                struct day *day, int64_t *value) {
    double number;
    float narrow;
    uint32_t word;

    (void)day;
    if (!read_real(run, text, size, &number)) {
        return false;
    }
    narrow = (float)number;
    memcpy(&word, &narrow, sizeof word);
    *value = word;
    return (double)narrow == number;
}

/* ---- times -------------------------------------------------------------- */

/* Above 99: no digits. */
static inline unsigned read_two(const uint8_t *text) {
    unsigned tens = (unsigned)text[0] - '0';
    unsigned ones = (unsigned)text[1] - '0';

    return tens <= 9 && ones <= 9 ? tens * 10 + ones : 100;
}

/* Seconds of the day, or -1. */
static int64_t read_clock(const struct qres_layout *layout,
                          const uint8_t *text) {
    unsigned step = layout->time_mark != 0 ? 3 : 2;
    unsigned hour = read_two(text);
    unsigned minute = read_two(text + step);
    unsigned second =
        layout->fields == 3 ? read_two(text + 2 * (size_t)step) : 0;
    bool marked = layout->time_mark == 0 ||
                  (text[2] == layout->time_mark &&
                   (layout->fields == 2 || text[5] == layout->time_mark));

    return marked && hour <= 23 && minute <= 59 && second <= 59
               ? (int64_t)hour * 3600 + minute * 60 + second
               : -1;
}

/* The decimals of the second at the end of a cell, or -1. */
static int64_t read_fraction(const struct qres_shape *shape,
                             const uint8_t *end) {
    int64_t value = 0;

    if (shape->scale == 0) {
        return 0;
    }
    if (end[-shape->scale - 1] != (shape->comma ? ',' : '.')) {
        return -1;
    }
    for (unsigned left = shape->scale; left != 0; left--) {
        unsigned digit = (unsigned)end[-(int)left] - '0';

        if (digit > 9) {
            return -1;
        }
        value = value * 10 + digit;
    }
    return value;
}

/* A time of a day that is known; the first of a day is read in full. */
static bool read_time(const struct qres_cell_run *run, const uint8_t *text,
                      size_t size, struct day *day, int64_t *value) {
    const struct qres_shape *shape = &run->shape;
    int64_t unit = (int64_t)qres_figures_powers[shape->scale];
    struct qres_cell cell = {text, size};
    int64_t clock;
    int64_t fraction;
    int64_t time;

    if (size != run->time_size) {
        return false;
    }
    clock = read_clock(&shape->layout, text + run->date_size);
    fraction = read_fraction(shape, text + size);
    if (clock < 0 || fraction < 0) {
        return false;
    }
    if (day->text == NULL || memcmp(day->text, text, run->date_size) != 0) {
        if (qres_timestamp_read(shape, cell, &time) != QRES_OK) {
            return false;
        }
        day->text = text;
        day->seconds = (time - fraction) / unit - clock;
    }
    time = day->seconds + clock;
    if (time > INT64_MAX / 2 / unit || time < -(INT64_MAX / 2 / unit)) {
        return false;
    }
    return qres_timestamp_count(shape, time * unit + fraction, value) ==
           QRES_OK;
}

/* ---- columns ------------------------------------------------------------ */

typedef bool read_cell(const struct qres_cell_run *run, const uint8_t *text,
                       size_t size, struct day *day, int64_t *value);

static void open_float(struct qres_cell_run *run) {
    const struct qres_shape *shape = &run->shape;
    const struct qres_notation *notation = &shape->notation;

    bool is_wide = shape->kind == QRES_SHAPE_SHORTEST64;

    if (shape->type != (is_wide ? QRES_TYPE_F64 : QRES_TYPE_F32) ||
        shape->width != 1 || notation->keep || notation->low > 0 ||
        notation->high < 1) {
        return;
    }
    run->kind = is_wide ? QRES_CELL_RUN_FLOAT : QRES_CELL_RUN_WIDENED;
    run->whole_max = (unsigned)notation->high;
    for (int i = 0; i < (int)(sizeof run->floor / sizeof run->floor[0]); i++) {
        int power = i + notation->low;

        run->floor[i] = power < 0 ? 0 : qres_figures_powers[power];
    }
}

static void open_time(struct qres_cell_run *run) {
    const struct qres_shape *shape = &run->shape;
    const struct qres_layout *layout = &shape->layout;
    bool dated = layout->order != QRES_ORDER_NONE;
    unsigned fields = layout->fields;

    if (shape->written[0] != '\0' || fields == 0 || layout->lone_day ||
        layout->lone_month || layout->lone_hour) {
        return;
    }
    run->kind = QRES_CELL_RUN_TIME;
    run->date_size =
        (uint8_t)(dated ? 8 + 2 * (layout->date_mark != 0) + (layout->join != 0)
                        : 0);
    run->time_size = (uint8_t)(run->date_size + 2 * fields +
                               (fields - 1) * (layout->time_mark != 0) +
                               shape->scale + (shape->scale != 0));
}

/* A number that is the missing text is none. */
static void find_absent(struct qres_cell_run *run) {
    const struct qres_affix *missing = &run->shape.missing;
    uint8_t text[QRES_SHAPE_AFFIX_MAX + QRES_CELL_RUN_SLACK + 1] = {0};
    struct qres_span span = {0, missing->size};
    struct qres_cell_column column = {text, &span, 1, 1};
    int64_t number;

    memcpy(text, missing->text, missing->size);
    qres_cell_run_read(run, &column, &number);
    run->absent = number;
}

void qres_cell_run_open(struct qres_cell_run *run,
                        const struct qres_shape *shape) {
    memset(run, 0, sizeof *run);
    run->shape = *shape;
    run->marks = BYTES((shape->comma ? ',' : '.') ^ '0');
    run->width = shape->width;
    run->least = shape->least;
    run->scale = shape->scale;
    run->absent = qres_type_missing((enum qres_type)shape->type);
    if (!qres_dress_is_plain(&shape->dress) || shape->plus) {
        return;
    }
    if (shape->kind == QRES_SHAPE_SHORTEST64 ||
        shape->kind == QRES_SHAPE_WIDENED) {
        open_float(run);
    } else if (shape->kind == QRES_SHAPE_TIME) {
        open_time(run);
    } else if ((shape->kind == QRES_SHAPE_DECIMAL ||
                shape->kind == QRES_SHAPE_EPOCH) &&
               shape->width != 0) {
        run->kind = shape->kind == QRES_SHAPE_DECIMAL ? QRES_CELL_RUN_DECIMAL
                                                      : QRES_CELL_RUN_EPOCH;
    }
    if (shape->absent) {
        find_absent(run);
    }
}

/* Takes the affixes off. */
static inline bool strip(const struct qres_shape *shape, const uint8_t **text,
                         size_t *size) {
    size_t before = shape->prefix.size;
    size_t after = shape->suffix.size;

    if (before + after == 0) {
        return true;
    }
    if (*size < before + after ||
        memcmp(*text, shape->prefix.text, before) != 0 ||
        memcmp(*text + *size - after, shape->suffix.text, after) != 0) {
        return false;
    }
    *text += before;
    *size -= before + after;
    return true;
}

/* Inlined, with a loop of its own for each kind. */
static inline void read_all(const struct qres_cell_run *run,
                            const struct qres_cell_column *column,
                            int64_t *cells, read_cell *read) {
    int64_t missing = qres_type_missing((enum qres_type)run->shape.type);
    int64_t absent = run->absent;
    const struct qres_span *span = column->spans;
    struct day day = {NULL, 0};

    for (size_t i = 0; i < column->count; i++) {
        const uint8_t *text = column->text + span->from;
        size_t size = span->size;
        int64_t value = missing;

        span += column->stride;
        if (!strip(&run->shape, &text, &size) ||
            !read(run, text, size, &day, &value) || value == absent) {
            value = missing;
        }
        cells[i] = value;
    }
}

void qres_cell_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells) {
    switch (run->kind) {
    case QRES_CELL_RUN_DECIMAL:
        read_all(run, column, cells, read_decimal);
        break;
    case QRES_CELL_RUN_EPOCH:
        read_all(run, column, cells, read_epoch);
        break;
    case QRES_CELL_RUN_FLOAT:
        read_all(run, column, cells, read_float);
        break;
    case QRES_CELL_RUN_WIDENED:
        read_all(run, column, cells, read_widened);
        break;
    case QRES_CELL_RUN_TIME:
        read_all(run, column, cells, read_time);
        break;
    case QRES_CELL_RUN_NONE:
        for (size_t i = 0; i < column->count; i++) {
            cells[i] = qres_type_missing((enum qres_type)run->shape.type);
        }
        break;
    }
}
