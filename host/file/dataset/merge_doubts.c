/*
 * merge_doubts.c: refuses to remove rows by times that the rows contradict.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1. A doubt refuses only the
 * ranges whose result depends on it.
 */
#include "merge_private.h"
#include "files_row_time.h"

#define DOUBT_DAY_NS INT64_C(86400000000000)

static struct clock_range read_merge_range(const struct merge_job *merge,
                                           const char *format) {
    return files_read_range(merge->request.plan.start, merge->request.plan.stop,
                            format);
}

/* merge_try_rivals then compares the result with that of further columns. */
static bool has_completing_rival(const struct merge_job *merge,
                                 const struct time_columns *own) {
    return merge->times.rivals.count != 0 &&
           own->rival.count > own->key.count &&
           time_key_has(&own->rival, own->key.columns[0]);
}

/* The doubts that change the order of rows, or the period that they replace. */
static unsigned find_order_doubts(const struct qres_merge_plan *plan) {
    if (plan->sorts != 0) {
        return TIME_DOUBT_MIDNIGHT | TIME_DOUBT_HALF_DAY;
    }
    return plan->range_action == QRES_RANGE_REPLACE ? TIME_DOUBT_MIDNIGHT : 0;
}

int merge_check_row_times(struct merge_job *merge, const struct qres_file *file,
                          const struct time_columns *own) {
    const struct qres_options *options = &merge->request.options;
    const struct clock_range range = read_merge_range(merge, own->key.format);
    bool is_confirmed = options->time != NULL || options->time_format != NULL;
    struct time_verdict verdict;
    unsigned doubts;

    RETURN_IF_ERROR(
        files_check_row_times(file, &own->key, &verdict, NULL, &merge->fault));
    merge->times.is_doubted |=
        verdict.doubts != 0 || files_range_splits(&range, verdict.shared_ns);
    if (is_confirmed) {
        return QRES_OK;
    }
    /* Without a range, new rows must fill their first and last time. */
    merge->ignores_clock |=
        (verdict.doubts & (TIME_DOUBT_DIVIDED | TIME_DOUBT_HALF_DAY)) != 0;
    doubts = verdict.doubts & find_order_doubts(&merge->request.plan);
    if (doubts != 0 && !files_has_chosen_format(file)) {
        return time_verdict_refuse(&verdict, doubts, &merge->fault);
    }
    return has_completing_rival(merge, own)
               ? QRES_OK
               : files_check_range(file, own, &range, &verdict, &merge->fault);
}

/* ---- rows without a valid timestamp ------------------------------------- */

struct invalid_search {
    struct merge_job *merge;
    struct clock_range range;
    bool may_refuse;
    bool is_found;
};

static bool removes_part_of_day(const struct invalid_search *search,
                                int64_t day_ns) {
    const struct merge_job *merge = search->merge;

    if (search->range.is_given) {
        return search->range.from < day_ns + DOUBT_DAY_NS &&
               search->range.to > day_ns;
    }
    for (size_t i = 1; i < merge->input_count; i++) {
        const struct merge_input *input = &merge->inputs[i];

        if (input->has_span && input->first_key < day_ns + DOUBT_DAY_NS &&
            input->last_key > day_ns) {
            return true;
        }
    }
    return false;
}

/* A row has a valid date if it can be read with a count of 1. */
static int check_invalid_row(void *context, const struct time_key *key,
                             struct qres_cell *cells) {
    struct invalid_search *search = context;
    const struct qres_cell count = cells[key->count - 1];
    struct qres_moment moment;
    uint64_t unused = 0;

    search->is_found = true;
    cells[key->count - 1] = qres_cell_of("1");
    if (!search->may_refuse || !is_ascii_digit(qres_cell_byte(count, 0)) ||
        qres_moment_find(key->format, "M") != NULL ||
        qres_moment_parts(key->format) == QRES_MOMENT_DAY ||
        time_cells_read(key->format, cells, key->count, true, &moment,
                        &unused) != TIME_KNOWN ||
        qres_moment_is_far(&moment) ||
        !removes_part_of_day(
            search,
            moment.clock_ns - (moment.clock_ns % DOUBT_DAY_NS + DOUBT_DAY_NS) %
                                  DOUBT_DAY_NS)) {
        return QRES_OK;
    }
    return fault_set(&search->merge->fault, QRES_E_ARG,
                     "a row of %.*s would be kept, because \"%.*s\" does not "
                     "fit the format '%.40s'; specify --time and "
                     "--time-format, in which %%3600n reads hours 1 to 25",
                     (int)(cells[0].size < 10 ? cells[0].size : 10),
                     (const char *)cells[0].text,
                     (int)(count.size < 10 ? count.size : 10),
                     (const char *)count.text, key->format);
}

int merge_find_invalid_times(struct merge_job *merge, bool *is_found) {
    const struct qres_options *options = &merge->request.options;
    uint64_t action = merge->request.plan.range_action;
    struct invalid_search search = {
        merge, read_merge_range(merge, merge->times.key.format), false, false};
    int result = QRES_OK;

    for (size_t i = 0; i < merge->input_count && result == QRES_OK; i++) {
        const struct time_key *key = &merge->inputs[i].time;
        struct qres_file *file = NULL;
        struct time_span span = {0};

        search.may_refuse = options->time == NULL &&
                            options->time_format == NULL &&
                            (action == QRES_RANGE_DELETE ||
                             (action == QRES_RANGE_REPLACE && i == 0));
        result = key->count != 0 ? merge_open_input(merge, i, &file) : QRES_OK;
        if (result == QRES_OK && key->count == 1) {
            result = dataset_extend_span(file, &span, &merge->fault);
        } else if (result == QRES_OK && key->count != 0) {
            result = files_visit_invalid_times(file, key, check_invalid_row,
                                               &search, &merge->fault);
        }
        search.is_found |= span.invalid != 0;
        qres_file_close(file);
    }
    *is_found = search.is_found;
    return result;
}
