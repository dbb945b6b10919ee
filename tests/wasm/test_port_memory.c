/*
 * test_port_memory.c: the allocator of the modules, on simulated pages.
 *
 * Tests: wasm. Random calls must keep the contents of all allocations, also
 * when memory runs out, and all memory must be reusable afterwards.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "qres/fix.h"

#define PAGE_COUNT 12
#define SLOT_COUNT 300

static size_t add_pages(size_t count);
void *port_malloc(size_t size);
void *port_calloc(size_t count, size_t size);
void *port_realloc(void *memory, size_t size);
void port_free(void *memory);

/* NOLINTNEXTLINE: replaces a builtin, whose name is reserved */
#define __builtin_wasm_memory_grow(index, count) add_pages(count)

#define malloc  port_malloc
#define calloc  port_calloc
#define realloc port_realloc
#define free    port_free
#include "port_memory.c" /* NOLINT(bugprone-suspicious-include) */

struct allocation {
    uint8_t *bytes;
    size_t size;
    uint8_t fill;
};

static unsigned refusal_count;

static size_t add_pages(size_t count) {
    static uint8_t pages[PAGE_COUNT + 1][WASM_PAGE_SIZE];
    static size_t used;

    if (count > PAGE_COUNT - used) {
        refusal_count++;
        return SIZE_MAX;
    }
    used += count;
    return (uintptr_t)pages / WASM_PAGE_SIZE + 1 + used - count;
}

static bool is_filled(const uint8_t *bytes, size_t size, uint8_t fill) {
    return size == 0 ||
           (bytes[0] == fill && memcmp(bytes, bytes + 1, size - 1) == 0);
}

static bool change_allocation(struct allocation *slot,
                              struct qres_rng *random) {
    size_t size = qres_rng_below(random, 2u << qres_rng_below(random, 16));
    bool is_intact = is_filled(slot->bytes, slot->size, slot->fill);
    size_t kept = size;
    uint8_t *bytes;

    if (qres_rng_below(random, 2) == 0) {
        port_free(slot->bytes);
        *slot = (struct allocation){0};
        bytes = port_calloc(size, 1);
    } else {
        kept = size < slot->size ? size : slot->size;
        bytes = port_realloc(slot->bytes, size);
    }
    if (bytes != NULL) {
        is_intact &= is_filled(bytes, kept, slot->fill);
        *slot = (struct allocation){bytes, size,
                                    (uint8_t)qres_rng_below(random, 256)};
        memset(bytes, slot->fill, size);
    }
    return is_intact && (uintptr_t)bytes % 16 == 0;
}

int main(void) {
    static struct allocation slots[SLOT_COUNT];
    struct qres_rng random;
    void *first = port_malloc(0);
    unsigned wrong = first == NULL;

    (void)add_pages(1); /* leaves a gap in the heap */
    qres_rng_init(&random, 85, 0);
    for (unsigned i = 0; i < 300000; i++) {
        wrong += !change_allocation(&slots[qres_rng_below(&random, SLOT_COUNT)],
                                    &random);
    }
    wrong += refusal_count == 0;
    for (size_t i = 0; i < SLOT_COUNT; i++) {
        port_free(slots[i].bytes);
    }
    wrong += port_malloc(SIZE_MAX) != NULL;
    wrong += port_realloc(first, SIZE_MAX) != NULL;
    wrong += port_calloc(SIZE_MAX / 2 + 2, 2) != NULL;
    wrong += port_malloc((size_t)(PAGE_COUNT - 2) * WASM_PAGE_SIZE -
                         2 * HEADER_SIZE) == NULL;
    printf("%u checks failed\n", wrong);
    return wrong != 0;
}
