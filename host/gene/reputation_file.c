/*
 * reputation_file.c: what a member thinks of others, as a text for people.
 *
 * Host room: store.
 */
#include "reputation_file.h"

#include "output.h"

static int print_author(struct output *output,
                        const struct qres_reputation *reputation, uint32_t at,
                        struct fault *fault) {
    unsigned wait = qres_reputation_wait(reputation, reputation->authors[at]);

    return output_print(
        output, fault,
        "%s\n    {\"author\": %llu, \"points\": %.2f, \"words\": %u, "
        "\"trusted\": %s, \"trusted_in_windows\": %u}",
        at != 0 ? "," : "", (unsigned long long)reputation->authors[at],
        reputation->points[at] / (double)QRES_POINTS_MOST,
        reputation->words[at], wait == 0 ? "true" : "false", wait);
}

int reputation_write(const struct qres_reputation *reputation, const char *path,
                     struct fault *fault) {
    struct output output;
    int result = output_open(&output, path, true, fault);

    if (result == QRES_OK) {
        result = output_print(&output, fault, "{\n  \"authors\": [");
    }
    for (uint32_t i = 0; i < reputation->count && result == QRES_OK; i++) {
        result = print_author(&output, reputation, i, fault);
    }
    if (result == QRES_OK) {
        result = output_print(&output, fault, "\n  ]\n}\n");
    }
    return output_finish(&output, result, fault);
}
