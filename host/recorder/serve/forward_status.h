/*
 * forward_status.h: forwarding in the status, the metrics and the settings.
 *
 * Module: recorder/serve. The status and the metrics have these entries only
 * if the recorder forwards or receives.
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
