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
#define HALF_CENTURY_NS (18262 * DOUBT_DAY_NS)

#define CLOCK_DOUBTS                                                           \
    (TIME_DOUBT_CROWDED | TIME_DOUBT_HALF_DAY | TIME_DOUBT_DIVIDED)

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

    /* If the rows are in order, a bound near them confirms their century. */
    return course->jumps == 0 ? first < course->low - HALF_CENTURY_NS / 5
                              : range->from < YEAR_1969_NS ||
                                    range->to > course->low + HALF_CENTURY_NS;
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
 * Many rows share each time, and the range divides its unit. A limit for old
 * rows is still meaningful if they are those of different stations.
 */
static int check_fine_range(struct merge_job *merge,
                            const struct qres_file *file,
                            const struct time_columns *own,
                            const struct doubted_range *range,
                            struct time_verdict *verdict, bool is_confirmed) {
    int64_t unit_ns = verdict->shared_ns;
    const char *unit = unit_ns == DOUBT_DAY_NS      ? "day"
                       : unit_ns == DOUBT_MINUTE_NS ? "minute"
                                                    : "hour";
    bool is_accepted = is_confirmed || own->is_given;

    if (!is_accepted &&
        (uint64_t)range->to - (uint64_t)range->from >= (uint64_t)unit_ns) {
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
            check_fine_range(merge, file, own, &range, &verdict, is_confirmed));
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
