/*
 * json_marks.h: finds the most frequent punctuation and spacing of objects.
 *
 * Module: text/table. Spec: spec/table.md 8.2, 8.3 and 8.5.
 */
#ifndef QRES_JSON_MARKS_H
#define QRES_JSON_MARKS_H

#include "rewrite.h"

/* A majority vote (Boyer and Moore): it finds any text that most voters use. */
struct qres_json_vote {
    struct qres_buffer text;
    uint64_t lead;
};

/* Zeroed before the first object. */
struct qres_json_marks {
    struct qres_json_vote of[QRES_JSON_ARRAY_MARKS];
    int result;
};

void qres_json_marks_vote(struct qres_json_marks *marks, uint32_t index,
                          struct qres_cell text, uint64_t weight);
/* Counts the marks of a complete object `weight` times. */
void qres_json_marks_take(struct qres_json_marks *marks,
                          const struct qres_rewrite *rewrite,
                          struct qres_cell object, uint64_t weight);
/* Adds the marks as the first gaps of a rewrite. QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_json_marks_add(const struct qres_json_marks *marks,
                                        struct qres_rewrite *rewrite);
void qres_json_marks_free(struct qres_json_marks *marks);

#endif
