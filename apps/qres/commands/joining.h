/*
 * joining.h: --join: what is said of the files that become one table.
 *
 * Program: qres. The work is done by joined.h.
 */
#ifndef QRES_APP_JOINING_H
#define QRES_APP_JOINING_H

#include "append_job.h"
#include "base_json.h"
#include "joined.h"
#include "options.h"

/*
 * Looks at all files of --join and says which are left out, and why; the code
 * is that of the worst reason. *joined is NULL if there is nothing to write.
 */
enum exit_code joining_open(struct joined **joined,
                            const struct options *options);
/*
 * The second operand of append --join as rows of the table that `job` makes
 * longer; to be closed in any case. `input` may have a `source` that stands for
 * the operand, and gets the result. `head` is that of converted text, or NULL.
 */
int joining_follow(struct joined **joined, const struct options *options,
                   struct append_job *job, const struct qres_head_choice *head,
                   struct input *input, struct fault *fault);
/* What became of the files, as --json and --quiet want it. */
void joining_report(const struct joined *joined, const struct options *options,
                    struct json *json, const struct pack_counts *counts,
                    const struct output *out);

#endif
