/*
 * files_open.c: opens files of any kind.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "file_wal.h"
#include "header_cache.h"
#include "open_file.h"
#include "text_csv.h"
#include "thread_pool.h"
#include "unpacker.h"

/* Bytes that an open file keeps besides its struct, as measured. */
#define FILE_STATE_SIZE   16384
#define COLUMN_STATE_SIZE 2048

/* ---- files hints --------------------------------------------------------- */

/* A file's own copy of the caller's struct qres_text_hints. */

static bool copy_hint(const char *text, char **copy) {
    *copy = text != NULL ? strdup(text) : NULL;
    return text == NULL || *copy != NULL;
}

/* `given` may be NULL. QRES_E_ARG or QRES_E_MEMORY; free the copy anyway. */
static int files_hints_copy(struct files_hints *hints,
                            const struct qres_text_hints *given,
                            struct fault *fault) {
    struct text_encoding encoding;
    uint64_t later = 0;

    if (!NATIVE_ONLY(given != NULL)) {
        return QRES_OK;
    }
    for (size_t i = 0; i < sizeof given->later / sizeof given->later[0]; i++) {
        later |= given->later[i];
    }
    if (later != 0 || given->skip > UINT32_MAX) {
        return fault_set(
            fault, QRES_E_ARG,
            "hints: later must be 0, and skip must fit in 32 bits");
    }
    if (text_encoding_choose(&encoding, given->encoding, fault) != QRES_OK) {
        return fault->result;
    }
    hints->skip = (uint32_t)given->skip;
    return copy_hint(given->header, &hints->header) &&
                   copy_hint(given->encoding, &hints->encoding) &&
                   copy_hint(given->column_types, &hints->column_types)
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

/* Whether they place the header row or the first data row. */
static bool files_hints_place_rows(const struct files_hints *hints) {
    return hints->header != NULL || hints->skip != 0;
}

struct input_choice files_hints_choice(const struct files_hints *hints,
                                       const struct input *text) {
    return (struct input_choice){
        .header = hints->header,
        .skip = hints->skip,
        .encoding = hints->encoding != NULL ? hints->encoding : text->encoding};
}

static void files_hints_free(struct files_hints *hints) {
    free(hints->header);
    free(hints->encoding);
    free(hints->column_types);
}

/* files_open.c: warns if the input is HTML or XML that is named .xls. */
static void files_notice_markup(const struct qres_file *file) {
    const char *advice = foreign_markup_advice(&file->in);
    char named[400];

    if (advice != NULL) {
        files_notice(file, foreign_name_files(advice, file->name, NULL, named,
                                              sizeof named));
    }
}

/* ---- what is lent ------------------------------------------------------- */

static int check_options(const struct qres_options *options,
                         struct fault *fault) {
    for (size_t i = 0; i < sizeof options->later / sizeof options->later[0];
         i++) {
        if (options->later[i] != 0) {
            return fault_set(fault, QRES_E_ARG,
                             "options: the reserved field 'later' must be 0");
        }
    }
    if (options->arrow != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "options: arrow must be NULL; write the stream to a "
                         "file with qres_arrow_write");
    }
    if (options->partial > 1) {
        return fault_set(fault, QRES_E_ARG, "options: partial must be 0 or 1");
    }
    if (options->in_order > 1 || options->only_qres > 1 ||
        (options->in_order != 0 && options->read == NULL)) {
        return fault_set(fault, QRES_E_ARG,
                         "options: in_order and only_qres must be 0 or 1, and "
                         "in_order requires read");
    }
    return options->bytes == NULL || options->read == NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_ARG,
                           "options: bytes and read are mutually exclusive");
}

/* The program's function may give less than was asked for. */
static int read_by_call(void *context, uint64_t offset, void *out, size_t size,
                        size_t *got, struct fault *fault) {
    const struct qres_file *file = context;
    size_t done = 0;

    while (done < size) {
        struct c_locale *locale = c_locale_suspend();
        int64_t count = file->options.read(file->read_context, offset + done,
                                           (uint8_t *)out + done, size - done);

        c_locale_resume(locale);
        if (count < 0 || (uint64_t)count > size - done) {
            return fault_set(fault, QRES_E_IO, "the read callback failed");
        }
        if (count == 0) {
            break;
        }
        done += (size_t)count;
    }
    *got = done;
    return QRES_OK;
}

/* Where the end is: nobody says it, so its bytes are tried for. */
static int find_size(struct input *in, uint64_t hint, struct fault *fault) {
    uint64_t low = 0; /* so many bytes there are */
    uint64_t high = 1;
    uint8_t byte;
    size_t got = 1;
    int result = QRES_OK;

    if (hint != 0 && hint < INT64_MAX) {
        uint8_t last[2];

        result = input_read_at(in, hint - 1, last, sizeof last, &got, fault);
        if (result != QRES_OK || got == 1) {
            in->size = hint;
            return result;
        }
        got = 1;
    }
    while (result == QRES_OK && got != 0 && high <= (uint64_t)INT64_MAX / 2) {
        result = input_read_at(in, high - 1, &byte, 1, &got, fault);
        low = got != 0 ? high : low;
        high = got != 0 ? 2 * high : high;
    }
    while (result == QRES_OK && low + 1 < high) {
        uint64_t middle = low + (high - low) / 2;

        result = input_read_at(in, middle - 1, &byte, 1, &got, fault);
        low = got != 0 ? middle : low;
        high = got != 0 ? high : middle;
    }
    in->size = low;
    return result;
}

static int open_input(struct qres_file *file, const char *path,
                      struct fault *fault) {
    const struct qres_options *options = &file->options;
    int result = QRES_OK;

    if (options->bytes != NULL || (path == NULL && options->read == NULL)) {
        if (options->bytes == NULL || options->size > SIZE_MAX) {
            return fault_set(
                fault, QRES_E_ARG,
                "no input: specify a path, options.bytes or options.read");
        }
        input_memory(&file->in, options->bytes, (size_t)options->size);
    } else if (NATIVE_ONLY(options->read != NULL)) {
        file->in.fd = -1;
        file->in.source = read_by_call;
        file->in.context = file;
        file->in.can_seek = options->in_order == 0;
        result = file->in.can_seek ? find_size(&file->in, options->size, fault)
                                   : QRES_OK;
    } else if (strcmp(path, "-") == 0) {
        /* For a library this is a name as any other. */
        result = recorded_open(&file->in, "./-", fault);
    } else {
        result = recorded_open(&file->in, path, fault);
    }
    file->in.name = file->name;
    return result;
}

struct qres_threads *files_threads(const struct qres_file *file) {
    uint64_t count = file->options.threads;
    struct qres_threads *threads = NULL;

    count = count < QRES_WORKERS_MAX ? count + 1 : QRES_WORKERS_MAX;
    return count > 1 && qres_threads_open(&threads, (uint32_t)count) == QRES_OK
               ? threads
               : NULL;
}

/* ---- other kinds of files ----------------------------------------------- */

/*
 * A table of text or an array is coded into memory, or a temporary file if it
 * is large, and read from there: so there is one reader.
 */
static int convert(struct qres_file *file, struct input *in,
                   struct fault *fault) {
    const struct input_choice choice = files_hints_choice(&file->hints, in);
    struct compress_job job = {
        .pack = {.in = in,
                 .out = &file->kept,
                 .progress = {file->options.progress, file->options.context},
                 .column_types = file->hints.column_types,
                 .level = QRES_LEVEL_QUICK,
                 .refuses_long_rows = file->is_foreign && file->has_new_rows,
                 .no_check = true}};
    struct qres_threads *threads = NULL;
    struct pack_counts counts = {0};
    struct json_notes *notes = NULL;
    char doubt[PREAMBLE_DOUBT_SIZE];
    int result = compress_job_open(&job, &choice, fault);

    if (result == QRES_OK) {
        result = table_limits_check(&job.head, &job.pack, fault);
        threads = files_threads(file);
        job.pack.crew = qres_threads_crew(threads);
        job.pack.time = file->time; /* an array ignores it */
    }
    if (result == QRES_OK && !file->is_foreign &&
        !files_hints_place_rows(&file->hints) &&
        job.head.dialect.json_depth != 0) {
        result = files_json_keep_notes(&notes, file, &job.pack, fault);
    }
    if (result == QRES_OK && in->can_seek &&
        in->size <= file->options.memory_max / 4) {
        output_memory(&file->kept);
    } else if (result == QRES_OK) {
        result = output_scratch(&file->kept, fault);
    }
    if (result == QRES_OK) {
        result = pack(&job.pack, &counts, fault);
    }
    if (result == QRES_OK && file->kept.in_memory) {
        input_memory(&file->qres, file->kept.memory, (size_t)file->kept.size);
    } else if (result == QRES_OK) {
        result = output_reread(&file->kept, &file->qres, fault);
    }
    files_notice_markup(file);
    file->is_converted = true;
    file->qres.name = file->name;
    qres_threads_close(threads);
    if (result == QRES_OK &&
        preamble_describe_doubt(&job.head.dialect, &job.head.choice, doubt)) {
        files_notice(file, doubt);
    }
    compress_job_close(&job);
    free(notes);
    return result;
}

/* All that comes through a pipe, where it can be read in any order. */
static int keep_whole(struct qres_file *file, struct fault *fault) {
    struct input whole;
    int result;

    if (file->is_spent) {
        return fault_set(fault, QRES_E_STATE,
                         "the input is a pipe and has already been read; save "
                         "it to a file to read it more than once");
    }
    result = output_keep(&file->kept, &file->in, &whole, fault);
    if (result == QRES_OK) {
        recorded_close(&file->in);
        whole.encoding = file->in.encoding;
        /* Another output may follow: the descriptor goes to the input. */
        file->in = whole;
        file->kept.fd = -1;
        output_close(&file->kept);
        file->qres = file->in;
    }
    return result;
}

/*
 * Whether release 0.4 may have taken the first line of a TOA5 file for the
 * names, or its empty units rows for data, and no option was stored with it.
 */
static bool has_misplaced_rows(const struct printer *printer) {
    const struct qres_dialect *dialect = &printer->table.dialect;
    struct group_index index = {0};
    struct fault ignored = {0};
    bool is_misplaced =
        dialect->header && dialect->columns != 0 &&
        qres_line_is_toa5(
            (struct qres_cell){dialect->head.data, dialect->head.size}) &&
        (qres_dialect_header(dialect) == 1 ||
         (qres_dialect_lines(dialect) < 4 &&
          printer->table.group.column[0].shape.kind != QRES_SHAPE_TIME)) &&
        group_index_read(&index, printer->job->in, GROUP_INDEX_NO_COLUMN,
                         &ignored) == QRES_OK &&
        index.is_complete && index.note_offset == 0 && index.types_offset == 0;

    group_index_free(&index);
    return is_misplaced;
}

/* The head is read, so that a file that is none is refused at once. */
static int check_head(struct qres_file *file, bool *is_misplaced,
                      struct fault *fault) {
    struct print_job job = {.in = &file->qres,
                            .format = &csv_format,
                            .end_row = 1,
                            .time = file->time};
    struct qres_counts counts;
    struct printer printer;
    struct time_columns times;
    struct table_groups groups;
    int result = printer_open(&printer, &job, &counts, fault);
    bool is_table = printer.source.kind == SOURCE_CSV;

    *is_misplaced =
        NATIVE_ONLY(result == QRES_OK && is_table &&
                    (printer.is_json ? files_json_lacks_columns(file)
                                     : has_misplaced_rows(&printer)));
    if (NATIVE_ONLY(result == QRES_OK && !*is_misplaced &&
                    file->hints.column_types != NULL)) {
        job.column_types = file->hints.column_types;
        result = printer_find_types(&printer, fault);
    }
    printer_close(&printer);
    input_seek(&file->qres, 0);
    if (result != QRES_OK || *is_misplaced ||
        !NATIVE_ONLY(file->time.columns != NULL) || !is_table) {
        return result;
    }
    result = table_groups_open(&groups, &file->qres, &file->prior.prior, fault);
    if (result == QRES_OK) {
        result = time_columns_find(&times, &groups, &file->time, fault);
    }
    table_groups_close(&groups);
    return result;
}

/*
 * A dataset describes its files at once, which reveals any damage. Only
 * options, TOA5 headers and new keys then require check_head, which costs as
 * much again.
 */
static bool needs_head_check(struct qres_file *file) {
    struct source_format source = {0};
    struct fault ignored = {0};
    struct file_reader reader;
    bool is_needed =
        file_reader_start(&reader, &file->qres, NULL, 0, &source, &ignored) !=
            QRES_OK ||
        file->hints.column_types != NULL || file->time.columns != NULL ||
        (source_is_json(&source) && files_json_lacks_columns(file)) ||
        (source.kind == SOURCE_CSV &&
         (reader.dialect.head.size == 0 ||
          qres_line_is_toa5((struct qres_cell){reader.dialect.head.data,
                                               reader.dialect.head.size})));

    file_reader_close(&reader);
    input_seek(&file->qres, 0);
    return is_needed;
}

/* Restores the text of a .qres file and converts it with the hints. */
static int reinterpret(struct qres_file *file, struct fault *fault) {
    struct output restored = {.fd = -1};
    const struct unpack_job job = {.in = &file->in,
                                   .out = &restored,
                                   .wanted = SOURCE_COUNT,
                                   .prior = &file->prior.prior};
    struct unpack_counts counts;
    struct input text;
    int result = output_scratch(&restored, fault);

    if (result == QRES_OK) {
        result = unpack(&job, &counts, fault);
    }
    if (result == QRES_OK && !counts.is_text) {
        result = fault_set(fault, QRES_E_ARG,
                           "--header and --skip apply only to files that were "
                           "compressed from text; omit them");
    }
    if (result == QRES_OK) {
        result = output_reread(&restored, &text, fault);
    }
    if (result == QRES_OK) {
        text.encoding = counts.encoding[0] != '\0' ? counts.encoding : NULL;
        result = convert(file, &text, fault);
    }
    output_close(&restored);
    return result;
}

static int find_reader(struct qres_file *file,
                       const struct header_cache *earlier,
                       struct fault *fault) {
    uint8_t magic[INPUT_PEEK_MAX];
    size_t got = 0;
    int result = input_peek(&file->in, magic, &got, fault);
    bool is_qres =
        got >= QRES_MAGIC_SIZE && qres_magic_check(magic) != QRES_E_DATA;
    bool is_misplaced = false;

    if (NATIVE_ONLY(earlier != NULL && is_qres && file->in.can_seek)) {
        header_cache_attach(&file->in, earlier);
    }
    file->in.encoding = file->hints.encoding;
    file->qres = file->in;
    if (result == QRES_OK && !is_qres &&
        NATIVE_ONLY(file->options.only_qres == 0)) {
        file->is_foreign = true;
        if (!file->in.can_seek) {
            result = keep_whole(file, fault);
        }
        return result == QRES_OK ? convert(file, &file->in, fault) : result;
    }
    if (result == QRES_OK &&
        NATIVE_ONLY(files_hints_place_rows(&file->hints))) {
        return reinterpret(file, fault);
    }
    if (result == QRES_OK && !is_qres) {
        result = foreign_refuse(&file->in, QRES_E_DATA, fault);
    }
    if (result == QRES_OK && file->qres.can_seek &&
        !NATIVE_ONLY(earlier != NULL && !needs_head_check(file))) {
        result = check_head(file, &is_misplaced, fault);
    }
    return result == QRES_OK && NATIVE_ONLY(is_misplaced)
               ? reinterpret(file, fault)
               : result;
}

int files_input(const struct qres_file *file, bool whole, struct input *in,
                struct fault *fault) {
    struct qres_file *self = file->self;
    int result = QRES_OK;

    platform_mutex_lock(&self->lock);
    if (NATIVE_ONLY(!self->qres.can_seek) && (whole || self->is_spent)) {
        result = keep_whole(self, fault);
    }
    self->is_spent = !self->qres.can_seek;
    *in = self->qres;
    in->dialect = &file->dialect;
    platform_mutex_unlock(&self->lock);
    return result;
}

/* ---- the file ----------------------------------------------------------- */

static int look(struct qres_file *file, struct fault *fault) {
    int result = QRES_OK;

    file->job.in = &file->qres;
    file->job.time = file->time;
    file->job.column_types = file->hints.column_types;
    file->job.prior = &file->prior.prior;
    if (NATIVE_ONLY(!file->qres.can_seek)) {
        result = keep_whole(file, fault);
    }
    if (result == QRES_OK) {
        file->qres.dialect = &file->dialect;
        file->has_printer = true;
        result = printer_open(&file->printer, &file->job, &file->counts, fault);
    }
    if (result == QRES_OK) {
        result = files_fields(file, fault);
    }
    if (result != QRES_OK) {
        memset(&file->info, 0, sizeof file->info);
    }
    return result;
}

int files_know(const struct qres_file *file, struct fault *fault) {
    struct qres_file *self = file->self;

    platform_mutex_lock(&self->lock);
    if (!self->is_known) {
        self->is_known = true;
        (void)look(self, &self->fault);
    }
    platform_mutex_unlock(&self->lock);
    files_check_encoding(file, &self->printer.encoding);
    if (self->fault.result != QRES_OK) {
        *fault = self->fault;
    }
    return self->fault.result;
}

int files_directory(const struct qres_file *file,
                    const struct page_directory **directory,
                    struct fault *fault) {
    struct qres_file *self = file->self;
    int result = QRES_OK;

    platform_mutex_lock(&self->lock);
    if (!self->has_directory && self->qres.can_seek) {
        result = page_directory_read(&self->directory, &self->qres, fault);
    }
    self->has_directory = result == QRES_OK;
    if (result != QRES_OK) {
        page_directory_free(&self->directory);
    }
    platform_mutex_unlock(&self->lock);
    *directory = &self->directory;
    return result;
}

/* What the program lent for the call may be gone after it. */
static int copy_options(struct qres_file *file, struct fault *fault) {
    const struct qres_options *options = &file->options;
    const char *const texts[] = {options->time, options->time_format};

    for (unsigned i = 0; i < 2; i++) {
        if (texts[i] != NULL) {
            file->time_texts[i] = strdup(texts[i]);
            if (file->time_texts[i] == NULL) {
                return fault_set(fault, QRES_E_MEMORY, "out of memory");
            }
        }
    }
    file->time = (struct time_choice){.columns = file->time_texts[0],
                                      .format = file->time_texts[1]};
    if (files_hints_copy(&file->hints, options->hints, fault) != QRES_OK) {
        return fault->result;
    }
    if (prior_file_load(&file->prior, options->prior, fault) != QRES_OK) {
        file->blamed = options->prior;
    }
    return fault->result;
}

static struct qres_file *make(const char *path,
                              const struct qres_options *options) {
    struct qres_file *file = calloc(1, sizeof *file);

    if (file == NULL) {
        return NULL;
    }
    file->name = strdup(path != NULL ? path : "memory");
    if (file->name == NULL) {
        free(file);
        return NULL;
    }
    if (options != NULL) {
        file->options = *options;
    }
    if (file->options.memory_max == 0) {
        file->options.memory_max = FILES_MEMORY_DEFAULT;
    }
    atomic_init(&file->users, 1);
    platform_mutex_init(&file->lock);
    file->self = file;
    file->dialect = (struct dialect_source){files_ask_dialect, file};
    file->in.fd = -1;
    file->qres.fd = -1;
    file->kept.fd = -1;
    return file;
}

static struct qres_file *begin_input(const char *path,
                                     const struct qres_options *options,
                                     void *read_context, struct fault *fault) {
    struct qres_file *made = make(path, options);

    if (made == NULL) {
        (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
    } else if (!NATIVE_ONLY(check_options(&made->options, fault) != QRES_OK) &&
               copy_options(made, fault) == QRES_OK) {
        made->read_context = read_context;
        (void)open_input(made, path, fault);
    }
    return made;
}

struct qres_file *files_begin(const char *path,
                              const struct qres_options *options,
                              struct fault *fault) {
    return begin_input(path, options, options != NULL ? options->context : NULL,
                       fault);
}

/* One read replaces a dozen small ones, and frees the descriptor. */
static int load_small_file(struct qres_file *file, struct fault *fault) {
    size_t size = (size_t)file->in.size;

    file->loaded = malloc(size + 1);
    if (file->loaded == NULL) {
        return fault_memory(fault);
    }
    RETURN_IF_ERROR(
        input_read_at(&file->in, 0, file->loaded, size, &size, fault));
    recorded_close(&file->in);
    input_memory(&file->in, file->loaded, size);
    file->in.name = file->name;
    return QRES_OK;
}

/* Like find_reader, but keeps only the declared types of its own columns. */
static int find_member_reader(struct qres_file *file,
                              const struct files_access *access,
                              struct fault *fault) {
    const struct print_job job = {
        .in = &file->qres, .format = &csv_format, .end_row = 1};
    char *types = file->hints.column_types;
    struct qres_counts counts;
    struct printer printer;

    if (types == NULL || !access->selects_types) {
        return find_reader(file, access->earlier, fault);
    }
    file->hints.column_types = NULL;
    if (find_reader(file, access->earlier, fault) == QRES_OK &&
        (file->qres.can_seek || keep_whole(file, fault) == QRES_OK)) {
        if (printer_open(&printer, &job, &counts, fault) == QRES_OK &&
            printer.source.kind == SOURCE_CSV) {
            column_types_select(&printer.reader.schema, printer.column_count,
                                types, access->used_types);
            file->hints.column_types = types[0] != '\0' ? types : NULL;
        }
        printer_close(&printer);
        input_seek(&file->qres, 0);
    }
    if (file->hints.column_types == NULL) {
        free(types);
    }
    return fault->result;
}

struct qres_file *files_open_member(const char *path,
                                    const struct qres_options *options,
                                    const struct files_access *access,
                                    struct fault *fault) {
    struct qres_file *made =
        begin_input(path, options, access->read_context, fault);

    if (fault->result == QRES_OK && made->in.fd >= 0 && made->in.can_seek &&
        made->in.size <= access->load_size_max) {
        (void)load_small_file(made, fault);
    }
    if (fault->result == QRES_OK &&
        find_member_reader(made, access, fault) == QRES_OK &&
        made->is_converted) {
        /* Only the converted table is read from here on. */
        recorded_close(&made->in);
        input_memory(&made->in, NULL, 0);
        free(made->loaded);
        made->loaded = NULL;
    }
    if (fault->result == QRES_OK && access->memo != NULL &&
        files_is_local(made)) {
        files_use_directory(made, access->memo);
    }
    return made;
}

uint64_t files_cached_size(const struct qres_file *file) {
    uint64_t size = sizeof *file + FILE_STATE_SIZE +
                    file->info.field_count * COLUMN_STATE_SIZE;

    if (file->is_converted ? file->kept.in_memory : file->loaded != NULL) {
        return size + file->qres.size;
    }
    return !file->is_converted &&
                   (file->options.bytes != NULL || file->options.read != NULL)
               ? size
               : UINT64_MAX;
}

static struct qres_file *open_path(const char *path,
                                   const struct qres_options *options,
                                   bool has_new_rows, struct fault *fault) {
    struct qres_file *made = files_begin(path, options, fault);

    if (fault->result == QRES_OK) {
        made->has_new_rows = has_new_rows;
        (void)find_reader(made, NULL, fault);
    }
    if (NATIVE_ONLY(fault->result == QRES_OK && files_is_local(made))) {
        files_use_directory(made, NULL);
    }
    return made;
}

struct qres_file *files_open(const char *path,
                             const struct qres_options *options,
                             struct fault *fault) {
    return open_path(path, options, false, fault);
}

struct qres_file *files_open_new_rows(const char *path,
                                      const struct qres_options *options,
                                      struct fault *fault) {
    return open_path(path, options, true, fault);
}

int qres_open(struct qres_file **file, const char *path,
              const struct qres_options *options, struct qres_error *error) {
    struct fault fault = {0};
    struct files_locale locale;
    struct qres_file *made;

    files_enter(&locale);
    made = files_open(path, options, &fault);
    files_leave(&locale);
    if (made == NULL) {
        return files_fail_early(options, error);
    }
    if (fault.result != QRES_OK) {
        (void)files_fail_at(made, &fault, error);
        qres_file_close(made);
        return fault.result;
    }
    *file = made;
    return QRES_OK;
}

const struct qres_info *qres_file_info(const struct qres_file *file) {
    struct fault ignored = {0};
    struct files_locale locale;

    files_enter(&locale);
    (void)files_know(file, &ignored);
    files_leave(&locale);
    return &file->info;
}

const struct qres_logical *qres_file_logical(const struct qres_file *file) {
    return qres_file_info(file)->fields != NULL ? file->types : NULL;
}

struct qres_file *files_share(const struct qres_file *file) {
    (void)atomic_fetch_add(&file->self->users, 1);
    return file->self;
}

void qres_file_close(struct qres_file *file) {
    if (file == NULL || atomic_fetch_sub(&file->users, 1) != 1) {
        return;
    }
    if (file->has_printer) {
        printer_close(&file->printer);
    }
    if (NATIVE_ONLY(file->has_directory)) {
        page_directory_free(&file->directory);
    }
    if (NATIVE_ONLY(true)) {
        group_cache_drop(file);
    }
    files_details_free(file->details);
    output_close(&file->kept);
    recorded_close(&file->in);
    free(file->loaded);
    string_array_free(&file->texts);
    files_preamble_free(&file->preamble);
    free(file->fields);
    free(file->types);
    free(file->name);
    free(file->absolute_path);
    free(file->time_texts[0]);
    free(file->time_texts[1]);
    files_hints_free(&file->hints);
    platform_mutex_destroy(&file->lock);
    free(file);
}
