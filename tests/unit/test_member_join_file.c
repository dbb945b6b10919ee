/*
 * test_member_join_file.c: join files of version 3.
 *
 * Tests: module swarm/setup. Spec: spec/join_file.md. The golden file is from
 * spec/reference/training.py.
 */
#include "rows.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "swarm_fleet_private.h"

enum { AT_POLICY = 40, AT_NAME = 440, AT_TRAINING = 490, SIZE = 654 };

static uint8_t golden[SIZE];
static struct join_file join;
static struct qres_swarm_policy policy;

static void read_golden(void) {
    FILE *in = fopen("tests/golden/1.4/training.txt", "r");
    char hex[2 * SIZE];

    assert_non_null(in);
    assert_int_equal(fread(hex, 1, sizeof hex, in), sizeof hex);
    assert_int_equal(fclose(in), 0);
    assert_int_equal(
        sodium_hex2bin(golden, SIZE, hex, sizeof hex, NULL, NULL, NULL), 0);
    assert_int_equal(join_file_parse_public(&join, &policy, golden, SIZE),
                     QRES_OK);
}

static void golden_file_is_reproduced(void **state) {
    const struct qres_training *training = &join.training;
    uint8_t packed[JOIN_FILE_SIZE_MAX];

    (void)state;
    read_golden();
    assert_int_equal(join.certificate.roles,
                     QRES_ROLE_MEMBER | QRES_ROLE_AGGREGATOR);
    assert_int_equal(training->initial[31], 32);
    assert_int_equal(training->seed[15], 116);
    assert_int_equal(training->weights, 1000003);
    assert_int_equal(training->gain, 500001);
    assert_int_equal(training->norm, 1048576001);
    assert_int_equal(training->coefficients, 515);
    assert_int_equal(training->projection, QRES_PROJECTION_FIXED);
    assert_int_equal(training->fraction_bits, 20);
    assert_int_equal(training->change_bits, 4);
    assert_int_equal(training->momentum, 179);
    assert_int_equal(training->rule, QRES_RULE_MEAN);
    assert_int_equal(training->faults, 3);
    assert_int_equal(training->is_masked, 0);
    assert_int_equal(join_file_pack(&join, packed), SIZE);
    assert_memory_equal(packed, golden, SIZE);
}

/* Changes one byte and corrects the checksum. */
static int parse_changed(size_t at, uint8_t value, size_t size) {
    uint8_t bytes[SIZE];

    memcpy(bytes, golden, SIZE);
    bytes[at] = value;
    qres_store32(bytes + size - 4, qres_crc32c(0, bytes, size - 4));
    return join_file_parse_public(&join, &policy, bytes, size);
}

static void signed_parts_cannot_be_changed_or_removed(void **state) {
    (void)state;
    read_golden();
    for (size_t at = AT_POLICY; at < SIZE - 4; at++) {
        assert_int_equal(parse_changed(at, golden[at] ^ 1, SIZE) == QRES_OK,
                         at >= AT_NAME && at < AT_TRAINING);
    }
    assert_int_equal(parse_changed(4, 1, AT_TRAINING + 4), QRES_E_DATA);
    assert_int_equal(parse_changed(4, 3, AT_TRAINING + 4), QRES_E_DATA);
}

static void later_versions_are_named(void **state) {
    (void)state;
    read_golden();
    assert_int_equal(parse_changed(4, 5, SIZE), QRES_E_VERSION);
    assert_int_equal(parse_changed(AT_POLICY + 4, 3, SIZE), QRES_E_VERSION);
    assert_int_equal(parse_changed(AT_TRAINING + 4, 2, SIZE), QRES_E_VERSION);
    assert_non_null(
        strstr(JOIN_FILE_PROBLEM(QRES_E_VERSION, ""), "upgrade QRES"));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, golden_file_is_reproduced);
    ROWS_TEST(&rows, signed_parts_cannot_be_changed_or_removed);
    ROWS_TEST(&rows, later_versions_are_named);
    return rows_run("join file", &rows);
}
