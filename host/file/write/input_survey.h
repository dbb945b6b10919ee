/*
 * input_survey.h: what an input of compress, append, join or merge is.
 *
 * Module: file/write.
 */
#ifndef QRES_HOST_INPUT_SURVEY_H
#define QRES_HOST_INPUT_SURVEY_H

#include <stdbool.h>

#include "base_collections.h"
#include "source_format.h"

struct format_entry;
struct input;
struct input_start;
struct text_encoding;

struct input_survey {
    enum source_kind kind; /* that it would be stored as */
    bool is_stored;        /* it is a .qres file, so `kind` does not apply */
    const struct format_entry *imported; /* reads the input; or NULL */
};

/* Opens rows for an existing or a joined table, and unpacks gzip. */
int input_open_rows(struct input *in, const char *path, struct fault *fault);

/* From the first bytes, in which text must be compatible with ASCII. */
struct input_survey input_survey_bytes(struct qres_cell first);
/*
 * Reads the first bytes of start->in into `start`, and surveys them. Unless
 * `encoding` is NULL, UTF-16 counts as text and is noted there.
 */
int input_survey_read(struct input_survey *survey, struct input_start *start,
                      struct text_encoding *encoding, struct fault *fault);
/*
 * Zeroed unless the path is a readable regular file. Consumes no pipe, and
 * unpacks nothing: an imported format in gzip is recognised by its name.
 */
struct input_survey input_survey_path(const char *path);

static inline bool input_survey_is_text(struct input_survey survey) {
    return survey.kind == SOURCE_CSV && !survey.is_stored;
}

/* Whether only the file library can read its rows, not the text parsers. */
static inline bool input_survey_needs_reader(struct input_survey survey) {
    return survey.imported != NULL || survey.is_stored;
}

/* For messages, such as "a NumPy array". */
const char *input_survey_noun(enum source_kind kind);

#endif
