/*
 * test_api.c: who may ask, and numbers as Prometheus reads them.
 *
 * Tests: host room api.
 */
#include "protocol_http_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"

/* "Basic " and 603 letters behind a colon, coded; filled by main(). */
static char long_password[6 + 4 * 201 + 1] = "Basic OmFh";

static const struct {
    const char *name;
    struct http_visitor visitor;
    const char *token;
    enum http_verdict verdict;
} visitors[] = {
    {"address", {.host = "127.0.0.1:7380"}, NULL, HTTP_WELCOME},
    {"address of IPv6",
     {.host = "[::1]:7380", .origin = "", .authorization = ""},
     NULL,
     HTTP_WELCOME},
    {"localhost without port", {.host = "LocalHost"}, NULL, HTTP_WELCOME},
    {"this machine", {.host = "hut:80"}, NULL, HTTP_WELCOME},
    {"no host", {.host = NULL}, NULL, HTTP_WRONG_HOST},
    {"port alone", {.host = ":80"}, NULL, HTTP_WRONG_HOST},
    {"open bracket", {.host = "[::1"}, NULL, HTTP_WRONG_HOST},
    {"more behind a bracket", {.host = "[::1]x"}, NULL, HTTP_WRONG_HOST},
    {"name that begins so", {.host = "hut.example"}, NULL, HTTP_WRONG_HOST},
    {"address in a name", {.host = "127.0.0.1.example"}, NULL, HTTP_WRONG_HOST},
    {"own page",
     {.host = "hut:80", .origin = "http://hut:80"},
     NULL,
     HTTP_WELCOME},
    {"behind a proxy",
     {.host = "hut", .origin = "https://hut"},
     NULL,
     HTTP_WELCOME},
    {"page of another port",
     {.host = "hut:80", .origin = "http://hut:81"},
     NULL,
     HTTP_WRONG_ORIGIN},
    {"page of a file",
     {.host = "hut", .origin = "null"},
     NULL,
     HTTP_WRONG_ORIGIN},
    {"token",
     {.host = "hut", .authorization = "bearer abcd"},
     "abcd",
     HTTP_WELCOME},
    {"no token", {.host = "hut"}, "abcd", HTTP_WRONG_TOKEN},
    {"empty token",
     {.host = "hut", .authorization = "Bearer "},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"no token to compare",
     {.host = "hut", .authorization = "Bearer "},
     "",
     HTTP_WRONG_TOKEN},
    {"token twice",
     {.host = "hut", .authorization = "Bearer abcdabcd"},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"last letter",
     {.host = "hut", .authorization = "Bearer abce"},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"password",
     {.host = "hut", .authorization = "Basic OmFiY2Q="},
     "abcd",
     HTTP_WELCOME},
    {"name and password",
     {.host = "hut", .authorization = "Basic bWU6YWJjZA=="},
     "abcd",
     HTTP_WELCOME},
    {"password with a colon",
     {.host = "hut", .authorization = "Basic bWU6YTpjZA=="},
     "a:cd",
     HTTP_WELCOME},
    {"no password",
     {.host = "hut", .authorization = "Basic YWJjZA=="},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"empty password",
     {.host = "hut", .authorization = "Basic YWJjZDo="},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"other password",
     {.host = "hut", .authorization = "Basic bWU6YWJjZQ=="},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"more behind a password",
     {.host = "hut", .authorization = "Basic bWU6YWJjZA==*"},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"password of a kilobyte",
     {.host = "hut", .authorization = long_password},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"scheme Token",
     {.host = "hut", .authorization = "Token abcd", .is_ingest = true},
     "abcd",
     HTTP_WELCOME},
    {"scheme Token with a user",
     {.host = "hut", .authorization = "token me:abcd", .is_ingest = true},
     "abcd",
     HTTP_WELCOME},
    {"scheme Token, wrong token",
     {.host = "hut", .authorization = "Token abcd:x", .is_ingest = true},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"scheme Token on another path",
     {.host = "hut", .authorization = "Token abcd"},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"parameter",
     {.host = "hut", .password = "abcd", .is_ingest = true},
     "abcd",
     HTTP_WELCOME},
    {"wrong parameter",
     {.host = "hut", .password = "", .is_ingest = true},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"parameter on another path",
     {.host = "hut", .password = "abcd"},
     "abcd",
     HTTP_WRONG_TOKEN},
    {"unknown token where none is required",
     {.host = "hut", .authorization = "Bearer abcd"},
     NULL,
     HTTP_WELCOME},
    {"revoked token where none is required",
     {.host = "hut", .authorization = "Bearer revoked"},
     NULL,
     HTTP_WRONG_TOKEN},
    {"revoked token with a foreign name",
     {.host = "other.example", .authorization = "Bearer revoked"},
     "abcd",
     HTTP_WRONG_HOST},
    {"multicast DNS", {.host = "Hut.local:80"}, NULL, HTTP_WELCOME},
    {"trailing dot", {.host = "hut.local."}, NULL, HTTP_WELCOME},
    {"another machine in .local",
     {.host = "hutch.local"},
     NULL,
     HTTP_WRONG_HOST},
    {"name that continues after .local",
     {.host = "hut.local.example"},
     NULL,
     HTTP_WRONG_HOST},
    {"listening name", {.host = "bound.example"}, NULL, HTTP_WELCOME},
    {"first alias", {.host = "proxy.example:443"}, NULL, HTTP_WELCOME},
    {"last alias", {.host = "QRESD"}, NULL, HTTP_WELCOME},
    {"prefix of an alias", {.host = "proxy"}, NULL, HTTP_WRONG_HOST},
    {"two aliases", {.host = "proxy.example, qresd"}, NULL, HTTP_WRONG_HOST},
};

static struct http_caller *find_caller(void *context, const char *secret) {
    static struct http_caller holder;
    static struct http_caller revoked = {.is_revoked = true};
    const char *token = *(const char **)context;

    if (strcmp(secret, "revoked") == 0) {
        return &revoked;
    }
    return token != NULL && strcmp(secret, token) == 0 ? &holder : NULL;
}

static void knows_visitor(void **state) {
    size_t i = (size_t)*state;
    const char *token = visitors[i].token;
    const struct http_site site = {.machine = "hut",
                                   .name = "bound.example",
                                   .aliases = "proxy.example, qresd",
                                   .find_caller = find_caller,
                                   .context = (void *)&token,
                                   .requires_token = token != NULL};
    struct http_caller *caller;

    assert_int_equal(http_guard(&visitors[i].visitor, &site, &caller),
                     visitors[i].verdict);
}

static void labels_have_their_escapes(void **state) {
    static const struct metric_label labels[] = {{"column", "a\"b\\c\nd", 7},
                                                 {"x", "", 0}};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    (void)state;
    assert_non_null(out);
    metric_begin(out, "rows", "gauge", "Rows.");
    metric_put(out, "rows", labels, 2, 0.5);
    metric_put(out, "rows", NULL, 0, 12345678901.0);
    assert_int_equal(fclose(out), 0);
    assert_string_equal(text, "# HELP rows Rows.\n# TYPE rows gauge\n"
                              "rows{column=\"a\\\"b\\\\c\\nd\",x=\"\"} 0.5\n"
                              "rows 12345678901\n");
    free(text);
}

int main(void) {
    static struct rows rows;

    for (size_t i = 10; i < sizeof long_password - 1; i++) {
        long_password[i] = "YWFh"[(i - 10) % 4];
    }
    for (size_t i = 0; i < sizeof visitors / sizeof visitors[0]; i++) {
        rows_add(&rows, visitors[i].name, knows_visitor, (void *)i);
    }
    ROWS_TEST(&rows, labels_have_their_escapes);
    return rows_run("api", &rows);
}
