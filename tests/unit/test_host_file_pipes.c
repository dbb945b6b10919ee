/*
 * test_host_file_pipes.c: what is read when, and what a program hears.
 *
 * Tests: host room file. The head alone to open it, a pipe while it comes,
 * wishes as text, counts, errors in their parts.
 */
#include <unistd.h>

#include "made_file.h"

#define ROWS  200000
#define GROUP 20000

/* A file behind a function that counts what it gives. */
struct source {
    uint8_t *bytes;
    size_t size;
    uint64_t given;     /* bytes */
    uint64_t at_first;  /* of them when the first text came out */
    uint64_t text_size; /* that came out */
    bool is_backward;   /* an offset was not where the last call ended */
    struct fault last;  /* the last error */
};

static int64_t read_source(void *context, uint64_t offset, void *out,
                           size_t size) {
    struct source *source = context;
    size_t rest = offset < source->size ? source->size - (size_t)offset : 0;

    source->is_backward = source->is_backward || offset != source->given;
    size = size < rest ? size : rest;
    memcpy(out, source->bytes + (rest != 0 ? offset : 0), size);
    source->given += size;
    return (int64_t)size;
}

static void hear(void *context, const struct qres_failure *what) {
    struct source *source = context;

    source->last = (struct fault){.result = what->code,
                                  .has_offset = what->offset != UINT64_MAX,
                                  .offset = what->offset};
    (void)snprintf(source->last.reason, sizeof source->last.reason, "%s: %s",
                   what->file, what->reason);
}

static int take_text(void *context, const void *bytes, size_t size) {
    struct source *source = context;

    (void)bytes;
    source->at_first =
        source->text_size == 0 ? source->given : source->at_first;
    source->text_size += size;
    return 0;
}

/* x: numbers that hardly become smaller. */
static struct source make_noise(size_t *text_size) {
    size_t room = 9 * (size_t)ROWS + 8;
    char *text = malloc(room);
    struct source source = {0};
    size_t size = 2;
    uint32_t value = 1;

    assert_non_null(text);
    memcpy(text, "x\n", 2);
    for (unsigned i = 0; i < ROWS; i++) {
        value = 1664525 * value + 1013904223;
        size += (size_t)snprintf(text + size, room - size, "%u\n",
                                 (unsigned)(value >> 8));
    }
    source.bytes = code_text(text, GROUP, &source.size);
    assert_true(source.size > 500000);
    *text_size = size;
    free(text);
    return source;
}

static struct qres_file *open_source(struct source *source, uint64_t in_order) {
    struct qres_options options = {.read = read_source,
                                   .failure = hear,
                                   .context = source,
                                   .in_order = in_order,
                                   .only_qres = 1};
    struct qres_file *file = NULL;

    assert_int_equal(qres_open(&file, "a.qres", &options, NULL), QRES_OK);
    return file;
}

/* What a file's columns mean needs more than its head. */
static void opens_by_the_head(void **state) {
    size_t size;
    struct source source = make_noise(&size);
    struct qres_file *file = open_source(&source, 0);

    (void)state;
    assert_true(source.given < source.size / 2);
    assert_int_equal(qres_file_info(file)->row_count, ROWS);
    assert_int_equal(qres_file_info(file)->fields[0].kind, QRES_I64);
    qres_file_close(file);
    free(source.bytes);
}

static void exports_a_pipe(void **state) {
    size_t size;
    struct source source = make_noise(&size);
    struct qres_file *file = open_source(&source, 1);
    struct qres_selection none = {.rows = "0:0"};
    struct qres_rows *rows = NULL;

    (void)state;
    assert_int_equal(
        qres_file_export(file, NULL, QRES_CSV, take_text, &source, NULL),
        QRES_OK);
    assert_int_equal(source.text_size, size);
    assert_false(source.is_backward);
    assert_true(source.at_first < source.size / 2);
    /* Its bytes are gone. */
    assert_int_equal(qres_file_read(file, NULL, &rows, NULL), QRES_E_STATE);
    assert_int_equal(
        qres_file_export(file, &none, QRES_CSV, take_text, &source, NULL),
        QRES_E_STATE);
    assert_string_equal(source.last.reason,
                        "a.qres: the input is a pipe and has already been "
                        "read; save it to a file to read it more than once");
    assert_int_equal(qres_file_info(file)->field_count, 0);
    qres_file_close(file);
    free(source.bytes);
}

/* Whoever asks what the columns are may then read them as often as need be. */
static void keeps_a_pipe(void **state) {
    size_t size;
    struct source source = make_noise(&size);
    struct qres_file *file = open_source(&source, 1);

    (void)state;
    assert_int_equal(qres_file_info(file)->row_count, ROWS);
    for (int i = 0; i < 2; i++) {
        source.text_size = 0;
        assert_int_equal(
            qres_file_export(file, NULL, QRES_CSV, take_text, &source, NULL),
            QRES_OK);
        assert_int_equal(source.text_size, size);
    }
    assert_false(source.is_backward);
    qres_file_close(file);
    free(source.bytes);
}

static int count_bytes(void *context, const void *bytes, size_t size) {
    size_t *sum = context;

    *sum += bytes != NULL ? size : 0;
    return 0;
}

/* It begins with the number of its rows, which the end of a pipe tells. */
static void makes_an_array_of_a_pipe(void **state) {
    char *text = make_table(GROUP);
    struct qres_file *file = NULL;
    size_t array_size = 0;
    char path[32];
    int ends[2];
    size_t size;
    uint8_t *bytes = code_text(text, GROUP, &size);

    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_true(size < 65536); /* it holds that much */
    assert_int_equal(write(ends[1], bytes, size), size);
    (void)close(ends[1]);
    (void)snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    assert_int_equal(qres_open(&file, path, NULL, NULL), QRES_OK);
    assert_int_equal(
        qres_file_export(file, NULL, QRES_NPY, count_bytes, &array_size, NULL),
        QRES_OK);
    assert_true(array_size > 3 * sizeof(double) * GROUP);
    qres_file_close(file);
    (void)close(ends[0]);
    free(bytes);
    free(text);
}

/* ---- wishes as text ------------------------------------------------------ */

struct wish_case {
    const char *name;
    struct qres_selection what;
    int code;
    const char *shown; /* the rows, or the error in its parts */
};

static const struct wish_case wish_cases[] = {
    {"names and numbers",
     {.columns = "x,1", .rows = "2:4"},
     0,
     "0.5 2|0.75 3|"},
    {"a row", {.columns = "n", .rows = "7"}, 0, "7|"},
    {"to the end", {.columns = "1", .rows = "1998:"}, 0, "1998|1999|"},
    {"no row", {.columns = "1", .rows = "3:3"}, 0, ""},
    {"an unknown column",
     {.columns = "1,y"},
     QRES_E_ARG,
     "a.qres: --columns: unknown column \"y\""},
    {"no rows",
     {.rows = "x"},
     QRES_E_ARG,
     "a.qres: invalid --rows value 'x': expected a row number or a range I:J "
     "with I <= J, such as 0:100"},
    {"both kinds of rows",
     {.rows = "1:2", .end_row = 5},
     QRES_E_ARG,
     "a.qres: selection: columns cannot be combined with names, nor rows with "
     "first_row and end_row"},
};

static void grants(void **state) {
    const struct wish_case *row = *state;
    char *text = make_table(2000);
    struct source source = {0};
    struct qres_file *file;
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    struct qres_counts counts;
    struct qres_selection what = row->what;
    struct shown shown = {0};
    uint64_t count = 0;
    int result;

    source.bytes = code_text(text, GROUP, &source.size);
    file = open_source(&source, 0);
    what.counts = &counts;
    what.as = QRES_AS_F64;
    result = qres_file_read(file, &what, &rows, NULL);
    assert_int_equal(result, row->code);
    while (result == QRES_OK) {
        assert_int_equal(qres_rows_next(rows, &batch, NULL), QRES_OK);
        for (uint64_t i = 0; i < batch->row_count; i++) {
            show_cell(&shown, &batch->cells[0], QRES_F64, i);
            if (strchr(what.columns, ',') != NULL) {
                show(&shown, " ");
                show_cell(&shown, &batch->cells[1], QRES_F64, i);
            }
            show(&shown, "|");
        }
        count += batch->row_count;
        if (batch->row_count == 0) {
            assert_int_equal(counts.rows, count);
            break;
        }
    }
    assert_string_equal(row->code == QRES_OK ? shown.text : source.last.reason,
                        row->shown);
    qres_rows_close(rows);
    qres_file_close(file);
    free(source.bytes);
    free(text);
}

/* ---- what a program hears ------------------------------------------------ */

static void counts_what_is_left_out(void **state) {
    char *text = make_table(40);
    char all[4096];
    struct qres_options partial = {.bytes = all, .partial = 1};
    struct qres_error error;
    struct qres_file *file;
    struct qres_counts counts;
    struct qres_selection span = {.start = "2025-06-01 00:30",
                                  .counts = &counts};
    struct source source = {0};

    (void)state;
    (void)snprintf(all, sizeof all, "%s,40,1\n2025-06-31 00:00,41,1\n", text);
    file = open_bytes(all, strlen(all));
    assert_int_equal(
        qres_file_export(file, &span, QRES_CSV, take_text, &source, &error),
        QRES_E_DATA);
    assert_non_null(strstr(error.text, "line 43 has an invalid timestamp"));
    qres_file_close(file);
    partial.size = strlen(all);
    assert_int_equal(qres_open(&file, NULL, &partial, NULL), QRES_OK);
    assert_int_equal(
        qres_file_export(file, &span, QRES_CSV, take_text, &source, NULL),
        QRES_OK);
    assert_int_equal(counts.rows, 10);
    assert_int_equal(counts.timeless_rows, 1);
    assert_int_equal(counts.unread_rows, 1);
    assert_string_equal(counts.time_name, "time");
    assert_string_equal(counts.time_format, "%Y-%m-%d %H:%M:%S");
    qres_file_close(file);
    free(text);
}

struct unread_case {
    const char *name;
    const char *text;
    struct qres_options options;
    int code;
    uint64_t offset; /* UINT64_MAX: none */
    const char *reason;
};

static const struct unread_case unread_cases[] = {
    {"text where .qres is wanted",
     "a,b\n1,2\n3,4\n",
     {.only_qres = 1},
     QRES_E_DATA,
     0,
     "a.csv: not a .qres file"},
    {"in order without a function",
     "a\n1\n",
     {.in_order = 1},
     QRES_E_ARG,
     UINT64_MAX,
     "a.csv: options: in_order and only_qres must be 0 or 1, and in_order "
     "requires read"},
    {"a prior that is none",
     "a\n1\n",
     {.prior = "/dev/null"},
     QRES_E_DATA,
     UINT64_MAX,
     "/dev/null: not a prior file; create one with `qres train`"},
};

static void tells_the_parts(void **state) {
    const struct unread_case *row = *state;
    struct qres_options options = row->options;
    struct qres_file *file = NULL;
    struct source source = {0};

    options.bytes = row->text;
    options.size = strlen(row->text);
    options.failure = hear;
    options.context = &source;
    assert_int_equal(qres_open(&file, "a.csv", &options, NULL), row->code);
    assert_null(file);
    assert_string_equal(source.last.reason, row->reason);
    assert_int_equal(source.last.has_offset, row->offset != UINT64_MAX);
    assert_true(!source.last.has_offset || source.last.offset == row->offset);
}

int main(void) {
    static struct rows tests;

    ROWS_TEST(&tests, opens_by_the_head);
    ROWS_TEST(&tests, exports_a_pipe);
    ROWS_TEST(&tests, keeps_a_pipe);
    ROWS_TEST(&tests, makes_an_array_of_a_pipe);
    ROWS_TABLE(&tests, grants, wish_cases);
    ROWS_TEST(&tests, counts_what_is_left_out);
    ROWS_TABLE(&tests, tells_the_parts, unread_cases);
    return rows_run("host_file_pipes", &tests);
}
