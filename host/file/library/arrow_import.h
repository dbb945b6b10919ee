/*
 * arrow_import.h: qres_arrow_write for producers that push their batches.
 *
 * Module: file/library. The arguments and errors are those of qres_arrow_write.
 * After an error, only arrow_import_close may be called.
 */
#ifndef QRES_LIBRARY_ARROW_IMPORT_H
#define QRES_LIBRARY_ARROW_IMPORT_H

#include "arrow_abi.h"
#include "qres-schema.h"

struct arrow_import;

/*
 * Checks the types, level, error bounds and timestamp column without touching a
 * file. `path` is for messages; `plan` and `options` are required.
 */
int arrow_import_check(const char *path, const struct ArrowSchema *schema,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error);

/*
 * Takes over `schema` and sets `*import`, even on failure. `path` must stay
 * valid until arrow_import_close.
 */
int arrow_import_open(struct arrow_import **import, const char *path,
                      struct ArrowSchema *schema, const struct qres_plan *plan,
                      const struct qres_options *options,
                      struct qres_error *error);

/* Takes over `batch`, even on failure. */
int arrow_import_push(struct arrow_import *import, struct ArrowArray *batch,
                      struct qres_error *error);

int arrow_import_finish(struct arrow_import *import, struct qres_error *error);

/* Without arrow_import_finish, the file stays unchanged. Accepts NULL. */
void arrow_import_close(struct arrow_import *import);

#endif
