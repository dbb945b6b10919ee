/*
 * row_sorter.c: a stage that sorts rows by time, in bounded memory.
 *
 * Module: query/engine.
 */
#include "row_sink.h"
#include "value_math.h"

#include <stdlib.h>
#include <string.h>

static int select_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    struct row_sorter *sorter = (struct row_sorter *)sink;
    struct row_sink *next = sorter->output.sink;

    sorter->key_row_count = 0;
    sorter->key = name_table_add(&sorter->keys, key);
    return sorter->key == NAME_NONE ? QRES_E_MEMORY
                                    : next->select_key(next, key, is_wanted);
}

/* A record has the values, their strings and the time. */
static int put_row(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values) {
    struct row_sorter *sorter = (struct row_sorter *)sink;
    size_t count = sorter->value_count;
    struct query_control *control = sorter->output.control;
    const struct queued_row row = {
        .time_ns = sorter->is_descending ? -1 - time_ns : time_ns,
        .rank = sorter->rank,
        .origin = sorter->key,
        .size = (uint32_t)(values_size(values, count) + sizeof time_ns)};

    sorter->record.size = 0;
    if (qres_buffer_put(&sorter->record, NULL, row.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    values_copy(values, count, (void *)sorter->record.data);
    memcpy(sorter->record.data + row.size - sizeof time_ns, &time_ns,
           sizeof time_ns);
    sorter->key_row_count++;
    sorter->size += sizeof row + row.size;
    if (control->spill_max != 0 &&
        sorter->size > ROW_QUEUE_BUDGET + control->spill_max) {
        return fault_set(
            &control->fault, QRES_E_LIMIT,
            "the rows to sort exceed the limit of %llu bytes; select a shorter "
            "time range or fewer columns, or remove GROUP BY",
            (unsigned long long)(ROW_QUEUE_BUDGET + control->spill_max));
    }
    return row_queue_add(&sorter->queue, row, sorter->record.data,
                         &control->fault);
}

static int queue_original(struct row_sink *sink,
                          const struct original_row *row) {
    struct row_sorter *sorter = (struct row_sorter *)sink;
    const struct queued_row queued = {
        .time_ns = row->time_ns,
        .rank =
            row->snapshot | (row->origin == ORIGINAL_SERIES ? RANK_SERIES : 0),
        .origin = row->origin,
        .size = (uint32_t)row->bytes.size};

    sorter->size += sizeof queued + queued.size;
    return row_queue_add(&sorter->queue, queued, row->bytes.text,
                         &sorter->output.control->fault);
}

static struct ns_range find_needed(struct row_sink *sink) {
    const struct row_sorter *sorter = (struct row_sorter *)sink;

    return sorter->key_row_count < sorter->output.key_limit ? ALL_TIME
                                                            : NO_SPAN;
}

struct row_request row_sorter_open(struct row_sorter *sorter,
                                   const struct row_request *output,
                                   bool is_descending) {
    struct row_request input = *output;

    *sorter = (struct row_sorter){
        .sink = {.select_key = select_key,
                 .put_row = put_row,
                 .put_original =
                     output->sink->put_original != NULL ? queue_original : NULL,
                 .find_needed = output->key_limit != 0 ? find_needed : NULL},
        .output = *output,
        .value_count = output->fields == NULL ? 0 : output->fields->count,
        .is_descending = is_descending};
    input.sink = &sorter->sink;
    input.rollup_parts = 0;
    return input;
}

static int pass_row(struct row_sorter *sorter, const uint8_t *bytes) {
    struct row_sink *next = sorter->output.sink;
    size_t count = sorter->value_count;
    struct series_value *values;
    size_t at = count * sizeof *values;
    int64_t time_ns;

    sorter->record.size = 0;
    if (qres_buffer_put(&sorter->record, bytes, at) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    values = (void *)sorter->record.data;
    for (size_t i = 0; i < count; i++) {
        if (values[i].type == SERIES_STRING) {
            values[i].text.text = bytes + at;
            at += values[i].text.size;
        }
    }
    memcpy(&time_ns, bytes + at, sizeof time_ns);
    return next->put_row(next, time_ns, values);
}

int row_sorter_group(struct row_sorter *sorter, const uint32_t *order) {
    struct query_control *control = sorter->output.control;
    uint32_t *ranks = calloc((size_t)sorter->keys.count + 1, sizeof *ranks);
    struct row_queue grouped = {0};
    const struct queued_row *row;
    const uint8_t *bytes;
    int result = QRES_OK;

    if (ranks == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < sorter->keys.count; i++) {
        ranks[order[i]] = i;
    }
    while (result == QRES_OK &&
           (row = row_queue_peek(&sorter->queue, &bytes)) != NULL) {
        struct queued_row ranked = *row;

        ranked.time_ns = ranks[row->origin];
        result = row_queue_add(&grouped, ranked, bytes, &control->fault);
        if (result == QRES_OK) {
            result = row_queue_pop(&sorter->queue, &control->fault);
        }
        if (result == QRES_OK) {
            result = query_control_step(control);
        }
    }
    row_queue_free(&sorter->queue);
    sorter->queue = grouped;
    free(ranks);
    return result;
}

int row_sorter_flush(struct row_sorter *sorter) {
    return row_sorter_flush_to(sorter, INT64_MAX, UINT32_MAX);
}

int row_sorter_flush_to(struct row_sorter *sorter, int64_t time_ns,
                        uint32_t rank) {
    struct row_sink *next = sorter->output.sink;
    const struct queued_row *row;
    const uint8_t *bytes;
    uint32_t key = NAME_NONE;
    bool is_wanted = false;
    int result = QRES_OK;

    while (result == QRES_OK && !next->is_complete &&
           (row = row_queue_peek(&sorter->queue, &bytes)) != NULL &&
           (row->time_ns < time_ns ||
            (row->time_ns == time_ns && row->rank <= rank))) {
        if (next->put_original != NULL) {
            const struct original_row original = {row->time_ns,
                                                  row->rank & ~RANK_SERIES,
                                                  row->origin,
                                                  {bytes, row->size}};

            result = next->put_original(next, &original);
        } else if (row->origin != key) {
            key = row->origin;
            result = next->select_key(next, name_table_at(&sorter->keys, key),
                                      &is_wanted);
        }
        if (result == QRES_OK && is_wanted) {
            result = pass_row(sorter, bytes);
        }
        if (result == QRES_OK) {
            sorter->size -= sizeof *row + row->size;
            result =
                row_queue_pop(&sorter->queue, &sorter->output.control->fault);
        }
    }
    return result;
}

void row_sorter_close(struct row_sorter *sorter) {
    row_queue_free(&sorter->queue);
    name_table_free(&sorter->keys);
    qres_buffer_free(&sorter->record);
}
