/*
 * radio_predictive_private.h: declarations that only this module uses.
 *
 * Module: radio/predictive. Other modules include radio_predictive.h.
 */
#ifndef QRES_HOST_RADIO_PREDICTIVE_PRIVATE_H
#define QRES_HOST_RADIO_PREDICTIVE_PRIVATE_H

#include "radio_predictive.h"

/* ==== Predictive link (predictive_link.c) ================================= */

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

/* ==== Predictive catalog (predictive_catalog.c) =========================== */

/* The link of a key frame or DIGEST frame, or NULL. */
const struct predictive_link *
predictive_catalog_find(const struct predictive_catalog *catalog,
                        struct qres_cell frame);

/* ==== Predictive device (predictive_device.c) ============================= */

/* Copies the link and starts a receiver. On an error the session is closed. */
int predictive_session_open(struct predictive_session *session,
                            struct qres_cell link, const char *time,
                            struct fault *fault);
void predictive_session_close(struct predictive_session *session);

/*
 * Decodes a frame. Returns a result of qres_stream_receiver_push(); the device
 * must have a session.
 */
int predictive_device_put(struct predictive_device *device,
                          struct qres_cell frame, int64_t now_us);
/*
 * Starts a new session with a key frame. If the frame is invalid, it returns
 * the error and the device is unchanged.
 */
int predictive_device_start(struct predictive_device *device,
                            const struct predictive_link *link,
                            const char *time, struct qres_cell frame,
                            int64_t now_us);

/* Also frees the struct; accepts NULL. */
void predictive_device_free(struct predictive_device *device);

#endif
