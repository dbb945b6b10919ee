/*
 * forward_answer.c: decides whether a response is about the rows or the target.
 *
 * Module: replica/forward. In case of doubt it is the target, so that rows
 * wait.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica_forward_private.h"

void forward_answer_set(struct forward_answer *answer,
                        enum forward_outcome outcome, const char *format, ...) {
    va_list arguments;

    answer->outcome = outcome;
    va_start(arguments, format);
    (void)vsnprintf(answer->text, sizeof answer->text, format, arguments);
    va_end(arguments);
}

void forward_answer_of_reply(struct forward_answer *answer,
                             const struct forward_reply *reply) {
    static const enum forward_outcome outcomes[] = {
        [FORWARD_ACCEPTED] = OUTCOME_ACCEPTED,
        [FORWARD_UNAVAILABLE] = OUTCOME_FAILED,
        [FORWARD_REJECTED] = OUTCOME_REJECTED};

    answer->kind = FORWARD_TO_QRESD;
    answer->position = reply->position;
    forward_answer_set(answer, outcomes[reply->status], "%s", reply->text);
}

/*
 * InfluxDB ends its message with dropped=N, to which 1.12 and 2.7 append "for
 * database: ...". A quoted row can have a field of that name. 0: there is none.
 */
static uint64_t count_dropped(struct qres_cell body) {
    static const char word[] = " dropped=";

    for (size_t i = body.size; i >= strlen(word); i--) {
        if (memcmp(body.text + i - strlen(word), word, strlen(word)) == 0) {
            char rest[FORWARD_TEXT_SIZE];
            char *end;
            uint64_t count;

            forward_copy_text(qres_cell_after(body, i), rest);
            count = strtoull(rest, &end, 10);
            if (*end == '\0' || *end == '"' || strncmp(end, " for ", 5) == 0) {
                return count;
            }
        }
    }
    return 0;
}

/* Any other wording takes a few requests more; see forward_delivery.c. */
static bool blames_rows(struct qres_cell body) {
    return forward_text_has(body, "partial write") ||
           forward_text_has(body, "unable to parse") ||
           forward_text_has(body, "field type conflict") ||
           forward_text_has(body, "parsing failed for write_lp") ||
           forward_text_has(body, "\"original_line\"");
}

/*
 * InfluxDB 1 calls an unsigned integer an invalid number. Its reply to expired
 * rows quotes their tags and database, which can contain any word.
 */
static bool blames_field(struct qres_cell body) {
    if (forward_text_has(body, "points outside retention policy") ||
        forward_text_has(body, "points beyond retention policy")) {
        return false;
    }
    return forward_text_has(body, "type") || forward_text_has(body, "field") ||
           forward_text_has(body, "column") ||
           forward_text_has(body, "invalid number");
}

static const char *find_remedy(long status) {
    if (status / 100 == 3) {
        return "; redirects are not followed, so use the final URL";
    }
    if (status == 401 || status == 403) {
        return "; check forward-credentials-file and the permissions at the "
               "target";
    }
    return status < 408 ? "; check the path and the database in the URL" : "";
}

void forward_answer_of_http(struct forward_answer *answer, long status,
                            struct qres_cell body, bool has_accepted) {
    enum forward_outcome outcome = OUTCOME_FAILED;
    char text[FORWARD_TEXT_SIZE];

    forward_copy_text(body, text);
    /* A page with status 200 is from a captive portal or a wrong path. */
    if (status / 100 == 2 && text[0] == '\0') {
        outcome = OUTCOME_ACCEPTED;
    } else if ((status == 400 || status == 422) &&
               (has_accepted || blames_rows(body))) {
        outcome = OUTCOME_REJECTED;
        answer->rejected_count = count_dropped(body);
        answer->blames_field = blames_field(body);
    } else if (status == 400 || status == 422) {
        answer->may_blame_rows = true;
    } else if (status == 413) {
        outcome = OUTCOME_TOO_LARGE;
    } else if (status == 408 || status == 504) {
        outcome = OUTCOME_TIMEOUT;
    } else if (status == 401) {
        text[0] = '\0'; /* it may quote the credentials */
    }
    forward_answer_set(answer, outcome, "HTTP status %ld%s%s%s", status,
                       text[0] != '\0' ? ": " : "", text,
                       outcome == OUTCOME_FAILED ? find_remedy(status) : "");
}
