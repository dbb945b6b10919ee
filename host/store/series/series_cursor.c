/*
 * series_cursor.c: the merged rows of segments and the log, by key and time.
 *
 * Module: store/series. Spec: spec/series.md 4.
 */
#include "series_cursor.h"
#include "same_time.h"
#include "store_series_private.h"

#define PERIOD_SEGMENTS       4
#define NEWER_STREAM_SEQUENCE (UINT64_C(1) << 62)

struct cursor_source {
    struct segment_reader *reader; /* NULL: the log */
    struct logged_rows *logged;
    struct u32_array logged_fields; /* their numbers in the cursor */
    uint64_t sequence_offset;
    struct segment_group group;
    struct u32_array listed; /* the first span of each key that may match */
    size_t next_listed;
    struct qres_buffer key_text;
    struct series_key key;
    struct time_ranges deleted;   /* of the key */
    const struct key_table *keys; /* NULL after the last key */
    size_t first_span;            /* of the key */
    size_t end_span;
    size_t next_span;
    size_t row; /* the unread rows of the span before that one */
    size_t end_row;
};

struct series_cursor {
    struct series_selection selection;
    struct fault *fault;
    ARRAY(struct cursor_source) sources;
    ARRAY(struct cursor_source *) active; /* those that have the key */
    struct series_key key;
    struct ns_range range;
    struct series_run run;
    struct run_builder builder;
    struct series_row last;            /* the head of its last row */
    ARRAY(struct series_value) values; /* of a logged row */

    /* Whether readings merge also depends on fields that are not selected. */
    bool has_readings;
    struct name_table all_fields;     /* the selected ones come first */
    ARRAY(struct run_column) columns; /* the selected ones of a row group */
    struct same_time same;
    size_t next_same; /* the first of its rows that the builder lacks */
};

/* Returns 0 if the caller accepts the loss of these rows. */
static int report_unreadable(const struct series_cursor *cursor,
                             struct segment_reader *reader,
                             const struct fault *damage, uint64_t row_count) {
    const struct series_selection *selection = &cursor->selection;

    return damage->result != QRES_E_FOUND && damage->result != QRES_E_MEMORY &&
                   selection->on_damage != NULL &&
                   selection->on_damage(selection->context, reader, damage,
                                        row_count)
               ? QRES_OK
               : fault_set(cursor->fault, damage->result, "%s", damage->reason);
}

/* ---- keys --------------------------------------------------------------- */

static void close_cursor_source(struct cursor_source *source) {
    if (source->reader != NULL) {
        segment_group_free(&source->group);
        segment_reader_rest(source->reader);
    }
    ARRAY_FREE(&source->listed);
    ARRAY_FREE(&source->logged_fields);
    time_ranges_free(&source->deleted);
    qres_buffer_free(&source->key_text);
    *source = (struct cursor_source){0};
}

/* Finds the spans of the key at `first_span`. Returns whether it has rows. */
static bool survey_key(const struct series_cursor *cursor,
                       struct cursor_source *source) {
    const struct key_spans *spans = &source->keys->spans;
    uint32_t key = spans->items[source->first_span].key;

    source->key = (struct series_key){qres_cell_of(""), NO_SPAN, 0};
    for (; source->end_span < spans->count &&
           spans->items[source->end_span].key == key;
         source->end_span++) {
        const struct key_span *span = &spans->items[source->end_span];
        struct ns_range times =
            ns_range_clip(span->times, cursor->selection.range);

        if (!ns_range_is_empty(times)) {
            source->key.times = ns_range_join(source->key.times, times);
            source->key.row_count += span->row_count;
        }
    }
    return source->key.row_count != 0;
}

/* Sets `deleted`, and returns whether that has all selected times. */
static bool find_deleted_times(struct cursor_source *source) {
    const struct segment_reader *reader = source->reader;
    struct ns_range same;

    if (reader == NULL || reader->tombstones == NULL) {
        return false;
    }
    source->deleted.list.size = 0;
    tombstones_find(reader->tombstones, reader->end_sequence, source->key.text,
                    &source->deleted);
    return time_ranges_find(&source->deleted, source->key.times.first, &same) &&
           same.last >= source->key.times.last;
}

/* Moves a source to its next selected key, or closes it. */
static int advance_key(const struct series_cursor *cursor,
                       struct cursor_source *source) {
    const struct series_selection *selection = &cursor->selection;
    struct qres_buffer *text = &source->key_text;

    while (source->next_listed < source->listed.count) {
        uint32_t span = source->listed.items[source->next_listed++];
        uint32_t key = source->keys->spans.items[span].key;

        source->first_span = source->end_span = span;
        if (!survey_key(cursor, source)) {
            continue;
        }
        if (key_table_text(source->keys, key, text) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        if (text->size != 0) {
            source->key.text = (struct qres_cell){text->data, text->size};
        }
        if (series_key_matches(source->key.text, selection->tags,
                               selection->tag_count) &&
            !find_deleted_times(source)) {
            return source->deleted.lacks_memory ? QRES_E_MEMORY : QRES_OK;
        }
    }
    close_cursor_source(source);
    return QRES_OK;
}

static int open_segment_source(struct series_cursor *cursor,
                               struct cursor_source *source) {
    const struct series_selection *selection = &cursor->selection;
    struct segment_reader *reader = source->reader;
    struct fault damage = {0};
    uint64_t lost_count;

    if (segment_reader_keys(reader, &lost_count, &damage) != QRES_OK) {
        RETURN_IF_ERROR(report_unreadable(cursor, reader, &damage, lost_count));
    }
    source->keys = &reader->keys;
    if (selection->tag_count != 0) {
        segment_reader_expect_lookups(reader);
    }
    RETURN_IF_ERROR(key_table_select(&reader->keys, selection->tags,
                                     selection->tag_count, &source->listed));
    RETURN_IF_ERROR(
        segment_group_open(&source->group, reader, selection->fields));
    return advance_key(cursor, source);
}

static int open_log_source(struct series_cursor *cursor,
                           struct cursor_source *source) {
    struct logged_rows *logged = source->logged;
    const struct name_table *numbers =
        cursor->has_readings ? &cursor->all_fields : cursor->selection.fields;
    const struct name_table *fields;

    QRES_ASSERT(logged != NULL);
    fields = &logged->stream->fields;
    for (uint32_t i = 0; i < fields->count; i++) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(&source->logged_fields,
                       name_table_find(numbers, name_table_at(fields, i))));
    }
    source->keys = &logged->keys;
    RETURN_IF_ERROR(logged_rows_select(logged, cursor->selection.tags,
                                       cursor->selection.tag_count,
                                       &source->listed));
    return advance_key(cursor, source);
}

static int add_cursor_sources(struct series_cursor *cursor,
                              const struct series_sources *all,
                              uint64_t sequence_offset) {
    struct cursor_source source = {.sequence_offset = sequence_offset};

    for (size_t i = 0; i < all->count; i++) {
        source.reader = &all->readers[i];
        if (!ns_range_is_empty(ns_range_clip(segment_times(source.reader),
                                             cursor->selection.range))) {
            RETURN_IF_ERROR(ARRAY_PUSH(&cursor->sources, source));
        }
    }
    source.reader = NULL;
    source.logged = all->logged;
    return all->logged != NULL && all->logged->keys.spans.count != 0
               ? ARRAY_PUSH(&cursor->sources, source)
               : QRES_OK;
}

static const struct segment_summary *
source_summary(const struct cursor_source *source) {
    return source->reader != NULL ? &source->reader->summary
                                  : &source->logged->summary;
}

static int prepare_for_readings(struct series_cursor *cursor) {
    const struct cursor_source *sources = cursor->sources.items;

    for (size_t i = 0; i < cursor->sources.count; i++) {
        cursor->has_readings |= source_summary(&sources[i])->has_readings;
    }
    if (!cursor->has_readings) {
        return QRES_OK;
    }
    cursor->same.is_for_storage = cursor->selection.is_for_storage;
    RETURN_IF_ERROR(
        series_names_add(&cursor->all_fields, cursor->selection.fields));
    for (size_t i = 0; i < cursor->sources.count; i++) {
        RETURN_IF_ERROR(series_names_add(&cursor->all_fields,
                                         &source_summary(&sources[i])->fields));
    }
    return QRES_OK;
}

static int open_cursor_sources(struct series_cursor *cursor) {
    const struct series_selection *selection = &cursor->selection;

    if (selection->older != NULL) {
        QRES_ASSERT(!selection->has_sequences);
        RETURN_IF_ERROR(add_cursor_sources(cursor, selection->older, 0));
    }
    RETURN_IF_ERROR(add_cursor_sources(
        cursor, &selection->sources,
        selection->older != NULL ? NEWER_STREAM_SEQUENCE : 0));
    RETURN_IF_ERROR(prepare_for_readings(cursor));
    for (size_t i = 0; i < cursor->sources.count; i++) {
        struct cursor_source *source = &cursor->sources.items[i];

        RETURN_IF_ERROR(source->reader != NULL
                            ? open_segment_source(cursor, source)
                            : open_log_source(cursor, source));
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&cursor->active, cursor->sources.count));
    return run_builder_open(&cursor->builder, selection->fields->count);
}

int series_cursor_open(struct series_cursor **cursor,
                       const struct series_selection *selection,
                       struct fault *fault) {
    *cursor = calloc(1, sizeof **cursor);
    if (*cursor == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    (*cursor)->selection = *selection;
    (*cursor)->fault = fault;
    return fault_code(fault, open_cursor_sources(*cursor));
}

/* Whether its rows are returned, rather than only replacing other values. */
static bool is_returned(const struct series_cursor *cursor,
                        const struct cursor_source *source) {
    return !cursor->selection.is_first_only ||
           source->reader == cursor->selection.sources.readers;
}

static void find_lowest_key(struct series_cursor *cursor) {
    struct series_key *key = &cursor->key;

    cursor->active.count = 0;
    for (size_t i = 0; i < cursor->sources.count; i++) {
        struct cursor_source *source = &cursor->sources.items[i];
        int order = source->keys == NULL ? 1
                    : cursor->active.count == 0
                        ? -1
                        : qres_cell_compare(source->key.text, key->text);

        if (order < 0) {
            cursor->active.count = 0;
            *key = (struct series_key){source->key.text, NO_SPAN, 0};
        }
        if (order <= 0) {
            cursor->active.items[cursor->active.count++] = source;
        }
        if (order <= 0 && is_returned(cursor, source)) {
            key->times = ns_range_join(key->times, source->key.times);
            key->row_count += source->key.row_count;
        }
    }
}

const struct series_key *series_cursor_key(struct series_cursor *cursor) {
    if (cursor == NULL || cursor->fault->result != QRES_OK) {
        return NULL;
    }
    for (size_t i = 0; i < cursor->active.count; i++) {
        if (advance_key(cursor, cursor->active.items[i]) != QRES_OK) {
            (void)fault_code(cursor->fault, QRES_E_MEMORY);
            return NULL;
        }
    }
    find_lowest_key(cursor);
    series_cursor_seek(cursor, ALL_TIME);
    return cursor->active.count != 0 ? &cursor->key : NULL;
}

/* ---- the next row of the key -------------------------------------------- */

static struct ns_range next_span_times(const struct cursor_source *source) {
    return source->keys->spans.items[source->next_span].times;
}

void series_cursor_seek(struct series_cursor *cursor, struct ns_range range) {
    cursor->range = range = ns_range_clip(range, cursor->key.times);
    cursor->next_same = cursor->same.count;
    for (size_t i = 0; i < cursor->active.count; i++) {
        struct cursor_source *source = cursor->active.items[i];

        source->row = source->end_row = 0;
        source->next_span =
            ns_range_is_empty(range) ? source->end_span : source->first_span;
        while (source->next_span < source->end_span &&
               next_span_times(source).last < range.first) {
            source->next_span++;
        }
    }
}

static inline int64_t source_time(const struct cursor_source *source,
                                  size_t row) {
    return source->reader != NULL ? source->group.run.times_ns[row]
                                  : source->logged->rows.items[row].time_ns;
}

/* The first of the unread rows that is later than a time. */
static size_t find_later_row(const struct cursor_source *source,
                             int64_t time_ns) {
    size_t low = source->row;
    size_t high = source->end_row;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (source_time(source, middle) <= time_ns) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Decodes a span's row group. It has no rows to read if it is damaged. */
static int decode_span(struct series_cursor *cursor,
                       struct cursor_source *source,
                       const struct key_span *span,
                       const struct name_table *fields) {
    struct fault damage = {0};

    if (source->group.fields != fields) {
        segment_group_free(&source->group);
        RETURN_IF_ERROR(
            segment_group_open(&source->group, source->reader, fields));
    }
    if (segment_group_read(&source->group, span, &damage) == QRES_OK) {
        return QRES_OK;
    }
    source->row = source->end_row;
    return report_unreadable(cursor, source->reader, &damage,
                             source->group.run.end);
}

static int enter_span(struct series_cursor *cursor,
                      struct cursor_source *source) {
    const struct key_span *span =
        &source->keys->spans.items[source->next_span++];

    if (source->reader != NULL && source->group.index != span->group) {
        RETURN_IF_ERROR(
            decode_span(cursor, source, span, cursor->selection.fields));
    }
    if (!source->group.is_damaged) {
        source->row = span->first_row;
        source->end_row = source->row + span->row_count;
        source->end_row = find_later_row(source, cursor->range.last);
        source->row = find_later_row(source, cursor->range.first - 1);
    }
    return QRES_OK;
}

static inline int read_source_head(struct series_cursor *cursor,
                                   struct cursor_source *source,
                                   struct series_row *head) {
    if (source->reader != NULL) {
        RETURN_IF_ERROR(segment_group_sequences(&source->group, cursor->fault));
        source->group.run.key = cursor->key.text;
        *head = run_head(&source->group.run, source->row);
    } else {
        const struct logged_row *row = &source->logged->rows.items[source->row];
        const struct logged_layout *layout =
            logged_rows_layout(source->logged, row);

        head->time_ns = row->time_ns;
        head->sequence = head->revision = row->sequence;
        head->key = cursor->key.text;
        series_row_set_class(head, layout->class);
    }
    head->sequence += source->sequence_offset;
    head->revision += source->sequence_offset;
    return QRES_OK;
}

/* Of two sources at one time. An undecoded span has to be entered first. */
static bool wins_tie(struct series_cursor *cursor, struct cursor_source *source,
                     struct cursor_source *other) {
    struct series_row a;
    struct series_row b;
    int order;

    if (source->row == source->end_row || other->row == other->end_row ||
        read_source_head(cursor, source, &a) != QRES_OK ||
        read_source_head(cursor, other, &b) != QRES_OK) {
        return source->row == source->end_row;
    }
    order = series_class_rank(series_row_class(&a)) -
            series_class_rank(series_row_class(&b));
    return order != 0 ? order < 0 : a.sequence < b.sequence;
}

/*
 * The source whose row or span comes next, or NULL. No other source has a row
 * before `*others_ns`.
 */
static struct cursor_source *find_next_source(struct series_cursor *cursor,
                                              int64_t *others_ns) {
    struct cursor_source *best = NULL;
    int64_t best_ns = *others_ns = INT64_MAX;

    for (size_t i = 0; i < cursor->active.count; i++) {
        struct cursor_source *source = cursor->active.items[i];
        int64_t time_ns;

        if (source->row != source->end_row) {
            time_ns = source_time(source, source->row);
        } else if (source->next_span != source->end_span) {
            time_ns = next_span_times(source).first;
        } else {
            continue;
        }
        if (best == NULL || time_ns < best_ns ||
            (time_ns == best_ns && wins_tie(cursor, source, best))) {
            *others_ns = best_ns;
            best = source;
            best_ns = time_ns;
        } else if (time_ns < *others_ns) {
            *others_ns = time_ns;
        }
    }
    return best_ns <= cursor->range.last ? best : NULL;
}

/* ---- merging row by row ------------------------------------------------- */

/* A row on its way into the builder, or else into `same`. */
struct merged_row {
    struct run_builder *builder;
    struct same_time *same;
    uint32_t field_count; /* further fields are ignored */
    bool is_update;       /* of the builder's last row */
    bool is_returned;
    bool is_change;
};

static inline int merge_value(struct merged_row *row, uint32_t field,
                              const struct series_value *value) {
    if (field >= row->field_count || value->type == SERIES_NULL) {
        return QRES_OK;
    }
    if (row->same != NULL) {
        return same_time_add_value(row->same, field, value);
    }
    if (row->is_update) {
        row->is_change |= !run_builder_unset(row->builder, field, value);
    }
    return row->is_returned ? run_builder_set(row->builder, field, value)
                            : QRES_OK;
}

static int merge_logged_values(struct series_cursor *cursor,
                               const struct cursor_source *source,
                               struct merged_row *merged) {
    const struct logged_rows *logged = source->logged;
    const struct logged_row *row = &logged->rows.items[source->row];
    const struct logged_layout *layout = logged_rows_layout(logged, row);

    RETURN_IF_ERROR(ARRAY_RESIZE(&cursor->values, layout->field_count));
    if (logged_row_values(logged->stream, row, cursor->values.items) !=
        QRES_OK) {
        return fault_set(cursor->fault, QRES_E_DATA, LOGGED_MALFORMED);
    }
    for (uint32_t i = 0; i < layout->field_count; i++) {
        RETURN_IF_ERROR(merge_value(
            merged, source->logged_fields.items[layout->fields[i].field],
            &cursor->values.items[i]));
    }
    return QRES_OK;
}

static int merge_stored_values(const struct segment_group *group, size_t row,
                               struct merged_row *merged) {
    struct series_value value;
    uint32_t field;

    if (segment_group_sparse(group, row, &field, &value)) {
        return merge_value(merged, field, &value);
    }
    for (size_t i = 0; i < group->run.column_count; i++) {
        const struct run_column *column = &group->run.columns[i];

        if (column->marks[row] != 0) {
            value = run_value(column, row);
            RETURN_IF_ERROR(merge_value(merged, column->field, &value));
        }
    }
    return QRES_OK;
}

static int merge_source_values(struct series_cursor *cursor,
                               const struct cursor_source *source,
                               struct merged_row *merged) {
    return source->reader != NULL
               ? merge_stored_values(&source->group, source->row, merged)
               : merge_logged_values(cursor, source, merged);
}

/* Moves a row to the builder. Returns QRES_E_SPACE if that is full. */
static int merge_source_row(struct series_cursor *cursor,
                            struct cursor_source *source,
                            struct series_row head) {
    struct series_row *last = &cursor->last;
    struct merged_row merged = {.builder = &cursor->builder,
                                .field_count = cursor->selection.fields->count,
                                .is_returned = is_returned(cursor, source)};

    merged.is_update = cursor->builder.count != 0 &&
                       head.time_ns == last->time_ns &&
                       (head.sequence == last->sequence ||
                        (series_row_can_merge(&head) && last->has_own_time &&
                         head.sequence > last->sequence));
    /* A row that has merged before may have had other values in between. */
    merged.is_change = head.revision != head.sequence;
    if (!merged.is_update && merged.is_returned) {
        if (run_builder_is_full(&cursor->builder)) {
            return QRES_E_SPACE;
        }
        run_builder_add(&cursor->builder, &head);
        *last = head;
    } else if (!merged.is_update) {
        last->has_own_time = false; /* a point would merge with this row */
    }
    RETURN_IF_ERROR(merge_source_values(cursor, source, &merged));
    if (merged.is_update && merged.is_change &&
        head.revision > last->revision) {
        last->revision = head.revision;
        run_builder_revise(&cursor->builder, head.revision);
    }
    source->row++;
    return QRES_OK;
}

/* If the next row is not deleted, it lowers `end_ns` to the next that is. */
static bool skip_deleted_rows(struct cursor_source *source, int64_t *end_ns) {
    struct ns_range same;

    if (time_ranges_find(&source->deleted, source_time(source, source->row),
                         &same)) {
        source->row++; /* progress even if a damaged group is not sorted */
        source->row = find_later_row(source, same.last);
        return true;
    }
    if (same.last < *end_ns) {
        *end_ns = same.last + 1;
    }
    return false;
}

/* ---- several rows at one time, where some may be readings --------------- */

/* Whether another row, rather than a piece of this one, may have its time. */
static bool may_repeat_time(const struct cursor_source *source, int64_t time_ns,
                            int64_t others_ns) {
    const int64_t *sequences = source->group.run.sequences;

    for (size_t row = source->row + 1;
         row < source->end_row && source_time(source, row) == time_ns; row++) {
        if (source->reader == NULL || sequences[row] != sequences[row - 1]) {
            return true;
        }
    }
    return others_ns == time_ns || (source->next_span != source->end_span &&
                                    next_span_times(source).first == time_ns);
}

/* The source of the next row if that has this time. It has all its fields. */
static int find_same_time(struct series_cursor *cursor, int64_t time_ns,
                          struct cursor_source **found) {
    const struct name_table *all = &cursor->all_fields;
    struct cursor_source *source;
    int64_t others_ns;

    *found = NULL;
    while (*found == NULL &&
           (source = find_next_source(cursor, &others_ns)) != NULL) {
        if (source->row == source->end_row) {
            RETURN_IF_ERROR(enter_span(cursor, source));
        } else if (source_time(source, source->row) != time_ns) {
            break;
        } else if (skip_deleted_rows(source, &others_ns)) {
            continue;
        } else if (source->reader != NULL && source->group.fields != all &&
                   all->count != cursor->selection.fields->count) {
            RETURN_IF_ERROR(decode_span(
                cursor, source,
                &source->keys->spans.items[source->next_span - 1], all));
        } else {
            *found = source;
        }
    }
    return QRES_OK;
}

/* Moves all rows of a time to `same`. */
static int read_same_time(struct series_cursor *cursor, int64_t time_ns) {
    const struct series_selection *selection = &cursor->selection;
    struct merged_row merged = {.same = &cursor->same,
                                .field_count = cursor->all_fields.count};
    struct cursor_source *source;
    struct series_row next = {0};

    same_time_clear(&cursor->same);
    cursor->next_same = 0;
    RETURN_IF_ERROR(find_same_time(cursor, time_ns, &source));
    while (source != NULL) {
        bool returns = is_returned(cursor, source);
        struct series_row head = {0};
        uint32_t place;

        RETURN_IF_ERROR(read_source_head(cursor, source, &head));
        RETURN_IF_ERROR(merge_source_values(cursor, source, &merged));
        source->row++;
        RETURN_IF_ERROR(find_same_time(cursor, time_ns, &source));
        if (source != NULL) {
            RETURN_IF_ERROR(read_source_head(cursor, source, &next));
            if (next.sequence == head.sequence) {
                continue; /* with its next piece */
            }
        }
        RETURN_IF_ERROR(
            same_time_add_row(&cursor->same, &head, returns, &place));
        if (place != 0 && selection->on_repeat != NULL) {
            selection->on_repeat(selection->context, head.sequence, place);
        }
    }
    return QRES_OK;
}

static int build_same_time_row(struct series_cursor *cursor,
                               const struct same_time_row *row) {
    if (run_builder_is_full(&cursor->builder)) {
        return QRES_E_SPACE;
    }
    run_builder_add(&cursor->builder, &row->head);
    cursor->last = row->head;
    for (size_t i = 0; i < row->values.count; i++) {
        const struct same_time_value *stored = &row->values.items[i];
        const struct series_value value =
            same_time_value(&cursor->same, stored);

        if (stored->is_returned &&
            stored->field < cursor->selection.fields->count) {
            RETURN_IF_ERROR(
                run_builder_set(&cursor->builder, stored->field, &value));
        }
    }
    return QRES_OK;
}

/* Moves `same` to the builder. Returns QRES_E_SPACE if that is full. */
static int build_same_time(struct series_cursor *cursor) {
    for (; cursor->next_same < cursor->same.count; cursor->next_same++) {
        const struct same_time_row *row =
            &cursor->same.rows.items[cursor->next_same];

        if (!row->is_removed) {
            RETURN_IF_ERROR(build_same_time_row(cursor, row));
        }
    }
    return QRES_OK;
}

/* Merges the next row of a source, or all rows that have its time. */
static int merge_next(struct series_cursor *cursor,
                      struct cursor_source *source, int64_t others_ns) {
    struct series_row head = {0};

    RETURN_IF_ERROR(read_source_head(cursor, source, &head));
    if (!cursor->has_readings || !head.has_own_time || head.key.size == 0 ||
        !may_repeat_time(source, head.time_ns, others_ns)) {
        return merge_source_row(cursor, source, head);
    }
    RETURN_IF_ERROR(read_same_time(cursor, head.time_ns));
    return build_same_time(cursor);
}

/* ---- runs --------------------------------------------------------------- */

/*
 * Readings are stored unmerged, and release 0.5 stored a point beside the
 * untagged row that it corrects.
 */
static size_t find_repeated_time(const struct cursor_source *source,
                                 size_t end) {
    const int64_t *times_ns = source->group.run.times_ns;

    for (size_t row = source->row; row + 1 < end; row++) {
        if (times_ns[row] == times_ns[row + 1]) {
            return row;
        }
    }
    return end;
}

/* The end of the next rows that need no merging; there may be none. */
static size_t find_direct_end(const struct series_cursor *cursor,
                              const struct cursor_source *source,
                              int64_t others_ns) {
    size_t end;

    if (source->reader == NULL || source->group.reads_sparse ||
        (source->group.has_sparse && cursor->selection.has_sequences) ||
        (cursor->builder.count != 0 &&
         cursor->last.time_ns == source_time(source, source->row))) {
        return source->row;
    }
    /* A row with long strings can continue in the next row group. */
    if (source->next_span != source->end_span &&
        next_span_times(source).first < others_ns) {
        others_ns = next_span_times(source).first;
    }
    end = find_later_row(source, others_ns - 1);
    return cursor->key.text.size == 0 || source->reader->summary.has_readings
               ? find_repeated_time(source, end)
               : end;
}

/* A row group may have been decoded with more than the selected fields. */
static int take_direct_run(struct series_cursor *cursor,
                           struct cursor_source *source, size_t end) {
    struct series_run *run = &cursor->run;

    *run = source->group.run;
    run->key = cursor->key.text;
    run->first = source->row;
    run->end = source->row = end;
    if (source->group.fields == cursor->selection.fields) {
        return QRES_OK;
    }
    cursor->columns.count = 0;
    for (size_t i = 0; i < run->column_count; i++) {
        if (run->columns[i].field < cursor->selection.fields->count) {
            RETURN_IF_ERROR(ARRAY_PUSH(&cursor->columns, run->columns[i]));
        }
    }
    run->columns = cursor->columns.items;
    run->column_count = cursor->columns.count;
    return QRES_OK;
}

static int read_next_run(struct series_cursor *cursor) {
    struct cursor_source *source;
    int64_t others_ns;
    int result;

    run_builder_clear(&cursor->builder);
    result = build_same_time(cursor);
    while (result == QRES_OK &&
           (source = find_next_source(cursor, &others_ns)) != NULL) {
        size_t end;

        if (source->row == source->end_row) {
            result = enter_span(cursor, source);
            continue;
        }
        if (source->deleted.list.size != 0 &&
            skip_deleted_rows(source, &others_ns)) {
            continue;
        }
        end = find_direct_end(cursor, source, others_ns);
        if (end == source->row) {
            result = merge_next(cursor, source, others_ns);
        } else if (!is_returned(cursor, source)) {
            source->row = end;
        } else if (cursor->builder.count != 0) {
            break;
        } else {
            if (cursor->selection.has_sequences) {
                result = segment_group_sequences(&source->group, cursor->fault);
            }
            return result == QRES_OK ? take_direct_run(cursor, source, end)
                                     : result;
        }
    }
    cursor->run = run_builder_view(&cursor->builder, cursor->key.text);
    return result == QRES_E_SPACE ? QRES_OK : result;
}

const struct series_run *series_cursor_run(struct series_cursor *cursor) {
    if (cursor == NULL || cursor->fault->result != QRES_OK) {
        return NULL;
    }
    (void)fault_code(cursor->fault, read_next_run(cursor));
    return cursor->fault->result == QRES_OK && cursor->run.end != 0
               ? &cursor->run
               : NULL;
}

const struct series_run *series_cursor_next(struct series_cursor *cursor) {
    const struct series_run *run;

    do {
        run = series_cursor_run(cursor);
    } while (run == NULL && series_cursor_key(cursor) != NULL);
    return run;
}

void series_cursor_close(struct series_cursor *cursor) {
    if (cursor == NULL) {
        return;
    }
    for (size_t i = 0; i < cursor->sources.count; i++) {
        close_cursor_source(&cursor->sources.items[i]);
    }
    ARRAY_FREE(&cursor->sources);
    ARRAY_FREE(&cursor->active);
    ARRAY_FREE(&cursor->values);
    ARRAY_FREE(&cursor->columns);
    name_table_free(&cursor->all_fields);
    same_time_free(&cursor->same);
    run_builder_free(&cursor->builder);
    free(cursor);
}

/*
 * The period ends before the first segment that starts after a few others have
 * ended. Segments that all overlap thus stay together, and are decoded once.
 */
struct ns_range series_take_period(const struct series_sources *sources,
                                   struct ns_range *rest, bool is_descending) {
    int64_t edge_ns = ns_range_mirror(*rest, is_descending).first;
    uint64_t start_ns = (uint64_t)edge_ns;

    for (unsigned step = 0; step <= PERIOD_SEGMENTS; step++) {
        int64_t next_ns = INT64_MAX;

        for (size_t i = 0; i < sources->count; i++) {
            struct ns_range times = ns_range_mirror(
                segment_times(&sources->readers[i]), is_descending);
            int64_t time_ns = step < PERIOD_SEGMENTS ? times.last : times.first;

            if (time_ns > edge_ns && time_ns < next_ns) {
                next_ns = time_ns;
            }
        }
        edge_ns = next_ns;
    }
    return ns_range_take(rest,
                         (uint64_t)edge_ns - start_ns - (edge_ns != INT64_MAX),
                         is_descending);
}
