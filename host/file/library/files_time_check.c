/*
 * files_time_check.c: applies the check of row times to an open file.
 *
 * Module: file/library. Spec: spec/inference.md 7.4. Only the columns that the
 * check asks for are decoded, and only in a few windows of rows.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "open_file.h"

#define WINDOW_COUNT 4
#define WINDOW_ROWS  1024
#define START_ROWS   1500 /* more than the minutes of a day */

#define RANGE_SECOND_NS INT64_C(1000000000)
#define RANGE_MINUTE_NS (60 * RANGE_SECOND_NS)
#define RANGE_DAY_NS    (1440 * RANGE_MINUTE_NS)

/* The cells of one column. Malformed rows are left out. */
struct check_window {
    struct qres_buffer text;
    struct u32_array ends;
    bool is_read;
};

struct file_sample {
    const struct qres_file *file;
    struct check_window *windows; /* [fields][WINDOW_COUNT] */
    struct table_groups groups;   /* of a text table */
    struct time_cells cells;
    struct fault fault;
};

static struct qres_row_group place_window(uint64_t total, uint32_t window) {
    /* Uneven, so that the windows have different times of day. */
    static const uint64_t percents[WINDOW_COUNT] = {0, 37, 71, 100};
    uint64_t first = (uint64_t)window * WINDOW_ROWS;

    if (total > WINDOW_COUNT * WINDOW_ROWS) {
        first += (total - WINDOW_COUNT * WINDOW_ROWS) * percents[window] / 100;
    }
    return (struct qres_row_group){
        .first_row = first,
        .row_count = total - first < WINDOW_ROWS ? total - first : WINDOW_ROWS};
}

static struct qres_cell text_cell_at(const struct qres_rows *rows,
                                     uint64_t row) {
    const struct batch_type type = {.kind = QRES_TEXT};
    struct series_value value =
        batch_value_at(&type, &rows->columns.cells[0], row);

    return value.type == SERIES_STRING ? value.text : qres_cell_of("");
}

static int add_window_cell(struct check_window *window, struct qres_cell cell) {
    cell.size = cell.size < TIME_ROOM_SIZE ? cell.size : TIME_ROOM_SIZE;
    RETURN_IF_ERROR(qres_buffer_put(&window->text, cell.text, cell.size));
    return ARRAY_PUSH(&window->ends, (uint32_t)window->text.size);
}

/*
 * Prints only the wanted cells of a text table, unlike its decoder. Returns
 * QRES_E_STATE if the column needs the decoder.
 */
static int seek_window(struct file_sample *sample, uint32_t column,
                       const struct qres_row_group *part,
                       struct check_window *window) {
    struct table_groups *groups = &sample->groups;
    uint64_t row = part->first_row;
    uint64_t end = row + part->row_count;

    for (size_t i = 0; i < groups->index.places.count && row < end; i++) {
        const struct group_place *place = &groups->index.places.items[i];
        uint64_t stop = place->first_row + place->group.row_count;
        struct qres_cell_seeker seeker;
        struct qres_cell cell;

        if (stop > row &&
            (time_key_decode(&(struct time_key){{column}, 1, ""}, groups, i) !=
                 QRES_OK ||
             groups->table.group.rows != place->group.row_count ||
             !qres_cell_seeker_open(&seeker, &groups->table.dialect,
                                    &groups->table.group, column))) {
            return QRES_E_STATE;
        }
        for (; row < stop && row < end; row++) {
            if (qres_cell_seeker_get(&seeker,
                                     (uint32_t)(row - place->first_row),
                                     &cell) != QRES_OK) {
                return QRES_E_STATE;
            }
            RETURN_IF_ERROR(add_window_cell(window, cell));
        }
    }
    return row == end ? QRES_OK : QRES_E_STATE;
}

static int read_window(struct file_sample *sample, uint32_t column,
                       struct qres_row_group part,
                       struct check_window *window) {
    const struct qres_selection as_text = {.as = QRES_AS_TEXT};
    struct qres_rows *rows = NULL;
    int result = seek_window(sample, column, &part, window);

    if (result != QRES_E_STATE) {
        return result;
    }
    window->text.size = window->ends.count = 0;
    result = files_rows_open_columns(sample->file, &as_text, &column, 1, &rows,
                                     &sample->fault);
    if (result == QRES_OK) {
        result = files_rows_decode(rows, &part, &sample->fault);
    }
    if (result == QRES_OK) {
        result = batch_columns_lend(&rows->columns, (size_t)rows->count);
    }
    for (uint64_t i = 0; result == QRES_OK && i < rows->count; i++) {
        result = add_window_cell(window, text_cell_at(rows, i));
    }
    qres_rows_close(rows);
    return result;
}

static struct qres_cell window_cell(const struct check_window *window,
                                    size_t at) {
    uint32_t from;

    if (at >= window->ends.count || window->text.size == 0) {
        return qres_cell_of("");
    }
    from = at != 0 ? window->ends.items[at - 1] : 0;
    return (struct qres_cell){window->text.data + from,
                              window->ends.items[at] - from};
}

static struct qres_cell get_file_cell(void *context, uint32_t row,
                                      uint32_t column,
                                      char room[TIME_ROOM_SIZE]) {
    struct file_sample *sample = context;
    struct check_window *window;

    room[0] = '\0';
    if (row == TIME_NAME_ROW) {
        return qres_cell_of(sample->file->fields[column].name);
    }
    window = &sample->windows[column * WINDOW_COUNT + row / WINDOW_ROWS];
    if (!window->is_read && sample->fault.result == QRES_OK) {
        window->is_read = true;
        (void)fault_code(&sample->fault,
                         read_window(sample, column,
                                     place_window(sample->file->info.row_count,
                                                  row / WINDOW_ROWS),
                                     window));
    }
    return window_cell(window, row % WINDOW_ROWS);
}

/* Close the sample in any case. */
static int open_file_sample(struct file_sample *sample,
                            const struct qres_file *file) {
    const uint32_t most = WINDOW_COUNT * WINDOW_ROWS;
    uint64_t rows = file->info.row_count;

    *sample = (struct file_sample){
        .file = file,
        .windows = calloc((size_t)file->info.field_count * WINDOW_COUNT + 1,
                          sizeof *sample->windows),
        .cells = {.get = get_file_cell,
                  .context = sample,
                  .row_count = rows < most ? (uint32_t)rows : most,
                  .column_count = (uint32_t)file->info.field_count,
                  .total_rows = rows}};
    if (sample->windows == NULL) {
        return fault_memory(&sample->fault);
    }
    return file->printer.source.kind == SOURCE_CSV
               ? table_groups_open(&sample->groups, &file->qres,
                                   &file->prior.prior, &sample->fault)
               : QRES_OK;
}

static int close_file_sample(struct file_sample *sample, struct fault *fault) {
    size_t count = (size_t)sample->cells.column_count * WINDOW_COUNT;

    for (size_t i = 0; sample->windows != NULL && i < count; i++) {
        qres_buffer_free(&sample->windows[i].text);
        ARRAY_FREE(&sample->windows[i].ends);
    }
    free(sample->windows);
    table_groups_close(&sample->groups);
    if (sample->fault.result != QRES_OK) {
        *fault = sample->fault;
    }
    return sample->fault.result;
}

int files_check_row_times(const struct qres_file *file,
                          const struct time_key *key,
                          struct time_verdict *verdict, bool *has_labels,
                          struct fault *fault) {
    struct file_sample sample;

    memset(verdict, 0, sizeof *verdict);
    if (open_file_sample(&sample, file) == QRES_OK) {
        time_check(&sample.cells, key, verdict);
        if (has_labels != NULL) {
            *has_labels = time_check_has_labels(&sample.cells, key);
        }
    }
    return close_file_sample(&sample, fault);
}

/* ---- time ranges -------------------------------------------------------- */

/* An invalid bound is reported when the rows are selected. */
struct clock_range files_read_range(const char *start, const char *stop,
                                    const char *format) {
    struct qres_moment from = {.clock_ns = INT64_MIN};
    struct qres_moment to = {.clock_ns = INT64_MAX};
    struct fault ignored = {0};
    bool is_valid =
        selection_parse_bound("", start, format, &from, &ignored) == QRES_OK &&
        selection_parse_bound("", stop, format, &to, &ignored) == QRES_OK;

    return (struct clock_range){from.clock_ns, to.clock_ns,
                                is_valid && (start != NULL || stop != NULL)};
}

/* 23:59 and 23:59:59 stand for the end of a day. */
static bool splits_unit(int64_t bound, int64_t unit_ns) {
    int64_t rest = (bound % unit_ns + unit_ns) % unit_ns;

    return bound > -QRES_MOMENT_FAR && bound < QRES_MOMENT_FAR && rest != 0 &&
           rest < unit_ns - (unit_ns > RANGE_MINUTE_NS ? RANGE_MINUTE_NS
                                                       : RANGE_SECOND_NS);
}

static bool range_splits(const struct clock_range *range, int64_t unit_ns) {
    return range->is_given && unit_ns != 0 &&
           (splits_unit(range->from, unit_ns) ||
            splits_unit(range->to, unit_ns));
}

bool files_range_may_touch(const struct qres_file *file, const char *start,
                           const char *stop) {
    const struct time_key *key = &file->printer.times.key;
    struct qres_moment from = {.clock_ns = INT64_MIN};
    struct qres_moment to = {.clock_ns = INT64_MAX};
    struct time_span span = {0};
    struct table_groups groups;
    struct fault fault = {0};
    int64_t margin;

    if (file->printer.source.kind != SOURCE_CSV || key->count == 0) {
        return true;
    }
    if (table_groups_open(&groups, &file->qres, &file->prior.prior, &fault) ==
        QRES_OK) {
        (void)time_span_find(&span, key, &groups, &fault);
    }
    table_groups_close(&groups);
    (void)selection_parse_bound("", start, key->format, &from, &fault);
    (void)selection_parse_bound("", stop, key->format, &to, &fault);
    if (fault.result != QRES_OK || span.known == 0 ||
        span.far + span.invalid != 0 || span.first.clock_ns < 0 ||
        span.last.clock_ns > QRES_MOMENT_FAR - 4 * RANGE_DAY_NS) {
        return true;
    }
    margin = from.has_zone || to.has_zone || span.first.has_zone
                 ? 2 * RANGE_DAY_NS
                 : 0;
    /* A day may have 25 hours. */
    return to.clock_ns >
               span.first.clock_ns / RANGE_DAY_NS * RANGE_DAY_NS - margin &&
           from.clock_ns < span.last.clock_ns / RANGE_DAY_NS * RANGE_DAY_NS +
                               RANGE_DAY_NS + 60 * RANGE_MINUTE_NS + margin;
}

/* The doubts that may change which rows are in the range. */
static unsigned find_decisive_doubts(const struct time_verdict *verdict,
                                     const struct clock_range *range) {
    unsigned doubts = verdict->doubts & ~(unsigned)TIME_DOUBT_MISFIT;
    /* Whole hours are right if only their minutes are unread. */
    bool lacks_minutes = doubts == TIME_DOUBT_DIVIDED &&
                         verdict->course.unit != 0 &&
                         !time_course_is_daily(&verdict->course);

    if (range_splits(range,
                     lacks_minutes ? verdict->course.unit : RANGE_DAY_NS)) {
        return doubts;
    }
    return range->is_given ? doubts & TIME_DOUBT_MIDNIGHT : 0;
}

int files_check_range(const struct qres_file *file,
                      const struct time_columns *own,
                      const struct clock_range *range,
                      struct time_verdict *verdict, struct fault *fault) {
    unsigned decisive = find_decisive_doubts(verdict, range);
    int64_t unit_ns = verdict->shared_ns;
    const char *unit = unit_ns == RANGE_DAY_NS      ? "day"
                       : unit_ns == RANGE_MINUTE_NS ? "minute"
                                                    : "hour";
    bool has_labels = false;

    if (decisive != 0 && !files_has_chosen_format(file)) {
        return time_verdict_refuse(verdict, decisive, fault);
    }
    /* Another column may hold the times of rows that share one. */
    if (own->is_given || !verdict->may_be_ordered ||
        !range_splits(range, unit_ns)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        files_check_row_times(file, &own->key, verdict, &has_labels, fault));
    return has_labels
               ? QRES_OK
               : fault_set(
                     fault, QRES_E_ARG,
                     "the time range divides %s %s, but many rows share "
                     "each %s in \"%s\"; select whole %ss, or complete or "
                     "confirm the timestamps with --time",
                     unit[0] == 'h' ? "an" : "a", unit, unit, verdict->name,
                     unit);
}

/* Whether the first timestamps go one way, and are not repeated dates. */
static bool starts_plainly(const struct qres_file *file, uint32_t column) {
    const uint64_t total = file->info.row_count;
    const struct qres_row_group part = {
        .row_count = total < START_ROWS ? total : START_ROWS};
    struct qres_rows *rows = NULL;
    struct fault ignored = {0};
    uint64_t rises = 0;
    uint64_t falls = 0;
    uint64_t span = 0;
    bool is_plain =
        file->fields[column].kind == QRES_TIME &&
        files_rows_open_columns(file, &(struct qres_selection){0}, &column, 1,
                                &rows, &ignored) == QRES_OK &&
        files_rows_decode(rows, &part, &ignored) == QRES_OK &&
        batch_columns_lend(&rows->columns, (size_t)rows->count) == QRES_OK &&
        rows->count != 0;

    if (is_plain) {
        const int64_t *times = rows->columns.cells->values;
        const uint64_t steps = rows->count - 1;

        /* A null breaks the order, which only costs a closer look. */
        for (uint64_t i = 0; i < steps; i++) {
            rises += times[i + 1] > times[i];
            falls += times[i + 1] < times[i];
        }
        span = (uint64_t)times[rises != 0 ? steps : 0] -
               (uint64_t)times[rises != 0 ? 0 : steps];
        is_plain = (rises == 0) != (falls == 0) &&
                   (rises + falls == steps ||
                    span / (rises + falls) < RANGE_DAY_NS / 2);
    }
    qres_rows_close(rows);
    return is_plain;
}

/* The same from the inference, if it has read the rows; it costs nothing. */
static bool has_plain_times(const struct qres_file *file,
                            const struct time_columns *times) {
    const struct time_trial *trial =
        date_evidence_find(&times->evidence, &times->key);

    if (times->key.count != 1) {
        return false;
    }
    if (trial == NULL) {
        return starts_plainly(file, times->key.columns[0]);
    }
    /* Falling times have no recorded gap. */
    return (trial->rises == 0) != (trial->falls == 0) &&
           (trial->distinct == trial->known ||
            (trial->gap != 0 && trial->gap < RANGE_DAY_NS / 2));
}

int files_check_query(const struct print_job *job, struct fault *fault) {
    const struct qres_file *file = job->file;
    struct fault ignored = {0}; /* reading the rows reports it */
    struct fault refusal = {0};
    struct time_verdict verdict = {0};
    struct file_sample sample;
    struct time_columns times;
    struct clock_range range;

    if (file->time.columns != NULL || file->time.format != NULL ||
        atomic_load(&file->self->has_sure_times) ||
        files_current_time(file, &times, &ignored) != QRES_OK) {
        return QRES_OK;
    }
    if (!has_plain_times(file, &times)) {
        if (open_file_sample(&sample, file) == QRES_OK) {
            time_check_briefly(&sample.cells, &times.key, &verdict);
        }
        if (close_file_sample(&sample, &ignored) != QRES_OK) {
            return QRES_OK;
        }
    }
    if (times.is_given) { /* the user has left that column out */
        verdict.doubts &= ~(unsigned)TIME_DOUBT_DIVIDED;
    }
    atomic_store(&file->self->has_sure_times,
                 verdict.doubts == 0 && !verdict.may_be_ordered);
    range = files_read_range(job->from, job->to, times.key.format);
    if (files_check_range(file, &times, &range, &verdict, &refusal) !=
            QRES_OK &&
        files_range_may_touch(file, job->from, job->to)) {
        *fault = refusal;
        return fault->result;
    }
    return QRES_OK;
}
