/*
 * merge_series.c: the series that a merge names, and so may remove rows from.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.2.
 */
#include <stdio.h>
#include <string.h>

#include "column_list.h"
#include "files_row_time.h"
#include "merge_private.h"
#include "text_shape.h"

/* ---- key columns -------------------------------------------------------- */

static int add_column(struct merge_series *series, struct merge_job *merge,
                      const struct qres_field *field) {
    const char *name =
        batch_schema_keep(&merge->keys, field->name, strlen(field->name));
    size_t used = strlen(series->names);

    RETURN_IF_ERROR(name != NULL ? QRES_OK : QRES_E_MEMORY);
    (void)snprintf(series->names + used, sizeof series->names - used, "%s%s",
                   used != 0 ? "," : "", name);
    return ARRAY_PUSH(&series->columns,
                      (struct series_label){name, field->kind == QRES_TEXT});
}

static const char *name_field(const void *file, uint32_t field) {
    return ((const struct qres_file *)file)->fields[field].name;
}

/*
 * Takes the next name of a list, and gives its field. That is COLUMN_NONE for a
 * partition key that only the path supplies.
 */
static int take_key_name(struct merge_job *merge, struct column_list *list,
                         const char *path, uint32_t *field) {
    size_t size = strcspn(list->rest, ",");
    const char *name = STATE_PATH("%.*s", (int)size, list->rest);
    char value[DATASET_PATH_SIZE];
    uint32_t unused[1];

    *field = column_list_next(list);
    if (*field != COLUMN_NONE) {
        return QRES_OK;
    }
    if (merge->request.plan.partitioning != QRES_PARTITIONS_NONE &&
        merge_find_path_key(path, name, value)) {
        list->rest = list->rest[size] != '\0' ? list->rest + size + 1 : NULL;
        return QRES_OK;
    }
    /* This reports the unknown name. */
    return column_list_parse(
        *list, merge->request.plan.key != NULL ? "--key" : "--where", unused,
        unused, &merge->fault);
}

static int add_keys(struct merge_series *series, struct merge_job *merge,
                    struct column_list list, const char *path) {
    const struct qres_file *file = list.table;
    struct time_columns times;
    uint32_t field;

    RETURN_IF_ERROR(files_current_time(file, &times, &merge->fault));
    while (list.rest != NULL) {
        RETURN_IF_ERROR(take_key_name(merge, &list, path, &field));
        if (field != COLUMN_NONE && !time_key_has(&times.key, field)) {
            RETURN_IF_ERROR(add_column(series, merge, &file->fields[field]));
        }
    }
    return QRES_OK;
}

static int add_condition(struct merge_series *series, struct merge_job *merge,
                         struct column_list list, const char *path) {
    const struct qres_file *file = list.table;
    const char *value = strchr(list.rest, '=');
    const char *name =
        STATE_PATH("%.*s", (int)strcspn(list.rest, "="), list.rest);
    uint32_t field;

    if (value == NULL) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "invalid --where '%.60s': expected COLUMN=VALUE",
                         name);
    }
    list.rest = name;
    RETURN_IF_ERROR(take_key_name(merge, &list, path, &field));
    if (field == COLUMN_NONE) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(add_column(series, merge, &file->fields[field]));
    series->wanted += merge_series_hash(
        series, (uint32_t)series->columns.count - 1, qres_cell_of(value + 1));
    return QRES_OK;
}

int merge_series_open(struct merge_series *series, struct merge_job *merge,
                      const struct qres_file *file, const char *path) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct column_list list = {plan->key, (uint32_t)file->info.field_count,
                               name_field, file};
    struct u32_array labels = {0};
    int result;

    series->is_keyed = plan->key != NULL;
    for (size_t i = 0; plan->where != NULL && plan->where[i] != NULL; i++) {
        list.rest = plan->where[i];
        for (size_t k = 0; k < i; k++) {
            if (strncmp(plan->where[k], list.rest,
                        strcspn(list.rest, "=") + 1) == 0) {
                return fault_set(&merge->fault, QRES_E_ARG,
                                 "no row can meet both '%.40s' and '%.40s'; "
                                 "delete one value at a time",
                                 plan->where[k], list.rest);
            }
        }
        RETURN_IF_ERROR(add_condition(series, merge, list, path));
    }
    if (series->is_keyed || !merge_corrects_rows(merge)) {
        return series->is_keyed ? add_keys(series, merge, list, path) : QRES_OK;
    }
    result = merge_find_labels(file, &labels, &merge->fault);
    for (size_t i = 0; result == QRES_OK && i < labels.count; i++) {
        result = add_column(series, merge, &file->fields[labels.items[i]]);
    }
    ARRAY_FREE(&labels);
    return result;
}

int merge_series_locate(const struct merge_series *series,
                        const struct qres_file *file,
                        struct u32_array *fields) {
    fields->count = 0;
    for (size_t i = 0; i < series->columns.count; i++) {
        RETURN_IF_ERROR(ARRAY_PUSH(
            fields, merge_find_key_field(file, series->columns.items[i].name)));
    }
    return QRES_OK;
}

bool merge_series_selects_path(const struct merge_job *merge,
                               const char *path) {
    const struct merge_series *series = merge->series;
    const char *const *where = merge->request.plan.where;
    char value[DATASET_PATH_SIZE];

    for (size_t i = 0; where != NULL && where[i] != NULL; i++) {
        size_t size = strcspn(where[i], "=");
        const char *name = STATE_PATH("%.*s", (int)size, where[i]);
        bool is_stored = false;

        for (size_t k = 0; k < series->columns.count; k++) {
            is_stored |= strcmp(series->columns.items[k].name, name) == 0;
        }
        if (!is_stored && merge_find_path_key(path, name, value) &&
            !merge_keys_match(value, where[i] + size + 1)) {
            return false;
        }
    }
    return true;
}

void merge_series_close(struct merge_series *series) {
    for (size_t i = 0; i < series->periods.count; i++) {
        ARRAY_FREE(&series->periods.items[i]);
    }
    ARRAY_FREE(&series->periods);
    ARRAY_FREE(&series->columns);
    ARRAY_FREE(&series->instants);
    name_table_free(&series->named);
    *series = (struct merge_series){0};
}

/* ---- values ------------------------------------------------------------- */

uint64_t merge_series_hash(const struct merge_series *series, uint32_t key,
                           struct qres_cell value) {
    char normal[MERGE_KEY_SIZE];

    value = qres_cell_trim(value, " \t", " \t");
    if (!series->columns.items[key].is_text) {
        if (qres_cell_has(value, '.') && !qres_cell_has(value, 'e') &&
            !qres_cell_has(value, ':')) {
            value = qres_cell_trim(qres_cell_trim(value, "", "0"), "", ".");
        }
        value = merge_normalize_key(value, normal);
    }
    return value.size != 0 ? merge_hash(key + 1, value) : 0;
}

uint64_t merge_series_hash_cell(const struct merge_series *series, uint32_t key,
                                const struct qres_file *file, uint32_t field,
                                struct qres_cell cell) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, field);
    char out[QRES_SHAPE_CELL_MAX];
    struct qres_moment moment;
    const char *format;

    if (series->columns.items[key].is_text || meaning == NULL) {
        return merge_series_hash(series, key, cell);
    }
    format = file->printer.time_formats[field];
    if (format[0] != '\0' && qres_moment_read_cell(format, cell, &moment) &&
        !qres_moment_is_far(&moment)) {
        moment.clock_ns = qres_moment_utc(&moment);
        moment.offset_s = 0;
        qres_moment_write(&moment, out);
        cell = qres_cell_of(out);
    } else if (meaning->kind != QRES_MEANING_TEXT &&
               qres_meaning_number(meaning, cell, out)) {
        cell = qres_cell_of(out);
    } else if (qres_meaning_is_null_marker(cell)) {
        cell.size = 0;
    }
    return merge_series_hash(series, key, cell);
}

/* ---- new rows ----------------------------------------------------------- */

/* It differs from the partition, also if all key columns are null. */
static uint64_t identify_series(uint64_t partition,
                                const struct merge_row *row) {
    return partition + row->series + 1;
}

static const struct series_periods *
find_periods(const struct merge_series *series, uint64_t name) {
    uint32_t number = name_table_find(
        &series->named,
        (struct qres_cell){(const uint8_t *)&name, sizeof name});

    return number != NAME_NONE ? &series->periods.items[number] : NULL;
}

static int extend_period(struct merge_series *series, uint64_t name,
                         size_t input, int64_t time_ns) {
    uint32_t number =
        name_table_add(&series->named,
                       (struct qres_cell){(const uint8_t *)&name, sizeof name});
    struct series_periods *periods;
    struct series_period *last;

    RETURN_IF_ERROR(number != NAME_NONE
                        ? ARRAY_PAD(&series->periods, (size_t)number + 1)
                        : QRES_E_MEMORY);
    periods = &series->periods.items[number];
    if (periods->count == 0 ||
        periods->items[periods->count - 1].input != input) {
        return ARRAY_PUSH(periods,
                          (struct series_period){time_ns, time_ns, input});
    }
    last = &periods->items[periods->count - 1];
    last->first_ns = time_ns < last->first_ns ? time_ns : last->first_ns;
    last->last_ns = time_ns > last->last_ns ? time_ns : last->last_ns;
    return QRES_OK;
}

int merge_series_add(struct merge_series *series, uint64_t partition,
                     size_t input, const struct merge_row *row) {
    const struct series_instant instant = {identify_series(partition, row),
                                           qres_moment_utc(&row->moment)};

    RETURN_IF_ERROR(extend_period(series, partition, input, instant.time_ns));
    RETURN_IF_ERROR(
        extend_period(series, instant.series, input, instant.time_ns));
    return ARRAY_PUSH(&series->instants, instant);
}

static int compare_instants(const void *left, const void *right) {
    const struct series_instant *a = left;
    const struct series_instant *b = right;

    return a->time_ns != b->time_ns ? compare_i64s(&a->time_ns, &b->time_ns)
                                    : compare_u64s(&a->series, &b->series);
}

void merge_series_finish(struct merge_series *series) {
    ARRAY_SORT(&series->instants, compare_instants);
}

/* A period that overlaps a closed range; or NULL. */
static const struct series_period *
find_period(const struct series_periods *periods, int64_t from_ns,
            int64_t to_ns) {
    for (size_t i = 0; periods != NULL && i < periods->count; i++) {
        if (periods->items[i].first_ns <= to_ns &&
            periods->items[i].last_ns >= from_ns) {
            return &periods->items[i];
        }
    }
    return NULL;
}

bool merge_series_overlaps(const struct merge_series *series,
                           uint64_t partition, const struct time_span *span) {
    const struct series_periods *periods = find_periods(series, partition);

    return span == NULL
               ? periods != NULL
               : span->known != 0 &&
                     find_period(periods, qres_moment_utc(&span->first),
                                 qres_moment_utc(&span->last)) != NULL;
}

/* ---- removed rows ------------------------------------------------------- */

bool merge_series_selects(const struct merge_job *merge,
                          const struct merge_row *row) {
    uint64_t partition = merge_share_of(merge)->partition;
    const struct series_periods *periods = find_periods(
        merge->series,
        merge->series->is_keyed ? identify_series(partition, row) : partition);
    int64_t time_ns = qres_moment_utc(&row->moment);

    return merge_has_range(merge)
               ? periods != NULL
               : find_period(periods, time_ns, time_ns) != NULL;
}

static int refuse_label(struct merge_job *merge) {
    return fault_set(&merge->fault, QRES_E_ARG,
                     "would remove rows with another \"%.30s\" than the new "
                     "ones; keep them with --key '%s', or overwrite them with "
                     "--key '%.30s'",
                     merge->series->names, merge->series->names,
                     merge->deletion.time_name);
}

int merge_series_remove(struct merge_job *merge, const struct merge_row *row,
                        struct series_instants *removed) {
    const struct series_instant instant = {
        identify_series(merge_share_of(merge)->partition, row),
        qres_moment_utc(&row->moment)};

    if (find_periods(merge->series, instant.series) == NULL) {
        return refuse_label(merge);
    }
    return merge_has_range(merge) ? QRES_OK : ARRAY_PUSH(removed, instant);
}

/* The first of the sorted instants that is not before `wanted`. */
static size_t find_instant(const struct series_instants *instants,
                           const struct series_instant *wanted) {
    size_t low = 0;

    for (size_t high = instants->count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (compare_instants(&instants->items[middle], wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const char *write_instant(int64_t time_ns, bool has_zone,
                                 char out[QRES_MOMENT_TEXT_SIZE]) {
    out[qres_moment_write_iso(&(struct qres_moment){time_ns, 0, has_zone},
                              out)] = '\0';
    return out;
}

static int refuse_orphan(struct merge_job *merge, struct series_instant row,
                         bool has_zone) {
    const struct merge_series *series = merge->series;
    const struct series_period *period = find_period(
        find_periods(series, series->is_keyed
                                 ? row.series
                                 : merge_share_of(merge)->partition),
        row.time_ns, row.time_ns);
    char texts[3][QRES_MOMENT_TEXT_SIZE];

    return fault_set(
        &merge->fault, QRES_E_ARG,
        "no new row replaces that of %s; keep such rows with --update, or "
        "remove them with --from %s --to %s",
        write_instant(row.time_ns, has_zone, texts[0]),
        write_instant(period->first_ns, has_zone, texts[1]),
        write_instant(qres_add64_sat(period->last_ns, 1), has_zone, texts[2]));
}

/* A timestamp may be only a date, or be shared by the rows of many sensors. */
static int refuse_surplus(struct merge_job *merge, struct series_instant row,
                          bool has_zone) {
    char text[QRES_MOMENT_TEXT_SIZE];

    if (merge->ignores_clock) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "would replace whole days by parts of them, "
                         "because the time of day is a separate column; "
                         "name both columns with --time, or supply all "
                         "rows of these days");
    }
    return fault_set(&merge->fault, QRES_E_ARG,
                     "has more rows at %s than the new ones; keep those of "
                     "other sensors with --key, or specify --from and --to",
                     write_instant(row.time_ns, has_zone, text));
}

int merge_series_check(struct merge_job *merge, struct series_instants *removed,
                       bool has_zone) {
    const struct series_instants *added = &merge->series->instants;
    bool updates = merge->request.plan.updates != 0;
    size_t taken = 0; /* successors of the earlier rows at this instant */

    ARRAY_SORT(removed, compare_instants);
    for (size_t i = 0; i < removed->count; i++) {
        const struct series_instant *row = &removed->items[i];
        size_t at;

        /* An update has checked that the rows which it joins are equal. */
        taken = i != 0 && !updates && compare_instants(row - 1, row) == 0
                    ? taken + 1
                    : 0;
        at = find_instant(added, row) + taken;
        if (at < added->count &&
            compare_instants(&added->items[at], row) == 0) {
            continue;
        }
        if (updates) {
            return refuse_label(merge);
        }
        return taken != 0 ? refuse_surplus(merge, *row, has_zone)
                          : refuse_orphan(merge, *row, has_zone);
    }
    return QRES_OK;
}
