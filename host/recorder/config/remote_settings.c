/*
 * remote_settings.c: the settings of notifications by webhook, ntfy and e-mail.
 *
 * Module: recorder/config.
 */
#include "remote_settings.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "body_template.h"
#include "protocol_mqtt.h"
#include "recorder_config_private.h"
#include "secret_file.h"
#include "target_names.h"

#define HIDDEN_PATH "/***"

const struct setting_key *remote_settings_key(enum remote_kind kind,
                                              enum remote_option option) {
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (key->kind == SETTING_REMOTE &&
            key->offset == REMOTE_KEY(kind, option)) {
            return key;
        }
    }
    return NULL;
}

/* Returns whether `problem` is NULL. */
static bool report_remote(enum remote_kind kind, const char *problem,
                          char reason[REASON_SIZE]) {
    if (problem != NULL) {
        (void)snprintf(reason, REASON_SIZE, "invalid %s setting: %s",
                       remote_settings_key(kind, REMOTE_URL)->name, problem);
    }
    return problem == NULL;
}

/* ---- URLs --------------------------------------------------------------- */

/* Returns the problem, or NULL. */
static const char *choose_security(const struct remote_setting *setting,
                                   const struct url_scheme *scheme,
                                   struct remote_server *server) {
    bool has_login = setting->options[REMOTE_CREDENTIALS_FILE] != NULL;
    bool has_ca = setting->options[REMOTE_CA_FILE] != NULL;
    bool accepts_clear_text = strstr(scheme->prefix, URL_INSECURE) != NULL;

    if (scheme->is_secure) {
        return NULL;
    }
    if (remote_types[setting->kind].is_mail && !accepts_clear_text) {
        /* A local relay usually offers a self-signed certificate. */
        server->starttls = has_ca || !server->is_local ? STARTTLS_REQUIRED
                           : has_login                 ? STARTTLS_IF_OFFERED
                                                       : STARTTLS_NEVER;
        return NULL;
    }
    server->has_clear_login =
        has_login && !server->is_local && !accepts_clear_text;
    return has_ca ? "a CA file requires a URL with TLS" : NULL;
}

/* Returns the problem, or NULL. */
static const char *parse_server(const struct remote_setting *setting,
                                const char *text,
                                struct remote_server *server) {
    const struct remote_type *type = &remote_types[setting->kind];
    char host[NET_TEXT_SIZE];
    struct server_url url;

    *server = (struct remote_server){.starttls = STARTTLS_NEVER};
    if (strlen(text) > REMOTE_URL_MAX ||
        !server_url_parse(&url, text, type->schemes)) {
        return strchr(text, '@') == NULL
                   ? type->expected_url
                   : "expected a URL without a user name; put USER:PASSWORD in "
                     "its credentials file";
    }
    if (strcmp(url.path, HIDDEN_PATH) == 0) {
        return "--show has hidden the path of this URL; put it back";
    }
    server->is_local = server_url_is_local(&url);
    if (type->is_mail && server->is_local && !url.has_port &&
        !url.scheme->is_secure) {
        url.address.port = SMTP_RELAY_PORT;
    }
    server->address = url.address;
    net_address_format(&url.address, host);
    (void)snprintf(server->url, sizeof server->url, "%.*s://%s%s",
                   (int)strcspn(url.scheme->prefix, "+:"), url.scheme->prefix,
                   host, url.path);
    (void)snprintf(server->label, sizeof server->label, "%.*s%s",
                   (int)(url.path - text), text,
                   strlen(url.path) > 1 ? HIDDEN_PATH : "");
    if (type->check_path != NULL &&
        !type->check_path(strchr(server->url, '\0') - strlen(url.path),
                          server)) {
        return type->expected_url;
    }
    return choose_security(setting, url.scheme, server);
}

static int read_url_file(const char *path, char *url, size_t capacity,
                         struct fault *fault) {
    size_t size = 0; /* stays 0 for a long file, which then is no URL */
    int result =
        secret_file_read_watched(path, (uint8_t *)url, capacity - 1, &size);
    size_t start;

    if (result != QRES_OK && result != QRES_E_DATA) {
        return fault_set(fault, QRES_E_IO, "cannot read the URL from %.90s: %s",
                         path, strerror(errno));
    }
    while (size != 0 && strchr(" \t\r\n", url[size - 1]) != NULL) {
        size--;
    }
    url[size] = '\0';
    start = strspn(url, "\xef\xbb\xbf \t\r\n"); /* with a byte order mark */
    memmove(url, url + start, size - start + 1);
    return QRES_OK;
}

static int check_server_files(const struct remote_setting *setting,
                              struct fault *fault) {
    const struct mqtt_broker files = {.ca_file =
                                          setting->options[REMOTE_CA_FILE]};
    const char *path = setting->options[REMOTE_CREDENTIALS_FILE];
    struct mqtt_credentials login;

    if (path != NULL) {
        RETURN_IF_ERROR(mqtt_credentials_read(&login, path, fault));
        if (remote_types[setting->kind].is_mail && login.password == NULL) {
            return fault_set(fault, QRES_E_DATA,
                             "expected USER:PASSWORD in %.90s", path);
        }
    }
    return mqtt_broker_check(&files, fault);
}

bool remote_settings_resolve(const struct remote_setting *setting,
                             struct remote_server *server,
                             char reason[REASON_SIZE]) {
    const char *url = setting->options[REMOTE_URL];
    char content[2 * REMOTE_URL_MAX] = "";
    struct fault fault = {0};

    if (check_server_files(setting, &fault) != QRES_OK ||
        (url[0] == '/' &&
         read_url_file(url, content, sizeof content, &fault) != QRES_OK)) {
        return report_remote(setting->kind, fault.reason, reason);
    }
    return report_remote(
        setting->kind,
        parse_server(setting, url[0] == '/' ? content : url, server), reason);
}

bool remote_settings_load_template(const struct remote_setting *setting,
                                   char **text, char reason[REASON_SIZE]) {
    const char *path = setting->options[REMOTE_TEMPLATE_FILE];
    struct fault fault = {0};

    *text = NULL;
    return path == NULL || body_template_load(path, text, &fault) == QRES_OK ||
           setting_refuse(reason, "invalid webhook-template-file", path,
                          fault.reason);
}

const char *remote_settings_shown(const struct remote_setting *setting,
                                  enum remote_option option,
                                  struct remote_server *server) {
    const char *value = setting->options[option];

    if (option != REMOTE_URL || value[0] == '/') {
        return value;
    }
    (void)parse_server(setting, value, server);
    return server->label;
}

/* ---- keys --------------------------------------------------------------- */

struct remote_setting *
remote_settings_find_last(const struct settings *settings,
                          enum remote_kind kind) {
    struct remote_setting *last = NULL;

    for (struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        last = at->kind == kind ? at : last;
    }
    return last;
}

static bool add_remote(struct settings *settings, enum remote_kind kind,
                       const char *url, char reason[REASON_SIZE]) {
    const struct remote_setting added = {.kind = kind};
    struct remote_setting **link = &settings->remotes;
    struct remote_server server;

    if (url[0] != '/' &&
        !report_remote(kind, parse_server(&added, url, &server), reason)) {
        return false;
    }
    for (; *link != NULL; link = &(*link)->next) {
        if (strcmp((*link)->options[REMOTE_URL], url) == 0) {
            return report_remote(kind, "duplicate URL; set it only once",
                                 reason);
        }
    }
    *link = malloc(sizeof added);
    if (*link == NULL) {
        return report_remote(kind, "out of memory", reason);
    }
    **link = added;
    return true;
}

bool remote_settings_put(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]) {
    struct settings *settings = target;
    enum remote_kind kind =
        (enum remote_kind)(key->offset / REMOTE_OPTION_COUNT);
    size_t option = key->offset % REMOTE_OPTION_COUNT;
    struct remote_setting *setting;

    if (option == REMOTE_URL && !add_remote(settings, kind, value, reason)) {
        return false;
    }
    setting = remote_settings_find_last(settings, kind);
    if (setting == NULL || setting->options[option] != NULL) {
        return setting_refuse(reason, "misplaced key", key->name,
                              "put it once after the URL that it applies to");
    }
    if ((key->choices != NULL && !setting_check_choices(key, value, reason)) ||
        (key->check != NULL && !key->check(value, reason))) {
        return false;
    }
    setting->origins[option] = settings->origin;
    return setting_put_text(&setting->options[option], key->name, value,
                            reason);
}

/* The dot-atom form of RFC 5322, which needs no quotes in a header. */
bool email_address_is_valid(const char *text) {
    const char *at =
        text + strspn(text, REMOTE_WORD_BYTES ".!#$%&'*+/=?^`{|}~");

    return at != text && at[0] == '@' && at[1] != '\0' &&
           at[1 + strspn(at + 1, REMOTE_WORD_BYTES ".")] == '\0' &&
           strlen(text) <= EMAIL_ADDRESS_MAX;
}

bool remote_settings_check_email(const char *value, char reason[REASON_SIZE]) {
    return email_address_is_valid(value) ||
           setting_refuse(reason, "invalid e-mail address", value,
                          "expected only NAME@DOMAIN, in ASCII");
}

bool remote_settings_check_hello(const char *value, char reason[REASON_SIZE]) {
    size_t size = strlen(value);

    return (size != 0 && size <= HELLO_NAME_MAX &&
            isalnum((unsigned char)value[value[0] == '[']) &&
            strspn(value, REMOTE_WORD_BYTES ".[]:") == size) ||
           setting_refuse(reason, "invalid smtp-hello-name", value,
                          "expected a host name such as pi.example.org, or an "
                          "address such as [192.0.2.1]");
}

static bool add_recipient(struct string_array *recipients, const char *address,
                          char reason[REASON_SIZE]) {
    for (size_t i = 0; i < recipients->count; i++) {
        if (strcmp(recipients->items[i], address) == 0) {
            return true;
        }
    }
    return remote_settings_check_email(address, reason) &&
           (string_array_add(recipients, address) == QRES_OK ||
            setting_refuse(reason, "cannot add", address, "out of memory"));
}

bool remote_settings_put_email(const struct setting_key *key, void *target,
                               const char *value, char reason[REASON_SIZE]) {
    static const char separators[] = ",; \t";
    struct settings *settings = target;

    (void)key;
    do {
        size_t size = strcspn(value, separators);
        char address[EMAIL_ADDRESS_MAX + 2];

        (void)snprintf(address, sizeof address, "%.*s", (int)size, value);
        if (!add_recipient(&settings->recipients, address, reason)) {
            return false;
        }
        value += size + strspn(value + size, separators);
    } while (*value != '\0');
    return true;
}

const char *remote_settings_get_email(const void *target, size_t index) {
    const struct settings *settings = target;

    return index < settings->recipients.count
               ? settings->recipients.items[index]
               : NULL;
}

/* ---- all of them -------------------------------------------------------- */

bool remote_settings_check(const struct settings *settings,
                           char reason[REASON_SIZE]) {
    bool has_smtp = remote_settings_find_last(settings, REMOTE_SMTP) != NULL;
    size_t count = settings->recipients.count;

    if (has_smtp != (count != 0) ||
        (!has_smtp && settings->email_from != NULL)) {
        (void)snprintf(reason, REASON_SIZE,
                       "e-mail requires a recipient and a mail server: set "
                       "both --email ADDRESS and --smtp smtp://HOST");
        return false;
    }
    if (settings_origin(settings, "heartbeat-interval") != NULL &&
        remote_settings_find_last(settings, REMOTE_HEARTBEAT) == NULL) {
        (void)snprintf(
            reason, REASON_SIZE,
            "heartbeat-interval requires a URL: add --heartbeat URL");
        return false;
    }
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        count += !remote_types[at->kind].is_mail;
    }
    if (count > REMOTE_TARGET_MAX) {
        (void)snprintf(reason, REASON_SIZE,
                       "ntfy, webhook, email and heartbeat name %zu targets; "
                       "the limit is %d",
                       count, REMOTE_TARGET_MAX);
        return false;
    }
    return target_names_check(settings, reason);
}

bool remote_settings_check_files(const struct settings *settings,
                                 char reason[REASON_SIZE]) {
    struct remote_server server;

    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        char *template;

        if (!remote_settings_resolve(at, &server, reason) ||
            !remote_settings_load_template(at, &template, reason)) {
            return false;
        }
        free(template);
    }
    return true;
}

void remote_settings_free(struct settings *settings) {
    while (settings->remotes != NULL) {
        struct remote_setting *setting = settings->remotes;

        settings->remotes = setting->next;
        for (unsigned i = 0; i < REMOTE_OPTION_COUNT; i++) {
            free(setting->options[i]);
        }
        free(setting);
    }
    string_array_free(&settings->recipients);
}
