/*
 * submission_record.c: determines and stores the outcome of a submission.
 *
 * Module: swarm/history. Spec: spec/model_history.md 3.
 */
#include "submission_record.h"

#include <string.h>

#include "qres/bits.h"

enum {
    RECORD_AT_OUTCOME = 4,
    RECORD_AT_KIND = 6,
    RECORD_AT_FIRST_STEP = 8,
    RECORD_AT_HEIGHT = 12,
    RECORD_AT_RESULTS = 16,
    RECORD_AT_FINGERPRINT = 20,
    RECORD_AT_CHECKSUM = 52
};

static const uint8_t submission_magic[4] = {'Q', 'R', 'O', '1'};

void submission_record_encode(const struct submission_record *record,
                              uint8_t out[SUBMISSION_RECORD_SIZE]) {
    memcpy(out, submission_magic, sizeof submission_magic);
    qres_store16(out + RECORD_AT_OUTCOME, (uint16_t)record->outcome);
    qres_store16(out + RECORD_AT_KIND, (uint16_t)record->kind);
    qres_store32(out + RECORD_AT_FIRST_STEP, record->first_step);
    qres_store32(out + RECORD_AT_HEIGHT, record->checked_height);
    qres_store32(out + RECORD_AT_RESULTS, record->checked_results);
    memcpy(out + RECORD_AT_FINGERPRINT, record->fingerprint,
           sizeof record->fingerprint);
    qres_store32(out + RECORD_AT_CHECKSUM,
                 qres_crc32c(0, out, RECORD_AT_CHECKSUM));
}

bool submission_record_decode(struct submission_record *record,
                              const uint8_t in[SUBMISSION_RECORD_SIZE]) {
    uint32_t outcome = qres_load16(in + RECORD_AT_OUTCOME);
    uint32_t kind = qres_load16(in + RECORD_AT_KIND);

    if (memcmp(in, submission_magic, sizeof submission_magic) != 0 ||
        outcome >= OUTCOME_COUNT || kind > QRES_SUBMIT_EVALUATION ||
        qres_load32(in + RECORD_AT_CHECKSUM) !=
            qres_crc32c(0, in, RECORD_AT_CHECKSUM)) {
        return false;
    }
    record->outcome = (enum submission_outcome)outcome;
    record->kind = (enum qres_submission_kind)kind;
    record->first_step = qres_load32(in + RECORD_AT_FIRST_STEP);
    record->checked_height = qres_load32(in + RECORD_AT_HEIGHT);
    record->checked_results = qres_load32(in + RECORD_AT_RESULTS);
    memcpy(record->fingerprint, in + RECORD_AT_FINGERPRINT,
           sizeof record->fingerprint);
    return true;
}

void submission_record_settle(struct submission_record *record,
                              const struct swarm_model *model,
                              enum submission_outcome outcome) {
    record->checked_height = (uint32_t)model->step + 1;
    record->checked_results = model->results;
    record->outcome = outcome;
}

bool submission_record_is_ahead(const struct submission_record *record,
                                const struct swarm_model *model) {
    return model->results != record->checked_results
               ? model->results < record->checked_results
               : model->step + 1 < record->checked_height;
}

/* A result also lists the members whose submissions are of the other kind. */
static bool includes_author(const struct swarm_model *model, uint64_t author,
                            enum qres_submission_kind kind) {
    uint32_t count =
        model->members + (kind == QRES_SUBMIT_CHANGE ? 0 : model->abstained);

    if (model->is_evaluation != (kind == QRES_SUBMIT_EVALUATION)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (model->contributors[i] == author) {
            return true;
        }
    }
    return false;
}

static enum submission_outcome
find_outcome(const struct submission_record *record,
             const struct swarm_model *model, uint64_t author,
             uint32_t expiry_steps) {
    if (model->step < record->first_step) {
        return OUTCOME_OPEN;
    }
    if (model->training->is_masked) { /* any member's mean can contain it */
        return OUTCOME_UNKNOWN;
    }
    if (includes_author(model, author, record->kind)) {
        return OUTCOME_INCLUDED;
    }
    if (model->parent_height != record->checked_height &&
        model->parent_height > record->first_step) {
        return OUTCOME_UNKNOWN;
    }
    if (model->is_evaluation) {
        return OUTCOME_OPEN;
    }
    return record->kind != QRES_SUBMIT_EVALUATION &&
                   model->step - record->first_step < expiry_steps
               ? OUTCOME_OPEN
               : OUTCOME_EXPIRED;
}

void submission_record_follow(struct submission_record *record,
                              const struct swarm_model *model, uint64_t author,
                              uint32_t expiry_steps) {
    if (record->outcome == OUTCOME_OPEN &&
        model->step + 1 != record->checked_height &&
        !submission_record_is_ahead(record, model)) {
        submission_record_settle(
            record, model, find_outcome(record, model, author, expiry_steps));
    }
}
