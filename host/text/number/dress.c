/*
 * dress.c: what stands round the digits of a number.
 *
 * Module: text/number. Spec: spec/table.md 3.4.
 */
#include "number_format.h"

#include <string.h>

bool qres_dress_is_plain(const struct qres_dress *dress) {
    return dress->pad == QRES_PAD_NONE && dress->mark == 0 &&
           dress->print == QRES_PRINT_NONE && !dress->quoted;
}

void qres_dress_mark_text(uint8_t mark, char text[QRES_MARK_SIZE]) {
    static const char *const longer[] = {"", "\xc2\xa0", "\xe2\x80\xaf",
                                         "\xe2\x80\x99"};

    memset(text, 0, QRES_MARK_SIZE);
    if (mark < sizeof longer / sizeof longer[0]) {
        memcpy(text, longer[mark], strlen(longer[mark]));
    } else {
        text[0] = (char)mark;
    }
}

/* A text that grows; `size` goes on counting behind the end of the room. */
struct line {
    uint8_t *out;
    size_t size;
};

static void put(struct line *line, const void *text, size_t size) {
    if (line->size + size <= QRES_SHAPE_CELL_MAX) {
        memcpy(line->out + line->size, text, size);
    }
    line->size += size;
}

static void put_times(struct line *line, const char *text, size_t count) {
    for (size_t i = 0; i < count; i++) {
        put(line, text, 1);
    }
}

/* The number with its thousands parted, `sign` bytes in front of them. */
static void put_marks(struct line *line, const struct qres_dress *dress,
                      const uint8_t *bare, size_t size) {
    char mark[QRES_MARK_SIZE];
    size_t whole = 0;

    qres_dress_mark_text(dress->mark, mark);
    while (whole < size && is_ascii_digit(bare[whole])) {
        whole++;
    }
    for (size_t i = 0; i < whole; i++) {
        if (i != 0 && (whole - i) % 3 == 0) {
            put(line, mark, strlen(mark));
        }
        put(line, bare + i, 1);
    }
    put(line, bare + whole, size - whole);
}

static void put_padded(struct line *line, const struct qres_dress *dress,
                       const uint8_t *bare, size_t size) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct line number = {text, 0};
    size_t sign = size != 0 && (bare[0] == '-' || bare[0] == '+');
    size_t gap;

    put_marks(&number, dress, bare + sign, size - sign);
    if (number.size > sizeof text) {
        line->size = QRES_SHAPE_CELL_MAX + 1;
        return;
    }
    gap = sign + number.size < dress->width && dress->pad != QRES_PAD_NONE
              ? dress->width - sign - number.size
              : 0;
    put_times(line, " ", dress->pad == QRES_PAD_BEFORE ? gap : 0);
    put(line, bare, sign);
    put_times(line, "0", dress->pad == QRES_PAD_ZEROS ? gap : 0);
    put(line, text, number.size);
    put_times(line, " ", dress->pad == QRES_PAD_BEHIND ? gap : 0);
}

size_t qres_dress_on(const struct qres_shape *shape, const uint8_t *bare,
                     size_t size, uint8_t out[QRES_SHAPE_CELL_MAX]) {
    struct line line = {out, 0};

    put(&line, shape->prefix.text, shape->prefix.size);
    put_padded(&line, &shape->dress, bare, size);
    put(&line, shape->suffix.text, shape->suffix.size);
    if (line.size > QRES_SHAPE_CELL_MAX - 2) {
        return 0;
    }
    if (shape->dress.quoted && memchr(out, ',', line.size) != NULL) {
        memmove(out + 1, out, line.size);
        out[0] = '"';
        out[line.size + 1] = '"';
        line.size += 2;
    }
    return line.size;
}

static bool take_affixes(const struct qres_shape *shape,
                         struct qres_cell *cell) {
    size_t before = shape->prefix.size;
    size_t after = shape->suffix.size;

    if (before + after == 0) {
        return true;
    }
    if (cell->size < before + after ||
        memcmp(cell->text, shape->prefix.text, before) != 0 ||
        memcmp(cell->text + cell->size - after, shape->suffix.text, after) !=
            0) {
        return false;
    }
    cell->text += before;
    cell->size -= before + after;
    return true;
}

/* Sign and digits without thousands' marks and zeros in front. */
static size_t copy_bare(const struct qres_dress *dress, struct qres_cell cell,
                        uint8_t *bare) {
    char mark[QRES_MARK_SIZE];
    size_t length;
    size_t size = 0;
    size_t at = 0;

    qres_dress_mark_text(dress->mark, mark);
    length = strlen(mark);
    if (cell.size != 0 && (cell.text[0] == '-' || cell.text[0] == '+')) {
        bare[size++] = cell.text[at++];
    }
    while (dress->pad == QRES_PAD_ZEROS && cell.size - at > 1 &&
           cell.text[at] == '0' && is_ascii_digit(cell.text[at + 1])) {
        at++;
    }
    while (at < cell.size) {
        if (length != 0 && cell.size - at >= length &&
            memcmp(cell.text + at, mark, length) == 0) {
            at += length;
        } else {
            bare[size++] = cell.text[at++];
        }
    }
    return size;
}

bool qres_dress_off(const struct qres_shape *shape, struct qres_cell *cell,
                    uint8_t room[QRES_SHAPE_CELL_MAX]) {
    const struct qres_dress *dress = &shape->dress;
    uint8_t again[QRES_SHAPE_CELL_MAX];
    struct qres_cell bare = *cell;
    size_t size;

    if (qres_dress_is_plain(dress)) {
        return take_affixes(shape, cell);
    }
    if (cell->size > QRES_SHAPE_CELL_MAX) {
        return false;
    }
    if (dress->quoted && bare.size >= 2 && bare.text[0] == '"' &&
        bare.text[bare.size - 1] == '"') {
        bare.text++;
        bare.size -= 2;
    }
    if (!take_affixes(shape, &bare)) {
        return false;
    }
    while (dress->pad != 0 && bare.size != 0 && bare.text[0] == ' ') {
        bare.text++;
        bare.size--;
    }
    while (dress->pad != 0 && bare.size != 0 &&
           bare.text[bare.size - 1] == ' ') {
        bare.size--;
    }
    /* Whatever was taken off: it must come back the same. */
    size = copy_bare(dress, bare, room);
    if (size == 0 || qres_dress_on(shape, room, size, again) != cell->size ||
        memcmp(again, cell->text, cell->size) != 0) {
        return false;
    }
    cell->text = room;
    cell->size = size;
    return true;
}
