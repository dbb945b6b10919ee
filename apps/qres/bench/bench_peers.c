/*
 * bench_peers.c: measures the general compressors with the program qres-peers.
 *
 * Program: qres. child_run() would link libuv, which slows every start.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"
#include "beside_program.h"

#define REPORT_SIZE 80

extern char **environ;

static const struct peer peers[] = {
    {"zstd", "zstd -19"},     {"xz", "xz -9e"},      {"lz4", "lz4 -12"},
    {"brotli", "brotli -11"}, {"bzip2", "bzip2 -9"},
};
static char *program;

void peers_locate(const struct options *options) {
    program = find_beside_program(options, "qres-peers", X_OK);
}

const struct peer *peer_find(const char *name, size_t size) {
    for (size_t i = 0; i < sizeof peers / sizeof *peers; i++) {
        if (program != NULL && strlen(peers[i].name) == size &&
            memcmp(peers[i].name, name, size) == 0) {
            return &peers[i];
        }
    }
    return NULL;
}

/* `socket` becomes its standard input and output. Returns 0 or an errno. */
static int start_program(const struct peer *peer, const struct sample_set *set,
                         int socket, pid_t *process) {
    char name[16];
    char count[24];
    char size[24];
    char *const words[] = {program, name, count, size, NULL};
    posix_spawn_file_actions_t files;
    int error = posix_spawn_file_actions_init(&files);

    if (error != 0) {
        return error;
    }
    (void)snprintf(name, sizeof name, "%s", peer->name);
    (void)snprintf(count, sizeof count, "%" PRIu32, set->series_count);
    (void)snprintf(size, sizeof size, "%" PRIu64,
                   set->rows * qres_type_width(set->type));
    error = ENOMEM;
    if (posix_spawn_file_actions_adddup2(&files, socket, STDIN_FILENO) == 0 &&
        posix_spawn_file_actions_adddup2(&files, socket, STDOUT_FILENO) == 0) {
        error = posix_spawn(process, program, &files, NULL, words, environ);
    }
    (void)posix_spawn_file_actions_destroy(&files);
    return error;
}

static bool send_all(int socket, const uint8_t *bytes, size_t size) {
    while (size != 0) {
        ssize_t sent = send(socket, bytes, size, MSG_NOSIGNAL);

        if (sent >= 0) {
            bytes += sent;
            size -= (size_t)sent;
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

static bool send_columns(int socket, const struct sample_set *set) {
    size_t width = qres_type_width(set->type);
    size_t size = (size_t)set->rows * width;
    uint8_t *column = malloc(size);
    bool is_sent = column != NULL;

    for (uint32_t i = 0; is_sent && i < set->series_count; i++) {
        for (size_t row = 0; row < set->rows; row++) {
            memcpy(column + row * width,
                   set->samples + (row * set->series_count + i) * width, width);
        }
        is_sent = send_all(socket, column, size);
    }
    free(column);
    return is_sent;
}

static bool receive_figures(int socket, struct figures *figures) {
    char report[REPORT_SIZE] = {0};
    char *at = report;

    if (recv(socket, report, sizeof report - 1, MSG_WAITALL) <= 0) {
        return false;
    }
    figures->coded = strtoull(at, &at, 10);
    figures->encode_s = strtod(at, &at);
    figures->decode_s = strtod(at, &at);
    return figures->coded != 0 && *at == '\n';
}

int peer_code(const struct peer *peer, const struct sample_set *set,
              struct figures *figures, struct fault *fault) {
    bool is_measured;
    pid_t process;
    int ends[2];
    int error;

    *figures = (struct figures){.raw = set->rows * set->series_count *
                                       qres_type_width(set->type)};
    if (figures->raw == 0) {
        return QRES_OK;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return fault_system(fault, "cannot start qres-peers");
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    error = start_program(peer, set, ends[1], &process);
    (void)close(ends[1]);
    is_measured = error == 0 && send_columns(ends[0], set) &&
                  receive_figures(ends[0], figures);
    (void)close(ends[0]);
    if (error != 0) {
        errno = error;
        return fault_system(fault, "cannot start qres-peers");
    }
    (void)waitpid(process, NULL, 0);
    return is_measured ? QRES_OK
                       : fault_set(fault, QRES_E_STATE,
                                   "%s could not measure %s; omit it from "
                                   "--peers, or install QRES again",
                                   program, peer->label);
}
