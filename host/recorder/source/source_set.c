/*
 * source_set.c: all sources of a recorder, and the streams of measurements.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "rule_set.h"
#include "unprotected.h"
#include "wall_clock.h"

#define SWEEP_INTERVAL_S 86400
#define WAITING_SIZE_MAX ((size_t)32 << 20)

static const struct source_type measurement_source = {.key = "influx"};

/* For new streams, dropped ones, and the stored ones, which have no limit. */
static size_t count_source_slots(const struct source_set *set) {
    size_t count =
        set->settings->count + 2 * (size_t)set->settings->max_streams;
    struct dir_list streams;

    (void)archive_list_streams(&streams, set->config.state);
    while (dir_list_next(&streams) != NULL) {
        count++;
    }
    dir_list_close(&streams);
    return count;
}

static int init_source_in_set(struct source_set *set, struct source *source,
                              const struct stream_setting *setting) {
    struct stream_config config = set->config;
    char speaker[STREAM_NAME_SIZE];

    config.name = setting->name;
    config.sensitivity = settings_anomaly_sensitivity(set->settings);
    config.late_after_s = settings_late_after_s(set->settings);
    config.budget = &set->budget;
    source->set = set;
    if (set->settings->join_count == 0 ||
        !settings_speaker_name(set->settings, speaker) ||
        strcmp(speaker, setting->name) != 0) {
        config.swarm = NULL;
    }
    return source_init(source, setting, &config);
}

/* The source counts even after an error, so that it is closed and freed. */
static int add_source(struct source_set *set,
                      const struct stream_setting *setting) {
    if (name_table_add(&set->names, qres_cell_of(setting->name)) == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    return init_source_in_set(set, &set->sources[set->count++], setting);
}

/* A full disk is no conflict: the stream reports that when it has rows. */
static bool has_case_conflict(struct stream_locator *locator,
                              const char *name) {
    char *stored = STATE_PATH("%s", name);
    struct fault fault = {0};

    return stream_case_locate(locator, stored, &fault) == QRES_E_LIMIT ||
           strcmp(stored, name) != 0 ||
           stream_case_reserve(locator, name, &fault) == QRES_E_STATE;
}

/* Learners resolve their stream once, possibly before it has rows. */
static void reserve_learned_stream(struct stream_locator *locator,
                                   const struct settings *settings,
                                   const char *target) {
    char name[STREAM_NAME_SIZE];

    if (target != NULL && settings_target_stream(settings, target, name)) {
        (void)stream_case_reserve(locator, name, &(struct fault){0});
    }
}

bool source_set_reserve(const struct settings *settings, const char *state) {
    struct stream_locator locator = {.state = state};

    for (size_t i = 0; i < settings->count; i++) {
        if (has_case_conflict(&locator, settings->streams[i].name)) {
            news("%s: a file system that ignores case cannot keep this "
                 "configured stream apart from another in %s/archive; rename "
                 "it, or use the existing spelling to continue that stream",
                 settings->streams[i].name, state);
            stream_locator_free(&locator);
            return false;
        }
    }
    reserve_learned_stream(&locator, settings, settings->speaks);
    for (size_t i = 0; i < settings->predictor_count; i++) {
        reserve_learned_stream(&locator, settings,
                               settings->predictors[i].target);
    }
    stream_locator_free(&locator);
    return true;
}

int source_set_init(struct source_set *set) {
    const struct settings *settings = set->settings;
    int result = QRES_OK;

    set->locator.state = set->config.state;
    set->budget.max = settings->max_series;
    set->swept_s = wall_clock_s();
    set->slot_count = count_source_slots(set);
    /* Pages of sources that are never used take no memory. */
    set->sources = calloc(set->slot_count, sizeof *set->sources);
    if (set->sources == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < settings->count && result == QRES_OK; i++) {
        result = add_source(set, &settings->streams[i]);
    }
    for (size_t i = settings->count; i-- > 0 && result == QRES_OK;) {
        const struct stream_setting *setting = &settings->streams[i];

        if (setting->part != NULL) {
            result = parts_add(&set->sources[setting->table], &set->sources[i],
                               setting->part);
        }
    }
    return result;
}

struct source *source_set_find(const struct source_set *set, const char *name) {
    uint32_t number = name_table_find(&set->names, qres_cell_of(name));

    return number == NAME_NONE ? NULL : &set->sources[number];
}

/* ---- measurements ------------------------------------------------------- */

/* Day files come from a configured source, of this recorder or another. */
static bool has_day_files(const char *state, const char *name) {
    struct archive_list days;
    struct fault ignored = {0};
    bool has_days = false;

    if (archive_list(&days, state, name, "0000-00-00", "9999-99-99",
                     &ignored) == QRES_OK) {
        has_days = days.count != 0;
        archive_list_free(&days);
    }
    return has_days;
}

static int refuse_foreign(const char *name, struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "the stream %.100s belongs to another source; rename the "
                     "measurement",
                     name);
}

/* The group commit, waiting requests and memos still refer to the stream. */
static void clear_dropped_source(struct source *source) {
    const struct stream_turn turn = source->stream.turn;
    const struct stream_stats stats = source->stream.stats;
    struct row_numbering numbering;

    source_free(source, false);
    numbering = source->stream.numbering;
    *source = (struct source){
        .stream = {.stats = stats, .turn = turn, .numbering = numbering}};
}

static int reuse_dropped_source(struct source_set *set,
                                const struct stream_setting *setting,
                                struct fault *fault) {
    struct name_table names = {0};
    struct source *found = NULL;

    QRES_ASSERT(set->sources != NULL);
    for (size_t i = 0; i < set->count; i++) {
        struct source *each = &set->sources[i];

        if (found == NULL && each->is_dropped &&
            stream_is_durable(&each->stream) &&
            each->stream.monitor.store.save == NULL) {
            found = each;
        }
        (void)name_table_add(
            &names, qres_cell_of(each == found ? setting->name
                                               : each->stream.config.name));
    }
    if (found == NULL || names.count != set->count) {
        name_table_free(&names);
        return found != NULL
                   ? QRES_E_MEMORY
                   : fault_set(
                         fault, QRES_E_STATE,
                         "a dropped stream is still being closed; retry later");
    }
    name_table_free(&set->names);
    set->names = names;
    set->dormant_count--;
    database_routes_clear(set->routes);
    clear_dropped_source(found);
    return init_source_in_set(set, found, setting);
}

/*
 * Queries take oven.text for a measurement unless the stream `oven` exists. A
 * configured one gets its directory, so that no writer can pose as its text.
 */
static void claim_configured_name(const struct source_set *set,
                                  const char *stored) {
    const char *state = set->config.state;
    char name[STREAM_NAME_SIZE];

    (void)stream_name_unescape(stored, name);
    while (stream_name_is_internal(name)) {
        *strrchr(name, '.') = '\0';
        if (name_table_find(&set->names, qres_cell_of(name)) <
            set->settings->count) {
            (void)platform_mkdir(STATE_PATH("%s/archive", state), 0777);
            (void)platform_mkdir(STATE_PATH("%s/archive/%s", state, name),
                                 0777);
        }
    }
}

/* The name must be new. Returns NULL after an error. */
static struct source *add_measurement(struct source_set *set, const char *name,
                                      struct fault *fault) {
    struct stream_setting setting = {.type = &measurement_source};
    struct stream_owner owner;
    struct source *source;
    int result;

    if (!set->config.is_test &&
        stream_case_reserve(&set->locator, name, fault) != QRES_OK) {
        return NULL;
    }
    if (has_day_files(set->config.state, name)) {
        (void)refuse_foreign(name, fault);
        return NULL;
    }
    if (!set->config.is_test) {
        claim_configured_name(set, name);
    }
    setting.name = strdup(name);
    result = setting.name == NULL ? QRES_E_MEMORY
             : set->count < set->slot_count
                 ? add_source(set, &setting)
                 : reuse_dropped_source(set, &setting, fault);
    source = source_set_find(set, name);
    if (source == NULL) {
        free(setting.name);
    } else {
        source->own_name = setting.name;
        source->is_open = true;
        source->stream.config.has_owner =
            stream_owner_read(set->config.state, name, &owner,
                              &(struct fault){0}) != QRES_OK ||
            owner.database[0] != '\0';
    }
    return fault_code(fault, result) == QRES_OK ? source : NULL;
}

struct source *source_set_restore(struct source_set *set, const char *name) {
    struct source *source =
        set->is_closed || set->restored_count == set->settings->max_streams
            ? NULL
            : add_measurement(set, name, &(struct fault){0});

    if (source != NULL) {
        set->restored_count++;
        set->dormant_count++;
        source->is_dormant = true;
    }
    return source;
}

void source_set_drop(struct source_set *set, struct source *source) {
    struct stream_writer *writer = &source->stream.writer;

    QRES_ASSERT(source->own_name != NULL && stream_is_durable(&source->stream));
    set->dormant_count += !source->is_dormant;
    source->is_dormant = source->is_dropped = true;
    if (writer->has_claim) {
        series_claim_close(&writer->claim);
        writer->has_claim = false;
    }
    row_numbering_reset(&source->stream.numbering);
}

/* A new measurement would have got its plain name, which rules refer to. */
static void note_refusal(struct source_set *set, const char *name) {
    const char *state = set->config.state;
    const char *plain = STATE_PATH("%.*s", (int)strcspn(name, "@"), name);
    struct stream_owner owner;

    if (strchr(name, '@') != NULL && !series_store_exists(state, name) &&
        stream_owner_read(state, plain, &owner, &(struct fault){0}) ==
            QRES_OK &&
        owner.database[0] == '\0') {
        name = plain;
    }
    (void)snprintf(set->refused, sizeof set->refused, "%.*s",
                   STREAM_NAME_SIZE - 1, name);
    unprotected_limit(set->config.hook, "max-streams", name,
                      "max-streams is reached, so rows of further measurements "
                      "are refused, and only rules see them; use tags instead "
                      "of many measurements, or raise max-streams");
}

/* A writer at its quota must not use up the streams of the others. */
static bool has_stream_room(const struct source_set *set) {
    return source_set_measurement_count(set) < set->settings->max_streams &&
           !series_budget_lacks(set->budget.writer, 1);
}

/* The limits are for new streams. Stored ones get in whoever writes first. */
static bool admits_stream(const struct source_set *set,
                          const struct source *source, const char *name) {
    if (source != NULL && !source->is_dormant) {
        return true;
    }
    return has_stream_room(set) ||
           ((source == NULL || !source->is_dropped) &&
            series_store_exists(set->config.state, name));
}

/* `source` has that name, or is NULL if there is none yet. */
static struct stream *activate_stream(struct source_set *set,
                                      const struct source *origin,
                                      struct source *source, const char *name,
                                      struct fault *fault) {
    QRES_ASSERT(set->sources != NULL);
    if (set->is_closed) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the recorder is stopping; retry later");
        return NULL;
    }
    if (!admits_stream(set, source, name)) {
        if (series_budget_lacks(set->budget.writer, 1)) {
            (void)series_budget_refuse(set->budget.writer, fault);
            return NULL;
        }
        (void)fault_set(fault, QRES_E_LIMIT,
                        "reached the limit of %u streams; use tags instead of "
                        "many measurements, or raise max-streams",
                        set->settings->max_streams);
        note_refusal(set, name);
        return NULL;
    }
    if (source == NULL &&
        (source = add_measurement(set, name, fault)) == NULL) {
        return NULL;
    }
    if (source->type != &measurement_source && source != origin) {
        (void)refuse_foreign(name, fault);
        return NULL;
    }
    set->dormant_count -= source->is_dormant;
    source->is_dormant = source->is_dropped = false;
    return &source->stream;
}

struct stream *source_set_named(struct source_set *set, const char *name,
                                struct fault *fault) {
    return activate_stream(set, NULL, source_set_find(set, name), name, fault);
}

static bool is_setting_for(const char *target, const char *stream) {
    return target != NULL && strcspn(target, ":") == strlen(stream) &&
           strncmp(target, stream, strlen(stream)) == 0;
}

/* Settings were resolved at the start, so their stream must get that name. */
static bool has_qualified_setting(const struct settings *settings,
                                  const struct stream_owner *owner,
                                  struct qres_cell measurement) {
    const char *name = STATE_PATH("%.*s@%s@%s", (int)measurement.size,
                                  (const char *)measurement.text,
                                  owner->database, owner->policy);
    bool is_named = is_setting_for(settings->speaks, name);

    for (size_t i = 0; i < settings->predictor_count; i++) {
        is_named |= is_setting_for(settings->predictors[i].target, name);
    }
    return is_named;
}

static int choose_stream(struct source_set *set,
                         const struct stream_owner *owner,
                         struct qres_cell measurement,
                         char name[STREAM_NAME_SIZE], struct fault *fault) {
    const char *state = set->config.state;
    char plain[STREAM_NAME_SIZE];
    struct source *holder =
        stream_name_escape(measurement, plain) &&
                stream_case_locate(&set->locator, plain, &(struct fault){0}) ==
                    QRES_OK
            ? source_set_find(set, plain)
            : NULL;
    bool may_reserve =
        holder == NULL && !set->is_closed &&
        !has_qualified_setting(set->settings, owner, measurement) &&
        has_stream_room(set);

    RETURN_IF_ERROR(stream_owner_route(&set->locator, owner, measurement,
                                       may_reserve, name, fault));
    if (strcmp(name, plain) == 0) {
        return QRES_OK;
    }
    /* A measurement cannot begin under the name of a configured stream. */
    if ((holder != NULL ? holder->type != &measurement_source
                        : has_day_files(state, plain)) &&
        !series_store_exists(state, name)) {
        memcpy(name, plain, sizeof plain);
    } else if (holder != NULL && holder->is_dormant &&
               !holder->stream.config.has_owner) {
        holder->is_superseded = true;
    }
    return QRES_OK;
}

struct stream *source_set_stream(struct source_set *set,
                                 const struct source *origin, uint32_t writer,
                                 struct qres_cell measurement,
                                 struct fault *fault) {
    uint32_t number = database_routes_find(set->routes, writer, measurement);
    const struct stream_owner *owner;
    struct source *known;
    char name[STREAM_NAME_SIZE];
    struct stream *stream;

    set->refused[0] = '\0';
    if (number != NAME_NONE) {
        return activate_stream(set, origin, &set->sources[number],
                               set->sources[number].stream.config.name, fault);
    }
    owner = database_routes_owner(set->routes, writer);
    if (choose_stream(set, owner, measurement, name, fault) != QRES_OK) {
        return NULL;
    }
    known = source_set_find(set, name);
    stream = activate_stream(set, origin, known, name, fault);
    if (stream == NULL) {
        return NULL;
    }
    if (known == NULL) { /* another process may have just reserved it */
        stream->config.has_owner = owner->database[0] != '\0';
    }
    database_routes_add(set->routes, writer, measurement,
                        name_table_find(&set->names, qres_cell_of(name)));
    return stream;
}

int source_set_check_refused(void *context, const struct series_row *row,
                             struct fault *fault) {
    const struct source_set *set = context;
    const struct rule_row origin = {set->refused, row->time_ns / 1000000,
                                    wall_clock_s(), row->has_own_time,
                                    .is_refused = true};

    (void)fault;
    if (set->refused[0] != '\0' && set->config.hook->rules != NULL) {
        rule_set_put_series(set->config.hook->rules, &origin, row);
    }
    return QRES_OK;
}

bool source_set_is_full(const struct source_set *set) {
    size_t size = 0;

    for (size_t i = set->settings->count; i < set->count; i++) {
        size += set->sources[i].stream.pending_size +
                set->sources[i].stream.writing_size;
    }
    return size > WAITING_SIZE_MAX;
}

/* ---- life cycle --------------------------------------------------------- */

void source_set_sweep(struct stream *stream) {
    uint32_t count = series_index_count(&stream->series);
    uint32_t *moved = count == 0 ? NULL : malloc(count * sizeof *moved);

    if (moved != NULL &&
        series_index_sweep(&stream->series, stream->config.budget, moved) ==
            QRES_OK) {
        row_numbering_reset(&stream->numbering);
        monitor_renumber(&stream->monitor, moved);
    }
    free(moved);
    recent_series_free(&stream->recent); /* the swept series are in segments */
}

void source_set_tick(struct source_set *set) {
    int64_t now_s = wall_clock_s();

    source_deletes_refresh(set);
    if (now_s < set->swept_s) {
        set->swept_s = now_s;
    } else if (now_s - set->swept_s >= SWEEP_INTERVAL_S) {
        set->swept_s = now_s;
        for (size_t i = 0; i < set->count; i++) {
            source_set_sweep(&set->sources[i].stream);
        }
    }
}

/* A source that is closed may still add measurements, which come after it. */
void source_set_close(struct source_set *set) {
    for (size_t i = 0; i < set->count; i++) {
        source_close(&set->sources[i]);
    }
    set->is_closed = true;
}

void source_set_free(struct source_set *set, bool has_time) {
    for (size_t i = 0; i < set->count; i++) {
        source_free(&set->sources[i], has_time);
    }
    free(set->sources);
    stream_locator_free(&set->locator);
    name_table_free(&set->names);
}
