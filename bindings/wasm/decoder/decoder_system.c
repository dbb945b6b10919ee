/*
 * decoder_system.c: what else rooms below ask of a C library.
 *
 * Bindings: wasm, decoder.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "port_float.h"

/* One instruction each, as these files are compiled with -mbulk-memory. */
void *memcpy(void *out, const void *bytes, size_t size) {
    return __builtin_memcpy(out, bytes, size);
}
void *memmove(void *out, const void *bytes, size_t size) {
    return __builtin_memmove(out, bytes, size);
}
void *memset(void *out, int byte, size_t size) {
    return __builtin_memset(out, byte, size);
}

int memcmp(const void *one, const void *other, size_t size) {
    const uint8_t *a = one;
    const uint8_t *b = other;

    for (; size != 0 && *a == *b; size--) {
        a++;
        b++;
    }
    return size != 0 ? *a - *b : 0;
}

void *memchr(const void *bytes, int byte, size_t size) {
    const uint8_t *at = bytes;

    for (; size != 0 && *at != (uint8_t)byte; size--) {
        at++;
    }
    return size != 0 ? (void *)at : NULL;
}

size_t strlen(const char *text) {
    size_t size = 0;

    while (text[size] != '\0') {
        size++;
    }
    return size;
}

int strcmp(const char *one, const char *other) {
    while (*one != '\0' && *one == *other) {
        one++;
        other++;
    }
    return (uint8_t)*one - (uint8_t)*other;
}

size_t strspn(const char *text, const char *bytes) {
    size_t size = 0;

    while (text[size] != '\0' && strchr(bytes, text[size]) != NULL) {
        size++;
    }
    return size;
}

char *strchr(const char *text, int byte) {
    return memchr(text, byte, strlen(text) + 1);
}

char *strstr(const char *text, const char *part) {
    size_t size = strlen(part);

    for (size_t left = strlen(text); left >= size; left--, text++) {
        if (memcmp(text, part, size) == 0) {
            return (char *)text;
        }
    }
    return NULL;
}

/* Only decimal exponents are read. */
long strtol(const char *text, char **end, int base) {
    (void)end;
    (void)base;
    return float_read_integer(&text);
}

/* Heapsort would be as short; what is sorted here is nearly in order. */
void qsort(void *list, size_t count, size_t size,
           int (*compare)(const void *, const void *)) {
    uint8_t *first = list;
    uint8_t *end = first + count * size;

    for (uint8_t *next = first; next < end; next += size) {
        for (uint8_t *at = next; at > first && compare(at - size, at) > 0;
             at -= size) {
            for (size_t i = 0; i < size; i++) {
                uint8_t byte = at[i];

                at[i] = at[i - size];
                at[i - size] = byte;
            }
        }
    }
}
