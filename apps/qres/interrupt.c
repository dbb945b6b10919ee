/*
 * interrupt.c: the temporary file goes when a signal comes.
 *
 * Program: qres. Only kill -9 leaves one, never under the final name.
 */
#include "interrupt.h"

#include "base_platform.h"

int interrupt_open(struct output *output, const char *path, bool force,
                   struct fault *fault) {
    int result = output_open(output, path, force, fault);

    if (result == QRES_OK && output->temporary != NULL) {
        platform_unlink_on_interrupt(output->temporary);
    }
    return result;
}
