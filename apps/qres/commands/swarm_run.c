/*
 * swarm_run.c: qres swarm run: trains with all members on this machine.
 *
 * Program: qres.
 *
 * Steps wait for every script, and training ends when the first script exits,
 * so that all members finish with the model that is saved.
 */
#include "swarm_actions.h"

#ifdef QRES_HAVE_SODIUM

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base_platform.h"
#include "directories.h"
#include "link_udp.h"
#include "swarm_growth.h"
#include "swarm_run.h"
#include "wall_clock.h"

#define PROGRESS_INTERVAL_MS 200
#define AGREEMENT_S          10.0 /* allowed for the last model to spread */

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

static enum exit_code read_trial_swarm(struct trial *trial,
                                       const struct issuer *issuer) {
    if (issuer->join.training.projection == QRES_PROJECTION_NONE) {
        return say_usage("swarm",
                         "%s: this swarm has no model file to train; create "
                         "one with `qres swarm create`",
                         trial->directory);
    }
    /* A second holder of a member's key could sign a conflicting model. */
    if (has_remote_contact(&issuer->join)) {
        return say_usage("swarm",
                         "%s: this swarm is for several machines, and a trial "
                         "must not use their keys; create another swarm "
                         "without --contacts",
                         trial->directory);
    }
    trial->privacy = join_privacy_terms(&issuer->join.privacy);
    trial->step_s = (double)issuer->policy.period_us / 1e6 / wall_clock_speed();
    memcpy(&trial->port_seed, issuer->policy.swarm, sizeof trial->port_seed);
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

    (void)snprintf(trial->work, sizeof trial->work, "%s/run", trial->directory);
    (void)snprintf(path, sizeof path, "%s/lock", trial->work);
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
    struct issuer issuer = {0};
    struct fault fault = {0};
    enum exit_code code;

    if (!platform_exists(trial->directory)) {
        say("%s: no such directory; create the swarm with `qres swarm create`",
            trial->directory);
        return EXIT_CODE_IO;
    }
    code = issuer_open(&issuer, trial->directory, &fault) == QRES_OK
               ? read_trial_swarm(trial, &issuer)
               : fault_say(&fault, trial->directory);
    issuer_close(&issuer);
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
            say("the recorder of member %u did not accept POST %s; see %s", i,
                target, member->log);
            return EXIT_CODE_IO;
        }
    }
    return EXIT_CODE_DONE;
}

static enum exit_code check_scripts(struct trial *trial) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        int status = trial->members[i].script.status;
        int number = status - PROCESS_SIGNAL_STATUS;

        if (status == 0) {
            continue;
        }
        trial_relay_output(trial, 0);
        if (number > 0 && number <= SIGTERM) {
            say("the script of member %u ended with signal %d (%s); stopping "
                "all members",
                i, number, strsignal(number));
        } else {
            say("the script of member %u exited with status %d; stopping all "
                "members",
                i, status);
        }
        return EXIT_CODE_NO;
    }
    return EXIT_CODE_DONE;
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
        if (monotonic_ms() >= due_ms) {
            trial_show_steps(trial, &trial->members[0]);
            trial_show_wait(trial);
            due_ms = monotonic_ms() + PROGRESS_INTERVAL_MS;
        }
        trial_relay_output(trial, PROGRESS_INTERVAL_MS / 4);
    }
    say("stopping all members: %s", strsignal(trial_signal));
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

static bool is_model_final(const struct trial *trial) {
    return trial->privacy.blocks != 0 && trial->start_steps != 0;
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
        code = supervise_until(trial, 0);
    }
    if (code == EXIT_CODE_DONE &&
        trial_compare_models(trial).steps == trial->start_steps) {
        trial_relay_output(trial, 0);
        if (is_model_final(trial)) {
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
            first);
        return EXIT_CODE_NO;
    }
    return code;
}

static enum exit_code train_and_save(struct trial *trial) {
    enum exit_code code =
        set_trainer_states(trial, "/api/v1/model/trainer?state=supervised");
    enum exit_code saved = EXIT_CODE_DONE;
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
    if (is_model_final(trial) || models.steps > trial->start_steps ||
        trial->shown_steps > trial->start_steps) {
        saved = trial_save_model(trial, &models);
    }
    return code != EXIT_CODE_DONE ? code : saved;
}

enum exit_code run_swarm_trial(const struct options *options) {
    struct trial trial = {.options = options,
                          .directory = options->operands[1]};
    enum exit_code code;

    if (options->operand_count < 3) {
        return say_usage("swarm", "run requires a command, as in `qres swarm "
                                  "run DIR -- python train.py`");
    }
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
    if (trial_signal != 0) { /* so that a calling shell stops too */
        (void)signal(trial_signal, SIG_DFL);
        (void)raise(trial_signal);
    }
    mask_trial_signals(SIG_UNBLOCK);
    return code;
}

#endif
