/*
 * table_head.h: the preamble and header row of an input table.
 *
 * Module: file/write.
 */
#ifndef QRES_HOST_TABLE_HEAD_H
#define QRES_HOST_TABLE_HEAD_H

#include <stdbool.h>
#include <stdint.h>

#include "packer.h"
#include "rewrite.h"

/* ==== Table head (table_head.c) =========================================== */

/*
 * What stands above the rows of a text table. compress finds it out, by
 * --header and --skip where they are given; append holds it against the file
 * that the rows go to.
 */

struct table_head {
    struct qres_head_choice choice;
    struct qres_dialect dialect;
    struct qres_table_start start;  /* for struct pack_job */
    struct qres_buffer last;        /* append: the end of the file's text */
    bool defers_last;               /* append: see append_job_read_last */
    struct qres_append_head follow; /* append: the head of the new text */
    struct qres_rewrite rewrite;    /* for struct pack_job */
    struct qres_buffer first;       /* bytes of the input, rewritten */
    struct json_columns json;
    struct qres_buffer look; /* see "Long preambles" */
};

/* --header and --skip; QRES_E_ARG if they are no lines. */
int table_head_choose(struct table_head *head, const char *header,
                      uint32_t skip, struct fault *fault);
/* Sets job->start from the first bytes of its input, by that wish. */
int table_head_detect(struct table_head *head, struct pack_job *job,
                      struct fault *fault);
/* "; left out ..." for the report of append; "" if there is nothing to say. */
#define TABLE_HEAD_TEXT_SIZE 240
void table_head_describe(const struct table_head *head, const char *name,
                         char out[TABLE_HEAD_TEXT_SIZE]);
void table_head_free(struct table_head *head);

/* ---- table_limits.c: text beyond the limits of a table ------------------ */

/* The limit that makes a table a single text column; or NULL. */
const char *table_limits_exceeded(const struct table_head *head,
                                  const struct pack_job *job);
/* For readers: QRES_E_LIMIT if a limit hides the columns of the input. */
int table_limits_check(const struct table_head *head,
                       const struct pack_job *job, struct fault *fault);
/* Replaces the reason if the source has refused a long row. */
void table_limits_explain(const struct qres_table_encoder *source,
                          uint64_t rows_before, struct fault *fault);

/* ==== Long preambles (table_head.c) ======================================= */

/*
 * Reads past a long preamble, and reports doubts about it. Spec: spec/table.md
 * 2.
 */

/* Writes a warning; false if the header row is certain or was specified. */
#define PREAMBLE_DOUBT_SIZE 240
bool preamble_describe_doubt(const struct qres_dialect *dialect,
                             const struct qres_head_choice *choice,
                             char out[PREAMBLE_DOUBT_SIZE]);

#endif
