/*
 * series_index.c: numbers the series of a stream.
 *
 * Module: store/row.
 */
#include "store_row.h"

#include <string.h>

/* Fields mostly come in the order in which they were numbered. */
static uint32_t find_series(const struct series_index *index,
                            const struct series_row *row, uint32_t *found) {
    uint32_t pair[2] = {name_table_find(&index->keys, row->key), NAME_NONE};
    const struct qres_cell bytes = {(const uint8_t *)pair, sizeof pair};
    uint32_t number = NAME_NONE - 1;
    uint32_t missing = 0;

    for (size_t i = 0; i < row->field_count; i++) {
        pair[1] =
            name_table_guess(&index->fields, row->fields[i].name, pair[1] + 1);
        found[i] = number = name_table_guess(&index->pairs, bytes, number + 1);
        missing += number == NAME_NONE;
    }
    return missing;
}

static uint32_t add_series(struct series_index *index, struct qres_cell key,
                           struct qres_cell field,
                           struct series_budget *writer) {
    const uint32_t pair[2] = {name_table_add(&index->keys, key),
                              name_table_add(&index->fields, field)};

    index->is_used.size = index->pairs.count;
    index->writers.count = index->pairs.count;
    if (pair[0] == NAME_NONE || pair[1] == NAME_NONE ||
        ARRAY_PUSH(&index->writers, writer) != QRES_OK ||
        qres_buffer_put(&index->is_used, "", 1) != QRES_OK) {
        return NAME_NONE;
    }
    return name_table_add(
        &index->pairs, (struct qres_cell){(const uint8_t *)pair, sizeof pair});
}

int series_budget_refuse(struct series_budget *writer, struct fault *fault) {
    writer->has_refused = true;
    return fault_set(fault, QRES_E_LIMIT,
                     "reached this token's quota of %u series; remove tags "
                     "whose values keep changing, or use a token with a higher "
                     "--max-series",
                     (unsigned)writer->max);
}

int series_index_add(struct series_index *index, struct series_budget *budget,
                     const struct series_row *row, const uint32_t **numbers,
                     struct fault *fault) {
    struct series_budget *writer = budget != NULL ? budget->writer : NULL;
    uint32_t added;
    uint32_t *found;

    if (ARRAY_RESIZE(&index->numbers, row->field_count) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    *numbers = found = index->numbers.items;
    added = find_series(index, row, found);
    if (added != 0 && series_budget_lacks(writer, added)) {
        return series_budget_refuse(writer, fault);
    }
    if (added != 0 && series_budget_lacks(budget, added)) {
        return fault_set(fault, QRES_E_LIMIT,
                         "reached the limit of %u series; remove tags whose "
                         "values keep changing, or raise max-series",
                         (unsigned)budget->max);
    }
    for (size_t i = 0; i < row->field_count; i++) {
        if (found[i] == NAME_NONE) {
            found[i] = add_series(index, row->key, row->fields[i].name, writer);
            if (found[i] == NAME_NONE) {
                return fault_code(fault, QRES_E_MEMORY);
            }
            if (budget != NULL) {
                budget->count++;
            }
            if (writer != NULL) {
                writer->count++;
            }
        }
        index->is_used.data[found[i]] = 1;
    }
    return QRES_OK;
}

void series_index_at(const struct series_index *index, uint32_t number,
                     uint32_t *key, uint32_t *field) {
    const uint8_t *pair = name_table_at(&index->pairs, number).text;

    memcpy(key, pair, sizeof *key);
    memcpy(field, pair + sizeof *key, sizeof *field);
}

int series_index_sweep(struct series_index *index, struct series_budget *budget,
                       uint32_t *moved) {
    struct series_index kept = {0};

    for (uint32_t i = 0; i < index->pairs.count; i++) {
        uint32_t key;
        uint32_t field;

        moved[i] = NAME_NONE;
        if (index->is_used.data[i] == 0) {
            continue;
        }
        series_index_at(index, i, &key, &field);
        moved[i] = add_series(&kept, name_table_at(&index->keys, key),
                              name_table_at(&index->fields, field),
                              index->writers.items[i]);
        if (moved[i] == NAME_NONE) {
            series_index_free(&kept);
            return QRES_E_MEMORY;
        }
    }
    for (uint32_t i = 0; i < index->pairs.count; i++) {
        if (moved[i] == NAME_NONE && index->writers.items[i] != NULL) {
            index->writers.items[i]->count--;
        }
    }
    if (budget != NULL) {
        budget->count -= index->pairs.count - kept.pairs.count;
    }
    series_index_free(index);
    *index = kept;
    return QRES_OK;
}

void series_index_free(struct series_index *index) {
    name_table_free(&index->keys);
    name_table_free(&index->fields);
    name_table_free(&index->pairs);
    qres_buffer_free(&index->is_used);
    ARRAY_FREE(&index->numbers);
    ARRAY_FREE(&index->writers);
}
