/*
 * arrow_schema.c: builds the Arrow schema of exported columns.
 *
 * Module: table/format. Each child and dictionary owns its strings, so that it
 * can be moved out and released alone.
 */
#include "arrow_data.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct arrow_strings {
    struct qres_buffer metadata;
    char texts[]; /* the name and the format */
};

static void free_arrow_schema(struct ArrowSchema *schema) {
    if (schema != NULL && schema->release != NULL) {
        schema->release(schema);
    }
    free(schema);
}

static void on_schema_release(struct ArrowSchema *schema) {
    struct arrow_strings *strings = schema->private_data;

    for (int64_t i = 0; i < schema->n_children; i++) {
        free_arrow_schema(schema->children[i]);
    }
    free(schema->children);
    free_arrow_schema(schema->dictionary);
    qres_buffer_free(&strings->metadata);
    free(strings);
    schema->release = NULL;
}

static struct ArrowSchema *
new_arrow_schema(const char *name, const char *format, const char *zone) {
    size_t name_size = strlen(name) + 1;
    size_t format_size = strlen(format) + strlen(zone) + 1;
    struct ArrowSchema *schema = calloc(1, sizeof *schema);
    struct arrow_strings *strings =
        calloc(1, sizeof *strings + name_size + format_size);

    if (schema == NULL || strings == NULL) {
        free(schema);
        free(strings);
        return NULL;
    }
    memcpy(strings->texts, name, name_size);
    (void)snprintf(strings->texts + name_size, format_size, "%s%s", format,
                   zone);
    schema->name = strings->texts;
    schema->format = strings->texts + name_size;
    schema->private_data = strings;
    schema->release = on_schema_release;
    return schema;
}

static int restore_arrow_metadata(struct ArrowSchema *schema,
                                  const char *origin, unsigned omitted) {
    struct arrow_strings *strings = schema->private_data;
    int result = arrow_origin_get_metadata(origin, omitted, &strings->metadata);

    schema->metadata = (const char *)strings->metadata.data;
    return result;
}

static int add_arrow_field(struct ArrowSchema *parent,
                           const struct arrow_target *target) {
    const char *zone =
        strncmp(target->format, "ts", 2) == 0 ? target->zone : "";
    bool has_dictionary = target->logical.categories != NULL;
    struct ArrowSchema *field =
        has_dictionary
            ? new_arrow_schema(target->name, target->index_format, "")
            : new_arrow_schema(target->name, target->format, zone);

    if (field == NULL) {
        return QRES_E_MEMORY;
    }
    parent->children[parent->n_children++] = field;
    field->flags = target->is_required ? 0 : ARROW_FLAG_NULLABLE;
    if (has_dictionary) {
        field->dictionary = new_arrow_schema("", target->format, zone);
        if (field->dictionary == NULL) {
            return QRES_E_MEMORY;
        }
        field->dictionary->flags = ARROW_FLAG_NULLABLE;
        field->flags |=
            target->logical.is_ordered != 0 ? ARROW_FLAG_DICTIONARY_ORDERED : 0;
    }
    return restore_arrow_metadata(field, target->origin, target->omitted);
}

int arrow_schema_make(const struct arrow_target *targets, size_t count,
                      const char *note, struct ArrowSchema *out) {
    struct ArrowSchema *schema = new_arrow_schema("", "+s", "");
    int result;

    if (schema == NULL) {
        return QRES_E_MEMORY;
    }
    schema->children = calloc(count + 1, sizeof(void *));
    result = schema->children != NULL
                 ? restore_arrow_metadata(schema, note, targets[0].omitted)
                 : QRES_E_MEMORY;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = add_arrow_field(schema, &targets[i]);
    }
    if (result == QRES_OK) {
        *out = *schema;
        schema->release = NULL;
    }
    free_arrow_schema(schema);
    return result;
}
