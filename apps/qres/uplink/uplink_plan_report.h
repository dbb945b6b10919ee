/*
 * uplink_plan_report.h: prints the result of `qres uplink plan`.
 *
 * Program: qres.
 */
#ifndef QRES_APP_UPLINK_PLAN_REPORT_H
#define QRES_APP_UPLINK_PLAN_REPORT_H

#include "planner.h"

struct plan_report {
    const struct planner_table *table;
    const struct planner_request *request;
    const struct planner_plan *plan;
};

void plan_report_text(const struct plan_report *report);
void plan_report_json(const struct plan_report *report);
/* Prints on standard error what the user must act on. */
void plan_report_warn(const struct plan_report *report);

#endif
