/*
 * merge_update.c: replaces the rows that have the same timestamp and key.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.2. An external sort brings
 * such rows together, and yields edits by row number that later walks apply.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "merge_private.h"

/* A candidate is queued as this and its bytes. */
struct update_head {
    int64_t number;
    uint64_t position;
    uint64_t series; /* 0 unless the user has named the key */
    uint64_t index;  /* the hash of an unnamed index that is data; or 0 */
};

/* A candidate among those with one timestamp and checksum. */
struct update_match {
    int64_t number;
    uint64_t position;
    uint64_t series;
    uint64_t index;
    uint32_t input;
    uint32_t row; /* in `rows` */
};

struct update_matcher {
    struct merge_update *update;
    struct row_queue candidates;
    struct qres_buffer record;
    ARRAY(struct update_match) matches;
    struct name_table rows;
    int64_t last_stored; /* the greatest sort key of the first input */
    uint64_t early_rows; /* added, although they do not follow that */
};

/* The origin of an edit is this, or the input of the replacing row. */
#define EDIT_DROP 0

/* ---- matching ----------------------------------------------------------- */

static int queue_update_candidate(void *visitor, const struct merge_row *row) {
    struct update_matcher *matcher = visitor;
    struct merge_job *merge = matcher->update->merge;
    size_t size = row->bytes.size - row->ignored_size;
    struct update_head head = {matcher->update->number, row->position,
                               merge->series->is_keyed ? row->series : 0, 0};
    struct qres_buffer *record = &matcher->record;

    matcher->update->number += merge_count_rows(row);
    if (!merge_has_sort_key(row)) {
        if (row->input == 0 || row->is_malformed) {
            return QRES_OK;
        }
        merge->blamed = merge->inputs[row->input].path;
        return fault_set(&merge->fault, QRES_E_DATA,
                         "a row has no valid timestamp in column \"%.60s\", so "
                         "it cannot be matched; correct or remove it",
                         merge->deletion.time_name);
    }
    if (row->input == 0 && row->key > matcher->last_stored) {
        matcher->last_stored = row->key;
    }
    if (row->copied_rows != 0 || !merge_is_in_new_span(merge, row)) {
        return QRES_OK;
    }
    if (merge->has_data_index) {
        head.index = merge_hash(0, qres_cell_after(row->bytes, size));
    }
    record->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(record, &head, sizeof head));
    RETURN_IF_ERROR(qres_buffer_put(record, row->bytes.text, size));
    return row_queue_add(&matcher->candidates,
                         (struct queued_row){.time_ns = row->key,
                                             .rank = (uint32_t)head.series,
                                             .origin = (uint32_t)row->input,
                                             .size = (uint32_t)record->size},
                         record->data, &merge->fault);
}

static int add_update_match(struct update_matcher *matcher,
                            const struct queued_row *row,
                            const uint8_t *bytes) {
    const struct qres_cell record = {bytes, row->size};
    struct update_head head;
    uint32_t number =
        name_table_add(&matcher->rows, qres_cell_after(record, sizeof head));

    memcpy(&head, bytes, sizeof head);
    return number == NAME_NONE
               ? QRES_E_MEMORY
               : ARRAY_PUSH(&matcher->matches,
                            (struct update_match){head.number, head.position,
                                                  head.series, head.index,
                                                  row->origin, number});
}

static int compare_match_keys(const void *left, const void *right) {
    const struct update_match *a = left;
    const struct update_match *b = right;

    return a->series != b->series ? compare_u64s(&a->series, &b->series)
                                  : compare_i64s(&a->number, &b->number);
}

/*
 * New rows that several files are offered belong to those with a matching row,
 * or else to the last one. Returns whether they belong to this one.
 */
static bool claim_matches(struct merge_job *merge,
                          const struct update_match *first,
                          const struct update_match *last) {
    uint32_t number = merge_share_of(merge)->number;
    bool is_own = true;

    for (const struct update_match *at = first; at <= last; at++) {
        const struct merge_member *member = merge->inputs[at->input].member;

        if (member == NULL || member->is_matched == NULL) {
            continue;
        }
        if (first->input == 0) {
            member->is_matched[at->position] = true;
        } else {
            is_own &=
                member->home == number && !member->is_matched[at->position];
        }
    }
    return is_own;
}

/* `pair` names two rows that have one timestamp and key. */
static int refuse_conflict(struct merge_job *merge, const char *pair) {
    const struct merge_series *series = merge->series;

    return fault_set(
        &merge->fault, QRES_E_ARG, "%s; %s", pair,
        !series->is_keyed && series->columns.count != 0
            ? STATE_PATH("tell them apart with --key '%s'", series->names)
            : "add the columns that tell them apart to --key, or replace a "
              "time range");
}

/*
 * These rows have one timestamp and key, and are in the order of the inputs.
 * The last one replaces the first, and the others are dropped.
 */
static int resolve_update_key(struct update_matcher *matcher,
                              const struct update_match *first,
                              const struct update_match *last, int64_t time) {
    const struct qres_cell bytes = name_table_at(&matcher->rows, last->row);
    struct merge_job *merge = matcher->update->merge;
    bool is_own = claim_matches(merge, first, last);

    matcher->early_rows +=
        is_own && first->input != 0 && time <= matcher->last_stored;
    for (const struct update_match *at = first; last->input != 0 && at <= last;
         at++) {
        bool stays = is_own && at == first;
        const struct queued_row edit = {
            .time_ns = at->number,
            .origin = stays ? last->input : EDIT_DROP,
            .size = stays ? (uint32_t)bytes.size : 0};

        if (at->input == 0 &&
            (at->row != first->row || at->index != first->index)) {
            return refuse_conflict(
                merge, STATE_PATH("a new row matches both row %" PRId64
                                  " and row %" PRId64 ", which differ",
                                  first->number + 1, at->number + 1));
        }
        if (at->input != 0 && at->row != last->row) {
            merge->blamed = merge->inputs[at->input].path;
            return refuse_conflict(merge, "two new rows differ, but have the "
                                          "same timestamp and key");
        }
        RETURN_IF_ERROR(row_queue_add(&matcher->update->edits, edit, bytes.text,
                                      &merge->fault));
    }
    return QRES_OK;
}

static int resolve_update_keys(struct update_matcher *matcher, int64_t time) {
    struct update_match *first = matcher->matches.items;
    const struct update_match *last = first + matcher->matches.count - 1;

    ARRAY_SORT(&matcher->matches, compare_match_keys);
    for (struct update_match *at = first; at <= last; at++) {
        if (at == last || at[1].series != at->series) {
            RETURN_IF_ERROR(resolve_update_key(matcher, first, at, time));
            first = at + 1;
        }
    }
    return QRES_OK;
}

static int match_update_candidates(struct update_matcher *matcher) {
    struct merge_job *merge = matcher->update->merge;
    struct row_queue *queue = &matcher->candidates;
    const uint8_t *bytes = NULL;
    const struct queued_row *row = row_queue_peek(queue, &bytes);

    for (uint64_t done = 1; row != NULL; done++) {
        const struct queued_row taken = *row;

        RETURN_IF_ERROR(add_update_match(matcher, row, bytes));
        RETURN_IF_ERROR(row_queue_pop(queue, &merge->fault));
        if (done % MERGE_PROGRESS_ROWS == 0) {
            RETURN_IF_ERROR(progress_tell(&merge->pack.progress, done,
                                          queue->arrivals, &merge->fault));
        }
        row = row_queue_peek(queue, &bytes);
        if (row != NULL && row->time_ns == taken.time_ns &&
            row->rank == taken.rank) {
            continue;
        }
        RETURN_IF_ERROR(resolve_update_keys(matcher, taken.time_ns));
        matcher->matches.count = 0;
        name_table_free(&matcher->rows);
    }
    return QRES_OK;
}

static int find_update_edits(struct update_matcher *matcher) {
    const struct merge_source *source = matcher->update->source;
    struct merge_job *merge = matcher->update->merge;

    RETURN_IF_ERROR(
        source->walk(source->context, 0, queue_update_candidate, matcher));
    RETURN_IF_ERROR(row_queue_sort(&matcher->candidates));
    RETURN_IF_ERROR(match_update_candidates(matcher));
    return matcher->early_rows == 0
               ? QRES_OK
               : merge_notice(
                     merge,
                     "added %" PRIu64
                     " row%s whose timestamp and key match no stored row",
                     matcher->early_rows, matcher->early_rows == 1 ? "" : "s");
}

int merge_update_open(struct merge_update *update, struct merge_job *merge,
                      const struct merge_source *source) {
    struct update_matcher matcher = {
        .update = update,
        .candidates = {merge->rows.budget, .is_batch = true},
        .last_stored = INT64_MIN};
    int result;

    *update = (struct merge_update){.merge = merge, .source = source};
    update->edits.budget = update->applied.budget = merge->rows.budget / 4;
    result = find_update_edits(&matcher);
    row_queue_free(&matcher.candidates);
    qres_buffer_free(&matcher.record);
    ARRAY_FREE(&matcher.matches);
    name_table_free(&matcher.rows);
    return result;
}

void merge_update_close(struct merge_update *update) {
    row_queue_free(&update->edits);
    row_queue_free(&update->applied);
    qres_buffer_free(&update->row);
}

/* ---- editing ------------------------------------------------------------ */

static int visit_updated_row(void *context, const struct merge_row *row) {
    struct merge_update *update = context;
    struct fault *fault = &update->merge->fault;
    const uint8_t *bytes = NULL;
    const struct queued_row *edit = row_queue_peek(&update->edits, &bytes);
    struct merge_row edited = *row;
    int64_t number = update->number;

    update->number += merge_count_rows(row);
    if (edit == NULL || edit->time_ns != number) {
        return update->visit(update->visitor, row);
    }
    if (row->input == 0) {
        edited.is_replaced = true;
        RETURN_IF_ERROR(update->visit(update->visitor, &edited));
    }
    if (edit->origin != EDIT_DROP) {
        const struct qres_cell kept =
            qres_cell_after(row->bytes, row->bytes.size - row->ignored_size);

        update->row.size = 0;
        RETURN_IF_ERROR(qres_buffer_put(&update->row, bytes, edit->size));
        RETURN_IF_ERROR(qres_buffer_put(&update->row, kept.text, kept.size));
        edited.is_replaced = false;
        edited.input = edit->origin;
        edited.bytes = qres_buffer_view(&update->row);
        RETURN_IF_ERROR(update->visit(update->visitor, &edited));
    }
    RETURN_IF_ERROR(row_queue_add(&update->applied, *edit, bytes, fault));
    return row_queue_pop(&update->edits, fault);
}

int merge_update_walk(struct merge_update *update, merge_visit *visit,
                      void *visitor) {
    update->visit = visit;
    update->visitor = visitor;
    update->number = 0;
    RETURN_IF_ERROR(update->source->walk(update->source->context, 0,
                                         visit_updated_row, update));
    row_queue_free(&update->edits);
    update->edits = update->applied;
    update->applied = (struct row_queue){.budget = update->edits.budget};
    return QRES_OK;
}
