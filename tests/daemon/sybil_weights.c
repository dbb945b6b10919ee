/*
 * sybil_weights.c: turns qresd into a Sybil for test_reputation.py.
 *
 * Tests. Linked with ld --wrap. The node adds 5 to every weight that it
 * publishes, and evaluates nobody, so it stays connected to its accomplices.
 */
#include "qres/trust.h"

struct step;

size_t __real_qres_slot_write(const struct qres_swarm_policy *policy,
                              const struct qres_certificate *certificate,
                              uint64_t round, struct qres_statement *statement,
                              const struct qres_signer *signer, uint8_t *out);
size_t __wrap_qres_slot_write(const struct qres_swarm_policy *policy,
                              const struct qres_certificate *certificate,
                              uint64_t round, struct qres_statement *statement,
                              const struct qres_signer *signer, uint8_t *out);
void __wrap_qres_judge_slot(struct step *step, const struct qres_slot *slot,
                            const struct qres_certificate *author);

size_t __wrap_qres_slot_write(const struct qres_swarm_policy *policy,
                              const struct qres_certificate *certificate,
                              uint64_t round, struct qres_statement *statement,
                              const struct qres_signer *signer, uint8_t *out) {
    for (unsigned i = 0; i < policy->dimension; i++) {
        statement->values[i] += 5 << 16;
    }
    return __real_qres_slot_write(policy, certificate, round, statement, signer,
                                  out);
}

void __wrap_qres_judge_slot(struct step *step, const struct qres_slot *slot,
                            const struct qres_certificate *author) {
    (void)step;
    (void)slot;
    (void)author;
}
