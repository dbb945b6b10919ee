/*
 * small_table.c: reduces the fixed costs of a small text table.
 *
 * Module: text/codec. Spec: spec/table.md 4.1 and 6.
 */
#include "text_codec_private.h"

#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "small_table.h"
#include "text_csv.h"

#define SMALL_TEXT_MAX ((size_t)256 << 10)
#define SMALL_BUDGET   ((size_t)64 << 10) /* an eighth of a second */
#define GAIN_MIN       128 /* bytes per page that justify format 1.2 */

/* For more text, the default level uses the mixing model as a last resort. */
#define TINY_TABLE_MAX ((size_t)16 << 10)
#define TINY_JSON_MAX  ((size_t)64 << 10)

/* ---- table remix --------------------------------------------------------- */

/*
 * Encodes the text pages of a small table with the mixing model. Spec:
 * spec/table.md 4.1.
 */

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

/* The same for the preamble; `out` ends with the packed dialect. */
static int qres_dialect_remix(const struct qres_dialect *dialect,
                              struct qres_buffer *out,
                              struct qres_remix *remix) {
    const struct qres_cell head = {dialect->head.data, dialect->head.size};
    struct qres_buffer page = {0};
    int result = head.size >= 2 * remix->gain_min
                     ? qres_text_pack(&head, 1, &page)
                     : QRES_OK;

    if (result == QRES_OK) {
        result = qres_text_remix(out, out->size - page.size, remix);
    }
    qres_buffer_free(&page);
    return result;
}

/* ---- small table --------------------------------------------------------- */

int small_table_remix(struct qres_table_encoder *source,
                      const struct qres_table_group *group, bool is_json,
                      unsigned level, struct qres_buffer *note,
                      bool *is_mixed) {
    struct qres_remix remix = {SMALL_BUDGET, SMALL_BUDGET, 0, 0, {NULL, 0}};
    bool is_best = level == QRES_LEVEL_BEST;
    size_t text_max = SMALL_TEXT_MAX;
    int result;

    *is_mixed = false;
    if (is_best && group != NULL && (is_json || group->columns <= 1)) {
        remix.budget = group->text_size <= text_max ? remix.budget : 0;
        remix.long_budget = text_max = QRES_MIXER_TEXT_MAX;
    }
    if (group == NULL || group->text_size > text_max) {
        return QRES_OK;
    }
    remix.gain_min = GAIN_MIN + group->text_size / 512;
    if (!is_best &&
        group->text_size > (is_json ? TINY_JSON_MAX : TINY_TABLE_MAX)) {
        remix.source = (struct qres_cell){group->text, group->text_size};
        remix.gain_min = GAIN_MIN + group->text_size / 64;
    }
    result =
        qres_dialect_remix(qres_table_encoder_dialect(source), note, &remix);
    if (result == QRES_OK) {
        result = qres_table_encoder_remix(source, &remix);
    }
    *is_mixed = remix.pages != 0;
    return result;
}

static bool has_same_note(const struct qres_column *a,
                          const struct qres_column *b) {
    return a->note_size == b->note_size &&
           memcmp(a->note, b->note, a->note_size) == 0;
}

struct qres_column *
small_table_abbreviate(const struct qres_column *columns,
                       const struct qres_table_group *group) {
    struct qres_column *copy = calloc(group->columns + 1u, sizeof *copy);
    size_t saved = 0;
    bool has_cut_name = false;

    for (uint32_t i = 0; copy != NULL && i <= group->columns; i++) {
        copy[i] = columns[i];
        copy[i].name = NULL;
        copy[i].name_size = 0;
        saved += columns[i].name_size;
        has_cut_name |= columns[i].name_size > QRES_NAME_MAX - 4;
        if (i != 0 && i < group->columns &&
            has_same_note(&columns[i - 1], &columns[i])) {
            copy[i].note = NULL;
            copy[i].note_size = 0;
            saved += columns[i].note_size;
        }
    }
    if (has_cut_name || saved < GAIN_MIN + group->text_size / 8) {
        free(copy);
        return NULL;
    }
    return copy;
}
