/*
 * append_encoding.c: converts new rows to the encoding of the existing table.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include "text_encoding.h"

int append_encoding_open(struct append_job *job, struct fault *fault) {
    struct table_encoding *stored = &job->stored;
    struct qres_cell last = {job->head.last.data, job->head.last.size};
    int result = table_encoding_schema(stored, &job->reader, fault);

    if (result == QRES_OK && stored->search != SEARCHED_ENOUGH &&
        !stored->has_head_evidence && last.size != 0) {
        size_t partial = text_field_size(last); /* the start may be cut off */

        encoding_survey_add(
            &stored->survey,
            (struct qres_cell){last.text + partial, last.size - partial});
        stored->converter.encoding = encoding_guess(&stored->survey);
    }
    return result;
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

int append_encoding_follow(struct append_job *job, struct pack_job *next,
                           uint8_t *first, struct fault *fault) {
    struct qres_cell text = {first, first != NULL ? next->before_size : 0};
    struct input_start start = {next->in, first, text.size};
    struct qres_cell last = {job->head.last.data, job->head.last.size};
    struct recoding how = {job->is_logged ? RECODING_LENIENT : RECODING_CONVERT,
                           job->input.text,
                           {0}};
    int result = job->is_logged
                     ? QRES_OK
                     : text_encoding_find_utf16(&how.from, text, fault);

    if (result != QRES_OK || (how.from.kind < ENCODING_UTF16 && first != NULL &&
                              source_detect(first, text.size) != SOURCE_CSV)) {
        return result;
    }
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
