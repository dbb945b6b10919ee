/*
 * telemetry_rivals.h: what the same rows take by other means.
 *
 * Program: qres.
 */
#ifndef QRES_TELEMETRY_RIVALS_H
#define QRES_TELEMETRY_RIVALS_H

#include "radio_telemetry.h"
#include "sample_set.h"

/* What the same rows take otherwise. */
struct telemetry_rivals {
    uint64_t raw_bytes;   /* each column as its narrowest integers */
    uint64_t delta_bytes; /* send-on-delta with the same bounds */
    uint64_t delta_rows;
};
void telemetry_rivals_count(const struct telemetry_link *link,
                            const struct sample_set *set,
                            struct telemetry_rivals *rivals);

#endif
