/*
 * json_columns.h: finds all columns of a JSON input before it is compressed.
 *
 * Module: file/write. Spec: spec/table.md 8.2, 8.3 and 8.5.
 */
#ifndef QRES_FILE_JSON_COLUMNS_H
#define QRES_FILE_JSON_COLUMNS_H

#include "json_survey.h"
#include "packer.h"

#define JSON_NOTICE_SIZE 256

/* Zeroed before use. */
struct json_columns {
    struct qres_json_survey survey; /* the caller sets `start` and the wishes */
    char notice[JSON_NOTICE_SIZE];  /* a warning for the user; or empty */
    /* The temporary copy of a pipe, which has to be read more than once. */
    struct output spool;
    struct input copy;
    bool has_spool;
    /* During the survey. */
    const struct input *in;
    uint64_t origin;
    struct fault *fault;
};

/*
 * Runs qres_json_survey on the text that begins at `origin` in an input, which
 * must be able to seek unless survey.start is all of the text.
 */
int json_columns_survey(struct json_columns *columns, const struct input *in,
                        uint64_t origin, struct qres_rewrite *rewrite,
                        bool *found, struct fault *fault);
/* The same for a new file. May replace job->in by the copy of a pipe. */
int json_columns_find(struct json_columns *columns, struct pack_job *job,
                      struct qres_rewrite *rewrite, bool *found,
                      struct fault *fault);
/*
 * The same for an append: prepares the file's `rewrite` for the new text, and
 * reports keys that it lacks. QRES_E_DATA if the text cannot continue the file.
 */
int json_columns_follow(struct json_columns *columns, struct pack_job *job,
                        struct qres_rewrite *rewrite, struct fault *fault);
/* Sets the notice if only leading comments keep `start` from being an array. */
void json_columns_check_comments(struct json_columns *columns,
                                 struct qres_cell start);
void json_columns_close(struct json_columns *columns);

#endif
