/*
 * databases.h: InfluxDB's databases and retention policies, and their streams.
 *
 * Module: store/archive. Spec: spec/database_catalog.md. A stream is either
 * *owned* by one policy of one database, or *shared* by all. Names of databases
 * and policies are unescaped and never NULL; "" means that none was given.
 */
#ifndef QRES_HOST_DATABASES_H
#define QRES_HOST_DATABASES_H

#include <stdbool.h>
#include <stdint.h>

#include "fault.h"
#include "scope.h"
#include "stream_case.h"

#define DATABASES_PATH     "%s/databases/catalog"
#define STREAM_OWNER_PATH  "%s/archive/%s/owner"
#define POLICY_AUTOGEN     "autogen"
#define POLICY_COUNT_MAX   4096 /* of all databases together */
#define DATABASE_NAME_SIZE STREAM_NAME_SIZE

/* ---- the catalog -------------------------------------------------------- */

struct policy {
    char name[DATABASE_NAME_SIZE];
    int64_t duration_ns;       /* 0: unlimited */
    int64_t shard_duration_ns; /* only reported, like `replication` */
    int64_t replication;
};

struct database {
    char name[DATABASE_NAME_SIZE];
    char default_policy[DATABASE_NAME_SIZE]; /* it may have been dropped */
    ARRAY(struct policy) policies;           /* in the order of creation */
    bool is_dropped; /* not listed, but it does not see other databases */
};

struct database_catalog {
    const char *state;
    const char *scope; /* set by the reader to hide streams; or NULL */
    ARRAY(struct database) databases; /* in the order of creation */
    bool had_idle_durations; /* those of a single namespace; they now are 0 */
    bool is_stored;          /* it comes from an intact file */
    struct fault damage;     /* why not, if there should be one */
};

/*
 * Takes no lock, and borrows `state`. Without an intact file, it derives the
 * catalog from the streams, with unlimited durations. Returns 0 or
 * QRES_E_MEMORY; free the catalog in either case.
 */
int database_catalog_read(struct database_catalog *catalog, const char *state,
                          struct fault *fault);
void database_catalog_free(struct database_catalog *catalog);
/* NULL if it does not exist or was dropped. */
struct database *database_find(const struct database_catalog *catalog,
                               const char *name);
/* "" finds the default policy. NULL if there is none, or `database` is NULL. */
struct policy *database_find_policy(const struct database *database,
                                    const char *name);

/* ---- changes ------------------------------------------------------------ */

enum database_action {
    DATABASE_CREATE, /* with a policy if one is named or has a value */
    DATABASE_DROP,
    POLICY_CREATE,
    POLICY_ALTER,
    POLICY_DROP,
    DATABASE_WRITE,  /* creates what a write names, if it is missing */
    DATABASES_REPAIR /* stores the catalog as it was read */
};

struct database_change {
    enum database_action action;
    const char *database; /* here, NULL is the same as "" */
    const char *policy;
    bool has_duration;
    bool has_shard_duration;
    bool has_replication;
    bool is_default;
    int64_t duration_ns;
    int64_t shard_duration_ns;
    int64_t replication;
    /* Required for dropping: durably deletes all rows of a stream. */
    int (*drop_stream)(const char *state, const char *stream,
                       struct fault *fault);
};

/*
 * Applies a change durably, under a lock. Dropping deletes the rows of the
 * owned streams first. Returns 0, QRES_E_ARG with InfluxDB's message,
 * QRES_E_LIMIT, QRES_E_IO or QRES_E_MEMORY.
 */
int database_change_apply(const char *state,
                          const struct database_change *change,
                          struct fault *fault);

/* ---- streams ------------------------------------------------------------ */

/* Both are "" for a shared stream. */
struct stream_owner {
    char database[DATABASE_NAME_SIZE];
    char policy[DATABASE_NAME_SIZE];
};

/* After an error, QRES_E_DATA if the record is damaged, `owner` is empty. */
int stream_owner_read(const char *state, const char *stream,
                      struct stream_owner *owner, struct fault *fault);

/*
 * Appends the stored names of the streams that a query sees, shared ones
 * included. `database` is "" for all streams. `policy` is "" for the default
 * policy, or NULL for all policies. An empty `measurement` selects all;
 * stream_name_measurement() gives that of a stream. One measurement may have
 * several streams. Those whose rows were all deleted are listed too.
 */
int database_list_streams(const struct database_catalog *catalog,
                          const char *database, const char *policy,
                          struct qres_cell measurement,
                          struct string_array *streams, struct fault *fault);

/*
 * Finds the owner of the rows of a write. If the database or policy is missing,
 * it creates them and reads `catalog` again. Returns as
 * database_change_apply().
 */
int database_begin_write(struct database_catalog *catalog, const char *database,
                         const char *policy, struct stream_owner *owner,
                         struct fault *fault);
/*
 * Chooses the stream for rows of `owner`, and reserves the plain name if that
 * is free and `may_reserve`. Call stream_case_reserve() and
 * stream_owner_sync() before storing rows. Returns as stream_case_locate().
 */
int stream_owner_route(struct stream_locator *locator,
                       const struct stream_owner *owner,
                       struct qres_cell measurement, bool may_reserve,
                       char stream[STREAM_NAME_SIZE], struct fault *fault);
/* Makes the reservation of a stream durable, if it has one. */
int stream_owner_sync(const char *state, const char *stream,
                      struct fault *fault);
/* Durably makes a stream with a plain name shared. */
int stream_owner_release(const char *state, const char *stream,
                         struct fault *fault);
/* All steps from database_begin_write() to stream_owner_sync(). */
int database_stream_for_write(const char *state, const char *database,
                              const char *policy, struct qres_cell measurement,
                              char stream[STREAM_NAME_SIZE],
                              struct fault *fault);

/*
 * As stream_name_resolve(), but cpu@db@policy finds cpu if that owns it, and
 * text.text finds the measurement of that name if there is no stream `text`.
 */
bool database_resolve_stream(const char *state, const char *typed,
                             char stream[STREAM_NAME_SIZE]);
/* Whether `typed` resolves to this stored name, or is its measurement. */
bool database_names_stream(const char *state, const char *typed,
                           const char *stream);

/* ---- durations ---------------------------------------------------------- */

/* 0 stands for no limit. */
static inline unsigned shorter_age_limit(unsigned a, unsigned b) {
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* Both are 0 if no policy has a limit. */
struct policy_days {
    unsigned shortest;
    unsigned longest;
};

/* The duration of the stream's policy in days, rounded up; 0: unlimited. */
unsigned database_stream_days(const struct database_catalog *catalog,
                              const char *stream);
struct policy_days database_policy_days(const struct database_catalog *catalog);

#endif
