/*
 * trial_audit.c: checks the models of a trial by their coefficients.
 *
 * Tests. Spec: spec/committee.md 4.
 */
#include "trial_masks.h"

#include <stdlib.h>
#include <string.h>

/* Several lost states may have included every copy of a model. */
static bool loses_states(const struct trial_plan *plan) {
    int count = 0;

    for (uint32_t i = 0; i < plan->fault_count; i++) {
        if (plan->faults[i].kind >= TRIAL_WIPE) {
            count += __builtin_popcount(plan->faults[i].members %
                                        (1u << plan->seats));
        }
    }
    return count > 1;
}

void sim_audit_open(struct trial_audit *audit, const struct trial_plan *plan) {
    *audit = (struct trial_audit){.plan = plan,
                                  .may_fork = plan->policy != TRIAL_TRUSTING ||
                                              loses_states(plan)};
    audit->is_incomplete =
        ARRAY_PAD(&audit->models, 1) != QRES_OK ||
        ARRAY_RESERVE(&audit->changes, plan->coefficients) != QRES_OK;
}

void sim_audit_close(struct trial_audit *audit) {
    for (size_t i = 0; i < audit->models.count; i++) {
        free(audit->models.items[i].coefficients);
    }
    ARRAY_FREE(&audit->models);
    ARRAY_FREE(&audit->changes);
}

void sim_audit_require(struct trial_audit *audit, bool condition,
                       enum trial_violation violation) {
    audit->outcome.violations |= (uint32_t)!condition << violation;
}

static uint32_t find_model(const struct trial_audit *audit,
                           const uint8_t *digest) {
    uint32_t index = (uint32_t)audit->models.count - 1;

    while (index != 0 && memcmp(audit->models.items[index].digest, digest,
                                QRES_BLAKE3_SIZE) != 0) {
        index--;
    }
    return index;
}

void sim_audit_vote(struct trial_audit *audit, const uint8_t *digest,
                    uint32_t held, uint32_t tick) {
    struct audit_model model = {.parent = held,
                                .proposed = tick,
                                .depth = audit->models.items[held].depth + 1};

    if (find_model(audit, digest) == 0) {
        memcpy(model.digest, digest, sizeof model.digest);
        audit->is_incomplete |= ARRAY_PUSH(&audit->models, model) != QRES_OK;
    }
}

void sim_audit_count(struct trial_audit *audit, const struct audit_model *model,
                     uint32_t index, bool is_repeated) {
    const struct audit_change *change = &audit->changes.items[index];

    sim_audit_require(audit, !is_repeated, TRIAL_COUNTED_TWICE);
    sim_audit_require(audit,
                      model->proposed <= change->deadline &&
                          model->depth <=
                              change->depth + QRES_SUBMISSION_AGE_MAX,
                      TRIAL_COUNTED_LATE);
    audit->outcome.counted[change->author]++;
    if (change->submitted >= audit->plan->recovery) {
        audit->recovered |= 1u << change->author;
    }
}

bool sim_audit_has_counted(const struct trial_audit *audit, uint32_t model,
                           uint32_t change) {
    for (; model != 0; model = audit->models.items[model].parent) {
        for (size_t i = 0; i < audit->models.items[model].change_count; i++) {
            if (audit->models.items[model].changes[i] == change) {
                return true;
            }
        }
    }
    return false;
}

static void check_changes(struct trial_audit *audit,
                          const struct audit_model *model) {
    const int32_t *parent = audit->models.items[model->parent].coefficients;

    for (uint32_t i = 0; i < audit->changes.count; i++) {
        int32_t before = parent != NULL ? parent[i] : 0;

        if (model->coefficients[i] != before) {
            sim_audit_count(audit, model, i, before != 0);
        }
    }
}

static void check_lineage(struct trial_audit *audit,
                          const struct audit_model *model) {
    struct audit_model *parent = &audit->models.items[model->parent];

    for (size_t i = 1; i < audit->models.count; i++) {
        const struct audit_model *other = &audit->models.items[i];

        if (other != model && other->coefficients != NULL) {
            sim_audit_require(audit, other->step != model->step,
                              TRIAL_TWO_RESULTS);
            sim_audit_require(audit, model->parent != 0, TRIAL_FROM_ZERO);
        }
    }
    sim_audit_require(audit, !parent->has_child || audit->may_fork, TRIAL_FORK);
    parent->has_child = true;
}

uint64_t sim_audit_metric(uint32_t depth) {
    return UINT64_C(0x3ff0000000000000) + depth;
}

static void check_evaluation(struct trial_audit *audit,
                             struct audit_model *model,
                             const struct qres_committee *member) {
    const int32_t *parent = audit->models.items[model->parent].coefficients;
    struct qres_committee_lineage lineage;
    struct qres_committee_summary summary;
    bool is_right;

    qres_committee_get_lineage(member, &lineage);
    qres_committee_get_summary(member, &summary);
    model->depth -= summary.is_evaluation;
    audit->outcome.evaluations += summary.is_evaluation;
    is_right = lineage.depth == model->depth &&
               (summary.metric_count == 0 ||
                (summary.is_evaluation &&
                 summary.metrics[0].value == sim_audit_metric(model->depth)));
    for (size_t i = 0; summary.is_evaluation && i < audit->plan->coefficients;
         i++) {
        is_right &= model->coefficients[i] == (parent != NULL ? parent[i] : 0);
    }
    sim_audit_require(audit, is_right, TRIAL_WRONG_EVALUATION);
}

uint32_t sim_audit_model(struct trial_audit *audit,
                         const struct qres_committee *member) {
    size_t size = audit->plan->coefficients * sizeof(int32_t);
    struct qres_committee_model adopted;
    struct audit_model *model;
    uint32_t index;

    if (!qres_committee_get_model(member, &adopted) || audit->is_incomplete) {
        return 0;
    }
    index = find_model(audit, adopted.digest);
    QRES_ASSERT(index != 0);
    model = &audit->models.items[index];
    if (model->coefficients == NULL) {
        model->coefficients = malloc(size);
        if (model->coefficients == NULL) {
            audit->is_incomplete = true;
            return 0;
        }
        memcpy(model->coefficients, adopted.coefficients, size);
        model->step = adopted.step;
        audit->outcome.models++;
        check_evaluation(audit, model, member);
        if (audit->masks == NULL) {
            check_changes(audit, model);
        } else if (model->depth != audit->models.items[model->parent].depth) {
            sim_masks_check_result(audit->masks, model, member);
        }
        check_lineage(audit, model);
    }
    sim_audit_require(
        audit, memcmp(model->coefficients, adopted.coefficients, size) == 0,
        TRIAL_TWO_RESULTS);
    return index;
}

void sim_audit_adoption(struct trial_audit *audit, uint32_t from, uint32_t to,
                        bool is_discard_reported) {
    while (to > from) {
        to = audit->models.items[to].parent;
    }
    if (to != from) {
        audit->outcome.discards++;
        sim_audit_require(audit, is_discard_reported, TRIAL_SILENT_DISCARD);
    }
}
