/*
 * fuzz_inheritance.c: any bytes as a saved inheritance and its next readings.
 *
 * Tests: fuzz of recorder/monitor. An accepted state can be saved again.
 */
#include "fuzz.h"
#include "qres/hash.h"
#include "recorder_monitor_private.h"

static void put_reading(struct inheritance *copy, double value) {
    int64_t time_ms = qres_add64_sat(copy->history.time_ms, 600000);
    const struct qres_anomaly_sample sample = anomaly_sample(value, time_ms);
    struct qres_anomaly_event event;

    anomaly_history_add(&copy->history, value, time_ms);
    if (qres_anomaly_step(&copy->state, &sample, 0, &event) ||
        anomaly_escalate(&copy->history, &event)) {
        (void)anomaly_weigh(&copy->history, &copy->state, "t", &event, 0, 1);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t bytes[INHERITANCE_PACKED_SIZE];
    uint8_t *end = bytes + sizeof bytes;
    struct inheritance copy = {0};
    struct inheritance again = {0};

    if (size < sizeof bytes) {
        return 0;
    }
    memcpy(bytes, data, sizeof bytes);
    qres_store32(end - 4, qres_crc32c(0, end - QRES_ANOMALY_PACKED_SIZE,
                                      QRES_ANOMALY_PACKED_SIZE - 4));
    if (!inheritance_unpack(&copy, bytes)) {
        return 0;
    }
    FUZZ_REQUIRE(strlen(copy.donor) < DONOR_NAME_SIZE);
    FUZZ_REQUIRE(peer_mismatch_text((enum peer_mismatch)copy.mismatch) != NULL);
    for (size_t i = sizeof bytes; i < size; i++) {
        put_reading(&copy, data[i]);
    }
    inheritance_pack(&copy, bytes);
    FUZZ_REQUIRE(inheritance_unpack(&again, bytes));
    return 0;
}
