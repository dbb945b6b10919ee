/*
 * column_slots.c: prints a block of a column's cells into slots.
 *
 * Module: text/shape. Spec: spec/table.md 3, 4.
 */
#include "column_slots.h"

#include <stdlib.h>

#include "native_only.h"
#include "number_format.h"
#include "text_shape_private.h"

#define SLOT_CACHE_BITS     13
#define SLOT_CACHE_ROW_MIN  64  /* tiny tables do without the cache */
#define SLOT_CACHE_CREDIT   256 /* a miss costs 1, and a hit earns 2 */
#define SLOT_CACHE_SHAPES   100
#define SLOT_CACHE_TEXT_MAX 22
#define PIECE_PAUSE         16 /* blocks after one whose cells were too long */
#define SLOT_RUN_MAX        128

/* A slot with its key in the unused part of the text. */
struct cached_slot {
    uint8_t text[SLOT_CACHE_TEXT_MAX];
    uint8_t tag; /* 0: unused */
    uint8_t cell[8];
    uint8_t size;
};

_Static_assert(sizeof(struct cached_slot) == sizeof(struct qres_cell_slot),
               "an entry is copied as a slot");

/* Columns and row groups that have the same shape share their entries. */
struct slot_cache_entries {
    struct cached_slot slots[1u << SLOT_CACHE_BITS];
    struct qres_shape shapes[SLOT_CACHE_SHAPES];
    size_t shape_count;
};

/* ---- strings ------------------------------------------------------------- */

/* The string from ends[0] to ends[1]. */
static inline void fill_string_slot(struct qres_buffer text,
                                    const uint32_t *ends,
                                    struct qres_cell_slot *slot) {
    size_t size = ends[1] - ends[0];

    if (ends[0] + sizeof *slot <= text.capacity) {
        memcpy(slot, text.data + ends[0], sizeof *slot);
    } else if (size - 1 < QRES_CELL_SLOT_TEXT_MAX) {
        memcpy(slot->text, text.data + ends[0], size);
    }
    slot->size = size <= QRES_CELL_SLOT_TEXT_MAX
                     ? (uint8_t)((size - 1) % COLUMN_SLOT_EMPTY + 1)
                     : 0;
}

static void fill_word_slots(const struct qres_column_cells *cells,
                            const int64_t *indices, uint32_t count,
                            struct qres_cell_slot *slots) {
    const struct qres_buffer text = *cells->text;
    const uint32_t *ends = cells->texts.ends.items;
    const size_t word_count = cells->texts.count;

    for (uint32_t i = 0; i < count; i++) {
        if ((uint64_t)indices[i] < word_count) {
            fill_string_slot(text, ends + indices[i], &slots[i]);
        } else {
            slots[i].size = 0;
        }
    }
}

/* Strings are taken in order, so the first long one ends the fast path. */
static void fill_text_slots(struct qres_column_cells *cells, uint32_t count,
                            struct qres_cell_slot *slots) {
    struct qres_roll *texts = &cells->texts;
    uint32_t done = 0;

    if (NATIVE_ONLY(cells->escapes.count == 0 &&
                    count <= texts->count - texts->next)) {
        for (; done < count; done++) {
            fill_string_slot(*cells->text,
                             texts->ends.items + texts->next + done,
                             &slots[done]);
            if (slots[done].size == 0) {
                break;
            }
        }
    }
    texts->next += done;
    memset(slots + done, 0, (count - done) * sizeof *slots);
}

/* ---- numbers ------------------------------------------------------------- */

/* The tag after the result is for cells with ULP offsets. 0: none is left. */
static unsigned find_shape_tag(struct slot_cache_entries *entries,
                               const struct qres_shape *shape) {
    size_t i = 0;

    while (i < entries->shape_count && /* unequal padding is only a miss */
           /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison) */
           memcmp(&entries->shapes[i], shape, sizeof *shape) != 0) {
        i++;
    }
    if (i == SLOT_CACHE_SHAPES) {
        return 0;
    }
    memcpy(&entries->shapes[i], shape, sizeof *shape);
    entries->shape_count += i == entries->shape_count;
    return 2 * (unsigned)i + 1;
}

/* The cache is optional, so a failed allocation is not an error. */
static void open_slot_cache(struct qres_column_cells *cells,
                            const struct qres_shape *shape,
                            struct slot_cache *cache) {
    if (cache->entries == NULL) {
        cache->entries = calloc(1, sizeof *cache->entries);
    }
    cells->cache_tag =
        cache->entries != NULL ? find_shape_tag(cache->entries, shape) : 0;
    cells->cache_credit = cells->cache_tag != 0 ? SLOT_CACHE_CREDIT : -1;
}

static inline struct cached_slot *find_entry(struct cached_slot *entries,
                                             int64_t cell, uint64_t tag) {
    return &entries[((uint64_t)cell + (tag << 24)) * HASH_MULTIPLIER >>
                    (64 - SLOT_CACHE_BITS)];
}

/*
 * Floats are slow to print, and most sensors repeat their values. No branch
 * depends on a hit. Returns the number of misses.
 */
static size_t fill_cached_slots(struct qres_cell_writer *writer,
                                struct cached_slot *entries, uint8_t tag,
                                const int64_t *values, size_t count,
                                struct qres_cell_slot *restrict slots) {
    struct qres_cell_slot printed[SLOT_RUN_MAX + QRES_CELL_SLOT_SLACK];
    int64_t misses[SLOT_RUN_MAX];
    uint8_t rows[SLOT_RUN_MAX];
    size_t miss_count = 0;

    for (size_t i = 0; i < count; i++) {
        const struct cached_slot *entry = find_entry(entries, values[i], tag);

        memcpy(&slots[i], entry, sizeof *slots);
        rows[miss_count] = (uint8_t)i;
        miss_count += (qres_load64(entry->cell) != (uint64_t)values[i]) |
                      (entry->tag != tag);
    }
    for (size_t i = 0; i < miss_count; i++) {
        misses[i] = values[rows[i]];
    }
    if (miss_count != 0) {
        qres_cell_writer_fill(writer, misses, miss_count, printed);
    }
    for (size_t i = 0; i < miss_count; i++) {
        struct cached_slot *entry = find_entry(entries, misses[i], tag);

        slots[rows[i]] = printed[i];
        memcpy(entry, &printed[i], sizeof *entry);
        entry->tag = printed[i].size <= SLOT_CACHE_TEXT_MAX ? tag : 0;
        qres_store64(entry->cell, (uint64_t)misses[i]);
    }
    return miss_count;
}

/* At most SLOT_RUN_MAX cells. */
static void fill_float_slots(struct qres_column_cells *cells,
                             struct qres_cell_writer *writer,
                             struct slot_cache *cache, const int64_t *values,
                             size_t count, struct qres_cell_slot *slots) {
    uint64_t tag = cells->cache_tag +
                   (cells->column->shape.nudged && !writer->shape->nudged);

    if (cells->cache_credit <= 0) {
        qres_cell_writer_fill(writer, values, count, slots);
        return;
    }
    cells->cache_credit +=
        2 * (int32_t)count -
        3 * (int32_t)fill_cached_slots(writer, cache->entries->slots,
                                       (uint8_t)tag, values, count, slots);
}

/* Replaces the cells that have a ULP offset with the text of their float64. */
static void fill_offset_slots(struct qres_column_cells *cells,
                              const struct qres_shape *shape,
                              struct slot_cache *cache, uint32_t row,
                              size_t count, struct qres_cell_slot *slots) {
    const int8_t *offsets = (const int8_t *)cells->ulp_offsets.data + row;
    const int64_t *values = cells->column->cells + row;
    struct qres_cell_slot printed[SLOT_RUN_MAX + QRES_CELL_SLOT_SLACK];
    struct qres_shape shortest;
    struct qres_cell_writer writer;
    int64_t floats[SLOT_RUN_MAX];
    uint8_t rows[SLOT_RUN_MAX];
    size_t found = 0;

    for (size_t i = 0; i < count; i++) {
        rows[found] = (uint8_t)i;
        found += offsets[i] != 0;
    }
    if (found == 0) {
        return;
    }
    for (size_t i = 0; i < found; i++) {
        floats[i] = qres_ulp_text_float(shape, (uint64_t)values[rows[i]],
                                        offsets[rows[i]]);
    }
    shortest = qres_ulp_text_shape(shape);
    qres_cell_writer_open(&writer, &shortest);
    fill_float_slots(cells, &writer, cache, floats, found, printed);
    for (size_t i = 0; i < found; i++) {
        slots[rows[i]] = printed[i];
    }
}

static void fill_number_slots(struct qres_column_cells *cells,
                              struct qres_cell_writer *writer,
                              struct slot_cache *cache, uint32_t row,
                              uint32_t count, struct qres_cell_slot *slots) {
    const struct qres_shape *shape = writer->shape;
    const int64_t *values = cells->column->cells + row;
    bool is_float = shape->kind >= QRES_SHAPE_SIGNIFICANT &&
                    shape->kind <= QRES_SHAPE_WIDENED;

    if (!NATIVE_ONLY(is_float)) {
        qres_cell_writer_fill(writer, values, count, slots);
    }
    if (!NATIVE_ONLY(is_float || shape->nudged)) {
        for (uint32_t i = 0; shape->nudged && i < count; i++) {
            slots[i].size =
                cells->ulp_offsets.data[row + i] == 0 ? slots[i].size : 0;
        }
        return;
    }
    if (cells->cache_tag == 0 && cells->cache_credit == 0 &&
        row + count >= SLOT_CACHE_ROW_MIN) {
        open_slot_cache(cells, shape, cache);
    }
    for (uint32_t i = 0; i < count; i += SLOT_RUN_MAX) {
        size_t run = count - i < SLOT_RUN_MAX ? count - i : SLOT_RUN_MAX;

        if (is_float) {
            fill_float_slots(cells, writer, cache, values + i, run, slots + i);
        }
        if (shape->nudged) {
            fill_offset_slots(cells, shape, cache, row + i, run, slots + i);
        }
    }
}

/* Adds affixes and spaces. Each step may overwrite the following slot. */
static void pad_slots(const struct qres_shape *shape, uint32_t count,
                      struct qres_cell_slot *slots) {
    const struct qres_affix suffix = shape->suffix;
    const size_t start = shape->prefix.size;
    const size_t width =
        shape->dress.pad != QRES_PAD_NONE ? shape->dress.width : 0;
    const bool is_behind = shape->dress.pad == QRES_PAD_BEHIND;
    struct qres_cell_slot next = slots[0];
    struct qres_cell_slot blank;

    memset(&blank, ' ', sizeof blank);
    memcpy(blank.text, shape->prefix.text, start);
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_cell_slot bare = next;
        uint8_t *out = (uint8_t *)slots + i * sizeof *slots;
        size_t end = start + (bare.size > width ? bare.size : width);

        next = slots[i + 1];
        if (bare.size == 0 || end + suffix.size > QRES_CELL_SLOT_TEXT_MAX) {
            slots[i].size = 0;
            continue;
        }
        slots[i] = blank;
        memcpy(out + (is_behind ? start : end - bare.size), &bare, sizeof bare);
        if (is_behind) {
            memset(out + start + bare.size, ' ', sizeof bare);
        }
        memcpy(out + end, suffix.text, sizeof suffix.text);
        slots[i].size = (uint8_t)(end + suffix.size);
    }
}

/* Prints bare numbers with the fast writers, and then decorates them. */
static void fill_decorated_slots(struct qres_column_cells *cells,
                                 struct slot_cache *cache, uint32_t row,
                                 uint32_t count, struct qres_cell_slot *slots) {
    const struct qres_shape *shape = &cells->column->shape;
    struct qres_shape bare = *shape;
    struct qres_cell_writer writer;

    bare.prefix.size = bare.suffix.size = 0;
    bare.dress = (struct qres_dress){.print = shape->dress.print,
                                     .digits = shape->dress.digits};
    qres_cell_writer_open(&writer, &bare);
    fill_number_slots(cells, &writer, cache, row, count, slots);
    if (shape->dress.mark == 0 && !shape->dress.quoted &&
        shape->dress.pad != QRES_PAD_ZEROS) {
        pad_slots(shape, count, slots);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint8_t text[QRES_SHAPE_CELL_MAX];

        if (slots[i].size != 0) {
            size_t size =
                qres_dress_on(shape, slots[i].text, slots[i].size, text);

            memcpy(&slots[i], text, sizeof *slots);
            slots[i].size = size <= QRES_CELL_SLOT_TEXT_MAX ? (uint8_t)size : 0;
        }
    }
}

/* ---- columns ------------------------------------------------------------- */

static void fill_null_slots(const struct qres_column_cells *cells,
                            const int64_t *values, uint32_t count,
                            struct qres_cell_slot *slots) {
    const struct qres_affix null = cells->column->shape.missing;
    const int64_t missing = cells->missing;

    for (uint32_t i = 0; i < count; i++) {
        if (values[i] == missing) {
            memcpy(slots[i].text, null.text, sizeof null.text);
            slots[i].size = null.size != 0 ? null.size : COLUMN_SLOT_EMPTY;
        }
    }
}

/* Processors do not follow as many streams as a wide table has columns. */
static inline void prefetch_next_cells(const int64_t *next, size_t count) {
#if defined(__GNUC__)
    for (size_t i = 0; NATIVE_ONLY(i < count); i += 8) {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): may be past the column */
        __builtin_prefetch((const void *)((uintptr_t)next + (i + 7) * 8), 0, 2);
    }
#else
    (void)next, (void)count;
#endif
}

static bool are_all_equal(const int64_t *values, size_t count) {
    return values[0] == values[count - 1] &&
           memcmp(values, values + 1, (count - 1) * sizeof *values) == 0;
}

/* Ignores escaped cells. */
static void fill_value_slots(struct qres_column_cells *cells,
                             struct slot_cache *cache, uint32_t row,
                             uint32_t count, struct qres_cell_slot *slots) {
    const struct qres_shape *shape = &cells->column->shape;
    const int64_t *values = cells->column->cells + row;
    bool is_constant =
        NATIVE_ONLY(!shape->nudged && are_all_equal(values, count));
    uint32_t printed = is_constant ? 1 : count;

    prefetch_next_cells(values + count, count);
    if (shape->kind == QRES_SHAPE_WORDS) {
        fill_word_slots(cells, values, printed, slots);
    } else if (NATIVE_ONLY(shape->kind != QRES_SHAPE_TIME &&
                           (cells->writer.is_affixed ||
                            !qres_dress_is_plain(&shape->dress)))) {
        fill_decorated_slots(cells, cache, row, printed, slots);
    } else {
        fill_number_slots(cells, &cells->writer, cache, row, printed, slots);
    }
    if (shape->absent) {
        fill_null_slots(cells, values, printed, slots);
    }
    for (struct qres_cell_slot first = slots[0]; printed < count; printed++) {
        slots[printed] = first;
    }
}

void column_slots_fill(struct qres_column_cells *cells,
                       struct slot_cache *cache, uint32_t row, uint32_t count,
                       struct qres_cell_slot *slots) {
    const struct qres_roll *escapes = &cells->escapes;

    QRES_ASSERT(count != 0);
    if (cells->column->shape.kind == QRES_SHAPE_TEXT) {
        fill_text_slots(cells, count, slots);
    } else {
        fill_value_slots(cells, cache, row, count, slots);
    }
    for (size_t i = escapes->next;
         i < escapes->count && escapes->rows.items[i] - row < count; i++) {
        slots[escapes->rows.items[i] - row].size = 0;
    }
}

/* ---- pieces -------------------------------------------------------------- */

/* Loads PIECE_SIZE bytes, of which fewer are the text. */
static inline uint64_t make_piece(const uint8_t *text, size_t size,
                                  uint64_t separator) {
    uint64_t end = (uint64_t)1 << 8 * size;

    return (qres_load64(text) & (end - 1)) | separator * end;
}

static bool fill_word_pieces(const struct qres_column_cells *cells,
                             const int64_t *indices, size_t count,
                             struct cell_pieces pieces) {
    const struct qres_buffer text = *cells->text;
    const uint32_t *ends = cells->texts.ends.items;
    const size_t word_count = cells->texts.count;

    if (ends[word_count] + (size_t)PIECE_SIZE > text.capacity) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t index = (uint64_t)indices[i];
        size_t size =
            index < word_count ? ends[index + 1] - ends[index] : PIECE_SIZE;

        if (size >= PIECE_SIZE) {
            return false;
        }
        qres_store64(
            pieces.texts + PIECE_SIZE * i,
            make_piece(text.data + ends[index], size, pieces.separator));
        pieces.sizes[PIECE_SIZE * i] = (uint8_t)(size + 1);
    }
    return true;
}

static bool fill_equal_pieces(struct qres_column_cells *cells, uint32_t row,
                              size_t count, struct cell_pieces pieces) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    uint8_t text[PIECE_SIZE] = {0};
    struct qres_cell cell;

    if (qres_column_cells_take(cells, row, room, &cell) != QRES_OK ||
        cell.size >= PIECE_SIZE) {
        return false;
    }
    if (cell.size != 0) {
        memcpy(text, cell.text, cell.size);
    }
    text[cell.size] = pieces.separator;
    for (size_t i = 0; i < count; i++) {
        memcpy(pieces.texts + PIECE_SIZE * i, text, PIECE_SIZE);
    }
    memset(pieces.sizes, (int)cell.size + 1, PIECE_SIZE * count);
    return true;
}

bool column_pieces_fill(struct qres_column_cells *cells, uint32_t row,
                        uint32_t count, const struct cell_pieces *pieces) {
    const struct qres_shape *shape = &cells->column->shape;
    const struct qres_roll *escapes = &cells->escapes;
    const int64_t *values;
    bool is_filled;

    QRES_ASSERT(count != 0);
    if (cells->piece_pause != 0) {
        cells->piece_pause--;
        return false;
    }
    if (shape->kind == QRES_SHAPE_TEXT || shape->nudged ||
        (escapes->next < escapes->count &&
         escapes->rows.items[escapes->next] < row + count)) {
        return false;
    }
    values = cells->column->cells + row;
    prefetch_next_cells(values + count, count);
    if (are_all_equal(values, count)) {
        is_filled = fill_equal_pieces(cells, row, count, *pieces);
    } else if (shape->kind == QRES_SHAPE_WORDS) {
        is_filled = fill_word_pieces(cells, values, count, *pieces);
    } else {
        is_filled =
            shape->kind == QRES_SHAPE_DECIMAL && cells->writer.few_end != 0 &&
            qres_decimal_vector_pieces(shape, values, count, pieces) == count;
    }
    cells->piece_pause = is_filled ? 0 : PIECE_PAUSE;
    return is_filled;
}
