/*
 * test_host_recorder_targets.c: settings and wording of notifications.
 *
 * Tests: host/recorder/config and notify. Nothing here opens a connection.
 */
#include <stdlib.h>
#include <unistd.h>

#include "display_names.h"
#include "message_text.h"
#include "recorder_alerts_private.h"
#include "recorder_source.h"
#include "remote_settings.h"
#include "rows.h"
#include "rule_report.h"

/* ---- settings ----------------------------------------------------------- */

#define MAIL "email = a@b.test\nsmtp = "

static const struct server_case {
    const char *name;
    const char *text; /* after a final "=" comes the path of a login */
    const char *url;  /* or NULL */
    enum starttls starttls;
    const char *error;
    bool has_clear_login;
} server_cases[] = {
    {"remote mail requires STARTTLS", MAIL "smtp://b.test",
     .url = "smtp://b.test:587", STARTTLS_REQUIRED},
    {"a name is not local by its start", MAIL "smtp://localhost.test:25",
     .url = "smtp://localhost.test:25", STARTTLS_REQUIRED},
    {"smtps", MAIL "SMTPS://b.test", .url = "smtps://b.test:465"},
    {"a local relay", MAIL "smtp://[::1]", .url = "smtp://[::1]:25"},
    {"clear mail on request", MAIL "smtp+insecure://b.test",
     .url = "smtp://b.test:25"},
    {"a login in clear text is checked",
     "webhook = http://b.test/s3cret\nwebhook-credentials-file =",
     .url = "http://b.test:80/s3cret", .has_clear_login = true},
    {"a login in clear text on request",
     "ntfy = http+insecure://b.test/t?auth=x\nntfy-credentials-file =",
     .url = "http://b.test:80/?auth=x"},
    {"a key with an at sign", "webhook = https://b.test/a@b",
     .url = "https://b.test:443/a@b"},
    {"no default server", "ntfy = s3cret", .error = "HOST[:PORT]/TOPIC"},
    {"no topic", "ntfy = https://b.test/", .error = "TOPIC"},
    {"an invalid topic", "ntfy = https://b.test/s3cret.x", .error = "TOPIC"},
    {"another protocol", "webhook = ftp://b.test/s3cret", .error = "http[s]"},
    {"a password in the URL", MAIL "smtp://a:s3cret@b.test",
     .error = "credentials file"},
    {"the output of --show", "webhook = https://b.test/***", .error = "hidden"},
    {"a file without a URL", "webhook =", .error = "http[s]"},
    {"a login without a URL",
     "ntfy-credentials-file =", .error = "after the URL"},
    {"no mail server", "email = a@b.test", .error = "--smtp"},
    {"a display name", "email = A <a@b.test>", .error = "NAME@DOMAIN"},
    {"too many recipients",
     MAIL "smtp://b.test\nemail = b@x c@x d@x e@x f@x g@x h@x i@x j@x k@x l@x "
          "m@x n@x o@x",
     .error = "the limit is 14"}};

static void settings_select_the_server(void **state) {
    static struct settings settings = {.source_types = source_table};
    const struct server_case *row = *state;
    char login[] = "/tmp/qres-login-XXXXXX";
    int descriptor = mkstemp(login);
    char reason[REASON_SIZE] = "";
    struct remote_server server = {0};
    FILE *file = tmpfile();

    assert_true(write(descriptor, "a:s3cret", 8) == 8 &&
                close(descriptor) == 0);
    (void)fprintf(file, "%s%s", row->text,
                  row->text[strlen(row->text) - 1] == '=' ? login : "");
    rewind(file);
    if (settings_take(&settings, file, "file", reason) &&
        remote_settings_check(&settings, reason)) {
        (void)remote_settings_resolve(settings.remotes, &server, reason);
    }
    settings_free(&settings);
    assert_true(fclose(file) == 0 && unlink(login) == 0);
    if (row->url != NULL) {
        assert_string_equal(reason, "");
        assert_string_equal(server.url, row->url);
        assert_int_equal(server.starttls, row->starttls);
        assert_int_equal(server.has_clear_login, row->has_clear_login);
    } else {
        assert_non_null(strstr(reason, row->error));
        assert_null(strstr(reason, "s3cret"));
    }
}

/* ---- wording ------------------------------------------------------------ */

#define START_S 1782945000 /* 2026-07-01 22:30 UTC */
#define LOCAL   "Thu 02 Jul 00:30 CEST"
#define NOW     "Thu 02 Jul 01:30 CEST"

#define RULE(...)                                                              \
    {                                                                          \
        .report = &(const struct rule_report) {                                \
            __VA_ARGS__                                                        \
        }                                                                      \
    }
#define INCIDENT(cause, names, reason)                                         \
    {                                                                          \
        .alert = &(const struct alert) {                                       \
            .key.kind = ALERT_INCIDENT, .start_s = START_S, .text = (reason),  \
            .incident = {                                                      \
                .kinds = 1u << (cause),                                        \
                .columns = (names)                                             \
            }                                                                  \
        }                                                                      \
    }

static const struct wording_case {
    const char *name;
    bool is_end;
    const char *series;
    struct hook_event source;
    const char *title;
    const char *message;
} wording_cases[] = {
    {"a column with the name of its rule", false, "t",
     RULE(REPORT_FIRING, "t", "t", " is above 5", START_S, .value = "6"),
     "hut t is above 5", "hut t: 6\nSince " LOCAL "\nRule: t"},
    {"a value adds no line", false, "t",
     RULE(REPORT_FIRING, "r", "t", " is not ok", START_S, .value = "a\r\n\xff"),
     "hut t is not ok", "hut t: a  \xef\xbf\xbd\nSince " LOCAL "\nRule: r"},
    {"a removed rule has not recovered", true, "t",
     RULE(REPORT_ENDED, "r", "t", .remark = ": removed"), "Rule ended: hut t",
     "hut t: removed\nAt " NOW "\nRule: r"},
    {"lost readings", false, "t",
     RULE(REPORT_NO_READINGS, "r", "t", " has had no value", START_S, "6",
          .is_stale = true),
     "No readings from hut t",
     "hut t: no readings, last value 6\nSince " LOCAL "\nRule: r"},
    {"a stuck column", false, "",
     INCIDENT(ALERT_FROZEN, "t (°C)" INCIDENT_SEPARATOR "h2" INCIDENT_SEPARATOR,
              "t (°C): the value is stuck at 85.0"),
     "Check hut t",
     "hut t: the value is stuck at 85.0 °C; also h2\nSince " LOCAL},
    {"a column with punctuation", false, "",
     INCIDENT(ALERT_FROZEN, "a: b; c" INCIDENT_SEPARATOR, "a: b; c: stuck"),
     "Check hut a: b; c", "hut a: b; c: stuck\nSince " LOCAL},
    {"a duration has no unit of a reading", true, "",
     INCIDENT(ALERT_MISSING, "t (°C)" INCIDENT_SEPARATOR,
              "t (°C): no data for 9000 s"),
     "Resolved: hut t",
     "hut t had this problem: no data for 2 h 30 min\nSince " LOCAL
     "\nResolved " NOW},
    {"an outage names no field", false, "",
     INCIDENT(ALERT_SILENT, "", "no data; also stopped: b"), "No data from hut",
     "hut: no data; also stopped: b\nSince " LOCAL},
    {"any other text",
     false,
     "t",
     {.text = "column t is offline since 2026-07-01 22:30 UTC"},
     "Check hut t",
     "Column t is offline since " LOCAL "\nAt " NOW}};

static void events_are_worded_for_people(void **state) {
    const struct wording_case *row = *state;
    struct notification event = {.class = NOTIFY_FINDING,
                                 .is_end = row->is_end,
                                 .time_ms = (START_S + 3600) * INT64_C(1000),
                                 .kind = "",
                                 .stream = "hut",
                                 .series = row->series,
                                 .text = row->source.text};
    const struct display_names names = {0};
    struct message_texts texts;

    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    message_compose(&names, &row->source, &event, &texts);
    assert_string_equal(event.title, row->title);
    assert_string_equal(event.message, row->message);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, settings_select_the_server, server_cases);
    ROWS_TABLE(&rows, events_are_worded_for_people, wording_cases);
    return rows_run("recorder_targets", &rows);
}
