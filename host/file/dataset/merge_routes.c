/*
 * merge_routes.c: assigns new rows to the files of a directory.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. A merge of one input
 * sorts its rows by their set of files, and writes a piece for each set.
 */
#include "merge_routes_private.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "files_rows.h"

#define CALENDAR_TEXT_SIZE 40
#define KEY_COUNT_MAX      16

/* The value of each key of the directory; empty: null. */
struct key_values {
    struct qres_cell of[KEY_COUNT_MAX];
    char texts[KEY_COUNT_MAX][CALENDAR_TEXT_SIZE];
};

/* The state while one input is divided. */
struct input_router {
    struct routes *routes;
    const char *path;
    struct key_values values;        /* of the current row */
    uint32_t columns[KEY_COUNT_MAX]; /* in the cursor; or COLUMN_NONE */
    bool is_derived[KEY_COUNT_MAX];  /* from the timestamp */
    struct key_cursor cursor;
    struct series_walk series;
    struct qres_buffer name;
    struct name_table sets; /* of files, as arrays of their numbers */
};

/* ---- keys --------------------------------------------------------------- */

static struct qres_cell read_stored_value(const struct routes *routes,
                                          size_t file, size_t key,
                                          struct key_reader *reader) {
    const char *value = merge_path_value(routes->files.items[file].member.path +
                                             strlen(routes->merge->root),
                                         routes->keys.items[key].name, reader);

    return qres_cell_of(value != NULL ? value : "");
}

/* A format has the parts y, m, d and h, which capitals leave unpadded. */
static struct qres_cell write_calendar_value(const char *format,
                                             const struct qres_moment *moment,
                                             char out[CALENDAR_TEXT_SIZE]) {
    static const char parts[] = "ymdhYMDH";
    static const uint8_t starts[] = {0, 5, 8, 11};
    char iso[QRES_MOMENT_TEXT_SIZE] = "";
    size_t size = 0;

    (void)qres_moment_write_iso(moment, iso);
    for (; *format != '\0'; format++) {
        const char *part = strchr(parts, *format);
        const char *text =
            part != NULL ? iso + starts[(part - parts) % 4] : format;
        size_t count = part == NULL ? 1 : part == parts ? 4 : 2;
        size_t zero = part != NULL && part - parts >= 4 && text[0] == '0';

        memcpy(out + size, text + zero, count - zero);
        size += count - zero;
    }
    return (struct qres_cell){(const uint8_t *)out, size};
}

/* With month=01, a file that has the January of two years does not qualify. */
static bool follows_calendar(const struct routes *routes, size_t key,
                             const char *format) {
    const char *unit = strpbrk(format, "hH") != NULL   ? "ymdh"
                       : strpbrk(format, "dD") != NULL ? "ymd"
                       : strpbrk(format, "mM") != NULL ? "ym"
                                                       : "y";
    char texts[2][CALENDAR_TEXT_SIZE];
    struct key_reader reader;
    bool has_rows = false;

    for (size_t i = 0; i < routes->files.count; i++) {
        const struct time_span *span = &routes->files.items[i].span;
        const struct qres_cell value =
            read_stored_value(routes, i, key, &reader);

        has_rows |= span->known != 0;
        if (span->known != 0 &&
            (!qres_cell_same(
                 value, write_calendar_value(format, &span->first, texts[0])) ||
             !qres_cell_same(
                 write_calendar_value(unit, &span->first, texts[0]),
                 write_calendar_value(unit, &span->last, texts[1])))) {
            return false;
        }
    }
    return has_rows;
}

/* The name suggests a format, and the rows of all files must confirm it. */
static void find_calendar_format(struct routes *routes, size_t index) {
    struct partition_key *key = &routes->keys.items[index];
    static const char *const formats[][2] = {
        {"year", "y"},   {"month", "m"},    {"month", "M"},  {"month", "y-m"},
        {"month", "ym"}, {"day", "d"},      {"day", "D"},    {"day", "y-m-d"},
        {"day", "ymd"},  {"date", "y-m-d"}, {"date", "ymd"}, {"dt", "y-m-d"},
        {"dt", "ymd"},   {"hour", "h"},     {"hour", "H"}};

    for (size_t i = 0;
         key->format == NULL && i < sizeof formats / sizeof *formats; i++) {
        if (strcasecmp(key->name, formats[i][0]) == 0) {
            key->has_calendar_name = true;
            key->format = follows_calendar(routes, index, formats[i][1])
                              ? formats[i][1]
                              : NULL;
        }
    }
}

static int check_exactness(struct routes *routes, size_t key) {
    struct name_table values = {0};
    struct name_table normal = {0};
    char text[MERGE_KEY_SIZE];
    struct key_reader reader;
    bool is_added = true;

    for (size_t i = 0; is_added && i < routes->files.count; i++) {
        const struct qres_cell value =
            read_stored_value(routes, i, key, &reader);

        is_added = name_table_add(&values, value) != NAME_NONE &&
                   name_table_add(&normal, merge_normalize_key(value, text)) !=
                       NAME_NONE;
    }
    routes->keys.items[key].is_exact = values.count != normal.count;
    name_table_free(&values);
    name_table_free(&normal);
    return is_added ? QRES_OK : QRES_E_MEMORY;
}

static bool differs_from_key(const struct qres_file *file, uint32_t field,
                             struct qres_cell value) {
    char texts[2][MERGE_KEY_SIZE];
    struct fault ignored = {0}; /* the merge of the file reports damage */
    struct key_cursor cursor;
    bool differs = false;

    value = merge_normalize_key(value, texts[0]);
    if (key_cursor_open(&cursor, file, &(struct u32_array){&field, 1, 1},
                        &ignored) == QRES_OK &&
        files_rows_next(cursor.rows) == QRES_OK) {
        for (; !differs && cursor.row < cursor.rows->batch.row_count;
             cursor.row++) {
            const struct qres_cell cell = key_cursor_cell(&cursor, 0);

            differs =
                cell.size != 0 && !qres_meaning_is_null_marker(cell) &&
                !qres_cell_same(merge_normalize_key(cell, texts[1]), value);
        }
    }
    qres_rows_close(cursor.rows);
    return differs;
}

void routes_find_shadowed_keys(struct routes *routes, size_t index,
                               const struct qres_file *file) {
    const struct qres_dataset *dataset = routes->dataset;
    const char *path =
        routes->files.items[index].member.path + strlen(routes->merge->root);
    struct key_reader reader;

    for (size_t i = 0; i < dataset->path_columns.count && i < KEY_COUNT_MAX;
         i++) {
        const char *name =
            dataset->info.fields[dataset->path_columns.items[i].field].name;
        const char *value = merge_path_value(path, name, &reader);
        uint32_t field = merge_find_key_field(file, name);

        if (value != NULL && field != COLUMN_NONE &&
            differs_from_key(file, field, qres_cell_of(value))) {
            routes->shadowed_keys |= 1u << i;
        }
    }
}

static int list_partition_keys(struct routes *routes) {
    const struct qres_dataset *dataset = routes->dataset;

    if (dataset->path_columns.count > KEY_COUNT_MAX) {
        return fault_set(&routes->merge->fault, QRES_E_LIMIT,
                         "has over %d partition keys; merge its subdirectories "
                         "separately",
                         KEY_COUNT_MAX);
    }
    for (size_t i = 0; i < dataset->path_columns.count; i++) {
        uint32_t field = dataset->path_columns.items[i].field;

        RETURN_IF_ERROR(ARRAY_PUSH(
            &routes->keys,
            (struct partition_key){.name = dataset->info.fields[field].name}));
        RETURN_IF_ERROR(check_exactness(routes, i));
        find_calendar_format(routes, i);
    }
    return QRES_OK;
}

/* ---- partitions and series ---------------------------------------------- */

/* Finds or adds these values in the partitions, series or families. */
static int identify(struct routes *routes, const struct key_values *values,
                    struct name_table *table, struct qres_buffer *name,
                    uint32_t *number) {
    char text[MERGE_KEY_SIZE];

    name->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(name, "/", 1));
    for (size_t i = 0; i < routes->keys.count; i++) {
        const struct partition_key *key = &routes->keys.items[i];
        const struct qres_cell value =
            key->is_exact ? values->of[i]
                          : merge_normalize_key(values->of[i], text);

        if (table == &routes->partitions || !key->has_calendar_name ||
            (table == &routes->series_names && key->format == NULL)) {
            RETURN_IF_ERROR(
                qres_buffer_put_sized(name, value.text, value.size));
        }
    }
    *number = name_table_add(table, qres_buffer_view(name));
    return *number != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
}

static int identify_series(struct routes *routes,
                           const struct key_values *values,
                           struct qres_buffer *name, uint32_t *number) {
    struct routed_series fresh = ROUTED_SERIES_INIT;

    RETURN_IF_ERROR(
        identify(routes, values, &routes->series_names, name, number));
    if (*number < routes->series.count) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        identify(routes, values, &routes->families, name, &fresh.family));
    return ARRAY_PUSH(&routes->series, fresh);
}

static int keep_value(struct routes *routes, struct qres_cell value,
                      struct qres_cell *kept) {
    *kept = value.size == 0
                ? qres_cell_of("")
                : (struct qres_cell){
                      (const uint8_t *)batch_schema_keep(
                          &routes->merge->keys, value.text, value.size),
                      value.size};
    return kept->text != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int group_file(struct routes *routes, size_t index,
                      struct qres_buffer *name) {
    struct routed_file *file = &routes->files.items[index];
    struct key_values values;
    struct key_reader reader;

    for (size_t i = 0; i < routes->keys.count; i++) {
        RETURN_IF_ERROR(keep_value(routes,
                                   read_stored_value(routes, index, i, &reader),
                                   &values.of[i]));
    }
    RETURN_IF_ERROR(
        identify(routes, &values, &routes->partitions, name, &file->partition));
    return identify_series(routes, &values, name, &file->series);
}

int routes_group_files(struct routes *routes) {
    struct qres_buffer name = {0};
    int result = list_partition_keys(routes);

    for (size_t i = 0; result == QRES_OK && i < routes->files.count; i++) {
        result = group_file(routes, i, &name);
    }
    qres_buffer_free(&name);
    return result == QRES_OK ? routes_find_twins(routes) : result;
}

/* ---- the files of a row ------------------------------------------------- */

static void narrow_range(struct routed_series *series, int64_t instant,
                         int64_t first, int64_t last) {
    int64_t from = last < instant     ? last + 1
                   : first <= instant ? first
                                      : INT64_MIN;
    int64_t to = first > instant   ? first - 1
                 : last >= instant ? last
                                   : INT64_MAX;

    series->from_ns = from > series->from_ns ? from : series->from_ns;
    series->to_ns = to < series->to_ns ? to : series->to_ns;
}

/* The result is kept, because the next row usually has the same. */
int routes_locate_instant(struct routes *routes, uint32_t number,
                          int64_t instant) {
    struct routed_series *series = &routes->series.items[number];
    int64_t before = INT64_MIN;
    int64_t after = INT64_MAX;

    if (instant >= series->from_ns && instant <= series->to_ns) {
        return QRES_OK;
    }
    series->from_ns = INT64_MIN;
    series->to_ns = INT64_MAX;
    series->covering.count = 0;
    series->neighbours[0] = series->neighbours[1] = NAME_NONE;
    for (size_t k = 0; k < series->files.count; k++) {
        uint32_t i = series->files.items[k];
        int64_t first = qres_moment_utc(&routes->files.items[i].span.first);
        int64_t last = qres_moment_utc(&routes->files.items[i].span.last);

        narrow_range(series, instant, first, last);
        if (first <= instant && instant <= last) {
            RETURN_IF_ERROR(ARRAY_PUSH(&series->covering, i));
        } else if (last < instant && last >= before) {
            before = last;
            series->neighbours[0] = i;
        } else if (first > instant && first < after) {
            after = first;
            series->neighbours[1] = i;
        }
    }
    ARRAY_SORT(&series->covering, compare_u32s);
    return QRES_OK;
}

static int put_path_value(struct qres_buffer *out, struct qres_cell value) {
    if (value.size == 0) {
        return state_file_print(out, PARTITION_NULL);
    }
    for (size_t i = 0; i < value.size; i++) {
        uint8_t byte = value.text[i];
        bool is_escaped =
            byte < ' ' || strchr("\"#%*/:<=>?[\\]|", byte) != NULL ||
            (i == 0 && qres_cell_same(value, qres_cell_of("NULL")));

        RETURN_IF_ERROR(is_escaped ? state_file_print(out, "%%%02X", byte)
                                   : qres_buffer_put(out, &byte, 1));
    }
    return QRES_OK;
}

static int add_new_file(struct input_router *router, uint32_t partition,
                        uint32_t series) {
    struct routes *routes = router->routes;
    struct merge_job *merge = routes->merge;
    struct qres_buffer *path = &router->name;
    struct routed_file file = {.partition = partition, .series = series};

    path->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(path, merge->root, strlen(merge->root)));
    for (size_t i = 0; i < routes->keys.count; i++) {
        RETURN_IF_ERROR(
            put_path_value(path, qres_cell_of(routes->keys.items[i].name)));
        RETURN_IF_ERROR(qres_buffer_put(path, "=", 1));
        RETURN_IF_ERROR(put_path_value(path, router->values.of[i]));
        RETURN_IF_ERROR(qres_buffer_put(path, "/", 1));
    }
    RETURN_IF_ERROR(state_file_print(path, NEW_FILE_NAME));
    file.member.path = batch_schema_keep(&merge->keys, path->data, path->size);
    RETURN_IF_ERROR(file.member.path != NULL ? QRES_OK : QRES_E_MEMORY);
    return ARRAY_PUSH(&routes->files, file);
}

static bool contradicts(const struct partition_key *key, struct qres_cell value,
                        const struct qres_moment *moment) {
    char buffers[2][MERGE_KEY_SIZE];
    char text[CALENDAR_TEXT_SIZE];

    return !qres_cell_same(
        merge_normalize_key(write_calendar_value(key->format, moment, text),
                            buffers[0]),
        merge_normalize_key(value, buffers[1]));
}

/* Calendar keys follow the clock of the stored rows, if that has an offset. */
static int derive_values(struct input_router *router,
                         const struct merge_row *row, uint32_t neighbour) {
    const struct routes *routes = router->routes;
    struct qres_moment moment = row->moment;

    if (neighbour != NAME_NONE && row->has_time && moment.has_zone) {
        const struct time_span *span = &routes->files.items[neighbour].span;

        moment.offset_s = span->last.offset_s;
        moment.clock_ns =
            qres_add64_wrap(qres_moment_utc(&row->moment),
                            moment.offset_s * INT64_C(1000000000));
    }
    for (size_t i = 0; i < routes->keys.count; i++) {
        const struct partition_key *key = &routes->keys.items[i];
        struct qres_cell *value = &router->values.of[i];
        struct qres_cell derived;

        if (key->format == NULL || !row->has_time ||
            qres_moment_is_far(&row->moment) ||
            routes->dataset->has_named_zone) {
            RETURN_IF_ERROR(
                !router->is_derived[i]
                    ? QRES_OK
                    : fault_set(&routes->merge->fault, QRES_E_DATA,
                                "the timestamp of a row does not give "
                                "its partition; add the column \"%.60s\"",
                                key->name));
            continue;
        }
        derived =
            write_calendar_value(key->format, &moment, router->values.texts[i]);
        if (router->is_derived[i] || value->size == 0 ||
            !contradicts(key, *value, &moment)) {
            *value = derived;
        } else if (contradicts(key, *value, &row->moment)) {
            return fault_set(&routes->merge->fault, QRES_E_DATA,
                             "has %s=%.*s in a row whose timestamp gives %.*s; "
                             "correct or remove that column",
                             key->name,
                             value->size < 30 ? (int)value->size : 30,
                             (const char *)value->text, (int)derived.size,
                             (const char *)derived.text);
        }
    }
    return QRES_OK;
}

/* For a row within no file: the nearest one of its partition, or a new one. */
static int choose_file(struct input_router *router, const struct merge_row *row,
                       uint32_t series, const uint32_t sides[2],
                       uint32_t *chosen) {
    int64_t instant = row->has_time ? qres_moment_utc(&row->moment) : INT64_MAX;
    struct routes *routes = router->routes;
    const struct routed_file *files = routes->files.items;
    bool fits[2];
    uint32_t partition;

    RETURN_IF_ERROR(derive_values(router, row, sides[sides[0] == NAME_NONE]));
    RETURN_IF_ERROR(identify(routes, &router->values, &routes->partitions,
                             &router->name, &partition));
    for (size_t i = 0; i < 2; i++) {
        fits[i] =
            sides[i] != NAME_NONE && files[sides[i]].partition == partition;
    }
    if (fits[0] && fits[1]) {
        fits[0] = (uint64_t)instant -
                      (uint64_t)qres_moment_utc(&files[sides[0]].span.last) <
                  (uint64_t)qres_moment_utc(&files[sides[1]].span.first) -
                      (uint64_t)instant;
    }
    if (fits[0] || fits[1]) {
        *chosen = sides[!fits[0]];
        return QRES_OK;
    }
    for (size_t i = routes->files.count; i-- != 0;) {
        if (files[i].partition == partition) {
            *chosen = (uint32_t)i;
            return QRES_OK;
        }
    }
    *chosen = (uint32_t)routes->files.count;
    return add_new_file(router, partition, series);
}

static int read_row_values(struct input_router *router, uint64_t *series) {
    bool more = true;

    RETURN_IF_ERROR(
        series_walk_next(&router->series, router->routes->merge, series));
    RETURN_IF_ERROR(
        key_cursor_next(&router->cursor, &more, &router->routes->merge->fault));
    RETURN_IF_ERROR(more ? QRES_OK : QRES_E_DATA);
    for (size_t i = 0; i < router->routes->keys.count; i++) {
        if (router->columns[i] != COLUMN_NONE) {
            router->values.of[i] =
                key_cursor_cell(&router->cursor, router->columns[i]);
        }
    }
    return QRES_OK;
}

static int route_row(void *context, const struct merge_row *given,
                     int64_t *part) {
    struct input_router *router = context;
    struct merge_row keyed = *given;
    const struct merge_row *row = &keyed;
    struct routes *routes = router->routes;
    int64_t instant = row->has_time ? qres_moment_utc(&row->moment) : INT64_MAX;
    struct routed_series *series;
    const uint32_t *files;
    size_t count = 1;
    uint32_t number;
    uint32_t own;
    uint32_t chosen;

    if (row->is_malformed) {
        *part = MERGE_NO_PART;
        return qres_cell_trim(row->bytes, " \t\r\n,;\"", "").size == 0
                   ? QRES_OK
                   : fault_set(&routes->merge->fault, QRES_E_DATA,
                               "has malformed rows, which belong to no file of "
                               "the directory; correct or remove them");
    }
    RETURN_IF_ERROR(read_row_values(router, &keyed.series));
    RETURN_IF_ERROR(
        identify_series(routes, &router->values, &router->name, &number));
    RETURN_IF_ERROR(routes_find_series(routes, number, row, &own));
    RETURN_IF_ERROR(routes_locate_instant(routes, own, instant));
    series = &routes->series.items[own];
    if (merge_has_sort_key(row) && merge_corrects_rows(routes->merge)) {
        RETURN_IF_ERROR(merge_series_add(routes->merge->series,
                                         routes_partition_of(number),
                                         routes->input_count, row));
    }
    if (series->covering.count == 0) {
        if (merge_has_sort_key(row)) {
            time_span_include(&routes->series.items[number].added,
                              &row->moment);
        }
        RETURN_IF_ERROR(
            choose_file(router, row, number, series->neighbours, &chosen));
        files = &chosen;
    } else {
        /* Only an update must look for the row in each of these files. */
        count = routes->merge->request.plan.updates != 0
                    ? series->covering.count
                    : 1;
        files = series->covering.items + series->covering.count - count;
    }
    *part = name_table_add(
        &router->sets,
        (struct qres_cell){(const uint8_t *)files, count * sizeof *files});
    return *part != NAME_NONE ? QRES_OK : QRES_E_MEMORY;
}

/* ---- inputs ------------------------------------------------------------- */

static int add_piece(void *context, int64_t part, uint64_t offset,
                     uint64_t row_count) {
    struct input_router *router = context;
    struct routes *routes = router->routes;
    const struct qres_cell set = name_table_at(&router->sets, (uint32_t)part);
    uint32_t number = (uint32_t)routes->pieces.count;
    struct merge_member *piece;
    uint32_t file;

    RETURN_IF_ERROR(ARRAY_PUSH(
        &routes->pieces,
        (struct merge_member){.path = router->path,
                              .scratch = &routes->scratch,
                              .offset = offset,
                              .size = routes->scratch.size - offset}));
    piece = &routes->pieces.items[number];
    for (size_t at = 0; at < set.size; at += sizeof file) {
        memcpy(&file, set.text + at, sizeof file);
        RETURN_IF_ERROR(ARRAY_PUSH(&routes->files.items[file].pieces, number));
        piece->home = file + 1;
    }
    if (set.size > sizeof file) {
        piece->is_matched = calloc((size_t)row_count + 1, sizeof(bool));
        return piece->is_matched != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    return QRES_OK;
}

/* A column has precedence over the input's own path, as for readers. */
static int find_key_sources(struct input_router *router,
                            const struct qres_file *file,
                            struct u32_array *fields) {
    struct routes *routes = router->routes;
    struct key_reader reader;

    for (size_t i = 0; i < routes->keys.count; i++) {
        const struct partition_key *key = &routes->keys.items[i];
        bool is_shadowed = (routes->shadowed_keys >> i & 1u) != 0;
        uint32_t field =
            is_shadowed ? COLUMN_NONE : merge_find_key_field(file, key->name);
        const char *value = merge_path_value(router->path, key->name, &reader);

        router->columns[i] =
            field != COLUMN_NONE ? (uint32_t)fields->count : COLUMN_NONE;
        router->is_derived[i] = field == COLUMN_NONE && value == NULL;
        if (router->is_derived[i] && key->format == NULL) {
            return fault_set(
                &routes->merge->fault, QRES_E_DATA,
                is_shadowed
                    ? "its column \"%.60s\" gives no partition, because the "
                      "stored values differ from the directory names; merge "
                      "into the directory of one partition"
                    : "lacks the column \"%.60s\", which says in which "
                      "partition a row belongs; add it, or merge into "
                      "the directory of one partition",
                key->name);
        }
        RETURN_IF_ERROR(keep_value(routes,
                                   qres_cell_of(value != NULL ? value : ""),
                                   &router->values.of[i]));
        RETURN_IF_ERROR(field != COLUMN_NONE ? ARRAY_PUSH(fields, field)
                                             : QRES_OK);
    }
    return key_cursor_open(&router->cursor, file, fields,
                           &routes->merge->fault);
}

/* The name as the file writes it, if that differs only in case. */
static const char *spell_name(const struct qres_file *file, const char *name) {
    uint32_t field = merge_find_key_field(file, name);

    for (uint64_t i = 0; i < file->info.field_count; i++) {
        if (strcmp(file->fields[i].name, name) == 0) {
            return name;
        }
    }
    return field != COLUMN_NONE ? file->fields[field].name : name;
}

static int divide_input(struct input_router *router, struct qres_file **file,
                        struct u32_array *fields) {
    struct routes *routes = router->routes;
    struct merge_job *merge = routes->merge;
    const struct merge_router callbacks = {route_row, add_piece, router,
                                           &routes->scratch};
    const struct merge_share share = {.router = &callbacks,
                                      .date_orders = routes->date_orders};
    struct merge_request request = {
        .paths = &router->path,
        .path_count = 1,
        .plan = {.level = "quick",
                 .sorts = routes->time_name[0] != '\0',
                 .partitioning = QRES_PARTITIONS_NONE},
        .options = merge_relay_options(merge),
        .share = &share};
    struct qres_options muted = request.options;
    struct merge_job *division = NULL;
    int result;

    dataset_mute(&muted);
    muted.memory_max = 0; /* it limits the sort, not a row group */
    muted.hints = merge_survey(router->path).is_stored ? NULL : muted.hints;
    *file = files_open_new_rows(router->path, &muted, &merge->fault);
    RETURN_IF_ERROR(merge->fault.result);
    RETURN_IF_ERROR(files_know(*file, &merge->fault));
    if (routes->keys.count != 0 || merge->series->columns.count != 0) {
        RETURN_IF_ERROR(find_key_sources(router, *file, fields));
        RETURN_IF_ERROR(series_walk_open(&router->series, merge, *file));
    }
    /* A few corrections are no basis for choosing the timestamp columns. */
    if (request.options.time == NULL && routes->time_name[0] != '\0') {
        request.options.time = spell_name(*file, routes->time_name);
    }
    if (request.options.time_format == NULL && routes->time_format[0] != '\0') {
        request.options.time_format = routes->time_format;
    }
    result = merge_open(&division, &request, NULL);
    merge_close(division);
    return result;
}

int routes_add_input(struct routes *routes, const char *path) {
    struct input_router router = {.routes = routes, .path = path};
    struct u32_array fields = {0};
    struct qres_file *file = NULL;
    struct input flushed;
    int result =
        routes->scratch.name != NULL
            ? QRES_OK
            : row_queue_scratch(&routes->scratch, &routes->merge->fault);

    routes->merge->blamed = path;
    result = result == QRES_OK ? divide_input(&router, &file, &fields) : result;
    routes->input_count++;
    series_walk_close(&router.series);
    qres_rows_close(router.cursor.rows);
    qres_file_close(file);
    ARRAY_FREE(&fields);
    qres_buffer_free(&router.name);
    name_table_free(&router.sets);
    return result == QRES_OK ? output_reread(&routes->scratch, &flushed,
                                             &routes->merge->fault)
                             : result;
}

int routes_check_calendar(struct routes *routes) {
    const struct routed_series *series = routes->series.items;

    for (uint32_t i = 0; i < routes->series.count; i++) {
        for (size_t k = 0;
             series[i].added.known != 0 && k < routes->files.count; k++) {
            const struct routed_file *file = &routes->files.items[k];

            if (file->series != i &&
                series[file->series].family == series[i].family &&
                dataset_spans_overlap(&file->span, &series[i].added)) {
                return fault_set(
                    &routes->merge->fault, QRES_E_ARG,
                    "would add rows to another partition than that of %.80s, "
                    "which covers their time; check their partition keys, or "
                    "merge into one file",
                    file->member.path);
            }
        }
    }
    return QRES_OK;
}

void routes_close(struct routes *routes) {
    for (size_t i = 0; i < routes->files.count; i++) {
        ARRAY_FREE(&routes->files.items[i].member.duplicates);
        ARRAY_FREE(&routes->files.items[i].pieces);
    }
    for (size_t i = 0; i < routes->series.count; i++) {
        ARRAY_FREE(&routes->series.items[i].files);
        ARRAY_FREE(&routes->series.items[i].covering);
    }
    for (size_t i = 0; i < routes->pieces.count; i++) {
        ARRAY_FREE(&routes->pieces.items[i].duplicates);
        free(routes->pieces.items[i].is_matched);
    }
    ARRAY_FREE(&routes->files);
    ARRAY_FREE(&routes->by_time);
    ARRAY_FREE(&routes->keys);
    ARRAY_FREE(&routes->series);
    ARRAY_FREE(&routes->pieces);
    name_table_free(&routes->partitions);
    name_table_free(&routes->series_names);
    name_table_free(&routes->families);
    output_close(&routes->scratch);
}
