/*
 * secret_watch.c: refuses or reports the exposed secrets of a recorder.
 *
 * Module: recorder/config. Spec: spec/recorder.md 9.3.
 */
#include "secret_watch.h"

#include <errno.h>

#include "directories.h"
#include "name_lookup.h"
#include "remote_settings.h"
#include "setting_keys.h"
#include "state_file.h"
#include "unprotected.h"

#define TOKEN_SIZE_MIN 16
#define ADVICE_SIZE    (ALERT_TEXT_SIZE - 40) /* follows the name of a key */
#define CLEAR_CAUSE    "clear-text"

/* ---- files -------------------------------------------------------------- */

static bool names_secret(const struct setting_key *key) {
    return strstr(key->name, "token-file") != NULL ||
           strstr(key->name, "key-file") != NULL ||
           strstr(key->name, "secret-file") != NULL ||
           strstr(key->name, "credentials-file") != NULL ||
           strcmp(key->name, "join") == 0 ||
           (key->kind == SETTING_REMOTE &&
            key->offset % REMOTE_OPTION_COUNT == REMOTE_URL);
}

/* Leaves the first problem in `text`. A directory has a secret per site. */
static void examine_path(const char *path, char text[ADVICE_SIZE]) {
    struct dir_list files;
    const char *name;

    if (path == NULL || text[0] != '\0') {
        return;
    }
    if (secret_file_is_exposed(path)) {
        (void)secret_file_advise(path, text, ADVICE_SIZE);
    }
    (void)dir_list_open(&files, path);
    while (text[0] == '\0' && (name = dir_list_next(&files)) != NULL) {
        const char *file = STATE_PATH("%s/%s", path, name);

        if (name[0] != '.' && secret_file_is_exposed(file)) {
            (void)secret_file_advise(file, text, ADVICE_SIZE);
        }
    }
    dir_list_close(&files);
}

/* Whether a file of the key is exposed; `text` then has the remedy. */
static bool find_exposed(const struct settings *settings,
                         const struct setting_key *key,
                         char text[ADVICE_SIZE]) {
    text[0] = '\0';
    if (key->kind == SETTING_TEXT) {
        const void *member = (const char *)settings + key->offset;

        examine_path(*(char *const *)member, text);
    }
    for (size_t i = 0; key->get != NULL && key->get(settings, i) != NULL; i++) {
        examine_path(key->get(settings, i), text);
    }
    for (size_t i = 0;
         key->kind == SETTING_TARGET && i < settings->forward.count; i++) {
        examine_path(settings->forward.targets[i].options[key->offset], text);
    }
    for (const struct remote_setting *at = settings->remotes;
         key->kind == SETTING_REMOTE && at != NULL; at = at->next) {
        if (at->kind == key->offset / REMOTE_OPTION_COUNT) {
            examine_path(at->options[key->offset % REMOTE_OPTION_COUNT], text);
        }
    }
    return text[0] != '\0';
}

bool secrets_check_files(const struct settings *settings) {
    char text[ADVICE_SIZE];
    bool are_private = true;

    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (names_secret(key) && find_exposed(settings, key, text)) {
            news("%s: %s", key->name, text);
            are_private = false;
        }
    }
    return are_private;
}

static void read_token(const char *path, char token[TOKEN_SIZE_MAX + 1],
                       struct fault *fault) {
    size_t size = 0;
    int result =
        secret_file_read_watched(path, (uint8_t *)token, TOKEN_SIZE_MAX, &size);

    if (result == QRES_E_DATA) {
        (void)fault_set(fault, result,
                        "%s: the token file is longer than %d bytes; it must "
                        "contain only the token",
                        path, TOKEN_SIZE_MAX);
    } else if (result != QRES_OK) {
        (void)fault_set(fault, result, "%s: %s", path, strerror(errno));
    } else if (secret_token_extract(token, size) < TOKEN_SIZE_MIN) {
        (void)fault_set(fault, QRES_E_DATA,
                        "%s: invalid token: expected at least 16 printable "
                        "ASCII characters without spaces",
                        path);
    } else {
        return;
    }
    token[0] = '\0';
}

int secrets_read_tokens(const struct settings *settings,
                        struct token_files *files, struct fault *fault) {
    const char *const paths[TOKEN_FILE_COUNT] = {settings->token_file,
                                                 settings->read_token_file,
                                                 settings->write_token_file};

    for (size_t i = 0; i < TOKEN_FILE_COUNT; i++) {
        char *token = files->tokens[i];

        token[0] = '\0';
        if (paths[i] != NULL) {
            read_token(paths[i], token, fault);
        }
        /* Its holders must not gain the rights of the earlier file. */
        for (size_t k = 0; k < i && token[0] != '\0'; k++) {
            if (strcmp(files->tokens[k], token) == 0) {
                files->tokens[k][0] = '\0';
                (void)fault_set(fault, QRES_E_DATA,
                                "%s: the token is the same as that in %s; use "
                                "a different one",
                                paths[i], paths[k]);
            }
        }
    }
    return fault->result;
}

/* ---- servers ------------------------------------------------------------ */

/* The broker, the forwarding targets, then the remotes. False at the end. */
static bool get_login(const struct settings *settings, size_t index,
                      struct clear_login *login) {
    const struct remote_setting *remote = settings->remotes;
    struct remote_server server;
    char reason[REASON_SIZE];

    *login = (struct clear_login){.scheme = NULL};
    if (index == 0) {
        if (settings->mqtt.url != NULL) {
            *login = clear_login_of("mqtt", settings_mqtt_broker(settings));
        }
        return true;
    }
    if (--index < settings->forward.count) {
        *login = forward_target_login(&settings->forward.targets[index]);
        return true;
    }
    for (; index > settings->forward.count && remote != NULL; index--) {
        remote = remote->next;
    }
    if (remote != NULL && remote_settings_resolve(remote, &server, reason) &&
        server.has_clear_login) {
        *login = (struct clear_login){"http", server.address};
    }
    return remote != NULL;
}

bool secrets_check_logins(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    struct clear_login login;
    struct fault fault = {0};

    for (size_t i = 0; get_login(settings, i, &login); i++) {
        if (clear_login_resolve(&login, &fault) != QRES_OK) {
            (void)snprintf(reason, REASON_SIZE, "%s", fault.reason);
            return false;
        }
    }
    return true;
}

/* ---- alerts ------------------------------------------------------------- */

static void look_up_next(struct secret_watch *watch,
                         const struct settings *settings, struct hook *hook) {
    while (get_login(settings, watch->next++, &watch->login)) {
        if (watch->login.scheme != NULL) {
            watch->lookup = name_lookup_start(&watch->login.address);
            return;
        }
    }
    unprotected_end(hook, CLEAR_CAUSE, "The credentials are protected",
                    "no setting exposes credentials in clear text any more");
}

void secret_watch_review(struct secret_watch *watch,
                         const struct settings *settings, struct hook *hook) {
    char text[ADVICE_SIZE];

    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        const char *cause = STATE_PATH("secret:%s", key->name);

        if (names_secret(key) && find_exposed(settings, key, text)) {
            unprotected_raise(hook, cause, "A secret file is exposed", "%s: %s",
                              key->name, text);
        } else {
            unprotected_end(hook, cause, "The secret file is protected",
                            "%s: no file is exposed any more", key->name);
        }
    }
    secret_watch_close(watch);
    look_up_next(watch, settings, hook);
}

void secret_watch_tick(struct secret_watch *watch,
                       const struct settings *settings, struct hook *hook) {
    const struct alert *active;
    struct net_endpoints found;
    struct fault fault = {0};
    const char *error;

    if (watch->lookup == NULL ||
        !name_lookup_poll(watch->lookup, &found, &error)) {
        return;
    }
    name_lookup_release(watch->lookup);
    watch->lookup = NULL;
    active = unprotected_find(hook, CLEAR_CAUSE);
    if (clear_login_check(&watch->login, &found, &fault) != QRES_OK) {
        unprotected_raise(hook, CLEAR_CAUSE, "Credentials lack encryption",
                          "%s", fault.reason);
    } else if (error == NULL || active == NULL ||
               strstr(active->text, watch->login.address.host) == NULL) {
        /* A name server that fails does not end the alert for that name. */
        look_up_next(watch, settings, hook);
    }
}

void secret_watch_close(struct secret_watch *watch) {
    name_lookup_release(watch->lookup);
    *watch = (struct secret_watch){.lookup = NULL};
}
