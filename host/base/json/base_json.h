/*
 * base_json.h: reads and writes JSON.
 *
 * Module: base/json. The tokeniser returns spans of its input and builds no
 * tree.
 */
#ifndef QRES_HOST_BASE_JSON_H
#define QRES_HOST_BASE_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base_collections.h"

/* ==== JSON token (json_token.c) =========================================== */

/*
 * The JSON tokeniser, which returns spans of its input. Nothing is copied or
 * allocated. The tokeniser finds where values begin and end; it does not
 * validate literals, so the NaN and +5 that devices print are values too.
 */

enum json_token_kind {
    JSON_TOKEN_LITERAL, /* a number, true, null or any other bare word */
    JSON_TOKEN_END,     /* of the input; also a truncated string or container */
    JSON_TOKEN_STRING,  /* with its quotes and escapes */
    JSON_TOKEN_OBJECT,
    JSON_TOKEN_OBJECT_END,
    JSON_TOKEN_ARRAY,
    JSON_TOKEN_ARRAY_END,
    JSON_TOKEN_COLON,
    JSON_TOKEN_COMMA
};

struct json_token {
    enum json_token_kind kind;
    struct qres_cell span;
};

enum json_syntax {
    JSON_STRICT,
    JSON_TRAILING_COMMAS,
    JSON_LENIENT /* members may also lack a value or a comma */
};

/* The input also ends at a NUL byte, so a C string may have size SIZE_MAX. */
struct json_scanner {
    struct qres_cell input;
    size_t at; /* offset after the last token */
    enum json_syntax syntax;
};

/* Whether the first tokens of a text start with the bytes of `tokens`. */
bool json_begins(struct qres_cell text, const char *tokens);

/* Returns the next token, skipping white space. */
struct json_token json_token_next(struct json_scanner *scanner);

/*
 * Returns the next value. The span of an object or array includes its contents.
 * The kind is JSON_TOKEN_END if no complete value follows.
 */
struct json_token json_token_value(struct json_scanner *scanner);

/* The four spans are adjacent and together cover the scanned bytes. */
struct json_token_member {
    struct qres_cell before; /* "{" or "," with the white space around it */
    struct qres_cell key;    /* with its quotes */
    struct qres_cell colon;  /* with the white space around it */
    struct json_token value;
};

/*
 * Reads the next member of the object that the input begins with. Returns
 * false, without advancing, after the last member or at a syntax error; the
 * next token tells which.
 */
bool json_token_member(struct json_scanner *scanner,
                       struct json_token_member *member);

/*
 * Decodes the escapes of a string into UTF-8 and returns the decoded size.
 *
 *   body  in   the bytes between the quotes
 *   out   out  [body.size]  may be body.text itself
 *
 * An unpaired surrogate becomes U+FFFD. An invalid escape is copied unchanged.
 */
size_t json_token_unescape(struct qres_cell body, uint8_t *out);

/* ==== JSON elements (json_elements.c) ===================================== */

/*
 * Splits the contents of a JSON array into its elements. Spec: spec/table.md
 * 8.5. Any bytes are accepted, and the pieces together are exactly the input.
 */

/* Even with every byte escaped, a piece is a line that readers accept. */
#define QRES_JSON_ELEMENT_MAX 1000000

/* Whether a byte is inside a string. Zeroed: it is not. */
struct qres_json_quoting {
    bool in_string;
    bool is_escaped;
};

/* True if the byte follows the opening quote of a string and belongs to it. */
static inline bool qres_json_is_quoted(struct qres_json_quoting *quoting,
                                       uint8_t byte) {
    if (!quoting->in_string) {
        quoting->in_string = byte == '"';
        return false;
    }
    quoting->in_string = quoting->is_escaped || byte != '"';
    quoting->is_escaped = !quoting->is_escaped && byte == '\\';
    return true;
}

/* Zeroed before the first element. */
struct qres_json_elements {
    struct qres_buffer piece; /* a separator and the element after it */
    struct qres_json_quoting quoting;
    uint64_t depth;
    bool has_value;
    bool is_complete; /* the piece is; the next call begins another */
};

/*
 * Moves bytes from the front of `text` to the piece, until one is exhausted or
 * the other complete. An overlong element yields several pieces. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_elements_take(struct qres_json_elements *elements,
                                            struct qres_cell *text);

/* ==== JSON document (json_document.c) ===================================== */

/*
 * Locates the array of objects in a JSON document. Only brackets and quotes are
 * examined, in constant memory. Objects that follow each other at the top level
 * count as an array.
 */

#define QRES_JSON_SEARCH_DEPTH 16 /* levels that may enclose the objects */

struct qres_json_array {
    uint64_t from;      /* offset of the first object */
    uint64_t end;       /* after the last one */
    uint64_t last_from; /* offset of the last one */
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

/* ==== JSON leaves (json_leaves.c) ========================================= */

/*
 * Flattens JSON into the columns of a row. The name of a column is a path of
 * keys and indices: {"a":{"b":[1]}} has the column a.b, or a.b.0 if the caller
 * enters the array.
 */

#define JSON_DEPTH_MAX  8 /* keys of a path; deeper objects are leaves */
#define JSON_LEVELS_MAX (2 * JSON_DEPTH_MAX)
#define JSON_INDEX_SIZE 12

struct json_leaves {
    struct json_scanner scanner;
    /* The current item is path[depth], inside the items before it. */
    struct json_token_member path[JSON_LEVELS_MAX];
    unsigned counts[JSON_LEVELS_MAX]; /* of the items so far */
    unsigned arrays;                  /* bit n: path[n] is an element */
    unsigned depth;
    unsigned depth_max;
    const char *expected; /* instead of the current value; NULL: no error */
};

/*
 * Begins at the scanner's next value, an object. `depth_max` limits the paths
 * of json_leaves_next(). With 0, the caller checks the value in path[0], and
 * may step through an array too.
 */
void json_leaves_begin(struct json_leaves *leaves, struct json_scanner scanner,
                       unsigned depth_max);
/*
 * Advances to the first token of the next value; false after the last or at a
 * syntax error. The caller then enters the value, completes it, or both.
 */
bool json_leaves_step(struct json_leaves *leaves);
bool json_leaves_complete(struct json_leaves *leaves);
void json_leaves_enter(struct json_leaves *leaves);
/* Advances to the next complete value that is not an object with members. */
bool json_leaves_next(struct json_leaves *leaves);

/* The key of path[level] with its escapes, or its index written to `digits`. */
struct qres_cell json_leaves_key(const struct json_leaves *leaves,
                                 unsigned level, char digits[JSON_INDEX_SIZE]);
/* After a walk without error: the text that follows the last value. */
struct qres_cell json_leaves_rest(const struct json_leaves *leaves);
/* The elements after an opening bracket, up to most + 1; -1 if malformed. */
int json_count_elements(struct json_scanner scanner, int most);

/* ==== JSON lookup (json_look.c) =========================================== */

/*
 * Finds values in JSON that this project wrote. Nothing is copied: a value is
 * where its first character is, and strtoll or strtod reads a number there.
 * Text that is no JSON has no values, and is not read beyond its end.
 */

/* The value behind a key of an object; NULL: it has none, or is no object. */
const char *json_member(const char *object, const char *key);
/* The value behind one of an array, the first behind NULL; NULL: the end. */
const char *json_next(const char *array, const char *item);

/* A whole number of an object; 0: it has none. */
long long json_number(const char *object, const char *key);
/* Whether a value is this word (true, null) or text. */
bool json_is(const char *value, const char *word);
/* Prints a text without its quotes; "" if it is none. */
void json_print(const char *value, FILE *out);

/* ==== JSON text (json_text.c) ============================================= */

/* Texts as JSON spells them. */

/*
 * Text with quotes, escaped, into `out`; returns its size, at most
 * JSON_QUOTE_BOUND.
 */
#define JSON_QUOTE_BOUND(size) (6 * (size) + 2)
size_t json_quote(const uint8_t *text, size_t size, char *out);
/* Appends the same. Returns 0 or QRES_E_MEMORY. */
int json_put_quoted(struct qres_buffer *out, struct qres_cell text);
/* Whether the text is a number as JSON spells them. */
int json_is_number(const uint8_t *text, size_t size);

/* ==== JSON writer (json_writer.c) ========================================= */

/*
 * JSON to a file, always well-formed. Keys come in the order of the calls: the
 * form is stable.
 */

/*
 * Each value has a key inside an object, none (NULL) inside an array. A line
 * break follows the outermost object or array. The caller checks the stream
 * for errors.
 */
struct json {
    FILE *to; /* NULL: `memory`, or without that standard output */
    /* A buffer that must be large enough. It is not null-terminated. */
    char *memory;
    size_t memory_size;
    size_t size;       /* of the text in `memory` */
    bool splits_empty; /* "[" and "]" of an empty array are on two lines */
    unsigned depth;
    unsigned has_items;  /* a bit for each depth */
    unsigned is_compact; /* a bit for each depth */
};

/* Opens an object or array with one item per line. */
void json_open(struct json *json, const char *key, char bracket);
/* Opens one that is written on a single line, with all that it contains. */
void json_open_compact(struct json *json, const char *key, char bracket);
void json_close(struct json *json, char bracket);

void json_null(struct json *json, const char *key);
void json_bool(struct json *json, const char *key, int value);

/* Strings; null if the pointer is NULL. Invalid UTF-8 becomes U+FFFD. */
void json_text(struct json *json, const char *key, const char *text);
void json_hex(struct json *json, const char *key, const uint8_t *bytes,
              size_t size);
/* Little-endian integers as one string of padded base64. */
void json_packed(struct json *json, const char *key, const int32_t *values,
                 size_t count);
/* A string of `size` bytes, never null. */
void json_bytes(struct json *json, const char *key, const void *text,
                size_t size);

void json_count(struct json *json, const char *key, uint64_t value);
void json_count_or_null(struct json *json, const char *key, bool is_known,
                        uint64_t value);
void json_integer(struct json *json, const char *key, int64_t value);

/* Real numbers; null if not finite. */
void json_real(struct json *json, const char *key, double value, int decimals);
/* With six significant digits, as %g. */
void json_approximate(struct json *json, const char *key, double value);
/* With as many significant digits as it takes to read the value back. */
void json_exact(struct json *json, const char *key, double value);

#endif
