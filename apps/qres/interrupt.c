/*
 * interrupt.c: deletes the temporary files when a signal ends the program.
 *
 * Program: qres. Only kill -9 leaves one, never under the final name.
 */
#include "interrupt.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_platform.h"
#include "program_threads.h"

struct temporary_file {
    const struct output *owner; /* only compared; or NULL */
    char *path;
};

/* Protected by platform_hold_interrupts. */
static ARRAY(struct temporary_file) temporaries;

static void delete_temporaries(void) {
    for (size_t i = 0; i < temporaries.count; i++) {
        (void)platform_unlink(temporaries.items[i].path);
    }
}

static void add_temporary(const struct output *owner, const char *path) {
    if (ARRAY_RESERVE(&temporaries, 1) == QRES_OK) {
        struct temporary_file *file = &temporaries.items[temporaries.count];

        *file = (struct temporary_file){owner, strdup(path)};
        temporaries.count += file->path != NULL;
    }
}

void interrupt_add(const char *path) {
    platform_hold_interrupts(delete_temporaries);
    add_temporary(NULL, path);
    platform_release_interrupts();
}

bool path_is_stream(const char *path) {
    struct platform_status status;

    return strcmp(path, "-") == 0 || (platform_stat(path, &status) == 0 &&
                                      status.kind == PLATFORM_SPECIAL);
}

int interrupt_open(struct output *output, const char *path, bool force,
                   struct fault *fault) {
    int result;

    /* Opening a named pipe may block, and must remain interruptible. */
    if (path_is_stream(path)) {
        return output_open(output, path, force, fault);
    }
    platform_hold_interrupts(delete_temporaries);
    result = output_open(output, path, force, fault);
    if (result == QRES_OK && output->temporary != NULL) {
        add_temporary(output, output->temporary);
        add_temporary(output, output->spare);
    }
    platform_release_interrupts();
    return result;
}

void interrupt_close(struct output *output) {
    output_close(output);
    platform_hold_interrupts(delete_temporaries);
    for (size_t i = temporaries.count; i-- != 0;) {
        if (temporaries.items[i].owner == output) {
            free(temporaries.items[i].path);
            temporaries.items[i] = temporaries.items[--temporaries.count];
        }
    }
    platform_release_interrupts();
}
