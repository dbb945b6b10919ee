/*
 * arrow_type.h: maps Arrow format strings to kinds and logical types.
 *
 * Module: table/format. The mapping is listed in docs/reference/data-types.md.
 */
#ifndef QRES_ARROW_TYPE_H
#define QRES_ARROW_TYPE_H

#include "batch_type.h"

#define ARROW_FORMAT_SIZE 32 /* holds any format without its time zone */
#define ARROW_VIEW_SIZE   16
#define ARROW_INLINE_MAX  12 /* bytes of a string inside its view */

enum arrow_layout {
    ARROW_LAYOUT_NULL,    /* no buffers */
    ARROW_LAYOUT_BITS,    /* one bit per value */
    ARROW_LAYOUT_SAME,    /* the bytes of the kind */
    ARROW_LAYOUT_HALF,    /* binary16 */
    ARROW_LAYOUT_SCALED,  /* a signed integer; times `factor` it is an int64 */
    ARROW_LAYOUT_OFFSETS, /* strings delimited by offsets */
    ARROW_LAYOUT_VIEWS,   /* string views */
    ARROW_LAYOUT_FIXED    /* strings of one size */
};

struct arrow_type {
    enum arrow_layout layout;
    uint32_t width; /* bytes of a value, an offset or a view in Arrow */
    uint64_t kind;  /* enum qres_kind */
    uint64_t logical;
    uint64_t time_unit;
    int64_t factor;
    uint64_t precision;
    uint64_t scale;
    const char *zone; /* points into the format; NULL: none */
};

/* Returns false if no column can hold the type. */
bool arrow_type_parse(const char *format, struct arrow_type *type);
/* Names a type that arrow_type_parse rejects, such as "list". */
const char *arrow_type_describe(const char *format);
bool arrow_type_is_index(const struct arrow_type *type);
/* Whether the values have the same bytes in Arrow and in cells. */
bool arrow_type_is_verbatim(const struct arrow_type *type);

/*
 * The format of a column that was not written from Arrow. That of a timestamp
 * ends with the colon before the zone.
 */
void arrow_type_format(uint64_t kind, const struct qres_logical *logical,
                       char format[ARROW_FORMAT_SIZE]);

/* Signed integers of 1 to 32 bytes. They return false if the value is lost. */
bool arrow_integer_load(const uint8_t *at, uint32_t width, int64_t *value);
bool arrow_integer_store(uint8_t *at, uint32_t width, int64_t value);

static inline bool arrow_bit(const uint8_t *bits, uint64_t index) {
    return (bits[index / 8] >> (index % 8) & 1) != 0;
}

#endif
