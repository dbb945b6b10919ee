/*
 * merge_times.c: checks that the timestamps of a merge are beyond doubt.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1. Each input has its own
 * timestamp columns and format, but the result has only one of each.
 */
#include <string.h>

#include "file_dataset_private.h"
#include "files_row_time.h"

/* 1990 and 2100: the years in which numbers are detected as Unix times. */
#define UNIX_FIRST_NS INT64_C(631152000000000000)
#define UNIX_END_NS   INT64_C(4102444800000000000)

#define TIME_NAMES_SIZE 41

/* ---- the inputs --------------------------------------------------------- */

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

static bool is_unix_time(const struct time_key *key) {
    return (qres_moment_parts(key->format) & QRES_MOMENT_EPOCH) != 0;
}

static struct time_key place_time_key(struct time_key key,
                                      const uint32_t *places) {
    for (uint32_t i = 0; i < key.count; i++) {
        key.columns[i] = places[key.columns[i]];
    }
    return key;
}

static int refuse_rival(struct merge_job *merge, const struct qres_file *file,
                        const struct time_columns *own) {
    const struct qres_schema *schema = &file->printer.reader.schema;
    char name[TIME_NAMES_SIZE];
    char rival[TIME_NAMES_SIZE];

    time_key_name(&own->key, schema, name, sizeof name);
    time_key_name(&own->rival, schema, rival, sizeof rival);
    return fault_set(&merge->fault, QRES_E_ARG,
                     "the timestamp of a row may be \"%s\" or \"%s\"; to "
                     "remove rows, choose one with --time",
                     name, rival);
}

/* Rows that lack the column have no timestamp, so none of them is removed. */
static int report_other_columns(struct merge_job *merge,
                                const struct qres_file *file,
                                const struct time_columns *own,
                                const uint32_t *places) {
    const struct merge_times *times = &merge->times;
    char name[TIME_NAMES_SIZE];
    uint32_t found = 0;

    for (uint32_t i = 0; i < file->info.field_count; i++) {
        found += time_key_has(&times->key, places[i]);
    }
    if (found == times->key.count && times->is_given && !own->is_given) {
        return QRES_OK;
    }
    time_key_name(&own->key, &file->printer.reader.schema, name, sizeof name);
    return found == times->key.count && merge_removes_rows(merge)
               ? fault_set(&merge->fault, QRES_E_ARG,
                           "its timestamp column is \"%s\", but that of "
                           "earlier input is \"%.40s\"; choose one with --time",
                           name, merge->deletion.time_name)
               : merge_notice(merge,
                              "the rows of %.160s now have the timestamp "
                              "column \"%.80s\" instead of \"%s\"",
                              file->name, merge->deletion.time_name, name);
}

/* One column cannot hold both 02/01 and 01/02 for the same day. */
static int check_date_order(struct merge_job *merge,
                            const struct time_columns *own) {
    uint8_t order = qres_date_order(own->key.format);
    uint8_t earlier = merge->times.date_order;

    if (own->other.count != 0 || order == QRES_ORDER_NONE || order == earlier) {
        return QRES_OK;
    }
    merge->times.date_order = order;
    return earlier == QRES_ORDER_NONE
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_DATA,
                           "its dates have the order %s, but earlier input has "
                           "%s; convert them, or specify --time-format if they "
                           "were misread",
                           qres_date_order_name(order),
                           qres_date_order_name(earlier));
}

static int compare_time_formats(struct merge_job *merge,
                                const struct time_columns *own) {
    struct merge_times *times = &merge->times;

    if (strcmp(own->key.format, times->key.format) == 0) {
        return QRES_OK;
    }
    times->has_other_formats = true;
    return is_unix_time(&own->key) && is_unix_time(&times->key)
               ? fault_set(&merge->fault, QRES_E_DATA,
                           "its Unix times have another unit (%s) than those "
                           "of earlier input (%s); convert them to one unit",
                           own->key.format, times->key.format)
               : QRES_OK;
}

static int check_named_zone(struct merge_job *merge,
                            const struct qres_field *field) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    char unused[DATASET_TIMES_TEXT_SIZE];

    return dataset_zone_warning(field->name, field->zone, plan->start,
                                plan->stop, unused)
               ? fault_set(
                     &merge->fault, QRES_E_ARG,
                     "column \"%.40s\" is in %.40s, but the time range has "
                     "no zone; add its offset, as in 2025-06-01 00:00+02:00",
                     field->name, field->zone)
               : QRES_OK;
}

int merge_note_times(struct merge_job *merge, size_t index,
                     const struct qres_file *file, const uint32_t *places) {
    bool may_lose_rows =
        index == 0 ? merge_removes_rows(merge)
                   : merge->request.plan.range_action == QRES_RANGE_DELETE;
    struct merge_input *input = &merge->inputs[index];
    struct merge_times *times = &merge->times;
    const struct qres_field *field;
    struct time_columns own;
    struct time_key placed;

    if (merge->request.adds_columns_only || file->info.row_count == 0 ||
        (merge->input_count == 1 && !merge_needs_times(merge))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_row_time(file, &own, &merge->fault));
    if (own.key.count == 0) {
        return QRES_OK;
    }
    field = &file->fields[own.key.columns[0]];
    placed = place_time_key(own.key, places);
    if (times->key.count == 0) {
        if (may_lose_rows && own.rival.count != 0) {
            return refuse_rival(merge, file, &own);
        }
        times->key = placed;
        times->is_given = own.is_given;
        times->is_converted =
            merge->first->printer.source.kind == SOURCE_TYPED &&
            batch_is_time(field->kind);
        time_key_name(&own.key, &file->printer.reader.schema,
                      merge->deletion.time_name,
                      sizeof merge->deletion.time_name);
    }
    RETURN_IF_ERROR(may_lose_rows ? check_named_zone(merge, field) : QRES_OK);
    if (!time_key_same_columns(&placed, &times->key)) {
        placed = place_time_key(own.rival, places);
        return time_key_same_columns(&placed, &times->key)
                   ? QRES_OK
                   : report_other_columns(merge, file, &own, places);
    }
    input->time = own.key;
    times->has_ambiguous_input |= own.other.count != 0;
    if (times->is_converted) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(check_date_order(merge, &own));
    return compare_time_formats(merge, &own);
}

/* ---- the same times before and after ------------------------------------ */

/* Rows may gain a timestamp, and `missing` duplicates may have been removed. */
static bool keeps_span(const struct time_span *before,
                       const struct time_span *after, uint64_t missing) {
    return before->known == 0 || after->known > before->known ||
           (after->known + missing >= before->known &&
            qres_moment_utc(&after->first) == qres_moment_utc(&before->first) &&
            qres_moment_utc(&after->last) == qres_moment_utc(&before->last));
}

/* Compares the rows as the merge reads them with each input on its own. */
static int compare_with_inputs(struct merge_job *merge,
                               const struct time_span *merged,
                               uint64_t missing) {
    const char *format = merge->times.key.format;
    const char *other = format;
    const char *path = merge->target;
    struct time_span own = {0};

    for (size_t i = 0; i < merge->input_count; i++) {
        const struct merge_input *input = &merge->inputs[i];
        struct qres_file *file = NULL;
        int result;

        if (input->time.count == 0) {
            continue;
        }
        result = merge_open_input(merge, i, &file);
        result = result == QRES_OK
                     ? dataset_extend_span(file, &own, &merge->fault)
                     : result;
        qres_file_close(file);
        RETURN_IF_ERROR(result);
        if (strcmp(input->time.format, format) != 0) {
            other = input->time.format;
            path = input->path;
        }
    }
    if (merge->times.has_ambiguous_input) { /* the others decide its order */
        own.first = merged->first;
        own.last = merged->last;
    }
    merge->blamed = merge->inputs[0].path;
    if (keeps_span(&own, merged, missing)) {
        return QRES_OK;
    }
    merge->blamed = path;
    return fault_set(&merge->fault, QRES_E_DATA,
                     "one column cannot hold its timestamps (%.40s) and those "
                     "of earlier input (%.40s); convert them to one format",
                     other, format);
}

static int64_t read_merge_result(void *context, uint64_t offset, void *out,
                                 size_t size) {
    const struct output *result = context;

    return platform_read_at(result->fd, out, size, offset);
}

int merge_verify_times(struct merge_job *merge) {
    const struct qres_options options = {.size = merge->out.size,
                                         .read = read_merge_result,
                                         .context = &merge->out};
    struct fault *fault = &merge->fault;
    struct time_span written = {0};
    struct qres_file *file;

    if (merge_needs_times(merge) ? merge->times.kept.known == 0
                                 : !merge->times.has_other_formats) {
        return QRES_OK;
    }
    file = files_open(merge->target, &options, fault);
    if (fault->result == QRES_OK) {
        (void)dataset_extend_span(file, &written, fault);
    }
    qres_file_close(file);
    RETURN_IF_ERROR(fault->result);
    if (!merge_needs_times(merge)) {
        return compare_with_inputs(merge, &written,
                                   merge->result.duplicate_rows);
    }
    return keeps_span(&merge->times.kept, &written, 0)
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "the remaining rows would be read with other "
                           "timestamps; specify --time and --time-format");
}

/* ---- the rows ----------------------------------------------------------- */

/* Whether a number is a usual Unix time only in another unit. */
static bool suggests_other_unit(const struct merge_row *row) {
    int64_t time_ns = row->moment.clock_ns;

    if (row->has_time && time_ns >= UNIX_FIRST_NS) {
        return false;
    }
    for (unsigned i = 0; i < 3 && time_ns > 0 && time_ns < UNIX_END_NS / 1000;
         i++) {
        time_ns *= 1000;
    }
    return time_ns >= UNIX_FIRST_NS && time_ns < UNIX_END_NS;
}

void merge_survey_row(struct merge_survey *survey,
                      const struct merge_row *row) {
    if (survey->is_unix_time) {
        survey->has_other_unit |= suggests_other_unit(row);
    }
    if (row->has_time) {
        time_span_include(&survey->span, &row->moment);
        survey->has_offset |= row->moment.offset_s != 0;
        survey->has_zone |= row->moment.has_zone;
        survey->lacks_zone |= !row->moment.has_zone;
    }
}

/* A clock time is compared as UTC, which only an offset of 0 makes likely. */
static int check_zones(struct merge_job *merge,
                       const struct merge_survey *survey,
                       const struct qres_moment range[2]) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    bool has_clock_range = (plan->start != NULL || plan->stop != NULL) &&
                           !range[0].has_zone && !range[1].has_zone;

    if (!survey->lacks_zone) {
        return QRES_OK;
    }
    if (range[0].offset_s != 0 || range[1].offset_s != 0) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "the time range has a UTC offset, but timestamps in "
                         "column \"%.40s\" have none; specify the range as "
                         "their clock shows it, without an offset",
                         merge->deletion.time_name);
    }
    if (survey->has_offset && merge_removes_rows(merge) && !has_clock_range) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            "only some timestamps in column \"%.40s\" have a UTC offset; add "
            "the missing offsets, or specify a time range without one",
            merge->deletion.time_name);
    }
    return survey->has_zone
               ? merge_notice(merge,
                              "only some timestamps in column \"%.80s\" have a "
                              "UTC offset, so the others count as UTC",
                              merge->deletion.time_name)
               : QRES_OK;
}

int merge_check_survey(struct merge_job *merge,
                       const struct merge_survey *survey,
                       const struct qres_moment range[2]) {
    if (merge->times.has_other_formats) {
        RETURN_IF_ERROR(compare_with_inputs(merge, &survey->span, 0));
    }
    if (survey->has_other_unit && merge->request.options.time_format == NULL) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "the Unix times in column \"%.40s\" seem to mix "
                         "units, such as seconds and milliseconds; convert "
                         "them, or confirm one unit with --time-format",
                         merge->deletion.time_name);
    }
    return check_zones(merge, survey, range);
}
