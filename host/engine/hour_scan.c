/*
 * hour_scan.c: reads the hourly summaries of series from rollups and rows.
 *
 * Module: engine. Spec: spec/rollups.md 2.
 */
#include "hour_scan.h"

#include <math.h>

#include "hour_rollup.h"
#include "rollup_list.h"

#define HOUR_PINNED_MAX 32 /* the newest segments, which a merge may replace */

/* ---- sources ------------------------------------------------------------ */

static bool note_hour_damage(void *context, struct segment_reader *reader,
                             const struct fault *damage, uint64_t row_count) {
    struct hour_scan *scan = context;

    (void)reader;
    (void)row_count;
    (void)fault_set(&scan->damage, damage->result, "%s", damage->reason);
    return true;
}

/* Appends the reader of an allocated path; NULL after an error. */
static const struct segment_reader *add_hour_file(struct hour_files *files,
                                                  char *path,
                                                  enum segment_hold hold,
                                                  struct fault *fault) {
    struct segment_reader reader = {0};

    if (segment_reader_open(&reader, path, hold, fault) != QRES_OK ||
        fault_code(fault, ARRAY_PUSH(files, reader)) != QRES_OK) {
        segment_reader_free(&reader);
        return NULL;
    }
    return &files->items[files->count - 1];
}

static int add_hour_segment(struct hour_scan *scan, size_t index) {
    const struct segment_list *list = &scan->list;
    const struct segment *segment = &list->segments[index];
    const struct segment_reader *reader;
    struct fault damage = {0};

    if (segment->last_day < segment_day(series_seconds(scan->range.first)) ||
        segment->first_day > segment_day(series_seconds(scan->range.last))) {
        return QRES_OK;
    }
    reader =
        add_hour_file(&scan->segments, segment_path(list, segment),
                      list->count - index <= HOUR_PINNED_MAX ? SEGMENT_PINNED
                                                             : SEGMENT_CLOSED,
                      &damage);
    if (reader != NULL) {
        RETURN_IF_ERROR(ARRAY_PUSH(&scan->places, index));
        return summary_add_summary(&scan->summary, &reader->summary);
    }
    if (damage.result == QRES_E_FOUND || damage.result == QRES_E_MEMORY) {
        return damage.result;
    }
    (void)note_hour_damage(scan, NULL, &damage, 0);
    return QRES_OK;
}

int hour_scan_open(struct hour_scan *scan, const char *state,
                   const char *stream, const struct series_log *log,
                   struct fault *fault) {
    const struct logged_stream *logged = series_log_find(log, stream);
    const struct logged_range range = {scan->range.first, scan->range.last, 0,
                                       UINT64_MAX};

    scan->damage = log->damage;
    RETURN_IF_ERROR(segment_list_read(&scan->list, state, stream, fault));
    RETURN_IF_ERROR(
        logged_rows_sort(&scan->logged, logged, range, &scan->list, fault));
    scan->end_sequence = logged->end_sequence > scan->list.end_sequence
                             ? logged->end_sequence
                             : scan->list.end_sequence;
    for (size_t i = 0; i < scan->list.count; i++) {
        RETURN_IF_ERROR(fault_code(fault, add_hour_segment(scan, i)));
    }
    time_ranges_add(&scan->row_hours, scan->range);
    return fault_code(
        fault, summary_add_summary(&scan->summary, &scan->logged.summary));
}

static int compare_hour_files(const void *left, const void *right) {
    const struct segment_reader *a = left;
    const struct segment_reader *b = right;

    return compare_i64s(&a->summary.first_ns, &b->summary.first_ns);
}

void hour_scan_use_rollups(struct hour_scan *scan, const char *state,
                           const char *stream) {
    struct rollup_list list = {0};

    for (uint32_t i = 0; i < scan->summary.fields.count; i++) {
        if (name_table_at(&scan->summary.fields, i).size > ROLLUP_NAME_MAX) {
            return;
        }
    }
    (void)rollup_list_read(&list, state, stream, &(struct fault){0});
    time_ranges_free(&scan->row_hours);
    for (size_t i = 0; i < scan->segments.count; i++) {
        const struct rollup_file name =
            rollup_of_segment(&scan->list, scan->places.items[i]);
        const struct rollup_file *file = rollup_list_match(&list, &name);
        struct fault ignored = {0}; /* the segment has the rows */

        if (file == NULL || file->size == 0 ||
            !rollup_is_intact(list.directory, file) ||
            add_hour_file(&scan->rollups, rollup_path(list.directory, file),
                          SEGMENT_CLOSED, &ignored) == NULL) {
            time_ranges_add(
                &scan->row_hours,
                ns_range_outer_hours(segment_times(&scan->segments.items[i])));
        }
    }
    for (size_t i = 0; i < scan->logged.spans.count; i++) {
        time_ranges_add(
            &scan->row_hours,
            ns_range_outer_hours(scan->logged.spans.items[i].times));
    }
    ARRAY_SORT(&scan->rollups, compare_hour_files);
    rollup_list_free(&list);
}

static void free_hour_files(struct hour_files *files) {
    for (size_t i = 0; i < files->count; i++) {
        segment_reader_free(&files->items[i]);
    }
    ARRAY_FREE(files);
}

void hour_scan_close(struct hour_scan *scan) {
    free_hour_files(&scan->segments);
    free_hour_files(&scan->rollups);
    ARRAY_FREE(&scan->places);
    segment_list_free(&scan->list);
    logged_rows_free(&scan->logged);
    summary_free(&scan->summary);
    time_ranges_free(&scan->row_hours);
}

/* ---- summaries ---------------------------------------------------------- */

/* The parts of a rollup that are read, in this order for each field. */
static const unsigned hour_parts[] = {ROLLUP_COUNT, ROLLUP_SUM, ROLLUP_MIN,
                                      ROLLUP_MAX};
#define HOUR_PART_COUNT 4

static bool add_hour_reading(struct hour_summary *summary, uint32_t second,
                             const struct series_value *value) {
    uint32_t decimals = summary->decimals;
    int64_t reading;

    if (!reading_from_value(value, &decimals, &reading)) {
        return false;
    }
    hour_summary_add(summary, second, reading, decimals);
    return true;
}

/*
 * Spreads the readings evenly over the hour. The extreme that is further from
 * the mean counts as the last one, so that an error code is recognised.
 */
static void add_hour_rollup(struct hour_summary *summary,
                            const struct series_value *parts) {
    uint64_t count = parts[0].natural + summary->hour.count;
    double sum =
        parts[1].real + reading_to_real(summary->hour.sum, summary->decimals);
    bool is_max_last =
        (value_to_real(&parts[2]) + value_to_real(&parts[3])) * (double)count >
        2 * sum;
    struct hour_summary joined = *summary;

    if (count != 0 && count <= UINT32_MAX &&
        add_hour_reading(&joined, 0, &parts[3 - is_max_last]) &&
        add_hour_reading(&joined,
                         (uint32_t)(HOUR_SECONDS * (count - 1) / count),
                         &parts[2 + is_max_last])) {
        sum = rint(sum / reading_to_real(1, joined.decimals));
        /* Otherwise the extremes stand for the hour. */
        if (fabs(sum) < 0x1p61) {
            joined.hour.sum = (int64_t)sum;
            joined.hour.count = (uint32_t)count;
        }
        *summary = joined;
    }
}

struct hour_pass {
    struct hour_scan *scan;
    const struct name_table *fields;
    struct name_table part_names;
    uint32_t part_count; /* of each field in the current source; 1 for rows */
    ARRAY(struct run_column) columns; /* those of a run that have numbers */
    struct fault *fault;
};

/* The columns have the types and parts of one field. */
static int add_hour_field(const struct hour_pass *pass,
                          const struct series_run *run,
                          const struct run_column *columns, size_t count) {
    const struct hour_scan *scan = pass->scan;
    uint32_t field = columns[0].field / pass->part_count;
    struct series_value parts[HOUR_PART_COUNT] = {{0}};
    struct hour_track *track = NULL;

    for (size_t row = run->first; row < run->end; row++) {
        int64_t time_s = run->times_ns[row] / SERIES_SECOND_NS;
        unsigned found = 0;

        for (size_t i = 0; i < count; i++) {
            uint32_t part = columns[i].field - field * pass->part_count;

            if (columns[i].marks[row] != 0) {
                parts[part].type = columns[i].type;
                parts[part].natural =
                    ((const uint64_t *)columns[i].values)[row];
                found |= 1u << part;
            }
        }
        if (found != (1u << pass->part_count) - 1) {
            continue;
        }
        if (track == NULL &&
            (track = scan->find_track(
                 scan->context, name_table_at(pass->fields, field))) == NULL) {
            break;
        }
        if (time_s / HOUR_SECONDS != track->hour) {
            RETURN_IF_ERROR(
                hour_track_turn(track, time_s / HOUR_SECONDS, scan->budget));
        }
        if (pass->part_count == 1) {
            (void)add_hour_reading(&track->open,
                                   (uint32_t)(time_s % HOUR_SECONDS), parts);
        } else {
            add_hour_rollup(&track->open, parts);
        }
    }
    return QRES_OK;
}

static int compare_hour_columns(const void *left, const void *right) {
    const struct run_column *a = left;
    const struct run_column *b = right;

    return compare_u32s(&a->field, &b->field);
}

static int add_hour_run(struct hour_pass *pass, const struct series_run *run) {
    pass->columns.count = 0;
    for (size_t i = 0; i < run->column_count; i++) {
        if ((NUMERIC_TYPES >> run->columns[i].type & 1) != 0) {
            RETURN_IF_ERROR(ARRAY_PUSH(&pass->columns, run->columns[i]));
        }
    }
    ARRAY_SORT(&pass->columns, compare_hour_columns);
    for (size_t first = 0, end = 1; first < pass->columns.count;
         first = end++) {
        const struct run_column *columns = pass->columns.items;

        while (end < pass->columns.count &&
               columns[end].field / pass->part_count ==
                   columns[first].field / pass->part_count) {
            end++;
        }
        RETURN_IF_ERROR(
            add_hour_field(pass, run, columns + first, end - first));
    }
    return QRES_OK;
}

static void read_hour_sources(struct hour_pass *pass,
                              struct series_sources sources,
                              struct ns_range range, uint32_t part_count) {
    const struct series_selection selection = {
        .sources = sources,
        .range = range,
        .fields = part_count == 1 ? pass->fields : &pass->part_names,
        .on_damage = note_hour_damage,
        .context = pass->scan};
    const struct series_key *key;
    struct series_cursor *cursor;

    pass->part_count = part_count;
    (void)series_cursor_open(&cursor, &selection, pass->fault);
    while ((key = series_cursor_key(cursor)) != NULL) {
        bool is_wanted = pass->scan->select_key(pass->scan->context, key->text);
        const struct series_run *run;

        while (is_wanted && (run = series_cursor_run(cursor)) != NULL) {
            is_wanted =
                fault_code(pass->fault, add_hour_run(pass, run)) == QRES_OK;
        }
    }
    series_cursor_close(cursor);
}

static int read_hour_periods(struct hour_pass *pass) {
    struct hour_scan *scan = pass->scan;
    const struct series_sources rows = {scan->segments.items,
                                        scan->segments.count, &scan->logged};
    struct ns_range period = {.last = scan->range.first - 1};

    while (period.last < scan->range.last && pass->fault->result == QRES_OK) {
        bool has_rows =
            time_ranges_find(&scan->row_hours, period.last + 1, &period);
        struct ns_range rest = ns_range_clip(period, scan->range);

        while (has_rows && !ns_range_is_empty(rest)) {
            read_hour_sources(pass, rows,
                              series_take_period(&rows, &rest, false), 1);
        }
        /* Rollups of one hour add up, whereas a cursor would merge them. */
        for (size_t i = 0; !has_rows && i < scan->rollups.count; i++) {
            read_hour_sources(
                pass, (struct series_sources){&scan->rollups.items[i], 1, NULL},
                rest, HOUR_PART_COUNT);
        }
    }
    return pass->fault->result;
}

int hour_scan_read(struct hour_scan *scan, const struct name_table *fields,
                   struct fault *fault) {
    struct hour_pass pass = {.scan = scan, .fields = fields, .fault = fault};
    bool has_memory = !scan->row_hours.lacks_memory;
    int result;

    QRES_ASSERT(scan->range.first >= 0);
    for (uint32_t i = 0;
         scan->rollups.count != 0 && i < HOUR_PART_COUNT * fields->count; i++) {
        char text[SERIES_NAME_MAX + 1];
        struct qres_cell name =
            hour_rollup_name(name_table_at(fields, i / HOUR_PART_COUNT),
                             hour_parts[i % HOUR_PART_COUNT], text);

        has_memory &= name_table_add(&pass.part_names, name) != NAME_NONE;
    }
    result = has_memory ? read_hour_periods(&pass) : fault_memory(fault);
    name_table_free(&pass.part_names);
    ARRAY_FREE(&pass.columns);
    return result;
}
