/*
 * fuzz_uplink_message.c: any bytes as an event, a line or a datagram.
 *
 * Tests: fuzz of protocol/frames. Every error has a reason, and an accepted
 * frame survives a round trip through every format.
 */
#include "fuzz.h"
#include "text_csv.h"
#include "uplink_message.h"

static void check_round_trip(const struct uplink_frame *frame,
                             enum uplink_message_format format) {
    const struct uplink_message_options options = {frame->time_ns, 1};
    struct qres_buffer out = {0};
    struct uplink_message again;
    struct fault fault = {0};

    FUZZ_REQUIRE(uplink_message_write(frame, format, &out) == QRES_OK);
    FUZZ_REQUIRE(
        uplink_message_parse_datagram((struct qres_cell){out.data, out.size},
                                      &options, &again, &fault) == QRES_OK);
    qres_buffer_free(&out);
    FUZZ_REQUIRE(qres_cell_same(again.frame.device, frame->device));
    FUZZ_REQUIRE(qres_cell_same(again.frame.bytes, frame->bytes));
    FUZZ_REQUIRE(again.frame.time_ns == frame->time_ns);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct uplink_message_options options = {1, 0};
    const struct qres_cell input = {data, size};

    for (int is_datagram = 0; is_datagram < 2; is_datagram++) {
        struct uplink_message message;
        struct fault fault = {0};
        int result =
            is_datagram
                ? uplink_message_parse_datagram(input, &options, &message,
                                                &fault)
                : uplink_message_parse(input, &options, &message, &fault);

        FUZZ_REQUIRE((result < 0) == (fault.reason[0] != '\0'));
        for (int i = 0; result == QRES_OK && i <= UPLINK_FORMAT_CHIRPSTACK;
             i++) {
            check_round_trip(&message.frame, (enum uplink_message_format)i);
        }
    }
    return 0;
}
