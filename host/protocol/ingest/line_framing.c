/*
 * line_framing.c: splits a byte stream into lines.
 *
 * Module: protocol/ingest. Lines end in LF, CRLF or CR, except inside a quoted
 * cell. A quote that is not closed properly and soon is an ordinary byte, so a
 * stray one delays the following rows only briefly. A JSON object continues
 * until its closing brace, or until a line cannot be part of it.
 */
#include <string.h>

#include "base_json.h"
#include "lines.h"
#include "protocol_ingest_private.h"
#include "text_csv.h"

#define BREAKS_MAX 256 /* inside the cells of one row */
#define GAP_SIZE   4   /* zero bytes that stand for lost data, not for noise */
#define PIECE_SIZE 256 /* keeps the buffer small when much arrives at once */

enum quoting { QUOTING_BROKEN, QUOTING_OPEN, QUOTING_CLOSED };

/* ---- JSON extent --------------------------------------------------------- */

/* Follows the structure of a JSON object, line by line. */

#define DEPTH_MAX 64

static bool add_token(struct json_extent *extent, enum json_token_kind kind) {
    bool in_array = (extent->arrays & 1) != 0;
    unsigned at = extent->next;

    switch (kind) {
    case JSON_TOKEN_OBJECT:
    case JSON_TOKEN_ARRAY:
        extent->arrays = extent->arrays << 1 | (kind == JSON_TOKEN_ARRAY);
        extent->next = kind == JSON_TOKEN_ARRAY ? JSON_AT_VALUE : JSON_AT_KEY;
        return at == JSON_AT_VALUE && ++extent->depth <= DEPTH_MAX;
    case JSON_TOKEN_OBJECT_END:
    case JSON_TOKEN_ARRAY_END:
        extent->arrays >>= 1;
        extent->next = JSON_AT_COMMA;
        return in_array == (kind == JSON_TOKEN_ARRAY_END) &&
               extent->depth-- != 0;
    case JSON_TOKEN_COLON:
        extent->next = JSON_AT_VALUE;
        return at == JSON_AT_COLON;
    case JSON_TOKEN_COMMA:
        extent->next = in_array ? JSON_AT_VALUE : JSON_AT_KEY;
        return at == JSON_AT_COMMA;
    case JSON_TOKEN_LITERAL:
    case JSON_TOKEN_STRING:
    case JSON_TOKEN_END:
    default:
        extent->next = at == JSON_AT_KEY ? JSON_AT_COLON : JSON_AT_COMMA;
        return at == JSON_AT_VALUE ||
               (at == JSON_AT_KEY && kind == JSON_TOKEN_STRING);
    }
}

enum json_extent_state json_extent_add(struct json_extent *extent,
                                       struct qres_cell line) {
    struct json_scanner scanner = {.input = line};

    for (;;) {
        struct qres_cell rest = {line.text + scanner.at,
                                 line.size - scanner.at};
        enum json_token_kind kind = json_token_next(&scanner).kind;

        if (kind == JSON_TOKEN_END) {
            if (!qres_cell_is_blank(rest)) { /* an unterminated string */
                return JSON_BROKEN;
            }
            return extent->depth != 0 ? JSON_OPEN : JSON_CLOSED;
        }
        if (!add_token(extent, kind)) {
            return JSON_BROKEN;
        }
    }
}

bool json_extent_is_fragment(struct qres_cell line) {
    struct json_scanner scanner = {.input = line};
    enum json_token_kind first = json_token_next(&scanner).kind;

    return first == JSON_TOKEN_OBJECT_END || first == JSON_TOKEN_ARRAY_END ||
           (first == JSON_TOKEN_STRING && line.text[0] != '"' &&
            json_token_next(&scanner).kind == JSON_TOKEN_COLON);
}

/* ---- line framing -------------------------------------------------------- */

/* `line` includes its LF. */
static enum quoting cut_quoting(struct qres_cell line, uint8_t separator) {
    struct qres_cut cut = {separator, false, false};
    struct qres_row row;

    if (!qres_row_cut(&row, &cut, line.text, line.size, NULL, 0)) {
        return QUOTING_OPEN;
    }
    return !row.irregular && row.size == line.size ? QUOTING_CLOSED
                                                   : QUOTING_BROKEN;
}

static enum quoting find_quoting(const struct lines *lines,
                                 struct qres_cell line) {
    bool is_delimited = lines->columns != 0 && !lines->has_pairs;
    enum quoting own = QUOTING_BROKEN;
    enum quoting any = QUOTING_BROKEN;
    size_t quotes = 0;

    if (lines->by_name || lines->is_fragment || lines->sends_line_protocol ||
        lines->put_raw != NULL || line.text[0] == '{' ||
        (is_delimited && lines->separator == QRES_BLANKS &&
         lines->columns > 1) ||
        memchr(line.text, '"', line.size) == NULL) {
        return QUOTING_CLOSED;
    }
    if (is_delimited && lines->separator != QRES_BLANKS) {
        own = cut_quoting(line, lines->separator);
    }
    if (own != QUOTING_BROKEN) {
        return own;
    }
    /* The delimiter is not known yet, so the count of quotes has to agree. */
    for (size_t i = 0; i < line.size; i++) {
        quotes += line.text[i] == '"';
    }
    own = quotes % 2 != 0 ? QUOTING_OPEN : QUOTING_CLOSED;
    for (const char *each = QRES_SEPARATORS; *each != '\0' && any != own;
         each++) {
        any = cut_quoting(line, (uint8_t)*each);
    }
    return any == own ? own : QUOTING_BROKEN;
}

/* The quoting of the `size` bytes that precede a line break. */
static enum quoting quoting_before(const struct lines *lines, uint8_t *text,
                                   size_t size) {
    uint8_t ending = text[size];
    enum quoting quoting;

    text[size] = '\n';
    quoting = find_quoting(
        lines, qres_line_unmarked((struct qres_cell){text, size + 1}));
    text[size] = ending;
    return quoting;
}

static size_t find_break(const struct line_framing *framing,
                         const uint8_t *text, size_t size) {
    const uint8_t *from = text + framing->scanned;
    const uint8_t *end = memchr(from, '\n', size - framing->scanned);
    const uint8_t *cr;

    end = end != NULL ? end : text + size;
    cr = framing->ends_in_lf ? NULL : memchr(from, '\r', (size_t)(end - from));
    return (size_t)((cr != NULL ? cr : end) - text);
}

/*
 * Whether the line that ends at `end` follows an open quote and is a row by
 * itself. Input that is read again after a crash must be split the same way, so
 * this decides for it instead of a timeout.
 */
static bool ends_hidden_row(const struct lines *lines, const uint8_t *text,
                            size_t end) {
    const struct line_framing *framing = &lines->framing;

    return framing->breaks != 0 &&
           delimited_is_row(lines,
                            (struct qres_cell){text + framing->last_break + 1,
                                               end - framing->last_break - 1});
}

/* ---- JSON ---------------------------------------------------------------- */

/* Whether the first line, which ends at `end`, leaves an object open. */
static bool opens_object(struct lines *lines, const uint8_t *text, size_t end) {
    struct qres_cell line = qres_line_unmarked((struct qres_cell){text, end});
    struct topic_line parts = {.payload = line};
    bool is_array = lines->put_series != NULL && line.size != 0 &&
                    line.text[0] == '[' &&
                    (qres_cell_is_blank(qres_cell_after(line, 1)) ||
                     json_begins(line, "[{"));

    if (line.size == 0 || lines->is_fragment ||
        (line.text[line.size - 1] == '}' && !is_array) ||
        (line.text[0] != '{' && !is_array &&
         (lines->put_series == NULL ||
          memchr(line.text, '{', line.size) == NULL ||
          !series_lines_split_topic(line, &parts)))) {
        return false;
    }
    return json_extent_add(&lines->framing.json, parts.payload) == JSON_OPEN;
}

/*
 * The same as find_line() for an open object. A truncated one ends before the
 * first line that may begin another, or else before the line that does not fit.
 */
static bool find_object_end(struct line_framing *framing, const uint8_t *text,
                            size_t size, bool gives_up, size_t *end) {
    enum json_extent_state state = JSON_OPEN;

    while (state == JSON_OPEN) {
        size_t from = framing->last_break + 1;

        *end = find_break(framing, text, size);
        if (*end == size) {
            framing->scanned = size;
            if (size < LINE_MOST && !gives_up) {
                return false;
            }
            break;
        }
        if (framing->restart == 0 && text[from] == '{') {
            framing->restart = framing->last_break;
        }
        state = json_extent_add(&framing->json,
                                (struct qres_cell){text + from, *end - from});
        framing->last_break = state == JSON_OPEN ? *end : framing->last_break;
        framing->scanned = *end + 1;
    }
    if (state != JSON_CLOSED) {
        *end = framing->restart != 0 ? framing->restart : framing->last_break;
    }
    return true;
}

/*
 * The offset of the last comma between the objects of an array that is too long
 * for a line; otherwise 0.
 */
static size_t find_array_split(const struct lines *lines, const uint8_t *text,
                               size_t size) {
    struct json_scanner scanner = {0};
    size_t split = 0;

    if (size < LINE_MOST || lines->put_series == NULL ||
        lines->put_raw != NULL) {
        return 0;
    }
    scanner.input = qres_line_unmarked((struct qres_cell){text, LINE_MOST});
    if (json_token_next(&scanner).kind != JSON_TOKEN_ARRAY) {
        return 0;
    }
    while (json_token_value(&scanner).kind == JSON_TOKEN_OBJECT) {
        struct json_token comma = json_token_next(&scanner);

        if (comma.kind != JSON_TOKEN_COMMA) {
            break;
        }
        split = (size_t)(comma.span.text - text);
    }
    return split;
}

/* ---- lines --------------------------------------------------------------- */

/*
 * Finds the size of the first line, without its ending; false if more bytes are
 * needed. With `gives_up` no quote stays open.
 */
static bool find_line(struct lines *lines, uint8_t *text, size_t size,
                      bool gives_up, size_t *end) {
    struct line_framing *framing = &lines->framing;
    enum quoting quoting = QUOTING_OPEN;

    size = size < LINE_MOST ? size : LINE_MOST;
    while (!framing->is_json && quoting == QUOTING_OPEN &&
           framing->breaks < BREAKS_MAX) {
        *end = find_break(framing, text, size);
        if (*end == size) {
            framing->scanned = size;
            if (size < LINE_MOST && (!gives_up || framing->breaks == 0)) {
                return false;
            }
            break;
        }
        framing->is_json =
            framing->breaks == 0 && opens_object(lines, text, *end);
        quoting =
            framing->is_json ? QUOTING_OPEN : quoting_before(lines, text, *end);
        if (quoting == QUOTING_OPEN && lines->come_again &&
            ends_hidden_row(lines, text, *end)) {
            quoting = QUOTING_BROKEN;
        }
        if (quoting == QUOTING_OPEN) {
            framing->first_break =
                framing->breaks++ == 0 ? *end : framing->first_break;
            framing->last_break = *end;
            framing->scanned = *end + 1;
        }
    }
    if (framing->is_json) {
        return find_object_end(framing, text, size, gives_up, end);
    }
    if (quoting != QUOTING_CLOSED && framing->breaks != 0) {
        *end = framing->first_break;
    }
    return true;
}

/* Power loss and copytruncate leave zero bytes in front of a line. */
static bool skip_zeros(const struct lines *lines, size_t *from) {
    const struct qres_buffer *begun = &lines->begun;

    while (*from < begun->size && begun->data[*from] == '\0') {
        ++*from;
    }
    return *from < begun->size;
}

/*
 * What precedes a run of zero bytes within a line has lost its end. The first
 * header row is used all the same, because no other line has the names.
 */
static bool is_fragment(const struct lines *lines, struct qres_cell line) {
    uint8_t separator = qres_line_guess_separator(line);

    return lines->columns != 0 || lines->named.size != 0 ||
           separator == QRES_BLANKS || is_byte_in(line.text[0], "{[") ||
           qres_cell_has(line, '=') ||
           qres_line_classify(line, separator) != QRES_LINE_WORDS;
}

static int parse_line(struct lines *lines, uint8_t *text, size_t size,
                      const char *time) {
    struct qres_buffer line = {text, size, size};
    size_t gap = 0;
    int result = QRES_OK;

    for (size_t at = memchr(text, '\0', size) != NULL ? 0 : size;
         at < size && result == QRES_OK; at++) {
        if (text[at] != '\0' && gap >= GAP_SIZE) {
            line.size = (size_t)(text + at - gap - line.data);
            csv_output_replace_nul(&line, 0);
            lines->is_fragment = is_fragment(lines, qres_buffer_view(&line));
            result = lines_preamble_take(lines, qres_buffer_view(&line), time);
            lines->line_at += line_input_size(
                lines, (struct qres_cell){line.data, line.size + gap});
            line = (struct qres_buffer){text + at, size - at, size - at};
        }
        gap = text[at] == '\0' ? gap + 1 : 0;
    }
    if (gap >= GAP_SIZE) {
        line.size -= gap;
        lines->is_fragment = is_fragment(lines, qres_buffer_view(&line));
    }
    csv_output_replace_nul(&line, 0);
    return result == QRES_OK
               ? lines_preamble_take(lines, qres_buffer_view(&line), time)
               : result;
}

/*
 * Parses the first objects of a long array. The comma after them ends their
 * array, and then begins that of the others at `from`, so offsets stay valid.
 */
static int parse_array_part(struct lines *lines, size_t *from,
                            const char *time) {
    uint8_t *line = lines->begun.data;
    size_t rest = lines->begun.size;
    size_t split = find_array_split(lines, line, rest);
    int result;

    if (split == 0) {
        return QRES_OK;
    }
    lines->framing =
        (struct line_framing){.ends_in_lf = lines->framing.ends_in_lf};
    lines->line_at =
        lines->read - line_input_size(lines, (struct qres_cell){line, rest});
    line[split] = ']';
    result = parse_line(lines, line, split + 1, time);
    line[split] = '[';
    lines->continues_array = true;
    *from = split;
    return result;
}

/* Parses the complete lines in lines->begun and removes them. */
static int parse_lines(struct lines *lines, bool gives_up, const char *time) {
    struct qres_buffer *begun = &lines->begun;
    size_t from = 0;
    size_t size = 0;
    int result;

    if (lines->continues_array && begun->size != 0 && begun->data[0] == ',') {
        begun->data[0] = '['; /* a followed file has been resumed there */
    }
    result = parse_array_part(lines, &from, time);
    while (result == QRES_OK && skip_zeros(lines, &from) &&
           find_line(lines, begun->data + from, begun->size - from, gives_up,
                     &size)) {
        uint8_t *line = begun->data + from;

        lines->framing = (struct line_framing){
            .ends_in_lf = size < LINE_MOST ? line[size] == '\n'
                                           : lines->framing.ends_in_lf};
        lines->line_at =
            lines->read - line_input_size(lines, (struct qres_cell){
                                                     line, begun->size - from});
        from += size + (size < LINE_MOST);
        lines->continues_array = false;
        result = parse_line(lines, line, size, time);
    }
    begun->size = result == QRES_OK ? begun->size - from : 0;
    if (from != 0) {
        memmove(begun->data, begun->data + from, begun->size);
    }
    return result;
}

/* The caller may have dropped the waiting bytes, to read them again. */
static void reset_if_empty(struct lines *lines) {
    if (lines->begun.size == 0) {
        lines->framing =
            (struct line_framing){.ends_in_lf = lines->framing.ends_in_lf};
    }
}

int line_framing_take(struct lines *lines, struct qres_cell text,
                      const char *time) {
    reset_if_empty(lines);
    for (size_t at = 0; at < text.size; at += PIECE_SIZE) {
        struct qres_cell piece = qres_cell_after(text, at);

        piece.size = piece.size < PIECE_SIZE ? piece.size : PIECE_SIZE;
        RETURN_IF_ERROR(csv_output_raw(&lines->begun, piece));
        lines->read += line_input_size(lines, piece);
        lines->input.chunk_read =
            lines->input.chunk.size != 0 ? at + piece.size : 0;
        RETURN_IF_ERROR(parse_lines(lines, false, time));
    }
    return QRES_OK;
}

/* Whether a complete line after the open quote is a row by itself. */
static bool hides_row(const struct lines *lines) {
    struct line_framing framing = lines->framing;
    const uint8_t *text = lines->begun.data;

    for (framing.scanned = framing.first_break + 1;
         framing.scanned < lines->begun.size;) {
        size_t end = find_break(&framing, text, lines->begun.size);
        struct qres_cell line = {text + framing.scanned, end - framing.scanned};

        if (end < lines->begun.size && delimited_is_row(lines, line)) {
            return true;
        }
        framing.scanned = end + 1;
    }
    return false;
}

/* A writer with a block buffer may pause anywhere, also inside a cell. */
int line_framing_tick(struct lines *lines, const char *time) {
    struct line_framing *framing = &lines->framing;
    uint8_t last;

    reset_if_empty(lines);
    if (framing->breaks == 0 || !framing->is_old) {
        framing->is_old = framing->breaks != 0;
        return QRES_OK;
    }
    last = lines->begun.data[lines->begun.size - 1];
    return !lines->come_again && ((!framing->is_json && hides_row(lines)) ||
                                  last == '\n' || last == '\r')
               ? parse_lines(lines, true, time)
               : QRES_OK;
}

int line_framing_end(struct lines *lines, const char *time) {
    int result = QRES_OK;

    reset_if_empty(lines);
    if (lines->begun.size != 0) {
        result = line_framing_take(lines, qres_cell_of("\n"), time);
    }
    if (result == QRES_OK) {
        result = parse_lines(lines, true, time);
    }
    lines->framing.ends_in_lf = false;
    return result;
}
