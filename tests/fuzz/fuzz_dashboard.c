/*
 * fuzz_dashboard.c: any bytes as the records of the dashboard's settings.
 *
 * Tests: fuzz of archive.
 */
#include "dashboard_file.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dashboard_file file = {0};
    int result;

    FUZZ_REQUIRE(qres_buffer_put(&file.text, data, size) == QRES_OK);
    FUZZ_REQUIRE(qres_buffer_put(&file.text, "", 1) == QRES_OK);
    file.text.size--;
    result = dashboard_file_parse(&file);
    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_DATA);
    for (size_t i = 0; i < file.records.count; i++) {
        const struct dashboard_record *record = &file.records.items[i];

        FUZZ_REQUIRE(dashboard_file_find(&file, record) == record);
        FUZZ_REQUIRE(strpbrk(record->values[0], "\t\r\n") == NULL);
    }
    dashboard_file_free(&file);
    return 0;
}
