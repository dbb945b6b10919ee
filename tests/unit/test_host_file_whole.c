/*
 * test_host_file_whole.c: whole files to .qres and back, by qres-files.h.
 *
 * Tests: host room file.
 */
#include <unistd.h>

#include "made_file.h"

#define ROWS 3000

static const char path[] = "whole.qres";

struct taken {
    const uint8_t *bytes; /* what is to come */
    size_t size;
    size_t at;
    void *target;
};

static int compare(void *context, const void *bytes, size_t size) {
    struct taken *taken = context;

    assert_true(taken->at + size <= taken->size);
    assert_memory_equal(taken->bytes + taken->at, bytes, size);
    taken->at += size;
    return 0;
}

static int collect(void *context, const void *bytes, size_t size) {
    struct taken *taken = context;

    assert_true(taken->at + size <= taken->size);
    memcpy((uint8_t *)taken->target + taken->at, bytes, size);
    taken->at += size;
    return 0;
}

/* Samples that were rounded, none by more than `most`, and some at all. */
static void assert_near(const int16_t *samples, size_t count, int most) {
    int16_t back[2 * ROWS];
    struct taken taken = {.target = back, .size = count * sizeof *back};
    struct qres_file *file = NULL;
    int worst = 0;

    assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
    assert_int_equal(
        qres_file_export(file, NULL, QRES_ORIGINAL, collect, &taken, NULL),
        QRES_OK);
    assert_int_equal(taken.at, taken.size);
    for (size_t i = 0; i < count; i++) {
        int error = abs(back[i] - samples[i]);

        worst = error > worst ? error : worst;
    }
    assert_in_range(worst, 1, most);
    qres_file_close(file);
}

static void assert_back(const void *bytes, size_t size) {
    struct taken taken = {bytes, size, 0, NULL};
    struct qres_file *file = NULL;

    assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
    assert_int_equal(
        qres_file_export(file, NULL, QRES_ORIGINAL, compare, &taken, NULL),
        QRES_OK);
    assert_int_equal(taken.at, size);
    qres_file_close(file);
}

/* Each level, and the default. */
static void keeps_a_table(void **state) {
    static const char *const levels[] = {NULL, "fast", "edge", "best",
                                         "archive"};
    char *text = make_table(ROWS);
    struct qres_options options = {.bytes = text, .size = strlen(text)};

    (void)state;
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        struct qres_compression how = {.level = levels[i], .replaces = 1};
        struct qres_compressed made;

        assert_int_equal(
            qres_compress_file(NULL, path, &how, &options, &made, NULL),
            QRES_OK);
        assert_int_equal(made.row_count, ROWS);
        assert_int_equal(made.column_count, 3);
        assert_int_equal(made.raw_size, options.size);
        assert_int_equal(made.mended, 0);
        assert_string_equal(made.made_from, "csv");
        assert_true(made.size < options.size / 10);
        assert_back(text, (size_t)options.size);
    }
    free(text);
}

static void keeps_samples(void **state) {
    int16_t samples[2 * ROWS];
    struct qres_options options = {.bytes = samples, .size = sizeof samples};
    struct qres_compression how = {.type = "i16", .channels = 2, .replaces = 1};
    struct qres_compressed made;
    uint64_t exact;

    (void)state;
    for (unsigned i = 0; i < 2 * ROWS; i++) {
        samples[i] = (int16_t)(i * i * 7919u % 997u);
    }
    assert_int_equal(
        qres_compress_file(NULL, path, &how, &options, &made, NULL), QRES_OK);
    assert_int_equal(made.row_count, ROWS);
    assert_string_equal(made.made_from, "raw");
    assert_back(samples, sizeof samples);
    exact = made.size;
    how.max_error_rel = "0.05";
    assert_int_equal(
        qres_compress_file(NULL, path, &how, &options, &made, NULL), QRES_OK);
    assert_true(made.size < exact);
    assert_near(samples, (size_t)2 * ROWS, 996 / 20); /* of 0..996 */
}

static void refuses(void **state) {
    static const struct {
        struct qres_compression how;
        const char *reason;
    } rows[] = {
        {{.level = "rapid"}, "memory: invalid level 'rapid'"},
        {{.format = "1.3"}, "memory: how: format must be NULL"},
        {{.type = "i12"}, "memory: invalid type 'i12'"},
        {{.channels = 2}, "memory: channels requires type"},
        {{.header = "x"}, "memory: invalid header value 'x'"},
        {{.max_error = "a lot"}, "memory: invalid max_error value 'a lot'"},
        {{.later = {1}}, "memory: how: later must be 0"},
        {{.level = NULL}, "whole.qres: file already exists"}};
    struct qres_options options = {.bytes = "a,b\n1,2\n3,4\n", .size = 12};
    struct qres_error error = {0};

    (void)state;
    assert_int_equal(
        qres_compress_file("none.csv", path, NULL, NULL, NULL, &error),
        QRES_E_FOUND);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bool is_taken = i + 1 == sizeof rows / sizeof rows[0];

        assert_int_equal(is_taken, access(path, F_OK) == 0);
        assert_int_equal(qres_compress_file(NULL, path, &rows[i].how, &options,
                                            NULL, &error),
                         is_taken ? QRES_E_EXISTS : QRES_E_ARG);
        assert_non_null(strstr(error.text, rows[i].reason));
        if (i + 2 == sizeof rows / sizeof rows[0]) {
            assert_int_equal(
                qres_compress_file(NULL, path, NULL, &options, NULL, NULL),
                QRES_OK);
        }
    }
    assert_int_equal(unlink(path), 0);
}

/* The same bytes as a file has, without one. */
static void writes_to_a_function(void **state) {
    char *text = make_table(ROWS);
    uint8_t *made = malloc(strlen(text) + 4096);
    struct taken taken = {.target = made,
                          .size = made != NULL ? strlen(text) + 4096 : 0};
    struct qres_options options = {
        .bytes = text, .size = strlen(text), .context = &taken};
    struct qres_compression how = {.write = collect, .replaces = 1};
    struct input file;
    struct fault fault = {0};
    uint8_t byte;
    size_t got;

    (void)state;
    assert_int_equal(qres_compress_file(NULL, path, &how, &options, NULL, NULL),
                     QRES_E_ARG);
    assert_int_equal(qres_compress_file(NULL, NULL, &how, &options, NULL, NULL),
                     QRES_OK);
    how.write = NULL;
    assert_int_equal(qres_compress_file(NULL, path, &how, &options, NULL, NULL),
                     QRES_OK);
    assert_int_equal(input_open(&file, path, &fault), QRES_OK);
    assert_int_equal(file.size, taken.at);
    for (size_t i = 0; i < taken.at; i++) {
        assert_int_equal(input_read_at(&file, i, &byte, 1, &got, &fault),
                         QRES_OK);
        assert_int_equal(byte, made[i]);
    }
    input_close(&file);
    free(made);
    free(text);
}

int main(void) {
    static struct rows tests;
    const char *top = getenv("TMPDIR");
    char folder[512];
    int result;

    (void)snprintf(folder, sizeof folder, "%s/qres-whole-XXXXXX",
                   top != NULL ? top : "/tmp");
    if (mkdtemp(folder) == NULL || chdir(folder) != 0) {
        return 1;
    }
    ROWS_TEST(&tests, refuses);
    ROWS_TEST(&tests, keeps_a_table);
    ROWS_TEST(&tests, keeps_samples);
    ROWS_TEST(&tests, writes_to_a_function);
    result = rows_run("host_file_whole", &tests);
    (void)unlink(path);
    return rmdir(folder) == 0 ? result : 1;
}
