/*
 * node_command.c: qres node: what recorders of this machine are doing.
 *
 * Program: qres.
 */
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "archive_paths.h"
#include "buffer.h"
#include "json_look.h"
#include "node_words.h"
#include "options.h"
#include "state_folder.h"
#include "status_socket.h"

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
        (void)unlink(path);
    }
    if (error == ECONNREFUSED || error == ENOENT || error == ENOTSOCK) {
        return false;
    }
    say("%s: cannot connect to the recorder: %s", path, strerror(error));
    return true;
}

/* False: nobody answers, or was killed meanwhile. */
static bool ask(const char *path, struct qres_buffer *answer,
                bool *is_explained) {
    int fd = status_socket_connect(path, true);
    char piece[16384];
    ssize_t got;

    if (fd < 0) {
        *is_explained |= explain(path, errno);
        return false;
    }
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

/* `is_explained`: a reason was reported why a recorder cannot be reached. */
static size_t ask_all(const char *folder, unsigned action, bool is_json,
                      bool *is_explained) {
    struct qres_buffer text = {0};
    DIR *sockets = opendir(folder);
    const struct dirent *entry;
    size_t count = 0;

    if (sockets == NULL && errno != ENOENT) {
        say("%s: cannot look for recorders: %s", folder, strerror(errno));
        *is_explained = true;
    }
    while (sockets != NULL && (entry = readdir(sockets)) != NULL) {
        char *path = entry->d_name[0] == '.'
                         ? NULL
                         : archive_join(folder, entry->d_name);

        if (path != NULL && (is_json || action != STATUS
                                 ? ask(path, &text, is_explained)
                                 : ask_for_all(path, &text, is_explained))) {
            const char *answer = (const char *)text.data;

            if (is_json) {
                (void)printf("%s%s", count == 0 ? "[" : ",\n ", answer);
                count++;
            } else {
                count += tell(answer, action);
            }
        }
        free(path);
    }
    if (sockets != NULL) {
        (void)closedir(sockets);
    }
    qres_buffer_free(&text);
    return count;
}

enum exit_code run_node(const struct options *options) {
    char *state;
    char *folder;
    unsigned action = 0;
    bool is_explained = false;
    size_t count;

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
    state = state_folder(options->state);
    folder = state == NULL ? NULL : archive_join(state, "run");
    count = folder == NULL
                ? 0
                : ask_all(folder, action, options->json, &is_explained);
    if (options->json) {
        (void)printf("%s]\n", count == 0 ? "[" : "");
    } else if (count == 0 && !is_explained) {
        say("no %s is running with the state directory %s; use --state to "
            "select another",
            action == STATUS ? "recorder" : "swarm node", state);
    }
    free(folder);
    free(state);
    /* A member that was not reached may not have left. */
    return count == 0 || (action == LEAVE && is_explained) ? EXIT_CODE_NO
                                                           : EXIT_CODE_DONE;
}
