/*
 * huge_pages.c: fewer page faults in large buffers.
 *
 * Module: base/io.
 */
#if defined(__linux__)
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): declares madvise */
#define _GNU_SOURCE
#include <sys/mman.h>
#endif

#include "huge_pages.h"

#define HUGE_PAGE_SIZE ((size_t)2 << 20)

void huge_pages_request(void *buffer, size_t size) {
#if defined(MADV_HUGEPAGE)
    size_t skipped = (0 - (uintptr_t)buffer) % HUGE_PAGE_SIZE;

    if (buffer != NULL && size >= 2 * HUGE_PAGE_SIZE) {
        (void)madvise((uint8_t *)buffer + skipped,
                      (size - skipped) & ~(HUGE_PAGE_SIZE - 1), MADV_HUGEPAGE);
    }
#else
    (void)buffer;
    (void)size;
#endif
}
