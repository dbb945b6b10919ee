/*
 * test_host_file_calls.c: what a program may do with qres-files.h.
 *
 * Tests: host room file. Wrong wishes, damage, cancelled work, threads, the
 * program's own input, exports, Arrow streams.
 */
#include <pthread.h>
#include <unistd.h>

#include "arrow_data.h"
#include "made_file.h"

/* ---- wishes that are refused -------------------------------------------- */

struct refused_case {
    const char *name;
    struct qres_selection what;
    int code;
    const char *sentence; /* behind "memory: " */
};

static const char *const unknown[] = {"y", NULL};
static const char *const twice[] = {"x", "x", NULL};
static const char *const none[] = {NULL};

static const struct refused_case refused_cases[] = {
    {"later",
     {.later = {1}},
     QRES_E_ARG,
     "selection: the reserved field 'later' must be 0"},
    {"the last of later",
     {.later = {[2] = 1}},
     QRES_E_ARG,
     "selection: the reserved field 'later' must be 0"},
    {"as", {.as = 3}, QRES_E_ARG, "selection: invalid 'as' value 3"},
    {"rows backwards",
     {.first_row = 3, .end_row = 2},
     QRES_E_ARG,
     "selection: end_row 2 is less than first_row 3"},
    {"an unknown column",
     {.names = unknown},
     QRES_E_FOUND,
     "unknown column \"y\""},
    {"a column twice",
     {.names = twice},
     QRES_E_ARG,
     "names: column 2 is listed twice; list each column once"},
    {"no column",
     {.names = none},
     QRES_E_ARG,
     "names: no columns are selected"},
    {"no time",
     {.start = "noon"},
     QRES_E_ARG,
     "invalid start value 'noon': expected a time such as 2025-06-01 12:00 or "
     "in the format %Y-%m-%d %H:%M:%S"},
};

static void refuses(void **state) {
    const struct refused_case *row = *state;
    char *text = make_table(9);
    struct qres_file *file = open_bytes(text, strlen(text));
    struct qres_rows *rows = NULL;
    struct qres_error error = {0};
    char sentence[600];

    (void)snprintf(sentence, sizeof sentence, "memory: %s", row->sentence);
    assert_int_equal(qres_file_read(file, &row->what, &rows, &error),
                     row->code);
    assert_null(rows);
    assert_int_equal(error.code, row->code);
    assert_string_equal(error.text, sentence);
    /* The sentence may be left. */
    assert_int_equal(qres_file_read(file, &row->what, &rows, NULL), row->code);
    qres_file_close(file);
    free(text);
}

struct unopened_case {
    const char *name;
    const char *path;
    struct qres_options options;
    int code;
};

static const struct unopened_case unopened_cases[] = {
    {"options: later", "x", {.later = {1}}, QRES_E_ARG},
    {"nothing", NULL, {0}, QRES_E_ARG},
    {"no such file", "/nowhere/a.qres", {0}, QRES_E_FOUND},
    {"a folder", "/", {0}, QRES_E_IO},
    {"other bytes", NULL, {.bytes = "\1\0\2\0", .size = 4}, QRES_E_ARG},
    {"no such time column",
     NULL,
     {.bytes = "a,b\n1,2\n", .size = 8, .time = "c"},
     QRES_E_ARG},
};

static void stays_closed(void **state) {
    const struct unopened_case *row = *state;
    struct qres_file *file = NULL;
    struct qres_error error = {0};

    assert_int_equal(qres_open(&file, row->path, &row->options, &error),
                     row->code);
    assert_null(file);
    assert_int_equal(error.code, row->code);
    assert_null(strstr(error.text, "--"));
}

/* Seconds since 1970 are numbers until someone says that they are times. */
static void is_told_the_time(void **state) {
    static const char text[] = "a,b\n1,1748736000\n2,1748736060\n";
    struct qres_options options = {
        .bytes = text, .size = sizeof text - 1, .time = "b"};
    struct qres_file *file;

    (void)state;
    assert_int_equal(qres_open(&file, NULL, &options, NULL), QRES_OK);
    assert_true(qres_file_info(file)->fields[1].kind == QRES_TIME);
    qres_file_close(file);
}

/* ---- damage ------------------------------------------------------------- */

#define ROWS  5000
#define GROUP 1000

static uint64_t count_rows(struct qres_rows *rows, int *result,
                           struct qres_error *error) {
    const struct qres_batch *batch;
    uint64_t count = 0;

    while ((*result = qres_rows_next(rows, &batch, error)) == QRES_OK &&
           batch->row_count != 0) {
        count += batch->row_count;
    }
    return count;
}

static void gives_what_is_whole(void **state) {
    char *text = make_table(ROWS);
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    struct qres_selection all = {.batch_rows = UINT64_MAX};
    struct qres_error error = {0};
    struct qres_file *file;
    struct qres_rows *rows;
    uint64_t count;
    int result;

    (void)state;
    bytes[size / 2] ^= 1;
    file = open_bytes(bytes, size);
    assert_int_equal(qres_file_read(file, NULL, &rows, &error), QRES_OK);
    count = count_rows(rows, &result, &error);
    assert_int_equal(result, QRES_E_CHECKSUM);
    assert_true(count != 0 && count < ROWS && count % GROUP == 0);
    assert_non_null(strstr(error.text, "memory: cannot read GROUP chunk: "));
    assert_non_null(strstr(error.text, " (at byte "));
    /* It stays so. */
    assert_true(count_rows(rows, &result, &error) == 0);
    assert_int_equal(result, QRES_E_CHECKSUM);
    qres_rows_close(rows);
    /* Some rows are not all. */
    assert_int_equal(qres_file_read(file, &all, &rows, &error), QRES_OK);
    assert_true(count_rows(rows, &result, &error) == 0);
    assert_int_equal(result, QRES_E_CHECKSUM);
    qres_rows_close(rows);
    qres_file_close(file);
    free(bytes);
    free(text);
}

/* ---- limits and cancelling ---------------------------------------------- */

static int end_third_call(void *context, uint64_t done, uint64_t total) {
    int *calls = context;

    assert_true(done <= total || total == 0);
    return ++*calls == 3;
}

static void can_be_cancelled(void **state) {
    char *text = make_table(ROWS);
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);
    int calls = 0;
    struct qres_options options = {.bytes = bytes,
                                   .size = size,
                                   .progress = end_third_call,
                                   .context = &calls};
    struct qres_error error = {0};
    struct qres_file *file;
    struct qres_rows *rows;
    int result;

    (void)state;
    assert_int_equal(qres_open(&file, NULL, &options, &error), QRES_OK);
    assert_int_equal(qres_file_read(file, NULL, &rows, &error), QRES_OK);
    calls = 0;
    assert_true(count_rows(rows, &result, &error) == 2 * GROUP);
    assert_int_equal(result, QRES_E_CANCEL);
    /* Whoever goes on misses nothing. */
    assert_true(count_rows(rows, &result, &error) == ROWS - 2 * GROUP);
    assert_int_equal(result, QRES_OK);
    qres_rows_close(rows);
    qres_file_close(file);
    free(bytes);
    free(text);
}

static void keeps_to_its_memory(void **state) {
    char *text = make_table(ROWS);
    struct qres_options options = {
        .bytes = text, .size = strlen(text), .memory_max = 50000};
    struct qres_selection all = {.batch_rows = UINT64_MAX};
    struct qres_error error = {0};
    struct qres_file *file;
    struct qres_rows *rows;
    int result;

    (void)state;
    /* The text is coded to a temporary file then. */
    assert_int_equal(qres_open(&file, NULL, &options, &error), QRES_OK);
    assert_int_equal(qres_file_read(file, &all, &rows, &error), QRES_OK);
    assert_true(count_rows(rows, &result, &error) == 0);
    assert_int_equal(result, QRES_E_LIMIT);
    qres_rows_close(rows);
    qres_file_close(file);
    free(text);
}

/* ---- rows that are still recorded --------------------------------------- */

static void sees_recorded_rows(void **state) {
    static const char text[] = "n,x\n1,1.5\n2,2.5\n";
    const char *top = getenv("TMPDIR");
    struct qres_plan plan = {.mode = QRES_APPEND};
    struct qres_error error = {0};
    struct qres_appender *appender;
    struct qres_file *file;
    char path[512];

    (void)state;
    (void)snprintf(path, sizeof path, "%s/recorded_%ld.qres",
                   top != NULL ? top : "/tmp", (long)getpid());
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, &error),
                     QRES_OK);
    assert_int_equal(
        qres_appender_text(appender, text, sizeof text - 1, &error), QRES_OK);
    assert_int_equal(qres_appender_sync(appender, &error), QRES_OK);
    assert_int_equal(qres_open(&file, path, NULL, &error), QRES_OK);
    assert_true(qres_file_info(file)->row_count == 2);
    qres_file_close(file);
    assert_int_equal(qres_appender_finish(appender, &error), QRES_OK);
    qres_appender_close(appender);
    assert_int_equal(unlink(path), 0);
}

/* ---- input by calls ----------------------------------------------------- */

struct lent {
    const char *text;
    size_t size;
};

/* Never more than 1000 bytes. */
static int64_t read_lent(void *context, uint64_t offset, void *out,
                         size_t size) {
    const struct lent *lent = context;
    size_t rest = offset < lent->size ? lent->size - (size_t)offset : 0;

    size = size < rest ? size : rest;
    size = size < 1000 ? size : 1000;
    memcpy(out, lent->text + (rest != 0 ? offset : 0), size);
    return (int64_t)size;
}

static int64_t read_nothing(void *context, uint64_t offset, void *out,
                            size_t size) {
    (void)context;
    (void)offset;
    (void)out;
    (void)size;
    return -1;
}

static void reads_by_calls(void **state) {
    char *text = make_table(ROWS);
    struct lent lent = {text, strlen(text)};
    struct qres_options options = {.read = read_lent, .context = &lent};
    struct qres_error error = {0};
    struct qres_file *file = NULL;

    (void)state;
    assert_int_equal(qres_open(&file, NULL, &options, &error), QRES_OK);
    assert_true(qres_file_info(file)->row_count == ROWS);
    qres_file_close(file);
    options.read = read_nothing;
    assert_int_equal(qres_open(&file, NULL, &options, &error), QRES_E_IO);
    free(text);
}

/* ---- threads ------------------------------------------------------------ */

struct reading {
    const struct qres_file *file;
    double sum;
    int result;
};

/* The sum of column x from one time on. */
static void *add_up(void *context) {
    static const char *const names[] = {"x", NULL};
    struct reading *reading = context;
    struct qres_selection what = {
        .names = names, .start = "2025-06-02", .as = QRES_AS_F64};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;

    reading->result = qres_file_read(reading->file, &what, &rows, NULL);
    while (reading->result == QRES_OK &&
           (reading->result = qres_rows_next(rows, &batch, NULL)) == QRES_OK &&
           batch->row_count != 0) {
        for (uint64_t i = 0; i < batch->row_count; i++) {
            reading->sum += ((const double *)batch->cells->values)[i];
        }
    }
    qres_rows_close(rows);
    return NULL;
}

static void is_shared_by_threads(void **state) {
    char *text = make_table(ROWS);
    struct qres_options options = {
        .bytes = text, .size = strlen(text), .threads = 1};
    struct reading readings[4] = {{0}};
    pthread_t threads[4];
    struct qres_file *file;
    double sum = 0;

    (void)state;
    assert_int_equal(qres_open(&file, NULL, &options, NULL), QRES_OK);
    for (unsigned i = 1440; i < ROWS; i++) {
        sum += i / 4.0;
    }
    for (int i = 0; i < 4; i++) {
        readings[i].file = file;
        assert_int_equal(
            pthread_create(&threads[i], NULL, add_up, &readings[i]), 0);
    }
    for (int i = 0; i < 4; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
        assert_int_equal(readings[i].result, QRES_OK);
        assert_true(readings[i].sum == sum);
    }
    qres_file_close(file);
    free(text);
}

/* ---- exports ------------------------------------------------------------ */

struct export_case {
    const char *name;
    const char *text;
    struct qres_selection what;
    const char *out;
    enum qres_form form;
};

#define NOTED "# logger 7\ntime;x\n2025-06-01 00:00;1,50\n2025-06-02 00:00;NA\n"

static const char *const only_x[] = {"x", NULL};

static const struct export_case export_cases[] = {
    {"the original", NOTED, {0}, NOTED, QRES_ORIGINAL},
    {"a part as CSV",
     NOTED,
     {.names = only_x, .stop = "2025-06-02"},
     "x\n1,50\n",
     QRES_CSV},
    {"a part as JSON",
     NOTED,
     {.names = only_x},
     "{\"x\": 1.50}\n{\"x\": null}\n",
     QRES_JSONL},
};

static int put(void *context, const void *bytes, size_t size) {
    struct shown *shown = context;

    show(shown, "%.*s", (int)size, (const char *)bytes);
    return 0;
}

static int put_nothing(void *context, const void *bytes, size_t size) {
    (void)context;
    (void)bytes;
    (void)size;
    return 1;
}

static void exports(void **state) {
    const struct export_case *row = *state;
    struct qres_file *file = open_bytes(row->text, strlen(row->text));
    struct qres_error error = {0};
    struct shown shown = {0};

    assert_int_equal(
        qres_file_export(file, &row->what, row->form, put, &shown, &error),
        QRES_OK);
    assert_string_equal(shown.text, row->out);
    assert_int_equal(qres_file_export(file, &row->what, row->form, put_nothing,
                                      NULL, &error),
                     QRES_E_CANCEL);
    qres_file_close(file);
}

static int put_size(void *context, const void *bytes, size_t size) {
    (void)bytes;
    *(size_t *)context += size;
    return 0;
}

static void keep_notice(void *context, const struct qres_error *what) {
    char *text = context;

    (void)strncat(text, what->text, 400 - strlen(text));
    (void)strncat(text, "\n", 400 - strlen(text));
}

/* Rows and columns that an export lacks are told. */
static void exports_tell(void **state) {
    static const char table[] = "a,b\n1,x\n2,y\n3,?,?\n4,z\n";
    char told[401] = "";
    struct qres_options options = {.bytes = table,
                                   .size = sizeof table - 1,
                                   .notice = keep_notice,
                                   .context = told,
                                   .partial = 1};
    struct qres_file *file = NULL;
    struct qres_error error;
    size_t size = 0;

    (void)state;
    assert_int_equal(qres_open(&file, NULL, &options, &error), QRES_OK);
    told[0] = '\0';
    assert_int_equal(
        qres_file_export(file, NULL, QRES_ORIGINAL, put_size, &size, &error),
        QRES_OK);
    assert_string_equal(told, "");
    assert_int_equal(
        qres_file_export(file, NULL, QRES_NPY, put_size, &size, &error),
        QRES_OK);
    assert_string_equal(
        told, "memory: skipped 1 malformed row; the result is partial\n"
              "memory: text columns omitted from the array: 1\n");
    qres_file_close(file);
}

static void exports_arrays(void **state) {
    struct qres_file *file = open_bytes(NOTED, strlen(NOTED));
    struct qres_selection part = {.first_row = 1};
    struct qres_error error = {0};
    size_t size = 0;

    (void)state;
    assert_int_equal(
        qres_file_export(file, NULL, QRES_NPY, put_size, &size, &error),
        QRES_OK);
    assert_true(size % 64 == 32); /* a head, then two rows of 16 bytes */
    assert_int_equal(
        qres_file_export(file, &part, QRES_ORIGINAL, put_size, &size, &error),
        QRES_E_ARG);
    qres_file_close(file);
}

/* ---- Arrow -------------------------------------------------------------- */

static void streams_arrow(void **state) {
    struct qres_file *file = open_bytes(NOTED, strlen(NOTED));
    struct ArrowArrayStream stream;
    struct ArrowSchema schema;
    struct ArrowArray array;
    struct ArrowArray moved;

    (void)state;
    assert_int_equal(qres_file_arrow(file, NULL, &stream, NULL), QRES_OK);
    qres_file_close(file);
    assert_int_equal(stream.get_schema(&stream, &schema), 0);
    assert_string_equal(schema.format, "+s");
    assert_int_equal(schema.n_children, 2);
    assert_string_equal(schema.children[0]->format, "tsn:");
    assert_string_equal(schema.children[1]->format, "g");
    assert_string_equal(schema.children[1]->name, "x");
    schema.release(&schema);
    assert_int_equal(stream.get_next(&stream, &array), 0);
    assert_int_equal(array.length, 2);
    assert_int_equal(array.children[1]->null_count, 1);
    /* A child may be taken out, and lives on. */
    moved = *array.children[1];
    array.children[1]->release = NULL;
    array.release(&array);
    assert_true(((const double *)moved.buffers[1])[0] == 1.5);
    moved.release(&moved);
    assert_int_equal(stream.get_next(&stream, &array), 0);
    assert_null(array.release);
    stream.release(&stream);
    assert_null(stream.release);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, refuses, refused_cases);
    ROWS_TABLE(&tests, stays_closed, unopened_cases);
    ROWS_TEST(&tests, is_told_the_time);
    ROWS_TEST(&tests, gives_what_is_whole);
    ROWS_TEST(&tests, can_be_cancelled);
    ROWS_TEST(&tests, keeps_to_its_memory);
    ROWS_TEST(&tests, sees_recorded_rows);
    ROWS_TEST(&tests, reads_by_calls);
    ROWS_TEST(&tests, is_shared_by_threads);
    ROWS_TABLE(&tests, exports, export_cases);
    ROWS_TEST(&tests, exports_arrays);
    ROWS_TEST(&tests, exports_tell);
    ROWS_TEST(&tests, streams_arrow);
    return rows_run("host_file_calls", &tests);
}
