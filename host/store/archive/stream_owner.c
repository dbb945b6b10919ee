/*
 * stream_owner.c: maps measurements of databases to streams, and back.
 *
 * Module: store/archive. Spec: spec/database_catalog.md 1. The owner is
 * recorded with the stream, so rows stay in their database even if the catalog
 * is lost.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "day_files.h"
#include "directories.h"
#include "series_store.h"
#include "state_file.h"
#include "store_archive_private.h"
#include "store_row.h"

#define OWNER_HEADER "qres owner 1 "
#define OWNED_DIRECTORY(state, stream)                                         \
    STATE_PATH("%s/archive/%s", state, stream)
/* A receiver of forwarded rows escapes both @ signs. */
#define QUALIFIED_NAME_MAX (STREAM_NAME_MAX - 4)

/* ---- owners ------------------------------------------------------------- */

static bool is_same_owner(const struct stream_owner *a,
                          const struct stream_owner *b) {
    return strcmp(a->database, b->database) == 0 &&
           strcmp(a->policy, b->policy) == 0;
}

/* Reads DATABASE@POLICY. */
static bool parse_qualifier(const char *text, struct stream_owner *owner) {
    const char *separator = strchr(text, '@');

    if (separator != NULL &&
        database_name_decode(STATE_PATH("%.*s", (int)(separator - text), text),
                             owner->database) &&
        database_name_decode(separator + 1, owner->policy)) {
        return true;
    }
    owner->database[0] = owner->policy[0] = '\0';
    return false;
}

static void print_qualifier(const struct stream_owner *owner,
                            char out[2 * STREAM_NAME_SIZE]) {
    size_t size;

    (void)stream_name_escape(qres_cell_of(owner->database), out);
    size = strlen(out);
    out[size] = '@';
    (void)stream_name_escape(qres_cell_of(owner->policy), out + size + 1);
}

/* Whether it never had rows. A power cut can leave part of a reservation. */
static bool is_stream_vacant(const char *state, const char *stream) {
    struct dir_list files;
    const char *name;
    bool is_vacant = dir_list_open(&files, OWNED_DIRECTORY(state, stream)) ||
                     errno == ENOENT;

    while (is_vacant && (name = dir_list_next(&files)) != NULL) {
        is_vacant = name[0] == '.' || strcmp(name, "owner") == 0;
    }
    dir_list_close(&files);
    return is_vacant;
}

bool stream_owner_parse(struct qres_cell text, struct stream_owner *owner) {
    size_t skipped = strlen(OWNER_HEADER);

    return text.size < STATE_PATH_SIZE && checked_file_unseal(&text) &&
           text.size > skipped &&
           memcmp(text.text, OWNER_HEADER, skipped) == 0 &&
           parse_qualifier(STATE_PATH("%.*s", (int)(text.size - skipped - 1),
                                      (const char *)text.text + skipped),
                           owner);
}

int stream_owner_read(const char *state, const char *stream,
                      struct stream_owner *owner, struct fault *fault) {
    struct qres_buffer text = {0};
    bool is_intact;

    owner->database[0] = owner->policy[0] = '\0';
    if (strchr(stream, '@') != NULL) {
        char usual[STREAM_NAME_SIZE];

        stream_case_usual(stream, usual);
        (void)parse_qualifier(strchr(usual, '@') + 1, owner);
        return QRES_OK;
    }
    RETURN_IF_ERROR(state_file_read(
        STATE_PATH(STREAM_OWNER_PATH, state, stream), &text, fault));
    is_intact = text.data == NULL ||
                stream_owner_parse(qres_buffer_view(&text), owner) ||
                is_stream_vacant(state, stream);
    qres_buffer_free(&text);
    return is_intact ? QRES_OK
                     : fault_set(fault, QRES_E_DATA,
                                 "archive/%.100s/owner is damaged", stream);
}

/* It writes a new file, since a failed sync cannot be repeated. */
int stream_owner_sync(const char *state, const char *stream,
                      struct fault *fault) {
    const char *path = STATE_PATH(STREAM_OWNER_PATH, state, stream);
    struct qres_buffer text = {0};
    int result;
    int lock;

    if (series_store_exists(state, stream)) {
        return QRES_OK;
    }
    lock = folder_lock(path);
    if (lock < 0) {
        return errno == ENOENT ? QRES_OK
                               : fault_system(fault, "cannot lock the stream");
    }
    result = state_file_read(path, &text, fault);
    if (text.data != NULL) {
        result = state_file_write(path, 0, qres_buffer_view(&text), fault);
    }
    (void)close(lock);
    qres_buffer_free(&text);
    return result;
}

int stream_owner_release(const char *state, const char *stream,
                         struct fault *fault) {
    const char *path = STATE_PATH(STREAM_OWNER_PATH, state, stream);
    int lock = folder_lock(path);
    int result = QRES_OK;

    if (access(path, F_OK) == 0 &&
        (unlink(path) != 0 || folder_sync(path) != 0)) {
        result = fault_system(fault, "cannot remove the owner of the stream");
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    return result;
}

/* ---- writing ------------------------------------------------------------ */

static bool is_stream_present(const char *state, const char *stream) {
    return access(OWNED_DIRECTORY(state, stream), F_OK) == 0;
}

/* Returns 0 and the stored name, QRES_E_FOUND if there is none, or an error. */
static int find_stored_stream(struct stream_locator *locator, const char *usual,
                              char stored[STREAM_NAME_SIZE],
                              struct fault *fault) {
    struct fault cause = {0};

    if (strlen(usual) > STREAM_NAME_MAX) {
        return QRES_E_FOUND;
    }
    memcpy(stored, usual, strlen(usual) + 1);
    if (stream_case_locate(locator, stored, &cause) == QRES_OK) {
        return is_stream_present(locator->state, stored) ? QRES_OK
                                                         : QRES_E_FOUND;
    }
    return cause.result == QRES_E_LIMIT
               ? QRES_E_FOUND
               : fault_set(fault, cause.result, "%s", cause.reason);
}

static int write_owner(const char *state, const char *stream,
                       const struct stream_owner *owner, struct fault *fault) {
    char qualifier[2 * STREAM_NAME_SIZE];
    struct qres_buffer text = {0};
    int result;

    print_qualifier(owner, qualifier);
    result =
        state_file_print(&text, OWNER_HEADER "%s\n", qualifier) == QRES_OK &&
                checked_file_seal(&text) == QRES_OK
            ? state_file_cache(STATE_PATH(STREAM_OWNER_PATH, state, stream),
                               qres_buffer_view(&text), 0, fault)
            : fault_memory(fault);
    qres_buffer_free(&text);
    return result;
}

/* It does not sync, because a recorder calls it on its event loop. */
static int reserve_plain_name(struct stream_locator *locator,
                              const char *stream,
                              const struct stream_owner *owner,
                              struct fault *fault) {
    const char *state = locator->state;
    struct stream_owner current;
    int result;
    int lock;

    RETURN_IF_ERROR(stream_case_reserve(locator, stream, fault));
    if (!is_stream_vacant(state, stream)) {
        return QRES_OK;
    }
    (void)mkdir(STATE_PATH("%s/archive", state), 0777);
    lock = mkdir(OWNED_DIRECTORY(state, stream), 0777) == 0 || errno == EEXIST
               ? folder_lock(STATE_PATH(STREAM_OWNER_PATH, state, stream))
               : -1;
    if (lock < 0) {
        return fault_system(fault, "cannot create the stream");
    }
    result = stream_owner_read(state, stream, &current, fault);
    if (result == QRES_OK && current.database[0] == '\0' &&
        is_stream_vacant(state, stream)) {
        result = write_owner(state, stream, owner, fault);
    }
    (void)close(lock);
    return result;
}

int stream_owner_route(struct stream_locator *locator,
                       const struct stream_owner *owner,
                       struct qres_cell measurement, bool may_reserve,
                       char stream[STREAM_NAME_SIZE], struct fault *fault) {
    char qualifier[2 * STREAM_NAME_SIZE];
    char qualified[STATE_PATH_SIZE];
    struct stream_owner current;
    struct fault cause = {0};
    char stored[STREAM_NAME_SIZE];
    int result;

    if (qres_cell_is(measurement, ALERT_STREAM)) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the name " ALERT_STREAM " is reserved for the "
                         "history of alerts; rename the measurement");
    }
    if (!stream_name_escape(measurement, stream)) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the measurement name exceeds %d bytes, counting 3 "
                         "for each byte that is not a letter or digit",
                         STREAM_NAME_MAX);
    }
    print_qualifier(owner, qualifier);
    (void)state_path(qualified, "%s@%s", stream, qualifier);
    result = find_stored_stream(locator, qualified, stored, fault);
    if (result != QRES_E_FOUND) {
        RETURN_IF_ERROR(result);
    } else {
        RETURN_IF_ERROR(stream_case_locate(locator, stream, fault));
        if (may_reserve && owner->database[0] != '\0') {
            (void)reserve_plain_name(locator, stream, owner, &cause);
        }
        if (stream_owner_read(locator->state, stream, &current, &cause) ==
                QRES_OK &&
            is_same_owner(&current, owner)) {
            return QRES_OK;
        }
        if (cause.result != QRES_OK && cause.result != QRES_E_DATA) {
            return fault_set(fault, QRES_E_IO, "%s", cause.reason);
        }
    }
    if (strlen(qualified) > QUALIFIED_NAME_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "the name MEASUREMENT@DATABASE@POLICY exceeds %d "
                         "bytes, counting 3 for each byte that is not a letter "
                         "or digit",
                         QUALIFIED_NAME_MAX);
    }
    memcpy(stream, qualified, strlen(qualified) + 1);
    return stream_case_locate(locator, stream, fault);
}

int database_stream_for_write(const char *state, struct write_target target,
                              char stream[STREAM_NAME_SIZE],
                              struct fault *fault) {
    struct database_catalog catalog;
    struct stream_locator locator = {.state = state};
    struct stream_owner owner;
    int result = database_catalog_read(&catalog, state, fault);

    if (result == QRES_OK) {
        result = database_begin_write(&catalog, target.database, target.policy,
                                      &owner, fault);
    }
    database_catalog_free(&catalog);
    RETURN_IF_ERROR(result);
    result = stream_owner_route(&locator, &owner, target.measurement,
                                target.may_reserve, stream, fault);
    if (result == QRES_OK) {
        result = stream_case_reserve(&locator, stream, fault);
    }
    stream_locator_free(&locator);
    RETURN_IF_ERROR(result);
    return stream_owner_sync(state, stream, fault);
}

/* ---- reading ------------------------------------------------------------ */

static bool is_stream_visible(const char *state, const char *stream,
                              const char *database, const char *policy) {
    struct stream_owner owner;

    (void)stream_owner_read(state, stream, &owner, &(struct fault){0});
    return owner.database[0] == '\0' ||
           (strcmp(owner.database, database) == 0 &&
            (policy == NULL || strcmp(owner.policy, policy) == 0));
}

/* The only names that a query in one policy can see. */
static int list_candidates(const char *state, const char *plain,
                           const char *database, const char *policy,
                           struct string_array *names, struct fault *fault) {
    struct stream_locator locator = {.state = state};
    struct stream_owner owner = {"", ""};
    char qualifier[1 + 2 * STREAM_NAME_SIZE] = "@";
    const char *const endings[] = {"", "@@", qualifier, NULL};
    int result = QRES_OK;

    database_name_copy(owner.database, database);
    database_name_copy(owner.policy, policy);
    print_qualifier(&owner, qualifier + 1);
    for (size_t i = 0; endings[i] != NULL && result == QRES_OK; i++) {
        char stored[STREAM_NAME_SIZE];
        int found = find_stored_stream(
            &locator, STATE_PATH("%s%s", plain, endings[i]), stored, fault);

        if (found != QRES_E_FOUND) {
            result = found == QRES_OK ? string_array_add(names, stored) : found;
        }
    }
    stream_locator_free(&locator);
    return result;
}

static bool is_of_measurement(const char *stream, const char *plain) {
    char usual[STREAM_NAME_SIZE];

    stream_case_usual(stream, usual);
    usual[strcspn(usual, "@")] = '\0';
    return strcmp(usual, plain) == 0;
}

int database_list_streams(const struct database_catalog *catalog,
                          const char *database, const char *policy,
                          struct qres_cell measurement,
                          struct string_array *streams, struct fault *fault) {
    const struct database *entry = database_find_entry(catalog, database);
    const char *state = catalog->state;
    char plain[STREAM_NAME_SIZE];
    struct dir_list all = {.stream = NULL};
    const char *name;
    size_t size;
    int result;

    /* Only its name selects the history of alerts, in any database. */
    if (qres_cell_is(measurement, ALERT_STREAM)) {
        return series_store_exists(state, ALERT_STREAM) &&
                       !scope_is_limited(catalog->scope)
                   ? fault_code(fault, string_array_add(streams, ALERT_STREAM))
                   : QRES_OK;
    }
    if (!stream_name_escape(measurement, plain) && measurement.size != 0) {
        return QRES_OK;
    }
    size = strlen(plain);
    if (entry != NULL && policy != NULL && policy[0] == '\0') {
        policy = entry->default_policy;
    }
    result =
        size != 0 && entry != NULL && policy != NULL
            ? list_candidates(state, plain, database, policy, &all.names, fault)
            : archive_open_streams(&all, state, fault);
    while (result == QRES_OK && (name = dir_list_next(&all)) != NULL) {
        if ((size == 0 || is_of_measurement(name, plain)) &&
            stream_name_is_stored(name) && stream_name_is_ordinary(name) &&
            (database[0] == '\0' ||
             is_stream_visible(state, name, database, policy)) &&
            scope_has_stream(catalog->scope, state, name)) {
            result = string_array_add(streams, name);
        }
    }
    dir_list_close(&all);
    return fault_code(fault, result);
}

static bool has_plain_name(struct stream_locator *locator,
                           const char *qualified) {
    const char *state = locator->state;
    char *plain = STATE_PATH("%.*s", (int)strcspn(qualified, "@"), qualified);
    struct stream_owner named;
    struct stream_owner actual;

    if (stream_case_locate(locator, plain, &(struct fault){0}) != QRES_OK) {
        return false;
    }
    (void)stream_owner_read(state, qualified, &named, &(struct fault){0});
    (void)stream_owner_read(state, plain, &actual, &(struct fault){0});
    return is_same_owner(&named, &actual);
}

static bool resolve_usual_name(struct stream_locator *locator,
                               const char *typed,
                               char stream[STREAM_NAME_SIZE]) {
    struct fault ignored = {0};
    char stored[STREAM_NAME_SIZE];
    char other[STREAM_NAME_SIZE];
    char suffix[sizeof ".hours"] = "";

    if (!stream_name_resolve(typed, stream)) {
        return false;
    }
    if (strchr(stream, '@') == NULL || strcmp(stream, ALERT_STREAM) == 0) {
        return true;
    }
    if (stream_name_is_internal(stream)) {
        (void)snprintf(suffix, sizeof suffix, "%.*s", (int)sizeof suffix - 1,
                       strrchr(stream, '.'));
        stream[strlen(stream) - strlen(suffix)] = '\0';
    }
    if (find_stored_stream(locator, stream, stored, &ignored) == QRES_E_FOUND) {
        const struct qres_cell literal = {(const uint8_t *)typed,
                                          strlen(typed) - strlen(suffix)};

        /* A measurement may have @ signs in its own name. */
        if (stream_name_escape(literal, other) &&
            find_stored_stream(locator, other, stored, &ignored) == QRES_OK) {
            memcpy(stream, other, strlen(other) + 1);
        } else if (has_plain_name(locator, stream)) {
            stream[strcspn(stream, "@")] = '\0';
        }
    }
    memcpy(stream + strlen(stream), suffix, strlen(suffix) + 1);
    return true;
}

/* Whether a measurement of this name would be stored under another. */
static bool is_ambiguous(const char *typed) {
    return strstr(typed, ".text") != NULL || strstr(typed, ".hours") != NULL ||
           (strchr(typed, '%') != NULL && stream_name_is_stored(typed));
}

/* Reads the first `size` bytes as a measurement, with no escape or suffix. */
static bool resolve_literally(struct stream_locator *locator, const char *typed,
                              size_t size, char stream[STREAM_NAME_SIZE]) {
    char escaped[STREAM_NAME_SIZE];

    return stream_name_escape_typed(
               (struct qres_cell){(const uint8_t *)typed, size}, escaped) &&
           resolve_usual_name(
               locator, STATE_PATH("%s%s", escaped, typed + size), stream);
}

static size_t size_without_suffix(const char *name) {
    return stream_name_is_internal(name) ? (size_t)(strrchr(name, '.') - name)
                                         : strlen(name);
}

/* An internal stream counts as present with the stream that it belongs to. */
static bool has_stream(struct stream_locator *locator, const char *usual) {
    char stored[STREAM_NAME_SIZE];

    return find_stored_stream(locator, usual, stored, &(struct fault){0}) ==
               QRES_OK ||
           find_stored_stream(
               locator,
               STATE_PATH("%.*s", (int)size_without_suffix(usual), usual),
               stored, &(struct fault){0}) == QRES_OK;
}

/* text.text is the text of the stream `text`, but only if that exists. */
static void prefer_present_stream(struct stream_locator *locator,
                                  const char *typed,
                                  char stream[STREAM_NAME_SIZE]) {
    const size_t sizes[] = {strlen(typed), size_without_suffix(typed)};
    char literal[STREAM_NAME_SIZE];

    for (size_t i = 0; i < 2 && !has_stream(locator, stream); i++) {
        if (resolve_literally(locator, typed, sizes[i], literal) &&
            has_stream(locator, literal)) {
            memcpy(stream, literal, strlen(literal) + 1);
        }
    }
}

bool database_resolve_stream(const char *state, const char *typed,
                             char stream[STREAM_NAME_SIZE]) {
    struct stream_locator locator = {.state = state};
    bool is_valid = resolve_usual_name(&locator, typed, stream);

    if (is_valid && is_ambiguous(typed)) {
        prefer_present_stream(&locator, typed, stream);
    }
    is_valid = is_valid && stream_case_locate(&locator, stream,
                                              &(struct fault){0}) == QRES_OK;
    stream_locator_free(&locator);
    return is_valid;
}

bool database_names_stream(const char *state, const char *typed,
                           const char *stream) {
    struct stream_locator locator = {.state = state};
    char resolved[STREAM_NAME_SIZE];
    char usual[STREAM_NAME_SIZE];
    bool is_named;

    stream_case_usual(stream, usual);
    is_named = (resolve_usual_name(&locator, typed, resolved) &&
                strcmp(resolved, usual) == 0) ||
               (is_ambiguous(typed) &&
                resolve_literally(&locator, typed, strlen(typed), resolved) &&
                strcmp(resolved, usual) == 0);
    stream_locator_free(&locator);
    return is_named;
}

/* ---- durations ---------------------------------------------------------- */

static unsigned count_policy_days(const struct policy *policy) {
    return policy == NULL || policy->duration_ns == 0
               ? 0
               : (unsigned)((policy->duration_ns - 1) / DAY_NS + 1);
}

struct policy_days
database_policy_days(const struct database_catalog *catalog) {
    struct policy_days all = {0, 0};

    for (size_t i = 0; i < catalog->databases.count; i++) {
        const struct database *database = &catalog->databases.items[i];

        for (size_t k = 0; k < database->policies.count; k++) {
            unsigned days = count_policy_days(&database->policies.items[k]);

            all.longest = days > all.longest ? days : all.longest;
            all.shortest = shorter_age_limit(all.shortest, days);
        }
    }
    return all;
}

unsigned database_stream_days(const struct database_catalog *catalog,
                              const char *stream) {
    struct stream_owner owner;

    if (database_policy_days(catalog).longest == 0) {
        return 0;
    }
    (void)stream_owner_read(catalog->state, stream, &owner, &(struct fault){0});
    return count_policy_days(database_find_policy(
        database_find(catalog, owner.database), owner.policy));
}
