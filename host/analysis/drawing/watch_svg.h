/*
 * watch_svg.h: each column over what its neighbours expect, as a drawing.
 *
 * Module: analysis/drawing.
 */
#ifndef QRES_WATCH_SVG_H
#define QRES_WATCH_SVG_H

#include "output.h"
#include "watch_tables.h"

int watch_draw(const struct watch_tables *all, struct output *out,
               struct fault *fault);

#endif
