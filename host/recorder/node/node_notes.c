/*
 * node_notes.c: what a node notices, for the log and for programs.
 *
 * Module: recorder/node.
 */
#include "hook.h"
#include "recorder_node.h"

#include <inttypes.h>

#include "certificate_file.h"
#include "link_udp.h"
#include "recorder_node_private.h"

/* Nobody can change that but by founding the swarm anew. */
static void tell_losses(struct node_host *host, uint32_t wanted) {
    if (!host->is_lossy) {
        host->is_lossy = true;
        news("warning: packet loss is higher than swarm %s was created for: "
             "model updates need %" PRIu32
             " rounds to reach all nodes but are final after %u, so global "
             "models may differ; improve the network, or create a new swarm "
             "with a higher loss rate in `qres swarm init --network`",
             host->file.name, wanted, host->policy.ripening);
    }
}

static void tell(struct node_host *host, const char *kind, const char *text) {
    news("%s", text);
    hook_pass(host->hook, kind, host->file.name, text);
}

/* Links that are gone by now have no name. */
static void tell_cure(struct node_host *host, uint64_t healer) {
    char name[32] = "a neighbour";
    char text[HOOK_TEXT_SIZE];

    if (healer != 0) {
        (void)snprintf(name, sizeof name, "node %" PRIu64, node_number(healer));
    }
    (void)snprintf(text, sizeof text,
                   "node %" PRIu64 " adopted a gene (predictor) from %s",
                   host->number, name);
    tell(host, "healed", text);
}

void node_host_note(void *context, const struct qres_notice *notice) {
    struct node_host *host = context;
    char text[HOOK_TEXT_SIZE];

    if (!fleet_note(host, notice)) {
        return;
    }
    if (notice->note == QRES_NOTE_JOINED && host->neighbours == NULL &&
        !qres_link_is_self_revoked(&host->link.session)) {
        (void)snprintf(text, sizeof text,
                       "node %" PRIu64
                       " joined swarm %s; the global model aggregates "
                       "updates from %" PRIu32 " nodes",
                       host->number, host->file.name, notice->value);
        tell(host, "joined", text);
    } else if (notice->note == QRES_NOTE_BAN) {
        host->bans++;
        node_validity_note_ban(host, notice->author);
        (void)snprintf(
            text, sizeof text,
            "node %" PRIu64
            " is banned: it signed conflicting model updates in round %" PRIu64
            "; its updates are ignored; check whether two machines use its "
            "join file",
            node_number(notice->author), notice->round);
        tell(host, "banned", text);
    } else if (notice->note == QRES_NOTE_CURED) {
        tell_cure(host, notice->author);
    } else if (notice->note == QRES_NOTE_SINGULAR && host->neighbours == NULL &&
               qres_policy_length(&host->policy) == 0) {
        model_host_tell_converged(host);
    } else if (notice->note == QRES_NOTE_ADDRESS) {
        link_udp_locate(&host->link, &notice->peer);
    } else if (notice->note == QRES_NOTE_HASTY) {
        tell_losses(host, notice->value);
    }
}
