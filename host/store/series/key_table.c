/*
 * key_table.c: the keys of a segment, with their rows and times.
 *
 * Module: store/series. Spec: spec/series.md 3.3.
 */
#include "segment_file.h"
#include "store_series_private.h"

int key_table_add(struct key_table *table, struct qres_cell key) {
    const struct qres_cell last = {table->last.data, table->last.size};

    if (table->ends.count != 0 && qres_cell_compare(last, key) == 0) {
        return QRES_OK;
    }
    for (size_t start = 0, end = 0; key.size != 0 && start <= key.size;
         start = ++end) {
        uint32_t pair;

        for (; end < key.size && key.text[end] != ','; end++) {
            if (key.text[end] == '\\' && end + 1 < key.size) {
                end++;
            }
        }
        pair = name_table_add(
            &table->pairs, (struct qres_cell){key.text + start, end - start});
        RETURN_IF_ERROR(pair == NAME_NONE ? QRES_E_MEMORY
                                          : ARRAY_PUSH(&table->members, pair));
    }
    table->last.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&table->last, key.text, key.size));
    return ARRAY_PUSH(&table->ends, (uint32_t)table->members.count);
}

int key_table_add_rows(struct key_table *table, uint32_t group,
                       struct ns_range times, uint32_t row_count) {
    struct key_span span = {times, (uint32_t)table->ends.count - 1, row_count,
                            group, 0};

    if (table->spans.count != 0) {
        struct key_span *last = &table->spans.items[table->spans.count - 1];

        if (last->group == group && last->key == span.key) {
            last->times.last = times.last;
            last->row_count += row_count;
            return QRES_OK;
        }
        if (last->group == group) {
            span.first_row = last->first_row + last->row_count;
        }
    }
    return ARRAY_PUSH(&table->spans, span);
}

int key_table_text(const struct key_table *table, uint32_t key,
                   struct qres_buffer *out) {
    out->size = 0;
    for (uint32_t i = key_table_start(table, key); i < table->ends.items[key];
         i++) {
        struct qres_cell pair =
            name_table_at(&table->pairs, table->members.items[i]);

        RETURN_IF_ERROR(qres_buffer_put(out, pair.text, pair.size + 1));
        out->data[out->size - 1] = ',';
    }
    out->size -= out->size != 0;
    return QRES_OK;
}

uint32_t key_table_pair(const struct key_table *table,
                        const struct series_tag *tag) {
    uint8_t pair[2 * SERIES_KEY_MAX];

    return tag->name.size + tag->value.size >= SERIES_KEY_MAX
               ? NAME_NONE
               : name_table_find(
                     &table->pairs,
                     (struct qres_cell){pair, series_tag_print(tag, pair) - 1});
}

bool key_table_has_pair(const struct key_table *table, uint32_t key,
                        uint32_t pair) {
    for (uint32_t i = key_table_start(table, key); i < table->ends.items[key];
         i++) {
        if (table->members.items[i] == pair) {
            return true;
        }
    }
    return false;
}

void key_table_free(struct key_table *table) {
    name_table_free(&table->pairs);
    ARRAY_FREE(&table->members);
    ARRAY_FREE(&table->ends);
    ARRAY_FREE(&table->spans);
    qres_buffer_free(&table->last);
}
