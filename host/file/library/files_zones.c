/*
 * files_zones.c: reads the bounds of a time range in the zone of its column.
 *
 * Module: file/library. Spec: spec/inference.md 7.5.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_json.h"
#include "files_row_time.h"
#include "open_file.h"
#include "time_zone.h"

#define BOUND_SECOND_NS INT64_C(1000000000)

bool files_zone_is_named(const char *zone) {
    if (zone == NULL || is_byte_in((uint8_t)zone[0], "+-")) {
        return false;
    }
    zone += strncasecmp(zone, "Etc/", 4) == 0 ? 4 : 0;
    return zone[0] != '\0' &&
           !is_word_in(" utc z gmt uct universal zulu gmt0 gmt+0 gmt-0 ",
                       qres_cell_of(zone));
}

/*
 * Release 0.3 stored a frame as text in UTC. Its note lists runs of columns, as
 * in "types": [["datetime64[ns, Europe/Berlin]", 1]].
 */
static void find_noted_zone(const char *note, long column,
                            char zone[FILES_ZONE_SIZE]) {
    const char *runs = note != NULL ? json_member(note, "types") : NULL;

    for (const char *run = runs != NULL ? json_next(runs, NULL) : NULL;
         run != NULL && column >= 0; run = json_next(runs, run)) {
        const char *type = json_next(run, NULL);
        const char *count = type != NULL ? json_next(run, type) : NULL;

        column -= count != NULL ? strtol(count, NULL, 10) & INT32_MAX : 0;
        if (column < 0 &&
            sscanf(type, "\"datetime64[%*[a-z], dateutil/%63[^]]", zone) != 1 &&
            sscanf(type, "\"datetime64[%*[a-z], UTC%63[-+:0-9]", zone) != 1) {
            (void)sscanf(type, "\"datetime64[%*[a-z], %63[^]]", zone);
        }
    }
}

bool files_find_zone(const struct qres_file *file, char zone[FILES_ZONE_SIZE]) {
    const struct printer *printer = &file->printer;
    uint32_t column = printer->times.key.columns[0];

    zone[0] = '\0';
    if (file->info.field_count == 0 || printer->times.key.count != 1) {
        return false;
    }
    if (printer->source.kind != SOURCE_TYPED) {
        find_noted_zone(file->info.note, (long)column, zone);
    } else if (files_zone_is_named(file->fields[column].zone)) {
        (void)snprintf(zone, FILES_ZONE_SIZE, "%s", file->fields[column].zone);
    }
    return zone[0] != '\0';
}

/*
 * The first instant at which the clock shows this time or a later one, so that
 * consecutive ranges neither overlap nor leave a gap when the clocks change.
 */
static struct qres_moment find_first_instant(const struct time_zone *zone,
                                             int64_t clock_ns) {
    int64_t local_s =
        clock_ns / BOUND_SECOND_NS - (clock_ns % BOUND_SECOND_NS < 0);
    int64_t utc_s = time_zone_to_utc(zone, local_s, INT64_MIN);
    int32_t offset_s = time_zone_offset(zone, utc_s);

    if (utc_s + offset_s != local_s) { /* the clocks skip it */
        while (utc_s > local_s - offset_s &&
               time_zone_offset(zone, utc_s - 1) == offset_s) {
            utc_s--;
        }
        clock_ns = (utc_s + offset_s) * BOUND_SECOND_NS;
    }
    /* ISO 8601 cannot express the seconds of a local mean time. */
    return (struct qres_moment){clock_ns - offset_s % 60 * BOUND_SECOND_NS,
                                offset_s - offset_s % 60, true};
}

int files_place_bound(const char *zone, const char **bound,
                      char room[QRES_MOMENT_TEXT_SIZE], struct fault *fault) {
    struct time_zone *rules;
    struct qres_moment moment;

    if (*bound == NULL ||
        !qres_moment_read_iso(qres_cell_of(*bound), &moment) ||
        moment.has_zone || qres_moment_is_far(&moment)) {
        return QRES_OK;
    }
    if (time_zone_open(&rules, zone, &(struct fault){0}) != QRES_OK) {
        return fault_set(fault, QRES_E_ARG,
                         "cannot load the time zone %.40s; give '%.30s' an "
                         "offset such as +02:00, or install tzdata and set "
                         "TZDIR to its directory",
                         zone, *bound);
    }
    moment = find_first_instant(rules, moment.clock_ns);
    time_zone_close(rules);
    qres_moment_write(&moment, room);
    *bound = room;
    return QRES_OK;
}
