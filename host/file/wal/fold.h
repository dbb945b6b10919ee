/*
 * fold.h: recorded rows go into their .qres file.
 *
 * Module: file/wal. Whatever ends the program or the power meanwhile, the rows
 * are afterwards either in the file or still beside it, never both.
 */
#ifndef QRES_FILE_FOLD_H
#define QRES_FILE_FOLD_H

#include "row_tail.h"

/*
 * Puts rows at the end of the file of that path, which is made if it is not
 * there. On an error, file and tail are as they were. If even the rollback
 * fails, the tail is in doubt and must be reopened for fold_recover.
 *
 *   tail  inout  where some of the rows are, which is emptied; or NULL
 *   wish  in     as in grow_pack
 */
int fold_rows(const char *path, struct row_tail *tail,
              const struct row_text *rows, const struct pack_job *wish,
              struct fault *fault);
/* The same for what an earlier program has left in the tail. */
int fold_recover(const char *path, struct row_tail *tail,
                 const struct pack_job *wish, struct fault *fault);
/* The same for a file that others than a recorder want to make longer. */
int fold_left(const char *path, struct fault *fault);
/*
 * Makes durable the rows that a reader now sees in the file and its tail. The
 * process that wrote them may have ended before its sync or after a failed one.
 */
int fold_secure(const char *path, struct fault *fault);
/*
 * Reads the chunks that a marked tail describes. `*chunks`, which the caller
 * frees, is NULL unless the file has them, and with them the tail's rows.
 */
int fold_find(const struct tail_fold *fold, const struct input *file,
              uint8_t **chunks, struct fault *fault);
/*
 * Before a file is rewritten: moves the logged rows into it, empties the log
 * durably, and excludes all writers. Close `tail` and `*lock` in any case.
 */
int fold_lock(const char *path, struct row_tail *tail, int *lock,
              struct fault *fault);
/*
 * As output_commit. The rows in the old file's write-ahead log never appear in
 * the new file, and after an error they are still part of the old one.
 *
 *   tail  inout  from row_tail_claim; its descriptor is -1 if there is no log
 */
int fold_replace(struct output *out, struct row_tail *tail,
                 struct fault *fault);

#endif
