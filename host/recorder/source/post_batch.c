/*
 * post_batch.c: collects the series rows of a request, to store all or none.
 *
 * Module: recorder/source.
 */
#include "post_batch.h"

int post_batch_add(void *context, const struct series_row *row,
                   struct fault *fault) {
    struct post_batch *batch = context;
    const uint32_t *numbers;
    int result = series_index_add(&batch->series, NULL, row, &numbers, fault);

    if (result == QRES_OK) {
        result = row_batch_put(&batch->rows, row, fault);
    }
    batch->row_count += result == QRES_OK;
    return fault_code(fault, result);
}

/* An index without a budget left refuses exactly the series that it lacks. */
static uint32_t count_new_series(const struct series_index *posted,
                                 struct series_index *known) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < series_index_count(posted); i++) {
        struct series_budget exhausted = {0};
        struct series_field field = {0};
        struct series_row row = {.fields = &field, .field_count = 1};
        struct fault ignored = {0};
        const uint32_t *numbers;
        uint32_t key;
        uint32_t name;

        series_index_at(posted, i, &key, &name);
        row.key = name_table_at(&posted->keys, key);
        field.name = name_table_at(&posted->fields, name);
        count += series_index_add(known, &exhausted, &row, &numbers,
                                  &ignored) != QRES_OK;
    }
    return count;
}

static int put_in_stream(void *context, const struct series_row *row,
                         struct fault *fault) {
    struct source *source = context;
    struct series_row checked = *row;

    source_time_check_row(source, &checked, true);
    return stream_put_series(&source->stream, &checked, fault);
}

int post_batch_commit(const struct post_batch *batch, struct source *source,
                      struct fault *fault) {
    struct stream *stream = &source->stream;
    const struct series_budget *budget = stream->config.budget;
    uint32_t room = budget == NULL ? UINT32_MAX : budget->max - budget->count;

    if (series_index_count(&batch->series) > room &&
        count_new_series(&batch->series, &stream->series) > room) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the rows would exceed the limit of %u series; remove "
                         "key fields whose values keep changing, or raise "
                         "max-series",
                         (unsigned)(budget == NULL ? room : budget->max));
    }
    stream_note_input(stream);
    return row_batch_visit(&batch->rows, put_in_stream, source, fault);
}

void post_batch_free(struct post_batch *batch) {
    row_batch_free(&batch->rows);
    series_index_free(&batch->series);
}
