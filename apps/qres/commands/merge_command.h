/*
 * merge_command.h: a merge of the operands, for merge and append --add-columns.
 *
 * Program: qres.
 */
#ifndef QRES_APP_MERGE_COMMAND_H
#define QRES_APP_MERGE_COMMAND_H

#include "file_dataset.h"
#include "options.h"
#include "progress_bar.h"
#include "table_batch.h"

struct merging {
    struct merge_job *merge; /* to be closed; NULL after an error */
    struct progress_bar progress;
    struct qres_deletion deletion;
    struct string_array warnings; /* for the JSON report */
    bool has_report;
    bool is_quiet;
    bool is_directory;
    char level[2];       /* its number */
    enum exit_code code; /* of the error that was printed */
};

/*
 * Calls merge_open to prepare an append. Its errors, and those of merge_commit,
 * are printed. `retyped` may be empty.
 */
enum exit_code merging_open(struct merging *task, const struct options *options,
                            size_t operand_count,
                            const struct batch_schema *retyped);
/* The same for a copy without the unfinished last line of so many rows. */
enum exit_code merging_shorten(struct merging *task,
                               const struct options *options, uint64_t rows);

/* history_report.c: `qres merge --history`. */
enum exit_code history_print(const struct options *options);

#endif
