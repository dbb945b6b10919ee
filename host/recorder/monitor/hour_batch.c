/*
 * hour_batch.c: hourly summaries of columns, as typed columns.
 *
 * Module: recorder/monitor.
 */
#include "hour_batch.h"

#define NAME_FIELD 1

const struct qres_field hour_fields[HOUR_FIELD_COUNT] = {
    {.name = "time", .kind = QRES_TIME_US},
    {.name = "column", .kind = QRES_TEXT},
    {.name = "decimals", .kind = QRES_I64},
    {.name = "readings", .kind = QRES_I64},
    {.name = "sum", .kind = QRES_I64},
    {.name = "last", .kind = QRES_I64},
    {.name = "first_s", .kind = QRES_I64},
    {.name = "last_s", .kind = QRES_I64},
    {.name = "change_s", .kind = QRES_I64},
    {.name = "same_s", .kind = QRES_I64}};

/* A typed string has no CSV quotes and cannot contain a NUL byte. */
static int put_name(struct qres_buffer *names, struct qres_cell name) {
    size_t quote = name.size >= 2 && name.text[0] == '"' &&
                   name.text[name.size - 1] == '"';
    int result = QRES_OK;

    for (size_t i = quote; i < name.size - quote && result == QRES_OK; i++) {
        result = qres_buffer_put(names, &name.text[i], name.text[i] != '\0');
        i += quote != 0 && name.text[i] == '"' && name.text[i + 1] == '"';
    }
    return result;
}

static int put_values(struct hour_batch *batch,
                      const int64_t values[HOUR_FIELD_COUNT]) {
    static const int64_t first_offset = 0;
    int result = QRES_OK;

    if (batch->values[NAME_FIELD].size == 0) {
        result = qres_buffer_put(&batch->values[NAME_FIELD], &first_offset,
                                 sizeof first_offset);
    }
    for (size_t i = 0; i < HOUR_FIELD_COUNT && result == QRES_OK; i++) {
        result = qres_buffer_put(&batch->values[i], &values[i], sizeof *values);
    }
    return result;
}

int hour_batch_add(struct hour_batch *batch, int64_t start_s,
                   struct qres_cell name, uint32_t decimals,
                   const struct sensor_hour *hour) {
    const struct hour_batch before = *batch;
    int result = put_name(&batch->names, name);
    const int64_t values[HOUR_FIELD_COUNT] = {
        start_s * 1000000,
        (int64_t)batch->names.size,
        decimals,
        hour->count,
        hour->sum,
        hour->last,
        hour->first_s,
        hour->last_s,
        hour->changes ? (int64_t)hour->change_s : -1,
        hour->same_s};

    if (result == QRES_OK && put_values(batch, values) == QRES_OK) {
        batch->row_count++;
        return QRES_OK;
    }
    batch->names.size = before.names.size;
    for (size_t i = 0; i < HOUR_FIELD_COUNT; i++) {
        batch->values[i].size = before.values[i].size;
    }
    return QRES_E_MEMORY;
}

void hour_batch_cells(const struct hour_batch *batch,
                      struct qres_cells cells[HOUR_FIELD_COUNT]) {
    const void *names = batch->names.data;

    for (size_t i = 0; i < HOUR_FIELD_COUNT; i++) {
        cells[i] = (struct qres_cells){.values = batch->values[i].data};
    }
    cells[NAME_FIELD].offsets = cells[NAME_FIELD].values;
    cells[NAME_FIELD].values = names != NULL ? names : "";
}

void hour_batch_free(struct hour_batch *batch) {
    for (size_t i = 0; i < HOUR_FIELD_COUNT; i++) {
        qres_buffer_free(&batch->values[i]);
    }
    qres_buffer_free(&batch->names);
    batch->row_count = 0;
}
