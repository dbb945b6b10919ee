/*
 * remote_settings.h: the settings of notifications by webhook, ntfy and e-mail.
 *
 * Module: recorder/config. The path of a URL is a secret, so no message quotes
 * a URL. A function that returns false writes the reason.
 */
#ifndef QRES_HOST_REMOTE_SETTINGS_H
#define QRES_HOST_REMOTE_SETTINGS_H

#include "remote_kinds.h"
#include "setting_keys.h"

#define REMOTE_TARGET_MAX 14 /* URLs and recipients together */

/* A kind has an option if the table of keys has a row for the pair. */
enum remote_option {
    REMOTE_URL, /* or the absolute path of a file that contains it */
    REMOTE_CREDENTIALS_FILE,
    REMOTE_CA_FILE,
    REMOTE_NAME,
    REMOTE_TEMPLATE_FILE,
    REMOTE_ACCEPT_REDIRECT,
    REMOTE_HELLO_NAME,
    REMOTE_GROUP,
    REMOTE_OPTION_COUNT
};

/* The `offset` in the table of keys. */
#define REMOTE_KEY(kind, option)                                               \
    ((size_t)(kind)*REMOTE_OPTION_COUNT + (size_t)(option))

/* One server, in a list. */
struct remote_setting {
    struct remote_setting *next;
    enum remote_kind kind;
    char *options[REMOTE_OPTION_COUNT]; /* or NULL */
    struct setting_origin origins[REMOTE_OPTION_COUNT];
};

/* NULL if the kind lacks this option. */
const struct setting_key *remote_settings_key(enum remote_kind kind,
                                              enum remote_option option);
/* NULL if no server of this kind is set. */
struct remote_setting *
remote_settings_find_last(const struct settings *settings,
                          enum remote_kind kind);
/* The value of an option as it may be printed, which may be in `server`. */
const char *remote_settings_shown(const struct remote_setting *setting,
                                  enum remote_option option,
                                  struct remote_server *server);
/* Reads the file with the URL, if there is one, and checks the other files. */
bool remote_settings_resolve(const struct remote_setting *setting,
                             struct remote_server *server,
                             char reason[REASON_SIZE]);

/* Sets `text` to the checked template, which the caller frees, or to NULL. */
bool remote_settings_load_template(const struct remote_setting *setting,
                                   char **text, char reason[REASON_SIZE]);

bool email_address_is_valid(const char *text);

/* For the table of keys. */
bool remote_settings_put(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]);
bool remote_settings_put_email(const struct setting_key *key, void *target,
                               const char *value, char reason[REASON_SIZE]);
const char *remote_settings_get_email(const void *target, size_t index);
bool remote_settings_check_email(const char *value, char reason[REASON_SIZE]);
bool remote_settings_check_hello(const char *value, char reason[REASON_SIZE]);

/* Whether the keys fit together. */
bool remote_settings_check(const struct settings *settings,
                           char reason[REASON_SIZE]);
/* Whether the files can be used, before a start or a reload. */
bool remote_settings_check_files(const struct settings *settings,
                                 char reason[REASON_SIZE]);
void remote_settings_free(struct settings *settings);

#endif
