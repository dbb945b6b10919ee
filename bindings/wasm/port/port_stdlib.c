/*
 * port_stdlib.c: small versions of qsort and the integer conversions.
 *
 * Bindings: wasm. The conversions accept only base 10 without leading space,
 * and do not set errno.
 */
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

/* Saturates at `limit` and, if signed, at -limit - 1. */
static uint64_t read_decimal(const char *text, char **end, uint64_t limit,
                             bool is_signed) {
    bool is_negative = is_signed && *text == '-';
    const char *at = text + (is_negative || *text == '+');
    uint64_t value = 0;

    limit += is_negative;
    for (; *at >= '0' && *at <= '9'; text = ++at) {
        unsigned digit = (unsigned)(*at - '0');

        value = value > (limit - digit) / 10 ? limit : value * 10 + digit;
    }
    if (end != NULL) {
        *end = (char *)text;
    }
    return is_negative ? 0 - value : value;
}

long strtol(const char *text, char **end, int base) {
    (void)base;
    return (long)read_decimal(text, end, LONG_MAX, true);
}

long long strtoll(const char *text, char **end, int base) {
    (void)base;
    return (long long)read_decimal(text, end, LLONG_MAX, true);
}

unsigned long strtoul(const char *text, char **end, int base) {
    (void)base;
    return (unsigned long)read_decimal(text, end, ULONG_MAX, false);
}

unsigned long long strtoull(const char *text, char **end, int base) {
    (void)base;
    return (unsigned long long)read_decimal(text, end, ULLONG_MAX, false);
}

/* Shellsort, with gaps that shrink by a factor of 2.2 (Gonnet). */
void qsort(void *list, size_t count, size_t size,
           int (*compare)(const void *, const void *)) {
    uint8_t *bytes = list;

    for (size_t gap = count; gap > 1;) {
        size_t step;

        gap = gap < 5 ? 1 : (size_t)(((uint64_t)gap * 5 - 1) / 11);
        step = gap * size;
        for (size_t next = step; next < count * size; next += size) {
            for (size_t at = next;
                 at >= step && compare(bytes + at - step, bytes + at) > 0;
                 at -= step) {
                for (size_t i = at; i < at + size; i++) {
                    uint8_t byte = bytes[i];

                    bytes[i] = bytes[i - step];
                    bytes[i - step] = byte;
                }
            }
        }
    }
}
