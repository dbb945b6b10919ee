/*
 * append_job.h: more rows at the end of a .qres file.
 *
 * Module: file/write. Chunks are added behind END, so a run that is killed at
 * any moment leaves all that was there, and whole groups of what is new. A
 * reader walks the chunks of such a file; the next append drops what is
 * left of a chunk and goes on behind the last whole one.
 */
#ifndef QRES_FILE_APPEND_JOB_H
#define QRES_FILE_APPEND_JOB_H

#include "file_reader.h"
#include "group_index.h"
#include "packer.h"
#include "table_encoding.h"
#include "table_head.h"

struct typed_retry;

/* A file to which rows are to be added; zeroed before it is opened. */
struct append_job {
    struct table_head head; /* its `choice` is the caller's */
    struct group_index index;
    struct file_reader reader; /* its schema is the last one */
    struct tail tail;
    struct table_encoding stored; /* of the existing text */
    struct input_encoding input;  /* of the new text; `text` is the caller's */
    uint16_t format; /* that the file tells: nothing newer may follow */
    bool by_name;    /* the caller's: a typed table matches columns by name */
    bool is_logged;  /* the caller's: a program wrote the text for this file */
    uint8_t level;   /* archive or quick as the last row group, or edge */
    struct typed_retry *retry; /* the caller's; see typed_append.h; or NULL */
};

/* Two appends at a time would write over each other: *lock is to be closed. */
int append_lock(int *lock, const char *path, struct fault *fault);
/*
 * Looks at the file so far, which must live as long as the job. New chunks
 * are to stand at job->index.end, and nothing behind them.
 *
 *   prior   in  for a file that names it; zeroed: none at hand
 *   format  in  as that of struct pack_job
 */
int append_job_open(struct append_job *job, struct input *file,
                    const struct qres_prior *prior, uint32_t format,
                    struct fault *fault);
/* Sets the fields of `next` that follow from the file. */
int append_job_continue(struct append_job *job, struct pack_job *next,
                        struct fault *fault);
/*
 * Codes all of next->in behind it. Of `next` the caller has filled in what it
 * wishes; the rest follows from the file. `type` and `channels` are as in
 * pack_detect, and refused if the file has others.
 */
int append_job_pack(struct append_job *job, struct pack_job *next,
                    uint32_t type, uint32_t channels,
                    struct pack_counts *counts, struct fault *fault);
/* The same for rows of a table's text that go on where the last ones end. */
int append_job_rows(struct append_job *job, struct pack_job *next,
                    struct pack_counts *counts, struct fault *fault);
void append_job_close(struct append_job *job);

/* QRES_E_VERSION if a file of that format cannot hold pages of the level. */
int append_check_level(unsigned format, unsigned level, struct fault *fault);

#endif
