/*
 * json_document.c: locates the array of objects in a JSON document.
 *
 * Module: base/json.
 */
#include "base_json.h"

#define LEVEL_COUNT (QRES_JSON_SEARCH_DEPTH + 2)
#define BOM_SIZE    3

/* A document up to this size may be mostly envelope. */
#define SMALL_DOCUMENT_SIZE 65536

bool qres_json_document_begins(struct qres_cell start) {
    return json_begins(start, "{\":") || json_begins(start, "[{") ||
           json_begins(start, "[[");
}

static uint64_t size_of(const struct qres_json_array *array) {
    return array->end - array->from;
}

/* A single object that is mostly one array is part of the envelope. */
static struct qres_json_array
choose_array(const struct qres_json_level *level) {
    return level->own.objects > 1 ||
                   (level->own.objects == 1 &&
                    size_of(&level->inner) < size_of(&level->own) / 4 * 3)
               ? level->own
               : level->inner;
}

static void keep_larger(struct qres_json_array *best,
                        struct qres_json_array array) {
    struct qres_json_array smaller = array;

    if (size_of(&array) > size_of(best)) {
        smaller = *best;
        *best = array;
    }
    if (smaller.objects > 1 && size_of(&smaller) > best->other_size) {
        best->other_size = size_of(&smaller);
    }
}

static void open_container(struct qres_json_document *document,
                           bool is_object) {
    struct qres_json_level *parent;

    if (++document->depth >= LEVEL_COUNT) {
        return;
    }
    parent = &document->levels[document->depth - 1];
    parent[1] = (struct qres_json_level){.is_object = is_object};
    if (!is_object || parent->is_object) {
        return;
    }
    parent->own.last_from = document->size;
    if (parent->own.objects++ == 0) {
        parent->own.from = document->size;
    } else if (document->depth == 1 && parent->own.objects == 2) {
        document->is_settled =
            document->may_be_lines || (document->is_one_line_object &&
                                       document->line_from >= parent->own.end);
    }
}

/* `end` is the offset after the closing bracket. */
static void close_container(struct qres_json_document *document, uint64_t end) {
    struct qres_json_level *parent;

    if (document->depth-- >= LEVEL_COUNT) {
        return;
    }
    parent = &document->levels[document->depth];
    keep_larger(&parent->inner, choose_array(&parent[1]));
    if (parent[1].is_object && !parent->is_object) {
        parent->own.end = end;
        document->is_one_line_object |= document->depth == 0 &&
                                        parent->own.objects == 1 &&
                                        document->line_from <= parent->own.from;
    }
}

void qres_json_document_put(struct qres_json_document *document,
                            struct qres_cell text) {
    uint64_t end = document->size + text.size;

    for (size_t i = 0;
         i < text.size && document->foreign_from == 0 && !document->is_settled;
         i++, document->size++) {
        uint8_t byte = text.text[i];

        if (qres_json_is_quoted(&document->quoting, byte)) {
            continue;
        }
        if (byte == '{' || byte == '[') {
            open_container(document, byte == '{');
        } else if (document->depth == 0) {
            document->foreign_from =
                byte > ' ' && byte != ',' && document->size >= BOM_SIZE
                    ? document->size
                    : 0;
        } else if (byte == '}' || byte == ']') {
            close_container(document, document->size + 1);
        }
        if (byte == '\n') {
            document->line_from = document->size + 1;
        }
    }
    document->size = end;
    /* Some JSON above other text is the preamble of that text. */
    document->is_settled |=
        document->foreign_from != 0 && end - document->foreign_from > end / 8;
}

/*
 * Whether an open array ends as a logger leaves it: after an object, or within
 * the one object of its last line.
 */
static bool is_being_logged(const struct qres_json_document *document,
                            const struct qres_json_array *array) {
    return array->end > array->last_from ||
           (array->end != 0 && array->end < document->line_from &&
            document->line_from <= array->last_from);
}

bool qres_json_document_end(struct qres_json_document *document,
                            struct qres_json_array *array) {
    struct qres_json_level *top = &document->levels[0];

    if (document->is_settled) {
        return false;
    }
    if (document->depth >= LEVEL_COUNT) {
        document->depth = LEVEL_COUNT - 1;
    }
    for (; document->depth != 0; document->depth--) {
        struct qres_json_level *level = &document->levels[document->depth];
        struct qres_json_array *own = &level->own;

        own->is_truncated = !is_being_logged(document, own);
        if (own->is_truncated) {
            own->end = own->objects != 0 ? document->size : 0;
        }
        keep_larger(&level[-1].inner, choose_array(level));
        top->own.is_truncated = true;
    }
    *array = top->own.objects > 1 ? top->own : top->inner;
    if (array->objects == 0 && document->size <= SMALL_DOCUMENT_SIZE) {
        *array = top->own; /* a single object is one row */
    }
    return array->objects != 0 && (size_of(array) >= document->size / 4 ||
                                   document->size <= SMALL_DOCUMENT_SIZE);
}
