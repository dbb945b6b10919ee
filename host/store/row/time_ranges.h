/*
 * time_ranges.h: sets of time ranges.
 *
 * Module: store/row.
 */
#ifndef QRES_TIME_RANGES_H
#define QRES_TIME_RANGES_H

#include "series_row.h"

#define HOUR_NS (3600 * SERIES_SECOND_NS)
#define DAY_NS  (24 * HOUR_NS)

/* Both ends are inclusive. INT64_MIN and INT64_MAX are open ends. */
struct ns_range {
    int64_t first;
    int64_t last;
};

#define ALL_TIME ((struct ns_range){INT64_MIN, INT64_MAX})
#define NO_SPAN  ((struct ns_range){INT64_MAX, INT64_MIN})

/* Saturates. */
static inline int64_t ns_add(int64_t a, int64_t b) {
    return b > 0 ? (a > INT64_MAX - b ? INT64_MAX : a + b)
                 : (a < INT64_MIN - b ? INT64_MIN : a + b);
}

/* From 0 to `step` - 1, also for negative times. */
static inline int64_t ns_modulo(int64_t time_ns, int64_t step) {
    return time_ns % step + (time_ns % step < 0 ? step : 0);
}

static inline bool ns_range_has(struct ns_range range, int64_t time_ns) {
    return time_ns >= range.first && time_ns <= range.last;
}

static inline struct ns_range ns_range_clip(struct ns_range a,
                                            struct ns_range b) {
    return (struct ns_range){a.first > b.first ? a.first : b.first,
                             a.last < b.last ? a.last : b.last};
}

static inline bool ns_range_is_empty(struct ns_range range) {
    return range.first > range.last;
}

static inline bool ns_range_is_all(struct ns_range range) {
    return range.first == INT64_MIN && range.last == INT64_MAX;
}

/* The smallest range that includes both. Either may be NO_SPAN. */
static inline struct ns_range ns_range_join(struct ns_range a,
                                            struct ns_range b) {
    return (struct ns_range){a.first < b.first ? a.first : b.first,
                             a.last > b.last ? a.last : b.last};
}

/* Reverses the direction of time if asked to. Twice restores the range. */
static inline struct ns_range ns_range_mirror(struct ns_range range,
                                              bool reverses) {
    return reverses ? (struct ns_range){~range.last, ~range.first} : range;
}

/* Removes a range with last - first <= `width` from one end of `rest`. */
struct ns_range ns_range_take(struct ns_range *rest, uint64_t width,
                              bool is_descending);

/* The hours that a range touches, and those that it contains completely. */
struct ns_range ns_range_outer_hours(struct ns_range range);
struct ns_range ns_range_inner_hours(struct ns_range range);

/* Sorted and disjoint. Zeroed is empty. */
struct time_ranges {
    struct qres_buffer list; /* struct ns_range */
    bool lacks_memory;       /* an addition has failed */
};

void time_ranges_add(struct time_ranges *set, struct ns_range range);
/* Adds the parts of `range` that are inside, or else outside, `other`. */
void time_ranges_add_parts(struct time_ranges *set, struct ns_range range,
                           const struct time_ranges *other, bool are_inside);
/*
 * Returns whether the set has a time. `same` gets the range where that holds.
 */
bool time_ranges_find(const struct time_ranges *set, int64_t time_ns,
                      struct ns_range *same);
bool time_ranges_overlap(const struct time_ranges *set, struct ns_range range);
/* From the first to the last time of the set. */
struct ns_range time_ranges_span(const struct time_ranges *set);
void time_ranges_free(struct time_ranges *set);

#endif
