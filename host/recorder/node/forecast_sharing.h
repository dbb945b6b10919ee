/*
 * forecast_sharing.h: the recorder's part in a forecast swarm.
 *
 * Module: recorder/node. Spec: spec/forecasting.md 6 and 7. A child
 * process fits the weights and a worker thread stores the global model, so
 * neither delays recording.
 */
#ifndef QRESD_FORECAST_SHARING_H
#define QRESD_FORECAST_SHARING_H

#include "membership_model.h"

struct forecast_sharing;

struct forecast_sharing_config {
    uv_loop_t *loop;
    const struct settings *settings;
    const char *state;
    struct membership *membership; /* the current one, or NULL */
    bool is_behind; /* a backlog is being recorded, so a fit would be early */
};

/*
 * Call once a second. Submits weights when they are due and stores new global
 * models. Allocates `*sharing`, which starts as NULL, in a forecast swarm only.
 */
void forecast_sharing_tick(struct forecast_sharing **sharing,
                           const struct forecast_sharing_config *config);

/* Ends a running fit, so that the loop can return. Accepts NULL. */
void forecast_sharing_stop(struct forecast_sharing *sharing);

/* Call after the loop has returned. Accepts NULL. */
void forecast_sharing_free(struct forecast_sharing *sharing);

#endif
