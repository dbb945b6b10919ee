/*
 * reputation_file.c: what a member thinks of others, as a text for people.
 *
 * Module: analysis/training.
 */
#include "store_folder.h"

#include <stdlib.h>

#include "base_json.h"
#include "fault.h"
#include "output.h"

static void write_authors(const struct qres_reputation *reputation,
                          struct json *json) {
    json_open(json, NULL, '{');
    json_open(json, "authors", '[');
    for (uint32_t i = 0; i < reputation->count; i++) {
        unsigned wait =
            qres_reputation_wait(reputation, reputation->authors[i]);

        json_open_compact(json, NULL, '{');
        json_count(json, "author", reputation->authors[i]);
        json_real(json, "points",
                  reputation->points[i] / (double)QRES_POINTS_MOST, 2);
        json_count(json, "words", reputation->words[i]);
        json_bool(json, "trusted", wait == 0);
        json_count(json, "trusted_in_windows", wait);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

int reputation_write(const struct qres_reputation *reputation, const char *path,
                     struct fault *fault) {
    enum { LINE_SIZE = 160 }; /* more than the longest line */
    size_t size = ((size_t)reputation->count + 1) * LINE_SIZE;
    struct json json = {
        .memory = malloc(size), .memory_size = size, .splits_empty = true};
    struct output output;
    int result;

    if (json.memory == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    write_authors(reputation, &json);
    result = output_open(&output, path, true, fault);
    if (result == QRES_OK) {
        result = output_write(&output, json.memory, json.size, fault);
    }
    free(json.memory);
    return output_finish(&output, result, fault);
}
