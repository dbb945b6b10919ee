/*
 * json_columns.c: finds all columns of a JSON input before it is compressed.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include <string.h>

#include "fault.h"
#include "packer.h"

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

int json_columns_find(struct json_columns *columns, struct pack_job *job,
                      struct qres_rewrite *rewrite, bool *found,
                      struct fault *fault) {
    if (!job->in->can_seek && job->before_size >= PACK_DETECT_SIZE) {
        RETURN_IF_ERROR(spool_pipe(columns, job, fault));
    }
    columns->survey.start = (struct qres_cell){job->before, job->before_size};
    return json_columns_survey(columns, job->in,
                               job->in->offset - job->before_size, rewrite,
                               found, fault);
}

/* ---- append ---------------------------------------------------------- */

static const char *find_obstacle(const struct qres_json_survey *survey,
                                 const struct qres_rewrite *file,
                                 const struct qres_rewrite *input) {
    if (file->is_array && file->envelope.size == file->opening_size) {
        return "the existing file does not hold the end of its JSON array";
    }
    if (survey->exceeds_limit || survey->drops_objects) {
        return qres_json_loss(input);
    }
    if (input->is_array != file->is_array) {
        return file->is_array ? "the existing file is a JSON array, but the "
                                "input is not an array of objects"
                              : "the existing file is JSON Lines, but the "
                                "input is a JSON array";
    }
    return NULL;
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
    result = json_columns_find(columns, job, &input, &is_found, fault);
    obstacle = find_obstacle(survey, rewrite, &input);
    for (uint32_t i = 0; i < input.keys; i++) {
        columns->new_key_count +=
            qres_json_find_key(rewrite, qres_json_key(&input, i)) ==
            rewrite->keys;
    }
    if (rewrite->keys + columns->new_key_count >= QRES_TABLE_COLUMNS_MAX) {
        obstacle = "the new keys exceed the limit of 4,094 keys";
    } else if (obstacle == NULL && columns->new_key_count == input.keys) {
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
