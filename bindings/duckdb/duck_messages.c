/*
 * duck_messages.c: reports errors and warnings to DuckDB.
 *
 * Module: duckdb.
 */
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "duck_extension.h"

#define WARNINGS_MAX 10 /* per execution; each row group may raise some */
#define MESSAGE_SIZE 1024

/* Threads share a dataset's callback, but each has its own DuckDB context. */
static _Thread_local const struct duck_call *notice_target;

struct duck_str duck_str_of(const char *text) {
    return (struct duck_str){text, strlen(text)};
}

struct duck_str duck_str_repair(char *text) {
    struct duck_str view = duck_str_of(text);

    if (duck.validate_utf8(&view, NULL) != 0) {
        for (; *text != '\0'; text++) {
            *text = (unsigned char)*text < 0x80 ? *text : '?';
        }
    }
    return view;
}

bool duck_has_failed(struct duck_call call) {
    uint32_t code = 0;

    duck.error_info_get_code(*call.error, &code);
    return code != 0;
}

bool duck_fail(struct duck_call call, uint32_t code, const char *format, ...) {
    char text[MESSAGE_SIZE];
    struct duck_str message;
    va_list arguments;

    if (duck_has_failed(call)) {
        return false;
    }
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    message = duck_str_repair(text);
    duck.error_info_set_code(*call.error, code);
    duck.error_info_set_text(*call.error, &message);
    return false;
}

/* Rewrites the command's options as arguments; the text never grows. */
static void rename_options(char *text) {
    static const char *const names[][2] = {
        {" --time-format", " time_format="},
        {" --time COLUMN", " time="},
        {" --time", " time="},
        {" --from", " start"},
        {" --to", " stop"},
        {" --prior", " prior="},
        {"select the column with QRES_AS_TEXT to read them",
         "`qres cat` prints their text"}};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *found = strstr(text, names[i][0]);

        if (found != NULL) {
            const char *rest = found + strlen(names[i][0]);
            struct duck_str name = duck_str_of(names[i][1]);

            memcpy(found, name.text, (size_t)name.size);
            memmove(found + name.size, rest, strlen(rest) + 1);
        }
    }
}

bool duck_fail_library(struct duck_call call, const struct qres_error *error) {
    struct qres_error own = *error;
    uint32_t code = own.code == QRES_E_MEMORY
                        ? DUCK_ERROR_RESOURCE_OUT_OF_MEMORY
                    : own.code == QRES_E_ARG || own.code == QRES_E_RANGE
                        ? DUCK_ERROR_INPUT_INVALID
                        : DUCK_ERROR_IO_GENERAL;

    rename_options(own.text);
    return duck_fail(call, code, "%s", own.text);
}

void *duck_calloc(struct duck_call call, uint64_t count, size_t size) {
    void *memory = calloc(count != 0 ? (size_t)count : 1, size);

    if (memory == NULL) {
        duck_fail(call, DUCK_ERROR_RESOURCE_OUT_OF_MEMORY,
                  "read_qres: out of memory");
    }
    return memory;
}

char *duck_strdup(struct duck_call call, struct duck_str text) {
    char *copy = duck_calloc(call, text.size + 1, 1);

    if (copy != NULL && text.size != 0) {
        memcpy(copy, text.text, (size_t)text.size);
    }
    return copy;
}

void duck_notices_route(const struct duck_call *call) {
    notice_target = call;
}

void duck_on_notice(void *table, const struct qres_error *notice) {
    struct duck_table *bound = table;
    struct qres_error own = *notice;
    struct duck_str type = duck_str_of("");
    struct duck_str message;
    uint64_t count;

    if (notice_target == NULL) {
        return;
    }
    count = atomic_fetch_add(&bound->warning_count, 1);
    if (count > WARNINGS_MAX) {
        return;
    }
    rename_options(own.text);
    message = count < WARNINGS_MAX
                  ? duck_str_repair(own.text)
                  : duck_str_of("read_qres: further warnings are omitted");
    /* With warnings_as_errors, this fails the query. */
    duck.context_log(notice_target->context, DUCK_LOG_LEVEL_WARNING, &type,
                     &message, notice_target->error);
}
