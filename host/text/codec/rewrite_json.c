/*
 * rewrite_json.c: lines of JSON, an object each.
 *
 * Module: text/codec. Spec: spec/table.md 8.2, 8.3 and 8.5.
 *
 * Members are columns, and so are those of inner objects in a nested rewrite.
 * Values keep their bytes, except that quotes in strings are doubled as in CSV.
 * Where members come in several orders one more column says which.
 */
#include "fault.h"
#include "rewrite.h"
#include "text_codec_private.h"
#include "text_csv.h"

#include <stdlib.h>
#include <string.h>

/* ---- the note -------------------------------------------------------- */

static struct qres_cell text_of(const struct qres_rewrite *rewrite,
                                uint32_t index) {
    const struct qres_gap *gaps = rewrite->gaps.items;
    const struct qres_gap *gap = &gaps[index];
    struct qres_cell text = {(const uint8_t *)"", gap->text.size};

    if (text.size != 0) {
        text.text = rewrite->texts.data + gap->text.from;
    }
    return text;
}

uint8_t qres_json_kind(const struct qres_rewrite *rewrite) {
    if (rewrite->is_array) {
        return rewrite->nested ? QRES_KIND_NESTED_ARRAY : QRES_KIND_ARRAY;
    }
    return rewrite->nested ? QRES_KIND_NESTED_JSON : QRES_REWRITE_JSON;
}

uint32_t qres_json_marks(const struct qres_rewrite *rewrite) {
    return rewrite->is_array ? QRES_JSON_ARRAY_MARKS
           : rewrite->nested ? 2 * QRES_JSON_MARKS
                             : QRES_JSON_MARKS;
}

uint32_t qres_json_first_mark(const struct qres_rewrite *rewrite,
                              uint32_t depth) {
    uint32_t last = rewrite->is_array ? JSON_DEPTH_MAX - 1 : 1;

    return QRES_JSON_MARKS * (depth < last ? depth : last);
}

struct qres_cell qres_json_mark(const struct qres_rewrite *rewrite,
                                uint32_t index) {
    return rewrite->keys != 0 && index < qres_json_marks(rewrite)
               ? text_of(rewrite, index)
               : (struct qres_cell){(const uint8_t *)"", 0};
}

struct qres_cell qres_json_key(const struct qres_rewrite *rewrite,
                               uint32_t column) {
    return text_of(rewrite, qres_json_marks(rewrite) + column);
}

uint32_t qres_json_find_key(const struct qres_rewrite *rewrite,
                            struct qres_cell key) {
    uint32_t column = 0;

    while (column < rewrite->keys &&
           !qres_cell_same(qres_json_key(rewrite, column), key)) {
        column++;
    }
    return column;
}

const char *qres_json_loss(const struct qres_rewrite *rewrite) {
    if (!rewrite->is_incomplete) {
        return NULL;
    }
    if (!rewrite->is_array) {
        return "the JSON text is not a table of objects with up to 4,094 "
               "recurring keys and 1 MB each; convert it, for example with jq";
    }
    if (rewrite->opening_size == 0 ||
        rewrite->opening_size == rewrite->envelope.size) {
        return "the JSON array is truncated, or has more than 64 KiB of text "
               "before or after it";
    }
    return "the JSON text has several arrays of objects, and the table is only "
           "the largest; extract one, for example with jq";
}

void qres_json_walk(const struct qres_rewrite *rewrite, struct qres_cell line,
                    struct json_leaves *leaves) {
    json_leaves_begin(leaves, qres_json_scan(line),
                      rewrite->nested ? JSON_DEPTH_MAX : 1);
}

int qres_json_leaf_path(const struct json_leaves *leaves,
                        struct qres_buffer *path) {
    path->size = 0;
    for (unsigned i = 0; i <= leaves->depth; i++) {
        struct qres_cell key = leaves->path[i].key;

        RETURN_IF_ERROR(qres_buffer_put(path, "\t", i != 0));
        RETURN_IF_ERROR(qres_buffer_put(path, key.text, key.size));
    }
    return QRES_OK;
}

int qres_json_put_padded(struct qres_buffer *out, struct qres_cell text) {
    size_t start = out->size;

    RETURN_IF_ERROR(qres_buffer_put(out, NULL, text.size + QRES_JSON_PADDING));
    out->size = start + text.size;
    memset(out->data + out->size, 0, QRES_JSON_PADDING);
    if (text.size != 0) {
        memcpy(out->data + start, text.text, text.size);
    }
    return QRES_OK;
}

static int find_places(struct qres_json_layout *layout,
                       const struct qres_rewrite *rewrite) {
    size_t count = (size_t)rewrite->order_count * rewrite->keys;

    RETURN_IF_ERROR(ARRAY_RESIZE(&layout->places, count));
    for (size_t i = 0; i < count; i++) {
        size_t place = i % rewrite->keys;

        layout->places.items[i - place + rewrite->orders.items[i]] =
            (uint32_t)place;
    }
    return QRES_OK;
}

uint32_t qres_json_find_orders(const struct qres_json_layout *layout,
                               const struct qres_rewrite *rewrite,
                               uint32_t before, uint32_t after) {
    uint32_t orders = before < after;

    if (before == COLUMN_NONE || after == COLUMN_NONE) {
        return UINT32_MAX;
    }
    for (uint32_t i = 0; i < rewrite->order_count; i++) {
        const uint32_t *places =
            layout->places.items + (size_t)i * rewrite->keys;

        orders |= (uint32_t)(places[before] < places[after]) << (i + 1);
    }
    return orders;
}

int qres_json_sort_members(struct qres_json_layout *layout,
                           const struct qres_rewrite *rewrite, uint32_t order) {
    const uint32_t *places =
        order != 0 ? layout->places.items + (size_t)(order - 1) * rewrite->keys
                   : NULL;
    uint64_t present[QRES_TABLE_COLUMNS_MAX / 64 + 1];
    size_t words = rewrite->keys / 64 + 1;
    struct qres_json_member *member;
    struct qres_json_member *placed;

    RETURN_IF_ERROR(ARRAY_RESERVE(&layout->members, rewrite->keys));
    placed = layout->members.items + layout->members.count;
    memset(present, 0, words * sizeof *present);
    for (member = layout->members.items; member != placed; member++) {
        uint32_t place = order != 0 ? places[member->column] : member->column;

        placed[place] = *member;
        present[place / 64] |= UINT64_C(1) << place % 64;
    }
    member = layout->members.items;
    for (size_t i = 0; i < words; i++) {
        for (uint64_t bits = present[i]; bits != 0; bits &= bits - 1) {
            *member++ = placed[64 * i + byte_mask_first(bits)];
        }
    }
    return QRES_OK;
}

/* ---- to lines with tabs ---------------------------------------------- */

static int put_value(struct qres_cell value, struct qres_buffer *out) {
    size_t start = out->size;

    RETURN_IF_ERROR(qres_buffer_put(out, value.text, value.size));
    out->size = start + qres_json_to_cell(out->data + start, value.size);
    return QRES_OK;
}

/* Only invalid JSON has a value that would end its cell or mark its line. */
static bool is_valid_cell(const struct qres_buffer *out, size_t start) {
    for (size_t i = start; i < out->size; i++) {
        if (out->data[i] == '\t' || out->data[i] == '\n') {
            return false;
        }
    }
    return out->data[start] != QRES_JSON_ESCAPE;
}

static struct qres_cell get_key(const void *rewrite, uint32_t column) {
    return qres_json_key(rewrite, column);
}

/* Values by column; QRES_E_RANGE unless the keys come in a known order. */
static int sort_values(struct qres_rewriter *rewriter, struct qres_cell line) {
    const struct qres_rewrite *rewrite = rewriter->how;
    const struct hash_keys keys = {get_key, rewrite, rewrite->keys};
    struct qres_json_layout *layout = &rewriter->layout;
    struct qres_cell *values = rewriter->cells.items;
    uint32_t column = COLUMN_NONE;
    struct json_leaves leaves;

    if (rewriter->columns.slots == NULL) {
        RETURN_IF_ERROR(find_places(layout, rewrite));
        RETURN_IF_ERROR(
            hash_table_reserve(&rewriter->columns, keys, keys.count));
    }
    layout->members.count = 0;
    layout->orders = UINT32_MAX;
    memset(values, 0, rewrite->keys * sizeof *values);
    qres_json_walk(rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        struct qres_cell value = leaves.path[leaves.depth].value.span;
        uint32_t before = column;

        RETURN_IF_ERROR(qres_json_leaf_path(&leaves, &rewriter->line));
        column = hash_table_find(&rewriter->columns, keys,
                                 qres_buffer_view(&rewriter->line));
        layout->orders &=
            qres_json_find_orders(layout, rewrite, before, column);
        if (column == HASH_NONE || layout->orders == 0) {
            return QRES_E_RANGE;
        }
        values[column] = value;
        RETURN_IF_ERROR(qres_json_layout_add(layout, line, value, column));
    }
    return column != COLUMN_NONE ? QRES_OK : QRES_E_RANGE;
}

static int put_values(const struct qres_rewrite *rewrite,
                      const struct qres_cell *values, uint32_t order,
                      struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        result = i != 0 ? qres_buffer_put(out, "\t", 1) : QRES_OK;
        if (result == QRES_OK && values[i].size != 0) {
            size_t start = out->size;

            result = put_value(values[i], out);
            if (result == QRES_OK && !is_valid_cell(out, start)) {
                return QRES_E_RANGE;
            }
        }
    }
    if (result == QRES_OK && rewrite->keys != rewrite->columns) {
        uint8_t text[2] = {'\t', (uint8_t)('a' + order)};

        result = qres_buffer_put(out, text, sizeof text);
    }
    return result;
}

int qres_json_cut(struct qres_rewriter *rewriter, struct qres_cell line,
                  struct qres_buffer *out) {
    const struct qres_rewrite *rewrite = rewriter->how;

    RETURN_IF_ERROR(ARRAY_RESIZE(&rewriter->cells, rewrite->columns));
    RETURN_IF_ERROR(sort_values(rewriter, line));
    return put_values(rewrite, rewriter->cells.items,
                      byte_mask_first(rewriter->layout.orders), out);
}

int qres_json_cut_one_way(struct qres_rewriter *rewriter, struct qres_cell line,
                          struct qres_buffer *out) {
    const struct qres_rewrite *rewrite = rewriter->how;
    struct qres_span *spans = malloc(rewrite->columns * sizeof *spans);
    int result = spans != NULL ? QRES_OK : QRES_E_MEMORY;

    if (result == QRES_OK && rewriter->names.columns == 0) {
        result = qres_json_dialect(rewrite, &rewriter->names);
    }
    if (result == QRES_OK) {
        result =
            qres_json_row_cut(&rewriter->names, line, &rewriter->line, spans);
        result = result == QRES_E_FOUND ? QRES_E_RANGE : result;
    }
    for (uint32_t i = 0; result == QRES_OK && i < rewrite->columns; i++) {
        result = qres_buffer_put(out, "\t", i != 0);
        if (result == QRES_OK) {
            result = qres_buffer_put(out, rewriter->line.data + spans[i].from,
                                     spans[i].size);
        }
    }
    free(spans);
    return result;
}

/* ---- and back -------------------------------------------------------- */

int qres_json_value(struct qres_cell cell, struct qres_buffer *out) {
    size_t start = out->size;
    int result = qres_buffer_put(out, cell.text, cell.size);

    if (result != QRES_OK || cell.size == 0 || cell.text[0] != '"') {
        return result;
    }
    for (size_t i = start + 1; i + 2 < out->size; i++) {
        if (out->data[i] == '\\') {
            i++;
        } else if (out->data[i] == '"' && out->data[i + 1] == '"') {
            out->data[i++] = '\\';
        }
    }
    return QRES_OK;
}

/* The state of a line while its members are written. */
struct object_writer {
    const struct qres_rewrite *rewrite;
    struct qres_buffer *out;
    struct qres_cell open; /* path of the open inner objects, with a last tab */
    uint32_t depth;        /* their number */
    size_t start;          /* of the line in `out` */
    bool has_members;
    int result;
};

static void write_bytes(struct object_writer *writer, struct qres_cell text) {
    struct qres_buffer *out = writer->out;

    if (text.size < out->capacity - out->size) { /* most pieces are tiny */
        memcpy(out->data + out->size, text.text, text.size);
        out->size += text.size;
    } else if (writer->result == QRES_OK) {
        writer->result = qres_buffer_put(out, text.text, text.size);
    }
}

static void write_mark(struct object_writer *writer, enum qres_json_mark mark) {
    uint32_t first = qres_json_first_mark(writer->rewrite, writer->depth);

    write_bytes(writer, text_of(writer->rewrite, first + (uint32_t)mark));
}

/* Closes the objects that `path` is not in; returns the size of the others. */
static size_t close_objects(struct object_writer *writer,
                            struct qres_cell path) {
    size_t shared = 0;
    uint32_t depth = 0;

    for (size_t i = 0; i < writer->open.size && i < path.size &&
                       writer->open.text[i] == path.text[i];
         i++) {
        if (path.text[i] == '\t') {
            shared = i + 1;
            depth++;
        }
    }
    for (; writer->depth > depth; writer->depth--) {
        write_mark(writer, MARK_CLOSE);
    }
    return shared;
}

/* `space` is the white space of the member that the value belongs to. */
static void write_indented(struct object_writer *writer, struct qres_cell space,
                           size_t level) {
    write_bytes(writer, space);
    for (size_t i = 0; i < level; i++) {
        write_bytes(writer, text_of(writer->rewrite, MARK_INDENT));
    }
}

/* Writes a minified array or object with one line for each item. */
static void write_expanded(struct object_writer *writer,
                           struct qres_cell cell) {
    uint32_t first = qres_json_first_mark(writer->rewrite, writer->depth);
    struct qres_cell space = text_of(writer->rewrite, first + MARK_OPEN);
    struct qres_json_quoting quoting = {0};
    size_t level = 0;
    bool has_opened = false;

    space = space.size != 0 ? (struct qres_cell){space.text + 1, space.size - 1}
                            : space;
    for (size_t i = 0; i < cell.size && writer->result == QRES_OK; i++) {
        uint8_t byte =
            qres_json_is_quoted(&quoting, cell.text[i]) ? 0 : cell.text[i];
        bool closes = (byte == ']' || byte == '}') && level != 0;

        level -= closes;
        if (closes != has_opened) {
            write_indented(writer, space, level);
        }
        has_opened = byte == '[' || byte == '{';
        level += has_opened;
        if (byte == ':') {
            write_mark(writer, MARK_COLON);
        } else {
            write_bytes(writer, (struct qres_cell){cell.text + i, 1});
        }
        if (byte == ',') {
            write_indented(writer, space, level);
        }
        if (writer->out->size - writer->start > QRES_JSON_ELEMENT_MAX) {
            writer->result = QRES_E_LIMIT;
        }
    }
}

/* Writes what precedes the value of a column, or for `keys` the line's end. */
static void write_gap(struct object_writer *writer, uint32_t column) {
    struct qres_cell path;
    const uint8_t *tab;
    size_t at;

    if (column == writer->rewrite->keys) {
        (void)close_objects(writer, (struct qres_cell){NULL, 0});
        write_mark(writer, MARK_CLOSE);
        return;
    }
    path = qres_json_key(writer->rewrite, column);
    at = close_objects(writer, path);
    write_mark(writer, writer->has_members ? MARK_COMMA : MARK_OPEN);
    writer->has_members = true;
    while (writer->rewrite->nested &&
           (tab = memchr(path.text + at, '\t', path.size - at)) != NULL) {
        size_t end = (size_t)(tab - path.text);

        write_bytes(writer, (struct qres_cell){path.text + at, end - at});
        write_mark(writer, MARK_COLON);
        writer->depth++;
        write_mark(writer, MARK_OPEN);
        at = end + 1;
    }
    writer->open = (struct qres_cell){path.text, at};
    write_bytes(writer, (struct qres_cell){path.text + at, path.size - at});
    write_mark(writer, MARK_COLON);
}

/*
 * The gap before a value depends only on its column and on the objects that are
 * open. These contexts are numbered from 1, and 0 is the start of a line.
 */
#define GAP_WAYS      8
#define GAPS_SIZE_MAX (1u << 20)

struct json_key_gaps {
    struct cached_gap {
        uint32_t from; /* in rewriter->gaps */
        uint32_t size; /* the limit on a record keeps it below 2^31 */
        uint32_t tag;  /* 1 + its context; 0: unused */
    } ways[GAP_WAYS];
    uint32_t context; /* after its value */
    uint32_t depth;
    uint32_t opener; /* a column that has this entry's index as its context */
};

static int reset_gaps(struct qres_rewriter *rewriter) {
    const struct qres_rewrite *rewrite = rewriter->how;
    struct name_table parents = {0};
    struct json_key_gaps *keys;
    int result = QRES_OK;

    RETURN_IF_ERROR(find_places(&rewriter->joined, rewrite));
    RETURN_IF_ERROR(ARRAY_RESIZE(&rewriter->keys, rewrite->keys + 1));
    keys = rewriter->keys.items;
    memset(keys, 0, rewriter->keys.count * sizeof *keys);
    rewriter->gaps.size = 0;
    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        struct qres_cell path = qres_json_key(rewrite, i);
        struct qres_cell parent = {path.text, 0};

        for (size_t at = 0; rewrite->nested && at < path.size; at++) {
            if (path.text[at] == '\t') {
                parent.size = at + 1;
                keys[i].depth++;
            }
        }
        keys[i].context = name_table_add(&parents, parent) + 1;
        keys[keys[i].context].opener = i;
        result = keys[i].context != 0 ? QRES_OK : QRES_E_MEMORY;
    }
    name_table_free(&parents);
    return result;
}

static int cache_gap(struct qres_rewriter *rewriter, uint32_t context,
                     uint32_t column, struct cached_gap *gap) {
    struct qres_buffer *gaps = &rewriter->gaps;
    struct object_writer writer = {.rewrite = rewriter->how, .out = gaps};
    size_t from;

    if (gaps->size > GAPS_SIZE_MAX) {
        RETURN_IF_ERROR(reset_gaps(rewriter));
    }
    from = gaps->size;
    if (context != 0) {
        write_gap(&writer, rewriter->keys.items[context].opener);
        gaps->size = from;
    }
    write_gap(&writer, column);
    RETURN_IF_ERROR(writer.result);
    RETURN_IF_ERROR(qres_json_put_padded(gaps, (struct qres_cell){NULL, 0}));
    *gap = (struct cached_gap){(uint32_t)from, (uint32_t)(gaps->size - from),
                               context + 1};
    return QRES_OK;
}

/* Appends a gap and the value of a cell; the line began at `start`. */
static int put_member(struct qres_rewriter *rewriter, uint32_t context,
                      struct qres_json_member member, size_t start,
                      struct qres_buffer *out) {
    struct json_key_gaps *key = &rewriter->keys.items[member.column];
    struct cached_gap *gap = &key->ways[context % GAP_WAYS];
    struct qres_cell cell = {rewriter->joined.line.data + member.value.from,
                             member.value.size};
    struct object_writer writer = {.rewrite = rewriter->how,
                                   .out = out,
                                   .depth = key->depth,
                                   .start = start};

    if (gap->tag != context + 1) {
        RETURN_IF_ERROR(cache_gap(rewriter, context, member.column, gap));
    }
    RETURN_IF_ERROR(
        qres_buffer_put(out, rewriter->gaps.data + gap->from, gap->size));
    if (cell.size == 0 || (cell.text[0] != '[' && cell.text[0] != '{') ||
        qres_json_mark(rewriter->how, MARK_INDENT).size == 0) {
        return qres_json_value(cell, out);
    }
    write_expanded(&writer, cell);
    return writer.result;
}

/*
 * Copies members while their gaps are cached, their cells are their values and
 * `out` has room. Returns the first that remains.
 */
static const struct qres_json_member *
copy_members(const struct qres_rewriter *rewriter,
             const struct qres_json_member *member, bool is_plain,
             uint32_t *context, struct qres_buffer *out) {
    const struct qres_json_member *last =
        rewriter->joined.members.items + rewriter->joined.members.count;
    const struct json_key_gaps *keys = rewriter->keys.items;
    const uint8_t *cells = rewriter->joined.line.data;
    const uint8_t *gaps = rewriter->gaps.data;
    uint8_t *text = out->data;
    size_t capacity = out->capacity;
    size_t size = out->size;
    uint32_t open = *context;

    for (; member != last; member++) {
        const struct json_key_gaps *key = &keys[member->column];
        struct cached_gap gap = key->ways[open % GAP_WAYS];
        struct qres_span cell = member->value;

        if (gap.tag != open + 1 ||
            size + gap.size + cell.size + QRES_JSON_PADDING > capacity ||
            (!is_plain && is_byte_in(cells[cell.from], "\"[{"))) {
            break;
        }
        open = key->context;
        qres_json_copy(text + size, gaps + gap.from, gap.size);
        size += gap.size;
        qres_json_copy(text + size, cells + cell.from, cell.size);
        size += cell.size;
    }
    out->size = size;
    *context = open;
    return member;
}

/*
 * Lists the cells of a padded line that are not empty, until there are more
 * than `most`. Returns whether two quotes are adjacent.
 */
static bool split_cells(struct qres_json_layout *layout, uint32_t most) {
    const struct qres_cell line = qres_buffer_view(&layout->line);
    struct qres_json_member *begun = layout->members.items;
    struct qres_json_member *ended = begun;
    const struct qres_json_member *limit = begun + most;
    uint64_t tabs = UINT64_C(1) << 32; /* bit 0: the byte before the block */
    uint64_t quotes = 0;
    uint64_t doubled = 0;
    uint32_t filled = 0; /* bytes of cells so far; the others are tabs */

    memset(layout->line.data + line.size, '\t', QRES_JSON_PADDING);
    for (uint32_t at = 0; at <= line.size && ended <= limit; at += 32) {
        uint32_t bits;

        tabs = byte_mask(line.text + at, 32, '\t', 0) << 1 | tabs >> 32;
        quotes = byte_mask(line.text + at, 32, '"', 0) << 1 | quotes >> 32;
        doubled |= quotes & quotes >> 1;
        for (bits = (uint32_t)(tabs & ~tabs >> 1); bits != 0;
             bits &= bits - 1) {
            begun++->value.from = at + byte_mask_first(bits);
        }
        for (bits = (uint32_t)(~tabs & tabs >> 1); bits != 0;
             bits &= bits - 1) {
            uint32_t size = at + byte_mask_first(bits) - ended->value.from;

            ended->value.size = size;
            ended->column = ended->value.from - filled;
            filled += size;
            ended++;
        }
    }
    layout->members.count = (size_t)(ended - layout->members.items);
    return doubled != 0;
}

/* Lists the members of a line in its order, then its end as column `keys`. */
static int list_members(struct qres_json_layout *layout,
                        const struct qres_rewrite *rewrite,
                        struct qres_cell line, bool *is_plain) {
    uint32_t order = 0;

    layout->line.size = layout->members.count = 0;
    RETURN_IF_ERROR(qres_json_put_padded(&layout->line, line));
    RETURN_IF_ERROR(
        ARRAY_RESERVE(&layout->members, rewrite->columns + QRES_JSON_PADDING));
    *is_plain = !split_cells(layout, rewrite->columns);
    for (; layout->members.count != 0; layout->members.count--) {
        struct qres_json_member last =
            layout->members.items[layout->members.count - 1];

        if (last.column < rewrite->keys) {
            break;
        }
        if (last.column == rewrite->keys && last.value.size == 1) {
            order = (uint32_t)line.text[last.value.from] - 'a';
        }
    }
    /* a is the order of the columns, and so is any unknown one. */
    if (order != 0 && order <= rewrite->order_count) {
        RETURN_IF_ERROR(qres_json_sort_members(layout, rewrite, order));
    }
    return ARRAY_PUSH(&layout->members,
                      (struct qres_json_member){.column = rewrite->keys});
}

int qres_json_join(struct qres_rewriter *rewriter, struct qres_cell line,
                   struct qres_buffer *out) {
    const struct qres_rewrite *rewrite = rewriter->how;
    struct qres_json_layout *joined = &rewriter->joined;
    const struct qres_json_member *member;
    size_t start = out->size;
    uint32_t context = 0;
    bool is_plain;

    if (rewriter->keys.count == 0) {
        RETURN_IF_ERROR(reset_gaps(rewriter));
    }
    RETURN_IF_ERROR(list_members(joined, rewrite, line, &is_plain));
    is_plain &= qres_json_mark(rewrite, MARK_INDENT).size == 0;
    for (member = joined->members.items;; member++) {
        member = copy_members(rewriter, member, is_plain, &context, out);
        if (member == joined->members.items + joined->members.count) {
            return QRES_OK;
        }
        RETURN_IF_ERROR(put_member(rewriter, context, *member, start, out));
        context = rewriter->keys.items[member->column].context;
    }
}

/* The path "a", tab, "b" has the name "a.b". */
static int put_name(struct qres_cell path, struct qres_buffer *out) {
    struct qres_cell key;
    int result = QRES_OK;

    for (size_t at = 0;
         result == QRES_OK && qres_rewrite_cell(path, &at, &key);) {
        size_t start = out->size;

        result = key.size != 0 ? put_value(key, out) : QRES_OK;
        if (result == QRES_OK && key.text != path.text && key.size != 0 &&
            start != 0) {
            out->data[start - 1] = '.';
            memmove(out->data + start, out->data + start + 1, key.size - 1);
            out->size--;
        }
    }
    return result;
}

int qres_json_names(const struct qres_rewrite *rewrite,
                    struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        result = i != 0 ? qres_buffer_put(out, "\t", 1) : QRES_OK;
        if (result == QRES_OK) {
            result = put_name(qres_json_key(rewrite, i), out);
        }
    }
    if (result == QRES_OK && rewrite->keys != rewrite->columns) {
        result = qres_buffer_put(out, "\torder", 6);
    }
    return result;
}

int qres_json_dialect(const struct qres_rewrite *rewrite,
                      struct qres_dialect *dialect) {
    struct qres_buffer names = {0};
    int result = qres_json_names(rewrite, &names);

    *dialect = (struct qres_dialect){
        .columns = rewrite->columns,
        .separator = '\t',
        .crlf = rewrite->crlf,
        .json_depth = qres_kind_json_depth(qres_json_kind(rewrite))};
    if (result == QRES_OK) {
        result = rewrite->crlf ? qres_buffer_put(&names, "\r\n", 2)
                               : qres_buffer_put(&names, "\n", 1);
    }
    if (result == QRES_OK) {
        struct qres_header header = {.rows_from = names.size, .is_there = true};

        result = qres_dialect_take(dialect, &header, names.data);
    }
    qres_buffer_free(&names);
    return result;
}
