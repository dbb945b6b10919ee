/*
 * bound_table.h: columns of a table rounded within their bounds.
 *
 * Module: file/write.
 */
#ifndef QRES_FILE_BOUND_TABLE_H
#define QRES_FILE_BOUND_TABLE_H

#include "packer.h"

struct bound_outcome {
    bool is_spared;     /* an axis, a coordinate or a code that was not named */
    bool is_named_time; /* called like a time, and named in the bound */
    bool is_rounded;    /* a cell was changed */
};

struct bound_table {
    bool is_chosen;
    struct bounds bounds;
    const struct qres_column *columns; /* their names, in UTF-8 */
    struct qres_quantum *quanta;       /* [bounds.count] */
    uint8_t *kinds; /* [bounds.count] enum qres_kind of the original values */
    struct bound_outcome *outcomes; /* [bounds.count] */
    struct qres_meanings meanings;
    bool is_surveyed; /* the first row group was examined for axes and codes */
    bool is_seen; /* they follow from all rows; of a pipe, from those so far */
    size_t room;  /* bytes by which the rows of a group may get longer */
};

/* Of a group's text before it is rounded: a quarter is left free. */
#define BOUND_TABLE_TEXT_MAX (QRES_TABLE_TEXT_MAX / 4 * 3)

/*
 * `columns` have their names; they and `dialect` outlive the table. `first` is
 * the first row group, or NULL.
 */
int bound_table_open(struct bound_table *table, const struct pack_job *job,
                     const struct qres_dialect *dialect,
                     const struct qres_schema *columns,
                     const struct qres_table_group *first, struct fault *fault);
/* Each group before its columns. */
int bound_table_look(struct bound_table *table,
                     const struct qres_table_group *group);
/*
 * What a new shape means for the bound of a column: its front end, and the
 * shape as it is to be noted.
 */
int bound_table_column(struct bound_table *table, uint32_t index,
                       const struct qres_table_column *column, uint32_t rows,
                       struct qres_front *front, struct qres_shape *noted);
/* Rounds the cells of a column; 0 or QRES_E_MEMORY. */
int bound_table_round(struct bound_table *table, uint32_t index,
                      struct qres_table_column *column, uint32_t rows);
/* Fills in counts->rounded and counts->spared. */
void bound_table_list(const struct bound_table *table,
                      struct pack_counts *counts);
void bound_table_close(struct bound_table *table);

#endif
