/*
 * conform_exact.c: wide sums, and the results of swarms with an exact policy.
 *
 * Tests: conformance. Spec: spec/exact_steps.md. The host is a model in which
 * every payload is ready, and the id of a step's model sums up its terms.
 */
#include "conform.h"

#include "committee_net.h"
#include "internal/committee_payloads.h"
#include "internal/wide_sum.h"
#include "scratch.h"

enum { EXACT_MEMBERS = 6, TERM_COUNT = 5 };

/* Clearing the lowest bit of the exponent makes the value finite. */
static uint64_t draw_finite(struct conform *c, struct float_format format) {
    return conform_wild(c) >>
               (63 - format.exponent_bits - format.fraction_bits) &
           ~(UINT64_C(1) << format.fraction_bits);
}

static void fold_wide_sums(struct conform *c, struct float_format format) {
    static struct exact_sum sum;
    uint64_t total = 0;

    for (unsigned i = 0; i < TERM_COUNT; i++) {
        uint32_t weight = (uint32_t)conform_wild(c) | 1;

        qres_wide_add_float(&sum, draw_finite(c, format), format, weight);
        total += weight;
    }
    conform_u64(c, qres_wide_take_float(&sum, total, format));
    for (int i = 0; i < TERM_COUNT; i++) {
        int64_t value = qres_int64(conform_wild(c));

        qres_wide_add_integer(&sum, value, -9 * i,
                              qres_int32((uint32_t)conform_wild(c)));
    }
    conform_i64(c, qres_wide_take_integer(&sum, total, -2));
}

static enum payload_state on_change(void *context, uint32_t author,
                                    const uint8_t *id,
                                    const struct qres_address *from) {
    (void)context;
    (void)from;
    return id[0] == author ? PAYLOAD_READY : PAYLOAD_INVALID;
}

static enum payload_state on_model(void *context, const uint8_t *id,
                                   int has_parent,
                                   const struct qres_address *from) {
    (void)context;
    (void)id;
    (void)has_parent;
    (void)from;
    return PAYLOAD_READY;
}

static int on_publish(void *context, const struct payload_masking *masking,
                      uint8_t *id) {
    (void)masking;
    id[0] = (uint8_t)(((const struct net_node *)context)->index + 1);
    return 1;
}

static int on_combine(void *context, const struct payload_term *terms,
                      size_t count, uint8_t *id) {
    uint64_t total = 0;

    (void)context;
    for (size_t i = 0; i < count; i++) {
        total += (uint64_t)terms[i].author * terms[i].examples;
    }
    memset(id, 0, COMMITTEE_ID_SIZE);
    qres_store64(id, total);
    return 1;
}

static void on_adopt(void *context, const uint8_t *id) {
    (void)context;
    (void)id;
}

static void open_exact(struct committee_net *net, int is_masked) {
    if (is_masked) {
        net_open_masked(net, NET_SEATS, 0);
    } else {
        net_open_chained(net, 0, NET_SEATS, 0);
    }
    for (unsigned i = 0; i < EXACT_MEMBERS; i++) {
        net_extend(&net->nodes[i].config, 0, is_masked ? QRES_MASKED_BITS : 0);
        net->nodes[i].config.training.projection = QRES_PROJECTION_ARRAYS;
        if (!is_masked) {
            net_start(&net->nodes[i]);
        }
    }
    if (is_masked) {
        net_start_group(&net->nodes[0], 3);
        net_start_group(&net->nodes[3], 3);
    }
    for (unsigned i = 0; i < EXACT_MEMBERS; i++) {
        const struct committee_payload_port port = {on_change,  on_model,
                                                    on_publish, on_combine,
                                                    on_adopt,   &net->nodes[i]};

        qres_committee_set_payloads(net->nodes[i].member, &port);
    }
    net_run(net, NET_SEATS * NET_STEP);
}

static void fold_payload_offer(struct conform *c, struct qres_committee *member,
                               uint8_t kind) {
    struct qres_committee_submission submission = {0};
    struct qres_metric metric = {"score", 0};
    const struct qres_committee_extension extension = {NULL, &metric, 1, kind};
    const struct payload_submission payload = {.largest = UINT32_MAX};

    submission.examples = (uint32_t)conform_random(c) % 1000 + 1;
    submission.loss = 0x40000000 | ((uint32_t)conform_random(c) & 0x83ffffff);
    metric.value = conform_random(c) >> 10 | UINT64_C(0x3fc) << 52;
    conform_i32(c, qres_committee_offer_payload(member, &submission, &extension,
                                                &payload));
}

/* Two applied steps around an evaluation. */
static void fold_exact(struct conform *c, int is_masked) {
    struct committee_net *net = (void *)conform_scratch;

    open_exact(net, is_masked);
    conform_i32(c, qres_training_lane_bits(&net->nodes[0].config.training));
    for (unsigned result = 0; result < 3; result++) {
        struct qres_committee *last = net->nodes[EXACT_MEMBERS - 1].member;
        struct qres_committee_summary summary;
        struct qres_committee_lineage lineage;
        struct qres_committee_model model;

        for (unsigned i = 0; i < EXACT_MEMBERS; i++) {
            fold_payload_offer(c, net->nodes[i].member,
                               result == 1 ? QRES_SUBMIT_EVALUATION
                                           : QRES_SUBMIT_CHANGE);
        }
        qres_committee_wake_fetch(last);
        net_run(net, NET_STEP);
        conform_i32(c, qres_committee_candidate_id(last) != NULL);
        conform_i32(c, qres_committee_get_model(last, &model));
        conform_bytes(c, model.digest, sizeof model.digest);
        conform_u32(c, model.contributors);
        qres_committee_get_lineage(last, &lineage);
        conform_u32(c, lineage.loss);
        qres_committee_get_summary(last, &summary);
        conform_u32(c, summary.results);
        conform_u64(c, summary.metrics[0].value);
    }
}

void conform_exact(struct conform *c) {
    static const struct float_format formats[] = {
        {11, 52}, {8, 23}, {5, 10}, {8, 7}};

    conform_section(c, "exact.sums");
    for (unsigned trial = 0; trial < 400; trial++) {
        fold_wide_sums(c, formats[trial % 4]);
    }
    conform_section(c, "exact.steps");
    fold_exact(c, 0);
    fold_exact(c, 1);
}
