/*
 * dataset_contents.c: examines the entries of a listing that are not read.
 *
 * Module: file/dataset. Spec: spec/inference.md 9. A name cannot show whether a
 * file is a copy of another one, or whether it holds rows.
 */
#include <string.h>

#include "dataset_sources.h"
#include "file_dataset_private.h"
#include "number_text.h"
#include "output_name.h"
#include "state_file.h"

#define SAMPLE_SIZE 16384

static struct qres_options options_of(struct qres_input input,
                                      const char *prior) {
    return (struct qres_options){.bytes = input.bytes,
                                 .size = input.size,
                                 .read = input.read,
                                 .context = input.context,
                                 .prior = prior};
}

/* Opens only the member `in`. Close the result in any case. */
static struct qres_file *open_bytes(struct qres_input input,
                                    struct fault *fault) {
    const struct qres_options options = options_of(input, NULL);

    return files_begin(input.path, &options, fault);
}

/* NULL if it is unreadable. */
static struct qres_file *open_table(struct qres_input input,
                                    const char *prior) {
    const struct qres_options options = options_of(input, prior);
    struct qres_file *file = NULL;

    (void)qres_open(&file, input.path, &options, NULL);
    return file;
}

/* ---- copies ------------------------------------------------------------- */

struct text_comparison {
    struct input *text;
    struct fault fault;
    bool differs;
};

/* Stops at the first difference, and at the end of the text. */
static int compare_restored(void *context, const void *bytes, size_t size) {
    struct text_comparison *comparison = context;
    uint8_t own[SAMPLE_SIZE];

    for (size_t at = 0; at < size; at += sizeof own) {
        size_t wanted = size - at < sizeof own ? size - at : sizeof own;
        size_t got = 0;

        comparison->differs =
            input_read(comparison->text, own, wanted, &got,
                       &comparison->fault) != QRES_OK ||
            memcmp(own, (const uint8_t *)bytes + at, got) != 0;
        if (comparison->differs || got < wanted) {
            return 1;
        }
    }
    return 0;
}

static enum dataset_match match_bytes(const struct qres_file *file,
                                      struct qres_input source) {
    struct text_comparison comparison = {0};
    struct fault *fault = &comparison.fault;
    struct qres_file *text = open_bytes(source, fault);
    enum dataset_match match = DATASET_DIFFERENT;

    if (fault->result == QRES_OK && input_unpack(&text->in, fault) == QRES_OK) {
        bool is_whole;
        uint8_t next;
        size_t got;

        comparison.text = &text->in;
        is_whole = qres_file_export(file, NULL, QRES_ORIGINAL, compare_restored,
                                    &comparison, NULL) == QRES_OK;
        if (!comparison.differs &&
            input_read(&text->in, &next, 1, &got, fault) == QRES_OK) {
            match = !is_whole  ? (got == 0 ? DATASET_PREFIX : DATASET_DIFFERENT)
                    : got == 0 ? DATASET_IDENTICAL
                               : DATASET_CONTINUED;
        }
    }
    qres_file_close(text);
    return match;
}

enum dataset_match dataset_match_source(const char *compressed,
                                        const char *source, const char *prior) {
    const struct qres_options options = {.prior = prior, .only_qres = 1};
    enum dataset_match match = DATASET_DIFFERENT;
    struct qres_file *file = NULL;

    if (qres_open(&file, compressed, &options, NULL) == QRES_OK) {
        match = match_bytes(file, (struct qres_input){.path = source});
    }
    qres_file_close(file);
    return match;
}

bool dataset_is_lossy(const struct qres_file *file) {
    uint64_t count = qres_file_info(file)->field_count;
    double bounds[QRES_COLUMNS_MAX] = {0};
    bool is_lossy = false;

    (void)files_read_bounds(file, bounds, NULL);
    for (uint64_t i = 0; i < count; i++) {
        is_lossy |= bounds[i] > 0;
    }
    return is_lossy;
}

static int compare_file_times(struct platform_time a, struct platform_time b) {
    return a.seconds != b.seconds
               ? (a.seconds > b.seconds) - (a.seconds < b.seconds)
               : (a.nanoseconds > b.nanoseconds) -
                     (a.nanoseconds < b.nanoseconds);
}

bool dataset_is_newer(const char *path, const char *other) {
    struct platform_status own;
    struct platform_status theirs;

    return platform_stat(path, &own) == 0 &&
           platform_stat(other, &theirs) == 0 &&
           compare_file_times(own.modified, theirs.modified) > 0;
}

bool dataset_extends_source(const char *compressed, const char *source,
                            const char *prior) {
    struct input in = {.fd = -1};
    struct fault ignored = {0};
    uint64_t index_offset;
    bool is_intact = dataset_is_newer(compressed, source) &&
                     input_open(&in, compressed, &ignored) == QRES_OK &&
                     in.can_seek &&
                     chunk_find_end(&in, &index_offset, &ignored);

    input_close(&in);
    return is_intact &&
           dataset_match_source(compressed, source, prior) == DATASET_PREFIX;
}

/* Adds the values of the first timestamp column, and returns their total. */
static uint32_t collect_times(const struct qres_file *file,
                              struct name_table *times) {
    const char *names[] = {NULL, NULL};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;

    for (uint64_t i = file->info.field_count; i-- != 0;) {
        if (file->fields[i].kind == QRES_TIME) {
            names[0] = file->fields[i].name;
        }
    }
    (void)qres_file_read(file, &(struct qres_selection){.names = names}, &rows,
                         NULL);
    while (rows != NULL && qres_rows_next(rows, &batch, NULL) == QRES_OK &&
           batch->row_count != 0) {
        const uint8_t *values = batch->cells[0].values;

        for (uint64_t i = 0; i < batch->row_count; i++) {
            (void)name_table_add(times, (struct qres_cell){values + 8 * i, 8});
        }
    }
    qres_rows_close(rows);
    return times->count;
}

/* Whether a file has a row for each row of its copy, whatever the values. */
static bool covers_rows(const struct qres_file *file, struct qres_input copy) {
    struct qres_file *other = open_table(copy, NULL);
    struct name_table times = {0};
    bool covers = other != NULL && qres_file_info(other)->row_count <=
                                       qres_file_info(file)->row_count;
    uint32_t count = covers ? collect_times(file, &times) : 0;

    covers = covers && (count == 0 || collect_times(other, &times) == count);
    name_table_free(&times);
    qres_file_close(other);
    return covers;
}

/*
 * A file that was written after the copy has been corrected, and a lossy one
 * has rounded its values. Only a change that it records, or a kept version,
 * explains that it lacks rows.
 */
static bool explains_difference(const struct qres_file *file, bool is_newer,
                                struct qres_input copy) {
    char versions[STATE_PATH_SIZE];
    struct source_record source;

    if (files_is_local(file) && dataset_is_local(&copy) &&
        sources_find(NULL, file->name, &source) == 1 &&
        (source.is_text
             ? sources_match_text(source, copy.path) == DATASET_IDENTICAL
             : is_newer)) {
        return true;
    }
    return is_newer ? platform_exists(
                          dataset_locate_versions(versions, file->name)) ||
                          covers_rows(file, copy)
                    : dataset_is_lossy(file) && covers_rows(file, copy);
}

enum dataset_match dataset_match_copy(struct qres_input kept,
                                      struct qres_input copy,
                                      const char *prior) {
    struct platform_status own;
    struct platform_status other;
    struct qres_file *file;
    enum dataset_match match;
    bool is_newer = false;

    if (dataset_is_local(&kept) && dataset_is_local(&copy) &&
        path_has_extension(kept.path, ".qres") &&
        platform_stat(kept.path, &own) == 0 &&
        platform_stat(copy.path, &other) == 0) {
        int order = compare_file_times(own.modified, other.modified);

        /* `qres compress` gives its output the time of its input. */
        if (order == 0 && other.changed.seconds < own.changed.seconds) {
            return DATASET_IDENTICAL;
        }
        is_newer = order > 0;
    }
    file = open_table(kept, prior);
    if (file == NULL) {
        return DATASET_PREFIX; /* reading it reports the cause */
    }
    match = match_bytes(file, copy);
    /* The rows that continue a newer file may have been deleted from it. */
    if ((match == DATASET_DIFFERENT || match == DATASET_CONTINUED) &&
        explains_difference(file, is_newer, copy)) {
        match = DATASET_PREFIX;
    } else if (match == DATASET_CONTINUED && is_newer) {
        match = DATASET_DIFFERENT;
    }
    qres_file_close(file);
    return match;
}

/* ---- skipped files ------------------------------------------------------ */

static bool mentions(struct qres_cell bytes, const char *text) {
    size_t size = strlen(text);

    for (size_t at = 0; at + size <= bytes.size; at++) {
        if (memcmp(bytes.text + at, text, size) == 0) {
            return true;
        }
    }
    return false;
}

/* The footer of a Parquet or Arrow file names its columns. */
static bool mentions_columns(struct qres_cell footer,
                             const struct qres_dataset *dataset) {
    uint32_t count = 0;

    for (uint32_t i = 0; dataset != NULL && i < dataset->stored_count; i++) {
        count += mentions(footer, dataset->info.fields[i].name);
    }
    return dataset == NULL || 2 * count > dataset->stored_count;
}

/* Whether most columns agree: by name, or without a header row by position. */
static bool has_table_columns(const struct qres_file *file,
                              const struct qres_dataset *dataset) {
    const struct qres_info *info = &file->info;
    bool is_positional = dataset != NULL && dataset_lacks_header(file) &&
                         info->field_count == dataset->stored_count;
    uint64_t count = 0;

    for (uint32_t i = 0; i < info->field_count; i++) {
        bool is_text = info->fields[i].kind == QRES_TEXT;
        uint32_t at;

        if (dataset == NULL) {
            count += !is_text;
            continue;
        }
        at = is_positional
                 ? i
                 : column_union_find(&dataset->schema.names,
                                     qres_cell_of(info->fields[i].name),
                                     NAMES_IGNORE_CASE);
        count += at < dataset->stored_count &&
                 is_text == (dataset->info.fields[at].kind == QRES_TEXT);
    }
    return dataset == NULL ? count != 0 : 2 * count > info->field_count;
}

/* Of text, only the complete lines of a sample are parsed. */
static bool sample_holds_rows(struct qres_input input, struct input *in,
                              const struct qres_dataset *dataset) {
    uint8_t sample[SAMPLE_SIZE];
    struct fault fault = {0};
    struct qres_file *file;
    size_t size = 0;
    bool holds_rows;

    if (!path_has_extension(input.path, ".qres .npy")) {
        if (input_unpack(in, &fault) != QRES_OK ||
            input_read(in, sample, sizeof sample, &size, &fault) != QRES_OK) {
            return fault.result == QRES_E_IO;
        }
        input = (struct qres_input){.path = "sample", .bytes = sample};
        for (size_t end = size; end != 0 && input.size == 0; end--) {
            input.size =
                size < sizeof sample || sample[end - 1] == '\n' ? end : 0;
        }
    }
    file = open_table(input,
                      dataset != NULL ? dataset->reporter.options.prior : NULL);
    holds_rows = file != NULL && qres_file_info(file)->row_count != 0 &&
                 has_table_columns(file, dataset);
    qres_file_close(file);
    return holds_rows;
}

bool dataset_holds_rows(const struct qres_input *input,
                        const struct qres_dataset *dataset) {
    uint8_t bytes[SAMPLE_SIZE];
    struct qres_cell end = {bytes, 0};
    struct fault fault = {0};
    struct qres_file *file = open_bytes(*input, &fault);
    bool holds_rows;

    if (fault.result == QRES_OK) {
        uint64_t size = file->in.size;

        (void)input_read_at(&file->in,
                            size > SAMPLE_SIZE ? size - SAMPLE_SIZE : 0, bytes,
                            sizeof bytes, &end.size, &fault);
    }
    if (end.size == 0) {
        holds_rows = false;
    } else if (path_has_extension(input->path, COLUMNAR_EXTENSIONS) ||
               (end.size > 4 && memcmp(bytes + end.size - 4, "PAR1", 4) == 0)) {
        holds_rows = mentions_columns(end, dataset);
    } else if (path_has_extension(input->path, ".zip")) {
        holds_rows = mentions(end, ".csv") || mentions(end, ".tsv") ||
                     mentions(end, ".qres") || mentions(end, ".parquet");
    } else if (path_has_extension(input->path, PACKED_EXTENSIONS)) {
        holds_rows = dataset_names_table(input->path);
    } else {
        holds_rows = sample_holds_rows(*input, &file->in, dataset);
    }
    qres_file_close(file);
    return holds_rows;
}

/* ---- exports without rows ----------------------------------------------- */

static int collect_short_text(void *buffer, const void *bytes, size_t size) {
    const struct qres_buffer *text = buffer;

    return text->size + size > SAMPLE_SIZE ||
           qres_buffer_put(buffer, bytes, size) != QRES_OK;
}

/* Digits need the header row, without which they may be of another table. */
static bool lacks_readings(struct qres_dialect dialect, struct qres_cell text) {
    struct qres_cell names =
        qres_line_at(qres_buffer_view(&dialect.head), dialect.header_from);
    bool has_names = false;

    dialect.rewrite_kind = 0; /* the lines are as in the original */
    for (size_t at = 0; at < text.size;) {
        struct qres_cell line = qres_text_next_line(text, &at);

        if (!qres_line_is_extra(&dialect, line)) {
            return false;
        }
        has_names |=
            dialect.header && qres_cell_same(qres_line_at(line, 0), names);
    }
    return has_names || !qres_cell_has_digit(text);
}

bool dataset_has_only_extras(const struct qres_dataset *dataset, size_t index,
                             size_t usual) {
    struct qres_buffer text = {0};
    struct qres_file *table = NULL;
    struct qres_file *file = NULL;
    bool is_empty =
        qres_dataset_file(dataset, usual, &table, NULL) == QRES_OK &&
        qres_dataset_file(dataset, index, &file, NULL) == QRES_OK &&
        qres_file_info(table)->field_count != 0 &&
        table->printer.source.kind == SOURCE_CSV &&
        qres_file_export(file, NULL, QRES_ORIGINAL, collect_short_text, &text,
                         NULL) == QRES_OK;

    is_empty = is_empty && lacks_readings(table->printer.table.dialect,
                                          qres_buffer_view(&text));
    qres_buffer_free(&text);
    qres_file_close(file);
    qres_file_close(table);
    return is_empty;
}
