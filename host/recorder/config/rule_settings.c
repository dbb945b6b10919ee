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

#define BLANKS          " \t"
#define NO_BREAK_SPACE  "\xc2\xa0"
#define RULE_COUNT_MAX  1000
#define DURATION_MAX_MS (UINT64_C(28) * 86400000)

#define EXAMPLE ", as in \"freezer: kitchen:temp{device=f1} > -15 for 10m\""

/* Its functions return NULL, or the remedy for an error. */
struct rule_parser {
    struct rule_setting *rule;
    const char *at;
    char *out; /* for the next word */
    bool is_quoted;
};

static bool take_symbol(struct rule_parser *parser, const char *symbol) {
    parser->at += strspn(parser->at, BLANKS);
    if (strncmp(parser->at, symbol, strlen(symbol)) != 0) {
        return false;
    }
    parser->at += strlen(symbol);
    return true;
}

/* The text before any of `ends`, without outer blanks, quotes and escapes. */
static const char *take_word(struct rule_parser *parser, const char *ends) {
    const char *at = parser->at + strspn(parser->at, BLANKS);
    char quote = *at == '\'' ? '\'' : '"';
    char *word = parser->out;
    size_t size = 0;
    size_t kept = 0;

    for (; *at != '\0' && (parser->is_quoted || strchr(ends, *at) == NULL);
         at++) {
        bool is_blank = !parser->is_quoted && strchr(BLANKS, *at) != NULL;

        if (*at == quote) {
            parser->is_quoted = !parser->is_quoted;
        } else {
            at += at[0] == '\\' && at[1] != '\0';
            word[size++] = *at;
            kept = is_blank ? kept : size;
        }
    }
    word[kept] = '\0';
    parser->at = at;
    parser->out += kept + 1;
    parser->rule->fingerprint = alert_hash(parser->rule->fingerprint, word);
    return word;
}

static const char *parse_tags(struct rule_parser *parser) {
    struct rule_setting *rule = parser->rule;

    while (!take_symbol(parser, "}")) {
        struct series_tag *tag = &rule->tags[rule->tag_count];

        if (rule->tag_count == RULE_TAG_MAX) {
            return "select at most 16 tags";
        }
        if (rule->tag_count++ != 0 && !take_symbol(parser, ",")) {
            return "expected } after the tags";
        }
        tag->name = qres_cell_of(take_word(parser, "=,}!"));
        if (tag->name.size == 0 || !take_symbol(parser, "=") ||
            take_symbol(parser, "~") || take_symbol(parser, "=") ||
            take_symbol(parser, "*")) {
            return "expected tags as {TAG=VALUE,TAG=VALUE}; omit a tag to "
                   "select all its values";
        }
        tag->value = qres_cell_of(take_word(parser, ",}"));
    }
    return NULL;
}

static const char *parse_series(struct rule_parser *parser) {
    struct rule_setting *rule = parser->rule;
    char label[SERIES_LABEL_SIZE];

    rule->name = take_word(parser, ":{<>=!");
    if (*parser->at == '\0' && strchr(rule->name, ':') != NULL) {
        return "remove the quotes around the rule";
    }
    if (rule->name[0] == '\0' || !take_symbol(parser, ":")) {
        return "start with a name and a colon" EXAMPLE;
    }
    (void)series_name_label(qres_cell_of(rule->name), qres_cell_of(""), label);
    if (strlen(label) > RULE_NAME_MAX || strcmp(label, rule->name) != 0 ||
        strchr(label, ':') != NULL) {
        return "use a name of at most 64 bytes of UTF-8, without a colon";
    }
    rule->expression = parser->at + strspn(parser->at, BLANKS);
    rule->target = take_word(parser, "{<>=!");
    if (rule->target[0] == '\0' || strpbrk(rule->target + 1, ":.") == NULL ||
        strpbrk(rule->target + 1, ":.")[1] == '\0') {
        return "expected a name, a colon and STREAM:FIELD" EXAMPLE;
    }
    return take_symbol(parser, "{") ? parse_tags(parser) : NULL;
}

static const char *parse_comparison(struct rule_parser *parser) {
    static const struct rule_operator operators[] = {
        {">=", "at least ", RULE_ABOVE | RULE_EQUAL, false},
        {"<=", "at most ", RULE_BELOW | RULE_EQUAL, false},
        {">", "above ", RULE_ABOVE, false},
        {"<", "below ", RULE_BELOW, false},
        {"!=", "not ", RULE_BELOW | RULE_ABOVE, true},
        {"==", "", RULE_EQUAL, true},
        {"=", "", RULE_EQUAL, true}};
    struct rule_setting *rule = parser->rule;

    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        if (rule->comparison == NULL &&
            take_symbol(parser, operators[i].symbol)) {
            rule->comparison = &operators[i];
        }
    }
    if (rule->comparison == NULL || strspn(parser->at, "<>=!~") != 0) {
        return "expected >, >=, <, <=, = or != after the series" EXAMPLE;
    }
    rule->fingerprint = alert_hash(rule->fingerprint, rule->comparison->phrase);
    rule->limit_text = take_word(parser, BLANKS);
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

static const char *parse_clear(struct rule_parser *parser) {
    struct rule_setting *rule = parser->rule;
    double excess;

    rule->clear = device_message_value(qres_cell_of(take_word(parser, BLANKS)));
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

static const char *parse_clause(struct rule_parser *parser) {
    struct rule_setting *rule = parser->rule;
    const char *word = take_word(parser, BLANKS);
    uint64_t duration_ms;

    if (word[0] == '#') {
        return "start a comment with a semicolon";
    }
    if (strcmp(word, "clear") == 0 && rule->clear.type == SERIES_NULL) {
        return parse_clear(parser);
    }
    if (strcmp(word, "for") != 0 || rule->duration_text != NULL) {
        return "only \"for DURATION\" and \"clear NUMBER\" may follow the "
               "value; quote a value with spaces, and write one rule for each "
               "condition";
    }
    rule->duration_text = take_word(parser, BLANKS);
    duration_ms = setting_duration_ms(rule->duration_text);
    rule->duration_ms = (int64_t)duration_ms;
    return duration_ms < 1000 || duration_ms > DURATION_MAX_MS
               ? "expected a duration from 1s to 28d, such as 90s, 10m or 6h"
               : NULL;
}

static const char *parse_rule(struct rule_setting *rule) {
    struct rule_parser parser = {rule, rule->text,
                                 rule->text + strlen(rule->text) + 1, false};
    const char *remedy = parse_series(&parser);

    if (strpbrk(rule->text, "\r\n") != NULL) {
        return "write the rule on one line";
    }
    if (remedy == NULL &&
        (strstr(rule->name, NO_BREAK_SPACE) != NULL ||
         strstr(parser.at, NO_BREAK_SPACE) != NULL ||
         strstr(rule->target, NO_BREAK_SPACE) == rule->target)) {
        return "replace the no-break spaces with ordinary ones";
    }
    remedy = remedy != NULL ? remedy : parse_comparison(&parser);
    while (remedy == NULL && parser.at[strspn(parser.at, BLANKS)] != '\0') {
        remedy = parse_clause(&parser);
    }
    if (rule->clear.type == SERIES_NULL) {
        rule->clear = rule->limit;
    }
    return parser.is_quoted ? "add the closing quote" : remedy;
}

bool rule_settings_put(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]) {
    struct rule_setting **link = &((struct settings *)target)->rules;
    size_t size = strlen(value) + 1;
    /* A delimiter pays for the end of each word but the last few. */
    struct rule_setting *rule = calloc(1, sizeof *rule + 2 * size + 8);
    const char *remedy = "out of memory";

    (void)key;
    if (rule != NULL) {
        memcpy(rule->text, value, size);
        remedy = parse_rule(rule);
    }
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

void rule_settings_free(struct settings *settings) {
    while (settings->rules != NULL) {
        struct rule_setting *rule = settings->rules;

        settings->rules = rule->next;
        free(rule);
    }
}
