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
#include "qres/hash.h"

/* A candidate is queued as this, its key cells and its bytes. */
struct update_head {
    int64_t number;
    uint64_t position;
    uint64_t key_size;
    uint64_t label;
};

/* A candidate among those with one timestamp and checksum. */
struct update_match {
    int64_t number;
    uint64_t position;
    uint32_t input;
    uint32_t key; /* in `keys` */
    uint32_t row; /* in `rows` */
    uint32_t label;
};

struct update_matcher {
    struct merge_update *update;
    struct row_queue candidates;
    struct qres_buffer record;
    ARRAY(struct update_match) matches;
    struct name_table keys;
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
    const struct update_head head = {matcher->update->number, row->position,
                                     row->key_cells.size, row->label};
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
    record->size = 0;
    RETURN_IF_ERROR(qres_buffer_put(record, &head, sizeof head));
    RETURN_IF_ERROR(
        qres_buffer_put(record, row->key_cells.text, row->key_cells.size));
    RETURN_IF_ERROR(qres_buffer_put(record, row->bytes.text,
                                    row->bytes.size - row->ignored_size));
    return row_queue_add(
        &matcher->candidates,
        (struct queued_row){.time_ns = row->key,
                            .rank = qres_crc32c(0, record->data + sizeof head,
                                                row->key_cells.size),
                            .origin = (uint32_t)row->input,
                            .size = (uint32_t)record->size},
        record->data, &merge->fault);
}

static int add_update_match(struct update_matcher *matcher,
                            const struct queued_row *row,
                            const uint8_t *bytes) {
    const struct qres_cell record = {bytes, row->size};
    struct update_match match = {.input = row->origin};
    struct update_head head;

    memcpy(&head, bytes, sizeof head);
    match.number = head.number;
    match.position = head.position;
    match.label = (uint32_t)head.label;
    match.key = name_table_add(
        &matcher->keys,
        (struct qres_cell){bytes + sizeof head, (size_t)head.key_size});
    match.row = name_table_add(
        &matcher->rows,
        qres_cell_after(record, sizeof head + (size_t)head.key_size));
    return match.key != NAME_NONE && match.row != NAME_NONE
               ? ARRAY_PUSH(&matcher->matches, match)
               : QRES_E_MEMORY;
}

static int compare_match_keys(const void *left, const void *right) {
    const struct update_match *a = left;
    const struct update_match *b = right;

    return a->key != b->key ? (a->key > b->key) - (a->key < b->key)
                            : (a->number > b->number) - (a->number < b->number);
}

static int compare_match_labels(const void *left, const void *right) {
    uint32_t a = ((const struct update_match *)left)->label;
    uint32_t b = ((const struct update_match *)right)->label;

    return a != b ? (a > b) - (a < b) : compare_match_keys(left, right);
}

/* Whether an unnamed index distinguishes the stored ones among these rows. */
static bool has_distinct_labels(const struct update_match *first,
                                const struct update_match *last) {
    uint32_t latest = 0;

    for (const struct update_match *at = first; at <= last; at++) {
        if (at->input == 0 && at->label != 0) {
            if (latest != 0 && latest != at->label) {
                return true;
            }
            latest = at->label;
        }
    }
    return false;
}

/*
 * New rows that several files are offered belong to the one with a matching
 * row, or else to the last one.
 */
static int claim_matches(struct merge_job *merge,
                         const struct update_match *first,
                         const struct update_match *last, bool *is_own) {
    uint32_t number = merge_share_of(merge)->number;

    *is_own = true;
    for (const struct update_match *at = first; at <= last; at++) {
        const struct merge_member *member = merge->inputs[at->input].member;
        uint32_t *owner;

        if (member == NULL || member->owners == NULL) {
            continue;
        }
        owner = &member->owners[at->position];
        if (first->input != 0) {
            *is_own &= member->home == number && *owner == 0;
        } else if (*owner != 0 && *owner != number) {
            return fault_set(&merge->fault, QRES_E_ARG,
                             "a new row matches both its row %" PRId64
                             " and one in another file; add the columns that "
                             "tell them apart to --key, run --unique first, or "
                             "name one file",
                             first->number + 1);
        } else {
            *owner = number;
        }
    }
    return QRES_OK;
}

/* The last row replaces the first, or each stored row of a distinct label. */
static int replace_matches(struct update_matcher *matcher,
                           const struct update_match *first,
                           const struct update_match *last, int64_t time) {
    const struct qres_cell bytes = name_table_at(&matcher->rows, last->row);
    struct merge_job *merge = matcher->update->merge;
    bool keeps_stored = has_distinct_labels(first, last);
    bool is_own;

    RETURN_IF_ERROR(claim_matches(merge, first, last, &is_own));
    matcher->early_rows +=
        is_own && first->input != 0 && time <= matcher->last_stored;
    for (const struct update_match *at = first; last->input != 0 && at <= last;
         at++) {
        bool stays =
            is_own && (at == first || (keeps_stored && at->input == 0));
        const struct queued_row edit = {
            .time_ns = at->number,
            .origin = stays ? last->input : EDIT_DROP,
            .size = stays ? (uint32_t)bytes.size : 0};

        if (at->input != 0 && at->row != last->row) {
            merge->blamed = merge->inputs[at->input].path;
            return fault_set(&merge->fault, QRES_E_ARG,
                             "two new rows differ, but have the same timestamp "
                             "and key; add the columns that tell them apart to "
                             "--key, or merge one after the other");
        }
        RETURN_IF_ERROR(row_queue_add(&matcher->update->edits, edit, bytes.text,
                                      &merge->fault));
    }
    return QRES_OK;
}

/* Sorts by label if a new row has that of a stored row, or keeps the order. */
static bool sort_by_shared_labels(struct update_match *first, size_t count) {
    qsort(first, count, sizeof *first, compare_match_labels);
    for (size_t i = 1; i < count; i++) {
        if (first[i - 1].input == 0 && first[i].input != 0 &&
            first[i - 1].label == first[i].label) {
            return true;
        }
    }
    qsort(first, count, sizeof *first, compare_match_keys);
    return false;
}

/* These rows have one timestamp and key, and are in the order of the inputs. */
static int resolve_update_key(struct update_matcher *matcher,
                              struct update_match *first,
                              struct update_match *last, int64_t time) {
    bool is_by_label = last->input != 0 && has_distinct_labels(first, last);

    for (const struct update_match *at = first; last->input != 0 && at <= last;
         at++) {
        if (at->input == 0 && at->row != first->row) {
            return fault_set(&matcher->update->merge->fault, QRES_E_ARG,
                             "a new row matches both row %" PRId64
                             " and row %" PRId64
                             ", which differ; add the columns that tell them "
                             "apart to --key, or replace a time range",
                             first->number + 1, at->number + 1);
        }
        is_by_label &= at->input == 0 || at->label != 0;
    }
    if (!is_by_label ||
        !sort_by_shared_labels(first, (size_t)(last - first) + 1)) {
        return replace_matches(matcher, first, last, time);
    }
    /* The labels may name devices, whose rows must not overwrite each other. */
    for (struct update_match *at = first; at <= last; at++) {
        if (at == last || at[1].label != at->label) {
            RETURN_IF_ERROR(replace_matches(matcher, first, at, time));
            first = at + 1;
        }
    }
    return QRES_OK;
}

static int resolve_update_keys(struct update_matcher *matcher, int64_t time) {
    struct update_match *first = matcher->matches.items;
    const struct update_match *last = first + matcher->matches.count - 1;

    if (matcher->keys.count > 1) {
        ARRAY_SORT(&matcher->matches, compare_match_keys);
    }
    for (struct update_match *at = first; at <= last; at++) {
        if (at == last || at[1].key != at->key) {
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
        name_table_free(&matcher->keys);
        name_table_free(&matcher->rows);
    }
    return QRES_OK;
}

static int find_update_edits(struct update_matcher *matcher) {
    const struct merge_source *source = matcher->update->source;
    struct merge_job *merge = matcher->update->merge;

    RETURN_IF_ERROR(
        source->walk(source->context, 0, queue_update_candidate, matcher));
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
        .candidates = {.budget = merge->rows.budget},
        .last_stored = INT64_MIN};
    int result;

    *update = (struct merge_update){.merge = merge, .source = source};
    update->edits.budget = update->applied.budget = merge->rows.budget / 4;
    result = find_update_edits(&matcher);
    row_queue_free(&matcher.candidates);
    qres_buffer_free(&matcher.record);
    ARRAY_FREE(&matcher.matches);
    name_table_free(&matcher.keys);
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
