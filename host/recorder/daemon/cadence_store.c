/*
 * cadence_store.c: keeps the cadences of streams and devices across restarts.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 4. The files are not synced:
 * the scan recovers everything from the archive except the pauses.
 */
#include "recorder_daemon_private.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "own_program.h"
#include "recorder_source.h"
#include "series_role.h"
#include "wall_clock.h"

#define SAVED_PREFIX     "saved\t"
#define SCAN_TICK        3 /* a short run does not need the scan */
#define SCAN_BUFFER_SIZE 65536
#define BACKFILL_MIN     16 /* values */
#define BACKFILL_TICKS   5  /* without any: the import has ended */
#define UNMATCHED_TICK   60
#define CLAIM_TICKS      20
#define SAVE_TICKS_MIN   2
#define SAVE_TICKS_MAX   3600
#define SAVE_TICK_SIZE   1000 /* bytes per second, which limits the wear */

/* ---- imports ------------------------------------------------------------ */

/* A device that has been live is in the saved cadences, or has later rows. */
static bool is_imported(const struct source_set *set, const char *stream,
                        const char *label, int64_t time_s) {
    const struct source *source = source_set_find(set, stream);
    const char *device = strchr(label, '{');

    if (time_s > set->config.hook->imported_s) {
        return false;
    }
    if (source == NULL) {
        return true;
    }
    return (size_t)(source - set->sources) >= set->settings->count &&
           (device != NULL
                ? name_table_find(&source->stream.monitor.silence.labels,
                                  qres_cell_of(device)) == NAME_NONE
                : source->stream.cadence.last_s == 0);
}

static void save_import_time(struct cadence_store *store) {
    int64_t time_s = store->set->config.hook->imported_s;
    char text[24];

    (void)snprintf(text, sizeof text, "%lld\n", (long long)time_s);
    if (time_s != store->imported_s &&
        state_file_cache(STATE_PATH(IMPORT_TIME_PATH, store->set->config.state),
                         qres_cell_of(text), 0,
                         &(struct fault){0}) == QRES_OK) {
        store->imported_s = time_s;
    }
}

/* ---- restoring ---------------------------------------------------------- */

static struct source *find_or_restore(struct cadence_store *store,
                                      const char *stream) {
    struct source *source = source_set_find(store->set, stream);

    if (source == NULL &&
        !series_store_is_claimed(store->set->config.state, stream)) {
        return source_set_restore(store->set, stream);
    }
    return source;
}

/* `saved_s` is 0 for a record of the scan. */
static void restore_record(struct cadence_store *store, const char *stream,
                           const char *line, int64_t saved_s) {
    struct cadence cadence = {.breaks = store->breaks};
    const char *subject = cadence_parse(line, &cadence);
    bool is_stream = subject != NULL && strcmp(subject, CADENCE_STREAM) == 0;
    struct device_silence *silence;
    struct source *source;

    store->breaks =
        subject == NULL ? cadence.breaks : (struct cadence_breaks){0};
    if (subject == NULL || !cadence_is_current(&cadence, store->start_s) ||
        (saved_s == 0 &&
         is_imported(store->set, stream, subject, cadence.last_s))) {
        return;
    }
    source = is_stream ? find_or_restore(store, stream)
                       : source_set_find(store->set, stream);
    if (source == NULL || source->is_dropped ||
        source->stream.config.is_predictive) {
        return;
    }
    /* Stored rows do not show how they arrived. Only uplinks imply batches. */
    if (saved_s == 0 && source->uplink_settings == NULL) {
        cadence.oldest_s = cadence.newest_s;
    }
    if (is_stream) {
        outage_watch_restore(&store->outages, cadence.last_s, store->start_s,
                             saved_s != 0);
        stream_restore_cadence(&source->stream, &cadence, saved_s,
                               store->start_s);
    }
    silence = &source->stream.monitor.silence;
    if (is_stream || store->device_count < store->set->settings->max_series ||
        name_table_find(&silence->labels, qres_cell_of(subject)) != NAME_NONE) {
        store->device_count -= silence->entries.count;
        device_silence_restore(silence, subject, &cadence, store->start_s);
        store->device_count += silence->entries.count;
    }
}

static struct behaviour_table *claim_table(const struct cadence_store *store,
                                           const char *stream) {
    return behaviour_set_claim(store->set->config.hook->behaviours, stream);
}

static void load_file(struct cadence_store *store, const char *stream) {
    struct behaviour_reader reader = {.table = claim_table(store, stream)};
    struct qres_buffer text = {0};
    const char *line;
    int64_t saved_s = 0;
    size_t at = 0;

    (void)state_file_read(
        STATE_PATH(CADENCE_PATH, store->set->config.state, stream), &text,
        &(struct fault){0});
    while ((line = state_file_line(&text, &at)) != NULL && at <= text.size) {
        if (strncmp(line, SAVED_PREFIX, strlen(SAVED_PREFIX)) == 0) {
            saved_s = strtoll(line + strlen(SAVED_PREFIX), NULL, 10);
        } else if (!behaviour_reader_put(&reader, line) &&
                   strlen(line) < CADENCE_RECORD_SIZE - 1) {
            restore_record(store, stream, line, saved_s);
        }
    }
    if (store->start_s - saved_s > BEHAVIOUR_BUSY_S) {
        behaviour_table_interrupt(reader.table, ""); /* the recorder was down */
    }
    qres_buffer_free(&text);
}

void cadence_store_list_streams(struct source_set *set,
                                struct string_array *own) {
    const struct settings *settings = set->settings;
    const char *state = set->config.state;
    struct name_table fed = {0};
    struct dir_list streams;
    const char *stream;

    for (size_t i = 0; i < settings->count; i++) {
        measurement_input_list(&set->sources[i], &fed);
    }
    (void)archive_list_streams(&streams, state);
    while ((stream = dir_list_next(&streams)) != NULL) {
        bool is_own =
            source_set_find(set, stream) != NULL ||
            (stream_name_is_stored(stream) &&
             (settings_accept_measurements(settings) ||
              name_table_find(&fed, qres_cell_of(stream)) != NAME_NONE) &&
             series_store_exists(state, stream));

        if (is_own && string_array_add(own, stream) != QRES_OK) {
            break;
        }
    }
    dir_list_close(&streams);
    name_table_free(&fed);
}

void cadence_store_open(struct cadence_store *store, struct source_set *set) {
    const struct settings *settings = set->settings;
    const char *state = set->config.state;

    store->set = set;
    store->start_s = wall_clock_s();
    store->save_tick = SAVE_TICKS_MIN;
    store->imported_s = behaviour_read_import_time(state);
    set->config.hook->imported_s = store->imported_s;
    set->config.hook->sources = set;
    set->config.hook->is_imported = is_imported;
    for (size_t i = 0; i < settings->count; i++) {
        load_file(store, settings->streams[i].name);
    }
    cadence_store_list_streams(set, &store->unscanned);
    for (size_t i = 0; i < store->unscanned.count; i++) {
        if (source_set_find(set, store->unscanned.items[i]) == NULL) {
            load_file(store, store->unscanned.items[i]);
        }
    }
    entity_review_stored(set->config.hook->behaviours,
                         &set->config.hook->names);
}

/*
 * These measurements are not silent. Their rows go to another recorder in the
 * same state directory, or to the stream of a database.
 */
static void withdraw_claimed(const struct source_set *set) {
    for (size_t i = set->settings->count; i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;

        if (set->sources[i].is_dormant && stream->cadence.last_s != 0 &&
            (set->sources[i].is_superseded ||
             series_store_is_claimed(set->config.state, stream->config.name))) {
            device_silence_withdraw(&stream->monitor.silence, wall_clock_s());
            stream_withdraw_cadence(stream);
        }
    }
}

/* ---- the scan ----------------------------------------------------------- */

static size_t on_scan_output(void *context, void *output, size_t size) {
    struct cadence_store *store = context;
    size_t prefix = strlen(CADENCE_SCAN_STREAM);
    char *text = output;
    size_t used = 0;
    char *end;

    while ((end = memchr(text + used, '\n', size - used)) != NULL) {
        const char *line = text + used;

        *end = '\0';
        used = (size_t)(end + 1 - text);
        if (strncmp(line, CADENCE_SCAN_STREAM, prefix) == 0) {
            (void)snprintf(store->stream, sizeof store->stream, "%s",
                           line + prefix);
            store->reader.table = claim_table(store, store->stream);
        } else if (strncmp(line, DISPLAY_SCAN_PREFIX,
                           strlen(DISPLAY_SCAN_PREFIX)) == 0) {
            display_names_restore(&store->set->config.hook->names,
                                  line + strlen(DISPLAY_SCAN_PREFIX));
        } else if (!behaviour_reader_put(&store->reader, line) &&
                   store->scan_s == store->start_s) {
            restore_record(store, store->stream, line, 0);
        }
    }
    return used;
}

static void log_scan_failure(const char *reason) {
    news("cannot read when each device last reported: %s; a device that "
         "stopped before this start may raise no alert",
         reason);
}

static void on_scan_end(void *context, const struct child_result *result) {
    const struct cadence_store *store = context;
    struct hook *hook = store->set->config.hook;

    entity_review_stored(hook->behaviours, &hook->names);
    if (result->has_failed && !store->set->is_closed) {
        log_scan_failure(result->failure);
    }
}

static void start_scan(struct cadence_store *store, int64_t end_s) {
    const struct source_set *set = store->set;
    size_t count = store->unscanned.count;
    const char **words = calloc(count + 4, sizeof *words);
    const struct child_config config = {.loop = set->config.hook->loop,
                                        .subcommand = CADENCE_SCAN_OPTION,
                                        .arguments = words,
                                        .priority = UV_PRIORITY_BELOW_NORMAL,
                                        .ends_with_parent = true,
                                        .output_max = SCAN_BUFFER_SIZE,
                                        .on_output = on_scan_output,
                                        .on_end = on_scan_end,
                                        .context = store};
    char start[24];
    char device_max[24];
    int result = UV_ENOMEM;

    store->scan_s = end_s;
    if (words != NULL) {
        (void)snprintf(start, sizeof start, "%lld", (long long)end_s);
        (void)snprintf(device_max, sizeof device_max, "%lu",
                       (unsigned long)set->settings->max_series);
        words[0] = set->config.state;
        words[1] = start;
        words[2] = device_max;
        memcpy(words + 3, store->unscanned.items, count * sizeof *words);
        result = own_program_start(&store->child, config);
    }
    if (result != 0) {
        log_scan_failure(uv_strerror(result));
    }
    free(words);
    string_array_free(&store->unscanned);
}

/* Series learn in the order of time, so older rows require another scan. */
static void scan_backfills(struct cadence_store *store) {
    const struct behaviour_set *all = store->set->config.hook->behaviours;
    uint64_t before = store->backfill_count;

    store->backfill_count = 0;
    for (size_t i = 0; i < all->tables.count; i++) {
        store->backfill_count += all->tables.items[i]->backfill_count;
    }
    if (store->backfill_count != before || store->child != NULL ||
        store->ticks < store->rescan_tick) {
        return;
    }
    for (size_t i = 0; i < all->tables.count; i++) {
        struct behaviour_table *table = all->tables.items[i];

        if (table->backfill_count >= BACKFILL_MIN &&
            string_array_add(&store->unscanned, table->stream) == QRES_OK) {
            table->backfill_count = 0;
        }
    }
    if (store->unscanned.count != 0) {
        store->rescan_tick =
            store->ticks +
            (store->ticks < SAVE_TICKS_MAX ? store->ticks : SAVE_TICKS_MAX);
        start_scan(store, wall_clock_s());
    }
}

/* ---- saving ------------------------------------------------------------- */

static int put_record(struct qres_buffer *text, const struct cadence *cadence,
                      const char *subject) {
    char line[CADENCE_RECORD_SIZE];

    return cadence_is_known(cadence)
               ? qres_buffer_put(text, line,
                                 cadence_format(cadence, subject, line))
               : QRES_OK;
}

static int format_file(const struct stream *stream, struct qres_buffer *text) {
    const struct device_silence *silence = &stream->monitor.silence;

    RETURN_IF_ERROR(state_file_print(text, SAVED_PREFIX "%lld\n",
                                     (long long)wall_clock_s()));
    RETURN_IF_ERROR(put_record(text, &stream->cadence, CADENCE_STREAM));
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        RETURN_IF_ERROR(put_record(text, &silence->entries.items[i].cadence,
                                   device_silence_label(silence, i)));
    }
    return silence->behaviours != NULL
               ? behaviour_table_format(silence->behaviours, text)
               : QRES_OK;
}

/* Formats the streams with input since `since_s`. Returns their total size. */
static size_t collect_files(struct cadence_store *store, int64_t since_s) {
    size_t size = 0;

    for (size_t i = 0; i < store->set->count; i++) {
        const struct stream *stream = &store->set->sources[i].stream;
        struct behaviour_table *table = stream->monitor.silence.behaviours;
        struct cadence_file file = {0};

        if (table != NULL && table->has_unsaved_end &&
            !store->set->sources[i].is_dropped) {
            table->has_unsaved_end = false;
        } else if (stream->config.is_predictive ||
                   stream->cadence.is_restored ||
                   stream->cadence.last_s < since_s ||
                   stream->cadence.last_s == 0) {
            continue;
        }
        (void)snprintf(file.stream, sizeof file.stream, "%s",
                       stream->config.name);
        if (format_file(stream, &file.text) != QRES_OK ||
            ARRAY_PUSH(&store->files, file) != QRES_OK) {
            qres_buffer_free(&file.text);
        }
        size += file.text.size;
    }
    return size;
}

static void write_files(struct cadence_store *store) {
    store->fault = (struct fault){0};
    for (size_t i = 0; i < store->files.count; i++) {
        struct cadence_file *file = &store->files.items[i];

        (void)state_file_cache(
            STATE_PATH(CADENCE_PATH, store->set->config.state, file->stream),
            qres_buffer_view(&file->text), 0, &store->fault);
        qres_buffer_free(&file->text);
    }
    ARRAY_FREE(&store->files);
}

static void end_save(struct cadence_store *store) {
    if (store->fault.result != QRES_OK) {
        store->saved_s = 0; /* the next attempt covers all streams */
    }
    if (store->fault.result != QRES_OK && !store->has_logged_error) {
        news("cannot save how often the devices report (%s), so a "
             "restart may raise false `silent` alerts; check the free space "
             "and permissions",
             store->fault.reason);
    }
    store->has_logged_error = store->fault.result != QRES_OK;
    store->is_busy = false;
}

static void on_work(uv_work_t *work) {
    write_files(work->data);
}

static void on_done(uv_work_t *work, int status) {
    (void)status; /* never cancelled */
    end_save(work->data);
}

/* The interval doubles at first. */
static void start_save(struct cadence_store *store) {
    size_t size = collect_files(store, store->saved_s);

    if (store->files.count == 0) {
        return;
    }
    store->saved_s = wall_clock_s();
    store->save_tick =
        store->ticks + (uint32_t)(size / SAVE_TICK_SIZE) +
        (store->ticks < SAVE_TICKS_MAX ? store->ticks : SAVE_TICKS_MAX);
    store->work.data = store;
    store->is_busy = true;
    (void)uv_queue_work(store->set->config.hook->loop, &store->work, on_work,
                        on_done);
}

/* ---- life cycle --------------------------------------------------------- */

void cadence_store_tick(struct cadence_store *store) {
    struct hook *hook;

    if (store->set == NULL || store->set->is_closed) {
        return;
    }
    hook = store->set->config.hook;
    save_import_time(store);
    if (++store->ticks == SCAN_TICK && store->unscanned.count != 0) {
        start_scan(store, store->start_s);
    }
    if (store->ticks == UNMATCHED_TICK) {
        series_settings_log_unmatched(store->set->settings);
    }
    if (store->ticks % BACKFILL_TICKS == 0) {
        scan_backfills(store);
    }
    if (store->move_count != hook->behaviours->move_count) {
        store->move_count = hook->behaviours->move_count;
        series_end_moved_alerts(&hook->alerts, hook->behaviours);
    }
    series_apply_classes(hook);
    if (store->ticks % CLAIM_TICKS == 0) {
        withdraw_claimed(store->set);
    }
    if (store->ticks >= store->save_tick && !store->is_busy) {
        start_save(store);
    }
}

void cadence_store_stop(struct cadence_store *store) {
    child_kill(store->child, SIGKILL);
}

void cadence_store_close(struct cadence_store *store) {
    if (store->set != NULL) {
        save_import_time(store);
        store->set->config.hook->sources = NULL;
        (void)collect_files(store, 0);
        write_files(store);
        end_save(store);
    }
    string_array_free(&store->unscanned);
    store->set = NULL;
}
