/*
 * text_encoding.h: character encodings, and conversion to and from UTF-8.
 *
 * Module: text/encoding. Spec: spec/table.md 6.1.
 *
 * Text in an encoding that is compatible with ASCII is stored unchanged and
 * converted when it is read. UTF-16 is stored as UTF-8; see text_layer.h.
 */
#ifndef QRES_TEXT_ENCODING_H
#define QRES_TEXT_ENCODING_H

#include "buffer.h"
#include "fault.h"

#define ENCODING_NAME_SIZE    32
#define ENCODING_WARNING_SIZE 200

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
    bool is_silent;      /* and no warning is due */
    uint64_t invalid;    /* bytes that were not valid in the encoding */
    uint64_t converted;  /* fields that were not ASCII */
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
/*
 * Appends UTF-8 to `out` in a legacy encoding, without applying its layer.
 * Returns QRES_E_DATA, and names the character, if the encoding lacks one.
 */
int text_from_utf8(struct text_converter *converter, struct qres_cell text,
                   struct qres_buffer *out, struct fault *fault);
/* Whether the text converted so far may be wrong, and the warning if so. */
bool text_converter_warning(const struct text_converter *converter,
                            char out[ENCODING_WARNING_SIZE]);
void text_converter_close(struct text_converter *converter);

#endif
