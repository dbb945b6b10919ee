/*
 * anomaly_peers.h: lets a new series inherit the detector of a peer.
 *
 * Module: recorder/monitor. Spec: spec/anomaly-events.md 6.
 */
#ifndef QRES_HOST_ANOMALY_PEERS_H
#define QRES_HOST_ANOMALY_PEERS_H

#include "stream_monitor.h"

#define DONOR_NAME_SIZE 256

/* Why a donor does not suit a series. The numbers are saved. */
enum peer_mismatch {
    MISMATCH_NONE,
    MISMATCH_NOISIER,
    MISMATCH_QUIETER,
    MISMATCH_COARSER,
    MISMATCH_LEVEL,
    MISMATCH_INTERVAL,
    MISMATCH_ALERTS,
    MISMATCH_NO_DONOR,
    MISMATCH_COUNT
};

/* A copy of a donor's detector, which runs beside that of a new series. */
struct inheritance {
    struct qres_anomaly state;
    struct anomaly_history history;
    double offset;    /* a reading minus this is on the donor's level */
    int64_t start_s;  /* the timestamp of a row */
    int64_t drop_s;   /* likewise, if there is a mismatch */
    uint8_t alerts;   /* that it has raised */
    uint8_t mismatch; /* enum peer_mismatch */
    char donor[DONOR_NAME_SIZE]; /* STREAM:SERIES */
};

/* The reason, for people. */
const char *peer_mismatch_text(enum peer_mismatch mismatch);

/* Zeroed, with the first two filled in, is ready to be opened. */
struct anomaly_peers {
    /* The monitors of the recorder's streams; NULL after the last. */
    struct stream_monitor *(*monitor_at)(void *context, size_t index);
    void *context;
    struct name_table names;
    struct peer_field *fields; /* numbered like the names */
    struct hook_quota log_lines;
    bool has_input;
    bool has_warned;
    bool has_reported_limit;
    unsigned input_s; /* since the first number */
};

/* `list` is the setting, or NULL. Returns 0 or QRES_E_MEMORY. */
int anomaly_peers_open(struct anomaly_peers *peers, const char *list);
/* Call it once a second. It or the next warns of fields that no series has. */
void anomaly_peers_tick(struct anomaly_peers *peers);
void anomaly_peers_close(struct anomaly_peers *peers);

#endif
