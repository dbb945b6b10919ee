/*
 * text_time_private.h: declarations that only this module uses.
 *
 * Module: text/time. Other modules include text_time.h.
 */
#ifndef QRES_HOST_TEXT_TIME_PRIVATE_H
#define QRES_HOST_TEXT_TIME_PRIVATE_H

#include "text_time.h"

/* ==== Timestamp parsing (moment.c) ======================================== */

/* Whether a text begins as the format says; *rest is what follows. */
bool qres_moment_take(const char *format, struct qres_cell cell,
                      struct qres_cell *rest);

#endif
