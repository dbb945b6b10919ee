/*
 * masked_answer.c: how masked rounds go, in the log and as JSON.
 *
 * Module: recorder/node.
 */

#include "recorder_node_private.h"

#include <inttypes.h>

#include "base_json.h"
#include "hook.h"
#include "mask_storage.h"

static const char *const reasons[MASKED_REASONS] = {
    [MASK_FEW_KEYS] = "few keys",     [MASK_FEW_UPLOADS] = "few updates",
    [MASK_FEW_SHARES] = "few shares", [MASK_BAD_SHARES] = "bad shares",
    [MASK_WRONG_SUM] = "wrong sum",   [MASK_NO_AGGREGATOR] = "no aggregator",
    [MASK_LEFT_OUT] = "left out"};

const char *masked_reason(enum mask_reason reason) {
    return reasons[reason];
}

void masked_report_blame(const struct masked_rounds *masked, uint8_t who,
                         enum mask_fault fault) {
    static const char *const faults[] = {
        [MASK_FAULT_KEYS] = "sent encryption keys that anyone can guess",
        [MASK_FAULT_PROOF] = "signed an invalid proof for an earlier round",
        [MASK_FAULT_SHARE] =
            "revealed a key share that differs from the one it received",
        [MASK_FAULT_DEALT] =
            "distributed key shares that do not reconstruct its secret key",
        [MASK_FAULT_TWICE] = "sent conflicting messages",
        [MASK_FAULT_LIST] =
            "distributed a list with invalid or too few entries",
        [MASK_FAULT_SUM] =
            "published a sum that does not match the submitted updates",
        [MASK_FAULT_COMPLAINT] = "falsely accused another node"};

    if ((fault == MASK_FAULT_PROOF || fault == MASK_FAULT_OWES) &&
        (masked->outcome.verdicts.invalid >> who & 1u) != 0) {
        return; /* masked_rate() reports it, with the new score */
    }
    if (fault == MASK_FAULT_OWES) {
        news(
            "no proof arrived for the update of node %" PRIu64 " in secure "
            "aggregation round %" PRIu32 "; the node is excluded until one "
            "arrives%s or masked.roster is replaced, but keeps its reputation, "
            "because the proof may have been lost or withheld",
            masked->round.parties[who].serial, masked->round.number,
            masked->round.binds_parent ? ", 64 rounds pass" : "");
        return;
    }
    news("node %" PRIu64
         " violated the protocol in secure aggregation round %" PRIu32
         ": it %s; to exclude it, run `qres cert revoke`, then `qres swarm "
         "roster`, and distribute the new roster",
         masked->round.parties[who].serial, masked->round.number,
         faults[fault]);
}

uint64_t masked_void(const struct masked_rounds *masked) {
    uint64_t count = 0;

    for (unsigned i = MASK_FEW_KEYS; i < MASKED_REASONS; i++) {
        count += masked->voids[i];
    }
    return count;
}

/* Their positions: those of another roster say nothing, and who was asked in
 * this round has time. */
static uint32_t find_owing(const struct masked_rounds *masked) {
    const struct mask_debts *debts = &masked->shown.debts;
    uint32_t owing = debts->owing;

    if (masked->shown.mark.roster != masked->roster.roster.rules.number) {
        return 0;
    }
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if (debts->of[i].round == masked->round.number &&
            !masked_is_over(masked)) {
            owing &= ~(UINT32_C(1) << i);
        }
    }
    return owing;
}

unsigned masked_owing(const struct masked_rounds *masked) {
    unsigned count = 0;

    for (uint32_t rest = find_owing(masked); rest != 0; rest &= rest - 1) {
        count++;
    }
    return count;
}

static void write_owing(const struct masked_rounds *masked, struct json *json) {
    uint32_t owing = find_owing(masked);

    json_open(json, "owing", '[');
    for (unsigned i = 0; i < masked->round.count; i++) {
        if ((owing >> i & 1u) != 0) {
            json_count(json, NULL, masked->round.parties[i].serial);
        }
    }
    json_close(json, ']');
}

static void write_values(struct json *json, const char *key,
                         const int32_t *values, unsigned count) {
    if (count == 0) {
        json_null(json, key);
        return;
    }
    json_open(json, key, '[');
    for (unsigned i = 0; i < count; i++) {
        json_integer(json, NULL, values[i]);
    }
    json_close(json, ']');
}

/* Values in units of 2^-16. The owner may see what this node handed in. */
void masked_write(const struct masked_rounds *masked, struct json *json,
                  const char *key) {
    const struct mask_memory *shown = &masked->shown;
    uint8_t dimension = shown->count == 0 ? 0 : shown->dimension;

    if (!masked->is_on) {
        json_null(json, key);
        return;
    }
    json_open(json, key, '{');
    json_count(json, "roster", masked->roster.roster.rules.number);
    json_count(json, "group", masked->round.group);
    json_count(json, "members", masked->round.count);
    json_count(json, "done", masked->done);
    json_open(json, "void", '{');
    for (unsigned i = MASK_FEW_KEYS; i < MASKED_REASONS; i++) {
        json_count(json, reasons[i], masked->voids[i]);
    }
    json_close(json, '}');
    json_count(json, "sent_bytes", masked->sent);
    json_count(json, "aggregator_bytes", masked->passed_on);
    json_count_or_null(json, "round", masked->last_round != 0,
                       masked->last_round - 1);
    json_count(json, "updates", shown->count);
    write_values(json, "own", masked->own, masked->is_in ? dimension : 0);
    write_values(json, "sum", shown->sums, dimension);
    json_text(json, "proofs",
              masked->roster.roster.rules.share == 0 ? "always" : "on demand");
    json_hex(json, "parent",
             masked->round.binds_parent ? masked->round.parent : NULL,
             MASK_HASH_SIZE);
    write_owing(masked, json);
    json_close(json, '}');
}
