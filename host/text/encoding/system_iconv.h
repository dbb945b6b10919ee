/*
 * system_iconv.h: conversion tables of the C library, where it has them.
 *
 * Module: text/encoding.
 */
#ifndef QRES_SYSTEM_ICONV_H
#define QRES_SYSTEM_ICONV_H

#include "text_encoding.h"

/* NULL if the system lacks the encoding. See platform_converter_close. */
void *system_iconv_open(const struct text_encoding *encoding, bool to_utf8);
/*
 * Appends the conversion of *text to `out`, up to the first sequence that
 * cannot be converted, which *text then begins with. 0 or QRES_E_MEMORY.
 */
int system_iconv_run(void *table, struct qres_cell *text,
                     struct qres_buffer *out);

#endif
