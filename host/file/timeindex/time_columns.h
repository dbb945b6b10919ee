/*
 * time_columns.h: which columns of a table say the time of a row, and how.
 *
 * Host room: file. Spec: spec/table.md 7.
 *
 * Said by the user, remembered by the file, or found: among all columns that
 * read as times the one that rises from row to row, is a day and a time, and
 * is named like one. 06/01/2025 is read so that the longest gap between rows
 * is the shortest.
 */
#ifndef QRES_FILE_TIME_COLUMNS_H
#define QRES_FILE_TIME_COLUMNS_H

#include "table_groups.h"
#include "time_key.h"

struct time_columns {
    struct time_key key;   /* count 0: nothing reads as times */
    struct time_key other; /* fits as well and gives other times; or count 0 */
    uint32_t looked_at;    /* the likeliest column where nothing reads */
    bool is_given;         /* by the wish, or by the file */
};

/*
 * Looks into the first group that can be read, and others if that leaves a
 * doubt. A wish goes before what the file remembers. QRES_E_ARG if the wish
 * names no column or is no format; nothing that reads as times is no fault.
 */
int time_columns_find(struct time_columns *times, struct table_groups *groups,
                      const struct time_choice *choice, struct fault *fault);

/*
 * The two steps of time_columns_find. The first reads only the first row group
 * and leaves any ambiguity in times->other; `given` is zeroed if neither
 * columns nor a format were specified. The second samples all row groups, and
 * reads only the columns of the key.
 */
int time_columns_guess(struct time_columns *times, struct table_groups *groups,
                       const struct time_key *given, struct fault *fault);
int time_columns_settle(struct time_columns *times, struct table_groups *groups,
                        struct fault *fault);

/*
 * The time format of a column, or "", as far as it follows from the time key
 * and from `kind`, the column's shape in the first row group. Returns false if
 * it does not follow and time_columns_format has to find it.
 */
bool time_columns_derive(const struct time_columns *times, uint32_t column,
                         uint8_t kind, char format[QRES_MOMENT_FORMAT_SIZE]);
/* The format that one column reads by, "" if it reads as no times. */
int time_columns_format(struct table_groups *groups, uint32_t column,
                        char format[QRES_MOMENT_FORMAT_SIZE],
                        struct fault *fault);

#endif
