/*
 * encoding_names.c: the names of character encodings.
 *
 * Module: text/encoding. Spec: spec/table.md 6.1.
 */
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "text_encoding_private.h"

/* In upper case, without punctuation. */
static const struct {
    const char *name;
    uint8_t kind;
} aliases[] = {{"UTF8", ENCODING_UTF8},
               {"UTF8SIG", ENCODING_UTF8},
               {"ASCII", ENCODING_UTF8},
               {"USASCII", ENCODING_UTF8},
               {"WINDOWS1252", ENCODING_WINDOWS_1252},
               {"CP1252", ENCODING_WINDOWS_1252},
               {"1252", ENCODING_WINDOWS_1252},
               {"LATIN1", ENCODING_WINDOWS_1252},
               {"ISO88591", ENCODING_WINDOWS_1252},
               {"SHIFTJIS", ENCODING_SHIFT_JIS},
               {"SJIS", ENCODING_SHIFT_JIS},
               {"CP932", ENCODING_SHIFT_JIS},
               {"MS932", ENCODING_SHIFT_JIS},
               {"WINDOWS31J", ENCODING_SHIFT_JIS},
               {"UTF16", ENCODING_UTF16},
               {"UTF16LE", ENCODING_UTF16LE},
               {"UTF16BE", ENCODING_UTF16BE}};

const char *text_encoding_name(const struct text_encoding *encoding) {
    static const char *const names[] = {"UTF-8",   "Windows-1252", "Shift-JIS",
                                        "",        "UTF-16",       "UTF-16LE",
                                        "UTF-16BE"};

    return encoding->kind == ENCODING_OTHER ? encoding->name
                                            : names[encoding->kind];
}

bool text_encoding_is_legacy(const struct text_encoding *encoding) {
    return encoding->kind != ENCODING_UTF8 && encoding->kind < ENCODING_UTF16;
}

bool text_encoding_parse(struct text_encoding *encoding,
                         struct qres_cell name) {
    struct text_encoding found = {.kind = ENCODING_OTHER, .is_given = true};
    char bare[ENCODING_NAME_SIZE] = "";
    size_t used = 0;

    if (name.size >= ENCODING_NAME_SIZE) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        uint8_t byte = name.text[i];

        byte = byte >= 'a' && byte <= 'z' ? (uint8_t)(byte - 32) : byte;
        if ((byte >= 'A' && byte <= 'Z') || (byte >= '0' && byte <= '9')) {
            bare[used++] = (char)byte;
        } else if (byte != '-' && byte != '_') {
            return false;
        }
        found.name[i] = (char)(byte == '_' ? '-' : byte);
    }
    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++) {
        if (strcmp(bare, aliases[i].name) == 0) {
            found.kind = aliases[i].kind;
            memset(found.name, 0, sizeof found.name);
        }
    }
    if (used != 0) {
        *encoding = found;
    }
    return used != 0;
}

/* Excludes UTF-32, EBCDIC and encodings with shift sequences. */
static bool keeps_ascii(void *table) {
    static const char sample[] = "Az09 ,;|\t\"\\{}+-.:~{\x1b$B!!\r\n";
    struct qres_cell text = {(const uint8_t *)sample, sizeof sample - 1};
    struct qres_buffer out = {0};
    bool is_same = system_iconv_run(table, &text, &out) == QRES_OK &&
                   out.size == sizeof sample - 1 &&
                   memcmp(out.data, sample, out.size) == 0;

    qres_buffer_free(&out);
    return is_same;
}

int text_encoding_choose(struct text_encoding *encoding, const char *name,
                         struct fault *fault) {
    void *table = NULL;
    bool is_usable;

    memset(encoding, 0, sizeof *encoding);
    if (!NATIVE_ONLY(name != NULL)) {
        return QRES_OK;
    }
    if (text_encoding_parse(encoding, qres_cell_of(name))) {
        if (encoding->kind != ENCODING_OTHER) {
            return QRES_OK;
        }
        table = system_iconv_open(encoding, true);
    }
    if (table == NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --encoding value '%.40s': expected utf-8, "
                         "utf-16, windows-1252, shift-jis or another encoding "
                         "of this system, such as cp1251 or gbk",
                         name);
    }
    is_usable = keeps_ascii(table);
    platform_converter_close(table);
    return is_usable ? QRES_OK
                     : fault_set(fault, QRES_E_ARG,
                                 "--encoding %s is not supported because it is "
                                 "incompatible with ASCII; convert the text "
                                 "with `iconv -f %s -t UTF-8`",
                                 name, encoding->name);
}
