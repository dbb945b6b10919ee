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

    if (excursions_format(alert, line) != 0) {
        struct excursion_record record;

        FUZZ_REQUIRE(excursions_parse(line, &record));
        FUZZ_REQUIRE(record.count == alert->incident.excursion_count &&
                     record.alert_id == alert_id(alert));
        incident_format(alert, INCIDENT_END, line);
    }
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
    struct excursion_record excursions = {0};
    struct alert alert;

    for (size_t at = 0; at < size;) {
        if (alert_journal_line((struct qres_cell){data, size}, &at, line) &&
            !excursions_parse(line, &excursions) && alert_parse(line, &alert)) {
            /* A mutation would hardly ever keep the identifier valid. */
            if (excursions.alert_id != 0) {
                excursions.alert_id = alert_id(&alert);
            }
            excursions_attach(&excursions, &alert);
            check_record(&list, &alert);
        }
    }
    alert_list_free(&list);
    return 0;
}
