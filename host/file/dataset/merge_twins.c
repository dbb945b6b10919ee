/*
 * merge_twins.c: finds the files of a directory that may hold other sensors.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.4. The files of one series
 * follow each other in time. Twins cover one period, as pump1.qres and
 * pump2.qres do, so only a key column can say which of them a row belongs to.
 */
#include "merge_routes_private.h"

static int64_t first_of(const struct routes *routes, uint32_t file) {
    return qres_moment_utc(&routes->files.items[file].span.first);
}

static int64_t last_of(const struct routes *routes, uint32_t file) {
    return qres_moment_utc(&routes->files.items[file].span.last);
}

struct file_start {
    int64_t time_ns;
    uint32_t file;
};

static int compare_starts(const void *left, const void *right) {
    const struct file_start *a = left;
    const struct file_start *b = right;

    return a->time_ns != b->time_ns ? compare_i64s(&a->time_ns, &b->time_ns)
                                    : compare_u32s(&a->file, &b->file);
}

static int sort_files(struct routes *routes) {
    ARRAY(struct file_start) starts = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < routes->files.count; i++) {
        result =
            ARRAY_PUSH(&starts, (struct file_start){first_of(routes, i), i});
    }
    ARRAY_SORT(&starts, compare_starts);
    for (size_t i = 0; result == QRES_OK && i < starts.count; i++) {
        result = ARRAY_PUSH(&routes->by_time, starts.items[i].file);
    }
    ARRAY_FREE(&starts);
    return result;
}

/* Consecutive exports may repeat rows, but less than half of either period. */
static bool are_twins(const struct routes *routes, uint32_t earlier,
                      uint32_t later) {
    int64_t start = first_of(routes, later);
    int64_t end = last_of(routes, earlier);
    uint64_t shared = (uint64_t)end - (uint64_t)start;

    return end >= start &&
           (shared >=
                ((uint64_t)end - (uint64_t)first_of(routes, earlier)) / 2 ||
            shared >= ((uint64_t)last_of(routes, later) - (uint64_t)start) / 2);
}

static void find_series_twins(struct routes *routes, uint32_t number) {
    struct routed_series *series = &routes->series.items[number];
    const uint32_t *files = series->files.items;
    size_t longest = 0; /* the file that ends last so far */

    for (size_t i = 1; i < series->files.count; i++) {
        if (are_twins(routes, files[longest], files[i])) {
            series->twins[0] = files[longest];
            series->twins[1] = files[i];
            series->is_split |= !merge_are_siblings(
                routes->files.items[files[longest]].member.path,
                routes->files.items[files[i]].member.path);
        }
        if (last_of(routes, files[i]) > last_of(routes, files[longest])) {
            longest = i;
        }
    }
}

/* The names that partition keys give begin with a slash instead. */
static struct qres_cell name_keyed_series(uint32_t partition, uint64_t series,
                                          uint64_t name[3]) {
    name[0] = 0;
    name[1] = partition;
    name[2] = series;
    return (struct qres_cell){(const uint8_t *)name, 3 * sizeof *name};
}

static int add_keyed_file(struct routes *routes, uint32_t file,
                          uint64_t series) {
    uint64_t name[3];
    uint32_t number = name_table_add(
        &routes->series_names,
        name_keyed_series(routes->files.items[file].series, series, name));
    struct u32_array *files;

    RETURN_IF_ERROR(number != NAME_NONE ? QRES_OK : QRES_E_MEMORY);
    if (number == routes->series.count) {
        RETURN_IF_ERROR(ARRAY_PUSH(&routes->series, ROUTED_SERIES_INIT));
    }
    files = &routes->series.items[number].files;
    return files->count != 0 && files->items[files->count - 1] == file
               ? QRES_OK
               : ARRAY_PUSH(files, file);
}

static int survey_keys(struct routes *routes, uint32_t index) {
    struct merge_job *merge = routes->merge;
    struct series_walk cursor = {0};
    struct qres_file *file = NULL;
    int result = qres_dataset_file(routes->dataset, index, &file, NULL);
    uint64_t series;

    merge->blamed = routes->files.items[index].member.path;
    result =
        result == QRES_OK ? series_walk_open(&cursor, merge, file) : result;
    while (result == QRES_OK &&
           (result = series_walk_next(&cursor, merge, &series)) == QRES_OK) {
        result = add_keyed_file(routes, index, series);
    }
    series_walk_close(&cursor);
    qres_file_close(file);
    return result == QRES_E_END ? merge->fault.result : result;
}

int routes_find_twins(struct routes *routes) {
    const struct merge_series *keys = routes->merge->series;
    uint32_t count = (uint32_t)routes->series.count;

    RETURN_IF_ERROR(sort_files(routes));
    for (size_t i = 0; i < routes->by_time.count; i++) {
        const struct routed_file *file =
            &routes->files.items[routes->by_time.items[i]];

        if (file->span.known != 0) {
            RETURN_IF_ERROR(
                ARRAY_PUSH(&routes->series.items[file->series].files,
                           routes->by_time.items[i]));
        }
    }
    /* The series of the key's values are added at the end. */
    for (uint32_t i = 0; i < routes->series.count; i++) {
        find_series_twins(routes, i);
        if (i >= count || routes->series.items[i].twins[0] == NAME_NONE ||
            !keys->is_keyed || keys->columns.count == 0) {
            continue;
        }
        for (size_t k = 0; k < routes->series.items[i].files.count; k++) {
            RETURN_IF_ERROR(
                survey_keys(routes, routes->series.items[i].files.items[k]));
        }
    }
    return QRES_OK;
}

/* Its path below the directory; at most the last 40 bytes. */
static const char *name_file(const struct routes *routes, uint32_t file) {
    const char *path =
        routes->files.items[file].member.path + strlen(routes->merge->root);

    return path + (strlen(path) > 40 ? strlen(path) - 40 : 0);
}

int routes_find_series(struct routes *routes, uint32_t partition,
                       const struct merge_row *row, uint32_t *number) {
    const struct merge_series *keys = routes->merge->series;
    const struct routed_series *series = &routes->series.items[partition];
    uint64_t name[3];

    *number = partition;
    if (series->twins[0] == NAME_NONE) {
        return QRES_OK;
    }
    *number = name_table_find(&routes->series_names,
                              name_keyed_series(partition, row->series, name));
    series = *number != NAME_NONE ? &routes->series.items[*number] : series;
    if (series->twins[0] == NAME_NONE) {
        return QRES_OK;
    }
    routes->merge->blamed = routes->merge->target;
    return fault_set(
        &routes->merge->fault, QRES_E_ARG,
        "%s and %s cover the same period, so one may hold another sensor; name "
        "the %s to change%s",
        name_file(routes, series->twins[0]),
        name_file(routes, series->twins[1]),
        series->is_split ? "subdirectory" : "file",
        !keys->is_keyed && keys->columns.count != 0
            ? STATE_PATH(", or add --key '%s'", keys->names)
            : "");
}

int routes_note_replaced(void *context, uint32_t number,
                         const struct merge_row *row) {
    struct routes *routes = context;
    uint32_t own;

    RETURN_IF_ERROR(routes_find_series(
        routes, routes->files.items[number - 1].series, row, &own));
    RETURN_IF_ERROR(
        routes_locate_instant(routes, own, qres_moment_utc(&row->moment)));
    if (routes->series.items[own].covering.count > 1) {
        routes->unpaired ^= merge_hash_row(row);
        routes->unpaired_file = number - 1;
    }
    return QRES_OK;
}

int routes_check_overlaps(struct routes *routes) {
    return routes->unpaired == 0
               ? QRES_OK
               : fault_set(&routes->merge->fault, QRES_E_ARG,
                           "%s overlaps another file in time, but their rows "
                           "differ, so one may hold another sensor; name the "
                           "file to change",
                           name_file(routes, routes->unpaired_file));
}
