/*
 * fuzz_uplink_journal.c: any bytes as a journal, and as the records of a block.
 *
 * Tests: fuzz of protocol/frames. Accepted records are written back unchanged,
 * and the accepted part of a file is a journal without damage.
 */
#include <string.h>

#include "fuzz.h"
#include "uplink_receiver.h"

static void check_records(const struct qres_buffer *records) {
    struct qres_cell rest = {records->data, records->size};
    struct qres_buffer again = {0};
    struct journal_record record;

    while (journal_record_next(&rest, &record)) {
        FUZZ_REQUIRE(journal_record_write(&record, &again) == QRES_OK);
    }
    FUZZ_REQUIRE(rest.size == 0 && again.size == records->size);
    FUZZ_REQUIRE(again.size == 0 ||
                 memcmp(again.data, records->data, again.size) == 0);
    qres_buffer_free(&again);
}

static void check_journal(struct qres_cell journal) {
    struct journal_contents found;
    struct journal_contents again = {0};
    struct fault fault = {0};
    int result = journal_parse(journal, &found, &fault);

    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_VERSION);
    FUZZ_REQUIRE(found.accepted_size <= journal.size);
    FUZZ_REQUIRE(found.accepted_size != 0 || found.is_damaged);
    check_records(&found.records);
    if (found.accepted_size != 0) {
        journal.size = found.accepted_size;
        FUZZ_REQUIRE(journal_parse(journal, &again, &fault) == QRES_OK);
        FUZZ_REQUIRE(!again.is_damaged && again.accepted_size == journal.size);
        FUZZ_REQUIRE(again.message_count == found.message_count &&
                     again.durable_count == found.durable_count);
    }
    qres_buffer_free(&found.records);
    qres_buffer_free(&again.records);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct qres_cell input = {data, size};
    struct qres_buffer sealed = {0};

    check_journal(input);
    /* With valid checksums; the second block must not have a state. */
    for (unsigned i = 0; i < 2 && size != 0; i++) {
        FUZZ_REQUIRE(journal_add_block(&sealed, input) == QRES_OK);
        check_journal((struct qres_cell){sealed.data, sealed.size});
    }
    qres_buffer_free(&sealed);
    return 0;
}
