/*
 * mask_traffic.c: adds up the datagrams of a round.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3 and 9.
 */
#include "mask_traffic.h"

#include "mask_post.h"

static uint64_t count_bytes(size_t size, size_t overhead) {
    uint64_t pieces = (size + MASK_POST_BODY - 1) / MASK_POST_BODY;

    return size + pieces * (MASK_POST_HEAD + overhead);
}

struct mask_traffic mask_traffic_estimate(const struct mask_rules *rules,
                                          unsigned members, size_t overhead) {
    const size_t frame = MASK_BODY + QRES_SIGNATURE_SIZE;
    const size_t inward[] = {
        MASK_KEYS_SIZE(members),
        MASK_UPLOAD_SIZE(rules->dimension, rules->proof_size),
        MASK_UNMASK_SIZE(members)};
    const size_t outward[] = {frame + members * MASK_EXCERPT_SIZE(members),
                              frame + members * mask_entry_size(rules),
                              MASK_RESULT_SIZE(rules->dimension)};
    uint64_t others = members - 1;
    uint64_t got = MASK_GOT_SIZE + overhead;
    uint64_t proof = count_bytes(mask_prove_size(rules), overhead);
    /* An audited member sends its proof in two rounds. */
    struct mask_traffic traffic = {
        (proof + others * got) * 2 * rules->share / 256,
        (others * proof + got) * others * 2 * rules->share / 256};

    QRES_ASSERT(members >= 2);
    for (size_t i = 0; i < sizeof inward / sizeof inward[0]; i++) {
        traffic.member += count_bytes(inward[i], overhead) + got;
        traffic.aggregator +=
            others * (count_bytes(outward[i], overhead) + got);
    }
    return traffic;
}
