/*
 * heap.c: memory is given back as soon as it is free.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

#include "base_platform.h"

#define LARGE    16384 /* bytes that come from the system, and go there again */
#define RETAINED (32 << 20)

#define HUGE_PAGE ((size_t)2 << 20)

void heap_share(void) {
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_MMAP_THRESHOLD, LARGE);
    (void)mallopt(M_TRIM_THRESHOLD, LARGE);
}

void heap_retain(void) {
    (void)mallopt(M_MMAP_THRESHOLD, RETAINED / 2);
    (void)mallopt(M_TRIM_THRESHOLD, RETAINED);
}

/*
 * One page only: work areas are used sparsely, and a virtual machine can take
 * milliseconds to supply a huge page.
 */
void heap_use_huge_pages(void) {
    static void *volatile padding;
    uint8_t *block;

    /* 32-bit systems may reject the threshold. */
    if (mallopt(M_MMAP_THRESHOLD, RETAINED / 2) == 0) {
        return;
    }
    heap_retain();
    /* The allocator writes at the block's end, which rules out a huge page
     * there. A long block leaves the next ones to later hints. */
    block = malloc(RETAINED / 2 - HUGE_PAGE);
    platform_hint_huge_pages(block, 2 * HUGE_PAGE);
    /* Later allocations begin at the huge page. */
    padding = realloc(block, HUGE_PAGE - (uintptr_t)block % HUGE_PAGE);
    (void)padding;
}

void heap_extend_huge_pages(void) {
    void *block = malloc(RETAINED / 2 - HUGE_PAGE);

    platform_hint_huge_pages(block, RETAINED / 2 - HUGE_PAGE);
    free(block);
}

void heap_release(void) {
    (void)malloc_trim(0);
}
#else
void heap_use_huge_pages(void) {
}

void heap_extend_huge_pages(void) {
}

void heap_release(void) {
}

void heap_retain(void) {
}

void heap_share(void) {
}
#endif
