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
#include "listening.h"
#include "own_program.h"
#include "presets.h"
#include "rows_apart.h"
#include "run_result.h"
#include "settings_show.h"
#include "source.h"
#include "state_folder.h"
#include "status.h"
#include "tending.h"
#include "wall_clock.h"
#include "web.h"

#define TICK_MS    1000
#define LAST_TICKS 5 /* for a disk that is full when all is over */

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

struct recorder {
    struct settings settings;
    struct source sources[STREAMS_MOST];
    uv_loop_t loop;
    uv_timer_t timer;
    uv_signal_t signals[SIGNALS];
    struct status status;
    struct hook hook;
    struct tending tending;
    char *state;
    unsigned last_ticks; /* in vain, since all sources are over */
    bool is_test;
    bool is_tending; /* this is the other process */
    bool is_shown;   /* the settings are, and no more */
    bool is_stopped; /* somebody waits for its end */
    bool is_again;   /* with the settings as they are now */
    bool is_ending;
    bool is_joining; /* again, once nothing is left of the last time */
    struct membership *membership; /* or NULL */
    struct web *web;               /* or NULL */
    int word_count;
    char **words;
};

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

/* ---- the loop ----------------------------------------------------------- */

static void end_all(struct recorder *recorder) {
    recorder->is_ending = true;
    for (size_t i = 0; i < recorder->settings.count; i++) {
        source_end(&recorder->sources[i]);
    }
}

/*
 * Settings that are wrong are said, and the old ones hold. Else all ends as
 * ever and the program starts anew: nothing is left of the old settings. Who
 * prints into standard input would lose a line by that.
 */
static void read_again(struct recorder *recorder) {
    struct recorder *next = calloc(1, sizeof *next);

    for (size_t i = 0; i < recorder->settings.count; i++) {
        if (recorder->settings.streams[i].kind == SOURCE_STDIN) {
            news("reads standard input, so its settings stay as they are");
            free(next);
            return;
        }
        if (recorder->sources[i].device != NULL) {
            news("cannot reload the settings, as data from %s would be lost; "
                 "restart qresd to apply them",
                 recorder->sources[i].place);
            free(next);
            return;
        }
    }
    optind = 0;
    recorder->is_again =
        next != NULL &&
        take_options(next, recorder->word_count, recorder->words) == 0;
    if (next != NULL) {
        settings_free(&next->settings);
        free(next);
    }
    if (recorder->is_again) {
        news("reads its settings again");
        for (size_t i = 0; i < recorder->settings.count; i++) {
            if (recorder->sources[i].kind == SOURCE_UDP) {
                listening_keep(&recorder->sources[i].uv.handle);
            }
        }
        web_hand_on(recorder->web);
        end_all(recorder);
    }
}

/* `qres node leave`. A node without streams has nothing else to do. */
static void leave_swarm(struct recorder *recorder) {
    if (recorder->status.membership == NULL) {
        return;
    }
    news("leaves the swarm until the next start");
    for (size_t i = 0; i < recorder->settings.count; i++) {
        recorder->sources[i].membership = NULL;
    }
    recorder->status.membership = NULL;
    membership_end(recorder->membership);
    if (recorder->settings.count == 0 && recorder->web == NULL) {
        end_all(recorder);
    }
}

static bool join_swarm(struct recorder *recorder) {
    const char *column;
    size_t speaker = settings_speaker(&recorder->settings, &column);
    bool is_right = membership_open(&recorder->membership, &recorder->settings,
                                    recorder->state, &recorder->hook);

    if (is_right && speaker != recorder->settings.count) {
        recorder->sources[speaker].membership = recorder->membership;
    }
    recorder->status.membership = recorder->membership;
    return is_right;
}

/* Asked for by HTTP. */
static bool steer(void *context, bool is_member) {
    struct recorder *recorder = context;

    if (is_member ==
        (recorder->status.membership != NULL || recorder->is_joining)) {
        return false;
    }
    recorder->is_joining = is_member;
    if (!is_member) {
        leave_swarm(recorder);
    }
    return true;
}

/* Handles of the last membership are gone by the next second. */
static void join_again(struct recorder *recorder) {
    if (recorder->is_joining && !recorder->is_ending &&
        membership_is_over(recorder->membership)) {
        recorder->is_joining = false;
        membership_free(recorder->membership);
        recorder->membership = NULL;
        if (!join_swarm(recorder)) {
            leave_swarm(recorder);
        }
    }
}

static void is_signalled(uv_signal_t *handle, int number) {
    struct recorder *recorder = handle->data;

    if (number == SIGHUP) {
        if (!recorder->is_ending) {
            read_again(recorder);
        }
    } else if (number == SIGUSR1) {
        leave_swarm(recorder);
    } else {
        recorder->is_again = false;
        end_all(recorder);
    }
    recorder->is_stopped = recorder->is_ending || recorder->sources[0].is_over;
}

static void is_second(uv_timer_t *timer) {
    struct recorder *recorder = timer->data;
    /* A node without streams goes on until it is stopped. */
    bool is_over = recorder->settings.count != 0 || recorder->is_ending;
    bool is_done = is_over;
    bool is_failing = false;
    bool is_behind = false;
    bool was_busy = false; /* a slow attempt is not a failed one */

    process_load_tick(&recorder->status.load);
    join_again(recorder);
    if (!recorder->is_test) {
        tending_trim(&recorder->tending, &recorder->settings, recorder->state);
    }
    for (size_t i = 0; i < recorder->settings.count; i++) {
        was_busy |= recorder->sources[i].is_busy;
        if (recorder->sources[i].table == NULL) {
            source_tick(&recorder->sources[i], &recorder->loop);
        }
        is_over &= recorder->sources[i].is_over;
        is_done &= source_is_done(&recorder->sources[i]);
        is_failing |= recorder->sources[i].is_failing;
        is_behind |= source_is_behind(&recorder->sources[i]);
    }
    recorder->last_ticks += is_over && is_failing && !was_busy;
    if (!is_over && !recorder->is_test && !is_behind &&
        recorder->settings.count != 0) {
        tending_tick(&recorder->tending);
    }
    if (!is_done && recorder->last_ticks < LAST_TICKS) {
        /* What is left need not wait for a second; a slow disk has its time. */
        (void)uv_timer_start(timer, is_second,
                             is_over && !is_failing ? 20 : TICK_MS, 0);
        return;
    }
    uv_close((uv_handle_t *)timer, NULL);
    for (unsigned i = 0; i < SIGNALS; i++) {
        if (recorder->is_again && recorder->signals[i].signum == SIGHUP) {
            uv_unref((uv_handle_t *)&recorder->signals[i]); /* still heard */
        } else {
            uv_close((uv_handle_t *)&recorder->signals[i], NULL);
        }
    }
    membership_end(recorder->membership);
    status_close(&recorder->status, recorder->is_again);
    web_close(recorder->web);
    tending_stop(&recorder->tending);
    /* Nothing is recorded until the next start: that waits for no program. */
    hook_end(&recorder->hook, recorder->is_again ? 0 : LAST_TICKS * TICK_MS);
}

static int begin(struct recorder *recorder) {
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1};
    int bad = uv_loop_init(&recorder->loop);

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN); /* a write fails instead */
    for (unsigned i = 0; i < SIGNALS && bad == 0; i++) {
        recorder->signals[i].data = recorder;
        bad = uv_signal_init(&recorder->loop, &recorder->signals[i]);
        if (bad == 0) {
            bad = uv_signal_start(&recorder->signals[i], is_signalled,
                                  numbers[i]);
        }
    }
    if (bad == 0) {
        recorder->timer.data = recorder;
        bad = uv_timer_init(&recorder->loop, &recorder->timer);
    }
    if (bad == 0) {
        bad = uv_timer_start(&recorder->timer, is_second, 100, 0);
    }
    if (bad != 0) {
        news("%s", uv_strerror(bad));
    }
    return bad;
}

static void join_parts(struct recorder *recorder) {
    for (size_t i = recorder->settings.count; i-- > 0;) {
        const struct stream_setting *setting = &recorder->settings.streams[i];
        struct source *source = &recorder->sources[i];
        struct source *table = &recorder->sources[setting->table];

        if (setting->part != NULL) {
            source->part = setting->part;
            source->table = table;
            source->part_number = table->part_count++;
            source->next_part = table->next_part;
            table->next_part = source;
        }
    }
}

static bool open_web(struct recorder *recorder) {
    const struct web_config config = {&recorder->settings,
                                      &recorder->status,
                                      &recorder->hook,
                                      &recorder->loop,
                                      steer,
                                      recorder};

    return recorder->settings.http == NULL || web_open(&recorder->web, &config);
}

static int open_sources(struct recorder *recorder) {
    int bad = 0;

    recorder->hook =
        (struct hook){.loop = &recorder->loop, .exec = recorder->settings.exec};
    recorder->tending.hook = &recorder->hook;
    recorder->tending.words = recorder->words;
    join_parts(recorder);
    for (size_t i = 0; i < recorder->settings.count && bad == 0; i++) {
        const struct stream_setting *setting = &recorder->settings.streams[i];
        struct source *source = &recorder->sources[i];

        source->name = setting->name;
        source->place = setting->place;
        source->kind = setting->kind;
        source->state = recorder->state;
        source->hook = &recorder->hook;
        source->lines.by_name = setting->by_name;
        source->is_test = recorder->is_test;
        bad = source_open(source, &recorder->loop);
    }
    if (bad == 0 && recorder->settings.join_count != 0 && !recorder->is_test) {
        bad = !join_swarm(recorder);
    }
    if (bad != 0) {
        end_all(recorder);
    } else if (!recorder->is_test) {
        recorder->status.sources = recorder->sources;
        recorder->status.count = recorder->settings.count;
        recorder->status.tending = &recorder->tending;
        status_open(&recorder->status, &recorder->loop, recorder->state);
        news("records into %s", recorder->state);
        bad = !open_web(recorder);
        if (bad != 0) {
            end_all(recorder);
        }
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
    bad = open_sources(&recorder);
    listening_settle();
    (void)uv_run(&recorder.loop, UV_RUN_DEFAULT);
    bad = bad != 0 ? 3
          : recorder.is_test
              ? run_result_of_test(recorder.sources, recorder.settings.count,
                                   recorder.is_stopped)
              : run_result_say(recorder.sources, recorder.settings.count);
    for (size_t i = 0; i < recorder.settings.count; i++) {
        source_close(&recorder.sources[i], !recorder.is_stopped);
    }
    membership_free(recorder.membership);
    web_free(recorder.web);
    (void)uv_loop_close(&recorder.loop);
    tending_free(&recorder.tending);
    free(recorder.state);
    settings_free(&recorder.settings);
    if (recorder.is_again) {
        listening_hand_on();
        own_program_restart(argv);
        news("cannot start again: %s", strerror(errno));
        return 3;
    }
    return bad;
}
