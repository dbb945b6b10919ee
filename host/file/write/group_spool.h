/*
 * group_spool.h: compact copies in memory of some columns of row groups.
 *
 * Module: file/write. For inference that revisits row groups after they
 * were written, possibly to a pipe.
 */
#ifndef QRES_FILE_GROUP_SPOOL_H
#define QRES_FILE_GROUP_SPOOL_H

#include "table_groups.h"

#define GROUP_SPOOL_MAX ((size_t)32 << 20) /* bytes */

struct group_spool {
    bool *wanted; /* [columns]; set by the caller. NULL: not open */
    struct qres_buffer bytes;
    ARRAY(size_t) starts; /* of each row group */
    ARRAY(int64_t) cells;
    struct qres_table_column *columns; /* the same; they own no memory */
};

/* Returns 0 or QRES_E_MEMORY; close the spool in either case. */
int group_spool_open(struct group_spool *spool, uint32_t column_count);
/* Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT above GROUP_SPOOL_MAX. */
int group_spool_add(struct group_spool *spool,
                    const struct qres_table_group *group);
/* Makes table_groups_read return the wanted columns from the spool. */
void group_spool_attach(struct group_spool *spool, struct table_groups *groups);
void group_spool_close(struct group_spool *spool);

#endif
