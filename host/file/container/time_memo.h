/*
 * time_memo.h: derives the times of rows from rows that were parsed before.
 *
 * Module: file/container. Spec: spec/table.md 7. The results equal those of
 * parsing each row.
 */
#ifndef QRES_HOST_TIME_MEMO_H
#define QRES_HOST_TIME_MEMO_H

#include <stdbool.h>
#include <stdint.h>

#include "time_rows.h"

/* The caller frees it. NULL if the key is not stored as integers, or without memory. */
struct time_memo *time_memo_open(const struct time_key *key,
                                 const struct qres_table_group *group);
/* Learns from a row that was just parsed from rows->pieces, without a fallback. */
void time_memo_add(struct time_rows *rows, uint32_t row);
/* Sets the times from `row` on. Returns the first row that it cannot derive, or `end`. */
uint32_t time_memo_fill(struct time_rows *rows, uint32_t row, uint32_t end);

#endif
