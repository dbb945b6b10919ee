/*
 * table_ahead.h: groups of a text table, read ahead of the one who codes them.
 *
 * Module: file/write. A thread reads the text and makes columns of it, while
 * those before are compared with their text and coded.
 */
#ifndef QRES_FILE_TABLE_AHEAD_H
#define QRES_FILE_TABLE_AHEAD_H

#include "ahead.h"
#include "packer.h"
#include "rewritten_input.h"

struct table_slot {
    struct qres_table_group group; /* of 0 rows: the end */
    uint64_t bytes;                /* read so far */
    int result;
};

/* Zeroed: not open. */
struct table_ahead {
    struct qres_ahead *thread;
    struct table_slot *slots; /* [slot_count] */
    uint32_t slot_count;
    struct qres_table_encoder *source;
    struct rewritten_input *text; /* what the source reads, with these: */
    struct pack_job job;
    struct pack_counts counts;
    struct fault fault;
};

/*
 * Goes on where `source` is. It and `text` are the thread's until the close.
 * False: there is no thread, and nothing has changed.
 */
bool table_ahead_open(struct table_ahead *ahead,
                      struct qres_table_encoder *source,
                      struct rewritten_input *text);
/* The next group, valid until the next call; the last has no rows. */
int table_ahead_next(struct table_ahead *ahead, struct table_slot **slot,
                     struct fault *fault);
void table_ahead_close(struct table_ahead *ahead);

#endif
