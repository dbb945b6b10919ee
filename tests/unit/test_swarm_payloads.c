/*
 * test_swarm_payloads.c: steps under an exact policy, with a modelled host.
 *
 * Tests: module swarm. Spec: spec/exact_steps.md 4 and 6.
 *
 * A model's id is the number of models that have been computed. Node k mod 3
 * leads step k of a trusting swarm.
 */
#include "committee_fixture.h"

#include "committee_groups.h"

enum { SEATS = 3, NODES = 6 };

static struct {
    enum payload_state changes[NET_NODES_MAX]; /* by author */
    enum payload_state models[NET_NODES_MAX];  /* by receiver */
    uint8_t adopted[NET_NODES_MAX];
    uint8_t computed;
    unsigned publications;
    uint32_t examples; /* of the last model */
    int has_leak;
} host;

static const double secret = 1234.5;

static unsigned node_of(const void *context) {
    return ((const struct net_node *)context)->index;
}

static enum payload_state on_change(void *context, uint32_t author,
                                    const uint8_t *id,
                                    const struct qres_address *from) {
    (void)context;
    (void)from;
    assert_int_equal(id[0], author);
    return host.changes[author - 1];
}

static enum payload_state on_model(void *context, const uint8_t *id,
                                   int has_parent,
                                   const struct qres_address *from) {
    (void)has_parent;
    (void)from;
    return id[0] == host.adopted[node_of(context)]
               ? PAYLOAD_READY
               : host.models[node_of(context)];
}

static int on_publish(void *context, const struct payload_masking *masking,
                      uint8_t *id) {
    (void)masking;
    host.publications++;
    id[0] = (uint8_t)(node_of(context) + 1);
    return 1;
}

/* All aggregators of a step compute the same model. */
static int on_combine(void *context, const struct payload_term *terms,
                      size_t count, uint8_t *id) {
    host.examples = 0;
    for (size_t i = 0; i < count; i++) {
        host.examples += terms[i].examples;
    }
    memset(id, 0, COMMITTEE_ID_SIZE);
    host.computed = id[0] = (uint8_t)(host.adopted[node_of(context)] + 1);
    return 1;
}

static void on_adopt(void *context, const uint8_t *id) {
    host.adopted[node_of(context)] = id[0];
}

static int watch_pushes(void *context, struct net_datagram *datagram) {
    const float single = (float)secret;

    (void)context;
    for (size_t at = 0; datagram->bytes[0] == PUSH && at + 8 <= datagram->size;
         at++) {
        host.has_leak |= memcmp(datagram->bytes + at, &single, 4) == 0 ||
                         memcmp(datagram->bytes + at, &secret, 8) == 0;
    }
    return 1;
}

static void prepare(uint8_t bits) {
    memset(&host, 0, sizeof host);
    net.filter = watch_pushes;
    for (unsigned i = 0; i < NET_NODES_MAX; i++) {
        net_extend(&nodes[i].config, 0, bits);
        nodes[i].config.training.projection = QRES_PROJECTION_ARRAYS;
        host.changes[i] = host.models[i] = PAYLOAD_READY;
    }
}

static void attach_hosts(void) {
    for (unsigned i = 0; i < NET_NODES_MAX && nodes[i].member != NULL; i++) {
        qres_committee_set_payloads(
            nodes[i].member,
            &(struct committee_payload_port){on_change, on_model, on_publish,
                                             on_combine, on_adopt, &nodes[i]});
    }
    net_run(&net, 4 * NET_STEP);
}

static void open_exact(unsigned seats, uint8_t faults) {
    net_open_chained(&net, 0, seats, faults);
    prepare(0);
    for (unsigned i = 0; i < seats; i++) {
        net_start(&nodes[i]);
    }
    attach_hosts();
}

static void open_masked(void) {
    net_open_masked(&net, SEATS, 0);
    prepare(QRES_MASKED_BITS);
    net_start_group(&nodes[0], 3);
    net_start_group(&nodes[3], 3);
    attach_hosts();
}

/* The node has its number of examples. Without a name, it has only a loss. */
static int offer(unsigned node, uint8_t kind, double value, const char *name) {
    struct qres_committee_submission submission = {.examples = node + 1,
                                                   .error = 600};
    struct qres_metric metric = {{0}, 0};

    memcpy(&submission.loss, &(float){(float)value}, sizeof submission.loss);
    memcpy(&metric.value, &value, sizeof value);
    memcpy(metric.name, name, strlen(name));
    return qres_committee_offer_payload(
        nodes[node].member, &submission,
        &(struct qres_committee_extension){NULL, &metric, *name != 0, kind},
        &(struct payload_submission){.largest = 1000});
}

static void offer_set(unsigned set, uint8_t kind, double value) {
    for (unsigned i = 0; i < NET_NODES_MAX; i++) {
        if (set >> i & 1) {
            assert_int_equal(offer(i, kind, value, "score"), 0);
        }
    }
}

static void expect_outcome(unsigned node, enum qres_submission_outcome state) {
    assert_int_equal(qres_committee_get_outcome(nodes[node].member), state);
}

static void expect_values(float loss, unsigned metrics, double first) {
    struct qres_committee_summary summary;
    struct qres_committee_lineage lineage;

    qres_committee_get_summary(nodes[1].member, &summary);
    qres_committee_get_lineage(nodes[1].member, &lineage);
    assert_memory_equal(&lineage.loss, &loss, sizeof loss);
    assert_int_equal(summary.metric_count, metrics);
    assert_memory_equal(&summary.metrics[0].value, &first, sizeof first);
}

/* ---- payloads ------------------------------------------------------------ */

static void steps_wait_for_an_arriving_change(void **state) {
    (void)state;
    open_exact(4, 1);
    host.changes[3] = PAYLOAD_ARRIVING;
    offer_set(0xf, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 20 * NET_STEP);
    assert_int_equal(contributors_of(0), 0);
    host.changes[3] = PAYLOAD_READY;
    net_run(&net, 2 * NET_STEP);
    assert_int_equal(contributors_of(0), 0xf);
    assert_int_equal(host.adopted[3], 1);
}

static void a_change_without_its_payload_expires(void **state) {
    (void)state;
    open_exact(SEATS, 0);
    net_start(&nodes[3]); /* it never leads, and so never has its own payload */
    attach_hosts();
    host.changes[3] = PAYLOAD_INVALID;
    offer_set(0xf, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 3 * NET_STEP);
    assert_int_equal(contributors_of(3), 7);
    assert_int_equal(host.examples, 6);
    expect_outcome(3, QRES_OUTCOME_EXPIRED);
}

static void a_result_requires_its_model(void **state) {
    (void)state;
    open_exact(4, 1);
    net_start(&nodes[4]);
    attach_hosts();
    host.models[4] = PAYLOAD_STALLED;
    offer_set(0xf, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 4 * NET_STEP);
    assert_int_equal(contributors_of(0), 0xf);
    assert_int_equal(contributors_of(4), 0);
    assert_false(nodes[4].member->has_seen_quorum);
    host.models[4] = PAYLOAD_READY;
    net_run(&net, 4 * NET_STEP);
    assert_int_equal(contributors_of(4), 0xf);
    assert_int_equal(host.adopted[4], 1);
}

static void steps_wait_for_an_arriving_model(void **state) {
    (void)state;
    open_exact(SEATS, 0);
    offer_set(7, QRES_SUBMIT_CHANGE, 1);
    host.models[0] = PAYLOAD_ARRIVING;
    net_run(&net, 3 * NET_STEP);
    assert_int_equal(host.adopted[1], 1);
    assert_int_equal(host.adopted[0], 0);
    offer_set(6, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 20 * NET_STEP);
    assert_int_equal(host.computed, 1);
    host.models[0] = PAYLOAD_READY;
    net_run(&net, NET_STEP);
    expect_outcome(0, QRES_OUTCOME_INCLUDED);
    offer_set(1, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 3 * NET_STEP);
    assert_int_equal(host.computed, 2);
    assert_int_equal(contributors_of(0), 7);
}

static void an_untrusted_step_requires_enough_changes(void **state) {
    (void)state;
    open_exact(4, 1);
    offer_set(3, QRES_SUBMIT_ABSTENTION, 1);
    offer_set(12, QRES_SUBMIT_CHANGE, 400);
    net_run(&net, 20 * NET_STEP);
    assert_int_equal(contributors_of(0), 0);
    expect_outcome(3, QRES_OUTCOME_SENT);
    offer_set(2, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 3 * NET_STEP);
    expect_outcome(3, QRES_OUTCOME_INCLUDED);
    assert_int_equal(host.examples, 3);
}

static void a_member_without_a_host_cannot_submit(void **state) {
    (void)state;
    open_exact(SEATS, 0);
    assert_int_equal(net_submit(&nodes[0], 1), QRES_E_ARG);
}

/* ---- masked values ------------------------------------------------------- */

static void values_are_masked_and_averaged(void **state) {
    (void)state;
    for (uint8_t kind = 0; kind <= QRES_SUBMIT_EVALUATION; kind += 2) {
        open_masked();
        offer_set(0x01, kind, secret);
        offer_set(0x06, kind, -4e9);
        offer_set(0x38, kind, 0x1p-30);
        net_run(&net, 2 * NET_STEP);
        expect_values((float)((secret - 2e10) / 21), 1, -0x1.c6216eecc30c3p+29);
        assert_int_equal(model_of(1).error, kind == 0 ? 600 : UINT16_MAX);
        assert_false(host.has_leak);
    }
}

static void an_unmasked_value_is_visible(void **state) {
    (void)state;
    open_exact(SEATS, 0);
    offer_set(7, QRES_SUBMIT_CHANGE, secret);
    net_run(&net, 2 * NET_STEP);
    assert_true(host.has_leak);
}

static void a_metric_requires_its_whole_group(void **state) {
    (void)state;
    open_masked();
    offer_set(0x03, QRES_SUBMIT_CHANGE, 8);
    assert_int_equal(offer(2, QRES_SUBMIT_CHANGE, 8, "other"), 0);
    offer_set(0x38, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, 2 * NET_STEP);
    expect_values(3, 1, 1);
}

static void a_lone_evaluation_has_no_values(void **state) {
    (void)state;
    open_masked();
    nodes[5].member = NULL;
    offer_set(0x07, QRES_SUBMIT_EVALUATION, 2);
    offer_set(0x18, QRES_SUBMIT_EVALUATION, secret);
    net_run(&net, 5 * NET_STEP);
    expect_values(2, 1, 2);
    expect_outcome(4, QRES_OUTCOME_INCLUDED);
    assert_false(host.has_leak);
}

static void a_withheld_change_has_no_values(void **state) {
    (void)state;
    open_masked();
    offer_set(0x1f, QRES_SUBMIT_CHANGE, secret);
    offer_set(0x20, QRES_SUBMIT_ABSTENTION, secret);
    net_run(&net, 2 * NET_STEP);
    assert_int_equal(host.examples, 6);
    assert_int_equal(host.publications, 3);
    assert_false(host.has_leak);
}

static void values_have_a_range(void **state) {
    (void)state;
    open_masked();
    assert_int_equal(offer(0, QRES_SUBMIT_CHANGE, 0x1p62, ""), QRES_E_RANGE);
    expect_outcome(0, QRES_OUTCOME_NONE);
    offer_set(0x3f, QRES_SUBMIT_CHANGE, -0x1.8p61);
    net_run(&net, 2 * NET_STEP);
    expect_values(-0x1.8p61f, 1, -0x1.8p61);
}

static void an_erased_secret_masks_nothing(void **state) {
    struct qres_committee *member;
    uint8_t update[NET_MASKED_DATAGRAM_SIZE] = {0};

    (void)state;
    open_masked();
    member = nodes[3].member;
    host.changes[3] = PAYLOAD_ARRIVING;
    offer_set(0x3f, QRES_SUBMIT_CHANGE, 1);
    net_run(&net, NET_STEP / 2);
    assert_int_equal(host.publications, NODES);
    assert_false(qres_committee_prepare_upload(member));
    qres_committee_mask(member, update);
    assert_int_equal(committee_kind_of(member, update), QRES_SUBMIT_ABSTENTION);
    assert_int_equal(host.publications, NODES);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, steps_wait_for_an_arriving_change);
    ROWS_TEST(&rows, a_change_without_its_payload_expires);
    ROWS_TEST(&rows, a_result_requires_its_model);
    ROWS_TEST(&rows, steps_wait_for_an_arriving_model);
    ROWS_TEST(&rows, an_untrusted_step_requires_enough_changes);
    ROWS_TEST(&rows, a_member_without_a_host_cannot_submit);
    ROWS_TEST(&rows, values_are_masked_and_averaged);
    ROWS_TEST(&rows, an_unmasked_value_is_visible);
    ROWS_TEST(&rows, a_metric_requires_its_whole_group);
    ROWS_TEST(&rows, a_lone_evaluation_has_no_values);
    ROWS_TEST(&rows, a_withheld_change_has_no_values);
    ROWS_TEST(&rows, values_have_a_range);
    ROWS_TEST(&rows, an_erased_secret_masks_nothing);
    return rows_run("swarm.payloads", &rows);
}
