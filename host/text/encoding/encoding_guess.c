/*
 * encoding_guess.c: guesses the character encoding of a text.
 *
 * Module: text/encoding. Tables have few words, so the guess rests on the
 * structure of single fields instead of on the statistics of a language.
 */
#include "text_encoding.h"

#include <string.h>

#define FIELDS_ENOUGH 32

static bool is_lower(uint8_t byte) {
    return byte >= 'a' && byte <= 'z';
}

static bool is_letter(uint8_t byte) {
    return is_lower(byte | 0x20);
}

/* ---- Windows-1252 ------------------------------------------------------- */

static bool is_accented(uint8_t byte) {
    return (byte >= 0xc0 && byte != 0xd7 && byte != 0xf7) ||
           is_byte_in(byte, "\x8a\x8c\x8e\x9a\x9c\x9e");
}

/* A run of bytes above 0x7f, between the bytes `before` and `next`. */
static bool is_western_run(struct qres_cell run, uint8_t before, uint8_t next) {
    static const char unusual[] = "\x81\x83\x86\x87\x88\x8b\x8d\x8f\x90\x98\x9b"
                                  "\x9d\x9f\xa4\xa6\xa8\xac\xaf\xb6\xb8\xff";
    size_t letters = 0;
    size_t common = 0;

    for (size_t i = 0; i < run.size; i++) {
        /* Unlike Polish ś, which has the same byte, œ precedes few letters. */
        if (is_byte_in(run.text[i], unusual) ||
            (run.text[i] == 0x9c && !is_byte_in(next, "dilnsu"))) {
            return false;
        }
        letters += is_accented(run.text[i]);
        /* The no-break space, and the letters that come in clusters. */
        common +=
            is_byte_in(run.text[i], "\xa0\xc4\xc5\xd6\xdc\xdf\xe4\xe9\xf6\xfc");
    }
    if (is_letter(before) && is_lower(next) && before != 'm' && letters == 0) {
        /* Inside a word, these symbols are letters of Central Europe or DOS. */
        return !is_byte_in(run.text[0],
                           "\x82\x84\x94\xa1\xa2\xa3\xa5\xb1\xb3\xb9\xbe\xbf");
    }
    if (is_letter(before) || is_letter(next)) {
        return run.size - common <= 2;
    }
    if (is_ascii_digit(before) && is_ascii_digit(next) && letters != 0) {
        return false;
    }
    return run.size == 1 || run.size - common <= (letters == 0 ? 2u : 0u);
}

static bool is_western(struct qres_cell field) {
    for (size_t at = 0; at < field.size; at++) {
        size_t from = at;

        while (qres_cell_byte(field, at) >= 0x80) {
            at++;
        }
        if (at != from &&
            !is_western_run((struct qres_cell){field.text + from, at - from},
                            qres_cell_byte(field, from - 1),
                            qres_cell_byte(field, at))) {
            return false;
        }
    }
    return true;
}

/* ---- Shift-JIS ---------------------------------------------------------- */

/* In ascending order of precedence. */
enum reading {
    READING_NEUTRAL,
    READING_KATAKANA,
    READING_RARE,
    READING_JAPANESE,
    READING_INVALID
};

static bool is_katakana(uint8_t byte) {
    return byte >= 0xa1 && byte <= 0xdf;
}

/* A run of half-width katakana. One or two are more often ° or µ. */
static enum reading read_katakana(struct qres_cell run) {
    bool is_voiced = false;
    bool has_low = false; /* c0 to df are capitals in most other encodings */

    for (size_t i = 0; i < run.size; i++) {
        uint8_t byte = run.text[i];
        uint8_t before = qres_cell_byte(run, i - 1);
        bool is_ha_row = before >= 0xca && before <= 0xce;
        bool takes_mark =
            is_ha_row || before == 0xb3 || (before >= 0xb6 && before <= 0xc4);

        if ((byte == 0xde && !takes_mark) || (byte == 0xdf && !is_ha_row)) {
            return READING_RARE;
        }
        is_voiced = is_voiced || byte >= 0xde;
        has_low = has_low || byte < 0xc0;
    }
    if (run.size < 3 || !(has_low || is_voiced)) {
        return READING_NEUTRAL;
    }
    /* Chinese and Korean characters have two bytes each. */
    return is_voiced || run.size % 2 != 0 ? READING_JAPANESE : READING_KATAKANA;
}

/* The character of two bytes at `at`; `in_word`: it follows an ASCII letter. */
static enum reading read_pair(struct qres_cell field, size_t at, bool in_word) {
    uint8_t first = field.text[at];
    uint8_t second = qres_cell_byte(field, at + 1);

    /*
     * A second byte 7f or ff may come from a layer; see "Text layer" in
     * text_encoding.h.
     */
    if (second < 0x40 || second == 0xfd || second == 0xfe || first > 0xfc ||
        is_byte_in(first, "\x80\x85\x86\xa0\xeb\xec") ||
        (first >= 0xef && first <= 0xf9)) {
        return READING_INVALID;
    }
    if (first > 0x98) {
        return READING_RARE;
    }
    /* In Windows-1252 this is a unit such as [‰] or [–]. */
    if ((second == ']' || second == '}') && is_byte_in(first, "\x89\x96\x97")) {
        return READING_NEUTRAL;
    }
    /* In Windows-1252 these are words such as l’eau and Škoda. */
    return is_letter(second) &&
                   (in_word || is_lower(qres_cell_byte(field, at + 2)))
               ? READING_NEUTRAL
               : READING_JAPANESE;
}

static enum reading read_shift_jis(struct qres_cell field) {
    enum reading best = READING_NEUTRAL;
    bool in_word = false;

    for (size_t at = 0; at < field.size;) {
        uint8_t byte = field.text[at];
        enum reading reading = READING_NEUTRAL;
        size_t size = 1;

        if (is_katakana(byte)) {
            while (is_katakana(qres_cell_byte(field, at + size))) {
                size++;
            }
            reading = read_katakana((struct qres_cell){field.text + at, size});
        } else if (byte >= 0x80) {
            reading = read_pair(field, at, in_word);
            size = 2;
        }
        best = reading > best ? reading : best;
        in_word = is_letter(byte);
        at += size;
    }
    return best;
}

/* ---- the survey --------------------------------------------------------- */

static void add_field(struct encoding_survey *survey, struct qres_cell field) {
    enum reading reading;
    bool may_be_western;

    if (text_is_utf8(field)) {
        survey->utf8++;
        return;
    }
    reading = read_shift_jis(field);
    may_be_western = is_western(field);
    survey->legacy++;
    survey->not_western += !may_be_western;
    survey->japanese += reading == READING_JAPANESE;
    survey->either += reading == READING_JAPANESE && may_be_western &&
                      !qres_cell_has(field, '\\');
    survey->katakana += reading == READING_KATAKANA;
    survey->rare_kanji += reading == READING_RARE;
    survey->not_japanese += reading == READING_INVALID;
}

void encoding_survey_add(struct encoding_survey *survey,
                         struct qres_cell text) {
    if (survey->utf8 + survey->legacy == 0 && text.size >= 3 &&
        memcmp(text.text, "\xef\xbb\xbf", 3) == 0) {
        survey->has_bom = true;
    }
    for (size_t ascii = text_ascii_size(text); ascii != text.size;
         ascii = text_ascii_size(text)) {
        size_t from = text_complete_size((struct qres_cell){text.text, ascii});
        struct qres_cell field = {text.text + from, text.size - from};

        field.size = text_field_size(field);
        add_field(survey, field);
        text.text += from + field.size;
        text.size -= from + field.size;
    }
}

bool encoding_survey_is_enough(const struct encoding_survey *survey) {
    return survey->has_bom || survey->utf8 + survey->legacy >= FIELDS_ENOUGH;
}

struct text_encoding encoding_guess(const struct encoding_survey *survey) {
    struct text_encoding guess = {.kind = ENCODING_UTF8};
    uint64_t japanese = survey->japanese + survey->katakana;
    bool is_odd = 5 * survey->not_western >= survey->legacy;

    if (survey->has_bom || survey->legacy == 0 ||
        survey->utf8 > survey->legacy) {
        return guess;
    }
    if (japanese > survey->rare_kanji / 2 &&
        japanese > 4 * survey->not_japanese) {
        /* ‰V and 年 are each a symbol and a letter, or one kanji. Other
         * fields, such as °C, then decide. */
        if (survey->not_western == 0 && japanese < survey->legacy &&
            japanese == survey->either) {
            return (struct text_encoding){.kind = ENCODING_WINDOWS_1252};
        }
        guess.kind = ENCODING_SHIFT_JIS;
        guess.is_doubtful = japanese == survey->either ||
                            survey->japanese <= survey->rare_kanji / 2 ||
                            4 * survey->japanese < survey->katakana;
    } else if (survey->utf8 != survey->legacy &&
               (!is_odd || 8 * survey->utf8 < survey->legacy)) {
        guess.kind = ENCODING_WINDOWS_1252;
        guess.is_doubtful = is_odd;
    }
    return guess;
}

/* ---- UTF-16 ------------------------------------------------------------- */

/* Small 16-bit samples also have zero high bytes, but lack lines of digits. */
static bool is_utf16(struct qres_cell text, bool is_big) {
    size_t count = text.size / 2;
    size_t ascii = 0;
    size_t controls = 0;
    size_t digits = 0;
    size_t lines = 0;
    bool has_bom =
        count != 0 && text.text[!is_big] == 0xfe && text.text[is_big] == 0xff;

    for (size_t i = 0; i < count; i++) {
        uint8_t low = text.text[2 * i + is_big];

        if (text.text[2 * i + !is_big] != 0) {
            continue;
        }
        /* A logger that lost power leaves zeros after its last line. */
        controls +=
            low < ' ' && !is_byte_in(low, "\t\r\n") && (low != 0 || !lines);
        ascii += low < 0x80;
        digits += is_ascii_digit(low) || is_byte_in(low, ",;");
        lines += low == '\n' || low == '\r';
    }
    if (has_bom) {
        return 50 * controls <= count && 8 * ascii + 8 >= count;
    }
    return 1000 * controls <= count && 3 * ascii >= count && digits != 0 &&
           lines != 0 && 2 * lines < count;
}

enum encoding_kind encoding_guess_utf16(struct qres_cell text) {
    if (text.size < 2 ||
        (text.text[0] < 0xfe && memchr(text.text, 0, text.size) == NULL)) {
        return ENCODING_UTF8;
    }
    /* Read in the wrong order, ASCII has no zero high bytes. */
    return is_utf16(text, false)  ? ENCODING_UTF16LE
           : is_utf16(text, true) ? ENCODING_UTF16BE
                                  : ENCODING_UTF8;
}
