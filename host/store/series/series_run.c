/*
 * series_run.c: transposes rows into a run of columns.
 *
 * Module: store/series.
 */
#include "store_series_private.h"

#include <math.h>

#include "series_run.h"
#include "table_batch.h"

#define RUN_ROWS_MAX  1024
#define RUN_CELLS_MAX 65536 /* were every field to occur */
#define RUN_TEXT_MAX  ((size_t)1 << 20)

int run_builder_open(struct run_builder *builder, uint32_t field_count) {
    size_t rows = RUN_CELLS_MAX / ((size_t)field_count + 1) + 1;

    builder->capacity = rows < RUN_ROWS_MAX ? rows : RUN_ROWS_MAX;
    builder->heads = malloc(3 * builder->capacity * sizeof *builder->heads);
    builder->slots = calloc((size_t)field_count + 1,
                            SERIES_TYPE_COUNT * sizeof *builder->slots);
    return builder->heads != NULL && builder->slots != NULL ? QRES_OK
                                                            : QRES_E_MEMORY;
}

bool run_builder_is_full(const struct run_builder *builder) {
    return builder->count == builder->capacity ||
           builder->text_size > RUN_TEXT_MAX;
}

static int64_t encode_revision(uint64_t distance, bool counts_down) {
    return (int64_t)(counts_down ? (uint64_t)RUN_NEWER_CLASS - distance
                                 : distance);
}

void run_builder_add(struct run_builder *builder,
                     const struct series_row *head) {
    int64_t *heads = builder->heads + builder->count;

    QRES_ASSERT(builder->count < builder->capacity);
    builder->count++;
    heads[0] = head->time_ns;
    heads[builder->capacity] = (int64_t)head->sequence;
    heads[2 * builder->capacity] =
        head->has_own_time
            ? encode_revision(head->revision - head->sequence,
                              series_row_class(head) != CLASS_OWN_TIME)
            : RUN_ARRIVAL_TIME;
}

void run_builder_revise(struct run_builder *builder, uint64_t revision) {
    int64_t *heads = builder->heads + builder->count - 1;

    heads[2 * builder->capacity] =
        encode_revision(revision - (uint64_t)heads[builder->capacity],
                        heads[2 * builder->capacity] <= RUN_NEWER_CLASS);
}

static uint32_t *find_run_slot(const struct run_builder *builder,
                               uint32_t field, unsigned type) {
    return &builder->slots[(size_t)field * SERIES_TYPE_COUNT + type];
}

/* A column has room for all rows from the start, so nulls cost nothing. */
static int add_run_column(struct run_builder *builder, uint32_t field,
                          enum series_type type) {
    size_t rows = builder->capacity;
    struct batch_column *cells;

    RETURN_IF_ERROR(ARRAY_PAD(&builder->cells, builder->columns.count + 1));
    cells = &builder->cells.items[builder->columns.count];
    cells->marks.size = cells->values.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&cells->marks, NULL, rows));
    memset(cells->marks.data, 0, rows);
    RETURN_IF_ERROR(
        type == SERIES_STRING
            ? ARRAY_RESIZE(&cells->ends, rows + 1)
            : qres_buffer_put(&cells->values, NULL, rows * sizeof(int64_t)));
    return ARRAY_PUSH(&builder->columns, run_column_of(field, type, cells));
}

int run_builder_set(struct run_builder *builder, uint32_t field,
                    const struct series_value *value) {
    uint32_t *slot = find_run_slot(builder, field, value->type);
    size_t row = builder->count - 1;
    struct batch_column *cells;

    if (*slot == 0) {
        RETURN_IF_ERROR(add_run_column(builder, field, value->type));
        *slot = (uint32_t)builder->columns.count;
    }
    cells = &builder->cells.items[*slot - 1];
    if (value->type < SERIES_BOOLEAN) {
        ((uint64_t *)(void *)cells->values.data)[row] = value->natural;
    } else if (value->type == SERIES_BOOLEAN) {
        cells->values.data[row] = (uint8_t)value->natural;
    } else {
        cells->ends.items[row] = (int64_t)cells->values.size;
        RETURN_IF_ERROR(qres_buffer_put(&cells->values, value->text.text,
                                        value->text.size));
        cells->ends.items[row + 1] = (int64_t)cells->values.size;
        builder->columns.items[*slot - 1].values = cells->values.data;
        builder->text_size += value->text.size;
    }
    cells->marks.data[row] = 1;
    return QRES_OK;
}

bool run_builder_unset(struct run_builder *builder, uint32_t field,
                       const struct series_value *value) {
    size_t row = builder->count - 1;

    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        uint32_t slot = *find_run_slot(builder, field, type);
        struct series_value old;

        if (slot == 0 || builder->columns.items[slot - 1].marks[row] == 0) {
            continue;
        }
        old = run_value(&builder->columns.items[slot - 1], row);
        builder->cells.items[slot - 1].marks.data[row] = 0;
        if (type != SERIES_STRING) {
            return value->type == type && value->natural == old.natural;
        }
        builder->cells.items[slot - 1].values.size -= old.text.size;
        return value->type == type &&
               qres_cell_compare(value->text, old.text) == 0;
    }
    return false;
}

struct series_run run_builder_view(const struct run_builder *builder,
                                   struct qres_cell key) {
    return (struct series_run){.key = key,
                               .end = builder->count,
                               .times_ns = builder->heads,
                               .sequences = builder->heads + builder->capacity,
                               .revisions =
                                   builder->heads + 2 * builder->capacity,
                               .columns = builder->columns.items,
                               .column_count = builder->columns.count};
}

void run_builder_clear(struct run_builder *builder) {
    for (size_t i = 0; i < builder->columns.count; i++) {
        const struct run_column *column = &builder->columns.items[i];

        *find_run_slot(builder, column->field, column->type) = 0;
    }
    builder->columns.count = 0;
    builder->count = 0;
    builder->text_size = 0;
}

void run_builder_free(struct run_builder *builder) {
    for (size_t i = 0; i < builder->cells.count; i++) {
        batch_column_free(&builder->cells.items[i]);
    }
    ARRAY_FREE(&builder->cells);
    ARRAY_FREE(&builder->columns);
    free(builder->heads);
    free(builder->slots);
}

size_t value_format(const struct series_value *value, char *out) {
    static const struct batch_type plain = {.kind = QRES_F64};

    return batch_text_write(&plain, value, 0, out);
}

struct series_value value_of_real(double real) {
    return isnan(real) ? NULL_VALUE
                       : (struct series_value){SERIES_FLOAT, {.real = real}};
}
