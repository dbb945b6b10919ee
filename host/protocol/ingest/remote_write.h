/*
 * remote_write.h: parses Prometheus remote write requests.
 *
 * Module: protocol/ingest. As in InfluxDB 1.8, a sample becomes a row with the
 * field `value`. Its metric is the measurement, and all labels are tags.
 */
#ifndef QRES_HOST_REMOTE_WRITE_H
#define QRES_HOST_REMOTE_WRITE_H

#include "store_row.h"

/* Zeroed for each request. */
struct remote_write {
    struct series_builder builder; /* has the labels of the current series */
    struct qres_cell measurement;
    struct qres_cell key;
    struct qres_cell unread; /* of that series */
    struct qres_cell after;  /* of the request */
    struct series_field field;
};

/*
 * Checks the structure of a decompressed request. Returns 0, QRES_E_DATA, or
 * QRES_E_VERSION for remote write 2.0.
 */
int remote_write_check(struct qres_cell request, struct fault *fault);
/*
 * Reads the next item of a checked request, until `rest` is empty. The row has
 * no field unless the item is a finite sample. The outputs are valid until the
 * next call. Returns 0, QRES_E_MEMORY, or QRES_E_DATA or QRES_E_LIMIT for one
 * sample that cannot be stored.
 */
int remote_write_next(struct remote_write *parser, struct qres_cell *rest,
                      struct qres_cell *measurement, struct series_row *row,
                      struct fault *fault);
void remote_write_free(struct remote_write *parser);

#endif
