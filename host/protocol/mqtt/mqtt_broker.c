/*
 * mqtt_broker.c: the address of a broker, and the files needed to log in.
 *
 * Module: protocol/mqtt.
 */
#include "fault.h"
#include "protocol_mqtt.h"
#include "secret_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static bool parse_authority(struct mqtt_url *url, const char *text) {
    char address[NET_TEXT_SIZE + 8];
    size_t size = strcspn(text, "/");
    const char *bracket = memchr(text, ']', size);
    size_t host_end = bracket == NULL ? 0 : (size_t)(bracket - text);
    const char *port = url->is_secure ? ":8883" : ":1883";

    if (size >= NET_TEXT_SIZE ||
        (text[size] == '/' && text[size + 1] != '\0')) {
        return false;
    }
    if (memchr(text + host_end, ':', size - host_end) != NULL) {
        port = "";
    }
    (void)snprintf(address, sizeof address, "%.*s%s", (int)size, text, port);
    return net_address_parse(&url->address, address, 0) &&
           url->address.kind != NET_HOST_NONE && url->address.port != 0;
}

int mqtt_url_parse(struct mqtt_url *url, const char *text,
                   struct fault *fault) {
    if (strchr(text, '@') != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "it contains a user name or password, which other "
                         "users could read; put USER:PASSWORD in a file and "
                         "set mqtt-credentials-file");
    }
    url->is_secure = strncasecmp(text, "mqtts://", 8) == 0;
    url->accepts_clear_text = strncasecmp(text, "mqtt+insecure://", 16) == 0;
    if ((!url->is_secure && !url->accepts_clear_text &&
         strncasecmp(text, "mqtt://", 7) != 0) ||
        !parse_authority(url, strstr(text, "://") + 3)) {
        return fault_set(fault, QRES_E_ARG,
                         "expected mqtt://HOST[:PORT] or mqtts://HOST[:PORT], "
                         "as in mqtt://localhost:1883");
    }
    return QRES_OK;
}

bool mqtt_credentials_parse(struct mqtt_credentials *credentials, size_t size) {
    char *text = credentials->text;
    char *end;

    if (size > MQTT_CREDENTIALS_SIZE_MAX || memchr(text, 0, size) != NULL) {
        return false;
    }
    text[size] = '\0';
    while (size != 0 && strchr(" \t\r\n", text[size - 1]) != NULL) {
        size--;
    }
    text[size + strcspn(text + size, "\r\n")] = '\0'; /* before blank lines */
    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0; /* byte order mark */
    end = text + strcspn(text, strchr(text, '\n') != NULL ? "\r\n" : ":");
    credentials->user = text;
    credentials->password =
        *end == '\0' ? NULL : end + (strncmp(end, "\r\n", 2) == 0 ? 2 : 1);
    /* A password may end with a blank, but a token does not. */
    while (credentials->password == NULL && end != text &&
           (end[-1] == ' ' || end[-1] == '\t')) {
        end--;
    }
    *end = '\0';
    return mqtt_text_is_valid(text) &&
           (credentials->password == NULL ||
            strchr(credentials->password, '\n') == NULL);
}

static int refuse_file(const char *kind, const char *path,
                       struct fault *fault) {
    return fault_set(fault, QRES_E_IO,
                     "cannot read the %s %.90s: %s; check its path and "
                     "permissions",
                     kind, path, strerror(errno));
}

int mqtt_credentials_read(struct mqtt_credentials *credentials,
                          const char *path, struct fault *fault) {
    size_t size = 0;
    int result = secret_file_read_watched(path, (uint8_t *)credentials->text,
                                          sizeof credentials->text, &size);

    if (result == QRES_E_FOUND || result == QRES_E_IO) {
        return refuse_file("credentials file", path, fault);
    }
    if (result != QRES_OK || !mqtt_credentials_parse(credentials, size)) {
        return fault_set(
            fault, QRES_E_DATA,
            "invalid credentials file %.90s: expected one line "
            "USER:PASSWORD, the two on separate lines, or an HTTP token",
            path);
    }
    return QRES_OK;
}

int mqtt_broker_check(const struct mqtt_broker *broker, struct fault *fault) {
    const char *const files[][2] = {{"CA file", broker->ca_file},
                                    {"certificate file", broker->cert_file},
                                    {"key file", broker->key_file}};
    struct mqtt_credentials credentials;

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        if (files[i][1] != NULL && access(files[i][1], R_OK) != 0) {
            return refuse_file(files[i][0], files[i][1], fault);
        }
    }
    return broker->credentials_file == NULL
               ? QRES_OK
               : mqtt_credentials_read(&credentials, broker->credentials_file,
                                       fault);
}
