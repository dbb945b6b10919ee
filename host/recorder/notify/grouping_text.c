/*
 * grouping_text.c: words summaries, and messages that several alerts share.
 *
 * Module: recorder/notify. Spec: spec/notification-grouping.md 7. The parts are
 * texts of message_text.c, which are already safe to show.
 */
#include "grouping.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "utf8.h"

#define TITLE_START_MAX 150 /* bytes, which leave room for a count */
/* The rest is for the heading, the last lines and the name of the site. */
#define LIST_MAX     (NOTIFICATION_MESSAGE_SIZE - 330)
#define HEADLINE_MAX 200
#define PHRASE_SIZE  (MESSAGE_TIME_SIZE + NOTIFICATION_WORST_SIZE + 64)

#define FLAPPING_NOTE "Further changes are summarised until it settles."

static void append_text(char *text, size_t size, const char *format, ...)
    PRINTF_LIKE(3, 4);

/* Appends all of it or nothing, so that no character is truncated. */
static void append_text(char *text, size_t size, const char *format, ...) {
    const size_t used = strlen(text);
    va_list arguments;

    va_start(arguments, format);
    if ((size_t)vsnprintf(text + used, size - used, format, arguments) >=
        size - used) {
        text[used] = '\0';
    }
    va_end(arguments);
}

/* The size of the first line, in whole characters and at most `max` bytes. */
static int measure_line(const char *text, size_t max) {
    return (int)utf8_prefix_size((const uint8_t *)text, strcspn(text, "\n"),
                                 max);
}

static const char *plural(uint64_t count) {
    return count == 1 ? "" : "s";
}

/* Whether the texts of the latest event leave excursions unmentioned. */
static bool has_untold(const struct notification_part *part) {
    return part->excursion_count > !part->latest->is_end;
}

static const char *word_excursions(const struct notification_part *part,
                                   char out[PHRASE_SIZE]) {
    char time[MESSAGE_TIME_SIZE];

    (void)snprintf(out, PHRASE_SIZE, "%u %sexcursion%s since %s%s%s",
                   part->excursion_count, part->is_flapping ? "new " : "",
                   plural(part->excursion_count),
                   message_format_time(part->first_ms / 1000, time),
                   part->worst[0] != '\0' ? ", worst value " : "", part->worst);
    return out;
}

/* An empty text leaves the present one. */
static void adopt_texts(const struct message_texts *texts,
                        struct outgoing_notification *out) {
    if (texts->title[0] != '\0') {
        out->notification.title =
            memcpy(out->texts.title, texts->title, sizeof texts->title);
    }
    if (texts->message[0] != '\0') {
        out->notification.message =
            memcpy(out->texts.message, texts->message, sizeof texts->message);
    }
}

bool grouping_word_one(const struct display_names *names, bool has_flapped,
                       const struct notification_part *part,
                       struct outgoing_notification *out) {
    const struct notification *own = &out->notification;
    struct message_texts texts = {"", "", ""};
    char phrase[PHRASE_SIZE];

    if (!has_flapped && !has_untold(part)) {
        return false;
    }
    if (part->is_flapping) {
        bool is_loss =
            own->rule != NULL &&
            strcmp(own->kind, own->is_end ? "healthy" : "missing") == 0;

        message_compose_heading(
            names, own,
            is_loss ? "Readings come and go: " : "Flapping: ", texts.title);
        append_text(texts.message, sizeof texts.message, "%s\n",
                    part->is_active
                        ? "The alert keeps returning, and is active now."
                        : "The alert keeps returning, but is not active now.");
    } else {
        append_text(texts.title, sizeof texts.title, "%.*s",
                    measure_line(own->title, TITLE_START_MAX), own->title);
    }
    if (!part->is_flapping && has_untold(part) &&
        part->excursion_count > part->is_missed) {
        append_text(texts.title, sizeof texts.title, " (%u excursion%s)",
                    part->excursion_count, plural(part->excursion_count));
    }
    append_text(texts.message, sizeof texts.message, "%.*s",
                (int)utf8_prefix_size((const uint8_t *)own->message,
                                      strlen(own->message), LIST_MAX),
                own->message);
    if (has_untold(part)) {
        append_text(texts.message, sizeof texts.message, "\n%s",
                    word_excursions(part, phrase));
    }
    if (has_flapped) {
        append_text(texts.message, sizeof texts.message, "\n%s",
                    part->is_flapping ? FLAPPING_NOTE
                    : part->is_active
                        ? "It has stopped flapping, and is still active."
                        : "It has stopped flapping.");
    }
    adopt_texts(&texts, out);
    return true;
}

static const char *word_state(const struct grouping_census *census,
                              const struct notification_part *part) {
    if (part->is_flapping) {
        return part->is_active ? "Flapping, active now: "
                               : "Flapping, not active now: ";
    }
    return !census->is_mixed ? "" : part->is_active ? "Active: " : "Ended: ";
}

void grouping_list_add(struct grouping_list *list,
                       const struct grouping_census *census,
                       const struct notification *present,
                       const struct notification_part *part) {
    char line[LIST_MAX] = "";
    char phrase[PHRASE_SIZE];
    char time[MESSAGE_TIME_SIZE];

    append_text(line, sizeof line, "\n%s%.*s", word_state(census, part),
                measure_line(present->message, HEADLINE_MAX), present->message);
    if (census->has_other_rules && present->rule != NULL) {
        append_text(line, sizeof line, " [%s]", present->rule);
    }
    if (has_untold(part)) {
        append_text(line, sizeof line, "; %s", word_excursions(part, phrase));
    }
    if (has_untold(part) && !part->is_active && !part->is_flapping) {
        append_text(line, sizeof line, ", until %s",
                    message_format_time(part->ended_ms / 1000, time));
    }
    /* The names of all devices matter more than the figures of some. */
    if (present->class == NOTIFY_INCIDENT &&
        strlen(list->others) + strlen(list->text) + strlen(line) +
                (census->count - list->count - 1) * strlen(present->title) * 5 /
                    4 >=
            LIST_MAX) {
        line[0] = '\0';
        append_text(line, sizeof line, "\n%.*s",
                    measure_line(present->title, TITLE_START_MAX),
                    present->title);
    }
    list->is_full |=
        strlen(list->others) + strlen(list->text) + strlen(line) >= LIST_MAX;
    if (!list->is_full) {
        append_text(list->text, sizeof list->text, "%s", line);
        list->count++;
    }
}

/* Such as "5 alerts: 2 active, 3 ended". */
static void word_counts(const struct grouping_census *census, char *title) {
    const size_t counts[] = {census->active_count, census->flapping_count,
                             census->count - census->active_count -
                                 census->flapping_count};
    static const char *const states[] = {"active", "flapping", "ended"};
    const char *separator = ": ";

    append_text(title, NOTIFICATION_TITLE_SIZE, "%zu alerts", census->count);
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        if (counts[i] == census->count) {
            append_text(title, NOTIFICATION_TITLE_SIZE, " %s %s",
                        i == 2 ? "have" : "are", states[i]);
        } else if (counts[i] != 0) {
            append_text(title, NOTIFICATION_TITLE_SIZE, "%s%zu %s", separator,
                        counts[i], states[i]);
            separator = ", ";
        }
    }
}

void grouping_word_many(const struct grouping_list *list,
                        const struct grouping_census *census,
                        struct outgoing_notification *out) {
    const struct notification *first = &out->notification;
    struct message_texts texts = {"", "", ""};
    char *message = texts.message;
    const size_t size = sizeof texts.message;
    char time[MESSAGE_TIME_SIZE];

    if (census->is_mixed || census->flapping_count != 0) {
        word_counts(census, texts.title);
    } else {
        append_text(texts.title, sizeof texts.title, "%.*s, and %zu more",
                    measure_line(first->title, TITLE_START_MAX), first->title,
                    census->count - 1);
    }
    append_text(message, size, "%zu alerts", census->count);
    if (first->rule != NULL) {
        append_text(message, size, " of the rule %s", first->rule);
    }
    if (census->excursion_count > census->active_count) {
        append_text(message, size, ", with %" PRIu64 " excursion%s",
                    census->excursion_count, plural(census->excursion_count));
    }
    append_text(message, size, ":%s", list->text);
    if (list->count < census->count) {
        append_text(message, size, "\n%zu more are listed in the dashboard.",
                    census->count - list->count);
    }
    append_text(message, size, "\nLatest change: %s",
                message_format_time(census->latest_ms / 1000, time));
    if (census->flapping_count != 0) {
        append_text(message, size,
                    "\nFurther changes are summarised until they settle.");
    }
    adopt_texts(&texts, out);
}

void grouping_word_worst(struct outgoing_notification *out) {
    const char *message = out->notification.message;
    const int size = (int)strcspn(message, "\n");
    struct message_texts texts = {"", "", ""};

    append_text(texts.message, sizeof texts.message, "%.*s (worst value %s)%s",
                size, message, out->worst.text, message + size);
    adopt_texts(&texts, out);
}

void grouping_list_other(struct grouping_list *list,
                         const struct notification *start) {
    const size_t used = strlen(list->others);

    append_text(list->others, sizeof list->others, "%s%.*s",
                used == 0 ? "Still active: " : "; ",
                measure_line(start->title, TITLE_START_MAX), start->title);
    list->named_count += list->others[used] != '\0';
    list->other_count++;
}

void grouping_word_others(const struct grouping_list *list,
                          struct outgoing_notification *out) {
    const struct notification *own = &out->notification;
    struct message_texts texts = {"", "", ""};

    append_text(texts.title, sizeof texts.title, "%.*s; %zu still active",
                measure_line(own->title, HEADLINE_MAX), own->title,
                list->other_count);
    append_text(texts.message, sizeof texts.message, "%s", list->others);
    if (list->named_count < list->other_count) {
        append_text(texts.message, sizeof texts.message, "; and %zu more",
                    list->other_count - list->named_count);
    }
    append_text(texts.message, sizeof texts.message, "\n%.*s",
                (int)utf8_prefix_size(
                    (const uint8_t *)own->message, strlen(own->message),
                    sizeof texts.message - strlen(texts.message) - 2),
                own->message);
    adopt_texts(&texts, out);
    out->notification.leaves_active = true;
}

void grouping_word_delay(struct outgoing_notification *out) {
    struct message_texts texts = {"", "", ""};

    append_text(texts.message, sizeof texts.message,
                "%s\nMany alerts: the next message can be 15 minutes late.",
                out->notification.message);
    adopt_texts(&texts, out);
}
