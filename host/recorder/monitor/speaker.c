/*
 * speaker.c: the column of a stream that a node learns.
 *
 * Program: qresd.
 */
#include "speaker.h"

#include <string.h>

#include "gauges.h"
#include "lines.h"

static bool is_named(const struct speaker *speaker, struct qres_cell name) {
    return speaker->column != NULL && strlen(speaker->column) == name.size &&
           memcmp(speaker->column, name.text, name.size) == 0;
}

bool speaker_read(struct speaker *speaker, struct qres_cell head,
                  struct qres_cell row, int64_t *sample, bool *is_apart) {
    uint32_t decimals = speaker->decimals;
    struct qres_cell name;
    struct qres_cell cell;
    bool is_time = true;

    while (qres_row_next_cell(&head, ',', &name) &&
           qres_row_next_cell(&row, ',', &cell)) {
        bool is_wanted =
            !is_time && (speaker->column == NULL || is_named(speaker, name));
        bool has_number = is_wanted && gauges_number(cell, &decimals, sample);

        is_time = false;
        if (has_number && speaker->column == NULL) {
            speaker->column = strndup((const char *)name.text, name.size);
        }
        if (has_number) {
            *is_apart = speaker->has_gap || decimals != speaker->decimals;
            speaker->decimals = decimals;
            speaker->has_gap = false;
            return true;
        }
        if (is_wanted && speaker->column != NULL) {
            speaker->has_gap = true;
            return false;
        }
    }
    speaker->has_gap = true;
    if (speaker->column != NULL && !speaker->is_missing) {
        speaker->is_missing = true;
        news("the input has no column %s, so the node has no data to train on; "
             "check the `speaks` setting",
             speaker->column);
    }
    return false;
}
