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
#include "column_list.h"
#include "file_dataset_private.h"
#include "qres/hash.h"

/* March 1973: beyond 20250601 as seconds, and today's seconds as ms. */
#define MERGE_EARLY_NS INT64_C(100000000000000000)
/* Without a range, fewer than half as many new rows may replace so many. */
#define MERGE_FEW_ROWS 100
/* 2^64 divided by the golden ratio. */
#define MERGE_HASH_FACTOR UINT64_C(0x9e3779b97f4a7c15)

/* Rows that are equal except for their labels. */
struct equal_rows {
    struct merge_label latest; /* with a value */
    uint32_t previous_value;
    uint32_t first_value;
    bool is_distinct; /* their labels differ within a frame */
};

/* A duplicate, unless its equal_rows turn out to be distinct. */
struct relabelled_row {
    int64_t number;
    uint32_t equals;
    bool has_label;
};

struct row_selector {
    struct merge_job *merge;
    const struct qres_merge_plan *plan;
    bool has_range;
    bool has_spans; /* the further inputs have been surveyed for them */
    struct qres_moment range[2];
    struct merge_survey survey;
    struct merge_update update;
    struct time_span deleted;
    struct row_queue candidates;
    struct qres_buffer record;
    bool has_labels;
    bool omits_labels;                       /* from the bytes of the rows */
    bool ignores_labels;                     /* in this search for duplicates */
    ARRAY(struct equal_rows) equals;         /* with one time and checksum */
    ARRAY(struct relabelled_row) relabelled; /* likewise */
    bool drops_labels;
    bool keeps_equal_rows;
    struct row_queue duplicates; /* by their `number` */
    int64_t number;              /* rows so far that were not deleted */
    struct queued_row last;
    uint64_t timeless_rows;
    uint64_t outside_rows; /* new, but not in the range that they replace */
    uint64_t new_rows;     /* of further inputs, with a timestamp */
    bool deletes_recent;   /* a row after MERGE_EARLY_NS */
};

/* ---- time ranges -------------------------------------------------------- */

static int parse_merge_range(struct row_selector *selector,
                             const char *format) {
    const struct qres_merge_plan *plan = selector->plan;
    struct fault *fault = &selector->merge->fault;

    selector->has_range = plan->start != NULL || plan->stop != NULL;
    RETURN_IF_ERROR(selection_parse_bound("--from", plan->start, format,
                                          &selector->range[0], fault));
    RETURN_IF_ERROR(selection_parse_bound("--to", plan->stop, format,
                                          &selector->range[1], fault));
    if (plan->start != NULL && plan->stop != NULL &&
        selector->range[0].has_zone == selector->range[1].has_zone &&
        selection_compare_time(&selector->range[0], &selector->range[1]) >= 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the time range is empty; --to is exclusive and must "
                         "be later than --from");
    }
    return QRES_OK;
}

static int extend_input_span(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct merge_input *input = &selector->merge->inputs[row->input];

    merge_survey_row(&selector->survey, row);
    if (!merge_has_sort_key(row)) {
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

bool merge_is_in_new_span(const struct merge_job *merge,
                          const struct merge_row *row) {
    for (size_t i = 1; i < merge->input_count; i++) {
        const struct merge_input *input = &merge->inputs[i];

        if (input->has_span && row->key >= input->first_key &&
            row->key <= input->last_key) {
            return true;
        }
    }
    return false;
}

static bool is_in_merge_range(const struct row_selector *selector,
                              const struct merge_row *row) {
    if (!selector->has_range) {
        return merge_is_in_new_span(selector->merge, row);
    }
    return (selector->plan->start == NULL ||
            selection_compare_time(&row->moment, &selector->range[0]) >= 0) &&
           (selector->plan->stop == NULL ||
            selection_compare_time(&row->moment, &selector->range[1]) < 0);
}

static bool is_row_deleted(const struct row_selector *selector,
                           const struct merge_row *row) {
    uint64_t action = selector->plan->range_action;

    if (row->is_replaced) {
        return true;
    }
    return merge_has_sort_key(row) &&
           (action == QRES_RANGE_DELETE ||
            (action == QRES_RANGE_REPLACE && row->input == 0)) &&
           is_in_merge_range(selector, row);
}

/* ---- duplicates --------------------------------------------------------- */

/* The queue numbers the rows as they arrive, so malformed ones go in too. */
static int queue_candidate(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct qres_buffer *record = &selector->record;
    size_t size = row->bytes.size - row->ignored_size;
    struct queued_row queued = {.time_ns = row->has_time ? row->key : 0,
                                .origin = row->is_malformed};

    if (is_row_deleted(selector, row)) {
        return QRES_OK;
    }
    record->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(record, row->bytes.text, size));
    if (selector->ignores_labels) {
        RETURN_IF_ERROR(
            qres_buffer_put(record, &row->label, sizeof row->label));
    } else if (row->label.value != 0) {
        RETURN_IF_ERROR(qres_buffer_varint(record, row->label.value));
        size = record->size;
        selector->has_labels = true;
        selector->omits_labels |= row->ignored_size == 0;
    }
    queued.rank = qres_crc32c(0, record->data, size);
    queued.size = (uint32_t)record->size;
    return row_queue_add(&selector->candidates, queued, record->data,
                         &selector->merge->fault);
}

static int add_duplicate(struct row_selector *selector, int64_t number) {
    return row_queue_add(&selector->duplicates,
                         (struct queued_row){.time_ns = number},
                         (const uint8_t *)"", &selector->merge->fault);
}

/* Rows that repeat a label need no entry: the first search has found them. */
static int compare_row_label(struct row_selector *selector, uint32_t index,
                             struct merge_label label, int64_t number) {
    const struct relabelled_row row = {number, index, label.value != 0};
    const struct equal_rows first = {label, label.value, label.value, false};
    struct equal_rows *equals;

    if (index == selector->equals.count) {
        return ARRAY_PUSH(&selector->equals, first);
    }
    equals = &selector->equals.items[index];
    equals->is_distinct |= merge_labels_distinguish(equals->latest, label);
    selector->keeps_equal_rows |= equals->is_distinct;
    equals->latest = row.has_label ? label : equals->latest;
    if (equals->is_distinct || label.value == equals->first_value ||
        label.value == equals->previous_value) {
        return QRES_OK;
    }
    equals->previous_value = label.value;
    return ARRAY_PUSH(&selector->relabelled, row);
}

static int settle_relabelled_rows(struct row_selector *selector) {
    for (size_t i = 0; i < selector->relabelled.count; i++) {
        const struct relabelled_row *row = &selector->relabelled.items[i];

        if (!selector->equals.items[row->equals].is_distinct) {
            selector->drops_labels |= row->has_label;
            RETURN_IF_ERROR(add_duplicate(selector, row->number));
        }
    }
    selector->equals.count = selector->relabelled.count = 0;
    return QRES_OK;
}

/* `seen` has the distinct rows with the same time and checksum. */
static int note_if_duplicate(struct row_selector *selector,
                             struct name_table *seen,
                             const struct queued_row *row,
                             const uint8_t *bytes) {
    struct merge_label label;
    size_t size = row->size - (selector->ignores_labels ? sizeof label : 0);
    uint32_t count = seen->count;
    uint32_t index = name_table_add(seen, (struct qres_cell){bytes, size});

    if (index == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    if (selector->ignores_labels) {
        memcpy(&label, bytes + size, sizeof label);
        return compare_row_label(selector, index, label, (int64_t)row->arrival);
    }
    return index == count ? QRES_OK
                          : add_duplicate(selector, (int64_t)row->arrival);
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
            result = settle_relabelled_rows(selector);
        }
        previous = *row;
        if (result == QRES_OK && row->origin == 0) {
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
    *queue = (struct row_queue){.budget = merge->rows.budget};
    return result == QRES_OK ? settle_relabelled_rows(selector) : result;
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

    if (row->input == 0 || !selector->has_spans) {
        merge_survey_row(&selector->survey, row);
    }
    if (replaces && !selector->has_range && merge_has_sort_key(row)) {
        count_span_ends(merge, row);
    }
    if (is_row_deleted(selector, row)) {
        merge->result.deleted_rows++;
        merge->times.deleted_hash =
            (merge->times.deleted_hash + (uint64_t)number + 1) *
            MERGE_HASH_FACTOR;
        time_span_include(&selector->deleted, &row->moment);
        selector->deletes_recent |= row->moment.clock_ns >= MERGE_EARLY_NS;
        return QRES_OK;
    }
    selector->number++;
    selector->new_rows += row->input != 0 && merge_has_sort_key(row);
    if (duplicate != NULL && duplicate->time_ns == number) {
        merge->result.duplicate_rows++;
        do { /* both searches may have found it */
            RETURN_IF_ERROR(
                row_queue_pop(&selector->duplicates, &merge->fault));
            duplicate = row_queue_peek(&selector->duplicates, &unused);
        } while (duplicate != NULL && duplicate->time_ns == number);
        return QRES_OK;
    }
    selector->timeless_rows += !merge_has_sort_key(row);
    selector->outside_rows += replaces && selector->has_range &&
                              row->input != 0 && row->has_time &&
                              !is_in_merge_range(selector, row);
    if (replaces || selector->plan->sorts != 0) {
        queued.time_ns = merge_has_sort_key(row) ? row->key : INT64_MAX;
        merge->is_reordered |= queued.time_ns < selector->last.time_ns;
        selector->last = queued;
    }
    if (row->has_time) {
        time_span_include(&merge->times.kept, &row->moment);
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
        !selector->deletes_recent || selector->range[0].clock_ns == 0 ||
        selector->range[0].clock_ns >= MERGE_EARLY_NS) {
        return QRES_OK;
    }
    return fault_set(&selector->merge->fault, QRES_E_ARG,
                     "%.40s is before 1974 as a Unix time in the format %s; "
                     "specify a date such as 2025-06-01",
                     start, format);
}

/* A timestamp may be only a date, or be shared by the rows of many sensors. */
static int check_span_ends(struct merge_job *merge,
                           const struct merge_input *input) {
    if (input->surplus[0] <= 0 && input->surplus[1] <= 0) {
        return QRES_OK;
    }
    if (merge->ignores_clock) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "would replace whole days by parts of them, "
                         "because the time of day is a separate column; "
                         "name both columns with --time, or supply all "
                         "rows of these days");
    }
    return merge_notice(merge,
                        "had more rows at the first or last timestamp of "
                        "%.200s than that file, and all of them were replaced; "
                        "--update with --key keeps those of other sensors",
                        input->path);
}

/* Scattered corrections, or a clock that was reset, span many other rows. */
static int check_replacement(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;
    uint64_t deleted = merge->result.deleted_rows;
    uint64_t added = selector->new_rows;
    size_t notice_count = merge->notices.count;

    if (selector->plan->range_action != QRES_RANGE_REPLACE) {
        return QRES_OK;
    }
    if (added == 0) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "no new row has a valid timestamp; check the new "
                         "files, or delete the range instead of replacing it");
    }
    for (size_t i = 1; i < merge->input_count; i++) {
        RETURN_IF_ERROR(check_span_ends(merge, &merge->inputs[i]));
    }
    if (selector->has_range || deleted <= 2 * added) {
        return QRES_OK;
    }
    if (deleted > MERGE_FEW_ROWS) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            "would replace %" PRIu64 " rows by only %" PRIu64
            "; use --update to correct single rows, check the new rows for a "
            "stray timestamp, or specify the time range",
            deleted, added);
    }
    return merge->notices.count != notice_count
               ? QRES_OK
               : merge_notice(merge,
                              "replaced %" PRIu64 " rows by only %" PRIu64
                              "; --update corrects single rows and keeps those "
                              "between them",
                              deleted, added);
}

static const char *name_key_field(const void *file, uint32_t field) {
    return ((const struct qres_file *)file)->fields[field].name;
}

static int choose_key_columns(struct merge_job *merge) {
    const struct column_list list = {merge->request.plan.key,
                                     (uint32_t)merge->first->info.field_count,
                                     name_key_field, merge->first};
    uint32_t fields[QRES_COLUMNS_MAX];
    uint32_t count = 0;

    RETURN_IF_ERROR(
        column_list_parse(list, "--key", fields, &count, &merge->fault));
    for (uint32_t i = 0; i < count; i++) {
        uint32_t column = merge->first_places[fields[i]];

        if (column >= QRES_COLUMNS_MAX) {
            return fault_set(
                &merge->fault, QRES_E_ARG,
                "--key: column \"%.80s\" is not in the result; choose another",
                name_key_field(merge->first, fields[i]));
        }
        merge->is_key[column] = !time_key_has(&merge->times.key, column);
    }
    return QRES_OK;
}

int merge_note_input(struct merge_job *merge, size_t index,
                     const struct qres_file *file, const uint32_t *places) {
    const struct qres_file *first = merge->first;
    bool is_noted = merge->partial_path != NULL;
    bool is_given[QRES_COLUMNS_MAX] = {false};

    RETURN_IF_ERROR(merge_note_times(merge, index, file, places));
    if (index == 0) {
        memcpy(merge->first_places, places,
               (size_t)file->info.field_count * sizeof *places);
        return choose_key_columns(merge);
    }
    if (!merge_corrects_rows(merge) || file->info.row_count == 0) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        if (places[i] < QRES_COLUMNS_MAX) {
            is_given[places[i]] = true;
        }
    }
    for (uint32_t i = 0; i < first->info.field_count; i++) {
        uint32_t column = merge->first_places[i];

        if (column >= QRES_COLUMNS_MAX || is_given[column]) {
            continue;
        }
        if (merge->is_key[column]) {
            return fault_set(&merge->fault, QRES_E_DATA,
                             "lacks the key column \"%.80s\"; add it",
                             first->fields[i].name);
        }
        if (!is_noted && i != frame_note_row_numbers(first) &&
            merge->lacked_count++ == 0) {
            merge->partial_path = merge->blamed;
            merge->lacked_name = first->fields[i].name;
        }
    }
    return QRES_OK;
}

static int report_selection(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;
    uint64_t timeless = selector->timeless_rows;
    uint64_t outside = selector->outside_rows;

    if (selector->deleted.known != 0 && selector->deleted.far == 0) {
        (void)qres_moment_write_iso(&selector->deleted.first,
                                    merge->deletion.first);
        (void)qres_moment_write_iso(&selector->deleted.last,
                                    merge->deletion.last);
    }
    if (merge->partial_path != NULL && merge->result.deleted_rows != 0) {
        bool is_one = merge->lacked_count == 1;

        if (merge->request.plan.updates != 0 && merge->is_in_place) {
            merge->blamed = merge->partial_path;
            return fault_set(&merge->fault, QRES_E_DATA,
                             "lacks the column \"%.80s\", which the update "
                             "would erase in the matching rows; supply whole "
                             "rows, or write to another file",
                             merge->lacked_name);
        }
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

static int walk_merged_rows(struct row_selector *selector,
                            const struct merge_source *source,
                            merge_visit *visit) {
    return selector->plan->updates != 0
               ? merge_update_walk(&selector->update, visit, selector)
               : source->walk(source->context, 0, visit, selector);
}

/* One search for both kinds would hold all labels of equal rows in memory. */
static int find_duplicate_rows(struct row_selector *selector,
                               const struct merge_source *source) {
    RETURN_IF_ERROR(walk_merged_rows(selector, source, queue_candidate));
    RETURN_IF_ERROR(list_duplicates(selector));
    if (!selector->has_labels) {
        return QRES_OK;
    }
    selector->ignores_labels = true;
    RETURN_IF_ERROR(walk_merged_rows(selector, source, queue_candidate));
    RETURN_IF_ERROR(list_duplicates(selector));
    selector->merge->needs_index =
        selector->keeps_equal_rows && selector->omits_labels;
    if (selector->drops_labels) {
        RETURN_IF_ERROR(
            merge_notice(selector->merge, DATASET_WARNING
                         "removed rows that differ from those of an earlier "
                         "input or append only in their unnamed index; name "
                         "the index if it identifies rows"));
    }
    return selector->keeps_equal_rows
               ? merge_notice(
                     selector->merge, DATASET_WARNING
                     "kept rows that differ only in their unnamed index; to "
                     "remove them, write the frame again after "
                     "reset_index(drop=True), and repeat the merge")
               : QRES_OK;
}

static int run_selection(struct row_selector *selector,
                         const struct merge_source *source) {
    struct merge_job *merge = selector->merge;
    const struct time_key *key = &source->times->key;
    uint64_t row_count = 0;

    for (size_t i = 0; i < merge->input_count; i++) {
        row_count += merge->inputs[i].row_count;
    }
    if (merge_needs_times(merge) && row_count != 0) {
        RETURN_IF_ERROR(merge_check_times(source->times, &merge->fault));
        RETURN_IF_ERROR(parse_merge_range(selector, key->format));
        selector->survey.is_unix_time =
            qres_moment_parts(key->format) == QRES_MOMENT_EPOCH;
        if (!time_key_same_columns(key, &merge->times.key)) {
            return fault_set(&merge->fault, QRES_E_ARG,
                             "the merged rows suggest another timestamp column "
                             "than the inputs; specify --time");
        }
    }
    selector->has_spans = merge_corrects_rows(merge) && !selector->has_range;
    if (selector->has_spans) {
        RETURN_IF_ERROR(
            source->walk(source->context, 1, extend_input_span, selector));
    }
    if (selector->plan->updates != 0) {
        RETURN_IF_ERROR(merge_update_open(&selector->update, merge, source));
    }
    if (selector->plan->removes_duplicates != 0) {
        RETURN_IF_ERROR(find_duplicate_rows(selector, source));
    }
    RETURN_IF_ERROR(walk_merged_rows(selector, source, queue_result_row));
    if (merge_needs_times(merge)) {
        RETURN_IF_ERROR(
            merge_check_survey(merge, &selector->survey, selector->range));
    }
    if (merge->result.deleted_rows != 0) {
        RETURN_IF_ERROR(check_numeric_start(selector, key->format));
        RETURN_IF_ERROR(check_replacement(selector));
    }
    return report_selection(selector);
}

int merge_select_rows(struct merge_job *merge,
                      const struct merge_source *source) {
    struct row_selector selector = {
        .merge = merge,
        .plan = &merge->request.plan,
        .survey = {.inputs = merge->inputs},
        .candidates = {.budget = merge->rows.budget},
        .duplicates = {.budget = merge->rows.budget / 4},
        .last = {.time_ns = INT64_MIN}};
    int result = run_selection(&selector, source);

    row_queue_free(&selector.candidates);
    row_queue_free(&selector.duplicates);
    qres_buffer_free(&selector.record);
    ARRAY_FREE(&selector.equals);
    ARRAY_FREE(&selector.relabelled);
    merge_update_close(&selector.update);
    return result;
}
