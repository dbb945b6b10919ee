/*
 * array.c: types and rows of arrays, and the header of NumPy files.
 *
 * Module: text/codec. Spec: spec/table.md 5.
 */
#include "sample_array.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"

#define MAGIC_SIZE        6
#define WRITTEN_HEAD_SIZE 128 /* 67 to 98 bytes, padded to a multiple of 64 */

static const uint8_t magic[MAGIC_SIZE] = {0x93, 'N', 'U', 'M', 'P', 'Y'};

static const char *const npy_names[QRES_TYPE_COUNT] = {
    [QRES_TYPE_I8] = "|i1",  [QRES_TYPE_I16] = "<i2", [QRES_TYPE_I32] = "<i4",
    [QRES_TYPE_I64] = "<i8", [QRES_TYPE_U8] = "|u1",  [QRES_TYPE_U16] = "<u2",
    [QRES_TYPE_U32] = "<u4", [QRES_TYPE_U64] = "<u8", [QRES_TYPE_F32] = "<f4",
    [QRES_TYPE_F64] = "<f8", [QRES_TYPE_BYTES] = ""};

size_t qres_array_row_size(const struct qres_array *array) {
    return qres_type_width(array->type) * array->channels;
}

bool qres_array_is_converted(const struct qres_array *array) {
    return array->is_big_endian || array->is_fortran;
}

void qres_array_swap_bytes(const struct qres_array *array, uint8_t *samples,
                           size_t size) {
    size_t width = qres_type_width(array->type);

    for (size_t at = 0; array->is_big_endian && at < size; at += width) {
        for (size_t low = at, high = at + width - 1; low < high;
             low++, high--) {
            uint8_t byte = samples[low];

            samples[low] = samples[high];
            samples[high] = byte;
        }
    }
}

/* ---- reading the header: a Python dictionary in one line --------------- */

struct dictionary {
    const char *text;
    const char *end;
};

static void skip_blanks(struct dictionary *dictionary) {
    while (dictionary->text < dictionary->end &&
           (*dictionary->text == ' ' || *dictionary->text == '\n')) {
        dictionary->text++;
    }
}

static bool take(struct dictionary *dictionary, char mark) {
    skip_blanks(dictionary);
    if (dictionary->text == dictionary->end || *dictionary->text != mark) {
        return false;
    }
    dictionary->text++;
    return true;
}

/* A string in either quotes into `out`, terminated. */
static bool take_string(struct dictionary *dictionary, char *out,
                        size_t out_size) {
    char quote = take(dictionary, '\'')  ? '\''
                 : take(dictionary, '"') ? '"'
                                         : '\0';
    size_t size = 0;

    while (quote != '\0' && dictionary->text < dictionary->end &&
           size + 1 < out_size) {
        char byte = *dictionary->text++;

        if (byte == quote) {
            out[size] = '\0';
            return true;
        }
        out[size++] = byte;
    }
    return false;
}

static bool take_word(struct dictionary *dictionary, const char *word) {
    size_t size = strlen(word);

    skip_blanks(dictionary);
    if ((size_t)(dictionary->end - dictionary->text) < size ||
        memcmp(dictionary->text, word, size) != 0) {
        return false;
    }
    dictionary->text += size;
    return true;
}

static bool take_number(struct dictionary *dictionary, uint64_t *number) {
    struct qres_cell rest;
    bool is_valid;

    skip_blanks(dictionary);
    rest = (struct qres_cell){(const uint8_t *)dictionary->text,
                              (size_t)(dictionary->end - dictionary->text)};
    is_valid = scalar_take_digits(&rest, number);
    dictionary->text = is_valid ? (const char *)rest.text : dictionary->text;
    return is_valid;
}

/* A tuple of numbers. One number requires a trailing comma. */
static bool take_shape(struct dictionary *dictionary,
                       struct npy_header *header) {
    bool has_comma = true;

    if (!take(dictionary, '(')) {
        return false;
    }
    header->rank = 0;
    while (has_comma && header->rank < NPY_RANK_MAX &&
           take_number(dictionary, &header->shape[header->rank])) {
        header->rank++;
        has_comma = take(dictionary, ',');
    }
    return (has_comma || header->rank > 1) && take(dictionary, ')');
}

static int fail(const char **problem, int result, const char *sentence) {
    if (problem != NULL) {
        *problem = sentence;
    }
    return result;
}

/* The dictionary's three entries; bit 0 descr, 1 fortran_order, 2 shape. */
static int read_dictionary(struct npy_header *header,
                           struct dictionary *dictionary,
                           const char **problem) {
    unsigned seen = 0;
    char key[16];

    if (!take(dictionary, '{')) {
        return fail(problem, QRES_E_DATA,
                    "the NumPy header has no dictionary; save the array again "
                    "with numpy.save");
    }
    while (!take(dictionary, '}')) {
        if (!take_string(dictionary, key, sizeof key) ||
            !take(dictionary, ':')) {
            return fail(problem, QRES_E_DATA,
                        "the NumPy header's dictionary is malformed; save the "
                        "array again with numpy.save");
        }
        if (strcmp(key, "descr") == 0) {
            if (!take_string(dictionary, header->descr, sizeof header->descr)) {
                return fail(problem, QRES_E_RANGE,
                            "structured NumPy arrays are not supported; save a "
                            "plain numeric array or a CSV file");
            }
            seen |= 1u;
        } else if (strcmp(key, "fortran_order") == 0) {
            header->is_fortran = take_word(dictionary, "True");
            seen |=
                header->is_fortran || take_word(dictionary, "False") ? 2u : 0u;
        } else if (strcmp(key, "shape") == 0) {
            if (!take_shape(dictionary, header)) {
                return fail(problem, QRES_E_RANGE,
                            "the NumPy header has an invalid shape; save the "
                            "array again with numpy.save");
            }
            seen |= 4u;
        }
        (void)take(dictionary, ',');
    }
    if (seen != 7u) {
        return fail(problem, QRES_E_DATA,
                    "the NumPy header lacks descr, fortran_order or shape; "
                    "save the array again with numpy.save");
    }
    return QRES_OK;
}

static int read_npy_type(struct qres_array *array, const char *descr,
                         const char **problem) {
    for (unsigned i = 0; i < QRES_TYPE_BYTES; i++) {
        /* One byte has no order: |i1 and <i1 are the same. */
        if ((descr[0] == '<' || descr[0] == '>' ||
             descr[0] == npy_names[i][0]) &&
            strcmp(descr + 1, npy_names[i] + 1) == 0) {
            array->type = (enum qres_type)i;
            array->is_big_endian = descr[0] == '>' && npy_names[i][0] != '|';
            return QRES_OK;
        }
    }
    return fail(problem, QRES_E_RANGE,
                "unsupported NumPy dtype: expected 8- to 64-bit integers, "
                "float32 or float64");
}

int npy_header_read(struct npy_header *header, const uint8_t *data, size_t size,
                    const char **problem) {
    struct dictionary dictionary;
    size_t from = 10;
    size_t head;

    memset(header, 0, sizeof *header);
    if (size < 12 || memcmp(data, magic, MAGIC_SIZE) != 0) {
        return fail(problem, QRES_E_DATA, "not a NumPy file");
    }
    if (data[6] < 1 || data[6] > 3) {
        return fail(problem, QRES_E_DATA,
                    "unsupported .npy format version: expected 1 to 3");
    }
    head = qres_load16(data + 8);
    if (data[6] != 1) {
        from = 12;
        head = qres_load32(data + 8);
    }
    if (head > QRES_ARRAY_HEAD_MAX - from || head > size - from) {
        return fail(problem, QRES_E_DATA,
                    "the NumPy header is truncated or too long; save the array "
                    "again with numpy.save");
    }
    dictionary.text = (const char *)data + from;
    dictionary.end = dictionary.text + head;
    header->size = from + head;
    return read_dictionary(header, &dictionary, problem);
}

int qres_array_read_npy(struct qres_array *array, const uint8_t *data,
                        size_t size, const char **problem) {
    struct qres_array found;
    struct npy_header header;
    uint64_t channels;
    int result = npy_header_read(&header, data, size, problem);

    if (result != QRES_OK) {
        return result;
    }
    if (header.rank < 1 || header.rank > 2) {
        return fail(problem, QRES_E_RANGE,
                    "only one- and two-dimensional NumPy arrays are "
                    "supported; reshape the array to rows and columns");
    }
    memset(&found, 0, sizeof found);
    channels = header.rank == 1 ? 1 : header.shape[1];
    found.rows = header.shape[0];
    found.channels = (uint32_t)channels;
    found.flat = header.rank == 1;
    found.is_fortran = header.is_fortran;
    result = read_npy_type(&found, header.descr, problem);
    if (result != QRES_OK) {
        return result;
    }
    if (channels == 0 || channels > QRES_COLUMNS_MAX) {
        return fail(problem, QRES_E_RANGE,
                    "the NumPy array has no columns or exceeds the limit of "
                    "4,096; reshape it to 1 to 4,096 columns");
    }
    result = qres_buffer_put(&found.head, data, header.size);
    if (result != QRES_OK) {
        return fail(problem, result, "out of memory");
    }
    *array = found;
    return QRES_OK;
}

/* ---- writing the header ------------------------------------------------ */

static uint8_t *put_npy_text(uint8_t *out, const char *text) {
    size_t size = strlen(text);

    /* NOLINTNEXTLINE(bugprone-not-null-terminated-result): not a string */
    memcpy(out, text, size);
    return out + size;
}

static uint8_t *put_npy_number(uint8_t *out, uint64_t number) {
    return out + scalar_put_digits(number, 1, (char *)out);
}

/* Avoids snprintf, which is slow beside the decoding of a short array. */
int qres_array_write_npy(const struct qres_array *array,
                         struct qres_buffer *out) {
    uint8_t head[WRITTEN_HEAD_SIZE];
    uint8_t *at;

    QRES_ASSERT(array->type < QRES_TYPE_BYTES);
    memset(head, ' ', sizeof head);
    memcpy(head, magic, MAGIC_SIZE);
    qres_store16(head + 6, 1); /* version 1.0 */
    qres_store16(head + 8, WRITTEN_HEAD_SIZE - 10);
    at = put_npy_text(head + 10, "{'descr': '");
    *at++ = (uint8_t)(array->is_big_endian ? '>' : npy_names[array->type][0]);
    at = put_npy_text(at, npy_names[array->type] + 1);
    at = put_npy_text(at, "', 'fortran_order': ");
    at = put_npy_text(at, array->is_fortran ? "True" : "False");
    at = put_npy_number(put_npy_text(at, ", 'shape': ("), array->rows);
    *at++ = ',';
    if (!array->flat) {
        at = put_npy_number(at + 1, array->channels);
    }
    (void)put_npy_text(at, "), }");
    head[WRITTEN_HEAD_SIZE - 1] = '\n';
    return qres_buffer_put(out, head, sizeof head);
}

/* ---- the array as a note of a file ------------------------------------- */

#define FORM_RAW  0
#define FORM_NPY  1 /* the header is the one that this file writes */
#define FORM_HEAD 2 /* NumPy with the header that follows */

#define LAYOUT_FLAT       1u
#define LAYOUT_BIG_ENDIAN 2u
#define LAYOUT_FORTRAN    4u
#define LAYOUT_ALL        7u

static bool writes_same_head(const struct qres_array *array) {
    struct qres_buffer head = {0};
    bool same = qres_array_write_npy(array, &head) == QRES_OK &&
                head.size == array->head.size &&
                memcmp(head.data, array->head.data, head.size) == 0;

    qres_buffer_free(&head);
    return same;
}

int qres_array_pack(const struct qres_array *array, struct qres_buffer *out) {
    uint8_t form = array->head.size == 0     ? FORM_RAW
                   : writes_same_head(array) ? FORM_NPY
                                             : FORM_HEAD;
    unsigned layout = (array->flat ? LAYOUT_FLAT : 0) |
                      (array->is_big_endian ? LAYOUT_BIG_ENDIAN : 0) |
                      (array->is_fortran ? LAYOUT_FORTRAN : 0);
    uint8_t bytes[3] = {form, (uint8_t)array->type, (uint8_t)layout};
    int result = qres_buffer_put(out, bytes, sizeof bytes);

    if (result == QRES_OK) {
        result = qres_buffer_varint(out, array->channels);
    }
    if (result == QRES_OK) {
        result = qres_buffer_varint(out, array->rows);
    }
    return result == QRES_OK && form == FORM_HEAD
               ? qres_buffer_put(out, array->head.data, array->head.size)
               : result;
}

int qres_array_unpack(struct qres_array *array, const uint8_t *data,
                      size_t size) {
    struct qres_array found;
    struct qres_reader reader;
    uint8_t form;
    uint8_t type;
    uint8_t layout;
    int result;

    memset(&found, 0, sizeof found);
    qres_reader_init(&reader, data, size);
    form = qres_reader_u8(&reader);
    type = qres_reader_u8(&reader);
    layout = qres_reader_u8(&reader);
    found.channels = (uint32_t)qres_reader_size(&reader, QRES_COLUMNS_MAX);
    found.rows = qres_reader_varint(&reader);
    if (reader.error != QRES_OK) {
        return reader.error;
    }
    if (form > FORM_HEAD || type >= QRES_TYPE_BYTES || layout > LAYOUT_ALL ||
        (form == FORM_RAW && layout > LAYOUT_FLAT) || found.channels == 0 ||
        (form != FORM_HEAD && reader.position != size) ||
        size - reader.position > QRES_ARRAY_HEAD_MAX) {
        return QRES_E_DATA;
    }
    found.type = (enum qres_type)type;
    found.flat = (layout & LAYOUT_FLAT) != 0;
    found.is_big_endian = (layout & LAYOUT_BIG_ENDIAN) != 0;
    found.is_fortran = (layout & LAYOUT_FORTRAN) != 0;
    result = form == FORM_HEAD
                 ? qres_buffer_put(&found.head, data + reader.position,
                                   size - reader.position)
             : form == FORM_NPY ? qres_array_write_npy(&found, &found.head)
                                : QRES_OK;
    if (result == QRES_OK) {
        *array = found;
    }
    return result;
}

void qres_array_free(struct qres_array *array) {
    qres_buffer_free(&array->head);
    memset(array, 0, sizeof *array);
}
