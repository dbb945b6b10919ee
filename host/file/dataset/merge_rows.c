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
#include "merge_private.h"
#include "qres/hash.h"

/* March 1973: beyond 20250601 as seconds, and today's seconds as ms. */
#define MERGE_EARLY_NS INT64_C(100000000000000000)

struct row_selector {
    struct merge_job *merge;
    const struct qres_merge_plan *plan;
    bool has_range;
    bool has_spans; /* the further inputs have been surveyed for them */
    struct qres_moment range[2];
    struct merge_survey survey;
    struct merge_update update;
    const struct merge_periods *periods; /* that are replaced */
    const struct merge_gap *gap;         /* of these, with deleted rows */
    struct row_queue candidates;
    struct qres_buffer record;
    /* Of the candidates with one time and checksum: */
    struct name_table labelled;  /* the number of a distinct row, and a label */
    struct u32_array labels;     /* the first of each distinct row; or 0 */
    bool omits_labels;           /* from the result */
    struct row_queue duplicates; /* by their `number` */
    struct queued_row kept;      /* the last candidate that is no duplicate */
    /* At some timestamp, two inputs have: */
    bool inputs_agree;  /* equal rows */
    bool inputs_differ; /* different rows */
    int64_t number;     /* rows so far that were not deleted */
    struct queued_row last;
    uint64_t timeless_rows;
    bool has_invalid_times;
    uint64_t outside_rows; /* new, but not in the range that they replace */
    uint64_t new_rows;     /* of further inputs, with a timestamp */
    bool deletes_recent;   /* a row after MERGE_EARLY_NS */
};

/* ---- time ranges -------------------------------------------------------- */

static int extend_input_span(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct merge_input *input = &selector->merge->inputs[row->input];

    if (selector->has_spans) {
        merge_survey_row(&selector->survey, row);
    }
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
    return merge_add_instant(&input->instants, &row->moment);
}

static int find_new_periods(struct row_selector *selector,
                            const struct merge_source *source) {
    struct merge_job *merge = selector->merge;

    RETURN_IF_ERROR(
        source->walk(source->context, 1, extend_input_span, selector));
    for (size_t i = 1; i < merge->input_count; i++) {
        RETURN_IF_ERROR(
            merge_periods_add(&merge->periods, &merge->inputs[i].instants));
    }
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
        return selector->merge->request.share != NULL
                   ? merge_periods_overlap(selector->periods, &row->moment,
                                           &row->moment)
                   : merge_is_in_new_span(selector->merge, row);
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
    struct queued_row queued = {
        .time_ns = row->has_time ? row->key : 0,
        .origin = row->is_malformed ? 0 : (uint32_t)row->input + 1};

    if (is_row_deleted(selector, row)) {
        return QRES_OK;
    }
    record->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(record, row->bytes.text, size));
    RETURN_IF_ERROR(qres_buffer_put(record, &row->label, sizeof row->label));
    selector->omits_labels |= row->label != 0 && row->ignored_size == 0;
    queued.rank = qres_crc32c(0, record->data, size);
    queued.size = (uint32_t)record->size;
    return row_queue_add(&selector->candidates, queued, record->data,
                         &selector->merge->fault);
}

static int add_duplicate(struct row_selector *selector, int64_t number) {
    merge_touch_row(selector->merge, (uint64_t)number);
    return row_queue_add(&selector->duplicates,
                         (struct queued_row){.time_ns = number},
                         (const uint8_t *)"", &selector->merge->fault);
}

/* Rows with different labels are distinct; one without a label equals any. */
static int match_row_label(struct row_selector *selector, uint32_t index,
                           uint32_t label, bool *is_new) {
    const uint32_t pair[2] = {index, label};
    uint32_t count = selector->labelled.count;
    uint32_t *first;
    uint32_t number;

    *is_new = index == selector->labels.count;
    if (*is_new) {
        return ARRAY_PUSH(&selector->labels, label);
    }
    first = &selector->labels.items[index];
    *first = *first != 0 ? *first : label;
    if (label == 0 || label == *first) {
        return QRES_OK;
    }
    number =
        name_table_add(&selector->labelled,
                       (struct qres_cell){(const uint8_t *)pair, sizeof pair});
    *is_new = number == count;
    selector->merge->needs_index |= selector->omits_labels;
    return number != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
}

/* `seen` has the distinct rows with the same time and checksum. */
static int note_if_duplicate(struct row_selector *selector,
                             struct name_table *seen,
                             const struct queued_row *row,
                             const uint8_t *bytes) {
    uint32_t label;
    size_t size = row->size - sizeof label;
    uint32_t index = name_table_add(seen, (struct qres_cell){bytes, size});
    bool is_new;

    if (index == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    memcpy(&label, bytes + size, sizeof label);
    RETURN_IF_ERROR(match_row_label(selector, index, label, &is_new));
    if (selector->kept.origin != 0 && selector->kept.origin != row->origin &&
        selector->kept.time_ns == row->time_ns) {
        selector->inputs_differ |= is_new && row->time_ns != 0;
        selector->inputs_agree |= !is_new;
    }
    if (!is_new) {
        return add_duplicate(selector, (int64_t)row->arrival);
    }
    selector->kept = *row;
    return QRES_OK;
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
            name_table_free(&selector->labelled);
            selector->labels.count = 0;
        }
        previous = *row;
        if (result == QRES_OK && row->origin != 0) {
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
    *queue = (struct row_queue){0};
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

static void note_deleted_row(struct row_selector *selector,
                             const struct merge_row *row) {
    struct merge_job *merge = selector->merge;
    const struct merge_gap *gap =
        selector->plan->range_action == QRES_RANGE_REPLACE &&
                !selector->has_range
            ? merge_periods_find_gap(selector->periods, &row->moment)
            : NULL;

    merge->result.deleted_rows++;
    time_span_include(&merge->deleted, &row->moment);
    selector->deletes_recent |= row->moment.clock_ns >= MERGE_EARLY_NS;
    selector->gap = selector->gap != NULL ? selector->gap : gap;
}

static int drop_duplicate(struct row_selector *selector,
                          const struct merge_row *row) {
    struct merge_job *merge = selector->merge;

    merge->result.duplicate_rows++;
    RETURN_IF_ERROR(row_queue_pop(&selector->duplicates, &merge->fault));
    return merge_share_of(merge)->is_probe
               ? ARRAY_PUSH(&merge->inputs[row->input].member->duplicates,
                            row->position)
               : QRES_OK;
}

static int queue_kept_row(struct row_selector *selector,
                          const struct merge_row *row, struct queued_row queued,
                          const uint8_t *bytes) {
    struct merge_job *merge = selector->merge;
    const struct merge_share *share = merge_share_of(merge);

    if (share->router != NULL) {
        RETURN_IF_ERROR(
            share->router->route(share->router->context, row, &queued.time_ns));
        if (queued.time_ns == MERGE_NO_PART) {
            return QRES_OK;
        }
    } else if (selector->plan->range_action == QRES_RANGE_REPLACE ||
               selector->plan->sorts != 0) {
        queued.time_ns = merge_has_sort_key(row) ? row->key : INT64_MAX;
        merge->is_reordered |= queued.time_ns < selector->last.time_ns;
        selector->last = queued;
    }
    merge->result.row_count += merge_count_rows(row);
    merge->added_rows += row->input != 0;
    return share->is_probe
               ? QRES_OK
               : row_queue_add(&merge->rows, queued, bytes, &merge->fault);
}

/* The statistics of the group stand in for the survey of its rows. */
static int queue_copied_group(struct row_selector *selector,
                              const struct merge_row *row) {
    struct merge_job *merge = selector->merge;
    struct merge_survey *survey = &selector->survey;

    if (row->group < merge->groups.times.count) {
        const struct group_times *times =
            &merge->groups.times.items[row->group];
        struct time_span span = survey->span;

        merge_survey_row(survey,
                         &(struct merge_row){.has_time = row->has_time,
                                             .moment = times->span.first});
        time_span_unite(&span, &times->span);
        survey->span = span;
        survey->has_zone |= times->has_zone;
        survey->has_offset |= times->has_offset;
        survey->lacks_zone |= times->lacks_zone;
        time_span_unite(&merge->times.kept, &times->span);
        selector->timeless_rows += row->copied_rows - times->span.known;
    }
    selector->number += row->copied_rows;
    return queue_kept_row(selector, row,
                          (struct queued_row){.origin = MERGE_COPIED_GROUP,
                                              .size = sizeof row->group},
                          (const uint8_t *)&row->group);
}

static int queue_result_row(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct merge_job *merge = selector->merge;
    bool replaces = selector->plan->range_action == QRES_RANGE_REPLACE;
    const uint8_t *unused;
    const struct queued_row *duplicate =
        row_queue_peek(&selector->duplicates, &unused);
    int64_t number = selector->number;

    if (row->copied_rows != 0) {
        return queue_copied_group(selector, row);
    }
    if (row->input == 0 || !selector->has_spans) {
        merge_survey_row(&selector->survey, row);
    }
    if (replaces && !selector->has_range && merge_has_sort_key(row)) {
        count_span_ends(merge, row);
    }
    if (is_row_deleted(selector, row)) {
        note_deleted_row(selector, row);
        return QRES_OK;
    }
    selector->number++;
    selector->new_rows += row->input != 0 && merge_has_sort_key(row);
    if (duplicate != NULL && duplicate->time_ns == number) {
        return drop_duplicate(selector, row);
    }
    selector->timeless_rows += !merge_has_sort_key(row);
    selector->has_invalid_times |= row->has_invalid_time && !row->is_malformed;
    selector->outside_rows += replaces && selector->has_range &&
                              row->input != 0 && row->has_time &&
                              !is_in_merge_range(selector, row);
    if (row->has_time) {
        time_span_include(&merge->times.kept, &row->moment);
    }
    return queue_kept_row(
        selector, row, (struct queued_row){.size = (uint32_t)row->bytes.size},
        row->bytes.text);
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
    return fault_set(&merge->fault, QRES_E_ARG,
                     "has more rows at the first or last timestamp of %.60s "
                     "than that file; keep those of other sensors with --key, "
                     "or specify --from and --to",
                     input->path);
}

/* A directory compares the numbers of rows for all of its files. */
static int check_replacement(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;

    if (selector->plan->range_action != QRES_RANGE_REPLACE) {
        return QRES_OK;
    }
    for (size_t i = 1; i < merge->input_count; i++) {
        RETURN_IF_ERROR(check_span_ends(merge, &merge->inputs[i]));
    }
    if (merge->request.share == NULL) {
        RETURN_IF_ERROR(merge_check_ratio(merge, selector->new_rows));
    }
    return selector->gap == NULL ? QRES_OK
                                 : merge_refuse_gap(merge, selector->gap);
}

static const char *name_key_field(const void *file, uint32_t field) {
    return ((const struct qres_file *)file)->fields[field].name;
}

static int parse_key_columns(struct merge_job *merge, uint32_t *fields,
                             uint32_t *count) {
    const char *key = merge->request.plan.key;
    char *stored = key != NULL ? strdup(key) : NULL;
    int result = QRES_OK;

    if (stored == NULL) {
        return key == NULL ? QRES_OK : QRES_E_MEMORY;
    }
    merge_list_stored_keys(merge, stored);
    if (stored[0] != '\0' || key[0] == '\0') {
        const struct column_list list = {
            stored, (uint32_t)merge->first->info.field_count, name_key_field,
            merge->first};

        result = column_list_parse(list, "--key", fields, count, &merge->fault);
    }
    free(stored);
    return result;
}

static int choose_key_columns(struct merge_job *merge) {
    uint32_t fields[QRES_COLUMNS_MAX];
    uint32_t count = 0;

    RETURN_IF_ERROR(parse_key_columns(merge, fields, &count));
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
        if (merge->partial_path == NULL && i != frame_note_row_numbers(first)) {
            merge->partial_path = merge->blamed;
            merge->lacked_name = first->fields[i].name;
        }
    }
    return QRES_OK;
}

void merge_describe_deletion(struct merge_job *merge,
                             const struct time_span *deleted) {
    if (deleted->known != 0 && deleted->far == 0) {
        (void)qres_moment_write_iso(&deleted->first, merge->deletion.first);
        (void)qres_moment_write_iso(&deleted->last, merge->deletion.last);
    }
}

static int report_selection(const struct row_selector *selector) {
    struct merge_job *merge = selector->merge;
    uint64_t timeless = selector->timeless_rows;
    uint64_t outside = selector->outside_rows;

    merge_describe_deletion(merge, &merge->deleted);
    if (merge->partial_path != NULL && merge->result.deleted_rows != 0) {
        merge->blamed = merge->partial_path;
        return fault_set(&merge->fault, QRES_E_DATA,
                         "lacks the column \"%.80s\", which would be erased in "
                         "the replaced rows; add it, even if it is empty",
                         merge->lacked_name);
    }
    if (selector->has_invalid_times && merge_removes_rows(merge) &&
        !merge_has_time_options(merge)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "some timestamps do not fit the format '%.40s', so "
                         "their rows would stay; specify --time-format, or "
                         "accept that with --time '%.40s'",
                         merge->times.key.format, merge->deletion.time_name);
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

static int check_time_columns(struct row_selector *selector,
                              const struct time_columns *times) {
    struct merge_job *merge = selector->merge;

    RETURN_IF_ERROR(merge_check_times(times, &merge->fault));
    RETURN_IF_ERROR(
        merge_parse_range(merge, times->key.format, selector->range));
    selector->has_range =
        selector->plan->start != NULL || selector->plan->stop != NULL;
    selector->survey.is_unix_time =
        qres_moment_parts(times->key.format) == QRES_MOMENT_EPOCH;
    return time_key_same_columns(&times->key, &merge->times.key)
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_ARG,
                           "the merged rows suggest another timestamp column "
                           "than the inputs; specify --time");
}

/* Everything that precedes the last walk. */
static int prepare_selection(struct row_selector *selector,
                             const struct merge_source *source) {
    struct merge_job *merge = selector->merge;
    bool is_unique = selector->plan->removes_duplicates != 0;

    selector->has_spans = merge_corrects_rows(merge) && !selector->has_range;
    if (selector->has_spans ||
        (source->may_copy && merge->input_count > 1 &&
         (merge_corrects_rows(merge) || selector->plan->sorts != 0))) {
        RETURN_IF_ERROR(find_new_periods(selector, source));
    }
    if (source->may_copy) {
        RETURN_IF_ERROR(merge_choose_groups(merge, selector->range));
        RETURN_IF_ERROR(is_unique ? QRES_OK : merge_settle_groups(merge));
    }
    if (selector->plan->updates != 0) {
        RETURN_IF_ERROR(merge_update_open(&selector->update, merge, source));
    }
    if (is_unique) {
        RETURN_IF_ERROR(walk_merged_rows(selector, source, queue_candidate));
        RETURN_IF_ERROR(list_duplicates(selector));
        RETURN_IF_ERROR(source->may_copy ? merge_settle_groups(merge)
                                         : QRES_OK);
    }
    return QRES_OK;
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
        RETURN_IF_ERROR(check_time_columns(selector, source->times));
    }
    RETURN_IF_ERROR(prepare_selection(selector, source));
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

/* ---- members of a directory --------------------------------------------- */

/* Numbers the rows of a source, and omits those that are not to be merged. */
struct member_filter {
    struct merge_job *merge;
    const struct merge_source *source;
    merge_visit *visit;
    void *visitor;
    size_t input;
    uint64_t position;
    size_t next_duplicate;
};

/* The positions of duplicates hold only for the rows that the probe read. */
static int end_member(struct member_filter *filter) {
    struct merge_job *merge = filter->merge;
    struct merge_member *member = merge->inputs[filter->input].member;

    if (merge->request.share->is_probe) {
        member->probed_rows = filter->position;
    } else if (member->duplicates.count != 0 &&
               member->probed_rows != filter->position) {
        merge->blamed = member->path;
        return fault_set(&merge->fault, QRES_E_IO,
                         "the file changed during the merge; retry when it is "
                         "no longer being written");
    }
    filter->input++;
    filter->position = filter->next_duplicate = 0;
    return QRES_OK;
}

static int filter_member_row(void *context, const struct merge_row *row) {
    struct member_filter *filter = context;
    const struct merge_share *share = filter->merge->request.share;
    const struct u64_array *duplicates =
        &share->members[row->input]->duplicates;
    struct merge_row numbered = *row;

    while (filter->input < row->input) {
        RETURN_IF_ERROR(end_member(filter));
    }
    numbered.position = filter->position;
    filter->position += !row->is_malformed;
    if (!share->is_probe && !row->is_malformed &&
        filter->next_duplicate < duplicates->count &&
        duplicates->items[filter->next_duplicate] == numbered.position) {
        filter->next_duplicate++;
        return QRES_OK;
    }
    return row->input == 0 && share->new_path != NULL
               ? QRES_OK
               : filter->visit(filter->visitor, &numbered);
}

static int walk_members(void *context, size_t first_input, merge_visit *visit,
                        void *visitor) {
    struct member_filter filter = *(struct member_filter *)context;

    filter.visit = visit;
    filter.visitor = visitor;
    filter.input = first_input;
    RETURN_IF_ERROR(filter.source->walk(filter.source->context, first_input,
                                        filter_member_row, &filter));
    while (filter.input < filter.merge->input_count) {
        RETURN_IF_ERROR(end_member(&filter));
    }
    return QRES_OK;
}

static void count_probed_duplicates(struct merge_job *merge) {
    for (size_t i = 0; i < merge->input_count; i++) {
        struct u64_array *duplicates = &merge->inputs[i].member->duplicates;

        if (merge->request.share->is_probe) {
            duplicates->count = 0; /* of an earlier attempt */
        }
        merge->result.duplicate_rows += duplicates->count;
    }
}

/* ---- the selection ------------------------------------------------------ */

/* Rewriting the same rows would only displace the previous version. */
static bool needs_no_result(const struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    const struct merge_share *share = merge_share_of(merge);

    if (share->is_probe || share->router != NULL) {
        return share->is_probe;
    }
    return (request->share != NULL ||
            (merge_keeps_previous(merge) && merge->inputs[0].is_target &&
             request->options.time == NULL &&
             request->options.time_format == NULL &&
             request->plan.level == NULL && request->group_rows == 0)) &&
           !merge->is_reordered && merge->result.added_columns == 0 &&
           merge->added_rows == 0 && merge->result.deleted_rows == 0 &&
           (share->new_path != NULL ||
            merge->result.row_count >= merge->first->info.row_count);
}

int merge_select_rows(struct merge_job *merge,
                      const struct merge_source *source) {
    const struct merge_share *share = merge_share_of(merge);
    struct member_filter filter = {.merge = merge, .source = source};
    const struct merge_source filtered = {walk_members, &filter, source->times,
                                          source->may_copy};
    struct row_selector selector = {
        .merge = merge,
        .plan = &merge->request.plan,
        .periods = share->periods != NULL ? share->periods : &merge->periods,
        .survey = {.inputs = merge->inputs},
        .candidates = {.budget = merge->rows.budget},
        .duplicates = {.budget = merge->rows.budget / 4},
        .last = {.time_ns = INT64_MIN}};
    int result;

    if (share->members != NULL) {
        count_probed_duplicates(merge);
    }
    result =
        run_selection(&selector, share->members != NULL ? &filtered : source);
    merge->is_unchanged = needs_no_result(merge);
    if (result == QRES_OK && share->is_probe && selector.inputs_agree &&
        selector.inputs_differ) {
        merge->blamed = merge->target;
        result = fault_set(&merge->fault, QRES_E_ARG,
                           "other files repeat some of its rows but differ at "
                           "other timestamps, as those of other sensors do; "
                           "merge each file by itself, or all into one");
    }
    row_queue_free(&selector.candidates);
    row_queue_free(&selector.duplicates);
    qres_buffer_free(&selector.record);
    name_table_free(&selector.labelled);
    ARRAY_FREE(&selector.labels);
    merge_update_close(&selector.update);
    return result;
}
