/*
 * member_words.c: why a node has no common model, for people.
 *
 * Module: swarm/member.
 */
#include "host_member.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "fleet_view.h"
#include "join_file.h"
#include "link_udp.h"

static void name_contacts(const struct member_status *status,
                          const struct join_file *file, char *out) {
    size_t size = (size_t)snprintf(out, MEMBER_WORDS_SIZE, "no answer from");
    const char *before = " ";

    for (unsigned i = 0; i < file->contact_count + file->named.count; i++) {
        char address[NET_TEXT_SIZE];

        if ((status->own_contacts >> i & 1) == 0 && size < MEMBER_WORDS_SIZE) {
            if (i < file->contact_count) {
                link_address_write(&file->contacts[i], address);
            } else {
                net_address_format(&file->named.items[i - file->contact_count],
                                   address);
            }
            size += (size_t)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                                     "%s%s", before, address);
            before = ", ";
        }
    }
    if (size < MEMBER_WORDS_SIZE) {
        (void)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                       "; check that qresd runs there, that its UDP port is "
                       "open and that this node is not revoked");
    }
}

/* Appends the next step when too few nodes have published. */
static void add_next_step(const struct member_status *status, char *out) {
    size_t size = strlen(out);

    if (status->wanted == 0) {
        (void)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                       "; wait, or start more nodes");
        return;
    }
    (void)snprintf(out + size, MEMBER_WORDS_SIZE - size,
                   "; this node publishes after %" PRIu32 " more reading%s",
                   status->wanted, status->wanted == 1 ? "" : "s");
}

static void explain_exclusion(const struct member_status *status, char *out) {
    (void)snprintf(out, MEMBER_WORDS_SIZE,
                   "this node is %s; to rejoin, it needs a new join file from "
                   "`qres swarm replace`",
                   status->trouble == MEMBER_REVOKED
                       ? "revoked"
                       : "banned for signing conflicting model updates");
}

void member_words(const struct member_status *status,
                  const struct join_file *file, char out[MEMBER_WORDS_SIZE]) {
    int64_t clock_s = status->clock_us / 1000000;

    out[0] = '\0';
    switch (status->trouble) {
    case MEMBER_WELL:
    case MEMBER_STALLED: /* see stall_describe() */
        break;
    case MEMBER_EXPIRED:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "the certificate is expired or not yet valid; check the "
                       "clock, or renew it with `qres cert renew`");
        break;
    case MEMBER_REVOKED:
    case MEMBER_BANNED:
        explain_exclusion(status, out);
        break;
    case MEMBER_DISAGREES:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "only %u of %u publishers report the same model; if "
                       "this persists, check the links with `qres node peers`",
                       (unsigned)status->report.same,
                       (unsigned)status->report.shown);
        break;
    case MEMBER_NO_CONTACT:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "no other node is connected, and the join file lists no "
                       "other node's address; start the other nodes");
        break;
    case MEMBER_NO_ANSWER:
        name_contacts(status, file, out);
        break;
    case MEMBER_FOREIGN:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "only nodes of another swarm have connected, none of "
                       "swarm %s; check the join file and the port",
                       file->name);
        break;
    case MEMBER_CLOCK:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "the clock is %" PRId64
                       " s %s its peers; synchronise it",
                       clock_s < 0 ? -clock_s : clock_s,
                       clock_s < 0 ? "behind" : "ahead of");
        break;
    case MEMBER_FEW:
        (void)snprintf(
            out, MEMBER_WORDS_SIZE,
            "only %" PRIu32
            " of the required %d nodes have published a model update",
            status->authors, QRES_STATE_AUTHORS_MIN);
        add_next_step(status, out);
        break;
    case MEMBER_YOUNG:
        (void)snprintf(out, MEMBER_WORDS_SIZE,
                       "waiting for model updates to become final, which takes "
                       "a few rounds; no action is needed");
        break;
    case MEMBER_UNCONFIRMED:
        (void)snprintf(
            out, MEMBER_WORDS_SIZE,
            "too few nodes have confirmed the same model so far; wait a few "
            "rounds, then check the links with `qres node peers`");
        break;
    }
}

const char *member_trouble_words(unsigned trouble) {
    static const char *const words[] = {
        [MEMBER_WELL] = "",
        [MEMBER_EXPIRED] =
            "certificate expired or not yet valid; check its clock",
        [MEMBER_NO_CONTACT] =
            "knows no other node's address; start the other nodes",
        [MEMBER_NO_ANSWER] =
            "no answer from the addresses in its join file; check the network",
        [MEMBER_FOREIGN] =
            "reached only by another swarm; check its join file and port",
        [MEMBER_CLOCK] = "clock differs from its peers; synchronise it",
        [MEMBER_FEW] =
            "fewer than 5 nodes have published; wait or start more nodes",
        [MEMBER_YOUNG] = "waiting for its first global model",
        [MEMBER_UNCONFIRMED] =
            "too few nodes confirm its model; check `qres node peers` on it",
        [FLEET_UNWRITTEN] = "cannot write to its disk; check its free space",
        [MEMBER_REVOKED] = "revoked; it needs a new join file",
        [MEMBER_BANNED] = "banned; it needs a new join file",
        [MEMBER_DISAGREES] =
            "most nodes report another model; check `qres node peers` on it",
        [MEMBER_STALLED] =
            "training is stalled; `qres node status` on it gives the reason"};

    return trouble < sizeof words / sizeof words[0]
               ? words[trouble]
               : "unknown problem; run `qres node status` on that node";
}

const char *member_state_name(unsigned trouble) {
    static const char *const names[] = {[MEMBER_WELL] = "healthy",
                                        [MEMBER_EXPIRED] = "expired",
                                        [MEMBER_NO_CONTACT] = "disconnected",
                                        [MEMBER_NO_ANSWER] = "disconnected",
                                        [MEMBER_FOREIGN] = "disconnected",
                                        [MEMBER_CLOCK] = "clock_skew",
                                        [MEMBER_FEW] = "no_model",
                                        [MEMBER_YOUNG] = "no_model",
                                        [MEMBER_UNCONFIRMED] = "unconfirmed",
                                        [FLEET_UNWRITTEN] = "cannot_write",
                                        [MEMBER_REVOKED] = "revoked",
                                        [MEMBER_BANNED] = "banned",
                                        [MEMBER_DISAGREES] = "disagreeing",
                                        [MEMBER_STALLED] = "stalled"};

    QRES_ASSERT(trouble < sizeof names / sizeof names[0]);
    return names[trouble];
}
