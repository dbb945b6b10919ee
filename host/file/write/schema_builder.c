/*
 * schema_builder.c: runs the steps of inference on row groups in memory.
 *
 * Module: file/write. Spec: spec/table.md 7.2.
 *
 * Logical types follow from counts, and time formats usually from the first
 * row group. If that is ambiguous (06/01/2025), later row groups decide, so the
 * timestamp columns are spooled.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_meanings.h"

struct column_guess {
    struct time_columns times; /* if the format does not follow from the key */
    uint8_t kind;              /* of its shape in the first row group */
};

void schema_builder_close(struct schema_builder *builder) {
    schema_record_close(&builder->record);
    qres_meanings_close(&builder->meanings);
    group_spool_close(&builder->spool);
    free(builder->guesses);
    builder->guesses = NULL;
}

static void close_on_error(struct schema_builder *builder, int result) {
    if (result != QRES_OK) {
        schema_builder_close(builder);
    }
}

/* ---- time formats ------------------------------------------------------- */

/* One step for the formats of all columns: guessing, or else settling. */
static int find_column_formats(struct schema_builder *builder, bool settles) {
    struct schema_record *record = &builder->record;
    struct fault ignored = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < record->column_count; i++) {
        const struct time_key key = {{i}, 1, ""};
        struct time_columns *own = &builder->guesses[i].times;
        char *format = record->columns[i].time_format;

        if (time_columns_derive(&record->times, i, builder->guesses[i].kind,
                                format)) {
            continue;
        }
        result =
            settles ? time_columns_settle(own, &builder->groups, &ignored)
                    : time_columns_guess(own, &builder->groups, &key, &ignored);
        record->has_state = record->has_state && !own->is_open;
        record->times.has_tabs |= own->has_tabs;
        memcpy(format, own->key.format, sizeof own->key.format);
    }
    return result;
}

/* As a reader: by the row time, the dialect, and then the other columns. */
static void share_date_order(struct schema_builder *builder) {
    struct schema_record *record = &builder->record;
    uint8_t order = time_columns_order(&record->times);

    order = order != QRES_ORDER_NONE ? order : builder->dialect.date_order;
    for (uint32_t i = 0; i < record->column_count && order == QRES_ORDER_NONE;
         i++) {
        if (!time_key_has(&record->times.key, i)) {
            order = time_columns_order(&builder->guesses[i].times);
        }
    }
    for (uint32_t i = 0; i < record->column_count; i++) {
        struct time_columns *own = &builder->guesses[i].times;
        char *format = record->columns[i].time_format;

        if (!time_columns_derive(&record->times, i, builder->guesses[i].kind,
                                 format)) {
            time_columns_follow(own, order);
            memcpy(format, own->key.format, sizeof own->key.format);
        }
    }
}

static int open_spool(struct schema_builder *builder) {
    const struct schema_record *record = &builder->record;
    int result = group_spool_open(&builder->spool, record->column_count);

    if (result != QRES_OK) {
        return result;
    }
    for (uint32_t i = 0; i < record->column_count; i++) {
        builder->spool.wanted[i] = record->columns[i].time_format[0] != '\0';
    }
    for (uint32_t i = 0; i < record->times.key.count; i++) {
        builder->spool.wanted[record->times.key.columns[i]] = true;
    }
    return QRES_OK;
}

static int guess_times(struct schema_builder *builder,
                       const struct time_key *given) {
    struct schema_record *record = &builder->record;
    struct fault ignored = {0};
    int result;

    /* `verify` must skip such a record, as release 0.6 read other names. */
    if (qres_cell_has(qres_buffer_view(&builder->groups.table.dialect.head),
                      0)) {
        return QRES_E_STATE;
    }
    builder->guesses = calloc(record->column_count, sizeof *builder->guesses);
    if (builder->guesses == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < record->column_count; i++) {
        builder->guesses[i].kind =
            builder->groups.table.group.column[i].shape.kind;
    }
    result =
        time_columns_guess(&record->times, &builder->groups, given, &ignored);
    record->has_state = !record->times.is_open;
    if (result == QRES_OK) {
        result = find_column_formats(builder, false);
    }
    if (record->times.has_tabs) {
        return QRES_E_STATE; /* parsing such cells is slow */
    }
    return result == QRES_OK && !record->has_state ? open_spool(builder)
                                                   : result;
}

static int extend_spans(struct schema_builder *builder,
                        const struct qres_table_group *group) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        struct recorded_column *column = &builder->record.columns[i];
        struct time_key key = {{i}, 1, ""};

        if (column->time_format[0] != '\0') {
            memcpy(key.format, column->time_format, sizeof key.format);
            result = time_span_add(&column->span, &key,
                                   builder->meanings.dialect, group);
        }
    }
    return result;
}

static bool has_ambiguous_column(const struct schema_builder *builder) {
    for (uint32_t i = 0;
         builder->guesses != NULL && i < builder->record.column_count; i++) {
        if (time_columns_are_ambiguous(&builder->guesses[i].times)) {
            return true;
        }
    }
    return false;
}

/* 03/03/2025 needs no order, but appended rows and later files will. */
static bool lacks_order(const struct schema_builder *builder) {
    const struct time_columns *times = &builder->record.times;

    return !date_evidence_judge(&times->evidence).is_certain ||
           (time_columns_order(times) == QRES_ORDER_NONE &&
            has_ambiguous_column(builder));
}

static int settle_formats(struct schema_builder *builder) {
    time_columns_impose(&builder->record.times, builder->dialect.date_order);
    RETURN_IF_ERROR(time_columns_settle(&builder->record.times,
                                        &builder->groups, &(struct fault){0}));
    RETURN_IF_ERROR(find_column_formats(builder, true));
    share_date_order(builder);
    return QRES_OK;
}

static int settle_times(struct schema_builder *builder,
                        const struct dialect_source *source) {
    struct table_groups *groups = &builder->groups;
    struct fault ignored = {0};
    int result;

    group_spool_attach(&builder->spool, groups);
    result = settle_formats(builder);
    if (result == QRES_OK && builder->dialect.date_order == QRES_ORDER_NONE &&
        lacks_order(builder)) {
        const struct date_evidence *evidence = &builder->record.times.evidence;
        struct date_verdict verdict = date_evidence_judge(evidence);
        uint8_t order = table_dialect_ask(source, DIALECT_DATE_ORDER,
                                          builder->meanings.dialect);

        if (verdict.is_certain || (verdict.orders >> order & 1) != 0) {
            builder->dialect.date_order = order;
            result = settle_formats(builder);
        }
    }
    for (size_t i = 0; result == QRES_OK && i < groups->index.places.count;
         i++) {
        result = table_groups_read(groups, i, NULL, &ignored);
        if (result == QRES_OK) {
            result = extend_spans(builder, &groups->table.group);
        }
    }
    return result;
}

/* ---- the table ---------------------------------------------------------- */

void schema_builder_begin(struct schema_builder *builder,
                          const struct qres_dialect *dialect,
                          const struct qres_schema *names,
                          const struct time_key *given,
                          const struct qres_table_group *first) {
    struct table_groups *groups = &builder->groups;
    int result = dialect->columns != 0
                     ? schema_record_open(&builder->record, dialect->columns)
                     : QRES_E_ARG;

    table_groups_borrow(groups, dialect, names, first);
    if (result == QRES_OK) {
        result = qres_meanings_open(&builder->meanings, dialect);
    }
    close_on_error(builder,
                   result == QRES_OK ? guess_times(builder, given) : result);
}

/* Revision 3 counted neither markers nor the width of padded numbers. */
static bool can_continue(const struct schema_record *record) {
    for (uint32_t i = 0;
         record->revision < SCHEMA_RECORD_REVISION && i < record->column_count;
         i++) {
        const struct recorded_column *column = &record->columns[i];

        if (column->meaning.kind == QRES_MEANING_EMPTY ||
            column->counts.count[COUNT_LABEL] != 0) {
            return false;
        }
    }
    return record->has_state;
}

void schema_builder_resume(struct schema_builder *builder,
                           const struct qres_dialect *dialect,
                           const struct input *file) {
    struct schema_record *record = &builder->record;
    int result = schema_record_read(record, file, dialect->columns);

    if (result == QRES_OK) {
        result = can_continue(record)
                     ? qres_meanings_open(&builder->meanings, dialect)
                     : QRES_E_STATE;
    }
    for (uint32_t i = 0; result == QRES_OK && i < dialect->columns; i++) {
        builder->meanings.counts[i] = record->columns[i].counts;
    }
    record->revision = SCHEMA_RECORD_REVISION;
    close_on_error(builder, result);
}

void schema_builder_add(struct schema_builder *builder,
                        const struct qres_table_group *group) {
    int result;

    if (builder->record.columns == NULL) {
        return;
    }
    builder->record.row_count += group->rows;
    qres_meanings_choose(&builder->meanings, group);
    result = qres_meanings_take(&builder->meanings, group);
    if (result == QRES_OK) {
        result = builder->record.has_state
                     ? extend_spans(builder, group)
                     : group_spool_add(&builder->spool, group);
    }
    close_on_error(builder, result);
}

/* The mark that makes 1.020 the declared type; or 0. */
static uint8_t find_declared_mark(const struct qres_meanings *meanings,
                                  const char *types) {
    for (uint32_t i = 0; types != NULL && types[i] != '\0'; i++) {
        const uint64_t *count = meanings->counts[i].count;

        if (is_byte_in((uint8_t)types[i], "ir") && count[COUNT_COMMA] == 0 &&
            qres_meaning_counts_doubt(&meanings->counts[i], &meanings->marks) ==
                QRES_MARK_OPEN) {
            return (count[COUNT_COMMA_3] != 0) == (types[i] == COLUMN_TYPE_REAL)
                       ? ','
                       : '.';
        }
    }
    return 0;
}

void schema_builder_settle(struct schema_builder *builder,
                           const struct dialect_source *source,
                           const char *types) {
    struct qres_meanings *meanings = &builder->meanings;
    uint8_t mark;

    if (builder->record.columns == NULL || builder->is_settled) {
        return;
    }
    builder->is_settled = true;
    qres_meanings_decide(meanings);
    mark = builder->dialect.mark != 0 ? builder->dialect.mark
                                      : find_declared_mark(meanings, types);
    mark = mark != 0 ? mark : file_meanings_ask_mark(meanings, source);
    builder->dialect.mark = mark != DIALECT_DISPUTED ? mark : 0;
    if (!builder->record.has_state) {
        close_on_error(builder, settle_times(builder, source));
    }
}

void schema_builder_finish(struct schema_builder *builder, bool is_required,
                           struct qres_buffer *out) {
    struct schema_record *record = &builder->record;

    schema_builder_settle(builder, NULL, NULL);
    /* A record tells only of the key that its dates are ambiguous. */
    if (record->columns == NULL || has_ambiguous_column(builder)) {
        return;
    }
    for (uint32_t i = 0; i < record->column_count; i++) {
        struct recorded_column *column = &record->columns[i];

        column->meaning = builder->meanings.of[i];
        column->counts = builder->meanings.counts[i];
        column->has_digit_strings = column->counts.count[COUNT_STRING] != 0;
        column->zone = time_span_zone(&column->span);
        column->is_far = column->span.far != 0;
    }
    record->is_optional = !is_required;
    if (schema_record_pack(record, out) != QRES_OK) {
        out->size = 0;
    }
}

/* Decodes only the columns that schema_builder_add will read. */
static int add_stored_group(struct schema_builder *builder,
                            struct table_groups *groups, size_t index,
                            struct fault *fault) {
    const struct schema_record *record = &builder->record;
    bool *wanted = builder->meanings.wanted;

    RETURN_IF_ERROR(table_groups_schema(groups, index, fault));
    qres_meanings_choose(&builder->meanings, &groups->table.group);
    for (uint32_t i = 0; i < record->column_count; i++) {
        wanted[i] |= record->columns[i].time_format[0] != '\0' ||
                     time_key_has(&record->times.key, i);
    }
    RETURN_IF_ERROR(table_groups_read(groups, index, wanted, fault));
    schema_builder_add(builder, &groups->table.group);
    return QRES_OK;
}

static int rebuild_record(struct schema_builder *builder,
                          struct table_groups *groups, const struct input *in) {
    struct source_format source;
    struct fault ignored = {0};
    struct time_key given;
    bool ignores_key;

    RETURN_IF_ERROR(table_groups_open(groups, in, NULL, &ignored));
    RETURN_IF_ERROR(
        time_note_read(&given, in, groups->index.note_offset, &ignored));
    RETURN_IF_ERROR(table_groups_read(groups, 0, NULL, &ignored));
    RETURN_IF_ERROR(
        source_format_read(&groups->reader.schema, &source, &ignored));
    ignores_key = qres_moment_is_extended(given.format);
    if (ignores_key) {
        given = (struct time_key){0};
    }
    schema_builder_begin(builder, &groups->table.dialect,
                         &groups->reader.schema, &given, &groups->table.group);
    builder->record.ignores_key = ignores_key;
    builder->dialect = table_dialect_at(in, groups->index.dialect_offset);
    builder->record.has_types = groups->index.types_offset != 0;
    builder->meanings.is_json |= source_is_json(&source);
    schema_builder_add(builder, &groups->table.group);
    for (size_t i = 1;
         i < groups->index.places.count && builder->record.columns != NULL;
         i++) {
        RETURN_IF_ERROR(add_stored_group(builder, groups, i, &ignored));
    }
    return QRES_OK;
}

void schema_builder_rebuild(const struct input *in, bool is_required,
                            struct qres_buffer *out) {
    struct schema_builder builder = {0};
    struct table_groups groups;

    if (rebuild_record(&builder, &groups, in) == QRES_OK) {
        builder.groups.reader.schema = groups.reader.schema; /* the last one */
        schema_builder_finish(&builder, is_required, out);
    }
    schema_builder_close(&builder);
    table_groups_close(&groups);
}
