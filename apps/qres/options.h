/*
 * options.h: the one table of commands and options.
 *
 * Program: qres. Parser, --help, man page and shell completion read it.
 */
#ifndef QRES_APP_OPTIONS_H
#define QRES_APP_OPTIONS_H

#include <stddef.h>

#include "base_cli.h"
#include "qres-files.h"
#include "qres/training.h"
#include "say.h"

#define OPTIONS_WHERE_MAX  16
#define OPTIONS_LIMIT_MAX  256
#define OPTIONS_TYPES_SIZE 8192

#define OPTION_NOT_GIVEN UINT32_MAX

/* The options that only `qres uplink` has. */
struct uplink_options {
    const char *schema;
    const char *step;
    const char *device;
    uint32_t payload;          /* bytes */
    uint32_t wait;             /* periods, or OPTION_NOT_GIVEN */
    uint32_t region;           /* enum planner_region, or OPTION_NOT_GIVEN */
    uint32_t ring;             /* bytes; 0: as large as necessary */
    uint32_t parity;           /* or OPTION_NOT_GIVEN */
    uint32_t burst;            /* frames; 0: not given */
    uint32_t trials;           /* 0: not given */
    uint32_t spreading_factor; /* 0: not given */
    uint32_t format;           /* enum uplink_output */
    uint32_t pace;             /* ms, or OPTION_NOT_GIVEN */
    uint32_t port;             /* 0: any */
};

/* What the command line said; zeroed or as the defaults below. */
struct options {
    const char *program;         /* argv[0] */
    const char *const *operands; /* files */
    size_t operand_count;
    const char *output; /* NULL: beside the input */
    const char *max_error;
    const char *max_error_rel;
    const char *columns;
    const char *key;
    const char *rows;
    const char *from;
    const char *to;
    const char *time; /* columns */
    const char *time_format;
    const char *peers;
    const char *svg;
    const char *fill;
    const char *store; /* NULL: the default folder */
    const char *column;
    const char *sensitivity;
    const char *gene;
    const char *prior;
    const char *bound;
    const char *loss;
    const char *join_file;
    const char *applied_steps;
    const char *digest;
    const char *range;
    const char *block_epsilon;
    const char *period;
    const char *udp;
    const char *link;
    const char *device;
    const char *header; /* a line, or none; NULL: to be found */
    const char *encoding;
    char column_types[OPTIONS_TYPES_SIZE]; /* all occurrences, with commas */
    const char *sensor;           /* columns of sensor names, or none */
    struct qres_text_hints hints; /* header, skip, encoding and types */
    const char *source;           /* name of a column; NULL: none */
    const char *state;            /* folder of a recorder; NULL: the default */
    const char *last;             /* span of time */
    const char *where[OPTIONS_WHERE_MAX + 1]; /* TAG=VALUE, and then NULL */
    size_t where_count;
    const char *influxql;
    const char *database;
    const char *contacts;   /* addresses of members; NULL: none */
    const char *neighbours; /* columns that they check; NULL: none */
    const char *kinds;      /* machines of one kind; NULL: each has its own */
    const char *parent;     /* weights that a step starts from; NULL: none */
    const char *sender;     /* member; NULL: any */
    const char *opening;    /* secret of a proof; NULL: none */
    const char *readings;   /* that a step was learned from; NULL: not said */
    uint32_t level;         /* enum qres_level */
    bool has_level;         /* it was given */
    const char *epsilon;
    const char *delta;
    uint32_t privacy_blocks;
    const char *days; /* between two sums with shared noise */
    uint32_t group;
    uint32_t skip;       /* lines */
    uint32_t threads;    /* 0: a thread a processor */
    uint32_t type;       /* enum qres_type + 1; 0: not given */
    uint32_t channels;   /* 0: not given */
    uint32_t view;       /* enum sample_view */
    uint32_t partitions; /* enum qres_partitioning */
    uint32_t packet_rows;
    uint32_t resync;    /* packets; 0: the first is cold, no other */
    uint32_t learn;     /* rows; 0: all */
    uint32_t heartbeat; /* rows; 0: default */
    uint32_t wait;      /* rows */
    uint32_t seed;
    uint32_t pace; /* ms */
    uint32_t nodes;
    uint32_t network;       /* enum swarm_network + 1; 0: not given */
    uint32_t round;         /* seconds */
    const char *round_text; /* as given to swarm; create accepts fractions */
    uint32_t members;
    uint32_t always_on;
    bool untrusted;
    bool microcontrollers;
    bool early_steps;
    bool no_early_steps;
    uint32_t deadline;       /* seconds of training; 0: not given */
    uint32_t audit;          /* percent */
    uint32_t releases;       /* of a member; 0: default */
    const char *norm;        /* limit of a vector swarm; NULL: the default */
    uint32_t vector;         /* weights; 0: not a vector swarm */
    uint32_t aggregation;    /* enum swarm_aggregation */
    const char *publishers;  /* per round, or "all"; NULL: the default */
    const char *daily_bytes; /* traffic budget of a node; NULL: none */
    const char *model;       /* .npz file with the initial weights */
    const char *base;        /* .npz file from which training started */
    const char *flower;      /* directory of a Flower app */
    const char *run_config;
    const char *node_config;
    const char *listen; /* of the recorder of one member; NULL: the default */
    uint32_t http_port;
    uint32_t replaces; /* node whose place that member takes */
    const char *gain;
    const char *momentum;
    uint32_t coefficients;
    uint32_t examples;
    const char *metrics[QRES_METRICS_MAX]; /* NAME=VALUE */
    size_t metric_count;
    bool abstain;
    uint32_t bits;   /* per coefficient of a change */
    uint32_t faults; /* faulty aggregators to tolerate */
    bool masked;
    const char *url; /* of a recorder; NULL: the default */
    const char *token_file;
    const char *timeout;
    const char *error;    /* of a submitted model; NULL: unknown */
    const char *validity; /* of certificates; NULL: the default */
    uint32_t like;        /* node whose sensor kind is shared; 0: not given */
    bool check;
    bool repair;
    bool accept_loss;
    uint32_t role;       /* enum token_role + 1; 0: not given */
    uint32_t max_series; /* 0: not given */
    struct {
        const char *option; /* "database" or "stream" */
        const char *name;
    } limits[OPTIONS_LIMIT_MAX];
    size_t limit_count;
    struct uplink_options uplink;
    bool local;
    bool no_freshness;
    bool short_storms;
    uint32_t hours; /* of a forecast; 0: default */
    bool forecast;
    bool one_way;
    bool no_install;
    bool cold;
    bool no_cross;
    bool no_shape;
    bool join;
    bool add_columns;
    bool sort;
    bool unique;
    bool delete_range;
    bool replace_range;
    bool update;
    bool dry_run;
    bool compact;
    bool history;
    bool undo;
    bool keep_previous;
    bool discard_previous;
    bool prior_by_digest;
    bool force;
    bool recursive;
    bool quiet;
    bool json;
    bool csv;
    bool npy;
    bool jsonl;
    bool filename;
    bool partial;
    bool summary;
    bool published;
    bool help;
    bool version;
};

enum command_id {
    COMMAND_COMPRESS,
    COMMAND_DECOMPRESS,
    COMMAND_APPEND,
    COMMAND_MERGE,
    COMMAND_INFO,
    COMMAND_VERIFY,
    COMMAND_CAT,
    COMMAND_BENCH,
    COMMAND_UPLINK,
    COMMAND_PACKETS,
    COMMAND_TRAIN,
    COMMAND_NEURON,
    COMMAND_GENE,
    COMMAND_STREAM,
    COMMAND_ANOMALIES,
    COMMAND_WATCH,
    COMMAND_QUERY,
    COMMAND_CHECK,
    COMMAND_FORECAST,
    COMMAND_NODE,
    COMMAND_BACKUP,
    COMMAND_RESTORE,
    COMMAND_TOKEN,
    COMMAND_SWARM,
    COMMAND_CERT,
    COMMAND_PROOF,
    COMMAND_PRIVACY,
    COMMAND_HELP,
    COMMAND_COUNT
};

typedef enum exit_code command_run(const struct options *options);

extern const struct cli_program qres_program;
extern const struct cli_command command_table[COMMAND_COUNT];
extern const char manual_description[]; /* see struct cli_program */
extern const char manual_tail[];
/* NULL for a command that this system lacks. */
extern command_run *const command_runs[COMMAND_COUNT];

/* Reads the words behind the command's name; EXIT_CODE_DONE or _USAGE. */
enum exit_code options_parse(struct options *options, enum command_id command,
                             size_t word_count, const char **words);

enum exit_code run_compress(const struct options *options);
enum exit_code run_decompress(const struct options *options);
enum exit_code run_append(const struct options *options);
enum exit_code run_merge(const struct options *options);
enum exit_code run_info(const struct options *options);
enum exit_code run_verify(const struct options *options);
enum exit_code run_check(const struct options *options);
enum exit_code run_cat(const struct options *options);
enum exit_code run_bench(const struct options *options);
enum exit_code run_uplink(const struct options *options);
enum exit_code run_packets(const struct options *options);
enum exit_code run_train(const struct options *options);
enum exit_code run_neuron(const struct options *options);
enum exit_code run_gene(const struct options *options);
enum exit_code run_stream(const struct options *options);
enum exit_code run_watch(const struct options *options);
enum exit_code run_query(const struct options *options);
enum exit_code run_anomalies(const struct options *options);
enum exit_code run_forecast(const struct options *options);
enum exit_code run_node(const struct options *options);
enum exit_code run_backup(const struct options *options);
enum exit_code run_restore(const struct options *options);
enum exit_code run_token(const struct options *options);
enum exit_code run_swarm(const struct options *options);
enum exit_code run_cert(const struct options *options);
enum exit_code run_proof(const struct options *options);
enum exit_code run_privacy(const struct options *options);
enum exit_code run_help(const struct options *options);

#endif
