/*
 * made_file.h: tables for the tests of qres-files.h, and rows as a text.
 *
 * Tests: support of test_host_file*.c.
 */
#ifndef QRES_TESTS_MADE_FILE_H
#define QRES_TESTS_MADE_FILE_H

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "packer.h"
#include "qres-files.h"
#include "rows.h"

struct qres_file;

struct shown {
    char text[4096];
    size_t size;
};

static inline void show(struct shown *shown, const char *format, ...)
    PRINTF_LIKE(2, 3);
static inline void show(struct shown *shown, const char *format, ...) {
    va_list arguments;
    int size;

    va_start(arguments, format);
    size = vsnprintf(shown->text + shown->size,
                     sizeof shown->text - shown->size, format, arguments);
    va_end(arguments);
    assert_true(size >= 0 && shown->size + (size_t)size < sizeof shown->text);
    shown->size += (size_t)size;
}

static inline int64_t load_integer(const void *values, unsigned size,
                                   uint64_t row) {
    int64_t wide = 0;

    memcpy(&wide, (const uint8_t *)values + row * size, size);
    return wide;
}

/* A cell; '-' before the value of one that is missing. */
static inline void show_cell(struct shown *shown,
                             const struct qres_cells *cells, uint64_t kind,
                             uint64_t row) {
    bool is_missing = cells->present != NULL &&
                      (cells->present[row / 8] >> (row % 8) & 1) == 0;

    if (kind == QRES_TEXT) {
        const char *text = cells->values;

        show(shown, "%s'%.*s'", is_missing ? "-" : "",
             (int)(cells->offsets[row + 1] - cells->offsets[row]),
             text + cells->offsets[row]);
    } else if (kind == QRES_F64) {
        double value = ((const double *)cells->values)[row];

        assert_true(!is_missing || isnan(value));
        show(shown, is_missing ? "-" : "%.17g", value);
    } else if (kind == QRES_F32) {
        show(shown, "%.9g", (double)((const float *)cells->values)[row]);
    } else {
        unsigned size = kind == QRES_I8 || kind == QRES_U8     ? 1
                        : kind == QRES_I16 || kind == QRES_U16 ? 2
                        : kind == QRES_I32 || kind == QRES_U32 ? 4
                                                               : 8;
        int64_t value = load_integer(cells->values, size, row);

        assert_true(!is_missing ||
                    value == (kind >= QRES_TIME ? INT64_MIN : 0));
        if (is_missing) {
            show(shown, "-");
        } else {
            show(shown, "%" PRId64, value);
        }
    }
}

/* Opens bytes; the error is shown where that fails. */
static inline struct qres_file *open_bytes(const void *bytes, size_t size) {
    struct qres_options options = {.bytes = bytes, .size = size};
    struct qres_file *file = NULL;
    struct qres_error error = {0};

    if (qres_open(&file, NULL, &options, &error) != QRES_OK) {
        fail_msg("%s", error.text);
    }
    return file;
}

/* A text as a .qres file of small groups, to be freed. */
static inline uint8_t *code_text(const char *text, uint32_t group,
                                 size_t *size) {
    struct pack_counts counts;
    struct fault fault = {0};
    struct input in;
    struct output out;
    struct pack_job job = {
        .in = &in, .out = &out, .kind = SOURCE_CSV, .group = group};
    uint8_t *bytes;

    input_memory(&in, (const uint8_t *)text, strlen(text));
    output_memory(&out);
    assert_int_equal(pack(&job, &counts, &fault), QRES_OK);
    *size = (size_t)out.size;
    bytes = out.memory;
    out.memory = NULL;
    output_close(&out);
    return bytes;
}

/* time,n,x: a row a minute from 2025-06-01 on; x is n / 4. */
static inline char *make_table(unsigned rows) {
    size_t room = 64 + (size_t)rows * 48;
    char *text = malloc(room);
    size_t size = 0;

    assert_non_null(text);
    size += (size_t)snprintf(text, room, "time,n,x\n");
    for (unsigned i = 0; i < rows; i++) {
        size += (size_t)snprintf(
            text + size, room - size, "2025-06-%02u %02u:%02u:00,%u,%u.%02u\n",
            1 + i / 1440, i / 60 % 24, i % 60, i, i / 4, i % 4 * 25);
    }
    return text;
}

#endif
