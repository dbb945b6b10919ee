/*
 * masked_answer.c: how masked rounds go, as JSON.
 *
 * Program: qresd.
 */
#ifdef QRES_HAVE_SODIUM

#include "masked_rounds.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive_paths.h"
#include "hook.h"

static const char *const reasons[MASKED_REASONS] = {
    [MASK_FEW_KEYS] = "few keys",     [MASK_FEW_UPLOADS] = "few updates",
    [MASK_FEW_SHARES] = "few shares", [MASK_BAD_SHARES] = "bad shares",
    [MASK_WRONG_SUM] = "wrong sum",   [MASK_NO_AGGREGATOR] = "no aggregator",
    [MASK_LEFT_OUT] = "left out"};

uint64_t masked_void(const struct masked_rounds *masked) {
    uint64_t count = 0;

    for (unsigned i = MASK_FEW_KEYS; i < MASKED_REASONS; i++) {
        count += masked->voids[i];
    }
    return count;
}

void masked_left(const char *folder) {
    char *path = archive_join(folder, "masked");

    if (path != NULL && access(path, F_OK) == 0) {
        news("without `masked` the node tells every member its own model, "
             "which it had told in sums of a group only; and the group waits "
             "for it in each round until there is a roster without it");
    }
    free(path);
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

static void write_owing(const struct masked_rounds *masked, FILE *out) {
    uint32_t owing = find_owing(masked);
    const char *before = "";

    (void)fputs(", \"owing\": [", out);
    for (unsigned i = 0; i < masked->round.count; i++) {
        if ((owing >> i & 1u) != 0) {
            (void)fprintf(out, "%s%" PRIu64, before,
                          masked->round.parties[i].serial);
            before = ", ";
        }
    }
    (void)fputs("]", out);
}

static void write_values(const int32_t *values, unsigned count, FILE *out) {
    for (unsigned i = 0; i < count; i++) {
        (void)fprintf(out, "%s%" PRId32, i == 0 ? "[" : ", ", values[i]);
    }
    (void)fputs(count == 0 ? "null" : "]", out);
}

/* Values in units of 2^-16. The owner may see what this node handed in. */
void masked_write(const struct masked_rounds *masked, FILE *out) {
    const struct mask_memory *shown = &masked->shown;
    uint8_t dimension = shown->count == 0 ? 0 : shown->dimension;

    if (!masked->is_on) {
        (void)fputs("null", out);
        return;
    }
    (void)fprintf(out,
                  "{\"roster\": %" PRIu64 ", \"group\": %u, \"members\": %u, "
                  "\"done\": %" PRIu64 ", \"void\": {",
                  masked->roster.roster.rules.number, masked->round.group,
                  masked->round.count, masked->done);
    for (unsigned i = MASK_FEW_KEYS; i < MASKED_REASONS; i++) {
        (void)fprintf(out, "%s\"%s\": %" PRIu64, i == MASK_FEW_KEYS ? "" : ", ",
                      reasons[i], masked->voids[i]);
    }
    (void)fprintf(out,
                  "}, \"sent_bytes\": %" PRIu64
                  ", \"aggregator_bytes\": %" PRIu64 ", \"round\": ",
                  masked->sent, masked->passed_on);
    if (masked->last_round == 0) {
        (void)fputs("null", out);
    } else {
        (void)fprintf(out, "%" PRIu32, masked->last_round - 1);
    }
    (void)fprintf(out, ", \"updates\": %u, \"own\": ", shown->count);
    write_values(masked->own, masked->is_in ? dimension : 0, out);
    (void)fputs(", \"sum\": ", out);
    write_values(shown->sums, dimension, out);
    (void)fprintf(out, ", \"proofs\": \"%s\"",
                  masked->roster.roster.rules.share == 0 ? "always"
                                                         : "on demand");
    write_owing(masked, out);
    (void)fputs("}", out);
}

#endif
