/*
 * reading.c: a file that a command reads through the file library.
 *
 * Program: qres.
 */
#include "reading.h"

#include <stdlib.h>
#include <string.h>

#include "file_dataset.h"
#include "qres-schema.h"

void reading_say_warning(void *context, const struct qres_error *notice) {
    (void)context;
    if (strstr(notice->text, ": " DATASET_WARNING) != NULL) {
        say("%s", notice->text);
    }
}

void reading_fault(struct fault *fault, const struct qres_failure *what) {
    memset(fault, 0, sizeof *fault);
    if (what->offset != UINT64_MAX) {
        (void)fault_at(fault, what->code, what->offset, "%s", what->reason);
    } else {
        (void)fault_set(fault, what->code, "%s", what->reason);
    }
}

static void take_failure(void *context, const struct qres_failure *what) {
    struct reading *reading = context;

    if (reading->fault.result == QRES_OK) {
        reading->blamed = strdup(what->file);
        reading_fault(&reading->fault, what);
    }
}

static int show_progress(void *context, uint64_t done, uint64_t total) {
    struct reading *reading = context;
    struct progress hook = progress_bar_hook(&reading->progress);

    return hook.call(hook.context, done, total);
}

static int64_t read_input(void *context, uint64_t offset, void *out,
                          size_t size) {
    struct reading *reading = context;
    size_t got;

    return input_read_at(&reading->in, offset, out, size, &got,
                         &reading->fault) == QRES_OK
               ? (int64_t)got
               : -1;
}

struct qres_options reading_begin(struct reading *reading, const char **path,
                                  const struct qres_options *options) {
    struct qres_options wish = *options;
    struct fault ignored = {0}; /* rows may wait without a file */
    bool is_open;

    memset(reading, 0, sizeof *reading);
    is_open = input_open(&reading->in, *path, &ignored) == QRES_OK;
    wish.only_qres = 1;
    wish.progress = show_progress;
    wish.failure = take_failure;
    wish.context = reading;
    /* A named pipe that was opened twice would wait for another writer. */
    if (strcmp(*path, "-") == 0 || (is_open && !reading->in.can_seek)) {
        *path = reading->in.name;
        wish.read = read_input;
        wish.in_order = !reading->in.can_seek;
    }
    return wish;
}

struct qres_options reading_report(struct reading *reading, const char *name,
                                   struct qres_options options) {
    reading->in = (struct input){.fd = -1, .name = name};
    options.failure = take_failure;
    options.context = reading;
    return options;
}

int reading_open(struct reading *reading, const char *path,
                 const struct qres_options *options) {
    struct qres_options wish = reading_begin(reading, &path, options);

    return qres_open(&reading->file, path, &wish, NULL);
}

enum exit_code reading_say(const struct reading *reading,
                           const char *truncated) {
    return reading->fault.result == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say_advice(&reading->fault,
                                  reading->blamed != NULL ? reading->blamed
                                                          : reading->in.name,
                                  ADVICE_VERIFY, truncated);
}

void say_encoding(const struct qres_file *file, const char *name) {
    const char *warning =
        file != NULL ? qres_file_encoding_warning(file) : NULL;

    if (warning != NULL) {
        say("%s: warning: %s", name, warning);
    }
}

void reading_close(struct reading *reading) {
    qres_file_close(reading->file);
    input_close(&reading->in);
    free(reading->blamed);
}
