/*
 * source_set.h: all sources of a recorder, and the streams of measurements.
 *
 * Module: recorder/source. The configured sources come first. Line protocol
 * adds one for each measurement, which has a stream but reads nothing itself.
 */
#ifndef QRESD_SOURCE_SET_H
#define QRESD_SOURCE_SET_H

#include "source.h"

/* The caller fills in the first four. */
struct source_set {
    const struct settings *settings;
    struct database_routes *routes;
    struct stream_config config; /* of every stream, but for name and budget */
    bool is_closed;              /* no more measurements are added */

    struct source *sources; /* [count]; they never move */
    size_t count;
    size_t restored_count; /* see source_set_restore() */
    size_t
        dormant_count; /* of those, and dropped ones; exempt from max-streams */
    struct series_budget budget;
    struct name_table names; /* of the streams, numbered like the sources */
    int64_t swept_s;
};

/*
 * Initialises the configured sources. Returns 0 or QRES_E_MEMORY; close and
 * free the set in either case.
 */
int source_set_init(struct source_set *set);
/* The source of a stream with this stored name, or NULL. */
struct source *source_set_find(const struct source_set *set, const char *name);
/*
 * The stream of a measurement, which is created if needed. `origin` is the
 * source that read the row, or NULL for HTTP; for `writer`, see
 * database_routes.h. Returns NULL with QRES_E_DATA if the stream belongs to
 * another source, QRES_E_LIMIT, QRES_E_STATE if the set is closed, QRES_E_IO or
 * QRES_E_MEMORY. It does not check whether the stream is full.
 */
struct stream *source_set_stream(struct source_set *set,
                                 const struct source *origin, uint32_t writer,
                                 struct qres_cell measurement,
                                 struct fault *fault);
/* The same for the result of database_stream_for_write(). */
struct stream *source_set_named(struct source_set *set, const char *name,
                                struct fault *fault);
/*
 * Adds the stream of a measurement that an earlier run received. Returns NULL
 * if that is not possible.
 */
struct source *source_set_restore(struct source_set *set, const char *name);
/*
 * Frees the place of a measurement whose rows are all durable and deleted.
 * Another measurement may then take over its source.
 */
void source_set_drop(struct source_set *set, struct source *source);
/* Forgets the series of a stream that are not marked as used. */
void source_set_sweep(struct stream *stream);
/* The streams that count towards max-streams. */
static inline size_t
source_set_measurement_count(const struct source_set *set) {
    return set->count - set->settings->count - set->dormant_count;
}
/* Whether too many rows of measurements are waiting for the disk. */
bool source_set_is_full(const struct source_set *set);
/* Once a second: follows deletions, and forgets series idle for a day. */
void source_set_tick(struct source_set *set);
/* Closes all sources, those that feed measurements first. */
void source_set_close(struct source_set *set);
/* After the event loop has ended. For `has_time`, see stream_close(). */
void source_set_free(struct source_set *set, bool has_time);

#endif
