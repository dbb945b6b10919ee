/*
 * zephyr_sensor.c: sends the uptime over the console.
 *
 * Add your readings to the schema and to the row.
 */
#include <qres_uplink.h>
#include <zephyr/kernel.h>

/* A row every second, parity after 3 packets; a row waits at most 5 periods. */
static qres_uplink up = QRES_UPLINK("1s+3 uptime", 5);
static uint16_t dropped;
K_TIMER_DEFINE(sampling, NULL, NULL);

int main(void) {
    k_timer_start(&sampling, K_SECONDS(1), K_SECONDS(1));
    while (k_timer_status_sync(&sampling) != 0) {
        int32_t row[] = {(int32_t)(k_uptime_get() / 1000)};
        uint8_t packet[QRES_UPLINK_ROOM];
        char line[sizeof "sensor-1" + 2 * sizeof packet + 6];
        uint16_t size;

        qres_uplink_add(&up, row);
        while ((size = qres_uplink_poll(&up, packet, sizeof packet)) != 0) {
            qres_uplink_wrap_line(line, "sensor-1", packet, size);
            printk("%s", line);
        }
        if (qres_uplink_dropped(&up) != dropped) {
            dropped = qres_uplink_dropped(&up);
            printk("rows were dropped; check the QRES_UPLINK_* limits\n");
        }
    }
    return 0;
}
