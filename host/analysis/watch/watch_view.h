/*
 * watch_view.h: how a sensor sees the means of others, as levels.
 *
 * Module: analysis/watch. Levels are the values of qres/watch.h: how far a mean
 * is above the middle of its sensor, in 1/16 of the viewer's step, or coarser
 * where the range is large. Levels of amounts are logarithms.
 */
#ifndef QRES_WATCH_VIEW_H
#define QRES_WATCH_VIEW_H

#include "watch_sensor.h"

struct sensor_view {
    bool is_amount; /* never below zero and often near it: dust, rain */
    unsigned shift; /* a level is 2^shift / 16 of a step */
    int64_t middle; /* of the sensor's own means, 1/16 step */
    int64_t lift;   /* added to amounts before their logarithm, the same */
};

/* `means` are those of the hours with readings, in time order and sorted. */
struct sensor_view view_choose(const int64_t *means, const int64_t *sorted,
                               size_t count);

/* What `viewer` sees of a mean of another, or of its own; SENSOR_NONE gives
 * QRES_WATCH_NONE. */
int32_t view_level(const struct sensor *viewer, const struct sensor_view *view,
                   const struct sensor *seen,
                   const struct sensor_view *seen_view, int64_t mean);

/* A level of the sensor itself as a value. */
double view_value(const struct sensor *sensor, const struct sensor_view *view,
                  double level);

#endif
