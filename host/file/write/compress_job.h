/*
 * compress_job.h: compresses an input into a new file.
 *
 * Module: file/write. append_job.h adds rows to an existing file.
 */
#ifndef QRES_HOST_COMPRESS_JOB_H
#define QRES_HOST_COMPRESS_JOB_H

#include <stdint.h>

#include "table_head.h"

/* What the user says of the input; zeroed: it is found out. */
struct input_choice {
    uint32_t type;        /* of raw samples: enum qres_type + 1 */
    uint32_t channels;    /* of them */
    const char *header;   /* line of the names, from 1 on, or "none" */
    uint32_t skip;        /* lines above the table */
    const char *encoding; /* of text, such as "windows-1252" */
};

/* Zeroed before it is opened. */
struct compress_job {
    struct pack_job pack; /* the caller's wishes, and its input */
    struct table_head head;
    struct input_encoding encoding;
    uint8_t *first; /* bytes of the input */
};

/*
 * Finds out what the input is, which job->pack.kind tells then. The caller
 * chooses an output by that, and codes by pack(&job->pack, ...). An input that
 * has a start is a table that is known already.
 */
int compress_job_open(struct compress_job *job,
                      const struct input_choice *choice, struct fault *fault);
void compress_job_close(struct compress_job *job);

/* The name of an enum qres_level, and the oldest format that supports it. */
const char *level_name(unsigned level);
unsigned level_format(unsigned level);

/* "edge" or "1"; NULL: the default. QRES_E_ARG if there is no such level. */
int level_choose(const char *name, uint8_t *level, struct fault *fault);

#endif
