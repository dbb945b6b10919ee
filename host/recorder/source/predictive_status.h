/*
 * predictive_status.h: the devices of a predictive stream in the status.
 *
 * Module: recorder/source.
 */
#ifndef QRESD_PREDICTIVE_STATUS_H
#define QRESD_PREDICTIVE_STATUS_H

#include "json_writer.h"
#include "predictive_input.h"

/* Writes the member "predictive", or nothing if `input` is NULL. */
void predictive_status_write(const struct predictive_input *input,
                             struct json *json);

#endif
