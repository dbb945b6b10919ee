/*
 * forward_words.c: guesses whether a field's first values show its type.
 *
 * Module: replica/forward.
 */
#include "replica_forward_private.h"

#include <string.h>

#define SHORT_SIZE_MAX 40 /* bytes of a text that can stand in for a reading */
#define FOLDED_SIZE    (SHORT_SIZE_MAX + 3)
#define COUNT_OF(list) (sizeof(list) / sizeof *(list))

/*
 * Patterns are searched in the lower-case letters of a text, which are enclosed
 * in bars: "Read error 5" is "|readerror|", and "---" is "||".
 */
static const char *const stand_ins[] = {
    "||",       "|e|",      "|na|",     "|nan|",    "|inf|",    "|infinity|",
    "|nil|",    "|null|",   "|none|",   "|bad|",    "|ol|",     "|ovf|",
    "|over|",   "|under|",  "|err",     "err|",     "error",    "fail",
    "fault|",   "fehler",   "broken",   "defect",   "invalid",  "unknown",
    "unavail",  "notavail", "undef",    "missing",  "nodata",   "novalue",
    "noread",   "nosens",   "nosignal", "notfound", "notready", "offline",
    "disconne", "timeout",  "timedout", "overflow", "overload", "range|",
    "|boot",    "|init",    "starting", "warming",  "warmup",   "calibrat",
    "pending"};
static const char *const quantity_names[] = {
    "temp|",     "tempc|",   "tempf|",       "temperature|", "temperatur|",
    "|hum|",     "|rh|",     "humidity|",    "pressure|",    "voltage|",
    "|current|", "|energy|", "|weight|",     "|distance|",   "|flow|",
    "|co|",      "|lux|",    "illuminance|", "rssi|"};
/* A Boolean with a longer name, such as over_temp, is an alarm. */
static const char *const bare_quantity_names[] = {"|temp|", "|temperature|",
                                                  "|hum|", "|humidity|"};
static const char *const text_names[] = {
    "state|", "status|", "mode|",  "msg|",    "message|", "text|",
    "note|",  "name|",   "event|", "error|",  "|err|",    "fault|",
    "alarm|", "reason|", "unit|",  "version|"};

/* Of a long text, only the end is kept. */
static void fold(struct qres_cell text, char out[FOLDED_SIZE]) {
    size_t size = 0;

    out[size++] = '|';
    for (size_t i = text.size > SHORT_SIZE_MAX ? text.size - SHORT_SIZE_MAX : 0;
         i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte >= 0x80) {
            out[size++] = '?';
        } else if ((uint8_t)((byte | 0x20) - 'a') < 26) {
            out[size++] = (char)(byte | 0x20);
        }
    }
    memcpy(out + size, "|", sizeof "|");
}

static bool matches(struct qres_cell text, const char *const *patterns,
                    size_t count) {
    char folded[FOLDED_SIZE];

    fold(text, folded);
    for (size_t i = 0; i < count; i++) {
        if (strstr(folded, patterns[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* A quoted number, a date or an address is what its device always sends. */
static bool is_made_of_digits(struct qres_cell text) {
    bool has_digit = false;

    for (size_t i = 0; i < text.size; i++) {
        if ((uint8_t)((text.text[i] | 0x20) - 'a') < 26 && !has_digit) {
            return false;
        }
        has_digit |= is_ascii_digit(text.text[i]);
    }
    return has_digit;
}

enum word_evidence forward_words_judge(const struct series_field *field) {
    struct qres_cell text;

    if (field->value.type != SERIES_STRING) {
        return matches(field->name, bare_quantity_names,
                       COUNT_OF(bare_quantity_names))
                   ? WORD_NONE
                   : WORD_STRONG;
    }
    text = field->value.text;
    if (is_made_of_digits(text)) {
        return WORD_WEAK;
    }
    if (matches(field->name, quantity_names, COUNT_OF(quantity_names))) {
        return WORD_NONE;
    }
    if (text.size > SHORT_SIZE_MAX ||
        matches(field->name, text_names, COUNT_OF(text_names))) {
        return WORD_STRONG;
    }
    if (matches(text, stand_ins, COUNT_OF(stand_ins))) {
        return WORD_NONE;
    }
    return qres_cell_has(text, '\n') ? WORD_STRONG : WORD_WEAK;
}
