/*
 * time_ranges.c: sets of time ranges.
 *
 * Module: store/row.
 */
#include "store_row.h"

#include <string.h>

struct ns_range ns_range_take(struct ns_range *rest, uint64_t width,
                              bool is_descending) {
    struct ns_range part = ns_range_mirror(*rest, is_descending);
    struct ns_range after = NO_SPAN;

    if (!ns_range_is_empty(part) &&
        width < (uint64_t)part.last - (uint64_t)part.first) {
        after.last = part.last;
        part.last = (int64_t)((uint64_t)part.first + width);
        after.first = part.last + 1;
    }
    *rest = ns_range_mirror(after, is_descending);
    return ns_range_mirror(part, is_descending);
}

struct ns_range ns_range_outer_hours(struct ns_range range) {
    return (struct ns_range){
        ns_add(range.first, -ns_modulo(range.first, HOUR_NS)),
        ns_add(range.last, HOUR_NS - 1 - ns_modulo(range.last, HOUR_NS))};
}

struct ns_range ns_range_inner_hours(struct ns_range range) {
    return (struct ns_range){
        ns_add(range.first,
               (HOUR_NS - ns_modulo(range.first, HOUR_NS)) % HOUR_NS),
        ns_add(range.last, -((ns_modulo(range.last, HOUR_NS) + 1) % HOUR_NS))};
}

static struct ns_range *ranges_of(const struct time_ranges *set) {
    return (void *)set->list.data;
}

static size_t count_ranges(const struct time_ranges *set) {
    return set->list.size / sizeof(struct ns_range);
}

/* The index of the first range that does not end before a time. */
static size_t search(const struct time_ranges *set, int64_t time_ns) {
    size_t low = 0;
    size_t high = count_ranges(set);

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (ranges_of(set)[middle].last < time_ns) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void time_ranges_add(struct time_ranges *set, struct ns_range range) {
    size_t count = count_ranges(set);
    size_t first = search(set, ns_add(range.first, -1));
    size_t end = first;
    struct ns_range *list;

    if (ns_range_is_empty(range)) {
        return;
    }
    if (qres_buffer_put(&set->list, NULL, sizeof range) != QRES_OK) {
        set->lacks_memory = true;
        return;
    }
    list = ranges_of(set);
    for (; end < count && list[end].first <= ns_add(range.last, 1); end++) {
        range.first =
            list[end].first < range.first ? list[end].first : range.first;
        range.last = list[end].last > range.last ? list[end].last : range.last;
    }
    memmove(list + first + 1, list + end, (count - end) * sizeof range);
    list[first] = range;
    set->list.size -= (end - first) * sizeof range;
}

void time_ranges_add_parts(struct time_ranges *set, struct ns_range range,
                           const struct time_ranges *other, bool are_inside) {
    set->lacks_memory |= other->lacks_memory;
    while (!ns_range_is_empty(range)) {
        struct ns_range same;

        if (time_ranges_find(other, range.first, &same) == are_inside) {
            time_ranges_add(set, ns_range_clip(same, range));
        }
        if (same.last == INT64_MAX) {
            break;
        }
        range.first = same.last + 1;
    }
}

bool time_ranges_find(const struct time_ranges *set, int64_t time_ns,
                      struct ns_range *same) {
    const struct ns_range *list = ranges_of(set);
    size_t at = search(set, time_ns);
    bool is_last = at == count_ranges(set);

    if (!is_last && list[at].first <= time_ns) {
        *same = list[at];
        return true;
    }
    same->first = at == 0 ? INT64_MIN : list[at - 1].last + 1;
    same->last = is_last ? INT64_MAX : list[at].first - 1;
    return false;
}

bool time_ranges_overlap(const struct time_ranges *set, struct ns_range range) {
    struct ns_range same;

    return !ns_range_is_empty(range) &&
           (time_ranges_find(set, range.first, &same) ||
            same.last < range.last);
}

struct ns_range time_ranges_span(const struct time_ranges *set) {
    size_t count = count_ranges(set);

    return count == 0 ? NO_SPAN
                      : (struct ns_range){ranges_of(set)[0].first,
                                          ranges_of(set)[count - 1].last};
}

void time_ranges_free(struct time_ranges *set) {
    qres_buffer_free(&set->list);
}
