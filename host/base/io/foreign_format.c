/*
 * foreign_format.c: signatures of other file formats, and advice for each.
 *
 * Module: base/io.
 */
#include "fault.h"
#include "input.h"
#include "native_only.h"
#include "output_name.h"

#include <stdio.h>
#include <string.h>

#define SIGNATURE_SIZE  16
#define ZIP_NAME_OFFSET 30    /* of the first member's name */
#define ZIP_WINDOW_SIZE 16384 /* bytes searched at each end of an archive */

#define UNSUPPORTED " input is not supported; "
#define RUN_CONVERT "convert it with `python -m qres convert IN OUT.qres`"
#define RUN_OFFICE                                                             \
    "save it as .xlsx in a spreadsheet program or with `soffice --convert-to " \
    "xlsx --outdir DIR IN`, then run `python -m qres convert IN.xlsx "         \
    "OUT.qres`"

struct foreign {
    const char *name;
    const char *advice;
    bool mentions_type;
};

static const struct foreign foreign_parquet = {"Parquet", RUN_CONVERT, false};
static const struct foreign foreign_arrow = {"Arrow", RUN_CONVERT, false};
static const struct foreign foreign_xlsx = {"Excel .xlsx", RUN_CONVERT, false};
static const struct foreign foreign_xlsb = {"Excel .xlsb", RUN_OFFICE, false};
static const struct foreign foreign_home_assistant = {
    "SQLite",
    "send it to a recorder with `python -m qres import-home-assistant IN URL`",
    false};
static const struct foreign foreign_ods = {".ods", RUN_OFFICE, false};
static const struct foreign foreign_bzip2 = {"bzip2", RUN_CONVERT, true};
static const struct foreign foreign_package = {
    "zip", "unpack it first with `unzip IN`", true};
static const struct foreign foreign_zip = {"zip", RUN_CONVERT, true};

static const struct {
    const char *magic;
    size_t size;
    struct foreign format;
} signatures[] = {
    {"\3757zXZ", 5, {"xz", RUN_CONVERT, true}},
    {"\x28\xb5\x2f\xfd", 4, {"zstd", RUN_CONVERT, true}},
    {"P*M\x18", 4, {"zstd", RUN_CONVERT, true}}, /* of pzstd */
    {"\x04\x22\x4d\x18", 4, {"lz4", "unpack it first with unlz4", true}},
    {"7z\xbc\xaf\x27\x1c", 6, {"7z", "unpack it first with `7z x`", true}},
    {"ARROW1\0", 8, {"Arrow", RUN_CONVERT, false}},
    {"FEA1\0\0\0", 8, {"Feather", RUN_CONVERT, false}},
    /* A compound file, which an .xlsx file with a password is too. */
    {"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", 8, {"Excel .xls", RUN_OFFICE, false}},
    {"\x89HDF\r\n\x1a\n",
     8,
     {"HDF5", "read it in Python with h5py, and pass the arrays to qres.write",
      false}},
    {"SQLite format 3",
     16,
     {"SQLite",
      "export a table with `sqlite3 -csv -header IN 'select * from TABLE' > "
      "OUT.csv`",
      false}}};

static const char markup_advice[] =
    "HTML or XML named .xls is not read as a table; " RUN_OFFICE;

/* ---- detection ---------------------------------------------------------- */

static bool has_prefix(const uint8_t *bytes, size_t size, const char *prefix) {
    return size >= strlen(prefix) && memcmp(bytes, prefix, strlen(prefix)) == 0;
}

static bool has_bytes(const uint8_t *bytes, size_t size, const char *text) {
    for (size_t i = 0; i < size; i++) {
        if (has_prefix(bytes + i, size - i, text)) {
            return true;
        }
    }
    return false;
}

/* "BZh", a digit, then the first block or the end of an empty stream. */
static bool is_bzip2(const uint8_t *bytes, size_t size) {
    return size >= 10 && memcmp(bytes, "BZh", 3) == 0 &&
           (memcmp(bytes + 4, "1AY&SY", 6) == 0 ||
            memcmp(bytes + 4, "\x17\x72\x45\x38\x50\x90", 6) == 0);
}

/* PAR1 is also a column name, but in Parquet a Thrift field header follows. */
static bool is_parquet(const uint8_t *bytes, size_t size) {
    return size > 4 && memcmp(bytes, "PAR1", 4) == 0 && bytes[4] < ' ' &&
           bytes[4] != '\t' && bytes[4] != '\n' && bytes[4] != '\r';
}

/* A marker, the padded size of the schema, and a FlatBuffers root offset. */
static bool is_arrow_stream(const uint8_t *bytes, size_t size) {
    return size >= 10 && memcmp(bytes, "\xff\xff\xff\xff", 4) == 0 &&
           bytes[4] % 8 == 0 && (bytes[4] | bytes[5] | bytes[6]) != 0 &&
           bytes[7] == 0 && bytes[8] % 4 == 0 && bytes[8] != 0 && bytes[9] == 0;
}

static const struct foreign *match_signature(const uint8_t *bytes,
                                             size_t size) {
    for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++) {
        if (size >= signatures[i].size &&
            memcmp(bytes, signatures[i].magic, signatures[i].size) == 0) {
            return &signatures[i].format;
        }
    }
    return has_prefix(bytes, size, "PK\3\4") ? &foreign_zip
           : is_bzip2(bytes, size)           ? &foreign_bzip2
           : is_parquet(bytes, size)         ? &foreign_parquet
           : is_arrow_stream(bytes, size)    ? &foreign_arrow
                                             : NULL;
}

/* Whether the first member of an archive belongs to an Office document. */
static bool is_office_part(const uint8_t *name, size_t size) {
    static const char *const parts[] = {"[Content_Types].xml", "_rels/",
                                        "docProps/", "customXml/", "xl/"};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (has_prefix(name, size, parts[i])) {
            return true;
        }
    }
    return false;
}

/* The names of the members are in their headers and at the end of the file. */
static const struct foreign *classify_zip(struct input *input) {
    uint8_t bytes[2 * ZIP_WINDOW_SIZE];
    const uint8_t *name = bytes + ZIP_NAME_OFFSET;
    struct fault ignored = {0};
    size_t size = 0;
    size_t more = 0;

    if (input_read(input, bytes, ZIP_WINDOW_SIZE, &size, &ignored) != QRES_OK ||
        size <= ZIP_NAME_OFFSET) {
        return &foreign_zip;
    }
    if (has_prefix(name, size - ZIP_NAME_OFFSET, "mimetype") &&
        has_bytes(bytes, size, "opendocument.spreadsheet")) {
        return &foreign_ods;
    }
    if (!is_office_part(name, size - ZIP_NAME_OFFSET)) {
        return &foreign_zip;
    }
    if (input->can_seek && input->size > size &&
        input_read_at(input, input->size - size, bytes + size, size, &more,
                      &ignored) == QRES_OK) {
        size += more;
    }
    return has_bytes(bytes, size, "xl/workbook.bin") ? &foreign_xlsb
           : has_bytes(bytes, size, "xl/")           ? &foreign_xlsx
                                                     : &foreign_package;
}

/* Of a pipe, fewer bytes are available, and they can be peeked only once. */
static int read_signature(struct input *input, uint8_t *out, size_t *size,
                          struct fault *fault) {
    if (input->can_seek) {
        return input_read_at(input, input->offset, out, SIGNATURE_SIZE, size,
                             fault);
    }
    if (input->held_size == 0) {
        return input_peek(input, out, size, fault);
    }
    memcpy(out, input->held, input->held_size);
    *size = input->held_size;
    return QRES_OK;
}

int foreign_refuse(struct input *input, int code, struct fault *fault) {
    uint8_t first[SIGNATURE_SIZE + INPUT_PEEK_MAX];
    const struct foreign *format;
    size_t size = 0;
    int result = read_signature(input, first, &size, fault);

    format = result == QRES_OK ? match_signature(first, size) : NULL;
    if (format == NULL) {
        return result;
    }
    if (format == &foreign_zip) {
        format = NATIVE_ONLY(input->name != NULL &&
                             path_has_extension(input->name, ".npz"))
                     ? &foreign_package
                     : classify_zip(input);
    }
    if (NATIVE_ONLY(input->name != NULL &&
                    strcmp(format->name, "SQLite") == 0 &&
                    strstr(input->name, "home-assistant") != NULL)) {
        format = &foreign_home_assistant;
    }
    if (NATIVE_ONLY(input->is_unpacked)) {
        return fault_set(fault, code,
                         "the gzip file contains %s data; unpack it first with "
                         "gunzip",
                         format->name);
    }
    return fault_set(fault, code, "%s" UNSUPPORTED "%s%s", format->name,
                     format->advice,
                     format->mentions_type && code == QRES_E_ARG
                         ? ", or use --type for raw samples"
                         : "");
}

void foreign_advise_csv(struct fault *fault) {
    char *place = strstr(fault->reason, " OUT.qres`");

    if (place != NULL && strstr(fault->reason, UNSUPPORTED) != NULL) {
        memcpy(place, " OUT.csv`", sizeof " OUT.csv`");
    }
}

const char *foreign_markup_advice(const struct input *input) {
    uint8_t bytes[64];
    struct fault ignored = {0};
    size_t size = 0;
    size_t at = 0;

    if (!input->can_seek || input->name == NULL ||
        !path_has_extension(input->name, ".xls") ||
        input_read_at(input, 0, bytes, sizeof bytes, &size, &ignored) != 0) {
        return NULL;
    }
    /* Skips a byte order mark, white space and the zero bytes of UTF-16. */
    while (at < size && (bytes[at] <= ' ' || bytes[at] >= 0x80)) {
        at++;
    }
    return at < size && bytes[at] == '<' ? markup_advice : NULL;
}

/* ---- file names in commands --------------------------------------------- */

struct advice_text {
    char *bytes;
    size_t size;
    size_t used; /* may exceed `size` */
};

static void put_advice(struct advice_text *text, const char *bytes,
                       size_t count) {
    if (text->used + count <= text->size) {
        memcpy(text->bytes + text->used, bytes, count);
    }
    text->used += count;
}

static bool is_control_byte(char byte) {
    return (unsigned char)byte < ' ' || byte == 0x7f;
}

/* Puts `size` bytes of a path and an extension as one word of a shell. */
static void put_shell_word(struct advice_text *text, const char *path,
                           size_t size, const char *extension) {
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789_-+./,:@%"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const char quote = platform_shell_quote();
    size_t quotes = strspn(path, plain) < size;

    put_advice(text, &quote, quotes);
    put_advice(text, "./", path[0] == '-' ? 2 : 0);
    for (size_t i = 0; i < size; i++) {
        char escape[16];

        if (is_control_byte(path[i])) {
            (void)snprintf(escape, sizeof escape, "'$'\\x%02x''",
                           (unsigned char)path[i]);
            put_advice(text, escape, strlen(escape));
        } else if (path[i] == quote) {
            put_advice(text, "'\\''", 4);
        } else {
            put_advice(text, path + i, 1);
        }
    }
    put_advice(text, extension, strlen(extension));
    put_advice(text, &quote, quotes);
}

const char *shell_word(const char *path, char out[FOREIGN_ADVICE_SIZE]) {
    struct advice_text text = {.size = FOREIGN_ADVICE_SIZE};

    text.bytes = out;
    put_shell_word(&text, path, strlen(path), "");
    put_advice(&text, "", 1);
    return text.used <= text.size ? out : "PATH";
}

static bool is_advice_word(const char *word, size_t size, const char *wanted) {
    return size == strlen(wanted) && memcmp(word, wanted, size) == 0;
}

static void put_advice_word(struct advice_text *text, const char *word,
                            size_t size, const char *input,
                            const char *output) {
    const char *name = platform_base_name(input);
    const char *dot = strrchr(name, '.');
    size_t stem =
        dot != NULL && dot != name ? (size_t)(dot - input) : strlen(input);

    if (path_has_extension(name, ".csv.zst .csv.xz .csv.bz2 .csv.zip")) {
        stem -= strlen(".csv");
    }
    if (is_advice_word(word, size, "IN")) {
        put_shell_word(text, input, strlen(input), "");
    } else if (is_advice_word(word, size, "IN.xlsx")) {
        put_shell_word(text, input, stem, ".xlsx");
    } else if (is_advice_word(word, size, "DIR")) {
        put_shell_word(text, name != input ? input : ".",
                       name != input ? (size_t)(name - input) : 1, "");
    } else if (is_advice_word(word, size, "OUT.qres") && output != NULL) {
        put_shell_word(text, output, strlen(output), "");
    } else if (is_advice_word(word, size, "OUT.qres")) {
        put_shell_word(text, input, stem,
                       path_has_extension(input, ".qres") ? "-2.qres"
                                                          : ".qres");
    } else if (is_advice_word(word, size, "OUT.csv")) {
        put_shell_word(text, input, stem,
                       path_has_extension(input, ".csv") ? "-2.csv" : ".csv");
    } else {
        put_advice(text, word, size);
    }
}

const char *foreign_name_files(const char *reason, const char *input,
                               const char *output, char *out, size_t size) {
    struct advice_text text = {.size = size};

    text.bytes = out;
    if ((strstr(reason, UNSUPPORTED) == NULL && reason != markup_advice) ||
        !NATIVE_ONLY(input != NULL) || strcmp(input, "standard input") == 0 ||
        strcmp(input, "-") == 0 || strcmp(input, "memory") == 0 ||
        strncmp(input, "/dev/fd/", 8) == 0) {
        return reason;
    }
    for (const char *at = reason; *at != '\0';) {
        size_t count = strcspn(at, " `");

        count += count == 0;
        put_advice_word(&text, at, count, input, output);
        at += count;
    }
    put_advice(&text, "", 1);
    return text.used <= size ? out : reason;
}
