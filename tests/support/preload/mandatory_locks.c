/*
 * mandatory_locks.c: gives regular files the locks of an SMB share.
 *
 * Loaded with LD_PRELOAD. As flock(2) describes for CIFS since Linux 5.5, flock
 * locks all bytes of a file, and I/O through another descriptor fails on locked
 * bytes. Each refusal also creates the file that $REFUSED_IO names.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEXT(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))

#define AT_POSITION ((off64_t)-1)

static bool is_regular(int fd) {
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
}

int flock(int fd, int operation) {
    struct flock all = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

    if (!is_regular(fd)) {
        return NEXT(flock)(fd, operation);
    }
    if ((operation & LOCK_UN) == 0) {
        all.l_type = (operation & LOCK_EX) != 0 ? F_WRLCK : F_RDLCK;
    }
    return fcntl(fd, (operation & LOCK_NB) != 0 ? F_OFD_SETLK : F_OFD_SETLKW,
                 &all);
}

/* A read conflicts with the same locks as F_RDLCK, and a write as F_WRLCK. */
static bool permits(int fd, short type, off64_t offset, size_t size) {
    const char *witness = getenv("REFUSED_IO");
    struct flock bytes = {.l_type = type, .l_len = (off_t)size};

    if (size == 0 || !is_regular(fd)) {
        return true;
    }
    bytes.l_start = offset == AT_POSITION ? lseek(fd, 0, SEEK_CUR) : offset;
    if (fcntl(fd, F_OFD_GETLK, &bytes) != 0 || bytes.l_type == F_UNLCK) {
        return true;
    }
    if (witness != NULL) {
        (void)close(creat(witness, 0600));
    }
    errno = EACCES;
    return false;
}

ssize_t read(int fd, void *out, size_t size) {
    return permits(fd, F_RDLCK, AT_POSITION, size) ? NEXT(read)(fd, out, size)
                                                   : -1;
}

ssize_t pread64(int fd, void *out, size_t size, off64_t offset) {
    return permits(fd, F_RDLCK, offset, size)
               ? NEXT(pread64)(fd, out, size, offset)
               : -1;
}

ssize_t write(int fd, const void *bytes, size_t size) {
    return permits(fd, F_WRLCK, AT_POSITION, size)
               ? NEXT(write)(fd, bytes, size)
               : -1;
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
    return permits(fd, F_WRLCK, offset, size)
               ? NEXT(pwrite64)(fd, bytes, size, offset)
               : -1;
}
