/*
 * esp_idf_sensor.c: sends the uptime over the console.
 *
 * Add your readings to the schema and to the row.
 */
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <qres_uplink.h>
#include <stdio.h>

/* A row every second, parity after 3 packets; a row waits at most 5 periods. */
static qres_uplink up = QRES_UPLINK("1s+3 uptime", 5);
static uint16_t dropped;

void app_main(void) {
    TickType_t sampled = xTaskGetTickCount();

    for (;;) {
        int32_t row[] = {(int32_t)(sampled / configTICK_RATE_HZ)};
        uint8_t packet[QRES_UPLINK_ROOM];
        char line[sizeof "sensor-1" + 2 * sizeof packet + 6];
        uint16_t size;

        qres_uplink_add(&up, row);
        while ((size = qres_uplink_poll(&up, packet, sizeof packet)) != 0) {
            qres_uplink_wrap_line(line, "sensor-1", packet, size);
            fputs(line, stdout);
        }
        if (qres_uplink_dropped(&up) != dropped) {
            dropped = qres_uplink_dropped(&up);
            printf("rows were dropped; check the QRES_UPLINK_* limits\n");
        }
        xTaskDelayUntil(&sampled, pdMS_TO_TICKS(1000));
    }
}
