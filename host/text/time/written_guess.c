/*
 * written_guess.c: from the text of a time to the format that spells it.
 *
 * Module: text/time. Spec: spec/table.md 3.6.
 *
 * moment_format.c knows what a text may mean, "%m/%d/%Y %I:%M %p"; walking
 * through both tells how it is spelled, "%-m/%-d/%Y %-I:%M %~p".
 */
#include <stdio.h>
#include <string.h>

#include "text_time.h"

/* The two texts side by side, and the format that grows. */
struct walk {
    const char *format;
    struct qres_cell cell;
    char out[QRES_SHAPE_WRITTEN_SIZE];
    size_t size;
    struct qres_shape *shape;
};

static void put(struct walk *walk, char byte) {
    if (walk->size < sizeof walk->out) {
        walk->out[walk->size] = byte;
    }
    walk->size++;
}

static void put_text(struct walk *walk, const char *text) {
    while (*text != '\0') {
        put(walk, *text++);
    }
}

static size_t letters_of(struct qres_cell cell) {
    size_t size = 0;

    while ((uint8_t)((qres_cell_byte(cell, size) | 0x20u) - 'a') < 26) {
        size++;
    }
    return size;
}

static void skip(struct walk *walk, size_t size) {
    size = size < walk->cell.size ? size : walk->cell.size;
    walk->cell.text += size;
    walk->cell.size -= size;
}

/* Jun, June, JUN or jun. */
static void spell_name(struct walk *walk, char letter) {
    size_t size = letters_of(walk->cell);
    bool first = (qres_cell_byte(walk->cell, 0) & 0x20u) != 0;
    bool second = (qres_cell_byte(walk->cell, 1) & 0x20u) != 0;

    put(walk, '%');
    if (letter != 'p' && !first && !second) {
        put(walk, '^');
    } else if (first) {
        put(walk, '~');
    }
    put(walk, size > 3 ? (char)(letter & ~0x20) : letter);
    skip(walk, size);
}

static void spell_number(struct walk *walk, char letter) {
    size_t most = letter == 'Y' ? 4 : letter == 'j' ? 3 : 2;
    bool is_padded = qres_cell_byte(walk->cell, 0) == ' ';
    size_t size = 0;

    put(walk, '%');
    if (is_padded) {
        put(walk, '_');
        skip(walk, 1);
    }
    while (size < (strchr("DE", letter) != NULL ? 6 : most) &&
           is_ascii_digit(qres_cell_byte(walk->cell, size))) {
        size++;
    }
    if (size == 1 && most == 2 && letter != 'D' && !is_padded) {
        put(walk, '-');
    }
    put(walk, letter);
    skip(walk, size);
}

/*
 * Decimals of the second, which the formats of "Timestamp parsing" in
 * text_time.h do not show.
 */
static void spell_fraction(struct walk *walk) {
    uint8_t mark = qres_cell_byte(walk->cell, 0);
    uint8_t size = 0;

    if ((mark != '.' && mark != ',') ||
        !is_ascii_digit(qres_cell_byte(walk->cell, 1))) {
        return;
    }
    while (size < 9 && is_ascii_digit(qres_cell_byte(walk->cell, size + 1u))) {
        size++;
    }
    put(walk, (char)mark);
    put_text(walk, "%f");
    walk->shape->comma = mark == ',';
    walk->shape->scale = size;
    skip(walk, size + 1u);
}

/*
 * Formats of "Timestamp parsing" in text_time.h take any number of spaces for
 * one, and "1:30PM" for "%I:%M %p". One of several belongs to a single digit:
 * "Jun  1".
 */
static void spell_mark(struct walk *walk) {
    size_t spaces = 0;

    while (qres_cell_byte(walk->cell, spaces) == ' ') {
        spaces++;
    }
    if (walk->format[0] != ' ') {
        put(walk, walk->format[0]);
        skip(walk, 1);
    } else if (spaces > 1 &&
               is_ascii_digit(qres_cell_byte(walk->cell, spaces)) &&
               !is_ascii_digit(qres_cell_byte(walk->cell, spaces + 1))) {
        spaces--;
    }
    for (size_t i = 0; walk->format[0] == ' ' && i < spaces; i++) {
        put(walk, ' ');
        skip(walk, 1);
    }
    walk->format++;
}

static void spell(struct walk *walk) {
    char letter = walk->format[0] == '%' ? walk->format[1] : '\0';

    if (letter == '\0') {
        spell_mark(walk);
        return;
    }
    if (strchr("bap", letter) != NULL) {
        spell_name(walk, letter);
    } else {
        spell_number(walk, letter);
    }
    walk->format += 2;
    if (letter == 'S') {
        spell_fraction(walk);
    }
}

static void set_affix(struct qres_affix *affix, const uint8_t *text,
                      size_t size) {
    affix->size = (uint8_t)size;
    memcpy(affix->text, text, size);
}

/* The shape that spells a cell which `format` reads; false: none does. */
static bool find_shape(struct qres_shape *shape, const char *format,
                       struct qres_cell cell) {
    struct qres_cell whole = cell;
    struct walk walk = {format, cell, "", 0, shape};
    int64_t time;

    memset(shape, 0, sizeof *shape);
    shape->kind = QRES_SHAPE_TIME;
    shape->type = QRES_TYPE_I64;
    shape->unit = 1;
    while (qres_cell_byte(walk.cell, 0) == '"' ||
           qres_cell_byte(walk.cell, 0) == ' ') {
        skip(&walk, 1);
    }
    if (cell.size - walk.cell.size > QRES_SHAPE_AFFIX_MAX) {
        return false;
    }
    set_affix(&shape->prefix, cell.text, cell.size - walk.cell.size);
    while (*walk.format != '\0') {
        spell(&walk);
    }
    if (walk.size >= sizeof walk.out || walk.cell.size > QRES_SHAPE_AFFIX_MAX) {
        return false;
    }
    set_affix(&shape->suffix, walk.cell.text, walk.cell.size);
    memcpy(shape->written, walk.out, sizeof shape->written);
    whole.text += shape->prefix.size;
    whole.size -= (size_t)shape->prefix.size + shape->suffix.size;
    shape->layout.order = qres_written_order(shape->written);
    return qres_written_check(shape->written) &&
           qres_written_read(shape, whole, &time) == QRES_OK;
}

size_t qres_written_guess(struct qres_cell cell,
                          struct qres_shape shapes[QRES_WRITTEN_GUESSES]) {
    /* What goes beyond a day is no moment. */
    static const char *const durations[] = {
        "%E:%M:%S",         "%E:%M",           "%D %H:%M:%S",
        "%D days %H:%M:%S", "%D day %H:%M:%S", "%D days, %H:%M:%S",
        "%D.%H:%M:%S",      "%Dd %H:%M:%S",    "%Dd %Hh %Mm %Ss",
        "%Dd %Hh %Mm",      "%Eh %Mm %Ss",     "%Eh %Mm"};
    char formats[QRES_WRITTEN_GUESSES][QRES_MOMENT_FORMAT_SIZE];
    size_t count = qres_moment_guess(cell, formats, QRES_WRITTEN_GUESSES);
    size_t found = 0;

    for (size_t i = 0; i < count; i++) {
        found += find_shape(&shapes[found], formats[i], cell);
    }
    for (size_t i = 0; i < sizeof durations / sizeof durations[0] &&
                       found < QRES_WRITTEN_GUESSES;
         i++) {
        found += find_shape(&shapes[found], durations[i], cell);
    }
    return found;
}

/* ---- what only other cells tell ----------------------------------------- */

static unsigned lone_bit(char letter) {
    return letter == 'd'                                     ? 1
           : letter == 'm'                                   ? 2
           : letter == 'H' || letter == 'I' || letter == 'E' ? 4
                                                             : 0;
}

bool qres_written_vary(const struct qres_shape *shape, unsigned variant,
                       struct qres_shape *out) {
    struct walk walk = {shape->written, {NULL, 0}, "", 0, out};
    unsigned fraction = variant / 8;
    unsigned lone = variant % 8;
    unsigned seen = 0;
    bool cuts = fraction == 0;

    *out = *shape;
    while (*walk.format != '\0') {
        const char *at = walk.format;
        char letter = at[0] != '%' ? '\0' : at[1] == '-' ? at[2] : at[1];

        if (fraction != 0 && strncmp(at + 1, "%f", 2) == 0) {
            put_text(&walk, fraction == 1 ? "%_f" : "%-f");
            out->scale = fraction == 1 ? out->scale : 9;
            walk.format += 3;
            cuts = true;
        } else if (lone_bit(letter) != 0) {
            put_text(&walk, (lone & lone_bit(letter)) != 0 ? "%-" : "%");
            put(&walk, letter);
            seen |= lone_bit(letter);
            walk.format += at[1] == '-' ? 3 : 2;
        } else {
            put(&walk, *walk.format++);
            if (strncmp(at, "%%", 2) == 0) {
                put(&walk, *walk.format++);
            }
        }
    }
    put(&walk, '\0');
    memcpy(out->written, walk.out, sizeof out->written);
    return cuts && (lone & ~seen) == 0 && walk.size <= sizeof walk.out;
}
