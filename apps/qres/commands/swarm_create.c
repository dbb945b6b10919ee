/*
 * swarm_create.c: qres swarm create: a training swarm from a few facts.
 *
 * Program: qres.
 */
#include "swarm_actions.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "input.h"
#include "model_file.h"
#include "model_notes.h"
#include "swarm_contacts.h"
#include "swarm_flower.h"
#include "swarm_plan.h"
#include "swarm_traffic.h"
#include "swarm_training.h"
#include "wall_clock.h"

#define CREATE_STEP_MIN_S     0.1
#define CREATE_RANGE          1000   /* of a swarm that rounds */
#define CREATE_RANGE_MAX      8e6    /* leaves 8 fraction bits */
#define CREATE_LANE_RANGE     0x1p20 /* of a swarm with masks */
#define CREATE_LANE_RANGE_MAX 1e18
#define CREATE_LANE_BITS      62
#define CREATE_NOISE_BITS     20 /* the fraction bits of an exact policy */
#define CREATE_GROUPS_SHOWN   4
#define CREATE_BLOCKS         50 /* bench/results/class_sums.md */
#define CREATE_EPSILON_MIN    0.1
/* Exceeds any clipped sum with its noise, at that epsilon and above. */
#define CREATE_PRIVATE_RANGE 4000
/* With fewer members, no robust rule gains reliably under attack. */
#define CREATE_ROBUST_MEMBERS 8
#define CREATE_NOTABLE_MEMORY 16e6 /* bytes */

/* ---- options ------------------------------------------------------------ */

static enum exit_code check_member_counts(const struct swarm_facts *facts) {
    unsigned members = facts->members;
    unsigned always_on = facts->always_on;

    if (members < 2 || members > QRES_TRAINING_MEMBERS_MAX) {
        return say_usage("swarm",
                         "invalid --members value '%u': expected 2 to %d",
                         members, QRES_TRAINING_MEMBERS_MAX);
    }
    if (always_on > members) {
        return say_usage("swarm",
                         "invalid --always-on value '%u': expected 1 to %u, "
                         "the number of members",
                         always_on, members);
    }
    if (facts->is_untrusted && always_on < QRES_TRAINING_SEATS_MIN) {
        return say_usage(
            "swarm",
            "--untrusted requires %d always-on members to outvote a malicious "
            "one, not %u; raise %s, or omit --untrusted",
            QRES_TRAINING_SEATS_MIN, always_on,
            members < QRES_TRAINING_SEATS_MIN ? "--members" : "--always-on");
    }
    if (facts->has_microcontrollers && members > PLAN_DEVICE_MEMBERS_MAX &&
        always_on >= PLAN_DEVICE_MEMBERS_MAX) {
        return say_usage(
            "swarm",
            "a microcontroller can aggregate for %d members, not %u; run qresd "
            "on up to %d of them, and give their number as --always-on",
            PLAN_DEVICE_MEMBERS_MAX, members, PLAN_DEVICE_MEMBERS_MAX - 1);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code read_facts(struct swarm_facts *facts,
                                 const struct options *options) {
    double step_s = 0;

    *facts = (struct swarm_facts){
        .members = options->members,
        .always_on =
            options->always_on != 0 ? options->always_on : options->members,
        .is_untrusted = options->untrusted,
        .has_microcontrollers = options->microcontrollers,
        .is_one_machine = options->contacts == NULL};
    if (options->members == 0 ||
        (options->model == NULL && options->flower == NULL)) {
        return say_usage("swarm",
                         "create requires --members N and --model FILE, an "
                         ".npz file with the initial weights");
    }
    if (options->round_text != NULL &&
        !scalar_parse_real(options->round_text, CREATE_STEP_MIN_S,
                           SWARM_STEP_MAX_S, &step_s)) {
        return say_usage(
            "swarm", "invalid --round value '%s': expected %g to %d seconds",
            options->round_text, CREATE_STEP_MIN_S, SWARM_STEP_MAX_S);
    }
    facts->step_us = 1000 * (uint64_t)llround(1000 * step_s);
    if (options->daily_bytes != NULL &&
        (!byte_size_read(options->daily_bytes, &facts->daily_bytes) ||
         facts->daily_bytes == 0)) {
        return say_usage("swarm", "invalid --daily-bytes value '%s': %s",
                         options->daily_bytes, BYTE_SIZE_EXPECTED);
    }
    return check_member_counts(facts);
}

/* Only a swarm that withstands malicious members has a robust mean. */
static enum exit_code read_block_privacy(struct join_privacy *privacy,
                                         struct swarm_facts *facts,
                                         const struct options *options) {
    double epsilon;

    if (options->block_epsilon == NULL) {
        return EXIT_CODE_DONE;
    }
    if (!scalar_parse_real(options->block_epsilon, CREATE_EPSILON_MIN,
                           NOISE_EPSILON_MAX, &epsilon)) {
        return say_usage(
            "swarm", "invalid --block-epsilon value '%s': expected %g to %d",
            options->block_epsilon, CREATE_EPSILON_MIN, NOISE_EPSILON_MAX);
    }
    if (options->range != NULL) {
        return say_usage("swarm", "--range does not apply to class sums; set "
                                  "their clipping norm with --privacy-blocks");
    }
    if (facts->has_microcontrollers) {
        return say_usage("swarm", "--block-epsilon requires qresd on every "
                                  "member; omit --microcontrollers");
    }
    if (facts->always_on < QRES_TRAINING_SEATS_MIN) {
        return say_usage(
            "swarm",
            "--block-epsilon requires at least %d always-on members, not %u",
            QRES_TRAINING_SEATS_MIN, (unsigned)facts->always_on);
    }
    facts->is_untrusted = true;
    privacy->epsilon = (uint32_t)lround(epsilon * NOISE_EPSILON_ONE);
    privacy->blocks =
        (uint16_t)(options->privacy_blocks != 0 ? options->privacy_blocks
                                                : CREATE_BLOCKS);
    return EXIT_CODE_DONE;
}

/* Reads the options that require an extended policy. */
static enum exit_code read_extensions(struct swarm_facts *facts,
                                      const struct options *options) {
    const char *given = options->bits != 0           ? "--bits"
                        : options->coefficients != 0 ? "--coefficients"
                        : options->deadline != 0     ? "--deadline"
                        : options->early_steps       ? "--early-steps"
                        : options->no_early_steps    ? "--no-early-steps"
                                                     : NULL;
    unsigned bits = options->bits;

    if (given != NULL && options->block_epsilon != NULL) {
        return say_usage(
            "swarm",
            "%s does not apply to --block-epsilon, whose only step "
            "waits for every member's noised sums; omit it",
            given);
    }
    if (given != NULL && facts->has_microcontrollers) {
        return say_usage(
            "swarm",
            "%s cannot be combined with --microcontrollers, which "
            "keeps the smaller messages that firmware accepts; omit "
            "one of them",
            given);
    }
    if (bits != 0 && bits != 4 && bits != 8 && bits != QRES_PRECISE_BITS &&
        bits != QRES_EXACT_BITS) {
        return say_usage("swarm",
                         "invalid --bits value '%u': expected 4, 8, 24 or 64",
                         bits);
    }
    if (options->coefficients > QRES_LENGTH_MAX &&
        options->coefficients != QRES_TRAINING_COEFFICIENTS_MAX) {
        return say_usage(
            "swarm",
            "invalid --coefficients value '%u': expected 1 to %d, or %u",
            (unsigned)options->coefficients, QRES_LENGTH_MAX,
            (unsigned)QRES_TRAINING_COEFFICIENTS_MAX);
    }
    if (options->early_steps &&
        (options->no_early_steps || facts->is_untrusted)) {
        return say_usage(
            "swarm",
            "--early-steps cannot be combined with %s; omit one of "
            "them",
            options->no_early_steps
                ? "--no-early-steps"
                : "--untrusted, because a malicious member could "
                  "then rush the steps");
    }
    facts->bits = bits;
    facts->coefficients = options->coefficients;
    facts->deadline_s = options->deadline;
    facts->has_early_steps =
        options->early_steps ||
        (!options->no_early_steps && !facts->is_untrusted &&
         !facts->has_microcontrollers && facts->is_one_machine &&
         facts->step_us == 0 && facts->daily_bytes == 0);
    return EXIT_CODE_DONE;
}

/* Runs first, because the remedies of other checks would not resolve these. */
static enum exit_code check_mask_conflicts(const struct options *options) {
    const char *other =
        options->untrusted
            ? "--untrusted, which must examine each member's change"
        : options->block_epsilon != NULL
            ? "--block-epsilon, which protects class sums with noise instead"
        : options->microcontrollers
            ? "--microcontrollers, because only qresd can mask a change"
        : options->bits != 0 ? "--bits, because a masked change always has 64"
        : options->coefficients != 0
            ? "--coefficients, because a masked change is never projected"
            : NULL;

    if (!options->masked && options->group != 0) {
        return say_usage(
            "swarm", "--group requires --masked; add that, or omit --group");
    }
    return options->masked && other != NULL
               ? say_usage(
                     "swarm",
                     "--masked cannot be combined with %s; omit one of them",
                     other)
               : EXIT_CODE_DONE;
}

static enum exit_code read_groups(struct swarm_facts *facts,
                                  const struct options *options) {
    unsigned usual =
        (unsigned)fmax(GROUP_SIZE_MIN, fmin(facts->members, SWARM_GROUP_SIZE));
    unsigned size = options->group != 0 ? options->group : usual;

    if (!options->masked) {
        return EXIT_CODE_DONE;
    }
    if (size < GROUP_SIZE_MIN || size > SWARM_GROUP_MAX) {
        return say_usage("swarm",
                         "invalid --group value '%u': expected %d to %d", size,
                         GROUP_SIZE_MIN, SWARM_GROUP_MAX);
    }
    if (facts->members < size) {
        return say_usage("swarm",
                         "a masked group requires %u members, not %u; raise "
                         "--members, or %s",
                         size, (unsigned)facts->members,
                         facts->members < GROUP_SIZE_MIN
                             ? "omit --masked, because each of two members "
                               "could subtract its own change"
                             : "lower --group");
    }
    facts->group_size = size;
    return EXIT_CODE_DONE;
}

/* The range scales the lanes of masks, or else limits a change's norm. */
static enum exit_code read_range(struct qres_training *training, bool is_exact,
                                 const struct options *options) {
    double min = options->masked ? 1 / CREATE_LANE_RANGE_MAX : 1;
    double max = options->masked ? CREATE_LANE_RANGE_MAX : CREATE_RANGE_MAX;
    double range = options->masked                  ? CREATE_LANE_RANGE
                   : options->block_epsilon != NULL ? CREATE_PRIVATE_RANGE
                                                    : CREATE_RANGE;

    if (options->range != NULL &&
        !scalar_parse_real(options->range, min, max, &range)) {
        return say_usage("swarm",
                         "invalid --range value '%s': expected %.7g to %.7g",
                         options->range, min, max);
    }
    if (options->masked) {
        training->gain =
            (uint32_t)(CREATE_LANE_BITS - 1 - ilogb(nextafter(range, 0)));
    }
    if (is_exact && (options->masked || options->range == NULL)) {
        training->fraction_bits = CREATE_NOISE_BITS;
        training->norm = INT32_MAX; /* no limit */
        return EXIT_CODE_DONE;
    }
    training->fraction_bits = (uint8_t)fmin(fmax(29 - ilogb(range), 8),
                                            is_exact ? CREATE_NOISE_BITS : 30);
    training->norm = (uint32_t)ldexp(range, training->fraction_bits);
    return EXIT_CODE_DONE;
}

static enum exit_code read_first_contacts(struct contact_list *contacts,
                                          const struct options *options) {
    bool has_address = false;

    if (read_contacts(contacts, options->contacts != NULL
                                    ? options->contacts
                                    : LOCAL_CONTACT) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    if (contacts->count == 0) {
        return say_usage("swarm", "--contacts is empty; give HOST:PORT, or "
                                  "omit the option for a swarm on one machine");
    }
    for (unsigned i = 0; i < contacts->count; i++) {
        has_address |= contacts->items[i].kind != NET_HOST_NAME;
    }
    if (options->microcontrollers && !has_address) {
        return say_usage("swarm", "microcontrollers do not resolve host names; "
                                  "add an IP address to --contacts");
    }
    return EXIT_CODE_DONE;
}

/* ---- the summary -------------------------------------------------------- */

static void print_availability(const struct swarm_founding *founding,
                               const struct qres_swarm_policy *policy) {
    unsigned quorum = qres_training_quorum(&founding->training, policy);
    unsigned faults = founding->training.faults;
    unsigned seats = founding->seats;

    if (seats == 1) {
        puts("online:   member 1 must run, and can train alone after meeting a "
             "peer");
        return;
    }
    if (quorum == seats) {
        printf("online:   members 1 and 2 must both run");
    } else {
        printf(
            "online:   start members 1 to %u; then %u of them may be offline",
            seats, faults != 0 ? faults : seats - quorum);
    }
    printf("%s. A step requires %u changes\n",
           seats < founding->nodes ? ", and the others may come and go" : "",
           quorum);
}

static void print_groups(const struct swarm_founding *founding,
                         const struct qres_swarm_policy *policy) {
    unsigned groups = founding->groups;
    unsigned seats = founding->seats;

    if (groups == 1) {
        printf(
            "online:   all %u members form one group; if one stops, training "
            "stops until it returns or is replaced\n",
            (unsigned)founding->nodes);
        return;
    }
    if (seats > 2) {
        printf(
            "online:   start members 1 to %u; a step then requires %u of them",
            seats, (unsigned)qres_training_quorum(&founding->training, policy));
    } else {
        printf("online:   a step requires %s",
               seats == 1 ? "member 1" : "members 1 and 2");
    }
    printf(", and one complete group\ngroups:   ");
    for (unsigned first = 1; first <= groups && first <= CREATE_GROUPS_SHOWN;
         first++) {
        printf("%s%u", first == 1 ? "" : " and ", first);
        for (unsigned mate = first + groups; mate <= founding->nodes;
             mate += groups) {
            printf(",%u", mate);
        }
    }
    if (groups > CREATE_GROUPS_SHOWN) {
        printf(" and so on, %u in all", groups);
    }
    puts(". A group trains only while all its members do");
}

static void print_masks(const struct swarm_founding *founding,
                        const struct swarm_facts *facts) {
    unsigned size = swarm_founding_place(founding, founding->groups).size;

    printf("trust:    one malicious member can control the model, and an "
           "always-on one can extract data\n"
           "privacy:  Masks reveal the sum of the other members' changes, and "
           "only noise protects a member from what that sum shows.\n"
           "          example counts and the names of metrics are visible\n"
           "          %u members of a group of %u can together read the last "
           "one's change\n",
           size - 1, size);
    printf("          with authority.key or the join files, anyone can pose as "
           "a member's group and read its change\n%s"
           "mean:     a member's first example count remains its weight within "
           "its group\n",
           facts->is_one_machine
               ? ""
               : "          delete each join file here after copying it, and "
                 "keep authority.key from the members\n");
}

static void print_trust(const struct swarm_founding *founding) {
    unsigned faults = founding->training.faults;

    if (faults == 0) {
        puts("trust:    one malicious member can control the model; "
             "--untrusted prevents that");
    } else {
        printf("trust:    %u malicious member%s can delay steps and bias the "
               "model, but not control it\n",
               faults, faults == 1 ? "" : "s");
    }
    if (faults != 0 && founding->metrics != 0) {
        printf("          that requires %u changes in each step; abstentions "
               "do not count\n",
               2 * faults + 1);
    }
    if (founding->privacy.blocks != 0) {
        struct privacy_terms terms = join_privacy_terms(&founding->privacy);

        printf("privacy:  %s, delta %g, for one release of qres.class_sums()\n"
               "          " PRIVACY_BLOCK_CAVEAT "\n"
               "          the cost adds to that of other swarms with the same "
               "data\n",
               privacy_describe(&terms, 1).text, terms.delta);
        return;
    }
    printf("privacy:  data stays local, but %s can see the others' changes\n",
           founding->seats < founding->nodes ? "an always-on member"
                                             : "every member");
}

static const char *format_step(const struct swarm_founding *founding,
                               char out[QUANTITY_SIZE]) {
    double step_s = (double)founding->step_us / 1e6;

    (void)snprintf(out, QUANTITY_SIZE, "%g s", step_s);
    return step_s < 600 ? out : format_duration(step_s, out);
}

static void print_precision(const struct qres_training *training) {
    bool is_projected =
        qres_training_coefficients(training) < training->weights;

    if (qres_training_has_groups(training)) {
        int bits = qres_training_lane_bits(training);

        printf("range:    a weight must change by less than %.7g per step, "
               "and changes have a resolution of %.2g; --range scales both\n",
               ldexp(1, CREATE_LANE_BITS - bits), ldexp(1, -bits));
        puts("          a mean of float32 or shorter types can also differ by "
             "one unit in the members' last place");
    } else if (qres_training_has_payloads(training)) {
        printf("mean:     %s, rounded once to each array's type\n",
               training->faults == 0 ? "exact" : "clipped");
    } else {
        printf("bits:     %u per %s, %s\n", (unsigned)training->change_bits,
               is_projected ? "coefficient" : "weight",
               training->change_bits != QRES_EXACT_BITS
                   ? "so changes are rounded"
               : is_projected || training->faults != 0
                   ? "so changes are not rounded"
                   : "so the mean is exact");
    }
}

static void print_model(const struct swarm_founding *founding) {
    const struct qres_training *training = &founding->training;
    unsigned count = qres_training_coefficients(training);
    double memory = (double)swarm_plan_memory(founding);
    char text[QUANTITY_SIZE];

    printf("model:    %u weight%s", (unsigned)training->weights,
           training->weights == 1 ? "" : "s");
    if (count < training->weights) {
        printf(" in %u coefficient%s, which costs accuracy", count,
               count == 1 ? "" : "s");
    }
    putchar('\n');
    print_precision(training);
    if (memory > CREATE_NOTABLE_MEMORY) {
        printf("memory:   about %s to combine the changes\n",
               format_traffic(memory, text));
    }
    if (founding->metrics != 0 && founding->metrics < QRES_METRICS_MAX) {
        printf("metrics:  at most %u per step instead of %d, to save traffic\n",
               (unsigned)founding->metrics, QRES_METRICS_MAX);
    }
}

static void print_traffic_limits(const struct swarm_founding *founding) {
    double budget = (double)founding->limits.daily_bytes;
    double mean = swarm_plan_traffic(founding).mean;
    double link = PLAN_LINK_BITS_PER_S / 8.0;
    char text[2][QUANTITY_SIZE];

    if (founding->has_early_steps && budget == 0) {
        printf(
            "          only the link and the training time limit early steps: "
            "%s per day at one step per second, and %s per day for every %d "
            "Mbit/s that they fill\n",
            format_traffic(86400 * mean, text[0]),
            format_traffic(86400 * link, text[1]),
            PLAN_LINK_BITS_PER_S / 1000000);
    } else if (founding->has_early_steps) {
        printf(
            "          early steps can use up the budget; a member then falls "
            "back to the clock, for a total of up to %s per day\n",
            format_traffic(budget + swarm_plan_daily_bytes(founding), text[0]));
    }
    if (budget != 0) {
        printf(
            "          packet loss and restarts cost more%s; `qres node "
            "status` shows the bytes sent\n",
            founding->metrics != 0
                ? ". At the limit, a member stops repeating large datagrams, "
                  "but still sends each change"
                : ", and nothing stops a member at the limit");
    }
}

static void print_traffic(const struct swarm_founding *founding) {
    struct step_traffic traffic = swarm_plan_traffic(founding);
    double rotation_s = (double)founding->step_us / 1e6 * founding->seats;
    bool has_others = founding->seats < founding->nodes;
    char text[QUANTITY_SIZE];

    printf("traffic:  %s sends about %s per step",
           has_others ? "an always-on member" : "a member",
           format_traffic(traffic.mean, text));
    if (!founding->has_early_steps) {
        printf(", at most %s per day",
               format_traffic(swarm_plan_daily_bytes(founding), text));
    }
    if (!founding->has_early_steps && rotation_s > 86400) {
        printf(" (mean over %s)", format_duration(rotation_s, text));
    }
    if (has_others) {
        printf("; the others %s per step",
               format_traffic(traffic.unseated, text));
    }
    putchar('\n');
    if (qres_training_has_payloads(&founding->training) &&
        !qres_training_has_groups(&founding->training)) {
        puts("          lossless compression usually makes that less");
    }
    print_traffic_limits(founding);
}

static void print_deadline(const struct qres_swarm_policy *policy) {
    unsigned deadline_s = (unsigned)qres_policy_get_limits(policy).deadline_s;

    if (deadline_s != 0) {
        printf("deadline: a step waits %u s for members that are training\n",
               deadline_s);
    } else if (qres_policy_is_extended(policy)) {
        puts("deadline: a step waits about 8 times the usual training time; "
             "--deadline sets it");
    }
}

static void warn_of_noise(const struct swarm_founding *founding) {
    struct privacy_fleet fleet = {.terms =
                                      join_privacy_terms(&founding->privacy),
                                  .nodes = founding->nodes,
                                  .is_training = true};
    char warning[PRIVACY_TEXT_SIZE];

    fleet.terms.dimension = founding->training.weights;
    privacy_format_warning(&fleet, warning);
    if (warning[0] != '\0') {
        say("warning: %s", warning);
    }
}

static void warn_of_large_groups(const struct swarm_founding *founding,
                                 unsigned asked) {
    unsigned size = swarm_founding_place(founding, founding->groups).size;

    if (size > asked) {
        say("warning: with %u members, the smallest group has %u instead of "
            "%u, "
            "and stops whenever one of them does; for groups of %u, use %u or "
            "%u members",
            (unsigned)founding->nodes, size, asked, asked,
            asked * (unsigned)founding->groups,
            asked * ((unsigned)founding->groups + 1));
    }
}

static void print_next_steps(const struct swarm_founding *founding,
                             const struct swarm_facts *facts,
                             const struct options *options) {
    const char *directory = founding->name;
    const char *quote =
        strpbrk(directory, " \t\"$&()*;<>?[\\`|") != NULL ? "'" : "";
    char contact[NET_TEXT_SIZE];

    if (facts->has_microcontrollers &&
        facts->members > PLAN_DEVICE_MEMBERS_MAX) {
        puts("devices:  always-on members must run qresd; the others may be "
             "microcontrollers");
    } else if (facts->has_microcontrollers) {
        printf("devices:  set qres_member_config.members to at least %u\n",
               (unsigned)facts->members);
    }
    if (facts->is_one_machine) {
        printf("next:     qres swarm run %s%s%s%s\n", quote, directory, quote,
               options->flower != NULL ? "" : " -- python train.py");
        return;
    }
    net_address_format(&founding->contacts.items[0], contact);
    printf("network:  %s\n",
           facts->always_on < facts->members
               ? "only always-on members need an open UDP port"
               : "every member needs an open UDP port; with --always-on N, "
                 "only N do");
    if (founding->privacy.blocks != 0) {
        puts("start:    the only step waits 3 days (at least 3 steps) for a "
             "member that has not submitted");
    } else if (founding->seats > 2) {
        puts("start:    the first model can wait 10 minutes (at least 16 "
             "steps) for an absent always-on member");
    }
    if (options->flower != NULL) {
        flower_print_next_steps(options, founding);
        return;
    }
    printf(
        "next:     copy " SWARM_MODEL_NAME
        " and a different join file, but not authority.key, to each member.\n"
        "          Start each as you start member 1 at %s:\n"
        "          qresd --join node-%0*d.join --listen %u --http 7380\n",
        contact, swarm_founding_digits(founding->seats), 1,
        (unsigned)founding->contacts.items[0].port);
}

static void print_new_swarm(const struct swarm_founding *founding,
                            const struct swarm_facts *facts,
                            const struct qres_swarm_policy *policy) {
    char text[QUANTITY_SIZE];

    printf("created swarm %s: %u members%s, steps of %s%s\n", founding->name,
           (unsigned)facts->members,
           facts->is_one_machine ? " on this machine (--contacts for several)"
                                 : "",
           format_step(founding, text),
           founding->has_early_steps ? " that can begin early" : "");
    if (founding->groups != 0) {
        print_groups(founding, policy);
        print_deadline(policy);
        print_masks(founding, facts);
    } else {
        print_availability(founding, policy);
        print_deadline(policy);
        print_trust(founding);
    }
    print_model(founding);
    print_traffic(founding);
}

/* ---- the command -------------------------------------------------------- */

static const char *model_source(const struct options *options) {
    return options->flower != NULL ? options->flower : options->model;
}

/* Sharing statistics requires one coefficient each, and no firmware. */
static int plan_for_model(struct swarm_founding *founding,
                          const struct swarm_facts *facts,
                          struct model_file *model) {
    struct qres_training *training = &founding->training;

    if (model->mode == MODEL_EXACT) {
        return swarm_plan(founding, facts);
    }
    model_file_assign_roles(model, MODEL_STATISTICS_AVERAGED);
    training->weights = model->weights;
    if (!facts->has_microcontrollers &&
        swarm_plan(founding, facts) == QRES_OK &&
        qres_training_coefficients(training) == training->weights) {
        if (training->change_bits == QRES_EXACT_BITS) {
            model_file_assign_roles(model, MODEL_STATISTICS_TRAINED);
        }
        return QRES_OK;
    }
    model_file_assign_roles(model, MODEL_STATISTICS_LOCAL);
    if (model->weights == 0) { /* a list that only looks like statistics */
        model_file_assign_roles(model, MODEL_STATISTICS_LOCAL_IF_NAMED);
    }
    if (model->weights == 0) { /* nothing but named statistics */
        model_file_assign_roles(model, MODEL_STATISTICS_TRAINED);
    }
    training->weights = model->weights;
    return swarm_plan(founding, facts);
}

/* A larger budget can buy more coefficients, for which --bits costs more. */
static double find_least_budget(struct swarm_founding founding,
                                struct swarm_facts facts,
                                struct model_file *model) {
    do {
        facts.daily_bytes = (uint64_t)swarm_plan_daily_bytes(&founding);
    } while (plan_for_model(&founding, &facts, model) != QRES_OK);
    return (double)facts.daily_bytes;
}

/* No model is projected unless an option asks for it. */
static enum exit_code check_model_size(const struct model_file *model,
                                       const struct options *options) {
    unsigned weights = model->weights;

    if (model->mode == MODEL_EXACT && weights > QRES_TRAINING_WEIGHTS_MAX) {
        return say_usage(
            "swarm",
            "%s: %u weights exceed the limit of %d; mark arrays as frozen, or "
            "project the model with --coefficients%s, which costs accuracy",
            model_source(options), weights, QRES_TRAINING_WEIGHTS_MAX,
            options->masked ? " instead of --masked" : "");
    }
    if (options->bits != 0 && weights > QRES_TRAINING_COEFFICIENTS_MAX &&
        options->coefficients == 0 && options->daily_bytes == NULL) {
        return say_usage(
            "swarm",
            "%s: %u weights exceed the limit of %u for --bits; omit it, or "
            "project the model with --coefficients, which costs accuracy",
            model_source(options), weights,
            (unsigned)QRES_TRAINING_COEFFICIENTS_MAX);
    }
    if (options->block_epsilon != NULL &&
        (weights > CHANGE_LANES_MAX || !model_file_is_blank(model))) {
        return say_usage(
            "swarm",
            "%s: --block-epsilon trains only class sums; expected one array of "
            "at most %d zeros, with a row per class and a column per feature",
            options->model, CHANGE_LANES_MAX);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code plan_swarm(struct swarm_founding *founding,
                                 const struct swarm_facts *facts,
                                 struct model_file *model,
                                 const struct options *options) {
    bool is_exact = swarm_plan_is_exact(founding, facts);
    enum exit_code code;

    model_file_assign_roles(model,
                            is_exact ? MODEL_EXACT : MODEL_STATISTICS_TRAINED);
    code = check_model_size(model, options);
    if (code == EXIT_CODE_DONE) {
        code = describe_model(founding, model, model_source(options));
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (plan_for_model(founding, facts, model) != QRES_OK) {
        return say_usage("swarm",
                         "invalid --daily-bytes value '%s': too small for this "
                         "swarm; use %.0f or more%s%s",
                         options->daily_bytes,
                         find_least_budget(*founding, *facts, model),
                         facts->bits > 4 ? ", or fewer --bits" : "",
                         facts->step_us != 0 ? ", or omit --round" : "");
    }
    if (founding->training.change_bits == QRES_EXACT_BITS &&
        options->range == NULL) {
        founding->training.norm = INT32_MAX; /* no limit */
    }
    /* A plan that rounds can change the roles of the statistics. */
    return is_exact ? EXIT_CODE_DONE
                    : describe_model(founding, model, model_source(options));
}

static enum exit_code read_initial_model(const struct options *options,
                                         const struct swarm_facts *facts,
                                         uint8_t **model, size_t *size) {
    struct fault fault = {0};

    if (options->flower != NULL) {
        return flower_read_model(
            options,
            facts->group_size == 0 ? 0 : facts->members / facts->group_size,
            model, size);
    }
    return input_read_all(options->model, model, size, &fault) == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&fault, options->model);
}

static enum exit_code plan_and_write(struct swarm_founding *founding,
                                     const struct swarm_facts *facts,
                                     struct model_file *model,
                                     const struct options *options) {
    struct qres_swarm_policy policy;
    struct fault fault = {0};
    enum exit_code code = plan_swarm(founding, facts, model, options);
    uint64_t needed_us;

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (model_file_match(model, model, &fault) !=
        QRES_OK) { /* the statistics */
        return fault_say(&fault, model_source(options));
    }
    code = write_swarm(founding, &policy);
    if (code == EXIT_CODE_DONE && options->flower != NULL) {
        code = flower_finish_swarm(options, founding);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    warn_of_untrained_export(model);
    if (founding->privacy.blocks != 0) {
        warn_of_noise(founding);
    } else if (options->group != 0) {
        warn_of_large_groups(founding, options->group);
    } else if (facts->is_untrusted && facts->members < CREATE_ROBUST_MEMBERS) {
        say("warning: with fewer than about %d members and unequal data, one "
            "malicious member can cancel the gain of training together; add "
            "members, or compare the model with one trained alone",
            CREATE_ROBUST_MEMBERS);
    }
    needed_us = swarm_plan_step_us(founding, facts);
    if (founding->step_us < needed_us) {
        say("warning: steps shorter than %g s may not complete in this swarm; "
            "if training stalls, create it again without --round",
            (double)needed_us / 1e6);
    }
    if (!options->quiet) {
        print_new_swarm(founding, facts, &policy);
        print_array_roles(model);
        print_next_steps(founding, facts, options);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_swarm_create(const struct options *options) {
    const char *path = options->operands[1];
    char directory[ISSUER_FOLDER_SIZE - sizeof ".XXXXXX"] = "";
    struct swarm_founding founding = {
        .name = directory, .start_us = (uint64_t)wall_clock_s() * 1000000};
    size_t length = strlen(path);
    struct swarm_facts facts;
    struct fault fault = {0};
    struct model_file parsed;
    uint8_t *model = NULL;
    enum exit_code code;

    while (length > 1 && path[length - 1] == '/') {
        length--;
    }
    if (length == 0 || length >= sizeof directory) {
        return say_usage(
            "swarm",
            "invalid directory '%.200s': expected a path of 1 to %zu bytes",
            path, sizeof directory - 1);
    }
    memcpy(directory, path, length);
    directory[length] = '\0';
    if (flower_check_options(options) != EXIT_CODE_DONE ||
        check_mask_conflicts(options) != EXIT_CODE_DONE ||
        read_facts(&facts, options) != EXIT_CODE_DONE ||
        read_block_privacy(&founding.privacy, &facts, options) !=
            EXIT_CODE_DONE ||
        read_extensions(&facts, options) != EXIT_CODE_DONE ||
        read_groups(&facts, options) != EXIT_CODE_DONE ||
        read_range(&founding.training, swarm_plan_is_exact(&founding, &facts),
                   options) != EXIT_CODE_DONE ||
        read_first_contacts(&founding.contacts, options) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    code = read_initial_model(options, &facts, &model, &founding.model_size);
    if (code == EXIT_CODE_DONE &&
        model_file_parse(&parsed, model, founding.model_size, &fault) ==
            QRES_OK) {
        founding.model = model;
        code = plan_and_write(&founding, &facts, &parsed, options);
        model_file_free(&parsed);
    } else if (code == EXIT_CODE_DONE) {
        code = fault_say(&fault, model_source(options));
    }
    free(model);
    return code;
}
