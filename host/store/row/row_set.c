/*
 * row_set.c: rows in memory.
 *
 * Module: store/row.
 */
#include "store_row.h"

#include <string.h>

size_t row_set_size(const struct row_set *set) {
    return set->rows.count * sizeof(struct set_row) +
           set->values.count * sizeof(struct packed_value) + set->text.size;
}

int row_set_add(struct row_set *set, const struct series_row *row) {
    size_t count = set->rows.count;
    struct set_row added = {.time_ns = row->time_ns,
                            .sequence = row->sequence,
                            .revision = row->revision,
                            .first_value = (uint32_t)set->values.count,
                            .has_own_time = row->has_own_time,
                            .is_point = row->is_point};

    added.key = count == 0 ? NAME_NONE : set->rows.items[count - 1].key;
    if (added.key == NAME_NONE ||
        qres_cell_compare(name_table_at(&set->keys, added.key), row->key) !=
            0) {
        added.key = name_table_add(&set->keys, row->key);
    }
    return added.key == NAME_NONE || set->values.count > INT32_MAX
               ? QRES_E_MEMORY
               : ARRAY_PUSH(&set->rows, added);
}

int row_set_add_value(struct row_set *set, uint32_t field,
                      const struct series_value *value) {
    struct packed_value added = value_pack(field, value, set->text.size);

    if (value->type == SERIES_STRING &&
        (set->text.size > INT32_MAX ||
         qres_buffer_put(&set->text, value->text.text, value->text.size) !=
             QRES_OK)) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(ARRAY_PUSH(&set->values, added));
    set->rows.items[set->rows.count - 1].value_count++;
    return QRES_OK;
}

struct series_row row_set_head(const struct row_set *set,
                               const struct set_row *row) {
    return (struct series_row){.time_ns = row->time_ns,
                               .sequence = row->sequence,
                               .revision = row->revision,
                               .key = name_table_at(&set->keys, row->key),
                               .has_own_time = row->has_own_time,
                               .is_point = row->is_point};
}

void row_set_filter(struct row_set *set,
                    bool (*keeps)(void *context, const struct series_row *head),
                    void *context) {
    struct set_row *rows = set->rows.items;
    struct packed_value *values = set->values.items;
    size_t row_count = 0;
    size_t value_count = 0;
    size_t text_size = 0;

    for (size_t i = 0; i < set->rows.count; i++) {
        struct set_row row = rows[i];
        struct series_row head = row_set_head(set, &row);

        if (!keeps(context, &head)) {
            continue;
        }
        rows[row_count] = row;
        rows[row_count++].first_value = (uint32_t)value_count;
        for (uint32_t k = 0; k < row.value_count; k++) {
            struct packed_value value = values[row.first_value + k];
            uint32_t size = (uint32_t)value.bits;

            if (value.type == SERIES_STRING && size != 0) {
                memmove(set->text.data + text_size,
                        set->text.data + (value.bits >> 32), size);
                value.bits = (uint64_t)text_size << 32 | size;
                text_size += size;
            }
            values[value_count++] = value;
        }
    }
    set->rows.count = row_count;
    set->values.count = value_count;
    set->text.size = text_size;
}

void row_set_clear(struct row_set *set) {
    set->rows.count = 0;
    set->values.count = 0;
    set->text.size = 0;
    name_table_free(&set->keys);
}

void row_set_free(struct row_set *set) {
    ARRAY_FREE(&set->rows);
    ARRAY_FREE(&set->values);
    qres_buffer_free(&set->text);
    name_table_free(&set->keys);
}
