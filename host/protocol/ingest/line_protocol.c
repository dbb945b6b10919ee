/*
 * line_protocol.c: parses InfluxDB line protocol.
 *
 * Module: protocol/ingest. A line is
 *
 *   measurement[,tag=value...] field=value[,field=value...] [timestamp]
 *
 * Escapes follow InfluxDB 1, which the clients are written for: in a name, a
 * backslash escapes a comma, space or equals sign, outside tags also a
 * quote, and is literal otherwise.
 */
#include "protocol_ingest_private.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "c_locale.h"
#include "line_protocol.h"
#include "number_format.h"

#define QUOTED_SIZE_MAX 40 /* bytes of input in an error message */
/* Bounds how far an unbalanced quote makes the scanner look ahead. */
#define MULTI_LINE_COUNT_MAX 64
#define KNOWN_SIZE_PER_KEY   512 /* bytes, on average */
#define OMITTED_SIZE_MIN     384 /* shorter fields are never omitted */
#define EPOCH_DIGITS_MIN     9   /* seconds since 1973 */

enum scan_mode {
    SCAN_EXTENT, /* finds the end of the line, whatever the values are */
    SCAN_SYNTAX, /* also checks the values */
    SCAN_BUILD   /* also fills the builder */
};

enum name_kind { NAME_OF_MEASUREMENT, NAME_IN_TAG, NAME_OF_FIELD };

struct scan {
    const uint8_t *at;
    const uint8_t *end;
    enum scan_mode mode;
    struct series_builder *builder; /* for SCAN_BUILD */
    uint8_t *scratch;               /* for SCAN_BUILD; as long as the line */
    struct fault *fault;            /* or NULL */

    struct qres_cell measurement;
    const uint8_t *tags_end;
    struct qres_cell timestamp;  /* empty if the line has none */
    struct qres_cell last_field; /* its name */
    size_t tag_count;
    size_t field_count;
    unsigned multi_line_count;
    bool has_integer;
    bool has_odd_name; /* of a field, which cannot be compared as it is */
    bool has_known_layout;
};

static bool fail(struct scan *scan, const char *problem, struct qres_cell text,
                 const char *remedy) {
    char quoted[QUOTED_SIZE_MAX + 1] = "";

    if (scan->fault == NULL) {
        return false;
    }
    /* The reason is logged, so it must not contain control characters. */
    for (size_t i = 0; i < text.size && i < QUOTED_SIZE_MAX; i++) {
        quoted[i] = (char)(text.text[i] < ' ' ? '?' : text.text[i]);
    }
    (void)fault_set(scan->fault, QRES_E_DATA, "%s '%s%s'; %s", problem, quoted,
                    text.size > QUOTED_SIZE_MAX ? "..." : "", remedy);
    return false;
}

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static bool is_at_end(const struct scan *scan) {
    return scan->at == scan->end || *scan->at == '\n';
}

static bool skip_byte(struct scan *scan, uint8_t byte) {
    bool is_there = scan->at != scan->end && *scan->at == byte;

    scan->at += is_there;
    return is_there;
}

static void skip_blanks(struct scan *scan) {
    while (scan->at != scan->end && is_blank(*scan->at)) {
        scan->at++;
    }
}

/* ---- numbers ------------------------------------------------------------ */

static inline const uint8_t *add_digits(const uint8_t *at, const uint8_t *end,
                                        uint64_t *sum) {
    for (; at != end && is_ascii_digit(*at); at++) {
        *sum = *sum * 10 + (*at - (unsigned)'0');
    }
    return at;
}

/*
 * Reads a number of up to 15 digits in one pass, or else consumes nothing.
 * These digits and their power of ten are exact doubles, so one division rounds
 * correctly (Clinger 1990), unless it has excess precision.
 */
static inline bool scan_short_number(struct scan *scan,
                                     struct series_value *value) {
    const uint8_t *end = scan->end;
    bool is_negative = scan->at != end && *scan->at == '-';
    const uint8_t *first = scan->at + is_negative;
    uint64_t digits = 0;
    const uint8_t *point = add_digits(first, end, &digits);
    bool is_integer = point != end && *point == 'i';
    bool has_point = point != end && *point == '.';
    const uint8_t *at =
        has_point ? add_digits(point + 1, end, &digits) : point + is_integer;

    if (FLT_EVAL_METHOD != 0 || point == first || at - first > 15 ||
        (at != end && *at != ',' && *at != ' ')) {
        return false;
    }
    scan->at = at;
    value->type = is_integer ? SERIES_INTEGER : SERIES_FLOAT;
    if (is_integer) {
        value->integer = is_negative ? -(int64_t)digits : (int64_t)digits;
        return true;
    }
    value->real = (double)(int64_t)digits;
    if (has_point) {
        value->real /= (double)qres_number_power((unsigned)(at - point - 1));
    }
    value->real = is_negative ? -value->real : value->real;
    return true;
}

static bool read_long_float(struct qres_cell text, double *value) {
    struct c_locale locale;
    bool is_valid;

    c_locale_enter(&locale);
    is_valid = scalar_read_real(text, value);
    c_locale_leave(&locale);
    return is_valid && isfinite(*value) && text.text[0] != '+' &&
           qres_cell_trim(text, "0123456789.eE+-", "").size == 0;
}

static bool read_boolean(struct qres_cell text, int64_t *value) {
    static const char *const words[] = {
        "f", "t", "F", "T", "false", "true", "False", "True", "FALSE", "TRUE"};

    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strlen(words[i]) == text.size &&
            memcmp(words[i], text.text, text.size) == 0) {
            *value = (int64_t)(i % 2);
            return true;
        }
    }
    return false;
}

/* `text` is not empty. */
static bool read_value(struct qres_cell text, struct series_value *value) {
    struct qres_cell digits = {text.text, text.size - 1};

    if (text.text[digits.size] == 'i') {
        value->type = SERIES_INTEGER;
        return scalar_read_signed(digits, &value->integer);
    }
    if (text.text[digits.size] == 'u') {
        value->type = SERIES_UNSIGNED;
        return scalar_read_unsigned(digits, &value->natural);
    }
    if (text.text[0] > '9') {
        value->type = SERIES_BOOLEAN;
        return read_boolean(text, &value->integer);
    }
    value->type = SERIES_FLOAT;
    return read_long_float(text, &value->real);
}

/* ---- tokens ------------------------------------------------------------- */

/* Drops the backslash before each of `escaped`, if a row is being built. */
static struct qres_cell unescape(struct scan *scan, struct qres_cell text,
                                 const char *escaped) {
    uint8_t *out = scan->scratch;
    size_t size = 0;

    if (scan->mode != SCAN_BUILD) {
        return text;
    }
    for (size_t i = 0; i < text.size; i++) {
        i += text.text[i] == '\\' && i + 1 < text.size &&
             text.text[i + 1] != 0 && strchr(escaped, text.text[i + 1]) != NULL;
        out[size++] = text.text[i];
    }
    scan->scratch += size;
    return (struct qres_cell){out, size};
}

/* Reads up to an unescaped comma, space or, after the measurement, `=`. */
static struct qres_cell read_name(struct scan *scan, enum name_kind kind) {
    static const bool is_special[256] = {
        [','] = true, [' '] = true, ['='] = true, ['\\'] = true, ['\n'] = true};
    const uint8_t *at = scan->at;
    struct qres_cell name = {at, 0};
    bool has_escape = false;

    for (; at != scan->end; at++) {
        if (!is_special[*at]) {
            continue;
        }
        if (*at == '\\') {
            has_escape = true;
            at += at + 1 != scan->end &&
                  (at[1] == ',' || at[1] == ' ' || at[1] == '=');
        } else if (*at != '=' || kind != NAME_OF_MEASUREMENT) {
            break;
        }
    }
    name.size = (size_t)(at - name.text);
    scan->has_odd_name |=
        kind == NAME_OF_FIELD && (has_escape || qres_cell_byte(name, 0) < ' ');
    scan->at = at;
    return has_escape
               ? unescape(scan, name, kind == NAME_IN_TAG ? ", =" : ", =\"")
               : name;
}

/* An unquoted value. It ends at a quote, which nothing accepts there. */
static struct qres_cell read_word(struct scan *scan) {
    const uint8_t *at = scan->at;
    struct qres_cell word = {at, 0};

    while (at != scan->end && (*at > ',' || (*at != ',' && *at != '\n' &&
                                             *at != '"' && !is_blank(*at)))) {
        at++;
    }
    word.size = (size_t)(at - word.text);
    scan->at = at;
    return word;
}

/* The opening quote has been read. */
static bool read_string(struct scan *scan, struct qres_cell *text) {
    const uint8_t *at = scan->at;
    bool has_escape = false;
    bool has_break = false;

    for (; at != scan->end && *at != '"'; at++) {
        has_break = has_break || *at == '\n';
        if (*at == '\\' && at + 1 != scan->end && at[1] != '\n') {
            has_escape = true;
            at++;
        }
    }
    *text = (struct qres_cell){scan->at, (size_t)(at - scan->at)};
    scan->multi_line_count += has_break;
    if (at == scan->end || scan->multi_line_count > MULTI_LINE_COUNT_MAX) {
        return fail(scan, "unterminated string", *text,
                    "add the closing quote");
    }
    scan->at = at + 1;
    if (has_escape) {
        *text = unescape(scan, *text, "\"\\");
    }
    return true;
}

/* ---- lines -------------------------------------------------------------- */

static bool scan_tag(struct scan *scan) {
    struct qres_cell name = read_name(scan, NAME_IN_TAG);
    struct qres_cell value = {0};
    struct series_builder *builder = scan->builder;

    if (skip_byte(scan, '=')) {
        value = read_name(scan, NAME_IN_TAG);
    }
    if (name.size == 0 || value.size == 0 || skip_byte(scan, '=')) {
        return fail(scan, "invalid tag", name,
                    "expected NAME=VALUE, with a backslash before each comma, "
                    "space or equals sign in either");
    }
    scan->tag_count++;
    if (scan->mode != SCAN_BUILD) {
        return true;
    }
    QRES_ASSERT(builder != NULL);
    series_builder_tag(builder, name, value);
    return builder->tags.count == scan->tag_count ||
           builder->fault.result != QRES_OK ||
           fail(scan, "duplicate tag", name, "send each tag once");
}

static bool scan_value(struct scan *scan, struct qres_cell name,
                       struct series_value *value) {
    struct qres_cell word;

    if (skip_byte(scan, '"')) {
        value->type = SERIES_STRING;
        return read_string(scan, &value->text);
    }
    word = read_word(scan);
    if (word.size == 0) {
        return fail(scan, "missing value of field", name,
                    "omit a field that has no value");
    }
    return scan->mode == SCAN_EXTENT || read_value(word, value) ||
           fail(scan, "invalid field value", word,
                "expected a finite number, a 64-bit integer with i or "
                "u, true, false or a quoted string");
}

static bool scan_field(struct scan *scan) {
    struct qres_cell name = read_name(scan, NAME_OF_FIELD);
    struct series_value value = {.type = SERIES_STRING};

    if (name.size == 0 || !skip_byte(scan, '=')) {
        return fail(scan, "invalid field", name, "expected NAME=VALUE");
    }
    if (!scan_short_number(scan, &value) && !scan_value(scan, name, &value)) {
        return false;
    }
    scan->last_field = name;
    scan->field_count++;
    scan->has_integer = scan->has_integer || value.type == SERIES_INTEGER ||
                        value.type == SERIES_UNSIGNED;
    if (scan->mode == SCAN_BUILD) {
        series_builder_field(scan->builder, name, value);
    }
    return true;
}

/* Stops at the line feed that ends the line, or at the end of the text. */
static bool scan_line(struct scan *scan) {
    struct qres_cell line = {scan->at, (size_t)(scan->end - scan->at)};

    skip_blanks(scan);
    scan->measurement = read_name(scan, NAME_OF_MEASUREMENT);
    if (scan->measurement.size == 0) {
        return fail(scan, "missing measurement in", line,
                    "begin the line with its name");
    }
    while (skip_byte(scan, ',')) {
        if (!scan_tag(scan)) {
            return false;
        }
    }
    scan->tags_end = scan->at;
    skip_blanks(scan);
    if (is_at_end(scan)) {
        return fail(scan, "missing fields in", line,
                    "expected MEASUREMENT[,TAG=VALUE] FIELD=VALUE [TIMESTAMP]");
    }
    do {
        if (!scan_field(scan)) {
            return false;
        }
    } while (skip_byte(scan, ','));
    if (!is_at_end(scan) && is_blank(*scan->at)) {
        skip_blanks(scan);
        scan->timestamp = read_word(scan);
        skip_blanks(scan);
    }
    return is_at_end(scan) ||
           fail(scan, "unexpected text",
                (struct qres_cell){scan->at, (size_t)(scan->end - scan->at)},
                "separate fields with commas, and quote strings");
}

/* Only if its last quote can be an opening one, or an escaped one. */
static bool may_end_in_string(const uint8_t *line, size_t size) {
    const uint8_t *quote = line + size - 1;

    if (memchr(line, '"', size) == NULL) {
        return false;
    }
    while (*quote != '"') {
        quote--;
    }
    return quote != line && (quote[-1] == '=' || quote[-1] == '\\');
}

/* The size of the first line, which is not a comment, without its line feed. */
static size_t measure_line(struct qres_cell text, size_t first_size) {
    struct scan scan = {.at = text.text, .end = text.text + text.size};
    int64_t time;

    /* A line with an unbalanced quote fails, and ends at its line feed. */
    if (first_size == text.size || !may_end_in_string(text.text, first_size) ||
        !scan_line(&scan) ||
        (scan.timestamp.size != 0 &&
         !scalar_read_signed(scan.timestamp, &time))) {
        return first_size;
    }
    return (size_t)(scan.at - text.text);
}

struct qres_cell line_protocol_next(struct qres_cell *rest) {
    while (rest->size != 0) {
        struct qres_cell line = *rest;
        const uint8_t *feed;
        size_t size;

        if (line.size >= 3 && memcmp(line.text, "\xef\xbb\xbf", 3) == 0) {
            line = (struct qres_cell){line.text + 3, line.size - 3};
        }
        while (line.size != 0 && (is_blank(*line.text) || *line.text == 0)) {
            line = (struct qres_cell){line.text + 1, line.size - 1};
        }
        feed = memchr(line.text, '\n', line.size);
        size = feed == NULL ? line.size : (size_t)(feed - line.text);
        if (size != 0 && *line.text != '#') {
            size = measure_line(line, size);
        }
        rest->text = line.text + size + (size != line.size);
        rest->size = line.size - size - (size != line.size);
        if (size != 0 && *line.text != '#') {
            line.size = size - (line.text[size - 1] == '\r');
            return line;
        }
    }
    return *rest;
}

#define NINE_DIGITS_MIN 100000000

/* Each unit covers the years from 1970 to 2262. */
static int64_t guess_precision_ns(int64_t time) {
    int64_t precision_ns = SERIES_SECOND_NS;

    for (time /= INT64_C(10000000000); time != 0; time /= 1000) {
        precision_ns /= 1000;
    }
    return precision_ns;
}

static bool read_time(struct scan *scan, int64_t precision_ns,
                      int64_t *time_ns) {
    int64_t time;
    int64_t limit;

    if (!scalar_read_signed(scan->timestamp, &time)) {
        return fail(scan, "invalid timestamp", scan->timestamp,
                    "expected a 64-bit integer, and commas between fields");
    }
    if (precision_ns == LINE_PRECISION_UNSTATED && time < NINE_DIGITS_MIN) {
        precision_ns = 1;
    } else if (precision_ns <= 0) {
        precision_ns = guess_precision_ns(time);
    }
    limit = (INT64_MAX - 1) / precision_ns;
    if (time > limit || time < -limit) {
        return fail(scan, "out-of-range timestamp", scan->timestamp,
                    "expected the years 1678 to 2261; check the precision");
    }
    *time_ns = time * precision_ns;
    return true;
}

/* ---- known keys --------------------------------------------------------- */

/* The first three are numbers in line_protocol.texts. */
struct known_prefix {
    uint32_t measurement;
    uint32_t key;
    uint32_t names;       /* of fields; see numbered_layout() */
    uint32_t next;        /* the prefix that followed it last time */
    struct row_memo memo; /* for lines with all these fields and a timestamp */
};

static void forget_prefixes(struct line_protocol *parser) {
    name_table_free(&parser->prefixes);
    name_table_free(&parser->texts);
    ARRAY_FREE(&parser->known);
}

/* Without memory, the next such line is parsed in full again. */
static void remember_prefix(struct line_protocol *parser,
                            struct qres_cell prefix,
                            struct qres_cell measurement,
                            const struct series_row *row) {
    struct name_table *texts = &parser->texts;
    struct qres_buffer names = {0};
    struct known_prefix known = {.names = NAME_NONE};

    if (parser->prefixes.count > parser->known_max ||
        (parser->prefixes.text.size + texts->text.size) / KNOWN_SIZE_PER_KEY >
            parser->known_max) {
        forget_prefixes(parser);
    }
    known.measurement = name_table_add(texts, measurement);
    known.key = name_table_add(texts, row->key);
    if (numbered_layout(row, &names) == QRES_OK) {
        known.names = name_table_add(texts, qres_buffer_view(&names));
    }
    qres_buffer_free(&names);
    if (known.measurement == NAME_NONE || known.key == NAME_NONE ||
        known.names == NAME_NONE ||
        ARRAY_PAD(&parser->known, (size_t)parser->prefixes.count + 1) !=
            QRES_OK) {
        return;
    }
    parser->last_prefix = name_table_add(&parser->prefixes, prefix);
    if (parser->last_prefix != NAME_NONE) {
        parser->known.items[parser->last_prefix] = known;
    }
}

/* Consumes the text through the first unescaped space. */
static uint32_t find_prefix(struct line_protocol *parser, struct scan *scan) {
    struct qres_cell prefix = {scan->at, 0};
    uint32_t unused = 0;
    uint32_t *next = parser->last_prefix < parser->known.count
                         ? &parser->known.items[parser->last_prefix].next
                         : &unused;

    do {
        const uint8_t *space =
            memchr(scan->at, ' ', (size_t)(scan->end - scan->at));

        if (space == NULL || space == prefix.text) {
            return NAME_NONE;
        }
        prefix.size = (size_t)(space - prefix.text);
        scan->at = space + 1;
    } while (prefix.text[prefix.size - 1] == '\\');
    *next = name_table_guess(&parser->prefixes, prefix, *next);
    return *next;
}

/* Reads fields that are among `names`, in that order. Returns their number. */
static size_t read_known_fields(struct scan *scan, struct qres_cell names,
                                struct series_field *fields) {
    size_t count = 0;
    bool is_same = true;

    for (size_t at = 1; at < names.size; at += 2u + names.text[at + 1]) {
        const struct qres_cell name = {names.text + at + 2, names.text[at + 1]};
        struct series_field *field = &fields[count];

        if ((size_t)(scan->end - scan->at) <= name.size ||
            scan->at[name.size] != '=' ||
            memcmp(scan->at, name.text, name.size) != 0) {
            is_same = false;
            continue;
        }
        scan->at += name.size + 1;
        field->name = name;
        if (!scan_short_number(scan, &field->value) &&
            !scan_value(scan, name, &field->value)) {
            return 0;
        }
        count++;
        is_same &= field->value.type == names.text[at];
        if (!skip_byte(scan, ',')) {
            scan->has_known_layout =
                is_same && at + 2 + name.size == names.size;
            return count;
        }
    }
    return 0;
}

/* False if the line has anything new or invalid, or may exceed a limit. */
static bool parse_known(struct line_protocol *parser, struct qres_cell line,
                        struct qres_cell *measurement, struct series_row *row) {
    struct scan scan = {.at = line.text,
                        .end = line.text + line.size,
                        .mode = SCAN_BUILD,
                        .scratch = parser->scratch.data};
    /* The builder once held all of the names, and never shrinks. */
    struct series_field *fields = parser->builder.fields.items;
    struct known_prefix *known;

    parser->last_prefix = find_prefix(parser, &scan);
    if (parser->last_prefix == NAME_NONE ||
        line.size > SERIES_ROW_SIZE_MAX / 2) {
        return false;
    }
    known = &parser->known.items[parser->last_prefix];
    *measurement = name_table_at(&parser->texts, known->measurement);
    *row = (struct series_row){.time_ns = parser->now_ns,
                               .key = name_table_at(&parser->texts, known->key),
                               .is_point = true,
                               .fields = fields};
    row->field_count = read_known_fields(
        &scan, name_table_at(&parser->texts, known->names), fields);
    if (row->field_count == 0 || !skip_byte(&scan, ' ')) {
        return row->field_count != 0 && scan.at == scan.end;
    }
    scan.timestamp = (struct qres_cell){scan.at, (size_t)(scan.end - scan.at)};
    row->has_own_time = true;
    if (parser->uses_arrival ||
        !read_time(&scan, parser->precision_ns, &row->time_ns)) {
        return false;
    }
    parser->memo = scan.has_known_layout ? &known->memo : &parser->unsaved;
    return true;
}

/* ---- any line ----------------------------------------------------------- */

int line_protocol_parse(struct line_protocol *parser, struct qres_cell line,
                        struct qres_cell *measurement, struct series_row *row,
                        struct fault *fault) {
    struct scan scan = {
        .mode = SCAN_BUILD, .builder = &parser->builder, .fault = fault};

    if (line.size == 0) {
        return fault_set(fault, QRES_E_DATA, "the line is empty");
    }
    if (line.size > LINE_PROTOCOL_SIZE_MAX) {
        return fault_set(fault, QRES_E_LIMIT,
                         "a line has %zu bytes; the limit is %d", line.size,
                         LINE_PROTOCOL_SIZE_MAX);
    }
    parser->unsaved = (struct row_memo){0};
    parser->memo = &parser->unsaved;
    parser->scratch.size = 0;
    if (qres_buffer_put(&parser->scratch, NULL, line.size) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (parser->known_max != 0 && parse_known(parser, line, measurement, row)) {
        return QRES_OK;
    }
    scan.at = line.text;
    scan.end = line.text + line.size;
    scan.scratch = parser->scratch.data;
    series_builder_reset(&parser->builder);
    *row = (struct series_row){.time_ns = parser->now_ns, .is_point = true};
    if (!scan_line(&scan)) {
        return QRES_E_DATA;
    }
    if (scan.at != scan.end) {
        return fault_set(fault, QRES_E_DATA, "expected a single line");
    }
    row->has_own_time = scan.timestamp.size != 0 && !parser->uses_arrival;
    if (row->has_own_time &&
        !read_time(&scan, parser->precision_ns, &row->time_ns)) {
        return QRES_E_DATA;
    }
    if (parser->key.size != 0) {
        series_builder_key(&parser->builder, parser->key);
    }
    if (parser->tags_measurement) {
        series_builder_tag(&parser->builder, qres_cell_of("measurement"),
                           scan.measurement);
    }
    *measurement = scan.measurement;
    RETURN_IF_ERROR(series_builder_finish(&parser->builder, row, fault));
    if (parser->known_max != 0 && *scan.tags_end == ' ' && !scan.has_odd_name) {
        line.size = (size_t)(scan.tags_end - line.text);
        remember_prefix(parser, line, *measurement, row);
    }
    return QRES_OK;
}

static bool put_within_limit(struct qres_buffer *line, const uint8_t *start,
                             const uint8_t *end) {
    size_t size = (size_t)(end - start);

    return size <= LINE_PROTOCOL_SIZE_MAX - line->size &&
           qres_buffer_put(line, start, size) == QRES_OK;
}

/* Copies a line that scan_line() has accepted, without its long strings. */
static bool omit_strings(struct qres_cell line, const uint8_t *tags_end,
                         size_t field_size_max, struct qres_buffer *out,
                         struct qres_cell *omitted) {
    struct scan scan = {.at = tags_end, .end = line.text + line.size};
    const uint8_t *separator = (const uint8_t *)" ";
    bool fits;

    out->size = 0;
    *omitted = (struct qres_cell){0};
    fits = put_within_limit(out, line.text, tags_end);
    skip_blanks(&scan);
    do {
        const uint8_t *start = scan.at;

        (void)scan_field(&scan);
        if ((size_t)(scan.at - start) <= field_size_max || scan.at[-1] != '"') {
            fits = fits && put_within_limit(out, separator, separator + 1) &&
                   put_within_limit(out, start, scan.at);
            separator = (const uint8_t *)",";
        } else if (omitted->size == 0) {
            *omitted = scan.last_field;
        }
    } while (fits && skip_byte(&scan, ','));
    return fits && omitted->size != 0 && *separator == ',' &&
           put_within_limit(out, scan.at, scan.end);
}

bool line_protocol_parse_shortened(struct line_protocol *parser,
                                   struct qres_cell line,
                                   struct qres_cell *measurement,
                                   struct series_row *row,
                                   struct qres_cell *omitted) {
    struct scan scan = {.at = line.text, .end = line.text + line.size};

    if (!scan_line(&scan)) {
        return false;
    }
    for (size_t size = SERIES_ROW_SIZE_MAX; size >= OMITTED_SIZE_MIN;
         size /= 2) {
        if (omit_strings(line, scan.tags_end, size, &parser->shortened,
                         omitted) &&
            line_protocol_parse(parser, qres_buffer_view(&parser->shortened),
                                measurement, row,
                                &(struct fault){0}) == QRES_OK) {
            return true;
        }
    }
    return false;
}

/* Not a key=value pair, a number, a timestamp, JSON or a quoted cell. */
static bool is_plausible_name(struct qres_cell name) {
    bool has_letter = false;

    if (strchr("{[\"#", name.text[0]) != NULL) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        uint8_t byte = name.text[i];

        if (byte == '=' && (i == 0 || name.text[i - 1] != '\\')) {
            return false;
        }
        has_letter = has_letter || strchr("0123456789+-.:/TZ", byte) == NULL;
    }
    return has_letter || name.text[0] > '9';
}

bool line_protocol_detect(struct qres_cell line) {
    struct scan scan = {.mode = SCAN_SYNTAX};
    int64_t time;

    if (line.size == 0 || memchr(line.text, '=', line.size) == NULL) {
        return false;
    }
    scan.at = line.text;
    scan.end = line.text + line.size;
    if (!scan_line(&scan) || !is_plausible_name(scan.measurement) ||
        (scan.timestamp.size != 0 &&
         !scalar_read_signed(scan.timestamp, &time))) {
        return false;
    }
    return scan.tag_count != 0 || scan.field_count > 1 || scan.has_integer ||
           (scan.last_field.size == 5 &&
            memcmp(scan.last_field.text, "value", 5) == 0) ||
           scan.timestamp.size >= EPOCH_DIGITS_MIN;
}

void line_protocol_free(struct line_protocol *parser) {
    series_builder_free(&parser->builder);
    qres_buffer_free(&parser->scratch);
    qres_buffer_free(&parser->shortened);
    forget_prefixes(parser);
}
