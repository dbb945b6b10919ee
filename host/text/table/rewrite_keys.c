/*
 * rewrite_keys.c: which keys the objects of a text have, and in which orders.
 *
 * Room: host/table. Spec: spec/table.md 8.2.
 *
 * Objects may lack some keys. Those whose keys can stand in one list without
 * changing places share an order.
 */
#include <string.h>

#include "json_member.h"
#include "rewrite.h"

#define ODD_LINES 8   /* of the first ones, such as {} */
#define LINES_MAX 200 /* of a text that are looked at */

struct keys {
    struct qres_buffer list; /* struct qres_cell [count] */
    uint32_t count;
};

struct finder {
    struct keys orders[QRES_JSON_ORDERS + 1];
    uint32_t count;
    struct qres_cell marks[QRES_JSON_MARKS];
};

/* The key's place in the list, where it is likely from `place` on. */
static uint32_t find_key(const struct keys *keys, struct qres_cell key,
                         uint32_t place) {
    const struct qres_cell *list = (const void *)keys->list.data;

    for (uint32_t i = 0; i < keys->count; i++) {
        uint32_t index = (place + i) % keys->count;

        if (qres_json_same(list[index], key)) {
            return index;
        }
    }
    return keys->count;
}

static bool has_order(const struct keys *keys, struct qres_cell line) {
    struct qres_member member;
    uint32_t place = 0;
    size_t at = 0;

    while (qres_json_member(line, &at, &member)) {
        uint32_t found = find_key(keys, member.key, place);

        if (found < place) {
            return false;
        }
        place = found < keys->count ? found + 1 : place;
    }
    return true;
}

/* New keys stand behind the one that they follow in the line. */
static int take_keys(struct keys *keys, struct qres_cell line) {
    struct qres_member member;
    uint32_t place = 0;
    size_t at = 0;
    int result = QRES_OK;

    while (result == QRES_OK && qres_json_member(line, &at, &member)) {
        uint32_t found = find_key(keys, member.key, place);
        struct qres_cell *list;

        if (found < keys->count) {
            place = found + 1;
            continue;
        }
        result = qres_buffer_put(&keys->list, NULL, sizeof *list);
        if (result == QRES_OK) {
            list = (void *)keys->list.data;
            memmove(&list[place + 1], &list[place],
                    (keys->count - place) * sizeof *list);
            list[place++] = member.key;
            keys->count++;
        }
    }
    return result;
}

/* True if the line is an object; what is around its members in `marks`. */
static bool is_object(struct finder *finder, struct qres_cell line) {
    struct qres_cell marks[QRES_JSON_MARKS] = {{NULL, 0}};
    struct qres_member member;
    uint32_t members = 0;
    size_t at = 0;
    size_t end = 0;

    while (qres_json_member(line, &at, &member)) {
        marks[members++ == 0 ? MARK_OPEN : MARK_COMMA] = member.before;
        marks[MARK_COLON] = member.colon;
    }
    while (end < member.before.size && member.before.text[end] == ' ') {
        end++;
    }
    marks[MARK_CLOSE] = member.before;
    if (members == 0 || end == member.before.size ||
        member.before.text[end] != '}') {
        return false;
    }
    /* Of one member alone the comma is not known. */
    if (finder->marks[MARK_COMMA].size == 0) {
        memcpy(finder->marks, marks, sizeof marks);
    }
    return true;
}

static int take_line(struct finder *finder, struct qres_cell line,
                     uint32_t *good) {
    uint32_t order = 0;
    int result;

    if (!is_object(finder, line)) {
        return QRES_OK;
    }
    while (order < finder->count && !has_order(&finder->orders[order], line)) {
        order++;
    }
    if (order > QRES_JSON_ORDERS) {
        return QRES_OK;
    }
    result = take_keys(&finder->orders[order], line);
    if (result == QRES_OK && !has_order(&finder->orders[order], line)) {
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
            const struct qres_cell *list = (const void *)keys->list.data;

            if (find_key(all, list[j], j) == all->count) {
                result = qres_buffer_put(&all->list, &list[j], sizeof *list);
                all->count += result == QRES_OK;
            }
        }
    }
    return result;
}

/* All columns: first those whose places are known. */
static int add_order(struct qres_rewrite *rewrite, const struct keys *all,
                     const struct keys *keys) {
    const struct qres_cell *list = (const void *)all->list.data;
    const struct qres_cell *own = (const void *)keys->list.data;
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < keys->count; i++) {
        uint32_t column = find_key(all, own[i], i);

        result = qres_buffer_put(&rewrite->orders, &column, sizeof column);
    }
    for (uint32_t i = 0; result == QRES_OK && i < all->count; i++) {
        if (find_key(keys, list[i], i) == keys->count) {
            result = qres_buffer_put(&rewrite->orders, &i, sizeof i);
        }
    }
    rewrite->order_count++;
    return result;
}

static int make_rewrite(struct qres_rewrite *rewrite, struct finder *finder) {
    const struct keys *all = &finder->orders[0];
    const struct qres_cell *list;
    int result = gather_keys(finder);

    list = (const void *)all->list.data;
    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->keys = all->count;
    rewrite->columns = all->count + (finder->count > 1);
    for (uint32_t i = 0; result == QRES_OK && i < QRES_JSON_MARKS; i++) {
        result = qres_rewrite_add(rewrite, finder->marks[i]);
    }
    for (uint32_t i = 0; result == QRES_OK && i < all->count; i++) {
        result = qres_rewrite_add(rewrite, list[i]);
    }
    for (uint32_t i = 1; result == QRES_OK && i < finder->count; i++) {
        result = add_order(rewrite, all, &finder->orders[i]);
    }
    return result;
}

int qres_json_detect(struct qres_rewrite *rewrite, struct qres_cell text,
                     bool *found) {
    struct finder finder = {.count = 0};
    uint32_t lines = 0;
    uint32_t good = 0;
    size_t at = 0;
    int result = QRES_OK;

    *found = false;
    while (result == QRES_OK && lines < LINES_MAX && at < text.size &&
           good * 2 + ODD_LINES >= lines) {
        struct qres_cell line = qres_rewrite_line(text, &at);

        if (line.size != 0) {
            lines++;
            result = take_line(&finder, line, &good);
        }
    }
    if (result == QRES_OK && good >= 3 && good * 2 > lines) {
        result = make_rewrite(rewrite, &finder);
        *found = rewrite->texts.size <= QRES_TABLE_HEAD_MAX / 4 &&
                 rewrite->columns <= QRES_TABLE_COLUMNS_MAX;
    }
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        qres_buffer_free(&finder.orders[i].list);
    }
    return result;
}
