/*
 * uplink_formatter.h: generates a payload formatter for LoRaWAN consoles.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1 to 4.
 */
#ifndef QRES_UPLINK_FORMATTER_H
#define QRES_UPLINK_FORMATTER_H

#include "uplink_schema.h"

#define UPLINK_FORMATTER_MAX 40960 /* bytes that The Things Stack accepts */

/*
 * Appends an ECMAScript 5.1 `decodeUplink` for these schema texts. Returns 0,
 * QRES_E_MEMORY, or QRES_E_ARG if a schema is invalid, two of them collide or
 * the script would be too large. On error the size of `out` is unchanged.
 */
int uplink_formatter_write(const char *const *texts, size_t count,
                           struct qres_buffer *out, struct fault *fault);

#endif
