/*
 * planner_radio.h: the cost of rows on LoRaWAN, and formats to compare with.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_PLANNER_RADIO_H
#define QRES_PLANNER_RADIO_H

#include "planner_sender.h"
#include "planner_step.h"

#define PLANNER_OVERHEAD_SIZE 13 /* bytes that LoRaWAN adds to a payload */
#define PLANNER_SPREADING_MIN 7
#define PLANNER_SPREADING_MAX 12
#define PLANNER_FAIR_USE_S    30 /* of airtime per day on The Things Network */

/* Per row that is sent. */
struct planner_cost {
    double bytes; /* with the overhead; 0: no row fits in the payload */
    double airtime_ms;
};

/* Of the rows that were sampled. */
struct planner_delivery {
    double lost_share;
    double mean_delay; /* in periods, of the rows that arrive */
    double max_delay;
};

/* The time on air of an uplink at 125 kHz, with the overhead of LoRaWAN. */
double planner_airtime_ms(size_t payload_size, unsigned spreading_factor);
/* The factor at which a network usually limits payloads to this size. */
unsigned planner_spreading_factor(unsigned payload_size);

/* The size of a row as a struct of the narrowest integers, or in CayenneLPP. */
size_t planner_struct_size(const struct planner_rounding *columns,
                           size_t count);
size_t planner_cayenne_size(const struct planner_rounding *columns,
                            size_t count);

/*
 * Rows of a fixed size, as many per frame as the firmware's payload and wait
 * allow. Several rows need a header byte. `delivery` receives the delays.
 */
void planner_fixed_rows(size_t row_size,
                        const struct planner_firmware *firmware,
                        unsigned spreading_factor, struct planner_cost *cost,
                        struct planner_delivery *delivery);

#endif
