/*
 * no_files.c: what host/ may ask of an operating system, refused.
 *
 * Bindings: wasm. A page has no files: all bytes are in memory, and whatever
 * would open a path fails with a reason. So the module imports nothing at all
 * from where it runs.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "directories.h"
#include "file_wal.h"
#include "input.h"
#include "lent_file.h"

int folder_sync(const char *path) {
    (void)path;
    return -1;
}

int folder_sync_file(int file) {
    (void)file;
    return -1;
}

int folder_make(const char *path, mode_t mode) {
    (void)mode;
    return folder_sync(path);
}

static int refuse(void) {
    errno = ENOSYS;
    return -1;
}

static struct {
    const char *path;
    const uint8_t *bytes;
    size_t size;
} lent;

void lend_file(const char *path, const uint8_t *bytes, size_t size) {
    lent.path = path;
    lent.bytes = bytes;
    lent.size = size;
}

int recorded_open(struct input *input, const char *path, struct fault *fault) {
    if (lent.path != NULL && strcmp(lent.path, path) == 0) {
        input_memory(input, lent.bytes, lent.size);
        return QRES_OK;
    }
    input_memory(input, NULL, 0);
    return fault_set(fault, QRES_E_IO,
                     "cannot open: the WebAssembly module has no file system");
}

void recorded_close(struct input *input) {
    input_close(input);
}

/* Only refuse() and the allocator set errno; this saves the other texts. */
char *strerror(int error) {
    return (char *)(error == ENOMEM ? "out of memory" : "no file system");
}

int open(const char *path, int flags, ...) {
    (void)path;
    (void)flags;
    return refuse();
}
int openat(int folder, const char *path, int flags, ...) {
    (void)folder;
    (void)path;
    (void)flags;
    return refuse();
}
FILE *fopen(const char *path, const char *mode) {
    (void)path;
    (void)mode;
    (void)refuse();
    return NULL;
}
int close(int fd) {
    (void)fd;
    return refuse();
}
ssize_t read(int fd, void *out, size_t size) {
    (void)fd;
    (void)out;
    (void)size;
    return refuse();
}
ssize_t pread(int fd, void *out, size_t size, off_t offset) {
    (void)offset;
    return read(fd, out, size);
}
ssize_t write(int fd, const void *bytes, size_t size) {
    (void)fd;
    (void)bytes;
    (void)size;
    return refuse();
}
ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset) {
    (void)offset;
    return write(fd, bytes, size);
}
#undef lseek /* wasi-libc makes a call of __wasilibc_tell of some */
off_t lseek(int fd, off_t offset, int from) {
    (void)fd;
    (void)offset;
    (void)from;
    return refuse();
}
off_t __wasilibc_tell(int fd) {
    return lseek(fd, 0, SEEK_CUR);
}
int ftruncate(int fd, off_t size) {
    (void)fd;
    (void)size;
    return refuse();
}
int truncate(const char *path, off_t size) {
    (void)path;
    (void)size;
    return refuse();
}
int fsync(int fd) {
    return close(fd);
}
int fdatasync(int fd) {
    return close(fd);
}
int fstat(int fd, struct stat *status) {
    (void)fd;
    (void)status;
    return refuse();
}
int stat(const char *path, struct stat *status) {
    (void)path;
    (void)status;
    return refuse();
}
int access(const char *path, int mode) {
    (void)path;
    (void)mode;
    return refuse();
}
int mkdir(const char *path, mode_t mode) {
    (void)path;
    (void)mode;
    return refuse();
}
int unlink(const char *path) {
    (void)path;
    return refuse();
}
int link(const char *from, const char *to) {
    (void)from;
    (void)to;
    return refuse();
}
int rename(const char *from, const char *to) {
    return link(from, to);
}
ssize_t readlink(const char *path, char *out, size_t size) {
    (void)path;
    (void)out;
    (void)size;
    return refuse();
}
int fchmod(int fd, mode_t mode) {
    (void)fd;
    (void)mode;
    return refuse();
}
int fchown(int fd, uid_t owner, gid_t group) {
    (void)fd;
    (void)owner;
    (void)group;
    return refuse();
}
int futimens(int fd, const struct timespec times[2]) {
    (void)fd;
    (void)times;
    return refuse();
}
int mkstemp(char *name) {
    (void)name;
    return refuse();
}
int poll(struct pollfd *fds, nfds_t count, int wait_ms) {
    (void)fds;
    (void)count;
    (void)wait_ms;
    return refuse();
}

int fcntl(int fd, int action, ...) {
    (void)fd;
    (void)action;
    return refuse();
}
int writev(int fd, const void *pieces, int count) {
    (void)fd;
    (void)pieces;
    (void)count;
    return refuse();
}
/* What the C library has behind stdout and stderr, which nobody reads. */
int __isatty(int fd) {
    (void)fd;
    return 0;
}
int isatty(int fd) {
    return __isatty(fd);
}
off_t __lseek(int fd, off_t offset, int from) {
    return lseek(fd, offset, from);
}

/* The caller's clock, which decides the century of two-digit years. */
static time_t clock_s;

__attribute__((export_name("set_clock"))) void module_set_clock(double now_ms) {
    clock_s = (time_t)(now_ms / 1000);
}
int gettimeofday(struct timeval *now, void *zone) {
    (void)zone;
    *now = (struct timeval){.tv_sec = clock_s};
    return 0;
}
/* Other clocks and the environment have no part in what is computed. */
int clock_gettime(clockid_t clock, struct timespec *now) {
    (void)clock;
    *now = (struct timespec){0};
    return 0;
}
time_t time(time_t *now) {
    if (now != NULL) {
        *now = 0;
    }
    return 0;
}
char *getenv(const char *name) {
    (void)name;
    return NULL;
}
/* Nothing is buffered, so the streams need not be linked. */
void __stdio_exit(void) {
}
void __stdio_exit_needed(void) {
}
_Noreturn void abort(void) {
    __builtin_trap();
}
_Noreturn void _Exit(int code) {
    (void)code;
    __builtin_trap();
}
