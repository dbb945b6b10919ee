/*
 * remote_sender.c: the process that sends one notification with libcurl.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md. An error page
 * may quote the URL or the login in any encoding, so no reason quotes one.
 */
#include "remote_target.h"

#include <stdarg.h>
#include <strings.h>
#include <unistd.h>

#include "base_json.h"
#include "curl_client.h"

#define CONNECT_TIMEOUT_S 15L
#define PAUSE_DEFAULT_S   10  /* ntfy names none */
#define PAUSE_MAX_S       900 /* a maintenance page may ask for days */

struct remote_attempt {
    struct remote_request request;
    struct qres_cell payload; /* for e-mail, the part that is still unsent */
    struct curl_client client;
    char refusal[120]; /* the first error line of a mail server */
    bool has_logged_in;
    struct remote_reply reply;
};

static void fail_attempt(struct remote_attempt *attempt, const char *format,
                         ...) PRINTF_LIKE(2, 3);

static void fail_attempt(struct remote_attempt *attempt, const char *format,
                         ...) {
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(attempt->reply.reason, sizeof attempt->reply.reason, format,
                    arguments);
    va_end(arguments);
    attempt->reply.outcome = DELIVERY_FAILED;
}

static const char *name_option(const struct remote_attempt *attempt,
                               enum remote_option option) {
    return remote_settings_key(attempt->request.kind, option)->name;
}

static long read_curl_number(const struct curl_client *client, CURLINFO name) {
    long number = 0;

    (void)client->curl.easy_getinfo(client->handle, name, &number);
    return number;
}

static void explain_connection(struct remote_attempt *attempt, CURLcode code) {
    const struct curl_client *client = &attempt->client;
    int error = (int)read_curl_number(client, CURLINFO_OS_ERRNO);

    /* A server may hang or close the connection because of one message. */
    if (code != CURLE_OPERATION_TIMEDOUT && code != CURLE_GOT_NOTHING) {
        attempt->reply.scope = FAILURE_OF_TARGET;
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION ||
        code == CURLE_SSL_CACERT_BADFILE) {
        fail_attempt(attempt, "%.150s; check the host name and %s",
                     client->error, name_option(attempt, REMOTE_CA_FILE));
    } else if (code == CURLE_COULDNT_RESOLVE_HOST) {
        fail_attempt(
            attempt,
            "cannot resolve the host name; check its spelling and the network");
    } else if (code == CURLE_COULDNT_CONNECT && error != 0) {
        fail_attempt(attempt,
                     "cannot connect: %s; check the host and port, and that "
                     "the server is running",
                     strerror(error));
    } else {
        fail_attempt(attempt,
                     "%s; check the network, and whether this port expects %s",
                     client->curl.easy_strerror(code),
                     remote_types[attempt->request.kind].is_mail
                         ? "smtp:// (usually 587) or smtps:// (usually 465)"
                         : "http:// or https://");
    }
}

/* ---- HTTP --------------------------------------------------------------- */

static void explain_http_status(struct remote_attempt *attempt, long status) {
    if (status == 401 || status == 403) {
        fail_attempt(attempt, "HTTP %ld: access denied; check the URL and %s",
                     status, name_option(attempt, REMOTE_CREDENTIALS_FILE));
        /* A firewall also answers 403, for content that it distrusts. */
        attempt->reply.scope =
            status == 401 ? FAILURE_OF_LOGIN : FAILURE_OF_UNKNOWN;
    } else if (status == 400 || status == 413 || status == 422) {
        fail_attempt(attempt,
                     "HTTP %ld: the server refuses this message; check the "
                     "URL, and which JSON it expects",
                     status);
        attempt->reply.outcome = DELIVERY_REJECTED;
    } else {
        fail_attempt(
            attempt, "HTTP %ld: %s", status,
            status < 400 ? "the server redirects, so nothing was delivered; "
                           "set the final URL"
            : status == 429
                ? "too many requests; wait, or raise the server's limit"
            : status < 500 ? "the server accepts no message here; check the "
                             "path of the URL"
                           : "the server has a problem; see its log");
    }
}

/* Whether the new location is the same path on https://, whatever the port. */
static bool redirects_to_tls(const struct remote_attempt *attempt) {
    static const char secure[] = "https://";
    const struct curl_client *client = &attempt->client;
    const char *url = attempt->request.server.url;
    const char *location = NULL;

    (void)client->curl.easy_getinfo(client->handle, CURLINFO_REDIRECT_URL,
                                    &location);
    if (location == NULL || strncmp(location, secure, strlen(secure)) != 0 ||
        strncmp(url, secure, strlen(secure)) == 0) {
        return false;
    }
    url += strlen("http://");
    location += strlen(secure);
    url += strcspn(url, "/?");
    location += strcspn(location, "/?");
    return strcmp(url + (*url == '/'), location + (*location == '/')) == 0;
}

/* Scripts answer like this after their work, and login pages instead of it. */
static void leave_unconfirmed(struct remote_attempt *attempt, long status,
                              const char *cause) {
    if (attempt->request.accepts_redirect) {
        return;
    }
    fail_attempt(attempt,
                 "HTTP %ld: %s, so the delivery is unconfirmed and is not "
                 "repeated; %scheck the URL and the login",
                 status, cause,
                 attempt->request.kind == REMOTE_WEBHOOK
                     ? "if messages arrive, set webhook-accept-redirect = yes, "
                       "and otherwise "
                     : "");
    attempt->reply.outcome = DELIVERY_UNCONFIRMED;
}

/* Some services confirm in XML, so the first element decides. */
static bool is_web_page(const char *body) {
    static const char *const elements[] = {
        "html", "head",   "body",   "title", "meta", "link", "script", "style",
        "form", "iframe", "center", "table", "div",  "span", "main",   "h1",
        "h2",   "h3",     "font",   "p",     "a",    "b",    "br"};
    bool is_page = strncasecmp(body, "<!doctype html", 14) == 0;

    while (body != NULL && body[0] == '<' &&
           is_byte_in((uint8_t)body[1], "?!")) {
        body = strstr(body, strncmp(body, "<!--", 4) == 0 ? "-->" : ">");
        body = body != NULL ? strchr(body, '<') : NULL;
    }
    for (size_t i = 0; i < sizeof elements / sizeof *elements; i++) {
        size_t size = strlen(elements[i]);

        is_page |=
            body == NULL ||
            (body[0] == '<' && strncasecmp(body + 1, elements[i], size) == 0 &&
             is_byte_in((uint8_t)body[1 + size], "> /\t\r\n"));
    }
    return is_page;
}

/* Slack's API, Textbelt, WeCom, Teams and others refuse with status 200. */
static bool is_refusal(const char *body) {
    static const char *const refusals[][2] = {{"\"ok\"", "false"},
                                              {"\"success\"", "false"},
                                              {"\"status\"", "\"error\""}};
    struct json_scanner scanner = {.input = qres_cell_of(body)};
    struct json_token_member member;

    while (json_token_member(&scanner, &member)) {
        const struct qres_cell value = member.value.span;

        for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++) {
            if (qres_cell_is(member.key, refusals[i][0]) &&
                qres_cell_is(value, refusals[i][1])) {
                return true;
            }
        }
        if (qres_cell_is(member.key, "\"errcode\"") && value.size != 0 &&
            is_byte_in(value.text[0], "-123456789")) {
            return true;
        }
    }
    return strstr(body, "OK (not found)") == body ||
           strstr(body, "Webhook message delivery failed") == body;
}

/* The content type proves nothing: Slack sends its "ok" as text/html. */
static void check_reply(struct remote_attempt *attempt, long status) {
    const struct qres_cell text = qres_line_unmarked(
        (struct qres_cell){attempt->client.body, attempt->client.body_size});
    const char *body = (const char *)text.text;

    body += strspn(body, " \t\r\n");
    if (is_refusal(body)) {
        fail_attempt(
            attempt,
            "HTTP %ld, but the reply is a refusal; copy the URL again, "
            "and check the login and the settings at the service",
            status);
    } else if (is_web_page(body) && attempt->request.kind == REMOTE_WEBHOOK) {
        leave_unconfirmed(attempt, status, "the reply is a web page");
    } else if (is_web_page(body)) { /* no message has arrived, so try again */
        fail_attempt(attempt, "the reply is a web page, such as a login form; "
                              "check the URL and the login");
    }
}

static unsigned read_pause_s(const struct curl_client *client, long status) {
    curl_off_t pause_s = 0;

    if (status == 429 || status == 503) {
        (void)client->curl.easy_getinfo(client->handle, CURLINFO_RETRY_AFTER,
                                        &pause_s);
    }
    if (pause_s <= 0) {
        return status == 429 ? PAUSE_DEFAULT_S : 0;
    }
    return pause_s < PAUSE_MAX_S ? (unsigned)pause_s : PAUSE_MAX_S;
}

static void post_json(struct remote_attempt *attempt) {
    const struct remote_type *type = &remote_types[attempt->request.kind];
    struct curl_client *client = &attempt->client;
    /* A cache must not answer a heartbeat in place of the service. */
    CURLcode code =
        type->write_payload != NULL
            ? curl_client_request(client, "Content-Type: application/json", "",
                                  attempt->payload)
            : curl_client_request(client, "Cache-Control: no-cache", "",
                                  (struct qres_cell){0});
    long status = read_curl_number(client, CURLINFO_RESPONSE_CODE);

    if (code != CURLE_OK) {
        explain_connection(attempt, code);
    } else if (status / 100 == 2) {
        check_reply(attempt, status);
    } else if ((status != 302 && status != 303) ||
               type->write_payload == NULL) {
        explain_http_status(attempt, status);
        attempt->reply.pause_s = read_pause_s(client, status);
    } else if (redirects_to_tls(attempt)) {
        fail_attempt(attempt,
                     "HTTP %ld: the server redirects to https://, so the "
                     "message is lost; change the URL to https://",
                     status);
        attempt->reply.outcome = DELIVERY_UNCONFIRMED;
    } else {
        leave_unconfirmed(attempt, status,
                          "the server redirects, perhaps to a login page");
    }
}

/* ---- SMTP --------------------------------------------------------------- */

static size_t on_mail_wanted(char *out, size_t size, size_t count,
                             void *context) {
    struct qres_cell *rest = context;
    size_t taken = size * count < rest->size ? size * count : rest->size;

    memcpy(out, rest->text, taken);
    *rest = (struct qres_cell){rest->text + taken, rest->size - taken};
    return taken;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's signature */
static size_t on_smtp_line(char *line, size_t size, size_t count,
                           void *context) {
    struct remote_attempt *attempt = context;
    size_t kept = 0;

    while (kept < size * count && kept + 1 < sizeof attempt->refusal &&
           line[kept] >= ' ' && line[kept] <= '~') {
        kept++;
    }
    if (kept >= 3 && memcmp(line, "235", 3) == 0) {
        attempt->has_logged_in = true;
        attempt->refusal[0] = '\0'; /* of a mechanism that libcurl gave up */
    }
    if (attempt->refusal[0] == '\0' && kept != 0 &&
        (line[0] == '4' || line[0] == '5')) {
        memcpy(attempt->refusal, line, kept);
        attempt->refusal[kept] = '\0';
    }
    return size * count;
}

/* The length of "535" or "535 5.7.8" (RFC 3463) at the start of a reply. */
static int measure_status(const char *reply) {
    size_t size = strspn(reply, "0123456789") >= 3 ? 3 : 0;

    if (size != 0 && reply[3] != '\0' && reply[4] == reply[0] &&
        reply[5] == '.') {
        size_t extra = strspn(reply + 4, "0123456789.");

        size += extra <= strlen("5.999.999") ? 1 + extra : 0;
    }
    return (int)size;
}

/* The rest of the reply can repeat the login, so only its status is quoted. */
static void explain_login(struct remote_attempt *attempt) {
    const char *refusal = attempt->refusal;

    if (refusal[0] == '\0') {
        fail_attempt(
            attempt,
            "the server offers no login with a password; check whether it "
            "requires TLS or OAuth, or remove smtp-credentials-file");
    } else {
        fail_attempt(
            attempt, "the server refuses the login with status %.*s; %s",
            measure_status(refusal), refusal,
            refusal[0] == '4'
                ? "this may be temporary, as after too many attempts"
                : "check smtp-credentials-file, and whether the provider "
                  "allows SMTP logins or requires an app password");
    }
    attempt->reply.scope = FAILURE_OF_LOGIN;
}

static bool mentions_greeting(const char *reply) {
    while (*reply != '\0' && strncasecmp(reply, "HELO", 4) != 0 &&
           strncasecmp(reply, "EHLO", 4) != 0) {
        reply++;
    }
    return *reply != '\0';
}

static void explain_refusal(struct remote_attempt *attempt) {
    const char *refusal = attempt->refusal;

    fail_attempt(attempt, "the server replies \"%s\"; %s", refusal,
                 mentions_greeting(refusal)
                     ? "set smtp-hello-name to a name that it accepts"
                 : refusal[0] == '4' ? "this may be temporary"
                 : strstr(refusal, "STARTTLS") != NULL
                     ? "use smtp:// with smtp-ca-file"
                     : "check email, email-from and smtp-credentials-file");
    if (attempt->payload.size != 0) {
        attempt->reply.scope = FAILURE_OF_TARGET;
    } else if (refusal[0] == '5') {
        attempt->reply.outcome = DELIVERY_REJECTED;
    }
}

static bool is_login_error(CURLcode code) {
    return code == CURLE_LOGIN_DENIED || code == CURLE_AUTH_ERROR;
}

static void explain_smtp(struct remote_attempt *attempt, CURLcode code) {
    if (is_login_error(code)) {
        explain_login(attempt);
        return;
    }
    if (code == CURLE_USE_SSL_FAILED) {
        fail_attempt(attempt,
                     "the server does not offer STARTTLS; use smtps://, or "
                     "smtp+insecure:// to accept clear text");
    } else if (attempt->refusal[0] == '\0') {
        explain_connection(attempt, code);
    } else {
        explain_refusal(attempt);
    }
    /* libcurl reports a refused sender or recipient as an error of sending. */
    if (!attempt->has_logged_in && attempt->payload.size != 0 &&
        code != CURLE_SEND_ERROR) {
        attempt->reply.scope = FAILURE_OF_SERVER;
    }
}

/* RFC 5321, section 4.1.3. Connecting a UDP socket sends nothing. */
static void format_own_address(const struct net_address *server,
                               char name[HELLO_NAME_MAX + 1]) {
    struct net_address own = {NET_HOST_IPV4, .host = "127.0.0.1"};
    struct net_endpoints found = {0};

    if (net_address_resolve(server, &found) != NULL) {
        found.count = 0; /* a proxy may know the name */
    }
    for (size_t i = 0; i < found.count; i++) {
        struct net_endpoint local = {.size = sizeof local.v6};
        const struct net_endpoint *peer = &found.list[i];
        int probe = socket(peer->any.sa_family, SOCK_DGRAM, 0);
        bool is_known = probe >= 0 &&
                        connect(probe, &peer->any, peer->size) == 0 &&
                        getsockname(probe, &local.any, &local.size) == 0;

        if (probe >= 0) {
            (void)close(probe);
        }
        if (is_known) {
            net_endpoint_address(&local, &own);
            break;
        }
    }
    (void)snprintf(name, HELLO_NAME_MAX + 1, "[%s%.*s]",
                   own.kind == NET_HOST_IPV6 ? "IPv6:" : "",
                   (int)strcspn(own.host, "%"), own.host);
}

/* libcurl greets with the path of the URL, or else with a short host name. */
static bool set_greeting(struct remote_attempt *attempt) {
    const struct remote_server *server = &attempt->request.server;
    char *name = attempt->request.hello_name;
    char url[sizeof server->url + HELLO_NAME_MAX + 1];
    char host[NET_TEXT_SIZE];

    if (name[0] == '\0' &&
        (gethostname(name, HELLO_NAME_MAX) != 0 || strchr(name, '.') == NULL ||
         strncmp(name, "localhost.", strlen("localhost.")) == 0 ||
         name[strspn(name, REMOTE_WORD_BYTES ".")] != '\0')) {
        format_own_address(&server->address, name);
    }
    net_address_format(&server->address, host);
    (void)snprintf(url, sizeof url, "%.*s://%s/%s",
                   (int)strcspn(server->url, ":"), server->url, host, name);
    return CURL_CLIENT_SET(&attempt->client, URL, url);
}

/*
 * If the user name has a domain, libcurl prefers Kerberos, which needs a
 * ticket, and it never falls back. This tries other mechanisms until the server
 * has judged the password, so a wrong one is sent only once.
 */
static CURLcode log_in_and_send(struct remote_attempt *attempt) {
    static const char *const mechanisms[] = {
        "AUTH=*", "AUTH=DIGEST-MD5;AUTH=CRAM-MD5;AUTH=PLAIN;AUTH=LOGIN",
        "AUTH=NTLM", "AUTH=*"};
    struct curl_client *client = &attempt->client;
    const char *user = client->login.user;
    CURLcode code = CURLE_NOT_BUILT_IN;

    for (size_t i = user != NULL && strpbrk(user, "@\\/") != NULL;
         i < sizeof mechanisms / sizeof *mechanisms &&
         CURL_CLIENT_SET(client, LOGIN_OPTIONS, mechanisms[i]);
         i++) {
        attempt->refusal[0] = '\0';
        code = client->curl.easy_perform(client->handle);
        /* 504: the mechanism is not supported (RFC 4954). */
        if (!is_login_error(code) ||
            (attempt->refusal[0] != '\0' &&
             strncmp(attempt->refusal, "504", 3) != 0)) {
            break;
        }
    }
    return code;
}

static void send_email(struct remote_attempt *attempt) {
    static const long levels[] = {[STARTTLS_NEVER] = CURLUSESSL_NONE,
                                  [STARTTLS_IF_OFFERED] = CURLUSESSL_TRY,
                                  [STARTTLS_REQUIRED] = CURLUSESSL_ALL};
    struct curl_client *client = &attempt->client;
    struct remote_request *request = &attempt->request;
    struct curl_slist *recipients =
        client->curl.slist_append(NULL, request->recipient);
    CURLcode code = CURLE_NOT_BUILT_IN;

    if (recipients != NULL && set_greeting(attempt) &&
        CURL_CLIENT_SET(client, USE_SSL, levels[request->server.starttls]) &&
        CURL_CLIENT_SET(client, USERNAME, client->login.user) &&
        CURL_CLIENT_SET(client, PASSWORD, client->login.password) &&
        CURL_CLIENT_SET(client, MAIL_FROM, request->sender) &&
        CURL_CLIENT_SET(client, MAIL_RCPT, recipients) &&
        CURL_CLIENT_SET(client, UPLOAD, 1L) &&
        CURL_CLIENT_SET(client, READFUNCTION, on_mail_wanted) &&
        CURL_CLIENT_SET(client, READDATA, &attempt->payload) &&
        CURL_CLIENT_SET(client, HEADERFUNCTION, on_smtp_line) &&
        CURL_CLIENT_SET(client, HEADERDATA, attempt)) {
        code = log_in_and_send(attempt);
    }
    if (code != CURLE_OK) {
        explain_smtp(attempt, code);
    }
    client->curl.slist_free_all(recipients);
}

/* ---- the process -------------------------------------------------------- */

static void run_attempt(struct remote_attempt *attempt,
                        const struct mqtt_broker *files) {
    const struct remote_server *server = &attempt->request.server;
    struct curl_client *client = &attempt->client;
    const struct clear_login login = {server->has_clear_login ? "http" : NULL,
                                      server->address};
    struct fault fault = {0};

    if (clear_login_resolve(&login, &fault) != QRES_OK ||
        curl_client_open(client, server->url, files, &fault) != QRES_OK ||
        curl_client_read_login(client, files->credentials_file, "Bearer ",
                               &fault) != QRES_OK) {
        fail_attempt(attempt, "%s", fault.reason);
        return;
    }
    (void)CURL_CLIENT_SET(client, CONNECTTIMEOUT, CONNECT_TIMEOUT_S);
    (void)CURL_CLIENT_SET(client, TIMEOUT, (long)REMOTE_TIMEOUT_S);
    /* A proxy would see the login in clear text. */
    if (server->is_local || server->has_clear_login) {
        (void)CURL_CLIENT_SET(client, NOPROXY, "*");
    }
    if (remote_types[attempt->request.kind].is_mail) {
        send_email(attempt);
    } else {
        post_json(attempt);
    }
}

int remote_sender_run(char **arguments) {
    const struct mqtt_broker files = {
        .credentials_file = arguments[0][0] != '\0' ? arguments[0] : NULL,
        .ca_file = arguments[1][0] != '\0' ? arguments[1] : NULL};
    static struct remote_attempt attempt; /* too large for a small stack */
    uint8_t payload[REMOTE_PAYLOAD_MAX];
    ssize_t written;

    if (fread(&attempt.request, sizeof attempt.request, 1, stdin) != 1 ||
        attempt.request.kind >= REMOTE_KIND_COUNT ||
        attempt.request.server.starttls > STARTTLS_REQUIRED) {
        return 1;
    }
    attempt.reply.outcome = DELIVERY_DONE;
    attempt.payload =
        (struct qres_cell){payload, fread(payload, 1, sizeof payload, stdin)};
    run_attempt(&attempt, &files);
    /* Closing waits for the server, which must not delay the result. */
    written = write(STDIN_FILENO, &attempt.reply, sizeof attempt.reply);
    curl_client_close(&attempt.client);
    return written != (ssize_t)sizeof attempt.reply;
}
