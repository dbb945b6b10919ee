/*
 * json_leaves.c: walks through nested JSON objects without recursion.
 *
 * Module: base/json.
 */
#include "json_leaves.h"

void json_leaves_begin(struct json_leaves *leaves, struct json_scanner object,
                       unsigned depth_max) {
    QRES_ASSERT(depth_max >= 1 && depth_max <= JSON_DEPTH_MAX);
    leaves->scanners[0] = object;
    leaves->depth = 0;
    leaves->depth_max = depth_max;
}

static bool close_object(struct json_scanner *scanner) {
    enum json_token_kind kind = json_token_next(scanner).kind;

    if (scanner->is_lenient && kind == JSON_TOKEN_COMMA) {
        kind = json_token_next(scanner).kind;
    }
    return kind == JSON_TOKEN_OBJECT_END;
}

/* Moves to the first member of the current value, if that is an object. */
static bool enter_object(struct json_leaves *leaves) {
    const struct json_token *value = &leaves->path[leaves->depth].value;
    unsigned inner = leaves->depth + 1;

    if (value->kind != JSON_TOKEN_OBJECT || inner == leaves->depth_max) {
        return false;
    }
    leaves->scanners[inner] = (struct json_scanner){
        .input = value->span, .is_lenient = leaves->scanners[0].is_lenient};
    if (!json_token_member(&leaves->scanners[inner], &leaves->path[inner])) {
        return false;
    }
    leaves->depth = inner;
    return true;
}

bool json_leaves_next(struct json_leaves *leaves) {
    while (!json_token_member(&leaves->scanners[leaves->depth],
                              &leaves->path[leaves->depth])) {
        if (leaves->depth == 0 ||
            !close_object(&leaves->scanners[leaves->depth])) {
            return false;
        }
        leaves->depth--;
    }
    while (enter_object(leaves)) {
    }
    return true;
}

bool json_leaves_end(struct json_leaves *leaves, struct json_token *rest) {
    struct json_scanner scanner = leaves->scanners[0];

    if (leaves->depth != 0 || scanner.at == 0 || !close_object(&scanner)) {
        return false;
    }
    *rest = json_token_next(&scanner);
    return true;
}
