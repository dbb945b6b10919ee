/*
 * uplink_schema.h: parses the schema that a sensor and its receivers share.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.
 */
#ifndef QRES_UPLINK_SCHEMA_H
#define QRES_UPLINK_SCHEMA_H

#include "series_row.h"

#define UPLINK_COLUMN_COUNT_MAX 32
#define UPLINK_NAME_MAX         63   /* bytes of a column name */
#define UPLINK_SCHEMA_MAX       4095 /* bytes of the text */
#define UPLINK_GROUP_MAX        8    /* data frames per parity frame */
#define UPLINK_SCALE_MAX        56   /* of `reach` and `scale` */
#define UPLINK_WEIGHT_ONE       1024

/* The initial model of a column. */
struct uplink_prior {
    int32_t centre;
    int32_t reach;      /* scale index of the first row's residual */
    int32_t scale;      /* scale index of the second row's residual */
    int32_t weights[2]; /* of the last change and the one before it */
    int32_t other;      /* an earlier column, counted from 0 */
    int32_t other_weight;
};

struct uplink_column {
    char name[UPLINK_NAME_MAX + 1];
    uint32_t divisor;    /* 1 unless the entry has `/` */
    uint32_t multiplier; /* 1 unless the entry has `*` */
    struct uplink_prior prior;
};

struct uplink_schema {
    char text[UPLINK_SCHEMA_MAX + 1];
    uint32_t hash; /* of the text */
    uint8_t check; /* the first byte of its frames; never 0 */
    uint8_t group; /* data frames per parity frame; 0: no parity */
    int64_t period_ns;
    bool has_clock;      /* a column named `time` gives each row its time */
    size_t clock_column; /* its index */
    size_t column_count;
    struct uplink_column columns[UPLINK_COLUMN_COUNT_MAX];
};

static inline bool uplink_is_clock(const struct uplink_schema *schema,
                                   size_t column) {
    return schema->has_clock && column == schema->clock_column;
}

/* The first byte of the frames of the schema with this hash. */
static inline uint8_t uplink_check_byte(uint32_t hash) {
    return hash >> 24 != 0 ? (uint8_t)(hash >> 24) : 1;
}

/* Returns 0, or QRES_E_ARG with the offending entry and a remedy in `fault`. */
int uplink_schema_parse(const char *text, struct uplink_schema *schema,
                        struct fault *fault);

/*
 * Checks texts that are used together. Returns 0, or QRES_E_ARG if one is
 * invalid or two different ones have the same check byte.
 */
int uplink_schema_check_all(const char *const *texts, size_t count,
                            struct fault *fault);

/* A value in its real unit: a float if the column has a divisor. */
struct series_value uplink_column_value(const struct uplink_column *column,
                                        int32_t value);

#endif
