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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct display_names names = {0};
    char title[NOTIFICATION_TITLE_SIZE];
    char message[NOTIFICATION_MESSAGE_SIZE];
    char *series = size != 0 && size <= 2000
                       ? strndup((const char *)data + 1, size - 1)
                       : NULL;
    char *tab = series != NULL ? strchr(series, '\t') : NULL;

    if (tab != NULL) {
        const struct notification event = {
            .class =
                (enum notification_class)((data[0] & 7) % NOTIFY_CLASS_COUNT),
            .is_end = (data[0] & 8) != 0,
            .repeat = data[0] >> 7,
            .kind = "",
            .stream = "x",
            .series = series,
            .text = tab + 1,
            .title = title,
            .message = message};

        *tab = '\0';
        message_write_line(&names, &event, message);
        require_lines(message, 1);
        message_compose(&names, &event, title, message);
        require_lines(title, 1);
        require_lines(message, 3);
        require_payload(&event, REMOTE_NTFY);
        require_payload(&event, REMOTE_WEBHOOK);
        require_payload(&event, REMOTE_SMTP);
    }
    free(series);
    return 0;
}
