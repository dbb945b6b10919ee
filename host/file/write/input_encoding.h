/*
 * input_encoding.h: the character encoding of text that is compressed.
 *
 * Module: file/write. Spec: spec/table.md 6.1 and 8.9.
 */
#ifndef QRES_INPUT_ENCODING_H
#define QRES_INPUT_ENCODING_H

#include "recoded_input.h"

struct pack_job;

/* Zeroed, except for `text` if the user chose it. */
struct input_encoding {
    struct text_encoding text;
    struct input view; /* replaces the job's input if that is converted */
    char warning[ENCODING_WARNING_SIZE]; /* or "" */
};

/*
 * Finds the encoding of a new table from job->before, which is `first`
 * [PACK_DETECT_SIZE]. If the text needs a layer, job->in and job->before then
 * give its stored form. Binary input is left alone.
 */
int input_encoding_detect(struct input_encoding *encoding, struct pack_job *job,
                          uint8_t *first, struct fault *fault);
/* Makes job->in and job->before, which is `first`, give converted text. */
int input_encoding_recode(struct input_encoding *encoding, struct pack_job *job,
                          uint8_t *first, const struct recoding *how,
                          struct fault *fault);
void input_encoding_close(struct input_encoding *encoding);

#endif
