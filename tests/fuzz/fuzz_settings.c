/*
 * fuzz_settings.c: any bytes as the settings of a recorder.
 *
 * Tests: fuzz of apps/qresd. What is wrong has a reason.
 */
#include "fuzz.h"
#include "recorder_source.h"
#include "remote_settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct settings settings = {.source_types = source_table};
    char reason[REASON_SIZE] = "";
    FILE *file =
        size == 0 ? NULL : fmemopen((void *)(uintptr_t)data, size, "r");

    if (file == NULL) {
        return 0;
    }
    FUZZ_REQUIRE(settings_take(&settings, file, "file", reason) ==
                 (reason[0] == '\0'));
    if (reason[0] == '\0') {
        FUZZ_REQUIRE(remote_settings_check(&settings, reason) ==
                     (reason[0] == '\0'));
    }
    FUZZ_REQUIRE(settings.count <= STREAMS_MOST);
    for (size_t i = 0; i < settings.count; i++) {
        FUZZ_REQUIRE(settings.streams[i].name != NULL);
    }
    (void)fclose(file);
    settings_free(&settings);
    return 0;
}
