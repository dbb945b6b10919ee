/*
 * database_catalog.c: reads and writes the list of databases and policies.
 *
 * Module: store/archive. Spec: spec/database_catalog.md 2.
 */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base_collections.h"
#include "day_files.h"
#include "directories.h"
#include "state_file.h"
#include "store_archive_private.h"
#include "store_row.h"

#define CATALOG_COPY_PATH DATABASES_PATH ".copy"
#define CATALOG_SEPARATE  "qres databases 1 separate"
#define CATALOG_SHARED    "qres databases 1 shared"
#define CATALOG_WORD_MAX  5

/* ---- text --------------------------------------------------------------- */

bool database_name_decode(const char *word, char name[DATABASE_NAME_SIZE]) {
    char escaped[STREAM_NAME_SIZE];

    (void)stream_name_unescape(word, name);
    return stream_name_escape(qres_cell_of(name), escaped) &&
           strcmp(escaped, word) == 0;
}

void database_name_copy(char out[DATABASE_NAME_SIZE], const char *name) {
    (void)snprintf(out, DATABASE_NAME_SIZE, "%s", name);
}

/* ---- entries ------------------------------------------------------------ */

struct database *database_find_entry(const struct database_catalog *catalog,
                                     const char *name) {
    for (size_t i = 0; i < catalog->databases.count; i++) {
        if (strcmp(catalog->databases.items[i].name, name) == 0) {
            return &catalog->databases.items[i];
        }
    }
    return NULL;
}

struct database *database_find(const struct database_catalog *catalog,
                               const char *name) {
    struct database *database = database_find_entry(catalog, name);

    return database != NULL && !database->is_dropped ? database : NULL;
}

struct policy *database_find_policy(const struct database *database,
                                    const char *name) {
    for (size_t i = 0; database != NULL && i < database->policies.count; i++) {
        if (strcmp(database->policies.items[i].name,
                   name[0] != '\0' ? name : database->default_policy) == 0) {
            return &database->policies.items[i];
        }
    }
    return NULL;
}

struct policy database_unlimited_policy(const char *name) {
    struct policy policy = {.shard_duration_ns = 7 * DAY_NS, .replication = 1};

    database_name_copy(policy.name, name);
    return policy;
}

int database_catalog_add(struct database_catalog *catalog, const char *database,
                         const struct policy *policy) {
    struct database *entry = database_find_entry(catalog, database);

    if (entry != NULL && entry->is_dropped) {
        size_t index = (size_t)(entry - catalog->databases.items);

        ARRAY_REMOVE(&catalog->databases, index, 1);
        entry = NULL;
    }
    if (entry == NULL) {
        struct database added = {.is_dropped = false};

        database_name_copy(added.name, database);
        database_name_copy(added.default_policy, policy->name);
        RETURN_IF_ERROR(ARRAY_PUSH(&catalog->databases, added));
        entry = &catalog->databases.items[catalog->databases.count - 1];
        return ARRAY_PUSH(&entry->policies, *policy);
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&entry->policies, 1));
    if (database_find_policy(entry, policy->name) == NULL) {
        entry->policies.items[entry->policies.count++] = *policy;
    }
    return QRES_OK;
}

void database_catalog_free(struct database_catalog *catalog) {
    for (size_t i = 0; i < catalog->databases.count; i++) {
        ARRAY_FREE(&catalog->databases.items[i].policies);
    }
    ARRAY_FREE(&catalog->databases);
}

/* ---- parsing ------------------------------------------------------------ */

static bool parse_policy_value(const char *word, int64_t *value) {
    return scalar_parse_integer(word, 0, INT64_MAX, value);
}

static int parse_policy_line(struct database *database, char *const *words) {
    struct policy policy = {.duration_ns = 0};

    return !database->is_dropped &&
                   database_name_decode(words[1], policy.name) &&
                   parse_policy_value(words[2], &policy.duration_ns) &&
                   parse_policy_value(words[3], &policy.shard_duration_ns) &&
                   parse_policy_value(words[4], &policy.replication)
               ? ARRAY_PUSH(&database->policies, policy)
               : QRES_E_DATA;
}

static int parse_catalog_line(struct database_catalog *catalog, char *line) {
    struct database database = {.is_dropped = false};
    size_t known = catalog->databases.count;
    char *words[CATALOG_WORD_MAX + 1];
    char *rest = NULL;
    size_t count = 0;

    for (char *word = strtok_r(line, " ", &rest);
         word != NULL && count <= CATALOG_WORD_MAX;
         word = strtok_r(NULL, " ", &rest)) {
        words[count++] = word;
    }
    if (count == CATALOG_WORD_MAX && strcmp(words[0], "p") == 0 && known != 0) {
        return parse_policy_line(&catalog->databases.items[known - 1], words);
    }
    if (count == 2 && strcmp(words[0], "x") == 0) {
        database.is_dropped = true;
    } else if (count != 3 || strcmp(words[0], "d") != 0 ||
               !database_name_decode(words[2], database.default_policy)) {
        return QRES_E_DATA;
    }
    return database_name_decode(words[1], database.name)
               ? ARRAY_PUSH(&catalog->databases, database)
               : QRES_E_DATA;
}

/* Returns whether any policy had a limit. */
static bool clear_durations(struct database_catalog *catalog) {
    bool had_limit = database_policy_days(catalog).longest != 0;

    for (size_t i = 0; i < catalog->databases.count; i++) {
        const struct database *database = &catalog->databases.items[i];

        for (size_t k = 0; k < database->policies.count; k++) {
            database->policies.items[k].duration_ns = 0;
        }
    }
    return had_limit;
}

int database_catalog_parse(struct database_catalog *catalog,
                           struct qres_cell text) {
    struct qres_buffer lines = {0};
    size_t at = 0;
    bool is_separate;
    char *line;
    int result;

    if (!checked_file_unseal(&text) || text.text[text.size - 1] != '\n') {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(qres_buffer_put(&lines, text.text, text.size));
    line = state_file_line(&lines, &at);
    is_separate = strcmp(line, CATALOG_SEPARATE) == 0;
    result = is_separate || strcmp(line, CATALOG_SHARED) == 0 ? QRES_OK
                                                              : QRES_E_DATA;
    while (result == QRES_OK && (line = state_file_line(&lines, &at)) != NULL) {
        result = parse_catalog_line(catalog, line);
    }
    qres_buffer_free(&lines);
    if (result != QRES_OK) {
        database_catalog_free(catalog);
    }
    /* They never deleted a row, and an upgrade must not make them do so. */
    catalog->had_idle_durations = !is_separate && clear_durations(catalog);
    return result;
}

/* ---- reading ------------------------------------------------------------ */

/* False without a fault if the file is missing. */
static bool read_catalog_file(struct database_catalog *catalog,
                              const char *path, struct fault *fault) {
    struct qres_buffer text = {0};
    int result;

    if (state_file_read(path, &text, fault) != QRES_OK || text.data == NULL) {
        return false;
    }
    result = database_catalog_parse(catalog, qres_buffer_view(&text));
    qres_buffer_free(&text);
    if (result != QRES_OK) {
        (void)fault_set(fault, result, "databases/catalog is damaged");
    }
    return result == QRES_OK;
}

static int add_stream_owner(struct database_catalog *catalog,
                            const char *stream, bool has_copy) {
    struct stream_owner owner;
    struct database *database;
    struct policy policy;

    (void)stream_owner_read(catalog->state, stream, &owner, &(struct fault){0});
    if (owner.database[0] == '\0') {
        return QRES_OK;
    }
    database = database_find_entry(catalog, owner.database);
    if (database != NULL && database->is_dropped) {
        return QRES_OK;
    }
    if (database != NULL && !has_copy &&
        strcmp(owner.policy, POLICY_AUTOGEN) == 0) {
        database_name_copy(database->default_policy, POLICY_AUTOGEN);
    }
    policy = database_unlimited_policy(owner.policy);
    return database_catalog_add(catalog, owner.database, &policy);
}

static int derive_catalog(struct database_catalog *catalog) {
    bool has_copy = read_catalog_file(
        catalog, STATE_PATH(CATALOG_COPY_PATH, catalog->state),
        &(struct fault){0});
    struct dir_list streams;
    const char *stream;
    int result = QRES_OK;

    /* The copy may be outdated, so its durations must not delete anything. */
    (void)clear_durations(catalog);
    (void)archive_list_streams(&streams, catalog->state);
    while (result == QRES_OK && (stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(stream)) {
            result = add_stream_owner(catalog, stream, has_copy);
        }
    }
    dir_list_close(&streams);
    if (has_copy || catalog->databases.count != 0) {
        (void)fault_set(&catalog->damage, QRES_E_DATA,
                        "databases/catalog is missing");
    }
    return result;
}

int database_catalog_read(struct database_catalog *catalog, const char *state,
                          struct fault *fault) {
    *catalog = (struct database_catalog){.state = state};
    catalog->is_stored = read_catalog_file(
        catalog, STATE_PATH(DATABASES_PATH, state), &catalog->damage);
    if (catalog->damage.result == QRES_E_MEMORY) {
        return fault_memory(fault);
    }
    return catalog->is_stored ? QRES_OK
                              : fault_code(fault, derive_catalog(catalog));
}

/* ---- writing ------------------------------------------------------------ */

static int print_database(struct qres_buffer *text,
                          const struct database *database) {
    char name[STREAM_NAME_SIZE];
    char default_policy[STREAM_NAME_SIZE];

    (void)stream_name_escape(qres_cell_of(database->name), name);
    if (database->is_dropped) {
        return state_file_print(text, "x %s\n", name);
    }
    (void)stream_name_escape(qres_cell_of(database->default_policy),
                             default_policy);
    RETURN_IF_ERROR(state_file_print(text, "d %s %s\n", name, default_policy));
    for (size_t i = 0; i < database->policies.count; i++) {
        const struct policy *policy = &database->policies.items[i];

        (void)stream_name_escape(qres_cell_of(policy->name), name);
        RETURN_IF_ERROR(
            state_file_print(text, "p %s %" PRId64 " %" PRId64 " %" PRId64 "\n",
                             name, policy->duration_ns,
                             policy->shard_duration_ns, policy->replication));
    }
    return QRES_OK;
}

int database_catalog_print(const struct database_catalog *catalog,
                           struct qres_buffer *text) {
    RETURN_IF_ERROR(state_file_print(text, CATALOG_SEPARATE "\n"));
    for (size_t i = 0; i < catalog->databases.count; i++) {
        RETURN_IF_ERROR(print_database(text, &catalog->databases.items[i]));
    }
    return checked_file_seal(text);
}

int database_catalog_save(const struct database_catalog *catalog,
                          struct qres_cell text, struct fault *fault) {
    RETURN_IF_ERROR(state_file_write(STATE_PATH(DATABASES_PATH, catalog->state),
                                     0, text, fault));
    if (catalog->databases.count != 0) {
        (void)state_file_cache(STATE_PATH(CATALOG_COPY_PATH, catalog->state),
                               text, 0, &(struct fault){0});
    }
    return QRES_OK;
}
