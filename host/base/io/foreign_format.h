/*
 * foreign_format.h: recognises file formats that another program must convert.
 *
 * Module: base/io. A fault's reason is too short for paths, so its commands
 * contain the placeholders IN, IN.xlsx, DIR, OUT.qres and OUT.csv. The code
 * that prints the reason replaces them with foreign_name_files.
 */
#ifndef QRES_FOREIGN_FORMAT_H
#define QRES_FOREIGN_FORMAT_H

#include "input.h"

/*
 * Examines an input that is at its start.
 *
 *   code  in  QRES_E_ARG where --type is an alternative; otherwise any error
 *
 * Returns `code` with advice for a known format, in which case bytes of a pipe
 * may have been consumed; a read error; or 0 with the input unchanged.
 */
int foreign_refuse(struct input *input, int code, struct fault *fault);

/* Changes the advice of foreign_refuse for commands that accept only text. */
void foreign_advise_csv(struct fault *fault);

/* Advice if a file named .xls contains HTML or XML; otherwise NULL. */
const char *foreign_markup_advice(const struct input *input);

/*
 * Advice if the name `output` promises a format that only Python writes;
 * otherwise NULL.
 */
const char *foreign_output_advice(const char *output);

/*
 * Replaces the placeholders in the advice above with paths, quoted for a shell.
 *
 *   input   in   the path for IN
 *   output  in   the path for OUT.qres; NULL: derived from `input`
 *   out     out  [size]
 *
 * Returns `out`, or `reason` itself if it is another text, `input` is not a
 * path or the result does not fit.
 */
#define FOREIGN_ADVICE_SIZE 8192
const char *foreign_name_files(const char *reason, const char *input,
                               const char *output, char *out, size_t size);

#endif
