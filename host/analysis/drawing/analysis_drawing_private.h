/*
 * analysis_drawing_private.h: declarations that only this module uses.
 *
 * Module: analysis/drawing. Other modules include analysis_drawing.h.
 */
#ifndef QRES_HOST_ANALYSIS_DRAWING_PRIVATE_H
#define QRES_HOST_ANALYSIS_DRAWING_PRIVATE_H

#include "analysis_drawing.h"

/* ==== SVG (svg.c) ========================================================= */

/* Names of columns may hold anything. */
void svg_print_escaped(struct svg *svg, const char *text);
/* What a colour stands for, in the first line. */
void svg_print_key(struct svg *svg, double x, const char *fill,
                   const char *name);

/* Where values from `low` to `high` stand. */
struct svg_axis {
    double left;
    double right;
    double top;
    double height;
    double low;
    double high;
};
/* The place of a value; one outside stands at the edge. */
double svg_axis_y(const struct svg_axis *axis, double value);
/* Its name, and lines at round values. */
void svg_print_axis(struct svg *svg, const struct svg_axis *axis,
                    const char *name);

#endif
