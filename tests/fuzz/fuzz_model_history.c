/*
 * fuzz_model_history.c: the files of past models and of the last submission.
 *
 * Tests: fuzz of swarm/history. The input gets a valid checksum. It is
 * rejected, or encodes to the same bytes again.
 */
#include <math.h>
#include <string.h>

#include "fuzz.h"
#include "history_entry.h"
#include "qres/bits.h"
#include "submission_record.h"

static void try_entry(const uint8_t *file, size_t size) {
    struct history_entry entry = {0};
    struct qres_buffer again = {0};

    if (history_entry_decode(&entry, (struct qres_cell){file, size}) ==
        QRES_OK) {
        FUZZ_REQUIRE(history_entry_encode(&entry, &again) == QRES_OK);
        FUZZ_REQUIRE(again.size == size);
        /* Some processors alter a signalling NaN. */
        FUZZ_REQUIRE(isnan(entry.model.error) || isnan(entry.model.loss) ||
                     isnan(entry.model.evaluation.loss) ||
                     memcmp(again.data, file, size) == 0);
    }
    free(entry.coefficients);
    qres_buffer_free(&again);
}

static void try_record(const uint8_t *file, size_t size) {
    uint8_t again[SUBMISSION_RECORD_SIZE];
    struct submission_record record;

    if (size == sizeof again && submission_record_decode(&record, file)) {
        submission_record_encode(&record, again);
        FUZZ_REQUIRE(memcmp(again, file, size) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t *file = fuzz_copy(data, size);

    if (size >= 4) {
        qres_store32(file + size - 4, qres_crc32c(0, file, size - 4));
    }
    try_entry(file, size);
    try_record(file, size);
    free(file);
    return 0;
}
