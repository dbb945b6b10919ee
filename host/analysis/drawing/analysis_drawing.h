/*
 * analysis_drawing.h: plots the results of analyses as SVG.
 *
 * Module: analysis/drawing.
 */
#ifndef QRES_HOST_ANALYSIS_DRAWING_H
#define QRES_HOST_ANALYSIS_DRAWING_H

#include "base_platform.h"

struct anomaly_scan;
struct fault;
struct output;
struct trace;
struct watch_tables;

/* ==== Anomaly SVG (anomaly_svg.c) ========================================= */

/* Plots each series of a scan with its anomalies. */

/* Reads the tables again. Returns 0 or an error, which `fault` describes. */
int anomaly_draw(struct anomaly_scan *scan, struct output *out,
                 struct fault *fault);

/* ==== SVG (svg.c) ========================================================= */

/* A drawing that is written as text. */

struct svg {
    struct output *out;
    struct fault *fault;
    int result; /* what fails once stays failed */
};

/* A white sheet of so many pixels, in letters of 13. */
void svg_begin(struct svg *svg, double width, double height);
/* The result of all that was written. */
int svg_end(struct svg *svg);
void svg_print(struct svg *svg, const char *format, ...) PRINTF_LIKE(2, 3);

/* The round number that is next to a distance between lines. */
double svg_step(double distance);

/* ==== Trace SVG (trace_svg.c) ============================================= */

/* Signal and prediction, surprise, spikes, regimes as a drawing. */

int trace_draw(const struct trace *trace, struct output *out,
               struct fault *fault);

/* ==== Watch SVG (watch_svg.c) ============================================= */

/* Each column over what its neighbours expect, as a drawing. */

int watch_draw(const struct watch_tables *all, struct output *out,
               struct fault *fault);

#endif
