/*
 * anomaly_svg.h: plots each series of a scan with its anomalies.
 *
 * Module: analysis/drawing.
 */
#ifndef QRES_ANOMALY_SVG_H
#define QRES_ANOMALY_SVG_H

#include "anomaly_scan.h"
#include "output.h"

/* Reads the tables again. Returns 0 or an error, which `fault` describes. */
int anomaly_draw(struct anomaly_scan *scan, struct output *out,
                 struct fault *fault);

#endif
