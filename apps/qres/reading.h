/*
 * reading.h: a file that a command reads through the file library.
 *
 * Program: qres.
 */
#ifndef QRES_APP_READING_H
#define QRES_APP_READING_H

#include "progress_bar.h"
#include "qres-files.h"
#include "say.h"

struct qres_file;

struct reading {
    struct qres_file *file;
    struct input in;    /* the same: who may read it, and standard input */
    struct fault fault; /* the first error of the library */
    char *blamed;       /* the file that it is about; or NULL */
    struct progress_bar progress; /* begun by whoever wants it */
};

/*
 * What the library is told to read a .qres file, or "-": the name goes to
 * *path. The context is the reading, which also takes failures and is to be
 * closed.
 */
struct qres_options reading_begin(struct reading *reading, const char **path,
                                  const struct qres_options *options);
/* The `notice` callback for --quiet: prints only those with DATASET_WARNING. */
void reading_say_warning(void *context, const struct qres_error *notice);
/* What the library says of an error, as the command says it. */
void reading_fault(struct fault *fault, const struct qres_failure *what);
/* Opens it; closed in any case. Errors are in reading->fault. */
int reading_open(struct reading *reading, const char *path,
                 const struct qres_options *options);
/* Options that only report failures to a zeroed reading, which has no input. */
struct qres_options reading_report(struct reading *reading, const char *name,
                                   struct qres_options options);
/* Says the error, if there was one. */
enum exit_code reading_say(const struct reading *reading,
                           const char *truncated); /* see fault_remedy */
/* Warns if column names may be in another encoding. Accepts NULL. */
void say_encoding(const struct qres_file *file, const char *name);
void reading_close(struct reading *reading);

#endif
