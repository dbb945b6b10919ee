/*
 * swarm_fleet.h: creates, connects and surveys the nodes of a swarm.
 *
 * Module: swarm/fleet. It contains the UDP link, the certificate authority and
 * the census of members. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_FLEET_H
#define QRES_HOST_SWARM_FLEET_H

#include <stdbool.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base_collections.h"
#include "base_io.h"
#include "qres/credentials.h"
#include "qres/link.h"
#include "qres/reputation.h"
#include "qres/swarm.h"
#include "qres/training.h"
#include "swarm_crypto.h"
#include "swarm_masking.h"
#include "swarm_privacy.h"

/* ==== Link address (link_address.c) ======================================= */

/*
 * Addresses of the swarm, of the system, and as text. Spec: spec/protocol.md
 * 8.1.
 */

/* One that a datagram came from. */
void link_address_take(struct qres_address *address,
                       const struct sockaddr *from);

/* "192.0.2.7:7300", "[fe80::1%eth0]:7300". Returns 0, or QRES_E_DATA. */
QRES_MUST_CHECK int link_address_read(struct qres_address *address,
                                      const char *text);

/* 1 if it means something on one network link of this machine only. */
int link_address_is_local(const struct qres_address *address);

enum { LINK_ADDRESS_TEXT = 80 };

void link_address_write(const struct qres_address *address,
                        char text[LINK_ADDRESS_TEXT]);

/* ==== Link UDP (link_udp.c) =============================================== */

/*
 * A session on a UDP socket, in a loop of libuv. Needs libuv; not there without
 * it. Addresses are those of spec/protocol.md 8.1.
 */

#ifdef QRES_HAVE_UV
#include <uv.h>

/* Fields belong to link_udp.c. It may not move while it is open. */
struct link_udp {
    struct qres_link_session session;
    struct qres_link_config config; /* of the session */
    struct qres_link_config host;   /* as it was given */
    uv_udp_t socket;
    uv_timer_t timer;
    uint64_t unsent;     /* datagrams that the system did not take */
    uint64_t sent_bytes; /* with UDP and IP */
    uint8_t is_ipv4;     /* 1: of the socket, as this machine lacks IPv6 */
    uint8_t received[QRES_DATAGRAM_MAX + QRES_LINK_OVERHEAD + 1];
};

/*
 * Begins a session on `port` of `host`.
 *
 *   config  in  copied; its `effect` receives all but QRES_LINK_SEND
 *   host    in  a number; NULL for all addresses of this machine
 *   port    in  0: any
 *
 * Returns 0 or an error of libuv; then, too, close it.
 */
int link_udp_open(struct link_udp *udp, uv_loop_t *loop,
                  const struct qres_link_config *config, const char *host,
                  unsigned port);

/* Says 1 to QRES_DATAGRAM_MAX bytes to an address. */
void link_udp_send(struct link_udp *udp, const struct qres_address *to,
                   const uint8_t *bytes, size_t size);

/*
 * Others see this end at an address. If it is one of this machine, there is no
 * router between: see qres_link_hide().
 */
void link_udp_locate(struct link_udp *udp, const struct qres_address *seen);

/* See qres_link_reconnect(). */
void link_udp_reconnect(struct link_udp *udp, const struct qres_address *to);

/* See qres_link_revoke(). */
QRES_MUST_CHECK int
link_udp_revoke(struct link_udp *udp,
                const uint8_t revocation[QRES_REVOCATION_SIZE]);

/* See qres_link_drop(). */
void link_udp_drop(struct link_udp *udp, uint64_t serial);

/*
 * Forgets all keys and closes its handles; the memory is free again when the
 * loop has run.
 */
void link_udp_close(struct link_udp *udp);

/* Microseconds since 1970, by "Wall clock" in base_io.h. */
uint64_t link_udp_now(void);
#endif

/* ==== Node number ========================================================= */

/*
 * The identity that all certificates of one node share. Spec:
 * spec/certificates.md 1.
 */

/*
 * Each renewal adds this to the serial. It is part of the protocol: it exceeds
 * 2^32 and is a multiple of 3 to 16, which preserves neighbourhood places.
 */
#define NODE_SERIAL_STRIDE QRES_SERIAL_STRIDE

static inline uint64_t node_number(uint64_t serial) {
    return serial % NODE_SERIAL_STRIDE;
}

/* ==== Join file (join_file.c) ============================================= */

/*
 * All that a machine needs to join a swarm, in one file. Spec:
 * spec/join_file.md. Needs libsodium.
 */

enum {
    JOIN_NAME_SIZE = QRES_JOIN_NAME_SIZE,
    JOIN_CONTACTS = QRES_JOIN_CONTACTS_MAX,
    JOIN_COLUMNS = QRES_JOIN_COLUMNS_MAX,
    JOIN_COLUMN_SIZE = QRES_JOIN_COLUMN_SIZE,
    JOIN_FILE_SIZE_MAX = QRES_JOIN_AT_CONTACTS +
                         QRES_ADDRESS_SIZE * JOIN_CONTACTS +
                         JOIN_COLUMN_SIZE * JOIN_COLUMNS + 4
};

/* What neighbours tell each other, and in which numbers. */
struct join_column {
    char name[JOIN_NAME_SIZE + 1]; /* in the stream of each member */
    uint32_t step;                 /* of their sensors, in millionths; not 0 */
    int64_t middle;                /* that is told as 0, in millionths */
};

struct join_file {
    uint8_t secret[QRES_KEY_SIZE]; /* node_keys_derive() makes keys of it */
    uint8_t policy[QRES_POLICY_SIZE];
    struct qres_certificate certificate;
    char name[JOIN_NAME_SIZE + 1]; /* of the swarm */
    uint8_t contact_count;
    struct qres_address contacts[JOIN_CONTACTS]; /* where to begin */
    uint8_t column_count; /* of a neighbourhood; 0: the swarm shares weights */
    struct join_column columns[JOIN_COLUMNS];
    struct qres_training training; /* zeroed unless it is a committee swarm */
    uint8_t training_bytes[QRES_TRAINING_SIZE];
};

/*
 * Reads and checks one: policy and certificate are signed by one authority and
 * the secret is that of the certificate. Returns what secret_file_read() does,
 * or QRES_E_DATA, QRES_E_VERSION, QRES_E_CHECKSUM (damaged, or not signed).
 */
QRES_MUST_CHECK int join_file_read(struct join_file *join,
                                   struct qres_swarm_policy *policy,
                                   const char *path);

/* Describes an error of join_file_read() and its remedy. Uses errno. */
const char *join_file_problem(int result);

/*
 * Calls `take` for each valid *.join in a directory, until it returns false.
 * Files that cannot be read are skipped.
 */
void join_file_each(const char *directory,
                    bool (*take)(void *context,
                                 const struct qres_swarm_policy *policy,
                                 const struct join_file *join),
                    void *context);

/* ==== Authority ledger (authority_ledger.c) =============================== */

/*
 * The record of all certificates that an authority signed. Spec:
 * spec/certificates.md 4. It contains no secret, and lets the authority issue
 * certificates after the join files have been moved.
 */

#define LEDGER_NAME           ".ledger"
#define LEDGER_VALIDITY_MAX_S UINT64_C(3155760000) /* 100 years */

struct ledger_entry {
    struct qres_certificate certificate;
    uint32_t replaces; /* a node number, or 0 */
    bool is_revoked;
};

/* Zeroed is empty. */
struct ledger {
    struct join_file common; /* without a secret and a certificate */
    struct qres_swarm_policy policy;
    uint64_t validity_s; /* the default for new certificates */
    ARRAY(struct ledger_entry) entries;
};

/* Replaces the file atomically and durably. */
QRES_MUST_CHECK int ledger_write(const struct ledger *ledger,
                                 const char *directory, struct fault *fault);
void ledger_free(struct ledger *ledger);

/* A node's newest entry, or NULL. Valid until the next ledger_add(). */
struct ledger_entry *ledger_newest(const struct ledger *ledger,
                                   uint64_t number);

/* ==== Certificate file (certificate_file.c) =============================== */

/*
 * Files of public certificates, and their validity. Spec: spec/certificates.md
 * 3.
 */

enum { CERTIFICATE_FILE_MAX = 4 };

/* Certificates of one node, with ascending serials and disjoint validity. */
struct certificate_file {
    struct qres_certificate list[CERTIFICATE_FILE_MAX];
    size_t count;
};

/* Returns 0, QRES_E_DATA or QRES_E_VERSION. Signatures are not verified. */
QRES_MUST_CHECK int certificate_file_parse(struct certificate_file *file,
                                           const uint8_t *bytes, size_t size);
/* The same, or QRES_E_FOUND or QRES_E_IO with errno. */
QRES_MUST_CHECK int certificate_file_read(struct certificate_file *file,
                                          const char *path);
/* Replaces the file atomically and durably. */
QRES_MUST_CHECK int certificate_file_write(const struct certificate_file *file,
                                           const char *path,
                                           struct fault *fault);

/* Inserts a certificate unless it is there. A full file drops its oldest. */
void certificate_file_add(struct certificate_file *file,
                          const struct qres_certificate *certificate);

/* The epoch at a time in microseconds since 1970; 0 before the swarm starts. */
uint64_t certificate_epoch(const struct qres_swarm_policy *policy,
                           uint64_t time_us);
/* When an epoch starts, in microseconds since 1970; at most the year 9999. */
uint64_t certificate_epoch_start_us(const struct qres_swarm_policy *policy,
                                    uint64_t epoch);

/* ==== Issued nodes (issued_nodes.c) ======================================= */

/*
 * The node numbers that an authority has issued. Join files leave the
 * authority's directory, so the file DIRECTORY/.issued lists their numbers, one
 * a line. Directories of release 0.3 lack that list; their join files are used
 * instead.
 */

#define ISSUED_NODES_NAME ".issued"

/* Serial numbers, ascending. */
ARRAY_STRUCT(issued_nodes, uint64_t);

/*
 * Collects the numbers in the list, and those that follow from the join files
 * that `authority` signed. Finding none is not an error. Returns 0, or an error
 * with `fault`; either way `nodes` must be freed.
 */
QRES_MUST_CHECK int issued_nodes_read(struct issued_nodes *nodes,
                                      const char *directory,
                                      const uint8_t authority[QRES_KEY_SIZE],
                                      struct fault *fault);

/* Sets `fault` if memory runs out. */
void issued_nodes_add(struct issued_nodes *nodes, uint64_t serial,
                      struct fault *fault);
bool issued_nodes_has(const struct issued_nodes *nodes, uint64_t serial);
/* As ranges: "1 to 8, 16". */
void issued_nodes_print(const struct issued_nodes *nodes, FILE *out);
void issued_nodes_free(struct issued_nodes *nodes);

/* ==== Issuer (issuer.c) =================================================== */

/*
 * The certificate authority of a swarm, and its directory. Spec:
 * spec/certificates.md, spec/join_file.md.
 */

enum { ISSUER_FOLDER_SIZE = 512, ISSUER_PATH_SIZE = ISSUER_FOLDER_SIZE + 64 };

struct issuer {
    char folder[ISSUER_FOLDER_SIZE];
    struct node_keys authority;
    struct join_file join; /* of the next node */
    struct qres_swarm_policy policy;
    uint8_t hardware[32]; /* sensor kind of the next node */
    bool has_seat;        /* it is an aggregator of a committee swarm */
    uint64_t expiry_us;   /* its certificate is valid at least until then */
    int digits;           /* of node numbers in file names */
    struct ledger ledger;
    struct issued_nodes issued; /* also numbers without a known certificate */
    int lock;                   /* descriptor + 1, or 0 */
};

/*
 * Opens the directory of an existing swarm in a zeroed issuer, which must be
 * closed in any case. Waits until no other process has it open. Join files in
 * the directory complete the ledger, or take its place if there is none.
 */
QRES_MUST_CHECK int issuer_open(struct issuer *issuer, const char *folder,
                                struct fault *fault);
/* Erases the keys and frees the memory. */
void issuer_close(struct issuer *issuer);

/* The path of a node's join file, or of authority.key for number 0. */
void issuer_path(const struct issuer *issuer, uint32_t number, char *out);

/* True if the ledger or a file in the directory records a revocation. */
bool issuer_is_revoked(const struct issuer *issuer, uint64_t number);
/* The number of the node that replaced this one, also in release 0.3; or 0. */
uint64_t issuer_successor(const struct issuer *issuer, uint64_t number);

/*
 * Adds a verified certificate that was issued earlier to the ledger in memory.
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int issuer_import(struct issuer *issuer,
                                  const struct qres_certificate *certificate);

/* ==== Revocation file (revocation_file.c) ================================= */

/* Revocations as files, and a folder of them. Spec: spec/link.md 10. */

/* Writes one that all may read, whole and to the disk, or not at all. */
QRES_MUST_CHECK int
revocation_write(const char *path,
                 const uint8_t revocation[QRES_REVOCATION_SIZE],
                 struct fault *fault);

/*
 * Returns 0, or QRES_E_FOUND; QRES_E_IO with errno; QRES_E_DATA, QRES_E_VERSION
 * or QRES_E_CHECKSUM. Who signed it is not looked at.
 */
QRES_MUST_CHECK int revocation_read(const char *path,
                                    uint8_t revocation[QRES_REVOCATION_SIZE]);

bool revocation_is_from(const uint8_t revocation[QRES_REVOCATION_SIZE],
                        const uint8_t authority[QRES_KEY_SIZE]);

/*
 * Puts one into STATE/swarm/revoked, where all members of this machine find it
 * and keep what they hear. What root creates there gets the owner of
 * STATE/swarm, who has to read and extend it.
 */
QRES_MUST_CHECK int
revocation_keep(const char *state,
                const uint8_t revocation[QRES_REVOCATION_SIZE],
                struct fault *fault);

/* Gives all that are there, also those of other swarms. */
void revocation_each(const char *state,
                     void (*take)(void *context, const uint8_t *revocation),
                     void *context);

/* ==== Roster creation (roster_founding.c) ================================= */

/* Who takes part in the masked rounds of a swarm. Spec: spec/masking.md 2. */

enum { ROSTER_PERIOD_S = 86400, ROSTER_PERIOD_MIN_S = 4, ROSTER_GROUP = 17 };

struct roster_founding {
    const char *folder; /* of swarm_found() */
    uint32_t period_s;  /* length of a masked round; 0: ROSTER_PERIOD_S, or
 the step of a committee swarm */
    uint16_t share;     /* of 256 updates are proved on demand; 0: each comes
                           with its proof */
    /* Of shared noise. A field that is 0 keeps the value of the previous
     * roster, or has its default; the default epsilon is none. */
    struct privacy_terms noise;
    bool removes_noise; /* or confirms that a first roster has none */
    uint8_t most; /* members of a group; 0: the same rule as for `noise` */
};

/* What came of it. */
struct roster_summary {
    bool binds_parent; /* the swarm has transition proofs */
    uint32_t period_s;
    uint16_t members;
    uint16_t groups;
    uint16_t least;             /* members of the smallest group */
    struct privacy_fleet fleet; /* its epsilon is 0 without shared noise */
};

/*
 * Makes FOLDER/masked.roster, or a new one in its place. Members are the
 * machines whose join files are there, and those of the roster before whose
 * files are not; without who is revoked or replaced. Returns 0, or an error
 * with `fault`; then the old one stays.
 */
QRES_MUST_CHECK int roster_found(const struct roster_founding *founding,
                                 struct roster_summary *summary,
                                 struct fault *fault);

/* ==== Traffic model (traffic_model.c) ===================================== */

/*
 * Predicts the traffic of a swarm and its first global model. Spec:
 * spec/protocol.md 3, 6.1, 7 and 8; spec/link.md.
 *
 * The predictions apply when all nodes are running, calm and joined, and the
 * network loses nothing. They include the headers of IPv4, UDP and the link.
 * docs/guides/run-a-swarm.md has their accuracy.
 */

/* Bytes that one node sends in a day. */
struct daily_traffic {
    double mean; /* over all nodes and days */
    double peak; /* the busiest node on a busy day */
};

/* `nodes` is the number of members, 1 or more. */
struct daily_traffic traffic_per_day(const struct qres_swarm_policy *policy,
                                     uint32_t nodes);

/*
 * Seconds until the first global model, with at least that probability, counted
 * from when the nodes are running and have weights to publish. Returns 0 for
 * fewer than five members.
 */
double traffic_first_model_s(const struct qres_swarm_policy *policy,
                             uint32_t nodes, double probability);

/* The choices of a roster that affect the traffic of a masked swarm. */
struct traffic_masks {
    uint32_t group_max; /* at least PRIVACY_GROUP_MIN */
    uint16_t share;     /* as in struct mask_rules */
};

/* Bytes that a seat holder sends per step if all members submit. */
struct step_traffic {
    double mean;     /* over all seats and steps */
    double rotation; /* highest mean of a seat over policy->fleet steps */
    double busiest;  /* highest single step */
};

/* For a committee swarm with at least policy->fleet members. */
struct step_traffic traffic_per_step(const struct qres_swarm_policy *policy,
                                     const struct qres_training *training,
                                     const struct traffic_masks *masks,
                                     uint32_t members);

/* ==== Swarm creation (swarm_founding.c) =================================== */

/*
 * A new swarm: its authority, its rules, a file a machine. Spec:
 * spec/protocol.md 1 and 2, spec/join_file.md.
 */

enum swarm_network { SWARM_WIFI, SWARM_RADIO, SWARM_BAD, SWARM_RELIABLE };

enum swarm_aggregation {
    SWARM_AGGREGATION_DEFAULT, /* clipped for a vector, otherwise trimmed */
    SWARM_AGGREGATION_TRIMMED,
    SWARM_AGGREGATION_CLIPPED,
    SWARM_AGGREGATION_MEAN
};

enum {
    SWARM_NODES_MAX = 1000,
    SWARM_ALL_NODES_MAX = 2 * QRES_SPEAKERS_MAX, /* if all publish */
    SWARM_PERIOD_S = 5,
    SWARM_STEP_S = 10, /* default round of a committee swarm */
    SWARM_STEP_MAX_S = 365 * 86400,
    SWARM_HOUR_S = 3600, /* neighbours speak each hour, or after some */
    SWARM_KINDS = 16
};

#define SWARM_PUBLISHERS_ALL UINT32_MAX

struct swarm_founding {
    const char *name;  /* also of its folder, which is made */
    uint32_t nodes;    /* 1..SWARM_NODES_MAX */
    uint32_t network;  /* enum swarm_network: what its links lose */
    uint32_t period_s; /* length of a round, 1 or more; 0: SWARM_PERIOD_S, or
                          SWARM_HOUR_S */
    uint64_t start_us; /* of round 0, microseconds since 1970; neighbours begin
                          with the hour in which that is */
    uint64_t validity_s;  /* of the certificates; 0: ISSUER_VALIDITY_S */
    uint8_t column_count; /* not 0: a neighbourhood, of 3 to 16 nodes */
    struct join_column columns[JOIN_COLUMNS];
    /*
     * Machines whose sensors are of one kind: the first ones, the next ones.
     * Their members judge each other's weights. 0 ends the list. If it is
     * empty, all nodes have the kind QRES_KIND_UNSPECIFIED.
     */
    uint32_t kinds[SWARM_KINDS];
    uint8_t contact_count;
    struct qres_address contacts[JOIN_CONTACTS];
    uint32_t length;      /* weights of a vector swarm; 0: any other swarm */
    uint32_t norm;        /* limit on their L2 norm, Q16.16; 0: the default */
    uint32_t aggregation; /* enum swarm_aggregation */
    bool no_freshness;    /* old updates weigh as much as new ones */
    bool is_forecast;     /* the vector holds forecast weights */
    bool is_masked;       /* secure aggregation with transition proofs */
    bool short_storms;    /* members in a storm publish in Q8.8 */
    /*
     * Updates per round of the built-in model: 1 to QRES_SPEAKERS_MAX, or
     * SWARM_PUBLISHERS_ALL; 0: the default.
     */
    uint32_t publishers;
    /*
     * With coefficients, this is a committee swarm, to which `network` and the
     * fields from `length` to `publishers`, except `is_masked`, do not apply.
     */
    struct qres_training training;
    struct traffic_masks masks; /* of its roster, if it is masked */
};

/*
 * Computes the policy that swarm_found() signs, without its authority and
 * identifier. Returns 0, or QRES_E_RANGE if no such swarm is possible.
 */
QRES_MUST_CHECK int swarm_founding_policy(const struct swarm_founding *founding,
                                          struct qres_swarm_policy *policy);

/*
 * The number of nodes for which swarm_founding_policy() made `policy`. It
 * exceeds policy->fleet if more than 64 nodes publish in every round.
 */
uint32_t swarm_policy_nodes(const struct qres_swarm_policy *policy);

/* The default step of a committee swarm, which leaves time for norm proofs. */
uint32_t swarm_default_step_s(const struct qres_training *training);

/* Digits of a machine's number in the names of files, 2 or more. */
int swarm_founding_digits(uint32_t nodes);

/*
 * Makes NAME/authority.key, NAME/node-01.join and on, and their records
 * ("Issuer"). Returns 0, or an error with `fault`; then there is nothing.
 * QRES_E_EXISTS: NAME is there.
 */
QRES_MUST_CHECK int swarm_found(const struct swarm_founding *founding,
                                struct fault *fault);
/* Deletes the files that swarm_found() has just created. */
void swarm_founding_undo(const struct swarm_founding *founding);

/* ==== Swarm budget (swarm_budget.c) ======================================= */

/* Fits a new swarm to a limit on its daily traffic. */

/* The share of swarms that have their first model within the stated time. */
#define SWARM_CONFIDENCE 0.99

/*
 * Chooses the round length and the number of publishers that give the earliest
 * first model while each node sends at most `daily_bytes` ("Traffic model").
 * A committee swarm gets the shortest step with which each node's mean over a
 * rotation is within the budget.
 *
 *   founding  in, out  period_s, publishers and start_us are replaced
 *   smallest  out      the smallest budget that this swarm can meet
 *
 * Returns 0, or QRES_E_RANGE if `daily_bytes` is smaller; then `founding` is
 * unchanged.
 */
QRES_MUST_CHECK int swarm_fit_budget(struct swarm_founding *founding,
                                     uint64_t daily_bytes, uint64_t *smallest);

/* ==== Swarm growth (swarm_growth.c) ======================================= */

/*
 * Adds, replaces and renews the nodes of an existing swarm. Spec:
 * spec/certificates.md. The functions require an open issuer, and return 0 or
 * an error with `fault`. QRES_E_CANCEL means that the request is refused and
 * nothing was written.
 */

/* The first added node if the authority's records may be incomplete. */
enum { SWARM_SAFE_NUMBER = 10001 };

struct swarm_issuance {
    uint64_t now_us;
    uint64_t validity_s; /* 0: the swarm's default */
    /* Results. */
    uint64_t number;
    uint64_t expires_us;
    char path[ISSUER_PATH_SIZE];
};

/* Active nodes are the issued ones that are neither revoked nor replaced. */
bool swarm_node_is_active(const struct issuer *issuer, uint64_t number);
uint32_t swarm_active_nodes(const struct issuer *issuer);

/*
 * Checks that `count` nodes can be added, and selects their sensor kind: that
 * of node `like`, or for 0 the most common one. Sets `model` to a node of that
 * kind, or to 0 if all nodes differ, so that each new node has its own.
 */
QRES_MUST_CHECK int swarm_plan_growth(const struct issuer *issuer,
                                      uint32_t count, uint64_t like,
                                      uint64_t *model, struct fault *fault);
/* Writes the next join file. `model` is from swarm_plan_growth(). */
QRES_MUST_CHECK int swarm_add(struct issuer *issuer, uint64_t model,
                              struct swarm_issuance *issuance,
                              struct fault *fault);

/*
 * Writes a join file for a device that takes the place of `old`. If that was
 * replaced before, returns QRES_E_EXISTS or, with `is_forced`, replaces its
 * latest successor. Sets `replaced` to the number that is replaced.
 */
QRES_MUST_CHECK int swarm_replace(struct issuer *issuer,
                                  const struct qres_certificate *old,
                                  bool is_forced, uint64_t *replaced,
                                  struct swarm_issuance *issuance,
                                  struct fault *fault);

/* Checks that swarm_renew() would accept a node. */
QRES_MUST_CHECK int swarm_check_renewal(const struct issuer *issuer,
                                        uint64_t number, struct fault *fault);
/*
 * Writes the certificate file of a node. Signs a new certificate unless the
 * last one has yet to become valid; `is_new` reports which.
 */
QRES_MUST_CHECK int swarm_renew(struct issuer *issuer, uint64_t number,
                                struct swarm_issuance *issuance, bool *is_new,
                                struct fault *fault);

/* ==== Census answer (census_answer.c) ===================================== */

/* How a member is, in its own words. Spec: spec/census.md 1 and 3. */

struct census_answer {
    uint64_t serial;
    uint64_t healer; /* 0: nobody */
    uint64_t sent_bytes;
    struct qres_address address; /* zeros: not known */
    uint32_t since_s;
    uint32_t storm_s; /* 0: none */
    uint8_t regime;
    uint8_t trouble; /* 0..15 */
    uint8_t turn;
};

/* The optional second record of a node: spec 5. */
enum { CENSUS_DETAIL_LINKS = 7 };
struct census_detail {
    uint32_t cpu_ppm;      /* millionths of a core */
    uint32_t resident_kib; /* 0: unknown */
    uint32_t uptime_s;
    uint32_t links[CENSUS_DETAIL_LINKS]; /* node numbers; 0: unused */
};

/* ==== Fleet view (fleet_view.c) =========================================== */

/*
 * What a node knows of each member of its swarm. Whoever learns something of a
 * member writes it down here, and says when that was so. Times are microseconds
 * since 1970.
 */

enum {
    FLEET_REGIMES = 4,
    FLEET_UNKNOWN = FLEET_REGIMES, /* in the place of a regime */
    FLEET_UNWRITTEN = 9, /* a trouble besides those of enum member_trouble */
    FLEET_PAUSES = 2,    /* observed, before a longer one counts */
    FLEET_MEMBERS_MAX = 16384
};

struct fleet_member {
    uint64_t serial;             /* its node number */
    uint64_t heard_us;           /* when it said something last */
    uint64_t since_us;           /* when its regime began; 0: not known */
    uint64_t sent_bytes;         /* since its start; if it has answered */
    uint64_t healer;             /* whose gene helped it last; 0: nobody's */
    uint64_t stamp;              /* of the last change */
    struct qres_address address; /* zeros: not known */
    uint32_t storm_s;            /* that its last storm took; 0: none */
    uint8_t regime;              /* or FLEET_UNKNOWN */
    uint8_t trouble;             /* enum member_trouble */
    uint8_t has_answered;        /* 1: it says all of this itself */
    uint8_t is_silent;
    /* Of a census. */
    uint8_t has_key;
    uint8_t turn;               /* of its last answer */
    uint8_t key[QRES_KEY_SIZE]; /* by which it is checked */
    uint64_t last_epoch;        /* of that */
    uint64_t question;          /* that it answered last, */
    uint64_t answered_us;       /* and when */
    uint64_t detailed_us;       /* when `detail` arrived; 0: never */
    struct census_detail detail;
    /* Of fleet_member_observe(). */
    uint64_t age_us;      /* of `heard_us` at the last call */
    uint64_t observed_us; /* `heard_us` at the last call */
    uint64_t pause_us;    /* the highest age that a message has ended */
    uint8_t pause_count;  /* up to FLEET_PAUSES */
    uint8_t is_overdue;   /* set by the host */
};

struct fleet_counts {
    uint32_t members;
    uint32_t regimes[FLEET_REGIMES + 1]; /* of those that are heard */
    uint32_t silent;
};

struct fleet_view {
    ARRAY(struct fleet_member) members; /* in the order of first contact */
    struct hash_table index;            /* by serial */
    uint64_t stamp;                     /* of the newest change */
    uint64_t begun_us;
    uint64_t silent_us;   /* without a word: whoever answers questions, */
    uint64_t patience_us; /* and who does not */
};

/*
 * Stamps begin with the time, so that those of an earlier run are lower. How
 * often a member speaks follows from the policy. `speed`: of the clock, as in
 * qres/link.h.
 */
void fleet_view_begin(struct fleet_view *view, uint64_t now_us,
                      const struct qres_swarm_policy *policy, uint32_t speed);
void fleet_view_free(struct fleet_view *view);

/* NULL: it is not known. Valid until the next one is met. */
struct fleet_member *fleet_view_find(const struct fleet_view *view,
                                     uint64_t serial);
/*
 * The same, and takes it in. Whoever was silent for the longest time gives way
 * where there are FLEET_MEMBERS_MAX. NULL: out of memory.
 */
struct fleet_member *fleet_view_meet(struct fleet_view *view, uint64_t serial);

/* It was heard then, which may be the past. */
void fleet_view_hear(struct fleet_view *view, struct fleet_member *member,
                     uint64_t heard_us);
/* Every few seconds: learns how long the member's pauses are. */
void fleet_member_observe(struct fleet_member *member, uint64_t now_us);
/* It has another regime, from now on. */
void fleet_view_regime(struct fleet_view *view, struct fleet_member *member,
                       uint8_t regime, uint64_t now_us);
/* It said how it is. */
void fleet_view_answer(struct fleet_view *view, struct fleet_member *member,
                       const struct census_answer *answer, uint64_t now_us);
/* Something else of it is new. */
void fleet_view_touch(struct fleet_view *view, struct fleet_member *member);
/*
 * Those that were not heard for a month are members no more. Times that are
 * still to come are those of a clock that was set back: they become `now_us`.
 */
void fleet_view_tidy(struct fleet_view *view, uint64_t now_us);
/* It is a member no more. */
void fleet_view_forget(struct fleet_view *view, uint64_t serial);

/*
 * Notes who has become silent, and counts.
 *
 *   is_asked  in  1: all were asked, and had time to answer. Else nobody knows
 *                 whether those are silent that were not heard
 */
void fleet_view_count(struct fleet_view *view, uint64_t now_us, int is_asked,
                      struct fleet_counts *counts);
/*
 * Members that changed after a stamp, in the order of their changes.
 *
 *   out  out  [most] the first ones
 *
 * Returns how many there are, which may be more than `most`.
 *
 * Cost: a look at all members, and sorting those that changed.
 */
uint32_t fleet_view_changed(const struct fleet_view *view, uint64_t stamp,
                            const struct fleet_member **out, uint32_t most);

/* ==== Census (census.c) =================================================== */

/*
 * Asks all members of a swarm how they are, and hands on answers. Spec:
 * spec/census.md.
 *
 * No socket and no clock: a host says what came and what time it is. Answers
 * go into a fleet_view, checked.
 */

/* An aggregator of a committee swarm has a link to every member. */
enum { CENSUS_LINKS_MAX = QRES_TRAINING_MEMBERS_MAX };

enum { CENSUS_WAYS = 32, CENSUS_NAMES = 256, CENSUS_COPIES = 16 };

enum {
    CENSUS_BUDGET = 32768, /* bytes per minute: spec 4 */
    CENSUS_BUDGET_EACH = 512,
    CENSUS_MISSES_MAX = 5
};

/* What a host does for its census. */
struct census_port {
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* Peers of its open links. Returns how many; `loss` is theirs, Q0.8. */
    unsigned (*links)(void *context, struct qres_address out[CENSUS_LINKS_MAX],
                      unsigned *loss);
    /* How the node is, but for serial, turn and signature; 0: it is private. */
    int (*look)(void *context, struct census_answer *own);
    void (*random)(void *out, size_t size);
    void *context;
};

struct census_config {
    const struct qres_swarm_policy *policy;
    const struct qres_certificate *certificate; /* of this node */
    struct qres_signer signer;                  /* signs and verifies */
    struct fleet_view *view;                    /* of all members */
    uint32_t speed; /* of `now_us`: see qres/link.h */
    struct census_port port;
    /* Gets the context of the port. NULL: the node reports no details. */
    void (*describe)(void *context, struct census_detail *own);
};

/* A question of another member, and what goes back to it. */
struct census_way {
    uint64_t name;                             /* 0: unused */
    struct qres_address from[QRES_ACTIVE_MAX]; /* it came from; back to [0] */
    uint64_t begun_us;
    uint64_t due_us; /* 0: nothing waits */
    uint8_t from_count;
    uint8_t steps;
    uint8_t wants_certificate;
    uint8_t is_asked; /* it was handed on, and answered */
    uint8_t turn;     /* of this node's next answer */
    uint8_t copy;     /* the next place in `copies` */
    uint8_t answer_steps;
    uint16_t size; /* of what waits in `answers` */
    uint64_t copies[CENSUS_COPIES];
    uint8_t answers[QRES_DATAGRAM_MAX];
};

struct census_watch {
    uint64_t tried_us[CENSUS_MISSES_MAX + 1]; /* queries, newest first */
    uint64_t detailed_us;                     /* the last query for details */
    unsigned copies; /* of each datagram, against loss */
};

/* Fields belong to census.c. */
struct census {
    const struct census_config *config;
    uint64_t own[2];   /* names of its last questions, the newest first; or 0 */
    uint64_t asked_us; /* when it asked last; 0: never */
    uint64_t first_us; /* when it did so after a pause */
    uint64_t minute_us;
    uint64_t spent;  /* bytes for others in this minute */
    uint64_t sent;   /* bytes in all, with UDP and IP */
    uint64_t forged; /* answers that were none */
    uint8_t asked;   /* questions since that pause, but for the first */
    uint8_t lacks_certificates;
    uint8_t is_changed; /* that is still to be told */
    uint8_t name;       /* the next place in `names`, */
    uint8_t way;        /* and in `ways` */
    struct census_watch watch;
    uint64_t names[CENSUS_NAMES];
    struct census_way ways[CENSUS_WAYS];
};

/* It is zeroed; `config` must outlive it. */
void census_begin(struct census *census, const struct census_config *config);

/* Somebody looks: asks, unless it did a moment ago. */
void census_ask(struct census *census, uint64_t now_us);
/* The same, but also for details, and sooner if a member is late: spec 6. */
void census_watch(struct census *census, uint64_t now_us);
/* Whether a member has missed enough rounds and queries to be overdue. */
int census_is_missed(const struct census *census,
                     const struct fleet_member *member, uint64_t now_us);
/* What came of its questions so far. */
enum census_state {
    CENSUS_IDLE,      /* it did not ask of late */
    CENSUS_GATHERING, /* the first answers after a pause are on their way */
    CENSUS_ASKED      /* who is there has answered, but for losses */
};
enum census_state census_state(const struct census *census, uint64_t now_us);
/* The node's own regime, trouble or healer has changed. */
void census_change(struct census *census);
/* A datagram came; 0: it is none of a census. */
int census_hear(struct census *census, uint64_t now_us,
                const struct qres_address *from, const uint8_t *bytes,
                size_t size);
/* To be called at census_due(), which changes with every call. */
void census_tick(struct census *census, uint64_t now_us);
uint64_t census_due(const struct census *census);

/* ==== Fleet roll (fleet_view.c) =========================================== */

/*
 * Who is a member, over restarts: whoever died is missed then. A text with a
 * line for each: its serial, when it was heard last, in seconds since 1970, and
 * 1 if it answers questions, else 0.
 */

struct fleet_roll;

/* A copy, for whoever writes it while the node goes on. NULL: out of memory. */
struct fleet_roll *fleet_roll_take(const struct fleet_view *view);
void fleet_roll_free(struct fleet_roll *roll);

/* Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays. */
QRES_MUST_CHECK int fleet_roll_write(const struct fleet_roll *roll,
                                     const char *path, struct fault *fault);
/* Takes in those of a file, as far as it can be read. */
void fleet_roll_read(struct fleet_view *view, const char *path);

#endif
