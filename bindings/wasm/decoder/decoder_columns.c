/*
 * decoder_columns.c: columns of a .qres file as numbers or texts, and the text
 * that a table was made from.
 *
 * Bindings: wasm, decoder. A value is that of the whole module, bit for bit, or
 * there is an error.
 */
#include <stdlib.h>
#include <string.h>

#include "decoder_kinds.h"
#include "decoder_typed.h"
#include "decoder_zone.h"
#include "number_format.h"
#include "number_text.h"
#include "source_format.h"

#define EXPORT(name) __attribute__((export_name(name)))
#define NS_A_MS      1000000
#define NS_A_SECOND  INT64_C(1000000000)
#define USE_WHOLE    "use the full module, qres.wasm"

/* What a walk over all chunks brings. */
enum reading {
    READ_KINDS, /* what the columns are */
    READ_NUMBERS,
    READ_TEXTS, /* the cells of a column */
    READ_FILE   /* the text of all */
};

struct decoded {
    struct input in;
    struct file_reader reader;
    struct source_format source;
    struct table_restorer table; /* SOURCE_CSV */
    struct decoder_typed typed;  /* SOURCE_TYPED */
    uint32_t columns;
    uint32_t rows;
    struct decoder_kinds kinds; /* of a table */
    enum reading reading;
    uint32_t done;                   /* rows, while the file is walked */
    struct qres_table_decoder *text; /* of a table that is read; or NULL */
    double *values;                  /* READ_NUMBERS: [rows] */
    int64_t *samples;                /* [rows of a group] without a table */
    bool *wanted;                    /* [columns] */
};

static struct fault fault;

EXPORT("allocate") void *decoder_allocate(size_t size) {
    return malloc(size);
}
EXPORT("release") void decoder_release(void *memory) {
    free(memory);
}
EXPORT("error") const char *decoder_error(void) {
    return fault.reason[0] != '\0' ? fault.reason
                                   : qres_result_text(fault.result);
}

/* ---- texts -------------------------------------------------------------- */

/* What was read last, and where each of its cells ends. */
static struct qres_buffer bytes;
static struct u32_array ends;

EXPORT("bytes") const uint8_t *decoder_bytes(void) {
    return bytes.data;
}
EXPORT("bytes_size") size_t decoder_bytes_size(void) {
    return bytes.size;
}
EXPORT("ends") const uint32_t *decoder_ends(void) {
    return ends.items;
}
EXPORT("bytes_free") void decoder_bytes_free(void) {
    qres_buffer_free(&bytes);
    ARRAY_FREE(&ends);
}

static int put_bytes(void *context, const uint8_t *text, size_t size) {
    (void)context;
    return qres_buffer_put(&bytes, text, size);
}

static int put_cell(struct qres_cell cell) {
    int result = put_bytes(NULL, cell.text, cell.size);
    uint32_t end = (uint32_t)bytes.size;

    return result == QRES_OK ? ARRAY_PUSH(&ends, end) : result;
}

/* ---- schemas ------------------------------------------------------------ */

static int take_cell(void *context, uint32_t row, uint32_t column,
                     struct qres_cell cell);

static bool is_typed(const struct decoded *file) {
    return file->source.kind == SOURCE_TYPED;
}

static int open_text(struct decoded *file) {
    int result = qres_table_decoder_open(&file->text, &file->table.dialect,
                                         put_bytes, file);

    if (result == QRES_OK && file->reading != READ_FILE) {
        qres_table_decoder_tell(file->text, file->wanted, take_cell);
    }
    return result;
}

static int take_schema(struct decoded *file) {
    const struct qres_schema *schema = &file->reader.schema;
    bool was_typed = is_typed(file);
    int result = source_format_read(schema, &file->source, &fault);

    if (result == QRES_OK && file->wanted != NULL &&
        is_typed(file) != was_typed) {
        return QRES_E_DATA;
    }
    if (result == QRES_OK && file->source.kind == SOURCE_CSV) {
        result = table_restorer_schema(&file->table, &file->reader, &fault);
    }
    if (result == QRES_OK && is_typed(file)) {
        result = decoder_typed_schema(&file->typed, &file->reader, &fault);
    }
    if (result == QRES_OK && is_typed(file) && file->reading == READ_FILE &&
        bytes.size == 0) {
        result = decoder_typed_header(&file->typed, &bytes);
    }
    if (result == QRES_OK && file->wanted == NULL) {
        file->columns = schema->column_count;
        file->columns -= /* side data */
            file->source.kind == SOURCE_CSV || is_typed(file);
        file->wanted = calloc(file->columns + 1, sizeof *file->wanted);
        file->columns -= source_has_layouts(&file->source);
        if (file->wanted == NULL) {
            result = QRES_E_MEMORY;
        }
    }
    return result == QRES_OK && file->source.kind == SOURCE_CSV &&
                   file->reading != READ_KINDS && file->text == NULL
               ? open_text(file)
               : result;
}

/* ---- values ------------------------------------------------------------- */

static double missing(void) {
    return __builtin_nan("");
}

/* The number that a text says. */
static double read_text(const struct qres_meaning *meaning,
                        struct qres_cell cell) {
    char number[QRES_SHAPE_CELL_MAX];

    return cell.size != 0 && qres_meaning_number(meaning, cell, number)
               ? strtod(number, NULL)
               : missing();
}

/* Nanoseconds end in 1677 and 2262. */
static bool read_time(const struct qres_shape *shape, uint64_t cell,
                      double *value) {
    int64_t offset_s;
    int64_t time;

    if (!decoder_zone_read(&shape->suffix, &offset_s) ||
        !qres_shape_time(shape, cell, &time)) {
        return false;
    }
    *value = (double)(time - offset_s * NS_A_SECOND) / NS_A_MS;
    return true;
}

/* A time whose text stands apart, as 13:00+02:00 after 13:00+01:00. */
static bool read_time_text(const struct qres_shape *others,
                           struct qres_cell cell, double *value) {
    struct qres_shape shape = *others;
    int64_t time = (int64_t)*value;

    shape.unit = 1;
    shape.phase = 0;
    if (shape.kind == QRES_SHAPE_EPOCH) {
        /* Its number is in *value. */
        return *value == (double)time && shape.scale == 0 &&
               read_time(&shape, (uint64_t)time, value);
    }
    cell = qres_number_text_bare(cell);
    if (!qres_timestamp_guess(&shape, cell, others->layout.order) ||
        shape.layout.order != others->layout.order) {
        return false;
    }
    cell.size -= shape.suffix.size;
    return qres_timestamp_read(&shape, cell, &time) == QRES_OK &&
           read_time(&shape, (uint64_t)time, value);
}

static int take_text(const struct qres_meaning *meaning,
                     const struct qres_shape *shape, struct qres_cell cell,
                     double *value) {
    *value = read_text(meaning, cell);
    return meaning->kind != QRES_MEANING_TIME ||
                   qres_meaning_is_null(meaning, cell) ||
                   read_time_text(shape, cell, value)
               ? QRES_OK
               : fault_set(&fault, QRES_E_RANGE,
                           "the column mixes timestamp formats; " USE_WHOLE);
}

/* Whether a number of the shape is the one that its text says. */
static bool is_plain(const struct qres_meaning *meaning,
                     const struct qres_shape *shape) {
    bool is_whole = shape->scale == 0 && shape->least == 0;

    /* 20,058 may be coded as thousands and mean 20.058. */
    return shape->dress.mark == 0 &&
           (shape->kind == QRES_SHAPE_SHORTEST64 ||
            shape->kind == QRES_SHAPE_WIDENED ||
            (shape->kind == QRES_SHAPE_DECIMAL && is_whole) ||
            (shape->kind == QRES_SHAPE_DECIMAL &&
             shape->comma == meaning->comma));
}

/* The value of a stored number, if its text need not be asked. */
static bool take_number(const struct qres_meaning *meaning,
                        const struct qres_shape *shape, int64_t cell,
                        double *value) {
    return meaning->kind == QRES_MEANING_TIME
               ? read_time(shape, (uint64_t)cell, value)
               : !shape->nudged && is_plain(meaning, shape) &&
                     qres_shape_value(shape, (uint64_t)cell, value) &&
                     *value - *value == 0;
}

/* A group without its texts, which is much faster; false: they are needed. */
static bool take_numbers(const struct qres_meaning *meaning,
                         const struct qres_table_group *group,
                         const struct qres_table_column *column,
                         double *values) {
    const struct qres_shape *shape = &column->shape;
    int64_t none = qres_type_missing((enum qres_type)shape->type);
    struct qres_cell gap = {shape->missing.text, shape->missing.size};
    bool is_done = group->odd.size == 0 && column->escapes.size == 0 &&
                   shape->kind < QRES_SHAPE_WORDS;

    for (uint32_t row = 0; row < group->rows && is_done; row++, values++) {
        is_done = column->cells[row] == none
                      ? shape->absent &&
                            take_text(meaning, shape, gap, values) == QRES_OK
                      : take_number(meaning, shape, column->cells[row], values);
    }
    return is_done;
}

/* Whether a malformed row may be a complete JSON object. */
static bool ends_as_object(struct qres_cell row) {
    while (row.size != 0 && row.text[row.size - 1] <= ',') {
        row.size--;
    }
    return row.size != 0 && row.text[row.size - 1] == '}';
}

/* Of the column that is read; a line that is no row has none. */
static int take_cell(void *context, uint32_t row, uint32_t column,
                     struct qres_cell cell) {
    struct decoded *file = context;

    (void)row;
    if (column == QRES_TABLE_ODD) {
        return file->table.dialect.json_depth != 0 && ends_as_object(cell)
                   ? fault_set(&fault, QRES_E_RANGE,
                               "the JSON objects are irregular; " USE_WHOLE)
                   : QRES_OK;
    }
    file->done++;
    if (file->reading == READ_NUMBERS) {
        return take_text(file_meanings_of(&file->kinds.meanings, column),
                         &file->table.group.column[column].shape, cell,
                         &file->values[file->done - 1]);
    }
    return put_cell(cell);
}

static int take_rows(struct decoded *file, const struct file_chunk *chunk,
                     uint32_t column) {
    const struct qres_table_group *group = &file->table.group;
    int result = table_restorer_group(
        &file->table, &file->reader, chunk,
        file->reading == READ_FILE ? NULL : file->wanted, &fault);

    if (result == QRES_OK && file->reading == READ_NUMBERS &&
        take_numbers(file_meanings_of(&file->kinds.meanings, column), group,
                     &group->column[column], file->values + file->done)) {
        file->done += group->rows;
        return QRES_OK;
    }
    if (result != QRES_OK) {
        return result;
    }
    memset(&fault, 0, sizeof fault); /* texts tell what numbers could not */
    return table_restorer_write(&file->table, file->text, chunk, &fault);
}

/* Of samples only floats may be missing, and infinite. */
static double sample_value(enum qres_type type, int64_t cell) {
    const struct qres_shape shape = {.type = (uint8_t)type};
    double value = missing();

    if (type == QRES_TYPE_U64) {
        return (double)(uint64_t)cell;
    }
    return type != QRES_TYPE_F32 && type != QRES_TYPE_F64     ? (double)cell
           : qres_shape_value(&shape, (uint64_t)cell, &value) ? value
                                                              : missing();
}

static int take_samples(struct decoded *file, const struct file_group *group,
                        uint32_t column) {
    enum qres_type type =
        (enum qres_type)file->reader.schema.columns[column].type;
    struct file_group pages = *group;
    struct file_page page;
    int result;

    free(file->samples);
    file->samples = malloc(group->view.row_count * sizeof *file->samples);
    if (file->samples == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i <= column; i++) {
        file_group_page(&pages, &page);
    }
    result = file_reader_decode(&file->reader, &pages, column, &page,
                                file->samples, &fault);
    for (uint32_t i = 0; i < group->view.row_count && result == QRES_OK; i++) {
        file->values[file->done++] = sample_value(type, file->samples[i]);
    }
    return result;
}

static int take_typed(struct decoded *file, const struct file_chunk *chunk,
                      uint32_t column) {
    struct decoder_typed *typed = &file->typed;
    bool is_csv = file->reading == READ_FILE;
    int result = decoder_typed_group(typed, &file->reader, chunk,
                                     is_csv ? NULL : file->wanted, &fault);

    if (result == QRES_OK && is_csv) {
        return decoder_typed_rows(typed, &bytes);
    }
    for (uint32_t row = 0; row < typed->table.rows && result == QRES_OK;
         row++, file->done++) {
        char room[BATCH_TEXT_SIZE];

        if (file->reading == READ_NUMBERS) {
            file->values[file->done] = decoder_typed_number(typed, column, row);
        } else {
            result = put_cell(decoder_typed_text(typed, column, row, room));
        }
    }
    return result;
}

/* ---- the file ----------------------------------------------------------- */

static int take_group(struct decoded *file, const struct file_chunk *chunk,
                      uint32_t column) {
    struct file_group group;
    int result = file_reader_group(&file->reader, chunk, &group, &fault);

    if (result == QRES_OK && file->reading == READ_KINDS) {
        file->done += group.view.row_count;
        decoder_typed_note_kinds(&file->typed);
        return decoder_kinds_take(&file->kinds, &file->reader, chunk, &fault);
    }
    return result != QRES_OK ? result
           : is_typed(file)  ? take_typed(file, chunk, column)
           : file->source.kind == SOURCE_CSV
               ? take_rows(file, chunk, column)
               : take_samples(file, &group, column);
}

static int take_chunk(struct decoded *file, const struct file_chunk *chunk,
                      uint32_t column) {
    int result = QRES_OK;

    if (chunk->view.type == QRES_CHUNK_GROUP) {
        return take_group(file, chunk, column);
    }
    if (chunk->view.type == QRES_CHUNK_SCHEMA) {
        result = take_schema(file);
    }
    return result == QRES_OK && file->reading == READ_KINDS
               ? decoder_kinds_take(&file->kinds, &file->reader, chunk, &fault)
               : result;
}

/* All chunks. */
static int walk(struct decoded *file, enum reading reading, uint32_t column) {
    struct file_chunk chunk = {0};
    int result;

    memset(&fault, 0, sizeof fault);
    decoder_bytes_free();
    file_reader_close(&file->reader);
    input_seek(&file->in, 0);
    file->reading = reading;
    file->done = 0;
    result = file_reader_open(&file->reader, &file->in, NULL, &fault);
    while (result == QRES_OK) {
        result = file_reader_next(&file->reader, &chunk, &fault);
        if (result != QRES_OK || chunk.view.type == 0) {
            break;
        }
        result = take_chunk(file, &chunk, column);
    }
    if (result == QRES_OK && !file->reader.is_complete) {
        result =
            fault_set(&fault, QRES_E_END, "truncated file: missing END chunk");
    }
    if (result == QRES_OK && file->text != NULL) {
        result = qres_table_decoder_finish(file->text); /* a head alone */
    }
    qres_table_decoder_close(file->text);
    file->text = NULL;
    return fault_code(&fault, result);
}

EXPORT("close") void decoder_close(struct decoded *file) {
    file_reader_close(&file->reader);
    table_restorer_close(&file->table);
    free((void *)file->in.memory);
    decoder_typed_close(&file->typed);
    decoder_kinds_close(&file->kinds);
    free(file->wanted);
    free(file->samples);
    free(file);
}

/* `bytes` are taken over; NULL: see error. */
EXPORT("open") struct decoded *decoder_open(uint8_t *bytes, size_t size) {
    struct decoded *file = calloc(1, sizeof *file);

    if (file == NULL) {
        free(bytes);
        fault = (struct fault){.result = QRES_E_MEMORY};
        return NULL;
    }
    input_memory(&file->in, bytes, size);
    if (walk(file, READ_KINDS, 0) != QRES_OK) {
        decoder_close(file);
        return NULL;
    }
    decoder_kinds_decide(&file->kinds);
    file->rows = file->done;
    return file;
}

EXPORT("rows") uint32_t decoder_rows(const struct decoded *file) {
    return file->rows;
}
EXPORT("columns") uint32_t decoder_columns(const struct decoded *file) {
    return file->columns;
}
EXPORT("kind")
uint32_t decoder_kind(const struct decoded *file, uint32_t column) {
    if (is_typed(file)) {
        uint8_t kind = file->typed.kinds[column];

        return kind == QRES_TEXT     ? KIND_OTHER
               : batch_is_time(kind) ? KIND_TIME
                                     : KIND_NUMBER;
    }
    return file->source.kind == SOURCE_CSV ? file->kinds.of[column]
           : file->reader.schema.columns[column].type == QRES_TYPE_BYTES
               ? KIND_OTHER
               : KIND_NUMBER;
}

EXPORT("time_column") int decoder_time_column(const struct decoded *file) {
    return file->kinds.time_column;
}

/* The logical type plus 16 times the time unit; -1 if the table is untyped. */
EXPORT("logical")
int decoder_logical(const struct decoded *file, uint32_t column) {
    const struct qres_logical *types = file->typed.table.schema.types;

    return is_typed(file)
               ? (int)(types[column].type | types[column].time_unit << 4)
               : -1;
}

/* As a header spells it, but a doubled quote is one. */
EXPORT("name")
const char *decoder_name(const struct decoded *file, uint32_t column) {
    static char name[COLUMN_NAME_SIZE];
    size_t size = 0;

    if (is_typed(file)) {
        return file->typed.table.schema.fields[column].name;
    }
    (void)column_name(&file->reader.schema, column, name);
    for (const char *at = name; *at != '\0'; at++) {
        name[size++] = *at;
        at += at[0] == '"' && at[1] == '"';
    }
    name[size] = '\0';
    return name;
}

/* Lines of JSON are kept in another spelling. */
static int refuse_array(void) {
    memset(&fault, 0, sizeof fault);
    return fault_set(&fault, QRES_E_ARG,
                     "cannot restore a file created from an array or JSON "
                     "Lines; " USE_WHOLE);
}

static int read_column(struct decoded *file, enum reading reading,
                       uint32_t column) {
    int result;

    file->wanted[column] = true;
    result = walk(file, reading, column);
    file->wanted[column] = false;
    return result;
}

/* [rows], to be released; NaN where nothing is. NULL: see error. */
EXPORT("numbers")
double *decoder_numbers(struct decoded *file, uint32_t column) {
    double *values = malloc(file->rows * sizeof *values + 1);
    int result = QRES_E_MEMORY;

    memset(&fault, 0, sizeof fault);
    if (decoder_kind(file, column) == KIND_OTHER) {
        result = fault_set(&fault, QRES_E_ARG,
                           "the column contains text or an unsupported "
                           "timestamp format; " USE_WHOLE);
    } else if (values != NULL) {
        file->values = values;
        result = read_column(file, READ_NUMBERS, column);
    } else {
        fault.result = result;
    }
    if (result != QRES_OK) {
        free(values);
        return NULL;
    }
    for (; file->done < file->rows; file->done++) {
        values[file->done] = missing();
    }
    return values;
}

/* The cells of a column, into bytes and ends; how many, or below 0. */
EXPORT("texts") int decoder_texts(struct decoded *file, uint32_t column) {
    int result = file->source.kind == SOURCE_CSV || is_typed(file)
                     ? read_column(file, READ_TEXTS, column)
                     : refuse_array();

    return result == QRES_OK ? (int)file->done : result;
}

/* The text that the file was made from, into bytes. */
EXPORT("text") int decoder_text(struct decoded *file) {
    return is_typed(file) || (file->source.kind == SOURCE_CSV &&
                              file->source.rewrite == NULL)
               ? walk(file, READ_FILE, 0)
               : refuse_array();
}
