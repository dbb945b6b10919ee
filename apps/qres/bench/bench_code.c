/*
 * bench_code.c: codes a set as compress would, and measures.
 *
 * Program: qres.
 */
#include <stdlib.h>
#include <string.h>

#include "bench.h"
#include "compress_job.h"
#include "file_reader.h"
#include "program_benchmark.h"
#include "unpacker.h"

const struct bench_level bench_levels[] = {
    {QRES_LEVEL_FAST, "qres level 0", "qres fast"},
    {QRES_LEVEL_EDGE, "qres level 1", "qres edge"},
    {QRES_LEVEL_BEST, "qres level 2", "qres best"},
    {QRES_LEVEL_ARCHIVE, "qres level 3", "qres archive"},
    {QRES_LEVEL_QUICK, "qres level 4", "qres quick"},
    {QRES_LEVEL_STANDARD, "qres level 5", "qres standard"},
};
const size_t bench_level_count = sizeof bench_levels / sizeof bench_levels[0];
_Static_assert(sizeof bench_levels / sizeof *bench_levels <= BENCH_LEVELS_MAX,
               "results have room for each level");

void figures_add(struct figures *sum, const struct figures *more) {
    sum->raw += more->raw;
    sum->coded += more->coded;
    sum->encode_s += more->encode_s;
    sum->decode_s += more->decode_s;
}

double figures_ratio(const struct figures *figures) {
    return figures->coded != 0 ? (double)figures->raw / (double)figures->coded
                               : 0;
}

static double rate(uint64_t bytes, double seconds) {
    return seconds > 0 ? (double)bytes / 1e6 / seconds : 0;
}

double figures_encode_rate(const struct figures *figures) {
    return rate(figures->raw, figures->encode_s);
}

double figures_decode_rate(const struct figures *figures) {
    return rate(figures->raw, figures->decode_s);
}

struct table {
    const uint8_t *samples;
    size_t size;
    uint32_t channels;
    enum qres_type type;
    bool is_text;
};

static int encode(const struct table *table, const struct bench_coder *coder,
                  struct output *out, struct fault *fault) {
    const struct input_choice choice = {
        .type = table->is_text ? 0 : (uint32_t)table->type + 1,
        .channels = table->is_text ? 0 : table->channels};
    struct compress_job job = {0};
    struct pack_counts counts;
    struct input in;
    int result;

    input_memory(&in, table->samples, table->size);
    job.pack.in = &in;
    job.pack.out = out;
    job.pack.level = coder->level;
    job.pack.format = QRES_FORMAT_NEWEST; /* as qres compress */
    job.pack.no_cross = coder->no_cross;
    job.pack.group = coder->group;
    job.pack.no_check = true;
    result = compress_job_open(&job, &choice, fault);
    if (result == QRES_OK) {
        result = pack(&job.pack, &counts, fault);
    }
    compress_job_close(&job);
    return result;
}

static int decode_text(const struct output *file, struct output *out,
                       struct fault *fault) {
    struct unpack_counts counts;
    struct input in;
    struct unpack_job job = {.in = &in, .out = out, .wanted = SOURCE_COUNT};

    input_memory(&in, file->memory, (size_t)file->size);
    out->size = 0;
    return unpack(&job, &counts, fault);
}

/* The groups of a file to arrays, which have room for `rows`. */
/* NOLINTNEXTLINE(readability-non-const-parameter): written through samples */
static int read_groups(struct file_reader *reader, size_t rows, uint8_t *arrays,
                       struct fault *fault) {
    struct file_samples samples = {.bytes = arrays, .array_rows = rows};
    struct file_chunk chunk;
    struct file_group group;
    int result = file_reader_next(reader, &chunk, fault);

    samples.cells = malloc(QRES_ROWS_MAX * sizeof *samples.cells);
    if (samples.cells == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    while (result == QRES_OK && chunk.view.type != 0) {
        if (chunk.view.type == QRES_CHUNK_GROUP) {
            result = file_reader_group(reader, &chunk, &group, fault);
            if (result == QRES_OK &&
                group.view.row_count > rows - samples.first_row) {
                result =
                    fault_set(fault, QRES_E_STATE,
                              "round trip failed: too many rows were decoded");
            }
            if (result == QRES_OK) {
                result = file_reader_columns(reader, &group, &samples, fault);
                samples.first_row += group.view.row_count;
            }
        }
        if (result == QRES_OK) {
            result = file_reader_next(reader, &chunk, fault);
        }
    }
    free(samples.cells);
    return result == QRES_OK && samples.first_row != rows
               ? fault_set(fault, QRES_E_STATE,
                           "round trip failed: too few rows were decoded")
               : result;
}

static size_t rows_of(const struct table *table) {
    return table->size / (table->channels * qres_type_width(table->type));
}

/* Peers fill an array for each column, so ours are filled as well. */
static int decode_columns(const struct table *table, const struct output *file,
                          struct output *out, struct fault *fault) {
    struct file_reader reader;
    struct input in;
    uint8_t *arrays;
    int result;

    out->size = 0;
    arrays = output_room(out, table->size);
    if (arrays == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    out->size = table->size;
    input_memory(&in, file->memory, (size_t)file->size);
    result = file_reader_open(&reader, &in, NULL, fault);
    if (result == QRES_OK) {
        result = read_groups(&reader, rows_of(table), arrays, fault);
    }
    file_reader_close(&reader);
    return result;
}

static bool is_same(const struct table *table, const struct output *decoded) {
    size_t width = qres_type_width(table->type);
    const uint8_t *sample = table->samples;
    size_t rows;

    if (decoded->size != table->size || table->size == 0) {
        return decoded->size == table->size;
    }
    if (table->is_text) {
        return memcmp(decoded->memory, table->samples, table->size) == 0;
    }
    rows = rows_of(table);
    for (size_t row = 0; row < rows; row++) {
        for (size_t i = 0; i < table->channels; i++, sample += width) {
            if (memcmp(decoded->memory + (i * rows + row) * width, sample,
                       width) != 0) {
                return false;
            }
        }
    }
    return true;
}

/* Runs write to the same memory again, as those of the peers do. */
struct run {
    const struct table *table;
    const struct bench_coder *coder;
    struct output *file;
    struct output decoded;
    struct fault *fault;
};

static int encode_once(void *context) {
    struct run *run = context;

    run->file->size = 0;
    return encode(run->table, run->coder, run->file, run->fault);
}

static int decode_once(void *context) {
    struct run *run = context;

    return run->table->is_text
               ? decode_text(run->file, &run->decoded, run->fault)
               : decode_columns(run->table, run->file, &run->decoded,
                                run->fault);
}

/* `file` stays open for the caller. */
static int measure(const struct table *table, const struct bench_coder *coder,
                   struct figures *figures, struct output *file,
                   struct fault *fault) {
    struct run run = {table, coder, file, {0}, fault};
    int result;

    output_memory(file);
    output_memory(&run.decoded);
    result = bench_time(encode_once, &run, 1, BENCH_BUDGET, &figures->encode_s);
    if (result == QRES_OK) {
        result = bench_time(decode_once, &run, BENCH_DECODE_LEAST, BENCH_BUDGET,
                            &figures->decode_s);
    }
    figures->raw = table->size;
    figures->coded = file->size;
    if (result == QRES_OK && !is_same(table, &run.decoded)) {
        result = fault_set(
            fault, QRES_E_STATE,
            "round trip failed: the decoded bytes differ from the input");
    }
    output_close(&run.decoded);
    return result;
}

static struct table whole(const struct sample_set *set) {
    struct table table = {set->samples, 0, set->series_count, set->type,
                          set->is_text};

    table.size =
        (size_t)set->rows * set->series_count * qres_type_width(set->type);
    return table;
}

int bench_code(const struct sample_set *set, const struct bench_coder *coder,
               struct figures *figures, struct fault *fault) {
    struct table table = whole(set);
    struct output file;
    int result = measure(&table, coder, figures, &file, fault);

    output_close(&file);
    return result;
}

/* Sums the pages of each column. */
static int sum_pages(struct sample_set *set, const struct output *file,
                     struct fault *fault) {
    struct file_reader reader;
    struct file_chunk chunk;
    struct input in;
    int result;

    input_memory(&in, file->memory, (size_t)file->size);
    result = file_reader_open(&reader, &in, NULL, fault);
    while (result == QRES_OK) {
        struct file_group group;

        result = file_reader_next(&reader, &chunk, fault);
        if (result != QRES_OK || chunk.view.type == 0) {
            break;
        }
        if (chunk.view.type != QRES_CHUNK_GROUP) {
            continue;
        }
        result = file_reader_group(&reader, &chunk, &group, fault);
        for (uint32_t i = 0; result == QRES_OK && i < set->series_count; i++) {
            struct file_page page;

            file_group_page(&group, &page);
            set->series[i].page_bytes += page.size;
        }
    }
    file_reader_close(&reader);
    return result;
}

int bench_code_series(struct sample_set *set, const struct bench_coder *coder,
                      struct fault *fault) {
    size_t width = qres_type_width(set->type);
    struct table table = whole(set);
    struct output file;
    uint8_t *column;
    int result;

    output_memory(&file);
    result = encode(&table, coder, &file, fault);
    if (result == QRES_OK) {
        result = sum_pages(set, &file, fault);
    }
    output_close(&file);
    table.size = (size_t)set->rows * width;
    table.channels = 1;
    column = malloc(table.size + 1);
    if (column == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    table.samples = column;
    for (uint32_t i = 0; result == QRES_OK && i < set->series_count; i++) {
        for (uint64_t row = 0; row < set->rows; row++) {
            memcpy(column + row * width,
                   set->samples + (row * set->series_count + i) * width, width);
        }
        result = measure(&table, coder, &set->series[i].alone, &file, fault);
        output_close(&file);
    }
    free(column);
    return result;
}
