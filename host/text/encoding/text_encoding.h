/*
 * text_encoding.h: detects and converts character encodings.
 *
 * Module: text/encoding. Conversions for compression are reversible, so that
 * the original bytes can be restored.
 */
#ifndef QRES_HOST_TEXT_ENCODING_H
#define QRES_HOST_TEXT_ENCODING_H

#include <stdbool.h>

#include "base_collections.h"

struct fault;
struct input;

/* ==== Text encoding (text_encoding.c) ===================================== */

/*
 * Character encodings, and conversion to and from UTF-8. Spec: spec/table.md
 * 6.1.
 *
 * Text in an encoding that is compatible with ASCII is stored unchanged and
 * converted when it is read. UTF-16 is stored as UTF-8; see "Text layer".
 */

#define ENCODING_NAME_SIZE    32
#define ENCODING_PROBLEM_SIZE 128

enum encoding_kind {
    ENCODING_UTF8,
    ENCODING_WINDOWS_1252,
    ENCODING_SHIFT_JIS, /* with Microsoft's extensions: code page 932 */
    ENCODING_OTHER,     /* any that iconv(3) knows by `name` */
    ENCODING_UTF16,     /* as an option only: the text tells the byte order */
    ENCODING_UTF16LE,
    ENCODING_UTF16BE
};

/* Zeroed: UTF-8, as far as is known. */
struct text_encoding {
    uint8_t kind;
    uint8_t layer;    /* enum text_layer that the stored text went through */
    bool is_given;    /* by the user; otherwise it was guessed */
    bool is_doubtful; /* guessed, but the text is implausible in it */
    char name[ENCODING_NAME_SIZE]; /* of ENCODING_OTHER */
};

/*
 * Parses the value of --encoding; NULL gives a zeroed encoding. Returns
 * QRES_E_ARG if it is unknown to this system or not compatible with ASCII.
 */
int text_encoding_choose(struct text_encoding *encoding, const char *name,
                         struct fault *fault);
/* The same for a stored name, which this system need not be able to convert. */
bool text_encoding_parse(struct text_encoding *encoding, struct qres_cell name);
/* "UTF-8", "Windows-1252" and so on; may point into `encoding`. */
const char *text_encoding_name(const struct text_encoding *encoding);
/* Whether the stored text is in neither UTF-8 nor a form of it. */
bool text_encoding_is_legacy(const struct text_encoding *encoding);

/* The number of bytes before the first one above 0x7f. */
size_t text_ascii_size(struct qres_cell text);
bool text_is_utf8(struct qres_cell text);
/*
 * The size of the first field: the bytes before a line ending, a quote or one
 * of `,`, `;` and tab. No supported encoding has these inside a character.
 */
size_t text_field_size(struct qres_cell text);
/* The size up to and including the last such byte; 0 if there is none. */
size_t text_complete_size(struct qres_cell text);

/* The caller zeroes it and sets `encoding`. Not thread-safe. */
struct text_converter {
    struct text_encoding encoding;
    bool keeps_invalid;  /* invalid bytes are copied instead of replaced */
    bool is_silent;      /* and they are not suspect */
    bool is_suspect;     /* some text may be wrong; the caller clears this */
    uint64_t invalid;    /* bytes that were not valid in the encoding */
    bool is_unsupported; /* iconv lacks the encoding: all bytes are invalid */
    void *tables[2];     /* iconv_t to and from UTF-8, opened on demand */
    struct qres_buffer scratch;
};

/*
 * Appends stored text, which consists of complete characters, to `out` as
 * UTF-8. An invalid byte is counted and becomes U+FFFD or, if UTF-8 was only
 * guessed, its character in Windows-1252. If the encoding was guessed, fields
 * that are evidently UTF-8 are copied. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int text_to_utf8(struct text_converter *converter,
                                 struct qres_cell text,
                                 struct qres_buffer *out);
/* Why suspect text may be wrong, and the remedy. Follows "the text ". */
void text_converter_problem(const struct text_converter *converter,
                            char out[ENCODING_PROBLEM_SIZE]);
void text_converter_close(struct text_converter *converter);

/* ==== Encoding guess (encoding_guess.c) =================================== */

/* Guesses the character encoding of a text. */

/* Counts of the fields that are not ASCII; zeroed: none. */
struct encoding_survey {
    uint64_t utf8;         /* valid UTF-8 */
    uint64_t legacy;       /* all others, of which: */
    uint64_t not_western;  /* implausible in Windows-1252 */
    uint64_t japanese;     /* typical of Shift-JIS */
    uint64_t either;       /* those of them that are also plausibly Western */
    uint64_t katakana;     /* half-width katakana, which GBK also resembles */
    uint64_t rare_kanji;   /* valid Shift-JIS, but improbable */
    uint64_t not_japanese; /* invalid in Shift-JIS */
    bool has_bom;          /* of UTF-8 */
};

/* Adds a text that consists of complete fields. Fast for ASCII. */
void encoding_survey_add(struct encoding_survey *survey, struct qres_cell text);
/* Whether more text is unlikely to change the guess. */
bool encoding_survey_is_enough(const struct encoding_survey *survey);
/* UTF-8, Windows-1252 or Shift-JIS. */
struct text_encoding encoding_guess(const struct encoding_survey *survey);

/*
 * ENCODING_UTF16LE or ENCODING_UTF16BE if the first bytes of a file are UTF-16
 * text, with or without a byte order mark; otherwise ENCODING_UTF8.
 */
enum encoding_kind encoding_guess_utf16(struct qres_cell text);

/* ==== Number symbols (number_symbols.c) =================================== */

/*
 * Units and separators of numbers in legacy encodings. Next to digits these
 * bytes have only one plausible reading, so the types of columns do not depend
 * on the table's encoding.
 */

#define NUMBER_SYMBOLS_BOUND(size) (3 * (size))

/*
 * Returns the cell in UTF-8, in `room` [NUMBER_SYMBOLS_BOUND(cell.size)], if
 * all its bytes beyond ASCII are such symbols in Windows-1252 or Shift-JIS.
 * Returns any other cell, including all of UTF-8, unchanged.
 */
struct qres_cell number_symbols_to_utf8(struct qres_cell cell, uint8_t *room);

/* ==== Recoded input (recoded_input.c) ===================================== */

/* An input that is converted to another encoding when read. */

enum recoding_goal {
    /* Applies only the layer `to.layer`, so that the input can be restored. */
    RECODING_EXACT,
    /*
     * Converts to `to`. Text whose encoding is doubtful keeps its bytes. If
     * `to` lacks a character, reading fails with QRES_E_DATA.
     */
    RECODING_CONVERT,
    /* Converts only UTF-8, and leaves lines with such a character unchanged. */
    RECODING_LENIENT
};

struct recoding {
    enum recoding_goal goal;
    struct text_encoding from; /* zeroed: guessed when needed */
    struct text_encoding to;
};

/*
 * Replaces `input` by its converted text, which input_close() releases.
 * `before` has the bytes that were already read from it, from its start. The
 * size of an input that can seek is exact only for RECODING_EXACT.
 */
int input_recode(struct input *input, struct qres_cell before,
                 const struct recoding *how, struct fault *fault);
/* The original bytes that were read; `otherwise` if it is not recoded. */
uint64_t recoded_original_size(const struct input *input, uint64_t otherwise);
/* The name of the encoding that text was converted from so far, or NULL. */
const char *recoded_from(const struct input *input,
                         char name[ENCODING_NAME_SIZE]);

/*
 * Sets the kind and layer of `encoding`, which is zeroed or the user's choice,
 * if the first bytes of a file are UTF-16. Returns QRES_E_ARG if they have
 * the other byte order than the choice.
 */
int text_encoding_find_utf16(struct text_encoding *encoding,
                             struct qres_cell first, struct fault *fault);

/* ==== Text layer (text_layer.c) =========================================== */

/*
 * Reversible conversions that make delimiters unambiguous. Spec: spec/table.md
 * 8.9.
 *
 * The table parser expects that an ASCII byte is an ASCII character. A layer
 * establishes this for any bytes, and needs no conversion table.
 */

/* The values are part of the format. */
enum text_layer {
    TEXT_LAYER_NONE,
    TEXT_LAYER_UTF16LE, /* stored as UTF-8 */
    TEXT_LAYER_UTF16BE,
    TEXT_LAYER_SHIFT_JIS,  /* `\` and `|` are replaced in second bytes */
    TEXT_LAYER_DOUBLE_BYTE /* the same for GBK and Big5 */
};
#define TEXT_LAYER_COUNT 5

/* For one direction. The caller zeroes it and sets `kind`. */
struct text_layer_state {
    uint8_t kind;
    bool is_second; /* the next byte is the second of a character */
    uint8_t held_size;
    uint8_t held[4]; /* an incomplete character */
};

/*
 * Append the next piece of a text to `out`: in its stored form, and in its
 * original form again. Pieces may end anywhere. Return 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int text_layer_apply(struct text_layer_state *layer,
                                     struct qres_cell text, bool is_last,
                                     struct qres_buffer *out);
QRES_MUST_CHECK int text_layer_remove(struct text_layer_state *layer,
                                      struct qres_cell text, bool is_last,
                                      struct qres_buffer *out);

/* Whether stored UTF-16 ends in half of a code unit. */
bool text_layer_ends_odd(struct qres_cell text);

#endif
