/*
 * qresd.c: records what programs print, files that grow, and datagrams.
 *
 * Program: qresd.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "coding.h"
#include "heap.h"
#include "life_cycle.h"
#include "listening.h"
#include "own_program.h"
#include "presets.h"
#include "rows_apart.h"
#include "run_result.h"
#include "settings_show.h"
#include "state_folder.h"
#include "wall_clock.h"

static const char usage[] =
    "Usage: qresd SOURCE... [OPTION...]\n"
    "\n"
    "Records lines of numbers until it is stopped. What was read is safe on "
    "the\n"
    "disk within 5 seconds; `qres query` gives it back.\n"
    "\n"
    "  --stdin STREAM        lines of standard input, until they end\n"
    "  --follow STREAM=FILE  lines added to a file, FIFO or serial port\n"
    "  --udp STREAM=PORT     a line or more a datagram, from this machine;\n"
    "                        ADDRESS:PORT listens elsewhere\n"
    "  --post STREAM         what HTTP brings, see --http\n"
    "                        Sources of the streams home/north and home/south\n"
    "                        share the table home\n"
    "  --by-name STREAM      its lines begin with a name, as in \"north\n"
    "                        21.5\": what several say at a time is one row\n"
    "  --state DIR           where all is kept (default: $QRES_STATE, or\n"
    "                        /var/lib/qres for root, else\n"
    "                        ~/.local/state/qres)\n"
    "  --keep-days N         take files of older days away\n"
    "  --keep-size BYTES     take the oldest away until the rest has that\n"
    "                        size; K, M and G may stand behind the number\n"
    "  --watch-days N        compare columns over so many days (default 56;\n"
    "                        0: never), to tell which of them lies\n"
    "  --exec PROGRAM        run it for each event, with the words KIND\n"
    "                        STREAM TEXT; kinds: storm, calm, still, moves,\n"
    "                        silent, back, unwritten, written, new-file,\n"
    "                        suspect, frozen, missing, healthy, replaced,\n"
    "                        joined, banned\n"
    "  --join FILE           be a member of the swarm that this file of `qres\n"
    "                        swarm init` is for; twice for a swarm and\n"
    "                        neighbours\n"
    "  --listen PORT         for other members (default 7300), or\n"
    "                        ADDRESS:PORT; the second node has the next port\n"
    "  --speaks STREAM       whose first column of numbers teaches the node;\n"
    "                        STREAM:COLUMN names one (default: the first\n"
    "                        stream)\n"
    "  --http PORT           answer HTTP from this machine; ADDRESS:PORT\n"
    "                        answers there, and wants a token\n"
    "  --token-file FILE     whose text each request must bring\n"
    "  --dashboard FOLDER    has the pages that HTTP gives to browsers\n"
    "                        (default: those that were installed)\n"
    "  --record-events FILE  what happens to the node, without its secret,\n"
    "                        for `qres-sim replay`\n"
    "  --events-size BYTES   that these files may take (default 64M)\n"
    "  --privacy EPSILON     what all that the node says may tell of its\n"
    "                        samples; also --privacy-delta, -releases, -bound\n"
    "                        and -days, see docs/PRIVACY.md\n"
    "  --masked yes          tell others no model but in sums of a group\n"
    "  --proofs-always yes   only where each model in them is proved, not\n"
    "                        where members have to prove theirs when asked\n"
    "  --preset NAME         minimal, production or high-security: what is "
    "not\n"
    "                        said otherwise of privacy and HTTP, see\n"
    "                        docs/PRIVACY.md\n"
    "  --token-always yes    HTTP wants a token from this machine, too\n"
    "  --http-read-only yes  HTTP brings no rows, and stops no node\n"
    "  --config FILE         the same keys, as KEY = VALUE; those of a stream\n"
    "                        (follow, udp, stdin) stand below [stream NAME]\n"
    "  --show                print the settings as they hold and who said "
    "each\n"
    "  --test                print the first row of each stream, keep nothing\n"
    "  --tend                do once what a recorder has done each hour: code\n"
    "                        old days anew, compare columns, say what was\n"
    "                        found\n"
    "  --help, --version\n";

enum { SIGNALS = 4 };

static uv_signal_t signals[SIGNALS];

/* ---- options ------------------------------------------------------------ */

static int wrong(const char *reason) {
    bool asks = reason[strlen(reason) - 1] == '?';

    news("%s%s qresd --help", reason, asks ? " See" : "; see");
    return 2;
}

/* "oven=5140" is 5140 of stream oven. */
static int take_setting(struct settings *settings, const char *key,
                        const char *word) {
    bool by_name = strcmp(key, "by-name") == 0;
    bool is_alone =
        strcmp(key, "stdin") == 0 || strcmp(key, "post") == 0 || by_name;
    bool has_stream = strcmp(key, "follow") == 0 || strcmp(key, "udp") == 0;
    const char *equals = has_stream ? strchr(word, '=') : NULL;
    char *stream;
    bool is_right;
    char reason[REASON_SIZE] = "out of memory";

    if (has_stream && equals == NULL) {
        (void)snprintf(reason, sizeof reason,
                       "--%s STREAM=%s is wanted, not \"%.80s\"", key,
                       strcmp(key, "udp") == 0 ? "PORT" : "FILE", word);
        return wrong(reason);
    }
    stream = strndup(word, has_stream ? (size_t)(equals - word) : strlen(word));
    is_right =
        stream != NULL &&
        settings_put(settings, has_stream || is_alone ? stream : NULL, key,
                     has_stream ? equals + 1
                     : by_name  ? "yes"
                                : word,
                     reason);
    free(stream);
    return is_right ? 0 : wrong(reason);
}

static const struct option known[] = {
    {"stdin", required_argument, NULL, 's'},
    {"follow", required_argument, NULL, 's'},
    {"udp", required_argument, NULL, 's'},
    {"post", required_argument, NULL, 's'},
    {"by-name", required_argument, NULL, 's'},
    {"state", required_argument, NULL, 's'},
    {"keep-days", required_argument, NULL, 's'},
    {"keep-size", required_argument, NULL, 's'},
    {"watch-days", required_argument, NULL, 's'},
    {"exec", required_argument, NULL, 's'},
    {"join", required_argument, NULL, 's'},
    {"listen", required_argument, NULL, 's'},
    {"speaks", required_argument, NULL, 's'},
    {"http", required_argument, NULL, 's'},
    {"token-file", required_argument, NULL, 's'},
    {"dashboard", required_argument, NULL, 's'},
    {"record-events", required_argument, NULL, 's'},
    {"events-size", required_argument, NULL, 's'},
    {"privacy", required_argument, NULL, 's'},
    {"privacy-delta", required_argument, NULL, 's'},
    {"privacy-releases", required_argument, NULL, 's'},
    {"privacy-bound", required_argument, NULL, 's'},
    {"privacy-days", required_argument, NULL, 's'},
    {"masked", required_argument, NULL, 's'},
    {"proofs-always", required_argument, NULL, 's'},
    {"preset", required_argument, NULL, 's'},
    {"token-always", required_argument, NULL, 's'},
    {"http-read-only", required_argument, NULL, 's'},
    {"config", required_argument, NULL, 'c'},
    {"show", no_argument, NULL, 'w'},
    {"test", no_argument, NULL, 't'},
    {"tend", no_argument, NULL, 'd'},
    {"help", no_argument, NULL, 'h'},
    {"version", no_argument, NULL, 'v'},
    {NULL, 0, NULL, 0}};

/* 0, or the exit code + 1. */
static int take_options(struct recorder *recorder, int count, char **words) {
    struct settings *settings = &recorder->settings;
    char reason[REASON_SIZE];
    int bad = 0;
    bool is_empty;
    int letter;
    int at = 0;

    while (bad == 0 &&
           (letter = getopt_long(count, words, "", known, &at)) != -1) {
        switch (letter) {
        case 's':
            bad = take_setting(settings, known[at].name, optarg);
            break;
        case 'c':
            bad = settings_read(settings, optarg, reason) ? 0 : wrong(reason);
            break;
        case 't':
            recorder->is_test = true;
            break;
        case 'd':
            recorder->is_tending = true;
            break;
        case 'w':
            recorder->is_shown = true;
            break;
        case 'h':
            (void)fputs(usage, stdout);
            return 1;
        case 'v':
            (void)puts("qresd " QRES_VERSION_TEXT);
            return 1;
        default:
            return 3;
        }
    }
    if (bad == 0 && optind < count) {
        bad = wrong("options are wanted, and no other words");
    }
    /* Presets can be looked at before there is anything to record. */
    is_empty = settings->count == 0 && settings->join_count == 0;
    if (bad == 0 && !(presets_apply(settings, reason) &&
                      ((recorder->is_shown && is_empty) ||
                       settings_check(settings, reason)))) {
        bad = wrong(reason);
    }
    return bad == 0 ? 0 : bad + 1;
}

static bool check_settings(const struct recorder *recorder) {
    struct recorder *next = calloc(1, sizeof *next);
    bool is_valid;

    if (next == NULL) {
        return false;
    }
    optind = 0;
    is_valid = take_options(next, recorder->word_count, recorder->words) == 0;
    settings_free(&next->settings);
    free(next);
    return is_valid;
}

/* ---- signals ------------------------------------------------------------ */

static void close_signals(struct recorder *recorder) {
    for (unsigned i = 0; i < SIGNALS; i++) {
        if (recorder->is_again && signals[i].signum == SIGHUP) {
            uv_unref((uv_handle_t *)&signals[i]); /* still heard */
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
    } else if (number == SIGUSR1) {
        recorder_leave_swarm(recorder);
    } else {
        recorder->is_again = false;
        recorder_stop(recorder);
    }
    recorder->is_stopped = recorder->is_ending || recorder->sources[0].is_over;
}

static int begin(struct recorder *recorder) {
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1};
    int bad = uv_loop_init(&recorder->loop);

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* a write fails instead */
    for (unsigned i = 0; i < SIGNALS && bad == 0; i++) {
        signals[i].data = recorder;
        bad = uv_signal_init(&recorder->loop, &signals[i]);
        if (bad == 0) {
            bad = uv_signal_start(&signals[i], is_signalled, numbers[i]);
        }
    }
    if (bad == 0) {
        bad = recorder_start_timer(recorder);
    }
    if (bad != 0) {
        news("%s", uv_strerror(bad));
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

int main(int argc, char **argv) {
    static struct recorder recorder;
    int bad;

    if (argc == 5 && strcmp(argv[1], CODING_OPTION) == 0) {
        return code_here(argv[2], argv[3], argv[4]);
    }
    if (argc == 7 && strcmp(argv[1], ROWS_OPTION) == 0) {
        return rows_print(argv + 2);
    }
    open_standard_files();
    listening_take_over();
    bad = wall_clock_set(getenv(WALL_CLOCK_NAME))
              ? take_options(&recorder, argc, argv)
              : wrong(WALL_CLOCK_WANTED) + 1;
    heap_share();
    recorder.word_count = argc;
    recorder.words = argv;
    recorder.check_settings = check_settings;
    recorder.on_finish = close_signals;
    if (bad == 0) {
        recorder.state = state_folder(recorder.settings.state);
        if (recorder.state != NULL && !recorder.is_tending) {
            settings_warn(&recorder.settings, recorder.state);
        }
        bad =
            recorder.state == NULL ? 4
            : recorder.is_shown
                ? (settings_show(&recorder.settings, recorder.state, stdout), 1)
            : recorder.is_tending
                ? (tend(&recorder.settings, recorder.state) == 0 ? 1 : 4)
            : begin(&recorder) != 0 ? 4
                                    : 0;
    }
    if (bad != 0) {
        free(recorder.state);
        settings_free(&recorder.settings);
        return bad - 1;
    }
    tending_warn(&recorder.settings);
    if (getenv(WALL_CLOCK_NAME) != NULL) { /* maybe by mistake */
        news(WALL_CLOCK_NAME " is set: times are those of a story, and pass "
                             "%u times as fast",
             (unsigned)wall_clock_speed());
    }
    bad = recorder_open(&recorder);
    listening_settle();
    (void)uv_run(&recorder.loop, UV_RUN_DEFAULT);
    bad = bad != 0 ? 3
          : recorder.is_test
              ? run_result_of_test(recorder.sources, recorder.settings.count,
                                   recorder.is_stopped)
              : run_result_say(recorder.sources, recorder.settings.count);
    recorder_close(&recorder);
    if (recorder.is_again) {
        listening_hand_on();
        own_program_restart(argv);
        news("cannot start again: %s", strerror(errno));
        return 3;
    }
    return bad;
}
