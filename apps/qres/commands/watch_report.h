/*
 * watch_report.h: what the watch found, in words and as JSON.
 *
 * Program: qres.
 */
#ifndef QRES_APP_WATCH_REPORT_H
#define QRES_APP_WATCH_REPORT_H

#include "watch_tables.h"

void watch_print(const struct watch_tables *all);
void watch_print_json(const struct watch_tables *all);

#endif
