/*
 * system_iconv.c: conversion tables of the C library, where it has them.
 *
 * Module: text/encoding.
 */
#include "system_iconv.h"

/* These systems have iconv(3) in the C library itself. */
#if (defined(__linux__) || defined(__FreeBSD__)) && !defined(QRES_NO_ICONV)

#include <errno.h>
#include <iconv.h>
#include <string.h>

#define STEP_SIZE 4096

void *system_iconv_open(const struct text_encoding *encoding, bool to_utf8) {
    /* The table named Shift_JIS turns the backslash into a yen sign. */
    const char *name = encoding->kind == ENCODING_SHIFT_JIS
                           ? "CP932"
                           : text_encoding_name(encoding);
    iconv_t table =
        to_utf8 ? iconv_open("UTF-8", name) : iconv_open(name, "UTF-8");

    return (intptr_t)table != -1 ? table : NULL;
}

int system_iconv_run(void *table, struct qres_cell *text,
                     struct qres_buffer *out) {
    char piece[STEP_SIZE];
    bool is_full = true;
    int result = QRES_OK;
    char *from;

    memcpy(&from, &text->text, sizeof from); /* iconv lacks a const */
    while (result == QRES_OK && is_full) {
        char *to = piece;
        size_t room = sizeof piece - 16;

        is_full = iconv(table, &from, &text->size, &to, &room) == (size_t)-1 &&
                  errno == E2BIG;
        if (!is_full) {
            /* Some tables hold a letter back in case an accent follows. */
            room += 16;
            (void)iconv(table, NULL, NULL, &to, &room);
        }
        result = qres_buffer_put(out, piece, (size_t)(to - piece));
    }
    text->text = (const uint8_t *)from;
    return result;
}

void system_iconv_close(void *table) {
    if (table != NULL) {
        (void)iconv_close(table);
    }
}

#else

void *system_iconv_open(const struct text_encoding *encoding, bool to_utf8) {
    (void)encoding;
    (void)to_utf8;
    return NULL;
}

int system_iconv_run(void *table, struct qres_cell *text,
                     struct qres_buffer *out) {
    (void)table;
    (void)text;
    (void)out;
    return QRES_OK;
}

void system_iconv_close(void *table) {
    (void)table;
}

#endif
