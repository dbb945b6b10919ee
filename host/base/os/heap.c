/*
 * heap.c: memory is given back as soon as it is free.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

#define LARGE    16384 /* bytes that come from the system, and go there again */
#define RETAINED (32 << 20)

void heap_share(void) {
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_MMAP_THRESHOLD, LARGE);
    (void)mallopt(M_TRIM_THRESHOLD, LARGE);
}

void heap_retain(void) {
    (void)mallopt(M_MMAP_THRESHOLD, RETAINED / 2);
    (void)mallopt(M_TRIM_THRESHOLD, RETAINED);
}

void heap_release(void) {
    (void)malloc_trim(0);
}
#else
void heap_release(void) {
}

void heap_retain(void) {
}

void heap_share(void) {
}
#endif
