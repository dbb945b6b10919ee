/*
 * say.c: messages and exit codes.
 *
 * Program: qres.
 */
#include "say.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum exit_code fault_exit_code(int result) {
    switch (result) {
    case QRES_OK:
        return EXIT_CODE_DONE;
    case QRES_E_ARG:
        return EXIT_CODE_USAGE;
    case QRES_E_IO:
    case QRES_E_EXISTS:
    case QRES_E_FOUND:
        return EXIT_CODE_IO;
    case QRES_E_DATA:
    case QRES_E_CHECKSUM:
    case QRES_E_VERSION:
    case QRES_E_LIMIT:
    case QRES_E_END:
    case QRES_E_RANGE:
    case QRES_E_GAP:
    case QRES_E_LATE:
        return EXIT_CODE_DATA;
    default:
        return EXIT_CODE_INTERNAL;
    }
}

enum exit_code fault_say_advice(const struct fault *fault, const char *file,
                                const char *corrupt, const char *truncated) {
    const char *reason = fault->reason[0] != '\0'
                             ? fault->reason
                             : qres_result_text(fault->result);

    (void)fprintf(stderr, "qres: %s: %s%s (%s", file, reason,
                  fault_remedy(fault, corrupt, truncated),
                  qres_result_name(fault->result));
    if (fault->has_offset) {
        (void)fprintf(stderr, " at byte %" PRIu64, fault->offset);
    }
    (void)fputs(")\n", stderr);
    return fault_exit_code(fault->result);
}

enum exit_code fault_say(const struct fault *fault, const char *file) {
    return fault_say_advice(fault, file, ADVICE_VERIFY, ADVICE_CAT);
}

static void say_line(const char *format, va_list arguments) PRINTF_LIKE(1, 0);
static void say_line(const char *format, va_list arguments) {
    (void)fputs("qres: ", stderr);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vfprintf(stderr, format, arguments);
    (void)fputc('\n', stderr);
}

void say(const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    say_line(format, arguments);
    va_end(arguments);
}

enum exit_code say_usage(const char *command, const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    say_line(format, arguments);
    va_end(arguments);
    (void)fprintf(stderr, "Try: qres%s%s --help\n", command != NULL ? " " : "",
                  command != NULL ? command : "");
    return EXIT_CODE_USAGE;
}

int shown_width(const char *text) {
    int width = 0;

    for (; *text != '\0'; text++) {
        width += ((unsigned char)*text & 0xc0) != 0x80;
    }
    return width;
}
