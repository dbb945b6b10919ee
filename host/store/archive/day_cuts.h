/*
 * day_cuts.h: the row numbers that deletions have removed from a day file.
 *
 * Module: store/archive. Spec: spec/deletion.md 3.2. Forwarding identifies rows
 * by number, and moves its positions with this record.
 */
#ifndef QRES_DAY_CUTS_H
#define QRES_DAY_CUTS_H

#include "fault.h"
#include "buffer.h"
#include "typed_array.h"

#define DAY_CUTS_PATH "%s.cuts"
/* The next version of a day file that has had so many cuts. */
#define DAY_REWRITE_PATH "%s.%u~"

/* Zeroed is empty. Free `bytes` after use. */
struct day_cuts {
    struct qres_buffer bytes;
    unsigned count;
    bool has_incomplete; /* the file has another, which was interrupted */
};

/* `path` is that of the day file. A damaged record is empty. */
int day_cuts_read(struct day_cuts *cuts, const char *path, struct fault *fault);
/*
 * `first_sum` is the checksum of the first row before the cut. `runs` counts
 * kept and removed rows alternately. Returns 0 or QRES_E_MEMORY.
 */
int day_cuts_add(struct day_cuts *cuts, uint32_t first_sum,
                 const struct u64_array *runs);
int day_cuts_write(const struct day_cuts *cuts, const char *path,
                   struct fault *fault);
/*
 * The current number of a position from the time when the file had `count` cuts
 * and that first row. Returns 0 if that was another file.
 */
uint64_t day_cuts_move(const struct day_cuts *cuts, unsigned count,
                       uint32_t first_sum, uint64_t position);

#endif
