/*
 * ignored_case.c: makes the file system ignore case, as exFAT does.
 *
 * Loaded with LD_PRELOAD. In a path below a directory named `state`, each
 * missing component is replaced with an entry that differs only in case.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define NEXT(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))

#define MATCHED(path) match_path(path, (char[PATH_MAX]){0})

static void match_entry(const char *directory, char *name) {
    DIR *entries = NEXT(opendir)(directory);

    if (entries == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(entries)) != NULL;) {
        if (strcasecmp(entry->d_name, name) == 0) {
            memcpy(name, entry->d_name, strlen(name) + 1);
        }
    }
    (void)closedir(entries);
}

static const char *match_path(const char *path, char out[PATH_MAX]) {
    char *slash;

    (void)snprintf(out, PATH_MAX, "%s", path);
    slash = strstr(out, "state/");
    for (slash = slash != NULL ? strchr(slash, '/') : NULL; slash != NULL;) {
        char *next = strchr(slash + 1, '/');

        if (next != NULL) {
            *next = '\0';
        }
        if (NEXT(access)(out, F_OK) != 0) {
            *slash = '\0';
            match_entry(out, slash + 1);
            *slash = '/';
        }
        if (next != NULL) {
            *next = '/';
        }
        slash = next;
    }
    return out;
}

int open64(const char *path, int flags, ...) {
    va_list arguments;
    mode_t mode;

    va_start(arguments, flags);
    mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE
               ? va_arg(arguments, mode_t)
               : 0;
    va_end(arguments);
    return NEXT(open64)(MATCHED(path), flags, mode);
}

int access(const char *path, int mode) {
    return NEXT(access)(MATCHED(path), mode);
}

int stat64(const char *path, struct stat64 *facts) {
    return NEXT(stat64)(MATCHED(path), facts);
}

int lstat64(const char *path, struct stat64 *facts) {
    return NEXT(lstat64)(MATCHED(path), facts);
}

int mkdir(const char *path, mode_t mode) {
    return NEXT(mkdir)(MATCHED(path), mode);
}

DIR *opendir(const char *path) {
    return NEXT(opendir)(MATCHED(path));
}

int rename(const char *from, const char *to) {
    return NEXT(rename)(MATCHED(from), MATCHED(to));
}

int link(const char *from, const char *to) {
    return NEXT(link)(MATCHED(from), MATCHED(to));
}

int unlink(const char *path) {
    return NEXT(unlink)(MATCHED(path));
}
