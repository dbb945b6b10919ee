/*
 * swarm_run.h: the parts of a trial, which runs a swarm on one machine.
 *
 * Program: qres. The functions print their own errors.
 */
#ifndef QRES_APP_SWARM_RUN_H
#define QRES_APP_SWARM_RUN_H

#include <stdio.h>

#include "options.h"
#include "process_tree.h"
#include "protocol_http.h"
#include "qres/training.h"
#include "swarm_flower.h"
#include "swarm_privacy.h"

#define TRIAL_MEMBERS_MAX QRES_TRAINING_MEMBERS_MAX
#define TRIAL_PATH_SIZE   1024 /* issuer_open() limits the directory to less */
#define SWARM_UDP_PORT    "7300" /* the default of qresd */
#define TRIAL_LINE_SIZE   16384
#define TRIAL_POLL_MS     5 /* during short waits for the recorders */

/* The standard output or error of a script. */
struct script_stream {
    FILE *to; /* NULL: closed */
    int from;
    size_t size;
    char line[TRIAL_LINE_SIZE];
};

struct trial_member {
    unsigned index; /* $QRES_MEMBER */
    uint32_t node;
    char join[TRIAL_PATH_SIZE];
    char log[TRIAL_PATH_SIZE];
    char address[24]; /* of the recorder, for both UDP and HTTP */
    char url[32];
    struct process_tree recorder;
    struct process_tree script;
    struct script_stream streams[2];
    bool is_late;     /* the last step went ahead without its script */
    bool is_stopped;  /* for that reason */
    bool has_counted; /* in the mean of a step of this run */
};

/* The newest step or evaluation, whose line may have to wait for its turn. */
struct progress_line {
    long long steps;
    bool is_pending;
    char text[1024];
};

struct trial {
    const struct options *options;
    const char *directory;
    char work[TRIAL_PATH_SIZE / 4 * 3]; /* for states and logs */
    char *initial;                      /* an absolute path */
    double step_s;
    struct privacy_terms privacy; /* with blocks, the swarm has one step */
    uint32_t port_seed;
    struct trial_member *members;
    unsigned member_count; /* on this machine */
    unsigned swarm_size;
    const char *join; /* of the only member here; NULL: all members are here */
    char parent[TRIAL_PATH_SIZE / 2]; /* the directory of that file */
    struct flower_command flower;     /* empty: the operands are the command */
    struct http_response response;    /* to the last request */
    long long start_steps;            /* applied in earlier runs */
    long long shown_steps;
    long long empty_steps; /* of this run, from which all members abstained */
    double grace_end_s;    /* when late scripts are stopped */
    bool has_early_steps;
    bool has_groups;
    struct progress_line step_line;
    struct progress_line evaluation_line;
    double printed_s;  /* when either was last printed */
    double progress_s; /* when training last advanced */
    double patience_s; /* how much later the wait is explained */
};

/* ==== Recorders (swarm_run_recorders.c) =================================== */

/* Returns when all accept requests. Stop them even after an error. */
enum exit_code trial_start_recorders(struct trial *trial);
void trial_stop_recorders(struct trial *trial);
/* Reports a recorder that has ended. */
enum exit_code trial_check_recorders(struct trial *trial);

/*
 * Sends a GET, or with `body` a POST. Returns the response, which is valid
 * until the next request, or NULL after any failure.
 */
const char *trial_request(struct trial *trial,
                          const struct trial_member *member, const char *target,
                          const char *body);

/* The applied steps of the running recorders' models. */
struct trial_models {
    const struct trial_member *newest; /* NULL: no recorder responds */
    long long steps;                   /* of that member */
    bool are_equal;
};
struct trial_models trial_compare_models(struct trial *trial);

/* ==== Scripts (swarm_run_scripts.c) ======================================= */

enum exit_code trial_start_scripts(struct trial *trial);
/* Returns when all have ended and their output is printed. */
void trial_stop_scripts(struct trial *trial);
unsigned trial_count_scripts(struct trial *trial);
/* Waits for output or a signal, and prints each line with its member. */
void trial_relay_output(struct trial *trial, int timeout_ms);

/* ==== Progress (swarm_run_progress.c) ===================================== */

bool is_node_listed(const char *list, uint32_t node);
void trial_show_start(struct trial *trial);
/*
 * Prints the steps and evaluations that are new to `member`. Early steps can be
 * too quick to read, so some are omitted, but never the last of either kind.
 */
void trial_show_steps(struct trial *trial, const struct trial_member *member);
/* Explains a long wait for the next step, at growing intervals. */
void trial_show_wait(struct trial *trial);
/* Returns true, and names the members, if a masked group has never counted. */
bool trial_report_unused_groups(const struct trial *trial);

/* ==== Result (swarm_run_result.c) ========================================= */

/* Refuses an unusable -o before any time is spent on training. */
enum exit_code trial_check_output(const struct trial *trial);
enum exit_code trial_save_model(const struct trial *trial,
                                const struct trial_models *models);

#endif
