/*
 * say.c: messages and exit codes.
 *
 * Program: qres.
 */
#include "say.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base_platform.h"
#include "visible.h"

void say_flush(void) {
    if (platform_is_terminal(PLATFORM_STDOUT)) {
        (void)fflush(stdout);
    }
    (void)fflush(stderr);
}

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

static enum exit_code print_fault(const struct fault *fault, const char *file,
                                  const char *output, const char *remedy) {
    char named[FOREIGN_ADVICE_SIZE];
    const char *reason = fault->reason[0] != '\0'
                             ? foreign_name_files(fault->reason, file, output,
                                                  named, sizeof named)
                             : qres_result_text(fault->result);

    visible_print(stderr, "qres: %s: %s%s (%s", file, reason, remedy,
                  qres_result_name(fault->result));
    if (fault->has_offset) {
        (void)fprintf(stderr, " at byte %" PRIu64, fault->offset);
    }
    (void)fputs(")\n", stderr);
    say_flush();
    return fault_exit_code(fault->result);
}

enum exit_code fault_say_advice(const struct fault *fault, const char *file,
                                const char *corrupt, const char *truncated) {
    return print_fault(fault, file, NULL,
                       fault_remedy(fault, corrupt, truncated));
}

enum exit_code fault_say_input(const struct fault *fault, const char *file,
                               const char *output) {
    return print_fault(fault, file, output,
                       fault_remedy(fault, ADVICE_VERIFY, ADVICE_CAT));
}

void say_if_exposed(const char *path, const char *secrets) {
    struct platform_status status;

    if (platform_stat(path, &status) == 0 && (status.mode & 077) != 0) {
        say("warning: %s has mode %03o because its file system ignores "
            "permissions, so other users can access %s; use another file "
            "system, or mount this one with umask=077",
            path, (unsigned)status.mode & 0777, secrets);
    }
}

void say_markup(const struct input *in, bool quiet) {
    const char *advice = foreign_markup_advice(in);
    char named[FOREIGN_ADVICE_SIZE];

    if (advice != NULL && !quiet) {
        say("%s: %s", in->name,
            foreign_name_files(advice, in->name, NULL, named, sizeof named));
    }
}

enum exit_code fault_say(const struct fault *fault, const char *file) {
    return fault_say_advice(fault, file, ADVICE_VERIFY, ADVICE_CAT);
}

static void say_line(const char *format, va_list arguments) PRINTF_LIKE(1, 0);
static void say_line(const char *format, va_list arguments) {
    (void)fputs("qres: ", stderr);
    visible_vprint(stderr, format, arguments);
    (void)fputc('\n', stderr);
    say_flush();
}

void say(const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    say_line(format, arguments);
    va_end(arguments);
}

static const char *usage_action;

void say_set_action(const char *action) {
    usage_action = action;
}

enum exit_code say_usage(const char *command, const char *format, ...) {
    bool has_action = command != NULL && usage_action != NULL;
    va_list arguments;

    va_start(arguments, format);
    say_line(format, arguments);
    va_end(arguments);
    (void)fprintf(stderr, "Try: qres%s%s%s%s --help\n",
                  command != NULL ? " " : "", command != NULL ? command : "",
                  has_action ? " " : "", has_action ? usage_action : "");
    return EXIT_CODE_USAGE;
}

static int character_width(const uint8_t *sequence, size_t size) {
    uint32_t code = sequence[0] & (0x7fu >> size);

    for (size_t i = 1; i < size; i++) {
        code = code << 6 | (sequence[i] & 0x3fu);
    }
    return platform_character_width(code);
}

int shown_width(const char *text) {
    const uint8_t *bytes = (const uint8_t *)text;
    size_t size = strlen(text);
    int width = 0;

    for (size_t at = 0; at < size;) {
        size_t kept = visible_size(bytes + at, size - at);

        width += kept == 0   ? (int)strlen("\\x1b")
                 : kept == 1 ? 1
                             : character_width(bytes + at, kept);
        at += kept != 0 ? kept : 1;
    }
    return width;
}

void print_padded(const char *text, int width) {
    int own = shown_width(text);

    print_visible("%s%*s", text, own < width ? width - own : 0, "");
}

void print_visible(const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    visible_vprint(stdout, format, arguments);
    va_end(arguments);
}

bool say_report_is_lost(void) {
    platform_ignore_closed_pipes();
    if (platform_flush_stdout()) {
        return false;
    }
    /* What could not be written is not tried, or complained of, again. */
    platform_discard_stdout();
    return true;
}
