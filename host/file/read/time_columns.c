/*
 * time_columns.c: which columns of a table say the time of a row, and how.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#include "file_read_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "fault.h"
#include "meaning.h"
#include "native_only.h"
#include "table_dialect.h"
#include "time_check.h"
#include "time_columns.h"
#include "wall_clock.h"

#define DATE_SAMPLE_SIZE 64 /* bytes of a text page */

/* ---- the verdict -------------------------------------------------------- */

void time_columns_conclude(struct time_columns *times) {
    struct date_verdict verdict = date_evidence_judge(&times->evidence);
    const struct time_trial *best = &times->evidence.readings[verdict.order];
    size_t size = strlen(best->key.format);

    times->key = best->key;
    times->is_open = !verdict.is_final;
    memset(&times->other, 0, sizeof times->other);
    if (verdict.rival != QRES_ORDER_NONE) {
        times->other = best->key;
        (void)qres_date_reorder(times->other.format, verdict.rival);
    } else if (best->is_cst && !best->is_strict &&
               size + sizeof TIME_CST_SUFFIX <= QRES_MOMENT_FORMAT_SIZE) {
        /* The alternative ignores the zone. A later CDT would exclude it. */
        times->other = best->key;
        memcpy(times->other.format + size, TIME_CST_SUFFIX,
               sizeof TIME_CST_SUFFIX);
        times->is_open = true;
    }
}

void time_columns_follow(struct time_columns *times, uint8_t order) {
    if (order != QRES_ORDER_NONE &&
        date_evidence_fits(&times->evidence, order) &&
        !date_evidence_judge(&times->evidence).is_certain) {
        times->evidence.hint = order;
        time_columns_conclude(times);
    }
}

void time_columns_impose(struct time_columns *times, uint8_t order) {
    struct time_trial trial = times->evidence.readings[order];

    if (order != QRES_ORDER_NONE && trial.known != 0 &&
        qres_date_order(times->key.format) != QRES_ORDER_NONE &&
        qres_date_is_usual((uint8_t)trial.key.format[2], order)) {
        times->evidence = (struct date_evidence){.hint = order};
        times->evidence.readings[order] = trial;
        time_columns_conclude(times);
    }
}

bool time_columns_are_ambiguous(const struct time_columns *times) {
    return times->other.count != 0;
}

static bool has_open_order(const struct time_columns *times) {
    return times->other.count != 0 && qres_date_order(times->other.format) !=
                                          qres_date_order(times->key.format);
}

int time_columns_require(const struct time_columns *times,
                         struct fault *fault) {
    if (has_open_order(times)) {
        return fault_set(fault, QRES_E_ARG,
                         "the timestamps match both '%s' and '%s'; specify "
                         "--time-format",
                         times->key.format, times->other.format);
    }
    if (time_columns_are_ambiguous(times)) {
        return fault_set(fault, QRES_E_ARG,
                         "CST may be -06:00 or China's +08:00; specify "
                         "--time-format '%s' for -06:00, or '%s' for no zone",
                         times->key.format, times->other.format);
    }
    return QRES_OK;
}

/* 06.11.2025 is read day first by convention, so it is not evidence. */
uint8_t time_columns_order(const struct time_columns *times) {
    const char *format = times->key.format;

    return strncmp(format, "%d.%m.%Y", strlen("%d.%m.%Y")) != 0 &&
                   !has_open_order(times) &&
                   date_evidence_judge(&times->evidence).is_certain
               ? qres_date_order(format)
               : QRES_ORDER_NONE;
}

/* ---- doubts ------------------------------------------------------------- */

/* Adds the group that was read, in each order that fits the rows before. */
static int add_group(struct time_columns *times, struct table_groups *groups) {
    struct date_evidence next = {0};
    int result = QRES_OK;

    for (uint8_t i = 0; i < QRES_DATE_ORDER_COUNT && result == QRES_OK; i++) {
        if (date_evidence_fits(&times->evidence, i)) {
            next.readings[i].key = times->evidence.readings[i].key;
            result = time_trial_run(&next.readings[i], &groups->table);
        }
    }
    date_evidence_merge(&times->evidence, &next);
    time_columns_conclude(times);
    return result;
}

int time_key_decode(const struct time_key *key, struct table_groups *groups,
                    size_t index) {
    bool *wanted = calloc((size_t)groups->column_count + 1, sizeof *wanted);
    int result = QRES_E_MEMORY;

    if (wanted != NULL) {
        for (uint32_t i = 0; i < key->count; i++) {
            wanted[key->columns[i]] = true;
        }
        result = table_groups_read(groups, index, wanted, &(struct fault){0});
    }
    free(wanted);
    return result;
}

/* The earliest conclusive rows decide, so an append does not reverse them. */
int time_columns_settle(struct time_columns *times, struct table_groups *groups,
                        struct fault *fault) {
    for (size_t i = times->next_group;
         i < groups->index.places.count && times->is_open; i++) {
        int result = time_key_decode(&times->key, groups, i);

        if (result != QRES_OK && result != QRES_E_MEMORY) {
            continue; /* damage is reported when the rows are read */
        }
        result = result == QRES_OK ? add_group(times, groups) : result;
        if (result != QRES_OK) {
            return fault_set(fault, result, "cannot read timestamps: %s",
                             qres_result_text(result));
        }
    }
    return QRES_OK;
}

/* ---- the order of a table ----------------------------------------------- */

static bool may_have_short_dates(const struct qres_table_column *column) {
    const struct qres_shape *shape = &column->shape;
    struct qres_cell sample = {column->text.data, column->text.size};
    struct qres_short_date date;

    if (shape->kind == QRES_SHAPE_TIME) {
        return shape->layout.order > QRES_ORDER_YMD ||
               strstr(shape->written, "%y") != NULL;
    }
    sample.size =
        sample.size < DATE_SAMPLE_SIZE ? sample.size : DATE_SAMPLE_SIZE;
    return shape->kind >= QRES_SHAPE_WORDS && qres_date_find(&sample, &date);
}

bool time_columns_may_lack_order(const struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        if (may_have_short_dates(&group->column[i])) {
            return true;
        }
    }
    return false;
}

static uint8_t read_stored_order(const struct table_groups *groups) {
    return table_dialect_at(&groups->in, groups->index.dialect_offset)
        .date_order;
}

/* By the row time, the stored chunk, and the other columns, in this order. */
static uint8_t find_own_order(const struct time_columns *times,
                              struct table_groups *groups) {
    uint8_t order = time_columns_order(times);
    struct fault ignored = {0}; /* reading the rows reports it */

    order = order != QRES_ORDER_NONE ? order : read_stored_order(groups);
    for (uint32_t i = 0; i < groups->column_count && order == QRES_ORDER_NONE;
         i++) {
        struct qres_table_column column = {0};
        struct time_columns own;

        /* Settling loads later row groups, whose shapes may differ. */
        if (groups->index.places.count > 1 &&
            table_groups_schema(groups, 0, &ignored) != QRES_OK) {
            break;
        }
        column.shape = groups->table.group.column[i].shape;
        if (!time_key_has(&times->key, i) && may_have_short_dates(&column) &&
            time_columns_guess(&own, groups, &(struct time_key){{i}, 1, ""},
                               &ignored) == QRES_OK &&
            time_columns_settle(&own, groups, &ignored) == QRES_OK) {
            order = time_columns_order(&own);
        }
    }
    return order;
}

/* `times` is the row time, and may be `own`. */
static void follow_table(struct time_columns *own,
                         const struct time_columns *times,
                         struct table_groups *groups) {
    uint8_t order = time_columns_order(times);

    if (order == QRES_ORDER_NONE && has_open_order(own)) {
        order = find_own_order(times, groups);
        if (order == QRES_ORDER_NONE) {
            order = table_dialect_ask(groups->in.dialect, DIALECT_DATE_ORDER,
                                      &groups->table.dialect);
        }
    }
    time_columns_follow(own, order);
}

uint8_t time_columns_witness(struct table_groups *groups,
                             struct date_spans *spans) {
    static const struct time_choice no_choice;
    uint8_t stored = read_stored_order(groups);
    struct time_columns times;

    memset(spans, 0, sizeof *spans);
    if (groups->index.places.count == 0 ||
        time_columns_find(&times, groups, &no_choice, &(struct fault){0}) !=
            QRES_OK) {
        return stored;
    }
    if ((qres_moment_parts(times.key.format) &
         (QRES_MOMENT_DAY | QRES_MOMENT_EPOCH)) != 0) {
        date_spans_find(spans, &times.evidence);
    }
    return stored != QRES_ORDER_NONE && groups->index.note_offset == 0
               ? stored
               : find_own_order(&times, groups);
}

/* ---- wishes ------------------------------------------------------------- */

/* What is asked for, else what the file remembers. */
static int read_wish(struct time_key *key, const struct table_groups *groups,
                     const struct time_choice *choice, struct fault *fault) {
    int result =
        time_note_read(key, &groups->in, groups->index.note_offset, fault);

    for (uint32_t i = 0; i < key->count; i++) {
        if (key->columns[i] >= groups->column_count) {
            return fault_at(
                fault, QRES_E_DATA, groups->index.note_offset,
                "corrupt META chunk: the timestamp column does not exist");
        }
    }
    return result == QRES_OK
               ? time_key_parse(key, choice, &groups->reader.schema,
                                groups->column_count, fault)
               : result;
}

int time_columns_guess(struct time_columns *times, struct table_groups *groups,
                       const struct time_key *given, struct fault *fault) {
    return time_columns_search(times, groups, given, 0, fault);
}

/*
 * The search takes any number for the seconds of a given %s before it tries
 * milliseconds. If it chose a measurement although the table has Unix times,
 * this names their column in `key` and repeats it. Stored choices never get
 * here, because `qres verify` must reproduce their result.
 */
static int prefer_unix_times(struct time_columns *times, struct time_key *key,
                             struct table_groups *groups, struct fault *fault) {
    uint32_t chosen = times->key.columns[0];
    struct time_columns found;

    if (key->count != 0 || strcmp(key->format, "%s") != 0 ||
        times->key.count != 1 ||
        groups->table.group.column[chosen].shape.kind == QRES_SHAPE_EPOCH ||
        qres_column_role_in(&groups->table.dialect, chosen, false) ==
            QRES_ROLE_TIME) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        time_columns_guess(&found, groups, &(struct time_key){0}, fault));
    if (found.key.count != 1 || found.key.columns[0] == chosen ||
        qres_moment_parts(found.key.format) != QRES_MOMENT_EPOCH) {
        return QRES_OK;
    }
    *key = found.key;
    return time_columns_guess(times, groups, key, fault);
}

/* Earlier releases stored no century for years that would be in the future. */
static void add_century(struct time_columns *times) {
    struct time_key *key = &times->key;
    const struct time_trial *trial =
        NATIVE_ONLY(qres_moment_find(key->format, "y") != NULL)
            ? date_evidence_find(&times->evidence, key)
            : NULL;
    const char *clock = qres_moment_find(key->format, "HI");
    size_t at = strlen(key->format);
    char format[QRES_MOMENT_FORMAT_SIZE];
    int year;

    if (trial == NULL || trial->is_strict || times->other.count != 0 ||
        qres_moment_is_extended(key->format)) {
        return;
    }
    year = time_future_century(
        &(struct time_cells){.now_s = wall_clock_s()},
        &(struct time_reading){.key = *key, .course.high = trial->high});
    if (key->count > 1 && !time_key_has_parts(key) && clock > key->format) {
        at = (size_t)(clock - key->format) - 1; /* the end of the date */
    }
    if (year != 0 &&
        (size_t)snprintf(format, sizeof format, "%.*s%%%dC%s", (int)at,
                         key->format, year, key->format + at) < sizeof format) {
        strcpy(key->format, format);
    }
}

int time_columns_find(struct time_columns *times, struct table_groups *groups,
                      const struct time_choice *choice, struct fault *fault) {
    struct time_key key = {{0}, 0, ""};
    int result = read_wish(&key, groups, choice, fault);

    memset(times, 0, sizeof *times);
    if (result == QRES_OK) {
        result = time_columns_guess(times, groups, &key, fault);
    }
    if (result == QRES_OK && NATIVE_ONLY(choice->format != NULL)) {
        result = prefer_unix_times(times, &key, groups, fault);
    }
    if (result == QRES_OK) {
        time_columns_impose(times, read_stored_order(groups));
        result = time_columns_settle(times, groups, fault);
        follow_table(times, times, groups);
        add_century(times);
    }
    return result;
}

int time_choice_check(const struct time_choice *choice, struct time_key *key,
                      const struct qres_schema *schema,
                      const struct qres_dialect *dialect,
                      const struct qres_table_group *group,
                      struct fault *fault) {
    struct table_groups groups = {0};
    struct time_columns times;
    char name[COLUMN_NAME_SIZE];

    memset(key, 0, sizeof *key);
    RETURN_IF_ERROR(
        time_key_parse(key, choice, schema, dialect->columns, fault));
    if (choice->format == NULL) {
        return QRES_OK;
    }
    table_groups_borrow(&groups, dialect, schema, group);
    RETURN_IF_ERROR(time_columns_guess(&times, &groups, key, fault));
    RETURN_IF_ERROR(prefer_unix_times(&times, key, &groups, fault));
    if (times.key.count == 0) {
        time_key_name(key, schema, name, sizeof name);
        return fault_set(
            fault, QRES_E_ARG,
            "--time-format: no cell in %s%.53s matches %s; correct the "
            "format, or choose another column with --time",
            key->count != 0 ? "column " : "any column", name, key->format);
    }
    if (key->count != 0) {
        *key = times.key; /* with the unit of a Unix time */
    }
    return QRES_OK;
}

/* ---- the format of each column ------------------------------------------ */

/* Numbers that are no times by their shape stay numbers, unless it was said. */
static bool is_count(const struct time_columns *times, uint8_t kind) {
    return !times->is_given && kind < QRES_SHAPE_TIME &&
           qres_moment_parts(times->key.format) == QRES_MOMENT_EPOCH;
}

/* Of "%d %b %y %H:%M" what the first of two columns has: "%d %b %y". */
static void take_day(const char *format, char out[QRES_MOMENT_FORMAT_SIZE]) {
    char day[QRES_MOMENT_FORMAT_SIZE];

    for (size_t i = 0; format[i] != '\0'; i++) {
        if (format[i] == ' ') {
            memcpy(day, format, i);
            day[i] = '\0';
            if (qres_moment_parts(day) == QRES_MOMENT_DAY) {
                memcpy(out, day, i + 1);
            }
        }
    }
}

bool time_columns_derive(const struct time_columns *times, uint32_t column,
                         uint8_t kind, char format[QRES_MOMENT_FORMAT_SIZE]) {
    const struct time_key *key = &times->key;

    format[0] = '\0';
    if (key->count == 1 && key->columns[0] == column &&
        !is_count(times, kind)) {
        memcpy(format, key->format, QRES_MOMENT_FORMAT_SIZE);
        return true;
    }
    if (key->count >= 2 && key->columns[0] == column &&
        qres_moment_is_extended(key->format) && !time_key_has_parts(key)) {
        size_t size = time_key_date_size(key);

        size += strcspn(key->format + size, " "); /* the century */
        memcpy(format, key->format, size);
        format[size] = '\0';
        return true;
    }
    if (key->count == 2 && key->columns[0] == column) {
        take_day(key->format, format);
        return true;
    }
    return kind != QRES_SHAPE_TIME && kind != QRES_SHAPE_EPOCH;
}

bool time_columns_need_format(const struct qres_meaning *meaning,
                              const struct qres_shape *shape) {
    return meaning != NULL && meaning->kind == QRES_MEANING_TIME &&
           !meaning->epoch &&
           (shape->kind != QRES_SHAPE_TIME ||
            shape->layout.order != QRES_ORDER_NONE);
}

int time_columns_format(struct time_columns *own,
                        const struct time_columns *times,
                        struct table_groups *groups, uint32_t column,
                        bool skips_nulls, struct fault *fault) {
    const struct time_key key = {{column}, 1, ""};
    int result = time_columns_search(own, groups, &key, 0, fault);

    while (result == QRES_OK && skips_nulls && !own->has_cells &&
           own->next_group < groups->index.places.count) {
        result = time_columns_search(own, groups, &key, own->next_group, fault);
    }
    if (result == QRES_OK) {
        result = time_columns_settle(own, groups, fault);
        follow_table(own, times, groups);
    }
    return result;
}
