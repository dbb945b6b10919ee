/*
 * text_pipeline.h: groups of a table to text, several at a time.
 *
 * Module: file/read. Spec: spec/table.md 1.
 */
#ifndef QRES_FILE_TEXT_PIPELINE_H
#define QRES_FILE_TEXT_PIPELINE_H

#include "file_reader.h"
#include "threads.h"

/* What is done with a group that is text, in the order of the file. */
struct text_group {
    const uint8_t *text;
    size_t size;
    uint64_t offset; /* of its chunk */
    uint32_t rows;
    int result; /* not 0: the text is what came before this error */
};
typedef int text_pipeline_give(void *context, const struct text_group *group,
                               struct fault *fault);

/*
 * The GROUP in `chunk`, the reader's last, and all that follow it up to another
 * chunk. The reader must decode nothing ahead. Text and errors are those that
 * one group after the other gives.
 */
int text_pipeline_run(struct file_reader *reader, struct file_chunk *chunk,
                      struct qres_threads *threads, text_pipeline_give *give,
                      void *context, struct fault *fault);

#endif
