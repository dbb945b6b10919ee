/*
 * arrow_flat.c: turns Arrow structs and fixed-size lists into plain columns.
 *
 * Module: table/format. Spec: spec/inference.md 11. A column borrows its
 * buffers, unless it is an element of a list or has a null parent.
 */
#include "arrow_data.h"
#include "fault.h"
#include "table_format_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FLAT_DEPTH_MAX   64
#define FLAT_COLUMNS_MAX 65536 /* a caller may still select among them */
#define FLAT_NUMBER_SIZE 24

/* What a flat schema or batch owns. */
struct flat_owner {
    struct ArrowSchema schema;
    struct ArrowArray batch;
    ARRAY(struct ArrowSchema *) fields;
    ARRAY(struct ArrowArray *) arrays;
    ARRAY(void *) blocks;
    struct fault *fault;
};

/* Row i of the table is element first + i * stride of an array. */
struct flat_rows {
    uint64_t first;
    uint64_t stride;
    uint64_t count;
    const uint8_t *present; /* by row: no parent is null; or NULL */
};

/* Zeroed memory that lasts as long as the owner; or NULL. */
static void *allocate_block(struct flat_owner *owner, uint64_t size) {
    void *block = size < SIZE_MAX ? calloc(1, (size_t)size + 1) : NULL;

    if (block != NULL && ARRAY_PUSH(&owner->blocks, block) != QRES_OK) {
        free(block);
        return NULL;
    }
    return block;
}

static void free_flat_owner(struct flat_owner *owner) {
    if (owner->schema.release != NULL) {
        owner->schema.release(&owner->schema);
    }
    arrow_array_release(&owner->batch);
    for (size_t i = 0; i < owner->blocks.count; i++) {
        free(owner->blocks.items[i]);
    }
    ARRAY_FREE(&owner->blocks);
    ARRAY_FREE(&owner->fields);
    ARRAY_FREE(&owner->arrays);
    free(owner);
}

static void release_flat_schema(struct ArrowSchema *schema) {
    if (schema->private_data != NULL) {
        free_flat_owner(schema->private_data);
    }
    schema->release = NULL;
}

static void release_flat_array(struct ArrowArray *array) {
    if (array->private_data != NULL) {
        free_flat_owner(array->private_data);
    }
    array->release = NULL;
}

static bool is_arrow_struct(const struct ArrowSchema *field) {
    return field->format != NULL && strcmp(field->format, "+s") == 0;
}

/* Of a struct or fixed-size list. It is negative for any other field. */
static int64_t count_parts(const struct ArrowSchema *field) {
    if (is_arrow_struct(field)) {
        return field->children != NULL ? field->n_children : 0;
    }
    return field->format != NULL && strncmp(field->format, "+w:", 3) == 0 &&
                   field->n_children == 1 && field->children != NULL
               ? strtoll(field->format + 3, NULL, 10)
               : -1;
}

/* ---- the schema --------------------------------------------------------- */

/* `field` is a copy with the full name, and nullable if a parent is. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by FLAT_DEPTH_MAX */
static int add_flat_fields(struct flat_owner *owner,
                           const struct ArrowSchema *field, unsigned depth) {
    int64_t count = count_parts(field);
    bool is_table = depth == 0 && is_arrow_struct(field);
    const char *stem = is_table || field->name == NULL ? "" : field->name;

    if (depth > FLAT_DEPTH_MAX || count > FLAT_COLUMNS_MAX ||
        owner->blocks.count > (size_t)2 * FLAT_COLUMNS_MAX) {
        return fault_set(owner->fault, QRES_E_LIMIT,
                         "column \"%.60s\": flattening exceeds the limit of %d "
                         "columns or %d levels; drop the column",
                         stem, BATCH_COLUMNS_MAX, FLAT_DEPTH_MAX);
    }
    for (int64_t i = 0; i < count; i++) {
        const struct ArrowSchema *part =
            field->children[is_arrow_struct(field) ? i : 0];
        char number[FLAT_NUMBER_SIZE];
        const char *name = part->name != NULL ? part->name : "";
        size_t size = strlen(stem) + strlen(name) + sizeof number;
        struct ArrowSchema *copy = allocate_block(owner, sizeof *copy + size);

        RETURN_IF_ERROR(copy != NULL ? QRES_OK : QRES_E_MEMORY);
        (void)snprintf(number, sizeof number, "%lld", (long long)i);
        (void)snprintf((char *)(copy + 1), size, "%s%s%s", stem,
                       is_table ? "" : ".",
                       is_arrow_struct(field) ? name : number);
        *copy = *part;
        copy->name = (const char *)(copy + 1);
        copy->flags |= is_table ? 0 : field->flags & ARROW_FLAG_NULLABLE;
        copy->release = release_flat_schema;
        copy->private_data = NULL;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers */
        RETURN_IF_ERROR(count_parts(copy) < 0
                            ? ARRAY_PUSH(&owner->fields, copy)
                            : add_flat_fields(owner, copy, depth + 1));
    }
    return QRES_OK;
}

int arrow_flat_schema(struct ArrowSchema *schema,
                      const struct ArrowSchema **nested, struct fault *fault) {
    bool is_nested = count_parts(schema) >= 0 && !is_arrow_struct(schema);
    struct flat_owner *owner;

    *nested = NULL;
    for (int64_t i = 0; !is_nested && i < count_parts(schema); i++) {
        is_nested = count_parts(schema->children[i]) >= 0;
    }
    if (!is_nested) {
        return QRES_OK;
    }
    if ((owner = calloc(1, sizeof *owner)) == NULL) {
        return fault_memory(fault);
    }
    *owner = (struct flat_owner){.schema = *schema, .fault = fault};
    *nested = &owner->schema;
    (void)fault_code(fault, add_flat_fields(owner, *nested, 0));
    *schema = (struct ArrowSchema){
        .format = "+s",
        .metadata = is_arrow_struct(schema) ? schema->metadata : NULL,
        .n_children = (int64_t)owner->fields.count,
        .children = owner->fields.items,
        .release = release_flat_schema,
        .private_data = owner};
    return fault->result;
}

/* ---- batches ------------------------------------------------------------ */

/* The bits of these rows; those of null parents are 0. NULL without memory. */
static uint8_t *gather_bits(struct flat_owner *owner, const uint8_t *bits,
                            struct flat_rows rows) {
    uint8_t *out = allocate_block(owner, rows.count / 8);

    for (uint64_t i = 0; out != NULL && i < rows.count; i++) {
        if ((rows.present == NULL || arrow_bit(rows.present, i)) &&
            (bits == NULL || arrow_bit(bits, rows.first + i * rows.stride))) {
            out[i / 8] |= (uint8_t)(1U << i % 8);
        }
    }
    return out;
}

/* Replaces the offsets and the bytes among `buffers`. */
static int gather_strings(struct flat_owner *owner, const void **buffers,
                          uint32_t width, struct flat_rows rows) {
    uint8_t *offsets = allocate_block(owner, (rows.count + 1) * width);
    struct qres_buffer bytes = {0};
    int result = offsets != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint64_t i = 0; result == QRES_OK && i < rows.count; i++) {
        const uint8_t *at = (const uint8_t *)buffers[1] +
                            (rows.first + i * rows.stride) * width;
        int64_t start;
        int64_t end;

        (void)arrow_integer_load(at, width, &start);
        (void)arrow_integer_load(at + width, width, &end);
        if (arrow_bit(buffers[0], i) && end != start) {
            result = start < 0 || end < start || buffers[2] == NULL
                         ? QRES_E_DATA
                         : qres_buffer_put(&bytes,
                                           (const uint8_t *)buffers[2] + start,
                                           (size_t)(end - start));
        }
        (void)arrow_integer_store(offsets + (i + 1) * width, width,
                                  (int64_t)bytes.size);
    }
    buffers[1] = offsets;
    buffers[2] = bytes.data;
    if (ARRAY_PUSH(&owner->blocks, bytes.data) != QRES_OK) {
        qres_buffer_free(&bytes);
        return QRES_E_MEMORY;
    }
    return result;
}

/* Gives a copy of an array buffers that contain only these rows. */
static int gather_rows(struct flat_owner *owner, struct ArrowArray *array,
                       const struct arrow_type *type, struct flat_rows rows) {
    size_t size = (size_t)array->n_buffers * sizeof *array->buffers;
    const void **buffers = allocate_block(owner, size);
    const uint8_t *values = array->buffers[1];
    uint8_t *out;

    RETURN_IF_ERROR(buffers != NULL ? QRES_OK : QRES_E_MEMORY);
    array->buffers = memcpy(buffers, array->buffers, size);
    buffers[0] = gather_bits(owner, arrow_array_validity(array), rows);
    RETURN_IF_ERROR(buffers[0] != NULL ? QRES_OK : QRES_E_MEMORY);
    array->offset = 0;
    array->null_count = -1;
    if (type->layout == ARROW_LAYOUT_OFFSETS) {
        return gather_strings(owner, buffers, type->width, rows);
    }
    buffers[1] = out = type->layout == ARROW_LAYOUT_BITS
                           ? gather_bits(owner, values, rows)
                           : allocate_block(owner, rows.count * type->width);
    RETURN_IF_ERROR(out != NULL ? QRES_OK : QRES_E_MEMORY);
    for (uint64_t i = 0; type->width != 0 && i < rows.count; i++) {
        memcpy(out + i * type->width,
               values + (rows.first + i * rows.stride) * type->width,
               type->width);
    }
    return QRES_OK;
}

/* Also for decimals and intervals that the caller may yet convert. */
static bool find_layout(const char *format, struct arrow_type *type) {
    const char *bits = strrchr(format, ',');

    if (strncmp(format, "d:", 2) != 0 && strcmp(format, "tin") != 0) {
        return arrow_type_parse(format, type) &&
               type->layout != ARROW_LAYOUT_NULL;
    }
    *type = (struct arrow_type){.layout = ARROW_LAYOUT_SAME, .width = 16};
    if (bits != strchr(format, ',')) {
        type->width = (uint32_t)strtoul(bits + 1, NULL, 10) / 8;
    }
    return true;
}

static int add_flat_array(struct flat_owner *owner, const char *format,
                          const struct ArrowArray *array,
                          struct flat_rows rows) {
    struct ArrowArray *copy = allocate_block(owner, sizeof *copy);
    struct arrow_type type;

    RETURN_IF_ERROR(copy != NULL ? QRES_OK : QRES_E_MEMORY);
    *copy = *array;
    copy->length = (int64_t)rows.count;
    copy->offset = rows.count != 0 ? (int64_t)rows.first : 0;
    copy->null_count = array->null_count > 0 ? -1 : array->null_count;
    copy->release = release_flat_array;
    copy->private_data = NULL;
    if (rows.count != 0 && (rows.stride != 1 || rows.present != NULL) &&
        format != NULL && find_layout(format, &type)) {
        RETURN_IF_ERROR(arrow_array_has_buffers(&type, array)
                            ? gather_rows(owner, copy, &type, rows)
                            : QRES_E_DATA);
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers */
    return ARRAY_PUSH(&owner->arrays, copy);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by FLAT_DEPTH_MAX */
static int add_flat_arrays(struct flat_owner *owner,
                           const struct ArrowSchema *field,
                           const struct ArrowArray *array,
                           struct flat_rows rows) {
    int64_t count = count_parts(field);
    bool is_list = !is_arrow_struct(field);
    int64_t size = is_list ? count : 1; /* child elements per element */

    if (array->length < 0 || array->offset < 0 ||
        array->length > INT64_MAX - array->offset ||
        (count > 0 &&
         (array->n_children != field->n_children || array->children == NULL))) {
        return QRES_E_DATA;
    }
    rows.first += (uint64_t)array->offset;
    if (count < 0) {
        return add_flat_array(owner, field->format, array, rows);
    }
    if (array->n_buffers > 0 && arrow_array_validity(array) != NULL) {
        rows.present = gather_bits(owner, array->buffers[0], rows);
        RETURN_IF_ERROR(rows.present != NULL ? QRES_OK : QRES_E_MEMORY);
    }
    rows.first *= (uint64_t)size;
    rows.stride *= (uint64_t)size;
    for (int64_t i = 0; i < count; i++, rows.first += is_list) {
        const struct ArrowArray *child = array->children[is_list ? 0 : i];

        if (child == NULL ||
            child->length / size < array->offset + array->length) {
            return QRES_E_DATA;
        }
        RETURN_IF_ERROR(add_flat_arrays(owner, field->children[is_list ? 0 : i],
                                        child, rows));
    }
    return QRES_OK;
}

int arrow_flat_batch(const struct ArrowSchema *nested, struct ArrowArray *batch,
                     struct fault *fault) {
    static const void *no_nulls[1];
    const struct flat_rows all = {0, 1, (uint64_t)batch->length, NULL};
    struct flat_owner *owner;
    int result;

    if (nested == NULL) {
        return QRES_OK;
    }
    if ((owner = calloc(1, sizeof *owner)) == NULL) {
        return fault_memory(fault);
    }
    owner->batch = *batch;
    result = add_flat_arrays(owner, nested, &owner->batch, all);
    *batch = (struct ArrowArray){.length = batch->length,
                                 .n_buffers = 1,
                                 .n_children = (int64_t)owner->arrays.count,
                                 .buffers = no_nulls,
                                 .children = owner->arrays.items,
                                 .release = release_flat_array,
                                 .private_data = owner};
    return result == QRES_E_DATA
               ? fault_set(fault, result,
                           "the lengths or buffers of a nested Arrow array do "
                           "not match its schema")
               : fault_code(fault, result);
}
