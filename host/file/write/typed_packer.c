/*
 * typed_packer.c: column batches to the chunks of a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.
 */
#include "file_write_private.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "fault.h"
#include "internal/encoder_borrow.h"
#include "native_only.h"
#include "packer.h"
#include "quantum.h"
#include "row_time_choice.h"
#include "thread_pool.h"
#include "typed_table.h"

/* A row group ends early when its strings reach this size. */
#define GROUP_STRINGS_SIZE ((size_t)1 << 23)
/* So that the pages of a row group fit into a chunk. */
#define GROUP_NUMBERS_SIZE ((size_t)28 << 20)

/* Fewer cells are not worth starting a thread. */
#define BACKGROUND_CELLS_MIN 32768
/* A table of so many cells spends a tenth of its time in page faults. */
#define HUGE_CELLS_MIN (1 << 19)

#define UNIX_TIME_MIN 631152000.0
#define UNIX_TIME_END 4102444800.0

/* ---- the schema --------------------------------------------------------- */

static uint32_t choose_group_rows(const struct typed_packer *packer) {
    const struct batch_schema *schema = packer->schema;
    size_t most = packer->has_strings ? QRES_TABLE_CELLS_MAX : QRES_CELLS_MAX;
    size_t rows = packer->job.group != 0
                      ? packer->job.group
                      : QRES_ROWS_DEFAULT_AT(packer->job.level);
    size_t row_size = 2;

    for (uint32_t i = 0; i < schema->count; i++) {
        row_size += qres_type_width(batch_page_type(schema->fields[i].kind));
    }
    most /= schema->count + 1;
    if (packer->job.group == 0 &&
        most > QRES_TRANSFORM_ROWS_MAX(schema->count + 1)) {
        most = QRES_TRANSFORM_ROWS_MAX(schema->count + 1);
    }
    most = most < GROUP_NUMBERS_SIZE / row_size ? most
                                                : GROUP_NUMBERS_SIZE / row_size;
    return (uint32_t)(rows < most ? rows : most);
}

int typed_packer_open(struct typed_packer *packer, const struct pack_job *job,
                      const struct batch_schema *schema, struct fault *fault) {
    struct qres_schema names = {.column_count = schema->count};
    size_t count = schema->count;

    packer->job = *job;
    packer->schema = schema;
    packer->columns = calloc(count + 1, sizeof *packer->columns);
    packer->storage = calloc(count, sizeof *packer->storage);
    packer->quanta = calloc(count, sizeof *packer->quanta);
    if (packer->columns == NULL || packer->storage == NULL ||
        packer->quanta == NULL ||
        batch_columns_reset(&packer->pending, schema->fields, schema->count) !=
            QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct qres_field *field = &schema->fields[i];

        packer->columns[i].type = (uint8_t)batch_page_type(field->kind);
        packer->columns[i].name = (const uint8_t *)field->name;
        packer->columns[i].name_size = (uint16_t)typed_short_name(field->name);
        packer->storage[i].type = batch_schema_type(schema, i);
        packer->has_strings |= field->kind == QRES_TEXT;
    }
    packer->columns[count].type = QRES_TYPE_BYTES;
    packer->group_rows = choose_group_rows(packer);
    names.columns = packer->columns;
    RETURN_IF_ERROR(bounds_read(&packer->bounds, &job->choice, &names, fault));
    return time_key_parse(&packer->time, &job->time, &names, schema->count,
                          fault);
}

/* Whether a value counts seconds, or thousandths of them, from 1990 to 2100. */
static bool is_unix_time(const struct series_value *value) {
    double count =
        value->type == SERIES_FLOAT ? value->real : (double)value->integer;

    for (unsigned i = 0; i < 4; i++) {
        if (count >= UNIX_TIME_MIN && count < UNIX_TIME_END) {
            return true;
        }
        count /= 1000;
    }
    return false;
}

/* As in text tables, labels and Unix times are not measurements. */
static bool is_measurement(const struct batch_schema *schema, uint32_t column,
                           const struct typed_slice *slice) {
    const char *name = schema->fields[column].name;
    struct batch_type type = batch_schema_type(schema, column);
    struct qres_meaning meaning = {.kind = batch_is_real(type.kind)
                                               ? QRES_MEANING_REAL
                                               : QRES_MEANING_INTEGER};
    bool has_value = false;

    qres_meaning_heed(&meaning, (const uint8_t *)name, strlen(name));
    if (meaning.exact || meaning.kind == QRES_MEANING_TEXT ||
        type.logical != QRES_LOGICAL_PLAIN || type.kind >= QRES_TEXT ||
        schema->types[column].categories != NULL) {
        return false;
    }
    for (uint32_t i = 0; i < slice->count; i++) {
        struct series_value value =
            batch_value_at(&type, slice->cells, slice->first + i);

        if (value.type != SERIES_NULL && !is_unix_time(&value)) {
            return true;
        }
        has_value = has_value || value.type != SERIES_NULL;
    }
    return !has_value;
}

static bool is_spared(const struct typed_packer *packer, uint32_t column,
                      const struct typed_slice *slice) {
    const char *name = packer->schema->fields[column].name;
    struct batch_type type = batch_schema_type(packer->schema, column);
    struct bound_survey survey = {.has_fraction = batch_is_real(type.kind)};

    for (uint32_t i = 0; i < slice->count; i++) {
        struct series_value value =
            batch_value_at(&type, slice->cells, slice->first + i);

        if (value.type != SERIES_NULL) {
            bound_survey_add(&survey, value.type == SERIES_FLOAT
                                          ? value.real
                                          : (double)value.integer);
        }
    }
    return bound_survey_is_exact(&survey, qres_cell_of(name), column,
                                 packer->schema->count);
}

/* The error of rounding adds to that which copied values already have. */
static void raise_stored_bound(struct typed_packer *packer, uint32_t column,
                               double bound) {
    bound +=
        packer->job.kept_bounds != NULL ? packer->job.kept_bounds[column] : 0;
    if (bound > packer->storage[column].bound) {
        packer->storage[column].bound = bound < DBL_MAX ? bound : DBL_MAX;
    }
}

/* The first row group decides the quantum; `cells` is scratch for it. */
static int choose_quantum(struct typed_packer *packer, uint32_t column,
                          const struct typed_slice *slice, int64_t *cells) {
    struct typed_storage *storage = &packer->storage[column];
    struct qres_quantum *quantum = &packer->quanta[column];
    const struct qres_quantum_goal goal = {
        .type = batch_page_type(storage->type.kind),
        .bound = packer->bounds.absolute[column],
        .level = packer->job.level};

    if (goal.bound == 0 ||
        (time_key_has(&packer->time, column) &&
         !packer->bounds.is_named[column]) ||
        !is_measurement(packer->schema, column, slice) ||
        (!packer->bounds.is_named[column] &&
         is_spared(packer, column, slice))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(typed_page_fill(&packer->work, column, storage, slice,
                                    cells, &packer->side));
    RETURN_IF_ERROR(qres_quantum_init(quantum, &goal, cells, slice->count));
    if (quantum->front.step != 0) {
        packer->columns[column].front = quantum->front;
        raise_stored_bound(packer, column, goal.bound);
    }
    return QRES_OK;
}

static int choose_storage(struct typed_packer *packer,
                          const struct typed_slice *rows) {
    const struct tail *tail = packer->job.tail;
    int64_t *cells = malloc(((size_t)rows->count + 1) * sizeof *cells);
    int result = cells != NULL ? QRES_OK : QRES_E_MEMORY;
    struct qres_text_forms *forms = &packer->work.forms;

    forms->allows_series =
        pack_text_format(&packer->job) >= QRES_FORMAT_TRANSFORMS;
    forms->level = packer->job.level;
    /* These levels require a format that has series, so no trial is needed. */
    forms->has_series =
        forms->allows_series && forms->level >= QRES_LEVEL_ARCHIVE;
    for (uint32_t i = 0; i < packer->schema->count && result == QRES_OK; i++) {
        struct typed_slice slice = {&rows->cells[i], rows->first, rows->count};
        struct typed_storage *storage = &packer->storage[i];
        struct typed_storage before = {0};

        /* The last SCHEMA has the largest bound of the file. */
        if (tail != NULL) {
            result =
                typed_field_unpack(&tail->schema->columns[i], &before, NULL, 0);
            storage->bound = before.bound;
        }
        raise_stored_bound(packer, i, 0);
        if (result == QRES_OK && batch_is_time(storage->type.kind)) {
            storage->phase = typed_page_phase(&slice);
        } else if (result == QRES_OK && storage->type.kind == QRES_TEXT &&
                   tail == NULL && forms->allows_series && !forms->has_series) {
            /* A trial, because the magic precedes the pages. */
            result = typed_page_fill(&packer->work, i, storage, &slice, cells,
                                     &packer->side);
        } else if (result == QRES_OK && slice.count != 0) {
            result = choose_quantum(packer, i, &slice, cells);
        }
    }
    free(cells);
    return result;
}

/* A copy has the key of its source, unless that does not fit the new types. */
static int inherit_row_time(struct typed_packer *packer,
                            const struct typed_slice *rows) {
    struct time_key *key = &packer->time;
    int result;

    packer->is_time_inferred =
        time_note_unpack(&(struct time_key){0}, packer->job.time.columns);
    if (batch_is_time(packer->schema->fields[key->columns[0]].kind) &&
        (key->count == 1 || !qres_moment_is_extended(key->format))) {
        key->format[0] = '\0';
    }
    result = row_time_check(packer->schema, rows, key);
    if (result == QRES_E_ARG) {
        key->format[0] = '\0';
        result = row_time_check(packer->schema, rows, key);
    }
    key->count = result == QRES_OK ? key->count : 0;
    return result == QRES_E_ARG ? QRES_OK : result;
}

static int complete_row_time(struct typed_packer *packer,
                             const struct typed_slice *rows, bool is_given) {
    return NATIVE_ONLY(packer->checks_times) && packer->job.tail == NULL &&
                   packer->job.time.format == NULL
               ? row_time_complete(packer->schema, rows, &packer->time,
                                   is_given, packer->time_warning)
               : QRES_OK;
}

static int settle_row_time(struct typed_packer *packer,
                           const struct typed_slice *rows,
                           struct fault *fault) {
    const char *given = packer->job.time.columns;
    struct time_columns found;

    if (packer->time.count != 0 && !time_note_is_payload(given)) {
        int result = complete_row_time(packer, rows, true);

        if (result == QRES_OK) {
            result = row_time_check(packer->schema, rows, &packer->time);
        }
        return result != QRES_E_ARG
                   ? result
                   : fault_set(
                         fault, result,
                         "--time: \"%.80s\" does not contain timestamps; "
                         "choose another column, or convert it to timestamps",
                         given);
    }
    if (packer->time.count != 0) {
        RETURN_IF_ERROR(inherit_row_time(packer, rows));
    }
    if (packer->job.tail == NULL && packer->time.count == 0 &&
        packer->time.format[0] == '\0') {
        RETURN_IF_ERROR(row_time_choose(packer->schema, rows, &found));
        packer->time = found.key;
        packer->is_time_inferred = true;
        return complete_row_time(packer, rows, false);
    }
    return QRES_OK;
}

static uint64_t measure_strings(const struct typed_packer *packer,
                                const struct typed_slice *rows) {
    uint64_t size = 0;

    for (uint32_t i = 0; i < packer->schema->count; i++) {
        if (packer->storage[i].type.kind == QRES_TEXT) {
            size +=
                batch_strings_size(&rows->cells[i], rows->first, rows->count);
        }
    }
    return size;
}

/* Sizes the encoder for the only row group; see fit_group in packer.c. */
static void fit_only_group(struct typed_packer *packer,
                           const struct typed_slice *rows,
                           struct qres_encoder_config *config) {
    /* Each string may need a length, and each column a shape. */
    uint64_t side_size =
        2 * measure_strings(packer, rows) +
        (uint64_t)packer->schema->count * (2 * rows->count + 1024);

    packer->job.group = rows->count + 1;
    if (side_size < config->blob_max) {
        config->blob_max = (size_t)side_size;
    }
}

/* `rows->cells` is the array of all columns. */
static int begin_chunks(struct typed_packer *packer,
                        const struct typed_slice *rows, struct fault *fault) {
    static const uint8_t note[] = {SOURCE_TYPED};
    uint32_t count = packer->schema->count;
    struct qres_encoder_config config = {.columns = packer->columns,
                                         .column_count = count + 1,
                                         .note = note,
                                         .note_size = sizeof note,
                                         .needs = TYPED_FORMAT};
    struct qres_buffer records = {0};
    bool is_only = rows->count != 0 && rows->count == packer->row_total &&
                   rows->count < packer->group_rows;
    int result;

    if (NATIVE_ONLY(packer->chooses_time || packer->job.tail != NULL)) {
        RETURN_IF_ERROR(settle_row_time(packer, rows, fault));
    }
    result = choose_storage(packer, rows);
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        size_t before = records.size;

        result =
            typed_field_pack(packer->schema, i, &packer->storage[i], &records);
        packer->columns[i].note_size = (uint32_t)(records.size - before);
    }
    for (size_t i = 0, at = 0; i < count && result == QRES_OK; i++) {
        packer->columns[i].note = records.data + at;
        at += packer->columns[i].note_size;
    }
    /* A presence bitmap for each column; strings grow a little at worst. */
    config.blob_max = (size_t)count * (packer->group_rows / 8 + 16) +
                      (packer->has_strings ? TYPED_STRINGS_MAX / 4 * 5 : 0);
    packer->job.group = packer->group_rows;
    if (NATIVE_ONLY(is_only)) {
        fit_only_group(packer, rows, &config);
    }
    if (packer->job.tail == NULL) {
        if (packer->job.format == 0) {
            packer->job.format = QRES_FORMAT_NEWEST;
        }
        packer->work.forms.allows_series = packer->work.forms.has_series;
        config.needs = packer->work.forms.has_series ? QRES_FORMAT_TRANSFORMS
                                                     : TYPED_FORMAT;
    }
    if (result == QRES_OK) {
        result = packer_open(&packer->packer, &packer->job, &config, fault);
    }
    if (NATIVE_ONLY(result == QRES_OK && is_only &&
                    rows->count * count >= HUGE_CELLS_MIN)) {
        platform_hint_huge_pages(packer->packer.memory,
                                 packer->packer.memory_size);
    }
    qres_buffer_free(&records);
    return result;
}

/* ---- row groups --------------------------------------------------------- */

static bool commit_group(void *context, uint32_t slot) {
    struct typed_packer *packer = context;

    (void)slot;
    packer->last_result =
        qres_encoder_commit(packer->packer.encoder, packer->last_rows);
    return false;
}

/* Writes the last row group, unless that has been done. */
static int await_group(struct typed_packer *packer, struct fault *fault) {
    if (NATIVE_ONLY(packer->encoding != NULL)) {
        (void)qres_ahead_take(packer->encoding);
        qres_ahead_close(packer->encoding);
        packer->encoding = NULL;
    }
    RETURN_IF_ERROR(packer->last_result);
    return packer_drain(&packer->packer, fault);
}

/* With `may_lag`, a thread may encode it while the caller gathers more rows. */
static int encode_typed_group(struct typed_packer *packer,
                              const struct typed_slice *rows, bool may_lag,
                              struct fault *fault) {
    uint32_t count = packer->schema->count;

    RETURN_IF_ERROR(packer->packer.memory == NULL
                        ? begin_chunks(packer, rows, fault)
                        : await_group(packer, fault));
    packer->side.size = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct typed_slice slice = {&rows->cells[i], rows->first, rows->count};
        int64_t *cells = qres_encoder_cells(packer->packer.encoder, i);

        qres_encoder_mark_text(packer->packer.encoder, i,
                               packer->storage[i].type.kind == QRES_TEXT);
        RETURN_IF_ERROR(typed_page_fill(&packer->work, i, &packer->storage[i],
                                        &slice, cells, &packer->side));
        qres_quantum_look(&packer->quanta[i], cells, slice.count);
        qres_quantum_round_cells(&packer->quanta[i], cells, slice.count);
    }
    RETURN_IF_ERROR(qres_encoder_blob(packer->packer.encoder, count,
                                      packer->side.data, packer->side.size));
    packer->last_rows = rows->count;
    packer->rows += rows->count;
    if (!NATIVE_ONLY(may_lag && packer->job.crew.worker_count > 1 &&
                     rows->count * count >= BACKGROUND_CELLS_MIN) ||
        qres_ahead_open(&packer->encoding, 1, commit_group, packer) !=
            QRES_OK) {
        (void)commit_group(packer, 0);
        RETURN_IF_ERROR(await_group(packer, fault));
    }
    return progress_tell(&packer->job.progress, packer->rows, 0, fault);
}

static int encode_pending(struct typed_packer *packer, bool may_lag,
                          struct fault *fault) {
    struct batch_columns *pending = &packer->pending;
    const struct typed_slice rows = {pending->cells, 0,
                                     (uint32_t)batch_column_rows(pending->of)};

    RETURN_IF_ERROR(batch_columns_lend(pending, rows.count));
    if (rows.count != 0) {
        RETURN_IF_ERROR(encode_typed_group(packer, &rows, may_lag, fault));
    } else {
        RETURN_IF_ERROR(packer->packer.memory == NULL
                            ? begin_chunks(packer, &rows, fault)
                            : await_group(packer, fault));
    }
    packer->pending_size = 0;
    return batch_columns_reset(pending, packer->schema->fields, pending->count);
}

/*
 * Shortens `rows` to what the pending row group has room for, and adds the size
 * of their strings to it. An empty group accepts any first row.
 */
static void fit_strings(struct typed_packer *packer, struct typed_slice *rows) {
    bool is_empty = batch_column_rows(packer->pending.of) == 0;
    uint64_t total = packer->pending_size + measure_strings(packer, rows);

    if (total <= GROUP_STRINGS_SIZE) {
        packer->pending_size = (size_t)total;
        return;
    }
    for (uint32_t row = 0; row < rows->count; row++) {
        uint64_t at = rows->first + row;
        size_t size = packer->pending_size;

        for (uint32_t i = 0; i < packer->schema->count; i++) {
            const struct qres_cells *cells = &rows->cells[i];

            if (packer->storage[i].type.kind == QRES_TEXT &&
                batch_is_present(cells, at)) {
                size += (size_t)(cells->offsets[at + 1] - cells->offsets[at]);
            }
        }
        if (size > GROUP_STRINGS_SIZE && (row != 0 || !is_empty)) {
            rows->count = row;
            return;
        }
        packer->pending_size = size;
    }
}

int typed_packer_push(struct typed_packer *packer,
                      const struct qres_batch *batch, struct fault *fault) {
    struct batch_columns *pending = &packer->pending;
    struct typed_slice rows = {batch->cells, 0, 0};
    int result = QRES_OK;

    for (; rows.first < batch->row_count && result == QRES_OK;
         rows.first += rows.count) {
        uint64_t left = batch->row_count - rows.first;
        size_t held = batch_column_rows(pending->of);
        size_t room = packer->group_rows - held;
        bool is_full;

        rows.count = (uint32_t)(left < room ? left : room);
        if (packer->has_strings) {
            fit_strings(packer, &rows);
        }
        is_full =
            rows.count < left || rows.count == room ||
            NATIVE_ONLY(packer->rows + held + rows.count == packer->row_total);
        if (is_full && held == 0) {
            packer->pending_size = 0;
            result = encode_typed_group(packer, &rows, false, fault);
            continue;
        }
        for (uint32_t i = 0; i < pending->count && result == QRES_OK; i++) {
            result = batch_column_append(&pending->of[i], &batch->cells[i],
                                         rows.first, rows.count);
        }
        if (result == QRES_OK && is_full) {
            result = encode_pending(packer, true, fault);
        }
    }
    return fault_code(fault, result);
}

int typed_packer_flush(struct typed_packer *packer, struct fault *fault) {
    return fault_code(fault, encode_pending(packer, false, fault));
}

/* ---- the end ------------------------------------------------------------ */

static bool needs_time_note(const struct typed_packer *packer) {
    const struct time_key first = typed_first_time(packer->schema);

    if (packer->time.count == 0) {
        return packer->job.tail == NULL && packer->time.format[0] != '\0';
    }
    return !packer->is_time_inferred ||
           !time_key_same_columns(&packer->time, &first);
}

int typed_packer_notes(const struct typed_packer *packer,
                       struct qres_buffer *out) {
    struct qres_buffer extras = {0};
    uint8_t time[TIME_NOTE_SIZE];
    int result = packer->job.tail == NULL
                     ? typed_extras_pack(packer->schema, &extras)
                     : QRES_OK;

    if (result == QRES_OK && extras.size != 0) {
        result = chunk_put_meta(out, extras.data, extras.size);
    }
    if (result == QRES_OK && needs_time_note(packer)) {
        result = chunk_put_meta(
            out, time,
            time_note_pack(&packer->time, packer->is_time_inferred, time));
    }
    qres_buffer_free(&extras);
    return result;
}

int typed_packer_finish(struct typed_packer *packer, struct pack_counts *counts,
                        struct fault *fault) {
    packer->row_total = packer->rows + batch_column_rows(packer->pending.of);
    RETURN_IF_ERROR(typed_packer_flush(packer, fault));
    memcpy(counts->time_warning, packer->time_warning,
           sizeof packer->time_warning);
    RETURN_IF_ERROR(
        fault_code(fault, typed_packer_notes(packer, &packer->packer.trailer)));
    counts->mended = 0;
    counts->rows = packer->rows;
    counts->columns = packer->schema->count;
    return fault_code(fault, packer_finish(&packer->packer, counts, fault));
}

void typed_packer_close(struct typed_packer *packer) {
    qres_ahead_close(packer->encoding);
    packer_close(&packer->packer);
    bounds_close(&packer->bounds);
    batch_columns_free(&packer->pending);
    typed_page_free(&packer->work);
    qres_buffer_free(&packer->side);
    free(packer->columns);
    free(packer->storage);
    free(packer->quanta);
    memset(packer, 0, sizeof *packer);
}
