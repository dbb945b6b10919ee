/*
 * work_list.h: runs a command on each operand or, with -r, each file below it.
 *
 * Program: qres. Spec: spec/inference.md, "Recursive commands".
 */
#ifndef QRES_APP_WORK_LIST_H
#define QRES_APP_WORK_LIST_H

#include "options.h"

struct json;
struct string_array;

/* One input file. The list is complete before the first one is processed. */
struct work_item {
    char *path;
    const char *output; /* -o, if it names a file; or NULL */
    char *mirror;       /* `path` in the output directory; or NULL */
    size_t below_size;  /* of the end of both, below their root directories */
    size_t number;      /* in the list, from 1 */
    size_t count;       /* of the items, which are an array */
    char counter[48];   /* such as "[3/40] "; empty without -r */
    bool is_last;
    bool shows_progress;
    uint64_t size;    /* of a regular file, when it was listed */
    uint32_t threads; /* for this file; 0: not chosen, as its size is unknown */
    void *prepared;   /* by work_prepare, for work_call to free; or NULL */
    /* Frees and clears `prepared`; NULL if that occupies little space. */
    void (*discard)(struct work_item *item);
    bool lacked_space; /* work_prepare ran out of memory or could not write */
    /* Results, for the summary. */
    bool is_current; /* its output was already there */
    uint64_t rows;
    uint64_t input_size;
    uint64_t output_size;
};

/*
 * Does the slow part of the work ahead of the file's turn, on any thread. It
 * must neither print nor change anything that another file's work could see.
 */
typedef void work_prepare(const struct options *options, struct work_item *item,
                          void *context);

/*
 * Processes and reports one file, in order and on the main thread, whether or
 * not it was prepared. With --json, `json` is an open array.
 */
typedef enum exit_code work_call(const struct options *options,
                                 struct work_item *item, struct json *json,
                                 void *context);

/*
 * A failure does not stop the others. Returns the highest exit code. Without
 * `prepare`, the command uses one thread.
 */
enum exit_code work_list_run(const struct options *options,
                             enum command_id command, work_prepare *prepare,
                             work_call *call, void *context);

/* Adds at least the paths beside the item `context`. Thread-safe. */
int work_item_list_paths(void *context, struct string_array *paths);

/* Creates the directories of `mirror`, as private as those of `path`. */
int work_item_make_directories(const struct work_item *item,
                               struct fault *fault);

#endif
