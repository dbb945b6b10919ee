/*
 * disk_faults.c: a disk that fails on request and loses what was not synced.
 *
 * Loaded with LD_PRELOAD; faulty_disk.py drives it. It covers the files below
 * $DISK_ROOT and keeps its state in the directory $DISK_STATE, which all
 * processes and threads of a test share:
 *
 *   plan      "FIRST END ERRNO CRASH EVICT": calls FIRST to END - 1 fail; any
 *             process that makes call CRASH or a later one is killed
 *   calls     one record of RECORD_SIZE bytes for each write, truncation,
 *             sync, rename and link, and with $DISK_REMOVALS for each removal
 *   f<inode>  the durable content of a file
 *   d<inode>  the durable entries of a directory
 *   l<inode>  a mask of the bytes that a failed sync has dropped
 *   p<inode>  a hard link, so that the inode number is not reused
 *
 * As on Linux, a failed sync marks the data clean: no later sync stores it
 * unless it is written again. With EVICT it also leaves the page cache at
 * once. A write that fails stores the first half of its bytes. Writes through
 * stdio cannot be made to fail, but their syncs can.
 */
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PATH_SIZE   4200
#define RECORD_SIZE 128

/* An intercepted call. It holds the lock of the state until end_call. */
struct call {
    int lock;
    int error; /* 0: the call succeeds */
    bool evicts;
};

struct bytes {
    char *data;
    size_t size;
};

/* ---- files of the state ------------------------------------------------- */

static const char *state_path(char *path, const char *name) {
    (void)snprintf(path, PATH_SIZE, "%s/%s", getenv("DISK_STATE"), name);
    return path;
}

static const char *inode_path(char *path, char kind, ino_t inode) {
    char name[32];

    (void)snprintf(name, sizeof name, "%c%llu", kind,
                   (unsigned long long)inode);
    return state_path(path, name);
}

static const char *fd_path(char *path, int fd) {
    (void)snprintf(path, PATH_SIZE, "/proc/self/fd/%d", fd);
    return path;
}

/* A missing file is empty. The data end with an additional zero byte. */
static struct bytes load(const char *path) {
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat facts = {0};
    struct bytes bytes;
    ssize_t size;

    (void)fstat(fd, &facts);
    bytes.data = calloc((size_t)facts.st_size + 1, 1);
    size = read(fd, bytes.data, (size_t)facts.st_size);
    bytes.size = size > 0 ? (size_t)size : 0;
    (void)close(fd);
    return bytes;
}

/* Atomic, because the process may be killed at any time. */
static void store(const char *path, struct bytes bytes) {
    char next[PATH_SIZE];
    int fd = open(state_path(next, "next"),
                  O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);

    if (syscall(SYS_write, fd, bytes.data, bytes.size) != (long)bytes.size ||
        syscall(SYS_renameat2, AT_FDCWD, next, AT_FDCWD, path, 0) != 0) {
        abort();
    }
    (void)close(fd);
}

static void pin(int directory, const char *name, ino_t inode) {
    char path[PATH_SIZE];

    (void)linkat(directory, name, AT_FDCWD, inode_path(path, 'p', inode),
                 AT_SYMLINK_FOLLOW);
}

/* ---- counting calls ----------------------------------------------------- */

/* False if the path is not on this disk. */
static bool begin_call(struct call *call, const char *name, const char *path) {
    const char *root = getenv("DISK_ROOT");
    size_t root_size = root == NULL ? 0 : strlen(root);
    char own[PATH_SIZE];
    char record[RECORD_SIZE + 1];
    long plan[5] = {0};
    struct bytes text;
    long number;

    if (root == NULL || strncmp(path, root, root_size) != 0 ||
        (path[root_size] != '/' && path[root_size] != '\0')) {
        return false;
    }
    call->lock = open(state_path(own, "calls"), O_WRONLY | O_CLOEXEC);
    while (flock(call->lock, LOCK_EX) != 0 && errno == EINTR) {
    }
    number = (long)(lseek(call->lock, 0, SEEK_END) / RECORD_SIZE) + 1;
    text = load(state_path(own, "plan"));
    (void)sscanf(text.data, "%ld %ld %ld %ld %ld", &plan[0], &plan[1], &plan[2],
                 &plan[3], &plan[4]);
    free(text.data);
    (void)snprintf(record, sizeof record, "%-9s %-117.117s\n", name,
                   path + root_size);
    (void)syscall(SYS_write, call->lock, record, RECORD_SIZE);
    if (plan[3] != 0 && number >= plan[3]) {
        (void)kill(getpid(), SIGKILL);
    }
    call->error = number >= plan[0] && number < plan[1] ? (int)plan[2] : 0;
    call->evicts = plan[4] != 0;
    return true;
}

static bool begin_on_fd(struct call *call, const char *name, int fd) {
    char link[PATH_SIZE];
    char path[PATH_SIZE] = "";

    return readlink(fd_path(link, fd), path, sizeof path - 1) > 0 &&
           begin_call(call, name, path);
}

static bool begin_on_path(struct call *call, const char *name,
                          const char *path) {
    char real[PATH_SIZE];

    return realpath(path, real) != NULL && begin_call(call, name, real);
}

static long end_call(const struct call *call, long result) {
    int error = call->error != 0 ? call->error : errno;

    /* A child that was forked meanwhile shares the descriptor. */
    (void)flock(call->lock, LOCK_UN);
    (void)close(call->lock);
    errno = error;
    return call->error != 0 ? -1 : result;
}

/* ---- data --------------------------------------------------------------- */

/* These bytes are dirty again, so the next sync stores them. */
static void mark_dirty(int fd, size_t first, size_t end) {
    char path[PATH_SIZE];
    struct stat facts;
    struct bytes lost;

    (void)fstat(fd, &facts);
    lost = load(inode_path(path, 'l', facts.st_ino));
    if (first < lost.size) {
        memset(lost.data + first, 0,
               (end < lost.size ? end : lost.size) - first);
        store(path, lost);
    }
    free(lost.data);
}

static long write_at(int fd, const void *bytes, size_t size, off64_t offset) {
    return offset < 0 ? syscall(SYS_write, fd, bytes, size)
                      : syscall(SYS_pwrite64, fd, bytes, size, offset);
}

/* A negative offset stands for the file position. */
static ssize_t write_bytes(int fd, const void *bytes, size_t size,
                           off64_t offset) {
    struct call call;
    long count;

    if (!begin_on_fd(&call, "write", fd)) {
        return write_at(fd, bytes, size, offset);
    }
    count = write_at(fd, bytes, call.error != 0 ? size / 2 : size, offset);
    if (count > 0) {
        offset = offset < 0 ? lseek(fd, 0, SEEK_CUR) - count : offset;
        mark_dirty(fd, (size_t)offset, (size_t)(offset + count));
    }
    return end_call(&call, count);
}

ssize_t write(int fd, const void *bytes, size_t size) {
    return write_bytes(fd, bytes, size, -1);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset) {
    return write_bytes(fd, bytes, size, offset);
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
    return write_bytes(fd, bytes, size, offset);
}

int ftruncate64(int fd, off64_t size) {
    struct call call;
    long result = 0;

    if (!begin_on_fd(&call, "truncate", fd)) {
        return (int)syscall(SYS_ftruncate, fd, size);
    }
    if (call.error == 0) {
        mark_dirty(fd, (size_t)size, (size_t)-1);
        result = syscall(SYS_ftruncate, fd, size);
    }
    return (int)end_call(&call, result);
}

int ftruncate(int fd, off_t size) {
    return ftruncate64(fd, size);
}

int truncate64(const char *path, off64_t size) {
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    int result = fd < 0 ? -1 : ftruncate64(fd, size);
    int error = errno;

    (void)close(fd);
    errno = error;
    return result;
}

int truncate(const char *path, off_t size) {
    return truncate64(path, size);
}

/* ---- syncs -------------------------------------------------------------- */

static void sync_directory(int fd, ino_t inode) {
    DIR *names = fdopendir(openat(fd, ".", O_RDONLY | O_CLOEXEC));
    const struct dirent *entry;
    char path[PATH_SIZE];
    struct bytes list;
    FILE *out = open_memstream(&list.data, &list.size);

    while ((entry = readdir(names)) != NULL) {
        struct stat facts;

        if (strcmp(entry->d_name, ".") == 0 ||
            strcmp(entry->d_name, "..") == 0 ||
            fstatat(fd, entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) != 0 ||
            !(S_ISDIR(facts.st_mode) || S_ISREG(facts.st_mode))) {
            continue;
        }
        pin(fd, entry->d_name, facts.st_ino);
        (void)fprintf(out, "%c%llu %o %s\n", S_ISDIR(facts.st_mode) ? 'd' : 'f',
                      (unsigned long long)facts.st_ino, facts.st_mode & 0777,
                      entry->d_name);
    }
    (void)closedir(names);
    (void)fclose(out);
    store(inode_path(path, 'd', inode), list);
    free(list.data);
}

static void evict(int fd, struct bytes content) {
    char path[PATH_SIZE];
    int out = open(fd_path(path, fd), O_WRONLY | O_CLOEXEC);

    (void)write_at(out, content.data, content.size, 0);
    (void)close(out);
}

static void sync_file(const struct call *call, int fd, ino_t inode) {
    char path[PATH_SIZE];
    struct bytes cached = load(fd_path(path, fd));
    struct bytes durable = load(inode_path(path, 'f', inode));
    struct bytes before = load(inode_path(path, 'l', inode));
    struct bytes lost = {calloc(cached.size + 1, 1), cached.size};

    pin(AT_FDCWD, fd_path(path, fd), inode);
    for (size_t i = 0; i < cached.size; i++) {
        char old = i < durable.size ? durable.data[i] : '\0';

        lost.data[i] = call->error != 0 ? cached.data[i] != old
                                        : i < before.size && before.data[i];
        cached.data[i] = lost.data[i] ? old : cached.data[i];
    }
    if (call->error == 0) {
        store(inode_path(path, 'f', inode), cached);
    } else if (call->evicts) {
        evict(fd, cached);
    } else {
        store(inode_path(path, 'l', inode), lost);
    }
    free(cached.data);
    free(durable.data);
    free(before.data);
    free(lost.data);
}

/* Nothing is synced for real: a test does not need the time it takes. */
int fsync(int fd) {
    struct call call;
    struct stat facts;

    if (fstat(fd, &facts) != 0) {
        return -1;
    }
    if (!begin_on_fd(&call, "sync", fd)) {
        return 0;
    }
    if (!S_ISDIR(facts.st_mode)) {
        sync_file(&call, fd, facts.st_ino);
    } else if (call.error == 0) {
        sync_directory(fd, facts.st_ino);
    }
    return (int)end_call(&call, 0);
}

int fdatasync(int fd) {
    return fsync(fd);
}

static void sync_tree(const struct call *call, int parent, const char *name) {
    const struct dirent *entry;
    struct stat facts;
    DIR *names;
    int fd =
        openat(parent, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);

    if (fd < 0 || fstat(fd, &facts) != 0) {
        return;
    }
    if (!S_ISDIR(facts.st_mode)) {
        if (S_ISREG(facts.st_mode)) {
            sync_file(call, fd, facts.st_ino);
        }
        (void)close(fd);
        return;
    }
    if (call->error == 0) {
        sync_directory(fd, facts.st_ino);
    }
    names = fdopendir(fd);
    while ((entry = readdir(names)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 &&
            strcmp(entry->d_name, "..") != 0) {
            sync_tree(call, fd, entry->d_name);
        }
    }
    (void)closedir(names);
}

/* One call that syncs, or fails to sync, everything below the root. */
int syncfs(int fd) {
    struct call call;

    if (!begin_on_fd(&call, "syncfs", fd)) {
        return 0;
    }
    sync_tree(&call, AT_FDCWD, getenv("DISK_ROOT"));
    return (int)end_call(&call, 0);
}

/* ---- names -------------------------------------------------------------- */

int rename(const char *from, const char *to) {
    struct call call = {.error = 0};
    bool is_counted = begin_on_path(&call, "rename", from);
    long result = call.error != 0
                      ? -1
                      : syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);

    return (int)(is_counted ? end_call(&call, result) : result);
}

int link(const char *from, const char *to) {
    struct call call = {.error = 0};
    bool is_counted = begin_on_path(&call, "link", from);
    long result =
        call.error != 0 ? -1 : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);

    return (int)(is_counted ? end_call(&call, result) : result);
}

int unlinkat(int directory, const char *name, int flags) {
    char link_path[PATH_SIZE];
    char path[2 * PATH_SIZE];
    struct call call = {.error = 0};
    bool is_relative = directory != AT_FDCWD && name[0] != '/';
    bool is_counted;
    long result;

    (void)snprintf(path, sizeof path, "%s/%s", fd_path(link_path, directory),
                   name);
    is_counted = getenv("DISK_REMOVALS") != NULL &&
                 begin_on_path(&call, "remove", is_relative ? path : name);
    result =
        call.error != 0 ? -1 : syscall(SYS_unlinkat, directory, name, flags);
    return (int)(is_counted ? end_call(&call, result) : result);
}

int unlink(const char *path) {
    return unlinkat(AT_FDCWD, path, 0);
}

int rmdir(const char *path) {
    return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}
