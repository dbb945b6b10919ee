/*
 * token_table.c: the named tokens of a state directory.
 *
 * Module: store/tokens. Spec: spec/tokens.md 2. A secret has 192 random
 * bits, so a fast hash without a salt protects it.
 */
#include "token_table.h"

#include <inttypes.h>
#include <sodium.h>
#include <unistd.h>

#include "base_json.h"
#include "state_file.h"

/* The first line. It keeps the file in place without tokens. */
#define TOKENS_MAGIC "qres tokens 1"

#define ALPHANUMERIC                                                           \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

const char *const token_role_names[ROLE_COUNT] = {"write", "read", "operate",
                                                  "full"};

void token_hash(const char *secret, char hash[TOKEN_HASH_SIZE]) {
    uint8_t digest[crypto_hash_sha256_BYTES];

    (void)crypto_hash_sha256(digest, (const uint8_t *)secret, strlen(secret));
    (void)sodium_bin2hex(hash, TOKEN_HASH_SIZE, digest, sizeof digest);
}

bool token_name_is_valid(const char *name) {
    static const char *const reserved[] = {"token-file", "read-token-file",
                                           "write-token-file",
                                           TOKEN_LOCAL_ADMIN, TOKEN_LOCAL_USER};
    size_t size = strspn(name, ALPHANUMERIC "._@-");

    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++) {
        if (strcmp(name, reserved[i]) == 0) {
            return false;
        }
    }
    return strspn(name, ALPHANUMERIC) != 0 && name[size] == '\0' &&
           size < TOKEN_NAME_SIZE &&
           strncmp(name, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) != 0;
}

static void write_scope_names(const char *scope, const char *kind,
                              const char *key, struct json *json) {
    char name[STREAM_NAME_SIZE];

    json_open_compact(json, key, '[');
    while (scope_next(&scope, kind, name)) {
        json_text(json, NULL, name);
    }
    json_close(json, ']');
}

void token_write_json(const struct token *token, struct json *json) {
    json_text(json, "name", token->name);
    json_text(json, "role", token_role_names[token->role]);
    write_scope_names(token->scope, SCOPE_DATABASE, "databases", json);
    write_scope_names(token->scope, SCOPE_STREAM, "streams", json);
    json_count_or_null(json, "max_series", token->max_series != 0,
                       token->max_series);
}

/* ---- the file ----------------------------------------------------------- */

/* A limit of a later release must not be read as no limit. */
static bool is_known_scope(const char *scope) {
    for (; *scope != '\0'; scope += 1 + strcspn(scope + 1, " ")) {
        if (strncmp(scope, SCOPE_DATABASE, strlen(SCOPE_DATABASE)) != 0 &&
            strncmp(scope, SCOPE_STREAM, strlen(SCOPE_STREAM)) != 0) {
            return false;
        }
    }
    return true;
}

static bool parse_token(const char *line, struct token *token) {
    char role[16];
    int end = 0;

    /* NOLINTNEXTLINE(cert-err34-c): the widths exclude an overflow */
    if (sscanf(line, "%64s %15s %64s %18" SCNd64 " %9" SCNu32 "%n", token->name,
               role, token->hash, &token->created_s, &token->max_series,
               &end) != 5 ||
        (size_t)snprintf(token->scope, SCOPE_SIZE, "%s", line + end) >=
            SCOPE_SIZE) {
        return false;
    }
    for (token->role = 0; token->role < ROLE_COUNT; token->role++) {
        if (strcmp(role, token_role_names[token->role]) == 0) {
            return token_name_is_valid(token->name) &&
                   is_known_scope(token->scope);
        }
    }
    return false;
}

int token_table_read(struct token_table *table, const char *state,
                     struct fault *fault) {
    struct string_array lines = {0};
    struct fault cause = {0};
    int result =
        checked_lines_read(STATE_PATH(TOKENS_PATH, state), &lines, &cause);

    for (size_t i = 0; i < lines.count && result != QRES_E_MEMORY; i++) {
        struct token token = {0};

        if (parse_token(lines.items[i], &token)) {
            result =
                ARRAY_PUSH(table, token) == QRES_OK ? result : QRES_E_MEMORY;
        } else if (strcmp(lines.items[i], TOKENS_MAGIC) != 0) {
            result = QRES_E_CHECKSUM;
        }
    }
    string_array_free(&lines);
    if (result == QRES_E_CHECKSUM) {
        return fault_set(fault, result,
                         "the file `tokens` is damaged, so some tokens are "
                         "refused; restore it from a backup, or create those "
                         "that `qres token list` lacks again");
    }
    return result == QRES_E_IO ? fault_set(fault, result, "%s", cause.reason)
                               : fault_code(fault, result);
}

/* A revocation must also succeed on a full disk. */
static int write_tokens(const struct token_table *table, const char *state,
                        bool is_shorter, struct fault *fault) {
    const char *path = STATE_PATH(TOKENS_PATH, state);
    struct string_array lines = {0};
    int result = string_array_add(&lines, TOKENS_MAGIC);

    for (size_t i = 0; i < table->count && result == QRES_OK; i++) {
        const struct token *token = &table->items[i];
        char line[SCOPE_SIZE + 256];

        (void)snprintf(line, sizeof line, "%s %s %s %" PRId64 " %" PRIu32 "%s",
                       token->name, token_role_names[token->role], token->hash,
                       token->created_s, token->max_series, token->scope);
        result = string_array_add(&lines, line);
    }
    if (fault_code(fault, result) == QRES_OK &&
        checked_lines_write(path, &lines, true, fault) != QRES_OK &&
        is_shorter && checked_lines_shrink(path, &lines)) {
        *fault = (struct fault){0};
    }
    string_array_free(&lines);
    return fault->result;
}

/* Adds `added`, or removes the token of that name if it is NULL. */
static int edit_tokens(struct token_table *table, const char *name,
                       const struct token *added, struct fault *fault) {
    size_t at = 0;

    while (at < table->count && strcmp(table->items[at].name, name) != 0) {
        at++;
    }
    if (added == NULL && at == table->count) {
        return fault_set(fault, QRES_E_FOUND,
                         "no token is named %s; `qres token list` lists them",
                         name);
    }
    if (added == NULL) {
        ARRAY_REMOVE(table, at, 1);
        return QRES_OK;
    }
    if (at < table->count) {
        return fault_set(fault, QRES_E_EXISTS,
                         "a token named %s exists; revoke it first, or choose "
                         "another name",
                         name);
    }
    if (table->count >= TOKEN_COUNT_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "reached the limit of %d tokens; revoke one first",
                         TOKEN_COUNT_MAX);
    }
    return fault_code(fault, ARRAY_PUSH(table, *added));
}

static int change_tokens(const char *state, const char *name,
                         const struct token *added, struct fault *fault) {
    struct token_table table = {0};
    int lock =
        state_file_lock(STATE_PATH(TOKENS_PATH ".lock", state), NULL, fault);

    if (lock < 0) {
        return lock;
    }
    if (token_table_read(&table, state, fault) == QRES_E_CHECKSUM) {
        *fault = (struct fault){0};
    }
    if (fault->result == QRES_OK &&
        edit_tokens(&table, name, added, fault) == QRES_OK) {
        (void)write_tokens(&table, state, added == NULL, fault);
    }
    ARRAY_FREE(&table);
    (void)close(lock);
    return fault->result;
}

int token_create(const char *state, struct token *token,
                 char secret[TOKEN_SECRET_SIZE], struct fault *fault) {
    uint8_t random[(TOKEN_SECRET_SIZE - sizeof TOKEN_PREFIX) / 2];

    QRES_ASSERT(token_name_is_valid(token->name));
    if (sodium_init() < 0) {
        return fault_set(fault, QRES_E_IO, "the system has no random numbers");
    }
    randombytes_buf(random, sizeof random);
    memcpy(secret, TOKEN_PREFIX, sizeof TOKEN_PREFIX);
    (void)sodium_bin2hex(secret + strlen(TOKEN_PREFIX), 2 * sizeof random + 1,
                         random, sizeof random);
    token_hash(secret, token->hash);
    return change_tokens(state, token->name, token, fault);
}

int token_revoke(const char *state, const char *name, struct fault *fault) {
    return change_tokens(state, name, NULL, fault);
}
