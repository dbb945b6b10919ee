/*
 * fuzz_alive.c: any bytes as the lines of a recorder's sign of life.
 *
 * Tests: fuzz of recorder/daemon. Accepted times fit the alert of a gap.
 */
#include "fuzz.h"
#include "recorder_daemon_private.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct qres_buffer text = {0};
    int64_t note[LIFE_FIELD_COUNT];

    /* As after checked_file_read(), a NUL byte follows the text. */
    FUZZ_REQUIRE(qres_buffer_put(&text, data, size) == QRES_OK &&
                 qres_buffer_put(&text, "", 1) == QRES_OK);
    text.size--;
    if (gap_note_parse(&text, note)) {
        for (size_t i = LIFE_PROCESS; i < LIFE_FIELD_COUNT; i++) {
            FUZZ_REQUIRE(note[i] >= 0);
            FUZZ_REQUIRE(note[i] / (i == LIFE_RESUMED ? 1000 : 1) <=
                         ALERT_TIME_MAX_S);
        }
    }
    qres_buffer_free(&text);
    return 0;
}
