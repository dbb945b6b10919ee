/*
 * file_task.h: runs compress or decompress on each of several files.
 *
 * Program: qres. Spec: spec/inference.md, "Threads".
 *
 * A task writes a temporary file, then commits and reports it. The first step
 * may run early, on another thread. If it fails there, or an earlier task turns
 * out to have written one of its files, it is repeated in its turn.
 */
#ifndef QRES_APP_FILE_TASK_H
#define QRES_APP_FILE_TASK_H

#include "choices.h"
#include "dataset_sources.h"
#include "file_wal.h"
#include "joining.h"
#include "options.h"
#include "progress_bar.h"
#include "work_list.h"

#define SUFFIX ".qres"
/* Text files have these names too; many instruments call theirs .xls. */
#define TEXT_EXTENSIONS                                                        \
    ".csv .tsv .txt .json .jsonl .ndjson .dat .data .log .tab .asc .nmea "     \
    ".lvm .xls"

/* What one run of either command does with one file. */
struct task {
    const struct options *options;
    struct work_item *item;
    const char *path;
    char *made_name; /* to be freed; or NULL */
    const char *out_name;
    struct input in;
    struct output out;
    struct row_tail tail; /* that an old file of that name may have */
    struct progress_bar progress;
    struct json *json;
    struct fault fault;
    int result;                  /* of writing the temporary file */
    struct compress_job job;     /* compress */
    struct pack_counts counts;   /* compress */
    struct dialect_scope scope;  /* compress */
    enum qres_form origin;       /* decompress */
    struct qres_prior prior;     /* --prior; or zeroed */
    struct source_memo *sources; /* compress */
    struct joined *joined;       /* --join: instead of `path`; or NULL */
    struct name_table *written;  /* the outputs of this run, by file_identity */
    bool is_early;   /* before its turn: `written` and `json` are unavailable */
    bool is_current; /* the existing output has the right content */
    bool is_unchecked;  /* but it may have been written with other options */
    bool is_raw;        /* decompress: the original may be any file */
    bool is_text;       /* decompress: the original is a text table */
    bool is_json;       /* decompress: it is JSON, or may be */
    bool may_have_tabs; /* decompress: not delimited by , or ; */
};

/* What the files of one run share. */
struct task_run {
    enum command_id command;
    int (*write)(struct task *task, struct fault *fault);
    void (*report)(const struct task *task);
    struct joined *joined;
    struct prior_file prior;
    struct name_table written;
    struct dialect_memo dialects;
    struct source_memo sources;
    char *unsynced; /* an output whose directory awaits its sync; or NULL */
};

static inline const char *plural(uint64_t count) {
    return count == 1 ? "" : "s";
}

/* OUT, or the input's name with another suffix; "-" stays "-". */
int task_choose_name(struct task *task, const char *old_suffix,
                     const char *suffix, struct fault *fault);
bool task_has_written(const struct task *task, const char *path);
/* With -r, an earlier run may have finished the existing output. */
bool task_may_be_current(const struct task *task);
int task_open_output(struct task *task, struct fault *fault);
/* Locks the write-ahead log that an old file of the output's name may have. */
int claim_output_log(struct task *task, struct fault *fault);
/* `useful` applies to an input of unknown size. */
struct qres_threads *open_task_threads(const struct task *task,
                                       uint64_t useful);
enum exit_code task_run_all(const struct options *options,
                            struct task_run *run);
/* Whether decompress -r only removes .qres, as from log.txt.qres. */
bool keeps_inner_name(const char *path);

#endif
