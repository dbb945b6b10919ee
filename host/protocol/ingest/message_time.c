/*
 * message_time.c: finds the timestamp among the members of a message.
 *
 * Module: protocol/ingest. A time that does not change with each message, such
 * as a boot time, would misdate the readings. A doubtful member therefore
 * remains a field.
 */
#include "protocol_ingest_private.h"

#include <stdlib.h>
#include <string.h>

#include "number_format.h"
#include "text_time.h"
#include "wall_clock.h"

#define LATEST_S  INT64_C(4102444800) /* 2100 */
#define WORD_SIZE 32

/* ---- names -------------------------------------------------------------- */

enum name_rank { RANK_NONE, RANK_WEAK, RANK_ARRIVAL, RANK_STRONG };

/* "received_at" and "receivedAt" become "|receivedat|". Keeps digits. */
static size_t fold_name(struct qres_cell name, char word[WORD_SIZE]) {
    size_t size = 1;

    word[0] = '|';
    for (size_t i = 0; i < name.size && size < WORD_SIZE - 2; i++) {
        uint8_t byte = name.text[i];

        if ((uint8_t)((byte | 0x20) - 'a') < 26) {
            word[size++] = (char)(byte | 0x20);
        } else if ((uint8_t)(byte - '0') <= 9 || byte >= 0x80) {
            word[size++] = (char)byte;
        }
    }
    word[size++] = '|';
    word[size] = '\0';
    return size;
}

static enum name_rank rank_word(const char *word) {
    static const char strong[] =
        "|time|timestamp|ts|datetime|unixtime|unixtimestamp|unixts|epoch"
        "|epochtime|tst|timeutc|utctime|dateutc|timestamputc|datetimeutc"
        "|measuredat|observedat|recordedat|sampledat|sampletime|eventtime"
        "|zeit|zeitstempel|";
    static const char arrival[] = "|receivedat|publishedat|reportedat|";
    static const char weak[] = "|t|dt|date|utc|when|createdat|datum|";

    return strstr(strong, word) != NULL    ? RANK_STRONG
           : strstr(arrival, word) != NULL ? RANK_ARRIVAL
           : strstr(weak, word) != NULL    ? RANK_WEAK
                                           : RANK_NONE;
}

/* Sets `unit` to the decimal digits of a unit suffix, as in ts_ms, or to -1. */
static enum name_rank rank_name(struct qres_cell name, int *unit) {
    static const char *const suffixes[] = {"ms|", "us|", "ns|"};
    char word[WORD_SIZE];
    size_t size = fold_name(name, word);

    *unit = -1;
    for (int i = 0; i < 3 && size > 4; i++) {
        if (strcmp(word + size - 3, suffixes[i]) == 0) {
            memcpy(word + size - 3, "|", 2);
            *unit = 3 * (i + 1);
            break;
        }
    }
    return rank_word(word);
}

static bool is_numeric(const struct message_parser *parser,
                       const struct message_member *member) {
    struct qres_cell text = message_member_text(parser, member);

    return !member->is_string && !member->is_tag && text.size != 0 &&
           ((uint8_t)(text.text[0] - '0') <= 9 || text.text[0] == '-');
}

/* Whether the object around a nested member describes the entire message. */
static bool is_in_envelope(const struct message_parser *parser,
                           const struct message_member *member) {
    static const char envelopes[] =
        "|params|data|payload|body|meta|metadata|header|statussns|";
    const struct message_member *all = (void *)parser->members.data;
    size_t count = parser->members.size / sizeof *all;
    struct qres_cell parent = {message_member_name(parser, member).text,
                               member->parent_size};
    char word[WORD_SIZE];
    bool has_reading = false;

    (void)fold_name(parent, word);
    if (strstr(envelopes, word) != NULL) {
        return true;
    }
    for (const struct message_member *other = all; other < all + count;
         other++) {
        if (other == member || !is_numeric(parser, other)) {
            continue;
        }
        if (other->name_size < parent.size ||
            memcmp(message_member_name(parser, other).text, parent.text,
                   parent.size) != 0) {
            return false;
        }
        has_reading = true;
    }
    return has_reading;
}

/* ---- values ------------------------------------------------------------- */

static bool is_in_range(int64_t time_ns) {
    return time_ns >= CLOCK_SET_S * SERIES_SECOND_NS &&
           time_ns < LATEST_S * SERIES_SECOND_NS;
}

/* The ranges of the four units do not overlap. */
static bool read_epoch(const struct qres_number *number, int unit,
                       int64_t *time_ns) {
    for (int digits = 0; digits <= 9 && number->sign != '-'; digits += 3) {
        int32_t power = number->power + 9 - digits;
        uint64_t scale;

        if ((unit >= 0 && digits != unit) || abs(power) > 18) {
            continue;
        }
        scale = qres_number_power((unsigned)abs(power));
        if (power >= 0 && number->mantissa > INT64_MAX / scale) {
            continue;
        }
        *time_ns = (int64_t)(power >= 0 ? number->mantissa * scale
                                        : number->mantissa / scale);
        if (is_in_range(*time_ns)) {
            return true;
        }
    }
    return false;
}

/* A short date is read in `order`, or in any if that is none. */
static bool read_date_and_time(struct qres_cell text, uint8_t order,
                               struct qres_moment *moment) {
    struct qres_reading all[QRES_READINGS_MAX];
    size_t count = qres_moment_readings(text, all, QRES_READINGS_MAX);

    for (size_t i = 0; i < count; i++) {
        if (i == 0 || qres_date_order(all[i].format) == order) {
            *moment = all[i].moment;
        }
    }
    return count != 0;
}

static bool read_timestamp(struct qres_cell text, int unit, uint8_t order,
                           struct qres_moment *moment) {
    struct qres_number number;

    if (qres_number_scan(&number, text.text, text.size, '.')) {
        *moment = (struct qres_moment){.has_zone = true};
        if (read_epoch(&number, unit, &moment->clock_ns)) {
            return true;
        }
        /* Of other numbers, only 20261220100000 is a date. */
        if (unit >= 0 || number.whole != 14) {
            return false;
        }
    }
    return (qres_moment_read_iso(text, moment) ||
            read_date_and_time(text, order, moment)) &&
           is_in_range(moment->clock_ns);
}

/* ---- choice ------------------------------------------------------------- */

/* Higher is better; 0 if the member cannot be the timestamp. */
static unsigned score_member(const struct message_parser *parser,
                             const struct message_member *member, int *unit) {
    struct qres_cell name = message_member_name(parser, member);
    struct qres_cell text = message_member_text(parser, member);
    const char *setting = parser->options.time;
    enum name_rank rank;

    if (text.size < 5 || (setting == NULL && member->is_in_array)) {
        return 0;
    }
    rank = rank_name((struct qres_cell){name.text + member->parent_size,
                                        name.size - member->parent_size},
                     unit);
    if (setting != NULL) {
        return message_name_is(name, qres_cell_of(setting),
                               parser->options.separator);
    }
    if (rank == RANK_NONE || member->parent_size != 0) {
        bool is_chosen =
            qres_cell_is(name, parser->options.dialect->time_field);

        return rank > RANK_WEAK && is_in_envelope(parser, member) ? rank
                                                                  : is_chosen;
    }
    /* A `date` without a time of day is the same in all rows of that day. */
    if (rank == RANK_WEAK && memchr(text.text, ':', text.size) == NULL &&
        !is_numeric(parser, member)) {
        return 0;
    }
    return RANK_STRONG + rank;
}

static const struct message_member *
choose_member(const struct message_parser *parser, int *unit,
              struct qres_moment *moment) {
    const struct message_member *members = (void *)parser->members.data;
    size_t count = parser->members.size / sizeof *members;
    const struct message_member *best = NULL;
    unsigned best_score = 0;

    for (size_t i = 0; i < count && best_score < 2 * RANK_STRONG; i++) {
        int own_unit = -1;
        unsigned score = score_member(parser, &members[i], &own_unit);
        struct qres_moment own;

        if (score > best_score &&
            read_timestamp(message_member_text(parser, &members[i]), own_unit,
                           QRES_ORDER_NONE, &own)) {
            best = &members[i];
            best_score = score;
            *unit = own_unit;
            *moment = own;
        }
    }
    return best;
}

const struct message_member *
message_time_choose(const struct message_parser *parser) {
    struct qres_moment moment;
    int unit;

    return choose_member(parser, &unit, &moment);
}

int message_time_find(struct message_parser *parser,
                      const struct device_message *message,
                      const struct message_member **found, int64_t *time_ns,
                      struct fault *fault) {
    struct stream_dialect *dialect = parser->options.dialect;
    int64_t now_s = series_seconds(message->now_ns);
    struct qres_moment moment;
    struct qres_cell text;
    uint8_t order;
    int unit;

    *found = choose_member(parser, &unit, &moment);
    if (*found == NULL) {
        return QRES_OK;
    }
    text = message_member_text(parser, *found);
    if (message->ahead.size != 0 &&
        stream_dialect_needs_survey(dialect, text) &&
        stream_dialect_survey_named(dialect,
                                    message_member_name(parser, *found),
                                    message->ahead) != QRES_OK) {
        return fault_memory(fault);
    }
    if (!stream_dialect_order(dialect, text, now_s, &order)) {
        return stream_dialect_refuse_date(dialect, text, fault);
    }
    if (order != QRES_ORDER_NONE &&
        !read_timestamp(text, unit, order, &moment)) {
        *found = NULL;
    } else {
        *time_ns = stream_dialect_place(dialect, &moment, now_s);
    }
    return QRES_OK;
}
