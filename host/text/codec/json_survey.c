/*
 * json_survey.c: reads a whole JSON text to find its objects and all keys.
 *
 * Module: text/codec. Spec: spec/table.md 8.2, 8.3 and 8.5.
 *
 * Objects may lack some keys. Those whose keys can stand in one list without
 * changing places share an order.
 */
#include "text_codec_private.h"

#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "fault.h"
#include "json_table.h"
#include "rewrite.h"
#include "text_csv.h"

#define PIECE_SIZE 16384

/* Keys that are identifiers would each make an almost empty column. */
#define COLUMNS_PER_LEAF 4
#define INNER_SPARE      32
#define OUTER_SPARE      1024

/* Bytes of all keys; with the marks they fit a record and a header row. */
#define QRES_JSON_KEYS_SIZE_MAX 60000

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
    struct qres_json_layout layout;
    ARRAY(uint64_t) repeats; /* of the layout's gaps, not yet in the marks */
    struct name_table sequences; /* values of `own` that have been taken */
    uint32_t sequence;           /* the latest */
};

/* ---- punctuation and spacing ----------------------------------------- */

#define MARK_SIZE_MAX 128
#define JSON_SPACES   " \t\r\n"

static void vote_for_mark(struct qres_json_marks *marks, uint32_t index,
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
        vote_for_mark(marks, MARK_INDENT,
                      (struct qres_cell){value.text + from, end - from},
                      weight);
    }
}

/*
 * Counts the marks of a complete object, and returns the number of its gaps.
 * `weights` has an entry for each gap; NULL: all are 1.
 */
static size_t count_marks(struct qres_json_marks *marks,
                          const struct qres_rewrite *rewrite,
                          struct qres_cell object, const uint64_t *weights) {
    const uint8_t *seen = object.text;
    struct json_leaves leaves;
    size_t gap = 0;

    qres_json_walk(rewrite, object, &leaves);
    for (; json_leaves_next(&leaves); gap++) {
        uint64_t weight = weights != NULL ? weights[gap] : 1;

        for (unsigned i = 0; i <= leaves.depth; i++) {
            const struct json_token_member *member = &leaves.path[i];
            uint32_t first = qres_json_first_mark(rewrite, i);
            bool opens =
                memchr(member->before.text, '{', member->before.size) != NULL;

            if (member->key.text < seen) {
                continue;
            }
            vote_for_mark(marks, first + (opens ? MARK_OPEN : MARK_COMMA),
                          opens && i == 0
                              ? (struct qres_cell){object.text,
                                                   (size_t)(member->key.text -
                                                            object.text)}
                              : member->before,
                          weight);
            vote_for_mark(marks, first + MARK_COLON, member->colon, weight);
            if (opens && i != 0) {
                vote_for_mark(marks, first + MARK_CLOSE,
                              get_close(leaves.path[i - 1].value.span), weight);
            }
        }
        seen = leaves.path[leaves.depth].value.span.text;
        take_indent(marks, &leaves.path[leaves.depth], weight);
    }
    vote_for_mark(marks, MARK_CLOSE, json_leaves_rest(&leaves),
                  weights != NULL ? weights[gap] : 1);
    return gap + 1;
}

/* ---- keys ------------------------------------------------------------ */

#define SAMPLE_LINES       200
#define SEQUENCES_SIZE_MAX (1u << 18)
#define ODD_LINES          8 /* of the first ones, such as {} */

/* Appends the leaf's key to keys->own, and to keys->all if it is new. */
static int list_key(struct qres_json_keys *keys,
                    const struct json_leaves *leaves, bool *is_repeated) {
    struct column_union *all = &keys->all;
    struct qres_cell path;
    uint32_t column;

    RETURN_IF_ERROR(qres_json_leaf_path(leaves, &keys->path));
    path = qres_buffer_view(&keys->path);
    column = column_union_take(all, path, NAMES_EXACT);
    if (column == COLUMN_NONE &&
        column_union_find(all, path, NAMES_EXACT) == COLUMN_NONE) {
        column = all->count;
        RETURN_IF_ERROR(column_union_add(all, path));
        keys->inner_count += leaves->depth != 0;
        /* One column is left for the order. */
        keys->has_too_many =
            all->names.text.size - all->count > QRES_JSON_KEYS_SIZE_MAX ||
            all->count >= QRES_TABLE_COLUMNS_MAX;
    }
    *is_repeated |= column == COLUMN_NONE;
    return ARRAY_PUSH(&keys->own, column);
}

static bool has_order(const struct u32_array *order,
                      const struct u32_array *own) {
    for (size_t i = 0, place = 0; i < own->count; i++) {
        size_t found = column_list_find(order, own->items[i], place);

        if (found < place) {
            return false;
        }
        place = found < order->count ? found + 1 : place;
    }
    return true;
}

/*
 * An object that fits no order is stored verbatim; see "JSON rows" in
 * json_table.h.
 */
static int take_order(struct qres_json_keys *keys) {
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        if (has_order(&keys->orders[i], &keys->own)) {
            keys->order_count += i == keys->order_count;
            return column_list_merge(&keys->orders[i], &keys->own);
        }
    }
    return QRES_OK;
}

/* Keys are a header row too, so they cannot contain tabs or line endings. */
static bool is_plain_key(struct qres_cell key) {
    for (size_t i = 0; i < key.size; i++) {
        if (key.text[i] < ' ') {
            return false;
        }
    }
    return true;
}

static bool is_object(const struct qres_rewrite *rewrite, struct qres_cell line,
                      struct qres_cell *close) {
    struct json_leaves leaves;

    qres_json_walk(rewrite, line, &leaves);
    while (json_leaves_next(&leaves)) {
        for (unsigned i = 0; i <= leaves.depth; i++) {
            if (!is_plain_key(leaves.path[i].key)) {
                return false;
            }
        }
    }
    if (leaves.expected != NULL || leaves.counts[0] == 0) {
        return false;
    }
    *close = json_leaves_rest(&leaves);
    return !qres_cell_has(*close, '{');
}

/* QRES_E_RANGE if the line is not an object with members. */
static int collect_keys(struct qres_json_keys *keys, struct qres_cell line) {
    struct json_leaves leaves;
    struct qres_cell close;
    bool is_repeated = false;

    if (!is_object(keys->rewrite, line, &close)) {
        return QRES_E_RANGE;
    }
    keys->objects++;
    (void)count_marks(&keys->marks, keys->rewrite, line, NULL);
    keys->own.count = keys->layout.members.count = 0;
    column_union_next_table(&keys->all);
    qres_json_walk(keys->rewrite, line, &leaves);
    while (!keys->has_too_many && json_leaves_next(&leaves)) {
        struct qres_cell value = leaves.path[leaves.depth].value.span;

        RETURN_IF_ERROR(list_key(keys, &leaves, &is_repeated));
        RETURN_IF_ERROR(qres_json_layout_add(
            &keys->layout, line, value, keys->own.items[keys->own.count - 1]));
    }
    if (keys->own.count > keys->leaves_max) {
        keys->leaves_max = (uint32_t)keys->own.count;
    }
    if (keys->has_too_many || is_repeated) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(qres_json_layout_learn(&keys->layout, keys->rewrite, line));
    while (keys->repeats.count < keys->layout.example_gaps) {
        RETURN_IF_ERROR(ARRAY_PUSH(&keys->repeats, 0));
    }
    return take_order(keys);
}

static bool has_repeated_key(const struct u32_array *own) {
    uint32_t seen[QRES_TABLE_COLUMNS_MAX / 32 + 1] = {0};

    for (size_t i = 0; i < own->count; i++) {
        uint32_t key = own->items[i];

        if ((seen[key / 32] >> key % 32 & 1) != 0) {
            return true;
        }
        seen[key / 32] |= UINT32_C(1) << key % 32;
    }
    return false;
}

/* Like collect_keys, for a line that the layout has just matched. */
static int collect_known_keys(struct qres_json_keys *keys) {
    const struct qres_json_member *members = keys->layout.members.items;
    size_t count = keys->layout.members.count;
    uint64_t *repeats = keys->repeats.items;
    struct qres_cell sequence;

    keys->own.count = 0;
    RETURN_IF_ERROR(ARRAY_RESERVE(&keys->own, count));
    keys->own.count = count;
    keys->objects++;
    for (size_t i = 0; i < count; i++) {
        keys->own.items[i] = members[i].column;
        repeats[members[i].example]++;
    }
    repeats[members[count].example]++;
    if (count > keys->leaves_max) {
        keys->leaves_max = (uint32_t)count;
    }
    /* Orders only grow, so a sequence changes them once at most. */
    sequence = (struct qres_cell){(const uint8_t *)keys->own.items,
                                  count * sizeof *keys->own.items};
    keys->sequence =
        name_table_guess(&keys->sequences, sequence, keys->sequence);
    if (keys->sequence != NAME_NONE) {
        return QRES_OK;
    }
    if (keys->sequences.text.size < SEQUENCES_SIZE_MAX &&
        name_table_add(&keys->sequences, sequence) == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    return has_repeated_key(&keys->own) ? QRES_OK : take_order(keys);
}

/* ---- the rewrite ----------------------------------------------------- */

/* Appends a key to an order that lacks it. */
static int complete_order(struct u32_array *order, uint32_t key) {
    return column_list_find(order, key, key) == order->count
               ? ARRAY_PUSH(order, key)
               : QRES_OK;
}

static int add_order(struct qres_rewrite *rewrite,
                     const struct u32_array *columns, struct u32_array *order) {
    for (size_t i = 0; i < columns->count; i++) {
        RETURN_IF_ERROR(complete_order(order, columns->items[i]));
        RETURN_IF_ERROR(ARRAY_PUSH(
            &rewrite->orders,
            (uint32_t)column_list_find(columns, order->items[i], i)));
    }
    rewrite->order_count++;
    return QRES_OK;
}

static int finish_keys(struct qres_json_keys *keys) {
    struct qres_rewrite *rewrite = keys->rewrite;
    struct u32_array *columns = &keys->orders[0];

    QRES_ASSERT(keys->objects != 0 && !keys->has_too_many);
    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->keys = keys->all.count;
    rewrite->columns = rewrite->keys + (keys->order_count > 1);
    RETURN_IF_ERROR(keys->marks.result);
    for (uint32_t i = 0; i < qres_json_marks(rewrite); i++) {
        RETURN_IF_ERROR(qres_rewrite_add(
            rewrite, qres_buffer_view(&keys->marks.of[i].text)));
    }
    for (uint32_t i = 0; i < rewrite->keys; i++) {
        RETURN_IF_ERROR(complete_order(columns, i));
        RETURN_IF_ERROR(qres_rewrite_add(
            rewrite, column_union_name(&keys->all, columns->items[i])));
    }
    for (uint32_t i = 1; i < keys->order_count; i++) {
        RETURN_IF_ERROR(add_order(rewrite, columns, &keys->orders[i]));
    }
    return QRES_OK;
}

static void free_survey_keys(struct qres_json_keys *keys) {
    for (uint32_t i = 0; i <= QRES_JSON_ORDERS; i++) {
        ARRAY_FREE(&keys->orders[i]);
    }
    column_union_free(&keys->all);
    qres_buffer_free(&keys->path);
    ARRAY_FREE(&keys->own);
    qres_json_layout_free(&keys->layout);
    ARRAY_FREE(&keys->repeats);
    name_table_free(&keys->sequences);
    for (uint32_t i = 0; i < QRES_JSON_ARRAY_MARKS; i++) {
        qres_buffer_free(&keys->marks.of[i].text);
    }
}

static bool is_remark(struct qres_cell line) {
    return qres_cell_is_blank(line) || qres_line_marker_size(line) != 0;
}

/* The text after its byte order mark and leading comments. */
static struct qres_cell skip_remarks(struct qres_cell text) {
    size_t at = 0;

    text = qres_line_unmarked(text);
    for (size_t next = 0;
         at < text.size && is_remark(qres_text_next_line(text, &next));) {
        at = next;
    }
    return qres_cell_after(text, at);
}

bool qres_json_detect(struct qres_rewrite *rewrite, struct qres_cell text) {
    uint32_t lines = 0;
    uint32_t objects = 0;
    uint32_t commas = 0;

    for (size_t at = 0; lines < SAMPLE_LINES && at < text.size &&
                        objects * 2 + ODD_LINES >= lines;) {
        struct qres_cell line = qres_rewrite_line(text, &at);
        struct qres_cell close;

        if (is_object(rewrite, line, &close)) {
            lines++;
            objects++;
            commas += qres_cell_has(close, ',');
        } else if (text.text[at - 1] == '\n' || !json_begins(line, "{")) {
            lines += !is_remark(line); /* an unfinished line does not count */
        }
    }
    rewrite->kind = QRES_REWRITE_JSON;
    rewrite->has_commas = commas * 2 >= objects;
    return (objects >= 3 || objects == lines) && objects * 2 > lines;
}

/* One reading of the objects. */
struct pass {
    struct qres_json_keys keys;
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
           qres_json_document_begins(skip_remarks(start));
}

/* ---- objects --------------------------------------------------------- */

static void count_repeats(struct qres_json_keys *keys) {
    const struct qres_json_layout *layout = &keys->layout;

    for (size_t i = 0, gap = 0; i < layout->examples.count; i++) {
        struct qres_span line = layout->examples.items[i];

        gap += count_marks(
            &keys->marks, keys->rewrite,
            (struct qres_cell){layout->text.data + line.from, line.size},
            keys->repeats.items + gap);
    }
}

static int take_object(struct pass *pass, struct qres_cell object) {
    int result = qres_json_layout_match(&pass->keys.layout, object);

    pass->records++;
    if (result != QRES_E_RANGE) {
        return result == QRES_OK ? collect_known_keys(&pass->keys) : result;
    }
    result = collect_keys(&pass->keys, object);
    return result == QRES_E_RANGE ? QRES_OK : result;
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
            vote_for_mark(&pass->keys.marks, MARK_SEPARATOR,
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
    if (result == QRES_OK) {
        count_repeats(&pass->keys);
    }
    return result;
}

static void free_pass(struct pass *pass) {
    free_survey_keys(&pass->keys);
    qres_buffer_free(&pass->elements.piece);
    qres_buffer_free(&pass->line);
}

/* Whether an object has most of the table's keys, and no others. */
static bool is_like_rows(struct qres_json_keys *keys, struct qres_cell object) {
    struct json_leaves leaves;
    uint32_t count = 0;

    qres_json_walk(keys->rewrite, object, &leaves);
    for (; json_leaves_next(&leaves); count++) {
        if (qres_json_leaf_path(&leaves, &keys->path) != QRES_OK ||
            column_union_find(&keys->all, qres_buffer_view(&keys->path),
                              NAMES_EXACT) == COLUMN_NONE) {
            return false;
        }
    }
    return 2 * count > keys->all.count;
}

/* However small it is, such an array is another page or sensor. */
static bool has_rows_in_envelope(struct qres_json_keys *keys) {
    struct json_scanner scanner = {
        .input = qres_buffer_view(&keys->rewrite->envelope)};
    struct json_token token = {JSON_TOKEN_LITERAL, {0}};

    while (token.kind != JSON_TOKEN_END) {
        bool is_element =
            token.kind == JSON_TOKEN_ARRAY &&
            json_begins(qres_cell_after(scanner.input, scanner.at), "{");

        token =
            is_element ? json_token_value(&scanner) : json_token_next(&scanner);
        if (is_element && is_like_rows(keys, token.span)) {
            return true;
        }
    }
    return false;
}

/* Completes the rewrite, or refuses the text. */
static int finish_pass(struct qres_json_survey *survey, struct pass *pass,
                       bool is_known) {
    struct qres_json_keys *keys = &pass->keys;
    struct qres_rewrite *rewrite = keys->rewrite;

    if (has_identifier_keys(survey, keys)) {
        survey->is_refused = survey->exceeds_limit = true;
        return QRES_OK;
    }
    if (keys->objects == 0 ||
        (!is_known && keys->objects * 2 <= pass->records)) {
        survey->is_refused = true;
        survey->exceeds_limit = pass->long_records != 0;
        return QRES_OK;
    }
    survey->drops_objects |= has_rows_in_envelope(keys);
    rewrite->is_incomplete |= survey->drops_objects;
    if (rewrite->is_array && pass->records == 1) {
        vote_for_mark(&keys->marks, MARK_SEPARATOR,
                      (struct qres_cell){(const uint8_t *)",", 1}, 1);
    }
    rewrite->nested = keys->inner_count != 0;
    rewrite->crlf = qres_dialect_is_crlf(pass->crlf_count,
                                         pass->records - pass->crlf_count);
    return finish_keys(keys);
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
                         uint64_t end, struct qres_rewrite *rewrite) {
    struct qres_buffer *out = &rewrite->envelope;
    size_t start = out->size;
    size_t got = 0;
    int result;

    if (end - from > QRES_JSON_ENVELOPE_MAX) {
        rewrite->is_incomplete = true;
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
    struct qres_json_document document = {
        .may_be_lines = may_be_lines,
        .size = survey->start.size - skip_remarks(survey->start).size};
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
        (document.is_one_line_object && document.levels[0].own.objects == 1 &&
         !survey->expects_array &&
         (survey->prefers_lines || array.objects == 1))) {
        return result;
    }
    rewrite->is_array = true;
    rewrite->rows_from = array.from;
    rewrite->rows_end = array.is_truncated ? UINT64_MAX : array.end;
    result = read_envelope(survey, 0, array.from, rewrite);
    rewrite->opening_size = (uint32_t)rewrite->envelope.size;
    if (result == QRES_OK && !array.is_truncated) {
        result = read_envelope(survey, array.end, document.size, rewrite);
    }
    survey->drops_objects =
        array.is_truncated || array.other_size > (array.end - array.from) / 4;
    return result;
}

/* Several lines of objects without commas; the first may be damaged. */
static bool is_json_lines(const struct qres_rewrite *sample,
                          struct qres_cell start) {
    uint8_t ending = sample->swaps ? '\r' : '\n';
    unsigned lines = 0;

    if (sample->kind != QRES_REWRITE_JSON || sample->is_array) {
        return false;
    }
    for (size_t i = 1; i < start.size && lines < 2; i++) {
        lines += start.text[i] == ending && start.text[i - 1] > ' ';
    }
    return lines == 2 && !sample->has_commas;
}

int qres_json_survey(struct qres_json_survey *survey,
                     struct qres_rewrite *rewrite, bool *found) {
    bool has_lines = rewrite->kind == QRES_REWRITE_JSON && !rewrite->is_array;
    struct qres_rewrite whole = {0};
    int result = QRES_OK;

    if (!is_json_lines(rewrite, survey->start) &&
        qres_json_document_begins(skip_remarks(survey->start))) {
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
    if (result != QRES_OK || survey->is_refused) {
        qres_rewrite_free(&whole);
        survey->drops_objects = false;
        survey->is_refused &=
            has_lines || survey->exceeds_limit || survey->is_document;
        if (!survey->is_refused) {
            return result;
        }
        whole.is_incomplete = true;
    }
    qres_rewrite_free(rewrite);
    *rewrite = whole;
    *found = whole.kind == QRES_REWRITE_JSON;
    return result;
}
