/*
 * say.h: messages on stderr, and the exit code that follows from a fault.
 *
 * Program: qres. All of these escape control characters; see visible.h.
 */
#ifndef QRES_APP_SAY_H
#define QRES_APP_SAY_H

#include "fault.h"
#include "input.h"

enum exit_code {
    EXIT_CODE_DONE,
    EXIT_CODE_NO,      /* the answer is no */
    EXIT_CODE_USAGE,   /* the command line makes no sense */
    EXIT_CODE_IO,      /* a file cannot be read, written or found */
    EXIT_CODE_DATA,    /* the input is malformed */
    EXIT_CODE_INTERNAL /* a bug, a missing feature, or no memory */
};

/* "qres: file: reason (QRES_E_DATA at byte 1042)" on stderr; the code. */
enum exit_code fault_say(const struct fault *fault, const char *file);
/* What fault_say advises for a corrupt and for a truncated .qres file. */
#define ADVICE_VERIFY "; run `qres verify` to locate the damage"
#define ADVICE_CAT    "; use `qres cat --partial` to recover any earlier rows"
/* Like fault_say, for the commands that this advice names. */
enum exit_code fault_say_advice(const struct fault *fault, const char *file,
                                const char *corrupt, const char *truncated);
/* Like fault_say; a command in the advice writes to `output`, unless NULL. */
enum exit_code fault_say_input(const struct fault *fault, const char *file,
                               const char *output);
/* Warns about HTML that is named .xls. */
void say_markup(const struct input *in, bool quiet);
/* Shows pending messages; Windows does not buffer streams by line. */
void say_flush(void);
/* Warns if other users can access a file that was created with mode 600. */
void say_if_exposed(const char *path, const char *secrets);
enum exit_code fault_exit_code(int result);

/* "qres: ..." on stderr. */
void say(const char *format, ...) PRINTF_LIKE(1, 2);
/* The same, and a hint at --help; returns EXIT_CODE_USAGE. */
enum exit_code say_usage(const char *command, const char *format, ...)
    PRINTF_LIKE(2, 3);

/* Makes say_usage() refer to the help of this action of its command. */
void say_set_action(const char *action);

/* Whether some of a report could not be written, as on a full disk. */
bool say_report_is_lost(void);
/* printf for a line of a report, or a part of one, that quotes the input. */
void print_visible(const char *format, ...) PRINTF_LIKE(1, 2);
/* Prints a text, followed by spaces up to `width` terminal columns. */
void print_padded(const char *text, int width);
/* The number of terminal columns that print_visible uses for a text. */
int shown_width(const char *text);

#endif
