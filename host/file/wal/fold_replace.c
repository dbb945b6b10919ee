/*
 * fold_replace.c: commits a file in place of one with a write-ahead log.
 *
 * Host room: file.
 *
 * A file and its log cannot be replaced in one atomic step. Moving the logged
 * rows into the old file first leaves only one file to replace.
 */
#include "fold_replace.h"

#include <unistd.h>

#include "fold.h"
#include "folder.h"

/* Its truncation may not be durable, so the old rows could return. */
static int remove_empty_log(struct row_tail *tail, struct fault *fault) {
    int result = unlink(tail->path) == 0
                     ? folder_keep(tail->path, fault)
                     : fault_system(fault, "cannot remove the write-ahead log");

    tail->is_own = false;
    row_tail_close(tail);
    return result;
}

int fold_replace(struct output *out, struct row_tail *tail,
                 struct fault *fault) {
    const struct pack_job wish = {.level = QRES_LEVEL_DEFAULT};
    struct fault folding = {0};
    int result;

    /* A damaged old file must remain replaceable: only I/O errors count. */
    if (tail->fd >= 0 && tail->rows.size != 0 &&
        fold_recover(out->name, tail, &wish, &folding) == QRES_E_IO) {
        *fault = folding;
        fault->is_output = true;
        return QRES_E_IO;
    }
    result = tail->fd >= 0 && tail->rows.size == 0
                 ? remove_empty_log(tail, fault)
                 : QRES_OK;
    if (result != QRES_OK) {
        fault->is_output = true;
        return result;
    }
    result = output_commit(out, fault);
    if (result == QRES_OK) {
        result = row_tail_clear(tail, fault);
    }
    if (result != QRES_OK) {
        output_revert(out, fault);
    }
    return result;
}
