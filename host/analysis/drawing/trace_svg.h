/*
 * trace_svg.h: signal and prediction, surprise, spikes, regimes as a drawing.
 *
 * Module: analysis/drawing.
 */
#ifndef QRES_TRACE_SVG_H
#define QRES_TRACE_SVG_H

#include "output.h"
#include "trace.h"

int trace_draw(const struct trace *trace, struct output *out,
               struct fault *fault);

#endif
