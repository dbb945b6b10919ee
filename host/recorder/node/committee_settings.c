/*
 * committee_settings.c: refuses settings that a committee swarm cannot honour.
 *
 * Module: recorder/node.
 */
#include "hook.h"
#include "recorder_node.h"
#include "settings.h"

#include "recorder_node_private.h"

bool committee_settings_check(const struct node_host *host,
                              const struct settings *settings) {
    const char *name = host->file.name;
    bool has_groups = qres_training_has_groups(&host->file.training);

    if (settings->masked && !host->file.training.is_masked && !has_groups) {
        news(
            "masked: swarm %s was created without secure aggregation; create "
            "it with `qres swarm create --masked`, or set `masked = no`, which "
            "also overrides a preset",
            name);
    } else if (settings->proofs_always && has_groups &&
               settings_origin(settings, "proofs-always")->preset == NULL) {
        news("proofs-always: the masked groups of swarm %s have no proofs; "
             "remove the setting",
             name);
    } else if (host->file.privacy.blocks != 0 &&
               settings->privacy.epsilon > 0 &&
               settings->privacy.blocks != host->file.privacy.blocks) {
        news("privacy: the join file of swarm %s sets a budget per block, "
             "which may exceed this one; remove `privacy`, or set "
             "`privacy-blocks` to %u to make it a limit per block",
             name, (unsigned)host->file.privacy.blocks);
    } else if (settings->first_estimate != NULL) {
        news("first-estimate: swarm %s is a committee swarm, whose members "
             "fetch the certified model when they join; remove the setting",
             name);
    } else if (settings->record_events != NULL) {
        news("record-events: swarm %s is a committee swarm, and event logs "
             "cover only gossip swarms; remove the setting",
             name);
    } else {
        return true;
    }
    return false;
}
