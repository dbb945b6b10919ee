/*
 * process_state.c: the library neither depends on nor changes process state.
 *
 * Tests: property. Usage: process_state LOCALE...; with_locales.sh builds them.
 *
 * Each public entry point runs with worker threads, first in the C locale and
 * then in each given one, selected for the process and for the thread alone.
 * All output must be the same, and callbacks must see the caller's locale.
 */
#include <locale.h>
#include <math.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "arrow_data.h"
#include "qres-sensors.h"
#include "qres/hash.h"

#define ROWS       17000 /* the second row group is read ahead by a thread */
#define WATCH_ROWS 672

static const char *const table_path = "table.csv";
static char *text;
static size_t text_size;
static uint32_t digest;
static locale_t caller_locale;
static pthread_t caller;
static unsigned callback_count;
static unsigned wrong_callbacks;
static unsigned umask_calls;

/* The linker sends the library's calls of umask here. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): required by --wrap */
mode_t __wrap_umask(mode_t mask);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): required by --wrap */
mode_t __real_umask(mode_t mask);
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): required by --wrap */
mode_t __wrap_umask(mode_t mask) {
    umask_calls++;
    return __real_umask(mask);
}

static struct qres_error error;

static void require(bool holds, int line) {
    if (!holds) {
        (void)printf("not ok - line %d: %s\n", line, error.text);
        exit(1);
    }
}
#define REQUIRE(condition) require(condition, __LINE__)
#define MUST(call)         require((call) == QRES_OK, __LINE__)

static void absorb(const void *bytes, size_t size) {
    digest = qres_crc32c(digest, bytes, size);
}

static void absorb_text(const char *words) {
    absorb(words != NULL ? words : "", words != NULL ? strlen(words) : 0);
}

/* ---- callbacks ---------------------------------------------------------- */

static void note_callback(void) {
    if (pthread_equal(pthread_self(), caller) != 0) {
        callback_count++;
        wrong_callbacks += uselocale((locale_t)0) != caller_locale;
    }
}

static int on_write(void *context, const void *bytes, size_t size) {
    (void)context;
    note_callback();
    absorb(bytes, size);
    return 0;
}

static int on_progress(void *context, uint64_t done, uint64_t total) {
    (void)context;
    (void)done;
    (void)total;
    note_callback();
    return 0;
}

static int64_t on_read(void *context, uint64_t offset, void *out, size_t size) {
    size_t from = offset < text_size ? (size_t)offset : text_size;

    (void)context;
    note_callback();
    size = size < text_size - from ? size : text_size - from;
    memcpy(out, text + from, size);
    return (int64_t)size;
}

static void on_failure(void *context, const struct qres_failure *what) {
    (void)context;
    note_callback();
    absorb_text(what->reason);
}

static const struct qres_options options = {
    .progress = on_progress, .failure = on_failure, .threads = 2};

/* ---- input -------------------------------------------------------------- */

/* Turkish has no lowercase i for I, and 0xc4 is a letter in Latin-1. */
static void write_table(const char *path, unsigned rows) {
    static const char *const months[] = {"Mar", "May", "Oct", "Dec"};
    FILE *out = fopen(path, "w");

    REQUIRE(out != NULL);
    (void)fputs("DATE,TIME,tiny,long,a,b,c,T \xc4\n", out);
    for (unsigned i = 0; i < rows; i++) {
        double wave = (double)(i % 97) / 4 + (double)(i * 7919 % 13) / 50;

        (void)fprintf(
            out, "%02u %s %u,%02u:00:00,%.4e,%.17g,%.2f,%.2f,%.2f,%s\n",
            1 + i / 24 % 28, months[i / 24 / 28 % 4], 2020 + i / 24 / 28 / 4,
            i % 24, (1 + (double)(i * i % 8191) / 997) * 1e-28, sqrt(i + 2),
            wave, wave + 0.1 * (i % 3), wave + (i > 500 ? 5.5 : 0),
            i % 50 == 0 ? "INF" : "1.5");
    }
    REQUIRE(fclose(out) == 0);
}

static char *load(const char *path, size_t *size) {
    FILE *in = fopen(path, "rb");
    char *bytes = malloc((size_t)ROWS * 128);

    REQUIRE(in != NULL && bytes != NULL);
    *size = fread(bytes, 1, (size_t)ROWS * 128, in);
    (void)fclose(in);
    return bytes;
}

static void absorb_file(const char *path) {
    size_t size;
    char *bytes = load(path, &size);

    absorb(bytes, size);
    free(bytes);
}

/* ---- entry points ------------------------------------------------------- */

static void read_rows(const struct qres_file *file) {
    const struct qres_selection selection = {.as = QRES_AS_F64};
    uint64_t fields = qres_file_info(file)->field_count;
    const struct qres_batch *batch;
    struct qres_rows *rows;

    MUST(qres_file_read(file, &selection, &rows, &error));
    do {
        MUST(qres_rows_next(rows, &batch, &error));
        for (uint64_t i = 0; i < fields; i++) {
            absorb(batch->cells[i].values, (size_t)batch->row_count * 8);
        }
    } while (batch->row_count != 0);
    qres_rows_close(rows);
}

/* Comes first, so that it is the call that determines the column types. */
static void read_arrow(const struct qres_file *file) {
    const struct qres_selection selection = {.columns = "tiny"};
    struct ArrowArrayStream stream;
    struct ArrowArray array;

    MUST(qres_file_arrow(file, &selection, &stream, &error));
    while (stream.get_next(&stream, &array) == 0 && array.release != NULL) {
        absorb(array.children[0]->buffers[1], (size_t)array.length * 8);
        array.release(&array);
    }
    stream.release(&stream);
}

static void read_file(const char *path, const struct qres_options *how) {
    const struct qres_selection range = {.start = "2026-03-20 12:00",
                                         .stop = "2026-05-02"};
    const struct qres_details *details;
    struct qres_file *file;

    MUST(qres_open(&file, path, how, &error));
    read_arrow(file);
    for (uint64_t i = 0; i < qres_file_info(file)->field_count; i++) {
        absorb(&qres_file_info(file)->fields[i].kind, sizeof(uint64_t));
        absorb_text(qres_file_info(file)->fields[i].spelled);
    }
    read_rows(file);
    MUST(qres_file_export(file, NULL, QRES_ORIGINAL, on_write, NULL, &error));
    for (enum qres_form form = QRES_CSV; form <= QRES_NPY; form++) {
        MUST(qres_file_export(file, &range, form, on_write, NULL, &error));
    }
    MUST(qres_file_details(file, &details, &error));
    for (uint64_t i = 0; i < details->column_count; i++) {
        absorb_text(details->columns[i].coded_as);
    }
    qres_file_close(file);
}

static void write_files(void) {
    static const double values[] = {1.8239e-28, 0.1 + 0.2, 1e300};
    const struct qres_cells cells = {.values = values};
    const struct qres_field field = {.name = "x", .kind = QRES_F64};
    const struct qres_compression how = {
        .level = "fast", .max_error = "a=0.25", .write = on_write};
    struct qres_plan plan = {.mode = QRES_REPLACE, .level = "fast"};
    struct qres_appender *appender;
    struct qres_checked checked;

    MUST(qres_compress_file("short.csv", NULL, &how, &options, NULL, &error));
    MUST(qres_appender_open(&appender, "text.qres", &plan, &options, &error));
    MUST(qres_appender_text(appender, text, text_size, &error));
    MUST(qres_appender_finish(appender, &error));
    qres_appender_close(appender);
    absorb_file("text.qres");
    MUST(qres_verify("text.qres", &options, &checked, &error));
    plan.fields = &field;
    plan.field_count = 1;
    MUST(qres_appender_open(&appender, "cells.qres", &plan, &options, &error));
    MUST(qres_appender_push(appender, &cells, 3, &error));
    MUST(qres_appender_finish(appender, &error));
    qres_appender_close(appender);
    absorb_file("cells.qres");
}

static void watch_sensors(void) {
    const char *path = "short.csv";
    const struct qres_sensors_found *found;
    struct qres_sensors *sensors;

    MUST(qres_sensors_open(&sensors, &path, 1, &options, &error));
    found = qres_sensors_info(sensors);
    REQUIRE(found->event_count != 0);
    for (uint64_t i = 0; i < found->event_count; i++) {
        absorb_text(found->events[i].words);
    }
    qres_sensors_close(sensors);
}

static uint32_t use_library(void) {
    struct qres_options by_call = options;
    struct qres_file *file;

    digest = 0;
    callback_count = 0;
    wrong_callbacks = 0;
    caller_locale = uselocale((locale_t)0);
    by_call.read = on_read;
    write_files();
    read_file(NULL, &by_call);
    watch_sensors();
    REQUIRE(qres_open(&file, "absent.qres", &options, &error) == QRES_E_FOUND);
    REQUIRE(uselocale((locale_t)0) == caller_locale && callback_count != 0);
    return digest;
}

/* ---- cases -------------------------------------------------------------- */

static unsigned case_count;
static unsigned failure_count;

static void report(bool holds, const char *name, const char *detail) {
    (void)printf("%sok %u - %s%s\n", holds ? "" : "not ", ++case_count, name,
                 detail);
    failure_count += !holds;
}

static void try_locale(const char *name, bool is_global, uint32_t expected) {
    locale_t own = (locale_t)0;

    REQUIRE(setlocale(LC_ALL, name) != NULL);
    REQUIRE(strcmp(localeconv()->decimal_point, ",") == 0);
    if (!is_global) {
        own = duplocale(LC_GLOBAL_LOCALE);
        REQUIRE(own != (locale_t)0 && uselocale(own) != (locale_t)0);
        REQUIRE(setlocale(LC_ALL, "C") != NULL);
    }
    report(use_library() == expected, "same results in ", name);
    report(wrong_callbacks == 0, "callbacks see ", name);
    if (!is_global) {
        (void)uselocale(LC_GLOBAL_LOCALE);
        freelocale(own);
    }
}

static bool gets_mode(mode_t mask, mode_t expected) {
    const struct qres_options lent = {.bytes = "a\n1\n", .size = 4};
    struct stat status;

    (void)__real_umask(mask);
    (void)unlink("mode.qres");
    MUST(qres_compress_file(NULL, "mode.qres", NULL, &lent, NULL, &error));
    return stat("mode.qres", &status) == 0 &&
           (status.st_mode & 0777) == expected;
}

int main(int count, char **names) {
    uint32_t expected;

    caller = pthread_self();
    write_table(table_path, ROWS);
    write_table("short.csv", WATCH_ROWS);
    text = load(table_path, &text_size);
    expected = use_library();
    for (int i = 1; i < count; i++) {
        try_locale(names[i], true, expected);
    }
    if (count > 1) {
        try_locale(names[1], false, expected);
    }
    report(gets_mode(077, 0600) && gets_mode(002, 0664) && gets_mode(027, 0640),
           "new files follow the umask", "");
    report(umask_calls == 0, "the umask is never set", "");
    (void)printf("1..%u\n", case_count);
    free(text);
    return failure_count != 0;
}
