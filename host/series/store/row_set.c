/*
 * row_set.c: rows in memory, which are sorted and merged.
 *
 * Module: series/store. Spec: spec/series.md 4.
 */
#include "row_set.h"

#include <stdlib.h>
#include <string.h>

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static size_t count_values(const struct row_set *set) {
    return set->values.size / sizeof(struct set_value);
}

/* Room for an element; inline, because every value passes through here. */
static inline void *append_room(struct qres_buffer *buffer, size_t size) {
    if (size <= buffer->capacity - buffer->size) {
        buffer->size += size;
    } else if (qres_buffer_put(buffer, NULL, size) != QRES_OK) {
        return NULL;
    }
    return buffer->data + buffer->size - size;
}

size_t row_set_size(const struct row_set *set) {
    return set->rows.size + set->values.size + set->text.size;
}

int row_set_add(struct row_set *set, const struct series_row *row) {
    size_t count = row_set_count(set);
    struct set_row added = {.time_ns = row->time_ns,
                            .sequence = row->sequence,
                            .revision = row->revision,
                            .first_value = (uint32_t)count_values(set),
                            .has_own_time = row->has_own_time};

    added.key = count == 0 ? NAME_NONE : row_set_rows(set)[count - 1].key;
    if (added.key == NAME_NONE ||
        qres_cell_compare(name_table_at(&set->keys, added.key), row->key) !=
            0) {
        added.key = name_table_add(&set->keys, row->key);
    }
    if (added.key == NAME_NONE || count_values(set) > INT32_MAX ||
        append_room(&set->rows, sizeof added) == NULL) {
        return QRES_E_MEMORY;
    }
    row_set_rows(set)[count] = added;
    return QRES_OK;
}

int row_set_add_value(struct row_set *set, uint32_t field,
                      const struct series_value *value) {
    struct set_value added = {field, (uint8_t)value->type, value->natural};

    if (value->type == SERIES_STRING) {
        added.bits = (uint64_t)set->text.size << 32 | value->text.size;
        if (set->text.size > INT32_MAX ||
            qres_buffer_put(&set->text, value->text.text, value->text.size) !=
                QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    if (append_room(&set->values, sizeof added) == NULL) {
        return QRES_E_MEMORY;
    }
    row_set_values(set)[count_values(set) - 1] = added;
    row_set_rows(set)[row_set_count(set) - 1].value_count++;
    return QRES_OK;
}

struct series_row row_set_head(const struct row_set *set,
                               const struct set_row *row) {
    return (struct series_row){.time_ns = row->time_ns,
                               .sequence = row->sequence,
                               .revision = row->revision,
                               .key = name_table_at(&set->keys, row->key),
                               .has_own_time = row->has_own_time};
}

void row_set_filter(struct row_set *set,
                    bool (*keeps)(void *context, const struct series_row *head),
                    void *context) {
    struct set_row *rows = row_set_rows(set);
    struct set_value *values = row_set_values(set);
    size_t row_count = 0;
    size_t value_count = 0;
    size_t text_size = 0;

    for (size_t i = 0; i < row_set_count(set); i++) {
        struct set_row row = rows[i];
        struct series_row head = row_set_head(set, &row);

        if (!keeps(context, &head)) {
            continue;
        }
        rows[row_count] = row;
        rows[row_count++].first_value = (uint32_t)value_count;
        for (uint32_t k = 0; k < row.value_count; k++) {
            struct set_value value = values[row.first_value + k];
            uint32_t size = (uint32_t)value.bits;

            if (value.type == SERIES_STRING && size != 0) {
                memmove(set->text.data + text_size,
                        set->text.data + (value.bits >> 32), size);
                value.bits = (uint64_t)text_size << 32 | size;
                text_size += size;
            }
            values[value_count++] = value;
        }
    }
    set->rows.size = row_count * sizeof *rows;
    set->values.size = value_count * sizeof *values;
    set->text.size = text_size;
}

/* ---- sorting ------------------------------------------------------------ */

static int rank_keys(struct row_set *set) {
    uint32_t count = set->keys.count;
    uint32_t *sorted = calloc(count, sizeof *sorted);
    uint32_t *ranks = calloc(count, sizeof *ranks);
    int result = sorted != NULL && ranks != NULL
                     ? name_table_order(&set->keys, sorted)
                     : QRES_E_MEMORY;

    if (result == QRES_OK) {
        for (uint32_t i = 0; i < count; i++) {
            ranks[sorted[i]] = i;
        }
        for (size_t i = 0; i < row_set_count(set); i++) {
            row_set_rows(set)[i].rank = ranks[row_set_rows(set)[i].key];
        }
    }
    free(sorted);
    free(ranks);
    return result;
}

/* Rows that can merge become adjacent, and so do the pieces of one row. */
static int compare_by_key(const void *left, const void *right) {
    const struct set_row *a = left;
    const struct set_row *b = right;

    return a->month != b->month       ? ORDER(a->month, b->month)
           : a->rank != b->rank       ? ORDER(a->rank, b->rank)
           : a->time_ns != b->time_ns ? ORDER(a->time_ns, b->time_ns)
           : a->has_own_time != b->has_own_time
               ? ORDER(a->has_own_time, b->has_own_time)
           : a->sequence != b->sequence ? ORDER(a->sequence, b->sequence)
                                        : ORDER(a->first_value, b->first_value);
}

static int compare_by_time(const void *left, const void *right) {
    const struct set_row *a = left;
    const struct set_row *b = right;

    return a->time_ns != b->time_ns ? ORDER(a->time_ns, b->time_ns)
                                    : ORDER(a->sequence, b->sequence);
}

/* The rows of a single segment or device are often in order already. */
static void sort_rows(struct row_set *set,
                      int (*compare)(const void *, const void *)) {
    struct set_row *rows = row_set_rows(set);

    for (size_t i = 1; i < row_set_count(set); i++) {
        if (compare(&rows[i - 1], &rows[i]) > 0) {
            qsort(rows, row_set_count(set), sizeof *rows, compare);
            return;
        }
    }
}

void row_set_sort_by_time(struct row_set *set) {
    sort_rows(set, compare_by_time);
}

/* ---- merging ------------------------------------------------------------ */

static bool belong_together(const struct row_set *set, const struct set_row *a,
                            const struct set_row *b) {
    return a->sequence == b->sequence ||
           (a->time_ns == b->time_ns && a->key == b->key && a->has_own_time &&
            b->has_own_time && name_table_at(&set->keys, a->key).size != 0);
}

static bool are_equal(const struct row_set *set, const struct set_value *a,
                      const struct set_value *b) {
    if (a->type != b->type || a->type != SERIES_STRING) {
        return a->type == b->type && a->bits == b->bits;
    }
    return qres_cell_compare(row_set_value(set, a).text,
                             row_set_value(set, b).text) == 0;
}

/*
 * Applies a row's values to those from index `first` on. `places` has, for each
 * field, the index of a value or any number.
 */
static int apply_row(struct row_set *set, const struct set_row *row,
                     size_t first, uint32_t *places, bool *is_change) {
    for (uint32_t k = 0; k < row->value_count; k++) {
        struct set_value *values = row_set_values(set);
        struct set_value value = values[row->first_value + k];
        uint32_t at = places[value.field];

        if (at >= first && values[at].field == value.field) {
            *is_change |= !are_equal(set, &values[at], &value);
            values[at] = value;
            continue;
        }
        *is_change = true;
        places[value.field] = (uint32_t)count_values(set);
        if (qres_buffer_put(&set->values, &value, sizeof value) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

/* Gives the first of some rows the latest value of each field. */
static int merge_rows(struct row_set *set, struct set_row *rows, size_t count,
                      uint32_t *places) {
    size_t first = count_values(set);

    for (size_t i = 0; i < count; i++) {
        /* A merged row may have had other values in between. */
        bool is_change = rows[i].revision != rows[i].sequence;

        if (apply_row(set, &rows[i], first, places, &is_change) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        if (is_change && rows[i].revision > rows[0].revision) {
            rows[0].revision = rows[i].revision;
        }
    }
    rows[0].first_value = (uint32_t)first;
    rows[0].value_count = (uint32_t)(count_values(set) - first);
    return QRES_OK;
}

int row_set_merge(struct row_set *set, uint32_t field_count) {
    struct set_row *rows = row_set_rows(set);
    size_t count = row_set_count(set);
    uint32_t *places;
    size_t kept = 0;
    int result;

    if (count == 0) {
        return QRES_OK;
    }
    places = calloc((size_t)field_count + 1, sizeof *places);
    result = places == NULL ? QRES_E_MEMORY : rank_keys(set);
    if (result == QRES_OK) {
        sort_rows(set, compare_by_key);
    }
    for (size_t i = 0, end = 1; i < count && result == QRES_OK; i = end++) {
        while (end < count && belong_together(set, &rows[i], &rows[end])) {
            end++;
        }
        if (end - i > 1) {
            result = merge_rows(set, rows + i, end - i, places);
        }
        rows[kept++] = rows[i];
    }
    set->rows.size = kept * sizeof *rows;
    free(places);
    return result;
}

void row_set_clear(struct row_set *set) {
    set->rows.size = 0;
    set->values.size = 0;
    set->text.size = 0;
    name_table_free(&set->keys);
}

void row_set_free(struct row_set *set) {
    qres_buffer_free(&set->rows);
    qres_buffer_free(&set->values);
    qres_buffer_free(&set->text);
    name_table_free(&set->keys);
}
