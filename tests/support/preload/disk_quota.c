/*
 * disk_quota.c: a small disk, for users who cannot mount one.
 *
 * Module: tests. While the file $QUOTA_FILE exists, the files below $QUOTA_ROOT
 * cannot grow beyond its size in total. Deleting a file frees its bytes.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#define DISK_SIZE (1 << 30)

static _Thread_local off64_t used_size;

static int add_size(const char *path, const struct stat *facts, int kind) {
    (void)path;
    used_size += kind == FTW_F ? facts->st_size : 0;
    return 0;
}

static off64_t measure_free_size(void) {
    const char *file = getenv("QUOTA_FILE");
    const char *root = getenv("QUOTA_ROOT");
    struct stat quota;

    if (file == NULL || root == NULL || stat(file, &quota) != 0) {
        return DISK_SIZE;
    }
    used_size = 0;
    (void)ftw(root, add_size, 8);
    return quota.st_size > used_size ? quota.st_size - used_size : 0;
}

static int lacks_space(int fd, off64_t end) {
    const char *root = getenv("QUOTA_ROOT");
    char path[4096] = "";
    struct stat facts;
    char link[32];

    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (root == NULL || fstat(fd, &facts) != 0 || end <= facts.st_size ||
        readlink(link, path, sizeof path - 1) < 0 ||
        strncmp(path, root, strlen(root)) != 0 ||
        end - facts.st_size <= measure_free_size()) {
        return 0;
    }
    errno = ENOSPC;
    return 1;
}

ssize_t write(int fd, const void *bytes, size_t size) {
    off64_t offset = lseek64(fd, 0, SEEK_CUR);

    return offset >= 0 && lacks_space(fd, offset + (off64_t)size)
               ? -1
               : syscall(SYS_write, fd, bytes, size);
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
    return lacks_space(fd, offset + (off64_t)size)
               ? -1
               : syscall(SYS_pwrite64, fd, bytes, size, offset);
}

int posix_fallocate64(int fd, off64_t offset, off64_t size) {
    struct stat facts;

    return lacks_space(fd, offset + size) || fstat(fd, &facts) != 0 ||
                   (facts.st_size < offset + size &&
                    ftruncate64(fd, offset + size) != 0)
               ? errno
               : 0;
}

int statvfs64(const char *path, struct statvfs64 *disk) {
    (void)path;
    *disk = (struct statvfs64){.f_frsize = 1,
                               .f_blocks = DISK_SIZE,
                               .f_bavail = (fsblkcnt64_t)measure_free_size()};
    return 0;
}
