/*
 * series_row.c: reads and compares keys.
 *
 * Module: store/row. Spec: spec/series.md 1.
 */
#include "store_row.h"

/* Consumes `rest` through the first unescaped `end`. */
static struct qres_cell unescape_until(struct qres_cell *rest, uint8_t end,
                                       uint8_t *out, size_t out_size) {
    size_t size = 0;
    size_t at = 0;

    for (; at < rest->size && rest->text[at] != end; at++) {
        at += rest->text[at] == '\\' && at + 1 < rest->size;
        if (size < out_size) {
            out[size++] = rest->text[at];
        }
    }
    at += at < rest->size;
    rest->text += at;
    rest->size -= at;
    return (struct qres_cell){out, size};
}

bool series_key_next(struct series_key_reader *reader, struct series_tag *tag) {
    if (reader->rest.size == 0) {
        return false;
    }
    tag->name =
        unescape_until(&reader->rest, '=', reader->text, sizeof reader->text);
    tag->value =
        unescape_until(&reader->rest, ',', reader->text + tag->name.size,
                       sizeof reader->text - tag->name.size);
    return true;
}

static uint8_t *put_escaped(uint8_t *out, struct qres_cell text, uint8_t end) {
    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte == '\\' || byte == ',' || byte == '=') {
            *out++ = '\\';
        }
        *out++ = byte;
    }
    *out = end;
    return out + 1;
}

size_t series_tag_print(const struct series_tag *tag, uint8_t *out) {
    uint8_t *value = put_escaped(out, tag->name, '=');

    return (size_t)(put_escaped(value, tag->value, ',') - out);
}

struct qres_cell series_key_value(struct series_key_reader *reader,
                                  struct qres_cell key, struct qres_cell name) {
    struct series_tag tag;

    for (reader->rest = key; series_key_next(reader, &tag);) {
        if (qres_cell_same(tag.name, name)) {
            return tag.value;
        }
    }
    return qres_cell_of("");
}

bool series_key_matches(struct qres_cell key, const struct series_tag *tags,
                        size_t tag_count) {
    struct series_key_reader reader;

    for (size_t i = 0; i < tag_count; i++) {
        if (!qres_cell_same(series_key_value(&reader, key, tags[i].name),
                            tags[i].value)) {
            return false;
        }
    }
    return true;
}

int series_names_add(struct name_table *to, const struct name_table *from) {
    for (uint32_t i = 0; i < from->count; i++) {
        if (name_table_add(to, name_table_at(from, i)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}
