/*
 * series_queue.c: the series rows of a stream in the order of their revisions.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1. A segment is sorted by
 * key, so each window that overlaps it decodes all of it. Its size limit bounds
 * that repetition, and the time for a backlog is therefore linear.
 *
 * Rows are not merged here. That would move values to a later position only
 * within this window, and a restart in between would skip them.
 */
#include "replica_forward_private.h"
#include "series_snapshot.h"

#define READ_TRIES 20 /* while compaction replaces segments */

int series_queue_read_logs(struct forward_queues *queues, struct fault *fault) {
    struct series_log *log = &queues->log;

    series_log_free(log);
    RETURN_IF_ERROR(series_log_read(log, queues->state, NULL, fault));
    for (uint32_t i = 0; i < log->names.count; i++) {
        const char *name = (const char *)name_table_at(&log->names, i).text;
        uint32_t number =
            forward_cursor_add(&queues->cursor, name, FORWARD_SERIES_QUEUE);
        uint64_t end = log->streams.items[i].end_sequence;
        struct queue_mark *mark;

        if (number == NAME_NONE) {
            return fault_memory(fault);
        }
        mark = &forward_cursor_at(&queues->cursor, number)->mark;
        mark->end = end > mark->end ? end : mark->end;
    }
    return QRES_OK;
}

/* ---- a window ----------------------------------------------------------- */

struct window_read {
    struct forward_window *window;
    struct row_window order;
    struct segment_list list;
    ARRAY(struct segment) damaged;
    uint64_t unread_count; /* at most so many rows are in their damaged parts */
};

static uint64_t count_overlap(const struct forward_window *window,
                              const struct segment *segment) {
    uint64_t first = segment->first_sequence > window->first
                         ? segment->first_sequence
                         : window->first;
    uint64_t end = segment->end_sequence < window->end ? segment->end_sequence
                                                       : window->end;

    return first < end ? end - first : 0;
}

/* The row groups after a damaged one are still sent. */
static bool note_damage(void *context, struct segment_reader *reader,
                        const struct fault *damage, uint64_t row_count) {
    struct window_read *read = context;

    reader->is_damaged = queue_is_damage(damage->result);
    if (reader->is_damaged) {
        read->window->damage = *damage;
        read->unread_count += row_count;
    }
    return reader->is_damaged;
}

static int read_rows(struct window_read *read, struct segment_reader *reader,
                     struct fault *fault) {
    struct name_table *fields = &read->window->rows.fields;
    const struct series_selection selection = {.sources = {reader, 1, NULL},
                                               .fields = fields,
                                               .is_for_storage = true,
                                               .on_damage = note_damage,
                                               .context = read};

    for (uint32_t i = 0; i < reader->summary.fields.count; i++) {
        if (name_table_add(fields, name_table_at(&reader->summary.fields, i)) ==
            NAME_NONE) {
            return fault_memory(fault);
        }
    }
    return row_window_read(&read->order, selection, fault);
}

static int read_segment(struct window_read *read, const struct segment *segment,
                        struct fault *fault) {
    struct segment_reader reader;
    struct fault own = {0};

    if (segment_reader_open(&reader, segment_path(&read->list, segment),
                            SEGMENT_LOADED, &own) == QRES_OK) {
        segment_reader_hide_deleted(&reader, &read->list, segment);
        (void)read_rows(read, &reader, &own);
    }
    if (own.result != QRES_OK &&
        !note_damage(read, &reader, &own,
                     segment->end_sequence - segment->first_sequence)) {
        *fault = own;
    } else if (reader.is_damaged) {
        (void)fault_code(fault, ARRAY_PUSH(&read->damaged, *segment));
    }
    segment_reader_free(&reader);
    read->window->end = (uint64_t)read->order.positions.last + 1;
    return fault->result;
}

static bool is_stored(const struct segment_list *list,
                      const struct series_row *row) {
    return row->sequence < list->end_sequence &&
           row->sequence <
               segment_list_stored(list, segment_month_at(row->time_ns));
}

static int add_logged(void *context, const struct series_row *row,
                      struct fault *fault) {
    struct window_read *read = context;

    if (ns_range_has(read->order.positions, (int64_t)row->revision) &&
        !is_stored(&read->list, row)) {
        RETURN_IF_ERROR(
            fault_code(fault, forward_rows_add(&read->window->rows, row)));
        row_window_shrink(&read->order);
        read->window->end = (uint64_t)read->order.positions.last + 1;
    }
    return QRES_OK;
}

static int compare_starts(const void *left, const void *right) {
    const struct segment *a = left;
    const struct segment *b = right;

    return compare_u64s(&a->first_sequence, &b->first_sequence);
}

static bool is_in_damage(const struct window_read *read, uint64_t position) {
    for (size_t i = 0; i < read->damaged.count; i++) {
        if (position >= read->damaged.items[i].first_sequence &&
            position < read->damaged.items[i].end_sequence) {
            return position >= read->window->first;
        }
    }
    return false;
}

/*
 * The range of a segment also has the positions of other months, and of its
 * intact row groups. Only those for which no row was found are lost.
 */
static int count_lost(struct window_read *read) {
    struct forward_window *window = read->window;
    const struct row_set *set = &window->rows.set;
    struct u64_array found = {0};
    uint64_t covered = 0;

    window->lost_count = 0;
    if (read->damaged.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_RESIZE(&found, 2 * set->rows.count));
    ARRAY_SORT(&read->damaged, compare_starts);
    for (size_t i = 0; i < read->damaged.count; i++) {
        struct segment rest = read->damaged.items[i];

        if (rest.first_sequence < covered) {
            rest.first_sequence = covered;
        }
        covered = rest.end_sequence > covered ? rest.end_sequence : covered;
        window->lost_count += count_overlap(window, &rest);
    }
    for (size_t i = 0; i < found.count; i++) {
        const struct set_row *row = &set->rows.items[i / 2];

        found.items[i] = i % 2 == 0 ? row->revision : row->sequence;
    }
    ARRAY_SORT(&found, compare_u64s);
    for (size_t i = 0; i < found.count; i++) {
        window->lost_count -=
            (i == 0 || found.items[i] != found.items[i - 1]) &&
            found.items[i] < window->end && is_in_damage(read, found.items[i]);
    }
    if (window->lost_count > read->unread_count) {
        window->lost_count = read->unread_count;
    }
    ARRAY_FREE(&found);
    return QRES_OK;
}

/* ---- readings of one time ----------------------------------------------- */

static int compare_to_revision(const void *sequence, const void *row) {
    return compare_u64s(sequence, &((const struct set_row *)row)->revision);
}

/* A retry is not sent, because it could undo a correction. */
static void spread_reading(void *context, uint64_t sequence, uint32_t index) {
    const struct row_set *set = context;
    struct set_row *row = bsearch(&sequence, set->rows.items, set->rows.count,
                                  sizeof *row, compare_to_revision);

    if (row != NULL && index == NAME_NONE) {
        row->value_count = 0;
    } else if (row != NULL) {
        row->time_ns = ns_add(row->time_ns, index);
    }
}

/* The window reports the damage that concerns its own rows. */
static bool ignore_damage(void *context, struct segment_reader *reader,
                          const struct fault *damage, uint64_t row_count) {
    (void)context;
    (void)reader;
    (void)row_count;
    return queue_is_damage(damage->result);
}

static bool have_same_segments(const struct segment_list *a,
                               const struct segment_list *b) {
    for (size_t i = 0; i < a->count && a->count == b->count; i++) {
        if (a->segments[i].first_sequence != b->segments[i].first_sequence ||
            a->segments[i].end_sequence != b->segments[i].end_sequence) {
            return false;
        }
    }
    return a->count == b->count;
}

/* Each further row of a key and time moves one nanosecond later. */
static int spread_readings(const struct window_read *read,
                           const struct forward_queues *queues,
                           const char *stream, struct fault *fault) {
    struct row_set *set = &read->window->rows.set;
    struct series_selection selection = {.range = NO_SPAN,
                                         .fields = &(struct name_table){0},
                                         .on_damage = ignore_damage,
                                         .on_repeat = spread_reading,
                                         .context = set};
    struct snapshot_request request = {queues->state, stream,
                                       .log = &queues->log};
    struct series_snapshot snapshot = {0};
    struct series_cursor *cursor = NULL;

    for (size_t i = 0; i < set->rows.count; i++) {
        const struct series_row row = row_set_head(set, &set->rows.items[i]);

        if (series_row_class(&row) == CLASS_READING) {
            selection.range = ns_range_join(
                selection.range, (struct ns_range){row.time_ns, row.time_ns});
        }
    }
    if (ns_range_is_empty(selection.range)) {
        return QRES_OK;
    }
    request.range = request.logged_range = selection.range;
    /* A new segment may lack a retry that the window has. */
    if (series_snapshot_open(&snapshot, &request, fault) == QRES_OK &&
        !have_same_segments(&snapshot.list, &read->list)) {
        (void)fault_set(fault, QRES_E_FOUND, "the series files keep changing");
    }
    selection.sources = snapshot.sources;
    if (fault->result == QRES_OK) {
        (void)series_cursor_open(&cursor, &selection, fault);
    }
    while (series_cursor_next(cursor) != NULL) {
        /* Reading the rows calls spread_reading(). */
    }
    series_cursor_close(cursor);
    series_snapshot_close(&snapshot);
    return fault->result;
}

/* ---- all steps ---------------------------------------------------------- */

static int read_once(const struct forward_queues *queues, uint32_t number,
                     struct forward_window *window, struct fault *fault) {
    struct window_read read = {
        .window = window,
        .order = {
            .set = &window->rows.set,
            .is_by_revision = true,
            .positions = {(int64_t)window->first, (int64_t)(window->end - 1)},
            .size_max = window->size_max}};
    char stream[STREAM_NAME_SIZE];
    int result;

    (void)forward_cursor_name(&queues->cursor, number, stream);
    result = segment_list_read(&read.list, queues->state, stream, fault);
    for (size_t i = 0; i < read.list.count && result == QRES_OK; i++) {
        if (count_overlap(window, &read.list.segments[i]) != 0) {
            result = read_segment(&read, &read.list.segments[i], fault);
        }
    }
    if (result == QRES_OK) {
        const struct logged_range range = {INT64_MIN, INT64_MAX, window->first,
                                           window->end - 1};

        result = logged_stream_expand(series_log_find(&queues->log, stream),
                                      range, add_logged, &read, fault);
    }
    if (result == QRES_OK) {
        result = fault_code(fault, count_lost(&read));
    }
    row_window_sort(&read.order);
    if (result == QRES_OK && window->spreads_readings) {
        result = spread_readings(&read, queues, stream, fault);
    }
    ARRAY_FREE(&read.damaged);
    segment_list_free(&read.list);
    return result;
}

int series_queue_read(const struct forward_queues *queues, uint32_t number,
                      struct forward_window *window, struct fault *fault) {
    struct row_set *set = &window->rows.set;
    int result = QRES_E_FOUND;

    for (unsigned i = 0; i < READ_TRIES && result == QRES_E_FOUND; i++) {
        *fault = (struct fault){0};
        row_set_clear(set);
        result = read_once(queues, number, window, fault);
    }
    return result;
}
