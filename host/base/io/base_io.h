/*
 * base_io.h: errors, input and output, state files, clocks and threads.
 *
 * Module: base/io. Most functions of host/ report errors in a struct fault,
 * read from a struct input and write to a struct output.
 */
#ifndef QRES_HOST_BASE_IO_H
#define QRES_HOST_BASE_IO_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

#include "base_collections.h"
#include "base_platform.h"
#include "qres/base.h"
#include "qres/file.h"

/* ==== Errors (fault.c) ==================================================== */

/*
 * What went wrong, and where. The deepest function that knows the reason writes
 * it down; whoever knows the file's name says it.
 */

struct fault {
    int result; /* QRES_E_*; 0: none */
    bool has_offset;
    bool is_output;  /* of the file written, not the one read */
    uint64_t offset; /* in the file, bytes */
    char reason[200];
};

/*
 * Returns the result of `call` from the current function unless it is QRES_OK.
 * Use it only where the function has nothing to release. clang-tidy counts its
 * blocks towards the limit on nesting, so the `if` has none.
 */
#define RETURN_IF_ERROR(call)                                                  \
    do {                                                                       \
        int call_result_ = (call);                                             \
        if (call_result_ != QRES_OK)                                           \
            return call_result_;                                               \
    } while (0)

/*
 * Both return `result`, and keep what was written down before. The reason for
 * QRES_E_MEMORY is always "out of memory".
 */
int fault_set(struct fault *fault, int result, const char *format, ...)
    PRINTF_LIKE(3, 4);
int fault_at(struct fault *fault, int result, uint64_t offset,
             const char *format, ...) PRINTF_LIKE(4, 5);
/* Records that an allocation failed, and returns QRES_E_MEMORY. */
static inline int fault_memory(struct fault *fault) {
    (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
    return QRES_E_MEMORY;
}
/* Records a bare result code, if it is an error, with its standard text. */
int fault_code(struct fault *fault, int result);
/*
 * Looks at the first QRES_MAGIC_SIZE bytes of a file: 0, or what is wrong: its
 * version by name, or `otherwise` ("is no .qres file").
 */
int fault_magic(struct fault *fault, const uint8_t *magic,
                const char *otherwise);
/* Whether a file or its data can cause it; else the caller or memory does. */
bool fault_is_outside(int result);
/* QRES_E_IO (or _EXISTS, _FOUND, _MEMORY) from errno: "cannot open: ...". */
int fault_system(struct fault *fault, const char *action);
/* Likewise, but says so if a missing `path` looks like a URL. */
int fault_path(struct fault *fault, const char *action, const char *path);

/*
 * Returns the text to print after a reason that names no remedy, or "".
 * `corrupt` and `truncated` are the caller's advice for a damaged .qres file;
 * like the result, each starts with "; ".
 */
const char *fault_remedy(const struct fault *fault, const char *corrupt,
                         const char *truncated);
/* The advice for callers of the library, who may not have the qres command. */
#define FAULT_SEE_MANUAL "; see \"Recover a damaged file\" in the manual"

/* ==== Input (input.c) ===================================================== */

/* Bytes from a file, a pipe, memory or a function. */

/* Gives bytes from `offset` on, as input_read_at does. */
typedef int input_source(void *context, uint64_t offset, void *out, size_t size,
                         size_t *got, struct fault *fault);

#define INPUT_PEEK_MAX 10

struct input {
    const char *name;      /* as messages say it */
    const uint8_t *memory; /* instead of a file; or NULL */
    input_source *source;  /* the same, called with `context` */
    void *context;
    void (*release)(void *context); /* at the end; or NULL */
    const char
        *encoding; /* of the table in a .qres file, by the user; or NULL */
    int fd;
    int stop; /* of a pipe: another one, readable when it is to end; 0: none */
    bool can_seek;
    bool is_unpacked; /* gzip: see input_unpack */
    uint64_t size;    /* if can_seek */
    uint64_t offset;  /* of the next byte */
    uint8_t held_size;
    uint8_t held[INPUT_PEEK_MAX]; /* of a pipe, looked at and not yet read */
};

/* "-" is standard input. Directories are refused. */
int input_open(struct input *input, const char *path, struct fault *fault);
void input_memory(struct input *input, const uint8_t *bytes, size_t size);
/* Fills `out` unless the end comes first. */
int input_read(struct input *input, void *out, size_t size, size_t *got,
               struct fault *fault);
/* The next bytes, INPUT_PEEK_MAX of them or all, which stay to be read. */
int input_peek(struct input *input, uint8_t *out, size_t *got,
               struct fault *fault);
/* The same from `offset` on; needs can_seek, leaves the position alone. */
int input_read_at(const struct input *input, uint64_t offset, void *out,
                  size_t size, size_t *got, struct fault *fault);
void input_seek(struct input *input, uint64_t offset);
void input_close(struct input *input);
/* All bytes that come, or those of a file; to be freed. */
int input_take_all(struct input *input, uint8_t **bytes, size_t *size,
                   struct fault *fault);
int input_read_all(const char *path, uint8_t **bytes, size_t *size,
                   struct fault *fault);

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

/* ==== Base64 (base64.c) =================================================== */

/* The standard base64 alphabet of RFC 4648, without padding. */

#define BASE64_ENCODED_SIZE(size) (((size)*4 + 2) / 3)
#define BASE64_DECODED_SIZE(size) ((size)*3 / 4)

/* Writes BASE64_ENCODED_SIZE(bytes.size) digits. */
void base64_encode(struct qres_cell bytes, uint8_t *out);

/*
 * Writes BASE64_DECODED_SIZE(digits.size) bytes. Returns false if a character
 * is not a digit or the last byte is incomplete.
 */
bool base64_decode(struct qres_cell digits, uint8_t *out);

/* ==== C locale (c_locale.c) =============================================== */

/*
 * Runs library code in the C locale. strtod, printf, strcasecmp and <ctype.h>
 * depend on the thread's locale. Every public function and every thread of the
 * library therefore selects the C locale for its own thread, and restores the
 * application's locale around callbacks. Other threads are not affected.
 */

struct c_locale {
    bool is_outermost;
    struct platform_locale saved;
};

/* Scopes may nest; each one ends on the thread that began it. */
void c_locale_enter(struct c_locale *scope);
void c_locale_leave(struct c_locale *scope);

/*
 * Restores the application's locale for a callback. Pass the result, which is
 * NULL outside any scope, to c_locale_resume after the callback.
 */
struct c_locale *c_locale_suspend(void);
void c_locale_resume(struct c_locale *scope);

/* ==== State file (state_file.c) =========================================== */

/*
 * Reads, replaces and locks the small files of a recorder. Missing directories
 * are created, and errors name the file.
 */

/* More than the system accepts, so a truncated path names no file. */
#define STATE_PATH_SIZE 4608
/* Formats a path, which is valid until the end of the enclosing block. */
#define STATE_PATH(...) state_path((char[STATE_PATH_SIZE]){0}, __VA_ARGS__)
char *state_path(char *out, const char *format, ...) PRINTF_LIKE(2, 3);

/*
 * Fills an empty buffer, and puts a NUL byte after its end. `data` stays NULL
 * after an error and if the file is missing, which is not an error.
 */
int state_file_read(const char *path, struct qres_buffer *text,
                    struct fault *fault);
/*
 * Terminates and returns the line at `*at` of such a buffer; NULL at the end.
 * `*at` exceeds the size afterwards if the line had no line feed.
 */
char *state_file_line(const struct qres_buffer *text, size_t *at);
/* Appends formatted text. Returns 0 or QRES_E_MEMORY. */
int state_file_print(struct qres_buffer *text, const char *format, ...)
    PRINTF_LIKE(2, 3);

/*
 * Durably writes after the first `kept_size` bytes. With 0, it replaces the
 * file atomically, and an error leaves either the old or the new one.
 */
int state_file_write(const char *path, uint64_t kept_size,
                     struct qres_cell bytes, struct fault *fault);
/*
 * Replaces a file that may be lost in a power failure, without a sync. A `mode`
 * other than 0 overrides the umask.
 */
int state_file_cache(const char *path, struct qres_cell bytes, unsigned mode,
                     struct fault *fault);
/* Durably creates an empty file, unless it exists. */
int state_file_mark(const char *path, struct fault *fault);
/* Durably renames a file within its directory. */
int state_file_rename(const char *from, const char *to, struct fault *fault);
/*
 * Creates and locks a file. Returns the descriptor or an error. If another
 * process has the lock, that is QRES_E_STATE with the reason `busy`; without a
 * reason, it waits.
 */
int state_file_lock(const char *path, const char *busy, struct fault *fault);

/* ==== Checked file (checked_file.c) ======================================= */

/* State files that end with a checksum. Spec: spec/database_catalog.md. */

/* Appends the checksum line. Returns 0 or QRES_E_MEMORY. */
int checked_file_seal(struct qres_buffer *text);
/* Removes the checksum line. False if it does not match. */
bool checked_file_unseal(struct qres_cell *text);

/*
 * As state_file_read(), but keeps only the payload after `magic`. A damaged
 * file yields QRES_E_DATA and leaves `fault` unchanged.
 */
int checked_file_read(const char *path, const char *magic,
                      struct qres_buffer *payload, struct fault *fault);
/* Replaces the file atomically and durably. */
int checked_file_write(const char *path, const char *magic,
                       struct qres_cell payload, struct fault *fault);

/* ==== Checked lines (checked_lines.c) ===================================== */

/*
 * A state file whose lines have a checksum each. Spec: spec/damage.md 1. It
 * suits lists whose intact entries stay useful when others are damaged.
 */

/*
 * Appends the intact lines of a buffer from state_file_read(), which it
 * modifies. Returns 0, QRES_E_MEMORY, or QRES_E_CHECKSUM if it skipped any.
 */
int checked_lines_parse(const struct qres_buffer *text,
                        struct string_array *lines);
/* The same for a file, with its errors. A missing file has no lines. */
int checked_lines_read(const char *path, struct string_array *lines,
                       struct fault *fault);
/* Replaces the file atomically, or removes it if there are no lines. */
int checked_lines_write(const char *path, const struct string_array *lines,
                        bool is_durable, struct fault *fault);
/* Durably overwrites a longer file in place, which needs no free space. */
bool checked_lines_shrink(const char *path, const struct string_array *lines);

/* ==== Directory listing (dir_list.c) ====================================== */

/*
 * Lists a directory.
 *
 *     struct dir_list files;
 *     const char *name;
 *
 *     if (!dir_list_open(&files, path)) {
 *         return fault_system(fault, "cannot list the files");
 *     }
 *     while ((name = dir_list_next(&files)) != NULL) {
 *         ...
 *     }
 *     dir_list_close(&files);
 *
 * All names are read first, so a listing is never silently incomplete, and the
 * caller may add and remove files in the loop.
 */

struct dir_list {
    struct string_array names; /* in byte order, without "." and ".." */
    size_t next;
    struct platform_listing *stream; /* or NULL */
};

/*
 * Reads the names. On failure, returns false with errno set, and the directory
 * is empty and need not be closed. A NULL path, the result of a failed
 * allocation, fails with ENOMEM.
 */
bool dir_list_open(struct dir_list *list, const char *path);
void dir_list_close(struct dir_list *list);

/* The next name, or NULL at the end. Names are valid until closing. */
const char *dir_list_next(struct dir_list *list);
/* The same, but skips names that do not end with `suffix`. */
const char *dir_list_next_ending(struct dir_list *list, const char *suffix);

/* Follows symbolic links. Returns false if the file is gone or unreadable. */
bool dir_list_stat(const struct dir_list *list, const char *name,
                   struct platform_status *status);
/* Removes a file if possible. Does not sync the directory. */
void dir_list_remove(const struct dir_list *list, const char *name);

/*
 * Adds the matches of platform_glob to `paths` and sorts it by byte values.
 * Returns 0, QRES_E_MEMORY, QRES_E_LIMIT for a long path, or QRES_E_IO for an
 * unreadable directory.
 */
int path_match(const char *directory, const char *pattern,
               struct string_array *paths);
/* Returns "DIRECTORY/NAME", allocated; NULL without memory. */
char *path_join(const char *directory, const char *name);

/* ==== Directory sync (folder.c) =========================================== */

/*
 * Names that last. A file that was written to the disk is lost with its name
 * where only the file was.
 */

/*
 * Syncs an open file or directory: 0, or -1 and errno. Succeeds if the file
 * system does not support syncing. EROFS is an error: ext4 returns it after a
 * disk error has made the file system read-only.
 */
int folder_sync_file(int file);

/*
 * Writes the folder of `path` to the disk: 0, or -1 and errno. A directory
 * that the process may not read cannot be synced and counts as synced.
 */
int folder_sync(const char *path);
/* The same with the reason; QRES_E_IO. */
int folder_keep(const char *path, struct fault *fault);
/*
 * Creates a directory unless it exists, and syncs its parent: 0, or -1 and
 * errno. A new directory whose name could not be synced is removed again.
 */
int folder_make(const char *path, uint32_t mode);
/*
 * Creates a directory and its parents, durably, and restores `path`. The names
 * of the last `synced_levels` are synced even if they exist: they may come from
 * a run that ended before its sync.
 */
int folder_make_path(char *path, size_t synced_levels, struct fault *fault);
/* Waits to lock the directory of `path`: a descriptor, or -1 and errno. */
int folder_lock(const char *path);
/* Whether `path` still leads to an open file. */
bool folder_has_file(int fd, const char *path);
/* Writes all bytes, or returns false and sets errno. */
bool file_write_at(int fd, const uint8_t *bytes, size_t size, uint64_t offset);

/* ==== Foreign format (foreign_format.c) =================================== */

/*
 * Recognises file formats that another program must convert. A fault's reason
 * is too short for paths, so its commands contain the placeholders IN, IN.xlsx,
 * DIR, OUT.qres and OUT.csv. The code that prints the reason replaces them with
 * foreign_name_files.
 */

/*
 * Examines an input that is at its start.
 *
 *   code  in  QRES_E_ARG where --type is an alternative; otherwise any error
 *
 * Returns `code` with advice for a known format, in which case bytes of a pipe
 * may have been consumed; a read error; or 0 with the input unchanged.
 */
int foreign_refuse(struct input *input, int code, struct fault *fault);

/* Changes the advice of foreign_refuse for commands that accept only text. */
void foreign_advise_csv(struct fault *fault);

/* Advice if a file named .xls contains HTML or XML; otherwise NULL. */
const char *foreign_markup_advice(const struct input *input);

/*
 * Advice if the name `output` promises a format that only Python writes;
 * otherwise NULL.
 */
const char *foreign_output_advice(const char *output);

/*
 * Replaces the placeholders in the advice above with paths, quoted for a shell.
 *
 *   input   in   the path for IN
 *   output  in   the path for OUT.qres; NULL: derived from `input`
 *   out     out  [size]
 *
 * Returns `out`, or `reason` itself if it is another text, `input` is not a
 * path or the result does not fit.
 */
#define FOREIGN_ADVICE_SIZE 8192
const char *foreign_name_files(const char *reason, const char *input,
                               const char *output, char *out, size_t size);

/* ==== Native only ========================================================= */

/*
 * Keeps unreachable code out of the WebAssembly modules. The JavaScript API has
 * no files, threads, appends, text options, row selections or notices. The
 * linker cannot prove that, because these depend on the fields of structs.
 */

/*
 * NATIVE_ONLY marks a condition that is false, or without a visible effect, in
 * WebAssembly. NATIVE_FUNCTION marks a callback that is never called there.
 */
#ifdef __wasm__
#define NATIVE_ONLY(condition) (0 && (condition))
#define NATIVE_FUNCTION(name)  (0 ? (name) : NULL)
#else
#define NATIVE_ONLY(condition) (condition)
#define NATIVE_FUNCTION(name)  (name)
#endif

/* ==== Compressed input (packed_input.c) =================================== */

/*
 * Inputs that another program has packed. gzip is read as what is in it; of
 * other formats the reader is told by which program they are unpacked.
 */

/*
 * Looks at the first bytes of an input that is at its start. A gzip file turns
 * into its text: it is read once to the end, which finds damage and its size,
 * and can then seek; a pipe is read as it comes. The formats of
 * "Foreign format" give QRES_E_ARG; everything else is left as it is.
 */
int input_unpack(struct input *input, struct fault *fault);

/* ==== Progress (progress.c) =============================================== */

/* Whoever waits for a long job hears of it and can end it. */

struct progress {
    /* Not 0 ends the job, which then returns QRES_E_CANCEL. NULL: nobody. */
    int (*call)(void *context, uint64_t done, uint64_t total);
    void *context;
};

int progress_tell(const struct progress *progress, uint64_t done,
                  uint64_t total, struct fault *fault);

/* ==== Row queue (row_queue.c) ============================================= */

/*
 * A priority queue of rows by time, in bounded memory. Rows over the budget go
 * to a temporary file as sorted runs, each of which needs a read buffer of 16
 * KiB. Rows that are added in order cost constant time.
 */

#define ROW_QUEUE_BUDGET ((size_t)8 << 20)

/* Rows leave in the order of time, rank and arrival. */
struct queued_row {
    int64_t time_ns;
    uint64_t arrival; /* set by the queue */
    uint32_t rank;
    uint32_t origin; /* for the caller */
    uint32_t size;
    uint32_t place; /* set by the queue */
};

ARRAY_STRUCT(queued_rows, struct queued_row);

/* Zeroed is empty. */
struct row_queue {
    size_t budget; /* bytes; 0: ROW_QUEUE_BUDGET */
    uint64_t arrivals;
    struct queued_rows rows; /* `place` is in `bytes` */
    size_t first;            /* the rows before it have left; 0 in a heap */
    bool is_heap;            /* otherwise they are sorted */
    struct qres_buffer bytes;
    size_t live_size; /* of the rows in memory, with their bytes */
    ARRAY(struct queue_run) runs;
    struct queued_rows heads; /* heap of their first rows; `place` is the run */
    struct output file;
    bool has_file;
};

/* Copies `row.size` bytes. Returns 0, QRES_E_MEMORY or QRES_E_IO. */
int row_queue_add(struct row_queue *queue, struct queued_row row,
                  const uint8_t *bytes, struct fault *fault);
/* The first row or NULL, valid with its `bytes` until the queue changes. */
const struct queued_row *row_queue_peek(const struct row_queue *queue,
                                        const uint8_t **bytes);
/* Removes the first row, which must exist. */
int row_queue_pop(struct row_queue *queue, struct fault *fault);
void row_queue_free(struct row_queue *queue);

/* output_scratch(), with an error that names the remedy. */
int row_queue_scratch(struct output *file, struct fault *fault);

/* ==== Unique names (unique_names.c) ======================================= */

/*
 * Makes names distinct, for fields, JSON keys and labels. A repeated name hides
 * a column in JSON, NumPy refuses it, and Prometheus drops a series whose
 * labels repeat those of another.
 */

/* Each rule is released. The examples number "s", "t", "a", "a". */
enum unique_rule {
    /* "a", "a_2": the second of that name. Fields of qres-files.h. */
    UNIQUE_BY_OCCURRENCE,
    /* "a", "a_3": the index from 0. Labels and JSON of the recorder. */
    UNIQUE_BY_INDEX,
    /* "a_2", "a_3": the same for the first too. JSON Lines and NumPy. */
    UNIQUE_ALL_BY_INDEX
};

/*
 * Appends a suffix to the names that repeat. While the result is taken, an
 * occurrence counts on and an index gets underscores. Returns 0 or
 * QRES_E_MEMORY.
 *
 *   names  in, out  [count]  not terminated
 */
int unique_names_number(struct qres_buffer *names, size_t count,
                        enum unique_rule rule);

/* A list of UTF-8 names; zeroed is empty. */
ARRAY_STRUCT(unique_names, struct qres_buffer);

/*
 * Appends a name; one that is not UTF-8 is decoded as Windows-1252. Both
 * functions return false if memory runs out.
 */
bool unique_names_add(struct unique_names *list, const void *text, size_t size);
/* Call after the last name: applies UNIQUE_BY_INDEX. */
bool unique_names_finish(struct unique_names *list);
void unique_names_free(struct unique_names *list);

/* ==== UTF-8 (utf8.c) ====================================================== */

/* Validates and escapes UTF-8. */

/* Size of the sequence at `at`, or 0 if it is invalid or exceeds `rest`. */
size_t utf8_sequence_size(const uint8_t *at, size_t rest);
/* The size of the complete characters within the first `most` bytes. */
size_t utf8_prefix_size(const uint8_t *text, size_t size, size_t most);
/*
 * Moves up to about `limit` bytes from `rest` to `out`, with \xNN for control
 * characters, backslashes and invalid bytes. Returns 0 or QRES_E_MEMORY.
 */
int utf8_escape(struct qres_buffer *out, struct qres_cell *rest, size_t limit);

/* Writes 1 to 4 bytes, also for a surrogate, and returns their number. */
static inline size_t utf8_encode(uint32_t code, uint8_t *out) {
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t size = 1u + (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

    for (size_t i = size - 1; i != 0; i--) {
        out[i] = (uint8_t)(0x80u | (code & 0x3fu));
        code >>= 6;
    }
    out[0] = (uint8_t)(leads[size] | code);
    return size;
}

/* ==== Safe printing (visible.c) =========================================== */

/*
 * Prints untrusted text so that it cannot control a terminal. Each byte of a
 * control character (C0, DEL or C1) is printed as \xNN. Names, units and cells
 * come from files, so every message and report that quotes them goes through
 * these functions.
 */

/*
 * Like fprintf, but escapes control characters and bytes that are not UTF-8.
 * Only newlines at the end of `format` are printed as they are. If memory runs
 * out, the text is truncated to 1,023 bytes.
 */
void visible_print(FILE *to, const char *format, ...) PRINTF_LIKE(2, 3);
void visible_vprint(FILE *to, const char *format, va_list arguments)
    PRINTF_LIKE(2, 0);

/*
 * The size of the character at the start of a non-empty text if visible_print
 * prints it unchanged, or 0 if it escapes the first byte.
 */
size_t visible_size(const uint8_t *text, size_t size);

/* The state of an escaped stream of table rows; zeroed at first. */
struct visible_rows {
    uint8_t held; /* a last byte whose meaning depends on the next, or 0 */
};

/*
 * Like output_write for the next piece of the stream; an empty piece ends it.
 * Escapes control characters only if `out` is a terminal, and keeps tabs, LF
 * and CRLF.
 */
int visible_rows_write(struct visible_rows *rows, struct output *out,
                       const void *bytes, size_t size, struct fault *fault);

/* ==== Wall clock (wall_clock.c) =========================================== */

/*
 * What time it is, for all programs of one story. It is the time of day, unless
 * $QRES_CLOCK has months pass in seconds, for tests and demonstrations.
 */

/*
 * "REAL,TOLD,SPEED": at the real time REAL, in seconds since 1970, this clock
 * shows TOLD, and it runs SPEED times as fast. A story has one value for all.
 */
#define WALL_CLOCK_NAME "QRES_CLOCK"
#define WALL_CLOCK_WANTED                                                      \
    WALL_CLOCK_NAME " must be REAL,TOLD,SPEED: two Unix times in seconds "     \
                    "and a speed factor from 1 to 1000000"

/*
 * To be called once, before there are threads.
 *
 *   text  in  the value of $QRES_CLOCK; NULL: the time of day
 *
 * Returns 0 if it has another form; then the time of day holds.
 */
int wall_clock_set(const char *text);

#define CLOCK_SET_S INT64_C(347155200) /* 1981; unset clocks start earlier */

uint64_t wall_clock_us(void); /* since 1970 */
int64_t wall_clock_s(void);
/*
 * Converts a reading of the clock to nanoseconds, which overflow in 2262. A
 * later reading maps into 2261, so that rows keep distinct timestamps.
 */
int64_t wall_clock_to_ns(uint64_t now_us);
static inline int64_t wall_clock_ns(void) {
    return wall_clock_to_ns(wall_clock_us());
}
/* The current time in ISO 8601, UTC, with milliseconds. */
void wall_clock_text(char out[40]);

/* For durations: real time from an arbitrary start, whatever $QRES_CLOCK is. */
uint64_t monotonic_us(void);
static inline uint64_t monotonic_ms(void) {
    return monotonic_us() / 1000;
}
static inline double monotonic_s(void) {
    return (double)monotonic_us() / 1e6;
}

enum wall_clock_form {
    WALL_CLOCK_DAY,    /* 2026-12-20 */
    WALL_CLOCK_MINUTE, /* 2026-12-20 10:00 UTC */
    WALL_CLOCK_SECOND  /* 2026-12-20T10:00:00Z */
};

/*
 * Formats seconds since 1970 in UTC. Returns `out`, which is empty if the time
 * is out of range or `size` is too small.
 */
const char *wall_clock_format(int64_t time_s, enum wall_clock_form form,
                              char *out, size_t size);
/* The same, valid until the block ends. `form` is DAY, MINUTE or SECOND. */
#define UTC_TEXT(time_s, form)                                                 \
    wall_clock_format(time_s, WALL_CLOCK_##form, (char[32]){0}, 32)
/* ISO 8601 in UTC, with 1 to 6 decimals of the second, truncated. */
void wall_clock_format_us(uint64_t time_us, int decimals, char out[40]);

/* How often it is as fast as a real one, mostly 1. */
uint32_t wall_clock_speed(void);

/*
 * For how many real milliseconds a timer has to run until `due_us`: at most
 * 1000, as a clock that is set may make all due at once.
 */
uint64_t wall_clock_wait_ms(uint64_t due_us);

/* ==== Windows-1252 (utf8.c) =============================================== */

/*
 * Converts text of unknown encoding to UTF-8. Excel and many data loggers write
 * Windows-1252.
 */

#define WINDOWS_1252_BOUND(size) (3 * (size))

/*
 * Copies text that is valid UTF-8, and decodes any other as Windows-1252. Its
 * five unassigned bytes become the control characters of the same value.
 *
 *   text  in   [size]
 *   out   out  [WINDOWS_1252_BOUND(size)]  not terminated
 *
 * Returns the number of bytes written.
 */
size_t windows_1252_to_utf8(const uint8_t *text, size_t size, uint8_t *out);

/* ==== Producer thread (ahead.c) =========================================== */

/*
 * A thread that makes things for another which uses them. There are a few
 * slots, used in turn: while one is in use the thread fills the next ones. The
 * order is that of one thread alone.
 */

struct qres_ahead;

/* Fills a slot; false: nothing comes behind it. */
typedef bool qres_ahead_make(void *context, uint32_t slot);

/* QRES_E_MEMORY also if the system gives no thread. */
QRES_MUST_CHECK int qres_ahead_open(struct qres_ahead **ahead,
                                    uint32_t slot_count, qres_ahead_make *make,
                                    void *context);
/*
 * The next slot, which is the caller's until the next call. Not to be called
 * again after the last one.
 */
uint32_t qres_ahead_take(struct qres_ahead *ahead);
/* Waits for the slot that is being made, and ends the thread; NULL: nothing. */
void qres_ahead_close(struct qres_ahead *ahead);

/* ==== Thread pool (threads.c) ============================================= */

/*
 * A pool of threads that lends itself to core as a crew. The thread that calls
 * is the pool's first worker, so a pool of one has no thread of its own.
 */

struct qres_threads;

/* Processors that are there for this process, 1..QRES_WORKERS_MAX. */
uint32_t qres_threads_available(void);

/*
 * 1..QRES_WORKERS_MAX workers; fewer if the system gives no more. Returns 0
 * or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_threads_open(struct qres_threads **threads,
                                      uint32_t worker_count);
/* Good until close, for one call of core at a time; NULL: no threads. */
struct qres_crew qres_threads_crew(struct qres_threads *threads);
/*
 * The two halves of the crew's `run`, for a caller who has something else to do
 * meanwhile: between them only the other threads do tasks.
 */
void qres_threads_begin(struct qres_threads *threads, qres_task *task,
                        void *context, uint32_t count);
void qres_threads_end(struct qres_threads *threads);
void qres_threads_close(struct qres_threads *threads);

/* ==== Pipeline (pipeline.c) =============================================== */

/* Pieces that come and go in order, and threads between. */

/* A piece is in a slot from `take` until `give` has returned. */
struct qres_pipeline {
    void *context;
    uint32_t
        slots; /* 1..QRES_PIPELINE_SLOTS_MAX, more than there are workers */
    /* By the calling thread, in order; *more = false: there was no piece. */
    int (*take)(void *context, uint32_t slot, bool *more);
    /* By any thread, for several pieces at a time. */
    void (*work)(void *context, uint32_t slot, uint32_t worker);
    /* By the calling thread, in order. */
    int (*give)(void *context, uint32_t slot);
};
#define QRES_PIPELINE_SLOTS_MAX (2 * QRES_WORKERS_MAX)

/*
 * Until `take` has no more, or the first error: that of a `give`, or of a
 * `take` once all pieces before it were given. `threads` may be NULL.
 */
QRES_MUST_CHECK int qres_pipeline_run(const struct qres_pipeline *pipeline,
                                      struct qres_threads *threads);

/* ==== Prefetch (prefetch.c) =============================================== */

/*
 * Computes numbered items on several threads, ahead of a consumer that takes
 * them in order. Unlike "Pipeline", the consumer keeps control between items.
 * It is worker 0, and computes items instead of waiting for them.
 */

#define PREFETCH_SLOTS(workers) ((workers) > 1 ? 2 * (workers) : 1)

struct prefetch;

struct prefetch_job {
    /* Stores an item in one of PREFETCH_SLOTS(worker_count) slots. */
    void (*compute)(void *context, uint64_t item, uint32_t slot,
                    uint32_t worker);
    void *context;
    uint64_t first;
    uint64_t end;
    uint32_t worker_count; /* 1..QRES_WORKERS_MAX */
};

/* Starts the threads. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int prefetch_open(struct prefetch **prefetch,
                                  const struct prefetch_job *job);
/* Returns the next item's slot, which is the caller's until the next call. */
uint32_t prefetch_take(struct prefetch *prefetch);
/* Waits for the items in progress, and drops the others. Accepts NULL. */
void prefetch_close(struct prefetch *prefetch);

#endif
