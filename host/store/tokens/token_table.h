/*
 * token_table.h: the named tokens of a state directory.
 *
 * Module: store/tokens. Spec: spec/tokens.md 2.
 */
#ifndef QRES_HOST_TOKEN_TABLE_H
#define QRES_HOST_TOKEN_TABLE_H

#include "fault.h"
#include "scope.h"

#define TOKENS_PATH       "%s/tokens"
#define TOKEN_COUNT_MAX   1000
#define TOKEN_NAME_SIZE   65
#define TOKEN_HASH_SIZE   65 /* in hexadecimal, and terminated */
#define TOKEN_PREFIX      "qrt_"
#define TOKEN_SECRET_SIZE (sizeof TOKEN_PREFIX + 48)

/* The callers that have no named token. */
#define TOKEN_LOCAL_ADMIN "local-admin"
#define TOKEN_LOCAL_USER  "local-user"

enum token_role { ROLE_WRITE, ROLE_READ, ROLE_OPERATE, ROLE_FULL, ROLE_COUNT };

extern const char *const token_role_names[ROLE_COUNT];

struct token {
    char name[TOKEN_NAME_SIZE];
    char hash[TOKEN_HASH_SIZE]; /* of its secret */
    enum token_role role;
    uint32_t max_series; /* 0: no quota */
    int64_t created_s;
    char scope[SCOPE_SIZE];
};

ARRAY_STRUCT(token_table, struct token);

void token_hash(const char *secret, char hash[TOKEN_HASH_SIZE]);
/* False also for the names of the token files and of local users. */
bool token_name_is_valid(const char *name);

struct json;
/* Adds its name, role and limits to the open JSON object. */
void token_write_json(const struct token *token, struct json *json);

/*
 * Fills an empty table, which the caller frees. A missing file has no tokens.
 * Returns 0, QRES_E_IO, QRES_E_MEMORY, or QRES_E_CHECKSUM with the intact ones.
 */
int token_table_read(struct token_table *table, const char *state,
                     struct fault *fault);

/*
 * Both change the file durably, under a lock, and drop its damaged lines. The
 * first draws a secret and sets the hash. They return 0, QRES_E_EXISTS or
 * QRES_E_FOUND for the name, QRES_E_LIMIT, QRES_E_IO or QRES_E_MEMORY.
 */
int token_create(const char *state, struct token *token,
                 char secret[TOKEN_SECRET_SIZE], struct fault *fault);
int token_revoke(const char *state, const char *name, struct fault *fault);

#endif
