/*
 * files_text.h: how the text that a file was made from is written.
 *
 * Module: file/library. For clients in host/ that read cells with QRES_AS_TEXT
 * and must parse or imitate them. A file that was not made from text has the
 * defaults. Call these after qres_file_info has returned fields.
 */
#ifndef QRES_FILES_TEXT_H
#define QRES_FILES_TEXT_H

#include "input.h"
#include "qres-files.h"
#include "time_rows.h"

/* The strings or numbers that say the time, and their format; or none. */
struct time_key files_text_times(const struct qres_file *file);
/* By default a comma. */
char files_text_delimiter(const struct qres_file *file);
/* By default a point. */
char files_text_decimal_mark(const struct qres_file *file, uint32_t field);

#endif
