/*
 * repeated_times.c: finds devices whose clock has stopped.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include "qres/hash.h"

/* Readings that arrive within so long can share a tick of a running clock. */
#define TICK_NS (60 * SERIES_SECOND_NS)

/* A new value that shares the bit of an old one merely delays the finding. */
static uint64_t bit_of(const struct series_value *value) {
    uint8_t bytes[8];
    struct qres_cell text = {bytes, sizeof bytes};

    if (value->type == SERIES_STRING) {
        text = value->text;
    } else {
        qres_store64(bytes, value->natural);
    }
    return UINT64_C(1) << qres_crc32c(value->type, text.text, text.size) % 64;
}

/* Returns whether the time of the series is stale. */
static bool add_timed_value(struct series_time *last, int64_t time_ns,
                            const struct series_value *value, int64_t now_ns) {
    uint64_t bit = bit_of(value);

    if (last->values == 0 || last->time_ns != time_ns) {
        *last = (struct series_time){.time_ns = time_ns, .arrival_ns = now_ns};
    }
    last->is_stale |=
        (last->values & bit) == 0 && now_ns - last->arrival_ns > TICK_NS;
    last->values |= bit;
    return last->is_stale;
}

bool repeated_times_add(struct repeated_times *times,
                        const struct series_row *row, int64_t now_ns,
                        uint32_t series_max) {
    const uint32_t *numbers;
    bool is_stale = false;

    /* Then over half of them belong to retired or refused devices. */
    if (times->series.count > 2 * (uint64_t)series_max) {
        repeated_times_free(times);
    }
    if (series_index_add(&times->index, NULL, row, &numbers,
                         &(struct fault){0}) != QRES_OK ||
        ARRAY_PAD(&times->series, series_index_count(&times->index)) !=
            QRES_OK) {
        return false;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;

        if (value->type != SERIES_NULL) {
            is_stale |= add_timed_value(&times->series.items[numbers[i]],
                                        row->time_ns, value, now_ns);
        }
    }
    return is_stale;
}

void repeated_times_free(struct repeated_times *times) {
    series_index_free(&times->index);
    ARRAY_FREE(&times->series);
    *times = (struct repeated_times){0};
}
