/*
 * fuzz_device_message.c: any bytes as a device's message, and as a row of CSV.
 *
 * Tests: fuzz of protocol/message. A refused message has a reason and yields no
 * row, and every row satisfies the contract of "Series row" in store_row.h.
 */
#include <math.h>

#include "device_message.h"
#include "fuzz.h"
#include "row_time.h"

#define NOW_NS (INT64_C(1797760830) * SERIES_SECOND_NS)

static int check_row(void *context, const struct series_row *row,
                     struct fault *fault) {
    (void)fault;
    ++*(size_t *)context;
    FUZZ_REQUIRE(row->has_own_time ? row->time_ns > 0 : row->time_ns == NOW_NS);
    FUZZ_REQUIRE(row->field_count != 0 && row->key.size <= SERIES_KEY_MAX);
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        FUZZ_REQUIRE(field->name.size != 0 &&
                     field->name.size <= SERIES_NAME_MAX);
        FUZZ_REQUIRE(field->value.type != SERIES_FLOAT ||
                     !isnan(field->value.real));
    }
    return QRES_OK;
}

/* The first line is the header row. */
static void parse_csv(struct message_parser *parser,
                      const struct device_message *message) {
    struct qres_cell text = message->payload;
    const uint8_t *end =
        text.size == 0 ? NULL : memchr(text.text, '\n', text.size);
    struct qres_cell table[2];
    struct series_row row;
    struct fault fault = {0};
    size_t count = 0;

    if (end == NULL) {
        return;
    }
    table[0] = (struct qres_cell){text.text, (size_t)(end - text.text)};
    table[1] = (struct qres_cell){end + 1, text.size - table[0].size - 1};
    if (device_message_from_csv(parser, message, table, &row, &fault) ==
        QRES_OK) {
        (void)check_row(&count, &row, &fault);
    } else {
        FUZZ_REQUIRE(fault.reason[0] != '\0');
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct device_message message = {.payload = {data, size},
                                           .now_ns = NOW_NS,
                                           .has_quoted_numbers = size % 2 == 0,
                                           .ahead = {data, size}};
    struct stream_dialect dialect = {.seeks_time_field = size % 3 == 0};
    struct message_parser parser = {
        .options = {.dialect = &dialect,
                    .key = "id,a.b",
                    .time = size % 5 == 0 ? "params.ts" : NULL,
                    .separator = size % 7 == 0 ? '_' : '\0'}};
    struct time_zone *zone;
    struct fault fault = {0};
    size_t count = 0;
    int result;

    FUZZ_REQUIRE(time_zone_open(&zone, "-03:30", &fault) == QRES_OK);
    dialect.zone = zone;
    FUZZ_REQUIRE(message_sample_choose(&parser, message.payload, NOW_NS) ==
                 QRES_OK);
    result = device_message_parse(&parser, &message, check_row, &count, &fault);
    FUZZ_REQUIRE(result == fault.result);
    FUZZ_REQUIRE(result == QRES_OK ? count != 0
                                   : count == 0 && fault.reason[0] != '\0');
    parse_csv(&parser, &message);
    message_parser_free(&parser);
    time_zone_close(zone);
    return 0;
}
