/*
 * json_columns.c: feeds an input to the check of a nested JSON rewrite.
 *
 * Module: file/write.
 */
#include "json_columns.h"

#include "rewrite_nested.h"

static int check_input(struct qres_json_nesting *nesting, struct qres_cell text,
                       const struct input *rest, uint64_t offset,
                       struct fault *fault) {
    uint8_t piece[16384];
    int result = QRES_OK;

    while (result == QRES_OK && nesting->is_possible && text.size != 0) {
        result = qres_json_nesting_put(nesting, text);
        text = (struct qres_cell){piece, 0};
        if (result == QRES_OK && rest != NULL) {
            result = input_read_at(rest, offset, piece, sizeof piece,
                                   &text.size, fault);
            offset += text.size;
        }
    }
    return result == QRES_OK && nesting->is_possible
               ? qres_json_nesting_end_line(nesting)
               : result;
}

int json_columns_nest(struct qres_rewrite *rewrite, struct qres_cell start,
                      const struct input *rest, uint64_t offset,
                      struct fault *fault) {
    struct qres_json_nesting nesting;
    int result;

    if (rest != NULL && !rest->can_seek) {
        return QRES_OK;
    }
    result = qres_json_nesting_begin(&nesting, rewrite, start);
    if (result == QRES_OK) {
        do {
            result = check_input(&nesting, start, rest, offset, fault);
        } while (result == QRES_OK && qres_json_nesting_repeat(&nesting));
    }
    qres_json_nesting_end(&nesting);
    return result;
}
