/*
 * port_memory.c: a small allocator in place of the 11 KB one of wasi-libc.
 *
 * Bindings: wasm. Free blocks are merged with their neighbours and listed by
 * size class. Only the first block of each list is tried, so the time of a call
 * does not depend on the number of blocks.
 */
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define WASM_PAGE_SIZE 65536
#define CLASS_COUNT    128
#define HEADER_SIZE    sizeof(struct heap_block)

struct heap_block {
    struct heap_block *below; /* the neighbour in memory, or NULL */
    size_t size;              /* including this header */
    struct heap_block *next;  /* in the list of its class */
    struct heap_block **link; /* points to this block; NULL if it is in use */
};
_Static_assert(HEADER_SIZE % 16 == 0, "allocations are aligned for vectors");

#ifdef __wasm__
int errno; /* the decoder links no C library */
#endif

static struct heap_block *free_lists[CLASS_COUNT];
static struct heap_block *heap_end; /* an empty block that is always in use */

/* Four classes for each power of two. */
static size_t size_class(size_t size) {
    size_t shift = 29 - (size_t)__builtin_clz((uint32_t)size);

    return 4 * shift + (size >> shift);
}

static struct heap_block *block_above(struct heap_block *block) {
    return (void *)((uint8_t *)block + block->size);
}

static void resize_block(struct heap_block *block, size_t size) {
    block->size = size;
    block_above(block)->below = block;
}

static void unlist_block(struct heap_block *block) {
    *block->link = block->next;
    if (block->next != NULL) {
        block->next->link = block->link;
    }
    block->link = NULL;
}

static void merge_above(struct heap_block *block) {
    struct heap_block *above = block_above(block);

    if (above->link != NULL) {
        unlist_block(above);
        resize_block(block, block->size + above->size);
    }
}

static void release_block(struct heap_block *block) {
    struct heap_block *below = block->below;

    merge_above(block);
    if (below != NULL && below->link != NULL) {
        unlist_block(below);
        resize_block(below, below->size + block->size);
        block = below;
    }
    block->link = &free_lists[size_class(block->size)];
    block->next = *block->link;
    if (block->next != NULL) {
        block->next->link = &block->next;
    }
    *block->link = block;
}

/* Releases what exceeds `size`, and returns the memory of the block. */
static void *trim_block(struct heap_block *block, size_t size) {
    size_t rest = block->size - size;

    if (rest != 0) {
        resize_block(block, size);
        resize_block(block_above(block), rest);
        release_block(block_above(block));
    }
    return block + 1;
}

/* Extends the last free block to `size`. New pages are zeroed. */
static bool grow_heap(size_t size) {
    struct heap_block *block = heap_end != NULL ? heap_end->below : NULL;
    size_t spare = block != NULL && block->link != NULL ? block->size : 0;
    size_t pages = (size > spare ? size - spare : 0) / WASM_PAGE_SIZE + 1;
    size_t first = __builtin_wasm_memory_grow(0, pages);

    if (first == SIZE_MAX) {
        return false;
    }
    size = pages * WASM_PAGE_SIZE;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the address of a page */
    block = (struct heap_block *)(first * WASM_PAGE_SIZE);
    if (block - 1 == heap_end) {
        block--;
    } else { /* the first call, or JavaScript has added pages */
        size -= HEADER_SIZE;
    }
    resize_block(block, size);
    heap_end = block_above(block);
    release_block(block);
    return true;
}

static size_t block_size_for(size_t size) {
    return (size + 2 * HEADER_SIZE - 1) / HEADER_SIZE * HEADER_SIZE;
}

void *malloc(size_t size) {
    size_t needed = block_size_for(size);

    for (bool may_fit = size <= INT32_MAX; may_fit;
         may_fit = grow_heap(needed)) {
        for (size_t i = size_class(needed); i < CLASS_COUNT; i++) {
            struct heap_block *block = free_lists[i];

            if (block != NULL && block->size >= needed) {
                unlist_block(block);
                return trim_block(block, needed);
            }
        }
    }
    errno = ENOMEM;
    return NULL;
}

void free(void *memory) {
    if (memory != NULL) {
        release_block((struct heap_block *)memory - 1);
    }
}

void *calloc(size_t count, size_t size) {
    void *memory =
        size != 0 && count > SIZE_MAX / size ? NULL : malloc(count * size);

    return memory != NULL ? memset(memory, 0, count * size) : NULL;
}

void *realloc(void *memory, size_t size) {
    struct heap_block *block;
    size_t before;
    void *moved;

    if (memory == NULL) {
        return malloc(size);
    }
    block = (struct heap_block *)memory - 1;
    before = block->size;
    merge_above(block);
    if (size <= block->size - HEADER_SIZE) {
        return trim_block(block, block_size_for(size));
    }
    (void)trim_block(block, before);
    moved = malloc(size);
    if (moved != NULL) {
        memcpy(moved, memory, before - HEADER_SIZE);
        release_block(block);
    }
    return moved;
}
