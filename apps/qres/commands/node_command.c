/*
 * node_command.c: qres node: what recorders of this machine are doing.
 *
 * Program: qres.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "base_collections.h"
#include "base_json.h"
#include "base_os.h"
#include "directories.h"
#include "node_words.h"
#include "options.h"
#include "state_paths.h"

enum { CHECK_TIMEOUT_S = 30 };

/*
 * A socket that refuses is one of a process that was killed, or of one that is
 * just starting. Its name is the number of the process.
 */
static bool is_dead(const char *path) {
    const char *name = strrchr(path, '/') + 1;
    long pid = strtol(name, NULL, 10);

    return pid > 0 && kill((pid_t)pid, 0) != 0 && errno == ESRCH;
}

/* Returns true after reporting why a running recorder cannot be reached. */
static bool explain(const char *path, int error) {
    char reason[200];

    if (status_socket_read_failure(path, reason, sizeof reason)) {
        say("%s: the recorder is running but could not create this socket: %s; "
            "use a --state on a file system that supports sockets, or its HTTP "
            "API",
            path, reason);
        return true;
    }
    if (error == ECONNREFUSED && is_dead(path)) {
        char *check_path = status_socket_check_path(path);

        if (check_path != NULL) {
            (void)unlink(check_path);
        }
        free(check_path);
        (void)unlink(path);
    }
    if (error == ECONNREFUSED || error == ENOENT || error == ENOTSOCK) {
        return false;
    }
    say("%s: cannot connect to the recorder: %s", path, strerror(error));
    return true;
}

/* Closes `fd`. False if the recorder was killed meanwhile. */
static bool read_answer(int fd, struct qres_buffer *answer) {
    char piece[16384];
    ssize_t got;

    answer->size = 0;
    while ((got = read(fd, piece, sizeof piece)) > 0 &&
           qres_buffer_put(answer, piece, (size_t)got) == QRES_OK) {
    }
    (void)close(fd);
    while (answer->size != 0 && answer->data[answer->size - 1] == '\n') {
        answer->size--;
    }
    return answer->size != 0 && answer->data[answer->size - 1] == '}' &&
           qres_buffer_put(answer, "", 1) == QRES_OK;
}

static bool ask(const char *path, struct qres_buffer *answer,
                bool *is_explained) {
    int fd = status_socket_connect(path, true);

    if (fd < 0) {
        *is_explained |= explain(path, errno);
        return false;
    }
    return read_answer(fd, answer);
}

/*
 * A recorder without a swarm has only `path`. A check must also return if the
 * recorder hangs.
 */
static bool ask_for_check(const char *path, struct qres_buffer *answer,
                          bool *is_explained) {
    const struct timeval limit = {.tv_sec = CHECK_TIMEOUT_S};
    char *check_path = status_socket_check_path(path);
    int fd = check_path == NULL ? -1 : status_socket_connect(check_path, false);

    free(check_path);
    fd = fd >= 0 ? fd : status_socket_connect(path, false);
    if (fd < 0) {
        *is_explained |= explain(path, errno);
        return false;
    }
    (void)fcntl(fd, F_SETFL, 0);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    if (read_answer(fd, answer)) {
        return true;
    }
    say("%s: the recorder stopped or did not answer within %d s; check its log",
        path, CHECK_TIMEOUT_S);
    *is_explained = true;
    return false;
}

/* The members of its swarm answer within some seconds. */
static bool ask_for_all(const char *path, struct qres_buffer *answer,
                        bool *is_explained) {
    const struct timespec pause = {.tv_nsec = 200000000};
    bool is_there = ask(path, answer, is_explained);

    for (unsigned i = 0;
         i < 25 && is_there && node_is_gathering((const char *)answer->data);
         i++) {
        (void)nanosleep(&pause, NULL);
        is_there = ask(path, answer, is_explained);
    }
    return is_there;
}

/* ---- the command -------------------------------------------------------- */

enum action { STATUS, PEERS, LEAVE, ACTIONS };
static const char *const actions[ACTIONS] = {"status", "peers", "leave"};

/* The signal is for nodes only: it would end other programs. */
static bool send_away(const char *answer) {
    long long pid = json_number(answer, "pid");

    if (!node_is_member(answer) || pid <= 0) {
        return false;
    }
    if (kill((pid_t)pid, SIGUSR1) != 0) {
        say("cannot signal the recorder (process %lld): %s", pid,
            strerror(errno));
        return false;
    }
    node_print_leaving(answer);
    return true;
}

/* False: that recorder has nothing to say to it. */
static bool tell(const char *answer, unsigned action) {
    if (action == LEAVE) {
        return send_away(answer);
    }
    if (action == PEERS) {
        node_print_swarms(answer, true);
        return node_is_member(answer);
    }
    node_print_swarms(answer, false);
    node_print_streams(answer);
    return true;
}

struct survey {
    const struct options *options;
    unsigned action;
    size_t count;            /* recorders that the action applied to */
    struct node_tally nodes; /* of --check */
    bool is_explained;       /* why a recorder cannot be reached was reported */
};

static void ask_one(struct survey *survey, const char *path,
                    struct qres_buffer *text) {
    const struct options *options = survey->options;
    const char *answer;

    if (!(options->check ? ask_for_check(path, text, &survey->is_explained)
          : options->json || survey->action != STATUS
              ? ask(path, text, &survey->is_explained)
              : ask_for_all(path, text, &survey->is_explained))) {
        return;
    }
    answer = (const char *)text->data;
    if (options->check) {
        node_check(answer, !options->json && !options->quiet, &survey->nodes);
    }
    if (options->json) {
        (void)printf("%s%s", survey->count == 0 ? "[" : ",\n ", answer);
    }
    survey->count +=
        options->json || options->check || tell(answer, survey->action);
}

static void ask_all(struct survey *survey, const char *folder) {
    struct qres_buffer text = {0};
    struct dir_list sockets;
    const char *name;

    if (!dir_list_open(&sockets, folder) && errno != ENOENT) {
        say("%s: cannot look for recorders: %s%s", folder, strerror(errno),
            errno == EACCES ? "; run the command with sudo" : "");
        survey->is_explained = true;
    }
    while ((name = dir_list_next(&sockets)) != NULL) {
        char *path = name[0] == '.' ? NULL : path_join(folder, name);

        if (path != NULL) {
            ask_one(survey, path, &text);
        }
        free(path);
    }
    dir_list_close(&sockets);
    qres_buffer_free(&text);
}

static enum exit_code judge_check(const struct survey *survey) {
    if (survey->count == 0 || survey->is_explained) {
        return EXIT_CODE_IO;
    }
    if (survey->nodes.count == 0) {
        say("the recorder is not in a swarm; start it with --join, or restart "
            "it if it has left");
    }
    return survey->nodes.count == 0 || survey->nodes.unhealthy != 0
               ? EXIT_CODE_NO
               : EXIT_CODE_DONE;
}

enum exit_code run_node(const struct options *options) {
    char *state;
    char *folder;
    unsigned action = 0;
    struct survey survey = {.options = options};

    while (action < ACTIONS &&
           strcmp(options->operands[0], actions[action]) != 0) {
        action++;
    }
    if (action == ACTIONS || (action == LEAVE && options->json)) {
        return action == LEAVE
                   ? say_usage("node", "leave does not accept --json")
                   : say_usage(
                         "node",
                         "unknown action '%s': expected status, peers or leave",
                         options->operands[0]);
    }
    if (options->check && action != STATUS) {
        return say_usage("node", "--check applies only to status; omit it");
    }
    survey.action = action;
    state = state_folder(options->state);
    folder = state == NULL ? NULL : path_join(state, "run");
    if (folder != NULL) {
        ask_all(&survey, folder);
    }
    if (options->json) {
        (void)printf("%s]\n", survey.count == 0 ? "[" : "");
    } else if (survey.count == 0 && !survey.is_explained) {
        say("no %s is running with the state directory %s; use --state to "
            "select another",
            action == STATUS ? "recorder" : "swarm node", state);
    }
    free(folder);
    free(state);
    if (options->check) {
        return judge_check(&survey);
    }
    /* A member that was not reached may not have left. */
    return survey.count == 0 || (action == LEAVE && survey.is_explained)
               ? EXIT_CODE_NO
               : EXIT_CODE_DONE;
}
