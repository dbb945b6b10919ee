/*
 * batch_pool.c: reuses the memory of large columns from one read to the next.
 *
 * Module: table/batch.
 *
 * The C library returns such blocks to the system, and mapping them again takes
 * a quarter of a read. A thread never waits for the pool: if another one has
 * it, or had it during a fork, the C library serves instead.
 */
#include "table_batch.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base_platform.h"
#include "fault.h"
#include "native_only.h"

#define POOLED_BITS_MIN 15
#define POOLED_BITS_MAX 24
#define RESIDENT_MAX    ((size_t)64 << 20) /* the system may take the rest */
#define POOL_SIZE_MAX   ((size_t)512 << 20)

struct pooled_block {
    struct pooled_block *next;
};

static atomic_bool is_pool_free; /* false while it is disabled or in use */
static size_t pool_size;
/* List i has blocks of 2^i bytes. */
static struct pooled_block *pooled_blocks[POOLED_BITS_MAX + 1];
/* Blocks that were asked for and have not come back. No others are kept. */
static size_t wanted_counts[POOLED_BITS_MAX + 1];

void batch_pool_enable(void) {
    static atomic_bool is_enabled;

    if (!atomic_exchange(&is_enabled, true)) {
        atomic_store(&is_pool_free, true);
    }
}

static bool enter_pool(unsigned bits) {
    return bits >= POOLED_BITS_MIN && bits <= POOLED_BITS_MAX &&
           atomic_exchange(&is_pool_free, false);
}

/* Gives an empty buffer a block of at least `size` bytes, if there is one. */
static bool take_pooled_block(struct qres_buffer *buffer, size_t size) {
    unsigned bits = qres_bit_length64(size - 1);
    struct pooled_block *block;

    if (buffer->size != 0 || !enter_pool(bits)) {
        return false;
    }
    wanted_counts[bits]++;
    block = pooled_blocks[bits];
    if (block != NULL) {
        pooled_blocks[bits] = block->next;
        pool_size -= (size_t)1 << bits;
    }
    atomic_store(&is_pool_free, true);
    if (block != NULL) {
        batch_buffer_free(buffer);
        *buffer = (struct qres_buffer){.data = (uint8_t *)block,
                                       .capacity = (size_t)1 << bits};
    }
    return block != NULL;
}

int batch_buffer_extend(struct qres_buffer *buffer, size_t size) {
    bool is_fresh = NATIVE_ONLY(size > buffer->capacity - buffer->size &&
                                !take_pooled_block(buffer, size));

    RETURN_IF_ERROR(qres_buffer_put(buffer, NULL, size));
    if (is_fresh && size >> POOLED_BITS_MIN != 0) {
        platform_hint_filling(buffer->data + buffer->size - size, size);
    }
    return QRES_OK;
}

void batch_buffer_free(struct qres_buffer *buffer) {
    struct pooled_block *block = (void *)buffer->data;
    size_t size = buffer->capacity;
    unsigned bits = qres_bit_length64(size) - 1;

    if (NATIVE_ONLY((size & (size - 1)) == 0 && enter_pool(bits))) {
        if (wanted_counts[bits] != 0 && pool_size + size <= POOL_SIZE_MAX &&
            (pool_size + size <= RESIDENT_MAX ||
             platform_hint_unused(block + 1, size - sizeof *block))) {
            wanted_counts[bits]--;
            block->next = pooled_blocks[bits];
            pooled_blocks[bits] = block;
            pool_size += size;
            buffer->data = NULL;
        }
        atomic_store(&is_pool_free, true);
    }
    qres_buffer_free(buffer);
}
