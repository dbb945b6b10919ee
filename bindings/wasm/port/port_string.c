/*
 * port_string.c: small versions of the functions of string.h.
 *
 * Bindings: wasm.
 */
#include <stdint.h>
#include <string.h>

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

int strncmp(const char *one, const char *other, size_t size) {
    for (; size != 0 && *one != '\0' && *one == *other; size--) {
        one++;
        other++;
    }
    return size != 0 ? (uint8_t)*one - (uint8_t)*other : 0;
}

size_t strspn(const char *text, const char *bytes) {
    size_t size = 0;

    while (text[size] != '\0' && strchr(bytes, text[size]) != NULL) {
        size++;
    }
    return size;
}

size_t strcspn(const char *text, const char *bytes) {
    size_t size = 0;

    while (strchr(bytes, text[size]) == NULL) {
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
