/*
 * averager_save.c: the global model as bytes that survive a restart.
 *
 * Module: swarm. Spec: spec/vector.md 7.
 */
#include "averager_memory.h"

#include <string.h>

#define SAVED_MAGIC 0x31565251u /* "QRV1" */

enum {
    SAVED_AT_SWARM = 4,
    SAVED_AT_MEMBERS = 36,
    SAVED_AT_ERROR = 38,
    SAVED_AT_FRACTION = 40,
    SAVED_AT_INPUTS = 41,
    SAVED_AT_DIGEST = 57,
    SAVED_HEAD_SIZE = 89,
    SAVED_CONTRIBUTOR_SIZE = 20
};

_Static_assert(QRES_AVERAGER_SAVED_SIZE(1, 1) ==
                   SAVED_HEAD_SIZE + SAVED_CONTRIBUTOR_SIZE + 4,
               "the public size matches the layout");

size_t qres_averager_save(const struct qres_averager *averager, uint8_t *out) {
    const struct qres_global_model *model = &averager->model;
    const struct qres_contributor *all = qres_averager_contributors(averager);
    size_t length = qres_policy_length(&averager->policy);
    uint8_t *at = out + SAVED_HEAD_SIZE;

    if (model->members == 0) {
        return 0;
    }
    qres_store32(out, SAVED_MAGIC);
    memcpy(out + SAVED_AT_SWARM, averager->policy.swarm, QRES_SWARM_ID_SIZE);
    qres_store16(out + SAVED_AT_MEMBERS, model->members);
    qres_store16(out + SAVED_AT_ERROR, model->error);
    out[SAVED_AT_FRACTION] = model->fraction;
    memcpy(out + SAVED_AT_INPUTS, averager->members_hash,
           SAVED_AT_DIGEST - SAVED_AT_INPUTS);
    memcpy(out + SAVED_AT_DIGEST, model->digest, sizeof model->digest);
    for (size_t i = 0; i < model->members; i++, at += SAVED_CONTRIBUTOR_SIZE) {
        qres_store64(at, all[i].author);
        qres_store64(at + 8, all[i].step);
        qres_store32(at + 16, all[i].factor);
    }
    for (size_t i = 0; i < length; i++) {
        qres_store32(at + 4 * i, (uint32_t)qres_averager_weights(averager)[i]);
    }
    return QRES_AVERAGER_SAVED_SIZE(length, model->members);
}

static int is_saved_model(const struct qres_swarm_policy *policy,
                          const uint8_t *in, size_t size) {
    uint16_t members;

    if (size < SAVED_HEAD_SIZE || qres_load32(in) != SAVED_MAGIC ||
        memcmp(in + SAVED_AT_SWARM, policy->swarm, QRES_SWARM_ID_SIZE) != 0) {
        return 0;
    }
    members = qres_load16(in + SAVED_AT_MEMBERS);
    return members >= QRES_STATE_AUTHORS_MIN && members <= policy->authors &&
           in[SAVED_AT_FRACTION] >= 16 &&
           in[SAVED_AT_FRACTION] <= 16 + QRES_SLOT_SCALE_MAX &&
           size ==
               QRES_AVERAGER_SAVED_SIZE(qres_policy_length(policy), members);
}

int qres_averager_restore(struct qres_averager *averager, const uint8_t *in,
                          size_t size) {
    struct qres_global_model *model = &averager->model;
    struct qres_contributor *all = averager_contributors(averager);
    const uint8_t *at;

    if (!is_saved_model(&averager->policy, in, size)) {
        return QRES_E_DATA;
    }
    model->members = qres_load16(in + SAVED_AT_MEMBERS);
    model->error = qres_load16(in + SAVED_AT_ERROR);
    model->fraction = in[SAVED_AT_FRACTION];
    memcpy(averager->members_hash, in + SAVED_AT_INPUTS,
           SAVED_AT_DIGEST - SAVED_AT_INPUTS);
    memcpy(model->digest, in + SAVED_AT_DIGEST, sizeof model->digest);
    at = in + SAVED_HEAD_SIZE;
    for (size_t i = 0; i < model->members; i++, at += SAVED_CONTRIBUTOR_SIZE) {
        all[i] = (struct qres_contributor){.author = qres_load64(at),
                                           .step = qres_load64(at + 8),
                                           .factor = qres_load32(at + 16)};
    }
    for (size_t i = 0; i < qres_policy_length(&averager->policy); i++) {
        averager_model(averager)[i] = qres_int32(qres_load32(at + 4 * i));
    }
    averager_describe_model(averager);
    averager->rated_step = model->step + 1;
    return QRES_OK;
}
