/*
 * iql_regex.c: regular expressions, with a limit on the work of a match.
 *
 * Module: query/influxql. PCRE2 accepts the syntax of Go that dashboards use,
 * such as (?i) and \d.
 */
#include "iql_syntax.h"

#ifdef QRES_HAVE_PCRE2

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define REGEX_COUNT_MAX 1000 /* in a request */
#define MATCH_STEPS_MAX 100000
#define MATCH_HEAP_KIB  256

struct iql_regex {
    struct qres_cell pattern;
    pcre2_code *code;
    pcre2_match_data *match;
    pcre2_match_context *limits;
};

static void release_regex(void *memory) {
    struct iql_regex *regex = memory;

    pcre2_match_context_free(regex->limits);
    pcre2_match_data_free(regex->match);
    pcre2_code_free(regex->code);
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
    regex->code = pcre2_compile(
        source.text, source.size,
        PCRE2_UTF | PCRE2_MATCH_INVALID_UTF | PCRE2_DOLLAR_ENDONLY |
            PCRE2_NO_AUTO_CAPTURE | PCRE2_NEVER_BACKSLASH_C,
        &error, &offset, NULL);
    if (regex->code == NULL) {
        (void)pcre2_get_error_message(error, message, sizeof message);
        iql_fail(query,
                 "error parsing query: invalid regular expression /%.*s/: %s",
                 IQL_SHOWN(pattern), (const char *)message);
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

#else

struct iql_regex *iql_regex_compile(struct iql_query *query,
                                    struct qres_cell pattern) {
    iql_fail(query, "the regular expression /%.*s/ requires a build with PCRE2",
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

#endif
