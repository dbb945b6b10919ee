/*
 * damage_report.c: the known damage and losses of a state directory.
 *
 * Module: file/wal. Spec: spec/damage.md 4.
 */
#include "damage_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "state_file.h"

/* Every query reads the list. A check finds the omitted files again. */
#define DAMAGE_REPORTS_MAX 1000

const char *const damage_kind_names[DAMAGE_KIND_COUNT] = {"damaged", "missing",
                                                          "lost"};

static uint32_t read_day_digits(const char *text) {
    return (uint32_t)strtoul(text, NULL, 10);
}

uint32_t archive_day_number(const char *date) {
    return read_day_digits(date) * 10000 + read_day_digits(date + 5) * 100 +
           read_day_digits(date + 8);
}

static void find_report_days(struct damage_report *report) {
    const char *name = strrchr(report->file, '/');

    name = name != NULL && strchr(name, '.') != NULL ? name + 1 : "";
    if (strspn(name, "0123456789") == 8 && name[8] == '-') {
        report->first_day = read_day_digits(name);
        report->last_day = read_day_digits(name + 9);
    } else if (strspn(name, "0123456789-") == 10 && name[4] == '-') {
        report->first_day = report->last_day = archive_day_number(name);
    }
}

/* The texts become parts of lines and of HTTP headers. */
static void copy_printable(char *out, size_t size, const char *text,
                           char lowest) {
    (void)snprintf(out, size, "%.*s", (int)size - 1, text);
    for (; *out != '\0'; out++) {
        if (*out < lowest || *out > '~') {
            *out = '?';
        }
    }
}

struct damage_report damage_report_make(enum damage_kind kind, const char *file,
                                        const char *reason) {
    struct damage_report report = {.kind = kind, .last_day = DAMAGE_LAST_DAY};

    copy_printable(report.file, sizeof report.file, file, '!');
    copy_printable(report.reason, sizeof report.reason, reason, ' ');
    find_report_days(&report);
    return report;
}

struct damage_report damage_report_of_missing(const char *file) {
    return damage_report_make(DAMAGE_MISSING, file, "the file is missing");
}

struct damage_report damage_report_of_gap(const char *stream, uint64_t count) {
    return damage_report_make(
        DAMAGE_LOST, STATE_PATH("archive/%s/series", stream),
        STATE_PATH("at least %" PRIu64 " rows are missing between the segments "
                   "and the write-ahead log",
                   count));
}

bool damage_report_parse(const char *line, struct damage_report *report) {
    char *kind = STATE_PATH("%s", line);
    char *file = strchr(kind, ' ');
    char *reason = file != NULL ? strchr(file + 1, ' ') : NULL;

    if (reason == NULL) {
        return false;
    }
    *file++ = '\0';
    *reason++ = '\0';
    for (unsigned i = 0; i < DAMAGE_KIND_COUNT; i++) {
        if (strcmp(kind, damage_kind_names[i]) == 0) {
            *report = damage_report_make((enum damage_kind)i, file, reason);
            return true;
        }
    }
    return false;
}

bool damage_report_of_error(const struct fault *error,
                            struct damage_report *report) {
    const char *text = error->reason;
    const char *log = strstr(text, " log wal/");
    const char *end = strstr(text, ": ");
    const char *name =
        end != NULL ? STATE_PATH("%.*s", (int)(end - text), text) : "";

    if (!fault_is_outside(error->result) || error->result == QRES_E_IO ||
        error->result == QRES_E_FOUND || error->result == QRES_E_VERSION) {
        return false;
    }
    if (log != NULL) {
        log += strlen(" log ");
        *report = damage_report_make(
            DAMAGE_LOST, STATE_PATH("%.*s", (int)strcspn(log, " "), log), text);
        return true;
    }
    if (strchr(name, '/') == NULL) {
        return false;
    }
    /* Readers name a rollup with its directory, and others by their stream. */
    if (strstr(name, ".rollup") == NULL) {
        name = STATE_PATH("archive/%s", name);
    }
    *report = damage_report_make(DAMAGE_UNREADABLE, name, end + 2);
    return report->first_day != 0;
}

static const char *print_report_day(char out[STATE_PATH_SIZE], uint32_t day) {
    return state_path(out, "%04" PRIu32 "-%02" PRIu32 "-%02" PRIu32,
                      day / 10000, day / 100 % 100, day % 100);
}

int damage_report_fail(const struct damage_report *report,
                       struct fault *fault) {
    char first[STATE_PATH_SIZE] = "unknown times";
    char last[STATE_PATH_SIZE] = "";

    if (report->first_day != 0) {
        (void)print_report_day(first, report->first_day);
    }
    if (report->first_day != 0 && report->last_day != report->first_day) {
        (void)print_report_day(last, report->last_day);
    }
    return fault_set(fault, QRES_E_GAP,
                     "%.97s: rows of %s%s%s are %s; restore a backup, or run "
                     "`qres check --accept-loss`",
                     report->file, first, last[0] != '\0' ? " to " : "", last,
                     damage_kind_names[report->kind]);
}

int damage_explain(struct fault *error) {
    struct damage_report report;

    if (damage_report_of_error(error, &report)) {
        *error = (struct fault){0};
        (void)damage_report_fail(&report, error);
    }
    return error->result;
}

/* ---- the list ----------------------------------------------------------- */

bool damage_list_has(const struct damage_list *list, enum damage_kind kind,
                     const char *file) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].kind == kind &&
            strcmp(list->items[i].file, file) == 0) {
            return true;
        }
    }
    return false;
}

int damage_list_read(struct damage_list *list, const char *state,
                     struct fault *fault) {
    struct string_array lines = {0};
    struct fault cause = {0};
    int result = checked_lines_read(
        STATE_PATH("%s/" DAMAGE_REPORTS_FILE, state), &lines, &cause);

    if (result == QRES_E_CHECKSUM) {
        result = ARRAY_PUSH(
            list, damage_report_make(DAMAGE_LOST, DAMAGE_REPORTS_FILE,
                                     "some earlier reports are unreadable"));
    }
    for (size_t i = 0; i < lines.count && result == QRES_OK; i++) {
        struct damage_report report;

        if (damage_report_parse(lines.items[i], &report)) {
            result = ARRAY_PUSH(list, report);
        }
    }
    string_array_free(&lines);
    return result == QRES_OK ? QRES_OK
                             : fault_set(fault, result, "%s", cause.reason);
}

static int change_reports(struct damage_list *list,
                          const struct damage_list *found,
                          const struct damage_list *ended, bool *is_changed) {
    for (size_t i = list->count; i-- > 0;) {
        const struct damage_report *report = &list->items[i];

        if (damage_list_has(ended, report->kind, report->file) &&
            !damage_list_has(found, report->kind, report->file)) {
            ARRAY_REMOVE(list, i, 1);
            *is_changed = true;
        }
    }
    for (size_t i = 0; i < found->count; i++) {
        const struct damage_report *report = &found->items[i];

        if ((list->count < DAMAGE_REPORTS_MAX || report->kind == DAMAGE_LOST) &&
            !damage_list_has(list, report->kind, report->file)) {
            RETURN_IF_ERROR(ARRAY_PUSH(list, *report));
            *is_changed = true;
        }
    }
    return QRES_OK;
}

static int write_damage_list(const struct damage_list *list, const char *state,
                             struct fault *fault) {
    struct string_array lines = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < list->count && result == QRES_OK; i++) {
        const struct damage_report *report = &list->items[i];

        result = string_array_add(
            &lines, STATE_PATH("%s %s %s", damage_kind_names[report->kind],
                               report->file, report->reason));
    }
    if (result == QRES_OK) {
        result = checked_lines_write(
            STATE_PATH("%s/" DAMAGE_REPORTS_FILE, state), &lines, true, fault);
    }
    string_array_free(&lines);
    return result;
}

/* It first looks without the lock, which an intact directory never gets. */
int damage_list_update(const char *state, const struct damage_list *found,
                       const struct damage_list *ended, struct fault *fault) {
    struct damage_list list = {0};
    int result;
    int lock = -1;

    for (;;) {
        bool is_changed = false;

        list.count = 0;
        result = damage_list_read(&list, state, fault);
        if (result == QRES_OK) {
            result = change_reports(&list, found, ended, &is_changed);
        }
        if (result != QRES_OK || !is_changed) {
            break;
        }
        if (lock >= 0) {
            result = write_damage_list(&list, state, fault);
            break;
        }
        result = lock = state_file_lock(
            STATE_PATH("%s/" DAMAGE_REPORTS_FILE ".lock", state), NULL, fault);
        if (lock < 0) {
            break;
        }
    }
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    ARRAY_FREE(&list);
    return fault_code(fault, result);
}

int damage_record(const char *state, struct damage_report report,
                  struct fault *fault) {
    return damage_list_update(state, &(struct damage_list){&report, 1, 1},
                              &(struct damage_list){0}, fault);
}

void damage_record_error(const char *state, const struct fault *error) {
    struct damage_report report;

    if (damage_report_of_error(error, &report) &&
        (report.kind == DAMAGE_LOST ||
         platform_exists(STATE_PATH("%s/%s", state, report.file)))) {
        (void)damage_record(state, report, &(struct fault){0});
    }
}
