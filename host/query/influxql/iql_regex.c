/*
 * iql_regex.c: regular expressions, with a limit on the work of a match.
 *
 * Module: query/influxql. PCRE2 accepts the syntax of Go that dashboards use,
 * such as (?i) and \d. It compiles about 32 KB at most, so the lists that
 * dashboards make of a variable's values are matched as sets instead.
 */
#include "iql_syntax.h"

#ifndef QRES_FILE_TOOLS_ONLY

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "utf8.h"

#define REGEX_COUNT_MAX 1000 /* in a request */
#define MATCH_STEPS_MAX 100000
#define MATCH_HEAP_KIB  256

struct iql_regex {
    struct qres_cell pattern;
    struct name_table literals;
    pcre2_code *code; /* NULL: exactly the literals match */
    pcre2_match_data *match;
    pcre2_match_context *limits;
};

static void release_regex(void *memory) {
    struct iql_regex *regex = memory;

    pcre2_match_context_free(regex->limits);
    pcre2_match_data_free(regex->match);
    pcre2_code_free(regex->code);
    name_table_free(&regex->literals);
}

static bool skip_syntax(struct qres_cell *rest, const char *syntax) {
    size_t size = strlen(syntax);

    if (rest->size < size || memcmp(rest->text, syntax, size) != 0) {
        return false;
    }
    *rest = (struct qres_cell){rest->text + size, rest->size - size};
    return true;
}

/* Unescapes the characters up to the first one that has a special meaning. */
static struct qres_cell take_literal(struct qres_cell *rest, uint8_t *out) {
    static const char punctuation[] = " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~";
    size_t size = 0;

    while (rest->size != 0) {
        size_t at = rest->size > 1 && rest->text[0] == '\\' &&
                    strchr(punctuation, rest->text[1]) != NULL;
        size_t step = rest->text[0] < 0x80
                          ? 1
                          : utf8_sequence_size(rest->text, rest->size);

        if (step == 0 ||
            (at == 0 && strchr("\\^$.|?*+()[]{}", rest->text[0]) != NULL)) {
            break;
        }
        memcpy(out + size, rest->text + at, step);
        size += step;
        rest->text += at + step;
        rest->size -= at + step;
    }
    return (struct qres_cell){out, size};
}

/* Returns whether the pattern is ^a$, ^(a|b)$ or an alternation of those. */
static bool collect_literals(struct iql_query *query, struct iql_regex *regex) {
    struct qres_cell rest = regex->pattern;
    uint8_t *text = iql_allocate(query, rest.size, NULL);

    while (text != NULL && skip_syntax(&rest, "^")) {
        bool is_group = skip_syntax(&rest, "(?:") || skip_syntax(&rest, "(");

        do {
            (void)iql_add_name(query, &regex->literals,
                               take_literal(&rest, text));
        } while (is_group && skip_syntax(&rest, "|"));
        if (!skip_syntax(&rest, is_group ? ")$" : "$")) {
            return false;
        }
        if (!skip_syntax(&rest, "|")) {
            return rest.size == 0;
        }
    }
    return false;
}

/* Rewrites what only Go accepts: a leading ^*, and the hyphen in [\w-.]. */
static struct qres_cell translate(struct iql_query *query,
                                  struct qres_cell pattern) {
    uint8_t *text = iql_allocate(query, 2 * pattern.size, NULL);
    size_t at = pattern.size >= 2 && memcmp(pattern.text, "^*", 2) == 0 ? 2 : 0;
    size_t size = 0;

    while (text != NULL && at < pattern.size) {
        bool is_escape = pattern.text[at] == '\\' && at + 2 < pattern.size;

        text[size++] = pattern.text[at++];
        if (is_escape) {
            text[size++] = pattern.text[at++];
        }
        if (is_escape && pattern.text[at] == '-' &&
            strchr("dDsSwW", pattern.text[at - 1]) != NULL) {
            text[size++] = '\\';
        }
    }
    return (struct qres_cell){text, size};
}

struct iql_regex *iql_regex_compile(struct iql_query *query,
                                    struct qres_cell pattern) {
    struct qres_cell source = translate(query, pattern);
    struct iql_regex *regex = iql_allocate(query, sizeof *regex, release_regex);
    PCRE2_UCHAR message[120];
    PCRE2_SIZE offset;
    int error;

    if (++query->regex_count > REGEX_COUNT_MAX) {
        iql_fail(query, "the query exceeds the limit of %d regular expressions",
                 REGEX_COUNT_MAX);
    }
    if (regex == NULL || !iql_is_ok(query)) {
        return NULL;
    }
    regex->pattern = pattern;
    if (collect_literals(query, regex)) {
        return iql_is_ok(query) ? regex : NULL;
    }
    regex->code = pcre2_compile(
        source.text, source.size,
        PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_DOLLAR_ENDONLY |
            PCRE2_NO_AUTO_CAPTURE | PCRE2_NEVER_BACKSLASH_C,
        &error, &offset, NULL);
    if (regex->code == NULL) {
        (void)pcre2_get_error_message(error, message, sizeof message);
        iql_fail(
            query,
            "error parsing query: invalid regular expression /%.*s/: %s%s",
            IQL_SHOWN(pattern), (const char *)message,
            error == PCRE2_ERROR_PATTERN_TOO_LARGE
                ? "; write a long list as /^(a|b)$/, with punctuation escaped"
                : "");
        return NULL;
    }
    regex->match = pcre2_match_data_create(1, NULL);
    regex->limits = pcre2_match_context_create(NULL);
    if (regex->match == NULL || regex->limits == NULL) {
        (void)iql_check(query, QRES_E_MEMORY);
        return NULL;
    }
    (void)pcre2_set_match_limit(regex->limits, MATCH_STEPS_MAX);
    (void)pcre2_set_heap_limit(regex->limits, MATCH_HEAP_KIB);
    return regex;
}

bool iql_regex_match(struct iql_query *query, const struct iql_regex *regex,
                     struct qres_cell text) {
    int result;

    if (!iql_check(query, query_control_check(&query->control))) {
        return false;
    }
    if (regex->code == NULL) {
        return name_table_find(&regex->literals, text) != NAME_NONE;
    }
    result = pcre2_match(regex->code, text.text, text.size, 0, 0, regex->match,
                         regex->limits);
    if (result < 0 && result != PCRE2_ERROR_NOMATCH) {
        (void)fault_set(&query->control.fault, QRES_E_LIMIT,
                        "the regular expression /%.*s/ exceeds the match "
                        "limit; avoid nested repetition",
                        IQL_SHOWN(regex->pattern));
    }
    return result >= 0;
}

struct qres_cell iql_regex_literal(const struct iql_regex *regex) {
    return regex->code == NULL && regex->literals.count == 1
               ? name_table_at(&regex->literals, 0)
               : qres_cell_of("");
}

#else

struct iql_regex *iql_regex_compile(struct iql_query *query,
                                    struct qres_cell pattern) {
    iql_fail(query,
             "the regular expression /%.*s/ requires the qres that comes with "
             "the recorder; this one has only the file tools",
             IQL_SHOWN(pattern));
    return NULL;
}

bool iql_regex_match(struct iql_query *query, const struct iql_regex *regex,
                     struct qres_cell text) {
    (void)query;
    (void)regex;
    (void)text;
    return false;
}

struct qres_cell iql_regex_literal(const struct iql_regex *regex) {
    (void)regex;
    return qres_cell_of("");
}

#endif
