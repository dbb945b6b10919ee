/*
 * planner_sender.h: the firmware's sender with limits that are set at run time,
 * and a link that loses its frames.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.
 */
#ifndef QRES_PLANNER_SENDER_H
#define QRES_PLANNER_SENDER_H

#include "qres/fix.h"
#include "uplink_decoder.h"

/* The defaults and limits of qres_uplink.h. */
#define PLANNER_DEFAULT_COLUMNS 8
#define PLANNER_DEFAULT_RING    512
#define PLANNER_DEFAULT_ROOM    51
#define PLANNER_RING_MAX        30000
#define PLANNER_PAYLOAD_MIN     5

struct planner_firmware {
    unsigned payload; /* the room of each poll, in bytes */
    unsigned wait;    /* periods */
    unsigned ring;    /* QRES_UPLINK_RING; 0: PLANNER_RING_MAX */
};

struct planner_sender;

/* Returns NULL without memory. `schema` must outlive the sender. */
struct planner_sender *
planner_sender_create(const struct uplink_schema *schema,
                      const struct planner_firmware *firmware);
void planner_sender_destroy(struct planner_sender *sender);
/* Forgets the unsent rows and the parity, as a reset of the device does. */
void planner_sender_reboot(struct planner_sender *sender);

/* As in qres_uplink.h. Poll after each row until the result is 0. */
void planner_sender_add(struct planner_sender *sender, const int32_t *row);
void planner_sender_hurry(struct planner_sender *sender);
size_t planner_sender_poll(struct planner_sender *sender,
                           uint8_t frame[UPLINK_FRAME_MAX]);

/* Rows that were dropped, over all boots. */
uint64_t planner_sender_dropped(const struct planner_sender *sender);
/* The smallest QRES_UPLINK_RING that would never have been full. */
unsigned planner_sender_ring_needed(const struct planner_sender *sender);

/* Gilbert's model: a good state, and a bad one that loses every frame. */
struct planner_link {
    struct qres_rng rng;
    double after_loss; /* the probability of a loss */
    double after_success;
    double next;
};

/* `loss` is below 1. `burst` is the mean run of losses; 0: independent. */
void planner_link_init(struct planner_link *link, double loss, unsigned burst,
                       uint64_t seed);
bool planner_link_loses(struct planner_link *link);

#endif
