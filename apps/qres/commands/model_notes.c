/*
 * model_notes.c: messages about local and frozen arrays and statistics.
 *
 * Program: qres.
 */
#include "model_notes.h"

#include "options.h"

#include <stdio.h>

#include "model_file.h"
#include "visible.h"

enum { NAMED_ARRAYS_MAX = 4 };

static void print_integer_arrays(const struct model_file *initial) {
    const char *name;
    size_t count = 0;

    printf("%sBoolean arrays are not averaged, so each member keeps its own:",
           initial->mode == MODEL_EXACT ? "" : "integer and ");
    for (; (name = model_file_integer_name(initial, count)) != NULL; count++) {
        if (count < NAMED_ARRAYS_MAX) {
            visible_print(stdout, "%s '%.80s'", count == 0 ? "" : ",", name);
        }
    }
    if (count > NAMED_ARRAYS_MAX) {
        printf(" and %zu more", count - NAMED_ARRAYS_MAX);
    }
    putchar('\n');
}

void print_array_roles(const struct model_file *initial) {
    struct model_summary arrays = model_file_summarise(initial);
    const char *label = "arrays:";

    if (arrays.frozen + arrays.local + arrays.averaged != 0) {
        printf("%-10s%zu frozen, %zu local", label, arrays.frozen,
               arrays.local);
        if (arrays.averaged != 0) {
            printf(", %zu averaged as statistics of batch normalisation",
                   arrays.averaged);
        }
        putchar('\n');
        label = "";
    }
    if (model_file_integer_name(initial, 0) != NULL) {
        printf("%-10s", label);
        print_integer_arrays(initial);
    }
}

void warn_of_trained_variance(const struct model_file *initial) {
    const char *name = model_file_summarise(initial).trained_variance;

    if (name != NULL) {
        say("warning: array '%.80s' looks like a variance of batch "
            "normalisation, but this swarm trains it, so it can become "
            "negative; make the swarm with `qres swarm create`, or mark the "
            "statistics with qres.save_weights(..., local=[...])",
            name);
    }
}

void warn_of_untrained_export(const struct model_file *initial) {
    const char *name = model_file_summarise(initial).first_local;

    if (name != NULL) {
        say("warning: local arrays such as '%.80s' are not part of the global "
            "model, so an export has their initial values; for a complete "
            "model, pass a member's weights to qres.save_weights(), or use its "
            "output of `qres swarm average`",
            name);
    }
}

void warn_of_drift(const struct model_change *change) {
    const char *name = model_file_find_drift(change);

    if (name != NULL) {
        say("warning: array '%.80s' moves although this member does not train "
            "it, because it shares coefficients with others; to keep it "
            "constant, make a new swarm from qres.save_weights(..., "
            "frozen=[...])",
            name);
    }
}
