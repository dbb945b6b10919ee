/*
 * number_text.c: reads numbers as people, loggers and spreadsheets write them.
 *
 * Module: text/number.
 */
#include "number_text.h"

#include <string.h>

#include "text_encoding.h"

#define FIGURE_MAX 64 /* bytes; longer cells are no numbers */

#define UNIT_TEXT_SIZE 8 /* the longest unit, "µg/m³", and its terminator */

/* The first is none; "m" is tried after "mm". */
static const char units[][UNIT_TEXT_SIZE] = {
    "",      "%",     "°C",    "°F",    "ºC",    "℃",      "°",      "C",
    "F",     "K",     "V",     "mV",    "kV",    "µV",     "uV",     "A",
    "mA",    "kA",    "µA",    "uA",    "W",     "mW",     "kW",     "MW",
    "GW",    "VA",    "kVA",   "var",   "kvar",  "Wh",     "kWh",    "MWh",
    "GWh",   "Ah",    "mAh",   "J",     "kJ",    "MJ",     "GJ",     "Hz",
    "kHz",   "MHz",   "GHz",   "Pa",    "hPa",   "kPa",    "MPa",    "bar",
    "mbar",  "psi",   "mmHg",  "inHg",  "m",     "mm",     "cm",     "km",
    "µm",    "um",    "nm",    "in",    "ft",    "mi",     "m/s",    "km/h",
    "mph",   "kn",    "kt",    "kts",   "m/s2",  "m/s²",   "g",      "mg",
    "kg",    "µg",    "t",     "lb",    "lbs",   "oz",     "l",      "L",
    "ml",    "mL",    "m3",    "m³",    "l/min", "L/min",  "l/s",    "L/s",
    "l/h",   "m3/h",  "m³/h",  "m3/s",  "m³/s",  "s",      "ms",     "us",
    "µs",    "ns",    "min",   "h",     "d",     "N",      "kN",     "Nm",
    "rpm",   "RPM",   "1/min", "ppm",   "ppb",   "pH",     "dB",     "dBm",
    "dBA",   "lx",    "lux",   "lm",    "W/m2",  "W/m²",   "mm/h",   "B",
    "kB",    "KB",    "MB",    "GB",    "TB",    "KiB",    "MiB",    "GiB",
    "TiB",   "bps",   "kbps",  "Mbps",  "Gbps",  "kbit/s", "Mbit/s", "B/s",
    "kB/s",  "KB/s",  "MB/s",  "GB/s",  "Ω",     "kΩ",     "ohm",    "µS/cm",
    "uS/cm", "mS/cm", "NTU",   "ug/m3", "µg/m3", "ug/m³",  "µg/m³",  "mg/l",
    "mg/L",  "€",     "$",     "£",     "¥"};
#define UNIT_COUNT (sizeof units / sizeof units[0])

const char *qres_number_text_unit(uint8_t unit) {
    return unit < UNIT_COUNT ? units[unit] : "";
}

/* The group of spellings that a unit belongs to, or NULL. */
static const char *find_spellings(uint8_t unit) {
    static const char groups[] =
        "| °C ºC ℃ C | °F F | µV uV | µA uA | µm um | µs us | kn kt kts "
        "| m/s2 m/s² | lb lbs | l L | ml mL | m3 m³ | l/min L/min | l/s L/s "
        "| m3/h m³/h | m3/s m³/s | rpm RPM 1/min | lx lux | W/m2 W/m² | kB KB "
        "| kbps kbit/s | Mbps Mbit/s | kB/s KB/s | Ω ohm | µS/cm uS/cm "
        "| mg/l mg/L | ug/m3 µg/m3 ug/m³ µg/m³ |";
    const char *name = qres_number_text_unit(unit);
    char word[16] = " ";
    const char *found;

    memcpy(word + 1, name, strlen(name) + 1);
    word[strlen(name) + 1] = ' ';
    found = strstr(groups, word);
    return found != NULL ? strchr(found, '|') : NULL;
}

bool qres_number_text_same_unit(uint8_t a, uint8_t b) {
    const char *group = a != b ? find_spellings(a) : NULL;

    return a == b || (group != NULL && group == find_spellings(b));
}

uint8_t qres_number_text_find_unit(const char *name) {
    for (size_t i = 1; i < UNIT_COUNT; i++) {
        if (strcmp(name, units[i]) == 0) {
            return (uint8_t)i;
        }
    }
    return 0;
}

static bool is_space(uint8_t byte) {
    /* CR: of a line that ends in CRLF among others in LF. */
    return byte == ' ' || byte == '\t' || byte == '\r';
}

static struct qres_cell trim(struct qres_cell cell) {
    while (cell.size != 0 && is_space(cell.text[0])) {
        cell.text++;
        cell.size--;
    }
    while (cell.size != 0 && is_space(cell.text[cell.size - 1])) {
        cell.size--;
    }
    return cell;
}

struct qres_cell qres_number_text_bare(struct qres_cell cell) {
    cell = trim(cell);
    if (cell.size >= 2 && cell.text[0] == '"' &&
        cell.text[cell.size - 1] == '"') {
        cell.text++;
        cell.size -= 2;
        cell = trim(cell);
    }
    return cell;
}

struct qres_cell qres_number_text_lead_sign(struct qres_cell cell,
                                            uint8_t room[QRES_SHAPE_CELL_MAX]) {
    struct qres_cell bare = qres_number_text_bare(cell);
    size_t opening = bare.size != 0 && bare.text[0] == '(';

    if (bare.size < 2 || bare.size > QRES_SHAPE_CELL_MAX ||
        bare.text[bare.size - 1] != (opening != 0 ? ')' : '-')) {
        return cell;
    }
    room[0] = '-';
    memcpy(room + 1, bare.text + opening, bare.size - 1 - opening);
    return (struct qres_cell){room, bare.size - opening};
}

/* A unit ends in a digit after its letters only: m3. */
static bool may_have_unit(struct qres_cell cell) {
    return !is_ascii_digit(cell.text[cell.size - 1]) ||
           (cell.size >= 2 && (cell.text[cell.size - 2] | 0x20) == 'm');
}

/* The unit that is spelled like `text`, or 0. */
static uint8_t match_unit(struct qres_cell text) {
    char name[UNIT_TEXT_SIZE] = {0};

    /* Only 1/min begins with a digit. */
    if (is_ascii_digit(text.text[0]) && qres_cell_byte(text, 1) != '/') {
        return 0;
    }
    memcpy(name, text.text, text.size);
    for (size_t i = 1; i < UNIT_COUNT; i++) {
        if (memcmp(name, units[i], sizeof name) == 0) {
            return name[text.size - 1] != '\0' ? (uint8_t)i : 0;
        }
    }
    return 0;
}

/* The longest unit behind a number, or money before it; taken off. */
static uint8_t take_unit(struct qres_cell *cell, bool *tight) {
    size_t longest = 0;
    uint8_t found = 0;

    for (size_t size = may_have_unit(*cell) ? UNIT_TEXT_SIZE - 1 : 0;
         size != 0 && found == 0; size--) {
        uint8_t before =
            size < cell->size ? cell->text[cell->size - size - 1] : 0;

        if (is_ascii_digit(before) || is_space(before) || before == '.') {
            longest = size;
            found = match_unit(qres_cell_after(*cell, cell->size - size));
        }
    }
    if (found != 0) {
        cell->size -= longest;
        *tight = longest == 1 && units[found][0] != '%' &&
                 is_ascii_digit(cell->text[cell->size - 1]);
        *cell = trim(*cell);
        return found;
    }
    for (uint8_t i = UNIT_COUNT - 4;
         i < UNIT_COUNT && (cell->text[0] == '$' || cell->text[0] >= 0x80);
         i++) {
        size_t size = strlen(units[i]);

        if (size < cell->size && memcmp(cell->text, units[i], size) == 0) {
            cell->text += size;
            cell->size -= size;
            *cell = trim(*cell);
            return i;
        }
    }
    return 0;
}

/* A text that is read from left to right, and what it becomes. */
struct pen {
    const uint8_t *at;
    const uint8_t *end;
    char *out;
};

static uint8_t digits(struct pen *pen, bool *lead) {
    const uint8_t *from = pen->at;

    while (pen->at < pen->end && is_ascii_digit(*pen->at)) {
        *pen->out++ = (char)*pen->at++;
    }
    *lead = pen->at - from > 1 && *from == '0';
    return (uint8_t)(pen->at - from);
}

/* The bytes of a mark of thousands: one, or a space or quote of UTF-8. */
static size_t mark_size(const struct pen *pen, bool comma) {
    static const char *const longer[] = {"\xc2\xa0", "\xe2\x80\xaf",
                                         "\xe2\x80\x99"};
    size_t left = (size_t)(pen->end - pen->at);

    if (left != 0 && (*pen->at == (comma ? '.' : ',') || *pen->at == ' ' ||
                      *pen->at == '\'')) {
        return 1;
    }
    for (size_t i = 0;
         left > 2 && *pen->at >= 0x80 && i < sizeof longer / sizeof longer[0];
         i++) {
        size_t size = strlen(longer[i]);

        if (left > size && memcmp(pen->at, longer[i], size) == 0) {
            return size;
        }
    }
    return 0;
}

/* Three digits behind a mark, and no fourth. */
static bool is_group(const struct pen *pen, const uint8_t *mark, size_t size) {
    const uint8_t *digit = pen->at + size;
    size_t left = (size_t)(pen->end - pen->at);

    return left >= size + 3 && memcmp(pen->at, mark, size) == 0 &&
           is_ascii_digit(digit[0]) && is_ascii_digit(digit[1]) &&
           is_ascii_digit(digit[2]) &&
           (left == size + 3 || !is_ascii_digit(digit[3]));
}

/* The digits before the mark, without thousands' marks and zeros in front. */
static void take_whole(struct pen *pen, struct qres_number_text *figure,
                       bool comma) {
    char *from = pen->out;
    char *first = from;
    const uint8_t *mark;
    size_t size;
    bool none;

    figure->whole = digits(pen, &figure->lead);
    mark = pen->at;
    size = mark_size(pen, comma);
    if (size != 0 && figure->whole >= 1 && figure->whole <= 3 && *from != '0') {
        while (is_group(pen, mark, size)) {
            pen->at += size;
            figure->whole = (uint8_t)(figure->whole + digits(pen, &none));
            figure->grouped = true;
            figure->has_other_mark = *mark == (comma ? '.' : ',');
        }
    }
    while (pen->out - first > 1 && *first == '0') {
        first++;
    }
    memmove(from, first, (size_t)(pen->out - first));
    pen->out -= first - from;
    if (figure->whole == 0) {
        *pen->out++ = '0';
    }
}

static void take_decimals(struct pen *pen, struct qres_number_text *figure,
                          bool comma) {
    bool lead;

    if (pen->at == pen->end || *pen->at != (comma ? ',' : '.')) {
        return;
    }
    figure->marked = true;
    pen->at++;
    *pen->out++ = '.';
    figure->decimals = digits(pen, &lead);
    if (figure->decimals == 0) {
        pen->out--;
    } else {
        figure->last = (uint8_t)(pen->at[-1] - '0');
    }
}

static void take_exponent(struct pen *pen, struct qres_number_text *figure) {
    const uint8_t *from = pen->at;
    char *out = pen->out;
    bool lead;
    uint8_t count;

    if (pen->at == pen->end || (*pen->at | 0x20) != 'e') {
        return;
    }
    *pen->out++ = 'e';
    pen->at++;
    figure->scaled = figure->marked;
    if (pen->at < pen->end && (*pen->at == '+' || *pen->at == '-')) {
        figure->scaled = true;
        *pen->out++ = (char)*pen->at++;
    }
    count = digits(pen, &lead);
    figure->exponent = count != 0 && count <= 3;
    if (!figure->exponent) {
        pen->at = from;
        pen->out = out;
    }
}

/* inf, -Infinity, 1.#INF: 1e999 is read as that, and is JSON. */
static bool take_infinity(struct qres_cell cell,
                          struct qres_number_text *figure, char *out) {
    static const char *const words[] = {"inf", "infinity", "1.#inf"};
    char text[12];
    bool minus = cell.size != 0 && cell.text[0] == '-';

    if (cell.size != 0 && (minus || cell.text[0] == '+')) {
        cell.text++;
        cell.size--;
    }
    if (cell.size < 3 || cell.size >= sizeof text) {
        return false;
    }
    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        text[i] = (char)(byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte);
    }
    text[cell.size] = '\0';
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(text, words[i]) == 0) {
            figure->infinite = true;
            memcpy(out, minus ? "-1e999" : "1e999", minus ? 7 : 6);
            return true;
        }
    }
    return false;
}

/* The ASCII form of U+2212 or of a full-width sign, mark or digit; else 0. */
static uint8_t narrow_form(const uint8_t *text, size_t size) {
    if (size < 3 || text[0] < 0xe2) {
        return 0;
    }
    if (memcmp(text, "\xe2\x88\x92", 3) == 0) {
        return '-';
    }
    /* U+FF0B to U+FF19 */
    return text[0] == 0xef && text[1] == 0xbc && text[2] >= 0x8b &&
                   text[2] <= 0x99
               ? (uint8_t)(text[2] - 0x60)
               : 0;
}

static struct qres_cell to_narrow(struct qres_cell cell,
                                  uint8_t out[FIGURE_MAX]) {
    size_t size = 0;

    for (size_t i = 0; i < cell.size; i++) {
        uint8_t narrow = narrow_form(cell.text + i, cell.size - i);

        out[size++] = narrow != 0 ? narrow : cell.text[i];
        i += narrow != 0 ? 2 : 0;
    }
    return (struct qres_cell){out, size};
}

static void take_sign(struct pen *pen, struct qres_number_text *figure) {
    if (!figure->sign && pen->at < pen->end &&
        (*pen->at == '-' || *pen->at == '+')) {
        figure->sign = true;
        if (*pen->at++ == '-') {
            *pen->out++ = '-';
        }
    }
}

/* The sign may precede or follow a currency symbol: -$5, $-5. */
static void take_frame(struct pen *pen, struct qres_number_text *figure) {
    struct qres_cell rest;

    take_sign(pen, figure);
    rest = (struct qres_cell){pen->at, (size_t)(pen->end - pen->at)};
    if (rest.size != 0 &&
        (!is_ascii_digit(rest.text[0]) || may_have_unit(rest))) {
        figure->unit = take_unit(&rest, &figure->tight);
        pen->at = rest.text;
        pen->end = rest.text + rest.size;
        take_sign(pen, figure);
    }
}

bool qres_number_text_read(struct qres_number_text *figure,
                           struct qres_cell cell, bool comma,
                           char out[QRES_SHAPE_CELL_MAX]) {
    uint8_t narrow[FIGURE_MAX];
    uint8_t converted[NUMBER_SYMBOLS_BOUND(FIGURE_MAX)];
    size_t ascii = 0;
    struct pen pen;

    memset(figure, 0, sizeof *figure);
    cell = qres_number_text_bare(cell);
    /* The colon spares timestamps the search for a unit. */
    if (cell.size == 0 || cell.size > FIGURE_MAX ||
        (cell.size > 8 && memchr(cell.text, ':', cell.size) != NULL)) {
        return false;
    }
    while (ascii < cell.size && cell.text[ascii] < 0x80) {
        ascii++;
    }
    if (ascii != cell.size) {
        cell = number_symbols_to_utf8(to_narrow(cell, narrow), converted);
    }
    if (!is_ascii_digit(cell.text[cell.size - 1]) &&
        take_infinity(cell, figure, out)) {
        return true;
    }
    if ((uint8_t)((cell.text[0] | 0x20) - 'a') < 26) {
        return false; /* spares names the search for a unit */
    }
    pen = (struct pen){cell.text, cell.text + cell.size, out};
    take_frame(&pen, figure);
    take_whole(&pen, figure, comma);
    take_decimals(&pen, figure, comma);
    if (figure->whole + figure->decimals == 0) {
        return false;
    }
    take_exponent(&pen, figure);
    figure->tight = figure->tight && figure->decimals == 0;
    *pen.out = '\0';
    /* The mark in 1.850e-04 never separates thousands. */
    return pen.at == pen.end &&
           !(figure->exponent && figure->has_other_mark && !figure->marked);
}
