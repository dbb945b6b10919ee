/*
 * time_choice.h: what is said of a table's times while it is compressed.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_CHOICE_H
#define QRES_FILE_TIME_CHOICE_H

#include "time_key.h"

/*
 * The wish as the file remembers it. QRES_E_ARG if it names no column, or if
 * no cell of the first group reads by its format: better now than when the
 * original is gone.
 */
int time_choice_check(const struct time_choice *choice, struct time_key *key,
                      const struct qres_schema *schema,
                      const struct qres_dialect *dialect,
                      const struct qres_table_group *group,
                      struct fault *fault);

#endif
