/*
 * arrow_origin.c: the parts of an Arrow schema that logical types lack.
 *
 * Module: table/format.
 */
#include "arrow_data.h"
#include "table_format_private.h"

#include <string.h>

static const char origin_tag[] = "arrow";
static const char origin_digits[] = "0123456789ABCDEF";

static bool key_starts_with(const char *key, size_t size, const char *prefix) {
    return size >= strlen(prefix) && memcmp(key, prefix, strlen(prefix)) == 0;
}

static bool omits_key(unsigned omitted, const char *key, size_t size) {
    if (key_starts_with(key, size, "_PL_ENUM_VALUES")) {
        return (omitted & ARROW_OMIT_ENUM) != 0;
    }
    return (omitted & ARROW_OMIT_OTHERS) != 0 &&
           !key_starts_with(key, size, "_PL_") &&
           !key_starts_with(key, size, "POLARS.") &&
           !key_starts_with(key, size, "ARROW:extension:");
}

/* ---- writing ------------------------------------------------------------ */

static size_t escape_origin(const char *text, size_t size, uint8_t *out) {
    size_t used = 0;

    for (size_t i = 0; i < size; i++) {
        uint8_t byte = (uint8_t)text[i];

        if (byte < ' ' || byte > '~' || strchr("%;=", byte) != NULL) {
            out[used++] = '%';
            out[used++] = (uint8_t)origin_digits[byte >> 4];
            byte = (uint8_t)origin_digits[byte & 15];
        }
        out[used++] = byte;
    }
    return used;
}

static int put_origin_item(struct qres_buffer *origin, bool is_metadata,
                           const char *const texts[2], const size_t sizes[2]) {
    size_t used = origin->size;
    size_t most = sizeof origin_tag + 3 * (sizes[0] + sizes[1] + 1);

    if (qres_buffer_put(origin, NULL, most) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (used == 0) {
        used = sizeof origin_tag - 1;
        memcpy(origin->data, origin_tag, used);
    }
    origin->data[used++] = ';';
    if (is_metadata) {
        origin->data[used++] = '@';
    }
    used += escape_origin(texts[0], sizes[0], origin->data + used);
    origin->data[used++] = '=';
    used += escape_origin(texts[1], sizes[1], origin->data + used);
    origin->data[used] = '\0';
    origin->size = used;
    return QRES_OK;
}

int arrow_origin_put(struct qres_buffer *origin, const char *key,
                     const char *value) {
    const char *const texts[2] = {key, value};
    const size_t sizes[2] = {strlen(key), strlen(value)};

    return put_origin_item(origin, false, texts, sizes);
}

int arrow_origin_put_metadata(struct qres_buffer *origin, const char *metadata,
                              unsigned omitted) {
    int32_t count = 0;
    int result = QRES_OK;

    if (metadata != NULL) {
        memcpy(&count, metadata, sizeof count);
        metadata += sizeof count;
    }
    for (; count > 0 && result == QRES_OK; count--) {
        const char *texts[2];
        size_t sizes[2];

        for (int i = 0; i < 2; i++) {
            int32_t size;

            memcpy(&size, metadata, sizeof size);
            if (size < 0) {
                return QRES_E_DATA;
            }
            texts[i] = metadata + sizeof size;
            sizes[i] = (size_t)size;
            metadata = texts[i] + size;
        }
        if (!omits_key(omitted, texts[0], sizes[0])) {
            result = put_origin_item(origin, true, texts, sizes);
        }
    }
    return count < 0 ? QRES_E_DATA : result;
}

/* ---- reading ------------------------------------------------------------ */

/* The semicolon of the first item; NULL: there is none. */
static const char *first_origin_item(const char *origin) {
    size_t size = sizeof origin_tag - 1;

    return origin != NULL && strncmp(origin, origin_tag, size) == 0 &&
                   origin[size] == ';'
               ? origin + size
               : NULL;
}

/* Appends the key or value that starts at `text`. */
static int unescape_origin(const char *text, struct qres_buffer *out) {
    size_t size = strcspn(text, ";=");
    size_t used = out->size;

    if (qres_buffer_put(out, NULL, size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < size; i++) {
        bool is_escape = text[i] == '%' && i + 2 < size;
        const char *high = is_escape ? strchr(origin_digits, text[++i]) : NULL;
        const char *low = is_escape ? strchr(origin_digits, text[++i]) : NULL;

        out->data[used++] =
            high != NULL && low != NULL
                ? (uint8_t)((high - origin_digits) * 16 + (low - origin_digits))
                : (uint8_t)text[i];
    }
    out->size = used;
    return QRES_OK;
}

int arrow_origin_get(const char *origin, const char *key,
                     struct qres_buffer *value) {
    size_t size = strlen(key);

    for (const char *item = first_origin_item(origin); item != NULL;
         item = strchr(item + 1, ';')) {
        if (strncmp(item + 1, key, size) == 0 && item[size + 1] == '=') {
            return unescape_origin(item + size + 2, value) == QRES_OK
                       ? qres_buffer_put(value, "", 1)
                       : QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

/* Appends a key or value after its length. */
static int put_metadata_text(const char *text, struct qres_buffer *metadata) {
    size_t start = metadata->size;
    int32_t size = 0;

    if (qres_buffer_put(metadata, &size, sizeof size) != QRES_OK ||
        unescape_origin(text, metadata) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    size = (int32_t)(metadata->size - start - sizeof size);
    memcpy(metadata->data + start, &size, sizeof size);
    return QRES_OK;
}

int arrow_origin_get_metadata(const char *origin, unsigned omitted,
                              struct qres_buffer *metadata) {
    int32_t count = 0;

    for (const char *item = first_origin_item(origin); item != NULL;
         item = strchr(item + 1, ';')) {
        const char *equals = item + 1 + strcspn(item + 1, ";=");

        if (item[1] != '@' || *equals != '=' ||
            omits_key(omitted, item + 2, (size_t)(equals - item) - 2)) {
            continue;
        }
        if ((count == 0 &&
             qres_buffer_put(metadata, &count, sizeof count) != QRES_OK) ||
            put_metadata_text(item + 2, metadata) != QRES_OK ||
            put_metadata_text(equals + 1, metadata) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        count++;
        memcpy(metadata->data, &count, sizeof count);
    }
    return QRES_OK;
}
