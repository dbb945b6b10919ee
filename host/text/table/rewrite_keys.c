/*
 * rewrite_keys.c: which keys the objects of a text have, and in which orders.
 *
 * Room: host/table. Spec: spec/table.md 8.2.
 *
 * Objects may lack some keys. Those whose keys can stand in one list without
 * changing places share an order.
 */
#include <string.h>

#include "cell_form.h"
#include "json_leaves.h"
#include "rewrite.h"

#define ODD_LINES 8 /* of the first ones, such as {} */

struct keys {
    struct qres_buffer list; /* struct qres_span [count], in finder.paths */
    uint32_t count;
};

struct finder {
    const struct qres_rewrite *rewrite;
    struct qres_buffer paths;
    struct keys orders[QRES_JSON_ORDERS + 1];
    uint32_t count;
    struct qres_cell marks[2][QRES_JSON_MARKS]; /* outer and inner objects */
};

static struct qres_cell path_at(const struct finder *finder,
                                const struct keys *keys, uint32_t index) {
    const struct qres_span *list = (const void *)keys->list.data;

    return (struct qres_cell){finder->paths.data + list[index].from,
                              list[index].size};
}

/* The leaf's place in the list, where it is likely from `place` on. */
static uint32_t find_leaf(const struct finder *finder, const struct keys *keys,
                          const struct json_leaves *leaves, uint32_t place) {
    for (uint32_t i = 0; i < keys->count; i++) {
        uint32_t index = (place + i) % keys->count;

        if (qres_json_is_at(leaves, path_at(finder, keys, index))) {
            return index;
        }
    }
    return keys->count;
}

/* The same for a key of another list. */
static uint32_t find_key(const struct finder *finder, const struct keys *keys,
                         struct qres_cell key, uint32_t place) {
    for (uint32_t i = 0; i < keys->count; i++) {
        uint32_t index = (place + i) % keys->count;

        if (qres_cell_same(path_at(finder, keys, index), key)) {
            return index;
        }
    }
    return keys->count;
}

static bool has_order(const struct finder *finder, const struct keys *keys,
                      struct qres_cell line) {
    struct json_leaves leaves;
    uint32_t place = 0;

    qres_json_walk(finder->rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        uint32_t found = find_leaf(finder, keys, &leaves, place);

        if (found < place) {
            return false;
        }
        place = found < keys->count ? found + 1 : place;
    }
    return true;
}

static int insert_key(struct finder *finder, struct keys *keys,
                      const struct json_leaves *leaves, uint32_t place) {
    struct qres_buffer *paths = &finder->paths;
    size_t from = paths->size;
    struct qres_span *list;
    int result = qres_buffer_put(&keys->list, NULL, sizeof *list);

    for (unsigned i = 0; result == QRES_OK && i <= leaves->depth; i++) {
        struct qres_cell key = leaves->path[i].key;

        result = i != 0 ? qres_buffer_put(paths, "\t", 1) : QRES_OK;
        if (result == QRES_OK) {
            result = qres_buffer_put(paths, key.text, key.size);
        }
    }
    if (result == QRES_OK) {
        list = (void *)keys->list.data;
        memmove(&list[place + 1], &list[place],
                (keys->count++ - place) * sizeof *list);
        list[place] =
            (struct qres_span){(uint32_t)from, (uint32_t)(paths->size - from)};
    }
    return result;
}

/* Paths repeat the keys of their objects, so they can far exceed the text. */
static bool is_too_large(const struct finder *finder) {
    return finder->paths.size > QRES_TABLE_LINE_MAX;
}

/* New keys stand behind the one that they follow in the line. */
static int take_keys(struct finder *finder, struct keys *keys,
                     struct qres_cell line) {
    struct json_leaves leaves;
    uint32_t place = 0;
    int result = QRES_OK;

    qres_json_walk(finder->rewrite, line, &leaves);
    while (result == QRES_OK && !is_too_large(finder) &&
           json_leaves_next(&leaves)) {
        uint32_t found = find_leaf(finder, keys, &leaves, place);

        if (found < keys->count) {
            place = found + 1;
        } else {
            result = insert_key(finder, keys, &leaves, place++);
        }
    }
    return result;
}

/* Takes the marks from the first object that has a comma. */
static void take_marks(struct qres_cell marks[QRES_JSON_MARKS],
                       struct qres_cell object) {
    struct json_scanner scanner = {.input = object};
    struct json_token_member member;

    if (marks[MARK_COMMA].size != 0) {
        return;
    }
    for (uint32_t i = 0; json_token_member(&scanner, &member); i++) {
        marks[i == 0 ? MARK_OPEN : MARK_COMMA] = member.before;
        marks[MARK_COLON] = member.colon;
    }
    marks[MARK_CLOSE] =
        (struct qres_cell){object.text + scanner.at, object.size - scanner.at};
}

/* True if the line is an object; what is around its members in `marks`. */
static bool is_object(struct finder *finder, struct qres_cell line) {
    struct qres_cell inner[QRES_JSON_MARKS];
    struct json_leaves leaves;
    struct json_token rest;

    memcpy(inner, finder->marks[1], sizeof inner);
    qres_json_walk(finder->rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        for (unsigned i = 0; i < leaves.depth; i++) {
            take_marks(inner, leaves.path[i].value.span);
        }
    }
    if (!json_leaves_end(&leaves, &rest)) {
        return false;
    }
    take_marks(finder->marks[0], line);
    memcpy(finder->marks[1], inner, sizeof inner);
    return true;
}

static int take_line(struct finder *finder, struct qres_cell line,
                     uint32_t *good) {
    uint32_t order = 0;
    int result;

    if (!is_object(finder, line)) {
        return QRES_OK;
    }
    while (order < finder->count &&
           !has_order(finder, &finder->orders[order], line)) {
        order++;
    }
    if (order > QRES_JSON_ORDERS) {
        return QRES_OK;
    }
    result = take_keys(finder, &finder->orders[order], line);
    if (result == QRES_OK && !has_order(finder, &finder->orders[order], line)) {
        /* A key comes twice, which no list has. */
        qres_buffer_free(&finder->orders[order].list);
        finder->orders[order].count = 0;
        return result;
    }
    finder->count += order == finder->count;
    (*good)++;
    return result;
}

/* ---- the rewrite ----------------------------------------------------- */

/* The first order has all keys, those that only others have at its end. */
static int gather_keys(struct finder *finder) {
    struct keys *all = &finder->orders[0];
    int result = QRES_OK;

    for (uint32_t i = 1; i < finder->count; i++) {
        const struct keys *keys = &finder->orders[i];

        for (uint32_t j = 0; result == QRES_OK && j < keys->count; j++) {
            const struct qres_span *list = (const void *)keys->list.data;

            if (find_key(finder, all, path_at(finder, keys, j), j) ==
                all->count) {
                result = qres_buffer_put(&all->list, &list[j], sizeof *list);
                all->count += result == QRES_OK;
            }
        }
    }
    return result;
}

/* All columns: first those whose places are known. */
static int add_order(struct qres_rewrite *rewrite, const struct finder *finder,
                     const struct keys *keys) {
    const struct keys *all = &finder->orders[0];
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < keys->count; i++) {
        uint32_t column = find_key(finder, all, path_at(finder, keys, i), i);

        result = qres_buffer_put(&rewrite->orders, &column, sizeof column);
    }
    for (uint32_t i = 0; result == QRES_OK && i < all->count; i++) {
        if (find_key(finder, keys, path_at(finder, all, i), i) == keys->count) {
            result = qres_buffer_put(&rewrite->orders, &i, sizeof i);
        }
    }
    rewrite->order_count++;
    return result;
}

static int make_rewrite(struct qres_rewrite *rewrite, struct finder *finder) {
    const struct keys *all = &finder->orders[0];
    int result = gather_keys(finder);

    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->keys = all->count;
    rewrite->columns = all->count + (finder->count > 1);
    for (uint32_t i = 0; result == QRES_OK && i < qres_json_marks(rewrite);
         i++) {
        result = qres_rewrite_add(
            rewrite, finder->marks[i / QRES_JSON_MARKS][i % QRES_JSON_MARKS]);
    }
    for (uint32_t i = 0; result == QRES_OK && i < all->count; i++) {
        result = qres_rewrite_add(rewrite, path_at(finder, all, i));
    }
    for (uint32_t i = 1; result == QRES_OK && i < finder->count; i++) {
        result = add_order(rewrite, finder, &finder->orders[i]);
    }
    return result;
}

int qres_json_detect(struct qres_rewrite *rewrite, struct qres_cell text,
                     uint32_t lines_max, bool *found) {
    struct finder finder = {.rewrite = rewrite};
    uint32_t lines = 0;
    uint32_t good = 0;
    size_t at = 0;
    int result = QRES_OK;

    *found = false;
    while (result == QRES_OK && lines < lines_max && at < text.size &&
           !is_too_large(&finder) && good * 2 + ODD_LINES >= lines) {
        struct qres_cell line = qres_rewrite_line(text, &at);

        if (line.size != 0) {
            lines++;
            result = take_line(&finder, line, &good);
        }
    }
    if (result == QRES_OK && (good >= 3 || good == lines) && good * 2 > lines &&
        !is_too_large(&finder)) {
        result = make_rewrite(rewrite, &finder);
        *found = rewrite->texts.size <= QRES_TABLE_HEAD_MAX / 4 &&
                 rewrite->columns <= QRES_TABLE_COLUMNS_MAX;
    }
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        qres_buffer_free(&finder.orders[i].list);
    }
    qres_buffer_free(&finder.paths);
    return result;
}
