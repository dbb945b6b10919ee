/*
 * source_time.c: applies the settings time and time-zone, and checks key.
 *
 * Module: recorder/source.
 */
#include "source_time.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive_paths.h"
#include "folder.h"
#include "output.h"
#include "source.h"

/* A few messages, such as a device's status, may well lack the timestamp. */
#define ROWS_WITHOUT_TIME_MIN 10

int source_time_init(struct source *source, const char *zone_name) {
    struct fault fault = {0};

    source->time.zone_name = zone_name;
    if (zone_name != NULL &&
        time_zone_open(&source->time.zone, zone_name, &fault) != QRES_OK) {
        news("%s: %s", source->stream.config.name, fault.reason);
    }
    source->options.zone = source->time.zone;
    return fault.result;
}

void source_time_free(struct source *source) {
    time_zone_close(source->time.zone);
}

/* ---- the file ----------------------------------------------------------- */

/* "local" may mean another zone to the user or machine that runs a query. */
static const char *resolve_name(const char *name, char target[PATH_MAX]) {
    static const char database[] = "/zoneinfo/";
    const char *found = getenv("TZ");
    struct time_zone *zone;
    struct fault ignored = {0};

    if (strcmp(name, "local") != 0) {
        return name;
    }
    if (found == NULL) {
        ssize_t size = readlink("/etc/localtime", target, PATH_MAX - 1);

        target[size < 0 ? 0 : size] = '\0';
        found = target;
    }
    found = strstr(found, database) != NULL
                ? strstr(found, database) + sizeof database - 1
                : found + (found[0] == ':');
    if (time_zone_open(&zone, found, &ignored) != QRES_OK) {
        return name;
    }
    time_zone_close(zone);
    return found;
}

static bool has_line(const char *path, const char *line) {
    struct fault ignored = {0};
    uint8_t *bytes;
    size_t size;
    bool is_same = input_read_all(path, &bytes, &size, &ignored) == QRES_OK &&
                   size == strlen(line) + 1 &&
                   memcmp(bytes, line, size - 1) == 0;

    free(bytes);
    return is_same;
}

static int write_line(char *path, const char *line, struct fault *fault) {
    char *slash = strrchr(path, '/');
    struct output output;
    int result;

    if (has_line(path, line)) {
        return QRES_OK;
    }
    *slash = '\0';
    result = archive_make_folder(path, fault);
    *slash = '/';
    if (result != QRES_OK ||
        output_open(&output, path, true, fault) != QRES_OK) {
        return fault->result;
    }
    return output_finish(&output, output_print(&output, fault, "%s\n", line),
                         fault);
}

static int remove_file(const char *path, struct fault *fault) {
    if (access(path, F_OK) != 0) {
        return QRES_OK;
    }
    return unlink(path) != 0 ? fault_system(fault, "cannot delete")
                             : folder_keep(path, fault);
}

static void save_zone(struct source *source) {
    const struct stream_config *config = &source->stream.config;
    struct source_time *time = &source->time;
    char *path = archive_path(config->state, config->name, "time-zone");
    char target[PATH_MAX];
    struct fault fault = {0};

    if (path == NULL) {
        return;
    }
    time->is_saved =
        (time->zone_name == NULL
             ? remove_file(path, &fault)
             : write_line(path, resolve_name(time->zone_name, target),
                          &fault)) == QRES_OK;
    if (!time->is_saved && !time->has_logged_save) {
        time->has_logged_save = true;
        news("%s: %s: %s; queries may use the wrong time zone; retrying every "
             "second",
             config->name, path, fault.reason);
    }
    free(path);
}

/* ---- the field ---------------------------------------------------------- */

static bool has_enough_rows(const struct source *source) {
    return source->stream.stats.read[STREAM_ROWS] >=
           (source->is_over ? 1 : ROWS_WITHOUT_TIME_MIN);
}

static void check_field(struct source *source) {
    const struct stream *stream = &source->stream;

    if (!has_enough_rows(source)) {
        return;
    }
    source->time.has_checked_field = true;
    if (stream->times.rows == 0 && stream->stats.time_outliers == 0) {
        news("%s: no row so far has a valid timestamp in the field \"%s\", so "
             "the rows have their time of arrival; check the time setting, and "
             "write a nested field as a path, such as params.ts",
             stream->config.name, source->options.time);
    }
}

/* ---- the key ------------------------------------------------------------ */

/* With mqtt-naming = telegraf, the dots of a path are underscores. */
static bool is_tag_of(struct qres_cell tag, struct qres_cell path) {
    bool is_same = tag.size == path.size;

    for (size_t i = 0; i < tag.size && is_same; i++) {
        is_same = tag.text[i] == path.text[i] ||
                  (tag.text[i] == '_' && path.text[i] == '.');
    }
    return is_same;
}

static bool has_tag_from(struct qres_cell key, const char *setting) {
    struct series_key_reader reader;
    struct series_tag tag;
    struct qres_cell path;

    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        for (const char *rest = setting; message_key_next(&rest, &path);) {
            if (is_tag_of(tag.name, path)) {
                return true;
            }
        }
    }
    return false;
}

static void check_key(struct source *source) {
    const struct stream *stream = &source->stream;
    const struct name_table *keys = &stream->series.keys;

    if (!has_enough_rows(source) || keys->count == 0) {
        return;
    }
    source->time.has_checked_key = true;
    for (uint32_t i = 0; i < keys->count; i++) {
        if (has_tag_from(name_table_at(keys, i), source->options.key)) {
            return;
        }
    }
    news("%s: no row so far has a field of the key \"%s\", so devices cannot "
         "be told apart; check the key setting, and write a nested field as a "
         "path, such as deviceInfo.devEui",
         stream->config.name, source->options.key);
}

void source_time_update(struct source *source) {
    if (source->stream.config.is_test || !source->is_open ||
        source->own_name != NULL) {
        return;
    }
    if (!source->time.is_saved) {
        save_zone(source);
    }
    if (source->options.time != NULL && !source->time.has_checked_field) {
        check_field(source);
    }
    if (source->options.key != NULL && !source->time.has_checked_key) {
        check_key(source);
    }
}
