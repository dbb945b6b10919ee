/*
 * fuzz_alive.c: any bytes as the lines of a recorder's sign of life.
 *
 * Tests: fuzz of recorder/daemon. Accepted times fit the alert of a gap.
 */
#include "fuzz.h"
#include "recorder_daemon_private.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *lines = string_copy(size != 0 ? (const char *)data : "", size);
    const struct qres_buffer text = {.data = (uint8_t *)lines, .size = size};
    int64_t note[LIFE_FIELD_COUNT];

    if (lines != NULL && gap_note_parse(&text, note)) {
        for (size_t i = LIFE_PROCESS; i < LIFE_FIELD_COUNT; i++) {
            FUZZ_REQUIRE(note[i] >= 0);
            FUZZ_REQUIRE(note[i] / (i == LIFE_RESUMED ? 1000 : 1) <=
                         ALERT_TIME_MAX_S);
        }
    }
    free(lines);
    return 0;
}
