/*
 * output_guard.h: an output neither contradicts its name nor replaces an input.
 *
 * Program: qres. Spec: spec/inference.md, "Output names".
 */
#ifndef QRES_APP_OUTPUT_GUARD_H
#define QRES_APP_OUTPUT_GUARD_H

#include "options.h"

/* Checks the outputs on the command line, and reports the first problem. */
enum exit_code output_guard_command(const struct options *options,
                                    enum command_id command);

/*
 * Returns QRES_E_ARG if both paths lead to one regular file; otherwise 0.
 * Either may be "-" for a standard stream, and `input` may be NULL.
 */
int output_guard_input(const char *output, const char *input,
                       struct fault *fault);

/* As output_name_check, but only warns with -f or an option such as --csv. */
int output_guard_name(const struct options *options, const char *output,
                      const char *allowed, struct fault *fault);

struct qres_file;

/* Whether the original text of the file may be named .tsv. */
bool output_guard_is_tsv(struct qres_file *file);

#endif
