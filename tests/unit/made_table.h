/*
 * made_table.h: tables that tests of the appender write and read back.
 *
 * Tests: host room file. What was written is read back with the reader of the
 * commands.
 */
#ifndef QRES_TESTS_MADE_TABLE_H
#define QRES_TESTS_MADE_TABLE_H

#include "rows.h"

#include "file_wal.h"
#include "input.h"
#include "output.h"
#include "qres-files.h"
#include "unpacker.h"

struct qres_appender;

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char path[512];
static char tail[520];

static inline int make_path(void **state) {
    const char *top = getenv("TMPDIR");

    (void)state;
    (void)snprintf(path, sizeof path, "%s/appender_%ld.qres",
                   top != NULL ? top : "/tmp", (long)getpid());
    (void)snprintf(tail, sizeof tail, "%s-tail", path);
    (void)unlink(path);
    (void)unlink(tail);
    return 0;
}

static inline int remove_path(void **state) {
    (void)state;
    (void)unlink(path);
    (void)unlink(tail);
    return 0;
}

static inline bool is_there(const char *name) {
    return access(name, F_OK) == 0;
}

/* The text that the file was made from; to be freed. */
static inline char *read_back(void) {
    struct input in;
    struct output out;
    struct fault fault = {0};
    struct unpack_counts counts;
    struct unpack_job job = {0};
    char *text;

    output_memory(&out);
    assert_int_equal(recorded_open(&in, path, &fault), QRES_OK);
    job.in = &in;
    job.out = &out;
    job.wanted = SOURCE_COUNT;
    assert_int_equal(unpack(&job, &counts, &fault), QRES_OK);
    text = malloc((size_t)out.size + 1);
    assert_non_null(text);
    if (out.size != 0) {
        memcpy(text, out.memory, (size_t)out.size);
    }
    text[out.size] = '\0';
    output_close(&out);
    recorded_close(&in);
    return text;
}

static inline void expect(const char *wanted) {
    char *text = read_back();

    assert_string_equal(text, wanted);
    free(text);
}

static inline struct qres_appender *
open_as(uint64_t mode, const struct qres_field *fields, uint64_t count) {
    struct qres_plan plan = {
        .fields = fields, .field_count = count, .mode = mode};
    struct qres_appender *appender = NULL;
    struct qres_error error = {0};

    if (qres_appender_open(&appender, path, &plan, NULL, &error) != QRES_OK) {
        fail_msg("%s", error.text);
    }
    return appender;
}

static inline void finish(struct qres_appender *appender) {
    struct qres_error error = {0};

    if (qres_appender_finish(appender, &error) != QRES_OK) {
        fail_msg("%s", error.text);
    }
    qres_appender_close(appender);
    assert_false(is_there(tail));
}

#define HOUR (INT64_C(3600) * 1000000000)
#define DAY  (24 * HOUR)

static const struct qres_field log_fields[] = {
    {.name = "time", .kind = QRES_TIME}, {.name = "temp"}};

static inline int push_one(struct qres_appender *appender, unsigned minute,
                           double temp, struct qres_error *error) {
    int64_t time = 20240 * DAY + minute * (HOUR / 60);
    const struct qres_cells row[] = {{.values = &time}, {.values = &temp}};

    return qres_appender_push(appender, row, 1, error);
}

#endif
