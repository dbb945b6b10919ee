/*
 * iql_catalog.c: finds the streams of measurements, and opens them.
 *
 * Module: query/influxql. The last snapshots stay open, because planning and
 * execution both need them.
 */
#include "query_influxql_private.h"

#include <stdlib.h>
#include <unistd.h>

#include "databases.h"
#include "directories.h"
#include "state_file.h"
#include "stream_snapshot.h"

#define PINNING_STREAM_MAX   4  /* of a measurement; bounds the open files */
#define WHOLE_LOG_STREAM_MIN 16 /* for which the log is read only once */

struct iql_catalog {
    struct database_catalog databases;
    struct series_log log;
    bool has_log;
    struct string_array streams; /* of the snapshots */
    struct ns_range range;
    bool is_for_keys;
    struct iql_snapshots snapshots;
};

struct iql_streams {
    struct name_table all;
    struct name_table measurements;
    ARRAY(struct string_array) lists; /* by the number of the measurement */
    bool lacks_database;              /* a source has no name of the catalog */
};

/* ---- databases ---------------------------------------------------------- */

const struct database_catalog *iql_catalog_databases(struct iql_query *query) {
    if (query->catalog == NULL) {
        query->catalog = calloc(1, sizeof *query->catalog);
        if (query->catalog == NULL) {
            (void)iql_check(query, QRES_E_MEMORY);
            return NULL;
        }
        (void)iql_check(query, database_catalog_read(&query->catalog->databases,
                                                     query->request->state,
                                                     &(struct fault){0}));
        query->catalog->databases.scope = query->request->scope;
    }
    if (query->catalog->databases.damage.result != QRES_OK) {
        iql_warn(query, "%s", query->catalog->databases.damage.reason);
    }
    return iql_is_ok(query) ? &query->catalog->databases : NULL;
}

static const char *choose_given(const char *name, const char *fallback) {
    return name != NULL && name[0] != '\0' ? name
           : fallback != NULL              ? fallback
                                           : "";
}

const char *iql_catalog_database(const struct iql_query *query,
                                 const struct iql_statement *statement) {
    return choose_given(statement->database, query->request->database);
}

bool iql_catalog_is_dropped(const struct database_catalog *databases,
                            const char *name) {
    for (size_t i = 0; i < databases->databases.count; i++) {
        if (strcmp(databases->databases.items[i].name, name) == 0) {
            return databases->databases.items[i].is_dropped;
        }
    }
    return false;
}

/* ---- streams ------------------------------------------------------------ */

struct stream_search {
    struct iql_query *query;
    const struct iql_statement *statement;
    const struct database_catalog *databases;
    const char *database;        /* of the current source */
    const char *policy;          /* NULL: all */
    struct stream_owner reached; /* by a change without a database name */
};

static void release_found_streams(void *memory) {
    struct iql_streams *found = memory;

    for (size_t i = 0; i < found->lists.count; i++) {
        string_array_free(&found->lists.items[i]);
    }
    ARRAY_FREE(&found->lists);
    name_table_free(&found->measurements);
    name_table_free(&found->all);
}

/* Sources can overlap, but each stream is read once. */
static void add_found_stream(struct iql_query *query, struct iql_streams *found,
                             struct qres_cell measurement, const char *stream) {
    uint32_t count = found->all.count;
    uint32_t index = iql_add_name(query, &found->measurements, measurement);

    if (iql_add_name(query, &found->all, qres_cell_of(stream)) == count &&
        iql_check(query, ARRAY_PAD(&found->lists, found->measurements.count))) {
        (void)iql_check(query,
                        string_array_add(&found->lists.items[index], stream));
    }
}

/* A missing name must not delete or copy every database. */
static void check_change_reach(struct stream_search *search,
                               const struct stream_owner *owner) {
    const char *reached = search->reached.database;

    if (reached[0] != '\0' && strcmp(reached, owner->database) != 0) {
        iql_fail(
            search->query,
            "database name required: the statement applies to %.48s and %.48s",
            reached, owner->database);
    }
    search->reached = *owner;
}

static void check_stream_owner(struct stream_search *search,
                               const char *stream) {
    struct iql_query *query = search->query;
    bool is_deletion = search->statement->kind == IQL_OTHER;
    bool is_change = is_deletion || query->is_storing;
    bool is_named = search->database[0] != '\0';
    struct stream_owner owner;
    struct fault cause = {0};

    if (!is_change && !is_named) {
        return;
    }
    /* The stream would count as shared, so it could be of another database. */
    if (stream_owner_read(query->request->state, stream, &owner, &cause) !=
        QRES_OK) {
        (void)fault_set(&query->control.fault, cause.result,
                        "%s; run `qres check --repair`", cause.reason);
    }
    if (!is_named && owner.database[0] != '\0' &&
        !iql_catalog_is_dropped(search->databases, owner.database)) {
        check_change_reach(search, &owner);
    }
}

/* Whether a database has a measurement that the pattern selects. */
static bool is_owned_elsewhere(const struct stream_search *search,
                               const struct iql_node *pattern) {
    struct string_array streams = {0};
    bool is_owned = false;

    (void)database_list_streams(search->databases, "", NULL,
                                pattern->kind == IQL_NAME ? pattern->name
                                                          : qres_cell_of(""),
                                &streams, &search->query->control.fault);
    for (size_t i = 0; i < streams.count && !is_owned; i++) {
        char text[STREAM_NAME_SIZE];
        const struct qres_cell name = {
            (const uint8_t *)text,
            stream_name_measurement(streams.items[i], text)};
        struct stream_owner owner;

        (void)stream_owner_read(search->databases->state, streams.items[i],
                                &owner, &(struct fault){0});
        is_owned = database_find(search->databases, owner.database) != NULL &&
                   iql_selects(search->query, pattern, name);
    }
    string_array_free(&streams);
    return is_owned;
}

/*
 * An unknown name is probably mistyped if a database has the measurement. A
 * change must then not fall on a shared stream, nor a read return nothing.
 */
static void check_unknown_name(const struct stream_search *search,
                               const struct iql_node *pattern, bool has_found) {
    struct iql_query *query = search->query;
    bool is_change = search->statement->kind == IQL_OTHER || query->is_storing;

    if (search->database[0] != '\0' &&
        database_find(search->databases, search->database) == NULL &&
        !iql_catalog_is_dropped(search->databases, search->database) &&
        (is_change || (!has_found && search->policy != NULL)) &&
        is_owned_elsewhere(search, pattern)) {
        iql_fail(query, "database not found: %s", search->database);
    }
}

/* InfluxDB's errors. A shared stream is visible under any name, however. */
static void check_source_names(const struct stream_search *search,
                               const struct string_array *streams) {
    const struct database *database =
        database_find(search->databases, search->database);
    bool must_exist =
        (search->query->is_storing && search->database[0] != '\0') ||
        iql_catalog_is_dropped(search->databases, search->database);

    if (search->policy == NULL ||
        (database != NULL
             ? database_find_policy(database, search->policy) != NULL
             : !must_exist)) {
        return;
    }
    for (size_t i = 0; i < streams->count; i++) {
        struct stream_owner owner;

        (void)stream_owner_read(search->databases->state, streams->items[i],
                                &owner, &(struct fault){0});
        if (owner.database[0] == '\0') {
            return;
        }
    }
    if (database == NULL) {
        iql_fail(search->query, "database not found: %s", search->database);
    } else {
        iql_fail(search->query, "retention policy not found: %s",
                 choose_given(search->policy, database->default_policy));
    }
}

/* In InfluxDB, the index of series and tags covers a whole database. */
static const char *choose_source_policy(const struct stream_search *search,
                                        const struct iql_source *source) {
    const struct iql_statement *statement = search->statement;

    if (statement->kind == IQL_SELECT ||
        statement->kind == IQL_SHOW_FIELD_KEYS ||
        statement->cardinality == CARDINALITY_EXACT) {
        return choose_given(source->policy, search->query->request->policy);
    }
    return NULL;
}

static void search_source(struct stream_search *search,
                          const struct iql_source *source) {
    struct iql_query *query = search->query;
    const struct iql_node *pattern = source->measurement;
    struct string_array streams = {0};
    bool has_found = false;

    search->database = choose_given(
        source->database, iql_catalog_database(query, search->statement));
    search->policy = choose_source_policy(search, source);
    iql_check_database(query, search->database);
    search->statement->streams->lacks_database |=
        database_find(search->databases, search->database) == NULL;
    (void)database_list_streams(
        search->databases, search->database, search->policy,
        pattern->kind == IQL_NAME ? pattern->name : qres_cell_of(""), &streams,
        &query->control.fault);
    check_source_names(search, &streams);
    for (size_t i = 0; i < streams.count && iql_is_ok(query); i++) {
        char text[STREAM_NAME_SIZE];
        const struct qres_cell name = {
            (const uint8_t *)text,
            stream_name_measurement(streams.items[i], text)};

        if (!iql_selects(query, pattern, name)) {
            continue;
        }
        check_stream_owner(search, streams.items[i]);
        add_found_stream(query, search->statement->streams, name,
                         streams.items[i]);
        has_found = true;
    }
    check_unknown_name(search, pattern, has_found);
    string_array_free(&streams);
}

/* The dashboard names streams as the status and the stream routes do. */
static void search_listed_names(const struct stream_search *search,
                                const struct iql_node *pattern) {
    struct iql_query *query = search->query;
    struct iql_streams *found = search->statement->streams;
    const char *state = query->request->state;
    struct string_array streams = {0};
    char name[STREAM_NAME_SIZE];

    if (pattern->kind != IQL_NAME) {
        (void)database_list_streams(search->databases, "", NULL,
                                    qres_cell_of(""), &streams,
                                    &query->control.fault);
    } else if (database_resolve_stream(state, (const char *)pattern->name.text,
                                       name) &&
               !stream_name_is_internal(name) &&
               scope_has_stream(query->request->scope, state, name) &&
               access(STATE_PATH("%s/archive/%s", state, name), F_OK) == 0) {
        add_found_stream(query, found, pattern->name, name);
    }
    for (size_t i = 0; i < streams.count && iql_is_ok(query); i++) {
        stream_name_list(state, streams.items[i], name);
        if (iql_selects(query, pattern, qres_cell_of(name))) {
            add_found_stream(query, found, qres_cell_of(name),
                             streams.items[i]);
        }
    }
    string_array_free(&streams);
}

/* Only its manifest is left of a stream that has lost its directory. */
static void search_manifests(const struct stream_search *search,
                             const struct iql_node *pattern, const char *kind) {
    struct iql_query *query = search->query;
    const char *state = query->request->state;
    struct dir_list manifests;
    const char *stream;

    (void)dir_list_open(&manifests, STATE_PATH("%s/manifest/%s", state, kind));
    while ((stream = dir_list_next(&manifests)) != NULL) {
        char text[STREAM_NAME_SIZE];
        struct qres_cell name = {(const uint8_t *)text, 0};

        if (!stream_name_is_stored(stream) ||
            !stream_name_is_ordinary(stream)) {
            continue;
        }
        name.size = stream_name_measurement(stream, text);
        if (iql_selects(query, pattern, name) &&
            access(STATE_PATH("%s/archive/%s", state, stream), F_OK) != 0 &&
            scope_has_stream(query->request->scope, state, stream)) {
            add_found_stream(query, search->statement->streams, name, stream);
        }
    }
    dir_list_close(&manifests);
}

void iql_catalog_find(struct iql_query *query, struct iql_statement *statement,
                      struct name_table *names) {
    struct stream_search search = {query, statement,
                                   .databases = iql_catalog_databases(query)};
    struct iql_node any = {.kind = IQL_WILDCARD};
    const struct iql_source all = {.measurement = &any};
    const struct iql_source *source =
        statement->sources != NULL ? statement->sources : &all;

    statement->streams =
        iql_allocate(query, sizeof *statement->streams, release_found_streams);
    if (statement->streams == NULL || search.databases == NULL) {
        return;
    }
    for (; source != NULL &&
           iql_check(query, query_control_check(&query->control));
         source = source->next) {
        uint32_t known_count = statement->streams->all.count;

        if (source->measurement == NULL) {
            continue;
        }
        if (source->measurement->kind == IQL_NAME) {
            (void)iql_add_name(query, names, source->measurement->name);
        }
        if (query->request->names_streams) {
            search_listed_names(&search, source->measurement);
        } else {
            search_source(&search, source);
        }
        if (statement->kind == IQL_SELECT &&
            (source->measurement->kind != IQL_NAME ||
             statement->streams->all.count == known_count)) {
            search_manifests(&search, source->measurement, "series");
            search_manifests(&search, source->measurement, "days");
        }
    }
    iql_add_names(query, names, &statement->streams->measurements);
}

static struct string_array
found_streams_of(const struct iql_statement *statement,
                 struct qres_cell measurement) {
    const struct iql_streams *found = statement->streams;
    uint32_t index = name_table_find(&found->measurements, measurement);

    return index < found->lists.count ? found->lists.items[index]
                                      : (struct string_array){0};
}

void iql_catalog_streams(struct iql_query *query,
                         const struct iql_statement *statement,
                         struct qres_cell measurement,
                         struct name_table *streams) {
    const struct string_array list = found_streams_of(statement, measurement);

    for (size_t i = 0; i < list.count; i++) {
        (void)iql_add_name(query, streams, qres_cell_of(list.items[i]));
    }
}

static bool has_stream_files(const char *state, const char *stream) {
    struct segment_list segments = {0};
    struct archive_list days = {0};
    struct fault ignored = {0};
    bool has_files =
        segment_list_read(&segments, state, stream, &ignored) == QRES_OK &&
        archive_list(&days, state, stream, "0000-00-00", "9999-99-99",
                     &ignored) == QRES_OK &&
        segments.count + days.count != 0 &&
        segments.tombstones.pending.count == 0;

    segment_list_free(&segments);
    archive_list_free(&days);
    return has_files;
}

bool iql_catalog_has_files(const struct iql_query *query,
                           const struct iql_statement *statement,
                           struct qres_cell measurement) {
    const struct string_array list = found_streams_of(statement, measurement);

    for (size_t i = 0; i < list.count; i++) {
        if (has_stream_files(query->request->state, list.items[i])) {
            return true;
        }
    }
    return false;
}

/* ---- snapshots ---------------------------------------------------------- */

static bool has_open_snapshots(const struct iql_catalog *catalog,
                               const struct string_array *streams,
                               struct ns_range range) {
    bool is_same = catalog->streams.count == streams->count &&
                   catalog->range.first == range.first &&
                   catalog->range.last == range.last;

    for (size_t i = 0; is_same && i < streams->count; i++) {
        is_same = strcmp(catalog->streams.items[i], streams->items[i]) == 0;
    }
    return is_same;
}

static void close_snapshots(struct iql_catalog *catalog) {
    for (size_t i = 0; i < catalog->snapshots.count; i++) {
        stream_snapshot_close(&catalog->snapshots.items[i]);
    }
    free(catalog->snapshots.items);
    catalog->snapshots = (struct iql_snapshots){0};
    string_array_free(&catalog->streams);
}

/*
 * A database's own rows correct those of a shared stream that existed before
 * them, and therefore has the plain name. Outside the database, both count.
 */
static void prefer_owned_stream(struct iql_query *query,
                                const struct iql_streams *found) {
    struct iql_catalog *catalog = query->catalog;

    for (size_t i = 0; catalog->snapshots.count == 2 && i < 2; i++) {
        const char *stream = catalog->streams.items[i];
        struct stream_owner owner;

        /* Without its record, it could be the stream of another database. */
        catalog->snapshots.items[i].is_preferred =
            !found->lacks_database &&
            (strchr(stream, '@') != NULL ||
             stream_owner_read(query->request->state, stream, &owner,
                               &(struct fault){0}) != QRES_OK ||
             owner.database[0] != '\0');
    }
}

static int open_snapshots(struct iql_query *query,
                          const struct string_array *streams,
                          struct ns_range range) {
    struct iql_catalog *catalog = query->catalog;
    struct iql_snapshots *snapshots = &catalog->snapshots;

    close_snapshots(catalog);
    catalog->range = range;
    snapshots->items = calloc(streams->count, sizeof *snapshots->items);
    if (snapshots->items == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < streams->count; i++) {
        RETURN_IF_ERROR(string_array_add(&catalog->streams, streams->items[i]));
        RETURN_IF_ERROR(stream_snapshot_open_as(
            &snapshots->items[snapshots->count++],
            (struct snapshot_request){.state = query->request->state,
                                      .stream = catalog->streams.items[i],
                                      .range = range,
                                      .log = catalog->has_log ? &catalog->log
                                                              : NULL,
                                      .cache = query->request->cache,
                                      .is_for_keys = catalog->is_for_keys,
                                      .pins_files = i < PINNING_STREAM_MAX},
            &query->control));
        /* The dashboard requires the remaining keys to chart intact ranges. */
        if (!catalog->is_for_keys || !query->request->names_streams) {
            RETURN_IF_ERROR(stream_snapshot_require(&snapshots->items[i], range,
                                                    &query->control));
        }
    }
    return QRES_OK;
}

struct iql_snapshots iql_catalog_open(struct iql_query *query,
                                      const struct iql_statement *statement,
                                      struct qres_cell measurement,
                                      struct ns_range range) {
    const struct string_array streams =
        found_streams_of(statement, measurement);
    struct iql_catalog *catalog =
        iql_catalog_databases(query) != NULL ? query->catalog : NULL;

    if (catalog == NULL ||
        !iql_check(query, query_control_check(&query->control)) ||
        streams.count == 0) {
        return (struct iql_snapshots){0};
    }
    if (catalog->is_for_keys != (statement->kind > IQL_SELECT)) {
        close_snapshots(catalog);
        catalog->is_for_keys = statement->kind > IQL_SELECT;
    }
    if (!catalog->has_log &&
        statement->streams->all.count >= WHOLE_LOG_STREAM_MIN) {
        catalog->has_log = iql_check(
            query, series_log_take(
                       &catalog->log, series_cache_logs(query->request->cache),
                       query->request->state, NULL, &query->control.fault));
    }
    if (iql_is_ok(query) && !has_open_snapshots(catalog, &streams, range)) {
        (void)iql_check(query, open_snapshots(query, &streams, range));
    }
    if (!iql_is_ok(query)) {
        return (struct iql_snapshots){0};
    }
    prefer_owned_stream(query, statement->streams);
    return catalog->snapshots;
}

void iql_catalog_close(struct iql_query *query) {
    if (query->catalog != NULL) {
        close_snapshots(query->catalog);
        series_log_return(&query->catalog->log,
                          series_cache_logs(query->request->cache));
        database_catalog_free(&query->catalog->databases);
    }
    free(query->catalog);
    query->catalog = NULL;
}
