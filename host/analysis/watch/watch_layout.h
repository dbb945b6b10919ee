/*
 * watch_layout.h: tells the user how tables were turned into sensors.
 *
 * Module: analysis/watch.
 */
#ifndef QRES_WATCH_LAYOUT_H
#define QRES_WATCH_LAYOUT_H

#include "watch_tables.h"

#define WATCH_LAYOUT_SIZE 1024

/* Writes one line without its ending, or "" if each column is one sensor. */
void watch_layout_describe(const struct watch_tables *all,
                           char out[WATCH_LAYOUT_SIZE]);

#endif
