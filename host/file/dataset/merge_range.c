/*
 * merge_range.c: the time range that a merge deletes or replaces.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1.
 */
#include "merge_private.h"

int merge_parse_range(struct merge_job *merge, const char *format,
                      struct qres_moment range[2]) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct fault *fault = &merge->fault;

    RETURN_IF_ERROR(
        selection_parse_bound("--from", plan->start, format, &range[0], fault));
    RETURN_IF_ERROR(
        selection_parse_bound("--to", plan->stop, format, &range[1], fault));
    if (plan->start != NULL && plan->stop != NULL &&
        range[0].has_zone == range[1].has_zone &&
        selection_compare_time(&range[0], &range[1]) >= 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the time range is empty; --to is exclusive and must "
                         "be later than --from");
    }
    return QRES_OK;
}

bool merge_range_overlaps(const struct qres_merge_plan *plan,
                          const struct qres_moment range[2],
                          const struct group_times *times) {
    const struct qres_moment clocks[] = {{.clock_ns = times->clocks_ns[0]},
                                         {.clock_ns = times->clocks_ns[1]}};
    const struct time_span *span = &times->span;

    return span->known != 0 &&
           (plan->start == NULL ||
            selection_compare_time(range[0].has_zone ? &span->last : &clocks[1],
                                   &range[0]) >= 0) &&
           (plan->stop == NULL ||
            selection_compare_time(
                range[1].has_zone ? &span->first : &clocks[0], &range[1]) < 0);
}
