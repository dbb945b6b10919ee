/*
 * swarm_option_table.c: the options of the commands for recorders and swarms.
 *
 * Program: qres.
 */
#include "option_table.h"

static const struct cli_option swarm_option_table[] = {
    {"state", "DIR", NULL,
     "state directory of the recorder (default: $QRES_STATE, otherwise "
     "/var/lib/qres for root and ~/.local/state/qres for other users)",
     FIELD(state),
     KNOWN_BY(BACKUP) | KNOWN_BY(RESTORE) | KNOWN_BY(CHECK) |
         KNOWN_BY(FORECAST) | KNOWN_BY(QUERY) | KNOWN_BY(NODE) |
         KNOWN_BY(CERT) | KNOWN_BY(TOKEN),
     0, OPTION_TEXT},
    {"role", "ROLE", "write=1 read=2 operate=3 full=4",
     "for create: write (add rows), read, operate (read, acknowledge and "
     "silence) or full",
     FIELD(role), KNOWN_BY(TOKEN), 0, OPTION_CHOICE},
    {"database", "NAME", NULL,
     "for create: limit the token to this database; may be repeated",
     FIELD(limits), KNOWN_BY(TOKEN), 0, OPTION_CUSTOM},
    {"stream", "NAME", NULL,
     "for create: limit the token to this stream or measurement; may be "
     "repeated. With --database, both limits apply",
     FIELD(limits), KNOWN_BY(TOKEN), 0, OPTION_CUSTOM},
    {"max-series", "N", "100000000",
     "for create with --role write: refuse new series while N of the active "
     "ones come from this token",
     FIELD(max_series), KNOWN_BY(TOKEN), 0, OPTION_COUNT},
    {"repair", NULL, NULL,
     "move damaged files to damage/files in the state directory, keep their "
     "readable rows, and rebuild derived files",
     FIELD(repair), KNOWN_BY(CHECK), 0, OPTION_FLAG},
    {"accept-loss", NULL, NULL, "repair, and let queries do without lost rows",
     FIELD(accept_loss), KNOWN_BY(CHECK), 0, OPTION_FLAG},
    {"validity", "SPAN", NULL,
     "for renew: time to add after the current expiry, or after now if that "
     "has passed, such as 365d (default: as for swarm init)",
     FIELD(validity), KNOWN_BY(CERT), 0, OPTION_TEXT},
    {"check", NULL, NULL,
     "for status: print only the state of each swarm node. Exit with status 0 "
     "if all are healthy, 1 if one is not or there is none, and 3 if a "
     "recorder cannot be reached or none is running",
     FIELD(check), KNOWN_BY(NODE), 0, OPTION_FLAG},
    {"nodes", "N", NULL,
     "number of nodes that publish model updates (required)", FIELD(nodes),
     KNOWN_BY(PRIVACY), 0, OPTION_COUNT},
    {"rounds", "R", NULL,
     "number of noised updates per node that share the budget (default: 4, "
     "or 30 with --coefficients and shared noise)",
     FIELD(releases), KNOWN_BY(PRIVACY), 0, OPTION_COUNT},
    {"epsilon", "E", NULL,
     "privacy budget for all updates of a node, at most 1000 (default: 8)",
     FIELD(epsilon), KNOWN_BY(PRIVACY), 0, OPTION_TEXT},
    {"privacy-blocks", "N", "1000",
     "make --epsilon a budget per block of time, for one release of "
     "qres.class_sums, and clip each sum to the norm of N blocks; requires "
     "--coefficients (default: per member)",
     FIELD(privacy_blocks), KNOWN_BY(PRIVACY), 0, OPTION_COUNT},
    {"delta", "D", NULL,
     "probability of exceeding the budget, at most 0.5 (default: 1e-6)",
     FIELD(delta), KNOWN_BY(PRIVACY), 0, OPTION_TEXT},
    {"bound", "C", NULL,
     "norm to which each update is clipped (default: 0.25, or 0.125 with "
     "--group; with --coefficients and shared noise, as in `qres swarm init`)",
     FIELD(bound), KNOWN_BY(PRIVACY), 0, OPTION_TEXT},
    {"group", "G", NULL,
     "plan for secure aggregation in groups of up to G nodes that share the "
     "noise, as with `qres swarm roster --epsilon`, whose default is 32 "
     "(default: each node adds the full noise)",
     FIELD(group), KNOWN_BY(PRIVACY), 0, OPTION_COUNT},
    {"masked", NULL, NULL, "share the noise in groups of the default size",
     FIELD(masked), KNOWN_BY(PRIVACY), 0, OPTION_FLAG},
    {"coefficients", "K", NULL,
     "plan for your own model with this number of coefficients, from 1 to 512 "
     "(default: the built-in model)",
     FIELD(coefficients), KNOWN_BY(PRIVACY), 0, OPTION_COUNT},
    {"bound", "B", NULL, "maximum norm of the update (default: 1)",
     FIELD(bound), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"parent", "FILE", NULL, "weights before the update (default: zeros)",
     FIELD(parent), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"round", "N", NULL,
     "round number to which the proof is bound (default: 0)", FIELD(round),
     KNOWN_BY(PROOF), 0, OPTION_NUMBER},
    {"sender", "NAME", NULL,
     "name or key of the node that makes the proof; check then rejects other "
     "senders",
     FIELD(sender), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"opening", "FILE", NULL,
     "secret file that reveals the update; make writes it and check reads it",
     FIELD(opening), KNOWN_BY(PROOF), 0, OPTION_TEXT},
    {"readings", "FILE", NULL,
     "sensor readings from which the weights are learned; requires --opening",
     FIELD(readings), KNOWN_BY(PROOF), 0, OPTION_TEXT},
};

const struct cli_option_group swarm_options = {
    swarm_option_table,
    sizeof swarm_option_table / sizeof swarm_option_table[0]};
