/*
 * say_counts.h: what to say of a file that was written or read well.
 *
 * Program: qres.
 */
#ifndef QRES_APP_SAY_COUNTS_H
#define QRES_APP_SAY_COUNTS_H

#include "qres-files.h"
#include "qres/file.h"
#include "say.h"

struct pack_counts;
struct qres_prior;

/* Asks for a report if anything did not come back at first. */
void say_mended(const char *name, const struct pack_counts *counts);
/* What was left out. */
void say_left_out(const struct qres_counts *counts, const char *path);
/* The columns of a text table that an error bound changed or spared. */
void say_rounded(const char *name, const struct pack_counts *counts);
/* A `notice` callback that prints the reports of unconverted cells. */
void say_unconverted(void *context, const struct qres_error *notice);

/* Says that a column is text, because it fits both formats. */
void say_ambiguous(const char *path, const char *column, const char *format,
                   const char *other);
/* Warns if the dates of a file that was just written may be misread. */
void say_dates(const char *path, const struct pack_counts *counts);
/* A `notice` callback that prints all notices. */
void say_any_notice(void *context, const struct qres_error *notice);

#endif
