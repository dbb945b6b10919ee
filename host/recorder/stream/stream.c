/*
 * stream.c: accepts rows, counts them and passes them to the monitor.
 *
 * Module: recorder/stream.
 */
#include "recorder_stream_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lines.h"
#include "recorder_node.h"
#include "row_batch.h"
#include "rule_set.h"
#include "text_time.h"
#include "utf8.h"
#include "visible.h"
#include "unprotected.h"
#include "wall_clock.h"

#define BUFFER_SIZE         ((size_t)1 << 20)
#define FAILING_BUFFER_SIZE ((size_t)32 << 20) /* while the disk is full */

#define TEXT_LINES_LOGGED 3 /* a banner has fewer */

#define UNCHECKED_MIN_S       60
#define REJECT_LOG_INTERVAL_S 60

void stream_archive_name(const char *stream, enum stream_content content,
                         char out[STREAM_NAME_SIZE]) {
    static const char *const suffixes[STREAM_CONTENT_COUNT] = {"", ".text",
                                                               ".hours"};

    (void)snprintf(out, STREAM_NAME_SIZE, "%s%s", stream, suffixes[content]);
}

/* ---- tables of parts ---------------------------------------------------- */

void stream_add_part(struct stream *table, struct stream *part) {
    QRES_ASSERT(table->table == NULL && part->next_part == NULL);
    part->table = table;
    part->part_number = table->part_count++;
    part->next_part = table->next_part;
    table->next_part = part;
}

const struct stream *stream_owner(const struct stream *stream) {
    return stream->table != NULL ? stream->table : stream;
}

static bool count_parts(const struct stream *table, struct row_buffer *buffer) {
    if (buffer->count_by_part == NULL) {
        buffer->count_by_part =
            calloc(table->part_count, sizeof *buffer->count_by_part);
    }
    if (buffer->count_by_part == NULL) {
        return false;
    }
    for (const struct stream *part = table->next_part; part != NULL;
         part = part->next_part) {
        buffer->count_by_part[part->part_number] += part->is_in_row;
    }
    return true;
}

/* ---- input -------------------------------------------------------------- */

static void count_outliers(struct stream *stream, int64_t time_s,
                           int64_t now_s) {
    uint64_t found = time_outliers_add(&stream->times, time_s, now_s);

    if (found != 0 && stream->stats.time_outliers == 0) {
        news("%s: received a timestamp far from those of the other rows; "
             "check the clock of the device. Such rows are stored under their "
             "own date, and retention counts from their arrival",
             stream->config.name);
    }
    stream->stats.time_outliers += found;
}

static void print_first_row(struct stream *stream, enum stream_content content,
                            const struct stream_row *row) {
    if (content < STREAM_INPUT_COUNT && stream->stats.read[content]++ == 0 &&
        content == STREAM_ROWS) {
        (void)printf("%s\n", stream->config.name);
        visible_print(stdout, "%.*s\n", (int)row->header.size,
                      (const char *)row->header.text);
        visible_print(stdout, "%.*s\n", (int)row->cells.size,
                      (const char *)row->cells.text);
    }
}

static void store_hour(void *context, struct qres_cell cells, int64_t time_s) {
    struct stream *stream = context;
    const struct stream_row row = {.header = qres_cell_of("time," HOURS_FIELDS),
                                   .cells = cells,
                                   .time_s = time_s,
                                   .has_own_time = true};

    if (stream_put_row(stream, STREAM_HOURS, &row) != QRES_OK) {
        news("%s: an hourly summary was lost: out of memory",
             stream->config.name);
    }
}

void stream_init(struct stream *stream, const struct stream_config *config) {
    stream->config = *config;
    stream->monitor = (struct stream_monitor){
        .silence = {.stream = config->name,
                    .hook = config->hook,
                    .behaviours = behaviour_set_claim(config->hook->behaviours,
                                                      config->name)},
        .index = &stream->series,
        .store = {.saver = config->detectors, .stream = config->name},
        .sensitivity = config->sensitivity,
        .late_after_s = config->late_after_s,
        .late_limits = {{.is_late = true}, {.is_late = true}},
        .put_hour = store_hour,
        .context = stream};
}

static struct row_check begin_check(struct stream *stream, int64_t time_s,
                                    int64_t now_s) {
    const struct stream_config *config = &stream->config;
    bool has_learners = config->learners != NULL &&
                        learner_set_covers(config->learners, config->name);

    return (struct row_check){.monitor = &stream->monitor,
                              .hook = stream->is_history ? NULL : config->hook,
                              .learners =
                                  has_learners ? config->learners : NULL,
                              .now_s = now_s,
                              .time_s = time_s};
}

static void observe_cells(struct stream *stream, const struct stream_row *row) {
    struct row_check check = begin_check(stream, row->time_s, wall_clock_s());

    if (stream->config.hook->rules != NULL &&
        llabs(row->time_s) < ALERT_TIME_MAX_S) {
        const struct rule_row origin = {
            stream->config.name, row->time_s * 1000, check.now_s,
            row->has_own_time,   stream->is_history, .is_retained = false};

        rule_set_put_cells(stream->config.hook->rules, &origin, row->header,
                           row->cells);
    }
    monitor_put_cells(&check, row->header, row->cells);
    if (stream->config.swarm != NULL && *stream->config.swarm != NULL) {
        membership_row(*stream->config.swarm, &stream->monitor, row->header,
                       row->cells, row->time_s);
    }
}

int stream_put_row(struct stream *stream, enum stream_content content,
                   const struct stream_row *row) {
    struct row_buffer *buffer;

    QRES_ASSERT(content < STREAM_CONTENT_COUNT);
    if (stream->config.is_test) {
        print_first_row(stream, content, row);
        return QRES_OK;
    }
    buffer = row_buffer_add(stream, content, row);
    if (buffer == NULL) {
        return QRES_E_MEMORY;
    }
    if (content < STREAM_INPUT_COUNT) {
        stream->stats.read[content]++;
    }
    if (content != STREAM_ROWS) {
        return QRES_OK;
    }
    stream_note_time(stream, row->time_s);
    if (row->has_own_time) {
        count_outliers(stream, row->time_s, wall_clock_s());
    }
    if (stream->part_count != 0 && !count_parts(stream, buffer)) {
        return QRES_E_MEMORY;
    }
    observe_cells(stream, row);
    return QRES_OK;
}

/* ---- series ------------------------------------------------------------- */

static void print_first_series(const struct stream *stream,
                               const struct series_row *row) {
    (void)printf("%s\ntime: %s%s\n", stream->config.name,
                 UTC_TEXT(series_seconds(row->time_ns), SECOND),
                 row->has_own_time ? "" : " (arrival)");
    if (row->key.size != 0) {
        visible_print(stdout, "tags: %.*s\n", (int)row->key.size,
                      (const char *)row->key.text);
    }
    for (size_t i = 0; i < row->field_count; i++) {
        visible_print(stdout, "%s%.*s", i == 0 ? "fields: " : ", ",
                      (int)row->fields[i].name.size,
                      (const char *)row->fields[i].name.text);
    }
    (void)putchar('\n');
}

/* A known device is not silent because max-series has no place for it. */
static void observe_unchecked(struct stream *stream,
                              const struct series_row *row, int64_t now_s) {
    struct device_silence *silence = &stream->monitor.silence;
    char label[SERIES_LABEL_SIZE];
    uint32_t number;

    device_silence_name(row->key, label);
    number = name_table_find(&silence->labels, qres_cell_of(label));
    if (number != NAME_NONE) {
        device_silence_note(silence, number, series_seconds(row->time_ns),
                            now_s);
    }
}

/* `numbers` is NULL for a row beyond max-series. */
static void observe_series(struct stream *stream, const struct series_row *row,
                           const uint32_t *numbers, int64_t now_s) {
    struct row_check check =
        begin_check(stream, series_seconds(row->time_ns), now_s);

    stream_note_time(stream, series_seconds(row->time_ns));
    if (row->has_own_time) {
        count_outliers(stream, series_seconds(row->time_ns), now_s);
    }
    check.row = row;
    check.is_predictive = stream->config.is_predictive;
    check.approximate_fields = stream->approximate_fields;
    if (numbers != NULL) {
        monitor_put_series(&check, numbers);
    } else {
        observe_unchecked(stream, row, now_s);
    }
    if (stream->config.swarm != NULL && *stream->config.swarm != NULL) {
        membership_series(*stream->config.swarm, row);
    }
}

static inline void apply_rules(const struct stream *stream,
                               const struct series_row *row, int64_t now_s,
                               bool is_refused) {
    if (stream->config.hook->rules != NULL) {
        const struct rule_row origin = {stream->config.name,
                                        row->time_ns / 1000000,
                                        now_s,
                                        row->has_own_time,
                                        stream->is_history,
                                        .is_refused = is_refused};

        rule_set_put_series(stream->config.hook->rules, &origin, row);
    }
}

/* A stored row loses only its checks, which matters if the input goes on. */
static void report_series_limit(struct stream *stream, bool is_stored,
                                const struct fault *fault) {
    const struct stream_config *config = &stream->config;

    if (!is_stored) {
        unprotected_limit(config->hook, "max-series", config->name,
                          "max-series is reached, so rows of further series "
                          "are refused, and only rules see them; remove tags "
                          "whose values keep changing, or raise max-series");
    } else if (stream->series_limit_s == 0) {
        stream->series_limit_s = wall_clock_s();
        news("%s: rows of further series are stored without sensor checks "
             "or hourly rollups: %s",
             config->name, fault->reason);
    } else if (llabs(wall_clock_s() - stream->series_limit_s) >=
               UNCHECKED_MIN_S) {
        unprotected_limit(config->hook, "max-series", config->name,
                          "max-series is reached, so further series are stored "
                          "without sensor checks; remove tags whose values "
                          "keep changing, or raise max-series");
    }
}

/*
 * The index or `recent` has the series of this run, so the logs are needed only
 * until those of a crash have been stored.
 */
bool stream_admit_recent(struct stream *stream, const struct series_row *row) {
    const struct stream_config *config = &stream->config;

    if (!stream->recent.is_loaded) {
        recent_series_load(&stream->recent, config->state, config->name,
                           wall_clock_s(), config->group->is_recovering);
    }
    return recent_series_admit(&stream->recent, &stream->series, row);
}

/* Sets `numbers` to the series of the fields, or to NULL beyond the limit. */
static int index_row(struct stream *stream, const struct series_row *row,
                     struct row_memo *memo, bool may_exceed,
                     const uint32_t **numbers, struct fault *fault) {
    uint32_t i = 0;

    if (memo->generation == stream->numbering.generation + 1 &&
        memo->first_series != NAME_NONE) {
        for (; i < row->field_count; i++) {
            stream->series.numbers.items[i] = memo->first_series + i;
        }
        *numbers = stream->series.numbers.items;
        return QRES_OK;
    }
    memo->first_series = NAME_NONE;
    if (series_index_add(&stream->series, stream->config.budget, row, numbers,
                         fault) == QRES_OK) {
        while (i < row->field_count && (*numbers)[i] == **numbers + i) {
            i++;
        }
        memo->first_series =
            i != 0 && i == row->field_count ? **numbers : NAME_NONE;
        return QRES_OK;
    }
    *numbers = NULL;
    if (fault->result != QRES_E_LIMIT) {
        return fault->result;
    }
    may_exceed = may_exceed || stream_admit_recent(stream, row);
    /* Whoever set the quota reports that. */
    if (stream->config.budget->writer == NULL ||
        !stream->config.budget->writer->has_refused) {
        report_series_limit(stream, may_exceed, fault);
    }
    if (may_exceed) {
        *fault = (struct fault){0};
    }
    return fault->result;
}

int stream_put_series(struct stream *stream, const struct series_row *row,
                      struct fault *fault) {
    return stream_put_memoized(stream, row, &(struct row_memo){0},
                               wall_clock_s(), fault);
}

int stream_put_memoized(struct stream *stream, const struct series_row *row,
                        struct row_memo *memo, int64_t now_s,
                        struct fault *fault) {
    /*
 * A replay counts the stored rows, and cannot know which ones met the limit
 * on the first reading. The frames of uplinks are acknowledged already.
 */
    bool may_exceed =
        stream->config.checkpoint != NULL || stream->config.journal != NULL;
    const uint32_t *numbers;

    if (stream->config.is_test) {
        if (stream->stats.read[STREAM_ROWS]++ == 0) {
            print_first_series(stream, row);
        }
        return QRES_OK;
    }
    if (index_row(stream, row, memo, may_exceed, &numbers, fault) != QRES_OK) {
        apply_rules(stream, row, now_s, true);
        return fault->result;
    }
    RETURN_IF_ERROR(
        fault_code(fault, row_buffer_add_series(stream, row, memo)));
    /* Home Assistant dates its rows; even one without text shows the unit. */
    if ((stream->stats.read[STREAM_ROWS]++ == 0 && row->has_own_time) ||
        (numbers != NULL && row->field_count != 0 &&
         display_names_is_due(&stream->config.hook->names, stream->config.name,
                              numbers[0], row, now_s))) {
        display_names_note(&stream->config.hook->names, stream->config.name,
                           row);
    }
    apply_rules(stream, row, now_s, false);
    observe_series(stream, row, numbers, now_s);
    return QRES_OK;
}

static int index_buffered(void *context, const struct series_row *row,
                          struct fault *fault) {
    int64_t now_s = wall_clock_s();
    const uint32_t *numbers;

    apply_rules(context, row, now_s, false);
    RETURN_IF_ERROR(
        index_row(context, row, &(struct row_memo){0}, true, &numbers, fault));
    if (numbers == NULL) {
        recent_series_add(&((struct stream *)context)->recent, row);
    }
    observe_series(context, row, numbers, now_s);
    return QRES_OK;
}

int stream_put_batch(struct stream *stream, const struct row_batch *batch,
                     struct qres_cell note) {
    struct fault ignored = {0}; /* the rows are stored in any case */

    RETURN_IF_ERROR(row_buffer_add_batch(stream, batch, note));
    stream->stats.read[STREAM_ROWS] += batch->block.row_count;
    stream_note_input(stream);
    (void)row_batch_visit(batch, index_buffered, stream, &ignored);
    return QRES_OK;
}

int stream_put_restored(struct stream *stream, const struct row_batch *batch) {
    RETURN_IF_ERROR(row_buffer_add_batch(stream, batch, qres_cell_of("")));
    stream->stats.read[STREAM_ROWS] += batch->block.row_count;
    return QRES_OK;
}

int stream_put_imported(struct stream *stream, const struct series_row *row,
                        struct row_memo *memo) {
    memo->first_series = NAME_NONE; /* its series do not become active */
    recent_series_add(&stream->recent, row);
    RETURN_IF_ERROR(row_buffer_add_series(stream, row, memo));
    stream->stats.read[STREAM_ROWS]++;
    display_names_note(&stream->config.hook->names, stream->config.name, row);
    return QRES_OK;
}

int stream_put_text(struct stream *stream, const char *label,
                    struct qres_cell text) {
    struct stream_row row = {.header = qres_cell_of("time,line"),
                             .time_s = wall_clock_s()};
    struct qres_buffer line = {0};
    struct qres_buffer cells = {0};
    bool is_kept = true;
    char now[40];

    wall_clock_text(now);
    while (text.size != 0 && is_kept) {
        struct qres_cell start = qres_cell_of(label != NULL ? label : "");

        line.size = cells.size = 0;
        is_kept =
            utf8_escape(&line, &start, STREAM_TEXT_SIZE_MAX / 2) == QRES_OK &&
            qres_buffer_put(&line, " ", label != NULL) == QRES_OK &&
            utf8_escape(&line, &text, STREAM_TEXT_SIZE_MAX) == QRES_OK &&
            csv_output_plain(&cells, now) == QRES_OK &&
            csv_output_plain(&cells, ",") == QRES_OK &&
            csv_output_string(&cells, qres_buffer_view(&line)) == QRES_OK;
        row.cells = qres_buffer_view(&cells);
        is_kept =
            is_kept && stream_put_row(stream, STREAM_TEXT, &row) == QRES_OK;
    }
    qres_buffer_free(&line);
    qres_buffer_free(&cells);
    return is_kept ? QRES_OK : QRES_E_MEMORY;
}

void stream_reject(struct stream *stream, const char *reason) {
    stream->stats.rejected++;
    if (news_is_due(&stream->reject_logged_s, REJECT_LOG_INTERVAL_S)) {
        news("%s: rejected a row (%llu so far): %s", stream->config.name,
             (unsigned long long)stream->stats.rejected, reason);
    }
}

/* ---- flow --------------------------------------------------------------- */

struct stream_mark stream_mark_input(const struct stream *stream) {
    const struct stream_stats *stats = &stream->stats;

    return (struct stream_mark){{stats->read[0], stats->read[1]},
                                stats->journal_size};
}

bool stream_has_synced(const struct stream *stream, struct stream_mark mark) {
    return stream->stats.durable[STREAM_ROWS] >= mark.read[STREAM_ROWS] &&
           stream->stats.durable[STREAM_TEXT] >= mark.read[STREAM_TEXT] &&
           stream->stats.durable_journal_size >= mark.journal_size;
}

bool stream_is_full(const struct stream *stream) {
    const struct stream *table = stream->table;
    size_t size =
        stream->pending_size + stream->writing_size + stream->upstream_size;
    bool is_blocked = stream->is_failing || stream_owner(stream)->is_failing ||
                      stream_owner(stream)->turn.lock_retry_ms != 0;

    if (table != NULL) {
        size += table->pending_size + table->writing_size;
    }
    return size > (is_blocked || stream->config.is_lossy ? FAILING_BUFFER_SIZE
                                                         : BUFFER_SIZE);
}

void stream_end(struct stream *stream) {
    monitor_end(&stream->monitor, wall_clock_s());
}

/* ---- events ------------------------------------------------------------- */

static struct alert_key silence_key(const struct stream *stream) {
    return device_silence_key(&stream->monitor.silence, NAME_NONE);
}

static void note_life(struct stream *stream, int64_t now_s) {
    struct silence_watch *watch = &stream->monitor.silence.whole;

    if (stream->stats.is_silent || stream->cadence.last_s == 0) {
        alert_store_end(&stream->config.hook->alerts, silence_key(stream),
                        now_s);
    }
    if (stream->stats.is_silent && watch->role != OUTAGE_MUTED) {
        hook_alert(stream->config.hook, "back", silence_key(stream),
                   "receiving data again");
    }
    stream->stats.is_silent = watch->is_judged = false;
    watch->role = OUTAGE_LEADER;
    cadence_note_input(&stream->cadence, now_s);
    stream->stats.last_input_s = now_s;
}

void stream_note_input(struct stream *stream) {
    /* An earlier run may have read the same input. Its new rows count below. */
    if (!stream->is_history) {
        note_life(stream, wall_clock_s());
    }
}

void stream_note_time(struct stream *stream, int64_t time_s) {
    /* A table of parts has no input of its own. */
    if (stream->is_history || stream->part_count != 0) {
        note_life(stream, wall_clock_s());
    }
    cadence_note_time(&stream->cadence, time_s, stream->stats.last_input_s);
}

void stream_set_silent(struct stream *stream) {
    stream->stats.is_silent = true;
    stream->stats.last_input_s = stream->cadence.last_s; /* if restored */
}

void stream_restore_cadence(struct stream *stream,
                            const struct cadence *earlier, int64_t saved_s,
                            int64_t start_s) {
    int64_t grace_s = cadence_grace_s(earlier);

    if (stream->cadence.last_s == 0) {
        /* If it was on time until then, only the recorder may have paused. */
        bool was_on_time =
            saved_s != 0 && saved_s <= cadence_seen_s(earlier) + grace_s;

        stream->grace_end_s =
            start_s +
            (was_on_time && grace_s > SILENCE_MIN_S ? grace_s : SILENCE_MIN_S);
    }
    cadence_restore(&stream->cadence, earlier, start_s);
    if (device_silence_resume(&stream->monitor.silence, NAME_NONE)) {
        stream_set_silent(stream);
    }
}

void stream_withdraw_cadence(struct stream *stream) {
    alert_store_end(&stream->config.hook->alerts, silence_key(stream),
                    wall_clock_s());
    stream->cadence = (struct cadence){0};
    stream->stats.is_silent = false;
    stream->stats.last_input_s = 0;
}

void stream_check_silence(struct stream *stream) {
    struct device_silence *silence = &stream->monitor.silence;
    int64_t now_s = wall_clock_s();

    monitor_tick(&stream->monitor, now_s);
    if (stream->config.is_predictive ||
        (stream->cadence.is_restored && now_s <= stream->grace_end_s)) {
        return;
    }
    device_silence_check_stream(silence, &stream->cadence, now_s);
    if (stream->stats.is_silent &&
        !device_outlook_is_watched(&silence->whole.outlook)) {
        device_silence_retract(silence, NAME_NONE, now_s);
        stream->stats.is_silent = false;
    }
}

void stream_log_format(struct stream *stream) {
    const char *name = stream->config.name;
    size_t columns = stream->stats.columns;

    if (!stream->has_logged_columns && columns != 0) {
        stream->has_logged_columns = true;
        news("%s: detected %zu column%s", name, columns,
             columns == 1 ? "" : "s");
    }
    if (!stream->has_logged_text && columns == 0 &&
        stream->stats.read[STREAM_ROWS] == 0 &&
        stream->stats.read[STREAM_TEXT] >= TEXT_LINES_LOGGED) {
        stream->has_logged_text = true;
        news("%s: the input cannot be parsed as rows; storing the unparsed "
             "lines in the stream %s.text",
             name, name);
    }
}

/* ---- stream history ------------------------------------------------------ */

/* What earlier runs recorded of a stream. */

/* The path of the latest file up to a day, which `days` owns; or NULL. */
static const char *find_latest(const struct stream *stream,
                               const char *last_day,
                               struct archive_list *days) {
    const struct stream_config *config = &stream_owner(stream)->config;
    struct fault fault = {0};

    if (archive_list(days, config->state, config->name, "0000-00-00", last_day,
                     &fault) != QRES_OK ||
        days->count == 0) {
        return NULL;
    }
    return days->paths[days->count - 1];
}

bool stream_last_day(const struct stream *stream, int64_t *time_s) {
    struct archive_list days;
    struct qres_moment moment = {0};
    const char *path;
    bool is_found = false;

    path = find_latest(stream, UTC_TEXT(wall_clock_s(), DAY), &days);
    if (path != NULL) {
        struct qres_cell day = {(const uint8_t *)strrchr(path, '/') + 1,
                                ARCHIVE_DAY_SIZE - 1};

        is_found = qres_moment_read("%Y-%m-%d", day, &moment);
    }
    if (is_found) {
        *time_s = moment.clock_ns / 1000000000;
    }
    archive_list_free(&days);
    return is_found;
}

bool stream_last_columns(const struct stream *stream, size_t file_count,
                         struct archive_columns *columns) {
    struct archive_list days;
    bool is_found = false;

    if (find_latest(stream, "9999-99-99", &days) != NULL) {
        for (size_t i = days.count > file_count ? days.count - file_count : 0;
             i < days.count; i++) {
            struct fault fault = {0};

            is_found =
                archive_columns_read(columns, days.paths[i], &fault) == QRES_OK;
        }
    }
    archive_list_free(&days);
    return is_found;
}
