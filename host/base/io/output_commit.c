/*
 * output_commit.c: makes an output durable, or restores the previous state.
 *
 * Module: base/io.
 *
 * The directory can be synced only after the rename, and that sync can fail.
 * The replaced file therefore keeps a second name until the output is closed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_io_private.h"
#include "directories.h"
#include "fault.h"
#include "native_only.h"
#include "output.h"

/* ---- reverting ---------------------------------------------------------- */

static void extend_reason(struct fault *fault, const char *text) {
    size_t used = strlen(fault->reason);

    (void)snprintf(fault->reason + used, sizeof fault->reason - used, "; %s",
                   text);
}

/* The caller is already reporting an error, so a failed sync adds nothing. */
static bool undo_append(const struct output *output) {
    if (platform_truncate(output->fd, output->old_size) != 0) {
        return false;
    }
    (void)folder_sync_file(output->fd);
    return true;
}

static bool undo_naming(const struct output *output) {
    bool is_undone =
        output->has_backup
            ? platform_rename(output->spare, output->place) == 0
            : !output->has_replaced && platform_unlink(output->place) == 0;

    if (is_undone) {
        (void)folder_sync(output->place);
    }
    return is_undone;
}

void output_revert(struct output *output, struct fault *fault) {
    if (output->is_appending && !undo_append(output)) {
        extend_reason(fault, "the new rows could not be removed; check the "
                             "file before appending them again");
    }
    if (output->is_named && !undo_naming(output)) {
        extend_reason(fault, output->has_backup
                                 ? "the old file remains in the same directory "
                                   "under a hidden name, .NAME~XXXXXX"
                                 : "the new file was nevertheless created");
    }
    output->is_broken |= output->is_appending || output->is_named;
    output->is_appending = false;
    output->is_named = false;
    output->has_backup = false;
}

/* ---- committing --------------------------------------------------------- */

/* A device or pipe has nothing to sync, and says so with EINVAL or EROFS. */
static bool sync_data(int file) {
    struct platform_status status;

    return folder_sync_file(file) == 0 ||
           (errno == EROFS && platform_fstat(file, &status) == 0 &&
            status.kind != PLATFORM_REGULAR);
}

static int sync_and_close(struct output *output, struct fault *fault) {
    int file = output->fd;

    if (!sync_data(file)) {
        return output_blame(fault, "cannot write");
    }
    /* An append needs a descriptor to undo it if close() fails. */
    if (output->is_appending) {
        file = platform_duplicate(file);
    } else {
        output->fd = -1;
    }
    return file < 0 || platform_close(file) == 0
               ? QRES_OK
               : output_blame(fault, "cannot close");
}

/* Without hard links, as on FAT, there is no backup. */
static int replace_old(struct output *output, struct fault *fault) {
    output->has_backup = !output->skips_backup &&
                         platform_link(output->place, output->spare) == 0;
    output->has_replaced =
        output->has_backup || output->skips_backup || errno != ENOENT;
    return platform_rename(output->temporary, output->place) == 0
               ? QRES_OK
               : output_blame(fault, "cannot rename the temporary file");
}

/* link() refuses a file that has appeared meanwhile; rename() would not. */
static int create_name(const struct output *output, struct fault *fault) {
    if (platform_link(output->temporary, output->place) == 0) {
        (void)platform_unlink(output->temporary);
        return QRES_OK;
    }
    if (errno == EEXIST) {
        return output_refuse(fault);
    }
    return platform_rename(output->temporary, output->place) == 0
               ? QRES_OK
               : output_blame(fault, "cannot rename the temporary file");
}

static void drop_backup(struct output *output) {
    if (output->has_backup) {
        (void)platform_unlink(output->spare);
        output->has_backup = false;
    }
}

static int give_name(struct output *output, struct fault *fault) {
    int result = output->overwrites ? replace_old(output, fault)
                                    : create_name(output, fault);

    if (result != QRES_OK) {
        drop_backup(output);
        return result;
    }
    free(output->temporary);
    output->temporary = NULL;
    output->is_named = true;
    return (output->defers_sync && !output->has_replaced) ||
                   folder_sync(output->place) == 0
               ? QRES_OK
               : output_blame(fault, "cannot sync the parent directory");
}

/*
 * After a failed write or sync the bytes are gone, and Linux reports a failed
 * sync only once. A second attempt would succeed with a hole in the file.
 */
int output_sync(struct output *output, struct fault *fault) {
    int result;

    if (output->is_broken) {
        fault->is_output = fault->is_output || fault->result == QRES_OK;
        return fault_set(fault, QRES_E_IO,
                         "an earlier write failed; write the file again");
    }
    result = output_flush(output, fault);
    if (result == QRES_OK && NATIVE_ONLY(output->fd > PLATFORM_STDERR)) {
        if (output->temporary != NULL) {
            permissions_give(&output->permissions, output->fd, output->spare);
        }
        result = sync_and_close(output, fault);
        output->is_broken = result != QRES_OK;
    }
    return result;
}

int output_commit(struct output *output, struct fault *fault) {
    int result;

    if (output->in_memory) {
        return QRES_OK;
    }
    result = output_sync(output, fault);
    if (result == QRES_OK && NATIVE_ONLY(output->temporary != NULL)) {
        result = give_name(output, fault);
    }
    output->is_committed = result == QRES_OK;
    if (NATIVE_ONLY(result != QRES_OK)) {
        output_revert(output, fault);
    }
    return result;
}

int output_stage(struct output *output, char **temporary, struct fault *fault) {
    int file = output->fd;

    if (output->is_broken || output->temporary == NULL) {
        return fault_set(fault, QRES_E_IO,
                         "not a regular file, or an earlier write failed");
    }
    RETURN_IF_ERROR(output_flush(output, fault));
    permissions_give(&output->permissions, file, output->spare);
    output->fd = -1;
    if (platform_close(file) != 0) {
        return output_blame(fault, "cannot close");
    }
    *temporary = output->temporary;
    output->temporary = NULL;
    return QRES_OK;
}

/* ---- closing ------------------------------------------------------------ */

void output_close(struct output *output) {
    if (NATIVE_ONLY(output->is_appending) && !output->is_committed) {
        (void)undo_append(output);
    }
    output->is_appending = false;
    output->is_named = false;
    drop_backup(output);
    if (output->fd > PLATFORM_STDERR) {
        (void)platform_close(output->fd);
        output->fd = -1;
    }
    if (output->temporary != NULL) {
        (void)platform_unlink(output->temporary);
        free(output->temporary);
        output->temporary = NULL;
    }
    free(output->spare);
    output->spare = NULL;
    free(output->place);
    output->place = NULL;
    free(output->held);
    output->held = NULL;
    free(output->memory);
    output->memory = NULL;
}

int output_finish(struct output *output, int result, struct fault *fault) {
    if (result == QRES_OK) {
        result = output_commit(output, fault);
    } else {
        output_revert(output, fault);
    }
    output_close(output);
    return result;
}
