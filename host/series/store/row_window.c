/*
 * row_window.c: reads several segments in order, in bounded memory.
 *
 * Module: series/store.
 */
#include "row_window.h"

#include <stdlib.h>
#include <string.h>

#define SAMPLE_COUNT   128
#define OPEN_FILES_MAX 32

/* A row group, and a place that none of its rows precedes. */
struct window_group {
    struct segment_reader *reader;
    const struct group_summary *summary;
    struct series_row lowest;
};

static int compare_places(bool is_by_key, struct qres_cell key, int64_t time_ns,
                          const struct series_row *head) {
    int order = is_by_key ? qres_cell_compare(key, head->key) : 0;

    return order != 0 ? order
                      : (time_ns > head->time_ns) - (time_ns < head->time_ns);
}

static int compare_bound(const struct row_window *window,
                         const struct row_bound *bound,
                         const struct series_row *head) {
    return compare_places(window->is_by_key,
                          (struct qres_cell){bound->key, bound->key_size},
                          bound->time_ns, head);
}

static bool is_before_start(const struct row_window *window,
                            const struct series_row *head) {
    return window->has_start && compare_bound(window, &window->start, head) > 0;
}

static bool is_before_end(void *context, const struct series_row *head) {
    const struct row_window *window = context;

    return !window->has_end || compare_bound(window, &window->end, head) > 0;
}

static bool overlaps_range(const struct series_filter *filter, int64_t first_ns,
                           int64_t last_ns) {
    return last_ns >= filter->from_ns &&
           (first_ns < filter->to_ns || filter->to_ns == INT64_MAX);
}

static bool is_in_window(void *context, const struct series_row *head) {
    const struct row_window *window = context;

    return overlaps_range(&window->filter, head->time_ns, head->time_ns) &&
           head->sequence < window->end_sequence &&
           !is_before_start(window, head) && is_before_end(context, head);
}

/* ---- shrinking ---------------------------------------------------------- */

/* In time order, the keys of what is compared are empty. */
static int compare_heads(const void *left, const void *right) {
    const struct series_row *a = left;

    return compare_places(true, a->key, a->time_ns, right);
}

/* Lowers the end so that about two thirds of the rows remain. */
static void shrink_window(struct row_window *window) {
    struct series_row sample[SAMPLE_COUNT] = {{0}};
    struct row_set *set = &window->set;
    size_t step = row_set_count(set) / SAMPLE_COUNT + 1;
    size_t count = 0;
    size_t at;

    for (size_t i = 0; i < row_set_count(set); i += step) {
        sample[count] = row_set_head(set, &row_set_rows(set)[i]);
        sample[count++].key.size *= window->is_by_key;
    }
    qsort(sample, count, sizeof *sample, compare_heads);
    at = 2 * count / 3;
    while (at < count && compare_heads(&sample[0], &sample[at]) == 0) {
        at++;
    }
    if (at < count) {
        window->has_end = true;
        window->end.time_ns = sample[at].time_ns;
        window->end.key_size = sample[at].key.size;
        memcpy(window->end.key, sample[at].key.text, sample[at].key.size);
        row_set_filter(set, is_before_end, window);
    }
    /* Rows at one place cannot be split between steps. */
    if (row_set_size(set) > window->size_max) {
        window->size_max += at < count ? 0 : row_set_size(set);
    }
}

/* ---- one step ----------------------------------------------------------- */

static int compare_groups(const void *left, const void *right) {
    const struct window_group *a = left;
    const struct window_group *b = right;
    int order = compare_heads(&a->lowest, &b->lowest);

    return order != 0 ? order
                      : (a->summary > b->summary) - (a->summary < b->summary);
}

static int list_groups(const struct row_window *window,
                       struct segment_reader *reader,
                       struct qres_buffer *list) {
    const struct segment_summary *summary = &reader->summary;
    const struct group_summary *groups = (const void *)summary->groups.data;

    for (size_t i = 0; i < summary->groups.size / sizeof *groups; i++) {
        struct window_group group = {
            reader,
            &groups[i],
            {.time_ns = groups[i].first_ns,
             .key = name_table_at(&summary->keys, groups[i].first_key)}};
        const struct series_row highest = {
            .time_ns = groups[i].last_ns,
            .key = name_table_at(&summary->keys, groups[i].last_key)};

        group.lowest.key.size *= window->is_by_key;
        if (overlaps_range(&window->filter, groups[i].first_ns,
                           groups[i].last_ns) &&
            !is_before_start(window, &highest) &&
            qres_buffer_put(list, &group, sizeof group) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static void close_files(const struct row_window *window) {
    for (size_t i = 0; i < window->reader_count; i++) {
        segment_reader_rest(&window->readers[i]);
    }
}

/* The other row groups of a damaged segment are still read. */
static int read_group(struct row_window *window,
                      const struct window_group *group,
                      const struct segment_selection *selection,
                      struct fault *fault) {
    const struct series_filter *filter = &window->filter;
    struct fault damage = {0};
    int result = segment_reader_group(group->reader, group->summary, selection,
                                      &window->set, &damage);

    if (result != QRES_OK && result != QRES_E_FOUND &&
        result != QRES_E_MEMORY && filter->on_damage != NULL &&
        (group->reader->is_damaged ||
         filter->on_damage(filter->context, damage.reason))) {
        group->reader->is_damaged = true;
        return QRES_OK;
    }
    return result == QRES_OK ? result
                             : fault_set(fault, result, "%s", damage.reason);
}

static int read_groups(struct row_window *window,
                       const struct segment_selection *selection,
                       struct fault *fault) {
    struct qres_buffer list = {0};
    struct window_group *groups;
    unsigned open_count = 0;
    size_t count;
    int result = QRES_OK;

    for (size_t i = 0; i < window->reader_count && result == QRES_OK; i++) {
        result = list_groups(window, &window->readers[i], &list);
    }
    groups = (void *)list.data;
    count = list.size / sizeof *groups;
    if (count != 0) {
        qsort(groups, count, sizeof *groups, compare_groups);
    }
    for (size_t i = 0; i < count && result == QRES_OK &&
                       is_before_end(window, &groups[i].lowest);
         i++) {
        if (groups[i].reader->file == NULL &&
            ++open_count % OPEN_FILES_MAX == 0) {
            close_files(window);
        }
        result = read_group(window, &groups[i], selection, fault);
        while (row_set_size(&window->set) > window->size_max) {
            shrink_window(window);
        }
    }
    close_files(window);
    qres_buffer_free(&list);
    return result;
}

int row_window_next(struct row_window *window, struct fault *fault) {
    const struct segment_selection selection = {
        .numbers = &window->summary->fields,
        .fields = window->filter.fields,
        .tags = window->filter.tags,
        .tag_count = window->filter.tag_count,
        .keeps = is_in_window,
        .context = window};
    int result;

    row_set_clear(&window->set);
    window->has_end = false;
    result = read_groups(window, &selection, fault);
    if (result == QRES_OK && window->logged != NULL) {
        result = logged_rows_copy(window->logged, &selection, &window->set);
    }
    if (result == QRES_OK) {
        result = row_set_merge(&window->set, window->summary->fields.count);
    }
    if (result != QRES_OK) {
        row_set_clear(&window->set);
        return fault_code(fault, result);
    }
    if (!window->is_by_key) {
        row_set_sort_by_time(&window->set);
    }
    window->is_done = !window->has_end;
    window->has_start = true;
    window->start = window->end;
    return QRES_OK;
}
