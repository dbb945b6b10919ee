/*
 * dress_guess.c: how the numbers of a column may be dressed.
 *
 * Module: text/shape. Spec: spec/table.md 3.6.
 */
#include <string.h>

#include "number_format.h"
#include "text_shape_private.h"

static void cut(struct qres_cell *cell, size_t before, size_t after) {
    cell->text += before;
    cell->size -= before + after;
}

static bool cut_quotes(struct qres_cell *cell) {
    bool quoted = cell->size >= 2 && cell->text[0] == '"' &&
                  cell->text[cell->size - 1] == '"';

    cut(cell, quoted, quoted);
    return quoted;
}

/* ---- marks -------------------------------------------------------------- */

static const uint8_t marks[QRES_DRESS_MARKS] = {
    ',', '.', ' ', '\'', QRES_MARK_SPACE, QRES_MARK_NARROW, QRES_MARK_QUOTE};
#define MARKS QRES_DRESS_MARKS

/* One to three digits, a mark, three digits and no fourth: which of `marks`,
 * or MARKS. */
static size_t find_mark(struct qres_cell cell) {
    size_t at = 0;
    size_t run = 0;

    while (at < cell.size && !is_ascii_digit(cell.text[at])) {
        at++;
    }
    while (is_ascii_digit(qres_cell_byte(cell, at + run))) {
        run++;
    }
    if (run == 0 || run > 3 || (run == 1 && cell.text[at] == '0')) {
        return MARKS;
    }
    at += run;
    for (size_t i = 0; i < MARKS; i++) {
        char text[QRES_MARK_SIZE];
        size_t size;

        qres_dress_mark_text(marks[i], text);
        size = strlen(text);
        if (cell.size - at >= size + 3 &&
            memcmp(cell.text + at, text, size) == 0 &&
            is_ascii_digit(cell.text[at + size]) &&
            is_ascii_digit(cell.text[at + size + 1]) &&
            is_ascii_digit(cell.text[at + size + 2]) &&
            !is_ascii_digit(qres_cell_byte(cell, at + size + 3))) {
            return i;
        }
    }
    return MARKS;
}

/* ---- all cells ---------------------------------------------------------- */

static void look_at_marks(struct qres_dress_looks *looks, struct qres_cell cell,
                          uint32_t weight) {
    size_t mark = find_mark(cell);
    size_t at = cell.size;

    looks->mark[mark] += weight;
    while (at != 0 && cell.text[at - 1] != '.' && cell.text[at - 1] != ',') {
        at--;
    }
    /* Behind the last mark of thousands there are just three digits. */
    if (at != 0 && (mark == MARKS || cell.text[at - 1] != marks[mark])) {
        looks->points += cell.text[at - 1] == '.' ? weight : 0;
        looks->commas += cell.text[at - 1] == ',' ? weight : 0;
    }
}

static void look(struct qres_dress_looks *looks, struct qres_cell cell,
                 uint32_t weight) {
    size_t size;
    bool negative;
    bool padded;

    looks->cells += weight;
    looks->quoted += cut_quotes(&cell) ? weight : 0;
    if (cell.size == 0 || cell.size > QRES_DRESS_WIDTH_MAX) {
        return;
    }
    size = cell.size;
    looks->before += cell.text[0] == ' ' ? weight : 0;
    looks->behind += cell.text[size - 1] == ' ' ? weight : 0;
    negative = cell.text[0] == '-';
    padded = qres_cell_byte(cell, negative) == '0' &&
             is_ascii_digit(qres_cell_byte(cell, negative + 1u));
    looks->negative += padded && negative ? weight : 0;
    looks->sizes[size] +=
        padded || cell.text[0] == ' ' || cell.text[size - 1] == ' ' ? weight
                                                                    : 0;
    look_at_marks(looks, cell, weight);
}

static bool has_number(struct qres_cell cell) {
    size_t digits = 0;
    size_t letters = 0;

    for (size_t i = 0; cell.text != NULL && i < cell.size; i++) {
        digits += is_ascii_digit(cell.text[i]);
        letters += (uint8_t)((cell.text[i] | 0x20) - 'a') < 26;
    }
    return digits != 0 && letters <= 4;
}

static uint8_t common_size(const struct qres_dress_looks *looks) {
    uint8_t found = 0;

    for (uint8_t i = 0; i <= QRES_DRESS_WIDTH_MAX; i++) {
        found = looks->sizes[i] > looks->sizes[found] ? i : found;
    }
    return found;
}

/* ---- frames ------------------------------------------------------------- */

/* What stands before and behind the number of the probe, quotes too. */
static bool find_affixes(struct qres_shape *frame, struct qres_cell probe,
                         bool quoted) {
    struct qres_cell cell = probe;
    struct qres_cell whole;
    size_t from = 0;
    size_t to;

    if (quoted) {
        (void)cut_quotes(&cell);
    }
    whole = cell;
    while (qres_cell_byte(cell, cell.size - 1) == ' ') {
        cell.size--;
    }
    to = cell.size;
    while (from < to && !is_ascii_digit(cell.text[from]) &&
           strchr("+-.", cell.text[from]) == NULL && cell.text[from] != ' ') {
        from++;
    }
    while (to > from && !is_ascii_digit(cell.text[to - 1]) &&
           cell.text[to - 1] != '.') {
        to--;
    }
    if (from > QRES_SHAPE_AFFIX_MAX || cell.size - to > QRES_SHAPE_AFFIX_MAX) {
        return false;
    }
    qres_affix_set(&frame->prefix, whole.text, from);
    qres_affix_set(&frame->suffix, cell.text + to, cell.size - to);
    return true;
}

static void set_pad(struct qres_shape *frame,
                    const struct qres_dress_looks *looks, bool quoted) {
    size_t affixes = (size_t)frame->prefix.size + frame->suffix.size;
    size_t size = common_size(looks) + (quoted ? 2u : 0u);

    frame->dress.pad = looks->before != 0 && looks->before >= looks->behind
                           ? QRES_PAD_BEFORE
                       : looks->behind != 0   ? QRES_PAD_BEHIND
                       : looks->negative != 0 ? QRES_PAD_ZEROS
                                              : QRES_PAD_NONE;
    if (frame->dress.pad != QRES_PAD_NONE && size > affixes) {
        frame->dress.width = (uint8_t)(size - affixes);
    }
}

static void look_at_class(struct qres_dress_looks *looks,
                          const struct cell_class *entry,
                          const struct qres_cell *cells) {
    if (entry->repeats != 0 && has_number(cells[entry->example])) {
        look(looks, cells[entry->example], entry->repeats);
    }
}

void qres_dress_look(struct qres_dress_looks *looks,
                     const struct qres_cell *cells, size_t count) {
    struct cell_class classes[CELL_CLASS_COUNT] = {{0, 0, 0}};

    memset(looks, 0, sizeof *looks);
    for (size_t i = 0; i < count; i++) {
        uint64_t key =
            cells[i].text != NULL ? cell_class_key(cells[i], '.') : 0;
        struct cell_class *entry = &classes[cell_class_index(key)];

        cell_class_prefetch(cells, i, count);
        if (key == 0 || entry->key != key) {
            look_at_class(looks, entry, cells);
            *entry = (struct cell_class){key, (uint32_t)i, 0};
        }
        entry->repeats++;
    }
    for (size_t i = 0; i < CELL_CLASS_COUNT; i++) {
        look_at_class(looks, &classes[i], cells);
    }
}

size_t qres_dress_guess(struct qres_cell probe,
                        const struct qres_dress_looks *looks,
                        struct qres_shape frames[QRES_DRESS_FRAMES]) {
    struct qres_shape frame;
    bool mixed;
    bool all_quoted;
    size_t found = 0;

    mixed = looks->quoted != 0 && looks->quoted != looks->cells;
    all_quoted = looks->quoted != 0 && !mixed;
    memset(&frame, 0, sizeof frame);
    if (probe.text == NULL || !find_affixes(&frame, probe, mixed)) {
        return 0;
    }
    frame.dress.quoted = mixed;
    set_pad(&frame, looks, all_quoted);
    frame.comma = looks->commas > looks->points;
    if (!qres_dress_is_plain(&frame.dress)) {
        frames[found++] = frame;
    }
    for (size_t i = 0; i < MARKS && found < QRES_DRESS_FRAMES; i++) {
        if (looks->mark[i] != 0) {
            frame.dress.mark = marks[i];
            frame.comma = marks[i] == '.' ||
                          (marks[i] != ',' && looks->commas > looks->points);
            frames[found++] = frame;
        }
    }
    return found;
}

/* ---- printf ------------------------------------------------------------- */

size_t qres_print_guess(struct qres_cell probe,
                        struct qres_shape shapes[QRES_PRINT_GUESSES]) {
    struct qres_shape frame;
    size_t from;
    size_t digits = 0;
    size_t decimals = 0;
    bool marked = false;
    bool exponent = false;

    memset(&frame, 0, sizeof frame);
    if (probe.text == NULL || probe.size > QRES_DRESS_WIDTH_MAX ||
        !find_affixes(&frame, probe, false)) {
        return 0;
    }
    from = frame.prefix.size;
    for (size_t i = from; i < probe.size - frame.suffix.size && !exponent;
         i++) {
        uint8_t byte = probe.text[i];

        exponent = (byte | 0x20) == 'e';
        digits += is_ascii_digit(byte) && (digits != 0 || byte != '0');
        decimals += is_ascii_digit(byte) && marked;
        marked = marked || byte == '.' || byte == ',';
        frame.comma = frame.comma || byte == ',';
    }
    if (digits <= 15 || digits > QRES_PRINT_MAX || decimals == 0) {
        return 0;
    }
    if (probe.text[from] == ' ') {
        frame.dress.pad = QRES_PAD_BEFORE;
        frame.dress.width = (uint8_t)(probe.size - from - frame.suffix.size);
    }
    frame.notation.exponent = 1;
    frame.digits = 1;
    frame.dress.digits = (uint8_t)(exponent ? decimals : digits);
    frame.dress.print = exponent ? QRES_PRINT_E : QRES_PRINT_G;
    for (unsigned i = 0; i < QRES_PRINT_GUESSES; i++) {
        shapes[i] = frame;
        shapes[i].kind =
            i % 2 == 0 ? QRES_SHAPE_SHORTEST32 : QRES_SHAPE_SHORTEST64;
        shapes[i].type = i % 2 == 0 ? QRES_TYPE_F32 : QRES_TYPE_F64;
        if (i >= 2) {
            shapes[i].dress.print = QRES_PRINT_F;
            shapes[i].dress.digits = (uint8_t)decimals;
        }
    }
    return exponent ? 2 : 4;
}
