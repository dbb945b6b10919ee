/*
 * append_job.c: more rows at the end of a .qres file.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "compress_job.h"
#include "fault.h"
#include "native_only.h"
#include "text_encoding.h"
#include "input_survey.h"

/* ---- the encoding of new rows ------------------------------------------- */

/* Completes job->stored and job->tail with the last rows. */
static void adopt_last_rows(struct append_job *job) {
    struct table_encoding *stored = &job->stored;
    struct qres_cell last = {job->head.last.data, job->head.last.size};

    job->tail.last_text = last;
    if (stored->search != SEARCHED_ENOUGH && !stored->has_head_evidence &&
        last.size != 0) {
        size_t partial = text_field_size(last); /* the start may be cut off */

        encoding_survey_add(
            &stored->survey,
            (struct qres_cell){last.text + partial, last.size - partial});
        stored->converter.encoding = encoding_guess(&stored->survey);
    }
}

/* Whether the table is ASCII, as far as it was searched. */
static bool is_open_to_any(const struct append_job *job) {
    const struct table_encoding *stored = &job->stored;

    return job->tail.source.kind == SOURCE_CSV &&
           !stored->converter.encoding.is_given &&
           stored->survey.utf8 + stored->survey.legacy == 0;
}

/* Line noise in a recorded row must not change how later rows are stored. */
static bool converts_logged_rows(const struct append_job *job) {
    const struct text_encoding *encoding = &job->stored.converter.encoding;

    return text_encoding_is_legacy(encoding) &&
           (encoding->is_given || job->stored.has_head_evidence);
}

/*
 * Sets next->encoding, and makes next->in give text in that encoding. The bytes
 * of `start` are next->before, which is converted too, or NULL.
 */
static int append_encoding_follow(struct append_job *job, struct pack_job *next,
                                  struct input_start start,
                                  struct fault *fault) {
    struct qres_cell text = {start.bytes, start.size};
    struct qres_cell last = {job->head.last.data, job->head.last.size};
    struct recoding how = {job->is_logged ? RECODING_LENIENT : RECODING_CONVERT,
                           job->input.text,
                           {0}};
    int result;

    if (!job->is_logged && is_open_to_any(job) &&
        (how.from.is_given || text_ascii_size(text) != text.size)) {
        table_encoding_settle(&job->stored);
    }
    how.to = next->encoding = job->stored.converter.encoding;
    if (!job->is_logged && how.to.kind >= ENCODING_UTF16 &&
        text_layer_ends_odd(last)) {
        return fault_set(fault, QRES_E_DATA,
                         "the existing UTF-16 text ends in the middle of a "
                         "character; combine the tables in a new file with "
                         "`qres compress --join`");
    }
    if (job->is_logged ? !converts_logged_rows(job)
                       : how.from.kind == ENCODING_UTF8 && !how.from.is_given &&
                             is_open_to_any(job)) {
        return QRES_OK;
    }
    result = input_encoding_recode(&job->input, &start, &how, fault);
    next->in = start.in;
    next->before_size = start.size;
    return result;
}

/* ---- the file so far ---------------------------------------------------- */

static int read_schema(struct append_job *job, uint64_t offset,
                       struct fault *fault) {
    struct file_chunk chunk;

    if (offset != 0) {
        file_reader_seek(&job->reader, offset);
        RETURN_IF_ERROR(file_reader_next(&job->reader, &chunk, fault));
        if (job->reader.lacks_prior) {
            return file_reader_refuse(&job->reader, fault);
        }
    }
    if (offset == 0 || !job->reader.has_schema) {
        return fault_at(
            fault, QRES_E_DATA, offset != 0 ? offset : job->index.end,
            "cannot append: the file has no intact SCHEMA chunk (column "
            "definitions); create a new file with `qres compress`");
    }
    return source_format_read(&job->reader.schema, &job->tail.source, fault);
}

/* Level quick never states a sentinel without a step, nor the default one. */
static bool has_archive_mark(const struct qres_column *column) {
    const struct qres_front *front = &column->front;

    return front->has_missing &&
           (front->step == 0 ||
            front->missing == qres_type_missing((enum qres_type)column->type));
}

/* A quick page, or one of an append at another level, changes nothing. */
static uint8_t level_of_pipeline_page(const struct append_job *job,
                                      const struct file_page *page) {
    unsigned method = page->bytes[0] & 15;
    unsigned level = qres_transform_level(page->bytes, page->size);

    if (level == QRES_LEVEL_ARCHIVE || method == QRES_METHOD_LANES ||
        method == QRES_METHOD_LISTED) {
        return QRES_LEVEL_ARCHIVE;
    }
    return level == QRES_LEVEL_STANDARD ? QRES_LEVEL_STANDARD : job->level;
}

/* For a page that is neither raw nor constant. */
static uint8_t level_of_page(const struct append_job *job,
                             const struct file_page *page) {
    unsigned method = page->bytes[0] & 15;

    if (job->format >= QRES_FORMAT_PIPELINE) {
        return level_of_pipeline_page(job, page);
    }
    if (job->format == QRES_FORMAT_QUICK) {
        return method == QRES_METHOD_QUICK ? QRES_LEVEL_QUICK
                                           : QRES_LEVEL_ARCHIVE;
    }
    return method == QRES_METHOD_LANES || method == QRES_METHOD_LISTED ||
                   qres_transform_level(page->bytes, page->size) ==
                       QRES_LEVEL_ARCHIVE
               ? QRES_LEVEL_ARCHIVE
               : QRES_LEVEL_DEFAULT;
}

/* A cut may leave a SCHEMA behind the last group. */
static int find_level(struct append_job *job, size_t index,
                      struct fault *fault) {
    const struct group_place *place = &job->index.places.items[index];
    struct file_chunk chunk;
    struct file_group group;

    file_reader_seek(&job->reader, place->group.offset);
    RETURN_IF_ERROR(file_reader_next(&job->reader, &chunk, fault));
    RETURN_IF_ERROR(file_reader_group(&job->reader, &chunk, &group, fault));
    for (uint32_t i = 0; i < job->reader.schema.column_count; i++) {
        struct file_page page;

        file_group_page(&group, &page);
        if (job->reader.schema.columns[i].type != QRES_TYPE_BYTES &&
            page.size != 0 && page.bytes[0] > QRES_METHOD_CONSTANT &&
            job->level != QRES_LEVEL_ARCHIVE) {
            job->level = level_of_page(job, &page);
        }
        if (job->level == QRES_LEVEL_QUICK &&
            has_archive_mark(&job->reader.schema.columns[i])) {
            job->level = QRES_LEVEL_ARCHIVE;
        }
    }
    return QRES_OK;
}

/*
 * A short row group often has no page that records the level. The last long one
 * then decides, or else the first.
 */
static int find_pipeline_level(struct append_job *job, struct fault *fault) {
    const struct group_place *places = job->index.places.items;
    size_t index = job->index.places.count - 1;

    while (index != 0 &&
           places[index].group.row_count < QRES_TRANSFORM_ROWS_MIN) {
        index--;
    }
    if (index == job->index.places.count - 1) {
        index = 0;
    }
    RETURN_IF_ERROR(read_schema(job, places[index].group.schema_offset, fault));
    return find_level(job, index, fault);
}

static int look_at_end(struct append_job *job, struct input *file,
                       const struct qres_prior *prior, struct fault *fault) {
    const struct group_place *places = job->index.places.items;
    size_t count = job->index.places.count;
    uint64_t last = count != 0 ? places[count - 1].group.schema_offset
                               : job->index.schema_offset;

    RETURN_IF_ERROR(file_reader_open(&job->reader, file, prior, fault));
    RETURN_IF_ERROR(read_schema(job, last, fault));
    if (job->tail.source.kind == SOURCE_CSV && count != 0) {
        RETURN_IF_ERROR(table_head_last(&job->head, &job->reader,
                                        &places[count - 1], fault));
    }
    /* Raw and constant pages reveal no level. */
    job->level = job->format == QRES_FORMAT_QUICK ? QRES_LEVEL_QUICK
                                                  : QRES_LEVEL_DEFAULT;
    if (job->format >= QRES_FORMAT_LANES && count != 0) {
        RETURN_IF_ERROR(find_level(job, count - 1, fault));
    }
    /* One row group of level archive may look like one of level quick. */
    if (job->level == QRES_LEVEL_QUICK && count > 1) {
        RETURN_IF_ERROR(read_schema(job, places[0].group.schema_offset, fault));
        RETURN_IF_ERROR(find_level(job, 0, fault));
    }
    if (job->format >= QRES_FORMAT_PIPELINE) {
        if (job->level == QRES_LEVEL_DEFAULT && count > 1) {
            RETURN_IF_ERROR(find_pipeline_level(job, fault));
        }
        if (job->level == QRES_LEVEL_DEFAULT) {
            job->level = QRES_LEVEL_STANDARD;
        }
    }
    return read_schema(job, job->index.schema_offset, fault);
}

int append_job_open(struct append_job *job, struct input *file,
                    const struct qres_prior *prior, struct fault *fault) {
    if (!file->can_seek) {
        return fault_set(
            fault, QRES_E_IO,
            "not a regular file; pipes and devices cannot be appended to");
    }
    RETURN_IF_ERROR(magic_read(file, &job->format, fault));
    RETURN_IF_ERROR(job->index.end != 0
                        ? group_index_extend(&job->index, file, fault)
                        : group_index_read(&job->index, file,
                                           GROUP_INDEX_NO_COLUMN, fault));
    if (job->index.is_damaged) {
        return fault_at(
            fault, QRES_E_DATA, job->index.end,
            "cannot append to a corrupt file: intact rows after the corrupt "
            "chunk would be lost; check it with `qres verify`");
    }
    RETURN_IF_ERROR(look_at_end(job, file, prior, fault));
    RETURN_IF_ERROR(table_encoding_schema(&job->stored, &job->reader, fault));
    adopt_last_rows(job);
    job->head.defers_last &=
        job->tail.source.kind == SOURCE_CSV && job->index.places.count != 0;
    job->prior = prior;
    job->tail.file = file;
    job->tail.index = &job->index;
    job->tail.schema = &job->reader.schema;
    job->tail.offset = job->index.end;
    job->tail.index_offset = job->index.index_offset;
    job->tail.version = job->reader.schema.version + 1;
    job->tail.rows = job->index.rows;
    return QRES_OK;
}

int append_job_read_last(struct append_job *job, struct fault *fault) {
    const struct group_place *last;
    struct input in = *job->tail.file;
    struct source_format source;
    struct file_reader reader; /* the job's keeps the last schema */

    if (!job->head.defers_last) {
        return QRES_OK;
    }
    job->head.defers_last = false;
    last = &job->index.places.items[job->index.places.count - 1];
    if (file_reader_start(&reader, &in, job->prior, last->group.schema_offset,
                          &source, fault) == QRES_OK &&
        table_head_last(&job->head, &reader, last, fault) == QRES_OK) {
        adopt_last_rows(job);
    }
    file_reader_close(&reader);
    return fault->result;
}

/* ---- the new rows ------------------------------------------------------- */

static int check_kind(const struct append_job *job, struct pack_job *next,
                      uint32_t type, uint32_t channels, struct fault *fault) {
    const struct input_survey survey =
        input_survey_bytes((struct qres_cell){next->before, next->before_size});
    enum source_kind stored = job->tail.source.kind;
    const struct qres_schema *schema = &job->reader.schema;

    if (type == 0 && survey.is_stored) {
        return fault_set(fault, QRES_E_DATA,
                         "cannot append a .qres file; decompress it first, or "
                         "use `qres merge` for tables");
    }
    /* Samples may happen to look like text. */
    next->kind =
        type != 0 || (stored == SOURCE_RAW && input_survey_is_text(survey))
            ? SOURCE_RAW
            : survey.kind;
    if (stored == SOURCE_TYPED) {
        return next->kind == SOURCE_CSV
                   ? QRES_OK
                   : fault_set(fault, QRES_E_ARG,
                               "cannot append %s to a table; expected CSV",
                               input_survey_noun(next->kind));
    }
    if (next->kind != stored) {
        return fault_set(fault, QRES_E_ARG,
                         "cannot append %s to a file created from %s; convert "
                         "the input, or compress it to a new file",
                         input_survey_noun(next->kind),
                         input_survey_noun(stored));
    }
    for (uint32_t i = 1; next->kind != SOURCE_CSV && i < schema->column_count;
         i++) {
        if (schema->columns[i].type != schema->columns[0].type) {
            return fault_set(
                fault, QRES_E_VERSION,
                "cannot append samples to a file whose channels have different "
                "types; compress them to a new file");
        }
    }
    next->channels = schema->column_count;
    next->type = (enum qres_type)schema->columns[0].type;
    if ((type != 0 && (enum qres_type)(type - 1) != next->type) ||
        (channels != 0 && channels != next->channels)) {
        return fault_set(fault, QRES_E_ARG,
                         "--type and --channels must match the existing file: "
                         "%u channel(s) of %s",
                         (unsigned)next->channels, type_name(next->type));
    }
    return QRES_OK;
}

int append_check_level(unsigned format, unsigned level, struct fault *fault) {
    if (format < level_format(level)) {
        return fault_set(
            fault, QRES_E_VERSION,
            "the existing file has format %u.%u, which does not support level "
            "%s; use another level, or decompress and recompress the file",
            format >> 8, format & 255u, level_name(level));
    }
    return QRES_OK;
}

int append_job_continue(struct append_job *job, struct pack_job *next,
                        struct fault *fault) {
    next->tail = &job->tail;
    next->prior.bytes = job->reader.prior;
    next->format = job->format;
    return append_check_level(job->format, next->level, fault);
}

/* Whether the input depends on neither the last rows nor their encoding. */
static bool is_plain_sequel(const struct append_job *job,
                            struct qres_cell text) {
    const struct source_format *source = &job->tail.source;
    struct qres_dialect dialect = {0};
    bool is_plain =
        job->head.choice.header == 0 && job->head.choice.skip == 0 &&
        source->rewrite == NULL && text.size < PACK_DETECT_SIZE &&
        text_ascii_size(text) == text.size && !job->input.text.is_given &&
        job->input.text.kind == ENCODING_UTF8 &&
        qres_dialect_unpack(&dialect, source->detail, source->detail_size) ==
            QRES_OK &&
        qres_dialect_is_repeated(&dialect, text);

    qres_dialect_free(&dialect);
    return is_plain;
}

/* `first` [PACK_DETECT_SIZE] receives the start of the input. */
static int append_input(struct append_job *job, struct pack_job *next,
                        const struct input_choice *choice, uint8_t *first,
                        struct pack_counts *counts, struct fault *fault) {
    bool is_typed = job->tail.source.kind == SOURCE_TYPED;
    bool wants_text =
        choice->type == 0 && (is_typed || job->tail.source.kind == SOURCE_CSV);
    struct input_start start = {.in = next->in};
    struct input_survey survey;
    int result = QRES_OK;

    start.bytes = first;
    RETURN_IF_ERROR(append_job_continue(job, next, fault));
    RETURN_IF_ERROR(input_survey_read(
        &survey, &start,
        wants_text && !job->is_logged ? &job->input.text : NULL, fault));
    next->before = first;
    next->before_size = start.size;
    if (NATIVE_ONLY(job->head.defers_last) &&
        !is_plain_sequel(job, (struct qres_cell){first, start.size})) {
        RETURN_IF_ERROR(append_job_read_last(job, fault));
    }
    if (is_typed && survey.imported != NULL && choice->type == 0 &&
        !job->is_logged) {
        next->imported = survey.imported;
        return typed_import_format(job, next, counts, fault);
    }
    if (wants_text && input_survey_is_text(survey)) {
        RETURN_IF_ERROR(append_encoding_follow(job, next, start, fault));
    }
    RETURN_IF_ERROR(
        check_kind(job, next, choice->type, choice->channels, fault));
    if (is_typed) {
        return typed_import(job, next, counts, fault);
    }
    if (wants_text) {
        next->watches_layout = !job->by_name && !job->is_logged;
        result = table_head_follow(&job->head, next, fault);
    }
    if (result != QRES_OK && text_encoding_is_legacy(&next->encoding)) {
        table_encoding_string(&job->stored, fault->reason,
                              sizeof fault->reason);
    }
    return result == QRES_OK ? pack(next, counts, fault) : result;
}

int append_job_pack(struct append_job *job, struct pack_job *next,
                    uint32_t type, uint32_t channels,
                    struct pack_counts *counts, struct fault *fault) {
    const struct input_choice choice = {.type = type, .channels = channels};
    uint8_t *first = malloc(PACK_DETECT_SIZE);
    int result = first != NULL
                     ? append_input(job, next, &choice, first, counts, fault)
                     : fault_memory(fault);

    next->before = NULL;
    next->before_size = 0;
    free(first);
    return result;
}

int append_job_rows(struct append_job *job, struct pack_job *next,
                    struct pack_counts *counts, struct fault *fault) {
    const struct source_format *source = &job->tail.source;
    struct table_head *head = &job->head;
    int result = append_job_continue(job, next, fault);

    if (result == QRES_OK && job->tail.source.kind == SOURCE_TYPED) {
        head->choice.header = QRES_HEADER_NONE;
        return typed_import(job, next, counts, fault);
    }
    if (result == QRES_OK) {
        result = qres_dialect_unpack(&head->dialect, job->tail.source.detail,
                                     job->tail.source.detail_size);
    }
    if (result == QRES_OK && source_is_json(source) &&
        !source_is_json_array(source)) {
        head->dialect.json_depth = source_json_depth(source);
        next->rewrite = &head->rewrite;
        result = qres_rewrite_unpack(&head->rewrite, source->rewrite,
                                     source->rewrite_size);
    }
    if (result == QRES_OK) {
        result = append_encoding_follow(
            job, next, (struct input_start){.in = next->in}, fault);
    }
    if (result != QRES_OK) {
        return fault_code(fault, result);
    }
    next->kind = SOURCE_CSV;
    next->start = &head->start;
    head->start.dialect = &head->dialect;
    head->start.joins = table_head_joins(head);
    return pack(next, counts, fault);
}

void append_job_close(struct append_job *job) {
    file_reader_close(&job->reader);
    group_index_free(&job->index);
    table_head_free(&job->head);
    table_encoding_close(&job->stored);
    input_encoding_close(&job->input);
}
