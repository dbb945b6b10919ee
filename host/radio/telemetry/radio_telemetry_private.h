/*
 * radio_telemetry_private.h: declarations that only this module uses.
 *
 * Module: radio/telemetry. Other modules include radio_telemetry.h.
 */
#ifndef QRES_HOST_RADIO_TELEMETRY_PRIVATE_H
#define QRES_HOST_RADIO_TELEMETRY_PRIVATE_H

#include "radio_telemetry.h"

/* ==== Packets ============================================================= */

#define PACKET_SIZE_MAX 65535 /* what a u16 holds */

/* ==== Telemetry =========================================================== */

#define TELEMETRY_BUFFER 8192u /* bytes to send again from */

/* ---- frames that travel ------------------------------------------------- */

/* "row,status,..." and a line for each effect of the receiver. */
int telemetry_print_head(const struct telemetry_link *link, struct output *out,
                         struct fault *fault);
int telemetry_print_rows(struct telemetry_ends *ends,
                         const struct telemetry_link *link, struct output *out,
                         struct fault *fault);

/* ==== UDP peer (udp_peer.c) =============================================== */

/* The socket of a receiver, or -1. */
int udp_bind(const char *place, struct fault *fault);

#endif
