/*
 * name_lookup.h: resolves a host name in the background.
 *
 * Module: base/os.
 */
#ifndef QRES_HOST_NAME_LOOKUP_H
#define QRES_HOST_NAME_LOOKUP_H

#include "base_os.h"

struct name_lookup;

/* Returns NULL if there is no memory or no thread for it. */
struct name_lookup *name_lookup_start(const struct net_address *address);

/* Once this returns true, the outputs are those of net_address_resolve(). */
bool name_lookup_poll(struct name_lookup *lookup, struct net_endpoints *found,
                      const char **error);

/* Does not wait for a running lookup. Accepts NULL. */
void name_lookup_release(struct name_lookup *lookup);

#endif
