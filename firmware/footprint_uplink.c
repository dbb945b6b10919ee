/*
 * footprint_uplink.c: the smallest complete application of qres_uplink.h.
 *
 * Firmware. Not to be run. SENDER is 0 for an empty program, 1 for the macro
 * QRES_UPLINK, 2 for qres_uplink_init() and 3 for that with bounds.
 */
#include "qres_uplink.h"

#define SCHEMA "60s+3 temp/100 hum/100 light volt/100"

/* Stands for the registers of the sensors and the radio. */
volatile int32_t peripheral;

#if SENDER == 1
qres_uplink sender = QRES_UPLINK(SCHEMA, 15);
#elif SENDER >= 2
qres_uplink sender;
#endif

#if SENDER == 3
static const uint32_t bounds[] = {50, 300, 20, 10};
#define POLLED qres_uplink_hurry_beyond(&sender, bounds)
#else
#define POLLED (&sender)
#endif

int main(void) {
#if SENDER >= 2
    qres_uplink_init(&sender, SCHEMA, 15);
#endif
    while (peripheral != 0) {
#if SENDER != 0
        int32_t row[4];
        uint8_t packet[QRES_UPLINK_ROOM];
        uint16_t size;

        for (unsigned i = 0; i < 4; i++) {
            row[i] = peripheral;
        }
        qres_uplink_add(&sender, row);
        if (peripheral < 0) {
            qres_uplink_hurry(&sender);
        }
        while ((size = qres_uplink_poll(POLLED, packet,
                                        (uint16_t)peripheral)) != 0) {
            for (unsigned i = 0; i < size; i++) {
                peripheral = packet[i];
            }
        }
#endif
    }
    return 0;
}
