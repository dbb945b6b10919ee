/*
 * test_table_patterns.c: pattern pages, sorted words and hexadecimal columns.
 *
 * Tests of text/shape and text/number. Spec: spec/table.md 3.6 and 4.4.
 */
#include <stdio.h>
#include <string.h>

#include "pattern_page.h"
#include "rows.h"
#include "text_shape.h"

#define COUNT 2000
#define BYTES(text)                                                            \
    { (const uint8_t *)(text), sizeof(text) - 1 }
#define SET_CELL(i, ...)                                                       \
    (cells[i] = (struct qres_cell){                                            \
         (const uint8_t *)texts[i],                                            \
         (size_t)snprintf(texts[i], sizeof texts[i], __VA_ARGS__)})

static char texts[COUNT][48];
static struct qres_cell cells[COUNT];

/* A page with one pattern and two series of one value each. */
static const struct page_case {
    const char *name;
    struct qres_cell pattern;
    int64_t values[2];
    const char *text; /* NULL: invalid */
} page_cases[] = {
    {"offset", BYTES("\1x\0\1\1\5\1y"), {0, 7}, "x12y"},
    {"mixed radix", BYTES("\0\0\1\74\0\1:\4\0\1\144\0"), {0, 125}, "2:05"},
    {"upper case", BYTES("\0\5\1\1\0\0"), {0, 0x10a}, "0A"},
    {"lower case", BYTES("\0\3\1\1\0\0"), {0, 0xfe}, "fe"},
    {"fraction", BYTES("\0\14\1\1\0\0"), {0, 10500}, "05"},
    {"zero fraction", BYTES("\0\14\1\1\0\0"), {0, 1000}, "0"},
    {"three places", BYTES("\0\4\1\1\0\0"), {0, 9007}, "007"},
    {"single digit", BYTES("\0\4\1\1\0\0"), {0, 7}, "7"},
    {"largest", BYTES("\0\0\1\1\0\0"), {0, -1}, "18446744073709551615"},
    {"unknown pattern", BYTES("\0\0\1\1\0\0"), {1, 7}, NULL},
    {"negative pattern", BYTES("\0\0\1\1\0\0"), {-1, 7}, NULL},
    {"unknown style", BYTES("\0\20\1\1\0\0"), {0, 7}, NULL},
    {"unknown series", BYTES("\0\0\2\1\0\0"), {0, 7}, NULL},
    {"divisor of zero", BYTES("\0\0\1\0\0\0"), {0, 7}, NULL},
    {"exhausted series", BYTES("\0\0\1\1\0\0\0\1\1\0\0"), {0, 7}, NULL},
    {"unused value", BYTES("\1x"), {0, 7}, NULL},
    {"no final literal", BYTES("\0\0\1\1\0"), {0, 7}, NULL},
    {"empty pattern", BYTES(""), {0, 7}, NULL},
};

static void pages_follow_the_specification(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof page_cases / sizeof *page_cases; i++) {
        const struct page_case *row = &page_cases[i];
        uint8_t start[] = {QRES_PAGE_PATTERN, 1,
                           (uint8_t)(row->pattern.size + 2)};
        struct qres_buffer page = {0};
        struct qres_buffer text = {0};
        struct u32_array ends = {0};

        assert_int_equal(qres_buffer_put(&page, start, sizeof start), QRES_OK);
        assert_int_equal(qres_text_pack(&row->pattern, 1, &page), QRES_OK);
        assert_int_equal(
            qres_text_series_put(row->values, 1, QRES_LEVEL_BEST, &page),
            QRES_OK);
        assert_int_equal(
            qres_text_series_put(row->values + 1, 1, QRES_LEVEL_BEST, &page),
            QRES_OK);
        if ((qres_text_unpack(page.data, page.size, 1, &text, &ends) ==
             QRES_OK) != (row->text != NULL)) {
            fail_msg("%s", row->name);
        }
        if (row->text != NULL) {
            assert_int_equal(text.size, strlen(row->text));
            assert_memory_equal(text.data, row->text, text.size);
        }
        qres_buffer_free(&page);
        qres_buffer_free(&text);
        ARRAY_FREE(&ends);
    }
}

/* More fields than the reader keeps parsed; the last prints the rest. */
static void long_patterns_are_parsed_in_parts(void **state) {
    enum { FIELDS = 65536 + 1 };
    static uint8_t bytes[FIELDS][5];
    const int64_t series[2][2] = {{0, 0}, {7, 9}};
    struct qres_patterns patterns = {0};
    struct qres_buffer page = {0};
    struct qres_buffer text = {0};
    struct u32_array ends = {0};
    struct qres_reader reader;
    uint32_t size = sizeof bytes + 1;

    (void)state;
    for (size_t i = 0; i < FIELDS; i++) {
        bytes[i][2] = i == 0;
        bytes[i][3] = i + 1 < FIELDS ? 10 : 1;
    }
    assert_int_equal(qres_buffer_put(&patterns.text, bytes, sizeof bytes), 0);
    assert_int_equal(qres_buffer_put(&patterns.text, "", 1), 0);
    assert_int_equal(ARRAY_PUSH(&patterns.ends, size), 0);
    assert_int_equal(qres_text_series_put(series[0], 2, 1, &page), 0);
    assert_int_equal(qres_text_series_put(series[1], 2, 1, &page), 0);
    qres_reader_init(&reader, page.data, page.size);
    assert_int_equal(qres_pattern_expand(&reader, &patterns, 2, &text, &ends),
                     0);
    assert_int_equal(text.size, 2 * FIELDS);
    assert_memory_equal(text.data + FIELDS - 2, "070", 3);
    assert_memory_equal(text.data + 2 * FIELDS - 2, "09", 2);
    qres_buffer_free(&patterns.text);
    qres_buffer_free(&page);
    qres_buffer_free(&text);
    ARRAY_FREE(&patterns.ends);
    ARRAY_FREE(&ends);
}

static size_t packed_size(bool allows_series, bool expects_series) {
    struct qres_text_forms forms = {.allows_series = allows_series};
    struct qres_buffer page = {0};
    size_t size;

    assert_int_equal(qres_strings_pack(cells, COUNT, &forms, &page), QRES_OK);
    assert_int_equal(forms.has_series, expects_series);
    size = page.size;
    qres_buffer_free(&page);
    return size;
}

static void clock_costs_little_more_than_its_jitter(void **state) {
    uint32_t random = 1;

    (void)state;
    for (unsigned i = 0, ms = 0; i < COUNT; i++, ms += 400 + (random >> 24)) {
        random = random * 1664525u + 1013904223u;
        SET_CELL(i, "%02um%02uZ.%03u", ms / 60000, ms / 1000 % 60, ms % 1000);
    }
    assert_in_range(8 * packed_size(true, true), 7 * COUNT, 10 * COUNT);
    assert_true(8 * packed_size(false, false) > 14 * COUNT);
}

/* Each row of the source has a cell and `noise_size` random bytes. */
static uint32_t count_last_resorts(size_t noise_size) {
    static uint8_t source[COUNT * 16];
    struct qres_remix remix = {1 << 20, 1 << 20, 1, 0, {source, 0}};
    struct qres_buffer page = {0};
    uint32_t random = 1;

    for (size_t i = 0; i < COUNT; i++) {
        memcpy(source + remix.source.size, cells[i].text, cells[i].size);
        remix.source.size += cells[i].size;
        for (size_t j = 0; j < noise_size; j++) {
            random = random * 1664525u + 1013904223u;
            source[remix.source.size++] = (uint8_t)(random >> 24);
        }
    }
    assert_int_equal(qres_text_pack(cells, COUNT, &page), QRES_OK);
    assert_int_equal(qres_text_remix(&page, 0, &remix), QRES_OK);
    qres_buffer_free(&page);
    return remix.pages;
}

static void only_repetitive_text_needs_the_last_resort(void **state) {
    uint32_t random = 1;

    (void)state;
    for (unsigned i = 0; i < COUNT; i++) {
        random = random * 1664525u + 1013904223u;
        SET_CELL(i, "%08x", (unsigned)random);
    }
    assert_int_equal(count_last_resorts(0), 0);
    for (unsigned i = 100; i < COUNT; i++) {
        cells[i] = cells[i % 100];
    }
    assert_int_equal(count_last_resorts(0), 1);
    assert_int_equal(count_last_resorts(6), 0);
}

static void a_checksum_does_not_prevent_patterns(void **state) {
    struct qres_text_forms forms = {true, false, QRES_LEVEL_QUICK};
    struct qres_buffer page = {0};

    (void)state;
    for (unsigned i = 0; i < COUNT; i++) {
        SET_CELL(i, "%c,%.*u,%.*u,%.*u*1F", (int)('G' + i % 19),
                 (int)(1 + i % 13), i % 7, (int)(1 + i % 11), i % 5,
                 (int)(1 + i % 12), i % 3);
    }
    assert_int_equal(qres_strings_pack(cells, COUNT, &forms, &page), QRES_OK);
    assert_true(forms.has_series);
    qres_buffer_free(&page);
}

static void text_without_numbers_is_unchanged(void **state) {
    (void)state;
    for (int i = 0; i < COUNT; i++) {
        SET_CELL(i, "%c%c%c", 'g' + i % 19, 'g' + i % 17, 'g' + i % 13);
    }
    assert_int_equal(packed_size(true, false), packed_size(false, false));
}

/* Common and rare patterns, with fields of every style. */
static void draw_strings(uint64_t *random) {
    unsigned kinds = 1 + (unsigned)(random_u64(random) % 7);
    unsigned first = (unsigned)(random_u64(random) % 7);
    unsigned shift = (unsigned)(random_u64(random) % 64);

    for (unsigned i = 0; i < COUNT; i++) {
        unsigned long long x = random_u64(random) >> shift;

        switch (i % 31 == 0 ? 7 : (first + random_u64(random) % kinds) % 7) {
        case 0:
            SET_CELL(i, "2024-01-%02u 10:%02llu", i / 99, x % 60);
            break;
        case 1:
            SET_CELL(i, "%08llX", x);
            break;
        case 2:
            SET_CELL(i, "0x%llx", x);
            break;
        case 3:
            SET_CELL(i, "v=%.9g", (double)(x % 100000) / 1000);
            break;
        case 4:
            SET_CELL(i, "10%llu%c%020llu", x, i % 2, x);
            break;
        case 5:
            SET_CELL(i, "%.*s", (int)(x % 4), "0070");
            break;
        case 6:
            SET_CELL(i, "at 1.%llu%c\xb0", x % 1000, '/' + i % 12);
            break;
        default:
            SET_CELL(i, "%c%c%u", 'g' + i % 19, 'g' + i % 17, i % 2);
        }
    }
}

static void compare_strings(struct qres_buffer text, struct u32_array ends,
                            unsigned seed) {
    for (size_t i = 0, at = 0; i < COUNT; at = ends.items[i++]) {
        if (ends.items[i] - at != cells[i].size ||
            memcmp(text.data + at, texts[i], cells[i].size) != 0) {
            fail_msg("seed %u: %s", seed, texts[i]);
        }
    }
}

static void every_level_restores_the_strings(void **state) {
    unsigned pattern_pages = 0;

    (void)state;
    for (unsigned seed = 0; seed < 60; seed++) {
        struct qres_text_forms forms = {
            .allows_series = true,
            .level = (uint8_t)(seed < 3 ? QRES_LEVEL_BEST
                                        : QRES_LEVEL_ARCHIVE + seed % 2)};
        struct qres_buffer page = {0};
        struct qres_buffer text = {0};
        struct u32_array ends = {0};
        uint64_t random = seed + 1;

        draw_strings(&random);
        assert_int_equal(qres_strings_pack(cells, COUNT, &forms, &page),
                         QRES_OK);
        assert_int_equal(
            qres_text_unpack(page.data, page.size, COUNT, &text, &ends),
            QRES_OK);
        compare_strings(text, ends, seed);
        pattern_pages += forms.has_series;
        qres_buffer_free(&page);
        qres_buffer_free(&text);
        ARRAY_FREE(&ends);
    }
    assert_in_range(pattern_pages, 40, 60);
}

static void words_sort_by_label_and_number(void **state) {
    int64_t indices[2 * 200 + 1];

    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        unsigned rank = i * 77 % 200;

        SET_CELL(i, rank < 100 ? "%X" : "HDG:%u", rank % 100 * 2);
        indices[rank] = indices[200 + rank] = i;
    }
    indices[400] = INT64_MIN;
    assert_int_equal(qres_words_sort(cells, 200, indices, 401), QRES_OK);
    for (int i = 0; i < 400; i++) {
        assert_int_equal(indices[i], i % 200);
    }
    assert_true(indices[400] == INT64_MIN);
    assert_string_equal((const char *)cells[105].text, "HDG:10");
}

static struct qres_shape detect(void) {
    struct qres_shape shape;

    assert_int_equal(qres_shape_detect(&shape, cells, COUNT), QRES_OK);
    return shape;
}

static void only_hexadecimal_letters_make_words(void **state) {
    (void)state;
    for (unsigned i = 0; i < COUNT; i++) {
        SET_CELL(i, "%02X", i % 9 == 0 ? i % 256 : i % 9);
    }
    assert_int_equal(detect().kind, QRES_SHAPE_WORDS);
    for (unsigned i = 0; i < COUNT; i++) {
        SET_CELL(i, "%udB", i % 90);
    }
    assert_int_equal(detect().kind, QRES_SHAPE_DECIMAL);
}

int main(void) {
    struct rows rows = {.count = 0};

    ROWS_TEST(&rows, pages_follow_the_specification);
    ROWS_TEST(&rows, long_patterns_are_parsed_in_parts);
    ROWS_TEST(&rows, clock_costs_little_more_than_its_jitter);
    ROWS_TEST(&rows, only_repetitive_text_needs_the_last_resort);
    ROWS_TEST(&rows, a_checksum_does_not_prevent_patterns);
    ROWS_TEST(&rows, text_without_numbers_is_unchanged);
    ROWS_TEST(&rows, every_level_restores_the_strings);
    ROWS_TEST(&rows, words_sort_by_label_and_number);
    ROWS_TEST(&rows, only_hexadecimal_letters_make_words);
    return rows_run("table, patterns", &rows);
}
