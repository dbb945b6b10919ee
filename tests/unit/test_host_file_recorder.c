/*
 * test_host_file_recorder.c: what a kill, a power cut and a full disk leave.
 *
 * Tests: host room file. Spec: spec/table.md 8.
 */
#include "made_table.h"

#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "file_wal.h"
#include "qres/hash.h"

/* Runs `work` in a process that ends as by kill -9. */
static void run_killed(void (*work)(void)) {
    int status;
    pid_t child = fork();

    assert_true(child >= 0);
    if (child == 0) {
        work();
        (void)raise(SIGKILL);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

#define THREE                                                                  \
    "time,temp\n2025-06-01T00:00:00Z,0.5\n2025-06-01T00:01:00Z,1.5\n"          \
    "2025-06-01T00:02:00Z,2.5\n"

static unsigned first_minute;

static void record_three(void) {
    struct qres_appender *appender = open_as(QRES_APPEND, log_fields, 2);

    for (unsigned i = 0; i < 3; i++) {
        if (push_one(appender, first_minute + i, i + 0.5, NULL) != QRES_OK ||
            qres_appender_sync(appender, NULL) != QRES_OK) {
            _exit(1);
        }
    }
    if (push_one(appender, 59, 99, NULL) != QRES_OK) {
        _exit(1);
    }
}

static void test_killed(void **state) {
    (void)state;
    first_minute = 0;
    run_killed(record_three);
    assert_true(is_there(path));
    assert_true(is_there(tail));
    expect(THREE);
    first_minute = 3;
    run_killed(record_three);
    finish(open_as(QRES_APPEND, log_fields, 2));
    expect("time,temp\n"
           "2025-06-01T00:00:00Z,0.5\n2025-06-01T00:01:00Z,1.5\n"
           "2025-06-01T00:02:00Z,2.5\n2025-06-01T00:03:00Z,0.5\n"
           "2025-06-01T00:04:00Z,1.5\n2025-06-01T00:05:00Z,2.5\n");
}

static void copy_file(const char *from, const char *to, long most) {
    FILE *in = fopen(from, "rb");
    FILE *out = fopen(to, "wb");
    int byte;

    assert_non_null(in);
    assert_non_null(out);
    while (most-- != 0 && (byte = getc(in)) != EOF) {
        (void)putc(byte, out);
    }
    (void)fclose(in);
    assert_int_equal(fclose(out), 0);
}

static long size_of(const char *name) {
    struct stat status;

    assert_int_equal(stat(name, &status), 0);
    return (long)status.st_size;
}

/* The power goes at any byte while rows go into the file. */
static void test_power(void **state) {
    char file_copy[530];
    char tail_copy[530];
    struct row_tail marked;
    struct input in;
    struct fault fault = {0};
    struct tail_fold fold = {0};
    static uint8_t bytes[65536];
    size_t got;
    long before;
    long after;

    (void)state;
    (void)snprintf(file_copy, sizeof file_copy, "%s-file", path);
    (void)snprintf(tail_copy, sizeof tail_copy, "%s-rows", path);
    first_minute = 0;
    run_killed(record_three);
    before = size_of(path);
    copy_file(tail, tail_copy, -1);
    finish(open_as(QRES_APPEND, log_fields, 2));
    after = size_of(path);
    copy_file(path, file_copy, -1);
    assert_int_equal(input_open(&in, path, &fault), QRES_OK);
    fold.offset = (uint64_t)before;
    fold.size = (uint64_t)(after - before);
    assert_int_equal(
        input_read_at(&in, fold.offset, bytes, sizeof bytes, &got, &fault),
        QRES_OK);
    assert_int_equal(got, fold.size);
    fold.sum = qres_crc32c(0, bytes, got);
    input_close(&in);
    copy_file(tail_copy, tail, -1);
    assert_int_equal(row_tail_open(&marked, path, &fault), QRES_OK);
    assert_int_equal(row_tail_mark(&marked, &fold, &fault), QRES_OK);
    row_tail_close(&marked);
    copy_file(tail, tail_copy, -1);
    for (long size = before; size <= after;
         size += size > before + 8 && size < after - 24 ? 11 : 1) {
        copy_file(file_copy, path, size);
        copy_file(tail_copy, tail, -1);
        expect(THREE);
        finish(open_as(QRES_APPEND, log_fields, 2));
        expect(THREE);
    }
    (void)unlink(file_copy);
    (void)unlink(tail_copy);
}

/* What was written but not synced may be zeros, or end within a row. */
static void test_torn_tail(void **state) {
    static const char *const ends[] = {"\0\0\0\0", "2025-06-01T0",
                                       "2025-06-01T\0\0"};
    static const size_t sizes[] = {4, 12, 13};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        FILE *file;

        remove_path(NULL);
        first_minute = 0;
        run_killed(record_three);
        file = fopen(tail, "ab");
        assert_non_null(file);
        assert_int_equal(fwrite(ends[i], 1, sizes[i], file), sizes[i]);
        assert_int_equal(fclose(file), 0);
        finish(open_as(QRES_APPEND, log_fields, 2));
        expect(THREE);
    }
}

static void test_two_recorders(void **state) {
    struct qres_appender *first = open_as(QRES_APPEND, log_fields, 2);
    struct qres_appender *second = NULL;

    (void)state;
    assert_int_equal(qres_appender_open(
                         &second, path,
                         &(struct qres_plan){.mode = QRES_APPEND}, NULL, NULL),
                     QRES_E_IO);
    assert_true(is_there(tail));
    finish(first);
    assert_false(is_there(path));
}

static void test_no_rows(void **state) {
    (void)state;
    finish(open_as(QRES_NEW, log_fields, 2));
    expect("time,temp\n");
    finish(open_as(QRES_APPEND, log_fields, 2));
    first_minute = 0;
    run_killed(record_three);
    finish(open_as(QRES_APPEND, log_fields, 2));
    expect(THREE);
}

/* A new file does not get the rows that were recorded for the old one. */
static void test_old_tail(void **state) {
    struct qres_appender *appender = NULL;
    struct qres_plan plan = {.mode = QRES_NEW};

    (void)state;
    first_minute = 0;
    run_killed(record_three);
    (void)unlink(path);
    assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                     QRES_E_EXISTS);
    assert_true(is_there(tail));
    appender = open_as(QRES_REPLACE, NULL, 0);
    assert_int_equal(qres_appender_text(appender, "a\n1\n", 4, NULL), QRES_OK);
    finish(appender);
    expect("a\n1\n");
}

/* A disk that is full after `most` bytes: an error, and nothing changed. */
static void write_too_much(uint64_t mode) {
    const struct rlimit limit = {4096, 4096};
    struct qres_appender *appender;
    struct qres_error error = {0};
    uint64_t seed = 1;

    (void)signal(SIGXFSZ, SIG_IGN);
    if (setrlimit(RLIMIT_FSIZE, &limit) != 0) {
        _exit(1);
    }
    appender = open_as(mode, NULL, 0);
    for (unsigned i = 0; i < 2000; i++) {
        char line[80];
        int size = snprintf(line, sizeof line, "%llu,%llu\n",
                            (unsigned long long)random_u64(&seed),
                            (unsigned long long)random_u64(&seed));

        if (qres_appender_text(appender, line, (size_t)size, NULL) != QRES_OK) {
            _exit(1);
        }
    }
    if (qres_appender_finish(appender, &error) != QRES_E_IO ||
        error.text[0] == '\0') {
        _exit(1);
    }
    qres_appender_close(appender);
}

static void append_too_much(void) {
    write_too_much(QRES_APPEND);
}

static void replace_by_too_much(void) {
    write_too_much(QRES_REPLACE);
}

static void test_full_disk(void **state) {
    struct qres_appender *appender = open_as(QRES_NEW, NULL, 0);

    (void)state;
    assert_int_equal(qres_appender_text(appender, "1,2\n3,4\n", 8, NULL),
                     QRES_OK);
    finish(appender);
    run_killed(append_too_much);
    assert_false(is_there(tail));
    expect("1,2\n3,4\n");
    run_killed(replace_by_too_much);
    expect("1,2\n3,4\n");
}

/* Rows that do not get to the disk by a sync are not lost by the next. */
static void sync_too_much(void) {
    const struct rlimit small = {512, RLIM_INFINITY};
    const struct rlimit large = {RLIM_INFINITY, RLIM_INFINITY};
    struct qres_appender *appender = open_as(QRES_APPEND, log_fields, 2);
    int result = QRES_OK;

    (void)signal(SIGXFSZ, SIG_IGN);
    for (unsigned i = 0; i < 59; i++) {
        (void)setrlimit(RLIMIT_FSIZE, &small);
        if (push_one(appender, i, i, NULL) != QRES_OK) {
            _exit(1);
        }
        result = qres_appender_sync(appender, NULL);
        (void)setrlimit(RLIMIT_FSIZE, &large);
        if (result == QRES_E_IO) {
            result = qres_appender_sync(appender, NULL);
        }
        if (result != QRES_OK) {
            _exit(1);
        }
    }
}

static void test_full_tail(void **state) {
    char *text;
    unsigned lines = 0;

    (void)state;
    run_killed(sync_too_much);
    finish(open_as(QRES_APPEND, log_fields, 2));
    text = read_back();
    for (const char *at = text; *at != '\0'; at++) {
        lines += *at == '\n';
    }
    free(text);
    assert_int_equal(lines, 60);
}

/* ---- bounds ------------------------------------------------------------- */

/* Noise, which is smaller if it is rounded. */
static double shake(unsigned i) {
    return i + (double)(i * i * 7919u % 997u) / 1000;
}

static void test_bound(void **state) {
    struct qres_plan plan = {.fields = log_fields,
                             .field_count = 2,
                             .mode = QRES_APPEND,
                             .max_error = "temp=0.5"};

    (void)state;
    for (unsigned run = 0; run < 2; run++) {
        struct qres_appender *appender;

        assert_int_equal(qres_appender_open(&appender, path, &plan, NULL, NULL),
                         QRES_OK);
        for (unsigned i = 0; i < 30; i++) {
            assert_int_equal(push_one(appender, 30 * run + i, shake(i), NULL),
                             QRES_OK);
        }
        finish(appender);
    }
    {
        char *text = read_back();
        const char *at = strchr(text, '\n') + 1;
        unsigned rounded[2] = {0, 0};

        for (unsigned i = 0; i < 60; i++) {
            double off =
                fabs(strtod(strchr(at, ',') + 1, NULL) - shake(i % 30));

            assert_true(off <= 0.5);
            rounded[i / 30] += off > 0.0001;
            at = strchr(at, '\n') + 1;
        }
        assert_true(rounded[0] > 20 && rounded[1] > 20);
        free(text);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, test_killed);
    ROWS_TEST(&rows, test_power);
    ROWS_TEST(&rows, test_torn_tail);
    ROWS_TEST(&rows, test_two_recorders);
    ROWS_TEST(&rows, test_no_rows);
    ROWS_TEST(&rows, test_old_tail);
    ROWS_TEST(&rows, test_full_disk);
    ROWS_TEST(&rows, test_full_tail);
    ROWS_TEST(&rows, test_bound);
    for (size_t i = 0; i < rows.count; i++) {
        rows.list[i].setup_func = make_path;
        rows.list[i].teardown_func = remove_path;
    }
    /* A second writer is expected to fail. */
    (void)setenv("QRES_LOCK_WAIT", "0", 1);
    return rows_run("recorder", &rows);
}
