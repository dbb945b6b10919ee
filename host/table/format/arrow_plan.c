/*
 * arrow_plan.c: derives fields and logical types from an Arrow schema.
 *
 * Module: table/format.
 */
#include "arrow_data.h"
#include "fault.h"
#include "table_format_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARROW_ENUM_ORIGIN_MAX 8192
#define ARROW_UNIT_MAX        64
#define ARROW_SUFFIX_SIZE     48 /* "c", "_" and two numbers */

/* ---- names -------------------------------------------------------------- */

static int claim_name(struct arrow_dictionary *taken, const char *name,
                      bool *is_free) {
    struct qres_cell cell = {(const uint8_t *)name, strlen(name)};
    uint64_t before = arrow_dictionary_count(taken);
    uint32_t index;
    int result = arrow_dictionary_add(taken, cell, &index);

    *is_free = arrow_dictionary_count(taken) != before;
    return result;
}

/* "a_2" for the second "a", and "c3" if the third column has no name. */
static int substitute_name(struct arrow_dictionary *taken, const char *name,
                           size_t column, struct qres_buffer *out) {
    size_t size = strlen(name) + ARROW_SUFFIX_SIZE;
    int result = qres_buffer_put(out, NULL, size);
    char *text = (char *)out->data;
    bool is_free = false;
    size_t stem;

    if (result != QRES_OK) {
        return result;
    }
    stem = (size_t)(name[0] != '\0' ? snprintf(text, size, "%s", name)
                                    : snprintf(text, size, "c%zu", column + 1));
    for (size_t number = 2; result == QRES_OK && !is_free; number++) {
        result = claim_name(taken, text, &is_free);
        if (!is_free) {
            (void)snprintf(text + stem, size - stem, "_%zu", number);
        }
    }
    return result;
}

/* The first column of each name keeps it. */
static int name_arrow_fields(struct arrow_plan *plan) {
    struct arrow_dictionary taken = {0};
    int result = batch_column_reset(&taken.values, QRES_TEXT);

    for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
        const char *name = plan->sources[i].name;
        bool is_free = false;

        result = name[0] != '\0' ? claim_name(&taken, name, &is_free) : QRES_OK;
        plan->fields[i].name = is_free ? name : NULL;
    }
    for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
        struct arrow_declaration *own = &plan->declarations[i];
        const char *name = plan->sources[i].name;

        if (plan->fields[i].name == NULL) {
            result = arrow_origin_put(&own->origin, "name", name);
            if (result == QRES_OK) {
                result = substitute_name(&taken, name, i, &own->name);
            }
            plan->fields[i].name = (const char *)own->name.data;
        }
    }
    arrow_dictionary_free(&taken);
    return result;
}

/* ---- types -------------------------------------------------------------- */

static int parse_arrow_field(struct arrow_source *source,
                             const struct ArrowSchema *field,
                             struct fault *fault) {
    const struct ArrowSchema *values =
        field->dictionary != NULL ? field->dictionary : field;

    source->has_dictionary = values != field;
    if (field->format == NULL || values->format == NULL ||
        (values != field && (!arrow_type_parse(field->format, &source->index) ||
                             !arrow_type_is_index(&source->index)))) {
        (void)fault_set(fault, QRES_E_DATA,
                        "column \"%.60s\": invalid format in the Arrow schema",
                        source->name);
        return QRES_E_DATA;
    }
    if (values->dictionary != NULL ||
        !arrow_type_parse(values->format, &source->type)) {
        return fault_set(fault, QRES_E_ARG,
                         "column \"%.60s\": unsupported Arrow type %s "
                         "(\"%.20s\"); cast, flatten or drop the column",
                         source->name,
                         values->dictionary != NULL
                             ? "dictionary of dictionaries"
                             : arrow_type_describe(values->format),
                         values->format);
    }
    return batch_column_reset(&source->rows, source->type.kind) == QRES_OK
               ? batch_column_reset(&source->categories.values,
                                    source->type.kind)
               : QRES_E_MEMORY;
}

/* Origins share 1 MiB, so a long list of categories is not stored twice. */
static int put_field_metadata(struct qres_buffer *origin,
                              const struct ArrowSchema *field) {
    size_t before = origin->size;
    int result = arrow_origin_put_metadata(origin, field->metadata, 0);

    if (result != QRES_OK || field->dictionary == NULL ||
        origin->size <= ARROW_ENUM_ORIGIN_MAX) {
        return result;
    }
    origin->size = before;
    origin->data[before] = '\0';
    return arrow_origin_put_metadata(origin, field->metadata, ARROW_OMIT_ENUM);
}

static int put_field_origin(struct qres_buffer *origin,
                            const struct ArrowSchema *field, uint64_t kind,
                            const struct qres_logical *logical) {
    const char *format =
        field->dictionary != NULL ? field->dictionary->format : field->format;
    char usual[ARROW_FORMAT_SIZE];
    int result = QRES_OK;

    arrow_type_format(kind, logical, usual);
    if (strncmp(format, "ts", 2) != 0 && strcmp(format, usual) != 0) {
        result = arrow_origin_put(origin, "type", format);
    }
    if (result == QRES_OK && field->dictionary != NULL) {
        result = arrow_origin_put(origin, "index", field->format);
    }
    if (result == QRES_OK && (field->flags & ARROW_FLAG_NULLABLE) == 0) {
        result = arrow_origin_put(origin, "required", "1");
    }
    return result == QRES_OK ? put_field_metadata(origin, field) : result;
}

/* Longer metadata under the key "unit" is kept only in the origin. */
static bool is_usable_unit(const struct qres_buffer *unit) {
    return unit->size > 1 && unit->size <= ARROW_UNIT_MAX;
}

static int declare_arrow_field(struct arrow_plan *plan, size_t i,
                               const struct ArrowSchema *field,
                               struct fault *fault) {
    const struct arrow_type *type = &plan->sources[i].type;
    struct qres_buffer *origin = &plan->declarations[i].origin;
    struct qres_buffer *unit = &plan->declarations[i].unit;
    int result = parse_arrow_field(&plan->sources[i], field, fault);

    if (result != QRES_OK) {
        return result;
    }
    plan->has_dictionary |= field->dictionary != NULL;
    plan->fields[i].kind = type->kind;
    plan->fields[i].zone = type->zone;
    plan->types[i] = (struct qres_logical){
        .type = type->logical,
        .time_unit = type->time_unit,
        .precision = type->precision,
        .scale = type->scale,
        .has_nan = type->kind == QRES_F64 || type->kind == QRES_F32,
        .is_ordered = field->dictionary != NULL &&
                      (field->flags & ARROW_FLAG_DICTIONARY_ORDERED) != 0};
    result = put_field_origin(origin, field, type->kind, &plan->types[i]);
    plan->types[i].origin = (const char *)origin->data;
    if (result == QRES_OK) {
        result = arrow_origin_get(plan->types[i].origin, "@unit", unit);
        plan->fields[i].unit =
            is_usable_unit(unit) ? (const char *)unit->data : NULL;
    }
    return result;
}

/* ---- the plan ----------------------------------------------------------- */

static int allocate_arrow_plan(struct arrow_plan *plan, size_t count) {
    plan->sources = calloc(count, sizeof *plan->sources);
    plan->fields = calloc(count, sizeof *plan->fields);
    plan->types = calloc(count, sizeof *plan->types);
    plan->declarations = calloc(count, sizeof *plan->declarations);
    if (plan->sources == NULL || plan->fields == NULL || plan->types == NULL ||
        plan->declarations == NULL) {
        return QRES_E_MEMORY;
    }
    plan->count = count;
    return QRES_OK;
}

int arrow_plan_make(struct arrow_plan *plan, const struct ArrowSchema *schema,
                    struct fault *fault) {
    bool is_struct =
        schema->format != NULL && strcmp(schema->format, "+s") == 0;
    int result;

    if (is_struct && (schema->n_children <= 0 || schema->children == NULL)) {
        return fault_set(
            fault, QRES_E_ARG,
            "the Arrow stream has no columns; at least one is required");
    }
    plan->is_struct = is_struct;
    result =
        allocate_arrow_plan(plan, is_struct ? (size_t)schema->n_children : 1);
    for (size_t i = 0; i < plan->count; i++) {
        const char *name = is_struct ? schema->children[i]->name : schema->name;

        plan->sources[i].name = name != NULL ? name : "";
    }
    if (result == QRES_OK) {
        result = name_arrow_fields(plan);
    }
    for (size_t i = 0; i < plan->count && result == QRES_OK; i++) {
        result = declare_arrow_field(
            plan, i, is_struct ? schema->children[i] : schema, fault);
    }
    if (result == QRES_OK && is_struct) {
        result = arrow_origin_put_metadata(&plan->note, schema->metadata, 0);
    }
    return result == QRES_E_DATA
               ? fault_set(fault, result,
                           "invalid metadata in the Arrow schema")
               : fault_code(fault, result);
}

void arrow_plan_list(struct arrow_plan *plan, bool only_ordered) {
    for (size_t i = 0; i < plan->count; i++) {
        const struct arrow_dictionary *listed = &plan->sources[i].categories;
        struct qres_logical *type = &plan->types[i];

        if (plan->sources[i].has_dictionary) {
            plan->declarations[i].categories = arrow_dictionary_cells(listed);
            type->categories = &plan->declarations[i].categories;
            type->category_count = only_ordered && type->is_ordered == 0
                                       ? 0
                                       : arrow_dictionary_count(listed);
        }
    }
}

void arrow_plan_rescale(struct arrow_plan *plan, bool is_complete) {
    for (size_t i = 0; i < plan->count; i++) {
        struct arrow_source *source = &plan->sources[i];
        uint32_t dropped = (uint32_t)source->type.scale - source->needed_scale;

        if (source->excess_digits == 0) {
            continue;
        }
        if (!is_complete && dropped > source->excess_digits) {
            dropped = (dropped + source->excess_digits + 1) / 2;
        }
        source->type.dropped_digits = dropped;
        source->type.scale -= dropped;
        plan->types[i].scale = source->type.scale;
    }
}

void arrow_plan_free(struct arrow_plan *plan) {
    for (size_t i = 0; i < plan->count; i++) {
        arrow_dictionary_free(&plan->sources[i].categories);
        batch_column_free(&plan->sources[i].rows);
        qres_buffer_free(&plan->declarations[i].name);
        qres_buffer_free(&plan->declarations[i].origin);
        qres_buffer_free(&plan->declarations[i].unit);
    }
    free(plan->sources);
    free(plan->fields);
    free(plan->types);
    free(plan->declarations);
    qres_buffer_free(&plan->note);
}
