/*
 * database_routes.c: remembers which stream gets the rows of a database.
 *
 * Module: recorder/source. Spec: spec/database_catalog.md 1 and 2.
 */
#include "recorder_source_private.h"

#include <fcntl.h>
#include <unistd.h>

#include "directories.h"

#define ROUTE_KEY_SIZE (sizeof(uint32_t) + STREAM_NAME_SIZE)

/* ---- the catalog -------------------------------------------------------- */

static void unload_routes_catalog(struct database_routes *routes) {
    if (routes->has_file) {
        (void)close(routes->file);
    }
    routes->has_file = routes->is_loaded = false;
    database_catalog_free(&routes->catalog);
}

/* Other processes change the catalog, always by replacing its file. */
static int refresh_routes_catalog(struct database_routes *routes,
                                  struct fault *fault) {
    struct database_catalog *catalog = &routes->catalog;
    const char *path = STATE_PATH(DATABASES_PATH, catalog->state);
    bool was_damaged = catalog->damage.result != QRES_OK;

    if (routes->is_loaded &&
        (routes->has_file ? folder_has_file(routes->file, path)
                          : access(path, R_OK) != 0)) {
        return QRES_OK;
    }
    unload_routes_catalog(routes);
    routes->file = open(path, O_RDONLY | O_CLOEXEC);
    routes->has_file = routes->file >= 0;
    RETURN_IF_ERROR(database_catalog_read(catalog, catalog->state, fault));
    routes->is_loaded = !routes->has_file || catalog->is_stored ||
                        catalog->damage.result == QRES_E_DATA;
    if (catalog->damage.result != QRES_OK && !was_damaged) {
        news("warning: %s, so no retention policy expires rows; restore the "
             "file from a backup, or set the durations again with ALTER "
             "RETENTION POLICY",
             catalog->damage.reason);
    }
    return QRES_OK;
}

static int record_separation(struct database_routes *routes,
                             struct fault *fault) {
    static const struct database_change change = {.action = DATABASES_SEPARATE};

    if (routes->must_separate) {
        RETURN_IF_ERROR(
            database_change_apply(routes->catalog.state, &change, fault));
        routes->must_separate = false;
    }
    return QRES_OK;
}

void database_routes_open(struct database_routes *routes, const char *state,
                          bool should_separate) {
    static const struct database_change store = {.action = DATABASES_REPAIR};
    struct database_catalog *catalog = &routes->catalog;
    struct fault fault = {0};
    bool is_first;

    catalog->state = state;
    is_first = refresh_routes_catalog(routes, &fault) == QRES_OK &&
               !catalog->is_stored && catalog->damage.result == QRES_OK;
    routes->must_separate = catalog->is_separate ? is_first : should_separate;
    if (should_separate && !catalog->is_separate) {
        news("separating the databases; the rows so far stay visible in all of "
             "them");
    }
    if (routes->must_separate) {
        (void)record_separation(routes, &fault); /* each write tries again */
    } else if (is_first) { /* queries need not derive it then */
        (void)database_change_apply(state, &store, &fault);
    }
    unload_routes_catalog(routes);
}

void database_routes_warn(const struct source_set *set) {
    for (size_t i = 0; i < set->settings->count; i++) {
        const char *name = set->settings->streams[i].name;
        struct stream_owner owner;

        (void)stream_owner_read(set->config.state, name, &owner,
                                &(struct fault){0});
        if (owner.database[0] != '\0') {
            news("warning: %s is a measurement of the database %s, and also a "
                 "configured stream; its first row makes all its rows visible "
                 "in every database, and writes to the measurement are "
                 "rejected; rename the stream to keep them apart",
                 name, owner.database);
        }
    }
}

/* ---- writers ------------------------------------------------------------ */

int database_routes_select(struct database_routes *routes, const char *database,
                           const char *policy, uint32_t *writer,
                           struct fault *fault) {
    struct database_catalog *catalog = &routes->catalog;
    struct database_writer wanted = {.is_separate = false};
    const struct policy *found;

    *writer = 0;
    if (database[0] == '\0') {
        return QRES_OK;
    }
    RETURN_IF_ERROR(record_separation(routes, fault));
    RETURN_IF_ERROR(refresh_routes_catalog(routes, fault));
    RETURN_IF_ERROR(
        database_begin_write(catalog, database, policy, &wanted.name, fault));
    found = database_find_policy(database_find(catalog, database), policy);
    if (found == NULL) {
        return QRES_OK;
    }
    while (*writer < routes->writers.count) {
        const struct database_writer *known =
            &routes->writers.items[(*writer)++];

        if (known->is_separate == catalog->is_separate &&
            strcmp(known->name.database, database) == 0 &&
            strcmp(known->name.policy, found->name) == 0) {
            return QRES_OK;
        }
    }
    /* The policy may come from a change whose last sync failed. */
    if (catalog->is_separate && catalog->is_stored) {
        RETURN_IF_ERROR(
            folder_keep(STATE_PATH(DATABASES_PATH, catalog->state), fault));
    }
    memcpy(wanted.name.database, database, strlen(database) + 1);
    memcpy(wanted.name.policy, found->name, sizeof found->name);
    wanted.is_separate = catalog->is_separate;
    ++*writer;
    return fault_code(fault, ARRAY_PUSH(&routes->writers, wanted));
}

const struct stream_owner *
database_routes_owner(const struct database_routes *routes, uint32_t writer) {
    static const struct stream_owner shared = {"", ""};

    return writer != 0 && routes->writers.items[writer - 1].is_separate
               ? &routes->writers.items[writer - 1].name
               : &shared;
}

/* A name that is truncated here is too long for any stream. */
static struct qres_cell make_route_key(uint32_t writer,
                                       struct qres_cell measurement,
                                       uint8_t key[ROUTE_KEY_SIZE]) {
    size_t size = measurement.size < STREAM_NAME_SIZE ? measurement.size
                                                      : STREAM_NAME_SIZE;

    memcpy(key, &writer, sizeof writer);
    memcpy(key + sizeof writer, measurement.text, size);
    return (struct qres_cell){key, sizeof writer + size};
}

uint32_t database_routes_find(const struct database_routes *routes,
                              uint32_t writer, struct qres_cell measurement) {
    uint8_t key[ROUTE_KEY_SIZE];
    uint32_t number = name_table_find(&routes->keys,
                                      make_route_key(writer, measurement, key));

    return number == NAME_NONE ? NAME_NONE : routes->sources.items[number];
}

void database_routes_add(struct database_routes *routes, uint32_t writer,
                         struct qres_cell measurement, uint32_t source) {
    uint8_t key[ROUTE_KEY_SIZE];

    if (ARRAY_PUSH(&routes->sources, source) == QRES_OK) {
        (void)name_table_add(&routes->keys,
                             make_route_key(writer, measurement, key));
        routes->sources.count = routes->keys.count;
    }
}

void database_routes_clear(struct database_routes *routes) {
    name_table_free(&routes->keys);
    routes->sources.count = 0;
}

/* ---- a single namespace ------------------------------------------------- */

static void warn_of_shared_series(const struct stream *stream, uint32_t series,
                                  const struct stream_owner *first,
                                  const struct stream_owner *second) {
    uint32_t key;
    uint32_t field;

    series_index_at(&stream->series, series, &key, &field);
    news(
        "warning: %s: the databases %.60s.%.60s and %.60s.%.60s write the same "
        "series %.60s{%.100s}, and overwrite each other at equal times; set "
        "separate-databases = yes to keep their rows apart",
        stream->config.name, first->database, first->policy, second->database,
        second->policy,
        (const char *)name_table_at(&stream->series.fields, field).text,
        (const char *)name_table_at(&stream->series.keys, key).text);
}

void database_routes_note_row(struct source *source, uint32_t writer,
                              size_t field_count) {
    const struct database_writer *all = source->set->routes->writers.items;
    const struct stream *stream = &source->stream;
    struct series_writers *seen = &source->series_writers;

    if (writer == 0 || all[writer - 1].is_separate || seen->has_warned) {
        return;
    }
    if (seen->generation != stream->numbering.generation) {
        seen->generation = stream->numbering.generation;
        seen->writers.count = 0;
    }
    if (ARRAY_PAD(&seen->writers, series_index_count(&stream->series)) !=
        QRES_OK) {
        return;
    }
    for (size_t i = 0; i < field_count; i++) {
        uint32_t series = stream->series.numbers.items[i];
        uint32_t previous = seen->writers.items[series];

        if (previous != 0 && previous != writer) {
            warn_of_shared_series(stream, series, &all[previous - 1].name,
                                  &all[writer - 1].name);
            seen->has_warned = true;
            ARRAY_FREE(&seen->writers);
            return;
        }
        seen->writers.items[series] = writer;
    }
}

void database_routes_free(struct database_routes *routes) {
    unload_routes_catalog(routes);
    ARRAY_FREE(&routes->writers);
    name_table_free(&routes->keys);
    ARRAY_FREE(&routes->sources);
}
