/*
 * batch_filter.c: evaluates filters on columns and on their statistics.
 *
 * Module: table/batch.
 *
 * Numbers and timestamps map to 64-bit keys in the same order. A binary search
 * with scalar_compare turns a filter into a range of keys, so rows and
 * statistics are judged by one exact rule, whatever the kinds.
 */
#include "table_batch_private.h"

#include <math.h>
#include <string.h>

#include "qres/fix.h"

#define THREE_WAY(left, right) (((left) > (right)) - ((left) < (right)))
#define FILTER_RUN_COUNT       1024
#define SHORT_RUN_COUNT        8
#define SIFTED_COUNT           64 /* rows from the start of a short run */

/* ---- scalars ------------------------------------------------------------ */

bool scalar_kinds_compare(uint64_t left, uint64_t right) {
    return left <= QRES_TIME_US && right <= QRES_TIME_US &&
           (left == QRES_TEXT) == (right == QRES_TEXT) &&
           batch_is_time(left) == batch_is_time(right);
}

static bool exceeds_int64(const struct qres_scalar *value) {
    return value->kind == QRES_U64 && value->integer < 0;
}

static int compare_with_real(const struct qres_scalar *left, double right) {
    double whole = trunc(right);
    int order;

    if (batch_is_real(left->kind)) {
        return isnan(left->real) || isnan(right)
                   ? THREE_WAY(isnan(left->real) != 0, isnan(right) != 0)
                   : THREE_WAY(left->real, right);
    }
    if (isnan(right) || right >= (exceeds_int64(left) ? 0x1p64 : 0x1p63)) {
        return -1;
    }
    if (right < (exceeds_int64(left) ? 0x1p63 : -0x1p63)) {
        return 1;
    }
    order = exceeds_int64(left)
                ? THREE_WAY((uint64_t)left->integer, (uint64_t)whole)
                : THREE_WAY(left->integer, (int64_t)whole);
    return order != 0 ? order : THREE_WAY(whole, right);
}

static int compare_ns_with_us(int64_t ns, int64_t us) {
    return ns / 1000 != us ? THREE_WAY(ns / 1000, us) : THREE_WAY(ns % 1000, 0);
}

static int compare_string(const void *text, size_t size,
                          const struct qres_scalar *right) {
    size_t common = size < right->size ? size : (size_t)right->size;
    int order = common != 0 ? memcmp(text, right->text, common) : 0;

    return order != 0 ? THREE_WAY(order, 0) : THREE_WAY(size, right->size);
}

int scalar_compare(const struct qres_scalar *left,
                   const struct qres_scalar *right) {
    QRES_ASSERT(scalar_kinds_compare(left->kind, right->kind));
    if (left->kind == QRES_TEXT) {
        return compare_string(left->text, (size_t)left->size, right);
    }
    if (batch_is_real(right->kind)) {
        return compare_with_real(left, right->real);
    }
    if (batch_is_real(left->kind)) {
        return -compare_with_real(right, left->real);
    }
    if (batch_is_time(left->kind) && left->kind != right->kind) {
        return left->kind == QRES_TIME
                   ? compare_ns_with_us(left->integer, right->integer)
                   : -compare_ns_with_us(right->integer, left->integer);
    }
    if (exceeds_int64(left) != exceeds_int64(right)) {
        return exceeds_int64(left) ? 1 : -1;
    }
    return THREE_WAY(left->integer, right->integer);
}

struct qres_scalar scalar_of_order(uint64_t kind, int64_t order) {
    struct qres_scalar value = {.kind = kind};

    if (kind == QRES_F64) {
        uint64_t bits = qres_float64_unorder(order);

        memcpy(&value.real, &bits, sizeof bits);
    } else if (kind == QRES_F32) {
        uint32_t bits = qres_float32_unorder(qres_int32((uint32_t)order));
        float narrow;

        memcpy(&narrow, &bits, sizeof bits);
        value.real = (double)narrow;
    } else {
        value.integer = kind == QRES_U64 ? order ^ INT64_MIN : order;
    }
    return value;
}

/* ---- statistics --------------------------------------------------------- */

struct qres_statistics statistics_unknown(void) {
    return (struct qres_statistics){
        .may_have_values = 1, .may_have_nulls = 1, .may_have_nan = 1};
}

void statistics_merge(struct qres_statistics *total,
                      const struct qres_statistics *part) {
    bool is_first = !total->may_have_values;

    total->may_have_nulls |= part->may_have_nulls;
    total->may_have_nan |= part->may_have_nan;
    if (!part->may_have_values) {
        return;
    }
    total->may_have_values = 1;
    total->has_bounds =
        part->has_bounds &&
        (is_first || (total->has_bounds &&
                      scalar_kinds_compare(total->min.kind, part->min.kind)));
    if (!total->has_bounds) {
        return;
    }
    if (is_first || scalar_compare(&part->min, &total->min) < 0) {
        total->min = part->min;
    }
    if (is_first || scalar_compare(&part->max, &total->max) > 0) {
        total->max = part->max;
    }
}

void statistics_add(struct qres_statistics *total, struct qres_scalar value) {
    bool is_nan = batch_is_real(value.kind) && isnan(value.real);
    const struct qres_statistics part = {!is_nan, value, value, 1, 0, is_nan};

    if (is_nan && total->may_have_values) {
        total->may_have_nan = 1;
    } else {
        statistics_merge(total, &part);
    }
}

/* Whether a comparison holds for a value below, at or above its constant. */
static bool accepts_order(uint64_t comparison, int order) {
    static const bool accepted[QRES_IS_NULL][3] = {
        [QRES_EQUAL] = {0, 1, 0},   [QRES_NOT_EQUAL] = {1, 0, 1},
        [QRES_LESS] = {1, 0, 0},    [QRES_LESS_EQUAL] = {1, 1, 0},
        [QRES_GREATER] = {0, 0, 1}, [QRES_GREATER_EQUAL] = {0, 1, 1}};

    return accepted[comparison][order + 1];
}

bool filter_may_match(const struct qres_filter *filter,
                      const struct qres_statistics *statistics) {
    const struct qres_scalar nan = {.kind = QRES_F64, .real = (double)NAN};
    const struct qres_scalar *value = &filter->value;

    if (filter->comparison == QRES_IS_NULL) {
        return statistics->may_have_nulls;
    }
    if (filter->comparison == QRES_IS_NOT_NULL || !statistics->has_bounds ||
        !scalar_kinds_compare(statistics->min.kind, value->kind)) {
        return statistics->may_have_values;
    }
    for (int order = scalar_compare(&statistics->min, value);
         order <= scalar_compare(&statistics->max, value); order++) {
        if (accepts_order(filter->comparison, order)) {
            return true;
        }
    }
    return statistics->may_have_nan && !batch_is_time(value->kind) &&
           accepts_order(filter->comparison, scalar_compare(&nan, value));
}

/* ---- rows --------------------------------------------------------------- */

/* The key of infinity. Every NaN has the next one. */
static int64_t infinity_key(uint64_t kind) {
    return kind == QRES_F32 ? 0x7f800000 : INT64_C(0x7ff0000000000000);
}

/* Finds the least key whose value compares as `order` or higher, if any. */
static bool find_least_key(uint64_t kind, const struct qres_scalar *constant,
                           int order, int64_t *key) {
    int64_t high = batch_is_real(kind) ? infinity_key(kind) + 1 : INT64_MAX;
    int64_t low = batch_is_real(kind) ? -high : INT64_MIN;
    struct qres_scalar value;

    while (low < high) {
        int64_t middle = low + (int64_t)(((uint64_t)high - (uint64_t)low) / 2);

        value = scalar_of_order(kind, middle);
        if (scalar_compare(&value, constant) >= order) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    *key = low;
    value = scalar_of_order(kind, low);
    return scalar_compare(&value, constant) >= order;
}

/* Each comparison is =, >= or >, or the opposite of one of them. */
static struct key_range find_key_range(const struct qres_filter *filter,
                                       uint64_t kind) {
    bool is_inverted = accepts_order(filter->comparison, -1);
    bool has_equal = accepts_order(filter->comparison, 0) != is_inverted;
    bool has_greater = accepts_order(filter->comparison, 1) != is_inverted;
    struct key_range range = {0, INT64_MAX, is_inverted};
    const struct key_range empty = {1, 0, is_inverted};
    int64_t end;

    if (!find_least_key(kind, &filter->value, !has_equal, &range.low)) {
        return empty;
    }
    if (!has_greater && find_least_key(kind, &filter->value, 1, &end)) {
        if (end == range.low) {
            return empty;
        }
        range.high = end - 1;
    }
    return range;
}

/* Returns the number of keys, for the rows from `row` on. */
static size_t load_order_keys(const struct batch_column *column, size_t row,
                              int64_t keys[FILTER_RUN_COUNT]) {
    size_t left = batch_column_rows(column) - row;
    size_t count = left < FILTER_RUN_COUNT ? left : FILTER_RUN_COUNT;

    batch_load(column->kind, column->values.data + row * column->width, count,
               keys);
    if (batch_is_real(column->kind)) {
        kernel_order_floats(keys, count,
                            column->kind == QRES_F32 ? INT32_MAX : INT64_MAX,
                            infinity_key(column->kind));
    } else if (column->kind == QRES_U64) {
        kernel_scale(keys, count, 1, INT64_MIN);
    }
    return count;
}

static void find_string_ends(const struct batch_column *column,
                             struct qres_scalar ends[2]) {
    const int64_t *offsets = column->ends.items;

    for (size_t row = 0; row < batch_column_rows(column); row++) {
        const struct qres_scalar value = {
            .kind = QRES_TEXT,
            .text = (const char *)column->values.data + offsets[row],
            .size = (uint64_t)(offsets[row + 1] - offsets[row])};

        if (row == 0 || scalar_compare(&value, &ends[0]) < 0) {
            ends[0] = value;
        }
        if (row == 0 || scalar_compare(&value, &ends[1]) > 0) {
            ends[1] = value;
        }
    }
}

void scalar_find_ends(const struct batch_column *column,
                      struct qres_scalar ends[2]) {
    int64_t keys[FILTER_RUN_COUNT];
    int64_t low = INT64_MAX;
    int64_t high = INT64_MIN;

    if (column->kind == QRES_TEXT) {
        find_string_ends(column, ends);
        return;
    }
    for (size_t row = 0; row < batch_column_rows(column);
         row += FILTER_RUN_COUNT) {
        size_t count = load_order_keys(column, row, keys);

        for (size_t i = 0; i < count; i++) {
            low = keys[i] < low ? keys[i] : low;
            high = keys[i] > high ? keys[i] : high;
        }
    }
    ends[0] = scalar_of_order(column->kind, low);
    ends[1] = scalar_of_order(column->kind, high);
}

static void mark_numbers(const struct qres_filter *filter,
                         const struct batch_column *column, uint8_t *matches) {
    const struct key_range range = find_key_range(filter, column->kind);
    size_t rows = batch_column_rows(column);
    int64_t keys[FILTER_RUN_COUNT];

    for (size_t row = 0; row < rows; row += FILTER_RUN_COUNT) {
        size_t count = load_order_keys(column, row, keys);

        kernel_mark_range(keys, column->marks.data + row, count, range,
                          matches + row);
    }
}

static void mark_values(const struct qres_filter *filter,
                        const struct batch_column *column, uint8_t *matches) {
    const int64_t *ends = column->ends.items;
    const uint8_t *marks = column->marks.data;
    size_t rows = batch_column_rows(column);

    if (filter->comparison >= QRES_IS_NULL) {
        uint8_t wanted = filter->comparison == QRES_IS_NOT_NULL;

        for (size_t row = 0; row < rows; row++) {
            matches[row] |= marks[row] == wanted;
        }
    } else if (column->kind == QRES_TEXT) {
        for (size_t row = 0; row < rows; row++) {
            int order = compare_string(column->values.data + ends[row],
                                       (size_t)(ends[row + 1] - ends[row]),
                                       &filter->value);

            matches[row] |=
                marks[row] && accepts_order(filter->comparison, order);
        }
    } else {
        mark_numbers(filter, column, matches);
    }
}

void filter_mark(const struct qres_filter *filter,
                 const struct batch_column *column, uint8_t *matches) {
    if (column->has_words) {
        const uint32_t *codes = (const void *)column->values.data;
        size_t rows = batch_column_rows(column);
        uint8_t word_matches[BATCH_WORDS_MAX] = {0};

        mark_values(filter, column->words, word_matches);
        for (size_t row = 0; row < rows; row++) {
            matches[row] |= word_matches[codes[row]];
        }
    } else {
        mark_values(filter, column, matches);
    }
}

static void move_rows_down(struct batch_column *column, size_t to, size_t from,
                           size_t count) {
    int64_t *ends = column->ends.items;
    uint8_t *values = column->values.data;
    size_t width = column->width;
    int64_t distance;

    memmove(column->marks.data + to, column->marks.data + from, count);
    if (width != 0) {
        memmove(values + to * width, values + from * width, count * width);
        return;
    }
    distance = ends[from] - ends[to];
    memmove(values + ends[to], values + ends[from],
            (size_t)(ends[from + count] - ends[from]));
    for (size_t i = 1; i <= count; i++) {
        ends[to + i] = ends[from + i] - distance;
    }
}

/* Moves the matching ones of `count` rows down to `to`; returns their end. */
static inline size_t sift_rows(struct batch_column *column, size_t width,
                               size_t to, size_t from, size_t count,
                               const uint8_t *matches) {
    uint8_t *values = column->values.data;
    uint8_t *marks = column->marks.data;

    for (size_t row = from; row < from + count; row++) {
        memmove(values + to * width, values + row * width, width);
        marks[to] = marks[row];
        to += matches[row];
    }
    return to;
}

/* A time range matches long runs, but the rows of several devices alternate. */
void filter_compact(struct batch_column *column, const uint8_t *matches) {
    const uint8_t *end = matches + batch_column_rows(column);
    const uint8_t *run = matches;
    size_t kept = 0;

    while ((run = memchr(run, 1, (size_t)(end - run))) != NULL) {
        const uint8_t *gap = memchr(run, 0, (size_t)(end - run));
        size_t count = (size_t)((gap != NULL ? gap : end) - run);
        size_t from = (size_t)(run - matches);

        if (count < SHORT_RUN_COUNT && column->width >= sizeof(int32_t)) {
            count =
                end - run < SIFTED_COUNT ? (size_t)(end - run) : SIFTED_COUNT;
            kept = column->width == sizeof(int64_t)
                       ? sift_rows(column, sizeof(int64_t), kept, from, count,
                                   matches)
                       : sift_rows(column, sizeof(int32_t), kept, from, count,
                                   matches);
        } else {
            if (from != 0) {
                move_rows_down(column, kept, from, count);
            }
            kept += count;
        }
        run += count;
    }
    batch_column_keep(column, 0, kept);
}
