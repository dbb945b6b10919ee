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

/* The caller frees it. NULL without memory, or if a column has no integers. */
struct time_memo *time_memo_open(const struct time_key *key,
                                 const struct qres_table_group *group);
/* Learns from the row in rows->pieces, which was parsed without a fallback. */
void time_memo_add(struct time_rows *rows, uint32_t row);
/* Derives times from `row` to at most `end`. Returns the first row left. */
uint32_t time_memo_fill(struct time_rows *rows, uint32_t row, uint32_t end);

/*
 * The same for the text in rows->pieces, which needs no stored number.
 * Spreadsheets mix date formats in a column, and guessing each one is slow.
 */
void time_memo_add_text(struct time_rows *rows, enum time_state state,
                        const struct qres_moment *moment, bool is_fallback);
/* If it returns true, rows->day.state is the state of the row. */
bool time_memo_recall_text(struct time_rows *rows, struct qres_moment *moment);

#endif
