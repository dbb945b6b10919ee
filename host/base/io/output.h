/*
 * output.h: writes bytes to files, pipes and memory.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_OUTPUT_H
#define QRES_HOST_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_platform.h"
#include "qres/base.h"

struct fault;
struct input;

/* ==== Permissions (permissions.c) ========================================= */

/*
 * Who may read what is written, and how old it says it is. A file made from
 * others is open to nobody who could not read all of them, nor the file that it
 * replaces.
 */

struct permissions {
    uint32_t mode; /* without an owner, the umask is still to be applied */
    uint32_t owner;
    uint32_t group;
    bool has_owner;
    bool has_time;
    struct platform_time time; /* of the last change */
};

/* As files are that come from nowhere. */
void permissions_init(struct permissions *permissions);
/* Only what `status` allows, too; the owner is that of the last one. */
void permissions_limit(struct permissions *permissions,
                       const struct platform_status *status);
/* Others may not even read it. */
void permissions_hide(struct permissions *permissions);
/* The same for an open file, which an earlier version may have left open to
 * all. If it was, that is a change of the file (st_ctime). */
void permissions_hide_file(int file);
/*
 * Gives them to an open file, as far as the system lets us. `spare_path` is an
 * unused name in the same directory, where a file may be created and deleted.
 */
void permissions_give(const struct permissions *permissions, int file,
                      const char *spare_path);

/* ==== Output (output.c) =================================================== */

/*
 * Bytes to a file, a pipe or memory. A file under its final name is always
 * whole: output goes to a temporary file beside it, which is renamed when all
 * is written.
 */

/* Takes all bytes; not 0 ends the work. Runs in the application's locale. */
typedef int output_sink(void *context, const void *bytes, size_t size);

struct output {
    const char *name;
    char *temporary; /* to be renamed; or NULL */
    char *spare;     /* a second temporary name; or NULL */
    char *place;     /* what it is renamed to: `name` behind its links */
    struct permissions permissions; /* of a file with a name */
    uint8_t *memory;                /* of output_memory, [size] */
    size_t memory_room;
    output_sink *sink; /* of output_call; or NULL */
    void *context;
    uint8_t *held; /* not yet written */
    size_t held_size;
    int fd;
    bool in_memory;
    bool is_scratch;
    bool overwrites;
    bool is_terminal;
    bool is_appending; /* opened by output_append and not yet reverted */
    bool is_broken;    /* a write or sync failed: it cannot be committed */
    bool is_committed;
    bool is_named;     /* the new file is at `place` */
    bool has_backup;   /* the file that it replaced is at `spare` */
    bool has_replaced; /* there was such a file */
    /* Set by the caller: never link or restore the old file, either of which
     * changes its st_ctime. A failed commit may then leave the new file. */
    bool skips_backup;
    /* Set by the caller, who syncs the directory unless a file was replaced. */
    bool defers_sync;
    uint64_t old_size; /* of the file that is appended to */
    uint64_t size;     /* bytes so far */
    uint64_t sent;     /* of them on their way to the disk */
};

/*
 * "-" is standard output. `force`: an existing file may be replaced; what a
 * symbolic link leads to is, and the link stays.
 */
int output_open(struct output *output, const char *path, bool force,
                struct fault *fault);
/*
 * What is written holds what `input` has: it is for the same people only.
 * `is_dated`: it is as old, too. Pipes have and get neither.
 */
void output_like(struct output *output, const struct input *input,
                 bool is_dated);
/* At the end of an existing file, which is first cut to `size` bytes. */
int output_append(struct output *output, const char *path, uint64_t size,
                  struct fault *fault);
void output_memory(struct output *output);
/* To a function, by the piece. */
int output_call(struct output *output, output_sink *sink, void *context,
                struct fault *fault);
/* Without a name, gone when it is closed; output_reread() makes it an input,
 * which ends with the output and is not closed. */
int output_scratch(struct output *output, struct fault *fault);
int output_reread(struct output *output, struct input *input,
                  struct fault *fault);
/* All that comes from a pipe, in a temporary file: `whole` can seek. */
int output_keep(struct output *output, struct input *pipe, struct input *whole,
                struct fault *fault);
/*
 * Where the next `size` bytes go if the output is memory: for who fills them in
 * and then writes them from there. Else, or without memory, NULL.
 */
uint8_t *output_room(struct output *output, size_t size);
int output_write(struct output *output, const void *bytes, size_t size,
                 struct fault *fault);
int output_print(struct output *output, struct fault *fault, const char *format,
                 ...) PRINTF_LIKE(3, 4);
/* Takes back all behind the first `size` bytes, where nobody has seen them. */
bool output_can_restart(const struct output *output);
int output_restart(struct output *output, uint64_t size, struct fault *fault);
/*
 * Syncs the data, gives a new file its final name and syncs the directory.
 * After an error the path has its old content, or no file if it had none. An
 * output whose write or sync has failed once can never be committed.
 */
int output_commit(struct output *output, struct fault *fault);
/* Optional, after the last write to a new file: syncs it before its commit. */
int output_sync(struct output *output, struct fault *fault);
/*
 * Instead of a commit: closes a new file without a sync. The caller syncs and
 * renames or else removes the file at `*temporary`, and frees that path.
 */
int output_stage(struct output *output, char **temporary, struct fault *fault);
/*
 * Undoes an append or a commit, until output_close. If that is impossible, it
 * adds to the reason in `fault` that the file has changed.
 */
void output_revert(struct output *output, struct fault *fault);
/* Frees the output; what was not committed is discarded. */
void output_close(struct output *output);
/*
 * Both, where `result` is that of all that was written: 0, or the first thing
 * that failed, and then there is no file.
 */
int output_finish(struct output *output, int result, struct fault *fault);

/*
 * A template for mkstemp or mkdtemp: ".NAME.XXXXXX" in the directory of `path`,
 * with a long NAME shortened. The caller frees it; NULL if out of memory.
 */
char *output_temporary_name(const char *path);

/* Like output_open, but marks the temporary names for output_sweep. */
int output_open_marked(struct output *output, const char *path, bool force,
                       struct fault *fault);
/*
 * Removes the marked temporary files of other outputs with the same path, such
 * as those of killed processes. One that is still open fails to commit.
 */
void output_sweep(const struct output *output);
/* Reports that the output exists, and returns QRES_E_EXISTS. */
int output_refuse(struct fault *fault);

#endif
