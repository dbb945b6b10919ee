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
static duck_warning_handler *_Atomic warning_handler;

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

bool duck_setting_is(duck_context context, const char *name, const char *text) {
    struct duck_str key = duck_str_of(name);
    struct duck_str found = {NULL, 0};
    duck_factory factory = NULL;
    duck_logical_type type = NULL;
    duck_config config = NULL;
    duck_value value = NULL;
    duck_value cast = NULL;
    uint32_t scope;
    bool is_equal;

    duck.context_get_config(context, &config, NULL);
    duck.config_get_option_value(config, &key, &value, &scope, NULL);
    duck.context_get_factory(context, &factory, NULL);
    duck.factory_create_type_from_id(factory, DUCK_TYPE_VARCHAR, NULL, NULL, 0,
                                     &type, NULL);
    is_equal = duck.value_cast(factory, value, type, &cast, NULL) == 0 &&
               duck.value_get_varchar(cast, &found, NULL) == 0 &&
               found.size == strlen(text) &&
               memcmp(found.text, text, strlen(text)) == 0;
    duck.value_destroy(&cast);
    duck.value_destroy(&value);
    duck.logical_type_destroy(&type);
    return is_equal;
}

void qres_duckdb_set_warning_handler(duck_warning_handler *handler) {
    warning_handler = handler;
}

/* DuckDB's log is off or in memory by default, where nobody would see it. */
static void show_warning(struct duck_call call, bool is_bound, char *text) {
    duck_warning_handler *handler = warning_handler;

    if (duck_has_failed(call) ||
        !duck_setting_is(call.context, "logging_sink", "memory")) {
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
    (void)fprintf(stderr, "read_qres: warning: %s\n", text);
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
    if (count == WARNINGS_MAX) {
        (void)snprintf(own.text, sizeof own.text, "%s",
                       "read_qres: further warnings are omitted");
    }
    message = duck_str_repair(own.text);
    /* With warnings_as_errors, this fails the query. */
    duck.context_log(notice_target->context, DUCK_LOG_LEVEL_WARNING, &type,
                     &message, notice_target->error);
    show_warning(*notice_target, bound->is_bound, own.text);
}
