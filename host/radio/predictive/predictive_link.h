/*
 * predictive_link.h: turns the samples of a predictive stream into fields.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 2.
 */
#ifndef QRES_PREDICTIVE_LINK_H
#define QRES_PREDICTIVE_LINK_H

#include "series_row.h"
#include "telemetry.h"

#define PREDICTIVE_HEARTBEAT_MAX 65536 /* rows; they wait in memory */
#define PREDICTIVE_FIELD_MAX     (2 * QRES_STREAM_COLUMNS_MAX)
#define PREDICTIVE_NO_TIME       UINT32_MAX

/* Contains pointers into itself, so it is always allocated. */
struct predictive_link {
    struct telemetry_link wire;
    uint32_t column_count;
    uint32_t time_column; /* or PREDICTIVE_NO_TIME */
    /* Of each column's value, then of its status. */
    struct qres_buffer names[PREDICTIVE_FIELD_MAX];
    char within[QRES_STREAM_COLUMNS_MAX][32]; /* such as "within 0.05" */
};

/*
 * Parses the payload of a STREAM chunk. `time` names the timestamp column, or
 * is NULL. On an error, `*link` is NULL.
 */
int predictive_link_open(struct predictive_link **link,
                         struct qres_cell payload, const char *time,
                         struct fault *fault);
/* Accepts NULL. */
void predictive_link_close(struct predictive_link *link);

static inline struct qres_cell
predictive_link_payload(const struct predictive_link *link) {
    return (struct qres_cell){link->wire.payload, link->wire.payload_size};
}

/*
 * Writes a value and a status for each column but the timestamp, and returns
 * the number of fields. Bit i of `exact` is set if column i is exact.
 */
size_t predictive_link_fields(const struct predictive_link *link,
                              const uint8_t *samples, uint32_t exact,
                              struct series_field fields[PREDICTIVE_FIELD_MAX]);
/* Reads the timestamp column; false if its value is not a Unix time. */
bool predictive_link_time(const struct predictive_link *link,
                          const uint8_t *samples, int64_t *time_ns);
/* Bit i is set if field i of such a row is a value that is not exact. */
uint64_t predictive_row_approximate(const struct series_row *row);

#endif
