/*
 * fuzz_time_zone.c: any bytes as a TZif file, and as a POSIX TZ rule.
 *
 * Tests: fuzz of text/time. Every offset of an accepted zone is within
 * the range of RFC 8536, at any instant.
 */
#include "fuzz.h"
#include "fault.h"
#include "text_time_private.h"
#include "time_zone.h"

#define OFFSET_MAX_S 93599

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const int64_t instants[] = {INT64_MIN,  -62135596800, -1,
                                       1792890000, 253402300799, INT64_MAX};
    const struct qres_cell file = {data, size};
    struct time_zone *zone;
    struct zone_rule rule;
    struct fault fault = {0};
    bool is_rule = zone_rule_parse(&rule, file);

    if (time_zone_parse(&zone, file, &fault) != QRES_OK) {
        FUZZ_REQUIRE(zone == NULL && fault.reason[0] != '\0');
    }
    for (size_t i = 0; i < sizeof instants / sizeof instants[0]; i++) {
        int64_t utc_s = time_zone_to_utc(zone, instants[i], instants[5 - i]);

        FUZZ_REQUIRE(llabs(instants[i] - utc_s) <= OFFSET_MAX_S);
        FUZZ_REQUIRE(abs(time_zone_offset(zone, instants[i])) <= OFFSET_MAX_S);
        FUZZ_REQUIRE(!is_rule ||
                     abs(zone_rule_offset(&rule, instants[i])) <= OFFSET_MAX_S);
    }
    time_zone_close(zone);
    return 0;
}
