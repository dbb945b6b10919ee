/*
 * unused_time.c: warns if history with its own timestamps is dated on arrival.
 *
 * Module: recorder/source. Spec: spec/recorder.md 3.2. A field such as
 * last_changed is not the row time of a live feed, but it is that of an export.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "qres/hash.h"
#include "wall_clock.h"

#define CELLS_PER_S_MAX 20000 /* that are parsed; the rest of a bulk is alike */
#define BULK_S          2 /* between the arrivals of two rows of an export */
#define RECENT_S        60
#define SHOWN_NAME_MAX  60

static bool read_time(struct qres_cell name, struct qres_cell cell,
                      int64_t now_s, int64_t *time_ns) {
    const struct row_clock clock = {.now_s = now_s};
    char format[QRES_MOMENT_FORMAT_SIZE];
    bool is_named = name.size > 4 && memcmp(name.text, "last", 4) == 0;

    return (is_named ? row_time_parse(cell, format)
                     : row_time_detect(&clock, name, cell, format)) &&
           row_time_read(format, cell, NULL, now_s, time_ns);
}

static void report(struct source *source) {
    source->time.unused.has_warned = true;
    news("%s: warning: %s", source->stream.config.name,
         source->time.unused.warning);
}

static void note_cell(struct source *source, struct qres_cell key,
                      struct qres_cell name, struct qres_cell cell) {
    struct unused_time *unused = &source->time.unused;
    int64_t now_s = unused->now_s;
    struct unused_time_slot *slot;
    int64_t time_ns;
    uint32_t id;

    if (cell.size < 10 || ++unused->cell_count > CELLS_PER_S_MAX ||
        !read_time(name, cell, now_s, &time_ns) ||
        ARRAY_PAD(&unused->slots, UNUSED_TIME_SLOT_COUNT) != QRES_OK) {
        return;
    }
    id = qres_crc32c(qres_crc32c(1, key.text, key.size), name.text, name.size);
    slot = &unused->slots.items[id % UNUSED_TIME_SLOT_COUNT];
    if (slot->id != id && llabs(now_s - slot->arrival_s) <= RECENT_S) {
        return; /* with many devices, the first ones keep their slots */
    }
    if (slot->id == id && slot->time_ns != time_ns) {
        int size = name.size < SHOWN_NAME_MAX ? (int)name.size : SHOWN_NAME_MAX;

        (void)snprintf(
            unused->warning, sizeof unused->warning,
            "the rows are dated at their arrival, although '%.*s' "
            "has changing timestamps; if those are the times of the "
            "rows, delete them and record them again with --time %s=%.*s",
            size, (const char *)name.text, source->stream.config.name, size,
            (const char *)name.text);
        unused->export_count +=
            llabs(now_s - slot->arrival_s) <= BULK_S &&
            llabs(now_s - series_seconds(slot->time_ns)) > RECENT_S;
        if (unused->export_count != 0 && !unused->has_warned) {
            report(source);
        }
    }
    *slot = (struct unused_time_slot){id, time_ns, now_s};
}

static bool begin_row(struct source *source) {
    struct unused_time *unused = &source->time.unused;
    int64_t now_s = wall_clock_s();

    if (now_s != unused->now_s) {
        unused->now_s = now_s;
        unused->cell_count = 0;
    }
    return unused->cell_count < CELLS_PER_S_MAX &&
           source->options.time == NULL && !source->options.uses_arrival &&
           source->own_name == NULL && source->type != &topic_source &&
           source->type != &udp_source;
}

void unused_time_note_cells(struct source *source, struct qres_cell header,
                            struct qres_cell cells) {
    struct qres_cell name;
    struct qres_cell cell;

    if (!begin_row(source)) {
        return;
    }
    /* The first column is the time of arrival. */
    for (size_t i = 0; qres_row_next_cell(&header, ',', &name) &&
                       qres_row_next_cell(&cells, ',', &cell);
         i++) {
        if (i != 0) {
            note_cell(source, qres_cell_of(""), qres_cell_bare(name),
                      qres_cell_bare(cell));
        }
    }
}

void unused_time_note_row(struct source *source, const struct series_row *row) {
    for (size_t i = begin_row(source) ? 0 : SIZE_MAX; i < row->field_count;
         i++) {
        const struct series_value *value = &row->fields[i].value;
        char text[24];

        if (value->type == SERIES_STRING) {
            note_cell(source, row->key, row->fields[i].name, value->text);
        } else if (value->type == SERIES_FLOAT && value->real >= 1e9 &&
                   value->real < 1e19) {
            (void)snprintf(text, sizeof text, "%.0f", value->real);
            note_cell(source, row->key, row->fields[i].name,
                      qres_cell_of(text));
        } else if (value->type == SERIES_INTEGER &&
                   value->integer >= 1000000000) {
            (void)snprintf(text, sizeof text, "%lld",
                           (long long)value->integer);
            note_cell(source, row->key, row->fields[i].name,
                      qres_cell_of(text));
        }
    }
}

void unused_time_end(struct source *source) {
    if (source->type == &stdin_source && !source->time.unused.has_warned &&
        source->time.unused.warning[0] != '\0') {
        report(source);
    }
}
