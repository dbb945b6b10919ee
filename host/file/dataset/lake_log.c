/*
 * lake_log.c: checks the logs of Delta Lake and Iceberg tables.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.2. Such a table keeps the
 * files of earlier versions, so reading all of them can return deleted rows.
 */
#include "lake_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "base_platform.h"
#include "directories.h"
#include "fault.h"
#include "input.h"
#include "output_name.h"

#define DELTA_DIRECTORY   "_delta_log/"
#define ICEBERG_DIRECTORY "metadata/"
#define LOG_PIECE_SIZE    65536

/* What the log of one table has shown. */
struct lake_history {
    bool removes;
    bool is_partial;     /* some of it could not be read */
    uint64_t file_count; /* of the current version; 0: unknown */
};

/* ---- names -------------------------------------------------------------- */

static const char *log_name(const char *path) {
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

static bool is_directly_in(const char *path, const char *directory) {
    size_t end = (size_t)(log_name(path) - path);
    size_t size = strlen(directory);

    return end >= size && strncmp(path + end - size, directory, size) == 0 &&
           (end == size || path[end - size - 1] == '/');
}

bool lake_is_log(const char *path) {
    const char *name = log_name(path);

    if (strspn(name + (name[0] == 'v'), "0123456789") == 0) {
        return false;
    }
    return is_directly_in(path, DELTA_DIRECTORY)
               ? path_has_extension(path, ".json .parquet")
               : is_directly_in(path, ICEBERG_DIRECTORY) &&
                     path_has_extension(path,
                                        ".metadata.json .metadata.json.gz");
}

int lake_list_logs(const char *directory, struct string_array *paths) {
    struct string_array found = {0};
    int result = QRES_OK;

    if (is_directly_in(directory, DELTA_DIRECTORY) ||
        is_directly_in(directory, ICEBERG_DIRECTORY)) {
        result = path_match(directory, "*", &found);
    }
    for (size_t i = 0; i < found.count && result == QRES_OK; i++) {
        if (lake_is_log(found.items[i])) {
            result = string_array_add(paths, found.items[i]);
        }
    }
    string_array_free(&found);
    return result;
}

/* As in 00000000000000000007.json, 00007-UUID.metadata.json or v7.metadata. */
static uint64_t log_version(const struct qres_input *log) {
    const char *name = log_name(log->path);

    return strtoull(name + (name[0] == 'v'), NULL, 10);
}

static int compare_log_directories(const char *a, const char *b) {
    size_t size = (size_t)(log_name(a) - a);
    size_t other = (size_t)(log_name(b) - b);

    return size != other ? (size > other ? 1 : -1) : memcmp(a, b, size);
}

static int compare_logs(const void *left, const void *right) {
    const struct qres_input *a = left;
    const struct qres_input *b = right;
    int order = compare_log_directories(a->path, b->path);

    return order != 0 ? order
                      : (log_version(a) > log_version(b)) -
                            (log_version(a) < log_version(b));
}

/* ---- reading ------------------------------------------------------------ */

static int fetch_log(const struct qres_input *log, struct qres_buffer *out) {
    int64_t got = 1;

    while (got > 0) {
        size_t size = out->size;

        RETURN_IF_ERROR(qres_buffer_put(out, NULL, LOG_PIECE_SIZE));
        got = log->read(log->context, size, out->data + size, LOG_PIECE_SIZE);
        out->size = size + (got > 0 ? (size_t)got : 0);
    }
    return got == 0 ? QRES_OK : QRES_E_IO;
}

/* Sets `text` to the unpacked contents and a NUL. Free it in any case. */
static int read_log(const struct qres_input *log, struct qres_buffer *text) {
    struct qres_buffer fetched = {0};
    struct input in = {.fd = -1};
    struct platform_status status;
    struct fault fault = {0};
    int result = QRES_OK;

    if (log->read != NULL) {
        result = fetch_log(log, &fetched);
        input_memory(&in, fetched.data, fetched.size);
    } else if (log->bytes != NULL) {
        input_memory(&in, log->bytes, (size_t)log->size);
    } else { /* a pipe would block */
        result = platform_stat(log->path, &status) == 0 &&
                         status.kind == PLATFORM_REGULAR
                     ? input_open(&in, log->path, &fault)
                     : QRES_E_IO;
    }
    in.name = NULL; /* the text of a checkpoint keeps the name .parquet */
    result = result == QRES_OK ? input_unpack(&in, &fault) : result;
    if (result == QRES_OK) {
        result = input_take_all(&in, &text->data, &text->size, &fault);
        text->capacity = text->size;
    }
    input_close(&in);
    qres_buffer_free(&fetched);
    return result == QRES_OK ? qres_buffer_put(text, "", 1) : result;
}

/* NULL also for a member that is null. */
static const char *find_log_member(const char *object, const char *key) {
    const char *value = json_member(object, key);

    return value != NULL && !json_is(value, "null") ? value : NULL;
}

/* ---- Delta Lake --------------------------------------------------------- */

/* Returns the number of files that a commit or a checkpoint adds. */
static uint64_t scan_delta_actions(const struct qres_buffer *text,
                                   struct lake_history *history) {
    struct json_scanner scanner = {.input = {text->data, text->size - 1}};
    const char *all = (const char *)text->data;
    uint64_t added = 0;

    while (scanner.at + strspn(all + scanner.at, " \t\r\n") < text->size - 1) {
        struct json_token token = json_token_value(&scanner);
        const char *action = (const char *)token.span.text;
        const char *add;

        if (token.kind == JSON_TOKEN_END) {
            history->is_partial = true;
            break;
        }
        add = find_log_member(action, "add");
        added += add != NULL;
        history->removes |= find_log_member(action, "remove") != NULL ||
                            find_log_member(add, "deletionVector") != NULL;
        /* Its actions are in further Parquet files. */
        history->is_partial |= find_log_member(action, "sidecar") != NULL;
    }
    return added;
}

static bool is_checkpoint(const struct qres_input *log) {
    return strstr(log_name(log->path), ".checkpoint.") != NULL;
}

static bool is_commit(const struct qres_input *log) {
    const char *name = log_name(log->path);

    return strcmp(name + strspn(name, "0123456789"), ".json") == 0;
}

/* The version of the oldest checkpoint, unless the first commit remains. */
static bool starts_at_checkpoint(const struct qres_input *logs, size_t count,
                                 uint64_t *version) {
    bool is_found = false;

    for (size_t i = count; i-- > 0;) {
        if (is_commit(&logs[i]) && log_version(&logs[i]) == 0) {
            return false;
        }
        if (is_checkpoint(&logs[i])) {
            *version = log_version(&logs[i]);
            is_found = true;
        }
    }
    return is_found;
}

/* Later checkpoints only repeat what the commits before them have said. */
static int read_delta_log(const struct qres_input *logs, size_t count,
                          struct lake_history *history) {
    uint64_t base = 0;
    bool has_base = starts_at_checkpoint(logs, count, &base);
    uint64_t expected = has_base ? base + 1 : 0;

    for (size_t i = 0; i < count && !history->removes; i++) {
        uint64_t version = log_version(&logs[i]);
        bool is_next = is_commit(&logs[i]) && version == expected;
        bool is_base = has_base && is_checkpoint(&logs[i]) && version == base;
        struct qres_buffer text = {0};
        uint64_t added;
        int result;

        if (is_checkpoint(&logs[i]) && !is_base && version < expected) {
            continue;
        }
        expected += is_next;
        history->is_partial |= is_commit(&logs[i]) && version > expected;
        result = read_log(&logs[i], &text);
        added = result == QRES_OK ? scan_delta_actions(&text, history) : 0;
        qres_buffer_free(&text);
        RETURN_IF_ERROR(result == QRES_E_MEMORY ? result : QRES_OK);
        history->file_count += is_next || is_base ? added : 0;
        history->is_partial |= result != QRES_OK && (is_next || is_base);
    }
    return QRES_OK;
}

/* ---- Iceberg ------------------------------------------------------------ */

/* The numbers of a snapshot's summary are strings. */
static uint64_t summary_count(const char *summary, const char *key) {
    const char *value = json_member(summary, key);

    return value != NULL ? strtoull(value + (*value == '"'), NULL, 10) : 0;
}

static bool snapshot_removes(const char *summary) {
    static const char *const counts[] = {
        "deleted-data-files",     "deleted-records",
        "added-delete-files",     "total-delete-files",
        "total-position-deletes", "total-equality-deletes"};
    const char *operation = json_member(summary, "operation");

    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        if (summary_count(summary, counts[i]) != 0) {
            return true;
        }
    }
    /* The counts are optional. */
    return operation != NULL && !json_is(operation, "append") &&
           json_member(summary, "total-data-files") == NULL;
}

static void scan_snapshots(const char *metadata, struct lake_history *history) {
    const char *snapshots = find_log_member(metadata, "snapshots");
    long long current = json_number(metadata, "current-snapshot-id");
    uint64_t added = 0;

    history->is_partial |= json_member(metadata, "format-version") == NULL;
    for (const char *one = json_next(snapshots, NULL); one != NULL;
         one = json_next(snapshots, one)) {
        const char *summary = json_member(one, "summary");

        history->removes |= snapshot_removes(summary);
        added += summary_count(summary, "added-data-files");
        if (json_number(one, "snapshot-id") == current) {
            history->file_count = summary_count(summary, "total-data-files");
        }
    }
    /* After a rollback, or with branches, only some snapshots count. */
    history->removes |= history->file_count != 0 && added > history->file_count;
}

/* The newest metadata has all snapshots that have not expired. */
static int read_iceberg_log(const struct qres_input *logs, size_t count,
                            struct lake_history *history) {
    for (size_t i = count;
         i-- > 0 && log_version(&logs[i]) == log_version(&logs[count - 1]);) {
        struct qres_buffer text = {0};
        int result = read_log(&logs[i], &text);

        if (result == QRES_OK) {
            scan_snapshots((const char *)text.data, history);
        }
        qres_buffer_free(&text);
        RETURN_IF_ERROR(result == QRES_E_MEMORY ? result : QRES_OK);
        history->is_partial |= result != QRES_OK;
    }
    return QRES_OK;
}

/* ---- the verdict -------------------------------------------------------- */

static uint64_t count_data_files(const struct lake_listing *listing,
                                 const char *root) {
    uint64_t count = 0;

    for (size_t i = 0; i < listing->path_count; i++) {
        count += strncmp(listing->paths[i], root, strlen(root)) == 0 &&
                 path_has_extension(listing->paths[i], ".parquet");
    }
    return count;
}

/* A log forgets old removals, but their files stay until they are vacuumed. */
static void judge_history(const struct lake_listing *listing,
                          const struct lake_history *history, bool is_delta,
                          struct lake_verdict *verdict) {
    bool has_surplus =
        !history->is_partial && history->file_count != 0 &&
        count_data_files(listing, verdict->root) > history->file_count;

    verdict->is_refused = history->removes || has_surplus;
    (void)snprintf(
        verdict->text, sizeof verdict->text,
        "this %s table %s; read it with the package %s, and use qres.write",
        is_delta ? "Delta Lake" : "Iceberg",
        history->removes ? "has files or rows that its log removes"
        : has_surplus    ? "has files that its log does not list"
        : history->is_partial
            ? "has a log that cannot be checked, so its files can contain "
              "deleted rows"
            : "is treated as plain files, so changes of its schema are ignored",
        is_delta ? "deltalake" : "pyiceberg");
}

int lake_check_next(struct lake_listing *listing,
                    struct lake_verdict *verdict) {
    struct lake_history history = {0};
    const struct qres_input *logs;
    size_t count = 0;
    size_t size;
    bool is_delta;

    if (listing->next == listing->log_count) {
        return 0;
    }
    if (listing->next == 0) {
        qsort(listing->logs, listing->log_count, sizeof *logs, compare_logs);
    }
    logs = listing->logs + listing->next;
    while (listing->next < listing->log_count &&
           compare_log_directories(logs[0].path, logs[count].path) == 0) {
        listing->next++;
        count++;
    }
    is_delta = is_directly_in(logs[0].path, DELTA_DIRECTORY);
    size = (size_t)(log_name(logs[0].path) - logs[0].path) -
           strlen(is_delta ? DELTA_DIRECTORY : ICEBERG_DIRECTORY);
    (void)snprintf(verdict->root, sizeof verdict->root, "%.*s", (int)size,
                   logs[0].path);
    RETURN_IF_ERROR(is_delta ? read_delta_log(logs, count, &history)
                             : read_iceberg_log(logs, count, &history));
    judge_history(listing, &history, is_delta, verdict);
    return 1;
}
