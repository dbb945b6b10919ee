/*
 * arrow_target.c: chooses the Arrow type of an exported column, and applies it.
 *
 * Module: table/format.
 */
#include "arrow_data.h"
#include "table_format_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- the type ----------------------------------------------------------- */

/* Returns false, and changes nothing, if the format does not suit the cells. */
static bool adopt_arrow_format(struct arrow_target *target, const char *format,
                               uint64_t logical) {
    struct arrow_type type;

    if (strlen(format) >= sizeof target->format ||
        !arrow_type_parse(format, &type) || type.zone != NULL) {
        return false;
    }
    if (type.kind == QRES_TIME_US && target->kind == QRES_TIME) {
        type.kind = QRES_TIME;
        type.factor *= 1000;
    }
    if (type.kind != target->kind || type.logical != logical ||
        (logical == QRES_LOGICAL_DECIMAL &&
         type.scale != target->logical.scale)) {
        return false;
    }
    (void)snprintf(target->format, sizeof target->format, "%s", format);
    target->type = type;
    return true;
}

/* The type that holds every value of the kind. */
static void adopt_widest_format(struct arrow_target *target) {
    struct qres_logical widest = {0};
    char format[ARROW_FORMAT_SIZE];
    bool is_adopted;

    if (target->kind == QRES_TEXT &&
        target->logical.type == QRES_LOGICAL_BINARY) {
        widest.type = QRES_LOGICAL_BINARY;
    }
    if (target->type.logical == QRES_LOGICAL_DECIMAL) {
        widest.type = QRES_LOGICAL_DECIMAL;
        widest.scale = target->logical.scale;
    }
    arrow_type_format(target->kind, &widest, format);
    is_adopted = adopt_arrow_format(target, format, widest.type);
    QRES_ASSERT(is_adopted);
    (void)is_adopted;
    target->origin = NULL;
}

static bool adopt_index_format(struct arrow_target *target,
                               const char *format) {
    struct arrow_type type;

    if (!arrow_type_parse(format, &type) || !arrow_type_is_index(&type)) {
        return false;
    }
    target->index = type;
    target->index_format[0] = format[0];
    return true;
}

static int apply_arrow_origin(struct arrow_target *target) {
    static const char *const keys[] = {"type", "index", "required"};
    struct qres_buffer items[3] = {{0}};
    int result = QRES_OK;

    for (int i = 0; i < 3 && result == QRES_OK; i++) {
        result = arrow_origin_get(target->origin, keys[i], &items[i]);
    }
    if (result == QRES_OK && items[0].size != 0 &&
        !adopt_arrow_format(target, (const char *)items[0].data,
                            target->logical.type)) {
        target->origin = NULL;
    }
    if (result == QRES_OK && items[1].size != 0) {
        (void)adopt_index_format(target, (const char *)items[1].data);
    }
    target->is_required = items[2].size != 0;
    for (int i = 0; i < 3; i++) {
        qres_buffer_free(&items[i]);
    }
    return result;
}

static int add_target_categories(struct arrow_target *target,
                                 const struct qres_cells *cells,
                                 uint64_t count) {
    int result = QRES_OK;

    for (uint64_t row = 0; row < count && result == QRES_OK; row++) {
        struct qres_cell value =
            arrow_value_at(cells, target->categories.values.width, row);
        uint32_t index;

        if (value.text != NULL) {
            result = arrow_dictionary_add(&target->categories, value, &index);
        }
    }
    return result;
}

int arrow_target_open(struct arrow_target *target, uint64_t kind,
                      const struct qres_logical *logical) {
    char format[ARROW_FORMAT_SIZE];
    int result;

    target->kind = kind;
    target->logical = *logical;
    target->origin = logical->origin;
    arrow_type_format(kind, logical, format);
    if (!adopt_arrow_format(target, format, logical->type)) {
        adopt_widest_format(target);
    }
    (void)adopt_index_format(target, "c");
    result = apply_arrow_origin(target);
    if (result == QRES_OK) {
        result = batch_column_reset(&target->categories.values, kind);
    }
    if (result == QRES_OK && logical->categories != NULL) {
        result = add_target_categories(target, logical->categories,
                                       logical->category_count);
    }
    return result;
}

void arrow_target_suit_polars(struct arrow_target *target) {
    target->omitted |= ARROW_OMIT_OTHERS;
    if (target->kind != QRES_TEXT ||
        target->logical.type != QRES_LOGICAL_PLAIN) {
        target->logical.categories = NULL;
    } else if (target->logical.categories == NULL &&
               target->type.layout == ARROW_LAYOUT_OFFSETS) {
        (void)adopt_arrow_format(target, "vu", QRES_LOGICAL_PLAIN);
    }
    if (target->type.logical == QRES_LOGICAL_DECIMAL &&
        target->type.width == 32) {
        adopt_widest_format(target);
    }
}

/* ---- inspection --------------------------------------------------------- */

/* The appender checks values against the logical type only. */
static bool is_narrower_than_logical(const struct arrow_type *type) {
    return type->layout == ARROW_LAYOUT_NULL ||
           type->layout == ARROW_LAYOUT_FIXED ||
           (type->logical == QRES_LOGICAL_CLOCK && type->width < 8);
}

bool arrow_target_needs_inspection(const struct arrow_target *target) {
    return target->logical.categories != NULL || target->is_required ||
           is_narrower_than_logical(&target->type);
}

/* Makes the array, in the widest type if the present one is too narrow. */
static int make_fitting_array(struct arrow_target *target,
                              const struct qres_cells *cells, uint64_t count,
                              struct ArrowArray *out) {
    int result = arrow_array_make(&target->type, cells, count, out);

    if (result == QRES_E_RANGE) {
        arrow_array_release(out);
        adopt_widest_format(target);
        result = arrow_array_make(&target->type, cells, count, out);
    }
    return result;
}

int arrow_target_inspect(struct arrow_target *target,
                         const struct qres_cells *cells, uint64_t count) {
    uint64_t known = arrow_dictionary_count(&target->categories);
    struct ArrowArray trial = {0};
    int result = QRES_OK;

    if (arrow_array_count_nulls(cells->present, count) != 0) {
        target->is_required = false;
    }
    if (target->logical.categories != NULL) {
        result = add_target_categories(target, cells, count);
        /* polars rejects an Enum with outdated metadata. */
        if (arrow_dictionary_count(&target->categories) != known) {
            target->omitted |= ARROW_OMIT_ENUM;
        }
    } else if (is_narrower_than_logical(&target->type)) {
        result = make_fitting_array(target, cells, count, &trial);
        arrow_array_release(&trial);
    }
    return result;
}

static bool can_index(const struct arrow_type *index, uint64_t count) {
    unsigned bits = 8 * index->width - (index->kind < QRES_U8 ? 1 : 0);

    return index->width == 8 || count <= (uint64_t)1 << bits;
}

int arrow_target_settle(struct arrow_target *target) {
    struct qres_cells cells = arrow_dictionary_cells(&target->categories);
    size_t count = arrow_dictionary_count(&target->categories);

    if (target->logical.categories == NULL) {
        return QRES_OK;
    }
    if (!can_index(&target->index, count)) {
        (void)adopt_index_format(target, count <= 1 << 15 ? "s" : "i");
    }
    return make_fitting_array(target, &cells, count, &target->dictionary);
}

/* ---- rows --------------------------------------------------------------- */

static int make_index_array(struct arrow_target *target,
                            const struct qres_cells *cells, uint64_t count,
                            struct ArrowArray *out) {
    uint32_t width = target->index.width;
    uint8_t *indices = calloc((size_t)count + 1, width);
    struct qres_cells made = {indices, cells->present, NULL};
    int result = indices != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint64_t row = 0; row < count && result == QRES_OK; row++) {
        struct qres_cell value =
            arrow_value_at(cells, target->categories.values.width, row);
        uint32_t index = 0;

        if (value.text != NULL) {
            result = arrow_dictionary_add(&target->categories, value, &index);
            (void)arrow_integer_store(indices + row * width, width, index);
        }
    }
    if (result == QRES_OK && arrow_dictionary_count(&target->categories) !=
                                 (uint64_t)target->dictionary.length) {
        result = QRES_E_RANGE; /* the file changed after the inspection */
    }
    if (result == QRES_OK) {
        result = arrow_array_make(&target->index, &made, count, out);
    }
    free(indices);
    return result;
}

int arrow_target_array(struct arrow_target *target,
                       const struct qres_cells *cells, uint64_t count,
                       struct ArrowArray *out) {
    int result;

    if (target->logical.categories == NULL) {
        return arrow_array_make(&target->type, cells, count, out);
    }
    result = make_index_array(target, cells, count, out);
    return result == QRES_OK ? arrow_array_attach(out, &target->dictionary)
                             : result;
}

void arrow_target_close(struct arrow_target *target) {
    arrow_array_release(&target->dictionary);
    arrow_dictionary_free(&target->categories);
    free(target->name);
    free(target->zone);
}
