/*
 * hour_batch.h: hourly summaries of columns, as typed columns.
 *
 * Module: recorder/monitor. These are the rows of STREAM.hours, whose column
 * names and order are released.
 */
#ifndef QRESD_HOUR_BATCH_H
#define QRESD_HOUR_BATCH_H

#include "buffer.h"
#include "qres-files.h"
#include "watch_sensor.h"

#define HOUR_FIELD_COUNT 10

/* The fields that end in _s are seconds of the hour; -1 means never. */
extern const struct qres_field hour_fields[HOUR_FIELD_COUNT];

/* Zeroed is empty. */
struct hour_batch {
    /* An int64_t for each row; for the field `column`, Arrow's offsets. */
    struct qres_buffer values[HOUR_FIELD_COUNT];
    struct qres_buffer names;
    uint64_t row_count;
};

/*
 * Appends the summary of one column. `name` is its cell in a CSV header row.
 * Returns 0, or QRES_E_MEMORY and leaves the rows as they were.
 */
int hour_batch_add(struct hour_batch *batch, int64_t start_s,
                   struct qres_cell name, uint32_t decimals,
                   const struct sensor_hour *hour);
/* The columns, which are valid until the batch changes. */
void hour_batch_cells(const struct hour_batch *batch,
                      struct qres_cells cells[HOUR_FIELD_COUNT]);
/* Removes all rows. */
void hour_batch_free(struct hour_batch *batch);

#endif
