/*
 * say_inputs.h: warnings about several input files that form one table.
 *
 * Program: qres.
 */
#ifndef QRES_APP_SAY_INPUTS_H
#define QRES_APP_SAY_INPUTS_H

#include "options.h"

struct qres_union;
struct watch_tables;

/* QRES_E_DATA, with a message, if the operands have a.csv and its a.qres. */
int refuse_copies(const struct options *options);
/* Warns of columns whose type or case differs between the files. */
void say_differences(struct watch_tables *all);
/* Warns of joined columns whose names differ only in case. */
void say_split_columns(const struct qres_union *table);

#endif
