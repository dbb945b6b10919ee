/*
 * speaker.c: the column of a stream that a node learns.
 *
 * Program: qresd.
 */
#include "speaker.h"

#include <string.h>

#include "gauges.h"
#include "lines.h"
#include "series_monitor.h"
#include "wall_clock.h"

#define SERIES_PATIENCE_S 600 /* other devices may report first */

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

/* ---- series ------------------------------------------------------------- */

static void choose_series(struct speaker *speaker,
                          const struct series_row *row) {
    for (size_t i = 0; i < row->field_count && speaker->column == NULL; i++) {
        uint8_t text[SERIES_FULL_NAME_SIZE];
        char label[SERIES_LABEL_SIZE];
        uint32_t decimals = 0;
        int64_t sample;

        if (reading_from_value(&row->fields[i].value, &decimals, &sample)) {
            struct qres_cell name =
                series_name_join(row->fields[i].name, row->key, text);

            speaker->column = strndup((const char *)name.text, name.size);
            (void)series_name_label(row->fields[i].name, row->key, label);
            news("the node trains on series %s, which reported first; select "
                 "one with the `speaks` setting",
                 label);
        }
    }
}

static void note_absence(struct speaker *speaker, int64_t now_s) {
    if (speaker->waiting_since_s == 0) {
        speaker->waiting_since_s = now_s;
    } else if (speaker->waiting_since_s > 0 && !speaker->is_missing &&
               now_s - speaker->waiting_since_s > SERIES_PATIENCE_S) {
        speaker->is_missing = true;
        news("series %s has not reported yet, so the node has no data to train "
             "on; check the `speaks` setting, and sort its tags by name",
             speaker->column);
    }
}

bool speaker_read_series(struct speaker *speaker, const struct series_row *row,
                         int64_t *sample, bool *is_apart) {
    const struct series_value *value = NULL;
    uint32_t decimals = speaker->decimals;

    choose_series(speaker, row);
    if (speaker->column == NULL) {
        return false;
    }
    for (size_t i = 0; i < row->field_count && value == NULL; i++) {
        if (series_name_is(speaker->column, row->fields[i].name, row->key)) {
            value = &row->fields[i].value;
        }
    }
    if (value == NULL) {
        note_absence(speaker, wall_clock_s());
        return false;
    }
    speaker->waiting_since_s = -1;
    if (!series_is_next(&speaker->last_ns, row, wall_clock_s())) {
        return false;
    }
    if (!reading_from_value(value, &decimals, sample)) {
        speaker->has_gap = true;
        return false;
    }
    *is_apart = speaker->has_gap || decimals != speaker->decimals;
    speaker->decimals = decimals;
    speaker->has_gap = false;
    return true;
}
