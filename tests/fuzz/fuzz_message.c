/*
 * fuzz_message.c: any bytes as the series and the text of an event.
 *
 * Tests: fuzz of host/recorder/notify. The input is a byte of flags, a series,
 * a tab and a text. They stay text in the title, the message and an e-mail.
 */
#include <stdlib.h>

#include "display_names.h"
#include "fuzz.h"
#include "message_text.h"
#include "remote_target.h"
#include "rule_report.h"
#include "visible.h"

static void require_lines(const char *text, unsigned count_max) {
    while (*text != '\0') {
        size_t size = visible_size((const uint8_t *)text, strlen(text));

        count_max -= *text == '\n';
        FUZZ_REQUIRE(count_max != 0 && (size != 0 || *text == '\n'));
        text += size + (size == 0);
    }
}

static void require_payload(const struct notification *event,
                            enum remote_kind kind) {
    const struct remote_request request = {kind, .sender = "a@b",
                                           .recipient = "c@d"};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    FUZZ_REQUIRE(out != NULL);
    remote_payload_write(&request, event, out);
    FUZZ_REQUIRE(fclose(out) == 0 && size <= REMOTE_PAYLOAD_MAX);
    for (const char *line = text; kind == REMOTE_SMTP && *line != '\0';
         line += size + 2) {
        size = strcspn(line, "\r\n");
        FUZZ_REQUIRE(*line != '.' && size <= 76 &&
                     strncmp(line + size, "\r\n", 2) == 0);
    }
    free(text);
}

/* The text stands for each part of a rule's report or an incident. */
static void compose(uint8_t flags, struct notification *event,
                    struct message_texts *texts) {
    const struct display_names names = {0};
    const struct alert alert = {.key.kind = ALERT_INCIDENT,
                                .text = event->text,
                                .incident.columns = event->text};
    struct rule_report report = {
        (enum rule_report_kind)((flags >> 4) % (REPORT_ENDED + 1)), event->text,
        .series = event->series};
    const struct hook_event source = {
        .report = event->class == NOTIFY_RULE ? &report : NULL,
        .alert = event->class == NOTIFY_INCIDENT ? &alert : NULL};

    (void)snprintf(report.statement, sizeof report.statement, "%s",
                   event->text);
    (void)snprintf(report.value, sizeof report.value, "%s", event->text);
    (void)snprintf(report.remark, sizeof report.remark, "%s", event->text);
    message_compose(&names, &source, event, texts);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct message_texts texts;
    char *series = size != 0 && size <= 2000
                       ? strndup((const char *)data + 1, size - 1)
                       : NULL;
    char *tab = series != NULL ? strchr(series, '\t') : NULL;

    if (tab != NULL) {
        struct notification event = {.class = (enum notification_class)(
                                         (data[0] & 7) % NOTIFY_CLASS_COUNT),
                                     .is_end = (data[0] & 8) != 0,
                                     .repeat = data[0] >> 7,
                                     .kind = "",
                                     .stream = "x",
                                     .series = series,
                                     .text = tab + 1};

        *tab = '\0';
        compose(data[0], &event, &texts);
        require_lines(texts.line, 1);
        require_lines(texts.title, 1);
        require_lines(texts.message, 3);
        event.site = "site";
        event.link = "http://host/#health?alert=0123456789abcdef";
        event.priority = data[0] % 6u;
        require_payload(&event, REMOTE_NTFY);
        require_payload(&event, REMOTE_WEBHOOK);
        require_payload(&event, REMOTE_SMTP);
    }
    free(series);
    return 0;
}
