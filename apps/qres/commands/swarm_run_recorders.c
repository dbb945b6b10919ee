/*
 * swarm_run_recorders.c: runs a recorder per member on loopback ports.
 *
 * Program: qres.
 */
#include "swarm_run.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base_json.h"
#include "beside_program.h"
#include "qres/credentials.h"
#include "wall_clock.h"

/* Below the ports that systems assign to outgoing connections. */
#define TRIAL_PORT_MIN   10000
#define TRIAL_PORT_COUNT 10000
#define TRIAL_HTTP_PORT  7380 /* where the other commands look by default */
#define TRIAL_RESPONSE_S 20.0
#define TRIAL_STARTUP_S  60.0

const char *trial_request(struct trial *trial,
                          const struct trial_member *member, const char *target,
                          const char *body) {
    struct http_call call = {
        .target = target, .body = body, .wait_s = TRIAL_RESPONSE_S};
    struct http_response *response = &trial->response;
    struct fault fault = {0};

    qres_buffer_free(&response->bytes);
    *response = (struct http_response){0};
    if (member->recorder.guard == 0 ||
        !http_url_parse(&call.address, member->url) ||
        http_call(&call, response, &fault) != QRES_OK) {
        return NULL;
    }
    return response->status == 200 ? response->body : NULL;
}

struct trial_models trial_compare_models(struct trial *trial) {
    struct trial_models models = {.are_equal = true};

    for (unsigned i = 0; i < trial->member_count; i++) {
        const struct trial_member *member = &trial->members[i];
        const char *list = json_member(
            trial_request(trial, member, "/api/v1/model/history?limit=1", NULL),
            "models");
        long long steps = json_number(json_next(list, NULL), "applied_steps");

        if (list == NULL) {
            continue;
        }
        models.are_equal &= models.newest == NULL || steps == models.steps;
        if (models.newest == NULL || steps > models.steps) {
            models.newest = member;
            models.steps = steps;
        }
    }
    return models;
}

static bool is_port_free(int type, unsigned port) {
    const struct net_endpoint endpoint = {
        .v4 = {.sin_family = AF_INET,
               .sin_port = htons((uint16_t)port),
               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
    const int reuse = type == SOCK_STREAM; /* as the recorder does */
    int fd = socket(AF_INET, type, 0);
    bool is_free;

    if (fd < 0) {
        return false;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
    is_free = bind(fd, &endpoint.any, sizeof endpoint.v4) == 0;
    (void)close(fd);
    return is_free;
}

static void set_port(struct trial_member *member, unsigned port) {
    (void)snprintf(member->address, sizeof member->address, "127.0.0.1:%u",
                   port);
    (void)snprintf(member->url, sizeof member->url, "http://127.0.0.1:%u",
                   port);
}

/* Recorders remember their peers, so each run prefers the same ports. */
static bool assign_loopback_ports(struct trial *trial) {
    unsigned count = 0;

    for (unsigned i = 0; i < TRIAL_PORT_COUNT && count < trial->member_count;
         i++) {
        unsigned port =
            TRIAL_PORT_MIN + (trial->port_seed + i) % TRIAL_PORT_COUNT;

        if (is_port_free(SOCK_DGRAM, port) && is_port_free(SOCK_STREAM, port)) {
            set_port(&trial->members[count++], port);
        }
    }
    return count == trial->member_count;
}

static enum exit_code assign_ports(struct trial *trial) {
    const unsigned port = trial->options->http_port != 0
                              ? trial->options->http_port
                              : TRIAL_HTTP_PORT;

    if (trial->join == NULL) {
        if (assign_loopback_ports(trial)) {
            return EXIT_CODE_DONE;
        }
        say("cannot listen on 127.0.0.1: %s", strerror(errno));
        return EXIT_CODE_IO;
    }
    /* Otherwise another recorder would answer in place of this one. */
    if (!is_port_free(SOCK_STREAM, port)) {
        say("cannot listen on 127.0.0.1:%u: %s; choose another port with "
            "--http",
            port, strerror(errno));
        return EXIT_CODE_IO;
    }
    set_port(&trial->members[0], port);
    return EXIT_CODE_DONE;
}

static enum exit_code start_recorder(const struct trial *trial,
                                     struct trial_member *member,
                                     const char *program,
                                     const char *contacts) {
    char state[TRIAL_PATH_SIZE];
    const char *listen = trial->join == NULL ? member->address
                         : trial->options->listen != NULL
                             ? trial->options->listen
                             : SWARM_UDP_PORT;
    /* A single member keeps the contacts of its join file. */
    const char *const words[] = {
        program,         "--join",
        member->join,    "--state",
        state,           "--listen",
        listen,          "--http",
        member->address, trial->join == NULL ? "--contacts" : NULL,
        contacts,        NULL};
    int log;
    int error;

    (void)snprintf(state, sizeof state, "%s/node-%02u", trial->work,
                   (unsigned)member->node);
    (void)snprintf(member->log, sizeof member->log, "%s/node-%02u.log",
                   trial->work, (unsigned)member->node);
    log = open(member->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (log < 0) {
        say("%s: cannot write: %s", member->log, strerror(errno));
        return EXIT_CODE_IO;
    }
    error = process_tree_start(&member->recorder, words, log, log);
    (void)close(log);
    if (error != 0) {
        say("%s: cannot start the recorder: %s%s", program, strerror(error),
            error == ENOENT ? "; install it beside qres or on the PATH" : "");
        return EXIT_CODE_IO;
    }
    return EXIT_CODE_DONE;
}

static enum exit_code check_recorder(struct trial_member *member) {
    if (process_tree_is_running(&member->recorder)) {
        return EXIT_CODE_DONE;
    }
    say("the recorder of member %u exited with status %d; see %s",
        member->index, member->recorder.status, member->log);
    return EXIT_CODE_IO;
}

enum exit_code trial_check_recorders(struct trial *trial) {
    enum exit_code code = EXIT_CODE_DONE;

    for (unsigned i = 0; i < trial->member_count && code == EXIT_CODE_DONE;
         i++) {
        code = check_recorder(&trial->members[i]);
    }
    return code;
}

static enum exit_code await_recorder(struct trial *trial,
                                     struct trial_member *member) {
    const double deadline_s = monotonic_s() + TRIAL_STARTUP_S;

    while (trial_request(trial, member, "/api/v1/model/policy", NULL) == NULL) {
        if (check_recorder(member) != EXIT_CODE_DONE) {
            return EXIT_CODE_IO;
        }
        if (monotonic_s() > deadline_s) {
            say("the recorder of member %u does not respond at %s; see %s",
                member->index, member->url, member->log);
            return EXIT_CODE_IO;
        }
        (void)poll(NULL, 0, TRIAL_POLL_MS);
    }
    return EXIT_CODE_DONE;
}

enum exit_code trial_start_recorders(struct trial *trial) {
    /* The qresd of this installation is preferred to one on the PATH. */
    char *own = find_beside_program(trial->options, "qresd", X_OK);
    const char *program = own != NULL ? own : "qresd";
    char contacts[QRES_JOIN_CONTACTS_MAX * sizeof trial->members->address];
    enum exit_code code = assign_ports(trial);
    size_t size = 0;

    /* One by one, so that no first handshake is lost and has to be repeated. */
    for (unsigned i = 0; i < trial->member_count && code == EXIT_CODE_DONE;
         i++) {
        struct trial_member *member = &trial->members[i];

        if (i < QRES_JOIN_CONTACTS_MAX) {
            size +=
                (size_t)snprintf(contacts + size, sizeof contacts - size,
                                 "%s%s", i == 0 ? "" : ",", member->address);
        }
        code = start_recorder(trial, member, program, contacts);
        if (code == EXIT_CODE_DONE) {
            code = await_recorder(trial, member);
        }
    }
    free(own);
    return code;
}

void trial_stop_recorders(struct trial *trial) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        process_tree_stop(&trial->members[i].recorder);
    }
    for (unsigned i = 0; i < trial->member_count; i++) {
        process_tree_wait(&trial->members[i].recorder);
    }
}
