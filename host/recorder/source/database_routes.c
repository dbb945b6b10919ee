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

void database_routes_open(struct database_routes *routes, const char *state) {
    static const struct database_change store = {.action = DATABASES_REPAIR};
    struct database_catalog *catalog = &routes->catalog;
    struct fault fault = {0};

    catalog->state = state;
    (void)refresh_routes_catalog(routes, &fault);
    if (catalog->had_idle_durations) {
        news("warning: the durations of the retention policies had no effect "
             "in this state directory and are now unlimited; to expire new "
             "rows, set them again with ALTER RETENTION POLICY");
    }
    /* Queries need not derive a missing catalog then. */
    if (catalog->damage.result == QRES_OK &&
        (!catalog->is_stored || catalog->had_idle_durations)) {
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
    struct stream_owner wanted;

    *writer = 0;
    if (database[0] == '\0') {
        return QRES_OK;
    }
    RETURN_IF_ERROR(refresh_routes_catalog(routes, fault));
    RETURN_IF_ERROR(
        database_begin_write(catalog, database, policy, &wanted, fault));
    while (*writer < routes->writers.count) {
        const struct stream_owner *known = &routes->writers.items[(*writer)++];

        if (strcmp(known->database, wanted.database) == 0 &&
            strcmp(known->policy, wanted.policy) == 0) {
            return QRES_OK;
        }
    }
    /* The policy may come from a change whose last sync failed. */
    if (catalog->is_stored) {
        RETURN_IF_ERROR(
            folder_keep(STATE_PATH(DATABASES_PATH, catalog->state), fault));
    }
    ++*writer;
    return fault_code(fault, ARRAY_PUSH(&routes->writers, wanted));
}

const struct stream_owner *
database_routes_owner(const struct database_routes *routes, uint32_t writer) {
    static const struct stream_owner shared = {"", ""};

    return writer != 0 ? &routes->writers.items[writer - 1] : &shared;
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

void database_routes_free(struct database_routes *routes) {
    unload_routes_catalog(routes);
    ARRAY_FREE(&routes->writers);
    name_table_free(&routes->keys);
    ARRAY_FREE(&routes->sources);
}
