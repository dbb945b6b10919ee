/*
 * curl_client.c: a connection through libcurl, which is loaded on demand.
 *
 * Module: protocol/client.
 */
#include "curl_client.h"

#include <stdio.h>

#include "base64.h"
#include "fault.h"

/* ---- loading libcurl ---------------------------------------------------- */

#ifdef __APPLE__
#define LIBRARY_NAME "libcurl.4.dylib"
#else
#define LIBRARY_NAME "libcurl.so.4"
#endif

#define FIND(name)                                                             \
    has_all &= shared_library_find(handle, "curl_" #name, &library->name);

/*
 * Linking libcurl would load it into every recorder. Returns 0 or QRES_E_FOUND.
 * The library is never unloaded. Not thread-safe.
 */
static int curl_library_load(struct curl_library *library,
                             struct fault *fault) {
    void *handle = dlopen(LIBRARY_NAME, RTLD_NOW | RTLD_NODELETE);
    bool has_all = true;

    if (handle == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "%.140s; install the package libcurl4", dlerror());
    }
    CURL_LIBRARY_CALLS(FIND)
    (void)dlclose(handle);
    return has_all && library->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_FOUND,
                           LIBRARY_NAME
                           " is incompatible; install version 7.66 or later");
}

/* ---- the connection ----------------------------------------------------- */

static size_t on_response_body(char *bytes, size_t size, size_t count,
                               void *context) {
    struct curl_client *client = context;
    size_t room = CURL_CLIENT_BODY_MAX - client->body_size;
    size_t kept = size * count < room ? size * count : room;

    memcpy(client->body + client->body_size, bytes, kept);
    client->body_size += kept;
    client->body[client->body_size] = '\0';
    return size * count;
}

static bool set_security(const struct curl_client *client,
                         const struct mqtt_broker *files) {
    if (files->ca_file != NULL) { /* not every TLS library has a directory */
        (void)CURL_CLIENT_SET(client, CAPATH, (const char *)NULL);
    }
    return CURL_CLIENT_SET(client, FOLLOWLOCATION, 0L) &&
           CURL_CLIENT_SET(client, SSL_VERIFYPEER, 1L) &&
           CURL_CLIENT_SET(client, SSL_VERIFYHOST, 2L) &&
           CURL_CLIENT_SET(client, SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           (files->ca_file == NULL ||
            CURL_CLIENT_SET(client, CAINFO, files->ca_file)) &&
           (files->cert_file == NULL ||
            (CURL_CLIENT_SET(client, SSLCERT, files->cert_file) &&
             CURL_CLIENT_SET(client, SSLKEY, files->key_file)));
}

int curl_client_open(struct curl_client *client, const char *url,
                     const struct mqtt_broker *files, struct fault *fault) {
    RETURN_IF_ERROR(curl_library_load(&client->curl, fault));
    /* NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): it was loaded */
    client->handle = client->curl.easy_init();
    if (client->handle != NULL && CURL_CLIENT_SET(client, URL, url) &&
        set_security(client, files) &&
        CURL_CLIENT_SET(client, USERAGENT, "qresd/" QRES_VERSION_TEXT) &&
        CURL_CLIENT_SET(client, NOSIGNAL, 1L) &&
        CURL_CLIENT_SET(client, ERRORBUFFER, client->error) &&
        CURL_CLIENT_SET(client, WRITEFUNCTION, on_response_body) &&
        CURL_CLIENT_SET(client, WRITEDATA, client)) {
        return QRES_OK;
    }
    return fault_set(
        fault, QRES_E_STATE,
        "cannot configure libcurl; install a version with TLS support");
}

void curl_client_close(struct curl_client *client) {
    if (client->handle != NULL) {
        client->curl.easy_cleanup(client->handle);
    }
}

/* ---- requests ----------------------------------------------------------- */

static void format_basic(struct curl_client *client) {
    static const char start[] = "Authorization: Basic ";
    char *digits = client->authorization + strlen(start);
    char pair[MQTT_CREDENTIALS_SIZE_MAX + 1];
    size_t size;

    (void)snprintf(pair, sizeof pair, "%s:%s", client->login.user,
                   client->login.password);
    memcpy(client->authorization, start, sizeof start);
    base64_encode(qres_cell_of(pair), (uint8_t *)digits);
    for (size = BASE64_ENCODED_SIZE(strlen(pair)); size % 4 != 0; size++) {
        digits[size] = '=';
    }
    digits[size] = '\0';
}

int curl_client_read_login(struct curl_client *client, const char *path,
                           const char *prefix, struct fault *fault) {
    const struct mqtt_credentials *login = &client->login;

    if (path == NULL ||
        mqtt_credentials_read(&client->login, path, fault) != QRES_OK) {
        return fault->result;
    }
    if (login->password != NULL) {
        format_basic(client);
    } else {
        (void)snprintf(client->authorization, sizeof client->authorization,
                       "Authorization: %s%s",
                       strchr(login->user, ' ') != NULL ? "" : prefix,
                       login->user);
    }
    return QRES_OK;
}

CURLcode curl_client_request(struct curl_client *client, const char *type,
                             const char *encoding, struct qres_cell body) {
    const char *const lines[] = {type, encoding, client->authorization,
                                 "Expect:", "Accept:"};
    struct curl_slist *headers = NULL;
    CURLcode code = CURLE_OUT_OF_MEMORY;
    bool is_ready = true;

    for (size_t i = 0; i < sizeof lines / sizeof *lines && is_ready; i++) {
        if (lines[i][0] != '\0') {
            struct curl_slist *longer =
                client->curl.slist_append(headers, lines[i]);

            is_ready = longer != NULL;
            headers = is_ready ? longer : headers;
        }
    }
    client->body[0] = '\0';
    client->body_size = 0;
    client->error[0] = '\0';
    if (is_ready && CURL_CLIENT_SET(client, HTTPHEADER, headers) &&
        CURL_CLIENT_SET(client, POSTFIELDSIZE, (long)body.size) &&
        (body.text != NULL ? CURL_CLIENT_SET(client, POSTFIELDS, body.text)
                           : CURL_CLIENT_SET(client, HTTPGET, 1L))) {
        code = client->curl.easy_perform(client->handle);
    }
    client->curl.slist_free_all(headers);
    return code;
}
