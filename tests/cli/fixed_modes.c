/*
 * fixed_modes.c: a file system that gives all files one mode, as exFAT does.
 *
 * Tests. Linked into qres_faulty (ld --wrap). FAULTY_MODE is the octal mode.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/types.h>

int __real_mkstemp64(char *name);
int __wrap_mkstemp64(char *name);

int __wrap_mkstemp64(char *name) {
    const char *mode = getenv("FAULTY_MODE");
    int fd = __real_mkstemp64(name);

    if (fd >= 0 && mode != NULL) {
        (void)chmod(name, (mode_t)strtoul(mode, NULL, 8));
    }
    return fd;
}
