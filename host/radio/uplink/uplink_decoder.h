/*
 * uplink_decoder.h: decodes one data frame, without knowledge of others.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 2 to 4.
 */
#ifndef QRES_UPLINK_DECODER_H
#define QRES_UPLINK_DECODER_H

#include "uplink_schema.h"

#define UPLINK_FRAME_MAX     255 /* bytes */
#define UPLINK_ROW_COUNT_MAX 255 /* of a frame */
#define UPLINK_SUM_COUNT     8   /* of the parity */
#define UPLINK_MISSING       INT32_MIN

struct uplink_rows {
    uint32_t number;      /* of the first row since boot, or its low bits */
    unsigned number_bits; /* 8 to 15, or 32 if the frame is marked */
    uint32_t age;         /* of the last row when it was sent, in periods */
    size_t count;
    /* Oldest row first; a row has the schema's number of columns. */
    int32_t values[UPLINK_ROW_COUNT_MAX * UPLINK_COLUMN_COUNT_MAX];
};

/* The number after which the sequence of a schema with parity wraps. */
unsigned uplink_sequence_count(const struct uplink_schema *schema);

/* Whether a frame of this schema contains parity instead of rows. */
bool uplink_is_parity(const struct uplink_schema *schema,
                      struct qres_cell frame);

/* Whether it is a schema frame, which contains only the hash of a schema. */
bool uplink_is_schema_frame(struct qres_cell frame, uint32_t *hash);

/*
 * Returns 0, QRES_E_DATA if no sender produces this data frame for the schema,
 * or QRES_E_CHECKSUM if it is well formed but has a wrong checksum.
 */
int uplink_decode(const struct uplink_schema *schema, struct qres_cell frame,
                  struct uplink_rows *rows);

#endif
