/*
 * repeated_times.c: finds rows that would replace a reading of the same time.
 *
 * Module: recorder/source. The stored form is a row batch (spec/series.md
 * 2.3) with a row for each series. Its integer is twice the checksum, plus 1 if
 * the timestamp is stale.
 */
#include "recorder_source_private.h"

#include "qres/hash.h"
#include "row_batch.h"

/* Readings within so long can share a tick of a running clock. */
#define TICK_NS (2 * SERIES_SECOND_NS)
#define OLD_NS  (60 * SERIES_SECOND_NS)

static bool is_near(int64_t time_ns, int64_t now_ns, int64_t limit_ns) {
    return time_ns >= now_ns - limit_ns && time_ns <= now_ns + limit_ns;
}

static uint32_t checksum_of(const struct series_value *value) {
    uint8_t bytes[8];

    if (value->type == SERIES_STRING) {
        return qres_crc32c(SERIES_STRING, value->text.text, value->text.size);
    }
    qres_store64(bytes, value->natural);
    return qres_crc32c(value->type, bytes, sizeof bytes);
}

/* The series of each field of a row, or NULL. */
static const uint32_t *number_series(struct repeated_times *times,
                                     const struct series_row *row) {
    struct fault ignored = {0};
    const uint32_t *numbers;

    return series_index_add(&times->index, NULL, row, &numbers, &ignored) ==
                       QRES_OK &&
                   ARRAY_PAD(&times->series,
                             series_index_count(&times->index)) == QRES_OK
               ? numbers
               : NULL;
}

static uint64_t bit_of(uint32_t checksum) {
    return UINT64_C(1) << checksum % 64;
}

/* The ticks of a backlog are old, but arrive quickly one after another. */
static enum time_repeat judge(const struct series_time *last,
                              const struct series_row *row,
                              const struct series_value *value,
                              int64_t now_ns) {
    if (last->arrival_ns == 0 || last->time_ns != row->time_ns) {
        return REPEAT_NONE;
    }
    if (last->is_stale) {
        return REPEAT_STALE;
    }
    if (value->type == SERIES_NULL || last->checksum == checksum_of(value)) {
        return REPEAT_NONE;
    }
    return is_near(row->time_ns, now_ns, TICK_NS) ||
                   (last->replaced & bit_of(checksum_of(value))) != 0 ||
                   (last->has_advanced &&
                    is_near(last->arrival_ns, now_ns, TICK_NS))
               ? REPEAT_REPLACES
               : REPEAT_STALE;
}

static int format_times(const struct repeated_times *times, bool only_stale,
                        struct qres_buffer *out);

/* Forgets all but the stale series, and those too if they are over `most`. */
static void make_room(struct repeated_times *times, uint32_t most) {
    struct qres_buffer stale = {0};
    int result = format_times(times, true, &stale);

    repeated_times_free(times);
    if (result == QRES_OK && stale.size != 0) {
        repeated_times_parse(times, qres_buffer_view(&stale));
    }
    if (times->series.count > most) {
        repeated_times_free(times);
    }
    qres_buffer_free(&stale);
}

enum time_repeat repeated_times_add(struct repeated_times *times,
                                    const struct series_row *row,
                                    int64_t now_ns, uint32_t series_max) {
    enum time_repeat found = REPEAT_NONE;
    const uint32_t *numbers = number_series(times, row);

    /* Then over half of them belong to retired or refused devices. */
    if (times->series.count > 2 * (uint64_t)series_max) {
        make_room(times, series_max);
        numbers = number_series(times, row);
    }
    for (size_t i = 0; numbers != NULL && i < row->field_count; i++) {
        enum time_repeat repeat = judge(&times->series.items[numbers[i]], row,
                                        &row->fields[i].value, now_ns);

        found = repeat > found ? repeat : found;
    }
    for (size_t i = 0; numbers != NULL && i < row->field_count; i++) {
        struct series_time *last = &times->series.items[numbers[i]];
        const struct series_value *value = &row->fields[i].value;

        if (value->type == SERIES_NULL) {
            continue;
        }
        if (last->arrival_ns == 0 || last->time_ns != row->time_ns) {
            *last = (struct series_time){.time_ns = row->time_ns,
                                         .arrival_ns = now_ns,
                                         .has_advanced =
                                             last->arrival_ns != 0 &&
                                             last->time_ns < row->time_ns};
        } else if (found == REPEAT_REPLACES) {
            last->replaced |= bit_of(last->checksum);
        }
        last->checksum = checksum_of(value);
        last->is_stale = found == REPEAT_STALE;
    }
    return found;
}

/* ---- the stored form ---------------------------------------------------- */

static int format_times(const struct repeated_times *times, bool only_stale,
                        struct qres_buffer *out) {
    struct row_batch batch = {0};
    struct fault fault = {0};

    for (uint32_t i = 0; i < times->series.count; i++) {
        const struct series_time *last = &times->series.items[i];
        struct series_field field = {
            .value = {.type = SERIES_INTEGER,
                      .integer = 2 * (int64_t)last->checksum + last->is_stale}};
        struct series_row row = {.time_ns = last->time_ns,
                                 .has_own_time = true,
                                 .fields = &field,
                                 .field_count = 1};
        uint32_t key;
        uint32_t name;

        if (last->arrival_ns == 0 ||
            (!last->is_stale &&
             (only_stale ||
              is_near(last->time_ns, last->arrival_ns, OLD_NS)))) {
            continue;
        }
        series_index_at(&times->index, i, &key, &name);
        row.key = name_table_at(&times->index.keys, key);
        field.name = name_table_at(&times->index.fields, name);
        (void)row_batch_put(&batch, &row, &fault);
    }
    (void)fault_code(&fault, row_batch_encode(&batch, out));
    row_batch_free(&batch);
    return fault.result;
}

int repeated_times_format(const struct repeated_times *times,
                          struct qres_buffer *out) {
    return format_times(times, false, out);
}

static int restore_row(void *context, const struct series_row *row,
                       struct fault *fault) {
    struct repeated_times *times = context;
    const uint32_t *numbers = number_series(times, row);

    (void)fault;
    if (numbers != NULL && row->field_count == 1 &&
        row->fields[0].value.type == SERIES_INTEGER) {
        uint64_t number = row->fields[0].value.natural;

        times->series.items[numbers[0]] =
            (struct series_time){.time_ns = row->time_ns,
                                 .arrival_ns = 1,
                                 .checksum = (uint32_t)(number >> 1),
                                 .is_stale = (number & 1) != 0};
    }
    return QRES_OK;
}

void repeated_times_parse(struct repeated_times *times,
                          struct qres_cell bytes) {
    struct fault ignored = {0};

    (void)row_batch_decode(bytes, restore_row, times, &ignored);
}

void repeated_times_free(struct repeated_times *times) {
    series_index_free(&times->index);
    ARRAY_FREE(&times->series);
    *times = (struct repeated_times){0};
}
