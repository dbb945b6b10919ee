/*
 * windows_private.h: shared by the Windows files of the platform module.
 *
 * Module: base/platform.
 */
#ifndef QRES_WINDOWS_PRIVATE_H
#define QRES_WINDOWS_PRIVATE_H

#undef _WIN32_WINNT
#define _WIN32_WINNT 0x0a00 /* Windows 10 */
#define WIN32_LEAN_AND_MEAN
#define _CRT_RAND_S

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <windows.h>

#include "base_platform.h"

#define PATH_SIZE 4096

struct platform_listing {
    HANDLE search; /* invalid for the root of an empty drive */
    WIN32_FIND_DATAW entry;
    char name[3 * MAX_PATH]; /* of the entry; "" before the first one */
    char *path;
};

/* Set by programs in place of SIGPIPE; or NULL. */
extern void (*windows_on_broken_pipe)(void);
/* The last input of platform_await_input, whose read an interrupt cancels. */
extern _Atomic(HANDLE) windows_awaited_input;

/* The caller frees the result. NULL if out of memory. */
char *windows_to_utf8(const wchar_t *text);

/* Like CharUpperW, whose user32.dll is slow to load. Returns `text`. */
static inline wchar_t *windows_to_upper(wchar_t *text) {
    int size = (int)wcslen(text);

    (void)LCMapStringW(LOCALE_INVARIANT, LCMAP_UPPERCASE, text, size, text,
                       size);
    return text;
}

#endif
