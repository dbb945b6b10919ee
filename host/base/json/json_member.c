/*
 * json_member.c: members of an object that stands in one line.
 *
 * Room: host/table. Spec: spec/table.md 8.2.
 */
#include "json_member.h"

#include <string.h>

static struct qres_cell piece(struct qres_cell line, size_t from, size_t to) {
    struct qres_cell cell = {line.text + from, to - from};

    return cell;
}

static size_t skip_spaces(struct qres_cell line, size_t at) {
    while (at < line.size && line.text[at] == ' ') {
        at++;
    }
    return at;
}

/* Behind the string that begins at `at`; 0: it has no end. */
static size_t skip_string(struct qres_cell line, size_t at) {
    for (at++; at < line.size; at++) {
        if (line.text[at] == '"') {
            return at + 1;
        }
        at += line.text[at] == '\\';
    }
    return 0;
}

/* Behind the value that begins at `at`; 0: there is none. */
static size_t skip_value(struct qres_cell line, size_t at) {
    uint32_t depth = 0;
    size_t from = at;

    while (at < line.size) {
        uint8_t byte = line.text[at];

        if (byte == '"') {
            at = skip_string(line, at);
            if (at == 0) {
                return 0;
            }
            continue;
        }
        if (depth == 0 && (byte == ',' || byte == '}' || byte == ' ')) {
            break;
        }
        depth += byte == '{' || byte == '[';
        if (byte == '}' || byte == ']') {
            if (depth == 0) {
                return 0;
            }
            depth--;
        }
        at++;
    }
    return depth == 0 && at != from ? at : 0;
}

/*
 * The next member, from behind the last or the start of the line on. False at
 * the end of the object, with what is left in `before`, or where it is none.
 */
bool qres_json_member(struct qres_cell line, size_t *at,
                      struct qres_member *member) {
    uint8_t begin = *at == 0 ? '{' : ',';
    size_t from = skip_spaces(line, *at);
    size_t key;
    size_t colon;

    member->before = piece(line, *at, line.size);
    if (from == line.size || line.text[from] != begin) {
        return false;
    }
    key = skip_spaces(line, from + 1);
    if (key == line.size || line.text[key] != '"') {
        return false;
    }
    colon = skip_string(line, key);
    from = colon != 0 ? skip_spaces(line, colon) : line.size;
    if (from == line.size || line.text[from] != ':') {
        return false;
    }
    from = skip_spaces(line, from + 1);
    member->before.size = key - *at;
    member->key = piece(line, key, colon);
    member->colon = piece(line, colon, from);
    *at = skip_value(line, from);
    if (*at == 0) {
        return false;
    }
    member->value = piece(line, from, *at);
    return true;
}

bool qres_json_same(struct qres_cell a, struct qres_cell b) {
    return a.size == b.size && memcmp(a.text, b.text, a.size) == 0;
}
