/*
 * cell_form.c: what a cell looks like to somebody who reads a table.
 *
 * Module: text/csv. Lists are in lower case, with a space around each word.
 */
#include "text_csv_private.h"

#include <string.h>

#include "native_only.h"

static const char absent_words[] =
    " na n/a n.a. #n/a nan null none nil nodata missing unknown invalid err "
    "error fail failed inf infinity overflow ol #div/0! #value! #ref! "
    "#name? #num! #null! #spill! #calc! #nv #wert! #zahl! #bezug! ";

static const char unit_words[] =
    " c f k v a w m s n g l j h ms us ns min mv uv kv ma ua kw mw wh kwh mwh "
    "va var hz khz mhz pa hpa kpa mpa mbar bar psi mm cm km kg mg ug ml ppm "
    "ppb db dbm deg degc degf degrees lux lx rpm nm volts volt amps watts "
    "celsius kelvin percent pct counts knots "
    "second seconds sec hr mn yr mo dy degt oc ohm ohms ah mah kvar kva kvarh "
    "ft nmi mph kph rh ampere amp watt meters psu ntu dbar ";

static const char type_words[] =
    " ts rn avg smp std tot max tmn tmx sample string str text int integer "
    "int32 int64 long float float32 float64 double number numeric real decimal "
    "bool boolean datetime varchar char object analog digital ";

static const char setting_words[] =
    " model serial firmware version logger operator instrument vendor software "
    "title comment gain offset range scale scaling ratio probe resolution "
    "interval coupling bandwidth minimum maximum average blocksize hresolution "
    "hoffset hunit ";

static const char name_words[] =
    " action address age area batch brand building category channel city class "
    "code color colour comment company component country currency customer "
    "date day department description device direction email error event fault "
    "field file firmware floor gender group host hour id ip job key kind label "
    "language level line location log machine manufacturer material message "
    "mode model month name node note notes operator order origin owner "
    "parameter "
    "person phase phone place plant position priority process product project "
    "quality reason region remark result role room section sensor serial "
    "severity shift site source species state station status street supplier "
    "surname tag target team text time timestamp title topic type unit user "
    "value variable vendor version weather year zone ";

/* Other scripts count as letters. */
static bool is_letter(uint8_t byte) {
    return (uint8_t)((byte | 0x20u) - 'a') < 26 || byte == '_' || byte >= 0x80;
}

bool is_word_in(const char *list, struct qres_cell cell) {
    char word[20] = " ";

    if (cell.size == 0 || cell.size > sizeof word - 3) {
        return false;
    }
    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        if (byte <= ' ') {
            return false;
        }
        word[i + 1] = (char)(byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte);
    }
    word[cell.size + 1] = ' ';
    return strstr(list, word) != NULL;
}

/* Tabs and, from rewrite_spaces.c, what stands for them or for nothing. */
static bool is_space(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '\v' || byte == '\f';
}

static struct qres_cell strip(struct qres_cell cell) {
    while (cell.size != 0 && is_space(cell.text[0])) {
        cell.text++;
        cell.size--;
    }
    while (cell.size != 0 && (is_space(cell.text[cell.size - 1]) ||
                              cell.text[cell.size - 1] == '\r')) {
        cell.size--;
    }
    return cell;
}

struct qres_cell qres_cell_bare(struct qres_cell cell) {
    if (cell.size != 0 && cell.text[0] > '"' &&
        cell.text[cell.size - 1] > '"') {
        return cell;
    }
    cell = strip(cell);
    if (cell.size >= 2 && cell.text[0] == '"' &&
        cell.text[cell.size - 1] == '"') {
        cell.text++;
        cell.size -= 2;
        cell = strip(cell);
    }
    return cell;
}

struct qres_cell qres_cell_bare_name(struct qres_cell name) {
    while (name.size != 0 && (name.text[0] == 0 || is_space(name.text[0]))) {
        name = qres_cell_after(name, 1);
    }
    while (name.size != 0 &&
           (name.text[name.size - 1] == 0 || name.text[name.size - 1] == '\r' ||
            is_space(name.text[name.size - 1]))) {
        name.size--;
    }
    return qres_cell_bare(name);
}

/* A letter that numbers and times have: 1e-5, 2025-06-01T00:00Z. */
static bool is_of_value(struct qres_cell cell, size_t at) {
    const uint8_t *text = cell.text;
    uint8_t letter = text[at] | 0x20u;
    size_t next = at + 1;

    if (at == 0 || (!is_ascii_digit(text[at - 1]) && text[at - 1] != '.')) {
        return false;
    }
    if (next == cell.size) {
        return letter == 'z';
    }
    if (letter == 'e' && (text[next] == '-' || text[next] == '+')) {
        next++;
    }
    return (letter == 'e' || letter == 't') && next < cell.size &&
           is_ascii_digit(text[next]);
}

/* The size of a no-break space between two digits, as in thousands; or 0. */
static size_t digit_space_size(struct qres_cell cell, size_t at) {
    size_t size = cell.text[at] == 0xc2 ? 2 : 3;

    return at != 0 && at + size < cell.size &&
                   is_ascii_digit(cell.text[at - 1]) &&
                   is_ascii_digit(cell.text[at + size]) &&
                   memcmp(cell.text + at,
                          size == 2 ? "\xc2\xa0" : "\xe2\x80\xaf", size) == 0
               ? size
               : 0;
}

/* The usual cell, such as -12.5. */
static bool is_plain_decimal(struct qres_cell cell) {
    size_t at = cell.size;

    if (at == 0 || !is_ascii_digit(cell.text[--at])) {
        return false;
    }
    while (at != 0 && (is_ascii_digit(cell.text[at]) || cell.text[at] == '.')) {
        at--;
    }
    return at == 0 && (is_ascii_digit(cell.text[0]) || cell.text[0] == '-');
}

enum qres_cell_form qres_cell_form_of(struct qres_cell cell) {
    bool digits = false;
    bool letters = false;
    bool joined = false;

    if (NATIVE_ONLY(is_plain_decimal(cell))) {
        return QRES_CELL_NUMBER;
    }
    if (cell.size > 3 && memcmp(cell.text, "\xe2\x88\x92", 3) == 0) {
        cell.text += 3; /* U+2212, the minus sign */
        cell.size -= 3;
    }
    for (size_t i = 0; i < cell.size && !(digits && letters); i++) {
        uint8_t byte = cell.text[i];

        if (is_ascii_digit(byte)) {
            digits = true;
        } else if (byte >= 0x80 && digit_space_size(cell, i) != 0) {
            i += digit_space_size(cell, i) - 1;
        } else if (is_letter(byte)) {
            letters = letters || !is_of_value(cell, i);
        } else if ((byte == ':' || byte == '/' ||
                    (byte == '-' && i + 1 < cell.size)) &&
                   i != 0 && is_ascii_digit(cell.text[i - 1])) {
            joined = true;
        }
    }
    if (!digits) {
        return !letters || is_word_in(absent_words, cell) ? QRES_CELL_EMPTY
                                                          : QRES_CELL_WORD;
    }
    if (letters) {
        return cell.text[0] == '#' && is_word_in(absent_words, cell)
                   ? QRES_CELL_EMPTY
                   : QRES_CELL_MIXED;
    }
    return joined ? QRES_CELL_TIME : QRES_CELL_NUMBER;
}

bool qres_line_has_hash(struct qres_cell line) {
    struct qres_cell first = {line.text, 1};

    if (qres_cell_byte(line, 0) != '#') {
        return false;
    }
    while (qres_cell_byte(line, first.size) > ' ' &&
           !is_byte_in(line.text[first.size], ",;|")) {
        first.size++;
    }
    /* "#N/A means no reading" is a comment after all. */
    return !is_word_in(absent_words, first) ||
           (qres_cell_byte(line, first.size) == ' ' &&
            is_letter(qres_cell_byte(line, first.size + 1)));
}

/* The next letters, the next number, or a mark. */
static uint8_t next_piece(struct qres_cell cell, size_t *at) {
    uint8_t first = cell.text[(*at)++];

    if (is_letter(first)) {
        while (*at < cell.size && is_letter(cell.text[*at])) {
            (*at)++;
        }
        return 'a';
    }
    if (!is_ascii_digit(first)) {
        return first;
    }
    while (*at < cell.size &&
           (is_ascii_digit(cell.text[*at]) ||
            ((cell.text[*at] == '.' || cell.text[*at] == ',') &&
             *at + 1 < cell.size && is_ascii_digit(cell.text[*at + 1])))) {
        (*at)++;
    }
    return '9';
}

bool qres_cell_alike(struct qres_cell a, struct qres_cell b) {
    size_t a_at = 0;
    size_t b_at = 0;

    while (a_at < a.size && b_at < b.size) {
        if (next_piece(a, &a_at) != next_piece(b, &b_at)) {
            return false;
        }
    }
    return a_at == a.size && b_at == b.size;
}

bool qres_cell_is_blank(struct qres_cell cell) {
    return qres_cell_trim(cell, " \t\r\n", "").size == 0;
}

bool qres_cell_is_unit(struct qres_cell cell) {
    uint8_t last;

    if (cell.size == 0) {
        return false;
    }
    last = cell.text[cell.size - 1];
    if ((cell.text[0] == '[' && last == ']') ||
        (cell.text[0] == '(' && last == ')')) {
        return true;
    }
    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        /* 0xc2 begins a degree sign and a micro sign, or a no-break space. */
        if (byte == '%' || byte == '/' || byte == '^' ||
            (byte == 0xc2 && qres_cell_byte(cell, i + 1) != 0xa0)) {
            return true;
        }
    }
    return is_word_in(unit_words, cell) || is_word_in(type_words, cell);
}

bool qres_cell_is_name(struct qres_cell cell) {
    struct qres_cell last = cell;

    for (size_t i = 0; i < cell.size; i++) {
        if (!is_letter(cell.text[i]) || cell.text[i] == '_') {
            last.text = cell.text + i + 1;
            last.size = cell.size - i - 1;
        }
    }
    return is_word_in(name_words, last);
}

bool qres_cell_is_time_name(struct qres_cell cell) {
    return is_word_in(" time timestamp date datetime date_time epoch ts utc ",
                      cell);
}

/* The letters at the start of a cell. */
static struct qres_cell first_word(struct qres_cell cell) {
    size_t size = 0;

    while (size < cell.size && is_letter(cell.text[size]) &&
           cell.text[size] != '_') {
        size++;
    }
    return (struct qres_cell){cell.text, size};
}

bool qres_cell_starts_time_name(struct qres_cell cell) {
    struct qres_cell word = first_word(cell);
    struct qres_cell rest = {cell.text + word.size, cell.size - word.size};

    return is_word_in(" time timestamp date datetime datum zeit zeitstempel "
                      "uhrzeit fecha ",
                      word) &&
           !is_word_in(" zone format base offset step created ",
                       first_word(strip(rest)));
}

/* "DD.MM.YYYY hh:mm" and "-----". */
static bool is_pattern(struct qres_cell cell) {
    size_t doubled = 0;
    size_t marks = 0;

    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        if (byte == 0 || strchr("YMDHSymdhsT.:/- =", byte) == NULL) {
            return false;
        }
        doubled += i != 0 && byte == cell.text[i - 1];
        marks += !is_letter(byte);
    }
    return doubled >= 2 && marks != 0;
}

/* "15s": a width and a type, as in RDB files. */
static bool is_type_code(struct qres_cell cell) {
    size_t digits = 0;

    while (digits < cell.size && is_ascii_digit(cell.text[digits])) {
        digits++;
    }
    return digits != 0 && digits + 1 == cell.size &&
           is_word_in(" s n d ", (struct qres_cell){cell.text + digits, 1});
}

bool qres_cell_describes_column(struct qres_cell cell) {
    struct qres_cell word = first_word(cell);

    if (cell.size == 0 || qres_cell_is_time_name(cell) ||
        is_word_in(absent_words, cell)) {
        return false;
    }
    if (is_pattern(cell) || is_type_code(cell) ||
        is_word_in(unit_words, cell) || is_word_in(type_words, cell) ||
        (cell.size <= 2 && cell.text[0] == 0xb0)) {
        return true;
    }
    /* "Deg C" and "V vs. Ref.", but not "T (C)". */
    if (word.size < cell.size && cell.text[word.size] == ' ' &&
        is_word_in(" deg degrees v mv ", word) &&
        cell.text[cell.size - 1] != ')' && cell.text[cell.size - 1] != ']') {
        return true;
    }
    /* "m/s" and "[kWh]", but not "time/s" or "Temp (%)". */
    return qres_cell_is_unit(cell) &&
           (word.size == 0 || cell.text[0] == 0xc2 ||
            (cell.size <= 10 && word.size < cell.size &&
             strchr("/^", cell.text[word.size]) != NULL &&
             (is_word_in(unit_words, word) ||
              is_word_in(" mol umol rad ", word))));
}

bool qres_cell_is_type(struct qres_cell cell) {
    return is_pattern(cell) || is_type_code(cell) ||
           is_word_in(type_words, cell) ||
           is_word_in(" counter sequence no. n/a ", cell);
}

bool qres_cell_is_unit_label(struct qres_cell cell) {
    size_t from;

    cell.size -= cell.size != 0 && cell.text[cell.size - 1] == ':';
    for (from = cell.size; from != 0 && is_letter(cell.text[from - 1]);) {
        from--;
    }
    return is_word_in(" unit units vunit einheit ",
                      (struct qres_cell){cell.text + from, cell.size - from});
}

size_t qres_cell_column_key_size(struct qres_cell cell) {
    struct qres_cell word = first_word(cell);

    return is_word_in(" name field column col ", word) ? word.size : 0;
}

size_t qres_cell_names_label_size(struct qres_cell cell) {
    struct qres_cell word = first_word(cell);
    size_t size = word.size;

    if (cell.size > 3 && memcmp(cell.text, "~A ", 3) == 0) {
        return 3; /* the Log ASCII Standard of boreholes */
    }
    if (!is_word_in(" fields columns definition variables name names labels ",
                    word)) {
        return 0;
    }
    size += size < cell.size && cell.text[size] == ' ';
    return size < cell.size &&
                   (cell.text[size] == ':' || cell.text[size] == '=')
               ? size + 1
               : 0;
}

bool qres_cell_is_setting(struct qres_cell cell) {
    struct qres_cell word = first_word(cell);

    return is_word_in(setting_words, word) &&
           (word.size == cell.size || (cell.text[word.size] == ' ' &&
                                       is_letter(cell.text[cell.size - 1])));
}

/* After an optional sign and at least one digit; 0 if they are not there. */
static size_t skip_integer(struct qres_cell cell, size_t at, bool is_signed) {
    size_t from;

    at += is_signed && at < cell.size &&
          (cell.text[at] == '+' || cell.text[at] == '-');
    for (from = at; at < cell.size && is_ascii_digit(cell.text[at]);) {
        at++;
    }
    return at != from ? at : 0;
}

size_t qres_cell_decimal_comma(struct qres_cell cell) {
    size_t comma = 0;
    size_t end;

    while (comma < cell.size && cell.text[comma] == ' ') {
        comma++;
    }
    comma = skip_integer(cell, comma, true);
    if (comma == 0 || comma == cell.size || cell.text[comma] != ',') {
        return 0;
    }
    end = skip_integer(cell, comma + 1, false);
    if (end != 0 && end < cell.size && (cell.text[end] | 0x20u) == 'e') {
        end = skip_integer(cell, end + 1, true);
    }
    while (end != 0 && end < cell.size && cell.text[end] == ' ') {
        end++;
    }
    return end == cell.size ? comma : 0;
}
