/*
 * web_callers.c: the one table of tokens and local users, and their activity.
 *
 * Module: recorder/daemon. Spec: spec/tokens.md. Requests and series refer to
 * their callers, so even a revoked one stays in the table.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "recorder_daemon_private.h"
#include "state_file.h"
#include "unprotected.h"

static struct web_caller *add_caller(struct web *web,
                                     const struct token *token) {
    struct web_caller *caller = calloc(1, sizeof *caller);
    struct web_caller **link = &web->callers.first;

    if (caller == NULL) {
        news("cannot accept the token %s: out of memory", token->name);
        return NULL;
    }
    caller->token = *token;
    caller->http.only_reads = token->role == ROLE_READ;
    caller->series.max =
        token->max_series != 0 ? token->max_series : UINT32_MAX;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    return *link = caller;
}

/* The time of a comparison reveals nothing, because these are hashes. */
static struct web_caller *find_hash(const struct web *web, const char *hash) {
    struct web_caller *each = web->callers.first;

    while (each != NULL &&
           (each->http.is_revoked || strcmp(each->token.hash, hash) != 0)) {
        each = each->next;
    }
    return each;
}

static void report_tokens(const struct web *web, const char *cause,
                          const struct fault *fault) {
    if (fault->result != QRES_OK) {
        unprotected_raise(web->config.hook, cause, "Tokens cannot be read",
                          "%s", fault->reason);
    } else {
        unprotected_end(web->config.hook, cause, "The tokens are readable",
                        "%s: the tokens were read", cause);
    }
}

/* ---- named tokens ------------------------------------------------------- */

static bool has_token(const struct token_table *table,
                      const struct token *token) {
    for (size_t i = 0; i < table->count; i++) {
        if (strcmp(table->items[i].hash, token->hash) == 0) {
            return true;
        }
    }
    return false;
}

static void apply_tokens(struct web *web, const struct token_table *table) {
    for (struct web_caller *each = web->callers.first; each != NULL;
         each = each->next) {
        if (!each->http.is_revoked && token_name_is_valid(each->token.name) &&
            !has_token(table, &each->token)) {
            http_revoke(web->server, &each->http);
            unprotected_end(
                web->config.hook,
                STATE_PATH(LIMIT_PREFIX QUOTA_LIMIT_FORMAT, each->token.name),
                "The quota no longer applies", "the token %s was revoked",
                each->token.name);
        }
    }
    for (size_t i = 0; i < table->count; i++) {
        if (find_hash(web, table->items[i].hash) == NULL) {
            (void)add_caller(web, &table->items[i]);
        }
    }
}

static uint64_t read_table_version(const struct web *web) {
    char path[STATE_PATH_SIZE];
    struct stat facts = {0};

    (void)stat(state_path(path, TOKENS_PATH, web->config.status->state),
               &facts);
    return ((uint64_t)facts.st_ino << 32) + ((uint64_t)facts.st_size << 12) +
           (uint64_t)facts.st_ctime;
}

/* While the file is unreadable, the earlier tokens keep their rows coming. */
void web_callers_refresh(void *context) {
    struct web *web = context;
    uint64_t version = read_table_version(web);
    struct token_table table = {0};
    struct fault fault = {0};

    if (token_table_read(&table, web->config.status->state, &fault) ==
            QRES_OK ||
        fault.result == QRES_E_CHECKSUM) {
        apply_tokens(web, &table);
        web->callers.version = version;
    }
    ARRAY_FREE(&table);
    report_tokens(web, "tokens", &fault);
}

/* The notice of a command can fail, and a restored file comes without one. */
void web_check_tokens(struct web *web) {
    if (web != NULL && web->server != NULL &&
        read_table_version(web) != web->callers.version) {
        web_callers_refresh(web);
    }
}

/*
 * A revoked token must fail even where none is required. Other unknown secrets
 * are ignored there, because many clients insist on some password.
 */
static struct http_caller *find_caller(void *context, const char *secret) {
    struct web *web = context;
    bool is_named = strncmp(secret, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) == 0;
    struct web_caller *caller;
    char hash[TOKEN_HASH_SIZE];

    if (is_named) {
        web_check_tokens(web);
    }
    token_hash(secret, hash);
    caller = find_hash(web, hash);
    if (caller != NULL) {
        return &caller->http;
    }
    return is_named ? &web->callers.revoked : NULL;
}

/* ---- token files and local users ---------------------------------------- */

/* A new recorder has refused invalid files. This one has rows to record. */
static bool add_token_files(struct web *web) {
    static const struct {
        const char *name;
        enum token_role role;
    } files[TOKEN_FILE_COUNT] = {{"token-file", ROLE_FULL},
                                 {"read-token-file", ROLE_READ},
                                 {"write-token-file", ROLE_WRITE}};
    struct fault fault = {0};

    (void)secrets_read_tokens(web->config.settings, &web->callers.files,
                              &fault);
    report_tokens(web, "token-file", &fault);
    for (size_t i = 0; i < TOKEN_FILE_COUNT; i++) {
        const char *secret = web->callers.files.tokens[i];
        struct token token = {.role = files[i].role};

        (void)snprintf(token.name, sizeof token.name, "%s", files[i].name);
        token_hash(secret, token.hash);
        if (secret[0] != '\0' && add_caller(web, &token) == NULL) {
            return false;
        }
    }
    return true;
}

static bool add_local_users(struct web *web, struct http_config *config) {
    struct web_caller *owner =
        add_caller(web, &(struct token){TOKEN_LOCAL_ADMIN, .role = ROLE_FULL});
    struct web_caller *stranger =
        add_caller(web, &(struct token){TOKEN_LOCAL_USER, .role = ROLE_WRITE});

    if (owner == NULL || stranger == NULL) {
        return false;
    }
    stranger->is_stranger = true;
    config->owner = &owner->http;
    config->stranger = &stranger->http;
    return true;
}

bool web_callers_open(struct web *web, bool is_loopback,
                      struct http_config *config) {
    const struct settings *settings = web->config.settings;
    bool requires_token =
        settings->token_file != NULL || settings->token_always || !is_loopback;

    config->find_caller = find_caller;
    web->callers.revoked.is_revoked = true;
    web_callers_refresh(web);
    return add_token_files(web) &&
           (requires_token || add_local_users(web, config));
}

void web_callers_free(struct web *web) {
    while (web->callers.first != NULL) {
        struct web_caller *first = web->callers.first;

        web->callers.first = first->next;
        free(first);
    }
}

/* ---- writers ------------------------------------------------------------ */

/* A gateway that has not connected since the start is the one to look for. */
static bool is_listed_writer(const struct web_caller *caller) {
    return !caller->http.is_revoked &&
           (caller->contact_s != 0 ||
            (caller->token.role == ROLE_WRITE && !caller->is_stranger));
}

void web_write_writers(const struct web *web, struct json *json) {
    json_open(json, "writers", '[');
    for (const struct web_caller *each = web->callers.first; each != NULL;
         each = each->next) {
        bool has_contact = each->contact_s != 0;

        if (is_listed_writer(each)) {
            json_open(json, NULL, '{');
            json_text(json, "name", each->token.name);
            json_count_or_null(json, "last_contact_ms", has_contact,
                               (uint64_t)each->contact_s * 1000);
            json_text(json, "address", has_contact ? each->client.host : NULL);
            json_count(json, "series", each->series.count);
            json_count_or_null(json, "max_series", each->token.max_series != 0,
                               each->token.max_series);
            json_close(json, '}');
        }
    }
    json_close(json, ']');
}

void web_write_writer_metrics(const struct web *web, FILE *out) {
    static const struct described_metric metrics[] = {
        {"qres_writer_last_contact_timestamp_seconds", "gauge",
         "Unix time of the token's last write; 0 if none since the start."},
        {"qres_writer_series", "gauge",
         "Active series that the token has introduced."}};

    for (size_t i = 0; i < 2; i++) {
        metric_begin(out, metrics[i].name, metrics[i].type, metrics[i].help);
        for (const struct web_caller *each = web->callers.first; each != NULL;
             each = each->next) {
            const struct metric_label label = {"token", each->token.name,
                                               strlen(each->token.name)};
            const double values[] = {(double)each->contact_s,
                                     each->series.count};

            if (is_listed_writer(each)) {
                metric_put(out, metrics[i].name, &label, 1, values[i]);
            }
        }
    }
}
