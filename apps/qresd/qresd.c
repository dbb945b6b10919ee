/*
 * qresd.c: records what programs print, files that grow, and datagrams.
 *
 * Program: qresd.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base_os.h"
#include "input.h"
#include "listening.h"
#include "log_output.h"
#include "own_program.h"
#include "qresd_options.h"
#include "recorder_daemon.h"
#include "recorder_node.h"
#include "recorder_source.h"
#include "release_guard.h"
#include "remote_target.h"
#include "replica_backup.h"
#include "change_notes.h"
#include "run_result.h"
#include "sensor_review.h"
#include "setting_keys.h"
#include "wall_clock.h"

enum { QRESD_EXIT_USAGE = 2, QRESD_EXIT_IO = 3 };
enum { SIGNALS = 4, OPEN_FILES_WANTED = 32768 };

static uv_signal_t signals[SIGNALS];
static pthread_t main_thread;

static bool check_next_protection(const struct settings *next,
                                  const char *state) {
    char reason[REASON_SIZE];

    if (!membership_check_protection(next, state, reason, sizeof reason)) {
        news("%s", reason);
        return false;
    }
    return true;
}

static bool reserve_next_state(const struct recorder *recorder,
                               const struct settings *next) {
    char *state = state_folder(next->state);
    bool is_reserved = state != NULL && check_next_protection(next, state);

    if (is_reserved) {
        (void)state_folder_create(state, &(struct fault){0});
        is_reserved = source_set_reserve(next, state);
    }
    if (is_reserved && next->rules != NULL &&
        !rule_set_can_lock(&recorder->rules, state)) {
        rule_set_log_lockout(state);
        is_reserved = false;
    }
    free(state);
    return is_reserved;
}

/* A test runs outside the service, where its token files do not exist. */
static bool accept_token_files(const struct qresd_options *options) {
    struct token_files files;
    struct fault fault = {0};

    if (options->settings->http != NULL && !options->test &&
        !options->check_notifications && !options->tend &&
        secrets_read_tokens(options->settings, &files, &fault) != QRES_OK) {
        news("%s", fault.reason);
    }
    return fault.result == QRES_OK;
}

static bool accept_secret_files(const struct qresd_options *options) {
    return qresd_must_keep_recording(options) ||
           (secrets_check_files(options->settings) &&
            accept_token_files(options));
}

static bool read_settings(const struct recorder *recorder,
                          struct settings *next) {
    struct qresd_options options = {.settings = next};

    if (!qresd_options_parse(&options, recorder->word_count, recorder->words)) {
        return false;
    }
    settings_digest_system(next);
    return accept_secret_files(&options) && learner_set_check(next) &&
           web_check_tls(next) &&
           (recorder->is_test || reserve_next_state(recorder, next));
}

/* ---- signals ------------------------------------------------------------ */

static void mask_signal(int how, int number) {
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, number);
    (void)pthread_sigmask(how, &set, NULL);
}

/* The main thread blocks the signal, so it stays pending across execv(). */
static void defer_signal(int number) {
    (void)pthread_kill(main_thread, number);
}

/*
 * A reload leaves signals to the next start, which first takes over the sockets
 * and joins the swarm. SIGHUP needs no deferral, because that start reads the
 * configuration anyway.
 */
static void defer_signals(void) {
    struct sigaction deferral = {.sa_handler = defer_signal,
                                 .sa_flags = SA_RESTART};

    (void)sigemptyset(&deferral.sa_mask);
    for (unsigned i = 0; i < SIGNALS; i++) {
        if (signals[i].signum != SIGHUP) {
            mask_signal(SIG_BLOCK, signals[i].signum);
            /* The worker threads do not block it. */
            (void)sigaction(signals[i].signum, &deferral, NULL);
        }
    }
}

static bool is_stop_deferred(void) {
    sigset_t pending;

    return sigpending(&pending) == 0 && (sigismember(&pending, SIGINT) == 1 ||
                                         sigismember(&pending, SIGTERM) == 1);
}

static void close_signals(struct recorder *recorder) {
    for (unsigned i = 0; i < SIGNALS; i++) {
        if (recorder->is_again) { /* closing would restore the default action */
            uv_unref((uv_handle_t *)&signals[i]);
        } else {
            uv_close((uv_handle_t *)&signals[i], NULL);
        }
    }
}

static void is_signalled(uv_signal_t *handle, int number) {
    struct recorder *recorder = handle->data;

    if (number == SIGHUP) {
        if (!recorder->is_ending) {
            recorder_reload(recorder);
        }
    } else if (recorder->is_again) { /* libuv had already queued it */
        defer_signal(number);
    } else if (number == SIGUSR1) {
        recorder_leave_swarm(recorder);
    } else {
        recorder_stop(recorder);
    }
    recorder->is_stopped =
        recorder->is_ending ||
        (recorder->set.count != 0 && recorder->set.sources[0].is_over);
}

static int begin(struct recorder *recorder) {
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1};
    int bad = uv_loop_init(&recorder->loop);

    main_thread = pthread_self();
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* a write fails instead */
    for (unsigned i = 0; i < SIGNALS && bad == 0; i++) {
        signals[i].data = recorder;
        bad = uv_signal_init(&recorder->loop, &signals[i]);
        if (bad == 0) {
            bad = uv_signal_start(&signals[i], is_signalled, numbers[i]);
            mask_signal(SIG_UNBLOCK, numbers[i]);
        }
    }
    if (bad == 0) {
        bad = recorder_start_timer(recorder);
    }
    if (bad != 0) {
        news("cannot start the event loop: %s", uv_strerror(bad));
    }
    return bad;
}

/* Who starts with one of them closed must not have messages in the archive. */
static void open_standard_files(void) {
    int file;

    do {
        file = open("/dev/null", O_RDWR);
    } while (file >= 0 && file <= STDERR_FILENO);
    (void)close(file);
}

/* Each stream keeps several files open, and the usual limit is 1,024. */
static void raise_file_limit(void) {
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
        limit.rlim_cur < OPEN_FILES_WANTED) {
        limit.rlim_cur = limit.rlim_max < OPEN_FILES_WANTED ? limit.rlim_max
                                                            : OPEN_FILES_WANTED;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* Records until the end; returns the exit code. */
static int record(struct recorder *recorder) {
    int bad;

    raise_file_limit();
    tending_warn(&recorder->settings);
    if (getenv(WALL_CLOCK_NAME) != NULL) { /* maybe by mistake */
        news(WALL_CLOCK_NAME
             " is set: using a simulated clock at %u times real speed",
             (unsigned)wall_clock_speed());
    }
    if (recorder->is_test && recorder->settings.influx) {
        news("--test does not accept InfluxDB writes; to try a client, run the "
             "recorder with a temporary --state directory");
    }
    bad = recorder_open(recorder);
    listening_settle();
    (void)uv_run(&recorder->loop, UV_RUN_DEFAULT);
    return bad != 0 ? QRESD_EXIT_IO
           : recorder->is_test
               ? run_result_of_test(recorder->set.sources,
                                    recorder->settings.count,
                                    recorder->is_stopped)
               : run_result_say(recorder->set.sources, recorder->set.count);
}

/* The first write reports a directory that cannot be created. */
static void protect_state(const char *state) {
    struct stat facts;

    (void)state_folder_create(state, &(struct fault){0});
    if (state_close_to_others(state)) {
        return;
    }
    (void)umask(umask(S_IRWXO) | S_IRWXO);
    if (stat(STATE_PATH("%s/archive", state), &facts) == 0 &&
        (facts.st_mode & S_IRWXO) != 0) {
        news("warning: other users can access the state directory; run `sudo "
             "chmod o-rwx %s`, or mount its file system with umask=077",
             SHELL_WORD(state));
    }
}

static int take_over_state(const char *state, bool is_recording) {
    struct fault fault = {0};

    if (is_recording) {
        protect_state(state);
    }
    if (backup_promote(state, &fault) != QRES_OK ||
        release_guard_place(state, &fault) != QRES_OK) {
        news("%s", fault.reason);
    } else if (is_recording || access(state, F_OK) == 0) {
        release_defaults_store(state);
    }
    return fault.result;
}

/* Without a source, a misspelt state directory would go unnoticed. */
static int maintain(const struct qresd_options *options, char *state) {
    const struct settings *settings = options->settings;
    struct fault fault = {0};
    bool has_source = settings->count != 0 || settings->join_count != 0 ||
                      settings_accept_measurements(settings);
    char origin[CHANGE_ORIGIN_SIZE];

    change_notes_origin("qresd --trust-clock", origin);
    if (!has_source && access(state, R_OK | X_OK) != 0) {
        news("%s: cannot open the state directory: %s; check --state", state,
             strerror(errno));
        return QRES_E_IO;
    }
    /* A recorder's own maintenance keeps the user of that recorder. */
    if (getenv(VERDICT_ALERTS_VARIABLE) == NULL &&
        directory_owner_adopt(state, &fault) != QRES_OK) {
        news("%s: %s", state, fault.reason);
        return fault.result;
    }
    RETURN_IF_ERROR(take_over_state(state, false));
    if (options->trust_clock) {
        char line[CHANGE_ORIGIN_SIZE + 80];

        (void)state_folder_create(state, &(struct fault){0});
        RETURN_IF_ERROR(tending_trust_clock(state));
        (void)snprintf(line, sizeof line,
                       "%s confirmed the time up to which rows expire", origin);
        (void)change_notes_add(state, line);
    }
    return options->tend ? tend(settings, state) : QRES_OK;
}

/* Does what the options ask for, other than recording. */
static int run_once(const struct qresd_options *options) {
    char *state;
    int code = 0;

    if (options->help) {
        /* Releases ignored what follows --help, so no topic makes it fail. */
        (void)qresd_print_help(options->help_topic, true);
        return 0;
    }
    if (options->version) {
        (void)puts("qresd " QRES_VERSION_TEXT);
        return 0;
    }
    state = state_folder(options->settings->state);
    if (state == NULL) {
        return QRESD_EXIT_IO;
    }
    if (!options->tend && !options->trust_clock) {
        options->settings->has_old_defaults = release_defaults_are_old(state);
        settings_warn(options->settings);
    }
    if (options->show) {
        (void)secrets_check_files(options->settings);
        settings_show(options->settings, state, stdout);
    } else if (maintain(options, state) != QRES_OK) {
        code = QRESD_EXIT_IO;
    }
    free(state);
    return code;
}

static int run_recorder(struct recorder *recorder) {
    int code;

    recorder->state = state_folder(recorder->settings.state);
    if (recorder->state == NULL) {
        return QRESD_EXIT_IO;
    }
    recorder->settings.has_old_defaults =
        release_defaults_are_old(recorder->state);
    settings_warn(&recorder->settings);
    settings_digest_system(&recorder->settings);
    if ((!recorder->is_test &&
         take_over_state(recorder->state, true) != QRES_OK) ||
        begin(recorder) != 0) {
        free(recorder->state);
        return QRESD_EXIT_IO;
    }
    if (!recorder->is_test) {
        state_track_files(recorder->state);
    }
    code = record(recorder);
    recorder_close(recorder);
    /* The next start would exit successfully, and so hide a loss. */
    if (recorder->is_again && (code == 0 || !is_stop_deferred())) {
        mask_signal(SIG_BLOCK, SIGHUP);
        listening_hand_on();
        log_output_drain();
        own_program_restart(recorder->words);
        news("cannot restart to reload the configuration: %s; recording has "
             "stopped, so start qresd again",
             strerror(errno));
        return QRESD_EXIT_IO;
    }
    return code;
}

static int check_notifications(struct recorder *recorder) {
    (void)signal(SIGPIPE, SIG_IGN);
    return recorder_check_notifications(recorder) ? 0 : QRESD_EXIT_IO;
}

/* Signals to the whole service are left to the recorder, which stops it. */
static void ignore_service_signals(void) {
    static const int ignored[] = {SIGINT,  SIGTERM, SIGHUP,
                                  SIGUSR1, SIGPIPE, SIGXFSZ};

    for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++) {
        (void)signal(ignored[i], SIG_IGN);
    }
}

static int run_forwarder(char **arguments) {
    ignore_service_signals();
    return forward_child_run(arguments);
}

static int run_notification_sender(char **arguments) {
    ignore_service_signals();
    return remote_sender_run(arguments);
}

/* The processes that a recorder starts to read its store. */
static const struct {
    const char *option;
    int word_count; /* at least */
    int (*run)(char **words);
} children[] = {
    {STREAM_QUERY_OPTION, 3, stream_query_print},
    {INFLUXQL_OPTION, INFLUXQL_ARGUMENT_COUNT, influxql_print},
    {INFLUXQL_PACKED_OPTION, INFLUXQL_ARGUMENT_COUNT, influxql_print_packed},
    {CONTINUOUS_OPTION, CONTINUOUS_ARGUMENT_COUNT, continuous_child_run},
    {CADENCE_SCAN_OPTION, 4, cadence_scan_print},
    {RULE_SCAN_OPTION, 4, rule_scan_print},
    {RULE_REPLAY_OPTION, 10, rule_replay_print},
    {RULE_PREVIEW_OPTION, 3, rule_preview_print},
    {PINS_OPTION, 1, pins_print},
    {STORAGE_OPTION, STORAGE_ARGUMENT_COUNT, storage_print},
    {REMOTE_SENDER_OPTION, REMOTE_SENDER_ARGUMENT_COUNT,
     run_notification_sender},
    {FIT_OPTION, 3, fit_child_run},
    {FORWARD_CHILD_OPTION, FORWARD_CHILD_ARGUMENT_COUNT, run_forwarder}};

static int print_help_topic(const char *topic) {
    if (!qresd_print_help(topic, false)) {
        return QRESD_EXIT_USAGE;
    }
    return fflush(stdout) == 0 && !ferror(stdout) ? 0 : QRESD_EXIT_IO;
}

int main(int argc, char **argv) {
    static struct recorder recorder;
    struct qresd_options options = {.settings = &recorder.settings};
    int code = QRESD_EXIT_USAGE;

    child_bind_to_parent();
    (void)atexit(log_output_drain);
    if (checkpoint_run_child(argc, argv)) {
        return 0;
    }
    for (size_t i = 0; i < sizeof children / sizeof *children; i++) {
        if (argc >= 2 + children[i].word_count &&
            strcmp(argv[1], children[i].option) == 0) {
            (void)wall_clock_set(getenv(WALL_CLOCK_NAME));
            return children[i].run(argv + 2);
        }
    }
    if ((argc == 2 || argc == 3) && strcmp(argv[1], "help") == 0) {
        return print_help_topic(argv[2]);
    }
    open_standard_files();
    listening_take_over();
    if (!wall_clock_set(getenv(WALL_CLOCK_NAME))) {
        qresd_usage_error(WALL_CLOCK_WANTED);
    } else if (qresd_options_parse(&options, argc, argv)) {
        heap_share();
        recorder.is_test = options.test;
        recorder.word_count = argc;
        recorder.words = argv;
        recorder.read_settings = read_settings;
        recorder.on_reload = defer_signals;
        recorder.is_stop_deferred = is_stop_deferred;
        recorder.on_finish = close_signals;
        code = options.help || options.version || options.show ||
                       options.tend || options.trust_clock
                   ? run_once(&options)
               : !accept_secret_files(&options) ? QRESD_EXIT_IO
               : options.check_notifications    ? check_notifications(&recorder)
                                                : run_recorder(&recorder);
    }
    settings_free(&recorder.settings);
    return code;
}
