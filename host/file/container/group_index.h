/*
 * group_index.h: the positions of a file's row groups.
 *
 * Module: file/container. They come from the INDEX chunks, and from the heads
 * of chunks where no INDEX tells: in a file of one group, behind a cut, and for
 * the groups that a killed append left behind.
 */
#ifndef QRES_HOST_GROUP_INDEX_H
#define QRES_HOST_GROUP_INDEX_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/file.h"

struct fault;
struct input;

#define GROUP_INDEX_NO_COLUMN UINT32_MAX

struct group_place {
    struct qres_index_group group;
    uint64_t first_row;
    bool has_range; /* low and high are those of the watched column */
    int64_t low;
    int64_t high;
    uint32_t missing;
};

struct group_index {
    ARRAY(struct group_place) places;
    uint64_t rows;
    uint64_t end;            /* behind the last whole chunk */
    uint64_t schema_offset;  /* of the last SCHEMA; 0: none */
    uint64_t index_offset;   /* of the last INDEX; 0: none */
    uint64_t note_offset;    /* of the last META of qres; 0: none */
    uint64_t fields_offset;  /* of the last META of fields_note.c; 0: none */
    uint64_t types_offset;   /* of the last META of column_types.c; 0: none */
    uint64_t dialect_offset; /* of the last META of table_dialect.c; or 0 */
    bool is_complete;        /* the last chunk is END */
    bool is_appended;        /* a chunk follows an END */
    bool is_damaged;         /* chunks follow behind `end`, up to an END */
};

/*
 * `watched` is the column whose ranges are kept, or GROUP_INDEX_NO_COLUMN. A
 * cut file is no fault here; chunks are checked when they are read.
 */
int group_index_read(struct group_index *index, const struct input *in,
                     uint32_t watched, struct fault *fault);
/*
 * Only the groups that hold rows from..to - 1; of the INDEX chunks before
 * and behind them no more than the heads are read. Without an INDEX that
 * tells, and where groups stand in none, as group_index_read.
 */
int group_index_read_rows(struct group_index *index, const struct input *in,
                          uint64_t from, uint64_t to, struct fault *fault);
/* Adds the chunks that were appended since the index was read. */
int group_index_extend(struct group_index *index, const struct input *in,
                       struct fault *fault);
void group_index_free(struct group_index *index);

#endif
