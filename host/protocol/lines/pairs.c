/*
 * pairs.c: flat and nested JSON objects, and words with a '='.
 *
 * Host room: ingest.
 */
#include "pairs.h"

#include <ctype.h>
#include <string.h>

#include "lines.h"

#define DEPTH_MOST 8 /* objects within objects */

struct scan {
    const uint8_t *at;
    const uint8_t *end;
    struct qres_buffer *names;
    struct qres_buffer *values;
    struct qres_buffer prefix; /* "AM2301." */
    struct qres_buffer text;   /* of a name or value, without its escapes */
    size_t count;              /* of values */
    bool has_number;
};

static struct qres_cell cell_of(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

/* ---- a pair ------------------------------------------------------------- */

static bool is_known(const struct qres_buffer *names, size_t before) {
    struct qres_cell all = {names->data, before};
    struct qres_cell last = {names->data + before + 1,
                             names->size - before - 1};
    struct qres_cell name;

    while (before != 0 && lines_next_cell(&all, ',', &name)) {
        if (name.size == last.size &&
            memcmp(name.text, last.text, name.size) == 0) {
            return true;
        }
    }
    return false;
}

static bool put_name(struct scan *scan, struct qres_cell name) {
    struct qres_buffer *prefix = &scan->prefix;
    size_t outer = prefix->size;
    size_t before = scan->names->size;
    bool is_put =
        name.size != 0 &&
        qres_buffer_put(prefix, name.text, name.size) == QRES_OK &&
        (before == 0 || qres_buffer_put(scan->names, ",", 1) == QRES_OK) &&
        lines_put_cell(scan->names, cell_of(prefix)) == QRES_OK;

    prefix->size = outer;
    return is_put && !is_known(scan->names, before);
}

static bool put_value(struct scan *scan, struct qres_cell value,
                      bool is_quoted) {
    size_t sign = value.size > 1 && value.text[0] == '-';

    scan->has_number |= value.size != 0 && isdigit(value.text[sign]) != 0;
    if (!is_quoted && value.size == 4 && memcmp(value.text, "null", 4) == 0) {
        value.size = 0;
    }
    return (scan->count++ == 0 ||
            qres_buffer_put(scan->values, ",", 1) == QRES_OK) &&
           lines_put_cell(scan->values, value) == QRES_OK;
}

/* ---- JSON --------------------------------------------------------------- */

static uint8_t next(struct scan *scan) {
    while (scan->at < scan->end && isspace(*scan->at) != 0) {
        scan->at++;
    }
    return scan->at < scan->end ? *scan->at : '\0';
}

/* Behind the quote; other escapes than \" \\ and \/ stay as they are. */
static bool read_string(struct scan *scan) {
    scan->text.size = 0;
    for (scan->at++; scan->at < scan->end && *scan->at != '"'; scan->at++) {
        if (*scan->at == '\\' && scan->at + 1 < scan->end &&
            strchr("\"\\/", scan->at[1]) != NULL && scan->at[1] != '\0') {
            scan->at++;
        }
        if (qres_buffer_put(&scan->text, scan->at, 1) != QRES_OK) {
            return false;
        }
    }
    return scan->at++ < scan->end;
}

/* A number or a word, or a list with all that is in it. */
static struct qres_cell read_plain(struct scan *scan) {
    const uint8_t *start = scan->at;
    unsigned depth = 0;
    bool is_quoted = false;

    for (; scan->at < scan->end; scan->at++) {
        uint8_t byte = *scan->at;

        if (depth == 0 &&
            (byte == ',' || byte == '}' || byte == '"' || isspace(byte) != 0)) {
            break;
        }
        is_quoted ^= byte == '"';
        depth += !is_quoted && byte == '[';
        depth -= !is_quoted && byte == ']' && depth != 0;
    }
    return (struct qres_cell){start, (size_t)(scan->at - start)};
}

static bool read_object(struct scan *scan) {
    size_t outer[DEPTH_MOST];
    unsigned depth = 0;

    do {
        uint8_t byte = next(scan);

        if (byte == '{' && depth < DEPTH_MOST) {
            outer[depth++] = scan->prefix.size;
            scan->at++;
            if (depth > 1 &&
                (qres_buffer_put(&scan->prefix, scan->text.data,
                                 scan->text.size) != QRES_OK ||
                 qres_buffer_put(&scan->prefix, ".", 1) != QRES_OK)) {
                return false;
            }
        } else if (byte == '}') {
            scan->prefix.size = outer[--depth];
            scan->at++;
        } else if (byte == ',') {
            scan->at++;
        } else if (byte != '"' || !read_string(scan) || next(scan) != ':') {
            return false;
        } else {
            scan->at++;
            byte = next(scan);
            if (byte == '{') {
                continue;
            }
            if (!put_name(scan, cell_of(&scan->text)) ||
                (byte == '"' && !read_string(scan)) ||
                !put_value(
                    scan, byte == '"' ? cell_of(&scan->text) : read_plain(scan),
                    byte == '"')) {
                return false;
            }
        }
    } while (depth != 0);
    return next(scan) == '\0';
}

/* ---- words -------------------------------------------------------------- */

static bool read_words(struct scan *scan) {
    while (next(scan) != '\0') {
        const uint8_t *name = scan->at;
        const uint8_t *equals;
        bool is_quoted = false;

        while (scan->at < scan->end &&
               (is_quoted || strchr(" \t,;", *scan->at) == NULL)) {
            is_quoted ^= *scan->at++ == '"';
        }
        equals = memchr(name, '=', (size_t)(scan->at - name));
        if (equals == NULL || isdigit(*name) != 0 ||
            !put_name(scan,
                      (struct qres_cell){name, (size_t)(equals - name)}) ||
            !put_value(
                scan,
                (struct qres_cell){equals + 1, (size_t)(scan->at - equals - 1)},
                false)) {
            return false;
        }
        scan->at += scan->at < scan->end;
    }
    return true;
}

bool pairs_read(struct qres_cell line, struct qres_buffer *names,
                struct qres_buffer *values) {
    struct scan scan = {.at = line.text,
                        .end = line.text + line.size,
                        .names = names,
                        .values = values};
    bool is_object = line.size != 0 && line.text[0] == '{';
    bool is_read = is_object || (line.size != 0 &&
                                 memchr(line.text, '=', line.size) != NULL);

    names->size = 0;
    values->size = 0;
    is_read = is_read && (is_object ? read_object(&scan) : read_words(&scan));
    qres_buffer_free(&scan.prefix);
    qres_buffer_free(&scan.text);
    return is_read && scan.has_number;
}
