/*
 * fuzz_typed.c: typed tables through each reader, and their write-ahead log.
 *
 * Tests: fuzz of host/file/read. If bit 0 of the first byte is set, the rest
 * is a log. Otherwise it is a file, whose checksums are corrected.
 */
#include "checksum.h"
#include "file_wal_private.h"
#include "fuzz.h"
#include "packer.h"
#include "qres-schema.h"

/* A small file may hold many rows. */
#define OUTPUT_MAX ((size_t)1 << 20)

static int count_output(void *context, const void *bytes, size_t size) {
    size_t *total = context;

    (void)bytes;
    *total += size;
    return *total > OUTPUT_MAX;
}

static void read_file(const uint8_t *bytes, size_t size) {
    const struct qres_options lent = {
        .bytes = bytes, .size = size, .only_qres = 1};
    const struct qres_selection late = {.start = "2025-06-01"};
    const struct qres_details *details;
    struct qres_checked checked;
    struct qres_file *file;

    (void)qres_verify(NULL, &lent, &checked, NULL);
    if (qres_open(&file, NULL, &lent, NULL) != QRES_OK) {
        return;
    }
    FUZZ_REQUIRE((qres_file_logical(file) == NULL) ==
                 (qres_file_info(file)->fields == NULL));
    for (enum qres_form form = QRES_ORIGINAL; form <= QRES_NPY; form++) {
        size_t total = 0;

        (void)qres_file_export(file, form == QRES_CSV ? &late : NULL, form,
                               count_output, &total, NULL);
    }
    (void)qres_file_details(file, &details, NULL);
    qres_file_close(file);
}

/* Whatever a log is encoded to must be a valid file. */
static void replay_log(const uint8_t *bytes, size_t size) {
    struct output made;
    struct pack_job job = {.out = &made};
    struct fault fault = {0};

    output_memory(&made);
    if (wal_batches_pack((struct qres_cell){bytes, size}, NULL, &job, &fault) ==
        QRES_OK) {
        const struct qres_options lent = {.bytes = made.memory,
                                          .size = made.size};
        struct qres_checked checked;

        FUZZ_REQUIRE(qres_verify(NULL, &lent, &checked, NULL) == QRES_OK);
    }
    output_close(&made);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    unsigned head = dice_u8(&dice);
    uint8_t *copy = fuzz_copy(dice.data, dice.size);

    if (dice.size > QRES_MAGIC_SIZE && (head & 1) != 0) {
        replay_log(copy, dice.size);
    } else if (dice.size > QRES_MAGIC_SIZE) {
        fix_checksums(copy + QRES_MAGIC_SIZE, dice.size - QRES_MAGIC_SIZE);
        read_file(copy, dice.size);
    }
    free(copy);
    return 0;
}
