/*
 * test_host_time_memo.c: derived row times equal those of parsing every row.
 */
#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "rows.h"
#include "table_restorer.h"
#include "text_csv.h"
#include "time_columns.h"
#include "time_rows.h"

#define MEMO_ROW_COUNT 1500

/* Each pattern has the letters of a day, month, hour, minute and second. */
static const struct {
    const char *pattern;
    const char *format;
    uint32_t count;
} keys[] = {{"2025-m-d,H:M:S", "%Y-%m-%d %H:%M:%S", 2},
            {"2025-m-d,H:M:S+02:00", "%Y-%m-%d %H:%M:%S", 2},
            {"2025-m-d,H:M:S PM", "%Y-%m-%d %I:%M:%S %p", 2},
            {"2025-m-d,H:M:S", "%d.%m.%Y %H:%M:%S", 2},
            {"2262-m-d,H:M", "%Y-%m-%d %H:%M", 2},
            {"d/m/2025,H:M", "%d/%m/%Y %H:%M", 2},
            {"d/m/2025,H:M", "%m/%d/%Y %H:%M", 2},
            {"d/m/2025 H:M,1", "%m/%d/%Y %H:%M", 1},
            {"m/d/2025,1", "%d/%m/%Y", 1},
            {"H:M:S.S,1", "%H:%M:%S", 1},
            {"M:S,1", "%H:%M", 1},
            {"2025md,HM", "%Y%m%d %H%M", 2},
            {"2025,m,d", "%Y %m %d", 3},
            {"1969,m,d,H,M", "%Y %m %d %H %M", 5}};

static int read_rest(void *context, uint8_t *out, size_t size, size_t *got) {
    struct qres_cell *rest = context;

    *got = size < rest->size ? size : rest->size;
    memcpy(out, rest->text, *got);
    *rest = qres_cell_after(*rest, *got);
    return QRES_OK;
}

/* Odd seeds add hour 24, missing parts and blank lines. */
static size_t print_times(const char *pattern, uint32_t seed, char *out) {
    static const unsigned steps[] = {1, 61, 900, 3600};
    static const char letters[] = "dmHMS";
    uint32_t random = seed;
    size_t size = 0;

    for (unsigned row = 0; row < MEMO_ROW_COUNT; row++) {
        unsigned s = 12 * 86400 - 600 + row * steps[seed / 2 % 4];
        unsigned parts[] = {1 + s / 86400 % 30, 3 + s / 86400 / 30,
                            s / 3600 % 24, s / 60 % 60, s % 60};

        for (const char *at = pattern; *at != '\0'; at++) {
            const char *letter =
                at != pattern && at[-1] == 'P' ? NULL : strchr(letters, *at);

            random = seed % 2 != 0 ? random * 1664525 + 1013904223 : UINT32_MAX;
            if (letter == NULL) {
                out[size++] = *at;
            } else if (random >> 22 != 0) {
                size += (size_t)snprintf(
                    out + size, 11, "%02u",
                    random >> 22 == 1 ? 24 : parts[letter - letters]);
            }
        }
        out[size++] = '\n';
        if (seed % 4 == 3 && row == 1000) {
            out[size++] = '\n';
        }
    }
    return size;
}

static void compare_times(const struct time_key *key, struct qres_cell text,
                          uint32_t seed) {
    struct qres_table_encoder *encoder;
    const struct qres_table_group *group;
    struct time_rows both[2];

    assert_int_equal(qres_table_encoder_open(&encoder, 0, read_rest, &text),
                     QRES_OK);
    assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
    assert_true(group->columns >= key->count);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            time_rows_open(&both[i], qres_table_encoder_dialect(encoder), key),
            QRES_OK);
        both[i].extrapolates = i != 0;
        assert_int_equal(time_rows_read(&both[i], group), QRES_OK);
    }
    for (uint32_t row = 0; row < group->rows; row++) {
        const struct qres_moment *a = &both[0].moments[row];
        const struct qres_moment *b = &both[1].moments[row];

        if (both[0].states[row] != both[1].states[row] ||
            (both[0].states[row] == TIME_KNOWN &&
             (a->clock_ns != b->clock_ns || a->offset_s != b->offset_s ||
              a->has_zone != b->has_zone))) {
            fail_msg("%s, seed %u, row %u", key->format, (unsigned)seed,
                     (unsigned)row);
        }
    }
    if (both[1].stored == NULL && both[1].memo == NULL) {
        assert_int_equal(both[0].fallback_count, both[1].fallback_count);
    }
    time_rows_close(&both[0]);
    time_rows_close(&both[1]);
    qres_table_encoder_close(encoder);
}

static void test_memo_equals_parsing(void **state) {
    static char text[MEMO_ROW_COUNT * 32];

    (void)state;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        struct time_key key = {{0, 1, 2, 3, 4}, keys[i].count, ""};

        memcpy(key.format, keys[i].format, strlen(keys[i].format));
        for (uint32_t seed = 0; seed < 1 + 7 / THINNED; seed++) {
            size_t size = print_times(keys[i].pattern, seed, text);

            compare_times(&key, (struct qres_cell){(uint8_t *)text, size},
                          seed);
        }
    }
}

/* Runs of rows share a date and a spelling; some of each are invalid. */
static size_t print_mixed_times(uint32_t seed, char *out) {
    static const char *const dates[] = {
        "06/08/2022", "6/8/22",     "07/29/22", "29/07/2022", "1.2.2022",
        "02/30/22",   "04/09/2262", "1/1/0001", "00/00/0000", "2022-06-08"};
    static const char *const endings[] = {"", "", " AM", " PM", " PM", " CET"};
    uint32_t random = seed;
    unsigned run = 0;
    size_t size = (size_t)snprintf(out, 8, "time,n\n");

    for (unsigned row = 0; row < MEMO_ROW_COUNT; row++) {
        unsigned n;

        random = random * 1664525 + 1013904223;
        n = random >> 8;
        run = row % 16 == 0 ? n : run;
        size += (size_t)snprintf(out + size, 24, "%s %0*u:%02u",
                                 dates[run % 10], (int)(n % 3), n % 25, n % 61);
        if ((run / 10 % 2 == 0) != (n % 17 == 0)) {
            size += (size_t)snprintf(out + size, 4, ":%02u", n % 62);
        }
        size += (size_t)snprintf(out + size, 8, "%s,1\n",
                                 endings[(run / 20 + (n % 7 == 0)) % 6]);
    }
    return size;
}

static void test_mixed_formats_equal_parsing(void **state) {
    static const struct time_key mixed[] = {{{0}, 1, "%m/%d/%Y %H:%M:%S"},
                                            {{0}, 1, "%d/%m/%y %I:%M:%S %p"},
                                            {{0}, 1, "%y/%m/%d %I:%M %p"},
                                            {{0}, 1, "%d.%m.%Y %H:%M"},
                                            {{0}, 1, "%m/%d/%y %M:%H"}};
    static char text[MEMO_ROW_COUNT * 32];

    (void)state;
    for (uint32_t seed = 0; seed < 5 + 25 / THINNED; seed++) {
        size_t size = print_mixed_times(seed, text);

        compare_times(&mixed[seed % 5],
                      (struct qres_cell){(uint8_t *)text, size}, seed);
    }
}

static void compare_guesses(const struct time_columns *a,
                            const struct time_columns *b) {
    assert_int_equal(a->key.count, b->key.count);
    assert_int_equal(a->key.columns[0], b->key.columns[0]);
    assert_string_equal(a->key.format, b->key.format);
    assert_string_equal(a->other.format, b->other.format);
    for (size_t i = 0; i < QRES_DATE_ORDER_COUNT; i++) {
        assert_int_equal(a->evidence.readings[i].sum,
                         b->evidence.readings[i].sum);
    }
}

/* The columns share their formats, and have more trials than are remembered. */
static void test_remembered_trials_equal_new_ones(void **state) {
    static const char text[] = "a,b,c,d,e\n"
                               "1/2/25,3/2/25,1/2/25,25/2/1,13/2/25\n"
                               "1/2/25,3/3/25,2/2/25,25/2/2,14/2/25\n"
                               "1/2/25,3/4/25,1/2/25,25/2/3,15/2/25\n";
    static struct qres_column columns[5];
    static const struct qres_schema names = {.columns = columns,
                                             .column_count = 5};
    struct qres_cell rest = {(const uint8_t *)text, sizeof text - 1};
    struct qres_table_encoder *encoder;
    const struct qres_table_group *group;
    struct table_groups groups = {0};
    struct time_trials trials = {0};
    struct time_columns guesses[3];
    struct fault fault = {0};

    (void)state;
    assert_int_equal(qres_table_encoder_open(&encoder, 0, read_rest, &rest),
                     QRES_OK);
    assert_int_equal(qres_table_encoder_next(encoder, &group), QRES_OK);
    table_groups_borrow(&groups, qres_table_encoder_dialect(encoder), &names,
                        group);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(time_columns_guess_new(&guesses[i], &groups, &fault),
                         QRES_OK);
        compare_guesses(&guesses[0], &guesses[i]);
        groups.trials = &trials;
    }
    assert_int_equal(trials.count, TIME_TRIALS_MAX);
    qres_table_encoder_close(encoder);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, test_memo_equals_parsing);
    ROWS_TEST(&rows, test_mixed_formats_equal_parsing);
    ROWS_TEST(&rows, test_remembered_trials_equal_new_ones);
    return rows_run("time memo", &rows);
}
