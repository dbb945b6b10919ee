/*
 * json_layout.c: cuts a JSON line by comparing it with earlier ones.
 *
 * Module: text/codec. Spec: spec/table.md 8.2.
 */
#include "text_codec_private.h"

#include <string.h>

#include "base_json.h"
#include "fault.h"
#include "json_table.h"
#include "rewrite.h"
#include "text_csv.h"

#define EXAMPLES_SIZE_MAX (4u << 20)
#define GAP_HEAD_SIZE     16
#define SUCCESSORS_MAX    64 /* gaps after one column */

/* The text between two values, or before the first or after the last. */
struct layout_gap {
    uint64_t head[2]; /* its first bytes */
    uint64_t mask[2];
    uint32_t from; /* in layout->text */
    uint32_t size;
    uint32_t next;    /* 1 + another gap after the same column, or 0 */
    uint32_t column;  /* of the value that follows, or COLUMN_NONE */
    uint32_t example; /* see struct qres_json_member */
    uint32_t orders;  /* a bit for each order that has the columns this way */
};

/* ---- learning ------------------------------------------------------------ */

/* Appends a gap to the list of a column, unless it is known. */
static int add_gap(struct qres_json_layout *layout, uint32_t before,
                   struct layout_gap gap) {
    const uint8_t *text = layout->text.data;
    uint32_t list = before + 1;
    uint32_t count = 0;
    uint32_t *link;

    while (layout->firsts.count <= list ||
           layout->firsts.count <= gap.column + 1) {
        RETURN_IF_ERROR(ARRAY_PUSH(&layout->firsts, 0));
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&layout->gaps, 1));
    for (link = &layout->firsts.items[list]; *link != 0;) {
        struct layout_gap *known = &layout->gaps.items[*link - 1];

        if (++count == SUCCESSORS_MAX ||
            (known->column == gap.column && known->size == gap.size &&
             memcmp(text + known->from, text + gap.from, gap.size) == 0)) {
            return QRES_OK;
        }
        link = &known->next;
    }
    for (size_t i = 0; i < GAP_HEAD_SIZE && i < gap.size; i++) {
        gap.head[i / 8] |= (uint64_t)text[gap.from + i] << 8 * (i % 8);
        gap.mask[i / 8] |= UINT64_C(0xff) << 8 * (i % 8);
    }
    layout->gaps.items[layout->gaps.count++] = gap;
    *link = (uint32_t)layout->gaps.count;
    return QRES_OK;
}

static int add_gaps(struct qres_json_layout *layout,
                    const struct qres_rewrite *rewrite, struct qres_span line) {
    struct qres_json_member last = {.column = COLUMN_NONE};
    const struct qres_json_member end = {{line.size, 0}, COLUMN_NONE, 0};

    for (size_t i = 0; i <= layout->members.count; i++) {
        struct qres_json_member member =
            i < layout->members.count ? layout->members.items[i] : end;
        uint32_t from = last.value.from + last.value.size;

        RETURN_IF_ERROR(
            add_gap(layout, last.column,
                    (struct layout_gap){
                        .from = line.from + from,
                        .size = member.value.from - from,
                        .column = member.column,
                        .example = layout->example_gaps + (uint32_t)i,
                        .orders = qres_json_find_orders(
                            layout, rewrite, last.column, member.column)}));
        last = member;
    }
    return QRES_OK;
}

int qres_json_layout_add(struct qres_json_layout *layout, struct qres_cell line,
                         struct qres_cell value, uint32_t column) {
    struct qres_span span = {(uint32_t)(value.text - line.text),
                             (uint32_t)value.size};

    return ARRAY_PUSH(&layout->members,
                      (struct qres_json_member){span, column, 0});
}

int qres_json_layout_learn(struct qres_json_layout *layout,
                           const struct qres_rewrite *rewrite,
                           struct qres_cell line) {
    struct qres_span span = {(uint32_t)layout->text.size, (uint32_t)line.size};
    size_t known = layout->gaps.count;

    if (layout->text.size + line.size > EXAMPLES_SIZE_MAX) {
        return QRES_OK;
    }
    if (known == 0) {
        layout->is_nested = rewrite->nested;
        layout->expands_values = qres_json_mark(rewrite, MARK_INDENT).size != 0;
    }
    RETURN_IF_ERROR(qres_json_put_padded(&layout->text, line));
    RETURN_IF_ERROR(add_gaps(layout, rewrite, span));
    if (layout->gaps.count == known) {
        layout->text.size = span.from;
        return QRES_OK;
    }
    layout->example_gaps += (uint32_t)layout->members.count + 1;
    return ARRAY_PUSH(&layout->examples, span);
}

/* ---- matching ------------------------------------------------------------ */

/* Only the last gap of a line can have zero bytes, and so match its padding. */
static inline bool is_at_gap(const struct qres_json_layout *layout,
                             const struct layout_gap *gap, size_t at) {
    const uint8_t *text = layout->line.data + at;

    return (qres_load64(text) & gap->mask[0]) == gap->head[0] &&
           (qres_load64(text + 8) & gap->mask[1]) == gap->head[1] &&
           (gap->size <= GAP_HEAD_SIZE ||
            (gap->size <= layout->line.size - at &&
             memcmp(text, layout->text.data + gap->from, gap->size) == 0));
}

/* The scanners take padded text. They return 0 if there is a control byte. */
static inline size_t scan_string(const uint8_t *text) {
    for (size_t at = 1;;) {
        /* Only a quote and the control bytes are at most 0x20 after ^ 2. */
        uint64_t stops = byte_mask(text + at, 32, 2, 0x20) |
                         byte_mask(text + at, 32, '\\', 0);

        if (stops == 0) {
            at += 32;
            continue;
        }
        at += byte_mask_first(stops);
        if (text[at] != '\\' || text[at + 1] < ' ') {
            return text[at] == '"' ? at + 1 : 0;
        }
        at += 2;
    }
}

/* The bytes from '-' to '9', which are all that most numbers have. */
static inline size_t scan_digits(const uint8_t *text) {
    for (size_t at = 0;; at += 8) {
        uint64_t word = qres_load64(text + at);
        uint64_t others = ((word - EIGHT_BYTES('-')) |
                           (word + EIGHT_BYTES(0x7f - '9')) | word) &
                          EIGHT_BYTES(0x80);

        if (others != 0) {
            return at + byte_mask_first(others) / 8;
        }
    }
}

/* Also 0 for an object that is not a leaf, or a value that is not restored. */
static size_t scan_other(const struct qres_json_layout *layout,
                         const uint8_t *text) {
    struct json_scanner scanner = {.input = {text, SIZE_MAX}};
    struct json_token value;

    if (text[0] <= ' ' ||
        (text[0] == '{' && text[1] != '}' && layout->is_nested)) {
        return 0;
    }
    value = json_token_value(&scanner);
    if (value.kind == JSON_TOKEN_END ||
        (value.kind != JSON_TOKEN_LITERAL && layout->expands_values)) {
        return 0;
    }
    for (size_t i = 0; i < value.span.size; i++) {
        if (text[i] < ' ') {
            return 0;
        }
    }
    return value.span.size;
}

static inline size_t scan_value(const struct qres_json_layout *layout,
                                const uint8_t *text) {
    size_t size;

    if (text[0] == '"') {
        return scan_string(text);
    }
    size = scan_digits(text);
    return text[size] == ',' || text[size] == '}' ? size
                                                  : scan_other(layout, text);
}

/* Returns the orders that fit the line, and sets the members; or returns 0. */
static uint32_t follow_gaps(struct qres_json_layout *layout) {
    const struct layout_gap *gaps = layout->gaps.items;
    const uint32_t *firsts = layout->firsts.items;
    const struct qres_cell line = qres_buffer_view(&layout->line);
    struct qres_json_member *member = layout->members.items;
    const struct qres_json_member *end = member + layout->firsts.count;
    uint32_t orders = UINT32_MAX;
    size_t at = 0;

    for (uint32_t link = firsts[0]; link != 0;) {
        const struct layout_gap *gap = &gaps[link - 1];
        size_t from;
        size_t size;

        link = gap->next;
        if (!is_at_gap(layout, gap, at)) {
            continue;
        }
        from = at + gap->size;
        if (gap->column == COLUMN_NONE) {
            if (from == line.size) {
                member->example = gap->example;
                layout->members.count =
                    (size_t)(member - layout->members.items);
                return orders;
            }
        } else if ((size = scan_value(layout, line.text + from)) != 0) {
            *member++ = (struct qres_json_member){
                {(uint32_t)from, (uint32_t)size}, gap->column, gap->example};
            orders &= gap->orders;
            at = from + size;
            link = member != end ? firsts[gap->column + 1] : 0;
        }
    }
    return 0;
}

int qres_json_layout_match(struct qres_json_layout *layout,
                           struct qres_cell line) {
    if (layout->gaps.count == 0) {
        return QRES_E_RANGE;
    }
    layout->line.size = layout->members.count = 0;
    RETURN_IF_ERROR(qres_json_put_padded(&layout->line, line));
    RETURN_IF_ERROR(ARRAY_RESERVE(&layout->members, layout->firsts.count));
    layout->orders = follow_gaps(layout);
    return layout->members.count != 0 ? QRES_OK : QRES_E_RANGE;
}

/* ---- cutting ------------------------------------------------------------- */

static inline uint8_t *put_tabs(uint8_t *out, size_t count) {
    memset(out, '\t', QRES_JSON_PADDING);
    if (count > QRES_JSON_PADDING) {
        memset(out, '\t', count);
    }
    return out + count;
}

int qres_json_layout_cut(struct qres_json_layout *layout,
                         const struct qres_rewrite *rewrite,
                         struct qres_cell line, struct qres_buffer *out) {
    size_t start = out->size;
    const struct qres_json_member *member;
    uint32_t column = 0;
    bool has_escapes;
    uint8_t *end;

    RETURN_IF_ERROR(qres_json_layout_match(layout, line));
    if (layout->orders == 0) {
        return QRES_E_RANGE;
    }
    if ((layout->orders & 1) == 0) {
        RETURN_IF_ERROR(qres_json_sort_members(layout, rewrite, 0));
    }
    RETURN_IF_ERROR(qres_buffer_put(
        out, NULL, line.size + rewrite->columns + QRES_JSON_PADDING));
    end = out->data + start;
    has_escapes = qres_cell_has(line, '\\');
    line.text = layout->line.data;
    member = layout->members.items;
    for (size_t left = layout->members.count; left != 0; left--, member++) {
        struct qres_span value = member->value;

        end = put_tabs(end, member->column - column);
        column = member->column;
        qres_json_copy(end, line.text + value.from, value.size);
        end += has_escapes ? qres_json_to_cell(end, value.size) : value.size;
    }
    end = put_tabs(end, rewrite->columns - 1 - column);
    if (rewrite->keys != rewrite->columns) {
        *end++ = (uint8_t)('a' + byte_mask_first(layout->orders));
    }
    out->size = (size_t)(end - out->data);
    return QRES_OK;
}

void qres_json_layout_free(struct qres_json_layout *layout) {
    qres_buffer_free(&layout->text);
    qres_buffer_free(&layout->line);
    ARRAY_FREE(&layout->examples);
    ARRAY_FREE(&layout->gaps);
    ARRAY_FREE(&layout->firsts);
    ARRAY_FREE(&layout->places);
    ARRAY_FREE(&layout->members);
}
