/*
 * earlier_protection.c: keeps a node from silently ending its noise or masks.
 *
 * Module: recorder/node.
 *
 * The files `budget` and `masked` in a node's directory show what it has used.
 * The check reads only files, so it can precede a start or a reload.
 */
#include "recorder_node_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mask_storage.h"
#include "qres/crypto.h"
#include "settings.h"

/* A preset does not count, because its user has not named the protection. */
bool protection_is_named(const struct settings *settings, const char *key) {
    const struct setting_origin *origin = settings_origin(settings, key);

    return origin != NULL && origin->preset == NULL;
}

bool protection_has_masked_rounds(const struct settings *settings,
                                  const struct join_file *file,
                                  const struct qres_swarm_policy *policy) {
    return file->training.is_masked ||
           (policy->reserved & QRES_POLICY_TRANSITIONS) != 0 ||
           (settings->masked && file->column_count == 0);
}

/* A node without a valid roster publishes nothing, and reports that itself. */
static bool has_roster_without_noise(const char *join_path,
                                     const struct qres_swarm_policy *policy) {
    const struct qres_signer verifier = node_keys_signer(NULL);
    struct mask_roster_file file = {.bytes = NULL};
    struct fault fault = {0};
    char *path = masked_roster_path(join_path);
    bool lacks_noise =
        path != NULL &&
        mask_roster_open(&file, path, policy, &verifier, &fault) == QRES_OK &&
        !noise_is_shared(&file.roster.rules.noise);

    mask_roster_close(&file);
    free(path);
    return lacks_noise;
}

static bool has_node_file(const char *state, const char *directory,
                          const char *name) {
    char path[4096];

    (void)snprintf(path, sizeof path, "%s/swarm/%s/%s", state, directory, name);
    return access(path, F_OK) == 0;
}

/* Returns what the node would lose and the remedy, or NULL. */
static const char *
find_lost_protection(const struct settings *settings, const char *state,
                     const char *join_path, const struct join_file *file,
                     const struct qres_swarm_policy *policy) {
    bool is_masked = protection_has_masked_rounds(settings, file, policy);
    char directory[MEMBER_DIRECTORY_SIZE];

    member_directory_name(policy, file->certificate.serial, directory);
    if (!is_masked && !protection_is_named(settings, "masked") &&
        has_node_file(state, directory, "masked")) {
        return "has used secure aggregation, and would now publish its own "
               "model; restore `masked = yes` (--masked yes), or end that with "
               "`masked = no` (--masked no) and a roster without this node";
    }
    if (settings->privacy.epsilon > 0 || file->privacy.blocks != 0 ||
        protection_is_named(settings, "privacy") ||
        !has_node_file(state, directory, "budget")) {
        return NULL;
    }
    if (!is_masked) {
        return "has used differential privacy, and would now publish its "
               "weights without noise; restore `privacy = EPSILON` (--privacy "
               "EPSILON), or end that with `privacy = off` (--privacy off)";
    }
    return has_roster_without_noise(join_path, policy) ? PROTECTION_NO_NOISE
                                                       : NULL;
}

bool membership_check_protection(const struct settings *settings,
                                 const char *state, char *reason, size_t size) {
    const char *loss = NULL;

    for (size_t i = 0; i < settings->join_count && loss == NULL; i++) {
        struct qres_swarm_policy policy;
        struct join_file file;

        /* The start reports a join file that cannot be read. */
        if (join_file_read_watched(&file, &policy, settings->joins[i]) ==
            QRES_OK) {
            loss = find_lost_protection(settings, state, settings->joins[i],
                                        &file, &policy);
        }
        if (loss != NULL) {
            (void)snprintf(reason, size, "node %" PRIu64 " of swarm %s %s",
                           node_number(file.certificate.serial), file.name,
                           loss);
        }
        qres_wipe(file.secret, sizeof file.secret);
    }
    return loss == NULL;
}
