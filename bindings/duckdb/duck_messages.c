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

#include "base_platform.h"
#include "duck_extension.h"
#include "text_encoding.h"

#define WARNINGS_MAX 10 /* per execution; each row group may raise some */

/* Threads share a dataset's callback, but each has its own DuckDB context. */
static _Thread_local const struct duck_call *notice_target;
static duck_warning_handler *_Atomic warning_handler;

struct duck_str duck_str_of(const char *text) {
    return (struct duck_str){text, strlen(text)};
}

bool duck_str_is_utf8(struct duck_str text) {
    return text_is_utf8(
        (struct qres_cell){(const uint8_t *)text.text, (size_t)text.size});
}

struct duck_str duck_str_repair(char *text) {
    struct duck_str view = duck_str_of(text);

    if (!duck_str_is_utf8(view)) {
        for (; *text != '\0'; text++) {
            *text = (unsigned char)*text < 0x80 ? *text : '?';
        }
    }
    return view;
}

bool duck_has_failed(struct duck_call call) {
    return call.api->has_failed(call);
}

bool duck_fail(struct duck_call call, uint32_t code, const char *format, ...) {
    char text[DUCK_MESSAGE_SIZE];
    va_list arguments;

    if (duck_has_failed(call)) {
        return false;
    }
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    call.api->fail(call, code, duck_str_repair(text).text);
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
        {" --column-types", " column_types"}};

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

bool duck_check_memory(struct duck_call call, int result) {
    return result == QRES_OK ||
           duck_fail(call, DUCK_ERROR_RESOURCE_OUT_OF_MEMORY,
                     "qres: out of memory");
}

void *duck_calloc(struct duck_call call, uint64_t count, size_t size) {
    void *memory = calloc(count != 0 ? (size_t)count : 1, size);

    duck_check_memory(call, memory != NULL ? QRES_OK : QRES_E_MEMORY);
    return memory;
}

char *duck_strdup(struct duck_call call, struct duck_str text) {
    char *copy = duck_calloc(call, text.size + 1, 1);

    if (copy != NULL && text.size != 0) {
        memcpy(copy, text.text, (size_t)text.size);
    }
    return copy;
}

char *duck_concat(struct duck_call call, const char *head, const char *tail) {
    char *joined = duck_calloc(call, strlen(head) + strlen(tail) + 1, 1);

    if (joined != NULL) {
        memcpy(joined, head, strlen(head) + 1);
        memcpy(joined + strlen(head), tail, strlen(tail) + 1);
    }
    return joined;
}

void duck_notices_route(const struct duck_call *call) {
    notice_target = call;
}

const struct duck_call *duck_notices_target(void) {
    return notice_target;
}

bool duck_setting_is(struct duck_call call, const char *name,
                     const char *text) {
    duck_value value = call.api->get_setting(call, name);
    char *found = call.api->value_type(value) != DUCK_TYPE_SQLNULL
                      ? call.api->value_text(call, value)
                      : NULL;
    bool is_equal = found != NULL && strcmp(found, text) == 0;

    free(found);
    call.api->free_value(value);
    return is_equal;
}

void qres_duckdb_set_warning_handler(duck_warning_handler *handler) {
    warning_handler = handler;
}

/* DuckDB's log is off or in memory by default, where nobody would see it. */
static void show_warning(struct duck_call call, bool is_bound, char *text) {
    duck_warning_handler *handler = warning_handler;
    char line[sizeof(struct qres_error) + 32];

    if (call.api->log_warning(call, text) || duck_has_failed(call)) {
        return;
    }
    if (handler != NULL && !is_bound) {
        if (handler(text) != 0) {
            duck_fail(call, DUCK_ERROR_INPUT_INVALID, "%s", text);
        }
        return;
    }
    for (char *at = text; *at != '\0'; at++) {
        *at = (unsigned char)*at < ' ' || *at == 0x7f ? '?' : *at;
    }
    /* On Windows, our C runtime's stderr misses the program's redirections. */
    (void)snprintf(line, sizeof line, "read_qres: warning: %s\n", text);
    (void)platform_write(PLATFORM_STDERR, line, strlen(line));
}

void duck_warn(struct duck_call call, struct qres_error *notice) {
    (void)duck_str_repair(notice->text);
    show_warning(call, true, notice->text);
}

void duck_on_notice(void *table, const struct qres_error *notice) {
    struct duck_table *bound = table;
    struct qres_error own = *notice;
    uint64_t count;

    if (notice_target == NULL) {
        return;
    }
    count = atomic_fetch_add(&bound->warning_count, 1);
    if (count > WARNINGS_MAX) {
        return;
    }
    rename_options(own.text);
    if (count == WARNINGS_MAX) {
        (void)snprintf(own.text, sizeof own.text, "%s",
                       "read_qres: further warnings are omitted");
    }
    (void)duck_str_repair(own.text);
    show_warning(*notice_target, bound->is_bound, own.text);
}
