/*
 * single_release.c: the one noised change of a swarm with block privacy.
 *
 * Module: recorder/node. Spec: spec/join_file.md, "Block privacy".
 *
 * The change costs the whole budget, and may wait for days. Sending the same
 * noised values again after a restart costs nothing. They are saved before the
 * charge and sent only after it, so no crash can spend the budget without them.
 */
#include "hook.h"

#ifdef QRES_HAVE_SODIUM

#include "fault.h"
#include "recorder_node_private.h"
#include "state_file.h"

#define RELEASE_MAGIC "QRSR"

enum { RELEASE_PATIENCE_S = 3 * 86400, RELEASE_PATIENCE_STEPS = 3 };

uint32_t single_release_patience_s(const struct node_host *host) {
    uint32_t steps_s =
        (uint32_t)(RELEASE_PATIENCE_STEPS * host->policy.period_us / 1000000);

    return steps_s > RELEASE_PATIENCE_S ? steps_s : RELEASE_PATIENCE_S;
}

bool single_release_save(const struct node_host *host, const int32_t *change) {
    size_t count = qres_training_coefficients(&host->file.training);
    uint8_t bytes[4 * CHANGE_LANES_MAX];
    struct fault fault = {0};

    for (size_t i = 0; i < count; i++) {
        qres_store32(bytes + 4 * i, (uint32_t)change[i]);
    }
    if (checked_file_write(STATE_PATH("%s/release", host->folder),
                           RELEASE_MAGIC,
                           (struct qres_cell){.text = bytes, .size = 4 * count},
                           &fault) != QRES_OK) {
        news("%s/release: %s", host->folder, fault.reason);
        return false;
    }
    return true;
}

bool single_release_load(const struct node_host *host, int32_t *change) {
    size_t count = qres_training_coefficients(&host->file.training);
    struct qres_buffer bytes = {0};
    struct fault fault = {0};
    bool is_intact =
        checked_file_read(STATE_PATH("%s/release", host->folder), RELEASE_MAGIC,
                          &bytes, &fault) == QRES_OK &&
        bytes.size == 4 * count;

    for (size_t i = 0; is_intact && i < count; i++) {
        change[i] = (int32_t)qres_load32(bytes.data + 4 * i);
    }
    if (!is_intact) {
        news("%s/release is missing or damaged, and the privacy budget is "
             "spent; the model will lack this member's sums",
             host->folder);
    }
    qres_buffer_free(&bytes);
    return is_intact;
}

#endif
