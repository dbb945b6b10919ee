/*
 * platform_posix.c: base_platform.h for Linux, macOS, the BSDs and WebAssembly.
 *
 * Module: base/platform.
 */
#if !defined(_GNU_SOURCE)
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): for Linux's calls */
#define _GNU_SOURCE
#endif

#include "base_platform.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <locale.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#if defined(__wasm__) /* wasi-libc lacks these; bindings/wasm defines them */
int mkstemp(char *name);
int fchown(int fd, uid_t owner, gid_t group);
int fchmod(int fd, mode_t mode);
#else
#include <sys/mman.h>
#endif

#if defined(__APPLE__)
#include <xlocale.h> /* older SDKs declare locale_t only here */
#define st_mtim st_mtimespec
#define st_ctim st_ctimespec
#if !defined(F_FULLFSYNC)
#error "durable syncs require F_FULLFSYNC; compile with -D_DARWIN_C_SOURCE"
#endif
#endif

/* These systems have iconv(3) in the C library itself. */
#if (defined(__linux__) || defined(__FreeBSD__)) && !defined(QRES_NO_ICONV)
#include <iconv.h>
#define HAS_ICONV
#endif

#define LINKS_MAX      40
#define PATH_SIZE      4096
#define HUGE_PAGE_SIZE ((size_t)2 << 20)
#define STACK_SIZE_MIN ((size_t)2 << 20)

const char *platform_error_text(int error) {
    return strerror(error);
}

static int fail_with(int error) {
    errno = error;
    return -1;
}

static void close_keeping_errno(int fd) {
    int error = errno;

    (void)close(fd);
    errno = error;
}

/* ---- paths -------------------------------------------------------------- */

bool platform_is_separator(char c) {
    return c == '/';
}

size_t platform_root_size(const char *path) {
    return path[0] == '/';
}

const char *platform_base_name(const char *path) {
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

char *platform_use_slashes(char *path) {
    return path;
}

size_t platform_path_limit(void) {
    return PATH_MAX;
}

char platform_shell_quote(void) {
    return '\'';
}

char *platform_current_directory(void) {
    return getcwd(NULL, 0);
}

#if !defined(__wasm__)
char *platform_real_path(const char *path) {
    return realpath(path, NULL);
}
#endif

char *platform_follow_links(const char *path) {
    char *place = strdup(path);

    for (unsigned i = 0; place != NULL && i < LINKS_MAX; i++) {
        char target[PATH_SIZE];
        ssize_t size = readlink(place, target, sizeof target - 1);
        size_t kept = (size_t)(platform_base_name(place) - place);
        char *next;

        if (size < 0) {
            return place;
        }
        target[size] = '\0';
        kept = target[0] == '/' ? 0 : kept;
        next = malloc(kept + (size_t)size + 1);
        if (next != NULL) {
            memcpy(next, place, kept);
            memcpy(next + kept, target, (size_t)size + 1);
        }
        free(place);
        place = next;
    }
    if (place != NULL) {
        free(place);
        errno = ELOOP;
    }
    return NULL;
}

/* ---- open files --------------------------------------------------------- */

int platform_open(const char *path, unsigned flags) {
    int native = (flags & PLATFORM_WRITE) == 0  ? O_RDONLY
                 : (flags & PLATFORM_READ) == 0 ? O_WRONLY
                                                : O_RDWR;

    native |= (flags & PLATFORM_CREATE) != 0 ? O_CREAT : 0;
    native |= (flags & PLATFORM_EXCLUSIVE) != 0 ? O_EXCL : 0;
    native |= (flags & PLATFORM_NO_FOLLOW) != 0 ? O_NOFOLLOW : 0;
    return open(path, native | O_CLOEXEC,
                (flags & PLATFORM_PRIVATE) != 0 ? 0600 : 0666);
}

int platform_open_unique(char *path) {
    int fd = mkstemp(path);

    if (fd >= 0) {
        (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
    return fd;
}

int platform_open_scratch(void) {
    const char *directory = getenv("TMPDIR");
    char path[PATH_SIZE];
    int fd;

    (void)snprintf(path, sizeof path, "%s/qres.XXXXXX",
                   directory != NULL && *directory != '\0' ? directory
                                                           : "/tmp");
    fd = platform_open_unique(path);
    if (fd >= 0) {
        (void)unlink(path);
    }
    return fd;
}

int platform_duplicate(int fd) {
    return fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

int platform_close(int fd) {
    return close(fd);
}

ptrdiff_t platform_read(int fd, void *out, size_t size) {
    return read(fd, out, size);
}

ptrdiff_t platform_write(int fd, const void *bytes, size_t size) {
    return write(fd, bytes, size);
}

ptrdiff_t platform_read_at(int fd, void *out, size_t size, uint64_t offset) {
    return pread(fd, out, size, (off_t)offset);
}

ptrdiff_t platform_write_at(int fd, const void *bytes, size_t size,
                            uint64_t offset) {
    return pwrite(fd, bytes, size, (off_t)offset);
}

int64_t platform_seek(int fd, int64_t offset, int origin) {
    return lseek(fd, (off_t)offset, origin);
}

int platform_truncate(int fd, uint64_t size) {
    return ftruncate(fd, (off_t)size);
}

bool platform_is_terminal(int fd) {
    return isatty(fd) == 1;
}

bool platform_await_retry(int fd, unsigned direction) {
    struct pollfd ready = {
        .fd = fd, .events = direction == PLATFORM_READ ? POLLIN : POLLOUT};

    if (errno != EAGAIN) {
        return errno == EINTR;
    }
    return poll(&ready, 1, -1) >= 0 || errno == EINTR;
}

bool platform_await_input(int fd, int stop) {
    struct pollfd both[2] = {{.fd = fd, .events = POLLIN},
                             {.fd = stop, .events = POLLIN}};

    while (poll(both, 2, -1) < 0 && errno == EINTR) {
    }
    return both[1].revents == 0;
}

/* ---- durability and hints ----------------------------------------------- */

/* On macOS, fsync leaves the data in the drive's volatile cache. */
int platform_sync(int fd) {
#if defined(F_FULLFSYNC)
    if (fcntl(fd, F_FULLFSYNC) != -1) {
        return 0;
    }
    /*
     * Some file systems and devices lack the request. After any other error, a
     * successful fsync would hide the loss of data.
     */
    if (errno != ENOTSUP && errno != ENOTTY && errno != EINVAL &&
        errno != ENODEV && errno != EBADF) { /* EBADF: also for a pipe */
        return -1;
    }
#endif
    return fsync(fd);
}

int platform_sync_data(int fd) {
#if defined(F_FULLFSYNC)
    return platform_sync(fd);
#else
    return fdatasync(fd);
#endif
}

int platform_sync_directory(const char *path) {
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int result;

    if (fd < 0) {
        return errno == EACCES ? 0 : -1;
    }
    do {
        result = platform_sync(fd);
    } while (result != 0 && errno == EINTR);
    close_keeping_errno(fd);
    return result == 0 || errno == EINVAL || errno == ENOTSUP ? 0 : -1;
}

void platform_hint_writeback(int fd, uint64_t offset, uint64_t size) {
#if defined(__linux__)
    (void)sync_file_range(fd, (off_t)offset, (off_t)size,
                          SYNC_FILE_RANGE_WRITE);
#else
    (void)fd, (void)offset, (void)size;
#endif
}

void platform_hint_random_reads(int fd) {
#if defined(POSIX_FADV_RANDOM)
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
#else
    (void)fd;
#endif
}

void platform_hint_filling(void *buffer, size_t size) {
#if defined(MADV_POPULATE_WRITE)
    size_t skipped = (0 - (uintptr_t)buffer) % (size_t)getpagesize();

    if (size > skipped) {
        (void)madvise((uint8_t *)buffer + skipped, size - skipped,
                      MADV_POPULATE_WRITE);
    }
#else
    (void)buffer, (void)size;
#endif
}

bool platform_hint_unused(void *buffer, size_t size) {
#if defined(MADV_FREE)
    size_t page = (size_t)getpagesize();
    size_t skipped = (0 - (uintptr_t)buffer) % page;

    return size > skipped &&
           madvise((uint8_t *)buffer + skipped, (size - skipped) / page * page,
                   MADV_FREE) == 0;
#else
    (void)buffer, (void)size;
    return false;
#endif
}

void platform_hint_huge_pages(void *buffer, size_t size) {
#if defined(MADV_HUGEPAGE)
    size_t skipped = (0 - (uintptr_t)buffer) % HUGE_PAGE_SIZE;

    if (buffer != NULL && size >= 2 * HUGE_PAGE_SIZE) {
        (void)madvise((uint8_t *)buffer + skipped,
                      (size - skipped) & ~(HUGE_PAGE_SIZE - 1), MADV_HUGEPAGE);
    }
#else
    (void)buffer, (void)size;
#endif
}

/* ---- locks -------------------------------------------------------------- */

/*
 * Locks one byte far beyond the data, because nobody else can read a locked
 * byte on an SMB share. Windows locks the same bytes, and they conflict with
 * the whole-file locks of release 0.7.
 *
 * A traditional record lock belongs to the process: it does not exclude other
 * threads, and closing any descriptor of the file releases it. Linux has locks
 * that belong to the descriptor and conflict with the traditional ones.
 */
static int lock_far_byte(int fd, enum platform_lock kind) {
    bool waits = kind == PLATFORM_LOCK_WAIT;
    struct flock byte = {.l_type = F_WRLCK,
                         .l_whence = SEEK_SET,
                         .l_start = ((off_t)1 << 62) +
                                    (kind == PLATFORM_LOCK_TRY_RECORD),
                         .l_len = 1};

#if defined(F_OFD_SETLK)
    int result = fcntl(fd, waits ? F_OFD_SETLKW : F_OFD_SETLK, &byte);

    if (result == 0 || errno != EINVAL) {
        return result;
    }
#endif
    return fcntl(fd, waits ? F_SETLKW : F_SETLK, &byte);
}

/*
 * Whether flock locks all bytes of this file, as Linux does on SMB and NFS.
 * Elsewhere only flock itself excludes release 0.7. The probe is a shared lock,
 * which disturbs no reader. Returns 1, 0, or -1 if the lock is taken.
 */
static int probe_flock(int fd, int flags) {
#if defined(__linux__)
    struct flock first = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1};
    bool is_byte_lock;

    if (flock(fd, LOCK_SH | flags) != 0) {
        return errno == EAGAIN || errno == EACCES || errno == EINTR ? -1 : 0;
    }
    is_byte_lock = fcntl(fd, F_GETLK, &first) == 0 && first.l_type != F_UNLCK;
    (void)flock(fd, LOCK_UN);
    return is_byte_lock && (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY;
#else
    (void)fd, (void)flags;
    return 0;
#endif
}

static int attempt_lock(int fd, enum platform_lock kind) {
    int flags = kind == PLATFORM_LOCK_WAIT ? 0 : LOCK_NB;
    int probe;

    if (kind == PLATFORM_LOCK_TRY_SHARED) {
        return flock(fd, LOCK_SH | flags);
    }
    probe = kind == PLATFORM_LOCK_TRY_RECORD ? 1 : probe_flock(fd, flags);
    if (probe < 0) {
        return -1;
    }
    return probe > 0 ? lock_far_byte(fd, kind) : flock(fd, LOCK_EX | flags);
}

int platform_lock(int fd, enum platform_lock kind) {
    while (attempt_lock(fd, kind) != 0) {
        if (errno != EINTR) {
            return fail_with(errno == EACCES ? EAGAIN : errno);
        }
    }
    return 0;
}

int platform_lock_directory(const char *path, enum platform_lock kind) {
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0 && platform_lock(fd, kind) != 0) {
        close_keeping_errno(fd);
        return -1;
    }
    return fd;
}

/* ---- file status -------------------------------------------------------- */

static int convert_status(int result, const struct stat *native,
                          struct platform_status *status) {
    if (result != 0) {
        memset(status, 0, sizeof *status);
        return -1;
    }
    *status = (struct platform_status){
        .kind = S_ISREG(native->st_mode)   ? PLATFORM_REGULAR
                : S_ISDIR(native->st_mode) ? PLATFORM_DIRECTORY
                : S_ISLNK(native->st_mode) ? PLATFORM_LINK
                                           : PLATFORM_SPECIAL,
        .mode = native->st_mode & 0777,
        .owner = native->st_uid,
        .group = native->st_gid,
        .size = (uint64_t)native->st_size,
        .device = (uint64_t)native->st_dev,
        .inode = native->st_ino,
        .link_count = native->st_nlink,
        .modified = {native->st_mtim.tv_sec, (uint32_t)native->st_mtim.tv_nsec},
        .changed = {native->st_ctim.tv_sec, (uint32_t)native->st_ctim.tv_nsec}};
    return 0;
}

int platform_stat(const char *path, struct platform_status *status) {
    struct stat native;

    return convert_status(stat(path, &native), &native, status);
}

int platform_lstat(const char *path, struct platform_status *status) {
    struct stat native;

    return convert_status(lstat(path, &native), &native, status);
}

int platform_fstat(int fd, struct platform_status *status) {
    struct stat native;

    return convert_status(fstat(fd, &native), &native, status);
}

bool platform_exists(const char *path) {
    return access(path, F_OK) == 0;
}

bool platform_is_writable(const char *path) {
    return access(path, W_OK) == 0;
}

int platform_set_owner(int fd, uint32_t owner, uint32_t group) {
    return fchown(fd, owner, group);
}

int platform_set_mode(int fd, uint32_t mode) {
    return fchmod(fd, (mode_t)mode);
}

/*
 * umask() can read the mask only by changing it for all threads. Linux also
 * lists it near the top of the status file.
 */
bool platform_get_umask(uint32_t *mask) {
    static const char key[] = "\nUmask:";
    char status[512];
    int fd = open("/proc/thread-self/status", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd >= 0 ? read(fd, status, sizeof status - 1) : 0;
    const char *line;

    if (fd >= 0) {
        (void)close(fd);
    }
    status[size > 0 ? size : 0] = '\0';
    line = strstr(status, key);
    if (line != NULL) {
        *mask = (uint32_t)strtoul(line + sizeof key - 1, NULL, 8);
    }
    return line != NULL;
}

int platform_set_time(int fd, struct platform_time time) {
    const struct timespec native = {.tv_sec = (time_t)time.seconds,
                                    .tv_nsec = (long)time.nanoseconds};
    const struct timespec both[2] = {native, native};

    return futimens(fd, both);
}

/* ---- names and directories ---------------------------------------------- */

int platform_rename(const char *from, const char *to) {
    return rename(from, to);
}

int platform_link(const char *from, const char *to) {
    return link(from, to);
}

int platform_unlink(const char *path) {
    return unlink(path);
}

int platform_mkdir(const char *path, uint32_t mode) {
    return mkdir(path, (mode_t)mode);
}

int platform_rmdir(const char *path) {
    return rmdir(path);
}

struct platform_listing *platform_listing_open(const char *path) {
    return (void *)opendir(path);
}

const char *platform_listing_next(struct platform_listing *listing) {
    const struct dirent *entry;

    errno = 0;
    entry = readdir((void *)listing);
    return entry != NULL ? entry->d_name : NULL;
}

int platform_listing_stat(struct platform_listing *listing, const char *name,
                          struct platform_status *status) {
    struct stat native;

    return convert_status(fstatat(dirfd((void *)listing), name, &native, 0),
                          &native, status);
}

int platform_listing_unlink(struct platform_listing *listing,
                            const char *name) {
    return unlinkat(dirfd((void *)listing), name, 0);
}

void platform_listing_close(struct platform_listing *listing) {
    (void)closedir((void *)listing);
}

/* An unreadable directory must not pass for an empty one. */
static int on_glob_error(const char *path, int error) {
    struct stat status;

    (void)error;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

int platform_glob(const char *directory, const char *pattern,
                  int (*add)(void *context, const char *path), void *context) {
    char whole[2 * PATH_SIZE];
    glob_t found = {0};
    size_t used = 0;
    int result;

    if (2 * strlen(directory) + strlen(pattern) + 2 > sizeof whole) {
        return fail_with(ENAMETOOLONG);
    }
    for (; *directory != '\0'; directory++) {
        if (strchr("*?[\\", *directory) != NULL) {
            whole[used++] = '\\';
        }
        whole[used++] = *directory;
    }
    if (used != 0 && whole[used - 1] != '/') {
        whole[used++] = '/';
    }
    memcpy(whole + used, pattern, strlen(pattern) + 1);
    result = glob(whole, GLOB_NOSORT, on_glob_error, &found);
    for (size_t i = 0; result == 0 && i < found.gl_pathc; i++) {
        result = add(context, found.gl_pathv[i]) == 0 ? 0 : GLOB_NOSPACE;
    }
    globfree(&found);
    return result == GLOB_NOSPACE   ? fail_with(ENOMEM)
           : result == GLOB_ABORTED ? fail_with(EIO)
                                    : 0;
}

/* ---- threads ------------------------------------------------------------ */

_Static_assert(sizeof(pthread_mutex_t) <= sizeof(struct platform_mutex) &&
                   sizeof(pthread_cond_t) <=
                       sizeof(struct platform_condition) &&
                   sizeof(pthread_t) <= sizeof(struct platform_thread),
               "enlarge the storage in platform.h");

/* The default stack has only 128 KB with musl and 512 KB on macOS. */
bool platform_thread_start(struct platform_thread *thread,
                           void *(*run)(void *context), void *context) {
#if defined(__GLIBC__) || defined(__wasm__)
    return pthread_create((void *)thread, NULL, run, context) == 0;
#else
    pthread_attr_t attributes;
    int error = pthread_attr_init(&attributes);

    if (error == 0) {
        (void)pthread_attr_setstacksize(&attributes, STACK_SIZE_MIN);
        error = pthread_create((void *)thread, &attributes, run, context);
        (void)pthread_attr_destroy(&attributes);
    }
    return error == 0;
#endif
}

void platform_thread_join(struct platform_thread *thread) {
    pthread_t native;

    memcpy(&native, thread, sizeof native);
    (void)pthread_join(native, NULL);
}

uint32_t platform_processor_count(void) {
    long count = sysconf(_SC_NPROCESSORS_ONLN);

    return count < 1 ? 1 : (uint32_t)count;
}

void platform_mutex_init(struct platform_mutex *mutex) {
    (void)pthread_mutex_init((void *)mutex, NULL);
}

void platform_mutex_destroy(struct platform_mutex *mutex) {
    (void)pthread_mutex_destroy((void *)mutex);
}

void platform_mutex_lock(struct platform_mutex *mutex) {
    (void)pthread_mutex_lock((void *)mutex);
}

void platform_mutex_unlock(struct platform_mutex *mutex) {
    (void)pthread_mutex_unlock((void *)mutex);
}

#if !defined(__wasm__)
struct platform_mutex *platform_static_mutex(void) {
    static _Alignas(struct platform_mutex) pthread_mutex_t mutex =
        PTHREAD_MUTEX_INITIALIZER;

    return (void *)&mutex;
}
#endif

void platform_condition_init(struct platform_condition *condition) {
    (void)pthread_cond_init((void *)condition, NULL);
}

void platform_condition_destroy(struct platform_condition *condition) {
    (void)pthread_cond_destroy((void *)condition);
}

void platform_condition_wait(struct platform_condition *condition,
                             struct platform_mutex *mutex) {
    (void)pthread_cond_wait((void *)condition, (void *)mutex);
}

void platform_condition_signal(struct platform_condition *condition) {
    (void)pthread_cond_signal((void *)condition);
}

void platform_condition_broadcast(struct platform_condition *condition) {
    (void)pthread_cond_broadcast((void *)condition);
}

/* ---- the process -------------------------------------------------------- */

int64_t platform_real_time_us(void) {
    struct timeval now;

    (void)gettimeofday(&now, NULL);
    return (int64_t)now.tv_sec * 1000000 + now.tv_usec;
}

static uint64_t read_clock_us(clockid_t clock) {
    struct timespec now = {0};

    (void)clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

uint64_t platform_monotonic_us(void) {
    return read_clock_us(CLOCK_MONOTONIC);
}

void platform_sleep_ms(uint32_t duration_ms) {
    (void)poll(NULL, 0, (int)duration_ms);
}

bool platform_split_time(int64_t seconds, struct tm *date) {
    time_t native = (time_t)seconds;

    return native == seconds && gmtime_r(&native, date) != NULL;
}

int platform_random(void *out, size_t size) {
    return getentropy(out, size);
}

#if !defined(__wasm__)
uint64_t platform_thread_cpu_us(void) {
    return read_clock_us(CLOCK_THREAD_CPUTIME_ID);
}

uint32_t platform_process_id(void) {
    return (uint32_t)getpid();
}
#endif

const char *platform_getenv(const char *name) {
    return getenv(name);
}

/* ---- locales and character sets ----------------------------------------- */

void platform_locale_enter(struct platform_locale *saved) {
    locale_t own = newlocale(LC_ALL_MASK, "C", (locale_t)0);

    saved->before = own != (locale_t)0 ? uselocale(own) : NULL;
}

void platform_locale_leave(const struct platform_locale *saved) {
    if (saved->before != NULL) {
        freelocale(uselocale(saved->before));
    }
}

#if defined(HAS_ICONV)

struct platform_converter *platform_converter_open(const char *name,
                                                   bool to_utf8) {
    iconv_t table =
        to_utf8 ? iconv_open("UTF-8", name) : iconv_open(name, "UTF-8");

    return (intptr_t)table != -1 ? (void *)table : NULL;
}

bool platform_convert(struct platform_converter *converter,
                      const uint8_t **text, size_t *size, char *out,
                      size_t *out_size) {
    size_t room = *out_size - 16;
    char *to = out;
    char *from;
    bool is_full;

    memcpy(&from, text, sizeof from); /* iconv lacks a const */
    is_full = iconv((void *)converter, &from, size, &to, &room) == (size_t)-1 &&
              errno == E2BIG;
    if (!is_full) {
        /* Some tables hold a letter back in case an accent follows. */
        room += 16;
        (void)iconv((void *)converter, NULL, NULL, &to, &room);
    }
    *text = (const uint8_t *)from;
    *out_size = (size_t)(to - out);
    return is_full;
}

void platform_converter_close(struct platform_converter *converter) {
    if (converter != NULL) {
        (void)iconv_close((void *)converter);
    }
}

#else

struct platform_converter *platform_converter_open(const char *name,
                                                   bool to_utf8) {
    (void)name, (void)to_utf8;
    return NULL;
}

bool platform_convert(struct platform_converter *converter,
                      const uint8_t **text, size_t *size, char *out,
                      size_t *out_size) {
    (void)converter, (void)text, (void)size, (void)out;
    *out_size = 0;
    return false;
}

void platform_converter_close(struct platform_converter *converter) {
    (void)converter;
}

#endif
