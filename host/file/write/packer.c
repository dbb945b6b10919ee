/*
 * packer.c: samples, interleaved by channel, to the bytes of a .qres file.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include "fault.h"
#include "native_only.h"
#include "packer.h"
#include "sample_array.h"
#include "input_survey.h"
#include "format_table.h"
#include "thread_pool.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_SIZE ((size_t)1 << 18)
#define PULL_SIZE  16384

/* A group's pages must fit a chunk that any reader takes. */
#define GROUP_BYTES_MAX ((size_t)30 << 20)

/* ---- what all kinds share ----------------------------------------------- */

int pack_read(const struct pack_job *job, struct pack_counts *counts, void *out,
              size_t size, size_t *got, struct fault *fault) {
    size_t held = 0;
    int result = QRES_OK;

    if (counts->bytes < job->before_size) {
        held = job->before_size - (size_t)counts->bytes;
        held = held < size ? held : size;
        memcpy(out, job->before + counts->bytes, held);
    }
    *got = 0;
    if (held < size) {
        result =
            input_read(job->in, (uint8_t *)out + held, size - held, got, fault);
    }
    if (result == QRES_OK && job->copy != NULL && job->copy->is_on) {
        result = qres_buffer_put(job->copy->bytes, (uint8_t *)out + held, *got);
    }
    *got += held;
    counts->bytes += *got;
    return result == QRES_OK ? progress_tell(&job->progress, counts->bytes,
                                             job->in->size, fault)
                             : result;
}

int pack_fail(struct fault *fault, int result) {
    return result == QRES_OK ? result
                             : fault_set(fault, result, "cannot compress: %s",
                                         qres_result_text(result));
}

int pack_spool(const struct pack_job *job, struct output *spool,
               struct input *copy, struct fault *fault) {
    struct pack_counts counts = {0};
    uint8_t piece[PULL_SIZE];

    RETURN_IF_ERROR(output_scratch(spool, fault));
    for (size_t got = sizeof piece; got == sizeof piece;) {
        RETURN_IF_ERROR(
            pack_read(job, &counts, piece, sizeof piece, &got, fault));
        RETURN_IF_ERROR(output_write(spool, piece, got, fault));
    }
    return output_reread(spool, copy, fault);
}

static int check_group(const struct pack_job *job,
                       struct qres_encoder_config *config,
                       struct fault *fault) {
    size_t row_size = 1;
    size_t most;

    QRES_ASSERT(config->column_count != 0);
    for (uint32_t i = 0; i < config->column_count; i++) {
        size_t width = qres_type_width((enum qres_type)config->columns[i].type);

        row_size += width != 0 ? width : 1;
    }
    most = GROUP_BYTES_MAX / row_size;
    if (most > QRES_CELLS_MAX / config->column_count) {
        most = QRES_CELLS_MAX / config->column_count;
    }
    most = most < QRES_ROWS_MAX ? most : QRES_ROWS_MAX;
    if (NATIVE_ONLY(job->group > most)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --group value '%u': expected at most %zu "
                         "rows for %u column(s)",
                         (unsigned)job->group, most,
                         (unsigned)config->column_count);
    }
    config->rows = job->group;
    if (job->format >= QRES_FORMAT_TRANSFORMS &&
        most > QRES_TRANSFORM_ROWS_MAX(config->column_count)) {
        most = QRES_TRANSFORM_ROWS_MAX(config->column_count);
    }
    if (job->group == 0) {
        config->rows = (uint32_t)(most < QRES_ROWS_DEFAULT_AT(job->level)
                                      ? most
                                      : QRES_ROWS_DEFAULT_AT(job->level));
    }
    return QRES_OK;
}

/* Arrays and level 1 are for speed. Tables have side data. */
static uint8_t choose_transforms(const struct pack_job *job,
                                 const struct qres_encoder_config *config) {
    bool is_table =
        config->columns[config->column_count - 1].type == QRES_TYPE_BYTES;

    if (job->format < QRES_FORMAT_TRANSFORMS) {
        return QRES_TRANSFORMS_OFF;
    }
    return is_table && job->level == QRES_LEVEL_ARCHIVE
               ? QRES_TRANSFORMS_THOROUGH
               : QRES_TRANSFORMS_FAST;
}

int packer_open(struct packer *packer, const struct pack_job *job,
                struct qres_encoder_config *config, struct fault *fault) {
    size_t size;
    int result = check_group(job, config, fault);

    memset(packer, 0, sizeof *packer);
    packer->out = job->out;
    if (result != QRES_OK) {
        return result;
    }
    config->level = job->level;
    config->no_cross = job->no_cross;
    config->crew = job->crew;
    config->prior = job->prior;
    config->format = job->format;
    config->transforms = choose_transforms(job, config);
    if (NATIVE_ONLY(job->tail != NULL)) {
        config->offset = job->tail->offset;
        config->index_offset = job->tail->index_offset;
        config->row_offset = job->tail->rows;
        config->schema_version = job->tail->version;
    }
    packer->directory.offset = config->offset;
    packer->directory.column_count = config->column_count;
    packer->directory.has_side_data =
        config->columns[config->column_count - 1].type == QRES_TYPE_BYTES;
    RETURN_IF_ERROR(pack_fail(fault, qres_encoder_size(config, &size)));
    packer->memory = malloc(size);
    packer->memory_size = size;
    if (packer->memory == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    RETURN_IF_ERROR(pack_fail(fault, qres_encoder_init(&packer->encoder, config,
                                                       packer->memory, size)));
    if (NATIVE_ONLY(job->crew.worker_count > 1)) {
        qres_encoder_schedule(packer->encoder, qres_threads_run_graph);
    }
    if (!job->no_check) {
        qres_encoder_check(packer->encoder);
    }
    return QRES_OK;
}

static int pull_chunks(struct packer *packer) {
    struct qres_buffer *pulled = &packer->pulled;

    pulled->size = 0;
    while (qres_encoder_waits(packer->encoder)) {
        size_t before = pulled->size;

        if (qres_buffer_put(pulled, NULL, PULL_SIZE) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        pulled->size =
            before + qres_encoder_pull(packer->encoder, pulled->data + before,
                                       PULL_SIZE);
    }
    return page_directory_add(&packer->directory, pulled->data, pulled->size);
}

static int write_pulled(struct packer *packer, int result,
                        struct fault *fault) {
    return result == QRES_OK && packer->pulled.size != 0
               ? output_write(packer->out, packer->pulled.data,
                              packer->pulled.size, fault)
               : fault_code(fault, result);
}

int packer_drain(struct packer *packer, struct fault *fault) {
    return write_pulled(packer, pull_chunks(packer), fault);
}

int packer_flush(struct packer *packer, struct fault *fault) {
    int result = qres_encoder_flush(packer->encoder);

    return result == QRES_OK ? packer_drain(packer, fault)
                             : pack_fail(fault, result);
}

/* Inserts the page directory and the trailer before END. */
static int pull_last_chunks(struct packer *packer) {
    struct qres_buffer *pulled = &packer->pulled;
    struct qres_buffer *trailer = &packer->trailer;

    RETURN_IF_ERROR(pull_chunks(packer));
    QRES_ASSERT(pulled->size >= QRES_END_SIZE);
    pulled->size -= QRES_END_SIZE;
    RETURN_IF_ERROR(
        qres_buffer_put(trailer, pulled->data + pulled->size, QRES_END_SIZE));
    RETURN_IF_ERROR(page_directory_finish(&packer->directory, pulled));
    return qres_buffer_put(pulled, trailer->data, trailer->size);
}

int packer_finish(struct packer *packer, struct pack_counts *counts,
                  struct fault *fault) {
    int result = qres_encoder_finish(packer->encoder);

    result = result == QRES_OK
                 ? write_pulled(packer, pull_last_chunks(packer), fault)
                 : pack_fail(fault, result);
    counts->mended += qres_encoder_mended(packer->encoder);
    return result;
}

void packer_close(struct packer *packer) {
    free(packer->memory);
    packer->memory = NULL;
    qres_buffer_free(&packer->trailer);
    qres_buffer_free(&packer->pulled);
    qres_buffer_free(&packer->directory.payload);
    qres_buffer_free(&packer->directory.chunks);
}

/* ---- samples ------------------------------------------------------------ */

struct samples {
    struct qres_array array; /* type, channels; rows of an .npy file */
    struct qres_buffer note;
    uint64_t row_limit; /* rows that the header promises */
    size_t row_size;
};

/* One array in the file's layout, with the header that NumPy would write. */
static int extend_header(const struct tail *tail, struct qres_array *array) {
    struct qres_array stored = {0};
    int result = qres_array_unpack(&stored, tail->source.detail,
                                   tail->source.detail_size);

    array->is_big_endian = stored.is_big_endian;
    array->is_fortran = stored.is_fortran;
    array->rows += tail->rows;
    array->head.size = 0;
    qres_array_free(&stored);
    return result == QRES_OK ? qres_array_write_npy(array, &array->head)
                             : result;
}

/* The header of an .npy file is in the bytes that were looked at. */
static int parse_npy_header(const struct pack_job *job,
                            struct qres_array *array, struct fault *fault) {
    const char *problem = NULL;
    int result =
        qres_array_read_npy(array, job->before, job->before_size, &problem);

    return result == QRES_OK
               ? result
               : fault_at(fault, result, 0, "%s",
                          problem != NULL ? problem : qres_result_text(result));
}

static int read_header(const struct pack_job *job, struct pack_counts *counts,
                       struct samples *samples, struct fault *fault) {
    uint8_t kind = SOURCE_NPY;
    int result = parse_npy_header(job, &samples->array, fault);

    if (result != QRES_OK) {
        return result;
    }
    counts->bytes = samples->array.head.size;
    result = qres_buffer_put(&samples->note, &kind, 1);
    samples->row_limit = samples->array.rows;
    if (result == QRES_OK && NATIVE_ONLY(job->tail != NULL)) {
        result = extend_header(job->tail, &samples->array);
    }
    if (result == QRES_OK) {
        result = qres_array_pack(&samples->array, &samples->note);
    }
    return pack_fail(fault, result);
}

static int push_rows(struct packer *packer, const uint8_t *rows, size_t count,
                     size_t row_size, struct fault *fault) {
    int result = QRES_OK;

    while (count != 0 && result == QRES_OK) {
        size_t taken;

        RETURN_IF_ERROR(pack_fail(
            fault, qres_encoder_push(packer->encoder, rows, count, &taken)));
        rows += taken * row_size;
        count -= taken;
        result = packer_drain(packer, fault);
    }
    return result;
}

static int refuse_rest(const struct pack_counts *counts,
                       const struct samples *samples, size_t rest,
                       struct fault *fault) {
    if (samples->note.size != 0 && counts->rows == samples->row_limit) {
        return fault_at(fault, QRES_E_DATA, counts->bytes - rest,
                        "unexpected data after the end of the NumPy array; "
                        "save one array per file");
    }
    if (samples->note.size != 0) {
        return fault_at(fault, QRES_E_END, counts->bytes,
                        "truncated NumPy file: the array data is incomplete; "
                        "copy or save it again");
    }
    return fault_at(
        fault, QRES_E_DATA, counts->bytes - rest,
        "incomplete last row: %zu of %zu bytes; check --type and --channels",
        rest, samples->row_size);
}

/* Like pack_read, but an input in memory lends its bytes. */
static int borrow_piece(const struct pack_job *job, struct pack_counts *counts,
                        const uint8_t **piece, size_t size, size_t *got,
                        struct fault *fault) {
    struct input *in = job->in;
    uint64_t left = in->size - in->offset;

    *piece = in->memory + in->offset;
    *got = left < size ? (size_t)left : size;
    input_seek(in, in->offset + *got);
    counts->bytes += *got;
    return progress_tell(&job->progress, counts->bytes, in->size, fault);
}

static int push_all(const struct pack_job *job, struct pack_counts *counts,
                    const struct samples *samples, struct packer *packer,
                    struct fault *fault) {
    size_t row_size = samples->row_size;
    size_t room = row_size * (PIECE_SIZE / row_size + 1);
    uint8_t *piece = malloc(room);
    bool can_borrow = job->in->memory != NULL && job->in->source == NULL &&
                      packer->bound == NULL;
    size_t got = room;
    int result = QRES_OK;

    if (piece == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    while (result == QRES_OK && got == room) {
        uint64_t left = samples->row_limit - counts->rows;
        const uint8_t *rows = piece;
        size_t count;

        result = can_borrow && counts->bytes >= job->before_size
                     ? borrow_piece(job, counts, &rows, room, &got, fault)
                     : pack_read(job, counts, piece, room, &got, fault);
        count = got / row_size;
        count = count < left ? count : (size_t)left;
        if (result == QRES_OK && packer->bound != NULL) {
            bound_samples_round(packer->bound, piece, count);
        }
        if (result == QRES_OK) {
            result = push_rows(packer, rows, count, row_size, fault);
            counts->rows += count;
        }
        if (result == QRES_OK && (got != count * row_size ||
                                  (got < room && samples->note.size != 0 &&
                                   counts->rows != samples->row_limit))) {
            result =
                refuse_rest(counts, samples, got - count * row_size, fault);
        }
    }
    free(piece);
    return result;
}

/*
 * Sizes the encoder for an array that is shorter than a row group. A smaller
 * allocation stays in the heap, so the next call has no page faults. The spare
 * row keeps the output the same: a full row group suggests that more follow.
 */
static int fit_group(struct pack_job *job, struct qres_encoder_config *config,
                     uint64_t row_count, struct fault *fault) {
    RETURN_IF_ERROR(check_group(job, config, fault));
    if (row_count < config->rows) {
        job->group = (uint32_t)row_count + 1;
    }
    return QRES_OK;
}

static int code_samples(const struct pack_job *wanted,
                        struct pack_counts *counts,
                        const struct samples *samples, struct fault *fault) {
    struct qres_encoder_config config = {0};
    struct packer packer = {0};
    struct bound_samples bound = {0};
    struct pack_job job = *wanted;
    struct qres_column *columns =
        calloc(samples->array.channels, sizeof *columns);
    int result = QRES_OK;

    if (columns == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* For arrays, lanes are faster to write and to read than a pipeline. */
    if (job.level == QRES_LEVEL_STANDARD) {
        job.level = QRES_LEVEL_ARCHIVE;
    }
    for (uint32_t i = 0; i < samples->array.channels; i++) {
        columns[i].type = (uint8_t)samples->array.type;
        if (NATIVE_ONLY(job.tail != NULL)) {
            columns[i] = job.tail->schema->columns[i];
            /* What is appended is not rounded. */
            columns[i].note_size = 0;
            columns[i].front.step = 0;
        }
    }
    config.columns = columns;
    config.column_count = samples->array.channels;
    config.note = samples->note.data;
    config.note_size = samples->note.size;
    if (job.tail == NULL && qres_array_is_converted(&samples->array)) {
        config.needs = QRES_ARRAY_FORMAT_LAYOUTS;
    }
    if (bound_is_chosen(&job.choice)) {
        result = bound_samples_open(&bound, &job, counts, columns,
                                    config.column_count, fault);
    }
    if (result == QRES_OK) {
        result = fit_group(&job, &config, samples->row_limit, fault);
    }
    if (result == QRES_OK) {
        result = packer_open(&packer, &job, &config, fault);
    }
    if (result == QRES_OK) {
        packer.bound = bound_is_chosen(&job.choice) ? &bound : NULL;
        result = push_all(&job, counts, samples, &packer, fault);
    }
    if (result == QRES_OK) {
        result = packer_finish(&packer, counts, fault);
    }
    packer_close(&packer);
    bound_samples_close(&bound);
    free(columns);
    return result;
}

/* What is appended has the columns of the file. */
static int compare_arrays(const struct pack_job *job,
                          const struct samples *samples, struct fault *fault) {
    const struct qres_array *array = &samples->array;

    if (!NATIVE_ONLY(job->tail != NULL) ||
        (array->type == job->type && array->channels == job->channels)) {
        return QRES_OK;
    }
    return fault_set(
        fault, QRES_E_DATA,
        "cannot append an array with %u columns of %s to a file with %u "
        "columns of %s; convert the array, or compress it to a new file",
        (unsigned)array->channels, type_name(array->type),
        (unsigned)job->channels, type_name(job->type));
}

int pack_samples(const struct pack_job *job, struct pack_counts *counts,
                 struct fault *fault) {
    struct samples samples = {0};
    int result = QRES_OK;

    samples.array.type = job->type;
    samples.array.channels = job->channels;
    samples.row_limit = UINT64_MAX;
    if (job->kind == SOURCE_NPY) {
        result = read_header(job, counts, &samples, fault);
        if (result == QRES_OK) {
            result = compare_arrays(job, &samples, fault);
        }
    } else if (NATIVE_ONLY(job->channels > QRES_COLUMNS_MAX)) {
        result = fault_set(fault, QRES_E_ARG,
                           "invalid --channels value '%u': expected at most %d",
                           (unsigned)job->channels, QRES_COLUMNS_MAX);
    }
    samples.row_size =
        qres_type_width(samples.array.type) * samples.array.channels;
    counts->columns = samples.array.channels;
    if (result == QRES_OK) {
        result = code_samples(job, counts, &samples, fault);
    }
    qres_array_free(&samples.array);
    qres_buffer_free(&samples.note);
    return result;
}

/* ---- what an input is --------------------------------------------------- */

int pack_detect(struct pack_job *job, uint32_t type, uint32_t channels,
                uint8_t *first, struct input_encoding *encoding,
                struct fault *fault) {
    struct input_start start = {job->in, first, 0};
    struct input_survey survey;

    job->channels = channels != 0 ? channels : 1;
    if (type != 0) {
        job->kind = SOURCE_RAW;
        job->type = (enum qres_type)(type - 1);
        return QRES_OK;
    }
    RETURN_IF_ERROR(input_unpack(job->in, fault));
    RETURN_IF_ERROR(input_survey_read(&survey, &start, &encoding->text, fault));
    if (input_survey_is_text(survey)) {
        RETURN_IF_ERROR(input_encoding_detect(encoding, &start, fault));
    }
    job->in = start.in;
    job->before = first;
    job->before_size = start.size;
    job->encoding = encoding->text;
    job->kind = survey.kind;
    job->imported = survey.imported;
    if (survey.is_stored) {
        return fault_set(fault, QRES_E_DATA,
                         "input is already a .qres file; to compress it with "
                         "other options, decompress it first");
    }
    if (job->kind == SOURCE_RAW && NATIVE_ONLY(job->in->is_unpacked)) {
        return fault_set(fault, QRES_E_ARG,
                         "the gzip file does not contain text; unpack it first "
                         "with gunzip, then specify --type and --channels");
    }
    if (job->kind == SOURCE_RAW) {
        return source_refuse(first, start.size, fault);
    }
    if (channels != 0) {
        return fault_set(fault, QRES_E_ARG, "--channels requires --type");
    }
    return QRES_OK;
}

const char *pack_suffix(const struct pack_job *job) {
    return job->imported != NULL ? job->imported->extensions[0]
                                 : source_suffix(job->kind);
}

static int pack_rows(const struct pack_job *job, struct pack_counts *counts,
                     struct fault *fault) {
    pack_once *code = job->kind == SOURCE_CSV ? layout_pack : pack_samples;

    return bound_is_chosen(&job->choice)
               ? bound_compare(job, code, counts, fault)
               : code(job, counts, fault);
}

/* A big-endian or Fortran-order array is read through a converting view. */
static int pack_converted(const struct pack_job *original,
                          const struct qres_array *array,
                          struct pack_counts *counts, struct fault *fault) {
    struct pack_job job = *original;
    struct npy_input input;
    int result = npy_input_open(&input, array, &job, fault);

    if (result == QRES_OK) {
        result = pack_rows(&job, counts, fault);
    }
    npy_input_close(&input);
    return result;
}

int pack(const struct pack_job *job, struct pack_counts *counts,
         struct fault *fault) {
    struct qres_array array = {0};
    int result = QRES_OK;

    memset(counts, 0, sizeof *counts);
    if (NATIVE_ONLY(job->imported != NULL)) {
        return pack_imported_format(job, NULL, counts, fault);
    }
    if (job->kind == SOURCE_NPY) {
        result = parse_npy_header(job, &array, fault);
    }
    if (result == QRES_OK) {
        result = qres_array_is_converted(&array)
                     ? pack_converted(job, &array, counts, fault)
                     : pack_rows(job, counts, fault);
    }
    qres_array_free(&array);
    counts->bytes = recoded_original_size(
        job->spooled != NULL ? job->spooled : job->in, counts->bytes);
    return result;
}
