/*
 * remote_kinds.c: the URLs and payloads of ntfy, webhooks and e-mail.
 *
 * Module: recorder/payload. Spec: spec/notification-targets.md. Titles and
 * messages quote devices, so no receiver may interpret any part of them.
 */
#include "remote_kinds.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base64.h"
#include "base_json.h"
#include "utf8.h"
#include "wall_clock.h"

#define TITLE_SIZE (NOTIFICATION_TITLE_SIZE + 16)
#define CHAT_SIZE  2000 /* the limit of Discord */

#define MAIL_LINE_MAX    76
#define ENCODED_WORD_MAX 39 /* bytes, which fit a line after "Subject: " */

#define ZERO_WIDTH_SPACE "\xe2\x80\x8b"
#define WIDE_LESS_THAN   "\xef\xbc\x9c"

enum { PRIORITY_DEFAULT = 3, PRIORITY_HIGH = 4 };

const char *notification_name_site(const struct notification *notification,
                                   char out[NOTIFICATION_MESSAGE_SIZE]) {
    static const char start[] = "\n" NOTIFICATION_SITE_LABEL;
    const char *message = notification->message;
    size_t size;

    if (notification->site == NULL || strstr(message, start) != NULL) {
        return message;
    }
    size = utf8_prefix_size((const uint8_t *)message, strlen(message),
                            NOTIFICATION_MESSAGE_SIZE - sizeof start -
                                strlen(notification->site));
    memmove(out, message, size);
    (void)snprintf(out + size, NOTIFICATION_MESSAGE_SIZE - size, "%s%s", start,
                   notification->site);
    return out;
}

/* Good news is never more urgent than usual. Returns 0 without a priority. */
static unsigned choose_urgency(const struct notification *notification) {
    return notification_is_relief(notification) &&
                   notification->priority > PRIORITY_DEFAULT
               ? PRIORITY_DEFAULT
               : notification->priority;
}

/* ---- e-mail ------------------------------------------------------------- */

/* NOLINTNEXTLINE(readability-non-const-parameter): the table's signature */
static bool has_no_path(char *path, struct remote_server *server) {
    (void)server;
    return strlen(path) <= 1;
}

/* RFC 2047. A word contains whole characters. */
static void write_encoded_words(const char *text, const char *separator,
                                FILE *out) {
    struct qres_cell rest = qres_cell_of(text);

    while (rest.size != 0) {
        uint8_t digits[BASE64_ENCODED_SIZE(ENCODED_WORD_MAX) + 1] = {0};
        size_t size = utf8_prefix_size(rest.text, rest.size, ENCODED_WORD_MAX);

        size += size == 0;
        base64_encode((struct qres_cell){rest.text, size}, digits);
        rest = (struct qres_cell){rest.text + size, rest.size - size};
        (void)fprintf(out, "=?UTF-8?B?%s%.*s?=%s", (const char *)digits,
                      (int)((3 - size % 3) % 3),
                      "==", rest.size != 0 ? separator : "");
    }
}

static bool needs_encoding(const char *text) {
    size_t size = 0;

    while (text[size] >= ' ' && text[size] <= '~') {
        size++;
    }
    return text[size] != '\0' || strstr(text, "=?") != NULL;
}

static void write_subject(const char *title, FILE *out) {
    static const char name[] = "Subject: ";

    (void)fputs(name, out);
    if (!needs_encoding(title) &&
        strlen(name) + strlen(title) <= MAIL_LINE_MAX) {
        (void)fputs(title, out);
    } else {
        write_encoded_words(title, "\r\n ", out);
    }
    (void)fputs("\r\n", out);
}

/* RFC 2045, section 6.7. No line starts with a dot, which SMTP interprets. */
static void write_quoted_printable(const char *text, FILE *out) {
    int column = 0;

    for (const uint8_t *at = (const uint8_t *)text; *at != '\0'; at++) {
        bool is_last = at[1] == '\n' || at[1] == '\0';

        if (*at == '\n') {
            (void)fputs("\r\n", out);
            column = 0;
            continue;
        }
        if (column > MAIL_LINE_MAX - (int)strlen("=XX=")) {
            (void)fputs("=\r\n", out);
            column = 0;
        }
        if (*at < ' ' || *at > '~' || *at == '=' || (*at == ' ' && is_last) ||
            (*at == '.' && column == 0)) {
            column += fprintf(out, "=%02X", *at);
        } else {
            column += fprintf(out, "%c", *at);
        }
    }
    (void)fputs("\r\n", out);
}

/* RFC 2156 defines Importance. X-Priority counts from 1, the highest. */
static void write_importance(unsigned urgency, FILE *out) {
    if (urgency != 0 && urgency != PRIORITY_DEFAULT) {
        (void)fprintf(out, "Importance: %s\r\nX-Priority: %u\r\n",
                      urgency > PRIORITY_DEFAULT ? "high" : "low", 6 - urgency);
    }
}

/* The list of a mailbox shows the sender, so that tells sites apart. */
static void write_sender(const char *address, const char *site, FILE *out) {
    if (site != NULL && needs_encoding(site)) {
        (void)fputs("From: QRES\r\n ", out);
        write_encoded_words(site, "\r\n ", out);
        (void)fprintf(out, "\r\n <%s>\r\n", address);
    } else if (site != NULL && site[0] != '\0') {
        (void)fprintf(out, "From: \"QRES %s\"\r\n <%s>\r\n", site, address);
    } else {
        (void)fprintf(out, "From: QRES <%s>\r\n", address);
    }
}

/* Mailboxes drop a second message with one ID: a retry, but not a reminder. */
static void write_email(const struct remote_request *request,
                        const struct notification *notification, FILE *out) {
    const char *domain = strchr(request->sender, '@');
    time_t time_s =
        (time_t)(notification->repeat == 0 ? notification->time_ms / 1000
                                           : wall_clock_s());
    struct tm local = {0};
    char date[64] = "";

    (void)localtime_r(&time_s, &local);
    (void)strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S %z", &local);
    (void)fprintf(out, "Date: %s\r\n", date);
    write_sender(request->sender, notification->site, out);
    (void)fprintf(out, "To: %s\r\n", request->recipient);
    write_subject(notification->title, out);
    (void)fprintf(out, "Message-ID: <%016" PRIx64 ".%u.qres%s>\r\n",
                  notification->id, notification->repeat, domain);
    if (notification->alert_id != 0) {
        (void)fprintf(out, "References: <%016" PRIx64 ".alert.qres%s>\r\n",
                      notification->alert_id, domain);
    }
    write_importance(choose_urgency(notification), out);
    (void)fputs("Auto-Submitted: auto-generated\r\n"
                "MIME-Version: 1.0\r\n"
                "Content-Type: text/plain; charset=utf-8\r\n"
                "Content-Transfer-Encoding: quoted-printable\r\n\r\n",
                out);
    write_quoted_printable(notification->message, out);
    if (notification->link != NULL) {
        write_quoted_printable(notification->link, out);
    }
}

/* ---- ntfy --------------------------------------------------------------- */

/* ntfy accepts JSON only at its root, with the topic in the body. */
static bool extract_topic(char *path, struct remote_server *server) {
    const char *query = path + strcspn(path, "?");
    size_t end = (size_t)(query - path) - (query != path && query[-1] == '/');
    size_t start = end;

    while (start != 0 && path[start - 1] != '/') {
        start--;
    }
    if (start == end || end - start >= sizeof server->topic ||
        strspn(path + start, REMOTE_WORD_BYTES) != end - start) {
        return false;
    }
    memcpy(server->topic, path + start, end - start);
    memmove(path + start, query, strlen(query) + 1);
    return true;
}

/* The server decodes RFC 2047 in a title, even if it arrives as JSON. */
static void write_ntfy_title(const char *title, struct json *json) {
    char encoded[2 * TITLE_SIZE] = "";
    FILE *out = strstr(title, "=?") != NULL
                    ? fmemopen(encoded, sizeof encoded - 1, "w")
                    : NULL;

    if (out != NULL) {
        write_encoded_words(title, " ", out);
        (void)fclose(out);
        title = encoded;
    }
    json_text(json, "title", title);
}

static bool has_end_title(const struct notification *notification) {
    return strstr(notification->title, TITLE_RULE_ENDED) != NULL ||
           strstr(notification->title, TITLE_ALERT_ENDED) != NULL ||
           strstr(notification->title, TITLE_STILL_FIRING) != NULL ||
           strstr(notification->title, TITLE_CORRECTION) != NULL;
}

static bool ends_without_recovery(const struct notification *notification) {
    bool is_found = has_end_title(notification);

    for (size_t i = 0; i < notification->part_count; i++) {
        is_found |= has_end_title(notification->parts[i].latest);
    }
    return is_found;
}

static void write_ntfy(const struct remote_request *request,
                       const struct notification *notification, FILE *out) {
    /* A shared message has the kind of its first part. */
    bool is_good = notification_is_relief(notification) ||
                   notification->class == NOTIFY_NOTICE ||
                   (strcmp(notification->kind, "watching") == 0 &&
                    strstr(notification->title, TITLE_ALL_WELL) != NULL &&
                    notification->part_count <= 1);
    bool is_urgent = !is_good && notification->class != NOTIFY_INCIDENT;
    struct json json = {.to = out};
    char message[NOTIFICATION_MESSAGE_SIZE];

    json_open_compact(&json, NULL, '{');
    json_text(&json, "topic", request->server.topic);
    write_ntfy_title(notification->title, &json);
    json_text(&json, "message", notification_name_site(notification, message));
    if (notification->link != NULL) {
        json_text(&json, "click", notification->link);
    }
    /* The key overrides the priority in the user's URL. */
    if (notification->priority != 0) {
        json_count(&json, "priority", choose_urgency(notification));
    } else if (notification_is_relief(notification) ||
               strstr(request->server.url, "priority=") == NULL) {
        json_count(&json, "priority",
                   is_urgent ? PRIORITY_HIGH : PRIORITY_DEFAULT);
    }
    json_open(&json, "tags", '[');
    json_text(&json, NULL,
              is_good && !notification->leaves_active &&
                      !ends_without_recovery(notification)
                  ? "white_check_mark"
                  : "warning");
    json_close(&json, ']');
    json_close(&json, '}');
}

/* ---- webhook ------------------------------------------------------------ */

const char *chat_replace_markup(const char *at) {
    return *at == '<'                   ? WIDE_LESS_THAN
           : *at == '@'                 ? "@" ZERO_WIDTH_SPACE
           : *at == ']' && at[1] == '(' ? "]" ZERO_WIDTH_SPACE
                                        : NULL;
}

static void format_chat(const struct notification *notification,
                        char out[CHAT_SIZE]) {
    char text[TITLE_SIZE + NOTIFICATION_MESSAGE_SIZE];
    const char *link = notification->link;
    size_t room = CHAT_SIZE - (link != NULL ? 1 + strlen(link) : 0);
    size_t size = 0;

    (void)snprintf(text, sizeof text, "%s\n%s", notification->title,
                   notification->message);
    for (const char *at = text; *at != '\0' && size + 5 <= room; at++) {
        const char same[] = {*at, '\0'};
        const char *safe = chat_replace_markup(at);

        size += (size_t)snprintf(out + size, CHAT_SIZE - size, "%s",
                                 safe != NULL ? safe : same);
    }
    if (link != NULL) {
        (void)snprintf(out + size, CHAT_SIZE - size, "\n%s", link);
    }
}

void notification_write_id(struct json *json, const char *key, uint64_t id) {
    char digits[17];

    (void)snprintf(digits, sizeof digits, "%016" PRIx64, id);
    json_text(json, key, id != 0 ? digits : NULL);
}

void notification_write_extras(const struct notification *notification,
                               struct json *json) {
    if (notification->rule != NULL) {
        json_text(json, "rule", notification->rule);
    }
    if (notification->priority != 0) {
        json_count(json, "rule_priority", notification->priority);
    }
    if (notification->link != NULL) {
        json_text(json, "link", notification->link);
    }
}

void notification_write_time(struct json *json, const char *key,
                             int64_t time_ms) {
    char time[40];

    wall_clock_format_us((uint64_t)time_ms * 1000, 3, time);
    json_text(json, key, time);
}

static void write_webhook_parts(const struct notification *notification,
                                struct json *json) {
    json_open(json, "alerts", '[');
    for (size_t i = 0; i < notification->part_count; i++) {
        const struct notification_part *part = &notification->parts[i];
        const struct notification *latest = part->latest;

        json_open(json, NULL, '{');
        notification_write_id(json, "part_id", part->id);
        notification_write_id(json, "alert_id", latest->alert_id);
        json_text(json, "rule", latest->rule);
        json_text(json, "kind", latest->kind);
        json_text(json, "stream", latest->stream);
        json_text(json, "series", latest->series);
        json_text(json, "state", part->is_active ? "active" : "ended");
        json_bool(json, "is_flapping", part->is_flapping);
        json_count(json, "excursions", part->excursion_count);
        json_count(json, "repeat", latest->repeat);
        notification_write_time(json, "time", latest->time_ms);
        notification_write_time(json, "first_time",
                                part->excursion_count != 0 ? part->first_ms
                                                           : latest->time_ms);
        json_text(json, "worst", part->worst[0] != '\0' ? part->worst : NULL);
        json_close(json, '}');
    }
    json_close(json, ']');
}

/* Receivers give the keys id, type and priority meanings of their own. */
static void write_webhook(const struct remote_request *request,
                          const struct notification *notification, FILE *out) {
    struct json json = {.to = out};
    char chat[CHAT_SIZE] = "";

    (void)request;
    format_chat(notification, chat);
    json_open_compact(&json, NULL, '{');
    notification_write_id(&json, "notification_id", notification->id);
    notification_write_id(&json, "alert_id", notification->alert_id);
    notification_write_time(&json, "time", notification->time_ms);
    json_text(&json, "kind", notification->kind);
    json_bool(&json, "is_end", notification->is_end);
    json_count(&json, "repeat", notification->repeat);
    json_text(&json, "stream", notification->stream);
    json_text(&json, "series", notification->series);
    json_text(&json, "title", notification->title);
    json_text(&json, "message", notification->message);
    json_text(&json, "body", notification->message); /* Apprise */
    json_text(&json, "text", chat);                  /* Slack, Mattermost */
    json_text(&json, "content", chat);               /* Discord */
    json_text(&json, "site", notification->site);
    notification_write_extras(notification, &json);
    if (notification->parts != NULL) {
        write_webhook_parts(notification, &json);
    }
    json_close(&json, '}');
}

/* ---- the table ---------------------------------------------------------- */

#define EXPECTED_HTTP_URL                                                      \
    "expected http[s]://HOST[:PORT][/PATH], in at most 2000 ASCII "            \
    "characters without spaces or quotes around it"

/* With "+insecure", the user accepts clear text on the network. */
static const struct url_scheme http_schemes[] = {
    {"https://", 443, true},
    {"http://", 80, false},
    {"http+insecure://", 80, false},
    {0}};
static const struct url_scheme smtp_schemes[] = {
    {"smtps://", 465, true},
    {"smtp://", 587, false},
    {"smtp+insecure://", SMTP_RELAY_PORT, false},
    {0}};

const struct remote_type remote_types[REMOTE_KIND_COUNT] = {
    [REMOTE_NTFY] = {.name = "ntfy",
                     .schemes = http_schemes,
                     .expected_url =
                         "expected http[s]://HOST[:PORT]/TOPIC, with a topic "
                         "of up to 64 letters, digits, '-' and '_'",
                     .check_path = extract_topic,
                     .write_payload = write_ntfy},
    [REMOTE_WEBHOOK] = {.name = "webhook",
                        .schemes = http_schemes,
                        .expected_url = EXPECTED_HTTP_URL,
                        .write_payload = write_webhook},
    [REMOTE_HEARTBEAT] = {.name = "heartbeat",
                          .schemes = http_schemes,
                          .expected_url = EXPECTED_HTTP_URL},
    [REMOTE_SMTP] = {
        .name = "email",
        .is_mail = true,
        .schemes = smtp_schemes,
        .expected_url =
            "expected smtp://HOST[:PORT] for STARTTLS, smtps://HOST[:PORT] for "
            "TLS, or smtp+insecure://HOST[:PORT] for no encryption",
        .check_path = has_no_path,
        .write_payload = write_email}};

void remote_payload_write(const struct remote_request *request,
                          const struct notification *notification, FILE *out) {
    struct notification marked = *notification;
    char title[TITLE_SIZE];

    (void)snprintf(title, sizeof title, "%s%s",
                   notification->repeat != 0 &&
                           strstr(notification->title, TITLE_MUCH_WORSE) == NULL
                       ? "Reminder: "
                       : "",
                   notification->title);
    marked.title = title;
    if (remote_types[request->kind].write_payload != NULL) {
        remote_types[request->kind].write_payload(request, &marked, out);
    }
}
