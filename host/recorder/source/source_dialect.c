/*
 * source_dialect.c: loads and stores what a stream's rows have decided.
 *
 * Module: recorder/source. Spec: spec/recorder.md 3.2. Table rows are stored as
 * text, so queries need the zone too, and find it in the file time-zone.
 */
#include "recorder_source_private.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "directories.h"
#include "series_store.h"

#define DIALECT_MAGIC "QRESDIA\n"
#define DAY_S         86400

#define STREAM_FILE(source, file)                                              \
    STATE_PATH("%s/archive/%s/" file, (source)->stream.config.state,           \
               (source)->stream.config.name)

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

/* ---- loading ------------------------------------------------------------- */

static bool has_prefix(const char *line, const char *key, const char **value) {
    *value = line + strlen(key);
    return strncmp(line, key, strlen(key)) == 0;
}

/* Settings take precedence, and unknown lines are skipped. */
static void apply_line(struct source_time *time, const char *line) {
    struct stream_dialect *dialect = &time->dialect;
    const char *value;

    if (has_prefix(line, "time-zone ", &value)) {
        (void)snprintf(time->chosen_zone, sizeof time->chosen_zone, "%s",
                       value);
    } else if (has_prefix(line, "time ", &value)) {
        (void)snprintf(dialect->time_field, sizeof dialect->time_field, "%s",
                       value);
    } else if (has_prefix(line, "repeated-hour ", &value)) {
        (void)scalar_parse_integer(value, 0, INT32_MAX * INT64_C(4),
                                   &dialect->repeated_s);
    } else if (strcmp(line, "thousands yes") == 0) {
        dialect->has_thousands = true;
    } else if (has_prefix(line, "date-order ", &value)) {
        if (!dialect->is_order_given) {
            dialect->date_order = qres_date_order_of_name(value);
        }
    } else if (has_prefix(line, "decimal-mark ", &value)) {
        if (!dialect->is_mark_given) {
            dialect->mark = input_settings_mark(value);
        }
    }
}

/* Returns whether the file exists. If it is damaged, the rows decide again. */
static bool load_dialect(struct source *source) {
    struct qres_buffer text = {0};
    bool exists = access(STREAM_FILE(source, "dialect"), F_OK) == 0;

    if (exists &&
        checked_file_read(STREAM_FILE(source, "dialect"), DIALECT_MAGIC, &text,
                          &(struct fault){0}) == QRES_OK &&
        qres_buffer_put(&text, "", 1) == QRES_OK) {
        char *rest = NULL;

        for (char *line = strtok_r((char *)text.data, "\n", &rest);
             line != NULL; line = strtok_r(NULL, "\n", &rest)) {
            apply_line(&source->time, line);
        }
    }
    qres_buffer_free(&text);
    return exists;
}

/* A machine in UTC, or without zone files, offers no other reading. */
static int open_zone(struct source *source, bool is_new) {
    struct source_time *time = &source->time;
    const char *name = time->zone_name;
    struct fault fault = {0};

    if (name == NULL && time->chosen_zone[0] != '\0') {
        name = time->chosen_zone;
    }
    if (name == NULL) {
        if (is_new && source->part == NULL && !source->type->is_joined &&
            time_zone_open(&time->zone, "local", &fault) == QRES_OK &&
            time_zone_offset(time->zone, source->lines.clock.now_s) != 0) {
            time->dialect.machine_zone = time->zone;
        }
        return QRES_OK;
    }
    if (time_zone_open(&time->zone, name, &fault) != QRES_OK) {
        news("%s: %s", source->stream.config.name, fault.reason);
    }
    time->dialect.zone = time->zone;
    return fault.result;
}

int source_dialect_open(struct source *source) {
    const struct stream_config *config = &source->stream.config;
    struct stream_dialect *dialect = &source->time.dialect;
    int64_t recorded_s = source->lines.clock.recorded_s;
    bool has_state = config->state != NULL;
    bool has_file = has_state && load_dialect(source);
    bool is_new =
        recorded_s == 0 && source->lines.stored.size == 0 &&
        !(has_state && series_store_exists(config->state, config->name));

    dialect->last_day = recorded_s / DAY_S;
    dialect->accepts_open_marks = !is_new && !has_file;
    dialect->seeks_time_field = is_new && dialect->time_field[0] == '\0' &&
                                source->options.time == NULL &&
                                !source->options.uses_arrival;
    return open_zone(source, is_new);
}

/* ---- saving -------------------------------------------------------------- */

static int save_zone(const struct source *source, struct fault *fault) {
    const struct source_time *time = &source->time;
    const char *path = STREAM_FILE(source, "time-zone");
    struct qres_buffer old = {0};
    char line[PATH_MAX + 1];
    char target[PATH_MAX];
    bool is_same;

    if (time->dialect.zone == NULL) {
        if (access(path, F_OK) != 0) {
            return QRES_OK;
        }
        return unlink(path) != 0 ? fault_system(fault, path)
                                 : folder_keep(path, fault);
    }
    (void)snprintf(line, sizeof line, "%s\n",
                   time->zone_name != NULL
                       ? resolve_name(time->zone_name, target)
                       : time->chosen_zone);
    (void)state_file_read(path, &old, &(struct fault){0});
    is_same = qres_cell_is(qres_buffer_view(&old), line);
    qres_buffer_free(&old);
    return is_same ? QRES_OK
                   : state_file_write(path, 0, qres_cell_of(line), fault);
}

static int print_line(struct qres_buffer *text, const char *key,
                      const char *value) {
    return value[0] == '\0' ? QRES_OK
                            : state_file_print(text, "%s %s\n", key, value);
}

static int print_dialect(const struct source_time *time,
                         struct qres_buffer *text) {
    const struct stream_dialect *dialect = &time->dialect;

    RETURN_IF_ERROR(print_line(text, "time-zone", time->chosen_zone));
    RETURN_IF_ERROR(print_line(text, "time", dialect->time_field));
    RETURN_IF_ERROR(
        print_line(text, "thousands", dialect->has_thousands ? "yes" : ""));
    if (dialect->repeated_s > 0) {
        RETURN_IF_ERROR(state_file_print(text, "repeated-hour %lld\n",
                                         (long long)dialect->repeated_s));
    }
    if (dialect->date_order != QRES_ORDER_NONE) {
        RETURN_IF_ERROR(print_line(text, "date-order",
                                   qres_date_order_name(dialect->date_order)));
    }
    return dialect->mark == 0
               ? QRES_OK
               : print_line(text, "decimal-mark",
                            dialect->mark == ',' ? "comma" : "point");
}

static int save_dialect(const struct source *source, struct fault *fault) {
    struct qres_buffer text = {0};

    if (fault_code(fault, print_dialect(&source->time, &text)) == QRES_OK) {
        (void)checked_file_write(STREAM_FILE(source, "dialect"), DIALECT_MAGIC,
                                 qres_buffer_view(&text), fault);
    }
    qres_buffer_free(&text);
    return fault->result;
}

static void note_machine_zone(struct source *source) {
    struct source_time *time = &source->time;
    char target[PATH_MAX];

    (void)snprintf(time->chosen_zone, sizeof time->chosen_zone, "%.*s",
                   (int)sizeof time->chosen_zone - 1,
                   resolve_name("local", target));
    news("%s: reading timestamps without an offset in the zone %s, where the "
         "newest one is the present; the setting time-zone selects another",
         source->stream.config.name, time->chosen_zone);
}

void source_dialect_save(struct source *source) {
    const struct stream_config *config = &source->stream.config;
    struct source_time *time = &source->time;
    struct fault fault = {0};

    if (time->dialect.zone != NULL && time->zone_name == NULL &&
        time->chosen_zone[0] == '\0') {
        note_machine_zone(source);
    }
    time->has_dialect_to_save |= time->dialect.has_changed;
    time->dialect.has_changed = false;
    if (config->is_test || config->state == NULL || source->own_name != NULL) {
        return;
    }
    if (time->has_dialect_to_save && save_dialect(source, &fault) == QRES_OK) {
        time->has_dialect_to_save = false;
    }
    time->is_saved =
        fault.result == QRES_OK && save_zone(source, &fault) == QRES_OK;
    if (!time->is_saved && !time->has_logged_save) {
        time->has_logged_save = true;
        news(
            "%s: %s; queries or a restart may read the timestamps differently; "
            "retrying every second",
            config->name, fault.reason);
    }
}
