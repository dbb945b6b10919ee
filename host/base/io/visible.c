/*
 * visible.c: prints untrusted text so that it cannot control a terminal.
 *
 * Module: base/io.
 */
#include "visible.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "output.h"
#include "utf8.h"

#define LINE_SIZE   1024
#define ESCAPE_SIZE 4
#define C1_LEAD     0xc2 /* U+0080 to U+009F are C2 80 to C2 9F */

static bool is_c0_or_delete(uint8_t byte) {
    return byte < ' ' || byte == 0x7f;
}

static bool is_c1_tail(uint8_t byte) {
    return byte >= 0x80 && byte < 0xa0;
}

static void write_escape(uint8_t byte, char out[ESCAPE_SIZE]) {
    out[0] = '\\';
    out[1] = 'x';
    memcpy(out + 2, HEX_TEXT(&byte, 1), 2);
}

size_t visible_size(const uint8_t *text, size_t size) {
    size_t sequence = utf8_sequence_size(text, size);

    return is_c0_or_delete(text[0]) ||
                   (sequence == 2 && text[0] == C1_LEAD && is_c1_tail(text[1]))
               ? 0
               : sequence;
}

/* ---- messages ----------------------------------------------------------- */

/* Collects the output, so that a usual line reaches stderr in one write. */
static void write_text(FILE *to, const uint8_t *text, size_t size,
                       size_t newlines) {
    char out[LINE_SIZE];
    size_t used = 0;

    for (size_t at = 0; at < size + newlines;) {
        size_t kept = at < size ? visible_size(text + at, size - at) : 1;

        if (used + ESCAPE_SIZE > sizeof out) {
            (void)fwrite(out, 1, used, to);
            used = 0;
        }
        if (kept != 0) {
            memcpy(out + used, at < size ? text + at : (const uint8_t *)"\n",
                   kept);
        } else {
            write_escape(text[at], out + used);
        }
        used += kept != 0 ? kept : ESCAPE_SIZE;
        at += kept != 0 ? kept : 1;
    }
    (void)fwrite(out, 1, used, to);
}

static size_t count_final_newlines(const char *format) {
    size_t size = strlen(format);
    size_t count = 0;

    while (count < size && format[size - 1 - count] == '\n') {
        count++;
    }
    return count;
}

void visible_vprint(FILE *to, const char *format, va_list arguments) {
    size_t newlines = count_final_newlines(format);
    char line[LINE_SIZE];
    char *large = NULL;
    va_list again;
    size_t size;
    int length;

    va_copy(again, arguments);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    length = vsnprintf(line, sizeof line, format, arguments);
    size = length > 0 ? (size_t)length : newlines;
    if (size >= sizeof line) {
        large = malloc(size + 1);
        size = large != NULL ? size : sizeof line - 1;
    }
    if (large != NULL) {
        /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): likewise */
        (void)vsnprintf(large, size + 1, format, again);
    }
    va_end(again);
    write_text(to, (const uint8_t *)(large != NULL ? large : line),
               size - newlines, newlines);
    free(large);
}

void visible_print(FILE *to, const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    visible_vprint(to, format, arguments);
    va_end(arguments);
}

/* ---- rows --------------------------------------------------------------- */

static int put_byte(struct output *out, uint8_t byte, bool is_escaped,
                    struct fault *fault) {
    char escape[ESCAPE_SIZE];

    write_escape(byte, escape);
    return is_escaped ? output_write(out, escape, sizeof escape, fault)
                      : output_write(out, &byte, 1, fault);
}

static int put_next(struct visible_rows *rows, struct output *out, uint8_t byte,
                    struct fault *fault) {
    uint8_t held = rows->held;
    bool is_c1 = held == C1_LEAD && is_c1_tail(byte);
    bool is_c0 = is_c0_or_delete(byte) && byte != '\n' && byte != '\t';
    int result =
        held != 0
            ? put_byte(out, held, held == '\r' ? byte != '\n' : is_c1, fault)
            : QRES_OK;

    rows->held = byte == '\r' || byte == C1_LEAD ? byte : 0;
    return result == QRES_OK && rows->held == 0
               ? put_byte(out, byte, is_c0 || is_c1, fault)
               : result;
}

int visible_rows_write(struct visible_rows *rows, struct output *out,
                       const void *bytes, size_t size, struct fault *fault) {
    int result = QRES_OK;

    if (!out->is_terminal) {
        return output_write(out, bytes, size, fault);
    }
    if (size == 0 && rows->held != 0) {
        result = put_byte(out, rows->held, rows->held == '\r', fault);
        rows->held = 0;
    }
    for (size_t i = 0; i < size && result == QRES_OK; i++) {
        result = put_next(rows, out, ((const uint8_t *)bytes)[i], fault);
    }
    return result;
}
