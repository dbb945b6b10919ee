/*
 * desktop_sensor.c: simulates an hour of a thermometer and prints its packets.
 *
 * Each line begins with the simulated time of arrival. Record them with:
 *   desktop_sensor | qresd --stdin lab --uplinks lab --schema '60s+3 temp/100'
 */
#include <qres_uplink.h>
#include <stdio.h>

/* A row every minute, parity after 3 packets; a row waits at most 9 periods. */
static qres_uplink up = QRES_UPLINK("60s+3 temp/100", 9);

int main(void) {
    for (int minute = 0; minute < 60; minute++) {
        int32_t row[] = {2150 + 3 * minute};
        uint8_t packet[QRES_UPLINK_ROOM];
        char line[sizeof "sensor-1" + 2 * sizeof packet + 6];
        uint16_t size;

        qres_uplink_add(&up, row);
        while ((size = qres_uplink_poll(&up, packet, sizeof packet)) != 0) {
            qres_uplink_wrap_line(line, "sensor-1", packet, size);
            printf("2025-06-01T10:%02d:00Z %s", minute, line);
        }
    }
    if (qres_uplink_dropped(&up) != 0) {
        fputs("rows were dropped; check the QRES_UPLINK_* limits\n", stderr);
        return 1;
    }
    return 0;
}
