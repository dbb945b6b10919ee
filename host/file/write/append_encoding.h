/*
 * append_encoding.h: converts new rows to the encoding of the existing table.
 *
 * Module: file/write.
 */
#ifndef QRES_APPEND_ENCODING_H
#define QRES_APPEND_ENCODING_H

#include "append_job.h"

/* Finds job->stored from the schema and the last rows, which are read. */
int append_encoding_open(struct append_job *job, struct fault *fault);
/*
 * Sets next->encoding, and makes next->in give text in that encoding. `first`
 * [PACK_DETECT_SIZE] is next->before, which is converted too, or NULL.
 */
int append_encoding_follow(struct append_job *job, struct pack_job *next,
                           uint8_t *first, struct fault *fault);

#endif
