/*
 * arrow_type.c: maps Arrow format strings to kinds and logical types.
 *
 * Module: table/format.
 */
#include "arrow_data.h"
#include "table_format_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARROW_DAY_US        ((int64_t)86400 * 1000000)
#define ARROW_PRECISION_MAX 76
#define ARROW_SCALE_MAX     18

struct arrow_format {
    const char *text; /* a final colon is followed by the time zone */
    enum arrow_layout layout;
    uint8_t width;
    uint8_t kind;
    uint8_t logical;
    uint8_t time_unit;
    int64_t factor;
};

#define ARROW_PLAIN(text, width, kind)                                         \
    { text, ARROW_LAYOUT_SAME, width, kind, QRES_LOGICAL_PLAIN, 0, 1 }
#define ARROW_STRING(text, layout, width, logical)                             \
    {                                                                          \
        text, ARROW_LAYOUT_##layout, width, QRES_TEXT, QRES_LOGICAL_##logical, \
            0, 1                                                               \
    }
#define ARROW_TIME(text, width, kind, logical, unit, factor)                   \
    {                                                                          \
        text, ARROW_LAYOUT_SCALED, width, kind, QRES_LOGICAL_##logical,        \
            QRES_TIME_UNIT_##unit, factor                                      \
    }

/* The first format of a kind and logical type is their default. */
static const struct arrow_format arrow_formats[] = {
    ARROW_PLAIN("g", 8, QRES_F64),
    ARROW_PLAIN("f", 4, QRES_F32),
    ARROW_PLAIN("c", 1, QRES_I8),
    ARROW_PLAIN("s", 2, QRES_I16),
    ARROW_PLAIN("i", 4, QRES_I32),
    ARROW_PLAIN("l", 8, QRES_I64),
    ARROW_PLAIN("C", 1, QRES_U8),
    ARROW_PLAIN("S", 2, QRES_U16),
    ARROW_PLAIN("I", 4, QRES_U32),
    ARROW_PLAIN("L", 8, QRES_U64),
    {"n", ARROW_LAYOUT_NULL, 0, QRES_F64, QRES_LOGICAL_PLAIN, 0, 1},
    {"b", ARROW_LAYOUT_BITS, 0, QRES_U8, QRES_LOGICAL_BOOLEAN, 0, 1},
    {"e", ARROW_LAYOUT_HALF, 2, QRES_F32, QRES_LOGICAL_FLOAT16, 0, 1},
    ARROW_STRING("U", OFFSETS, 8, PLAIN),
    ARROW_STRING("u", OFFSETS, 4, PLAIN),
    ARROW_STRING("vu", VIEWS, ARROW_VIEW_SIZE, PLAIN),
    ARROW_STRING("Z", OFFSETS, 8, BINARY),
    ARROW_STRING("z", OFFSETS, 4, BINARY),
    ARROW_STRING("vz", VIEWS, ARROW_VIEW_SIZE, BINARY),
    ARROW_TIME("tss:", 8, QRES_TIME_US, PLAIN, S, 1000000),
    ARROW_TIME("tsm:", 8, QRES_TIME_US, PLAIN, MS, 1000),
    ARROW_TIME("tsu:", 8, QRES_TIME_US, PLAIN, US, 1),
    ARROW_TIME("tsn:", 8, QRES_TIME, PLAIN, NS, 1),
    ARROW_TIME("tdD", 4, QRES_TIME_US, DATE, NONE, ARROW_DAY_US),
    ARROW_TIME("tdm", 8, QRES_TIME_US, DATE, NONE, 1000),
    ARROW_TIME("tts", 4, QRES_I64, CLOCK, S, 1),
    ARROW_TIME("ttm", 4, QRES_I64, CLOCK, MS, 1),
    ARROW_TIME("ttu", 8, QRES_I64, CLOCK, US, 1),
    ARROW_TIME("ttn", 8, QRES_I64, CLOCK, NS, 1),
    ARROW_TIME("tDs", 8, QRES_I64, DURATION, S, 1),
    ARROW_TIME("tDm", 8, QRES_I64, DURATION, MS, 1),
    ARROW_TIME("tDu", 8, QRES_I64, DURATION, US, 1),
    ARROW_TIME("tDn", 8, QRES_I64, DURATION, NS, 1),
};
#define ARROW_FORMAT_COUNT (sizeof arrow_formats / sizeof *arrow_formats)

/* Reads up to `most` comma-separated numbers; returns 0 for any other text. */
static size_t parse_parameters(const char *text, uint64_t *out, size_t most) {
    for (size_t count = 0; count < most && *text >= '0' && *text <= '9';) {
        char *end;

        out[count++] = strtoull(text, &end, 10);
        if (*end != ',') {
            return *end == '\0' ? count : 0;
        }
        text = end + 1;
    }
    return 0;
}

/* "PRECISION,SCALE[,BITS]" */
static bool parse_decimal_type(const char *text, struct arrow_type *type) {
    uint64_t found[3] = {0, 0, 128};

    if (parse_parameters(text, found, 3) < 2 || found[0] == 0 ||
        found[0] > ARROW_PRECISION_MAX || found[1] > ARROW_SCALE_MAX ||
        (found[2] != 32 && found[2] != 64 && found[2] != 128 &&
         found[2] != 256)) {
        return false;
    }
    *type = (struct arrow_type){.layout = ARROW_LAYOUT_SCALED,
                                .width = (uint32_t)found[2] / 8,
                                .kind = QRES_I64,
                                .logical = QRES_LOGICAL_DECIMAL,
                                .factor = 1,
                                .precision = found[0],
                                .scale = found[1]};
    return true;
}

static bool parse_fixed_type(const char *text, struct arrow_type *type) {
    uint64_t size;

    if (parse_parameters(text, &size, 1) != 1 || size > INT32_MAX) {
        return false;
    }
    *type = (struct arrow_type){.layout = ARROW_LAYOUT_FIXED,
                                .width = (uint32_t)size,
                                .kind = QRES_TEXT,
                                .logical = QRES_LOGICAL_BINARY,
                                .factor = 1};
    return true;
}

bool arrow_type_parse(const char *format, struct arrow_type *type) {
    if (strncmp(format, "d:", 2) == 0) {
        return parse_decimal_type(format + 2, type);
    }
    if (strncmp(format, "w:", 2) == 0) {
        return parse_fixed_type(format + 2, type);
    }
    for (size_t i = 0; i < ARROW_FORMAT_COUNT; i++) {
        const struct arrow_format *known = &arrow_formats[i];
        size_t size = strlen(known->text);

        if (strncmp(format, known->text, size) == 0 &&
            (format[size] == '\0' || known->text[size - 1] == ':')) {
            *type = (struct arrow_type){
                .layout = known->layout,
                .width = known->width,
                .kind = known->kind,
                .logical = known->logical,
                .time_unit = known->time_unit,
                .factor = known->factor,
                .zone = format[size] != '\0' ? format + size : NULL};
            return true;
        }
    }
    return false;
}

const char *arrow_type_describe(const char *format) {
    static const char *const names[][2] = {
        {"+l", "list"},        {"+L", "large list"},
        {"+v", "list view"},   {"+w", "fixed-size list"},
        {"+s", "struct"},      {"+m", "map"},
        {"+u", "union"},       {"+r", "run-end encoded"},
        {"ti", "interval"},    {"d:", "decimal with a scale outside 0 to 18"},
        {"_pli128", "Int128"}, {"_plu128", "UInt128"}};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strncmp(format, names[i][0], strlen(names[i][0])) == 0) {
            return names[i][1];
        }
    }
    return "unknown";
}

bool arrow_type_is_index(const struct arrow_type *type) {
    return type->layout == ARROW_LAYOUT_SAME && batch_is_integer(type->kind);
}

bool arrow_type_is_verbatim(const struct arrow_type *type) {
    return type->layout == ARROW_LAYOUT_SAME ||
           (type->layout == ARROW_LAYOUT_SCALED && type->width == 8 &&
            type->factor == 1);
}

void arrow_type_format(uint64_t kind, const struct qres_logical *logical,
                       char format[ARROW_FORMAT_SIZE]) {
    uint64_t unit = logical->time_unit;

    if (logical->type == QRES_LOGICAL_DECIMAL) {
        unsigned precision =
            logical->precision != 0 ? (unsigned)logical->precision : 38;

        (void)snprintf(format, ARROW_FORMAT_SIZE, "d:%u,%u%s", precision,
                       (unsigned)logical->scale, precision > 38 ? ",256" : "");
        return;
    }
    if (batch_is_time(kind)) {
        uint64_t finest =
            kind == QRES_TIME ? QRES_TIME_UNIT_NS : QRES_TIME_UNIT_US;

        unit = unit == QRES_TIME_UNIT_NONE || unit > finest ? finest : unit;
    }
    format[0] = '\0';
    for (size_t i = 0; i < ARROW_FORMAT_COUNT && format[0] == '\0'; i++) {
        const struct arrow_format *known = &arrow_formats[i];

        if ((known->kind == kind ||
             (batch_is_time(known->kind) && batch_is_time(kind))) &&
            known->logical == logical->type &&
            (known->time_unit == 0 || known->time_unit == unit)) {
            (void)snprintf(format, ARROW_FORMAT_SIZE, "%s", known->text);
        }
    }
}

/* ---- integers in the byte order of the machine -------------------------- */

/* The offset of the least significant `part` bytes of an integer. */
static uint32_t low_bytes_at(uint32_t width, uint32_t part) {
    const uint16_t one = 1;

    return *(const uint8_t *)&one == 1 ? 0 : width - part;
}

bool arrow_integer_load(const uint8_t *at, uint32_t width, int64_t *value) {
    uint8_t again[32];

    if (width == 1) {
        *value = at[0] < 128 ? at[0] : at[0] - 256;
    } else if (width == 2) {
        int16_t narrow;

        memcpy(&narrow, at, sizeof narrow);
        *value = narrow;
    } else if (width == 4) {
        int32_t narrow;

        memcpy(&narrow, at, sizeof narrow);
        *value = narrow;
    } else {
        memcpy(value, at + low_bytes_at(width, 8), 8);
    }
    return width <= 8 || (arrow_integer_store(again, width, *value) &&
                          memcmp(again, at, width) == 0);
}

/* Divides an unsigned integer of 32-bit words; returns the remainder. */
static uint64_t divide_words(uint32_t *words, uint32_t count,
                             uint32_t divisor) {
    uint64_t rest = 0;

    for (uint32_t i = count; i-- > 0;) {
        rest = rest << 32 | words[i];
        words[i] = (uint32_t)(rest / divisor);
        rest %= divisor;
    }
    return rest;
}

bool arrow_decimal_load(const uint8_t *at, uint32_t width, uint32_t digits,
                        int64_t *value, bool *is_exact) {
    uint32_t words[8] = {0};
    uint32_t count = width / 4;
    uint64_t magnitude;
    uint64_t carry = 1;
    bool is_negative;
    bool fits = true;

    QRES_ASSERT(width == 16 || width == 32);
    for (uint32_t i = 0; i < count; i++) {
        size_t place = low_bytes_at(width, 4) == 0 ? i : count - 1 - i;

        memcpy(&words[i], at + 4 * place, 4);
    }
    is_negative = words[count - 1] >> 31 != 0;
    for (uint32_t i = 0; is_negative && i < count; i++, carry >>= 32) {
        carry += (uint32_t)~words[i];
        words[i] = (uint32_t)carry;
    }
    for (*is_exact = true; digits != 0;) {
        uint32_t divisor = 1;

        for (; digits != 0 && divisor < 1000000000; digits--) {
            divisor *= 10;
        }
        *is_exact &= divide_words(words, count, divisor) == 0;
    }
    for (uint32_t i = 2; i < count; i++) {
        fits &= words[i] == 0;
    }
    magnitude = (uint64_t)words[1] << 32 | words[0];
    fits &= magnitude <= (uint64_t)INT64_MAX + is_negative;
    magnitude = is_negative ? 0 - magnitude : magnitude;
    memcpy(value, &magnitude, sizeof *value);
    return fits;
}

bool arrow_integer_store(uint8_t *at, uint32_t width, int64_t value) {
    int64_t limit = width < 8 ? (int64_t)1 << (8 * width - 1) : 0;

    if (width < 8) {
        memcpy(at, (const uint8_t *)&value + low_bytes_at(8, width), width);
        return value >= -limit && value < limit;
    }
    if (width > 8) {
        memset(at, value < 0 ? 0xff : 0, width);
    }
    memcpy(at + low_bytes_at(width, 8), &value, 8);
    return true;
}
