/*
 * rewrite_keys.h: collects the keys of JSON objects and makes their rewrite.
 *
 * Module: text/table. Spec: spec/table.md 8.2.
 */
#ifndef QRES_REWRITE_KEYS_H
#define QRES_REWRITE_KEYS_H

#include "column_union.h"
#include "json_marks.h"

/* Bytes of all keys; with the marks they fit a record and a header row. */
#define QRES_JSON_KEYS_SIZE_MAX 60000

/* Zeroed, except for `rewrite`, whose `nested` and `is_array` are set. */
struct qres_json_keys {
    struct qres_rewrite *rewrite;
    struct column_union all; /* paths: quoted keys with tabs between them */
    struct qres_buffer path;
    struct u32_array own; /* the keys of the current object */
    struct u32_array orders[QRES_JSON_ORDERS + 1];
    uint32_t order_count;
    uint32_t inner_count; /* keys inside inner objects */
    uint32_t leaves_max;  /* of one object */
    uint64_t objects;
    bool has_too_many;
    struct qres_json_marks marks;
};

/* Adds the keys of a line; QRES_E_RANGE if it is not an object with members. */
QRES_MUST_CHECK int qres_json_keys_take(struct qres_json_keys *keys,
                                        struct qres_cell line);
/* Completes keys->rewrite; requires an object and not too many keys. */
QRES_MUST_CHECK int qres_json_keys_finish(struct qres_json_keys *keys);
void qres_json_keys_free(struct qres_json_keys *keys);

#endif
