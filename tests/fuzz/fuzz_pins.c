/*
 * fuzz_pins.c: any bytes as the lines of the pinned charts.
 *
 * Tests: fuzz of archive.
 */
#include "fuzz.h"
#include "pin_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct pin_list list = {0};
    int result;

    FUZZ_REQUIRE(qres_buffer_put(&list.text, data, size) == QRES_OK);
    FUZZ_REQUIRE(qres_buffer_put(&list.text, "", 1) == QRES_OK);
    list.text.size--;
    result = pin_list_parse(&list);
    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_DATA);
    FUZZ_REQUIRE(list.pins.count <= PIN_COUNT_MAX);
    for (size_t i = 0; i < list.pins.count; i++) {
        FUZZ_REQUIRE(strpbrk(list.pins.items[i].view, " #\n") == NULL);
        FUZZ_REQUIRE(strpbrk(list.pins.items[i].title, "\r\n") == NULL);
    }
    pin_list_free(&list);
    return 0;
}
