/*
 * series_record.h: rows as the payload of a record of the write-ahead log.
 *
 * Module: series/row. Spec: spec/series.md 2. A payload is a sequence of rows,
 * whose sequence numbers count on from the position of the record.
 */
#ifndef QRES_SERIES_RECORD_H
#define QRES_SERIES_RECORD_H

#include "series_row.h"

/* A row takes at most so many bytes. */
#define SERIES_RECORD_ROW_MAX                                                  \
    (SERIES_ROW_SIZE_MAX + SERIES_KEY_MAX + 16 * SERIES_FIELD_COUNT_MAX)

/* Zeroed for an empty payload. */
struct series_record_writer {
    int64_t time_ns; /* of the last row */
    size_t names_at; /* offset of the last list of field names; 0: none */
};

/*
 * Begins an empty payload with a note, which becomes durable atomically with
 * the rows. Returns 0 or QRES_E_MEMORY.
 */
int series_record_put_note(struct qres_buffer *payload, struct qres_cell note);
/* Empty if the payload has none. */
struct qres_cell series_record_note(struct qres_cell payload);
/* Appends a row. Returns 0, or QRES_E_MEMORY and changes nothing. */
int series_record_put(struct series_record_writer *writer,
                      struct qres_buffer *payload,
                      const struct series_row *row);
/*
 * Passes each row to `put`. Returns 0, QRES_E_DATA, QRES_E_MEMORY or the result
 * of `put`.
 */
int series_record_read(struct qres_cell payload, uint64_t first_sequence,
                       series_row_put *put, void *context, struct fault *fault);

#endif
