/*
 * rule_settings.c: the setting `rule`, a condition on the values of series.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.
 */
#include "recorder_config_private.h"

#include "analysis_hourly.h"
#include "device_message.h"
#include "recorder_alerts.h"
#include "row_time.h"
#include "settings.h"

#define NO_DATA_WORDS   "no data"
#define NO_BREAK_SPACE  "\xc2\xa0"
#define RULE_COUNT_MAX  1000
#define DURATION_MAX_MS (UINT64_C(28) * 86400000)

#define EXAMPLE ", as in \"freezer: kitchen:temp{device=f1} > -15 for 10m\""

#define SECOND_EXAMPLE ", as in \"k:temp > -15 and k:defrost = 0\""
#define DURATION_REMEDY                                                        \
    "expected a duration, as in \"dead: kitchen:temp no data for 30m\""

/* The parse functions return NULL, or the remedy for an error. */

static const char *parse_name(struct rule_setting *rule,
                              struct word_reader *reader) {
    char label[SERIES_LABEL_SIZE];

    rule->name = word_reader_take(reader, ":{<>=!");
    if (*reader->at == '\0' && strchr(rule->name, ':') != NULL) {
        return "remove the quotes around the rule";
    }
    if (rule->name[0] == '\0' || !word_reader_skip(reader, ":")) {
        return "start with a name and a colon" EXAMPLE;
    }
    (void)series_name_label(qres_cell_of(rule->name), qres_cell_of(""), label);
    if (strlen(label) > RULE_NAME_MAX || strcmp(label, rule->name) != 0 ||
        strchr(label, ':') != NULL) {
        return "use a name of at most 64 bytes of UTF-8, without a colon";
    }
    rule->expression = reader->at + strspn(reader->at, WORD_BLANKS);
    return NULL;
}

/*
 * Names may contain spaces, so "no data" ends a selector without tags only if
 * the rule has no operator, or has it after `and`. Returns that end, or NULL.
 */
static char *find_no_data(struct rule_setting *rule, const char *start,
                          const char *stop) {
    char *end = strstr(rule->text + (start - rule->text), " " NO_DATA_WORDS);
    const char *second = end != NULL ? strstr(end, " and ") : NULL;

    if (!rule->selector.has_braces && *stop == '\0') {
        return end;
    }
    return second != NULL && second < start + strcspn(start, "{<>=!\"'") ? end
                                                                         : NULL;
}

static bool has_field(const struct series_selector *selector) {
    const char *separator = strpbrk(selector->target + 1, ":.");

    return separator != NULL && separator[1] != '\0';
}

static const char *parse_selector(struct rule_setting *rule,
                                  struct word_reader *reader) {
    const struct word_reader start = *reader;
    const char *remedy = series_selector_parse(&rule->selector, reader, "<>=!");
    char *end = find_no_data(rule, start.at, reader->at);

    if (end != NULL) {
        *reader = start;
        *end = '\0';
        remedy = series_selector_parse(&rule->selector, reader, "");
        *end = ' ';
    }
    rule->is_no_data = word_reader_skip(reader, NO_DATA_WORDS);
    if (remedy != NULL || rule->is_no_data) {
        return remedy;
    }
    return has_field(&rule->selector)
               ? NULL
               : "expected a name, a colon and STREAM:FIELD" EXAMPLE;
}

/* A time of day, a URL and a hardware address are not selectors. */
static bool looks_like_selector(const struct rule_setting *rule,
                                const char *typed) {
    const char *text = rule->limit_text;
    const char *target = rule->selector.target;
    const size_t size = strcspn(text, "{");
    const size_t colon = strcspn(text, ":{");
    const size_t dot = strcspn(text, ".");

    if (typed[0] == '"' || typed[0] == '\'' ||
        strncmp(typed, text, size) != 0) {
        return false;
    }
    if (colon < size) {
        return colon != 0 && strchr("0123456789/{", text[colon + 1]) == NULL &&
               memchr(text + colon + 1, ':', size - colon - 1) == NULL;
    }
    /* STREAM.FIELD is also the form of a version or a host name. */
    return dot != 0 && dot + 1 < size &&
           (text[size] == '{' ||
            (strncmp(text, target, dot) == 0 && strcspn(target, ":.@") == dot));
}

static const char *parse_comparison(struct rule_setting *rule,
                                    struct word_reader *reader) {
    static const struct rule_operator operators[] = {
        {">=", "at least ", RULE_ABOVE | RULE_EQUAL, false},
        {"<=", "at most ", RULE_BELOW | RULE_EQUAL, false},
        {">", "above ", RULE_ABOVE, false},
        {"<", "below ", RULE_BELOW, false},
        {"!=", "not ", RULE_BELOW | RULE_ABOVE, true},
        {"==", "", RULE_EQUAL, true},
        {"=", "", RULE_EQUAL, true}};
    const char *typed;

    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        if (rule->comparison == NULL &&
            word_reader_skip(reader, operators[i].symbol)) {
            rule->comparison = &operators[i];
        }
    }
    if (rule->comparison == NULL || strspn(reader->at, "<>=!~") != 0) {
        return "expected >, >=, <, <=, =, != or \"no data\" after the "
               "series" EXAMPLE;
    }
    reader->hash = alert_hash(reader->hash, rule->comparison->phrase);
    typed = reader->at + strspn(reader->at, WORD_BLANKS);
    rule->limit_text = word_reader_take(reader, WORD_BLANKS);
    rule->limit = device_message_value(qres_cell_of(rule->limit_text));
    rule->is_limit_selector =
        !value_is_number(&rule->limit) && looks_like_selector(rule, typed);
    if (!rule->comparison->is_for_states && rule->is_limit_selector) {
        return RULE_SELECTOR_REMEDY;
    }
    if (!rule->comparison->is_for_states && !value_is_number(&rule->limit)) {
        return "expected a number such as -15.5, without a unit; compare "
               "states with = or !=, and two fields with a continuous query";
    }
    if (rule->limit.type == SERIES_BOOLEAN) {
        rule->limit.type = SERIES_INTEGER;
    } else if (rule->limit.type == SERIES_NULL) {
        rule->limit = value_of_text(qres_cell_of(rule->limit_text));
    }
    rule->is_limit_word =
        rule->limit.type == SERIES_STRING &&
        strncmp(typed, rule->limit_text, strlen(rule->limit_text)) == 0;
    return rule->limit_text[0] == '\0' ? "expected a value such as true or open"
                                       : NULL;
}

static const char *parse_clear(struct rule_setting *rule,
                               struct word_reader *reader) {
    struct word_reader next;
    double excess;

    rule->clear = device_message_value(
        qres_cell_of(word_reader_take(reader, WORD_BLANKS)));
    next = *reader;
    if (strcmp(word_reader_take(&next, WORD_BLANKS), "always") == 0) {
        rule->clears_always = true;
        *reader = next;
    }
    if (rule->comparison->is_for_states) {
        return "remove clear, which requires >, >=, < or <=";
    }
    if (!value_is_number(&rule->clear)) {
        return "expected a number after clear, as in \"> -15 clear -17\"";
    }
    excess = value_to_real(&rule->clear) - value_to_real(&rule->limit);
    if ((rule->comparison->orders & RULE_ABOVE) != 0) {
        return excess > 0 ? "set clear below the threshold" : NULL;
    }
    return excess < 0 ? "set clear above the threshold" : NULL;
}

static const char *parse_duration(struct rule_setting *rule,
                                  struct word_reader *reader) {
    uint64_t duration_ms;

    rule->duration_text = word_reader_take(reader, WORD_BLANKS);
    duration_ms = setting_duration_ms(rule->duration_text);
    rule->duration_ms = (int64_t)duration_ms;
    return duration_ms < 1000 || duration_ms > DURATION_MAX_MS
               ? "expected a duration from 1s to 28d, such as 90s, 10m or 6h"
               : NULL;
}

static const char *parse_second(struct rule_setting *rule,
                                struct word_reader *reader) {
    const char *start = reader->at + strspn(reader->at, WORD_BLANKS);
    struct rule_setting *second = calloc(1, sizeof *second + strlen(start) + 1);
    const char *remedy;

    if (second == NULL) {
        return "out of memory";
    }
    rule->second = second;
    remedy = series_selector_parse(&second->selector, reader, "<>=!");
    if (second->selector.target[0] == '\0' || !has_field(&second->selector) ||
        (remedy == NULL &&
         strspn(reader->at + strspn(reader->at, WORD_BLANKS), "<>=!") == 0)) {
        return "expected STREAM:FIELD, an operator and a value after "
               "\"and\"" SECOND_EXAMPLE "; write one rule for each alternative";
    }
    remedy = remedy != NULL ? remedy : parse_comparison(second, reader);
    memcpy(second->text, start, (size_t)(reader->at - start));
    second->name = rule->name;
    second->expression = second->text;
    second->clear = second->limit;
    return remedy;
}

static const char *parse_priority(struct rule_setting *rule,
                                  struct word_reader *reader) {
    const char *word = word_reader_take(reader, WORD_BLANKS);

    if (word[0] < '1' || word[0] > '5' || word[1] != '\0') {
        return "expected a priority from 1 (lowest) to 5 (highest)";
    }
    rule->priority = (unsigned)(word[0] - '0');
    return NULL;
}

static const char *parse_targets(struct rule_setting *rule,
                                 struct word_reader *reader) {
    const char *names = word_reader_take(reader, WORD_BLANKS);

    rule->targets = names;
    return names[0] == '\0' || names[0] == ',' || strstr(names, ",,") != NULL ||
                   names[strlen(names) - 1] == ','
               ? "expected names of targets without spaces, as in \"to "
                 "owner,service\""
               : NULL;
}

static const char *parse_during(struct rule_setting *rule,
                                struct word_reader *reader) {
    return rule_schedule_parse(&rule->schedule, reader, false);
}

static const char *parse_except(struct rule_setting *rule,
                                struct word_reader *reader) {
    return rule_schedule_parse(&rule->schedule, reader, true);
}

static const char *explain_word(const struct rule_setting *rule,
                                const char *word) {
    if (word[0] == '#') {
        return "start a comment with a semicolon";
    }
    if (rule->is_no_data && rule->duration_text == NULL) {
        return DURATION_REMEDY;
    }
    if (strcmp(word, "always") == 0) {
        return "write always after clear, as in \"> -15 clear -17 always\"";
    }
    if (rule->schedule.count != 0 && rule_schedule_is_part(word)) {
        return "write the days before the hours, and repeat during or except "
               "for other days, as in \"during mon-fri 08:00-18:00 during sat "
               "08:00-12:00\"";
    }
    return "only \"for DURATION\", \"clear NUMBER\", and, during, except, "
           "priority and to may follow the value; quote a value with spaces, "
           "and write one rule for each alternative";
}

/* `seen` has a bit for each clause that the rule has had. */
static const char *parse_clause(struct rule_setting *rule,
                                struct word_reader *reader, unsigned *seen) {
    static const struct {
        const char *word;
        const char *(*parse)(struct rule_setting *, struct word_reader *);
        const char *if_repeated; /* the remedy; NULL if that is allowed */
        bool is_routing;         /* a change must not end the rule's alerts */
    } clauses[] = {
        {"for", parse_duration, "write only one \"for DURATION\"", false},
        {"clear", parse_clear, "write only one \"clear NUMBER\"", false},
        {"and", parse_second, "a rule accepts only one \"and\"", false},
        {"during", parse_during, NULL, false},
        {"except", parse_except, NULL, false},
        {"priority", parse_priority, "write only one priority", true},
        {"to", parse_targets, "write one list, as in \"to owner,service\"",
         true}};
    uint64_t hash = reader->hash;
    const char *word = word_reader_take(reader, WORD_BLANKS);

    for (size_t i = 0; i < sizeof clauses / sizeof clauses[0]; i++) {
        const char *remedy;

        if (strcmp(word, clauses[i].word) != 0) {
            continue;
        }
        remedy = (*seen >> i & 1) != 0 ? clauses[i].if_repeated : NULL;
        remedy = remedy != NULL ? remedy : clauses[i].parse(rule, reader);
        reader->hash = clauses[i].is_routing ? hash : reader->hash;
        *seen |= 1U << i;
        return remedy;
    }
    return explain_word(rule, word);
}

static const char *parse_no_data(struct rule_setting *rule,
                                 struct word_reader *reader) {
    static const struct rule_operator no_data = {NO_DATA_WORDS, NO_DATA_WORDS,
                                                 0, true};

    rule->comparison = &no_data;
    reader->hash =
        alert_hash(reader->hash, rule->selector.has_braces ? "} " NO_DATA_WORDS
                                                           : NO_DATA_WORDS);
    return NULL;
}

/* Refuses a rule that can never fire. */
static const char *check_duration(const struct rule_setting *rule) {
    int64_t longest_s = rule_schedule_longest_s(&rule->schedule);

    if (rule->is_no_data && rule->duration_text == NULL) {
        return DURATION_REMEDY;
    }
    if (longest_s == 0) {
        return "except leaves no time in which the rule applies; shorten it";
    }
    return longest_s <= rule->duration_ms / 1000
               ? "the schedule never stays open for longer than the duration; "
                 "shorten the duration, or extend the hours"
               : NULL;
}

static const char *parse_rule(struct rule_setting *rule) {
    struct word_reader reader = {.at = rule->text,
                                 .out = rule->text + strlen(rule->text) + 1};
    const char *remedy = parse_name(rule, &reader);
    unsigned seen = 0;

    if (strpbrk(rule->text, "\r\n") != NULL) {
        return "write the rule on one line";
    }
    remedy = remedy != NULL ? remedy : parse_selector(rule, &reader);
    if (remedy == NULL && (strstr(rule->name, NO_BREAK_SPACE) != NULL ||
                           strstr(reader.at, NO_BREAK_SPACE) != NULL ||
                           strstr(rule->selector.target, NO_BREAK_SPACE) ==
                               rule->selector.target)) {
        return "replace the no-break spaces with ordinary ones";
    }
    if (remedy == NULL) {
        remedy = rule->is_no_data ? parse_no_data(rule, &reader)
                                  : parse_comparison(rule, &reader);
    }
    while (remedy == NULL &&
           reader.at[strspn(reader.at, WORD_BLANKS)] != '\0') {
        remedy = parse_clause(rule, &reader, &seen);
    }
    remedy = remedy != NULL ? remedy : check_duration(rule);
    if (rule->clear.type == SERIES_NULL) {
        rule->clear = rule->limit;
    }
    rule->fingerprint = reader.hash;
    if (rule->second != NULL) {
        rule->second->fingerprint = alert_hash(reader.hash, "and");
        rule->second->priority = rule->priority;
        rule->second->targets = rule->targets;
    }
    return reader.is_quoted ? "add the closing quote" : remedy;
}

struct rule_setting *rule_setting_parse(const char *text, const char **remedy) {
    size_t size = strlen(text) + 1;
    /* A delimiter pays for the end of each word but the last few. */
    struct rule_setting *rule = calloc(1, sizeof *rule + 2 * size + 8);

    *remedy = "out of memory";
    if (rule != NULL) {
        memcpy(rule->text, text, size);
        *remedy = parse_rule(rule);
    }
    if (*remedy != NULL) {
        rule_setting_free_list(rule);
        return NULL;
    }
    return rule;
}

struct rule_setting *rule_setting_compose(const char *name,
                                          const char *expression,
                                          const char **remedy) {
    char *text = malloc(2 * strlen(name) + strlen(expression) + sizeof ": ");
    struct rule_setting *rule;
    size_t size = 0;

    if (text == NULL) {
        *remedy = "out of memory";
        return NULL;
    }
    for (const char *at = name; *at != '\0'; at++) {
        if (strchr(":{<>=!\"'\\", *at) != NULL) {
            text[size++] = '\\';
        }
        text[size++] = *at;
    }
    (void)snprintf(text + size, strlen(expression) + sizeof ": ", ": %s",
                   expression);
    rule = rule_setting_parse(text, remedy);
    free(text);
    return rule;
}

const char *rule_setting_admit(const struct settings *settings,
                               const struct rule_setting *rule) {
    struct time_zone *zone = NULL;
    size_t count = 0;

    if (rule->schedule.count != 0 &&
        time_zone_open(&zone, "local", &(struct fault){0}) != QRES_OK) {
        return "its schedule requires the local time zone, which cannot be "
               "read; install tzdata, and set TZ to a name such as "
               "Europe/Berlin";
    }
    time_zone_close(zone);
    for (const struct rule_setting *other = settings->rules;
         other != NULL && !other->is_from_dashboard; other = other->next) {
        if (strcmp(other->name, rule->name) == 0) {
            return rule->is_from_dashboard
                       ? "a rule of the configuration has this name; choose "
                         "another one"
                       : "another rule has this name; rename one of them";
        }
        if (++count == RULE_COUNT_MAX) {
            return "a recorder accepts 1,000 rules; omit tags to combine some";
        }
    }
    return NULL;
}

bool rule_settings_put(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]) {
    struct rule_setting **link = &((struct settings *)target)->rules;
    const char *remedy;
    struct rule_setting *rule = rule_setting_parse(value, &remedy);

    (void)key;
    remedy = remedy != NULL ? remedy : rule_setting_admit(target, rule);
    if (remedy != NULL) {
        rule_setting_free_list(rule);
        return setting_refuse(reason, "invalid rule", value, remedy);
    }
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = rule;
    return true;
}

const char *rule_settings_get(const void *target, size_t index) {
    const struct rule_setting *rule = ((const struct settings *)target)->rules;

    for (; rule != NULL && index != 0; index--) {
        rule = rule->next;
    }
    return rule != NULL && !rule->is_from_dashboard ? rule->text : NULL;
}

void rule_setting_free_list(struct rule_setting *rules) {
    while (rules != NULL) {
        struct rule_setting *next = rules->next;

        free(rules->second);
        free(rules);
        rules = next;
    }
}

void rule_settings_free(struct settings *settings) {
    rule_setting_free_list(settings->rules);
    settings->rules = NULL;
}
