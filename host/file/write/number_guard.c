/*
 * number_guard.c: compares the units and dialects of old and new rows.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdio.h>
#include <string.h>

#include "fault.h"
#include "file_meanings.h"
#include "native_only.h"
#include "number_text.h"
#include "packer.h"

/* Where no schema record tells, the last rows are sampled to either limit. */
#define SAMPLE_ROWS   4096
#define SAMPLE_GROUPS 32

/* ---- the file ----------------------------------------------------------- */

/* A row group that cannot be decoded tells nothing. */
static int sample_group(struct qres_meanings *meanings,
                        struct table_groups *groups, size_t index) {
    struct fault ignored = {0};
    int result = table_groups_schema(groups, index, &ignored);

    if (result == QRES_OK) {
        qres_meanings_choose(meanings, &groups->table.group);
        result = table_groups_read(groups, index, meanings->wanted, &ignored);
    }
    if (result == QRES_OK) {
        result = qres_meanings_take(meanings, &groups->table.group);
    }
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* The record has counted all rows. Only pin_dialect still needs some texts. */
static bool take_recorded_counts(struct qres_meanings *meanings,
                                 struct table_groups *groups) {
    struct fault ignored = {0};
    struct schema_record record;

    if (table_groups_schema(groups, 0, &ignored) != QRES_OK ||
        !schema_record_read_current(&record, &groups->in,
                                    groups->column_count)) {
        return false;
    }
    /* Other rows may have made text of what the last ones show as numbers. */
    for (uint32_t i = 0; i < groups->column_count; i++) {
        if (record.columns[i].meaning.kind == QRES_MEANING_TEXT &&
            record.columns[i].counts.count[COUNT_NUMBER] != 0) {
            schema_record_close(&record);
            return false;
        }
    }
    for (uint32_t i = 0; i < groups->column_count; i++) {
        struct qres_meaning_counts *counts = &meanings->counts[i];

        *counts = record.columns[i].counts;
        counts->is_json = meanings->is_json;
        counts->name = qres_dialect_column(meanings->dialect, i);
        meanings->wanted[i] =
            groups->table.group.column[i].shape.type == QRES_TYPE_BYTES;
    }
    schema_record_close(&record);
    (void)table_groups_read(groups, 0, meanings->wanted, &ignored);
    return true;
}

static int sample_groups(struct qres_meanings *meanings,
                         struct table_groups *groups) {
    size_t count = groups->column_count == meanings->dialect->columns
                       ? groups->index.places.count
                       : 0;
    uint64_t rows = 0;
    int result = QRES_OK;

    if (count != 0 && take_recorded_counts(meanings, groups)) {
        count = 0;
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        if (i + 1 == count || (i < SAMPLE_GROUPS && rows < SAMPLE_ROWS)) {
            rows += groups->index.places.items[count - 1 - i].group.row_count;
            result = sample_group(meanings, groups, count - 1 - i);
        }
    }
    qres_meanings_decide(meanings);
    return result;
}

/* The new rows must not change how the stored ones are read. */
static void pin_dialect(struct number_guard *guard, const struct pack_job *job,
                        struct table_groups *groups) {
    struct table_dialect stored =
        table_dialect_at(&groups->in, groups->index.dialect_offset);
    uint8_t mark = file_meanings_ask_mark(&guard->old, &job->dialect);
    struct table_dialect known = stored;
    struct date_spans spans;

    if (mark == '.' || mark == ',') {
        known.mark = guard->old.marks.known = mark;
        qres_meanings_decide(&guard->old);
    }
    groups->in.dialect = &job->dialect;
    if (job->time.format == NULL &&
        time_columns_may_lack_order(&groups->table.group)) {
        known.date_order = guard->date_order =
            time_columns_witness(groups, &spans);
    }
    if (known.mark != stored.mark || known.date_order != stored.date_order) {
        guard->pinned = known;
    }
}

static int sample_file(struct number_guard *guard, const struct pack_job *job) {
    struct fault ignored = {0};
    struct table_groups groups;
    int result =
        table_groups_start(&groups, job->tail->file, &job->prior, &ignored);

    groups.index = *job->tail->index; /* borrowed */
    if (result == QRES_OK) {
        guard->old.marks.known =
            table_dialect_at(&groups.in, groups.index.dialect_offset).mark;
        result = sample_groups(&guard->old, &groups);
    }
    if (result == QRES_OK && job->dialect.ask != NULL) {
        pin_dialect(guard, job, &groups);
    }
    groups.index = (struct group_index){0};
    table_groups_close(&groups);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

static bool has_numbers(const struct qres_meaning *meaning) {
    return meaning->kind == QRES_MEANING_INTEGER ||
           meaning->kind == QRES_MEANING_REAL || meaning->mixed ||
           meaning->epoch;
}

static bool is_compared(const struct qres_meaning *meaning) {
    return has_numbers(meaning) || meaning->kind == QRES_MEANING_EMPTY ||
           meaning->is_vacant;
}

/* The decimal mark by which a column is read; 0 if no cell depends on it. */
static uint8_t mark_of_column(const struct qres_meanings *meanings,
                              uint32_t column) {
    const uint64_t *count = meanings->counts[column].count;

    if (!has_numbers(&meanings->of[column]) ||
        qres_meaning_counts_doubt(&meanings->counts[column],
                                  &meanings->marks) == QRES_MARK_OPEN ||
        count[COUNT_POINT] + count[COUNT_COMMA] + count[COUNT_POINT_3] +
                count[COUNT_COMMA_3] ==
            0) {
        return 0;
    }
    return meanings->of[column].comma ? ',' : '.';
}

int number_guard_open(struct number_guard *guard, const struct pack_job *job,
                      const struct qres_dialect *dialect) {
    bool has_points = false;
    bool has_commas = false;
    int result;

    if (!NATIVE_ONLY(job->tail != NULL && job->checks_numbers)) {
        return QRES_OK;
    }
    result = qres_meanings_open(&guard->old, dialect);
    if (result == QRES_OK) {
        result = qres_meanings_open(&guard->added, dialect);
    }
    if (result == QRES_OK) {
        result = sample_file(guard, job);
    }
    if (result != QRES_OK) {
        return result;
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        has_points = has_points || mark_of_column(&guard->old, i) == '.';
        has_commas = has_commas || mark_of_column(&guard->old, i) == ',';
    }
    guard->mark = has_points == has_commas ? guard->old.marks.known
                  : has_commas             ? ','
                                           : '.';
    return QRES_OK;
}

/* ---- the new rows ------------------------------------------------------- */

static bool is_mostly_numbers(const uint64_t *count) {
    return count[COUNT_NUMBER] > count[COUNT_OTHER] + count[COUNT_TIME];
}

static bool shows_mark(const struct qres_meanings *meanings, bool comma) {
    for (uint32_t i = 0; i < meanings->dialect->columns; i++) {
        if (meanings->counts[i].count[comma ? COUNT_COMMA : COUNT_POINT] != 0) {
            return true;
        }
    }
    return false;
}

/* Whether new cells contradict the decimal mark of the file. */
static bool has_other_mark(const struct number_guard *guard, uint32_t column,
                           bool comma) {
    const uint64_t *old = guard->old.counts[column].count;
    const uint64_t *added = guard->added.counts[column].count;
    enum qres_meaning_count doubtful = comma ? COUNT_POINT_3 : COUNT_COMMA_3;
    uint64_t same = added[comma ? COUNT_COMMA : COUNT_POINT] +
                    added[comma ? COUNT_COMMA_3 : COUNT_POINT_3];

    if (added[comma ? COUNT_POINT : COUNT_COMMA] > same) {
        return true;
    }
    /* 25.212 may be thousands, if anything shows that they are separated. */
    if (added[doubtful] <= same || guard->old.marks.known != 0 ||
        old[doubtful] + old[COUNT_GROUPED] + added[COUNT_GROUPED] != 0) {
        return false;
    }
    if (!comma && guard->old.dialect->separator == ',') {
        return false;
    }
    return mark_of_column(&guard->old, column) != 0 ||
           !shows_mark(&guard->added, comma);
}

static void name_column(const struct qres_dialect *dialect, uint32_t column,
                        char *out, size_t room) {
    size_t size = 0;
    const uint8_t *name = qres_dialect_name(dialect, column, &size);

    if (size != 0) {
        (void)snprintf(out, room, "\"%.*s\"", (int)(size < 40 ? size : 40),
                       (const char *)name);
    } else {
        (void)snprintf(out, room, "c%u", (unsigned)column);
    }
}

static int refuse_unit(const char *name, const char *unit, uint8_t old_unit,
                       struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "column %s has the unit %.30s, but %s in the existing "
                     "file; convert the numbers to match",
                     name, unit, qres_number_text_unit(old_unit));
}

static int check_column(const struct number_guard *guard, uint32_t column,
                        struct fault *fault) {
    static const char *const marks[] = {"point", "comma"};
    const struct qres_meaning *old = &guard->old.of[column];
    const struct qres_meaning_counts *added = &guard->added.counts[column];
    uint8_t own_mark = mark_of_column(&guard->old, column);
    uint8_t mark = own_mark != 0 ? own_mark : guard->mark;
    bool comma = mark == ',';
    char name[48];

    if (!is_compared(old) || !is_mostly_numbers(added->count)) {
        return QRES_OK;
    }
    name_column(guard->old.dialect, column, name, sizeof name);
    if (old->unit != 0 && added->unit != 0 &&
        !qres_number_text_same_unit(old->unit, added->unit)) {
        return refuse_unit(name, qres_number_text_unit(added->unit), old->unit,
                           fault);
    }
    /* A column without values may turn out to contain version numbers. */
    if (mark == 0 ||
        (own_mark == 0 && guard->added.of[column].kind == QRES_MEANING_TEXT) ||
        !has_other_mark(guard, column, comma)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "column %s uses a decimal %s, but the existing file uses "
                     "a decimal %s; convert the numbers to match",
                     name, marks[!comma], marks[comma]);
}

/* Intervals alone do not count: in the other order, months look like days. */
static int check_dates(const struct number_guard *guard,
                       const struct qres_schema *names,
                       const struct qres_table_group *group,
                       struct fault *fault) {
    uint8_t order = guard->date_order;
    struct table_groups groups = {0};
    struct time_columns times;

    if (order == QRES_ORDER_NONE) {
        return QRES_OK;
    }
    table_groups_borrow(&groups, guard->old.dialect, names, group);
    RETURN_IF_ERROR(
        time_columns_guess(&times, &groups, &(struct time_key){0}, fault));
    if (time_columns_order(&times) == QRES_ORDER_NONE ||
        time_columns_order(&times) == order ||
        (times.evidence.readings[order].known ==
             times.evidence.readings[time_columns_order(&times)].known &&
         date_evidence_swapped(&times.evidence.readings[order]) ==
             QRES_ORDER_NONE)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "its dates have the order %s, but the existing file has "
                     "%s; convert them, or specify --time-format if the file "
                     "was misread",
                     qres_date_order_name(time_columns_order(&times)),
                     qres_date_order_name(order));
}

int number_guard_check(struct number_guard *guard,
                       const struct qres_schema *names,
                       const struct qres_table_group *group,
                       struct fault *fault) {
    struct qres_meanings *added = &guard->added;
    int result;

    if (!NATIVE_ONLY(added->counts != NULL)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(check_dates(guard, names, group, fault));
    memset(added->counts, 0, group->columns * sizeof *added->counts);
    qres_meanings_choose(added, group);
    /* The shape does not tell 0.212, a sure decimal point, from 25.212. */
    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_shape *shape = &group->column[i].shape;

        added->wanted[i] =
            is_compared(&guard->old.of[i]) &&
            (added->wanted[i] || (guard->old.of[i].comma && shape->scale != 0 &&
                                  shape->kind == QRES_SHAPE_DECIMAL));
    }
    result = qres_meanings_take(added, group);
    qres_meanings_decide(added);
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        result = check_column(guard, i, fault);
    }
    return result;
}

static int check_field(const struct qres_meanings *old,
                       const struct qres_schema *names,
                       const struct qres_field *field, struct fault *fault) {
    uint32_t column = column_find(names, old->dialect->columns, field->name,
                                  strlen(field->name));
    const struct qres_meaning *meaning =
        column != UINT32_MAX ? &old->of[column] : NULL;
    char name[48];

    if (meaning == NULL || !has_numbers(meaning) || meaning->unit == 0 ||
        qres_number_text_same_unit(meaning->unit,
                                   qres_number_text_find_unit(field->unit))) {
        return QRES_OK;
    }
    name_column(old->dialect, column, name, sizeof name);
    return refuse_unit(name, field->unit, meaning->unit, fault);
}

int number_guard_check_fields(struct table_groups *groups,
                              const struct qres_field *fields, uint32_t count,
                              struct fault *fault) {
    struct qres_meanings old = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        if (fields[i].unit == NULL || fields[i].unit[0] == '\0') {
            continue;
        }
        if (old.dialect == NULL) {
            result = qres_meanings_open(&old, &groups->table.dialect);
            result = result == QRES_OK ? sample_groups(&old, groups) : result;
        }
        if (result == QRES_OK) {
            result =
                check_field(&old, &groups->reader.schema, &fields[i], fault);
        }
    }
    qres_meanings_close(&old);
    return result;
}

void number_guard_close(struct number_guard *guard) {
    qres_meanings_close(&guard->old);
    qres_meanings_close(&guard->added);
}
