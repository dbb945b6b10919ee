/*
 * merge_doubts.c: refuses to remove rows by times that the rows contradict.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1. A doubt refuses only the
 * ranges whose result depends on it.
 */
#include <stdio.h>
#include <string.h>

#include "file_dataset_private.h"
#include "files_row_time.h"

#define DOUBT_SECOND_NS INT64_C(1000000000)
#define DOUBT_MINUTE_NS (60 * DOUBT_SECOND_NS)
#define DOUBT_DAY_NS    (1440 * DOUBT_MINUTE_NS)
#define YEAR_1969_NS    (-365 * DOUBT_DAY_NS)
#define YEAR_2069_NS    (36160 * DOUBT_DAY_NS)
#define DECADE_NS       (3652 * DOUBT_DAY_NS)

#define CLOCK_DOUBTS                                                           \
    (TIME_DOUBT_CROWDED | TIME_DOUBT_HALF_DAY | TIME_DOUBT_DIVIDED |           \
     TIME_DOUBT_PERIODS)

/* Clock times. A missing bound is INT64_MIN or INT64_MAX. */
struct doubted_range {
    int64_t from;
    int64_t to;
    bool is_given;
};

/* An invalid bound is reported when the rows are selected. */
static struct doubted_range read_doubted_range(const struct merge_job *merge,
                                               const char *format) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct qres_moment from = {.clock_ns = INT64_MIN};
    struct qres_moment to = {.clock_ns = INT64_MAX};
    struct fault ignored = {0};
    bool is_valid =
        selection_parse_bound("", plan->start, format, &from, &ignored) ==
            QRES_OK &&
        selection_parse_bound("", plan->stop, format, &to, &ignored) == QRES_OK;

    return (struct doubted_range){
        from.clock_ns, to.clock_ns,
        is_valid && (plan->start != NULL || plan->stop != NULL)};
}

/* 23:59 and 23:59:59 stand for the end of a day. */
static bool splits_unit(int64_t bound, int64_t unit_ns) {
    int64_t rest = (bound % unit_ns + unit_ns) % unit_ns;

    return bound > -QRES_MOMENT_FAR && bound < QRES_MOMENT_FAR && rest != 0 &&
           rest < unit_ns - (unit_ns > DOUBT_MINUTE_NS ? DOUBT_MINUTE_NS
                                                       : DOUBT_SECOND_NS);
}

static bool is_finer(const struct doubted_range *range, int64_t unit_ns) {
    return range->is_given && unit_ns != 0 &&
           (splits_unit(range->from, unit_ns) ||
            splits_unit(range->to, unit_ns));
}

static bool includes_zero_date(const struct doubted_range *range) {
    return range->is_given && range->from < DOUBT_DAY_NS && range->to > 0;
}

static bool depends_on_century(const struct doubted_range *range,
                               const struct time_course *course) {
    int64_t first = range->from != INT64_MIN ? range->from : range->to;
    bool rises = course->first < course->last;

    /* If the rows are in order, a bound near them confirms their century. */
    if (course->jumps == 0) {
        return first < course->low - DECADE_NS;
    }
    /* So do two bounds, unless they include both ends of the table. */
    return range->from < YEAR_1969_NS || range->to > YEAR_2069_NS ||
           (range->from <= (rises ? course->first : course->last) &&
            range->to > (rises ? course->last : course->first));
}

/* The doubts that may change which rows are in the range. */
static unsigned find_decisive_doubts(const struct time_verdict *verdict,
                                     const struct doubted_range *range) {
    /* Whole hours are right if only their minutes are unread. */
    bool lacks_minutes =
        (verdict->doubts & CLOCK_DOUBTS) == TIME_DOUBT_DIVIDED &&
        verdict->course.unit != 0;
    unsigned doubts = 0;

    if (is_finer(range, lacks_minutes ? verdict->course.unit : DOUBT_DAY_NS)) {
        doubts |= CLOCK_DOUBTS;
    }
    if (includes_zero_date(range)) {
        doubts |= TIME_DOUBT_ZERO_DATE;
    }
    if (range->is_given && depends_on_century(range, &verdict->course)) {
        doubts |= TIME_DOUBT_CENTURY;
    }
    return verdict->doubts & doubts;
}

static int refuse_doubt(struct merge_job *merge,
                        const struct time_verdict *verdict, unsigned doubts) {
    char problem[TIME_DOUBT_SIZE];
    char remedy[TIME_DOUBT_SIZE];

    time_verdict_describe(verdict, doubts, problem, sizeof problem);
    (void)snprintf(remedy, sizeof remedy,
                   "specify --time '%s' --time-format '%s'", verdict->columns,
                   verdict->better.format);
    if (doubts == TIME_DOUBT_ZERO_DATE) {
        (void)snprintf(remedy, sizeof remedy,
                       "add --from 1970-01-02, or specify --time to remove "
                       "those rows too");
    } else if (verdict->better.count == 0 ||
               strlen(problem) + strlen(remedy) + 2 >=
                   sizeof merge->fault.reason) {
        (void)snprintf(remedy, sizeof remedy,
                       "correct or confirm them with --time and --time-format");
    }
    return fault_set(&merge->fault, QRES_E_ARG, "%s; %s", problem, remedy);
}

/*
 * Many rows share each time, and the range divides its unit. That is refused
 * only if another column may hold their times, and none names their stations.
 */
static int check_fine_range(struct merge_job *merge,
                            const struct qres_file *file,
                            const struct time_columns *own,
                            struct time_verdict *verdict, bool is_confirmed) {
    int64_t unit_ns = verdict->shared_ns;
    const char *unit = unit_ns == DOUBT_DAY_NS      ? "day"
                       : unit_ns == DOUBT_MINUTE_NS ? "minute"
                                                    : "hour";
    bool is_accepted =
        is_confirmed || own->is_given || !verdict->may_be_ordered;

    if (!is_accepted) {
        RETURN_IF_ERROR(files_check_row_times(file, &own->key, verdict,
                                              &is_accepted, &merge->fault));
    }
    if (!is_accepted) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "the time range divides %s %s, but many rows share "
                         "each %s in \"%s\"; remove whole %ss, or complete or "
                         "confirm the timestamps with --time",
                         unit[0] == 'h' ? "an" : "a", unit, unit, verdict->name,
                         unit);
    }
    merge->times.is_doubted = true;
    return merge_notice(
        merge,
        DATASET_WARNING
        "many rows of %.160s share each %s in \"%s\", and count "
        "as being at its start; check the time range",
        file->name, unit, verdict->name);
}

/* Inputs of one layout share a warning. */
static int warn_of_doubts(struct merge_job *merge,
                          const struct time_verdict *verdict) {
    char text[TIME_DOUBT_SIZE];

    if (verdict->doubts == 0) {
        return QRES_OK;
    }
    merge->times.is_doubted = true;
    time_verdict_warning(verdict, text);
    for (size_t i = 0; i < merge->notices.count; i++) {
        if (strstr(merge->notices.items[i], text) != NULL) {
            return QRES_OK;
        }
    }
    return merge_notice(merge, DATASET_WARNING "%s", text);
}

/* merge_try_rivals then compares the result with that of further columns. */
static bool has_completing_rival(const struct merge_job *merge,
                                 const struct time_columns *own) {
    return merge->times.rivals.count != 0 &&
           own->rival.count > own->key.count &&
           time_key_has(&own->rival, own->key.columns[0]);
}

static int find_doubts(struct merge_job *merge, const struct qres_file *file,
                       const struct time_columns *own,
                       const struct doubted_range *range,
                       struct time_verdict *verdict) {
    bool has_zero_date = false;

    RETURN_IF_ERROR(
        files_check_row_times(file, &own->key, verdict, NULL, &merge->fault));
    if (includes_zero_date(range)) {
        RETURN_IF_ERROR(files_find_zero_date(file, &own->key, &has_zero_date,
                                             &merge->fault));
    }
    verdict->doubts |= has_zero_date ? TIME_DOUBT_ZERO_DATE : 0;
    return QRES_OK;
}

int merge_check_row_times(struct merge_job *merge, const struct qres_file *file,
                          const struct time_columns *own) {
    const struct qres_options *options = &merge->request.options;
    const struct doubted_range range =
        read_doubted_range(merge, own->key.format);
    bool is_confirmed = options->time != NULL || options->time_format != NULL;
    bool is_compared = has_completing_rival(merge, own);
    struct time_verdict verdict;
    unsigned decisive;

    RETURN_IF_ERROR(find_doubts(merge, file, own, &range, &verdict));
    decisive = find_decisive_doubts(&verdict, &range);
    if (decisive != 0 && (is_compared || files_has_chosen_format(file))) {
        decisive &= TIME_DOUBT_ZERO_DATE | TIME_DOUBT_CENTURY;
    }
    if (decisive != 0 && !is_confirmed) {
        return refuse_doubt(merge, &verdict, decisive);
    }
    if (decisive == 0 && !is_compared && is_finer(&range, verdict.shared_ns)) {
        RETURN_IF_ERROR(
            check_fine_range(merge, file, own, &verdict, is_confirmed));
    }
    if ((verdict.doubts & (TIME_DOUBT_DIVIDED | TIME_DOUBT_HALF_DAY)) != 0) {
        /* Without a range, new rows must fill their first and last time. */
        merge->ignores_clock |= !is_confirmed;
        merge->times.is_doubted = true;
    }
    if (own->is_given &&
        decisive == 0) { /* the user has left that column out */
        verdict.doubts &= ~(unsigned)TIME_DOUBT_DIVIDED;
    }
    return warn_of_doubts(merge, &verdict);
}

/* ---- rows without a valid timestamp ------------------------------------- */

struct invalid_search {
    struct merge_job *merge;
    struct doubted_range range;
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
        merge, read_doubted_range(merge, merge->times.key.format), false,
        false};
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
