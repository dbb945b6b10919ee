/*
 * fuzz_line_protocol.c: any bytes as a batch of InfluxDB line protocol.
 *
 * Tests: fuzz of protocol/message. Splitting consumes all input, an error has a
 * reason, and every row satisfies the contract of series_row.h.
 */
#include <math.h>

#include "fuzz.h"
#include "line_protocol.h"

static void check_row(const struct series_row *row) {
    FUZZ_REQUIRE(row->time_ns != INT64_MIN && row->field_count != 0);
    FUZZ_REQUIRE(row->key.size <= SERIES_KEY_MAX);
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        FUZZ_REQUIRE(field->name.size != 0 && field->value.type != SERIES_NULL);
        FUZZ_REQUIRE(field->value.type != SERIES_FLOAT ||
                     isfinite(field->value.real));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct line_protocol parser = {.precision_ns = size % 2 == 0 ? 0 : 1000};
    struct qres_cell rest = {data, size};
    struct qres_cell line;

    while ((line = line_protocol_next(&rest)).size != 0) {
        uint8_t *copy = fuzz_copy(line.text, line.size);
        struct fault fault = {0};
        struct qres_cell measurement;
        struct series_row row;

        FUZZ_REQUIRE(line.text + line.size <= rest.text);
        line.text = copy;
        (void)line_protocol_detect(line);
        if (line_protocol_parse(&parser, line, &measurement, &row, &fault) ==
            QRES_OK) {
            FUZZ_REQUIRE(measurement.size != 0);
            check_row(&row);
        } else {
            FUZZ_REQUIRE(fault.result != QRES_OK && fault.reason[0] != '\0');
        }
        free(copy);
    }
    FUZZ_REQUIRE(rest.size == 0);
    line_protocol_free(&parser);
    return 0;
}
