/*
 * table_packer.c: a text table to the bytes of a .qres file.
 *
 * Module: file/write. Spec: spec/table.md 6.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_meanings.h"
#include "file_write_private.h"
#include "header_doubts.h"
#include "internal/effort.h"
#include "internal/encoder_borrow.h"
#include "native_only.h"
#include "small_table.h"
#include "table_head.h"
#include "text_csv.h"
#include "thread_pool.h"

/* Text that does not repeat gets a little longer when coded. */
#define BLOB_MAX (QRES_TABLE_TEXT_MAX + QRES_TABLE_TEXT_MAX / 4)

/*
 * A row group needs 30 bytes per cell. At level quick, first touching the
 * memory of a large one would take longer than encoding it.
 */
#define QUICK_TEXT_ROWS 4096
/* Fewer numbers may be stored as words. */
#define FEW_ROWS 64

struct table_packer {
    const struct pack_job *job;
    struct pack_counts *counts;
    struct fault *fault;
    struct qres_table_encoder *source;
    const struct qres_dialect *dialect;
    struct packer packer;
    struct qres_column *columns; /* [dialect->columns + 1] */
    struct table_names names;    /* in UTF-8, to match options */
    struct qres_buffer note;     /* of one column */
    struct qres_buffer head;     /* note of the table */
    struct qres_buffer side;
    struct bound_table bound;
    struct number_guard guard;
    struct table_check check;
    struct rewritten_input text; /* as the source reads it */
    struct schema_builder schema;
    char *types;               /* that the user declared; or NULL */
    struct time_key times;     /* to store in a note */
    struct time_trials trials; /* on the first row group */
    char time_warning[TIME_DOUBT_SIZE];
    struct fault time_fault;
    int time_result;
    bool is_abbreviated; /* the SCHEMA in force omits repeated notes */
};

/* ---- table ahead --------------------------------------------------------- */

/*
 * Groups of a text table, read ahead of the one who codes them. A thread reads
 * the text and makes columns of it, while those before are compared with their
 * text and coded.
 */

struct table_slot {
    struct qres_table_group group; /* of 0 rows: the end */
    uint64_t bytes;                /* read so far */
    int result;
};

/* Zeroed: not open. */
struct table_ahead {
    struct qres_ahead *thread;
    struct table_slot *slots; /* [slot_count] */
    uint32_t slot_count;
    struct qres_table_encoder *source;
    struct rewritten_input *text; /* what the source reads, with these: */
    struct pack_job job;
    struct pack_counts counts;
    struct fault fault;
};

/* As many groups as the encoder gathers for its threads, and the one in use. */
static uint32_t choose_slots(const struct pack_job *job, uint32_t columns) {
    return 2 + 2 * job->crew.worker_count / (columns + 1);
}

static int read_group(struct table_ahead *ahead, struct table_slot *slot) {
    const struct qres_table_group *group = NULL;
    int result = qres_table_encoder_next(ahead->source, &group);

    slot->group.rows = 0;
    if (result != QRES_OK || group == NULL) {
        return result;
    }
    return qres_table_encoder_trade(ahead->source, &slot->group);
}

static bool make_slot(void *context, uint32_t index) {
    struct table_ahead *ahead = context;
    struct table_slot *slot = &ahead->slots[index];

    slot->result = read_group(ahead, slot);
    slot->bytes = ahead->counts.bytes;
    return slot->result == QRES_OK && slot->group.rows != 0;
}

/*
 * Goes on where `source` is. It and `text` are the thread's until the close.
 * False: there is no thread, and nothing has changed.
 */
static bool table_ahead_open(struct table_ahead *ahead,
                             struct qres_table_encoder *source,
                             struct rewritten_input *text) {
    const struct pack_job *job = text->job;
    struct pack_counts *counts = text->counts;
    struct fault *fault = text->fault;

    if (job->crew.worker_count <= 1 ||
        (job->in->can_seek && counts->bytes == job->in->size)) {
        return false;
    }
    ahead->source = source;
    ahead->text = text;
    ahead->slot_count = choose_slots(job, counts->columns);
    ahead->slots = calloc(ahead->slot_count, sizeof *ahead->slots);
    ahead->job = *job;
    ahead->job.progress.call = NULL; /* the caller hears in its own thread */
    ahead->counts = *counts;
    text->job = &ahead->job;
    text->counts = &ahead->counts;
    text->fault = &ahead->fault;
    if (ahead->slots == NULL ||
        qres_ahead_open(&ahead->thread, ahead->slot_count, make_slot, ahead) !=
            QRES_OK) {
        text->job = job;
        text->counts = counts;
        text->fault = fault;
        free(ahead->slots);
        ahead->slots = NULL;
    }
    return ahead->slots != NULL;
}

/* The next group, valid until the next call; the last has no rows. */
static int table_ahead_next(struct table_ahead *ahead, struct table_slot **slot,
                            struct fault *fault) {
    *slot = &ahead->slots[qres_ahead_take(ahead->thread)];
    /* After a failure the thread has ended. */
    if ((*slot)->result != QRES_OK && ahead->fault.result != QRES_OK) {
        *fault = ahead->fault;
    }
    return (*slot)->result;
}

static void table_ahead_close(struct table_ahead *ahead) {
    qres_ahead_close(ahead->thread);
    for (uint32_t i = 0; ahead->slots != NULL && i < ahead->slot_count; i++) {
        qres_table_group_free(&ahead->slots[i].group);
    }
    free(ahead->slots);
}

/* ---- table packer -------------------------------------------------------- */

/* What is in the table is no state of any object: the program is wrong. */
static int tell(struct fault *fault, int result) {
    if (result == QRES_E_STATE) {
        return fault_set(
            fault, result,
            "internal error: the compressed data failed the round-trip check, "
            "so nothing was written; please report this bug");
    }
    return pack_fail(fault, result);
}

/* ---- columns ------------------------------------------------------------ */

static int open_bounds(struct table_packer *table,
                       const struct qres_table_group *first) {
    RETURN_IF_ERROR(
        table_names_open(&table->names, table->dialect, &table->job->encoding));
    return bound_table_open(&table->bound, table->job, table->dialect,
                            &table->names.schema, first, table->fault);
}

/* Whether a cell in the first rows of a new table contains a tab. */
static bool starts_with_tabs(const struct qres_table_group *group) {
    size_t cells = (size_t)group->columns * (group->rows < 4 ? group->rows : 4);

    if (group->spans == NULL) {
        return false;
    }
    for (size_t i = 0; i < cells; i++) {
        if (qres_cell_has(
                qres_group_source_cell(group, i / group->columns,
                                       (uint32_t)(i % group->columns)),
                '\t')) {
            return true;
        }
    }
    return false;
}

/* Type, note and, if it is rounded, the front end of a column. */
static int describe_column(struct table_packer *table, uint32_t index,
                           const struct qres_table_group *group,
                           struct qres_column *column) {
    struct qres_table_column noted = group->column[index];
    int result = QRES_OK;

    if (table->bound.is_chosen) {
        result = bound_table_column(&table->bound, index, &group->column[index],
                                    group->rows, &column->front, &noted.shape);
    }
    if (NATIVE_ONLY(table->job->kept_bounds != NULL)) {
        noted.shape.bound = table->job->kept_bounds[index] +
                            (table->bound.is_chosen ? noted.shape.bound : 0);
    }
    return result == QRES_OK ? side_column(&noted, column, &table->note)
                             : result;
}

/* The notes of all columns, one after the other. */
static int note_columns(struct table_packer *table,
                        const struct qres_table_group *group,
                        struct qres_buffer *notes) {
    size_t at = 0;

    for (uint32_t i = 0; i < table->dialect->columns; i++) {
        struct qres_column *column = &table->columns[i];

        column->type = QRES_TYPE_BYTES;
        if (group != NULL) {
            RETURN_IF_ERROR(describe_column(table, i, group, column));
        }
        RETURN_IF_ERROR(
            qres_buffer_put(notes, column->note, column->note_size));
    }
    for (uint32_t i = 0; i < table->dialect->columns; i++) {
        table->columns[i].note = at < notes->size ? notes->data + at : NULL;
        at += table->columns[i].note_size;
    }
    table_names_store(&table->names, table->dialect, table->columns);
    table_side_column(&table->job->encoding,
                      &table->columns[table->dialect->columns]);
    return QRES_OK;
}

static uint32_t chosen_rows(const struct pack_job *job) {
    return job->group != 0                  ? job->group
           : job->level == QRES_LEVEL_QUICK ? QUICK_TEXT_ROWS
                                            : QRES_ROWS_DEFAULT_AT(job->level);
}

/* As many as the source puts into a group. */
static uint32_t group_rows(const struct table_packer *table) {
    uint32_t columns = table->dialect->columns;
    uint32_t rows = chosen_rows(table->job);

    return columns == 0 || rows < QRES_TABLE_CELLS_MAX / columns
               ? rows
               : (uint32_t)(QRES_TABLE_CELLS_MAX / columns);
}

/* What the file was made from, before the dialect. */
static int note_source(struct table_packer *table) {
    uint8_t kind = table->job->rewrite != NULL ? SOURCE_REWRITTEN : SOURCE_CSV;
    struct qres_buffer how = {0};
    int result = qres_buffer_put(&table->head, &kind, 1);

    if (result == QRES_OK && table->job->rewrite != NULL) {
        result = qres_rewrite_pack(table->job->rewrite, &how);
        if (result == QRES_OK) {
            result = qres_buffer_put_sized(&table->head, how.data, how.size);
        }
        qres_buffer_free(&how);
    }
    return result;
}

/* The magic goes first, so later groups do with what the first one needs. */
static void raise_format(struct table_packer *table,
                         const struct qres_table_group *group,
                         struct qres_encoder_config *config) {
    for (uint32_t i = 0; group != NULL && i < group->columns; i++) {
        unsigned needed = qres_shape_format(&group->column[i].shape);

        if (needed > config->needs && needed > QRES_FORMAT_FIRST) {
            config->needs = (uint16_t)needed;
        }
    }
    if (group != NULL && group->forms.has_series) {
        config->needs = QRES_FORMAT_TRANSFORMS;
    }
    /* These levels require a format that has all shapes and forms anyway. */
    if (table->job->tail == NULL && table->job->level < QRES_LEVEL_ARCHIVE) {
        qres_table_encoder_format(table->source, config->needs);
    }
}

static int remix_text(struct table_packer *table,
                      const struct qres_table_group *group, bool *is_mixed) {
    const struct pack_job *job = table->job;
    bool is_json =
        job->rewrite != NULL && job->rewrite->kind == QRES_REWRITE_JSON;

    if (job->tail != NULL || job->level < QRES_LEVEL_BEST ||
        job->level == QRES_LEVEL_QUICK) {
        return QRES_OK;
    }
    return small_table_remix(table->source, group, is_json, job->level,
                             &table->head, is_mixed);
}

/* Opens the check, which packs the dialect for the table's note. */
static int note_dialect(struct table_packer *table) {
    const struct pack_job *job = table->job;
    const struct qres_buffer *packed = &table->check.packed;

    table->check.is_off = job->no_check;
    table->check.crew = job->crew;
    table->check.trusts_parser =
        qres_effort_from_level(job->level)->trusts_parser;
    RETURN_IF_ERROR(table_check_open(&table->check, table->dialect));
    return qres_buffer_put(&table->head, packed->data, packed->size);
}

/*
 * Sizes the encoder for the only row group; see fit_group in packer.c. Strings
 * and escapes need far less than eight times their text.
 */
static void fit_only_text_group(struct pack_job *job,
                                const struct qres_table_group *group,
                                struct qres_encoder_config *config) {
    size_t blob_size = 8 * group->text_size + 1024 * (group->columns + 1u);

    if (group->rows < job->group) {
        job->group = group->rows + 1;
    }
    config->blob_max = blob_size < BLOB_MAX ? blob_size : BLOB_MAX;
}

/* The encoder needs the shapes of the first group; NULL: there is none. */
static int begin(struct table_packer *table,
                 const struct qres_table_group *group) {
    struct qres_encoder_config config = {0};
    struct qres_buffer notes = {0};
    struct pack_job job = *table->job;
    struct qres_column *abbreviated = NULL;
    bool is_mixed = false;
    int result = note_source(table);

    if (result == QRES_OK) {
        result = open_bounds(table, group);
    }
    if (result == QRES_OK) {
        result = note_dialect(table);
    }
    if (result == QRES_OK) {
        result = remix_text(table, group, &is_mixed);
    }
    if (result == QRES_OK && group != NULL) {
        result = bound_table_look(&table->bound, group);
    }
    if (result == QRES_OK) {
        result = note_columns(table, group, &notes);
    }
    if (result == QRES_OK && is_mixed && job.rewrite == NULL &&
        table->names.listed.size == 0 &&
        qres_header_other_separator(table->dialect) == 0) {
        abbreviated = small_table_abbreviate(table->columns, group);
    }
    table->is_abbreviated = abbreviated != NULL;
    config.columns = abbreviated != NULL ? abbreviated : table->columns;
    config.column_count = table->dialect->columns + 1;
    config.note = table->head.data;
    config.note_size = table->head.size;
    config.note_max = (size_t)config.column_count * QRES_SHAPE_PACK_MAX;
    config.blob_max = BLOB_MAX;
    config.needs = job.rewrite != NULL ? qres_rewrite_format(job.rewrite) : 0;
    if (is_mixed || table->dialect->quotes_strings ||
        qres_dialect_is_shifted(table->dialect) ||
        table->dialect->head.size > QRES_TABLE_HEAD_MAX) {
        config.needs = QRES_FORMAT(1, 2);
    }
    job.group = group_rows(table);
    if (NATIVE_ONLY(group != NULL && group->is_last &&
                    !table->bound.is_chosen)) {
        fit_only_text_group(&job, group, &config);
    }
    raise_format(table, group, &config);
    if (result == QRES_OK) {
        result = packer_open(&table->packer, &job, &config, table->fault);
    }
    qres_buffer_free(&notes);
    free(abbreviated);
    return tell(table->fault, result);
}

/* ---- the times ---------------------------------------------------------- */

static int put_note(struct table_packer *table, const uint8_t *note,
                    size_t size) {
    RETURN_IF_ERROR(
        tell(table->fault, packer_flush(&table->packer, table->fault)));
    /* Without a row group, the SCHEMA chunk is not written until the end. */
    if (table->counts->rows == 0) {
        return chunk_put_meta(&table->packer.trailer, note, size);
    }
    RETURN_IF_ERROR(tell(table->fault,
                         qres_encoder_meta(table->packer.encoder, note, size)));
    return packer_drain(&table->packer, table->fault);
}

static bool has_parts_and_timestamp(const struct qres_schema *names,
                                    const struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        if (group->column[i].shape.kind >= QRES_SHAPE_TIME) {
            return time_has_year_column(names, group->columns);
        }
    }
    return false;
}

static bool has_time_options(const struct pack_job *job) {
    return NATIVE_ONLY(job->time.columns != NULL || job->time.format != NULL);
}

static int choose_noted_times(struct table_packer *table,
                              const struct qres_table_group *group) {
    const struct qres_schema *names = &table->names.schema;
    struct table_groups groups = {.trials = &table->trials};

    if (has_time_options(table->job)) {
        RETURN_IF_ERROR(time_choice_check(&table->job->time, &table->times,
                                          names, table->dialect, group,
                                          &table->time_fault));
        if (table->job->tail != NULL && table->times.format[0] == '\0') {
            table_times_keep_stored(table->job->tail->file, &table->times);
        }
        return QRES_OK;
    }
    if (table->job->tail != NULL || table->job->kept != NULL ||
        !(NATIVE_ONLY(starts_with_tabs(group)) ||
          has_parts_and_timestamp(names, group))) {
        return QRES_OK;
    }
    table_groups_borrow(&groups, table->dialect, names, group);
    return time_columns_to_store(&table->times, &groups, &table->time_fault);
}

/* Behind the first group: what is cut off at the end leaves it alone. */
static int remember_times(struct table_packer *table) {
    bool is_given = has_time_options(table->job);
    uint8_t note[TIME_NOTE_SIZE];

    if (table->time_result != QRES_OK) {
        *table->fault = table->time_fault;
        return tell(table->fault, table->time_result);
    }
    return is_given || table->times.count != 0
               ? put_note(table, note,
                          time_note_pack(&table->times, !is_given, note))
               : QRES_OK;
}

static int put_types_note(struct table_packer *table, const char *types) {
    struct qres_buffer *note = &table->note;

    note->size = 0;
    RETURN_IF_ERROR(column_types_pack(types, note, table->fault));
    return put_note(table, note->data, note->size);
}

/* Like the timestamp columns. Without a row group, they are only checked. */
static int store_types(struct table_packer *table, bool has_rows) {
    RETURN_IF_ERROR(column_types_parse(&table->types, &table->names.schema,
                                       table->dialect->columns,
                                       table->job->column_types, table->fault));
    return has_rows ? put_types_note(table, table->types) : QRES_OK;
}

static int store_kept_notes(struct table_packer *table) {
    const struct pack_kept *kept = table->job->kept;
    uint8_t time[TIME_NOTE_SIZE];

    if (kept->time.count != 0 || kept->time.format[0] != '\0') {
        RETURN_IF_ERROR(put_note(
            table, time,
            time_note_pack(&kept->time, kept->is_time_inferred, time)));
    }
    if (kept->fields_note.size != 0) {
        RETURN_IF_ERROR(
            put_note(table, kept->fields_note.text, kept->fields_note.size));
    }
    return kept->types != NULL ? put_types_note(table, kept->types) : QRES_OK;
}

/* ---- the schema record -------------------------------------------------- */

static uint64_t record_text_min(const struct pack_job *job) {
    return job->record_min != 0 ? job->record_min : SCHEMA_RECORD_TEXT_MIN;
}

/* Whether a row group has numbers such as 1.020, or any with a comma. */
static bool may_lack_mark(const struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_shape *shape = &group->column[i].shape;

        if (shape->comma || shape->prefix.size != 0 ||
            (shape->kind >= QRES_SHAPE_WORDS && group->rows < FEW_ROWS) ||
            (shape->kind == QRES_SHAPE_DECIMAL &&
             (shape->scale == 3 || shape->least == 3))) {
            return true;
        }
    }
    return false;
}

/* False if the input is already known to be too small for a record,
 * and needs no dialect either. */
static bool may_need_record(const struct table_packer *table,
                            const struct qres_table_group *first) {
    const struct pack_job *job = table->job;
    uint64_t least =
        job->record_min != 0 ? job->record_min : SCHEMA_RECORD_SIZE_MIN;

    return table->counts->bytes >= least ||
           NATIVE_ONLY(
               job->dialect.ask != NULL &&
               (may_lack_mark(first) || time_columns_may_lack_order(first))) ||
           (first->rows == group_rows(table) &&
            (!job->in->can_seek || job->in->size >= least));
}

/*
 * Without a record, a query of one column would read all of them to infer the
 * types. The levels for devices write one only if its size is negligible.
 */
static bool needs_record(const struct table_packer *table) {
    const struct pack_job *job = table->job;
    bool is_for_device = job->level < QRES_LEVEL_BEST;
    uint64_t size = is_for_device ? table->packer.directory.group_bytes
                                  : table->counts->bytes;
    unsigned column_min = is_for_device ? SCHEMA_RECORD_DEVICE_COLUMN_MIN
                                        : SCHEMA_RECORD_COLUMN_MIN;

    return size >= SCHEMA_RECORD_SIZE_MIN &&
           size / column_min > table->dialect->columns &&
           (!is_for_device || table->schema.record.has_state);
}

static const struct time_key *
stored_time_key(const struct table_packer *table) {
    return NATIVE_ONLY(table->job->kept != NULL) ? &table->job->kept->time
                                                 : &table->times;
}

static void begin_record(struct table_packer *table,
                         const struct qres_table_group *first) {
    static const struct time_key no_key;
    const struct pack_job *job = table->job;
    const struct qres_schema *names = &table->names.schema;
    const struct time_key *given = stored_time_key(table);

    if (job->record_min == PACK_NO_RECORD) {
        return;
    }
    /* Trying an extended format on every row could double the time. */
    if (job->tail == NULL && qres_moment_is_extended(given->format)) {
        given = &no_key;
    }
    if (job->tail == NULL && first != NULL && may_need_record(table, first)) {
        table->schema.groups.trials = &table->trials;
        schema_builder_begin(&table->schema, table->dialect, names, given,
                             first);
        table->schema.groups.trials = NULL;
    } else if (NATIVE_ONLY(job->tail != NULL) && given->count == 0 &&
               given->format[0] == '\0') {
        schema_builder_resume(&table->schema, table->dialect, job->tail->file);
    }
    table->schema.record.has_types |=
        NATIVE_ONLY(job->column_types != NULL ||
                    (job->kept != NULL && job->kept->types != NULL));
    table->schema.meanings.is_lossless = !bound_is_chosen(&job->choice);
    table->schema.meanings.is_json |=
        job->rewrite != NULL && job->rewrite->kind == QRES_REWRITE_JSON;
    if (first != NULL) {
        schema_builder_add(&table->schema, first);
    }
}

/* Reuses the guess of the schema record, if the table gets one. */
static int check_row_times(struct table_packer *table,
                           const struct qres_table_group *first) {
    const struct pack_job *job = table->job;
    const struct schema_record *record = &table->schema.record;
    bool had_key = table->times.count != 0;
    struct table_groups groups = {.trials = &table->trials};

    if (!job->checks_times || job->tail != NULL || job->kept != NULL ||
        job->time.format != NULL || time_note_is_payload(job->time.columns)) {
        return QRES_OK;
    }
    table_groups_borrow(&groups, table->dialect, &table->names.schema, first);
    RETURN_IF_ERROR(table_times_check(
        &groups, record->columns != NULL ? &record->times : NULL,
        has_time_options(job), &table->times, table->time_warning,
        &table->time_fault));
    if (had_key && qres_moment_is_extended(table->times.format)) {
        schema_builder_close(&table->schema);
        memset(&table->schema, 0, sizeof table->schema);
        begin_record(table, first);
    }
    return QRES_OK;
}

static int store_dialect(struct table_packer *table) {
    const struct pack_job *job = table->job;
    struct table_dialect *dialect = &table->schema.dialect;
    uint8_t note[DIALECT_NOTE_SIZE];
    size_t size;

    *dialect = job->kept != NULL ? job->kept->dialect : table->guard.pinned;
    if (job->tail == NULL && job->dialect.ask != NULL) {
        schema_builder_settle(&table->schema, &job->dialect, table->types);
    }
    size = table_dialect_pack(*dialect, note);
    return size != 0 ? put_note(table, note, size) : QRES_OK;
}

static int finish_table(struct table_packer *table) {
    bool is_required = table->job->tail != NULL ||
                       table->counts->bytes >= record_text_min(table->job);

    RETURN_IF_ERROR(packer_flush(&table->packer, table->fault));
    RETURN_IF_ERROR(NATIVE_ONLY(true) ? store_dialect(table) : QRES_OK);
    bound_table_list(&table->bound, table->counts);
    memcpy(table->counts->time_warning, table->time_warning,
           sizeof table->time_warning);
    table->schema.record.ignores_key |=
        NATIVE_ONLY(qres_moment_is_extended(stored_time_key(table)->format));
    if (is_required || needs_record(table)) {
        schema_builder_finish(&table->schema, is_required,
                              &table->packer.trailer);
    }
    return packer_finish(&table->packer, table->counts, table->fault);
}

/* ---- groups ------------------------------------------------------------- */

static int change_column(struct table_packer *table, uint32_t index,
                         const struct qres_table_group *group) {
    struct qres_column column = table->columns[index];

    RETURN_IF_ERROR(describe_column(table, index, group, &column));
    return qres_encoder_change(table->packer.encoder, index, &column);
}

static int put_column(struct table_packer *table, uint32_t index,
                      const struct qres_table_group *group) {
    const struct qres_table_column *column = &group->column[index];

    qres_encoder_borrow(table->packer.encoder, index, column->cells,
                        group->rows);
    qres_encoder_mark_text(table->packer.encoder, index,
                           column->shape.kind == QRES_SHAPE_WORDS);
    if (column->shape.type == QRES_TYPE_BYTES) {
        return qres_encoder_blob(table->packer.encoder, index,
                                 column->text.data, column->text.size);
    }
    return QRES_OK;
}

static bool has_changes(const struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        if (group->column[i].changed) {
            return true;
        }
    }
    return false;
}

/* A change is for what follows: the groups before it go first. */
static int change_columns(struct table_packer *table,
                          const struct qres_table_group *group) {
    /* An omitted note would change along with that of the column before. */
    bool restates = table->is_abbreviated && has_changes(group);

    RETURN_IF_ERROR(bound_table_look(&table->bound, group));
    if (has_changes(group)) {
        RETURN_IF_ERROR(packer_flush(&table->packer, table->fault));
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        if (group->column[i].changed || restates) {
            RETURN_IF_ERROR(change_column(table, i, group));
        }
    }
    table->is_abbreviated &= !restates;
    return QRES_OK;
}

static int round_group(struct table_packer *table,
                       const struct qres_table_group *group) {
    int result = QRES_OK;

    table->bound.room = QRES_TABLE_TEXT_MAX - group->text_size;
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        if (group->column[i].shape.type != QRES_TYPE_BYTES) {
            result = bound_table_round(&table->bound, i, &group->column[i],
                                       group->rows);
        }
    }
    return result;
}

/*
 * Sees to it that the text of the group comes back, and rounds it. What was
 * right before is compared no more, since rounding spells each cell it takes.
 * `taken` is the same group if it is no more the source's, else NULL.
 */
static int settle_group(struct table_packer *table,
                        const struct qres_table_group *group,
                        struct qres_table_group *taken) {
    int result = table_check_side(&table->check, group, &table->side, false);

    if (result == QRES_OK && table->bound.is_chosen) {
        result = round_group(table, group);
    }
    if (result == QRES_OK && table->bound.is_chosen) {
        result = table_check_side(&table->check, group, &table->side, true);
    }
    if (result == QRES_E_STATE) {
        table->counts->mended++;
        result = taken != NULL ? qres_table_group_plain(taken)
                               : qres_table_encoder_plain(table->source);
        if (result == QRES_OK) {
            result =
                table_check_side(&table->check, group, &table->side, false);
        }
    }
    return result;
}

/* With the side data of settle_group. */
static int code_group(struct table_packer *table,
                      const struct qres_table_group *group) {
    RETURN_IF_ERROR(number_guard_check(&table->guard, &table->names.schema,
                                       group, table->fault));
    for (uint32_t i = 0; i < group->columns; i++) {
        RETURN_IF_ERROR(put_column(table, i, group));
    }
    RETURN_IF_ERROR(qres_encoder_blob(table->packer.encoder, group->columns,
                                      table->side.data, table->side.size));
    RETURN_IF_ERROR(qres_encoder_commit(table->packer.encoder, group->rows));
    table->counts->rows += group->rows;
    return packer_drain(&table->packer, table->fault);
}

struct group_tasks {
    struct table_packer *table;
    const struct qres_table_group *group;
    bool is_first;
    int result;
};

/* Task: encodes a row group on the calling thread, or infers its types. */
static void run_group_task(void *context, uint32_t index, uint32_t worker) {
    struct group_tasks *tasks = context;
    struct table_packer *table = tasks->table;

    (void)worker;
    if (index == 0) {
        tasks->result = code_group(table, tasks->group);
        /* Queuing the first group gains nothing: all others depend on it. */
        if (NATIVE_ONLY(tasks->is_first) && tasks->result == QRES_OK) {
            tasks->result = packer_flush(&table->packer, table->fault);
        }
    } else if (tasks->is_first) {
        table->time_result = choose_noted_times(table, tasks->group);
        if (table->time_result == QRES_OK) {
            begin_record(table, tasks->group);
        }
        if (NATIVE_ONLY(table->time_result == QRES_OK)) {
            table->time_result = check_row_times(table, tasks->group);
        }
    } else {
        schema_builder_add(&table->schema, tasks->group);
    }
}

static int put_group(struct table_packer *table,
                     const struct qres_table_group *group,
                     struct qres_table_group *taken, bool changes) {
    struct group_tasks tasks = {table, group, !changes, QRES_OK};
    int result = changes ? change_columns(table, group) : QRES_OK;

    if (result == QRES_OK) {
        result = settle_group(table, group, taken);
    }
    if (result == QRES_OK) {
        qres_threads_run(&table->job->crew, run_group_task, &tasks, 2);
        result = tasks.result;
    }
    return tell(table->fault, result);
}

/* The groups behind the first, which are read meanwhile. */
static int put_ahead(struct table_packer *table, struct table_ahead *ahead) {
    const struct pack_job *job = table->job;
    struct table_slot *slot;
    int result;

    do {
        result = table_ahead_next(ahead, &slot, table->fault);
        table->counts->bytes = slot->bytes;
        if (result == QRES_OK) {
            result = progress_tell(&job->progress, slot->bytes, job->in->size,
                                   table->fault);
        }
        if (result == QRES_OK && slot->group.rows != 0) {
            result = put_group(table, &slot->group, &slot->group, true);
        }
    } while (result == QRES_OK && slot->group.rows != 0);
    return tell(table->fault, result);
}

static int put_first(struct table_packer *table,
                     const struct qres_table_group *group) {
    RETURN_IF_ERROR(begin(table, group));
    RETURN_IF_ERROR(
        tell(table->fault,
             number_guard_open(&table->guard, table->job, table->dialect)));
    if (group != NULL) {
        RETURN_IF_ERROR(put_group(table, group, NULL, false));
        RETURN_IF_ERROR(remember_times(table));
    }
    if (NATIVE_ONLY(table->job->column_types != NULL)) {
        RETURN_IF_ERROR(store_types(table, group != NULL));
    }
    if (NATIVE_ONLY(table->job->kept != NULL)) {
        RETURN_IF_ERROR(store_kept_notes(table));
    }
    if (group == NULL) {
        begin_record(table, NULL);
    }
    return QRES_OK;
}

static int put_groups(struct table_packer *table) {
    const struct qres_table_group *group = NULL;
    struct table_ahead ahead = {0};
    int result =
        tell(table->fault, qres_table_encoder_next(table->source, &group));

    if (result == QRES_OK) {
        result = put_first(table, group);
    }
    if (result == QRES_OK && group != NULL && !table->bound.is_chosen &&
        table_ahead_open(&ahead, table->source, &table->text)) {
        result = put_ahead(table, &ahead);
        table_ahead_close(&ahead);
        group = NULL;
    }
    while (result == QRES_OK && group != NULL) {
        result =
            tell(table->fault, qres_table_encoder_next(table->source, &group));
        if (result == QRES_OK && group != NULL) {
            result = put_group(table, group, NULL, true);
        }
    }
    return result == QRES_OK ? finish_table(table) : result;
}

static int open_source(struct table_packer *table) {
    const struct pack_job *job = table->job;

    RETURN_IF_ERROR(
        job->start == NULL
            ? qres_table_encoder_open(&table->source, chosen_rows(job),
                                      rewritten_read, &table->text)
            : qres_table_encoder_start(&table->source, job->start,
                                       chosen_rows(job), rewritten_read,
                                       &table->text));
    if (bound_is_chosen(&job->choice)) {
        qres_table_encoder_limit(table->source, BOUND_TABLE_TEXT_MAX);
    }
    if (job->refuses_long_rows) {
        qres_table_encoder_refuse_long_rows(table->source);
    }
    qres_table_encoder_format(table->source, pack_text_format(job));
    qres_table_encoder_level(table->source, job->level);
    if (NATIVE_ONLY(job->in->can_seek)) {
        qres_table_encoder_reserve(table->source, job->in->size);
    }
    if (NATIVE_ONLY(job->crew.worker_count > 1)) {
        qres_table_encoder_lend(table->source, &job->crew);
    }
    return QRES_OK;
}

int pack_table(const struct pack_job *job, struct pack_counts *counts,
               struct fault *fault) {
    struct table_packer table = {0};
    int result;

    table.job = job;
    table.counts = counts;
    table.fault = fault;
    table.text.job = job;
    table.text.counts = counts;
    table.text.fault = fault;
    if (NATIVE_ONLY(job->group > QRES_TABLE_ROWS_MAX)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --group value '%u': expected at most %d rows",
                         (unsigned)job->group, QRES_TABLE_ROWS_MAX);
    }
    result = tell(fault, open_source(&table));
    if (result == QRES_OK) {
        table.dialect = qres_table_encoder_dialect(table.source);
        counts->columns = table.dialect->columns;
        table.columns =
            calloc((size_t)table.dialect->columns + 1, sizeof *table.columns);
        result = table.columns == NULL
                     ? fault_set(fault, QRES_E_MEMORY, "out of memory")
                     : put_groups(&table);
        table_limits_explain(table.source, counts->rows, fault);
    }
    packer_close(&table.packer);
    schema_builder_close(&table.schema);
    bound_table_close(&table.bound);
    number_guard_close(&table.guard);
    table_check_close(&table.check);
    table_names_close(&table.names);
    qres_rewriter_free(&table.text.rewriter);
    qres_table_encoder_close(table.source);
    qres_buffer_free(&table.note);
    qres_buffer_free(&table.head);
    qres_buffer_free(&table.side);
    free(table.columns);
    free(table.types);
    return result;
}
