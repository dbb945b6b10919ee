/*
 * rule_settings.c: the setting `rule`, a condition on the values of series.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.
 */
#include "recorder_config_private.h"

#include "analysis_hourly.h"
#include "device_message.h"
#include "recorder_alerts.h"
#include "settings.h"

#define NO_DATA_WORDS   "no data"
#define NO_BREAK_SPACE  "\xc2\xa0"
#define RULE_COUNT_MAX  1000
#define DURATION_MAX_MS (UINT64_C(28) * 86400000)

#define EXAMPLE ", as in \"freezer: kitchen:temp{device=f1} > -15 for 10m\""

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

static const char *parse_selector(struct rule_setting *rule,
                                  struct word_reader *reader) {
    const struct word_reader start = *reader;
    const char *remedy = series_selector_parse(&rule->selector, reader, "<>=!");
    char *end = strstr(rule->text + (start.at - rule->text), " " NO_DATA_WORDS);
    const char *separator;

    /* Names may contain spaces, so only a rule without an operator ends so. */
    if (!rule->selector.has_braces && *reader->at == '\0' && end != NULL) {
        *reader = start;
        *end = '\0';
        remedy = series_selector_parse(&rule->selector, reader, "");
        *end = ' ';
    }
    rule->is_no_data = word_reader_skip(reader, NO_DATA_WORDS);
    if (remedy != NULL || rule->is_no_data) {
        return remedy;
    }
    separator = strpbrk(rule->selector.target + 1, ":.");
    return separator == NULL || separator[1] == '\0'
               ? "expected a name, a colon and STREAM:FIELD" EXAMPLE
               : NULL;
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
    rule->limit_text = word_reader_take(reader, WORD_BLANKS);
    rule->limit = device_message_value(qres_cell_of(rule->limit_text));
    if (!rule->comparison->is_for_states && !value_is_number(&rule->limit)) {
        return "expected a number such as -15.5, without a unit; compare "
               "states with = or !=";
    }
    if (rule->limit.type == SERIES_BOOLEAN) {
        rule->limit.type = SERIES_INTEGER;
    } else if (rule->limit.type == SERIES_NULL) {
        rule->limit = value_of_text(qres_cell_of(rule->limit_text));
    }
    return rule->limit_text[0] == '\0' ? "expected a value such as true or open"
                                       : NULL;
}

static const char *parse_clear(struct rule_setting *rule,
                               struct word_reader *reader) {
    double excess;

    rule->clear = device_message_value(
        qres_cell_of(word_reader_take(reader, WORD_BLANKS)));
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

static const char *parse_clause(struct rule_setting *rule,
                                struct word_reader *reader) {
    const char *word = word_reader_take(reader, WORD_BLANKS);
    uint64_t duration_ms;

    if (word[0] == '#') {
        return "start a comment with a semicolon";
    }
    if (strcmp(word, "clear") == 0 && rule->clear.type == SERIES_NULL) {
        return parse_clear(rule, reader);
    }
    if (strcmp(word, "for") != 0 || rule->duration_text != NULL) {
        return "only \"for DURATION\" and \"clear NUMBER\" may follow the "
               "value; quote a value with spaces, and write one rule for each "
               "condition";
    }
    rule->duration_text = word_reader_take(reader, WORD_BLANKS);
    duration_ms = setting_duration_ms(rule->duration_text);
    rule->duration_ms = (int64_t)duration_ms;
    return duration_ms < 1000 || duration_ms > DURATION_MAX_MS
               ? "expected a duration from 1s to 28d, such as 90s, 10m or 6h"
               : NULL;
}

static const char *parse_no_data(struct rule_setting *rule,
                                 struct word_reader *reader) {
    static const struct rule_operator no_data = {NO_DATA_WORDS, NO_DATA_WORDS,
                                                 0, true};

    rule->comparison = &no_data;
    reader->hash =
        alert_hash(reader->hash, rule->selector.has_braces ? "} " NO_DATA_WORDS
                                                           : NO_DATA_WORDS);
    return strncmp(reader->at + strspn(reader->at, WORD_BLANKS), "for", 3) != 0
               ? "expected a duration, as in \"dead: kitchen:temp no data for "
                 "30m\""
               : NULL;
}

static const char *parse_rule(struct rule_setting *rule) {
    struct word_reader reader = {.at = rule->text,
                                 .out = rule->text + strlen(rule->text) + 1};
    const char *remedy = parse_name(rule, &reader);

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
        remedy = parse_clause(rule, &reader);
    }
    if (rule->clear.type == SERIES_NULL) {
        rule->clear = rule->limit;
    }
    rule->fingerprint = reader.hash;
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
        free(rule);
        return NULL;
    }
    return rule;
}

bool rule_settings_put(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]) {
    struct rule_setting **link = &((struct settings *)target)->rules;
    const char *remedy;
    struct rule_setting *rule = rule_setting_parse(value, &remedy);

    (void)key;
    for (size_t count = 1; remedy == NULL && *link != NULL; count++) {
        if (strcmp((*link)->name, rule->name) == 0) {
            remedy = "another rule has this name; rename one of them";
        } else if (count == RULE_COUNT_MAX) {
            remedy =
                "a recorder accepts 1,000 rules; omit tags to combine some";
        }
        link = &(*link)->next;
    }
    if (remedy != NULL) {
        free(rule);
        return setting_refuse(reason, "invalid rule", value, remedy);
    }
    *link = rule;
    return true;
}

const char *rule_settings_get(const void *target, size_t index) {
    const struct rule_setting *rule = ((const struct settings *)target)->rules;

    for (; rule != NULL && index != 0; index--) {
        rule = rule->next;
    }
    return rule != NULL ? rule->text : NULL;
}

void rule_setting_free_list(struct rule_setting *rules) {
    while (rules != NULL) {
        struct rule_setting *next = rules->next;

        free(rules);
        rules = next;
    }
}

void rule_settings_free(struct settings *settings) {
    rule_setting_free_list(settings->rules);
    settings->rules = NULL;
}
