/*
 * log_gaps.c: finds rows that have left the log and are in no segment.
 *
 * Module: store/archive. Spec: spec/damage.md 3.
 */
#include "stream_catalog.h"

#include "base_collections.h"
#include "damage_report.h"
#include "file_wal.h"

/* The rows below either sequence should be stored. */
struct stored_proof {
    uint64_t released_end;
    uint64_t first_logged; /* UINT64_MAX: there is none */
};

struct gap_search {
    struct name_table streams;
    ARRAY(struct stored_proof) proofs;
};

static struct stored_proof *find_stored_proof(struct gap_search *search,
                                              const char *stream) {
    uint32_t number = name_table_add(&search->streams, qres_cell_of(stream));

    if (number == NAME_NONE ||
        (number == search->proofs.count &&
         ARRAY_PUSH(&search->proofs, (struct stored_proof){0, UINT64_MAX}) !=
             QRES_OK)) {
        return NULL;
    }
    return &search->proofs.items[number];
}

static int note_logged_start(void *context,
                             const struct shared_log_record *record,
                             struct fault *fault) {
    struct stored_proof *proof = find_stored_proof(context, record->name);

    if (proof != NULL && record->position < proof->first_logged) {
        proof->first_logged = record->position;
    }
    return proof != NULL ? QRES_OK : fault_memory(fault);
}

static int note_released_end(void *context, const char *stream,
                             uint64_t position) {
    struct stored_proof *proof = find_stored_proof(context, stream);

    if (proof != NULL && position >= proof->released_end) {
        proof->released_end = position + 1;
    }
    return proof != NULL ? QRES_OK : QRES_E_MEMORY;
}

static void settle_gap(const char *state, const char *stream, uint64_t end,
                       struct fault *fault) {
    struct segment_list list;

    if (segment_list_lock(&list, state, stream, true, fault) == QRES_OK &&
        list.end_sequence < end &&
        damage_record(state,
                      damage_report_of_gap(stream, end - list.end_sequence),
                      fault) == QRES_OK) {
        (void)segment_list_skip_to(&list, end, fault);
    }
    segment_list_free(&list);
}

int log_gaps_find(const char *state, bool settles, struct damage_list *found,
                  struct fault *fault) {
    struct shared_log_selection selection = {.kind = SHARED_LOG_SERIES,
                                             .on_released = note_released_end};
    struct gap_search search = {0};
    int result =
        shared_log_select(state, &selection, note_logged_start, &search, fault);

    for (uint32_t i = 0; i < search.proofs.count && result == QRES_OK; i++) {
        const char *stream =
            (const char *)name_table_at(&search.streams, i).text;
        struct stored_proof proof = search.proofs.items[i];
        uint64_t end = proof.first_logged != UINT64_MAX ? proof.first_logged
                                                        : proof.released_end;
        struct segment_list list = {0};

        if (end != 0 &&
            segment_list_read(&list, state, stream, &(struct fault){0}) ==
                QRES_OK &&
            list.end_sequence < end) {
            result = ARRAY_PUSH(
                found, damage_report_of_gap(stream, end - list.end_sequence));
            if (settles) {
                settle_gap(state, stream, end, fault);
            }
        }
        segment_list_free(&list);
    }
    name_table_free(&search.streams);
    ARRAY_FREE(&search.proofs);
    (void)fault_code(fault, result);
    return fault->result;
}
