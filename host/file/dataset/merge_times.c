/*
 * merge_times.c: checks that the timestamps of a merge are beyond doubt.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1. Each input has its own
 * timestamp columns and format, but the result has only one of each.
 */
#include <stdio.h>
#include <string.h>

#include "merge_private.h"
#include "files_row_time.h"
#include "row_time_choice.h"

#define TIME_NAMES_SIZE 41

/* ---- the inputs --------------------------------------------------------- */

int merge_check_times(const struct time_columns *times, struct fault *fault) {
    if (times->key.count == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "sorting and time ranges require a timestamp column, "
                         "but none was found; specify --time and "
                         "--time-format");
    }
    RETURN_IF_ERROR(time_columns_require(times, fault));
    if (qres_moment_parts(times->key.format) == QRES_MOMENT_CLOCK &&
        !times->is_given) {
        return fault_set(fault, QRES_E_ARG,
                         "the timestamps have no date, so different days would "
                         "be mixed; to accept that, specify --time");
    }
    return QRES_OK;
}

static bool has_unix_format(const struct time_key *key) {
    return (qres_moment_parts(key->format) & QRES_MOMENT_EPOCH) != 0;
}

static struct time_key place_time_key(struct time_key key,
                                      const uint32_t *places) {
    for (uint32_t i = 0; i < key.count; i++) {
        key.columns[i] = places[key.columns[i]];
    }
    return key;
}

/* Opens an input as if --time named these fields. Close it in any case. */
static struct qres_file *open_by_time(const struct merge_job *merge,
                                      size_t index, const struct time_key *key,
                                      struct fault *fault) {
    const struct qres_options *given = &merge->request.options;
    char columns[TIME_NOTE_SIZE + 1] = "";
    const struct qres_options options = {
        .time = columns + 1,
        .time_format = given->time_format,
        .prior = given->prior,
        .hints = merge->inputs[index].is_stored ? NULL : given->hints};

    for (uint32_t i = 0; i < key->count; i++) {
        size_t used = strlen(columns);

        (void)snprintf(columns + used, sizeof columns - used, ",%u",
                       (unsigned)key->columns[i]);
    }
    if (qres_moment_is_extended(key->format) ||
        (key->count > 1 && key->format[0] != '\0')) {
        struct time_key loose = *key;

        if (qres_moment_is_extended(key->format)) {
            time_key_loosen(&loose);
        }
        (void)time_note_pack(&loose, false, (uint8_t *)columns + 1);
    }
    return merge_open_file(merge, index, &options, fault);
}

/* `times` gets no key if these fields do not contain timestamps. */
static int read_as_time(struct merge_job *merge, size_t index,
                        const struct time_key *key,
                        struct time_columns *times) {
    struct fault fault = {0};
    struct qres_file *file = open_by_time(merge, index, key, &fault);

    if (fault.result != QRES_OK ||
        fault_code(&fault, files_row_time(file, times, &fault)) != QRES_OK) {
        memset(times, 0, sizeof *times);
    }
    qres_file_close(file);
    if (fault.result != QRES_E_ARG) {
        merge->fault = fault;
    }
    return merge->fault.result;
}

/* Whether other fields repeat the row times, perhaps without fractions. */
static bool has_same_span(struct merge_job *merge, size_t index,
                          const struct qres_file *file,
                          const struct time_key *key) {
    const int64_t second_ns = 1000000000;
    struct fault fault = {0}; /* the doubt then remains */
    struct qres_file *other = open_by_time(merge, index, key, &fault);
    struct time_span a = {0};
    struct time_span b = {0};
    bool is_read = fault.result == QRES_OK &&
                   dataset_extend_span(file, &a, &fault) == QRES_OK &&
                   dataset_extend_span(other, &b, &fault) == QRES_OK;

    qres_file_close(other);
    return is_read && a.known == b.known &&
           qres_moment_utc(&a.first) / second_ns ==
               qres_moment_utc(&b.first) / second_ns &&
           qres_moment_utc(&a.last) / second_ns ==
               qres_moment_utc(&b.last) / second_ns;
}

/* A column named "time" may have lost only because its cells are faulty. */
static int find_named_rival(struct merge_job *merge, size_t index,
                            const struct qres_file *file,
                            struct time_columns *own) {
    enum { BEST_NAME = 2 };
    const struct batch_schema schema = {.fields = file->fields,
                                        .count =
                                            (uint32_t)file->info.field_count,
                                        .note = file->info.note};
    struct time_key indexed = {0};

    RETURN_IF_ERROR(row_time_find_index(&schema, &indexed));
    for (uint32_t i = 0; i < own->key.count; i++) {
        if (time_key_has(&indexed, own->key.columns[i]) ||
            time_name_rank(file->fields[own->key.columns[i]].name) ==
                BEST_NAME) {
            return QRES_OK;
        }
    }
    for (uint32_t i = 0; i < file->info.field_count && own->rival.count == 0;
         i++) {
        const struct time_key key = {{i}, 1, ""};
        struct time_columns named;

        if (time_name_rank(file->fields[i].name) != BEST_NAME ||
            file->types[i].type == QRES_LOGICAL_DATE) {
            continue;
        }
        RETURN_IF_ERROR(read_as_time(merge, index, &key, &named));
        if ((has_unix_format(&named.key) ||
             qres_moment_parts(named.key.format) ==
                 (QRES_MOMENT_DAY | QRES_MOMENT_CLOCK)) &&
            !has_same_span(merge, index, file, &key)) {
            own->rival = named.key;
        }
    }
    return QRES_OK;
}

static int check_rivals(struct merge_job *merge, size_t index,
                        const struct qres_file *file,
                        struct time_columns *own) {
    char rival[sizeof merge->deletion.time_name];

    RETURN_IF_ERROR(find_named_rival(merge, index, file, own));
    if (own->rival.count == 0) {
        return QRES_OK;
    }
    time_key_name(&own->rival, &file->printer.reader.schema, rival,
                  sizeof rival);
    return fault_set(&merge->fault, QRES_E_ARG,
                     "the timestamp of a row may be \"%.40s\" or \"%.40s\"; to "
                     "remove rows, choose one, as in --time '%.40s'",
                     merge->deletion.time_name, rival,
                     merge->deletion.time_name);
}

/* Refuses to sort or remove rows by times that the rows contradict. */
static int check_doubts(struct merge_job *merge, const struct qres_file *file,
                        const struct time_columns *own) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    const struct clock_range range =
        files_read_range(plan->start, plan->stop, own->key.format);
    struct time_verdict verdict;
    unsigned doubts;

    if (merge_has_time_options(merge)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        files_check_row_times(file, &own->key, &verdict, NULL, &merge->fault));
    merge->ignores_clock |=
        (verdict.doubts & (TIME_DOUBT_DIVIDED | TIME_DOUBT_HALF_DAY)) != 0;
    if (own->is_given) { /* the user has left that column out */
        verdict.doubts &= ~(unsigned)TIME_DOUBT_DIVIDED;
    }
    /* The other doubts do not change the order of rows. */
    doubts = merge_removes_rows(merge)
                 ? verdict.doubts
                 : verdict.doubts & (TIME_DOUBT_MIDNIGHT | TIME_DOUBT_HALF_DAY);
    return doubts != 0 && !files_has_chosen_format(file)
               ? time_verdict_refuse(&verdict, doubts, &merge->fault)
               : files_check_range(file, own, &range, &verdict, &merge->fault);
}

/* Whether the check of the rows has given two inputs different readings. */
static bool has_completed_key(const struct time_key *first,
                              const struct time_columns *own) {
    return !own->is_given && strcmp(own->key.format, first->format) != 0 &&
           (qres_moment_is_extended(first->format) ||
            qres_moment_is_extended(own->key.format));
}

/*
 * Replaces `own` by the input's reading of the result's timestamp columns. The
 * few scattered rows of a correction are no evidence against these.
 */
static int impose_time_columns(struct merge_job *merge, size_t index,
                               const struct qres_file *file,
                               const uint32_t *places,
                               struct time_columns *own) {
    const struct merge_times *times = &merge->times;
    struct time_key key = {0};
    char name[TIME_NAMES_SIZE];
    bool has_columns;
    bool is_completed;
    bool yields;

    for (uint32_t k = 0; k < times->key.count; k++) {
        for (uint32_t i = 0; i < file->info.field_count && key.count == k;
             i++) {
            key.columns[k] = i;
            key.count += places[i] == times->key.columns[k];
        }
    }
    has_columns = key.count == times->key.count;
    is_completed = has_completed_key(&times->key, own) &&
                   time_key_has(&key, own->key.columns[0]);
    if (qres_moment_is_extended(times->key.format) ||
        (is_completed && time_key_same_columns(&key, &own->key))) {
        memcpy(key.format, times->key.format, sizeof key.format);
    }
    yields = own->key.count == 0 ||
             (has_columns && !own->is_given &&
              (times->is_given || merge_corrects_rows(merge) || is_completed ||
               time_key_same_columns(&own->rival, &key)));
    time_key_name(&own->key, &file->printer.reader.schema, name, sizeof name);
    if (!yields && has_columns && merge_removes_rows(merge)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "its timestamp column is \"%s\", but that of earlier "
                         "input is \"%.40s\"; choose one with --time",
                         name, merge->deletion.time_name);
    }
    if (!yields) {
        RETURN_IF_ERROR(
            merge_notice(merge,
                         "the rows of %.160s now have the timestamp column "
                         "\"%.80s\" instead of \"%s\"",
                         file->name, merge->deletion.time_name, name));
    }
    merge->inputs[index].is_time_imposed = true;
    own->key.count = 0;
    return has_columns ? read_as_time(merge, index, &key, own) : QRES_OK;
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

/* The result has the zone of the first input. */
static int place_merge_range(struct merge_job *merge,
                             const struct qres_file *file) {
    struct qres_merge_plan *plan = &merge->request.plan;
    char zone[FILES_ZONE_SIZE];

    if (!files_find_zone(file, zone)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_place_bound(zone, &plan->start,
                                      merge->times.bounds[0], &merge->fault));
    return files_place_bound(zone, &plan->stop, merge->times.bounds[1],
                             &merge->fault);
}

/* Readers of a typed table ignore a stored column that does not exist. */
static int check_time_note(struct merge_job *merge,
                           const struct qres_file *file) {
    struct time_key noted;
    bool is_valid = true;

    if (file->printer.source.kind != SOURCE_TYPED ||
        merge->request.options.time != NULL || !merge_removes_rows(merge)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(time_note_read(
        &noted, &file->qres, file->printer.index.note_offset, &merge->fault));
    for (uint32_t i = 0; i < noted.count; i++) {
        is_valid &= noted.columns[i] < file->info.field_count;
    }
    return is_valid ? QRES_OK
                    : fault_set(&merge->fault, QRES_E_ARG,
                                "its stored timestamp column does not exist; "
                                "to remove rows, choose one with --time");
}

int merge_note_times(struct merge_job *merge, size_t index,
                     const struct qres_file *file, const uint32_t *places) {
    bool may_lose_rows = index == 0 || !merge_corrects_rows(merge);
    struct merge_input *input = &merge->inputs[index];
    struct merge_times *times = &merge->times;
    const struct qres_field *field;
    struct time_columns own;
    struct time_key placed;
    bool is_other;

    RETURN_IF_ERROR(check_time_note(merge, file));
    if (merge->request.adds_columns_only || file->info.row_count == 0 ||
        (merge->input_count == 1 && !merge_needs_times(merge))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_current_time(file, &own, &merge->fault));
    placed = place_time_key(own.key, places);
    is_other = times->key.count != 0 &&
               (!time_key_same_columns(&placed, &times->key) ||
                has_completed_key(&times->key, &own));
    /* Only these cases depend on a rival, whose search decodes rows. */
    if (is_other || merge_removes_rows(merge)) {
        RETURN_IF_ERROR(files_row_time(file, &own, &merge->fault));
    }
    if (is_other) {
        RETURN_IF_ERROR(impose_time_columns(merge, index, file, places, &own));
    }
    if (own.key.count == 0) {
        return QRES_OK;
    }
    field = &file->fields[own.key.columns[0]];
    if (times->key.count == 0) {
        times->key = placed;
        times->is_given = own.is_given;
        times->is_converted =
            merge->first->printer.source.kind == SOURCE_TYPED &&
            batch_is_time(field->kind);
        time_key_name(&own.key, &file->printer.reader.schema,
                      merge->deletion.time_name,
                      sizeof merge->deletion.time_name);
        RETURN_IF_ERROR(place_merge_range(merge, file));
        if (merge_removes_rows(merge) && !own.is_given) {
            RETURN_IF_ERROR(check_rivals(merge, index, file, &own));
        }
    }
    if (may_lose_rows &&
        (merge_removes_rows(merge) || merge->request.plan.sorts != 0)) {
        RETURN_IF_ERROR(check_doubts(merge, file, &own));
    }
    input->has_unix_times = has_unix_format(&own.key);
    input->time = own.key;
    times->has_ambiguous_input |= own.other.count != 0;
    if (times->is_converted) {
        return QRES_OK;
    }
    times->has_other_formats |= strcmp(own.key.format, times->key.format) != 0;
    return check_date_order(merge, &own);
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
        if (input->is_time_imposed) {
            file = open_by_time(merge, i, &input->time, &merge->fault);
            result = merge->fault.result;
        } else {
            result = merge_open_input(merge, i, &file);
        }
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

/* Whether the merge only adds rows to its first input, as an append does. */
static bool is_checked_append(const struct merge_job *merge) {
    return merge->input_count > 1 &&
           (merge->inputs[0].is_target || !merge->has_listing) &&
           !merge_edits_rows(merge) && !merge->request.adds_columns_only &&
           merge->keys.count == 0 && merge->request.plan.replaces == 0;
}

int merge_verify_times(struct merge_job *merge) {
    const struct qres_options options = {.size = merge->out.size,
                                         .read = read_merge_result,
                                         .context = &merge->out};
    struct fault *fault = &merge->fault;
    uint64_t first_row = merge->inputs[0].row_count;
    struct time_span written = {0};
    struct qres_file *file;

    if (is_checked_append(merge)) {
        merge->blamed = merge->target;
        RETURN_IF_ERROR(merge->inputs[0].is_target
                            ? dataset_check_append(merge->target, &options,
                                                   first_row, fault)
                            : dataset_check_joined(merge->target, &options,
                                                   first_row, fault));
    }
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
    return (!row->has_time || row->moment.clock_ns < UNIX_FIRST_NS) &&
           dataset_scales_to_unix_time(row->moment.clock_ns);
}

void merge_survey_row(struct merge_survey *survey,
                      const struct merge_row *row) {
    if (survey->is_unix_time || survey->inputs[row->input].has_unix_times) {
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
    if (survey->has_offset && (merge_corrects_rows(merge) ||
                               range[0].has_zone || range[1].has_zone)) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            "only some timestamps in column \"%.40s\" have a UTC offset; add "
            "the missing offsets, or delete a time range that has none",
            merge->deletion.time_name);
    }
    if (survey->has_zone && merge->request.plan.replaces == 0 &&
        (merge_corrects_rows(merge) || merge->request.plan.sorts != 0)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "only some timestamps in column \"%.40s\" have a UTC "
                         "offset; add the missing offsets, or count those rows "
                         "as UTC with --force",
                         merge->deletion.time_name);
    }
    return QRES_OK;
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
