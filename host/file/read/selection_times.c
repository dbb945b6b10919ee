/*
 * selection_times.c: which rows are within --from and --to.
 *
 * Module: file/read. Spec: spec/table.md 7.
 *
 * Rows are chosen by their texts: what the coder took for a number, an
 * escape or a missing cell makes no difference.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_read_private.h"
#include "native_only.h"
#include "printer.h"
#include "table_batch.h"

#define DAY_NS INT64_C(86400000000000)

/* ---- --from and --to ---------------------------------------------------- */

/* The format without the first occurrence of a part. */
static void drop_part(const char *format, const char *part,
                      char out[QRES_MOMENT_FORMAT_SIZE]) {
    const char *found = strstr(format, part);
    size_t before = found != NULL ? (size_t)(found - format) : strlen(format);

    (void)snprintf(out, QRES_MOMENT_FORMAT_SIZE, "%.*s%s", (int)before, format,
                   found != NULL ? found + strlen(part) : "");
}

/* As the column spells its times, or as ISO 8601. */
static bool read_bound(const char *format, const char *text,
                       struct qres_moment *moment) {
    struct qres_cell cell = {(const uint8_t *)text, strlen(text)};
    char full[QRES_MOMENT_FORMAT_SIZE];
    char minutes[QRES_MOMENT_FORMAT_SIZE];

    drop_part(format, "%L", full);   /* a bound at 00:00 begins its date */
    drop_part(full, ":%S", minutes); /* people leave them out */
    return qres_moment_read(full, cell, moment) ||
           qres_moment_read(minutes, cell, moment) ||
           qres_moment_read_iso(cell, moment) ||
           (qres_moment_parts(format) == QRES_MOMENT_CLOCK &&
            (qres_moment_read("%H:%M:%S", cell, moment) ||
             qres_moment_read("%H:%M", cell, moment)));
}

int selection_parse_bound(const char *option, const char *text,
                          const char *format, struct qres_moment *moment,
                          struct fault *fault) {
    return text == NULL || read_bound(format, text, moment)
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "invalid %s value '%.60s': expected a time such "
                           "as 2025-06-01 12:00 or in the format %s",
                           option, text, format);
}

/* ---- the columns -------------------------------------------------------- */

static int refuse(const struct printer *printer,
                  const struct time_columns *times, struct fault *fault) {
    char name[COLUMN_NAME_SIZE];

    if (printer->column_count == 0 || printer->typed.is_array) {
        return fault_set(fault, QRES_E_ARG,
                         "--from and --to require a timestamp column, but the "
                         "file has none; select by row number instead");
    }
    return fault_set(
        fault, QRES_E_ARG,
        "--from and --to require a timestamp column, but \"%.60s\" does not "
        "contain timestamps; specify --time and --time-format",
        column_name(&printer->reader.schema, times->looked_at, name));
}

static bool has_ambiguous_key(const struct printer *printer, uint32_t column) {
    return time_columns_are_ambiguous(&printer->times) &&
           printer->times.key.columns[0] == column;
}

int selection_find_format(struct printer *printer, struct table_groups *groups,
                          uint32_t column, bool skips_nulls,
                          struct time_columns *own, struct fault *fault) {
    if (has_ambiguous_key(printer, column)) {
        *own = printer->times;
        return QRES_OK;
    }
    RETURN_IF_ERROR(time_columns_format(own, &printer->times, groups, column,
                                        skips_nulls, fault));
    if (!time_columns_are_ambiguous(own)) {
        memcpy(printer->time_formats[column], own->key.format,
               sizeof own->key.format);
    }
    return QRES_OK;
}

/* The formats of all columns of times that go into an array. */
static int find_formats(struct printer *printer, struct table_groups *groups,
                        const struct time_columns *times, struct fault *fault) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        uint32_t column = printer->chosen[i];
        uint8_t kind = printer->table.group.column[column].shape.kind;
        struct time_columns own;

        if (!has_ambiguous_key(printer, column) &&
            !time_columns_derive(times, column, kind,
                                 printer->time_formats[column])) {
            result = selection_find_format(printer, groups, column, false, &own,
                                           fault);
        }
    }
    return result;
}

static bool has_types(const struct print_job *job) {
    return job->format == NULL;
}

bool selection_has_recorded_times(const struct printer *printer) {
    return schema_record_has_times(&printer->record, &printer->job->time);
}

static void take_recorded_times(struct printer *printer,
                                struct time_columns *times) {
    *times = printer->record.times;
    for (uint32_t i = 0; has_types(printer->job) && i < printer->column_count;
         i++) {
        memcpy(printer->time_formats[i], printer->record.columns[i].time_format,
               sizeof *printer->time_formats);
    }
}

static int find_times(struct printer *printer, struct time_columns *times,
                      bool *has_rows, struct fault *fault) {
    const struct print_job *job = printer->job;
    struct table_groups groups;
    int result;

    if (job->known != NULL) {
        *times = job->known->times;
        memcpy(printer->time_formats, job->known->time_formats,
               printer->column_count * sizeof *printer->time_formats);
        *has_rows = job->known->index.places.count != 0;
        return QRES_OK;
    }
    if (selection_has_recorded_times(printer)) {
        take_recorded_times(printer, times);
        return QRES_OK;
    }
    result = table_groups_open(&groups, job->in, job->prior, fault);
    if (result == QRES_OK) {
        result = time_columns_find(times, &groups, &job->time, fault);
    }
    if (result == QRES_OK && has_types(job)) {
        result = find_formats(printer, &groups, times, fault);
    }
    *has_rows = groups.index.places.count != 0;
    table_groups_close(&groups);
    return result;
}

/* The columns of the key are decoded even if they are not selected. */
static int open_key_reader(struct printer *printer, struct time_rows *rows,
                           const struct time_key *key) {
    for (uint32_t i = 0; i < key->count; i++) {
        printer->is_decoded[key->columns[i]] = true;
    }
    rows->key = *key;
    return printer->source.kind == SOURCE_CSV
               ? time_rows_open(rows, &printer->table.dialect, key)
               : QRES_OK;
}

static int add_filter(struct printer *printer, const struct time_key *key,
                      struct fault *fault) {
    struct time_filter *filter = &printer->filter;

    printer->has_filter = true;
    RETURN_IF_ERROR(open_key_reader(printer, &filter->rows, key));
    /* Only a user's format may read the digits in any order. */
    filter->rows.extrapolates = !printer->times.is_given;
    RETURN_IF_ERROR(selection_parse_bound("--from", printer->job->from,
                                          key->format, &filter->from, fault));
    return selection_parse_bound("--to", printer->job->to, key->format,
                                 &filter->to, fault);
}

static void note_times(struct printer *printer,
                       const struct time_columns *times) {
    struct qres_counts *counts = printer->counts;

    memcpy(counts->time_format, times->key.format, sizeof counts->time_format);
    memcpy(counts->other_format, times->other.format,
           sizeof counts->other_format);
    time_key_name(&times->key, &printer->reader.schema, counts->time_name,
                  sizeof counts->time_name);
}

/* Only a table without timestamps needs its rows to tell the key. */
static int find_typed_times(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    struct typed_times *typed = &printer->typed_times;
    bool is_span = NATIVE_ONLY(job->from != NULL || job->to != NULL);
    bool has_rows = printer->index.places.count != 0;
    struct time_key noted;
    int result =
        time_note_read(&noted, job->in, printer->index.note_offset, fault);

    if (result == QRES_OK) {
        result =
            typed_times_choose(typed, &printer->typed, &printer->reader.schema,
                               &job->time, &noted, fault);
    }
    if (NATIVE_ONLY(
            job->time.columns == NULL &&
            time_note_is_inferred(job->in, printer->index.note_offset))) {
        typed->is_given = false;
    }
    if (result == QRES_OK && typed->is_timestamp) {
        printer->times.key = typed->key;
        printer->times.is_given = typed->is_given;
    } else if (result == QRES_OK && has_rows && job->infer_times != NULL &&
               (is_span || job->wants_times)) {
        result =
            job->infer_times(job->file, &typed->key, &printer->times, fault);
        typed->key = printer->times.key;
    }
    return result;
}

bool selection_is_combined(const struct printer *printer, uint32_t column) {
    const struct time_key *key = &printer->times.key;

    return NATIVE_ONLY(printer->types != NULL) &&
           printer->types[column] == COLUMN_TYPE_TIMESTAMP && key->count > 1 &&
           time_key_has(key, column) &&
           !time_columns_are_ambiguous(&printer->times);
}

static int open_combined(struct printer *printer) {
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        if (selection_is_combined(printer, printer->chosen[i])) {
            return open_key_reader(printer, &printer->combined,
                                   &printer->times.key);
        }
    }
    return QRES_OK;
}

const struct qres_moment *selection_combined(const struct printer *printer) {
    const struct qres_moment *moment =
        &printer->combined.moments[printer->row_index];

    return printer->combined.states[printer->row_index] == TIME_KNOWN &&
                   !qres_moment_is_far(moment)
               ? moment
               : NULL;
}

int selection_times(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    bool is_span = NATIVE_ONLY(job->from != NULL || job->to != NULL);
    bool may_combine =
        NATIVE_ONLY(printer->types != NULL && job->format != &csv_format &&
                    strchr(printer->types, COLUMN_TYPE_TIMESTAMP) != NULL);
    struct time_columns *times = &printer->times;
    bool has_rows = true;

    printer->time_formats = calloc((size_t)printer->column_count + 1,
                                   sizeof *printer->time_formats);
    if (printer->time_formats == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (printer->source.kind == SOURCE_TYPED && job->in->can_seek) {
        RETURN_IF_ERROR(find_typed_times(printer, fault));
        is_span = is_span && printer->index.places.count != 0;
    } else if (printer->source.kind == SOURCE_CSV && job->in->can_seek &&
               (is_span || has_types(job) || may_combine)) {
        RETURN_IF_ERROR(find_times(printer, times, &has_rows, fault));
    }
    if (times->key.count == 0) {
        return is_span && has_rows ? refuse(printer, times, fault) : QRES_OK;
    }
    note_times(printer, times);
    if (may_combine) {
        RETURN_IF_ERROR(open_combined(printer));
    }
    if (!is_span) {
        return QRES_OK;
    }
    if (strstr(times->other.format, TIME_CST_SUFFIX) == NULL) {
        RETURN_IF_ERROR(time_columns_require(times, fault));
    }
    RETURN_IF_ERROR(add_filter(printer, &times->key, fault));
    /* Bounds without an offset need only the clock time of CST. */
    return printer->filter.from.has_zone || printer->filter.to.has_zone
               ? time_columns_require(times, fault)
               : QRES_OK;
}

int64_t selection_time_ns(const struct printer *printer, uint32_t index,
                          struct qres_cell cell) {
    uint32_t column = printer->chosen[index];
    struct qres_moment own;
    int64_t time_ns;

    if (NATIVE_ONLY(selection_is_combined(printer, column))) {
        const struct qres_moment *moment = selection_combined(printer);

        return moment != NULL ? qres_moment_utc(moment) : INT64_MIN;
    }
    if (printer->time_formats[column][0] != '\0') {
        if (cell.size != 0 &&
            qres_moment_read_cell(printer->time_formats[column], cell, &own) &&
            !qres_moment_is_far(&own)) {
            return qres_moment_utc(&own);
        }
        /* A duration outgrows the format of a time of day. */
        if (!NATIVE_ONLY(qres_moment_parts(printer->time_formats[column]) ==
                         QRES_MOMENT_CLOCK)) {
            return INT64_MIN;
        }
        /* Programs append times in this format, whatever that of the file. */
        if (qres_moment_read("%H:%M:%S", cell, &own)) {
            return qres_moment_utc(&own);
        }
    }
    return cell.size != 0 && qres_meaning_time(
                                 file_meanings_of(&printer->meanings, column),
                                 &printer->table.group.column[column].shape,
                                 cell, &time_ns)
               ? time_ns
               : INT64_MIN; /* not a time */
}

/* ---- rows --------------------------------------------------------------- */

/*
 * Below 0: the row is before the bound. A bound with a zone is an instant; one
 * without is what the clock of the row shows.
 */
int selection_compare_time(const struct qres_moment *row,
                           const struct qres_moment *bound) {
    int64_t here = bound->has_zone ? qres_moment_utc(row) : row->clock_ns;
    int64_t there = bound->has_zone ? qres_moment_utc(bound) : bound->clock_ns;

    return (here > there) - (here < there);
}

static inline bool is_in_span(const struct print_job *job,
                              const struct time_filter *filter,
                              const struct qres_moment *first,
                              const struct qres_moment *last) {
    return (job->from == NULL ||
            selection_compare_time(last, &filter->from) >= 0) &&
           (job->to == NULL || selection_compare_time(first, &filter->to) < 0);
}

static int read_group_times(struct printer *printer) {
    if (printer->source.kind == SOURCE_TYPED) {
        return typed_times_read(&printer->typed_times, &printer->typed,
                                &printer->reader, printer->fault);
    }
    return printer->has_filter
               ? time_rows_read(&printer->filter.rows, &printer->table.group)
               : QRES_OK;
}

/* Returns an enum time_state. */
static inline uint8_t get_row_time(const struct printer *printer, uint32_t row,
                                   struct qres_moment *moment) {
    const struct time_rows *rows = &printer->filter.rows;

    if (printer->source.kind == SOURCE_TYPED) {
        return typed_times_at(&printer->typed_times, &printer->typed,
                              printer->times.key.format, row, moment);
    }
    *moment = rows->moments[row];
    return rows->states[row];
}

/* A null timestamp is in no range, but any other row might be in it. */
static int omit_timeless_row(struct printer *printer, uint32_t row,
                             uint8_t state) {
    struct qres_counts *counts = printer->counts;

    counts->timeless_rows += state == TIME_MISSING || state == TIME_WORD;
    counts->unread_rows += state == TIME_OTHER;
    counts->odd_rows += state == TIME_ODD;
    if (state == TIME_ODD && printer->job->refuse != NULL) {
        return printer_skip_odd_rows(printer); /* refuses it, with its text */
    }
    return state != TIME_OTHER
               ? QRES_OK
               : printer_refuse_row(printer, row,
                                    "has an invalid timestamp in column "
                                    "\"%.40s\", expected %.40s; correct it, "
                                    "or check --time-format",
                                    counts->time_name, counts->time_format);
}

int selection_rows_by_time(struct printer *printer) {
    RETURN_IF_ERROR(read_group_times(printer));
    for (uint32_t row = 0; row < printer->group_rows; row++) {
        struct qres_moment time;
        uint8_t state;

        if (printer->mask[row] == 0) {
            continue;
        }
        state = get_row_time(printer, row, &time);
        if (state != TIME_KNOWN) {
            RETURN_IF_ERROR(omit_timeless_row(printer, row, state));
        }
        printer->mask[row] =
            state == TIME_KNOWN &&
            is_in_span(printer->job, &printer->filter, &time, &time);
    }
    return QRES_OK;
}

/* False if the statistics of some row group do not tell its range. */
static bool read_indexed_span(struct printer *printer, struct time_span *span) {
    const struct typed_times *times = &printer->typed_times;
    struct group_index index = {0};
    struct fault ignored = {0};
    bool is_known =
        times->is_timestamp &&
        group_index_read(&index, printer->job->in, times->key.columns[0],
                         &ignored) == QRES_OK &&
        index.is_complete;

    for (size_t i = 0; is_known && i < index.places.count; i++) {
        const struct group_place *place = &index.places.items[i];
        struct qres_moment range[2];

        is_known = printer_adopt(printer, place, &ignored) == QRES_OK &&
                   typed_times_range(times, &printer->typed, place, range) &&
                   !qres_moment_is_far(&range[0]) &&
                   !qres_moment_is_far(&range[1]);
        for (unsigned k = 0; is_known && k < 2; k++) {
            time_span_include(span, &range[k]);
        }
    }
    group_index_free(&index);
    return is_known;
}

int selection_time_span(struct printer *printer, struct time_span *span) {
    if (NATIVE_ONLY(!printer->has_filter && read_indexed_span(printer, span))) {
        return QRES_OK;
    }
    for (bool more = printer->times.key.count != 0; more;) {
        RETURN_IF_ERROR(printer_next(printer, &more, printer->fault));
        if (printer->group_rows != 0 &&
            (!printer->has_filter || printer->is_within_times)) {
            RETURN_IF_ERROR(read_group_times(printer));
        }
        for (uint32_t row = 0; row < printer->group_rows; row++) {
            struct qres_moment time;

            if (printer->mask[row] != 0 &&
                get_row_time(printer, row, &time) == TIME_KNOWN) {
                time_span_include(span, &time);
            }
        }
    }
    return QRES_OK;
}

/* ---- groups ------------------------------------------------------------- */

/* The earliest and the latest time of a row group, if the index tells. */
static bool find_place_times(const struct printer *printer,
                             const struct group_place *place,
                             struct qres_moment range[2]) {
    const struct time_key *key = &printer->filter.rows.key;
    struct time_span span;

    if (printer->source.kind == SOURCE_TYPED && printer->has_filter) {
        return typed_times_range(&printer->typed_times, &printer->typed, place,
                                 range);
    }
    if (!printer->has_filter || key->count > 2 ||
        !time_span_place(&span, key,
                         &printer->table.group.column[key->columns[0]].shape,
                         place)) {
        return false;
    }
    if (key->count == 2 && span.last.clock_ns < QRES_MOMENT_FAR - DAY_NS) {
        span.last.clock_ns += DAY_NS; /* the hour is in another column */
    }
    range[0] = span.first;
    range[1] = span.last;
    return true;
}

bool selection_covers_place(const struct printer *printer,
                            const struct group_place *place) {
    const struct time_filter *filter = &printer->filter;
    struct qres_moment range[2];

    return filter->rows.key.count == 1 &&
           find_place_times(printer, place, range) &&
           is_in_span(printer->job, filter, &range[0], &range[0]) &&
           is_in_span(printer->job, filter, &range[1], &range[1]);
}

bool selection_has_place_by_time(const struct printer *printer,
                                 const struct group_place *place) {
    struct qres_moment range[2];

    return !find_place_times(printer, place, range) ||
           is_in_span(printer->job, &printer->filter, &range[0], &range[1]);
}

static bool is_near_bound(const char *text, const struct qres_moment *bound,
                          const struct qres_moment range[2]) {
    int64_t day = bound->clock_ns / DAY_NS;

    return text != NULL && day >= range[0].clock_ns / DAY_NS - 2 &&
           day <= range[1].clock_ns / DAY_NS + 2;
}

int selection_check_range(const struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;
    const struct time_trial *trial =
        date_evidence_find(&printer->times.evidence, &printer->times.key);

    for (size_t i = 0; i < printer->index.places.count; i++) {
        const struct group_place *place = &printer->index.places.items[i];
        struct qres_moment range[2];

        if (trial != NULL && printer->index.places.count == 1) {
            range[0] = (struct qres_moment){.clock_ns = trial->low};
            range[1] = (struct qres_moment){.clock_ns = trial->high};
        } else if (place->group.schema_offset !=
                       printer->reader.schema_offset ||
                   !find_place_times(printer, place, range)) {
            return job->check_range(job, fault);
        }
        if (is_near_bound(job->from, &printer->filter.from, range) ||
            is_near_bound(job->to, &printer->filter.to, range)) {
            return job->check_range(job, fault);
        }
    }
    return QRES_OK;
}

static void add_group_time(struct group_times *times,
                           const struct qres_moment *time) {
    int64_t *clocks = times->clocks_ns;

    times->is_ordered &=
        !qres_moment_is_far(time) &&
        (times->span.known == 0 ||
         qres_moment_utc(time) >= qres_moment_utc(&times->span.last));
    time_span_include(&times->span, time);
    clocks[0] = time->clock_ns < clocks[0] ? time->clock_ns : clocks[0];
    clocks[1] = time->clock_ns > clocks[1] ? time->clock_ns : clocks[1];
    times->has_zone |= time->has_zone;
    times->has_offset |= time->offset_s != 0;
    times->lacks_zone |= !time->has_zone;
}

/* Measures the stored numbers of the time column, as an INDEX would. */
static bool measure_stored_times(const struct printer *printer,
                                 struct group_place *place, bool *is_ordered) {
    uint32_t column = printer->filter.rows.key.columns[0];
    const struct typed_times *typed = &printer->typed_times;
    bool is_typed = printer->source.kind == SOURCE_TYPED;
    int64_t phase = is_typed ? printer->typed.storage[column].phase : 0;
    const int64_t *cells;

    if (is_typed
            ? !typed->is_timestamp ||
                  typed->types[0].kind !=
                      printer->typed.storage[column].type.kind
            : printer->table.group.column[column].shape.type != QRES_TYPE_I64) {
        return false;
    }
    cells = is_typed ? typed->cells[0].values
                     : printer->table.group.column[column].cells;
    *place = (struct group_place){
        .has_range = true, .low = cells[0], .high = cells[0]};
    for (uint32_t row = 0; row < printer->group_rows; row++) {
        place->missing += is_typed && !batch_is_present(&typed->cells[0], row);
        *is_ordered &= cells[row] >= place->high;
        place->low = cells[row] < place->low ? cells[row] : place->low;
        place->high = cells[row] > place->high ? cells[row] : place->high;
    }
    if (place->low <= INT64_MIN + phase) { /* the null of a text table */
        return false;
    }
    place->low -= phase;
    place->high -= phase;
    return true;
}

/* Decodes the time columns of a row group, without selecting rows by them. */
static int load_time_columns(struct printer *printer, size_t index) {
    bool has_filter = printer->has_filter;
    bool more = true;
    int result;

    printer->next_place = index;
    printer->has_filter = false;
    result = printer_next(printer, &more, printer->fault);
    printer->has_filter = has_filter;
    return result == QRES_OK && printer->source.kind == SOURCE_TYPED
               ? read_group_times(printer)
               : result;
}

static int parse_group_times(struct printer *printer,
                             struct group_times *times) {
    RETURN_IF_ERROR(printer->source.kind != SOURCE_TYPED
                        ? read_group_times(printer)
                        : QRES_OK);
    for (uint32_t row = 0; row < printer->group_rows; row++) {
        struct qres_moment time;
        uint8_t state = get_row_time(printer, row, &time);

        times->span.invalid += state == TIME_OTHER;
        if (state == TIME_KNOWN) {
            add_group_time(times, &time);
        }
    }
    times->is_ordered &= times->span.known == printer->group_rows;
    return QRES_OK;
}

int selection_group_times(struct printer *printer, size_t index,
                          bool needs_order, struct group_times *times) {
    struct group_place place = printer->index.places.items[index];
    uint32_t row_count = place.group.row_count;
    bool is_ordered = needs_order;
    struct qres_moment range[2];

    *times = (struct group_times){.clocks_ns = {INT64_MAX, INT64_MIN}};
    RETURN_IF_ERROR(printer_adopt(printer, &place, printer->fault));
    if (needs_order || !selection_covers_place(printer, &place)) {
        RETURN_IF_ERROR(load_time_columns(printer, index));
        times->is_ordered = needs_order && printer->table.group.odd.size == 0;
        if (!measure_stored_times(printer, &place, &is_ordered) ||
            !selection_covers_place(printer, &place)) {
            return parse_group_times(printer, times);
        }
    }
    if (find_place_times(printer, &place, range)) {
        add_group_time(times, &range[0]);
        add_group_time(times, &range[1]);
    }
    times->span.known = row_count;
    times->is_ordered &= is_ordered;
    return QRES_OK;
}
