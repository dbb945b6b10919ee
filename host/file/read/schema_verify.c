/*
 * schema_verify.c: compares a recorded schema with inference on the rows.
 *
 * Module: file/read. Spec: spec/table.md 7.2.
 */
#include <string.h>

#include "fault.h"
#include "file_meanings.h"
#include "schema_record.h"
#include "source_format.h"

struct schema_check {
    struct schema_record record;
    struct table_groups groups;
    struct file_meanings meanings;
    struct time_columns times;
};

static bool is_same_meaning(const struct qres_meaning *a,
                            const struct qres_meaning *b) {
    return a != NULL && a->kind == b->kind && a->unit == b->unit &&
           a->digits == b->digits && a->comma == b->comma &&
           a->epoch == b->epoch && a->mixed == b->mixed &&
           a->exact == b->exact && a->spelled_kind == b->spelled_kind &&
           a->has_fraction == b->has_fraction &&
           a->is_ungrouped == b->is_ungrouped && a->is_padded == b->is_padded &&
           a->is_unit_rare == b->is_unit_rare;
}

static bool is_same_key(const struct time_key *a, const struct time_key *b) {
    return a->count == b->count && strcmp(a->format, b->format) == 0 &&
           memcmp(a->columns, b->columns, a->count * sizeof *a->columns) == 0;
}

static int report_mismatch(const struct schema_check *check, const char *what,
                           const char *name, struct fault *fault) {
    return fault_at(fault, QRES_E_DATA, check->record.offset,
                    "corrupt META chunk: the stored schema has the wrong "
                    "%s%.40s; decompress the file and compress it again",
                    what, name);
}

static int verify_column(struct schema_check *check, uint32_t index,
                         struct fault *fault) {
    const struct recorded_column *column = &check->record.columns[index];
    struct table_groups *groups = &check->groups;
    struct time_key key = {{index}, 1, ""};
    struct time_span span;
    char name[COLUMN_NAME_SIZE];
    bool is_same = is_same_meaning(file_meanings_of(&check->meanings, index),
                                   &column->meaning);
    int result = table_groups_schema(groups, 0, fault);

    if (result == QRES_OK &&
        !time_columns_derive(&check->times, index,
                             groups->table.group.column[index].shape.kind,
                             key.format)) {
        struct time_columns own;

        result = time_columns_format(&own, &check->times, groups, index, false,
                                     fault);
        if (own.has_tabs) {
            return result;
        }
        memcpy(key.format, own.key.format, sizeof key.format);
    }
    is_same = is_same && strcmp(key.format, column->time_format) == 0 &&
              file_meanings_has_digit_strings(&check->meanings, index) ==
                  column->has_digit_strings;
    if (result == QRES_OK && is_same && key.format[0] != '\0') {
        result = time_span_find(&span, &key, groups, fault);
        is_same = time_span_zone(&span) == column->zone &&
                  (span.far != 0) == column->is_far;
    }
    return result != QRES_OK || is_same
               ? result
               : report_mismatch(
                     check, "type for column ",
                     column_name(&groups->reader.schema, index, name), fault);
}

static int verify_record(struct schema_check *check,
                         const struct qres_prior *prior, struct fault *fault) {
    static const struct time_choice no_choice;
    const struct time_columns *recorded = &check->record.times;
    struct input in = check->groups.in;
    int result = file_meanings_read(&check->meanings, &in, prior, fault);

    if (qres_cell_has(qres_buffer_view(&check->groups.table.dialect.head), 0)) {
        return result; /* the record's writer kept zero bytes in names */
    }
    if (time_columns_are_ambiguous(recorded)) {
        return result; /* readers do not use the guess */
    }
    if (check->record.ignores_key) {
        check->groups.index.note_offset = 0;
    }
    if (result == QRES_OK) {
        result =
            time_columns_find(&check->times, &check->groups, &no_choice, fault);
    }
    if (check->times.has_tabs) {
        return result; /* the record's writer read them as text */
    }
    if (qres_moment_find(check->times.key.format, "C") != NULL) {
        return result; /* the century depends on the reader's clock */
    }
    if (result == QRES_OK &&
        (!is_same_key(&check->times.key, &recorded->key) ||
         !is_same_key(&check->times.other, &recorded->other) ||
         check->times.is_given != recorded->is_given ||
         check->times.looked_at != recorded->looked_at)) {
        result = report_mismatch(check, "timestamp column", "", fault);
    }
    for (uint32_t i = 0; result == QRES_OK && i < check->record.column_count;
         i++) {
        result = verify_column(check, i, fault);
    }
    return result;
}

int schema_record_verify(const struct input *in, const struct qres_prior *prior,
                         struct fault *fault) {
    struct schema_check check = {0};
    struct fault not_a_table = {0};
    int result = QRES_E_FOUND;

    if (in->can_seek &&
        table_groups_open(&check.groups, in, prior, &not_a_table) == QRES_OK) {
        result =
            schema_record_read(&check.record, in, check.groups.column_count);
    }
    if (result == QRES_E_DATA) {
        (void)report_mismatch(&check, "layout or row count", "", fault);
    } else if (result == QRES_E_MEMORY) {
        (void)fault_set(fault, result, "out of memory");
    } else if (result == QRES_OK &&
               check.record.revision == SCHEMA_RECORD_REVISION) {
        result = verify_record(&check, prior, fault);
    }
    schema_record_close(&check.record);
    file_meanings_close(&check.meanings);
    table_groups_close(&check.groups);
    return result == QRES_E_FOUND ? QRES_OK : result;
}
