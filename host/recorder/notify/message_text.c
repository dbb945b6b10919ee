/*
 * message_text.c: words an event for the person who is notified.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 1. Rules and
 * incidents are worded from their parts. Other events, and the reasons that
 * detectors give, are sentences in which it replaces names and times.
 */
#include "message_text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "remote_kinds.h"
#include "rule_report.h"
#include "settings.h"
#include "text_time.h"
#include "utf8.h"
#include "visible.h"
#include "wall_clock.h"

#define REPLACEMENT_CHARACTER "\xef\xbf\xbd"
#define TITLE_SHOWN_SIZE      200  /* some receivers accept only 250 bytes */
#define STALE_S               7200 /* an older reading is shown with its time */
#define PIECE_SIZE            MESSAGE_TIME_SIZE
#define AHEAD_MAX_S           60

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
    struct prose line;
    const char *line_start;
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
    if (size == 1 ? bytes[0] < ' ' || bytes[0] == 0x7f
                  : visible_size(bytes, size) == 0) {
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

/* ---- times -------------------------------------------------------------- */

const char *message_format_time(int64_t time_s, char out[MESSAGE_TIME_SIZE]) {
    const time_t time = (time_t)time_s;
    struct tm local;

    if (localtime_r(&time, &local) == NULL ||
        strftime(out, PIECE_SIZE, "%a %d %b %H:%M %Z", &local) == 0) {
        (void)snprintf(out, PIECE_SIZE, "%s", UTC_TEXT(time_s, SECOND));
    }
    return out;
}

/* For a title: "12:59" if that was today, and otherwise in full. */
static const char *format_short_time(int64_t time_s, char out[PIECE_SIZE]) {
    const time_t times[] = {(time_t)time_s, (time_t)wall_clock_s()};
    struct tm then;
    struct tm now;

    if (localtime_r(&times[0], &then) == NULL ||
        localtime_r(&times[1], &now) == NULL || then.tm_year != now.tm_year ||
        then.tm_yday != now.tm_yday) {
        return message_format_time(time_s, out);
    }
    (void)snprintf(out, PIECE_SIZE, "%02d:%02d", then.tm_hour, then.tm_min);
    return out;
}

/* These return the number of bytes that `out` replaces, or 0. */

static size_t localise_time(const char *text, char out[PIECE_SIZE]) {
    char iso[] = "2026-12-20T10:00:00Z"; /* as long as "2026-12-20 10:00 UTC" */
    const size_t size = strlen(iso);
    struct qres_moment moment;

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
    (void)message_format_time(qres_moment_utc(&moment) / 1000000000, out);
    return size;
}

static size_t round_duration(const char *text, char out[PIECE_SIZE]) {
    const char *digits = skip_start(text, "for ");
    char *end;
    long minutes = digits != NULL ? strtol(digits, &end, 10) / 60 : 0;

    if (minutes < 2 || skip_start(end, " s") == NULL ||
        isalpha((unsigned char)end[2])) {
        return 0;
    }
    (void)alert_duration(60 * (int64_t)minutes, stpcpy(out, "for "));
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

static void put_time_line(struct prose *out, const char *label,
                          int64_t time_s) {
    char time[PIECE_SIZE];

    begin_line(out, label);
    put_words(out, message_format_time(time_s, time));
}

static bool is_plausible(const struct notification *event, int64_t time_s) {
    return time_s >= UNSET_CLOCK_END_S &&
           time_s <= event->time_ms / 1000 + AHEAD_MAX_S;
}

int64_t message_find_end_s(const struct notification *event,
                           const struct rule_report *report) {
    return report != NULL && is_plausible(event, report->end_s)
               ? report->end_s
               : event->time_ms / 1000;
}

/* A start that only a wrong clock can explain is left out. */
static void put_start_line(struct message_draft *draft, int64_t start_s) {
    if (is_plausible(draft->event, start_s)) {
        put_time_line(&draft->body, "Since ", start_s);
    } else if (!draft->event->is_end) {
        put_time_line(&draft->body, "At ", draft->event->time_ms / 1000);
    }
}

/* ---- names and units ---------------------------------------------------- */

/* Replaces the first mention of the event's series with its display name. */
static void put_with_name(const struct message_draft *draft,
                          struct prose *out) {
    const char *series = draft->event->series;
    const char *text = draft->event->text;
    /* The name of a column can be any word, so only a key is certain. */
    const char *found =
        strchr(series, '{') != NULL ? strstr(text, series) : NULL;

    if (found != NULL) {
        put_with_local_times(out, text, found);
        put_words(out, draft->subject.name);
        text = found + strlen(series);
    }
    put_with_local_times(out, text, strchr(text, '\0'));
}

/* Programs of release 0.5 search their last argument for the stored name. */
static void put_stored_name(struct message_draft *draft, const char *series) {
    if (strstr(draft->line_start, series) == NULL) {
        put_words(&draft->line, " [");
        put_words(&draft->line, series);
        put_words(&draft->line, "]");
    }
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

#define STATE_PHRASE_SIZE (DISPLAY_UNIT_SIZE + sizeof " is ")

/*
 * Home Assistant sends 1 for an open door, and Zigbee2MQTT true for a closed
 * one. NULL for other kinds of series.
 */
static const char *word_known_state(const struct message_draft *draft,
                                    const char *state,
                                    char out[STATE_PHRASE_SIZE]) {
    const char *word = display_name_state(&draft->subject, state);

    if (strcmp(draft->subject.field, "contact") == 0 &&
        (strcmp(state, "true") == 0 || strcmp(state, "false") == 0) &&
        display_names_is_zigbee2mqtt(draft->names, draft->event->stream)) {
        return state[0] == 't' ? " is closed" : " is open";
    }
    if (word == NULL) {
        return NULL;
    }
    (void)snprintf(out, STATE_PHRASE_SIZE, "%s %s",
                   draft->subject.is_event ? ":" : " is", word);
    return out;
}

static void word_rule_title(struct message_draft *draft,
                            const struct rule_report *report,
                            const char *statement) {
    static const char *const headings[] = {[REPORT_FIRING] = "",
                                           [REPORT_RECOVERED] = "Recovered: ",
                                           [REPORT_READINGS_AGAIN] =
                                               "Reporting again: ",
                                           [REPORT_ENDED] = TITLE_RULE_ENDED};

    if (report->series[0] == '\0') {
        put_words(&draft->title, "No data for the rule ");
        put_words(&draft->title, report->rule);
    } else if (report->heading != NULL) {
        put_words(&draft->title, report->heading);
        put_words(&draft->title, draft->subject.name);
        put_words(&draft->title, report->headline);
    } else if (report->kind == REPORT_NO_READINGS) {
        put_words(&draft->title, "No readings from ");
        put_words(&draft->title, draft->subject.name);
    } else {
        put_words(&draft->title, headings[report->kind]);
        put_words(&draft->title, draft->subject.name);
        put_words(&draft->title, statement);
    }
}

static void put_rule_times(struct message_draft *draft,
                           const struct rule_report *report) {
    const int64_t start_s = report->end_s - report->duration_s;
    const int64_t end_s = message_find_end_s(draft->event, report);
    char time[PIECE_SIZE];

    if (rule_report_is_start(report)) {
        put_start_line(draft, report->since_s);
    } else if (report->is_past && is_plausible(draft->event, start_s)) {
        put_time_line(&draft->body, "From ", start_s);
        put_words(&draft->body, " to ");
        put_words(&draft->body, message_format_time(end_s, time));
    } else {
        put_time_line(&draft->body, "At ", end_s);
    }
}

static void word_rule(struct message_draft *draft,
                      const struct rule_report *report) {
    const char *name = report->series[0] != '\0' ? draft->subject.name : "";
    char phrase[STATE_PHRASE_SIZE];
    const char *state = word_known_state(draft, report->state, phrase);
    const char *statement = state != NULL ? state : report->statement;
    struct prose *body = &draft->body;
    char sentence[ALERT_RECORD_SIZE];
    char rounded[sizeof report->shown + sizeof " is "];
    char since[PIECE_SIZE];

    if (state == NULL && report->shown[0] != '\0' &&
        !rule_report_is_start(report)) {
        (void)snprintf(rounded, sizeof rounded, " is %s", report->shown);
        statement = rounded;
    }
    rule_report_join(report, name, message_format_time(report->since_s, since),
                     sentence);
    put_words(&draft->line, sentence);
    put_stored_name(draft, report->series);
    word_rule_title(draft, report, statement);
    put_words(body, name);
    if (report->value[0] != '\0' && (state == NULL || report->is_stale)) {
        put_words(body, report->is_stale ? ": no readings, last value " : ": ");
        put_words(body,
                  report->shown[0] != '\0' ? report->shown : report->value);
    } else {
        put_words(body, statement);
    }
    put_words(body, report->remark);
    put_rule_times(draft, report);
    begin_line(body, "Rule: ");
    put_words(body, report->rule);
}

/* ---- incidents ---------------------------------------------------------- */

static void begin_incident_line(struct message_draft *draft, int64_t start_s,
                                const char *field) {
    struct prose *line = &draft->line;
    char since[PIECE_SIZE];

    put_words(line, draft->event->is_end ? "resolved: incident" : "incident");
    if (draft->event->series[0] != '\0') {
        put_words(line, " on device ");
        put_words(line, draft->subject.name);
    }
    put_words(line, " since ");
    put_words(line, message_format_time(start_s, since));
    put_words(line, ": ");
    put_words(line, field);
    put_words(line, field[0] != '\0' ? ": " : "");
}

/* A reminder leads with the present, and gives the first report below. */
static void put_present_value(struct message_draft *draft,
                              const struct incident_report *report,
                              const char *unit) {
    struct prose *body = &draft->body;
    bool is_stale = wall_clock_s() - report->value_s > STALE_S;
    char time[PIECE_SIZE];

    put_words(body, is_stale ? "last value " : "now ");
    put_with_unit(body, report->value, unit);
    if (is_stale) {
        put_words(body, " at ");
        put_words(body, message_format_time(report->value_s, time));
    }
    put_words(body, report->is_back  ? ", back in the usual range"
                    : report->is_far ? ", still far from the usual range"
                                     : "");
    begin_line(body, "Reported: ");
}

static void word_incident(struct message_draft *draft,
                          const struct alert *alert, bool is_repeat) {
    const struct notification *event = draft->event;
    struct incident_report report;
    struct display_name subject;
    char series[2 * ALERT_TEXT_SIZE];
    char remark[ALERT_TEXT_SIZE];
    const char *unit;

    incident_describe(alert, &report);
    (void)snprintf(series, sizeof series, "%s%s", report.column, event->series);
    display_name_find(draft->names, event->stream, series, &subject);
    unit = report.is_outage ? "" : subject.unit;
    begin_incident_line(draft, alert->start_s, subject.field);
    put_with_unit(&draft->line, report.reason, unit);
    incident_remark(alert,
                    event->is_end ? INCIDENT_END
                    : is_repeat   ? INCIDENT_REMINDER
                                  : INCIDENT_START,
                    unit, remark);
    put_stored_name(draft, series);
    put_words(&draft->line, remark);
    if (event->is_end) {
        put_words(&draft->title,
                  report.is_far ? TITLE_ALERT_ENDED : "Resolved: ");
    } else if (incident_is_alarm(alert)) {
        put_words(&draft->title, "Alarm: ");
    } else {
        put_words(&draft->title, report.is_outage ? "No data from " : "Check ");
    }
    put_words(&draft->title, subject.name);
    put_words(&draft->body, subject.name);
    put_words(&draft->body,
              skip_start(report.reason, AVAILABLE_TEXT) != NULL ? " is "
              : event->is_end && !report.is_far ? " had this problem: "
                                                : ": ");
    if (is_repeat && report.value[0] != '\0') {
        put_present_value(draft, &report, unit);
    }
    put_with_unit(&draft->body, report.reason, unit);
    put_words(&draft->body, event->is_end ? remark : "");
    put_start_line(draft, alert->start_s);
    if (event->is_end) {
        put_time_line(&draft->body, report.is_far ? "Ended " : "Resolved ",
                      event->time_ms / 1000);
    }
}

/* ---- any event ---------------------------------------------------------- */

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
        {"left-out", "A member is left out of training"},
        {"left-out-ended", "A member is no longer left out"},
        {"over-budget", "Training has reached its traffic budget"},
        {"within-budget", "Training is within its traffic budget"},
        {"group-fault", "A masked group sent a wrong key or upload"},
        {"unprotected", "The site is not fully protected"},
        {"protected", "A problem of the recorder has ended"},
        {"interrupted", "Recording was interrupted"},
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

static const char *name_site(const struct settings *settings,
                             char out[NOTIFICATION_SITE_SIZE]) {
    char host[256] = "";

    if (settings != NULL && settings->forward.site != NULL) {
        return settings->forward.site;
    }
    (void)gethostname(host, sizeof host - 1);
    /* The name also appears in a header of e-mail. */
    (void)snprintf(out, NOTIFICATION_SITE_SIZE, "%.*s",
                   (int)strspn(host, REMOTE_WORD_BYTES "."), host);
    return out;
}

static void word_other(struct message_draft *draft, const char *title) {
    const struct notification *event = draft->event;
    char *first = draft->body.at;
    char host[NOTIFICATION_SITE_SIZE];

    if (title != NULL) {
        put_words(&draft->title, title);
    } else {
        word_title(draft);
    }
    put_with_name(draft, &draft->line);
    if (strstr(event->text, event->series) != NULL) {
        put_stored_name(draft, event->series);
    }
    put_with_name(draft, &draft->body);
    *first = (char)toupper((unsigned char)*first);
    put_time_line(&draft->body, "At ", event->time_ms / 1000);
    if (event->class == NOTIFY_FAILURE || event->class == NOTIFY_NOTICE) {
        begin_line(&draft->body, NOTIFICATION_SITE_LABEL);
        put_words(&draft->body, name_site(draft->names->settings, host));
    }
}

void message_compose(const struct display_names *names,
                     const struct hook_event *source,
                     struct notification *event, struct message_texts *texts) {
    const struct alert *alert = source->alert;
    struct message_draft draft = {
        names,
        event,
        .title = begin_prose(texts->title, TITLE_SHOWN_SIZE),
        .body = begin_prose(texts->message, sizeof texts->message),
        .line = begin_prose(texts->line, sizeof texts->line),
        .line_start = texts->line};

    display_name_find(names, event->stream, event->series, &draft.subject);
    if (source->report != NULL) {
        word_rule(&draft, source->report);
    } else if (alert != NULL && alert->key.kind == ALERT_INCIDENT &&
               alert->key.node == 0) {
        word_incident(&draft, alert, source->is_repeat);
    } else {
        word_other(&draft, source->title);
    }
    event->title = texts->title;
    event->message = texts->message;
    event->line = texts->line;
}

void message_compose_heading(const struct display_names *names,
                             const struct notification *event,
                             const char *start,
                             char out[NOTIFICATION_TITLE_SIZE]) {
    struct prose title = begin_prose(out, TITLE_SHOWN_SIZE);
    struct display_name subject;

    display_name_find(names, event->stream, event->series, &subject);
    put_words(&title, start);
    put_words(&title, subject.name);
}

static void put_past_condition(struct message_draft *draft,
                               const struct rule_setting *rule) {
    struct prose *title = &draft->title;
    char phrase[STATE_PHRASE_SIZE];
    const char *state;

    if (strcmp(draft->event->kind, "healthy") == 0 || rule->is_no_data) {
        put_words(title, " had no readings");
        return;
    }
    state = word_known_state(
        draft, rule->comparison->phrase[0] == '\0' ? rule->limit_text : "",
        phrase);
    if (state != NULL) {
        put_words(title, state[0] == ' ' ? " was" : "");
        put_words(title, state[0] == ' ' ? state + strlen(" is") : state);
        return;
    }
    put_words(title, " was ");
    put_words(title, rule->comparison->phrase);
    state = rule->comparison->is_for_states
                ? display_name_state(&draft->subject, rule->limit_text)
                : NULL;
    put_with_unit(title, state != NULL ? state : rule->limit_text,
                  draft->subject.unit);
}

void message_compose_missed(const struct display_names *names,
                            const struct rule_setting *rule,
                            const struct notification_part *part,
                            char out[NOTIFICATION_TITLE_SIZE]) {
    const struct notification *end = part->latest;
    struct message_draft draft = {names, end,
                                  .title = begin_prose(out, TITLE_SHOWN_SIZE)};
    struct prose *title = &draft.title;
    char time[PIECE_SIZE];
    const char *state;

    display_name_find(names, end->stream, end->series, &draft.subject);
    put_words(title, draft.subject.name);
    put_past_condition(&draft, rule);
    put_words(title, " from ");
    put_words(title, format_short_time(part->first_ms / 1000, time));
    put_words(title, " to ");
    put_words(title, format_short_time(part->ended_ms / 1000, time));
    put_words(title, part->worst[0] != '\0' ? ", worst " : "");
    put_words(title, part->worst);
    /* The queue has the final value only in the texts of the recovery. */
    state = skip_start(end->title + strcspn(end->title, ":"), ": ");
    state = state != NULL ? skip_start(state, draft.subject.name) : NULL;
    state = state != NULL ? skip_start(state, " is ") : NULL;
    put_words(title, state != NULL ? "; now " : "; now over");
    put_words(title, state != NULL ? state : "");
}

/* ---- site and link ------------------------------------------------------ */

/* The dashboard's own links are relative, so a prefix needs its last slash. */
static void format_link(const char *url, uint64_t alert_id,
                        char out[NOTIFICATION_LINK_SIZE]) {
    const char *name = strrchr(url, '/') + 1;
    bool is_complete = name[0] == '\0' || strcmp(name, "index.html") == 0;
    char query[32] = "";

    if (alert_id != 0) {
        (void)snprintf(query, sizeof query, "?alert=%016" PRIx64, alert_id);
    }
    (void)snprintf(out, NOTIFICATION_LINK_SIZE, "%s%s#health%s", url,
                   is_complete ? "" : "/", query);
}

void message_address(const struct settings *settings,
                     struct notification *event, struct message_address *room) {
    event->site = name_site(settings, room->site);
    if (settings != NULL && settings->dashboard_url != NULL) {
        format_link(settings->dashboard_url, event->alert_id, room->link);
        event->link = room->link;
    }
    if (settings != NULL && settings->forward.site != NULL) {
        event->message = notification_name_site(event, room->message);
    }
}
