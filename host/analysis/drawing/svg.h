/*
 * svg.h: a drawing that is written as text.
 *
 * Module: analysis/drawing.
 */
#ifndef QRES_SVG_H
#define QRES_SVG_H

#include "output.h"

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
/* Names of columns may hold anything. */
void svg_print_escaped(struct svg *svg, const char *text);
/* What a colour stands for, in the first line. */
void svg_print_key(struct svg *svg, double x, const char *fill,
                   const char *name);

/* The round number that is next to a distance between lines. */
double svg_step(double distance);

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
