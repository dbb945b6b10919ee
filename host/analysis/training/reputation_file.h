/*
 * reputation_file.h: what a member thinks of others, as a text for people.
 *
 * Module: analysis/training.
 */
#ifndef REPUTATION_FILE_H
#define REPUTATION_FILE_H

#include "fault.h"
#include "qres/reputation.h"

/*
 * Writes JSON: for each author its points, whether it is trusted and, if not,
 * after how many windows it is again (spec/mind.md 8.2). The file is made if it
 * is missing, else replaced as a whole; nobody reads it back.
 *
 * Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays.
 */
QRES_MUST_CHECK int reputation_write(const struct qres_reputation *reputation,
                                     const char *path, struct fault *fault);

#endif
