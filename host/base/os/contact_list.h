/*
 * contact_list.h: the addresses at which a node first looks for its swarm.
 *
 * Module: base/os. Spec: spec/join_file.md.
 */
#ifndef QRES_HOST_CONTACT_LIST_H
#define QRES_HOST_CONTACT_LIST_H

#include "base_os.h"

enum { CONTACTS_MAX = 4 };

struct contact_list {
    struct net_address items[CONTACTS_MAX];
    unsigned count;
};

/*
 * Parses "HOST:PORT,...", which may be empty, without looking up names. Returns
 * NULL, or a static description of the problem.
 */
const char *contact_list_parse(struct contact_list *list, const char *text);

#endif
