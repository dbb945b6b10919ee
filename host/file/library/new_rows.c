/*
 * new_rows.c: writes the rows of one table in the formats of another.
 *
 * Module: file/library. Spec: spec/inference.md 10. The rows are converted
 * twice: first without output, until a cell shows that the target would misread
 * it, and only then for good.
 */
#include "new_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "number_text.h"

#define ISO_FORMAT "%Y-%m-%d %H:%M:%S"

/* A column of the converted text. */
struct new_column {
    uint32_t field;  /* of the input; COLUMN_NONE for a part of a timestamp */
    uint32_t column; /* of the target; or COLUMN_NONE */
    bool is_time;    /* a time_job fills it */
    uint8_t booleans;
};

/* A timestamp, in fields of the input and in columns of the target. */
struct time_job {
    struct time_key from;
    struct time_key to;
    bool is_forced; /* even cells that fit `to` mean something else there */
    bool has_rival; /* `from` reads a cell that fits `to` as another time */
    bool has_converted;
    struct spelled_time cells;
};

struct row_converter {
    struct new_rows *rows;
    const struct qres_file *target;
    const struct qres_file *input;
    struct fault *fault;
    uint32_t columns[QRES_COLUMNS_MAX]; /* of the target, by field */
    uint32_t fields[QRES_COLUMNS_MAX];  /* of the input, by column */
    bool is_dropped[QRES_COLUMNS_MAX];  /* by field */
    bool is_time[QRES_COLUMNS_MAX];     /* by column */
    ARRAY(struct new_column) layout;
    ARRAY(struct time_job) times;
    struct qres_cell time_cells[QRES_COLUMNS_MAX]; /* of a row, by column */
    struct time_key required; /* each row must fit it; or no columns */
    struct qres_buffer line;
    bool differs;
};

static bool is_text_table(const struct qres_file *file) {
    return file->printer.source.kind == SOURCE_CSV;
}

static bool has_header_row(const struct qres_file *file) {
    return !is_text_table(file) || file->printer.table.dialect.header;
}

/* As in the header row, where it may be empty or repeat another. */
static struct qres_cell written_name(const struct qres_file *file,
                                     uint32_t field) {
    const struct qres_column *column =
        &file->printer.reader.schema.columns[field];
    struct qres_cell shown = qres_cell_of(file->fields[field].name);
    struct qres_cell name = {column->name, column->name_size};

    return is_text_table(file) &&
                   !column_names_match(name, shown, NAMES_IGNORE_BLANKS)
               ? name
               : shown;
}

/* ---- columns ------------------------------------------------------------ */

static bool begins_with_index(const struct qres_file *file) {
    return is_text_table(file) && has_header_row(file) &&
           file->info.field_count > 1 && written_name(file, 0).size == 0 &&
           file->fields[0].kind == QRES_I64;
}

static bool counts_in_steps(const struct qres_file *file) {
    struct qres_rows *rows = NULL;
    uint64_t count = 0;
    uint64_t last = 0;
    uint64_t step = 0;
    bool is_range = files_rows_open_columns(file, &(struct qres_selection){0},
                                            &(uint32_t){0}, 1, &rows,
                                            &(struct fault){0}) == QRES_OK;

    while (is_range && files_rows_next(rows) == QRES_OK &&
           rows->batch.row_count != 0) {
        const uint64_t *values = rows->batch.cells[0].values;

        for (uint64_t i = 0; i < rows->batch.row_count; i++, count++) {
            step = count == 1 ? values[i] - last : step;
            is_range &= batch_is_present(rows->batch.cells, i) &&
                        (count == 0 || (step != 0 && values[i] - last == step));
            last = values[i];
        }
    }
    qres_rows_close(rows);
    return is_range;
}

/* Whether the first field is the row numbers that DataFrame.to_csv adds. */
static bool has_row_numbers(const struct row_converter *converter) {
    const struct qres_file *target = converter->target;
    const struct qres_file *input = converter->input;
    bool is_stored = begins_with_index(target) ||
                     (!is_text_table(target) &&
                      target->info.field_count == input->info.field_count &&
                      strcmp(target->fields[0].name, "c0") == 0);

    if (!begins_with_index(input) ||
        (is_stored && !qres_cell_is(written_name(input, 1), "c0"))) {
        return false;
    }
    return converter->rows->is_correction || counts_in_steps(input);
}

static int match_new_names(struct row_converter *converter) {
    const struct qres_file *input = converter->input;
    const struct qres_file *target = converter->target;
    uint32_t count = (uint32_t)input->info.field_count;
    uint32_t first = has_row_numbers(converter);
    uint32_t index = converter->rows->find_index != NULL
                         ? converter->rows->find_index(input)
                         : COLUMN_NONE;
    struct qres_field *named = calloc(count, sizeof *named);
    struct column_union names = {0};
    int result = named != NULL
                     ? typed_append_index(&names, target->fields,
                                          (uint32_t)target->info.field_count)
                     : QRES_E_MEMORY;

    memset(converter->columns, 0xff, sizeof converter->columns);
    memset(converter->fields, 0xff, sizeof converter->fields);
    converter->differs = converter->is_dropped[0] = first != 0;
    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        /* The row numbers have taken that name. */
        named[i].name = first != 0 && qres_cell_is(written_name(input, i), "c0")
                            ? "c0"
                            : input->fields[i].name;
    }
    if (result == QRES_OK && has_header_row(input)) {
        result = typed_append_match(&names, named + first, count - first,
                                    converter->columns + first);
    }
    for (uint32_t i = first; i < count; i++) {
        if (!has_header_row(input) && count == target->info.field_count &&
            !source_has_layouts(&target->printer.source)) {
            converter->columns[i] = i;
        }
        if (converter->columns[i] != COLUMN_NONE) {
            converter->fields[converter->columns[i]] = i;
        }
    }
    /* A delimiter at the end of each line is no column. */
    converter->is_dropped[count - 1] |=
        (converter->rows->needs_layout || converter->rows->is_correction) &&
        is_text_table(input) && converter->columns[count - 1] == COLUMN_NONE &&
        written_name(input, count - 1).size == 0 &&
        file_meanings_of(&input->printer.meanings, count - 1)->kind ==
            QRES_MEANING_EMPTY;
    converter->differs |=
        converter->rows->is_correction && converter->is_dropped[count - 1];
    if (index != COLUMN_NONE && converter->columns[index] == COLUMN_NONE) {
        converter->is_dropped[index] = true;
    }
    column_union_free(&names);
    free(named);
    return result;
}

static size_t count_matches(const uint32_t *places, size_t count) {
    size_t found = 0;

    for (size_t i = 0; i < count; i++) {
        found += places[i] != COLUMN_NONE;
    }
    return found;
}

/* The target's columns come first, in its order. */
static int arrange_columns(struct row_converter *converter) {
    const struct qres_file *input = converter->input;
    const struct qres_file *target = converter->target;
    struct new_rows *rows = converter->rows;
    uint32_t count = (uint32_t)target->info.field_count;

    RETURN_IF_ERROR(ARRAY_RESIZE(&rows->places, input->info.field_count));
    memset(rows->places.items, 0xff, rows->places.count * sizeof(uint32_t));
    for (uint32_t i = 0; i < count + input->info.field_count; i++) {
        struct new_column next = {i - count, COLUMN_NONE, false, 0};

        if (i < count) {
            next = (struct new_column){converter->fields[i], i,
                                       converter->is_time[i], 0};
        }
        if (i < count ? next.field == COLUMN_NONE && !next.is_time
                      : converter->is_dropped[next.field] ||
                            converter->columns[next.field] != COLUMN_NONE) {
            continue;
        }
        if (next.field != COLUMN_NONE) {
            rows->places.items[next.field] = (uint32_t)converter->layout.count;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&converter->layout, next));
    }
    rows->width = (uint32_t)converter->layout.count;
    return QRES_OK;
}

/* ---- timestamps --------------------------------------------------------- */

/* Has no columns unless the field has timestamps or times of day. */
static struct time_key key_of_field(const struct qres_file *file,
                                    uint32_t field) {
    struct time_key key = {{field}, 1, ISO_FORMAT};
    bool is_time = batch_is_time(file->fields[field].kind);
    bool is_clock = file->types[field].type == QRES_LOGICAL_CLOCK;

    if (is_text_table(file)) {
        memcpy(key.format, file->printer.time_formats[field],
               sizeof key.format);
    } else if (is_clock) {
        (void)snprintf(key.format, sizeof key.format, "%s", "%H:%M:%S");
    }
    key.count = key.format[0] != '\0' && (is_time || is_clock);
    return key;
}

/* The timestamps of a typed table are read and written in ISO 8601. */
static void describe_typed_time(const struct qres_file *file,
                                struct time_key *key) {
    if (!is_text_table(file) && key->count == 1 &&
        key_of_field(file, key->columns[0]).count != 0) {
        *key = key_of_field(file, key->columns[0]);
    }
}

static bool has_date_and_clock(const struct time_key *key) {
    return key->count != 0 &&
           qres_moment_parts(key->format) > QRES_MOMENT_CLOCK;
}

static int add_time_job(struct row_converter *converter,
                        const struct time_key *from, const struct time_key *to,
                        bool is_regrouped) {
    uint8_t orders[] = {qres_date_order(from->format),
                        qres_date_order(to->format)};
    struct time_job job = {.from = *from, .to = *to};

    if (is_text_table(converter->input) && !is_regrouped &&
        strcmp(from->format, to->format) == 0) {
        return QRES_OK;
    }
    job.is_forced = is_regrouped || !is_text_table(converter->input) ||
                    qres_moment_parts(to->format) == QRES_MOMENT_EPOCH ||
                    orders[0] != orders[1];
    for (uint32_t i = 0; i < to->count; i++) {
        converter->is_time[to->columns[i]] = true;
    }
    return ARRAY_PUSH(&converter->times, job);
}

/* Whether dates such as 06/01/2025 look alike in both formats. */
static bool may_share_dates(const struct time_key *a,
                            const struct time_key *b) {
    return qres_date_order(a->format) != QRES_ORDER_NONE &&
           qres_date_order(b->format) != QRES_ORDER_NONE &&
           a->format[strlen("%d")] == b->format[strlen("%d")];
}

/*
 * Dates keep the target's order unless one is impossible in it, because months
 * look like days in the other order. Returns false if they can stay as is.
 */
static bool adopt_date_order(struct time_columns *own,
                             const struct time_columns *stored) {
    const struct time_trial *readings = own->evidence.readings;
    uint8_t order = qres_date_order(stored->key.format);

    if (may_share_dates(&own->key, &stored->key)) {
        /* If the target leaves the order open, the new rows may decide it. */
        if (stored->other.count != 0 ||
            date_evidence_swapped(&readings[order]) != QRES_ORDER_NONE) {
            return readings[order].other != 0 && stored->other.count == 0;
        }
        if (readings[order].known >=
            readings[qres_date_order(own->key.format)].known) {
            time_columns_impose(own, order);
        }
    }
    return strcmp(own->key.format, stored->key.format) != 0;
}

/* Dates such as 4/8/2025 have the order in which they continue the target. */
static int settle_date_order(struct row_converter *converter,
                             struct time_columns *own,
                             const struct time_columns *stored) {
    struct date_spans spans[2];

    if (own->other.count != 0) {
        date_spans_find(&spans[0], &stored->evidence);
        date_spans_find(&spans[1], &own->evidence);
        time_columns_follow(own, date_spans_judge(spans, 2, QRES_ORDER_NONE));
    }
    RETURN_IF_ERROR(time_columns_require(stored, converter->fault));
    return time_columns_require(own, converter->fault);
}

/* Translates the columns of a key; false if the other table lacks one. */
static bool translate_key(struct time_key *key, const uint32_t *places) {
    bool is_complete = true;

    for (uint32_t i = 0; i < key->count; i++) {
        key->columns[i] = places[key->columns[i]];
        is_complete &= key->columns[i] != COLUMN_NONE;
    }
    return is_complete;
}

static int refuse_timeless(struct row_converter *converter,
                           const struct time_key *key) {
    char name[COLUMN_NAME_SIZE];

    time_key_name(key, &converter->target->printer.reader.schema, name,
                  sizeof name);
    return fault_set(
        converter->fault, QRES_E_DATA,
        "the new rows lack the timestamp column \"%.60s\"; add it, "
        "or give that name to their timestamps",
        name);
}

/* The time of a row may also move between one column and several. */
static int plan_row_time(struct row_converter *converter) {
    struct time_columns stored;
    struct time_columns own;
    struct time_key wanted;
    struct time_key placed;
    bool has_wanted;
    bool is_placed;
    bool is_regrouped;

    RETURN_IF_ERROR(
        files_current_time(converter->target, &stored, converter->fault));
    RETURN_IF_ERROR(
        files_current_time(converter->input, &own, converter->fault));
    wanted = stored.key;
    placed = own.key;
    has_wanted = translate_key(&wanted, converter->fields);
    is_placed = translate_key(&placed, converter->columns);
    describe_typed_time(converter->input, &own.key);
    describe_typed_time(converter->target, &stored.key);
    is_regrouped =
        (is_text_table(converter->target) ||
         (is_text_table(converter->input) && stored.key.count == 1)) &&
        has_date_and_clock(&stored.key) && has_date_and_clock(&own.key) &&
        (own.key.count == 1) != (stored.key.count == 1) &&
        (own.key.count == 1 ? !has_wanted : !is_placed);
    if (!has_wanted && !is_regrouped && !converter->rows->may_lack_time) {
        return refuse_timeless(converter, &stored.key);
    }
    if (is_text_table(converter->target) && !converter->rows->may_lack_time &&
        has_date_and_clock(&stored.key) && stored.other.count == 0) {
        converter->required = stored.key;
    }
    /* Otherwise plan_times converts each column by itself. */
    if (!is_regrouped &&
        (!is_text_table(converter->target) ||
         !is_text_table(converter->input) || own.key.count == 0 ||
         !time_key_same_columns(&wanted, &own.key) ||
         !adopt_date_order(&own, &stored))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(settle_date_order(converter, &own, &stored));
    for (uint32_t i = 0; is_regrouped && i < own.key.count; i++) {
        converter->is_dropped[own.key.columns[i]] = converter->differs = true;
    }
    return add_time_job(converter, &own.key, &stored.key, is_regrouped);
}

/* A further column of the input that is text, because it has two readings. */
static int refuse_open_dates(struct row_converter *converter, uint32_t field,
                             const struct time_key *to) {
    const struct time_key *readings = converter->input->printer.ambiguous;

    if (!time_key_has(readings, field) || may_share_dates(readings, to)) {
        return QRES_OK;
    }
    return fault_set(converter->fault, QRES_E_ARG,
                     "the dates of column \"%.40s\" match both '%.30s' and "
                     "'%.30s'; specify --time-format",
                     converter->input->fields[field].name, readings[0].format,
                     readings[1].format);
}

static int plan_times(struct row_converter *converter) {
    RETURN_IF_ERROR(plan_row_time(converter));
    for (uint32_t i = 0; i < converter->input->info.field_count; i++) {
        uint32_t column = converter->columns[i];
        struct time_key from = key_of_field(converter->input, i);
        struct time_key to = {0};

        if (column != COLUMN_NONE && !converter->is_time[column] &&
            is_text_table(converter->target)) {
            to = key_of_field(converter->target, column);
        }
        if (to.count != 0 && from.count == 0) {
            RETURN_IF_ERROR(refuse_open_dates(converter, i, &to));
        } else if (to.count != 0 && !may_share_dates(&from, &to)) {
            RETURN_IF_ERROR(add_time_job(converter, &from, &to, false));
        }
    }
    return QRES_OK;
}

/* A null has the text that it had in the input. */
static struct qres_cell cell_at(const struct qres_rows *rows, uint32_t field,
                                uint64_t row) {
    const struct batch_column *column = &rows->columns.of[field];
    const int64_t *ends = column->ends.items + row;

    return ends[0] == ends[1]
               ? qres_cell_of("")
               : (struct qres_cell){column->values.data + ends[0],
                                    (size_t)(ends[1] - ends[0])};
}

static int convert_time(struct row_converter *converter, struct time_job *job,
                        const struct qres_rows *rows, uint64_t row) {
    struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
    const struct qres_cell *result = cells;
    struct qres_moment stored;
    struct qres_moment moment;
    uint64_t misfits = 0;
    bool is_read;
    bool fits;

    for (uint32_t i = 0; i < job->from.count; i++) {
        cells[i] = time_cell_trim(cell_at(rows, job->from.columns[i], row));
    }
    fits = !job->is_forced &&
           time_cells_read(job->to.format, cells, job->to.count, true, &stored,
                           &misfits) == TIME_KNOWN &&
           misfits == 0;
    is_read = time_cells_read(job->from.format, cells, job->from.count, false,
                              &moment, &misfits) == TIME_KNOWN;
    /* Cells in the target's reading cannot be mixed with converted ones. */
    job->has_rival |= fits && is_read && stored.clock_ns != moment.clock_ns;
    if (job->has_rival && job->has_converted) {
        return fault_set(converter->fault, QRES_E_ARG,
                         "the new timestamps match both '%.30s' and '%.30s'; "
                         "specify --time-format",
                         job->to.format, job->from.format);
    }
    if (!fits && is_read && !job->has_rival) {
        converter->differs = job->has_converted = true;
        if (new_cells_time(converter->target, &job->to, moment, &job->cells)) {
            result = job->cells.of;
        } else if (!qres_moment_is_far(&moment)) {
            return fault_set(
                converter->fault, QRES_E_DATA,
                "the time format %.40s of the table cannot hold \"%.*s\"; "
                "round it, or store these rows in another file",
                job->to.format, (int)cells[0].size,
                (const char *)cells[0].text);
        }
    }
    for (uint32_t i = 0; i < job->to.count; i++) {
        converter->time_cells[job->to.columns[i]] = result[i];
    }
    return QRES_OK;
}

/* Many such rows would make the column text, which hides them from checks. */
static int check_row_time(struct row_converter *converter,
                          const struct qres_rows *rows, uint64_t row) {
    const struct time_key *key = &converter->required;
    char texts[TIME_COLUMNS_MAX][NEW_NUMBER_SIZE];
    struct qres_cell cells[TIME_COLUMNS_MAX] = {{0}};
    struct qres_moment moment;

    for (uint32_t i = 0; i < key->count; i++) {
        uint32_t column = key->columns[i];

        cells[i] =
            converter->is_time[column]
                ? converter->time_cells[column]
                : time_cell_trim(cell_at(rows, converter->fields[column], row));
        cells[i] =
            new_cells_duration(converter->target, column, cells[i], texts[i]);
    }
    if (key->count == 0 ||
        time_cells_read(key->format, cells, key->count, false, &moment,
                        &(uint64_t){0}) != TIME_OTHER) {
        return QRES_OK;
    }
    return fault_set(converter->fault, QRES_E_DATA,
                     "new rows have no timestamp in the format of column "
                     "\"%.40s\", as in \"%.*s\"; correct them, or specify "
                     "--time-format",
                     converter->target->fields[key->columns[0]].name,
                     cells[0].size < 40 ? (int)cells[0].size : 40,
                     (const char *)cells[0].text);
}

/* ---- other cells -------------------------------------------------------- */

static bool has_number_cells(const struct qres_file *file, uint32_t field) {
    return file->types[field].type != QRES_LOGICAL_CLOCK &&
           file->types[field].type != QRES_LOGICAL_DURATION &&
           (batch_is_real(file->fields[field].kind) ||
            batch_is_integer(file->fields[field].kind));
}

static uint8_t unit_of_cells(const struct qres_file *file, uint32_t field) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, field);

    return meaning != NULL && !meaning->is_unit_rare ? meaning->unit : 0;
}

/* A unit in the cells is dropped only if the column states the same one. */
static bool keeps_unit(const struct qres_file *target, uint32_t column,
                       uint8_t unit) {
    const struct qres_field *field =
        column != COLUMN_NONE ? &target->fields[column] : NULL;

    if (unit == 0 || field == NULL) {
        return unit == 0;
    }
    return field->unit != NULL
               ? qres_number_text_same_unit(
                     unit, qres_number_text_find_unit(field->unit))
               : qres_meaning_name_has_unit((const uint8_t *)field->name,
                                            strlen(field->name), unit);
}

static struct qres_cell convert_number(struct row_converter *converter,
                                       const struct new_column *at,
                                       struct qres_cell cell,
                                       char out[NEW_NUMBER_SIZE]) {
    const struct qres_file *target = converter->target;
    const struct qres_meaning *own =
        file_meanings_of(&converter->input->printer.meanings, at->field);
    bool has_comma = own != NULL && own->comma;
    uint8_t mark = new_cells_mark(target, at->column);
    struct qres_number_text figure;
    char digits[QRES_SHAPE_CELL_MAX];
    struct qres_cell number;

    if (!qres_number_text_read(&figure, cell, has_comma, digits) ||
        figure.infinite || (mark == 0 && has_comma)) {
        return cell;
    }
    number = new_cells_number(target, at->column, digits, out);
    if (!keeps_unit(target, at->column, figure.unit)) {
        const char *unit = qres_number_text_unit(figure.unit);

        (void)snprintf(out + strlen(digits), QRES_SHAPE_CELL_MAX, " %s", unit);
        number = qres_cell_of(out);
    } else if (at->column != COLUMN_NONE) {
        converter->differs |= (unit_of_cells(target, at->column) != 0) !=
                              (unit_of_cells(converter->input, at->field) != 0);
    }
    converter->differs |=
        (figure.marked || figure.has_other_mark) && has_comma != (mark == ',');
    return number;
}

static int put_new_cell(struct row_converter *converter, struct qres_cell cell,
                        bool is_string) {
    uint8_t delimiter = converter->rows->head.separator;

    if (qres_cell_has(cell, delimiter) || qres_cell_has(cell, '"') ||
        qres_cell_has(cell, '\n') || qres_cell_has(cell, '\r') || is_string) {
        RETURN_IF_ERROR(qres_cell_put_quoted(&converter->line, cell));
    } else {
        RETURN_IF_ERROR(
            qres_buffer_put(&converter->line, cell.text, cell.size));
    }
    return qres_buffer_put(&converter->line, &delimiter, 1);
}

static int convert_new_cell(struct row_converter *converter,
                            struct new_column *at, const struct qres_rows *rows,
                            uint64_t row) {
    const struct qres_file *target = converter->target;
    bool is_text = at->column != COLUMN_NONE &&
                   target->fields[at->column].kind == QRES_TEXT;
    bool takes_numbers = at->column == COLUMN_NONE ||
                         has_number_cells(target, at->column) ||
                         files_spells_numbers(target, at->column);
    char number[NEW_NUMBER_SIZE];
    struct qres_cell spelled;
    struct qres_cell cell;

    if (at->is_time) {
        return put_new_cell(converter, converter->time_cells[at->column],
                            false);
    }
    cell = cell_at(rows, at->field, row);
    if (!batch_is_present(&rows->batch.cells[at->field], row)) {
        return put_new_cell(converter,
                            is_text ? cell : new_cells_null(target, at->column),
                            false);
    }
    if (is_text || !qres_cell_has_digit(cell)) {
        spelled = new_cells_boolean(target, at->column, cell, &at->booleans);
        converter->differs |= !qres_cell_same(spelled, cell);
        cell = spelled;
    }
    if (is_text_table(target) && !is_text && !takes_numbers) {
        spelled = new_cells_duration(target, at->column, cell, number);
        converter->differs |= spelled.text != cell.text;
        cell = spelled;
    }
    if (takes_numbers && has_number_cells(converter->input, at->field)) {
        return put_new_cell(converter,
                            convert_number(converter, at, cell, number), false);
    }
    return put_new_cell(
        converter, cell,
        cell.size == 0 ||
            (is_text && target->printer.meanings.known.has_null_words));
}

/* ---- rows --------------------------------------------------------------- */

/* Replaces the last delimiter. Only the second pass has an output. */
static int end_new_line(struct row_converter *converter) {
    const char *ending =
        converter->target->printer.table.dialect.crlf ? "\r\n" : "\n";
    struct qres_buffer *line = &converter->line;
    size_t size;

    line->size--;
    RETURN_IF_ERROR(qres_buffer_put(line, ending, strlen(ending)));
    size = line->size;
    line->size = 0;
    return converter->rows->is_converted
               ? output_write(&converter->rows->text, line->data, size,
                              converter->fault)
               : QRES_OK;
}

static int convert_new_batch(struct row_converter *converter,
                             const struct qres_rows *rows) {
    for (uint64_t row = 0; row < rows->batch.row_count; row++) {
        for (size_t i = 0; i < converter->times.count; i++) {
            RETURN_IF_ERROR(
                convert_time(converter, &converter->times.items[i], rows, row));
        }
        RETURN_IF_ERROR(check_row_time(converter, rows, row));
        for (size_t i = 0; i < converter->layout.count; i++) {
            RETURN_IF_ERROR(convert_new_cell(
                converter, &converter->layout.items[i], rows, row));
        }
        RETURN_IF_ERROR(end_new_line(converter));
    }
    return QRES_OK;
}

/* The input's preamble is dropped, so it must not contain rows. */
static int protect_preamble(struct row_converter *converter,
                            const struct qres_rows *rows) {
    const struct qres_file *input = converter->input;
    const struct qres_dialect *own = &input->printer.table.dialect;
    struct qres_dialect stored = converter->target->printer.table.dialect;
    struct qres_buffer *first = &converter->line;
    uint32_t line;

    if (!is_text_table(input) || !is_text_table(converter->target) ||
        !input->is_converted || input->hints.header != NULL ||
        input->hints.skip != 0) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < input->info.field_count; i++) {
        struct qres_cell cell = cell_at(rows, i, 0);

        RETURN_IF_ERROR(qres_buffer_put(first, &own->separator, i != 0));
        RETURN_IF_ERROR(qres_buffer_put(first, cell.text, cell.size));
    }
    RETURN_IF_ERROR(qres_buffer_put(first, "\n", 1));
    stored.separator = own->separator;
    line = qres_dialect_find_row(&stored, own, qres_buffer_view(first));
    first->size = 0;
    return line == 0 ? QRES_OK
                     : fault_set(converter->fault, QRES_E_DATA,
                                 "line %u may be a row or part of a preamble; "
                                 "move rows below the header row, or use "
                                 "--header or --skip to drop a preamble",
                                 (unsigned)line);
}

/* Malformed rows and unreadable cells are errors only in the second pass. */
static int convert_all_rows(struct row_converter *converter) {
    const struct qres_selection all = {.as = QRES_AS_TEXT};
    bool is_trial = !converter->rows->is_converted;
    bool protects = !is_trial;
    struct qres_rows *rows = NULL;
    struct fault fault = {0};
    int result = QRES_OK;

    converter->rows->input->omits_rows = is_trial;
    (void)files_rows_open(converter->input, &all, false, &rows, &fault);
    while (fault.result == QRES_OK && result == QRES_OK &&
           !(is_trial && converter->differs)) {
        if (files_rows_next(rows) != QRES_OK || rows->batch.row_count == 0) {
            fault = rows->fault;
            break;
        }
        result = protects ? protect_preamble(converter, rows) : QRES_OK;
        result =
            result == QRES_OK ? convert_new_batch(converter, rows) : result;
        protects = false;
    }
    qres_rows_close(rows);
    if (result == QRES_OK && !is_trial) {
        *converter->fault = fault;
        return fault.result;
    }
    return result;
}

/* The units of cells and of units rows do not reach the later checks. */
static int check_new_column(struct row_converter *converter,
                            const struct new_column *at) {
    const struct qres_file *input = converter->input;

    if (at->column == COLUMN_NONE || at->field == COLUMN_NONE) {
        return QRES_OK;
    }
    if (has_number_cells(converter->target, at->column) &&
        is_text_table(input) && input->fields[at->field].kind == QRES_TEXT &&
        (file_meanings_is_open(&input->printer.meanings, at->field) ||
         file_meanings_doubts_mark(&input->printer.meanings, at->field))) {
        return fault_set(converter->fault, QRES_E_DATA,
                         "the decimal mark of column \"%.40s\" is ambiguous; "
                         "compress the new rows with --column-types, and merge "
                         "that file",
                         input->fields[at->field].name);
    }
    return unit_of_cells(input, at->field) != 0
               ? QRES_OK
               : typed_append_check_unit(&converter->target->fields[at->column],
                                         &input->fields[at->field],
                                         converter->fault);
}

/* The target's name for a column, if readers show a substitute for it. */
static struct qres_cell choose_name(const struct row_converter *converter,
                                    const struct new_column *at) {
    const struct qres_file *target = converter->target;
    struct qres_cell name;

    if (at->column == COLUMN_NONE) {
        return written_name(converter->input, at->field);
    }
    name = written_name(target, at->column);
    if (at->field == COLUMN_NONE || !has_header_row(converter->input) ||
        converter->is_dropped[at->field] || name.size == 0) {
        return name;
    }
    if (converter->rows->needs_layout &&
        !column_names_match(name, written_name(converter->input, at->field),
                            NAMES_IGNORE_BLANKS) &&
        qres_cell_is(name, target->fields[at->column].name)) {
        return name; /* it differs in case */
    }
    /* Equal names are matched in their order, so none may be absent. */
    return !qres_cell_is(name, target->fields[at->column].name) &&
                   at == &converter->layout.items[at->column]
               ? name
               : written_name(converter->input, at->field);
}

/* Only new columns need their units, which are in a second line. */
static int write_new_head(struct row_converter *converter) {
    const struct new_column *layout = converter->layout.items;
    struct qres_head_choice *head = &converter->rows->head;
    const char *units[QRES_COLUMNS_MAX] = {NULL};

    if (!has_header_row(converter->target) &&
        converter->layout.count == converter->target->info.field_count &&
        layout[converter->layout.count - 1].column != COLUMN_NONE) {
        head->header = QRES_HEADER_NONE;
        return QRES_OK;
    }
    head->header = head->skip = 1;
    for (size_t i = 0; i < converter->layout.count; i++) {
        if (layout[i].column == COLUMN_NONE &&
            unit_of_cells(converter->input, layout[i].field) == 0) {
            units[i] = converter->input->fields[layout[i].field].unit;
            head->skip = units[i] != NULL ? 2 : head->skip;
        }
        RETURN_IF_ERROR(
            put_new_cell(converter, choose_name(converter, &layout[i]), false));
    }
    RETURN_IF_ERROR(end_new_line(converter));
    for (size_t i = 0; head->skip == 2 && i < converter->layout.count; i++) {
        RETURN_IF_ERROR(put_new_cell(
            converter, qres_cell_of(units[i] != NULL ? units[i] : ""), false));
    }
    return head->skip == 2 ? end_new_line(converter) : QRES_OK;
}

/* Whether names, or else the layout that the caller needs, require a copy. */
static bool has_other_layout(const struct row_converter *converter) {
    const struct qres_file *input = converter->input;
    const struct qres_file *target = converter->target;
    bool is_moved =
        !source_is_delimited(&input->printer.source) ||
        input->printer.spelled.how.swaps > target->printer.spelled.how.swaps ||
        converter->layout.count < input->info.field_count ||
        files_text_delimiter(input) != files_text_delimiter(target);
    bool has_new_columns = false;

    for (size_t i = 0; i < converter->layout.count; i++) {
        const struct new_column *at = &converter->layout.items[i];

        if (has_header_row(input) && at->field != COLUMN_NONE &&
            !qres_cell_same(choose_name(converter, at),
                            written_name(input, at->field))) {
            return true;
        }
        is_moved |=
            at->field != i ||
            (at->column != COLUMN_NONE && input->fields[i].unit != NULL &&
             target->fields[at->column].unit == NULL &&
             unit_of_cells(input, at->field) == 0);
        has_new_columns |= at->column == COLUMN_NONE;
    }
    /* A table with several header rows matches the names itself. */
    return !is_text_table(input) ||
           (converter->rows->needs_layout && is_moved && !has_new_columns &&
            source_is_delimited(&target->printer.source) &&
            !source_has_layouts(&target->printer.source));
}

static bool has_thousands(const struct qres_file *file) {
    const struct file_meanings *meanings = &file->printer.meanings;

    for (uint32_t i = 0; i < meanings->count; i++) {
        if (meanings->known.counts[i].count[COUNT_GROUPED] != 0) {
            return true;
        }
    }
    return false;
}

static int plan_and_convert(struct row_converter *converter) {
    struct new_rows *rows = converter->rows;
    bool is_text = is_text_table(converter->target);

    RETURN_IF_ERROR(match_new_names(converter));
    if (count_matches(converter->columns, QRES_COLUMNS_MAX) == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(plan_times(converter));
    RETURN_IF_ERROR(arrange_columns(converter));
    rows->head.separator =
        source_is_delimited(&converter->target->printer.source)
            ? (uint8_t)files_text_delimiter(converter->target)
            : ',';
    /* A typed table reads all other formats itself. */
    converter->differs |=
        is_text ? has_other_layout(converter) : has_thousands(converter->input);
    RETURN_IF_ERROR(is_text ? convert_all_rows(converter) : QRES_OK);
    if (!converter->differs) {
        return QRES_OK;
    }
    for (size_t i = 0; i < converter->layout.count; i++) {
        RETURN_IF_ERROR(
            check_new_column(converter, &converter->layout.items[i]));
    }
    rows->is_converted = true;
    RETURN_IF_ERROR(output_scratch(&rows->text, converter->fault));
    RETURN_IF_ERROR(write_new_head(converter));
    return convert_all_rows(converter);
}

/* What the input leaves open is as in a target with the same delimiter. */
static void assume_target_dialect(struct new_rows *rows) {
    struct qres_file *input = rows->input;
    struct table_dialect stored = files_dialect(rows->target);
    struct table_groups groups;

    if (table_groups_open(&groups, &input->qres, &input->prior.prior,
                          &(struct fault){0}) == QRES_OK) {
        input->assumed.mark =
            groups.table.dialect.separator ==
                    rows->target->printer.table.dialect.separator
                ? stored.mark
                : 0;
    }
    table_groups_close(&groups);
    if (input->assumed.date_order == QRES_ORDER_NONE) {
        input->assumed.date_order = stored.date_order;
    }
}

static bool has_table_rows(const struct qres_file *file) {
    return file->info.row_count != 0 && file->info.field_count != 0 &&
           (is_text_table(file) || file->printer.source.kind == SOURCE_TYPED);
}

int new_rows_convert(struct new_rows *rows, struct fault *fault) {
    struct row_converter *converter;
    int result;

    rows->input->options.notice = NULL;
    assume_target_dialect(rows);
    if (files_know(rows->input, &(struct fault){0}) != QRES_OK ||
        !has_table_rows(rows->input) || !has_table_rows(rows->target)) {
        return QRES_OK;
    }
    converter = calloc(1, sizeof *converter);
    if (converter == NULL) {
        return fault_memory(fault);
    }
    converter->rows = rows;
    converter->target = rows->target;
    converter->input = rows->input;
    converter->fault = fault;
    result = plan_and_convert(converter);
    ARRAY_FREE(&converter->layout);
    ARRAY_FREE(&converter->times);
    qres_buffer_free(&converter->line);
    free(converter);
    return fault_code(fault, result);
}

void new_rows_close(struct new_rows *rows) {
    if (rows->is_converted) {
        output_close(&rows->text);
    }
    ARRAY_FREE(&rows->places);
    qres_file_close(rows->input);
    rows->input = NULL;
    rows->is_converted = false;
}
