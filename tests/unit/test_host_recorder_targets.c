/*
 * test_host_recorder_targets.c: settings and wording of notifications.
 *
 * Tests: host/recorder/config and notify. Nothing here opens a connection.
 */
#include <stdlib.h>
#include <unistd.h>

#include "display_names.h"
#include "message_text.h"
#include "recorder_source.h"
#include "remote_settings.h"
#include "rows.h"

/* ---- settings ----------------------------------------------------------- */

#define MAIL "email = a@b.test\nsmtp = "

static const struct server_case {
    const char *name;
    const char *text; /* after a final "=" comes the path of a login */
    const char *url;  /* or NULL */
    enum starttls starttls;
    const char *error;
} server_cases[] = {
    {"remote mail requires STARTTLS", MAIL "smtp://b.test",
     .url = "smtp://b.test:587", STARTTLS_REQUIRED},
    {"a name is not local by its start", MAIL "smtp://localhost.test:25",
     .url = "smtp://localhost.test:25", STARTTLS_REQUIRED},
    {"smtps", MAIL "SMTPS://b.test", .url = "smtps://b.test:465"},
    {"a local relay", MAIL "smtp://[::1]", .url = "smtp://[::1]:25"},
    {"clear mail on request", MAIL "smtp+insecure://b.test",
     .url = "smtp://b.test:25"},
    {"no login in clear text",
     "webhook = http://b.test/s3cret\nwebhook-credentials-file =",
     .error = "clear text"},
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
    } else {
        assert_non_null(strstr(reason, row->error));
        assert_null(strstr(reason, "s3cret"));
    }
}

/* ---- wording ------------------------------------------------------------ */

#define UTC   "2026-07-01T22:30:00Z"
#define LOCAL "Thu 02 Jul 00:30 CEST"
#define NOW   "Thu 01 Jan 01:00 CET"

static const struct wording_case {
    const char *name;
    enum notification_class class;
    bool is_end;
    const char *series;
    const char *text;
    const char *title;
    const char *message;
} wording_cases[] = {
    {"a column with the name of its rule", NOTIFY_RULE, false, "t",
     "rule t is firing: t is above 5 since " UTC " (value 6)",
     "hut t is above 5", "hut t: 6\nSince " LOCAL "\nRule: t"},
    {"a value adds no line", NOTIFY_RULE, false, "t",
     "rule r is firing: t is not ok since " UTC " (value a\r\n\xff)",
     "hut t is not ok", "hut t: a  \xef\xbf\xbd\nSince " LOCAL "\nRule: r"},
    {"a removed rule has not recovered", NOTIFY_RULE, true, "t",
     "rule r ended for t: removed", "Rule ended: hut t",
     "hut t: removed\nAt " NOW "\nRule: r"},
    {"lost readings", NOTIFY_RULE, false, "t",
     "rule r has no readings: t has had no value since " UTC " (last value 6)",
     "hut t has had no value",
     "hut t has had no value since " LOCAL " (last value 6)\nRule: r"},
    {"a stuck column", NOTIFY_INCIDENT, false, "",
     "incident since " UTC ": t (°C): the value is stuck at 85.0; also h2",
     "Check hut t",
     "hut t: the value is stuck at 85.0 °C; also h2\nSince " LOCAL},
    {"a duration has no unit of a reading", NOTIFY_INCIDENT, true, "",
     "resolved: incident since " UTC ": t (°C): no data for 9000 s",
     "Resolved: hut t",
     "hut t had this problem: no data for 2 h 30 min\nSince " LOCAL
     "\nResolved " NOW},
    {"an outage names no field", NOTIFY_INCIDENT, false, "",
     "incident since " UTC ": no data; also stopped: b", "No data from hut",
     "hut: no data; also stopped: b\nSince " LOCAL},
    {"any other text", NOTIFY_FINDING, false, "t",
     "column t is offline since 2026-07-01 22:30 UTC", "Check hut t",
     "Column t is offline since " LOCAL "\nAt " NOW}};

static void events_are_worded_for_people(void **state) {
    const struct wording_case *row = *state;
    const struct notification event = {.class = row->class,
                                       .is_end = row->is_end,
                                       .kind = "",
                                       .stream = "hut",
                                       .series = row->series,
                                       .text = row->text};
    const struct display_names names = {0};
    char title[NOTIFICATION_TITLE_SIZE];
    char message[NOTIFICATION_MESSAGE_SIZE];

    assert_int_equal(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    message_compose(&names, &event, title, message);
    assert_string_equal(title, row->title);
    assert_string_equal(message, row->message);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, settings_select_the_server, server_cases);
    ROWS_TABLE(&rows, events_are_worded_for_people, wording_cases);
    return rows_run("recorder_targets", &rows);
}
