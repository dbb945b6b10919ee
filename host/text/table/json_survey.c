/*
 * json_survey.c: reads a whole JSON text to find its objects and all keys.
 *
 * Module: text/table. Spec: spec/table.md 8.2, 8.3 and 8.5.
 */
#include "json_survey.h"

#include <string.h>

#include "dialect_line.h"
#include "json_document.h"
#include "json_rows.h"
#include "rewrite_keys.h"

#define PIECE_SIZE 16384

/* Keys that are identifiers would each make an almost empty column. */
#define COLUMNS_PER_LEAF 4
#define INNER_SPARE      32
#define OUTER_SPARE      1024

/* One reading of the objects. */
struct pass {
    struct qres_json_keys keys;
    struct qres_json_layout layout;
    uint64_t repeats; /* of the layout, not yet counted for the marks */
    struct qres_buffer cells;
    struct qres_json_elements elements;
    struct qres_buffer line;
    bool skips_line; /* the current line is too long to be a row */
    uint64_t records;
    uint64_t long_records;
    uint64_t crlf_count;
};

bool qres_json_needs_survey(const struct qres_rewrite *rewrite,
                            struct qres_cell start) {
    return rewrite->kind == QRES_REWRITE_JSON ||
           qres_json_document_begins(qres_line_unmarked(start));
}

/* ---- objects --------------------------------------------------------- */

static void count_repeats(struct pass *pass) {
    if (pass->repeats != 0) {
        struct qres_cell line = {pass->layout.line.data,
                                 pass->layout.line.size};

        qres_json_marks_take(&pass->keys.marks, pass->keys.rewrite, line,
                             pass->repeats);
        pass->keys.objects += pass->repeats;
        pass->repeats = 0;
    }
}

static int take_object(struct pass *pass, struct qres_cell object) {
    static const struct qres_cell no_cells;
    int result;

    pass->records++;
    pass->cells.size = 0;
    result = qres_json_layout_cut(&pass->layout, object, &pass->cells);
    if (result != QRES_E_RANGE) {
        pass->repeats++;
        return result;
    }
    result = qres_json_keys_take(&pass->keys, object);
    if (result != QRES_OK) {
        return result == QRES_E_RANGE ? QRES_OK : result;
    }
    if (qres_json_layout_is_due(&pass->layout)) {
        count_repeats(pass);
    }
    return qres_json_layout_offer(&pass->layout, pass->keys.rewrite, object,
                                  no_cells);
}

static int take_elements(struct pass *pass, struct qres_cell text) {
    int result = QRES_OK;

    while (result == QRES_OK && text.size != 0 && !pass->keys.has_too_many) {
        struct qres_cell piece;
        size_t lead;

        result = qres_json_elements_take(&pass->elements, &text);
        if (result != QRES_OK || !pass->elements.is_complete) {
            break;
        }
        piece = (struct qres_cell){pass->elements.piece.data,
                                   pass->elements.piece.size};
        lead = qres_json_lead_size(piece);
        pass->long_records += piece.size == QRES_JSON_ELEMENT_MAX;
        if (pass->records != 0) {
            qres_json_marks_vote(&pass->keys.marks, MARK_SEPARATOR,
                                 (struct qres_cell){piece.text, lead}, 1);
        }
        result = take_object(
            pass, (struct qres_cell){piece.text + lead, piece.size - lead});
    }
    return result;
}

static int end_line(struct pass *pass) {
    struct qres_cell line = {pass->line.data, pass->line.size};
    bool is_long = pass->skips_line;

    pass->line.size = 0;
    pass->skips_line = false;
    if (is_long) {
        pass->records++;
        pass->long_records++;
        return QRES_OK;
    }
    if (line.size != 0 && line.text[line.size - 1] == '\r') {
        line.size--;
        pass->crlf_count += line.size != 0;
    }
    return line.size != 0 ? take_object(pass, line) : QRES_OK;
}

static int take_lines(struct pass *pass, struct qres_cell text) {
    int result = QRES_OK;

    for (size_t at = 0;
         result == QRES_OK && at < text.size && !pass->keys.has_too_many;) {
        const uint8_t *end = memchr(text.text + at, '\n', text.size - at);
        size_t size =
            (end != NULL ? (size_t)(end - text.text) : text.size) - at;

        pass->skips_line |= pass->line.size + size > QRES_TABLE_LINE_MAX;
        if (!pass->skips_line) {
            result = qres_buffer_put(&pass->line, text.text + at, size);
        }
        if (result == QRES_OK && end != NULL) {
            result = end_line(pass);
        }
        at += size + 1;
    }
    return result;
}

static bool has_identifier_keys(const struct qres_json_survey *survey,
                                const struct qres_json_keys *keys) {
    uint32_t usual = COLUMNS_PER_LEAF * keys->leaves_max;

    return keys->has_too_many || keys->all.count > usual + OUTER_SPARE ||
           (keys->inner_count > usual + INNER_SPARE && !survey->forces_nesting);
}

static int read_objects(const struct qres_json_survey *survey,
                        struct pass *pass) {
    const struct qres_rewrite *rewrite = pass->keys.rewrite;
    uint64_t at = rewrite->rows_from;
    uint8_t piece[PIECE_SIZE];
    size_t got = 1;
    int result = QRES_OK;

    while (result == QRES_OK && got != 0 && !pass->keys.has_too_many) {
        uint64_t left = rewrite->rows_end - at;

        result =
            survey->read(survey->context, at, piece,
                         left < PIECE_SIZE ? (size_t)left : PIECE_SIZE, &got);
        if (result != QRES_OK) {
            return result;
        }
        if (rewrite->swaps) {
            qres_rewrite_swap(piece, got);
        }
        result = rewrite->is_array
                     ? take_elements(pass, (struct qres_cell){piece, got})
                     : take_lines(pass, (struct qres_cell){piece, got});
        at += got;
    }
    if (result == QRES_OK && !pass->keys.has_too_many) {
        result = end_line(pass);
    }
    count_repeats(pass);
    return result;
}

static void free_pass(struct pass *pass) {
    qres_json_keys_free(&pass->keys);
    qres_json_layout_free(&pass->layout);
    qres_buffer_free(&pass->cells);
    qres_buffer_free(&pass->elements.piece);
    qres_buffer_free(&pass->line);
}

/* Completes the rewrite, or sets the refusal. */
static int finish_pass(struct qres_json_survey *survey, struct pass *pass,
                       bool is_known) {
    struct qres_json_keys *keys = &pass->keys;
    struct qres_rewrite *rewrite = keys->rewrite;

    if (has_identifier_keys(survey, keys)) {
        survey->exceeds_limit = true;
        survey->refusal =
            "the JSON text exceeds the limit of 4,094 keys, 60,000 bytes of "
            "keys, or about 1,000 keys that few objects have";
        return QRES_OK;
    }
    if (keys->objects == 0 ||
        (!is_known && keys->objects * 2 <= pass->records)) {
        survey->exceeds_limit = pass->long_records != 0;
        survey->refusal =
            survey->exceeds_limit
                ? "the JSON text has an object that exceeds the limit of 1 MB"
                : "the JSON text has no array of objects within "
                  "the limit of 16 levels";
        return QRES_OK;
    }
    if (pass->long_records != 0 && survey->warning == NULL) {
        survey->warning = "a JSON object exceeds the limit of 1 MB and is not "
                          "a row of the table";
    }
    if (rewrite->is_array && pass->records == 1) {
        qres_json_marks_vote(&keys->marks, MARK_SEPARATOR,
                             (struct qres_cell){(const uint8_t *)",", 1}, 1);
    }
    rewrite->nested = keys->inner_count != 0;
    rewrite->crlf = qres_dialect_is_crlf(pass->crlf_count,
                                         pass->records - pass->crlf_count);
    return qres_json_keys_finish(keys);
}

/* `is_known`: the text is JSON even if most of its records are not objects. */
static int find_keys(struct qres_json_survey *survey,
                     struct qres_rewrite *rewrite, bool is_known) {
    struct pass pass = {.keys.rewrite = rewrite};
    int result;

    rewrite->nested = !survey->keeps_objects;
    result = read_objects(survey, &pass);
    if (result == QRES_OK && pass.keys.inner_count != 0 &&
        !survey->forces_nesting && has_identifier_keys(survey, &pass.keys)) {
        free_pass(&pass);
        pass = (struct pass){.keys.rewrite = rewrite};
        rewrite->nested = false;
        result = read_objects(survey, &pass);
    }
    if (result == QRES_OK) {
        result = finish_pass(survey, &pass, is_known);
    }
    free_pass(&pass);
    return result;
}

/* ---- arrays ---------------------------------------------------------- */

/* Appends a part of the envelope, unless it is too large for the record. */
static int read_envelope(struct qres_json_survey *survey, uint64_t from,
                         uint64_t end, struct qres_buffer *out) {
    size_t start = out->size;
    size_t got = 0;
    int result;

    if (end - from > QRES_JSON_ENVELOPE_MAX) {
        survey->warning = "the text before or after the JSON array exceeds "
                          "64 KiB and is stored as malformed rows";
        return QRES_OK;
    }
    result = qres_buffer_put(out, NULL, (size_t)(end - from));
    if (result == QRES_OK && end != from) {
        result = survey->read(survey->context, from, out->data + start,
                              (size_t)(end - from), &got);
    }
    out->size = start + got;
    return result;
}

static int find_array(struct qres_json_survey *survey,
                      struct qres_rewrite *rewrite, bool may_be_lines) {
    struct qres_json_document document = {.may_be_lines = may_be_lines};
    struct qres_json_array array;
    uint8_t piece[PIECE_SIZE];
    size_t got = 1;
    int result = QRES_OK;

    while (result == QRES_OK && got != 0 && !document.is_settled) {
        result = survey->read(survey->context, document.size, piece,
                              sizeof piece, &got);
        if (result == QRES_OK) {
            qres_json_document_put(&document, (struct qres_cell){piece, got});
        }
    }
    survey->is_document = !document.is_settled;
    if (result != QRES_OK || !qres_json_document_end(&document, &array) ||
        (document.is_one_line_object && !survey->expects_array &&
         (survey->prefers_lines || array.objects == 1))) {
        return result;
    }
    rewrite->is_array = true;
    rewrite->rows_from = array.from;
    rewrite->rows_end = array.is_truncated ? UINT64_MAX : array.end;
    result = read_envelope(survey, 0, array.from, &rewrite->envelope);
    rewrite->opening_size = (uint32_t)rewrite->envelope.size;
    if (result == QRES_OK && !array.is_truncated) {
        result =
            read_envelope(survey, array.end, document.size, &rewrite->envelope);
    }
    if (array.is_truncated || array.other_size > (array.end - array.from) / 4) {
        survey->drops_objects = true;
        survey->warning = array.is_truncated
                              ? "the JSON array is truncated"
                              : "the JSON text has several arrays of objects, "
                                "and only the largest is the table";
    }
    return result;
}

/* Several lines of objects without commas; the first may be damaged. */
static bool is_json_lines(const struct qres_rewrite *sample,
                          struct qres_cell start) {
    uint8_t ending = sample->swaps ? '\r' : '\n';
    unsigned lines = 0;
    struct qres_cell close;

    if (sample->kind != QRES_REWRITE_JSON || sample->is_array) {
        return false;
    }
    for (size_t i = 1; i < start.size && lines < 2; i++) {
        lines += start.text[i] == ending && start.text[i - 1] > ' ';
    }
    close = qres_json_mark(sample, MARK_CLOSE);
    return lines == 2 && memchr(close.text, ',', close.size) == NULL;
}

int qres_json_survey(struct qres_json_survey *survey,
                     struct qres_rewrite *rewrite, bool *found) {
    bool has_lines = rewrite->kind == QRES_REWRITE_JSON && !rewrite->is_array;
    struct qres_rewrite whole = {0};
    int result = QRES_OK;

    if (!survey->ignores_arrays && !is_json_lines(rewrite, survey->start) &&
        qres_json_document_begins(qres_line_unmarked(survey->start))) {
        result = find_array(survey, &whole, has_lines);
    }
    if (!whole.is_array) {
        whole.rows_from =
            survey->start.size - qres_line_unmarked(survey->start).size;
        whole.rows_end = UINT64_MAX;
        whole.has_bom = whole.rows_from != 0;
        whole.swaps = rewrite->swaps;
    }
    if (result == QRES_OK) {
        result = find_keys(survey, &whole, has_lines || whole.is_array);
    }
    if (result != QRES_OK || survey->refusal != NULL) {
        qres_rewrite_free(&whole);
        survey->warning = NULL;
        survey->drops_objects = false;
        if (!has_lines && !survey->exceeds_limit) {
            survey->refusal = survey->is_document ? survey->refusal : NULL;
            return result;
        }
    }
    qres_rewrite_free(rewrite);
    *rewrite = whole;
    *found = whole.kind == QRES_REWRITE_JSON;
    return result;
}
