/*
 * rewrite.c: a text as lines with tabs between cells, and back.
 *
 * Module: text/codec. Spec: spec/table.md 8.
 *
 *   u8 kind | swaps << 4 | (wide or is_incomplete) << 5 | has_bom << 6 |
 *      has_layer << 7
 *   [layer] u8 layer
 *   [JSON]  u8 orders
 *   [kind]  varint gaps, per gap varint 2 * size, bytes;
 *           or varint 4 * edge + 2 * is_end + 1
 *   per order a varint a column
 */
#include "text_codec_private.h"

#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "qres/bits.h"
#include "qres/file.h"
#include "rewrite.h"
#include "text_csv.h"
#include "text_encoding.h"

/* Before a line that is as it was but would be taken for a row. */
static const uint8_t plain_mark[2] = {0x1b, '\t'};

/* ---- bytes ----------------------------------------------------------- */

/* Gaps that belong to no column. */
static uint32_t count_ends(const struct qres_rewrite *rewrite) {
    return rewrite->kind == QRES_REWRITE_JSON
               ? qres_json_marks(rewrite)
               : rewrite->kind == QRES_REWRITE_SPACES;
}

static uint32_t count_gaps(const struct qres_rewrite *rewrite) {
    return rewrite->keys + count_ends(rewrite);
}

const struct qres_gap *qres_rewrite_gap(const struct qres_rewrite *rewrite,
                                        uint32_t index) {
    const struct qres_gap *gaps = rewrite->gaps.items;

    QRES_ASSERT(index < rewrite->gaps.count);
    return &gaps[index];
}

int qres_rewrite_add(struct qres_rewrite *rewrite, struct qres_cell text) {
    struct qres_gap gap = {
        {(uint32_t)rewrite->texts.size, (uint32_t)text.size}, 0, QRES_GAP_TEXT};
    int result = qres_buffer_put(&rewrite->texts, text.text, text.size);

    return result == QRES_OK ? ARRAY_PUSH(&rewrite->gaps, gap) : result;
}

int qres_rewrite_edge(struct qres_rewrite *rewrite, uint8_t side,
                      uint32_t edge) {
    struct qres_gap gap = {{0, 0}, edge, side};

    return ARRAY_PUSH(&rewrite->gaps, gap);
}

static int pack_gap(const struct qres_rewrite *rewrite,
                    const struct qres_gap *gap, struct qres_buffer *out) {
    int result;

    if (gap->side != QRES_GAP_TEXT) {
        return qres_buffer_varint(
            out, 4 * gap->edge + 2u * (gap->side == QRES_GAP_END) + 1);
    }
    result = qres_buffer_varint(out, 2 * (uint64_t)gap->text.size);
    return result == QRES_OK && gap->text.size != 0
               ? qres_buffer_put(out, rewrite->texts.data + gap->text.from,
                                 gap->text.size)
               : result;
}

static int pack_gaps(const struct qres_rewrite *rewrite,
                     struct qres_buffer *out) {
    uint8_t orders = (uint8_t)rewrite->order_count;
    const uint32_t *columns = rewrite->orders.items;
    size_t places = (size_t)rewrite->order_count * rewrite->keys;
    int result = QRES_OK;

    if (rewrite->kind == QRES_REWRITE_JSON) {
        result = qres_buffer_put(out, &orders, 1);
    }
    if (result == QRES_OK) {
        result = qres_buffer_varint(out, count_gaps(rewrite));
    }
    for (uint32_t i = 0; result == QRES_OK && i < count_gaps(rewrite); i++) {
        result = pack_gap(rewrite, qres_rewrite_gap(rewrite, i), out);
    }
    for (size_t i = 0; result == QRES_OK && i < places; i++) {
        result = qres_buffer_varint(out, columns[i]);
    }
    return result == QRES_OK && rewrite->is_array
               ? qres_json_envelope_pack(rewrite, out)
               : result;
}

static int unpack_gap(struct qres_rewrite *rewrite,
                      struct qres_reader *reader) {
    size_t head = qres_reader_size(reader, 4 * QRES_REWRITE_EDGE_MAX + 3);
    struct qres_cell text = {reader->data + reader->position, head / 2};

    if (reader->error != QRES_OK) {
        return reader->error;
    }
    if (head % 2 != 0) {
        return rewrite->kind == QRES_REWRITE_SPACES
                   ? qres_rewrite_edge(rewrite,
                                       head / 2 % 2 != 0 ? QRES_GAP_END
                                                         : QRES_GAP_START,
                                       (uint32_t)(head / 4))
                   : QRES_E_DATA;
    }
    if (text.size > reader->size - reader->position) {
        return QRES_E_END;
    }
    if (rewrite->texts.size + text.size > QRES_TABLE_HEAD_MAX) {
        return QRES_E_LIMIT;
    }
    reader->position += text.size;
    return qres_rewrite_add(rewrite, text);
}

/* An order has each column once. */
static int unpack_order(struct qres_rewrite *rewrite,
                        struct qres_reader *reader) {
    bool seen[QRES_TABLE_COLUMNS_MAX] = {false};
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        uint32_t column =
            (uint32_t)qres_reader_size(reader, rewrite->keys - (size_t)1);

        if (reader->error != QRES_OK || seen[column]) {
            return reader->error != QRES_OK ? reader->error : QRES_E_DATA;
        }
        seen[column] = true;
        result = ARRAY_PUSH(&rewrite->orders, column);
    }
    return result;
}

/* How many gaps there are tells the columns. */
static int unpack_columns(struct qres_rewrite *rewrite,
                          struct qres_reader *reader) {
    uint32_t ends = count_ends(rewrite);
    uint32_t gaps;

    if (rewrite->kind == QRES_REWRITE_JSON) {
        rewrite->order_count = qres_reader_u8(reader);
    }
    gaps = (uint32_t)qres_reader_size(reader, QRES_TABLE_COLUMNS_MAX + ends);
    if (reader->error != QRES_OK) {
        return reader->error;
    }
    if (gaps <= ends || rewrite->order_count > QRES_JSON_ORDERS) {
        return QRES_E_DATA;
    }
    rewrite->keys = gaps - ends;
    rewrite->columns = rewrite->keys + (rewrite->order_count != 0);
    return rewrite->columns <= QRES_TABLE_COLUMNS_MAX ? QRES_OK : QRES_E_LIMIT;
}

static int unpack_gaps(struct qres_rewrite *rewrite,
                       struct qres_reader *reader) {
    RETURN_IF_ERROR(unpack_columns(rewrite, reader));
    for (uint32_t i = 0; i < count_gaps(rewrite); i++) {
        RETURN_IF_ERROR(unpack_gap(rewrite, reader));
    }
    for (uint32_t i = 0; i < rewrite->order_count; i++) {
        RETURN_IF_ERROR(unpack_order(rewrite, reader));
    }
    return QRES_OK;
}

/* ---- the kinds ------------------------------------------------------- */

static int pack_layouts(const struct qres_rewrite *rewrite,
                        struct qres_buffer *out) {
    return qres_layout_record_pack(&rewrite->layout, out);
}

static int unpack_layouts(struct qres_rewrite *rewrite,
                          struct qres_reader *reader) {
    return qres_layout_record_unpack(&rewrite->layout, reader);
}

static int detect_objects(struct qres_rewrite *rewrite,
                          const struct qres_dialect *dialect,
                          struct qres_cell text, bool *found) {
    (void)dialect;
    *found = qres_json_detect(rewrite, qres_line_unmarked(text));
    rewrite->has_bom = qres_line_unmarked(text).size != text.size;
    return QRES_OK;
}

static int detect_aligned(struct qres_rewrite *rewrite,
                          const struct qres_dialect *dialect,
                          struct qres_cell text, bool *found) {
    struct qres_cell rest = qres_line_unmarked(text);
    /* Before spaces, a byte order mark would count as a cell. */
    bool skips_bom =
        rest.size != text.size && rest.size != 0 && rest.text[0] == ' ';
    int result =
        qres_spaces_detect(rewrite, dialect, skips_bom ? rest : text, found);

    rewrite->has_bom = skips_bom;
    return result;
}

static int cut_aligned(struct qres_rewriter *rewriter, struct qres_cell line,
                       struct qres_buffer *out) {
    return qres_spaces_cut(rewriter->how, line, out);
}

static int join_aligned(struct qres_rewriter *rewriter, struct qres_cell line,
                        struct qres_buffer *out) {
    return qres_spaces_join(rewriter->how, line, out);
}

struct rewrite_entry {
    uint16_t format; /* the first version with this kind; 0: no such kind */
    /* The record after its first bytes; NULL if nothing follows them. */
    int (*pack)(const struct qres_rewrite *rewrite, struct qres_buffer *out);
    int (*unpack)(struct qres_rewrite *rewrite, struct qres_reader *reader);
    /* The rest is NULL unless each line is rewritten by itself. */
    const char *name;
    int (*detect)(struct qres_rewrite *rewrite,
                  const struct qres_dialect *dialect, struct qres_cell text,
                  bool *found);
    int (*cut)(struct qres_rewriter *rewriter, struct qres_cell line,
               struct qres_buffer *out);
    int (*join)(struct qres_rewriter *rewriter, struct qres_cell line,
                struct qres_buffer *out);
};

/* Text is matched from the last entry to the first. */
static const struct rewrite_entry rewrite_entries[] = {
    [QRES_REWRITE_BYTES] = {.format = QRES_FORMAT(1, 0)},
    [QRES_REWRITE_SPACES] = {QRES_FORMAT(1, 0), pack_gaps, unpack_gaps,
                             "space-delimited text", detect_aligned,
                             cut_aligned, join_aligned},
    [QRES_REWRITE_JSON] = {QRES_FORMAT(1, 0), pack_gaps, unpack_gaps,
                           "JSON Lines", detect_objects, qres_json_cut,
                           qres_json_join},
    [QRES_REWRITE_LAYOUT] = {.format = QRES_FORMAT(1, 2),
                             .pack = pack_layouts,
                             .unpack = unpack_layouts},
};
#define REWRITE_END (sizeof rewrite_entries / sizeof rewrite_entries[0])

const char *qres_rewrite_name(uint8_t kind) {
    return rewrite_entries[kind].name;
}

/* ---- the record ------------------------------------------------------ */

uint16_t qres_rewrite_format(const struct qres_rewrite *rewrite) {
    uint16_t format = rewrite_entries[rewrite->kind].format;
    bool has_extras = rewrite->nested || rewrite->has_bom ||
                      rewrite->is_array || rewrite->layer != 0;

    return has_extras && format < QRES_FORMAT(1, 2) ? QRES_FORMAT(1, 2)
                                                    : format;
}

int qres_rewrite_pack(const struct qres_rewrite *rewrite,
                      struct qres_buffer *out) {
    const struct rewrite_entry *entry = &rewrite_entries[rewrite->kind];
    uint8_t kind = rewrite->kind == QRES_REWRITE_JSON ? qres_json_kind(rewrite)
                                                      : rewrite->kind;
    uint8_t head =
        (uint8_t)(kind | rewrite->swaps << 4 |
                  (rewrite->wide || rewrite->is_incomplete) << 5 |
                  rewrite->has_bom << 6 | (rewrite->layer != 0) << 7);
    int result = qres_buffer_put(out, (uint8_t[]){head, rewrite->layer},
                                 1u + (head >> 7));

    return result == QRES_OK && entry->pack != NULL ? entry->pack(rewrite, out)
                                                    : result;
}

static int unpack_fields(struct qres_rewrite *rewrite,
                         struct qres_reader *reader) {
    uint8_t head = qres_reader_u8(reader);
    uint8_t layer = head >> 7 != 0 ? qres_reader_u8(reader) : 0;
    int result = reader->error;

    rewrite->nested = qres_kind_json_depth(head & 15u) > 1;
    rewrite->is_array = qres_kind_is_array(head & 15u);
    rewrite->kind =
        qres_kind_json_depth(head & 15u) != 0 ? QRES_REWRITE_JSON : head & 15u;
    rewrite->swaps = (head >> 4 & 1u) != 0;
    rewrite->wide = (head >> 5 & 1u) != 0;
    rewrite->is_incomplete =
        rewrite->wide && rewrite->kind != QRES_REWRITE_SPACES;
    rewrite->layer = layer;
    rewrite->has_bom = (head >> 6 & 1u) != 0;
    if (result == QRES_OK &&
        ((head >> 7 != 0 && layer == 0) || layer >= TEXT_LAYER_COUNT ||
         rewrite->kind >= REWRITE_END ||
         rewrite_entries[rewrite->kind].format == 0)) {
        return QRES_E_VERSION;
    }
    if (result == QRES_OK && rewrite_entries[rewrite->kind].unpack != NULL) {
        result = rewrite_entries[rewrite->kind].unpack(rewrite, reader);
    }
    if (result == QRES_OK && rewrite->is_array) {
        return qres_json_envelope_unpack(
            rewrite, (struct qres_cell){reader->data + reader->position,
                                        reader->size - reader->position});
    }
    return result == QRES_OK && reader->position != reader->size ? QRES_E_DATA
                                                                 : result;
}

int qres_rewrite_unpack(struct qres_rewrite *rewrite, const uint8_t *data,
                        size_t size) {
    struct qres_rewrite found = {0};
    struct qres_reader reader;
    int result;

    qres_reader_init(&reader, data, size);
    result = unpack_fields(&found, &reader);
    if (result != QRES_OK) {
        qres_rewrite_free(&found);
        return result;
    }
    *rewrite = found;
    return QRES_OK;
}

void qres_rewrite_free(struct qres_rewrite *rewrite) {
    qres_buffer_free(&rewrite->texts);
    ARRAY_FREE(&rewrite->orders);
    ARRAY_FREE(&rewrite->gaps);
    qres_buffer_free(&rewrite->envelope);
    ARRAY_FREE(&rewrite->layout.edits);
    memset(rewrite, 0, sizeof *rewrite);
}

/* ---- one line -------------------------------------------------------- */

bool qres_rewrite_cell(struct qres_cell line, size_t *at,
                       struct qres_cell *cell) {
    const uint8_t *end;

    if (*at > line.size) {
        return false;
    }
    cell->text = *at != 0 ? line.text + *at : line.text;
    cell->size = line.size - *at;
    end = cell->size != 0 ? memchr(cell->text, '\t', cell->size) : NULL;
    if (end != NULL) {
        cell->size = (size_t)(end - cell->text);
    }
    *at += cell->size + 1;
    return true;
}

static bool is_marked(struct qres_cell line) {
    return line.size >= sizeof plain_mark &&
           memcmp(line.text, plain_mark, sizeof plain_mark) == 0;
}

static bool has_all_cells(const struct qres_rewrite *how,
                          struct qres_cell line) {
    uint32_t cells = 1;
    size_t i = 0;

    for (; line.size - i >= 64; i += 64) {
        cells += byte_mask_count(byte_mask(line.text + i, 64, '\t', 0));
    }
    for (; i < line.size; i++) {
        cells += line.text[i] == '\t';
    }
    return cells == how->columns;
}

static int join_line(struct qres_rewriter *rewriter, struct qres_cell line,
                     struct qres_buffer *out) {
    const struct qres_rewrite *how = rewriter->how;

    if (is_marked(line)) {
        return qres_buffer_put(out, line.text + sizeof plain_mark,
                               line.size - sizeof plain_mark);
    }
    if (!has_all_cells(how, line)) {
        return qres_buffer_put(out, line.text, line.size);
    }
    return rewrite_entries[how->kind].join(rewriter, line, out);
}

/* The text has no quotes, but \u0022 yields one and leaves room for two. */
static size_t unescape_between_quotes(uint8_t *text, size_t size) {
    size = json_token_unescape((struct qres_cell){text, size}, text);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '"') {
            memmove(text + i + 1, text + i, size - i);
            size++;
            i++;
        }
    }
    return size;
}

/* Decodes the strings of a line in place, as CSV; returns its new size. */
static size_t unescape_json_cells(uint8_t *line, size_t size) {
    bool is_string = size != 0 && line[0] == '"';
    size_t used = 0;

    for (size_t at = 0; at < size;) {
        size_t end = at;
        size_t count;

        while (end < size && line[end] != '"' && line[end] != '\t') {
            end++;
        }
        count =
            is_string ? unescape_between_quotes(line + at, end - at) : end - at;
        memmove(line + used, line + at, count);
        used += count;
        if (end < size) {
            if (line[end] == '\t') {
                is_string = end + 1 < size && line[end + 1] == '"';
            }
            line[used++] = line[end];
        }
        at = end + 1;
    }
    return used;
}

/* Cells from `start` on without what only the way back needs. */
static void strip_cells(const struct qres_rewrite *how, size_t start,
                        struct qres_buffer *out) {
    size_t end = start;

    for (size_t i = start; i < out->size; i++) {
        if (out->data[i] != '\v' && out->data[i] != '\f') {
            out->data[end++] = out->data[i];
        }
    }
    while (how->order_count != 0 && end != start && out->data[--end] != '\t') {
    }
    if (how->kind == QRES_REWRITE_JSON) {
        end = start + unescape_json_cells(out->data + start, end - start);
    }
    out->size = end;
}

/* Appends the cells of a line; QRES_E_RANGE unless they restore it. */
static int cut_checked(struct qres_rewriter *rewriter, struct qres_cell line,
                       struct qres_buffer *out) {
    const struct qres_rewrite *how = rewriter->how;
    bool is_json = how->kind == QRES_REWRITE_JSON;
    size_t start = out->size;
    struct qres_cell cells;
    int result;

    RETURN_IF_ERROR(rewrite_entries[how->kind].cut(rewriter, line, out));
    cells = (struct qres_cell){out->data + start, out->size - start};
    /* Without the spaces that followed it, a CR would join the line ending. */
    if (cells.size != 0 && cells.text[cells.size - 1] == '\r' &&
        line.text[line.size - 1] != '\r') {
        return QRES_E_RANGE;
    }
    rewriter->line.size = 0;
    result = is_json && !is_marked(cells)
                 ? qres_json_join(rewriter, cells, &rewriter->line)
                 : join_line(rewriter, cells, &rewriter->line);
    if (result == QRES_E_LIMIT ||
        (result == QRES_OK &&
         (rewriter->line.size != line.size ||
          memcmp(rewriter->line.data, line.text, line.size) != 0))) {
        return QRES_E_RANGE;
    }
    return result == QRES_OK && is_json
               ? qres_json_layout_learn(&rewriter->layout, how, line)
               : result;
}

int qres_rewriter_cut(struct qres_rewriter *rewriter, struct qres_cell line,
                      struct qres_buffer *out) {
    size_t start = out->size;
    int result =
        qres_json_layout_cut(&rewriter->layout, rewriter->how, line, out);

    if (result == QRES_E_RANGE) {
        result = cut_checked(rewriter, line, out);
    }
    if (result == QRES_E_RANGE && rewriter->one_way &&
        rewriter->how->kind == QRES_REWRITE_JSON) {
        out->size = start;
        result = qres_json_cut_one_way(rewriter, line, out);
    }
    if (result != QRES_OK) {
        out->size = start;
        return result;
    }
    if (rewriter->one_way) {
        strip_cells(rewriter->how, start, out);
    }
    return QRES_OK;
}

/* As cells if they give the line back, else as it is. */
static int cut_line(struct qres_rewriter *rewriter, struct qres_cell line,
                    struct qres_buffer *out) {
    int result = qres_rewriter_cut(rewriter, line, out);

    if (result != QRES_E_RANGE) {
        return result;
    }
    result = !rewriter->one_way &&
                     (is_marked(line) || has_all_cells(rewriter->how, line))
                 ? qres_buffer_put(out, plain_mark, sizeof plain_mark)
                 : QRES_OK;
    return result == QRES_OK ? qres_buffer_put(out, line.text, line.size)
                             : result;
}

/* ---- the stream ------------------------------------------------------ */

void qres_rewrite_swap(uint8_t *text, size_t size) {
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\r' || text[i] == '\n') {
            text[i] = (uint8_t)('\r' + '\n' - text[i]);
        }
    }
}

/* Objects have no line of names: one is made. */
static int put_names(struct qres_rewriter *rewriter, struct qres_buffer *out) {
    int result = QRES_OK;

    if (rewriter->how->kind == QRES_REWRITE_JSON && !rewriter->begun &&
        !rewriter->skip_names) {
        size_t start = out->size;

        result = qres_json_names(rewriter->how, out);
        if (result == QRES_OK && rewriter->one_way) {
            strip_cells(rewriter->how, start, out);
        }
        if (result == QRES_OK) {
            result = rewriter->how->crlf ? qres_buffer_put(out, "\r\n", 2)
                                         : qres_buffer_put(out, "\n", 1);
        }
    }
    rewriter->begun = true;
    return result;
}

/* A line and its ending, or the last one without. */
static int put_line(struct qres_rewriter *rewriter, struct qres_cell line,
                    struct qres_buffer *out) {
    struct qres_cell ending = line;
    size_t at = 0;
    int result;

    line = qres_text_next_line(line, &at);
    ending = qres_cell_after(ending, line.size);
    if (rewriter->how->is_array) {
        return qres_json_array_join(rewriter, line, out);
    }
    if (rewriter->back) {
        bool is_first = !rewriter->begun;

        rewriter->begun = true;
        result = is_first && rewriter->how->has_bom
                     ? qres_buffer_put(out, "\xef\xbb\xbf", 3)
                     : QRES_OK;
        if (result != QRES_OK ||
            (is_first && rewriter->how->kind == QRES_REWRITE_JSON)) {
            return result;
        }
        result = join_line(rewriter, line, out);
    } else {
        /* Appended text loses its mark, as CSV loses its header row. */
        if (!rewriter->begun &&
            (rewriter->how->has_bom || rewriter->skip_names)) {
            line = qres_line_unmarked(line);
        }
        result = put_names(rewriter, out);
        if (result == QRES_OK) {
            result = cut_line(rewriter, line, out);
        }
    }
    return result == QRES_OK ? qres_buffer_put(out, ending.text, ending.size)
                             : result;
}

/* The beginning of a line that is too long to be a row. */
static int pass_line(struct qres_rewriter *rewriter, struct qres_cell *line,
                     struct qres_buffer *out) {
    int result = QRES_OK;

    if (!rewriter->back) {
        result = put_names(rewriter, out);
        if (result == QRES_OK) {
            result = qres_buffer_put(out, plain_mark, sizeof plain_mark);
        }
    } else if (is_marked(*line) && !rewriter->how->is_array) {
        line->text += sizeof plain_mark;
        line->size -= sizeof plain_mark;
    } else {
        return QRES_E_LIMIT;
    }
    rewriter->passes = true;
    return result == QRES_OK ? qres_buffer_put(out, line->text, line->size)
                             : result;
}

/* All lines of the rest that have an end. */
static int put_lines(struct qres_rewriter *rewriter, struct qres_buffer *out) {
    struct qres_buffer *rest = &rewriter->rest;
    size_t most =
        rewriter->back ? 2 * QRES_TABLE_LINE_MAX : QRES_TABLE_LINE_MAX;
    size_t at = 0;
    int result = QRES_OK;

    while (result == QRES_OK && at < rest->size) {
        struct qres_cell line = {rest->data + at, rest->size - at};
        const uint8_t *end = memchr(line.text, '\n', line.size);

        if (end != NULL) {
            line.size = (size_t)(end - line.text) + 1;
        }
        if (rewriter->passes) {
            result = qres_buffer_put(out, line.text, line.size);
            rewriter->passes = end == NULL;
        } else if (end != NULL) {
            result = put_line(rewriter, line, out);
        } else if (line.size > most) {
            at = rest->size;
            result = pass_line(rewriter, &line, out);
            break;
        } else {
            break;
        }
        at += line.size;
    }
    if (at != 0) {
        memmove(rest->data, rest->data + at, rest->size - at);
        rest->size -= at;
    }
    return result;
}

static int restore_layouts(struct qres_rewriter *rewriter, bool is_end,
                           struct qres_buffer *out) {
    return qres_layout_restore(&rewriter->restorer, &rewriter->how->layout,
                               &rewriter->rest, is_end, out);
}

int qres_rewriter_put(struct qres_rewriter *rewriter, const uint8_t *text,
                      size_t size, struct qres_buffer *out) {
    bool is_layout = rewriter->how->kind == QRES_REWRITE_LAYOUT;
    bool has_lines =
        is_layout ? rewriter->back : rewriter->how->kind != QRES_REWRITE_BYTES;
    struct qres_buffer *into = has_lines ? &rewriter->rest : out;
    size_t before = into->size;
    size_t start = out->size;
    int result;

    if (rewriter->how->is_array && !rewriter->back) {
        result = put_names(rewriter, out);
        return result == QRES_OK
                   ? qres_json_array_put(rewriter,
                                         (struct qres_cell){text, size}, out)
                   : result;
    }
    result = qres_buffer_put(into, text, size);
    if (result == QRES_OK && rewriter->how->swaps && size != 0 &&
        (!rewriter->back || !has_lines)) {
        qres_rewrite_swap(into->data + before, size);
    }
    if (result != QRES_OK || !has_lines) {
        return result;
    }
    result = is_layout ? restore_layouts(rewriter, false, out)
                       : put_lines(rewriter, out);
    if (rewriter->how->swaps && rewriter->back && out->size != start) {
        qres_rewrite_swap(out->data + start, out->size - start);
    }
    return result;
}

int qres_rewriter_end(struct qres_rewriter *rewriter, struct qres_buffer *out) {
    struct qres_cell line = {rewriter->rest.data, rewriter->rest.size};
    size_t start = out->size;
    int result = QRES_OK;

    if (line.size != 0 && rewriter->how->kind == QRES_REWRITE_LAYOUT) {
        result = restore_layouts(rewriter, true, out);
    } else if (line.size != 0) {
        result = rewriter->passes ? qres_buffer_put(out, line.text, line.size)
                                  : put_line(rewriter, line, out);
    }
    if (result == QRES_OK && rewriter->how->is_array) {
        result = qres_json_array_end(rewriter, out);
    }
    rewriter->rest.size = 0;
    if (rewriter->how->swaps && rewriter->back && out->size != start) {
        qres_rewrite_swap(out->data + start, out->size - start);
    }
    return result;
}

int qres_rewriter_read(struct qres_rewriter *rewriter, qres_table_read *read,
                       void *context, uint8_t *out, size_t size, size_t *got) {
    struct qres_buffer *ready = &rewriter->ready;
    uint8_t piece[16384];

    if (rewriter->how == NULL) {
        return read(context, out, size, got);
    }
    while (rewriter->given == ready->size && !rewriter->is_ended) {
        rewriter->given = ready->size = 0;
        RETURN_IF_ERROR(read(context, piece, sizeof piece, got));
        rewriter->is_ended = *got == 0;
        RETURN_IF_ERROR(*got != 0
                            ? qres_rewriter_put(rewriter, piece, *got, ready)
                            : qres_rewriter_end(rewriter, ready));
    }
    *got = qres_buffer_drain(ready, &rewriter->given, out, size);
    return QRES_OK;
}

void qres_rewriter_free(struct qres_rewriter *rewriter) {
    qres_buffer_free(&rewriter->ready);
    ARRAY_FREE(&rewriter->cells);
    qres_buffer_free(&rewriter->rest);
    qres_buffer_free(&rewriter->line);
    ARRAY_FREE(&rewriter->keys);
    hash_table_free(&rewriter->columns);
    qres_buffer_free(&rewriter->gaps);
    qres_json_layout_free(&rewriter->joined);
    qres_json_layout_free(&rewriter->layout);
    qres_dialect_free(&rewriter->names);
    qres_buffer_free(&rewriter->elements.piece);
    qres_layout_restorer_free(&rewriter->restorer);
    memset(rewriter, 0, sizeof *rewriter);
}

/* ---- rewrite detect ------------------------------------------------------ */

/*
 * Detects JSON Lines, aligned columns and CR line endings. Spec: spec/table.md
 * 8.
 */

struct qres_cell qres_rewrite_line(struct qres_cell text, size_t *at) {
    while (*at != 0 && text.text[*at - 1] != '\n') {
        --*at;
    }
    return qres_cell_trim(qres_text_next_line(text, at), "", "\r");
}

static int detect_lines(struct qres_rewrite *rewrite,
                        const struct qres_dialect *dialect,
                        struct qres_cell text, bool whole, bool *found) {
    int result = QRES_OK;

    while (!whole && text.size != 0 && text.text[text.size - 1] != '\n') {
        text.size--;
    }
    *found = false;
    for (size_t i = REWRITE_END; i-- != 0 && result == QRES_OK && !*found;) {
        if (rewrite_entries[i].detect != NULL) {
            result = rewrite_entries[i].detect(rewrite, dialect, text, found);
        }
        if (result != QRES_OK || !*found) {
            qres_rewrite_free(rewrite);
        }
    }
    return result;
}

/* Lines end in CR, and LF is at most inside of a few cells, or at the end. */
static bool ends_in_cr(struct qres_cell text) {
    size_t lf = qres_lines_count(text.text, text.size);
    size_t cr = 0;

    for (size_t at = 0; at < text.size;) {
        const uint8_t *found = memchr(text.text + at, '\r', text.size - at);

        if (found == NULL) {
            break;
        }
        at = (size_t)(found - text.text) + 1;
        cr += qres_cell_byte(text, at) != '\n';
    }
    /* In one line, a CR may also belong to a quoted cell, or to CR CR LF. */
    return cr > 16 * lf ||
           (cr > 1 && lf == 1 && text.text[text.size - 1] == '\n' &&
            memchr(text.text, '"', text.size) == NULL);
}

int qres_rewrite_detect(struct qres_rewrite *rewrite,
                        const struct qres_dialect *dialect,
                        struct qres_cell text, bool whole, bool *found) {
    struct qres_dialect own = {0};
    struct qres_buffer lines = {0};
    int result;

    memset(rewrite, 0, sizeof *rewrite);
    if (!ends_in_cr(text)) {
        return detect_lines(rewrite, dialect, text, whole, found);
    }
    result = qres_buffer_put(&lines, text.text, text.size);
    if (result == QRES_OK) {
        qres_rewrite_swap(lines.data, lines.size);
        text.text = lines.data;
        result = qres_dialect_detect(&own, lines.data, lines.size, whole);
    }
    if (result == QRES_OK) {
        result = detect_lines(rewrite, &own, text, whole, found);
        rewrite->swaps = true;
        *found = true;
    }
    qres_dialect_free(&own);
    qres_buffer_free(&lines);
    return result;
}
