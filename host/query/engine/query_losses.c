/*
 * query_losses.c: fails a query whose range touches lost or damaged rows.
 *
 * Module: query/engine. Spec: spec/damage.md 5.
 */
#include "query_engine_private.h"

#include "segment_list.h"
#include "state_file.h"

/* The offset from UTC of the times that the rows of a day file show. */
static int64_t find_shown_offset(const char *state, const char *file,
                                 const struct time_zone *zone,
                                 int64_t time_ns) {
    const char *stream = file + strcspn(file, "/") + 1;
    struct query_latest latest;
    int64_t offset_ns;

    if (zone != NULL) {
        return time_ns -
               query_clock_place(&(struct query_clock){.zone = zone},
                                 &(struct qres_moment){.clock_ns = time_ns},
                                 series_seconds(time_ns))
                   .utc_ns;
    }
    query_time_latest(&latest, state,
                      STATE_PATH("%.*s", (int)strcspn(stream, "/"), stream));
    qres_buffer_free(&latest.text);
    offset_ns = latest.moment.offset_s * SERIES_SECOND_NS;
    /* Daylight saving time may have changed since. */
    return offset_ns + ((offset_ns > 0) - (offset_ns < 0)) * HOUR_NS;
}

/* Adds the same times with an offset. */
static struct ns_range join_shifted(struct ns_range times, int64_t offset_ns) {
    return ns_range_join(times,
                         (struct ns_range){ns_add(times.first, offset_ns),
                                           ns_add(times.last, offset_ns)});
}

static bool touches_range(const char *state, const struct damage_report *loss,
                          const struct time_zone *zone,
                          const struct query_range *range) {
    struct ns_range utc;
    struct ns_range shown;

    if (loss->first_day == 0) {
        return true;
    }
    utc = shown = (struct ns_range){
        segment_day_start_ns(loss->first_day),
        ns_add(segment_day_start_ns(loss->last_day), DAY_NS - 1)};
    if (strstr(loss->file, "/series/") == NULL) {
        int64_t offset_ns =
            find_shown_offset(state, loss->file, zone, utc.first);

        shown = join_shifted(shown, offset_ns);
        /* Rows from before the zone was set are in the day that they show. */
        utc = join_shifted(utc, zone != NULL ? -offset_ns : 0);
    }
    return query_range_overlaps(range,
                                (struct query_instant){utc.first, shown.first},
                                (struct query_instant){utc.last, shown.last});
}

int query_check_loss(struct query_control *control,
                     const struct damage_report *loss,
                     const struct time_zone *zone,
                     const struct query_range *range) {
    if (range != NULL && !touches_range(control->state, loss, zone, range)) {
        return QRES_OK;
    }
    /* Recording an earlier loss again could undo its acceptance. */
    if (control->records_damage && loss->kind != DAMAGE_LOST) {
        (void)damage_record(control->state, *loss, &(struct fault){0});
    }
    return damage_report_fail(loss, &control->fault);
}

int query_check_error(struct query_control *control, const struct fault *error,
                      const struct time_zone *zone,
                      const struct query_range *range) {
    struct damage_report loss;

    if (error->result == QRES_OK) {
        return QRES_OK;
    }
    return control->state != NULL && damage_report_of_error(error, &loss)
               ? query_check_loss(control, &loss, zone, range)
               : fault_set(&control->fault, error->result, "%s", error->reason);
}
