/*
 * series_losses.c: the rows that a read of a stream would lack.
 *
 * Module: store/series. Spec: spec/damage.md 5.
 */
#include "series_losses.h"
#include "store_series_private.h"

struct loss_search loss_search_of(const char *state, const char *stream,
                                  struct ns_range range) {
    return (struct loss_search){
        state, stream, segment_day(series_seconds(range.first)),
        .last_day = segment_day(series_seconds(range.last))};
}

int segment_list_report(const struct segment_list *list,
                        const struct loss_search *search,
                        struct damage_list *found) {
    int result = QRES_OK;

    for (size_t i = 0; i < list->missing.count && result == QRES_OK; i++) {
        const struct segment *segment = &list->missing.items[i];

        if (segment->last_day >= search->first_day &&
            segment->first_day <= search->last_day) {
            char *path = segment_path(list, segment);

            result =
                path == NULL
                    ? QRES_E_MEMORY
                    : ARRAY_PUSH(found, damage_report_of_missing(
                                            path + strlen(search->state) + 1));
            free(path);
        }
    }
    return result;
}

int series_losses_list(const struct series_snapshot *snapshot,
                       const struct loss_search *search,
                       struct damage_list *found, struct fault *fault) {
    for (size_t i = 0; i < snapshot->damage.count; i++) {
        const struct fault *error = &snapshot->damage.items[i];
        struct damage_report report;

        if (!damage_report_of_error(error, &report)) {
            return fault_set(fault, error->result, "%s", error->reason);
        }
        RETURN_IF_ERROR(ARRAY_PUSH(found, report));
    }
    if (snapshot->gap_count != 0) {
        RETURN_IF_ERROR(ARRAY_PUSH(
            found, damage_report_of_gap(search->stream, snapshot->gap_count)));
    }
    RETURN_IF_ERROR(segment_list_report(&snapshot->list, search, found));
    return stream_losses_list(search, found);
}

int series_losses_refuse(const char *state, const char *stream,
                         struct ns_range range, struct fault *fault) {
    const struct snapshot_request request = {state, stream, range,
                                             .logged_range = NO_SPAN};
    const struct loss_search search = loss_search_of(state, stream, range);
    struct series_snapshot snapshot = {0};
    struct damage_list losses = {0};
    int result = series_snapshot_open(&snapshot, &request, fault);

    if (result == QRES_OK) {
        result = series_losses_list(&snapshot, &search, &losses, fault);
    }
    if (result == QRES_OK && losses.count != 0) {
        result = damage_report_fail(&losses.items[0], fault);
    }
    series_snapshot_close(&snapshot);
    ARRAY_FREE(&losses);
    return fault_code(fault, result);
}
