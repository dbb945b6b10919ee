/*
 * time_warning.c: warnings about timestamps that may be misread.
 *
 * Module: file/read. Rules: spec/inference.md.
 */
#include "fault.h"
#include "file_read_private.h"
#include "schema_record.h"
#include "time_columns.h"

#include <stdio.h>
#include <string.h>

#define SAMPLE_SIZE 64 /* bytes of a text page */

void time_warning_ambiguous(const char *name, const char *format,
                            const char *other, const char *option,
                            char out[TIME_WARNING_SIZE]) {
    size_t size = strlen(format);

    if (strncmp(format, other, size) == 0 &&
        strcmp(other + size, TIME_CST_SUFFIX) == 0) {
        (void)snprintf(out, TIME_WARNING_SIZE,
                       "ambiguous time zone in column \"%.60s\": CST is read "
                       "as -06:00, not as China's +08:00; set %s to '%s' to "
                       "confirm this, or to '%s' to ignore the zone",
                       name, option, format, other);
        return;
    }
    (void)snprintf(out, TIME_WARNING_SIZE,
                   "ambiguous timestamps in column \"%.60s\": parsed as %s, "
                   "but %s is also plausible; choose one with %s",
                   name, format, other, option);
}

void time_warning_invalid(const char *name, const char *format, uint64_t count,
                          const char *option, char out[TIME_WARNING_SIZE]) {
    (void)snprintf(out, TIME_WARNING_SIZE,
                   "%llu cell%s in column \"%.60s\" %s not match the time "
                   "format %s and %s read as null; check %s%s",
                   (unsigned long long)count, count == 1 ? "" : "s", name,
                   count == 1 ? "does" : "do", format,
                   count == 1 ? "is" : "are", option,
                   qres_date_order(format) != QRES_ORDER_NONE
                       ? ", and whether day and month have the same order in "
                         "all rows"
                       : "");
}

/* ---- files that were just written --------------------------------------- */

static bool has_short_date(const uint8_t *text, size_t size) {
    struct qres_cell sample = {text, size < SAMPLE_SIZE ? size : SAMPLE_SIZE};
    struct qres_short_date date;

    return qres_date_find(&sample, &date);
}

bool time_warning_may_apply(const struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_table_column *column = &group->column[i];
        const struct qres_shape *shape = &column->shape;

        if (shape->kind == QRES_SHAPE_TIME
                ? shape->layout.order > QRES_ORDER_YMD ||
                      strstr(shape->written, "%y") != NULL
                : shape->kind >= QRES_SHAPE_WORDS &&
                      has_short_date(column->text.data, column->text.size)) {
            return true;
        }
    }
    return false;
}

static int find_times(struct time_columns *times, struct table_groups *groups,
                      struct fault *fault) {
    static const struct time_choice no_choice;
    struct schema_record record;
    bool ignores_key;

    if (schema_record_read(&record, &groups->in, groups->column_count) !=
        QRES_OK) {
        return time_columns_find(times, groups, &no_choice, fault);
    }
    *times = record.times;
    ignores_key = record.ignores_key;
    schema_record_close(&record);
    return ignores_key ? time_columns_find(times, groups, &no_choice, fault)
                       : QRES_OK;
}

/* Appended rows may have another order although all of their dates exist. */
static void check_last_group(struct time_columns *times,
                             struct table_groups *groups) {
    struct time_trial trial = {.key = times->key};

    if (time_key_decode(&trial.key, groups, groups->index.places.count - 1) ==
            QRES_OK &&
        time_trial_run(&trial, &groups->table) == QRES_OK &&
        date_evidence_swapped(&trial) != QRES_ORDER_NONE) {
        times->other = times->key;
        (void)qres_date_reorder(times->other.format,
                                date_evidence_swapped(&trial));
    }
}

static bool examine_table(struct table_groups *groups, const char *option,
                          char out[TIME_WARNING_SIZE]) {
    char name[COLUMN_NAME_SIZE];
    struct fault ignored = {0};
    struct time_columns times;
    struct time_span span;

    if (find_times(&times, groups, &ignored) != QRES_OK ||
        times.key.count == 0 ||
        time_span_find(&span, &times.key, groups, &ignored) != QRES_OK) {
        return false;
    }
    time_key_name(&times.key, &groups->reader.schema, name, sizeof name);
    if (span.invalid != 0) {
        time_warning_invalid(name, times.key.format, span.invalid, option, out);
        return true;
    }
    if (times.other.count == 0 && !times.is_given &&
        groups->index.places.count > 1) {
        check_last_group(&times, groups);
    }
    time_warning_ambiguous(name, times.key.format, times.other.format, option,
                           out);
    return times.other.count != 0;
}

bool time_warning_of_file(const char *path, const struct qres_prior *prior,
                          const char *option, char out[TIME_WARNING_SIZE]) {
    struct table_groups groups = {0};
    struct fault ignored = {0};
    struct input in = {.fd = -1};
    bool is_needed =
        input_open(&in, path, &ignored) == QRES_OK && in.can_seek &&
        table_groups_open(&groups, &in, prior, &ignored) == QRES_OK &&
        examine_table(&groups, option, out);

    table_groups_close(&groups);
    input_close(&in);
    return is_needed;
}
