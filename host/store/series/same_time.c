/*
 * same_time.c: merges the readings and points of one key and time.
 *
 * Module: store/series. Spec: spec/series.md 4.1. A device whose clock has
 * stopped gives one time to very many readings. Each is therefore compared with
 * two rows at most, and retries are found by a hash.
 */
#include "same_time.h"

#include <stdlib.h>

int same_time_add_value(struct same_time *all, uint32_t field,
                        const struct series_value *value) {
    struct same_time_value added = {field, (uint16_t)value->type, false,
                                    value->natural};

    if (value->type == SERIES_STRING) {
        added.bits = name_table_add(&all->strings, value->text);
        if (added.bits == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return ARRAY_PUSH(&all->next, added);
}

struct series_value same_time_value(const struct same_time *all,
                                    const struct same_time_value *value) {
    struct series_value out = {.type = (enum series_type)value->type,
                               .natural = value->bits};

    if (value->type == SERIES_STRING) {
        out.text = name_table_at(&all->strings, (uint32_t)value->bits);
    }
    return out;
}

static int compare_value_fields(const void *left, const void *right) {
    return compare_u32s(&((const struct same_time_value *)left)->field,
                        &((const struct same_time_value *)right)->field);
}

static struct same_time_value *
find_same_field(const struct same_time_values *values,
                const struct same_time_value *value) {
    return values->count == 0 ? NULL
                              : bsearch(value, values->items, values->count,
                                        sizeof *value, compare_value_fields);
}

static bool values_differ(const struct same_time_value *a,
                          const struct same_time_value *b) {
    return a->type != b->type || a->bits != b->bits;
}

/* A reading without values reports a gap, so it stays apart from the others. */
static bool accepts_reading(const struct same_time_row *row,
                            const struct same_time_values *reading) {
    for (size_t i = 0; i < reading->count; i++) {
        const struct same_time_value *old =
            find_same_field(&row->values, &reading->items[i]);

        if (old != NULL && values_differ(old, &reading->items[i])) {
            return false;
        }
    }
    return !row->is_removed &&
           (row->values.count == 0) == (reading->count == 0);
}

/* The index of the row that the next one merges into, or `count`. */
static size_t choose_same_time_row(const struct same_time *all, bool is_point) {
    const struct same_time_row *rows = all->rows.items;
    size_t last = all->count - 1;

    if (all->count == 0) {
        return 0;
    }
    /* Successive points merge in the same way whatever preceded them. */
    if (all->is_for_storage) {
        return is_point && rows[last].head.is_point ? last : all->count;
    }
    if (is_point || accepts_reading(&rows[0], &all->next)) {
        return 0;
    }
    return accepts_reading(&rows[last], &all->next) ? last : all->count;
}

/* A point leaves one value of each of its fields, which is in the first row. */
static void remove_corrected_values(struct same_time *all) {
    for (size_t i = 1; i < all->count; i++) {
        struct same_time_values *values = &all->rows.items[i].values;
        size_t kept = 0;

        for (size_t k = 0; k < values->count; k++) {
            if (find_same_field(&all->next, &values->items[k]) == NULL) {
                values->items[kept++] = values->items[k];
            }
        }
        values->count = kept;
        all->rows.items[i].is_removed = kept == 0;
    }
}

/* A retry changes no value, but it counts as the last row that had them. */
static int put_next_values(const struct same_time *all,
                           struct same_time_values *values, bool is_returned,
                           bool is_retry) {
    struct same_time_values before;

    RETURN_IF_ERROR(ARRAY_RESERVE(values, all->next.count));
    before = *values;
    for (size_t i = 0; i < all->next.count; i++) {
        struct same_time_value value = all->next.items[i];
        struct same_time_value *old = find_same_field(&before, &value);

        value.is_returned = is_returned;
        if (is_retry && (old == NULL || values_differ(old, &value))) {
            continue;
        }
        *(old != NULL ? old : &values->items[values->count++]) = value;
    }
    ARRAY_SORT(values, compare_value_fields);
    return QRES_OK;
}

static int merge_next_row(struct same_time *all, const struct series_row *head,
                          bool is_returned, uint32_t *place) {
    struct same_time_row *row;

    *place = (uint32_t)choose_same_time_row(all, head->is_point);
    RETURN_IF_ERROR(ARRAY_PAD(&all->rows, (size_t)*place + 1));
    row = &all->rows.items[*place];
    if (*place == all->count) {
        all->count++;
        row->head = *head;
        row->values.count = 0;
        row->is_removed = false;
    }
    row->head.revision = head->revision;
    if (!head->is_point) {
        RETURN_IF_ERROR(ARRAY_PUSH(&all->places, *place));
    } else if (!all->is_for_storage) {
        remove_corrected_values(all);
    }
    return put_next_values(all, &row->values, is_returned, false);
}

int same_time_add_row(struct same_time *all, const struct series_row *head,
                      bool is_returned, uint32_t *place) {
    uint32_t number = all->readings.count;
    int result;

    ARRAY_SORT(&all->next, compare_value_fields);
    if (!head->is_point) {
        const struct qres_cell bytes = {(const uint8_t *)all->next.items,
                                        all->next.count *
                                            sizeof *all->next.items};

        number = name_table_add(&all->readings,
                                bytes.size != 0 ? bytes : qres_cell_of(""));
    }
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    if (number < all->places.count) {
        *place = NAME_NONE;
        result = put_next_values(
            all, &all->rows.items[all->places.items[number]].values,
            is_returned, true);
    } else {
        result = merge_next_row(all, head, is_returned, place);
    }
    all->next.count = 0;
    return result;
}

void same_time_clear(struct same_time *all) {
    all->count = all->next.count = all->places.count = 0;
    name_table_free(&all->strings);
    name_table_free(&all->readings);
}

void same_time_free(struct same_time *all) {
    same_time_clear(all);
    for (size_t i = 0; i < all->rows.count; i++) {
        ARRAY_FREE(&all->rows.items[i].values);
    }
    ARRAY_FREE(&all->rows);
    ARRAY_FREE(&all->next);
    ARRAY_FREE(&all->places);
}
