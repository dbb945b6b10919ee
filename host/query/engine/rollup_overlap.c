/*
 * rollup_overlap.c: counts rows once that arrived again after they expired.
 *
 * Module: query/engine. Spec: spec/rollups.md 5.
 */
#include "rollup_overlap.h"

#include <math.h>

#include "query_engine_private.h"

/* One field of one key in one hour. */
struct overlap_cell {
    struct hour_rollup counted;
    struct hour_origin origin; /* of the latest of those values */
    struct hour_rollup later;  /* values that may repeat some of them */
    bool is_undecided;         /* `later` has those of an earlier source */
};

/* ---- comparing ---------------------------------------------------------- */

static uint64_t count_all_values(const struct hour_rollup *rollup) {
    return rollup->count + rollup->boolean_count + rollup->string_count;
}

/* The seconds between evenly spaced values at whole seconds; otherwise 0. */
static uint64_t find_even_step(const struct hour_rollup *rollup) {
    const struct hour_times *times = &rollup->times;
    uint64_t count = count_all_values(rollup);
    uint64_t width = (uint64_t)times->end_s - 1 - times->first_s;
    uint64_t sum_s = count * (2 * (uint64_t)times->first_s + width) / 2;

    if (sum_s % HOUR_CHECK_MODULUS * SERIES_SECOND_NS % HOUR_CHECK_MODULUS !=
        times->check) {
        return 0;
    }
    return count == 1 ? 1 : width % (count - 1) == 0 ? width / (count - 1) : 0;
}

static bool has_all_times_of(const struct hour_rollup *all,
                             const struct hour_rollup *part) {
    uint64_t step = find_even_step(all);
    uint64_t part_step = find_even_step(part);

    if (count_all_values(all) == count_all_values(part)) {
        return all->times.first_s == part->times.first_s &&
               all->times.end_s == part->times.end_s &&
               all->times.check == part->times.check;
    }
    return step != 0 && part_step != 0 &&
           part->times.first_s >= all->times.first_s &&
           part->times.end_s <= all->times.end_s &&
           (uint64_t)(part->times.first_s - all->times.first_s) % step == 0 &&
           (count_all_values(part) == 1 || part_step % step == 0);
}

static bool have_same_totals(const struct hour_rollup *a,
                             const struct hour_rollup *b) {
    return a->count == b->count && a->boolean_count == b->boolean_count &&
           a->string_count == b->string_count &&
           !islessgreater(wide_sum_real(&a->sum), wide_sum_real(&b->sum)) &&
           value_compare(&a->min, &b->min) == 0 &&
           value_compare(&a->max, &b->max) == 0;
}

static bool are_times_known(const struct overlap_cell *cell) {
    return cell->counted.times.end_s != 0 && cell->later.times.end_s != 0;
}

/* Table rows never merge: those of several devices can have the same times. */
static bool can_be_corrected(const struct overlap_cell *cell) {
    return cell->origin.end_sequence != 0;
}

/* Such values have already replaced the counted ones that they repeat. */
static bool arrived_before_expiry(const struct overlap_cell *cell,
                                  struct hour_origin origin) {
    if (cell->is_undecided ||
        origin.is_preferred != cell->origin.is_preferred) {
        return false;
    }
    if (cell->counted.times.end_s != 0 && origin.end_sequence != 0) {
        return origin.end_sequence <= cell->counted.seen_sequence;
    }
    return origin.first_day <=
           segment_day(segment_day_start(cell->origin.last_day) + QUERY_DAY_S);
}

/* Counts the later values if they are all new, or repeat all counted ones. */
static void settle_cell(struct rollup_overlap *overlap,
                        struct overlap_cell *cell, struct hour_origin origin) {
    struct hour_rollup *counted = &cell->counted;
    const struct hour_rollup *later = &cell->later;
    bool is_new =
        hour_rollup_is_empty(counted) || arrived_before_expiry(cell, origin);
    bool is_repeat;

    if (are_times_known(cell)) {
        is_new |= later->times.first_s >= counted->times.end_s ||
                  later->times.end_s <= counted->times.first_s;
        is_repeat =
            !is_new && has_all_times_of(later, counted) &&
            (can_be_corrected(cell) || have_same_totals(counted, later));
    } else {
        is_repeat = !is_new && have_same_totals(counted, later);
        /* Equal totals prove little if all values are equal. */
        overlap->is_doubtful |=
            is_repeat && value_compare(&later->min, &later->max) == 0;
    }
    cell->is_undecided = !is_new && !is_repeat;
    if (cell->is_undecided) {
        return;
    }
    if (is_repeat) {
        *counted = *later;
    } else {
        hour_rollup_merge(counted, later);
    }
    cell->origin = origin;
    cell->later = (struct hour_rollup){0};
}

/* A rollup cannot give up single values, so corrections of those are lost. */
static struct hour_rollup total_of_cell(struct rollup_overlap *overlap,
                                        struct overlap_cell *cell) {
    overlap->is_doubtful |= cell->is_undecided;
    if (cell->is_undecided &&
        !(can_be_corrected(cell) && are_times_known(cell) &&
          has_all_times_of(&cell->counted, &cell->later))) {
        hour_rollup_merge(&cell->counted, &cell->later);
    }
    return cell->counted;
}

/* ---- the stage ---------------------------------------------------------- */

static int select_overlap_key(struct row_sink *sink, struct qres_cell key,
                              bool *is_wanted) {
    struct rollup_overlap *overlap = (struct rollup_overlap *)sink;
    struct row_sink *next = overlap->output->sink;

    overlap->place.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&overlap->place, NULL, sizeof(int64_t)));
    RETURN_IF_ERROR(qres_buffer_put(&overlap->place, key.text, key.size));
    return next->select_key(next, key, is_wanted);
}

/* Of the current key, one for each field. NULL without memory. */
static struct overlap_cell *find_hour_cells(struct rollup_overlap *overlap,
                                            int64_t time_ns) {
    int64_t hour_ns =
        ns_range_outer_hours((struct ns_range){time_ns, time_ns}).first;
    size_t count = overlap->output->fields->count;
    uint32_t place;

    memcpy(overlap->place.data, &hour_ns, sizeof hour_ns);
    place = name_table_add(&overlap->places, qres_buffer_view(&overlap->place));
    return place != NAME_NONE &&
                   ARRAY_PAD(&overlap->cells, overlap->places.count * count) ==
                       QRES_OK
               ? &overlap->cells.items[place * count]
               : NULL;
}

static int put_overlap_hour(struct row_sink *sink, int64_t hour_ns,
                            const struct hour_rollup *rollups) {
    struct rollup_overlap *overlap = (struct rollup_overlap *)sink;
    struct overlap_cell *cells = find_hour_cells(overlap, hour_ns);

    for (uint32_t i = 0; cells != NULL && i < overlap->output->fields->count;
         i++) {
        if (!hour_rollup_is_empty(&rollups[i])) {
            hour_rollup_merge(&cells[i].later, &rollups[i]);
            settle_cell(overlap, &cells[i], overlap->origin);
        }
    }
    return cells != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int put_overlap_row(struct row_sink *sink, int64_t time_ns,
                           const struct series_value *values) {
    struct rollup_overlap *overlap = (struct rollup_overlap *)sink;
    struct overlap_cell *cells = find_hour_cells(overlap, time_ns);

    for (uint32_t i = 0; cells != NULL && i < overlap->output->fields->count;
         i++) {
        struct hour_rollup one = {0};

        hour_rollup_add(&one, &values[i]);
        hour_times_add(&one.times, time_ns);
        hour_rollup_merge(&cells[i].later, &one);
    }
    return cells != NULL ? QRES_OK : QRES_E_MEMORY;
}

struct row_request rollup_overlap_open(struct rollup_overlap *overlap,
                                       const struct row_request *output) {
    struct row_request request = *output;

    QRES_ASSERT(output->fields->count != 0);
    *overlap =
        (struct rollup_overlap){.sink = {.select_key = select_overlap_key,
                                         .put_row = put_overlap_row,
                                         .put_hour = put_overlap_hour},
                                .output = output};
    request.sink = &overlap->sink;
    request.rollup_parts = (1u << ROLLUP_PART_COUNT) - 1;
    return request;
}

int rollup_overlap_flush(struct rollup_overlap *overlap,
                         struct hour_origin (*find_origin)(void *context,
                                                           int64_t hour_ns),
                         void *context) {
    struct row_sink *next = overlap->output->sink;
    size_t count = overlap->output->fields->count;
    struct hour_rollup *totals = calloc(count, sizeof *totals);
    int result = totals != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0; i < overlap->places.count && result == QRES_OK; i++) {
        struct qres_cell place = name_table_at(&overlap->places, i);
        struct overlap_cell *cells = &overlap->cells.items[i * count];
        bool is_wanted = false;
        int64_t hour_ns;

        memcpy(&hour_ns, place.text, sizeof hour_ns);
        for (size_t k = 0; k < count; k++) {
            if (!hour_rollup_is_empty(&cells[k].later)) {
                settle_cell(overlap, &cells[k], find_origin(context, hour_ns));
            }
            totals[k] = total_of_cell(overlap, &cells[k]);
        }
        result = next->select_key(next, qres_cell_after(place, sizeof hour_ns),
                                  &is_wanted);
        if (result == QRES_OK && is_wanted) {
            result = next->put_hour(next, hour_ns, totals);
        }
    }
    free(totals);
    return result;
}

void rollup_overlap_close(struct rollup_overlap *overlap) {
    qres_buffer_free(&overlap->place);
    name_table_free(&overlap->places);
    ARRAY_FREE(&overlap->cells);
}
