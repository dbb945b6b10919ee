/*
 * typed_times.h: the time of each row of a typed table.
 *
 * Module: file/read. Spec: spec/table.md 10.5.
 */
#ifndef QRES_TYPED_TIMES_H
#define QRES_TYPED_TIMES_H

#include "time_key.h"
#include "typed_table.h"

/* Zeroed before the key is found. */
struct typed_times {
    struct time_key key; /* count 0: rows have no time */
    bool is_timestamp;   /* the key is one column of timestamps or dates */
    bool is_given;       /* by the user or by the file */
    struct batch_column columns[TIME_COLUMNS_MAX];
    struct qres_cells cells[TIME_COLUMNS_MAX];
    struct batch_type types[TIME_COLUMNS_MAX];
};

/*
 * The time of a row of any `count` typed columns. All but a single column of
 * timestamps are printed, and parsed by `format`.
 */
enum time_state typed_cells_time(const char *format,
                                 const struct batch_type *types,
                                 const struct qres_cells *cells, uint32_t count,
                                 size_t row, struct qres_moment *moment);

/*
 * Takes the key from the user's choice, from the file's note of times (`noted`)
 * or from the first timestamp column. Reads no rows. Unless the key is
 * a timestamp column, the caller completes it by inference.
 */
int typed_times_choose(struct typed_times *times,
                       const struct typed_table *table,
                       const struct qres_schema *names,
                       const struct time_choice *choice,
                       const struct time_key *noted, struct fault *fault);
/* Decodes the key's columns of the current row group. */
int typed_times_read(struct typed_times *times, struct typed_table *table,
                     struct file_reader *reader, struct fault *fault);
/* Returns an enum time_state, and the time if that is TIME_KNOWN. */
uint8_t typed_times_at(const struct typed_times *times,
                       const struct typed_table *table, const char *format,
                       uint32_t row, struct qres_moment *moment);
/* The range of a row group by its index entry; false if that does not tell. */
bool typed_times_range(const struct typed_times *times,
                       const struct typed_table *table,
                       const struct group_place *place,
                       struct qres_moment range[2]);
void typed_times_close(struct typed_times *times);

#endif
