/*
 * checked_lines.h: a state file whose lines have a checksum each.
 *
 * Module: base/io. Spec: spec/damage.md 1. It suits lists whose intact entries
 * stay useful when others are damaged.
 */
#ifndef QRES_CHECKED_LINES_H
#define QRES_CHECKED_LINES_H

#include "state_file.h"
#include "typed_array.h"

/*
 * Appends the intact lines of a buffer from state_file_read(), which it
 * modifies. Returns 0, QRES_E_MEMORY, or QRES_E_CHECKSUM if it skipped any.
 */
int checked_lines_parse(const struct qres_buffer *text,
                        struct string_array *lines);
/* The same for a file, with its errors. A missing file has no lines. */
int checked_lines_read(const char *path, struct string_array *lines,
                       struct fault *fault);
/* Replaces the file atomically, or removes it if there are no lines. */
int checked_lines_write(const char *path, const struct string_array *lines,
                        bool is_durable, struct fault *fault);
/* Durably overwrites a longer file in place, which needs no free space. */
bool checked_lines_shrink(const char *path, const struct string_array *lines);

#endif
