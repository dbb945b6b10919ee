/*
 * value_spans.c: the periods for which the values of a series held.
 *
 * Module: query/engine. Spec: spec/recorder.md 6.1. Rollups weight readings
 * equally, so this always reads the rows.
 */
#include "value_spans.h"

#include <math.h>
#include <string.h>

#include "base_json.h"
#include "value_math.h"

#define MS_NS          INT64_C(1000000)
#define STATE_TEXT_MAX 255 /* bytes of a state */
#define SUMMARY_COUNT  8   /* per step, besides that of all other states */

/* A span with the memory of its text. */
struct owned_span {
    struct value_span span;
    double area; /* the integral of the differences from its first number */
    uint8_t text[STATE_TEXT_MAX];
};

struct span_scan {
    struct row_sink sink;
    const struct span_request *request;
    bool has_state_field;
    int64_t last_ns;          /* of the newest reading; INT64_MIN: none */
    struct owned_span period; /* of that reading's value */
    struct owned_span summaries[SUMMARY_COUNT + 1];
    size_t summary_count;
    int64_t step_end_ms; /* of the summaries */
};

static int64_t divide_down(int64_t value, int64_t divisor) {
    return value / divisor - (value % divisor < 0);
}

static void assign_span(struct owned_span *owned,
                        const struct value_span *span) {
    owned->span = *span;
    owned->area = 0;
    if (span->value.type == SERIES_STRING) {
        owned->span.value.text.text =
            memcpy(owned->text, span->value.text.text, span->value.text.size);
    }
}

/* ---- summaries ---------------------------------------------------------- */

static void flush_summaries(struct span_scan *scan) {
    for (size_t i = 0; i < scan->summary_count; i++) {
        struct value_span *span = &scan->summaries[i].span;

        if (span->value.type == SERIES_FLOAT && span->held_ms != 0) {
            double mean = span->value.real +
                          scan->summaries[i].area / (double)span->held_ms;

            span->value.real = mean > span->max    ? span->max
                               : mean >= span->min ? mean
                                                   : span->min;
        }
        scan->request->put(scan->request->context, span);
    }
    scan->summary_count = 0;
}

static void extend_summary(struct owned_span *summary,
                           const struct value_span *period) {
    struct value_span *span = &summary->span;

    span->end_ms = period->end_ms;
    span->held_ms += period->held_ms;
    span->count += period->count;
    if (span->value.type == SERIES_FLOAT) {
        span->min = period->min < span->min ? period->min : span->min;
        span->max = period->max > span->max ? period->max : span->max;
        summary->area +=
            (period->value.real - span->value.real) * (double)period->held_ms;
    }
}

static void summarise_period(struct span_scan *scan, struct value_span period) {
    int64_t step_ms = scan->request->step_ms;

    if (period.held_ms >= step_ms || period.start_ms >= scan->step_end_ms) {
        flush_summaries(scan);
        scan->step_end_ms =
            (divide_down(period.start_ms, step_ms) + 1) * step_ms;
    }
    for (size_t i = 0; i < scan->summary_count; i++) {
        const struct series_value *own = &scan->summaries[i].span.value;

        if ((own->type == SERIES_FLOAT && period.value.type == SERIES_FLOAT) ||
            i == SUMMARY_COUNT || value_compare(own, &period.value) == 0) {
            extend_summary(&scan->summaries[i], &period);
            return;
        }
    }
    if (scan->summary_count == SUMMARY_COUNT) {
        period.value = NULL_VALUE;
    }
    assign_span(&scan->summaries[scan->summary_count++], &period);
}

/* ---- periods ------------------------------------------------------------ */

static int64_t find_expiry_ms(const struct span_scan *scan) {
    return scan->request->hold_ms == 0
               ? INT64_MAX
               : divide_down(scan->last_ns, MS_NS) + scan->request->hold_ms;
}

static void begin_period(struct span_scan *scan, int64_t start_ms,
                         struct series_value value) {
    double number = value.type == SERIES_FLOAT ? value.real : 0;

    assign_span(&scan->period,
                &(struct value_span){start_ms, .value = value, number, number});
}

static void end_period(struct span_scan *scan, int64_t end_ms) {
    struct value_span period = scan->period.span;
    int64_t expiry_ms = find_expiry_ms(scan);

    period.end_ms = end_ms < expiry_ms ? end_ms : expiry_ms;
    period.held_ms = period.end_ms - period.start_ms;
    if (period.count != 0 ||
        (scan->last_ns != INT64_MIN && period.held_ms > 0)) {
        summarise_period(scan, period);
    }
}

/* ---- rows --------------------------------------------------------------- */

static struct series_value make_number(double real) {
    return isfinite(real) ? (struct series_value){SERIES_FLOAT, {.real = real}}
                          : value_of_text(qres_cell_of("unknown"));
}

/* Some devices put their numbers in quotes. */
static struct series_value interpret_text(struct qres_cell text) {
    char digits[32] = "";
    double real;

    if (text.size < sizeof digits && json_is_number(text.text, text.size) &&
        scalar_parse_real(memcpy(digits, text.text, text.size), -HUGE_VAL,
                          HUGE_VAL, &real)) {
        return make_number(real);
    }
    text.size = text.size < STATE_TEXT_MAX ? text.size : STATE_TEXT_MAX;
    return value_of_text(text);
}

/* A float, a Boolean or a text; null if the row has no reading. */
static struct series_value find_reading(const struct span_scan *scan,
                                        const struct series_value *values) {
    if (value_is_number(&values[0])) {
        return make_number(value_to_real(&values[0]));
    }
    if (values[0].type == SERIES_STRING) {
        return interpret_text(values[0].text);
    }
    if (values[0].type == SERIES_NULL && scan->has_state_field &&
        values[1].type == SERIES_STRING &&
        (qres_cell_is(values[1].text, "unavailable") ||
         qres_cell_is(values[1].text, "unknown"))) {
        return values[1];
    }
    return values[0];
}

static int select_span_key(struct row_sink *sink, struct qres_cell key,
                           bool *is_wanted) {
    *is_wanted = qres_cell_is(key, ((struct span_scan *)sink)->request->key);
    return QRES_OK;
}

static struct ns_range find_newer_times(struct row_sink *sink) {
    return (struct ns_range){((struct span_scan *)sink)->last_ns, INT64_MAX};
}

static int put_earlier_row(struct row_sink *sink, int64_t time_ns,
                           const struct series_value *values) {
    struct span_scan *scan = (struct span_scan *)sink;
    struct series_value value = find_reading(scan, values);

    if (value.type != SERIES_NULL && time_ns >= scan->last_ns) {
        begin_period(scan, scan->request->from_ms, value);
        scan->last_ns = time_ns;
        sink->is_complete = true;
    }
    return QRES_OK;
}

static int put_row_in_range(struct row_sink *sink, int64_t time_ns,
                            const struct series_value *values) {
    struct span_scan *scan = (struct span_scan *)sink;
    struct series_value value = find_reading(scan, values);
    int64_t time_ms = divide_down(time_ns, MS_NS);

    if (value.type == SERIES_NULL) {
        return QRES_OK;
    }
    if (time_ms > find_expiry_ms(scan) ||
        value_compare(&value, &scan->period.span.value) != 0) {
        end_period(scan, time_ms);
        begin_period(scan, time_ms, value);
    }
    scan->period.span.count++;
    scan->last_ns = time_ns;
    return QRES_OK;
}

static int scan_spans(struct span_scan *scan, struct stream_snapshot *snapshot,
                      const struct row_request *rows) {
    const struct span_request *request = scan->request;
    const struct ns_range range = {request->from_ms * MS_NS,
                                   request->to_ms * MS_NS - 1};
    const struct ns_range earlier = {
        request->hold_ms == 0 ? ALL_TIME.first
                              : ns_add(range.first, -request->hold_ms * MS_NS),
        range.first - 1};
    int64_t day_ns = divide_down(earlier.last, DAY_NS) * DAY_NS;
    const struct ns_range parts[] = {{day_ns, INT64_MAX},
                                     {INT64_MIN, day_ns - 1}};
    int64_t end_ms;

    scan->sink = (struct row_sink){select_span_key, put_earlier_row,
                                   .find_needed = find_newer_times};
    /* The same day usually has a row, and then older damage does not matter. */
    for (unsigned i = 0; i < 2 && !scan->sink.is_complete; i++) {
        RETURN_IF_ERROR(stream_snapshot_read(snapshot,
                                             ns_range_clip(earlier, parts[i]),
                                             ROWS_NEWEST_FIRST, rows));
    }
    /* A lost row after the one that was found would have replaced its value. */
    RETURN_IF_ERROR(stream_snapshot_require(
        snapshot,
        (struct ns_range){
            scan->sink.is_complete ? scan->last_ns : earlier.first, range.last},
        rows->control));
    scan->sink =
        (struct row_sink){select_span_key, .put_row = put_row_in_range};
    /* Segments yield the rows of each key in order; daily files may not. */
    RETURN_IF_ERROR(stream_snapshot_read(
        snapshot, range,
        snapshot->paths.count == 0 ? ROWS_UNORDERED : ROWS_ASCENDING, rows));
    end_ms = divide_down(scan->last_ns, MS_NS) + 1;
    end_ms = end_ms > request->now_ms ? end_ms : request->now_ms;
    end_period(scan, end_ms < request->to_ms ? end_ms : request->to_ms);
    flush_summaries(scan);
    return QRES_OK;
}

int value_spans_read(struct stream_snapshot *snapshot,
                     const struct span_request *request,
                     struct query_control *control) {
    /* Home Assistant's rows have `state` instead if there is no number. */
    struct span_scan scan = {.request = request,
                             .has_state_field =
                                 strcmp(request->field, "value") == 0,
                             .last_ns = INT64_MIN,
                             .step_end_ms = INT64_MIN};
    struct name_table fields = {0};
    const struct row_request rows = {&scan.sink, control, .fields = &fields};
    int result = QRES_E_MEMORY;

    QRES_ASSERT(request->from_ms < request->to_ms && request->step_ms > 0);
    if (name_table_add(&fields, qres_cell_of(request->field)) != NAME_NONE &&
        (!scan.has_state_field ||
         name_table_add(&fields, qres_cell_of("state")) != NAME_NONE)) {
        result = scan_spans(&scan, snapshot, &rows);
    }
    name_table_free(&fields);
    return fault_code(&control->fault, result);
}
