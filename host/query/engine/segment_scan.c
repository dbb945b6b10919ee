/*
 * segment_scan.c: passes the rows of segments and the log to a stage.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"
#include "row_sink.h"
#include "series_cursor.h"
#include "series_run.h"

#define STEP_GROWTH 4

struct stage_scan {
    const struct row_request *request;
    const struct time_ranges *times;
    bool is_newest_first;
    struct series_cursor *cursor;
    struct series_value *values;
};

static int pass_times(const struct stage_scan *scan, struct ns_range rest) {
    while (!ns_range_is_empty(rest)) {
        const struct series_run *run;
        struct ns_range same;
        bool is_inside = time_ranges_find(scan->times, rest.first, &same);
        struct ns_range part = ns_range_take(
            &rest, (uint64_t)same.last - (uint64_t)rest.first, false);

        series_cursor_seek(scan->cursor, is_inside ? part : NO_SPAN);
        while ((run = series_cursor_run(scan->cursor)) != NULL) {
            RETURN_IF_ERROR(
                row_request_put_run(scan->request, run, scan->values));
            RETURN_IF_ERROR(query_control_check(scan->request->control));
        }
    }
    return scan->request->control->fault.result;
}

static int pass_key(const struct stage_scan *scan,
                    const struct series_key *key) {
    struct row_sink *sink = scan->request->sink;
    struct ns_range rest = key->times;
    uint64_t width =
        ((uint64_t)rest.last - (uint64_t)rest.first) / key->row_count;
    bool is_wanted = time_ranges_overlap(scan->times, rest);

    if (is_wanted) {
        RETURN_IF_ERROR(sink->select_key(sink, key->text, &is_wanted));
    }
    if (!is_wanted || sink->find_needed == NULL) {
        return is_wanted ? pass_times(scan, rest)
                         : query_control_step(scan->request->control);
    }
    for (;;) {
        rest = ns_range_clip(rest, sink->find_needed(sink));
        if (ns_range_is_empty(rest)) {
            return QRES_OK;
        }
        RETURN_IF_ERROR(pass_times(
            scan, ns_range_take(&rest, width, scan->is_newest_first)));
        width = width < UINT64_MAX / STEP_GROWTH ? STEP_GROWTH * width + 1
                                                 : UINT64_MAX;
    }
}

static bool skip_damage(void *context, struct segment_reader *reader,
                        const struct fault *damage, uint64_t row_count) {
    const struct row_request *request = ((struct stage_scan *)context)->request;

    (void)reader;
    (void)row_count;
    if (request->damage == NULL) {
        return query_check_error(request->control, damage, NULL, NULL) ==
               QRES_OK;
    }
    (void)fault_set(request->damage, damage->result, "%s", damage->reason);
    return true;
}

int segment_scan(const struct series_sources *sources,
                 const struct time_ranges *times, bool is_newest_first,
                 const struct row_request *request) {
    struct fault *fault = &request->control->fault;
    struct series_selection selection = {.sources = *sources,
                                         .fields = request->fields,
                                         .tags = request->tags,
                                         .tag_count = request->tag_count,
                                         .older = request->older,
                                         .on_damage = skip_damage};
    struct stage_scan scan = {
        .request = request,
        .times = times,
        .is_newest_first = is_newest_first,
        .values =
            calloc((size_t)request->fields->count + 1, sizeof *scan.values)};
    struct ns_range rest = time_ranges_span(times);

    if (scan.values == NULL) {
        return QRES_E_MEMORY;
    }
    selection.context = &scan;
    while (fault->result == QRES_OK && time_ranges_overlap(times, rest)) {
        const struct series_key *key;

        selection.range = series_take_period(sources, &rest, is_newest_first);
        if (!time_ranges_overlap(times, selection.range)) {
            continue;
        }
        (void)series_cursor_open(&scan.cursor, &selection, fault);
        while ((key = series_cursor_key(scan.cursor)) != NULL) {
            (void)fault_code(fault, pass_key(&scan, key));
        }
        series_cursor_close(scan.cursor);
    }
    free(scan.values);
    return fault->result;
}
