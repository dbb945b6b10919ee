/*
 * fuzz_line_protocol.c: any bytes as a batch of InfluxDB line protocol.
 *
 * Tests: fuzz of protocol/message. Splitting consumes all input, an error has a
 * reason, and every row satisfies the contract of "Series row" in store_row.h.
 * Remembering keys changes no result.
 */
#include <math.h>

#include "fuzz.h"
#include "line_protocol.h"
#include "row_batch.h"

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

/* Twice, so that the key is known. */
static void check_known(struct line_protocol *parser, struct qres_cell line,
                        int result, struct qres_cell measurement,
                        const struct series_row *row) {
    for (unsigned i = 0; i < 2; i++) {
        struct qres_buffer bytes[2] = {{0}, {0}};
        struct fault fault = {0};
        struct qres_cell name;
        struct series_row again;

        FUZZ_REQUIRE(line_protocol_parse(parser, line, &name, &again, &fault) ==
                     result);
        if (result != QRES_OK) {
            return;
        }
        FUZZ_REQUIRE(qres_cell_same(name, measurement));
        for (unsigned k = 0; k < 2; k++) {
            struct row_batch batch = {0};

            FUZZ_REQUIRE(row_batch_put(&batch, k == 0 ? row : &again, &fault) ==
                         0);
            FUZZ_REQUIRE(row_batch_encode(&batch, &bytes[k]) == 0);
            row_batch_free(&batch);
        }
        FUZZ_REQUIRE(qres_cell_same(qres_buffer_view(&bytes[0]),
                                    qres_buffer_view(&bytes[1])));
        qres_buffer_free(&bytes[0]);
        qres_buffer_free(&bytes[1]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct line_protocol parser = {.precision_ns = size % 2 == 0 ? 0 : 1000};
    struct line_protocol known = {.precision_ns = parser.precision_ns,
                                  .known_max = 4};
    struct qres_cell rest = {data, size};
    struct qres_cell line;

    while ((line = line_protocol_next(&rest)).size != 0) {
        uint8_t *copy = fuzz_copy(line.text, line.size);
        struct fault fault = {0};
        struct qres_cell measurement = {0};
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
        check_known(&known, line, fault.result, measurement, &row);
        if (line_protocol_parse_shortened(&parser, line, &measurement, &row,
                                          &(struct qres_cell){0})) {
            check_row(&row);
        }
        free(copy);
    }
    FUZZ_REQUIRE(rest.size == 0);
    line_protocol_free(&parser);
    line_protocol_free(&known);
    return 0;
}
