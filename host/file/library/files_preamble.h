/*
 * files_preamble.h: the preamble of a text table as metadata.
 *
 * Module: file/library.
 */
#ifndef QRES_FILES_PREAMBLE_H
#define QRES_FILES_PREAMBLE_H

#include "qres-schema.h"
#include "source_format.h"
#include "table_encoding.h"

/* Zeroed: no preamble. All strings are UTF-8. */
struct files_preamble {
    struct qres_preamble known;
    struct qres_buffer text;
    struct qres_buffer strings; /* keys and values, each with its zero */
    ARRAY(struct qres_setting) settings;
    struct qres_buffer units; /* strings */
    ARRAY(size_t) unit_at;    /* [columns] offsets in `units` */
};

/* Fills a zeroed preamble; returns 0 or an error code. Free it in any case. */
int files_preamble_read(struct files_preamble *preamble, const struct input *in,
                        const struct source_format *source,
                        struct table_encoding *encoding);
/* The unit of a column in the units row, or "". */
const char *files_preamble_unit(const struct files_preamble *preamble,
                                uint32_t column);
void files_preamble_free(struct files_preamble *preamble);

#endif
