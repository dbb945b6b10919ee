/*
 * encoding_guess.h: guesses the character encoding of a text.
 *
 * Module: text/encoding.
 */
#ifndef QRES_ENCODING_GUESS_H
#define QRES_ENCODING_GUESS_H

#include "text_encoding.h"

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
/* Whether to warn of reading the surveyed text in `encoding`, and with what. */
bool encoding_survey_warning(const struct encoding_survey *survey,
                             const struct text_encoding *encoding,
                             char out[ENCODING_WARNING_SIZE]);

/*
 * ENCODING_UTF16LE or ENCODING_UTF16BE if the first bytes of a file are UTF-16
 * text, with or without a byte order mark; otherwise ENCODING_UTF8.
 */
enum encoding_kind encoding_guess_utf16(struct qres_cell text);

#endif
