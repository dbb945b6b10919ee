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

#include "json_leaves.h"

#define SAMPLE_LINES 200
#define ODD_LINES    8 /* of the first ones, such as {} */

static struct qres_span span_at(const struct qres_json_order *order,
                                uint32_t index) {
    const struct qres_span *list = (const void *)order->list.data;

    return list[index];
}

static struct qres_cell path_at(const struct qres_json_keys *keys,
                                const struct qres_json_order *order,
                                uint32_t index) {
    struct qres_span span = span_at(order, index);

    return (struct qres_cell){keys->paths.data + span.from, span.size};
}

/* The leaf's place in the list, where it is likely from `place` on. */
static uint32_t find_leaf(const struct qres_json_keys *keys,
                          const struct qres_json_order *order,
                          const struct json_leaves *leaves, uint32_t place) {
    for (uint32_t i = 0; i < order->count; i++) {
        uint32_t index = (place + i) % order->count;

        if (qres_json_is_at(leaves, path_at(keys, order, index))) {
            return index;
        }
    }
    return order->count;
}

/* The same for a key of another list. */
static uint32_t find_key(const struct qres_json_order *order,
                         struct qres_span key, uint32_t place) {
    for (uint32_t i = 0; i < order->count; i++) {
        uint32_t index = (place + i) % order->count;

        if (span_at(order, index).from == key.from) {
            return index;
        }
    }
    return order->count;
}

static int insert_key(struct qres_json_order *order, struct qres_span key,
                      uint32_t place) {
    int result = qres_buffer_put(&order->list, NULL, sizeof key);

    if (result == QRES_OK) {
        struct qres_span *list = (void *)order->list.data;

        memmove(&list[place + 1], &list[place],
                (order->count++ - place) * sizeof *list);
        list[place] = key;
    }
    return result;
}

static int add_path(struct qres_json_keys *keys,
                    const struct json_leaves *leaves) {
    struct qres_buffer *paths = &keys->paths;
    struct qres_span path = {(uint32_t)paths->size, 0};
    int result = QRES_OK;

    for (unsigned i = 0; result == QRES_OK && i <= leaves->depth; i++) {
        struct qres_cell key = leaves->path[i].key;

        result = i != 0 ? qres_buffer_put(paths, "\t", 1) : QRES_OK;
        if (result == QRES_OK) {
            result = qres_buffer_put(paths, key.text, key.size);
        }
    }
    path.size = (uint32_t)paths->size - path.from;
    keys->inner_count += leaves->depth != 0;
    /* One column is left for the order. */
    keys->has_too_many = paths->size > QRES_JSON_KEYS_SIZE_MAX ||
                         keys->all.count + 1 >= QRES_TABLE_COLUMNS_MAX;
    return result == QRES_OK ? insert_key(&keys->all, path, keys->all.count)
                             : result;
}

/* Lists the keys of an object in `own`, and adds new ones to keys->all. */
static int list_keys(struct qres_json_keys *keys, struct qres_cell line,
                     struct qres_json_order *own) {
    struct json_leaves leaves;
    uint32_t place = 0;
    int result = QRES_OK;

    qres_json_walk(keys->rewrite, line, &leaves);
    while (result == QRES_OK && !keys->has_too_many &&
           json_leaves_next(&leaves)) {
        place = find_leaf(keys, &keys->all, &leaves, place);
        if (place == keys->all.count) {
            result = add_path(keys, &leaves);
        }
        if (result == QRES_OK) {
            result = insert_key(own, span_at(&keys->all, place++), own->count);
        }
    }
    return result;
}

static bool has_order(const struct qres_json_order *order,
                      const struct qres_json_order *own) {
    uint32_t place = 0;

    for (uint32_t i = 0; i < own->count; i++) {
        uint32_t found = find_key(order, span_at(own, i), place);

        if (found < place) {
            return false;
        }
        place = found < order->count ? found + 1 : place;
    }
    return true;
}

/* New keys stand after the one that they follow in the line. */
static int extend_order(struct qres_json_order *order,
                        const struct qres_json_order *own) {
    uint32_t place = 0;
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < own->count; i++) {
        uint32_t found = find_key(order, span_at(own, i), place);

        if (found < order->count) {
            place = found + 1;
        } else {
            result = insert_key(order, span_at(own, i), place++);
        }
    }
    return result;
}

static bool has_duplicate(const struct qres_json_order *own) {
    uint8_t seen[QRES_JSON_KEYS_SIZE_MAX / 16 + 1] = {0};

    for (uint32_t i = 0; i < own->count; i++) {
        uint32_t bit = span_at(own, i).from / 2; /* a key has two quotes */

        if ((seen[bit / 8] >> bit % 8 & 1) != 0) {
            return true;
        }
        seen[bit / 8] |= (uint8_t)(1u << bit % 8);
    }
    return false;
}

/* An object that fits no order is stored verbatim; see json_rows.h. */
static int take_order(struct qres_json_keys *keys,
                      const struct qres_json_order *own) {
    uint32_t order = 0;

    while (order < keys->order_count && !has_order(&keys->orders[order], own)) {
        order++;
    }
    if (order > QRES_JSON_ORDERS || has_duplicate(own)) {
        return QRES_OK;
    }
    keys->order_count += order == keys->order_count;
    return extend_order(&keys->orders[order], own);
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
    struct json_token rest;
    size_t end;

    qres_json_walk(keys->rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        for (unsigned i = 0; i <= leaves.depth; i++) {
            if (!is_plain_key(leaves.path[i].key)) {
                return false;
            }
        }
    }
    end = leaves.scanners[0].at;
    return json_leaves_end(&leaves, &rest) &&
           memchr(line.text + end, '{', line.size - end) == NULL;
}

int qres_json_keys_take(struct qres_json_keys *keys, struct qres_cell line) {
    struct qres_json_order own = {0};
    int result;

    if (!is_object(keys, line)) {
        return QRES_E_RANGE;
    }
    keys->objects++;
    qres_json_marks_take(&keys->marks, keys->rewrite, line, 1);
    result = list_keys(keys, line, &own);
    if (result == QRES_OK && !keys->has_too_many) {
        result = take_order(keys, &own);
    }
    if (own.count > keys->leaves_max) {
        keys->leaves_max = own.count;
    }
    qres_buffer_free(&own.list);
    return result;
}

/* ---- the rewrite ----------------------------------------------------- */

/* Appends the keys of `all` that an order lacks. */
static int complete_order(struct qres_json_order *order,
                          const struct qres_json_order *all) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < all->count; i++) {
        if (find_key(order, span_at(all, i), i) == order->count) {
            result = insert_key(order, span_at(all, i), order->count);
        }
    }
    return result;
}

static int add_order(struct qres_rewrite *rewrite,
                     const struct qres_json_order *columns,
                     struct qres_json_order *order) {
    int result = complete_order(order, columns);

    for (uint32_t i = 0; result == QRES_OK && i < order->count; i++) {
        uint32_t column = find_key(columns, span_at(order, i), i);

        result = ARRAY_PUSH(&rewrite->orders, column);
    }
    rewrite->order_count++;
    return result;
}

int qres_json_keys_finish(struct qres_json_keys *keys) {
    struct qres_rewrite *rewrite = keys->rewrite;
    struct qres_json_order *columns = &keys->orders[0];
    int result = complete_order(columns, &keys->all);

    QRES_ASSERT(keys->objects != 0 && !keys->has_too_many);
    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->keys = columns->count;
    rewrite->columns = columns->count + (keys->order_count > 1);
    if (result == QRES_OK) {
        result = qres_json_marks_add(&keys->marks, rewrite);
    }
    for (uint32_t i = 0; result == QRES_OK && i < columns->count; i++) {
        result = qres_rewrite_add(rewrite, path_at(keys, columns, i));
    }
    for (uint32_t i = 1; result == QRES_OK && i < keys->order_count; i++) {
        result = add_order(rewrite, columns, &keys->orders[i]);
    }
    return result;
}

void qres_json_keys_free(struct qres_json_keys *keys) {
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        qres_buffer_free(&keys->orders[i].list);
    }
    qres_buffer_free(&keys->all.list);
    qres_buffer_free(&keys->paths);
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
