/*
 * rewrite_array.c: a JSON array of objects as lines with tabs, and back.
 *
 * Module: text/codec. Spec: spec/table.md 8.5.
 */
#include <string.h>

#include "rewrite.h"
#include "text_codec_private.h"
#include "text_csv.h"

/* ---- the envelope ---------------------------------------------------- */

static struct qres_cell get_opening(const struct qres_rewrite *how) {
    return (struct qres_cell){how->envelope.data, how->opening_size};
}

static struct qres_cell get_closing(const struct qres_rewrite *how) {
    size_t size = how->envelope.size - how->opening_size;

    return (struct qres_cell){
        size != 0 ? how->envelope.data + how->opening_size : NULL, size};
}

int qres_json_envelope_pack(const struct qres_rewrite *rewrite,
                            struct qres_buffer *out) {
    struct qres_cell parts[2] = {get_opening(rewrite), get_closing(rewrite)};

    for (size_t i = 0; i < 2; i++) {
        parts[i].text = parts[i].size != 0 ? parts[i].text : (const void *)"";
    }
    return qres_text_pack(parts, 2, out);
}

int qres_json_envelope_unpack(struct qres_rewrite *rewrite,
                              struct qres_cell page) {
    struct u32_array ends = {0};
    int result =
        qres_text_unpack(page.text, page.size, 2, &rewrite->envelope, &ends);

    if (result == QRES_OK) {
        rewrite->opening_size = ends.items[0];
    }
    ARRAY_FREE(&ends);
    return result;
}

/* ---- to lines with tabs ---------------------------------------------- */

static int put_escaped(struct qres_cell text, struct qres_buffer *out) {
    size_t end = out->size;
    int result = qres_buffer_put(out, NULL, 2 * text.size);

    for (size_t i = 0; result == QRES_OK && i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte == '\t' || byte == '\n' || byte == '\r' ||
            byte == QRES_JSON_ESCAPE) {
            out->data[end++] = QRES_JSON_ESCAPE;
            byte ^= 0x40u;
        }
        out->data[end++] = byte;
    }
    out->size = end;
    return result;
}

static int put_verbatim(struct qres_rewriter *rewriter, struct qres_cell text,
                        struct qres_buffer *out) {
    static const uint8_t mark[2] = {QRES_JSON_ESCAPE, '\t'};
    const struct qres_rewrite *how = rewriter->how;
    /* It must not have as many cells as a row. */
    int result = qres_buffer_put(out, mark, how->columns == 2 ? 1 : 2);

    if (result == QRES_OK && rewriter->skip_names && !rewriter->has_lines) {
        result = put_escaped(qres_json_mark(how, MARK_SEPARATOR), out);
    }
    if (result == QRES_OK) {
        result = put_escaped(text, out);
    }
    rewriter->has_lines = true;
    return result == QRES_OK ? qres_buffer_put(out, "\n", 1) : result;
}

static int put_element(struct qres_rewriter *rewriter,
                       struct qres_buffer *out) {
    struct qres_cell piece = {rewriter->elements.piece.data,
                              rewriter->elements.piece.size};
    struct qres_cell lead = {piece.text, qres_json_lead_size(piece)};
    struct qres_cell element = {piece.text + lead.size, piece.size - lead.size};
    bool is_regular = rewriter->has_lines
                          ? qres_cell_same(lead, qres_json_mark(rewriter->how,
                                                                MARK_SEPARATOR))
                          : lead.size == 0;
    int result = is_regular || rewriter->one_way
                     ? qres_rewriter_cut(rewriter, element, out)
                     : QRES_E_RANGE;

    if (result == QRES_E_RANGE) {
        return put_verbatim(rewriter, piece, out);
    }
    rewriter->has_lines = true;
    return result == QRES_OK ? qres_buffer_put(out, "\n", 1) : result;
}

static int put_elements(struct qres_rewriter *rewriter, struct qres_cell text,
                        struct qres_buffer *out) {
    int result = QRES_OK;

    while (result == QRES_OK && text.size != 0) {
        result = qres_json_elements_take(&rewriter->elements, &text);
        if (result == QRES_OK && rewriter->elements.is_complete) {
            result = put_element(rewriter, out);
        }
    }
    return result;
}

static int end_elements(struct qres_rewriter *rewriter,
                        struct qres_buffer *out) {
    struct qres_json_elements *elements = &rewriter->elements;
    bool is_pending = !elements->is_complete && elements->piece.size != 0;

    elements->is_complete = true;
    return is_pending ? put_element(rewriter, out) : QRES_OK;
}

/* `text` is at `offset` in a part of the envelope, which may be `stored`. */
static int put_envelope(struct qres_rewriter *rewriter, struct qres_cell text,
                        struct qres_cell stored, uint64_t offset,
                        struct qres_buffer *out) {
    if (rewriter->skip_names || rewriter->one_way) {
        return QRES_OK;
    }
    if (stored.size == 0) {
        return put_verbatim(rewriter, text, out);
    }
    /* It was read before; an input that has changed since cannot be stored. */
    return offset + text.size <= stored.size &&
                   memcmp(stored.text + offset, text.text, text.size) == 0
               ? QRES_OK
               : QRES_E_DATA;
}

int qres_json_array_put(struct qres_rewriter *rewriter, struct qres_cell text,
                        struct qres_buffer *out) {
    const struct qres_rewrite *how = rewriter->how;
    int result = QRES_OK;

    while (result == QRES_OK && text.size != 0) {
        uint64_t at = rewriter->offset;
        uint64_t end = at < how->rows_from  ? how->rows_from
                       : at < how->rows_end ? how->rows_end
                                            : UINT64_MAX;
        struct qres_cell part = {text.text, QRES_JSON_ELEMENT_MAX};

        part.size = part.size < text.size ? part.size : text.size;
        part.size = part.size < end - at ? part.size : (size_t)(end - at);
        if (at < how->rows_from) {
            result = put_envelope(rewriter, part, get_opening(how), at, out);
        } else if (at < how->rows_end) {
            result = put_elements(rewriter, part, out);
        } else {
            result = put_envelope(rewriter, part, get_closing(how),
                                  at - how->rows_end, out);
        }
        rewriter->offset += part.size;
        if (result == QRES_OK && rewriter->offset == how->rows_end) {
            result = end_elements(rewriter, out);
        }
        text = (struct qres_cell){text.text + part.size, text.size - part.size};
    }
    return result;
}

int qres_json_array_end(struct qres_rewriter *rewriter,
                        struct qres_buffer *out) {
    const struct qres_rewrite *how = rewriter->how;
    struct qres_cell closing = get_closing(how);

    if (rewriter->back) {
        return rewriter->begun
                   ? qres_buffer_put(out, closing.text, closing.size)
                   : QRES_OK;
    }
    if (!rewriter->skip_names && !rewriter->one_way &&
        (rewriter->offset < how->rows_from ||
         (closing.size != 0 &&
          rewriter->offset != how->rows_end + closing.size))) {
        return QRES_E_DATA;
    }
    return end_elements(rewriter, out);
}

/* ---- and back -------------------------------------------------------- */

static int join_verbatim(bool is_first, struct qres_cell line,
                         struct qres_buffer *out) {
    size_t start = out->size;
    size_t skip = line.size > 1 && line.text[1] == '\t' ? 2 : 1;
    int result = qres_json_line_unescape(
        (struct qres_cell){line.text + skip, line.size - skip}, out);

    /* A selection of rows may begin with a line that has its own separator. */
    if (result == QRES_OK && is_first && out->size != start) {
        uint8_t *text = out->data + start;
        size_t size = out->size - start;
        size_t lead = qres_json_lead_size((struct qres_cell){text, size});

        if (memchr(text, ',', lead) != NULL) {
            memmove(text, text + lead, size - lead);
            out->size -= lead;
        }
    }
    return result;
}

int qres_json_array_join(struct qres_rewriter *rewriter, struct qres_cell line,
                         struct qres_buffer *out) {
    const struct qres_rewrite *how = rewriter->how;
    struct qres_cell separator = qres_json_mark(how, MARK_SEPARATOR);
    bool is_first = !rewriter->has_lines;
    int result;

    if (!rewriter->begun) {
        rewriter->begun = true;
        return qres_buffer_put(out, how->envelope.data, how->opening_size);
    }
    rewriter->has_lines = true;
    if (line.size != 0 && line.text[0] == QRES_JSON_ESCAPE) {
        return join_verbatim(is_first, line, out);
    }
    result =
        qres_buffer_put(out, separator.text, is_first ? 0 : separator.size);
    return result == QRES_OK ? qres_json_join(rewriter, line, out) : result;
}
