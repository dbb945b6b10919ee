/*
 * forward_status.h: forwarding in the status, the metrics and the settings.
 *
 * Module: recorder/serve. A recorder that neither forwards nor receives has
 * none of these members and metrics.
 */
#ifndef QRESD_FORWARD_STATUS_H
#define QRESD_FORWARD_STATUS_H

#include "status.h"

/* Both add members to the open JSON object. */
void forward_status_write(const struct status *status, struct json *json);
void forward_status_write_settings(const struct status *status,
                                   struct json *json);
void forward_status_write_metrics(const struct status *status, FILE *out);

#endif
