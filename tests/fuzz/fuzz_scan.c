/*
 * fuzz_scan.c: page directories, statistics and filtered reads.
 *
 * Tests: fuzz of host/file/container and the scan. Two bytes select the query.
 * The rest is a file, whose chunk checksums are corrected unless bit 7 of the
 * first byte is set.
 */
#include "checksum.h"
#include "fuzz.h"
#include "qres-scan.h"
#include "qres/file.h"

static void run_query(const struct qres_file *file, unsigned form,
                      unsigned columns) {
    const struct qres_info *info = qres_file_info(file);
    const struct qres_field *tested =
        &info->fields[columns % info->field_count];
    const char *const names[] = {
        info->fields[columns / 16 % info->field_count].name, NULL};
    const struct qres_filter filter = {
        tested->name, form % 8, {.kind = tested->kind}, 0};
    const struct qres_selection selection = {
        .names = names,
        .start = (form & 8) != 0 ? "2025-06-01" : NULL,
        .filters = &filter,
        .filter_count = 1};
    uint64_t count = qres_file_group_count(file);
    struct qres_row_group *groups = calloc((size_t)count + 1, sizeof *groups);
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, &selection, &rows, NULL);

    for (unsigned i = 0; i < 8 && result == QRES_OK; i++) {
        result = qres_rows_next(rows, &batch, NULL);
    }
    qres_rows_close(rows);
    (void)qres_file_groups(file, &selection, groups, &count, NULL);
    FUZZ_REQUIRE(count <= qres_file_group_count(file));
    free(groups);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    unsigned form = dice_u8(&dice);
    unsigned columns = dice_u8(&dice);
    uint8_t *copy = fuzz_copy(dice.data, dice.size);
    const struct qres_options lent = {
        .bytes = copy, .size = dice.size, .only_qres = 1};
    struct qres_file *file = NULL;

    if (dice.size > QRES_MAGIC_SIZE && form < 128) {
        fix_checksums(copy + QRES_MAGIC_SIZE, dice.size - QRES_MAGIC_SIZE);
    }
    if (qres_open(&file, NULL, &lent, NULL) == QRES_OK &&
        qres_file_info(file)->field_count != 0) {
        run_query(file, form, columns);
    }
    qres_file_close(file);
    free(copy);
    return 0;
}
