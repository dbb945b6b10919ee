/*
 * table_remix.c: encodes the text pages of a small table with the mixing model.
 *
 * Module: text/codec. Spec: spec/table.md 4.1.
 */
#include "table_remix.h"

#include "qres/bits.h"
#include "text_coder.h"

size_t qres_text_page_offset(const uint8_t *part, size_t size, bool has_list) {
    struct qres_reader reader;
    size_t count;

    qres_reader_init(&reader, part, size);
    count = qres_reader_size(&reader, 2 * QRES_ESCAPES_SERIES);
    if (count >= QRES_ESCAPES_SERIES) {
        (void)qres_reader_varint(&reader);
        (void)qres_reader_bytes(&reader, qres_reader_size(&reader, size));
        count = 0;
    }
    for (size_t i = 0; has_list && i < count && i < size; i++) {
        (void)qres_reader_varint(&reader);
    }
    return reader.position;
}

/* Each of these parts ends in a text page, after `skipped` bytes. */
static int remix_after_varints(struct qres_buffer *part, size_t skipped,
                               bool has_list, struct qres_remix *remix) {
    if (part->size <= skipped) {
        return QRES_OK;
    }
    skipped += qres_text_page_offset(part->data + skipped, part->size - skipped,
                                     has_list);
    return qres_text_remix(part, skipped, remix);
}

int qres_table_group_remix(struct qres_table_group *group,
                           struct qres_remix *remix) {
    int result = remix_after_varints(&group->odd, 1, true, remix);

    for (uint32_t i = 0; i < group->columns && result == QRES_OK; i++) {
        struct qres_table_column *column = &group->column[i];

        if (column->shape.kind == QRES_SHAPE_TEXT) {
            result = qres_text_remix(&column->text, 0, remix);
        } else if (column->shape.kind == QRES_SHAPE_WORDS) {
            result = remix_after_varints(&column->text, 0, false, remix);
        }
        if (result == QRES_OK) {
            result = remix_after_varints(&column->escapes, 0, true, remix);
        }
    }
    return result;
}

int qres_dialect_remix(const struct qres_dialect *dialect,
                       struct qres_buffer *out, struct qres_remix *remix) {
    const struct qres_cell head = {dialect->head.data, dialect->head.size};
    struct qres_buffer page = {0};
    int result = head.size != 0 ? qres_text_pack(&head, 1, &page) : QRES_OK;

    if (result == QRES_OK) {
        result = qres_text_remix(out, out->size - page.size, remix);
    }
    qres_buffer_free(&page);
    return result;
}
