/*
 * beside_program.c: finds a file in the directory of this program.
 *
 * Program: qres.
 */
#include "beside_program.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#endif

#include "base_platform.h"
#include "directories.h"

static char *find_own_path(void) {
#ifdef __APPLE__
    char path[4096];
    uint32_t size = sizeof path;

    return _NSGetExecutablePath(path, &size) == 0 ? platform_real_path(path)
                                                  : NULL;
#else
    return platform_real_path("/proc/self/exe");
#endif
}

char *find_beside_program(const struct options *options, const char *name,
                          int mode) {
    char *self = find_own_path();
    char *path;

    if (self == NULL && strchr(options->program, '/') != NULL) {
        self = platform_real_path(options->program);
    }
    if (self == NULL) {
        return NULL;
    }
    *strrchr(self, '/') = '\0';
    path = path_join(*self != '\0' ? self : "/", name);
    free(self);
    if (path != NULL && access(path, mode) != 0) {
        free(path);
        return NULL;
    }
    return path;
}
