/*
 * node_words.c: how a recorder is doing, for people.
 *
 * Program: qres.
 */
#include "node_words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "swarm_privacy.h"

/* ---- streams ------------------------------------------------------------- */

/* ", 3 rows rejected", unless the count is 0. */
static void print_count(const char *stream, const char *key, const char *noun,
                        const char *rest) {
    long long count = json_number(stream, key);

    if (count != 0) {
        (void)printf(", %lld %s%s%s", count, noun, count == 1 ? "" : "s", rest);
    }
}

/* The characters of a JSON string in UTF-8, to align names such as Küche. */
static int count_characters(const char *string) {
    int count = 0;

    for (const char *at = string + 1; *at != '"' && *at != '\0'; at++) {
        count += ((unsigned char)*at & 0xc0) != 0x80;
    }
    return count;
}

static void print_uplink_timing(const char *device) {
    const char *doubt = json_member(device, "last_doubtful");
    const char *unverified = json_member(device, "schema_unverified");

    if (json_number(device, "period_changes") != 0) {
        (void)printf(", period changed to %g s",
                     (double)json_number(device, "period_ms") / 1000);
    }
    print_count(device, "rows_doubtful", "row", " with a doubtful time");
    if (doubt != NULL && *doubt == '{') {
        (void)printf(" (the latest by up to %lld s)",
                     (long long)json_number(doubt, "uncertainty_s"));
    }
    if (unverified != NULL && *unverified == 't') {
        (void)printf(", schema unverified");
    }
}

static void print_uplink_device(const char *device) {
    long long rows = json_number(device, "rows_received");

    (void)printf("  device ");
    json_print(json_member(device, "name"), stdout);
    (void)printf(": %lld row%s received, %lld repaired, %lld lost", rows,
                 rows == 1 ? "" : "s", json_number(device, "rows_repaired"),
                 json_number(device, "rows_lost"));
    print_count(device, "rows_dropped", "row", " dropped by the sensor");
    print_count(device, "frames", "frame", "");
    print_count(device, "frames_duplicate", "duplicate", "");
    print_count(device, "frames_discarded", "frame", " discarded");
    print_count(device, "frames_held", "frame", " held");
    print_count(device, "frames_waiting", "frame", " waiting");
    if (json_number(device, "frames_waiting") != 0) {
        (void)printf(" for the schema with check byte 0x%02llx",
                     (unsigned long long)json_number(device, "waiting_check"));
    }
    print_count(device, "boots", "boot", "");
    print_uplink_timing(device);
    (void)printf(", last frame ");
    json_print(json_member(device, "last_frame"), stdout);
    (void)putchar('\n');
}

static void print_uplinks(const char *uplinks) {
    const char *devices =
        uplinks != NULL ? json_member(uplinks, "devices") : NULL;

    for (const char *device = devices != NULL ? json_next(devices, NULL) : NULL;
         device != NULL; device = json_next(devices, device)) {
        print_uplink_device(device);
    }
}

static void print_predictors(const char *list, bool can_train) {
    for (const char *each = list != NULL ? json_next(list, NULL) : NULL;
         each != NULL; each = json_next(list, each)) {
        (void)printf("  column ");
        json_print(json_member(each, "column"), stdout);
        (void)printf(": ");
        json_print(json_member(each, "regime"), stdout);
        (void)printf(", ");
        json_print(json_member(each, "kind"), stdout);
        (void)putchar(' ');
        if (json_is(json_member(each, "file"), "null")) {
            (void)printf("predictor");
        } else {
            json_print(json_member(each, "file"), stdout);
        }
        (void)printf(
            "%s%s\n",
            can_train && json_is(json_member(each, "trains_node"), "true")
                ? ", trains the node"
                : "",
            json_number(each, "samples") == 0 ? ", no samples yet" : "");
    }
}

static void print_stream(const char *stream, bool can_train) {
    const char *events = json_member(stream, "events");
    const char *name = json_member(stream, "name");
    int width = count_characters(name);
    long long columns = json_number(stream, "columns");
    long long series = json_number(stream, "series");
    long long stuck = json_number(stream, "series_stuck");
    long long rows = json_number(stream, "rows_safe");

    json_print(name, stdout);
    (void)printf("%*s ", width < 12 ? 12 - width : 0, "");
    if (series != 0) {
        (void)printf("%lld series", series);
        print_count(stream, "devices", "device", "");
        (void)printf(", ");
    } else if (rows == 0 && json_number(stream, "rows_routed") != 0) {
        (void)printf("line protocol, ");
    } else if (columns != 0) { /* unknown until the first input */
        (void)printf("%lld column%s, ", columns, columns == 1 ? "" : "s");
    }
    (void)printf("%lld row%s synced since startup", rows, rows == 1 ? "" : "s");
    print_count(stream, "rows_routed", "row", " routed to measurements");
    print_count(stream, "rows_rejected", "row", " rejected");
    print_count(stream, "text_lines_safe", "unparsed line", "");
    print_count(stream, "datagrams_dropped", "datagram", " dropped");
    print_count(stream, "time_outliers", "implausible timestamp", "");
    print_count(stream, "devices_silent", "device", " silent");
    if (stuck != 0) {
        (void)printf(", %lld series stuck", stuck);
    }
    if (json_is(json_member(stream, "silent_s"), "null")) {
        (void)printf(", waiting for input");
    } else {
        (void)printf(", last input %lld s ago",
                     json_number(stream, "silent_s"));
    }
    (void)printf("%s\n", json_is(json_member(stream, "writes"), "false")
                             ? ", CANNOT WRITE (see the recorder's log)"
                             : "");
    for (const char *event = json_next(events, NULL); event != NULL;
         event = json_next(events, event)) {
        (void)printf("  ");
        json_print(json_member(event, "kind"), stdout);
        (void)printf(": ");
        json_print(json_member(event, "text"), stdout);
        (void)putchar('\n');
    }
    print_predictors(json_member(stream, "predictors"), can_train);
    print_uplinks(json_member(stream, "uplinks"));
}

void node_print_streams(const char *answer) {
    const char *streams = json_member(answer, "streams");
    const char *limits = json_member(answer, "limits");
    const char *node = json_member(answer, "node");
    /* The model of a committee swarm learns only from submissions. */
    bool can_train = node == NULL || json_member(node, "committee") == NULL;

    for (const char *stream = json_next(streams, NULL); stream != NULL;
         stream = json_next(streams, stream)) {
        print_stream(stream, can_train);
    }
    if (json_number(limits, "series") != 0) {
        (void)printf(
            "limits: %lld of %lld series, %lld of %lld measurement "
            "streams\n",
            json_number(limits, "series"), json_number(limits, "max_series"),
            json_number(limits, "streams"), json_number(limits, "max_streams"));
    }
}

/* ---- nodes --------------------------------------------------------------- */

static void print_name(const char *node) {
    (void)printf("node %lld of swarm ", json_number(node, "serial"));
    json_print(json_member(node, "swarm"), stdout);
}

static void print_peer(const char *peer) {
    long long ahead = json_number(peer, "ahead_s");
    long long serial = json_number(peer, "serial");

    (void)printf("  ");
    if (serial != 0) {
        (void)printf("node %lld at ", serial);
    }
    json_print(json_member(peer, "address"), stdout);
    if (!json_is(json_member(peer, "linked"), "true")) {
        (void)printf(" has not answered yet\n");
        return;
    }
    (void)printf(", packet loss %.0f %%",
                 100 * strtod(json_member(peer, "loss"), NULL));
    if (ahead != 0) {
        (void)printf(", clock %lld s %s", ahead < 0 ? -ahead : ahead,
                     ahead < 0 ? "behind" : "ahead");
    }
    (void)putchar('\n');
}

/* Who is called first has its own address among those to call. */
static bool is_itself(const char *peer, const char *node) {
    const char *own = json_member(node, "address");
    const char *called = json_member(peer, "address");

    return own != NULL && called != NULL && *own == '"' &&
           strncmp(own, called, strcspn(own + 1, "\"") + 2) == 0;
}

static void print_peers(const char *node) {
    const char *peers = json_member(node, "peers");

    for (const char *peer = json_next(peers, NULL); peer != NULL;
         peer = json_next(peers, peer)) {
        if (!is_itself(peer, node)) {
            print_peer(peer);
        }
    }
}

/* "title: why it is alone" */
static void print_trouble(const char *node, const char *title) {
    const char *trouble = json_member(node, "trouble");

    if (!json_is(trouble, "null")) {
        (void)printf("  %s: ", title);
        json_print(trouble, stdout);
        (void)putchar('\n');
    }
}

/* Prints nothing if the JSON string is null or absent. */
static void print_warning(const char *text) {
    if (text != NULL && !json_is(text, "null")) {
        (void)printf("  warning: ");
        json_print(text, stdout);
        (void)putchar('\n');
    }
}

/* Left-out peers, the masked group and the budget. The node stays healthy. */
static void print_warnings(const char *node) {
    const char *committee = json_member(node, "committee");
    const char *peers = json_member(committee, "left_out");
    const char *group =
        json_member(json_member(committee, "group"), "warnings");
    const char *budget = json_member(json_member(committee, "budget"), "text");
    const char *note = json_member(json_member(committee, "budget"), "note");

    for (const char *peer = json_next(peers, NULL); peer != NULL;
         peer = json_next(peers, peer)) {
        print_warning(json_member(peer, "text"));
    }
    for (const char *text = json_next(group, NULL); text != NULL;
         text = json_next(group, text)) {
        print_warning(text);
    }
    print_warning(budget);
    if (note != NULL && !json_is(note, "null")) {
        (void)printf("  note: ");
        json_print(note, stdout);
        (void)putchar('\n');
    }
}

static void print_expiry(const char *node) {
    const char *expires =
        json_member(json_member(node, "certificate"), "expires");

    if (expires != NULL) {
        (void)printf("  certificate %s %.10s %.5s UTC\n",
                     json_is(json_member(node, "state"), "expired")
                         ? "expired on"
                         : "valid until",
                     expires + 1, expires + 12);
    }
}

/* Prints nothing if the array of node numbers is empty or absent. */
static void print_numbers(const char *numbers, const char *before) {
    for (const char *serial = json_next(numbers, NULL); serial != NULL;
         serial = json_next(numbers, serial)) {
        (void)printf("%s%lld", before, strtoll(serial, NULL, 10));
        before = ", ";
    }
    if (*before == ',') {
        (void)putchar('\n');
    }
}

/* A swarm that was masked later keeps the scores from before. */
static void print_excluded(const char *node) {
    const char *parent = json_member(json_member(node, "masked"), "parent");

    print_numbers(json_member(node, "revoked"), "  revoked nodes: ");
    print_numbers(json_member(node, "distrusted"),
                  parent == NULL ? "  distrusted for harmful updates: "
                  : json_is(parent, "null")
                      ? "  distrusted for harmful updates or invalid proofs: "
                      : "  distrusted for invalid proofs: ");
}

static void print_noise(const char *privacy) {
    const char *shared = json_member(privacy, "shared_noise");
    const char *warning = json_member(privacy, "warning");

    if (shared != NULL && !json_is(shared, "null")) {
        if (json_is(json_member(shared, "takes_part"), "true")) {
            (void)printf("  shared noise: each sum must contain %lld honest "
                         "nodes; at most %lld of the group may collude\n",
                         json_number(shared, "honest_min"),
                         json_number(shared, "colluders_max"));
        } else {
            (void)puts("  shared noise: not taking part; the recorder's log "
                       "gives the reason");
        }
    }
    print_warning(warning);
}

static void print_spent(const char *budget, const char *unit) {
    (void)printf("%.2f of %g%s",
                 strtod(json_member(budget, "spent_epsilon"), NULL),
                 strtod(json_member(budget, "epsilon"), NULL), unit);
}

/* What is left of its privacy budget. */
static void print_privacy(const char *node) {
    const char *privacy = json_member(node, "privacy");

    if (privacy != NULL && !json_is(privacy, "null")) {
        bool speaks = json_is(json_member(privacy, "speaks"), "true");
        long long left = json_number(privacy, "releases_left");
        const char *block = json_member(privacy, "block");
        bool has_blocks = block != NULL && !json_is(block, "null");

        (void)fputs("  privacy budget: epsilon ", stdout);
        if (has_blocks) {
            print_spent(block, " per block and ");
        }
        print_spent(privacy, has_blocks ? " per member" : "");
        (void)printf(" spent, %lld noised update%s left%s\n", left,
                     left == 1 ? "" : "s",
                     speaks      ? ""
                     : left == 0 ? "; no longer publishing"
                                 : "; not publishing yet");
        if (has_blocks) {
            (void)puts("  " PRIVACY_BLOCK_CAVEAT);
        }
        print_noise(privacy);
    }
}

static void print_group(const char *node) {
    const char *group = json_member(json_member(node, "committee"), "group");
    const char *members = json_member(group, "members");

    if (members != NULL) {
        print_numbers(members,
                      "  secure aggregation: masked in the group of nodes ");
        (void)puts(
            "  Masks protect against one curious member, not a malicious "
            "one, and are not differential privacy.");
    }
}

/* Members that could not prove what they handed in. */
static void print_owing(const char *masked) {
    const char *owing = json_member(masked, "owing");

    for (const char *serial = json_next(owing, NULL); serial != NULL;
         serial = json_next(owing, serial)) {
        (void)printf("  node %lld is excluded from secure aggregation until it "
                     "proves that its update is within the norm limit\n",
                     strtoll(serial, NULL, 10));
    }
}

/* "16 of 17 updates in the last sum; 12 rounds completed, 1 failed: ..." */
static void print_masked(const char *node) {
    static const char *const reasons[] = {
        "few keys",  "few updates",   "few shares", "bad shares",
        "wrong sum", "no aggregator", "left out"};
    static const char *const labels[] = {
        "too few nodes sent keys",
        "too few nodes sent updates",
        "too few nodes sent key shares",
        "a node sent invalid key shares",
        "the sum did not match the updates",
        "the node that collects the updates was unreachable or faulty",
        "this node's keys arrived late"};
    const char *masked = json_member(node, "masked");
    const char *before = ": ";
    long long voids = 0;

    if (masked == NULL || json_is(masked, "null")) {
        return;
    }
    for (unsigned i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        voids += json_number(json_member(masked, "void"), reasons[i]);
    }
    (void)printf("  secure aggregation: %lld of %lld updates in the last sum; "
                 "%lld round%s completed, %lld failed",
                 json_number(masked, "updates"), json_number(masked, "members"),
                 json_number(masked, "done"),
                 json_number(masked, "done") == 1 ? "" : "s", voids);
    for (unsigned i = 0; i < sizeof reasons / sizeof reasons[0]; i++) {
        if (json_number(json_member(masked, "void"), reasons[i]) != 0) {
            (void)printf("%s%s", before, labels[i]);
            before = ", ";
        }
    }
    (void)putchar('\n');
    print_owing(masked);
}

/* "94 of 100 nodes calm, 4 in storm, 2 offline for 5 min" */
static void print_fleet(const char *node) {
    static const struct {
        const char *key;
        const char *words;
    } rest[] = {{"storm", "in storm"},
                {"prestorm", "in prestorm"},
                {"adapting", "adapting"},
                {"silent", "offline for 5 min"},
                {"unknown", "unknown"}};
    const char *fleet = json_member(node, "fleet");
    long long members = fleet == NULL ? 0 : json_number(fleet, "members");

    if (members < 2) {
        return;
    }
    (void)printf("  regimes: %lld of %lld nodes calm",
                 json_number(fleet, "calm"), members);
    for (unsigned i = 0; i < sizeof rest / sizeof rest[0]; i++) {
        long long count = json_number(fleet, rest[i].key);

        if (count != 0) {
            (void)printf(", %lld %s", count, rest[i].words);
        }
    }
    (void)putchar('\n');
}

/* In its last storm. */
static void print_healer(const char *node) {
    long long healer = json_number(node, "healed_by");

    if (healer != 0) {
        (void)printf("  adopted a gene from node %lld in its last storm\n",
                     healer);
    }
}

bool node_is_gathering(const char *answer) {
    const char *fleet = json_member(json_member(answer, "node"), "fleet");

    return fleet != NULL && json_number(fleet, "unknown") != 0 &&
           json_is(json_member(fleet, "is_gathering"), "true");
}

/* Continues the first line of a node in a committee swarm. */
static void print_committee(const char *committee, long long coefficients) {
    if (json_number(committee, "weights") != coefficients) {
        (void)printf(" in %lld coefficient%s", coefficients,
                     coefficients == 1 ? "" : "s");
    }
    (void)printf("\n  committee: in contact with %lld of %lld aggregators%s; a "
                 "result requires %lld; the step ends at ",
                 json_number(committee, "responding"),
                 json_number(committee, "size"),
                 json_is(json_member(committee, "is_aggregator"), "true")
                     ? ", including this node"
                     : "",
                 json_number(committee, "quorum"));
    json_print(json_member(committee, "step_ends"), stdout);
    if (json_number(committee, "skipped_steps") != 0) {
        (void)printf("\n  clock: the model is from a future step; training "
                     "continues from it, %lld step numbers ahead of the clock",
                     json_number(committee, "skipped_steps"));
    }
}

/* Continues the line of a committee swarm's model. */
static void print_progress(const char *committee) {
    const char *loss = json_member(committee, "loss");

    print_count(committee, "applied_steps", "applied step", "");
    if (loss != NULL && !json_is(loss, "null")) {
        (void)printf(", loss %.4g", strtod(loss, NULL));
    }
}

/* Ends the first line of a node in a vector swarm, and adds its progress. */
static void print_vector(const char *vector, const char *committee,
                         bool is_isolated) {
    const char *model = json_member(vector, "model");
    const char *waiting = json_member(vector, "waiting");
    long long length = json_number(vector, "length");
    long long weights =
        committee != NULL ? json_number(committee, "weights") : length;

    (void)printf(", step %lld, %lld weight%s", json_number(vector, "step"),
                 weights, weights == 1 ? "" : "s");
    if (committee != NULL) {
        print_committee(committee, length);
    }
    (void)putchar('\n');
    if (!json_is(model, "null")) {
        const char *error = json_member(model, "error");

        (void)printf("  global model %.8s of step %lld, from %lld members",
                     json_member(model, "digest") + 1,
                     json_number(model, "step"), json_number(model, "members"));
        print_progress(committee);
        if (!json_is(error, "null")) {
            (void)printf(", error %.4f", strtod(error, NULL));
        }
        (void)printf("%s\n", json_is(json_member(model, "converged"), "true")
                                 ? ", converged"
                                 : "");
    }
    (void)printf("  submission: ");
    json_print(json_member(vector, "submission"), stdout);
    if (!is_isolated && !json_is(waiting, "null")) {
        (void)printf("; ");
        json_print(waiting, stdout);
    }
    (void)putchar('\n');
}

/* Without a link, what a node knows of the other nodes' models is outdated. */
static bool has_link(const char *node) {
    const char *peers = json_member(node, "peers");
    const char *peer = json_next(peers, NULL);

    while (peer != NULL && !json_is(json_member(peer, "linked"), "true")) {
        peer = json_next(peers, peer);
    }
    return peer != NULL;
}

/* Prints the global model and who confirms it, or why there is none. */
static void print_node(const char *node) {
    const char *model = json_member(node, "model");
    const char *vector = json_member(node, "vector");
    const char *stall = json_member(json_member(node, "committee"), "stall");
    long long alive = json_number(node, "alive_bytes");

    print_name(node);
    (void)printf(": round %lld", json_number(node, "round"));
    if (vector != NULL) {
        print_vector(vector, json_member(node, "committee"),
                     !json_is(json_member(node, "trouble"), "null"));
    } else if (!json_is(model, "null")) {
        (void)printf(", global model %.8s", model + 1);
        if (json_number(node, "shown") != 0 && has_link(node)) {
            (void)printf(", identical on %lld of %lld publishers",
                         json_number(node, "same"), json_number(node, "shown"));
        }
        (void)putchar('\n');
    } else {
        (void)putchar('\n');
    }
    print_fleet(node);
    print_healer(node);
    print_trouble(node, stall != NULL && *stall == '{' ? "stalled"
                        : vector != NULL               ? "isolated"
                        : json_is(model, "null")       ? "no global model"
                                                       : "warning");
    print_warnings(node);
    print_expiry(node);
    print_excluded(node);
    print_privacy(node);
    print_masked(node);
    print_group(node);
    if (alive != 0) { /* routers forget who was spoken with */
        (void)printf("  NAT keep-alive traffic: %lld of %lld bytes sent\n",
                     alive, json_number(node, "sent_bytes"));
    } else if (stall != NULL) { /* only a committee swarm has this key */
        (void)printf("  traffic: %lld bytes sent since the recorder started\n",
                     json_number(node, "sent_bytes"));
    }
}

/* "  node 5: column temp_c is offline; estimate 13.8 +/- 1.7" */
static void print_sensor(const char *place) {
    const char *expected = json_member(place, "expected");
    const char *state = json_member(place, "state");

    (void)printf("  node %lld: column ", json_number(place, "place"));
    json_print(json_member(place, "column"), stdout);
    (void)printf(" is %s", json_is(state, "missing")  ? "offline"
                           : json_is(state, "frozen") ? "stuck"
                                                      : "faulty");
    if (!json_is(expected, "null")) {
        const char *bound = json_member(place, "bound");

        (void)printf("; estimate %.*s +/- %.*s", (int)strcspn(expected, ","),
                     expected, (int)strcspn(bound, ","), bound);
    }
    (void)putchar('\n');
}

/* A line, and one for each sensor that is not well. */
static void print_neighbourhood(const char *node) {
    const char *places = json_member(node, "places");
    long long wait = json_number(node, "hours_to_verdicts");
    unsigned heard = 0;
    unsigned well = 0;

    for (const char *place = json_next(places, NULL); place != NULL;
         place = json_next(places, place)) {
        heard += json_number(place, "place") != 0;
        well += json_is(json_member(place, "state"), "healthy");
    }
    print_name(node);
    if (wait != 0) {
        (void)printf(
            ": %u sensors reporting, fault detection starts in %lld h\n", heard,
            wait);
    } else {
        (void)printf(": %u of %u sensors healthy\n", well, heard);
    }
    print_trouble(node, "isolated");
    print_expiry(node);
    print_excluded(node);
    for (const char *place = json_next(places, NULL); place != NULL;
         place = json_next(places, place)) {
        const char *state = json_member(place, "state");

        if (!json_is(state, "healthy") && !json_is(state, "new")) {
            print_sensor(place);
        }
    }
}

bool node_is_member(const char *answer) {
    return json_member(answer, "node") != NULL ||
           json_member(answer, "neighbourhood") != NULL;
}

void node_print_swarms(const char *answer, bool with_peers) {
    const char *node = json_member(answer, "node");
    const char *neighbourhood = json_member(answer, "neighbourhood");

    if (node != NULL) {
        print_node(node);
    }
    if (with_peers) {
        print_peers(node);
    }
    if (neighbourhood != NULL) {
        print_neighbourhood(neighbourhood);
    }
    if (with_peers) {
        print_peers(neighbourhood);
    }
}

static bool check_node(const char *node, bool is_printed) {
    const char *state = json_member(node, "state");
    const char *trouble = json_member(node, "trouble");
    bool is_healthy = json_is(state, "healthy");

    if (!is_printed) {
        return is_healthy;
    }
    print_name(node);
    (void)printf(": ");
    json_print(state, stdout);
    if (!json_is(trouble, "null")) {
        (void)printf(": ");
        json_print(trouble, stdout);
    }
    (void)putchar('\n');
    print_warnings(node);
    return is_healthy;
}

void node_check(const char *answer, bool is_printed, struct node_tally *tally) {
    const char *const nodes[] = {json_member(answer, "node"),
                                 json_member(answer, "neighbourhood")};

    for (unsigned i = 0; i < 2; i++) {
        if (nodes[i] != NULL) {
            tally->count++;
            tally->unhealthy += !check_node(nodes[i], is_printed);
        }
    }
}

void node_print_leaving(const char *answer) {
    static const char *const keys[] = {"node", "neighbourhood"};

    for (unsigned i = 0; i < 2; i++) {
        const char *node = json_member(answer, keys[i]);

        if (node != NULL) {
            print_name(node);
            (void)printf(" is leaving the swarm until the recorder restarts\n");
        }
    }
}
