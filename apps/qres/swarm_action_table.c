/*
 * swarm_action_table.c: the actions of qres swarm, and their options.
 *
 * Program: qres. tests/cli/test_help.py runs the examples.
 */
#include <stdio.h>

#include "option_table.h"

#define ALL_ACTIONS ((1u << ACTION_COUNT) - 1)

static const struct cli_command action_table[ACTION_COUNT] = {
    [ACTION_CREATE] =
        {"create", "DIR", "create a swarm that trains your model",
         "Writes one join file per member and a copy of the model to the new "
         "directory DIR, and prints the swarm's guarantees and traffic. A step "
         "is the weighted mean at the precision of each array's type, for up "
         "to "
         "67108864 weights. Only --bits, --coefficients, --daily-bytes and "
         "--microcontrollers give up accuracy to save traffic.",
         1, 1, "qres swarm create trial --members 4 --model initial.npz\n"},
    [ACTION_RUN] =
        {"run", "DIR|JOIN_FILE [-- COMMAND...]",
         "train a swarm, or one of its members, on this machine",
         "Starts a recorder and a copy of COMMAND for each member of the swarm "
         "in DIR, with QRES_MEMBER (from 0), QRES_MEMBERS, QRES_SWARM_URL and "
         "QRES_INITIAL (the initial weights) set. Training ends when the first "
         "copy exits. Without COMMAND, each member runs the swarm's Flower "
         "app, with $QRES_PYTHON or python3.\n"
         "With a join file, runs only that member of a swarm on several "
         "machines, and DIR is the file's directory.\n"
         "Saves DIR/model.npz, also after Ctrl-C, and renames an earlier one. "
         "The next run continues, unless you delete DIR/run. Exits with status "
         "1 if a copy fails or nothing is trained.",
         1, SIZE_MAX, "qres swarm run trial -- python train.py\n"},
    [ACTION_AVERAGE] =
        {"average", "[FILE]", "submit weights and wait for the global model",
         "Submits the weights in FILE or on standard input to a recorder, and "
         "prints the global model that includes them, one weight per line. "
         "Accepts numbers separated by commas or white space, a JSON array, "
         "the output of --json, or a .npy file. With --model, reads and writes "
         ".npz files instead. Exits with status 1 on a timeout.",
         0, 1,
         "qres swarm average trained.npz --model w0.npz --base w.npz -o w.npz\n"
         "qres swarm average weights.npy --error 0.2 > global.txt\n"},
    [ACTION_MODEL] =
        {"model", "", "print or export a global model",
         "Prints the recorder's newest global model. Exits with status 1 if "
         "there is none yet. With --model, writes it to OUT; before the first "
         "step, that is the initial model. --applied-steps or --digest selects "
         "a past model.",
         0, 0,
         "qres swarm model --model initial.npz -o model.npz\n"
         "qres swarm model --json\n"},
    [ACTION_HISTORY] = {"history", "",
                        "list the global models that a recorder keeps",
                        "These are the recent models, a selection of older "
                        "ones, and discarded ones.",
                        0, 0, "qres swarm history --state trial/run/node-01\n"},
    [ACTION_ADD] = {"add", "DIR", "add nodes to a swarm",
                    "Writes the next join file in DIR, the directory from "
                    "create or init. Running nodes accept the new node without "
                    "a restart. Exits with status 1 if the swarm cannot grow.",
                    1, 1, "qres swarm add greenhouse --nodes 2\n"},
    [ACTION_REPLACE] =
        {"replace", "FILE", "replace a node with a new device",
         "Creates a join file for a device that replaces the node with the "
         "join file FILE. authority.key must be in the same directory as FILE. "
         "With rotating aggregators, the new device inherits any seat and "
         "masked group, and "
         "FILE may have been lost.",
         1, 1, "qres swarm replace hill/node-02.join\n"},
    [ACTION_INIT] =
        {"init", "NAME",
         "create another kind of swarm, or choose every parameter",
         "Creates the directory NAME with the key of the certificate authority "
         "and one join file per node. A join file contains the node's secret "
         "key and the swarm's policy. The policy cannot be changed later; "
         "create a new swarm instead.",
         1, 1,
         "# A swarm for the recorders' built-in model\n"
         "qres swarm init greenhouse --nodes 8 --round 300 --contacts "
         "192.0.2.7:7300\n"
         "# A neighbourhood, whose nodes check each other's column temp\n"
         "qres swarm init hill --nodes 5 --neighbours temp\n"
         "# A vector swarm\n"
         "qres swarm init pumps --nodes 8 --vector 52 --contacts "
         "192.0.2.7:7300\n"
         "# A swarm that projects a large model\n"
         "qres swarm init gait --model w0.npz --coefficients 512\n"},
    [ACTION_ROSTER] =
        {"roster", "DIR", "assign nodes to groups for secure aggregation",
         "Writes DIR/masked.roster. Copy it to every node, and create it again "
         "when nodes join or leave. With --epsilon, each group shares the "
         "noise for differential privacy. A swarm from `create --masked` needs "
         "no roster.",
         1, 1, "qres swarm roster greenhouse\n"},
};

/* Rows with the same name differ only in their help and their actions. */
static const struct cli_option action_options[] = {
    {"members", "N", NULL, "number of members, from 2 to 256 (required)",
     FIELD(members), ACTION(CREATE), 0, OPTION_COUNT},
    {"members", "N", NULL,
     "with a join file: number of members in the swarm (required)",
     FIELD(members), ACTION(RUN), 0, OPTION_COUNT},
    {"model", "FILE", NULL,
     "the .npz file with the initial weights (required without --flower)",
     FIELD(model), ACTION(CREATE), 0, OPTION_TEXT},
    {"flower", "APP", NULL,
     "train the Flower app in the directory APP, which supplies the initial "
     "weights. Its strategy must be FedAvg or FedProx",
     FIELD(flower), ACTION(CREATE), 0, OPTION_TEXT},
    {"flower", "APP", NULL,
     "run the Flower app in the directory APP (default: the one given to "
     "create)",
     FIELD(flower), ACTION(RUN), 0, OPTION_TEXT},
    {"run-config", "TEXT", NULL,
     "override the Flower app's configuration, as in 'lr=0.1 name=\"a\"', or "
     "with a .toml file. Values given to create are saved in initial.npz, and "
     "apply to every run, on any machine",
     FIELD(run_config), ACTION(CREATE) | ACTION(RUN), 0, OPTION_TEXT},
    {"node-config", "TEXT", NULL,
     "add to the Flower app's node configuration, in the same form (default: "
     "partition-id is the member, from 0, and num-partitions their number)",
     FIELD(node_config), ACTION(RUN), 0, OPTION_TEXT},
    {"listen", "PORT", NULL,
     "with a join file: the recorder's UDP PORT or ADDRESS:PORT (default: "
     "7300)",
     FIELD(listen), ACTION(RUN), 0, OPTION_TEXT},
    {"http", "PORT", "65535",
     "with a join file: the recorder's HTTP port on 127.0.0.1 (default: 7380)",
     FIELD(http_port), ACTION(RUN), 0, OPTION_COUNT},
    {"replaces", "NODE", NULL,
     "with a join file from replace: the original node, from 1, whose member "
     "number it takes",
     FIELD(replaces), ACTION(RUN), 0, OPTION_COUNT},
    {"model", "FILE", NULL,
     "the .npz file with the initial weights (default: DIR/initial.npz)",
     FIELD(model), ACTION(RUN), 0, OPTION_TEXT},
    {"model", "FILE", NULL,
     "create a swarm with rotating aggregators that trains the model whose "
     "initial weights are in this .npz file",
     FIELD(model), ACTION(INIT), 0, OPTION_TEXT},
    {"model", "FILE", NULL, "the .npz file with the swarm's initial weights",
     FIELD(model), ACTION(AVERAGE) | ACTION(MODEL), 0, OPTION_TEXT},
    {"always-on", "N", NULL,
     "members 1 to N stay online, have an open UDP port and combine the "
     "changes; the others may be offline or behind NAT (default: all)",
     FIELD(always_on), ACTION(CREATE), 0, OPTION_COUNT},
    {"untrusted", NULL, NULL,
     "withstand 1, 2 or 3 malicious members, which requires 4, 7 or 10 "
     "always-on members and more traffic. All members then count equally",
     FIELD(untrusted), ACTION(CREATE), 0, OPTION_FLAG},
    {"masked", NULL, NULL,
     "use secure aggregation in fixed groups, each of which trains only while "
     "all its members do. Masks reveal the sum of the other members' changes, "
     "and only noise protects a member from what that sum shows. A change has "
     "64 bits per weight",
     FIELD(masked), ACTION(CREATE), 0, OPTION_FLAG},
    {"group", "G", NULL,
     "with --masked: minimum size of a group, from 3 to 6. Larger groups hide "
     "more, but stop more often (default: 5, or all members if there are "
     "fewer)",
     FIELD(group), ACTION(CREATE), 0, OPTION_COUNT},
    {"block-epsilon", "E", NULL,
     "train a private classifier in one step, from qres.class_sums() in "
     "Python. E, from 0.1 to 20, protects a block of time, not a member. "
     "Implies --untrusted",
     FIELD(block_epsilon), ACTION(CREATE), 0, OPTION_TEXT},
    {"privacy-blocks", "N", "1000",
     "with --block-epsilon: clip a member's sums to the norm of N blocks "
     "(default: 50)",
     FIELD(privacy_blocks), ACTION(CREATE), 0, OPTION_COUNT},
    {"bits", "N", NULL,
     "round each change to 4, 8 or 24 bits per weight, or send it in 64. "
     "Integer arrays then stay local, and more than 1048576 weights require "
     "--coefficients (default: no rounding; 4 with --coefficients; with "
     "--daily-bytes 64 if that fits, otherwise 4)",
     FIELD(bits), ACTION(CREATE), 0, OPTION_COUNT},
    {"coefficients", "K", NULL,
     "project the model to at most K values, which costs accuracy: 1 to 8192, "
     "or 1048576 (default: no projection)",
     FIELD(coefficients), ACTION(CREATE), 0, OPTION_COUNT},
    {"range", "X", NULL,
     "limit on the norm of a change, from 1 to 8000000 (default: none). In a "
     "swarm that rounds, X also limits how far a weight can move, at a "
     "resolution of about X / 10^9 (default: 1000). With --masked, X limits "
     "the change of a weight per step, at a resolution of X / 2^62, from 1e-18 "
     "to 1e18 (default: 1048576)",
     FIELD(range), ACTION(CREATE), 0, OPTION_TEXT},
    {"microcontrollers", NULL, NULL,
     "fit members with 64 KB of RAM, by using at most 512 coefficients and, "
     "by default, steps of at least 30 s",
     FIELD(microcontrollers), ACTION(CREATE), 0, OPTION_FLAG},
    {"nodes", "N", NULL,
     "number of nodes, from 1 to 1000, or from 3 to 16 with --neighbours "
     "(required). At most 256 with --model or --vector, and 64 with --forecast "
     "(default: 16)",
     FIELD(nodes), ACTION(INIT), 0, OPTION_COUNT},
    {"nodes", "N", NULL,
     "number of new nodes. After `create --masked`, they must fill at least "
     "one new group (default: 1)",
     FIELD(nodes), ACTION(ADD), 0, OPTION_COUNT},
    {"contacts", "LIST", NULL,
     "up to 4 members that the others call first, as HOST:PORT,... with names "
     "or IP addresses (default: 127.0.0.1:7300, for one machine)",
     FIELD(contacts), ACTION(CREATE), 0, OPTION_TEXT},
    {"contacts", "LIST", NULL,
     "up to 4 nodes that the others call first, as HOST:PORT,... with names or "
     "IP addresses (default with --model, --vector or --forecast: "
     "127.0.0.1:7300, for one machine)",
     FIELD(contacts), ACTION(INIT), 0, OPTION_TEXT},
    {"contacts", "LIST", NULL,
     "up to 4 nodes that the others call first, as HOST:PORT,... with names or "
     "IP addresses. They also apply to later join files",
     FIELD(contacts), ACTION(ADD) | ACTION(REPLACE), 0, OPTION_TEXT},
    {"network", "KIND", "wifi=1 radio=2 bad=3",
     "packet loss to tolerate: wifi (up to 50 %, default), radio (70 %) or bad "
     "(90 %)",
     FIELD(network), ACTION(INIT), 0, OPTION_CHOICE},
    {"round", "SECONDS", NULL,
     "length of a step, at least 0.1 (default: from 0.2, or from 10 with "
     "--contacts, depending on the model and the members)",
     FIELD(round_text), ACTION(CREATE), 0, OPTION_TEXT},
    {"early-steps", NULL, NULL,
     "begin each step as soon as the previous one is certified, so that only "
     "the link and the training time limit the traffic (default without "
     "--untrusted, --contacts, --round and --daily-bytes)",
     FIELD(early_steps), ACTION(CREATE), 0, OPTION_FLAG},
    {"no-early-steps", NULL, NULL, "begin steps only by the clock",
     FIELD(no_early_steps), ACTION(CREATE), 0, OPTION_FLAG},
    {"deadline", "SECONDS", "86400",
     "time after a model at which a step stops waiting for members that are "
     "still training (default: about 8 times the usual training time)",
     FIELD(deadline), ACTION(CREATE), 0, OPTION_COUNT},
    {"round", "SECONDS", NULL,
     "length of a round, at most 86400. The default is 5, or 3600 with "
     "--forecast or --neighbours; the latter requires whole hours. With "
     "rotating aggregators, a round is a training step of up to 365 days "
     "(default: 10, or half the number of coefficients with --masked if that "
     "is more)",
     FIELD(round_text), ACTION(INIT), 0, OPTION_TEXT},
    {"round", "SECONDS", NULL,
     "interval between secure aggregations, from 4 to 86400 (default: 86400)",
     FIELD(round_text), ACTION(ROSTER), 0, OPTION_TEXT},
    {"kinds", "LIST", NULL,
     "numbers of consecutive nodes with the same kind of sensor, such as 6,2. "
     "Nodes then evaluate only peers of their own kind, and more strictly; "
     "none disables reputation (default: nodes evaluate all peers, and "
     "tolerate weights that suit another sensor)",
     FIELD(kinds), ACTION(INIT), 0, OPTION_TEXT},
    {"neighbours", "LIST", NULL,
     "create a neighbourhood whose nodes check each other's columns, given as "
     "NAME[:STEP[@MIDDLE]],... with the resolution STEP (default: 0.1) and the "
     "centre MIDDLE of the range of values (default: 0)",
     FIELD(neighbours), ACTION(INIT), 0, OPTION_TEXT},
    {"vector", "N", NULL,
     "create a vector swarm, which averages N weights of your own model, from "
     "1 to 8192",
     FIELD(vector), ACTION(INIT), 0, OPTION_COUNT},
    {"coefficients", "K", NULL,
     "with --model: number of values that nodes exchange instead of the "
     "weights, from 1 to 8192; a smaller model has one per weight (default: "
     "512)",
     FIELD(coefficients), ACTION(INIT), 0, OPTION_COUNT},
    {"gain", "X", NULL,
     "with --model: factor applied to each projected change; lower it if "
     "training diverges (default: the number of weights divided by max(K, "
     "256), or by K with --epsilon, but at least 1)",
     FIELD(gain), ACTION(INIT), 0, OPTION_TEXT},
    {"momentum", "X", NULL,
     "share of the previous step that is added to the next, from 0 to 0.99 "
     "(default: 0.7, or 0 with --vector or --epsilon). With --vector, this and "
     "the next three options select rotating aggregators",
     FIELD(momentum), ACTION(INIT), 0, OPTION_TEXT},
    {"bits", "N", NULL,
     "bits per value of a change, from 2 to 8 (default: 4, or 8 with --vector)",
     FIELD(bits), ACTION(INIT), 0, OPTION_COUNT},
    {"faults", "F", NULL,
     "number of offline or malicious nodes to tolerate among the 3F+1 "
     "aggregators of a step, from 1 to 10 (default: 3, or less with fewer than "
     "10 nodes)",
     FIELD(faults), ACTION(INIT), 0, OPTION_COUNT},
    {"masked", NULL, NULL,
     "share updates only through secure aggregation with transition proofs, "
     "and write the roster. --epsilon implies it, and --audit, --delta, "
     "--releases, --bound, --days and --group require it. For more than 512 "
     "values, or for nodes behind NAT, use `qres swarm create --masked`",
     FIELD(masked), ACTION(INIT), 0, OPTION_FLAG},
    {"forecast", NULL, NULL,
     "create a vector swarm whose recorders share the weights for `qres "
     "forecast`",
     FIELD(forecast), ACTION(INIT), 0, OPTION_FLAG},
    {"norm", "X", NULL,
     "with --vector: reject weights whose Euclidean norm exceeds X, from 0.001 "
     "to 32767 (default: 1000). With rotating aggregators, X limits the change "
     "per step",
     FIELD(norm), ACTION(INIT), 0, OPTION_TEXT},
    {"aggregation", "RULE", "clipped=2 trimmed=1 mean=3",
     "how updates are combined: clipped (mean of clipped offsets around the "
     "median; default with --model and --vector), trimmed (trimmed mean; "
     "default otherwise) or mean (not robust)",
     FIELD(aggregation), ACTION(INIT), 0, OPTION_CHOICE},
    {"no-freshness", NULL, NULL,
     "give old updates the same weight as new ones, as the trimmed mean always "
     "does",
     FIELD(no_freshness), ACTION(INIT), 0, OPTION_FLAG},
    {"short-storms", NULL, NULL,
     "let nodes in a storm (a period of high error) publish shorter, less "
     "precise updates in Q8.8",
     FIELD(short_storms), ACTION(INIT), 0, OPTION_FLAG},
    {"publishers", "N|all", NULL,
     "expected number of nodes that publish an update per round, from 1 to 64, "
     "or all in a swarm of up to 128 nodes (default: 16)",
     FIELD(publishers), ACTION(INIT), 0, OPTION_TEXT},
    {"daily-bytes", "SIZE", NULL,
     "budget for what a member sends per day, as in 1M, met by longer steps "
     "and then, without --masked, by 4 bits and fewer coefficients. A member "
     "that reaches it stops repeating "
     "large datagrams, but still sends each change",
     FIELD(daily_bytes), ACTION(CREATE), 0, OPTION_TEXT},
    {"daily-bytes", "SIZE", NULL,
     "choose the round length and the publishers so that each node sends at "
     "most SIZE bytes on a calm day, as in 8000 or 1M. Tolerates 5 % packet "
     "loss unless --network is given. With rotating aggregators, which "
     "--vector uses if necessary, SIZE limits the mean per day",
     FIELD(daily_bytes), ACTION(INIT), 0, OPTION_TEXT},
    {"url", "URL", NULL,
     "HTTP address of the recorder (default: $QRES_SWARM_URL, otherwise "
     "http://localhost:7380)",
     FIELD(url), ACTION(AVERAGE) | ACTION(MODEL) | ACTION(HISTORY), 0,
     OPTION_TEXT},
    {"token-file", "FILE", NULL, "file with the recorder's HTTP token",
     FIELD(token_file), ACTION(AVERAGE) | ACTION(MODEL) | ACTION(HISTORY), 0,
     OPTION_TEXT},
    {"base", "FILE", NULL,
     "with --model: the global model from which this training step started "
     "(required)",
     FIELD(base), ACTION(AVERAGE), 0, OPTION_TEXT},
    {"output", "OUT", NULL,
     "file for the trained model (default: DIR/model.npz)", FIELD(output),
     ACTION(RUN), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "with --model: write the global model to this .npz file, which may be the "
     "--base file (required)",
     FIELD(output), ACTION(AVERAGE), 'o', OPTION_TEXT},
    {"output", "OUT", NULL,
     "with --model: write the global model to this .npz file (required)",
     FIELD(output), ACTION(MODEL), 'o', OPTION_TEXT},
    {"timeout", "SECONDS", NULL,
     "time to wait for the global model (default: eight training steps, and at "
     "least 60, extended while other members train)",
     FIELD(timeout), ACTION(AVERAGE), 0, OPTION_TEXT},
    {"timeout", "SECONDS", NULL,
     "with --model: time to wait for the recorder to catch up (default: 60)",
     FIELD(timeout), ACTION(MODEL), 0, OPTION_TEXT},
    {"error", "X", NULL,
     "the error of your model, from which the swarm detects convergence",
     FIELD(error), ACTION(AVERAGE), 0, OPTION_TEXT},
    {"loss", "X", NULL,
     "your training loss, which the global model reports as a mean or median "
     "(default: --error)",
     FIELD(loss), ACTION(AVERAGE), 0, OPTION_TEXT},
    {"examples", "N", NULL,
     "your number of training examples, which is your weight if the members "
     "trust each other",
     FIELD(examples), ACTION(AVERAGE), 0, OPTION_COUNT},
    {"metric", "NAME=VALUE", NULL,
     "named number to combine like the loss, such as accuracy=0.93; "
     "may be repeated",
     FIELD(metrics), ACTION(AVERAGE), 0, OPTION_CUSTOM},
    {"abstain", NULL, NULL,
     "submit no weights: count for the quorum but not for the mean, and wait "
     "for the global model",
     FIELD(abstain), ACTION(AVERAGE), 0, OPTION_FLAG},
    {"applied-steps", "N", NULL,
     "select the model after N training steps, as run and history count them "
     "(default: the newest)",
     FIELD(applied_steps), ACTION(MODEL), 0, OPTION_TEXT},
    {"digest", "HEX", NULL,
     "select the model whose digest starts with HEX, even a discarded one",
     FIELD(digest), ACTION(MODEL), 0, OPTION_TEXT},
    {"state", "DIR", NULL,
     "read this state directory instead of contacting its recorder, which may "
     "be stopped",
     FIELD(state), ACTION(MODEL) | ACTION(HISTORY), 0, OPTION_TEXT},
    {"join", "FILE", NULL,
     "with --state of release 0.5: any join file of the swarm (default: one in "
     "DIR or in the current directory)",
     FIELD(join_file), ACTION(MODEL) | ACTION(HISTORY), 0, OPTION_TEXT},
    {"local", NULL, NULL, "print this node's reputation-weighted view instead",
     FIELD(local), ACTION(MODEL), 0, OPTION_FLAG},
    {"audit", "PERCENT", NULL,
     "require norm proofs only for this share of the models, selected at "
     "random after aggregation; 25 is typical (default: every model includes a "
     "proof)",
     FIELD(audit), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_COUNT},
    {"validity", "SPAN", NULL,
     "validity of the certificates, such as 365d or 12h, rounded up to 64 "
     "rounds (default: 20 years)",
     FIELD(validity), ACTION(INIT), 0, OPTION_TEXT},
    {"validity", "SPAN", NULL,
     "validity of the certificates, such as 365d or 12h, rounded up to 64 "
     "rounds (default: 20 years, or the value given to init)",
     FIELD(validity), ACTION(ADD) | ACTION(REPLACE), 0, OPTION_TEXT},
    {"like", "NUMBER", NULL,
     "give the new nodes the sensor kind of this node (default: the most "
     "common kind)",
     FIELD(like), ACTION(ADD), 0, OPTION_COUNT},
    {"force", NULL, NULL,
     "if the node was replaced before, replace its successor", FIELD(force),
     ACTION(REPLACE), 0, OPTION_FLAG},
    {"force", NULL, NULL, "overwrite OUT", FIELD(force),
     ACTION(RUN) | ACTION(AVERAGE) | ACTION(MODEL), 0, OPTION_FLAG},
    {"epsilon", "E|off", NULL,
     "make each group share the noise for this privacy budget, at most 20. "
     "Later rosters keep it, and the next six options, until you change them "
     "(default: off)",
     FIELD(epsilon), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_TEXT},
    {"privacy-blocks", "N", "1000",
     "make --epsilon a budget per block of time, for one release of "
     "qres.class_sums, and clip each sum to the norm of N blocks (default: per "
     "member)",
     FIELD(privacy_blocks), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_COUNT},
    {"delta", "D", NULL,
     "probability of exceeding the budget, from 1e-9 to 0.5 (default: 1e-6)",
     FIELD(delta), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_TEXT},
    {"releases", "N", NULL,
     "number of sums that share the budget, at most 1000 (default: 4, or 30 "
     "for your own model)",
     FIELD(releases), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_COUNT},
    {"bound", "C", NULL,
     "maximum distance of a node's weights from the global model, before noise "
     "(default: 0.125); for your own model, the norm to which each change is "
     "clipped (default: 0.5, or less with noise)",
     FIELD(bound), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_TEXT},
    {"days", "N", NULL,
     "days from one sum with shared noise to the next (default: 91)",
     FIELD(days), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_TEXT},
    {"group", "G", NULL,
     "maximum size of a group, from 9 to 32 (default: 32 with shared noise, "
     "otherwise 17)",
     FIELD(group), ACTION(INIT) | ACTION(ROSTER), 0, OPTION_COUNT},
    {"json", NULL, NULL, "print all fields as JSON", FIELD(json),
     ACTION(AVERAGE) | ACTION(MODEL) | ACTION(HISTORY), 0, OPTION_FLAG},
    {"quiet", NULL, NULL,
     "suppress status messages and reports, but not errors", FIELD(quiet),
     ALL_ACTIONS, 'q', OPTION_FLAG},
    {"help", NULL, NULL, "show this help", FIELD(help), ALL_ACTIONS, 'h',
     OPTION_FLAG},
};

static bool store_metric(void *target, const struct cli_option *option,
                         const char *value, char message[CLI_MESSAGE_SIZE]) {
    struct options *options = target;

    if (options->metric_count == QRES_METRICS_MAX) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "too many --%s options; use at most %d", option->name,
                       QRES_METRICS_MAX);
        return false;
    }
    options->metrics[options->metric_count++] = value;
    return true;
}

const struct cli_program swarm_program = {
    .store = store_metric,
    .name = "qres swarm",
    .commands = action_table,
    .command_count = ACTION_COUNT,
    .options = action_options,
    .option_count = sizeof action_options / sizeof action_options[0],
};
