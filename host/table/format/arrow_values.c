/*
 * arrow_values.c: values as their bytes, and an ordered set of distinct ones.
 *
 * Module: table/format.
 */
#include "table_format_private.h"

#include "arrow_data.h"
#include "fault.h"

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
    struct series_value other = {.type = value.text != NULL ? SERIES_STRING
                                                            : SERIES_NULL,
                                 .text = value};

    return value.text != NULL && column->width != 0
               ? batch_column_append(column, &number, 0, 1)
               : batch_column_put(column, &other);
}

/* ---- the set ------------------------------------------------------------ */

struct qres_cells
arrow_dictionary_cells(const struct arrow_dictionary *dictionary) {
    const void *ends = dictionary->values.ends.items;

    return (struct qres_cells){dictionary->values.values.data, NULL, ends};
}

static struct qres_cell dictionary_value_at(const void *owner, uint32_t index) {
    const struct arrow_dictionary *dictionary = owner;
    struct qres_cells cells = arrow_dictionary_cells(dictionary);

    return arrow_value_at(&cells, dictionary->values.width, index);
}

int arrow_dictionary_add(struct arrow_dictionary *dictionary,
                         struct qres_cell value, uint32_t *index) {
    const struct hash_keys keys = {
        dictionary_value_at, dictionary,
        (uint32_t)arrow_dictionary_count(dictionary)};
    uint32_t *slot;

    QRES_ASSERT(value.text != NULL);
    slot = hash_table_slot(&dictionary->index, keys, value);
    if (slot == NULL) {
        return QRES_E_MEMORY;
    }
    if (*slot == 0) {
        RETURN_IF_ERROR(arrow_value_put(&dictionary->values, value));
        *slot = keys.count + 1;
    }
    *index = *slot - 1;
    return QRES_OK;
}

void arrow_dictionary_free(struct arrow_dictionary *dictionary) {
    batch_column_free(&dictionary->values);
    hash_table_free(&dictionary->index);
}
