/*
 * batch_type.c: the type of a column, and single values of that type.
 *
 * Module: table/batch.
 */
#include "table_batch_private.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const struct {
    const char *name;
    uint8_t width;
    uint8_t page_type;
} batch_kinds[] = {[QRES_F64] = {"float64", 8, QRES_TYPE_F64},
                   [QRES_F32] = {"float32", 4, QRES_TYPE_F32},
                   [QRES_I8] = {"int8", 1, QRES_TYPE_I8},
                   [QRES_I16] = {"int16", 2, QRES_TYPE_I16},
                   [QRES_I32] = {"int32", 4, QRES_TYPE_I32},
                   [QRES_I64] = {"int64", 8, QRES_TYPE_I64},
                   [QRES_U8] = {"uint8", 1, QRES_TYPE_U8},
                   [QRES_U16] = {"uint16", 2, QRES_TYPE_U16},
                   [QRES_U32] = {"uint32", 4, QRES_TYPE_U32},
                   [QRES_U64] = {"uint64", 8, QRES_TYPE_U64},
                   [QRES_TEXT] = {"string", 0, QRES_TYPE_I64},
                   [QRES_TIME] = {"timestamp", 8, QRES_TYPE_I64},
                   [QRES_TIME_US] = {"timestamp", 8, QRES_TYPE_I64}};

unsigned batch_width(uint64_t kind) {
    QRES_ASSERT(kind <= QRES_TIME_US);
    return batch_kinds[kind].width;
}

enum qres_type batch_page_type(uint64_t kind) {
    QRES_ASSERT(kind <= QRES_TIME_US);
    return (enum qres_type)batch_kinds[kind].page_type;
}

uint64_t batch_kind_of_page(enum qres_type type) {
    uint64_t kind = 0;

    while (kind < QRES_TEXT && batch_page_type(kind) != type) {
        kind++;
    }
    return kind;
}

/* ---- types -------------------------------------------------------------- */

/* Seconds east of Greenwich of "+02:00"; 0 for any other text. */
static int32_t zone_offset(const char *zone) {
    int32_t seconds;

    if (strlen(zone) != 6 || (zone[0] != '+' && zone[0] != '-') ||
        strspn(zone + 1, "0123456789") != 2 || zone[3] != ':' ||
        strspn(zone + 4, "0123456789") != 2) {
        return 0;
    }
    seconds = ((zone[1] - '0') * 10 + zone[2] - '0') * 3600 +
              ((zone[4] - '0') * 10 + zone[5] - '0') * 60;
    return zone[0] == '-' ? -seconds : seconds;
}

struct batch_type batch_type_of(const struct qres_field *field,
                                const struct qres_logical *logical) {
    struct batch_type type = {.kind = (uint8_t)field->kind};

    if (field->zone != NULL) {
        type.has_zone = true;
        type.offset_s = zone_offset(field->zone);
        type.is_local = strcmp(field->zone, "UTC") != 0 &&
                        strcmp(field->zone, "Z") != 0 &&
                        strcmp(field->zone, "+00:00") != 0;
    }
    if (logical != NULL) {
        type.logical = (uint8_t)logical->type;
        type.time_unit = (uint8_t)logical->time_unit;
        type.precision = (uint8_t)logical->precision;
        type.scale = (uint8_t)logical->scale;
        type.has_nan = logical->has_nan != 0;
    }
    return type;
}

bool batch_type_fits(const struct batch_type *from,
                     const struct batch_type *to) {
    return from->kind == to->kind && from->logical == to->logical &&
           from->time_unit == to->time_unit && from->scale == to->scale &&
           from->precision <= to->precision && from->has_nan == to->has_nan;
}

unsigned batch_time_digits(const struct batch_type *type) {
    if (batch_is_time(type->kind)) {
        return type->kind == QRES_TIME ? 9 : 6;
    }
    return type->time_unit != 0 ? 3u * (type->time_unit - 1u) : 0;
}

const char *batch_type_name(const struct batch_type *type,
                            char out[BATCH_TYPE_NAME_SIZE]) {
    static const char *const logicals[] = {NULL,       "boolean", "date",
                                           "duration", "time",    "decimal",
                                           "binary",   "float16"};
    static const char *const units[] = {"", "[s]", "[ms]", "[us]", "[ns]"};
    unsigned unit = type->time_unit;

    if (type->logical == QRES_LOGICAL_DECIMAL) {
        (void)snprintf(out, BATCH_TYPE_NAME_SIZE, "decimal(%u, %u)",
                       (unsigned)type->precision, (unsigned)type->scale);
        return out;
    }
    if (type->logical == QRES_LOGICAL_DATE) {
        unit = QRES_TIME_UNIT_NONE;
    } else if (unit == QRES_TIME_UNIT_NONE && batch_is_time(type->kind)) {
        unit = batch_time_digits(type) / 3 + 1;
    }
    (void)snprintf(out, BATCH_TYPE_NAME_SIZE, "%s%s",
                   type->logical != QRES_LOGICAL_PLAIN
                       ? logicals[type->logical]
                       : batch_kinds[type->kind].name,
                   units[unit]);
    return out;
}

/* ---- values ------------------------------------------------------------- */

/* The caller's values need not be aligned. */
#define BATCH_LOAD(type)                                                       \
    for (size_t i = 0; i < count; i++) {                                       \
        type value;                                                            \
                                                                               \
        memcpy(&value, bytes + i * sizeof value, sizeof value);                \
        cells[i] = (int64_t)value;                                             \
    }

void batch_load(uint64_t kind, const void *values, size_t count,
                int64_t *cells) {
    const uint8_t *bytes = values;

    QRES_ASSERT(kind != QRES_TEXT);
    switch (kind) {
    case QRES_I8:
        BATCH_LOAD(int8_t)
        break;
    case QRES_I16:
        BATCH_LOAD(int16_t)
        break;
    case QRES_I32:
        BATCH_LOAD(int32_t)
        break;
    case QRES_U8:
        BATCH_LOAD(uint8_t)
        break;
    case QRES_U16:
        BATCH_LOAD(uint16_t)
        break;
    case QRES_U32:
    case QRES_F32:
        BATCH_LOAD(uint32_t)
        break;
    default:
        memcpy(cells, values, count * sizeof *cells);
    }
}

#define BATCH_STORE(type)                                                      \
    for (size_t i = 0; i < count; i++) {                                       \
        type value = (type)cells[i];                                           \
                                                                               \
        memcpy(bytes + i * sizeof value, &value, sizeof value);                \
    }

void batch_store(uint64_t kind, const int64_t *cells, size_t count,
                 void *values) {
    uint8_t *bytes = values;

    QRES_ASSERT(kind != QRES_TEXT);
    switch (batch_width(kind)) {
    case 1:
        BATCH_STORE(uint8_t)
        break;
    case 2:
        BATCH_STORE(uint16_t)
        break;
    case 4:
        BATCH_STORE(uint32_t)
        break;
    default:
        memcpy(values, cells, count * sizeof *cells);
    }
}

struct series_value batch_value_at(const struct batch_type *type,
                                   const struct qres_cells *cells,
                                   uint64_t row) {
    const uint8_t *bytes = cells->values;
    struct series_value value = {.type = SERIES_NULL};

    if (!batch_is_present(cells, row)) {
        return value;
    }
    if (type->kind == QRES_TEXT) {
        value.type = SERIES_STRING;
        value.text.text = bytes + cells->offsets[row];
        value.text.size =
            (size_t)(cells->offsets[row + 1] - cells->offsets[row]);
        return value;
    }
    bytes += row * batch_width(type->kind);
    if (type->kind == QRES_F32) {
        float narrow;

        memcpy(&narrow, bytes, sizeof narrow);
        value.real = (double)narrow;
    } else if (type->kind == QRES_F64) {
        memcpy(&value.real, bytes, sizeof value.real);
    } else {
        batch_load(type->kind, bytes, 1, &value.integer);
    }
    if (batch_is_real(type->kind)) {
        if (isnan(value.real) && !type->has_nan) {
            return NULL_VALUE;
        }
        value.type = SERIES_FLOAT;
    } else if (type->kind == QRES_U64 && value.integer < 0) {
        value.type = SERIES_UNSIGNED;
    } else if (batch_is_time(type->kind) && value.integer == INT64_MIN) {
        return NULL_VALUE;
    } else {
        value.type = SERIES_INTEGER;
    }
    return value;
}
