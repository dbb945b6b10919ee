/*
 * base_platform.h: the operating system services of the library and file
 * commands.
 *
 * Module: base/platform. Design: docs/DESIGN.md.
 *
 * The *_posix.c and *_windows.c files implement this interface. Unless a
 * comment says otherwise, a function behaves like its POSIX namesake, is
 * thread-safe, and fails with -1, NULL or false and errno. EBUSY means that
 * another program holds the file open.
 *
 * Paths are UTF-8 on Windows. A descriptor is binary and is not inherited by
 * child processes. Portable code must not pass it to the C library.
 */
#ifndef QRES_PLATFORM_H
#define QRES_PLATFORM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

/* MinGW's GCC would check formats against Microsoft's pre-C99 printf. */
#if defined(__MINGW32__) && !defined(__clang__)
#define PRINTF_LIKE(at, first) __attribute__((format(gnu_printf, at, first)))
#elif defined(__GNUC__)
#define PRINTF_LIKE(at, first) __attribute__((format(printf, at, first)))
#else
#define PRINTF_LIKE(at, first)
#endif

/* Like strerror. */
const char *platform_error_text(int error);

/* ---- paths -------------------------------------------------------------- */

/* '/' separates directories everywhere, and '\\' does on Windows. */
bool platform_is_separator(char c);
/* The length of a leading "/", "C:\", "C:" or "\\server\share\"; or 0. */
size_t platform_root_size(const char *path);
/* The part of `path` after its root and its last separator. */
const char *platform_base_name(const char *path);
/* Replaces every separator by '/'. Returns `path`, which may be NULL. */
char *platform_use_slashes(char *path);
/* The length from which a path is too long, whatever its components are. */
size_t platform_path_limit(void);
/* The quotation mark for a path in a suggested command. */
char platform_shell_quote(void);

/* The caller frees these results. The first two are separated by '/'. */
char *platform_current_directory(void);
char *platform_real_path(const char *path);
/* Follows links in the last component. Windows refuses a dangling link. */
char *platform_follow_links(const char *path);

/* ---- open files --------------------------------------------------------- */

enum { PLATFORM_STDIN, PLATFORM_STDOUT, PLATFORM_STDERR };

enum {
    PLATFORM_READ = 1,
    PLATFORM_WRITE = 2,
    PLATFORM_READ_WRITE = 3,
    PLATFORM_CREATE = 4,    /* if it does not exist */
    PLATFORM_EXCLUSIVE = 8, /* with CREATE: EEXIST if it exists */
    PLATFORM_PRIVATE = 16,  /* with CREATE: mode 0600 instead of 0666 */
    PLATFORM_NO_FOLLOW = 32 /* do not follow a symbolic link */
};

/* Others may read, write, rename, replace and delete the open file. */
int platform_open(const char *path, unsigned flags);
/* Creates a private file, replacing the XXXXXX at the end of `path`. */
int platform_open_unique(char *path);
/* Creates a file in the temporary directory that vanishes when it is closed. */
int platform_open_scratch(void);
/* The result shares the position and locks, and is never a standard stream. */
int platform_duplicate(int fd);
int platform_close(int fd);

/* These may transfer fewer bytes. The last two keep the file's position. */
ptrdiff_t platform_read(int fd, void *out, size_t size);
ptrdiff_t platform_write(int fd, const void *bytes, size_t size);
ptrdiff_t platform_read_at(int fd, void *out, size_t size, uint64_t offset);
ptrdiff_t platform_write_at(int fd, const void *bytes, size_t size,
                            uint64_t offset);
/* `origin` is SEEK_SET, SEEK_CUR or SEEK_END. Returns the new position. */
int64_t platform_seek(int fd, int64_t offset, int origin);
int platform_truncate(int fd, uint64_t size);
/* False for the null device. */
bool platform_is_terminal(int fd);

/*
 * After a failed PLATFORM_READ or PLATFORM_WRITE: whether to repeat it. Waits
 * until a non-blocking descriptor is ready: clearing O_NONBLOCK would also
 * affect the process that the descriptor was inherited from.
 */
bool platform_await_retry(int fd, unsigned direction);
/* Call before each read of a pipe: false once `stop` has been signalled. */
bool platform_await_input(int fd, int stop);

/* ---- durability and hints ----------------------------------------------- */

/*
 * These also flush the drive's cache. Windows requires a descriptor that is
 * open for writing. EINVAL: the file cannot be synced.
 */
int platform_sync(int fd);
int platform_sync_data(int fd);
/*
 * Makes the names in a directory durable. Succeeds if the system, the file
 * system or the directory's permissions do not allow a sync.
 */
int platform_sync_directory(const char *path);

/* Starts writing a range that will be synced later. */
void platform_hint_writeback(int fd, uint64_t offset, uint64_t size);
void platform_hint_random_reads(int fd);
/* Reduces page faults in a large buffer, or NULL, that will be filled. */
void platform_hint_huge_pages(void *buffer, size_t size);
/* Maps all pages of a buffer at once, which is faster than a fault for each. */
void platform_hint_filling(void *buffer, size_t size);
/* Lets the system discard its contents if memory is short; false: it cannot. */
bool platform_hint_unused(void *buffer, size_t size);

/* ---- locks -------------------------------------------------------------- */

/*
 * Locks are advisory and end when the descriptor is closed. EAGAIN means that
 * the lock is taken. Released programs use both flock and fcntl locks, which do
 * not exclude each other, so each file must keep its kind. On an SMB share,
 * an exclusive lock of a writable descriptor covers none of the data.
 */
enum platform_lock {
    PLATFORM_LOCK_WAIT,       /* flock, exclusive */
    PLATFORM_LOCK_TRY,        /* flock, exclusive */
    PLATFORM_LOCK_TRY_SHARED, /* flock */
    PLATFORM_LOCK_TRY_RECORD  /* fcntl, exclusive */
};

int platform_lock(int fd, enum platform_lock kind);
/* Returns a descriptor that may only be closed. `kind` is WAIT or TRY. */
int platform_lock_directory(const char *path, enum platform_lock kind);

/* ---- file status -------------------------------------------------------- */

enum platform_kind {
    PLATFORM_ABSENT,
    PLATFORM_REGULAR,
    PLATFORM_DIRECTORY,
    PLATFORM_LINK,
    PLATFORM_SPECIAL /* a pipe or device */
};

struct platform_time {
    int64_t seconds; /* since 1970 */
    uint32_t nanoseconds;
};

struct platform_status {
    enum platform_kind kind;
    uint32_t mode; /* permission bits; 0600 or 0400 on Windows */
    uint32_t owner;
    uint32_t group;
    uint64_t size;
    uint64_t device;
    uint64_t inode; /* 0 if the file system has no identifiers */
    uint64_t link_count;
    struct platform_time modified;
    struct platform_time changed; /* the content or the status */
};

/* These zero `status` on failure. */
int platform_stat(const char *path, struct platform_status *status);
int platform_lstat(const char *path, struct platform_status *status);
int platform_fstat(int fd, struct platform_status *status);
bool platform_exists(const char *path);
bool platform_is_writable(const char *path);

static inline bool platform_is_same_file(const struct platform_status *a,
                                         const struct platform_status *b) {
    return a->inode != 0 && a->inode == b->inode && a->device == b->device;
}

#define PLATFORM_KEEP_ID UINT32_MAX

/* No effect on Windows, where files inherit their directory's access list. */
int platform_set_owner(int fd, uint32_t owner, uint32_t group);
int platform_set_mode(int fd, uint32_t mode);
/* Reads the umask without changing it; false where that is impossible. */
bool platform_get_umask(uint32_t *mask);
/* Sets both times. Windows requires a descriptor that is open for writing. */
int platform_set_time(int fd, struct platform_time time);

/* ---- names and directories ---------------------------------------------- */

/* Replaces `to`. After a failure, both files are unchanged. */
int platform_rename(const char *from, const char *to);
int platform_link(const char *from, const char *to);
int platform_unlink(const char *path);
int platform_mkdir(const char *path, uint32_t mode);
int platform_rmdir(const char *path);

/*
 * For "Directory listing" in directories.h, which sorts the names. A listing
 * belongs to one thread.
 */
struct platform_listing;

struct platform_listing *platform_listing_open(const char *path);
/* May return "." and "..". NULL with errno 0 is the end. */
const char *platform_listing_next(struct platform_listing *listing);
int platform_listing_stat(struct platform_listing *listing, const char *name,
                          struct platform_status *status);
int platform_listing_unlink(struct platform_listing *listing, const char *name);
void platform_listing_close(struct platform_listing *listing);

/*
 * Calls `add` for each path that matches `pattern` below the literal
 * `directory`, or "" for the current one, in no particular order.
 *
 * Any component may contain *, ? and [...], which do not match a leading dot.
 * A trailing separator selects directories and is kept. Windows ignores case
 * and has no escape character; "[[]" matches a bracket everywhere.
 *
 * Succeeds without a match. EIO: a directory is unreadable; ENAMETOOLONG;
 * ENOMEM, also if `add` returns a value other than 0.
 */
int platform_glob(const char *directory, const char *pattern,
                  int (*add)(void *context, const char *path), void *context);

/* ---- threads ------------------------------------------------------------ */

/* Storage for the system's objects, which must not move while in use. */
struct platform_mutex {
    uint64_t opaque[8];
};
struct platform_condition {
    uint64_t opaque[6];
};
struct platform_thread {
    uint64_t opaque[3];
};

/* Returns false if no thread is available, as always in WebAssembly. */
bool platform_thread_start(struct platform_thread *thread,
                           void *(*run)(void *context), void *context);
void platform_thread_join(struct platform_thread *thread);
/* At least 1. */
uint32_t platform_processor_count(void);

/* Mutexes are not recursive. */
void platform_mutex_init(struct platform_mutex *mutex);
void platform_mutex_destroy(struct platform_mutex *mutex);
void platform_mutex_lock(struct platform_mutex *mutex);
void platform_mutex_unlock(struct platform_mutex *mutex);
/* One mutex that is always initialised, for the static data of a binding. */
struct platform_mutex *platform_static_mutex(void);

void platform_condition_init(struct platform_condition *condition);
void platform_condition_destroy(struct platform_condition *condition);
void platform_condition_wait(struct platform_condition *condition,
                             struct platform_mutex *mutex);
void platform_condition_signal(struct platform_condition *condition);
void platform_condition_broadcast(struct platform_condition *condition);

/* ---- the process -------------------------------------------------------- */

/* For wall_clock.h. */
int64_t platform_real_time_us(void);
uint64_t platform_monotonic_us(void);
/* A signal may end the sleep early. */
void platform_sleep_ms(uint32_t duration_ms);
/* Like gmtime_r, also before 1970. False if the year overflows. */
bool platform_split_time(int64_t seconds, struct tm *date);

/* The CPU time of the calling thread. */
uint64_t platform_thread_cpu_us(void);
/* At most 256 bytes from the system's secure generator. */
int platform_random(void *out, size_t size);
uint32_t platform_process_id(void);
/* NULL if unset. "HOME" falls back to USERPROFILE on Windows. */
const char *platform_getenv(const char *name);

/* ---- locales and character sets ----------------------------------------- */

struct platform_locale {
    void *before;
    int mode;
};

/*
 * For c_locale.h: selects the C locale for this thread, and undoes that.
 */
void platform_locale_enter(struct platform_locale *saved);
void platform_locale_leave(const struct platform_locale *saved);

/* Converts between UTF-8 and another character set, on one thread. */
struct platform_converter;

/* `name` is spelled as for iconv. NULL if the system lacks the table. */
struct platform_converter *platform_converter_open(const char *name,
                                                   bool to_utf8);
/*
 * Converts a prefix of *text and advances it. *out_size is the capacity of
 * `out`, at least 64, and then its length. Returns true if `out` is full, and
 * false at the end or before a sequence that cannot be converted.
 */
bool platform_convert(struct platform_converter *converter,
                      const uint8_t **text, size_t *size, char *out,
                      size_t *out_size);
/* Accepts NULL. */
void platform_converter_close(struct platform_converter *converter);

/* ---- the program (program_posix.c, program_windows.c) ------------------- */

/*
 * These functions change process-wide state, so they are not part of the
 * libraries. Call them on the main thread.
 */

/*
 * Call this first in main(). Afterwards the standard streams are binary and
 * blocking, no file can take the place of a closed one, and exceeding the file
 * size limit is a write error. A closed output pipe ends the program silently.
 *
 * On Windows, it also converts the arguments to UTF-8, and the console accepts
 * UTF-8 and escape sequences until the program ends. stdout and stderr are
 * fully buffered there, so flush each message.
 */
void platform_program_start(int *argc, const char ***argv);

/*
 * Makes stdout and stderr wait when another process has made their descriptors
 * non-blocking. Part of platform_program_start.
 */
void platform_block_streams(void);

/* False on Windows, where programs expand * and ? themselves. */
bool platform_shell_expands_patterns(void);
/* False if any output to stdout has been lost. */
bool platform_flush_stdout(void);
/* Discards buffered and future output to stdout. */
void platform_discard_stdout(void);
/* From now on, a closed output pipe is a write error like any other. */
void platform_ignore_closed_pipes(void);
/* The terminal columns of a printable code point: 0, 1 or 2. */
int platform_character_width(uint32_t code);
/* The process's CPU time; elapsed time on Windows, which counts 16 ms ticks. */
double platform_benchmark_seconds(void);

/*
 * From now on, the first two interrupts only signal the returned descriptor,
 * for platform_await_input. Returns 0 on failure.
 */
int platform_catch_interrupts(void);
bool platform_was_interrupted(void);

#endif
