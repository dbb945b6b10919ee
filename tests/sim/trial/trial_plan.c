/*
 * trial_plan.c: draws the swarm and the faults of a trial from a seed.
 *
 * Tests.
 */
#include "qres/fix.h"
#include "trial_masks.h"

enum {
    UNMASKED_MEMBERS_MAX = 8,
    FAULTS_START = 8 * TRIAL_STEP,
    FAULTS_END = 40 * TRIAL_STEP,
    RECOVERY_TICKS = 64 * TRIAL_STEP
};

static uint32_t draw_between(struct qres_rng *rng, uint32_t min, uint32_t max) {
    return min + (uint32_t)qres_rng_below(rng, max - min + 1);
}

static void add_fault(struct trial_plan *plan, struct trial_fault fault) {
    QRES_ASSERT(plan->fault_count < TRIAL_FAULTS_MAX);
    plan->faults[plan->fault_count++] = fault;
}

void sim_trial_add_mutual(struct trial_plan *plan, struct trial_fault fault) {
    uint32_t members = fault.members;

    add_fault(plan, fault);
    fault.members = fault.others;
    fault.others = members;
    add_fault(plan, fault);
}

static int32_t draw_amount(struct qres_rng *rng, enum trial_fault_kind kind) {
    static const int32_t clock_errors[] = {16, 2 * TRIAL_STEP, 12 * TRIAL_STEP,
                                           1000 * TRIAL_STEP};
    int32_t error = clock_errors[draw_between(rng, 0, 3)];

    switch ((int)kind) {
    case TRIAL_LOSS:
        return draw_between(rng, 0, 2) != 0 ? 100
                                            : (int32_t)draw_between(rng, 5, 60);
    case TRIAL_LARGE_LOSS:
        return (int32_t)draw_between(rng, 40, 600);
    case TRIAL_DELAY:
        return (int32_t)draw_between(rng, 1, 4u << draw_between(rng, 0, 6));
    case TRIAL_RATE:
        return (int32_t)draw_between(rng, 1000, 20000);
    case TRIAL_CLOCK:
        return (int32_t)draw_between(rng, 0, 2 * (uint32_t)error) - error;
    default:
        return 0;
    }
}

/* `keeper` is a seat holder that never loses its state. */
static void draw_fault(struct qres_rng *rng, uint32_t keeper,
                       struct trial_plan *plan) {
    uint32_t all = (1u << plan->members) - 1;
    uint32_t kind = draw_between(rng, 0, TRIAL_FAULT_COUNT + 2);
    struct trial_fault fault = {.kind = kind < TRIAL_FAULT_COUNT
                                            ? (enum trial_fault_kind)kind
                                            : TRIAL_LOSS};

    fault.members = draw_between(rng, 0, 1) != 0
                        ? 1u << draw_between(rng, 0, plan->members - 1)
                        : draw_between(rng, 1, all);
    fault.others = draw_between(rng, 0, 2) != 0 ? all & ~fault.members
                                                : draw_between(rng, 1, all);
    fault.start = draw_between(rng, FAULTS_START, FAULTS_END - 1);
    if (draw_between(rng, 0, 1) != 0) { /* during a vote */
        fault.start += draw_between(rng, 80, 84) - fault.start % TRIAL_STEP;
    }
    fault.end = fault.start +
                draw_between(rng, 1, draw_between(rng, 0, 3) != 0 ? 3000 : 60);
    fault.end = fault.end < FAULTS_END ? fault.end : FAULTS_END;
    fault.amount = draw_amount(rng, fault.kind);
    if (fault.kind >= TRIAL_WIPE) {
        fault.members &= ~(1u << keeper);
    }
    /* Under that policy, any quorum of founders may begin a model. */
    if (fault.kind == TRIAL_WIPE && plan->policy == TRIAL_RELEASED) {
        fault.members &= 3u << keeper << 1;
    }
    if (fault.kind < TRIAL_CLOCK && draw_between(rng, 0, 1) != 0) {
        sim_trial_add_mutual(plan, fault);
    } else {
        add_fault(plan, fault);
    }
}

/* Two thirds of the chained swarms are extended. */
static void draw_extension(struct qres_rng *rng, struct trial_plan *plan) {
    struct trial_extension *extension = &plan->extension;

    if (plan->policy == TRIAL_RELEASED || draw_between(rng, 0, 2) == 0) {
        return;
    }
    extension->is_on = true;
    extension->has_early_steps =
        plan->policy == TRIAL_TRUSTING && draw_between(rng, 0, 3) != 0;
    extension->is_exact =
        !extension->has_early_steps && draw_between(rng, 0, 3) == 0;
    extension->deadline_s = draw_between(rng, 0, 3) != 0 ? 0 : 60;
    extension->hanging = 1u << draw_between(rng, 0, 2 * plan->members);
    extension->over_budget = 1u << draw_between(rng, 0, 2 * plan->members);
    extension->hang_start = draw_between(rng, 0, FAULTS_END - 1);
    extension->hang_end = draw_between(rng, extension->hang_start, FAULTS_END);
    if (extension->has_early_steps) {
        plan->coefficients = 2048;
        plan->training[0] += 16;
    }
}

void sim_trial_draw(uint32_t seed, struct trial_plan *plan) {
    enum trial_policy policy = (enum trial_policy)(seed % TRIAL_POLICY_COUNT);
    struct qres_rng rng;
    uint32_t keeper;
    uint32_t slowest;

    qres_rng_init(&rng, seed, 0);
    *plan = (struct trial_plan){.seed = seed,
                                .policy = policy,
                                .coefficients = 512,
                                .recovery = FAULTS_END + 4 * TRIAL_STEP,
                                .end = FAULTS_END + RECOVERY_TICKS};
    plan->seats = policy == TRIAL_TRUSTING        ? draw_between(&rng, 2, 5)
                  : draw_between(&rng, 0, 1) != 0 ? 4
                                                  : draw_between(&rng, 5, 8);
    plan->members = draw_between(&rng, 0, 1) != 0
                        ? plan->seats
                        : draw_between(&rng, plan->seats, UNMASKED_MEMBERS_MAX);
    plan->datagram_size = draw_between(&rng, 0, 1) != 0
                              ? QRES_TRAINING_DATAGRAM_MIN
                              : QRES_DATAGRAM_MAX;
    slowest = draw_between(&rng, 0, 1) != 0 ? 40 : 4 * TRIAL_STEP;
    for (uint32_t i = 0; i < plan->members; i++) {
        plan->training[i] = draw_between(&rng, 1, slowest);
    }
    keeper = draw_between(&rng, 0, 1);
    for (uint32_t count = draw_between(&rng, 1, 10); count != 0; count--) {
        draw_fault(&rng, keeper, plan);
    }
    draw_extension(&rng, plan);
}

void sim_trial_draw_masked(uint32_t seed, struct trial_plan *plan) {
    struct trial_groups *groups = &plan->groups;
    struct qres_rng rng;
    uint32_t everyone;
    bool is_early;

    qres_rng_init(&rng, seed, 0);
    *plan = (struct trial_plan){
        .seed = seed,
        .policy = TRIAL_TRUSTING,
        .members = draw_between(&rng, 3, seed % 8 == 7 ? TRIAL_MEMBERS_MAX : 7),
        .coefficients = seed % 5 == 4 ? TRIAL_LANES_MAX : 8,
        .datagram_size = QRES_MASKED_DATAGRAM_MIN,
        .recovery = FAULTS_END + 4 * TRIAL_STEP,
        .end = FAULTS_END + RECOVERY_TICKS,
        .groups = {.training = seed % TRIAL_TRAINING_COUNT,
                   .is_erratic = true}};
    everyone = (1u << plan->members) - 1;
    is_early = draw_between(&rng, 0, 1) != 0;
    plan->seats = draw_between(&rng, 1, plan->members < 5 ? plan->members : 5);
    plan->extension =
        (struct trial_extension){.is_on = true, .has_early_steps = is_early};
    groups->count = draw_between(&rng, plan->members > GROUP_SIZE_MAX ? 2 : 1,
                                 plan->members / GROUP_SIZE_MIN);
    groups->uncounted = 1u << draw_between(&rng, 0, 2 * plan->members - 1);
    groups->save_ticks = draw_between(&rng, 2, is_early ? 16 : 64);
    for (uint32_t i = 0; i < plan->members; i++) {
        plan->training[i] = draw_between(&rng, 8, 48);
    }
    add_fault(plan, (struct trial_fault){TRIAL_LOSS, everyone, everyone, 0,
                                         FAULTS_END, 5});
    for (uint32_t count = draw_between(&rng, 1, 6); count != 0; count--) {
        draw_fault(&rng, 0, plan);
    }
}

struct mate_place sim_trial_place(const struct trial_plan *plan,
                                  uint32_t member) {
    uint32_t count = plan->groups.count;

    return (struct mate_place){
        member % count + 1, (uint16_t)count,
        (uint8_t)((plan->members - 1 - member % count) / count + 1),
        (uint8_t)(member / count)};
}

void sim_trial_print(const struct trial_plan *plan, FILE *out) {
    static const char *const policies[] = {"0.5", "trusting", "untrusting"};
    static const char *const kinds[] = {"loss", "large loss", "delay",
                                        "rate", "clock",      "crash",
                                        "wipe", "replace"};
    const struct trial_extension *extension = &plan->extension;

    (void)fprintf(out, "seed %u: %s policy, %u members, %u seats\n", plan->seed,
                  policies[plan->policy], plan->members, plan->seats);
    if (plan->groups.count != 0) {
        (void)fprintf(out, "  %u masked groups; %02x report no examples\n",
                      plan->groups.count, plan->groups.uncounted);
    }
    if (extension->is_on) {
        (void)fprintf(
            out,
            "  extended: early steps %d, exact %d, deadline %u s; "
            "from step %u to %u, %02x hang and %02x are over budget\n",
            extension->has_early_steps, extension->is_exact,
            extension->deadline_s, extension->hang_start / TRIAL_STEP,
            extension->hang_end / TRIAL_STEP, extension->hanging,
            extension->over_budget);
    }
    for (uint32_t i = 0; i < plan->fault_count; i++) {
        const struct trial_fault *fault = &plan->faults[i];

        (void)fprintf(out,
                      "  %u:%03u to %u:%03u %s %d, members %02x, others "
                      "%02x\n",
                      fault->start / TRIAL_STEP, fault->start % TRIAL_STEP,
                      fault->end / TRIAL_STEP, fault->end % TRIAL_STEP,
                      kinds[fault->kind], fault->amount, fault->members,
                      fault->others);
    }
}

void sim_trial_print_violations(uint32_t seed, uint32_t violations, FILE *out) {
    static const char *const texts[TRIAL_VIOLATION_COUNT] = {
        [TRIAL_COUNTED_TWICE] = "a change counted twice",
        [TRIAL_COUNTED_LATE] =
            "a change counted after its withdrawal or age limit",
        [TRIAL_FALSE_RECEIPT] = "a missing change was reported as included",
        [TRIAL_SILENT_DISCARD] = "a model was discarded without a report",
        [TRIAL_TWO_RESULTS] = "a step has two results",
        [TRIAL_FORK] = "a trusting swarm forked",
        [TRIAL_FROM_ZERO] = "training began again from the initial model",
        [TRIAL_STALL] = "a member did not resume training",
        [TRIAL_WRONG_EVALUATION] =
            "an evaluation changed a model or is of another",
        [TRIAL_WRONG_UPLOAD] = "an upload is not its change plus its pads",
        [TRIAL_WRONG_MEAN] = "a result is not the mean of its changes",
        [TRIAL_FALSE_FAULT] = "a group fault was reported without one",
        [TRIAL_EXPOSED] = "a secret, pad or change was sent or stored"};

    for (unsigned i = 0; i < TRIAL_VIOLATION_COUNT; i++) {
        if ((violations >> i & 1) != 0) {
            (void)fprintf(out, "seed %u: %s\n", seed, texts[i]);
        }
    }
}
