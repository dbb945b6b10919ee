/*
 * swarm_contacts.c: the option --contacts of the actions that write join files.
 *
 * Program: qres.
 */
#include "swarm_contacts.h"

#include <stdio.h>

#include "swarm_founding.h"

enum exit_code read_contacts(struct contact_list *contacts, const char *text) {
    const char *problem =
        contact_list_parse(contacts, text != NULL ? text : "");

    return problem == NULL
               ? EXIT_CODE_DONE
               : say_usage("swarm", "invalid --contacts value '%.200s': %s",
                           text, problem);
}

void check_contacts(const struct contact_list *contacts, uint64_t step_us) {
    bool is_remote = false;

    for (unsigned i = 0; i < contacts->count; i++) {
        const struct net_address *contact = &contacts->items[i];
        struct net_endpoint endpoint;
        const char *error = net_address_resolve_one(contact, &endpoint);

        if (error != NULL) {
            say("warning: cannot resolve contact %s: %s; recorders keep "
                "trying, and `qresd --contacts` overrides it",
                contact->host, error);
        }
        is_remote |= error != NULL || !net_endpoint_is_loopback(&endpoint);
    }
    if (is_remote && step_us < SWARM_NETWORK_STEP_MIN_US) {
        say("warning: steps of %g s are meant for one machine, because clocks "
            "must agree within %.0f ms; for several machines, create a swarm "
            "with --contacts and without --round",
            (double)step_us / 1e6, (double)step_us / 16000);
    }
}
