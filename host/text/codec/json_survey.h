/*
 * json_survey.h: reads a whole JSON text to find its objects and all keys.
 *
 * Module: text/codec. Spec: spec/table.md 8.2, 8.3 and 8.5. Columns are fixed
 * before the first row, but a key may first appear in the last one.
 */
#ifndef QRES_JSON_SURVEY_H
#define QRES_JSON_SURVEY_H

#include "rewrite.h"

#define QRES_JSON_ENVELOPE_MAX 65536 /* bytes before, and after, the objects */

/* Fills `out` from `offset` on, unless the text ends. */
typedef int qres_json_read(void *context, uint64_t offset, uint8_t *out,
                           size_t size, size_t *got);

struct qres_json_survey {
    qres_json_read *read;
    void *context;
    struct qres_cell start; /* the first bytes of the text */
    bool keeps_objects;     /* inner objects are cells, not columns */
    bool forces_nesting;    /* they are columns, however many keys they have */
    bool ignores_arrays;
    bool expects_array; /* even one of a single object, on a single line */
    bool prefers_lines; /* a single line with an object is not an envelope */
    /* Results; NULL if there is nothing to report. */
    const char *refusal; /* why the text is not a table */
    const char *warning; /* why the table lacks a part of the text */
    bool drops_objects;  /* the warning is about a truncated or second array */
    bool is_document;    /* the text is JSON throughout, but not JSON Lines */
    bool exceeds_limit;  /* the refusal is not a question of the format */
};

/* Whether a text needs a survey, given what qres_rewrite_detect found. */
bool qres_json_needs_survey(const struct qres_rewrite *rewrite,
                            struct qres_cell start);
/*
 * Replaces the result of qres_rewrite_detect (`rewrite` and *found) by one that
 * has all keys, and clears it if the text exceeds a limit. Reads the text up to
 * three times. Returns QRES_E_MEMORY or an error of `read`.
 */
QRES_MUST_CHECK int qres_json_survey(struct qres_json_survey *survey,
                                     struct qres_rewrite *rewrite, bool *found);

#endif
