/*
 * fuzz_remote_write.c: any bytes as a Prometheus request, plain or in Snappy.
 *
 * Tests: fuzz of protocol/message and protocol/http. Reading a checked request
 * ends, and every row satisfies the contract of "Series row" in store_row.h.
 */
#include <math.h>

#include "fuzz.h"
#include "protocol_http_private.h"
#include "remote_write.h"

static void read_request(struct qres_cell rest) {
    struct remote_write parser = {0};

    if (remote_write_check(rest, &(struct fault){0}) != QRES_OK) {
        return;
    }
    for (size_t steps_left = rest.size; rest.size != 0; steps_left--) {
        struct fault fault = {0};
        struct qres_cell measurement;
        struct series_row row;

        FUZZ_REQUIRE(steps_left != 0);
        if (remote_write_next(&parser, &rest, &measurement, &row, &fault) !=
            QRES_OK) {
            FUZZ_REQUIRE(fault.reason[0] != '\0');
        } else if (row.field_count != 0) {
            FUZZ_REQUIRE(measurement.size != 0 && row.time_ns != INT64_MIN);
            FUZZ_REQUIRE(row.key.size <= SERIES_KEY_MAX);
            FUZZ_REQUIRE(isfinite(row.fields[0].value.real));
        }
    }
    remote_write_free(&parser);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct qres_cell input = {data, size};
    size_t plain_size;

    read_request(input);
    if (snappy_block_size(input, &plain_size) && plain_size != 0) {
        uint8_t *plain = malloc(plain_size);

        if (plain != NULL && snappy_block_decode(input, plain, plain_size)) {
            read_request((struct qres_cell){plain, plain_size});
        }
        free(plain);
    }
    return 0;
}
