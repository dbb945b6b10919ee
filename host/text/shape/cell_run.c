/*
 * cell_run.c: the usual cells of a column, many at a time.
 *
 * Module: text/shape. Spec: spec/table.md 3.
 */
#include "text_shape_private.h"

#include <string.h>

#include "native_only.h"
#include "text_time.h"
#include "number_format.h"
#include "plain_digits.h"
#include "text_csv.h"

#define DAY_SECONDS    86400
#define STRIPPED_COUNT 128

/* What few cells need, kept out of the way of the others. */
#if defined(__GNUC__)
#define RARE static __attribute__((noinline))
#else
#define RARE static
#endif

/* ---- decimals ----------------------------------------------------------- */

/*
 * read_plain for up to eight bytes with no more decimals than the scale, which
 * nearly all cells are: one look finds the only byte that is no digit.
 */
static inline bool read_few(const struct qres_cell_run *run,
                            const uint8_t *text, size_t size,
                            uint64_t *magnitude) {
    uint64_t word = load_digits(text, size);
    uint64_t others = ((word + EIGHT_BYTES(0x76)) | word) & EIGHT_BYTES(0x80);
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

/* As read_few for any number. */
RARE bool read_many(const struct qres_cell_run *run, const uint8_t *text,
                    size_t size, uint64_t *magnitude) {
    struct plain plain;

    return read_plain(run, text, size, &plain) &&
           shift_decimal(plain.mantissa, (int)run->scale - (int)plain.decimals,
                         magnitude);
}

static inline bool read_decimal(const struct qres_cell_run *run,
                                const uint8_t *text, size_t size,
                                int64_t *value) {
    size_t negative = text[0] == '-';
    uint64_t magnitude = 0;

    /* Most such cells need a ULP offset. Vectors skip them as well. */
    if (size > DIGITS_MAX && run->shape.nudged) {
        return false;
    }
    text += negative;
    size -= negative;
    if ((size - 1 >= WORD_SIZE || !read_few(run, text, size, &magnitude)) &&
        !read_many(run, text, size, &magnitude)) {
        return false;
    }
    *value = negative ? -(int64_t)magnitude : (int64_t)magnitude;
    return magnitude != 0 || !negative;
}

/* ---- times -------------------------------------------------------------- */

/* The date of the last timestamp that was parsed in full. */
struct day {
    uint64_t words[2]; /* of its text, which ends before the hour */
    uint64_t masks[2];
    size_t size; /* SIZE_MAX: there is none */
    int64_t start;
};

/* Seconds of the day, or -1. The hour has `hour_size` digits. */
static inline int64_t read_clock(const struct qres_layout *layout,
                                 const uint8_t *text, size_t hour_size) {
    uint64_t word = (qres_load64(text) ^ EIGHT_BYTES('0'))
                    << 8 * (2 - hour_size);
    uint64_t pairs;

    /* The word becomes hh0mm0ss. */
    if (layout->time_mark != 0) {
        word ^= (layout->time_mark ^ (uint64_t)'0') * 0x010000010000u;
    } else {
        word = (word & 0xffff) | (word & 0xffff0000) << 8 | word >> 32 << 48;
    }
    word &= layout->fields == 3 ? UINT64_MAX : 0xffffffffffu;
    pairs = (word * 10 + (word >> 8)) & 0x00ff0000ff0000ffu;
    /* Adding 128 - 24 and 128 - 60 shows which fields are out of range. */
    if (!are_digits(word) || (word & 0xff0000ff0000u) != 0 ||
        ((pairs + 0x0044000044000068u) & EIGHT_BYTES(0x80)) != 0 ||
        hour_size != (layout->lone_hour && (pairs & 0xff) < 10 ? 1u : 2u)) {
        return -1;
    }
    return (int64_t)((pairs & 0xff) * 3600 + (pairs >> 24 & 0xff) * 60 +
                     (pairs >> 48));
}

/* The decimals of the second at the end of a cell, or -1. */
static inline int64_t read_fraction(const struct qres_shape *shape,
                                    const uint8_t *end) {
    size_t size = shape->scale < WORD_SIZE ? shape->scale : WORD_SIZE;
    uint64_t word = load_digits(end - size, size);
    uint64_t ninth = shape->scale > WORD_SIZE ? end[-9] ^ (uint64_t)'0' : 0;

    return end[-shape->scale - 1] == (shape->comma ? ',' : '.') &&
                   are_digits(word) && ninth <= 9
               ? (int64_t)(ninth * 100000000 + join_digits(word))
               : -1;
}

/* Parses a timestamp in full, and remembers its date. */
RARE bool read_new_day(const struct qres_cell_run *run, struct qres_cell cell,
                       struct day *day, int64_t *time) {
    const struct qres_layout *layout = &run->shape.layout;
    int64_t length = DAY_SECONDS * (int64_t)qres_figures_powers[run->scale];
    uint8_t mask[2 * WORD_SIZE] = {0};
    int64_t of_day;

    if (qres_timestamp_read(&run->shape, cell, time) != QRES_OK) {
        return false;
    }
    if (qres_abs64(*time) > (uint64_t)(INT64_MAX / 2 - 2 * length)) {
        return true; /* other times of this day may be out of range */
    }
    of_day = *time % length + (*time % length < 0 ? length : 0);
    day->start = *time - of_day;
    day->size = cell.size;
    if (layout->fields != 0) {
        day->size -= run->clock_size +
                     (layout->lone_hour && of_day < length / 24 * 10 ? 1u : 2u);
    }
    QRES_ASSERT(day->size <= sizeof mask);
    memset(mask, 0xff, day->size);
    for (size_t i = 0; i < 2; i++) {
        day->masks[i] = qres_load64(mask + i * WORD_SIZE);
        day->words[i] = qres_load64(cell.text + i * WORD_SIZE) & day->masks[i];
    }
    return true;
}

SPECIALISED bool read_time(const struct qres_cell_run *run,
                           const struct qres_layout *layout,
                           const uint8_t *text, size_t size, struct day *day,
                           int64_t *time) {
    const struct qres_shape *shape = &run->shape;
    size_t hour_size = size - day->size - run->clock_size;
    int64_t clock = 0;
    int64_t fraction = 0;

    if (size < day->size ||
        (layout->fields != 0 ? hour_size - 1 > 1 : hour_size != 0) ||
        (qres_load64(text) & day->masks[0]) != day->words[0] ||
        (qres_load64(text + WORD_SIZE) & day->masks[1]) != day->words[1]) {
        return read_new_day(run, (struct qres_cell){text, size}, day, time);
    }
    if (layout->fields != 0) {
        clock = read_clock(layout, text + day->size, hour_size);
    }
    if (shape->scale != 0) {
        fraction = read_fraction(shape, text + size);
    }
    *time = day->start + clock * (int64_t)qres_figures_powers[run->scale] +
            fraction;
    return clock >= 0 && fraction >= 0;
}

/* Converts times to counts of units. Most follow the last by one unit. */
static bool count_units(const struct qres_shape *shape, int64_t *cells,
                        size_t count) {
    const uint64_t unit = shape->unit;
    int64_t last = (int64_t)shape->phase;
    int64_t units = 0;
    bool has_gaps = false;

    for (size_t i = 0; i < count; i++) {
        int64_t time = cells[i];

        if (time > last && (uint64_t)time - (uint64_t)last == unit) {
            units++;
        } else if (time != last &&
                   (time == INT64_MIN ||
                    qres_timestamp_count(shape, time, &units) != QRES_OK)) {
            cells[i] = INT64_MIN;
            has_gaps = true;
            continue;
        }
        last = time;
        cells[i] = units;
    }
    return has_gaps;
}

/* ---- columns ------------------------------------------------------------ */

static void open_real(struct qres_cell_run *run) {
    const struct qres_shape *shape = &run->shape;
    const struct qres_notation *notation = &shape->notation;

    if (shape->width != 1 ||
        (shape->kind > QRES_SHAPE_SCIENTIFIC && notation->keep)) {
        return;
    }
    if (shape->kind == QRES_SHAPE_SCIENTIFIC) {
        run->kind = QRES_CELL_RUN_SCIENTIFIC;
        run->least = notation->keep && shape->digits > 1 ? shape->digits - 1u
                                                         : notation->point;
        run->padded = run->least;
    } else {
        run->kind = QRES_CELL_RUN_REAL;
        run->padded = notation->keep ? PRECISE_MAX : run->least;
    }
}

static void open_time(struct qres_cell_run *run) {
    const struct qres_shape *shape = &run->shape;
    const struct qres_layout *layout = &shape->layout;
    unsigned fields = layout->fields;

    if (shape->written[0] != '\0') {
        run->kind = QRES_CELL_RUN_WRITTEN;
        return;
    }
    /* Without a mark, the next digit may belong to a field of varying width. */
    if ((layout->lone_hour && layout->time_mark == 0 && fields != 0) ||
        (layout->lone_day && layout->join == 0 && fields != 0)) {
        return;
    }
    run->kind = QRES_CELL_RUN_TIME;
    if (fields != 0) {
        run->clock_size = (fields - 1) * (layout->time_mark != 0 ? 3 : 2) +
                          shape->scale + (shape->scale != 0);
    }
}

/* A number that is the missing text is none. */
static void find_absent(struct qres_cell_run *run) {
    const struct qres_affix *missing = &run->shape.missing;
    uint8_t text[QRES_SHAPE_AFFIX_MAX + QRES_CELL_RUN_SLACK + 1] = {0};
    struct qres_span span = {0, missing->size};
    struct qres_cell_column column = {text, &span, 1, 1};
    int64_t number;

    memcpy(text, missing->text, missing->size);
    (void)qres_cell_run_read(run, &column, &number);
    run->absent = number;
}

void qres_cell_run_open(struct qres_cell_run *run,
                        const struct qres_shape *shape) {
    memset(run, 0, sizeof *run);
    run->shape = *shape;
    run->marks = EIGHT_BYTES((shape->comma ? ',' : '.') ^ '0');
    run->width = shape->width;
    run->least = shape->least;
    run->padded = shape->least;
    run->uses_vectors = true;
    run->scale = shape->scale;
    run->absent = qres_type_missing((enum qres_type)shape->type);
    if (shape->dress.pad == QRES_PAD_ZEROS || shape->dress.mark != 0 ||
        shape->dress.print != QRES_PRINT_NONE || shape->dress.quoted ||
        (shape->plus && shape->kind == QRES_SHAPE_TIME)) {
        return;
    }
    if (shape->kind >= QRES_SHAPE_SIGNIFICANT &&
        shape->kind <= QRES_SHAPE_WIDENED) {
        open_real(run);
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

/* Parses the cells from `from` on. Returns whether any is not accepted. */
SPECIALISED bool read_all(const struct qres_cell_run *run,
                          struct qres_cell_column column, size_t from,
                          int64_t *restrict cells, enum qres_cell_run_kind kind,
                          const struct qres_layout *layout) {
    int64_t missing = qres_type_missing((enum qres_type)run->shape.type);
    struct day day = {.size = SIZE_MAX};
    bool has_gaps = false;

    for (size_t i = from; i < column.count; i++) {
        const uint8_t *text =
            column.text + column.spans[i * column.stride].from;
        size_t size = column.spans[i * column.stride].size;

        if (!(kind == QRES_CELL_RUN_DECIMAL
                  ? read_decimal(run, text, size, &cells[i])
                  : kind == QRES_CELL_RUN_TIME &&
                        read_time(run, layout, text, size, &day, &cells[i]))) {
            cells[i] = missing;
            has_gaps = true;
        }
    }
    return has_gaps;
}

/* The clock hh:mm:ss gets a loop in which its layout is constant. */
static bool read_times(const struct qres_cell_run *run,
                       const struct qres_cell_column *column, int64_t *cells) {
    static const struct qres_layout usual = {.time_mark = ':', .fields = 3};
    const struct qres_layout *layout = &run->shape.layout;

    return NATIVE_ONLY(layout->time_mark == ':' && layout->fields == 3 &&
                       !layout->lone_hour)
               ? read_all(run, *column, 0, cells, QRES_CELL_RUN_TIME, &usual)
               : read_all(run, *column, 0, cells, QRES_CELL_RUN_TIME, layout);
}

static bool read_bare(const struct qres_cell_run *run,
                      const struct qres_cell_column *column, int64_t *cells) {
    bool has_gaps = false;
    size_t done = 0;

    switch (run->kind) {
    case QRES_CELL_RUN_DECIMAL:
    case QRES_CELL_RUN_EPOCH:
        if (run->uses_vectors) {
            done = qres_decimal_vector_parse(&run->shape, column, cells,
                                             &has_gaps);
        }
        return read_all(run, *column, done, cells, QRES_CELL_RUN_DECIMAL,
                        NULL) ||
               has_gaps;
    case QRES_CELL_RUN_REAL:
    case QRES_CELL_RUN_SCIENTIFIC:
        return qres_real_run_read(run, column, cells);
    case QRES_CELL_RUN_TIME:
        return read_times(run, column, cells);
    case QRES_CELL_RUN_WRITTEN:
        QRES_ASSERT(column->stride == 1);
        return qres_written_read_all(&run->shape, column->text, column->spans,
                                     column->count, cells);
    case QRES_CELL_RUN_NONE:
        break;
    }
    return read_all(run, *column, 0, cells, QRES_CELL_RUN_NONE, NULL);
}

/* Empty if the shape would pad or sign the number differently. */
static inline struct qres_cell strip_padding(const struct qres_shape *shape,
                                             struct qres_cell cell) {
    if (shape->dress.pad != QRES_PAD_NONE && cell.size < shape->dress.width) {
        cell.size = 0;
    } else if (cell.size == shape->dress.width &&
               shape->dress.pad == QRES_PAD_BEFORE) {
        size_t spaces = byte_mask_first(~byte_mask(cell.text, 32, ' ', 0));

        cell = qres_cell_after(cell, spaces < cell.size ? spaces : cell.size);
    } else if (cell.size == shape->dress.width &&
               shape->dress.pad == QRES_PAD_BEHIND) {
        while (cell.size != 0 && cell.text[cell.size - 1] == ' ') {
            cell.size--;
        }
    }
    if (shape->plus) {
        bool has_plus = (cell.size != 0) & (cell.text[0] == '+');

        cell = qres_cell_after(cell, has_plus);
        cell.size = has_plus != (cell.text[0] == '-') ? cell.size : 0;
    }
    return cell;
}

static bool is_affixed(const struct qres_shape *shape) {
    return shape->prefix.size + shape->suffix.size != 0 ||
           shape->dress.pad != QRES_PAD_NONE || shape->plus;
}

static bool read_affixed(const struct qres_cell_run *run,
                         const struct qres_cell_column *column,
                         int64_t *cells) {
    const struct qres_shape shape = run->shape;
    bool is_padded = shape.dress.pad != QRES_PAD_NONE || shape.plus;
    struct qres_span spans[STRIPPED_COUNT];
    bool has_gaps = false;

    for (size_t from = 0; from < column->count; from += STRIPPED_COUNT) {
        size_t left = column->count - from;
        struct qres_cell_column bare = {column->text, spans, 1,
                                        left < STRIPPED_COUNT ? left
                                                              : STRIPPED_COUNT};

        for (size_t i = 0; i < bare.count; i++) {
            struct qres_span span = column->spans[(from + i) * column->stride];
            struct qres_cell cell = {column->text + span.from, span.size};

            cell = qres_cell_strip(&shape, cell);
            cell = is_padded ? strip_padding(&shape, cell) : cell;
            spans[i].from = (uint32_t)(cell.text - column->text);
            spans[i].size = (uint32_t)cell.size;
        }
        has_gaps |= read_bare(run, &bare, cells + from);
    }
    return has_gaps;
}

bool qres_cell_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells) {
    const struct qres_shape *shape = &run->shape;
    int64_t missing = qres_type_missing((enum qres_type)shape->type);
    bool has_gaps = is_affixed(shape) || run->kind == QRES_CELL_RUN_WRITTEN
                        ? read_affixed(run, column, cells)
                        : read_bare(run, column, cells);

    if ((run->kind >= QRES_CELL_RUN_TIME || run->kind == QRES_CELL_RUN_EPOCH) &&
        shape->unit != 1) {
        has_gaps |= count_units(shape, cells, column->count);
    }
    for (size_t i = 0; run->absent != missing && i < column->count; i++) {
        if (cells[i] == run->absent) {
            cells[i] = missing;
            has_gaps = true;
        }
    }
    return has_gaps;
}

bool qres_cell_run_read_other(const struct qres_cell_run *run,
                              struct qres_cell cell, uint64_t *bits,
                              int *nudge) {
    return NATIVE_ONLY(run->shape.nudged && cell.size > DIGITS_MAX &&
                       run->kind != QRES_CELL_RUN_NONE &&
                       run->kind != QRES_CELL_RUN_EPOCH &&
                       !is_affixed(&run->shape) &&
                       qres_real_run_read_nudged(run, cell, bits, nudge)) ||
           qres_shape_read(&run->shape, cell, bits, nudge) == QRES_OK;
}

void qres_cell_run_read_list(const struct qres_cell_run *run,
                             const struct qres_cell *cells, size_t count,
                             struct qres_cell_list *list) {
    static const uint8_t nothing[QRES_CELL_RUN_SLACK] = {0};
    int64_t missing = qres_type_missing((enum qres_type)run->shape.type);
    struct qres_span spans[QRES_CELL_RUN_LIST_MAX] = {{0, 0}};
    struct qres_cell_column column = {nothing, spans, 1,
                                      QRES_CELL_RUN_LIST_MAX};
    bool has_gaps;

    list->count = column.count = count < column.count ? count : column.count;
    for (size_t i = 0; i < column.count; i++) {
        if (cells[i].text != NULL) {
            column.text = column.text != nothing ? column.text : cells[i].text;
            spans[i].from = (uint32_t)(cells[i].text - column.text);
            spans[i].size = (uint32_t)cells[i].size;
        }
    }
    has_gaps = qres_cell_run_read(run, &column, list->cells);
    memset(list->is_read, true, sizeof list->is_read);
    memset(list->is_nudged, false, sizeof list->is_nudged);
    for (size_t i = 0; has_gaps && i < column.count; i++) {
        uint64_t bits = 0;
        int nudge = 0;

        if (list->cells[i] == missing) {
            list->is_read[i] =
                cells[i].text != NULL && cells[i].size != 0 &&
                qres_cell_run_read_other(run, cells[i], &bits, &nudge);
            list->is_nudged[i] = nudge != 0;
            list->cells[i] = qres_int64(bits);
        }
    }
}
