/*
 * pairs.c: flat and nested JSON objects, and words with a '='.
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <ctype.h>
#include <string.h>

#include "base_json.h"
#include "lines.h"
#include "text_csv.h"

#define ELEMENTS_MAX   256 /* a longer array, such as a spectrum, is one cell */
#define FILTER_BITS    16384
#define NAMES_SIZE_MAX ((size_t)8 * LINE_MOST)

struct scan {
    const uint8_t *at;
    const uint8_t *end;
    const struct pairs_options *options;
    struct qres_buffer *names;
    struct qres_buffer *values;
    struct qres_buffer text; /* of a name or value, without its escapes */
    size_t count;            /* of values */
    struct qres_buffer path; /* of the outermost open array */
    unsigned array_level;    /* of its elements */
    bool has_reading;        /* a number or a Boolean */
    bool has_sentence;
    uint8_t filter[FILTER_BITS / 8]; /* a bit for the hash of each name */
};

/* ---- a pair ------------------------------------------------------------- */

bool pairs_has_name(struct qres_cell names, struct qres_cell wanted) {
    struct qres_cell name;

    while (names.size != 0 && qres_row_next_cell(&names, ',', &name)) {
        if (qres_cell_same(name, wanted)) {
            return true;
        }
    }
    return false;
}

/* The name that was put when the list had `before` bytes. */
static struct qres_cell last_name(const struct scan *scan, size_t before) {
    size_t from = before + (before != 0);

    return (struct qres_cell){scan->names->data + from,
                              scan->names->size - from};
}

/* The filter spares most names of a wide row the search. */
static bool is_repeated(struct scan *scan, size_t before) {
    struct qres_cell name = last_name(scan, before);
    uint32_t hash = 2166136261u; /* FNV-1a */
    bool may_be;

    for (size_t i = 0; i < name.size; i++) {
        hash = (hash ^ name.text[i]) * 16777619u;
    }
    hash = (hash ^ hash >> 16) % FILTER_BITS;
    may_be = (scan->filter[hash / 8] >> hash % 8 & 1) != 0;
    scan->filter[hash / 8] |= (uint8_t)(1u << hash % 8);
    return may_be &&
           pairs_has_name((struct qres_cell){scan->names->data, before}, name);
}

static bool put_name(struct scan *scan, struct qres_cell name) {
    size_t before = scan->names->size;

    return name.size != 0 &&
           csv_output_next(scan->names, before == 0, csv_output_name, name) ==
               QRES_OK &&
           !is_repeated(scan, before);
}

/* `put` is one of the functions of "CSV output" in lines.h. */
static bool put_value(struct scan *scan, struct qres_cell value,
                      int (*put)(struct qres_buffer *, struct qres_cell)) {
    size_t sign = value.size > 1 && value.text[0] == '-';

    scan->has_reading |= value.size != 0 && isdigit(value.text[sign]) != 0;
    return csv_output_next(scan->values, scan->count++ == 0, put, value) ==
           QRES_OK;
}

static bool put_literal(struct scan *scan, struct qres_cell value) {
    scan->has_reading |= !scan->has_reading &&
                         !is_ascii_digit(qres_cell_byte(value, 0)) &&
                         is_word_in(" true false on off ", value);
    if (value.size == 4 && memcmp(value.text, "null", 4) == 0) {
        value.size = 0;
    }
    return put_value(scan, value, csv_output_cell);
}

/* ---- JSON --------------------------------------------------------------- */

/* Appends the text between the quotes of a string to scan->text. */
static bool decode_string(struct scan *scan, struct qres_cell body) {
    struct qres_buffer *text = &scan->text;
    size_t from = text->size;

    if (qres_buffer_put(text, body.text, body.size + 1) != QRES_OK) {
        return false;
    }
    text->size = from + json_token_unescape(body, text->data + from);
    csv_output_replace_nul(text, from);
    return true;
}

static bool put_path(struct scan *scan, const struct json_leaves *leaves) {
    bool is_in_array = leaves->arrays != 0;
    char digits[JSON_INDEX_SIZE];
    bool is_put;

    scan->text.size = 0;
    is_put = is_in_array
                 ? scan->names->size < NAMES_SIZE_MAX &&
                       csv_output_raw(&scan->text,
                                      qres_buffer_view(&scan->path)) == QRES_OK
                 : leaves->path[leaves->depth].key.size > 2;
    for (unsigned i = is_in_array ? scan->array_level : 0;
         is_put && i <= leaves->depth; i++) {
        is_put = (i == 0 || csv_output_plain(&scan->text, ".") == QRES_OK) &&
                 decode_string(scan, json_leaves_key(leaves, i, digits));
    }
    return is_put && put_name(scan, qres_buffer_view(&scan->text));
}

static bool must_quote(struct qres_cell name, struct qres_cell string,
                       struct qres_cell numeric) {
    return csv_output_is_ambiguous(string) && !pairs_has_name(numeric, name);
}

bool pairs_is_quoted_string(struct qres_cell name, struct qres_cell value,
                            struct qres_cell numeric) {
    return qres_row_is_quoted(value) &&
           must_quote(name, (struct qres_cell){value.text + 1, value.size - 2},
                      numeric);
}

static bool put_string(struct scan *scan, struct qres_cell name,
                       struct qres_cell string) {
    scan->text.size = 0;
    if (!decode_string(scan,
                       (struct qres_cell){string.text + 1, string.size - 2})) {
        return false;
    }
    string = qres_buffer_view(&scan->text);
    scan->has_sentence |=
        string.size != 0 && memchr(string.text, ' ', string.size) != NULL;
    return put_value(scan, string,
                     must_quote(name, string, scan->options->numeric)
                         ? qres_cell_put_quoted
                         : csv_output_string);
}

static bool put_item(struct scan *scan, struct json_leaves *leaves) {
    struct json_token value = leaves->path[leaves->depth].value;
    struct json_scanner inner = {.input = value.span, .at = 1};
    bool is_object = value.kind == JSON_TOKEN_OBJECT;
    bool is_short =
        value.kind == JSON_TOKEN_ARRAY &&
        (unsigned)json_count_elements(inner, ELEMENTS_MAX) <= ELEMENTS_MAX;
    bool is_in_array = leaves->arrays != 0;
    size_t before = scan->names->size;

    /* An empty object has no fields, like an empty array. */
    if (is_in_array ? (is_object || is_short) &&
                          leaves->depth + 1 < scan->array_level + JSON_DEPTH_MAX
                    : is_object && json_token_next(&inner).kind ==
                                       JSON_TOKEN_OBJECT_END) {
        json_leaves_enter(leaves);
        return true;
    }
    if (!put_path(scan, leaves)) {
        return false;
    }
    if (value.kind == JSON_TOKEN_STRING) {
        return put_string(scan, last_name(scan, before), value.span);
    }
    if (!is_short || is_in_array) {
        return put_literal(scan, value.span);
    }
    /* The name of the array becomes the prefix of its elements. */
    json_leaves_enter(leaves);
    scan->array_level = leaves->depth;
    scan->names->size = before;
    scan->path.size = 0;
    return csv_output_raw(&scan->path, qres_buffer_view(&scan->text)) ==
           QRES_OK;
}

static bool read_object(struct scan *scan, struct qres_cell line) {
    struct json_leaves leaves;

    json_leaves_begin(&leaves, (struct json_scanner){line, 0, JSON_LENIENT},
                      JSON_DEPTH_MAX);
    while (json_leaves_next(&leaves)) {
        if (!put_item(scan, &leaves)) {
            return false;
        }
    }
    /* {"state":"open"} is a reading, and {"log":"door is open"} is not. */
    scan->has_reading |= scan->count != 0 && !scan->has_sentence;
    return leaves.expected == NULL &&
           json_token_next(&leaves.scanner).span.size == 0;
}

/* ---- words -------------------------------------------------------------- */

static uint8_t next(struct scan *scan) {
    while (scan->at < scan->end && isspace(*scan->at) != 0) {
        scan->at++;
    }
    return scan->at < scan->end ? *scan->at : '\0';
}

static struct qres_cell next_word(struct scan *scan) {
    const uint8_t *from;
    bool is_quoted = false;

    (void)next(scan);
    from = scan->at;
    while (scan->at < scan->end &&
           (is_quoted || strchr(" \t,;", *scan->at) == NULL)) {
        is_quoted ^= *scan->at++ == '"';
    }
    return (struct qres_cell){from, (size_t)(scan->at - from)};
}

static bool is_pair(struct qres_cell word) {
    return word.size != 0 && isdigit(word.text[0]) == 0 &&
           memchr(word.text, '=', word.size) != NULL;
}

/* The unit of "time=0.41 ms" joins the name, so that the value is a number. */
static bool put_pair(struct scan *scan, struct qres_cell word) {
    const uint8_t *equals = memchr(word.text, '=', word.size);
    struct qres_cell name = {word.text, (size_t)(equals - word.text)};
    struct qres_cell value = {equals + 1, word.size - name.size - 1};
    const uint8_t *after = scan->at;
    struct qres_cell unit = next_word(scan);

    if (!scan->options->allows_words || name.size == 0 || is_pair(unit) ||
        !qres_cell_is_unit(unit)) {
        scan->at = after;
        return put_name(scan, name) && put_literal(scan, value);
    }
    scan->text.size = 0;
    return qres_buffer_put(&scan->text, name.text, name.size) == QRES_OK &&
           csv_output_plain(&scan->text, "_") == QRES_OK &&
           qres_buffer_put(&scan->text, unit.text, unit.size) == QRES_OK &&
           put_name(scan, qres_buffer_view(&scan->text)) &&
           put_literal(scan, value);
}

/* Takes a timestamp, which may be in brackets, off the front of the line. */
static struct qres_cell take_time(struct scan *scan) {
    struct qres_cell rest = {scan->at, (size_t)(scan->end - scan->at)};
    char format[QRES_MOMENT_FORMAT_SIZE];
    const uint8_t *bracket = memchr(rest.text, ']', rest.size);
    struct qres_cell time = {NULL, 0};

    if (rest.text[0] == '[' && bracket != NULL) {
        time = (struct qres_cell){rest.text + 1,
                                  (size_t)(bracket - rest.text) - 1};
        rest.text = bracket + 1;
    } else {
        (void)qres_row_next_cell(&rest, QRES_BLANKS, &time);
    }
    if (rest.text == NULL || !row_time_parse(time, format)) {
        return (struct qres_cell){NULL, 0};
    }
    scan->at = rest.text;
    return time;
}

/* Takes the words before the first pair; false if they look like cells. */
static bool take_message(struct scan *scan, struct qres_cell *message) {
    const uint8_t *from = scan->at;
    struct qres_cell word = next_word(scan);

    while (!is_pair(word)) {
        if (scan->at == scan->end || *scan->at != ' ') {
            return false;
        }
        word = next_word(scan);
    }
    scan->at = word.text;
    *message = lines_trim((struct qres_cell){from, (size_t)(word.text - from)});
    return message->size == 0 || (message->text[0] != '#' &&
                                  !odd_lines_is_tabular(*message, QRES_BLANKS));
}

/* These values do not make the line a reading. */
static bool put_label(struct scan *scan, const char *name,
                      struct qres_cell value) {
    bool has_reading = scan->has_reading;
    bool is_put =
        value.size == 0 || (put_name(scan, qres_cell_of(name)) &&
                            put_value(scan, value, csv_output_string));

    scan->has_reading = has_reading;
    return is_put;
}

static bool read_words(struct scan *scan) {
    struct qres_cell message = {NULL, 0};

    if (scan->options->allows_words &&
        (!put_label(scan, "timestamp", take_time(scan)) ||
         !take_message(scan, &message))) {
        return false;
    }
    while (next(scan) != '\0') {
        struct qres_cell word = next_word(scan);

        if (!is_pair(word) || !put_pair(scan, word)) {
            return false;
        }
        scan->at += scan->at < scan->end;
    }
    return put_label(scan, "message", message);
}

static bool read_line(struct pairs *pairs, struct qres_cell line,
                      const struct pairs_options *options, bool is_object) {
    struct scan scan = {.at = line.text,
                        .end = line.text + line.size,
                        .options = options,
                        .names = &pairs->names,
                        .values = &pairs->values};
    /* A lone empty value needs a buffer, too. */
    bool is_read = qres_buffer_put(&pairs->values, NULL, 1) == QRES_OK;

    pairs->names.size = 0;
    pairs->values.size = 0;
    is_read =
        is_read && (is_object ? read_object(&scan, line) : read_words(&scan));
    qres_buffer_free(&scan.text);
    qres_buffer_free(&scan.path);
    return is_read && scan.has_reading;
}

bool pairs_read(struct pairs *pairs, struct qres_cell line,
                const struct pairs_options *options) {
    bool is_object = json_begins(line, "{");

    return (is_object ||
            (line.size != 0 && memchr(line.text, '=', line.size) != NULL)) &&
           read_line(pairs, line, options, is_object);
}
