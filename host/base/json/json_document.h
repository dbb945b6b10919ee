/*
 * json_document.h: locates the array of objects in a JSON document.
 *
 * Module: base/json. Only brackets and quotes are examined, in constant
 * memory. Objects that follow each other at the top level count as an array.
 */
#ifndef QRES_JSON_DOCUMENT_H
#define QRES_JSON_DOCUMENT_H

#include "json_elements.h"

#define QRES_JSON_SEARCH_DEPTH 16 /* levels that may enclose the objects */

struct qres_json_array {
    uint64_t from; /* offset of the first object */
    uint64_t end;  /* after the last one */
    uint64_t objects;
    uint64_t other_size; /* of the largest other array of several objects */
    bool is_truncated;
};

struct qres_json_level {
    struct qres_json_array own;
    struct qres_json_array inner; /* the best array inside this container */
    bool is_object;
};

/* Zeroed before the first byte, except for `may_be_lines`. */
struct qres_json_document {
    bool may_be_lines;       /* a second top-level object makes it JSON Lines */
    bool is_settled;         /* there is no array, whatever follows */
    bool is_one_line_object; /* the first top-level value is */
    uint64_t size;
    uint64_t foreign_from; /* of top-level text that is not JSON; 0: none */
    uint64_t depth;
    uint64_t line_from; /* after the last LF */
    struct qres_json_quoting quoting;
    struct qres_json_level levels[QRES_JSON_SEARCH_DEPTH + 2];
};

/* Whether a text begins like an object with members or a nested array. */
bool qres_json_document_begins(struct qres_cell start);
void qres_json_document_put(struct qres_json_document *document,
                            struct qres_cell text);
/* Ends the document; false if no array of objects is its main content. */
bool qres_json_document_end(struct qres_json_document *document,
                            struct qres_json_array *array);

#endif
