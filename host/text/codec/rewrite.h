/*
 * rewrite.h: rewrites JSON and space-aligned text as delimited rows.
 *
 * Module: text/codec. Spec: spec/table.md 8.
 *
 * Columns cut by runs of spaces, lines of JSON and lines that end in CR become
 * a text that is a table to everybody else in this room: its cells have tabs
 * between them. Each line comes back byte for byte; one that would not is
 * taken as it is.
 */
#ifndef QRES_HOST_REWRITE_H
#define QRES_HOST_REWRITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_json.h"
#include "json_table.h"
#include "table_layout.h"

enum qres_rewrite_kind {
    QRES_REWRITE_BYTES, /* lines stay as they are */
    QRES_REWRITE_SPACES,
    QRES_REWRITE_JSON,
    QRES_REWRITE_LAYOUT = 4 /* layout_converter.c produces its rows */
};

/* What stands before a cell, or behind the last one; or a key. */
struct qres_gap {
    struct qres_span text; /* in struct qres_rewrite.texts */
    uint32_t edge;         /* characters from the start of the line */
    uint8_t side;
};

struct qres_rewrite {
    uint8_t kind;
    bool swaps; /* CR and LF change places */
    bool wide;  /* spaces: a single one is a part of its cell */
    /* JSON: each key is a path, with tabs between its parts. */
    bool nested;
    bool has_bom;       /* a byte order mark precedes the first line */
    bool is_array;      /* JSON: the objects are elements of an array */
    bool is_incomplete; /* the table lacks objects; see qres_json_loss */
    uint8_t layer;      /* enum text_layer, which the caller applies */
    uint32_t columns;
    uint32_t keys;           /* columns, but for one that says their order */
    uint32_t order_count;    /* more than that of the columns */
    struct u32_array orders; /* [order_count][keys] columns */
    struct qres_layout_record layout;
    struct qres_buffer texts;
    ARRAY(struct qres_gap) gaps; /* [marks or 1, and keys] */
    struct qres_buffer envelope; /* the text before and after the elements */
    uint32_t opening_size;       /* of the part before them */
    /* Of the JSON text that is being read; not stored. */
    bool crlf;
    bool has_commas; /* after most of its lines */
    uint64_t rows_from;
    uint64_t rows_end;
};

/* Kinds in a record, besides those of enum qres_rewrite_kind. */
#define QRES_KIND_NESTED_JSON  3
#define QRES_KIND_ARRAY        5
#define QRES_KIND_NESTED_ARRAY 6

static inline bool qres_kind_is_array(unsigned kind) {
    return kind == QRES_KIND_ARRAY || kind == QRES_KIND_NESTED_ARRAY;
}

/* The json_depth of the dialect that goes with a kind of record. */
static inline uint8_t qres_kind_json_depth(unsigned kind) {
    return kind == QRES_KIND_NESTED_JSON || kind == QRES_KIND_NESTED_ARRAY
               ? JSON_DEPTH_MAX
               : kind == QRES_REWRITE_JSON || kind == QRES_KIND_ARRAY;
}

/*
 * Finds out whether a text is such a table, and more so than by the dialect
 * that was found for it; `whole`: nothing follows. *found is false if it is
 * none, and then there is nothing to free.
 */
QRES_MUST_CHECK int qres_rewrite_detect(struct qres_rewrite *rewrite,
                                        const struct qres_dialect *dialect,
                                        struct qres_cell text, bool whole,
                                        bool *found);
QRES_MUST_CHECK int qres_rewrite_pack(const struct qres_rewrite *rewrite,
                                      struct qres_buffer *out);
/* Such as "JSON Lines"; NULL if the text is delimited. */
const char *qres_rewrite_name(uint8_t kind);
/* The lowest format version whose readers know this rewrite. */
uint16_t qres_rewrite_format(const struct qres_rewrite *rewrite);
/* QRES_E_DATA, QRES_E_END, QRES_E_LIMIT or QRES_E_VERSION. */
QRES_MUST_CHECK int qres_rewrite_unpack(struct qres_rewrite *rewrite,
                                        const uint8_t *data, size_t size);
/* The layer of a packed rewrite, which may be empty. */
static inline uint8_t qres_rewrite_layer(const uint8_t *data, size_t size) {
    return size >= 2 && data[0] >> 7 != 0 ? data[1] : 0;
}
void qres_rewrite_free(struct qres_rewrite *rewrite);

/* ---- a stream of text ------------------------------------------------ */

struct qres_rewriter {
    const struct qres_rewrite *how;
    bool back;       /* from lines with tabs to the text as it was */
    bool skip_names; /* the text goes on a table: no line of names is made */
    bool one_way;    /* the text need not come back */
    bool begun;      /* the line of names is done, if there is one */
    bool passes;     /* in the rest of a line that is as it was */
    struct qres_buffer rest; /* of a line whose end is to come */
    struct qres_buffer line;
    struct cell_array cells;   /* of a JSON line */
    struct hash_table columns; /* of its keys */
    struct qres_json_layout layout;
    struct qres_dialect names; /* one way: for qres_json_row_cut */
    /* of qres_json_join */
    struct qres_json_layout joined; /* only its line, members and places */
    ARRAY(struct json_key_gaps) keys;
    struct qres_buffer gaps;
    /* of an array */
    struct qres_json_elements elements;
    uint64_t offset;
    bool has_lines; /* after the names */
    struct qres_layout_restorer restorer;
    /* of qres_rewriter_read */
    struct qres_buffer ready;
    size_t given;
    bool is_ended;
};

/* Appends to `out` what comes of these bytes. */
QRES_MUST_CHECK int qres_rewriter_put(struct qres_rewriter *rewriter,
                                      const uint8_t *text, size_t size,
                                      struct qres_buffer *out);
/* The same for the last line if it has no ending. */
QRES_MUST_CHECK int qres_rewriter_end(struct qres_rewriter *rewriter,
                                      struct qres_buffer *out);
/* Reads the rewritten text of a source, like qres_table_read. */
QRES_MUST_CHECK int qres_rewriter_read(struct qres_rewriter *rewriter,
                                       qres_table_read *read, void *context,
                                       uint8_t *out, size_t size, size_t *got);
void qres_rewriter_free(struct qres_rewriter *rewriter);

/* CR and LF change places. */
void qres_rewrite_swap(uint8_t *text, size_t size);

/* ---- for the kinds --------------------------------------------------- */

/* The next cell of a line; false behind the last. */
bool qres_rewrite_cell(struct qres_cell line, size_t *at,
                       struct qres_cell *cell);

/* The line that has the byte *at, without its ending; *at is then behind it. */
struct qres_cell qres_rewrite_line(struct qres_cell text, size_t *at);

/* Why the table lacks objects of its JSON text, and the remedy; or NULL. */
const char *qres_json_loss(const struct qres_rewrite *rewrite);
/* The key or path of a column, with its quotes. */
struct qres_cell qres_json_key(const struct qres_rewrite *rewrite,
                               uint32_t column);
/* The column of such a key, or rewrite->keys. */
uint32_t qres_json_find_key(const struct qres_rewrite *rewrite,
                            struct qres_cell key);
void qres_json_walk(const struct qres_rewrite *rewrite, struct qres_cell line,
                    struct json_leaves *leaves);
int qres_json_cut(struct qres_rewriter *rewriter, struct qres_cell line,
                  struct qres_buffer *out);
int qres_json_join(struct qres_rewriter *rewriter, struct qres_cell line,
                   struct qres_buffer *out);
/* The dialect of the lines with tabs; to be freed, also after an error. */
QRES_MUST_CHECK int qres_json_dialect(const struct qres_rewrite *rewrite,
                                      struct qres_dialect *dialect);
/* A cell as the value it was. */
QRES_MUST_CHECK int qres_json_value(struct qres_cell cell,
                                    struct qres_buffer *out);

#endif
