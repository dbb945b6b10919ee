/*
 * table_limits.h: reports text that exceeds the limits of a table.
 *
 * Module: file/write. Such text is still compressed without loss, but cannot be
 * read as rows and columns.
 */
#ifndef QRES_TABLE_LIMITS_H
#define QRES_TABLE_LIMITS_H

#include "table_head.h"

#define TABLE_LIMITS_TEXT_SIZE 200

/* The limit that makes a table a single text column; or NULL. */
const char *table_limits_exceeded(const struct table_head *head,
                                  const struct pack_job *job);
/* For readers: QRES_E_LIMIT if a limit hides the columns of the input. */
int table_limits_check(const struct table_head *head,
                       const struct pack_job *job, struct fault *fault);
/* Writes a warning about rows that could not be split; false if there is none. */
bool table_limits_warning(const struct pack_counts *counts,
                          char out[TABLE_LIMITS_TEXT_SIZE]);

#endif
