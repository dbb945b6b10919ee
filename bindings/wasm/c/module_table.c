/*
 * module_table.c: files in memory: text to .qres, and back, and as columns.
 *
 * Bindings: wasm.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "compress_job.h"
#include "files_rows.h"
#include "module.h"
#include "number_table.h"

#define NS_A_MS 1000000
#define US_A_MS 1000

struct qres_error module_error;

int module_fail(const char *name, const struct fault *fault) {
    return files_fail(name, fault, &module_error);
}

EXPORT("allocate") void *module_allocate(size_t size) {
    return malloc(size != 0 ? size : 1);
}

EXPORT("release") void module_release(void *memory) {
    free(memory);
}

EXPORT("error") const char *module_error_text(void) {
    return module_error.text;
}

/* ---- bytes that are handed out ------------------------------------------ */

/* The caller takes the bytes away before the next call. */
static struct qres_buffer module_bytes;

EXPORT("bytes") const uint8_t *module_bytes_at(void) {
    return module_bytes.data;
}

EXPORT("bytes_size") size_t module_bytes_size(void) {
    return module_bytes.size;
}

EXPORT("bytes_free") void module_bytes_free(void) {
    qres_buffer_free(&module_bytes);
}

static int put_bytes(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

/* ---- text to .qres ------------------------------------------------------ */

/*
 * As `qres compress` does it, byte for byte; NULL of level and max_error are
 * its defaults. On success `out` holds the file.
 */
static int pack_memory(const char *name, struct input *in, const char *level,
                       const char *max_error, struct output *out) {
    const struct input_choice choice = {0};
    struct compress_job job = {0};
    struct pack_counts counts;
    struct fault fault = {0};
    int result = QRES_OK;

    job.pack.in = in;
    job.pack.out = out;
    job.pack.format = QRES_FORMAT_NEWEST;
    job.pack.level = QRES_LEVEL_STANDARD;
    job.pack.choice.absolute = max_error;
    if (level != NULL) {
        result = level_choose(level, &job.pack.level, &fault);
    }
    if (result == QRES_OK) {
        result = compress_job_open(&job, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = pack(&job.pack, &counts, &fault);
    }
    compress_job_close(&job);
    return result == QRES_OK ? QRES_OK : module_fail(name, &fault);
}

EXPORT("compress")
int module_compress(const char *name, const uint8_t *text, size_t size,
                    const char *level, const char *max_error) {
    struct input in;
    struct output out;
    int result;

    input_memory(&in, text, size);
    output_memory(&out);
    result = pack_memory(name, &in, level, max_error, &out);
    if (result == QRES_OK) {
        qres_buffer_free(&module_bytes);
        module_bytes = (struct qres_buffer){out.memory, (size_t)out.size,
                                            (size_t)out.size};
        out.memory = NULL;
    }
    output_close(&out);
    return result;
}

/* ---- tables ------------------------------------------------------------- */

EXPORT("close") void module_close(struct module_table *table) {
    if (table != NULL) {
        qres_file_close(table->file);
        free(table->bytes);
        free(table);
    }
}

void module_note_encoding(struct module_table *table,
                          const struct printer *printer) {
    const struct text_converter *converter = &printer->encoding.converter;

    if (converter->is_unsupported) {
        (void)snprintf(table->encoding, sizeof table->encoding, "%s",
                       text_encoding_name(&converter->encoding));
    }
}

static bool is_qres(const uint8_t *bytes, size_t size) {
    return size >= QRES_MAGIC_SIZE && qres_magic_check(bytes) != QRES_E_DATA;
}

/* Text becomes a .qres file, in place of itself. */
static int take_text(struct module_table *table, const char *name) {
    RETURN_IF_ERROR(
        module_compress(name, table->bytes, table->size, NULL, NULL));
    table->text_size = table->size;
    free(table->bytes);
    table->bytes = module_bytes.data;
    table->size = module_bytes.size;
    memset(&module_bytes, 0, sizeof module_bytes);
    return QRES_OK;
}

/* Refuses a damaged or truncated file, without decoding its pages. */
static int check_chunks(const struct module_table *table, const char *name) {
    struct file_reader reader;
    struct file_chunk chunk;
    struct fault fault = {0};
    struct input in;
    int result;

    input_memory(&in, table->bytes, table->size);
    result = file_reader_open(&reader, &in, NULL, &fault);
    for (bool has_more = result == QRES_OK; has_more;) {
        result = file_reader_next(&reader, &chunk, &fault);
        has_more = result == QRES_OK && chunk.view.type != 0;
    }
    if (result == QRES_OK && !reader.is_complete) {
        result = fault_at(&fault, QRES_E_END, reader.offset,
                          "truncated file: missing END chunk");
    }
    file_reader_close(&reader);
    return result == QRES_OK ? QRES_OK : module_fail(name, &fault);
}

EXPORT("open")
struct module_table *module_open(const char *name, uint8_t *bytes, size_t size,
                                 bool is_strict, bool is_partial) {
    struct module_table *table = calloc(1, sizeof *table);
    struct qres_options options = {.only_qres = 1, .partial = is_partial};
    int result = QRES_OK;

    if (table == NULL) {
        free(bytes);
        (void)files_fail_early(NULL, &module_error);
        return NULL;
    }
    table->bytes = bytes;
    table->size = size;
    if (is_strict && !is_partial) {
        result = check_chunks(table, name);
    } else if (!is_strict && !is_qres(bytes, size)) {
        result = take_text(table, name);
    }
    if (result == QRES_OK) {
        options.bytes = table->bytes;
        options.size = table->size;
        result = qres_open(&table->file, name, &options, &module_error);
    }
    if (result == QRES_OK) {
        struct fault fault = {0};

        files_types_keep_timestamps(table->file);
        result = files_know(table->file, &fault);
        (void)files_fail_at(table->file, &fault, &module_error);
        table->info = qres_file_info(table->file);
        table->rows = (size_t)table->info->row_count;
        module_note_encoding(table, &table->file->printer);
    }
    if (result != QRES_OK) {
        module_close(table);
        return NULL;
    }
    return table;
}

/* Leaves out the lines that are not rows. Negative: an error. */
EXPORT("rows") double module_rows(struct module_table *table) {
    const struct qres_selection selection = {.names = files_no_names,
                                             .batch_rows = UINT64_MAX};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int result;

    if (table->is_counted) {
        return (double)table->rows;
    }
    result = qres_file_read(table->file, &selection, &rows, &module_error);
    if (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, &module_error);
    }
    table->rows = result == QRES_OK ? (size_t)batch->row_count : table->rows;
    qres_rows_close(rows);
    return result == QRES_OK ? (double)table->rows : -1;
}

EXPORT("columns") uint32_t module_columns(const struct module_table *table) {
    return (uint32_t)table->info->field_count;
}

EXPORT("size") size_t module_size(const struct module_table *table) {
    return table->size;
}

EXPORT("file") const uint8_t *module_file(const struct module_table *table) {
    return table->bytes;
}

EXPORT("kind")
uint32_t module_kind(const struct module_table *table, uint32_t column) {
    return (uint32_t)table->info->fields[column].kind;
}

/*
 * 0: name, 1: unit, 2: how it is spelled, 3: zone of times, 4: the table's
 * `encoding`; or "".
 */
EXPORT("words")
const char *module_words(const struct module_table *table, uint32_t column,
                         uint32_t what) {
    const struct qres_field *field = &table->info->fields[column];
    const char *const words[] = {field->name, field->unit, field->spelled,
                                 field->zone, table->encoding};

    return what < 5 && words[what] != NULL ? words[what] : "";
}

/* The bytes that the file was made from. */
EXPORT("text") int module_text(struct module_table *table) {
    int result;

    qres_buffer_free(&module_bytes);
    result = qres_file_export(table->file, NULL, QRES_ORIGINAL, put_bytes,
                              &module_bytes, &module_error);
    if (result == QRES_OK) {
        table->text_size = module_bytes.size;
    }
    return result;
}

static int count_bytes(void *context, const void *bytes, size_t size) {
    uint64_t *sum = context;

    (void)bytes;
    *sum += size;
    return 0;
}

/* Of that text; negative: an error. */
EXPORT("text_size") double module_text_size(struct module_table *table) {
    uint64_t size = 0;

    if (table->text_size == 0) {
        if (qres_file_export(table->file, NULL, QRES_ORIGINAL, count_bytes,
                             &size, &module_error) != QRES_OK) {
            return -1;
        }
        table->text_size = size;
    }
    return (double)table->text_size;
}

/* ---- columns ------------------------------------------------------------ */

/* int64 since 1970 as milliseconds. */
static void put_times(double *out, const int64_t *times, size_t count,
                      uint64_t kind) {
    for (size_t i = 0; i < count; i++) {
        out[i] = times[i] == INT64_MIN ? (double)NAN
                 : kind == QRES_TIME   ? (double)times[i] / NS_A_MS
                                       : (double)times[i] / US_A_MS;
    }
}

static int read_numbers(struct module_table *table, uint32_t column,
                        double *values) {
    uint64_t kind = table->info->fields[column].kind;
    const char *names[] = {table->info->fields[column].name, NULL};
    struct qres_selection selection = {.names = names, .as = QRES_AS_F64};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    size_t done = 0;
    int result;

    selection.as = batch_is_time(kind) ? QRES_AS_IS : QRES_AS_F64;
    result = qres_file_read(table->file, &selection, &rows, &module_error);
    while (result == QRES_OK) {
        size_t count;

        result = qres_rows_next(rows, &batch, &module_error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        count = (size_t)batch->row_count;
        QRES_ASSERT(count <= table->rows - done);
        if (batch_is_time(kind)) {
            put_times(values + done, batch->cells[0].values, count, kind);
        } else {
            memcpy(values + done, batch->cells[0].values,
                   count * sizeof *values);
        }
        done += count;
    }
    qres_rows_close(rows);
    table->is_counted |= result == QRES_OK && done == table->rows;
    for (; done < table->rows; done++) {
        values[done] = (double)NAN;
    }
    return result;
}

/* The columns that form the time of a row, one by one, and then -1. */
EXPORT("time_column")
int module_time_column(const struct module_table *table, uint32_t index) {
    struct number_table numbers = {.file = table->file};

    return number_table_describe(&numbers, TIMES_OPTIONAL,
                                 &(struct fault){0}) == QRES_OK &&
                   index < numbers.key.count
               ? (int)numbers.key.columns[index]
               : -1;
}

/* [rows] milliseconds, to be released. NULL: see error. */
EXPORT("times") void *module_times(const struct module_table *table) {
    int64_t *times = malloc(table->rows * sizeof *times + 1);

    if (times == NULL) {
        (void)files_fail_early(NULL, &module_error);
        return NULL;
    }
    if (number_table_row_times(table->file, times, table->rows,
                               &module_error) != QRES_OK) {
        free(times);
        return NULL;
    }
    for (size_t i = 0; i < table->rows; i++) {
        double time_ms;

        put_times(&time_ms, &times[i], 1, QRES_TIME);
        memcpy(&times[i], &time_ms, sizeof time_ms);
    }
    return times;
}

EXPORT("numbers")
double *module_numbers(struct module_table *table, uint32_t column) {
    double *values = malloc(table->rows * sizeof *values + 1);

    if (values == NULL) {
        (void)files_fail_early(NULL, &module_error);
    } else if (read_numbers(table, column, values) != QRES_OK) {
        free(values);
        values = NULL;
    }
    return values;
}
