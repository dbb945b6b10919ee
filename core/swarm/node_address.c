/*
 * node_address.c: one's own address, and which others mean something to whom.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 8.1.
 */
#include "node.h"

#define INTERFACE      2 /* bytes 2 and 3 of a link-local address */
#define INTERFACE_SIZE 2

int qres_address_is_set(const struct qres_address *address) {
    static const struct qres_address none;

    return memcmp(address, &none, sizeof none) != 0;
}

/* fe80::/10 holds on one network link alone. */
static int is_link_local(const struct qres_address *address) {
    return address->bytes[0] == 0xfe && (address->bytes[1] & 0xc0) == 0x80;
}

int qres_address_reaches(const struct qres_address *address,
                         const struct qres_address *peer) {
    return !is_link_local(address) ||
           (is_link_local(peer) &&
            memcmp(address->bytes + INTERFACE, peer->bytes + INTERFACE,
                   INTERFACE_SIZE) == 0);
}

void qres_address_put(struct qres_writer *out,
                      const struct qres_address *address) {
    struct qres_address told = *address;

    if (is_link_local(address)) { /* interfaces have other numbers there */
        memset(told.bytes + INTERFACE, 0, INTERFACE_SIZE);
    }
    qres_writer_bytes(out, &told, sizeof told);
}

int qres_address_take(struct qres_reader *in, const struct qres_address *from,
                      struct qres_address *address) {
    const uint8_t *bytes = qres_reader_bytes(in, QRES_ADDRESS_SIZE);

    if (bytes == NULL) {
        return 0;
    }
    memcpy(address, bytes, sizeof *address);
    if (is_link_local(address)) {
        memcpy(address->bytes + INTERFACE, from->bytes + INTERFACE,
               INTERFACE_SIZE);
    }
    /* Zeros are from a peer that does not know its own address yet. */
    return qres_address_is_set(address) && qres_address_reaches(address, from);
}

const struct qres_address *qres_address_own(const struct step *step) {
    const struct qres_address *own = &step->parts->config->address;

    return qres_address_is_set(own) ? own : &step->node->address;
}

int qres_address_is_sought(const struct step *step) {
    return !qres_address_is_set(&step->parts->config->address);
}

/*
 * What most peers say (Boyer and Moore's vote): a liar can't turn it over, and
 * a new address wins after a while.
 */
void qres_address_learn(struct step *step, const struct qres_address *told) {
    struct qres_node *node = step->node;

    if (!qres_address_is_sought(step)) {
        return;
    }
    if (memcmp(&node->address, told, sizeof *told) == 0) {
        node->votes = (uint8_t)(node->votes + (node->votes < QRES_ACTIVE_MAX));
    } else if (node->votes != 0) {
        node->votes--;
    } else {
        node->address = *told;
        node->votes = 1;
        qres_node_notice(step, QRES_NOTE_ADDRESS)->peer = *told;
    }
}
