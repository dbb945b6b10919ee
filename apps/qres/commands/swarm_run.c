/*
 * swarm_run.c: qres swarm run: trains with all members, or one, on this
 * machine.
 *
 * Program: qres.
 *
 * Steps wait for every script, and training ends when the first script exits,
 * so that all members finish with the model that is saved.
 */
#include "swarm_actions.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base_json.h"
#include "base_platform.h"
#include "certificate_file.h"
#include "directories.h"
#include "link_udp.h"
#include "swarm_growth.h"
#include "swarm_run.h"
#include "wall_clock.h"

#define PROGRESS_INTERVAL_MS 200
#define AGREEMENT_S          10.0 /* allowed for the last model to spread */
#define LATE_GRACE_S         60.0 /* for a script that missed the last step */
/* A single member's recorder outlives its script, to serve the last model. */
#define LINGER_STEPS 2
#define LINGER_MIN_S 1.0
#define LINGER_MAX_S 60.0

static volatile sig_atomic_t trial_signal;

/* ---- the swarm's directory ---------------------------------------------- */

static bool has_remote_contact(const struct join_file *join) {
    bool is_remote = false;

    for (unsigned i = 0; i < join->contact_count; i++) {
        is_remote |= !link_address_is_loopback(&join->contacts[i]);
    }
    for (unsigned i = 0; i < join->named.count; i++) {
        is_remote |= strcmp(join->named.items[i].host, "localhost") != 0;
    }
    return is_remote;
}

/* A replacement keeps its predecessor's $QRES_MEMBER, and so its data. */
static uint32_t follow_replacements(const struct issuer *issuer,
                                    uint64_t node) {
    while (issuer_successor(issuer, node) > node) {
        node = issuer_successor(issuer, node);
    }
    return (uint32_t)node;
}

static bool is_trial_member(const struct trial *trial, uint32_t node) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        if (trial->members[i].node == node) {
            return true;
        }
    }
    return false;
}

static bool has_released_sums(const struct issuer *issuer) {
    char join[ISSUER_PATH_SIZE];
    char path[ISSUER_PATH_SIZE + sizeof ".release"];

    for (size_t i = 0; i < issuer->issued.count; i++) {
        issuer_path(issuer, (uint32_t)issuer->issued.items[i], join);
        (void)snprintf(path, sizeof path, "%s.release", join);
        if (platform_exists(path)) {
            return true;
        }
    }
    return false;
}

static enum exit_code
read_trial_policy(struct trial *trial, const struct join_file *join,
                  const struct qres_swarm_policy *policy) {
    trial->privacy = join_privacy_terms(&join->privacy);
    trial->step_s = (double)policy->period_us / 1e6 / wall_clock_speed();
    trial->has_groups = qres_training_has_groups(&join->training);
    memcpy(&trial->port_seed, policy->swarm, sizeof trial->port_seed);
    if (join->training.projection == QRES_PROJECTION_NONE) {
        return say_usage("swarm",
                         "%s: this swarm has no model file to train; create "
                         "one with `qres swarm create`",
                         trial->options->operands[1]);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code read_trial_swarm(struct trial *trial,
                                       const struct issuer *issuer) {
    if (read_trial_policy(trial, &issuer->join, &issuer->policy) !=
        EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    /* A second holder of a member's key could sign a conflicting model. */
    if (has_remote_contact(&issuer->join)) {
        return say_usage("swarm",
                         "%s: this swarm is for several machines, and a trial "
                         "must not use their keys; create another swarm "
                         "without --contacts, or give each machine's run its "
                         "join file",
                         trial->directory);
    }
    for (size_t i = 0;
         i < issuer->issued.count && trial->member_count < TRIAL_MEMBERS_MAX;
         i++) {
        struct trial_member *member = &trial->members[trial->member_count];
        uint32_t node = follow_replacements(issuer, issuer->issued.items[i]);

        if (!swarm_node_is_active(issuer, node) ||
            is_trial_member(trial, node)) {
            continue;
        }
        member->index = trial->member_count++;
        member->node = node;
        issuer_path(issuer, member->node, member->join);
        if (access(member->join, R_OK) != 0) {
            say("%s: cannot read: %s; run requires the join files of all "
                "members",
                member->join, strerror(errno));
            return EXIT_CODE_IO;
        }
    }
    trial->swarm_size = trial->member_count;
    if (trial->member_count <
        qres_training_quorum(&issuer->join.training, &issuer->policy)) {
        say("%s: too many members are revoked; create a new swarm",
            trial->directory);
        return EXIT_CODE_NO;
    }
    if (trial->privacy.blocks != 0 &&
        trial->member_count < issuer->policy.fleet) {
        say("%s: the only step would wait 3 days for a revoked member; use "
            "`qres swarm replace`, or create a new swarm",
            trial->directory);
        return EXIT_CODE_NO;
    }
    if (has_released_sums(issuer)) {
        say("warning: members that have submitted keep their first sums, even "
            "if you delete %s/run; training again requires a new swarm, whose "
            "epsilon adds to this one's",
            trial->directory);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code open_all_members(struct trial *trial) {
    const struct options *options = trial->options;
    struct issuer issuer = {0};
    struct fault fault = {0};
    enum exit_code code;

    if (options->members != 0 || options->listen != NULL ||
        options->http_port != 0 || options->replaces != 0) {
        return say_usage("swarm",
                         "--members, --listen, --http and --replaces require a "
                         "join file in place of the directory %s",
                         trial->directory);
    }
    code = issuer_open(&issuer, trial->directory, &fault) == QRES_OK
               ? read_trial_swarm(trial, &issuer)
               : fault_say(&fault, trial->directory);
    issuer_close(&issuer);
    return code;
}

/* A join file has neither the number of members nor a node's predecessor. */
static enum exit_code place_single_member(struct trial *trial, uint32_t node,
                                          uint32_t seats) {
    const struct options *options = trial->options;
    uint32_t place = options->replaces != 0 ? options->replaces : node;

    if (options->members < seats || options->members > TRIAL_MEMBERS_MAX) {
        return say_usage("swarm",
                         "%s: a join file requires --members N, from %u to %d, "
                         "with the same number on every machine",
                         trial->join, (unsigned)seats, TRIAL_MEMBERS_MAX);
    }
    if (place > options->members) {
        return say_usage("swarm",
                         "%s: node %u is not among %u members; name the node "
                         "that it replaces with --replaces, or raise --members "
                         "on every machine",
                         trial->join, (unsigned)place,
                         (unsigned)options->members);
    }
    trial->swarm_size = options->members;
    trial->member_count = 1;
    trial->members[0].index = place - 1;
    trial->members[0].node = node;
    (void)snprintf(trial->members[0].join, TRIAL_PATH_SIZE, "%s", trial->join);
    return EXIT_CODE_DONE;
}

static enum exit_code open_single_member(struct trial *trial) {
    struct qres_swarm_policy policy;
    struct join_file join;
    int result = join_file_read(&join, &policy, trial->join);
    enum exit_code code;

    if (result != QRES_OK) {
        say("%s: %s", trial->join, JOIN_FILE_PROBLEM(result, trial->join));
        return EXIT_CODE_IO;
    }
    sodium_memzero(join.secret, sizeof join.secret);
    code = read_trial_policy(trial, &join, &policy);
    return code != EXIT_CODE_DONE
               ? code
               : place_single_member(
                     trial, (uint32_t)node_number(join.certificate.serial),
                     policy.fleet);
}

static enum exit_code find_command(struct trial *trial) {
    const struct options *options = trial->options;
    enum exit_code code;

    if (options->operand_count > 2) {
        return options->flower == NULL && options->run_config == NULL &&
                       options->node_config == NULL
                   ? EXIT_CODE_DONE
                   : say_usage("swarm", "--flower, --run-config and "
                                        "--node-config do not apply to a "
                                        "command; omit them or the command");
    }
    code = flower_find_command(&trial->flower, options, trial->directory,
                               trial->work, trial->join != NULL);
    if (code == EXIT_CODE_DONE && trial->flower.count == 0) {
        return say_usage("swarm",
                         "run requires a command, as in `qres swarm "
                         "run DIR -- python train.py`, or --flower APP");
    }
    return code;
}

static enum exit_code find_initial_weights(struct trial *trial) {
    char usual[TRIAL_PATH_SIZE];
    const char *path =
        trial->options->model != NULL ? trial->options->model : usual;

    (void)snprintf(usual, sizeof usual, "%s/initial.npz", trial->directory);
    trial->initial = platform_real_path(path);
    if (trial->initial == NULL) {
        say("%s: cannot read: %s; name the swarm's initial weights with "
            "--model",
            path, strerror(errno));
        return EXIT_CODE_IO;
    }
    return EXIT_CODE_DONE;
}

/* The guards inherit the lock, so it lasts until every process has ended. */
static enum exit_code lock_trial(struct trial *trial) {
    char path[TRIAL_PATH_SIZE];
    int lock = -1;

    if (trial->join == NULL) {
        (void)snprintf(path, sizeof path, "%s/lock", trial->work);
    } else {
        (void)snprintf(path, sizeof path, "%s/node-%02u.lock", trial->work,
                       (unsigned)trial->members[0].node);
    }
    if (folder_make(trial->work, 0700) == 0) {
        lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    }
    if (lock >= 0 && platform_lock(lock, PLATFORM_LOCK_TRY) == 0) {
        return EXIT_CODE_DONE;
    }
    if (errno == EAGAIN) {
        say("%s: another `qres swarm run` is using this swarm; wait for it, or "
            "create a second swarm",
            trial->directory);
    } else {
        say("%s: cannot write: %s", trial->work, strerror(errno));
    }
    return EXIT_CODE_IO;
}

static enum exit_code open_trial(struct trial *trial) {
    const char *path = trial->directory;
    const int length = (int)(platform_base_name(path) - path);
    struct stat status;
    enum exit_code code;

    if (stat(path, &status) != 0) {
        say("%s: no such directory or join file; create the swarm with `qres "
            "swarm create`",
            path);
        return EXIT_CODE_IO;
    }
    if (S_ISREG(status.st_mode) && strlen(path) < sizeof trial->parent) {
        (void)snprintf(trial->parent, sizeof trial->parent, "%.*s",
                       length > 1 ? length - 1 : length, path);
        trial->join = path;
        trial->directory = length != 0 ? trial->parent : ".";
    }
    (void)snprintf(trial->work, sizeof trial->work, "%s/run", trial->directory);
    code = trial->join != NULL ? open_single_member(trial)
                               : open_all_members(trial);
    if (code == EXIT_CODE_DONE) {
        code = find_command(trial);
    }
    if (code == EXIT_CODE_DONE) {
        code = find_initial_weights(trial);
    }
    if (code == EXIT_CODE_DONE) {
        code = trial_check_output(trial);
    }
    return code == EXIT_CODE_DONE ? lock_trial(trial) : code;
}

/* ---- signals ------------------------------------------------------------ */

static void on_trial_signal(int number) {
    if (trial_signal == 0) {
        trial_signal = number;
    }
}

static void catch_trial_signals(void) {
    struct sigaction action = {.sa_handler = on_trial_signal};

    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGPIPE, &action, NULL);
    if (signal(SIGHUP, SIG_IGN) != SIG_IGN) { /* otherwise under nohup */
        (void)sigaction(SIGHUP, &action, NULL);
    }
}

/* Saving installs the handlers of interrupt.h, which end the program. */
static void mask_trial_signals(int how) {
    sigset_t signals;

    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGPIPE);
    (void)sigaddset(&signals, SIGHUP);
    (void)sigprocmask(how, &signals, NULL);
}

/* ---- training ----------------------------------------------------------- */

static enum exit_code set_trainer_states(struct trial *trial,
                                         const char *target) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        const struct trial_member *member = &trial->members[i];

        if (trial_request(trial, member, target, "{}") == NULL) {
            say("the recorder of member %u did not accept POST %s; see %s",
                member->index, target, member->log);
            return EXIT_CODE_IO;
        }
    }
    return EXIT_CODE_DONE;
}

static const char *name_local_members(const struct trial *trial) {
    return trial->join != NULL ? "this member" : "all members";
}

static enum exit_code check_scripts(struct trial *trial) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        int status = trial->members[i].script.status;
        int number = status - PROCESS_SIGNAL_STATUS;

        if (status == 0 || trial->members[i].is_stopped ||
            (status == FLOWER_LEFT_OUT_STATUS && trial->flower.count != 0 &&
             trial->has_groups)) {
            continue;
        }
        trial_relay_output(trial, 0);
        if (number > 0 && number <= SIGTERM) {
            say("the script of member %u ended with signal %d (%s); stopping "
                "%s",
                trial->members[i].index, number, strsignal(number),
                name_local_members(trial));
        } else {
            say("the script of member %u exited with status %d; stopping %s",
                trial->members[i].index, status, name_local_members(trial));
        }
        return EXIT_CODE_NO;
    }
    return EXIT_CODE_DONE;
}

/* Steps await every script, so one that the last step lacks was too late. */
static void find_late_scripts(struct trial *trial) {
    const struct trial_models models = trial_compare_models(trial);
    const double grace_s = LATE_GRACE_S / wall_clock_speed();
    const char *text;

    if (models.steps <= trial->start_steps) {
        return;
    }
    text = trial_request(trial, models.newest, "/api/v1/model/policy", NULL);
    if (!json_is(json_member(text, "extended"), "true")) {
        return;
    }
    text = trial_request(trial, models.newest, "/api/v1/model/history?limit=1",
                         NULL);
    text = json_next(json_member(text, "models"), NULL);
    trial->grace_end_s = monotonic_s() + grace_s;
    for (unsigned i = 0; i < trial->member_count && text != NULL; i++) {
        struct trial_member *member = &trial->members[i];

        member->is_late =
            member->script.guard != 0 &&
            !is_node_listed(json_member(text, "contributors"), member->node) &&
            !is_node_listed(json_member(text, "abstained"), member->node);
        if (member->is_late) {
            say("warning: training has ended, and member %u missed the last "
                "step; its script has %g s to exit",
                member->index, grace_s);
        }
    }
}

static void stop_late_scripts(struct trial *trial) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        struct trial_member *member = &trial->members[i];

        if (member->is_late && !member->is_stopped &&
            member->script.guard != 0 && monotonic_s() >= trial->grace_end_s) {
            say("stopping the script of member %u, which missed the last step "
                "and has not exited; if it is only slow, create the swarm with "
                "a longer --deadline",
                member->index);
            member->is_stopped = true;
            process_tree_stop(&member->script);
        }
    }
}

/* Returns after a failure or a signal, or when at most `left` scripts run. */
static enum exit_code supervise_until(struct trial *trial, unsigned left) {
    uint64_t due_ms = 0;

    while (trial_signal == 0) {
        unsigned running = trial_count_scripts(trial);
        enum exit_code code = trial_check_recorders(trial);

        if (code == EXIT_CODE_DONE) {
            code = check_scripts(trial);
        }
        if (code != EXIT_CODE_DONE || running <= left) {
            return code;
        }
        stop_late_scripts(trial);
        if (monotonic_ms() >= due_ms) {
            trial_show_steps(trial, &trial->members[0]);
            trial_show_wait(trial);
            due_ms = monotonic_ms() + PROGRESS_INTERVAL_MS;
        }
        trial_relay_output(trial, PROGRESS_INTERVAL_MS / 4);
    }
    say("stopping %s: %s", name_local_members(trial), strsignal(trial_signal));
    return EXIT_CODE_NO;
}

/* Gives the scripts that are still running the final model. */
static enum exit_code end_training(struct trial *trial) {
    const double deadline_s = monotonic_s() + AGREEMENT_S;

    while (!trial_compare_models(trial).are_equal && trial_signal == 0 &&
           monotonic_s() < deadline_s) {
        trial_relay_output(trial, TRIAL_POLL_MS);
    }
    return set_trainer_states(trial, "/api/v1/model/trainer?state=ended");
}

/* Whether a run that finds its work done succeeds, and saves the model. */
static bool may_be_complete(const struct trial *trial) {
    return trial->start_steps != 0 &&
           (trial->privacy.blocks != 0 || trial->join != NULL ||
            trial->flower.count != 0);
}

static void serve_last_model(struct trial *trial) {
    const double wait_s =
        fmin(fmax(LINGER_STEPS * trial->step_s, LINGER_MIN_S), LINGER_MAX_S);
    const double deadline_s = monotonic_s() + wait_s;

    trial_relay_output(trial, 0);
    trial_show_steps(trial, &trial->members[0]);
    if (!trial->options->quiet) {
        say("finished; serving the model to the other members for %g s",
            wait_s);
    }
    while (trial_signal == 0 && monotonic_s() < deadline_s) {
        trial_relay_output(trial, PROGRESS_INTERVAL_MS);
    }
}

static enum exit_code run_scripts(struct trial *trial) {
    enum exit_code code = trial_start_scripts(trial);
    unsigned first = 0;

    if (code == EXIT_CODE_DONE) {
        code = supervise_until(trial, trial->member_count - 1);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    while (trial->members[first].script.guard != 0) {
        first++;
    }
    code = end_training(trial);
    if (code == EXIT_CODE_DONE) {
        find_late_scripts(trial);
        code = supervise_until(trial, 0);
    }
    for (unsigned i = 0; i < trial->member_count; i++) {
        if (code == EXIT_CODE_DONE && trial->members[i].is_stopped) {
            code = EXIT_CODE_NO;
        }
    }
    if (code == EXIT_CODE_DONE && trial->join != NULL) {
        serve_last_model(trial);
    }
    if (code == EXIT_CODE_DONE &&
        trial_compare_models(trial).steps == trial->start_steps) {
        trial_relay_output(trial, 0);
        if (may_be_complete(trial)) {
            return EXIT_CODE_DONE;
        }
        if (trial->start_steps != 0) {
            say("nothing was trained: the model already has %lld steps; ask "
                "for more in the script, or delete %s to start afresh",
                trial->start_steps, trial->work);
            return EXIT_CODE_NO;
        }
        say("nothing was trained: the script of member %u exited before the "
            "first step; every script must submit its weights with "
            "qres.Swarm().average(), qres.train_flower() or `qres swarm "
            "average`",
            trial->members[first].index);
        return EXIT_CODE_NO;
    }
    return code;
}

static enum exit_code train_and_save(struct trial *trial) {
    enum exit_code code =
        set_trainer_states(trial, "/api/v1/model/trainer?state=supervised");
    enum exit_code saved = EXIT_CODE_DONE;
    bool is_complete;
    struct trial_models models;

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    trial->start_steps = trial_compare_models(trial).steps;
    catch_trial_signals();
    trial_show_start(trial);
    code = run_scripts(trial);
    trial_stop_scripts(trial);
    mask_trial_signals(SIG_BLOCK);
    models = trial_compare_models(trial);
    if (models.newest != NULL) {
        trial_show_steps(trial, models.newest);
    }
    is_complete = may_be_complete(trial) &&
                  (code == EXIT_CODE_DONE || trial->privacy.blocks != 0);
    if (!is_complete && trial->empty_steps != 0 &&
        trial->empty_steps == models.steps - trial->start_steps) {
        if (code == EXIT_CODE_DONE) {
            say("nothing was trained: %s abstained from every step; "
                "check their data, and delete %s to repeat those steps",
                trial->has_groups ? "all groups, which train only if each "
                                    "member has a change,"
                                  : "all members",
                trial->work);
        }
        return code != EXIT_CODE_DONE ? code : EXIT_CODE_NO;
    }
    if (is_complete || models.steps > trial->start_steps ||
        trial->shown_steps > trial->start_steps) {
        saved = trial_save_model(trial, &models);
    }
    if (trial->has_groups && trial->empty_steps != 0) {
        say("warning: %lld of %lld steps left the model unchanged, because "
            "every group had a member that abstained or whose change was zero; "
            "see the scripts' warnings",
            (long long)trial->empty_steps, models.steps - trial->start_steps);
    }
    if (code == EXIT_CODE_DONE && models.steps > trial->start_steps &&
        trial_report_unused_groups(trial)) {
        code = EXIT_CODE_NO;
    }
    return code != EXIT_CODE_DONE ? code : saved;
}

enum exit_code run_swarm_trial(const struct options *options) {
    struct trial trial = {.options = options,
                          .directory = options->operands[1]};
    enum exit_code code;

    trial.members = calloc(TRIAL_MEMBERS_MAX, sizeof *trial.members);
    if (trial.members == NULL) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    (void)signal(SIGCHLD, SIG_DFL); /* ignoring it discards exit statuses */
    code = open_trial(&trial);
    if (code == EXIT_CODE_DONE) {
        code = trial_start_recorders(&trial);
    }
    if (code == EXIT_CODE_DONE) {
        code = train_and_save(&trial);
    }
    trial_stop_recorders(&trial);
    qres_buffer_free(&trial.response.bytes);
    free(trial.members);
    free(trial.initial);
    flower_command_free(&trial.flower);
    if (trial_signal != 0) { /* so that a calling shell stops too */
        (void)signal(trial_signal, SIG_DFL);
        (void)raise(trial_signal);
    }
    mask_trial_signals(SIG_UNBLOCK);
    return code;
}
