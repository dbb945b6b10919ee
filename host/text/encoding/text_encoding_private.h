/*
 * text_encoding_private.h: declarations that only this module uses.
 *
 * Module: text/encoding. Other modules include text_encoding.h.
 */
#ifndef QRES_HOST_TEXT_ENCODING_PRIVATE_H
#define QRES_HOST_TEXT_ENCODING_PRIVATE_H

#include "text_encoding.h"

/* ==== Text encoding (text_encoding.c) ===================================== */

/*
 * Appends UTF-8 to `out` in a legacy encoding, without applying its layer.
 * Returns QRES_E_DATA, and names the character, if the encoding lacks one.
 */
int text_from_utf8(struct text_converter *converter, struct qres_cell text,
                   struct qres_buffer *out, struct fault *fault);

/* ==== System iconv (system_iconv.c) ======================================= */

/* Conversion tables of the C library, where it has them. */

/* NULL if the system lacks the encoding. See platform_converter_close. */
void *system_iconv_open(const struct text_encoding *encoding, bool to_utf8);
/*
 * Appends the conversion of *text to `out`, up to the first sequence that
 * cannot be converted, which *text then begins with. 0 or QRES_E_MEMORY.
 */
int system_iconv_run(void *table, struct qres_cell *text,
                     struct qres_buffer *out);

#endif
