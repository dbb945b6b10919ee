/*
 * byte_view.h: a view of bytes that are stored elsewhere.
 *
 * Module: base/collections.
 */
#ifndef QRES_BYTE_VIEW_H
#define QRES_BYTE_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct qres_cell {
    const uint8_t *text;
    size_t size;
};

static inline struct qres_cell qres_cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

/* The rest after the first `size` bytes, which must exist. */
static inline struct qres_cell qres_cell_after(struct qres_cell cell,
                                               size_t size) {
    return (struct qres_cell){cell.text + size, cell.size - size};
}

/* 0 outside the view; an index before the start wraps around. */
static inline uint8_t qres_cell_byte(struct qres_cell cell, size_t at) {
    return at < cell.size ? cell.text[at] : 0;
}

static inline bool qres_cell_same(struct qres_cell a, struct qres_cell b) {
    return a.size == b.size &&
           (a.size == 0 || memcmp(a.text, b.text, a.size) == 0);
}

static inline bool qres_cell_is(struct qres_cell cell, const char *text) {
    return qres_cell_same(cell, qres_cell_of(text));
}

static inline bool qres_cell_has(struct qres_cell cell, uint8_t byte) {
    return cell.size != 0 && memchr(cell.text, byte, cell.size) != NULL;
}

/* Orders as memcmp does, the shorter first. */
static inline int qres_cell_compare(struct qres_cell a, struct qres_cell b) {
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common == 0 ? 0 : memcmp(a.text, b.text, common);

    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/* Accepts a char or a byte, and ignores the locale. */
static inline bool is_ascii_digit(int byte) {
    return (unsigned)byte - '0' <= 9;
}

/* The NUL that ends `set` is not one of its bytes. */
static inline bool is_byte_in(uint8_t byte, const char *set) {
    return byte != 0 && strchr(set, byte) != NULL;
}

#endif
