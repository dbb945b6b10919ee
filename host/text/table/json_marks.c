/*
 * json_marks.c: finds the most frequent punctuation and spacing of objects.
 *
 * Module: text/table. Spec: spec/table.md 8.2, 8.3 and 8.5.
 */
#include "json_marks.h"

#include <string.h>

#include "cell_text.h"
#include "json_leaves.h"

#define MARK_SIZE_MAX 128
#define JSON_SPACES   " \t\r\n"

void qres_json_marks_vote(struct qres_json_marks *marks, uint32_t index,
                          struct qres_cell text, uint64_t weight) {
    struct qres_json_vote *vote = &marks->of[index];

    if (qres_cell_same(text, qres_buffer_view(&vote->text))) {
        vote->lead += weight;
    } else if (vote->lead >= weight) {
        vote->lead -= weight;
    } else if (text.size <= MARK_SIZE_MAX && marks->result == QRES_OK) {
        vote->lead = weight - vote->lead;
        vote->text.size = 0;
        marks->result = qres_buffer_put(&vote->text, text.text, text.size);
    }
}

/* The closing brace of an object, with the white space before it. */
static struct qres_cell get_close(struct qres_cell object) {
    struct qres_cell inside = {object.text, object.size - 1};

    return qres_cell_after(object,
                           qres_cell_trim(inside, "", JSON_SPACES).size);
}

/* What the first line inside a value is indented by, beyond its member. */
static void take_indent(struct qres_json_marks *marks,
                        const struct json_token_member *member,
                        uint64_t weight) {
    struct qres_cell value = member->value.span;
    size_t from = member->before.size;
    size_t end = 1;

    if (member->value.kind != JSON_TOKEN_ARRAY &&
        member->value.kind != JSON_TOKEN_OBJECT) {
        return;
    }
    while (is_byte_in(value.text[end], JSON_SPACES)) {
        end++;
    }
    if (end > from && memchr(value.text, '\n', end) != NULL) {
        qres_json_marks_vote(marks, MARK_INDENT,
                             (struct qres_cell){value.text + from, end - from},
                             weight);
    }
}

void qres_json_marks_take(struct qres_json_marks *marks,
                          const struct qres_rewrite *rewrite,
                          struct qres_cell object, uint64_t weight) {
    const uint8_t *seen = object.text;
    struct json_leaves leaves;

    qres_json_walk(rewrite, object, &leaves);
    while (json_leaves_next(&leaves)) {
        for (unsigned i = 0; i <= leaves.depth; i++) {
            const struct json_token_member *member = &leaves.path[i];
            uint32_t first = qres_json_first_mark(rewrite, i);
            bool opens =
                memchr(member->before.text, '{', member->before.size) != NULL;

            if (member->key.text < seen) {
                continue;
            }
            qres_json_marks_vote(
                marks, first + (opens ? MARK_OPEN : MARK_COMMA),
                opens && i == 0 ? (struct qres_cell){object.text,
                                                     (size_t)(member->key.text -
                                                              object.text)}
                                : member->before,
                weight);
            qres_json_marks_vote(marks, first + MARK_COLON, member->colon,
                                 weight);
            if (opens && i != 0) {
                qres_json_marks_vote(marks, first + MARK_CLOSE,
                                     get_close(leaves.path[i - 1].value.span),
                                     weight);
            }
        }
        seen = leaves.path[leaves.depth].value.span.text;
        take_indent(marks, &leaves.path[leaves.depth], weight);
    }
    qres_json_marks_vote(marks, MARK_CLOSE, json_leaves_rest(&leaves), weight);
}

int qres_json_marks_add(const struct qres_json_marks *marks,
                        struct qres_rewrite *rewrite) {
    int result = marks->result;

    for (uint32_t i = 0; result == QRES_OK && i < qres_json_marks(rewrite);
         i++) {
        const struct qres_buffer *text = &marks->of[i].text;

        result = qres_rewrite_add(rewrite,
                                  (struct qres_cell){text->data, text->size});
    }
    return result;
}

void qres_json_marks_free(struct qres_json_marks *marks) {
    for (uint32_t i = 0; i < QRES_JSON_ARRAY_MARKS; i++) {
        qres_buffer_free(&marks->of[i].text);
    }
}
