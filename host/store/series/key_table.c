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

int key_table_link(struct key_table *table) {
    RETURN_IF_ERROR(ARRAY_PAD(&table->chains, table->pairs.count));
    RETURN_IF_ERROR(ARRAY_PAD(&table->links, table->members.count));
    for (; table->linked_count < table->spans.count; table->linked_count++) {
        uint32_t key = table->spans.items[table->linked_count].key;
        uint32_t start = key_table_start(table, key);

        for (uint32_t i = start; i < table->ends.items[key]; i++) {
            struct pair_chain *chain =
                &table->chains.items[table->members.items[i]];

            if (chain->last <= start) { /* else the key is in the chain */
                table->links.items[i] =
                    (struct member_link){chain->last, table->linked_count};
                *chain = (struct pair_chain){i + 1, chain->count + 1};
            }
        }
    }
    return QRES_OK;
}

static struct pair_chain find_pair_chain(const struct key_table *table,
                                         const struct series_tag *tag) {
    uint8_t text[2 * SERIES_KEY_MAX];
    uint32_t pair = NAME_NONE;

    if (tag->name.size + tag->value.size < SERIES_KEY_MAX) {
        pair = name_table_find(
            &table->pairs,
            (struct qres_cell){text, series_tag_print(tag, text) - 1});
    }
    return pair == NAME_NONE ? (struct pair_chain){0}
                             : table->chains.items[pair];
}

int key_table_select(struct key_table *table, const struct series_tag *tags,
                     size_t tag_count, struct u32_array *spans) {
    const struct key_span *all = table->spans.items;
    struct pair_chain rarest = {.count = UINT32_MAX};

    for (size_t i = 0; i < tag_count; i++) {
        struct pair_chain chain;

        RETURN_IF_ERROR(key_table_link(table));
        chain = find_pair_chain(table, &tags[i]);
        if (tags[i].value.size != 0 && chain.count < rarest.count) {
            rarest = chain;
        }
    }
    if (rarest.count == UINT32_MAX) {
        RETURN_IF_ERROR(ARRAY_RESERVE(spans, table->spans.count));
        for (uint32_t i = 0; i < table->spans.count; i++) {
            spans->items[spans->count] = i;
            spans->count += i == 0 || all[i].key != all[i - 1].key;
        }
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_RESIZE(spans, rarest.count));
    for (uint32_t i = rarest.count; i-- != 0;) {
        spans->items[i] = table->links.items[rarest.last - 1].span;
        rarest.last = table->links.items[rarest.last - 1].previous;
    }
    return QRES_OK;
}

void key_table_free(struct key_table *table) {
    name_table_free(&table->pairs);
    ARRAY_FREE(&table->members);
    ARRAY_FREE(&table->ends);
    ARRAY_FREE(&table->spans);
    ARRAY_FREE(&table->chains);
    ARRAY_FREE(&table->links);
    table->linked_count = 0;
    qres_buffer_free(&table->last);
}
