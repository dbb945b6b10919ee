/*
 * small_table.c: reduces the fixed costs of a small text table.
 *
 * Module: text/codec. Spec: spec/table.md 4.1 and 6.
 */
#include "small_table.h"

#include <stdlib.h>
#include <string.h>

#include "table_remix.h"
#include "text_mixer.h"

#define SMALL_TEXT_MAX ((size_t)256 << 10)
#define SMALL_BUDGET   ((size_t)64 << 10) /* an eighth of a second */
#define GAIN_MIN       128 /* bytes per page that justify format 1.2 */

int small_table_remix(struct qres_table_encoder *source,
                      const struct qres_table_group *group, bool is_json,
                      struct qres_buffer *note, bool *is_mixed) {
    struct qres_remix remix = {SMALL_BUDGET, SMALL_BUDGET, 0, 0};
    size_t text_max = SMALL_TEXT_MAX;
    int result;

    *is_mixed = false;
    if (group != NULL && (is_json || group->columns <= 1)) {
        remix.budget = group->text_size <= text_max ? remix.budget : 0;
        remix.long_budget = text_max = QRES_MIXER_TEXT_MAX;
    }
    if (group == NULL || group->text_size > text_max) {
        return QRES_OK;
    }
    remix.gain_min = GAIN_MIN + group->text_size / 512;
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
