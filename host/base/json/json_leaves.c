/*
 * json_leaves.c: walks through nested JSON without recursion.
 *
 * Module: base/json.
 */
#include "base_json_private.h"

#include <stdio.h>

void json_leaves_begin(struct json_leaves *leaves, struct json_scanner scanner,
                       unsigned depth_max) {
    struct json_token first = json_token_next(&scanner);

    QRES_ASSERT(depth_max <= JSON_DEPTH_MAX);
    leaves->scanner = scanner;
    leaves->path[0].value = first;
    leaves->counts[0] = 0;
    leaves->arrays = first.kind == JSON_TOKEN_ARRAY;
    leaves->depth = 0;
    leaves->depth_max = depth_max;
    leaves->expected =
        first.kind == JSON_TOKEN_OBJECT || depth_max == 0 ? NULL : "an object";
}

bool json_leaves_step(struct json_leaves *leaves) {
    for (; leaves->expected == NULL; leaves->depth--) {
        unsigned depth = leaves->depth;
        struct json_token_member *item = &leaves->path[depth];
        enum json_token_kind end = leaves->arrays >> depth != 0
                                       ? JSON_TOKEN_ARRAY_END
                                       : JSON_TOKEN_OBJECT_END;

        leaves->expected = json_token_item(&leaves->scanner, end,
                                           leaves->counts[depth] == 0, item);
        if (leaves->expected != NULL ||
            (item->value.kind == end && depth == 0)) {
            break;
        }
        if (item->value.kind != end) {
            leaves->counts[depth]++;
            return true;
        }
        leaves->arrays &= ~(1u << depth);
    }
    return false;
}

bool json_leaves_complete(struct json_leaves *leaves) {
    struct json_token *value = &leaves->path[leaves->depth].value;

    if (value->kind != JSON_TOKEN_LITERAL && value->kind != JSON_TOKEN_STRING &&
        !json_token_complete(&leaves->scanner, value)) {
        leaves->expected = "a closing bracket";
    }
    return leaves->expected == NULL;
}

void json_leaves_enter(struct json_leaves *leaves) {
    struct json_token value = leaves->path[leaves->depth++].value;

    QRES_ASSERT(leaves->depth < JSON_LEVELS_MAX);
    leaves->scanner.at =
        (size_t)(value.span.text - leaves->scanner.input.text) + 1;
    leaves->counts[leaves->depth] = 0;
    leaves->arrays |= (unsigned)(value.kind == JSON_TOKEN_ARRAY)
                      << leaves->depth;
}

static bool enter_object(struct json_leaves *leaves) {
    const struct json_token *value = &leaves->path[leaves->depth].value;
    struct json_scanner inner = {value->span, 1, leaves->scanner.syntax};
    struct json_token_member first;

    if (value->kind != JSON_TOKEN_OBJECT ||
        leaves->depth + 1 >= leaves->depth_max ||
        json_token_item(&inner, JSON_TOKEN_OBJECT_END, true, &first) != NULL ||
        first.value.kind == JSON_TOKEN_OBJECT_END) {
        return false;
    }
    json_leaves_enter(leaves);
    return true;
}

bool json_leaves_next(struct json_leaves *leaves) {
    while (json_leaves_step(leaves) && json_leaves_complete(leaves)) {
        if (!enter_object(leaves)) {
            return true;
        }
    }
    return false;
}

struct qres_cell json_leaves_key(const struct json_leaves *leaves,
                                 unsigned level, char digits[JSON_INDEX_SIZE]) {
    struct qres_cell key = leaves->path[level].key;

    if ((leaves->arrays >> level & 1) == 0) {
        return (struct qres_cell){key.text + 1, key.size - 2};
    }
    (void)snprintf(digits, JSON_INDEX_SIZE, "%u", leaves->counts[level] - 1);
    return qres_cell_of(digits);
}

struct qres_cell json_leaves_rest(const struct json_leaves *leaves) {
    struct qres_cell input = leaves->scanner.input;

    return qres_cell_after(input,
                           (size_t)(leaves->path[0].before.text - input.text));
}

int json_count_elements(struct json_scanner scanner, int most) {
    struct json_token_member item;

    for (int count = 0; json_token_item(&scanner, JSON_TOKEN_ARRAY_END,
                                        count == 0, &item) == NULL;
         count++) {
        if (item.value.kind == JSON_TOKEN_ARRAY_END || count == most) {
            return count + (item.value.kind != JSON_TOKEN_ARRAY_END);
        }
        (void)json_token_complete(&scanner, &item.value);
    }
    return -1;
}
