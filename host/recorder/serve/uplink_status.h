/*
 * uplink_status.h: the status and the metrics of devices that send uplinks.
 *
 * Module: recorder/serve.
 */
#ifndef QRESD_UPLINK_STATUS_H
#define QRESD_UPLINK_STATUS_H

#include "json_writer.h"
#include "source_set.h"

/* Writes the member `uplinks` if the source carries frames. */
void uplink_status_write(const struct source *source, struct json *json);
/* Writes nothing unless a source carries frames. */
void uplink_status_write_metrics(const struct source_set *set, FILE *out);

#endif
