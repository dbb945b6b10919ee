/*
 * rewrite_keys.c: collects the keys of JSON objects and makes their rewrite.
 *
 * Module: text/table. Spec: spec/table.md 8.2.
 *
 * Objects may lack some keys. Those whose keys can stand in one list without
 * changing places share an order.
 */
#include "rewrite_keys.h"

#include <string.h>

#include "fault.h"
#include "json_leaves.h"

#define SAMPLE_LINES 200
#define ODD_LINES    8 /* of the first ones, such as {} */

/* Appends the leaf's key to keys->own, and to keys->all if it is new. */
static int list_key(struct qres_json_keys *keys,
                    const struct json_leaves *leaves, bool *is_repeated) {
    struct column_union *all = &keys->all;
    struct qres_cell path;
    uint32_t column;

    keys->path.size = 0;
    for (unsigned i = 0; i <= leaves->depth; i++) {
        struct qres_cell key = leaves->path[i].key;

        RETURN_IF_ERROR(qres_buffer_put(&keys->path, "\t", i != 0));
        RETURN_IF_ERROR(qres_buffer_put(&keys->path, key.text, key.size));
    }
    path = qres_buffer_view(&keys->path);
    column = column_union_take(all, path, NAMES_EXACT);
    if (column == COLUMN_NONE &&
        column_union_find(all, path, NAMES_EXACT) == COLUMN_NONE) {
        column = all->count;
        RETURN_IF_ERROR(column_union_add(all, path));
        keys->inner_count += leaves->depth != 0;
        /* One column is left for the order. */
        keys->has_too_many =
            all->names.text.size - all->count > QRES_JSON_KEYS_SIZE_MAX ||
            all->count >= QRES_TABLE_COLUMNS_MAX;
    }
    *is_repeated |= column == COLUMN_NONE;
    return ARRAY_PUSH(&keys->own, column);
}

static bool has_order(const struct u32_array *order,
                      const struct u32_array *own) {
    for (size_t i = 0, place = 0; i < own->count; i++) {
        size_t found = column_list_find(order, own->items[i], place);

        if (found < place) {
            return false;
        }
        place = found < order->count ? found + 1 : place;
    }
    return true;
}

/* An object that fits no order is stored verbatim; see json_rows.h. */
static int take_order(struct qres_json_keys *keys) {
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        if (has_order(&keys->orders[i], &keys->own)) {
            keys->order_count += i == keys->order_count;
            return column_list_merge(&keys->orders[i], &keys->own);
        }
    }
    return QRES_OK;
}

/* Keys are a header row too, so they cannot contain tabs or line endings. */
static bool is_plain_key(struct qres_cell key) {
    for (size_t i = 0; i < key.size; i++) {
        if (key.text[i] < ' ') {
            return false;
        }
    }
    return true;
}

static bool is_object(const struct qres_json_keys *keys,
                      struct qres_cell line) {
    struct json_leaves leaves;

    qres_json_walk(keys->rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        for (unsigned i = 0; i <= leaves.depth; i++) {
            if (!is_plain_key(leaves.path[i].key)) {
                return false;
            }
        }
    }
    return leaves.expected == NULL && leaves.counts[0] != 0 &&
           !qres_cell_has(json_leaves_rest(&leaves), '{');
}

int qres_json_keys_take(struct qres_json_keys *keys, struct qres_cell line) {
    struct json_leaves leaves;
    bool is_repeated = false;

    if (!is_object(keys, line)) {
        return QRES_E_RANGE;
    }
    keys->objects++;
    qres_json_marks_take(&keys->marks, keys->rewrite, line, 1);
    keys->own.count = 0;
    column_union_next_table(&keys->all);
    qres_json_walk(keys->rewrite, line, &leaves);
    while (!keys->has_too_many && json_leaves_next(&leaves)) {
        RETURN_IF_ERROR(list_key(keys, &leaves, &is_repeated));
    }
    if (keys->own.count > keys->leaves_max) {
        keys->leaves_max = (uint32_t)keys->own.count;
    }
    return keys->has_too_many || is_repeated ? QRES_OK : take_order(keys);
}

/* ---- the rewrite ----------------------------------------------------- */

/* Appends a key to an order that lacks it. */
static int complete_order(struct u32_array *order, uint32_t key) {
    return column_list_find(order, key, key) == order->count
               ? ARRAY_PUSH(order, key)
               : QRES_OK;
}

static int add_order(struct qres_rewrite *rewrite,
                     const struct u32_array *columns, struct u32_array *order) {
    for (size_t i = 0; i < columns->count; i++) {
        RETURN_IF_ERROR(complete_order(order, columns->items[i]));
        RETURN_IF_ERROR(ARRAY_PUSH(
            &rewrite->orders,
            (uint32_t)column_list_find(columns, order->items[i], i)));
    }
    rewrite->order_count++;
    return QRES_OK;
}

int qres_json_keys_finish(struct qres_json_keys *keys) {
    struct qres_rewrite *rewrite = keys->rewrite;
    struct u32_array *columns = &keys->orders[0];

    QRES_ASSERT(keys->objects != 0 && !keys->has_too_many);
    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->keys = keys->all.count;
    rewrite->columns = rewrite->keys + (keys->order_count > 1);
    RETURN_IF_ERROR(qres_json_marks_add(&keys->marks, rewrite));
    for (uint32_t i = 0; i < rewrite->keys; i++) {
        RETURN_IF_ERROR(complete_order(columns, i));
        RETURN_IF_ERROR(qres_rewrite_add(
            rewrite, column_union_name(&keys->all, columns->items[i])));
    }
    for (uint32_t i = 1; i < keys->order_count; i++) {
        RETURN_IF_ERROR(add_order(rewrite, columns, &keys->orders[i]));
    }
    return QRES_OK;
}

void qres_json_keys_free(struct qres_json_keys *keys) {
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        ARRAY_FREE(&keys->orders[i]);
    }
    column_union_free(&keys->all);
    qres_buffer_free(&keys->path);
    ARRAY_FREE(&keys->own);
    qres_json_marks_free(&keys->marks);
}

int qres_json_detect(struct qres_rewrite *rewrite, struct qres_cell text,
                     bool *found) {
    struct qres_json_keys keys = {.rewrite = rewrite};
    uint32_t lines = 0;
    size_t at = 0;
    int result = QRES_OK;

    while (result == QRES_OK && lines < SAMPLE_LINES && at < text.size &&
           !keys.has_too_many && keys.objects * 2 + ODD_LINES >= lines) {
        struct qres_cell line = qres_rewrite_line(text, &at);

        if (line.size != 0) {
            lines++;
            result = qres_json_keys_take(&keys, line);
            result = result == QRES_E_RANGE ? QRES_OK : result;
        }
    }
    *found = result == QRES_OK && !keys.has_too_many &&
             (keys.objects >= 3 || keys.objects == lines) &&
             keys.objects * 2 > lines;
    if (*found) {
        result = qres_json_keys_finish(&keys);
    }
    qres_json_keys_free(&keys);
    return result;
}
