/*
 * visible.h: prints untrusted text so that it cannot control a terminal.
 *
 * Module: base/io. Each byte of a control character (C0, DEL or C1) is printed
 * as \xNN. Names, units and cells come from files, so every message and report
 * that quotes them goes through these functions.
 */
#ifndef QRES_HOST_VISIBLE_H
#define QRES_HOST_VISIBLE_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base_platform.h"

struct fault;
struct output;

/*
 * Like fprintf, but escapes control characters and bytes that are not UTF-8.
 * Only newlines at the end of `format` are printed as they are. If memory runs
 * out, the text is truncated to 1,023 bytes.
 */
void visible_print(FILE *to, const char *format, ...) PRINTF_LIKE(2, 3);
void visible_vprint(FILE *to, const char *format, va_list arguments)
    PRINTF_LIKE(2, 0);

/*
 * The size of the character at the start of a non-empty text if visible_print
 * prints it unchanged, or 0 if it escapes the first byte.
 */
size_t visible_size(const uint8_t *text, size_t size);

/* The state of an escaped stream of table rows; zeroed at first. */
struct visible_rows {
    uint8_t held; /* a last byte whose meaning depends on the next, or 0 */
};

/*
 * Like output_write for the next piece of the stream; an empty piece ends it.
 * Escapes control characters only if `out` is a terminal, and keeps tabs, LF
 * and CRLF.
 */
int visible_rows_write(struct visible_rows *rows, struct output *out,
                       const void *bytes, size_t size, struct fault *fault);

#endif
