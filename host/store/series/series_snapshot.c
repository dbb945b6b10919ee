/*
 * series_snapshot.c: the segments and logged rows of a stream at one moment.
 *
 * Module: store/series. Spec: spec/series.md 4.
 */
#include "series_snapshot.h"
#include "store_series_private.h"

#define PINNED_MAX      128
#define LOADED_SIZE_MAX ((size_t)1 << 20) /* of at most 32 summaries */

void series_cache_free(struct series_cache *cache) {
    segment_cache_free(&cache->segments);
    series_log_cache_free(&cache->logs);
}

int series_snapshot_pin(struct series_snapshot *snapshot,
                        struct segment_reader *reader, char *path,
                        struct fault *fault) {
    enum segment_hold hold = snapshot->pins_left == 0 ? SEGMENT_CLOSED
                             : snapshot->loaded_size > LOADED_SIZE_MAX
                                 ? SEGMENT_PINNED
                                 : SEGMENT_LOADED;
    struct segment_cache *cache =
        snapshot->cache != NULL ? &snapshot->cache->segments : NULL;

    if (snapshot->is_for_keys && segment_cache_recall(cache, reader, path)) {
        return fault->result;
    }
    if (segment_cache_open(cache, reader, path, hold, fault) != QRES_OK) {
        segment_reader_free(reader);
    } else if (hold != SEGMENT_CLOSED) {
        snapshot->pins_left--;
        snapshot->loaded_size += reader->summary_size + LOADED_SIZE_MAX / 32;
    }
    return fault->result;
}

/* The newest come first, so that they are the ones that stay open. */
static int open_listed_segments(struct series_snapshot *snapshot,
                                struct ns_range range, struct fault *fault) {
    const struct segment_list *list = &snapshot->list;
    struct series_sources *sources = &snapshot->sources;
    uint32_t first_day = segment_day(series_seconds(range.first));
    uint32_t last_day = segment_day(series_seconds(range.last));
    size_t at = list->count;

    for (size_t i = list->count; i-- > 0 && fault->result == QRES_OK;) {
        const struct segment *segment = &list->segments[i];
        struct fault damage = {0};

        if (segment->last_day < first_day || segment->first_day > last_day ||
            segment_deleted_part(list, segment) == DELETED_ALL) {
            continue;
        }
        if (series_snapshot_pin(snapshot, &sources->readers[at - 1],
                                segment_path(list, segment),
                                &damage) == QRES_OK) {
            snapshot->places[--at] = i;
            segment_reader_hide_deleted(&sources->readers[at], list, segment);
        } else if (damage.result == QRES_E_FOUND ||
                   damage.result == QRES_E_MEMORY ||
                   ARRAY_PUSH(&snapshot->damage, damage) != QRES_OK) {
            *fault = damage;
        }
    }
    for (; at < list->count; at++) {
        snapshot->places[sources->count] = snapshot->places[at];
        sources->readers[sources->count++] = sources->readers[at];
        (void)fault_code(fault,
                         summary_add_summary(&snapshot->summary,
                                             &sources->readers[at].summary));
    }
    return fault->result;
}

static int fill_snapshot(struct series_snapshot *snapshot,
                         const struct snapshot_request *request,
                         struct fault *fault) {
    const struct series_log *log = request->log;
    const struct logged_range range = {
        request->logged_range.first, request->logged_range.last, 0, UINT64_MAX};
    struct segment_list *list = &snapshot->list;
    const struct logged_stream *logged;

    snapshot->cache = request->cache;
    snapshot->is_for_keys = request->is_for_keys;
    if (log == NULL) {
        log = &snapshot->own_log;
        RETURN_IF_ERROR(series_log_take(
            &snapshot->own_log, series_cache_logs(request->cache),
            request->state, request->stream, fault));
        snapshot->logged = snapshot->own_log.index;
        snapshot->own_log.index = (struct logged_rows){0};
    }
    if (log->damage.result != QRES_OK) {
        snapshot->is_log_damaged = true;
        RETURN_IF_ERROR(ARRAY_PUSH(&snapshot->damage, log->damage));
    }
    RETURN_IF_ERROR(
        segment_list_read(list, request->state, request->stream, fault));
    logged = series_log_find(log, request->stream);
    snapshot->end_sequence = logged->end_sequence > list->end_sequence
                                 ? logged->end_sequence
                                 : list->end_sequence;
    if (logged->first_sequence > list->end_sequence) {
        snapshot->gap_count = logged->first_sequence - list->end_sequence;
    }
    snapshot->pins_left = request->pins_files ? PINNED_MAX : 0;
    snapshot->places = calloc(list->count + 1, sizeof(size_t));
    snapshot->sources.readers =
        calloc(list->count + 1, sizeof(struct segment_reader));
    snapshot->sources.logged = &snapshot->logged;
    if (snapshot->places == NULL || snapshot->sources.readers == NULL) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(open_listed_segments(snapshot, request->range, fault));
    RETURN_IF_ERROR(tombstones_verify(&list->tombstones, request->state,
                                      request->stream, fault));
    if (list->tombstones.damage.result != QRES_OK) {
        RETURN_IF_ERROR(ARRAY_PUSH(&snapshot->damage, list->tombstones.damage));
    }
    RETURN_IF_ERROR(
        logged_rows_sort(&snapshot->logged, logged, range, list, fault));
    return summary_add_summary(&snapshot->summary, &snapshot->logged.summary);
}

int series_snapshot_open(struct series_snapshot *snapshot,
                         const struct snapshot_request *request,
                         struct fault *fault) {
    struct fault last = {.result = QRES_E_FOUND};

    for (unsigned i = 0; i < SNAPSHOT_TRIES && last.result == QRES_E_FOUND;
         i++) {
        last = (struct fault){0};
        series_snapshot_close(snapshot);
        (void)fault_code(&last, fill_snapshot(snapshot, request, &last));
    }
    return last.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, last.result, "%s", last.reason);
}

void series_snapshot_close(struct series_snapshot *snapshot) {
    for (size_t i = 0; i < snapshot->sources.count; i++) {
        segment_reader_free(&snapshot->sources.readers[i]);
    }
    free(snapshot->sources.readers);
    free(snapshot->places);
    ARRAY_FREE(&snapshot->damage);
    summary_free(&snapshot->summary);
    snapshot->own_log.index = snapshot->logged;
    segment_list_free(&snapshot->list);
    series_log_return(&snapshot->own_log, series_cache_logs(snapshot->cache));
    *snapshot = (struct series_snapshot){0};
}
