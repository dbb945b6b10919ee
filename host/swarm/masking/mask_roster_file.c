/*
 * mask_roster_file.c: reads a roster, and says why it does not count.
 *
 * Module: swarm/masking. Spec: spec/masking.md 2.
 */
#include "fault.h"
#include "mask_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SIZE_MOST (MASK_ROSTER_SIZE(UINT16_MAX) + MASK_ROSTER_TAIL_MAX)

/* A foreign roster is told from a damaged one: the owner does another thing. */
static int explain(int result, const struct qres_swarm_policy *policy,
                   const uint8_t *bytes, size_t size, struct fault *fault) {
    int is_roster =
        size >= MASK_ROSTER_SIZE(0) && memcmp(bytes, "QRM1", 4) == 0;

    return fault_set(
        fault, result, "%s",
        is_roster && memcmp(bytes + 8, policy->swarm, QRES_SWARM_ID_SIZE) != 0
            ? "the roster (list of participating nodes) belongs to another "
              "swarm"
        : result == QRES_E_VERSION
            ? "the roster (list of participating nodes) has a newer format, "
              "which requires a newer release of QRES"
        : result == QRES_E_CHECKSUM
            ? "the roster (list of participating nodes) is not signed by the "
              "swarm's certificate authority"
            : "corrupt, or not a roster (list of participating nodes)");
}

int mask_roster_open(struct mask_roster_file *file, const char *path,
                     const struct qres_swarm_policy *policy,
                     const struct qres_signer *signer, struct fault *fault) {
    struct mask_roster roster;
    FILE *input = fopen(path, "rbe");
    uint8_t *bytes;
    size_t size;
    int result;

    if (input == NULL) {
        return fault_system(fault, "cannot read");
    }
    bytes = malloc(SIZE_MOST + 1);
    if (bytes == NULL) {
        (void)fclose(input);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    size = fread(bytes, 1, SIZE_MOST + 1, input);
    (void)fclose(input);
    result = mask_roster_read(&roster, policy, signer, bytes, size);
    if (result != QRES_OK) {
        result = explain(result, policy, bytes, size, fault);
        free(bytes);
        return result;
    }
    mask_roster_close(file);
    file->bytes = bytes;
    file->roster = roster;
    return QRES_OK;
}

void mask_roster_close(struct mask_roster_file *file) {
    free(file->bytes);
    memset(file, 0, sizeof *file);
}
