/*
 * fuzz_alerts.c: the records of the alert journal.
 *
 * Tests: fuzz of module recorder/alerts. An accepted record must keep its key
 * and its times when it is written and read again.
 */
#include "fuzz.h"
#include "recorder_alerts_private.h"

static void check_record(struct alert_list *list, const struct alert *alert) {
    char line[ALERT_RECORD_SIZE];
    struct alert copy;

    FUZZ_REQUIRE(alert_format(alert, line) < sizeof line);
    FUZZ_REQUIRE(alert_parse(line, &copy));
    FUZZ_REQUIRE(copy.start_s == alert->start_s && copy.end_s == alert->end_s);
    FUZZ_REQUIRE(copy.incident.number == alert->incident.number &&
                 copy.incident.state == alert->incident.state);
    if (alert_list_put(list, alert) && alert->key.kind != ALERT_INCIDENT) {
        FUZZ_REQUIRE((alert_list_find(list, &copy.key) != NULL) ==
                     (alert->end_s == ALERT_ACTIVE));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct alert_list list = {0};
    char line[ALERT_RECORD_SIZE];
    struct alert alert;

    for (size_t at = 0; at < size;) {
        if (alert_journal_line((struct qres_cell){data, size}, &at, line) &&
            alert_parse(line, &alert)) {
            check_record(&list, &alert);
        }
    }
    alert_list_free(&list);
    return 0;
}
