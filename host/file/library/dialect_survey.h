/*
 * dialect_survey.h: the dialect that the files of a directory have in common.
 *
 * Module: file/library. Rules: spec/inference.md 7.1.
 */
#ifndef QRES_HOST_DIALECT_SURVEY_H
#define QRES_HOST_DIALECT_SURVEY_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_platform.h"
#include "qres-files.h"
#include "table_dialect.h"

struct dialect_answer {
    uint64_t key; /* of the directories, the header row and the question */
    uint8_t value;
};

/* Keeps the answers that one dataset or command has had. Thread-safe. */
struct dialect_memo {
    struct platform_mutex lock;
    ARRAY(struct dialect_answer) answers;
};

void dialect_memo_open(struct dialect_memo *memo);
void dialect_memo_close(struct dialect_memo *memo);

/* Whose files answer. */
struct dialect_scope {
    /* A file that is read or written, beside the others; NULL: none. */
    const char *path;
    /* For a writer, the path of the input. Beside `path`, only .qres files
     * then count. NULL: `path` is read. */
    const char *input;
    /* Adds the other inputs of the command; NULL: there are none. */
    int (*list_inputs)(void *context, struct string_array *paths);
    bool has_all_inputs; /* they are all files beside `input` */
    /* As in struct qres_dataset_plan; or NULL. */
    int (*authorize)(void *context, const char *path);
    void *context;
    struct qres_text_hints hints; /* for text files */
    const char *prior;
    struct dialect_memo *memo; /* or NULL */
};

/*
 * The `ask` of a struct dialect_source whose context is a scope. Files that
 * cannot be read do not count. Thread-safe.
 */
uint8_t dialect_survey(void *context, enum dialect_question question,
                       uint32_t header);

/* files_compress.c: qres_compress_file with scope.has_all_inputs. */
int files_compress_in_tree(const char *from, const char *to,
                           const struct qres_compression *how,
                           const struct qres_options *options,
                           struct qres_compressed *made,
                           struct qres_error *error);

#endif
