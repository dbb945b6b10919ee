/*
 * secret_watch.h: refuses or reports the exposed secrets of a recorder.
 *
 * Module: recorder/config. Spec: spec/recorder.md 9.3. It covers `join`,
 * the files with URLs, and each key that ends in token-file, key-file,
 * secret-file or credentials-file, so their readers accept exposed files.
 */
#ifndef QRES_HOST_SECRET_WATCH_H
#define QRES_HOST_SECRET_WATCH_H

#include "hook.h"
#include "secret_file.h"
#include "server_url.h"
#include "settings.h"

/* Logs the remedy for each key with an exposed file, and then is false. */
bool secrets_check_files(const struct settings *settings);
/* False if credentials would reach a public address in clear text. Blocks. */
bool secrets_check_logins(const struct settings *settings,
                          char reason[REASON_SIZE]);

/* Reads a token into [size_max + 1] bytes. False after logging an error. */
bool secrets_read_token(const char *path, char *token, size_t size_max);

/* Zeroed is idle. */
struct secret_watch {
    struct name_lookup *lookup; /* of `login`; or NULL */
    struct clear_login login;
    size_t next; /* the server to look up after it */
};

/* Raises and ends the alerts for files, and starts to look up the servers. */
void secret_watch_review(struct secret_watch *watch,
                         const struct settings *settings, struct hook *hook);
/* Once a second: continues the lookups. */
void secret_watch_tick(struct secret_watch *watch,
                       const struct settings *settings, struct hook *hook);
void secret_watch_close(struct secret_watch *watch);

#endif
