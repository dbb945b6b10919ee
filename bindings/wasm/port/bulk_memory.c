/*
 * bulk_memory.c: memcpy and memset for the functions of wasi-libc.
 *
 * Bindings: wasm. Each becomes one instruction here, whereas the library's own
 * versions are unrolled loops.
 */
#include <string.h>

void *memcpy(void *restrict to, const void *restrict from, size_t size) {
    return __builtin_memcpy(to, from, size);
}

void *memset(void *to, int byte, size_t size) {
    return __builtin_memset(to, byte, size);
}
