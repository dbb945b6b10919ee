/*
 * committee_values.c: masks and averages errors, losses and metrics.
 *
 * Module: swarm. Spec: spec/exact_steps.md 6.
 *
 * A value's pads depend on its label, so mates need not agree on what they
 * report: a value that one of them omits simply stays masked.
 */
#include "committee_groups.h"
#include "contribution.h"

#define VALUE_CONTEXT "qres/1/group-value"

enum {
    SLOT_CHECK,
    SLOT_ERROR,
    SLOT_LOSS,
    SLOT_METRICS,
    LANE_FRACTION_BITS = 64,
    VALUE_EXPONENT_MAX = 62
};

_Static_assert((int)SLOT_METRICS == (int)VALUE_FIXED_SLOTS, "one layout");

/* A lane of 128 bits, with 64 of them after the point. */
struct value_lane {
    uint64_t low;
    uint64_t high;
};

const struct qres_metric qres_committee_error_label = {{SLOT_ERROR + 1}, 0};
const struct qres_metric qres_committee_loss_label = {{SLOT_LOSS + 1}, 0};

static size_t count_value_slots(const struct qres_committee *member) {
    return SLOT_METRICS + qres_policy_metrics(&member->config.policy);
}

static size_t metric_offset(const struct qres_committee *member, size_t slot) {
    return committee_kind_offset(&member->config) + 1 +
           (slot - SLOT_METRICS) * METRIC_SIZE;
}

static size_t slot_offset(const struct qres_committee *member, size_t slot) {
    return metric_offset(member, count_value_slots(member)) +
           slot * VALUE_SLOT_SIZE;
}

/* Adds or subtracts the lane in `bytes`. A negation is ~x + 1. */
static void add_lane(struct value_lane *lane, const uint8_t *bytes,
                     int is_negated) {
    uint64_t flip = is_negated ? UINT64_MAX : 0;
    uint64_t low = lane->low + (qres_load64(bytes) ^ flip);
    uint64_t carry = low < lane->low || (is_negated && low == UINT64_MAX);

    lane->low = low - flip;
    lane->high += (qres_load64(bytes + 8) ^ flip) + carry;
}

/* Writes the label of a slot, and returns 1 if the update reports its value. */
static int read_label(const struct qres_committee *member,
                      const uint8_t *update, size_t slot,
                      struct qres_metric *label) {
    const uint8_t *loss =
        update + committee_loss_offset(&member->config.training);

    if (slot >= SLOT_METRICS) {
        return qres_committee_load_metric(update + metric_offset(member, slot),
                                          label);
    }
    *label = (struct qres_metric){{(char)(slot + 1)}, 0};
    if (slot == SLOT_ERROR) {
        return committee_kind_of(member, update) == QRES_SUBMIT_CHANGE &&
               qres_load16(update) != UINT16_MAX;
    }
    return slot == SLOT_CHECK || qres_loss_is_finite(qres_load32(loss));
}

/* ---- as a contributor ---------------------------------------------------- */

int qres_committee_can_mask_values(
    const struct qres_committee_submission *submission,
    const struct qres_committee_extension *extension) {
    for (size_t i = 0; i < extension->metric_count; i++) {
        if ((extension->metrics[i].value >> 52 & 0x7ff) >=
            1023 + VALUE_EXPONENT_MAX) {
            return 0;
        }
    }
    return !qres_loss_is_finite(submission->loss) ||
           (submission->loss >> 23 & 0xff) < 127 + VALUE_EXPONENT_MAX;
}

void qres_committee_omit_values(const struct qres_committee *member,
                                uint8_t *update) {
    qres_store32(update + committee_loss_offset(&member->config.training),
                 QRES_LOSS_UNKNOWN);
    memset(update + metric_offset(member, SLOT_METRICS), 0,
           qres_policy_metrics(&member->config.policy) * (size_t)METRIC_SIZE);
}

static void add_slot_value(struct qres_committee *member, const uint8_t *update,
                           size_t slot, int64_t weight) {
    struct exact_sum *sum = &committee_payloads(member)->sum;

    if (slot == SLOT_ERROR) {
        qres_wide_add_integer(sum, qres_load16(update), 0, weight);
    } else if (slot == SLOT_LOSS) {
        qres_wide_add_float(sum,
                            qres_load32(update + committee_loss_offset(
                                                     &member->config.training)),
                            FLOAT_BINARY32, weight);
    } else if (slot != SLOT_CHECK) {
        qres_wide_add_float(sum,
                            qres_load64(update + metric_offset(member, slot) +
                                        QRES_METRIC_NAME_SIZE),
                            FLOAT_BINARY64, weight);
    }
}

static struct value_lane weigh_value(struct qres_committee *member,
                                     const uint8_t *update, size_t slot) {
    struct committee_payloads *payloads = committee_payloads(member);
    int64_t weight = (int64_t)payloads->masking.weight;
    uint64_t total = payloads->masking.total;
    int64_t high;
    int64_t low;

    add_slot_value(member, update, slot, weight);
    high = qres_wide_take_integer(&payloads->sum, total, 0);
    add_slot_value(member, update, slot, weight);
    qres_wide_add_integer(&payloads->sum, high, 0, -(int64_t)total);
    low = qres_wide_take_integer(&payloads->sum, total, -LANE_FRACTION_BITS);
    return (struct value_lane){(uint64_t)low, (uint64_t)high - (low < 0)};
}

static void pad_value(struct qres_committee *member,
                      const struct qres_metric *label,
                      struct value_lane *lane) {
    const struct payload_masking *masking =
        &committee_payloads(member)->masking;
    struct qres_blake3 *hash = committee_area(member, AREA_WORK);
    uint8_t *pad = committee_masks(member)->step.key;

    for (unsigned i = 0; i < masking->size; i++) {
        if (i == masking->position) {
            continue;
        }
        qres_blake3_init(hash);
        qres_blake3_push(hash, VALUE_CONTEXT, sizeof VALUE_CONTEXT - 1);
        qres_blake3_push(hash, masking->keys[i], QRES_KEY_SIZE);
        qres_blake3_push(hash, label->name, sizeof label->name);
        qres_blake3_pull(hash, 0, pad, VALUE_SLOT_SIZE);
        add_lane(lane, pad, i < masking->position);
    }
    memset(hash, 0, sizeof *hash);
    memset(pad, 0, VALUE_SLOT_SIZE);
}

static void erase_value(const struct qres_committee *member, uint8_t *update,
                        size_t slot) {
    if (slot == SLOT_ERROR) {
        qres_store16(update, 0);
    } else if (slot == SLOT_LOSS) {
        qres_store32(update + committee_loss_offset(&member->config.training),
                     0);
    } else if (slot != SLOT_CHECK) {
        qres_store64(
            update + metric_offset(member, slot) + QRES_METRIC_NAME_SIZE, 0);
    }
}

void qres_committee_mask_values(struct qres_committee *member,
                                uint8_t *update) {
    for (size_t slot = 0; slot < count_value_slots(member); slot++) {
        struct qres_metric label;

        if (read_label(member, update, slot, &label)) {
            struct value_lane lane = weigh_value(member, update, slot);

            pad_value(member, &label, &lane);
            erase_value(member, update, slot);
            qres_store64(update + slot_offset(member, slot), lane.low);
            qres_store64(update + slot_offset(member, slot) + 8, lane.high);
        }
    }
}

/* ---- as the leader ------------------------------------------------------- */

/* Returns the lane with a label, or NULL. */
static const uint8_t *find_lane(const struct qres_committee *member,
                                const uint8_t *update,
                                const struct qres_metric *wanted) {
    for (size_t slot = 0; slot < count_value_slots(member); slot++) {
        struct qres_metric label;

        if (read_label(member, update, slot, &label) &&
            memcmp(label.name, wanted->name, sizeof label.name) == 0) {
            return update + slot_offset(member, slot);
        }
    }
    return NULL;
}

/* Adds the lanes of a complete group, or returns 0 if a mate has none. */
static int sum_lanes(const struct qres_committee *member,
                     const struct committee_mate *mate,
                     const struct qres_metric *label, struct value_lane *sum) {
    *sum = (struct value_lane){0};
    for (unsigned i = 0; i < mate->size; i++) {
        const uint8_t *lane = find_lane(
            member,
            qres_committee_update(member, committee_holder(member, mate, i)),
            label);

        if (lane == NULL) {
            return 0;
        }
        add_lane(sum, lane, 0);
    }
    return 1;
}

int qres_committee_pads_cancel(const struct qres_committee *member,
                               const struct committee_mate *mate) {
    static const struct qres_metric check = {{SLOT_CHECK + 1}, 0};
    struct value_lane sum;

    return sum_lanes(member, mate, &check, &sum) && sum.low == 0 &&
           sum.high == 0;
}

uint64_t qres_committee_sum_values(struct qres_committee *member,
                                   const uint16_t *counted,
                                   const uint32_t *examples, size_t count,
                                   const struct qres_metric *label) {
    const struct committee_mate *mates = committee_masks(member)->mates;
    struct exact_sum *sum = &committee_payloads(member)->sum;
    uint64_t total = 0;

    for (size_t i = 0; i < count; i++) {
        struct value_lane lane;

        if (sum_lanes(member, &mates[counted[i]], label, &lane)) {
            /* The low half counts as signed, which the high one makes up. */
            qres_wide_add_integer(sum, qres_int64(lane.high + (lane.low >> 63)),
                                  0, examples[i]);
            qres_wide_add_integer(sum, qres_int64(lane.low),
                                  -LANE_FRACTION_BITS, examples[i]);
            total += examples[i];
        }
    }
    return total;
}
