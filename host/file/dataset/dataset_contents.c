/*
 * dataset_contents.c: examines the entries of a listing that are not read.
 *
 * Module: file/dataset. Spec: spec/inference.md 9. A name cannot show whether a
 * file is a copy of another one, or whether it holds rows.
 */
#include <string.h>

#include "file_dataset_private.h"
#include "output_name.h"
#include "state_file.h"

#define SAMPLE_SIZE 16384

static int read_given_input(void *context, uint64_t offset, void *out,
                            size_t size, size_t *got, struct fault *fault) {
    const struct qres_input *input = context;
    int64_t count = 1;

    for (*got = 0; *got < size && count > 0; *got += (size_t)count) {
        count = input->read(input->context, offset + *got,
                            (uint8_t *)out + *got, size - *got);
        if (count < 0) {
            return fault_set(fault, QRES_E_IO, "cannot read");
        }
    }
    return QRES_OK;
}

/* Close `in` in any case. `input` must stay valid until then. */
static int open_bytes(struct input *in, struct qres_input *input,
                      struct fault *fault) {
    *in = (struct input){.name = input->path, .fd = -1};
    if (input->bytes != NULL) {
        input_memory(in, input->bytes, (size_t)input->size);
    } else if (input->read != NULL) {
        in->source = read_given_input;
        in->context = input;
        in->can_seek = true;
        in->size = input->size;
    } else {
        return input_open(in, input->path, fault);
    }
    return QRES_OK;
}

/* NULL if it is not a table. */
static struct qres_file *open_table(struct qres_input input,
                                    const struct qres_options *given) {
    const struct qres_options options = {.bytes = input.bytes,
                                         .size = input.size,
                                         .read = input.read,
                                         .context = input.context,
                                         .prior = given->prior,
                                         .only_qres = given->only_qres,
                                         .partial = given->partial};
    struct qres_file *file = NULL;

    (void)qres_open(&file, input.path, &options, NULL);
    return file;
}

/* ---- copies ------------------------------------------------------------- */

struct text_comparison {
    struct input text;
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
            input_read(&comparison->text, own, wanted, &got,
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
    enum dataset_match match = DATASET_DIFFERENT;

    if (open_bytes(&comparison.text, &source, &comparison.fault) == QRES_OK &&
        input_unpack(&comparison.text, &comparison.fault) == QRES_OK) {
        int result = qres_file_export(file, NULL, QRES_ORIGINAL,
                                      compare_restored, &comparison, NULL);
        uint8_t next;
        size_t got;

        if (comparison.differs || input_read(&comparison.text, &next, 1, &got,
                                             &comparison.fault) != QRES_OK) {
            match = DATASET_DIFFERENT;
        } else if (got == 0) {
            match = result == QRES_OK ? DATASET_IDENTICAL : DATASET_PREFIX;
        } else if (result == QRES_OK) {
            match = DATASET_CONTINUED;
        }
    }
    input_close(&comparison.text);
    return match;
}

enum dataset_match dataset_match_source(const char *compressed,
                                        const char *source, const char *prior) {
    struct qres_file *file =
        open_table((struct qres_input){.path = compressed},
                   &(struct qres_options){.prior = prior, .only_qres = 1});
    enum dataset_match match =
        file != NULL ? match_bytes(file, (struct qres_input){.path = source})
                     : DATASET_DIFFERENT;

    qres_file_close(file);
    return match;
}

bool dataset_is_lossy(const struct qres_file *file) {
    double bounds[QRES_COLUMNS_MAX] = {0};
    bool is_lossy = false;

    (void)files_read_bounds(file, bounds, NULL);
    for (uint32_t i = 0; i < file->info.field_count; i++) {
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

/*
 * A file that was written after the copy has been corrected, and a lossy one
 * has rounded its values. Only a kept version explains that it has fewer rows.
 */
static bool explains_difference(const struct qres_file *file, bool is_newer,
                                struct qres_input copy) {
    const char *name = platform_base_name(file->name);
    const struct qres_info *info = qres_file_info(file);
    struct qres_file *other;
    bool has_all_rows;

    if (is_newer && platform_exists(STATE_PATH("%.*s" UNDO_DIRECTORY "/%s~",
                                               (int)(name - file->name),
                                               file->name, name))) {
        return true;
    }
    if (info == NULL || (!is_newer && !dataset_is_lossy(file))) {
        return false;
    }
    other = open_table(copy, &(struct qres_options){0});
    has_all_rows = other != NULL && qres_file_info(other) != NULL &&
                   other->info.row_count <= info->row_count;
    qres_file_close(other);
    return has_all_rows;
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
    file = open_table(kept, &(struct qres_options){.prior = prior});
    if (file == NULL) {
        return DATASET_PREFIX; /* reading it reports the cause */
    }
    match = match_bytes(file, copy);
    /* The rows that continue a newer file may have been deleted from it. */
    if (match == DATASET_DIFFERENT ||
        (match == DATASET_CONTINUED && is_newer)) {
        match = explains_difference(file, is_newer, copy) ? DATASET_PREFIX
                                                          : DATASET_DIFFERENT;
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
    struct qres_options options = {.partial = 1};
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
    options.prior = dataset != NULL ? dataset->reporter.options.prior : NULL;
    file = open_table(input, &options);
    holds_rows = file != NULL && qres_file_info(file) != NULL &&
                 file->info.row_count != 0 && has_table_columns(file, dataset);
    qres_file_close(file);
    return holds_rows;
}

bool dataset_holds_rows(const struct qres_input *given,
                        const struct qres_dataset *dataset) {
    struct qres_input input = *given;
    uint8_t bytes[SAMPLE_SIZE];
    struct qres_cell end = {bytes, 0};
    struct fault fault = {0};
    struct input in;
    bool holds_rows = false;

    if (open_bytes(&in, &input, &fault) != QRES_OK || in.size == 0) {
        input_close(&in);
        return false;
    }
    (void)input_read_at(&in,
                        in.size > sizeof bytes ? in.size - sizeof bytes : 0,
                        bytes, sizeof bytes, &end.size, &fault);
    if (path_has_extension(input.path, COLUMNAR_EXTENSIONS) ||
        (end.size > 4 && memcmp(bytes + end.size - 4, "PAR1", 4) == 0)) {
        holds_rows = mentions_columns(end, dataset);
    } else if (path_has_extension(input.path, ".zip")) {
        holds_rows = mentions(end, ".csv") || mentions(end, ".tsv") ||
                     mentions(end, ".qres") || mentions(end, ".parquet");
    } else if (path_has_extension(input.path, PACKED_EXTENSIONS)) {
        holds_rows = dataset_names_table(input.path);
    } else {
        holds_rows = sample_holds_rows(input, &in, dataset);
    }
    input_close(&in);
    return holds_rows;
}
