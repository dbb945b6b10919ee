/*
 * remote_payload.c: a notification as JSON for a webhook or ntfy, or as e-mail.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md. Titles and
 * messages quote devices, so no receiver may interpret any part of them.
 */
#include "remote_target.h"

#include <inttypes.h>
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

enum { NTFY_PRIORITY_DEFAULT = 3, NTFY_PRIORITY_HIGH = 4 };

/* ---- e-mail ------------------------------------------------------------- */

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

static void write_subject(const char *title, FILE *out) {
    static const char name[] = "Subject: ";
    size_t size = 0;

    while (title[size] >= ' ' && title[size] <= '~') {
        size++;
    }
    (void)fputs(name, out);
    if (title[size] == '\0' && strlen(name) + size <= MAIL_LINE_MAX &&
        strstr(title, "=?") == NULL) {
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
    (void)fprintf(out, "Date: %s\r\nFrom: QRES <%s>\r\nTo: %s\r\n", date,
                  request->sender, request->recipient);
    write_subject(notification->title, out);
    (void)fprintf(out, "Message-ID: <%016" PRIx64 ".%u.qres%s>\r\n",
                  notification->id, notification->repeat, domain);
    if (notification->alert_id != 0) {
        (void)fprintf(out, "References: <%016" PRIx64 ".alert.qres%s>\r\n",
                      notification->alert_id, domain);
    }
    (void)fputs("Auto-Submitted: auto-generated\r\n"
                "MIME-Version: 1.0\r\n"
                "Content-Type: text/plain; charset=utf-8\r\n"
                "Content-Transfer-Encoding: quoted-printable\r\n\r\n",
                out);
    write_quoted_printable(notification->message, out);
}

/* ---- ntfy --------------------------------------------------------------- */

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

static void write_ntfy(const struct remote_request *request,
                       const struct notification *notification, FILE *out) {
    bool is_good = notification->is_end || notification->class == NOTIFY_NOTICE;
    bool is_urgent = !is_good && notification->class != NOTIFY_INCIDENT;
    struct json json = {.to = out};

    json_open_compact(&json, NULL, '{');
    json_text(&json, "topic", request->server.topic);
    write_ntfy_title(notification->title, &json);
    json_text(&json, "message", notification->message);
    /* It would override the priority in the user's URL. */
    if (notification->is_end ||
        strstr(request->server.url, "priority=") == NULL) {
        json_count(&json, "priority",
                   is_urgent ? NTFY_PRIORITY_HIGH : NTFY_PRIORITY_DEFAULT);
    }
    json_open(&json, "tags", '[');
    json_text(&json, NULL, is_good ? "white_check_mark" : "warning");
    json_close(&json, ']');
    json_close(&json, '}');
}

/* ---- webhook ------------------------------------------------------------ */

/* Breaks the mentions and disguised links of chats: <!here>, @all, [a](b). */
static void format_chat(const struct notification *notification,
                        char out[CHAT_SIZE]) {
    char text[TITLE_SIZE + NOTIFICATION_MESSAGE_SIZE];
    size_t size = 0;

    (void)snprintf(text, sizeof text, "%s\n%s", notification->title,
                   notification->message);
    for (const char *at = text; *at != '\0' && size + 5 <= CHAT_SIZE; at++) {
        const char same[] = {*at, '\0'};
        bool is_markup = *at == '@' || (*at == ']' && at[1] == '(');

        size += (size_t)snprintf(out + size, CHAT_SIZE - size, "%s%s",
                                 *at == '<' ? WIDE_LESS_THAN : same,
                                 is_markup ? ZERO_WIDTH_SPACE : "");
    }
}

static void write_webhook_id(struct json *json, const char *key, uint64_t id) {
    char digits[17];

    (void)snprintf(digits, sizeof digits, "%016" PRIx64, id);
    json_text(json, key, id != 0 ? digits : NULL);
}

/* Receivers give the keys id, type and priority meanings of their own. */
static void write_webhook(const struct notification *notification, FILE *out) {
    struct json json = {.to = out};
    char chat[CHAT_SIZE] = "";
    char time[40];

    wall_clock_format_us((uint64_t)notification->time_ms * 1000, 3, time);
    format_chat(notification, chat);
    json_open_compact(&json, NULL, '{');
    write_webhook_id(&json, "notification_id", notification->id);
    write_webhook_id(&json, "alert_id", notification->alert_id);
    json_text(&json, "time", time);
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
    json_close(&json, '}');
}

void remote_payload_write(const struct remote_request *request,
                          const struct notification *notification, FILE *out) {
    struct notification marked = *notification;
    char title[TITLE_SIZE];

    (void)snprintf(title, sizeof title, "%s%s",
                   notification->repeat != 0 ? "Reminder: " : "",
                   notification->title);
    marked.title = title;
    switch (request->kind) {
    case REMOTE_NTFY:
        write_ntfy(request, &marked, out);
        break;
    case REMOTE_WEBHOOK:
        write_webhook(&marked, out);
        break;
    case REMOTE_SMTP:
        write_email(request, &marked, out);
        break;
    }
}
