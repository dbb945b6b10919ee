/*
 * series_trial.c: tells whether all rows of a request would fit the limits.
 *
 * Module: recorder/source. Posts and forwarded batches are stored whole or not
 * at all, so their new series are first counted against copies of the budgets.
 */
#include "recorder_source_private.h"

void series_trial_begin(struct series_trial *trial, struct stream *stream) {
    const struct series_budget *budget = stream->config.budget;

    QRES_ASSERT(budget->writer != NULL);
    *trial = (struct series_trial){
        .stream = stream, .budget = *budget, .quota = *budget->writer};
    trial->budget.writer = &trial->quota;
}

/* An index without a budget left refuses exactly the series that it lacks. */
int series_trial_put(void *context, const struct series_row *row,
                     struct fault *fault) {
    struct series_trial *trial = context;
    struct stream *stream = trial->stream;
    struct series_row one = {.key = row->key, .field_count = 1};
    struct series_budget exhausted = {0};
    struct fault excess = {0};
    struct fault ignored = {0};
    const uint32_t *numbers;

    for (size_t i = 0; i < row->field_count && excess.result == QRES_OK; i++) {
        one.fields = &row->fields[i];
        if (series_index_add(&stream->series, &exhausted, &one, &numbers,
                             &ignored) != QRES_OK) {
            (void)series_index_add(&trial->added, &trial->budget, &one,
                                   &numbers, &excess);
        }
    }
    if (excess.result == QRES_OK || stream_admit_recent(stream, row)) {
        return QRES_OK;
    }
    stream->config.budget->writer->has_refused |= trial->quota.has_refused;
    return fault_set(fault, excess.result, "%s", excess.reason);
}
