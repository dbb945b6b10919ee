/*
 * swarm_add.c: qres swarm add and replace: join files for an existing swarm.
 *
 * Program: qres.
 */
#include "swarm_actions.h"
#include "wall_clock.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "certificate_file.h"
#include "mask_storage.h"
#include "query_time.h"
#include "swarm_contacts.h"
#include "swarm_founding.h"
#include "swarm_growth.h"
#include "swarm_traffic.h"

enum exit_code read_validity(const char *command, const struct options *options,
                             uint64_t *seconds) {
    *seconds = options->validity == NULL
                   ? 0
                   : (uint64_t)query_time_duration(options->validity);
    if (options->validity != NULL &&
        (*seconds == 0 || *seconds > LEDGER_VALIDITY_MAX_S)) {
        return say_usage(command,
                         "invalid --validity value '%s': expected a number "
                         "with the unit s, m, h or d, at most 36525d",
                         options->validity);
    }
    return EXIT_CODE_DONE;
}

enum exit_code say_issuer_fault(const struct fault *fault, const char *name) {
    if (fault->result != QRES_E_CANCEL) {
        return fault_say(fault, name);
    }
    say("%s: %s", name, fault->reason);
    return EXIT_CODE_NO;
}

/* Nodes are selected with a fixed probability, so updates grow with nodes. */
static void warn_if_outgrown(const struct issuer *issuer, uint32_t added) {
    const struct qres_swarm_policy *policy = &issuer->policy;
    uint32_t planned = swarm_policy_nodes(policy);
    uint32_t active = swarm_active_nodes(issuer);
    uint32_t updates = policy->speakers >= policy->fleet
                           ? active
                           : active * policy->speakers / policy->fleet;

    if (active <= planned) {
        return;
    }
    if (qres_policy_is_committee(policy)) {
        warn_of_seat_traffic(issuer, active, added);
        return;
    }
    say("warning: the swarm has %" PRIu32 " nodes, but its policy is for "
        "%" PRIu32 ". They publish %" PRIu32 " %% more updates, so each node "
        "sends more than `swarm init` reported and may exceed its daily "
        "budget. Only a new swarm can have another policy",
        active, planned, (100 * (active - planned) + planned / 2) / planned);
    if (active > policy->authors) {
        say("warning: a global model includes the newest updates of at most "
            "%u of the %" PRIu32 " nodes",
            (unsigned)policy->authors, active);
    }
    if (updates > 2u * policy->speakers) {
        say("warning: about %" PRIu32 " nodes publish per round, but only %u "
            "updates per round are kept",
            updates, 2u * policy->speakers);
    }
}

static void remind_of_roster(const struct issuer *issuer) {
    char path[ISSUER_PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/" MASK_ROSTER_NAME, issuer->folder);
    if (access(path, F_OK) == 0) {
        printf("for secure aggregation, run `qres swarm roster %s` before you "
               "move the join file, and copy the roster to every node\n",
               issuer->folder);
    }
}

static void report_added(const struct issuer *issuer,
                         const struct swarm_issuance *added, uint64_t model) {
    printf("%s: join file for node %" PRIu64 ", ", added->path, added->number);
    if (qres_policy_is_committee(&issuer->policy)) {
        printf("no aggregator seat");
    } else if (model != 0) {
        printf("sensor kind of node %" PRIu64, model);
    } else {
        printf("own sensor kind");
    }
    printf(", expires %s\n",
           UTC_TEXT((int64_t)(added->expires_us / 1000000), DAY));
    if (added->number == SWARM_SAFE_NUMBER) {
        printf("lower numbers are skipped: the directory has no complete "
               "record of the numbers in use\n");
    }
}

static void report_group(const struct issuer *issuer,
                         struct swarm_issuance added, uint32_t count) {
    uint64_t last = added.number;

    for (added.number -= count - 1; added.number <= last; added.number++) {
        issuer_path(issuer, (uint32_t)added.number, added.path);
        report_added(issuer, &added, 0);
    }
    printf("these %" PRIu32 " nodes form a group, which trains only while all "
           "of them do; delete each join file here after copying it\n",
           count);
}

/* The ledger keeps new contacts for later join files. */
static int open_with_contacts(struct issuer *issuer, const char *folder,
                              const struct contact_list *contacts,
                              struct fault *fault) {
    RETURN_IF_ERROR(issuer_open(issuer, folder, fault));
    if (contacts->count != 0) {
        join_file_set_contacts(&issuer->join, contacts);
        check_contacts(contacts, issuer->policy.period_us);
    }
    return QRES_OK;
}

static int add_nodes(struct issuer *issuer, const struct options *options,
                     struct swarm_issuance *issuance, struct fault *fault) {
    uint32_t count = options->nodes != 0 ? options->nodes : 1;
    uint32_t size = swarm_group_size(issuer);
    uint32_t parts = size != 0 ? count / size : count;
    uint64_t model = 0;
    int result = swarm_plan_growth(issuer, count, options->like, &model, fault);

    /* The only group of a small swarm is no reason for more small groups. */
    if (size != 0 && swarm_active_nodes(issuer) < SWARM_GROUP_SIZE) {
        parts = count < SWARM_GROUP_SIZE ? 1 : count / SWARM_GROUP_SIZE;
    }
    for (uint32_t i = 0; result == QRES_OK && i < parts; i++) {
        result = swarm_add(issuer, model, (count + i) / parts, issuance, fault);
        if (result == QRES_OK && !options->quiet && size != 0) {
            report_group(issuer, *issuance, (count + i) / parts);
        } else if (result == QRES_OK && !options->quiet) {
            report_added(issuer, issuance, model);
        }
    }
    if (result == QRES_OK && !options->quiet) {
        remind_of_roster(issuer);
    }
    if (result == QRES_OK) {
        (void)fflush(stdout);
        warn_if_outgrown(issuer, count);
    }
    return result;
}

enum exit_code run_swarm_add(const struct options *options) {
    const char *folder = options->operands[1];
    struct swarm_issuance issuance = {.now_us = wall_clock_us()};
    enum exit_code code = read_validity("swarm", options, &issuance.validity_s);
    struct issuer issuer = {0};
    struct fault fault = {0};
    struct contact_list contacts;

    if (code != EXIT_CODE_DONE ||
        read_contacts(&contacts, options->contacts) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    if (options->nodes > SWARM_NODES_MAX) {
        return say_usage("swarm",
                         "invalid --nodes value '%u': expected 1 to %d",
                         (unsigned)options->nodes, SWARM_NODES_MAX);
    }
    if (open_with_contacts(&issuer, folder, &contacts, &fault) != QRES_OK ||
        add_nodes(&issuer, options, &issuance, &fault) != QRES_OK) {
        code = say_issuer_fault(&fault, folder);
    }
    issuer_close(&issuer);
    return code;
}

static int read_replaced(const char *file, struct qres_certificate *certificate,
                         struct fault *fault) {
    struct qres_swarm_policy policy;
    struct join_file join;
    int result = join_file_read(&join, &policy, file);

    if (result == QRES_E_FOUND || result == QRES_E_IO) {
        return fault_system(fault, "cannot read");
    }
    if (result != QRES_OK) {
        return fault_set(fault, result, "%s", JOIN_FILE_PROBLEM(result, file));
    }
    *certificate = join.certificate;
    sodium_memzero(&join, sizeof join);
    return QRES_OK;
}

/*
 * A committee must be able to fill a seat whose join file was lost with its
 * device. Finds the certificate of a missing join file in the ledger.
 */
static bool find_lost(const char *folder, const char *name,
                      struct qres_certificate *certificate) {
    struct issuer issuer = {0};
    struct fault fault = {0};
    char path[ISSUER_PATH_SIZE];
    bool is_found = false;
    bool is_committee = issuer_open(&issuer, folder, &fault) == QRES_OK &&
                        qres_policy_is_committee(&issuer.policy);

    for (size_t i = 0;
         is_committee && !is_found && i < issuer.ledger.entries.count; i++) {
        *certificate = issuer.ledger.entries.items[i].certificate;
        issuer_path(&issuer, (uint32_t)node_number(certificate->serial), path);
        is_found = strcmp(path + strlen(folder) + 1, name) == 0;
    }
    issuer_close(&issuer);
    return is_found;
}

/* Two running holders of one seat could vote for different results. */
static void report_seat(const struct issuer *issuer, uint64_t replaced) {
    if (!qres_policy_is_committee(&issuer->policy)) {
        return;
    }
    puts(issuer->has_seat ? "it inherits the aggregator seat"
                          : "like its predecessor, it has no aggregator seat");
    if (qres_training_has_groups(&issuer->join.training)) {
        puts("it inherits the place in the masked group");
    }
    if (!issuer_is_revoked(issuer, replaced)) {
        printf("before you start it, stop the old node and run `qres cert "
               "revoke %s %" PRIu64 "`\n",
               issuer->folder, replaced);
    }
}

/* The directory cannot tell which earlier replacements have the model. */
static void warn_of_last_founder(const struct issuer *issuer) {
    if (!qres_policy_is_committee(&issuer->policy) || !issuer->has_seat) {
        return;
    }
    for (uint32_t number = 1; number <= issuer->policy.fleet; number++) {
        if (issuer_successor(issuer, number) == 0 &&
            !issuer_is_revoked(issuer, number)) {
            return;
        }
    }
    (void)fflush(stdout);
    say("warning: no founding aggregator remains, and replacements never train "
        "from the initial weights. Before you stop or revoke the old node, "
        "check with `qres swarm model` that a remaining member has the model; "
        "`qres swarm model --state DIR` exports it from a stopped one, as the "
        "initial model of a new swarm");
}

/* A roster can add noise to a masked swarm at any time. */
static void warn_of_new_budget(const struct issuer *issuer, uint64_t replaced) {
    if (issuer->join.privacy.blocks != 0 || issuer->join.training.is_masked) {
        (void)fflush(stdout);
        say("warning: the replacement has its own privacy budget; if node "
            "%" PRIu64 " has spent any, submitting the same data again adds to "
            "that epsilon%s",
            replaced,
            issuer->join.privacy.blocks != 0
                ? ". In that case, submit the class sums of no windows"
                : "");
    }
}

enum exit_code run_swarm_replace(const struct options *options) {
    const char *file = options->operands[1];
    const char *slash = strrchr(file, '/');
    struct swarm_issuance issuance = {.now_us = wall_clock_us()};
    enum exit_code code = read_validity("swarm", options, &issuance.validity_s);
    struct qres_certificate old = {0};
    struct issuer issuer = {0};
    struct fault fault = {0};
    char folder[ISSUER_PATH_SIZE];
    uint64_t replaced = 0;
    bool is_lost;
    struct contact_list contacts;

    if (code != EXIT_CODE_DONE ||
        read_contacts(&contacts, options->contacts) != EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    (void)snprintf(folder, sizeof folder, "%.*s",
                   slash == NULL ? 1 : (int)(slash - file),
                   slash == NULL ? "." : file);
    is_lost = access(file, F_OK) != 0 &&
              find_lost(folder, slash == NULL ? file : slash + 1, &old);
    if ((!is_lost && read_replaced(file, &old, &fault) != QRES_OK) ||
        open_with_contacts(&issuer, folder, &contacts, &fault) != QRES_OK ||
        swarm_replace(&issuer, &old, options->force, &replaced, &issuance,
                      &fault) != QRES_OK) {
        code = say_issuer_fault(&fault, file);
    } else if (!options->quiet) {
        printf("%s: join file for the replacement, node %" PRIu64 "\n",
               issuance.path + (slash == NULL ? 2 : 0), issuance.number);
        if (options->force) {
            printf("it replaces node %" PRIu64 "\n", replaced);
        }
        report_seat(&issuer, replaced);
        remind_of_roster(&issuer);
    }
    if (code == EXIT_CODE_DONE) {
        warn_of_last_founder(&issuer);
        warn_of_new_budget(&issuer, replaced);
    }
    issuer_close(&issuer);
    return code;
}
