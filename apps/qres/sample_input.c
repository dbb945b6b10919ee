/*
 * sample_input.c: the input of the commands that work on numeric series.
 *
 * Program: qres.
 */
#include "sample_input.h"

#include "qres-files.h"
#include "say_counts.h"

int sample_input_load(struct sample_set *set, const char *path,
                      const struct sample_choice *choice, struct fault *fault) {
    int result = sample_set_load(set, path, choice, fault);
    const struct qres_counts counts = {.odd_rows = set->malformed_rows};

    say_left_out(&counts, path);
    return result;
}
