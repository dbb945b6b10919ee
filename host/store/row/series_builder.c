/*
 * series_builder.c: assembles a row from tags and fields in any order.
 *
 * Module: store/row. Spec: spec/series.md 1.
 */
#include "store_row.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define LINEAR_SEARCH_MAX 32 /* fields; wider rows use a hash table */

void series_builder_reset(struct series_builder *builder) {
    builder->text.size = 0;
    builder->tags.count = 0;
    builder->fields.count = 0;
    builder->key.size = 0;
    if (builder->field_names.index.slots != NULL) {
        name_table_free(&builder->field_names);
    }
    builder->fault.result = QRES_OK;
}

/* The buffer has its full size from the start, so copies never move. */
static struct qres_cell copy_text(struct series_builder *builder,
                                  struct qres_cell text) {
    struct qres_buffer *all = &builder->text;
    struct qres_cell copy = {(const uint8_t *)"", 0};

    if (all->data == NULL) {
        all->data = malloc(SERIES_ROW_SIZE_MAX);
    }
    if (all->data == NULL) {
        (void)fault_code(&builder->fault, QRES_E_MEMORY);
    } else if (text.size > SERIES_ROW_SIZE_MAX - all->size) {
        (void)fault_set(&builder->fault, QRES_E_LIMIT,
                        "the names and strings of a row exceed %d bytes",
                        SERIES_ROW_SIZE_MAX);
    } else if (text.size != 0) {
        copy = (struct qres_cell){all->data + all->size, text.size};
        memcpy(all->data + all->size, text.text, text.size);
        all->size += text.size;
    }
    return copy;
}

static bool check_name(struct series_builder *builder, const char *kind,
                       struct qres_cell name, size_t size) {
    if (name.size == 0 || memchr(name.text, 0, name.size) != NULL) {
        (void)fault_set(&builder->fault, QRES_E_DATA,
                        "a %s name is empty or contains a NUL byte", kind);
    } else if (size > SERIES_NAME_MAX) {
        (void)fault_set(&builder->fault, QRES_E_LIMIT,
                        "a %s name has %zu bytes; the limit is %d", kind, size,
                        SERIES_NAME_MAX);
    }
    return builder->fault.result == QRES_OK;
}

/* Keeps the tags sorted by name. */
void series_builder_tag(struct series_builder *builder, struct qres_cell name,
                        struct qres_cell value) {
    struct series_tag *tags = builder->tags.items;
    size_t count = builder->tags.count;
    size_t at = count;

    if (value.size == 0 || !check_name(builder, "tag", name, name.size)) {
        return;
    }
    if (memchr(value.text, 0, value.size) != NULL) {
        (void)fault_set(&builder->fault, QRES_E_DATA,
                        "a tag value contains a NUL byte");
        return;
    }
    while (at != 0 && qres_cell_compare(tags[at - 1].name, name) >= 0) {
        at--;
    }
    if (at == count || qres_cell_compare(tags[at].name, name) != 0) {
        if (count == SERIES_TAG_COUNT_MAX) {
            (void)fault_set(&builder->fault, QRES_E_LIMIT,
                            "a row has more than %d tags",
                            SERIES_TAG_COUNT_MAX);
            return;
        }
        if (ARRAY_INSERT(&builder->tags, at, (struct series_tag){0}) !=
            QRES_OK) {
            (void)fault_code(&builder->fault, QRES_E_MEMORY);
            return;
        }
        tags = builder->tags.items;
        tags[at].name = copy_text(builder, name);
    }
    tags[at].value = copy_text(builder, value);
}

void series_builder_key(struct series_builder *builder, struct qres_cell key) {
    struct series_key_reader reader;
    struct series_tag tag;

    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        series_builder_tag(builder, tag.name, tag.value);
    }
}

/* The index of the field with this name, or else the number of fields. */
static size_t find_field(struct series_builder *builder,
                         struct qres_cell name) {
    const struct series_field *fields = builder->fields.items;
    size_t count = builder->fields.count;
    struct name_table *names = &builder->field_names;
    uint32_t number;

    if (count <= LINEAR_SEARCH_MAX) {
        for (size_t i = 0; i < count; i++) {
            if (fields[i].name.size == name.size &&
                memcmp(fields[i].name.text, name.text, name.size) == 0) {
                return i;
            }
        }
        return count;
    }
    while (names->count < count) {
        if (name_table_add(names, fields[names->count].name) == NAME_NONE) {
            (void)fault_code(&builder->fault, QRES_E_MEMORY);
            return count;
        }
    }
    number = name_table_find(names, name);
    return number == NAME_NONE ? count : number;
}

void series_builder_field(struct series_builder *builder, struct qres_cell name,
                          struct series_value value) {
    struct series_field *fields = builder->fields.items;
    size_t count = builder->fields.count;
    struct series_field field = {.value = value};
    const struct qres_cell prefix = builder->prefix;
    uint8_t joined[SERIES_NAME_MAX];
    size_t at;

    if (!check_name(builder, "field", name, prefix.size + name.size)) {
        return;
    }
    if (prefix.size != 0) {
        memcpy(joined, prefix.text, prefix.size);
        memcpy(joined + prefix.size, name.text, name.size);
        name = (struct qres_cell){joined, prefix.size + name.size};
    }
    if (value.type == SERIES_STRING) {
        field.value.text = copy_text(builder, value.text);
    } else if (value.type == SERIES_FLOAT && isnan(value.real)) {
        field.value.type = SERIES_NULL;
    }
    at = find_field(builder, name);
    if (at != count) {
        fields[at].value = field.value;
        return;
    }
    field.name = copy_text(builder, name);
    if (count == SERIES_FIELD_COUNT_MAX) {
        (void)fault_set(&builder->fault, QRES_E_LIMIT,
                        "a row has more than %d fields",
                        SERIES_FIELD_COUNT_MAX);
    } else if (ARRAY_PUSH(&builder->fields, field) != QRES_OK) {
        (void)fault_code(&builder->fault, QRES_E_MEMORY);
    }
}

static int join_tags(struct series_builder *builder) {
    const struct series_tag *tags = builder->tags.items;
    size_t count = builder->tags.count;
    struct qres_buffer *key = &builder->key;

    key->size = 0;
    for (size_t i = 0; i < count; i++) {
        size_t start = key->size;

        if (qres_buffer_put(key, NULL,
                            2 * (tags[i].name.size + tags[i].value.size + 1)) !=
            QRES_OK) {
            return fault_code(&builder->fault, QRES_E_MEMORY);
        }
        key->size = start + series_tag_print(&tags[i], key->data + start);
    }
    key->size -= count != 0; /* the last comma */
    return key->size <= SERIES_KEY_MAX
               ? QRES_OK
               : fault_set(&builder->fault, QRES_E_LIMIT,
                           "the tags of a row exceed %d bytes", SERIES_KEY_MAX);
}

int series_builder_join(struct series_builder *builder, struct qres_cell *key,
                        struct fault *fault) {
    if (builder->fault.result != QRES_OK || join_tags(builder) != QRES_OK) {
        return fault_set(fault, builder->fault.result, "%s",
                         builder->fault.reason);
    }
    *key = qres_buffer_view(&builder->key);
    return QRES_OK;
}

int series_builder_finish(struct series_builder *builder,
                          struct series_row *row, struct fault *fault) {
    if (builder->fields.count == 0) {
        (void)fault_set(&builder->fault, QRES_E_DATA, "a row has no field");
    }
    RETURN_IF_ERROR(series_builder_join(builder, &row->key, fault));
    row->fields = builder->fields.items;
    row->field_count = builder->fields.count;
    return QRES_OK;
}

void series_builder_free(struct series_builder *builder) {
    free(builder->text.data);
    ARRAY_FREE(&builder->tags);
    ARRAY_FREE(&builder->fields);
    qres_buffer_free(&builder->key);
    name_table_free(&builder->field_names);
    *builder = (struct series_builder){0};
}
