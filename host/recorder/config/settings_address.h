/*
 * settings_address.h: the addresses of the keys udp, http and listen.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_SETTINGS_ADDRESS_H
#define QRESD_SETTINGS_ADDRESS_H

#include "net_address.h"
#include "settings.h"

enum settings_socket { SOCKET_OF_UDP, SOCKET_OF_HTTP, SOCKET_OF_NODE };

/* Checks the syntax only. Returns false with a reason. */
bool settings_parse_address(enum settings_socket socket, const char *text,
                            struct net_address *address,
                            char reason[REASON_SIZE]);

/* Parses and resolves; a port alone is 127.0.0.1. False with a reason. */
bool settings_resolve(enum settings_socket socket, const char *text,
                      struct net_endpoint *endpoint, char reason[REASON_SIZE]);

/*
 * Resolves `http`, and fails if that endpoint requires a token that is not
 * configured. Bind this very endpoint: the next lookup may give another.
 */
bool settings_resolve_http(const struct settings *settings,
                           struct net_endpoint *endpoint,
                           char reason[REASON_SIZE]);

/* Resolves every address, so that a reload fails before anything is closed. */
bool settings_check_addresses(const struct settings *settings,
                              char reason[REASON_SIZE]);

#endif
