/*
 * uplink_schema.h: the schema of qres_uplink.h frames, and its formatter.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_HOST_UPLINK_SCHEMA_H
#define QRES_HOST_UPLINK_SCHEMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fault;
struct qres_buffer;

/* ==== Uplink schema (uplink_schema.c) ===================================== */

/*
 * Parses the schema that a sensor and its receivers share. Spec: spec/uplink.md
 * 1.
 */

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
    bool splits;   /* `:split`: the sender reports all dropped rows */
    int64_t period_ns;
    int64_t silence_ns;  /* `:silence:`: between two data frames; 0: unknown */
    bool has_clock;      /* a column named `time` gives each row its time */
    size_t clock_column; /* its index */
    size_t column_count;
    struct uplink_column columns[UPLINK_COLUMN_COUNT_MAX];
};

static inline bool uplink_is_clock(const struct uplink_schema *schema,
                                   size_t column) {
    return schema->has_clock && column == schema->clock_column;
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

/* ==== Uplink formatter (uplink_formatter.c) =============================== */

/*
 * Generates a payload formatter for LoRaWAN consoles. Spec: spec/uplink.md 1 to
 * 4.
 */

/*
 * Appends an ECMAScript 5.1 `decodeUplink` for these schema texts. Returns 0,
 * QRES_E_MEMORY, or QRES_E_ARG if a schema is invalid, two of them collide or
 * the script would be too large. On error the size of `out` is unchanged.
 */
int uplink_formatter_write(const char *const *texts, size_t count,
                           struct qres_buffer *out, struct fault *fault);

#endif
