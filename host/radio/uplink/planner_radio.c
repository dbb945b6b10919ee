/*
 * planner_radio.c: the cost of rows on LoRaWAN, and formats to compare with.
 *
 * Module: radio/uplink.
 */
#include "planner_radio.h"

#include <math.h>

#define BANDWIDTH_KHZ       125
#define PREAMBLE_SYMBOLS    12.25 /* eight, and the synchronisation word */
#define CAYENNE_HEADER_SIZE 2     /* the channel and the type of a value */

/*
 * Semtech's formula, with an explicit header, a CRC, coding rate 4/5, and the
 * optimisation for low data rates from SF11 on.
 */
double planner_airtime_ms(size_t payload_size, unsigned spreading_factor) {
    double factor = spreading_factor;
    double bits = 8 * (double)(payload_size + PLANNER_OVERHEAD_SIZE) -
                  4 * factor + 28 + 16;
    double block_bits = 4 * (spreading_factor >= 11 ? factor - 2 : factor);
    double symbols = PREAMBLE_SYMBOLS + 8 + 5 * ceil(bits / block_bits);

    return ldexp(symbols, (int)spreading_factor) / BANDWIDTH_KHZ;
}

/* 11 bytes is the limit of US915 at SF10; the others are those of EU868. */
unsigned planner_spreading_factor(unsigned payload_size) {
    if (payload_size <= 11) {
        return 10;
    }
    if (payload_size <= 51) {
        return 12;
    }
    return payload_size <= 115 ? 9 : 7;
}

/* A column with missing values needs one more integer to mark them. */
static size_t integer_size(const struct planner_rounding *column) {
    uint64_t largest = (uint64_t)column->range + (column->missing_count != 0);

    if (largest <= UINT8_MAX) {
        return 1;
    }
    return largest <= UINT16_MAX ? 2 : 4;
}

size_t planner_struct_size(const struct planner_rounding *columns,
                           size_t count) {
    size_t size = 0;

    for (size_t i = 0; i < count; i++) {
        size += integer_size(&columns[i]);
    }
    return size;
}

size_t planner_cayenne_size(const struct planner_rounding *columns,
                            size_t count) {
    return planner_struct_size(columns, count) + count * CAYENNE_HEADER_SIZE;
}

void planner_fixed_rows(size_t row_size,
                        const struct planner_firmware *firmware,
                        unsigned spreading_factor, struct planner_cost *cost,
                        struct planner_delivery *delivery) {
    size_t count = (firmware->payload - 1) / row_size;
    size_t size;

    count = count <= firmware->wait ? count : firmware->wait + 1;
    count = count != 0 ? count : 1;
    size = count * row_size + (count > 1);
    *cost = (struct planner_cost){0};
    if (size <= firmware->payload) {
        cost->bytes = (double)(size + PLANNER_OVERHEAD_SIZE) / (double)count;
        cost->airtime_ms =
            planner_airtime_ms(size, spreading_factor) / (double)count;
    }
    delivery->max_delay = (double)(count - 1);
    delivery->mean_delay = delivery->max_delay / 2;
}
