/*
 * estimates_child.h: the child process that computes neighbour estimates.
 *
 * Module: recorder/serve.
 */
#ifndef QRESD_ESTIMATES_CHILD_H
#define QRESD_ESTIMATES_CHILD_H

#define ESTIMATES_OPTION "--estimates-json" /* STATE STREAM [NAME=VALUE...] */

/* Like rows_print() of query_child.h, for the estimates of one column. */
int estimates_print(char **words);

#endif
