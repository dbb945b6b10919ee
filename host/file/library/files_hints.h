/*
 * files_hints.h: a file's own copy of the caller's struct qres_text_hints.
 *
 * Module: file/library.
 */
#ifndef QRES_FILES_HINTS_H
#define QRES_FILES_HINTS_H

#include "compress_job.h"
#include "qres-files.h"

/* Zeroed: no hints. */
struct files_hints {
    char *header;
    char *encoding;
    char *column_types;
    uint32_t skip;
};

/* The result points into `hints`, or has the encoding known of `text`. */
struct input_choice files_hints_choice(const struct files_hints *hints,
                                       const struct input *text);

#endif
