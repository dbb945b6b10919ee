/*
 * row_set.c: rows in memory.
 *
 * Module: series/store.
 */
#include "row_set.h"

#include <stdlib.h>
#include <string.h>

static size_t count_values(const struct row_set *set) {
    return set->values.size / sizeof(struct set_value);
}

/* Room for an element; inline, because every value passes through here. */
static inline void *append_room(struct qres_buffer *buffer, size_t size) {
    if (size <= buffer->capacity - buffer->size) {
        buffer->size += size;
    } else if (qres_buffer_put(buffer, NULL, size) != QRES_OK) {
        return NULL;
    }
    return buffer->data + buffer->size - size;
}

size_t row_set_size(const struct row_set *set) {
    return set->rows.size + set->values.size + set->text.size;
}

int row_set_add(struct row_set *set, const struct series_row *row) {
    size_t count = row_set_count(set);
    struct set_row added = {.time_ns = row->time_ns,
                            .sequence = row->sequence,
                            .revision = row->revision,
                            .first_value = (uint32_t)count_values(set),
                            .has_own_time = row->has_own_time};

    added.key = count == 0 ? NAME_NONE : row_set_rows(set)[count - 1].key;
    if (added.key == NAME_NONE ||
        qres_cell_compare(name_table_at(&set->keys, added.key), row->key) !=
            0) {
        added.key = name_table_add(&set->keys, row->key);
    }
    if (added.key == NAME_NONE || count_values(set) > INT32_MAX ||
        append_room(&set->rows, sizeof added) == NULL) {
        return QRES_E_MEMORY;
    }
    row_set_rows(set)[count] = added;
    return QRES_OK;
}

int row_set_add_value(struct row_set *set, uint32_t field,
                      const struct series_value *value) {
    struct set_value added = {field, (uint8_t)value->type, value->natural};

    if (value->type == SERIES_STRING) {
        added.bits = (uint64_t)set->text.size << 32 | value->text.size;
        if (set->text.size > INT32_MAX ||
            qres_buffer_put(&set->text, value->text.text, value->text.size) !=
                QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    if (append_room(&set->values, sizeof added) == NULL) {
        return QRES_E_MEMORY;
    }
    row_set_values(set)[count_values(set) - 1] = added;
    row_set_rows(set)[row_set_count(set) - 1].value_count++;
    return QRES_OK;
}

struct series_row row_set_head(const struct row_set *set,
                               const struct set_row *row) {
    return (struct series_row){.time_ns = row->time_ns,
                               .sequence = row->sequence,
                               .revision = row->revision,
                               .key = name_table_at(&set->keys, row->key),
                               .has_own_time = row->has_own_time};
}

void row_set_filter(struct row_set *set,
                    bool (*keeps)(void *context, const struct series_row *head),
                    void *context) {
    struct set_row *rows = row_set_rows(set);
    struct set_value *values = row_set_values(set);
    size_t row_count = 0;
    size_t value_count = 0;
    size_t text_size = 0;

    for (size_t i = 0; i < row_set_count(set); i++) {
        struct set_row row = rows[i];
        struct series_row head = row_set_head(set, &row);

        if (!keeps(context, &head)) {
            continue;
        }
        rows[row_count] = row;
        rows[row_count++].first_value = (uint32_t)value_count;
        for (uint32_t k = 0; k < row.value_count; k++) {
            struct set_value value = values[row.first_value + k];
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
    set->rows.size = row_count * sizeof *rows;
    set->values.size = value_count * sizeof *values;
    set->text.size = text_size;
}

void row_set_clear(struct row_set *set) {
    set->rows.size = 0;
    set->values.size = 0;
    set->text.size = 0;
    name_table_free(&set->keys);
}

void row_set_free(struct row_set *set) {
    qres_buffer_free(&set->rows);
    qres_buffer_free(&set->values);
    qres_buffer_free(&set->text);
    name_table_free(&set->keys);
}
