/*
 * fuzz_learner.c: the saved state of a recorder's column, from any bytes.
 *
 * Tests: host/recorder/monitor. Accepted state is saved again unchanged, and
 * the learner keeps working whether or not it was accepted.
 */
#include "fuzz.h"
#include "recorder_monitor_private.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct qres_mind_desk desk;
    static struct learner learner;
    uint8_t again[LEARNER_SAVED_MAX];
    uint8_t *copy = fuzz_copy(data, size);

    /* Otherwise almost every input would end at the checksum. */
    if (size >= LEARNER_HEAD_SIZE + 4) {
        qres_store32(copy + size - 4,
                     qres_crc32c(0, copy + LEARNER_HEAD_SIZE,
                                 size - LEARNER_HEAD_SIZE - 4));
    }
    learner = (struct learner){.desk = &desk};
    FUZZ_REQUIRE(learner_begin(&learner, 1) == QRES_OK);
    if (learner_unpack(&learner, copy, size) == QRES_OK) {
        FUZZ_REQUIRE(learner_pack(&learner, again) == size);
        FUZZ_REQUIRE(memcmp(again, copy, size) == 0);
    }
    for (int i = 0; i < 20; i++) {
        learner_step(&learner, i * i, i < 10 ? learner.decimals : 3);
    }
    free(copy);
    return 0;
}
