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
         KNOWN_BY(FORECAST) | KNOWN_BY(QUERY) | KNOWN_BY(NODE) | KNOWN_BY(CERT),
     0, OPTION_TEXT},
    {"repair", NULL, NULL,
     "move damaged files to damage/files in the state directory, keep their "
     "readable rows, and rebuild derived files",
     FIELD(repair), KNOWN_BY(CHECK), 0, OPTION_FLAG},
    {"accept-loss", NULL, NULL, "stop reporting missing files and lost rows",
     FIELD(accept_loss), KNOWN_BY(CHECK), 0, OPTION_FLAG},
    {"members", "N", NULL,
     "for create: number of members, from 2 to 256 (required)", FIELD(members),
     KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"always-on", "N", NULL,
     "for create: members 1 to N stay online, have an open UDP port and "
     "combine the changes; the others may be offline or behind NAT (default: "
     "all)",
     FIELD(always_on), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"untrusted", NULL, NULL,
     "for create: withstand 1, 2 or 3 malicious members, which requires 4, 7 "
     "or 10 always-on members and more traffic. All members then count equally",
     FIELD(untrusted), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"range", "X", NULL,
     "for create: how far training can move a weight, from 1 to 8000000. "
     "Weights have a resolution of about a billionth of X (default: 1000)",
     FIELD(range), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"microcontrollers", NULL, NULL,
     "for create: fit members with 64 KB of RAM, by using at most 512 "
     "coefficients and steps of at least 30 s",
     FIELD(microcontrollers), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"nodes", "N", NULL,
     "for init: number of nodes, from 1 to 1000, or from 3 to 16 with "
     "--neighbours (required). At most 256 with --model or --vector, and 64 "
     "with --forecast (default: 16). For add: number of new nodes (default: 1)",
     FIELD(nodes), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"contacts", "LIST", NULL,
     "up to 4 nodes that the others call first, as HOST:PORT,... with names or "
     "IP addresses. For add and replace, they also apply to later join files "
     "(default for create, and for init with --model, --vector or --forecast: "
     "127.0.0.1:7300, for one machine)",
     FIELD(contacts), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"network", "KIND", "wifi=1 radio=2 bad=3",
     "for init: packet loss to tolerate: wifi (up to 50 %, default), radio (70 "
     "%) or bad (90 %)",
     FIELD(network), KNOWN_BY(SWARM), 0, OPTION_CHOICE},
    {"round", "SECONDS", NULL,
     "for create: length of a step, at least 0.1 (default: from 0.2, or from "
     "10 with --contacts, depending on the model and the members). Otherwise "
     "the "
     "length of a round, at most 86400. For init, the default is 5, or 3600 "
     "with --forecast or --neighbours; the latter requires whole hours. With "
     "rotating aggregators, a round is a training step of up to 365 days "
     "(default: 10, or half the number of coefficients with --masked if that "
     "is more). For roster, it is the interval between secure "
     "aggregations, at least 4 (default: 86400)",
     FIELD(round_text), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"kinds", "LIST", NULL,
     "for init: numbers of consecutive nodes with the same kind of sensor, "
     "such as 6,2. Nodes then evaluate only peers of their own kind, and more "
     "strictly; none disables reputation (default: nodes evaluate all peers, "
     "and tolerate weights that suit another sensor)",
     FIELD(kinds), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"neighbours", "LIST", NULL,
     "for init: create a neighbourhood whose nodes check each other's columns, "
     "given as NAME[:STEP[@MIDDLE]],... with the resolution STEP (default: "
     "0.1) and the centre MIDDLE of the range of values (default: 0)",
     FIELD(neighbours), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"vector", "N", NULL,
     "for init: create a vector swarm, which averages N weights of your own "
     "model, from 1 to 8192",
     FIELD(vector), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"model", "FILE", NULL,
     "for create: .npz file with the initial weights (required); "
     "for init: create a swarm with rotating aggregators that trains the model "
     "whose initial weights are in this .npz file; for average and model: the "
     "same file; for run: the same (default: FOLDER/initial.npz)",
     FIELD(model), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"coefficients", "K", NULL,
     "for init with --model: number of values that nodes exchange instead of "
     "the weights, from 1 to 8192; a smaller model has one per weight "
     "(default: 512)",
     FIELD(coefficients), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"gain", "X", NULL,
     "for init with --model: factor applied to each projected change; lower it "
     "if training diverges (default: the number of weights divided by max(K, "
     "256), or by K with --epsilon, but at least 1)",
     FIELD(gain), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"momentum", "X", NULL,
     "for init: share of the previous step that is added to the next, from 0 "
     "to 0.99 (default: 0.7, or 0 with --vector or --epsilon). With --vector, "
     "this and the next three options select rotating aggregators",
     FIELD(momentum), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"bits", "N", NULL,
     "for init: bits per value of a change, from 2 to 8 (default: 4, or 8 with "
     "--vector)",
     FIELD(bits), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"faults", "F", NULL,
     "for init: number of offline or malicious nodes to tolerate among the "
     "3F+1 aggregators of a step, from 1 to 10 (default: 3, or less with fewer "
     "than 10 nodes)",
     FIELD(faults), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"masked", NULL, NULL,
     "for init: share updates only through secure aggregation with transition "
     "proofs, and write the roster. The options of roster then apply to "
     "init, except --round; --epsilon implies --masked",
     FIELD(masked), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"forecast", NULL, NULL,
     "for init: create a vector swarm whose recorders share the weights for "
     "`qres forecast`",
     FIELD(forecast), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"norm", "X", NULL,
     "for init with --vector: reject weights whose Euclidean norm exceeds X, "
     "from 0.001 to 32767 (default: 1000). With rotating aggregators, X limits "
     "the change per step",
     FIELD(norm), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"aggregation", "RULE", "clipped=2 trimmed=1 mean=3",
     "for init: how updates are combined: clipped (mean of clipped offsets "
     "around the median; default with --model and --vector), trimmed (trimmed "
     "mean; default otherwise) or mean (not robust)",
     FIELD(aggregation), KNOWN_BY(SWARM), 0, OPTION_CHOICE},
    {"no-freshness", NULL, NULL,
     "for init: give old updates the same weight as new ones, as the trimmed "
     "mean always does",
     FIELD(no_freshness), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"short-storms", NULL, NULL,
     "for init: let nodes in a storm (a period of high error) publish shorter, "
     "less precise updates in Q8.8",
     FIELD(short_storms), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"publishers", "N|all", NULL,
     "for init: expected number of nodes that publish an update per round, "
     "from 1 to 64, or all in a swarm of up to 128 nodes (default: 16)",
     FIELD(publishers), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"daily-bytes", "SIZE", NULL,
     "for create: limit what a member sends per day, by longer steps and then "
     "fewer coefficients. "
     "For init: choose the round length and the publishers so that each node "
     "sends at most SIZE bytes on a calm day, as in 8000 or 1M. Tolerates 5 % "
     "packet loss unless --network is given. With rotating aggregators, which "
     "--vector uses if necessary, SIZE limits the mean per day",
     FIELD(daily_bytes), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"url", "URL", NULL,
     "for average, model and history: HTTP address of the recorder (default: "
     "$QRES_SWARM_URL, otherwise http://localhost:7380)",
     FIELD(url), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"token-file", "FILE", NULL,
     "for average, model and history: file with the recorder's HTTP token",
     FIELD(token_file), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"base", "FILE", NULL,
     "for average with --model: the global model from which this training step "
     "started (required)",
     FIELD(base), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"output", "OUT", NULL,
     "for average and model with --model: write the global model to this .npz "
     "file, which may be the --base file (required); for run: the file for the "
     "trained model (default: FOLDER/model.npz)",
     FIELD(output), KNOWN_BY(SWARM), 'o', OPTION_TEXT},
    {"timeout", "SECONDS", NULL,
     "for average: time to wait for the global model (default: eight training "
     "steps, and at least 60, extended while other members train); for model "
     "with --model: time to wait for the "
     "recorder to catch up (default: 60)",
     FIELD(timeout), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"error", "X", NULL,
     "for average: the error of your model, from which the swarm detects "
     "convergence",
     FIELD(error), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"loss", "X", NULL,
     "for average: your training loss, which the global model reports as a "
     "mean or median (default: --error)",
     FIELD(loss), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"examples", "N", NULL,
     "for average: your number of training examples, which is your weight if "
     "the members trust each other",
     FIELD(examples), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"applied-steps", "N", NULL,
     "for model: select the model after N training steps, as run and history "
     "count them (default: the newest)",
     FIELD(applied_steps), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"digest", "HEX", NULL,
     "for model: select the model whose digest starts with HEX, even a "
     "discarded one",
     FIELD(digest), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"state", "DIR", NULL,
     "for model and history: read this state directory instead of contacting "
     "its recorder, which may be stopped",
     FIELD(state), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"join", "FILE", NULL,
     "with --state of release 0.5: any join file of the swarm (default: one in "
     "DIR or in the current directory)",
     FIELD(join_file), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"local", NULL, NULL,
     "for model: print this node's reputation-weighted view instead",
     FIELD(local), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"audit", "PERCENT", NULL,
     "for roster: require norm proofs only for this share of the models, "
     "selected at random after aggregation; 25 is typical (default: every "
     "model includes a proof)",
     FIELD(audit), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"validity", "SPAN", NULL,
     "for init, add and replace: validity of the certificates, such as 365d or "
     "12h, rounded up to 64 rounds (default: 20 years, or the value given to "
     "init)",
     FIELD(validity), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"like", "NUMBER", NULL,
     "for add: give the new nodes the sensor kind of this node (default: the "
     "most common kind)",
     FIELD(like), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"force", NULL, NULL,
     "for replace: if the node was replaced before, replace its successor; for "
     "run, average and model: overwrite OUT",
     FIELD(force), KNOWN_BY(SWARM), 0, OPTION_FLAG},
    {"validity", "SPAN", NULL,
     "for renew: time to add after the current expiry, or after now if that "
     "has passed, such as 365d (default: as for swarm init)",
     FIELD(validity), KNOWN_BY(CERT), 0, OPTION_TEXT},
    {"check", NULL, NULL,
     "for status: print only the state of each swarm node. Exit with status 0 "
     "if all are healthy, 1 if one is not or there is none, and 3 if a "
     "recorder cannot be reached or none is running",
     FIELD(check), KNOWN_BY(NODE), 0, OPTION_FLAG},
    {"epsilon", "E|off", NULL,
     "for roster: make each group share the noise for this privacy budget, at "
     "most 20. Later rosters keep it, and the next five options, until you "
     "change them (default: off)",
     FIELD(epsilon), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"delta", "D", NULL,
     "for roster: probability of exceeding the budget, from 1e-9 to 0.5 "
     "(default: 1e-6)",
     FIELD(delta), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"releases", "N", NULL,
     "for roster: number of sums that share the budget, at most 1000 (default: "
     "4, or 30 for your own model)",
     FIELD(releases), KNOWN_BY(SWARM), 0, OPTION_COUNT},
    {"bound", "C", NULL,
     "for roster: maximum distance of a node's weights from the global model, "
     "before noise (default: 0.125); for your own model, the norm to which "
     "each change is clipped (default: 0.5, or less with noise)",
     FIELD(bound), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"days", "N", NULL,
     "for roster: days from one sum with shared noise to the next (default: "
     "91)",
     FIELD(days), KNOWN_BY(SWARM), 0, OPTION_TEXT},
    {"group", "G", NULL,
     "for roster: maximum size of a group, from 9 to 32 (default: 32 with "
     "shared noise, otherwise 17)",
     FIELD(group), KNOWN_BY(SWARM), 0, OPTION_COUNT},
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
