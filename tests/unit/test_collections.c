/*
 * test_collections.c: typed arrays and hash tables against plain references.
 *
 * Tests: host/base/collections.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base_collections.h"
#include "rows.h"

enum { STEP_COUNT = 20000, KEY_COUNT = 3000 };

/* Its size is not a power of two. */
struct record {
    uint32_t key;
    uint8_t padding[20];
};

static int compare_records(const void *a, const void *b) {
    uint32_t first = ((const struct record *)a)->key;
    uint32_t second = ((const struct record *)b)->key;

    return (first > second) - (first < second);
}

static void edits_match_a_fixed_array(void **state) {
    static uint32_t expected[STEP_COUNT];
    ARRAY(struct record) records = {0};
    uint64_t seed = 59;
    size_t count = 0;

    (void)state;
    for (uint32_t step = 0; step < STEP_COUNT; step++) {
        size_t at = (size_t)(random_u64(&seed) % (count + 1));
        uint64_t action = random_u64(&seed) % 4;

        if (action == 0 && count - at >= 2) {
            ARRAY_REMOVE(&records, at, 2);
            count -= 2;
            memmove(expected + at, expected + at + 2,
                    (count - at) * sizeof *expected);
        } else if (action == 1) {
            assert_int_equal(
                ARRAY_INSERT(&records, at, (struct record){step, {0}}),
                QRES_OK);
            memmove(expected + at + 1, expected + at,
                    (count++ - at) * sizeof *expected);
            expected[at] = step;
        } else {
            assert_int_equal(ARRAY_PUSH(&records, (struct record){step, {0}}),
                             QRES_OK);
            expected[count++] = step;
        }
    }
    assert_int_equal(records.count, count);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(records.items[i].key, expected[i]);
    }
    ARRAY_SORT(&records, compare_records);
    for (size_t i = 1; i < count; i++) {
        assert_true(records.items[i - 1].key < records.items[i].key);
    }
    ARRAY_FREE(&records);
    assert_null(records.items);
    assert_int_equal(records.count, 0);
}

static void pushes_its_own_items(void **state) {
    struct u32_array numbers = {0};
    uint32_t evaluations = 0;

    (void)state;
    assert_int_equal(ARRAY_PUSH(&numbers, ++evaluations), QRES_OK);
    assert_int_equal(evaluations, 1);
    while (numbers.count < 1000) {
        assert_int_equal(
            ARRAY_PUSH(&numbers, numbers.items[numbers.count - 1] + 1),
            QRES_OK);
    }
    assert_int_equal(numbers.items[999], 1000);
    ARRAY_FREE(&numbers);
}

static void growth_keeps_the_items(void **state) {
    static const uint32_t first[] = {7, 8, 9};
    struct u32_array numbers = {0};
    size_t none = 0;

    (void)state;
    assert_int_equal(ARRAY_APPEND(&numbers, first, none), QRES_OK);
    assert_int_equal(ARRAY_APPEND(&numbers, first, 3), QRES_OK);
    assert_int_equal(ARRAY_EXTEND(&numbers, 100), QRES_OK);
    assert_int_equal(numbers.count, 103);
    memset(numbers.items + 3, 0xff, 100 * sizeof *numbers.items);
    assert_int_equal(ARRAY_RESIZE(&numbers, 3), QRES_OK);
    assert_int_equal(ARRAY_PAD(&numbers, 2), QRES_OK);
    assert_int_equal(numbers.count, 3);
    assert_int_equal(ARRAY_PAD(&numbers, 5000), QRES_OK);
    assert_int_equal(numbers.count, 5000);
    assert_memory_equal(numbers.items, first, sizeof first);
    for (size_t i = 3; i < numbers.count; i++) {
        assert_int_equal(numbers.items[i], 0);
    }
    ARRAY_FREE(&numbers);
}

static void rejects_sizes_that_overflow(void **state) {
    static const size_t counts[] = {SIZE_MAX, SIZE_MAX - 1,
                                    SIZE_MAX / sizeof(struct record) + 2};
    ARRAY(struct record) records = {0};

    (void)state;
    assert_int_equal(ARRAY_PUSH(&records, (struct record){5, {0}}), QRES_OK);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        assert_int_equal(ARRAY_EXTEND(&records, counts[i]), QRES_E_MEMORY);
        assert_int_equal(ARRAY_RESIZE(&records, counts[i]), QRES_E_MEMORY);
        assert_int_equal(ARRAY_PAD(&records, counts[i]), QRES_E_MEMORY);
        assert_int_equal(records.count, 1);
        assert_int_equal(records.items[0].key, 5);
    }
    ARRAY_FREE(&records);
}

/* Names of 0 to 24 bytes, so that they end at each position in a word. */
static struct qres_cell name_of(uint32_t key, char text[32]) {
    int size = snprintf(text, 32, "%0*u", (int)(key % 25), (unsigned)key);

    return (struct qres_cell){(const uint8_t *)text,
                              key == 0 ? 0 : (size_t)size};
}

static void numbers_names_by_first_appearance(void **state) {
    static uint32_t numbers[KEY_COUNT]; /* + 1; 0: not added */
    struct name_table table = {0};
    uint64_t seed = 7;
    uint32_t count = 0;

    (void)state;
    for (uint32_t step = 0; step < STEP_COUNT; step++) {
        uint32_t key = (uint32_t)(random_u64(&seed) % KEY_COUNT);
        char text[32];
        struct qres_cell name = name_of(key, text);

        assert_int_equal(name_table_find(&table, name), numbers[key] - 1);
        assert_int_equal(name_table_guess(&table, name, key), numbers[key] - 1);
        numbers[key] = numbers[key] != 0 ? numbers[key] : ++count;
        assert_int_equal(name_table_add(&table, name), numbers[key] - 1);
        assert_true(
            qres_cell_same(name_table_at(&table, numbers[key] - 1), name));
    }
    assert_int_equal(table.count, count);
    name_table_free(&table);
}

static struct qres_cell bytes_of(const uint32_t *number) {
    return (struct qres_cell){(const uint8_t *)number, sizeof *number};
}

static struct qres_cell number_at(const void *numbers, uint32_t index) {
    return bytes_of((const uint32_t *)numbers + index);
}

static void refilling_forgets_removed_keys(void **state) {
    static uint32_t numbers[KEY_COUNT];
    struct hash_keys keys = {number_at, numbers, 0};
    struct hash_table table = {0};

    (void)state;
    hash_table_refill(&table, keys);
    for (uint32_t i = 0; i < KEY_COUNT; i++) {
        uint32_t *slot = hash_table_slot(&table, keys, bytes_of(&i));

        if (slot == NULL || *slot != 0) {
            fail_msg("key %u has no free slot", (unsigned)i);
            return;
        }
        numbers[i] = i;
        *slot = ++keys.count;
    }
    keys.count /= 2;
    for (uint32_t i = 0; i < keys.count; i++) {
        numbers[i] = 2 * i + 1;
    }
    hash_table_refill(&table, keys);
    for (uint32_t i = 0; i < KEY_COUNT; i++) {
        assert_int_equal(hash_table_find(&table, keys, bytes_of(&i)),
                         i % 2 == 1 ? i / 2 : HASH_NONE);
    }
    assert_int_equal(hash_table_reserve(&table, keys, SIZE_MAX), QRES_E_MEMORY);
    assert_int_equal(hash_table_find(&table, keys, bytes_of(&numbers[9])), 9);
    hash_table_free(&table);
}

/* The buffers are unaligned, and end where the samples do. */
static void check_interleaving(size_t width, size_t count, size_t row_count) {
    size_t stride = row_count * width + 3;
    size_t size = row_count * count * width;
    uint8_t *from = malloc(count * stride - 2);
    uint8_t *to = malloc(size + 1);
    struct sample_columns columns = {from + 1, stride, width, count, row_count};
    size_t wrong = 0;

    for (uint32_t i = 0; i < count * stride - 2; i++) {
        from[i] = (uint8_t)(i * UINT64_C(2654435761) >> 16);
    }
    interleave_samples(&columns, to + 1);
    for (size_t i = 0; i < size; i++) {
        size_t row = i / width / count;
        size_t column = i / width % count;

        wrong +=
            to[1 + i] != from[1 + column * stride + row * width + i % width];
    }
    assert_int_equal(wrong, 0);
    free(from);
    free(to);
}

static void interleaves_every_shape(void **state) {
    static const size_t row_counts[] = {0, 1, 2, 4, 15, 16, 1040, 2083};

    (void)state;
    for (size_t width = 1; width <= 8; width *= 2) {
        for (size_t i = 0; i < sizeof row_counts / sizeof *row_counts; i++) {
            for (size_t count = 1; count <= 9; count++) {
                check_interleaving(width, count, row_counts[i]);
            }
        }
        check_interleaving(width, 601, 37);
    }
}

static void parses_scalars_up_to_their_limits(void **state) {
    const char *at = "18446744073709551615 18446744073709551616x";
    uint8_t bytes[3];
    uint64_t count;
    double real;

    (void)state;
    assert_true(scalar_scan_digits(&at, &count) && count == UINT64_MAX);
    at++;
    assert_false(scalar_scan_digits(&at, &count));
    assert_string_equal(at, "x");
    assert_int_equal(scalar_parse_count("223", 223), 223);
    assert_int_equal(scalar_parse_count("224", 223), 0);
    assert_false(scalar_parse_real("nan", 0, 1, &real));
    assert_false(scalar_parse_real("0.5x", 0, 1, &real));
    assert_int_equal(scalar_read_hex("0aFf1", bytes, 3), 2);
    assert_string_equal(HEX_TEXT(bytes, 2), "0aff");
}

static void prints_short_reals_as_printf_does(void **state) {
    static const double values[] = {0,      -0.0,    20,       -21.3, 0.001,
                                    0.0004, 999.999, 999.9996, 1000,  1e-30};
    char found[SCALAR_TEXT_SIZE];
    char wanted[SCALAR_TEXT_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        int size = snprintf(wanted, sizeof wanted, "%.7g", values[i]);

        assert_int_equal(scalar_put_real(values[i], 15, found), size);
        assert_string_equal(found, wanted);
        assert_int_equal(scalar_put_real((float)values[i], 6, found), size);
        assert_string_equal(found, wanted);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, edits_match_a_fixed_array);
    ROWS_TEST(&rows, pushes_its_own_items);
    ROWS_TEST(&rows, growth_keeps_the_items);
    ROWS_TEST(&rows, rejects_sizes_that_overflow);
    ROWS_TEST(&rows, numbers_names_by_first_appearance);
    ROWS_TEST(&rows, refilling_forgets_removed_keys);
    ROWS_TEST(&rows, interleaves_every_shape);
    ROWS_TEST(&rows, parses_scalars_up_to_their_limits);
    ROWS_TEST(&rows, prints_short_reals_as_printf_does);
    return rows_run("collections", &rows);
}
