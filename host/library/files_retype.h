/*
 * files_retype.h: gives the columns without values of a typed table new types.
 *
 * Module: library. The types change in a temporary copy, which the caller
 * appends to and then commits, so a failed append leaves the file as it was.
 */
#ifndef QRES_FILES_RETYPE_H
#define QRES_FILES_RETYPE_H

#include "qres-schema.h"

struct files_retype;

/*
 * Locks the file against other appends until files_retype_close, and copies it.
 *
 *   plan   in  `fields` names the columns and their new kinds and zones; a
 *              `note` replaces that of the file; the rest is ignored
 *   types  in  [plan->field_count]
 *
 * Returns 0, QRES_E_RANGE if one of the columns has a value, or an error of
 * qres_appender_open.
 */
int files_retype_open(struct files_retype **retype, const char *path,
                      const struct qres_plan *plan,
                      const struct qres_logical *types,
                      struct qres_error *error);
/* The path of the copy. */
const char *files_retype_path(const struct files_retype *retype);
/* Replaces the file with the copy, atomically. */
int files_retype_commit(struct files_retype *retype, struct qres_error *error);
/* Deletes a copy that was not committed. Accepts NULL. */
void files_retype_close(struct files_retype *retype);

#endif
