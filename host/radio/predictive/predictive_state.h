/*
 * predictive_state.h: saves a device, so that its stream survives a restart.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 5.
 */
#ifndef QRES_PREDICTIVE_STATE_H
#define QRES_PREDICTIVE_STATE_H

#include "predictive_device.h"

/* Replaces the content of `image`. Returns 0 or QRES_E_MEMORY. */
int predictive_state_pack(const struct predictive_device *device,
                          struct qres_buffer *image);
/*
 * Allocates a device whose outbox is not delivered yet. If the layout differs,
 * or the image's link lacks the column `time`, the device has no session and
 * continues with the next key frame. Returns 0, QRES_E_DATA or QRES_E_MEMORY.
 */
int predictive_state_unpack(struct predictive_device **device,
                            struct qres_cell image, const char *time,
                            int64_t now_us, struct fault *fault);

#endif
