/*
 * arrow_values.c: values as their bytes, and an ordered set of distinct ones.
 *
 * Module: arrow.
 */
#include "arrow_values.h"

#include <stdlib.h>
#include <string.h>

#include "qres/hash.h"

struct qres_cell arrow_value_at(const struct qres_cells *cells, unsigned width,
                                uint64_t row) {
    const uint8_t *bytes = cells->values;

    if (!batch_is_present(cells, row)) {
        return (struct qres_cell){NULL, 0};
    }
    if (width != 0) {
        return (struct qres_cell){bytes + row * width, width};
    }
    return (struct qres_cell){
        bytes + cells->offsets[row],
        (size_t)(cells->offsets[row + 1] - cells->offsets[row])};
}

int arrow_value_put(struct batch_column *column, struct qres_cell value) {
    struct qres_cells number = {value.text, NULL, NULL};
    struct batch_value other = {
        .form = value.text != NULL ? BATCH_TEXT : BATCH_NULL, .text = value};

    return value.text != NULL && column->width != 0
               ? batch_column_append(column, &number, 0, 1)
               : batch_column_put(column, &other);
}

/* ---- the set ------------------------------------------------------------ */

struct qres_cells
arrow_dictionary_cells(const struct arrow_dictionary *dictionary) {
    const void *ends = dictionary->values.ends.data;

    return (struct qres_cells){dictionary->values.values.data, NULL, ends};
}

/* The slot that holds the value, or the empty one where it belongs. */
static uint32_t *find_value_slot(const struct arrow_dictionary *dictionary,
                                 struct qres_cell value) {
    struct qres_cells cells = arrow_dictionary_cells(dictionary);
    size_t mask = dictionary->slot_count - 1;
    size_t at = qres_crc32c(0, value.text, value.size) & mask;

    for (; dictionary->slots[at] != 0; at = (at + 1) & mask) {
        struct qres_cell known = arrow_value_at(
            &cells, dictionary->values.width, dictionary->slots[at] - 1);

        if (known.size == value.size &&
            memcmp(known.text, value.text, value.size) == 0) {
            break;
        }
    }
    return &dictionary->slots[at];
}

static int grow_value_slots(struct arrow_dictionary *dictionary) {
    struct qres_cells cells = arrow_dictionary_cells(dictionary);
    size_t count =
        dictionary->slot_count != 0 ? 2 * dictionary->slot_count : 64;
    uint32_t *slots = count <= INT32_MAX ? calloc(count, sizeof *slots) : NULL;

    if (slots == NULL) {
        return QRES_E_MEMORY;
    }
    free(dictionary->slots);
    dictionary->slots = slots;
    dictionary->slot_count = count;
    for (uint32_t i = 0; i < arrow_dictionary_count(dictionary); i++) {
        struct qres_cell value =
            arrow_value_at(&cells, dictionary->values.width, i);

        *find_value_slot(dictionary, value) = i + 1;
    }
    return QRES_OK;
}

int arrow_dictionary_add(struct arrow_dictionary *dictionary,
                         struct qres_cell value, uint32_t *index) {
    uint32_t *slot;

    QRES_ASSERT(value.text != NULL);
    if (arrow_dictionary_count(dictionary) >= dictionary->slot_count / 2 &&
        grow_value_slots(dictionary) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    slot = find_value_slot(dictionary, value);
    if (*slot == 0) {
        if (arrow_value_put(&dictionary->values, value) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        *slot = (uint32_t)arrow_dictionary_count(dictionary);
    }
    *index = *slot - 1;
    return QRES_OK;
}

void arrow_dictionary_free(struct arrow_dictionary *dictionary) {
    batch_column_free(&dictionary->values);
    free(dictionary->slots);
}
