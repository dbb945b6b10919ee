/*
 * measure_uplink.c: measures the stack and the instructions of qres_uplink.h.
 *
 * Firmware. The file "input" has rows of four little-endian int32. It prints
 * both results in hexadecimal. The compiler command defines SCHEMA.
 */
#include "board.h"
#include "qres_uplink.h"

#ifdef __AVR__
#define board_instructions() UINT32_C(0) /* not counted */
#endif

qres_uplink sender = QRES_UPLINK(SCHEMA, 15);
uint8_t packet[QRES_UPLINK_ROOM];
volatile uint16_t room = QRES_UPLINK_ROOM;

__attribute__((noinline)) static void send(const int32_t *row) {
    qres_uplink_add(&sender, row);
    while (qres_uplink_poll(&sender, packet, room) != 0) {
    }
}

static void print(uint32_t number) {
    for (int shift = 28; shift >= 0; shift -= 4) {
        board_put("0123456789abcdef"[number >> shift & 15]);
    }
    board_put('\n');
}

int main(void) {
    int32_t file = board_open_old("input");
    int32_t row[4];
    uint32_t instructions = 0;

    board_stack_paint();
    while (board_read(file, row, sizeof row) == 0) {
        uint32_t start = board_instructions();

        send(row);
        instructions += board_instructions() - start;
    }
    print(board_stack_used());
    print(instructions);
    return qres_uplink_dropped(&sender) != 0;
}
