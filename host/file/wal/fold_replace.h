/*
 * fold_replace.h: commits a file in place of one with a write-ahead log.
 *
 * Host room: file.
 */
#ifndef QRES_FILE_FOLD_REPLACE_H
#define QRES_FILE_FOLD_REPLACE_H

#include "output.h"
#include "row_tail.h"

/*
 * As output_commit. The rows in the old file's write-ahead log never appear in
 * the new file, and after an error they are still part of the old one.
 *
 *   tail  inout  from row_tail_claim; its descriptor is -1 if there is no log
 */
int fold_replace(struct output *out, struct row_tail *tail,
                 struct fault *fault);

#endif
