/*
 * message_text.c: words an event for the person who is notified.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 1. It starts from
 * the text of the log, because that is all that restored alerts and the hourly
 * check provide. A text of an unexpected form still arrives whole.
 */
#include "message_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "hook.h"
#include "text_time.h"
#include "utf8.h"
#include "visible.h"
#include "wall_clock.h"

#define REPLACEMENT_CHARACTER "\xef\xbf\xbd"
#define TITLE_SHOWN_SIZE      200 /* some receivers accept only 250 bytes */
#define PIECE_SIZE            64

/* A string that is truncated between characters. */
struct prose {
    char *at;
    char *end;
};

struct message_draft {
    const struct display_names *names;
    const struct notification *event;
    struct display_name subject;
    struct prose title;
    struct prose body;
};

/* ---- text --------------------------------------------------------------- */

static struct prose begin_prose(char *text, size_t size) {
    text[0] = '\0';
    return (struct prose){text, text + size - 1};
}

static void put_verbatim(struct prose *out, const char *text, size_t size) {
    if (size > (size_t)(out->end - out->at)) {
        out->end = out->at;
        return;
    }
    memcpy(out->at, text, size);
    out->at += size;
    *out->at = '\0';
}

/* Returns the number of bytes read. A control character becomes a space. */
static size_t put_character(struct prose *out, const char *text) {
    const uint8_t *bytes = (const uint8_t *)text;
    size_t size =
        bytes[0] < 0x80 ? 1 : utf8_sequence_size(bytes, strnlen(text, 4));

    if (size == 0) {
        put_verbatim(out, REPLACEMENT_CHARACTER, strlen(REPLACEMENT_CHARACTER));
        return 1;
    }
    if (visible_size(bytes, size) == 0) {
        put_verbatim(out, " ", 1);
    } else {
        put_verbatim(out, text, size);
    }
    return size;
}

static void put_span(struct prose *out, const char *text, const char *end) {
    while (text < end) {
        text += put_character(out, text);
    }
}

static void put_words(struct prose *out, const char *text) {
    put_span(out, text, strchr(text, '\0'));
}

static void begin_line(struct prose *out, const char *text) {
    put_verbatim(out, "\n", 1);
    put_words(out, text);
}

/* The rest of a text that starts with `start`; or NULL. */
static const char *skip_start(const char *text, const char *start) {
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start)
                                                    : NULL;
}

/* The first `mark` before `end`; or `end`. */
static const char *find_before(const char *text, const char *end,
                               const char *mark) {
    const char *found = strstr(text, mark);

    return found != NULL && found < end ? found : end;
}

/* ---- times -------------------------------------------------------------- */

/* These return the number of bytes that `out` replaces, or 0. */

static size_t localise_time(const char *text, char out[PIECE_SIZE]) {
    char iso[] = "2026-12-20T10:00:00Z"; /* as long as "2026-12-20 10:00 UTC" */
    const size_t size = strlen(iso);
    struct qres_moment moment;
    struct tm local;
    time_t time_s;

    if (strnlen(text, size) != size) {
        return 0;
    }
    memcpy(iso, text,
           skip_start(text + size - 4, " UTC") != NULL ? size - 4 : size);
    if (iso[size - 1] != 'Z' ||
        !qres_moment_read_iso(qres_cell_of(iso), &moment) ||
        qres_moment_is_far(&moment)) {
        return 0;
    }
    time_s = (time_t)(qres_moment_utc(&moment) / 1000000000);
    tzset();
    return localtime_r(&time_s, &local) != NULL &&
                   strftime(out, PIECE_SIZE, "%a %d %b %H:%M %Z", &local) != 0
               ? size
               : 0;
}

static size_t round_duration(const char *text, char out[PIECE_SIZE]) {
    const char *digits = skip_start(text, "for ");
    char *end;
    long minutes = digits != NULL ? strtol(digits, &end, 10) / 60 : 0;

    if (minutes < 2 || skip_start(end, " s") == NULL ||
        isalpha((unsigned char)end[2])) {
        return 0;
    }
    if (minutes < 120) {
        (void)snprintf(out, PIECE_SIZE, "for %ld min", minutes);
    } else {
        (void)snprintf(out, PIECE_SIZE, "for %ld h %ld min", minutes / 60,
                       minutes % 60);
    }
    return (size_t)(end + 2 - text);
}

static void put_with_local_times(struct prose *out, const char *text,
                                 const char *end) {
    while (text < end) {
        char piece[PIECE_SIZE];
        size_t size = isdigit((unsigned char)*text)
                          ? localise_time(text, piece)
                          : round_duration(text, piece);

        if (size != 0) {
            put_words(out, piece);
        }
        text += size != 0 ? size : put_character(out, text);
    }
}

static void put_event_time(struct message_draft *draft, const char *label) {
    const char *utc = UTC_TEXT(draft->event->time_ms / 1000, SECOND);

    begin_line(&draft->body, label);
    put_with_local_times(&draft->body, utc, strchr(utc, '\0'));
}

/* ---- names and units ---------------------------------------------------- */

/* Replaces the first mention of the event's series with its display name. */
static void put_with_name(const struct message_draft *draft, struct prose *out,
                          const char *text, const char *end) {
    const char *series = draft->event->series;
    const char *found =
        series[0] != '\0' ? find_before(text, end, series) : end;

    /* The name of a column can be any word, so only its place identifies it. */
    if (found != end &&
        (strchr(series, '{') != NULL ||
         (found == text && draft->event->class == NOTIFY_RULE))) {
        put_with_local_times(out, text, found);
        put_words(out, draft->subject.name);
        text = found + strlen(series);
    }
    put_with_local_times(out, text, end);
}

/* The first number of a finding is a reading, unless a noun follows it. */
static void put_with_unit(struct prose *out, const char *text,
                          const char *unit) {
    static const char *const sequels[] = {";",    ",",     " for ",  " while ",
                                          " is ", " has ", " from ", " ("};
    const char *number = text + strcspn(text, "0123456789;");
    const char *rest = number + strspn(number, "0123456789.e+-");
    bool is_reading = *rest == '\0';

    for (size_t i = 0; i < sizeof sequels / sizeof *sequels; i++) {
        is_reading |= skip_start(rest, sequels[i]) != NULL;
    }
    if (is_reading && rest != number && unit[0] != '\0') {
        put_span(out, text, rest);
        put_words(out, " ");
        put_words(out, unit);
        text = rest;
    }
    put_with_local_times(out, text, strchr(text, '\0'));
}

/* ---- rules -------------------------------------------------------------- */

/* The parts of "rule NAME VERB SERIES CONDITION". */
struct rule_parts {
    const char *verb;
    const char *series;
    const char *heading; /* of the title */
};

/* After any end but a recovery, the freezer can still be warm. */
static bool split_rule(const struct notification *event,
                       struct rule_parts *parts) {
    static const char *const verbs[][2] = {
        {" is firing: ", ""},
        {" has recovered: ", "Recovered: "},
        {" has no readings: ", ""},
        {" has readings again: ", "Reporting again: "},
        {" ended for ", "Rule ended: "}};

    *parts = (struct rule_parts){.verb = strchr(event->text, '\0')};
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
        const char *verb = find_before(event->text, parts->verb, verbs[i][0]);

        if (verb != parts->verb) {
            *parts = (struct rule_parts){verb, verb + strlen(verbs[i][0]),
                                         verbs[i][1]};
        }
    }
    return event->class == NOTIFY_RULE && parts->series != NULL;
}

/* The condition of a start ends with " since TIME[ (value VALUE)]". */
static bool word_rule(struct message_draft *draft) {
    const struct notification *event = draft->event;
    const char *end = strchr(event->text, '\0');
    struct rule_parts parts;
    const char *condition = split_rule(event, &parts)
                                ? skip_start(parts.series, event->series)
                                : NULL;
    const char *value;
    const char *since;

    if (condition == NULL || condition == parts.series) {
        return false;
    }
    value = event->is_end || end[-1] != ')'
                ? end
                : find_before(condition, end, " (value ");
    since = event->is_end ? end : find_before(condition, value, " since ");
    put_words(&draft->title, parts.heading);
    put_with_name(draft, &draft->title, parts.series,
                  *condition == ':' ? condition : since);
    if (value != end && since != value) {
        put_words(&draft->body, draft->subject.name);
        put_words(&draft->body, ": ");
        put_span(&draft->body, value + strlen(" (value "), end - 1);
        begin_line(&draft->body, "Since ");
        put_with_local_times(&draft->body, since + strlen(" since "), value);
    } else {
        put_with_name(draft, &draft->body, parts.series, end);
    }
    if (since == end) {
        put_event_time(draft, "At ");
    }
    begin_line(&draft->body, "Rule: ");
    put_span(&draft->body, event->text + strlen("rule "), parts.verb);
    return true;
}

/* ---- incidents ---------------------------------------------------------- */

/* The parts of "... incident on device {KEY} since TIME: [FIELD: ]REASON". */
struct incident_parts {
    const char *time;
    const char *finding;
    const char *reason;
    struct display_name subject;
};

static bool split_incident(const struct message_draft *draft,
                           struct incident_parts *parts) {
    const struct notification *event = draft->event;
    const char *device = strstr(event->text, event->series);
    const char *since = device != NULL
                            ? strstr(device + strlen(event->series), " since ")
                            : NULL;
    const char *colon = since != NULL ? strstr(since, ": ") : NULL;
    const char *clause_end;
    char series[2 * HOOK_TEXT_SIZE];

    if (event->class != NOTIFY_INCIDENT || colon == NULL) {
        return false;
    }
    *parts = (struct incident_parts){since + strlen(" since "), colon + 2,
                                     colon + 2, draft->subject};
    clause_end = parts->finding + strcspn(parts->finding, ";");
    colon = find_before(parts->finding, clause_end, ": ");
    if (colon != clause_end) {
        (void)snprintf(series, sizeof series, "%.*s%s",
                       (int)(colon - parts->finding), parts->finding,
                       event->series);
        display_name_find(draft->names, event->stream, series, &parts->subject);
        parts->reason = colon + 2;
    }
    return true;
}

/* Only the text names the node of a neighbourhood. */
static bool word_incident(struct message_draft *draft) {
    struct incident_parts parts;

    if (!split_incident(draft, &parts) ||
        find_before(draft->event->text, parts.time, "incident on node ") !=
            parts.time) {
        return false;
    }
    put_words(&draft->title, draft->event->is_end ? "Resolved: "
                             : skip_start(parts.reason, "no data") != NULL
                                 ? "No data from "
                                 : "Check ");
    put_words(&draft->title, parts.subject.name);
    put_words(&draft->body, parts.subject.name);
    put_words(&draft->body,
              draft->event->is_end ? " had this problem: " : ": ");
    put_with_unit(&draft->body, parts.reason, parts.subject.unit);
    begin_line(&draft->body, "Since ");
    put_with_local_times(&draft->body, parts.time, parts.finding - 2);
    if (draft->event->is_end) {
        put_event_time(draft, "Resolved ");
    }
    return true;
}

/* ---- any event ---------------------------------------------------------- */

static void put_sentence(struct message_draft *draft) {
    const char *text = draft->event->text;
    struct prose *out = &draft->body;
    struct incident_parts parts;
    struct rule_parts rule;

    if (split_rule(draft->event, &rule)) {
        put_span(out, text, rule.series);
        put_with_name(draft, out, rule.series, strchr(text, '\0'));
    } else if (split_incident(draft, &parts)) {
        put_with_name(draft, out, text, parts.finding);
        put_words(out, parts.subject.field);
        put_words(out, parts.subject.field[0] != '\0' ? ": " : "");
        put_with_unit(out, parts.reason, parts.subject.unit);
    } else {
        put_with_name(draft, out, text, strchr(text, '\0'));
    }
}

static void word_title(struct message_draft *draft) {
    static const char *const titles[][2] = {
        {"unwritten", "The recorder cannot save readings"},
        {"written", "The recorder saves readings again"},
        {"broker-lost", "No connection to the MQTT broker"},
        {"broker-back", "The MQTT broker is back"},
        {"forward-failed", "Forwarding has failed"},
        {"forward-resumed", "Forwarding has resumed"},
        {"forward-dropped", "Some readings cannot be forwarded"},
        {"stalled", "Training is stalled"},
        {"resumed", "Training is no longer stalled"},
        {"overflow", "Some notifications were dropped"},
        {"test", "Test notification from QRES"}};

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++) {
        if (strcmp(draft->event->kind, titles[i][0]) == 0) {
            put_words(&draft->title, titles[i][1]);
            return;
        }
    }
    put_words(&draft->title, draft->event->is_end ? "Resolved: "
                             : draft->event->class != NOTIFY_NOTICE ? "Check "
                                                                    : "");
    put_words(&draft->title, draft->subject.name);
}

static void word_other(struct message_draft *draft) {
    const struct notification *event = draft->event;
    char *first = draft->body.at;
    char host[256] = "";

    word_title(draft);
    put_sentence(draft);
    *first = (char)toupper((unsigned char)*first);
    put_event_time(draft, "At ");
    if (event->class == NOTIFY_FAILURE || event->class == NOTIFY_NOTICE) {
        (void)gethostname(host, sizeof host - 1);
        begin_line(&draft->body, "Recorder: ");
        put_words(&draft->body, host);
    }
}

void message_write_line(const struct display_names *names,
                        const struct notification *event,
                        char line[NOTIFICATION_MESSAGE_SIZE]) {
    struct message_draft draft = {
        names, event, .body = begin_prose(line, NOTIFICATION_MESSAGE_SIZE)};

    display_name_find(names, event->stream, event->series, &draft.subject);
    put_sentence(&draft);
}

void message_compose(const struct display_names *names,
                     const struct notification *event,
                     char title[NOTIFICATION_TITLE_SIZE],
                     char message[NOTIFICATION_MESSAGE_SIZE]) {
    struct message_draft draft = {
        names, event, .title = begin_prose(title, TITLE_SHOWN_SIZE),
        .body = begin_prose(message, NOTIFICATION_MESSAGE_SIZE)};

    display_name_find(names, event->stream, event->series, &draft.subject);
    if (!word_rule(&draft) && !word_incident(&draft)) {
        word_other(&draft);
    }
}
