/*
 * column_time.c: applies the timestamp rule of files to a delimited stream.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 3.1. time_sample.h chooses
 * the columns from the rows that have arrived, which may be only one. Columns
 * that the stream must not use are left empty in that sample.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "number_text.h"
#include "protocol_ingest_private.h"
#include "state_file.h"
#include "time_sample.h"

#define READINGS_MAGIC    "QRESTIM\n"
#define READINGS_SIZE_MAX 4096
#define SAMPLE_ROWS_MAX   256
#define HALF_DAY_NS       INT64_C(43200000000000)
#define RECENT_S          (INT64_C(2) * 86400) /* today, in any time zone */

struct table_sample {
    struct lines *lines;
    const struct qres_cell *names; /* [lines->columns] */
    struct cell_array cells;       /* [rows][lines->columns] */
    struct qres_cell stored_time;  /* the name of the stream's first column */
    struct qres_cell stored;       /* and those of the others */
    bool was_combined;
    bool excludes_stored;
    bool has_other_dates; /* than those of the chosen columns */
};

/* ---- the sample ---------------------------------------------------------- */

static int add_sample_row(struct table_sample *sample, struct qres_cell row) {
    for (size_t i = 0; i < sample->lines->columns; i++) {
        struct qres_cell cell = qres_cell_of("");

        (void)qres_row_next_cell(&row, sample->lines->separator, &cell);
        RETURN_IF_ERROR(ARRAY_PUSH(&sample->cells, lines_trim(cell)));
    }
    return QRES_OK;
}

/* Adds the rows that arrived together with the current line. */
static int add_rows_ahead(struct table_sample *sample) {
    struct qres_cell ahead = delimited_ahead(sample->lines);
    struct qres_cell row;

    for (size_t rows = 1;
         rows < SAMPLE_ROWS_MAX && delimited_next(sample->lines, &ahead, &row);
         rows++) {
        RETURN_IF_ERROR(add_sample_row(sample, row));
    }
    return QRES_OK;
}

static bool column_varies(const struct table_sample *sample, size_t column) {
    const struct qres_cell *cells = sample->cells.items;

    for (size_t i = column; i < sample->cells.count;
         i += sample->lines->columns) {
        if (!qres_cell_same(cells[i], cells[column])) {
            return true;
        }
    }
    return false;
}

/* Whether the first row leaves a choice. Some programs start many tables. */
static bool needs_search(const struct table_sample *sample, bool has_time) {
    const struct lines *lines = sample->lines;
    size_t times = 0;
    size_t numbers = 0;
    size_t nulls = 0;

    for (size_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = qres_cell_bare(sample->cells.items[i]);
        enum qres_cell_form form = qres_cell_form_of(cell);
        struct qres_reading reading;

        times += cell.size >= 6 ? qres_moment_readings(cell, &reading, 1) : 0;
        numbers += form == QRES_CELL_NUMBER;
        nulls += form == QRES_CELL_EMPTY;
    }
    return times > (has_time ? 1u : 0u) ||
           (lines->named.size != 0 && (numbers > 2 || nulls != 0));
}

/* ---- columns that a stream cannot use ------------------------------------ */

/* A part does not store the name of its timestamp column. */
static bool was_row_time(const struct table_sample *sample, size_t column) {
    return sample->stored_time.size != 0 &&
           (sample->lines->is_part ||
            qres_cell_same(qres_cell_bare(sample->names[column]),
                           qres_cell_bare(sample->stored_time)));
}

static bool is_stored_column(const struct table_sample *sample, size_t column) {
    struct qres_cell name = sample->names[column];

    return lines_names_include(sample->stored, name) ||
           (lines_is_time_column(name) &&
            lines_names_include(sample->stored,
                                qres_cell_of(SECOND_TIME_NAME)));
}

/* A file shows whether a counter or another event advances; one row cannot. */
static bool is_excluded(const struct table_sample *sample, size_t column) {
    struct qres_cell name = sample->names[column];
    struct qres_cell cell = sample->cells.items[column];
    char format[QRES_MOMENT_FORMAT_SIZE];
    bool is_timestamp = row_time_parse(cell, format);

    if (is_stored_column(sample, column) &&
        (is_timestamp || sample->excludes_stored ||
         row_time_names_event(name))) {
        return true;
    }
    return !was_row_time(sample, column) && !column_varies(sample, column) &&
           (row_time_names_event(name) ||
            (is_timestamp &&
             !row_time_detect(&sample->lines->clock, name, cell, format)));
}

static void clear_excluded(struct table_sample *sample) {
    size_t columns = sample->lines->columns;

    for (size_t column = 0; column < columns; column++) {
        size_t end = is_excluded(sample, column) ? sample->cells.count : 0;

        for (size_t i = column; i < end; i += columns) {
            sample->cells.items[i].size = 0;
        }
    }
}

/*
 * A stream keeps its time source. Stored columns may only complete it, as a
 * period completes the date that an earlier release chose alone.
 */
static bool replaces_source(const struct table_sample *sample,
                            const struct time_key *key) {
    for (uint32_t i = 0; i < key->count; i++) {
        if (!is_stored_column(sample, key->columns[i])) {
            return false;
        }
    }
    return key->count != 0 && !sample->was_combined;
}

/* The time of arrival is more precise than today's date. */
static bool is_daily_table(const struct table_sample *sample,
                           const struct time_columns *times) {
    const struct time_trial *trial =
        date_evidence_find(&times->evidence, &times->key);
    uint32_t column = times->key.columns[0];
    bool is_evident =
        times->key.count > 1 ||
        qres_column_role(sample->names[column], false) == QRES_ROLE_TIME ||
        (column == 0 && sample->lines->named.size != 0 &&
         qres_cell_form_of(sample->cells.items[0]) != QRES_CELL_NUMBER);

    if (trial == NULL) {
        return false;
    }
    return was_row_time(sample, column) || sample->was_combined ||
           trial->distinct > 1 ||
           (is_evident && llabs(series_seconds(trial->low) -
                                sample->lines->clock.now_s) > RECENT_S);
}

static bool suits_stream(const struct table_sample *sample,
                         const struct time_columns *times) {
    const struct lines *lines = sample->lines;
    unsigned parts = qres_moment_parts(times->key.format);

    if (times->key.count == 0 || parts == QRES_MOMENT_CLOCK) {
        return false;
    }
    if (times->is_given) {
        return true;
    }
    /* A log message may mention any date. */
    if (lines->named.size == 0 && lines->separator == QRES_BLANKS &&
        times->key.columns[0] != 0) {
        return false;
    }
    return parts != QRES_MOMENT_DAY || is_daily_table(sample, times);
}

/* ---- the choice ---------------------------------------------------------- */

static int write_sample_lines(struct qres_buffer *out,
                              const struct qres_cell *cells, size_t count,
                              size_t columns) {
    for (size_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(csv_output_cell(out, cells[i]));
        RETURN_IF_ERROR(
            csv_output_plain(out, (i + 1) % columns != 0 ? "," : "\n"));
    }
    return QRES_OK;
}

static struct qres_cell get_sample_cell(void *context, uint32_t row,
                                        uint32_t column,
                                        char room[TIME_ROOM_SIZE]) {
    const struct table_sample *sample = context;

    room[0] = '\0';
    return row == TIME_NAME_ROW
               ? qres_cell_bare(sample->names[column])
               : sample->cells.items[row * sample->lines->columns + column];
}

static struct time_cells view_sample(struct table_sample *sample) {
    size_t columns = sample->lines->columns;

    return (struct time_cells){.get = get_sample_cell,
                               .context = sample,
                               .row_count =
                                   (uint32_t)(sample->cells.count / columns),
                               .column_count = (uint32_t)columns,
                               .is_stream = true};
}

static void warn_of_times(struct lines *lines, const char *problem) {
    char message[TIME_DOUBT_SIZE + 80];

    (void)snprintf(message, sizeof message,
                   "warning: %s; send each row with one timestamp in ISO 8601",
                   problem);
    lines_notify_once(lines, NOTICE_DOUBTFUL_TIMES, message);
}

/* Completes the key if the rows require it. Returns whether it suits. */
static bool check_sample(struct table_sample *sample, bool is_given,
                         struct time_columns *times) {
    const struct time_cells cells = view_sample(sample);
    struct time_verdict verdict;
    char problem[TIME_DOUBT_SIZE];
    bool suited = suits_stream(sample, times);

    (void)time_check_improve(&cells, &times->key, is_given, &verdict);
    if (!suited && !suits_stream(sample, times)) {
        return false;
    }
    if (verdict.doubts != 0) {
        time_verdict_describe(&verdict, verdict.doubts, problem,
                              sizeof problem);
        warn_of_times(sample->lines, problem);
    }
    return true;
}

static int search_sample(struct table_sample *sample, const char *setting,
                         struct time_key *key) {
    const struct time_choice choice = {.columns = setting};
    size_t columns = sample->lines->columns;
    struct qres_buffer text = {0};
    struct time_columns times;
    int result = write_sample_lines(&text, sample->names, columns, columns);

    if (result == QRES_OK) {
        result = write_sample_lines(&text, sample->cells.items,
                                    sample->cells.count, columns);
    }
    if (result == QRES_OK) {
        result = time_sample_guess(&times, qres_buffer_view(&text), &choice,
                                   &(struct fault){0});
    }
    if (result == QRES_OK && check_sample(sample, setting != NULL, &times)) {
        *key = times.key;
        sample->has_other_dates = times.has_other_dates;
    }
    qres_buffer_free(&text);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* ---- readings that outlast a run ----------------------------------------- */

/* A line has a format and the names of its columns, separated by tabs. */
static bool parse_reading(const struct table_sample *sample,
                          struct qres_cell line, struct time_key *key) {
    size_t columns = sample->lines->columns;
    struct qres_cell cell;

    memset(key, 0, sizeof *key);
    if (!qres_row_next_cell(&line, '\t', &cell) ||
        cell.size >= sizeof key->format) {
        return false;
    }
    memcpy(key->format, cell.text, cell.size);
    while (qres_row_next_cell(&line, '\t', &cell)) {
        uint32_t i = 0;

        while (i < columns &&
               !qres_cell_same(qres_cell_bare(sample->names[i]), cell)) {
            i++;
        }
        if (i == columns || key->count == TIME_COLUMNS_MAX) {
            return false;
        }
        key->columns[key->count++] = i;
    }
    return key->count != 0;
}

/* The new reading comes first, and replaces those that apply to this table. */
static int print_readings(const struct table_sample *sample,
                          const struct time_key *key, struct qres_cell old,
                          struct qres_buffer *out) {
    RETURN_IF_ERROR(csv_output_plain(out, key->format));
    for (uint32_t i = 0; i < key->count; i++) {
        RETURN_IF_ERROR(csv_output_plain(out, "\t"));
        RETURN_IF_ERROR(csv_output_raw(
            out, qres_cell_bare(sample->names[key->columns[i]])));
    }
    RETURN_IF_ERROR(csv_output_plain(out, "\n"));
    for (size_t at = 0; at < old.size && out->size < READINGS_SIZE_MAX;) {
        struct qres_cell line = qres_line_next(old, &at);
        struct time_key other;

        if (!parse_reading(sample, line, &other)) {
            RETURN_IF_ERROR(csv_output_raw(out, line));
            RETURN_IF_ERROR(csv_output_plain(out, "\n"));
        }
    }
    return QRES_OK;
}

static int save_reading(const struct table_sample *sample,
                        const struct time_key *key, struct qres_cell old) {
    struct lines *lines = sample->lines;
    struct qres_buffer text = {0};
    struct fault fault = {0};
    int result = print_readings(sample, key, old, &text);

    if (result == QRES_OK && !qres_cell_same(old, qres_buffer_view(&text)) &&
        checked_file_write(lines->options->readings_path, READINGS_MAGIC,
                           qres_buffer_view(&text), &fault) != QRES_OK) {
        char problem[TIME_DOUBT_SIZE];

        (void)snprintf(problem, sizeof problem,
                       "a restart may change the timestamps: %.240s",
                       fault.reason);
        warn_of_times(lines, problem);
    }
    qres_buffer_free(&text);
    return result;
}

/* Sets `key` to a saved reading of most rows. Returns whether all suit it. */
static bool recall_reading(struct table_sample *sample, struct qres_cell saved,
                           struct time_key *key) {
    const struct time_cells cells = view_sample(sample);

    for (size_t at = 0; at < saved.size;) {
        struct time_reading reading;

        if (!parse_reading(sample, qres_line_next(saved, &at), &reading.key)) {
            continue;
        }
        lines_order_date(sample->lines,
                         sample->cells.items[reading.key.columns[0]],
                         reading.key.format);
        time_reading_run(&reading, &cells, TIME_SAMPLE_ROWS);
        if (reading.invalid <= reading.rows / 2) {
            *key = reading.key;
            return (time_course_doubts(&reading.course, key, qres_cell_of("")) &
                    TIME_DOUBT_PERIODS) == 0;
        }
    }
    return false;
}

/*
 * The fields of series rows do not show their time source: a damaged timestamp
 * remains a field, as all do in a stream that uses the time of arrival.
 */
static bool must_be_saved(const struct table_sample *sample,
                          const struct time_key *key) {
    return qres_moment_is_extended(key->format) ||
           (lines_has_key(sample->lines) &&
            sample->lines->options->time == NULL);
}

/* The first rows of a later run or request may be too few to show a reading. */
static int recall_or_search(struct table_sample *sample, const char *setting,
                            struct time_key *key) {
    const char *path = sample->lines->options->readings_path;
    struct qres_buffer saved = {0};
    struct time_key kept = {0};
    bool suits = path != NULL &&
                 checked_file_read(path, READINGS_MAGIC, &saved,
                                   &(struct fault){0}) == QRES_OK &&
                 recall_reading(sample, qres_buffer_view(&saved), &kept);
    int result;

    if (setting == NULL) {
        clear_excluded(sample);
    }
    result = suits && setting == NULL ? QRES_OK
                                      : search_sample(sample, setting, key);
    if (result == QRES_OK && setting == NULL && replaces_source(sample, key)) {
        key->count = 0;
        sample->excludes_stored = true;
        clear_excluded(sample);
        result = search_sample(sample, NULL, key);
    }
    if (kept.count != 0 && (suits || !qres_moment_is_extended(key->format)) &&
        (setting == NULL || key->count == 0 ||
         time_key_same_columns(key, &kept))) {
        *key = kept;
    } else if (result == QRES_OK && path != NULL && key->count != 0 &&
               must_be_saved(sample, key)) {
        result = save_reading(sample, key, qres_buffer_view(&saved));
    }
    qres_buffer_free(&saved);
    return result;
}

const char *column_time_name(const struct lines *lines) {
    struct qres_cell names = qres_buffer_view(&lines->head);

    return lines_names_include(names, qres_cell_of("timestamp")) ? "row_time"
                                                                 : "timestamp";
}

static int choose_columns(struct table_sample *sample, size_t evident,
                          struct time_key *key) {
    struct lines *lines = sample->lines;
    const char *setting = lines->options->time;

    if (evident != SIZE_MAX &&
        (setting != NULL || row_time_names_row(sample->names[evident]))) {
        return QRES_OK;
    }
    if (setting == NULL && !needs_search(sample, evident != SIZE_MAX)) {
        return QRES_OK;
    }
    sample->stored = lines_stored_names(lines);
    (void)qres_row_next_cell(&sample->stored, ',', &sample->stored_time);
    sample->was_combined =
        qres_cell_is(sample->stored_time, column_time_name(lines));
    if (evident != SIZE_MAX && !lines->is_part &&
        was_row_time(sample, evident)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(add_rows_ahead(sample));
    return recall_or_search(sample, setting, key);
}

static void report_columns(const struct table_sample *sample,
                           const struct time_key *key) {
    char names[TIME_COLUMNS_MAX * 41 + 1];
    char message[sizeof names + 80];
    size_t size = 0;

    for (uint32_t i = 0; i < key->count; i++) {
        struct qres_cell name = qres_cell_bare(sample->names[key->columns[i]]);

        size += (size_t)snprintf(names + size, sizeof names - size, ",%.*s",
                                 (int)(name.size < 40 ? name.size : 40),
                                 (const char *)name.text);
    }
    (void)snprintf(message, sizeof message,
                   "reading the timestamps from '%s'; the setting time selects "
                   "other columns",
                   names + 1);
    lines_notify_once(sample->lines, NOTICE_TIME_COLUMNS, message);
}

int column_time_choose(struct lines *lines, struct qres_cell row,
                       size_t evident, struct time_key *key) {
    size_t first = !lines->leads_with_time;
    struct table_sample sample = {.lines = lines,
                                  .names = lines->order.cells.items + first};
    bool is_evident;
    int result;

    key->count = 0;
    if (lines_use_arrival(lines) || lines->columns < 2 ||
        lines->order.cells.count != first + lines->columns) {
        return QRES_OK;
    }
    evident -= evident != SIZE_MAX ? first : 0;
    result = add_sample_row(&sample, row);
    result = result == QRES_OK ? choose_columns(&sample, evident, key) : result;
    is_evident = key->count == 1 && key->columns[0] == evident &&
                 !qres_moment_is_extended(key->format);
    if (key->count != 0 && (!is_evident || sample.has_other_dates)) {
        report_columns(&sample, key);
    }
    key->count = is_evident ? 0 : key->count;
    memset(&lines->order.course, 0, sizeof lines->order.course);
    for (uint32_t i = 0; i < key->count; i++) {
        key->columns[i] += (uint32_t)first;
    }
    ARRAY_FREE(&sample.cells);
    return result;
}

/* ---- each row ------------------------------------------------------------ */

/* The cell of a row at a position in lines->head. */
static struct qres_cell cell_at(const struct lines *lines, struct qres_cell row,
                                size_t position) {
    struct qres_cell cell = qres_cell_of("");

    for (size_t i = !lines->leads_with_time; i <= position; i++) {
        if (!qres_row_next_cell(&row, lines->separator, &cell)) {
            return qres_cell_of("");
        }
    }
    return time_cell_trim(lines_trim(cell));
}

/* The dates of the rows at hand with their times of day, below their name. */
static int list_dates(const struct lines *lines, struct qres_cell row,
                      size_t position, struct qres_buffer *table) {
    const struct time_key *combined = &lines->order.combined;
    struct qres_cell ahead = delimited_ahead(lines);
    struct qres_cell head = qres_buffer_view(&lines->head);
    struct qres_cell name = qres_cell_of("");

    for (size_t i = 0; i <= position; i++) {
        (void)qres_row_next_cell(&head, ',', &name);
    }
    RETURN_IF_ERROR(
        csv_output_raw(table, name.size != 0 ? name : qres_cell_of("time")));
    do {
        struct qres_cell clock = combined->count > 1
                                     ? cell_at(lines, row, combined->columns[1])
                                     : qres_cell_of("");

        RETURN_IF_ERROR(csv_output_plain(table, "\n"));
        RETURN_IF_ERROR(
            csv_output_string(table, cell_at(lines, row, position)));
        if (qres_cell_has(clock, ':') && !qres_cell_has(clock, ',')) {
            RETURN_IF_ERROR(csv_output_plain(table, " "));
            RETURN_IF_ERROR(csv_output_raw(table, clock));
        }
    } while (delimited_next(lines, &ahead, &row));
    return csv_output_plain(table, "\n");
}

int column_time_check_date(struct lines *lines, struct qres_cell row) {
    const struct column_order *order = &lines->order;
    struct stream_dialect *dialect = lines->options->dialect;
    struct qres_cell cell;
    size_t position;

    if (!order->has_time || order->positions.count == 0) {
        return lines_is_footer(lines, row) ? QRES_E_END : QRES_OK;
    }
    position = order->combined.count != 0 ? order->combined.columns[0]
                                          : order->positions.items[0];
    cell = cell_at(lines, row, position);
    if (!qres_cell_has_digit(cell) && lines_is_footer(lines, row)) {
        return QRES_E_END;
    }
    if (stream_dialect_needs_survey(dialect, cell)) {
        struct qres_buffer table = {0};
        int result = list_dates(lines, row, position, &table);

        if (result == QRES_OK) {
            result = stream_dialect_survey(dialect, qres_buffer_view(&table));
        }
        qres_buffer_free(&table);
        RETURN_IF_ERROR(result);
    }
    return lines_accepts_date(lines, cell) ? QRES_OK : QRES_E_DATA;
}

static bool read_key_cells(const struct time_key *key,
                           const struct qres_cell *cells,
                           struct qres_moment *moment) {
    uint64_t fallback_count = 0;

    return time_cells_read(key->format, cells, key->count, false, moment,
                           &fallback_count) == TIME_KNOWN &&
           !qres_moment_is_far(moment);
}

/* A first time of day of 0 does not show that 100 will be one o'clock. */
static bool read_finer_clock(struct lines *lines, const struct qres_cell *cells,
                             struct qres_moment *moment) {
    static const char finest[] = " %H%M%S";
    struct time_key key = lines->order.combined;
    const struct time_course *course = &lines->order.course;
    char *clock = strrchr(key.format, ' ');

    if (clock == NULL || strncmp(clock, finest, strlen(clock)) != 0 ||
        strlen(key.format) + sizeof finest > sizeof key.format) {
        return false;
    }
    if (strcmp(clock, " %H") == 0) { /* 8.5, or a day with 25 hours */
        memcpy(clock, " %3600o", sizeof " %3600o");
        if (read_key_cells(&key, cells, moment)) {
            return true;
        }
        memcpy(clock, " %H", sizeof " %H");
    }
    /* One faulty cell does not change a format that has filled a day. */
    if (course->days != 0 && course->latest - course->earliest >= HALF_DAY_NS) {
        return false;
    }
    for (size_t size = strlen(clock) + 2; size < sizeof finest; size += 2) {
        memcpy(clock, finest, size);
        clock[size] = '\0';
        if (read_key_cells(&key, cells, moment)) {
            lines->order.combined = key;
            lines_notify_once(
                lines, NOTICE_FINER_CLOCK,
                "warning: the numeric time of day has more digits than in the "
                "first rows, whose timestamps may be wrong; send it with "
                "leading zeros, as in 0010");
            return true;
        }
    }
    return false;
}

/* Rows that arrive one by one contradict their times only after a while. */
void column_time_follow(struct lines *lines, const struct time_key *key,
                        const struct qres_cell *cells, int64_t time_ns) {
    struct time_course *course = &lines->order.course;
    char problem[TIME_DOUBT_SIZE];
    unsigned doubts;

    time_course_add(course, time_ns);
    doubts = time_course_doubts(course, key, cells[key->count - 1]) &
             (course->days < 2 ? TIME_DOUBT_PERIODS : ~0u);
    if (doubts != 0 && (lines->notified >> NOTICE_DOUBTFUL_TIMES & 1u) == 0) {
        (void)snprintf(problem, sizeof problem, "doubtful timestamps: %s",
                       time_doubt_text(doubts));
        warn_of_times(lines, problem);
    }
}

int column_time_combine(struct lines *lines, struct qres_cell *time) {
    struct column_order *order = &lines->order;
    struct time_key *key = &order->combined;
    struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
    char text[QRES_MOMENT_TEXT_SIZE];
    struct qres_moment moment;

    order->time.size = 0;
    for (uint32_t i = 0; i < key->count; i++) {
        cells[i] = key->columns[i] < order->cells.count
                       ? time_cell_trim(
                             lines_trim(order->cells.items[key->columns[i]]))
                       : qres_cell_of("");
    }
    lines_order_date(lines, cells[0], key->format);
    if (read_key_cells(key, cells, &moment) ||
        read_finer_clock(lines, cells, &moment)) {
        column_time_follow(lines, key, cells, moment.clock_ns);
        RETURN_IF_ERROR(qres_buffer_put(&order->time, text,
                                        qres_moment_write_iso(&moment, text)));
    } else if (!order->keeps_parts) { /* then nothing else has their text */
        for (uint32_t i = 0; i < key->count; i++) {
            RETURN_IF_ERROR(csv_output_plain(&order->time, " "));
            RETURN_IF_ERROR(csv_output_raw(&order->time, cells[i]));
        }
    }
    *time = order->time.size != 0 ? qres_buffer_view(&order->time)
                                  : qres_cell_of("");
    return QRES_OK;
}
