/*
 * source_time.h: applies the settings time and time-zone, and checks key.
 *
 * Module: recorder/source. Table rows are stored as text, so queries need the
 * zone too. They find it in STATE/archive/STREAM/time-zone, which has one line.
 * The file repeated-times beside it carries repeated_times.h across a restart.
 */
#ifndef QRESD_SOURCE_TIME_H
#define QRESD_SOURCE_TIME_H

#include "repeated_times.h"
#include "time_zone.h"

struct source;

struct source_time {
    const char *zone_name;  /* the setting; or NULL */
    struct time_zone *zone; /* or NULL */
    bool is_saved;          /* the file matches the setting */
    bool has_logged_save;
    bool has_checked_field;
    bool has_checked_key;

    struct repeated_times repeats;
    bool has_loaded_repeats;
    bool has_new_repeats;    /* rows have come since the file was written */
    bool has_new_stale_time; /* which is worth a write before the end */
    int64_t repeats_saved_s;
    int64_t repeat_logged_s[REPEAT_STALE + 1];
};

/* Sets `source->options.zone`. Returns 0, or an error after logging it. */
int source_time_init(struct source *source, const char *zone_name);
/*
 * Writes or removes the file unless that is done, and logs once if the first
 * rows all lack the field that `time` names, or those of `key`. Call it when
 * the source opens and closes, and once a second.
 */
void source_time_update(struct source *source);
/*
 * Warns if a row would replace a reading because it repeats a timestamp. Where
 * messages are live, a row with a stale one gets its time of arrival instead,
 * unless it `is_explicit` as in line protocol.
 */
void source_time_check_row(struct source *source, struct series_row *row,
                           bool is_explicit);
void source_time_free(struct source *source);

#endif
