/*
 * system_iconv.c: conversion tables of the C library, where it has them.
 *
 * Module: text/encoding.
 */
#include "text_encoding_private.h"

#include "base_platform.h"

#define STEP_SIZE 4096

void *system_iconv_open(const struct text_encoding *encoding, bool to_utf8) {
    /* The table named Shift_JIS turns the backslash into a yen sign. */
    const char *name = encoding->kind == ENCODING_SHIFT_JIS
                           ? "CP932"
                           : text_encoding_name(encoding);

    return platform_converter_open(name, to_utf8);
}

int system_iconv_run(void *table, struct qres_cell *text,
                     struct qres_buffer *out) {
    char piece[STEP_SIZE];
    bool is_full = true;
    int result = QRES_OK;

    while (result == QRES_OK && is_full) {
        size_t size = sizeof piece;

        is_full =
            platform_convert(table, &text->text, &text->size, piece, &size);
        result = qres_buffer_put(out, piece, size);
    }
    return result;
}
