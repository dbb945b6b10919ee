/*
 * forward_files.h: the files in STATE/forward, and the default site.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 4 and 5.
 */
#ifndef QRES_FORWARD_FILES_H
#define QRES_FORWARD_FILES_H

#include "forward_rows.h"
#include "state_file.h"

/* STATE/forward/TARGET/NAME, valid as the result of STATE_PATH(). */
#define FORWARD_PATH(state, url, name)                                         \
    STATE_PATH("%s/forward/%016llx/%s", state, forward_url_hash(url), name)
unsigned long long forward_url_hash(const char *url);

/* A random number other than 0. Returns 0 or QRES_E_IO. */
int forward_random(uint64_t *number, struct fault *fault);
/*
 * The host name with a random suffix, which is chosen once and stored, because
 * gateways that were installed alike often share their host name.
 */
int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault);

#endif
