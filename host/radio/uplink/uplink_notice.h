/*
 * uplink_notice.h: the receiver's reports about a device.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7. Each function passes one
 * sentence to the `notice` callback, if there is one.
 */
#ifndef QRES_UPLINK_NOTICE_H
#define QRES_UPLINK_NOTICE_H

#include "uplink_device.h"

void uplink_notice_doubt(const struct uplink_receiver *receiver,
                         const struct uplink_device *device,
                         const struct uplink_doubt *doubt);
/* The new period is in the device's statistics. */
void uplink_notice_period(const struct uplink_receiver *receiver,
                          const struct uplink_device *device,
                          const struct uplink_schema *schema, double before_ns);
void uplink_notice_unverified(const struct uplink_receiver *receiver,
                              const struct uplink_device *device,
                              const struct uplink_schema *schema);
void uplink_notice_unset_clock(const struct uplink_receiver *receiver,
                               const struct uplink_device *device);
/* `device` came with the name of `first`, but is another one. */
void uplink_notice_namesake(const struct uplink_receiver *receiver,
                            const struct uplink_device *device,
                            const struct uplink_device *first);

#endif
