/*
 * merge_rows.c: deletes a time range, removes duplicates and sorts.
 *
 * Module: file/dataset. Every step that needs all rows is an external sort.
 * Sorting by time and checksum brings duplicates together, wherever they are in
 * the input.
 */
#include <inttypes.h>
#include <string.h>

#include "base_collections.h"
#include "file_dataset_private.h"
#include "qres/hash.h"

#define MERGE_PROGRESS_ROWS 65536
/* March 1973: beyond 20250601 as seconds, and today's seconds as ms. */
#define MERGE_EARLY_NS INT64_C(100000000000000000)
/* A replacement without a range may always delete so many rows. */
#define MERGE_FEW_ROWS 100

struct row_selector {
    struct merge_job *merge;
    const struct qres_merge_plan *plan;
    bool has_range;
    struct qres_moment start;
    struct qres_moment stop;
    struct row_queue candidates;
    struct row_queue duplicates; /* by their `number` */
    int64_t number;              /* rows so far that were not deleted */
    struct queued_row last;
    uint64_t timeless_rows;
    uint64_t outside_rows; /* new, but not in the range that they replace */
    uint64_t new_rows;     /* of further inputs, with a timestamp */
    bool deletes_recent;   /* a row after MERGE_EARLY_NS */
};

/* ---- time ranges -------------------------------------------------------- */

int merge_check_times(const struct time_columns *times, struct fault *fault) {
    if (times->key.count == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "sorting and time ranges require a timestamp column, "
                         "but none was found; specify --time and "
                         "--time-format");
    }
    if (times->other.count != 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the timestamps match both '%s' and '%s'; specify "
                         "--time-format",
                         times->key.format, times->other.format);
    }
    if (qres_moment_parts(times->key.format) == QRES_MOMENT_CLOCK &&
        !times->is_given) {
        return fault_set(fault, QRES_E_ARG,
                         "the timestamps have no date, so different days would "
                         "be mixed; to accept that, specify --time");
    }
    return QRES_OK;
}

static int parse_merge_range(struct row_selector *selector,
                             const char *format) {
    const struct qres_merge_plan *plan = selector->plan;
    struct fault *fault = &selector->merge->fault;

    selector->has_range = plan->start != NULL || plan->stop != NULL;
    RETURN_IF_ERROR(selection_parse_bound("--from", plan->start, format,
                                          &selector->start, fault));
    RETURN_IF_ERROR(selection_parse_bound("--to", plan->stop, format,
                                          &selector->stop, fault));
    if (plan->start != NULL && plan->stop != NULL &&
        selector->start.has_zone == selector->stop.has_zone &&
        selection_compare_time(&selector->start, &selector->stop) >= 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the time range is empty; --to is exclusive and must "
                         "be later than --from");
    }
    return QRES_OK;
}

static bool has_sort_key(const struct merge_row *row) {
    return row->has_time && row->key != QRES_MOMENT_FAR &&
           row->key != -QRES_MOMENT_FAR;
}

static int extend_input_span(void *visitor, const struct merge_row *row) {
    const struct row_selector *selector = visitor;
    struct merge_input *input = &selector->merge->inputs[row->input];

    if (!has_sort_key(row)) {
        return QRES_OK;
    }
    if (!input->has_span || row->key < input->first_key) {
        input->first_key = row->key;
    }
    if (!input->has_span || row->key > input->last_key) {
        input->last_key = row->key;
    }
    input->has_span = true;
    return QRES_OK;
}

static bool is_in_merge_range(const struct row_selector *selector,
                              const struct merge_row *row) {
    const struct merge_job *merge = selector->merge;

    if (selector->has_range) {
        return (selector->plan->start == NULL ||
                selection_compare_time(&row->moment, &selector->start) >= 0) &&
               (selector->plan->stop == NULL ||
                selection_compare_time(&row->moment, &selector->stop) < 0);
    }
    for (size_t i = 1; i < merge->input_count; i++) {
        const struct merge_input *input = &merge->inputs[i];

        if (input->has_span && row->key >= input->first_key &&
            row->key <= input->last_key) {
            return true;
        }
    }
    return false;
}

static bool is_row_deleted(const struct row_selector *selector,
                           const struct merge_row *row) {
    uint64_t action = selector->plan->range_action;

    return has_sort_key(row) &&
           (action == QRES_RANGE_DELETE ||
            (action == QRES_RANGE_REPLACE && row->input == 0)) &&
           is_in_merge_range(selector, row);
}

/* ---- duplicates --------------------------------------------------------- */

/* The queue numbers the rows as they arrive, so malformed ones go in too. */
static int queue_candidate(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    const struct queued_row queued = {
        .time_ns = row->has_time ? row->key : 0,
        .rank = qres_crc32c(0, row->bytes.text, row->bytes.size),
        .origin = row->is_malformed,
        .size = (uint32_t)row->bytes.size};

    return is_row_deleted(selector, row)
               ? QRES_OK
               : row_queue_add(&selector->candidates, queued, row->bytes.text,
                               &selector->merge->fault);
}

/* `seen` has the distinct rows with the same time and checksum. */
static int note_if_duplicate(struct row_selector *selector,
                             struct name_table *seen,
                             const struct queued_row *row,
                             const uint8_t *bytes) {
    const struct queued_row number = {.time_ns = (int64_t)row->arrival};
    uint32_t count = seen->count;

    if (name_table_add(seen, (struct qres_cell){bytes, row->size}) ==
        NAME_NONE) {
        return QRES_E_MEMORY;
    }
    return seen->count != count ? QRES_OK
                                : row_queue_add(&selector->duplicates, number,
                                                bytes, &selector->merge->fault);
}

static int list_duplicates(struct row_selector *selector) {
    struct row_queue *queue = &selector->candidates;
    struct merge_job *merge = selector->merge;
    struct queued_row previous = {0};
    struct name_table seen = {0};
    const struct queued_row *row;
    const uint8_t *bytes = NULL;
    uint64_t done = 0;
    int result = QRES_OK;

    while (result == QRES_OK && (row = row_queue_peek(queue, &bytes)) != NULL) {
        if (row->time_ns != previous.time_ns || row->rank != previous.rank) {
            name_table_free(&seen);
        }
        previous = *row;
        if (row->origin == 0) {
            result = note_if_duplicate(selector, &seen, row, bytes);
        }
        if (result == QRES_OK) {
            result = row_queue_pop(queue, &merge->fault);
        }
        if (result == QRES_OK && ++done % MERGE_PROGRESS_ROWS == 0) {
            result = progress_tell(&merge->pack.progress, done, queue->arrivals,
                                   &merge->fault);
        }
    }
    name_table_free(&seen);
    row_queue_free(queue);
    return result;
}

/* ---- the result --------------------------------------------------------- */

static void count_span_ends(struct merge_job *merge,
                            const struct merge_row *row) {
    int step = row->input == 0 ? 1 : -1;

    for (size_t i = 1; i < merge->input_count; i++) {
        struct merge_input *input = &merge->inputs[i];

        if (input->has_span) {
            input->surplus[0] += row->key == input->first_key ? step : 0;
            input->surplus[1] += row->key == input->last_key ? step : 0;
        }
    }
}

static int queue_result_row(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct merge_job *merge = selector->merge;
    bool replaces = selector->plan->range_action == QRES_RANGE_REPLACE;
    struct queued_row queued = {.size = (uint32_t)row->bytes.size};
    const uint8_t *unused;
    const struct queued_row *duplicate =
        row_queue_peek(&selector->duplicates, &unused);
    int64_t number = selector->number;

    if (replaces && !selector->has_range && has_sort_key(row)) {
        count_span_ends(merge, row);
    }
    if (is_row_deleted(selector, row)) {
        merge->result.deleted_rows++;
        selector->deletes_recent |= row->moment.clock_ns >= MERGE_EARLY_NS;
        return QRES_OK;
    }
    selector->number++;
    selector->new_rows += row->input != 0 && has_sort_key(row);
    if (duplicate != NULL && duplicate->time_ns == number) {
        merge->result.duplicate_rows++;
        return row_queue_pop(&selector->duplicates, &merge->fault);
    }
    selector->timeless_rows += !has_sort_key(row);
    selector->outside_rows += replaces && selector->has_range &&
                              row->input != 0 && row->has_time &&
                              !is_in_merge_range(selector, row);
    if (replaces || selector->plan->sorts != 0) {
        queued.time_ns = has_sort_key(row) ? row->key : INT64_MAX;
        merge->is_reordered |= queued.time_ns < selector->last.time_ns;
        selector->last = queued;
    }
    merge->result.row_count++;
    return row_queue_add(&merge->rows, queued, row->bytes.text, &merge->fault);
}

/* As a Unix time, a year or a number in a larger unit precedes all rows. */
static int check_numeric_start(const struct row_selector *selector,
                               const char *format) {
    const char *start = selector->plan->start;

    if (start == NULL || start[strspn(start, "0123456789.")] != '\0' ||
        (qres_moment_parts(format) & QRES_MOMENT_EPOCH) == 0 ||
        !selector->deletes_recent || selector->start.clock_ns == 0 ||
        selector->start.clock_ns >= MERGE_EARLY_NS) {
        return QRES_OK;
    }
    return fault_set(&selector->merge->fault, QRES_E_ARG,
                     "%.40s is before 1974 as a Unix time in the format %s; "
                     "specify a date such as 2025-06-01",
                     start, format);
}

/* One row from a clock that was reset makes an input span decades. */
static int check_replacement(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;
    uint64_t deleted = merge->result.deleted_rows;

    if (selector->plan->range_action != QRES_RANGE_REPLACE) {
        return QRES_OK;
    }
    if (selector->new_rows == 0) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "no new row has a valid timestamp; check the new "
                         "files, or delete the range instead of replacing it");
    }
    if (selector->has_range || deleted <= MERGE_FEW_ROWS ||
        deleted <= 2 * selector->new_rows) {
        return QRES_OK;
    }
    return fault_set(&merge->fault, QRES_E_ARG,
                     "would replace %" PRIu64 " rows by only %" PRIu64
                     "; check the new rows for a stray timestamp, or specify "
                     "the time range",
                     deleted, selector->new_rows);
}

/* A timestamp may be only a date, or be shared by the rows of many sensors. */
static int check_span_ends(struct merge_job *merge) {
    for (size_t i = 1; i < merge->input_count; i++) {
        const struct merge_input *input = &merge->inputs[i];

        if (input->surplus[0] <= 0 && input->surplus[1] <= 0) {
            continue;
        }
        return merge->ignores_clock
                   ? fault_set(&merge->fault, QRES_E_ARG,
                               "would replace whole days by parts of them, "
                               "because the time of day is a separate column; "
                               "name both columns with --time, or supply all "
                               "rows of these days")
                   : merge_notice(
                         merge,
                         "had more rows at the first or last timestamp of "
                         "%.200s than that file, and all of them were replaced",
                         input->path);
    }
    return QRES_OK;
}

void merge_note_columns(struct merge_job *merge, const struct qres_file *file,
                        const uint32_t *places) {
    const struct qres_file *first = merge->first;
    bool is_given[QRES_COLUMNS_MAX] = {false};

    if (file == first) {
        memcpy(merge->first_places, places,
               (size_t)file->info.field_count * sizeof *places);
    }
    if (merge->request.plan.range_action != QRES_RANGE_REPLACE ||
        merge->partial_path != NULL || file->info.row_count == 0) {
        return;
    }
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        if (places[i] < QRES_COLUMNS_MAX) {
            is_given[places[i]] = true;
        }
    }
    for (uint32_t i = 0; i < first->info.field_count; i++) {
        uint32_t column = merge->first_places[i];

        if (column < QRES_COLUMNS_MAX && !is_given[column] &&
            merge->lacked_count++ == 0) {
            merge->partial_path = merge->blamed;
            merge->lacked_name = first->fields[i].name;
        }
    }
}

static int report_selection(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;
    uint64_t timeless = selector->timeless_rows;
    uint64_t outside = selector->outside_rows;

    if (merge->partial_path != NULL && merge->result.deleted_rows != 0) {
        bool is_one = merge->lacked_count == 1;

        RETURN_IF_ERROR(merge_notice(
            merge,
            "%.160s lacks %" PRIu32 " column%s \"%.80s\", which %s now null in "
            "the rows that it replaced",
            merge->partial_path, merge->lacked_count,
            is_one ? "," : "s, such as", merge->lacked_name,
            is_one ? "is" : "are"));
    }
    if (timeless != 0 && merge_needs_times(merge)) {
        RETURN_IF_ERROR(merge_notice(
            merge, "kept %" PRIu64 " row%s without a valid timestamp%s",
            timeless, timeless == 1 ? "" : "s",
            selector->last.time_ns != INT64_MIN ? " at the end" : ""));
    }
    return outside == 0 ? QRES_OK
                        : merge_notice(merge,
                                       "added %" PRIu64 " row%s outside the "
                                       "replaced time range",
                                       outside, outside == 1 ? "" : "s");
}

static int run_selection(struct row_selector *selector,
                         const struct merge_source *source) {
    struct merge_job *merge = selector->merge;
    uint64_t row_count = 0;

    for (size_t i = 0; i < merge->input_count; i++) {
        row_count += merge->inputs[i].row_count;
    }
    if (merge_needs_times(merge) && row_count != 0) {
        RETURN_IF_ERROR(merge_check_times(source->times, &merge->fault));
        RETURN_IF_ERROR(parse_merge_range(selector, source->times->key.format));
    }
    if (selector->plan->range_action == QRES_RANGE_REPLACE &&
        !selector->has_range) {
        RETURN_IF_ERROR(
            source->walk(source->context, 1, extend_input_span, selector));
    }
    if (selector->plan->removes_duplicates != 0) {
        RETURN_IF_ERROR(
            source->walk(source->context, 0, queue_candidate, selector));
        RETURN_IF_ERROR(list_duplicates(selector));
    }
    RETURN_IF_ERROR(
        source->walk(source->context, 0, queue_result_row, selector));
    if (merge->result.deleted_rows != 0) {
        RETURN_IF_ERROR(
            check_numeric_start(selector, source->times->key.format));
        RETURN_IF_ERROR(check_replacement(selector));
        RETURN_IF_ERROR(check_span_ends(merge));
    }
    return report_selection(selector);
}

int merge_select_rows(struct merge_job *merge,
                      const struct merge_source *source) {
    struct row_selector selector = {
        .merge = merge,
        .plan = &merge->request.plan,
        .candidates = {.budget = merge->rows.budget},
        .duplicates = {.budget = merge->rows.budget / 4},
        .last = {.time_ns = INT64_MIN}};
    int result = run_selection(&selector, source);

    row_queue_free(&selector.candidates);
    row_queue_free(&selector.duplicates);
    return result;
}
