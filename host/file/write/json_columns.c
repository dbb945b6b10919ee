/*
 * json_columns.c: finds all columns of a JSON input before it is compressed.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "fault.h"
#include "packer.h"
#include "text_csv.h"

#define KEY_SHOWN_MAX 60

static int read_json(void *context, uint64_t offset, uint8_t *out, size_t size,
                     size_t *got) {
    struct json_columns *columns = context;
    struct qres_cell start = columns->survey.start;
    size_t held = offset < start.size ? start.size - (size_t)offset : 0;
    int result = QRES_OK;

    held = held < size ? held : size;
    if (held != 0) {
        memcpy(out, start.text + offset, held);
    }
    *got = 0;
    if (held < size && start.size == PACK_DETECT_SIZE) {
        result = input_read_at(columns->in, columns->origin + offset + held,
                               out + held, size - held, got, columns->fault);
    }
    *got += held;
    return result;
}

static bool is_named_as_lines(const char *name) {
    name = name != NULL ? platform_base_name(name) : NULL;
    return name != NULL &&
           (strstr(name, ".jsonl") != NULL || strstr(name, ".ndjson") != NULL);
}

int json_columns_survey(struct json_columns *columns, const struct input *in,
                        uint64_t origin, struct qres_rewrite *rewrite,
                        bool *found, struct fault *fault) {
    struct qres_json_survey *survey = &columns->survey;

    survey->read = read_json;
    survey->context = columns;
    survey->prefers_lines |= is_named_as_lines(in->name);
    columns->in = in;
    columns->origin = origin;
    columns->fault = fault;
    return qres_json_survey(survey, rewrite, found);
}

static int spool_pipe(struct json_columns *columns, struct pack_job *job,
                      struct fault *fault) {
    struct pack_job silent = *job;

    silent.progress.call = NULL;
    columns->has_spool = true;
    RETURN_IF_ERROR(
        pack_spool(&silent, &columns->spool, &columns->copy, fault));
    columns->copy.name = job->in->name;
    columns->copy.offset = job->before_size;
    job->spooled = job->in;
    job->in = &columns->copy;
    return QRES_OK;
}

static int survey_job(struct json_columns *columns, struct pack_job *job,
                      struct qres_rewrite *rewrite, bool *found,
                      struct fault *fault) {
    int result = job->in->can_seek || job->before_size < PACK_DETECT_SIZE
                     ? QRES_OK
                     : spool_pipe(columns, job, fault);

    columns->survey.start = (struct qres_cell){job->before, job->before_size};
    return result == QRES_OK
               ? json_columns_survey(columns, job->in,
                                     job->in->offset - job->before_size,
                                     rewrite, found, fault)
               : result;
}

int json_columns_find(struct json_columns *columns, struct pack_job *job,
                      struct qres_rewrite *rewrite, bool *found,
                      struct fault *fault) {
    struct qres_json_survey *survey = &columns->survey;
    int result = survey_job(columns, job, rewrite, found, fault);

    if (survey->refusal != NULL) {
        (void)snprintf(columns->notice, sizeof columns->notice,
                       "%s; it is stored as plain text", survey->refusal);
    } else if (survey->warning != NULL) {
        (void)snprintf(columns->notice, sizeof columns->notice,
                       "%s; `qres decompress` restores all of the text",
                       survey->warning);
    }
    return result;
}

static struct qres_cell skip_comments(struct qres_cell text) {
    while (text.size != 0 && (text.text[0] == '\n' || text.text[0] == '\r' ||
                              qres_line_marker_size(text) != 0)) {
        text = qres_cell_after(text, qres_lines_skip(text, 1));
    }
    return text;
}

void json_columns_check_comments(struct json_columns *columns,
                                 struct qres_cell start) {
    struct qres_cell text = qres_line_unmarked(start);
    struct qres_cell rest = skip_comments(text);
    struct qres_json_document document = {0};
    struct qres_json_array array;

    if (rest.size == text.size || !qres_json_document_begins(rest)) {
        return;
    }
    qres_json_document_put(&document, rest);
    if (document.foreign_from == 0 &&
        qres_json_document_end(&document, &array)) {
        (void)snprintf(columns->notice, sizeof columns->notice,
                       "the JSON array follows a comment, so it is read as "
                       "plain text; remove the comment to query its objects");
    }
}

/* ---- append ---------------------------------------------------------- */

static bool has_key(const struct qres_rewrite *rewrite, struct qres_cell key) {
    for (uint32_t i = 0; i < rewrite->keys; i++) {
        if (qres_cell_same(qres_json_key(rewrite, i), key)) {
            return true;
        }
    }
    return false;
}

/* A path without the quotes of its keys, and with dots between them. */
static void show_key(struct qres_cell path, char out[KEY_SHOWN_MAX + 1]) {
    size_t size = 0;

    for (size_t i = 0; i < path.size && size < KEY_SHOWN_MAX; i++) {
        if (path.text[i] != '"') {
            out[size++] = (char)(path.text[i] == '\t' ? '.' : path.text[i]);
        }
    }
    out[size] = '\0';
}

/* Returns the number of keys that the file has too. */
static uint32_t report_new_keys(struct json_columns *columns,
                                const struct qres_rewrite *file,
                                const struct qres_rewrite *input) {
    char first[KEY_SHOWN_MAX + 1] = "";
    char more[24] = "";
    uint32_t count = 0;

    for (uint32_t i = 0; i < input->keys; i++) {
        if (!has_key(file, qres_json_key(input, i)) && count++ == 0) {
            show_key(qres_json_key(input, i), first);
        }
    }
    if (count > 1) {
        (void)snprintf(more, sizeof more, " and %u more", (unsigned)count - 1);
    }
    if (count != 0) {
        (void)snprintf(
            columns->notice, sizeof columns->notice,
            "the file has no column for the key \"%s\"%s; the values "
            "are stored, but to query them, decompress the file and "
            "compress it again",
            first, more);
    }
    return input->keys - count;
}

static const char *find_obstacle(const struct qres_json_survey *survey,
                                 const struct qres_rewrite *file,
                                 const struct qres_rewrite *input) {
    if (file->is_array && file->envelope.size == file->opening_size) {
        return "the existing file does not hold the end of its JSON array";
    }
    if (survey->exceeds_limit) {
        return survey->refusal;
    }
    if (input->is_array != file->is_array) {
        return file->is_array ? "the existing file is a JSON array, but the "
                                "input is not an array of objects"
                              : "the existing file is JSON Lines, but the "
                                "input is a JSON array";
    }
    return survey->drops_objects ? survey->warning : NULL;
}

int json_columns_follow(struct json_columns *columns, struct pack_job *job,
                        struct qres_rewrite *rewrite, struct fault *fault) {
    struct qres_json_survey *survey = &columns->survey;
    struct qres_rewrite input = {.swaps = rewrite->swaps};
    const char *obstacle;
    bool is_found = false;
    int result;

    survey->keeps_objects = !rewrite->nested;
    survey->forces_nesting = rewrite->nested;
    survey->prefers_lines = !rewrite->is_array;
    survey->expects_array = rewrite->is_array;
    result = survey_job(columns, job, &input, &is_found, fault);
    obstacle = find_obstacle(survey, rewrite, &input);
    if (obstacle == NULL && report_new_keys(columns, rewrite, &input) == 0) {
        obstacle = "most input lines are not JSON objects with the keys of the "
                   "existing file";
    }
    rewrite->rows_from = input.rows_from;
    rewrite->rows_end = input.rows_end;
    qres_rewrite_free(&input);
    return result == QRES_OK && obstacle != NULL
               ? fault_set(fault, QRES_E_DATA,
                           "%s; compress the input to a new file", obstacle)
               : result;
}

void json_columns_close(struct json_columns *columns) {
    if (columns->has_spool) {
        output_close(&columns->spool);
        columns->has_spool = false;
    }
}
