/*
 * token_command.c: qres token.
 *
 * Program: qres.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base_json.h"
#include "base_os.h"
#include "change_notes.h"
#include "directories.h"
#include "options.h"
#include "release_guard.h"
#include "replica_backup.h"
#include "row_delivery.h"
#include "state_file.h"
#include "token_table.h"
#include "wall_clock.h"

static void print_token_limits(const struct token *token) {
    static const char *const kinds[] = {SCOPE_DATABASE, SCOPE_STREAM};
    char name[STREAM_NAME_SIZE];

    for (size_t i = 0; i < 2; i++) {
        for (const char *at = token->scope; scope_next(&at, kinds[i], name);) {
            print_visible("%s%s", kinds[i], name);
        }
    }
    if (token->max_series != 0) {
        print_visible(" max-series=%u", (unsigned)token->max_series);
    }
    print_visible("\n");
}

static void print_token_table(const struct token_table *table) {
    int width = (int)strlen("NAME");

    for (size_t i = 0; i < table->count; i++) {
        int size = (int)strlen(table->items[i].name);

        width = size > width ? size : width;
    }
    print_visible("%-*s  ROLE     CREATED     LIMITS\n", width, "NAME");
    for (size_t i = 0; i < table->count; i++) {
        const struct token *token = &table->items[i];

        print_visible("%-*s  %-7s  %s ", width, token->name,
                      token_role_names[token->role],
                      UTC_TEXT(token->created_s, DAY));
        print_token_limits(token);
    }
}

static void print_token_json(const struct token_table *table) {
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_open(&json, "tokens", '[');
    for (size_t i = 0; i < table->count; i++) {
        json_open_compact(&json, NULL, '{');
        token_write_json(&table->items[i], &json);
        json_integer(&json, "created_ms", table->items[i].created_s * 1000);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

static int list_tokens(const char *state, bool as_json, struct fault *fault) {
    struct token_table table = {0};

    if (token_table_read(&table, state, fault) == QRES_OK ||
        fault->result == QRES_E_CHECKSUM) {
        (as_json ? print_token_json : print_token_table)(&table);
    }
    ARRAY_FREE(&table);
    return fault->result;
}

static int create_token(const struct options *options, const char *state,
                        struct token *token, struct fault *fault) {
    char secret[TOKEN_SECRET_SIZE];

    token->role = (enum token_role)(options->role - 1);
    token->max_series = options->max_series;
    token->created_s = wall_clock_s();
    (void)snprintf(token->name, sizeof token->name, "%s", options->operands[1]);
    RETURN_IF_ERROR(token_create(state, token, secret, fault));
    print_visible("%s\n", secret);
    if (!options->quiet) {
        say("created the token %s in %s%s; it cannot be shown again",
            token->name, state,
            row_delivery_has_other_recorder(state)
                ? ""
                : ", where no recorder is running");
    }
    return QRES_OK;
}

static enum exit_code check_token_usage(const struct options *options) {
    const char *action = options->operands[0];
    bool creates = strcmp(action, "create") == 0;
    bool lists = strcmp(action, "list") == 0;

    if ((!creates && !lists && strcmp(action, "revoke") != 0) ||
        options->operand_count != (lists ? 1 : 2)) {
        return say_usage("token", "expected create NAME, list or revoke NAME");
    }
    if (!lists && !token_name_is_valid(options->operands[1])) {
        return say_usage(
            "token", "invalid or reserved name: expected up to 64 ASCII "
                     "letters, digits and . _ @ -, not the token itself; to "
                     "revoke a token file, replace its content and reload");
    }
    if (creates && options->role == 0) {
        return say_usage("token", "create requires --role write, read, "
                                  "operate or full");
    }
    if (!creates && (options->role != 0 || options->limit_count != 0)) {
        return say_usage("token", "only create accepts a role or limits");
    }
    if (options->max_series != 0 && options->role != ROLE_WRITE + 1) {
        return say_usage("token", "--max-series requires --role write");
    }
    return EXIT_CODE_DONE;
}

/* A token that covered nothing would cost its writer's rows. */
static enum exit_code build_scope(const struct options *options,
                                  char scope[SCOPE_SIZE]) {
    for (size_t i = 0; i < options->limit_count; i++) {
        const char *option = options->limits[i].option;
        const char *name = options->limits[i].name;
        bool is_qualified = strchr(name, '@') != strrchr(name, '@');

        if (strpbrk(name, ",*") != NULL || is_qualified ||
            !scope_add(scope,
                       strcmp(option, "stream") == 0 ? SCOPE_STREAM
                                                     : SCOPE_DATABASE,
                       name)) {
            return say_usage(
                "token",
                "invalid --%s value '%.100s': expected one name "
                "without * or @DATABASE@POLICY, and at most %d "
                "bytes in all; repeat the option for further names",
                option, name, SCOPE_SIZE - 1);
        }
    }
    return EXIT_CODE_DONE;
}

/* Whether it has files, but none that a recorder or this command creates. */
static bool is_other_directory(const char *state) {
    struct dir_list files;
    const char *name;
    bool has_files = false;

    (void)dir_list_open(&files, state);
    while ((name = dir_list_next(&files)) != NULL) {
        has_files |= name[0] != '.' && strcmp(name, "lost+found") != 0;
    }
    dir_list_close(&files);
    return has_files && !state_has_recordings(state) &&
           !platform_exists(STATE_PATH(TOKENS_PATH, state));
}

/* Below a user's directory, it is for that user's recorder, even with sudo. */
static int create_state(const char *state, struct fault *fault) {
    struct stat parent;

    if (is_other_directory(state)) {
        return fault_set(
            fault, QRES_E_FOUND,
            "not the state directory of a recorder; select one with --state");
    }
    if (access(state, F_OK) != 0 && errno == ENOENT &&
        state_folder_create(state, fault) == QRES_OK && geteuid() == 0 &&
        stat(STATE_PATH("%s/..", state), &parent) == 0) {
        (void)!lchown(state, parent.st_uid, parent.st_gid);
    }
    return fault->result;
}

static int require_access(const char *state, int mode, struct fault *fault) {
    if (access(state, mode) == 0) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_IO, "%s; %s", strerror(errno),
                     errno == EACCES
                         ? "run the command with sudo"
                         : "select the recorder's directory with --state");
}

/* A revocation leaves `token` without a name. */
static char *describe_change(const char *origin, const char *name,
                             const struct token *token, char *out) {
    if (token->name[0] == '\0') {
        return state_path(out, "%s revoked the token %s", origin, name);
    }
    return state_path(
        out, "%s created the token %s with role=%s%.1000s%s", origin, name,
        token_role_names[token->role], token->scope,
        token->max_series != 0
            ? STATE_PATH(" max-series=%u", (unsigned)token->max_series)
            : "");
}

static int run_token_action(const struct options *options, char *state,
                            struct token *token, struct fault *fault) {
    const char *action = options->operands[0];
    char origin[CHANGE_ORIGIN_SIZE];

    change_notes_origin("qres token", origin);
    if (strcmp(action, "create") == 0) {
        RETURN_IF_ERROR(create_state(state, fault));
    }
    if (strcmp(action, "list") == 0) {
        RETURN_IF_ERROR(require_access(state, X_OK, fault));
        return list_tokens(state, options->json, fault);
    }
    RETURN_IF_ERROR(require_access(state, W_OK | X_OK, fault));
    (void)umask(umask(0) | S_IRWXO);
    RETURN_IF_ERROR(backup_forbid_change(state, fault));
    RETURN_IF_ERROR(directory_owner_adopt(state, fault));
    RETURN_IF_ERROR(strcmp(action, "create") == 0
                        ? create_token(options, state, token, fault)
                        : token_revoke(state, options->operands[1], fault));
    if (!change_notes_add(state,
                          describe_change(origin, options->operands[1], token,
                                          (char[STATE_PATH_SIZE]){0}))) {
        say("warning: the disk is too full for the record of changes");
    }
    row_delivery_notify(state);
    return QRES_OK;
}

enum exit_code run_token(const struct options *options) {
    enum exit_code code = check_token_usage(options);
    struct fault fault = {0};
    struct token token = {0};
    char *state;

    if (code == EXIT_CODE_DONE) {
        code = build_scope(options, token.scope);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    state = state_folder(options->state);
    if (state == NULL) {
        return EXIT_CODE_INTERNAL;
    }
    if (run_token_action(options, state, &token, &fault) != QRES_OK) {
        say("%s: %s", state, fault.reason);
        code = fault_exit_code(fault.result);
    }
    free(state);
    return code;
}
