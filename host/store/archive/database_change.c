/*
 * database_change.c: creates, alters and drops databases and policies.
 *
 * Module: store/archive. Spec: spec/database_catalog.md 3. Clients compare the
 * messages with those of InfluxDB 1.
 */
#include <unistd.h>

#include "day_files.h"
#include "directories.h"
#include "state_file.h"
#include "store_archive_private.h"
#include "store_row.h"

/* ---- rules -------------------------------------------------------------- */

static int64_t choose_shard_duration(int64_t given_ns, int64_t duration_ns) {
    if (given_ns != 0) {
        return given_ns < HOUR_NS ? HOUR_NS : given_ns;
    }
    if (duration_ns == 0 || duration_ns >= 180 * DAY_NS) {
        return 7 * DAY_NS;
    }
    return duration_ns >= 2 * DAY_NS ? DAY_NS : HOUR_NS;
}

/* Without a given shard duration, only ALTER keeps the previous one. */
static struct policy amend_policy(struct policy policy,
                                  const struct database_change *change) {
    if (change->has_duration) {
        policy.duration_ns = change->duration_ns;
    }
    if (change->has_replication) {
        policy.replication = change->replication;
    }
    if (change->has_shard_duration || change->action != POLICY_ALTER) {
        policy.shard_duration_ns = choose_shard_duration(
            change->has_shard_duration ? change->shard_duration_ns : 0,
            policy.duration_ns);
    }
    return policy;
}

static bool is_same_policy(const struct policy *a, struct policy b) {
    return a->duration_ns == b.duration_ns && a->replication == b.replication &&
           a->shard_duration_ns == b.shard_duration_ns;
}

static int check_policy_values(const struct policy *policy,
                               struct fault *fault) {
    if (policy->duration_ns != 0 && policy->duration_ns < HOUR_NS) {
        return fault_set(fault, QRES_E_ARG,
                         "retention policy duration must be at least 1h0m0s");
    }
    if (policy->duration_ns != 0 &&
        policy->duration_ns < policy->shard_duration_ns) {
        return fault_set(fault, QRES_E_ARG,
                         "retention policy duration must be greater than the "
                         "shard duration");
    }
    return policy->replication > 0
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "replication factor must be greater than 0");
}

static int check_catalog_name(const char *name, struct fault *fault) {
    char escaped[STREAM_NAME_SIZE];

    if (name[0] == '\0') {
        return fault_set(fault, QRES_E_ARG, "invalid name");
    }
    return stream_name_escape(qres_cell_of(name), escaped)
               ? QRES_OK
               : fault_set(fault, QRES_E_LIMIT,
                           "the name of a database or retention policy exceeds "
                           "%d bytes, counting 3 for each byte that is not a "
                           "letter or digit",
                           STREAM_NAME_MAX);
}

static int refuse_policy_conflict(struct fault *fault) {
    return fault_set(fault, QRES_E_ARG,
                     "retention policy conflicts with an existing policy");
}

/* At the limit, the oldest dropped database is forgotten. */
static int reserve_policy(struct database_catalog *catalog,
                          struct fault *fault) {
    size_t dropped = SIZE_MAX;
    size_t count = 0;

    for (size_t i = catalog->databases.count; i-- > 0;) {
        const struct database *database = &catalog->databases.items[i];

        count += database->policies.count != 0 ? database->policies.count : 1;
        dropped = database->is_dropped ? i : dropped;
    }
    if (count < POLICY_COUNT_MAX) {
        return QRES_OK;
    }
    if (dropped == SIZE_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "reached the limit of %d retention policies; drop "
                         "databases or policies that are not in use",
                         POLICY_COUNT_MAX);
    }
    ARRAY_REMOVE(&catalog->databases, dropped, 1);
    return QRES_OK;
}

static int insert_policy(struct database_catalog *catalog, const char *database,
                         struct policy policy, struct fault *fault) {
    RETURN_IF_ERROR(check_catalog_name(database, fault));
    RETURN_IF_ERROR(check_catalog_name(policy.name, fault));
    RETURN_IF_ERROR(reserve_policy(catalog, fault));
    return fault_code(fault, database_catalog_add(catalog, database, &policy));
}

/* ---- edits -------------------------------------------------------------- */

static int insert_database(struct database_catalog *catalog,
                           const struct database_change *change,
                           struct fault *fault) {
    const struct database *database = database_find(catalog, change->database);
    bool has_name = change->policy[0] != '\0';
    const struct policy policy = amend_policy(
        database_unlimited_policy(has_name ? change->policy : POLICY_AUTOGEN),
        change);
    const struct policy *existing = database_find_policy(database, policy.name);

    if (database != NULL && !has_name && !change->has_duration &&
        !change->has_shard_duration && !change->has_replication) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(check_policy_values(&policy, fault));
    if (database == NULL || database->policies.count == 0) {
        RETURN_IF_ERROR(
            insert_policy(catalog, change->database, policy, fault));
        database_name_copy(
            database_find(catalog, change->database)->default_policy,
            policy.name);
        return QRES_OK;
    }
    return existing != NULL && existing == database_find_policy(database, "") &&
                   is_same_policy(existing, amend_policy(*existing, change))
               ? QRES_OK
               : refuse_policy_conflict(fault);
}

static int define_policy(struct database_catalog *catalog,
                         const struct database_change *change,
                         struct fault *fault) {
    const struct database *database = database_find(catalog, change->database);
    struct policy *existing = database_find_policy(database, change->policy);
    bool is_altered = change->action == POLICY_ALTER;
    struct policy policy;

    RETURN_IF_ERROR(check_catalog_name(change->policy, fault));
    if (database == NULL) {
        return fault_set(fault, QRES_E_ARG, "database not found: %s",
                         change->database);
    }
    if (is_altered && existing == NULL) {
        return fault_set(fault, QRES_E_ARG, "retention policy not found: %s",
                         change->policy);
    }
    policy = amend_policy(
        is_altered ? *existing : database_unlimited_policy(change->policy),
        change);
    RETURN_IF_ERROR(check_policy_values(&policy, fault));
    if (existing == NULL) {
        RETURN_IF_ERROR(
            insert_policy(catalog, change->database, policy, fault));
    } else if (is_altered) {
        *existing = policy;
    } else if (!is_same_policy(existing, policy)) {
        return fault_set(fault, QRES_E_ARG, "retention policy already exists");
    } else if (change->is_default &&
               existing != database_find_policy(database, "")) {
        return refuse_policy_conflict(fault);
    }
    if (change->is_default) {
        database_name_copy(
            database_find(catalog, change->database)->default_policy,
            policy.name);
    }
    return QRES_OK;
}

static int insert_written(struct database_catalog *catalog,
                          const struct database_change *change,
                          struct fault *fault) {
    const struct database *database;
    const char *name = change->policy;

    if (database_find(catalog, change->database) == NULL) {
        RETURN_IF_ERROR(insert_policy(catalog, change->database,
                                      database_unlimited_policy(POLICY_AUTOGEN),
                                      fault));
    }
    database = database_find(catalog, change->database);
    if (database_find_policy(database, name) != NULL) {
        return QRES_OK;
    }
    name = name[0] != '\0' ? name : database->default_policy;
    return insert_policy(catalog, change->database,
                         database_unlimited_policy(name), fault);
}

static void remove_dropped(struct database *database,
                           const struct database_change *change) {
    const struct policy *policy =
        database_find_policy(database, change->policy);

    if (database != NULL && change->action == DATABASE_DROP) {
        ARRAY_FREE(&database->policies);
        database->is_dropped = true;
    } else if (database != NULL && policy != NULL &&
               change->policy[0] != '\0') {
        size_t index = (size_t)(policy - database->policies.items);

        ARRAY_REMOVE(&database->policies, index, 1);
    }
}

static int edit_catalog(struct database_catalog *catalog,
                        const struct database_change *change,
                        struct fault *fault) {
    switch (change->action) {
    case DATABASE_CREATE:
        return insert_database(catalog, change, fault);
    case POLICY_CREATE:
    case POLICY_ALTER:
        return define_policy(catalog, change, fault);
    case DATABASE_WRITE:
        return insert_written(catalog, change, fault);
    case DATABASE_DROP:
    case POLICY_DROP:
        remove_dropped(database_find(catalog, change->database), change);
        break;
    case DATABASES_REPAIR:
        break;
    }
    return QRES_OK;
}

/* ---- files -------------------------------------------------------------- */

static int drop_if_owned(const char *state, const char *stream,
                         const struct database_change *change,
                         struct fault *fault) {
    struct stream_owner owner;
    struct fault cause = {0};

    if (stream_owner_read(state, stream, &owner, &cause) != QRES_OK &&
        cause.result != QRES_E_DATA) {
        return fault_set(fault, cause.result, "%s", cause.reason);
    }
    if (owner.database[0] == '\0' ||
        strcmp(owner.database, change->database) != 0 ||
        (change->action == POLICY_DROP &&
         strcmp(owner.policy, change->policy) != 0)) {
        return QRES_OK;
    }
    return change->drop_stream(state, stream, fault);
}

static int drop_owned_streams(const char *state,
                              const struct database_change *change,
                              struct fault *fault) {
    struct dir_list streams;
    const char *stream;
    int result = archive_open_streams(&streams, state, fault);

    while (result == QRES_OK && (stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(stream)) {
            result = drop_if_owned(state, stream, change, fault);
        }
    }
    dir_list_close(&streams);
    return result;
}

struct catalog_update {
    struct database_catalog catalog;
    struct qres_buffer before;
    struct qres_buffer after;
};

static int update_catalog(struct catalog_update *update, const char *state,
                          const struct database_change *change,
                          struct fault *fault) {
    struct database_catalog *catalog = &update->catalog;
    const char *path = STATE_PATH(DATABASES_PATH, state);

    RETURN_IF_ERROR(database_catalog_read(catalog, state, fault));
    /* A file that cannot be read now may well be intact. */
    if (catalog->damage.result != QRES_OK &&
        catalog->damage.result != QRES_E_DATA) {
        return fault_set(fault, QRES_E_IO, "%s", catalog->damage.reason);
    }
    RETURN_IF_ERROR(
        fault_code(fault, database_catalog_print(catalog, &update->before)));
    RETURN_IF_ERROR(edit_catalog(catalog, change, fault));
    RETURN_IF_ERROR(
        fault_code(fault, database_catalog_print(catalog, &update->after)));
    if (catalog->is_stored && !catalog->had_idle_durations &&
        update->before.size == update->after.size &&
        memcmp(update->before.data, update->after.data, update->after.size) ==
            0) {
        return folder_keep(path, fault); /* its writer may have crashed */
    }
    if (catalog->damage.result != QRES_OK) { /* it shows the lost durations */
        (void)!link(path, STATE_PATH("%s.damaged", path));
    }
    return database_catalog_save(catalog, qres_buffer_view(&update->after),
                                 fault);
}

int database_change_apply(const char *state,
                          const struct database_change *change,
                          struct fault *fault) {
    struct database_change named = *change;
    struct catalog_update update = {.before = {0}};
    int result;
    int lock;

    named.database = named.database != NULL ? named.database : "";
    named.policy = named.policy != NULL ? named.policy : "";
    /* This can take long, and recorders wait for the lock. */
    if (named.action == DATABASE_DROP || named.action == POLICY_DROP) {
        RETURN_IF_ERROR(drop_owned_streams(state, &named, fault));
    }
    lock =
        state_file_lock(STATE_PATH(DATABASES_PATH ".lock", state), NULL, fault);
    if (lock < 0) {
        return lock;
    }
    result = update_catalog(&update, state, &named, fault);
    (void)close(lock);
    database_catalog_free(&update.catalog);
    qres_buffer_free(&update.before);
    qres_buffer_free(&update.after);
    return result;
}

int database_begin_write(struct database_catalog *catalog, const char *database,
                         const char *policy, struct stream_owner *owner,
                         struct fault *fault) {
    const struct database_change change = {DATABASE_WRITE, database,
                                           .policy = policy};
    const struct policy *found =
        database_find_policy(database_find(catalog, database), policy);
    struct fault cause = {0};

    owner->database[0] = owner->policy[0] = '\0';
    if (database[0] == '\0') {
        return QRES_OK;
    }
    if (found == NULL &&
        database_change_apply(catalog->state, &change, &cause) == QRES_OK) {
        database_catalog_free(catalog);
        RETURN_IF_ERROR(database_catalog_read(catalog, catalog->state, fault));
        found = database_find_policy(database_find(catalog, database), policy);
    }
    if (found == NULL) {
        (void)fault_set(&cause, QRES_E_IO,
                        "the database was dropped during the write; retry");
        return fault_set(fault, cause.result, "%s", cause.reason);
    }
    database_name_copy(owner->database, database);
    database_name_copy(owner->policy, found->name);
    return QRES_OK;
}
