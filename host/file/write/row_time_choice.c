/*
 * row_time_choice.c: applies the rule of time_guess.c to typed rows.
 *
 * Module: file/write. Spec: spec/inference.md 7.3. A sample of the rows is
 * printed, so that text and typed tables share one detector.
 */
#include "row_time_choice.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "arrow_data.h"
#include "base_json.h"
#include "fault.h"
#include "packer.h"
#include "table_head.h"
#include "table_restorer.h"
#include "typed_table.h"
#include "wall_clock.h"

#define CHOICE_ROWS_MAX  4096
#define CHOICE_CELLS_MAX ((uint32_t)1 << 17)
/* Floats below this are neither Unix times nor dates such as 20250601. */
#define CHOICE_FLOAT_MIN 1e7

/* ---- printed rows ------------------------------------------------------- */

static int pack_printed(const struct printed_rows *rows, struct output *packed,
                        struct fault *fault) {
    struct table_head head = {
        .choice = {.header = 1, .skip = rows->head_lines, .separator = ','}};
    size_t size = rows->text.size;
    struct pack_counts counts;
    struct input in;
    struct pack_job job = {.in = &in,
                           .out = packed,
                           .kind = SOURCE_CSV,
                           .level = rows->level,
                           .no_check = true,
                           .record_min = PACK_NO_RECORD,
                           .before = rows->text.text};
    int result;

    input_memory(&in, rows->text.text, size);
    job.before_size = size < PACK_DETECT_SIZE ? size : PACK_DETECT_SIZE;
    in.offset = job.before_size;
    result = table_head_detect(&head, &job, fault);
    if (result == QRES_OK) {
        result = pack(&job, &counts, fault);
    }
    table_head_free(&head);
    return result;
}

int row_time_of_printed(const struct printed_rows *rows,
                        const struct time_key *given,
                        struct time_columns *times, struct fault *fault) {
    struct table_groups groups = {0};
    struct output packed;
    struct input in;
    int result;

    output_memory(&packed);
    result = pack_printed(rows, &packed, fault);
    if (result == QRES_OK) {
        input_memory(&in, packed.memory, (size_t)packed.size);
        result = table_groups_open(&groups, &in, NULL, fault);
    }
    if (result == QRES_OK && groups.column_count == rows->column_count) {
        result = given != NULL
                     ? time_columns_guess(times, &groups, given, fault)
                     : time_columns_guess_new(times, &groups, fault);
        if (result == QRES_OK) {
            result = time_columns_settle(times, &groups, fault);
        }
    }
    table_groups_close(&groups);
    output_close(&packed);
    return result;
}

/* ---- the sample --------------------------------------------------------- */

struct choice_sample {
    const struct batch_schema *schema;
    const struct typed_slice *rows;
    struct time_key given;
    struct time_key index; /* the timestamp columns of a pandas index */
};

/* What the values and the name of a timestamp column show. */
struct column_course {
    uint64_t trend; /* steps in the prevailing direction, less the others */
    unsigned name;  /* see time_name_rank */
    bool is_date;   /* pandas has no type for dates and uses midnight */
};

static struct column_course find_course(const struct choice_sample *sample,
                                        uint32_t column) {
    const struct typed_slice *rows = sample->rows;
    const char *name = sample->schema->fields[column].name;
    struct batch_type type = batch_schema_type(sample->schema, column);
    struct column_course course = {0, time_name_rank(name), true};
    const struct typed_slice slice = {&rows->cells[column], rows->first,
                                      rows->count};
    int64_t last = INT64_MIN;
    int64_t trend = 0;

    for (uint32_t i = 0; i < slice.count; i++) {
        int64_t time = typed_slice_time(&slice, i);

        if (time == INT64_MIN || time == last) {
            continue;
        }
        trend += last == INT64_MIN ? 0 : time > last ? 1 : -1;
        course.is_date = course.is_date && typed_is_midnight(&type, time);
        last = time;
    }
    course.trend = (uint64_t)llabs(trend);
    /* A log may begin at midnight. */
    if (trend == 0 && course.name == 2 && type.logical != QRES_LOGICAL_DATE &&
        strcasecmp(name, "date") != 0 && strcasecmp(name, "datum") != 0) {
        course.is_date = false;
    }
    return course;
}

static struct batch_type choose_printed_type(const struct choice_sample *sample,
                                             uint32_t column) {
    struct batch_type type = batch_schema_type(sample->schema, column);

    if (batch_is_time(type.kind) && find_course(sample, column).is_date) {
        type.logical = QRES_LOGICAL_DATE;
    } else if (type.logical == QRES_LOGICAL_DURATION &&
               time_name_rank(sample->schema->fields[column].name) == 2) {
        type.logical = QRES_LOGICAL_CLOCK;
    }
    return type;
}

static bool may_be_row_time(const struct choice_sample *sample, uint32_t column,
                            const struct batch_type *type,
                            const struct series_value *value) {
    if (sample->given.count != 0) {
        return time_key_has(&sample->given, column);
    }
    if (batch_is_time(type->kind)) {
        return sample->index.count == 0 || time_key_has(&sample->index, column);
    }
    return value->type == SERIES_FLOAT ? value->real >= CHOICE_FLOAT_MIN
                                       : type->logical != QRES_LOGICAL_DURATION;
}

/* A cell of one line, and a comma. */
static int put_choice_cell(struct qres_buffer *out, struct qres_cell cell) {
    size_t start = out->size;

    RETURN_IF_ERROR(cell.size == 0 || qres_cell_has(cell, ',') ||
                            qres_cell_has(cell, '"')
                        ? qres_cell_put_quoted(out, cell)
                        : qres_buffer_put(out, cell.text, cell.size));
    for (size_t i = start; i < out->size; i++) {
        out->data[i] = out->data[i] < ' ' ? (uint8_t)' ' : out->data[i];
    }
    return qres_buffer_put(out, ",", 1);
}

/* A table without rows gets one with the time 0, so that its names decide. */
static int put_choice_row(const struct choice_sample *sample,
                          const struct batch_type *types, uint32_t row,
                          struct qres_buffer *out) {
    const struct typed_slice *rows = sample->rows;

    for (uint32_t i = 0; i < sample->schema->count; i++) {
        struct series_value value = {.type = SERIES_NULL};
        struct qres_cell cell;
        char text[BATCH_TEXT_SIZE];

        if (row < rows->count) {
            value =
                batch_value_at(&types[i], &rows->cells[i], rows->first + row);
        } else if (batch_is_time(types[i].kind) ||
                   types[i].logical == QRES_LOGICAL_CLOCK) {
            value = (struct series_value){.type = SERIES_INTEGER, .integer = 0};
        }
        if (value.type == SERIES_NULL ||
            !may_be_row_time(sample, i, &types[i], &value)) {
            RETURN_IF_ERROR(qres_buffer_put(out, "NA,", 3));
            continue;
        }
        cell = value.type == SERIES_STRING
                   ? time_cell_trim(value.text)
                   : (struct qres_cell){
                         (const uint8_t *)text,
                         batch_text_write(&types[i], &value, 0, text)};
        RETURN_IF_ERROR(put_choice_cell(
            out, cell.size <= TIME_CELL_MAX ? cell : qres_cell_of("text")));
    }
    out->data[out->size - 1] = '\n';
    return QRES_OK;
}

static int print_choice_sample(const struct choice_sample *sample,
                               struct batch_type *types,
                               struct qres_buffer *out) {
    const struct batch_schema *schema = sample->schema;
    uint32_t most = CHOICE_CELLS_MAX / schema->count;
    uint32_t step;

    most = most < CHOICE_ROWS_MAX ? most : CHOICE_ROWS_MAX;
    step = (sample->rows->count / (most + 1) + 1) | 1;
    for (uint32_t i = 0; i < schema->count; i++) {
        const char *name = schema->fields[i].name;

        types[i] = choose_printed_type(sample, i);
        RETURN_IF_ERROR(
            put_choice_cell(out, (struct qres_cell){(const uint8_t *)name,
                                                    typed_short_name(name)}));
    }
    out->data[out->size - 1] = '\n';
    for (uint32_t row = 0; row == 0 || row < sample->rows->count; row += step) {
        RETURN_IF_ERROR(put_choice_row(sample, types, row, out));
    }
    return QRES_OK;
}

/* A sample that exceeds the limits of text tables has no key. */
static int guess_from_choice_sample(const struct choice_sample *sample,
                                    struct time_columns *times) {
    uint32_t count = sample->schema->count;
    struct batch_type *types = calloc(count, sizeof *types);
    struct qres_buffer text = {0};
    int result = types != NULL ? print_choice_sample(sample, types, &text)
                               : QRES_E_MEMORY;

    if (result == QRES_OK) {
        const struct printed_rows rows = {
            {text.data, text.size}, 1, count, QRES_LEVEL_QUICK};

        result = row_time_of_printed(
            &rows, sample->given.count != 0 ? &sample->given : NULL, times,
            &(struct fault){0});
    }
    free(types);
    qres_buffer_free(&text);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* ---- the index of a frame ----------------------------------------------- */

/* `list` is a JSON array in which Python has escaped all but ASCII. */
static bool lists_index_name(const char *list, const char *name) {
    for (const char *item = json_next(list, NULL); item != NULL;
         item = json_next(list, item)) {
        uint8_t text[QRES_NAME_MAX];
        size_t size = 1;

        while (item[0] == '"' && item[size] != '"' && item[size] != '\0') {
            size += item[size] == '\\' && item[size + 1] != '\0' ? 2 : 1;
        }
        if (item[0] == '"' && size <= sizeof text) {
            size = json_token_unescape(
                (struct qres_cell){(const uint8_t *)item + 1, size - 1}, text);
            if (qres_cell_is((struct qres_cell){text, size}, name)) {
                return true;
            }
        }
    }
    return false;
}

/* The note is that of the Python package, or has the metadata of pyarrow. */
int row_time_find_index(const struct batch_schema *schema,
                        struct time_key *index) {
    const char *note = schema->note != NULL ? schema->note : "";
    long long leading =
        json_number(note, "python") != 0 ? json_number(note, "index") : 0;
    struct qres_buffer pandas = {0};
    int result = arrow_origin_get(note, "@pandas", &pandas);
    const char *list = result == QRES_OK && pandas.size != 0
                           ? json_member((char *)pandas.data, "index_columns")
                           : NULL;

    for (uint32_t i = 0; i < schema->count; i++) {
        const struct qres_field *field = &schema->fields[i];

        if (batch_is_time(field->kind) && index->count < TIME_COLUMNS_MAX &&
            (i < leading ||
             (list != NULL && lists_index_name(list, field->name)))) {
            index->columns[index->count++] = i;
        }
    }
    qres_buffer_free(&pandas);
    return result;
}

/* ---- the choice --------------------------------------------------------- */

void row_time_drop_format(struct time_key *key) {
    if (qres_moment_is_extended(key->format)) {
        time_key_loosen(key);
    } else if (key->count < 2 || strncasecmp(key->format, "%Y ", 3) != 0) {
        memset(key->format, 0, sizeof key->format);
    }
}

/*
 * Release 0.5 always used the first timestamp column. It remains the choice if
 * it has the better name, or an equal one and a new value in every row.
 */
static bool keeps_first_column(const struct choice_sample *sample,
                               const struct column_course *first,
                               const struct time_key *found) {
    unsigned name = 0;

    for (uint32_t i = 0; i < found->count; i++) {
        unsigned own =
            time_name_rank(sample->schema->fields[found->columns[i]].name);

        name = own > name ? own : name;
    }
    return first->trend != 0 && first->trend + 1 == sample->rows->count
               ? first->name >= name
               : first->name == 2 && name < 2 && !first->is_date;
}

/*
 * Whether the dates alone serve better than a key that adds a second column.
 * In daily rows, that may be a measured duration, or the time of a rare event.
 */
static bool prefers_dates(const struct choice_sample *sample,
                          const struct column_course *dates,
                          const struct time_key *key) {
    const struct typed_slice *rows = sample->rows;
    const struct batch_type types[] = {
        batch_schema_type(sample->schema, key->columns[0]),
        batch_schema_type(sample->schema, key->columns[1])};
    bool is_daily = dates->trend > 1 && dates->trend + 1 == rows->count;

    for (uint32_t i = 0; is_daily && i < rows->count; i++) {
        const struct qres_cells cells[] = {rows->cells[key->columns[0]],
                                           rows->cells[key->columns[1]]};
        struct qres_moment moment;

        if (typed_cells_time(key->format, types, cells, 2, rows->first + i,
                             &moment) != TIME_KNOWN ||
            qres_moment_is_far(&moment)) {
            return true;
        }
    }
    return is_daily && types[1].logical == QRES_LOGICAL_DURATION;
}

/* Midnight in a named zone is unknown, so its dates cannot get their times. */
static void doubt_local_dates(const struct choice_sample *sample,
                              struct time_columns *times) {
    const struct batch_schema *schema = sample->schema;
    uint32_t date = times->key.columns[0];

    for (uint32_t i = 0; i < schema->count && times->key.count == 1; i++) {
        if (schema->types[i].type == QRES_LOGICAL_CLOCK &&
            batch_is_time(schema->fields[date].kind) &&
            batch_schema_type(schema, date).is_local &&
            find_course(sample, date).trend + 1 < sample->rows->count) {
            times->rival = (struct time_key){{date, i}, 2, ""};
        }
    }
}

int row_time_choose(const struct batch_schema *schema,
                    const struct typed_slice *rows,
                    struct time_columns *times) {
    struct choice_sample sample = {.schema = schema, .rows = rows};
    struct time_key first = typed_first_time(schema);
    struct time_key *key = &times->key;
    struct column_course course;
    uint32_t count = 0;

    memset(times, 0, sizeof *times);
    if (first.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(row_time_find_index(schema, &sample.index));
    for (uint32_t i = 0; i < schema->count; i++) {
        count += batch_is_time(schema->fields[i].kind);
    }
    if (sample.index.count != 0) {
        first.columns[0] = sample.index.columns[0];
        count = sample.index.count;
    }
    course = find_course(&sample, first.columns[0]);
    /* Most tables have one evident timestamp column, and need no sample. */
    if (count > 1 || course.is_date ||
        (course.name < 2 && course.trend * course.trend < rows->count)) {
        RETURN_IF_ERROR(guess_from_choice_sample(&sample, times));
    }
    if (key->count == 0 ||
        qres_moment_parts(key->format) == QRES_MOMENT_CLOCK ||
        (sample.index.count != 0 &&
         !time_key_has(&sample.index, key->columns[0]))) {
        times->rival.count = 0;
        *key = first;
    } else if (key->columns[0] != first.columns[0]
                   ? keeps_first_column(&sample, &course, key)
                   : key->count == 2 && prefers_dates(&sample, &course, key)) {
        times->rival = *key;
        *key = first;
    }
    doubt_local_dates(&sample, times);
    row_time_drop_format(key);
    return QRES_OK;
}

/* ---- the check of the rows ---------------------------------------------- */

static struct qres_cell get_typed_cell(void *context, uint32_t row,
                                       uint32_t column,
                                       char room[TIME_ROOM_SIZE]) {
    const struct choice_sample *sample = context;
    const struct typed_slice *rows = sample->rows;
    struct series_value value;
    struct batch_type type;

    if (row == TIME_NAME_ROW) {
        return qres_cell_of(sample->schema->fields[column].name);
    }
    type = batch_schema_type(sample->schema, column);
    value = batch_value_at(&type, &rows->cells[column], rows->first + row);
    if (value.type == SERIES_NULL || value.type == SERIES_STRING) {
        return value.type == SERIES_NULL ? qres_cell_of("") : value.text;
    }
    return (struct qres_cell){(const uint8_t *)room,
                              batch_text_write(&type, &value, 0, room)};
}

int row_time_complete(const struct batch_schema *schema,
                      const struct typed_slice *rows, struct time_key *key,
                      bool is_given, char warning[TIME_DOUBT_SIZE]) {
    struct choice_sample sample = {
        .schema = schema, .rows = rows, .given = *key};
    const struct time_cells cells = {.get = get_typed_cell,
                                     .context = &sample,
                                     .row_count = rows->count,
                                     .column_count = schema->count,
                                     .now_s = wall_clock_s()};
    struct time_columns times = {.key = *key};
    struct time_verdict verdict;
    struct time_key own;

    if (qres_moment_is_extended(key->format) || !time_check_may_apply(&cells)) {
        return QRES_OK;
    }
    if (key->count == 1 &&
        batch_is_time(schema->fields[key->columns[0]].kind)) {
        strcpy(times.key.format, "%Y-%m-%dT%H:%M:%S");
    } else {
        RETURN_IF_ERROR(guess_from_choice_sample(&sample, &times));
    }
    own = times.key;
    if (time_check_improve(&cells, &times.key, is_given, &verdict) ||
        time_check_pin_hours(&cells, &times.key)) {
        if (times.key.count == 1 &&
            batch_is_time(schema->fields[own.columns[0]].kind)) {
            time_check(&cells, &own, &verdict); /* typed values are not moved */
        } else {
            *key = times.key;
            time_key_loosen(key);
        }
    }
    time_verdict_warning(&verdict, warning);
    return QRES_OK;
}

int row_time_check(const struct batch_schema *schema,
                   const struct typed_slice *rows, const struct time_key *key) {
    const struct choice_sample sample = {
        .schema = schema, .rows = rows, .given = *key};
    struct time_columns times = {0};

    if (rows->count == 0 || typed_is_date_and_clock(schema, key) ||
        (key->count == 1 &&
         batch_is_time(schema->fields[key->columns[0]].kind))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(guess_from_choice_sample(&sample, &times));
    return times.key.count == 0 && times.has_cells ? QRES_E_ARG : QRES_OK;
}
