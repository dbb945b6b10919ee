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
#include "merge_private.h"
#include "qres/hash.h"

/* March 1973: beyond 20250601 as seconds, and today's seconds as ms. */
#define MERGE_EARLY_NS INT64_C(100000000000000000)

struct row_selector {
    struct merge_job *merge;
    const struct qres_merge_plan *plan;
    bool has_range;
    bool has_spans;        /* the further inputs have been surveyed for them */
    bool is_path_selected; /* by the plan's `where` */
    struct qres_moment range[2];
    struct merge_survey survey;
    struct merge_update update;
    struct series_instants removed; /* that need a successor */
    uint64_t balance;    /* the hashes of the added minus the removed rows */
    int64_t last_stored; /* the sort key of the previous stored row */
    struct row_queue candidates;
    struct row_queue duplicates;   /* by their `number` */
    struct queued_row kept;        /* the last candidate that is no duplicate */
    struct qres_buffer kept_bytes; /* of the first one with its checksum */
    /* At some timestamp, two inputs have: */
    bool inputs_agree;  /* equal rows */
    bool inputs_differ; /* different rows */
    int64_t number;     /* rows so far that were not deleted */
    struct queued_row last;
    uint64_t timeless_rows;
    bool has_invalid_times;
    uint64_t outside_rows; /* new, but not in the range that they replace */
    bool deletes_recent;   /* a row after MERGE_EARLY_NS */
};

/* ---- time ranges -------------------------------------------------------- */

static int extend_input_span(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    struct merge_job *merge = selector->merge;
    struct merge_input *input = &merge->inputs[row->input];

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
    if (merge->request.share == NULL && merge_corrects_rows(merge)) {
        RETURN_IF_ERROR(merge_series_add(merge->series, 0, row->input, row));
    }
    return ARRAY_PUSH(&input->instants, qres_moment_utc(&row->moment));
}

static int survey_new_rows(struct row_selector *selector,
                           const struct merge_source *source) {
    struct merge_job *merge = selector->merge;

    RETURN_IF_ERROR(
        source->walk(source->context, 1, extend_input_span, selector));
    for (size_t i = 1; i < merge->input_count; i++) {
        ARRAY_SORT(&merge->inputs[i].instants, compare_i64s);
    }
    merge_series_finish(&merge->own_series);
    if (merge->request.share == NULL && selector->has_range &&
        merge_corrects_rows(merge) && merge->own_series.instants.count == 0) {
        return fault_set(&merge->fault, QRES_E_DATA, MERGE_NO_NEW_TIMES);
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
    return (selector->plan->start == NULL ||
            selection_compare_time(&row->moment, &selector->range[0]) >= 0) &&
           (selector->plan->stop == NULL ||
            selection_compare_time(&row->moment, &selector->range[1]) < 0);
}

static bool is_row_deleted(const struct row_selector *selector,
                           const struct merge_row *row) {
    const struct merge_job *merge = selector->merge;
    bool is_in_range =
        merge_has_sort_key(row) && is_in_merge_range(selector, row);

    if (selector->plan->range_action == QRES_RANGE_DELETE) {
        return (selector->has_range ? is_in_range : !row->is_malformed) &&
               selector->is_path_selected &&
               row->series == merge->series->wanted;
    }
    /* Only the sort keys order timestamps that nanoseconds cannot hold. */
    if (!selector->has_range && merge->request.share == NULL &&
        qres_moment_is_far(&row->moment)) {
        is_in_range &= merge_is_in_new_span(merge, row);
    }
    return row->is_replaced ||
           (selector->plan->range_action == QRES_RANGE_REPLACE &&
            row->input == 0 && is_in_range && merge_series_selects(merge, row));
}

/* ---- duplicates --------------------------------------------------------- */

/* The queue numbers the rows as they arrive, so malformed ones go in too. */
static int queue_candidate(void *visitor, const struct merge_row *row) {
    struct row_selector *selector = visitor;
    size_t size = row->bytes.size -
                  (selector->merge->has_data_index ? 0 : row->ignored_size);
    const struct queued_row queued = {
        .time_ns = row->has_time ? row->key : 0,
        .rank = qres_crc32c(0, row->bytes.text, size),
        .origin = row->is_malformed ? 0 : (uint32_t)row->input + 1,
        .size = (uint32_t)size};

    return is_row_deleted(selector, row)
               ? QRES_OK
               : row_queue_add(&selector->candidates, queued, row->bytes.text,
                               &selector->merge->fault);
}

static int add_duplicate(struct row_selector *selector, int64_t number) {
    merge_touch_row(selector->merge, (uint64_t)number);
    return row_queue_add(&selector->duplicates,
                         (struct queued_row){.time_ns = number},
                         (const uint8_t *)"", &selector->merge->fault);
}

/* Equal rows of north/ and south/ may be two readings. */
static int check_origins(struct merge_job *merge, uint32_t first,
                         uint32_t later) {
    const struct merge_input *a = &merge->inputs[first - 1];
    const struct merge_input *b = &merge->inputs[later - 1];

    if (!a->is_listed || !b->is_listed || merge->request.plan.replaces != 0 ||
        merge_are_siblings(a->path, b->path)) {
        return QRES_OK;
    }
    merge->blamed = b->path;
    return fault_set(
        &merge->fault, QRES_E_ARG,
        "repeats rows of another directory, which may hold another "
        "sensor; run --unique in place first, or remove them with "
        "--force");
}

/* `seen` has the distinct rows before it with the same time and checksum. */
static int note_if_duplicate(struct row_selector *selector,
                             struct name_table *seen,
                             const struct queued_row *row,
                             const uint8_t *bytes) {
    struct qres_buffer *first = &selector->kept_bytes;
    bool is_new = selector->kept.origin == 0 ||
                  row->time_ns != selector->kept.time_ns ||
                  row->rank != selector->kept.rank;

    /* Most checksums occur once, so their first row waits outside `seen`. */
    if (is_new) {
        name_table_free(seen);
        first->size = 0;
        RETURN_IF_ERROR(qres_buffer_put(first, bytes, row->size));
    } else {
        uint32_t own = name_table_add(seen, qres_buffer_view(first));
        uint32_t count = seen->count;
        uint32_t index =
            name_table_add(seen, (struct qres_cell){bytes, row->size});

        RETURN_IF_ERROR(own != NAME_NONE && index != NAME_NONE ? QRES_OK
                                                               : QRES_E_MEMORY);
        is_new = index == count;
    }
    if (selector->kept.origin != 0 && selector->kept.origin != row->origin &&
        selector->kept.time_ns == row->time_ns) {
        selector->inputs_differ |= is_new && row->time_ns != 0;
        selector->inputs_agree |= !is_new;
    }
    if (!is_new) {
        RETURN_IF_ERROR(
            check_origins(selector->merge, selector->kept.origin, row->origin));
        return add_duplicate(selector, (int64_t)row->arrival);
    }
    selector->kept = *row;
    return QRES_OK;
}

static int list_duplicates(struct row_selector *selector) {
    struct row_queue *queue = &selector->candidates;
    struct merge_job *merge = selector->merge;
    struct name_table seen = {0};
    const struct queued_row *row;
    const uint8_t *bytes = NULL;
    uint64_t done = 0;
    int result = row_queue_sort(queue);

    while (result == QRES_OK && (row = row_queue_peek(queue, &bytes)) != NULL) {
        if (row->origin != 0) {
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
    qres_buffer_free(&selector->kept_bytes);
    return result == QRES_OK ? row_queue_sort(&selector->duplicates) : result;
}

/* ---- the result --------------------------------------------------------- */

static int delete_row(struct row_selector *selector,
                      const struct merge_row *row) {
    struct merge_job *merge = selector->merge;
    const struct merge_share *share = merge_share_of(merge);

    merge->result.deleted_rows++;
    if (row->has_time) {
        time_span_include(&merge->deleted, &row->moment);
    }
    selector->deletes_recent |= row->moment.clock_ns >= MERGE_EARLY_NS;
    selector->balance -= row->input == 0 ? merge_hash_row(row) : 0;
    if (!merge_corrects_rows(merge)) {
        return QRES_OK;
    }
    if (merge->partial_path != NULL) {
        merge->blamed = merge->partial_path;
        return fault_set(&merge->fault, QRES_E_DATA,
                         "lacks the column \"%.80s\", which would be erased in "
                         "the replaced rows; add it, even if it is empty",
                         merge->lacked_name);
    }
    RETURN_IF_ERROR(share->on_replaced != NULL
                        ? share->on_replaced(share->context, share->number, row)
                        : QRES_OK);
    /* Such an update has matched the rows by their series. */
    return row->is_replaced && merge->series->is_keyed
               ? QRES_OK
               : merge_series_remove(merge, row, &selector->removed);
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
        /* New rows that take the place of equal ones leave the order. */
        if (row->input == 0 || selector->plan->updates != 0) {
            merge->has_other_rows |= queued.time_ns < selector->last_stored;
            selector->last_stored = queued.time_ns;
        }
    }
    merge->result.row_count += merge_count_rows(row);
    merge->added_rows += row->input != 0;
    selector->balance += row->input != 0 ? merge_hash_row(row) : 0;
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
    if (is_row_deleted(selector, row)) {
        return delete_row(selector, row);
    }
    selector->number++;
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

static int place_key_columns(struct merge_job *merge) {
    const struct merge_series *series = merge->series;

    if (merge->request.share == NULL) {
        RETURN_IF_ERROR(merge_series_open(merge->series, merge, merge->first,
                                          merge->target));
    }
    RETURN_IF_ERROR(
        merge_series_locate(series, merge->first, &merge->key_fields));
    for (size_t i = 0; i < series->columns.count; i++) {
        uint32_t field = merge->key_fields.items[i];
        uint32_t column =
            field != COLUMN_NONE ? merge->first_places[field] : field;

        if (column < QRES_COLUMNS_MAX && !merge->is_key[column]) {
            merge->is_key[column] = true;
        } else if (series->is_keyed) {
            return fault_set(
                &merge->fault, QRES_E_ARG,
                "--key: column \"%.80s\" is missing or listed twice",
                series->columns.items[i].name);
        } else {
            column = COLUMN_NONE;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&merge->key_places, column));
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
        return merge_removes_rows(merge) ? place_key_columns(merge) : QRES_OK;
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
        if (merge->is_key[column] && merge->series->is_keyed) {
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
    selector->has_range = merge_has_range(merge);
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
    if (merge_corrects_rows(merge) ||
        (source->may_copy && merge->input_count > 1 &&
         selector->plan->sorts != 0)) {
        RETURN_IF_ERROR(survey_new_rows(selector, source));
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
    RETURN_IF_ERROR(row_queue_sort(&merge->rows));
    if (merge_needs_times(merge)) {
        RETURN_IF_ERROR(
            merge_check_survey(merge, &selector->survey, selector->range));
    }
    if (merge->result.deleted_rows != 0) {
        RETURN_IF_ERROR(check_numeric_start(selector, key->format));
        RETURN_IF_ERROR(merge_series_check(merge, &selector->removed,
                                           selector->survey.has_zone));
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

/* A removal that leaves the rows as they are does not rewrite its file. */
static bool needs_no_result(const struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    const struct merge_share *share = merge_share_of(merge);

    if (share->is_probe || share->router != NULL) {
        return share->is_probe;
    }
    if (share->new_path != NULL) {
        return merge->added_rows == 0;
    }
    return !merge_changes_rows(merge) &&
           (request->share != NULL ||
            ((merge_removes_rows(merge) || merge->input_count > 1) &&
             request->plan.level == NULL && request->group_rows == 0));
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
        .is_path_selected = merge_series_selects_path(merge, merge->target),
        .last_stored = INT64_MIN,
        .survey = {.inputs = merge->inputs},
        .candidates = {merge->rows.budget, .is_batch = true},
        .duplicates = {merge->rows.budget / 4, .is_batch = true},
        .last = {.time_ns = INT64_MIN}};
    int result;

    if (share->members != NULL) {
        count_probed_duplicates(merge);
    }
    result =
        run_selection(&selector, share->members != NULL ? &filtered : source);
    merge->has_other_rows |= selector.balance != 0;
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
    ARRAY_FREE(&selector.removed);
    merge_update_close(&selector.update);
    return result;
}
